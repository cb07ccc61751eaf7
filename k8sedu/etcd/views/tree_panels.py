"""The two trees on a telephone. The cells of each level are set like words in a paragraph: they get
narrower, and continue in the next row. The card and the revisions are below the trees.

Left out: the arrows between pages, and the links to nodes and pages after the first row of a level.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import groupby

from k8sedu.etcd.views.revision_strip import LEFT, TOP
from k8sedu.etcd.views.tree_layout import LETTERS, Layout
from k8sedu.etcd.views.tree_layout import Box as Node
from k8sedu.stage.box import Box
from k8sedu.stage.panels import LETTERS_ACROSS, Panel, left_out, moved, pinned
from k8sedu.stage.shapes import Rect, Shape

NARROW = LETTERS * LETTERS_ACROSS
EDGE, GAP, CELL_MIN = 8.0, 16.0, 52.0
ROOM = NARROW - 2 * EDGE
MOST = int(ROOM // CELL_MIN)
"""The maximum number of cells in a row."""
CARD = ("lives", "txn")


class Column:
    """Places the parts of a picture from top to bottom."""

    def __init__(self) -> None:
        """Begin at the top."""
        self.y = 0.0
        self.panels: list[Panel] = []

    def part(self, source: Box, *ids: str, x: float = 0) -> None:
        """Add a part that keeps its size."""
        self.panels.append(moved(source, x, self.y, *ids))
        self.y += source.h

    def level(self, nodes: dict[str, Node], height: float, *, are_pages: bool = False) -> None:
        """Add the nodes of one level. A node is split only if it is wider than a whole row."""
        cells = sum(max(node.cells, 1) for node in nodes.values())
        fitting = (ROOM - GAP * (len(nodes) - 1)) / cells
        pitch, x, top = height + (34 if are_pages else 16), EDGE, self.y
        for name, node in nodes.items():
            count, cell = max(node.cells, 1), min(node.cell, max(fitting, CELL_MIN))
            if len(nodes) == 1 and not are_pages:
                x = max(EDGE, min(node.x, NARROW - EDGE - cell * count))
            if x > EDGE and x + cell * count > NARROW - EDGE + 1:
                x, self.y = EDGE, self.y + pitch
            rows = -(-count // MOST)
            whole = Box(x, self.y, cell * min(count, MOST), (height + 4) * rows - 4)
            if self.y > top:  # its link would cross the row above
                end = Box(node.middle - 1, node.y - 7, 2, 8)
                self.panels.append(Panel(end, None, ("page/link/", "index/link/")))
            self.panels += _around(name, node, whole, height, is_page=are_pages)
            for row in range(rows):
                number = min(MOST, count - MOST * row)
                source = Box(node.x + node.cell * MOST * row, node.y, node.cell * number, height)
                target = Box(x, self.y + (height + 4) * row, cell * number, height)
                self.panels.append(Panel(source, target))
            x, self.y = x + whole.w + GAP, self.y + whole.h - height
        self.y += pitch


def _around(name: str, node: Node, whole: Box, height: float, *, is_page: bool) -> Iterator[Panel]:
    """Yield the note below a node or page, and the outline of a page."""
    note = Box(node.x - 4, node.y + height + 7, 100, 18)
    room = max(whole.w + GAP - 4, 100 if not is_page else 0)
    ids = (f"page/{name}/name",) if is_page else (f"index/{name}/some",)
    yield Panel(note, Box(whole.x - 4, whole.y + whole.h + 7, room, note.h), ids)
    if is_page:
        yield pinned((node.middle, node.y - 6), (whole.middle, whole.y - 6), "page/link/")
        source = Box(node.x - 4, node.y - 6, node.width + 8, height + 12)
        target = Box(whole.x - 4, whole.y - 6, whole.w + 8, whole.h + 12)
        yield Panel(source, target, (f"page/{name}",))


def _levels(layout: Layout) -> list[dict[str, Node]]:
    ordered = sorted(layout.boxes.items(), key=lambda item: (item[1].y, item[1].x))
    return [dict(level) for _, level in groupby(ordered, key=lambda item: item[1].y)]


def panels(
    index: Layout, pages: Layout, shapes: Sequence[Shape], *, heights: tuple[float, float, float]
) -> tuple[Panel, ...]:
    """Return the panels of one picture. `heights` are those of a node, a branch and a page."""
    boxes = {shape.id: _box(shape) for shape in shapes if isinstance(shape, Rect)}
    column, (*branches, leaves) = Column(), _levels(pages)
    column.part(Box(0, 0, NARROW, 28), "title/index")
    for level in _levels(index):
        column.level(level, heights[0])
    if pill := boxes.get("walk/pill"):
        column.panels.append(moved(pill, NARROW - pill.w - EDGE, column.y - 6, "walk/pill"))
    column.y += 18
    top = min(node.y for node in pages.boxes.values())
    column.part(Box(0, top - 36, NARROW, 36), "title/store")
    for level in branches:
        column.level(level, heights[1])
        column.y += 6
    column.level(leaves, heights[2], are_pages=True)
    if pages.hidden_left or pages.hidden_right:
        column.y -= 8
        column.panels.append(
            Panel(Box(0, TOP - 20, 904, 20), Box(0, column.y, NARROW, 20), ("pages/",))
        )
        column.y += 24
    _strip(column, [box for name, box in boxes.items() if name.startswith("strip/")])
    card = [box for name, box in boxes.items() if name.startswith(CARD)]
    if card:
        left, top = min(box.x for box in card), min(box.y for box in card)
        right, bottom = max(box.x + box.w for box in card), max(box.y + box.h for box in card)
        column.part(Box(left, top, right - left, bottom - top), *CARD, x=EDGE)
    ordered = sorted(column.panels, key=lambda panel: not panel.ids)
    return (left_out("page/next/"), *ordered)


def _strip(column: Column, pills: Sequence[Box]) -> None:
    """Add the revisions in one or two rows, and the note about compaction below them."""
    column.panels.append(moved(Box(0, TOP, LEFT, 22), 0, column.y, "strip/what"))
    in_row = min(len(pills), 10)
    for first in range(0, len(pills), in_row):
        row = pills[first : first + in_row]
        source = Box(row[0].x - 4, TOP - 6, (row[0].w + 8) * len(row) - 0.1, 36)
        width = min(source.w, (NARROW - LEFT + 10) * len(row) / in_row)
        column.panels.append(Panel(source, Box(LEFT - 10, column.y - 6, width, source.h)))
        column.y += 28
    note = Box(0, TOP + 31, 904, 10)
    column.panels.append(Panel(note, Box(0, column.y + 4, NARROW, note.h), ("strip/compacted/",)))
    column.y += 22


def _box(rect: Rect) -> Box:
    assert all(isinstance(number, int | float) for number in (rect.x, rect.y, rect.w, rect.h))
    return Box(rect.x, rect.y, rect.w, rect.h)  # type: ignore[arg-type]  # no box of the trees moves
