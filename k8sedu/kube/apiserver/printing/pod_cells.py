"""The column STATUS of `kubectl get pods`, and why it is not the phase.

A Pod has five phases, and `CrashLoopBackOff` is not one of them. The column STATUS shows the most
useful information: why a container is waiting or has terminated, the progress of the init
containers, or that the Pod is being deleted. It shows the phase only if none of these apply.

Source: kubernetes 1.35, pkg/printers/internalversion/printers.go (printPod).
"""

from collections.abc import Sequence
from typing import NamedTuple

from k8sedu.kube.api.conditions import is_true
from k8sedu.kube.api.memoize import memoized
from k8sedu.kube.api.objects.pod import ContainerStatus, Pod, StateTerminated
from k8sedu.kube.api.times import age, to_ms


class PodCells(NamedTuple):
    """The cells of a Pod's row in `kubectl get pods`."""

    ready: str
    status: str
    restarts: str


def pod_cells(pod: Pod, now_ms: int) -> PodCells:
    """Return the cells of a Pod's row at the time `now_ms`.

    >>> waiting = {
    ...     "name": "c",
    ...     "restartCount": 3,
    ...     "state": {"waiting": {"reason": "CrashLoopBackOff"}},
    ... }
    >>> pod = {
    ...     "spec": {"containers": [{"name": "c"}]},
    ...     "status": {"phase": "Running", "containerStatuses": [waiting]},
    ... }
    >>> pod_cells(Pod.of(pod), 0)
    PodCells(ready='0/1', status='CrashLoopBackOff', restarts='3')
    """
    ready, status, containers = _summarize_pod(pod)
    return PodCells(ready, status, _format_restarts(containers, now_ms))


@memoized
def _summarize_pod(pod: Pod) -> tuple[str, str, tuple[ContainerStatus, ...]]:
    """Return the cells that do not depend on the time: the number of ready containers, the status,
    and the containers whose restarts count.
    """
    status = pod.status
    init_progress = _describe_init_progress(pod)
    # A sidecar that restarts later looks unfinished, but the condition remains true.
    is_initialized = not init_progress or is_true(status.conditions, "Initialized")
    sidecars = [
        container_status
        for container_status in status.init_container_statuses
        if is_sidecar(pod, container_status)
    ]
    long_running = (*sidecars, *status.container_statuses) if is_initialized else tuple(sidecars)
    ready = sum(container.ready and _is_running(container) for container in long_running)
    status_text = _describe_status(pod, init_progress, is_initialized=is_initialized)
    sidecar_count = sum(
        container.restart_policy == "Always" for container in pod.spec.init_containers
    )
    total = len(pod.spec.containers) + sidecar_count
    restart_sources = long_running if is_initialized else tuple(status.init_container_statuses)
    return f"{ready}/{total}", status_text, restart_sources


def is_sidecar(pod: Pod, found: ContainerStatus) -> bool:
    """Return whether a container is a sidecar: an init container that keeps running alongside the
    app containers.
    """
    return any(
        container.name == found.name and container.restart_policy == "Always"
        for container in pod.spec.init_containers
    )


def _is_running(status: ContainerStatus) -> bool:
    return status.state.waiting is None and status.state.terminated is None


def _describe_init_progress(pod: Pod) -> str:
    """Return the progress of the init containers, or "" when they are done."""
    for index, container_status in enumerate(pod.status.init_container_statuses):
        terminated = container_status.state.terminated
        waiting = container_status.state.waiting
        has_succeeded = terminated is not None and terminated.exit_code == 0
        if has_succeeded or (is_sidecar(pod, container_status) and container_status.started):
            continue
        if terminated is not None:
            return f"Init:{_describe_termination(terminated)}"
        if waiting is not None and waiting.reason not in {"", "PodInitializing"}:
            return f"Init:{waiting.reason}"
        return f"Init:{index}/{len(pod.spec.init_containers)}"
    return ""


def _describe_termination(terminated: StateTerminated) -> str:
    return terminated.reason or (
        f"Signal:{terminated.signal}" if terminated.signal else f"ExitCode:{terminated.exit_code}"
    )


def _describe_status(pod: Pod, init_progress: str, *, is_initialized: bool) -> str:
    status = pod.status
    if pod.metadata.deletion_timestamp and status.reason == "NodeLost":
        return "Unknown"
    if pod.metadata.deletion_timestamp and status.phase not in {"Succeeded", "Failed"}:
        return "Terminating"
    is_gated = any(
        condition.type == "PodScheduled" and condition.reason == "SchedulingGated"
        for condition in status.conditions
    )
    pod_reason = "SchedulingGated" if is_gated else status.reason
    reason = init_progress or pod_reason or status.phase
    return _describe_containers(pod, reason) if is_initialized else reason


def _describe_containers(pod: Pod, reason: str) -> str:
    """Return the status that follows from the containers: the reason of the first one that is
    waiting or has terminated, or else `reason`.
    """
    has_running = False
    failure = ""
    # Go backward, so that the first container's reason overwrites the others.
    for container_status in reversed(pod.status.container_statuses):
        terminated = container_status.state.terminated
        waiting = container_status.state.waiting
        if waiting is not None and waiting.reason:
            reason = waiting.reason
        elif terminated is not None:
            reason = _describe_termination(terminated)
            failure = reason if terminated.exit_code else failure
        elif container_status.ready:
            has_running = True
    if reason != "Completed":
        return reason
    # One container has completed, but that would mislead if another still runs or has failed.
    if has_running and is_true(pod.status.conditions, "Ready"):
        return "Running"
    return failure or ("NotReady" if has_running else reason)


def _format_restarts(statuses: Sequence[ContainerStatus], now_ms: int) -> str:
    """Return the number of restarts, and the age of the last one."""
    count = sum(container_status.restart_count for container_status in statuses)
    terminations = [
        container_status.last_state.terminated
        for container_status in statuses
        if container_status.last_state.terminated is not None
    ]
    end_times_ms = [
        to_ms(termination.finished_at) for termination in terminations if termination.finished_at
    ]
    return (
        f"{count} ({age(now_ms - max(end_times_ms))} ago)" if count and end_times_ms else str(count)
    )
