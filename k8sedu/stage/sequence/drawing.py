"""Draw the marks of a sequence diagram.

A message in flight is a dashed arrow that stops short of its receiver, and a lost one ends in a
cross. When the rows fill the paper, they scroll: an arrow that leaves the view is pinned to its
edge, so that both its lifelines stay recognizable, and its label moves along with it.
"""

from collections.abc import Iterator, Sequence
from functools import lru_cache
from typing import NamedTuple

from k8sedu.stage.layout.text_styles import muted_right
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.shapes import Circle, Icon, Label, Line, Rect, Shape
from k8sedu.stage.sequence.label_room import Room, Segment, break_lines, measure_gap
from k8sedu.stage.sequence.marks import (
    CELL_HEIGHT,
    LINE_HEIGHT,
    SHORTFALL,
    SIGN_RADIUS,
    Activity,
    Arrow,
    Banner,
    Mark,
    Paper,
    Phase,
    Sign,
    State,
    Text,
    Time,
    measure_state,
)

LOOP_WIDTH = 24.0
"""A message to the node itself begins this far beside its lifeline, on which it would hide."""
LONG_DROP = 60.0
"""An arrow of a broadcast that falls further than this repeats the label."""
LIFELINES: dict[Activity, tuple[str, float]] = {
    "up": ("line", 1.5),
    "leading": ("blue", 3.0),
    "waiting": ("tint:grey", 7.0),
    "down": ("bad", 1.5),
}
"""The color and the width of a lifeline."""


def is_in_view(mark: Mark, *, scroll: float) -> bool:
    """Return whether a mark is not above the view. An arrow counts by its end."""
    return not scroll or mark.y - CELL_HEIGHT / 2 >= scroll or isinstance(mark, Phase)


class _Drawn(NamedTuple):
    """The shapes of a mark, and the room that they take."""

    shapes: tuple[Shape, ...]
    box: Box | None = None
    line: Segment | None = None
    lacks_label: bool = False
    """Whether it is an arrow whose label is out of view, or far from where it ends."""


