"""A run as a film: its steps, their captions, and the scrubber.

A trace has more detail than a viewer needs. The film shows all steps of an event as one, with the
caption of the most important step. Replies to heartbeats are no steps, except in a lab.
The film pauses at the steps that `k8sedu.stage.animation.story` chooses, which are also its slides.

A *beat* is one step of the film, and its `Account` summarizes the run so far. A *window* is the
range of time that the timeline shows at once. A `Form` is the medium: a page, a slide or a phone.
"""

from collections.abc import Sequence
from dataclasses import replace
from functools import cache, cached_property
from typing import Literal

from k8sedu.host.gc_pauses import pause_gc
from k8sedu.language import Words, plural, say
from k8sedu.raft.frames import GroupFrame
from k8sedu.raft.views.election.account import LEADER_CONTACT_KINDS, Account
from k8sedu.raft.views.election.bands import (
    JUMPS_MAX,
    build_jump_buttons,
    build_scrubber_marks,
    build_term_bands,
)
from k8sedu.raft.views.election.clients import place_clients
from k8sedu.raft.views.election.endings import find_obstacle
from k8sedu.raft.views.election.events import Event, between, events
from k8sedu.raft.views.election.extras import NO_EXTRAS, Extras, describe_values, describe_vote
from k8sedu.raft.views.election.headlines import leaders
from k8sedu.raft.views.election.lanes import Course
from k8sedu.raft.views.election.lecture import lecture_film
from k8sedu.raft.views.election.lecture_captions import opening
from k8sedu.raft.views.election.logs import DASHED
from k8sedu.raft.views.election.parts import PARTS
from k8sedu.raft.views.election.points import find_points
from k8sedu.raft.views.election.scene import FramesError, Setting, Stage, framed, members
from k8sedu.raft.views.election.script_lines import events_with_lines
from k8sedu.raft.views.election.staging import arrange_parts, join_windows, widen_entries
from k8sedu.raft.views.election.windows import (
    BEFORE_LOSS,
    TIMEOUTS_WIDE,
    Beat,
    Window,
    WindowCutter,
    longest_timeout_us,
)
from k8sedu.raft.views.moment import Moment, Past, log_position
from k8sedu.raft.views.narration.captions import caption
from k8sedu.raft.views.narration.missing_rules import explain_missing_rule
from k8sedu.raft.views.narration.world_captions import end_without_logs
from k8sedu.raft.views.source import heartbeat_us, scenario_text
from k8sedu.stage.animation.document import (
    Document,
    Frame,
    FramesOnDemand,
    Jump,
    Legend,
)
from k8sedu.stage.animation.story import Point, choose_steps
from k8sedu.stage.scenes.forms import PAGE, PHONE, Form, Period, Staging
from k8sedu.stage.signatures import animation
from k8sedu.trace import Trace
from k8sedu.trace.view_options import takes

MAX_WINDOWS_ON_ONE_AXIS = 2
"""A film that is at most this many windows long is drawn on one axis, except for a lost leader."""


@animation
@takes("has_short", "shows_values", "shows_votes", unlisted=["is_live", "source", "extras"])
def film(
    trace: Trace,
    *,
    title: str | Words | None = None,
    language: str | None = None,
    theme: Literal["auto", "light", "dark"] = "auto",
    start_ms: float | None = None,
    end_ms: float | None = None,
    is_live: bool = False,
    source: str = "",
    extras: Extras = NO_EXTRAS,
    has_short: bool = True,
    shows_values: bool = False,
    shows_votes: bool = False,
) -> Document:
    """Show a run as an animation.

    `language` ("en" or "zh") and `theme` are the initial settings, which the viewer can change.
    With `start_ms` and `end_ms`, the animation shows only a part of the run. A `title` takes the
    place of the headline that says what has happened. `source` is the text that reproduces the run,
    if that is not a Raft scenario, and `extras` is what another system adds to the picture.
    Without `has_short`, slides and full screen show every step instead of a short version. With
    `shows_values`, each server is labeled with the values that it has applied; with `shows_votes`,
    with its vote in a running election instead.

    Raises:
        FramesError: the run was recorded with frames=False, or nothing happens in the time range.
    """
    with pause_gc():
        additions = extras._replace(note=describe_values) if shows_values else extras
        if shows_votes:
            additions = extras._replace(note=describe_vote)
        setting = setting_of(trace, is_live=is_live, extras=additions)
        script = Script(trace, setting, *_cut_into_windows(trace, setting, start_ms, end_ms))
        # Other systems and labs name the whole film, and still want to say what has happened.
        script.has_headlines = title is None or is_live or extras is not NO_EXTRAS
        name = title or default_title(trace)
        is_shortened = has_short and not is_live
        document = script.document(name)
        source = source or scenario_text(trace)
        lecture = lecture_film(name, script.beats, setting, script.story) if is_shortened else None
        return replace(document, source=source, language=language, theme=theme, lecture=lecture)


