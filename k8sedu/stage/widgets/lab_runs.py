"""The run of a lab as a value, and the three ways to change it: add lines, remove one, or go on."""

from collections.abc import Callable, Sequence
from typing import NamedTuple, Protocol, Self

from k8sedu.language import Words
from k8sedu.limits import LAB_STEPS
from k8sedu.sim.faults import Fault
from k8sedu.sim.grammar import write_line
from k8sedu.stage.animation.document import Document
from k8sedu.trace import LineRecord, Trace
from k8sedu.trace.moments import end_of
from k8sedu.trace.verbs import find_fork

type LineKey = tuple[int, str]
"""The time and the text of a line."""


class LiveDrawing(Protocol):
    """The film of a run, with what is needed to continue it; see `splice_films`."""

    @property
    def document(self) -> Document:
        """The film."""

    def after(self, trace: Trace, fork_us: int) -> Self:
        """Return the film of a run that is the same before `fork_us`, without drawing its past."""


class LabRun(NamedTuple):
    """A run with its film. Undo returns to an earlier one without simulating or drawing it."""

    trace: Trace
    live: LiveDrawing
    title: Words | None = None
    """The title of a predefined scenario."""
    given: frozenset[LineKey] = frozenset()
    """The lines with which the run was opened."""
    planned: frozenset[LineKey] = frozenset()
    """The lines that the reader has typed with a time. An earlier action does not replace them."""
    fixed: frozenset[LineKey] = frozenset()
    """The lines of a task, which the reader can neither replace nor remove."""

    @property
    def end_us(self) -> int:
        """The time up to which the run was simulated."""
        return end_of(self.trace)

    def is_setup(self, line: LineRecord) -> bool:
        """Return whether a task relies on a line, if its author has not said which are fixed."""
        return not self.fixed and key_of(line) in self.given

    def add_lines(
        self,
        faults: Sequence[Fault],
        *,
        at_us: int,
        end_us: int,
        keeps: Callable[[LineRecord], bool],
    ) -> LabRun:
        """Return the run with more lines. `keeps` decides about its own lines after `at_us`."""
        lines = [
            line
            for line in self.trace.script
            if line.time_us == at_us or (line.time_us > at_us and keeps(line))
        ]
        return self._fork(lines, faults, at_us=at_us, end_us=end_us)

    def remove_line(self, removed: LineRecord) -> LabRun:
        """Return the run without one of its lines."""
        at_us = removed.time_us
        lines = [
            line for line in self.trace.script if line.time_us >= at_us and line is not removed
        ]
        return self._fork(lines, (), at_us=at_us, end_us=self.end_us)

    def extend_to(self, end_us: int) -> LabRun:
        """Return the run up to a later time.

        Raises:
            LimitError: the run or its film would be too long.
        """
        if end_us <= self.end_us:
            return self
        LAB_STEPS.check("the number of steps", len(self.live.document.frames))
        trace = find_fork(self.trace)(self.trace, (), duration_ms=end_us / 1000)
        return self._replace(trace=trace, live=self.live.after(trace, self.end_us))

    def _fork(
        self, lines: Sequence[LineRecord], faults: Sequence[Fault], *, at_us: int, end_us: int
    ) -> LabRun:
        script = [*(write_line(*key_of(line)) for line in lines), *faults]
        fork = find_fork(self.trace)
        trace = fork(self.trace, script, at_ms=at_us / 1000, duration_ms=end_us / 1000)
        return self._replace(trace=trace, live=self.live.after(trace, min(at_us, self.end_us)))


def key_of(line: LineRecord) -> LineKey:
    """Return what identifies a line in all forks of its run."""
    return line.time_us, line.text


def list_keys(trace: Trace) -> frozenset[LineKey]:
    """Return the keys of all lines of a run."""
    return frozenset(map(key_of, trace.script))
