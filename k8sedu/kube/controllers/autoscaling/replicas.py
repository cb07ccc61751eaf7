"""The number of Pods that a metric recommends, so that the average Pod meets the target.

If four Pods use 90 % of their CPU and the target is 60 %, the result is 4 × 90/60 = 6 Pods. The
rest of this file deals with Pods without a usable sample. A Pod that has just started uses a lot of
CPU without serving requests, and some Pods have no sample yet. Both are left out at first. Then
they are added back in the way that makes the change *smaller*: they count as idle when scaling up,
and as fully busy when scaling down. If that reverses the direction, the count does not change.

Source: kubernetes 1.35, pkg/controller/podautoscaler/replica_calculator.go, metrics/utilization.go.
"""

from collections.abc import Iterable, Mapping
from math import ceil, inf
from typing import NamedTuple, Protocol

from k8sedu.kube.api.conditions import condition_of
from k8sedu.kube.api.memoize import memoized
from k8sedu.kube.api.objects.pod import Container, Pod, PodSpec, PodStatus
from k8sedu.kube.api.pod_resources import is_pod_level, is_sidecar
from k8sedu.kube.api.times import to_ms
from k8sedu.kube.controllers.runtime.metrics import MetricsError, Sample
from k8sedu.kube.controllers.services.pod_endpoints import is_ready
from k8sedu.trace import Frozen

MAX_REPLICA_COUNT = 2**31 - 1
LONG_AGO = "0001-01-01T00:00:00Z"
"""Go's zero time, used where a time is missing."""


class Tolerance(NamedTuple):
    """How far a metric may be from its target before the count changes: 10 % by default."""

    down: float = 0.1
    up: float = 0.1

    def covers(self, ratio: float) -> bool:
        """Return whether the metric is within the tolerance."""
        return 1.0 - self.down <= ratio <= 1.0 + self.up


class CPUInitialization(NamedTuple):
    """How long the CPU usage of a new Pod is ignored."""

    initialization_ms: int = 300_000
    """A Pod younger than this counts only if it is ready and its sample began after it became
    ready.
    """
    readiness_ms: int = 30_000
    """An older Pod counts even if it is not ready, unless it became unready within this time after
    its start, which means that it has never been ready.
    """


class Workload(NamedTuple):
    """The scaled workload and its Pods."""

    pods: tuple[Pod, ...]
    replicas: int
    """The desired number of Pods."""
    counted: int
    """The current number of Pods, from the target's status."""
    now_ms: int
    tolerance: Tolerance = Tolerance()
    cpu_initialization: CPUInitialization = CPUInitialization()


class Formula(NamedTuple):
    """How a metric arrives at its number of Pods: `pods` × `ratio`, rounded up."""

    pods: int
    ratio: float
    """The metric's value, divided by its target."""
    rule: str = "metric"
    """With "tolerance" or "cautious", the current number of Pods stays instead."""
    assumed: int = 0
    """The number of Pods that count with a guessed value."""
    percent_by_pod: Frozen = Frozen()
    """The utilization of each Pod whose sample counts."""


class Proposal(NamedTuple):
    """The number of Pods that a metric recommends, and the metric's value."""

    replicas: int
    value: int
    """The metric's value in thousandths: the average per Pod, unless the target is a total."""
    utilization: int | None = None
    """The usage as a percentage of the Pods' requests."""
    formula: Formula | None = None


class Groups(NamedTuple):
    """The Pods, grouped by whether their samples count."""

    ready: int
    """The number of Pods whose samples count."""
    unready: tuple[str, ...]
    """The names of Pods that are still starting."""
    missing: tuple[str, ...]
    """The names of Pods that have no sample."""
    ignored: tuple[str, ...]
    """The names of Pods that have failed or are being deleted."""


class ReplicaCalculator(Protocol):
    """Compares the Pods' usage with the target."""

    def read(self, used: Mapping[str, int]) -> tuple[float, Proposal]:
        """Return the ratio of usage to target, and a proposal with the measured values. The caller
        fills in its `replicas`. `used` maps the name of each Pod to its usage.
        """
        ...

    def busy(self, pod: str) -> int:
        """Return the assumed usage of a Pod without a sample when scaling down."""
        ...


