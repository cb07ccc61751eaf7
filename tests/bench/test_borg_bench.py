"""How fast Borg's scheduler is, in the only unit that all machines share: bare NumPy passes over
the columns of the same cell.

A bare pass compares the free room of every machine with a request, subtracts it, and takes the best
machine: the least that a scheduler does if it looks at all machines.
"""

import os
import time
from functools import partial
from random import Random
from typing import Any, NamedTuple

import numpy as np
import psutil
import pytest
from timing.clocks import in_units
from timing.goals import Expect, Target

from k8sedu.borg.cluster_state.cell import BY_LIMIT, Cell
from k8sedu.borg.cluster_state.jobs import BorgJob, tasks_of
from k8sedu.borg.scheduling.queue import PendingQueue
from k8sedu.borg.scheduling.scheduler import ALL_OFF, ALL_ON, Scheduler, Switches
from k8sedu.borg.scheduling.scoring import best_fit
from k8sedu.borg.scheduling.weights import PACKING
from k8sedu.borg.sim.experiments import segregation
from k8sedu.borg.synthetic import Assumptions, SyntheticCell, make_cell
from k8sedu.workload.jobs import Machine
from k8sedu.workload.resources import GIB, Resources

SAMPLE_PASSES = 40
PODS = 1_000
COMPACTED = Assumptions()
TRIALS = 3
LARGE = Assumptions(machines=10_000, jobs=1_000, tasks=100_000, cpu_fill=0.95, memory_fill=0.95)
"""A cell whose capacity is nearly all requested, so that bad packing leaves some tasks pending."""


ENOUGH = 1_536
"""Number of sufficient feasible machines, about a seventh of the cell. With 128, scheduling is
faster, but 2.8 % less memory is used than without the optimizations. With 1,024, it is 2.2 % less.
"""


pytestmark = pytest.mark.usefixtures("collector_asleep")
IN_SMALL: dict[str, Any] = {
    "SAMPLE_PASSES": 2,
    "LARGE": LARGE._replace(machines=20, jobs=5, tasks=50),
    "PODS": 10,
    "COMPACTED": Assumptions(machines=10, jobs=10, tasks=20),
    "TRIALS": 1,
}


class Run(NamedTuple):
    """The cost and the result of packing the cell once."""

    passes: float
    examinations: int
    placed: int
    cpu: float
    memory: float


def bare_pass_seconds(cell: Cell, rows: int) -> float:
    """Return the duration of comparing, subtracting and selecting the maximum for this number of
    columns.
    """
    free = np.ascontiguousarray(cell.free_capacity.columns[BY_LIMIT, :rows])
    request = np.array([500, GIB, 0, 0, 1][:rows], dtype=np.int64)[:, None]
    start = time.thread_time()
    for _ in range(SAMPLE_PASSES):
        possible = (free >= request).all(axis=0)
        left = free - request
        int(np.where(possible, left[0], -1).argmax())
    return (time.thread_time() - start) / SAMPLE_PASSES


@pytest.fixture(scope="module")
def made() -> SyntheticCell:
    """Return 100,000 tasks of 1,000 jobs for 10,000 machines."""
    return make_cell(Random(1), LARGE)


def pack(made: SyntheticCell, switches: Switches) -> tuple[Run, Cell]:
    cell, queue = (
        Cell(made.machines),
        PendingQueue(task for job in made.jobs for task in tasks_of(job)),
    )
    scheduler = Scheduler(cell, rng=Random(2), weights=PACKING, switches=switches)
    placed = []
    passes = in_units(
        lambda: placed.extend(scheduler.schedule(queue).placed),
        partial(bare_pass_seconds, Cell(made.machines), 5),
    )
    cpu, memory = (int(cell.used()[row].sum()) / int(cell.capacity[row].sum()) for row in range(2))
    return Run(passes, scheduler.examiner.examinations, len(placed), cpu, memory), cell


