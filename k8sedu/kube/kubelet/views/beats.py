"""The beats of the film, which are the steps of a node's run that the film shows. The kubelet
probes a container every few seconds, and only changed results become a beat.

Containers of one Pod that start or stop at the same time form one beat.

A step's actor is "pod" or "pod/container". Each `_classify_…` function returns the kind of beat, or
an empty string to hide the step. In a frame, a probe has its latest `answer`, how many `times` in a
row it gave it, and the number of failures `needed` to take effect.
"""

from collections.abc import Callable, Iterator
from typing import NamedTuple

from k8sedu.kube.kubelet.faults import FAULTS
from k8sedu.kube.kubelet.messages import START_FAILED, errored_probe, lacks_object
from k8sedu.trace import Frozen, Step, Trace

MERGED_BEAT_KINDS = ("start container", "stop container")
"""Steps that are shown together for several containers."""
FUTILE_LINE = "futile line"
"""The kind of beat for a line of the script that has changed nothing."""
_SIGKILL_EXIT_CODE = 137


class Beat(NamedTuple):
    """Steps that are shown together."""

    kind: str
    steps: tuple[Step, ...]

    @property
    def step(self) -> Step:
        """The last of the steps, which the picture shows."""
        return self.steps[-1]

    @property
    def pod(self) -> str:
        """The Pod of the beat, if there is one."""
        return pod_of(self.step)


def pod_of(step: Step) -> str:
    """Return the Pod of a step, if there is one."""
    target = step.actor or step.detail.get("pod") or step.detail.get("container", "")
    return str(target).partition("/")[0]


def container_of(step: Step) -> str:
    """Return the container of a step, if there is one."""
    return step.actor.partition("/")[2]


def before_and_after(trace: Trace, step: Step) -> tuple[Frozen, Frozen]:
    """Return the pictures of a step's Pod or container before and after it. A picture is empty if
    the Pod or container did not exist.
    """
    steps = (trace[max(0, step.index - 1)], step)
    pods = [
        (pod_step.frame or Frozen(pods=Frozen())).pods.get(pod_of(step), Frozen())
        for pod_step in steps
    ]
    name = container_of(step)
    states = [pod.get("containers", Frozen()).get(name, Frozen()) for pod in pods] if name else pods
    return states[0], states[1]


def beats(trace: Trace, classify: Callable[[Trace, Step], str] | None = None) -> tuple[Beat, ...]:
    """Return the beats of a run, in order; O(steps). `classify` replaces `kind_of`."""
    return tuple(_group_steps(trace, classify or kind_of))


def _group_steps(trace: Trace, classify: Callable[[Trace, Step], str]) -> Iterator[Beat]:
    pending: Beat | None = None
    for step in trace:
        kind = classify(trace, step)
        if not kind:
            continue
        if (
            pending is not None
            and kind in MERGED_BEAT_KINDS
            and pending.kind == kind
            and _summarize_step(trace, pending.step) == _summarize_step(trace, step)
        ):
            pending = Beat(kind, (*pending.steps, step))
            continue
        if pending is not None:
            yield pending
        pending = Beat(kind, (step,))
    if pending is not None:
        yield pending


def _summarize_step(trace: Trace, step: Step) -> tuple[object, ...]:
    """Return what steps must have in common so that one caption is true of them all."""
    stop = _read_findings(before_and_after(trace, step)[1]).get("stop", Frozen())
    hook = stop.get("is_hook_cut_off") and step.actor, stop.get("has_hook_failed")
    return pod_of(step), step.time_us, step.detail.get("value"), stop.get("reason"), hook


def _read_findings(state: Frozen) -> Frozen:
    findings: Frozen = state.get("findings", Frozen())
    return findings


def kind_of(trace: Trace, step: Step) -> str:
    """Return the kind of beat for a step, which determines the film's pace, or an empty string if
    the step is not shown.

    >>> kind_of(
    ...     Trace("kube.kubelet", 0, Frozen(), ()),
    ...     Step(0, 0, "call", "web", Frozen(call="RunPodSandbox"), None),
    ... )
    'pause container'
    """
    if (
        step.kind in FAULTS.kinds
        and (line := trace.script.find_line(step.index))
        and line.is_futile
    ):
        return FUTILE_LINE
    if step.kind in FAULTS.kinds or step.kind in {"start", "gone", "not ready"}:
        return step.kind
    if step.kind == "call":
        return _classify_call(trace, step)
    classify = {
        "exit": _classify_exit,
        "probe": _classify_probe,
        "event": _classify_event,
        "status": _classify_status,
        "requests": _classify_requests,
    }.get(step.kind)
    return classify(trace, step) if classify is not None else ""


def _classify_call(trace: Trace, step: Step) -> str:
    after = before_and_after(trace, step)[1] if container_of(step) else Frozen()
    if step.detail.call == "StartContainer":
        return "restart" if after.get("restarts") else "start container"
    is_stop = step.detail.call == "StopContainer" or step.detail.get("value") == "prestop"
    if is_stop and after.get("state") == "ended":  # the kubelet has not seen the exit yet
        return ""
    beat_kinds = {
        "RunPodSandbox": "pause container",
        "StopContainer": "stop container",
        "hook": str(step.detail.get("value")),
    }
    return beat_kinds.get(step.detail.call, "")


