"""The IPVS configuration of one Service port: its virtual servers, and its entries in the sets.

One Service becomes several virtual servers: one for its cluster IP, one for every external and load
balancer address, and one per address of the node for its node port. The kernel treats them all
alike.

Two results differ from the other modes. If a Service has the external traffic policy Local, a node
without any of its Pods still forwards traffic to Pods on other nodes. And if no endpoint is
available, IPVS sends an error to the client (port unreachable) instead of dropping the packet.

Source: kubernetes 1.30, pkg/proxy/ipvs/proxier.go (syncProxyRules, syncEndpoint).
"""

from collections.abc import Iterator
from ipaddress import ip_address, ip_network
from typing import NamedTuple

from k8sedu.kube.proxy.backends import Backend, Choice, choose
from k8sedu.kube.proxy.ipvs.servers import PERSISTENT, SOURCE_PORT, ServerKey
from k8sedu.kube.proxy.ports import ServicePort
from k8sedu.kube.proxy.settings import ProxySettings


class WantedServer(NamedTuple):
    """A desired virtual server."""

    key: ServerKey
    flags: int
    timeout_s: int
    reals: tuple[tuple[str, int], ...]
    """Addresses and ports of the real servers, in the order in which kube-proxy adds them."""
    is_bound: bool
    """Whether the server's address must be added to kube-ipvs0; the node's own addresses are on
    other interfaces already.
    """


class Plan(NamedTuple):
    """The configuration of one Service port."""

    servers: tuple[WantedServer, ...] = ()
    entries: tuple[tuple[str, str], ...] = ()
    """Pairs of a set's name and an entry."""
    closed_to_node: tuple[ServerKey, ...] = ()
    """Load balancer addresses whose source ranges do not contain this node."""


def node_ips(settings: ProxySettings) -> tuple[str, ...]:
    """Return the addresses of the node that get virtual servers for node ports. Loopback addresses
    never get virtual servers.

    >>> node_ips(ProxySettings())
    ('192.168.10.11', '10.244.1.1')
    """
    pairs = ((ip, ip_address(ip)) for ip in settings.nodeport_ips)
    return tuple(
        ip for ip, address in pairs if not address.is_loopback and not address.is_link_local
    )


def plan_of(
    port: ServicePort, backends: tuple[Backend, ...], settings: ProxySettings, ips: tuple[str, ...]
) -> Plan:
    """Return the configuration of a Service port; `ips` is the result of `node_ips`, which is the
    same for all ports.
    """
    choice = choose(backends, port, settings)
    return Plan(
        servers=tuple(_plan_servers(port, choice, settings, ips)),
        entries=tuple(_plan_set_entries(port, backends, settings, ips)),
        closed_to_node=tuple(_find_servers_closed_to_node(port, settings)),
    )


def _plan_servers(
    port: ServicePort, choice: Choice, settings: ProxySettings, ips: tuple[str, ...]
) -> Iterator[WantedServer]:
    flags = PERSISTENT if port.affinity_seconds else 0
    if settings.ipvs_scheduler == "mh":
        flags |= SOURCE_PORT
    internal_reals = _select_real_servers(choice, is_local=port.is_internal_local)
    external_reals = _select_real_servers(choice, is_local=port.is_external_local)

    def plan_server(
        ip: str, port_number: int, reals: tuple[tuple[str, int], ...], *, is_bound: bool = True
    ) -> WantedServer:
        return WantedServer(
            ServerKey(ip, port_number, port.name.protocol),  # type: ignore[arg-type]  # one of the three
            flags,
            port.affinity_seconds,
            reals,
            is_bound,
        )

    yield plan_server(port.cluster_ip, port.port, internal_reals)
    for ip in (*port.external_ips, *port.load_balancer_vips):
        yield plan_server(ip, port.port, external_reals, is_bound=ip not in settings.addresses)
    if port.node_port:
        for ip in ips:
            yield plan_server(ip, port.node_port, external_reals, is_bound=False)


def _select_real_servers(choice: Choice, *, is_local: bool) -> tuple[tuple[str, int], ...]:
    """Return the endpoints for an address with this traffic policy. If the policy is Local but no
    Pod is on this node, return the Pods on other nodes.
    """
    backends = (choice.local or choice.cluster) if is_local else choice.cluster
    return tuple((backend.ip, backend.port) for backend in backends)


def _plan_set_entries(
    port: ServicePort, backends: tuple[Backend, ...], settings: ProxySettings, ips: tuple[str, ...]
) -> Iterator[tuple[str, str]]:
    protocol = port.name.protocol.lower()
    for backend in backends:
        if backend.is_local:
            yield "KUBE-LOOP-BACK", f"{backend.ip},{protocol}:{backend.port},{backend.ip}"
    yield "KUBE-CLUSTER-IP", f"{port.cluster_ip},{protocol}:{port.port}"
    for ip in port.external_ips:
        yield (
            ("KUBE-EXTERNAL-IP-LOCAL" if port.is_external_local else "KUBE-EXTERNAL-IP"),
            f"{ip},{protocol}:{port.port}",
        )
    for ip in port.load_balancer_vips:
        yield from _plan_load_balancer_entries(port, f"{ip},{protocol}:{port.port}", ip, settings)
    if port.node_port and ips:
        yield from _plan_node_port_entries(port, protocol, ips)
    if port.health_check_node_port and (ips or not port.node_port):
        yield "KUBE-HEALTH-CHECK-NODE-PORT", str(port.health_check_node_port)


def _plan_load_balancer_entries(
    port: ServicePort, entry: str, ip: str, settings: ProxySettings
) -> Iterator[tuple[str, str]]:
    yield "KUBE-LOAD-BALANCER", entry
    if port.is_external_local:
        yield "KUBE-LOAD-BALANCER-LOCAL", entry
    if port.load_balancer_source_ranges:
        yield "KUBE-LOAD-BALANCER-FW", entry
        for network in port.load_balancer_source_ranges:
            yield "KUBE-LOAD-BALANCER-SOURCE-CIDR", f"{entry},{network}"
        if _is_open_to_node(port, settings):
            yield "KUBE-LOAD-BALANCER-SOURCE-IP", f"{entry},{ip}"


def _plan_node_port_entries(
    port: ServicePort, protocol: str, ips: tuple[str, ...]
) -> Iterator[tuple[str, str]]:
    suffix = protocol.upper()
    entries = [str(port.node_port)]
    if protocol == "sctp":
        suffix = "SCTP-HASH"
        entries = [f"{ip},sctp:{port.node_port}" for ip in ips]
    for entry in entries:
        yield f"KUBE-NODE-PORT-{suffix}", entry
        if port.is_external_local:
            yield f"KUBE-NODE-PORT-LOCAL-{suffix}", entry


def _is_open_to_node(port: ServicePort, settings: ProxySettings) -> bool:
    node = ip_address(settings.node_ip)
    return any(node in ip_network(cidr) for cidr in port.load_balancer_source_ranges)


def _find_servers_closed_to_node(port: ServicePort, settings: ProxySettings) -> Iterator[ServerKey]:
    if port.load_balancer_source_ranges and not _is_open_to_node(port, settings):
        for ip in port.load_balancer_vips:
            yield ServerKey(ip, port.port, port.name.protocol)  # type: ignore[arg-type] # protocol is one of the three
