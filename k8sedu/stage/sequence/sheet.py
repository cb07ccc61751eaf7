"""One step of a sequence diagram as shapes: the names, the rows in view, and what is hidden.

A long diagram is placed in *sections*, so that a picture costs the same however long the run is.
Each section begins with enough earlier steps to fill the paper. A *turn* is the number of a step.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import lru_cache, partial
from typing import NamedTuple, Protocol

from k8sedu.errors import K8sEduError
from k8sedu.language import Words, join_with_commas, plural, say
from k8sedu.loading.suggestions import expected
from k8sedu.stage.scenes.forms import Form, Period
from k8sedu.stage.scenes.parts import Names, split_names
from k8sedu.stage.scenes.row_axis import RowAxis
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Label
from k8sedu.stage.sequence.description import describe_diagram
from k8sedu.stage.sequence.drawing import View, is_in_view
from k8sedu.stage.sequence.heads import CLOCK_WIDTH, HEADER_HEIGHT, Head, Lane, draw_head
from k8sedu.stage.sequence.marks import Arrow, Mark, Paper
from k8sedu.stage.sequence.placement import Event, Rows, fit_rows

FOOTER_HEIGHT = 17.0
MAX_HEIGHTS = {"page": 540.0, "phone": 570.0}
"""A picture grows to this height before its rows scroll. A slide does not grow."""
MIN_HEIGHT = 220.0
EDGE = 4.0
"""How far inside the rows' area a period begins and ends."""
SECTION_TURNS = 64
LEAD_TURNS = 40
SCROLL_SHARE = 0.25
"""The rows scroll by this share of the view at once, so that they stand still in between."""


class LifelineError(K8sEduError, ValueError):
    """The run has no lifeline with such a name."""


class Count(NamedTuple):
    """A number of messages without an arrow in view, and what they are called."""

    number: int
    noun: Words


class Content(Protocol):
    """What a system puts on a sheet."""

    @property
    def turn_count(self) -> int:
        """The number of steps."""

    def spread_lanes(self, width: float) -> Mapping[str, Lane]:
        """Return the lifelines from left to right, on a paper of this width."""

    def list_heads(self, turn: int) -> Iterable[Head]:
        """Return what the lifelines stand for after a step."""

    def list_events(self, turn: int) -> Iterable[Event]:
        """Return the marks of a step, from its cause to its effects."""

    def carry_over(self, first: int) -> Iterable[Event]:
        """Return the looks of the lifelines, and the messages in flight, before a later step."""

    def count_arrows(self, turn: int) -> int:
        """Return how many arrows have begun by a step."""

    def count_undrawn(self, turn: int) -> Iterable[Count]:
        """Count the messages that have been sent by a step, and get no arrow."""


def read_lane_names(only: Names | None, valid_names: Sequence[str]) -> list[str]:
    """Return the lifelines that an `only` names.

    >>> read_lane_names("n2 c1, n2", ["n1", "n2", "c1"])
    ['n2', 'c1']

    Raises:
        LifelineError: a name is unknown.
    """
    names = [word for name in split_names(only) for word in name.split()]
    for name in names:
        if name not in valid_names:
            raise LifelineError(f"only has {name!r}{expected(name, valid_names)}")
    return list(dict.fromkeys(names))


class Sheet:
    """The diagram of some content in one form."""

    def __init__(self, content: Content, form: Form, period: Period) -> None:
        """Choose the paper. Only a short diagram is placed for that."""
        self._content = content
        self._period = period
        self._sections: dict[int, Rows] = {}
        self._lanes = content.spread_lanes(form.width)
        height = MAX_HEIGHTS.get(form.name, form.height)
        xs = {name: lane.x for name, lane in self._lanes.items()}
        top = HEADER_HEIGHT + 1
        self._paper = Paper(xs, CLOCK_WIDTH, form.width - 1, top, height - FOOTER_HEIGHT)
        if form.name != "slide" and content.turn_count <= SECTION_TURNS:
            needed = self._place_section(0).height + top + FOOTER_HEIGHT + 4
            height = min(max(round(needed), MIN_HEIGHT), height)
            self._paper = self._paper._replace(bottom=height - FOOTER_HEIGHT)
        self._form = form._replace(height=height)
        self._look_at = lru_cache(maxsize=2)(partial(View, self._paper))
        self._get_axis = lru_cache(maxsize=2)(self._build_axis)

    def draw_scene(self, turn: int, *, title: str | Words, caption: Words) -> Scene:
        """Return the picture of a step."""
        rows = self._place_section(turn // SECTION_TURNS)
        scroll = self._find_scroll(rows, turn)
        marks = list(_list_marks(rows, turn, scroll))
        hidden = self._count_hidden(turn, sum(isinstance(mark, Arrow) for mark in marks))
        heads = list(self._content.list_heads(turn))
        shapes = [shape for head in heads for shape in draw_head(head, self._lanes[head.name])]
        shapes += self._look_at(scroll).draw(marks)
        if hidden.en:
            position = self._form.width - 2, self._form.height - FOOTER_HEIGHT / 2 + 1
            shapes.append(Label("hidden", *position, hidden, anchor="end", fill="muted"))
        description = tuple(describe_diagram(heads, marks, hidden))
        axis = self._get_axis(turn // SECTION_TURNS, scroll)
        return self._form.scene(
            shapes, title=title, caption=caption, description=description, row_axis=axis
        )

    def _build_axis(self, section: int, scroll: float) -> RowAxis:
        """The period begins above the first row, and ends below the last one."""
        paper = self._paper
        rows = self._place_section(section)
        start_us, end_us = self._period
        ys = dict(rows.moments)
        if section == 0 and min(ys, default=end_us) > start_us:
            ys[start_us] = EDGE
        if section == (self._content.turn_count - 1) // SECTION_TURNS:
            ys.setdefault(end_us, max(rows.height, paper.bottom - paper.top) - EDGE)
        moments = sorted((time_us, paper.top + y - scroll) for time_us, y in ys.items())
        return RowAxis(start_us, end_us, tuple(moments), paper.left, paper.top, paper.bottom)

    def _find_scroll(self, rows: Rows, turn: int) -> float:
        view_height = self._paper.bottom - self._paper.top
        depth = max((depth for other, depth in rows.depths.items() if other <= turn), default=0)
        if depth <= view_height:
            return 0
        return min(depth + -depth % (SCROLL_SHARE * view_height), rows.height) - view_height

    def _place_section(self, number: int) -> Rows:
        if number not in self._sections:
            content = self._content
            first = max(number * SECTION_TURNS - LEAD_TURNS, 0)
            turns = range(first, min((number + 1) * SECTION_TURNS, content.turn_count))
            events = list(content.carry_over(first)) if first else []
            events += (event for turn in turns for event in content.list_events(turn))
            self._sections[number] = fit_rows(events, self._paper)
        return self._sections[number]

    def _count_hidden(self, turn: int, drawn_count: int) -> Words:
        """Count each message that has been sent by a step, and has no arrow in view."""
        earlier = self._content.count_arrows(turn) - drawn_count
        counts = [
            *self._content.count_undrawn(turn),
            Count(earlier, Words("earlier message", "更早的消息")),
        ]
        counts = [count for count in counts if count.number]
        if not counts:
            return Words("", "")
        if self._form.name == "phone" and len(counts) > 1:
            counts = [Count(sum(count.number for count in counts), Words("message", "消息"))]
        texts = [Words(plural(number, noun.en), f"{number} 条{noun.zh}") for number, noun in counts]
        return say("{c} hidden", "已隐藏 {c}", c=join_with_commas(texts))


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
