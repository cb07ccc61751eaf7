"""The card beside the stage as marks: its frame, its own shapes, and the details of one shape."""

from collections.abc import Iterator
from typing import NamedTuple

from k8sedu.stage.rendering.marks import Mark, Pen, Style, text_mark
from k8sedu.stage.scenes.scene import Scene, walk
from k8sedu.stage.scenes.shapes import Detail
from k8sedu.stage.scenes.text_metrics import wrap

GAP = 12.0
"""The space between the stage and the card."""
PADDING = 18
ROW = 23.0
LINE = 18.0


class Card(NamedTuple):
    """The marks of a card, without those of `scene.card`, which are drawn above the frame."""

    frame: Mark
    rule: Mark | None
    """The line between the shapes and the details."""
    texts: tuple[Mark, ...]


def full_width(scene: Scene) -> float:
    """Return the width of the stage together with its card."""
    return scene.width + (GAP + scene.card_width if scene.card_width else 0)


def card_of(scene: Scene, pen: Pen, at: tuple[float, float], selected: str | None = None) -> Card:
    """Return the card of a scene whose stage has its upper left corner at `at`."""
    x = at[0] + scene.width + GAP
    top = at[1]
    text_width = scene.card_width - 2 * PADDING
    line_color = pen.colour("line")
    style = Style(pen.colour("card"), line_color, 1, size=8)
    frame = Mark(
        id="#card", kind="rect", x=x, y=top, numbers=(scene.card_width, scene.height), style=style
    )
    rows = _lay_out_rows(
        _choose_details(scene, selected), pen, text_width, scene.height - scene.card_height
    )
    left = x + PADDING
    details_top = top + scene.card_height
    texts = tuple(
        mark
        for number, (row, y) in enumerate(rows)
        for mark in _draw_row(f"#card/{number}", row, pen, (left, details_top + y), text_width)
    )
    rule = Mark(
        id="#card/rule",
        kind="line",
        x=left,
        y=details_top,
        numbers=(0, 0, text_width, 0),
        style=Style(stroke=line_color, width=1),
    )
    return Card(frame, rule if rows and scene.card_height else None, texts)


def _draw_row(
    name: str, row: Detail, pen: Pen, position: tuple[float, float], width: float
) -> Iterator[Mark]:
    label, value = row
    ink = pen.colour("ink")
    if not label:
        yield text_mark(name, position, pen.resolve_text(value), ink)
        return
    yield text_mark(name, position, pen.resolve_text(label), pen.colour("muted"))
    yield text_mark(
        f"{name}/value",
        (position[0] + width, position[1]),
        pen.resolve_text(value),
        ink,
        anchor="end",
    )


def _choose_details(scene: Scene, selected: str | None) -> tuple[Detail, ...]:
    for shape in walk((*scene.shapes, *scene.card)):
        if shape.id == (selected or scene.focus) and shape.details:
            return shape.details
    return scene.details


def _lay_out_rows(
    rows: tuple[Detail, ...], pen: Pen, width: float, height: float
) -> list[tuple[Detail, float]]:
    """Return the lines that fit, with their positions. A row without a label is a sentence that can
    take several lines. Such a sentence is shown whole, or replaced by an ellipsis.
    """
    layout: list[tuple[Detail, float]] = []
    y = 26.0
    max_y = height - LINE / 2
    for label, value in rows:
        lines = (
            [(label, value)]
            if label
            else [("", line) for line in wrap(pen.resolve_text(value), width)]
        )
        if y + LINE * (len(lines) - 1) > max_y:
            ellipsis = ("", "…")
            return layout if y > max_y else [*layout, (ellipsis, y)]
        layout += [(line, y + LINE * number) for number, line in enumerate(lines)]
        y += ROW + LINE * (len(lines) - 1)
    return layout
