"""Draw a node: its name and notes, its Pods, a bar for each resource, and its verdict and score.

A node is a card or, in a large cluster, a single line; `layout.Slots` says where its parts go.
Coordinates are relative to the node's upper left corner, and the `y` of a text is its middle.
"""

import math
from collections.abc import Iterator
from functools import lru_cache
from typing import NamedTuple

from k8sedu.kube.scheduler.views.picture import chips
from k8sedu.kube.scheduler.views.picture.layout import PADDING, SIGN_WIDTH, THIN_BAR, Area, Slots
from k8sedu.kube.scheduler.views.picture.texts import LINE, break_lines, fit_clauses, join_clauses
from k8sedu.language import Words, as_bilingual, join_with_commas
from k8sedu.stage.layout.labels import Labels
from k8sedu.stage.layout.text_styles import body_text, bold_text, muted_right, muted_text
from k8sedu.stage.scenes.shapes import Group, Icon, Line, Path, Rect, Shape
from k8sedu.stage.scenes.text_metrics import fit, widest
from k8sedu.workload.resources import GIB
from k8sedu.workload.views.decision.amounts import (
    IN_BYTES,
    IN_THOUSANDTHS,
    choose_fitting_text,
    name_of,
)
from k8sedu.workload.views.decision.board import Amounts, Row, Score, Verdict
from k8sedu.workload.views.decision.rows import VERDICT_COLORS

NO_PODS = Words("no Pods", "没有 Pod")
UNIT_WIDTH = 36.0
NUMBERS_WIDTH = 92.0
OVERHANG = 6.0
"""How far a request that does not fit may stick out of its bar."""
CARD_RADIUS = 7
LINE_RADIUS = 3
"""The corner radius of a node that is drawn as a single line."""
BAR_HEIGHT = 8
THIN_BAR_HEIGHT = 4
"""The height of a bar that has no numbers beside it."""
MIN_REQUEST_WIDTH = 2
SIGN_SIZE = 13
SIGN_CENTER_X = 6
DIVIDER_GAP = 3
"""The gap between a verdict and the line above it."""
SCORE_GAP = 4
"""The minimum gap between a total score and the plugin beside it."""


class Style(NamedTuple):
    """What all nodes of a picture share."""

    slots: Slots
    resources: tuple[str, ...]
    labels: Labels
    titles: Labels
    """The names of the nodes, shortened to fit their headings."""


@lru_cache(maxsize=1024)  # most nodes do not change from one step to the next
def draw_node(
    row: Row, names: tuple[str, ...], corner: tuple[float, float], style: Style, request: Amounts
) -> tuple[Shape, ...]:
    """Draw a node, or the sum of the nodes in `names`, and a `request` that does not fit on it."""
    shape_id = f"node/{row.name}" if len(names) == 1 else f"rest/{row.name}"
    # Drop what a cached drawing does not need, here and below, so that the cache hits more often.
    undecided_row = row._replace(verdict=None, score=None)
    parts = list(_draw_state(shape_id, undecided_row, names, style))
    if row.verdict:
        parts += _draw_shortage(shape_id, row, row.verdict, style, request)
        parts += _draw_sign(shape_id, row.verdict.sign, style.slots)
        topic = "comparison" if is_comparison(row) else "verdict"
        verdict = row.verdict._replace(asks=())
        parts += _draw_reasons(
            f"{shape_id}/{topic}", verdict, style, has_score=row.score is not None
        )
    if row.score:
        parts.append(_draw_score(f"score/{row.name}", row.score, style.slots))
    label = join_with_commas((Words("node", "节点"), ", ".join(names)), as_bilingual(" "))
    node = Group(shape_id, *corner, tuple(parts), label=label, details=row.details, menu=row.menu)
    return node, *_draw_arrivals(shape_id, row, corner, style)


def is_comparison(row: Row) -> bool:
    """Return whether a node's reasons explain its score, and so would give the winner away."""
    return bool(row.score and row.verdict and row.verdict.sign == "check")


