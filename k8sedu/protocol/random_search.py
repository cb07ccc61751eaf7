"""Random search: play many hostile runs until one violates a rule. It works for any protocol.

The budget is a number of steps, never of seconds, and all choices come from the seed. So the same
code gets the same verdict on every machine.

If the system has a `sketch`, most runs continue an earlier run that ended in a rare situation. Some
runs end with a calm phase, which tests the progress conditions. If the system has clients, a few
runs pause a server instead (`pauses`).

Source: Ecoffet et al. 2021 (Go-Explore: return to a rare state, then explore).
"""

from __future__ import annotations

from collections.abc import Hashable, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from random import Random

from k8sedu import limits
from k8sedu.host.progress import Task, task
from k8sedu.language import Words
from k8sedu.protocol.adversary import Adversary
from k8sedu.protocol.counterexample import Counterexample, Result
from k8sedu.protocol.data import frozen
from k8sedu.protocol.errors import BrokenError
from k8sedu.protocol.events import Calm
from k8sedu.protocol.guard import Guard, guarded
from k8sedu.protocol.pauses import Pauser
from k8sedu.protocol.refusals import unrepeatable
from k8sedu.protocol.run import Run, replay
from k8sedu.protocol.shrinking import shrink
from k8sedu.protocol.system import System, check_count, check_system
from k8sedu.sim.seeds import stream

STEPS = 300_000
CONTINUED_SHARE = 0.75
"""The share of runs that continue an earlier one."""
CALM_SHARE = 0.3
"""The share of the steps that calm phases get."""
PAUSE_SHARE = 0.05
PAUSES_FROM = 5_000
"""Runs with a pause get their share of the steps from here on. Most bugs show sooner, in shorter
runs.
"""
KEPT_MOVES_MAX = 250
REPEATED_RUNS = 3
"""The number of runs that are played twice, to see whether the code is deterministic."""
SMALLEST_SHARE = 0.1
"""The share of the budget for finding the same violation again in the smallest system."""

_SEARCHING = Words("Searching", "正在搜索")
_STEPS = Words("steps", "步")


def search(*systems: System, steps: int = STEPS, seed: int = 0, unkind: bool = True) -> Result:
    """Search random runs for a violation, and shrink the run that it finds.

    Args:
        systems: one system, or several sizes of it. Each run takes one of them at random.
        steps: the budget, in calls of handlers.
        seed: decides all random choices.
        unkind: whether, in half of the calm phases, the same node always times out first.

    >>> from k8sedu.protocol.examples import two_phase
    >>> search(two_phase.system(), steps=2_000)
    A random search of 2,000 steps found no violation.

    Raises:
        CodeError: the code cannot be searched.
    """
    found = find_violation(*systems, steps=steps, seed=seed, unkind=unkind)
    if found is None:
        return Result(systems[0], None, steps=steps)
    best = shrink(found)
    smallest = min(systems, key=lambda system: len(system.names))
    if len(smallest.names) < len(best.system.names):
        budget = max(1, int(steps * SMALLEST_SHARE))
        again = find_violation(smallest, steps=budget, seed=seed, unkind=unkind)
        if again is not None and again.violation.name == best.violation.name:
            again = replace(shrink(again), steps=found.steps)
            best = min(again, best, key=lambda one: len(one.events))
    return Result(best.system, best, steps=found.steps)


def find_violation(
    *systems: System, steps: int = STEPS, seed: int = 0, unkind: bool = True
) -> Counterexample | None:
    """Return the first random run that violates a rule, without shrinking it, or None. The
    arguments are those of `search`.

    Raises:
        CodeError: the code cannot be searched.
    """
    for system in systems or (None,):
        check_system(system)
    check_count("steps", steps, least=1)
    check_count("seed", seed)
    limits.SEARCH_STEPS.check("steps", steps)
    guard = Guard()
    with task(Task(_SEARCHING.in_(), steps, _STEPS.in_(), lambda: guard.steps)):
        return guarded(lambda _: _Search(systems, guard, unkind=unkind).run(steps, seed), guard)


@dataclass
class _Situation:
    """The shortest known run with some sketch, and how often the search has been there."""

    adversary: Adversary
    visits: int = 0


