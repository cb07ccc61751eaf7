"""Where the label of a mark on a lease's lane can go."""

from collections.abc import Sequence

from k8sedu.language import Words
from k8sedu.stage.layout.notes import SHARE_LEFT_OF_ANCHOR, Notes, Spot
from k8sedu.stage.layout.signs import Point
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.text_metrics import widest

ABOVE = tuple(
    spot._replace(y=-rise)
    for rise in (14, 9, 28, 42)
    for spot in (
        Spot(4, 0),
        Spot(-4, 0, "end"),
        Spot(0, 0, "middle"),
        Spot(16, 0),
        Spot(-40, 0, "end"),
    )
)
"""The places of a label, relative to a mark at a TTL of zero."""
AROUND = (
    Spot(12, 0),
    Spot(8, -14),
    Spot(24, 0),
    Spot(40, 2),
    Spot(-8, -14, "end"),
    Spot(0, -15, "middle"),
    Spot(8, -24),
    Spot(-8, -24, "end"),
    Spot(-12, 0, "end"),
    Spot(10, 22),
    Spot(10, 38),
    Spot(-10, 38, "end"),
    Spot(10, 54),
)
"""The places of a label, relative to any other mark."""
BEFORE_EXPIRY = (
    *(Spot(-4, -rise, "end") for rise in range(14, 141, 7)),
    *(Spot(-distance, -9, "end") for distance in range(16, 81, 8)),
)
"""The preferred places for an expiry's label: to the left, because the playhead stops just after
the dot. A steep countdown leaves room only high above the dot, or under its own line."""
STACKED_ABOVE = tuple(Spot(4, -rise) for rise in range(14, 99, 14))
"""The preferred places for the labels of requests, which crowd around an expiry."""


def spans_any(text: str | Words, spot: Spot, xs: Sequence[float]) -> bool:
    """Return whether a label would cover one of these x coordinates."""
    width = widest(text)
    left = spot.x - width * SHARE_LEFT_OF_ANCHOR[spot.anchor]
    return any(left < x < left + width for x in xs)


class LaneNotes(Notes):
    """Labels that no line crosses."""

    def __init__(self, area: Box) -> None:
        super().__init__(area)
        self.lines: list[tuple[Point, Point]] = []

    def is_free(self, box: Box) -> bool:
        """Return whether a box touches no label and no line."""
        return super().is_free(box) and not any(_crosses_box(*line, box) for line in self.lines)


def _crosses_box(start: Point, end: Point, box: Box) -> bool:
    """Return whether a line that runs to the right or straight up or down touches a box."""
    start_x, start_y = start
    end_x, end_y = end
    margin_x = 2
    margin_y = 1
    left = max(start_x, box.x - margin_x)
    right = min(end_x, box.x + box.w + margin_x)
    if left > right:
        return False
    heights = [start_y, end_y]
    if end_x > start_x:
        slope = (end_y - start_y) / (end_x - start_x)
        heights = [start_y + slope * (x - start_x) for x in (left, right)]
    return min(heights) <= box.y + box.h + margin_y and max(heights) >= box.y - margin_y
