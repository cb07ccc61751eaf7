"""The data for charts: the states of servers over time, and the flights of messages.

A trace is a sequence of moments, but a chart shows spans of time. These functions convert one to
the other. They contain no drawing, so the data of a chart can be tested without an image.

A frame contains only the messages in flight. A message that arrives in the same microsecond in
which it was sent is not in any frame, so it is not drawn.

Left out: runs without frames, which contain nothing to draw.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple, TypeVar

from k8sedu.raft.frames import MessageFrame, NodeFrame, frame_of
from k8sedu.trace import NoFramesError, Step, Trace

Value = TypeVar("Value")

LOSSES = ("message_lost", "message_dropped")

LOSSES_ON_ARRIVAL = ("partition", "receiver is down")
"""The causes for which a message is lost on arrival, and not in the network."""


class Span(NamedTuple):
    """A span of time in which a property of one server stayed the same."""

    start_us: int
    end_us: int


class State(NamedTuple):
    """The state of a server in a lane of a timeline."""

    status: str
    role: str
    term: int


class Flight(NamedTuple):
    """The flight of one message, or the part of the flight that is in the run."""

    number: int
    kind: str
    sender: str
    receiver: str
    term: int
    sent_us: int
    end_us: int
    is_lost: bool
    is_lost_on_its_way: bool
    """Whether the network lost the message; False if its receiver was down or behind a partition.
    """
    is_reply: bool
    is_refusal: bool


def require_framed_steps(trace: Trace) -> tuple[Step, ...]:
    """Return the steps of a run with frames.

    Raises:
        NoFramesError: the run has no frames, or no steps at all.
    """
    if not trace.steps:
        raise NoFramesError(f"{trace!r} has no steps; simulate the run with frames=True.")
    frame_of(trace[0])  # raises if the run has no frames
    return trace.steps


def names(trace: Trace) -> tuple[str, ...]:
    """Return the servers of the run, in the order of the group."""
    return tuple(frame_of(require_framed_steps(trace)[0])["nodes"])


def spans(
    trace: Trace, name: str, look: Callable[[NodeFrame], Value], *, end_us: int | None = None
) -> list[tuple[Span, Value]]:
    """Return the spans in which `look` returns the same value for a server; the last one reaches to
    the end of the run. O(steps).

    Spans of zero length are left out, because they are invisible.
    """
    changes: list[tuple[int, Value]] = []
    for step in require_framed_steps(trace):
        value = look(frame_of(step)["nodes"][name])
        if not changes or changes[-1][1] != value:
            changes.append((step.time_us, value))
    ends = [start for start, _ in changes[1:]] + [trace.duration_us if end_us is None else end_us]
    return [
        (Span(start, end), value)
        for (start, value), end in zip(changes, ends, strict=True)
        if end > start
    ]


def state(node: NodeFrame) -> State:
    """Return the state of a server."""
    return State(node["status"], node["role"], node["term"])


def flights(trace: Trace, *, start_us: int = 0, end_us: int | None = None) -> list[Flight]:
    """Return the messages that were in flight between two times, in the order of sending. O(steps ×
    messages in flight).
    """
    end_us = trace.duration_us if end_us is None else end_us
    messages: dict[str, MessageFrame] = {}
    losses: dict[int, Step] = {}
    for step in require_framed_steps(trace):
        if step.kind in LOSSES:
            losses[step.detail.message] = step
        if step.frame is not None and step.time_us <= end_us:
            messages.update(frame_of(step)["messages"])
    all_flights = (
        _build_flight(message, losses.get(message["id"])) for message in messages.values()
    )
    return [flight for flight in all_flights if flight.end_us >= start_us]


def _build_flight(message: MessageFrame, loss: Step | None) -> Flight:
    """Return the flight of a message, up to its arrival or loss."""
    is_lost = message["lost"] or loss is not None
    is_lost_in_network = is_lost and (
        loss is None or loss.detail.get("why") not in LOSSES_ON_ARRIVAL
    )
    end_us = message["due_us"] if loss is None else loss.time_us
    return Flight(
        number=message["id"],
        kind=message["kind"],
        sender=message["sender"],
        receiver=message["receiver"],
        term=message["term"],
        sent_us=message["sent_us"],
        end_us=end_us,
        is_lost=is_lost,
        is_lost_on_its_way=is_lost_in_network,
        is_reply=message["reply"],
        is_refusal=message["reject"],
    )


class Reign(NamedTuple):
    """A leader with its term and the time of its election."""

    leader: str
    term: int
    start_us: int


def reigns(trace: Trace) -> list[Reign]:
    """Return the leaders of a run with their terms and election times."""
    return [
        Reign(step.actor, frame_of(step)["nodes"][step.actor]["term"], step.time_us)
        for step in trace.where("become_leader")
        if step.frame is not None
    ]
