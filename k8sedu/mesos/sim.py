"""Mesos in simulated time: jobs arrive at frameworks, the master makes offers, frameworks accept or
refuse them, and agents and the master fail.

Each user of the workload is a framework with its own queue. Once a second, the master offers all
free resources. After a short delay, a framework launches as many tasks as fit, in the order of its
queue, and refuses what it cannot use. Jobs can have constraints on the attributes of agents. The
master does not know these constraints, so it may offer an agent to one framework, which refuses it,
and then to the next.

When the master fails, running tasks continue, but there are no new offers until a new master is
elected and all agents and frameworks have registered with it.

Source: Hindman et al., NSDI 2011, sections 3 and 3.6 (a new master rebuilds its state from agents
and frameworks; 4 to 8 s in section 6.5).
Left out: the election itself (lesson 1 shows one), executors, and lost messages.
"""

from collections.abc import Iterable
from typing import Any, Literal, cast

import simpy

from k8sedu.errors import K8sEduError
from k8sedu.mesos.delay import DelayRule
from k8sedu.mesos.master import Master, Offer
from k8sedu.sim.durations import override_duration
from k8sedu.sim.faults import Fault, OneOrMoreFaults, read_faults
from k8sedu.sim.recorder import Recorder
from k8sedu.sim.settings import Reader, choice, number, positive
from k8sedu.trace import Frozen, Trace, freeze
from k8sedu.trace.scalars import Duration, Integer
from k8sedu.workload.arrivals import make_default
from k8sedu.workload.cluster import Cluster, Placed
from k8sedu.workload.jobs import Job, Workload, check_run
from k8sedu.workload.resources import Resources
from k8sedu.workload.sim import Scribe, parameters_of
from k8sedu.workload.sim.reruns import split_arguments
from k8sedu.workload.sim.run_size import check_frames

MASTER = "master"


class MesosRunError(K8sEduError, ValueError):
    """Raised for invalid arguments: a fault for an unknown machine, or a duration of 0."""


READER = Reader(
    MesosRunError,
    **dict.fromkeys(("duration", "duration_ms", "offer_every_ms"), positive),
    **dict.fromkeys(("think_ms", "refuse_ms", "offer_timeout_ms"), number()),
    **dict.fromkeys(("failover_ms", "patience_ms"), number()),
    frameworks=choice(("users", "kinds")),
)


@READER.serves(short_ms=1_000)
def simulate(
    workload: Workload | OneOrMoreFaults | None = None,
    script: OneOrMoreFaults = (),
    *,
    seed: Integer = 0,
    duration: Duration | None = None,
    duration_ms: Duration = 30_000,
    faults: OneOrMoreFaults = (),
    offer_every_ms: Duration = 1_000,
    think_ms: Duration = 100,
    refuse_ms: Duration = 5_000,
    offer_timeout_ms: Duration | None = None,
    failover_ms: Duration = 6_000,
    patience_ms: Duration = 0,
    sleeping: Iterable[str] = (),
    frameworks: Literal["users", "kinds"] = "users",
    frames: bool = True,
) -> Trace:
    """Run a workload under Mesos; the users of the jobs are the frameworks.

    >>> trace = simulate(seed=5, duration="10s")
    >>> trace.system, len(trace.where("offer")) > 10
    ('mesos', True)

    Without a workload, the script may come first, and the seed generates the jobs. The script has
    crashes and restarts of agents by name, or of `master`, which is replaced after `failover_ms`.
    `faults` adds lines, and `duration_ms` is the duration as a number.

    `think_ms` is the time that a framework needs to answer an offer. Frameworks in `sleeping` never
    answer, and block the offered resources until `offer_timeout_ms`. With `frameworks="kinds"`, all
    users share two frameworks: `services` for jobs that never end, and `batch` for the others. With
    `patience_ms`, a job waits this long for an agent with its attribute `data` before it accepts
    any agent.

    Raises:
        MesosRunError: a fault names an unknown machine, or the duration is not above 0. FaultError:
            a fault is not valid.
    """
    seed = cast("int", seed)
    workload, lines = split_arguments(workload, script)
    duration_ms = cast("int", override_duration(duration, duration_ms, default=30_000, unit="ms"))
    check_run(workload, duration_ms=duration_ms)
    if workload is None:
        workload = make_default(seed)
    planned = read_faults(lines) + read_faults(faults)
    _check_faults(workload, planned)
    fault_lines = tuple(fault.format() for fault in planned)
    settings: dict[str, Any] = {
        "duration_ms": duration_ms,
        "offer_every_ms": offer_every_ms,
        "think_ms": think_ms,
        "refuse_ms": refuse_ms,
        "offer_timeout_ms": offer_timeout_ms,
        "failover_ms": failover_ms,
        "patience_ms": patience_ms,
        "sleeping": tuple(sleeping),
        "frameworks": frameworks,
        "faults": fault_lines,
    }
    if frames and workload.jobs and settings["offer_every_ms"] < duration_ms:
        check_frames(workload, len(workload.machines))  # each agent is offered in a step of its own
    recorder = Recorder(
        "mesos", seed=seed, parameters=parameters_of(workload, **settings), frames=frames
    )
    run = _Run(workload, recorder, settings)
    run.env.process(run.allocate())
    run.env.process(run.submit_jobs())
    for fault in planned:
        run.env.process(run.apply_fault(fault))
    with recorder.running(duration_ms * 1_000, lambda: run.env.now):
        run.env.run(until=duration_ms * 1_000)
    run.writer.note(duration_ms * 1_000, "end", "", {})
    return recorder.trace()


