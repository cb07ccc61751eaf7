"""A machine as a row: a bar for each resource with its tasks to scale, a verdict, and a score."""

from __future__ import annotations

from collections.abc import Iterator
from functools import lru_cache
from itertools import groupby
from typing import Any, NamedTuple, cast

from k8sedu.language import Words, both, say, separated
from k8sedu.stage.layout.labels import Labels
from k8sedu.stage.layout.text_styles import body_right, body_text, bold_text
from k8sedu.stage.scenes.forms import LETTER
from k8sedu.stage.scenes.outlines import fixed
from k8sedu.stage.scenes.shapes import Group, Icon, Label, Path, Rect, Shape
from k8sedu.stage.scenes.text_metrics import BOLD, fit, widest
from k8sedu.workload.views.decision.amounts import amount, fitting, number, wrapped
from k8sedu.workload.views.decision.board import Amounts, Row, Score, Task, Terms, Verdict
from k8sedu.workload.views.decision.key import PATTERN_PITCH, draw_gauges, draw_pattern
from k8sedu.workload.views.decision.layout import GAP, LEAST_PITCH, TWO_LINE_PITCH, Bar, Layout
from k8sedu.workload.views.decision.roster import Slot, Unlabeled, draw_roster

INKS = {
    "check": "green",
    "cross": "vermillion",
    "alert": "vermillion",
    "swap": "blue",
    "flag": "blue",
    "dot": "grey",
}
LOOKS: dict[str, dict[str, Any]] = {
    "acting": {"fill": "orange"},
    "planned": {"fill": "wash:orange", "stroke": "orange", "dashed": True},
    "lifted": {"fill": "paper", "stroke": "grey", "dashed": True, "width": 1},
    "lost": {"fill": "tint:vermillion", "stroke": "grey", "dashed": True, "width": 1},
}
THIN = 6.0
"""Neighboring tasks that are thinner than this are drawn as one block."""
LINE = 15.5
TIGHT_LINE = 14.0
DOT = " · "

LANDING_HEIGHT = 24
MILLICORES = 1000
LEAST_CORE_WIDTH = 12
"""Narrower cores get no dividing lines."""
NEXT_BAR_MARGIN = 4
"""The part of the gap between two bars that blocks and labels leave free."""
REQUEST_INSET = 1.5
REQUEST_STRIP = 0.25
"""The share of its height that a rejected request keeps where it lies over tasks."""
SIGN_TO_TEXT = 12
LOAN_STRIP = 0.2
"""The share of its height that a block keeps where it has lent its room."""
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


def look(task: Task) -> dict[str, Any]:
    """Return the fill and the outline of a task."""
    if task.state in {"exposed", "victim"}:
        return {"fill": f"tint:{task.role}", "stroke": "vermillion", "dashed": True}
    return LOOKS.get(task.state) or {"fill": f"tint:{task.role}"}


def ink(task: Task) -> dict[str, Any]:
    """Return the color and the weight of a task's name."""
    return {"fill": "on:orange", "weight": 600} if task.state == "acting" else {"fill": "ink"}


@lru_cache(maxsize=1024)  # most machines do not change from one step to the next
def draw_machine(
    own: str, row: Row, terms: Terms, layout: Layout, *, y: float, asked: Amounts
) -> Group:
    """Draw a row whose upper edge is at `y`. `asked` is the request of the task in question."""
    area = layout.area
    middle = layout.bar_y + layout.bar_h / 2
    name = layout.labels[row.name]
    is_out = row.is_down or (row.verdict is not None and row.verdict.sign == "cross")
    style: dict[str, Any] = {"size": layout.size, "fill": "muted" if is_out else "ink"}
    style["label"] = layout.labels.tooltip(row.name)
    parts: list[Shape] = [bold_text(f"{own}/name", area.left, middle, name, **style)]
    contents, unlabeled = _draw_contents(own, row._replace(verdict=None, score=None), terms, layout)
    parts += contents
    if row.verdict is not None:
        parts += _recall_requests(own, row._replace(score=None), row.verdict, layout, asked)
        has_score = row.score is not None
        parts += _recall_verdict(own, row.verdict._replace(asks=()), layout, has_score=has_score)
    if unlabeled and layout.has_key:
        slots = tuple(_find_slots(own, row, layout, parts))
        parts += draw_roster(f"{own}/roster", unlabeled, slots, layout.labels)
    # Labels come last, so that no block or outline covers them.
    parts.sort(key=lambda part: isinstance(part, Label))
    label = separated((terms.machine, row.name), both(" "))
    return Group(own, 0, y, tuple(parts), label=label, details=row.details, menu=row.menu)


