"""Tests for feasibility, and for the reasons why a task fits nowhere."""

from k8sedu.borg.cluster_state.cell import Cell
from k8sedu.borg.cluster_state.jobs import BorgJob, Constraint, Task
from k8sedu.borg.scheduling.equivalence_classes import EquivalenceClass
from k8sedu.borg.scheduling.feasibility import check_feasibility, is_feasible, reasons
from k8sedu.trace import Frozen
from k8sedu.workload import Machine, Resources


def test_a_feasible_machine_is_up_suitable_and_large_enough() -> None:
    """An exact fit is enough. Each other machine counts for the first reason against it."""
    exact = Resources(2_000, 2_000)
    flash = Frozen(flash="yes")
    cell = Cell(
        [
            Machine("exact", exact, flash),
            Machine("down", exact, flash),
            Machine("disk", exact),
            Machine("small", Resources(2_000, 1_999), flash),
            Machine("smaller", Resources(2_000, 1_000), flash),
        ]
    )
    cell.lose("down")
    task = Task(BorgJob("t", "ann", exact, hard=(Constraint("flash", "yes"),)), 0)
    group = EquivalenceClass(cell, task.requirement)
    one_by_one = [
        is_feasible(group, at, cell.free_capacity.free(at, group.level)) for at in range(5)
    ]
    assert check_feasibility(group).tolist() == one_by_one == [True, False, False, False, False]
    assert reasons(cell, task) == {"down": 1, "is not flash=yes": 1, "too little memory": 2}
