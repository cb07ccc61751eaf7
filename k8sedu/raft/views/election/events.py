"""Group the steps of a trace into events: everything that one server does at one moment.

The arrival of a vote request, the adoption of its term and the granted vote are three steps in the
trace, but one event in the film.
"""

from collections.abc import Sequence
from operator import attrgetter
from typing import NamedTuple, cast

from k8sedu.language import Words, say
from k8sedu.raft.faults import FAULTS
from k8sedu.raft.frames import GroupFrame
from k8sedu.raft.views.narration.captions import telling
from k8sedu.sim.outcomes import describe_outcome
from k8sedu.trace import Frozen, LineRecord, Step, Trace
from k8sedu.trace.script import REFUSED

CAUSES = (
    "receive_",
    "election_timeout",
    "heartbeat_timeout",
    "client_request",
    "disk_written",
    "snapshot",
)
"""Prefixes of kinds that start a new event, even at the same time as the previous step.
"""

UNRECORDED = "unrecorded_line"
"""The kind of the step that stands for a line which has changed nothing so far. Its detail has the
`caption`.
"""

_KIND = attrgetter("kind")


class Event(NamedTuple):
    """The steps of one server at one moment, and the frame before them."""

    steps: tuple[Step, ...]
    before: GroupFrame | None
    line: LineRecord | None = None
    """The line of the script that is due in this event, with its outcome at that time."""

    @property
    def step(self) -> Step:
        """The most important step."""
        return self.steps[0] if len(self.steps) == 1 else telling(self.steps)

    @property
    def last(self) -> Step:
        """The last step, whose frame is shown."""
        return self.steps[-1]

    @property
    def kinds(self) -> frozenset[str]:
        """The kinds of the event's steps."""
        return frozenset(map(_KIND, self.steps))


def events(trace: Trace, *, first: int = 0) -> tuple[Event, ...]:
    """Group the steps of a trace into events, beginning with the step at the index `first`."""
    groups: list[Event] = []
    fault_kinds = FAULTS.index_by_step()
    before = trace[first - 1].frame if first else None
    find_line = trace.script.find_line
    for step in trace[first:]:
        if (line := find_line(step.index)) and (event := _build_line_event(trace, line, step)):
            groups.append(event._replace(before=cast("GroupFrame | None", before)))
        elif groups and step.kind not in fault_kinds and _is_same_event(groups[-1].last, step):
            groups[-1] = Event((*groups[-1].steps, step), groups[-1].before, groups[-1].line)
        else:
            groups.append(Event((step,), cast("GroupFrame | None", before)))
        before = step.frame
    return tuple(groups)


def _build_line_event(trace: Trace, line: LineRecord, step: Step) -> Event | None:
    """Return the event that a step of a line begins, or None if it is an ordinary step."""
    if step.index in line.idle_steps:
        caption = say(
            "**“{line}” ends,** which changes nothing.",
            "**“{line}”结束，**没有带来任何变化。",
            line=line.beginning,
        )
        return Event((replace_with_caption(step, caption),), None)
    if step.index != find_main_step(trace, line):
        return None
    line = line.rewind_to(line.time_us)
    # A refusal without an actor has not reached any server.
    if trace.script.is_futile(step.index) or (line.outcome == REFUSED and not step.actor):
        step = replace_with_caption(step, describe_outcome(trace.system, line))
    return Event((step,), None, line)


def find_main_step(trace: Trace, line: LineRecord) -> int | None:
    """Return the index of the step that shows a line at its own time, if there is one."""
    steps = [trace[index] for index in line.steps if trace[index].time_us == line.time_us]
    # `force_new_cluster` begins with a crash and a restart.
    main_step = min(steps, key=lambda step: step.kind != line.kind, default=None)
    return None if main_step is None else main_step.index


def replace_with_caption(step: Step, caption: Words) -> Step:
    """Return a step at the same place that only has a caption, so that it gets no mark."""
    return step._replace(kind=UNRECORDED, actor="", detail=Frozen(caption=caption))


def _is_same_event(previous: Step, step: Step) -> bool:
    # Steps without an actor, such as changes to the network, are never joined.
    is_same_moment = step.time_us == previous.time_us and step.actor == previous.actor != ""
    return is_same_moment and not step.kind.startswith(CAUSES)


def between(
    all_events: Sequence[Event], *, start_ms: float | None, end_ms: float | None
) -> tuple[Event, ...]:
    """Return the events in a time range, starting with the state at the start of the range."""
    end_us = float("inf") if end_ms is None else end_ms * 1000
    start_us = 0 if start_ms is None else start_ms * 1000
    # The last event before the range has the state in which the range begins.
    first = max(
        (number for number, event in enumerate(all_events) if event.last.time_us < start_us),
        default=0,
    )
    return tuple(event for event in all_events[first:] if event.last.time_us <= end_us)
