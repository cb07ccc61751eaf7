"""One moment of a schedule: the queue on the left, the machines with their tasks, and why machines
were rejected.

Each machine is a box with a column per resource. A task is a block in every column, as high as its
share of the machine; the empty part is free. Blocks are identified by the task's name, so a task
moves smoothly from the queue to its machine and back. They keep their place (`block_positions`).
While the manager looks for a machine, each box shows why it was rejected, or its score; the chosen
one has a thick border and a check mark. A task that was removed leaves a dashed outline, which
fades with the next step.

Left out: more than 24 machines. The first 24 are drawn and the rest are counted; use a chart for a
cell of thousands.
"""

from collections.abc import Iterable, Iterator, Mapping
from functools import lru_cache
from typing import NamedTuple

from k8sedu.language import Words, plural
from k8sedu.stage.layout.labels import Labels, label_names
from k8sedu.stage.layout.named_box import TextRow, named_box
from k8sedu.stage.layout.text_styles import body_text, bold_text, muted_right, muted_text
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Icon, Label, Rect, Shape
from k8sedu.stage.scenes.text_metrics import fit, text_width
from k8sedu.trace import Frozen
from k8sedu.workload.views.block_positions import BlockTracker, Columns, Span
from k8sedu.workload.views.reasons import short_reason
from k8sedu.workload.views.task_labels import label_replicas

WIDTH = 904.0
HEIGHT = 460.0
QUEUE_WIDTH = 150.0
QUEUE_ROW = 27.0
QUEUE_ROWS = 14
LEFT = 176.0
TOP = 34.0
GAP = 12.0
FONT_SIZE = 14.0
MAX_MACHINES = 24
_MARGIN = 8
_TITLE_Y = 14
_MAX_MACHINE_WIDTH = 236.0
_MAX_MACHINE_HEIGHT = 420.0
# Inside a machine's box:
_PADDING = 10
_NAME_Y = 15
_COLUMN_HEADING_Y = 35
_COLUMN_TOP = 46
_COLUMN_GAP = 6
_VERDICT_HEIGHT = 26
_MIN_LABELED_HEIGHT = 16
_MIN_BORDERED_HEIGHT = 5
NAMES = {
    "cpu": Words("CPU", "CPU"),
    "memory": Words("memory", "内存"),
    "disk": Words("disk", "磁盘"),
    "gpu": Words("GPU", "GPU"),
    "ports": Words("ports", "端口"),
}


class RemovedTask(NamedTuple):
    """A task that was just removed: its name, machine and places, and the icon that shows why."""

    task: str
    machine: str
    spans: Mapping[str, Span]
    icon: str = "swap"


class ShapeCache:
    """The parts of the previous picture. Most steps change only one machine, so a film reuses the
    other parts.
    """

    def __init__(self) -> None:
        """Start without any parts."""
        self._parts: dict[str, tuple[object, tuple[Shape, ...]]] = {}
        """The name of a part → the inputs from which it was drawn, and its shapes."""

    def part(self, name: str, inputs: object, shapes: Iterator[Shape]) -> tuple[Shape, ...]:
        """Return the shapes of a part. `shapes` is only read if the inputs have changed."""
        if name not in self._parts or self._parts[name][0] != inputs:
            self._parts[name] = inputs, tuple(shapes)
        return self._parts[name][1]


