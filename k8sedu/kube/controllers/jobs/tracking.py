"""How a Job counts each Pod exactly once, although Pods disappear and controllers crash.

The status cannot be computed from the existing Pods, because you may have deleted some that
succeeded. And if the controller simply added one for each finished Pod, it would count a Pod twice
when it crashes before it has recorded which Pods it counted. So a Job's Pods carry a finalizer, and
counting takes three steps:

1. The UID of a finished Pod is added to `uncountedTerminatedPods`.
2. Its finalizer is removed; from now on it can be deleted.
3. One write removes the UID from the list and increases the number.

After a crash, the list shows which Pods still have to be counted. The Job finishes only when the
list is empty and no Pod is running.

Source: kubernetes 1.35, pkg/controller/job/job_controller.go (trackJobStatusAndRemoveFinalizers,
enactJobFinished); KEP-2307.
"""

from collections.abc import Collection, Sequence
from typing import Literal, NamedTuple

from k8sedu.kube.api.conditions import condition_of
from k8sedu.kube.api.objects.job_policies import UncountedTerminatedPods
from k8sedu.kube.api.objects.meta import Condition
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.objects.workloads import Job, JobStatus
from k8sedu.kube.api.times import to_text
from k8sedu.kube.controllers.jobs.failures import apply_pod_failure_policy
from k8sedu.kube.controllers.jobs.plan import (
    COMPLETE,
    FAILED,
    FAILING,
    SUCCESS_CRITERIA_MET,
    JobFinishReason,
    has_failed,
    has_valid_index,
    uncounted_pods_of,
)

MAX_UNCOUNTED_PODS = 500


class FinishedPodListing(NamedTuple):
    """The result of the first step, which lists finished Pods as not yet counted."""

    status: JobStatus
    released: tuple[Pod, ...]
    """Pods whose finalizer can be removed."""
    is_all: bool = True
    """Whether the list had room for all Pods."""


def list_finished_pods(
    job: Job, tracked: Sequence[Pod], finish_reason: JobFinishReason | None
) -> FinishedPodListing:
    """Add finished Pods to the list. When a Job fails, its remaining Pods count as failed."""
    already_listed = uncounted_pods_of(job)
    succeeded = list(already_listed.succeeded)
    failed = list(already_listed.failed)
    released = list[Pod]()
    is_job_failing = finish_reason is not None and not finish_reason.is_success
    for pod in tracked:
        uid = pod.metadata.uid
        is_failed = has_failed(pod, job)
        if not (
            is_failed
            or pod.status.phase == "Succeeded"
            or finish_reason is not None
            or job.metadata.deletion_timestamp
        ):
            continue
        if len(succeeded) + len(failed) >= MAX_UNCOUNTED_PODS:
            return FinishedPodListing(
                _set_uncounted_pods(job.status, succeeded, failed), tuple(released), is_all=False
            )
        released.append(pod)
        if uid in failed:
            continue
        if pod.status.phase == "Succeeded":
            # An Indexed Job counts its successes by index instead.
            if job.spec.completion_mode != "Indexed" and uid not in succeeded:
                succeeded.append(uid)
        elif (is_failed or is_job_failing) and _does_failure_count(pod, job):
            failed.append(uid)
    return FinishedPodListing(_set_uncounted_pods(job.status, succeeded, failed), tuple(released))


def _does_failure_count(pod: Pod, job: Job) -> bool:
    return (
        has_valid_index(pod, job)
        and apply_pod_failure_policy(job.spec.pod_failure_policy, pod).counts
    )


def count_released_pods(status: JobStatus, tracked: Collection[str]) -> JobStatus:
    """Carry out the third step: count the listed Pods that no longer have the finalizer.

    >>> status = JobStatus(
    ...     failed=1, uncounted_terminated_pods=UncountedTerminatedPods(failed=("a", "b"))
    ... )
    >>> count_released_pods(status, {"b"})
    JobStatus(failed=2, uncounted_terminated_pods=UncountedTerminatedPods(failed=('b',)))
    """
    awaiting_count = status.uncounted_terminated_pods or UncountedTerminatedPods()
    succeeded = [uid for uid in awaiting_count.succeeded if uid in tracked]
    failed = [uid for uid in awaiting_count.failed if uid in tracked]
    return set_job_counts(
        _set_uncounted_pods(status, succeeded, failed),
        succeeded=status.succeeded + len(awaiting_count.succeeded) - len(succeeded),
        failed=status.failed + len(awaiting_count.failed) - len(failed),
    )


def _set_uncounted_pods(
    status: JobStatus, succeeded: Sequence[str], failed: Sequence[str]
) -> JobStatus:
    fields = {
        name: tuple(uids) for name, uids in (("succeeded", succeeded), ("failed", failed)) if uids
    }
    return status.evolve(uncounted_terminated_pods=UncountedTerminatedPods(**fields))


def set_job_counts(status: JobStatus, **numbers: int) -> JobStatus:
    """Return the status with these numbers. Fields that are 0 are omitted."""
    nonzero = {name: number for name, number in numbers.items() if number}
    return status.evolve(**nonzero).without(*(numbers.keys() - nonzero.keys()))


def set_job_condition(
    status: JobStatus,
    type: str,  # noqa: A002 (the field's name)
    value: Literal["True", "False"],
    reason: str,
    message: str,
    *,
    now_ms: int,
) -> JobStatus:
    """Return the status with a condition added or updated. The status does not change if it already
    has this condition, or if the condition would be false and did not exist before.
    """
    old = condition_of(status.conditions, type)
    now = to_text(now_ms)
    if old is None:
        if value == "False":
            return status
    elif (old.status, old.reason, old.message) == (value, reason, message):
        return status
    new_condition = Condition(
        type=type,
        status=value,
        last_probe_time=now,
        last_transition_time=now,
        reason=reason,
        message=message,
    )
    if old is None:
        return status.evolve(conditions=(*status.conditions, new_condition))
    return status.evolve(
        conditions=tuple(
            new_condition if condition is old else condition for condition in status.conditions
        )
    )


def mark_job_finishing(
    status: JobStatus, finish_reason: JobFinishReason, *, now_ms: int
) -> JobStatus:
    """Return the status of a Job that finishes when its last Pods have terminated."""
    return set_job_condition(
        status,
        SUCCESS_CRITERIA_MET if finish_reason.is_success else FAILING,
        "True",
        finish_reason.reason,
        finish_reason.message,
        now_ms=now_ms,
    )


def mark_job_finished(
    status: JobStatus, finish_reason: JobFinishReason, *, now_ms: int
) -> JobStatus:
    """Return the status of a finished Job."""
    status = set_job_condition(
        status,
        COMPLETE if finish_reason.is_success else FAILED,
        "True",
        finish_reason.reason,
        finish_reason.message,
        now_ms=now_ms,
    )
    return status.evolve(completion_time=to_text(now_ms)) if finish_reason.is_success else status
