"""The node that a dump comes from, with the properties that its rules do not contain.

Rules refer to interfaces and to the node's own addresses, which are not in a dump. The user can
specify some of this data, some can be derived from the rules
(`-s 172.17.0.0/16 ! -o docker0 -j MASQUERADE`: docker0 leads to that network), and the rest stays
unknown.

Source: Docker's documentation, "Packet filtering and firewalls" (the rule of a bridge);
kubernetes/dns, cmd/node-cache (the address that a node's DNS cache uses).
"""

import re
from collections.abc import Iterable, Iterator, Mapping
from ipaddress import ip_address, ip_interface, ip_network
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.kube.api.objects.service import Service
from k8sedu.kube.proxy.iptables.ruleset import Ruleset
from k8sedu.kube.proxy.iptables.unknown_matches import PODS, Members, Site
from k8sedu.kube.proxy.settings import IpFamily, ProxySettings
from k8sedu.language import Words

UNKNOWN = "192.0.2.1"
"""Placeholder for an unknown address of the node; it is reserved for documentation."""
UPLINK = "eth0"
"""Default name of the interface to other machines.
"""
NODE_CACHE = "nodelocaldns"
"""The interface with the addresses of a node's DNS cache."""
BRIDGE = re.compile(r"-A POSTROUTING -s (\S+/\d+) ! -o (\S+) (?:.* )?-j MASQUERADE")
"""Captures the network and the name of a bridge, as in the example of docker0 above."""
WEAVE = re.compile(r"-A WEAVE -s (\S+/\d+) ! -d \1 -j MASQUERADE")
"""Weave Net's rule with the network of the Pods, which are connected to its bridge on every
node.
"""
DNS_CACHE_RULE = re.compile(r"-A INPUT -d (\S+?)/\d+ .*NodeLocal DNS Cache")
PODS_OF_CLUSTER = re.compile(r"-A KUBE-SVC-\S+ ! -s (\S+) -d ")
"""The rule that masquerades traffic to a cluster IP unless it comes from a Pod; it contains the
network of the Pods.
"""
SERVICE_RULE = re.compile(
    r'-A KUBE-SERVICES -d ([^/]+)/\d+ -p (\w+) -m comment --comment "([^/"]+)/([^:" ]+):?(\S*)'
    r' (?:cluster IP|has no endpoints)"'
    r" .*--dport (\d+)"
)
"""A rule whose comment names its Service. The groups are address, protocol, namespace, name, port
name and port number; `services_in` has an example.
"""
INTERFACE = re.compile(r" -[io] (\S+)")
"""Captures the name in `-i eth0` or `-o cali+`."""


PRIVATE_NETWORKS = tuple(
    map(
        ip_network,
        (
            "10.0.0.0/8",
            "172.16.0.0/12",
            "192.168.0.0/16",
            "100.64.0.0/10",
            "240.0.0.0/4",
            "fc00::/7",
        ),
    )
)
"""Networks from which nodes and Pods get their addresses. A documentation address represents a
client outside the cluster.
"""


class NodeError(K8sEduError, ValueError):
    """Raised if an address or an interface is not valid."""


class NodeFacts(NamedTuple):
    """Properties of the node that the user specifies."""

    addresses: tuple[str, ...] = ()
    """The addresses of the node, with prefix lengths."""
    routes: Mapping[str, str] = {}
    """Address → the interface that leads to it."""
    sets: Mapping[str, Members] = {}
    """Name of an ipset → its members."""


def is_inside(ip: str) -> bool:
    """Return whether an address may belong to a Pod or a node.

    >>> [is_inside(ip) for ip in ("10.244.1.2", "100.64.20.136", "203.0.113.9", "8.8.8.8")]
    [True, True, False, False]
    """
    address = ip_address(ip)
    return any(
        address.version == network.version and address in network for network in PRIVATE_NETWORKS
    )


def settings_of(
    ruleset: Ruleset, client: str, facts: NodeFacts, *, is_outside: bool = False
) -> ProxySettings:
    """Return the settings of a dump's node. They are derived from the user's data, the rules, and
    the client's address, which is assumed to be that of a Pod.

    Raises:
        NodeError: an address is not valid.
    """
    try:
        addresses = [ip_interface(text) for text in facts.addresses or (UNKNOWN,)]
    except ValueError as error:
        raise NodeError(f"--address: {error} (a valid one looks like 192.168.10.11/24)") from None
    interfaces = {
        "lo": ("127.0.0.1/8", "::1/128"),
        UPLINK: tuple(map(str, addresses)),
        **_find_bridges(ruleset),
    }
    if cache_addresses := _dns_cache_addresses(ruleset):
        interfaces[NODE_CACHE] = cache_addresses
    client_ip = ip_address(client)
    networks = [ip_interface(text).network for texts in interfaces.values() for text in texts]
    if (
        not is_outside
        and is_inside(client)
        and all(client_ip not in network for network in networks)
    ):
        # The client looks like a Pod, but no known interface leads to it, so invent one.
        interfaces[PODS] = (_guess_gateway(client),)
    family: IpFamily = "IPv6" if ":" in client else "IPv4"
    return ProxySettings(
        node_name="the node", node_ip=str(addresses[0].ip), ip_family=family, interfaces=interfaces
    )


