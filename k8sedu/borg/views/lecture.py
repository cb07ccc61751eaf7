"""Borg's architecture for a slide: replicas, link shards and machines in three rows.

Left out: the log, the names of tasks, and messages in transit; the detailed film shows them.
"""

from collections.abc import Iterator, Sequence

from k8sedu.borg.frames import CellFrame, frame_of
from k8sedu.borg.views.captions import caption, find_statement
from k8sedu.borg.views.layout import Layout
from k8sedu.borg.views.outages import find_outage
from k8sedu.language import Words, plural
from k8sedu.raft.views.words import term_role
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.animation.lecture import (
    WIDTH,
    halo,
    halo_box,
    lecture,
    picture,
    shorten_to_bold_part,
)
from k8sedu.stage.layout.labels import Labels
from k8sedu.stage.layout.named_box import TextRow, named_box
from k8sedu.stage.layout.text_styles import body_text
from k8sedu.stage.scenes.shapes import Circle, Icon, Label, Line, Rect, Shape
from k8sedu.trace import Step
from k8sedu.workload.views.points import choose_run_steps, describe_ending, join_ending

FONT_SIZE = 30.0
MAX_MACHINES = 8
LEFT = 310.0
RIGHT = 1240.0
"""The ends of the row of replicas, which has the scheduler on its left."""
REPLICA_Y = 110.0
RADIUS = 50.0
SHARD_Y = 220.0
SHARD_H = 64.0
MACHINE_Y = 390.0
MACHINE_H = 110.0
SCHEDULER_BOX = (40.0, 60.0, 230.0, 100.0)
"""The x, y, width and height of the scheduler's box."""
_MARGIN = 40
_TITLE_Y = 22
_FOOTER_Y = 536
_SHARD_W = 140
_MAX_MACHINE_W = 200
_MACHINE_GAP = 16


def architecture_lecture(title: str | Words, steps: Sequence[Step]) -> Document:
    """Return the key steps of a run as a film with large letters."""
    labels = Layout([], list(frame_of(steps[0]).machines)).labels
    frames = []
    points = choose_run_steps(steps, _describe_step)
    if outage := find_outage(frame_of(steps[-1])):
        ending, _ = describe_ending(steps)
        points[-1] = points[-1]._replace(caption=join_ending(ending, outage.value))
    for point in points:
        step = steps[point.place]
        scene = picture(list(_draw_cell(step, labels)), labels.rewrite(point.full_caption))
        frames.append(Frame(step.time_us, step.kind, step.actor, scene, is_key=True))
    return lecture(title, frames)


def _describe_step(step: Step) -> Words:
    if step.kind != "poll":
        statement = find_statement(step)
        return statement.join() if statement else shorten_to_bold_part(caption(step))
    shards = step.detail.shards.values()
    reported = sum(shard["lines"] for shard in shards)
    forwarded = sum(shard["passed_lines"] for shard in shards)
    return Words(
        f"**Borglets report {plural(reported, 'line')}; link shards forward {forwarded}.**",
        f"**Borglet 上报 {reported} 行，链接分片转发 {forwarded} 行。**",
    )


def _draw_cell(step: Step, labels: Labels) -> Iterator[Shape]:
    """Yield the cell after a step. The parts that act in it have a halo."""
    frame = frame_of(step)
    acting = {step.actor, step.detail.get("machine")}
    machines = _spread_evenly(list(frame.machines)[:MAX_MACHINES], _MARGIN, WIDTH - _MARGIN)
    yield from _draw_scheduler(frame, is_acting=step.kind in {"fetch", "place", "scheduler_down"})
    yield Label(
        "row/replicas", (LEFT + RIGHT) / 2, _TITLE_Y, "Borgmaster", size=FONT_SIZE, weight=600
    )
    shards = Words("link shards", "链接分片")
    yield body_text("row/shards", _MARGIN, SHARD_Y + SHARD_H / 2, shards, size=FONT_SIZE)
    replicas = _spread_evenly(list(frame.more.replicas), LEFT, RIGHT)
    for name, x in replicas.items():
        yield from _draw_replica(name, x, frame, is_acting=name in acting)
        yield from _draw_shard(name, x, frame, machines, is_polling=step.kind == "poll")
    width = min(_MAX_MACHINE_W, (WIDTH - 2 * _MARGIN) / len(machines) - _MACHINE_GAP)
    for name, x in machines.items():
        yield from _draw_machine(
            name, (x - width / 2, width), frame, labels, is_acting=name in acting
        )
    hidden_count = len(frame.machines) - len(machines)
    footer = Words(
        "machines and their number of tasks"
        + (f"; {hidden_count} not shown" if hidden_count else ""),
        "机器及其任务数" + (f"；另有 {hidden_count} 台未画出" if hidden_count else ""),
    )
    yield Label("row/machines", WIDTH / 2, _FOOTER_Y, footer, size=FONT_SIZE, fill="muted")


