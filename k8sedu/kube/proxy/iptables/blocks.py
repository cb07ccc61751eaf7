"""The rules of one Service port.

There are three kinds of rules. A few rules in shared chains lead from an address to the port's own
chains. The rules in these chains choose an endpoint and rewrite the packet. Other rules reject
packets if there is no endpoint. All of them depend only on this port, its endpoints and the node's
settings. This makes a partial sync possible: an unchanged port has the same block as before.

Source: kubernetes 1.30, pkg/proxy/iptables/proxier.go (syncProxyRules,
writeServiceToEndpointRules).
"""

from collections.abc import Iterable
from functools import cached_property
from ipaddress import ip_address, ip_network
from typing import NamedTuple

from k8sedu.kube.proxy.backends import Backend, Choice, choose
from k8sedu.kube.proxy.iptables.names import (
    EXTERNAL_SERVICES,
    MARK_MASQ,
    NODEPORTS,
    PROXY_FIREWALL,
    SERVICES,
    ChainNames,
    chains_of,
    endpoint_chain,
)
from k8sedu.kube.proxy.iptables.probability import rule_probability
from k8sedu.kube.proxy.ports import ServicePort
from k8sedu.kube.proxy.rule_texts import NO_ENDPOINTS, NO_LOCAL_ENDPOINTS, NOT_ACCEPTED
from k8sedu.kube.proxy.settings import ProxySettings, family_of

LOCALHOST_COUNTER = "localhost_nps_accepted_pkts"
"""Since 1.31 the kernel counts packets to node ports on 127.0.0.1, which other modes do not
support.
"""


class Block(NamedTuple):
    """All rules of one Service port as text. Each text ends with a line break, so that blocks can
    be concatenated.
    """

    shared: str
    """The port's rules in the shared chains KUBE-SERVICES and KUBE-NODEPORTS of the nat table."""
    filters: str
    """The port's rules in the filter table."""
    chains: tuple[str, ...]
    """The port's own chains in the nat table."""
    rules: str
    """The rules in the port's own chains."""


class _Plan(NamedTuple):
    """A Service port, with the data from which its rules are created."""

    port: ServicePort
    choice: Choice
    names: ChainNames
    match: str
    """The part of a rule that matches the protocol."""
    internal: _Route
    """The chain for traffic to the cluster IP."""
    external: _Route
    counts_localhost: bool
    """Whether packets to node ports on 127.0.0.1 are counted."""

    @property
    def has_external_chain(self) -> bool:
        """Whether there is a chain for traffic from outside."""
        return self.choice.has_any and self.port.is_externally_accessible

    @property
    def has_firewall_chain(self) -> bool:
        """Whether there are load balancer source ranges."""
        return self.choice.has_any and bool(
            self.port.load_balancer_vips and self.port.load_balancer_source_ranges
        )


class _Route(NamedTuple):
    """The chain for one kind of traffic, and the target that rejects this traffic if there is no
    endpoint.
    """

    chain: str
    has_endpoints: bool
    """Whether there is an endpoint for this traffic."""
    refusal: str
    """`REJECT` if there is no endpoint at all, `DROP` if there are endpoints only on other
    nodes.
    """
    comment: str


def local_match(settings: ProxySettings, *, is_local: bool = True) -> str:
    """Return the condition that a packet comes, or does not come, from a Pod of this cluster.

    >>> local_match(ProxySettings(local_value="10.0.0.0/8"), is_local=False)
    '! -s 10.0.0.0/8'
    """
    sign = "" if is_local else "! "
    if settings.local_mode in {"ClusterCIDR", "NodeCIDR"}:
        return f"{sign}-s {settings.local_value}"
    plus = "+" if settings.local_mode == "InterfaceNamePrefix" else ""
    return f"{sign}-i {settings.local_value}{plus}"


