"""Give an event to each line of the script that has no step at its time.

A line that changes nothing, such as the crash of a server that is down, may leave no step in the
trace. But "nothing happened" is often the answer, so the animation says so.
"""

from bisect import bisect_left

from k8sedu.language import Words, say
from k8sedu.raft.frames import frame_of
from k8sedu.raft.views.election.events import Event, events, find_main_step, replace_with_caption
from k8sedu.sim.outcomes import describe_outcome
from k8sedu.trace import LineRecord, Trace
from k8sedu.trace.script import DONE


def events_with_lines(trace: Trace) -> list[Event]:
    """Return the events of a run, of which one has the `line` for each line that has run."""
    all_events = list(events(trace))
    # From the last line to the first, so that lines at the same position keep their order.
    for line in reversed(trace.script):
        if line.has_run and find_main_step(trace, line) is None:
            event = _build_placeholder_event(trace, line.rewind_to(line.time_us))
            number = bisect_left(all_events, event.last.index, key=lambda other: other.last.index)
            all_events.insert(number + 1, event)
    return all_events


def _build_placeholder_event(trace: Trace, line: LineRecord) -> Event:
    previous = trace[max(line.position - 1, 0)]
    step = replace_with_caption(previous, _describe_line(trace.system, line))
    return Event((step._replace(time_us=line.time_us),), frame_of(previous), line)


def _describe_line(system: str, line: LineRecord) -> Words:
    if line.kind == "request" and line.outcome == DONE:
        return say(
            "**The client is given “{data}”.**", "**客户端收到命令“{data}”。**", **line.arguments
        )
    return describe_outcome(system, line)
