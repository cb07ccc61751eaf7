"""Which replicas of the Borgmaster can reach each other, and whether they have a quorum."""

from k8sedu.borg.frames import CellFrame, sides_of
from k8sedu.language import Words, join_with_and, say


def count_quorum(frame: CellFrame) -> int:
    """Return how many replicas are a majority."""
    return len(frame.more.replicas) // 2 + 1


def list_running_sides(frame: CellFrame) -> list[list[str]]:
    """Return the running replicas on each side of the network."""
    replicas = frame.more.replicas
    return [[name for name in side if replicas[name].role != "down"] for side in sides_of(frame)]


def find_majority(frame: CellFrame) -> list[str]:
    """Return the running replicas on the side that has a quorum, if there is such a side."""
    sides = list_running_sides(frame)
    return next((side for side in sides if len(side) >= count_quorum(frame)), [])


def describe_quorum(frame: CellFrame) -> Words:
    """Return a sentence about the quorum, for a frame that has its sides."""
    if majority := find_majority(frame):
        return say("{x} form a quorum.", "{x} 构成法定人数。", x=join_with_and(majority))
    return say(
        "There is no quorum: fewer than {n} running replicas can reach each other.",
        "达不到法定人数：能互通的运行中副本不足 {n} 个。",
        n=count_quorum(frame),
    )
