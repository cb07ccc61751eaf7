"""The schedule of any manager, on slides that you can read from the last row of a lecture hall:
which jobs are waiting, and what runs where.

The tasks of a job on one machine are drawn as one block with their number, such as "batch-1 ×3".

Left out: all resources of a machine except the scarcest one, and all machines after the tenth.
"""

from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence

from k8sedu.language import Words, plural
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.animation.lecture import (
    SMALLEST,
    block,
    halo_box,
    lecture,
    picture,
)
from k8sedu.stage.layout.labels import Labels
from k8sedu.stage.layout.text_styles import body_text, bold_text, muted_text
from k8sedu.stage.scenes.shapes import Icon, Label, Rect, Shape
from k8sedu.trace import Frozen, Step
from k8sedu.workload.views.points import (
    choose_run_steps,
)
from k8sedu.workload.views.scene import label_machines
from k8sedu.workload.views.task_labels import label_replicas

LEFT = 250.0
RIGHT = 1250.0
TOP = 24.0
BOTTOM = 540.0
MACHINES_PER_ROW = 5
MAX_MACHINES = 10
MIN_BLOCK_HEIGHT = 36.0
HEADER_HEIGHT = 44.0
JOB_ROOM = 130.0
"""The width of a job's label, which shares the narrowest block with a count."""
_FONT_SIZE = 28
_QUEUE_X = 30
_QUEUE_TOP = TOP + 48
_QUEUE_PITCH = 46
_QUEUE_BLOCK_SIZE = 190.0, 40.0
_MAX_QUEUED_JOBS = 9
_COLUMN_GAP = 16
_ROW_GAP = 20
_BLOCK_GAP = 4
_PADDING = 6
"""Between the edge of a machine and its blocks."""


def schedule_lecture(
    steps: Sequence[Step],
    colours: Mapping[str, str],
    title: str | Words,
    say: Callable[[Step], Words],
) -> Document:
    """Return a schedule as slides. `steps` contains its steps with frames, `colours` the color of
    each job, and `say` returns the long caption of a step.
    """
    machines = label_machines(tuple(steps[0].expect_frame().machines))
    jobs = label_replicas(colours, JOB_ROOM, SMALLEST)
    labels = Labels(jobs | machines)
    frames = []
    for point in choose_run_steps(steps, say):
        step = steps[point.place]
        scene = picture(
            tuple(_draw_slide(step, colours, labels)), machines.rewrite(point.full_caption)
        )
        frames.append(Frame(step.time_us, step.kind, step.actor, scene, is_key=True))
    return lecture(title, frames)


# -- the picture -----------------------------------------------------------------------------------


