"""metrics-server: it computes the usage of Pods and nodes from two readings of counters that only
increase.

A kubelet does not know how busy a container *is*. It knows how much CPU the container has used
since its start, and reads this counter about every ten seconds. metrics-server queries all
kubelets every 15 seconds and divides the usage between two readings by the time between them.
So `kubectl top` and every autoscaler show or use an average that is up to half a minute old.

Source: kubernetes-sigs/metrics-server 0.8, pkg/storage/pod.go, node.go, types.go.
Left out: kubelets that respond too late.
"""

from collections.abc import Mapping
from operator import attrgetter
from typing import Any, NamedTuple

from k8sedu.kube.api import selectors
from k8sedu.kube.controllers.runtime.metrics import MetricsError, NoMetrics, Sample

RESOLUTION_MS = 15_000
"""The time between two queries, as set by `--metric-resolution` in its manifest. The default of
that option is one minute.
"""
FRESH_MS = 10_000
"""For a container younger than this, one reading is enough, because its counter started at zero."""
NO_RESOURCE_METRICS = "no metrics returned from resource metrics API"


class Reading(NamedTuple):
    """The counters of a container, or of a whole node."""

    at_ms: int
    started_ms: int
    cpu_us: int
    """The CPU time used since the start."""
    memory_bytes: int = 0


class Usage(NamedTuple):
    """The average usage over a window."""

    cpu_milli: int
    memory_bytes: int
    at_ms: int
    window_ms: int


class PodReadings(NamedTuple):
    """The readings that a kubelet reports for a Pod."""

    labels: Mapping[str, str]
    containers: Mapping[str, Reading]


type Pair = tuple[Reading, Reading]
"""The last two readings, which give one average."""


class MetricsServer(NoMetrics):
    """Stores the last two readings of every container and node, and answers queries from them.

    >>> server = MetricsServer()
    >>> for at_ms, cpu_us in ((0, 0), (15_000, 3_000_000)):
    ...     server.scrape(
    ...         {
    ...             "default/web": PodReadings(
    ...                 {"app": "web"}, {"c": Reading(at_ms, -60_000, cpu_us, 2**20)}
    ...             )
    ...         }
    ...     )
    >>> server.pod("default/web")
    {'c': Usage(cpu_milli=200, memory_bytes=1048576, at_ms=15000, window_ms=15000)}
    >>> server.resource("cpu", selector="app=web")
    {'web': Sample(value=200, at_ms=15000, window_ms=15000)}
    """

    def __init__(self, *, resolution_ms: int = RESOLUTION_MS) -> None:
        self.resolution_ms = resolution_ms
        self.pods_known: dict[str, PodReadings] = {}
        self._pairs: dict[tuple[str, str], Pair] = {}
        """Pod and container → its readings. A node is stored as a Pod with an empty container
        name.
        """
        self._last: dict[tuple[str, str], Reading] = {}

    def scrape(
        self, pods: Mapping[str, PodReadings], nodes: Mapping[str, Reading] | None = None
    ) -> None:
        """Store the readings of all kubelets, with Pods by `namespace/name`. Readings of missing
        Pods and nodes are deleted. O(containers).
        """
        readings = {
            (key, name): reading
            for key, pod in pods.items()
            for name, reading in pod.containers.items()
        }
        readings |= {(name, ""): reading for name, reading in (nodes or {}).items()}
        pairs = {key: self._pair_reading(key, reading) for key, reading in readings.items()}
        self.pods_known = dict(pods)
        self._last = readings
        self._pairs = {key: pair for key, pair in pairs.items() if pair is not None}

    def _pair_reading(self, key: tuple[str, str], new: Reading) -> Pair | None:
        """Pair a reading with an older one of the same run, if there is one."""
        age_ms = new.at_ms - new.started_ms
        last = self._last.get(key)
        previous_pair = self._pairs.get(key)
        if FRESH_MS <= age_ms < self.resolution_ms:
            return Reading(new.started_ms, new.started_ms, 0), new
        if last is None or new.started_ms >= last.at_ms:
            return None
        if new.at_ms > last.at_ms:
            return last, new
        if previous_pair is None:
            return None
        # The kubelet has no newer reading, so the window keeps its start.
        window_start, _ = previous_pair
        return (window_start, new) if window_start.at_ms < new.at_ms else None

    # -- answers -----------------------------------------------------------------------------------

    def node(self, name: str) -> Usage | None:
        """Return the usage of a node, or None if it is not known yet."""
        pair = self._pairs.get((name, ""))
        return _average_usage(pair) if pair is not None else None

    def pod(self, key: str) -> dict[str, Usage]:
        """Return the usage of a Pod's containers. It is empty until the usage of all of them is
        known.
        """
        pod = self.pods_known.get(key)
        if pod is None:
            return {}
        usages = {}
        for name in pod.containers:
            pair = self._pairs.get((key, name))
            if pair is None:
                return {}
            usages[name] = _average_usage(pair)
        return usages

    def resource(
        self,
        name: str,
        *,
        namespace: str = "default",
        selector: str = "",
        container: str = "",
        **_: Any,
    ) -> Mapping[str, Sample]:
        """Return the usage of the selected Pods, in the format that an autoscaler reads.

        Raises:
            MetricsError: there are no metrics for any of the selected Pods.
        """
        pod_selector = selectors.parse(selector)
        prefix = f"{namespace}/"
        is_cpu = name == "cpu"
        samples: dict[str, Sample] = {}
        for key, pod in self.pods_known.items():
            if not key.startswith(prefix) or not pod_selector.matches(pod.labels):
                continue
            usages = self.pod(key)
            if container:
                usages = {container: usages[container]} if container in usages else {}
            if usages:
                samples[key[len(prefix) :]] = _sum_usages(usages, is_cpu=is_cpu)
        if not samples:
            raise MetricsError(NO_RESOURCE_METRICS)
        return samples


def _sum_usages(usages: Mapping[str, Usage], *, is_cpu: bool) -> Sample:
    """Return the total usage of several containers, with the time of the earliest reading."""
    earliest, *others = usages.values()
    value = earliest.cpu_milli if is_cpu else 1_000 * earliest.memory_bytes
    for sample in others:
        value += sample.cpu_milli if is_cpu else 1_000 * sample.memory_bytes
        earliest = min(earliest, sample, key=attrgetter("at_ms"))
    return Sample(value, earliest.at_ms, earliest.window_ms)


def _average_usage(pair: Pair) -> Usage:
    """Return the average usage between two readings. One microsecond of CPU time per millisecond is
    a thousandth of a CPU. When a container ends, the counter of its node decreases; a decrease
    counts as a usage of 0.
    """
    older, newer = pair
    window_ms = newer.at_ms - older.at_ms
    cpu_us = newer.cpu_us - older.cpu_us
    cpu_milli = -(-cpu_us // window_ms)  # rounds up
    return Usage(max(cpu_milli, 0), newer.memory_bytes, newer.at_ms, window_ms)
