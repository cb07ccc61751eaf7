"""Borg's verdict on a machine, in numbers.

A run records the reason, the total score and its penalties. The free room follows from the frame,
and so do the victims of a task that the reader only follows, or of a run that was saved up to
0.6.0. The scheduler decides on its own copy of the cell, though. Where the frame does not bear out
the verdict, the row gives the recorded verdict without numbers.

A total score is the packing score minus two penalties: for spreading, and for the victims.
Throughout, `victims` is empty if no task has to go, and None if the victims are unknown. A
`resource` is an index into `boards.resources`.
"""

from collections.abc import Sequence

from k8sedu.borg.cluster_state.bands import PRODUCTION, band_of, is_prod, may_preempt
from k8sedu.borg.cluster_state.jobs import Constraint
from k8sedu.borg.frames import CellFrame, is_own_scorer, penalties_of
from k8sedu.borg.scheduling.weights import Weights
from k8sedu.borg.views.attributes import is_met, read_constraints
from k8sedu.borg.views.cell_board import BAND_STYLES, CellBoards
from k8sedu.borg.views.words import RECORDED_DOWN
from k8sedu.language import Words, join_with_commas, plural, say
from k8sedu.text.templates import values_of
from k8sedu.workload import reasons
from k8sedu.workload.views.decision.amounts import shortage
from k8sedu.workload.views.decision.board import (
    Amounts,
    Row,
    Score,
    Task,
    Verdict,
    replace_task_states,
)
from k8sedu.workload.views.reasons import reason_words

FEASIBLE = Words("feasible", "可行")
PACKING = Words("packing", "装箱")
SPREADING = Words("spreading", "分散")
LOWEST_PACKING = -Weights().eviction / 2
"""A score below this includes a victim, unless the scorer is E-PVM or a user's function."""


