"""Exhaustive search (model checking): visit every state that a small system can reach.

The search is breadth first, so its counterexample is a shortest one. If it ends without one, that
is a proof for this system with this number of crashes. Messages may be lost or arrive in any
order that the links allow, and any running timer may fire at any moment.

Left out: progress conditions, which only the random search tests; symmetry and partial-order
reduction.
"""

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from itertools import pairwise

from k8sedu import limits
from k8sedu.host.progress import doing
from k8sedu.language import Words
from k8sedu.protocol.counterexample import Counterexample, Result
from k8sedu.protocol.errors import BrokenError, refusal
from k8sedu.protocol.events import Crash, Deliver, Event, Message, Timeout
from k8sedu.protocol.guard import Guard, run_guarded
from k8sedu.protocol.refusals import unrepeatable
from k8sedu.protocol.run import Run, replay
from k8sedu.protocol.state_space import Move, StateSpace
from k8sedu.protocol.system import System, check_count, check_system

EVENTS_MAX = 1_000
"""The search ends at this depth, which only a counter that never stops reaches."""

_EXPLORING = Words("Exploring all states", "正在遍历所有状态")
_PROGRESS = Words("progress conditions (use `search`)", "活性条件（请使用 `search`）")
_CRASHES = Words("crashes (pass `crashes=1`)", "崩溃（请传入 `crashes=1`）")
_DUPLICATES = Words("duplicates (pass `duplicates=True`)", "重复的消息（请传入 `duplicates=True`）")


def explore(
    system: System, *, duplicates: bool = False, crashes: int = 0, states_max: int = 1_000_000
) -> Result:
    """Check the invariants in every reachable state.

    Args:
        system: a small system.
        duplicates: whether a message may arrive any number of times.
        crashes: how many crashes a run may have, among the nodes in `may_crash`.
        states_max: the search gives up after about this many states.

    >>> from k8sedu.protocol.examples import two_phase
    >>> explore(two_phase.system(participants=3), duplicates=True)
    The invariants hold in every reachable state (288 states).
    Not checked: progress conditions (use `search`).
    Not checked: crashes (pass `crashes=1`).

    Raises:
        CodeError: the code cannot be searched.
    """
    check_system(system)
    check_count("crashes", crashes)
    check_count("states_max", states_max, least=1)
    limits.SEARCH_STATES.check("states_max", states_max)
    if crashes and not system.may_restart:
        raise refusal(
            "crashes is {crashes}, but no node may crash and restart; name the nodes in may_crash",
            "crashes 是 {crashes}，但没有节点可以崩溃后重启；请在 may_crash 中列出这些节点",
            crashes=crashes,
        )
    if duplicates and system.fifo:
        raise refusal(
            "duplicates is True, but fifo delivers a message at most once; omit one of the two",
            "duplicates 是 True，但 FIFO 链路上的消息最多送达一次；请去掉 duplicates 或 fifo",
        )
    omissions = {
        _PROGRESS: bool(system.eventually),
        _CRASHES: bool(system.may_restart) and not crashes,
        _DUPLICATES: not (duplicates or system.reliable or system.fifo),
    }

    def work(guard: Guard) -> Result:
        run = replay(system, (), guard=guard)
        if run.violation is not None:
            return Result(system, Counterexample(system, (), run.violation), states=1)
        return _Search(run, guard, duplicates=duplicates, crashes=crashes).run(states_max)

    with doing(_EXPLORING):
        return replace(
            run_guarded(work), unchecked=tuple(note for note in omissions if omissions[note])
        )


class _Search:
    def __init__(self, run: Run, guard: Guard, *, duplicates: bool, crashes: int) -> None:
        self._start = run
        self._guard = guard
        self._has_duplicates = duplicates
        self._crashes = crashes
        self._space = StateSpace(run, guard, duplicates=duplicates, crashes=crashes)
        self._parents: dict[int, int | None] = {self._space.first: None}
        """Each state that was reached, with the state before it."""

    def run(self, states_max: int) -> Result:
        system = self._start.system
        space = self._space
        parents = self._parents
        level = [space.first]
        for _ in range(EVENTS_MAX):
            next_level = []
            for state in level:
                if len(parents) > states_max:
                    return Result(system, None, states=len(parents))
                self._guard.steps += 1
                try:
                    for successor in space.successors(state):
                        # Most successors are known, and need no second check.
                        if (
                            successor not in parents
                            and (checked_state := space.check_and_note(successor)) not in parents
                        ):
                            parents[checked_state] = state
                            next_level.append(checked_state)
                except BrokenError:
                    return Result(system, self._build_counterexample(state), states=len(parents))
            level = next_level
            if not level:
                break
        return Result(system, None, states=len(parents), is_complete=not level)

    def _build_counterexample(self, last: int) -> Counterexample:
        """Play the path to a state on real nodes, and find the event that then violates a rule."""
        path = [last]
        while (parent := self._parents[path[-1]]) is not None:
            path.append(parent)
        run = self._start.copy()
        with suppress(BrokenError):
            for state, successor in pairwise(reversed(path)):
                moves = list(self._space.moves(state))
                successors = list(map(self._space.check_and_note, self._space.successors(state)))
                run.play(self._convert_to_event(run, moves[successors.index(successor)]))
            before = run
            for event in self._list_possible_events(before):
                run = before.copy()
                run.play(event)
        if run.violation is None:
            raise unrepeatable()
        return Counterexample(run.system, tuple(run.events), run.violation)

    def _convert_to_event(self, run: Run, move: Move) -> Event:
        if move.trigger is None:
            return Crash(move.node)
        if isinstance(move.trigger, str):
            return Timeout(move.node, move.trigger)
        for message in self._list_deliverable(run):
            number = self._space.message_number(message.sender, message.kind, run.sent[message])
            if (message.to, number) == (move.node, move.trigger):
                return Deliver(message)
        raise unrepeatable()

    def _list_deliverable(self, run: Run) -> list[Message]:
        copies = run.sent if self._has_duplicates else ()
        return [*filter(run.keeps_order, run.in_flight), *copies]

    def _list_possible_events(self, run: Run) -> Iterator[Event]:
        yield from map(Deliver, self._list_deliverable(run))
        for name, timers in run.timers.items():
            yield from (Timeout(name, timer) for timer in timers)
        if sum(isinstance(event, Crash) for event in run.events) < self._crashes:
            yield from map(Crash, run.system.may_restart)
