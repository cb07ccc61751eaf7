"""The labels of machines and tasks. Boards and sentences have full names until they are drawn."""

from collections.abc import Iterable

from k8sedu.language import Words
from k8sedu.stage.layout.labels import Labels, label_names
from k8sedu.stage.scenes.text_metrics import widest
from k8sedu.workload.views.decision.board import Board
from k8sedu.workload.views.task_labels import label_replicas

MIN_LABEL_WIDTH = 100.0
ENTRY_ROOM = 128.0
"""The width that a task's label shares with its tag in the queue."""


def label_boards(boards: Iterable[Board], width: float | None = None) -> Labels:
    """Return the labels for all boards of an animation. Names that have room are left out.

    `width` is the room for a name, if the picture has more than a row and the queue do.
    """
    machines: set[str] = set()
    tasks: set[str] = set()
    tags: set[str | Words] = {""}
    for board in boards:
        queued = [task for section in board.queue for task in section.tasks]
        machines.update(row.name for row in board.rows)
        tasks.update(task.shown_as or task.name for row in board.rows for task in row.tasks)
        tasks.update(task.name for task in (*queued, board.task) if task)
        tags.update(task.tag for task in queued)
    room = width or max(ENTRY_ROOM - max(map(widest, tags)), MIN_LABEL_WIDTH - 6)
    labels = label_replicas(tasks, room) | label_names(
        machines, width or MIN_LABEL_WIDTH, weight=600
    )
    return Labels({name: label for name, label in labels.items() if label != name})
