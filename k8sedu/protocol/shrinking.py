"""Shrink a counterexample until every remaining event is needed.

A random search finds a run of perhaps a hundred events, of which eight matter. A shorter run counts
only if it violates the same rule, so that shrinking does not slip from one bug to another.

A run's last event may be a calm phase, a time without faults. If its messages never end, that is a
storm.

Left out: reordering events. The result is minimal, but another run may be shorter.
"""

from collections.abc import Iterable
from dataclasses import replace

from k8sedu.protocol.counterexample import Counterexample, guard_for
from k8sedu.protocol.events import Deliver, Event
from k8sedu.protocol.guard import Guard, run_guarded
from k8sedu.protocol.run import replay
from k8sedu.sim.shrinking import shrink_by_chunks, shrink_by_pairs

STEPS = 300_000
UNROLLED_MAX = 1_000
"""A calm phase with more events than this is not replaced by them."""
FAIR_SEEDS = (0, 2, 4, 6, 8, 10)
"""Seeds for a calm phase. They are even, because an odd one always favors the same node."""
STORM_STEPS = 20_000
STORM_EVENTS = 2_000
"""While a storm is shrunk, a calm phase with this many events counts as one."""
SCRIPT_WORK = 250_000
"""The budget for shrinking a scripted run is this number divided by the run's length, because each
step of a long run is slow.
"""


def shrink(found: Counterexample, *, steps: int = STEPS) -> Counterexample:
    """Return a shorter run that violates the same rule, using at most about this many steps."""
    return run_guarded(
        lambda guard: _shrink_with_guard(found, guard, steps), guard_for(found.violation)
    )


def shrink_scripted(found: Counterexample) -> Counterexample:
    """Shrink the run of a script, which may be much longer than a random one."""
    return shrink(found, steps=SCRIPT_WORK // max(len(found.events), 1))


def _shrink_with_guard(counterexample: Counterexample, guard: Guard, steps: int) -> Counterexample:
    if counterexample.violation.kind == "storm":
        # Each whole storm is slow, so only the result is played to its end.
        short = _Shrinker(counterexample, guard, min(steps, STORM_STEPS), STORM_EVENTS).shrink()
        violation = replay(short.system, short.events, guard=guard).violation
        if violation is not None and violation.kind == "storm":
            return replace(short, violation=violation)
    return _Shrinker(counterexample, guard, steps, None).shrink()


class _Shrinker:
    """Tries variants of a run. `_try_events` stores each one that still fails in `_best`."""

    def __init__(
        self, counterexample: Counterexample, guard: Guard, steps: int, calm_max: int | None
    ) -> None:
        self._best = counterexample
        self._guard = guard
        self._steps = steps
        self._calm_max = calm_max

    def shrink(self) -> Counterexample:
        # A lack of progress and a storm are detected only by a calm phase, so they must keep it.
        if self._best.calm and self._best.violation.kind not in ("progress", "storm"):
            self._unroll_calm()
        self._soften_calm()
        shrink_by_pairs(shrink_by_chunks(self._best.events, self._try_events), self._try_events)
        if self._soften_calm():
            shrink_by_chunks(self._best.events, self._try_events)
        return self._best

    def _unroll_calm(self) -> None:
        """Replace the calm phase by its events, so that they can be left out, too."""
        *before, _ = self._best.events
        run = replay(self._best.system, self._best.events, guard=self._guard)
        if len(run.calm_events) <= UNROLLED_MAX:
            self._try_events((*before, *run.calm_events))

    def _soften_calm(self) -> bool:
        """Try fair timeouts, and fewer nodes that stay down. Return whether either works."""
        before = self._best
        for seed in FAIR_SEEDS:
            if (calm := self._best.calm) and calm.seed % 2:
                self._try_events((*self._best.events[:-1], calm._replace(seed=seed)))
        for name in calm.down if calm else ():
            if calm := self._best.calm:
                fewer = tuple(other for other in calm.down if other != name)
                self._try_events((*self._best.events[:-1], calm._replace(down=fewer)))
        return self._best is not before

    def _try_events(self, events: tuple[Event, ...]) -> tuple[Event, ...] | None:
        """Keep these events as the best run if they violate the same rule; else return None."""
        if self._guard.steps > self._steps:
            return None
        run = replay(self._best.system, events, guard=self._guard, calm_events_max=self._calm_max)
        violation = run.violation
        original = self._best.violation
        if violation is None or violation.name != original.name or violation.rule != original.rule:
            return None
        # `replay` may replace a missing message with one that has arrived already, but a reliable
        # network delivers nothing twice.
        if run.system.reliable and _count_duplicates(run.events) > _count_duplicates(
            self._best.events
        ):
            return None
        self._best = replace(self._best, events=tuple(run.events), violation=violation)
        return self._best.events


def _count_duplicates(events: Iterable[Event]) -> int:
    messages = [event.message for event in events if isinstance(event, Deliver)]
    return len(messages) - len(set(messages))