def draw_landing(row: Row, terms: Terms, layout: Layout, y: float) -> Group:
    """Draw the chosen machine after the decision, below the other rows."""
    alone = layout._replace(
        pitch=LANDING_HEIGHT, bar_h=LANDING_HEIGHT, is_beside=True, gauge_growth=0
    )
    bare = row._replace(verdict=None, menu=None, details=())
    return draw_machine("landing", bare, terms, alone, y=y, asked=())


@lru_cache(maxsize=512)  # a verdict changes more often than the tasks do
def _draw_contents(
    own: str, row: Row, terms: Terms, layout: Layout
) -> tuple[tuple[Shape, ...], tuple[Unlabeled, ...]]:
    """Return the attributes, bars and gauges of a machine, and the tasks that got no label."""
    middle = layout.bar_y + layout.bar_h / 2
    parts: list[Shape] = []
    for column in layout.attributes:
        value = row.attributes[column.place]
        name = f"{own}/attribute/{column.name}"
        about = f"{column.name}={value}"
        parts.append(body_text(name, column.x, middle, column.labels[value], label=about))
    for place in range(len(layout.bars)):
        parts += _draw_bar(own, row, place, terms, layout)
    if row.reserved and layout.has_key:
        parts += draw_gauges(own, row, layout)
    return tuple(parts), tuple(_find_unlabeled(own, row, layout, parts))


def _find_unlabeled(
    machine: str, row: Row, layout: Layout, parts: list[Shape]
) -> Iterator[Unlabeled]:
    bar = layout.bars[0]
    middle = layout.bar_y + layout.bar_h / 2
    shapes = {part.id: part for part in parts}
    for task in row.tasks:
        own = f"{machine}/{bar.resource}/{task.name}"
        if f"{own}/name" in shapes:
            continue
        block = cast("Rect | None", shapes.get(own))
        letter = None
        # A block of merged tasks has the id of the first one, but may hold other jobs, too.
        is_alone = task.held(0) * bar.scale >= THIN
        wide = cast("float", block.w) if block and is_alone else 0
        if block and wide >= max(widest(task.letter) + 2, THIN):
            at = cast("float", block.x) + wide / 2, middle
            letter = Label(f"{own}/letter", *at, task.letter, halo=block.fill, **ink(task))
        band = task.tag if layout.has_bands and not is_alone else ""
        yield Unlabeled(task.name, task.owner or task.name, letter, band)


def _find_slots(own: str, row: Row, layout: Layout, parts: list[Shape]) -> Iterator[Slot]:
    """Yield the free room of a row: in the first bar, behind the verdict, and beside the bars."""
    area = layout.area
    bar = layout.bars[0]
    middle = layout.bar_y + layout.bar_h / 2
    if not (row.verdict and row.verdict.asks):
        x = bar.x + row.used(0) * bar.scale + 4
        yield Slot(x, middle, bar.x + row.capacity[0] * bar.scale - 3 - x)
    if own == "landing":
        return  # the thread ends behind its bars
    right = area.scores - _SCORE_MARGIN if row.score else area.right
    verdict = [part for part in parts if part.id.startswith(f"{own}/verdict")]
    if layout.is_beside:
        x = area.narrow + GAP
        if not verdict and layout.pitch >= TWO_LINE_PITCH:
            yield Slot(x, middle - TIGHT_LINE / 2, right - x)
            yield Slot(x, middle + TIGHT_LINE / 2, right - x)
        elif not verdict:
            yield Slot(x, middle, right - x)
        return
    x = layout.indent
    if verdict:
        text = cast("Words", cast("Label", verdict[0]).text)
        x = layout.indent + _SIGN_INSET + SIGN_TO_TEXT + widest(text) + _VERDICT_TO_ROSTER
    y = layout.bar_y + layout.bar_h + layout.gauge_growth + _VERDICT_DROP
    yield Slot(x, y, right - x)
    if y + 1.5 * TIGHT_LINE <= layout.pitch:
        yield Slot(layout.indent, y + TIGHT_LINE, right - layout.indent)
    if layout.has_terms and not row.score:
        x = area.bars + GAP
        offsets = (-TIGHT_LINE / 2, TIGHT_LINE / 2) if layout.pitch >= LEAST_PITCH else (0,)
        yield from (Slot(x, middle + offset, right + GAP - 2 - x) for offset in offsets)


