"""Measure how many more machines a cell needs with a worse scorer, segregation, smaller cells, or
rounded requests.

Each experiment compacts the same synthetic cell with several variants, eleven times each. Trials
with the same number remove the machines in the same random order, so only the variant makes a
difference. As in the paper, every cell reclaims what its tasks do not use.

Source: Verma et al., EuroSys 2015, section 3.2 (scoring), and Figures 4 (compaction), 5
(segregation), 7 (cell sizes) and 9 (bucketing).
"""

from collections.abc import Callable, Mapping, Sequence
from random import Random
from typing import Any

from k8sedu.borg.cluster_state.jobs import BorgJob
from k8sedu.borg.findings import Compaction
from k8sedu.borg.scheduling.scoring import SCORERS
from k8sedu.borg.sim.experiments.packing import CompactionError, Policy, compact
from k8sedu.borg.synthetic import Assumptions, SyntheticCell, make_cell
from k8sedu.limits import REPETITIONS, check_numbers
from k8sedu.raft.sim.experiments.runner import Block, Executor, measure
from k8sedu.sim.seeds import derive, stream
from k8sedu.workload.resources import GIB, Resources

TRIALS = 11
HALF_A_CORE = 500

type Usage = Mapping[str, Resources]
"""Job → what each of its tasks uses; see `pack`."""
type PackingVariant = tuple[str, Any]
"""A packing variant: the name of a function in `PACKING_VARIANTS`, and its argument."""


def compaction(**how: Any) -> list[Compaction]:
    """Compare E-PVM, best fit and the hybrid, as in section 3.2. For the arguments, see `run`.

    >>> small = Assumptions(machines=20, jobs=20, tasks=80)
    >>> [found.name for found in compaction(trials=1, assumptions=small)]
    ['epvm', 'best_fit', 'hybrid']
    """
    return run({name: ("scored", name) for name in SCORERS}, **how)


def segregation(*, reclamation: bool = True, **how: Any) -> list[Compaction]:
    """Compare a shared cell with separate cells for prod and non-prod, as in Figure 5.

    Without `reclamation`, every task reserves its whole limit. This shows how much of the gain of
    sharing comes from reclaimed resources.
    """
    usage: Usage | None = None if reclamation else {}
    return run({"shared": ("shared", usage), "segregated": ("segregated", usage)}, **how)


def cells(parts: Sequence[int] = (2, 5, 10), **how: Any) -> list[Compaction]:
    """Compare one cell with several smaller ones that share the jobs, as in Figure 7."""
    for part in parts:
        REPETITIONS.check("the number of cells", part)
    split_variants = {f"{part} cells": ("dealt", part) for part in parts}
    return run({"1 cell": ("shared", None), **split_variants}, **how)


def bucketing(**how: Any) -> list[Compaction]:
    """Compare exact requests with prod requests rounded up to powers of two, from half a core and
    1 GiB, as in Figure 9.
    """
    return run({"as requested": ("shared", None), "powers of two": ("bucketed", None)}, **how)


def run(
    ways: Mapping[str, PackingVariant],
    *,
    trials: int = TRIALS,
    seed: int = 0,
    assumptions: Assumptions = Assumptions(),  # noqa: B008  # a NamedTuple never changes
    executor: Executor | None = None,
    progress: bool | None = None,
) -> list[Compaction]:
    """Compact one synthetic cell with several variants.

    Args:
        ways: name → variant.
        trials: number of random machine orders per variant.
        seed: for the synthetic cell and the random machine orders.
        assumptions: the assumptions behind the synthetic cell.
        executor: runs the trials (concurrent.futures, Dask); by default, this process. The results
            are the same.
        progress: whether to show the progress; by default, only after two seconds.

    Raises:
        CompactionError: there is no trial, or the workload fits nowhere.
    """
    check_numbers(seed=seed, trials=trials)
    REPETITIONS.check("trials", trials)
    assumptions.check_limits()  # before any worker starts
    if trials < 1:
        raise CompactionError(f"trials is {trials}, expected at least 1")
    jobs = {
        f"{name}/{trial}": (variant, trial, assumptions)
        for name, variant in ways.items()
        for trial in range(trials)
    }
    results = measure(_run_trial, jobs, trials=1, seed=seed, executor=executor, progress=progress)
    compactions = []
    for name in ways:
        machine_counts = tuple(results[f"{name}/{trial}"][0] for trial in range(trials))
        compactions.append(Compaction(name, assumptions.machines, machine_counts))
    return compactions


