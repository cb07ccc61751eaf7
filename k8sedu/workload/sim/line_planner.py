"""Run the script of Borg or kube-scheduler: each line at its time, and its end at its `until`."""

from collections.abc import Callable, Iterable
from functools import partial
from typing import Protocol, cast

from k8sedu.sim.faults import Fault
from k8sedu.sim.kinds import Kinds
from k8sedu.sim.script_runner import ScriptRunner
from k8sedu.sim.vocabulary import vocabulary_of
from k8sedu.trace.script import Outcome, Script


class ScriptedWorld(Protocol):
    """The parts of a simulation that its script needs."""

    script: ScriptRunner

    def later(self, delay_us: int, action: Callable[[], object]) -> None:
        """Do something after a delay."""

    def carry_out(self, kinds: Kinds, fault: Fault) -> Outcome:
        """Apply the effect of a line, and record its steps."""


def find_kinds(system: str) -> Kinds:
    """Return the kinds of lines that a system has declared."""
    return cast("Kinds", vocabulary_of(system))


class LinePlanner:
    """Schedules the lines of one run. Lines with the same time run in the given order."""

    def __init__(self, world: ScriptedWorld, system: str, faults: Iterable[Fault]) -> None:
        self._world = world
        self._kinds = find_kinds(system)
        self._faults = tuple(faults)

    def schedule_lines(self) -> None:
        """Schedule all lines, before any time has passed."""
        for fault in self._faults:
            self._world.later(fault.at_us, partial(self.run_line, fault))

    def collect_script(self) -> Script:
        """Return what the lines have done."""
        return self._world.script.collect_script(self._kinds, self._faults)

    def run_line(self, fault: Fault) -> None:
        """Carry out a line now, and schedule its end."""
        line = self._world.script.begin(self._kinds, fault)
        line.act(self._world.carry_out, self._kinds, fault)
        if end := self._kinds.end(fault):
            end_line = partial(line.end, self._world.carry_out, self._kinds, end)
            self._world.later(end.at_us - fault.at_us, end_line)