@lru_cache(maxsize=1024)
def _draw_state(shape_id: str, row: Row, names: tuple[str, ...], style: Style) -> tuple[Shape, ...]:
    """Draw the parts of a node that do not depend on the current decision."""
    slots = style.slots
    box = _draw_box(f"{shape_id}/box", slots, is_down=row.is_down)
    name: str | Words = style.titles[row.name]
    tooltip = style.titles.tooltip(row.name)
    if len(names) > 1:
        name = Words(f"{len(names)} nodes", f"{len(names)} 个节点")
        tooltip = ", ".join(names)
    parts = [box, bold_text(f"{shape_id}/name", slots.name.x, slots.name.y, name, label=tooltip)]
    parts += _draw_notes(shape_id, row, style)
    if not row.tasks:
        parts.append(muted_text(f"{shape_id}/empty", slots.pods.x, slots.pods.y, NO_PODS))
    for chip, x, y in _place_chips(row, style):
        if chip.state != "acting":
            parts.append(chips.draw_chip(f"{shape_id}/pod/{chip.pods[0].name}", chip, x, y))
    for resource_index, resource in enumerate(style.resources):
        requests = _sum_by_color(row, resource_index)
        parts += _draw_bar(
            f"{shape_id}/{resource}", requests, row.capacity[resource_index], resource_index, style
        )
    return tuple(parts)


def _draw_box(shape_id: str, slots: Slots, *, is_down: bool) -> Rect:
    return Rect(
        shape_id,
        0,
        0,
        slots.w,
        slots.h,
        r=CARD_RADIUS if slots.is_card else LINE_RADIUS,
        fill="wash:vermillion" if is_down else "paper",
        stroke="vermillion" if is_down else "line",
        width=1,
        dashed=is_down,
        layer=-1,  # the player would otherwise paint it over the Pods that have moved here
    )


def _draw_notes(shape_id: str, row: Row, style: Style) -> Iterator[Shape]:
    if not row.notes:
        return
    slot = style.slots.notes
    full_text = join_clauses(row.notes)
    if slot.y == style.slots.pods.y:
        # In a line, long notes also take the room that the Pods leave.
        right_edges = (x + chip.width for chip, x, _ in _place_chips(row, style))
        free_width = (
            slot.x - max(right_edges, default=style.slots.pods.x + widest(NO_PODS)) - PADDING
        )
        extra_width = max(min(math.ceil(widest(full_text) - slot.w), free_width), 0)
        slot = slot._replace(x=slot.x - extra_width, w=slot.w + extra_width)
    # Notes that share a card's first line with the name are aligned to the right.
    is_beside_name = style.slots.is_card and slot.y == style.slots.name.y
    draw_text = muted_right if is_beside_name else muted_text
    x = slot.x + slot.w if is_beside_name else slot.x
    fill = "text:vermillion" if row.is_down or row.is_tainted else "muted"
    for number, text in enumerate(fit_clauses(row.notes, slot.w, slot.lines)):
        yield draw_text(
            f"{shape_id}/note/{number}", x, slot.y + LINE * number, text, fill=fill, label=full_text
        )


def _place_chips(row: Row, style: Style) -> Iterator[tuple[chips.Chip, float, float]]:
    slot = style.slots.pods
    notes = style.slots.notes
    # A line without notes gives their room to the Pods: beside them, or on a phone below them.
    if not row.notes and notes.y == slot.y:
        slot = slot._replace(w=slot.w + notes.w)
    elif not row.notes and slot.y < notes.y < style.slots.verdict.y:
        slot = slot._replace(lines=2)
    for chip, x, line in chips.fit_pods(row.tasks, style.labels, slot.w, slot.lines):
        yield chip, slot.x + x, slot.y + line * chips.PITCH


