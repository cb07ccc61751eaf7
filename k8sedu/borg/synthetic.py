"""A synthetic cell: machines and jobs generated from a seed, with every assumption as a named
number.

Checkpoints of real cells are not public. So this cell is based on the data in the papers, and you
can change any number and run an experiment again. An experiment here can show the *sign* of an
effect and roughly its size, but not Google's exact percentages.

- Machines come in a few shapes, with different memory per core, in racks of forty.
- Six of ten jobs are prod. Some jobs have many more tasks than others.
- The requests of tasks span two orders of magnitude, and jobs differ in memory per core. A fifth of
  the non-prod jobs request less than a tenth of a core. Some tasks need most of a machine; how well
  a policy packs depends mainly on these tasks.
- A few jobs are picky: they require an attribute that only some machines have.
- All requests are scaled so that together they use a given share of the cell. No task requests more
  than nine tenths of the smallest machine.
- Prod has 70 % of the CPU limits and 60 % of the CPU usage, and 55 % of the memory limits and 85 %
  of the memory usage, as in section 2.1. The paper's text does not say how much of all limits is
  used. Here it is 60 %, the mean in `borg.simulate`.

Source: Verma et al., EuroSys 2015, sections 2.1, 2.2, 3.2, 5.1 and 6 (heterogeneous machines; prod
has about 70 % of the CPU; half of the machines run 9 or more tasks); Tirmazi et al., EuroSys 2020
(a few jobs use nearly everything). The distributions are our assumptions.
"""

from random import Random
from typing import NamedTuple

from k8sedu.borg.cluster_state.jobs import BorgJob, Constraint
from k8sedu.errors import K8sEduError
from k8sedu.limits import MACHINES, TASKS, check_numbers
from k8sedu.trace import Frozen
from k8sedu.workload.jobs import Machine
from k8sedu.workload.resources import GIB, MIB, Resources

_CPU_AND_MEMORY = (0, 1)
"""The indexes of these two resources in `Resources`, and in the pairs of `Assumptions`."""


class SyntheticCellError(K8sEduError, ValueError):
    """Raised for invalid assumptions: no machine, no job, too few tasks, or an invalid share."""


class Assumptions(NamedTuple):
    """The assumptions behind a synthetic cell.

    `shapes` are (cores, GiB, share of the machines). `gib_per_core` are pairs (GiB per core, share
    of the jobs). `cpu_fill` and `memory_fill` are the total requests as a share of the cell. With a
    higher `unevenness`, fewer jobs have most of the tasks; with 0, all jobs have the same number.

    `prod_limits` and `prod_usage` are prod's shares of all limits and of all usage, for CPU and for
    memory. `prod_size` enlarges prod's limits beyond that. `used` is the share of all limits that
    is in use.
    """

    machines: int = 150
    jobs: int = 300
    tasks: int = 1_200
    users: int = 40
    shapes: tuple[tuple[int, int, float], ...] = (
        (16, 64, 0.3),
        (32, 96, 0.3),
        (32, 192, 0.25),
        (64, 256, 0.15),
    )
    machines_per_rack: int = 40
    prod_share: float = 0.6
    prod_size: float = 1.0
    gib_per_core: tuple[tuple[float, float], ...] = (
        (1.0, 0.3),
        (3.0, 0.3),
        (6.0, 0.25),
        (12.0, 0.15),
    )
    cores: tuple[float, ...] = (0.25, 0.5, 1.0, 2.0, 4.0, 8.0, 16.0, 16.0)
    tiny_share: float = 0.2
    cpu_fill: float = 0.55
    memory_fill: float = 0.55
    unevenness: float = 0.3
    picky_share: float = 0.05
    prod_limits: tuple[float, float] = (0.70, 0.55)
    prod_usage: tuple[float, float] = (0.60, 0.85)
    used: float = 0.6

    def check_limits(self) -> None:
        """Raise a LimitError if the cell would be too large."""
        check_numbers(assumptions=self)
        MACHINES.check("machines", self.machines)
        TASKS.check("tasks", self.tasks)


