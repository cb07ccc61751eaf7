"""The status of a Pod, which the kubelet computes and reports to the API server when it has
changed.

The kubelet's own status and the API server's copy differ at times. A Pod is reported as finished
only when none of its containers can run again, because other components, such as the StatefulSet
controller and the scheduler, react at once. A finished Pod never returns to an earlier phase.

Source: kubernetes 1.35, pkg/kubelet/kubelet_pods.go (generateAPIPodStatus) and
pkg/kubelet/status/status_manager.go (mergePodStatus, TerminatePod).
"""

from collections.abc import Callable, Iterable, Mapping
from typing import Any

from k8sedu.kube.api.objects.meta import Condition
from k8sedu.kube.api.objects.pod import (
    Container,
    ContainerState,
    ContainerStatus,
    Pod,
    PodIp,
    PodStatus,
)
from k8sedu.kube.api.pod_resources import is_sidecar, qos_class
from k8sedu.kube.api.times import to_text
from k8sedu.kube.kubelet.conditions import (
    KUBELET_CONDITION_TYPES,
    REASONS,
    conditions_of,
    containers_ready,
    pod_ready,
    stamp_transition_times,
)
from k8sedu.kube.kubelet.container_status import (
    Failure,
    container_statuses,
    ephemeral_statuses,
    unknown_end,
)
from k8sedu.kube.kubelet.messages import is_over_limit
from k8sedu.kube.kubelet.observed import Observed
from k8sedu.kube.kubelet.phase import FINISHED, phase_of
from k8sedu.kube.kubelet.resizing import TYPES

DISRUPTED = "DisruptionTarget"
"""The condition of a Pod that was stopped by a disruption, such as an eviction."""

type ContainerHealthLookup = Callable[[ContainerStatus], tuple[bool, bool]]
"""Returns the results of a container's probes: whether it has started, and whether it is ready."""


def status_of(
    pod: Pod,
    seen: Observed,
    old: PodStatus,
    *,
    failures: Mapping[str, Failure],
    health: ContainerHealthLookup,
    is_terminal: bool = False,
    verdict: Failure | None = None,
) -> PodStatus:
    """Return the status of a Pod from the kubelet's point of view.

    Args:
        pod: the Pod, as stored in the API server.
        seen: the actual state, as reported by the runtime.
        old: the previous status.
        failures: container → why it could not be started.
        health: the results of the probes.
        is_terminal: whether no container will be restarted.
        verdict: why the Pod has to stop, or None if it may continue.
    """
    main = container_statuses(pod, seen, old.container_statuses, failures, init=False)
    init = container_statuses(pod, seen, old.init_container_statuses, failures, init=True)
    # As in the real kubelet, the phase depends on the previous sync's result of whether a sidecar
    # has started, because probes are evaluated afterwards.
    phase = phase_of(
        pod,
        {container.name: container for container in (*init, *main)},
        is_terminal=is_terminal,
        was_initialized=_has_started_main_container(pod, seen),
    )
    # A finished Pod stays finished.
    for earlier_phase in (pod.status.phase, old.phase):
        if phase not in FINISHED and (earlier_phase in {"Succeeded", "Failed"}):
            phase = earlier_phase
    main = tuple(_apply_probe_results(status, None, health) for status in main)
    init = tuple(
        _apply_probe_results(status, container, health)
        for status, container in zip(init, pod.spec.init_containers, strict=True)
    )
    if verdict is not None:
        phase = "Failed"
    # The reason and the message remain for as long as the phase does.
    extra_fields = {
        name: getattr(old, name)
        for name in ("reason", "message")
        if phase == old.phase and getattr(old, name)
    }
    if verdict is not None:
        extra_fields = {"reason": verdict.reason, "message": verdict.message}
    foreign_conditions = tuple(
        condition
        for condition in pod.status.conditions
        if condition.type not in KUBELET_CONDITION_TYPES
    )
    # A Pod that exceeds its own limit is at fault, so it gets no DisruptionTarget condition.
    if verdict is not None and verdict.reason == "Evicted" and not is_over_limit(verdict.message):
        foreign_conditions = (
            *(condition for condition in foreign_conditions if condition.type != DISRUPTED),
            _build_disruption_condition(verdict),
        )
    own_conditions = conditions_of(
        pod, seen, {container.name: container for container in (*init, *main)}, phase
    )
    if pod.spec.ephemeral_containers:
        extra_fields["ephemeral_container_statuses"] = ephemeral_statuses(pod, seen, failures)
    return PodStatus(
        phase=phase,
        conditions=foreign_conditions + own_conditions,
        init_container_statuses=init,
        container_statuses=main,
        qos_class=qos_class(pod.spec),
        **extra_fields,
    )


def _build_disruption_condition(verdict: Failure) -> Condition:
    return Condition(
        type=DISRUPTED, status="True", reason="TerminationByKubelet", message=verdict.message
    )


def is_ready(status: PodStatus) -> bool:
    """Return whether all containers are ready."""
    return any(
        condition.type == "ContainersReady" and condition.status == "True"
        for condition in status.conditions
    )


def _has_started_main_container(pod: Pod, observed: Observed) -> bool:
    return bool(observed.sandboxes) and any(
        observed.find_active(container.name) for container in pod.spec.containers
    )


def _apply_probe_results(
    status: ContainerStatus, init: Container | None, health: ContainerHealthLookup
) -> ContainerStatus:
    """Set `started` and `ready`. `init` is the spec of an init container, or None for a main one.
    An init container other than a sidecar is ready once it has succeeded.
    """
    started, ready = health(status)
    if init is not None and not is_sidecar(init):
        ready = status.state.terminated is not None and status.state.terminated.exit_code == 0
    return status.evolve(started=started, ready=ready)


