"""The status of a ReplicaSet: how many Pods exist, how many are ready, and how many are available.

*Ready* is the Pod's current condition. *Available* means ready for `minReadySeconds` without a
break. A Pod that crashes soon after its start never becomes available, so a rollout stops before it
has replaced all old Pods.

Source: kubernetes 1.35, pkg/controller/replicaset/replica_set_utils.go (calculateStatus),
pkg/api/v1/pod/util.go (IsPodAvailable).
"""

from collections.abc import Mapping
from functools import lru_cache
from typing import Literal, NamedTuple

from k8sedu.kube.api.objects.meta import Condition
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.objects.workloads import ReplicaSet, ReplicaStatus, ReplicationController
from k8sedu.kube.api.times import to_ms, to_text
from k8sedu.kube.controllers.deployments.deletion_order import ready_since
from k8sedu.kube.controllers.runtime.ownership import FINISHED
from k8sedu.kube.controllers.services.pod_endpoints import is_ready

FAILURE = "ReplicaFailure"


class PodState(NamedTuple):
    """The properties of a Pod that count in the status of its ReplicaSet. Most Pods of a ReplicaSet
    have the same state.
    """

    stage: Literal["active", "terminating", "finished"]
    is_ready: bool
    labels: frozenset[tuple[str, str]]


def state_of(pod: Pod) -> PodState:
    """Return the state of a Pod.

    >>> state_of(Pod.of({"metadata": {"labels": {"app": "web"}}}))
    PodState(stage='active', is_ready=False, labels=frozenset({('app', 'web')}))
    """
    labels = frozenset(pod.metadata.labels.items())
    if pod.status.phase in FINISHED:
        return _shared_state("finished", is_ready(pod), labels)
    is_terminating = bool(pod.metadata.deletion_timestamp)
    return _shared_state("terminating" if is_terminating else "active", is_ready(pod), labels)


_shared_state = lru_cache(maxsize=1024)(PodState)
"""Equal states are the same object, which makes them fast to count."""


def available_in_ms(pod: Pod, min_ready_s: int, now_ms: int) -> int | None:
    """Return the number of milliseconds until a Pod is available: 0 if it already is, None if it is
    not ready.

    >>> ready = {"type": "Ready", "status": "True", "lastTransitionTime": "2026-01-01T00:00:02Z"}
    >>> available_in_ms(Pod.of({"status": {"conditions": [ready]}}), 10, now_ms=5_000)
    7000
    """
    if not is_ready(pod):
        return None
    if not min_ready_s:
        return 0
    since = ready_since(pod)
    return max(0, to_ms(since) + 1000 * min_ready_s - now_ms) if since else None


def replica_status(
    replica_set: ReplicaSet | ReplicationController,
    active: Mapping[PodState, int],
    *,
    available: int | None = None,
    terminating: int = 0,
    failure: str = "",
    now_ms: int,
) -> ReplicaStatus:
    """Compute the status of a ReplicaSet from the number of its Pods in each state; O(different
    states).

    >>> ready = PodState("active", is_ready=True, labels=frozenset())
    >>> replica_status(ReplicaSet(), {ready: 3}, now_ms=0).ready_replicas
    3

    Args:
        replica_set: the ReplicaSet.
        active: the number of its active Pods in each state.
        available: how many of them are available; None if all ready Pods are.
        terminating: the number of its terminating Pods.
        failure: why Pods could not be created or deleted.
        now_ms: the time.
    """
    labels: Mapping[str, str] = (
        replica_set.spec.template.metadata.labels if replica_set.spec.template else {}
    )
    replicas = sum(active.values())
    ready = sum(count for state, count in active.items() if state.is_ready)
    fully_labeled = sum(count for state, count in active.items() if labels.items() <= state.labels)
    status = ReplicaStatus(
        replicas=replicas,
        fully_labeled_replicas=fully_labeled,
        ready_replicas=ready,
        available_replicas=ready if available is None else available,
        observed_generation=replica_set.metadata.generation,
        conditions=_update_conditions(replica_set, replicas, failure, now_ms),
    )
    # a ReplicationController does not have this field
    return (
        status.evolve(terminating_replicas=terminating)
        if isinstance(replica_set, ReplicaSet)
        else status
    )


def _update_conditions(
    replica_set: ReplicaSet | ReplicationController, pod_count: int, failure: str, now_ms: int
) -> tuple[Condition, ...]:
    """Return the conditions. The first failure is reported until the ReplicaSet recovers."""
    others = tuple(
        condition for condition in replica_set.status.conditions if condition.type != FAILURE
    )
    if not failure:
        return others
    is_already_reported = len(others) < len(replica_set.status.conditions)
    if is_already_reported:
        return replica_set.status.conditions
    reason = "FailedCreate" if pod_count < (replica_set.spec.replicas or 0) else "FailedDelete"
    return (
        *others,
        Condition(
            type=FAILURE,
            status="True",
            reason=reason,
            message=failure,
            last_transition_time=to_text(now_ms),
        ),
    )
