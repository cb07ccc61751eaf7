"""Draw the moments of a node's run, and make a film of them for pages, phones and slides."""

from bisect import bisect_left, bisect_right
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from functools import cache, partial
from operator import attrgetter
from typing import NamedTuple

from k8sedu.kube.kubelet.faults import FAULTS
from k8sedu.kube.kubelet.views.picture import description
from k8sedu.kube.kubelet.views.picture.containers import Clock
from k8sedu.kube.kubelet.views.picture.headlines import (
    describe_event,
    find_event,
    write_headline,
)
from k8sedu.kube.kubelet.views.picture.history import FilmError, History
from k8sedu.kube.kubelet.views.picture.lanes import Lanes
from k8sedu.kube.kubelet.views.picture.layout import Layout, Wishes
from k8sedu.kube.kubelet.views.picture.moments import LINES, Moment, make_status_moment
from k8sedu.kube.kubelet.views.picture.node import draw_gauges, draw_kubelet, find_action
from k8sedu.kube.kubelet.views.picture.parts import ALL_PARTS, PARTS
from k8sedu.kube.kubelet.views.picture.pod import draw_open_pod, draw_other_pods
from k8sedu.language import Words
from k8sedu.stage.animation.document import Document, Frame, FramesOnDemand, Jump, Legend, Mark
from k8sedu.stage.animation.lecture import defer_lecture
from k8sedu.stage.animation.story import Point, Role, choose_steps
from k8sedu.stage.layout.sentence_room import choose_slide_caption
from k8sedu.stage.layout.statements import Statement
from k8sedu.stage.scenes.axis import HEIGHT as AXIS_HEIGHT
from k8sedu.stage.scenes.axis import TimeAxis
from k8sedu.stage.scenes.descriptions import StateRow
from k8sedu.stage.scenes.forms import PAGE, PHONE, SLIDE, Form, Period, Staging
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Shape
from k8sedu.trace import Trace

TITLE = Words("Inside a Pod", "Pod 的内部")
LEGEND = (
    Legend(Words("a ready container", "就绪的容器"), icon="box", role="blue"),
    Legend(
        Words("a container that is not ready", "未就绪的容器"), icon="box", role="blue", hollow=True
    ),
    Legend(Words("what the kubelet does now", "kubelet 正在做的事"), icon="arrow", role="orange"),
    Legend(Words("a probe that succeeds", "成功的探针"), icon="dot", role="green"),
    Legend(
        Words(
            "a probe that fails; pale if it changes nothing", "失败的探针；浅色表示不改变任何状态"
        ),
        icon="cross",
        role="vermillion",
    ),
)
CHAPTERS = {
    "hangs": "alert",
    "crash": "cross",
    "oom": "bolt",
    "threshold": "eye",
    "backoff": "clock",
    "noimage": "alert",
    "Evicted": "alert",
    "nodelost": "alert",
    "lost": "cross",
    "gone": "minus",
}
"""Kind of moment whose first occurrence begins a chapter → its icon on the scrubber."""
OUTCOMES = frozenset(
    {*CHAPTERS, "restart", "sigkill", "missing", "nosandbox", "succeeded", "failed"}
    | {"unfinished", "deadline", "noresult"}
)
DETAILS = frozenset(
    {
        "started",
        "ready",
        "unready",
        "sigterm",
        "prestop",
        "completed",
        "answered",
        "sandbox",
        "pull",
    }
)
"""The kinds of moments that a slide always shows, and those that it shows if it has room."""
PLAYING_S = 40
"""A long run plays faster, so that it takes about this long without its pauses."""
type Decorate = Callable[[Scene, Trace, int], Scene]
"""Changes the scene of a step of a run."""
_TIME = attrgetter("time_us")


class Window(NamedTuple):
    """The period on the axis, and the time up to which the lanes are drawn."""

    period: Period
    until_us: int


