"""metrics-server in simulated time: kubelets read their counters every 10 seconds, and
metrics-server scrapes the kubelets every 15 seconds.

metrics-server is not part of Kubernetes, so you may have to install it in your cluster. Without it,
every autoscaler shows `<unknown>`.

Source: kubernetes-sigs/metrics-server, pkg/server; google/cadvisor (housekeeping).
Left out: adapters for metrics other than CPU and memory.
"""

from collections.abc import Mapping
from functools import partial
from typing import Any, Protocol

from k8sedu.kube.controllers.runtime.metrics import MetricsError, NoMetrics, Sample
from k8sedu.kube.kubelet.metrics_server import MetricsServer, PodReadings, Reading
from k8sedu.kube.kubelet.registry import SYSTEMS, software
from k8sedu.kube.sim.component import ComponentContext
from k8sedu.kube.sim.kubelet import Kubelet
from k8sedu.kube.sim.kubelets import Kubelets
from k8sedu.sim.seeds import stream
from k8sedu.trace import Frozen

API_SERVICE_NAME = "v1beta1.metrics.k8s.io"
READ_MS = 10_000
"""The interval at which a kubelet reads its counters."""
UNAVAILABLE_MESSAGE = (
    "unable to fetch metrics from resource metrics API: the server {} (get pods.metrics.k8s.io)"
)
SYSTEM_MILLI = 35
SYSTEM_MIB = 480
"""The CPU and memory usage of a node's own programs: the operating system, the kubelet and the
container runtime. This and the following numbers are estimates, not measurements.
"""
POD_MIB = 12
"""The additional memory that these programs use for each Pod."""
IDLE_MIB = {
    "coredns": 13,
    "httpd": 6,
    "kube-proxy": 15,
    "metrics-server": 18,
    "mongo": 90,
    "mysql": 380,
    "nginx": 4,
    "postgres": 30,
    "redis": 4,
}
"""Image → the memory that its server uses without any requests."""
OTHER_MIB = 3
"""The memory that the program of any other image uses. A shell needs less than 1 MiB."""
STOPPED = "is currently unable to handle the request"
NOT_INSTALLED = "could not find the requested resource"


class MetricsContext(ComponentContext, Protocol):
    """The parts of the cluster that metrics-server uses."""

    @property
    def kubelets(self) -> Kubelets:
        """The nodes."""
        ...


class Metrics(NoMetrics):
    """The metrics-server process with its API, which autoscalers and `kubectl top` call."""

    name = "metrics-server"

    def __init__(self, cluster: MetricsContext) -> None:
        self.cluster = cluster
        self.works = False
        self.is_installed = True
        self.server = MetricsServer(resolution_ms=cluster.settings.metrics_ms)
        self._readings: dict[str, tuple[Mapping[str, PodReadings], Reading]] = {}
        """Node → the last readings from its kubelet."""
        self._generation = 0
        self._is_available: bool | None = None
        """The last known state of its APIService, or None if there is none."""

    def start(self) -> None:
        """Start with no data, and scrape the kubelets periodically."""
        self.works = True
        self.server = MetricsServer(resolution_ms=self.server.resolution_ms)
        self._generation += 1
        self._scrape_periodically(self._generation)

    def stop(self) -> None:
        """Stop the process."""
        self.works = False
        self._generation += 1

    def uninstall(self) -> None:
        """Stop the process, and remove its API."""
        self.stop()
        self.is_installed = False

    def follow_api_service(self, name: str, is_available: bool | None) -> None:  # noqa: FBT001 (a callback)
        """Start and stop with the Pods behind the APIService, which is None once it is deleted.
        Only a change of its state counts, so that a fault can stop the process, too.
        """
        was_available = self._is_available
        if name != API_SERVICE_NAME or is_available == was_available:
            return
        self._is_available = is_available
        self.is_installed = is_available is not None
        if is_available and not self.works:
            self.start()
        elif was_available:
            self.stop()

    def sync_caches(self) -> None:
        """Do nothing, because metrics-server has no watches."""

    def _read_counters(self, name: str) -> None:
        """Read the counters of a node periodically, as its kubelet does, while the node exists."""
        kubelet = self.cluster.kubelets.on.get(name)
        if kubelet is None:
            del self._readings[name]
            return
        self._readings[name] = readings(self.cluster, kubelet)
        self.cluster.later(READ_MS * 1_000, partial(self._read_counters, name))

    def _scrape_periodically(self, generation: int) -> None:
        """Scrape all reachable kubelets, and schedule the next scrape."""
        if generation != self._generation:
            return
        for name in [name for name in self.cluster.kubelets.on if name not in self._readings]:
            self._readings[name] = {}, Reading(-1, -1, 0)
            first_ms = stream(self.cluster.seed, "cadvisor", name).randrange(READ_MS)
            self.cluster.later(first_ms * 1_000, partial(self._read_counters, name))
        usages = {
            name: self._readings[name]
            for name, kubelet in self.cluster.kubelets.on.items()
            if kubelet.can_speak
        }
        pods = {key: pod for by_pod, _ in usages.values() for key, pod in by_pod.items()}
        self.server.scrape(pods, {name: node for name, (_, node) in usages.items()})
        self.cluster.later(
            self.server.resolution_ms * 1_000, partial(self._scrape_periodically, generation)
        )

    # -- API -----------------------------------------------------------------------------------

    def resource(self, name: str, **query: Any) -> Mapping[str, Sample]:
        """Like `MetricsServer.resource`, but raises an error while metrics-server is not
        running.
        """
        if not self.works:
            raise MetricsError(
                UNAVAILABLE_MESSAGE.format(STOPPED if self.is_installed else NOT_INSTALLED)
            )
        return self.server.resource(name, **query)

    def frame(self) -> Frozen:
        """Return whether metrics-server is running."""
        return Frozen(works=self.works)


def readings(cluster: MetricsContext, kubelet: Kubelet) -> tuple[dict[str, PodReadings], Reading]:
    """Return the current counters of a node: for each container, and in total."""
    now_ms = cluster.now_ms
    by_pod = {}
    total_us = 0
    total_bytes = 0
    is_detailed = cluster.settings.has_detailed_nodes
    workers = kubelet.workers.workers if kubelet.has_power else {}
    for uid, worker in workers.items():
        pod = kubelet.pods[uid]
        runtime = worker.runtime
        memory = runtime.memory_bytes(now_ms)
        containers = {}
        for record in runtime.seen.running:
            background_us = runtime.cpu_milli(record.name) * (now_ms - record.started_ms)
            queue_us = runtime.queues.measure_cpu_us(record)
            used_us = background_us + queue_us
            used_bytes = memory[record.name]
            if is_detailed:
                used_bytes = used_bytes or _idle_mib(record.image) * 2**20
            containers[record.name] = Reading(now_ms, record.started_ms, used_us, used_bytes)
            total_us += used_us
            total_bytes += used_bytes
        if containers:
            by_pod[pod.key] = PodReadings(pod.labels, containers)
    if is_detailed:
        total_us += SYSTEM_MILLI * now_ms
        total_bytes += (SYSTEM_MIB + POD_MIB * len(by_pod)) * 2**20
    return by_pod, Reading(now_ms, -1, total_us, total_bytes)


def _idle_mib(image: str) -> int:
    """Return the memory that a container uses if nothing else is known about its program.

    >>> [_idle_mib(image) for image in ("nginx", "shop/web:2", "busybox")]
    [4, 3, 0]
    """
    name = software(image)
    return IDLE_MIB.get(name, 0 if name in SYSTEMS or name == "pause" else OTHER_MIB)