def _run_trial(
    _block: Block, job: tuple[PackingVariant, int, Assumptions], *, seed: int
) -> list[int]:
    """Run one trial, possibly on a different computer. The cell is generated again from its seed,
    which is faster than sending it.
    """
    (name, argument), trial, assumptions = job
    cell = make_cell(stream(seed, "cell"), assumptions)
    return [PACKING_VARIANTS[name](cell, argument, derive(seed, "trial", trial))]


# -- the variants ----------------------------------------------------------------------------------


def _compact_with_scorer(cell: SyntheticCell, scorer: str, seed: int) -> int:
    return compact(cell.machines, cell.jobs, seed=seed, policy=Policy(scorer), usage=cell.usage())


def _compact_shared_cell(cell: SyntheticCell, usage: Usage | None, seed: int) -> int:
    usage = cell.usage() if usage is None else usage
    return compact(cell.machines, cell.jobs, seed=seed, usage=usage)


def _compact_segregated_cells(cell: SyntheticCell, usage: Usage | None, seed: int) -> int:
    """Return the total number of machines needed by two separate cells, one for prod and one for
    non-prod tasks.
    """
    usage = cell.usage() if usage is None else usage
    halves = [[job for job in cell.jobs if job.is_prod == is_prod] for is_prod in (True, False)]
    return sum(compact(cell.machines, half, seed=seed, usage=usage) for half in halves if half)


def _compact_split_cells(cell: SyntheticCell, parts: int, seed: int) -> int:
    """Return the total number of machines that several small cells need. The jobs are divided in
    random order, and each small cell gets random machines of the original one.
    """
    jobs = list(cell.jobs)
    Random(derive(seed, "deal")).shuffle(jobs)
    job_groups = [jobs[part::parts] for part in range(parts)]
    return sum(
        compact(cell.machines, group, seed=derive(seed, "part", part), usage=cell.usage())
        for part, group in enumerate(job_groups)
        if group
    )


def _compact_with_buckets(cell: SyntheticCell, _: None, seed: int) -> int:
    max_request = [
        min(machine.capacity.cpu_millicores for machine in cell.machines),
        min(machine.capacity.memory_bytes for machine in cell.machines),
    ]
    jobs = [round_up_requests(job, max_request) if job.is_prod else job for job in cell.jobs]
    # A task does not use more because its limit was rounded up.
    return compact(cell.machines, jobs, seed=seed, usage=cell.usage())


PACKING_VARIANTS: dict[str, Callable[[SyntheticCell, Any, int], int]] = {
    "scored": _compact_with_scorer,
    "shared": _compact_shared_cell,
    "segregated": _compact_segregated_cells,
    "dealt": _compact_split_cells,
    "bucketed": _compact_with_buckets,
}


def round_up_requests(job: BorgJob, maximum: Sequence[int]) -> BorgJob:
    """Return a job with CPU and memory rounded up to the next power of two, but at most `maximum`,
    the size of a machine.

    >>> job = BorgJob("web", "ann", Resources.of(cpu="1.1", memory="5Gi"))
    >>> round_up_requests(job, [16_000, 64 * GIB]).limit.named
    {'cpu': 2000, 'memory': 8589934592}
    """
    cpu, memory, *others = job.limit
    rounded_cpu = min(_round_up_to_bucket(cpu, HALF_A_CORE), maximum[0])
    rounded_memory = min(_round_up_to_bucket(memory, GIB), maximum[1])
    return job._replace(limit=Resources(rounded_cpu, rounded_memory, *others))


def _round_up_to_bucket(amount: int, smallest: int) -> int:
    bucket = smallest
    while bucket < amount:
        bucket *= 2
    return bucket
