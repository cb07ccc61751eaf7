"""The clients in the cluster. On every node, a Pod sends requests to each Service, so that a run
shows how many are lost in a rollout or a failure.

Each request follows the rules of its own node. It is answered if that node can reach the chosen
endpoint, and a container listens there.

Left out: NetworkPolicies, because these clients have no labels and no namespace.
"""

from collections import Counter
from collections.abc import Hashable
from typing import NamedTuple, Protocol

from k8sedu.kube.api.objects import Service
from k8sedu.kube.proxy.backends import SERVICE_NAME
from k8sedu.kube.proxy.routes import Destination
from k8sedu.kube.sim.connection import UNKNOWN_CAUSE
from k8sedu.kube.sim.nodes import pod_network
from k8sedu.kube.sim.proxies import Holdup, Proxies, ProxyContext
from k8sedu.kube.sim.routing import Decision, Failure, route_connection
from k8sedu.sim.seeds import stream
from k8sedu.trace import Frozen

SYSTEM = "kube-system"
ANSWERS_UNTIL_RECOVERED = 50
"""The number of consecutive answered requests after which a series of losses is over."""
LOCAL_FAILURES = frozenset(("no rule", "no local endpoints", "client cut off"))
"""The failures that depend on the node of the client."""


class ClientContext(ProxyContext, Protocol):
    """The parts of the cluster that a client uses, including the rules of its node."""

    @property
    def proxies(self) -> Proxies:
        """The kube-proxies."""
        ...


class Losses(NamedTuple):
    """The requests of an outage that have failed for the same reason, at the same place."""

    failure: Failure
    holdup: Holdup
    """Why the rules that they followed differed from the EndpointSlices, if they did."""
    node: str
    """The node of the client that has lost the first one."""
    endpoint: str
    """Where the first one was sent, if anywhere."""
    after_step: int
    """The index of the last step before the first one."""
    first_us: int
    last_us: int
    lost: int


class Outage:
    """A Service's latest series of losses. Its steps have only the beginning and, much later, the
    certainty that it is over.
    """

    def __init__(self) -> None:
        self._losses: dict[Hashable, Losses] = {}
        self._frames: dict[Hashable, Frozen] = {}

    def add(self, cause: Hashable, loss: Losses) -> None:
        """Count one request among those with the same cause."""
        if earlier := self._losses.get(cause):
            loss = earlier._replace(last_us=loss.last_us, lost=earlier.lost + 1)
        self._losses[cause] = loss
        self._frames.pop(cause, None)

    def to_frame(self) -> Frozen:
        """Return the number of losses, the first one's failure, the last one's time, and all
        `Losses` in the order in which they began.
        """
        for cause in self._losses.keys() - self._frames.keys():
            self._frames[cause] = Frozen(self._losses[cause]._asdict())
        groups = tuple(self._frames[cause] for cause in self._losses)
        return Frozen(
            first_failure=groups[0].failure,
            lost=sum(group.lost for group in groups),
            last_us=max(group.last_us for group in groups),
            losses=groups,
        )


