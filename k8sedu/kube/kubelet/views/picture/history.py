"""What the lanes of a node's run show, and which Pods the whole picture needs room for."""

from bisect import bisect_right
from collections import Counter, defaultdict
from dataclasses import dataclass, field
from operator import attrgetter
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.kube.kubelet.faults import SYSTEM
from k8sedu.kube.kubelet.views.beat_context import read_finding
from k8sedu.kube.kubelet.views.picture.moments import (
    LINES,
    ROUTINE,
    STATUS,
    Moment,
    is_counted,
    list_moments,
    list_process_changes,
    read_failure,
    read_failure_cause,
)
from k8sedu.kube.kubelet.views.picture.states import Amount, list_changed_containers, read_state
from k8sedu.language import plural
from k8sedu.trace import Frozen, Step, Trace

_TIME = attrgetter("time_us")


class FilmError(K8sEduError, ValueError):
    """Raised when a run cannot be shown as the picture of a Pod."""


class Stretch(NamedTuple):
    """The state of a container from a time on, up to the next stretch."""

    time_us: int
    state: str
    """A key of `STATES` or of `CONDITIONS`, or "" for nothing."""
    length_s: int = 0
    """The full length of a back-off, or the time from SIGTERM to the end of the grace period."""
    is_remainder: bool = False
    """Whether a part of the grace period had passed before SIGTERM, as after a preStop hook."""
    is_overtime: bool = False
    """Whether too little of it was left, so that the container gets the minimum instead."""


class ProbeMark(NamedTuple):
    """The result of one probe."""

    time_us: int
    has_passed: bool
    failures: int = 0
    """The number of failures in a row, or 0 if this result changes nothing."""
    cause: Frozen = Frozen()
    """The kubelet's finding about a failure."""


@dataclass
class Track:
    """The past of one container."""

    spec: Frozen
    """Its first state, which has everything from the manifest."""
    states: list[Stretch] = field(default_factory=list)
    conditions: list[Stretch] = field(default_factory=list)
    events: list[Moment] = field(default_factory=list)
    probes: defaultdict[str, list[ProbeMark]] = field(default_factory=lambda: defaultdict(list))
    memory: list[Amount] = field(default_factory=list)
    has_files: bool = False

    @property
    def is_calm(self) -> bool:
        """Whether the container only starts and works."""
        return all(event.kind in ROUTINE for event in self.events)


