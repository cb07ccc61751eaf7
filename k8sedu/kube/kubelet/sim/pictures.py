"""The frames of a run, which show the state of a node after each action.

The kubelet may take several actions at the same simulated time, such as creating a sandbox and
starting a container. Each picture is computed from the previous one and one action, so that you can
see every action. Pictures share the parts that did not change.

Left out: files in the volumes.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from k8sedu.kube.api.conditions import is_true
from k8sedu.kube.api.objects.pod import Container, Pod, PodStatus
from k8sedu.kube.api.pod_resources import ZERO, is_sidecar, qos_class
from k8sedu.kube.apiserver.printing.pod_cells import pod_cells
from k8sedu.kube.kubelet.prober_manager import KINDS
from k8sedu.kube.kubelet.probing import Asked, probe_of
from k8sedu.kube.kubelet.records import Call, ContainerEvent, Reported
from k8sedu.kube.kubelet.volumes import kinds_of
from k8sedu.kube.kubelet.worker import KubeletAction, PodWorker
from k8sedu.trace import Frozen

RUNNING_STATES = ("running", "stopping")
"""The states in which a container has a process."""


def first_picture(pod: Pod, pod_ip: str) -> Frozen:
    """Return the picture of a Pod without running containers."""
    init_containers = [
        (container, "sidecar" if is_sidecar(container) else "init")
        for container in pod.spec.init_containers
    ]
    main_containers = [(container, "main") for container in pod.spec.containers]
    containers = {
        spec.name: _new_container_picture(spec, kind)
        for spec, kind in (*init_containers, *main_containers)
    }
    volumes = Frozen(dict(kinds_of(pod.spec.volumes)))
    return Frozen(
        ip=pod_ip,
        qos=qos_class(pod.spec),
        volumes=volumes,
        pause=False,
        sandbox=0,
        phase="Pending",
        status="Pending",
        ready=f"0/{len(pod.spec.containers)}",
        restarts=0,
        is_ready=False,
        is_ending=False,
        reason="",
        message="",
        requests=Frozen(),
        containers=Frozen(containers),
    )


def _new_container_picture(container: Container, kind: str) -> Frozen:
    probes = {kind: probe_of(container, kind) for kind in KINDS}
    probe_pictures: dict[str, Frozen] = {
        kind: Frozen(answer="", times=0, needed=probe.failure_threshold)
        for kind, probe in probes.items()
        if probe is not None
    }
    memory_limit = container.resources.limits.get("memory", ZERO).value
    memory_request = container.resources.requests.get("memory", ZERO).value
    return Frozen(
        kind=kind,
        image=container.image,
        state="waiting",
        reason="",
        exit_code=0,
        restarts=0,
        since_ms=0,
        until_ms=0,
        is_ready=False,
        memory=0,
        growth=0,
        limit=memory_limit,
        request=memory_request,
        mounts=tuple(mount.name for mount in container.volume_mounts),
        probes=Frozen(probe_pictures),
    )


def picture_after(picture: Frozen, action: KubeletAction, worker: PodWorker, now_ms: int) -> Frozen:
    """Return the picture of a Pod after one more action."""
    if isinstance(action, Call):
        return _apply_call(picture, action, worker, now_ms)
    if isinstance(action, Asked):
        return _update_container(
            picture,
            action.container,
            probes=_record_probe_result(picture.containers[action.container].probes, action),
        )
    if isinstance(action, ContainerEvent):
        return _apply_event(picture, action, worker)
    return update_readiness(picture, action.status) if isinstance(action, Reported) else picture


def _update_container(picture: Frozen, name: str, **changes: Any) -> Frozen:
    return picture.evolve(
        containers=picture.containers.evolve(**{name: picture.containers[name].evolve(**changes)})
    )


# -- calls to the runtime --------------------------------------------------------------------------


def _apply_call(picture: Frozen, call: Call, worker: PodWorker, now_ms: int) -> Frozen:
    name = str(call.about)
    match call.name:
        case "RunPodSandbox":
            return picture.evolve(pause=True, sandbox=call.about)
        case "StopPodSandbox":
            return picture.evolve(pause=False)
        case "CreateContainer":
            return _update_container(picture, name, restarts=call.detail)
        case "StartContainer":
            probes = Frozen(
                {
                    kind: probe.evolve(answer="", times=0)
                    for kind, probe in picture.containers[name].probes.items()
                }
            )
            return _update_container(
                picture,
                name,
                state="running",
                reason="",
                since_ms=now_ms,
                until_ms=0,
                probes=probes,
            )
        case "StopContainer":
            return _update_container(
                picture, name, state="stopping", until_ms=now_ms + 1_000 * int(call.detail or 0)
            )
        case "exit":
            ended = {
                "state": "ended",
                "exit_code": call.detail,
                "reason": reason_of(worker, name, now_ms),
            }
            return _update_container(
                picture,
                name,
                **ended,
                since_ms=now_ms,
                until_ms=0,
                is_ready=False,
                memory=0,
                growth=0,
            )
    return picture


def reason_of(worker: PodWorker, name: str, now_ms: int) -> str:
    """Return why a container has just terminated: Completed, Error or OOMKilled."""
    records = worker.runtime.seen.containers
    return next(
        (
            record.reason
            for record in records
            if record.name == name and record.state == "exited" and record.finished_ms == now_ms
        ),
        "",
    )


# -- probe results, events, statuses ---------------------------------------------------------------


def _record_probe_result(probes: Frozen, result: Asked) -> Frozen:
    """Return the latest result of a probe, and how many times in a row it has occurred."""
    before = probes[result.kind]
    if result.answer is None:
        answer = "no answer"
    else:
        answer = "yes" if result.answer else "no"
    # A timeout and a "no" are both failures, so they continue the same streak.
    is_same = bool(before.answer) and (before.answer == "yes") == (answer == "yes")
    streak = before.times + 1 if is_same else 1
    return probes.evolve(**{result.kind: before.evolve(answer=answer, times=streak)})


def _apply_event(picture: Frozen, event: ContainerEvent, worker: PodWorker) -> Frozen:
    if event.reason == "Evicted":
        return picture.evolve(is_ending=True, reason=event.reason, message=event.message)
    if event.reason == "Pulling":
        return _update_container(picture, event.container, state="pulling")
    if event.reason == "BackOff" or (
        event.reason == "Failed" and picture.containers[event.container].state == "pulling"
    ):
        has_run = (
            picture.containers[event.container].since_ms
            or picture.containers[event.container].reason
        )
        state = "backing off" if has_run else "no image"
        containers = worker.syncer.containers
        until_ms = containers.waits_until(worker.pod, event.container, worker.now_ms)
        return _update_container(picture, event.container, state=state, until_ms=until_ms or 0)
    return picture


def update_readiness(picture: Frozen, status: PodStatus) -> Frozen:
    """Update which containers are ready in the kubelet's status."""
    ready = {
        container_status.name: container_status.ready
        for container_status in (*status.init_container_statuses, *status.container_statuses)
    }
    changed = {
        name: old.evolve(is_ready=ready[name])
        for name, old in picture.containers.items()
        if name in ready and old.is_ready != ready[name]
    }
    return picture.evolve(containers=picture.containers.evolve(**changed)) if changed else picture


