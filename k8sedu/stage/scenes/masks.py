"""Hide some parts of a scene, or dim all but some.

The *owners* of a shape are the parts that it belongs to. It is drawn only if all of them are
visible. A shape without owners inherits those of its group.
"""

from collections.abc import Iterable, Iterator
from dataclasses import replace
from operator import is_

from k8sedu.stage.scenes.descriptions import mask_description
from k8sedu.stage.scenes.motion import Ramp
from k8sedu.stage.scenes.parts import CAPTION, TITLE, Parts, compile_pattern
from k8sedu.stage.scenes.scene import Scene, walk
from k8sedu.stage.scenes.shapes import Group, Label, Rect, Shape

DIMMED = 0.3
"""The opacity of what is not in focus."""


class Mask:
    """Shows only some parts. Frames share most of their shapes, and so do the results."""

    def __init__(self, parts: Parts, visible: frozenset[str]) -> None:
        """`visible` is a result of `Parts.choose`."""
        self.parts = parts
        self.visible = visible
        self._shows_all = parts.is_whole(visible)
        self._hidden_rows = {row for row, part in parts.details.items() if part not in visible}
        self._cache: dict[int, tuple[Shape, Shape | None]] = {}

    def apply(self, scene: Scene) -> Scene:
        """Return a scene without its hidden parts."""
        shapes = scene.shapes
        if not self._shows_all:
            shapes = tuple(filter(None, map(self._prune_cached, shapes)))
        if self.parts.headings and not self._shows_all:
            shapes = self._drop_empty_headings(shapes)
        visible_ids = {shape.id for shape in walk(shapes)} if scene.handles else set()
        handles = tuple(handle for handle in scene.handles if handle.shape in visible_ids)
        title = scene.title if TITLE in self.visible else ""
        caption = scene.caption if CAPTION in self.visible else ""
        return replace(
            scene,
            shapes=shapes,
            title=title,
            caption=caption,
            axis=scene.axis if self.parts.owners("axis") <= self.visible else None,
            handles=handles,
            description=mask_description(scene.description, self.visible),
        )

    def _drop_empty_headings(self, shapes: tuple[Shape, ...]) -> tuple[Shape, ...]:
        heading = compile_pattern(self.parts.headings)
        nonempty_parts = self.parts.find_drawn(
            tuple(shape for shape in shapes if not heading.match(shape.id))
        )
        return tuple(shape for shape in shapes if self.parts.owners(shape.id) <= nonempty_parts)

    def _prune_cached(self, shape: Shape) -> Shape | None:
        if id(shape) not in self._cache:
            # The entry keeps the shape alive, or another one could get its `id`.
            self._cache[id(shape)] = shape, self._prune_shape(shape, frozenset())
        _, pruned = self._cache[id(shape)]
        return pruned

    def _prune_shape(self, shape: Shape, group_owners: frozenset[str]) -> Shape | None:
        """Return a shape without its hidden contents, or None if nothing of it is visible."""
        owners = self.parts.owners(shape.id) or group_owners
        if shape.details and self._hidden_rows:
            rows = tuple(row for row in shape.details if row[0] not in self._hidden_rows)
            shape = replace(shape, details=rows)
        if not isinstance(shape, Group) or not shape.shapes:
            return shape if owners <= self.visible else None
        children = [self._prune_shape(child, owners) for child in shape.shapes]
        if all(map(is_, children, shape.shapes, strict=False)):
            return shape
        return replace(shape, shapes=tuple(filter(None, children))) if any(children) else None


def dim_around(scene: Scene, parts: Parts, names: frozenset[str], patterns: Iterable[str]) -> Scene:
    """Return a scene in which only these parts and patterns of ids keep their opacity."""
    # The curtain ("…/ahead") hides the future on a time axis. Dimmed, it would let that show.
    in_focus = compile_pattern("|".join(["[^/]+/ahead", *patterns]))

    def dim(shape: Shape, group_owners: frozenset[str]) -> Iterator[Shape]:
        owners = parts.owners(shape.id) or group_owners
        if in_focus.match(shape.id):
            yield shape
        elif isinstance(shape, Group):
            children = (new for child in shape.shapes for new in dim(child, owners))
            yield replace(shape, shapes=tuple(children))
        elif owners & names:
            yield shape
        else:
            yield from _dim_shape(shape)

    shapes = (new for shape in scene.shapes for new in dim(shape, frozenset()))
    return replace(scene, shapes=tuple(shapes))


def _dim_shape(shape: Shape) -> Iterator[Shape]:
    if isinstance(shape, Rect) and shape.fill not in {None, "paper"} and shape.opacity == 1:
        # A line behind the box would otherwise strike through its text.
        yield Rect(
            f"{shape.id}/ground",
            shape.x,
            shape.y,
            shape.w,
            shape.h,
            r=shape.r,
            fill="paper",
            layer=shape.layer,
        )
    if (shape.fill or "").startswith("on:"):
        shape = replace(shape, fill="ink")  # white letters would vanish on a pale ground
    if isinstance(shape, Label) and shape.halo not in {None, "paper"}:
        shape = replace(shape, halo=None)  # a faint colored outline only blurs the letters
    if isinstance(opacity := shape.opacity, Ramp):
        yield replace(
            shape, opacity=opacity._replace(start=opacity.start * DIMMED, end=opacity.end * DIMMED)
        )
    else:
        yield replace(shape, opacity=opacity * DIMMED)