def _draw_arrivals(
    shape_id: str, row: Row, corner: tuple[float, float], style: Style
) -> Iterator[Shape]:
    """Draw new Pods outside the node's group, so the player can move them here from the top."""
    for chip, x, y in _place_chips(row, style):
        if chip.state == "acting":
            name = chip.pods[0].name
            chip_shape = chips.draw_chip(f"{shape_id}/pod/{name}", chip, 0, 0)
            yield Group(f"moving/{name}", corner[0] + x, corner[1] + y, (chip_shape,), layer=1)


def _locate_bar(resource_index: int, slots: Slots) -> Area:
    """Return the area of a resource's bar, between its unit and its numbers if it has any."""
    x, y, width, _ = slots.bars
    if slots.has_numbers:
        top = y + LINE * resource_index - BAR_HEIGHT // 2
        return Area(x + UNIT_WIDTH, top, width - UNIT_WIDTH - NUMBERS_WIDTH, BAR_HEIGHT)
    return Area(x, y + THIN_BAR * resource_index - THIN_BAR_HEIGHT // 2, width, THIN_BAR_HEIGHT)


def _sum_by_color(row: Row, resource_index: int) -> tuple[tuple[str, int], ...]:
    """Sum the requests by color. Terminating Pods still count, and nominated ones do not yet."""
    by_color: dict[str, int] = {}
    for pod in row.tasks:
        if pod.request[resource_index] and pod.state not in {"planned", "lifted"}:
            by_color[pod.role] = by_color.get(pod.role, 0) + pod.request[resource_index]
    return tuple(by_color.items())


@lru_cache(maxsize=1024)
def _draw_bar(
    shape_id: str,
    requests: tuple[tuple[str, int], ...],
    capacity: int,
    resource_index: int,
    style: Style,
) -> tuple[Shape, ...]:
    bar = _locate_bar(resource_index, style.slots)
    resource = style.resources[resource_index]
    used = sum(amount for _, amount in requests)
    used_text = format_amount(resource, used)
    capacity_text = format_amount(resource, capacity)
    unit = as_bilingual("GiB") if resource == "memory" else name_of(resource)
    tooltip = Words(
        f"{unit.en}: {used_text} of {capacity_text} requested",
        f"{unit.zh}：已请求 {used_text}/{capacity_text}",
    )
    parts: list[Shape] = [Rect(shape_id, *bar, r=2, fill="tint:grey", opacity=0.6, label=tooltip)]
    x = bar.x
    for role, amount in requests:
        width = bar.w * amount / max(capacity, used)
        parts.append(Rect(f"{shape_id}/{role}", x, bar.y, width, bar.h, r=1, fill=role))
        x += width
    if style.slots.has_numbers:
        slot = style.slots.bars
        y = bar.y + bar.h / 2
        wordings: list[str | Words] = [
            Words(f"{used_text} of {capacity_text}", f"{used_text} / {capacity_text}")
        ]
        text = choose_fitting_text(
            [*wordings, f"{used_text}/{capacity_text}"], NUMBERS_WIDTH - OVERHANG
        )
        parts.append(muted_text(f"{shape_id}/unit", slot.x, y, fit(unit, UNIT_WIDTH)))
        parts.append(muted_right(f"{shape_id}/used", slot.x + slot.w, y, text))
    return tuple(parts)


def format_amount(resource: str, value: int) -> str:
    """Return an amount in cores, GiB or pieces, without its unit."""
    unit = 1000 if resource in IN_THOUSANDTHS else 1
    amount = value / (GIB if resource.startswith(IN_BYTES) else unit)
    return f"{round(amount, 2 if amount < 100 else 0):g}"


def _draw_shortage(
    shape_id: str, row: Row, verdict: Verdict, style: Style, request: Amounts
) -> Iterator[Shape]:
    """Draw the request after the used part of each bar in which it does not fit."""
    if not request:
        return
    for resource_index, used in verdict.asks:
        bar = _locate_bar(resource_index, style.slots)
        scale = bar.w / max(row.capacity[resource_index], used, 1)
        start = used * scale
        width = max(
            min(request[resource_index] * scale, bar.w + OVERHANG - start), MIN_REQUEST_WIDTH
        )
        name = f"{shape_id}/request/{style.resources[resource_index]}"
        box = Area(bar.x + start, bar.y, width, bar.h)
        if width < request[resource_index] * scale:
            yield from _draw_cut_request(name, box)
        else:
            yield Rect(name, *box, stroke="bad", width=1, dashed=True)


def _draw_cut_request(shape_id: str, box: Area) -> Iterator[Shape]:
    """A closed box would look like a smaller request, so this one ends in an arrow."""
    outline = f"M{box.w:.1f} 0 L0 0 L0 {box.h:g} L{box.w:.1f} {box.h:g}"
    head = "M-5 0 L4 0 M1 -3 L4 0 L1 3"
    yield Rect(shape_id, *box, fill="tint:vermillion")
    yield Path(f"{shape_id}/outline", outline, x=box.x, y=box.y, stroke="bad", width=1, dashed=True)
    yield Path(
        f"{shape_id}/arrow", head, x=box.x + box.w, y=box.y + box.h / 2, stroke="bad", width=1.2
    )


@lru_cache(maxsize=1024)
def _draw_sign(shape_id: str, sign: str, slots: Slots) -> tuple[Shape, ...]:
    x, y, width, _ = slots.verdict
    icon = Icon(
        f"{shape_id}/sign", x + SIGN_CENTER_X, y, sign, size=SIGN_SIZE, fill=VERDICT_COLORS[sign]
    )
    if not slots.has_numbers:
        return (icon,)
    divider_y = y - LINE / 2 - DIVIDER_GAP
    return icon, Line(f"{shape_id}/verdict/edge", x, divider_y, x + width, divider_y, width=0.7)


@lru_cache(maxsize=1024)
def _draw_reasons(
    shape_id: str, verdict: Verdict, style: Style, *, has_score: bool
) -> tuple[Shape, ...]:
    x, y, width, lines = style.slots.verdict
    fill = f"text:{VERDICT_COLORS[verdict.sign]}"
    if has_score:  # the score takes the first line
        y += LINE
        lines -= 1
        fill = "muted"
    if not lines:
        return ()
    full_text = join_clauses(verdict.reasons)
    # If the text does not fit, first shorten the names, and then drop the last clauses.
    truncated_texts = (
        join_clauses(verdict.reasons[:count]) for count in range(len(verdict.reasons), 1, -1)
    )
    shorter_texts = map(
        style.labels.rewrite, (full_text, *truncated_texts, verdict.brief or verdict.reasons[0])
    )
    parts = []
    for text in break_lines(full_text, width - SIGN_WIDTH, lines, *shorter_texts):
        parts.append(body_text(shape_id, x + SIGN_WIDTH, y, text, fill=fill, label=full_text))
        shape_id += "/more"
        y += LINE
    return tuple(parts)


@lru_cache(maxsize=1024)
def _draw_score(shape_id: str, score: Score, slots: Slots) -> Group:
    """Draw the total, and beside it the plugin that makes the difference."""
    x, y, width, _ = slots.verdict
    total = join_with_commas((score.name, score.total), as_bilingual(" "))
    term = join_with_commas(score.terms[-1], as_bilingual(" ")) if score.terms else None
    room = width - SIGN_WIDTH - SCORE_GAP
    if term and widest(total, weight=600) + widest(term) > room:
        total = as_bilingual(score.total)
    parts = [bold_text(f"{shape_id}/total", x + SIGN_WIDTH, y, fit(total, room))]
    if term:
        name, points = score.terms[-1]
        room -= widest(total, weight=600) + widest(f" {points}")
        text = join_with_commas((fit(name, room), points), as_bilingual(" "))
        parts.append(muted_right(f"{shape_id}/term", x + width, y, text))
    return Group(shape_id, 0, 0, tuple(parts), label=score.about or score.total)
