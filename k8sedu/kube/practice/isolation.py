"""Checks for claims about NetworkPolicies, such as "only" and "cannot". They hold for every port,
protocol and address, and also after Pods have been replaced.
"""

from collections.abc import Callable, Collection, Iterable
from itertools import product

from k8sedu.kube.api.matching.network_policy import Direction
from k8sedu.kube.apiserver.services.resolver import assumed_server
from k8sedu.kube.practice.attempt import Attempt
from k8sedu.kube.practice.task import Check
from k8sedu.kube.practice.traffic import App, Peer, Port, Traffic, order_client_and_server
from k8sedu.kube.sim.curl import POD_NETWORK
from k8sedu.language import Words

type Peers = Callable[[Traffic], Iterable[Peer]]
DNS = (Port(53, "UDP"), Port(53, "TCP"))
DIRECTIONS: tuple[Direction, ...] = ("Ingress", "Egress")


def pods_except(app: App) -> Peers:
    """Return all present and future Pods that do not belong to an application."""
    return lambda traffic: traffic.pods_except(app)


def is_closed(
    name: Words,
    app: App,
    direction: Direction,
    peers: App | Peers,
    *,
    but: Collection[Port] = (),
) -> Check:
    """Check that the policies allow no connection between an application and some peers.

    Args:
        name: the name of the check.
        app: the application. It must be running, because a deleted Pod is not a blocked one.
        direction: "Ingress" if the application is the server, and "Egress" if it is the client.
        peers: another application, which must be running too, or a function that returns peers.
        but: the ports that may be open: those of DNS, or ports that a Pod declares.
    """

    def problem(attempt: Attempt) -> Words | None:
        traffic = Traffic(attempt.after)
        for side in (app, peers):
            if isinstance(side, App) and not traffic.running(side):
                return is_not_running(side)
        other_peers = traffic.pods_of(peers) if isinstance(peers, App) else peers(traffic)
        app_parties = [peer.party for peer in traffic.running(app)]
        for app_pod, other_peer in product(traffic.pods_of(app), other_peers):
            client, server = order_client_and_server(direction, app_pod, other_peer)
            ports = [port for port in traffic.open_ports(client, server) if port not in but]
            if ports and other_peer.party not in app_parties:
                en = f"The policies let {client.who.en} reach {server.who.en} on port {ports[0]}."
                zh = f"策略允许 {client.who.zh} 连接 {server.who.zh} 的 {ports[0]} 端口。"
                return Words(en, zh)
        return None

    return Check(name, problem)


def is_not_running(app: App) -> Words:
    """Return the problem that the connections of an application cannot be tested."""
    return Words(
        f"The connection cannot be tested, because {app.name} is not running.",
        f"{app.name} 没有在运行，无法测试连接。",
    )


def closes_later(attempt: Attempt, client: App, server: App, port: Port) -> Words | None:
    """Return why a port will be closed once Pods are replaced, or None if it stays open."""
    traffic = Traffic(attempt.after)
    for source, target in product(traffic.pods_of(client), traffic.pods_of(server)):
        if port not in traffic.open_ports(source, target):
            source_en, source_zh = source.who
            target_en, target_zh = target.who
            return Words(
                f"The policies do not let {source_en} reach {target_en} on port {port}."
                " A new Pod has a new IP address, and only the labels of its template.",
                f"策略不允许 {source_zh} 连接 {target_zh} 的 {port} 端口。新的 Pod 会有新的 IP "
                "地址，而且只带模板里的标签。",
            )
    return None


def resolves_over_tcp(app: App) -> Check:
    """Check that an application can repeat a DNS query over TCP, as a client does when the answer
    is too large for UDP. A test connection by name needs only UDP.
    """
    server = Peer(Words("DNS", "DNS"), assumed_server(POD_NETWORK))

    def problem(attempt: Attempt) -> Words | None:
        traffic = Traffic(attempt.after)
        if all(Port(53) in traffic.open_ports(pod, server) for pod in traffic.pods_of(app)):
            return None
        return Words(
            f"The policies do not let {app.name} reach the cluster's DNS on port 53/TCP.",
            f"策略不允许 {app.name} 连接集群 DNS 的 53/TCP 端口。",
        )

    return Check(Words("large DNS answers still arrive", "较大的 DNS 应答仍能收到"), problem)


def are_not_restricted(*apps: App, servers: Collection[App] = ()) -> Check:
    """Check that no policy restricts some applications: they may connect to anything, and every Pod
    may connect to their ports. The policies of the other side are not their concern. For `servers`,
    only the connections that they open are checked.
    """

    def problem(attempt: Attempt) -> Words | None:
        traffic = Traffic(attempt.after)
        cases = list(product(apps, DIRECTIONS))
        cases += [(server, "Egress") for server in servers]
        for app, direction in cases:
            peers = list(traffic.pods_except(app))
            if direction == "Egress":
                peers += traffic.hosts()
            for app_pod, peer in product(traffic.running(app), peers):
                restriction = _find_restriction(traffic, direction, app_pod, peer)
                if restriction:
                    return restriction
        return None

    return Check(Words("other applications are not restricted", "其他应用不受限制"), problem)


def _find_restriction(
    traffic: Traffic, direction: Direction, pod: Peer, peer: Peer
) -> Words | None:
    """Return how the policies that select a Pod block its connections with a peer, or None."""
    client, server = order_client_and_server(direction, pod, peer)
    containers = pod.party.pod.spec.containers if pod.party.pod and direction == "Ingress" else ()
    declared_ports = [
        Port(port.container_port, port.protocol)
        for container in containers
        for port in container.ports
    ]
    for port, decision in traffic.decisions(client, server):
        is_relevant = port in declared_ports or not declared_ports
        if is_relevant and not decision.is_allowed and decision.direction == direction:
            en = (
                f"{pod.who.en} is selected by {decision.names}, so {client.who.en} cannot reach"
                f" {server.who.en} on port {port}."
            )
            zh = (
                f"{decision.names} 选中了 {pod.who.zh}，所以 {client.who.zh} 连不上 {server.who.zh} 的 "
                f"{port} 端口。"
            )
            return Words(en, zh)
    return None
