"""One moment of Service routing, as values: everything that the picture of a Service shows.

A change travels through three places, and each may lag behind the one before: the Pods as they
are, the EndpointSlice, and the rules on a node. So each has its own field here. Runs, the lab and
manifests all describe their state as a `Routing`, and `routing_scene` draws it.

Left out: further ports of the Service, and the reply to a connection.
"""

from collections import Counter
from collections.abc import Iterable, Mapping
from types import MappingProxyType
from typing import Any, Literal, NamedTuple

from k8sedu.kube.proxy.backends import ZONE, Backend, Locality, choose, find_locality
from k8sedu.kube.proxy.example_service import ADDRESS, APP, PORT, TARGET
from k8sedu.kube.proxy.packet import Walk, socket_text
from k8sedu.kube.proxy.ports import ServicePort
from k8sedu.kube.proxy.views.service.names import name_pod
from k8sedu.language import Words
from k8sedu.stage.layout.labels import NO_LABELS, Labels

SELECTOR = ",".join(f"{key}={value}" for key, value in APP.items())
type State = Literal["ready", "not ready", "starting", "terminating", "dead"]
type Origin = Literal["client", "outside", "others", "all"]
"""Where a connection comes from: the client Pod, outside the cluster, or a Pod on another node.
A count that does not tell them apart has the origin `all`.
"""


class ServiceFacts(NamedTuple):
    """The fields of a Service. Without a `cluster_ip`, it is headless or an alias."""

    name: str = "web"
    namespace: str = "default"
    selector: str | None = SELECTOR
    """Empty for a Service without a selector; None if the selector is not known."""
    cluster_ip: str = ADDRESS
    port: int = PORT
    target_port: str = str(TARGET)
    port_name: str = "http"
    protocol: str = "TCP"
    more_ports: int = 0
    node_port: int = 0
    affinity_seconds: int = 0
    is_internal_local: bool = False
    is_external_local: bool = False
    alias: str = ""
    """The target of a Service of type ExternalName."""
    is_missing: bool = False
    """Whether it has been deleted, or has not been created yet."""
    publishes_unready: bool = False
    preference: str = ""
    """Its traffic distribution or topology mode, if it prefers nearby endpoints."""


class PodFacts(NamedTuple):
    """A Pod as it is. An endpoint that is not a Pod has no node."""

    name: str
    endpoint: str
    node: str
    state: State
    is_new: bool = False
    """Whether it has started during the run."""
    problem: str | Words = ""
    """Why it cannot answer, if its state does not say so."""


class Rules(NamedTuple):
    """The endpoints to which a node sends connections, in the order of its rules."""

    mode: str = "iptables"
    inside: tuple[str, ...] = ()
    """The endpoints for connections to the ClusterIP."""
    outside: tuple[str, ...] = ()
    """The endpoints for connections to the NodePort."""
    scheduler: str = "rr"
    is_stale: bool = False
    """Whether the EndpointSlice has changed in a way that these rules do not reflect yet."""
    locality: Locality = ""

    @property
    def endpoints(self) -> tuple[str, ...]:
        """All endpoints that have a rule."""
        return tuple(dict.fromkeys((*self.inside, *self.outside)))


class Connection(NamedTuple):
    """One connection, before and after the node has rewritten it."""

    number: int
    origin: Origin
    source: str
    destination: str
    endpoint: str
    """The destination after DNAT; empty if the node found no endpoint."""
    outcome: str
    """`answered`, `lost`, `rejected`, `dropped` or `refused`."""
    new_source: str = ""
    """The source after SNAT; empty if the source stays the same."""


class Flight(NamedTuple):
    """A connection on its way from the client. It counts at its Pod from `until_us` on."""

    connection: Connection
    from_us: int
    until_us: int


class Count(NamedTuple):
    """The key under which a connection is counted."""

    origin: Origin
    endpoint: str
    outcome: str
    is_elsewhere: bool = False
    """Whether it has passed the rules of another node."""


class OtherNode(NamedTuple):
    """A node whose client and rules the picture only summarizes."""

    name: str
    is_stale: bool
    sent: int | None
    """The number of connections that its client has opened; None if they are not counted."""
    lost: int
    problem: Words | None = None


class CustomerFacts(NamedTuple):
    """What has become of the customers up to a time."""

    time_us: int
    answered: int = 0
    lost: int = 0
    balancer: str = ""
    """The name of the user's function that chooses their Pods, if there is one."""


