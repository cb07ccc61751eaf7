"""Small parts that mean the same in every drawing: a numbered step, a pill (a text in a round box),
and a thread (a thick arrow with round corners).
"""

import math
from collections.abc import Sequence
from itertools import pairwise
from typing import Any

from k8sedu.language import Words
from k8sedu.stage.layout.text_styles import body_text
from k8sedu.stage.scenes.outlines import format_svg_number
from k8sedu.stage.scenes.shapes import Circle, Group, Label, Path, Rect, Shape
from k8sedu.stage.scenes.text_metrics import widest

type Point = tuple[float, float]
BEND = 12.0
"""The radius of a thread's corners."""


def draw_step_number(
    name: str, center: Point, number: int, text: str | Words = "", *, weight: int = 400
) -> Group:
    """Draw the number of a step in a dark circle, centered at `center`, with a text to its right.

    >>> [shape.id for shape in draw_step_number("find", (10, 10), 1, "find the key").shapes]
    ['find/disc', 'find/number', 'find/text']
    """
    parts: list[Shape] = [
        Circle(f"{name}/disc", 0, 0, 10, fill="ink"),
        Label(f"{name}/number", 0, 0, str(number), weight=700, fill="card"),
    ]
    if text:
        parts.append(body_text(f"{name}/text", 16, 0, text, weight=weight))
    return Group(name, *center, tuple(parts))


def pill_width(text: str | Words) -> float:
    """Return the width of the pill with this text."""
    return widest(text, weight=600) + 22


def pill(name: str, at: Point, text: str | Words, *, role: str = "orange", **more: Any) -> Group:
    """Draw a text in a round box, centered at `at`. Orange is what acts now. `more` has fields of
    `Group`.
    """
    width = pill_width(text)
    box = Rect(f"{name}/box", -width / 2, -13, width, 26, r=13, fill=role)
    label = Label(f"{name}/text", 0, 0, text, weight=600, fill=f"on:{role}")
    return Group(name, *at, (box, label), **more)


def thread(
    name: str,
    points: Sequence[Point],
    *,
    role: str = "orange",
    width: float = 3.5,
    is_arrow: bool = True,
    dashed: bool = False,
    **more: Any,
) -> Group:
    """Draw a line through points, with round corners and a filled arrowhead at its end. `more` has
    fields of `Group`.

    >>> thread("read", [(0, 0), (0, 40), (60, 40)], is_arrow=False).shapes[0].d
    'M0,0L0,28Q0,40 12,40L60,40'
    """
    route = [points[0], *(after for before, after in pairwise(points) if after != before)]
    head: list[Shape] = []
    if is_arrow and len(route) > 1:
        size = 4 + 1.8 * width
        head.append(arrowhead(f"{name}/head", route[-2], route[-1], size=size, role=role))
        # The round end of a thick line would blunt the tip.
        route[-1] = _move_toward(
            route[-1], route[-2], min(0.8 * size, math.dist(route[-1], route[-2]))
        )
    line = Path(f"{name}/line", _write_rounded_path(route), stroke=role, width=width, dashed=dashed)
    return Group(name, 0, 0, (line, *head), **more)


def arrowhead(name: str, origin: Point, tip: Point, *, size: float, role: str) -> Path:
    """Draw the filled head of an arrow that comes from `origin`."""
    x, y = tip
    angle = math.atan2(y - origin[1], x - origin[0])
    spread = 0.45  # radians between the shaft and each side
    left = x - size * math.cos(angle + spread), y - size * math.sin(angle + spread)
    right = x - size * math.cos(angle - spread), y - size * math.sin(angle - spread)
    return Path(
        name, f"M{_format_point(tip)}L{_format_point(left)}L{_format_point(right)}Z", fill=role
    )


def _write_rounded_path(route: Sequence[Point]) -> str:
    """Return an SVG path in which each corner is the control point of a short quadratic curve."""
    parts = [f"M{_format_point(route[0])}"]
    for before, corner, after in zip(route, route[1:], route[2:], strict=False):
        radius = min(BEND, math.dist(before, corner) / 2, math.dist(corner, after) / 2)
        parts.append(f"L{_format_point(_move_toward(corner, before, radius))}")
        parts.append(
            f"Q{_format_point(corner)} {_format_point(_move_toward(corner, after, radius))}"
        )
    return "".join([*parts, f"L{_format_point(route[-1])}"])


def _move_toward(start: Point, goal: Point, distance: float) -> Point:
    share = distance / (math.dist(start, goal) or 1.0)
    return start[0] + (goal[0] - start[0]) * share, start[1] + (goal[1] - start[1]) * share


def _format_point(point: Point) -> str:
    return f"{format_svg_number(point[0])},{format_svg_number(point[1])}"
