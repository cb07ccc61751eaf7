"""A machine as a row: a bar for each resource with its tasks to scale, a verdict, and a score.

A task is a *block* in each bar, and has its name in the first. Narrow neighbors of one job share a
label. The *roster* names the remaining tasks; it is written into *slots*, the free spaces of the
row. A *band* is a class of priorities. The *landing* is a copy of the chosen machine below the
other rows. `layout` explains pitch and key, and `board` the states of a task.

Before a cached function is called, the fields that it does not need are cleared for more hits.
"""

from collections.abc import Iterator
from functools import lru_cache
from itertools import groupby
from typing import Any, NamedTuple, cast

from k8sedu.language import Words, as_bilingual, join_with_commas
from k8sedu.stage.layout.labels import Labels, label_names
from k8sedu.stage.layout.text_styles import body_right, body_text, bold_text
from k8sedu.stage.scenes.forms import LETTER
from k8sedu.stage.scenes.outlines import format_svg_number
from k8sedu.stage.scenes.shapes import Group, Icon, Label, Path, Rect, Shape
from k8sedu.stage.scenes.text_metrics import BOLD, fit, widest
from k8sedu.workload.views.decision.amounts import (
    amount,
    choose_fitting_text,
    format_resource_number,
    wrap_both_languages,
)
from k8sedu.workload.views.decision.board import Amounts, Row, Score, Task, Terms, Verdict
from k8sedu.workload.views.decision.key import PATTERN_PITCH, draw_pattern
from k8sedu.workload.views.decision.layout import GAP, MIN_PITCH, TWO_LINE_PITCH, Bar, Layout
from k8sedu.workload.views.decision.roster import Slot, Unlabeled, draw_roster

VERDICT_COLORS = {
    "check": "green",
    "cross": "vermillion",
    "alert": "vermillion",
    "swap": "blue",
    "flag": "blue",
    "dot": "grey",
}
STATE_STYLES: dict[str, dict[str, Any]] = {
    "planned": {"fill": "wash:orange", "stroke": "orange", "dashed": True},
    "lifted": {"fill": "paper", "stroke": "grey", "dashed": True, "width": 1},
    "lost": {"fill": "tint:vermillion", "stroke": "grey", "dashed": True, "width": 1},
}
ACTING_OUTLINE: dict[str, Any] = {"stroke": "orange", "width": 2.5}
"""Marks the task in question, which keeps the color of its job."""
MIN_NAME_LETTERS = 3
THIN = 6.0
"""Neighboring tasks that are thinner than this are drawn as one block."""
LINE = 15.5
TIGHT_LINE = 14.0
DOT = " · "

LANDING_HEIGHT = 24
MILLICORES = 1000
MIN_CORE_WIDTH = 12
"""Narrower cores get no dividing lines."""
NEXT_BAR_MARGIN = 4
"""The part of the gap between two bars that blocks and labels leave free."""
REQUEST_INSET = 1.5
REQUEST_STRIP = 0.25
"""The share of its height that a rejected request keeps where it lies over tasks."""
SIGN_TO_TEXT = 12
CROSS_SIZE = 12
_SIGN_INSET = 6
_VERDICT_DROP = 12
"""From the lower edge of the bars to the middle of a verdict below them."""
_VERDICT_TO_ROSTER = 10
_SCORE_MARGIN = 4
_LABEL_PADDING = 6
_TIP_LENGTH = 6


class Block(NamedTuple):
    """The place of a task in a bar."""

    task: Task
    x: float
    w: float


def task_box_style(task: Task) -> dict[str, Any]:
    """Return the fill and the outline of a task."""
    if task.state in {"exposed", "victim"}:
        return {"fill": f"tint:{task.role}", "stroke": "vermillion", "dashed": True}
    if task.state == "acting":
        return {"fill": f"tint:{task.role}", **ACTING_OUTLINE}
    return STATE_STYLES.get(task.state) or {"fill": f"tint:{task.role}"}


def task_text_style(task: Task) -> dict[str, Any]:
    """Return the color and the weight of a task's name."""
    return {"fill": "ink", "weight": 600} if task.state == "acting" else {"fill": "ink"}