class View:
    """The part of a diagram that its paper shows when the rows have moved up by `scroll`.

    A mark is drawn only once, so that the steps of an animation share its shapes.

    >>> paper = Paper({"a": 50, "b": 150}, left=0, right=200, top=20, bottom=100)
    >>> View(paper).draw([Arrow("ping", "a", "b", "blue", "ping", tail_y=10, y=30)])[0].y2
    50
    """

    def __init__(self, paper: Paper, scroll: float = 0) -> None:
        """Begin with nothing drawn."""
        self._paper = paper
        self._scroll = scroll
        self._shift = paper.top - scroll
        self._drawn: dict[Mark, _Drawn] = {}

    def draw(self, marks: Sequence[Mark]) -> list[Shape]:
        """Return the shapes of marks that are in view."""
        shapes = list(self._draw_lifelines([mark for mark in marks if isinstance(mark, Phase)]))
        room = Room()
        unlabeled = []
        for mark in marks:
            drawn = self._drawn.get(mark)
            if drawn is None:
                drawn = self._drawn[mark] = self._draw_mark(mark)
            shapes += drawn.shapes
            if drawn.box:
                room.boxes.append(drawn.box)
            if drawn.line:
                room.segments.append(drawn.line)
                if drawn.lacks_label and isinstance(mark, Arrow):
                    unlabeled.append((mark, drawn.line))
        for arrow, line in unlabeled:
            shapes += self._label_long_arrow(arrow, line, room)
        return shapes

    def _draw_lifelines(self, phases: Sequence[Phase]) -> Iterator[Shape]:
        paper = self._paper
        activities: dict[str, dict[float, Activity]] = {name: {} for name in paper.lanes}
        for phase in phases:
            # Of several phases that begin in one row, or above the view, the last one counts.
            activities[phase.lane][max(phase.y + self._shift, paper.top)] = phase.activity
        for name, x in paper.lanes.items():
            edges = [*activities[name], paper.bottom]
            for index, activity in enumerate(activities[name].values()):
                yield _draw_phase(f"lane/{name}/{index}", x, *edges[index : index + 2], activity)

    def _draw_mark(self, mark: Mark) -> _Drawn:
        y = mark.y + self._shift
        if isinstance(mark, Arrow):
            return self._draw_arrow(mark)
        if isinstance(mark, Time):
            return _Drawn((muted_right(mark.id, self._paper.left - 4, y, mark.words),))
        if isinstance(mark, Sign):
            return self._draw_sign(mark, y)
        if isinstance(mark, State):
            box = measure_state(mark._replace(y=y), self._paper)
            return _Drawn(tuple(_draw_cells(mark, box)), box)
        if isinstance(mark, Banner):
            return self._draw_banner(mark, y)
        return _Drawn(())

    def _draw_sign(self, sign: Sign, y: float) -> _Drawn:
        x = self._paper.lanes[sign.lane]
        disc = Circle(f"{sign.id}/disc", x, y, SIGN_RADIUS, fill="paper")
        icon = Icon(f"{sign.id}/icon", x, y, sign.icon, fill=sign.role)
        if not sign.text:
            return _Drawn((disc, icon))
        text = self._scroll_text(sign.text)
        return _Drawn((disc, icon, *_draw_text(sign.id, text, sign.role)), text.box)

    def _draw_banner(self, banner: Banner, y: float) -> _Drawn:
        left = self._paper.left + 2
        box = Box(left, y - CELL_HEIGHT / 2, self._paper.right - left, CELL_HEIGHT)
        fill = "tint:bad" if banner.is_bad else "wash:blue"
        band = Rect(f"{banner.id}/band", *box, r=4, fill=fill, layer=1)
        label = Label(f"{banner.id}/text", box.middle, y, banner.words, weight=600, layer=2)
        return _Drawn((band, label), box)

    def _draw_arrow(self, arrow: Arrow) -> _Drawn:
        line = self._find_line(arrow)
        is_lost = arrow.fate == "lost"
        shapes: list[Shape] = [
            Line(
                f"{arrow.id}/arrow",
                *line,
                stroke="bad" if is_lost else arrow.role,
                width=2.5 if arrow.is_current else 1.3,
                arrow=not is_lost,
                dashed=arrow.fate != "arrived",
                layer=-1,
                label=arrow.tooltip,
            )
        ]
        if is_lost:
            shapes.append(Icon(f"{arrow.id}/lost", line.x2, line.y2, "cross", size=13, fill="bad"))
        if arrow.text and arrow.text.box.y >= self._scroll:
            text = self._scroll_text(arrow.text)
            return _Drawn((*shapes, *_draw_text(arrow.id, text, arrow.role)), text.box, line)
        lacks_label = bool(arrow.clauses) and (bool(arrow.text) or line.y2 - line.y1 > LONG_DROP)
        return _Drawn(tuple(shapes), line=line, lacks_label=lacks_label)

    def _find_line(self, arrow: Arrow) -> Segment:
        paper = self._paper
        tail_x = paper.lanes[arrow.sender]
        tip_x = paper.lanes[arrow.receiver]
        if tail_x == tip_x:
            # Labels may follow right after the last of several lifelines.
            is_last = min(paper.lanes.values()) < tail_x == max(paper.lanes.values())
            tail_x += -LOOP_WIDTH if is_last else LOOP_WIDTH
        if arrow.fate != "arrived":
            tip_x += SHORTFALL if tip_x < tail_x else -SHORTFALL
        tail_y = max(arrow.tail_y + self._shift, paper.top)
        return Segment(tail_x, tail_y, tip_x, max(min(arrow.y + self._shift, paper.bottom), tail_y))

    def _label_long_arrow(self, arrow: Arrow, line: Segment, room: Room) -> Iterator[Shape]:
        paper = self._paper
        top = paper.top + 2
        area = Box(paper.left, top, paper.right - paper.left, paper.bottom - top)
        if text := room.place_along(break_lines(arrow.clauses, measure_gap(paper)), line, area):
            yield from _draw_text(arrow.id, text, arrow.role)

    def _scroll_text(self, text: Text) -> Text:
        x, y, width, height = text.box
        return Text(text.lines, Box(x, y + self._shift, width, height), text.anchor)


@lru_cache(maxsize=256)
def _draw_phase(name: str, x: float, top: float, bottom: float, activity: Activity) -> Line:
    role, width = LIFELINES[activity]
    return Line(
        name, x, top, x, bottom, stroke=role, width=width, dashed=activity == "down", layer=-2
    )


def _draw_cells(state: State, box: Box) -> Iterator[Shape]:
    """A cell without a color is a muted caption for the others."""
    left = box.x
    for index, cell in enumerate(state.cells):
        name = f"{state.id}/{index}"
        bounds = left, box.y, cell.width, box.h
        fill = f"tint:{cell.role}" if cell.role else "paper"
        stroke = cell.role or None
        yield Rect(name, *bounds, r=3, fill=fill, stroke=stroke, width=1, label=state.tooltip)
        ink = "ink" if cell.role else "muted"
        yield Label(f"{name}/text", left + cell.width / 2, box.level, cell.text, fill=ink, layer=1)
        left += cell.width


def _draw_text(owner_id: str, text: Text, role: str) -> Iterator[Shape]:
    fill = role if role in ("ink", "muted") else f"text:{role}"
    box = text.box
    x = {"start": box.x, "middle": box.middle, "end": box.x + box.w}[text.anchor]
    for index, line in enumerate(text.lines):
        y = box.y + (index + 0.5) * LINE_HEIGHT
        name = f"{owner_id}/text/{index}"
        yield Label(name, x, y, line, anchor=text.anchor, fill=fill, halo="paper", layer=1)