class UtilizationTarget(NamedTuple):
    """A target that is a percentage of the Pods' requests."""

    requests: Mapping[str, int]
    target: int

    def read(self, used: Mapping[str, int]) -> tuple[float, Proposal]:
        """Like `ReplicaCalculator.read`. The percentage is truncated to an integer, as in the real
        controller.
        """
        pods = [pod for pod in used if pod in self.requests]
        total = sum(map(used.__getitem__, pods))
        requested = sum(map(self.requests.__getitem__, pods))
        if not requested:
            raise MetricsError("no metrics returned matched known pods")
        percent = total * 100 // requested
        return percent / self.target, Proposal(0, total // len(pods), percent)

    def busy(self, pod: str) -> int:
        """Return the Pod's request, or the target if it is higher."""
        return self.requests[pod] * max(100, self.target) // 100


class Average(NamedTuple):
    """A target that is an average value per Pod."""

    target: int

    def read(self, used: Mapping[str, int]) -> tuple[float, Proposal]:
        """Like `ReplicaCalculator.read`."""
        value = sum(used.values()) // len(used)
        return value / self.target, Proposal(0, value)

    def busy(self, pod: str) -> int:  # noqa: ARG002 (every Pod has the same target)
        """Return the target."""
        return self.target


def propose_by_utilization(
    workload: Workload,
    samples: Mapping[str, Sample],
    target: int,
    *,
    resource: str,
    container: str = "",
) -> Proposal:
    """Return how many Pods are needed so that their average usage is the target percentage of the
    requested CPU or memory.

    Raises:
        MetricsError: no Pod has a sample that counts, or a Pod has no request.
    """
    groups, usage = _select_usable_samples(workload, samples, resource)
    requests = {pod.name: request_of(pod, resource, container) for pod in workload.pods}
    percents = {
        pod: used * 100 // requests[pod] for pod, used in usage.items() if requests.get(pod)
    }
    calculator = UtilizationTarget(requests, target)
    return _propose_replicas(workload, groups, usage, calculator, Frozen(percents))


def propose_by_average(
    workload: Workload, samples: Mapping[str, Sample], target: int, *, resource: str = ""
) -> Proposal:
    """Return how many Pods are needed so that their average usage is the target value, in
    thousandths.

    >>> pods = tuple(
    ...     Pod.of({"metadata": {"name": name}, "status": {"phase": "Running"}}) for name in "abc"
    ... )
    >>> requests_per_s = {
    ...     "a": Sample(20_000, 0, 0),
    ...     "b": Sample(10_000, 0, 0),
    ...     "c": Sample(30_000, 0, 0),
    ... }
    >>> propose_by_average(Workload(pods, 3, 3, now_ms=0), requests_per_s, 15_000)[:2]
    (4, 20000)

    Raises:
        MetricsError: no Pod has a sample that counts.
    """
    return _propose_replicas(
        workload, *_select_usable_samples(workload, samples, resource), Average(target), Frozen()
    )


def propose_by_total(workload: Workload, value: int, target: int) -> Proposal:
    """Return how many Pods are needed to bring a shared value, such as the length of a queue, to
    its target.
    """
    ratio = value / target
    if not workload.replicas:
        # There is no Pod to multiply the ratio by, so assume that one Pod handles the target.
        return Proposal(min(MAX_REPLICA_COUNT, ceil(ratio)), value, formula=Formula(1, ratio))
    if workload.tolerance.covers(ratio):
        formula = Formula(workload.replicas, ratio, "tolerance")
        return Proposal(workload.replicas, value, formula=formula)
    if not workload.pods:
        raise MetricsError(
            "unable to calculate ready pods: no pods returned by selector while calculating replica"
            " count"
        )
    ready = sum(pod.status.phase == "Running" and is_ready(pod) for pod in workload.pods)
    count = min(MAX_REPLICA_COUNT, ceil(ratio * ready))
    return Proposal(count, value, formula=Formula(ready, ratio))


def propose_by_share_per_pod(workload: Workload, value: int, target: int) -> Proposal:
    """Return how many Pods are needed so that each Pod's share of the value is the target
    average.
    """
    pod_count = workload.counted
    ratio = value / (target * pod_count) if pod_count else inf
    is_within_tolerance = workload.tolerance.covers(ratio)
    replicas = pod_count if is_within_tolerance else min(MAX_REPLICA_COUNT, ceil(value / target))
    average = -(-value // pod_count) if pod_count else 0  # integer division, rounded up
    rule = "tolerance" if is_within_tolerance else "metric"
    formula = Formula(pod_count, ratio, rule) if pod_count else Formula(1, value / target)
    return Proposal(replicas, average, formula=formula)


# -- Pods without usable samples -------------------------------------------------------------------


def _select_usable_samples(
    workload: Workload, samples: Mapping[str, Sample], resource: str
) -> tuple[Groups, dict[str, int]]:
    """Return the groups of Pods, and the samples that count."""
    if not workload.pods:
        raise MetricsError("no pods returned by selector while calculating replica count")
    groups = group_pods_by_sample(workload, samples, resource)
    excluded = {*groups.ignored, *groups.unready}
    usage = {pod: sample.value for pod, sample in samples.items() if pod not in excluded}
    if not usage:
        raise MetricsError("did not receive metrics for targeted pods (pods might be unready)")
    return groups, usage


def group_pods_by_sample(
    workload: Workload, samples: Mapping[str, Sample], resource: str
) -> Groups:
    """Group the Pods by whether their samples count, and if not, why."""
    ready = 0
    unready: list[str] = []
    missing: list[str] = []
    ignored: list[str] = []
    for pod in workload.pods:
        meta = pod.metadata
        status = pod.status
        sample = samples.get(meta.name)
        if meta.deletion_timestamp or status.phase == "Failed":
            ignored.append(meta.name)
        elif status.phase == "Pending":
            unready.append(meta.name)
        elif sample is None:
            missing.append(meta.name)
        elif resource == "cpu" and _is_initializing(status, sample, workload):
            unready.append(meta.name)
        else:
            ready += 1
    return Groups(ready, tuple(unready), tuple(missing), tuple(ignored))


def _is_initializing(status: PodStatus, sample: Sample, workload: Workload) -> bool:
    """Return whether this Pod's CPU usage may still be caused by its start."""
    readiness = _read_readiness(status)
    if readiness is None:
        return True
    is_unready, readiness_changed_ms, started_ms = readiness
    if workload.now_ms < started_ms + workload.cpu_initialization.initialization_ms:
        return is_unready or sample.at_ms < readiness_changed_ms + sample.window_ms
    return (
        is_unready and readiness_changed_ms < started_ms + workload.cpu_initialization.readiness_ms
    )


@memoized
def _read_readiness(status: PodStatus) -> tuple[bool, int, int] | None:
    """Return whether a Pod is unready, the time when that last changed, and its start time."""
    condition = condition_of(status.conditions, "Ready")
    if condition is None or not status.start_time:
        return None
    return (
        condition.status == "False",
        to_ms(condition.last_transition_time or LONG_AGO),
        to_ms(status.start_time),
    )


def _propose_replicas(
    workload: Workload,
    groups: Groups,
    usage: dict[str, int],
    calculator: ReplicaCalculator,
    percent_by_pod: Frozen,
) -> Proposal:
    """Return the recommended count. Pods without a sample can only make the change smaller."""
    current = workload.replicas
    ratio, proposal = calculator.read(usage)
    # A ratio above 1 asks for more Pods. Unready ones will soon take a part of that load.
    counts_unready = bool(groups.unready) and ratio > 1.0
    if not counts_unready and not groups.missing:
        formula = Formula(groups.ready, ratio, percent_by_pod=percent_by_pod)
        if workload.tolerance.covers(ratio):
            return proposal._replace(replicas=current, formula=formula._replace(rule="tolerance"))
        count = min(MAX_REPLICA_COUNT, ceil(ratio * groups.ready))
        return proposal._replace(replicas=count, formula=formula)
    # Compute again, with the most cautious guess for each Pod that was left out.
    if ratio != 1.0:
        usage = usage | {pod: calculator.busy(pod) if ratio < 1.0 else 0 for pod in groups.missing}
    if counts_unready:
        usage = usage | dict.fromkeys(groups.unready, 0)
    adjusted_ratio, _ = calculator.read(usage)
    count = min(MAX_REPLICA_COUNT, ceil(adjusted_ratio * len(usage)))
    is_reversed = ratio < 1.0 < adjusted_ratio or adjusted_ratio < 1.0 < ratio
    # This can happen if the number of Pods differs from the desired one, as during a rollout.
    contradicts_ratio = (adjusted_ratio < 1.0 and count > current) or (
        adjusted_ratio > 1.0 and count < current
    )
    assumed = max(len(usage) - groups.ready, 0)
    formula = Formula(len(usage), adjusted_ratio, assumed=assumed, percent_by_pod=percent_by_pod)
    if workload.tolerance.covers(adjusted_ratio) or is_reversed or contradicts_ratio:
        return proposal._replace(replicas=current, formula=formula._replace(rule="cautious"))
    return proposal._replace(replicas=count, formula=formula)


# -- requests --------------------------------------------------------------------------------------


def request_of(pod: Pod, resource: str, container: str = "") -> int:
    """Return a Pod's or a container's request for a resource, in thousandths.

    Raises:
        MetricsError: there is no request, so the percentage cannot be computed.
    """
    amount_or_error = _sum_requests(pod.spec, resource, container)
    if isinstance(amount_or_error, int):
        return amount_or_error
    raise MetricsError(f"{amount_or_error} {pod.name}")


@memoized
def _sum_requests(spec: PodSpec, resource: str, container: str) -> int | str:
    """Return the amount, or the start of the error message that names the missing request."""
    pod_requests = spec.resources.requests if spec.resources is not None else {}
    if not container and any(map(is_pod_level, pod_requests)):
        return (
            pod_requests[resource].milli_value
            if resource in pod_requests
            else f"missing pod-level request for {resource} in Pod"
        )
    running: Iterable[Container] = (*spec.containers, *filter(is_sidecar, spec.init_containers))
    total = 0
    for candidate in running:
        if container in {"", candidate.name}:
            if resource not in candidate.resources.requests:
                return f"missing request for {resource} in container {candidate.name} of Pod"
            total += candidate.resources.requests[resource].milli_value
            if container:
                return total
    return total if not container else f"container {container} not found in Pod"
