"""Generate workloads from a seed: machines and jobs for the lessons.

A real cell is too large for a lecture, so these workloads are generated. The shares and sizes below
are named assumptions; if you doubt one, change it and run again. The same seed gives the same
workload on every machine.

Source: the mix follows the cells described by Verma et al. (Borg, EuroSys 2015): long-running
services of high priority, short batch jobs of low priority, many small requests (section 3.2: a
fifth of the work requests less than a tenth of a core) and a few large ones.
Left out: usage below the request, and daily cycles.
"""

from random import Random
from typing import NamedTuple

from k8sedu.limits import MACHINES, TASKS
from k8sedu.loading.settings_classes import settings_class
from k8sedu.sim.seeds import stream
from k8sedu.sim.settings import instance
from k8sedu.trace import Frozen
from k8sedu.workload.jobs import Job, Machine, Workload
from k8sedu.workload.resources import GIB, Resources


@settings_class
class Mix(NamedTuple):
    """The assumptions behind a generated workload.

    Machines have three sizes. A share of the jobs are services, which never end and have a high
    priority and many tasks. The rest are batch jobs, which arrive over time, run for some seconds
    and have a low priority.

    Attributes:
        machines: Number of machines.
        zones: Number of zones.
        jobs: Number of jobs.
        users: Number of users.
        service_share: Share of the jobs that are services.
        service_priority: Priority of services.
        batch_priority: Priority of batch jobs.
        tasks_max: Maximum number of tasks in a job.
        mean_gap_ms: Mean time between two arrivals.
        mean_duration_ms: Mean duration of a batch task.
        machine_cores: The sizes of machines, in CPU cores.
        gib_per_core: A machine's memory per core, in GiB.
    """

    machines: int = 12
    zones: int = 3
    jobs: int = 30
    users: int = 4
    service_share: float = 0.3
    service_priority: int = 200
    batch_priority: int = 100
    tasks_max: int = 6
    mean_gap_ms: int = 500
    mean_duration_ms: int = 8_000
    machine_cores: tuple[int, ...] = (4, 8, 16)
    gib_per_core: int = 4


def make(rng: Random, mix: Mix = Mix()) -> Workload:  # noqa: B008  # a NamedTuple never changes, so sharing the default is safe
    """Generate machines and jobs that follow these assumptions.

    >>> workload = make(Random(7))
    >>> len(workload.machines), len(workload.jobs), workload == make(Random(7))
    (12, 30, True)
    """
    mix = instance(Mix)("mix", mix)
    MACHINES.check("machines", mix.machines)
    TASKS.check("jobs", mix.jobs)
    TASKS.check("tasks_max", mix.tasks_max)
    machines = [_generate_machine(number, rng, mix) for number in range(1, mix.machines + 1)]
    arrival_ms = 0
    jobs = []
    for number in range(1, mix.jobs + 1):
        arrival_ms += round(rng.expovariate(1 / mix.mean_gap_ms))
        make_job = _generate_service if rng.random() < mix.service_share else _generate_batch_job
        jobs.append(make_job(number, arrival_ms, rng, mix))
    return Workload.of(machines, jobs)


def make_default(seed: int, machines: int | None = None) -> Workload:
    """Return the workload of a run that is given none. Its jobs are the same for any number of
    machines, so that only the size of the cell varies.
    """
    workload = make(stream(seed, "workload"), Mix(machines=6, jobs=18, users=3))
    if machines is None:
        return workload
    cell = make(stream(seed, "workload"), Mix(machines=machines, jobs=0))
    return workload._replace(machines=cell.machines)


def _generate_machine(number: int, rng: Random, mix: Mix) -> Machine:
    cores = rng.choice(mix.machine_cores)
    capacity = Resources(cpu_millicores=cores * 1000, memory_bytes=cores * mix.gib_per_core * GIB)
    zone = "abcdefghijklmnopqrstuvwxyz"[(number - 1) % mix.zones]
    return Machine(f"m{number}", capacity, Frozen(zone=zone))


def _generate_service(number: int, arrival_ms: int, rng: Random, mix: Mix) -> Job:
    return Job(
        name=f"service-{number}",
        user=_choose_user(rng, mix),
        request=_choose_request(rng),
        tasks=rng.randint(1, mix.tasks_max),
        priority=mix.service_priority,
        arrival_ms=arrival_ms,
    )


def _generate_batch_job(number: int, arrival_ms: int, rng: Random, mix: Mix) -> Job:
    user = _choose_user(rng, mix)
    request = _choose_request(rng)
    tasks = rng.randint(1, mix.tasks_max)
    duration_ms = 1_000 + round(rng.expovariate(1 / mix.mean_duration_ms))
    return Job(
        name=f"batch-{number}",
        user=user,
        request=request,
        tasks=tasks,
        priority=mix.batch_priority,
        arrival_ms=arrival_ms,
        duration_ms=duration_ms,
    )


def _choose_user(rng: Random, mix: Mix) -> str:
    return f"user-{rng.randint(1, mix.users)}"


def _choose_request(rng: Random) -> Resources:
    """Choose a random request. A fifth of the requests are below a tenth of a core; the others are
    between a quarter of a core and four cores.
    """
    is_small = rng.random() < 0.2
    millicores = (
        rng.randrange(10, 100, 10) if is_small else rng.choice((250, 500, 1_000, 2_000, 4_000))
    )
    memory_gib_eighths = rng.randint(1, 2) if is_small else rng.choice((4, 8, 16, 32, 64, 128))
    return Resources(cpu_millicores=millicores, memory_bytes=memory_gib_eighths * GIB // 8)
