"""The scheduler in simulated time: it repeatedly fetches changes, updates its copy, decides, and
sends its decisions to the master.

It runs on a separate machine and knows only its copy. A decision takes `think_ms`, so the last
decision of a long pass is based on data that is several seconds old. With `fetch_every_ms`, the
copy becomes even older, and the master rejects more decisions.
"""

from collections.abc import Generator
from random import Random
from typing import Any, Protocol

import simpy

from k8sedu.borg.cluster_state.cell import PORTS
from k8sedu.borg.cluster_state.jobs import BorgJob, Task, Vector
from k8sedu.borg.invariants import (
    OF_A_DECISION,
    BrokenPromiseError,
    failed_machines_run_no_tasks,
    no_priority_inversion,
    prod_is_within_limits,
)
from k8sedu.borg.master.borgmaster import CellState, encode_change
from k8sedu.borg.master.cached_copy import CRASHED, UNREACHABLE, CachedCopy
from k8sedu.borg.scheduling import preemption
from k8sedu.borg.scheduling.equivalence_classes import EquivalenceClass
from k8sedu.borg.scheduling.examine import INFEASIBLE_SCORE, Examiner
from k8sedu.borg.scheduling.feasibility import unmet_constraint, why_not
from k8sedu.borg.scheduling.queue import FifoQueue, PendingQueue
from k8sedu.borg.scheduling.scheduler import Decision, Scheduler
from k8sedu.borg.scheduling.weights import DEFAULT, UNPROTECTED, eviction_cost
from k8sedu.borg.sim.own_scorer import ScorerSetting, prepare_scorer
from k8sedu.borg.sim.settings import Settings
from k8sedu.trace import Frozen
from k8sedu.workload import reasons
from k8sedu.workload.sim import reasons_of


class Listener(Protocol):
    """The receiver of the scheduler's events, which sends its decisions to the master."""

    has_frames: bool

    def fetched(self, *, changes: int, pending: int) -> None:
        """Called after the scheduler has updated its copy."""

    def considered(
        self,
        task: str,
        verdicts: dict[str, tuple[str, float | None]],
        chosen: str,
        penalties: Frozen = ...,
    ) -> None:
        """Called with the result for each machine when a task is considered."""

    def refused(self, task: str, reasons: dict[str, int]) -> None:
        """Called if a task does not fit on any machine."""

    def assign(self, line: str) -> bool:
        """Send a decision to the master; return False if there is no master."""

    def fresh_state(self) -> CellState | None:
        """Return the working master's state, or None."""

    def reservations(self) -> dict[str, Vector]:
        """Return the master's usage estimates; empty without reclamation."""


