"""The indexes of an Indexed Job: which ones have failed, and when the Job finishes before all of
them have succeeded.

With `backoffLimitPerIndex` each index has its own retries, so one that never succeeds cannot use up
those of the others. The number of failures is stored in annotations on the Pods, so it survives a
crash of the controller. The last failed Pod keeps its finalizer until a replacement with the new
number exists. Here that Pod is called `replaced`.

With `successPolicy` a Job can succeed when only some of its indexes have succeeded; its remaining
Pods are then terminated.

Source: kubernetes 1.35, pkg/controller/job/indexed_job_utils.go, success_policy.go; KEP-3850,
KEP-3998.
"""

from collections.abc import Iterable, Mapping, Sequence

from k8sedu.kube.api.objects.job_policies import SuccessPolicyRule
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.objects.workloads import Job
from k8sedu.kube.controllers.jobs.completion_indexes import (
    IndexRanges,
    index_of,
    parse_index_ranges,
)
from k8sedu.kube.controllers.jobs.failures import (
    Failures,
    apply_pod_failure_policy,
    ended_ms,
    wait_ms,
)

FAILURES = "batch.kubernetes.io/job-index-failure-count"
"""The Pod annotation that holds the number of earlier failures of its index."""
IGNORED = "batch.kubernetes.io/job-index-ignored-failure-count"
"""The Pod annotation that holds the number of earlier failures that the Pod failure policy
ignored.
"""


def has_per_index_limit(job: Job) -> bool:
    """Return whether each index has its own backoff limit."""
    return job.spec.backoff_limit_per_index is not None


def is_given_up(job: Job, failed: Pod) -> bool:
    """Return whether this failure was the last attempt for its index."""
    verdict = apply_pod_failure_policy(job.spec.pod_failure_policy, failed)
    if verdict.gives_up:
        return True
    limit = job.spec.backoff_limit_per_index or 0
    return verdict.counts and _read_count_annotation(failed, FAILURES) >= limit


def failures_of(job: Job, replaced: Pod | None) -> dict[str, str]:
    """Return the annotations of an index's next Pod, which hold the number of failures so far."""
    if replaced is None:
        return {FAILURES: "0"}
    failures = _read_count_annotation(replaced, FAILURES)
    ignored = _read_count_annotation(replaced, IGNORED)
    if apply_pod_failure_policy(job.spec.pod_failure_policy, replaced).counts:
        failures += 1
    else:
        ignored += 1
    return {FAILURES: str(failures)} | ({IGNORED: str(ignored)} if ignored else {})


def last_failed(job: Job, failed: Iterable[Pod], busy: Iterable[int]) -> dict[int, Pod]:
    """Return the last failed Pod of each index, except for the indexes in `busy`."""
    pods: dict[int, Pod] = {}
    excluded = set(busy)
    # Later attempts overwrite earlier ones.
    for pod in sorted(failed, key=lambda pod: (_count_earlier_attempts(pod), ended_ms(pod))):
        index = index_of(pod, job.spec.completions or 0)
        if index is not None and index not in excluded:
            pods[index] = pod
    return pods


def find_retryable_indexes(
    indexes: Sequence[int], replaced: Mapping[int, Pod], *, now_ms: int
) -> tuple[list[int], int]:
    """Return the indexes whose next attempt may start now. If there are none, also return the wait
    until the first attempt.
    """
    waits = {index: _wait_ms(replaced.get(index), now_ms) for index in indexes}
    retryable = [index for index, wait in waits.items() if not wait]
    if retryable:
        return retryable, 0
    return [], min(waits.values(), default=0)


def _wait_ms(replaced: Pod | None, now_ms: int) -> int:
    if replaced is None:
        return 0
    # The annotations do not include the Pod's own failure.
    failure_count = _count_earlier_attempts(replaced) + 1
    return wait_ms(Failures(failure_count, ended_ms(replaced)), now_ms=now_ms)


def _count_earlier_attempts(pod: Pod) -> int:
    return _read_count_annotation(pod, FAILURES) + _read_count_annotation(pod, IGNORED)


def _read_count_annotation(pod: Pod, name: str) -> int:
    text = pod.metadata.annotations.get(name, "")
    return int(text) if text.isdecimal() else 0


def is_met(rule: SuccessPolicyRule, completed: IndexRanges, completions: int) -> bool:
    """Return whether the Job satisfies a rule: all indexes listed in the rule have succeeded, or
    the required number of them.

    >>> [
    ...     is_met(
    ...         SuccessPolicyRule(succeeded_indexes="0,3-4", succeeded_count=2), (range(done),), 9
    ...     )
    ...     for done in (3, 4)
    ... ]
    [False, True]
    """
    if rule.succeeded_indexes is None:
        return rule.succeeded_count is not None and sum(map(len, completed)) >= rule.succeeded_count
    required_ranges = parse_index_ranges(rule.succeeded_indexes, completions)
    required = sum(map(len, required_ranges))
    if not required:
        return False
    succeeded = sum(
        _overlap_length(required_range, completed_range)
        for required_range in required_ranges
        for completed_range in completed
    )
    return succeeded == required or (
        rule.succeeded_count is not None and succeeded >= rule.succeeded_count
    )


def _overlap_length(first: range, second: range) -> int:
    return len(range(max(first.start, second.start), min(first.stop, second.stop)))