def schedule_scene(
    frame: Frozen,
    colours: Mapping[str, str],
    *,
    caption: str | Words = "",
    subtitle: str | Words = "",
    places: Mapping[str, Columns] | None = None,
    ghost: RemovedTask | None = None,
    drawn: ShapeCache | None = None,
    labels: Labels | None = None,
) -> Scene:
    """Draw one moment of any manager's run.

    Args:
        frame: as recorded by `k8sedu.workload.sim.Scribe`.
        colours: job → role of its tasks.
        caption: one sentence about the step.
        subtitle: shown beside the title.
        places: the places of the blocks. A film passes them, so that blocks stay in place; without
            them, blocks are stacked.
        ghost: the task that this step removed.
        drawn: the parts of the previous picture of the same film.
        labels: the labels of the run's tasks; by default, those of this frame.
    """
    if labels is None:
        labels = label_tasks(frame.tasks, frame)
    names = list(frame.machines)
    boxes = machine_boxes(names[:MAX_MACHINES])
    places = BlockTracker().follow(frame) if places is None else places
    drawn = drawn or ShapeCache()
    next_task = frame.verdicts and frame.verdicts.task
    queue_inputs = frame.queue, next_task, [frame.tasks[task] for task in frame.queue[:QUEUE_ROWS]]
    # Machines are cached under their names, so the queue takes the empty name.
    shapes = [
        *drawn.part("", queue_inputs, _draw_queue(frame, colours, labels)),
        *_draw_titles(frame, hidden=len(names) - len(boxes)),
    ]
    for name, box in boxes.items():
        machine = frame.machines[name]
        tasks = [frame.tasks[task] for task in machine.tasks]
        inputs = machine, tasks, box, places[name], _read_verdict(name, frame)
        lazy_shapes = _draw_machine(name, frame, box, colours, places[name], labels=labels)
        shapes.extend(drawn.part(name, inputs, lazy_shapes))
    if ghost is not None and ghost.machine in boxes and frame.machines[ghost.machine].up:
        shapes.extend(_draw_removed_task(ghost, frame, boxes[ghost.machine], labels[ghost.task]))
    return Scene(
        shapes=tuple(shapes),
        caption=caption,
        subtitle=subtitle,
        width=WIDTH,
        height=HEIGHT,
        card_width=0,
    )