class BlockMaker:
    """Creates the rules of Service ports for one node.

    >>> from k8sedu.kube.proxy.ports import ServicePortName
    >>> maker = BlockMaker(ProxySettings(), is_large=False)
    >>> block = maker.block(ServicePort(ServicePortName("ns1", "svc1"), "172.30.1.1", 80), ())
    >>> print(block.filters, end="")
    -A KUBE-SERVICES -m comment --comment "ns1/svc1 has no endpoints" -m tcp -p tcp -d 172.30.1.1
    --dport 80 -j REJECT

    A block costs O(its endpoints).
    """

    def __init__(self, settings: ProxySettings, *, is_large: bool) -> None:
        self.settings = settings
        self.is_large = is_large
        self._detects_pod_traffic = settings.can_tell_local
        self._counts_localhost = settings.is_at_least("1.31") and settings.nodeports_on_localhost

    @cached_property
    def _from_pods(self) -> str:
        return local_match(self.settings)

    @cached_property
    def _not_from_pods(self) -> str:
        """The condition for masquerading traffic to cluster IPs, with a leading space; empty if all
        traffic is masqueraded.
        """
        return (
            "" if self.settings.masquerade_all else f" {local_match(self.settings, is_local=False)}"
        )

    def block(self, port: ServicePort, backends: tuple[Backend, ...]) -> Block:
        """Return all rules of a Service port."""
        plan = _plan_port(
            port, choose(backends, port, self.settings), counts_localhost=self._counts_localhost
        )
        chains, rules = self._port_chains(plan)
        return Block(
            shared=lines_of(_shared_rules(plan)),
            filters=lines_of(_filter_rules(plan)),
            chains=tuple(chains),
            rules=lines_of(rules),
        )

    def _port_chains(self, plan: _Plan) -> tuple[list[str], list[str]]:
        """Return the port's own chains with their rules."""
        port = plan.port
        choice = plan.choice
        names = plan.names
        chains: list[str] = []
        rules: list[str] = []
        if plan.internal.has_endpoints and (
            self.settings.masquerade_all or self._detects_pod_traffic
        ):
            # A client outside the Pod network can reach a cluster IP through any node. Without
            # masquerading, an endpoint on another node would reply directly, bypassing the node
            # that must undo the DNAT.
            destination = (
                f'"{port.text} cluster IP" {plan.match} -d {port.cluster_ip} --dport {port.port}'
            )
            prefix = f"-A {plan.internal.chain} -m comment --comment"
            rules.append(f"{prefix} {destination}{self._not_from_pods} -j {MARK_MASQ}")
        if plan.has_external_chain:
            chains.append(names.external)
            rules += self._external_rules(port, names, plan.external)
        if plan.has_firewall_chain:
            chains.append(names.firewall)
            rules += self._firewall_rules(port, names)
        endpoint_chains = [
            (backend, endpoint_chain(port.text, port.protocol.lower(), backend.text))
            for backend in choice.reachable
        ]
        chain_of = {backend.text: chain for backend, chain in endpoint_chains}
        for chain, backends, is_used in (
            (names.cluster, choice.cluster, port.uses_cluster_endpoints),
            (names.local, choice.local, port.uses_local_endpoints),
        ):
            if backends and is_used:
                chains.append(chain)
                rules += self._balancing_rules(port, chain, backends, chain_of)
        for backend, chain in endpoint_chains:
            chains.append(chain)
            rules += self._endpoint_rules(port, chain, backend, plan.match)
        return chains, rules

    def _external_rules(self, port: ServicePort, names: ChainNames, external: _Route) -> list[str]:
        """Return the rules for external traffic, which is masqueraded unless the policy is
        Local.
        """
        prefix = f"-A {names.external} -m comment --comment"
        destination = f"for {port.text} external destinations"
        from_node = "-m addrtype --src-type LOCAL"
        if not port.is_external_local:
            # The endpoint may be on another node, and its reply must return through this one. The
            # price is that the endpoint does not see the client's address.
            rules = [f'{prefix} "masquerade traffic {destination}" -j {MARK_MASQ}']
        else:
            rules = []
            if self._detects_pod_traffic:
                # A Pod's packet is intercepted before it reaches the load balancer, which could
                # have sent it to any node. So the Pod may use all endpoints despite the policy.
                rules.append(
                    f'{prefix} "pod traffic {destination}" {self._from_pods} -j {names.cluster}'
                )
            # The node's own programs also use all endpoints. They need masquerading, because
            # their source address may be the load balancer's IP.
            rules.append(
                f'{prefix} "masquerade LOCAL traffic {destination}" {from_node} -j {MARK_MASQ}'
            )
            rules.append(
                f'{prefix} "route LOCAL traffic {destination}" {from_node} -j {names.cluster}'
            )
        if external.has_endpoints:
            rules.append(f"-A {names.external} -j {external.chain}")
        return rules

    def _firewall_rules(self, port: ServicePort, names: ChainNames) -> list[str]:
        """Return the rules for the load balancer's source ranges. Other clients reach the end of
        the chain and are dropped in the filter table.
        """
        prefix = f'-A {names.firewall} -m comment --comment "{port.text} loadbalancer IP"'
        rules = [
            f"{prefix} -s {source} -j {names.external}"
            for source in port.load_balancer_source_ranges
        ]
        node_ip = ip_address(self.settings.node_ip)
        same_family = (
            text
            for text in port.load_balancer_source_ranges
            if family_of(text) == family_of(self.settings.node_ip)
        )
        if any(node_ip in ip_network(text) for text in same_family):
            # Some load balancers make their IP a local address of the node. The node's own requests
            # then have that IP as their source, so allowing the node means allowing this IP.
            rules += [f"{prefix} -s {ip} -j {names.external}" for ip in port.load_balancer_vips]
        comment = f'"other traffic to {port.text} will be dropped by {PROXY_FIREWALL}"'
        return [*rules, f"-A {names.firewall} -m comment --comment {comment}"]

    def _balancing_rules(
        self, port: ServicePort, chain: str, backends: tuple[Backend, ...], chain_of: dict[str, str]
    ) -> list[str]:
        """Return the rules that choose the endpoint: the client's previous one if there is session
        affinity, otherwise a random one.
        """
        jumps = [
            (self._rule_prefix(chain, f'"{port.text} -> {backend.text}"'), chain_of[backend.text])
            for backend in backends
        ]
        rules = []
        if port.affinity_seconds:
            check = f"--rcheck --seconds {port.affinity_seconds} --reap"
            rules = [
                f"{prefix} -m recent --name {target} {check} -j {target}"
                for prefix, target in jumps
            ]
        remaining = len(jumps)
        for prefix, target in jumps[:-1]:
            # A rule sees only the packets that earlier rules left, so 1/3, 1/2, 1 are equal shares.
            draw = f"-m statistic --mode random --probability {rule_probability(remaining)}"
            rules.append(f"{prefix} {draw} -j {target}")
            remaining -= 1
        prefix, target = jumps[-1]
        # The last endpoint needs no probability: it gets every packet that is left.
        return [*rules, f"{prefix} -j {target}"]

    def _endpoint_rules(
        self, port: ServicePort, chain: str, backend: Backend, match: str
    ) -> tuple[str, str]:
        """Return the rules of an endpoint: DNAT, and masquerading for a Pod that connects to
        itself.
        """
        prefix = self._rule_prefix(chain, port.text)
        recent = f" -m recent --name {chain} --set" if port.affinity_seconds else ""
        return (
            # Hairpin traffic: a Pod that saw its own address as the source would answer itself
            # directly, and the DNAT would never be undone.
            f"{prefix} -s {backend.ip} -j {MARK_MASQ}",
            f"{prefix}{recent} {match} -j DNAT --to-destination {backend.text}",
        )

    def _rule_prefix(self, chain: str, comment: str) -> str:
        return f"-A {chain}" if self.is_large else f"-A {chain} -m comment --comment {comment}"


