"""The messages and happenings of a period in their order, divided into the animation's steps.

A *beat* is one step: an arrival with all that it causes at its receiver, or something that a
lifeline does by itself. The first beat has the state at the start, and the messages then in flight.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from operator import attrgetter, itemgetter

from k8sedu.language import join_with_commas, say
from k8sedu.raft.frames import frame_of
from k8sedu.raft.views.messages.flights import Flight
from k8sedu.raft.views.messages.happenings import Happening, list_happenings
from k8sedu.raft.views.messages.parts import CONTENT
from k8sedu.raft.views.messages.routine import ROUTINE, assign_parts
from k8sedu.raft.views.messages.wording import Content, Wording, word_commit_notice
from k8sedu.stage.scenes.forms import Period
from k8sedu.stage.scenes.parts import Names
from k8sedu.stage.sequence.label_room import CLAUSE_SEPARATOR
from k8sedu.stage.sequence.marks import Arrow, Banner, Phase
from k8sedu.stage.sequence.sheet import read_lane_names

MAX_LIFELINES = 12
"""Further clients get no lifeline unless `only` names them. Their messages are counted."""
MAX_LOGS = 24
ARRIVAL, HAPPENING, SENDING = range(3)
"""The order within one step of the run."""
type Position = tuple[int, int, int, int]
"""A time, the index of a step, the order within that step, and a number that breaks ties."""


@dataclass(slots=True)
class Beat:
    """One step of the animation."""

    time_us: int
    kind: str
    actor: str
    ended: Flight | None = None
    happenings: list[Happening] = field(default_factory=list)
    sent: list[Flight] = field(default_factory=list)


class Traffic:
    """All that the diagram of a period could show."""

    def __init__(self, wording: Wording, period: Period, only: Names | None) -> None:
        """Read the period.

        Raises:
            LifelineError: `only` has an unknown name.
        """
        trace = wording.trace
        start_us, end_us = period
        self.wording = wording
        self.period = period
        self.parts = assign_parts(wording)
        # What ends exactly at the start belongs to the period, as it does for a chart.
        self.flights = [
            flight
            for flight in wording.flights
            if flight.sent_us <= end_us and flight.end_us >= start_us
        ]
        first = max(bisect_left(trace.steps, start_us, key=attrgetter("time_us")), 1)
        last = bisect_right(trace.steps, end_us, key=attrgetter("time_us"))
        self.first_step = trace[first - 1]
        self.happenings = list_happenings(wording, self.first_step, trace[first:last])
        self.lanes = self._choose_lanes(only)
        self._arrows: dict[int, Arrow] = {}
        self._contents: dict[int, Content] = {}

    def choose_parts(self, visible: Iterable[str], named: Iterable[str]) -> frozenset[str]:
        """Return the parts that get rows. Unless they are named, routine heartbeats get none, and
        logs only in a short period with a repair.
        """
        optional = {ROUTINE, "logs"}
        steps = self.wording.trace.between(self.period[0], self.period[1] + 1)
        has_repair = any(step.kind in ("refuse_entries", "truncate") for step in steps)
        if has_repair and sum(event.part == "logs" for event in self.happenings) <= MAX_LOGS:
            optional.remove("logs")
        return frozenset(CONTENT).intersection(visible) - optional.difference(named)

    def has_arrow(self, flight: Flight, parts: frozenset[str]) -> bool:
        """Return whether a message is drawn, and not only counted."""
        is_between_lanes = flight.sender in self.lanes and flight.receiver in self.lanes
        return is_between_lanes and self.parts[flight.number] in parts

    def list_beats(self, parts: frozenset[str]) -> list[Beat]:
        """Return the steps of an animation with these parts."""
        start_us, end_us = self.period
        beats = [Beat(start_us, "start", "")]
        phases: list[Happening] = []
        for position, item in sorted(self._list_items(parts), key=itemgetter(0)):
            time_us, step_index, order, _ = position
            is_opening = order == HAPPENING and step_index == self.first_step.index
            if not is_opening and time_us >= start_us:
                beat = self._begin_beat(position, item)
                is_same = (beat.time_us, beat.actor) == (beats[-1].time_us, beats[-1].actor)
                if beat.ended or not is_same or not beat.actor:
                    if isinstance(item, Happening) and isinstance(item.mark, Phase):
                        phases.append(item)  # a lifeline's look alone is not worth a step
                        continue
                    beat.happenings = phases
                    phases = []
                    beats.append(beat)
            if isinstance(item, Happening):
                beats[-1].happenings.append(item)
            elif order == SENDING:
                beats[-1].sent.append(item)
        return [*beats, Beat(end_us, "end", "", happenings=phases)]

    def _begin_beat(self, position: Position, item: Flight | Happening) -> Beat:
        time_us, step_index, order, _ = position
        if isinstance(item, Happening):
            return Beat(time_us, item.step.kind, item.step.actor)
        if order == ARRIVAL:
            kind = item.end_step.kind if item.end_step else "arrival"
            return Beat(time_us, kind, item.receiver, ended=item)
        step = self.wording.trace[step_index]
        return Beat(time_us, step.kind if step.time_us == time_us else "send", item.sender)

    def _list_items(self, parts: frozenset[str]) -> Iterator[tuple[Position, Flight | Happening]]:
        for number, happening in enumerate(self.happenings):
            mark = happening.mark
            has_lane = isinstance(mark, Banner) or mark.lane in self.lanes
            if has_lane and (happening.part in parts or isinstance(mark, Phase)):
                yield (happening.step.time_us, happening.step.index, HAPPENING, number), happening
        # What is due after the run's last step has not happened.
        end_us = min(self.period[1], self.wording.trace.duration_us)
        for flight in self.flights:
            if self.has_arrow(flight, parts):
                yield (flight.sent_us, flight.sent_after, SENDING, flight.number), flight
                if flight.end_us <= end_us:
                    yield _find_arrival(flight), flight

    def word_message(self, flight: Flight) -> Content:
        """Return what a message says."""
        if flight.number not in self._contents:
            is_notice = self.parts[flight.number] == "commits"
            self._contents[flight.number] = (
                word_commit_notice(flight.message)
                if is_notice
                else self.wording.word_message(flight)
            )
        return self._contents[flight.number]

    def make_arrow(self, flight: Flight) -> Arrow:
        """Return the mark of a message, as it is once the message has ended."""
        if flight.number not in self._arrows:
            content = self.word_message(flight)
            text = join_with_commas(content.clauses, CLAUSE_SEPARATOR)
            self._arrows[flight.number] = Arrow(
                f"{self.parts[flight.number]}/{flight.number}",
                flight.sender,
                flight.receiver,
                content.role,
                say("{s} → {r}: {t}", "{s} → {r}：{t}", s=flight.sender, r=flight.receiver, t=text),
                fate="lost" if flight.is_lost else "arrived",
                clauses=content.clauses,
            )
        return self._arrows[flight.number]

    def _choose_lanes(self, only: Names | None) -> list[str]:
        """Return the servers, with half of the clients that take part on each side."""
        frame = frame_of(self.wording.trace[-1])
        servers = list(frame["nodes"])
        if names := read_lane_names(only, [*servers, *frame["clients"]]):
            return names
        active = {
            name: None
            for flight in self.flights
            if self.parts[flight.number] != ROUTINE
            for name in (flight.sender, flight.receiver)
        }
        active |= {
            happening.step.actor: None
            for happening in self.happenings
            if happening.part == "faults"
        }
        clients = [name for name in active if name in frame["clients"]]
        clients = clients[: max(MAX_LIFELINES - len(servers), 2)]
        left_count = (len(clients) + 1) // 2
        return [*clients[:left_count], *servers, *clients[left_count:]]


def _find_arrival(flight: Flight) -> Position:
    step = flight.end_step
    if step is not None and step.time_us == flight.end_us:
        return flight.end_us, step.index, ARRIVAL, flight.number
    # No step handles it now. It comes first in its microsecond, but after its own sending.
    index = flight.sent_after + 1 if flight.sent_us == flight.end_us else 0
    return flight.end_us, index, ARRIVAL, -1