class SchedulerProcess:
    """The scheduler's process.

    Args:
        env: the simulation environment.
        settings: the settings of the run.
        extras: job name → fields that only Borg jobs have.
        rng: for the random order in relaxed randomization.
        listener: receives events and decisions.
    """

    def __init__(
        self,
        env: simpy.Environment,
        settings: Settings,
        *,
        extras: dict[str, BorgJob],
        rng: Random,
        listener: Listener,
    ) -> None:
        self.env = env
        self.settings = settings
        self.extras = extras
        self.rng = rng
        self.listener = listener
        self.copy: CachedCopy | None = None
        self.scheduler: Scheduler | None = None
        self.scorer = settings.scorer
        self.weights = DEFAULT if settings.protect_prod else UNPROTECTED
        self.works = True
        self.is_in_pass = False
        self.fetched_us = 0
        self.examinations = 0
        self._reachability_changes: dict[str, str] = {}
        """Machine → "silent" or "answers", for the changes that the copy does not have yet."""
        self._unfetched_changes: list[tuple[tuple[str, ...], tuple[str, ...]]] = []
        """The tasks and the machines of each committed change that the copy does not have yet."""
        self._copied_changes = 0
        """How many of these came before the copy was made, which therefore has them."""
        self._reported_jobs: dict[str, None] = {}
        """Jobs already reported as waiting; a job is removed when one of its tasks is placed."""

    # -- input ---------------------------------------------------------------------------

    def touch(self, tasks: tuple[str, ...], machines: tuple[str, ...] = ()) -> None:
        """Mark tasks and machines that have changed in the master's state, to fetch them before the
        next pass.
        """
        self._unfetched_changes.append((tasks, machines))

    def record_reachability(self, machine: str, status: str) -> None:
        """Record that a machine is "silent" or "answers" again, to update the copy before the next
        pass.
        """
        self._reachability_changes[machine] = status

    def forget(self) -> None:
        """Discard the copy, because there is a new master or the scheduler has restarted."""
        self.copy = self.scheduler = None
        self._unfetched_changes.clear()
        self._copied_changes = 0

    def use(self, scorer: ScorerSetting) -> None:
        """Use this scorer for all further decisions."""
        self.scorer = scorer
        if self.copy is not None:
            self._create_scheduler()

    @property
    def behind(self) -> int:
        """Number of changes that are missing in the copy."""
        return len(self._unfetched_changes) - self._copied_changes

    def order(self) -> list[str]:
        """Return the pending tasks in the order of the next pass."""
        return [task.name for task in self.copy.queue.order()] if self.copy is not None else []

    # -- the scheduler's cycle ---------------------------------------------------------------------

    def run(self) -> Generator[simpy.Event, Any]:
        """Repeat the cycle: fetch, update, decide, send."""
        while True:
            yield self.env.timeout(self.settings.pass_every_ms * 1_000)
            # This loop has no variables, so a checkpoint can return to it.
            yield from self._run_cycle()

    def abandon_pass(self) -> None:
        """End the current pass after the run, so that the cell can return to a checkpoint."""
        self.works = False
        while self.is_in_pass:
            self.env.step()

    def _run_cycle(self) -> Generator[simpy.Event, Any]:
        state = self.listener.fresh_state()
        if self.works and state is not None:
            self._fetch_changes(state)
            self.is_in_pass = True
            yield from self._run_pass()
            self.is_in_pass = False

    def _fetch_changes(self, state: CellState) -> None:
        """Create the copy of the cell, or update it if an update is due."""
        if self.copy is None:
            self._create_copy(state)
        elif self._is_update_due():
            self._update_copy(self.copy, state)
        if self.settings.reclamation:
            assert self.copy is not None
            self.copy.reserve(self.listener.reservations())

    def _create_copy(self, state: CellState) -> None:
        if self.settings.order == "round robin":
            queue = PendingQueue()
        else:
            queue = FifoQueue(blocking=self.settings.order == "blocking")
        self.copy = CachedCopy(
            state,
            queue,
            extras=self.extras,
            ports=self.settings.ports or PORTS,
            reservations=self.listener.reservations(),
        )
        self._copied_changes = len(self._unfetched_changes)
        self.fetched_us = int(self.env.now)
        self._create_scheduler()
        self._apply_reachability()
        self.listener.fetched(changes=0, pending=len(self.copy.queue))

    def _is_update_due(self) -> bool:
        if not self._unfetched_changes and not self._reachability_changes:
            return False
        age_us = int(self.env.now) - self.fetched_us
        return age_us >= self.settings.fetch_every_ms * 1_000

    def _update_copy(self, copy: CachedCopy, state: CellState) -> None:
        changes = self._unfetched_changes
        self._unfetched_changes = []
        self._copied_changes = 0
        self.fetched_us = int(self.env.now)
        tasks = [task for changed_tasks, _ in changes for task in changed_tasks]
        machines = [machine for _, changed_machines in changes for machine in changed_machines]
        copy.refresh(state, tasks, machines)
        if self.listener.has_frames:
            copy.cell.check()
        self._apply_reachability()
        self.listener.fetched(changes=len(changes), pending=len(copy.queue))

    def _apply_reachability(self) -> None:
        assert self.copy is not None
        for machine, status in self._reachability_changes.items():
            self.copy.mark_unreachable(machine, on=status == "silent")
        self._reachability_changes.clear()

    def _create_scheduler(self) -> None:
        assert self.copy is not None
        scorer = prepare_scorer(self.scorer, self.copy.cell)
        if self.scheduler is not None:
            self.examinations += self.scheduler.examiner.examinations
        self.scheduler = Scheduler(
            self.copy.cell,
            rng=self.rng,
            scorer=scorer,
            weights=self.weights,
            switches=self.settings.switches,
        )
        self.pictures = Examiner(self.copy.cell, scorer=scorer, weights=self.weights)
        """A second examiner for the frames, so that their scores do not count as examinations."""

    def _run_pass(self) -> Generator[simpy.Event, Any]:
        copy = self.copy
        scheduler = self.scheduler
        assert copy is not None
        assert scheduler is not None
        decisions = list[Decision]()
        for task in copy.queue.scan():
            yield self.env.timeout(self.settings.think_ms * 1_000)
            # A failover, a new scorer or a crash during that time ends the pass.
            if self.copy is not copy or self.scheduler is not scheduler or not self.works:
                return
            decision = scheduler.decide(task)
            if decision is not None and decision.victims and not self.settings.preemption:
                decision = None
            self._report_verdicts(task, decision)
            if decision is None:
                copy.queue.keep(task)
            elif self._send_decision(decision):
                decisions.append(decision)
            else:
                copy.queue.keep(task)
                return
        scheduler.forget()
        if self.listener.has_frames:
            self._check_invariants(copy, decisions)

    def _check_invariants(self, copy: CachedCopy, decisions: list[Decision]) -> None:
        """Check the guarantees after a full pass: preemption rules, production limits, no priority
        inversion.
        """
        if decisions:
            copy.cell.check()
        complaints = [
            invariant(decision) for decision in decisions for invariant in OF_A_DECISION.values()
        ]
        complaints += [prod_is_within_limits(copy.cell), failed_machines_run_no_tasks(copy.cell)]
        if self.settings.preemption and self.settings.order != "blocking":
            complaints.append(no_priority_inversion(copy.cell, copy.queue))
        violation = next(filter(None, complaints), "")
        if violation:
            raise BrokenPromiseError(violation)

    def _send_decision(self, decision: Decision) -> bool:
        """Send a decision to the master. The scheduler's copy treats the decision as accepted."""
        assert self.copy is not None
        assert self.scheduler is not None
        task = decision.task.name
        victims = [victim.name for victim in decision.victims]
        self.scheduler.apply(decision)
        self.copy.queue.extend(decision.victims)
        self._reported_jobs.pop(decision.task.job.name, None)
        return self.listener.assign(
            encode_change(
                "place",
                task=task,
                machine=decision.machine,
                victims=victims,
                score=round(decision.score, 6),
            )
        )

    # -- results -----------------------------------------------------------------------------------

    def _report_verdicts(self, task: Task, decision: Decision | None) -> None:
        """Report for each machine its score or why it is not feasible. A job that fits nowhere is
        reported only once, because its tasks are identical.
        """
        is_first_refusal = decision is None and task.job.name not in self._reported_jobs
        is_drawn = decision is not None and self.listener.has_frames
        if not is_first_refusal and not is_drawn:
            return
        verdicts = self._compute_verdicts(task, with_scores=self.listener.has_frames)
        scored_machines = [name for name, (_, score) in verdicts.items() if score is not None]
        assert self.scheduler is not None
        cached = self.scheduler.list_cached_machines(task)
        penalties = Frozen(
            {name: self._find_penalties(task, name, cached) for name in scored_machines}
        )
        self.listener.considered(
            task.name, verdicts, decision.machine if decision else "", penalties
        )
        if is_first_refusal:
            self._reported_jobs[task.job.name] = None
            self.listener.refused(
                task.name, dict(reasons_of(reason for reason, _ in verdicts.values()))
            )

    def _find_penalties(self, task: Task, machine: str, cached: set[int]) -> Frozen:
        """Return what lowers the score of a feasible machine, as a `PenaltiesFrame`."""
        assert self.scheduler is not None
        cell = self.pictures.cell
        group = self.scheduler.group(task.requirement)
        victims = preemption.victims(cell, task.priority, task.limit, machine) or ()
        spread = self.pictures.spread_penalty(task.job, cell.number(machine))
        eviction = self.weights.eviction * eviction_cost(victims, self.weights)
        return Frozen(
            spread=round(spread, 4),
            eviction=round(eviction, 4),
            victims=tuple(victim.name for victim in victims),
            is_cached=cell.number(machine) in cached,
            mix_bonus=self.pictures.find_mix_bonus(group, cell.number(machine)),
        )

    def _compute_verdicts(
        self, task: Task, *, with_scores: bool
    ) -> dict[str, tuple[str, float | None]]:
        """Return for each machine why it is not feasible (or ""), and its score (or None)."""
        assert self.copy is not None
        assert self.scheduler is not None
        cell = self.copy.cell
        group = self.scheduler.group(task.requirement)
        verdicts: dict[str, tuple[str, float | None]] = {}
        scores = self.pictures.examine(group).tolist() if with_scores else []
        for index, name in enumerate(cell.names):
            reason = _explain_infeasible(group, index)
            spread_penalty = self.pictures.spread_penalty(task.job, index)
            has_score = not reason and with_scores and scores[index] != INFEASIBLE_SCORE
            score = round(scores[index] - spread_penalty, 4) if has_score else None
            if not reason and not self.settings.preemption and cell.lacking(task, index):
                reason = cell.lacking(task, index)
                score = None
            verdicts[name] = (reason, score)
        return verdicts


def _explain_infeasible(group: EquivalenceClass, index: int) -> str:
    """Return why a machine is not feasible. The two constraints that only the cached copy adds are
    described in words.
    """
    constraint = unmet_constraint(group, index) if group.cell.up[index] else None
    if constraint == UNREACHABLE:
        return reasons.UNREACHABLE
    if constraint is not None and constraint.key == CRASHED:
        return reasons.CRASHED_HERE
    return why_not(group, index)
