"""The next steps of a Job: how many Pods should run, which are surplus, and whether the Job is
finished.

Every decision depends only on the Job and its current Pods. `count_pods` counts the Pods, `plan`
returns those to create or delete, and `find_finish_reason` returns why the Job finishes.

Source: kubernetes 1.35, pkg/controller/job/job_controller.go (syncJob, manageJob,
activePodsForRemoval), indexed_job_utils.go.
"""

from collections.abc import Iterable, Mapping, Sequence
from itertools import islice
from typing import NamedTuple

from k8sedu.kube.api.conditions import condition_of
from k8sedu.kube.api.objects.job_policies import UncountedTerminatedPods
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.objects.workloads import Job
from k8sedu.kube.api.times import to_ms
from k8sedu.kube.controllers.deployments.deletion_order import sort_for_deletion
from k8sedu.kube.controllers.deployments.replicaset import MAX_PODS_PER_SYNC, is_active, is_leaving
from k8sedu.kube.controllers.jobs.completion_indexes import (
    IndexRanges,
    add_to_index_ranges,
    index_of,
    merge_index_ranges,
    parse_index_ranges,
    pending,
)
from k8sedu.kube.controllers.jobs.failures import (
    apply_pod_failure_policy,
    backoff_limit,
    has_restarted_too_often,
)
from k8sedu.kube.controllers.jobs.indexes import (
    has_per_index_limit,
    is_given_up,
    is_met,
    last_failed,
)

TRACKING = "batch.kubernetes.io/job-tracking"
"""The finalizer that keeps a Pod until it is counted in the Job's status."""
COMPLETE = "Complete"
FAILED = "Failed"
SUSPENDED = "Suspended"
SUCCESS_CRITERIA_MET = "SuccessCriteriaMet"
FAILING = "FailureTarget"
"""The conditions of a Job while its last Pods terminate, before it is complete or failed."""


class Count(NamedTuple):
    """The numbers of a Job's Pods, including those counted earlier."""

    active: tuple[Pod, ...] = ()
    succeeded: int = 0
    failed: int = 0
    terminating: int = 0
    """Pods that are being deleted but are still running."""
    completed: IndexRanges = ()
    """The completed indexes of an Indexed Job."""
    given_up: IndexRanges = ()
    """The indexes that have reached their backoff limit."""
    replaced: Mapping[int, Pod] = {}
    """Index → its last failed Pod, whose number of failures the replacement must take over.
    """


class Plan(NamedTuple):
    """Pods to create or delete."""

    missing: int = 0
    surplus: tuple[Pod, ...] = ()


class JobFinishReason(NamedTuple):
    """Why a Job finishes."""

    reason: str
    message: str
    is_success: bool = False


REACHED = JobFinishReason(
    "CompletionsReached", "Reached expected number of succeeded pods", is_success=True
)
TOO_OFTEN = JobFinishReason("BackoffLimitExceeded", "Job has reached the specified backoff limit")
TOO_LONG = JobFinishReason("DeadlineExceeded", "Job was active longer than specified deadline")


def is_finished(job: Job) -> bool:
    """Return whether the Job is complete or failed."""
    return any(
        condition.type in {COMPLETE, FAILED} and condition.status == "True"
        for condition in job.status.conditions
    )


def replaces_after_termination(job: Job) -> bool:
    """Return whether a replacement is created only after the old Pod has terminated, so that two
    Pods never work on the same index.
    """
    return job.spec.pod_replacement_policy == "Failed" or job.spec.pod_failure_policy is not None


def has_failed(pod: Pod, job: Job) -> bool:
    """Return whether a Pod counts as failed. A Pod that is being deleted does, unless replacements
    wait until it has terminated.
    """
    is_lost = bool(pod.metadata.deletion_timestamp) and pod.status.phase != "Succeeded"
    return pod.status.phase == "Failed" or (is_lost and not replaces_after_termination(job))


def has_valid_index(pod: Pod, job: Job) -> bool:
    """Return whether the Pod's index belongs to the Job."""
    return (
        job.spec.completion_mode != "Indexed"
        or index_of(pod, job.spec.completions or 0) is not None
    )


def uncounted_pods_of(job: Job) -> UncountedTerminatedPods:
    """Return the UIDs of finished Pods that the status does not count yet."""
    return job.status.uncounted_terminated_pods or UncountedTerminatedPods()