@lru_cache(maxsize=1024)  # most machines do not change from one step to the next
def draw_machine(
    own: str, row: Row, terms: Terms, layout: Layout, *, y: float, asked: Amounts
) -> Group:
    """Draw a row with the id `own`, whose upper edge is at `y`. `asked` is the request of the task
    in question.
    """
    area = layout.area
    middle = layout.bar_y + layout.bar_h / 2
    name = layout.labels[row.name]
    is_excluded = row.is_down or (row.verdict is not None and row.verdict.sign == "cross")
    style: dict[str, Any] = {"size": layout.size, "fill": "muted" if is_excluded else "ink"}
    style["label"] = layout.labels.tooltip(row.name)
    parts: list[Shape] = [bold_text(f"{own}/name", area.left, middle, name, **style)]
    contents, unlabeled = _draw_contents(own, row._replace(verdict=None, score=None), terms, layout)
    parts += contents
    if row.verdict is not None:
        parts += _draw_requests_cached(own, row._replace(score=None), row.verdict, layout, asked)
        has_score = row.score is not None
        parts += _draw_verdict_cached(
            own, row.verdict._replace(asks=()), layout, has_score=has_score
        )
    if unlabeled:
        slots = tuple(_find_slots(own, row, layout, parts))
        parts += draw_roster(f"{own}/roster", unlabeled, slots, layout.labels)
    # Labels come last, so that no block or outline covers them.
    parts.sort(key=lambda part: isinstance(part, Label))
    label = join_with_commas((terms.machine, row.name), as_bilingual(" "))
    return Group(own, 0, y, tuple(parts), label=label, details=row.details, menu=row.menu)


def draw_landing(row: Row, terms: Terms, layout: Layout, y: float) -> Group:
    """Draw the chosen machine after the decision, below the other rows."""
    landing_layout = layout._replace(pitch=LANDING_HEIGHT, bar_h=LANDING_HEIGHT, is_beside=True)
    plain_row = row._replace(verdict=None, menu=None, details=())
    return draw_machine("landing", plain_row, terms, landing_layout, y=y, asked=())


@lru_cache(maxsize=512)  # a verdict changes more often than the tasks do
def _draw_contents(
    shape_id: str, row: Row, terms: Terms, layout: Layout
) -> tuple[tuple[Shape, ...], tuple[Unlabeled, ...]]:
    """Return the attributes and bars of a machine, and the tasks that got no label."""
    middle = layout.bar_y + layout.bar_h / 2
    parts: list[Shape] = []
    for column in layout.attributes:
        value = row.attributes[column.place]
        name = f"{shape_id}/attribute/{column.name}"
        tooltip = f"{column.name}={value}"
        parts.append(body_text(name, column.x, middle, column.labels[value], label=tooltip))
    for resource in range(len(layout.bars)):
        parts += _draw_bar(shape_id, row, resource, terms, layout)
    if not layout.has_key:
        return tuple(parts), ()
    job_labels, unlabeled = _label_narrow_tasks(shape_id, row, layout, parts)
    return (*parts, *job_labels), tuple(unlabeled)


def _label_narrow_tasks(
    row_id: str, row: Row, layout: Layout, parts: list[Shape]
) -> tuple[list[Label], list[Unlabeled]]:
    """Return labels for the tasks that have no name among `parts`, and those left to the roster."""
    bar = layout.bars[0]
    bar_id = f"{row_id}/{bar.resource}"
    shapes = {part.id: part for part in parts}
    jobs = {task.owner or task.name for task in row.tasks}
    labels = []
    unlabeled: list[Unlabeled] = []

    def classify(task: Task) -> tuple[bool, bool, str, bool]:
        is_named = f"{bar_id}/{task.name}/name" in shapes
        is_thin = task.request[0] * bar.scale < THIN
        return is_named, is_thin, task.owner or task.name, task.state == "acting"

    for (is_named, is_thin, job, _), neighbors in groupby(row.tasks, classify):
        if is_named:
            continue
        tasks = list(neighbors)
        # A block of merged thin tasks has the id of the first one, but may hold other jobs, too.
        block_ids = [] if is_thin else [f"{bar_id}/{task.name}" for task in tasks]
        blocks = [cast("Rect", shapes[block_id]) for block_id in block_ids if block_id in shapes]
        label = _label_job(job, tasks, blocks, jobs) if len(blocks) == len(tasks) else None
        if label:
            labels.append(label)
        if label is None or not str(label.text).startswith(f"{job} ×"):
            band = tasks[0].tag if layout.has_bands and is_thin else ""
            unlabeled += (Unlabeled(task.name, job, band) for task in tasks)
    return labels, unlabeled


