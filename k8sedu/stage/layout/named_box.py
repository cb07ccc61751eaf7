"""A named box: a rectangle with lines of text at fixed positions.

The position of a line is its distance from the edges of the box, so you do not repeat the box's
coordinates. The id of a line starts with the id of the box: `node/n1` has the line `node/n1/name`.

Left out: moving boxes. Put the box into a moving `Group` instead.
"""

from collections.abc import Iterator
from typing import NamedTuple

from k8sedu.stage.scenes.motion import Number, Ramp, Text
from k8sedu.stage.scenes.shapes import Anchor, Label, Rect, Shape


class TextRow(NamedTuple):
    """A line of text in a box. It starts at `left`, ends at `right`, or is centered."""

    part: str
    """The last part of the line's id."""
    text: Text
    top: float | None = None
    """Distance from the upper edge of the box to the middle of the letters; by default, the line is
    centered.
    """
    left: float | None = None
    """Distance from the left edge to the first letter."""
    right: float | None = None
    """Distance from the last letter to the right edge."""
    weight: int = 400
    fill: str = "ink"
    size: float | None = None
    """The font size, if it differs from that of the other lines."""
    label: str | None = None
    """The tooltip, such as the full name behind a shortened one."""


def named_box(box: Rect, *rows: TextRow, size: float = 13) -> Iterator[Shape]:
    """Yield the box and its lines, which are one layer above it.

    >>> box, name, role = named_box(
    ...     Rect("node/n1", 100, 50, 120, 40, fill="card"),
    ...     TextRow("name", "n1", left=10, weight=600),
    ...     TextRow("role", "leader", right=10, fill="muted"),
    ... )
    >>> name.id, name.x, name.y, name.anchor
    ('node/n1/name', 110, 70.0, 'start')
    >>> role.x, role.anchor
    (210, 'end')
    """
    yield box
    x = _require_constant(box.x)
    y = _require_constant(box.y)
    w = _require_constant(box.w)
    h = _require_constant(box.h)
    for row in rows:
        anchor: Anchor = "middle"
        text_x = x + w / 2
        if row.left is not None:
            anchor = "start"
            text_x = x + row.left
        elif row.right is not None:
            anchor = "end"
            text_x = x + w - row.right
        top = h / 2 if row.top is None else row.top
        label_id = f"{box.id}/{row.part}"
        yield Label(
            label_id,
            text_x,
            y + top,
            row.text,
            size=row.size or size,
            weight=row.weight,
            anchor=anchor,
            fill=row.fill,
            label=row.label,
            layer=box.layer + 1,
        )


def _require_constant(value: Number) -> float:
    assert not isinstance(value, Ramp), "a box with a name stands still: move a group around it"
    return value
