"""Draw what a cell has promised and what it uses, on a page, a slide or a phone.

The more machines there are, the thinner their rows. Those that still have no room are folded into
one line, below which their throttled and killed tasks are named.
"""

import math
from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import lru_cache
from typing import NamedTuple

from k8sedu.borg.views.usage import rows, sidebar, timeline
from k8sedu.borg.views.usage.pressure import sum_up_shortages
from k8sedu.borg.views.usage.rows import LINE, Columns, Heights, Note
from k8sedu.borg.views.usage.state import CellUsage, MachineUsage
from k8sedu.language import Words, as_bilingual, join_with_commas, say
from k8sedu.stage.layout.labels import NO_LABELS
from k8sedu.stage.layout.sentence_room import fit_caption, fit_headline
from k8sedu.stage.layout.text_styles import muted_text
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.descriptions import Fact, StateRow
from k8sedu.stage.scenes.forms import Form
from k8sedu.stage.scenes.parts import Parts
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Label, Shape
from k8sedu.stage.scenes.text_metrics import widest
from k8sedu.workload.views.decision import parts
from k8sedu.workload.views.decision.amounts import amount, name_of
from k8sedu.workload.views.decision.board import QUEUE, Board, Hidden
from k8sedu.workload.views.decision.description import count_hidden, describe_decision
from k8sedu.workload.views.decision.layout import PHONE_HEIGHT
from k8sedu.workload.views.decision.scene import draw_pill

HEADING_HEIGHT = 23
REQUEST_HEIGHT = 34
SIDEBAR_GAP = 14
BAR_NAMES_WIDTH = 68
ROW_GAP = 6
THINNEST = Heights(bar=15, ribbon=2)
MAX_BAR_HEIGHT = 48
MAX_PITCH = 124
LONE_ROW_HEIGHT = 200
RIBBON_SHARE = 0.22
MAX_CHARTED_ON_SLIDE = 2
REACH_STEP = 0.25
"""The scale changes only when the promises grow by this share of the largest machine."""


def declare_parts(chart: str) -> Parts:
    """Return the parts of a film with both pictures; `chart` is the name of the chart's part."""
    common = parts.PARTS
    return replace(
        common,
        ids={**common.ids, "nodes": common.ids["nodes"] + "|running", chart: "chart"},
        things={
            **common.things,
            "key/(reservation)/text": "(key|machine/[^/]+)/{}",
            "key/(usage)/text": "(key|machine/[^/]+)/({}|capacity)",
            "machine/[^/]+/(?:memory|disk|roster)/(.+)/name": "(task|machine/[^/]+/[^/]+)/{}",
        },
    )


class Plan(NamedTuple):
    """The machines that get a row, in their order, and what is said about the others."""

    machines: list[MachineUsage]
    hidden: Hidden
    notes: list[Note]


