"""Cut a period of a run into moments, and make a film of them for pages, phones and slides."""

from bisect import bisect_left, bisect_right
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from functools import partial
from operator import attrgetter

from k8sedu.errors import K8sEduError
from k8sedu.kube.customers.views.captions import LOSSES_BEGIN, LOSSES_END
from k8sedu.kube.views.cluster.beats import POD_GONE, POD_READY, SCALE
from k8sedu.kube.views.cluster.decisions.recorded import find_decisions, is_blocked
from k8sedu.kube.views.cluster.names import find_in_frame, label_object, object_of
from k8sedu.kube.views.cluster.picture.arrangement import Wishes
from k8sedu.kube.views.cluster.picture.artist import Artist, Decorate, Window
from k8sedu.kube.views.cluster.picture.chips import LOOKS
from k8sedu.kube.views.cluster.picture.headlines import find_subject
from k8sedu.kube.views.cluster.picture.moments import (
    CONTROLLERS,
    DECISION,
    TICK,
    Moment,
    list_moments,
)
from k8sedu.kube.views.cluster.picture.owners import NO_OWNER
from k8sedu.kube.views.cluster.picture.parts import ALL_PARTS, PARTS
from k8sedu.kube.views.cluster.picture.slides import choose_story, write_slide_caption
from k8sedu.kube.views.cluster.picture.survey import Survey
from k8sedu.kube.views.cluster.traffic import add_traffic_counts
from k8sedu.kube.views.scaling_frames import add_scaling_frames
from k8sedu.kube.views.script_steps import SCRIPT_STEPS, read_script_step
from k8sedu.language import Words, plural
from k8sedu.stage.animation.document import Document, Frame, FramesOnDemand, Jump, Legend, Mark
from k8sedu.stage.animation.lecture import defer_lecture
from k8sedu.stage.animation.story import Point
from k8sedu.stage.scenes.forms import PAGE, PHONE, SLIDE, Form, Period, Staging
from k8sedu.stage.scenes.scene import Scene
from k8sedu.trace import Step, Trace
from k8sedu.trace.script import Script

TITLE = Words("A Kubernetes cluster at work", "运行中的 Kubernetes 集群")
CHAPTERS = {
    "command": "person",
    "fault": "bolt",
    "rollout complete": "flag",
    "Job ended": "flag",
    "answered": "check",
    "lost": "cross",
    LOSSES_BEGIN: "cross",
    LOSSES_END: "check",
    "elected": "crown",
    "violation": "alert",
}
"""Kind of moment that begins a chapter → its icon on the scrubber."""
LABELS = {
    "answered": Words("requests are answered", "请求得到响应"),
    "lost": Words("a request is lost", "有请求丢失"),
    LOSSES_BEGIN: Words("customers are lost", "有顾客流失"),
    LOSSES_END: Words("losses have stopped", "不再有顾客流失"),
    "elected": Words("etcd has a leader", "etcd 有了领导者"),
    "violation": Words("an invariant is violated", "违反了不变式"),
}
LEGEND = (
    *(
        Legend(
            Words(f"Pod: {look.words.en}", f"Pod：{look.words.zh}"),
            icon=look.icon,
            role=look.choose_color("blue"),
            hollow=look.fill != "solid",
        )
        for state, look in LOOKS.items()
        if state not in {"Gone", "Unknown"}
    ),
    Legend(
        Words("its node has stopped reporting", "它的节点已停止上报"),
        icon="question",
        role="vermillion",
        hollow=True,
    ),
    Legend(Words("an endpoint of the Service", "Service 的端点"), icon="arrow", role="ink"),
    Legend(Words("each version has its own color", "每个版本一种颜色"), icon="box", role="purple"),
    Legend(Words("the controller that acts now", "正在行动的控制器"), icon="box", role="orange"),
    Legend(Words("the leader of etcd", "etcd 的领导者（leader）"), icon="crown", role="ink"),
)
MOMENT_NAMES = {POD_READY: "ready", POD_GONE: "gone", SCALE: "scale"}
"""A moment's kind → its name in a walkthrough."""
SLOWDOWN = 2
PAUSE_US = 500_000
"""How long the caption of an event stays before the reason for a wait returns."""
CALM_US = 3_000_000
"""If nothing happens for this long, the picture stops showing who has acted last."""
TICK_INTERVALS_S = (1, 2, 5, 10, 30, 60, 300, 1_800, 3_600)
MAX_TICKS = 60
"""How often at most the Services' counts move on while nothing else happens."""
COLLECTOR = "garbage-collector-controller"
_TIME = attrgetter("time_us")


class FilmError(K8sEduError, ValueError):
    """Raised if a run cannot be shown as a cluster."""


