"""A machine as two bars on one scale: its promises above, and what is in use below.

A *ribbon* joins each block's promise to its usage. Below the bars, the *roster* names the blocks
that are too small for their names, and the *notes* say who is throttled or killed, and why.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import lru_cache
from math import inf
from typing import Any, NamedTuple

from k8sedu.borg.views.usage.groups import PADDING, Block, form_blocks
from k8sedu.borg.views.usage.layers import MARKS, TEXTS, TRACK, lift_labels
from k8sedu.borg.views.usage.pressure import describe_shortage
from k8sedu.borg.views.usage.state import MachineUsage, Share, Shortage
from k8sedu.borg.views.usage.totals import UNITS
from k8sedu.language import Words, as_bilingual, join_with_commas, say
from k8sedu.stage.layout.labels import Labels
from k8sedu.stage.layout.text_styles import body_text, bold_text, muted_right, muted_text
from k8sedu.stage.scenes.outlines import format_svg_number
from k8sedu.stage.scenes.shapes import Group, Icon, Label, Line, Path, Rect, Shape
from k8sedu.stage.scenes.text_metrics import widest
from k8sedu.workload.views.decision.amounts import amount, wrap_both_languages
from k8sedu.workload.views.decision.rows import ACTING_OUTLINE, STATE_STYLES, VERDICT_COLORS

LINE = 16
ICON_ROOM = 17
SWATCH_ROOM = 14
ROSTER_GAP = 12
BAND_GAP = 7
CROSS_ROOM = 15
PROMISED = Words("promised", "已承诺")
IN_USE = Words("in use", "使用中")
THROTTLED = Words("throttled", "被限速")
SAFETY_MARGIN = Words("safety margin", "安全余量")
RESERVED = Words("reserved", "已预留")
UNUSED = Words("unused", "闲置")
NOTHING_RUNS = Words("nothing runs", "没有任务在运行")


class Columns(NamedTuple):
    """The horizontal measures that all rows share."""

    resource: str
    left: float
    """Where the bars begin."""
    right: float
    scale: float
    labels: Labels
    has_name_above: bool
    has_equal_machines: bool
    has_reclamation: bool


class Heights(NamedTuple):
    """The vertical measures that all rows share."""

    bar: float
    ribbon: float

    @property
    def both_bars(self) -> float:
        """The distance from the top of the promises to the bottom of the usage."""
        return 2 * self.bar + self.ribbon


class Note(NamedTuple):
    """A sentence below the bars."""

    name: str
    icon: str
    role: str
    text: Words


def format_amount(resource: str, value: int, digits: int = 2) -> str:
    """Return an amount without its unit."""
    size, _ = UNITS[resource]
    return f"{round(value / size, digits):g}"


def make_note(name: str, shortage: Shortage, text: Words) -> Note:
    """Return the note on a shortage: a kill has a cross."""
    if shortage.killed_us is None:
        return Note(name, "alert", "orange", text)
    return Note(name, "cross", "vermillion", text)


def list_notes(machine: MachineUsage, labels: Labels, room: float = inf) -> Iterator[Note]:
    """Yield what is wrong with a machine, and with its tasks. `room` is the width of a line."""
    for number, shortage in enumerate(machine.shortages):
        wordings = (describe_shortage(shortage, labels, has_rule=rule) for rule in (True, False))
        # The rule is not worth another line between the bars; the kill's caption has it, too.
        text = min(wordings, key=lambda wording: len(wrap_both_languages(wording, room)))
        yield make_note(f"shortage/{number}", shortage, text)
    if verdict := machine.verdict:
        text = labels.rewrite(join_with_commas(verdict.reasons, Words("; ", "；")))
        yield Note("verdict", verdict.sign, VERDICT_COLORS[verdict.sign], text)


def draw_notes(stem: str, notes: Sequence[Note], right: float) -> Iterator[tuple[Shape, ...]]:
    """Yield the shapes of each line, whose middle is at y = 0."""
    for note in notes:
        shape_id = f"{stem}/{note.name}"
        fill = "muted" if note.role == "grey" else f"text:{note.role}"
        lines = wrap_both_languages(note.text, right - ICON_ROOM)
        for number, line in enumerate(lines):
            line_id = f"{shape_id}/{number}" if len(lines) > 1 else shape_id
            text = body_text(line_id, ICON_ROOM, 0, line, fill=fill)
            icon = Icon(f"{shape_id}/sign", 7, 0, note.icon, size=13, fill=note.role)
            yield (text,) if number else (icon, text)


@lru_cache(maxsize=256)
def draw_lines(machine: MachineUsage, columns: Columns) -> tuple[tuple[Shape, ...], ...]:
    """Return the shapes of each line below a machine's bars; the middle of a line is at y = 0."""
    stem = f"machine/{machine.name}"
    notes = list(list_notes(machine, columns.labels, columns.right - ICON_ROOM))
    return (
        *_draw_roster(stem, _form_blocks_cached(machine.shares, columns), columns),
        *draw_notes(stem, notes, columns.right),
    )