@animation
def stills(
    trace: Trace,
    *,
    start_ms: float | None = None,
    end_ms: float | None = None,
    language: str | None = None,
    theme: Literal["auto", "light", "dark"] = "auto",
) -> Document:
    """Return only the pictures of `film`. Its story and its scrubber would read every step."""
    setting = setting_of(trace, is_live=False)
    script = Script(trace, setting, *_cut_into_windows(trace, setting, start_ms, end_ms))
    script.has_story = False
    return Document(
        title=default_title(trace),
        frames=script.frames(PAGE),
        phone=script.frames(PHONE),
        parts=PARTS,
        end_us=script.end_us,
        language=language,
        theme=theme,
    )


def setting_of(trace: Trace, *, is_live: bool, extras: Extras = NO_EXTRAS) -> Setting:
    """Return what is the same in all pictures of a run. In the result of a search, every message
    matters.
    """
    shows_all = is_live or "schedule" in trace.parameters
    has_given_logs = "situation" in trace.parameters
    last_frame = trace[-1].frame if len(trace) else None
    clients = tuple(last_frame["clients"]) if last_frame else ()
    full_us = longest_timeout_us(trace)
    return Setting(
        full_us,
        past=Past.of(trace),
        extras=extras,
        is_live=is_live,
        shows_all=shows_all,
        has_given_logs=has_given_logs,
        clients=clients,
        loss=trace.parameters.get("network", {}).get("loss", 0.0),
    )


def cutter_of(trace: Trace, setting: Setting, end_us: int) -> WindowCutter:
    """Return the rules by which a long run is divided into windows."""
    width_us = round(TIMEOUTS_WIDE * setting.full_us)
    before_loss_us = round(BEFORE_LOSS * heartbeat_us(trace))
    return WindowCutter(setting.past, width_us, end_us, setting.shows_all, before_loss_us)


def _cut_into_windows(
    trace: Trace, setting: Setting, start_ms: float | None, end_ms: float | None
) -> tuple[list[Window], int]:
    """Return the windows of a part of a run, and the time at which that part ends."""
    all_events = events(trace) if setting.is_live else events_with_lines(trace)
    in_range = between(all_events, start_ms=start_ms, end_ms=end_ms)
    start_us = min(max(round((start_ms or 0) * 1000), 0), trace.duration_us)
    end_us = round(end_ms * 1000) if end_ms is not None else trace.duration_us
    if not in_range or end_us < start_us:
        raise FramesError(
            f"nothing happens from {start_ms} to {end_ms} ms; choose times between 0 and"
            f" {trace.duration_us / 1000:g} ms."
        )
    account = Account()
    for event in all_events:
        if event is in_range[0]:
            break
        account = account.after(event, setting.past)
    cutter = cutter_of(trace, setting, min(end_us, trace.duration_us))
    span_us = max(end_us - start_us, 1_000)
    if not setting.is_live and span_us <= cutter.width_us:
        # The whole film fits in one window, so a lost leader needs none of its own.
        cutter = cutter._replace(before_loss_us=0)
    if not setting.is_live and span_us <= MAX_WINDOWS_ON_ONE_AXIS * cutter.width_us:
        # The mark of the last step needs a little room before the edge.
        is_tight = (
            in_range[-1].last.time_us > end_us - span_us // 50 and in_range[-1].last.kind != "end"
        )
        margin_us = span_us // 25 if is_tight else 0
        cutter = cutter._replace(width_us=span_us + margin_us, is_single=True)
    *windows, last = cutter.windows(in_range, account, start_us)
    if not (cutter.is_single or setting.is_live):
        last = _shift_last_window(last, windows, cutter)
    return [*windows, last], end_us


def _shift_last_window(last: Window, earlier: Sequence[Window], cutter: WindowCutter) -> Window:
    """Nothing follows the last window, so it shows more of the past instead of an empty future,
    and reaches back to the last loss of a leader if that is near.
    """
    right_margin_us = cutter.width_us // 50
    shift_us = max(last.end_us - cutter.end_us - right_margin_us, 0)
    start_us = last.start_us - shift_us
    end_us = last.end_us - shift_us
    losses = [window for window in (*earlier, last) if cutter.is_loss(window.beats[0].event)]
    if losses and end_us - losses[-1].start_us <= MAX_WINDOWS_ON_ONE_AXIS * cutter.width_us:
        start_us = min(start_us, losses[-1].start_us)
    return last._replace(start_us=start_us, end_us=end_us)


