"""The column STATUS of `kubectl get pods`, and why it is not the phase.

A Pod has five phases, and `CrashLoopBackOff` is not one of them. The column STATUS shows the most
useful information: why a container is waiting or has terminated, the progress of the init
containers, or that the Pod is being deleted. It shows the phase only if none of these apply.

Source: kubernetes 1.35, pkg/printers/internalversion/printers.go (printPod).
"""

from __future__ import annotations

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
    ready, shown, counted = _counted(pod)
    return PodCells(ready, shown, _restarts(counted, now_ms))


@memoized
def _counted(pod: Pod) -> tuple[str, str, tuple[ContainerStatus, ...]]:
    """Return the cells that do not depend on the time: the number of ready containers, the status,
    and the containers whose restarts count.
    """
    status = pod.status
    begins = _initializing(pod)
    is_begun = not begins or is_true(status.conditions, "Initialized")
    sidecars = [
        container_status
        for container_status in status.init_container_statuses
        if is_sidecar(pod, container_status)
    ]
    long_running = (*sidecars, *status.container_statuses) if is_begun else tuple(sidecars)
    ready = sum(container.ready and _runs(container) for container in long_running)
    shown = _shown(pod, begins, is_initialized=is_begun)
    total = len(pod.spec.containers) + sum(
        container.restart_policy == "Always" for container in pod.spec.init_containers
    )
    counted = long_running if is_begun else tuple(status.init_container_statuses)
    return f"{ready}/{total}", shown, counted


def is_sidecar(pod: Pod, found: ContainerStatus) -> bool:
    """Return whether a container is a sidecar: an init container that keeps running alongside the
    app containers.
    """
    return any(
        container.name == found.name and container.restart_policy == "Always"
        for container in pod.spec.init_containers
    )


def _runs(found: ContainerStatus) -> bool:
    return found.state.waiting is None and found.state.terminated is None


def _initializing(pod: Pod) -> str:
    """Return the progress of the init containers, or "" when they are done."""
    for place, container_status in enumerate(pod.status.init_container_statuses):
        ended = container_status.state.terminated
        waits = container_status.state.waiting
        has_succeeded = ended is not None and ended.exit_code == 0
        if has_succeeded or (is_sidecar(pod, container_status) and container_status.started):
            continue
        if ended is not None:
            return f"Init:{_end_of(ended)}"
        if waits is not None and waits.reason not in {"", "PodInitializing"}:
            return f"Init:{waits.reason}"
        return f"Init:{place}/{len(pod.spec.init_containers)}"
    return ""


def _end_of(ended: StateTerminated) -> str:
    return ended.reason or (
        f"Signal:{ended.signal}" if ended.signal else f"ExitCode:{ended.exit_code}"
    )


def _shown(pod: Pod, begins: str, *, is_initialized: bool) -> str:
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
    word = begins or pod_reason or status.phase
    return _of_containers(pod, word) if is_initialized else word


def _of_containers(pod: Pod, word: str) -> str:
    """Return the status that follows from the containers: the reason of the first one that is
    waiting or has terminated, or else `reason`.
    """
    runs = False
    failed = ""
    for container_status in reversed(pod.status.container_statuses):
        ended = container_status.state.terminated
        waits = container_status.state.waiting
        if waits is not None and waits.reason:
            word = waits.reason
        elif ended is not None:
            word = _end_of(ended)
            failed = word if ended.exit_code else failed
        elif container_status.ready:
            runs = True
    if word != "Completed":
        return word
    if runs and is_true(pod.status.conditions, "Ready"):
        return "Running"
    return failed or ("NotReady" if runs else word)


def _restarts(found: Sequence[ContainerStatus], now_ms: int) -> str:
    """Return the number of restarts, and the age of the last one."""
    times = sum(container_status.restart_count for container_status in found)
    last = [
        container_status.last_state.terminated
        for container_status in found
        if container_status.last_state.terminated is not None
    ]
    ends = [to_ms(termination.finished_at) for termination in last if termination.finished_at]
    return f"{times} ({age(now_ms - max(ends))} ago)" if times and ends else str(times)
