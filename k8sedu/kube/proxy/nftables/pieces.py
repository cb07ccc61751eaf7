"""The part of the nft table that belongs to one Service port.

A Service port has its own chains. In a map that all Services share, it also has one *element* for
each of its addresses.
Because of the map, a packet is not compared with every Service: one lookup returns the verdict with
the next chain.

Source: kubernetes 1.30, pkg/proxy/nftables/proxier.go (syncProxyRules,
writeServiceToEndpointRules).
"""

from collections.abc import Iterator, Mapping
from ipaddress import ip_address, ip_network
from typing import NamedTuple

from k8sedu.kube.proxy.backends import Backend, Choice, choose
from k8sedu.kube.proxy.nftables.names import base_of, endpoint_base_of
from k8sedu.kube.proxy.ports import ServicePort
from k8sedu.kube.proxy.settings import ProxySettings

CLUSTER_IPS = "cluster-ips"
SERVICE_IPS = "service-ips"
SERVICE_NODEPORTS = "service-nodeports"
FIREWALL_IPS = "firewall-ips"
NO_ENDPOINT_SERVICES = "no-endpoint-services"
NO_ENDPOINT_NODEPORTS = "no-endpoint-nodeports"
MARK = "jump mark-for-masquerade"
REJECT = "goto reject-chain"


class Element(NamedTuple):
    """One entry of a set or of a map; only entries of a map have a verdict."""

    holder: str
    """The name of the set or map that contains the entry."""
    key: tuple[str, ...]
    verdict: str = ""
    comment: str = ""

    def __str__(self) -> str:
        key = " . ".join(self.key)
        comment = f' comment "{self.comment}"' if self.comment else ""
        verdict = f" : {self.verdict}" if self.verdict else ""
        return f"{{ {key}{comment}{verdict} }}"


class Piece(NamedTuple):
    """The part of the table that belongs to one Service port."""

    chains: Mapping[str, tuple[str, ...]]
    """Chain → its rules."""
    elements: tuple[Element, ...] = ()
    affinity_sets: tuple[tuple[str, int], ...] = ()
    """Sets for session affinity with their timeouts in seconds."""


EMPTY_PIECE = Piece({})


class _Targets(NamedTuple):
    """The chains for the traffic of a Service port, and the verdict for packets without an
    endpoint.
    """

    external: str
    """The first chain for traffic from outside; empty if the cluster has no endpoint."""
    firewall: str
    """The chain that checks a load balancer's source ranges."""
    inside: str
    """The chain for traffic to the cluster IP; empty if this traffic has no endpoint."""
    outside: str
    """The chain that chooses an endpoint for traffic from outside; empty if this traffic has no
    endpoint.
    """
    refusal: str
    """The verdict for packets without an endpoint: drop or reject."""


def local_match(settings: ProxySettings, *, is_local: bool) -> str:
    """Return the condition that a packet comes, or does not come, from a Pod of this cluster.

    >>> local_match(ProxySettings(local_value="10.0.0.0/8"), is_local=False)
    'ip saddr != 10.0.0.0/8'
    """
    sign = "" if is_local else "!= "
    if settings.local_mode in {"ClusterCIDR", "NodeCIDR"}:
        return f"{family(settings)} saddr {sign}{settings.local_value}"
    wildcard = "*" if settings.local_mode == "InterfaceNamePrefix" else ""
    return f"iif {sign}{settings.local_value}{wildcard}"


def family(settings: ProxySettings) -> str:
    """Return `ip` or `ip6`."""
    return "ip6" if settings.is_ipv6 else "ip"