def draw_usage(
    usage: CellUsage,
    board: Board,
    form: Form,
    *,
    title: str | Words = "",
    caption: str | Words = "",
    chart: str = "chart",
    has_chart: bool | None = None,
    has_request: bool = False,
) -> Scene:
    """Return the picture. By default, a slide has the chart only for very few machines."""
    is_phone = form.name == "phone"
    if is_phone:
        form = form._replace(height=PHONE_HEIGHT)
    if has_chart is None:
        has_chart = form.name != "slide" or len(usage.order) <= MAX_CHARTED_ON_SLIDE
    right = form.width - (2 if is_phone else sidebar.WIDTH + SIDEBAR_GAP)
    top = HEADING_HEIGHT + (REQUEST_HEIGHT if has_request else 0)
    bottom = form.height - (sidebar.FOOTER_HEIGHT + ROW_GAP if is_phone else 0)
    rows_bottom = bottom - (timeline.MIN_HEIGHT if has_chart else 0)
    if has_chart and len(usage.order) == 1:
        rows_bottom = min(rows_bottom, top + LONE_ROW_HEIGHT)
    columns = _place_columns(usage, right, is_phone=is_phone)
    plan = _choose_rows(usage, board, columns, rows_bottom - top)
    shapes = [
        *_draw_heading(usage, columns, top),
        *_draw_rows(plan, board, columns, top, rows_bottom),
    ]
    description = list(_describe_rows(plan, board, usage))
    if has_request and board.task is not None:
        request = board._replace(
            stage=QUEUE, labels=usage.labels, outcome="", chosen="", unscored=""
        )
        shapes.append(draw_pill(request, 2, right, 15))
        description += describe_decision(request, ())
    if has_chart:
        box = Box(columns.left, rows_bottom, right - columns.left, bottom - rows_bottom)
        shapes.append(timeline.draw_timeline(usage.timeline, usage.resource, usage.labels, box))
        description.append(timeline.describe_timeline(usage.timeline, usage.resource, chart))
    if is_phone:
        shapes += sidebar.draw_footer(usage, board, right, bottom + ROW_GAP)
    else:
        shapes += sidebar.draw_sidebar(usage, board, form.width - sidebar.WIDTH, bottom)
    description += sidebar.describe_sidebar(usage, board)
    names = frozenset(usage.labels)
    return form.scene(
        shapes,
        title=title and fit_headline(as_bilingual(title), names),
        caption=caption and fit_caption(as_bilingual(caption), names, form),
        description=tuple(description),
    )


def _place_columns(usage: CellUsage, right: float, *, is_phone: bool) -> Columns:
    machines = usage.machines
    name_width = max(widest(usage.labels[machine.name], weight=600) for machine in machines)
    left = BAR_NAMES_WIDTH + (0 if is_phone else round(name_width) + 8)
    capacity = max(1, *(machine.capacity for machine in machines))
    promised = max(machine.total_limit for machine in machines)
    # The room behind the edge is there from the start, so that the first loan moves nothing.
    least_reach = 1.5 if usage.has_reclamation else 1.25
    reach = max(least_reach, math.ceil(promised / capacity / REACH_STEP) * REACH_STEP)
    return Columns(
        usage.resource,
        left,
        right,
        scale=(right - left) / (reach * capacity),
        labels=usage.labels,
        has_name_above=is_phone,
        has_equal_machines=len({machine.capacity for machine in machines}) == 1,
        has_reclamation=usage.has_reclamation,
    )


def _choose_rows(usage: CellUsage, board: Board, columns: Columns, room: float) -> Plan:
    """Return the most important machines, as many as have room with their thinnest bars."""
    for count in range(len(usage.machines), 0, -1):
        machines = sorted(usage.machines[:count], key=lambda row: usage.order.index(row.name))
        omitted = [shortage for row in usage.machines[count:] for shortage in row.shortages]
        summaries = sum_up_shortages([*omitted, *usage.other_shortages], usage.labels)
        notes = [
            rows.make_note(f"shortage/{number}", *summary)
            for number, summary in enumerate(summaries)
        ]
        down = usage.down - {machine.name for machine in machines}
        plan = Plan(machines, Hidden(len(usage.order) - count, down=len(down)), notes)
        lines = sum(len(rows.draw_lines(machine, columns)) for machine in machines)
        lines += len(_draw_folded(plan, board, columns))
        if count * (THINNEST.both_bars + _measure_gap(columns)) + LINE * lines <= room:
            break
    return plan


def _measure_gap(columns: Columns) -> float:
    """Return the room that a row needs besides its bars and the lines below them."""
    return ROW_GAP + (LINE if columns.has_name_above else 0)


def _draw_folded(plan: Plan, board: Board, columns: Columns) -> list[tuple[Shape, ...]]:
    if not plan.hidden.machines:
        return []
    count = muted_text("rest", 2, 0, count_hidden(plan.hidden, board.terms.machine))
    return [(count,), *rows.draw_notes("rest", plan.notes, columns.right)]