def find_newly_finished_pods(job: Job, tracked: Iterable[Pod]) -> tuple[list[Pod], list[Pod]]:
    """Return the Pods that have succeeded, and those that have failed, since the last status
    update.
    """
    already_listed = uncounted_pods_of(job)
    pods = [pod for pod in tracked if has_valid_index(pod, job)]
    succeeded = [
        pod
        for pod in pods
        if pod.status.phase == "Succeeded" and pod.metadata.uid not in already_listed.succeeded
    ]
    failed = [
        pod
        for pod in pods
        if has_failed(pod, job) and pod.metadata.uid not in already_listed.failed
    ]
    return succeeded, failed


def count_pods(job: Job, pods: Sequence[Pod], tracked: Sequence[Pod]) -> Count:
    """Count a Job's Pods.

    Args:
        job: the Job.
        pods: all existing Pods of the Job.
        tracked: the Pods that the status does not count yet.
    """
    awaiting_count = uncounted_pods_of(job)
    succeeded, failed = find_newly_finished_pods(job, tracked)
    failures = sum(
        apply_pod_failure_policy(job.spec.pod_failure_policy, pod).counts for pod in failed
    )
    # A finished Pod is either counted in the status, listed there to be counted, or new.
    total_succeeded = job.status.succeeded + len(awaiting_count.succeeded) + len(succeeded)
    total_failed = job.status.failed + len(awaiting_count.failed) + failures
    count = Count(
        active=tuple(filter(is_active, pods)),
        succeeded=total_succeeded,
        failed=total_failed,
        terminating=sum(map(is_leaving, pods)),
    )
    if job.spec.completion_mode != "Indexed":
        return count
    completions = job.spec.completions or 0
    completed = add_to_index_ranges(
        parse_index_ranges(job.status.completed_indexes, completions),
        _collect_indexes(succeeded, completions),
    )
    # An index counts once, even if several of its Pods have succeeded.
    count = count._replace(completed=completed, succeeded=sum(map(len, completed)))
    return _add_index_failures(job, count, failed) if has_per_index_limit(job) else count


def _add_index_failures(job: Job, count: Count, failed: Sequence[Pod]) -> Count:
    """Return the count with the failed indexes and the Pods to replace added."""
    completions = job.spec.completions or 0
    newly_given_up = _collect_indexes((pod for pod in failed if is_given_up(job, pod)), completions)
    given_up = add_to_index_ranges(
        parse_index_ranges(job.status.failed_indexes or "", completions), newly_given_up
    )
    finished = {index for run in (*count.completed, *given_up) for index in run}
    busy = finished | _collect_indexes(count.active, completions)
    return count._replace(given_up=given_up, replaced=last_failed(job, failed, busy))


def desired_active_pods(job: Job, count: Count) -> int:
    """Return how many of the Job's Pods should run at the same time.

    >>> job = Job.of({"spec": {"completions": 5, "parallelism": 3}})
    >>> [desired_active_pods(job, Count(succeeded=done)) for done in (0, 3, 5)]
    [3, 2, 0]
    """
    parallelism = job.spec.parallelism
    if job.spec.completions is None:
        # A work queue: after the first success, running Pods may finish, but none are created.
        return len(count.active) if count.succeeded else parallelism
    return max(0, min(parallelism, job.spec.completions - count.succeeded))


def plan(job: Job, count: Count, *, now_ms: int = 0) -> Plan:
    """Return the Pods to create or to delete. A plan never does both, since deleting Pods may make
    new ones unnecessary.
    """
    if job.spec.suspend:
        return Plan(surplus=count.active)
    desired = desired_active_pods(job, count)
    if surplus := _find_surplus_pods(job, count.active, len(count.active) - desired, now_ms):
        return Plan(surplus=surplus[:MAX_PODS_PER_SYNC])
    replaced_later = count.terminating if replaces_after_termination(job) else 0
    return Plan(
        missing=min(MAX_PODS_PER_SYNC, max(0, desired - len(count.active) - replaced_later))
    )


def next_indexes(job: Job, count: Count, pods: Iterable[Pod], number: int) -> list[int]:
    """Return the indexes for the next Pods: the lowest ones that are not completed, failed or in
    progress.
    """
    completions = job.spec.completions or 0
    busy = list(count.active)
    if replaces_after_termination(job):
        busy.extend(filter(is_leaving, pods))
    finished = merge_index_ranges((*count.completed, *count.given_up))
    taken = add_to_index_ranges(finished, _collect_indexes(busy, completions))
    return list(islice(pending(taken, completions), number))


