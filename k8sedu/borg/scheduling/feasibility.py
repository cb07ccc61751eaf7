"""Feasibility: which machines can run a task.

A machine is feasible if it is up, meets every hard constraint, and has enough free resources. The
free resources include those of tasks that may be evicted; scoring decides whether an eviction is a
good idea.

Source: Verma et al., EuroSys 2015, section 3.2.
"""

from collections import Counter
from collections.abc import Sequence

import numpy as np

from k8sedu.borg.cluster_state.cell import BoolArray, Cell
from k8sedu.borg.cluster_state.free_capacity import IntArray
from k8sedu.borg.cluster_state.jobs import COLUMNS, Constraint, Task
from k8sedu.borg.scheduling.equivalence_classes import ALL, EquivalenceClass, MachineSelection
from k8sedu.workload.reasons import DOWN, UNMET, describe_shortage


def check_feasibility(group: EquivalenceClass, where: MachineSelection = ALL) -> BoolArray:
    """Return, for each of these machines, whether tasks of this class can run there. O(machines ×
    requests).

    >>> from k8sedu.borg.cluster_state.jobs import Requirement
    >>> from k8sedu.workload.jobs import Machine
    >>> from k8sedu.workload.resources import Resources
    >>> cell = Cell([Machine("m1", Resources.of(cpu="4")), Machine("m2", Resources.of(cpu="2"))])
    >>> check_feasibility(EquivalenceClass(cell, Requirement((3000, 0, 0, 0, 0), 200))).tolist()
    [True, False]
    """
    cell = group.cell
    # At this level, a prod task sees the limits of the running tasks, and a non-prod task sees
    # their reservations. So only non-prod tasks depend on reclaimed resources (section 5.5).
    feasible = fits(cell.free_capacity.columns[group.level], group.requests, where)
    feasible &= cell.up[where]
    # Soft constraints are preferences: they change the score, but exclude no machine.
    for column, wanted in group.hard:
        feasible &= column[where] == wanted
    return feasible


def fits(
    room: IntArray, asked: Sequence[tuple[int, int]], where: MachineSelection = ALL
) -> BoolArray:
    """Return which machines have enough of every requested resource. For each resource, one
    comparison checks all machines.

    Args:
        room: free resources, as an array of shape (resources, machines).
        asked: requests as pairs (row, amount).
        where: the machines to check.
    """
    if not asked:
        return np.ones(len(room[0][where]), dtype=bool)
    (row, amount), *others = asked
    enough: BoolArray = room[row][where] >= amount
    for row, amount in others:
        enough &= room[row][where] >= amount
    return enough


def is_feasible(group: EquivalenceClass, at: int, room: Sequence[int]) -> bool:
    """Return whether one machine is feasible. `room` is its free capacity for this class, one
    number per resource.
    """
    for row, amount in group.requests:
        if room[row] < amount:
            return False
    return bool(group.cell.up[at]) and all(column[at] == wanted for column, wanted in group.hard)


def why_not(group: EquivalenceClass, at: int) -> str:
    """Return the first reason why a machine is not feasible; "" if it is feasible.

    >>> from k8sedu.borg.cluster_state.jobs import Requirement
    >>> from k8sedu.workload.jobs import Machine
    >>> from k8sedu.workload.resources import Resources
    >>> cell = Cell([Machine("m1", Resources.of(cpu="4"))])
    >>> why_not(EquivalenceClass(cell, Requirement((5000, 0, 0, 0, 0), 200)), 0)
    'too little cpu'
    """
    cell = group.cell
    if not cell.up[at]:
        return DOWN
    constraint = unmet_constraint(group, at)
    if constraint is not None:
        return UNMET.format(constraint=constraint)
    room = cell.free_capacity.free(at, group.level)
    lacking = [COLUMNS[row] for row, amount in group.requests if room[row] < amount]
    return describe_shortage(lacking) if lacking else ""


def unmet_constraint(group: EquivalenceClass, at: int) -> Constraint | None:
    """Return the first constraint that a machine does not meet."""
    for constraint, (column, wanted) in zip(group.requirement.hard, group.hard, strict=True):
        if column[at] != wanted:
            return constraint
    return None


def reasons(cell: Cell, task: Task) -> dict[str, int]:
    """Return the reasons why a task fits nowhere, each with the number of machines that it applies
    to, in the order in which the reasons first appear. O(machines).
    """
    group = EquivalenceClass(cell, task.requirement)
    per_machine = (why_not(group, machine) for machine in range(len(cell)))
    return dict(Counter(reason for reason in per_machine if reason))