@lru_cache(maxsize=256)
def _form_blocks_cached(shares: tuple[Share, ...], columns: Columns) -> tuple[Block, ...]:
    return tuple(form_blocks(shares, columns.scale, columns.labels))


def _draw_roster(
    stem: str, blocks: Sequence[Block], columns: Columns
) -> Iterator[tuple[Shape, ...]]:
    line: list[Shape] = []
    x = columns.left
    for block in blocks:
        if block.has_room:
            continue
        width = SWATCH_ROOM + widest(block.name)
        if line and x + width > columns.right:
            yield tuple(line)
            line = []
            x = columns.left
        share = block.total
        shape_id = f"{stem}/roster/{share.task}"
        line.append(Rect(f"{shape_id}/swatch", x, -5, 10, 10, r=2, **_style_promise(share)))
        tooltip = share.about if len(block.tasks) > 1 else columns.labels.tooltip(share.task)
        line.append(body_text(f"{shape_id}/name", x + SWATCH_ROOM, 0, block.name, label=tooltip))
        x += width + ROSTER_GAP
    if line:
        yield tuple(line)


@lru_cache(maxsize=256)
def draw_machine(
    machine: MachineUsage, columns: Columns, heights: Heights, y: float, *, is_first: bool
) -> Group:
    """Draw a row whose promises begin at `y`. A walkthrough finds "usage" in the first one."""
    stem = f"machine/{machine.name}"
    usage_y = heights.bar + heights.ribbon
    width = machine.capacity * columns.scale
    style: dict[str, Any] = {"fill": "wash:grey"}
    if machine.is_down:
        style = {"fill": "paper", "stroke": "vermillion", "dashed": True, "width": 1}
    track = columns.left, usage_y, width, heights.bar
    shapes: list[Shape] = [Rect(f"{stem}/capacity", *track, r=3, layer=TRACK, **style)]
    promise_x = columns.left
    usage_x = columns.left
    blocks = _form_blocks_cached(machine.shares, columns)
    for block in blocks:
        share = block.total
        shapes += _draw_ribbon(stem, share, (promise_x, usage_x), columns.scale, heights)
        shapes += _draw_promise(stem, block, promise_x, columns, heights.bar)
        shapes += _draw_usage(stem, share, (usage_x, usage_y), columns, heights.bar)
        promise_x += share.limit * columns.scale
        usage_x += (share.usage + share.margin) * columns.scale
    shapes += _draw_edge(machine, columns, heights)
    shapes += _label_row(machine, columns, heights, is_first=is_first)
    shapes = lift_labels(shapes)
    for number, line in enumerate(draw_lines(machine, columns)):
        shapes += (move_down(shape, heights.both_bars + LINE * (number + 0.6)) for shape in line)
    label = say("machine {x}", "机器 {x}", x=machine.name)
    return Group(stem, 0, y, tuple(shapes), label=label, details=machine.details, menu=machine.menu)


def move_down(shape: Any, distance: float) -> Shape:
    """Return a shape of a line at the height of that line."""
    moved: Shape = replace(shape, y=shape.y + distance)
    return moved


