"""Choose between the two pictures of a cell: its promises and usage, or one decision."""

from dataclasses import replace
from functools import partial
from typing import Any

from k8sedu.borg.frames import frame_of
from k8sedu.borg.views.cell_board import CellBoards
from k8sedu.borg.views.usage.layers import draw_layered_cell
from k8sedu.borg.views.usage.reader import REACTIONS, UsageReader
from k8sedu.borg.views.usage.scene import declare_parts, draw_usage
from k8sedu.stage.scenes.forms import Form
from k8sedu.stage.scenes.scene import Scene
from k8sedu.trace import Trace
from k8sedu.workload.views.decision.board import Board, Moment
from k8sedu.workload.views.decision.film import DrawBoard

DECISION_PARTS = frozenset({"filter", "scores", "placement"})
PARTS = replace(declare_parts("chart"), arranged=DECISION_PARTS | {"request", "chart"})


def records_usage(trace: Trace) -> bool:
    """Return False for a run without frames, and for one that an earlier release has saved."""
    if not len(trace) or trace[0].frame is None:
        return False
    return all(hasattr(borglet, "loads") for borglet in frame_of(trace[-1]).more.borglets.values())


def has_usage(trace: Trace) -> bool:
    """Return whether a run reclaims resources, or says what its tasks use."""
    states_usage = any("usage" in job for job in trace.parameters.jobs.values())
    return (states_usage or _depends_on_usage(trace)) and records_usage(trace)


def has_shortage(trace: Trace) -> bool:
    """Return whether a task is ever throttled or killed."""
    return any(map(trace.where, REACTIONS))


def _depends_on_usage(trace: Trace) -> bool:
    return bool(trace.parameters.reclamation or trace.where("usage") or has_shortage(trace))


class Drawings:
    """The drawings of the moments of a run that `has_usage`."""

    def __init__(self, trace: Trace, boards: CellBoards) -> None:
        self._reader = UsageReader(trace, boards)
        self._depends_on_usage = _depends_on_usage(trace)

    def choose(self, moment: Moment, parts: frozenset[str] | None) -> DrawBoard:
        """Return the drawing of a moment; a walkthrough passes the parts that it shows."""
        is_decision = moment.board.task is not None
        if parts is None:
            return draw_layered_cell if is_decision else partial(self._draw, moment)
        # Where usage changes nothing, a walkthrough is about placement unless it asks for more.
        if not self._depends_on_usage and "chart" not in parts:
            return draw_layered_cell
        if is_decision and parts & DECISION_PARTS:
            return draw_layered_cell
        has_request = is_decision and "request" in parts
        return partial(self._draw, moment, has_chart="chart" in parts, has_request=has_request)

    def _draw(self, moment: Moment, board: Board, form: Form, **options: Any) -> Scene:
        del options["labels"]  # those of the boards lack the jobs, and the machines without a row
        return draw_usage(self._reader.read_moment(moment), board, form, **options)
