"""The order in which surplus Pods are deleted: the least useful ones go first.

The first difference decides. Unscheduled Pods go first, then Pending ones, then those that are not
ready: they serve no requests. Next come Pods with the lowest
`controller.kubernetes.io/pod-deletion-cost`, then those on the nodes with the most replicas, so
that the remaining Pods stay spread out. Finally, younger Pods go before older ones, since an old
Pod has proved stable and its caches are warm.

Ages are compared on a logarithmic scale: Pods that are one to two hours old count as equally old,
and so do Pods of two to four hours. With exact ages the youngest Pods would always go first, and
after a rollout they may all be on one node. Pods with the same rough age are sorted by UID, which
is random.

Source: kubernetes 1.35, pkg/controller/controller_utils.go (ActivePodsWithRanks,
logarithmicRankDiff).
"""

from collections import Counter
from collections.abc import Iterable, Sequence
from functools import cmp_to_key

from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.times import to_ms
from k8sedu.kube.controllers.services.pod_endpoints import is_ready
from k8sedu.kube.validation.pod_rules import DELETION_COST

PHASES = {"Pending": 0, "": 1, "Unknown": 1}
"""Phase → its rank; Pods with a lower rank are deleted first. All other phases have rank 2."""


def sort_for_deletion(
    pods: Sequence[Pod], *, siblings: Iterable[Pod] = (), now_ms: int = 0
) -> list[Pod]:
    """Return the Pods in the order in which they are deleted.

    Args:
        pods: the Pods to sort, the oldest first; if nothing else decides, the newest is deleted
            first.
        siblings: the Pods of all ReplicaSets with the same owner; they are counted per node.
        now_ms: the time.
    """
    pods_per_node = Counter(pod.spec.node_name for pod in siblings)

    def compare(first: Pod, second: Pod) -> int:
        order = _compare_keys(
            _rank_usefulness(first, pods_per_node), _rank_usefulness(second, pods_per_node)
        )
        return order or _compare_ages(first, second, now_ms)

    newest_first = [*reversed(pods)]
    return sorted(newest_first, key=cmp_to_key(compare))


def deletion_cost(pod: Pod) -> int:
    """Return the value of the Pod's deletion cost annotation, or 0 if it has none.

    >>> deletion_cost(
    ...     Pod.of(
    ...         {"metadata": {"annotations": {"controller.kubernetes.io/pod-deletion-cost": "-5"}}}
    ...     )
    ... )
    -5
    """
    return int(pod.metadata.annotations.get(DELETION_COST) or 0)


def ready_since(pod: Pod) -> str:
    """Return the time when a Pod became ready, or "" if it is not ready or the time is unknown."""
    conditions = (
        condition
        for condition in pod.status.conditions
        if condition.type == "Ready" and condition.status == "True"
    )
    return next((condition.last_transition_time or "" for condition in conditions), "")


def _rank_usefulness(pod: Pod, pods_per_node: Counter[str]) -> tuple[int, ...]:
    return (
        bool(pod.spec.node_name),
        PHASES.get(pod.status.phase, 2),
        is_ready(pod),
        deletion_cost(pod),
        -pods_per_node[pod.spec.node_name],
    )


def _compare_ages(first: Pod, second: Pod, now_ms: int) -> int:
    """Return a negative number if the first Pod is deleted first: it has been ready for a shorter
    time, has restarted more often, or was created later.
    """
    if is_ready(first) and ready_since(first) != ready_since(second):
        order = _compare_timestamps(ready_since(first), ready_since(second), now_ms)
        return order or _compare_keys(first.metadata.uid, second.metadata.uid)
    if _max_restart_counts(first) != _max_restart_counts(second):
        return _compare_keys(_max_restart_counts(second), _max_restart_counts(first))
    first_created = str(first.metadata.creation_timestamp or "")
    second_created = str(second.metadata.creation_timestamp or "")
    if first_created == second_created:
        return 0
    return _compare_timestamps(first_created, second_created, now_ms) or _compare_keys(
        first.metadata.uid, second.metadata.uid
    )


def _compare_timestamps(first: str, second: str, now_ms: int) -> int:
    """Return a negative number if the first timestamp is missing or much more recent."""
    if not first or not second:
        return -1 if not first else 1
    return _compare_keys(_rough_age(now_ms - to_ms(first)), _rough_age(now_ms - to_ms(second)))


def _rough_age(age_ms: int) -> int:
    """Return the age on the logarithmic scale: its power of two, in nanoseconds as in Go."""
    return (age_ms * 1_000_000).bit_length() if age_ms > 0 else 0


def _max_restart_counts(pod: Pod) -> tuple[int, int]:
    """Return the highest restart count of the containers, and that of the sidecars."""
    sidecars = {
        container.name
        for container in pod.spec.init_containers
        if container.restart_policy == "Always"
    }
    container_restarts = [status.restart_count for status in pod.status.container_statuses]
    sidecar_restarts = [
        status.restart_count
        for status in pod.status.init_container_statuses
        if status.name in sidecars
    ]
    return max(container_restarts, default=0), max(sidecar_restarts, default=0)


def _compare_keys(first: tuple[int, ...] | int | str, second: tuple[int, ...] | int | str) -> int:
    if first == second:
        return 0
    return -1 if first < second else 1  # type: ignore[operator]  # both have the same type