def _draw_bar(own: str, row: Row, place: int, terms: Terms, layout: Layout) -> Iterator[Shape]:
    bar = layout.bars[place]
    y = layout.bar_y
    high = layout.bar_h
    wide = row.capacity[place] * bar.scale
    name = f"{own}/{bar.resource}"
    edge = "vermillion" if row.is_down else "grey"
    fill = "tint:vermillion" if row.is_down else "paper"
    yield Rect(name, bar.x, y, wide, high, r=4, fill=fill, stroke=edge, width=0.8)
    if bar.resource == "cpu" and bar.scale * MILLICORES >= LEAST_CORE_WIDTH:
        cores = range(MILLICORES, row.capacity[place], MILLICORES)
        if lines := "".join(f"M{fixed(core * bar.scale)},1V{fixed(high - 1)}" for core in cores):
            yield Path(f"{name}/cores", lines, x=bar.x, y=y, stroke="line", width=0.6)
    blocks = list(_blocks(row, place, bar, terms))
    for block in blocks:
        yield from _recall_block(f"{name}/{block.task.name}", block, layout, is_named=place == 0)
    if place and layout.has_key:
        yield from _draw_bands(name, blocks, y + high - 0.5)
    yield from _draw_loans(name, blocks, place, layout, bar.x + wide)


def _draw_loans(
    own: str, blocks: list[Block], place: int, layout: Layout, edge: float
) -> Iterator[Shape]:
    """Continue each lender's block up to its limit, as a strip over the tasks that follow it."""
    bar = layout.bars[place]
    for task, x, held in blocks:
        lent = task.lent[place] if task.lent else 0
        wide = min(lent * bar.scale, edge - x - held)
        if wide < 1:
            continue
        about = say("lent by {task}", "由 {task} 借出", task=task.name)
        box = x + held - 1, layout.bar_y + 0.5, wide + 1, LOAN_STRIP * layout.bar_h
        yield Rect(
            f"{own}/{task.name}/lent",
            *box,
            fill=f"tint:{task.role}",
            stroke=task.role,
            width=0.8,
            label=about,
        )


def _draw_bands(own: str, blocks: list[Block], bottom: float) -> Iterator[Shape]:
    """Draw one pattern across adjacent blocks of a band, since single blocks are too narrow."""
    for place, (pattern, neighbors) in enumerate(groupby(blocks, lambda block: block.task.pattern)):
        group = list(neighbors)
        wide = sum(block.w for block in group)
        if pattern and wide >= PATTERN_PITCH:
            yield draw_pattern(f"{own}/band/{place}", pattern, group[0].x, bottom, wide)


@lru_cache(maxsize=1024)  # a new task leaves most blocks of its machine where they are
def _recall_block(own: str, block: Block, layout: Layout, *, is_named: bool) -> tuple[Shape, ...]:
    return tuple(_draw_block(own, block, layout, is_named=is_named))


def _blocks(row: Row, place: int, bar: Bar, terms: Terms) -> Iterator[Block]:
    """Yield the blocks of a bar from left to right. Thin neighbors that look alike are merged."""
    x = bar.x
    tasks = [task for task in row.tasks if task.request[place]]

    def kind(task: Task) -> tuple[str, str]:
        is_thin = task.held(place) * bar.scale < THIN
        return (task.role + task.pattern, task.state) if is_thin else (task.name, "alone")

    for _, neighbors in groupby(tasks, kind):
        group = list(neighbors)
        wide = sum(task.held(place) for task in group) * bar.scale
        task = group[0]
        if len(group) > 1:
            count = separated((str(len(group)), terms.tasks), both(" "))
            task = task._replace(tag=count, about=count, request=(), lent=())
        # A nominated Pod may wait for room that its victims still hold.
        room = bar.x + bar.w + GAP - NEXT_BAR_MARGIN - x
        yield Block(task, x, max(min(wide, room), 0))
        x += wide