class Filming:
    """The moments of a run, from which films with different parts can be made.

    Args:
        trace: a result of `prepare_run`.
        moments: those to show, at least one.
        choose: returns the only workloads to show. If it returns none, all are shown.
        counted_from_us: the time from which requests are counted.
        opens_at_us: the time at which the film opens, and its slides begin.
        decorate: adds a lab's menus.
    """

    def __init__(
        self,
        trace: Trace,
        moments: list[Moment],
        *,
        choose: Callable[[Survey], tuple[str, ...]] | None = None,
        counted_from_us: int = 0,
        opens_at_us: int = 0,
        decorate: Decorate | None = None,
    ) -> None:
        """Survey the moments, and choose those for slides."""
        self.period = moments[0].time_us, max(moments[-1].time_us, moments[0].time_us + 1)
        survey = Survey.of(trace, moments[0].last, moments[-1].last)
        self.only = choose(survey) if choose else ()
        if self.only:
            middle = [m for m in moments[1:-1] if not self._is_elsewhere(trace, survey, m)]
            moments = [*moments[:1], *middle, *moments[1:][-1:]]
        self.moments = moments
        if not trace[0].time_us < counted_from_us <= trace.duration_us:
            counted_from_us = 0
        self.artist = Artist(
            trace, survey, only=self.only, counted_from_us=counted_from_us, decorate=decorate
        )
        self._start = min(bisect_left(moments, opens_at_us, key=_TIME), len(moments) - 1)
        story = choose_story(trace, moments[self._start :])
        self.story = [point._replace(place=self._start + point.place) for point in story]

    def _is_elsewhere(self, trace: Trace, survey: Survey, moment: Moment) -> bool:
        """Return whether a controller or a kubelet works on a workload that is not shown."""
        owner = find_subject(trace, moment)
        if owner is None or moment.kind in SCRIPT_STEPS:
            return False
        is_workload = owner in survey.workload_by_owner or owner == NO_OWNER
        return is_workload and survey.workload_by_owner.get(owner, owner) not in self.only

    def make_film(self, wishes: Wishes, **fields: object) -> Document:
        """Return the film, with further fields of its `Document`. No frame is drawn yet."""
        moments = self.moments
        if moments[0].time_us == moments[-1].time_us:  # no time passes, so there is no chart
            wishes = wishes._replace(visible=wishes.visible - {"timeline"})
        key_steps = frozenset(point.place for point in self.story)

        def draw(form: Form, form_wishes: Wishes, period: Period, position: int) -> Frame:
            moment = moments[position]
            scene = self.artist.draw(moment, form, form_wishes, Window(period, period[1]))
            return make_frame(moment, scene, is_key=position in key_steps)

        def redraw(staging: Staging, position: int) -> Frame:
            visible = wishes.visible & (staging.parts | (ALL_PARTS - PARTS.arranged))
            staged_wishes = wishes._replace(visible=visible, is_walkthrough=True)
            return draw(staging.form, staged_wishes, staging.period, position)

        def arrange(visible: frozenset[str], named: frozenset[str]) -> Document:
            return self.make_film(
                wishes._replace(visible=visible, named=wishes.named | named), **fields
            )

        times_us = [moment.time_us for moment in moments]
        objects = sum(len(self.artist.trace[m.last].expect_frame().pods) for m in moments) / len(
            moments
        )
        marks, next_chapter = mark_chapters(self.artist.trace.script, moments)
        draw_slides = partial(self._draw_slides, wishes)
        document = Document(
            title=TITLE,
            frames=FramesOnDemand(
                times_us,
                partial(draw, PAGE, wishes, self.period),
                redraw,
                objects=objects,
                arrange=arrange,
            ),
            phone=FramesOnDemand(
                times_us, partial(draw, PHONE, wishes, self.period), objects=objects
            ),
            lecture=defer_lecture(TITLE, len(self.story), draw_slides),
            start=self._start or None,
            key_steps=key_steps,
            marks=marks,
            jumps=(next_chapter,),
            legend=LEGEND,
            parts=PARTS,
            spotlight=False,
            slowdown=SLOWDOWN,
            end_us=moments[-1].time_us,
        )
        return replace(document, **fields)  # type: ignore[arg-type]  # names of its fields

    def _draw_slides(self, wishes: Wishes) -> list[Frame]:
        return [self._draw_slide(point, wishes) for point in self.story]

    def _draw_slide(self, point: Point, wishes: Wishes) -> Frame:
        moment = self.moments[point.place]
        scene = self.artist.draw(moment, SLIDE, wishes, Window(self.period, self.period[1]))
        headline = self.artist.read_moment(moment).headline
        is_last = point is self.story[-1]
        caption = write_slide_caption(self.artist.trace, moment, headline, is_last=is_last)
        scene = replace(
            scene,
            title="",
            caption=point._replace(caption=caption).full_caption,
            height=max(scene.height, SLIDE.height),
        )
        return make_frame(moment, scene, is_key=True)


def prepare_run(trace: Trace) -> Trace:
    """Return a run with all that the picture reads in its frames.

    Raises:
        FilmError: it is not a run of a cluster, or has no frames.
    """
    if trace.system == "kube" and "hpa" in trace.parameters:
        trace = add_scaling_frames(trace)
    if trace.system != "kube" or not len(trace) or trace[0].frame is None:
        raise FilmError(
            f"got a run of {trace.system!r} with {plural(len(trace), 'step')}, expected a run from"
            " kube.simulate with frames"
        )
    return add_traffic_counts(trace)