class Client:
    """The client on one node."""

    def __init__(self, clients: Clients, node: str) -> None:
        self.clients = clients
        self.node = node
        seed = clients.cluster.seed
        self.times = stream(seed, "client", node)
        """Random numbers for the pauses between requests."""
        self.draws = stream(seed, "kernel", node)
        """Random numbers for the choice of an endpoint."""
        self.ip = f"{pod_network(clients.cluster.kubelets.on[node].number)}.255"
        """An address that no Pod gets, so that none shares this client's session affinity."""

    def ask(self) -> None:
        """Send a request to every Service, and schedule the next round."""
        cluster = self.clients.cluster
        if cluster.kubelets.on[self.node].has_power:
            for service, destination in self.clients.destinations().items():
                self._send_request(service, destination)
        pause_us = 1_000_000 // cluster.settings.requests_per_s
        cluster.later(self.times.randint(pause_us // 2, pause_us + pause_us // 2), self.ask)

    def _send_request(self, service: str, destination: Destination) -> None:
        proxy = self.clients.cluster.proxies.proxy(self.node)
        decision = route_connection(
            proxy, destination, client_node=self.node, client_ip=self.ip, rng=self.draws
        )
        if decision.is_sticky and decision.route is not None:
            # All Services share these random numbers, and one's affinity must not affect the rest.
            self.draws.choice(decision.route.inside)
        self.clients.count(service, decision, because=proxy.because)


class Clients:
    """All clients and the results of their requests."""

    def __init__(self, cluster: ClientContext) -> None:
        self.cluster = cluster
        self.works = False
        """Whether there is a Service to call."""
        self.answered: dict[str, int] = {}
        """Service → number of answered requests."""
        self.lost: dict[str, int] = {}
        self.failures: Counter[tuple[str, Failure]] = Counter()
        """Service and cause → number of lost requests."""
        self._outages: dict[str, Outage] = {}
        self._frozen_outages: Frozen | None = None
        self._destinations: dict[str, Destination] = {}
        self._answers_since_loss: dict[str, int] = {}
        """Service → the number of answers since the last loss."""
        self._losing: dict[str, None] = {}
        """The Services that are in a series of losses."""

    def start(self) -> None:
        """Start sending requests as soon as there is a Service."""
        service_informer = self.cluster.proxies.informers[0]
        service_informer.handlers.append(lambda _: self._destinations.clear())
        self._listener = self.cluster.listen(
            "client", self._start_clients, (Service,), stream(self.cluster.seed, "clients")
        )

    def _start_clients(self) -> None:
        self.cluster.forget((self._listener,))
        self.works = True
        for name in self.cluster.kubelets.on:
            self.join(name)

    def join(self, node: str) -> None:
        """Add the client of a node, which sends requests as soon as there is a Service."""
        if self.works and self.cluster.settings.requests_per_s:
            client = Client(self, node)
            pause_us = 1_000_000 // self.cluster.settings.requests_per_s
            self.cluster.later(client.times.randrange(pause_us), client.ask)

    def services(self) -> list[Service]:
        """Return the Services that clients can call: they have an address, a port and a
        selector.
        """
        cached_services = self.cluster.proxies.informers[0].cache
        return [
            service
            for service in cached_services
            if service.namespace != SYSTEM
            and service.spec.selector
            and service.spec.ports
            and service.spec.cluster_ip not in {"", "None"}
        ]

    def destinations(self) -> dict[str, Destination]:
        """Return the cluster IP and the first port of each of the `services`, by its key."""
        if not self._destinations:
            for service in self.services():
                port = service.spec.ports[0]
                destination = service.spec.cluster_ip, port.port, port.protocol
                self._destinations[service.key] = destination
        return self._destinations

    def count(self, service: str, decision: Decision, *, because: int) -> None:
        """Count a request as answered or lost."""
        for observer in self.cluster.recording.observers:
            observer.on_request(service, decision)
        node = decision.client_node
        endpoint = "" if decision.endpoint is None else decision.endpoint.text
        if not decision.failure:
            self.answer(service, node, endpoint, because=because)
        elif service in self.answered:
            self.failures[service, decision.failure] += 1
            target = self.cluster.kubelets.node_of(endpoint.rpartition(":")[0])
            culprit = node if decision.failure == "client cut off" else target
            because = self.cluster.recording.fault_of(culprit, because)
            self._record_loss(service, decision)
            self.lose(service, node, endpoint, because=because)

    def answer(self, service: str, node: str, endpoint: str, *, because: int) -> None:
        """Count an answered request. A step is recorded only for the first answer and for the end
        of a series of losses.
        """
        self.answered[service] = self.answered.get(service, 0) + 1
        self._answers_since_loss[service] = self._answers_since_loss.get(service, 0) + 1
        has_recovered = (
            service in self._losing and self._answers_since_loss[service] == ANSWERS_UNTIL_RECOVERED
        )
        if self.answered[service] == 1 or has_recovered:
            self._losing.pop(service, None)
            self.cluster.recording.note(
                "answered", f"client/{node}", service=service, endpoint=endpoint, because=because
            )

    def lose(self, service: str, node: str, endpoint: str, *, because: int) -> None:
        """Count a lost request. A step is recorded only for the first loss in a series. Requests
        are not counted before the first answer, because the Service is still starting.
        """
        if service not in self.answered:
            return
        self.lost[service] = self.lost.get(service, 0) + 1
        self._answers_since_loss[service] = 0
        if service not in self._losing:
            self._losing[service] = None
            self.cluster.recording.note(
                "lost", f"client/{node}", service=service, endpoint=endpoint, because=because
            )

    def _record_loss(self, service: str, decision: Decision) -> None:
        cluster = self.cluster
        node = decision.client_node
        failure = decision.failure
        endpoint = decision.endpoint
        holdup = cluster.proxies.proxy(node).holdup
        if holdup and (failure == "client cut off" or not self._is_outdated(service, decision)):
            holdup = ""
        if service not in self._losing:
            self._outages[service] = Outage()
        # The clients of all nodes share a record, unless their own node is a part of the cause.
        is_local = failure in LOCAL_FAILURES or holdup in {"stopped", "cut off"}
        ip = "" if endpoint is None or failure == "client cut off" else endpoint.ip
        culprit = node if failure == "client cut off" else cluster.kubelets.node_of(ip)
        fault = cluster.recording.fault_of(culprit, UNKNOWN_CAUSE)
        loss = Losses(
            failure,
            holdup,
            node,
            endpoint="" if endpoint is None else endpoint.text,
            after_step=cluster.recording.last_index,
            first_us=cluster.now_us,
            last_us=cluster.now_us,
            lost=1,
        )
        self._outages[service].add((failure, holdup, node if is_local else "", ip, fault), loss)
        self._frozen_outages = None

    def _is_outdated(self, service: str, decision: Decision) -> bool:
        """Return whether rules from the current EndpointSlices would have decided otherwise."""
        endpoints = [
            (endpoint.conditions, (address, port.port))
            for endpoint_slice in self.cluster.proxies.informers[1].cache
            if f"{endpoint_slice.namespace}/{endpoint_slice.labels.get(SERVICE_NAME)}" == service
            for endpoint in endpoint_slice.endpoints
            if decision.failure != "no local endpoints" or endpoint.node_name == decision.rules_node
            for address in endpoint.addresses
            for port in endpoint_slice.ports
        ]
        ready = {socket for conditions, socket in endpoints if conditions.ready is not False}
        usable = ready or {socket for conditions, socket in endpoints if conditions.serving}
        if decision.endpoint is None:
            return bool(usable)
        return (decision.endpoint.ip, decision.endpoint.port) not in usable

    def freeze_outages(self) -> Frozen:
        """Return the latest `Outage` of each Service that has had one."""
        if self._frozen_outages is None:
            self._frozen_outages = Frozen(
                {service: outage.to_frame() for service, outage in self._outages.items()}
            )
        return self._frozen_outages

    def frame(self) -> Frozen:
        """Return the answered and lost requests of each Service."""
        return Frozen(
            {
                name: (self.answered.get(name, 0), self.lost.get(name, 0))
                for name in {**self.answered, **self.lost}
            }
        )
