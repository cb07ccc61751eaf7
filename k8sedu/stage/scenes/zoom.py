"""Find the area that shapes take up, and fit it onto the paper.

A scene keeps its coordinates and only names the area, in `Scene.viewport`. So the same scene fills
paper of any proportions, and a renderer can move smoothly from one area to the next.
"""

import math
from collections.abc import Iterable, Iterator, Sequence
from functools import lru_cache
from typing import NamedTuple

from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.motion import Countdown, Number, Ramp, Text
from k8sedu.stage.scenes.outlines import path_points
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import (
    Arc,
    Circle,
    Group,
    Icon,
    Label,
    Line,
    Path,
    Rect,
    Shape,
    Token,
)
from k8sedu.stage.scenes.text_metrics import widest

type Edges = tuple[float, float, float, float]
"""Left, top, right and bottom."""
MARGIN = 12
NEARLY_ALL = 0.95
"""A view that has this share of the paper widens to all of it, and not by a few px at a time."""
MAX_ZOOM_SCALE = 2.0
"""A lone shape is not enlarged further than this."""
LEFT_OF_ANCHOR = {"start": 0.0, "middle": 0.5, "end": 1.0}
"""The share of a text's width that is to the left of its x."""


class Zoom(NamedTuple):
    """A point p of a scene is drawn at (x, y) + scale × p."""

    x: float = 0
    y: float = 0
    scale: float = 1


NO_ZOOM = Zoom()


def zoom_of(scene: Scene) -> Zoom:
    """Return the zoom that centers a scene's viewport on its paper, as large as it fits.

    >>> zoom_of(Scene(shapes=(), width=400, height=200, viewport=Box(0, 0, 100, 100)))
    Zoom(x=100.0, y=0.0, scale=2.0)
    """
    if (area := scene.viewport) is None:
        return NO_ZOOM
    scale = min(scene.width / area.w, scene.height / area.h, MAX_ZOOM_SCALE)
    return Zoom(scene.width / 2 - scale * area.middle, scene.height / 2 - scale * area.level, scale)


def needed_height(scene: Scene, area: Box) -> float:
    """Return how much of a scene's height an area fills when it is enlarged."""
    return min(scene.height, math.ceil(area.h * min(scene.width / area.w, MAX_ZOOM_SCALE)))


def find_viewport(scenes: Sequence[Scene], earlier: Box | None = None) -> Box:
    """Return an area that contains all shapes of these scenes at all times, and the `earlier` one.

    >>> find_viewport([Scene(shapes=(Rect("a", 20, 20, 300, 30),), width=400)])
    Box(x=8, y=8, w=324, h=54)
    """
    paper = scenes[0]
    if earlier is not None and min(earlier.w / paper.width, earlier.h / paper.height) > NEARLY_ALL:
        return Box(0, 0, paper.width, paper.height)
    shapes = {id(shape): shape for scene in scenes for shape in scene.shapes}
    return surround(measure_shapes(shapes.values()), paper, earlier)


def surround(edges: Edges | None, paper: Scene, earlier: Box | None) -> Box:
    """Return the area of a paper that contains some edges with a margin, and the `earlier` one."""
    if edges is None:
        return earlier or Box(0, 0, paper.width, paper.height)
    left, top, right, bottom = edges
    areas = [(left - MARGIN, top - MARGIN, right + MARGIN, bottom + MARGIN)]
    if earlier is not None:
        areas.append((earlier.x, earlier.y, earlier.x + earlier.w, earlier.y + earlier.h))
    left, top, right, bottom = enclose(areas)
    x = round(max(left, 0))
    y = round(max(top, 0))
    width = round(min(right, paper.width)) - x
    height = round(min(bottom, paper.height)) - y
    return Box(x, y, max(width, MARGIN), max(height, MARGIN))


def is_inside(scene: Scene, area: Box) -> bool:
    """Return whether an area contains all that a scene draws on its paper, at all times."""
    for left, top, right, bottom in _iterate_edges(scene.shapes):
        fits_in_x = area.x <= max(left, 0) and min(right, scene.width) <= area.x + area.w
        fits_in_y = area.y <= max(top, 0) and min(bottom, scene.height) <= area.y + area.h
        if not (fits_in_x and fits_in_y):
            return False
    return True


def measure_shapes(shapes: Iterable[Shape]) -> Edges | None:
    """Return the edges around shapes at all times, or None if they draw nothing."""
    edges = list(_iterate_edges(shapes))
    if len(edges) == 1:
        return edges[0]
    return enclose(edges) if edges else None


def enclose(edges: Iterable[Edges]) -> Edges:
    """Return the edges around others."""
    lefts, tops, rights, bottoms = zip(*edges, strict=True)
    return min(lefts), min(tops), max(rights), max(bottoms)


def _iterate_edges(shapes: Iterable[Shape]) -> Iterator[Edges]:
    for shape in shapes:
        if isinstance(shape, Line):
            yield _translate_edges((0, 0, 0, 0), shape.x1, shape.y1)
            yield _translate_edges((0, 0, 0, 0), shape.x2, shape.y2)
        elif isinstance(shape, Rect):
            # A rectangle may shrink while it moves, so measure it at the start and at the end.
            endpoints = map(_start_and_end, (shape.x, shape.y, shape.w, shape.h))
            for x, y, w, h in zip(*endpoints, strict=True):
                yield x, y, x + w, y + h
        elif isinstance(shape, Label):
            edges = measure_text(shape.text, shape.size, shape.weight, shape.anchor)
            yield _translate_edges(edges, shape.x, shape.y)
        elif isinstance(shape, Group) and (child_edges := list(_iterate_edges(shape.shapes))):
            yield _translate_edges(enclose(child_edges), shape.x, shape.y)
        elif isinstance(shape, Path) and shape.d:
            yield _translate_edges(_measure_path(shape.d), shape.x, shape.y)
        elif isinstance(shape, Circle | Arc | Token | Icon):
            r = shape.size / 2 if isinstance(shape, Icon) else max(_start_and_end(shape.r))
            yield _translate_edges((-r, -r, r, r), shape.x, shape.y)


@lru_cache(maxsize=4096)
def measure_text(text: Text, size: float, weight: int, anchor: str) -> Edges:
    """Return the edges of a text around its anchor, in any language and at any time."""
    if isinstance(text, Countdown):
        # Leave room for three digits.
        text = text.at(text.due_us - 999 * text.unit_us)
    width = widest(text, size, weight=weight)
    left = -width * LEFT_OF_ANCHOR[anchor]
    return left, -size / 2, left + width, size / 2


@lru_cache(maxsize=1024)
def _measure_path(d: str) -> Edges:
    return enclose((x, y, x, y) for x, y in path_points(d))


def _translate_edges(edges: Edges, x: Number, y: Number) -> Edges:
    left, top, right, bottom = edges
    if not isinstance(x, Ramp) and not isinstance(y, Ramp):  # by far the most frequent case
        return left + x, top + y, right + x, bottom + y
    xs = _start_and_end(x)
    ys = _start_and_end(y)
    return left + min(xs), top + min(ys), right + max(xs), bottom + max(ys)


def _start_and_end(value: Number) -> tuple[float, float]:
    return (value.start, value.end) if isinstance(value, Ramp) else (value, value)
