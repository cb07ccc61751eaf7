"""Find the places in a sequence diagram where a label meets no other label and no arrow."""

from collections.abc import Iterator, Sequence
from functools import lru_cache
from typing import NamedTuple

from k8sedu.language import Words, join_with_commas
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.text_metrics import fit, widest
from k8sedu.stage.sequence.marks import LINE_HEIGHT, Paper, Text

MIN_LABEL_WIDTH = 170.0
"""A label may be this wide even if the lifelines are closer. It then reaches across them."""
LANE_MARGIN = 7.0
"""The distance between a lifeline and a label beside it."""
CLAUSE_SEPARATOR = Words(" · ", " · ")
SHARES = (0.5, 0.35, 0.65, 0.2, 0.8)
"""The places along an arrow at which a label is tried."""


class Segment(NamedTuple):
    """The line of an arrow, which never rises."""

    x1: float
    y1: float
    x2: float
    y2: float

    def crosses(self, box: Box) -> bool:
        """Return whether the line passes through a box."""
        if self.y2 <= box.y or self.y1 >= box.y + box.h:
            return False
        first_x = self.find_x(max(box.y, self.y1))
        last_x = self.find_x(box.y + box.h) if self.y2 > box.y + box.h else self.x2
        return min(first_x, last_x) < box.x + box.w and max(first_x, last_x) > box.x

    def find_x(self, y: float) -> float:
        """Return where the line is at a height."""
        share = (y - self.y1) / (self.y2 - self.y1) if self.y2 > self.y1 else 0
        return self.x1 + share * (self.x2 - self.x1)

    def find_y(self, x: float) -> float:
        """Return how high the line is at an x, or at its end that is closer to that."""
        share = (x - self.x1) / (self.x2 - self.x1) if self.x2 != self.x1 else 1
        return self.y1 + min(max(share, 0), 1) * (self.y2 - self.y1)


class Room:
    """The boxes and arrows that a new label must avoid."""

    def __init__(self, boxes: Sequence[Box] = (), segments: Sequence[Segment] = ()) -> None:
        """Begin with these obstacles."""
        self.boxes = list(boxes)
        self.segments = list(segments)

    def is_free(self, box: Box) -> bool:
        """Return whether a box meets no obstacle."""
        return self._find_clearance(box) is None

    def lower_until_free(self, box: Box) -> Box:
        """Return a box at the first free place from its own downward."""
        while (y := self._find_clearance(box)) is not None:
            box = Box(box.x, y, box.w, box.h)
        return box

    def _find_clearance(self, box: Box) -> float | None:
        """Return the next y to try for a box that meets an obstacle, and None for a free box."""
        x, y, width, height = box
        for left, top, other_width, other_height in self.boxes:
            shares_rows = top < y + height and y < top + other_height
            if shares_rows and left < x + width + 3 and x < left + other_width + 3:
                return top + other_height
        for segment in self.segments:
            if segment.y2 > y and segment.crosses(box):
                # Within the box's width, the line is lowest at one of the box's two sides.
                return max(segment.find_y(x), segment.find_y(x + width), y) + 1
        return None

    def keep_near(self, area: Box) -> None:
        """Drop the obstacles above and below an area."""
        top = area.y
        bottom = area.y + area.h
        self.boxes = [box for box in self.boxes if top - box.h < box.y < bottom]
        self.segments = [line for line in self.segments if line.y2 > top and line.y1 < bottom]

    def place_along(self, lines: tuple[str | Words, ...], arrow: Segment, area: Box) -> Text | None:
        """Reserve a free place beside an arrow and within an area, if there is one."""
        for box in _list_boxes_along(arrow, *measure_lines(lines)):
            is_within_width = area.x <= box.x <= area.x + area.w - box.w
            if is_within_width and area.y <= box.y <= area.y + area.h - box.h and self.is_free(box):
                self.boxes.append(box)
                return Text(lines, box)
        return None


def _list_boxes_along(arrow: Segment, width: float, height: float) -> Iterator[Box]:
    """Yield boxes that touch an arrow with one corner: first above it, then below it."""
    is_rightward = arrow.x2 > arrow.x1
    for is_above in (True, False):
        for share in SHARES:
            x = arrow.x1 + share * (arrow.x2 - arrow.x1)
            y = arrow.y1 + share * (arrow.y2 - arrow.y1)
            left = x + 2 if is_above == is_rightward else x - width - 2
            yield Box(left, y - height - 1 if is_above else y + 1, width, height)


def measure_gap(paper: Paper) -> float:
    """Return the distance between two neighboring lifelines, or the width for a single one."""
    first_x, *other_xs = sorted(paper.lanes.values())
    return other_xs[0] - first_x if other_xs else (paper.right - paper.left) / 2


@lru_cache(maxsize=4096)
def break_lines(clauses: tuple[str | Words, ...], gap: float) -> tuple[str | Words, ...]:
    """Return clauses as one line if that fits between two lifelines, and else as one line each.

    >>> break_lines(("append 5", "prev 4"), 200)[0].en, break_lines(("append 5", "prev 4"), 90)
    ('append 5 · prev 4', ('append 5', 'prev 4'))
    """
    width = gap - 2 * LANE_MARGIN
    line = join_with_commas(clauses, CLAUSE_SEPARATOR)
    if widest(line) <= width:
        return (line,)
    return tuple(fit(clause, max(width, MIN_LABEL_WIDTH)) for clause in clauses)


def measure_lines(lines: Sequence[str | Words]) -> tuple[float, float]:
    """Return the width and the height of a label."""
    return max(map(widest, lines)), LINE_HEIGHT * len(lines)