class Examination:
    """The machines of one frame, as the scheduler sees them for one task."""

    def __init__(self, boards: CellBoards, frame: CellFrame, task: str) -> None:
        self.boards = boards
        self.frame = frame
        self.task = boards.task(task)
        self.priority = boards.job(task).priority
        self.penalties = penalties_of(frame)
        self._scorer = frame.more.scheduler.scorer
        self.counts_reservations = boards.parameters.reclamation and not is_prod(self.priority)
        """Whether this task sees the others by their reservations instead of their limits."""

    def add_verdict(self, row: Row, reason: str, victims: Sequence[str] | None) -> Row:
        """Return a row with its verdict; `reason` is empty for a feasible machine."""
        verdict = (
            self._build_rejection(row, reason)
            if reason
            else self._build_feasible_verdict(row, victims)
        )
        if row.verdict is not None and reason not in {reasons.DOWN, reasons.UNREACHABLE}:
            # A row has a verdict beforehand only if its machine has failed. The master has not
            # noticed that yet, so the scheduler still counts on the machine.
            failure = row.verdict.reasons[0]
            all_reasons = (*verdict.reasons, failure)
            brief = join_with_commas((verdict.brief or all_reasons[0], failure))
            verdict = verdict._replace(reasons=all_reasons, brief=brief)
        return row._replace(
            verdict=verdict, tasks=replace_task_states(row.tasks, victims or (), "exposed")
        )

    def victims(self, row: Row, score: float | None) -> list[str] | None:
        """Return the tasks that would be preempted on a feasible machine; None if the frame does
        not tell.
        """
        if score is not None and row.name in self.penalties:
            return list(self.penalties[row.name].victims)
        # Nothing is recorded, so evict tasks from the lowest priority up until there is room.
        shortfall = self._compute_shortfall(row, row.tasks)
        names = []
        for running_task in reversed(row.tasks):
            if any(lack > 0 for lack in shortfall.values()) and self._may_preempt(running_task):
                names.append(running_task.name)
                shortfall = {
                    resource: lack - self._held_by(running_task)[resource]
                    for resource, lack in shortfall.items()
                }
        if any(lack > 0 for lack in shortfall.values()):
            return None
        if self._scorer == "epvm" or is_own_scorer(self._scorer):
            # These scores have no bound, so they cannot confirm the guess as below.
            return None if self.counts_reservations and names else names
        if score is None:
            return names
        # With the wrong victims, what remains of the score is too large to come from packing.
        packing_score = score + self._estimate_eviction_cost(names)
        return names if abs(packing_score) < -LOWEST_PACKING else None

    def score(self, total: float, victims: Sequence[str] | None, machine: str = "") -> Score:
        """Return a score with its terms: spreading, the victims, and everything else."""
        if victims is None:
            return Score(format_signed_score(total), about=Words(f"score {total}", f"得分 {total}"))
        penalties = self.penalties.get(machine)
        cost = penalties.eviction if penalties else self._estimate_eviction_cost(victims)
        spread = self.spread(machine)
        count = Words(plural(len(victims), "victim"), f"抢占 {len(victims)} 个")
        # Computed from rounded numbers, so that the terms on screen add up to the total.
        rounded_packing = round(total, 2) + cost + round(spread, 2)
        fit = Words(self._scorer, self._scorer) if is_own_scorer(self._scorer) else PACKING
        terms = [(fit, format_signed_score(rounded_packing))]
        if round(spread, 2):
            terms.append((SPREADING, format_signed_score(-spread)))
        if victims:
            terms.append((count, format_signed_score(-cost)))
        packing = total + cost + spread
        # Unlike `-x`, `0 - x` never prints as "-0.00".
        spread_term = f"{0 - spread:+.4f}"
        cost_term = f"{0 - cost:+.2f}"
        english = (
            f"{fit.en} {packing:+.4f} (fit and preferences), spreading {spread_term},"
            f" {count.en} {cost_term}, score {total:+.4f}; the weights are the model's own"
        )
        chinese = (
            f"{fit.zh} {packing:+.4f}（匹配度与偏好），分散 {spread_term}，"
            f"{count.zh} {cost_term}，得分 {total:+.4f}；权重由本模型设定"
        )
        return Score(
            format_signed_score(total),
            tuple(terms) if len(terms) > 1 else (),
            Words(english, chinese),
        )

    def spread(self, machine: str) -> float:
        """Return what a machine has lost for the job's tasks in its failure domains."""
        return self.penalties[machine].spread if machine in self.penalties else 0.0

    def resize_tasks(self, row: Row) -> Row:
        """Return a row whose tasks are as large as the scheduler counts them for this task."""
        tasks = (
            task if task.name == self.task.name else task._replace(request=self._held_by(task))
            for task in row.tasks
        )
        return row._replace(tasks=tuple(tasks))

    def needs_reclaimed(self, row: Row) -> bool:
        """Return whether the task fits beside the reservations of a machine, but not its limits."""
        return self.counts_reservations and any(
            request and request + row.used(resource) > row.capacity[resource]
            for resource, request in enumerate(self.task.request)
        )

    def reason(self, name: str) -> str:
        """Return why a machine is not feasible according to the frame; "" if it is."""
        machine = self.frame.machines[name]
        if not machine.up:
            return reasons.DOWN
        if self.frame.more.borglets[name].missed >= self.boards.parameters.missed_max:
            return reasons.UNREACHABLE
        if rule := self.find_unmet_constraint(name):
            return reasons.UNMET.format(constraint=rule)
        if (self.task.name, name) in self.frame.more.crashed:
            return reasons.CRASHED_HERE
        row = self.boards.row(self.frame, name)
        lacking = [
            self.boards.resources[resource]
            for resource in self._compute_shortfall(row, self._list_staying_tasks(row))
        ]
        return reasons.describe_shortage(lacking) if lacking else ""

    def find_unmet_constraint(self, name: str) -> Constraint | None:
        """Return the first of the task's constraints that a machine does not meet."""
        rules = read_constraints(self.boards.parameters, self.task.name.rpartition("/")[0])
        attributes = self.frame.machines[name].attributes
        return next((rule for rule in rules if not is_met(rule, attributes)), None)

    def has_room_beside(self, name: str, tasks: Sequence[Task]) -> bool:
        """Return whether the task would fit if a machine had only these tasks."""
        return not self._compute_shortfall(self.boards.row(self.frame, name), tasks)

    def needs_forbidden_victims(self, name: str) -> bool:
        """Return whether only `preemption=False` keeps the task off a machine."""
        if self.boards.parameters.preemption or not reasons.lacking_resources(self.reason(name)):
            return False
        protected = [
            task
            for task in self.boards.row(self.frame, name).tasks
            if not may_preempt(self.priority, self.boards.job(task.name).priority)
        ]
        return self.has_room_beside(name, protected)

    def suits_when_empty(self, name: str) -> bool:
        """Return whether a machine could run the task if it were up and had no other task."""
        return self.has_room_beside(name, ()) and self.find_unmet_constraint(name) is None

    def list_obstacles(self, name: str) -> list[Task]:
        """Return the tasks that hold what a machine lacks, and that this task cannot preempt."""
        row = self.boards.row(self.frame, name)
        staying = self._list_staying_tasks(row)
        lacking = self._compute_shortfall(row, staying)
        return [task for task in staying if any(task.request[resource] for resource in lacking)]

    def measure_room(self, name: str) -> Amounts:
        """Return what a machine has left beside the tasks that this task cannot preempt."""
        row = self.boards.row(self.frame, name)
        held = [self._held_by(task) for task in self._list_staying_tasks(row)]
        return tuple(
            max(capacity - sum(amounts[resource] for amounts in held), 0)
            for resource, capacity in enumerate(row.capacity)
        )

    def _build_feasible_verdict(self, row: Row, victims: Sequence[str] | None) -> Verdict:
        if victims is None:
            return Verdict(
                "check", (Words("feasible by the scheduler's data", "按调度器的数据可行"),)
            )
        if not victims and self.needs_reclaimed(row):
            reclaimed = Words("feasible in reclaimed resources", "可行，使用回收的资源")
            return Verdict("check", (reclaimed,), FEASIBLE)
        if not victims:
            used_amounts = tuple(
                (resource, sum(self._held_by(task)[resource] for task in row.tasks))
                for resource, request in enumerate(self.task.request)
                if request
            )
            return Verdict(
                "check", (Words("feasible, it has room", "可行，资源足够"),), FEASIBLE, used_amounts
            )
        bands = {band_of(self.boards.job(name).priority).name for name in victims}
        band = Words("", "")
        if len(bands) == 1:
            _, band, _ = BAND_STYLES[bands.pop()]
        tasks = plural(len(victims), f"{band.en} task".lstrip())
        full_text = Words(
            f"feasible, by preempting {tasks}", f"可行，需抢占 {len(victims)} 个{band.zh}任务"
        )
        brief = Words(
            f"feasible, {plural(len(victims), 'victim')}", f"可行，抢占 {len(victims)} 个"
        )
        return Verdict("check", (full_text,), brief)

    def _build_rejection(self, row: Row, reason: str) -> Verdict:
        if unmet := values_of(reasons.UNMET, reason):
            rule = unmet["constraint"]
            full_text = Words(f"constraint not met: {rule}", f"不满足约束：{rule}")
            return Verdict("cross", (full_text,), Words(f"not {rule}", f"不满足 {rule}"))
        if reason == reasons.DOWN and self.frame.more.borglets[row.name].works:
            return Verdict("cross", (RECORDED_DOWN,))  # it is only cut off, or is back
        lacking = reasons.lacking_resources(reason)
        if not lacking:
            return Verdict("cross", (reason_words(reason),))
        staying = self._list_staying_tasks(row)
        shortfall = self._compute_shortfall(row, staying)
        occupied_amounts = {
            resource: sum(self._held_by(task)[resource] for task in staying)
            for resource in shortfall
            if self.boards.resources[resource] in lacking
        }
        if len(occupied_amounts) < len(lacking):
            # The frame has enough of a resource that the scheduler found lacking.
            brief = reason_words(reason)
            full_text = say("{lack} in the scheduler's copy", "调度器的缓存中 {lack}", lack=brief)
            return Verdict("cross", (full_text,), brief)
        verdict = shortage(self.boards.resources, self.task.request, row.capacity, occupied_amounts)
        return self._add_preemption_rule(verdict, row, staying)

    def _add_preemption_rule(self, verdict: Verdict, row: Row, staying: Sequence[Task]) -> Verdict:
        """Add to a shortage why preemption does not help."""
        *others, last = verdict.reasons
        if len(staying) < len(row.tasks):
            last = Words(f"{last.en} even with preemption", f"即使抢占也不够：{last.zh}")
            return verdict._replace(reasons=(*others, last))
        lowest = min((self.boards.job(task.name).priority for task in staying), default=0)
        bands = {band_of(self.priority), band_of(lowest)}
        could_help = self.boards.parameters.preemption and self.has_room_beside(row.name, ())
        if bands == {PRODUCTION} and not others and could_help:
            rule = Words(
                f"production band: {self.priority} can't preempt {lowest}",
                f"同属生产优先级段，{self.priority} 不能抢占 {lowest}",
            )
            return verdict._replace(reasons=(last, rule), brief=last)
        return verdict

    def _held_by(self, running_task: Task) -> Amounts:
        """Return what a running task holds from the examined task's point of view."""
        if self.counts_reservations:
            return self.boards.reservation(self.frame, running_task.name)
        return running_task.request

    def _may_preempt(self, running_task: Task) -> bool:
        is_allowed = may_preempt(self.priority, self.boards.job(running_task.name).priority)
        return is_allowed and self.boards.parameters.preemption

    def _list_staying_tasks(self, row: Row) -> list[Task]:
        return [running_task for running_task in row.tasks if not self._may_preempt(running_task)]

    def _compute_shortfall(self, row: Row, tasks: Sequence[Task]) -> dict[int, int]:
        """Return how much of each resource is missing beside these tasks."""
        lacks = {
            resource: request
            + sum(self._held_by(task)[resource] for task in tasks)
            - row.capacity[resource]
            for resource, request in enumerate(self.task.request)
            if request
        }
        return {resource: lack for resource, lack in lacks.items() if lack > 0}

    def _estimate_eviction_cost(self, victims: Sequence[str]) -> float:
        """Return the cost of victims in a run that does not record it. Each counts as 1 plus a
        thousandth of its priority, as in `weights.eviction_cost`.
        """
        thousandths = sum(1_000 + self.boards.job(name).priority for name in victims)
        return float(Weights().eviction * thousandths / 1_000)


def format_signed_score(score: float) -> str:
    """Return a score with its sign. Large scores lose their decimals.

    >>> format_signed_score(1.1), format_signed_score(-10.004), format_signed_score(-9999.2)
    ('+1.10', '−10.00', '−9999')
    """
    digits = 2 if abs(score) < 100 else 0
    rounded = round(score, digits) + 0.0  # the addition turns -0.0 into 0.0
    return f"{rounded:+.{digits}f}".replace("-", "−")