def lines_of(lines: Iterable[str]) -> str:
    """Join lines, each with a line break."""
    return "".join([f"{line}\n" for line in lines])


def _plan_port(port: ServicePort, choice: Choice, *, counts_localhost: bool) -> _Plan:
    names = chains_of(port.name)
    protocol = port.name.protocol.lower()
    return _Plan(
        port=port,
        choice=choice,
        names=names,
        match=f"-m {protocol} -p {protocol}",
        internal=_plan_route(port, choice, names, is_local=port.is_internal_local),
        external=_plan_route(port, choice, names, is_local=port.is_external_local),
        counts_localhost=counts_localhost,
    )


def _plan_route(port: ServicePort, choice: Choice, names: ChainNames, *, is_local: bool) -> _Route:
    template = NO_LOCAL_ENDPOINTS if choice.has_any else NO_ENDPOINTS
    has_endpoints = choice.has_any and (bool(choice.local) or not is_local)
    return _Route(
        chain=names.local if is_local else names.cluster,
        has_endpoints=has_endpoints,
        refusal="DROP" if choice.has_any else "REJECT",
        comment=f'"{template.format(port=port.text)}"',
    )


def _shared_rules(plan: _Plan) -> list[str]:
    """Return the rules that jump from an address to the port's chain."""
    port = plan.port
    names = plan.names
    lines = []
    # Without endpoints the packet keeps its destination, so that the filter table can refuse it.
    if plan.internal.has_endpoints:
        lines.append(_service_rule(plan, "cluster IP", port.cluster_ip, plan.internal.chain))
    if plan.has_external_chain:
        lines += [
            _service_rule(plan, "external IP", ip, names.external) for ip in port.external_ips
        ]
        first_chain = names.firewall if plan.has_firewall_chain else names.external
        lines += [
            _service_rule(plan, "loadbalancer IP", ip, first_chain)
            for ip in port.load_balancer_vips
        ]
        if port.node_port:
            prefix = f"-A {NODEPORTS} -m comment --comment {port.text} {plan.match}"
            dport = f"--dport {port.node_port}"
            if plan.counts_localhost:
                counter = f"-m nfacct --nfacct-name {LOCALHOST_COUNTER}"
                lines.append(f"{prefix} -d 127.0.0.0/8 {dport} {counter} -j {names.external}")
            # Node ports bypass the firewall chain: source ranges protect only the load balancer's
            # IP.
            lines.append(f"{prefix} {dport} -j {names.external}")
    return lines


