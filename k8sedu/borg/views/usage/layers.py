"""The layers of a machine's row, in a film that has both pictures of a cell.

Within a layer, a browser has one order of ids for the whole film. The two pictures share ids, so
that a task glides from one to the other, but they draw them in different orders. So whatever
overlaps needs a layer of its own.
"""

import re
from collections.abc import Iterable
from dataclasses import replace
from functools import lru_cache
from typing import Any

from k8sedu.stage.scenes.forms import Form
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Group, Label, Rect, Shape
from k8sedu.workload.views.decision.board import Board
from k8sedu.workload.views.decision.scene import draw_cell

TRACK, CORES, BLOCKS, MARKS, TEXTS = range(-2, 3)
"""From the bottom up."""


def lift_labels(shapes: Iterable[Shape]) -> list[Shape]:
    """Return the shapes with the labels on top, so that no block or outline covers them."""
    return [replace(shape, layer=TEXTS) if isinstance(shape, Label) else shape for shape in shapes]


def draw_layered_cell(board: Board, form: Form, **options: Any) -> Scene:
    """Return the picture of a decision, with layers in its rows."""
    scene = draw_cell(board, form, **options)
    shapes = (
        _layer_row(shape) if isinstance(shape, Group) and shape.id.startswith("machine/") else shape
        for shape in scene.shapes
    )
    return replace(scene, shapes=tuple(shapes))


@lru_cache(maxsize=1024)  # the encoder skips a row that is the same object as before
def _layer_row(row: Group) -> Group:
    shapes = (replace(shape, layer=_choose_layer(shape, row.id)) for shape in row.shapes)
    return replace(row, shapes=tuple(shapes))


def _choose_layer(shape: Shape, row_id: str) -> int:
    name = shape.id.removeprefix(f"{row_id}/")
    if isinstance(shape, Label):
        return TEXTS
    if re.fullmatch("[^/]+/cores", name):
        return CORES
    if not isinstance(shape, Rect) or name.startswith("request/"):
        return MARKS
    return BLOCKS if "/" in name else TRACK