def _draw_heading(usage: CellUsage, columns: Columns, top: float) -> Iterator[Shape]:
    resource = usage.resource
    capacity = max(machine.capacity for machine in usage.machines)
    text = name_of(resource)
    if columns.has_equal_machines:
        text = join_with_commas((text, amount(resource, capacity)), Words(": ", "："))
    x = columns.left + capacity * columns.scale
    y = top - 15 + (LINE if columns.has_name_above else 0)
    yield Label(f"column/{resource}", x, y, text, weight=600)


def _draw_rows(
    plan: Plan, board: Board, columns: Columns, top: float, bottom: float
) -> Iterator[Shape]:
    folded = _draw_folded(plan, board, columns)
    used_lines = [len(rows.draw_lines(machine, columns)) for machine in plan.machines]
    count = len(plan.machines)
    room = bottom - top - LINE * len(folded) - count * _measure_gap(columns)
    line_counts = _reserve_lines(used_lines, room)
    height = min((room - LINE * sum(line_counts)) / count, MAX_PITCH)
    ribbon = max(round(RIBBON_SHARE * min(height, 2 * (height - THINNEST.both_bars))), 2)
    heights = Heights(min((height - ribbon) // 2, MAX_BAR_HEIGHT), ribbon)
    y = top + (LINE if columns.has_name_above else 0)
    margin_label: list[Shape] = []
    for number, machine in enumerate(plan.machines):
        yield rows.draw_machine(machine, columns, heights, round(y), is_first=not number)
        has_free_line = not used_lines[number] and line_counts[number] > 0
        margin_label = margin_label or rows.name_margin(
            machine, columns, heights, round(y), has_free_line=has_free_line
        )
        y += height + LINE * line_counts[number] + _measure_gap(columns)
    yield from margin_label
    for number, line in enumerate(folded):
        middle = bottom - LINE * (len(folded) - number - 0.5)
        yield from (rows.move_down(shape, middle) for shape in line)


def _reserve_lines(used_lines: Sequence[int], room: float) -> list[int]:
    """Return the lines below each row. With room to spare, a new note does not move the rows."""
    for least, bars in ((2, 64), (1, THINNEST.both_bars)):
        line_counts = [max(lines, least) for lines in used_lines]
        if LINE * sum(line_counts) + bars * len(line_counts) <= room:
            return line_counts
    return list(used_lines)


def _describe_rows(plan: Plan, board: Board, usage: CellUsage) -> Iterator[StateRow]:
    for machine in plan.machines:
        facts = _describe_machine(machine, usage.resource, has_reclamation=usage.has_reclamation)
        yield StateRow(machine.name, facts, "nodes")
    if plan.hidden.machines:
        facts = tuple(Fact(note.text) for note in plan.notes)
        yield StateRow(count_hidden(plan.hidden, board.terms.machine), facts, "nodes")


@lru_cache(maxsize=256)
def _describe_machine(
    machine: MachineUsage, resource: str, *, has_reclamation: bool
) -> tuple[Fact, ...]:
    facts = [Fact(say("capacity {n}", "容量 {n}", n=amount(resource, machine.capacity)))]
    for share in machine.shares:
        text = say(
            "{task} is promised {limit} and uses {usage}",
            "{task} 获得承诺 {limit}，使用 {usage}",
            task=share.task,
            limit=rows.format_amount(resource, share.limit),
            usage=rows.word_usage(share, resource),
        )
        if share.margin:
            margin = rows.format_amount(resource, share.margin)
            text = say("{x} with {n} more reserved", "{x}，另预留 {n}", x=text, n=margin)
        facts.append(Fact(text))
    if not machine.is_down:
        spare = amount(resource, machine.free)
        facts.append(Fact(rows.word_spare_amount(spare, has_reclamation=has_reclamation)))
    notes = rows.list_notes(machine, NO_LABELS)
    facts += (Fact(note.text, "filter" if note.name == "verdict" else "") for note in notes)
    return tuple(facts)
