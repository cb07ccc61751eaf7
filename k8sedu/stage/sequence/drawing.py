"""Draw the marks of a sequence diagram.

A message in flight is a dashed arrow that stops short of its receiver, and a lost one ends in a
cross. When the rows fill the paper, they scroll: an arrow that leaves the view is pinned to its
edge, so that both its lifelines stay recognizable, and its label moves along with it.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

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


def draw_marks(marks: Sequence[Mark], paper: Paper, *, scroll: float = 0) -> list[Shape]:
    """Return the shapes of the marks that are in view when the rows have moved up by `scroll`.

    >>> paper = Paper({"a": 50, "b": 150}, left=0, right=200, top=20, bottom=100)
    >>> draw_marks([Arrow("ping", "a", "b", "blue", "ping", tail_y=10, y=30)], paper)[0].y2
    50
    """
    return _View(paper, scroll).draw(marks)


def is_in_view(mark: Mark, *, scroll: float) -> bool:
    """Return whether a mark is drawn. An arrow is, until it has ended above the view."""
    if isinstance(mark, Phase) or (isinstance(mark, Arrow) and mark.fate == "in flight"):
        return True
    return not scroll or mark.y - CELL_HEIGHT / 2 >= scroll


class _View:
    """The part of a diagram that its paper shows."""

    def __init__(self, paper: Paper, scroll: float) -> None:
        self._paper = paper
        self._scroll = scroll
        self._shift = paper.top - scroll
        self._room = Room()
        self._unlabeled: list[tuple[Arrow, Segment]] = []

    def draw(self, marks: Sequence[Mark]) -> list[Shape]:
        shapes = list(self._draw_lifelines([mark for mark in marks if isinstance(mark, Phase)]))
        for mark in marks:
            if not is_in_view(mark, scroll=self._scroll):
                continue
            if isinstance(mark, Arrow):
                shapes += self._draw_arrow(mark)
            else:
                shapes += self._draw_row(mark, mark.y + self._shift)
        return [*shapes, *self._label_long_arrows()]

    def _draw_lifelines(self, phases: Sequence[Phase]) -> Iterator[Shape]:
        paper = self._paper
        for name, x in paper.lanes.items():
            # Of several phases that begin in one row, or above the view, the last one counts.
            activities = {
                max(phase.y + self._shift, paper.top): phase.activity
                for phase in phases
                if phase.lane == name
            }
            edges = [*activities, paper.bottom]
            for index, activity in enumerate(activities.values()):
                ends = x, edges[index], x, edges[index + 1]
                role, width = LIFELINES[activity]
                yield Line(
                    f"lane/{name}/{index}",
                    *ends,
                    stroke=role,
                    width=width,
                    dashed=activity == "down",
                    layer=-2,
                )

    def _draw_row(self, mark: Mark, y: float) -> Iterator[Shape]:
        if isinstance(mark, Time):
            yield muted_right(mark.id, self._paper.left - 4, y, mark.words)
        elif isinstance(mark, Sign):
            yield from self._draw_sign(mark, y)
        elif isinstance(mark, State):
            yield from self._draw_state(mark, y)
        elif isinstance(mark, Banner):
            yield from self._draw_banner(mark, y)

    def _draw_sign(self, sign: Sign, y: float) -> Iterator[Shape]:
        x = self._paper.lanes[sign.lane]
        yield Circle(f"{sign.id}/disc", x, y, SIGN_RADIUS, fill="paper")
        yield Icon(f"{sign.id}/icon", x, y, sign.icon, fill=sign.role)
        if sign.text:
            yield from self._draw_text(sign.id, self._scroll_text(sign.text), sign.role)

    def _draw_state(self, state: State, y: float) -> Iterator[Shape]:
        box = measure_state(state._replace(y=y), self._paper)
        self._room.boxes.append(box)
        left = box.x
        for index, cell in enumerate(state.cells):
            cell_id = f"{state.id}/{index}"
            bounds = left, box.y, cell.width, box.h
            fill = f"tint:{cell.role}" if cell.role else "paper"
            stroke = cell.role or None
            yield Rect(
                cell_id, *bounds, r=3, fill=fill, stroke=stroke, width=1, label=state.tooltip
            )
            ink = "ink" if cell.role else "muted"
            yield Label(f"{cell_id}/text", left + cell.width / 2, y, cell.text, fill=ink, layer=1)
            left += cell.width

    def _draw_banner(self, banner: Banner, y: float) -> Iterator[Shape]:
        left = self._paper.left + 2
        box = Box(left, y - CELL_HEIGHT / 2, self._paper.right - left, CELL_HEIGHT)
        self._room.boxes.append(box)
        fill = "tint:bad" if banner.is_bad else "wash:blue"
        yield Rect(f"{banner.id}/band", *box, r=4, fill=fill, layer=1)
        yield Label(f"{banner.id}/text", box.middle, y, banner.words, weight=600, layer=2)

    def _draw_arrow(self, arrow: Arrow) -> Iterator[Shape]:
        line = self._find_line(arrow)
        self._room.segments.append(line)
        is_lost = arrow.fate == "lost"
        if is_lost:
            yield Icon(f"{arrow.id}/lost", line.x2, line.y2, "cross", size=13, fill="bad")
        yield Line(
            f"{arrow.id}/arrow",
            *line,
            stroke="bad" if is_lost else arrow.role,
            width=2.5 if arrow.is_current else 1.3,
            arrow=not is_lost,
            dashed=arrow.fate != "arrived",
            layer=-1,
            label=arrow.tooltip,
        )
        if arrow.text and arrow.text.box.y >= self._scroll:
            yield from self._draw_text(arrow.id, self._scroll_text(arrow.text), arrow.role)
        elif arrow.clauses and (arrow.text or line.y2 - line.y1 > LONG_DROP):
            self._unlabeled.append((arrow, line))

    def _find_line(self, arrow: Arrow) -> Segment:
        paper = self._paper
        tail_x = paper.lanes[arrow.sender]
        tip_x = paper.lanes[arrow.receiver]
        if tail_x == tip_x:
            tail_x += LOOP_WIDTH
        if arrow.fate != "arrived":
            tip_x += SHORTFALL if tip_x < tail_x else -SHORTFALL
        tail_y = max(arrow.tail_y + self._shift, paper.top)
        return Segment(tail_x, tail_y, tip_x, max(min(arrow.y + self._shift, paper.bottom), tail_y))

    def _label_long_arrows(self) -> Iterator[Shape]:
        """Label the arrows whose tail is out of view, or far from where they end."""
        paper = self._paper
        area = Box(
            paper.left, paper.top + 2, paper.right - paper.left, paper.bottom - paper.top - 2
        )
        for arrow, line in self._unlabeled:
            lines = break_lines(arrow.clauses, measure_gap(paper))
            if text := self._room.place_along(lines, line, area):
                yield from self._draw_text(arrow.id, text, arrow.role)

    def _scroll_text(self, text: Text) -> Text:
        box = text.box._replace(y=text.box.y + self._shift)
        self._room.boxes.append(box)
        return text._replace(box=box)

    def _draw_text(self, owner_id: str, text: Text, role: str) -> Iterator[Shape]:
        fill = role if role in ("ink", "muted") else f"text:{role}"
        box = text.box
        x = {"start": box.x, "middle": box.middle, "end": box.x + box.w}[text.anchor]
        for index, line in enumerate(text.lines):
            y = text.box.y + (index + 0.5) * LINE_HEIGHT
            name = f"{owner_id}/text/{index}"
            yield Label(name, x, y, line, anchor=text.anchor, fill=fill, halo="paper", layer=1)
