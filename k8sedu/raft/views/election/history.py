"""The timeline of Raft's picture in words: what the playhead has uncovered, and nothing later."""

from bisect import bisect_right
from collections.abc import Iterable, Iterator, Sequence
from itertools import groupby
from typing import NamedTuple

from k8sedu.language import Words, join_with_and, say
from k8sedu.raft.frames import GroupFrame, frame_of
from k8sedu.raft.views.election.account import REPLICATION
from k8sedu.raft.views.election.headlines import leaders
from k8sedu.raft.views.election.lane_notes import fault_words
from k8sedu.raft.views.election.lanes import Course
from k8sedu.raft.views.election.servers import ROLES
from k8sedu.sim.network_faults import name_network_fault
from k8sedu.stage.scenes.axis import duration
from k8sedu.stage.scenes.descriptions import Description, Fact, StateRow
from k8sedu.trace import Step

ROLE_WORDS = ROLES | {
    "pre_candidate": Words("pre-candidate", "预候选人"),
    "outside": Words("not a member", "非成员"),
}
CHANGES = {
    "become_pre_candidate": Words("{n} starts a PreVote", "{n} 发起预投票"),
    "become_candidate": Words("{n} becomes a candidate", "{n} 成为候选人"),
    "become_leader": Words("{n} becomes the leader", "{n} 成为领导者"),
    "become_follower": Words("{n} becomes a follower", "{n} 成为跟随者"),
}
ROUTINE = frozenset({*CHANGES, "grant_vote"}) - {"become_leader"}
CLOSE_UP = StateRow(
    Words("A close-up magnifies the current election", "放大图显示当前的选举"),
    parts="votes messages timeline",
)
MAX_DETAILED_EVENTS = 32
"""Before this many latest events, the routine ones are left out."""
ABRIDGED = Fact(Words("the details of earlier elections are left out", "较早选举的细节从略"))
MAX_LISTED_TIMES = 4


class TimelineEvent(NamedTuple):
    """One event on a timeline."""

    time_us: int
    fact: Fact
    step: int = 0
    """The index of the step from which it is known."""
    is_routine: bool = False
    """Whether it is a detail of an election, and not a fault, a new term or a new leader."""


def format_time(time_us: int) -> str:
    """Return a time exactly enough to tell the steps of an election apart.

    >>> format_time(12_345_678), format_time(900_000)
    ('12345.7 ms', '900 ms')
    """
    return f"{round(time_us / 1_000, 1):.10g} ms"


def describe_playhead(time_us: int) -> StateRow:
    """Return the time of a slide, which has no scrubber to tell it."""
    return StateRow(Words("Time", "时间"), (Fact(format_time(time_us)),), "timeline")


def date_events(events: Sequence[TimelineEvent]) -> tuple[Fact, ...]:
    """Return the events in order, with their times. Equal ones in a row are named once."""
    groups = groupby(events, key=lambda event: event.fact)
    return tuple(_date_fact(fact, [event.time_us for event in equal]) for fact, equal in groups)


def _describe_event(event: TimelineEvent) -> StateRow:
    time = format_time(event.time_us)
    subject = Words(f"At {time}", f"{time} 时")
    return StateRow(subject, (Fact(event.fact.text),), f"timeline {event.fact.parts}")


def _date_fact(fact: Fact, times_us: list[int]) -> Fact:
    times = [format_time(time_us) for time_us in times_us]
    if len(times) <= MAX_LISTED_TIMES:
        return Fact(
            say("{e} at {t}", "{t} 时 {e}", e=fact.text, t=join_with_and(times)), fact.parts
        )
    templates = "{e} {k} times from {a} to {b}", "{a} 到 {b} 之间 {e} {k} 次"
    return Fact(say(*templates, e=fact.text, k=len(times), a=times[0], b=times[-1]), fact.parts)


