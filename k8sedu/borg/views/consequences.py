"""Find the moment at which an action in a lab has had its effect."""

from bisect import bisect_right
from collections.abc import Sequence

from k8sedu.trace import LineRecord
from k8sedu.workload.views.decision.board import Moment
from k8sedu.workload.views.line_steps import NO_EFFECT

EFFECT_KINDS = {
    "master_lost": {"master_ready"},
    "replica_down": {"master_ready"},
    "replica_up": {"master_ready"},
    "machine_crash": {"machine_down"},
    "machine_cut_off": {"machine_down"},
    "machine_restart": {"machine_up", "lost"},
    "machine_reconnected": {"machine_up", "kill_duplicate"},
    "scheduler_up": {"place", "refuse"},
    "partition": {"master_ready"},
    "heal": {"master_ready"},
    "scorer": {"place"},
}
"""Kind of an action's first moment → the kinds of moments that can be its consequence."""
AFTERMATH = frozenset({"place", "refuse", "lost", "machine_down", "machine_up", "kill_duplicate"})
"""The kinds of moments with which the consequence of a machine's loss or return can end."""
SETTLING_US = 2_000_000
"""How long after a machine's loss or return a decision still counts as part of the consequence."""
START_US = 250_000
"""Time enough to place the other tasks of a job, and to start them."""


def find_line_consequence(moments: Sequence[Moment], first: int, line: LineRecord) -> int:
    """Return the number of the moment that shows the effect of a line, whose own is `first`."""
    if moments[first].kind == NO_EFFECT or line.kind == "scorer":
        return first
    if line.kind == "submit":
        return find_consequence(moments, first, job=line.arguments.job)
    for index in range(first, len(moments)):
        moment = moments[index]
        is_summary = moment.kind == "summary" and moment.actor == line.arguments.get("node")
        if is_summary or (line.kind, moment.kind) == ("cancel", "delete"):
            return index
    return find_consequence(moments, first)


def find_consequence(moments: Sequence[Moment], first: int, *, job: str = "") -> int:
    """Return the number of the moment at which the action that begins at `first` has had its
    effect. If the action submits a `job`, that is the decision about its first task.
    """
    last = len(moments) - 1
    first = min(first, last)
    later_moments = list(enumerate(moments[first:], start=first))
    if job:
        for index, moment in later_moments:
            if moment.kind in {"place", "refuse"} and moment.actor == f"{job}/0":
                return index
        return last
    # A stopped scheduler is a cause, too, although no later moment is its effect.
    cause_kinds = {*EFFECT_KINDS, "scheduler_down"}
    cause = next((index for index, moment in later_moments if moment.kind in cause_kinds), first)
    effect = _find_effect(moments, cause)
    if effect is None:
        # If the cell stays stuck, the end of the run shows that nothing comes of the action.
        cause_and_next = moments[cause : cause + 2]
        is_stuck = any(moment.board.is_failing for moment in cause_and_next)
        return last if is_stuck else cause
    if not _is_machine_change(moments[cause]):
        return effect
    # The master has noticed the machine's change. Include the scheduler's reaction to it.
    effect_us = moments[effect].time_us
    reactions = [
        index
        for index, moment in later_moments
        if moment.kind in AFTERMATH and 0 <= moment.time_us - effect_us <= SETTLING_US
    ]
    return max([effect, *reactions])


def _find_effect(moments: Sequence[Moment], cause_index: int) -> int | None:
    """Return the index of the first moment that a cause leads to, or None if there is none."""
    cause = moments[cause_index]
    effect_kinds = EFFECT_KINDS.get(cause.kind, set())
    for index in range(cause_index + 1, len(moments)):
        moment = moments[index]
        if _is_machine_change(cause) and moment.actor != cause.actor:
            continue
        if moment.kind in effect_kinds:
            return index
    return None


def _is_machine_change(moment: Moment) -> bool:
    return moment.kind.startswith("machine")


def find_rest(moments: Sequence[Moment], decision: int) -> int:
    """Return the number of the first quiet moment at which the task of a decision has started."""
    earliest_us = moments[decision].time_us + START_US
    later = range(decision, len(moments))
    quiet = (n for n in later if moments[n].kind == "rest" and moments[n].time_us >= earliest_us)
    return next(quiet, len(moments) - 1)


def find_next_placement(
    moments: Sequence[Moment], task: str, now_us: int
) -> tuple[int, int] | None:
    """Return the first and the last moment of the next decision that places a task, if any."""
    # The first moment at or after `now_us`.
    first = bisect_right(moments, now_us - 1, key=lambda moment: moment.time_us)
    for last in range(first, len(moments)):
        if moments[last].kind == "place" and moments[last].actor == task:
            # All stages of a decision belong to the same step of the trace.
            stages = (
                index
                for index in range(first, last + 1)
                if moments[index].step == moments[last].step
            )
            return next(stages), last
    return None