class Artist:
    """Draws any moment of one run in any form."""

    def __init__(self, history: History, decorate: Decorate | None = None) -> None:
        """Draw nothing yet. `decorate` adds a lab's menus."""
        self.history = history
        self.arrange = cache(partial(Layout, history))
        self._draw_lanes = cache(self._make_lanes)
        self._decorate = decorate

    def _make_lanes(self, layout: Layout, window: Window) -> Lanes:
        bottom = layout.height - AXIS_HEIGHT
        right = layout.form.width - 1
        axis = TimeAxis(*window.period, layout.margin, right, layout.lanes_top, bottom)
        return Lanes(self.history, layout.rows, axis, window.until_us)

    def draw(self, moment: Moment, form: Form, wishes: Wishes, window: Window) -> Scene:
        """Return the picture of a moment."""
        history = self.history
        layout = self.arrange(form, wishes)
        pod = wishes.pod or history.find_open_pod(moment)
        shapes: list[Shape] = []
        rows: list[StateRow] = []
        if "pod" in layout.parts:
            self._draw_node(layout, moment, pod, shapes, rows)
        axis = None
        if layout.rows:
            lanes = self._draw_lanes(layout, window)
            axis = lanes.axis
            shapes += lanes.shapes
            frame = history.trace[moment.last].expect_frame()
            rows += description.describe_lanes(layout, frame, moment.time_us)
        headline = write_headline(history, moment, pod)
        scene = form._replace(height=layout.height).scene(
            shapes,
            title=headline.title,
            caption=headline.caption if headline.reasons else "",
            axis=axis,
            description=tuple(rows),
        )
        return self._decorate(scene, history.trace, moment.last) if self._decorate else scene

    def _draw_node(
        self, layout: Layout, moment: Moment, pod: str, shapes: list[Shape], rows: list[StateRow]
    ) -> None:
        """Add everything above the lanes to the shapes and to the rows of the description."""
        history = self.history
        step = history.trace[moment.last]
        frame = step.expect_frame()
        clock = Clock(moment.time_us, step.time_us)
        action = find_action(find_event(history, moment))
        known = [name for name, index in history.created.items() if index <= moment.last]
        plan = layout.plans[pod] if pod in known else None
        shapes += draw_gauges(layout, frame, clock)
        shapes += draw_kubelet(layout, plan, action)
        rows += description.describe_node(layout, frame, clock, action)
        if plan is not None:
            shapes += draw_open_pod(layout, plan, frame, clock, action)
            rows.append(description.describe_pod(layout, pod, frame, clock, is_open=True))
            rows += description.describe_contents(layout, pod, frame, clock)
        others = [name for name in known if name != pod]
        shapes += draw_other_pods(layout, others, frame, clock)
        rows += (description.describe_pod(layout, n, frame, clock, is_open=False) for n in others)


def cut_moments(history: History, start_us: int, end_us: int | None = None) -> list[Moment]:
    """Return the moments of a period. The first is at its start, and the last at its end.

    Raises:
        FilmError: the period ends before it starts.
    """
    trace = history.trace
    start_us = min(max(start_us, 0), trace.duration_us)
    end_us = trace.duration_us if end_us is None else min(end_us, trace.duration_us)
    if start_us > end_us:
        raise FilmError(
            f"the animation starts at {start_us / 1e6:g} s, expected a time before its end"
        )
    first = bisect_left(history.moments, start_us, key=_TIME)
    moments = history.moments[first : bisect_right(history.moments, end_us, key=_TIME)]
    if not moments or moments[0].time_us > start_us:
        moments.insert(0, make_status_moment(trace, start_us))
    if end_us == trace.duration_us:
        moments.append(make_status_moment(trace, end_us, "end"))
    elif moments[-1].time_us < end_us:
        moments.append(make_status_moment(trace, end_us))
    return moments


def make_frame(moment: Moment, scene: Scene, *, is_key: bool) -> Frame:
    """Return the frame of a moment. Its actor is a container, or else a Pod."""
    actor = moment.containers[0] if len(moment.containers) == 1 else moment.pod
    return Frame(moment.time_us, moment.kind, actor, scene, reached=moment.last + 1, is_key=is_key)


def mark_chapters(history: History, moments: Sequence[Moment]) -> tuple[tuple[Mark, ...], Jump]:
    """Return the marks on the scrubber, and the button that jumps to the next one."""
    chapters: dict[int, Mark] = {}
    seen_topics = set[tuple[str, str]]()
    for number, moment in enumerate(moments):
        is_new = moment.kind in CHAPTERS and (moment.kind, moment.pod) not in seen_topics
        if is_new or moment.kind in FAULTS.kinds:
            icon = CHAPTERS.get(moment.kind) or FAULTS[moment.kind].icon
            chapters[number] = Mark(moment.time_us, icon, describe_event(history, moment).title)
        seen_topics.add((moment.kind, moment.pod))
    jump = Jump(Words("next chapter", "下一章"), tuple(chapters), Words("chapter", "一章"))
    return tuple(chapters.values()), jump


