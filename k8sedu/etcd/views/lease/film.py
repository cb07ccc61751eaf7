"""The animation of leases: TTLs that are renewed, reset by a new leader, or run out.

A short run is one window of time. In a long run, each window repeats the second half of the one
before, so the cause of an expiry is still in the picture when the keys go.

A window has a *lane*, or row, for each of its `chosen` leases. The lease ID 0 stands for no lease.
A *reading* is a `LeaseRun`, and the *story* consists of the key steps, which become slides.

Left out: steps for the KeepAlives of leases without a lane.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from functools import cache
from operator import attrgetter
from typing import Literal, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.etcd.views.answers import find_error
from k8sedu.etcd.views.leadership import KINDS, Leadership
from k8sedu.etcd.views.lease.captions import (
    Title,
    caption,
    count_leases,
    describe_moment,
    list_titles,
)
from k8sedu.etcd.views.lease.endings import explain_end
from k8sedu.etcd.views.lease.lane import REQUESTS
from k8sedu.etcd.views.lease.moments import ANSWER_US, APPLIED, SECOND_US, Moment, lease_of, moments
from k8sedu.etcd.views.lease.outline import reconstruct_frames
from k8sedu.etcd.views.lease.parts import PARTS
from k8sedu.etcd.views.lease.scene import MEASURES, Window
from k8sedu.etcd.views.lease.statements import fit_caption
from k8sedu.etcd.views.script_results import Result, find_results
from k8sedu.etcd.views.source import scenario_text
from k8sedu.language import Words, say
from k8sedu.stage.animation.document import (
    Document,
    Frame,
    FramesOnDemand,
    Jump,
    Legend,
    Mark,
)
from k8sedu.stage.animation.lecture import defer_lecture
from k8sedu.stage.animation.splice import splice_films
from k8sedu.stage.animation.story import Point, Role, choose_steps
from k8sedu.stage.scenes.forms import LOW_PAGE, PAGE, PHONE, SLIDE, Form, Period, Staging
from k8sedu.stage.scenes.scene import Handle, Scene
from k8sedu.stage.signatures import animation
from k8sedu.trace import Frozen, Trace
from k8sedu.trace.view_options import takes

FAULTS = frozenset(KINDS)
TITLE = Words(
    "Leases: keys that exist while a client renews them", "租约：客户端持续续约，键才存在"
)
TICKS_PER_WINDOW = 36
"""The length of a window in ticks."""
TICKS_PER_TTL = 15
"""A tick is a second, or longer if a TTL would otherwise have more ticks than this."""
TALL_PHONE = PHONE._replace(height=560.0)
WITH_KEY_NAMES = MEASURES["slide"]._replace(pitch=15, rows=(6, 4, 3))
"""The measures of a walkthrough's slide."""
_TIME = attrgetter("time_us")

type Handles = Callable[[Window, Moment], Handle | None]
"""A function that returns the handle with which the reader of a lab moves a fault."""


class LeaseFilmError(K8sEduError, ValueError):
    """The run cannot be shown as a lease film."""


