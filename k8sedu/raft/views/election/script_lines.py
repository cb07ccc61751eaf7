"""Find each line of the user's script among the events of its run.

A line that changes nothing, such as the crash of a server that is down, leaves no step in the
trace. But "nothing happened" is often the answer, so it gets an event of its own here.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Iterator
from itertools import groupby
from typing import cast

from k8sedu.language import Words, say
from k8sedu.raft.faults.roles import ROLES
from k8sedu.raft.frames import GroupFrame, frame_of
from k8sedu.raft.views.election.events import Event, events
from k8sedu.raft.views.moment import UNKNOWN_SERVER, leader_of
from k8sedu.raft.views.words import STATUS_WORDS
from k8sedu.sim.faults import Fault
from k8sedu.sim.kinds import Kind, Kinds
from k8sedu.sim.vocabulary import vocabulary_of
from k8sedu.trace import Frozen, Trace

UNRECORDED = "unrecorded_line"
"""The kind of the step that stands for a line without one. Its detail has the `caption`."""
_LEADER_COMMANDS = ("request", "transfer", "change")
"""These lines go to the leader, and wait if it is writing to its disk."""
_NOT_IN_FLIGHT = Words("it is not in flight", "这条消息不在途中")
_NO_EFFECT_REASONS = {
    "drop": _NOT_IN_FLIGHT,
    "delay_message": _NOT_IN_FLIGHT,
    "snapshot": Words("no new entry is applied", "没有新应用的条目"),
    "transfer": Words("it is already taking over", "它已经在接任"),
}


def events_with_lines(trace: Trace) -> list[Event]:
    """Return the events of a run, of which one has the `line` for each line that has run."""
    result = list(events(trace))
    faults = [Fault.parse(line, trace.system) for line in trace.parameters.get("faults", ())]
    for time_us, simultaneous in groupby(faults, key=lambda fault: fault.at_us):
        start = bisect_left(result, time_us, key=lambda event: event.last.time_us)
        end = bisect_right(result, time_us, key=lambda event: event.last.time_us)
        # A violation ends a run before its later lines.
        if start < len(result):
            kinds = cast("Kinds", vocabulary_of(trace.system))
            lines = [(kinds[fault.kind], fault) for fault in simultaneous]
            result[start:end] = _match_lines_to_events(
                lines, result[start:end], result[max(start - 1, 0)]
            )
    return result


def _match_lines_to_events(
    lines: list[tuple[Kind, Fault]], current: list[Event], preceding: Event
) -> Iterator[Event]:
    """Yield the events of one instant with its lines. `preceding` is the event before them.

    Each line claims the first free event in `current` that it can have caused, which is changed in
    place. A line that finds none gets a placeholder, just before the next line's event.
    """
    unmatched: list[tuple[Kind, Fault]] = []
    # The number of an event → the lines without a step that ran just before it.
    unmatched_before: dict[int, list[tuple[Kind, Fault]]] = {}
    for kind, fault in lines:
        candidates = (
            index
            for index, event in enumerate(current)
            if not event.line and _is_effect_of(event, kind, fault)
        )
        if (number := next(candidates, None)) is None:
            unmatched.append((kind, fault))
        else:
            current[number] = current[number]._replace(line=kind.words(fault))
            unmatched_before[number] = unmatched
            unmatched = []
    if not any("violation" in event.kinds for event in current):
        # The remaining lines come last, but before the end of the run.
        end_position = sum(event.last.kind != "end" for event in current)
        unmatched_before[end_position] = unmatched
    for number, previous in enumerate([preceding, *current]):
        yield from (
            _build_placeholder_event(*line, previous) for line in unmatched_before.get(number, ())
        )
        if number < len(current):
            yield current[number]


def _is_effect_of(event: Event, kind: Kind, fault: Fault) -> bool:
    step = event.steps[0]
    if step.kind == "client_request":
        command = step.detail["command"]
        # The trace stores a refused line only as its text, or as the first words of it.
        is_refusal = not step.actor and f"{kind.words(fault)} ".startswith(f"{command} ")
        return is_refusal or command == fault.arguments.get("data")
    node = fault.arguments.get("node")
    is_other = node in frame_of(step)["nodes"] and node != step.actor
    return step.kind in (kind.step or kind.name, f"client_{kind.name}") and not is_other


def _build_placeholder_event(kind: Kind, fault: Fault, previous: Event) -> Event:
    frame = frame_of(previous.last)
    line = kind.words(fault)
    delay = _explain_delay(line, fault, frame)
    detail = Frozen(caption=delay or _explain_no_effect(line, fault, frame), is_futile=not delay)
    step = previous.last._replace(time_us=fault.at_us, kind=UNRECORDED, actor="", detail=detail)
    return Event((step,), frame, line)


def _explain_delay(line: str, fault: Fault, frame: GroupFrame) -> Words | None:
    """Return the caption of a line whose effect comes later; None for other lines."""
    arguments = fault.arguments
    if fault.kind == "drop_next":
        return say(
            "**The next {message_kind} from {sender} to {receiver}** will be lost.",
            "**{sender} 发给 {receiver} 的下一条 {message_kind}** 将会丢失。",
            **arguments,
        )
    if fault.kind == "request" and arguments["node"] not in (None, *ROLES, *frame["nodes"]):
        # The line names neither a server nor a role, so it names a client.
        return say("**The client is given “{data}”.**", "**客户端收到命令“{data}”。**", **arguments)
    node = leader_of(frame) or UNKNOWN_SERVER
    # Of the orders that do not wait, only a transfer can leave no step.
    is_writing = fault.kind != "transfer" or node["disk_busy_until_us"] is not None
    if fault.kind in _LEADER_COMMANDS and is_writing:
        return say("**“{c}” waits** for the disk.", "**“{c}”等待**写盘完成。", c=line)
    return None


def _explain_no_effect(line: str, fault: Fault, frame: GroupFrame) -> Words:
    arguments = fault.arguments
    leader = leader_of(frame) or UNKNOWN_SERVER
    node = frame["nodes"].get(arguments.get("node") or "", UNKNOWN_SERVER)
    reason = _NO_EFFECT_REASONS.get(fault.kind, Words("it is not possible now", "现在无法执行"))
    if node["id"] and (node["status"] != "up" or fault.kind in ("restart", "resume")):
        reason = say("it is {s}", "它的状态是{s}", s=STATUS_WORDS[node["status"]])
    elif node["disk_busy_until_us"] is not None:
        reason = Words("it is writing to its disk", "它正在写盘")
    elif arguments.get("to") in (leader["id"], "leader"):
        reason = Words("it already leads", "它已经是领导者")
    elif arguments.get("to") in frame["nodes"] and arguments["to"] not in leader["voters"]:
        reason = Words("it has no vote", "它没有投票权")
    return say("**“{c}” has no effect:** {why}.", "**“{c}”没有效果：**{why}。", c=line, why=reason)
