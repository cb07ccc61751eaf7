"""Tests for the scheduler's memory: if no sampled machine fits, it checks again before it reports a
failure.
"""

from random import Random

import numpy as np
import pytest

from k8sedu.borg.cluster_state.cell import Cell
from k8sedu.borg.cluster_state.jobs import BorgJob, Task, tasks_of
from k8sedu.borg.scheduling.equivalence_classes import EquivalenceClass
from k8sedu.borg.scheduling.examine import Examiner
from k8sedu.borg.scheduling.scheduler import ALL_OFF, ALL_ON, Scheduler, Switches
from k8sedu.borg.scheduling.score_cache import SEARCHES_PER_REFRESH, Sample, ScoredMachine, Table
from k8sedu.borg.scheduling.scoring import best_fit
from k8sedu.borg.scheduling.weights import Weights
from k8sedu.workload import Machine, Resources

FOUR = Resources.of(cpu="4")


@pytest.mark.parametrize("switches", [ALL_ON, ALL_OFF])
def test_room_that_came_free_is_found_when_the_last_known_place_is_taken(
    switches: Switches,
) -> None:
    """A machine that was full at its last check is empty now, and the only other one is full, so
    the task goes to the empty machine.
    """
    cell = Cell([Machine("m1", FOUR), Machine("m2", FOUR)])
    (big,) = tasks_of(BorgJob("big", "ann", FOUR, priority=100))
    small = tasks_of(BorgJob("small", "bob", Resources.of(cpu="2"), tasks=3, priority=100))
    cell.place(big, "m2")
    scheduler = Scheduler(cell, rng=Random(1), switches=switches)
    for task in small[:2]:
        decision = scheduler.decide(task)
        assert decision is not None
        assert decision.machine == "m1"
        if task is small[1]:
            cell.remove(big)
        scheduler.apply(decision)
    decision = scheduler.decide(small[2])
    assert decision is not None
    assert decision.machine == "m2"


JOB = BorgJob("web", "ann", Resources.of(cpu="1"), tasks=2)


def _caches(
    size: int, *, start: int = 0, enough: int = 4, spread: float = 0
) -> tuple[Cell, Table, Sample]:
    """Return empty machines with both caches; the ring has the machines in their own order."""
    cell = Cell(Machine(f"m{at}", FOUR) for at in range(size))
    group = EquivalenceClass(cell, Task(JOB, 0).requirement)
    first, second = (
        Examiner(cell, scorer=best_fit, weights=Weights(spread=spread)) for _ in range(2)
    )
    sample = Sample(second, group, ring=np.arange(size), start=start, enough=enough)
    return cell, Table(first, group), sample


def _fill(cell: Cell, *machines: int, cpu: str = "4") -> None:
    for at in machines:
        cell.place(Task(BorgJob(f"other-{cpu}", "bob", Resources.of(cpu=cpu)), at), at)


@pytest.mark.parametrize("changed", [1, 7])
def test_a_table_examines_each_change_once(changed: int) -> None:
    """Only changed machines are examined again, whether they are few or many."""
    cell, table, _ = _caches(9)
    assert table.best(JOB) == ScoredMachine(0, 0.25)
    _fill(cell, *range(changed))
    assert [table.best(JOB), table.best(JOB)] == [ScoredMachine(changed, 0.25)] * 2
    assert table.examiner.feasibility_checks == 9 + changed


@pytest.mark.parametrize(
    ("full", "seen"),
    [
        ((), [8, 9, 0, 1, 2, 3]),
        ((2, 3), [8, 9, 0, 1, 2, 3]),
        ((0, 1, 2), [8, 9, 0, 1, 2, 3, 4, 5, 6, 7]),
    ],
)
def test_a_sample_walks_around_the_ring_until_it_has_enough(
    full: tuple[int, ...], seen: list[int]
) -> None:
    """It examines blocks of machines from its start, and no machine twice."""
    cell, _, sample = _caches(10, start=8)
    _fill(cell, *full)
    assert sample.best(JOB) == ScoredMachine(8, 0.25)
    assert (sample.machines.tolist(), sample.examiner.feasibility_checks) == (seen, len(seen))


def test_a_sample_grows_when_three_quarters_of_it_are_full() -> None:
    """Until then, a better machine outside the sample is not found: this is the relaxation."""
    cell, _, sample = _caches(30, enough=20)
    _fill(cell, 25, cpu="3")
    chosen = []
    for _ in range(17):
        chosen.append(sample.best(JOB).at)
        _fill(cell, chosen[-1], cpu="1" if chosen[-1] == 25 else "4")
    assert chosen == [*range(16), 25]
    assert len(sample.machines) == 30


def test_a_sample_notices_an_improved_machine_from_time_to_time() -> None:
    """Between two refreshes, only the best machine is checked for changes."""
    cell, _, sample = _caches(4)
    assert sample.best(JOB).at == 0
    _fill(cell, 2, cpu="2")
    assert [sample.best(JOB).at for _ in range(SEARCHES_PER_REFRESH)] == [0] * (
        SEARCHES_PER_REFRESH - 1
    ) + [2]
    assert sample.examiner.feasibility_checks == 5


def test_a_full_cell_is_examined_again_only_after_a_gain() -> None:
    """Machines without room cannot get any by receiving further tasks."""
    cell, _, sample = _caches(2)
    _fill(cell, 0, 1, cpu="3500m")
    assert sample.best(JOB) is None
    _fill(cell, 0, cpu="100m")
    assert (sample.best(JOB), sample.examiner.feasibility_checks) == (None, 2)
    cell.remove(cell.on(1)[0])
    assert sample.best(JOB) == ScoredMachine(1, 0.25)


@pytest.mark.parametrize("is_known", [False, True])
def test_both_caches_subtract_the_share_of_the_job_on_a_machine(is_known: bool) -> None:
    """The penalty counts once, whether the task was placed before the first search or after it."""
    cell, table, sample = _caches(1, spread=0.5)
    if is_known:
        assert table.best(JOB) == sample.best(JOB) == ScoredMachine(0, 0.25)
    cell.place(Task(JOB, 0), 0)
    for _ in range(SEARCHES_PER_REFRESH + 1):
        assert table.best(JOB) == sample.best(JOB) == ScoredMachine(0, 0.5 - 0.5 / 2)
    assert sample.examiner.feasibility_checks == 1 + is_known


def test_a_growing_sample_compares_old_and_new_machines_fairly() -> None:
    """New machines have their penalty at once, and old ones keep theirs across refreshes."""
    cell, _, sample = _caches(6, enough=4, spread=0.25)
    _fill(cell, 0, 1, 2, cpu="1")
    _fill(cell, 5, cpu="2")
    cell.place(Task(JOB, 0), 5)
    cell.place(Task(JOB, 1), 4)
    for at in range(4):
        assert sample.best(JOB).at == at
        _fill(cell, at, cpu="3" if at < 3 else "4")
    checks = sample.examiner.feasibility_checks
    assert sample.best(JOB) == ScoredMachine(5, 1 - 0.25 / 2)
    assert sample.examiner.feasibility_checks == checks + 2