def stamp_status_times(status: PodStatus, old: PodStatus, now_ms: int) -> PodStatus:
    """Add the times when the conditions changed and when the kubelet first saw the Pod."""
    now = to_text(now_ms)
    updated = status.evolve(
        conditions=stamp_transition_times(status.conditions, old.conditions, now),
        start_time=old.start_time or now,
    )
    return (
        updated if updated.init_container_statuses else updated.without("init_container_statuses")
    )


def merge_pod_status(pod: Pod, local: PodStatus, *, may_run: bool) -> PodStatus:
    """Return the status for the API server. It is the kubelet's own status, but it does not show
    the Pod as finished while a container may still run.

    Args:
        pod: the Pod, as stored in the API server.
        local: the kubelet's own status.
        may_run: whether one of the containers may still run.
    """
    stored = pod.status
    # Other components set DisruptionTarget, too. The kubelet's own counts once the Pod has stopped.
    shared = {DISRUPTED} if local.phase in FINISHED and not may_run else set()
    # The kubelet's version counts for its own conditions, including those about resizing (`TYPES`).
    own_types = {
        *KUBELET_CONDITION_TYPES,
        *TYPES,
        *shared.intersection(condition.type for condition in local.conditions),
    }
    conditions = tuple(condition for condition in local.conditions if condition.type in own_types)
    foreign = tuple(condition for condition in stored.conditions if condition.type not in own_types)
    status = local.evolve(conditions=foreign + conditions)
    if local.phase in FINISHED and stored.phase not in FINISHED and may_run:
        status = status.without("phase", "reason", "message").evolve(
            phase=stored.phase, reason=stored.reason, message=stored.message
        )
    if status.phase not in FINISHED:
        return status
    return status.evolve(
        conditions=tuple(_mark_unready(condition, status.phase) for condition in status.conditions)
    )


def _mark_unready(condition: Condition, phase: str) -> Condition:
    if condition.type not in {"Ready", "ContainersReady"} or condition.status != "True":
        return condition
    return condition.evolve(status="False", reason=REASONS[phase])


def finalize_pod_status(pod: Pod, status: PodStatus) -> PodStatus:
    """Return the last status of a Pod. Containers that are not known to have succeeded count as
    failed.
    """
    main = status.container_statuses
    init = status.init_container_statuses
    if _was_initialized(pod):
        main = tuple(_mark_terminated(container_status) for container_status in main)
    # Init containers after the last one that was started never had their turn, and stay waiting.
    last_attempted = max(
        (
            index
            for index, container_status in enumerate(init)
            if container_status.state.waiting is None or container_status.last_state.terminated
        ),
        default=0,
    )
    init = tuple(
        _mark_terminated(container_status) if index <= last_attempted else container_status
        for index, container_status in enumerate(init)
    )
    phase = status.phase if status.phase in FINISHED else "Failed"
    return status.evolve(container_statuses=main, init_container_statuses=init, phase=phase)


def _mark_terminated(status: ContainerStatus) -> ContainerStatus:
    if status.state.terminated is not None:
        return status
    return status.evolve(state=ContainerState(terminated=unknown_end()))


def _was_initialized(pod: Pod) -> bool:
    """Return whether the API server's copy shows that the main containers have been started."""
    init = pod.status.init_container_statuses
    if not pod.spec.init_containers or any(
        status.last_state.terminated or not status.state.waiting
        for status in pod.status.container_statuses
    ):
        return True
    if not init:
        return False
    # No main container shows a start yet, so the last init container decides.
    if is_sidecar(pod.spec.init_containers[-1]):
        return init[-1].state.running is not None and bool(init[-1].started)
    return any(
        ended is not None and ended.exit_code == 0
        for ended in (init[-1].state.terminated, init[-1].last_state.terminated)
    )


def add_status_addresses(status: PodStatus, pod_ip: str, host_ip: str) -> PodStatus:
    """Add the known addresses to the status."""
    addresses: dict[str, Any] = {}
    if host_ip:
        addresses.update(host_ip=host_ip, host_ips=(PodIp(ip=host_ip),))
    if pod_ip:
        addresses.update(pod_ip=pod_ip, pod_ips=(PodIp(ip=pod_ip),))
    return status.evolve(**addresses) if addresses else status


def apply_startup_result(status: PodStatus, container_id: str, *, started: bool) -> PodStatus:
    """Update the status at once with the result of a startup probe."""
    return _update_container_status(status, container_id, started=started)


def apply_readiness_result(
    pod: Pod, status: PodStatus, container_id: str, *, ready: bool
) -> PodStatus:
    """Update the status of the container and its Pod at once with the result of a readiness
    probe.
    """
    changed = _update_container_status(status, container_id, ready=ready)
    if changed == status:
        return status
    statuses = {
        container_status.name: container_status
        for container_status in (*changed.init_container_statuses, *changed.container_statuses)
    }
    containers = containers_ready(pod, statuses, changed.phase)
    fresh = {"ContainersReady": containers, "Ready": pod_ready(pod, containers)}
    return changed.evolve(
        conditions=tuple(fresh.get(condition.type, condition) for condition in changed.conditions)
    )


def _update_container_status(status: PodStatus, container_id: str, **changes: bool) -> PodStatus:
    def change(statuses: Iterable[ContainerStatus]) -> tuple[ContainerStatus, ...]:
        return tuple(
            status.evolve(**changes) if status.container_id == container_id else status
            for status in statuses
        )

    return status.evolve(
        container_statuses=change(status.container_statuses),
        init_container_statuses=change(status.init_container_statuses),
    )
