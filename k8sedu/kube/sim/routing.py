"""The path of a connection to a Service: through the rules of a node, across the network, to a Pod.

The built-in clients and the programs in containers all use `route_connection`, and its `Decision`
says where the connection went and why it failed.

Source: `kube.proxy.routes`.
Left out: NetworkPolicies, which `curl` applies afterwards.
"""

from random import Random
from typing import Literal, NamedTuple

from k8sedu.kube.proxy.backends import Backend
from k8sedu.kube.proxy.routes import Destination, Route
from k8sedu.kube.sim.kubelets import Kubelets
from k8sedu.kube.sim.nodes import node_ip
from k8sedu.kube.sim.proxies import Proxy

type Failure = Literal[
    "",
    "no rule",
    "no endpoints",
    "no local endpoints",
    "source not allowed",
    "client cut off",
    "node down",
    "node cut off",
    "no pod",
    "no response",
    "port closed",
]
"""Why a connection fails, in the order of its path; empty if a container responds."""
NO_NODE = ""
"""The node of a client outside the cluster."""


class Decision(NamedTuple):
    """What has happened to one connection."""

    client_node: str
    rules_node: str
    """The node whose rules apply. For a node port, it need not be the client's node."""
    route: Route | None
    failure: Failure
    endpoint: Backend | None = None
    is_sticky: bool = False
    """Whether session affinity has chosen the endpoint."""


def route_connection(
    proxy: Proxy, destination: Destination, *, client_node: str, client_ip: str, rng: Random
) -> Decision:
    """Send a new connection through the rules of a node, and on to the chosen endpoint."""
    decision = apply_rules(
        proxy, destination, client_node=client_node, client_ip=client_ip, rng=rng
    )
    endpoint = decision.endpoint
    if endpoint is None:
        return decision
    kubelets = proxy.cluster.kubelets
    failure = delivery_failure(kubelets, endpoint.ip, endpoint.port, source=proxy.name)
    return decision._replace(failure=failure) if failure else decision


def apply_rules(
    proxy: Proxy, destination: Destination, *, client_node: str, client_ip: str, rng: Random
) -> Decision:
    """Return the endpoint that the rules of a node choose, or why they choose none."""
    kubelets = proxy.cluster.kubelets
    node = proxy.name
    route = proxy.routes.to.get(destination)
    is_inside = client_node == node
    if not is_inside:
        if failure := link_failure(kubelets, source=client_node, target=node):
            return Decision(client_node, node, route, failure)
        if client_node != NO_NODE:
            # Network plugins masquerade a Pod's connection to another node's address, so that node
            # treats it as external.
            client_ip = node_ip(kubelets.on[client_node].number)
    if route is None:
        return Decision(client_node, node, route, "no rule")
    if not route.anywhere:
        return Decision(client_node, node, route, "no endpoints")
    if not route.admits(client_ip):
        return Decision(client_node, node, route, "source not allowed")
    backends = route.inside if is_inside else route.outside
    if not backends:
        return Decision(client_node, node, route, "no local endpoints")
    endpoint, is_sticky = proxy.routes.pick_endpoint(
        route.port, backends, client_ip, rng=rng, now_ms=proxy.cluster.now_ms
    )
    return Decision(client_node, node, route, "", endpoint, is_sticky)


def delivery_failure(kubelets: Kubelets, ip: str, port: int, *, source: str) -> Failure:
    """Return why a connection from the node `source` gets no response at a Pod's address."""
    target = kubelets.node_of(ip)
    if failure := link_failure(kubelets, source=source, target=target):
        return failure
    kubelet = kubelets.on.get(target)
    if kubelet is not None and kubelet.serves_locally(ip, port):
        return ""
    if kubelet is None or kubelets.pod_at(ip) is None:
        return "no pod"
    return "port closed" if kubelet.serves_locally(ip) else "no response"


def link_failure(kubelets: Kubelets, *, source: str, target: str) -> Failure:
    """Return why no packet gets from one node to another. Either of them may be `NO_NODE`."""
    sender = kubelets.on.get(source)
    receiver = kubelets.on.get(target)
    # Packets between the Pods of one node never leave it, so they arrive even if it is cut off.
    is_remote = source != target
    if is_remote and sender is not None and not sender.is_reachable:
        return "client cut off"
    if receiver is None:
        return ""
    if not receiver.has_power:
        return "node down"
    return "node cut off" if is_remote and not receiver.is_reachable else ""


def entry_node(kubelets: Kubelets) -> str:
    """Return the first node that clients outside can reach, or else the first one that runs. The
    result is empty if all nodes are down.
    """
    for name, kubelet in kubelets.on.items():
        if kubelet.has_power and kubelet.is_reachable:
            return name
    return next((name for name, kubelet in kubelets.on.items() if kubelet.has_power), "")
