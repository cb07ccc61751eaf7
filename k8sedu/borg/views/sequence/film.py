"""The animation of a cell's messages, and what each of its steps puts on the sheet."""

from bisect import bisect_right
from collections.abc import Iterator, Sequence
from functools import partial
from itertools import accumulate

from k8sedu.borg.frames import frame_of
from k8sedu.borg.views.sequence.lifelines import read_head, spread_lanes
from k8sedu.borg.views.sequence.timeline import ROUTINE, Beat, Item, Traffic
from k8sedu.language import Words
from k8sedu.stage.animation.document import Document, Legend, Mark
from k8sedu.stage.animation.story import Role
from k8sedu.stage.scenes.parts import Parts
from k8sedu.stage.sequence.film import ARROW_LEGEND, READING, TITLE, Caption, Turn, film_diagram
from k8sedu.stage.sequence.heads import Head, Lane
from k8sedu.stage.sequence.marks import Arrow, Phase
from k8sedu.stage.sequence.placement import Event
from k8sedu.stage.sequence.sheet import Count

CONTENT = (
    *("requests", "updates", "assignments", "commits", "orders", "tasks", "polls"),
    *("roles", "faults", ROUTINE),
)
"""The parts that take rows."""
PARTS = Parts(
    {"lifelines": "lane|hidden", "times": "time", **{part: part for part in CONTENT}},
    needs=dict.fromkeys(("times", *CONTENT), "lifelines"),
    things={"lane/([^/]+)/name": "lane/{}", r"([a-z]+/\d+)/text/\d": "{}"},
    arranged=frozenset(CONTENT),
)
LEGEND = (
    *ARROW_LEGEND,
    Legend(
        Words("a majority of the replicas has logged a change", "多数副本已把变更记入日志"),
        icon="check",
        role="good",
    ),
)
STORY_ROLES: dict[str, Role] = {"request": "line", "order": "outcome", "master_ready": "leader"}
"""Kind of beat → its role in the story. A fault is a line, and any other beat a detail."""


def build_film(traffic: Traffic) -> Document:
    """Return the sequence diagram of a period."""
    return _arrange_film(traffic, frozenset(CONTENT), frozenset())


def _arrange_film(traffic: Traffic, visible: frozenset[str], named: frozenset[str]) -> Document:
    parts = frozenset(CONTENT).intersection(visible) - ({ROUTINE} - named)
    drawn = [
        beat
        for beat in traffic.beats
        if any(_is_drawn(traffic, parts, item) for item in beat.items)
    ]
    introduce = partial(Caption, TITLE, READING)
    results = [beat for beat in drawn if beat.kind in ("order", "master_ready") or _is_fault(beat)]
    beats = [
        Beat(traffic.opening, "start", "", traffic.inherited, introduce),
        *drawn,
        Beat(traffic.ending, "end", "", [], (results or drawn)[-1].narrate if drawn else introduce),
    ]
    marks = tuple(
        Mark(beat.instant.time_us, "bolt", beat.narrate().headline)
        for beat in traffic.beats
        if _is_fault(beat)
    )
    return film_diagram(
        [
            Turn(beat.instant.time_us, beat.kind, beat.actor, _rate_beat(beat), beat.kind)
            for beat in beats
        ],
        parts,
        choose_content=partial(_CellContent, traffic, beats),
        narrate=lambda turn: beats[turn].narrate(),
        arrange=partial(_arrange_film, traffic),
        fields={"marks": marks, "legend": LEGEND, "parts": PARTS},
    )


def _is_drawn(traffic: Traffic, parts: frozenset[str], item: Item) -> bool:
    return item.part in parts and all(lane in traffic.lanes for lane in item.lanes)


def _is_fault(beat: Beat) -> bool:
    return any(item.part == "faults" for item in beat.items)


def _rate_beat(beat: Beat) -> Role:
    return "line" if _is_fault(beat) else STORY_ROLES.get(beat.kind, "detail")


def _is_sending(item: Item) -> bool:
    return isinstance(item.mark, Arrow) and not item.is_end


class _CellContent:
    """Some beats, with rows for some of their parts; see `sheet.Content`."""

    def __init__(self, traffic: Traffic, beats: Sequence[Beat], parts: frozenset[str]) -> None:
        self._traffic = traffic
        self._beats = beats
        self.turn_count = len(beats)
        is_drawn = partial(_is_drawn, traffic, parts)
        self._items = [list(filter(is_drawn, beat.items)) for beat in beats]
        self._arrow_counts = list(accumulate(sum(map(_is_sending, items)) for items in self._items))
        self._routine_us: list[int] = []
        self._other_us: list[int] = []
        """When each message without an arrow is sent."""
        for beat in (beats[0], *traffic.beats):
            for item in beat.items:
                if _is_sending(item) and not is_drawn(item):
                    times_us = self._routine_us if item.part == ROUTINE else self._other_us
                    times_us.append(item.time_us)

    def spread_lanes(self, width: float) -> dict[str, Lane]:
        return spread_lanes(self._traffic.lanes, width)

    def list_heads(self, turn: int) -> list[Head]:
        frame = frame_of(self._traffic.find_step(self._beats[turn].instant))
        return [read_head(frame, name) for name in self._traffic.lanes]

    def list_events(self, turn: int) -> Iterator[Event]:
        beat = self._beats[turn]
        items = self._items[turn]
        looks = set(self._list_phases(turn - 1)) if turn else set()
        # Only the opening has messages that were sent before its time.
        time_us = min([beat.instant.time_us, *(item.time_us for item in items)])
        phases = [
            Event(turn, time_us, phase) for phase in self._list_phases(turn) if phase not in looks
        ]
        events = [Event(turn, item.time_us, item.mark, item.is_end) for item in items]
        # A lifeline changes its look at the sign that says why. Otherwise, it has done so earlier.
        is_cause = any(item.part in ("faults", "roles") for item in items)
        yield from (*events, *phases) if is_cause else (*phases, *events)

    def carry_over(self, first: int) -> Iterator[Event]:
        in_flight: dict[str, Item] = {}
        for item in (item for items in self._items[:first] for item in items):
            if item.is_end:
                del in_flight[item.mark.id]
            elif _is_sending(item):
                in_flight[item.mark.id] = item
        time_us = self._beats[first - 1].instant.time_us
        yield from (Event(0, time_us, phase) for phase in self._list_phases(first - 1))
        yield from (Event(0, item.time_us, item.mark) for item in in_flight.values())

    def count_arrows(self, turn: int) -> int:
        return self._arrow_counts[turn]

    def count_undrawn(self, turn: int) -> Iterator[Count]:
        time_us = self._beats[turn].instant.time_us
        yield Count(bisect_right(self._routine_us, time_us), Words("routine message", "例行消息"))
        yield Count(bisect_right(self._other_us, time_us), Words("other message", "其他消息"))

    def _list_phases(self, turn: int) -> list[Phase]:
        return [Phase(head.name, head.activity) for head in self.list_heads(turn)]
