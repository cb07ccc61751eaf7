"""The queue of a scheduler: a column of sections on a page, and one line in the smaller forms."""

from collections.abc import Iterator, Sequence
from functools import lru_cache
from typing import NamedTuple

from k8sedu.language import Words, as_bilingual
from k8sedu.stage.layout.labels import NO_LABELS, Labels
from k8sedu.stage.layout.text_styles import (
    body_right,
    body_text,
    bold_text,
    muted_right,
    muted_text,
)
from k8sedu.stage.scenes.shapes import Group, Label, Rect, Shape
from k8sedu.stage.scenes.text_metrics import widest
from k8sedu.workload.views.decision.amounts import wrap_both_languages
from k8sedu.workload.views.decision.board import Board, Section, Task, limit_names
from k8sedu.workload.views.decision.key import draw_pattern
from k8sedu.workload.views.decision.rows import task_box_style, task_text_style

WIDTH = 164.0
TOP = 34.0
ENTRY_PITCH = 26.0
HEADING_HEIGHT = 27.0
HIDDEN_COUNT_HEIGHT = 16.0
SECTION_GAP = 7.0
EMPTY = Words("nothing is pending", "队列为空")

PADDING = 8
SECTION_FOOT = 3
ENTRY_HEIGHT = 23
EMPTY_HEIGHT = 36
NOTE_GAP = 12
NOTE_LINE = 17
STRIP_PADDING = 18
STRIP_GAP = 5
COUNT_WIDTH = 44
"""The room at the end of a strip for the number of tasks that do not fit."""
_TITLE_Y = 14
_NAME_INSET = 7
_TAG_INSET = 5
_TEXT_MARGINS = 20
"""The free width before, between and after two texts that share a line."""


class QueueDrawing(NamedTuple):
    """The shapes of a queue, and the y of the middle of each task in it."""

    shapes: tuple[Shape, ...]
    heights: dict[str, float]


def draw_queue_column(board: Board, bottom: float) -> QueueDrawing:
    """Draw the queue as a column that ends above `bottom`, with a note below it."""
    return _draw_column(board.queue, board.queue_note, board.labels, bottom)


@lru_cache(maxsize=8)  # the stages of a decision have the same queue
def _draw_column(
    queue: tuple[Section, ...],
    note: str | Words,
    labels: Labels,
    bottom: float,
) -> QueueDrawing:
    shapes: list[Shape] = []
    entry_ys: dict[str, float] = {}
    y = TOP
    for index, count in enumerate(_count_visible_tasks(queue, bottom - TOP)):
        section = queue[index]
        tasks = _choose_tasks(section.tasks, count)
        hidden = len(section.tasks) - len(tasks)
        height = (
            HEADING_HEIGHT
            + ENTRY_PITCH * len(tasks)
            + (HIDDEN_COUNT_HEIGHT if hidden else 0)
            + SECTION_FOOT
        )
        # The box is cached, so its key leaves out the tasks, which it does not draw.
        shapes.append(_draw_section(section._replace(tasks=()), y, height, hidden))
        for number, task in enumerate(tasks):
            middle = y + HEADING_HEIGHT + ENTRY_PITCH * number + ENTRY_HEIGHT / 2
            entry_ys[task.name] = middle
            shapes.append(
                _draw_entry(task, PADDING, middle, WIDTH - 2 * PADDING, labels[task.name])
            )
        y += height + SECTION_GAP
    if not queue:
        shapes.append(Rect("queue/box", 0.5, y, WIDTH, EMPTY_HEIGHT, r=8, stroke="line", width=1))
        shapes.append(Label("queue/empty", WIDTH / 2, y + EMPTY_HEIGHT / 2, EMPTY, fill="muted"))
        y += EMPTY_HEIGHT + SECTION_GAP
    shapes += _draw_note(note, y, bottom)
    return QueueDrawing(tuple(shapes), entry_ys)


@lru_cache(maxsize=32)
def _draw_note(note: str | Words, y: float, bottom: float) -> tuple[Label, ...]:
    lines = wrap_both_languages(note, WIDTH) if note else []
    if y + NOTE_LINE * len(lines) > bottom:
        return ()
    return tuple(
        muted_text(f"queue/note/{number}", 0, y + NOTE_GAP + NOTE_LINE * number, line)
        for number, line in enumerate(lines)
    )


