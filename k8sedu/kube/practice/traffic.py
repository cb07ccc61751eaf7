"""All connections that the NetworkPolicies of a cluster allow, including those of future Pods.

A few test connections cannot show that *nothing else* gets through. But policies distinguish only
the labels, addresses and ports that they name. These divide all possible connections into a few
classes, and one example decides for its whole class.

Left out: IPv6, which the cluster does not have, and the traffic between a Pod and its own node,
which no policy can block.
"""

from collections.abc import Container, Iterable, Iterator, Mapping
from ipaddress import IPv4Address, IPv4Network, ip_network
from itertools import product
from typing import Any, NamedTuple

from k8sedu.kube.api import selectors
from k8sedu.kube.api.matching.network_policy import (
    NAMESPACE,
    Decision,
    Direction,
    NetworkPolicies,
    Party,
)
from k8sedu.kube.api.objects import LabelSelector, Namespace, NetworkPolicy, Pod
from k8sedu.kube.apiserver.services.resolver import DNS_POD
from k8sedu.kube.practice.attempt import State, object_name
from k8sedu.kube.practice.conditions import replicas
from k8sedu.kube.sim.nodes import pod_network
from k8sedu.language import Words

type Labels = Mapping[str, str]
PROTOCOLS = ("TCP", "UDP", "SCTP")
LAST_PORT = 65535
FIRST_NAMED_PORT = 61000
"""The number that a future Pod gives to a port name which no Pod has yet."""
INTERNET = IPv4Address("203.0.113.10")
NO_HOSTS = tuple(map(IPv4Network, ("0.0.0.0/8", "127.0.0.0/8", "10.96.0.0/12")))
"""Networks that policies never see. The last one has the Services, whose addresses are replaced."""
MAX_LABEL_SETS = 256
"""Selectors with more than eight unrelated keys could make the search take hours."""


class App(NamedTuple):
    """The Pods of a Deployment."""

    name: str
    namespace: str = "default"


class Port(NamedTuple):
    """A port of a server."""

    number: int
    protocol: str = "TCP"

    def __str__(self) -> str:
        return f"{self.number}/{self.protocol}"


class Peer(NamedTuple):
    """One side of a connection.

    Args:
        who: the peer in a sentence.
        party: the peer as policies see it.
        app: the Deployment to which it belongs, if any.
        namespace: its namespace, if the cluster does not have it yet.
    """

    who: Words
    party: Party
    app: App | None = None
    namespace: Namespace | None = None