def _draw_block(own: str, block: Block, layout: Layout, *, is_named: bool) -> Iterator[Shape]:
    task, x, wide = block
    if not wide:
        return
    y = layout.bar_y
    high = layout.bar_h
    inset = min(0.75, wide / 4)
    about = task.about or task.name
    yield Rect(own, x + inset, y + 0.5, wide - 2 * inset, high - 1, r=3, label=about, **look(task))
    if not is_named:
        return
    if task.pattern and layout.has_key and wide >= PATTERN_PITCH:
        yield draw_pattern(f"{own}/pattern", task.pattern, x, y + high - 0.5, wide)
    room = (wide - _LABEL_PADDING) / (BOLD if task.state == "acting" else 1)
    wordings = _names(task, layout.labels)
    if layout.has_key and not task.request:
        return  # the roster names the tasks of a merged block
    # A label that is cut again would look like those of its neighbors.
    if wordings and min(map(widest, wordings)) <= room:
        text = fitting(wordings, room, LETTER)
        # The outline of a request may cross the block, and must pass behind its name.
        at = x + wide / 2, y + high / 2
        yield Label(f"{own}/name", *at, text, halo=look(task)["fill"], **ink(task))
        if task.state == "lost" and widest(text) + 2 * CROSS_SIZE <= room:
            left = x + (wide - widest(text) - CROSS_SIZE) / 2
            yield Icon(
                f"{own}/lost", left, y + high / 2, "cross", size=CROSS_SIZE, fill="vermillion"
            )


def _names(task: Task, labels: Labels) -> list[str | Words]:
    """Return the labels for a block, the longest first. Merged tasks have only their count."""
    if not task.request:
        return [task.tag]
    whole = task.shown_as or task.name
    name = labels[whole]
    job = whole.partition("/")[0] if "/" in whole else name
    if not task.tag or task.state in {"acting", "planned", "lost"}:
        return [whole, name, job]
    return [separated((whole, task.tag), both(DOT)), whole, name, job]


@lru_cache(maxsize=64)  # the outline stays while the scores appear
def _recall_requests(
    own: str, row: Row, verdict: Verdict, layout: Layout, request: Amounts
) -> tuple[Shape, ...]:
    return tuple(_draw_requests(own, row, verdict, layout, request))


def _draw_requests(
    own: str, row: Row, verdict: Verdict, layout: Layout, request: Amounts
) -> Iterator[Shape]:
    """Yield the request as an outline that begins where the free room begins."""
    role = "vermillion" if verdict.sign == "cross" else "orange"
    y = layout.bar_y
    high = layout.bar_h
    for place, used in verdict.asks:
        if used > row.capacity[place]:
            continue  # a nominated Pod already sticks out of the machine, in the same place
        tall = high - 2 * REQUEST_INSET
        fill = None
        if verdict.sign == "cross" and used < row.used(place):
            # Around a task that keeps running, the outline would look like that of a victim.
            tall *= REQUEST_STRIP
            fill = "paper"
        bar = layout.bars[place]
        x = bar.x + used * bar.scale
        wide = max(request[place] * bar.scale, 2)
        room = bar.x + bar.w + GAP - 5 - x
        name = f"{own}/request/{bar.resource}"
        if wide > room:
            # The request is longer than the column; a pointed end shows that it continues.
            neck = fixed(room - _TIP_LENGTH)
            tip = fixed(room)
            outline = f"M0,0H{neck}L{tip},{fixed(tall / 2)}L{neck},{fixed(tall)}H0Z"
            yield Path(name, outline, x=x, y=y + REQUEST_INSET, fill=fill, stroke=role, dashed=True)
            continue
        yield Rect(name, x, y + REQUEST_INSET, wide, tall, r=3, fill=fill, stroke=role, dashed=True)
        wordings: list[str | Words] = [
            amount(bar.resource, request[place]),
            number(bar.resource, request[place]),
        ]
        # The machine's edge may divide the outline; the amount goes into the longer part.
        inside = min((row.capacity[place] - used) * bar.scale, wide)
        left, part = (x, inside) if inside >= wide / 2 else (x + inside, wide - inside)
        text = next((each for each in wordings if widest(each) + _LABEL_PADDING <= part), None)
        if text is not None and used >= row.used(place):
            at = left + part / 2, y + high / 2
            yield Label(f"{name}/amount", *at, text, fill=f"text:{role}", halo="paper")


