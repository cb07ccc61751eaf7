"""One step of the sequence diagram as shapes: the names, the rows in view, and what is hidden.

A long diagram is placed in *sections*, so that a picture costs the same however long the run is.
Each section begins with enough earlier steps to fill the paper. A *turn* is the number of a beat.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterator, Sequence
from functools import lru_cache, partial
from itertools import accumulate

from k8sedu.language import Words, join_with_commas, plural, say
from k8sedu.raft.frames import GroupFrame, frame_of
from k8sedu.raft.views.messages.description import describe_diagram, name_state
from k8sedu.raft.views.messages.flights import Flight
from k8sedu.raft.views.messages.happenings import read_activity
from k8sedu.raft.views.messages.routine import ROUTINE
from k8sedu.raft.views.messages.timeline import Beat, Traffic
from k8sedu.stage.layout.labels import label_names
from k8sedu.stage.scenes.forms import Form
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Label, Rect, Shape
from k8sedu.stage.scenes.text_metrics import widest
from k8sedu.stage.sequence.drawing import View, is_in_view
from k8sedu.stage.sequence.marks import Activity, Arrow, Mark, Paper, Phase, State
from k8sedu.stage.sequence.placement import Event, Rows, fit_rows

CLOCK_WIDTH = 62.0
HEADER_HEIGHT = 22.0
FOOTER_HEIGHT = 17.0
MAX_HEIGHTS = {"page": 540.0, "phone": 570.0}
"""A picture grows to this height before its rows scroll. A slide does not grow."""
MAX_GAP = 380.0
MIN_HEIGHT = 220.0
SECTION_TURNS = 64
LEAD_TURNS = 40
SCROLL_SHARE = 0.25
"""The rows scroll by this share of the view at once, so that they stand still in between."""


class Sheet:
    """The diagram of some beats in one form, with rows for some of their parts."""

    def __init__(
        self, traffic: Traffic, beats: Sequence[Beat], parts: frozenset[str], form: Form
    ) -> None:
        """Choose the paper. Only a short diagram is placed for that."""
        self._traffic = traffic
        self._beats = beats
        self._parts = parts
        self._sections: dict[int, Rows] = {}
        height = MAX_HEIGHTS.get(form.name, form.height)
        self._paper = _choose_paper(traffic, form.width, height)
        if form.name != "slide" and len(beats) <= SECTION_TURNS:
            needed = self._place_section(0).height + self._paper.top + FOOTER_HEIGHT + 4
            height = min(max(round(needed), MIN_HEIGHT), height)
            self._paper = self._paper._replace(bottom=height - FOOTER_HEIGHT)
        self._form = form._replace(height=height)
        self._look_at = lru_cache(maxsize=2)(partial(View, self._paper))
        room = _measure_lane_width(len(traffic.lanes), form.width) - 8
        self._labels = label_names(traffic.lanes, room, weight=600)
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

    def draw_scene(self, turn: int, *, title: str | Words, caption: Words) -> Scene:
        """Return the picture of a step."""
        rows = self._place_section(turn // SECTION_TURNS)
        scroll = self._find_scroll(rows, turn)
        marks = list(_list_marks(rows, turn, scroll))
        hidden = self._count_hidden(turn, sum(isinstance(mark, Arrow) for mark in marks))
        frame = self._find_frame(turn)
        shapes = [*self._draw_names(frame), *self._look_at(scroll).draw(marks)]
        if hidden.en:
            position = self._form.width - 2, self._form.height - FOOTER_HEIGHT / 2 + 1
            shapes.append(Label("hidden", *position, hidden, anchor="end", fill="muted"))
        description = tuple(describe_diagram(frame, self._traffic.lanes, marks, hidden))
        return self._form.scene(shapes, title=title, caption=caption, description=description)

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

    def _find_scroll(self, rows: Rows, turn: int) -> float:
        view_height = self._paper.bottom - self._paper.top
        depth = max((depth for other, depth in rows.depths.items() if other <= turn), default=0)
        if depth <= view_height:
            return 0
        return min(depth + -depth % (SCROLL_SHARE * view_height), rows.height) - view_height

    def _place_section(self, number: int) -> Rows:
        if number not in self._sections:
            first = max(number * SECTION_TURNS - LEAD_TURNS, 0)
            turns = range(first, min((number + 1) * SECTION_TURNS, len(self._beats)))
            events = [*self._carry_over(first)]
            events += (event for turn in turns for event in self._list_events(turn))
            self._sections[number] = fit_rows(events, self._paper)
        return self._sections[number]

    def _carry_over(self, first: int) -> Iterator[Event]:
        """Yield what a section inherits: the looks of the lifelines, and the messages in flight."""
        if not first:
            return
        time_us = self._beats[first - 1].time_us
        frame = self._find_frame(first - 1)
        for name in self._traffic.lanes:
            yield Event(0, time_us, Phase(name, read_activity(frame, name)))
        earlier = self._beats[:first]
        ended = {beat.ended.number for beat in earlier if beat.ended and beat.time_us == time_us}
        for flight in (flight for beat in earlier for flight in beat.sent):
            if flight.end_us >= time_us and flight.number not in ended and self._has_arrow(flight):
                yield Event(0, flight.sent_us, self._traffic.make_arrow(flight))

    def _list_events(self, turn: int) -> Iterator[Event]:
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

    def _count_hidden(self, turn: int, drawn_count: int) -> Words:
        """Count each message that has been sent by a step, and has no arrow in view."""
        time_us = self._beats[turn].time_us
        routine = bisect_right(self._routine_us, time_us)
        other = bisect_right(self._other_us, time_us)
        earlier = self._arrow_counts[turn] - drawn_count
        counts = [
            (routine, plural(routine, "heartbeat"), "心跳"),
            (other, plural(other, "other message"), "其他消息"),
            (earlier, plural(earlier, "earlier message"), "更早的消息"),
        ]
        if self._form.name == "phone" and sum(count > 0 for count, _, _ in counts) > 1:
            total = routine + other + earlier
            counts = [(total, plural(total, "message"), "消息")]
        texts = [Words(english, f"{count} 条{noun}") for count, english, noun in counts if count]
        if not texts:
            return Words("", "")
        return say("{c} hidden", "已隐藏 {c}", c=join_with_commas(texts))

    def _draw_names(self, frame: GroupFrame) -> Iterator[Shape]:
        lanes = self._paper.lanes
        room = _measure_lane_width(len(lanes), self._form.width) - 4
        for name, x in lanes.items():
            role = name_state(frame, name) if name in frame["nodes"] else None
            yield from _draw_name(
                name, self._labels[name], role, read_activity(frame, name), (x, room)
            )


@lru_cache(maxsize=256)
def _draw_name(
    name: str, label: str, role: Words | None, activity: Activity, place: tuple[float, float]
) -> tuple[Shape, Shape]:
    """A server is a box with its role, filled while it leads. A client is a pill without a role."""
    x, room = place
    with_role = say("{n}, {r}", "{n}，{r}", n=label, r=role)
    text = with_role if role and widest(with_role, weight=600) <= room - 4 else label
    is_leader = activity == "leading"
    width = min(max(widest(text, weight=600) + 8, 36), room)
    box = Rect(
        f"lane/{name}/box",
        *(x - width / 2, 1, width, HEADER_HEIGHT),
        r=5 if role else HEADER_HEIGHT / 2,
        fill="blue" if is_leader else "card",
        stroke={"leading": "blue", "down": "bad"}.get(activity, "muted"),
        width=1,
        dashed=activity == "down",
    )
    ink = "on:blue" if is_leader else "ink"
    y = 1 + HEADER_HEIGHT / 2
    return box, Label(f"lane/{name}/name", x, y, text, weight=600, fill=ink, label=name)


def _measure_lane_width(count: int, paper_width: float) -> float:
    """Return the room for the name of a lifeline."""
    return min((paper_width - CLOCK_WIDTH) / count, 124)


def _choose_paper(traffic: Traffic, width: float, height: float) -> Paper:
    """Spread the lifelines evenly. A client's short name lets its lifeline stand further out."""
    names = traffic.lanes
    servers = frame_of(traffic.first_step)["nodes"]
    half = _measure_lane_width(len(names), width) / 2
    left_margin, right_margin = (
        half if name in servers or widest(name) > 30 else min(half, 22)
        for name in (names[0], names[-1])
    )
    first_x = CLOCK_WIDTH + left_margin
    span = width - right_margin - first_x
    gap = min(span / max(len(names) - 1, 1), MAX_GAP)
    first_x += (span - gap * (len(names) - 1)) / 2
    lanes = {name: round(first_x + index * gap, 1) for index, name in enumerate(names)}
    return Paper(lanes, CLOCK_WIDTH, width - 1, HEADER_HEIGHT + 1, height - FOOTER_HEIGHT)


def _list_marks(rows: Rows, turn: int, scroll: float) -> Iterator[Mark]:
    """Yield the marks in view, as they are in a turn."""
    for mark, first_turn, end_turn in rows.marks:
        if first_turn > turn:
            continue
        if end_turn > turn and isinstance(mark, Arrow):
            yield mark._replace(fate="in flight")
        elif end_turn == turn and isinstance(mark, Arrow):
            yield mark._replace(is_current=True)
        elif is_in_view(mark, scroll=scroll):
            yield mark