def _check_faults(workload: Workload, faults: tuple[Fault, ...]) -> None:
    targets = {MASTER, *(machine.name for machine in workload.machines)}
    for fault in faults:
        node = fault.arguments.get("node")
        if fault.kind not in {"crash", "restart"} or node not in targets:
            raise MesosRunError(
                f"invalid fault {fault.format()!r}, expected 'crash' or 'restart' of an agent"
                " or of 'master'"
            )


class _Run:
    """The state of a run: the master, the frameworks' queues, and the recorder."""

    def __init__(self, workload: Workload, recorder: Recorder, settings: dict[str, Any]) -> None:
        self.env = simpy.Environment()
        self.workload = workload
        self.settings = settings
        self.master = Master(
            {machine.name: machine.capacity for machine in workload.machines},
            refuse_ms=settings["refuse_ms"],
            offer_timeout_ms=settings["offer_timeout_ms"],
        )
        self.writer = Scribe(recorder, Cluster(workload.machines), actor=MASTER)
        self.machines = {machine.name: machine for machine in workload.machines}
        self.jobs = {job.name: job for job in workload.jobs}
        self.queues: dict[str, list[str]] = {}
        self.delay_rules: dict[str, DelayRule] = {}
        self.has_master = True
        self.failures = 0
        for framework in dict.fromkeys(map(self._find_framework, workload.jobs)):
            self.queues[framework] = []
            self.master.register(framework)
        self._update_frame()

    @property
    def now_ms(self) -> int:
        """The simulated time in milliseconds."""
        return int(self.env.now) // 1_000

    # -- processes ---------------------------------------------------------------------------------

    def submit_jobs(self) -> Any:
        """Add jobs to the queues of their frameworks when they arrive."""
        for job in self.workload.jobs:
            yield self.env.timeout(max(0, job.arrival_ms * 1_000 - int(self.env.now)))
            self.queues[self._find_framework(job)].extend(job.task_names)
            self.delay_rules[job.name] = DelayRule(wait_ms=self.settings["patience_ms"])
            if self.has_master:
                # The framework has new work, so it needs offers again.
                self.master.revive(self._find_framework(job))
            self._update_frame()
            self.writer.submit(int(self.env.now), job)

    def allocate(self) -> Any:
        """Run the master's loop: rescind unanswered offers, then offer free resources."""
        while True:
            yield self.env.timeout(self.settings["offer_every_ms"] * 1_000)
            if not self.has_master:
                continue
            for offer in self.master.rescind(now_ms=self.now_ms):
                self._record_offer_step("rescind", offer)
            for offer in self.master.offers(now_ms=self.now_ms):
                self._record_offer_step(
                    "offer", offer, share=float(self.master.share(offer.framework))
                )
                self.env.process(self._answer_offer(offer))

    def apply_fault(self, fault: Fault) -> Any:
        """Apply a planned fault."""
        yield self.env.timeout(fault.at_us)
        node = fault.arguments.node
        if node == MASTER:
            if fault.kind == "crash":
                self.env.process(self._fail_over())
        elif fault.kind == "crash" and self.writer.cluster.is_up(node):
            self._lose_agent(node)
        elif fault.kind == "restart" and not self.writer.cluster.is_up(node):
            self.master.agents[node] = self.machines[node].capacity
            self._update_frame()
            self.writer.machine_up(int(self.env.now), node)

    # -- answers to offers -------------------------------------------------------------------------

    def _answer_offer(self, offer: Offer) -> Any:
        if offer.framework in self.settings["sleeping"]:
            return
        yield self.env.timeout(self.settings["think_ms"] * 1_000)
        if not self.has_master or offer.offer_id not in self.master.outstanding:
            return
        tasks = self._choose_tasks(offer)
        if not tasks:
            self.master.decline(offer.offer_id, now_ms=self.now_ms)
            self._record_offer_step("decline", offer)
            return
        self.master.accept(
            offer.offer_id,
            {task: self._find_job(task).request for task in tasks},
            now_ms=self.now_ms,
        )
        self._record_offer_step("accept", offer, tasks=tuple(tasks))
        for task in tasks:
            self.queues[offer.framework].remove(task)
            self._update_frame()
            placed = self.writer.place(int(self.env.now), task, self._find_job(task), offer.agent)
            self.env.process(self._run_task(placed))

    def _choose_tasks(self, offer: Offer) -> list[str]:
        """Return the tasks that a framework launches on an offer: those that fit and whose
        constraints are met, in the order of its queue.
        """
        remaining = offer.resources
        tasks = list[str]()
        for task in self.queues[offer.framework]:
            job = self._find_job(task)
            if job.request.fits_in(remaining) and self._accepts_agent(job, offer.agent):
                tasks.append(task)
                remaining = remaining.minus(job.request)
        return tasks

    def _accepts_agent(self, job: Job, agent: str) -> bool:
        """Return whether a job accepts an agent now. Its `data` constraint is only a preference."""
        hard_constraints = Frozen(
            {key: value for key, value in job.constraints.items() if key != "data"}
        )
        if not job._replace(constraints=hard_constraints).may_run_on(self.machines[agent]):
            return False
        if "data" not in job.constraints:
            return True
        is_local = self.machines[agent].attributes.get("data") == job.constraints["data"]
        return self.delay_rules[job.name].takes(local=is_local, now_ms=self.now_ms)

    def _run_task(self, placed: Placed) -> Any:
        if placed.job.duration_ms is None:
            return
        launch = self.master.running[placed.task]
        yield self.env.timeout(placed.job.duration_ms * 1_000)
        if self.master.running.get(placed.task) is launch:  # neither lost nor launched again
            self.master.finish(placed.task)
            self._update_frame()
            self.writer.finish(int(self.env.now), placed.task)

    # -- failures ----------------------------------------------------------------------------------

    def _lose_agent(self, agent: str) -> None:
        self.master.lose(agent)
        for placed in self.writer.cluster.on(agent):
            self.queues[self._find_framework(placed.job)].append(placed.task)
            self.master.revive(self._find_framework(placed.job))
        self._update_frame()
        self.writer.machine_down(int(self.env.now), agent)

    def _fail_over(self) -> Any:
        """Replace the failed master. The new one rebuilds its state from agents and frameworks."""
        self.failures += 1
        failure_number = self.failures
        self.has_master = False
        self.master.outstanding.clear()
        self.master.filters.clear()
        self._update_frame()
        self.writer.note(
            int(self.env.now), "master_down", MASTER, {"running": len(self.master.running)}
        )
        yield self.env.timeout(self.settings["failover_ms"] * 1_000)
        if failure_number == self.failures:  # otherwise a later crash has restarted the failover
            self.has_master = True
            self._update_frame()
            detail = {"agents": len(self.master.agents), "running": len(self.master.running)}
            self.writer.note(int(self.env.now), "master_elected", MASTER, detail)

    # -- the trace ---------------------------------------------------------------------------------

    def _find_framework(self, job: Job) -> str:
        if self.settings["frameworks"] == "users":
            return job.user
        return "services" if job.duration_ms is None else "batch"

    def _find_job(self, task: str) -> Job:
        return self.jobs[task.rpartition("/")[0]]

    def _record_offer_step(self, kind: str, offer: Offer, **extra_detail: Any) -> None:
        self._update_frame()
        actor = offer.framework if kind in {"accept", "decline"} else MASTER
        detail = {
            "offer": offer.offer_id,
            "framework": offer.framework,
            "agent": offer.agent,
            "resources": _freeze_resources(offer.resources),
            **extra_detail,
        }
        self.writer.note(int(self.env.now), kind, actor, detail)

    def _update_frame(self) -> None:
        """Update the parts of the frame that are specific to Mesos: whether there is a master, each
        framework's share and queue, and the open offers.
        """
        if not self.writer.recorder.frames:
            return
        frameworks = {name: self._describe_framework(name) for name in self.master.frameworks}
        offers = {
            str(offer.offer_id): {
                "framework": offer.framework,
                "agent": offer.agent,
                "resources": _freeze_resources(offer.resources),
            }
            for offer in self.master.outstanding.values()
        }
        self.writer.more = freeze(
            {"leads": self.has_master, "frameworks": frameworks, "offers": offers}
        )

    def _describe_framework(self, name: str) -> dict[str, Any]:
        share = round(float(self.master.share(name)), 4)
        refused_agents = [
            agent
            for (framework, agent), until_ms in self.master.filters.items()
            if framework == name and until_ms > self.now_ms
        ]
        return {"share": share, "waiting": len(self.queues[name]), "refused": refused_agents}


def _freeze_resources(resources: Resources) -> Frozen:
    return Frozen(resources.named)
