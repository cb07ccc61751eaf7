"""The frames of a run, which show the state of a node after each action.

The kubelet may take several actions at the same simulated time, such as creating a sandbox and
starting a container. Each picture is computed from the previous one and one action, so that you can
see every action. Pictures share the parts that did not change.
"""

from collections.abc import Iterable, Mapping
from typing import Any

from k8sedu.kube.api.conditions import is_true
from k8sedu.kube.api.objects.pod import Container, Pod, PodStatus
from k8sedu.kube.api.pod_resources import ZERO, is_sidecar, qos_class
from k8sedu.kube.apiserver.printing.pod_cells import pod_cells
from k8sedu.kube.kubelet.findings import POD, find_subject, update_findings
from k8sedu.kube.kubelet.messages import unhealthy_probe
from k8sedu.kube.kubelet.prober_manager import KINDS
from k8sedu.kube.kubelet.probing import Asked, probe_of
from k8sedu.kube.kubelet.records import Call, ContainerEvent, Reported
from k8sedu.kube.kubelet.volumes import Place, kinds_of, place_of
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
        spec.name: _new_container_picture(pod, spec, kind)
        for spec, kind in (*init_containers, *main_containers)
    }
    volumes = Frozen(dict(kinds_of(pod.spec.volumes)))
    return Frozen(
        ip=pod_ip,
        qos=qos_class(pod.spec),
        volumes=volumes,
        places=Frozen(
            {volume.name: name_place(place_of(volume, pod)) for volume in pod.spec.volumes}
        ),
        has_host_network=bool(pod.spec.host_network),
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
        findings=Frozen(),
        containers=Frozen(containers),
    )


def name_place(place: Place) -> str:
    """Return the key under which frames list the files of a volume.

    >>> name_place(Place("node", "node-1", "/srv")), name_place(Place("claim", "default/orders"))
    ('node:/srv', 'claim:default/orders')
    """
    if place.scope == "node":
        return f"node:{place.volume}"
    return f"{place.scope}:{place.owner}/{place.volume}".removesuffix("/")


def _new_container_picture(pod: Pod, container: Container, kind: str) -> Frozen:
    probes = {kind: probe_of(container, kind) for kind in KINDS}
    probe_pictures: dict[str, Frozen] = {
        kind: Frozen(
            answer="",
            times=0,
            needed=probe.failure_threshold,
            period_s=probe.period_seconds,
            only_connects=probe.tcp_socket is not None,
        )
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
        paths=tuple(mount.mount_path for mount in container.volume_mounts),
        ports=tuple(port.container_port for port in container.ports),
        policy=container.restart_policy or pod.spec.restart_policy,
        probes=Frozen(probe_pictures),
        sandbox=0,
        process=(),
        cause="",
        refused_port=0,
        files=(),
        findings=Frozen(),
    )


def picture_after(picture: Frozen, action: KubeletAction, worker: PodWorker, now_ms: int) -> Frozen:
    """Return the picture of a Pod after one more action."""
    picture = _update_findings(picture, action, now_ms)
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
    if not isinstance(action, Reported):
        return picture
    picture = update_readiness(picture, action.status)
    return picture if worker.stage == "syncing" else _cancel_starts(picture)


def _cancel_starts(picture: Frozen) -> Frozen:
    """End the back-offs of a terminating Pod, because the kubelet no longer starts containers."""
    for name, container in picture.containers.items():
        if container.state in ("backing off", "no image"):
            state = "ended" if container.reason else "waiting"
            picture = _update_container(picture, name, state=state, until_ms=0)
    return picture


def _update_findings(picture: Frozen, action: KubeletAction, now_ms: int) -> Frozen:
    subject = find_subject(action)
    old_findings = (picture if subject == POD else picture.containers[subject]).findings
    findings = update_findings(old_findings, action, now_ms)
    if findings is old_findings:
        return picture
    if subject == POD:
        return picture.evolve(findings=findings)
    return _update_container(picture, subject, findings=findings)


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
            return _apply_start(picture, name, worker, now_ms)
        case "StopContainer" if picture.containers[name].state in RUNNING_STATES:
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
                process=(),
                files=(),
            )
    return picture