def _collect_indexes(pods: Iterable[Pod], completions: int) -> set[int]:
    return {index for pod in pods if (index := index_of(pod, completions)) is not None}


def _find_surplus_pods(job: Job, pods: Sequence[Pod], excess: int, now_ms: int) -> tuple[Pod, ...]:
    """Return the Pods to delete: first those with a missing, invalid or duplicate index, then the
    least useful ones.
    """
    redundant = (
        _find_redundant_pods(job, pods, now_ms) if job.spec.completion_mode == "Indexed" else []
    )
    others = [pod for pod in pods if pod not in redundant] if excess > len(redundant) else []
    return (
        *redundant,
        *sort_for_deletion(others, now_ms=now_ms)[: max(0, excess - len(redundant))],
    )


def _find_redundant_pods(job: Job, pods: Sequence[Pod], now_ms: int) -> list[Pod]:
    """Return the Pods without a valid index, and all but the most useful Pod of each index."""
    groups: dict[int | None, list[Pod]] = {}
    for pod in pods:
        groups.setdefault(index_of(pod, job.spec.completions or 0), []).append(pod)
    redundant: list[Pod] = []
    for index, group in groups.items():
        if index is None:
            redundant += group
        elif len(group) > 1:
            redundant += sort_for_deletion(group, now_ms=now_ms)[:-1]
    return redundant


# -- how a Job finishes ----------------------------------------------------------------------------


def find_finish_reason(
    job: Job, count: Count, pods: Sequence[Pod], *, now_ms: int
) -> JobFinishReason | None:
    """Return why the Job stops creating Pods, including a reason recorded earlier, or None."""
    for type_ in (SUCCESS_CRITERIA_MET, FAILING):
        condition = condition_of(job.status.conditions, type_)
        if condition is not None and condition.status == "True":
            return JobFinishReason(
                condition.reason, condition.message, is_success=type_ == SUCCESS_CRITERIA_MET
            )
    verdicts = (
        apply_pod_failure_policy(job.spec.pod_failure_policy, pod)
        for pod in pods
        if job.spec.pod_failure_policy and has_failed(pod, job)
    )
    # Only a rule with the action FailJob produces a message.
    if message := next((verdict.message for verdict in verdicts if verdict.message), ""):
        return JobFinishReason("PodFailurePolicy", message)
    if count.failed > backoff_limit(job) or has_restarted_too_often(job, pods):
        return TOO_OFTEN
    expires_ms = deadline_ms(job)
    if expires_ms is not None and expires_ms <= now_ms:
        return TOO_LONG
    return (
        _find_indexed_finish_reason(job, count) if job.spec.completion_mode == "Indexed" else None
    )


def _find_indexed_finish_reason(job: Job, count: Count) -> JobFinishReason | None:
    """Return why an Indexed Job finishes: too many indexes have failed, all others are completed,
    or the success policy is met.
    """
    failed_count = sum(map(len, count.given_up))
    max_failed = job.spec.max_failed_indexes
    if max_failed is not None and failed_count > max_failed:
        return JobFinishReason(
            "MaxFailedIndexesExceeded",
            "Job has exceeded the specified maximal number of failed indexes",
        )
    if failed_count and failed_count + count.succeeded >= (job.spec.completions or 0):
        return JobFinishReason("FailedIndexes", "Job has failed indexes")
    if job.spec.success_policy is None or not count.completed:
        return None
    for rule_index, rule in enumerate(job.spec.success_policy.rules):
        if is_met(rule, count.completed, job.spec.completions or 0):
            return JobFinishReason(
                "SuccessPolicy", f"Matched rules at index {rule_index}", is_success=True
            )
    return None


def deadline_ms(job: Job) -> int | None:
    """Return the Job's deadline, or None if it has none or is suspended.

    A resumed Job gets a new start time, but the deadline is checked first: a Job that is resumed
    after its old deadline fails at once.
    """
    if (
        job.spec.active_deadline_seconds is None
        or job.status.start_time is None
        or job.spec.suspend
    ):
        return None
    return to_ms(job.status.start_time) + 1000 * job.spec.active_deadline_seconds


def is_complete(job: Job, count: Count, active: int) -> bool:
    """Return whether enough Pods have succeeded and none are still running."""
    required = 1 if job.spec.completions is None else job.spec.completions
    return not active and count.succeeded >= required