def _label_job(job: str, tasks: list[Task], blocks: list[Rect], jobs: set[str]) -> Label | None:
    """Return a label across a job's adjacent blocks, if enough of its name fits to recognize it."""
    first = blocks[0]
    left = cast("float", first.x)
    right = cast("float", blocks[-1].x) + cast("float", blocks[-1].w)
    room = right - left - 2
    count = f" ×{len(tasks)}" if len(tasks) > 1 else ""
    name = job
    if widest(job + count) > room:
        name = label_names(jobs, max(room - widest(count), 1))[job]
    is_recognizable = name == job or sum(map(str.isalpha, name)) >= MIN_NAME_LETTERS
    if not is_recognizable or widest(name + count) > room:
        return None
    center = (left + right) / 2, cast("float", first.y) + cast("float", first.h) / 2
    tooltip = ", ".join(task.name for task in tasks)
    return Label(f"{first.id}/job", *center, name + count, halo=first.fill, label=tooltip)


def _find_slots(shape_id: str, row: Row, layout: Layout, parts: list[Shape]) -> Iterator[Slot]:
    """Yield the free room of a row: in the first bar, behind the verdict, and beside the bars."""
    area = layout.area
    bar = layout.bars[0]
    middle = layout.bar_y + layout.bar_h / 2
    # The free end of the first bar, unless the request is drawn there.
    if not (row.verdict and row.verdict.asks):
        x = bar.x + row.used(0) * bar.scale + 4
        yield Slot(x, middle, bar.x + row.capacity[0] * bar.scale - 3 - x)
    if shape_id == "landing":
        return  # the task's orange arrow ends to the right of its bars
    right = area.scores - _SCORE_MARGIN if row.score else area.right
    verdict = [part for part in parts if part.id.startswith(f"{shape_id}/verdict")]
    if layout.is_beside:
        # The column of the verdicts, if this row has none.
        x = area.narrow + GAP
        if not verdict and layout.pitch >= TWO_LINE_PITCH:
            yield Slot(x, middle - TIGHT_LINE / 2, right - x)
            yield Slot(x, middle + TIGHT_LINE / 2, right - x)
        elif not verdict:
            yield Slot(x, middle, right - x)
        return
    # The rest of the verdict's line below the bars, and a second line if the row is tall enough.
    x = layout.indent
    if verdict:
        text = cast("Words", cast("Label", verdict[0]).text)
        x = layout.indent + _SIGN_INSET + SIGN_TO_TEXT + widest(text) + _VERDICT_TO_ROSTER
    y = layout.bar_y + layout.bar_h + _VERDICT_DROP
    yield Slot(x, y, right - x)
    if y + 1.5 * TIGHT_LINE <= layout.pitch:
        yield Slot(layout.indent, y + TIGHT_LINE, right - layout.indent)
    if layout.has_terms and not row.score:
        # The column of the scores, while it is empty.
        x = area.bars + GAP
        offsets = (-TIGHT_LINE / 2, TIGHT_LINE / 2) if layout.pitch >= MIN_PITCH else (0,)
        yield from (Slot(x, middle + offset, right + GAP - 2 - x) for offset in offsets)


