"""NetworkPolicies: which connections between Pods are allowed.

A Pod that no policy selects can accept and open all connections. Once a policy selects a Pod, the
Pod is isolated in the direction that the policy covers: it can have only connections that at least
one of the policies that select it allows. Policies only allow connections, so their order does not
matter; a policy that allows none is called a default deny. Both sides must allow a connection: the
egress of the client and the ingress of the server.

A policy for ingress does not restrict egress. A client without any allowed egress cannot reach DNS
either, so it cannot even resolve the name of the server.

>>> from k8sedu.kube import manifest
>>> deny = manifest.load('''
... apiVersion: networking.k8s.io/v1
... kind: NetworkPolicy
... metadata: {name: deny, namespace: shop}
... spec: {podSelector: {matchLabels: {app: db}}, policyTypes: [Ingress]}
... ''')
>>> db, web = (
...     Party(
...         f"10.244.1.{place}",
...         Pod.of({"metadata": {"name": name, "namespace": "shop", "labels": {"app": name}}}),
...     )
...     for place, name in enumerate(("db", "web"), 2)
... )
>>> policies = NetworkPolicies(deny)
>>> policies.ask(web, db, 5432).is_allowed, policies.ask(db, web, 80).is_allowed
(False, True)

Source: Kubernetes' documentation, "Network Policies"; kubernetes,
staging/src/k8s.io/api/networking/v1/types.go, pkg/apis/networking/v1/ defaults.go (the directions
of a policy without policyTypes).
Left out: extensions of network plugins. Addresses are compared after kube-proxy has chosen a pod,
as plugins with iptables do.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping
from ipaddress import IPv4Network, IPv6Network, ip_address, ip_network
from typing import Literal, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.kube.api import selectors
from k8sedu.kube.api.culprits import find_unmet
from k8sedu.kube.api.errors import Culprit
from k8sedu.kube.api.fields import EMPTY
from k8sedu.kube.api.objects.cluster import Namespace
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.objects.service import (
    EgressRule,
    IngressRule,
    IpBlock,
    NetworkPolicy,
    NetworkPolicyPeer,
    NetworkPolicyPort,
)

type Direction = Literal["Ingress", "Egress"]
NAMESPACE = "kubernetes.io/metadata.name"
"""The label with the name of the namespace. Every namespace has it."""

BUILT_IN = ("default", "kube-system", "kube-public", "kube-node-lease")
"""The initial namespaces of every cluster. Their only label is the one with their name."""


class NetworkPolicyError(K8sEduError, ValueError):
    """The policy is not valid, so the API server would have rejected it."""


class Party(NamedTuple):
    """One side of a connection."""

    ip: str
    pod: Pod | None = None
    """The Pod, if the address belongs to a Pod."""
    node: str = ""
    """The node, if the address belongs to a node or to a Pod in the host network."""

    @classmethod
    def of(cls, pod: Pod) -> Party:
        """Return a Pod as one side. In the host network, it counts as its node, which no policy
        selects.
        """
        if pod.spec.host_network:
            return cls(pod.status.pod_ip, node=pod.spec.node_name)
        return cls(pod.status.pod_ip, pod)


class Decision(NamedTuple):
    """The decision about a connection, and the policies that block it."""

    is_allowed: bool
    direction: Direction = "Ingress"
    against: tuple[NetworkPolicy, ...] = ()
    """The policies that select the Pod in this direction; none of them allows the connection.
    """
    is_about_port: bool = False
    """Whether a policy allows connections with the other side, but not on this port."""
    unknown_namespace: str = ""
    """The namespace whose labels are unknown, although the decision depends on them."""

    @property
    def names(self) -> str:
        """The names of the policies, with their namespaces."""
        return ", ".join(
            f"{policy.namespace or 'default'}/{policy.name}" for policy in self.against
        )


ALLOWED = Decision(is_allowed=True)


class NetworkPolicies:
    """The policies of a cluster, with the labels of its namespaces.

    A decision costs O(policies of one namespace and their rules).
    """

    def __init__(self, objects: Iterable[ApiObject] = ()) -> None:
        self._policies: dict[str, list[NetworkPolicy]] = {}
        self._namespaces: dict[str, Mapping[str, str]] = dict.fromkeys(BUILT_IN, EMPTY)
        for api_object in objects:
            if isinstance(api_object, NetworkPolicy):
                self._policies.setdefault(api_object.namespace or "default", []).append(api_object)
            elif isinstance(api_object, Namespace):
                self._namespaces[api_object.name] = api_object.labels

    def __bool__(self) -> bool:
        return bool(self._policies)

    def ask(
        self,
        client: Party,
        server: Party,
        port: int,
        protocol: str = "TCP",
        *,
        seen_as: Party | None = None,
    ) -> Decision:
        """Decide whether the client may open a connection to this port of the server.

        Args:
            client: the client.
            server: the selected Pod, or any other owner of the address.
            port: the port of the server, not of the Service.
            protocol: TCP, UDP or SCTP.
            seen_as: the client as the server's node sees it, if its address was translated on the
                way.
        """
        if client.ip == server.ip:
            return ALLOWED
        return self.ask_about_two(client, server, port, protocol, seen_as=seen_as)

    def ask_about_two(
        self,
        client: Party,
        server: Party,
        port: int,
        protocol: str = "TCP",
        *,
        seen_as: Party | None = None,
    ) -> Decision:
        """Decide as `ask` does, for two different parties. Their addresses may be equal, because
        one example can stand for a whole range.
        """
        sides: tuple[tuple[Direction, Pod | None, Party], ...] = (
            ("Egress", client.pod, server),
            ("Ingress", server.pod, seen_as or client),
        )
        for direction, pod, other_side in sides:
            is_own_node = (
                pod is not None and other_side.node != "" and other_side.node == pod.spec.node_name
            )
            # connections between a Pod and its own node are always allowed
            if pod is not None and not is_own_node:
                decision = self._decide_direction(
                    direction, pod, other_side, _Port(port, protocol, server.pod)
                )
                if not decision.is_allowed:
                    return decision
        return ALLOWED

    def selecting(self, pod: Pod, direction: Direction) -> tuple[NetworkPolicy, ...]:
        """Return the policies that select a Pod in one direction. If there are none, all
        connections are allowed.
        """
        namespace_policies = self._policies.get(pod.namespace or "default", ())
        return tuple(
            policy
            for policy in namespace_policies
            if direction in directions(policy)
            and selectors.of(policy.spec.pod_selector).matches(pod.labels)
        )

    def list_near_misses(
        self, client: Pod, server: Pod, number: int, protocol: str, pods: Collection[Pod]
    ) -> Iterator[list[Culprit]]:
        """For each rule that could allow a blocked connection, yield the fields that prevent it.
        This includes the rules of a policy that selects none of the `pods`.
        """
        decision = self.ask_about_two(Party.of(client), Party.of(server), number, protocol)
        is_ingress = decision.direction == "Ingress"
        isolated_pod = server if is_ingress else client
        peer_pod = client if is_ingress else server
        port = _Port(number, protocol, server)
        for policy in self._policies.get(isolated_pod.namespace, ()):
            selector = policy.spec.pod_selector
            unmet = [
                f"spec.podSelector.{field}" for field in find_unmet(selector, isolated_pod.labels)
            ]
            # A selector that matches other Pods is probably correct, and meant for them.
            if unmet and any(selectors.of(selector).matches(pod.labels) for pod in pods):
                continue
            for index, rule in enumerate(_list_rules(policy, decision.direction)):
                path = f"spec.{decision.direction.lower()}[{index}]"
                for fields in self._list_unmet_fields(rule, peer_pod, port, policy.namespace):
                    paths = (*unmet, *(f"{path}.{field}" for field in fields))
                    yield [Culprit(policy, field, path) for field in paths]

    def _list_unmet_fields(
        self, rule: IngressRule | EgressRule, peer_pod: Pod, port: _Port, namespace: str
    ) -> Iterator[list[str]]:
        """Yield each set of fields whose correction would make a rule allow the connection."""
        unmet_ports = [] if port.is_among(rule.ports) else [port.find_unmet(rule.ports)]
        if self._is_peer(rule, Party(peer_pod.status.pod_ip, peer_pod), namespace):
            yield unmet_ports
            return
        side = "from" if isinstance(rule, IngressRule) else "to"
        for index, peer in enumerate(rule.from_ if isinstance(rule, IngressRule) else rule.to):
            path = f"{side}[{index}]"
            unmet_labels = [
                f"{path}.podSelector.{field}"
                for field in find_unmet(peer.pod_selector, peer_pod.labels)
            ]
            yield (unmet_labels or [path]) + unmet_ports

    def _decide_direction(
        self, direction: Direction, pod: Pod, other_side: Party, port: _Port
    ) -> Decision:
        policies = self.selecting(pod, direction)
        if not policies:
            return ALLOWED
        rule_matches = [
            (rule, self._is_peer(rule, other_side, policy.namespace))
            for policy in policies
            for rule in _list_rules(policy, direction)
        ]
        matches_on_port = [is_peer for rule, is_peer in rule_matches if port.is_among(rule.ports)]
        if any(matches_on_port):
            return ALLOWED
        unknown_namespace = ""
        # None marks a rule that might match, if the labels of the namespace were known.
        if None in matches_on_port and other_side.pod is not None:
            unknown_namespace = other_side.pod.namespace or "default"
        is_about_port = any(is_peer for _, is_peer in rule_matches)
        return Decision(
            is_allowed=False,
            direction=direction,
            against=policies,
            is_about_port=is_about_port,
            unknown_namespace=unknown_namespace,
        )

    def _is_peer(
        self, rule: IngressRule | EgressRule, other_side: Party, namespace: str
    ) -> bool | None:
        """Return whether a rule matches the other side; None if that depends on unknown labels."""
        peers = rule.from_ if isinstance(rule, IngressRule) else rule.to
        if not peers:
            return True
        matches = [self._matches_peer(peer, other_side, namespace or "default") for peer in peers]
        if any(matches):
            return True
        return None if None in matches else False

    def _matches_peer(
        self, peer: NetworkPolicyPeer, other_side: Party, namespace: str
    ) -> bool | None:
        """Like `_is_peer`, for one entry of a rule. `namespace` is that of the policy."""
        if peer.ip_block is not None:
            return _contains_address(peer.ip_block, other_side.ip)
        if other_side.pod is None or (
            peer.pod_selector is not None
            and not selectors.of(peer.pod_selector).matches(other_side.pod.labels)
        ):
            return False
        pod_namespace = other_side.pod.namespace or "default"
        if peer.namespace_selector is None:
            return pod_namespace == namespace
        selector = selectors.of(peer.namespace_selector)
        # Of a namespace that no manifest describes, only the label with its name is known.
        if pod_namespace not in self._namespaces and any(
            requirement.key != NAMESPACE for requirement in selector.requirements
        ):
            return None
        return selector.matches(
            {**self._namespaces.get(pod_namespace, {}), NAMESPACE: pod_namespace}
        )


def directions(policy: NetworkPolicy) -> tuple[Direction, ...]:
    """Return the directions that a policy covers: its `policyTypes`. By default, these are Ingress,
    and Egress if the policy has egress rules.

    >>> [
    ...     directions(NetworkPolicy.of({"spec": spec}))
    ...     for spec in ({}, {"egress": [{}]}, {"policyTypes": ["Egress"]})
    ... ]
    [('Ingress',), ('Ingress', 'Egress'), ('Egress',)]
    """
    return policy.spec.policy_types or (
        ("Ingress", "Egress") if policy.spec.egress else ("Ingress",)
    )


def _list_rules(
    policy: NetworkPolicy, direction: Direction
) -> tuple[IngressRule | EgressRule, ...]:
    return policy.spec.ingress if direction == "Ingress" else policy.spec.egress


def _contains_address(block: IpBlock, ip: str) -> bool:
    address = ip_address(ip)
    return address in _parse_cidr(block.cidr) and not any(
        address in _parse_cidr(cidr) for cidr in block.except_
    )


def _parse_cidr(cidr: str) -> IPv4Network | IPv6Network:
    try:
        return ip_network(cidr, strict=False)
    except ValueError:
        raise NetworkPolicyError(
            f"an ipBlock of a NetworkPolicy is {cidr!r}, expected a network such as 10.0.0.0/24"
        ) from None


class _Port(NamedTuple):
    """The requested port, and the Pod whose port names the rules can use."""

    number: int
    protocol: str
    pod: Pod | None

    def is_among(self, ports: tuple[NetworkPolicyPort, ...]) -> bool:
        """Return whether a rule allows this port. A rule without ports allows all."""
        return not ports or any(
            port.protocol == self.protocol and self._matches_number_or_name(port) for port in ports
        )

    def find_unmet(self, ports: tuple[NetworkPolicyPort, ...]) -> str:
        """Return the field of a rule's ports that comes closest to allowing this port."""
        protocol_fields = (
            f"ports[{index}].protocol"
            for index, port in enumerate(ports)
            if self._matches_number_or_name(port)
        )
        return next(protocol_fields, "ports[0].port")

    def _matches_number_or_name(self, rule_port: NetworkPolicyPort) -> bool:
        if rule_port.port is None:
            return True
        if isinstance(rule_port.port, int):
            return rule_port.port <= self.number <= (rule_port.end_port or rule_port.port)
        # The rule names the port, so look that name up in the server's containers.
        return (rule_port.port, self.number, self.protocol) in {
            (port.name, port.container_port, port.protocol)
            for container in (self.pod.spec.containers if self.pod is not None else ())
            for port in container.ports
        }
