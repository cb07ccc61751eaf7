"""Requests from outside the cluster, at the rate that the scenario sets. They are divided evenly
among the endpoints that the first reachable node knows.

The simulation counts them per second and does not send them one by one, so 400 requests per second
take no longer to simulate than 4. `kube.sim.backlogs` has those that wait at each Pod.
metrics-server measures the CPU time that they use, and provides it to the autoscaler.

Left out: differences between the rules of two nodes, and the uneven shares that
`externalTrafficPolicy: Local` causes, which `kube.proxy.sim` shows.
"""

from typing import Any, NamedTuple, Protocol

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.customers.curves import Load
from k8sedu.kube.kubelet.observed import ContainerRecord
from k8sedu.kube.proxy.backends import Backend
from k8sedu.kube.proxy.routes import Destination
from k8sedu.kube.sim.backlogs import Arrivals, Backlogs
from k8sedu.kube.sim.clients import ClientContext, Clients
from k8sedu.kube.sim.load import MILLION, Backends, Queue
from k8sedu.kube.sim.pod_queues import main_container, read_cpu_limit
from k8sedu.kube.sim.queues import ONE_THREAD
from k8sedu.kube.sim.routing import NO_NODE, delivery_failure, entry_node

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
    queue: Queue = Queue()


class Traffic:
    """All clients outside the cluster."""

    name = "clients"

    def __init__(self, cluster: TrafficContext) -> None:
        self.cluster = cluster
        self.streams: dict[str, Stream] = {}
        """Service → its requests."""
        self._used_us: dict[tuple[str, str], int] = {}
        """UID of a Pod and its serving container → CPU time used by requests."""
        self._backlogs = Backlogs(cluster.kubelets)
        self._ticks = 0

    def begin(self, service: str, load: Load) -> None:
        """Set the load of a Service from now on."""
        if not self.streams:
            self.cluster.later(TICK_MS * 1_000, self._tick)
        previous = self.streams.get(service)
        self.streams[service] = Stream(
            load, self.cluster.now_ms, previous.queue if previous is not None else Queue()
        )

    def endpoints(self, destination: Destination) -> tuple[Backend, ...]:
        """Return the endpoints of a Service port for a client that can reach every node."""
        entry = entry_node(self.cluster.kubelets)
        route = self.cluster.proxies.proxy(entry).routes.to.get(destination) if entry else None
        return () if route is None else route.anywhere

    def _tick(self) -> None:
        """Count the requests of the last second."""
        self._ticks += 1
        is_report_due = self._ticks * TICK_MS % REPORT_INTERVAL_MS == 0
        totals = self._serve_at_each_pod()
        for service, (queue, backends) in totals.items():
            stream = self.streams[service] = self.streams[service]._replace(queue=queue)
            if is_report_due:
                per_s = stream.load.per_s(self.cluster.now_ms - stream.began_ms)
                detail = describe_traffic(service, per_s, queue, backends)
                detail |= self._backlogs.tallies[service].take_causes()
                self.cluster.recording.note("traffic", self.name, **detail)
        self.cluster.later(TICK_MS * 1_000, self._tick)

    def _serve_at_each_pod(self) -> dict[str, tuple[Queue, Backends]]:
        arrivals = {}
        for service, (load, began_ms, _) in self.streams.items():
            per_s = load.per_s(max(0, self.cluster.now_ms - TICK_MS - began_ms))
            endpoints = self._list_endpoints(service)
            arrivals[service] = Arrivals(per_s * TICK_MS, load.request_us, endpoints)
        self._backlogs.pass_period(arrivals)
        return {service: tally.totals for service, tally in self._backlogs.tallies.items()}

    def _list_endpoints(self, service: str) -> tuple[Backend, ...]:
        destination = self.cluster.clients.destinations().get(service)
        return self.endpoints(destination) if destination else ()

    # -- the clusters of k8sedu 0.8 ----------------------------------------------------------------

    def used_us(self, uid: str, container: ContainerRecord) -> int:
        """Return the CPU time that a shared backlog has used in a container."""
        return self._used_us.get((uid, container.id), 0)

    def _serve_from_shared_backlog(self) -> dict[str, tuple[Queue, Backends]]:
        totals = {}
        for service, (load, began_ms, old_queue) in self.streams.items():
            pods = self._list_backends(service)
            serving = [(pod, container) for pod, container in pods if container is not None]
            cpu_milli = min([read_cpu_limit(pod.spec) for pod, _ in serving], default=ONE_THREAD)
            backends = Backends(len(serving), cpu_milli, len(pods) - len(serving))
            age_ms = self.cluster.now_ms - TICK_MS - began_ms
            queue = old_queue.after(load, backends, now_ms=age_ms, step_ms=TICK_MS)
            for pod, container in serving:
                key = pod.metadata.uid, container.id
                self._used_us[key] = self._used_us.get(key, 0) + queue.cpu_us - old_queue.cpu_us
            totals[service] = queue, backends
        return totals

    def _list_backends(self, service: str) -> list[tuple[Pod, ContainerRecord | None]]:
        """Return the Pods that receive requests, each with the container that responds, if any
        does.
        """
        kubelets = self.cluster.kubelets
        pods: list[tuple[Pod, ContainerRecord | None]] = []
        for endpoint in self._list_endpoints(service):
            if delivery_failure(kubelets, endpoint.ip, endpoint.port, source=NO_NODE):
                pods.append((Pod(), None))
            else:
                kubelet = kubelets.on[kubelets.node_of(endpoint.ip)]
                uid = kubelet.addresses.owners[endpoint.ip]
                pod = kubelet.pods[uid]
                running = kubelet.workers.workers[uid].runtime.seen.running
                pods.append((pod, main_container(pod.spec, running)))
        return pods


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