class Traffic:
    """The policies of a cluster, with an example for each class of ports and peers."""

    def __init__(self, state: State) -> None:
        self._state = state
        self._policies = [
            NetworkPolicy.of(state.objects[name]) for name in state.named("NetworkPolicy ")
        ]
        self._namespaces = [Namespace.of(state.objects[name]) for name in state.named("Namespace ")]
        self._pods = [Pod.of(state.objects[name]) for name in state.named("Pod ")]
        specs = [policy.spec for policy in self._policies]
        ingress_rules = [rule for spec in specs for rule in spec.ingress]
        egress_rules = [rule for spec in specs for rule in spec.egress]
        self._peers = [peer for rule in ingress_rules for peer in rule.from_]
        self._peers += [peer for rule in egress_rules for peer in rule.to]
        self._ports = [
            port for rules in (ingress_rules, egress_rules) for rule in rules for port in rule.ports
        ]
        self._pod_ips, self._other_ips = self._list_address_classes()
        self.ports: list[Port] = self._list_port_classes()
        """An example for each class of ports. The ports that Pods declare come first."""

    def decisions(self, client: Peer, server: Peer) -> Iterator[tuple[Port, Decision]]:
        """Yield the decision for each class of ports."""
        future = [peer.namespace for peer in (client, server) if peer.namespace is not None]
        policies = NetworkPolicies([*self._policies, *self._namespaces, *future])
        for port in self.ports:
            yield port, policies.ask_about_two(client.party, server.party, *port)

    def open_ports(self, client: Peer, server: Peer) -> list[Port]:
        """Return the ports of a server to which the policies let a client connect."""
        return [port for port, decision in self.decisions(client, server) if decision.is_allowed]

    def running(self, app: App) -> list[Peer]:
        """Return the ready Pods of an application."""
        description = Words(app.name, app.name)
        return [
            Peer(description, Party.of(Pod.of(pod)), app) for pod in replicas(self._state, *app)
        ]

    def successors(self, app: App) -> list[Peer]:
        """Return the Pods that the next rollout may create. They have only the labels of the
        template, another hash, and any address.
        """
        template = self._find_template(app)
        if not template:
            return []
        description = Words(f"the next Pod of {app.name}", f"{app.name} 的下一个 Pod")
        labels = {**template["metadata"]["labels"], "pod-template-hash": "next"}
        pod = _make_pod(app.namespace, labels, template["spec"])
        return [Peer(description, Party(ip, pod), app) for ip in self._pod_ips]

    def pods_of(self, app: App) -> list[Peer]:
        """Return the present and future Pods of an application."""
        return self.running(app) + self.successors(app)

    def pods_except(self, app: App) -> Iterator[Peer]:
        """Yield the present and future Pods that do not belong to an application.

        Labels are how Kubernetes knows an application. So no future Pod of its namespace has one of
        its labels, and no future namespace has one of its namespace's labels.
        """
        app_uids = {pod["metadata"]["uid"] for pod in replicas(self._state, *app)}
        for pod in self._pods:
            if pod.status.pod_ip and pod.metadata.uid not in app_uids and not pod.spec.host_network:
                name = f"{pod.namespace}/{pod.name}"
                yield Peer(Words(f"the Pod {name}", f"Pod {name}"), Party.of(pod))
        app_labels = self._find_template(app).get("metadata", {}).get("labels", {})
        for namespace in self._namespaces:
            taken = app_labels if namespace.name == app.namespace else {}
            yield from self._list_future_pods(namespace, taken, is_new=False)
        for namespace in self._list_future_namespaces(app.namespace):
            yield from self._list_future_pods(namespace, {}, is_new=True)

    def hosts(self) -> list[Peer]:
        """Return the addresses that belong to no Pod."""
        return [Peer(Words(f"the address {ip}", f"地址 {ip}"), Party(ip)) for ip in self._other_ips]

    def _find_template(self, app: App) -> dict[str, Any]:
        name = object_name("Deployment", app.namespace, app.name)
        return dict(self._state.get(name, "spec", "template", default={}))

    def _list_future_pods(
        self, namespace: Namespace, taken: Labels, *, is_new: bool
    ) -> Iterator[Peer]:
        pod_selectors = [peer.pod_selector for peer in self._peers]
        pod_selectors += [policy.spec.pod_selector for policy in self._policies]
        ports = [
            {"name": name, "protocol": protocol, "containerPort": number}
            for (name, protocol), number in self._resolve_named_ports().items()
        ]
        for labels in label_classes(pod_selectors, taken):
            pod = _make_pod(
                namespace.name, labels, {"containers": [{"name": "any", "ports": ports}]}
            )
            description = _describe_future_pod(labels, namespace, is_new=is_new)
            for ip in self._pod_ips:
                yield Peer(description, Party(ip, pod), namespace=namespace if is_new else None)

    def _list_future_namespaces(self, app_namespace: str) -> Iterator[Namespace]:
        taken = self._state.get(f"Namespace {app_namespace}", "metadata", "labels", default={})
        namespace_selectors = [peer.namespace_selector for peer in self._peers]
        present = [namespace.name for namespace in self._namespaces]
        names = _list_label_values(NAMESPACE, _list_requirements(namespace_selectors))
        for name in [*names, unused_name([*names, *present])]:
            if name not in present:
                for labels in label_classes(namespace_selectors, taken, fixed={NAMESPACE: name}):
                    yield Namespace.of({"metadata": {"name": name, "labels": labels}})

    def _list_declared_ports(self) -> list[Any]:
        pods = (*self._pods, DNS_POD)
        return [
            port for pod in pods for container in pod.spec.containers for port in container.ports
        ]

    def _resolve_named_ports(self) -> dict[tuple[str, str], int]:
        """Return a number for each port name in the policies."""
        number_by_name = {port.name: port.container_port for port in self._list_declared_ports()}
        return {
            (port.port, port.protocol): number_by_name.get(port.port, FIRST_NAMED_PORT + index)
            for index, port in enumerate(self._ports)
            if isinstance(port.port, str)
        }

    def _list_port_classes(self) -> list[Port]:
        numbers = [port.container_port for port in self._list_declared_ports()]
        numbers += [80, 53, *self._resolve_named_ports().values()]
        for port in self._ports:
            if isinstance(port.port, int):
                numbers += [port.port, port.end_port or port.port]
        # A class begins at port 1, at a number that something names, or right after such a number.
        numbers += [1, *(number + 1 for number in numbers if number < LAST_PORT)]
        return [
            Port(number, protocol) for protocol in PROTOCOLS for number in dict.fromkeys(numbers)
        ]

    def _list_address_classes(self) -> tuple[list[str], list[str]]:
        """Return an example for each class of addresses: those for Pods, and all others."""
        cidrs = [
            cidr
            for peer in self._peers
            if peer.ip_block is not None
            for cidr in (peer.ip_block.cidr, *peer.ip_block.except_)
        ]
        parsed = (ip_network(cidr, strict=False) for cidr in cidrs)
        blocks = [network for network in parsed if isinstance(network, IPv4Network)]
        node_count = len(self._state.frame.nodes)
        pod_networks = [
            IPv4Network(f"{pod_network(number)}.0/24") for number in range(1, node_count + 1)
        ]
        # Try typical addresses first: one on the Internet, and each node's last Pod address.
        candidates = [int(INTERNET), *(int(network[-2]) for network in pod_networks)]
        # A class can begin only at the start of a network, or right after its end.
        for network in (*blocks, *pod_networks, *NO_HOSTS):
            candidates += [
                int(network.network_address),
                (int(network.broadcast_address) + 1) % 2**32,
            ]
        classes: dict[tuple[bool, ...], str] = {}
        for address in map(IPv4Address, candidates):
            if not any(address in network for network in NO_HOSTS):
                is_for_pods = any(address in network for network in pod_networks)
                in_blocks = (address in block for block in blocks)
                classes.setdefault((is_for_pods, *in_blocks), str(address))
        return (
            [ip for (is_for_pods, *_), ip in classes.items() if is_for_pods],
            [ip for (is_for_pods, *_), ip in classes.items() if not is_for_pods],
        )


