"""Jobs, tasks and machines: the terms that all cluster managers in this course share.

Mesos, Swarm, Borg and Kubernetes each have their own names for the same things. So that one
workload can run on all of them, it is described in neutral terms: a *job* of identical *tasks*,
submitted by a *user* at a time, with a *priority*, and *machines* with a capacity. Each manager
uses the parts that it supports. For example, classic Swarm ignores priorities, and a comparison
shows the effect.

Left out: jobs with different tasks (Borg allows overrides), and dependencies between jobs.
"""

from collections.abc import Iterable
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.limits import DURATION, MACHINES, TASKS, check_numbers
from k8sedu.loading.settings_classes import documents_fields, settings_class
from k8sedu.sim.settings import read_value
from k8sedu.trace import Frozen
from k8sedu.trace.scalars import to_amount
from k8sedu.workload.resources import Resources


class WorkloadError(K8sEduError, ValueError):
    """Raised for an invalid workload: a duplicate name, a job without tasks, or a machine without
    resources.
    """


@documents_fields
class Machine(NamedTuple):
    """A machine, with its capacity and its attributes.

    Attributes:
        name: The machine's name.
        capacity: The resources of the empty machine.
        attributes: Values that constraints can ask for: `{"zone": "a", "ssd": "yes"}`.
    """

    name: str
    capacity: Resources
    attributes: Frozen = Frozen()


@documents_fields
class Job(NamedTuple):
    """A group of identical tasks from one user.

    Attributes:
        name: The job's name.
        user: The user who submits the job.
        request: The resources that each task needs.
        tasks: Number of tasks.
        priority: A higher number is more important.
        arrival_ms: The time at which the job is submitted.
        duration_ms: How long a task runs after it is placed; None for a service that never ends.
        constraints: Attributes that a machine must have. A value such as `V100|A10` is satisfied by
            either.
        usage: What each task really uses under Borg. By default, the seed chooses a share of the
            request. The other managers look only at requests.
    """

    name: str
    user: str
    request: Resources
    tasks: int = 1
    priority: int = 0
    arrival_ms: int = 0
    duration_ms: int | None = None
    constraints: Frozen = Frozen()
    usage: Resources | None = None

    @property
    def task_names(self) -> tuple[str, ...]:
        """The names of the tasks: `web/0`, `web/1`, …

        >>> Job("web", "ann", Resources.of(cpu="1"), tasks=2).task_names
        ('web/0', 'web/1')
        """
        return tuple(f"{self.name}/{index}" for index in range(self.tasks))

    def may_run_on(self, machine: Machine) -> bool:
        """Return whether the machine has every attribute that the job requires; free resources are
        not checked.

        >>> job = Job("train", "ann", Resources.of(gpu="1"), constraints=Frozen(model="V100|A10"))
        >>> [
        ...     job.may_run_on(Machine(name, Resources(), Frozen(model=name)))
        ...     for name in ("A10", "T4")
        ... ]
        [True, False]
        """
        return all(
            str(machine.attributes.get(key, "")) in str(value).split("|")
            for key, value in self.constraints.items()
        )


@settings_class
class Workload(NamedTuple):
    """Machines, and the jobs that are submitted to them, in order of arrival.

    Attributes:
        machines: The machines.
        jobs: The jobs, in order of arrival.

    >>> Workload.of(
    ...     [Machine("m1", Resources.of(cpu="4"))],
    ...     [Job("b", "ann", Resources.of(cpu="1")), Job("b", "bob", Resources())],
    ... )
    Traceback (most recent call last):
        ...
    k8sedu.workload.jobs.WorkloadError: the job 'b' is defined twice; names must be unique
    """

    machines: tuple[Machine, ...]
    jobs: tuple[Job, ...]

    @classmethod
    def of(cls, machines: Iterable[Machine], jobs: Iterable[Job]) -> Workload:
        """Check a workload and sort its jobs by arrival; jobs that arrive together keep their
        order. Attributes and constraints may be plain dicts.

        Raises:
            WorkloadError: see the class.
        """
        ordered = sorted(map(_read_job, jobs), key=lambda job: job.arrival_ms)
        workload = cls(tuple(map(_read_machine, machines)), tuple(ordered))
        _reject_duplicates("machine", [machine.name for machine in workload.machines])
        _reject_duplicates("job", [job.name for job in workload.jobs])
        for job in workload.jobs:
            _check_job(job)
        _check_machines(workload.machines)
        return workload

    @property
    def capacity(self) -> Resources:
        """The total capacity of all machines."""
        total = Resources()
        for machine in self.machines:
            total = total.plus(machine.capacity)
        return total

    def job_of(self, task: str) -> Job:
        """Return the job to which the task with this name belongs; O(jobs)."""
        name = task.rpartition("/")[0]
        return next(job for job in self.jobs if job.name == name)