def _list_points(moments: Sequence[Moment]) -> Iterator[Point]:
    roles: dict[str, Role] = {
        **dict.fromkeys(DETAILS, "detail"),
        **dict.fromkeys(OUTCOMES, "outcome"),
        **dict.fromkeys(LINES, "line"),
    }
    for place, moment in enumerate(moments):
        role = roles.get(moment.kind, "opening" if place == 0 else None)
        if place == len(moments) - 1:
            role = "ending"
        if role is not None:
            yield Point(place, role, Words("", ""), moment.kind)


class Filming:
    """The moments of a period, from which films with different parts can be made."""

    def __init__(self, history: History, moments: list[Moment]) -> None:
        """Choose the moments for slides."""
        self.artist = Artist(history)
        self.moments = moments
        self.period = moments[0].time_us, max(moments[-1].time_us, moments[0].time_us + 1)
        self.story = choose_steps(list(_list_points(moments)))

    def make_film(self, wishes: Wishes, **fields: object) -> Document:
        """Return the film, with further fields of its `Document`. No frame is drawn yet."""
        moments = self.moments
        if moments[0].time_us == moments[-1].time_us:  # no time passes, so there are no lanes
            wishes = wishes._replace(visible=wishes.visible - {"timeline"})
        key_steps = frozenset(point.place for point in self.story)

        def draw(form: Form, form_wishes: Wishes, period: Period, position: int) -> Frame:
            window = Window(period, min(period[1], self.period[1]))
            scene = self.artist.draw(moments[position], form, form_wishes, window)
            return make_frame(moments[position], scene, is_key=position in key_steps)

        def redraw(staging: Staging, position: int) -> Frame:
            visible = wishes.visible & (staging.parts | (ALL_PARTS - PARTS.arranged))
            return draw(staging.form, wishes._replace(visible=visible), staging.period, position)

        def arrange(visible: frozenset[str], named: frozenset[str]) -> Document:
            return self.make_film(
                wishes._replace(visible=visible, named=wishes.named | named), **fields
            )

        times_us = list(map(_TIME, moments))
        objects = len(self.artist.history.tracks)
        marks, next_chapter = mark_chapters(self.artist.history, moments)
        page = partial(draw, PAGE, wishes, self.period)
        document = Document(
            title=TITLE,
            frames=FramesOnDemand(times_us, page, redraw, objects=objects, arrange=arrange),
            phone=FramesOnDemand(
                times_us, partial(draw, PHONE, wishes, self.period), objects=objects
            ),
            lecture=defer_lecture(TITLE, len(self.story), partial(self._draw_slides, wishes)),
            key_steps=key_steps,
            marks=marks,
            jumps=(next_chapter,),
            legend=LEGEND,
            parts=PARTS,
            spotlight=False,
            slowdown=min(PLAYING_S * 1e6 / (self.period[1] - self.period[0]), 1),
            end_us=moments[-1].time_us,
        )
        return replace(document, **fields)  # type: ignore[arg-type]  # names of its fields

    def _draw_slides(self, wishes: Wishes) -> list[Frame]:
        return [self._draw_slide(point, wishes) for point in self.story]

    def _draw_slide(self, point: Point, wishes: Wishes) -> Frame:
        moment = self.moments[point.place]
        history = self.artist.history
        scene = self.artist.draw(moment, SLIDE, wishes, Window(self.period, self.period[1]))
        headline = write_headline(history, moment, wishes.pod or history.find_open_pod(moment))
        lines = 2 if point is self.story[-1] else 1
        caption = point._replace(caption=_write_slide_caption(headline, lines)).full_caption
        scene = replace(scene, title="", caption=caption)
        return make_frame(moment, scene, is_key=True)


def _write_slide_caption(headline: Statement, lines: int) -> Words:
    """Return a slide's one caption: the title, with the first reasons if they fit."""
    wordings = (headline.join(*headline.reasons[:count]) for count in range(lines, -1, -1))
    return choose_slide_caption(*wordings, lines=lines)
