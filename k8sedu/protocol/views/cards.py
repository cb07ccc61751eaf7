"""Draw the card of a node: its name, its status, and its variables.

A variable that the step has changed is highlighted in orange, and one that a violation mentions in
red. A log is a row of entries, each with the number and the color of its term.

A slot is the place of one variable on the card; its name takes the first `indent` px. `CALLS` and
`TIMERS` are drawn like variables, and show a client's requests and the running timers.
"""

from collections.abc import Iterator
from functools import lru_cache
from typing import NamedTuple

from k8sedu.language import say
from k8sedu.protocol.notation import text_of
from k8sedu.protocol.views.captions import STATUS, item_texts
from k8sedu.protocol.views.layout import (
    CELL,
    HEADER_HEIGHT,
    LINE_HEIGHT,
    PAD,
    Card,
    Slot,
    entries_of,
    lines_of,
)
from k8sedu.protocol.views.variables import CALLS, NAMES, TIMERS, is_hidden, text_in
from k8sedu.stage.layout.text_styles import body_text, muted_text
from k8sedu.stage.scenes.shapes import Detail, Group, Icon, Label, Rect, Shape
from k8sedu.stage.scenes.text_metrics import BOLD, fit, text_width
from k8sedu.stage.scenes.theme import color_versions
from k8sedu.trace import Frozen

ICONS = {"down": "cross", "paused": "pause"}
MAX_LISTED_ENTRIES = 12
"""The maximum number of log entries in the details of a card."""


class Accents(NamedTuple):
    """The color of a card's frame, the variables that have changed, and those to blame.

    Of a client's requests, only the one at the index `call` is to blame; -1 is the latest.
    """

    outline: str | None
    changed: tuple[str, ...]
    blamed: tuple[str, ...] = ()
    call: int = -1

    def color_of(self, variable: str) -> str:
        """Return the color that marks a variable, or nothing."""
        if variable in self.blamed:
            return "bad"
        return "orange" if variable in self.changed else ""


@lru_cache(maxsize=256)
def card_shape(name: str, node: Frozen, card: Card, accents: Accents) -> Group:
    """Return the card of a node."""
    outline = accents.outline
    card_id = f"node/{name}"
    box = card.box
    is_up = node.status == "up"
    fill = "card" if is_up else "paper"
    stroke = outline or ("line" if is_up else "muted")
    stroke_width = 2 if outline else 1
    background = Rect(
        f"{card_id}/box",
        0,
        0,
        box.w,
        box.h,
        r=7,
        fill=fill,
        stroke=stroke,
        width=stroke_width,
        dashed=not is_up,
    )
    shapes = [background, *_draw_header(name, node, card, is_blamed=outline == "bad")]
    for slot in card.slots:
        shapes += _draw_variable(f"{card_id}/{slot.variable}", node, slot, accents)
    label = say("{name}, {status}", "{name}，{status}", name=name, status=STATUS[node.status])
    menu = "down" if node.status == "down" else "up"
    return Group(
        card_id, box.x, box.y, tuple(shapes), label=label, details=_list_details(node), menu=menu
    )


def name_shapes(card: Card) -> Iterator[Shape]:
    """Yield the names of the variables to the left of the first card of a class, or above it."""
    if card.has_heading:
        for slot in card.slots:
            if name := fit(NAMES.get(slot.variable, slot.variable), slot.w + PAD):
                yield muted_text(
                    f"name/{slot.variable}", card.box.x + slot.x, LINE_HEIGHT / 2 + 1, name
                )
    if card.gutter:
        for slot in card.slots:
            if name := fit(NAMES.get(slot.variable, slot.variable), card.gutter):
                position = card.box.x - PAD, card.box.y + slot.y
                yield Label(f"name/{slot.variable}", *position, name, anchor="end", fill="muted")


def _draw_header(name: str, node: Frozen, card: Card, *, is_blamed: bool) -> Iterator[Shape]:
    text = card.labels[name]
    tooltip = card.labels.tooltip(name)
    yield Label(
        f"node/{name}/name", PAD, HEADER_HEIGHT / 2, text, anchor="start", weight=600, label=tooltip
    )
    if icon := ICONS.get(node.status, "alert" if is_blamed else ""):
        x = PAD + text_width(text) * BOLD + 9
        yield Icon(f"node/{name}/status", x, HEADER_HEIGHT / 2, icon, size=13, fill="bad")


