"""The scheduling queue, drawn instead of the nodes: a box for each of its parts."""

from collections.abc import Iterator, Sequence

from k8sedu.kube.scheduler.views.node_rows import QUEUES
from k8sedu.kube.scheduler.views.picture import chips
from k8sedu.kube.scheduler.views.picture.layout import Area
from k8sedu.language import Words
from k8sedu.stage.layout.labels import Labels
from k8sedu.stage.layout.text_styles import bold_text
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.forms import Form
from k8sedu.stage.scenes.shapes import Rect, Shape
from k8sedu.workload.views.decision.board import Board, Section

GAP = 24
"""The room for a note's arrow between two boxes."""
PADDING = 10
BOX_RADIUS = 8
HEADING = 32
TITLE_SIZE = 15
LINES = 5
PHONE_LINES = 2
STANDARD_QUEUES = ("active", "backoff", "unschedulable")


def list_queues(boards: Sequence[Board]) -> dict[Words, str]:
    """Return the title and the color of the three usual parts, and of any other one in use."""
    used = {section.title: section.role for board in boards for section in board.queue}
    return dict(QUEUES[name] for name in STANDARD_QUEUES) | used


def draw_queues(
    queue: Sequence[Section], colors: dict[Words, str], area: Area, form: Form, labels: Labels
) -> Iterator[Shape]:
    """Draw the boxes side by side, or on a phone below each other. An empty one keeps its place."""
    is_phone = form.name == "phone"
    columns = 1 if is_phone else len(colors)
    lines = PHONE_LINES if is_phone else LINES
    width = (area.w + GAP) // columns - GAP
    height = HEADING + lines * chips.PITCH + PADDING / 2
    pods = {section.title: section.tasks for section in queue}
    for number, (title, color) in enumerate(colors.items()):
        row, column = divmod(number, columns)
        box = Box(area.x + column * (width + GAP), area.y + row * (height + GAP), width, height)
        left = box.x + PADDING
        shape_id = f"queue/part/{number}"
        yield Rect(shape_id, *box, r=BOX_RADIUS, fill=f"wash:{color}", stroke=color, width=1)
        yield bold_text(f"{shape_id}/title", left, box.y + HEADING / 2, title, size=TITLE_SIZE)
        placements = chips.fit_pods(pods.get(title, ()), labels, width - 2 * PADDING, lines)
        for chip, x, line in placements:
            y = box.y + HEADING + (line + 0.5) * chips.PITCH
            yield chips.draw_chip(f"queue/pod/{chip.pods[0].name}", chip, left + x, y)
