"""The chapters of a session. Each chapter shows the state after one action by the reader; a single
request is shown step by step.

All chapters have the same length. The film keeps only the end of each earlier chapter, so that the
film of a session stays short.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from k8sedu.kube.proxy.lab.lab_state import LabState
from k8sedu.kube.proxy.packet import Walk
from k8sedu.kube.proxy.views.course import Moment, moments
from k8sedu.kube.proxy.views.lab_scene import drawn_bench, lab_scene
from k8sedu.kube.proxy.views.walk import LEGEND
from k8sedu.kube.proxy.views.walk_line import stations
from k8sedu.kube.proxy.views.walk_scene import walk_scene
from k8sedu.kube.proxy.views.walk_words import caption
from k8sedu.language import Words
from k8sedu.stage.document import Action, Band, Control, Document, Frame, Jump

CHAPTER_US = 100_000_000
STEP_US = 1_000_000
END_US = 90_000_000
MENUS = {
    "pod": (Action("kill", Words("kill it", "杀死它")),),
    "pod-dead": (Action("start", Words("replace it with a new Pod", "换上一个新的 Pod")),),
}


class Chapter(NamedTuple):
    """A state, and the action that led to it."""

    state: LabState
    name: Words
    said: Words
    walk: Walk | None = None
    """The single request that was sent."""
    kind: str = "start"
    """The action that led to this state, such as "kill"."""


def film(
    chapters: Sequence[Chapter], controls: Sequence[Control], *, language: str | None = None
) -> Document:
    """Return the film of the whole session."""
    last = len(chapters) - 1
    frames = [
        frame
        for place, chapter in enumerate(chapters)
        for frame in _frames(chapter, place, is_last=place == last)
    ]
    ends = tuple(place for place, frame in enumerate(frames) if frame.kind == "bench")
    return Document(
        title=Words("Services: the laboratory", "Service 实验室"),
        frames=tuple(frames),
        bands=tuple(_bands(chapters)),
        jumps=(Jump(Words("chapter", "章节"), ends),),
        legend=LEGEND,
        menus=MENUS,
        controls=tuple(controls),
        pace="step",
        end_us=len(chapters) * CHAPTER_US,
        language=language,
    )


def first_step(document: Document, place: int) -> int:
    """Return the number of the first frame of a chapter."""
    return next(
        number
        for number, frame in enumerate(document.frames)
        if frame.time_us >= place * CHAPTER_US
    )


def _frames(chapter: Chapter, place: int, *, is_last: bool) -> Iterator[Frame]:
    held, start_us = chapter.state.held(), place * CHAPTER_US
    if chapter.walk is not None and is_last:
        drawn = drawn_bench(held, chapter.walk, tuple(stations(chapter.walk)))
        for number, moment in enumerate(_way(chapter, chapter.walk)):
            text = (
                chapter.said
                if moment.kind == "end"
                else caption(moment, chapter.walk, chapter.state.node)
            )
            yield Frame(
                start_us + number * STEP_US,
                moment.kind,
                "",
                walk_scene(moment, drawn, caption=text),
            )
    yield Frame(start_us + END_US, "bench", "", lab_scene(held, caption=chapter.said))


def _way(chapter: Chapter, walk: Walk) -> Iterator[Moment]:
    """Yield the steps of the request. If the Pod is dead, the film ends when the packet reaches the
    endpoint.
    """
    is_lost = walk.endpoint in chapter.state.dead
    for moment in moments(walk, chapter.state.node):
        if is_lost and moment.kind == "arrive":
            yield moment._replace(kind="end")
            return
        yield moment


def _bands(chapters: Sequence[Chapter]) -> Iterator[Band]:
    for place, chapter in enumerate(chapters):
        role = "vermillion" if chapter.state.dead & set(chapter.state.known) else "blue"
        yield Band(
            place * CHAPTER_US,
            (place + 1) * CHAPTER_US,
            chapter.name,
            role,
            faint=place < len(chapters) - 1,
        )