@pytest.mark.bench
@pytest.mark.timeout(3_600)
def test_the_three_ideas_save_99_of_100_examinations(made: SyntheticCell, expect: Expect) -> None:
    """With all three optimizations instead of none, there are 1/100 of the examinations, the
    packing differs by at most 2 %, and the time is shorter than that of the NumPy passes.
    """
    off, _ = pack(made, ALL_OFF)

    def measure() -> tuple[float, ...]:
        on, _ = pack(made, ALL_ON._replace(enough=ENOUGH))
        for mine, theirs in ((on.placed, off.placed), (on.cpu, off.cpu), (on.memory, off.memory)):
            assert mine >= 0.98 * theirs
        return on.passes / LARGE.tasks, on.passes / off.passes, on.examinations / off.examinations

    targets = {
        "a Borg task among 10,000 machines / NumPy pass": Target(goal=1, bound=1),
        "Borg's time with its three optimizations / without": Target(goal=1, bound=0.2),
        "Borg's feasibility checks with its three optimizations / without": Target(
            goal=0.01, bound=0.01
        ),
    }
    expect(measure, targets)


@pytest.mark.bench
def test_best_fit_places_a_thousand_pods_in_the_time_of_eight_thousand_passes(
    expect: Expect,
) -> None:
    """With 1,213 machines, best fit places a thousand Pods of 60 sizes without any cache in the
    time of 8 × 1,000 passes.
    """
    rng = Random(3)
    shapes = [
        Resources(96_000, 384 * GIB, 0, 8_000),
        Resources(64_000, 256 * GIB, 0, 4_000),
        Resources(32_000, 128 * GIB, 0, 2_000),
    ]
    machines = [Machine(f"m{number}", rng.choice(shapes)) for number in range(1_213)]
    asked = [
        Resources(
            rng.randrange(1_000, 16_000), rng.randrange(1, 64) * GIB, 0, rng.choice((0, 500, 1_000))
        )
        for _ in range(60)
    ]
    jobs = [BorgJob(f"pod-{number}", "ann", rng.choice(asked)) for number in range(PODS)]

    def measure() -> float:
        queue = PendingQueue(task for job in jobs for task in tasks_of(job))
        cell = Cell(machines)
        scheduler = Scheduler(cell, rng=rng, scorer=best_fit, weights=PACKING, switches=ALL_OFF)
        placed = []
        passes = in_units(
            lambda: placed.extend(scheduler.schedule(queue).placed),
            partial(bare_pass_seconds, cell, 4),
        )
        assert len(placed) == PODS
        return passes / PODS

    expect(
        measure,
        {"a Pod in Borg's best fit, without caches / NumPy pass": Target(goal=8, bound=8)},
        turns=5,
    )


@pytest.mark.bench
def test_a_large_cell_fits_into_a_gibibyte() -> None:
    """A cell with 10,000 machines and 200,000 running tasks of 2,000 jobs, together with the
    scheduler's caches, needs less than 1 GiB.
    """
    process = psutil.Process(os.getpid())
    before = process.memory_info().rss
    made = make_cell(
        Random(4),
        LARGE._replace(jobs=2 * LARGE.jobs, tasks=2 * LARGE.tasks, cpu_fill=0.7, memory_fill=0.7),
    )
    run, cell = pack(made, ALL_ON)
    used = process.memory_info().rss - before
    print(
        f"\n{run.placed:,} tasks on {len(cell):,} machines: {used / GIB:.2f} GiB, the process"
        f" {process.memory_info().rss / GIB:.2f} GiB"
    )
    assert run.placed == 2 * LARGE.tasks
    assert process.memory_info().rss < GIB


@pytest.mark.bench
def test_a_trial_of_figure_5(expect: Expect) -> None:
    """A trial compacts three cells, in this process. The goal is a third of the cost in 0.7.0."""

    def measure() -> float:
        timeouts = in_units(partial(segregation, trials=TRIALS, assumptions=COMPACTED))
        return timeouts / TRIALS / COMPACTED.tasks

    what = "a trial of Borg's Figure 5, per task / a SimPy timeout"
    expect(measure, {what: Target(goal=580, bound=900)})