class Script:
    """The steps of a film with their captions, from which each form is drawn."""

    def __init__(
        self, trace: Trace, setting: Setting, windows: Sequence[Window], end_us: int
    ) -> None:
        """Keep the windows of a run, or of the rest of a run, without drawing them."""
        self.trace = trace
        self.setting = setting
        self.windows = windows
        self.end_us = end_us
        self.beats = [beat for window in windows for beat in window.beats]
        self.has_headlines = True
        self.has_story = not setting.is_live
        # The page and the phone share these.
        self._course_at = cache(lambda number: Course.of(trace, windows[number]))
        self._caption_at = cache(lambda place: self._write_caption(self.beats[place]))
        self._course_in = cache(lambda period: Course.of(trace, join_windows(windows, period)))
        self._stage_for = cache(self._prepare_stage)

    def document(self, title: str | Words) -> Document:
        """Return the film with its scrubber."""
        film_events = [beat.event for beat in self.beats]
        is_live = self.setting.is_live
        first_us = self.beats[0].time_us
        term_bands = build_term_bands(
            film_events, end_us=self.end_us, led=self.windows[0].before.led
        )
        all_marks = build_scrubber_marks(film_events, end_us=self.end_us, is_live=is_live)
        first_band = term_bands[0]._replace(start_us=first_us)
        visible_marks = tuple(mark for mark in all_marks if mark.time_us >= first_us)
        key_steps = frozenset(point.place for point in self.story)
        return Document(
            title=title,
            spotlight=False,
            frames=self.frames(PAGE),
            phone=self.frames(PHONE),
            bands=(first_band, *term_bands[1:]),
            marks=visible_marks,
            jumps=self._build_jumps(film_events),
            legend=LEGEND,
            parts=PARTS,
            key_steps=key_steps,
            slowdown=50,
            end_us=self.end_us,
        )

    def _build_jumps(self, film_events: Sequence[Event]) -> tuple[Jump, ...]:
        raft_jumps = build_jump_buttons(film_events, is_live=self.setting.is_live)
        if self.setting.extras.jump is None:
            return raft_jumps
        label, short, kinds = self.setting.extras.jump
        steps = tuple(number for number, event in enumerate(film_events) if event.kinds & kinds)
        return (*raft_jumps[: JUMPS_MAX - 1], Jump(label, steps, short))

    @cached_property
    def story(self) -> list[Point]:
        """The steps that every form shows. A lab pauses at the result of each action instead."""
        return choose_steps(find_points(self.beats, self.setting)) if self.has_story else []

    def _write_caption(self, beat: Beat) -> str | Words:
        event = beat.event
        past = self.setting.past
        adapt_caption = self.setting.extras.caption
        if beat.time_us > event.last.time_us:
            return opening(event, past)  # the film begins between two events
        frame = framed(event.last)
        missing_rule = (
            explain_missing_rule(event.steps, event.before, frame, past) if past.off else None
        )
        text = missing_rule.caption if missing_rule else _describe_rejoin(beat, past)
        if event.step.kind == "end" and not beat.account.has_logs:
            text = end_without_logs(frame)
        if (
            event.step.kind == "end"
            and self.story
            and (find_obstacle(frame, past) or not leaders(frame))
        ):
            # The story's ending says why the group has no leader or no quorum.
            text = self.story[-1].caption
        text = text or caption(event.step, event.before, frame, past)
        return adapt_caption(event, text) if adapt_caption else text

    def frames(self, form: Form) -> FramesOnDemand:
        """Return a frame for each step."""
        first = framed(self.trace[0])
        stage = Stage(form, tuple(first["nodes"]), self.setting)
        fields: dict[str, str | Words] = {}
        if form.name == "page":
            fields["subtitle"] = subtitle(self.trace, first)
        if not self.has_headlines:
            fields["title"] = ""
        key_indexes = {point.place for point in self.story}
        window_of = [number for number, window in enumerate(self.windows) for _ in window.beats]

        def draw(index: int) -> Frame:
            beat = self.beats[index]
            step = beat.event.step
            stage.open(self._course_at(window_of[index]))
            scene = stage.scene(beat, self._caption_at(index), **fields)
            return Frame(beat.time_us, step.kind, step.actor, scene, is_key=index in key_indexes)

        times_us = [beat.time_us for beat in self.beats]
        return FramesOnDemand(times_us, draw, None if self.setting.is_live else self._redraw_frame)

    def _redraw_frame(self, staging: Staging, index: int) -> Frame:
        beat = self.beats[index]
        stage = self._stage_for(*staging)
        return Frame(
            beat.time_us, beat.event.step.kind, beat.event.step.actor, stage.scene(beat, "")
        )

    def _prepare_stage(self, form: Form, parts: frozenset[str], period: Period) -> Stage:
        """Return a stage for a walkthrough, which shows only some parts and one period."""
        course = self._course_in(period)
        if not course.window.beats[-1].account.has_logs:
            parts -= {"logs"}
        names = tuple(framed(self.trace[0])["nodes"])
        arrangement = place_clients(arrange_parts(form, names, parts), self.setting.clients)
        arrangement = widen_entries(arrangement, course.window, self.setting.past.values)
        setting = self.setting
        if not arrangement.has_ring:
            course = course.with_replies()
            setting = setting._replace(shows_all=bool(course.sequence))
        stage = Stage(form, names, setting, arrangement)
        stage.open(course, has_lanes="timeline" in parts)
        return stage


