"""The messages in each picture of a step, as data for the architecture film."""

from collections.abc import Iterator, Mapping
from typing import NamedTuple

from k8sedu.borg.frames import ShardFrame, frame_of, sides_of
from k8sedu.borg.views.layout import SHARD_H, Layout, Place
from k8sedu.language import Words
from k8sedu.trace import Step

_SPACING = 24
"""The distance between messages that stand next to each other."""
_CLEARANCE = 14
"""The distance from the edge of a box to the center of a message."""
_BELOW_REPLICA = 66
_BESIDE_REPLICA = 44
"""These two distances are measured from the center of the replica."""
_PHONE_AT_MASTER = (22, 36)


class MessageInTransit(NamedTuple):
    """A message at its current position."""

    id: str
    x: float
    y: float
    text: str
    role: str
    hollow: bool = False
    gone: bool = False
    """Whether the message was lost."""


HOPS: dict[str, tuple[str, ...]] = {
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


def explain_message(message: MessageInTransit) -> Words:
    """Return what the sign or the number on a message means."""
    if message.hollow:
        return Words("number: lines of a full report", "数字：完整上报的行数")
    return SIGNS.get(message.text, Words("number: changed lines", "数字：有变化的行数"))


def place_messages(step: Step, hop: str, layout: Layout) -> Iterator[MessageInTransit]:
    """Return the messages to draw in one picture of a step."""
    if step.kind == "poll":
        yield from _place_poll_messages(step, hop, layout)
    elif step.kind == "grant_vote":
        yield from _place_vote(step, hop, layout)
    else:
        yield from _place_log_messages(step, hop, layout)


def _place_poll_messages(step: Step, hop: str, layout: Layout) -> Iterator[MessageInTransit]:
    parts = frame_of(step).more
    master = parts.ready or step.actor
    for name, shard_frame in parts.shards.items():
        shard = layout.shard(name)
        machines = [machine for machine in shard_frame["parts"] if machine in layout.machines]
        for number, machine in enumerate(machines):
            yield from _place_poll_or_report(
                machine,
                hop,
                _locate_below_shard(shard, number, len(machines)),
                layout,
                answers=parts.borglets[machine].answers,
                lines=1 + len(parts.borglets[machine].tasks),
            )
    if hop in {"compare", "pass on"} and master in layout.replicas:
        yield from _place_differences(parts.shards, hop, layout.replica(master), layout)


def _place_differences(
    shards: Mapping[str, ShardFrame], hop: str, master: Place, layout: Layout
) -> Iterator[MessageInTransit]:
    """Yield the differences, first at their link shards, then next to each other at the master."""
    forwarding_shards = [
        name for name, shard_frame in shards.items() if shard_frame.get("passed_lines", 0)
    ]
    half_row = _SPACING * len(forwarding_shards) / 2
    center_x = min(max(master.x, half_row), layout.width - half_row)
    for number, name in enumerate(forwarding_shards):
        shard = layout.shard(name)
        if hop == "pass on":
            position = Place(
                center_x + _offset_in_row(number, len(forwarding_shards)), master.y + _BELOW_REPLICA
            )
        else:  # above the shard's right corner
            position = Place(shard.x + layout.shard_w / 2 - _CLEARANCE, shard.y - SHARD_H / 2 - 13)
        yield MessageInTransit(
            f"difference/{name}", *position, str(shards[name]["passed_lines"]), "orange"
        )


def _place_poll_or_report(
    machine: str, hop: str, position: Place, layout: Layout, *, answers: bool, lines: int
) -> Iterator[MessageInTransit]:
    """Yield a poll on its way to a borglet, or the report on its way to the link shard."""
    target = layout.machine(machine)
    if hop == "ask":
        yield MessageInTransit(f"poll/{machine}", *position, "?", "blue")
    elif hop == "arrive":
        yield MessageInTransit(
            id=f"poll/{machine}",
            x=target.x,
            y=target.y - _CLEARANCE,
            text="?",
            role="blue",
            gone=not answers,
        )
    elif answers and hop == "report":
        yield MessageInTransit(f"poll/{machine}", *position, str(lines), "grey", hollow=True)


def _locate_below_shard(shard: Place, number: int, count: int) -> Place:
    """Place messages next to each other below a link shard."""
    return Place(shard.x + _offset_in_row(number, count), shard.y + SHARD_H / 2 + _CLEARANCE)


def _offset_in_row(number: int, count: int) -> float:
    """Return the distance of one of `count` messages from the center of their row."""
    return _SPACING * (number - (count - 1) / 2)


def _locate_beside_replica(replica: Place, sender: Place) -> Place:
    """Return the position of a message at a replica, on the side from which it came."""
    if replica == sender:
        return Place(replica.x, replica.y + 48)
    direction = 1 if sender.x > replica.x else -1
    return Place(replica.x + _BESIDE_REPLICA * direction, replica.y + 26)


def _place_vote(step: Step, hop: str, layout: Layout) -> Iterator[MessageInTransit]:
    voter = layout.replica(step.actor)
    candidate = layout.replicas.get(step.detail.to)
    if candidate is None:
        return
    position = (
        Place(voter.x, voter.y + _BELOW_REPLICA)
        if hop == "vote"
        else _locate_beside_replica(candidate, voter)
    )
    yield MessageInTransit(f"vote/{step.actor}", *position, text="+", role="sky")


def _place_log_messages(step: Step, hop: str, layout: Layout) -> Iterator[MessageInTransit]:
    """Yield the messages of a decision: a log line, its copies, and the order to a borglet."""
    parts = frame_of(step).more
    master = layout.replicas.get(parts.ready)
    if master is None:
        return
    if hop == "decide":
        yield MessageInTransit(
            id="assignment",
            x=layout.desk.x + _CLEARANCE,
            y=layout.desk.y,
            text="A" if step.kind != "fetch" else "=",
            role="purple",
        )
    elif hop == "write":
        involves_scheduler = step.kind in {"place", "reject_stale", "fetch"}
        text = {"place": "A", "reject_stale": "A", "fetch": "="}.get(step.kind, "L")
        # On a phone, the next replica leaves no room beside the master.
        left, up = _PHONE_AT_MASTER if layout.is_phone else (_BESIDE_REPLICA, 0)
        yield MessageInTransit(
            id="assignment" if involves_scheduler else "line",
            x=master.x - left,
            y=master.y - up,
            text=text,
            role="purple" if involves_scheduler else "green",
            gone=step.kind == "reject_stale",
        )
    elif hop == "copy":
        sides = sides_of(frame_of(step))
        peers = next((side for side in sides if parts.ready in side), parts.replicas)
        for name, replica in parts.replicas.items():
            if replica.role != "down" and name in peers:
                center = layout.replica(name)
                yield MessageInTransit(
                    id=f"copy/{name}" if name != parts.ready else "line",
                    x=center.x,
                    y=center.y + _BELOW_REPLICA,
                    text="L",
                    role="green",
                )
    elif hop == "order":
        machine = step.detail.get("machine", step.actor)
        if machine in layout.machines:
            target = layout.machine(machine)
            yield MessageInTransit(
                id="assignment",
                x=target.x,
                y=target.y - _CLEARANCE,
                text="×" if step.kind == "kill_duplicate" else "A",
                role="purple",
                gone=not parts.borglets[machine].answers,
            )
