"""One moment of the lab: a decision, or else promises and usage; and the progress of the tasks."""

from collections.abc import Iterator
from dataclasses import replace
from typing import Any, cast

from k8sedu.borg.faults import RUNNING
from k8sedu.borg.frames import CellFrame, LoadFrame, loads_of
from k8sedu.borg.views.live.moments import NO_NEWS
from k8sedu.borg.views.usage.layers import draw_layered_cell
from k8sedu.borg.views.usage.scene import declare_parts, draw_usage
from k8sedu.borg.views.usage.state import CellUsage
from k8sedu.borg.views.usage.totals import describe_totals
from k8sedu.stage.layout.labels import Labels
from k8sedu.stage.scenes.forms import Form
from k8sedu.stage.scenes.motion import Number, Ramp
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Group, Rect, Shape
from k8sedu.trace import Frozen
from k8sedu.workload.views.decision.board import Moment

CHART = "usage"
PARTS = declare_parts(CHART)
PROGRESS_HEIGHT = 2.5


def draw_live_scene(
    moment: Moment,
    frame: CellFrame,
    usage: CellUsage | None,
    form: Form,
    *,
    labels: Labels,
    jobs: Frozen,
) -> Scene:
    """Draw a moment. One without `usage` is a stage of a decision."""
    board = moment.board
    resource = usage.resource if usage else "cpu"
    title = describe_totals(frame, resource) if moment.title == NO_NEWS else moment.title
    if usage is None:
        scene = draw_layered_cell(board, form, title=title, caption=moment.caption, labels=labels)
    else:
        scene = draw_usage(usage, board, form, title=title, caption=moment.caption, chart=CHART)
    shapes: list[Shape] = []
    for shape in scene.shapes:
        if shape.id.startswith("machine/"):
            shapes += _lift_tasks(cast("Group", shape), frame, jobs, resource)
        else:
            shapes.append(shape)
    return replace(scene, shapes=tuple(shapes), stages=(), stage=0)


def _lift_tasks(row: Group, frame: CellFrame, jobs: Frozen, resource: str) -> Iterator[Shape]:
    """Yield a row, and on top of it the name and the progress of each task, with their own menu."""
    machine = row.id.partition("/")[2]
    row_shapes = {shape.id: shape for shape in row.shapes}
    loads = loads_of(frame.more.borglets[machine])
    task_groups = []
    for task in frame.machines[machine].tasks:
        block = cast("Rect | None", row_shapes.get(f"{row.id}/{resource}/{task}"))
        if block is None:
            continue
        is_group = f"{block.id}/job" in row_shapes
        name_ids = (f"{block.id}/{kind}" for kind in ("name", "job"))
        shapes = [row_shapes.pop(name_id) for name_id in name_ids if name_id in row_shapes]
        if not shapes:
            continue  # the block is too narrow for a click, or stands for several jobs
        duration_ms = jobs[frame.tasks[task].job].duration_ms
        if duration_ms and task in loads and not is_group:
            shapes.insert(0, _draw_progress(block, loads[task], 1_000 * duration_ms))
        # A task keeps its id when it moves, so only a layer keeps it above every row.
        style: dict[str, Any] = {"label": block.label, "menu": RUNNING, "layer": row.layer + 1}
        task_groups.append(Group(f"running/{task}", row.x, row.y, tuple(shapes), **style))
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
