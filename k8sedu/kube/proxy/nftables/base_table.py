"""The nft table without any Service: base chains, the jumps between them, and empty maps.

Source: kubernetes 1.30, pkg/proxy/nftables/proxier.go (setupNFTables).
"""

from collections.abc import Iterator
from ipaddress import ip_address, ip_network

from k8sedu.kube.proxy.nftables.pieces import (
    CLUSTER_IPS,
    FIREWALL_IPS,
    NO_ENDPOINT_NODEPORTS,
    NO_ENDPOINT_SERVICES,
    SERVICE_IPS,
    SERVICE_NODEPORTS,
    Element,
    family,
)
from k8sedu.kube.proxy.nftables.table import Chain, NftTable, SetOrMap
from k8sedu.kube.proxy.ports import ServicePortName
from k8sedu.kube.proxy.settings import ProxySettings, family_of

BASE_CHAINS = (
    ("filter-prerouting", "filter", "prerouting", -110),
    ("filter-input", "filter", "input", -110),
    ("filter-forward", "filter", "forward", -110),
    ("filter-output", "filter", "output", -110),
    ("filter-output-post-dnat", "filter", "output", -90),
    ("nat-prerouting", "nat", "prerouting", -100),
    ("nat-output", "nat", "output", -100),
    ("nat-postrouting", "nat", "postrouting", 100),
)
"""For each chain: its name, type, hook and priority. At each hook, the chain with the lowest
priority runs first; destinations are rewritten at priority -100.
"""
_JUMPS = {
    "filter-prerouting": ("ct state new jump firewall-check",),
    "filter-input": (
        "ct state new jump nodeport-endpoints-check",
        "ct state new jump service-endpoints-check",
    ),
    "filter-forward": (
        "ct state new jump service-endpoints-check",
        "ct state new jump cluster-ips-check",
    ),
    "filter-output": (
        "ct state new jump service-endpoints-check",
        "ct state new jump firewall-check",
    ),
    "filter-output-post-dnat": ("ct state new jump cluster-ips-check",),
    "nat-prerouting": ("jump services",),
    "nat-output": ("jump services",),
    "nat-postrouting": ("jump masquerading",),
}
_MAPS = (
    (
        SERVICE_IPS,
        "ADDR . inet_proto . inet_service : verdict",
        "ClusterIP, ExternalIP and LoadBalancer IP traffic",
    ),
    (SERVICE_NODEPORTS, "inet_proto . inet_service : verdict", "NodePort traffic"),
    (
        NO_ENDPOINT_SERVICES,
        "ADDR . inet_proto . inet_service : verdict",
        "vmap to drop or reject packets to services with no endpoints",
    ),
    (
        NO_ENDPOINT_NODEPORTS,
        "inet_proto . inet_service : verdict",
        "vmap to drop or reject packets to service nodeports with no endpoints",
    ),
    (
        FIREWALL_IPS,
        "ADDR . inet_proto . inet_service : verdict",
        "destinations that are subject to LoadBalancerSourceRanges",
    ),
)
NODEPORT_IPS = "nodeport-ips"
NO_SERVICE = ServicePortName("", "")
"""The owner of elements that belong to no Service and are never removed."""


def address_type(settings: ProxySettings) -> str:
    """Return the name of the type that nft uses for addresses of this IP family."""
    return "ipv6_addr" if settings.is_ipv6 else "ipv4_addr"


def empty_table(settings: ProxySettings) -> NftTable:
    """Return the table without any Service."""
    table = NftTable(family(settings), 'comment "rules for kube-proxy" ; ')
    for name, kind, hook, priority in BASE_CHAINS:
        table.chains[name] = Chain(f"type {kind} hook {hook} priority {priority} ; ", _JUMPS[name])
    table.chains["reject-chain"] = Chain(
        'comment "helper for @no-endpoint-services / @no-endpoint-nodeports" ; ', ("reject",)
    )
    for name, rules in _build_shared_chains(settings):
        table.chains[name] = Chain(rules=tuple(rules))
    addr = address_type(settings)
    table.holders[CLUSTER_IPS] = SetOrMap(
        f'type {addr} ; comment "Active ClusterIPs" ; ', is_map=False
    )
    for name, kind, comment in _MAPS:
        table.holders[name] = SetOrMap(
            f'type {kind.replace("ADDR", addr)} ; comment "{comment}" ; ', is_map=True
        )
    if not _has_node_ports_on_all_addresses(settings):
        table.holders[NODEPORT_IPS] = SetOrMap(
            f'type {addr} ; comment "IPs that accept NodePort traffic" ; ', is_map=False
        )
        for ip in nodeport_ips(settings):
            table.add(Element(NODEPORT_IPS, (ip,)), NO_SERVICE)
    return table


def _build_shared_chains(settings: ProxySettings) -> Iterator[tuple[str, list[str]]]:
    ip = family(settings)
    mark = settings.mark
    address_lookup = f"{ip} daddr . meta l4proto . th dport vmap"
    node_port_lookup = _match_node_port_addresses(settings) + " meta l4proto . th dport vmap"
    fib = "fib daddr type local " if _has_node_ports_on_all_addresses(settings) else ""
    yield "mark-for-masquerade", [f"mark set mark or {mark}"]
    yield (
        "masquerading",
        [
            f"mark and {mark} == 0 return",
            f"mark set mark xor {mark}",
            "masquerade fully-random",
        ],
    )
    yield (
        "services",
        [f"{address_lookup} @{SERVICE_IPS}", f"{fib}{node_port_lookup} @{SERVICE_NODEPORTS}"],
    )
    yield "service-endpoints-check", [f"{address_lookup} @{NO_ENDPOINT_SERVICES}"]
    yield "nodeport-endpoints-check", [f"{node_port_lookup} @{NO_ENDPOINT_NODEPORTS}"]
    yield "firewall-check", [f"{address_lookup} @{FIREWALL_IPS}"]
    yield "cluster-ips-check", list(_build_cluster_ips_check(settings))


def _build_cluster_ips_check(settings: ProxySettings) -> Iterator[str]:
    ip = family(settings)
    yield (
        f'{ip} daddr @{CLUSTER_IPS} reject comment "Reject traffic to invalid ports of ClusterIPs"'
    )
    cidrs = [cidr for cidr in settings.service_cidrs if family_of(cidr) == settings.ip_family]
    if cidrs:
        yield (
            f'{ip} daddr {{ {",".join(cidrs)} }} drop comment "Drop traffic to unallocated'
            ' ClusterIPs"'
        )


def _has_node_ports_on_all_addresses(settings: ProxySettings) -> bool:
    """Return whether node ports are open on all addresses, which is not the default in this
    mode.
    """
    cidrs = [cidr for cidr in settings.nodeport_addresses if family_of(cidr) == settings.ip_family]
    return any(ip_network(cidr, strict=False).prefixlen == 0 for cidr in cidrs)


def _match_node_port_addresses(settings: ProxySettings) -> str:
    ip = family(settings)
    if not _has_node_ports_on_all_addresses(settings):
        return f"{ip} daddr @{NODEPORT_IPS}"
    return f"{ip} daddr != {'::1' if settings.is_ipv6 else '127.0.0.0/8'}"


def nodeport_ips(settings: ProxySettings) -> tuple[str, ...]:
    """Return the addresses with open node ports: the node's main one, or those in the configured
    networks; never loopback addresses.
    """
    if not any(family_of(cidr) == settings.ip_family for cidr in settings.nodeport_addresses):
        return (settings.node_ip,)
    return tuple(ip for ip in settings.nodeport_ips if not ip_address(ip).is_loopback)
