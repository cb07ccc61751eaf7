"""The animation of term, revision and log index for any run of a cluster.

A run with few entries is one window of time. A longer one has several, and each begins with the end
of the one before, so that a crash stays in view until the election after it. Windows depend only on
the past, so a lab draws only those from its fork on.

`course` is the history of the run, a beat is one step of the animation, and the story is the choice
of steps for the slides.
"""

from bisect import bisect_left
from collections.abc import Container, Iterator, Sequence
from dataclasses import replace
from functools import cache, partial
from itertools import chain
from operator import attrgetter
from typing import Literal, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.etcd.parameters import Parameters
from k8sedu.etcd.views.leadership import KINDS
from k8sedu.etcd.views.script_results import find_results
from k8sedu.etcd.views.source import scenario_text
from k8sedu.etcd.views.term_revision.captions import chart_title, narrate_beat
from k8sedu.etcd.views.term_revision.drawing import Drawing
from k8sedu.etcd.views.term_revision.history import Beat, TermHistory
from k8sedu.etcd.views.term_revision.layout import choose_walkthrough_form
from k8sedu.etcd.views.term_revision.parts import PARTS
from k8sedu.language import Words
from k8sedu.stage.animation.document import (
    Document,
    Frame,
    FramesOnDemand,
    Legend,
    Mark,
)
from k8sedu.stage.animation.lecture import defer_lecture
from k8sedu.stage.animation.splice import splice_films
from k8sedu.stage.animation.story import Point, Role, choose_steps
from k8sedu.stage.scenes.forms import LOW_PAGE, PAGE, PHONE, SLIDE, Form, Staging
from k8sedu.stage.scenes.motion import number_at
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Group, Shape
from k8sedu.stage.signatures import animation
from k8sedu.trace import Trace

TITLE = Words("Term, revision and log index", "任期、修订版本与日志索引")
ENTRIES = 20
"""The number of entries that a window has room for."""
OVERLAP = 0.4, 0.8
"""The minimum and maximum share of a window that the next one repeats."""
MIN_ELECTION_TIMEOUTS = 5
"""The minimum length of a window, in election timeouts."""
MAX_STRETCH = 1.2
"""A run that is shorter than this many windows is shown in one."""
SLOWDOWN = 1.2
SLIDE_LANES = 3
ROLES: dict[str, Role] = {
    "start": "opening",
    "become_leader": "leader",
    "become_follower": "leader",
    "campaign": "outcome",
    "failed": "outcome",
    "caught_up": "outcome",
    "end": "ending",
}
"""Kind of step → its role in the choice of slides, unless it is only a detail."""
LEGEND = (
    Legend(Words("an entry that makes a revision", "产生修订版本的条目"), role="ink"),
    Legend(Words("an entry that changes no data", "不改动数据的条目"), role="ink", hollow=True),
    Legend(Words("a write that waits", "等待中的写入"), role="orange"),
    Legend(
        Words("a fault, or a write that failed", "故障，或失败的写入"), icon="cross", role="bad"
    ),
    Legend(Words("this member leads", "该成员是领导者"), icon="crown", role="ink"),
    Legend(
        Words("cut off by a partition", "被网络分区隔离"), icon=KINDS["partition"].icon, role="bad"
    ),
    Legend(Words("reconnected", "恢复连接"), icon=KINDS["heal"].icon, role="good"),
    Legend(Words("starts again", "重新启动"), icon=KINDS["restart"].icon, role="good"),
)


class PeriodError(K8sEduError, ValueError):
    """Raised if the chosen period is not part of the run."""


class Window(NamedTuple):
    """A period on the time axis. Its steps begin at `opens_us`; what is earlier is repeated."""

    opens_us: int
    start_us: int
    end_us: int