def _draw_highlight(slot_id: str, node: Frozen, slot: Slot, accents: Accents) -> Iterator[Shape]:
    lines = list(range(slot.lines))
    if slot.variable == CALLS:
        lines = lines[: len(node.calls)]
        # `call` is negative: it counts from the latest request, and may have scrolled out of view.
        lines = [lines[accents.call]] if -accents.call <= len(lines) else []
    if lines and (accent := accents.color_of(slot.variable)):
        bounds = (
            slot.x - 3,
            slot.y + (lines[0] - 0.5) * LINE_HEIGHT,
            slot.w + 6,
            len(lines) * LINE_HEIGHT,
        )
        fill = "tint:bad" if accent == "bad" else "wash:orange"
        yield Rect(f"{slot_id}/mark", *bounds, r=3, fill=fill, stroke=accent, width=1)


def _draw_variable(slot_id: str, node: Frozen, slot: Slot, accents: Accents) -> Iterator[Shape]:
    yield from _draw_highlight(slot_id, node, slot, accents)
    # A smaller indent has no room for a legible name.
    if slot.indent > 20 and text_in(node, slot.variable):
        name = fit(NAMES.get(slot.variable, slot.variable), slot.indent - 2)
        fill = "ink" if slot.variable in accents.blamed else "muted"
        yield body_text(f"{slot_id}/name", slot.x, slot.y, name, fill=fill)
    entries = entries_of(node, slot.variable)
    if entries:
        yield from _draw_log(slot_id, node.variables[slot.variable], entries, slot)
        return
    # `entries` is [] for an empty log, and None for any other variable.
    text = "[ ]" if entries is not None else text_in(node, slot.variable)
    for index, line in enumerate(lines_of(text, slot)):
        if line.strip("…"):
            x = slot.x + (0 if index else slot.indent)
            fill = "ink" if node.status == "up" else "muted"
            colors = color_versions(node.get("colored_values", ()))
            first_word = line.split(" ")[0]
            if color := colors.get(first_word):
                bounds = x - 2, slot.y + index * LINE_HEIGHT - 7, text_width(line) + 4, 14
                yield Rect(f"{slot_id}/{index}/color", *bounds, r=3, fill=f"tint:{color}")
                fill = "ink"
            yield body_text(f"{slot_id}/{index}", x, slot.y + index * LINE_HEIGHT, line, fill=fill)


def _draw_log(
    slot_id: str, log: tuple[object, ...], entries: list[tuple[int, int]], slot: Slot
) -> Iterator[Shape]:
    """Yield the entries of a log. Of a long log, yield the last ones and the number of the rest."""
    cell_width = CELL if max(term for _, term in entries) < 10 else CELL + 4
    columns = max(int((slot.w - slot.indent) // cell_width), 1)
    left = slot.x + slot.indent
    first_cell = 0
    if len(entries) > columns * slot.lines:
        # The first two cells make room for the number of omitted entries.
        first_cell = min(2, columns)
        visible_count = columns * slot.lines - first_cell
        overflow = fit(f"{len(entries) - visible_count}+", first_cell * cell_width)
        yield muted_text(f"{slot_id}/more", left, slot.y, overflow if overflow != "…" else "+")
        entries = entries[len(entries) - visible_count :]
    for position, (index, term) in enumerate(entries, first_cell):
        fill = f"tint:term-{term}" if term else "line"
        cell = Rect(f"{slot_id}/{index}/cell", 0, -7, cell_width - 1, 14, r=2, fill=fill)
        label = Label(
            f"{slot_id}/{index}/term", cell_width / 2 - 0.5, 0, str(term) if term < 100 else "+"
        )
        x = left + position % columns * cell_width
        y = slot.y + position // columns * LINE_HEIGHT
        yield Group(
            f"{slot_id}/entry/{index}",
            x,
            y,
            (cell, label),
            label=f"[{index}] {text_of(log[index])}",
        )


def _list_log_entries(node: Frozen, variable: str) -> list[Detail]:
    """Return a row for each of the last entries of a log, and nothing for any other variable."""
    entries = entries_of(node, variable) or []
    log = node.variables.get(variable, ())
    indexes = [index for index, _ in entries[-MAX_LISTED_ENTRIES:]]
    texts = item_texts([log[index] for index in indexes])
    rows: list[Detail] = [
        (f"{variable}[{index}]", text) for index, text in zip(indexes, texts, strict=True)
    ]
    return [(variable, "…"), *rows] if len(entries) > MAX_LISTED_ENTRIES else rows


def _list_details(node: Frozen) -> tuple[Detail, ...]:
    rows: list[Detail] = []
    for variable, text in node.texts.items():
        if not is_hidden(node, variable):
            rows += _list_log_entries(node, variable) or [(variable, text)]
    rows.append((NAMES[TIMERS], text_in(node, TIMERS)))
    rows += [("", line) for line in text_in(node, CALLS).splitlines()]
    return tuple(rows)
