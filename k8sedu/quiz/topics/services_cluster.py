"""The cluster of a Service problem: one NodePort Service, and six Pods and a client on three nodes.

Four Pods are ready endpoints, and one of them has a label that the selector does not mention. One
Pod is not ready, and one matches half of the selector. The client's node has no ready endpoint.
"""

from collections.abc import Iterable, Iterator
from random import Random
from typing import NamedTuple

from k8sedu.kube.api.objects import Node, Pod, Service
from k8sedu.kube.proxy.cluster import ProxyCluster
from k8sedu.language import Words
from k8sedu.quiz.model import Text
from k8sedu.quiz.topics.givens import box, figure_of
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Label, Rect, Shape

NODES = ("n1", "n2", "n3")
COLUMN = 196
TOP = 54
CARD = 65


class QuizPod(NamedTuple):
    """A running Pod."""

    name: str
    node: str
    ip: str
    labels: dict[str, str]
    is_ready: bool = True


class NodePortService(NamedTuple):
    """A NodePort Service."""

    name: str
    selector: dict[str, str]
    ip: str
    port: int
    target_port: int
    node_port: int


class Network(NamedTuple):
    """The givens of a variant.

    Args:
        plain: the three ready Pods that have exactly the selector's labels.
        extra: the ready Pod with a third label.
        partial: the Pod that has only one of the selector's labels.
    """

    service: NodePortService
    plain: tuple[QuizPod, ...]
    extra: QuizPod
    unready: QuizPod
    partial: QuizPod
    client: QuizPod

    @property
    def pods(self) -> list[QuizPod]:
        """All Pods in the order of their names, then the client."""
        return [*sorted((*self.plain, self.extra, self.unready, self.partial)), self.client]


def node_ip(node: str) -> str:
    """Return the address of a node.

    >>> node_ip("n2")
    '192.168.0.12'
    """
    return f"192.168.0.{11 + NODES.index(node)}"


def random_network(random: Random) -> Network:
    """Return a cluster with random names, labels, addresses and ports."""
    service = _random_service(random)
    client_node, node_a, node_b = random.sample(NODES, 3)
    # The nodes of the four ready endpoints, and then those of the two other Pods.
    nodes = [
        *random.sample([node_a, node_a, node_b, node_b], 4),
        *random.sample([client_node, node_a], 2),
    ]
    # The Pods are named in the order of the figure, which says nothing about their roles.
    order = sorted(random.sample(range(6), 6), key=nodes.__getitem__)
    hosts = random.sample(range(2, 100), 7)
    addresses = [
        f"10.244.{node[1]}.{host}" for node, host in zip([*nodes, client_node], hosts, strict=True)
    ]
    *plain, extra, unready, partial = (
        QuizPod(f"p{order.index(index) + 1}", node, addresses[index], service.selector)
        for index, node in enumerate(nodes)
    )
    extra_labels = service.selector | {"v": str(random.randint(2, 9))}
    partial_labels = service.selector | {"env": random.choice(("dev", "test"))}
    return Network(
        service,
        plain=tuple(plain),
        extra=extra._replace(labels=extra_labels),
        unready=unready._replace(is_ready=False),
        partial=partial._replace(labels=partial_labels),
        client=QuizPod("client", client_node, addresses[-1], {}),
    )


def _random_service(random: Random) -> NodePortService:
    name = random.choice(("api", "blog", "cart", "chat", "shop", "wiki"))
    selector = {"app": name, "env": "prod"}
    ip = f"10.96.0.{random.randint(20, 99)}"
    port = random.choice((80, 81, 88, 90))
    target_port = random.choice((3000, 5000, 8000, 8080, 9090))
    node_port = random.randint(30_000, 32_767)
    return NodePortService(name, selector, ip, port, target_port, node_port)