@animation
def term_film(
    trace: Trace,
    *,
    title: str | Words | None = None,
    language: str | None = None,
    theme: Literal["auto", "light", "dark"] = "auto",
    start_ms: float | None = None,
    end_ms: float | None = None,
) -> Document:
    """Return the animation of term, revision and log index for a run of `etcd.simulate`.

    >>> from k8sedu import etcd
    >>> run = etcd.simulate(clients=1, faults=["at 0 timeout n1", "at 3000 crash n1"])
    >>> term_film(run).frames[-1].scene.title.en
    'From term 1 to term 2, the revision never falls'

    Raises:
        PeriodError: the time range is empty.
    """
    course = TermHistory.of(trace)
    start_us = max(round((start_ms or 0) * 1000), 0)
    end_us = trace.duration_us if end_ms is None else min(round(end_ms * 1000), trace.duration_us)
    if start_us >= end_us:
        raise PeriodError(
            f"the time range is {start_us / 1000:g} to {end_us / 1000:g} ms, expected a part of"
            f" the run, which lasts {trace.duration_us / 1000:g} ms."
        )
    course = course._replace(leaders=course.leaders._replace(end_us=end_us))
    course = course._replace(results=tuple(find_results(trace, course.labels)))
    first = Window(start_us, start_us, start_us + _choose_window_length_us(trace, course, start_us))
    windows = _list_windows(course, first)
    # Shift the last window back, so that it is full, too.
    shift_us = windows[-1].end_us - end_us
    windows[-1] = Window(windows[-1].opens_us, windows[-1].start_us - shift_us, end_us)
    timeout_terms = set(_find_timeout_terms(trace))
    film = _build_film(course, windows, start_us, title=title or TITLE, timeout_terms=timeout_terms)
    return replace(film, language=language, theme=theme, source=scenario_text(trace))


def overview(course: TermHistory, *, caption: str | Words = "", form: Form = PAGE) -> Scene:
    """Return the whole run as one picture, for a figure."""
    start_us = min(course.leaders.reigns[0].start_us, 0)
    end_us = course.leaders.end_us
    beat = course.ending(start_us, end_us)
    drawing = Drawing(course, form, (start_us, max(end_us, start_us + 1)))
    scene = drawing.scene(
        beat, title=chart_title(beat), caption=caption or narrate_beat(beat).sentence
    )
    # A still has no playhead, so everything is visible whichever time it is drawn for.
    return replace(scene, shapes=tuple(_freeze_shapes(scene.shapes, drawing.axis.end_us)))


class LiveFilm(NamedTuple):
    """The animation of a lab, with what is needed to continue it after a fork."""

    course: TermHistory
    windows: tuple[Window, ...]
    film: Document

    @classmethod
    def of(cls, trace: Trace, *, start_us: int, span_us: int) -> LiveFilm:
        """Draw a run from a time on, in windows of one length."""
        course = TermHistory.of(trace)
        windows = _list_windows(course, Window(start_us, start_us, start_us + span_us))
        return cls(course, tuple(windows), _build_film(course, windows, start_us, is_live=True))

    @property
    def document(self) -> Document:
        """The animation."""
        return self.film

    def after(self, trace: Trace, fork_us: int) -> LiveFilm:
        """Draw a run that is the same as this one before a time, from that time's window on."""
        fork_us = min(fork_us, self.course.leaders.end_us)
        course = self.course.forked(trace, fork_us)
        # The last window that opens before the fork.
        position = max(bisect_left(self.windows, fork_us, key=attrgetter("opens_us")) - 1, 0)
        windows = _list_windows(course, self.windows[position])
        continuation = _build_film(course, windows, self.windows[0].start_us, is_live=True)
        film = splice_films(
            self.film, continuation, kept=self.film.steps_before(windows[0].opens_us)
        )
        return LiveFilm(course, (*self.windows[:position], *windows), film)


def _freeze_shapes(shapes: tuple[Shape, ...], time_us: int) -> Iterator[Shape]:
    """Yield the shapes that are visible at the end of a window, without curtain and playhead."""
    for shape in shapes:
        if shape.id in ("axis/ahead", "axis/playhead") or not number_at(shape.opacity, time_us):
            continue
        if isinstance(shape, Group):
            parts = tuple(_freeze_shapes(shape.shapes, time_us))
            yield replace(shape, x=number_at(shape.x, time_us), opacity=1.0, shapes=parts)
        else:
            yield replace(shape, opacity=1.0)