class SyntheticCell(NamedTuple):
    """The machines and jobs of a synthetic cell, and the assumptions behind them."""

    machines: tuple[Machine, ...]
    jobs: tuple[BorgJob, ...]
    assumptions: Assumptions

    def usage(self) -> dict[str, Resources]:
        """Return what one task of each job uses. No task uses more than its limit."""
        assumptions = self.assumptions
        usage = {}
        for job in self.jobs:
            amounts = []
            for row in _CPU_AND_MEMORY:
                usage_share = _share_of_kind(assumptions.prod_usage[row], is_prod=job.is_prod)
                limit_share = _share_of_kind(assumptions.prod_limits[row], is_prod=job.is_prod)
                used_fraction = min(assumptions.used * usage_share / limit_share, 1)
                amounts.append(round(job.limit[row] * used_fraction))
            usage[job.name] = Resources(*amounts)
        return usage


SCALING_ROUNDS = 6
"""Number of times the requests are scaled. Only a few requests are capped, so six rounds are
enough.
"""

PICKY = (Constraint("flash", "yes"), Constraint("os", "b"))
"""The attributes that picky jobs require: a third of the machines have the first, a quarter the
second.
"""

PROD_PRIORITIES = (200, 200, 200, 250, 360)
NON_PROD_PRIORITIES = (110, 110, 115, 0, 25)


def make_cell(rng: Random, assumptions: Assumptions = Assumptions()) -> SyntheticCell:  # noqa: B008  # a NamedTuple never changes
    """Generate a cell from these assumptions with the given random generator.

    >>> cell = make_cell(Random(7), Assumptions(machines=50, jobs=20, tasks=300))
    >>> len(cell.machines), len(cell.jobs), sum(job.tasks for job in cell.jobs)
    (50, 20, 300)

    Raises:
        SyntheticCellError: see the class.
    """
    assumptions.check_limits()
    if assumptions.machines < 1 or not 1 <= assumptions.jobs <= assumptions.tasks:
        counts = (
            f"{assumptions.machines} machines, {assumptions.jobs} jobs and {assumptions.tasks}"
            " tasks"
        )
        raise SyntheticCellError(
            f"got {counts}, expected at least one machine, one job, and one task per job"
        )
    shares = (*assumptions.prod_limits, *assumptions.prod_usage)
    if not all(0 < share < 1 for share in shares) or assumptions.used < 0:
        raise SyntheticCellError(
            f"got prod_limits={assumptions.prod_limits}, prod_usage={assumptions.prod_usage} and"
            f" used={assumptions.used}, expected shares between 0 and 1"
        )
    machines = tuple(
        _generate_machine(number, rng, assumptions) for number in range(assumptions.machines)
    )
    sizes = _draw_job_sizes(rng, assumptions)
    drafts = [
        _generate_unscaled_job(number, tasks, rng, assumptions)
        for number, tasks in enumerate(sizes, start=1)
    ]
    return SyntheticCell(machines, _scale_jobs(machines, drafts, assumptions), assumptions)


def _generate_machine(number: int, rng: Random, assumptions: Assumptions) -> Machine:
    shape_shares = [share for *_, share in assumptions.shapes]
    cores, gib, _ = rng.choices(assumptions.shapes, shape_shares)[0]
    rack = number // assumptions.machines_per_rack
    attributes = Frozen(
        rack=f"r{rack}",
        power=f"p{rack // 4}",
        os=rng.choice(("a", "a", "a", "b")),
        flash=rng.choice(("no", "no", "yes")),
    )
    return Machine(
        f"m{number + 1}", Resources(cpu_millicores=cores * 1000, memory_bytes=gib * GIB), attributes
    )


def _draw_job_sizes(rng: Random, assumptions: Assumptions) -> list[int]:
    """Return the number of tasks of each job: one each, and the rest divided with heavy-tailed
    weights.
    """
    weights = [(1 - rng.random()) ** -assumptions.unevenness for _ in range(assumptions.jobs)]
    spare_tasks = assumptions.tasks - assumptions.jobs
    total_weight = sum(weights)
    sizes = [1 + int(spare_tasks * weight / total_weight) for weight in weights]
    for number in range(assumptions.tasks - sum(sizes)):
        sizes[number % len(sizes)] += 1
    return sizes


