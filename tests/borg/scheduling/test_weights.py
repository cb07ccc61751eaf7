"""What outweighs what in a score: victims, then the spreading of a prod job, then the fit."""

from collections import Counter
from itertools import product
from random import Random

import pytest

from k8sedu.borg import BorgJob, Cell, PendingQueue, Scheduler
from k8sedu.borg.cluster_state.jobs import tasks_of
from k8sedu.borg.scheduling.scheduler import ALL_OFF, ALL_ON, Decision
from k8sedu.borg.scheduling.scoring import SCORERS
from k8sedu.trace import Frozen
from k8sedu.workload import Machine, Resources


def build_cell(machines: int, racks: int = 1) -> Cell:
    """Return empty machines of 16 cores and 16 units of memory."""
    return Cell(
        Machine(f"m{n}", Resources(16, 16), Frozen(rack=n % racks)) for n in range(machines)
    )


def fill(cell: Cell, machine: str, tasks: int, priority: int) -> None:
    """Fill a machine's cores with equal tasks."""
    for task in tasks_of(BorgJob(machine, "bob", Resources(16 // tasks), tasks, priority)):
        cell.place(task, machine)


def place(cell: Cell, size: Resources, tasks: int, priority: int, **how) -> list[Decision]:
    """Return the decisions of one pass with a new job."""
    queue = PendingQueue(tasks_of(BorgJob("web", "ann", size, tasks, priority)))
    return Scheduler(cell, rng=Random(tasks), **how).schedule(queue).placed


@pytest.mark.parametrize("switches", [ALL_ON, ALL_OFF], ids=["sample", "table"])
@pytest.mark.parametrize("scorer", SCORERS)
def test_a_prod_job_is_spread_evenly(scorer, switches) -> None:
    """Whatever its size and shape, two machines or two racks differ by at most one of its tasks."""
    sizes = (Resources(1, 1), Resources(4, 4), Resources(1, 4))
    for racks, tasks, size in product((1, 2, 3, 6), (2, 4, 9, 20), sizes):
        placed = place(
            build_cell(6, racks), size, tasks, 200, scorer=SCORERS[scorer], switches=switches
        )
        for domains in (6, racks):
            counts = Counter(int(decision.machine[1:]) % domains for decision in placed)
            assert {counts[n] - tasks // domains for n in range(domains)} <= {0, 1}


def test_spreading_outweighs_a_perfect_fit() -> None:
    """The second task would fill the first one's machine exactly. A batch task does that."""
    for priority, machines in ((200, 2), (110, 1)):
        placed = place(build_cell(4, 2), Resources(8, 8), 2, priority)
        assert len({decision.machine for decision in placed}) == machines


def test_nothing_is_preempted_only_to_spread_a_job() -> None:
    """One best-effort task holds the only other machine."""
    cell = build_cell(2, 2)
    fill(cell, "m1", 1, 0)
    assert {decision.machine for decision in place(cell, Resources(1, 1), 16, 200)} == {"m0"}


@pytest.mark.parametrize(("tasks", "priority"), [(2, 0), (16, 119)])
def test_many_non_prod_victims_cost_less_than_one_of_prod(tasks: int, priority: int) -> None:
    """The prod task would preempt them anyway."""
    cell = build_cell(2)
    fill(cell, "m0", 1, 120)
    fill(cell, "m1", tasks, priority)
    assert [decision.machine for decision in place(cell, Resources(16), 1, 400)] == ["m1"]