def _filter_rules(plan: _Plan) -> list[str]:
    """Return the rules that reject or drop packets, and the one that accepts the load balancer's
    health checks.
    """
    port = plan.port
    match = plan.match
    external = plan.external
    lines = []
    if not plan.internal.has_endpoints:
        lines.append(
            _refusal_rule(
                SERVICES, plan.internal, f"{match} -d {port.cluster_ip} --dport {port.port}"
            )
        )
    if not external.has_endpoints:
        lines += [
            _refusal_rule(EXTERNAL_SERVICES, external, f"{match} -d {ip} --dport {port.port}")
            for ip in port.external_ips
        ]
    if plan.has_firewall_chain:
        # The packets of allowed clients have an endpoint's address by now, so they do not match.
        comment = NOT_ACCEPTED.format(port=port.text, chain=plan.names.firewall)
        prefix = f'-A {PROXY_FIREWALL} -m comment --comment "{comment}" {match}'
        lines += [f"{prefix} -d {ip} --dport {port.port} -j DROP" for ip in port.load_balancer_vips]
    if not external.has_endpoints:
        lines += [
            _refusal_rule(EXTERNAL_SERVICES, external, f"{match} -d {ip} --dport {port.port}")
            for ip in port.load_balancer_vips
        ]
        if port.node_port:
            lines.append(
                _refusal_rule(
                    EXTERNAL_SERVICES,
                    external,
                    f"-m addrtype --dst-type LOCAL {match} --dport {port.node_port}",
                )
            )
    # This port is open even without local endpoints: the check is how the load balancer learns to
    # avoid this node.
    if port.health_check_node_port:
        prefix = f'-A {NODEPORTS} -m comment --comment "{port.text} health check node port"'
        lines.append(f"{prefix} -m tcp -p tcp --dport {port.health_check_node_port} -j ACCEPT")
    return lines


def _service_rule(plan: _Plan, address_kind: str, ip: str, target: str) -> str:
    port = plan.port
    return (
        f'-A {SERVICES} -m comment --comment "{port.text} {address_kind}" {plan.match} -d {ip} --dport'
        f" {port.port} -j {target}"
    )


def _refusal_rule(chain: str, route: _Route, destination: str) -> str:
    return f"-A {chain} -m comment --comment {route.comment} {destination} -j {route.refusal}"