def _describe_rejoin(beat: Beat, past: Past) -> Words | None:
    """Return the caption of the step in which a restarted server first hears its leader."""
    event = beat.event
    name = beat.event.last.actor
    if (
        name not in beat.account.back
        or event.before is None
        or event.steps[0].kind not in LEADER_CONTACT_KINDS
    ):
        return None
    node = framed(event.last)["nodes"][name]
    if event.before["nodes"][name]["leader"] or not node["leader"]:
        return None
    facts = {"n": name, "l": node["leader"], "t": node["term"]}
    if event.step.kind == "refuse_entries":
        index, _ = log_position(Moment.of(event.step, event.before, event.last.frame, past).message)
        return say(
            "**{n} is back and follows {l},** but rejects its entries: their logs differ at index {i}.",
            "**{n} 回来了，跟随 {l}，**但拒绝了它的条目：两份日志在索引 {i} 处不一致。",
            i=index,
            **facts,
        )
    if event.step.kind not in (*LEADER_CONTACT_KINDS, "commit", "become_follower"):
        return None
    return say(
        "**{n} is back and follows {l}:** it has heard from the leader of term {t}.",
        "**{n} 回来了，跟随 {l}：**它收到了任期 {t} 的领导者的消息。",
        **facts,
    )


def default_title(trace: Trace) -> Words:
    """Return the default title of a run."""
    size = trace.parameters.get("size", 0)
    return Words(f"Raft with {plural(size, 'server')}", f"{size} 台服务器的 Raft")


def subtitle(trace: Trace, frame: GroupFrame) -> Words:
    """Return the number of members and the seed."""
    count = members(frame)
    if trace.where("change_membership") or trace.where("force_new_cluster"):
        count = say("at first {m}", "起初 {m}", m=count)
    return say("{m} · seed {s}", "{m} · 种子 {s}", m=count, s=trace.seed)


LEGEND = (
    Legend(Words("leader", "领导者（leader）"), icon="crown", role="blue"),
    Legend(
        Words(
            "ring and slope: time left on the election timer", "圆环和斜坡：选举定时器的剩余时间"
        ),
        icon="clock",
        role="grey",
    ),
    Legend(Words("RequestVote", "RequestVote（请求投票）"), icon="question", role="orange"),
    Legend(Words("PreVote", "PreVote（预投票）"), icon="question", role="orange", hollow=True),
    Legend(Words("vote granted", "同意投票"), icon="check", role="green"),
    Legend(Words("refused or lost", "被拒绝或丢失"), icon="cross", role="bad", hollow=True),
    Legend(Words("heartbeat", "心跳（heartbeat）"), role="blue"),
    Legend(
        Words("AppendEntries with entries", "带有条目的 AppendEntries"), icon="plus", role="blue"
    ),
    Legend(Words("InstallSnapshot", "InstallSnapshot（发送快照）"), icon="snapshot", role="blue"),
    Legend(Words("acknowledgement", "确认"), role="blue", hollow=True),
    Legend(Words("client request", "客户端的请求"), role="purple"),
    Legend(
        Words("in a log, t2 is an empty entry of term 2", "日志中的 t2：任期 2 的空条目"),
        icon="box",
        role="grey",
    ),
    Legend(DASHED, icon="box", role="grey", hollow=True),
)
"""The legend of the film."""
