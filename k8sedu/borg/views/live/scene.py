"""One moment of the lab: the cell, the progress of its tasks, and the recent usage below them."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import cast

from k8sedu.borg.faults import RUNNING
from k8sedu.borg.frames import CellFrame, LoadFrame, loads_of
from k8sedu.borg.views.usage import strip
from k8sedu.borg.views.usage.totals import UNITS, Sample
from k8sedu.stage.layout.labels import Labels
from k8sedu.stage.scenes.forms import Form
from k8sedu.stage.scenes.motion import Number, Ramp
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Group, Rect, Shape
from k8sedu.trace import Frozen
from k8sedu.workload.views.decision import parts
from k8sedu.workload.views.decision.board import OUTCOME, Board, Moment
from k8sedu.workload.views.decision.layout import AREAS, choose_visible_rows, measure_rows
from k8sedu.workload.views.decision.scene import PHONE_FOOTER_Y, draw_cell, settle_rows

PARTS = replace(
    parts.PARTS,
    ids={**parts.PARTS.ids, "nodes": parts.PARTS.ids["nodes"] + "|running", "usage": "usage"},
)
MAX_PANELS = 2
PROGRESS_HEIGHT = 2.5
STRIP_GAP = 4
FOOTER_HEIGHT = 22
"""The room above and below the middle of the replicas on a phone."""


def draw_live_scene(
    moment: Moment,
    frame: CellFrame,
    samples: Sequence[Sample],
    form: Form,
    *,
    labels: Labels,
    jobs: Frozen,
) -> Scene:
    """Draw a moment. The usage takes the place in which an animation repeats the chosen machine."""
    rows = tuple(settle_rows(moment.board, moment.board.rows))
    # The key of the strip also explains the gauges.
    board = moment.board._replace(rows=rows, landing=None, outcome="", key=moment.board.key[:1])
    rows_bottom, strip_top = _divide_height(board, form)
    area = AREAS[form.name]._replace(bottom=rows_bottom)
    scene = draw_cell(
        board, form, title=moment.title, caption=moment.caption, labels=labels, area=area
    )
    shapes: list[Shape] = []
    for shape in scene.shapes:
        if shape.id.startswith("machine/"):
            shapes += _lift_tasks(cast("Group", shape), frame, jobs)
        elif shape.id != f"stage/{OUTCOME}":
            shapes.append(shape)
    resources = [name for name in board.resources if name in UNITS][:MAX_PANELS]
    shapes += strip.draw_usage_strip(
        samples, resources, moment.time_us, left=area.left, right=area.right, top=strip_top
    )
    return replace(
        scene,
        shapes=tuple(shapes),
        height=strip_top + strip.HEIGHT,
        stages=(),
        stage=0,
        description=scene.description + strip.describe_usage_strip(samples[-1].totals, resources),
    )


def _divide_height(board: Board, form: Form) -> tuple[float, float]:
    """Return where the rows end, and where the strip begins."""
    if form.name == "phone":
        return PHONE_FOOTER_Y - FOOTER_HEIGHT, PHONE_FOOTER_Y + FOOTER_HEIGHT
    rows, hidden = choose_visible_rows(board, form)
    needed_bottom = AREAS[form.name].top + measure_rows(board, rows, hidden, form)
    bottom = max(needed_bottom, form.height - strip.HEIGHT - STRIP_GAP)
    return bottom, bottom + STRIP_GAP


def _lift_tasks(row: Group, frame: CellFrame, jobs: Frozen) -> Iterator[Shape]:
    """Yield a row, and on top of it the name and the progress of each task, with their own menu."""
    machine = row.id.partition("/")[2]
    row_shapes = {shape.id: shape for shape in row.shapes}
    loads = loads_of(frame.more.borglets[machine])
    task_groups = []
    for task in frame.machines[machine].tasks:
        block = cast("Rect | None", row_shapes.get(f"{row.id}/cpu/{task}"))
        if block is None:
            continue
        name_ids = f"{block.id}/name", f"{block.id}/letter"
        shapes = [row_shapes.pop(name_id) for name_id in name_ids if name_id in row_shapes]
        if not shapes:
            continue  # the block is too narrow for a click, or stands for several tasks
        duration_ms = jobs[frame.tasks[task].job].duration_ms
        if duration_ms and task in loads:
            shapes.insert(0, _draw_progress(block, loads[task], 1_000 * duration_ms))
        task_groups.append(
            Group(f"running/{task}", row.x, row.y, tuple(shapes), label=block.label, menu=RUNNING)
        )
    yield replace(row, shapes=tuple(row_shapes.values()))
    yield from task_groups


def _draw_progress(block: Rect, load: LoadFrame, duration_us: int) -> Rect:
    full_width = cast("float", block.w)
    done_width = full_width * (1 - (load.work_us or 0) / duration_us)
    width: Number = done_width
    if load.due_us is not None:
        width = Ramp(load.since_us, load.due_us, done_width, full_width)
    y = cast("float", block.y) - PROGRESS_HEIGHT - 1
    return Rect(f"{block.id}/progress", block.x, y, width, PROGRESS_HEIGHT, fill="green")
