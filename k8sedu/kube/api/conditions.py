"""Conditions: a list in an object's status, with one entry for each type.

A condition says whether something is true, *when* that last changed, and why. The transition time
changes only when the status does: a new reason for the same status keeps the old time. So a
controller can tell how long a Pod has been ready.

Source: kubernetes, staging/src/k8s.io/apimachinery/pkg/api/meta/conditions.go (SetStatusCondition),
pkg/api/v1/pod/util.go.
"""

from collections.abc import Sequence

from k8sedu.kube.api.objects.meta import Condition
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.times import to_text

TARGET = "DisruptionTarget"


def condition_of(conditions: Sequence[Condition], type: str) -> Condition | None:  # noqa: A002 (the field's name)
    """Return the condition of that type, or None."""
    for condition in conditions:
        if condition.type == type:
            return condition
    return None


def is_true(conditions: Sequence[Condition], type: str) -> bool:  # noqa: A002 (the field's name)
    """Return whether the status of the condition is `True`.

    >>> is_true([Condition(type="Ready", status="True")], "Ready"), is_true([], "Ready")
    (True, False)
    """
    condition = condition_of(conditions, type)
    return condition is not None and condition.status == "True"


def with_condition(conditions: Sequence[Condition], new: Condition) -> tuple[Condition, ...]:
    """Replace the condition of the same type. The transition time stays the same if the status
    does.

    >>> old = Condition(type="Ready", status="True", last_transition_time="2026-01-01T00:00:00Z")
    >>> with_condition(
    ...     [old], old.evolve(reason="Still", last_transition_time="2026-01-01T00:00:09Z")
    ... )[0].last_transition_time
    '2026-01-01T00:00:00Z'
    """
    old = condition_of(conditions, new.type)
    if old is None:
        return (*conditions, new)
    if old.status == new.status and old.last_transition_time:
        new = new.evolve(last_transition_time=old.last_transition_time)
    return tuple(new if condition is old else condition for condition in conditions)


def mark_disrupted(pod: Pod, reason: str, message: str, *, now_ms: int) -> Pod:
    """Return the Pod with the condition `DisruptionTarget`. It shows that the cluster terminates
    the Pod, so that a Job can ignore this failure. If the condition is already set, return the same
    Pod.

    >>> pod = mark_disrupted(Pod(), "PreemptionByScheduler", "preempted", now_ms=0)
    >>> (
    ...     pod.status.conditions[0].type,
    ...     mark_disrupted(pod, "PreemptionByScheduler", "preempted", now_ms=9_000) is pod,
    ... )
    ('DisruptionTarget', True)
    """
    conditions = pod.status.conditions
    old = condition_of(conditions, TARGET)
    if old is not None and (old.status, old.reason, old.message) == ("True", reason, message):
        return pod
    new = Condition(
        type=TARGET,
        status="True",
        reason=reason,
        message=message,
        observed_generation=pod.metadata.generation,
        last_transition_time=to_text(now_ms),
    )
    return pod.evolve(status=pod.status.evolve(conditions=with_condition(conditions, new)))


def mark_unready(pod: Pod, *, now_ms: int) -> Pod:
    """Return the Pod marked as not ready, because its node is unreachable. If it was not ready
    before, return the same Pod.

    >>> pod = Pod.of(
    ...     {"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}}
    ... )
    >>> (
    ...     mark_unready(pod, now_ms=0).status.conditions[0].status,
    ...     mark_unready(Pod(), now_ms=0) == Pod(),
    ... )
    ('False', True)
    """
    ready = condition_of(pod.status.conditions, "Ready")
    if ready is None or ready.status == "False":
        return pod
    conditions = with_condition(
        pod.status.conditions, ready.evolve(status="False", last_transition_time=to_text(now_ms))
    )
    return pod.evolve(status=pod.status.evolve(conditions=conditions))