class History:
    """The moments of a run, and the past of each container.

    Raises:
        FilmError: the run is from another system, or has no frames.
    """

    def __init__(self, trace: Trace) -> None:
        """Read the whole run; O(steps × containers)."""
        if trace.system != SYSTEM or not len(trace) or trace[0].frame is None:
            raise FilmError(
                f"got a run of {trace.system!r} with {plural(len(trace), 'step')}, expected a run"
                " from kube.kubelet.simulate with frames"
            )
        self.trace = trace
        self.pods: dict[str, Frozen] = {}
        """The first state of each Pod."""
        self.created: dict[str, int] = {}
        """Pod → the first step at which it exists."""
        self.tracks: dict[tuple[str, str], Track] = {}
        self.node_memory: list[Amount] = []
        self.requests: defaultdict[str, list[Step]] = defaultdict(list)
        self._read_containers()
        self._read_probes_and_requests()
        changes = list_process_changes(trace)
        for change in changes:
            track = self.tracks[change.pod, change.container]
            track.conditions.append(Stretch(change.time_us, change.condition))
        self.moments = list_moments(trace, changes)
        self.events = [moment for moment in self.moments if moment.kind != STATUS]
        self.notable = [m for m in self.events if m.kind not in ROUTINE and m.pod in self.pods]
        for moment in self.events:
            self._assign_event(moment)

    def _read_containers(self) -> None:
        for step, pod, name, container in list_changed_containers(self.trace):
            pods = step.expect_frame()["pods"]
            if container is not None and (pod, name) not in self.tracks:
                self.pods.setdefault(pod, pods[pod])
                self.created.setdefault(pod, step.index)
                self.tracks[pod, name] = Track(container)
            track = self.tracks[pod, name]
            _add_state(track.states, step.time_us, container)
            track.has_files |= bool(container and container.get("files"))
            amount = Amount.of(step.time_us, *filter(None, [container]))
            if _is_new_amount(track.memory, amount):
                track.memory.append(amount)
                everything = (c for state in pods.values() for c in state["containers"].values())
                self.node_memory.append(Amount.of(step.time_us, *everything))

    def _read_probes_and_requests(self) -> None:
        for step in self.trace:
            pod, _, name = step.actor.partition("/")
            if step.kind == "requests":
                self.requests[pod].append(step)
            elif step.kind == "probe" and step.detail["answer"]:
                mark = ProbeMark(step.time_us, has_passed=True)
                self.tracks[pod, name].probes[step.detail["probe"]].append(mark)
            elif step.kind == "event" and step.detail["reason"] == "Unhealthy":
                probe, result = read_failure(step)
                if result:
                    failures = result.times if is_counted(step) else 0
                    mark = ProbeMark(
                        step.time_us,
                        has_passed=False,
                        failures=failures,
                        cause=read_failure_cause(step),
                    )
                    self.tracks[pod, name].probes[probe].append(mark)

    def _assign_event(self, moment: Moment) -> None:
        """Add an event to its containers. That of a Pod or the node goes to the first main one."""
        is_about_node = moment.kind in LINES and not moment.pod
        for pod in self.pods if is_about_node else self.pods.keys() & {moment.pod}:
            containers = self.pods[pod].containers
            names = [name for name in moment.containers if name in containers]
            first_main = next(name for name, spec in containers.items() if spec.kind == "main")
            for name in names or [first_main]:
                self.tracks[pod, name].events.append(moment)

    @property
    def main_pod(self) -> str:
        """The Pod to which the most happens."""
        counts = Counter(moment.pod for moment in self.notable)
        return max(self.pods, key=counts.__getitem__, default="")

    @property
    def is_node_short(self) -> bool:
        """Whether the node's memory matters, because the Pods use at least half of it."""
        ends_us = [*map(_TIME, self.node_memory[1:]), self.trace.duration_us]
        amounts = zip(self.node_memory, ends_us, strict=False)
        peak = max((amount.at(end_us) for amount, end_us in amounts), default=0)
        return bool(2 * peak >= self.trace[0].expect_frame().node.memory)

    def find_open_pod(self, moment: Moment) -> str:
        """Return the Pod of the latest notable event, or else the first one that exists."""
        position = bisect_right(
            self.notable, (moment.time_us, moment.last), key=attrgetter("time_us", "last")
        )
        latest = [self.notable[position - 1].pod] if position else []
        candidates = (*latest, *self.pods)
        return next((name for name in candidates if self.created[name] <= moment.last), "")

    def check_pod(self, pod: str) -> None:
        """Raise FilmError unless the name is empty, or that of a Pod of this run."""
        if pod and pod not in self.pods:
            raise FilmError(f"got the Pod {pod!r}, expected one of {', '.join(self.pods)}")


def _add_state(states: list[Stretch], time_us: int, container: Frozen | None) -> None:
    state = "" if container is None else read_state(container)
    if states and states[-1].state == state:
        return
    length_ms = 0
    if container is not None and state == "stopping":
        length_ms = container.until_ms - time_us // 1_000
    if container is not None and state == "backoff" and container.until_ms:
        length_ms = container.until_ms - container.since_ms
        if states[-1].state in ("exited", "failed"):  # a back-off counts from the exit
            time_us = states[-1].time_us
    has_waited = bool(states) and states[-1].state in ("prestop", "last")
    is_remainder = has_waited and states[-1].time_us < time_us
    is_overtime = bool(container and read_finding(container, "stop").get("is_overtime"))
    states.append(Stretch(time_us, state, round(length_ms / 1_000), is_remainder, is_overtime))


def _is_new_amount(amounts: list[Amount], amount: Amount) -> bool:
    """Return whether an amount is more than the continuation of the last one."""
    last = amounts[-1] if amounts else Amount(0, 0)
    # The simulation rounds to whole bytes.
    return amount.growth != last.growth or abs(amount.used - last.at(amount.time_us)) > 2
