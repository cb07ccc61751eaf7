"""The sheet on which the three parts of the two trees are drawn, with the thread that joins them.

The thread is the orange line that traces a request. It is placed first, with the nodes. Labels then
go where there is room, so the thread never runs through one, wherever its key and its record are.
"""

from collections.abc import Sequence
from functools import lru_cache
from itertools import pairwise
from typing import Any

from k8sedu.etcd.views.trees.layout import Areas
from k8sedu.language import Words
from k8sedu.stage.layout.notes import SHARE_LEFT_OF_ANCHOR, Notes, Spot
from k8sedu.stage.layout.signs import Point, draw_step_number, thread
from k8sedu.stage.layout.text_styles import body_text
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.shapes import Icon, Label, Path, Shape
from k8sedu.stage.scenes.text_metrics import widest

# The layers, from the bottom up.
LINKS = 1
NODES = 2
THREAD = 3
MARKS = 4

THICK = 4.0
APART = 8.0
SIDE_MARGIN = 4
# How far labels stay from a line.
CLEARANCE_X = 4
CLEARANCE_Y = 2
LINK_END_LENGTH = 3
"""How much of each end of a link does not keep labels away."""
BADGE_RADIUS = 10
"""A badge is the number or the icon before the text of a sign."""
BADGE_PITCH = 24
ICON_TO_TEXT = 14


class Sheet:
    """The shapes of one part of the picture, and the room that they take."""

    def __init__(self, areas: Areas, area: Box) -> None:
        """Begin with nothing in an area."""
        self.areas = areas
        self.shapes: list[Shape] = []
        self.notes = Notes(Box(area.x + SIDE_MARGIN, area.y, area.w - 2 * SIDE_MARGIN, area.h))

    def thread(self, name: str, points: Sequence[Point], *, is_arrow: bool = True) -> None:
        """Draw a piece of the thread with right angles."""
        self.shapes.append(_draw_thread(name, tuple(points), is_arrow=is_arrow))
        self.keep_clear_of(points)

    def keep_clear_of(self, points: Sequence[Point]) -> None:
        """Keep labels away from a line through points."""
        for (x1, y1), (x2, y2) in pairwise(points):
            width = abs(x2 - x1) + 2 * CLEARANCE_X
            height = abs(y2 - y1) + 2 * CLEARANCE_Y
            box = Box(min(x1, x2) - CLEARANCE_X, min(y1, y2) - CLEARANCE_Y, width, height)
            self.notes.keep_clear(box)

    def link(self, name: str, start: Point, end: Point, role: str, *, dashed: bool = False) -> None:
        """Draw a link from a node down to its child. An orange link is part of the thread."""
        self.shapes.append(_draw_link(name, start, end, role, dashed=dashed))
        x1, y1 = start
        x2, y2 = end
        self.keep_clear_of([(x1, y1 + LINK_END_LENGTH), (x2, y2 - LINK_END_LENGTH)])

    def write(
        self, name: str, wordings: Sequence[str | Words], spots: Sequence[Spot], **style: Any
    ) -> Label | None:
        """Write the first wording that has room at one of the spots."""
        label = self.notes.write(name, wordings, spots, layer=MARKS, **style)
        if label:
            self.shapes.append(label)
        return label

    def keep_apart(self, label: Label) -> None:
        """Keep later labels so far from one on their line that they do not read as one phrase."""
        assert isinstance(label.x, float | int)
        assert isinstance(label.y, float | int)
        assert isinstance(label.text, str | Words)
        width = widest(label.text)
        left = label.x - width * SHARE_LEFT_OF_ANCHOR[label.anchor]
        self.notes.keep_clear(Box(left - APART, label.y - 1, width + 2 * APART, 2))

    def sign(
        self,
        name: str,
        wordings: Sequence[str | Words],
        spots: Sequence[Spot],
        *,
        number: int = 0,
        icon: str = "",
    ) -> None:
        """Write a text after the number of a step, the icon "check" or "cross", or both."""
        badges = len([badge for badge in (number, icon) if badge])
        # If no wording has room, the badges are drawn alone.
        for text in (*wordings, ""):
            width = widest(text) + BADGE_PITCH * badges + 2
            for spot in spots:
                left = spot.x - width if spot.anchor == "end" else spot.x
                box = Box(left, spot.y - BADGE_RADIUS, width, 2 * BADGE_RADIUS)
                if self.notes.is_free(box):
                    self.notes.keep_clear(box)
                    center = box.x + BADGE_RADIUS, spot.y
                    self.shapes += _draw_sign(name, text, center, number, icon)
                    return


@lru_cache(maxsize=256)
def _draw_sign(
    name: str, text: str | Words, center: Point, number: int, icon: str
) -> tuple[Shape, ...]:
    if not icon:
        return (draw_step_number(name, center, number, text),)
    parts: list[Shape] = [draw_step_number(name, center, number)] if number else []
    x, y = center
    x += BADGE_PITCH * len(parts)
    role = "green" if icon == "check" else "vermillion"
    parts.append(Icon(f"{name}/icon", x, y, icon, size=15, fill=role, layer=MARKS))
    if text:
        ink = f"text:{role}"
        parts.append(body_text(f"{name}/text", x + ICON_TO_TEXT, y, text, fill=ink, layer=MARKS))
    return tuple(parts)


@lru_cache(maxsize=256)
def _draw_thread(name: str, points: tuple[Point, ...], *, is_arrow: bool) -> Shape:
    return thread(name, points, width=THICK, is_arrow=is_arrow, layer=THREAD)


@lru_cache(maxsize=1024)
def _draw_link(name: str, start: Point, end: Point, role: str, *, dashed: bool) -> Path:
    x, y = start
    end_x, end_y = end
    dx = end_x - x
    dy = end_y - y
    # An S-shaped curve that is vertical at both ends.
    controls = f"0,{0.75 * dy:.1f} {dx:.1f},{0.25 * dy:.1f}"
    curve = f"M0,0C{controls} {dx:.1f},{dy:.1f}"
    is_thread = role == "orange"
    width = THICK if is_thread else 1.3
    layer = THREAD if is_thread else LINKS
    return Path(name, curve, x=x, y=y, stroke=role, width=width, dashed=dashed, layer=layer)