class Timeline:
    """The events on one time axis. All frames between two of them share their rows."""

    def __init__(
        self, first: GroupFrame, period_us: tuple[int, int], events: Iterable[TimelineEvent]
    ) -> None:
        """`first` is the frame at the start of the period."""
        start, end = map(format_time, period_us)
        self._subject = say("Timeline from {a} to {b}", "{a} 到 {b} 的时间线", a=start, b=end)
        self._opening = Fact(Words("no leader at the start", "开始时没有领导者"))
        if names := leaders(first):
            templates = "led by {n} at the start", "开始时由 {n} 领导"
            self._opening = Fact(say(*templates, n=join_with_and(names)))
        self._events = sorted(events, key=lambda event: event.step)
        self._steps = [event.step for event in self._events]
        self._event_rows = list(map(_describe_event, self._events))
        self._rows: dict[int, Description] = {}
        """The number of events so far → the result of `describe_until`."""

    @classmethod
    def of(cls, course: Course) -> Timeline:
        """Return the timeline of a window's lanes."""
        window = course.window
        first = frame_of(course.steps[0])
        steps = [step for step in course.steps if step.time_us >= window.start_us]
        events = [*_list_silences(course), *list_events(first, steps, window.lanes)]
        return cls(first, (window.start_us, window.end_us), events)

    def describe_until(self, step: Step) -> Description:
        """Return a heading, and a row for each event up to a step."""
        count = bisect_right(self._steps, step.index)
        if count not in self._rows:
            rows = [
                self._event_rows[index]
                for index in range(count)
                if index >= count - MAX_DETAILED_EVENTS or not self._events[index].is_routine
            ]
            facts = (self._opening,) if len(rows) == count else (self._opening, ABRIDGED)
            self._rows[count] = (StateRow(self._subject, facts, "timeline"), *rows)
        return self._rows[count]


def list_events(
    first: GroupFrame, steps: Iterable[Step], lanes: Sequence[str]
) -> Iterator[TimelineEvent]:
    """Yield all faults, terms and leaders, and the other changes of the servers with a lane."""
    top_term = max(node["term"] for node in first["nodes"].values())
    non_followers = {name for name, node in first["nodes"].items() if node["role"] != "follower"}
    for step in steps:
        if step.kind in REPLICATION:
            continue
        if step.kind == "become_candidate" and step.detail["term"] > top_term:
            top_term = step.detail["term"]
            begins = say("term {t} begins", "任期 {t} 开始", t=top_term)
            yield TimelineEvent(step.time_us, Fact(begins, "terms"), step.index)
        # A follower also "becomes" one when it merely adopts a term.
        stays_follower = step.kind == "become_follower" and step.actor not in non_followers
        if step.kind in ("become_follower", "crash"):
            non_followers.discard(step.actor)
        elif step.kind in CHANGES:
            non_followers.add(step.actor)
        if not stays_follower and (fact := _describe_step(step, has_lane=step.actor in lanes)):
            yield TimelineEvent(step.time_us, fact, step.index, is_routine=step.kind in ROUTINE)


def _describe_step(step: Step, *, has_lane: bool) -> Fact | None:
    if step.kind in CHANGES:
        is_shown = has_lane or step.kind == "become_leader"
        return Fact(say(*CHANGES[step.kind], n=step.actor)) if is_shown else None
    if step.kind == "grant_vote" and has_lane and not step.detail.get("pre"):
        vote = say("{n} votes for {c}", "{n} 投给 {c}", n=step.actor, c=step.detail.get("to"))
        return Fact(vote, "votes messages")
    fault = name_network_fault(step) or fault_words(step)
    return Fact(fault) if fault else None


def _list_silences(course: Course) -> Iterator[TimelineEvent]:
    for silence in course.silences:
        if silence.is_over:
            length = duration(silence.end_us - silence.start_us)
            text = say("a silence of {d} ends", "长达 {d} 的沉默结束", d=length)
            end = next(step for step in course.steps if step.time_us >= silence.end_us)
            yield TimelineEvent(silence.end_us, Fact(text, "notes"), end.index)
