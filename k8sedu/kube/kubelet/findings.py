"""What the kubelet knows about why a container fails, waits or stops, as values.

A real kubelet only logs most of this. Here, an action can carry a `Finding`: what was asked, what
came back, and which setting decided. A finding is no step, so it changes no digest. Frames keep the
latest finding on each topic, and pictures and explanations put it into words.

The topics of a container, with their reasons:

    startup, readiness, liveness   the latest probe has failed; see `probe_findings`
    stop    the kubelet is stopping it: a `StopCause`, with the `probe` that has failed;
            from `drain_ms` on, it only finishes the requests that were `queued` then
    exit    how its last run ended: an `ExitCause` or "port", with the `stop` that led to it,
            and the number of `unfinished` requests if it was draining its queue
    start   why it has not started: back_off, pulling, pull_failed, never_pull, refused, post_start
    cpu     throttled

The topics of a Pod:

    start   refused, if it lacks a volume or a sandbox
    ready   why it is not ready: init, sidecar, unfinished, probes, gates
    end     evicted, deadline
"""

from k8sedu.kube.api.objects.pod import Container, ContainerStatus, Pod, PodStatus
from k8sedu.kube.api.pod_resources import ZERO, is_sidecar
from k8sedu.kube.kubelet.ephemeral import all_containers
from k8sedu.kube.kubelet.observed import ContainerRecord
from k8sedu.kube.kubelet.phase import FINISHED
from k8sedu.kube.kubelet.probing import Asked, probe_of
from k8sedu.kube.kubelet.records import Call, ContainerEvent, Finding, Reported, StopCause
from k8sedu.kube.kubelet.restarts import restarts_after
from k8sedu.trace import Frozen

POD = ""
"""The subject of a finding that concerns no single container."""
POD_REFUSALS = ("FailedMount", "FailedCreatePodSandBox")
_CONTAINER_CALLS = ("StartContainer", "StopContainer", "hook", "drain", "exit")


# -- keeping the latest findings -------------------------------------------------------------------


def find_subject(action: object) -> str:
    """Return the container whose findings an action can change, or else `POD`."""
    if isinstance(action, Call):
        return str(action.about) if action.name in _CONTAINER_CALLS else POD
    return action.container if isinstance(action, ContainerEvent | Asked) else POD


def update_findings(findings: Frozen, action: object, now_ms: int) -> Frozen:
    """Return the findings of an action's subject after that action, by topic. If nothing has
    changed, the result is the same object.

    >>> failure = Finding("liveness", "hung", Frozen(timeout_s=1))
    >>> event = ContainerEvent("Warning", "Unhealthy", "app", "", finding=failure)
    >>> findings = update_findings(Frozen(), event, 6_000)
    >>> findings
    Frozen(liveness=Frozen(reason='hung', timeout_s=1, time_ms=6000))
    >>> update_findings(findings, Asked("liveness", "app", answer=True), 10_000)
    Frozen()
    """
    if isinstance(action, Asked):
        return _drop_topic(findings, action.kind) if action.answer else findings
    if isinstance(action, Call):
        return _follow_call(findings, action, now_ms)
    if isinstance(action, ContainerEvent):
        return _follow_event(findings, action, now_ms)
    if isinstance(action, Reported):
        if action.finding is None:
            return _drop_topic(findings, "ready")
        return _put_finding(findings, action.finding, now_ms)
    return findings


def _follow_call(findings: Frozen, call: Call, now_ms: int) -> Frozen:
    if call.name in ("RunPodSandbox", "StartContainer"):
        findings = _drop_topic(findings, "start")
    if call.name == "StartContainer" and "exit" in findings:
        findings = findings.evolve(exit=findings.exit.evolve(restarted_ms=now_ms))
    if call.finding is None or (call.name == "drain" and "stop" not in findings):
        return findings
    if call.name != "exit":
        return _put_finding(findings, call.finding, now_ms)
    # The other findings were about the run that has just ended.
    ending = call.finding.to_frame(now_ms)
    return Frozen(exit=ending.evolve(stop=findings.stop) if "stop" in findings else ending)


def _follow_event(findings: Frozen, event: ContainerEvent, now_ms: int) -> Frozen:
    if event.reason == "Pulled" and "image" in findings.get("start", ()):
        return _drop_topic(findings, "start")
    if event.reason in POD_REFUSALS:
        refusal = Finding("start", "refused", Frozen(message=event.message))
        return _put_finding(findings, refusal, now_ms)
    if event.finding is None:
        return findings
    if event.reason == "Killing" and (probe := _find_fatal_probe(findings, event.cause)):
        stop = event.finding.to_frame(now_ms)
        return findings.evolve(stop=stop.evolve(reason=probe, probe=findings[probe]))
    return _put_finding(findings, event.finding, now_ms)


def _find_fatal_probe(findings: Frozen, cause: StopCause) -> str:
    """Return the kind of probe for which a container is stopped, or an empty string."""
    if cause != "finished":
        return cause if cause in findings else ""
    # If the Pod's last container may not restart, the kubelet ends the whole Pod instead.
    return next((topic for topic, finding in findings.items() if "is_fatal" in finding), "")


