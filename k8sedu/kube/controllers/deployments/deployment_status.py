"""The status of a Deployment's rollout: numbers, and three conditions.

*Available*: enough Pods are available, whatever their version. *Progressing*: the rollout is making
progress or is complete; this becomes false after `progressDeadlineSeconds` without progress.
*ReplicaFailure*: Pods cannot be created. A timeout only changes the condition. Nothing is rolled
back, and the next Pod that becomes ready counts as progress again.

The controller detects progress by comparing the numbers with the previous ones: more new Pods,
fewer old ones, more ready, more available.

Source: kubernetes 1.35, pkg/controller/deployment/progress.go, sync.go (calculateStatus,
checkPausedConditions), util/deployment_util.go.
"""

from typing import Literal

from k8sedu.kube.api.objects.meta import Condition
from k8sedu.kube.api.objects.workloads import Deployment, DeploymentStatus
from k8sedu.kube.api.times import to_ms, to_text
from k8sedu.kube.controllers.deployments.replica_status import FAILURE
from k8sedu.kube.controllers.deployments.revisions import ReplicaSetHistory, size_of
from k8sedu.kube.controllers.deployments.rolling import bounds_for, desired_replicas_of

NEVER = 2**31 - 1
"""The value of `progressDeadlineSeconds` that disables the deadline."""
AVAILABLE = "Available"
PROGRESSING = "Progressing"

# The reasons of the condition Progressing.
COMPLETE = "NewReplicaSetAvailable"
TIMED_OUT = "ProgressDeadlineExceeded"
MOVED = "ReplicaSetUpdated"
PAUSED = "DeploymentPaused"
RESUMED = "DeploymentResumed"
CREATED = "NewReplicaSetCreated"
FOUND = "FoundNewReplicaSet"


def has_deadline(deployment: Deployment) -> bool:
    """Return whether the rollout has a progress deadline."""
    return deployment.spec.progress_deadline_seconds != NEVER


def condition_of(status: DeploymentStatus, type: str) -> Condition | None:  # noqa: A002 (the field's name)
    """Return the condition of that type, or None."""
    for condition in status.conditions:
        if condition.type == type:
            return condition
    return None


def set_deployment_condition(
    status: DeploymentStatus,
    type: str,  # noqa: A002 (the field's name)
    value: Literal["True", "False", "Unknown"],
    reason: str,
    message: str,
    *,
    now_ms: int,
    renew: bool = False,
) -> DeploymentStatus:
    """Return the status with a condition added or updated. If only the time would change, return
    the status unchanged, unless `renew` is set.
    """
    old_condition = condition_of(status, type)
    now = to_text(now_ms)
    if (
        old_condition is not None
        and (old_condition.status, old_condition.reason) == (value, reason)
        and not renew
    ):
        return status
    since = (
        old_condition.last_transition_time
        if old_condition is not None and old_condition.status == value
        else now
    )
    new_condition = Condition(
        type=type,
        status=value,
        reason=reason,
        message=message,
        last_update_time=now,
        last_transition_time=since,
    )
    others = [condition for condition in status.conditions if condition.type != type]
    return status.evolve(conditions=(*others, new_condition))


def remove_deployment_condition(status: DeploymentStatus, type: str) -> DeploymentStatus:  # noqa: A002 (the field's name)
    """Return the status without the condition of that type."""
    return status.evolve(
        conditions=tuple(condition for condition in status.conditions if condition.type != type)
    )


def update_paused_condition(deployment: Deployment, *, now_ms: int) -> Deployment:
    """Return the Deployment with a condition which says that its rollout was paused or resumed. A
    rollout that has timed out keeps its condition.
    """
    condition = condition_of(deployment.status, PROGRESSING)
    reason = condition.reason if condition is not None else ""
    is_up_to_date = deployment.spec.paused == (reason == PAUSED)
    if not has_deadline(deployment) or reason == TIMED_OUT or is_up_to_date:
        return deployment
    reason_and_message = (
        (PAUSED, "Deployment is paused")
        if deployment.spec.paused
        else (RESUMED, "Deployment is resumed")
    )
    return deployment.evolve(
        status=set_deployment_condition(
            deployment.status, PROGRESSING, "Unknown", *reason_and_message, now_ms=now_ms
        )
    )


def compute_deployment_status(
    deployment: Deployment, replica_sets: ReplicaSetHistory, *, now_ms: int
) -> DeploymentStatus:
    """Return the status with its Pod counts and the condition `Available`."""
    statuses = [replica_set.status for replica_set in replica_sets.all]
    old_status = deployment.status
    available = sum(set_status.available_replicas for set_status in statuses)
    total = sum(set_status.replicas for set_status in statuses)
    updated = replica_sets.new.status.replicas if replica_sets.new is not None else 0
    ready = sum(set_status.ready_replicas for set_status in statuses)
    unavailable = max(0, sum(map(size_of, replica_sets.all)) - available)
    terminating = _sum_if_all_reported([set_status.terminating_replicas for set_status in statuses])
    status = DeploymentStatus(
        observed_generation=deployment.metadata.generation,
        replicas=total,
        updated_replicas=updated,
        ready_replicas=ready,
        available_replicas=available,
        unavailable_replicas=unavailable,
        terminating_replicas=terminating,
        collision_count=old_status.collision_count,
        conditions=old_status.conditions,
    )
    if available >= desired_replicas_of(deployment) - bounds_for(deployment).unavailable:
        return set_deployment_condition(
            status,
            AVAILABLE,
            "True",
            "MinimumReplicasAvailable",
            "Deployment has minimum availability.",
            now_ms=now_ms,
        )
    message = "Deployment does not have minimum availability."
    return set_deployment_condition(
        status, AVAILABLE, "False", "MinimumReplicasUnavailable", message, now_ms=now_ms
    )


