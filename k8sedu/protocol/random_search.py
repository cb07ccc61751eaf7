"""Random search: play many hostile runs until one violates a rule. It works for any protocol.

The budget is a number of steps, never of seconds, and all choices come from the seed. So the same
code gets the same verdict on every machine.

If the system has a `sketch`, a function that summarizes its state, most runs continue an earlier
run that ended in a rare situation. Some runs end with a calm phase, a time without faults in which
the progress conditions must come true. If the system has clients, a few runs pause a server instead
(`pauses`). The guard counts the steps of all runs together.

Source: Ecoffet et al. 2021 (Go-Explore: return to a rare state, then explore).
"""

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
from k8sedu.protocol.guard import Guard, run_guarded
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
"""A run with more moves than this is never continued."""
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
    counterexample = find_violation(*systems, steps=steps, seed=seed, unkind=unkind)
    if counterexample is None:
        return Result(systems[0], None, steps=steps)
    best = shrink(counterexample)
    smallest = min(systems, key=lambda system: len(system.names))
    if len(smallest.names) < len(best.system.names):
        budget = max(1, int(steps * SMALLEST_SHARE))
        smaller = find_violation(smallest, steps=budget, seed=seed, unkind=unkind)
        if smaller is not None and smaller.violation.name == best.violation.name:
            smaller = replace(shrink(smaller), steps=counterexample.steps)
            best = min(smaller, best, key=lambda candidate: len(candidate.events))
    return Result(best.system, best, steps=counterexample.steps)


def find_violation(
    *systems: System, steps: int = STEPS, seed: int = 0, unkind: bool = True
) -> Counterexample | None:
    """Return the first random run that violates a rule, without shrinking it, or None. The
    arguments are those of `search`.

    Raises:
        CodeError: the code cannot be searched.
    """
    for system in systems or (None,):
        # Without any system, checking None raises the error for a missing one.
        check_system(system)
    check_count("steps", steps, least=1)
    check_count("seed", seed)
    limits.SEARCH_STEPS.check("steps", steps)
    guard = Guard()
    with task(Task(_SEARCHING.in_(), steps, _STEPS.in_(), lambda: guard.steps)):
        return run_guarded(lambda _: _Search(systems, guard, unkind=unkind).run(steps, seed), guard)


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

    def visit_rare(self, random: Random) -> Adversary:
        """Visit the least visited of four random situations, and return its adversary."""
        situation = min(
            random.choices(self.situations, k=4), key=lambda candidate: candidate.visits
        )
        situation.visits += 1
        return situation.adversary

    def add(self, adversary: Adversary) -> bool:
        """Note where a run has ended, and return whether that situation may be new."""
        run = adversary.run
        if run.system.sketch is None or adversary.moves > KEPT_MOVES_MAX:
            return True
        sketch = run.system.sketch(run)
        situation = self._by_sketch.get(sketch)
        if situation is None:
            self._by_sketch[sketch] = _Situation(adversary)
            self.situations.append(self._by_sketch[sketch])
            return True
        situation.visits += 1
        if adversary.moves < situation.adversary.moves:
            situation.adversary = adversary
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
        random = stream(seed, "search")
        pause_random = stream(seed, "pauses")
        runs = 0
        while self._guard.steps < steps:
            if self._is_time_for_a_pause():
                run = self._play_pause_run(pause_random.choice(self._systems), pause_random)
            else:
                run = self._play_random_run(random.choice(self._systems), random)
            self._has_clients |= bool(run.history)
            runs += 1
            steps_used = self._guard.steps
            # A storm (endless messages) is slow, and shrinking plays it again anyway.
            if runs <= REPEATED_RUNS or (run.violation and run.violation.kind != "storm"):
                self._check_repeatable(run)
            if run.violation is not None:
                return Counterexample(run.system, tuple(run.events), run.violation, steps_used)
        return None

    def _is_time_for_a_pause(self) -> bool:
        share = PAUSE_SHARE * (self._guard.steps - PAUSES_FROM)
        return self._has_clients and self._pause_steps < share

    def _play_pause_run(self, system: System, random: Random) -> Run:
        """Play one run with a pause, up to its end or to a violation."""
        steps_before = self._guard.steps
        run = Run(system, guard=self._guard)
        with suppress(BrokenError):
            run.start()
        if run.violation is None:
            run = Pauser(run, random).pause_and_wake()
        self._pause_steps += self._guard.steps - steps_before
        return run

    def _play_random_run(self, system: System, random: Random) -> Run:
        """Play one run, up to its end or to a violation."""
        archive = self._archives[system]
        is_continued = bool(archive.situations) and random.random() < CONTINUED_SHARE
        earlier = archive.visit_rare(random) if is_continued else None
        run = earlier.run.copy() if earlier else Run(system, guard=self._guard)
        with suppress(BrokenError):
            if earlier is None:
                run.start()
            adversary = Adversary(run, random, earlier)
            adversary.play(random.choice((10, 20, 40) if earlier else (20, 40, 100, 200)))
            is_new = archive.add(adversary)
            calm_share = CALM_SHARE * (self._guard.steps - self._pause_steps)
            if is_new and system.eventually and self._calm_steps <= calm_share:
                run = self._copy_for_calm(run, random)
                self._play_calm_phase(run, random)
        return run

    def _copy_for_calm(self, run: Run, random: Random) -> Run:
        """Return a copy of a run, because the archive keeps the original."""
        if any(run.timers.values()):
            return run.copy()
        # The protocol has finished, but it should also make progress from an earlier moment.
        length = random.randint(0, len(run.events))
        return replay(run.system, run.events[:length], guard=self._guard)

    def _play_calm_phase(self, run: Run, random: Random) -> None:
        system = run.system
        down_count = system.may_stay_down if random.random() < 0.75 else 0
        down = random.sample(system.may_crash, down_count)
        # An odd seed means unkind timeouts, so doubling it rules them out.
        seed = random.randrange(1_000) * (1 if self._is_unkind else 2)
        steps_before = self._guard.steps
        run.play(Calm(tuple(sorted(down)), seed))
        self._calm_steps += self._guard.steps - steps_before

    def _check_repeatable(self, run: Run) -> None:
        second_run = replay(run.system, run.events, guard=self._guard)
        if _summarize_outcome(second_run) != _summarize_outcome(run):
            raise unrepeatable()


def _summarize_outcome(run: Run) -> Hashable:
    if run.violation is not None:
        return run.violation.name
    messages = [run.values(message) for message in run.sent]
    return frozen([[vars(node) for node in run.nodes.values()], messages])
