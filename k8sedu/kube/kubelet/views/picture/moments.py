"""The moments of a node's run. There is one whenever anything in the picture changes.

Most moments are beats. A process that hangs causes no step, so it gets a moment between two steps.
A probe counts when the kubelet reports its failure, which after a timeout is later than the probe.
"""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterator
from itertools import pairwise, zip_longest
from operator import attrgetter
from typing import NamedTuple

from k8sedu.kube.kubelet.faults import FAULTS
from k8sedu.kube.kubelet.messages import unhealthy_probe
from k8sedu.kube.kubelet.views.beat_context import read_finding
from k8sedu.kube.kubelet.views.beats import (
    FUTILE_LINE,
    Beat,
    beats,
    before_and_after,
    container_of,
    kind_of,
)
from k8sedu.kube.kubelet.views.picture.states import (
    list_changed_containers,
    read_condition,
    read_state,
)
from k8sedu.trace import Frozen, Step, Trace

STATUS = "status"
"""The kind of a moment without an event of its own. It keeps the title for a while."""
CALM_US = 3_000_000
"""If nothing happens for this long, the title says how things stand."""
NAMES = {
    "pause container": "sandbox",
    "start container": "started",
    "stop container": "sigterm",
    "killed": "sigkill",
    "out of memory": "oom",
    "backing off": "backoff",
    "CrashLoopBackOff": "crashloop",
    "no image": "noimage",
    "not ready": "nodelost",
    "startup yes": "passed",
    "probe error": "noresult",
    "DeadlineExceeded": "deadline",
    "TaintManagerEviction": "Evicted",
    "SandboxChanged": "nosandbox",
    "Succeeded": "succeeded",
    "Failed": "failed",
    FUTILE_LINE: "futile",
}
"""Kind of beat → the name of its moment, if that differs. A walkthrough's `at` needs one word."""
LINES = frozenset({*FAULTS.kinds, "futile"})
ROUTINE = frozenset({"start", "sandbox", "started", "ready", "serves", "passed", "futile", STATUS})
"""The moments for which the picture does not open another Pod."""
_TIME = attrgetter("time_us")


class Moment(NamedTuple):
    """The picture from a time on."""

    time_us: int
    kind: str
    last: int
    """The index of the step whose frame it shows."""
    pod: str = ""
    containers: tuple[str, ...] = ()
    beat: Beat | None = None


class ProcessChange(NamedTuple):
    """What the process of a container does from a time on."""

    time_us: int
    last: int
    pod: str
    container: str
    condition: str
    is_running: bool


def list_process_changes(trace: Trace) -> list[ProcessChange]:
    """Return when processes begin and cease to load or to hang, in order for each container."""
    versions: defaultdict[tuple[str, str], list[tuple[Step, Frozen]]] = defaultdict(list)
    for step, pod, name, container in list_changed_containers(trace):
        known = versions[pod, name]
        container = container or Frozen(state="ended")  # noqa: PLW2901 (a gone Pod has no process)
        if container.get("process", ()) != (known[-1][1].get("process", ()) if known else ()):
            known.append((step, container))
    changes = []
    for (pod, name), known in versions.items():
        condition = ""
        for (step, container), later in zip_longest(known, known[1:]):
            end_us = later[0].time_us if later else trace.duration_us + 1
            planned_us = (1_000 * since_ms for since_ms, _ in container.get("process", ()))
            times_us = [time_us for time_us in planned_us if step.time_us < time_us < end_us]
            for time_us in (step.time_us, *times_us):
                if read_condition(container, time_us) != condition:
                    condition = read_condition(container, time_us)
                    last = max(bisect_left(trace.steps, time_us, key=_TIME) - 1, step.index)
                    is_running = container["state"] != "ended"
                    changes.append(ProcessChange(time_us, last, pod, name, condition, is_running))
    return changes


def list_moments(trace: Trace, changes: list[ProcessChange]) -> list[Moment]:
    """Return all moments of a run but its end."""
    moments = [_make_moment(trace, beat) for beat in beats(trace, _classify_step)]
    for change in changes:
        if change.is_running and change.condition != "loading":
            kind = "hangs" if change.condition else "serves"
            names = (change.container,)
            moments.append(Moment(change.time_us, kind, change.last, change.pod, names))
    moments += _list_status_moments(trace, {moment.time_us for moment in moments})
    moments.sort(key=attrgetter("time_us", "last"))
    moments = list(_extend_to_next_event(trace, moments))
    return sorted([*moments, *_list_calm_moments(trace, moments)], key=_TIME)


def make_status_moment(trace: Trace, time_us: int, kind: str = STATUS) -> Moment:
    """Return a moment that shows all steps up to a time."""
    return Moment(time_us, kind, max(bisect_right(trace.steps, time_us, key=_TIME) - 1, 0))


