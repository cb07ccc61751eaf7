"""Node-pressure eviction: when a node runs short of resources, the kubelet evicts Pods before the
kernel kills processes.

Every ten seconds the kubelet measures the available resources. If the node runs short, it first
deletes terminated containers and unused images. If that is not enough, it evicts one Pod and
measures again. Pods that use more than their request are evicted first; among these, the ones with
the lowest priority; and among these, the one that exceeds its request the most. So a request not
only informs the scheduler, but also protects the Pod.

Source: kubernetes 1.35, pkg/kubelet/eviction/eviction_manager.go (synchronize, Admit) and
helpers.go (rankMemoryPressure).
Left out: cgroup notifications, which wake the kubelet earlier.
"""

from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

from k8sedu.kube.api.fields import EMPTY
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.pod_resources import ZERO, pod_requests, qos_class
from k8sedu.kube.api.quantity import Quantity
from k8sedu.kube.kubelet.messages import CONSUMER, NODE_IS_LOW
from k8sedu.kube.kubelet.thresholds import CONDITIONS, RESOURCES, EvictionSettings, Threshold

CRITICAL = 2_000_000_000
"""Pods with at least this priority are critical to the system: they are always admitted and never
evicted.
"""
HARD_GRACE_S = 1

type AvailableResources = Mapping[str, Quantity]
"""Eviction signal → the available amount."""


class PodUsage(NamedTuple):
    """The resource usage of a Pod."""

    pod: Pod
    used: Mapping[str, Quantity]
    """Resource → amount used by the whole Pod."""
    containers: Mapping[str, Mapping[str, Quantity]] = EMPTY
    """Container → resource → amount, if known."""

    def over(self, resource: str) -> Quantity:
        """Return by how much the Pod's usage exceeds its request. The result is negative if the
        usage is lower.
        """
        return self.used.get(resource, ZERO) - pod_requests(self.pod).get(resource, ZERO)


class Eviction(NamedTuple):
    """A Pod to evict."""

    pod: Pod
    grace_s: int
    message: str


class Verdict(NamedTuple):
    """The kubelet's decision about a node's resources."""

    conditions: tuple[str, ...] = ()
    """The conditions that the node reports: MemoryPressure, DiskPressure, PIDPressure."""
    cleans_up: bool = False
    """Whether the kubelet first removes terminated containers and unused images."""
    ranking: tuple[Pod, ...] = ()
    """All Pods, in the order in which they would be evicted."""
    eviction: Eviction | None = None


def rank(pods: Iterable[PodUsage], resource: str) -> list[PodUsage]:
    """Return the Pods in the order in which they are evicted. Pods cannot request process IDs, so
    if those run short, the priority decides first.

    >>> def pod(name, request, priority=0):
    ...     spec = {
    ...         "priority": priority,
    ...         "containers": [{"name": "c", "resources": {"requests": {"memory": request}}}],
    ...     }
    ...     return Pod.of({"metadata": {"name": name}, "spec": spec})
    >>> used = [
    ...     (pod("a", "100Mi"), "300Mi"),
    ...     (pod("b", "100Mi"), "150Mi"),
    ...     (pod("c", "100Mi"), "50Mi"),
    ...     (pod("d", "0", 10), "500Mi"),
    ... ]
    >>> "".join(
    ...     each.pod.name
    ...     for each in rank(
    ...         [PodUsage(pod, {"memory": Quantity(amount)}) for pod, amount in used], "memory"
    ...     )
    ... )
    'abdc'
    """
    if resource == "pids":
        return sorted(
            pods, key=lambda usage: (_priority_of(usage.pod), -usage.used.get(resource, ZERO).value)
        )
    return sorted(
        pods,
        key=lambda usage: (
            usage.over(resource) <= ZERO,
            _priority_of(usage.pod),
            -usage.over(resource).value,
        ),
    )


def _priority_of(pod: Pod) -> int:
    return pod.spec.priority or 0


