"""The data for charts: the states of servers over time.

A trace is a sequence of moments, but a chart shows spans of time. These functions convert one to
the other. They contain no drawing, so the data of a chart can be tested without an image.

Left out: runs without frames, which contain nothing to draw.
"""

from collections.abc import Callable
from typing import NamedTuple

from k8sedu.raft.frames import NodeFrame, frame_of
from k8sedu.trace import NoFramesError, Step, Trace


class Span(NamedTuple):
    """A span of time in which a property of one server stayed the same."""

    start_us: int
    end_us: int


class State(NamedTuple):
    """The state of a server in a lane of a timeline."""

    status: str
    role: str
    term: int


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


def spans[Value](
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
