"""The animation of one member: how a write reaches its disk, and what remains after a crash."""

from bisect import bisect_left, bisect_right
from collections.abc import Iterable, Sequence
from dataclasses import replace
from functools import cache, partial
from operator import attrgetter

from k8sedu.errors import K8sEduError
from k8sedu.etcd.run_frames import cluster_frame_of
from k8sedu.etcd.views.leadership import KINDS, read_incident
from k8sedu.etcd.views.member.beats import POWER, Beat, History
from k8sedu.etcd.views.member.headlines import name_power_event, narrate
from k8sedu.etcd.views.member.layout import Sheet, choose_pitch
from k8sedu.etcd.views.member.moments import spell_entry
from k8sedu.etcd.views.member.parts import PARTS, ROWS
from k8sedu.etcd.views.member.scene import Picture
from k8sedu.etcd.views.source import scenario_text
from k8sedu.language import Words, say
from k8sedu.stage.animation.document import Document, Frame, FramesOnDemand, Jump, Legend, Mark
from k8sedu.stage.animation.lecture import defer_lecture
from k8sedu.stage.animation.story import Point, Role, choose_steps
from k8sedu.stage.scenes.forms import PAGE, PHONE, SLIDE, Form, Staging
from k8sedu.stage.signatures import PageTheme, animation
from k8sedu.trace import Trace
from k8sedu.trace.view_options import takes

BY_TIME = attrgetter("time_us")
ALL_ROWS = frozenset(ROWS)
ROLES: dict[str, Role] = {
    **dict.fromkeys(KINDS, "line"),
    **dict.fromkeys(("client_reply", "client_gives_up", "replay", "violation"), "outcome"),
    **dict.fromkeys(("snapshot", "snapshot_installed"), "outcome"),
    "start": "opening",
    "end": "ending",
}
"""An event → its role in the story; the others are details."""
JUMPS = (
    (Words("next request", "下个请求"), Words("request", "请求"), {"client_request"}),
    (Words("next applied entry", "下个应用的条目"), Words("applied", "应用"), {"apply", "replay"}),
    (Words("next fault", "下个故障"), Words("fault", "故障"), POWER),
)
LEGEND = (
    Legend(Words("a committed entry", "已提交的条目"), role="blue"),
    Legend(Words("dashed: not known to be committed", "虚线：尚不知是否已提交"), role="orange"),
    Legend(Words("an entry that a snapshot covers", "快照已涵盖的条目"), hollow=True),
    Legend(Words("the leader", "领导者"), icon="crown", role="ink"),
    Legend(Words("a member that has crashed", "已崩溃的成员"), icon="cross", role="bad"),
)


class MemberFilmError(K8sEduError, ValueError):
    """The run cannot be shown as a film of one member."""


class Artist:
    """Draws the steps of one run in any form."""

    def __init__(self, history: History, pitch: float) -> None:
        """`pitch` is the width that the commands need for a column."""
        self._history = history
        peers = [peer.name for peer in history.opening.peers]
        self._lay_out = cache(lambda form, rows: Sheet(form, peers, pitch, rows))

    def measure_height(self, form: Form, rows: frozenset[str]) -> float:
        """Return the height of the paper for these rows. A slide is never lower than usual."""
        bottom = self._lay_out(form, rows).bottom
        return max(bottom, form.height) if form.name == "slide" else bottom

    def draw_frame(
        self,
        beat: Beat,
        form: Form,
        rows: frozenset[str] = ALL_ROWS,
        *,
        caption: Words | None = None,
    ) -> Frame:
        """Draw a step with room for these rows. A slide has its own `caption`, and no title."""
        history = self._history
        is_own = beat.actor == history.member and beat.before is not beat.moment
        sheet = self._lay_out(form, rows)
        picture = Picture(sheet, beat.moment, history.commits, beat.event if is_own else "")
        height = self.measure_height(form, rows)
        title: str | Words = ""
        if caption is None:
            title, caption = narrate(beat, history.commits)
        scene = picture.draw_scene(height=height, title=title, caption=caption)
        return Frame(beat.time_us, beat.kind, beat.actor, scene)