def _classify_step(trace: Trace, step: Step) -> str:
    if step.kind == "probe":
        return "startup yes" if step.detail["probe"] == "startup" and step.detail["answer"] else ""
    reason = step.detail["reason"] if step.kind == "event" else ""
    if reason == "Unhealthy" and unhealthy_probe(step.detail["message"]):
        probe, result = read_failure(step)
        return f"{probe} {result.answer or 'no answer'}" if is_counted(step) else ""
    if reason == "Killing":
        return "prestop" if _begins_sleep_hook(trace, step) else ""
    return "" if reason in ("Pulled", "Created", "Started") else kind_of(trace, step)


def read_failure(step: Step) -> tuple[str, Frozen]:
    """Return the kind and the state of the probe whose failure an `Unhealthy` event reports. Both
    are empty if the probe could not run.
    """
    probe = unhealthy_probe(step.detail["message"])
    return probe, _find_container(step).get("probes", Frozen()).get(probe, Frozen())


def read_failure_cause(step: Step) -> Frozen:
    """Return the finding about the failure that an `Unhealthy` event reports."""
    return read_finding(_find_container(step), unhealthy_probe(step.detail["message"]))


def is_counted(step: Step) -> bool:
    """Return whether a failure counts toward a threshold that would change something."""
    probe, result = read_failure(step)
    container = _find_container(step)
    if not result or read_state(container) not in ("ready", "unready"):
        return False
    return 0 < result.times <= result.needed and (probe != "readiness" or container.is_ready)


def _find_container(step: Step) -> Frozen:
    pod, _, name = step.actor.partition("/")
    pods = step.expect_frame()["pods"]
    container: Frozen = pods[pod]["containers"][name] if pod in pods else Frozen()
    return container


def _begins_sleep_hook(trace: Trace, step: Step) -> bool:
    """Return whether a preStop hook begins that only sleeps, and so needs no call of its own."""
    last = bisect_right(trace.steps, step.time_us, key=_TIME)
    later_steps = trace.steps[step.index + 1 : last]
    has_call = any(later.actor == step.actor and later.kind == "call" for later in later_steps)
    _, container = before_and_after(trace, step)
    return not has_call and bool(container) and read_state(container) == "prestop"


def _make_moment(trace: Trace, beat: Beat) -> Moment:
    step = beat.step
    kind = NAMES.get(beat.kind, beat.kind)
    pod = beat.pod
    names = tuple(filter(None, map(container_of, beat.steps)))
    if step.kind == "event" and unhealthy_probe(step.detail.message):
        _, result = read_failure(step)
        kind = "threshold" if result.times == result.needed else "failure"
    elif "container" in step.detail:  # only the script's record says which Pod a line meant
        line = trace.script.find_line(step.index)
        target = line.targets[0] if line and line.targets else step.detail.container
        pod, _, name = target.rpartition("/")
        names = (name,)
    return Moment(step.time_us, kind, step.index, pod, names, beat)


def _list_status_moments(trace: Trace, busy_us: set[int]) -> Iterator[Moment]:
    """Yield a moment for each other time at which the picture changes."""
    old_summary = None
    for step, later in zip_longest(trace.steps, trace.steps[1:]):
        if later is None or later.time_us > step.time_us:
            summary = _summarize_frame(step.expect_frame())
            if summary != old_summary and step.time_us not in busy_us:
                yield Moment(step.time_us, STATUS, step.index)
            old_summary = summary


def _summarize_frame(frame: Frozen) -> list[object]:
    """Return the values that the picture shows, except amounts that only grow at their rate."""
    node = frame["node"]
    values = [frame.get("files"), node["is_cut"], node["is_lost"], node["pressure"]]
    values.append(node.get("disk_growth") or node.get("disk_used"))
    for name, pod in frame["pods"].items():
        values += (name, pod["status"], pod["ready"], pod["is_ready"], pod["ip"], pod["pause"])
        for container in pod["containers"].values():
            values += (read_state(container), container["restarts"], container["until_ms"])
            values += (container["growth"], container.get("files"), container["is_ready"])
    return values


def _extend_to_next_event(trace: Trace, moments: list[Moment]) -> Iterator[Moment]:
    """Let each moment show the steps of its instant that have no moment of their own."""
    for moment, later in zip_longest(moments, moments[1:]):
        last = make_status_moment(trace, moment.time_us).last
        if later is not None and later.time_us == moment.time_us:
            last = later.beat.steps[0].index - 1 if later.beat else later.last
            if later.kind in ("started", "restart", "sigterm", "prestop"):
                # The steps before these already prepare them, as an image pull does.
                last = moment.last + (moment.kind == "exec")
        yield moment._replace(last=max(last, moment.last))


def _list_calm_moments(trace: Trace, moments: list[Moment]) -> Iterator[Moment]:
    times_us = [moment.time_us for moment in moments if moment.kind != STATUS]
    busy_us = set(map(_TIME, moments))
    for time_us, next_us in pairwise([*times_us, trace.duration_us]):
        if next_us - time_us > 2 * CALM_US and time_us + CALM_US not in busy_us:
            yield make_status_moment(trace, time_us + CALM_US)