def _spread_evenly(names: Sequence[str], left: float, right: float) -> dict[str, float]:
    """Return the centers of parts that share a row equally."""
    spacing = (right - left) / len(names)
    return {name: left + spacing * (number + 0.5) for number, name in enumerate(names)}


def _draw_scheduler(frame: CellFrame, *, is_acting: bool) -> Iterator[Shape]:
    works = frame.more.scheduler.works
    pending = len(frame.queue)
    if is_acting:
        yield halo_box("halo/desk", SCHEDULER_BOX, "purple")
    stroke = "purple" if works else "grey"
    box = Rect("desk", *SCHEDULER_BOX, r=12, fill="card", stroke=stroke, width=3, dashed=not works)
    name_row = TextRow("name", Words("scheduler", "调度器"), 30, weight=600)
    pending_row = TextRow("pending", Words(f"{pending} pending", f"{pending} 个等待"), 70)
    yield from named_box(box, name_row, pending_row, size=FONT_SIZE)


def _draw_replica(name: str, x: float, frame: CellFrame, *, is_acting: bool) -> Iterator[Shape]:
    replica = frame.more.replicas[name]
    is_master = name == frame.more.ready
    is_down = replica.role == "down"
    shape_id = f"replica/{name}"
    role = "grey" if is_down else term_role(replica.term)
    ink = f"on:{role}" if is_master else "ink"
    if is_acting:
        yield halo(f"halo/{name}", x, REPLICA_Y, RADIUS, role)
    fill = role if is_master else "paper"
    yield Circle(shape_id, x, REPLICA_Y, RADIUS, fill=fill, stroke=role, width=4, dashed=is_down)
    has_icon = is_master or is_down
    name_y = REPLICA_Y + 14 if has_icon else REPLICA_Y
    yield Label(f"{shape_id}/name", x, name_y, name, size=FONT_SIZE, weight=600, fill=ink, layer=1)
    if has_icon:
        icon = "crown" if is_master else "cross"
        color = ink if is_master else "bad"
        icon_y = REPLICA_Y - 22
        yield Icon(f"{shape_id}/{icon}", x, icon_y, icon, size=30, fill=color, layer=1)


def _draw_shard(
    name: str, x: float, frame: CellFrame, machines: dict[str, float], *, is_polling: bool
) -> Iterator[Shape]:
    """Yield a link shard with the lines that it has read and forwarded, and its connections."""
    if frame.more.replicas[name].role == "down":
        return
    shard = frame.more.shards[name]
    stroke = "blue" if is_polling else "line"
    yield Line(f"link/{name}", x, REPLICA_Y + RADIUS, x, SHARD_Y, stroke=stroke, width=3)
    flow = f"{shard.get('lines', 0)}→{shard.get('passed_lines', 0)}"
    left = x - _SHARD_W / 2
    box = Rect(f"shard/{name}", left, SHARD_Y, _SHARD_W, SHARD_H, r=10, fill="card", stroke="muted")
    yield from named_box(box, TextRow("flow", flow), size=FONT_SIZE)
    for machine in shard["parts"]:
        if machine not in machines:
            continue
        answers = frame.more.borglets[machine].answers
        yield Line(
            f"link/{machine}",
            x,
            SHARD_Y + SHARD_H,
            machines[machine],
            MACHINE_Y,
            stroke=stroke if answers else "bad",
            width=3,
            dashed=not answers,
        )


def _draw_machine(
    name: str, span: tuple[float, float], frame: CellFrame, labels: Labels, *, is_acting: bool
) -> Iterator[Shape]:
    left, width = span
    borglet = frame.more.borglets[name]
    bounds = (left, MACHINE_Y, width, MACHINE_H)
    stroke = "muted" if borglet.answers else "bad"
    if is_acting:
        yield halo_box(f"halo/{name}", bounds, "blue" if borglet.answers else "bad")
    box = Rect(
        f"machine/{name}",
        *bounds,
        r=12,
        fill="card",
        stroke=stroke,
        dashed=not borglet.answers,
        label=name,
    )
    name_row = TextRow("name", labels[name], 32, weight=600, label=name)
    tasks_row = TextRow("tasks", str(len(borglet.tasks)) if borglet.works else "×", 78)
    yield from named_box(box, name_row, tasks_row, size=FONT_SIZE)