def site_of(
    ruleset: Ruleset, client: str, destination: str, facts: NodeFacts, *, is_described: bool = False
) -> Site:
    """Return what is known, and what is open, about the properties that the rules may depend on.
    `is_described` means that manifests describe the node. They contain its addresses, but not the
    names of its interfaces.
    """
    names = dict.fromkeys(
        name
        for line in _iterate_rules(ruleset)
        if " -i " in line or " -o " in line
        for name in INTERFACE.findall(line)
    )
    # A destination that is not a cluster IP may be the node itself, as for a node port.
    is_destination_known = (
        bool(facts.addresses) or is_described or is_service_address(ruleset, destination)
    )
    possible_node_ips = frozenset(() if is_destination_known else (destination,))
    is_pod = any(ip_address(client) in ip_network(cidr) for cidr in pod_networks(ruleset, client))
    return Site(
        sets=facts.sets,
        interfaces=tuple(names),
        unnamed=frozenset({PODS, UPLINK, "cbr0"}),
        unsure=possible_node_ips,
        via=facts.routes,
        networks=_find_bridges(ruleset),
        pod=client if is_pod else "",
    )


def _iterate_rules(ruleset: Ruleset) -> Iterable[str]:
    return (
        line for chains in ruleset.tables.values() for lines in chains.values() for line in lines
    )


def _find_bridges(ruleset: Ruleset) -> dict[str, tuple[str, ...]]:
    """Return the bridges whose networks the rules contain, with the node's address on each."""
    nat = ruleset.tables.get("nat", {})
    bridges = {}
    for line in nat.get("POSTROUTING", ()):
        if match := BRIDGE.match(line):
            cidr, name = match.groups()
            bridges[name] = _first_host(cidr)
    for line in nat.get("WEAVE", ()):
        if match := WEAVE.match(line):
            bridges["weave"] = _first_host(match[1])
    return {name: (address,) for name, address in bridges.items()}


def _first_host(cidr: str) -> str:
    """Return the first address of a network, with the prefix length."""
    prefix_length = cidr.partition("/")[2]
    return f"{next(ip_network(cidr).hosts())}/{prefix_length}"


def pod_networks(ruleset: Ruleset, client: str) -> tuple[str, ...]:
    """Return the networks of Pods that the rules contain. If there are none, return only the
    client's own address, provided that it can be the address of a Pod.
    """
    # If a Service's chain has the masquerading rule, that rule comes first.
    lines = (
        line
        for chain, rules in ruleset.tables.get("nat", {}).items()
        if chain.startswith("KUBE-SVC-")
        for line in rules[:1]
    )
    networks = dict.fromkeys(
        match[1] for match in map(PODS_OF_CLUSTER.match, lines) if match is not None
    )
    if networks or not is_inside(client):
        return tuple(networks)
    return (_to_host_network(client),)


def _to_host_network(ip: str) -> str:
    """Return the network that contains only this address."""
    prefix_length = 128 if ":" in ip else 32
    return f"{ip}/{prefix_length}"


def _dns_cache_addresses(ruleset: Ruleset) -> tuple[str, ...]:
    """Return the addresses of the node's own DNS cache. Packets to these addresses are not
    translated.
    """
    matches = map(DNS_CACHE_RULE.match, ruleset.tables.get("filter", {}).get("INPUT", ()))
    addresses = (_to_host_network(match[1]) for match in matches if match is not None)
    return tuple(dict.fromkeys(addresses))


def _guess_gateway(client: str) -> str:
    """Return the address that the node probably has in the client's network, with the prefix
    length.
    """
    length = 64 if ":" in client else 24
    network = ip_network(f"{client}/{length}", strict=False)
    gateway = next(ip for ip in network.hosts() if str(ip) != client)
    return f"{gateway}/{length}"


# -- Services in a dump ----------------------------------------------------------------------------


def is_service_address(ruleset: Ruleset, ip: str) -> bool:
    """Return whether an address is a cluster IP in the rules."""
    return any("cluster IP" in line for line in _service_rules_for(ruleset, ip))