def _put_finding(findings: Frozen, finding: Finding, now_ms: int) -> Frozen:
    """Add a finding. One that only repeats or continues another keeps the time of the first."""
    previous = findings.get(finding.topic)
    latest = finding.to_frame(now_ms)
    if finding.reason == "back_off" and "message" in (previous or ()):
        latest = latest.evolve(message=findings.start.message)  # the refusal that led to it
    if previous is not None and finding.topic == "stop":
        latest = previous.evolve(**finding.facts)
    elif previous is not None and previous.evolve(time_ms=now_ms) == latest:
        return findings
    return findings.evolve(**{finding.topic: latest})


def _drop_topic(findings: Frozen, topic: str) -> Frozen:
    return findings.without(topic) if topic in findings else findings


# -- exits -----------------------------------------------------------------------------------------


def diagnose_exit(pod: Pod, record: ContainerRecord, *, is_pod_ending: bool) -> Finding:
    """Return why a run of a container has ended, and what its restart policy says about that."""
    container = next(spec for spec in all_containers(pod) if spec.name == record.name)
    is_init = container in pod.spec.init_containers and not is_sidecar(container)
    is_done = is_pod_ending or (is_init and not record.exit_code)
    facts = Frozen(
        code=record.exit_code,
        image=record.image,
        ran_ms=record.finished_ms - record.started_ms,
        policy=container.restart_policy or pod.spec.restart_policy,
        is_restartable=not is_done and restarts_after(container, pod.spec, record.exit_code),
        is_oom=record.reason == "OOMKilled",
    )
    if record.refused_port:
        return Finding("exit", "port", facts.evolve(port=record.refused_port))
    resources = pod.spec.resources if record.cause == "pod_limit" else record.resources
    if record.cause in ("limit", "pod_limit") and resources is not None:
        facts = facts.evolve(limit=resources.limits.get("memory", ZERO).value)
    return Finding("exit", record.cause, facts)


# -- readiness -------------------------------------------------------------------------------------


def diagnose_readiness(pod: Pod, status: PodStatus) -> Finding | None:
    """Return why a Pod is not ready, unless a container that does not run is the only reason."""
    statuses = {
        entry.name: entry for entry in (*status.init_container_statuses, *status.container_statuses)
    }
    if status.phase in FINISHED or not status.container_statuses:
        return None
    return (
        _find_initializer(pod, statuses)
        or _find_unfinished_work(pod, statuses)
        or _find_pending_probes(pod, statuses)
        or _find_closed_gates(pod, statuses)
    )


def _find_initializer(pod: Pod, statuses: dict[str, ContainerStatus]) -> Finding | None:
    """Return the init container or sidecar for which the main containers wait."""
    if any(statuses[container.name].container_id for container in pod.spec.containers):
        return None
    for container in pod.spec.init_containers:
        entry = statuses[container.name]
        if is_sidecar(container) and not entry.started:
            return Finding("ready", "sidecar", Frozen(container=container.name))
        ending = entry.state.terminated
        if not is_sidecar(container) and (ending is None or ending.exit_code):
            return Finding("ready", "init", Frozen(container=container.name))
    return None


def _find_unfinished_work(pod: Pod, statuses: dict[str, ContainerStatus]) -> Finding | None:
    """Return the main containers that have ended for good, if others keep the Pod running."""
    ended = []
    running = []
    for container in pod.spec.containers:
        state = statuses[container.name].state
        if state.running is not None:
            running.append(container.name)
        elif state.terminated is not None and not restarts_after(
            container, pod.spec, state.terminated.exit_code
        ):
            ended.append(container.name)
    if not ended or not running:
        return None
    return Finding("ready", "unfinished", Frozen(ended=tuple(ended), running=tuple(running)))


def _find_pending_probes(pod: Pod, statuses: dict[str, ContainerStatus]) -> Finding | None:
    """Return the probe that each running container has to pass before it is ready."""
    probes = {
        container.name: _describe_pending_probe(container, statuses[container.name])
        for container in (*pod.spec.init_containers, *pod.spec.containers)
        if statuses[container.name].state.running and not statuses[container.name].ready
    }
    pending = {name: probe for name, probe in probes.items() if probe is not None}
    return Finding("ready", "probes", Frozen(probes=Frozen(pending))) if pending else None


def _describe_pending_probe(container: Container, status: ContainerStatus) -> Frozen | None:
    is_starting = container.startup_probe is not None and not status.started
    probe = probe_of(container, "startup" if is_starting else "readiness")
    if probe is None:
        return None
    return Frozen(
        kind="startup" if is_starting else "readiness",
        delay_s=probe.initial_delay_seconds,
        period_s=probe.period_seconds,
        successes=probe.success_threshold,
    )


def _find_closed_gates(pod: Pod, statuses: dict[str, ContainerStatus]) -> Finding | None:
    if not pod.spec.readiness_gates:
        return None
    met = {condition.type for condition in pod.status.conditions if condition.status == "True"}
    gates = tuple(
        gate.condition_type for gate in pod.spec.readiness_gates if gate.condition_type not in met
    )
    are_containers_ready = all(statuses[container.name].ready for container in pod.spec.containers)
    return (
        Finding("ready", "gates", Frozen(gates=gates)) if gates and are_containers_ready else None
    )
