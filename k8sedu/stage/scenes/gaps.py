"""Close the empty strips that hidden parts leave between the rows of a picture.

Everything below a strip moves up, and a backdrop that reaches across it, such as the playhead,
gets shorter. Nothing moves sideways, so a time axis stays as it is.
"""

from collections.abc import Iterable, Sequence
from dataclasses import replace
from typing import Any, NamedTuple

from k8sedu.stage.scenes.motion import Number, Ramp, number_at
from k8sedu.stage.scenes.outlines import rectangle_path
from k8sedu.stage.scenes.parts import Parts, compile_pattern
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Group, Line, Path, Rect, Shape
from k8sedu.stage.scenes.zoom import Edges, enclose, measure_shapes

MIN_STRIP_HEIGHT = 40
"""A thinner strip is part of the layout, and stays."""
PADDING = 12
"""What remains of a strip beside each of its neighbors."""


class Extent(NamedTuple):
    """The room that a shape takes, at all times."""

    edges: Edges | None
    rows: tuple[tuple[float, float], ...]
    """The top and the bottom of everything in it, except backdrops."""


class Extents:
    """Measures each shape once, since frames share most of them."""

    def __init__(self, parts: Parts) -> None:
        """The parts say which shapes are backdrops."""
        self._backdrop = compile_pattern(f"axis/(ahead|playhead)|{parts.backdrops}")
        self._cache: dict[int, tuple[Shape, Extent]] = {}

    def measure(self, shape: Shape) -> Extent:
        """Return the extent of a shape, in the coordinates of its group."""
        entry = self._cache.get(id(shape))
        if entry is None:
            # The entry keeps the shape alive, or another one could get its `id`.
            entry = self._cache[id(shape)] = shape, self._measure_new(shape)
        _, extent = entry
        return extent

    def measure_all(self, shapes: Iterable[Shape], x: float = 0, y: float = 0) -> Extent:
        """Return the extent of the shapes of a group that stands at (x, y)."""
        extents = list(map(self.measure, shapes))
        edges = [extent.edges for extent in extents if extent.edges]
        if not edges:
            return Extent(None, ())
        left, top, right, bottom = enclose(edges)
        rows = {(y + upper, y + lower) for extent in extents for upper, lower in extent.rows}
        return Extent((x + left, y + top, x + right, y + bottom), tuple(rows))

    def _measure_new(self, shape: Shape) -> Extent:
        if (
            isinstance(shape, Group)
            and not isinstance(shape.x, Ramp)
            and not isinstance(shape.y, Ramp)
        ):
            return self.measure_all(shape.shapes, shape.x, shape.y)
        edges = measure_shapes([shape])
        if edges is None or self._backdrop.match(shape.id):
            return Extent(edges, ())
        _, top, _, bottom = edges
        return Extent(edges, ((top, bottom),))


class Gaps:
    """The strips that are empty in all of some scenes.

    Attributes:
        edges: those around all shapes once the strips are closed, or None without shapes.

    >>> scene = Scene(shapes=(Rect("a", 0, 0, 90, 20), Rect("b", 0, 300, 90, 20)))
    >>> Gaps([scene], Extents(Parts())).close(scene).find("b").y
    44
    """

    def __init__(self, scenes: Sequence[Scene], extents: Extents) -> None:
        """Measure the scenes, which have lost their hidden parts."""
        self._extents = extents
        self._moved_shapes: dict[int, Shape] = {}
        self._strips: list[tuple[int, int]] = []
        shapes = {id(shape): shape for scene in scenes for shape in scene.shapes}
        self.edges, rows = extents.measure_all(shapes.values())
        if self.edges is None:
            return
        left, top, right, bottom = self.edges
        # Go down the rows. An empty row at the very bottom ends the last strip.
        filled_to_y = top
        for upper, lower in [*sorted(rows), (bottom, bottom)]:
            if upper - filled_to_y > MIN_STRIP_HEIGHT:
                self._strips.append((round(filled_to_y + PADDING), round(upper - PADDING)))
            filled_to_y = max(filled_to_y, lower)
        self.edges = left, top, right, self._shift_up(bottom)

    def close(self, scene: Scene) -> Scene:
        """Return one of the scenes without the strips."""
        if not self._strips:
            return scene
        for shape in scene.shapes:
            if id(shape) not in self._moved_shapes:
                self._moved_shapes[id(shape)] = self._move_shape(shape, 0)
        axis = scene.axis
        if axis is not None:
            axis = axis._replace(top=self._shift_up(axis.top), bottom=self._shift_up(axis.bottom))
        shapes = tuple(self._moved_shapes[id(shape)] for shape in scene.shapes)
        return replace(scene, shapes=shapes, axis=axis)

    def _measure_rise(self, y: float) -> float:
        """Return how far a point moves up: the total height of the strips above it."""
        return sum(min(y, bottom) - top for top, bottom in self._strips if top < y)

    def _shift_up(self, y: float) -> float:
        return y - self._measure_rise(y)

    def _move_shape(self, shape: Shape, origin: float) -> Shape:
        """`origin` is the y of the group around the shape, which itself stays in place."""
        edges = self._extents.measure(shape).edges
        if edges is None:
            return shape
        left, top, right, bottom = edges
        first_strip_top, _ = self._strips[0]
        if origin + bottom <= first_strip_top:
            return shape
        if isinstance(shape, Line):
            y1 = _decrease_by(shape.y1, self._measure_rise(origin + number_at(shape.y1, 0)))
            y2 = _decrease_by(shape.y2, self._measure_rise(origin + number_at(shape.y2, 0)))
            return replace(shape, y1=y1, y2=y2)
        rise = self._measure_rise(origin + top)
        lost_height = self._measure_rise(origin + bottom) - rise
        if lost_height and isinstance(shape, Group):
            y = origin + number_at(shape.y, 0)
            return replace(shape, shapes=tuple(self._move_shape(part, y) for part in shape.shapes))
        if lost_height and isinstance(shape, Rect):
            shape = replace(shape, h=_decrease_by(shape.h, lost_height))
        elif lost_height and isinstance(shape, Path):
            # Only a backdrop can reach across a strip, and backdrops are rectangular.
            outline = rectangle_path(
                round(right - left, 2), round(bottom - top - lost_height, 2), 0
            )
            shape = replace(shape, d=outline)
        shape_with_y: Any = shape  # every shape except a line has a y
        return replace(shape_with_y, y=_decrease_by(shape_with_y.y, rise)) if rise else shape


def _decrease_by(value: Number, amount: float) -> Number:
    if isinstance(value, Ramp):
        return value._replace(start=value.start - amount, end=value.end - amount)
    return value - amount
