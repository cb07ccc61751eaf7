"""Failed Pods of a Job: whether a failure counts, whether it fails the whole Job, and when the next
Pod is created.

After a failure, the next Pod is created after 10 s, then after 20 s, 40 s, … up to ten minutes. A
success resets the wait. With a Pod failure policy, you can ignore some failures, such as those of
preempted Pods, and fail the Job at once if a retry would not help.

Source: kubernetes 1.35, pkg/controller/job/backoff_utils.go, pod_failure_policy.go;
`pastBackoffLimitOnFailure` in job_controller.go.
"""

from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from k8sedu.kube.api.conditions import condition_of
from k8sedu.kube.api.objects.job_policies import OnExitCodes, PodFailurePolicy, PodFailurePolicyRule
from k8sedu.kube.api.objects.pod import ContainerStatus, Pod
from k8sedu.kube.api.objects.workloads import Job
from k8sedu.kube.api.times import to_ms

FIRST_MS = 10_000
LONGEST_MS = 600_000
"""The first and the longest wait before a failed Pod is replaced."""


class Failures(NamedTuple):
    """The number of failed Pods since the last success, and the time of the last failure."""

    number: int = 0
    last_ms: int = 0


def update_failure_streak(
    before: Failures, succeeded: Sequence[Pod], failed: Sequence[Pod]
) -> Failures:
    """Return the failures updated with newly finished Pods."""
    failure_times = sorted(map(ended_ms, failed))
    if succeeded:
        # Only the failures after the last success count.
        success_ms = max(map(ended_ms, succeeded))
        before = Failures()
        failure_times = [failed_ms for failed_ms in failure_times if failed_ms > success_ms]
    return (
        Failures(before.number + len(failure_times), failure_times[-1]) if failure_times else before
    )


def wait_ms(failures: Failures, *, now_ms: int) -> int:
    """Return the number of milliseconds until a new Pod may be created.

    >>> [wait_ms(Failures(number, last_ms=0), now_ms=0) for number in (0, 1, 2, 3, 7, 8)]
    [0, 10000, 20000, 40000, 600000, 600000]
    """
    if not failures.number:
        return 0
    doublings = min(failures.number - 1, 10)  # more would exceed the longest delay anyway
    delay_ms = min(FIRST_MS << doublings, LONGEST_MS)
    return max(0, failures.last_ms + delay_ms - now_ms)


def ended_ms(pod: Pod) -> int:
    """Return the time when a Pod finished, which is when its last container terminated. If that is
    unknown, return the time when the Pod became unready, was deleted, or was created.
    """
    sidecars = {
        container.name
        for container in pod.spec.init_containers
        if container.restart_policy == "Always"
    }
    statuses = (
        *pod.status.container_statuses,
        *(status for status in pod.status.init_container_statuses if status.name in sidecars),
    )
    finish_times = [
        status.state.terminated.finished_at if status.state.terminated is not None else None
        for status in statuses
    ]
    if finish_times and all(finish_times):
        return max(to_ms(finish_time) for finish_time in finish_times if finish_time)
    ready = condition_of(pod.status.conditions, "Ready")
    meta = pod.metadata
    if ready is not None and ready.status == "False" and ready.last_transition_time:
        return to_ms(ready.last_transition_time)
    if meta.deletion_timestamp:
        # This timestamp marks the end of the grace period, not the request to delete.
        return to_ms(meta.deletion_timestamp) - 1000 * (meta.deletion_grace_period_seconds or 0)
    return to_ms(meta.creation_timestamp) if meta.creation_timestamp else 0


def has_restarted_too_often(job: Job, pods: Iterable[Pod]) -> bool:
    """Return whether a Job with `restartPolicy: OnFailure` has used up its retries. The kubelet
    restarts the Job's containers in the same Pod, and each restart counts as a retry.
    """
    if job.spec.template.spec.restart_policy != "OnFailure":
        return False
    running = [pod.status for pod in pods if pod.status.phase in {"Running", "Pending"}]
    restarts = sum(
        container_status.restart_count
        for status in running
        for container_status in (*status.init_container_statuses, *status.container_statuses)
    )
    # Even with a limit of 0, the Job fails only once there has been a restart.
    return restarts >= max(1, backoff_limit(job))


def backoff_limit(job: Job) -> int:
    """Return the number of retries before a Job fails."""
    return job.spec.backoff_limit


# -- Pod failure policy ----------------------------------------------------------------------------


class PodFailurePolicyResult(NamedTuple):
    """The result of a Pod failure policy for one Pod."""

    counts: bool = True
    """Whether the failure counts toward the backoff limit."""
    message: str = ""
    """Why the whole Job fails, or an empty string."""
    gives_up: bool = False
    """Whether the index fails without further attempts."""


def apply_pod_failure_policy(policy: PodFailurePolicy | None, pod: Pod) -> PodFailurePolicyResult:
    """Return the result of the first matching rule. If none matches, the failure counts."""
    for index, rule in enumerate(policy.rules if policy is not None else ()):
        if match := _describe_rule_match(rule, pod):
            message = (
                f"{match} matching FailJob rule at index {index}"
                if rule.action == "FailJob"
                else ""
            )
            return PodFailurePolicyResult(
                counts=rule.action != "Ignore", message=message, gives_up=rule.action == "FailIndex"
            )
    return PodFailurePolicyResult()


def _describe_rule_match(rule: PodFailurePolicyRule, pod: Pod) -> str:
    """Return a message that says how the Pod matches a rule, or an empty string."""
    if rule.on_exit_codes is not None:
        for container, code in _match_exit_codes(pod, rule.on_exit_codes):
            return (
                f"Container {container} for pod {pod.namespace}/{pod.name} failed with exit code"
                f" {code}"
            )
        return ""
    patterns = {(pattern.type, pattern.status) for pattern in rule.on_pod_conditions}
    condition_type = next(
        (
            condition.type
            for condition in pod.status.conditions
            if (condition.type, condition.status) in patterns
        ),
        "",
    )
    return (
        f"Pod {pod.namespace}/{pod.name} has condition {condition_type}" if condition_type else ""
    )


def _match_exit_codes(pod: Pod, requirement: OnExitCodes) -> Iterator[tuple[str, int]]:
    """Yield each container that failed with a matching exit code, and the code."""
    statuses: tuple[ContainerStatus, ...] = (
        *pod.status.container_statuses,
        *pod.status.init_container_statuses,
    )
    for status in statuses:
        code = status.state.terminated.exit_code if status.state.terminated is not None else 0
        # Exit code 0 never matches. The operator is In or NotIn.
        if (
            code
            and requirement.container_name in {None, status.name}
            and (code in requirement.values) == (requirement.operator == "In")
        ):
            yield status.name, code
