"""Decide which runs of cells are attempts at a task on a variable.

A lesson runs its own cells before the reader has done anything, and a later experiment may use the
same variable for something else. Neither is an attempt.
"""

import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from k8sedu.host.running_notebook import follow_cells, read_cell_id
from k8sedu.markup.needed import assigned_names
from k8sedu.stage.widgets.turns import takes_turn

HIDDEN = re.compile(r"lessons\.(step|instruct)\(.*\)")
"""Matches the code of a lesson's hidden cells."""


class CellRun(NamedTuple):
    """One run of a cell. Some front ends send no id."""

    id: str | None
    code: str
    has_failed: bool = False


class CellRuns:
    """The runs of visible cells since the lesson began."""

    def __init__(self) -> None:
        """Begin without runs."""
        self.runs: list[CellRun] = []
        self.listeners: list[Callable[[CellRun], None]] = []

    def watch(self) -> None:
        """Record each cell that the kernel runs from now on."""
        follow_cells("post_run_cell", self._record_run)

    @takes_turn
    def _record_run(self, result: Any) -> None:
        if result is None:  # an interrupted cell may have no result
            return
        run = CellRun(read_cell_id(result.info), result.info.raw_cell.strip(), not result.success)
        if HIDDEN.fullmatch(run.code):
            return
        self.runs.append(run)
        for listener in tuple(self.listeners):
            listener(run)


KERNEL = CellRuns()


@dataclass(frozen=True)
class TaskCode:
    """The variable of a task, and the visible cells of its lesson as id → original code. A notebook
    without a source has no such cells.
    """

    variable: str
    own: Mapping[str, str] = field(default_factory=dict)
    """The cells that the reader edits for this task."""
    others: Mapping[str, str] = field(default_factory=dict)

    def cell_of(self, run: CellRun) -> str | None:
        """Return the id that the lesson gives a run's cell. VS Code sends an id of its own, so such
        a cell is recognized by the original code that it has run before.
        """
        cells = {**self.others, **self.own}
        if run.id is None or run.id in cells:
            return run.id
        first_code = next(
            (earlier.code for earlier in KERNEL.runs if earlier.id == run.id), run.code
        )
        return next((name for name, code in cells.items() if code == first_code), run.id)

    def is_original(self, run: CellRun) -> bool:
        """Return whether one of the task's cells has run as the lesson wrote it."""
        return run.code in self.own.values()

    def is_named_in(self, run: CellRun) -> bool:
        """Return whether a cell contains the variable's name, even if it is not valid Python."""
        return bool(re.search(rf"\b{re.escape(self.variable)}\b", run.code))

    def may_change(self, run: CellRun) -> bool:
        """Return whether the verdict may be out of date after a run."""
        if self.is_original(run):
            return self.variable in assigned_names(run.code)
        if self.cell_of(run) in self.others or run.code in self.others.values():
            return False
        # What remains is an edited cell of the task, or one that the reader has added. If the
        # task has no cells of its own, any such cell counts.
        return not self.own or self.cell_of(run) in self.own or self.is_named_in(run)

    def is_attempt(self, run: CellRun) -> bool:
        """Return whether the reader has worked on the task in a run.

        >>> code = TaskCode("size", {"mine": "size = 1"}, {"later": "size = 9"})
        >>> [code.is_attempt(CellRun(None, one)) for one in ("size = 2", "size = 9", "print(size)")]
        [True, False, False]
        """
        if not self.may_change(run):
            return False
        if self.is_original(run):  # its first run is the lesson's
            return sum(earlier.code == run.code for earlier in KERNEL.runs) > 1
        if self.cell_of(run) in self.own or self.variable in assigned_names(run.code):
            return True
        # Code with a syntax error assigns nothing, so naming the variable is enough.
        return run.has_failed and self.is_named_in(run)

    def drops_variable(self, run: CellRun) -> bool:
        """Return whether the reader has removed the variable from its cell. The kernel then still
        has the value of an earlier attempt.
        """
        original = self.own.get(self.cell_of(run) or "", "")
        return self.variable in assigned_names(original) and not self.is_named_in(run)
