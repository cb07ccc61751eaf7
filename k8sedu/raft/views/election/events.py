"""Group the steps of a trace into events: everything that one server does at one moment.

The arrival of a vote request, the adoption of its term and the granted vote are three steps in the
trace, but one event in the film.
"""

from __future__ import annotations

from collections.abc import Sequence
from operator import attrgetter
from typing import NamedTuple, cast

from k8sedu.raft.faults import FAULTS
from k8sedu.raft.frames import GroupFrame
from k8sedu.raft.views.narration.captions import telling
from k8sedu.trace import Step, Trace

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

_KIND = attrgetter("kind")


class Event(NamedTuple):
    """The steps of one server at one moment, and the frame before them."""

    steps: tuple[Step, ...]
    before: GroupFrame | None
    line: str = ""
    """The line of the script that this event carries out; see `script_lines`."""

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
    for step in trace[first:]:
        if groups and step.kind not in fault_kinds and _is_same_event(groups[-1].last, step):
            groups[-1] = Event((*groups[-1].steps, step), groups[-1].before)
        else:
            groups.append(Event((step,), cast("GroupFrame | None", before)))
        before = step.frame
    return tuple(groups)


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