def draw_strip(board: Board, left: float, right: float, y: float) -> Iterator[Shape]:
    """Yield the queue as one line. Tasks that act come first; those without room are counted."""
    tasks = [task for section in board.queue for task in section.tasks]
    tasks.sort(key=lambda task: not task.state)
    if not tasks:
        yield muted_text("queue/empty", left, y, EMPTY)
    total_width = sum(widest(task.name, weight=600) + STRIP_PADDING + STRIP_GAP for task in tasks)
    labels = NO_LABELS if total_width <= right - left else board.labels
    for number, task in enumerate(tasks):
        width = widest(labels[task.name], weight=600) + STRIP_PADDING
        is_last = number == len(tasks) - 1
        if left + width > right - (0 if is_last else COUNT_WIDTH):
            yield body_text("queue/more", left, y, f"+{len(tasks) - number}")
            return
        yield _draw_entry(task._replace(tag=""), left, y, width, labels[task.name])
        left += width + STRIP_GAP


@lru_cache(maxsize=64)
def has_room_beside(title: Words, aside: str | Words) -> bool:
    """Return whether a text fits beside the title of a section, in both languages."""
    lines = zip(title, as_bilingual(aside), strict=True)
    room = WIDTH - _TEXT_MARGINS
    return all(widest(left, weight=600) + widest(right) <= room for left, right in lines)


def _count_visible_tasks(queue: Sequence[Section], room: float) -> list[int]:
    """Return how many tasks of each section are drawn. The sections take turns."""
    counts = [1] * len(queue)
    # Each section shows at least one task, and may need a line that counts the others.
    min_height = HEADING_HEIGHT + ENTRY_PITCH + SECTION_FOOT + SECTION_GAP
    room -= sum(
        min_height + HIDDEN_COUNT_HEIGHT if len(section.tasks) > 1 else min_height
        for section in queue
    )
    for _ in range(int(room // ENTRY_PITCH)):
        unfinished = [
            index for index, section in enumerate(queue) if counts[index] < len(section.tasks)
        ]
        if unfinished:
            counts[min(unfinished, key=counts.__getitem__)] += 1
    return counts


def _choose_tasks(tasks: Sequence[Task], count: int) -> list[Task]:
    by_name = {task.name: task for task in tasks}
    preferred = sorted(
        (task for task in tasks if task.state), key=lambda task: task.state != "acting"
    )
    return [
        by_name[name]
        for name in limit_names(list(by_name), (task.name for task in preferred), count)
    ]


@lru_cache(maxsize=64)
def _draw_section(section: Section, y: float, height: float, hidden: int) -> Group:
    shape_id = f"queue/{section.title.en}"
    color = f"text:{section.role}"
    parts: list[Shape] = [
        Rect(f"{shape_id}/box", 0.5, 0, WIDTH, height, r=8, stroke="line", width=1),
        bold_text(f"{shape_id}/title", PADDING, _TITLE_Y, section.title, fill=color),
    ]
    if section.aside and has_room_beside(section.title, section.aside):
        parts.append(muted_right(f"{shape_id}/aside", WIDTH - PADDING, _TITLE_Y, section.aside))
    if hidden:
        text = Words(f"+{hidden} more", f"另有 {hidden} 个")
        parts.append(muted_text(f"{shape_id}/more", 16, height - 11, text))
    return Group(shape_id, 0, y, tuple(parts))


@lru_cache(maxsize=256)
def _draw_entry(task: Task, x: float, y: float, width: float, name: str) -> Group:
    shape_id = f"task/{task.name}"
    parts = _draw_box(shape_id, task, width, name)
    return Group(shape_id, x, y, parts, label=task.about or task.name, menu=task.menu, layer=1)


@lru_cache(maxsize=256)  # an entry looks the same while it moves up in the queue
def _draw_box(shape_id: str, task: Task, width: float, name: str) -> tuple[Shape, ...]:
    room = width - _TEXT_MARGINS - widest(task.tag)
    # The whole name is shown unless it would push out a tag that has room beside the label.
    max_name_width = room if widest(name) <= room else width - STRIP_PADDING
    if widest(task.name) <= max_name_width:
        name = task.name
    # A priority that is cut would be another number, so it is left to the tooltip.
    tag = task.tag if widest(name) <= room else ""
    style = task_text_style(task)
    if widest(name, weight=600) > room:
        style["weight"] = 400
    tooltip = None if name == task.name else task.name
    box = Rect(
        f"{shape_id}/box", 0, -ENTRY_HEIGHT / 2, width, ENTRY_HEIGHT, r=5, **task_box_style(task)
    )
    label = body_text(f"{shape_id}/name", _NAME_INSET, 0, name, label=tooltip, **style)
    parts: list[Shape] = [box, label]
    if task.pattern and not task.tag:  # in a strip, no heading names the band
        parts.append(
            draw_pattern(f"{shape_id}/pattern", task.pattern, 2, ENTRY_HEIGHT / 2, width - 4)
        )
    if tag:
        parts.append(body_right(f"{shape_id}/tag", width - _TAG_INSET, 0, tag, fill=style["fill"]))
    return tuple(parts)