def order_client_and_server(direction: Direction, pod: Peer, peer: Peer) -> tuple[Peer, Peer]:
    """Return the client and the server of a connection that has this direction for `pod`."""
    return (peer, pod) if direction == "Ingress" else (pod, peer)


def label_classes(
    used: Iterable[LabelSelector | None], taken: Labels, *, fixed: Labels | None = None
) -> list[Labels]:
    """Return one set of labels for each combination of selectors that can match together.

    >>> web = LabelSelector.of({"matchLabels": {"app": "web", "tier": "front"}})
    >>> label_classes([web], {}), label_classes([web], {"app": "web"})
    ([{}, {'app': 'web', 'tier': 'front'}], [{}])

    Args:
        used: the selectors.
        taken: the labels that no result may have.
        fixed: the labels that every result has.
    """
    groups = [_list_requirements([selector]) for selector in used]
    requirements = [requirement for group in groups for requirement in group]
    examples: list[Labels] = [dict(fixed or {})]
    decided_keys = list(examples[0])
    # Add one key at a time, and keep one example for each set of selectors that can still match.
    for key in sorted({requirement.key for requirement in requirements} - set(decided_keys)):
        decided_keys.append(key)
        named_values = _list_label_values(key, requirements)
        free_values = [
            value for value in (*named_values, unused_name(named_values)) if value != taken.get(key)
        ]
        classes: dict[tuple[bool, ...], Labels] = {}
        for labels, new_label in product(examples, [{}, *({key: value} for value in free_values)]):
            extended = {**labels, **new_label}
            matching = tuple(
                all(
                    requirement.matches(extended)
                    for requirement in group
                    if requirement.key in decided_keys
                )
                for group in groups
            )
            classes.setdefault(matching, extended)
        examples = sorted(classes.values(), key=len)[:MAX_LABEL_SETS]
    return examples


def _list_requirements(
    label_selectors: Iterable[LabelSelector | None],
) -> list[selectors.Requirement]:
    return [
        requirement
        for selector in label_selectors
        for requirement in selectors.of(selector).requirements
    ]


def _list_label_values(key: str, requirements: Iterable[selectors.Requirement]) -> list[str]:
    return sorted(
        {
            value
            for requirement in requirements
            if requirement.key == key
            for value in requirement.values
        }
    )


def unused_name(names: Container[str]) -> str:
    """Return a name that differs from all of these."""
    name = "other"
    while name in names:
        name += "x"
    return name


def _make_pod(namespace: str, labels: Labels, spec: Mapping[str, Any]) -> Pod:
    return Pod.of({"metadata": {"namespace": namespace, "labels": labels}, "spec": spec})


def _describe_future_pod(labels: Labels, namespace: Namespace, *, is_new: bool) -> Words:
    """Return a description such as "a new Pod (app=web) in the namespace shop"."""
    suffix = _format_label_suffix(labels)
    namespace_labels = {key: value for key, value in namespace.labels.items() if key != NAMESPACE}
    location = namespace.name + _format_label_suffix(namespace_labels if is_new else {})
    if is_new:
        return Words(
            f"a new Pod{suffix} in a new namespace {location}",
            f"新命名空间 {location} 里新建的 Pod{suffix}",
        )
    return Words(
        f"a new Pod{suffix} in the namespace {location}",
        f"命名空间 {location} 里新建的 Pod{suffix}",
    )


def _format_label_suffix(labels: Labels) -> str:
    return f" ({selectors.of_labels(labels)})" if labels else ""
