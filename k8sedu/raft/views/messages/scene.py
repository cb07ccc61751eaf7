"""What the beats of a Raft group put on the sheet of a sequence diagram."""

from bisect import bisect_right
from collections.abc import Iterator, Sequence
from itertools import accumulate

from k8sedu.language import Words
from k8sedu.raft.frames import GroupFrame, frame_of
from k8sedu.raft.views.messages.flights import Flight
from k8sedu.raft.views.messages.happenings import read_activity
from k8sedu.raft.views.messages.routine import ROUTINE
from k8sedu.raft.views.messages.timeline import Beat, Traffic
from k8sedu.raft.views.words import ROLE_NAMES, STATUS_WORDS
from k8sedu.stage.layout.labels import label_names
from k8sedu.stage.scenes.text_metrics import widest
from k8sedu.stage.sequence.heads import CLOCK_WIDTH, Head, Lane
from k8sedu.stage.sequence.marks import Phase, State
from k8sedu.stage.sequence.placement import Event
from k8sedu.stage.sequence.sheet import Count

MAX_GAP = 380.0
MAX_LANE_WIDTH = 124
CLIENT_STATES = {
    **STATUS_WORDS,
    "idle": Words("client", "客户端"),
    "waiting": Words("client, waiting for a reply", "客户端，正在等待回复"),
}


class GroupContent:
    """Some beats, with rows for some of their parts; see `sheet.Content`."""

    def __init__(self, traffic: Traffic, beats: Sequence[Beat], parts: frozenset[str]) -> None:
        """Count the messages."""
        self._traffic = traffic
        self._beats = beats
        self._parts = parts
        self.turn_count = len(beats)
        self._routine_us: list[int] = []
        self._other_us: list[int] = []
        """When each message without an arrow is sent."""
        for flight in traffic.flights:
            if not traffic.has_arrow(flight, parts):
                is_routine = traffic.parts[flight.number] == ROUTINE
                (self._routine_us if is_routine else self._other_us).append(flight.sent_us)
        counts = (sum(self._has_arrow(flight) for flight in beat.sent) for beat in beats)
        self._arrow_counts = list(accumulate(counts))
        """How many arrows have begun by each turn."""

    def spread_lanes(self, width: float) -> dict[str, Lane]:
        """Spread the lifelines evenly. A client with a short name can stand further out."""
        names = self._traffic.lanes
        servers = frame_of(self._traffic.first_step)["nodes"]
        lane_width = min((width - CLOCK_WIDTH) / len(names), MAX_LANE_WIDTH)
        half = lane_width / 2
        left_margin, right_margin = (
            half if name in servers or widest(name) > 30 else min(half, 22)
            for name in (names[0], names[-1])
        )
        first_x = CLOCK_WIDTH + left_margin
        span = width - right_margin - first_x
        gap = min(span / max(len(names) - 1, 1), MAX_GAP)
        first_x += (span - gap * (len(names) - 1)) / 2
        labels = label_names(names, lane_width - 8, weight=600)
        return {
            name: Lane(round(first_x + index * gap, 1), lane_width - 4, labels[name])
            for index, name in enumerate(names)
        }

    def list_heads(self, turn: int) -> Iterator[Head]:
        """Yield each server with its role, and each client."""
        frame = self._find_frame(turn)
        for name in self._traffic.lanes:
            state = _name_state(frame, name)
            is_client = name not in frame["nodes"]
            role = "" if is_client else state
            yield Head(name, read_activity(frame, name), state, role, is_client)

    def count_arrows(self, turn: int) -> int:
        """Return how many arrows have begun by a beat."""
        return self._arrow_counts[turn]

    def count_undrawn(self, turn: int) -> Iterator[Count]:
        """Count the messages that have been sent by a beat, and get no arrow."""
        time_us = self._beats[turn].time_us
        yield Count(bisect_right(self._routine_us, time_us), Words("heartbeat", "心跳"))
        yield Count(bisect_right(self._other_us, time_us), Words("other message", "其他消息"))

    def _has_arrow(self, flight: Flight) -> bool:
        return self._traffic.has_arrow(flight, self._parts)

    def _find_frame(self, turn: int) -> GroupFrame:
        """Return the state after a beat. Of several beats with one time, each has its own."""
        beat = self._beats[turn]
        trace = self._traffic.wording.trace
        if turn == 0:
            return frame_of(self._traffic.first_step)
        indexes = [happening.step.index for happening in beat.happenings]
        indexes += [flight.sent_after for flight in beat.sent]
        if beat.ended and beat.ended.end_step:
            indexes.append(beat.ended.end_step.index)
        steps = [trace[index] for index in indexes if trace[index].time_us == beat.time_us]
        before_us = beat.time_us if beat.kind == "end" else max(beat.time_us - 1, 0)
        return frame_of(max(steps) if steps else trace.at_ms(before_us / 1000))

    def carry_over(self, first: int) -> Iterator[Event]:
        """Yield what a section inherits: the looks of the lifelines, and the messages in flight."""
        time_us = self._beats[first - 1].time_us
        frame = self._find_frame(first - 1)
        for name in self._traffic.lanes:
            yield Event(0, time_us, Phase(name, read_activity(frame, name)))
        earlier = self._beats[:first]
        ended = {beat.ended.number for beat in earlier if beat.ended and beat.time_us == time_us}
        for flight in (flight for beat in earlier for flight in beat.sent):
            if flight.end_us >= time_us and flight.number not in ended and self._has_arrow(flight):
                yield Event(0, flight.sent_us, self._traffic.make_arrow(flight))

    def list_events(self, turn: int) -> Iterator[Event]:
        """Yield a beat from its cause to its effects: arrival, signs, states, sending."""
        beat = self._beats[turn]
        if beat.ended and self._has_arrow(beat.ended):
            yield Event(turn, beat.time_us, self._traffic.make_arrow(beat.ended), is_end=True)
        phases = [event.mark for event in beat.happenings if isinstance(event.mark, Phase)]
        marks = [event.mark for event in beat.happenings if event.part in self._parts]
        marks.sort(key=lambda mark: isinstance(mark, State))
        # A client begins to wait when its request leaves.
        waits = [phase for phase in phases if phase.activity == "waiting" and turn]
        marks = [*marks, *phases] if turn else [*phases, *marks]
        arrows = [
            Event(turn, flight.sent_us, self._traffic.make_arrow(flight))
            for flight in beat.sent
            if self._has_arrow(flight)
        ]
        # Only the opening has messages that were sent before its time.
        time_us = min([beat.time_us, *(arrow.time_us for arrow in arrows)])
        for mark in marks:
            if mark not in waits:
                yield Event(turn, time_us, mark, is_timed=turn > 0)
        yield from arrows
        yield from (Event(turn, beat.time_us, phase) for phase in waits)


def _name_state(frame: GroupFrame, name: str) -> Words:
    """Return the role of a running server, or else the status of a server or a client."""
    if name not in frame["nodes"]:
        client = frame["clients"].get(name)
        return CLIENT_STATES[client["status"] if client else "idle"]
    node = frame["nodes"][name]
    return ROLE_NAMES[node["role"]] if node["status"] == "up" else STATUS_WORDS[node["status"]]