class EvictionManager:
    """Decides which Pods to evict from one node.

    >>> manager = EvictionManager(
    ...     EvictionSettings.of({"evictionHard": {"memory.available": "200Mi"}})
    ... )
    >>> pod = Pod.of({"metadata": {"name": "leak"}, "spec": {"containers": [{"name": "c"}]}})
    >>> verdict = manager.look(
    ...     {"memory.available": Quantity("150Mi")},
    ...     [PodUsage(pod, {"memory": Quantity("3Gi")})],
    ...     now_ms=0,
    ... )
    >>> verdict.conditions, verdict.eviction.grace_s
    (('MemoryPressure',), 1)
    >>> print(verdict.eviction.message.strip())
    The node was low on resource: memory. Threshold quantity: 200Mi, available: 150Mi.
    >>> manager.admits(pod)
    False

    Args:
        settings: the thresholds.
        capacity: signal → the node's total amount, for thresholds that are percentages.
    """

    def __init__(
        self, settings: EvictionSettings | None = None, *, capacity: AvailableResources = EMPTY
    ) -> None:
        self.settings = settings or EvictionSettings()
        self.capacity = capacity
        self.conditions: tuple[str, ...] = ()
        self._active_thresholds: list[Threshold] = []
        """Thresholds whose grace period had passed at the last check."""
        self._met_since_ms: dict[Threshold, int] = {}
        self._last_pressure_ms: dict[str, int] = {}
        """Condition → the time when the node was last under this pressure."""

    def look(
        self,
        left: AvailableResources,
        pods: Iterable[PodUsage],
        *,
        now_ms: int,
        after_cleaning: AvailableResources | None = None,
    ) -> Verdict:
        """Decide what to do, given the available resources.

        Args:
            left: signal → the available amount.
            pods: the running Pods with their usage; read only if the node runs short.
            now_ms: the time.
            after_cleaning: the amount that would be available without terminated containers and
                unused images; `left` by default.
        """
        self._update_pressure(left, now_ms)
        met = _sort_by_urgency(self._active_thresholds)
        if not met:
            return Verdict(self.conditions)
        worst = met[0]
        cleans_up = worst.resource in {"ephemeral-storage", "inodes"}
        if (
            cleans_up
            and after_cleaning is not None
            and not any(
                self._is_met(threshold, after_cleaning) for threshold in self.settings.thresholds
            )
        ):
            return Verdict(self.conditions, cleans_up)
        ranking = rank(pods, worst.resource)
        victim = next((usage for usage in ranking if _priority_of(usage.pod) < CRITICAL), None)
        eviction = None if victim is None else self._build_eviction(victim, worst, left)
        return Verdict(self.conditions, cleans_up, tuple(usage.pod for usage in ranking), eviction)

    def admits(self, pod: Pod) -> bool:
        """Return whether a Pod is admitted. Under memory pressure, BestEffort Pods are rejected;
        under any other pressure, all Pods are. Critical Pods are always admitted.
        """
        if not self.conditions or _priority_of(pod) >= CRITICAL:
            return True
        return self.conditions == ("MemoryPressure",) and qos_class(pod.spec) != "BestEffort"

    def _update_pressure(self, available: AvailableResources, now_ms: int) -> None:
        """Determine which thresholds are met, how long they have been met, and which conditions the
        node reports.
        """
        met = [
            threshold
            for threshold in self.settings.thresholds
            if self._is_met(threshold, available)
        ]
        met += [
            threshold
            for threshold in self._active_thresholds
            if threshold not in met and self._is_met(threshold, available, with_reclaim=True)
        ]
        self._met_since_ms = {
            threshold: self._met_since_ms.get(threshold, now_ms) for threshold in met
        }
        self._last_pressure_ms |= {CONDITIONS[threshold.resource]: now_ms for threshold in met}
        self.conditions = tuple(
            sorted(
                name
                for name, last_ms in self._last_pressure_ms.items()
                if now_ms - last_ms < self.settings.transition_ms
            )
        )
        self._active_thresholds = [
            threshold
            for threshold, since_ms in self._met_since_ms.items()
            if now_ms - since_ms >= threshold.grace_ms
        ]

    def _is_met(
        self, threshold: Threshold, amounts: AvailableResources, *, with_reclaim: bool = False
    ) -> bool:
        available = amounts.get(threshold.signal)
        return available is not None and threshold.is_met(
            available, self.capacity.get(threshold.signal), with_reclaim=with_reclaim
        )

    def _build_eviction(
        self, usage: PodUsage, threshold: Threshold, available: AvailableResources
    ) -> Eviction:
        return Eviction(
            usage.pod,
            self._grace_s(threshold, usage.pod),
            self._describe_eviction(threshold, available, usage),
        )

    def _grace_s(self, threshold: Threshold, pod: Pod) -> int:
        if threshold.is_hard:
            return HARD_GRACE_S
        return min(pod.spec.termination_grace_period_seconds, self.settings.max_grace_s)

    def _describe_eviction(
        self, threshold: Threshold, available: AvailableResources, evicted: PodUsage
    ) -> str:
        """Return the message for the Pod's status: the amount that was available, and the
        containers that use more than their request.
        """
        resource = threshold.resource
        minimum = threshold.quantity(self.capacity.get(threshold.signal))
        consumers = ""
        for container in (*evicted.pod.spec.containers, *evicted.pod.spec.init_containers):
            used = evicted.containers.get(container.name, {}).get(resource, ZERO)
            requested = container.resources.requests.get(resource, ZERO)
            if requested < used:
                consumers += CONSUMER.format(
                    container=container.name, used=used, requested=requested, resource=resource
                )
        return NODE_IS_LOW.format(
            resource=resource, least=minimum, left=available[threshold.signal], consumers=consumers
        )


def _sort_by_urgency(thresholds: Sequence[Threshold]) -> list[Threshold]:
    """Sort thresholds with memory first. If both the hard and the soft threshold for memory are
    met, the soft one comes first, as in the real kubelet.
    """
    memory = [threshold for threshold in thresholds if RESOURCES[threshold.signal] == "memory"]
    return [*reversed(memory), *(threshold for threshold in thresholds if threshold not in memory)]