def cut_moments(
    trace: Trace, start_us: int, end_us: int | None = None, *, shows_rules: bool = False
) -> list[Moment]:
    """Return the moments of a period. The first is at its start, and the last at its end.

    Raises:
        FilmError: the period ends before it starts.
    """
    start_us = min(max(start_us, trace[0].time_us), trace.duration_us)
    end_us = trace.duration_us if end_us is None else min(end_us, trace.duration_us)
    if start_us > end_us:
        raise FilmError(
            f"the animation starts at {start_us / 1e6:g} s, expected a time before its end"
        )
    first = bisect_left(trace.steps, start_us, key=_TIME)
    moments = list_moments(trace, first, end_us=end_us, shows_rules=shows_rules)
    moments = [moment for moment in moments if moment.time_us >= start_us]
    if first or not moments:
        moments.insert(0, make_tick(trace, start_us, last=max(first - 1, 0)))
    moments = list(add_ticks(trace, moments, end_us))
    if moments[-1].kind not in {"end", "violation"}:
        last = max(bisect_right(trace.steps, end_us, key=_TIME) - 1, 0)
        moments.append(make_tick(trace, max(end_us, moments[-1].time_us), last=last))
    return moments


def add_ticks(trace: Trace, moments: list[Moment], end_us: int) -> Iterator[Moment]:
    """Yield moments, and ticks in the gaps: one that says how things stand, and regular ones while
    requests are counted.
    """
    times_us = [*(moment.time_us for moment in moments), end_us]
    span_s = (end_us - times_us[0]) / 1e6
    interval_s = next((s for s in TICK_INTERVALS_S if span_s <= s * MAX_TICKS), round(span_s))
    interval_us = interval_s * 1_000_000
    for moment, next_us in zip(moments, times_us[1:], strict=True):
        yield moment
        pause_us = moment.time_us + PAUSE_US
        is_waiting = any(map(is_blocked, moment.decisions.values()))
        is_pause = next_us - moment.time_us > (2 * PAUSE_US if is_waiting else CALM_US)
        ticks_us = [pause_us] if is_pause and moment.kind not in {DECISION, TICK} else []
        if _count_requests(trace[moment.last]) != _count_requests(trace.at(next_us)):
            first_us = (pause_us // interval_us + 1) * interval_us
            ticks_us += range(first_us, next_us - PAUSE_US, interval_us)
        for time_us in ticks_us:
            yield make_tick(trace, time_us, last=bisect_right(trace.steps, time_us, key=_TIME) - 1)


def _count_requests(step: Step) -> int:
    return sum(service.answered + service.lost for service in step.expect_frame().services.values())


def make_tick(trace: Trace, time_us: int, *, last: int) -> Moment:
    """Return a moment in which nothing happens, after the step `last`."""
    return Moment(time_us, TICK, last, find_decisions(trace, time_us, last))


def make_frame(moment: Moment, scene: Scene, *, is_key: bool) -> Frame:
    """Return the frame of a moment."""
    kind = _name_moment(moment)
    actor = "" if moment.caption else moment.actor  # such a moment has no step with an actor
    return Frame(moment.time_us, kind, actor, scene, reached=moment.last + 1, is_key=is_key)


def _name_moment(moment: Moment) -> str:
    """Return the word by which a walkthrough's `at` finds a moment."""
    is_single_word = " " not in moment.kind
    if moment.decider and (moment.kind == DECISION or not is_single_word):
        return str(moment.decisions[moment.decider].reason)
    if moment.kind == "update Pod" and moment.actor in {*CONTROLLERS.values(), COLLECTOR}:
        step = moment.steps[-1]
        return "adopted" if find_in_frame(step.frame, *object_of(step)).get("owner") else "released"
    return MOMENT_NAMES.get(moment.kind, moment.kind)


def mark_chapters(script: Script, moments: Sequence[Moment]) -> tuple[tuple[Mark, ...], Jump]:
    """Return the marks on the scrubber, and the button that jumps to the next one."""
    chapters = tuple(number for number, moment in enumerate(moments) if moment.kind in CHAPTERS)
    marks = tuple(_mark_chapter(script, moments[number]) for number in chapters)
    return marks, Jump(Words("next chapter", "下一章"), chapters, Words("chapter", "一章"))


def _mark_chapter(script: Script, moment: Moment) -> Mark:
    step = moment.steps[0]
    if moment.kind in SCRIPT_STEPS:
        line = read_script_step(script, step)
        label = Words(*(text.removeprefix("kubectl ") for text in line.typed_label))
        return Mark(moment.time_us, line.icon, label)
    name = label_object(object_of(step)[1])
    labels = LABELS | {
        "Job ended": Words(f"{name} has finished", f"{name} 结束"),
        "rollout complete": Words(f"{name} is rolled out", f"{name} 上线完成"),
    }
    return Mark(moment.time_us, CHAPTERS[moment.kind], labels[moment.kind])