@animation
@takes("member")
def member_film(
    trace: Trace,
    member: str = "n1",
    *,
    title: str | Words | None = None,
    language: str | None = None,
    theme: PageTheme = "auto",
    start_ms: float | None = None,
    end_ms: float | None = None,
) -> Document:
    """Return the animation of a member's memory and disk, with one column for each log index.

    >>> from k8sedu import etcd
    >>> run = etcd.simulate("at 0 timeout n1; at 1s put a 1; at 1.05s crash n1", duration="1.1s")
    >>> member_film(run).frames[-1].scene.caption.en
    'Entry 2 is committed and in the WAL, but not in the database.'

    Raises:
        MemberFilmError: the trace is not from a cluster, has no frames or no such member, or the
            time range is empty.
    """
    history = read_history(trace, member)
    beats = _choose_beats(history, start_ms, end_ms)
    artist = Artist(history, measure_commands(beats))
    name = title or name_film(member)
    story = choose_steps([_make_point(history, *item) for item in enumerate(beats)])
    key_positions = frozenset(point.place for point in story)
    times_us = [beat.time_us for beat in beats]

    def draw(form: Form, rows: frozenset[str], position: int) -> Frame:
        frame = artist.draw_frame(beats[position], form, rows)
        return frame._replace(is_key=position in key_positions)

    def redraw(staging: Staging, position: int) -> Frame:
        # A walkthrough adds rows as it goes, so its paper has room for all of them.
        frame = draw(staging.form, staging.parts, position)
        height = artist.measure_height(staging.form, ALL_ROWS)
        return frame._replace(scene=replace(frame.scene, height=height))

    def draw_slides(rows: frozenset[str]) -> list[Frame]:
        return [
            artist.draw_frame(beats[point.place], SLIDE, rows, caption=point.full_caption)
            for point in story
        ]

    def arrange(visible: frozenset[str], _named: frozenset[str] = frozenset()) -> Document:
        rows = visible & ALL_ROWS
        return Document(
            title=name,
            frames=FramesOnDemand(times_us, partial(draw, PAGE, rows), redraw, arrange=arrange),
            phone=FramesOnDemand(times_us, partial(draw, PHONE, rows)),
            key_steps=key_positions,
            lecture=defer_lecture(name, len(story), partial(draw_slides, rows)),
            marks=make_marks(beats),
            jumps=tuple(_make_jumps(beats)),
            legend=LEGEND,
            parts=PARTS,
            pace="step",
            spotlight=False,
            language=language,
            theme=theme,
            source=scenario_text(trace),
        )

    return arrange(ALL_ROWS)


def name_film(member: str) -> Words:
    """Return the default title."""
    return say("Inside {n}: memory and disk", "{n} 的内部：内存与磁盘", n=member)


def read_history(trace: Trace, member: str) -> History:
    """Return the changes in a member.

    Raises:
        MemberFilmError: the trace is not from a cluster, or has no frames or no such member.
    """
    if trace.system != "etcd" or trace[0].frame is None:
        raise MemberFilmError(
            f"got a trace of {trace.system!r}, expected a trace from etcd.simulate with frames."
        )
    names = tuple(cluster_frame_of(trace[0])["nodes"])
    if member not in names:
        raise MemberFilmError(f"unknown member {member!r}, expected one of {', '.join(names)}.")
    return History(trace, member)


def make_still(history: History, time_us: int, event: str, *, count: int) -> Beat:
    """Return a step at which nothing changes, after the first `count` changes of the run."""
    moment = history.beats[count - 1].moment if count else history.opening
    return Beat(time_us, event, "", moment, moment, history.trace[0])


def _choose_beats(history: History, start_ms: float | None, end_ms: float | None) -> list[Beat]:
    """Return the steps of a period, with its opening and its ending."""
    run_us = history.trace.duration_us
    start_us = max(round((start_ms or 0) * 1000), 0)
    end_us = run_us if end_ms is None else min(round(end_ms * 1000), run_us)
    if start_us > end_us:
        raise MemberFilmError(
            f"nothing happens inside {history.member} from {start_us / 1000:g} ms on, expected a"
            f" start before {end_us / 1000:g} ms."
        )
    first = bisect_left(history.beats, start_us, key=BY_TIME)
    last = bisect_right(history.beats, end_us, key=BY_TIME)
    opening = make_still(history, start_us, "start", count=first)
    return [opening, *history.beats[first:last], make_still(history, end_us, "end", count=last)]


def measure_commands(beats: Iterable[Beat]) -> float:
    """Return the width that the commands of some steps need for a column."""
    entries = {(kind, data) for beat in beats for _, _, kind, data in beat.moment.disk.rows[-1:]}
    return choose_pitch(spell_entry(*entry) for entry in entries)


def _make_point(history: History, position: int, beat: Beat) -> Point:
    """A slide's caption has one line, so it is the headline without the sentence."""
    headline = narrate(beat, history.commits).headline
    caption = say("**{h}.**", "**{h}。**", h=headline)
    is_about_peer = beat.event == "snapshot" and beat.actor != history.member
    role = "detail" if is_about_peer else ROLES.get(beat.event, "detail")
    return Point(position, role, caption, beat.event)


def make_marks(beats: Sequence[Beat]) -> tuple[Mark, ...]:
    """Return the marks of the faults, and of the member's own snapshots."""
    marks = []
    for beat in beats:
        if beat.event.startswith("snapshot"):
            if beat.actor == beat.moment.member:
                marks.append(Mark(beat.time_us, "snapshot", Words("snapshot", "快照")))
        elif beat.event in KINDS:
            incident = read_incident(beat.step)
            text = name_power_event(beat) if beat.event in POWER else incident.text
            marks.append(Mark(beat.time_us, incident.icon, text))
    return tuple(marks)


def _make_jumps(beats: Sequence[Beat]) -> Iterable[Jump]:
    for label, short_label, events in JUMPS:
        if steps := tuple(number for number, beat in enumerate(beats) if beat.event in events):
            yield Jump(label, steps, short_label)
