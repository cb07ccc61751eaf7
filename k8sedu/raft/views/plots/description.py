"""Raft's charts in words: a row for each lane, and one for the marked events."""

from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import groupby

from k8sedu.language import Words, say
from k8sedu.raft.views.election.description import name_message
from k8sedu.raft.views.election.history import ROLE_WORDS, TimelineEvent, date_events, format_time
from k8sedu.raft.views.messages.flights import Flight
from k8sedu.raft.views.plots.spans import Span, State
from k8sedu.stage.scenes.descriptions import Description, Fact, StateRow

MAX_LISTED_CHANGES = 16
"""If a lane has more changes, only some of them are listed."""
MAX_LISTED_MESSAGES = 30
"""If there are more messages, they are only counted, by kind and link."""


def describe_roles(name: str, stretches: Sequence[tuple[Span, State]]) -> StateRow:
    """Return a server's roles and terms. Of a long lane, list mainly leadership and outages."""
    facts = []
    for index, (span, state) in enumerate(stretches):
        is_routine = state.status == "up" and state.role != "leader"
        if is_routine and len(stretches) > MAX_LISTED_CHANGES and 0 < index < len(stretches) - 1:
            continue
        role = say("{r} in term {t}", "是任期 {t} 的{r}", r=ROLE_WORDS[state.role], t=state.term)
        if state.status != "up":
            role = ROLE_WORDS[state.status]
        start, end = map(format_time, span)
        facts.append(Fact(say("{r} from {a} to {b}", "{a} 到 {b} {r}", r=role, a=start, b=end)))
    if skipped := len(stretches) - len(facts):
        templates = "{k} more periods as a follower or candidate", "另有 {k} 段时间是跟随者或候选人"
        facts.append(Fact(say(*templates, k=skipped)))
    return StateRow(name, tuple(facts))


def describe_counter(name: str, counter: Words, values: Sequence[tuple[int, int]]) -> StateRow:
    """Return a line from its times and values. A long one is sampled evenly, up to its end."""
    changes = [next(equal_values) for _, equal_values in groupby(values, key=lambda pair: pair[1])]
    stride = len(changes) // MAX_LISTED_CHANGES + 1
    samples = dict([*changes[::stride], *changes[-1:]])
    facts = (
        Fact(say("{v} at {t}", "{t} 时为 {v}", v=value, t=format_time(time_us)))
        for time_us, value in samples.items()
    )
    return StateRow(say("{n}’s {c}", "{n} 的{c}", n=name, c=counter), tuple(facts))


def describe_messages(flights: Sequence[Flight]) -> Iterator[StateRow]:
    """Yield each message with its times, or else the counts on each link."""
    if len(flights) <= MAX_LISTED_MESSAGES:
        yield from map(_describe_flight, flights)
        return
    links = [(flight.kind, flight.sender, flight.receiver, flight.is_refusal) for flight in flights]
    losses = Counter(link for link, flight in zip(links, flights, strict=True) if flight.is_lost)
    for link, count in sorted(Counter(links).items()):
        kind, sender, receiver, is_refusal = link
        totals = say("{k} sent, {x} lost", "发送 {k} 条，丢失 {x} 条", k=count, x=losses[link])
        name = name_message(kind, sender, [receiver], is_refusal=is_refusal)
        yield StateRow(name, (Fact(totals),))


def _describe_flight(flight: Flight) -> StateRow:
    name = name_message(flight.kind, flight.sender, [flight.receiver], is_refusal=flight.is_refusal)
    outcome = Words("lost", "丢失") if flight.is_lost else Words("arrives", "到达")
    departure = TimelineEvent(flight.sent_us, Fact(Words("sent", "发出")))
    return StateRow(name, date_events([departure, TimelineEvent(flight.end_us, Fact(outcome))]))


def describe_marks(marks: Sequence[TimelineEvent]) -> Description:
    """Return the script's lines, the faults and the new leaders."""
    return (StateRow(Words("Events", "事件"), date_events(marks)),) if marks else ()
