"""The messages in each picture of a step, as data for the architecture film."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import NamedTuple

from k8sedu.borg.frames import ShardFrame, frame_of
from k8sedu.borg.views.layout import SHARD_H, SHARD_W, Layout, Place
from k8sedu.language import Words
from k8sedu.trace import Step

_SPACING = 24
"""The distance between messages that stand next to each other."""
_CLEARANCE = 14
"""The distance from the edge of a box to the center of a message."""
_BELOW_REPLICA = 66
_BESIDE_REPLICA = 44
"""These two distances are measured from the center of the replica."""


class Flying(NamedTuple):
    """A message at its current position."""

    id: str
    x: float
    y: float
    text: str
    role: str
    hollow: bool = False
    gone: bool = False
    """Whether the message was lost."""


CHAPTERS: dict[str, tuple[str, ...]] = {
    "poll": ("ask", "arrive", "report", "compare", "pass on"),
    "place": ("decide", "write", "copy", "order"),
    "reject_stale": ("decide", "write"),
    "fetch": ("write", "decide"),
    "submit": ("write", "copy"),
    "grant_vote": ("vote", "count"),
    "machine_down": ("write", "copy"),
    "finish": ("write", "copy"),
    "kill_duplicate": ("write", "order"),
}
"""Kind of step → the names of the pictures that show it, in order."""
SIGNS = {
    "?": Words("?: a poll of a borglet", "?：对 Borglet 的轮询"),
    "L": Words("L: a log entry", "L：日志条目"),
    "A": Words("A: a task's assignment", "A：任务的分配"),
    "=": Words("=: an update of the copy", "=：缓存的更新"),
    "+": Words("+: a vote", "+：选票"),
    "×": Words("×: an order to kill a task", "×：终止任务的命令"),
}


def explain_message(message: Flying) -> Words:
    """Return what the sign or the number on a message means."""
    if message.hollow:
        return Words("number: lines of a full report", "数字：完整上报的行数")
    return SIGNS.get(message.text, Words("number: changed lines", "数字：有变化的行数"))


def messages(step: Step, chapter: str, layout: Layout) -> Iterator[Flying]:
    """Return the messages to draw in one picture of a step."""
    if step.kind == "poll":
        yield from _poll(step, chapter, layout)
    elif step.kind == "grant_vote":
        yield from _vote(step, chapter, layout)
    else:
        yield from _line(step, chapter, layout)


def _poll(step: Step, chapter: str, layout: Layout) -> Iterator[Flying]:
    more = frame_of(step).more
    master = more.ready or step.actor
    for name, part in more.shards.items():
        shard = layout.shard(name)
        mine = [machine for machine in part["parts"] if machine in layout.machines]
        for number, machine in enumerate(mine):
            yield from _question(
                machine,
                chapter,
                _spread(shard, number, len(mine)),
                layout,
                answers=more.borglets[machine].answers,
                lines=1 + len(more.borglets[machine].tasks),
            )
    if chapter in {"compare", "pass on"} and master in layout.replicas:
        yield from _differences(more.shards, chapter, layout.replica(master), layout)


def _differences(
    shards: Mapping[str, ShardFrame], chapter: str, master: Place, layout: Layout
) -> Iterator[Flying]:
    """Yield the differences, first at their link shards, then next to each other at the master."""
    passing = [name for name, part in shards.items() if part.get("passed_lines", 0)]
    for number, name in enumerate(passing):
        shard = layout.shard(name)
        if chapter == "pass on":
            at = Place(master.x + _offset_in_row(number, len(passing)), master.y + _BELOW_REPLICA)
        else:  # above the shard's right corner
            at = Place(shard.x + SHARD_W / 2 - _CLEARANCE, shard.y - SHARD_H / 2 - 13)
        yield Flying(f"difference/{name}", *at, str(shards[name]["passed_lines"]), "orange")


def _question(
    machine: str, chapter: str, at: Place, layout: Layout, *, answers: bool, lines: int
) -> Iterator[Flying]:
    """Yield a poll on its way to a borglet, or the report on its way to the link shard."""
    target = layout.machine(machine)
    if chapter == "ask":
        yield Flying(f"poll/{machine}", *at, "?", "blue")
    elif chapter == "arrive":
        yield Flying(
            id=f"poll/{machine}",
            x=target.x,
            y=target.y - _CLEARANCE,
            text="?",
            role="blue",
            gone=not answers,
        )
    elif answers and chapter == "report":
        yield Flying(f"poll/{machine}", *at, str(lines), "grey", hollow=True)


def _spread(shard: Place, number: int, count: int) -> Place:
    """Place messages next to each other below a link shard."""
    return Place(shard.x + _offset_in_row(number, count), shard.y + SHARD_H / 2 + _CLEARANCE)


def _offset_in_row(number: int, count: int) -> float:
    """Return the distance of one of `count` messages from the center of their row."""
    return _SPACING * (number - (count - 1) / 2)


def _beside(replica: Place, sender: Place) -> Place:
    """Return the position of a message at a replica, on the side from which it came."""
    if replica == sender:
        return Place(replica.x, replica.y + 48)
    direction = 1 if sender.x > replica.x else -1
    return Place(replica.x + _BESIDE_REPLICA * direction, replica.y + 26)


def _vote(step: Step, chapter: str, layout: Layout) -> Iterator[Flying]:
    voter = layout.replica(step.actor)
    candidate = layout.replicas.get(step.detail.to)
    if candidate is None:
        return
    at = (
        Place(voter.x, voter.y + _BELOW_REPLICA) if chapter == "vote" else _beside(candidate, voter)
    )
    yield Flying(f"vote/{step.actor}", *at, text="+", role="sky")


def _line(step: Step, chapter: str, layout: Layout) -> Iterator[Flying]:
    """Yield the messages of a decision: a log line, its copies, and the order to a borglet."""
    more = frame_of(step).more
    master = layout.replicas.get(more.ready)
    if master is None:
        return
    if chapter == "decide":
        yield Flying(
            id="assignment",
            x=layout.desk.x + _CLEARANCE,
            y=layout.desk.y,
            text="A" if step.kind != "fetch" else "=",
            role="purple",
        )
    elif chapter == "write":
        involves_scheduler = step.kind in {"place", "reject_stale", "fetch"}
        text = {"place": "A", "reject_stale": "A", "fetch": "="}.get(step.kind, "L")
        yield Flying(
            id="assignment" if involves_scheduler else "line",
            x=master.x - _BESIDE_REPLICA,
            y=master.y,
            text=text,
            role="purple" if involves_scheduler else "green",
            gone=step.kind == "reject_stale",
        )
    elif chapter == "copy":
        for name, replica in more.replicas.items():
            if replica.role != "down":
                place = layout.replica(name)
                yield Flying(
                    id=f"copy/{name}" if name != more.ready else "line",
                    x=place.x,
                    y=place.y + _BELOW_REPLICA,
                    text="L",
                    role="green",
                )
    elif chapter == "order":
        machine = step.detail.get("machine", step.actor)
        if machine in layout.machines:
            target = layout.machine(machine)
            yield Flying(
                id="assignment",
                x=target.x,
                y=target.y - _CLEARANCE,
                text="×" if step.kind == "kill_duplicate" else "A",
                role="purple",
            )
