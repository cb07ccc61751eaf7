"""A container's status, as `kubectl describe pod` shows it: waiting, running or terminated, and how
the previous run ended.

`CrashLoopBackOff`, `ImagePullBackOff` and the like are not states of a container. They are the
reasons why a container is `waiting` to start, and they appear one sync later: right after a crash
the status is `terminated`.

Source: kubernetes 1.35, pkg/kubelet/kubelet_pods.go (convertToAPIContainerStatuses).
Left out: resources, users and volume mounts in the status.
"""

from collections.abc import Iterable, Mapping
from typing import NamedTuple

from k8sedu.kube.api.fields import EMPTY
from k8sedu.kube.api.objects.pod import (
    Container,
    ContainerState,
    ContainerStatus,
    Pod,
    StateRunning,
    StateTerminated,
    StateWaiting,
)
from k8sedu.kube.api.pod_resources import is_sidecar
from k8sedu.kube.api.times import to_text
from k8sedu.kube.kubelet.ephemeral import debuggers
from k8sedu.kube.kubelet.observed import ContainerRecord, Observed
from k8sedu.kube.kubelet.restarts import should_start

LOST = "ContainerStatusUnknown"
"""The reason in the status of a container that terminated without being observed."""


class Failure(NamedTuple):
    """Why a container could not be started."""

    reason: str
    message: str = ""


def container_statuses(
    pod: Pod,
    seen: Observed,
    before: Iterable[ContainerStatus],
    failures: Mapping[str, Failure],
    *,
    init: bool,
) -> tuple[ContainerStatus, ...]:
    """Return the statuses of a Pod's containers, or of its init containers, without their
    readiness.

    >>> pod = Pod.of({"spec": {"containers": [{"name": "app"}]}})
    >>> container_statuses(pod, Observed(), [], {}, init=False)[0].state.waiting.reason
    'ContainerCreating'
    """
    containers = pod.spec.init_containers if init else pod.spec.containers
    old_by_name = {status.name: status for status in before}
    statuses = []
    for container in containers:
        # Records are listed newest first. A status shows the current run and the previous one.
        records = [record for record in seen.containers if record.name == container.name][:2]
        old_status = old_by_name.get(container.name)
        status = (
            _build_status_from_records(records, old_status)
            if records
            else _build_unlisted_status(container, pod, old_status)
        )
        statuses.append(_add_waiting_reason(status, container, pod, seen, failures, init=init))
    return tuple(statuses if init else sorted(statuses, key=lambda status: status.name))


def ephemeral_statuses(
    pod: Pod, seen: Observed, failures: Mapping[str, Failure] = EMPTY
) -> tuple[ContainerStatus, ...]:
    """Return the statuses of ephemeral containers, which are never ready and never restarted."""
    statuses = []
    for container in debuggers(pod):
        records = [record for record in seen.containers if record.name == container.name]
        if records:
            statuses.append(_build_status_from_records(records, None))
        else:
            waiting = _build_unlisted_status(container, pod, None)
            statuses.append(
                _add_waiting_reason(waiting, container, pod, seen, failures, init=False)
            )
    return tuple(statuses)


def _build_status_from_records(
    records: list[ContainerRecord], old: ContainerStatus | None
) -> ContainerStatus:
    """Return the status of a container, based on the runtime's records. A running container keeps
    the previous value of `started` until a startup probe changes it, even if a new run has begun.
    """
    latest = records[0]
    last = _to_container_state(records[1]) if len(records) > 1 else ContainerState()
    status = ContainerStatus(
        name=latest.name,
        state=_to_container_state(latest),
        last_state=last,
        restart_count=latest.restart_count,
        image=latest.image,
        image_id=latest.image_id,
        container_id=latest.id,
    )
    if latest.state == "running" and old is not None:
        return status.evolve(started=old.started)
    return status


def _to_container_state(record: ContainerRecord) -> ContainerState:
    if record.state == "created":
        return ContainerState(waiting=StateWaiting())
    started_at = to_text(record.started_ms)
    if record.state == "running":
        return ContainerState(running=StateRunning(started_at=started_at))
    terminated = StateTerminated(
        exit_code=record.exit_code,
        reason=record.reason,
        started_at=started_at,
        finished_at=to_text(record.finished_ms),
        container_id=record.id,
    )
    return ContainerState(
        terminated=terminated.evolve(message=record.message) if record.message else terminated
    )


def _build_unlisted_status(
    container: Container, pod: Pod, old: ContainerStatus | None
) -> ContainerStatus:
    """Return the status of a container that the runtime does not list, because the container has
    not been created yet or has been removed.
    """
    reason = "PodInitializing" if pod.spec.init_containers else "ContainerCreating"
    status = ContainerStatus(
        name=container.name,
        image=container.image,
        state=ContainerState(waiting=StateWaiting(reason=reason)),
    )
    if old is None:
        return status
    if old.state.terminated is not None:
        return old
    status = status.evolve(restart_count=old.restart_count, last_state=old.last_state)
    if old.state.running is None or old.last_state.terminated is not None:
        return status
    # The container was running and has vanished. Record an unknown end as its last state.
    message = (
        "The container could not be located when the pod was deleted.  The container used to be"
        " Running"
    )
    will_restart = pod.metadata.deletion_timestamp is None
    restarts = old.restart_count + 1 if will_restart else old.restart_count
    return status.evolve(
        restart_count=restarts, last_state=ContainerState(terminated=unknown_end(message))
    )


def unknown_end(
    message: str = "The container could not be located when the pod was terminated",
) -> StateTerminated:
    """Return the state of a container that terminated without being observed, which counts as a
    failure.
    """
    return StateTerminated(reason=LOST, message=message, exit_code=137)


def _add_waiting_reason(
    status: ContainerStatus,
    container: Container,
    pod: Pod,
    observed: Observed,
    failures: Mapping[str, Failure],
    *,
    init: bool,
) -> ContainerStatus:
    """If a container should run but cannot be started, add the reason to its status."""
    latest = observed.find(container.name)
    if init and latest is not None and latest.state == "exited" and latest.exit_code == 0:
        # A successful init container does not run again.
        return status
    if (
        init
        and latest is None
        and not is_sidecar(container)
        and status.state.waiting
        and _is_initialized(pod, observed)
    ):
        # Its record is gone, but the main containers could only start after it had succeeded.
        message = (
            "Unable to get init container status from container runtime and pod has been"
            " initialized, treat it as exited normally"
        )
        return status.evolve(
            state=ContainerState(terminated=StateTerminated(reason="Completed", message=message))
        )
    failure = failures.get(container.name)
    if failure is None or not should_start(container, pod, observed):
        return status
    # The run that has just ended becomes the last state, and the container now waits.
    last = status.state if status.state.terminated is not None else status.last_state
    return status.evolve(
        last_state=last,
        state=ContainerState(waiting=StateWaiting(reason=failure.reason, message=failure.message)),
    )


def _is_initialized(pod: Pod, observed: Observed) -> bool:
    return any(observed.find(container.name) for container in pod.spec.containers)
