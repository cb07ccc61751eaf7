"""The two pictures of scheduling, small enough to show an answer beside the right one."""

from collections.abc import Sequence

from k8sedu.borg.views.cell_board import PLACING
from k8sedu.kube.scheduler.views.node_list import draw_nodes, plan_node
from k8sedu.kube.scheduler.views.node_rows import BINDING
from k8sedu.language import Words
from k8sedu.stage.scenes.descriptions import Description
from k8sedu.stage.scenes.scene import Scene
from k8sedu.workload.views.decision.amounts import NAMES
from k8sedu.workload.views.decision.board import Board, Hidden, Row
from k8sedu.workload.views.decision.description import describe_decision, describe_machines
from k8sedu.workload.views.decision.layout import Area, layout_in
from k8sedu.workload.views.decision.scene import draw_machines

WIDTH = 390
"""Two of these pictures fit side by side on a page."""
CARD_GAP = 6
HEADING_HEIGHT = 22
ROW_HEIGHT = 52
BARS_RIGHT = WIDTH - 60
SCORES_LEFT = WIDTH - 46
CARD_MARGIN = 1


def draw_rows(rows: Sequence[Row], resources: tuple[str, ...], caption: str | Words = "") -> Scene:
    """Draw machines with their verdicts and scores."""
    board = Board(PLACING, resources, tuple(rows))
    bottom = HEADING_HEIGHT + ROW_HEIGHT * len(rows)
    area = Area(
        left=0,
        right=WIDTH,
        top=HEADING_HEIGHT,
        bottom=bottom,
        bars=BARS_RIGHT,
        narrow=BARS_RIGHT,
        scores=SCORES_LEFT,
        most=len(rows),
    )
    shapes = tuple(draw_machines(board, rows, Hidden(), layout_in(area, board, rows, len(rows))))
    if resources[0] not in NAMES:  # a mere count has no capacity for a heading to name
        shapes = shapes[1:]
    return Scene(
        shapes=shapes,
        caption=caption,
        width=WIDTH,
        height=bottom,
        description=_describe_board(board),
    )


def draw_cards(rows: Sequence[Row], resources: tuple[str, ...], caption: str | Words = "") -> Scene:
    """Draw nodes with their verdicts and scores."""
    board = Board(BINDING, resources, tuple(rows))
    # The scene grows with its cards, so any height will do.
    slots = plan_node(rows, WIDTH - 2 * CARD_MARGIN, 2 * WIDTH, board.labels)
    pitch = slots.h + CARD_GAP
    shapes = tuple(draw_nodes(board, slots, CARD_MARGIN, 0, pitch))
    return Scene(
        shapes=shapes,
        caption=caption,
        width=WIDTH,
        height=pitch * len(rows),
        description=_describe_board(board),
    )


def _describe_board(board: Board) -> Description:
    machines = describe_machines(board, board.rows, board.hidden)
    return *machines, *describe_decision(board, board.rows)
