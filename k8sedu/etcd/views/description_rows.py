"""Shared rows for the text descriptions of etcd's pictures, such as a period's leaders and faults.

The rows of a time window are built once. Each frame takes those that the playhead has passed.
"""

from bisect import bisect_right
from collections.abc import Iterable, Iterator, Sequence
from math import ceil
from operator import attrgetter
from typing import NamedTuple

from k8sedu.etcd.views.leader_band import NO_LEADER, SILENCE
from k8sedu.etcd.views.leadership import UNNAMED, Incident, Leadership, Reign
from k8sedu.language import Words, say
from k8sedu.stage.scenes.axis import duration
from k8sedu.stage.scenes.descriptions import Description, Fact, StateRow

MAX_EVENTS = 24
"""How many events of one kind a history lists."""
MAX_EARLIER_FAULTS = 6


class TimedRow(NamedTuple):
    """A row, and the time from which it is true."""

    time_us: int
    row: StateRow


class History:
    """The rows of a window in order of time."""

    def __init__(self, rows: Iterable[TimedRow]) -> None:
        """Sort the rows. Those of one instant keep their order."""
        ordered = sorted(rows, key=attrgetter("time_us"))
        self._times_us = [timed.time_us for timed in ordered]
        self._rows = tuple(timed.row for timed in ordered)

    def list_until(self, time_us: int) -> Description:
        """Return the rows up to a time."""
        return self._rows[: bisect_right(self._times_us, time_us)]


def state_fact(en: str, zh: str, parts: str = "", /, **values: object) -> Fact:
    """Return a fact with values filled in, as `say` does."""
    return Fact(say(en, zh, **values), parts)


def describe_event(time_us: int, facts: Iterable[Fact], parts: str) -> TimedRow:
    """Return the row of something that happens at a time."""
    time = duration(time_us)
    return TimedRow(time_us, StateRow(Words(f"At {time}", f"{time} 时"), tuple(facts), parts))


def sample_events[Event](events: Sequence[Event]) -> Sequence[Event]:
    """Return all events, or evenly spaced ones if there are too many.

    >>> len(sample_events(range(20))), sample_events(range(100))
    (20, range(0, 100, 5))
    """
    stride = ceil(len(events) / MAX_EVENTS) or 1
    return events[::stride]


def describe_period(start_us: int, end_us: int, *, is_sampled: bool) -> StateRow:
    """Return the row of the time axis."""
    facts = [
        state_fact("from {a} to {b}", "从 {a} 到 {b}", a=duration(start_us), b=duration(end_us))
    ]
    if is_sampled:
        facts.append(state_fact("only a sample of the requests is listed", "只列出部分请求"))
    return StateRow(Words("Time axis", "时间轴"), tuple(facts), "timeline")


def describe_leaders(
    leaders: Leadership, start_us: int, end_us: int, part: str
) -> Iterator[TimedRow]:
    """Yield the start of each reign and gap of a period, after the latest faults before it."""
    if earlier_faults := leaders.between(0, start_us - 1)[-MAX_EARLIER_FAULTS:]:
        subject = Words("Latest faults before this period", "这段时间之前最近的故障")
        yield TimedRow(
            0, StateRow(subject, tuple(map(_describe_timed_fault, earlier_faults)), part)
        )
    previous = None
    for reign, _ in leaders.spans(start_us, end_us):
        facts = [Fact(_name_reign(reign))]
        if previous and previous.is_gap and not reign.is_gap:
            gap = duration(reign.start_us - previous.start_us)
            templates = "after a gap of {gap}", "此前中断了 {gap}"
            if previous.cause == "start":
                templates = "{gap} after the start", "距启动 {gap}"
            facts.append(state_fact(*templates, gap=gap))
        yield describe_event(reign.start_us, facts, part)
        previous = reign


def _describe_timed_fault(incident: Incident) -> Fact:
    return state_fact(
        "{text} at {t}", "{t} 时 {text}", text=incident.text, t=duration(incident.time_us)
    )


def _name_reign(reign: Reign) -> Words:
    if reign.cause == "become_follower":
        return say("{n} steps down, leaving no leader", "{n} 退位，没有领导者", n=reign.former)
    if reign.is_gap:
        return SILENCE if reign.cause == "silence" else NO_LEADER
    if reign.leader == UNNAMED:
        return say("responses have term {t}", "响应中的任期是 {t}", t=reign.term)
    return say(
        "{n} becomes the leader in term {t}",
        "{n} 成为任期 {t} 的领导者",
        n=reign.leader,
        t=reign.term,
    )
