"""Carry out the lines of a script, and record what each one does.

Every step that is recorded while a line acts belongs to that line. A delayed effect
keeps the line, so that its later steps and its final outcome belong to the line, too:

    line = world.script.line
    world.after(write_us, lambda _: line.act(retry))
    return waiting("writing")

Left out: consequences. The election after `crash leader` is not a step of that line.
"""

import math
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Sized
from contextlib import contextmanager
from typing import Any, NamedTuple

from k8sedu.sim.faults import Fault
from k8sedu.sim.kinds import Kinds
from k8sedu.sim.outcomes import waiting
from k8sedu.trace.script import NO_EFFECT, NOT_REACHED, LineRecord, Outcome, Script


class RunningLine(NamedTuple):
    """A line whose record can still change. `NO_LINE` has the same methods, and records nothing."""

    runner: ScriptRunner | None = None
    number: int = 0

    def __bool__(self) -> bool:
        return self.runner is not None

    @property
    def outcome(self) -> Outcome:
        """The line's outcome so far."""
        return self.runner.records[self.number].outcomes[-1][1] if self.runner else Outcome()

    def act(self, effect: Callable[..., object], /, *arguments: Any, **options: Any) -> None:
        """Call an effect, and record its steps and its outcome. It is done if it returns none."""
        if self.runner is None:
            effect(*arguments, **options)
            return
        with self.acting():
            outcome = effect(*arguments, **options)
        self.settle(outcome if isinstance(outcome, Outcome) else Outcome())

    def end(self, effect: Callable[..., object], /, *arguments: Any, **options: Any) -> None:
        """Call the effect that ends this line at its `until`."""
        if self.runner is None:
            effect(*arguments, **options)
            return
        with self.runner.collect_steps(self, "end_steps"):
            outcome = effect(*arguments, **options)
        if isinstance(outcome, Outcome) and outcome.name == NO_EFFECT:
            self.update(end_steps=(), idle_steps=self.runner.records[self.number].end_steps)
        elif self.outcome.name == NO_EFFECT and self.runner.records[self.number].end_steps:
            # `crash n1 until 2s` restarts n1 even if n1 was down already.
            self.settle(Outcome())

    @contextmanager
    def acting(self) -> Iterator[None]:
        """Give this line the steps of a block. A process must not wait inside the block."""
        if self.runner is None:
            yield
            return
        with self.runner.collect_steps(self, "steps"):
            yield

    def settle(self, outcome: Outcome) -> None:
        """Record the outcome that holds from now on."""
        if self.runner is None:
            return
        now_us = self.runner.now_us()
        outcomes = self.runner.records[self.number].outcomes
        outcomes = tuple(entry for entry in outcomes if entry[0] < now_us)
        if not outcomes or outcomes[-1][1] != outcome:
            outcomes += ((now_us, outcome),)
        self.update(outcomes=outcomes)

    def update(self, **fields: Any) -> None:
        """Change the line's record, such as its `targets` once a role has been looked up."""
        if self.runner is not None:
            self.runner.records[self.number] = self.runner.records[self.number]._replace(**fields)


NO_LINE = RunningLine()


class ScriptRunner:
    """Runs the lines of one simulation. The simulation decides when each line is due."""

    def __init__(self, recorder: Sized, now_us: Callable[[], int]) -> None:
        self.recorder = recorder
        self.now_us = now_us
        self.records: list[LineRecord] = []
        self.line = NO_LINE
        """The line that is acting now."""
        self._field = "steps"
        self._first_step = 0
        """The first step that has not been given to the acting line yet."""

    def run(self, kinds: Kinds, world: object, fault: Fault) -> RunningLine:
        """Carry out a line now."""
        line = self.begin(kinds, fault)
        line.act(kinds.do, world, fault)
        return line

    def begin(self, kinds: Kinds, fault: Fault) -> RunningLine:
        """Add the record of a line, for a caller that carries the line out itself."""
        self.records.append(kinds.start_record(fault, Outcome(), position=len(self.recorder)))
        return RunningLine(self, len(self.records) - 1)

    def outlasts_earlier_line(self) -> bool:
        """Return whether the acting line prolongs one of the same kind that would end sooner."""
        if not self.line:
            return False
        line = self.records[self.line.number]
        end_us = line.arguments.get("until_us") or math.inf
        return any(
            line.time_us < (other.arguments.get("until_us") or 0) < end_us
            for other in self.records
            if (other.kind, other.targets) == (line.kind, line.targets) and not other.is_futile
        )

    def collect_script(self, kinds: Kinds, faults: Iterable[Fault]) -> Script:
        """Return the record of a script, including the lines that the run has not reached."""
        run_counts = Counter(record.time_us for record in self.records)
        unreached = []
        for fault in sorted(faults, key=lambda fault: fault.at_us):
            run_counts[fault.at_us] -= 1
            if run_counts[fault.at_us] < 0:
                outcome = waiting(NOT_REACHED)
                unreached.append(kinds.start_record(fault, outcome, position=len(self.recorder)))
        return Script((*self.records, *unreached))

    @contextmanager
    def collect_steps(self, line: RunningLine, field: str) -> Iterator[None]:
        """Add the steps of a block to a field of a line's record.

        Blocks can be nested: `resume n1` lets a postponed request run, which keeps its own steps.
        """
        outer = self.line, self._field
        self._switch_to(line, field)
        try:
            yield
        finally:
            self._switch_to(*outer)

    def _switch_to(self, line: RunningLine, field: str) -> None:
        new_steps = range(self._first_step, len(self.recorder))
        if self.line and new_steps:
            old_steps = getattr(self.records[self.line.number], self._field)
            self.line.update(**{self._field: (*old_steps, *new_steps)})
        self.line = line
        self._field = field
        self._first_step = len(self.recorder)