class Routing(NamedTuple):
    """One moment, seen from the node of one client."""

    service: ServiceFacts
    pods: tuple[PodFacts, ...]
    listed: Mapping[str, State]
    """The EndpointSlice: endpoint → `ready`, `not ready` or `terminating`."""
    rules: Rules
    node: str
    node_ip: str
    client: str = ""
    """The name of the client Pod, if it is known."""
    counts: Mapping[Count, int] | None = MappingProxyType({})
    """The connections that have ended; None for a picture without traffic."""
    flights: tuple[Flight, ...] = ()
    departed: tuple[Origin, ...] = ()
    """The origin of each connection that has left its client and has not ended yet."""
    resting: tuple[Connection, ...] = ()
    """The latest connections, which stay on their lines while nothing moves."""
    ended: Connection | None = None
    """The connection that has just ended. If it has failed, a cross shows where."""
    others: tuple[OtherNode, ...] = ()
    kept_open: str | None = None
    """The endpoint of the client's long-lived connection; empty after it has broken, and None if
    the run has no such connections.
    """
    acting: str = ""
    """What acts now: `service`, `dns`, `slice`, `rules`, an endpoint, or another node."""
    long_lived: tuple[str, ...] = ()
    """The endpoint of each long-lived connection that is open, from all clients."""
    silent: tuple[Origin, ...] = ()
    """The origins that open no short connection in the whole run."""
    labels: Labels = NO_LABELS
    """The labels of the whole run; without them, a picture labels its own names."""
    selected: int | None = None
    """The number of Pods that the selector matches, if some of them may not be listed."""
    own_long_lived: int = 1
    """How many long-lived connections this node's client has open, if it keeps any."""
    rule_notes: Mapping[str, str | Words] = MappingProxyType({})
    """Endpoint → what its rule shows instead of its share, if a question asks for the shares."""
    zones: Mapping[str, str] = MappingProxyType({})
    """Node → its zone, if the Service prefers nearby endpoints."""
    compares_sources: bool = False
    """Whether the picture is about the difference between its clients."""
    customers: CustomerFacts | None = None
    """From the first line `customers to` on. No other field counts their connections."""

    @property
    def locality(self) -> Locality:
        """The effect of the Service's preference on the ClusterIP. Local overrides it."""
        service = self.service
        return self.rules.locality if service.preference and not service.is_internal_local else ""

    @property
    def origins(self) -> tuple[Origin, ...]:
        """The origins whose connections the picture counts."""
        exists: dict[Origin, object] = {
            "client": True,
            "outside": self.service.node_port,
            "others": self.others,
        }
        origins = tuple(origin for origin in exists if exists[origin] and origin not in self.silent)
        return () if self.counts is None else origins

    @property
    def depends_on_source(self) -> bool:
        """Whether it matters where a connection comes from, as it does if that decides its Pod."""
        service = self.service
        is_local = service.is_internal_local or service.is_external_local
        is_hashed = self.rules.mode == "ipvs" and self.rules.scheduler in ("sh", "mh")
        is_sticky = is_hashed or service.affinity_seconds
        return bool(self.compares_sources or is_local or is_sticky or service.preference)

    def total(
        self, *, origin: str | None = None, endpoint: str | None = None, outcome: str | None = None
    ) -> int:
        """Return the number of ended connections with these properties."""
        counts = self.counts or {}
        return sum(
            number
            for key, number in counts.items()
            if origin in {None, key.origin}
            and endpoint in {None, key.endpoint}
            and outcome in {None, key.outcome}
        )

    def count_sent(self, origin: Origin) -> int:
        """Return the number of connections that a client has opened."""
        return self.total(origin=origin) + self.departed.count(origin)

    def count_unanswered(self, origin: Origin) -> int:
        """Return the number of a client's connections that got no answer."""
        return self.total(origin=origin) - self.total(origin=origin, outcome="answered")

    @property
    def has_refusals(self) -> bool:
        """Whether a connection has failed in a node's rules, instead of being lost at a Pod."""
        return self.failed > self.total(outcome="lost")

    @property
    def failed(self) -> int:
        """The number of connections that got no answer."""
        return self.total() - self.total(outcome="answered")

    def count_refusals(self) -> tuple[tuple[str, int], ...]:
        """Count the connections that ended in this node's rules, by outcome."""
        refused: dict[str, int] = {}
        for (origin, endpoint, outcome, is_elsewhere), count in (self.counts or {}).items():
            if not endpoint and origin != "others" and not is_elsewhere:
                refused[outcome] = refused.get(outcome, 0) + count
        return tuple(sorted(refused.items()))

    def find_subject(self) -> PodFacts | None:
        """Return the Pod that the headline is about, if any. It always has its own row."""
        if misreported := self.list_misreported_pods():
            return next((pod for pod in misreported if pod.endpoint == self.acting), misreported[0])
        dead = (pod for pod in self.pods if pod.state == "dead")
        dead_in_rules = [pod for pod in dead if pod.endpoint in self.rules.endpoints]
        return next(iter(dead_in_rules or self.published_unready()), None)

    def pod_at(self, endpoint: str) -> PodFacts | None:
        """Return the Pod that has or had an endpoint."""
        return next((pod for pod in self.pods if pod.endpoint == endpoint), None)

    def escapes_local(self, rules: Rules, node: str) -> bool:
        """Return whether IPVS on a node uses Pods of other nodes for traffic that is Local."""
        if rules.mode != "ipvs":
            return False
        endpoints = rules.outside if self.service.is_external_local else ()
        endpoints += rules.inside if self.service.is_internal_local else ()
        return any(pod.node != node for pod in self.pods if pod.endpoint in endpoints)

    def name_pod(self, pod: PodFacts) -> Words:
        """Return a Pod's name for a sentence, which tells it from a live Pod with that name."""
        live_names = (other.name for other in self.pods if other.state != "dead")
        return name_pod(pod.name, is_replaced=pod.state == "dead" and pod.name in live_names)

    def is_stale(self, endpoint: str) -> bool:
        """Return whether the rule for an endpoint leads to a broken Pod, or is due for removal."""
        pod = self.pod_at(endpoint)
        is_outdated = self.rules.is_stale and self.listed.get(endpoint) != "ready"
        return pod is not None and (pod.state == "dead" or is_outdated or bool(pod.problem))

    def list_misreported_pods(self) -> list[PodFacts]:
        """Return the Pods whose readiness the EndpointSlice does not have right yet."""
        published = self.published_unready()
        return [
            pod
            for pod in self.pods
            if (pod.state == "ready") != (self.listed.get(pod.endpoint) == "ready")
            and pod not in published
        ]

    def published_unready(self) -> list[PodFacts]:
        """Return the Pods that the EndpointSlice lists as ready only because the Service asks."""
        pods = self.pods if self.service.publishes_unready else ()
        unready = (pod for pod in pods if pod.state in {"starting", "not ready", "terminating"})
        # Such a Service's terminating endpoints are ready, too.
        return [pod for pod in unready if self.listed.get(pod.endpoint) in {"ready", "terminating"}]


