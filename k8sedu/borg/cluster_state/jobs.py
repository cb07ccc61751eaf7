"""Borg's jobs, tasks and allocs: what a user submits.

A job consists of many tasks that run the same binary. Its tasks usually have the same requirements,
which the scheduler exploits (`classes`), but single tasks may request more or less (`overrides`). A
machine must meet every *hard* constraint; a *soft* constraint is a preference and only counts in
the score. An *alloc* is a set of resources reserved on a machine: a web server and its log saver
share one and move together. An alloc set is to allocs what a job is to tasks. So here it is also a
job, but one that starts nothing (`is_alloc_set`), and other jobs can run inside it (`alloc_set`).

The requests of a task are a tuple of integers, one for each of `COLUMNS`: the scheduler compares
thousands of machines at once and needs columns, not objects.

Source: Verma et al., EuroSys 2015, sections 2.3 and 2.4.
Left out: BCL, the language in which jobs are configured, and updates of running jobs.
"""

from typing import NamedTuple

from k8sedu.borg.cluster_state.bands import band_of, is_prod
from k8sedu.errors import K8sEduError
from k8sedu.loading.settings_classes import documents_fields
from k8sedu.workload.jobs import Job
from k8sedu.workload.resources import NAMES, Resources

COLUMNS = (*NAMES, "ports")
"""The resources of a machine: millicores, bytes of memory, bytes of disk, thousandths of a GPU, TCP
ports.
"""

type Vector = tuple[int, ...]
"""One amount for each of `COLUMNS`, in the same order."""


class JobError(K8sEduError, ValueError):
    """Raised for an invalid job: without tasks, with a negative request, or with an override for a
    task that does not exist.
    """


@documents_fields
class Constraint(NamedTuple):
    """An attribute that a machine must have or, with `wanted=False`, must not have:
    `Constraint("arch", "x86")`.

    Attributes:
        key: The name of the attribute.
        value: The value of the attribute.
        wanted: False if a machine must not have this value.
    """

    key: str
    value: str
    wanted: bool = True

    def __str__(self) -> str:
        return f"{self.key}{'=' if self.wanted else '!='}{self.value}"


@documents_fields
class BorgJob(NamedTuple):
    """A job, or an alloc set.

    Attributes:
        name: The job's name.
        user: The user who submits the job.
        limit: The request of each task, which is also the most that the task may use.
        tasks: Number of tasks.
        priority: A higher number is more important.
        ports: Number of TCP ports that each task needs on the machine's only IP address.
        hard: Constraints that a machine must satisfy.
        soft: Constraints that raise a machine's score.
        packages: Packages that must be installed on the machine. A task starts faster where they
            already are.
        overrides: Pairs (index of a task, its own limit).
        alloc_set: The name of the alloc set in which the tasks run; empty for none.
        is_alloc_set: Whether this is an alloc set, which reserves resources for other jobs.
        owner: For a replica from a manifest, its Deployment or other controller.
        replicas: The number of that owner's replicas.
    """

    name: str
    user: str
    limit: Resources
    tasks: int = 1
    priority: int = 0
    ports: int = 0
    hard: tuple[Constraint, ...] = ()
    soft: tuple[Constraint, ...] = ()
    packages: tuple[str, ...] = ()
    overrides: tuple[tuple[int, Resources], ...] = ()
    alloc_set: str = ""
    is_alloc_set: bool = False
    owner: str = ""
    replicas: int = 0

    @classmethod
    def of(cls, job: Job) -> BorgJob:
        """Convert a job of the common workload. Its constraints are hard.

        >>> BorgJob.of(Job("web", "ann", Resources.of(cpu="1"), tasks=2, priority=200)).is_prod
        True
        """
        hard = tuple(Constraint(key, value) for key, value in job.constraints.items())
        return cls(job.name, job.user, job.request, job.tasks, job.priority, hard=hard)

    @property
    def is_prod(self) -> bool:
        """Whether the job is in the production or the monitoring band."""
        return is_prod(self.priority)

    @property
    def spread_group(self) -> str:
        """The name under which the tasks are spread; an owner's replicas count as one job."""
        return self.owner or self.name

    def limit_of(self, index: int) -> Resources:
        """Return the limit of one task: its override, or the job's limit."""
        return dict(self.overrides).get(index, self.limit)

    def total(self) -> Vector:
        """Return the sum of all tasks' limits, which quota checks use."""
        default_limit = vector(self.limit, self.ports)
        totals = [amount * (self.tasks - len(self.overrides)) for amount in default_limit]
        for _, override in self.overrides:
            totals = [
                total + amount
                for total, amount in zip(totals, vector(override, self.ports), strict=True)
            ]
        return tuple(totals)

    def checked(self) -> BorgJob:
        """Return the job if it is valid.

        Raises:
            JobError: see the class.
            PriorityError: the priority is not valid.
        """
        band_of(self.priority)
        if self.tasks < 1:
            raise JobError(f"job {self.name!r} has {self.tasks} tasks, expected at least 1")
        if (
            min(self.limit) < 0
            or self.ports < 0
            or any(min(override) < 0 for _, override in self.overrides)
        ):
            raise JobError(f"job {self.name!r} requests a negative amount, expected 0 or more")
        out_of_range = [index for index, _ in self.overrides if not 0 <= index < self.tasks]
        has_duplicates = len(dict(self.overrides)) < len(self.overrides)
        if out_of_range or has_duplicates:
            indexes = [index for index, _ in self.overrides]
            raise JobError(
                f"job {self.name!r} overrides tasks {indexes}; the indexes must be from 0 to"
                f" {self.tasks - 1} and unique"
            )
        return self