def check_run(workload: Workload | None, *, duration_ms: float, **settings: Any) -> None:
    """Check a run of any cluster manager against `k8sedu.limits`.

    Reading a workload has no such limits, because you can cut a real trace down before you run it.

    Raises:
        LimitError: the run is too long, the workload is too large, or a number is not finite.
    """
    check_numbers(duration_ms=duration_ms, **settings)
    DURATION.check("duration_ms", duration_ms)
    if workload is not None:
        MACHINES.check("the number of machines", len(workload.machines))
        TASKS.check("the number of tasks", sum(job.tasks for job in workload.jobs))


def freeze_workload(workload: Workload) -> Workload:
    """Return a workload without plain dicts, even if it did not come from `Workload.of`."""
    machines = tuple(map(_read_machine, workload.machines))
    return Workload(machines, tuple(map(_read_job, workload.jobs)))


def _read_machine(machine: Machine) -> Machine:
    if type(machine.attributes) is not Frozen:
        machine = machine._replace(attributes=Frozen(machine.attributes))
    return machine


def _read_job(job: Job) -> Job:
    """Return a job with frozen constraints, and with its numbers as plain Python numbers."""
    if type(job.constraints) is not Frozen:
        job = job._replace(constraints=Frozen(job.constraints))
    usage: object = job.usage
    if usage is not None and not (isinstance(usage, Resources) and min(usage) >= 0):
        raise WorkloadError(
            f"the job {job.name!r} has the usage {usage!r}, expected amounts of 0 or more, as in"
            " Resources.of(cpu='2')"
        )
    # A real trace has a million jobs, whose numbers are plain already.
    numbers = (job.tasks, job.priority, job.arrival_ms, job.duration_ms or 0)
    if set(map(type, numbers)) == {int}:
        return job
    plain: Job = read_value("job", job)
    return plain._replace(tasks=to_amount(job.tasks), priority=to_amount(job.priority))


def _reject_duplicates(kind: str, names: list[str]) -> None:
    seen: set[str] = set()
    for name in names:
        if name in seen:
            raise WorkloadError(f"the {kind} {name!r} is defined twice; names must be unique")
        seen.add(name)


def _check_job(job: Job) -> None:
    if job.tasks < 1:
        raise WorkloadError(f"the job {job.name!r} has {job.tasks} tasks, expected at least 1")
    if min(job.request) < 0:
        raise WorkloadError(
            f"the job {job.name!r} requests {job.request.named}, but amounts cannot be negative"
        )
    if job.arrival_ms < 0 or (job.duration_ms is not None and job.duration_ms <= 0):
        raise WorkloadError(
            f"the job {job.name!r} arrives at {job.arrival_ms} ms and runs for {job.duration_ms}"
            " ms; the arrival must be 0 or later, and the duration positive"
        )


def _check_machines(machines: tuple[Machine, ...]) -> None:
    if not machines:
        raise WorkloadError("the workload has no machines")
    for machine in machines:
        if min(machine.capacity) < 0 or not any(machine.capacity):
            raise WorkloadError(
                f"the machine {machine.name!r} has {machine.capacity.named}, expected at least one"
                " resource and no negative amounts"
            )