def cluster_of(service: NodePortService, pods: Iterable[QuizPod]) -> ProxyCluster:
    """Return the model's cluster, which derives the EndpointSlices and each node's rules."""
    port = {"port": service.port, "targetPort": service.target_port, "nodePort": service.node_port}
    spec = {
        "type": "NodePort",
        "clusterIP": service.ip,
        "selector": service.selector,
        "ports": [port],
    }
    api_service = Service.of({"metadata": {"name": service.name}, "spec": spec})
    return ProxyCluster([*map(_build_node, NODES), *map(_build_pod, pods), api_service])


def _build_node(name: str) -> Node:
    return Node.of(
        {
            "metadata": {"name": name},
            "spec": {"podCIDR": f"10.244.{name[1]}.0/24"},
            "status": {"addresses": [{"type": "InternalIP", "address": node_ip(name)}]},
        }
    )


def _build_pod(pod: QuizPod) -> Pod:
    ready = {"type": "Ready", "status": str(pod.is_ready)}
    metadata = {"name": pod.name, "labels": pod.labels}
    spec = {"nodeName": pod.node, "containers": [{"name": "main"}]}
    status = {"phase": "Running", "podIP": pod.ip, "conditions": [ready]}
    return Pod.of({"metadata": metadata, "spec": spec, "status": status})


def _format_labels(labels: dict[str, str]) -> str:
    return ", ".join(f"{key}={value}" for key, value in labels.items())


def _describe_readiness(pod: QuizPod) -> Words:
    return Words("Ready", "已就绪") if pod.is_ready else Words("not Ready", "未就绪")


def _service_lines(service: NodePortService) -> list[Words]:
    selector = _format_labels(service.selector)
    ports = f"port {service.port}, targetPort {service.target_port}, nodePort {service.node_port}"
    title = Words(
        f"Service {service.name}, selector {selector}",
        f"Service {service.name}，选择算符 {selector}",
    )
    address = Words(f"cluster IP {service.ip}, {ports}", f"集群 IP {service.ip}，{ports}")
    return [title, address]


def figure(network: Network) -> Scene:
    """Return the Service above a column for each node."""
    return figure_of(_draw_figure(network), TOP + 32 + 3 * CARD)


def _draw_figure(network: Network) -> Iterator[Shape]:
    yield from box("service", 3, 3, 584, _service_lines(network.service))
    for column, node in enumerate(NODES):
        x = 3 + (COLUMN + 1) * column
        yield Rect(node, x, TOP, COLUMN - 6, 29 + 3 * CARD, r=4, stroke="muted", width=1)
        title = Words(f"node {node}, {node_ip(node)}", f"节点 {node}，{node_ip(node)}")
        yield Label(f"{node}/name", x + COLUMN / 2 - 3, TOP + 15, title, weight=700)
        for row, pod in enumerate(pod for pod in network.pods if pod.node == node):
            state = _describe_readiness(pod)
            title = Words(f"{pod.name}, {state.en}", f"{pod.name}，{state.zh}")
            labels = _format_labels(pod.labels) or Words("no labels", "没有标签")
            lines: list[Text] = [title, pod.ip, labels]
            y = TOP + 29 + CARD * row
            yield from box(pod.name, x + 5, y, COLUMN - 16, lines, is_dashed=not pod.is_ready)


def description(network: Network) -> Words:
    """Return everything that the figure shows, in words."""
    title, address = _service_lines(network.service)
    english = [f"{title.en}; {address.en}."]
    chinese = [f"{title.zh}；{address.zh}。"]
    for node in NODES:
        pods = [pod for pod in network.pods if pod.node == node]
        texts = [_describe_pod(pod) for pod in pods]
        english.append(f"Node {node}, {node_ip(node)}: {', '.join(pod.en for pod in texts)}.")
        chinese.append(f"节点 {node}，{node_ip(node)}：{'、'.join(pod.zh for pod in texts)}。")
    return Words(" ".join(english), "".join(chinese))


def _describe_pod(pod: QuizPod) -> Words:
    labels = _format_labels(pod.labels)
    state = _describe_readiness(pod)
    english = f"{pod.name} ({state.en}; {pod.ip}; {labels or 'no labels'})"
    chinese = f"{pod.name}（{state.zh}；{pod.ip}；{labels or '没有标签'}）"
    return Words(english, chinese)
