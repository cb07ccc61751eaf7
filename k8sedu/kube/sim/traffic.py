"""Requests from outside the cluster, at the rate that the scenario sets. They are divided evenly
among the endpoints that the first reachable node knows.

The simulation counts them per second and does not send them one by one, so 400 requests per second
take no longer to simulate than 4. `kube.sim.backlogs` has those that wait at each Pod.
metrics-server measures the CPU time that they use, and provides it to the autoscaler.

Left out: differences between the rules of two nodes, and the uneven shares that
`externalTrafficPolicy: Local` causes, which `kube.proxy.sim` shows.
"""

from typing import Any, NamedTuple, Protocol

from k8sedu.kube.customers.curves import Load
from k8sedu.kube.proxy.backends import Backend
from k8sedu.kube.proxy.routes import Destination
from k8sedu.kube.sim.backlogs import Arrivals, Backlogs
from k8sedu.kube.sim.clients import ClientContext, Clients
from k8sedu.kube.sim.load import MILLION, Backends, Queue
from k8sedu.kube.sim.routing import entry_node

TICK_MS = 1_000
REPORT_INTERVAL_MS = 5_000


class TrafficContext(ClientContext, Protocol):
    """The parts of the cluster that requests from outside use, including the Services that clients
    can call.
    """

    @property
    def clients(self) -> Clients:
        """The clients inside the cluster."""
        ...


class Stream(NamedTuple):
    """The requests to one Service."""

    load: Load
    began_ms: int


class Traffic:
    """All clients outside the cluster."""

    name = "clients"

    def __init__(self, cluster: TrafficContext) -> None:
        self.cluster = cluster
        self.streams: dict[str, Stream] = {}
        """Service → its requests."""
        self._backlogs = Backlogs(cluster.kubelets)
        self._ticks = 0

    def begin(self, service: str, load: Load) -> None:
        """Set the load of a Service from now on."""
        if not self.streams:
            self.cluster.later(TICK_MS * 1_000, self._tick)
        self.streams[service] = Stream(load, self.cluster.now_ms)

    def endpoints(self, destination: Destination) -> tuple[Backend, ...]:
        """Return the endpoints of a Service port for a client that can reach every node."""
        entry = entry_node(self.cluster.kubelets)
        route = self.cluster.proxies.proxy(entry).routes.to.get(destination) if entry else None
        return () if route is None else route.anywhere

    def _tick(self) -> None:
        """Count the requests of the last second."""
        self._ticks += 1
        is_report_due = self._ticks * TICK_MS % REPORT_INTERVAL_MS == 0
        totals = self._serve_requests()
        for service, (queue, backends) in totals.items():
            if is_report_due:
                stream = self.streams[service]
                per_s = stream.load.per_s(self.cluster.now_ms - stream.began_ms)
                detail = describe_traffic(service, per_s, queue, backends)
                detail |= self._backlogs.tallies[service].take_causes()
                self.cluster.recording.note("traffic", self.name, **detail)
        self.cluster.later(TICK_MS * 1_000, self._tick)

    def _serve_requests(self) -> dict[str, tuple[Queue, Backends]]:
        arrivals = {}
        for service, (load, began_ms) in self.streams.items():
            per_s = load.per_s(max(0, self.cluster.now_ms - TICK_MS - began_ms))
            endpoints = self._list_endpoints(service)
            arrivals[service] = Arrivals(per_s * TICK_MS, load.request_us, endpoints)
        self._backlogs.pass_period(arrivals)
        return {service: tally.totals for service, tally in self._backlogs.tallies.items()}

    def _list_endpoints(self, service: str) -> tuple[Backend, ...]:
        destination = self.cluster.clients.destinations().get(service)
        return self.endpoints(destination) if destination else ()


def describe_traffic(service: str, per_s: int, queue: Queue, backends: Backends) -> dict[str, Any]:
    """Return the details of a `traffic` step. The numbers of requests are integers, and count all
    requests so far.
    """
    requests = queue.requests
    return {
        "service": service,
        "per_s": per_s // 1_000,
        "pods": backends.working,
        "dead": backends.dead,
        "latency_us": queue.latency_us,
        "waiting": requests.waiting // MILLION,
        "answered": requests.served // MILLION,
        "lost": requests.lost // MILLION,
    }
