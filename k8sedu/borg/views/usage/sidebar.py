"""What stands beside the machines: the pending tasks, the counts, the clock and the masters.

On a phone, it stands below them.
"""

from collections.abc import Iterator
from typing import Any

from k8sedu.borg.views.usage.state import CellUsage
from k8sedu.language import Words, say
from k8sedu.stage.layout.text_styles import body_right, bold_right, bold_text, muted_text
from k8sedu.stage.scenes.descriptions import Fact, StateRow
from k8sedu.stage.scenes.shapes import Group, Icon, Label, Rect, Shape
from k8sedu.stage.scenes.text_metrics import widest
from k8sedu.workload.views.decision.board import Board, Task
from k8sedu.workload.views.decision.description import describe_queue, describe_status
from k8sedu.workload.views.decision.rows import ACTING_OUTLINE
from k8sedu.workload.views.decision.scene import clock, draw_replicas, draw_status

WIDTH = 152
FOOTER_HEIGHT = 84
"""Its height on a phone."""
INSET = 8
ENTRY_HEIGHT = 22
ENTRY_PITCH = 26
MAX_ENTRIES = 4
MAX_FOOTER_ENTRIES = 2
FOOTER_ENTRY_WIDTH = 124
FOOTER_GAP = 10
LINE = 20
PENDING = Words("pending", "等待中")
FINISHED = Words("finished", "已完成")
PREEMPTED = Words("preempted", "被抢占")
KILLED = Words("killed", "被终止")


def draw_sidebar(usage: CellUsage, board: Board, left: float, bottom: float) -> Iterator[Shape]:
    """Yield the column on a page or a slide."""
    tasks = _list_pending(usage, board)
    entries = tasks[:MAX_ENTRIES]
    rest = len(tasks) - len(entries)
    height = 28 + ENTRY_PITCH * len(entries) + (LINE if rest else 0) + (4 if entries else 0)
    yield Rect("queue/box", left, 2, WIDTH - 1, height, r=8, fill="card", stroke="line", width=1)
    yield muted_text("queue/title", left + INSET, 16, PENDING)
    yield bold_right("queue/count", left + WIDTH - INSET, 16, str(len(tasks)))
    for number, task in enumerate(entries):
        yield _draw_entry(task, usage, left + INSET, 30 + ENTRY_PITCH * number, WIDTH - 2 * INSET)
    if rest:
        text = say("and {n} more", "还有 {n} 个", n=rest)
        yield muted_text("queue/rest", left + INSET, height - 12, text)
    for number, (name, count) in enumerate(_list_counts(usage)):
        y = height + LINE * (number + 1)
        yield from _draw_count(name, count, left + INSET, left + WIDTH - INSET, y)
    clock_y = bottom - (56 if usage.shows_masters else 10)
    yield bold_text("clock", left, clock_y, clock(board.clock_us or 0), size=14)
    if usage.shows_masters:
        yield from draw_status(board, (left, bottom - 38), WIDTH)
        yield from draw_replicas(board.replicas, left + 14, bottom - 15)


def draw_footer(usage: CellUsage, board: Board, right: float, top: float) -> Iterator[Shape]:
    """Yield the three lines on a phone."""
    tasks = _list_pending(usage, board)
    middle = top + ENTRY_HEIGHT / 2
    yield from _draw_count(PENDING, len(tasks), 2, 92, middle)
    for number, task in enumerate(tasks[:MAX_FOOTER_ENTRIES]):
        x = 104 + number * (FOOTER_ENTRY_WIDTH + 6)
        yield _draw_entry(task, usage, x, top, FOOTER_ENTRY_WIDTH)
    middle += ENTRY_PITCH
    left = 2.0
    for name, count in _list_counts(usage):
        width = widest(name) + INSET + widest(str(count), weight=600)
        yield from _draw_count(name, count, left, left + width, middle)
        left += width + FOOTER_GAP
    yield body_right("clock", right, middle, clock(board.clock_us or 0), size=14, weight=600)
    if usage.shows_masters:
        middle += ENTRY_PITCH + 4
        yield from draw_status(board, (2, middle), 190)
        yield from draw_replicas(board.replicas, 224, middle)


def describe_sidebar(usage: CellUsage, board: Board) -> Iterator[StateRow]:
    """Yield the queue, the counts and the masters in words."""
    yield from describe_queue(board.queue)
    counts = (say("{x} {n}", "{x} {n}", x=name, n=count) for name, count in _list_counts(usage))
    yield StateRow(Words("So far", "累计"), tuple(map(Fact, counts)), "queue")
    if usage.killed_pending:
        subject = Words("Pending since they were killed", "被终止后仍在等待")
        yield StateRow(subject, tuple(map(Fact, usage.killed_pending)), "queue")
    yield from describe_status(
        board if usage.shows_masters else board._replace(status="", replicas=())
    )


def _list_pending(usage: CellUsage, board: Board) -> list[Task]:
    """Return the tasks that act, then those that were killed, and then the others in order."""
    tasks = [task for section in board.queue for task in section.tasks]
    places = {name: place for place, name in enumerate(usage.killed_pending)}
    return sorted(tasks, key=lambda task: (not task.state, places.get(task.name, len(places))))


def _list_counts(usage: CellUsage) -> list[tuple[Words, int]]:
    """A loss is listed once it has happened, or "killed 0" would seem to deny a preemption."""
    losses = (PREEMPTED, usage.preemption_count), (KILLED, usage.kill_count)
    return [(FINISHED, usage.finished_count), *((name, count) for name, count in losses if count)]


def _draw_count(name: Words, count: int, left: float, right: float, y: float) -> Iterator[Shape]:
    fill = "text:vermillion" if name == KILLED else "ink"
    yield muted_text(f"queue/{name.en}/heading", left, y, name)
    yield bold_right(f"queue/{name.en}/count", right, y, str(count), fill=fill)


def _draw_entry(task: Task, usage: CellUsage, x: float, y: float, width: float) -> Group:
    shape_id = f"task/{task.name}"
    role = dict(usage.roles)[task.owner]
    is_killed = task.name in usage.killed_pending
    is_victim = is_killed or task.state == "victim"
    middle = ENTRY_HEIGHT / 2
    outline: dict[str, Any] = {"stroke": role, "width": 1}
    if is_victim:
        outline = {"stroke": "vermillion", "dashed": True, "width": 1}
    elif task.state == "acting":
        outline = ACTING_OUTLINE
    box = Rect(f"{shape_id}/box", 0, 0, width, ENTRY_HEIGHT, r=3, fill=f"tint:{role}", **outline)
    indent = 16 if is_killed else 0
    name = task.name if widest(task.name) <= width - indent - 4 else usage.labels[task.name]
    text = Label(
        f"{shape_id}/name",
        (width + indent) / 2,
        middle,
        name,
        label=None if name == task.name else task.name,
    )
    shapes: list[Shape] = [box, text]
    if is_killed:
        shapes.append(Icon(f"{shape_id}/cross", 10, middle, "cross", size=12, fill="vermillion"))
    return Group(shape_id, x, y, tuple(shapes), label=task.about, menu=task.menu, layer=1)
