"""The guarantees of Borg's scheduler, each as a named function.

Each guarantee is a pure function that returns an empty string if the guarantee holds, and otherwise
one sentence that describes the violation. Tests, experiments and homework share them. Some check a
single decision, others a whole cell.

Source: Verma et al., EuroSys 2015, sections 2.3, 2.5, 3.2 and 5.5.
"""

from collections.abc import Callable, Iterable

import numpy as np

from k8sedu.borg.cluster_state.bands import PRODUCTION, band_of, is_prod
from k8sedu.borg.cluster_state.cell import Cell
from k8sedu.borg.cluster_state.jobs import COLUMNS, Task
from k8sedu.borg.scheduling.equivalence_classes import EquivalenceClass
from k8sedu.borg.scheduling.feasibility import check_feasibility
from k8sedu.borg.scheduling.scheduler import Decision


class BrokenPromiseError(AssertionError):
    """Raised if the scheduler breaks a guarantee: because of a bug, or an invalid custom scorer."""


# -- a decision ------------------------------------------------------------------------------------


def production_never_preempts_production(decision: Decision) -> str:
    """Check that a production task does not preempt other production tasks."""
    if band_of(decision.task.priority) is not PRODUCTION:
        return ""
    wrong_victims = [
        victim.name for victim in decision.victims if band_of(victim.priority) is PRODUCTION
    ]
    if not wrong_victims:
        return ""
    victim_list = ", ".join(wrong_victims)
    return f"{decision.task.name} is production and preempts {victim_list}, which is production too"


def victims_have_lower_priority(decision: Decision) -> str:
    """Check that only tasks of lower priority are preempted. Tasks in an evicted alloc are evicted
    with it, whatever their priority is.
    """
    allocs = {victim.job.name for victim in decision.victims if victim.job.is_alloc_set}
    wrong_victims = [
        victim.name
        for victim in decision.victims
        if victim.priority >= decision.task.priority and victim.job.alloc_set not in allocs
    ]
    if not wrong_victims:
        return ""
    return f"{decision.task.name} preempts {', '.join(wrong_victims)}, whose priority is not lower"


# -- a cell ----------------------------------------------------------------------------------------


def prod_is_within_limits(cell: Cell) -> str:
    """Check that the limits of the prod tasks on each machine fit into it. Prod tasks never depend
    on resources that other tasks are expected to leave unused.
    """
    for machine, name in enumerate(cell.names):
        limits = [
            task.limit
            for task in cell.on(machine)
            if is_prod(task.priority) and task not in cell.allocs
        ]
        for row, amounts in enumerate(zip(*limits, strict=True)):
            if sum(amounts) > cell.capacity[row, machine]:
                return (
                    f"the prod tasks on {name} may use {sum(amounts)} {COLUMNS[row]} of"
                    f" {cell.capacity[row, machine]}"
                )
    return ""


def hard_constraints_hold(cell: Cell) -> str:
    """Check that every task's machine meets its hard constraints."""
    for task in cell.running():
        machine = cell.number(cell.where(task) or "")
        for constraint in task.requirement.hard:
            has_attribute = bool(cell.attribute(constraint.key, constraint.value)[machine])
            if has_attribute != constraint.wanted:
                return f"{task.name} runs on {cell.names[machine]}, which is not {constraint}"
    return ""


def failed_machines_run_no_tasks(cell: Cell) -> str:
    """Check that a machine that is down runs no tasks."""
    busy_machines = [
        cell.names[machine] for machine in np.flatnonzero(~cell.up).tolist() if cell.on(machine)
    ]
    return f"{', '.join(busy_machines)} is down and runs tasks" if busy_machines else ""


def no_priority_inversion(cell: Cell, pending: Iterable[Task]) -> str:
    """Check for priority inversion: after a full pass, no pending task could run on any machine,
    even with evictions.
    """
    checked_requirements = set()
    for task in pending:
        if task.requirement.alloc_set or task.requirement in checked_requirements:
            continue
        checked_requirements.add(task.requirement)
        feasible_machines = np.flatnonzero(
            check_feasibility(EquivalenceClass(cell, task.requirement))
        )
        if len(feasible_machines):
            return f"{task.name} waits, but could run on {cell.names[int(feasible_machines[0])]}"
    return ""


OF_A_DECISION: dict[str, Callable[[Decision], str]] = {
    "production never preempts production": production_never_preempts_production,
    "victims have lower priority": victims_have_lower_priority,
}
OF_A_CELL: dict[str, Callable[[Cell], str]] = {
    "prod is within limits": prod_is_within_limits,
    "hard constraints hold": hard_constraints_hold,
    "failed machines run no tasks": failed_machines_run_no_tasks,
}


def check(cell: Cell, decisions: Iterable[Decision], pending: Iterable[Task]) -> None:
    """Check all guarantees after a full pass. O(tasks + machines × pending classes).

    Raises:
        BrokenPromiseError: a guarantee is broken; the message names it.
    """
    complaints = [
        (name, invariant(decision))
        for decision in decisions
        for name, invariant in OF_A_DECISION.items()
    ]
    complaints += [(name, invariant(cell)) for name, invariant in OF_A_CELL.items()]
    complaints.append(("no priority inversion", no_priority_inversion(cell, pending)))
    for name, sentence in complaints:
        if sentence:
            raise BrokenPromiseError(f"{name}: {sentence}")