def name_margin(
    machine: MachineUsage, columns: Columns, heights: Heights, y: float, *, has_free_line: bool
) -> list[Shape]:
    """Return a label for a row's widest margin, on it or below it; nothing if there is no room."""
    x = columns.left
    spans = []
    for block in _form_blocks_cached(machine.shares, columns):
        x += block.total.usage * columns.scale
        width = block.total.margin * columns.scale
        # A task that has not started, or has ended, only has its reservation.
        if block.total.usage and width >= 3:
            spans.append((width, x + width / 2, block.total.role))
        x += width
    if not spans:
        return []
    width, middle, role = max(spans)
    text = SAFETY_MARGIN if columns.has_reclamation else UNUSED
    bottom = y + heights.both_bars
    style: dict[str, Any] = {"fill": f"text:{role}", "layer": TEXTS}
    if widest(text) + PADDING <= width:
        return [Label("key/reservation/text", middle, bottom - heights.bar / 2, text, **style)]
    if not has_free_line:
        return []
    return [
        Line("key/reservation/line", middle, bottom, middle, bottom + 4, stroke=role),
        Label("key/reservation/text", middle, bottom + 11, text, **style),
    ]


def _label_row(
    machine: MachineUsage, columns: Columns, heights: Heights, *, is_first: bool
) -> Iterator[Shape]:
    stem = f"machine/{machine.name}"
    yield bold_text(
        f"{stem}/name",
        2,
        -LINE / 2 - 2 if columns.has_name_above else heights.both_bars / 2,
        columns.labels[machine.name],
        fill="muted" if machine.is_down else "ink",
        label=columns.labels.tooltip(machine.name),
    )
    x = columns.left - 6
    yield muted_right(f"{stem}/promised", x, heights.bar / 2, PROMISED)
    usage_id = "key/usage/text" if is_first else f"{stem}/usage"
    yield muted_right(usage_id, x, heights.both_bars - heights.bar / 2, IN_USE)


def _draw_edge(machine: MachineUsage, columns: Columns, heights: Heights) -> Iterator[Shape]:
    """Yield the end of the machine, with what is free before it and what is short behind it."""
    stem = f"machine/{machine.name}"
    x = columns.left + machine.capacity * columns.scale
    middle = heights.both_bars - heights.bar / 2
    # The line passes behind the promises, so that it does not strike through a name.
    is_covered = machine.total_limit > machine.capacity
    outline = f"M0,-4V0M0,{heights.bar:g}" if is_covered else "M0,-4"
    outline += f"V{heights.both_bars + 1:g}"
    yield Path(f"{stem}/edge", outline, x=x, stroke="ink", dashed="4 2", layer=MARKS)
    free_width = machine.free * columns.scale
    # Without the margins, the empty stretch is wider than what is free, so they hide together.
    part = "reservation" if any(share.margin for share in machine.shares) else "capacity"
    for text in _word_free_room(machine, columns):
        if widest(text) + PADDING <= free_width:
            yield Label(f"{stem}/{part}/free", x - free_width / 2, middle, text, fill="muted")
            break
    x += 7
    if not columns.has_equal_machines:
        capacity = amount(columns.resource, machine.capacity)
        yield muted_text(f"{stem}/size", x, middle, capacity)
        x += widest(capacity) + 7
    is_throttled = any(share.needs > share.usage for share in machine.shares)
    if is_throttled and x + widest(THROTTLED, weight=600) <= columns.right:
        yield bold_text(f"{stem}/usage/throttled", x, middle, THROTTLED, fill="text:orange")


def word_spare_amount(amount_text: str | Words, *, has_reclamation: bool) -> Words:
    """Name what is not reserved. With reclamation, it includes promises, so it is not free."""
    if has_reclamation:
        return say("{n} unreserved", "未预留 {n}", n=amount_text)
    return say("{n} free", "空闲 {n}", n=amount_text)


def _word_free_room(machine: MachineUsage, columns: Columns) -> Iterator[Words]:
    """Yield the labels for the empty part of the lower bar, the longest first."""
    if not machine.is_down:
        for digits in (2, 1):
            number = format_amount(columns.resource, machine.free, digits)
            yield word_spare_amount(number, has_reclamation=columns.has_reclamation)
    elif machine.is_idle:
        yield NOTHING_RUNS


