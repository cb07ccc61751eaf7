"""The phase of a Pod, which is computed from the states of its containers.

*Pending*: at least one container has not started yet. *Running*: all containers have been started,
and at least one is running or will be restarted. *Succeeded*, *Failed*: all containers have
terminated and will not be restarted. So a Pod whose only container keeps crashing is Running.

Source: kubernetes 1.35, pkg/kubelet/kubelet_pods.go (getPhase).
Left out: static pods, which stay Running when they are stopped.
"""

from collections import Counter
from collections.abc import Mapping
from typing import Literal

from k8sedu.kube.api.objects.pod import Container, ContainerStatus, Pod, StateTerminated
from k8sedu.kube.api.pod_resources import is_sidecar
from k8sedu.kube.kubelet.restarts import restarts_after

type Phase = Literal["Pending", "Running", "Succeeded", "Failed"]
FINISHED = ("Succeeded", "Failed")


def phase_of(
    pod: Pod,
    statuses: Mapping[str, ContainerStatus],
    *,
    is_terminal: bool = False,
    was_initialized: bool = False,
) -> Phase:
    """Return the phase of a Pod with these container statuses.

    >>> from k8sedu.kube.api.objects.pod import ContainerState
    >>> crashed = ContainerStatus(
    ...     name="app", state=ContainerState(terminated=StateTerminated(exit_code=1))
    ... )
    >>> [
    ...     phase_of(
    ...         Pod.of({"spec": {"restartPolicy": policy, "containers": [{"name": "app"}]}}),
    ...         {"app": crashed},
    ...     )
    ...     for policy in ("Always", "Never")
    ... ]
    ['Running', 'Failed']

    Args:
        pod: the desired state.
        statuses: init containers and containers, by name.
        is_terminal: whether no container will be restarted, regardless of the restart policy.
        was_initialized: whether one of the main containers has been started in this sandbox.
    """
    init_progress = [
        _init_progress(container, pod, statuses.get(container.name))
        for container in pod.spec.init_containers
    ]
    if "failed" in init_progress:
        return "Failed"
    main = Counter(
        _main_progress(container, pod, statuses.get(container.name))
        for container in pod.spec.containers
    )
    sidecars = [
        _sidecar_progress(statuses.get(container.name))
        for container in pod.spec.init_containers
        if is_sidecar(container)
    ]
    # A sidecar that is still starting holds the Pod back only until a main container has started.
    has_unstarted_sidecar = bool({"starting", "waiting", "unknown"} & set(sidecars))
    if "pending" in init_progress or (has_unstarted_sidecar and not was_initialized):
        return "Pending"
    if main["waiting"] or "waiting" in sidecars or main["unknown"] or "unknown" in sidecars:
        return "Pending"
    if main["running"] or {"running", "starting"} & set(sidecars):
        return "Running"
    return _phase_when_stopped(main, is_terminal=is_terminal) if main else "Pending"


def _phase_when_stopped(main: Counter[str], *, is_terminal: bool) -> Phase:
    """Return the phase of a Pod without running containers, from the counts of their progress."""
    will_restart = main["restarts after failure"] or main["restarts after success"]
    if will_restart and not is_terminal:
        return "Running"
    return "Failed" if main["failed"] or main["restarts after failure"] else "Succeeded"


def _init_progress(container: Container, pod: Pod, status: ContainerStatus | None) -> str:
    """Return the progress of an init container, which has to terminate before the next one
    starts.
    """
    if is_sidecar(container):
        return "sidecar"
    ended = _last_termination(status)
    if ended is None:
        return "pending"
    if ended.exit_code and not restarts_after(container, pod.spec, ended.exit_code):
        return "failed"
    return "done"


def _main_progress(container: Container, pod: Pod, status: ContainerStatus | None) -> str:
    if status is None:
        return "unknown"
    if status.state.running is not None:
        return "running"
    ended = _last_termination(status)
    if ended is None:
        return "waiting"
    # A container that is already waiting for its restart does not count as successful.
    has_succeeded = status.state.terminated is not None and not ended.exit_code
    if restarts_after(container, pod.spec, ended.exit_code):
        return "restarts after success" if has_succeeded else "restarts after failure"
    return "succeeded" if has_succeeded else "failed"


def _sidecar_progress(status: ContainerStatus | None) -> str:
    """Return the progress of a sidecar. A terminated sidecar does not count, because only the main
    containers determine when the Pod is finished.
    """
    if status is None:
        return "unknown"
    if status.state.running is not None:
        return "running" if status.started else "starting"
    return "waiting" if _last_termination(status) is None else "ended"


def _last_termination(status: ContainerStatus | None) -> StateTerminated | None:
    """Return how the container last terminated, even if it is now waiting to restart."""
    if status is None or status.state.running is not None:
        return None
    return status.state.terminated or (
        status.last_state.terminated if status.state.waiting is not None else None
    )
