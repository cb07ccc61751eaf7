"""The chapters of a session: each action of the reader, and the steps that show it.

All chapters have the same length, so the time of an event says which chapter was on screen. A new
chapter is joined to the film before it, which is not drawn again.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import NamedTuple

from k8sedu.kube.proxy.lab.older.lab_state import LabState
from k8sedu.kube.proxy.packet import Walk
from k8sedu.kube.proxy.views.service.moment import Connection, PodFacts
from k8sedu.kube.proxy.views.service.parts import PARTS
from k8sedu.kube.proxy.views.service.scene import RULE_MENU, routing_scene
from k8sedu.kube.proxy.views.service.steps import STEP_US, Beat, animate_change, animate_traffic
from k8sedu.language import Words
from k8sedu.stage.animation.document import Action, Band, Control, Document, Frame, Jump, LazyFrames
from k8sedu.stage.animation.excerpts import cut_film
from k8sedu.stage.animation.lecture import lecture
from k8sedu.stage.animation.splice import splice_films
from k8sedu.stage.scenes.forms import PAGE, PHONE, SLIDE, Form

CHAPTER_US = 100_000_000
LAST_STEP_OFFSET_US = 90_000_000
"""The time of a chapter's last step, from the beginning of the chapter."""
KILL = Action("kill", Words("kill it", "杀死它"))
MENUS = {
    "pod": (Action("unready", Words("fail its readiness probe", "让就绪探针失败")), KILL),
    "pod-unready": (Action("ready", Words("pass its readiness probe", "让就绪探针成功")), KILL),
    "pod-dead": (Action("start", Words("replace it with a new Pod", "换上一个新的 Pod")),),
    RULE_MENU: (
        Action("walk", Words("follow a packet through the chains", "跟随数据包走过各条链")),
    ),
}


class Chapter(NamedTuple):
    """A state, and the action that led to it."""

    state: LabState
    name: Words
    said: Words
    """The caption that reports the action's effect."""
    walk: Walk | None = None
    """The path of the connection, if the action opened exactly one."""
    kind: str = "start"
    """The action that led to this state, such as "kill"."""
    connections: tuple[Connection, ...] = ()
    """The connections that the action opened."""


def film(
    chapters: Sequence[Chapter], controls: Sequence[Control], *, language: str | None = None
) -> Document:
    """Return the film of a whole session."""
    document = None
    for count in range(1, len(chapters) + 1):
        document = extend_session_film(document, chapters[:count], controls, language=language)
    assert document is not None, "a session begins with a chapter"
    return document


def extend_session_film(
    earlier: Document | None,
    chapters: Sequence[Chapter],
    controls: Sequence[Control],
    *,
    language: str | None = None,
) -> Document:
    """Return the film of a session, given the film of all chapters but the last. It plays the last
    chapter.
    """
    index = len(chapters) - 1
    chapter = chapters[-1]
    start_us = index * CHAPTER_US
    last_step_us = start_us + LAST_STEP_OFFSET_US
    end_us = start_us + CHAPTER_US
    beats = _build_beats(chapters, last_step_us)
    last_step = len(beats) - 1
    dead_in_rules = chapter.state.dead & set(chapter.state.known)
    band = Band(start_us, end_us, chapter.name, "vermillion" if dead_in_rules else "blue")
    page_frames = tuple(_draw_frames(beats, last_step_us, PAGE))
    phone_frames = LazyFrames(len(beats), lambda: _draw_frames(beats, last_step_us, PHONE))
    jump = Jump(Words("action", "操作"), (last_step,))
    chapter_film = Document(
        parts=PARTS,
        title=Words("Service routing", "Service 路由"),
        frames=page_frames,
        phone=phone_frames,
        bands=(band,),
        jumps=(jump,),
        menus=MENUS,
        controls=tuple(controls),
        pace="step",
        spotlight=False,
        end_us=end_us,
        language=language,
    )
    if earlier is None:
        return chapter_film
    chapter_film = replace(chapter_film, start=0, until=last_step, plays=len(beats) > 1)
    joined = splice_films(earlier, chapter_film, kept=len(earlier.frames))
    return replace(joined, bands=(*earlier.bands, *chapter_film.bands))


def first_step(document: Document, place: int) -> int:
    """Return the number of the first frame of a chapter."""
    return document.steps_before(place * CHAPTER_US)


def draw_chapters(chapters: Sequence[Chapter], *, start_us: int, end_us: int) -> Document:
    """Return a period of a session in its form for slides."""
    frames: list[Frame] = []
    for index in range(len(chapters)):
        last_us = index * CHAPTER_US + LAST_STEP_OFFSET_US
        frames += _draw_frames(_build_beats(chapters[: index + 1], last_us), last_us, SLIDE)
    slides = lecture(chapters[-1].name, frames)
    return cut_film(slides, start_ms=start_us / 1000, end_ms=end_us / 1000)


def _build_beats(chapters: Sequence[Chapter], end_us: int) -> list[Beat]:
    """Return the steps that show the last chapter."""
    chapter = chapters[-1]
    after = chapter.state.routing()
    if len(chapters) == 1:
        return [Beat(after, chapter.said, chapter.name)]
    before = chapters[-2].state.routing()
    if chapter.connections:
        return animate_traffic(before, after, chapter.connections, chapter.said, end_us)
    return animate_change(before, after, chapter.said)


def _draw_frames(beats: Sequence[Beat], end_us: int, form: Form) -> Iterator[Frame]:
    stages = tuple(dict.fromkeys(beat.stage for beat in beats))
    for number, beat in enumerate(beats):
        scene = routing_scene(
            beat.routing,
            form,
            pod_menu=_choose_menu,
            caption=beat.caption,
            stages=stages if len(stages) > 1 else (),
            stage=stages.index(beat.stage),
        )
        steps_left = len(beats) - 1 - number
        yield Frame(end_us - steps_left * STEP_US, beat.stage.en, "", scene)


def _choose_menu(pod: PodFacts) -> str:
    return {"ready": "pod", "dead": "pod-dead"}.get(pod.state, "pod-unready")
