"""The film of one node: a run of `kube.kubelet.simulate`, from the first pause container to the end
of the Pods.

The film has one picture per beat, and the stage decides how long each one is shown. Chapters start
at user actions and at important events, such as the first crash, OOM kill or eviction.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterator
from dataclasses import replace
from typing import Literal, SupportsIndex

from k8sedu.errors import K8sEduError
from k8sedu.kube.kubelet.faults import FAULTS, SYSTEM
from k8sedu.kube.kubelet.views.beats import Beat, beats, container_of
from k8sedu.kube.kubelet.views.layout import layout_of
from k8sedu.kube.kubelet.views.node_lecture import node_lecture
from k8sedu.kube.kubelet.views.room import Span
from k8sedu.kube.kubelet.views.scene import View, draw
from k8sedu.kube.views.looks import NODE_LOOKS
from k8sedu.language import Words, plural
from k8sedu.stage.animation.document import Document, Frame, Jump, Legend, Mark
from k8sedu.stage.animation.frame_progress import collect_frames
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.signatures import whole_animation
from k8sedu.stage.widgets.player import player_of
from k8sedu.trace import Frozen, Step, Trace
from k8sedu.trace.view_options import takes

TITLE = Words("What happens on a node", "节点上发生了什么")
CHAPTERS = {
    "out of memory": ("bolt", Words("{} is out of memory", "{} 内存不足")),
    "backing off": ("clock", Words("{} backs off", "{} 退避")),
    "Evicted": ("alert", Words("{} is evicted", "{} 被驱逐")),
    "crash": ("cross", Words("{} crashes", "{} 崩溃")),
    "no image": ("alert", Words("{} has no image", "{} 没有镜像")),
    "ready": ("check", Words("{} is ready", "{} 就绪")),
    "gone": ("minus", Words("{} is gone", "{} 不在了")),
    "liveness no answer": ("eye", Words("{} does not answer", "{} 不回答")),
    "liveness no": ("eye", Words("{} is unhealthy", "{} 不健康")),
    "not ready": ("alert", NODE_LOOKS["NotReady"].words),
    "lost": ("cross", Words("requests to {} are lost", "发给 {} 的请求丢失")),
}
"""Kind of beat → the icon and the name of the chapter that starts when it first occurs.
"""


class FilmError(K8sEduError, ValueError):
    """Raised when a run cannot be shown as the film of a node."""


@whole_animation
@takes("start_s")
def film(
    trace: Trace,
    *,
    start_s: float = 0,
    language: str | None = None,
    theme: Literal["auto", "light", "dark"] = "auto",
) -> Document:
    """Show the run of a node as a film that starts at a given second.

    Raises:
        FilmError: the trace is from another system, or has no frames.
    """
    film_beats, times = _schedule_beats(trace)
    # Begin at the last beat up to `start_s`, but keep all beats at time 0 if none is later.
    earlier_indexes = (
        index for index, beat in enumerate(film_beats) if 0 < beat.step.time_us / 1e6 <= start_s
    )
    first_index = max(earlier_indexes, default=0)
    film_beats = film_beats[first_index:]
    times = times[first_index:]
    chapters = tuple(_find_chapter_starts(film_beats))
    marks = tuple(Mark(times[number], *_label_chapter(film_beats[number])) for number in chapters)
    chapter_jump = Jump(Words("next chapter", "下一章"), chapters, Words("chapter", "一章"))
    document = Document(
        title=TITLE,
        frames=collect_frames(_draw_frames(trace, film_beats, times), len(film_beats)),
        legend=LEGEND,
        spotlight=False,
        end_us=times[-1],
        language=language,
        theme=theme,
        marks=marks,
        jumps=(chapter_jump,),
        lecture=node_lecture(trace, film_beats, TITLE),
    )
    return pause_at_slides(document)


play = player_of(film, "play")


def node_scene(trace: Trace, step: SupportsIndex | Step = -1) -> Scene:
    """Draw a single picture of a run, without the controls of the film. It shows the last beat up
    to a step.

    Raises:
        FilmError: see `film`.
    """
    film_beats, _ = _schedule_beats(trace)
    last = trace.step(step)
    beat = next(
        (earlier for earlier in reversed(film_beats) if earlier.step.index <= last.index),
        film_beats[0],
    )
    return draw(
        View(
            trace,
            layout=layout_of(trace),
            beat=beat,
            span=Span(last.time_us, last.time_us),
            frame=last.frame or Frozen(),
        )
    )


def _schedule_beats(trace: Trace) -> tuple[tuple[Beat, ...], list[int]]:
    """Return the beats, and the times at which they are shown, followed by the end of the run. If
    two beats happen at the same time, the second one is shown a microsecond later.
    """
    if trace.system != SYSTEM or not len(trace) or trace[0].frame is None:
        raise FilmError(
            f"got a run of {trace.system!r} with {plural(len(trace), 'step')}, expected a run from"
            " kube.kubelet.simulate with frames"
        )
    film_beats = beats(trace)
    times = [-1]  # a sentinel before the first beat
    for beat in film_beats:
        times.append(max(beat.step.time_us, times[-1] + 1))
    return film_beats, [*times[1:], max(trace.duration_us, times[-1] + 1)]


def _draw_frames(trace: Trace, film_beats: tuple[Beat, ...], times: list[int]) -> Iterator[Frame]:
    layout = layout_of(trace)
    for number, beat in enumerate(film_beats):
        following = film_beats[number + 1] if number + 1 < len(film_beats) else None
        last = _find_last_step(trace, beat, following)
        span = Span(times[number], times[number + 1])
        scene = draw(View(trace, layout, beat, span, frame=last.frame or Frozen()), following)
        yield Frame(
            time_us=times[number],
            kind=beat.kind,
            actor=beat.step.actor,
            scene=scene,
            reached=last.index + 1,
        )


def _find_last_step(trace: Trace, beat: Beat, following: Beat | None) -> Step:
    """Return the last step of a beat, counting the steps at the same time that have no beat of
    their own. So the output of kubectl shows a crash without delay.
    """
    end_index = following.steps[0].index if following is not None else len(trace)
    simultaneous = (
        step
        for step in reversed(trace[beat.step.index : end_index])
        if step.time_us == beat.step.time_us
    )
    return next(simultaneous)


def _find_chapter_starts(film_beats: tuple[Beat, ...]) -> Iterator[int]:
    """Yield the index of each beat that starts a chapter."""
    seen_kinds = set[str]()
    for number, beat in enumerate(film_beats):
        if beat.kind in FAULTS.kinds or (beat.kind in CHAPTERS and beat.kind not in seen_kinds):
            yield number
        seen_kinds.add(beat.kind)


def _label_chapter(beat: Beat) -> tuple[str, Words]:
    """Return the icon and the name of a chapter."""
    if beat.kind in FAULTS.kinds:
        text = " ".join((beat.kind, *map(str, beat.step.detail.values())))
        return FAULTS[beat.kind].icon, Words(text, text)
    icon, templates = CHAPTERS[beat.kind]
    return icon, Words(*(text.format(container_of(beat.step) or beat.pod) for text in templates))


LEGEND = (
    Legend(
        Words(
            "the roof: one address and the volumes for all containers",
            "屋顶：所有容器共用的地址和卷",
        ),
        icon="disk",
        role="ink",
    ),
    Legend(
        Words("the floor: the pause container, which keeps running", "地板：pause 容器，一直运行"),
        icon="pause",
        role="ink",
    ),
    Legend(
        Words("a colored roof: the Pod is ready", "屋顶涂满：Pod 已就绪"), icon="box", role="blue"
    ),
    Legend(
        Words("number of container restarts", "容器重启的次数"),
        icon="restart",
        role="ink",
    ),
    Legend(
        Words("a probe: the kubelet checks a container", "探针：kubelet 检查容器"),
        letter="?",
        role="ink",
        hollow=True,
    ),
)
"""The key to the picture."""


def pause_at_slides(film: Document) -> Document:
    """Return a film whose page pauses wherever its short version has a slide."""
    times = [frame.time_us for frame in film.frames]
    slides = film.lecture.frames if film.lecture else ()
    keys = {bisect_left(times, slide.time_us) for slide in slides} | {len(times) - 1}
    frames = (frame._replace(is_key=number in keys) for number, frame in enumerate(film.frames))
    return replace(film, frames=tuple(frames))