def as_reported(picture: Frozen, pod: Pod, now_ms: int) -> Frozen:
    """Update what `kubectl get pods` shows from the API server's object."""
    status = pod.status
    cells = pod_cells(pod, now_ms)
    restarts = sum(
        container_status.restart_count
        for container_status in (*status.init_container_statuses, *status.container_statuses)
    )
    return picture.evolve(
        phase=status.phase,
        status=cells.status,
        ready=cells.ready,
        restarts=restarts,
        is_ready=is_true(status.conditions, "Ready"),
        reason=status.reason,
        message=status.message,
    )


def refused_picture(picture: Frozen, status: PodStatus) -> Frozen:
    """Return the picture of a Pod that the kubelet has rejected."""
    return picture.evolve(
        phase=status.phase, status=status.reason, reason=status.reason, message=status.message
    )


# -- memory ----------------------------------------------------------------------------------------


def update_memory_usage(picture: Frozen, worker: PodWorker, now_ms: int) -> Frozen:
    """Add the memory that the containers use at this time, and how fast it grows."""
    changed: dict[str, Frozen] = {}
    for name, old in picture.containers.items():
        behavior = worker.runtime.behavior(name)
        if old.state in RUNNING_STATES and (behavior.memory_bytes or behavior.leaks_bytes_per_s):
            used = behavior.memory_at(now_ms - old.since_ms)
            growth = behavior.leaks_bytes_per_s
            if (used, growth) != (old.memory, old.growth):
                changed[name] = old.evolve(memory=used, growth=growth)
    return picture.evolve(containers=picture.containers.evolve(**changed)) if changed else picture


def used_by(pictures: Iterable[Frozen]) -> int:
    """Return the number of bytes that the containers of these Pods use."""
    return sum(
        container.memory for picture in pictures for container in picture.containers.values()
    )