def _sum_if_all_reported(numbers: list[int | None]) -> int | None:
    """Return the sum, or None if a ReplicaSet has not reported its number."""
    reported = [number for number in numbers if number is not None]
    return sum(reported) if len(reported) == len(numbers) else None


def rollout_status(
    deployment: Deployment, replica_sets: ReplicaSetHistory, *, now_ms: int
) -> DeploymentStatus:
    """Return the status with the Pod counts and the progress of the rollout."""
    status = compute_deployment_status(deployment, replica_sets, now_ms=now_ms)
    status = (
        _update_progress_condition(deployment, replica_sets, status, now_ms)
        if has_deadline(deployment)
        else remove_deployment_condition(status, PROGRESSING)
    )
    sets = list(replica_sets.old)
    if replica_sets.new is not None:
        sets.insert(0, replica_sets.new)  # its failure is reported in preference to older ones
    failure = next(
        (
            condition
            for replica_set in sets
            for condition in replica_set.status.conditions
            if condition.type == FAILURE
        ),
        None,
    )
    if failure is None:
        return remove_deployment_condition(status, FAILURE)
    return set_deployment_condition(
        status, FAILURE, failure.status, failure.reason, failure.message, now_ms=now_ms
    )


def _update_progress_condition(
    deployment: Deployment, replica_sets: ReplicaSetHistory, status: DeploymentStatus, now_ms: int
) -> DeploymentStatus:
    condition = condition_of(deployment.status, PROGRESSING)
    if (
        condition is not None
        and condition.reason == COMPLETE
        and status.replicas == status.updated_replicas
    ):
        # The rollout is over and no new one has begun, so a Pod that fails now cannot time it out.
        return status
    subject = (
        f'ReplicaSet "{replica_sets.new.name}"'
        if replica_sets.new is not None
        else f'Deployment "{deployment.name}"'
    )
    if is_complete(deployment, status):
        return set_deployment_condition(
            status,
            PROGRESSING,
            "True",
            COMPLETE,
            f"{subject} has successfully progressed.",
            now_ms=now_ms,
        )
    if has_rollout_progressed(deployment.status, status):
        # Renewing the condition's time restarts the deadline.
        return set_deployment_condition(
            status,
            PROGRESSING,
            "True",
            MOVED,
            f"{subject} is progressing.",
            now_ms=now_ms,
            renew=True,
        )
    if (
        condition is not None
        and condition.reason not in {COMPLETE, TIMED_OUT}
        and deadline_ms(deployment, condition) < now_ms
    ):
        return set_deployment_condition(
            status,
            PROGRESSING,
            "False",
            TIMED_OUT,
            f"{subject} has timed out progressing.",
            now_ms=now_ms,
        )
    return status


def is_complete(deployment: Deployment, status: DeploymentStatus) -> bool:
    """Return whether all Pods are new and available, and no old ones are left."""
    numbers = {status.updated_replicas, status.replicas, status.available_replicas}
    return (
        numbers == {desired_replicas_of(deployment)}
        and status.observed_generation >= deployment.metadata.generation
    )


def has_rollout_progressed(before: DeploymentStatus, now: DeploymentStatus) -> bool:
    """Return whether the rollout has made progress."""
    return (
        now.updated_replicas > before.updated_replicas
        or now.replicas - now.updated_replicas < before.replicas - before.updated_replicas
        or now.ready_replicas > before.ready_replicas
        or now.available_replicas > before.available_replicas
    )


def deadline_ms(deployment: Deployment, progressing: Condition) -> int:
    """Return the time when the rollout times out if it makes no progress."""
    deadline_s = deployment.spec.progress_deadline_seconds
    return to_ms(progressing.last_update_time or "") + 1000 * deadline_s


def next_deadline_check_ms(deployment: Deployment, *, now_ms: int) -> int | None:
    """Return the number of milliseconds until the deadline must be checked, or None if the rollout
    is complete or has no deadline.
    """
    condition = condition_of(deployment.status, PROGRESSING)
    if (
        condition is None
        or not has_deadline(deployment)
        or condition.reason == TIMED_OUT
        or is_complete(deployment, deployment.status)
    ):
        return None
    # One more second ensures that the deadline has really passed by then.
    return max(0, deadline_ms(deployment, condition) - now_ms) + 1000
