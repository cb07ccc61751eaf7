"""Tests for Borg's victims: who may be evicted, in which order, and how much room that makes."""

import pytest

from k8sedu.borg.cluster_state.cell import Cell
from k8sedu.borg.cluster_state.jobs import BorgJob, Task
from k8sedu.borg.scheduling.equivalence_classes import EquivalenceClass
from k8sedu.borg.scheduling.preemption import victims
from k8sedu.workload import Machine, Resources


def full(**priorities: int) -> Cell:
    """Return one machine that these tasks fill, each with one core."""
    cell = Cell([Machine("m1", Resources(1_000 * len(priorities), 1_000))])
    for name, priority in priorities.items():
        cell.place(Task(BorgJob(name, "ann", Resources(1_000), priority=priority), 0), "m1")
    return cell


def evicted(cell: Cell, priority: int, cpu: int) -> list[str] | None:
    """Return the victims of a task that also needs exactly the machine's free memory."""
    chosen = victims(cell, priority, (cpu, 1_000, 0, 0, 0), "m1")
    return None if chosen is None else [task.job.name for task in chosen]


@pytest.mark.parametrize(
    ("priority", "running", "may"),
    [(100, 99, True), (100, 100, False), (359, 120, False), (360, 359, True)],
)
def test_only_a_lower_priority_is_evicted(priority: int, running: int, may: bool) -> None:
    """An equal priority is not lower, and production tasks never evict each other."""
    cell = full(other=running)
    task = Task(BorgJob("t", "bob", Resources(1_000), priority=priority), 0)
    assert evicted(cell, priority, 1_000) == (["other"] if may else None)
    assert EquivalenceClass(cell, task.requirement).evicts == may


def test_the_lowest_and_newest_go_first_until_there_is_room() -> None:
    """One missing millicore costs a whole further victim."""
    cell = full(old=0, batch=100, new=0)
    assert evicted(cell, 200, 0) == []
    assert evicted(cell, 200, 1_000) == ["new"]
    assert evicted(cell, 200, 1_001) == ["new", "old"]
    assert evicted(cell, 200, 3_000) == ["new", "old", "batch"]


def test_a_victim_frees_its_limit_only_for_prod() -> None:
    """Other tasks already count on the reclaimed part, so they gain only the reservation."""
    cell = full(old=0, new=0)
    cell.reserve(cell.on("m1")[1], (400, 0, 0, 0, 0))
    assert evicted(cell, 200, 1_000) == ["new"]
    assert evicted(cell, 100, 1_001) == ["new", "old"]


def test_an_overcommitted_resource_matters_only_if_it_is_requested() -> None:
    """A task that needs no disk evicts nobody for a machine whose disk is overcommitted."""
    cell = full(low=0)
    cell.adopt(Task(BorgJob("hoard", "ann", Resources(0, 0, 5), priority=300), 0), "m1")
    assert evicted(cell, 200, 1_000) == ["low"]
