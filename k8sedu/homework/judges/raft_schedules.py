"""Run a student's Raft schedule once, for all the judges that check it."""

from collections.abc import Sequence
from functools import lru_cache
from itertools import zip_longest
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.language import Words
from k8sedu.raft.algorithm.rules import Rules
from k8sedu.raft.counterexamples.schedule_trace import record_schedule
from k8sedu.raft.drivers.group import Group
from k8sedu.raft.drivers.schedule import Action, parse_schedule
from k8sedu.trace import Frozen, Trace

LINES_MAX = 200
CHARACTERS_MAX = 20_000


class GroupSetup(NamedTuple):
    """The settings for the group of servers that runs a schedule."""

    size: int
    without: tuple[str, ...] = ()
    """Raft rules that are disabled in this group."""
    invariants: tuple[str, ...] | None = None

    def group(self) -> Group:
        """Return a new group of servers with these settings."""
        return Group(self.size, rules=Rules(self.without), invariants=self.invariants)


class ScheduleRun(NamedTuple):
    """The result of running a schedule."""

    actions: tuple[Action, ...]
    idle: Words
    """A sentence about the first action that could not happen; empty if all of them could."""
    trace: Trace
    """The steps of the run; none if they were not asked for."""
    broken: str = ""
    """The invariant that the run has broken, if any."""
    commands: tuple[str, ...] = ()
    """The commands that a leader has accepted."""


class Unreadable(NamedTuple):
    """The reason why an answer is not a schedule."""

    reason: Words


@lru_cache(maxsize=256)  # several judges check the same schedule
def play(text: str, table: GroupSetup, *, has_steps: bool = True) -> ScheduleRun | Unreadable:
    """Run a schedule, or return why it cannot run. Recording the steps takes half of the time."""
    if len(text) > CHARACTERS_MAX or text.count("\n") > LINES_MAX:
        english = f"is longer than {LINES_MAX} lines; keep it short enough to follow"
        return Unreadable(Words(english, f"超过 {LINES_MAX} 行，应为人能看懂的日程"))
    try:
        actions = parse_schedule(text)
        group = table.group()
        trace = (
            record_schedule(actions, lambda: group) if has_steps else _run_untraced(actions, group)
        )
        broken = group.violation.name if group.violation else ""
        commands = tuple(action.text for action in group.actions if action.kind == "propose")
        return ScheduleRun(
            actions,
            idle=_describe_impossible_action(actions, group),
            trace=trace,
            broken=broken,
            commands=commands,
        )
    except (K8sEduError, ValueError, RecursionError) as error:
        return Unreadable(Words(f"cannot be run: {error}", f"无法执行：{error}"))


def _run_untraced(actions: Sequence[Action], group: Group) -> Trace:
    """Run a schedule up to the first violation, and return an empty trace."""
    for action in actions:
        group.do(action)
        if group.violation is not None:
            break
    return Trace("raft", 0, Frozen(), ())


def _describe_impossible_action(actions: Sequence[Action], group: Group) -> Words:
    """Return the first action that the group did not perform, unless the run stopped earlier at a
    broken invariant.
    """
    for number, (action, performed) in enumerate(zip_longest(actions, group.actions), 1):
        if performed is None and group.violation is not None:
            break
        if action != performed:
            english = f"has {str(action)!r} as action {number}, which cannot happen at that moment"
            return Words(english, f"第 {number} 个动作 {str(action)!r} 在那一刻不可能发生")
    return Words("", "")