def _choose_window_length_us(trace: Trace, course: TermHistory, start_us: int) -> int:
    """Return the length of a window. However busy the run is, it has room for an election."""
    run_us = course.leaders.end_us - start_us
    entries = sum(
        moment.kind == "entry" for moment in course.between(start_us, course.leaders.end_us)
    )
    parameters = Parameters.thaw(trace.parameters)
    min_span_us = MIN_ELECTION_TIMEOUTS * parameters.config.election_ticks_min * parameters.tick_us
    span_us = max(run_us * ENTRIES // max(entries, 1), min_span_us)
    return run_us if run_us < MAX_STRETCH * span_us else span_us


def _list_windows(course: TermHistory, first: Window) -> list[Window]:
    """Return a window and all that follow it. Each reaches back to just before the cause of its
    opening state, within the limits of `OVERLAP`.
    """
    windows = [first]
    span_us = first.end_us - first.start_us
    margin_us = span_us // 16
    min_overlap_us, max_overlap_us = (share * span_us for share in OVERLAP)
    while (opens_us := windows[-1].end_us) < course.leaders.end_us:
        needed_us = opens_us - _find_cause_us(course, opens_us, span_us) + margin_us
        overlap_us = round(min(max(needed_us, min_overlap_us), max_overlap_us))
        start_us = opens_us - overlap_us
        windows.append(Window(opens_us, start_us, start_us + span_us))
    return windows


def _find_cause_us(course: TermHistory, opens_us: int, span_us: int) -> int:
    """Return the earliest time that explains the state in which a window opens."""
    reign = course.leaders.at(opens_us - 1)
    moment = course.at(opens_us - 1)
    causes = [write.sent_us for write in moment.waiting]
    if reign.is_gap:
        causes.append(reign.start_us)
    recent = course.leaders.between(opens_us - 3 * span_us // 4, opens_us - 1)
    # A member that is still away needs its fault in view when it catches up.
    is_away = any(member.status != "up" or member.is_cut for member in moment.members)
    causes += [fault.time_us for fault in (recent if is_away else recent[-1:])]
    return min(causes, default=opens_us)


def _build_film(
    course: TermHistory,
    windows: Sequence[Window],
    start_us: int,
    *,
    title: str | Words = TITLE,
    is_live: bool = False,
    timeout_terms: Container[int] = (),
) -> Document:
    """Draw the windows up to the end of an animation that begins at `start_us`."""
    end_us = course.leaders.end_us
    ends = [*(window.opens_us - 1 for window in windows[1:]), end_us]
    beats_by_window = [
        [
            course.opening("start" if window.opens_us == start_us else "window", window.opens_us),
            *course.beats(window.opens_us, last_us),
        ]
        for window, last_us in zip(windows, ends, strict=True)
    ]
    beats_by_window[-1].append(course.ending(start_us, end_us))
    steps = list(chain.from_iterable(beats_by_window))
    story = [] if is_live else choose_steps(list(_find_points(steps, timeout_terms)))
    key_steps = {point.place for point in story}

    window_of = [
        window
        for window, window_beats in zip(windows, beats_by_window, strict=True)
        for _ in window_beats
    ]
    times_us = [beat.time_us for beat in steps]

    @cache
    def draw_window(form: Form, window: Window) -> Drawing:
        return Drawing(course, form, (window.start_us, window.end_us), is_live=is_live)

    def draw(form: Form, position: int) -> Frame:
        beat = steps[position]
        headline, sentence = narrate_beat(beat)
        scene = draw_window(form, window_of[position]).scene(beat, title=headline, caption=sentence)
        return _make_frame(beat, scene, is_key=position in key_steps)

    def redraw(staging: Staging, position: int) -> Frame:
        beat = steps[position]
        form = choose_walkthrough_form(staging, len(course.names))
        drawing = draw_window(form, Window(staging.period[0], *staging.period))
        return _make_frame(
            beat, drawing.scene(beat, title=narrate_beat(beat).headline), is_key=False
        )

    draw_slides = partial(_draw_slides, course, steps, story)
    page = LOW_PAGE if is_live else PAGE
    frames = FramesOnDemand(times_us, partial(draw, page), None if is_live else redraw)
    phone_frames = FramesOnDemand(times_us, partial(draw, PHONE))
    marks = tuple(mark for beat in steps for mark in _make_marks(beat))
    return Document(
        title=title,
        frames=frames,
        phone=phone_frames,
        marks=marks,
        legend=LEGEND,
        parts=PARTS,
        spotlight=False,
        key_steps=frozenset(key_steps),
        slowdown=SLOWDOWN,
        lecture=None if is_live else defer_lecture(title, len(story), draw_slides),
    )


def _make_frame(beat: Beat, scene: Scene, *, is_key: bool) -> Frame:
    return Frame(beat.time_us, _name_frame_kind(beat), beat.actor, scene, is_key=is_key)


def _name_frame_kind(beat: Beat) -> str:
    if beat.kind != "entry":
        return beat.kind
    return "change" if beat.is_change else "no change"


def _make_marks(beat: Beat) -> Iterator[Mark]:
    if beat.incident is not None:
        yield Mark(beat.time_us, beat.incident.icon, beat.incident.text)
    elif beat.kind in ("become_leader", "caught_up"):
        icon = "crown" if beat.kind == "become_leader" else "check"
        yield Mark(beat.time_us, icon, narrate_beat(beat).headline)


def _draw_slides(course: TermHistory, beats: Sequence[Beat], story: Sequence[Point]) -> list[Frame]:
    """Draw the chosen steps in one window. If not all members can have a lane, those that
    fail or lead come first, after the one that the step is about.
    """
    start_us = beats[0].time_us
    end_us = course.leaders.end_us
    preferred = [fault.actor for fault in course.incidents(start_us, end_us)]
    preferred += [reign.leader for reign, _ in course.leaders.spans(start_us, end_us)]
    ranked_names = [
        name for name in dict.fromkeys((*preferred, *course.names)) if name in course.names
    ]

    @cache
    def draw_lanes(lane_names: frozenset[str]) -> Drawing:
        lanes = [name for name in course.names if name in lane_names]
        return Drawing(course, SLIDE, (start_us, end_us), lanes=lanes)

    frames = []
    for point in story:
        beat = beats[point.place]
        lane_names = ranked_names[:SLIDE_LANES]
        if beat.kind != "entry" and beat.actor in ranked_names[SLIDE_LANES:]:
            lane_names[-1] = beat.actor
        drawing = draw_lanes(frozenset(lane_names))
        frames.append(
            _make_frame(beat, drawing.scene(beat, caption=point.full_caption), is_key=True)
        )
    return frames


def _find_timeout_terms(trace: Trace) -> Iterator[int]:
    """Yield the terms whose leader campaigned after its election timeout, not after a transfer."""
    timed_out: set[str] = set()
    for step in trace:
        if step.kind == "election_timeout":
            timed_out.add(step.actor)
        elif step.kind == "timeout_now":
            timed_out.discard(step.actor)
        elif step.kind == "become_leader" and step.actor in timed_out:
            yield step.detail["term"]


def _find_points(beats: Sequence[Beat], timeout_terms: Container[int]) -> Iterator[Point]:
    """Yield each step's role in the story. The writes of background clients are details, except
    the first one under a new leader: it shows that the revision continues.
    """
    has_new_leader = False
    for position, beat in enumerate(beats):
        role = ROLES.get(beat.kind, "detail")
        topic = _name_frame_kind(beat)
        if beat.result:
            role = "line"
            topic = "change" if beat.is_change else beat.result.topic
        elif beat.incident:
            role = "line"
        elif beat.is_change and has_new_leader:
            role = "outcome"
        elif beat.kind == "entry" and beat.moment.entry.kind == "lease_revoke":
            role = "outcome"
            topic = "expiry"
        if beat.kind == "become_leader" or beat.is_change:
            # An election after an earlier leader sets the flag, and the next change clears it.
            has_new_leader = not beat.is_change and bool(beat.reign.former)
        caption = Words(*(f"**{text}**" for text in narrate_beat(beat).headline))
        if beat.kind == "become_leader" and beat.reign.term in timeout_terms:
            # This picture has no timers, so a step of its own would show nothing.
            caption = Words(f"{caption.en} after its election timeout", f"选举超时后，{caption.zh}")
        if beat.kind != "window":
            yield Point(position, role, caption, topic)