def has_local_node_port(rules: Rules, service: ServiceFacts) -> bool:
    """Return whether the NodePort leads only to Pods on the node. Userspace ignores the policy."""
    return bool(service.node_port) and service.is_external_local and rules.mode != "userspace"


def read_zones(
    service: ServiceFacts, labels_by_node: Mapping[str, Mapping[str, str]]
) -> dict[str, str]:
    """Return the zone of each node that has one, if zones can decide where connections go."""
    is_all_local = service.is_internal_local and (
        service.is_external_local or not service.node_port
    )
    if not service.preference or is_all_local:
        return {}
    return {node: labels[ZONE] for node, labels in labels_by_node.items() if labels.get(ZONE)}


def address_of(endpoint: str) -> str:
    """Return an endpoint without its port, if it has one.

    >>> address_of("10.244.1.7:8080"), address_of("10.244.1.7")
    ('10.244.1.7', '10.244.1.7')
    """
    return endpoint.rpartition(":")[0] or endpoint


def tally_connections(connections: Iterable[Connection]) -> Counter[Count]:
    """Count connections by origin, endpoint and outcome."""
    return Counter(
        Count(connection.origin, connection.endpoint, connection.outcome)
        for connection in connections
    )


def connection_of(walk: Walk, number: int, origin: Origin, *, is_lost: bool = False) -> Connection:
    """Return the connection of a walk. `is_lost` says that no Pod is at its endpoint."""
    packet = walk.packet
    outcome: str = walk.outcome
    if outcome == "delivered":
        outcome = "answered" if walk.is_answered and not is_lost else "lost"
    elif outcome == "unserved":
        # No rule has translated the address, so no Pod gets the packet.
        outcome = "dropped"
    new_source = ""
    if walk.arrived is not None and walk.is_masqueraded:
        new_source = walk.arrived.source
    return Connection(
        number,
        origin,
        source=socket_text(packet.source, packet.source_port),
        destination=socket_text(packet.destination, packet.destination_port),
        endpoint=walk.endpoint if walk.arrived is not None else "",
        outcome=outcome,
        new_source=new_source,
    )


def pick_latest_connections(connections: Iterable[Connection]) -> tuple[Connection, ...]:
    """Return the last connection from each origin to each endpoint, in their order."""
    latest_by_route = {
        (connection.origin, connection.endpoint): connection for connection in connections
    }
    return tuple(sorted(latest_by_route.values()))


def listed_state(backend: Backend) -> State:
    """Return the state that an EndpointSlice gives an endpoint."""
    if backend.is_terminating:
        return "terminating"
    return "ready" if backend.is_ready else "not ready"


def rules_of(node: Any, mode: str, port: ServicePort) -> Rules:
    """Return the rules that a `ProxyNode` has written for a Service port."""
    backends = node.tracker.backends.get(port.name, ())
    choice = choose(backends, port, node.settings)
    inside = choice.local if port.is_internal_local else choice.cluster
    outside = choice.local if port.is_external_local else choice.cluster
    locality = find_locality(backends, port, node.settings)
    if mode == "userspace":
        locality = "unsupported"
        # This mode is older than traffic policies and terminating endpoints, and ignores both.
        inside = tuple(backend for backend in backends if backend.is_ready)
        outside = inside
    return Rules(
        mode,
        tuple(backend.text for backend in inside),
        tuple(backend.text for backend in outside if port.node_port),
        node.settings.ipvs_scheduler or "rr",
        locality=locality,
    )