def _draw_bar(
    row_id: str, row: Row, resource: int, terms: Terms, layout: Layout
) -> Iterator[Shape]:
    bar = layout.bars[resource]
    y = layout.bar_y
    height = layout.bar_h
    width = row.capacity[resource] * bar.scale
    bar_id = f"{row_id}/{bar.resource}"
    edge = "vermillion" if row.is_down else "grey"
    fill = "tint:vermillion" if row.is_down else "paper"
    yield Rect(bar_id, bar.x, y, width, height, r=4, fill=fill, stroke=edge, width=0.8)
    if bar.resource == "cpu" and bar.scale * MILLICORES >= MIN_CORE_WIDTH:
        cores = range(MILLICORES, row.capacity[resource], MILLICORES)
        if lines := "".join(
            f"M{format_svg_number(core * bar.scale)},1V{format_svg_number(height - 1)}"
            for core in cores
        ):
            yield Path(f"{bar_id}/cores", lines, x=bar.x, y=y, stroke="line", width=0.6)
    blocks = list(_lay_out_blocks(row, resource, bar, terms))
    for block in blocks:
        yield from _draw_block_cached(
            f"{bar_id}/{block.task.name}", block, layout, is_named=resource == 0
        )
    # In the first bar, each block draws its own pattern.
    if resource and layout.has_key:
        yield from _draw_bands(bar_id, blocks, y + height - 0.5)
    if layout.has_key and row.used(resource) > row.capacity[resource]:
        # With reclamation, the blocks can cover the machine's edge.
        x = format_svg_number(bar.x + width)
        yield Path(f"{bar_id}/edge", f"M{x},{y - 3:g}v6m0,{height - 6:g}v6", stroke="ink")


def _draw_bands(bar_id: str, blocks: list[Block], bottom: float) -> Iterator[Shape]:
    """Draw one pattern across adjacent blocks of a band, since single blocks are too narrow."""
    for index, (pattern, neighbors) in enumerate(groupby(blocks, lambda block: block.task.pattern)):
        group = list(neighbors)
        width = sum(block.w for block in group)
        if pattern and width >= PATTERN_PITCH:
            yield draw_pattern(f"{bar_id}/band/{index}", pattern, group[0].x, bottom, width)


@lru_cache(maxsize=1024)  # a new task leaves most blocks of its machine where they are
def _draw_block_cached(
    shape_id: str, block: Block, layout: Layout, *, is_named: bool
) -> tuple[Shape, ...]:
    return tuple(_draw_block(shape_id, block, layout, is_named=is_named))


def _lay_out_blocks(row: Row, resource: int, bar: Bar, terms: Terms) -> Iterator[Block]:
    """Yield the blocks of a bar from left to right. Thin neighbors that look alike are merged."""
    x = bar.x
    tasks = [task for task in row.tasks if task.request[resource]]

    def merge_key(task: Task) -> tuple[str, str]:
        is_thin = task.request[resource] * bar.scale < THIN
        return (task.role + task.pattern, task.state) if is_thin else (task.name, "alone")

    for _, neighbors in groupby(tasks, merge_key):
        group = list(neighbors)
        width = sum(task.request[resource] for task in group) * bar.scale
        task = group[0]
        if len(group) > 1:
            count = join_with_commas((str(len(group)), terms.tasks), as_bilingual(" "))
            # The empty request is what marks a merged block for `_draw_block`.
            task = task._replace(tag=count, about=count, request=())
        # A nominated Pod may wait for room that its victims still hold.
        room = bar.x + bar.w + GAP - NEXT_BAR_MARGIN - x
        yield Block(task, x, max(min(width, room), 0))
        x += width


