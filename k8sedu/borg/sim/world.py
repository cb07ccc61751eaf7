"""All components of one Borg run: users, masters, link shards, borglets, the scheduler, and the
recorder of the trace.

The replicated log connects these components. To change something, a component proposes a line. When
a majority has stored the line, the change takes effect here exactly once: in the bookkeeping, as
commands to borglets, and as a step of the trace. So a run does not depend on which replica is the
leader.
"""

import json
from collections.abc import Callable, Generator, Mapping
from functools import partial
from typing import Any, cast

import simpy
from simpy.events import EventPriority

from k8sedu.borg.cluster_state.jobs import BorgJob, Vector
from k8sedu.borg.cluster_state.quota import Quota
from k8sedu.borg.master.borgmaster import REPLICAS, SCHEDULER, CellState
from k8sedu.borg.master.reachability import Reachability
from k8sedu.borg.sim.estimates import Estimates
from k8sedu.borg.sim.frames import freeze_borg_parts
from k8sedu.borg.sim.machines import Machines
from k8sedu.borg.sim.masters import Applied, Masters
from k8sedu.borg.sim.observer import NO_OBSERVER, Observer
from k8sedu.borg.sim.own_scorer import ScorerSetting
from k8sedu.borg.sim.polls import Polls
from k8sedu.borg.sim.scheduling import SchedulerProcess
from k8sedu.borg.sim.settings import Settings
from k8sedu.borg.sim.users import RETRY_US, Users
from k8sedu.host.memory_guard import check_memory
from k8sedu.sim.faults import Fault
from k8sedu.sim.kinds import Kinds
from k8sedu.sim.outcomes import no_effect
from k8sedu.sim.processes import SimPyClock
from k8sedu.sim.recorder import Recorder
from k8sedu.sim.script_runner import ScriptRunner
from k8sedu.sim.seeds import stream
from k8sedu.trace import Frozen
from k8sedu.trace.script import DONE, Outcome, Script
from k8sedu.workload.cluster import Cluster
from k8sedu.workload.jobs import Job, Workload
from k8sedu.workload.sim import Scribe
from k8sedu.workload.sim.line_planner import LinePlanner, find_kinds

BORGMASTER = "borgmaster"
NO_PENALTIES = Frozen()
LINE_PRIORITY = cast("EventPriority", 0.5)
"""Between SimPy's urgent and normal events: a line runs before anything else that is due then."""