class PieceMaker:
    """Creates the parts of one node's table that belong to Service ports.

    A part costs O(its endpoints).
    """

    def __init__(self, settings: ProxySettings) -> None:
        self.settings = settings
        self.family = family(settings)

    def piece(self, port: ServicePort, backends: tuple[Backend, ...]) -> Piece:
        """Return the part of the table that belongs to a Service port."""
        choice = choose(backends, port, self.settings)
        base = base_of(port.name)
        endpoint_bases = {
            backend: endpoint_base_of(port.name, backend) for backend in choice.reachable
        }
        targets = _choose_targets(port, choice, base)
        chains = dict(self._build_chains(port, choice, base, endpoint_bases, targets))
        sets = (
            tuple(
                (f"affinity-{endpoint_base}", port.affinity_seconds)
                for endpoint_base in endpoint_bases.values()
            )
            if port.affinity_seconds
            else ()
        )
        return Piece(chains, tuple(_build_elements(port, targets)), sets)

    # -- chains ------------------------------------------------------------------------------------

    def _build_chains(
        self,
        port: ServicePort,
        choice: Choice,
        base: str,
        endpoint_bases: Mapping[Backend, str],
        targets: _Targets,
    ) -> Iterator[tuple[str, tuple[str, ...]]]:
        masquerade = self._build_masquerade_rules(port)
        for prefix, backends, is_used in (
            ("service-", choice.cluster, port.uses_cluster_endpoints),
            ("local-", choice.local, port.uses_local_endpoints),
        ):
            if backends and is_used:
                chain = f"{prefix}{base}"
                leading_rules = masquerade if chain == targets.inside else ()
                yield (
                    chain,
                    (
                        *leading_rules,
                        *self._build_balancing_rules(
                            port, [endpoint_bases[backend] for backend in backends]
                        ),
                    ),
                )
        if choice.has_any and port.is_externally_accessible:
            yield f"external-{base}", tuple(self._build_external_rules(port, base, targets))
        if port.load_balancer_vips and port.load_balancer_source_ranges:
            yield f"firewall-{base}", (self._build_firewall_rule(port),)
        for backend, endpoint_base in endpoint_bases.items():
            yield (
                f"endpoint-{endpoint_base}",
                tuple(self._build_endpoint_rules(port, backend, endpoint_base)),
            )

    def _build_masquerade_rules(self, port: ServicePort) -> tuple[str, ...]:
        """Return the rule that masquerades traffic to the cluster IP if it does not come from a
        Pod, so that the reply returns through this node.
        """
        to_cluster_ip = (
            f"{self.family} daddr {port.cluster_ip} {port.name.protocol.lower()} dport {port.port}"
        )
        if self.settings.masquerade_all:
            return (f"{to_cluster_ip} {MARK}",)
        if self.settings.can_tell_local:
            return (f"{to_cluster_ip} {local_match(self.settings, is_local=False)} {MARK}",)
        return ()

    def _build_balancing_rules(self, port: ServicePort, endpoint_bases: list[str]) -> Iterator[str]:
        """Yield the rules that choose the endpoint: the client's previous one if there is session
        affinity, otherwise a random one.
        """
        if port.affinity_seconds:
            for endpoint_base in endpoint_bases:
                yield f"{self.family} saddr @affinity-{endpoint_base} goto endpoint-{endpoint_base}"
        branches = " , ".join(
            f"{number} : goto endpoint-{endpoint_base}"
            for number, endpoint_base in enumerate(endpoint_bases)
        )
        yield f"numgen random mod {len(endpoint_bases)} vmap {{ {branches} }}"

    def _build_external_rules(
        self, port: ServicePort, base: str, targets: _Targets
    ) -> Iterator[str]:
        if not port.is_external_local:
            yield MARK
        else:
            if self.settings.can_tell_local:
                from_pod = local_match(self.settings, is_local=True)
                yield f'{from_pod} goto service-{base} comment "short-circuit pod traffic"'
            yield f'fib saddr type local {MARK} comment "masquerade local traffic"'
            yield f'fib saddr type local goto service-{base} comment "short-circuit local traffic"'
        if targets.outside:
            yield f"goto {targets.outside}"

    def _build_firewall_rule(self, port: ServicePort) -> str:
        """Return the rule that drops clients outside the source ranges. If a source range contains
        this node, the load balancer's own address is allowed as well.
        """
        node = ip_address(self.settings.node_ip)
        allowed_sources = list(port.load_balancer_source_ranges)
        if any(node in ip_network(cidr) for cidr in allowed_sources):
            allowed_sources += port.load_balancer_vips
        return f"{self.family} saddr != {{ {' , '.join(allowed_sources)} }} drop"

    def _build_endpoint_rules(
        self, port: ServicePort, backend: Backend, endpoint_base: str
    ) -> Iterator[str]:
        yield f"{self.family} saddr {backend.ip} {MARK}"
        if port.affinity_seconds:
            yield f"update @affinity-{endpoint_base} {{ {self.family} saddr }}"
        yield f"meta l4proto {port.name.protocol.lower()} dnat to {backend.text}"


def _choose_targets(port: ServicePort, choice: Choice, base: str) -> _Targets:
    internal_chain = f"local-{base}" if port.is_internal_local else f"service-{base}"
    external_chain = f"local-{base}" if port.is_external_local else f"service-{base}"
    refusal = "drop" if choice.has_any else REJECT
    has_inside = choice.has_any and bool(choice.local or not port.is_internal_local)
    has_outside = choice.has_any and bool(choice.local or not port.is_external_local)
    external = f"external-{base}" if choice.has_any else ""
    return _Targets(
        external,
        firewall=f"firewall-{base}",
        inside=internal_chain if has_inside else "",
        outside=external_chain if has_outside else "",
        refusal=refusal,
    )


def _build_elements(port: ServicePort, targets: _Targets) -> Iterator[Element]:
    protocol = port.name.protocol.lower()
    port_number = str(port.port)
    yield Element(CLUSTER_IPS, (port.cluster_ip,))
    key = (port.cluster_ip, protocol, port_number)
    if targets.inside:
        yield Element(SERVICE_IPS, key, f"goto {targets.inside}")
    else:
        yield Element(NO_ENDPOINT_SERVICES, key, targets.refusal, port.text)
    for ip in (*port.external_ips, *port.load_balancer_vips):
        yield from _build_external_elements(
            SERVICE_IPS, NO_ENDPOINT_SERVICES, (ip, protocol, port_number), port.text, targets
        )
    if port.load_balancer_source_ranges:
        for ip in port.load_balancer_vips:
            yield Element(
                FIREWALL_IPS, (ip, protocol, port_number), f"goto {targets.firewall}", port.text
            )
    if port.node_port:
        yield from _build_external_elements(
            SERVICE_NODEPORTS,
            NO_ENDPOINT_NODEPORTS,
            (protocol, str(port.node_port)),
            port.text,
            targets,
        )


def _build_external_elements(
    forwarding_map: str, refusal_map: str, key: tuple[str, ...], comment: str, targets: _Targets
) -> Iterator[Element]:
    """Yield the elements for an external address. If the cluster has endpoints, one element leads
    to the chain for this address. If the traffic policy does not allow any endpoint, another one
    rejects or drops the packets.
    """
    if targets.external:
        yield Element(forwarding_map, key, f"goto {targets.external}")
    if not targets.outside:
        yield Element(refusal_map, key, targets.refusal, comment)
