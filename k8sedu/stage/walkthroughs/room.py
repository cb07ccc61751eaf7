"""Find room for notes on a finished picture.

A note never covers text, or the arrow of a note. Among the free places, it takes the cheapest:
distance, covered lines and a wider view all have a price, in px of distance. There is always room
below the picture.

Occupied areas are recorded on a grid of small *cells*. `Box.middle` and `Box.level` are the x and y
of a center, and a box without a size stands for a point.
"""

import math
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from itertools import groupby

from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.footprints import (
    Footprint,
    Point,
    Segment,
    enclose,
    find_center,
    find_nearest,
    grow,
    holds,
    list_sides,
    overlap,
)
from k8sedu.stage.scenes.shapes import Icon, Rect

CELL = 3
ORIGIN = 3_000
"""How far to the left of the paper the first column of cells is."""
GAPS = (10, 16, 24, 34, 46, 60, 78, 100, 130, 170, 220, 290)
"""The distances from its target at which a note is tried."""
SHIFTS = (0, 0.4, -0.4, 0.75, -0.75, 1, -1)
"""How far a note is moved along a side of its target; 1 is the corner."""
TALLEST_BAR = 60
"""A note may stand on a taller rectangle, and avoids only its outline."""
CLEARANCE = 2
PRICE_OF_TOUCHING = 50
PRICE_OF_COVERED_CELL = 1.2
PRICE_OF_CROSSED_TEXT = 40
PRICE_OF_CROSSED_CELL = 2
PRICE_OF_CROWDED_CELL = 14
"""For a line that runs along the arrow of a note, or across it."""
PRICE_OF_MISLEADING = 90
"""For a text that seems to belong to another arrow, box or time."""
ARROW_ROOM = 4
PRICE_OF_SHIFT = 8
PRICE_OF_LEAVING_VIEW = 25
PRICE_OF_SHRINKING = 2_500
"""The price of a view that is twice as large as the paper."""