class LeaseRun(NamedTuple):
    """What the picture needs to know about a run."""

    moments: tuple[Moment, ...]
    leaders: Leadership
    tick_us: int

    @classmethod
    def of(cls, trace: Trace, tick_us: int = 0) -> LeaseRun:
        """Read a whole run.

        Raises:
            LeaseFilmError: the trace is not from a cluster, or has no frames.
        """
        if trace.system != "etcd" or trace[0].frame is None:
            raise LeaseFilmError(
                f"got a trace of {trace.system!r}, expected a trace from etcd.simulate with frames."
            )
        tick_us = tick_us or _choose_tick_us(trace)
        return cls(moments(trace, tick_us=tick_us), Leadership.of(trace), tick_us)

    @classmethod
    def for_chart(cls, trace: Trace) -> LeaseRun:
        """Read a whole run, which may have no frames."""
        is_bare = trace.system == "etcd" and trace[0].frame is None
        return cls.of(reconstruct_frames(trace) if is_bare else trace).add_lines(trace)

    def add_lines(self, trace: Trace) -> LeaseRun:
        """Return the reading in which each line of the script has a moment."""
        all_moments = list(self.moments)
        position_by_step = {
            moment.step: position
            for position, moment in enumerate(all_moments)
            if moment.kind in ANSWERS
        }
        # A `leave` has no request to match, but the end of the renewal already shows it.
        leave_commands = {
            f"leave {moment.lease}" for moment in all_moments if moment.kind == "renewal_ends"
        }
        for result in find_results(trace, all_moments[0].key_labels):
            if positions := [
                position_by_step[step] for step in result.steps if step in position_by_step
            ]:
                first = positions[0]
                all_moments[first] = all_moments[first]._replace(result=result)
            elif result.command not in leave_commands:
                last = self.moments[bisect_right(self.moments, result.time_us, key=_TIME) - 1]
                all_moments.append(_moment_of_line(result, last))
        # Among moments at the same time, the end of the run stays last.
        all_moments.sort(key=lambda moment: (moment.time_us, moment.kind in ("end", "violation")))
        return self._replace(moments=tuple(all_moments))

    def between(self, start_us: int, end_us: int) -> list[Moment]:
        """Return the moments of a period. The first one is the state just before it."""
        first = max(bisect_left(self.moments, start_us, key=_TIME), 1)
        in_period = self.moments[first : bisect_right(self.moments, end_us, key=_TIME)]
        period_moments = [_make_idle_moment(self.moments[first - 1], start_us, "start"), *in_period]
        end_us = min(end_us, self.leaders.end_us)
        if period_moments[-1].kind not in ("end", "violation"):
            period_moments.append(_make_idle_moment(period_moments[-1], end_us, "end"))
        return period_moments


@animation
@takes(unlisted=["is_live"])
def lease_film(
    trace: Trace,
    *,
    title: str | Words | None = None,
    language: str | None = None,
    theme: Literal["auto", "light", "dark"] = "auto",
    start_ms: float | None = None,
    end_ms: float | None = None,
    is_live: bool = False,
) -> Document:
    """Return the leases of a cluster's run as a document for the stage.

    Raises:
        LeaseFilmError: the trace is not from a cluster, has no frames, or nothing happens in the
            time range.
    """
    reading = LeaseRun.of(trace) if is_live else LeaseRun.of(trace).add_lines(trace)
    start_us = max(round((start_ms or 0) * 1000), 0)
    end_us = trace.duration_us if end_ms is None else min(round(end_ms * 1000), trace.duration_us)
    if start_us > end_us:
        raise LeaseFilmError(
            f"nothing happens from {start_ms} to {end_ms} ms; choose a time range within the run."
        )
    film = _Film(reading, start_us, end_us, is_live=is_live)
    return replace(
        film.document(trace),
        title=title or TITLE,
        language=language,
        theme=theme,
        lecture=None if is_live else defer_lecture(title or TITLE, len(film.story), film.slides),
    )


def whole_scene(trace: Trace) -> Scene:
    """Return the picture at the end of a run, with the whole run in one window."""
    reading = LeaseRun.for_chart(trace)
    run_moments = reading.between(0, trace.duration_us)
    title, why = explain_end(run_moments)
    window = Window(run_moments, trace.duration_us, reading.leaders, PAGE, subject=title.lease)
    return window.scene(run_moments[-1], title=title.text, caption=why)


class LiveFilm(NamedTuple):
    """The film of a lab, which is continued after each action instead of being drawn again."""

    reading: LeaseRun
    document: Document

    @classmethod
    def of(cls, trace: Trace, handles: Handles) -> LiveFilm:
        """Draw a whole run. A long TTL widens the window only as far as the run fills it."""
        filling_s = trace.duration_us // (TICKS_PER_WINDOW * SECOND_US)
        reading = LeaseRun.of(trace, min(_choose_tick_us(trace), max(filling_s, 1) * SECOND_US))
        film = _Film(reading, 0, trace.duration_us, is_live=True, handles=handles)
        return cls(reading, film.document(trace))

    def forked(self, trace: Trace, fork_us: int, handles: Handles) -> LiveFilm:
        """Return the film of a run that is the same as this one before a time."""
        old = self.reading
        # Whether a KeepAlive is lost depends on what follows it.
        fork_us = min(fork_us, old.leaders.end_us, trace.duration_us) - ANSWER_US
        shared_moments = old.moments[: bisect_left(old.moments, fork_us, key=_TIME)]
        reading = LeaseRun(
            moments(trace, tick_us=old.tick_us, known=shared_moments),
            old.leaders.forked(trace, max(fork_us, 0)),
            old.tick_us,
        )
        film = _Film(reading, 0, trace.duration_us, is_live=True, handles=handles, from_us=fork_us)
        continuation = film.document(trace)
        shared_steps = self.document.steps_before(continuation.frames[0].time_us)
        return LiveFilm(reading, splice_films(self.document, continuation, kept=shared_steps))


