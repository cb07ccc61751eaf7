"""Cell compaction: find the smallest number of machines for a workload.

Utilization is a bad measure of packing, because operators deliberately leave room in every cell. So
the paper does the opposite: remove random machines and pack the whole workload from scratch, until
it no longer fits. You can compare the number of remaining machines between policies. Each trial
removes machines in a different random order; eleven trials show how much the result varies.

There are three exceptions, as in the paper. If a job has more tasks than half of the machines, its
hard constraints become soft. A workload fits if at most 0.2 % of its tasks stay pending, because a
few tasks can run on only a few machines. If a workload needs more machines than the cell has, the
cell is copied.

Source: Verma et al., EuroSys 2015, section 5.1.
Left out: removing machines one by one. A workload that fits into n machines is assumed to fit into
n + 1, so a binary search finds the number.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

from k8sedu.borg.cluster_state.cell import Cell
from k8sedu.borg.cluster_state.jobs import BorgJob, tasks_of, vector
from k8sedu.borg.machine.reclamation import settled_reservation
from k8sedu.borg.scheduling.queue import PendingQueue
from k8sedu.borg.scheduling.scheduler import ALL_ON, Pass, Scheduler, Switches
from k8sedu.borg.scheduling.scoring import SCORERS
from k8sedu.borg.scheduling.weights import PACKING, Weights
from k8sedu.errors import K8sEduError
from k8sedu.language import plural
from k8sedu.sim.seeds import stream
from k8sedu.trace import Frozen
from k8sedu.workload.jobs import Machine
from k8sedu.workload.resources import Resources

PENDING_PER_MILLE = 2
"""Maximum number of pending tasks per thousand in a workload that fits."""

MAX_CELL_COPIES = 8
"""Maximum number of copies of a cell. A workload that needs more copies is rejected."""


class CompactionError(K8sEduError, ValueError):
    """Raised for a workload that does not fit, even on many more machines."""


class Policy(NamedTuple):
    """The settings for packing a workload."""

    scorer: str = "hybrid"
    switches: Switches = ALL_ON
    weights: Weights = PACKING


class Packed(NamedTuple):
    """The result of packing: the pass, the cell, and the number of machine checks."""

    result: Pass
    cell: Cell
    examinations: int


def pack(
    machines: Iterable[Machine],
    jobs: Iterable[BorgJob],
    *,
    seed: int,
    policy: Policy = Policy(),  # noqa: B008  # a NamedTuple never changes
    usage: Mapping[str, Resources] = Frozen(),
) -> Packed:
    """Place a workload on empty machines in one pass, from high to low priority.

    `usage` says what a task of each job uses. What it does not reserve is reclaimed for non-prod
    tasks; a job that is not listed reserves its whole limit.

    >>> from random import Random
    >>> from k8sedu.borg.synthetic import Assumptions, make_cell
    >>> made = make_cell(
    ...     Random(7), Assumptions(machines=40, jobs=20, tasks=200, cpu_fill=0.5, memory_fill=0.5)
    ... )
    >>> len(pack(made.machines, made.jobs, seed=7).result.placed)
    200
    """
    cell = Cell(machines)
    scorer = SCORERS[policy.scorer]
    scheduler = Scheduler(
        cell,
        rng=stream(seed, "scheduler"),
        scorer=scorer,
        weights=policy.weights,
        switches=policy.switches,
    )
    queue = PendingQueue(task for job in jobs for task in tasks_of(job))
    result = Pass(placed=[], refused=[])
    for task, decision in scheduler.run(queue):
        if decision is None:
            result.refused.append(task)
            continue
        result.placed.append(decision)
        # The paper packs checkpoints of running cells, whose reservations have already settled.
        if task.job.name in usage:
            cell.reserve(task, settled_reservation(task.limit, vector(usage[task.job.name])))
    return Packed(result, cell, scheduler.examiner.examinations)


def fits(
    machines: Sequence[Machine],
    jobs: Sequence[BorgJob],
    *,
    seed: int,
    policy: Policy,
    usage: Mapping[str, Resources] = Frozen(),
) -> bool:
    """Return whether at most 0.2 % of the tasks stay pending on these machines."""
    pending_count = len(pack(machines, jobs, seed=seed, policy=policy, usage=usage).result.refused)
    return pending_count * 1000 <= PENDING_PER_MILLE * sum(job.tasks for job in jobs)


def compact(
    machines: Sequence[Machine],
    jobs: Sequence[BorgJob],
    *,
    seed: int,
    policy: Policy = Policy(),  # noqa: B008  # a NamedTuple never changes
    usage: Mapping[str, Resources] = Frozen(),
) -> int:
    """Return the number of machines that remain in one trial. The search packs the workload O(log
    machines) times. For `usage`, see `pack`.

    Raises:
        CompactionError: see the class.
    """
    relaxed_jobs = [_soften_constraints(job, len(machines)) for job in jobs]
    order = _shuffle_with_copies(machines, seed)
    low = 0
    high = len(machines)
    while not fits(order[:high], relaxed_jobs, seed=seed, policy=policy, usage=usage):
        low = high
        high = 2 * high
        if high > MAX_CELL_COPIES * len(machines):
            problem = (
                f"{plural(len(jobs), 'job does', 'jobs do')} not fit into {MAX_CELL_COPIES} copies of their"
                f" {plural(len(machines), 'machine')}"
            )
            raise CompactionError(
                f"{problem}; use smaller tasks, or constraints that some machine meets"
            )
    while high - low > 1:
        middle = (low + high) // 2
        if fits(order[:middle], relaxed_jobs, seed=seed, policy=policy, usage=usage):
            high = middle
        else:
            low = middle
    return high


def _shuffle_with_copies(machines: Sequence[Machine], seed: int) -> list[Machine]:
    """Return the machines in random order, followed by copies in different orders."""
    rng = stream(seed, "order")
    order = list[Machine]()
    for copy in range(MAX_CELL_COPIES):
        block = [
            machine if not copy else machine._replace(name=f"{machine.name}-{copy}")
            for machine in machines
        ]
        rng.shuffle(block)
        order += block
    return order


def _soften_constraints(job: BorgJob, machine_count: int) -> BorgJob:
    """Make the hard constraints of a job soft if it has more tasks than half of the machines, since
    the cell shrinks.
    """
    if job.hard and 2 * job.tasks > machine_count:
        return job._replace(hard=(), soft=(*job.soft, *job.hard))
    return job