class World:
    """One cell in simulated time."""

    def __init__(
        self,
        workload: Workload,
        settings: Settings,
        recorder: Recorder,
        *,
        seed: int,
        observer: Observer = NO_OBSERVER,
    ) -> None:
        self.env = simpy.Environment(initial_time=0)
        self.workload = workload
        self.settings = settings
        self.seed = seed
        self.has_frames = recorder.frames
        self.scribe = Scribe(
            recorder, Cluster(workload.machines, overcommit=settings.reclamation), actor=BORGMASTER
        )
        """Records the steps of the schedule, and keeps its own copy of the placements."""
        self.jobs = {job.name: job for job in workload.jobs}
        self.machines = Machines(
            self.env,
            [machine.name for machine in workload.machines],
            on_event=self._handle_machine_event,
            crashes=settings.crashes,
            capacities={machine.name: machine.capacity for machine in workload.machines},
            observer=observer,
        )
        self.masters = Masters(
            self.env,
            REPLICAS,
            self._new_state,
            seed=seed,
            on_event=self._handle_master_event,
            on_commit=self._handle_commit,
            observer=observer,
        )
        self.watch = Reachability(
            missed_max=settings.missed_max, drain_every_ms=settings.drain_every_ms
        )
        self.polls = Polls(self.masters, self.machines, self.watch, on_event=self.note)
        self.scheduler_process = SchedulerProcess(
            self.env,
            settings,
            extras=settings.borg_jobs(workload),
            rng=stream(seed, "scheduler"),
            listener=self,
        )
        self.polls.heard = self.scheduler_process.record_reachability
        self.opened = self.env.event()
        """Triggered when the first master is ready. Before that, no job can be submitted.
        """
        self.estimates = Estimates(settings.estimation)
        self.quota = Quota(list(settings.quota)) if settings.quota is not None else None
        self.failed_us: dict[str, int] = {}
        """Machine → the time at which it last crashed or was cut off."""
        self.left: dict[str, int] = {}
        """Job → the number of its unfinished tasks, if there are quotas."""
        self.taken: dict[str, None] = {}
        """The accepted jobs."""
        self._verdicts: dict[str, tuple[dict[str, tuple[str, float | None]], str]] = {}
        """Task → the verdict on each machine, and the chosen machine, until a step shows them."""
        self._penalties: dict[str, Frozen] = {}
        self._crashed_pairs: tuple[tuple[str, str], ...] = ()
        """The committed (task, machine) to avoid. Frames have them even without a master."""
        self.crashed_master: str | None = None
        """The replica that "crash master" stopped, and that "restart master" starts."""
        self.script = ScriptRunner(recorder, lambda: self.now_us)
        self.planner = LinePlanner(self, "borg", ())
        self.users = Users(self)

    @property
    def now_us(self) -> int:
        """The simulated time in microseconds."""
        return int(self.env.now)

    def run(self) -> None:
        """Run the simulation to the end."""
        self.run_until(self.settings.duration_ms * 1_000)
        self.note("end", "", {"examinations": self._count_examinations()})

    def run_until(self, end_us: int) -> None:
        """Simulate everything before a time. Later lines stay out, so a fork can replace them."""
        if end_us <= self.now_us:
            return
        if not self.now_us:
            self._start_components()
        for fault in self.settings.faults:
            if self.now_us <= fault.at_us < end_us:
                self.schedule_line(fault)
        self.env.run(until=end_us)

    def collect_script(self) -> Script:
        """Return what the lines have done."""
        return self.script.collect_script(find_kinds("borg"), self.settings.faults)

    def schedule_line(self, fault: Fault) -> None:
        """Schedule a line after the earlier lines of its time, and before all other events."""
        SimPyClock(self.env).after(
            fault.at_us - self.now_us,
            lambda _: self.planner.run_line(fault),
            priority=LINE_PRIORITY,
        )

    def _start_components(self) -> None:
        self.polls.assign_shards()
        self.masters.start()
        for process in (
            self.scheduler_process.run(),
            self._poll_periodically(),
            self._checkpoint_periodically(),
        ):
            self.env.process(process)
        for job in self.workload.jobs:
            self.users.submit_job(job)
        for at_ms, scorer in self.settings.scorers:
            self.later(at_ms * 1_000, partial(self.switch_scorer, scorer))

    def note(self, kind: str, actor: str, detail: Mapping[str, Any]) -> None:
        """Record a step that is specific to Borg."""
        self._update_frame()
        self.scribe.note(self.now_us, kind, actor, detail)

    def _new_state(self) -> CellState:
        check_memory()  # each replica has its own copy of the cell
        settings = self.settings
        return CellState(
            self.workload.machines,
            overcommit=settings.reclamation,
            avoids_crashed_pairs=settings.avoid_crashed_pairs,
        )

    def check_quota(self, job: Job) -> str:
        """Return why a job exceeds its quota, or an empty text."""
        if self.quota is None:
            return ""
        return self.quota.why_not(self._to_borg_job(job), now_s=self.now_us // 1_000_000)

    def has_job_ended(self, job: Job) -> bool:
        """Return whether a job was accepted, and none of its tasks is pending or running."""
        # A machine that is cut off still runs the tasks of a canceled job.
        running = [task for borglet in self.machines.borglets.values() for task in borglet.running]
        alive = {*self.scribe.queue, *running}
        tasks = (f"{job.name}/{number}" for number in range(job.tasks))
        return job.name in self.taken and not any(
            task in alive or task in self.scribe.cluster for task in tasks
        )

    def find_jobs(self, name: str) -> list[Job]:
        """Return the job with a name, or all replicas of an owner from a manifest."""
        extras = self.settings.extras
        return [
            job
            for job in self.jobs.values()
            if name in (job.name, extras.get(job.name, {}).get("owner"))
        ]

    # -- processes --------------------------------------------------------------------

    def _poll_periodically(self) -> Generator[simpy.Event, Any]:
        while True:
            yield self.env.timeout(self.settings.poll_every_ms * 1_000)
            self.polls.round()
            self._update_estimates()
            self.polls.give_up(self.now_us // 1_000)

    def _update_estimates(self) -> None:
        """Update the usage estimates with the last round of polls."""
        state = self.masters.state
        if self.settings.reclamation and state is not None:
            self.estimates.record_usage(self.polls.news)
            old_reservations = dict(self.estimates.reservations)
            self.estimates.update_reservations(state, now_s=self.now_us // 1_000_000)
            # Without pressure, the change gets no step of its own, and shows with the next one.
            if self.machines.has_pressure and self.estimates.reservations != old_reservations:
                self.note("reserve", BORGMASTER, {})

    def _checkpoint_periodically(self) -> Generator[simpy.Event, Any]:
        while True:
            yield self.env.timeout(self.settings.checkpoint_every_ms * 1_000)
            self.masters.compact()

    def switch_scorer(self, scorer: ScorerSetting) -> None:
        """Score machines with another rule from now on."""
        self.scheduler_process.use(scorer)
        self.note("scorer", SCHEDULER, {"scorer": str(scorer)})

    # -- the scheduler's side ----------------------------------------------------------------------

    def fresh_state(self) -> CellState | None:
        """Return the working master's state."""
        return self.masters.state

    def fetched(self, *, changes: int, pending: int) -> None:
        """Record that the scheduler has updated its copy."""
        self.note("fetch", SCHEDULER, {"changes": changes, "pending": pending})

    def reservations(self) -> dict[str, Vector]:
        """Return the usage estimates of running tasks."""
        return self.estimates.reservations

    def considered(
        self,
        task: str,
        verdicts: dict[str, tuple[str, float | None]],
        chosen_machine: str,
        penalties: Frozen = NO_PENALTIES,
    ) -> None:
        """Store the scheduler's result for each machine, to show it with the placement."""
        if self.has_frames:
            self._verdicts[task] = (verdicts, chosen_machine)
            self._penalties[task] = penalties

    def refused(self, task: str, reasons: dict[str, int]) -> None:
        """Record that a task fits nowhere now."""
        if task in self.scribe.queue:
            self._record_verdicts(task)
            self._update_frame()
            self.scribe.refuse(self.now_us, task, reasons)

    def assign(self, line: str) -> bool:
        """Send a decision to the master."""
        return self.masters.propose(line)

    def _record_verdicts(self, task: str) -> None:
        if task in self._verdicts:
            verdicts, chosen_machine = self._verdicts.pop(task)
            self.scribe.consider(task, verdicts, chosen=chosen_machine)

    # -- committed changes -------------------------------------------------------------------------

    def _handle_commit(self, commit: Applied) -> None:
        fields = json.loads(commit.line)
        machine = fields.get("machine")
        tasks = commit.outcome.tasks
        if "task" in fields:
            # The scheduler's copy must also undo an assignment that the master has rejected.
            tasks = (*tasks, fields["task"], *fields.get("victims", ()))
        self.scheduler_process.touch(tasks, (machine,) if machine else ())
        COMMIT_HANDLERS[fields["do"]](self, fields, commit)
        if self.has_frames:
            self._check_against_replica(commit.replica)

    def _check_against_replica(self, replica: str) -> None:
        """Check the bookkeeping and the replica that applied the change, which must agree."""
        state = self.masters.state_of(replica)
        state.check()
        self.scribe.cluster.check()
        recorded = {placement.task: placement.machine for placement in self.scribe.cluster.placed()}
        replicated = {placement.task: placement.machine for placement in state.books.placed()}
        assert recorded == replicated, (
            f"the bookkeeping differs from {replica}: {recorded} and {replicated}"
        )
        assert sorted(self.scribe.queue) == sorted(state.pending), (
            f"the queue differs from {replica}"
        )

    def _commit_submit(self, fields: Mapping[str, Any], commit: Applied) -> None:
        job_name, *_ = fields["job"]
        job = self.jobs[job_name]
        if not commit.outcome.refused:
            self.taken[job.name] = None
            if self.quota is not None:
                self.quota.admit(self._to_borg_job(job), now_s=self.now_us // 1_000_000)
                self.left[job.name] = job.tasks
            arrival_us = job.arrival_ms * 1_000
            is_late = self.now_us - arrival_us > RETRY_US
            detail = {"arrived_us": arrival_us} if is_late else {}
            self._update_frame()
            line = self.users.close_request(commit.line)
            line.act(self.scribe.submit, self.now_us, job, **detail)

    def _commit_cancel(self, _fields: Mapping[str, Any], commit: Applied) -> None:
        self.users.close_request(commit.line).act(self._delete_tasks, commit.outcome.tasks)

    def _delete_tasks(self, tasks: tuple[str, ...]) -> Outcome | None:
        self._update_frame()
        for task in tasks:
            if task in self.scribe.cluster:
                self.machines.stop(task, self.scribe.delete(self.now_us, task).machine)
            else:
                self.scribe.withdraw(task)
                self.scribe.note(self.now_us, "delete", BORGMASTER, {"task": task, "machine": ""})
            self._count_finished_task(task.rpartition("/")[0])
        return None if tasks else no_effect("has_ended")

    def _commit_place(self, fields: Mapping[str, Any], commit: Applied) -> None:
        task = fields["task"]
        machine = fields["machine"]
        penalties = self._penalties.pop(task, NO_PENALTIES)
        if commit.outcome.refused:
            self._verdicts.pop(task, None)
            self.note(
                "reject_stale",
                BORGMASTER,
                {"task": task, "machine": machine, "why": commit.outcome.refused},
            )
            return
        _, *victims = commit.outcome.tasks
        for victim in victims:
            if task in self._verdicts:
                verdicts, chosen_machine = self._verdicts[task]
                self.scribe.consider(task, verdicts, chosen=chosen_machine)
            self._update_frame(penalties)
            self.scribe.preempt(self.now_us, victim, by=task)
            self.machines.stop(victim, machine)
        self._record_verdicts(task)
        self._update_frame(penalties)
        job = self.jobs[task.rpartition("/")[0]]
        self.scribe.place(self.now_us, task, job, machine, score=fields["score"])
        self.machines.start(task, job, machine, self.users.find_usage(job))

    def _commit_finish(self, fields: Mapping[str, Any], commit: Applied) -> None:
        for task in commit.outcome.tasks:
            self._update_frame()
            self.scribe.finish(self.now_us, task)
            self._count_finished_task(task.rpartition("/")[0])
        self.machines.borglets[fields["machine"]].forget(fields["tasks"])

    def _count_finished_task(self, job: str) -> None:
        """Release the quota of a job when its last task has ended."""
        if self.quota is not None:
            self.left[job] -= 1
            if not self.left[job]:
                self.quota.release(job)

    def _to_borg_job(self, job: Job) -> BorgJob:
        return self.scheduler_process.extras.get(job.name) or BorgJob.of(job)

    def _commit_fail(self, fields: Mapping[str, Any], commit: Applied) -> None:
        self.machines.borglets[fields["machine"]].forget([fields["task"]])
        self._crashed_pairs = tuple(self.masters.state_of(commit.replica).crashed)
        for task in commit.outcome.tasks:
            cause = {}
            if fields.get("is_killed"):
                cause["is_killed"] = True
                self.estimates.forget(task)  # it may run again before the next poll
            self._update_frame()
            self.scribe.fail(self.now_us, task, **cause)

    def _commit_lost(self, fields: Mapping[str, Any], commit: Applied) -> None:
        for task in commit.outcome.tasks:
            self._update_frame()
            self.scribe.lose(
                self.now_us, task, since_us=self.failed_us.get(fields["machine"], self.now_us)
            )

    def _commit_machine_down(self, fields: Mapping[str, Any], _commit: Applied) -> None:
        machine = fields["machine"]
        if self.scribe.cluster.is_up(machine):
            self._update_frame()
            self.scribe.machine_down(
                self.now_us, machine, since_us=self.failed_us.get(machine, self.now_us)
            )

    def _commit_machine_up(self, fields: Mapping[str, Any], _commit: Applied) -> None:
        machine = fields["machine"]
        if not self.scribe.cluster.is_up(machine):
            self._update_frame()
            self.scribe.machine_up(self.now_us, machine)

    # -- events of other components ----------------------------------------------------------------

    def _handle_master_event(self, kind: str, actor: str, detail: Mapping[str, Any]) -> None:
        if (
            kind in {"replica_down", "replica_up"}
            and self.masters.ready is not None
            and not detail.get("leader")
        ):
            self.polls.assign_shards()
        self.note(kind, actor, detail)
        if kind == "master_ready":
            if not self.opened.triggered:
                self.opened.succeed()
            self.scheduler_process.forget()
            self.estimates.begin()
            self.polls.begin()
            if self.settings.reclamation:
                # Later rounds forward only changes, so a steady usage is reported only now.
                self.estimates.record_usage(self.polls.news)

    def _handle_machine_event(self, kind: str, machine: str, detail: Mapping[str, Any]) -> None:
        if kind in {"machine_crash", "machine_cut_off"}:
            self.failed_us[machine] = self.now_us
        self.note(kind, machine, detail)

    # -- faults ------------------------------------------------------------------------------------

    def later(self, delay_us: int, action: Callable[[], object]) -> None:
        """Do something after a delay."""

        def callback(_: simpy.Event) -> None:
            action()

        self.env.timeout(delay_us).callbacks.append(callback)

    def carry_out(self, kinds: Kinds, fault: Fault) -> Outcome:
        """Apply a line of the script. A line that is done always has a step."""
        step_count = len(self.scribe.recorder)
        outcome = kinds.do(self, fault)
        if outcome.name == DONE and len(self.scribe.recorder) == step_count:
            targets = self.script.records[self.script.line.number].targets
            self.note(fault.kind, targets[0] if targets else "", {})
        return outcome

    def switch_scheduler(self, *, on: bool) -> bool:
        """Start or stop the scheduler. Return False if nothing changes."""
        if self.scheduler_process.works == on:
            return False
        self.scheduler_process.works = on
        self.scheduler_process.forget()
        self.note("scheduler_up" if on else "scheduler_down", SCHEDULER, {})
        return True

    # -- the trace ---------------------------------------------------------------------------------

    def _count_examinations(self) -> int:
        scheduler = self.scheduler_process.scheduler
        # The process has added up those of its earlier schedulers.
        current_count = scheduler.examiner.examinations if scheduler else 0
        return self.scheduler_process.examinations + current_count

    def _update_frame(self, penalties: Frozen = NO_PENALTIES) -> None:
        """Update the parts of the frame that are specific to Borg."""
        if self.has_frames:
            positions = {
                task: position for position, task in enumerate(self.scheduler_process.order())
            }
            # Tasks with a decision but without a placement come first.
            self.scribe.queue.sort(key=lambda task: positions.get(task, -1))
            parts = freeze_borg_parts(
                self.masters, self.polls, self.machines, self.scheduler_process
            )
            self.scribe.more = parts.evolve(
                crashed=self._crashed_pairs, penalties=penalties, estimates=self.estimates.frame()
            )


COMMIT_HANDLERS: dict[str, Callable[[World, Mapping[str, Any], Applied], None]] = {
    "submit": World._commit_submit,
    "place": World._commit_place,
    "finish": World._commit_finish,
    "fail": World._commit_fail,
    "cancel": World._commit_cancel,
    "lost": World._commit_lost,
    "down": World._commit_machine_down,
    "up": World._commit_machine_up,
}
"""Kind of change → the method that handles it when it takes effect."""
