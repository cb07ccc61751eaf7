"""Where the shapes of a scene are at one instant, with room for their texts in both languages."""

import math
from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from functools import lru_cache
from itertools import chain, pairwise
from operator import is_
from typing import NamedTuple

from k8sedu.language import Words, as_bilingual
from k8sedu.stage.scenes.axis import CURTAIN
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.motion import Countdown, number_at
from k8sedu.stage.scenes.outlines import path_points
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
from k8sedu.stage.scenes.zoom import LEFT_OF_ANCHOR, measure_text

type Point = tuple[float, float]
type Segment = tuple[Point, Point]


class Footprint(NamedTuple):
    """A visible shape other than a group, in the coordinates of the stage."""

    shape: Shape
    box: Box
    text: Words | None = None
    segments: tuple[Segment, ...] = ()
    """The course of a line or a path. A curve counts as straight."""


def list_footprints(shapes: tuple[Shape, ...], time_us: int) -> list[Footprint]:
    """Return what can be seen of shapes: neither a time axis's curtain, nor what it covers.

    The curtain is the rectangle that hides the time ahead of the playhead. Its id ends in "/ahead",
    and it covers the layers below `CURTAIN`.

    >>> group = Group("a", 100, 0, (Rect("b", 1, 2, 3, 4), Rect("c", 0, 0, 9, 9, opacity=0)))
    >>> [footprint.box for footprint in list_footprints((group,), 0)]
    [Box(x=101, y=2, w=3, h=4)]
    """
    layered = [
        (shape.layer, footprint)
        for shape in shapes
        for footprint in _locate_shape(shape, time_us, 0, 0)
    ]
    curtains = [footprint.box for _, footprint in layered if footprint.shape.id.endswith("/ahead")]
    return [
        footprint
        for layer, footprint in layered
        if not footprint.shape.id.endswith("/ahead")
        and (layer >= CURTAIN or not any(holds(curtain, footprint.box) for curtain in curtains))
    ]


def find_labels_across(
    shapes: tuple[Shape, ...], time_us: int, span: tuple[float, float], origin: Point = (0, 0)
) -> Iterator[Footprint]:
    """Yield the labels that reach into a span of x, at a fraction of the cost of all footprints."""
    x, y = origin
    for shape in shapes:
        if type(shape) is Group and number_at(shape.opacity, time_us):
            corner = x + number_at(shape.x, time_us), y + number_at(shape.y, time_us)
            yield from find_labels_across(shape.shapes, time_us, span, corner)
        elif type(shape) is Label:
            left, _, right, _ = measure_text(shape.text, shape.size, shape.weight, shape.anchor)
            anchor = x + number_at(shape.x, time_us)
            if anchor + left < span[1] and span[0] < anchor + right:
                yield from _locate_shape(shape, time_us, x, y)


def read_text(shape: Shape, time_us: int) -> Words | None:
    """Return what is written on a label or a message."""
    if not isinstance(shape, Label | Token) or not shape.text:
        return None
    return shape.text.at(time_us) if isinstance(shape.text, Countdown) else as_bilingual(shape.text)


def _locate_shape(shape: Shape, time_us: int, x: float, y: float) -> Iterator[Footprint]:
    if not number_at(shape.opacity, time_us):
        return
    if isinstance(shape, Line):
        start = x + number_at(shape.x1, time_us), y + number_at(shape.y1, time_us)
        end = x + number_at(shape.x2, time_us), y + number_at(shape.y2, time_us)
        yield Footprint(shape, _enclose_points((start, end)), segments=((start, end),))
        return
    assert isinstance(shape, Group | Label | Rect | Path | Icon | Circle | Arc | Token), shape
    x += number_at(shape.x, time_us)
    y += number_at(shape.y, time_us)
    text = read_text(shape, time_us)
    if isinstance(shape, Group):
        for child in shape.shapes:
            yield from _locate_shape(child, time_us, x, y)
    elif isinstance(shape, Label):
        width = widest(text or "", shape.size, weight=shape.weight)
        left = x - width * LEFT_OF_ANCHOR[shape.anchor]
        yield Footprint(shape, Box(left, y - shape.size / 2, width, shape.size), text)
    elif isinstance(shape, Rect):
        yield Footprint(shape, Box(x, y, number_at(shape.w, time_us), number_at(shape.h, time_us)))
    elif isinstance(shape, Path):
        if geometry := _measure_path(shape.d, x, y):
            box, segments = geometry
            yield Footprint(shape, box, segments=segments)
    else:
        radius = shape.size / 2 if isinstance(shape, Icon) else number_at(shape.r, time_us)
        yield Footprint(shape, grow(Box(x, y, 0, 0), radius), text)


