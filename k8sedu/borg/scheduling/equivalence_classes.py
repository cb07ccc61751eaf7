"""Equivalence classes: the requirements shared by many tasks, prepared for the columns of one cell.

Most tasks of a job have the same requirements, and so do the tasks of many different jobs. A
machine's score is the same for all of them, so the scheduler computes it once per class. An
`EquivalenceClass` holds the requirement of such a group of tasks, with everything precomputed that
is the same for all machines.

Source: Verma et al., EuroSys 2015, section 3.4.
"""

from functools import lru_cache

import numpy as np
from numpy.typing import NDArray

from k8sedu.borg.cluster_state.bands import is_prod, preempts_below
from k8sedu.borg.cluster_state.cell import BoolArray, Cell
from k8sedu.borg.cluster_state.jobs import Constraint, Requirement

type MachineSelection = NDArray[np.int64] | slice
"""A selection of machines: their columns, or a slice for all."""

ALL = slice(None)


class EquivalenceClass:
    """One equivalence class in one cell.

    >>> from k8sedu.workload.jobs import Machine
    >>> from k8sedu.workload.resources import Resources
    >>> cell = Cell([Machine("m1", Resources.of(cpu="4"))])
    >>> EquivalenceClass(cell, Requirement((500, 0, 0, 0, 0), 200)).requests
    [(0, 500)]
    """

    __slots__ = (
        "base",
        "cell",
        "hard",
        "level",
        "other_kind",
        "packages",
        "requests",
        "requirement",
        "scored",
        "soft",
        "taken_amounts",
        "threshold",
    )

    def __init__(self, cell: Cell, requirement: Requirement) -> None:
        self.cell = cell
        self.requirement = requirement
        self.level = cell.level(requirement.priority)
        """The level of the cell's free capacity in which evictable tasks count as free."""
        self.threshold = preempts_below(requirement.priority)
        """Tasks below this priority may be evicted."""
        self.base = cell.base(requirement.priority)
        """The level of the cell's free capacity without evictions."""
        self.requests = [(row, amount) for row, amount in enumerate(requirement.limit) if amount]
        """Pairs (row, amount), one for each requested resource."""
        self.hard = [_constraint_column(cell, constraint) for constraint in requirement.hard]
        self.soft = [_constraint_column(cell, constraint) for constraint in requirement.soft]
        self.packages = [cell.package(name) for name in requirement.packages]
        self.other_kind = 0 if is_prod(requirement.priority) else 1
        """The other kind of task (prod or non-prod), as a row of `Cell.kinds`. Machines that run
        such tasks get a higher score.
        """
        self.scored = [(row, requirement.limit[row]) for row in cell.scored]
        """Pairs (row, amount), one for each resource that counts in the score."""
        self.taken_amounts = _stack_amounts(tuple(self.scored))
        """What a task takes before and after its placement, in the shape (2, resources, 1)."""

    @property
    def evicts(self) -> bool:
        """Whether any task running in the cell may be evicted for a task of this class."""
        return self.cell.lowest < self.threshold


def _constraint_column(cell: Cell, constraint: Constraint) -> tuple[BoolArray, bool]:
    """Return which machines have a constraint's attribute, and whether they should have it."""
    return cell.attribute(constraint.key, constraint.value), constraint.wanted


@lru_cache(maxsize=4_096)
def _stack_amounts(scored: tuple[tuple[int, int], ...]) -> NDArray[np.int64]:
    return np.array([[[0] for _ in scored], [[amount] for _, amount in scored]], dtype=np.int64)