def services_in(ruleset: Ruleset) -> Iterator[Service]:
    """Yield the Services in the comments of the rules, with cluster IP and ports.

    >>> rules = [
    ...     "-A KUBE-SERVICES -d 10.96.0.7/32 -p tcp -m comment"
    ...     ' --comment "shop/web:http cluster IP" -m tcp --dport 80 -j KUBE-SVC-X'
    ... ]
    >>> [
    ...     (service.key, service.spec.cluster_ip, service.spec.ports[0].name)
    ...     for service in services_in(Ruleset.of({"nat": {"KUBE-SERVICES": rules}}))
    ... ]
    [('shop/web', '10.96.0.7', 'http')]
    """
    services: dict[tuple[str, str, str], list[dict[str, str | int]]] = {}
    for table in ("nat", "filter"):
        lines = ruleset.tables.get(table, {}).get("KUBE-SERVICES", ())
        for match in filter(None, map(SERVICE_RULE.match, lines)):
            ip, protocol, namespace, name, port_name, number = match.groups()
            services.setdefault((namespace, name, ip), []).append(
                {"name": port_name or "", "port": int(number), "protocol": protocol.upper()}
            )
    for (namespace, name, ip), ports in services.items():
        yield Service.of(
            {
                "metadata": {"name": name, "namespace": namespace},
                "spec": {"clusterIP": ip, "ports": ports},
            }
        )


def ports_of(ruleset: Ruleset, ip: str) -> tuple[str, ...]:
    """Return the ports and protocols of an address in the rules.

    >>> rules = [
    ...     "-A KUBE-SERVICES -d 10.96.0.7/32 -p tcp -m comment"
    ...     ' --comment "default/web cluster IP" -m tcp --dport 80 -j KUBE-SVC-X'
    ... ]
    >>> ports_of(Ruleset.of({"nat": {"KUBE-SERVICES": rules}}), "10.96.0.7")
    ('80/TCP',)
    """
    matches = [
        re.search(r"-p (\w+) .*--dport (\d+)", line) for line in _service_rules_for(ruleset, ip)
    ]
    pairs = (match.groups() for match in matches if match is not None)
    return tuple(dict.fromkeys(f"{port}/{protocol.upper()}" for protocol, port in pairs))


def _service_rules_for(ruleset: Ruleset, ip: str) -> list[str]:
    lines = [
        line
        for table in ("nat", "filter")
        for line in ruleset.tables.get(table, {}).get("KUBE-SERVICES", ())
    ]
    return [line for line in lines if f"-d {ip}/" in line or f"-d {ip} " in line]


def why_no_services(ruleset: Ruleset) -> Words | None:
    """Return why these rules contain no Services: kube-proxy uses a different mode on that node, or
    a table is missing.

    >>> why_no_services(Ruleset.of({"filter": {"FORWARD": []}})).en
    'the dump does not contain the nat table, which translates the addresses of Services: run
    `iptables-save` without -t to include it'
    """
    nat = ruleset.tables.get("nat")
    if nat is None:
        return Words(
            "the dump does not contain the nat table, which translates the addresses of Services:"
            " run `iptables-save` without -t to include it",
            "转储中没有 nat 表，而 Service 正是在那里转换的：不带 -t 的 `iptables-save` 会打印它",
        )
    if any("--match-set KUBE-CLUSTER-IP" in line for line in nat.get("KUBE-SERVICES", ())):
        return Words(
            "kube-proxy runs in IPVS mode on this node, so the rules do not contain the endpoints:"
            " to see them, run `ipvsadm -Ln`",
            "该节点上的 kube-proxy 以 IPVS 模式工作：谁来响应由 `ipvsadm -Ln` 说明，而不是规则",
        )
    if any(name.startswith("CILIUM_") for name in nat) and not nat.get("KUBE-SERVICES"):
        return Words(
            "Cilium implements the Services of this node without rules: to see the endpoints, run"
            " `cilium service list`",
            "Cilium 在该节点上不用规则来实现 Service：`cilium service list` 会说明谁来响应",
        )
    if ruleset.is_cut_off:
        return Words(
            "the dump ends in the middle of a table, without COMMIT, so rules are missing",
            "转储在一张表的中间结束（没有 COMMIT），因此缺少规则",
        )
    if not nat.get("KUBE-SERVICES"):
        return Words(
            "the dump has no kube-proxy rules (chain KUBE-SERVICES): either kube-proxy uses a"
            " different mode there, or the dump is not from a node",
            "转储中没有 kube-proxy 的规则（链 KUBE-SERVICES）：它在该处以其他模式工作，或者这不是节点的转储",
        )
    return None


def missing_filter_note(ruleset: Ruleset) -> Words | None:
    """Return a note if the filter table is missing: Services without endpoints have no rules in the
    nat table.
    """
    if "filter" in ruleset.tables:
        return None
    return Words(
        "the dump does not contain the filter table, which rejects requests to Services without"
        " endpoints: run `iptables-save` without -t to include it",
        "转储中没有 filter 表，而没有端点的 Service 正是在那里被拒绝的：不带 -t 的 `iptables-save`"
        " 会打印它",
    )