def _split_path(outline: str, x: float, y: float) -> Iterator[Segment]:
    for stroke in outline.split("M"):
        yield from pairwise((x + dx, y + dy) for dx, dy in path_points(f"M{stroke}"))


@lru_cache(maxsize=1024)
def _measure_path(outline: str, x: float, y: float) -> tuple[Box, tuple[Segment, ...]] | None:
    """Return a path's box and segments. Cached: frames share paths, which are slow to parse."""
    segments = tuple(_split_path(outline, x, y))
    return (_enclose_points(chain(*segments)), segments) if segments else None


def _enclose_points(points: Iterable[Point]) -> Box:
    xs, ys = zip(*points, strict=True)
    return Box(min(xs), min(ys), max(xs) - min(xs), max(ys) - min(ys))


def rewrite_shapes(
    shapes: tuple[Shape, ...], rewrite: Callable[[Shape], Shape | None]
) -> tuple[Shape, ...]:
    """Replace or remove shapes at any depth. A group that does not change stays the same object,
    and an empty one is removed.
    """
    new_shapes = []
    for shape in filter(None, map(rewrite, shapes)):
        if not isinstance(shape, Group):
            new_shapes.append(shape)
        elif children := rewrite_shapes(shape.shapes, rewrite):
            new_shapes.append(
                shape if children is shape.shapes else replace(shape, shapes=children)
            )
    is_same = len(new_shapes) == len(shapes) and all(map(is_, new_shapes, shapes, strict=False))
    return shapes if is_same else tuple(new_shapes)


def enclose(boxes: Iterable[Box]) -> Box:
    """Return the smallest box around some boxes."""
    edges = ((box.x, box.y, box.x + box.w, box.y + box.h) for box in boxes)
    lefts, tops, rights, bottoms = zip(*edges, strict=True)
    return Box(min(lefts), min(tops), max(rights) - min(lefts), max(bottoms) - min(tops))


def grow(box: Box, margin: float) -> Box:
    """Return a box with a margin on every side."""
    return Box(box.x - margin, box.y - margin, box.w + 2 * margin, box.h + 2 * margin)


def holds(outer: Box, inner: Box) -> bool:
    """Return whether one box contains another."""
    fits_in_x = outer.x <= inner.x and inner.x + inner.w <= outer.x + outer.w
    return fits_in_x and outer.y <= inner.y and inner.y + inner.h <= outer.y + outer.h


def overlap(first: Box, second: Box) -> bool:
    """Return whether two boxes share more than an edge."""
    overlaps_in_x = first.x < second.x + second.w and second.x < first.x + first.w
    return overlaps_in_x and first.y < second.y + second.h and second.y < first.y + first.h


def find_center(box: Box) -> Point:
    """Return the center of a box."""
    return box.middle, box.level


def find_nearest(box: Box, point: Point) -> Point:
    """Return the point of a box that is nearest to another point."""
    x, y = point
    return min(max(x, box.x), box.x + box.w), min(max(y, box.y), box.y + box.h)


def measure_gap(first: Box, second: Box) -> float:
    """Return the distance between two boxes."""
    point = find_nearest(first, find_center(second))
    return math.dist(point, find_nearest(second, point))


def list_sides(box: Box) -> list[Segment]:
    """Return the outline of a box."""
    right = box.x + box.w
    bottom = box.y + box.h
    corners = [(box.x, box.y), (right, box.y), (right, bottom), (box.x, bottom)]
    return list(pairwise([*corners, corners[0]]))