def _draw_ribbon(
    stem: str, share: Share, lefts: tuple[float, float], scale: float, heights: Heights
) -> Iterator[Shape]:
    if not (share.limit and share.usage):
        return
    promise_x, usage_x = lefts
    corners = promise_x, promise_x + share.limit * scale, usage_x + share.usage * scale, usage_x
    top_left, top_right, bottom_right, bottom_left = map(format_svg_number, corners)
    outline = f"M{top_left},0H{top_right}L{bottom_right},{heights.ribbon:g}H{bottom_left}Z"
    style: dict[str, Any] = {"fill": f"tint:{share.role}", "stroke": "paper", "opacity": 0.6}
    yield Path(f"{stem}/usage/{share.task}/ribbon", outline, y=heights.bar, width=1, **style)


def _style_promise(share: Share) -> dict[str, Any]:
    if share.state == "victim":
        return {"fill": "wash:vermillion", "stroke": "vermillion", "dashed": True}
    plain = {"fill": f"tint:{share.role}", "stroke": share.role, "width": 1}
    if share.state == "acting":
        return plain | ACTING_OUTLINE
    return STATE_STYLES.get(share.state, plain)


def _draw_promise(
    stem: str, block: Block, x: float, columns: Columns, height: float
) -> Iterator[Shape]:
    share = block.total
    if not share.limit:
        return
    shape_id = f"{stem}/{columns.resource}/{share.task}"
    width = share.limit * columns.scale
    yield Rect(shape_id, x, 0, width, height, r=3, label=share.about, **_style_promise(share))
    taken = widest(block.name) + PADDING if block.has_room else 0
    if share.state == "victim" and taken + CROSS_ROOM <= width:
        center = x + 9, height / 2
        yield Icon(f"{shape_id}/cross", *center, "cross", size=12, fill="vermillion", layer=MARKS)
        x += CROSS_ROOM
        width -= CROSS_ROOM
    if not block.has_room:
        return
    middle = x + width / 2
    name_width = widest(block.name)
    band_width = BAND_GAP + widest(share.band)
    # The band has a label of its own, which a walkthrough can hide.
    if share.job and name_width + band_width + 2 * PADDING <= width:
        middle -= band_width / 2
        band_x = middle + name_width / 2 + BAND_GAP
        band_fill = f"text:{share.role}" if share.state in {"", "acting"} else "ink"
        yield body_text(f"{shape_id}/band", band_x, height / 2, share.band, fill=band_fill)
    tooltip = None if len(block.tasks) > 1 or block.name.en == share.task else share.task
    kind = "name"
    if len(block.tasks) > 1:
        kind = "job" if share.job else "mixed"
    yield Label(f"{shape_id}/{kind}", middle, height / 2, block.name, label=tooltip)


def _draw_usage(
    stem: str, share: Share, corner: tuple[float, float], columns: Columns, height: float
) -> Iterator[Shape]:
    x, y = corner
    width = share.usage * columns.scale
    if share.margin:
        box = x + width, y + 0.5, share.margin * columns.scale, height - 1
        style: dict[str, Any] = {"fill": "paper", "stroke": share.role, "dashed": "3 2", "width": 1}
        yield Rect(f"{stem}/reservation/{share.task}", *box, r=3, **style)
    if not share.usage:
        if widest(RESERVED) + PADDING <= share.margin * columns.scale:
            center = x + share.margin * columns.scale / 2, y + height / 2
            yield Label(f"{stem}/reservation/{share.task}/held", *center, RESERVED, fill="muted")
        return
    shape_id = f"{stem}/usage/{share.task}"
    yield Rect(shape_id, x, y, width, height, r=3, fill=share.role, stroke="paper", width=1)
    wordings = [word_usage(share, columns.resource, digits) for digits in (2, 1)]
    numbers = (format_amount(columns.resource, share.usage, digits) for digits in (2, 1))
    wordings += [as_bilingual(number) for number in numbers if number != "0"]
    if text := next((text for text in wordings if widest(text, weight=600) + 2 <= width), None):
        center = x + width / 2, y + height / 2
        yield Label(f"{shape_id}/amount", *center, text, weight=600, fill=f"on:{share.role}")


def word_usage(share: Share, resource: str, digits: int = 2) -> Words:
    """Return what a task uses, and if it is throttled, of how much that it needs."""
    usage = format_amount(resource, share.usage, digits)
    needs = format_amount(resource, share.needs, digits)
    if usage == needs:
        return as_bilingual(usage)
    return Words(f"{usage} of {needs}", f"{usage}/{needs}")