def _apply_start(picture: Frozen, name: str, worker: PodWorker, now_ms: int) -> Frozen:
    container = picture.containers[name]
    probes = {kind: _reset_probe(kind, probe) for kind, probe in container.probes.items()}
    port = worker.runtime.behavior(name).port
    record = worker.runtime.seen.find(name)
    picture = _update_container(
        picture,
        name,
        state="running",
        reason="",
        since_ms=now_ms,
        until_ms=0,
        probes=Frozen(probes),
        ports=tuple(dict.fromkeys(filter(None, (*container.ports, port)))),
        sandbox=picture.sandbox,
        cause="",
        refused_port=record.refused_port if record else 0,
    )
    return update_process(picture, name, worker)


def _reset_probe(kind: str, probe: Frozen) -> Frozen:
    """Forget a probe's answer. Failures that have not caused a restart still count after one."""
    is_counting = kind != "readiness" and probe.answer != "yes" and probe.times < probe.needed
    return probe.evolve(answer="", times=probe.times if is_counting else 0)


def update_process(picture: Frozen, name: str, worker: PodWorker) -> Frozen:
    """Add what the process of a running container does, whether or not a probe notices it.

    The value lists times in milliseconds, each with "loading", "hung" or "" for normal work.
    """
    container = picture.containers[name]
    if container.state not in RUNNING_STATES:
        return picture
    behavior = worker.runtime.behavior(name)
    # `break` replaces the answers of only one kind of probe, so the others still count.
    timelines = [behavior.answers.get(kind, ()) for kind in KINDS]
    loaded_ms = max(map(behavior.find_loading_ms, KINDS))
    changes: list[tuple[int, str]] = []
    for age_ms in sorted({since_ms for timeline in timelines for since_ms, _ in timeline}):
        condition = "loading" if age_ms < loaded_ms else ""
        if any(behavior.answer(kind, age_ms) is None for kind in KINDS):
            condition = "hung"
        if condition != (changes[-1][1] if changes else ""):
            changes.append(
                (container.since_ms + int(age_ms / worker.runtime.pace(name)), condition)
            )
    return _update_container(picture, name, process=tuple(changes))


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
    is_same = bool(before.times) and (before.answer == "yes") == (answer == "yes")
    streak = before.times + 1 if is_same else 1
    return probes.evolve(**{result.kind: before.evolve(answer=answer, times=streak)})


def _apply_event(picture: Frozen, event: ContainerEvent, worker: PodWorker) -> Frozen:
    if event.reason == "Evicted":
        return picture.evolve(is_ending=True, reason=event.reason, message=event.message)
    if event.reason == "Killing":
        return _update_container(picture, event.container, cause=event.cause)
    if event.failures:
        probes = picture.containers[event.container].probes
        kind = unhealthy_probe(event.message)
        counted = probes.evolve(**{kind: probes[kind].evolve(times=event.failures)})
        return _update_container(picture, event.container, probes=counted)
    if event.reason == "Pulling":
        return _update_container(picture, event.container, state="pulling")
    if event.finding is not None and event.finding.reason == "back_off":
        until_ms = event.finding.facts.until_ms
        since_ms = until_ms - event.finding.facts.wait_ms
        changes = {"state": "backing off", "since_ms": since_ms, "until_ms": until_ms}
        return _update_container(picture, event.container, **changes)
    if event.finding is not None and event.finding.reason == "refused":
        return _update_container(picture, event.container, state="waiting", until_ms=0)
    if event.reason == "BackOff" or (event.finding and event.finding.reason == "pull_failed"):
        images = worker.syncer.containers.images
        retry_ms = images.until_ms(picture.containers[event.container].image, worker.now_ms)
        return _update_container(picture, event.container, state="no image", until_ms=retry_ms or 0)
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
        # A status can still say that a container is ready after its exit.
        if old.state in RUNNING_STATES or old.is_ready or old.kind == "init"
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


# -- files -----------------------------------------------------------------------------------------


def update_own_files(picture: Frozen, worker: PodWorker, files: Mapping[str, list[str]]) -> Frozen:
    """Add the files that running containers have written outside their volumes."""
    for record in worker.runtime.seen.running:
        container = picture.containers[record.name]
        paths = tuple(files.get(name_place(Place("container", record.id)), ()))
        if container.state in RUNNING_STATES and paths != container.files:
            picture = _update_container(picture, record.name, files=paths)
    return picture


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