class Requirement(NamedTuple):
    """Everything about a task that affects feasibility and score. Tasks with equal requirements
    form an equivalence class.
    """

    limit: Vector
    priority: int
    hard: tuple[Constraint, ...] = ()
    soft: tuple[Constraint, ...] = ()
    packages: tuple[str, ...] = ()
    alloc_set: str = ""

    @classmethod
    def of(cls, job: BorgJob, index: int = -1) -> Requirement:
        """Return the requirement of one task. Without an index, return the requirement shared by
        all tasks that have no override.
        """
        return cls(
            vector(job.limit_of(index), job.ports),
            job.priority,
            job.hard,
            job.soft,
            job.packages,
            job.alloc_set,
        )


class Task:
    """One task of a job, or one alloc of an alloc set. It is immutable; the cell records where it
    runs.

    >>> job = BorgJob("web", "ann", Resources.of(cpu="1"), tasks=2, priority=200)
    >>> Task(job, 1).name, Task(job, 1).limit
    ('web/1', (1000, 0, 0, 0, 0))
    """

    __slots__ = ("index", "job", "requirement")

    def __init__(self, job: BorgJob, index: int, requirement: Requirement | None = None) -> None:
        self.job = job
        self.index = index
        self.requirement = requirement or Requirement.of(job, index)

    @property
    def name(self) -> str:
        """The name of the task: `job/index`."""
        return f"{self.job.name}/{self.index}"

    @property
    def priority(self) -> int:
        """The priority of its job."""
        return self.requirement.priority

    @property
    def limit(self) -> Vector:
        """The resources that the task requests, which are also the most that it may use."""
        return self.requirement.limit

    def __repr__(self) -> str:
        return f"Task({self.name})"


def tasks_of(job: BorgJob) -> list[Task]:
    """Return all tasks of a job. Identical tasks share one requirement object, so 200,000 of them
    fit into memory.
    """
    shared_requirement = Requirement.of(job)
    overrides = dict(job.overrides)
    return [
        Task(job, index, Requirement.of(job, index) if index in overrides else shared_requirement)
        for index in range(job.tasks)
    ]


def vector(resources: Resources, ports: int = 0) -> Vector:
    """Return resources and ports as a tuple in the order of `COLUMNS`.

    >>> vector(Resources.of(cpu="1"), ports=2)
    (1000, 0, 0, 0, 2)
    """
    return (*resources, ports)