def _generate_unscaled_job(
    number: int, tasks: int, rng: Random, assumptions: Assumptions
) -> BorgJob:
    """Return a job whose requests are not scaled yet."""
    is_prod = rng.random() < assumptions.prod_share
    is_tiny = not is_prod and rng.random() < assumptions.tiny_share
    cores = (
        rng.uniform(0.02, 0.09)
        if is_tiny
        else rng.choice(assumptions.cores) * rng.uniform(0.7, 1.4)
    )
    ratio_shares = [share for _, share in assumptions.gib_per_core]
    typical_ratio, _ = rng.choices(assumptions.gib_per_core, ratio_shares)[0]
    gib_per_core = typical_ratio * rng.uniform(0.7, 1.4)
    name = f"service-{number}" if is_prod else f"batch-{number}"
    user = f"user-{rng.randint(1, assumptions.users)}"
    limit = Resources(
        cpu_millicores=round(cores * 1000), memory_bytes=round(cores * gib_per_core * GIB)
    )
    priority = rng.choice(PROD_PRIORITIES if is_prod else NON_PROD_PRIORITIES)
    is_picky = rng.random() < assumptions.picky_share
    constraints = (rng.choice(PICKY),) if is_picky else ()
    return BorgJob(
        name=name, user=user, limit=limit, tasks=tasks, priority=priority, hard=constraints
    )


def _scale_jobs(
    machines: tuple[Machine, ...], drafts: list[BorgJob], assumptions: Assumptions
) -> tuple[BorgJob, ...]:
    """Scale the requests so that they use the desired share of the cell. This takes several rounds,
    because large requests are capped.
    """
    capacity = [sum(machine.capacity[row] for machine in machines) for row in _CPU_AND_MEMORY]
    max_request = [
        min(machine.capacity[row] for machine in machines) * 9 // 10 for row in _CPU_AND_MEMORY
    ]
    fills = (assumptions.cpu_fill, assumptions.memory_fill)
    kinds = {job.is_prod for job in drafts}
    for _ in range(SCALING_ROUNDS):
        factors: dict[bool, list[float]] = {is_prod: [] for is_prod in kinds}
        for row in _CPU_AND_MEMORY:
            for is_prod, share in _divide_limits(kinds, row, assumptions).items():
                total_request = sum(
                    job.limit[row] * job.tasks for job in drafts if job.is_prod == is_prod
                )
                factors[is_prod].append(share * fills[row] * capacity[row] / total_request)
        drafts = [
            job._replace(limit=_scale_request(job.limit, factors[job.is_prod], max_request))
            for job in drafts
        ]
    return tuple(job.checked() for job in drafts)


def _divide_limits(kinds: set[bool], row: int, assumptions: Assumptions) -> dict[bool, float]:
    """Return the shares of prod (True) and non-prod in a resource; a single kind gets all of it."""
    prod = assumptions.prod_limits[row]
    weights = {True: prod * assumptions.prod_size, False: 1 - prod}
    total = sum(weights[is_prod] for is_prod in kinds)
    return {is_prod: weights[is_prod] / total for is_prod in kinds}


def _share_of_kind(prod_share: float, *, is_prod: bool) -> float:
    return prod_share if is_prod else 1 - prod_share


def _scale_request(limit: Resources, factors: list[float], max_request: list[int]) -> Resources:
    """Return a request scaled and rounded to ten millicores and one MiB, capped at nine tenths of
    the smallest machine.
    """
    cpu_factor, memory_factor = factors
    max_millicores, max_bytes = max_request
    millicores = max(10, round(limit.cpu_millicores * cpu_factor, -1))
    mib = max(1, round(limit.memory_bytes * memory_factor / MIB))
    return Resources(
        cpu_millicores=min(int(millicores), max_millicores), memory_bytes=min(mib * MIB, max_bytes)
    )