class _Archive:
    """The situations that the runs of one system have ended in."""

    def __init__(self) -> None:
        self._by_sketch: dict[Hashable, _Situation] = {}
        self.situations: list[_Situation] = []

    def visit_rare(self, dice: Random) -> Adversary:
        """Return the adversary of a situation with few visits."""
        situation = min(dice.choices(self.situations, k=4), key=lambda one: one.visits)
        situation.visits += 1
        return situation.adversary

    def add(self, adversary: Adversary) -> bool:
        """Note where a run has ended, and return whether that situation may be new."""
        run = adversary.run
        if run.system.sketch is None or adversary.moves > KEPT_MOVES_MAX:
            return True
        sketch = run.system.sketch(run)
        known = self._by_sketch.get(sketch)
        if known is None:
            self._by_sketch[sketch] = _Situation(adversary)
            self.situations.append(self._by_sketch[sketch])
            return True
        known.visits += 1
        if adversary.moves < known.adversary.moves:
            known.adversary = adversary
        return False


class _Search:
    def __init__(self, systems: Sequence[System], guard: Guard, *, unkind: bool) -> None:
        self._systems = systems
        self._guard = guard
        self._is_unkind = unkind
        self._archives = {system: _Archive() for system in systems}
        self._calm_steps = 0
        self._pause_steps = 0
        self._has_clients = False

    def run(self, steps: int, seed: int) -> Counterexample | None:
        dice = stream(seed, "search")
        pause_dice = stream(seed, "pauses")
        runs = 0
        while self._guard.steps < steps:
            if self._is_time_for_a_pause():
                run = self._pause(pause_dice.choice(self._systems), pause_dice)
            else:
                run = self._play(dice.choice(self._systems), dice)
            self._has_clients |= bool(run.history)
            runs += 1
            spent = self._guard.steps
            # A storm is slow, and shrinking plays it again anyway.
            if runs <= REPEATED_RUNS or (run.violation and run.violation.kind != "storm"):
                self._repeat(run)
            if run.violation is not None:
                return Counterexample(run.system, tuple(run.events), run.violation, spent)
        return None

    def _is_time_for_a_pause(self) -> bool:
        share = PAUSE_SHARE * (self._guard.steps - PAUSES_FROM)
        return self._has_clients and self._pause_steps < share

    def _pause(self, system: System, dice: Random) -> Run:
        """Play one run with a pause, up to its end or to a violation."""
        before = self._guard.steps
        run = Run(system, guard=self._guard)
        with suppress(BrokenError):
            run.start()
        if run.violation is None:
            run = Pauser(run, dice).pause_and_wake()
        self._pause_steps += self._guard.steps - before
        return run

    def _play(self, system: System, dice: Random) -> Run:
        """Play one run, up to its end or to a violation."""
        archive = self._archives[system]
        is_continued = bool(archive.situations) and dice.random() < CONTINUED_SHARE
        earlier = archive.visit_rare(dice) if is_continued else None
        run = earlier.run.copy() if earlier else Run(system, guard=self._guard)
        with suppress(BrokenError):
            if earlier is None:
                run.start()
            adversary = Adversary(run, dice, earlier)
            adversary.play(dice.choice((10, 20, 40) if earlier else (20, 40, 100, 200)))
            is_new = archive.add(adversary)
            calm_share = CALM_SHARE * (self._guard.steps - self._pause_steps)
            if is_new and system.eventually and self._calm_steps <= calm_share:
                run = self._before_calm(run, dice)
                self._calm(run, dice)
        return run

    def _before_calm(self, run: Run, dice: Random) -> Run:
        """Return a copy of a run, because the archive keeps the original."""
        if any(run.timers.values()):
            return run.copy()
        # The protocol has finished, but it should also make progress from an earlier moment.
        length = dice.randint(0, len(run.events))
        return replay(run.system, run.events[:length], guard=self._guard)

    def _calm(self, run: Run, dice: Random) -> None:
        system = run.system
        down_count = system.may_stay_down if dice.random() < 0.75 else 0
        down = dice.sample(system.may_crash, down_count)
        # An odd seed means unkind timeouts, so doubling it rules them out.
        seed = dice.randrange(1_000) * (1 if self._is_unkind else 2)
        before = self._guard.steps
        run.play(Calm(tuple(sorted(down)), seed))
        self._calm_steps += self._guard.steps - before

    def _repeat(self, run: Run) -> None:
        again = replay(run.system, run.events, guard=self._guard)
        if _outcome(again) != _outcome(run):
            raise unrepeatable()


def _outcome(run: Run) -> Hashable:
    if run.violation is not None:
        return run.violation.name
    messages = [run.values(message) for message in run.sent]
    return frozen([[vars(node) for node in run.nodes.values()], messages])