class _Step(NamedTuple):
    """A frame before it is drawn in a form."""

    window: int
    moment: Moment
    title: Title
    caption: Words
    is_key: bool = False


class _Film:
    """The windows and steps of a period, from the window that is current at `from_us`."""

    def __init__(
        self,
        reading: LeaseRun,
        start_us: int,
        end_us: int,
        *,
        is_live: bool,
        handles: Handles | None = None,
        from_us: int = 0,
    ) -> None:
        self.reading = reading
        self.is_live = is_live
        self._page = LOW_PAGE if is_live else PAGE
        self.handles = handles
        self.periods: list[tuple[list[Moment], int]] = []
        """For each window, its moments and the end of its time axis."""
        self.windows: dict[tuple[int, str], Window] = {}
        self._window_in = cache(self._draw_period)
        self.steps: list[_Step] = []
        # A lab's run is still open, so it has neither an ending nor a story.
        all_moments = [] if is_live else reading.between(start_us, end_us)
        ending = explain_end(all_moments) if all_moments else None
        self.subject = ending[0].lease if ending else 0
        """The lease that the last headline is about."""
        half_us = TICKS_PER_WINDOW * reading.tick_us // 2
        first = _find_window_number(from_us - start_us, half_us)
        last = _find_window_number(end_us - start_us, half_us)
        for number in range(first, last + 1):
            window_start_us = start_us + number * half_us
            # The axis of a single window ends with the run, unless that keeps growing.
            window_end_us = window_start_us + 2 * half_us if last or is_live else end_us
            self.periods.append(
                (reading.between(window_start_us, min(window_end_us, end_us)), window_end_us)
            )
            # The previous window has shown the first half; the first window shows everything.
            shown_until_us = window_start_us + half_us if number else -1
            self._add_steps(shown_until_us, is_last=number == last)
        self.story: list[Point] = []
        if ending:
            title, why = ending
            if title.lease not in (0, *self._draw_window(len(self.periods) - 1, PAGE).chosen):
                # The lease ended before the last window, so the last step shows the whole period.
                self.periods.append((all_moments, end_us))
            self.steps[-1] = _Step(len(self.periods) - 1, self.steps[-1].moment, title, why)
            self.story = choose_steps(list(_find_points(self.steps)))
        for point in self.story:
            self.steps[point.place] = self.steps[point.place]._replace(is_key=True)

    def document(self, trace: Trace) -> Document:
        """Return the film for a page and a phone."""
        step_moments = [step.moment for step in self.steps]
        key_steps = frozenset(point.place for point in self.story)
        return Document(
            title=TITLE,
            frames=self._defer_frames(self._page),
            phone=self._defer_frames(TALL_PHONE),
            marks=tuple(_make_marks(step_moments)),
            jumps=_make_jumps(step_moments),
            legend=LEGEND,
            parts=PARTS,
            source=scenario_text(trace),
            spotlight=False,
            slowdown=0.4,
            key_steps=key_steps,
        )

    def slides(self) -> list[Frame]:
        """Return the turning points for a slide. The last step says how the run has turned out."""
        return [
            self._draw_frame(self.steps[point.place], SLIDE, point.full_caption)
            for point in self.story
        ]

    def _add_steps(self, after_us: int, *, is_last: bool) -> None:
        """Add the steps of the newest window. The previous one has those up to `after_us`."""
        number = len(self.periods) - 1
        window_moments, _ = self.periods[number]
        lane_leases = self._draw_window(number, self._page).chosen
        for moment, title in zip(window_moments, list_titles(window_moments), strict=True):
            is_hidden = moment.kind in ROUTINE and moment.lease not in lane_leases
            # Every window has an "end" moment, but only the last one is a step.
            is_step = is_last if moment.kind == "end" else moment.time_us > after_us
            if is_step and not is_hidden:
                self.steps.append(_Step(number, moment, title, caption(moment)))

    def _draw_window(self, number: int, form: Form) -> Window:
        if (number, form.name) not in self.windows:
            window_moments, end_us = self.periods[number]
            window = Window(
                window_moments,
                end_us,
                self.reading.leaders,
                form,
                is_live=self.is_live,
                subject=self.subject,
            )
            self.windows[number, form.name] = window
        return self.windows[number, form.name]

    def _defer_frames(self, form: Form) -> FramesOnDemand:
        handles_of = cache(lambda number: list(self._find_handles(number, form)))

        def draw(position: int) -> Frame:
            step = self.steps[position]
            frame = self._draw_frame(step, form, step.caption)
            # A lease without a lane borrows the last one, so a handle's cross may not be drawn.
            is_borrowed = step.moment.lease not in (0, *self._draw_window(step.window, form).chosen)
            handles = [
                handle for index, handle in handles_of(step.window) if index <= step.moment.step
            ]
            if handles and not is_borrowed:
                frame = frame._replace(scene=replace(frame.scene, handles=tuple(handles)))
            return frame

        times_us = [step.moment.time_us for step in self.steps]
        return FramesOnDemand(times_us, draw, None if self.is_live else self._redraw_frame)

    def _redraw_frame(self, staging: Staging, position: int) -> Frame:
        step = self.steps[position]
        return _draw_step(step, self._window_in(staging.form, staging.period), step.caption)

    def _draw_period(self, form: Form, period: Period) -> Window:
        return Window(
            self.reading.between(*period),
            period[1],
            self.reading.leaders,
            TALL_PHONE if form is PHONE else form,
            measures=WITH_KEY_NAMES if form.name == "slide" else None,
            subject=self.subject,
        )

    def _find_handles(self, number: int, form: Form) -> Iterator[tuple[int, Handle]]:
        """Yield the handles of a window, each with the step at which it appears."""
        if not self.handles:
            return
        window_moments, _ = self.periods[number]
        for moment in window_moments:
            handle = self.handles(self._draw_window(number, form), moment)
            if handle:
                yield moment.step, handle

    def _draw_frame(self, step: _Step, form: Form, caption_text: Words) -> Frame:
        return _draw_step(step, self._draw_window(step.window, form), caption_text)


