"""The sequence diagram in words: a row for each lifeline, and one for each mark in view."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import lru_cache

from k8sedu.language import Words
from k8sedu.raft.frames import GroupFrame
from k8sedu.raft.views.words import ROLE_NAMES, STATUS_WORDS
from k8sedu.stage.scenes.descriptions import Fact, StateRow
from k8sedu.stage.sequence.marks import Arrow, Banner, Mark, Phase, State, Time

FATES = {
    "arrived": Words("arrived", "已到达"),
    "lost": Words("lost", "已丢失"),
    "in flight": Words("in flight", "在途"),
}
CLIENT_STATES = {
    **STATUS_WORDS,
    "idle": Words("client", "客户端"),
    "waiting": Words("client, waiting for a reply", "客户端，正在等待回复"),
}


def name_state(frame: GroupFrame, name: str) -> Words:
    """Return the role of a running server, or else the status of a server or a client."""
    if name not in frame["nodes"]:
        client = frame["clients"].get(name)
        return CLIENT_STATES[client["status"] if client else "idle"]
    node = frame["nodes"][name]
    return ROLE_NAMES[node["role"]] if node["status"] == "up" else STATUS_WORDS[node["status"]]


def describe_diagram(
    frame: GroupFrame, lanes: Sequence[str], marks: Sequence[Mark], hidden: Words
) -> Iterator[StateRow]:
    """Yield the lifelines, the marks from top to bottom, and the count of hidden messages."""
    for name in lanes:
        yield StateRow(name, (Fact(name_state(frame, name)),), "lifelines")
    yield from filter(None, map(_describe_mark, marks))
    if hidden.en:
        yield StateRow(Words("Not drawn", "未画出"), (Fact(hidden),), "lifelines")


@lru_cache(maxsize=512)
def _describe_mark(mark: Mark) -> StateRow | None:
    if isinstance(mark, Phase | Time):
        return None
    part = mark.id.partition("/")[0]
    if isinstance(mark, Arrow):
        return StateRow(mark.tooltip, (Fact(FATES[mark.fate]),), part)
    if isinstance(mark, Banner):
        return StateRow(mark.words, (), part)
    return StateRow(
        mark.lane, (Fact(mark.tooltip if isinstance(mark, State) else mark.words),), part
    )
