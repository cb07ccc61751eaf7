"""Find the route of an arrow between two things in a finished picture.

Try a straight line and then ever stronger curves, and take the one with the lowest price (see
`room`). Between the rows of a crowded table, take a *detour* instead: sideways out of one row, up
or down, and back into the other. `Box.middle` and `Box.level` are the x and y of a center.
"""

import math
from collections.abc import Iterator
from itertools import takewhile
from typing import NamedTuple

from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.footprints import Point, Segment, find_center, grow, holds
from k8sedu.stage.walkthroughs.room import Room, sample_line

END_GAP = 3.5
BENDS = (0, 16, -16, 34, -34, 60, -60, 90, -90, 130, -130)
"""How far the middle of a curve is from the straight line, in px."""
PRICE_OF_BEND = 0.5
FEWEST_POINTS = 7
"""An arrow between neighbors bends until it is long enough to be seen."""
LANE = 11
"""How far each of two opposite arrows keeps to its own side."""
TALLEST_CELL = 32
"""A taller target is not taken for a cell of a table."""
DETOURS = (40, -40, 60, -60, 90, -90, 130, -130, 180, -180)
"""How far to the side of its target the vertical part of a detour is tried, in px."""


class Anchor(NamedTuple):
    """Where the target of a note is in one form."""

    box: Box
    is_round: bool = False
    is_moment: bool = False

    def touches(self, point: Point) -> bool:
        """Return whether a point lies on the target."""
        if self.is_round:
            return math.dist(point, find_center(self.box)) <= self.box.w / 2
        return holds(self.box, Box(*point, 0, 0))


class Route(NamedTuple):
    """A possible route of an arrow."""

    price: float
    points: list[Point]
    is_detour: bool = False
    """Whether it joins two rows of a table from the side, and so may not reach its targets."""


def find_route(room: Room, start: Anchor, end: Anchor, *, has_opposite: bool) -> Route | None:
    """Return the cheapest route, or None if the ends overlap."""
    centers = find_center(start.box), find_center(end.box)
    if has_opposite:
        centers = _shift_center_left(start.box, centers), _shift_center_left(end.box, centers)
    # Two wide rows that touch have room for an arrow only at their side.
    sides = (start.box.x + start.box.w, start.box.level), (end.box.x + end.box.w, end.box.level)
    routes = _list_curves(room, start, end, centers) or _list_curves(room, start, end, sides)
    best = min(routes, default=None)
    if best and _are_in_different_rows(start, end) and _is_crowded(room, sample_line(*centers)):
        return min(_list_detours(room, start.box, end.box), default=best)
    return best


def _shift_center_left(box: Box, line: Segment) -> Point:
    """Return a box's center, shifted to the left of a line so that opposite arrows stay apart."""
    (x1, y1), (x2, y2) = line
    share = min(LANE, box.w / 2, box.h / 2) / max(math.dist(*line), 1)
    return box.middle + share * (y2 - y1), box.level - share * (x2 - x1)


def _list_curves(room: Room, start: Anchor, end: Anchor, ends: Segment) -> list[Route]:
    tail = start._replace(box=grow(start.box, END_GAP))
    tip = end._replace(box=grow(end.box, END_GAP))
    routes: list[Route] = []
    for bend in BENDS:
        price = abs(bend) * PRICE_OF_BEND
        # On a time axis, a curve would seem to go back in time.
        if routes and (min(routes).price <= price or _is_message(start, end)):
            break
        curve = sample_line(*ends, bend)
        points = [point for point in curve if not tail.touches(point) and not tip.touches(point)]
        if len(points) >= FEWEST_POINTS and room.cut_line(points):
            price += room.price_line(points) + room.price_trespass(points, (start.box, end.box))
            price += room.price_view(Box(*points[len(points) // 2], 0, 0))
            routes.append(Route(price, points))
    return routes


def _is_message(start: Anchor, end: Anchor) -> bool:
    """Return whether an arrow joins moments in two rows of a timeline, as a message does."""
    return start.is_moment and end.is_moment and start.box.y != end.box.y


def _are_in_different_rows(start: Anchor, end: Anchor) -> bool:
    if not all(0 < anchor.box.h <= TALLEST_CELL for anchor in (start, end)):
        return False
    return abs(start.box.level - end.box.level) > abs(start.box.middle - end.box.middle)


def _is_crowded(room: Room, points: list[Point]) -> bool:
    return sum(map(room.is_free, points)) < len(points) / 4


def _list_detours(room: Room, start: Box, end: Box) -> Iterator[Route]:
    for distance in DETOURS:
        x = end.middle + distance
        # Each leg runs from the vertical part toward its target, until it meets anything drawn.
        start_leg, end_leg = (
            list(takewhile(room.is_free, sample_line((x, box.level), find_center(box))))
            for box in (start, end)
        )
        if min(len(start_leg), len(end_leg)) >= FEWEST_POINTS:
            points = [*reversed(start_leg), *sample_line(start_leg[0], end_leg[0]), *end_leg]
            price = (
                abs(distance) + room.price_line(points) + room.price_view(Box(*start_leg[0], 0, 0))
            )
            yield Route(price, points, is_detour=True)