def _draw_block(shape_id: str, block: Block, layout: Layout, *, is_named: bool) -> Iterator[Shape]:
    task, x, width = block
    if not width:
        return
    y = layout.bar_y
    height = layout.bar_h
    inset = min(0.75, width / 4)
    tooltip = task.about or task.name
    yield Rect(
        shape_id,
        x + inset,
        y + 0.5,
        width - 2 * inset,
        height - 1,
        r=3,
        label=tooltip,
        **task_box_style(task),
    )
    if not is_named:
        return
    if task.pattern and layout.has_key and width >= PATTERN_PITCH:
        yield draw_pattern(f"{shape_id}/pattern", task.pattern, x, y + height - 0.5, width)
    room = (width - _LABEL_PADDING) / (BOLD if task.state == "acting" else 1)
    wordings = _list_block_labels(task, layout.labels)
    if layout.has_key and not task.request:
        return  # the roster names the tasks of a merged block
    # A label that is cut again would look like those of its neighbors.
    if wordings and min(map(widest, wordings)) <= room:
        text = choose_fitting_text(wordings, room, LETTER)
        # The outline of a request may cross the block, and must pass behind its name.
        center = x + width / 2, y + height / 2
        yield Label(
            f"{shape_id}/name",
            *center,
            text,
            halo=task_box_style(task)["fill"],
            **task_text_style(task),
        )
        if task.state == "lost" and widest(text) + 2 * CROSS_SIZE <= room:
            left = x + (width - widest(text) - CROSS_SIZE) / 2
            yield Icon(
                f"{shape_id}/lost",
                left,
                y + height / 2,
                "cross",
                size=CROSS_SIZE,
                fill="vermillion",
            )


def _list_block_labels(task: Task, labels: Labels) -> list[str | Words]:
    """Return the labels for a block, the longest first. Merged tasks have only their count."""
    if not task.request:
        return [task.tag]
    full_name = task.shown_as or task.name
    name = labels[full_name]
    job = full_name.partition("/")[0] if "/" in full_name else name
    if not task.tag or task.state in {"acting", "planned", "lost"}:
        return [full_name, name, job]
    return [join_with_commas((full_name, task.tag), as_bilingual(DOT)), full_name, name, job]


@lru_cache(maxsize=64)  # the outline stays while the scores appear
def _draw_requests_cached(
    row_id: str, row: Row, verdict: Verdict, layout: Layout, request: Amounts
) -> tuple[Shape, ...]:
    return tuple(_draw_requests(row_id, row, verdict, layout, request))


def _draw_requests(
    row_id: str, row: Row, verdict: Verdict, layout: Layout, request: Amounts
) -> Iterator[Shape]:
    """Yield the request as an outline that begins where the free room begins."""
    role = "vermillion" if verdict.sign == "cross" else "orange"
    y = layout.bar_y
    bar_height = layout.bar_h
    for resource, used in verdict.asks:
        if used > row.capacity[resource]:
            continue  # a nominated Pod already sticks out of the machine, in the same place
        height = bar_height - 2 * REQUEST_INSET
        fill = None
        if verdict.sign == "cross" and used < row.used(resource):
            # Around a task that keeps running, the outline would look like that of a victim.
            height *= REQUEST_STRIP
            fill = "paper"
        bar = layout.bars[resource]
        x = bar.x + used * bar.scale
        width = max(request[resource] * bar.scale, 2)
        room = bar.x + bar.w + GAP - 5 - x
        shape_id = f"{row_id}/request/{bar.resource}"
        if width > room:
            # The request is longer than the column; a pointed end shows that it continues.
            neck = format_svg_number(room - _TIP_LENGTH)
            tip = format_svg_number(room)
            tip_y = format_svg_number(height / 2)
            outline = f"M0,0H{neck}L{tip},{tip_y}L{neck},{format_svg_number(height)}H0Z"
            yield Path(
                shape_id, outline, x=x, y=y + REQUEST_INSET, fill=fill, stroke=role, dashed=True
            )
            continue
        yield Rect(
            shape_id, x, y + REQUEST_INSET, width, height, r=3, fill=fill, stroke=role, dashed=True
        )
        wordings: list[str | Words] = [
            amount(bar.resource, request[resource]),
            format_resource_number(bar.resource, request[resource]),
        ]
        # The machine's edge may divide the outline; the amount goes into the longer part.
        inside = min((row.capacity[resource] - used) * bar.scale, width)
        left, part_width = (x, inside) if inside >= width / 2 else (x + inside, width - inside)
        text = next(
            (wording for wording in wordings if widest(wording) + _LABEL_PADDING <= part_width),
            None,
        )
        if text is not None and used >= row.used(resource):
            center = left + part_width / 2, y + bar_height / 2
            yield Label(f"{shape_id}/amount", *center, text, fill=f"text:{role}", halo="paper")