def _draw_slide(step: Step, colors: Mapping[str, str], labels: Labels) -> Iterator[Shape]:
    frame = step.frame
    assert frame is not None
    yield from _draw_queue(frame, colors, labels)
    names = list(frame["machines"])
    visible = names[:MAX_MACHINES]
    rows = 1 if len(visible) <= MACHINES_PER_ROW else 2
    columns = -(-len(visible) // rows) if visible else 1  # rounded up
    w = (RIGHT - LEFT) / columns
    h = (BOTTOM - TOP) / rows
    for number, name in enumerate(visible):
        row, column = divmod(number, columns)
        box = (
            LEFT + column * w + _COLUMN_GAP / 2,
            TOP + row * h + 4,
            w - _COLUMN_GAP,
            h - _ROW_GAP,
        )
        if name in (step.detail.get("machine"), step.detail.get("node"), step.actor):
            yield halo_box(f"halo/{name}", box, "orange")
        yield from _draw_machine(name, frame, box, colors, labels)
    if len(names) > MAX_MACHINES:
        hidden = len(names) - MAX_MACHINES
        text = Words(f"and {plural(hidden, 'more machine')}", f"另有 {hidden} 台机器")
        yield muted_text("more", _QUEUE_X, BOTTOM - 14, text, size=SMALLEST)


def _count_tasks_by_job(frame: Frozen, tasks: Sequence[str]) -> list[tuple[str, int]]:
    """Count the tasks of each job, in the order in which the jobs first appear."""
    jobs = (frame["tasks"][task]["job"] if task in frame["tasks"] else task for task in tasks)
    return list(Counter(jobs).items())


def label_job_block(job: str, count: int) -> str:
    """Return the label of a block.

    >>> label_job_block("web", 1), label_job_block("web", 4)
    ('web', 'web ×4')
    """
    return job if count == 1 else f"{job} ×{count}"


def _draw_queue(frame: Frozen, colors: Mapping[str, str], labels: Labels) -> Iterator[Shape]:
    """Draw the waiting jobs in the order of the queue."""
    heading = Words(f"waiting: {len(frame['queue'])}", f"等待：{len(frame['queue'])}")
    yield bold_text("queue", _QUEUE_X, TOP + 20, heading, size=_FONT_SIZE)
    jobs = _count_tasks_by_job(frame, frame["queue"])
    for number, (job, count) in enumerate(jobs[:_MAX_QUEUED_JOBS]):
        bounds = (float(_QUEUE_X), _QUEUE_TOP + _QUEUE_PITCH * number, *_QUEUE_BLOCK_SIZE)
        yield block(
            f"queue/{job}", bounds, label_job_block(labels[job], count), colors.get(job, "grey")
        )
    hidden = len(jobs) - _MAX_QUEUED_JOBS
    if hidden > 0:
        note = Words(f"+{hidden} more", f"另有 {hidden} 个")
        queue_bottom = _QUEUE_TOP + _QUEUE_PITCH * _MAX_QUEUED_JOBS
        yield body_text("queue/more", _QUEUE_X, queue_bottom + 14, note, size=_FONT_SIZE)


def _draw_machine(
    name: str,
    frame: Frozen,
    box: tuple[float, float, float, float],
    colors: Mapping[str, str],
    labels: Labels,
) -> Iterator[Shape]:
    """Draw a machine with one block per job. All blocks have the same height; together, they show
    how much of the scarcest resource is used.
    """
    x, y, w, h = box
    machine = frame["machines"][name]
    yield Rect(
        f"machine/{name}",
        x,
        y,
        w,
        h,
        r=12,
        fill="card" if machine["up"] else "paper",
        stroke="ink" if machine["up"] else "grey",
        width=2.5,
        dashed=not machine["up"],
    )
    yield Label(
        f"machine/{name}/name",
        x + w / 2,
        y + HEADER_HEIGHT / 2,
        labels[name],
        size=_FONT_SIZE,
        weight=600,
        label=labels.tooltip(name),
    )
    if not machine["up"]:
        yield Icon(f"machine/{name}/down", x + w / 2, y + h / 2 + 10, "cross", size=70, fill="bad")
        return
    jobs = _count_tasks_by_job(frame, machine["tasks"])
    inner_height = h - HEADER_HEIGHT - _PADDING
    max_blocks = int(inner_height // MIN_BLOCK_HEIGHT)
    if len(jobs) > max_blocks:
        # The last block only counts the remaining tasks.
        hidden_tasks = sum(count for _, count in jobs[max_blocks - 1 :])
        jobs = [*jobs[: max_blocks - 1], (f"+ {hidden_tasks}", 1)]
    capacity = machine["capacity"]
    shares = (used / capacity[key] for key, used in machine["used"].items() if capacity.get(key))
    dominant_share = max(shares, default=0.0)
    block_height = max(
        MIN_BLOCK_HEIGHT, min(1.0, dominant_share) * inner_height / max(len(jobs), 1)
    )
    block_height = min(block_height, inner_height / max(len(jobs), 1))
    block_top = y + h - _PADDING
    for job, count in jobs:
        block_top -= block_height
        bounds = (x + _PADDING, block_top, w - 2 * _PADDING, block_height - _BLOCK_GAP)
        role = colors.get(job, "grey")
        yield block(f"block/{name}/{job}", bounds, label_job_block(labels[job], count), role)
