"""A sequence diagram in words: a row for each lifeline, and one for each mark in view."""

from collections.abc import Iterator, Sequence
from functools import lru_cache

from k8sedu.language import Words
from k8sedu.stage.scenes.descriptions import Fact, StateRow
from k8sedu.stage.sequence.heads import Head
from k8sedu.stage.sequence.marks import Arrow, Banner, Mark, Phase, State, Time

FATES = {
    "arrived": Words("arrived", "已到达"),
    "lost": Words("lost", "已丢失"),
    "in flight": Words("in flight", "在途"),
}


def describe_diagram(
    heads: Sequence[Head], marks: Sequence[Mark], hidden: Words
) -> Iterator[StateRow]:
    """Yield the lifelines, the marks from top to bottom, and the count of hidden messages."""
    for head in heads:
        yield StateRow(head.name, (Fact(head.state),), "lifelines")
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