def _find_window_number(elapsed_us: int, half_us: int) -> int:
    """Return the first window that contains a time. A new window begins every `half_us`."""
    # Window n covers the halves n and n + 1. A time on a boundary belongs to the earlier half.
    halves_before = (elapsed_us - 1) // half_us
    return max(halves_before - 1, 0)


def _draw_step(step: _Step, window: Window, caption_text: Words) -> Frame:
    moment = step.moment
    is_in_view = step.title.lease in (0, *window.list_lanes(moment))
    title = step.title.text if is_in_view else count_leases(moment)
    scene = window.scene(moment, title=title, caption=caption_text)
    return Frame(moment.time_us, moment.kind, moment.actor, scene, is_key=step.is_key)


def _choose_tick_us(trace: Trace) -> int:
    """Return a whole number of seconds with which a window is long enough for the longest TTL."""
    ttl_s = max((step.detail["ttl_s"] for step in trace.where("lease_grant")), default=0)
    tick_s = -(-ttl_s // TICKS_PER_TTL)  # rounded up
    return max(tick_s, 1) * SECOND_US


def _make_idle_moment(moment: Moment, time_us: int, kind: str) -> Moment:
    """Return the state after a moment at a later time, as a moment at which nothing happens."""
    return moment._replace(
        time_us=time_us,
        kind=kind,
        actor="",
        lease=0,
        former=moment.leader,
        before=moment.leases,
        changes=(),
        is_expiry=False,
        result=None,
    )


def _moment_of_line(result: Result, last: Moment) -> Moment:
    """Return a line that changes no lease. It has a mark if it asks for a TTL or is rejected."""
    is_query = result.command.startswith("time_to_live") and "ttl_s" in result.answer
    lease = lease_of(result.command) if is_query or find_error(result.answer) else 0
    step = max((last.step, *result.steps))
    detail = Frozen({**result.answer, "command": result.command})
    idle = _make_idle_moment(last, result.time_us, "line")
    return idle._replace(step=step, lease=lease, detail=detail, result=result)


def _find_points(steps: Sequence[_Step]) -> Iterator[Point]:
    """Yield each step's role in the story. What clients do on their own is a detail, unless it
    fails.
    """
    for position, step in enumerate(steps[:-1]):
        moment = step.moment
        role: Role = "outcome" if moment.kind in OUTCOMES else "detail"
        if not position:
            role = "opening"
        elif moment.result or moment.kind in KINDS:
            role = "line"
        elif moment.leader != moment.former:
            role = "leader"
        elif moment.kind == "tick":
            continue
        # The reason is a part of these answers.
        text = step.caption
        if moment.kind not in (*REQUESTS, "lease_expired"):
            text = fit_caption(describe_moment(moment).brief, moment)
        if moment.kind == "lease_revoke" and not moment.is_expiry and moment.changes:
            # No step before it has shown a cause.
            text = say("**{title}.**", "**{title}。**", title=step.title.text)
        change_kinds = sorted({change.how for change in moment.changes})
        # Similar steps get the same topic.
        topic = f"{moment.kind} {change_kinds} {moment.result.topic if moment.result else ''}"
        yield Point(position, role, text, topic)
    last = steps[-1]
    text = say("**{title}.**", "**{title}。**", title=last.title.text)
    yield Point(len(steps) - 1, "ending", last.caption if last.moment.kind == "violation" else text)


def _make_marks(step_moments: Sequence[Moment]) -> Iterator[Mark]:
    for moment in step_moments:
        icon = KINDS[moment.kind].icon if moment.kind in KINDS else ICONS.get(moment.kind)
        if icon:
            yield Mark(moment.time_us, icon, fit_caption(describe_moment(moment).lead, moment))


def _make_jumps(step_moments: Sequence[Moment]) -> tuple[Jump, ...]:
    def find_steps(*kinds: str) -> tuple[int, ...]:
        return tuple(
            position for position, moment in enumerate(step_moments) if moment.kind in kinds
        )

    ends = find_steps("lease_expired", "lease_revoke")
    keep_alive = Jump(
        Words("next KeepAlive", "下次续约"), find_steps("keep_alive"), Words("KeepAlive", "续约")
    )
    expiry = Jump(Words("next lease expiry", "下个租约结束"), ends, Words("end", "结束"))
    fault = Jump(Words("next fault", "下个故障"), find_steps(*KINDS), Words("fault", "故障"))
    return keep_alive, expiry, fault


ROUTINE = ("keep_alive", "keep_alive_lost", "old_deadline")
"""The kinds of moments that are skipped if their lease has no lane."""
ICONS = {"lessor_promoted": "crown", "lease_expired": "clock", "old_deadline": "flag"}
ANSWERS = APPLIED | {"rewrite", "free_key", "request_failed"}
"""The kinds of moments that show the result of a command."""
OUTCOMES = frozenset(
    {
        "lease_expired",
        "lease_revoke",
        "lease_lost",
        "old_deadline",
        "renewal_ends",
        "request_failed",
        "entries_lost",
    }
)

LEGEND = (
    Legend(Words("a KeepAlive renews the lease", "KeepAlive 为租约续约"), icon="dot", role="green"),
    Legend(Words("a new leader resets the TTL", "新领导者重置 TTL"), icon="arrow", role="purple"),
    Legend(
        Words("dashed: the countdown of a former leader", "虚线：原领导者的倒计时"), hollow=True
    ),
    Legend(Words("bar: a key of the lease", "横条：租约上的一个键"), icon="key", role="sky"),
    Legend(Words("crashed or deleted", "崩溃或被删除"), icon="cross", role="bad", hollow=True),
)
"""The legend of the film."""