class _Cells:
    """A set of small squares, with the bits of one integer for each row."""

    def __init__(self) -> None:
        self._rows: defaultdict[int, int] = defaultdict(int)

    def add(self, box: Box) -> None:
        rows, columns = self._find_cells(box)
        for row in rows:
            self._rows[row] |= columns

    def count(self, box: Box) -> int:
        rows, columns = self._find_cells(box)
        return sum((self._rows[row] & columns).bit_count() for row in rows)

    def __contains__(self, point: Point) -> bool:
        x, y = point
        row_bits = self._rows[int(y // CELL)]
        return bool((row_bits >> self._find_column(x)) & 1)

    def _find_cells(self, box: Box) -> tuple[range, int]:
        """Return the rows that a box covers, and its columns as a bit mask."""
        rows = range(int(box.y // CELL), int((box.y + box.h) // CELL) + 1)
        first_column = self._find_column(box.x)
        last_column = self._find_column(box.x + max(box.w, 0))
        return rows, (1 << (last_column + 1)) - (1 << first_column)

    @staticmethod
    def _find_column(x: float) -> int:
        return max(int((x + ORIGIN) // CELL), 0)


class Room:
    """The occupied areas of a picture."""

    def __init__(self, view: Box, paper: Box) -> None:
        """The `view` can widen to the size of the `paper` before the picture shrinks."""
        self.view = view
        self._paper = paper
        self._texts = _Cells()
        self._ink = _Cells()
        """Lines and shapes without text, which a note may cover at a price."""
        self._arrows = _Cells()
        self._arrow_points: list[list[Point]] = []
        self._cards: list[Box] = []
        """Tall outlined rectangles. A note inside one seems to be about it."""

    def take(self, marks: Iterable[Footprint]) -> None:
        """Keep later notes away from these shapes."""
        for mark in marks:
            shape = mark.shape
            if mark.text or isinstance(shape, Icon):
                self._texts.add(mark.box)
            elif mark.segments:
                self._take_lines(mark.segments)
            elif isinstance(shape, Rect) and mark.box.h > TALLEST_BAR:
                if shape.stroke:
                    self._take_lines(list_sides(mark.box))
                    self._cards.append(mark.box)
            elif shape.stroke or shape.fill not in {None, "paper"}:
                self._ink.add(mark.box)

    def _take_lines(self, segments: Iterable[Segment]) -> None:
        for start, end in segments:
            x1, y1 = start
            x2, y2 = end
            if x1 == x2 or y1 == y2:
                self._ink.add(enclose([Box(*start, 0, 0), Box(*end, 0, 0)]))
            else:
                for point in sample_line(start, end):
                    self._ink.add(Box(*point, 0, 0))

    def take_arrow(self, points: list[Point]) -> None:
        """Keep texts off the arrow of a note, and other arrows at a distance."""
        self._arrow_points.append(points)
        for point in points:
            self._arrows.add(grow(Box(*point, 0, 0), ARROW_ROOM))

    def is_free(self, point: Point) -> bool:
        """Return whether nothing is drawn at a point."""
        return point not in self._texts and point not in self._ink

    def can_write(self, box: Box) -> bool:
        """Return whether a note may stand in a place."""
        return not self._texts.count(grow(box, CLEARANCE)) and not self._arrows.count(box)

    def reserve(self, box: Box) -> None:
        """Mark the place of a note as occupied."""
        self._texts.add(box)
        self.include(box)

    def include(self, box: Box) -> None:
        """Widen the view, if a box is not in it."""
        if not holds(self.view, box):
            self.view = enclose([self.view, grow(box, CLEARANCE)])

    def find_place(
        self, target: Box, width: float, height: float, *, is_moment: bool = False
    ) -> tuple[float, Box]:
        """Return the price and the place of a note of this size.

        Start with a place below the picture, and look for a cheaper one in growing rings around the
        target. A note about a moment should be straight above or below it.
        """
        best = Box(self.view.middle - width / 2, self.view.y + self.view.h, width, height)
        while not self.can_write(best):
            best = best._replace(y=best.y + CELL)
        best_price = math.dist(*join_boxes(best, target)) + self._price_place(best, target)
        for gap in GAPS:
            for shift in SHIFTS:
                base_price = gap + abs(shift) * (PRICE_OF_SHIFT + gap / 2)
                if base_price >= best_price:
                    break
                for box in _list_boxes_around(grow(target, gap), width, height, shift):
                    if not self.can_write(box):
                        continue
                    price = base_price + self._price_place(box, target)
                    if is_moment and not box.x < target.middle < box.x + box.w:
                        price += PRICE_OF_MISLEADING
                    if price < best_price:
                        best_price = price
                        best = box
        return best_price, best

    def _price_place(self, box: Box, target: Box) -> float:
        price = self.price_line(sample_line(*join_boxes(box, target)))
        if covered_cells := self._ink.count(grow(box, CLEARANCE)):
            price += PRICE_OF_TOUCHING + covered_cells * PRICE_OF_COVERED_CELL
        if self._is_misleading(box, target):
            price += PRICE_OF_MISLEADING
        return price + self.price_view(box)

    def _is_misleading(self, box: Box, target: Box) -> bool:
        """Return whether a note is on an unrelated card, or nearer another arrow than its own."""
        if any(overlap(card, box) for card in self._list_other_cards([target])):
            return True
        # The target of an arrow's text is one of that arrow's points.
        center = find_center(target)
        if not any(center in points for points in self._arrow_points):
            return False

        def measure_distance(points: list[Point]) -> float:
            return min(math.dist(point, find_nearest(box, point)) for point in points[::CELL])

        return center not in min(self._arrow_points, key=measure_distance)

    def _list_other_cards(self, targets: Sequence[Box]) -> list[Box]:
        return [card for card in self._cards if not any(overlap(card, box) for box in targets)]

    def price_trespass(self, points: Sequence[Point], ends: Sequence[Box]) -> float:
        """Return the price of an arrow's route through unrelated boxes."""
        cards = self._list_other_cards(ends)
        inside = (holds(card, Box(*point, 0, 0)) for card in cards for point in points)
        return sum(inside) * PRICE_OF_CROSSED_CELL

    def price_view(self, box: Box) -> float:
        """Return the price of widening the view to a box."""
        if holds(self.view, box):
            return 0
        wider = enclose([self.view, box])
        excess = self._measure_shrink_factor(wider) - self._measure_shrink_factor(self.view)
        return PRICE_OF_LEAVING_VIEW + excess * PRICE_OF_SHRINKING

    def _measure_shrink_factor(self, view: Box) -> float:
        """Return the factor by which a view must shrink to fit the paper; 1 if it fits."""
        return max(view.w / self._paper.w, view.h / self._paper.h, 1)

    def price_line(self, points: Iterable[Point]) -> float:
        """Return the price of what a line crosses."""
        price = 0
        for point in points:
            if point in self._texts:
                price += PRICE_OF_CROSSED_TEXT
            elif point in self._arrows:
                price += PRICE_OF_CROWDED_CELL
            elif point in self._ink:
                price += PRICE_OF_CROSSED_CELL
        return price

    def cut_line(self, points: Sequence[Point]) -> list[list[Point]]:
        """Return the pieces of a line that strike through no text."""
        runs = groupby(points, self._texts.__contains__)
        pieces = [list(piece) for is_text, piece in runs if not is_text]
        return [piece for piece in pieces if len(piece) > 1]


def _list_boxes_around(target: Box, width: float, height: float, shift: float) -> Iterator[Box]:
    """Yield a box above, to the right of, to the left of and below a target."""
    x = target.middle - width / 2 + shift * (target.w + width) / 2
    y = target.level - height / 2 + shift * (target.h + height) / 2
    yield Box(x, target.y - height, width, height)
    yield Box(target.x + target.w, y, width, height)
    yield Box(target.x - width, y, width, height)
    yield Box(x, target.y + target.h, width, height)


def join_boxes(first: Box, second: Box) -> Segment:
    """Return a shortest line from one box to another, if possible from the middle of a side."""
    end = find_nearest(second, find_center(first))
    return find_nearest(first, end), end


def sample_line(start: Point, end: Point, bend: float = 0) -> list[Point]:
    """Return a point in each cell along a line, whose middle is `bend` px to one side.

    >>> sample_line((0, 0), (6, 0), bend=2)[::2]
    [(0.0, 0.0), (3.0, -2.0), (6.0, 0.0)]
    """
    length = max(math.dist(start, end), 1)
    count = math.ceil((length + 2 * abs(bend)) / CELL)
    dx = end[0] - start[0]
    dy = end[1] - start[1]
    points = []
    for number in range(count + 1):
        share = number / count
        # A parabola that is 0 at both ends and `bend` in the middle.
        offset = 4 * share * (1 - share) * bend / length
        points.append((start[0] + share * dx + offset * dy, start[1] + share * dy - offset * dx))
    return points