def _classify_exit(trace: Trace, step: Step) -> str:
    """Return the kind of beat for the end of a container, which distinguishes a requested stop from
    a crash.
    """
    before, after = before_and_after(trace, step)
    if step.detail.reason == "OOMKilled":
        return "out of memory"
    if _read_findings(after).get("exit", Frozen()).get("reason") == "killed":
        return "crash"
    if before.get("state") == "stopping":
        is_killed = step.detail.exit_code == _SIGKILL_EXIT_CODE and step.time_ms >= before.until_ms
        return "killed" if is_killed else "stopped"
    return "crash" if step.detail.exit_code else "completed"


def _classify_probe(trace: Trace, step: Step) -> str:
    """Return the kind of beat for a probe result. The film shows only the first of several
    successes, and each failure until the threshold is reached.
    """
    before, after = (
        state.get("probes", Frozen()).get(step.detail.probe, Frozen())
        for state in before_and_after(trace, step)
    )
    if not after or before == after:
        return ""
    if step.detail.probe == "readiness":  # the film shows a success together with its effect
        return f"readiness {after.answer}" if after.times == 1 and after.answer != "yes" else ""
    max_repeats = 1 if after.answer == "yes" else after.needed
    return f"{step.detail.probe} {after.answer}" if after.times <= max_repeats else ""


def _classify_event(trace: Trace, step: Step) -> str:
    before, after = before_and_after(trace, step)
    if step.detail.reason in {"Evicted", "SandboxChanged", "TaintManagerEviction"}:
        return str(step.detail.reason)
    if step.detail.reason == "DeadlineExceeded":
        return "DeadlineExceeded" if _is_first_event(trace, step) else ""
    if step.detail.reason == "Unhealthy" and errored_probe(step.detail.message):
        return "probe error" if _is_first_event(trace, step) else ""
    if _is_refusal(step, after):
        return "missing" if _is_first_event(trace, step) else ""
    if step.detail.reason == "Pulling" and _is_slow_pull(trace, step):
        return "pull"
    state = after.get("state", "")
    return state if state in {"backing off", "no image"} and before.get("state") != state else ""


def _is_refusal(step: Step, state: Frozen) -> bool:
    """Return whether an event says why a container cannot start, other than for a failed pull."""
    if step.detail.reason in ("FailedMount", "InspectFailed", "ErrImageNeverPull"):
        return True
    message = str(step.detail.message)
    refusal = _read_findings(state).get("start", Frozen()).get("message")
    return lacks_object(message) or message == START_FAILED.format(cause=refusal)


def _is_first_event(trace: Trace, step: Step) -> bool:
    """Return whether an event is the first with its message since its Pod was created."""
    lines = trace.where("create", pod=pod_of(step))
    creations = (line.index for line in lines if not trace.script.is_futile(line.index))
    created = max((index for index in creations if index < step.index), default=0)
    events = trace.where("event", actor=step.actor, message=step.detail.message)
    return not any(created < event.index < step.index for event in events)


def _is_slow_pull(trace: Trace, step: Step) -> bool:
    """Return whether an image pull takes any time."""
    later_events = (
        later_step
        for later_step in map(trace.step, range(step.index + 1, len(trace)))
        if later_step.actor == step.actor and later_step.kind == "event"
    )
    end = next(later_events, None)
    return end is None or end.time_us > step.time_us


def _classify_requests(trace: Trace, step: Step) -> str:
    """Return the kind of beat for the first second in which requests are lost, and for the first
    second after that in which none are.
    """
    before = next(
        (
            earlier_step
            for earlier_step in map(trace.step, reversed(range(step.index)))
            if earlier_step.kind == "requests" and earlier_step.actor == step.actor
        ),
        None,
    )
    was_losing = before is not None and bool(before.detail.lost)
    if step.detail.lost:
        return "" if was_losing else "lost"
    return "answered" if was_losing else ""


def _classify_status(trace: Trace, step: Step) -> str:
    """Return the kind of beat for a new status: a crash loop, a change of readiness, or the end."""
    before, after = before_and_after(trace, step)
    is_waiting = any(
        container.state == "backing off" for container in after.get("containers", Frozen()).values()
    )
    if is_waiting and after.status == "CrashLoopBackOff" and before.get("status") != after.status:
        return "CrashLoopBackOff"
    obstacles = [
        _read_findings(pod).get("ready", Frozen()).get("reason") for pod in (before, after)
    ]
    if obstacles[1] == "unfinished" and obstacles[0] != "unfinished":
        return "unfinished"
    if (
        before.get("is_ready") != after.get("is_ready")
        and after.get("phase") == "Running"
        and not after.is_ending
    ):
        has_readiness_probe = any(
            "readiness" in container.probes for container in after.containers.values()
        )
        if after.is_ready:
            return "ready"
        # Without a readiness probe, only an exit ends readiness, and that has its own beat.
        return "unready" if has_readiness_probe else ""
    has_just_ended = (
        after.get("phase") in {"Succeeded", "Failed"} and before.get("phase") != after.phase
    )
    return str(after.phase) if has_just_ended and not after.is_ending else ""
