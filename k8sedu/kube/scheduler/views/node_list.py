"""The nodes of kube-scheduler's picture in one column, for a view that has other things to show."""

from collections.abc import Collection, Iterator

from k8sedu.kube.scheduler.views.picture import layout
from k8sedu.kube.scheduler.views.picture.cards import Style, draw_node
from k8sedu.stage.layout.labels import Labels
from k8sedu.stage.scenes.forms import PHONE
from k8sedu.stage.scenes.shapes import Rect, Shape
from k8sedu.stage.scenes.text_metrics import widest
from k8sedu.workload.views.decision.board import Board, Row


def plan_node(rows: Collection[Row], width: float, height: float, labels: Labels) -> layout.Slots:
    """Lay out a card that suits all these rows, or a single line if no card fits or has bars."""
    area = layout.Area(0, 0, width, height)
    has_bars = any(row.capacity for row in rows)
    if has_bars and (cards := layout.plan_cards({"": ["node"]}, rows, area, labels)):
        return cards.slots
    form = PHONE._replace(width=width + 2 * layout.MARGIN)
    line = layout.plan_line(rows, form, labels, has_zones=False)
    # No nodes are folded into a count here, so short names leave more room to the Pods.
    name_width = max((widest(labels[row.name], weight=600) for row in rows), default=0)
    spare = line.name.w - name_width - layout.PADDING
    return line._replace(
        bars=line.bars._replace(x=line.bars.x - spare),
        pods=line.pods._replace(x=line.pods.x - spare, w=line.pods.w + spare),
    )


def draw_nodes(
    board: Board, slots: layout.Slots, left: float, top: float, pitch: float
) -> Iterator[Shape]:
    """Draw each node in the middle of a line that is `pitch` high."""
    style = Style(slots, board.resources, board.labels, board.labels)
    for number, row in enumerate(board.rows):
        corner = left, top + pitch * number + (pitch - slots.h) / 2
        is_rejected = row.verdict and row.verdict.sign == "cross"
        request = board.task.request if board.task and is_rejected else ()
        yield from draw_node(row, (row.name,), corner, style, request)
        if row.name == board.chosen:
            yield Rect("chosen", *corner, slots.w, slots.h, r=7, stroke="orange", width=2.5)