@lru_cache(maxsize=128)
def _recall_verdict(
    own: str, verdict: Verdict, layout: Layout, *, has_score: bool
) -> tuple[Shape, ...]:
    return tuple(_draw_verdict(own, verdict, layout, has_score=has_score))


def _draw_verdict(
    own: str, verdict: Verdict, layout: Layout, *, has_score: bool
) -> Iterator[Shape]:
    role = INKS[verdict.sign]
    if layout.is_beside:
        x = layout.area.narrow + GAP + _SIGN_INSET
        y = layout.bar_y + layout.bar_h / 2
    else:
        x = layout.indent + _SIGN_INSET
        y = layout.bar_y + (layout.bar_h + layout.gauge_growth + _VERDICT_DROP)
    is_crowded = has_score and (layout.is_beside or layout.has_terms)
    right = layout.area.scores - _SCORE_MARGIN if is_crowded else layout.area.right
    room = right - x - SIGN_TO_TEXT
    yield Icon(f"{own}/sign", x, y, verdict.sign, size=layout.size, fill=role)
    whole = separated(verdict.reasons, Words("; ", "；"))
    size = layout.size
    has_two_lines = layout.is_beside and layout.pitch >= TWO_LINE_PITCH
    if widest(whole, size) > room:
        size = LETTER
    lines = _two_lines(verdict, whole, room) if has_two_lines and widest(whole) > room else []
    lines = lines or [fitting([whole, verdict.brief or verdict.reasons[0]], room, size)]
    for place, text in enumerate(lines):
        at = x + SIGN_TO_TEXT, y + TIGHT_LINE * (place - (len(lines) - 1) / 2)
        name = f"{own}/verdict" if place == 0 else f"{own}/verdict/more"
        yield body_text(name, *at, text, size=size, fill=f"text:{role}", label=whole)


def _two_lines(verdict: Verdict, whole: Words, room: float) -> list[Words]:
    """Return a verdict on two lines, or nothing if it needs more."""
    if len(verdict.reasons) == 2 and max(map(widest, verdict.reasons)) <= room:
        return list(verdict.reasons)
    lines = wrapped(whole, room)
    return lines if len(lines) == 2 else []


@lru_cache(maxsize=256)
def draw_score(own: str, scored: Score, layout: Layout, y: float) -> Group:
    """Draw the score of the row at `y`, below its terms if they have room."""
    left = layout.area.scores
    right = layout.area.right
    if not layout.has_terms:
        size = 19.0 if layout.size > LETTER else 14.0
        fills_column = size * (right - left + 6) / widest(scored.total, size, weight=700)
        size = max(min(size, fills_column), 13)
        middle = layout.bar_y + layout.bar_h / 2
        total = body_right(f"{own}/total", right, middle, scored.total, size=size, weight=700)
        return Group(own, 0, y, (total,), label=scored.about or scored.total)
    # Show all terms or none, because a subset would not add up to the total.
    terms = scored.terms if (len(scored.terms) + 1) * TIGHT_LINE <= layout.pitch else ()
    lines = [*terms, (scored.name, scored.total)]
    pitch = min(LINE, layout.pitch / len(lines))
    parts = []
    for place, (name, value) in enumerate(lines):
        is_total = place == len(terms)
        line = f"{own}/total" if is_total else f"{own}/term/{place}"
        middle = layout.pitch / 2 + pitch * (place - len(terms) / 2)
        style: dict[str, Any] = {"weight": 700} if is_total else {"fill": "muted"}
        value_width = widest(value, weight=700 if is_total else 400)
        room = (right - left - value_width - 4) / (BOLD if is_total else 1)
        parts.append(body_text(f"{line}/name", left, middle, fit(name, room), **style))
        parts.append(body_right(line, right, middle, value, **style))
    return Group(own, 0, y, tuple(parts), label=scored.about or scored.total)
