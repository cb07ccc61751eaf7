"""A plan: the inputs of a run as a value, from which the lab starts.

Its methods add an action just after a time, and remove all later actions.
"""

from typing import NamedTuple

from k8sedu.borg.cluster_state.bands import is_prod
from k8sedu.borg.job_lines import USER
from k8sedu.borg.sim import BorgRunError, call_of, simulate
from k8sedu.borg.sim.own_scorer import ScorerSetting
from k8sedu.sim.faults import Fault
from k8sedu.sim.seeds import stream
from k8sedu.trace import Frozen, Trace
from k8sedu.workload import arrivals
from k8sedu.workload.jobs import Job, Workload
from k8sedu.workload.resources import GIB, Resources

FUTURE_MS = 14_000
"""Minimum duration of the run after each action: long enough to elect a new master.
"""


class Draft(NamedTuple):
    """The next job to submit; it is not part of the run yet. Each task has one GiB of memory per
    core.
    """

    priority: int = 200
    cores: int = 2
    tasks: int = 3

    @classmethod
    def of(cls, job: Job) -> Draft:
        """Return the draft that describes a job."""
        return cls(job.priority, max(job.request.cpu_millicores // 1_000, 1), job.tasks)

    def make_job(self, number: int, template: Job | None = None) -> Job:
        """Return the reader's job with this number. A template is scaled to the draft's cores."""
        if template is None:
            request = Resources(cpu_millicores=1_000 * self.cores, memory_bytes=self.cores * GIB)
            return Job(f"mine-{number}", USER, request, self.tasks, self.priority)
        template_cores = Draft.of(template).cores

        def scale(amounts: Resources) -> Resources:
            return Resources(*(amount * self.cores // template_cores for amount in amounts))

        return template._replace(
            name=template.name if number == 1 else f"{template.name}-{number}",
            user=USER,
            request=scale(template.request),
            tasks=self.tasks,
            priority=self.priority,
            usage=None if template.usage is None else scale(template.usage),
        )


class Plan(NamedTuple):
    """Everything that a run depends on."""

    workload: Workload
    seed: int = 5
    duration_ms: int = 20_000
    jobs: tuple[Job, ...] = ()
    faults: tuple[Fault, ...] = ()
    scorers: tuple[tuple[int, ScorerSetting], ...] = ()
    order: str = "round robin"
    preemption: bool = True
    template: Job | None = None
    """If given, submitted jobs are like this one, apart from what a `Draft` says."""
    settings: Frozen = Frozen(think_ms=5)
    """Further arguments of `simulate`."""

    @classmethod
    def of_run(cls, run: Trace) -> Plan:
        """Return the plan that gives a run."""
        call = call_of(run)
        settings = dict(call.keywords)
        plan_fields = {name: settings.pop(name) for name in cls._fields if name in settings}
        plan = cls(seed=run.seed, faults=call.faults, settings=Frozen(settings), **plan_fields)
        return plan._replace(duration_ms=run.parameters.duration_ms)

    @classmethod
    def new(cls, *, seed: int = 5, workload: Workload | None = None) -> Plan:
        """Return a plan without actions, for a generated workload or your own."""
        initial_workload = workload or arrivals.make(
            stream(seed, "workload"), arrivals.Mix(machines=6, jobs=10, users=3)
        )
        return cls(initial_workload, seed=seed)

    def run(self) -> Trace:
        """Run this plan."""
        workload = Workload.of(self.workload.machines, (*self.workload.jobs, *self.jobs))
        return simulate(
            workload=workload,
            seed=self.seed,
            duration_ms=self.duration_ms,
            faults=self.faults,
            scorers=self.scorers,
            order=self.order,
            preemption=self.preemption,
            **self.settings,
        )

    @property
    def scorer(self) -> str:
        """The scorer at the end of the run."""
        changes = {0: self.settings.get("scorer", "hybrid")}
        changes |= {
            line.at_us: line.arguments.scorer for line in self.faults if line.kind == "scorer"
        }
        changes |= {1_000 * at_ms: name for at_ms, name in self.scorers}
        return str(changes[max(changes)])

    def find_main_job(self) -> Job | None:
        """Return the largest prod service, or else the job that comes closest to that."""

        def rank(job: Job) -> tuple[bool, bool, int]:
            millicores = job.tasks * job.request.cpu_millicores
            return job.duration_ms is None, is_prod(job.priority), millicores

        return max(self.workload.jobs, key=rank, default=None)

    def with_template(self, job: object) -> Plan:
        """Return the plan with a user's job as its template."""
        if not isinstance(job, Job):
            raise BorgRunError(f"job is {job!r}, expected a k8sedu.workload.Job")
        return self._replace(template=Workload.of(self.workload.machines, [job]).jobs[0])