def machine_boxes(names: list[str]) -> dict[str, Box]:
    """Return the boxes of the machines: up to three rows of up to eight, as large as possible."""
    if len(names) <= 5:
        rows = 1
    elif len(names) <= 12:
        rows = 2
    else:
        rows = 3
    columns = -(-len(names) // rows) if names else 1  # rounded up
    w = min(_MAX_MACHINE_WIDTH, (WIDTH - LEFT - _MARGIN - GAP * (columns - 1)) / columns)
    h = min(_MAX_MACHINE_HEIGHT, (HEIGHT - TOP - _MARGIN - GAP * (rows - 1)) / rows)
    return {
        name: Box(LEFT + (w + GAP) * (index % columns), TOP + (h + GAP) * (index // columns), w, h)
        for index, name in enumerate(names)
    }


@lru_cache(maxsize=8)
def label_machines(names: tuple[str, ...]) -> Labels:
    """Return the labels of a run's machines. They fit on a page and, twice as large, on a slide."""
    boxes = machine_boxes(list(names[:MAX_MACHINES])).values()
    return label_names(names, min([86, *(box.w - 30 for box in boxes)]), FONT_SIZE, weight=600)


def label_tasks(names: Iterable[str], frame: Frozen) -> Labels:
    """Return the labels of tasks. They fit the queue, and the blocks unless those are tiny."""
    boxes = machine_boxes(list(frame.machines)[:MAX_MACHINES])
    block_widths = [
        column.w - 4
        for name, box in boxes.items()
        for column in _lay_out_columns(frame.machines[name], box).values()
    ]
    usable_widths = [width for width in block_widths if width >= 50]
    return label_replicas(names, min([QUEUE_WIDTH - 50, *usable_widths]), FONT_SIZE)


def _draw_titles(frame: Frozen, *, hidden: int) -> Iterator[Shape]:
    waiting = len(frame.queue)
    queue_title = Words(f"queue: {waiting}", f"队列：{waiting}")
    yield bold_text("title/queue", _MARGIN, _TITLE_Y, queue_title, size=FONT_SIZE)
    up_count = sum(machine.up for machine in frame.machines.values())
    text = Words(
        f"machines: {up_count} of {len(frame.machines)} up",
        f"机器：{len(frame.machines)} 台中 {up_count} 台在线",
    )
    yield bold_text("title/machines", LEFT, _TITLE_Y, text, size=FONT_SIZE)
    if hidden > 0:
        note = Words(
            f"{plural(hidden, 'more machine is', 'more machines are')} not drawn",
            f"另有 {hidden} 台机器未画出",
        )
        yield muted_right("title/hidden", WIDTH - _MARGIN, _TITLE_Y, note, size=FONT_SIZE)


# -- the queue -------------------------------------------------------------------------------------


def _draw_queue(frame: Frozen, colors: Mapping[str, str], labels: Labels) -> Iterator[Shape]:
    """Draw the pending tasks, the next one on top. Each task is a box, which becomes a block when
    the task is placed.
    """
    for row, task in enumerate(frame.queue[:QUEUE_ROWS]):
        entry = frame.tasks[task]
        role = colors[entry.job]
        is_next = frame.verdicts and frame.verdicts.task == task
        bounds = _MARGIN, TOP + QUEUE_ROW * row, QUEUE_WIDTH, QUEUE_ROW - 4
        tooltip = Words(f"task {task}", f"任务 {task}")
        box = Rect(
            f"task/{task}",
            *bounds,
            r=4,
            fill=f"tint:{role}",
            stroke="ink" if is_next else role,
            width=2.5 if is_next else 1.5,
            label=tooltip,
            details=_list_task_details(task, entry),
            layer=2,
        )
        yield from named_box(
            box,
            TextRow("name", labels[task], left=8, label=labels.tooltip(task)),
            TextRow("priority", str(entry.priority), right=8),
            size=FONT_SIZE,
        )
    hidden = len(frame.queue) - QUEUE_ROWS
    if hidden > 0:
        text = Words(f"and {hidden} more", f"还有 {hidden} 个")
        y = TOP + QUEUE_ROW * QUEUE_ROWS + 8
        yield muted_text("queue/more", 16, y, text, size=FONT_SIZE)


def _list_task_details(task: str, entry: Frozen) -> tuple[tuple[str | Words, str], ...]:
    requests = tuple(
        (NAMES[name], format_resource_amount(name, amount))
        for name, amount in entry.request.items()
    )
    return (
        (Words("task", "任务"), task),
        (Words("user", "用户"), entry.user),
        (Words("priority", "优先级"), str(entry.priority)),
        *requests,
    )


def format_resource_amount(name: str, amount: int) -> str:
    """Format an amount with its unit.

    >>> (
    ...     format_resource_amount("cpu", 1500),
    ...     format_resource_amount("memory", 3 * 1024**3),
    ...     format_resource_amount("gpu", 500),
    ... )
    ('1.5', '3 GiB', '0.5')
    """
    if name in {"cpu", "gpu"}:
        return f"{amount / 1000:g}"
    if name == "ports":
        return str(amount)
    return f"{amount / 1024**3:.3g} GiB" if amount >= 1024**3 else f"{amount / 1024**2:.3g} MiB"


# -- a machine -------------------------------------------------------------------------------------


def _draw_machine(
    name: str,
    frame: Frozen,
    box: Box,
    colors: Mapping[str, str],
    columns: Columns,
    *,
    labels: Labels,
) -> Iterator[Shape]:
    machine = frame.machines[name]
    shape_id = f"machine/{name}"
    reason, score, is_chosen = _read_verdict(name, frame)
    rect = _draw_machine_box(name, machine, box, is_chosen=is_chosen)
    machine_labels = label_machines(tuple(frame.machines))
    label = machine_labels[name]
    tooltip = machine_labels.tooltip(name)
    rows = [TextRow("name", label, _NAME_Y, left=_PADDING, weight=600, label=tooltip)]
    zone = machine.attributes.get("zone")
    if zone and text_width(f"{label} zone {zone}", FONT_SIZE) + 32 <= box.w:
        zone_text = Words(f"zone {zone}", f"区 {zone}")
        rows.append(TextRow("zone", zone_text, _NAME_Y, right=_PADDING, fill="muted"))
    yield from named_box(rect, *rows, size=FONT_SIZE)
    if not machine.up:
        center = box.middle, box.level
        yield Icon(f"{shape_id}/cross", *center, "cross", size=34, fill="muted", layer=4)
        return
    yield from _draw_columns(name, frame, box, colors, columns, labels=labels, dimmed=bool(reason))
    yield from _draw_verdict(name, box, reason, score, is_chosen=is_chosen)


def _draw_machine_box(name: str, machine: Frozen, box: Box, *, is_chosen: bool) -> Rect:
    usage = []
    for resource, capacity in machine.capacity.items():
        used = format_resource_amount(resource, machine.used.get(resource, 0))
        usage.append((NAMES[resource], f"{used} / {format_resource_amount(resource, capacity)}"))
    tooltip = Words(f"machine {name}", f"机器 {name}")
    return Rect(
        f"machine/{name}",
        *box,
        r=8,
        fill="card",
        stroke="ink" if is_chosen else "line",
        width=3 if is_chosen else 1.5,
        dashed=not machine.up,
        label=tooltip,
        details=tuple(usage),
        opacity=1.0 if machine.up else 0.6,
    )


def _read_verdict(name: str, frame: Frozen) -> tuple[str, float | None, bool]:
    """Return why the machine was rejected for the current task, its score, and whether it was
    chosen.
    """
    if frame.verdicts is None:
        return "", None, False
    reason, score = frame.verdicts.machines.get(name, ("", None))
    return reason, score, frame.verdicts.chosen == name


def _draw_verdict(
    name: str, box: Box, reason: str, score: float | None, *, is_chosen: bool
) -> Iterator[Shape]:
    y = box.y + box.h - 12
    icon_x = box.x + 15
    text_x = box.x + 26
    max_width = box.w - 34
    text_id = f"machine/{name}/verdict"
    if is_chosen:
        yield Icon(f"machine/{name}/flag", icon_x, y, "check", size=13, fill="green", layer=4)
    if reason:
        yield Icon(f"machine/{name}/out", icon_x, y, "cross", size=11, fill="vermillion", layer=4)
        reason_text = fit(short_reason(reason), max_width, FONT_SIZE)
        yield muted_text(text_id, text_x, y, reason_text, size=FONT_SIZE, layer=4)
    elif score is not None:
        weight = 600 if is_chosen else 400
        score_text = fit(f"{score:.4g}", max_width, FONT_SIZE)
        yield body_text(text_id, text_x, y, score_text, size=FONT_SIZE, weight=weight, layer=4)


def _draw_columns(
    name: str,
    frame: Frozen,
    box: Box,
    colors: Mapping[str, str],
    columns: Columns,
    *,
    labels: Labels,
    dimmed: bool,
) -> Iterator[Shape]:
    """Draw a column per resource, with a block for each task."""
    machine = frame.machines[name]
    for number, (resource, column) in enumerate(_lay_out_columns(machine, box).items()):
        heading = _fit_heading(resource, column.w + 4)
        yield Label(
            f"machine/{name}/{resource}",
            column.x + column.w / 2,
            box.y + _COLUMN_HEADING_Y,
            heading,
            size=FONT_SIZE,
            fill="muted",
            layer=1,
        )
        yield Rect(
            f"machine/{name}/{resource}/column", *column, r=3, fill="paper", stroke="line", layer=1
        )
        for task in machine.tasks:
            entry = frame.tasks[task]
            block = _locate_block(columns[resource][task], column, machine, resource)
            shape_id = f"task/{task}" if number == 0 else f"task/{task}/{resource}"
            if block.h > 0:
                yield _draw_block(
                    shape_id, task, entry, block, role=colors[entry.job], dimmed=dimmed
                )
            if number == 0 and block.h >= _MIN_LABELED_HEIGHT:
                yield from _draw_task_label(task, block, labels, dimmed=dimmed)


def _fit_heading(resource: str, room: float) -> Words:
    """Return the longest form of a resource's name that fits: "memory", "mem" or "m"."""
    candidates = [Words(*(name[:length] for name in NAMES[resource])) for length in (9, 3, 1)]
    return next(
        (heading for heading in candidates if text_width(heading.en, FONT_SIZE) <= room),
        candidates[-1],
    )


def _lay_out_columns(machine: Frozen, box: Box) -> dict[str, Box]:
    """Return resource → the box of its column inside a machine's box."""
    resources = list(machine.capacity)
    w = (box.w - 2 * _PADDING - _COLUMN_GAP * (len(resources) - 1)) / len(resources)
    h = box.h - _COLUMN_TOP - _VERDICT_HEIGHT
    left = box.x + _PADDING
    top = box.y + _COLUMN_TOP
    return {
        resource: Box(left + (w + _COLUMN_GAP) * number, top, w, h)
        for number, resource in enumerate(resources)
    }


def _locate_block(span: Span, column: Box, machine: Frozen, resource: str) -> Box:
    """Return a block's box in its column; an overcommitted column is drawn full."""
    full_amount = max(machine.capacity[resource], machine.used.get(resource, 0), span.end)
    h = column.h * span.size / full_amount
    return Box(column.x, column.y + column.h * (1 - span.end / full_amount), column.w, h)


def _draw_removed_task(
    removed: RemovedTask, frame: Frozen, box: Box, label: str
) -> Iterator[Shape]:
    """Draw the outline of the task that was just removed."""
    machine = frame.machines[removed.machine]
    for number, (resource, column) in enumerate(_lay_out_columns(machine, box).items()):
        block = _locate_block(removed.spans[resource], column, machine, resource)
        if block.h > 0:
            yield Rect(
                f"ghost/{removed.task}/{resource}",
                *block,
                r=2,
                stroke="muted",
                width=1.5,
                dashed=True,
                opacity=0.9,
                layer=4,
            )
        if number == 0 and block.h >= _MIN_LABELED_HEIGHT:
            middle = block.y + block.h / 2
            label_fits = text_width(label, FONT_SIZE) <= block.w - 30
            x = block.x + (14 if label_fits else block.w / 2)
            yield Icon(
                f"ghost/{removed.task}/icon",
                x,
                middle,
                removed.icon,
                size=13,
                fill="vermillion",
                layer=5,
            )
            if label_fits:
                yield muted_text(
                    f"ghost/{removed.task}/name",
                    block.x + 25,
                    middle,
                    label,
                    size=FONT_SIZE,
                    layer=5,
                )


def _draw_block(
    shape_id: str, task: str, entry: Frozen, box: Box, *, role: str, dimmed: bool
) -> Shape:
    """Draw a task's block in one column. In the first column it has the same identity as the task's
    box in the queue. Thin blocks have no border.
    """
    has_border = box.h >= _MIN_BORDERED_HEIGHT
    tooltip = Words(f"task {task}", f"任务 {task}")
    return Rect(
        shape_id,
        *box,
        r=2 if has_border else 0,
        fill=f"tint:{role}",
        stroke=role if has_border else "paper",
        width=1.0 if has_border else 0.5,
        opacity=0.45 if dimmed else 1.0,
        label=tooltip,
        details=_list_task_details(task, entry),
        layer=2,
    )


def _draw_task_label(task: str, box: Box, labels: Labels, *, dimmed: bool) -> Iterator[Shape]:
    """Draw the task's label in its block, if it has room."""
    name = labels[task]
    if text_width(name, FONT_SIZE) <= box.w - 4:
        fill = "muted" if dimmed else "ink"
        yield Label(
            f"task/{task}/name",
            box.x + box.w / 2,
            box.y + box.h / 2,
            name,
            size=FONT_SIZE,
            fill=fill,
            label=labels.tooltip(task),
            layer=3,
        )