@lru_cache(maxsize=128)
def _draw_verdict_cached(
    row_id: str, verdict: Verdict, layout: Layout, *, has_score: bool
) -> tuple[Shape, ...]:
    return tuple(_draw_verdict(row_id, verdict, layout, has_score=has_score))


def _draw_verdict(
    row_id: str, verdict: Verdict, layout: Layout, *, has_score: bool
) -> Iterator[Shape]:
    """Draw a verdict. If it is too wide, try smaller letters, two lines, and its brief form."""
    role = VERDICT_COLORS[verdict.sign]
    if layout.is_beside:
        x = layout.area.narrow + GAP + _SIGN_INSET
        y = layout.bar_y + layout.bar_h / 2
    else:
        x = layout.indent + _SIGN_INSET
        y = layout.bar_y + (layout.bar_h + _VERDICT_DROP)
    is_crowded = has_score and (layout.is_beside or layout.has_terms)
    right = layout.area.scores - _SCORE_MARGIN if is_crowded else layout.area.right
    room = right - x - SIGN_TO_TEXT
    yield Icon(f"{row_id}/sign", x, y, verdict.sign, size=layout.size, fill=role)
    full_text = join_with_commas(verdict.reasons, Words("; ", "；"))
    size = layout.size
    has_two_lines = layout.is_beside and layout.pitch >= TWO_LINE_PITCH
    if widest(full_text, size) > room:
        size = LETTER
    lines = (
        _split_into_two_lines(verdict, full_text, room)
        if has_two_lines and widest(full_text) > room
        else []
    )
    lines = lines or [
        choose_fitting_text([full_text, verdict.brief or verdict.reasons[0]], room, size)
    ]
    for index, text in enumerate(lines):
        position = x + SIGN_TO_TEXT, y + TIGHT_LINE * (index - (len(lines) - 1) / 2)
        name = f"{row_id}/verdict" if index == 0 else f"{row_id}/verdict/more"
        yield body_text(name, *position, text, size=size, fill=f"text:{role}", label=full_text)


def _split_into_two_lines(verdict: Verdict, full_text: Words, room: float) -> list[Words]:
    """Return a verdict on two lines, or nothing if it needs more."""
    if len(verdict.reasons) == 2 and max(map(widest, verdict.reasons)) <= room:
        return list(verdict.reasons)
    lines = wrap_both_languages(full_text, room)
    return lines if len(lines) == 2 else []


@lru_cache(maxsize=256)
def draw_score(own: str, scored: Score, layout: Layout, y: float) -> Group:
    """Draw the score of the row at `y`, below its terms if they have room. `own` is its id."""
    left = layout.area.scores
    right = layout.area.right
    if not layout.has_terms:
        size = 19.0 if layout.size > LETTER else 14.0
        max_size = size * (right - left + 6) / widest(scored.total, size, weight=700)
        size = max(min(size, max_size), 13)
        middle = layout.bar_y + layout.bar_h / 2
        total = body_right(f"{own}/total", right, middle, scored.total, size=size, weight=700)
        return Group(own, 0, y, (total,), label=scored.about or scored.total)
    # Show all terms or none, because a subset would not add up to the total.
    terms = scored.terms if (len(scored.terms) + 1) * TIGHT_LINE <= layout.pitch else ()
    lines = [*terms, (scored.name, scored.total)]
    pitch = min(LINE, layout.pitch / len(lines))
    parts = []
    for index, (name, value) in enumerate(lines):
        is_total = index == len(terms)
        line_id = f"{own}/total" if is_total else f"{own}/term/{index}"
        middle = layout.pitch / 2 + pitch * (index - len(terms) / 2)
        style: dict[str, Any] = {"weight": 700} if is_total else {"fill": "muted"}
        value_width = widest(value, weight=700 if is_total else 400)
        room = (right - left - value_width - 4) / (BOLD if is_total else 1)
        parts.append(body_text(f"{line_id}/name", left, middle, fit(name, room), **style))
        parts.append(body_right(line_id, right, middle, value, **style))
    return Group(own, 0, y, tuple(parts), label=scored.about or scored.total)
