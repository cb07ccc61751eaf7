"""Figures of Services: load balancing, selected Pods, one request, and the same packet in four
modes, all from the model.
"""

from functools import partial
from random import Random

from k8sedu.kube.api import manifest
from k8sedu.kube.proxy import MODES, Packet, ProxyCluster, ProxyNode, Walk, route, views
from k8sedu.language import Words
from k8sedu.publishing.figures import Draw, add_svg_title
from k8sedu.stage.rendering.svg import still

CLUSTER = """---
{kind: Service, apiVersion: v1, metadata: {name: db}, spec: {clusterIP: 10.96.3.1, selector: {app: db}, ports: [{port: 5432}]}}
---
{kind: Pod, apiVersion: v1, metadata: {name: client, labels: {app: client}}, spec: {nodeName: node-1, containers: [{name: c}]}}
---
kind: Pod
apiVersion: v1
metadata: {name: web-4, labels: {app: web}}
spec: {nodeName: node-1, containers: [{name: c}]}
status: {phase: Running, podIP: 10.244.1.9, podIPs: [{ip: 10.244.1.9}], conditions: [{type: Ready, status: "False"}]}
---
{kind: Pod, apiVersion: v1, metadata: {name: web-1, labels: {app: web}}, spec: {nodeName: node-1, containers: [{name: c}]}}
---
{kind: Pod, apiVersion: v1, metadata: {name: web-2, labels: {app: web}}, spec: {nodeName: node-2, containers: [{name: c}]}}
---
{kind: Pod, apiVersion: v1, metadata: {name: web-3, labels: {app: web}}, spec: {nodeName: node-2, containers: [{name: c}]}}
---
kind: Service
apiVersion: v1
metadata: {name: web}
spec: {type: NodePort, clusterIP: 10.96.12.7, selector: {app: web}, ports: [{port: 80, targetPort: 8080, nodePort: 30080}]}
"""


def cluster() -> ProxyCluster:
    """Return two nodes with four Pods behind the Service web. One of the Pods is not ready."""
    return ProxyCluster(manifest.load(CLUSTER))


def _route_connections(
    node: ProxyNode, source: str, destination: tuple[str, int], count: int, seed: int
) -> list[Walk]:
    """Return the paths of `count` connections from one client, in iptables mode."""
    rng = Random(seed)
    return [
        route(Packet(source, 40_001 + index, *destination), node, "iptables", rng=rng)
        for index in range(count)
    ]


def _pod_names_by_ip(services: ProxyCluster) -> dict[str, str]:
    return {pod.status.pod_ip: pod.name for pod in services.pods.values()}


def balancing(language: str) -> str:
    """Draw requests to the cluster IP and to a node port, and the rules that choose a Pod for
    both.
    """
    services = cluster()
    node = services.node("node-1")
    inside = _route_connections(
        node, services.pod("client").status.pod_ip, ("10.96.12.7", 80), 600, seed=1
    )
    outside = _route_connections(node, "203.0.113.9", (node.settings.node_ip, 30080), 399, seed=2)
    scene = views.balancing_scene(inside, outside, node, names=_pod_names_by_ip(services))
    return still(scene, title=TITLES["balancing"].in_(language), language=language)


def relation(language: str) -> str:
    """Draw a Service, its EndpointSlice and its Pods."""
    return still(
        views.service_scene(cluster(), "web"),
        title=TITLES["relation"].in_(language),
        language=language,
    )


def request(language: str) -> str:
    """Draw one request at the rule that rewrites its destination."""
    services = cluster()
    node = services.node("node-1")
    packet = Packet(services.pod("client").status.pod_ip, 40_001, "10.96.12.7", 80)
    walk = route(packet, node, "iptables", rng=Random(5), with_misses=True)
    return still(
        views.packet_scene(walk, node, names=_pod_names_by_ip(services)),
        title=TITLES["request"].in_(language),
        language=language,
    )


def modes(language: str) -> str:
    """Draw the same packet in all four modes."""
    services = cluster()
    node = services.node("node-1", MODES)
    packet = Packet(services.pod("client").status.pod_ip, 40_001, "10.96.12.7", 80)
    order = ("userspace", "iptables", "ipvs", "nftables")
    film = views.four_modes_film(
        [route(packet, node, mode, rng=Random(5), with_misses=True) for mode in order],
        node,
        language=language,
    )
    return still(film.frames[-1].scene, title=film.title, language=language)


TITLES = {
    "balancing": Words("Service load balancing", "Service 的负载均衡"),
    "relation": Words("Service, endpoints and Pods", "Service、端点与 Pod 的关系"),
    "request": Words("One request finds its Pod", "一个请求如何找到它的 Pod"),
}
FIGURES: dict[str, Draw] = {
    "service-balancing.svg": add_svg_title(
        "Service load balancing: two entry points, and rules choose a Pod for both",
        partial(balancing, "en"),
    ),
    "service-balancing-zh.svg": add_svg_title(
        "Service 的负载均衡：两个入口，一个选择，kube-proxy 不转发数据包", partial(balancing, "zh")
    ),
    "service-endpoint-pod.svg": add_svg_title(
        "Service, endpoints and Pods: which Pods are selected, and which receive requests",
        partial(relation, "en"),
    ),
    "service-endpoint-pod-zh.svg": add_svg_title(
        "Service、端点与 Pod：选择器选出 Pod，控制器记下地址", partial(relation, "zh")
    ),
    "service-modes.svg": add_svg_title(
        "The same packet in four modes of kube-proxy", partial(modes, "en")
    ),
    "service-modes-zh.svg": add_svg_title(
        "同一个数据包在 kube-proxy 的四种模式下", partial(modes, "zh")
    ),
    "service-request.svg": add_svg_title(
        "One request finds its pod, rule by rule", partial(request, "en")
    ),
    "service-request-zh.svg": add_svg_title("一个请求逐条规则找到它的 Pod", partial(request, "zh")),
}
"""File name → figure."""
