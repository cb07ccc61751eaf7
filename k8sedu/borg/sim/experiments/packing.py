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

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

from k8sedu.borg.cluster_state.cell import Cell
from k8sedu.borg.cluster_state.jobs import BorgJob, Task, Vector, tasks_of, vector
from k8sedu.borg.machine.reclamation import settled_reservation
from k8sedu.borg.scheduling.queue import PendingQueue
from k8sedu.borg.scheduling.scheduler import ALL_ON, Decision, Pass, Scheduler, Switches
from k8sedu.borg.scheduling.scoring import SCORERS
from k8sedu.borg.scheduling.weights import PACKING, Weights
from k8sedu.errors import K8sEduError
from k8sedu.host.gc_pauses import pause_gc
from k8sedu.language import plural
from k8sedu.sim.seeds import stream
from k8sedu.trace import Frozen
from k8sedu.workload.jobs import Machine
from k8sedu.workload.resources import NAMES, Resources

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
    scheduler = _build_scheduler(machines, seed, policy)
    result = Pass(placed=[], refused=[])
    for task, decision in _place_tasks(scheduler, _list_reservations(jobs, usage)):
        if decision is None:
            result.refused.append(task)
        else:
            result.placed.append(decision)
    return Packed(result, scheduler.cell, scheduler.examiner.examinations)


def fits(
    machines: Sequence[Machine],
    jobs: Sequence[BorgJob],
    *,
    seed: int,
    policy: Policy,
    usage: Mapping[str, Resources] = Frozen(),
) -> bool:
    """Return whether at most 0.2 % of the tasks stay pending on these machines."""
    return _Packer(jobs, seed, policy, usage).fits(machines)


@pause_gc()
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
    packer = _Packer(relaxed_jobs, seed, policy, usage)
    low = 0
    # The search starts with the small cells, most of which are ruled out without packing.
    for high in _list_cell_sizes(len(machines)):
        if packer.fits(order[:high]):
            break
        low = high
    else:
        problem = (
            f"{plural(len(jobs), 'job does', 'jobs do')} not fit into {MAX_CELL_COPIES} copies of their"
            f" {plural(len(machines), 'machine')}"
        )
        raise CompactionError(
            f"{problem}; use smaller tasks, or constraints that some machine meets"
        )
    while high - low > 1:
        middle = (low + high) // 2
        if packer.fits(order[:middle]):
            high = middle
        else:
            low = middle
    return high


class _Packer:
    """Packs one workload again and again, and stops as soon as it knows whether that fits."""

    def __init__(
        self, jobs: Sequence[BorgJob], seed: int, policy: Policy, usage: Mapping[str, Resources]
    ) -> None:
        self._seed = seed
        self._policy = policy
        if all(job.is_prod for job in jobs):
            usage = {}  # only non-prod tasks use what is reclaimed
        self._reservations = _list_reservations(jobs, usage)
        self._max_pending = PENDING_PER_MILLE * len(self._reservations) // 1000
        # Prod tasks need room for their limits, and all tasks for their reservations.
        placed = [task for task in self._reservations if not task.job.alloc_set]
        limits = [task.limit for task in placed if task.job.is_prod]
        reservations = [self._reservations[task] or task.limit for task in placed]
        self._min_capacity = [
            max(self._sum_placed(limits, row), self._sum_placed(reservations, row))
            for row in range(len(NAMES))
        ]

    def fits(self, machines: Sequence[Machine]) -> bool:
        """Return whether few enough tasks stay pending on these machines."""
        if not self._has_capacity(machines):
            return False
        scheduler = _build_scheduler(machines, self._seed, self._policy)
        pending_count = 0
        for _, decision in _place_tasks(scheduler, self._reservations):
            pending_count += decision is None
            if pending_count > self._max_pending:
                return False
        return True

    def _has_capacity(self, machines: Sequence[Machine]) -> bool:
        """Return whether the workload would fit if the machines were a single large one."""
        return all(
            sum(machine.capacity[row] for machine in machines) >= amount
            for row, amount in enumerate(self._min_capacity)
        )

    def _sum_placed(self, amounts: Iterable[Vector], row: int) -> int:
        """Add up one resource, without the largest tasks, which may stay pending."""
        largest_first = sorted((amount[row] for amount in amounts), reverse=True)
        return sum(largest_first[self._max_pending :])


def _list_cell_sizes(machine_count: int) -> list[int]:
    """Return the sizes that result from halving or doubling a cell.

    >>> _list_cell_sizes(10)
    [1, 2, 5, 10, 20, 40, 80]
    """
    sizes = [MAX_CELL_COPIES * machine_count]
    while sizes[0] > 1:
        sizes.insert(0, sizes[0] // 2)
    return sizes


def _build_scheduler(machines: Iterable[Machine], seed: int, policy: Policy) -> Scheduler:
    return Scheduler(
        Cell(machines),
        rng=stream(seed, "scheduler"),
        scorer=SCORERS[policy.scorer],
        weights=policy.weights,
        switches=policy.switches,
    )


def _list_reservations(
    jobs: Iterable[BorgJob], usage: Mapping[str, Resources]
) -> dict[Task, Vector | None]:
    """Return each task with its reservation, or with None if its usage is unknown."""
    reservations = {}
    for job in jobs:
        for task in tasks_of(job):
            # The paper packs checkpoints of running cells, whose reservations have already settled.
            used = vector(usage[job.name]) if job.name in usage else None
            reservations[task] = settled_reservation(task.limit, used) if used else None
    return reservations


def _place_tasks(
    scheduler: Scheduler, reservations: Mapping[Task, Vector | None]
) -> Iterator[tuple[Task, Decision | None]]:
    for task, decision in scheduler.run(PendingQueue(reservations)):
        if decision is not None and (reservation := reservations[task]):
            scheduler.cell.reserve(task, reservation)
        yield task, decision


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
