"""One decision of Borg's scheduler, stage by stage: queue, feasibility, scoring, preemption.

The stages share one instant, that of the step which records the outcome.
"""

from collections import Counter
from collections.abc import Iterator, Sequence

from k8sedu.borg.cluster_state.bands import band_of, is_prod
from k8sedu.borg.frames import CellFrame, frame_of, has_copy
from k8sedu.borg.views.attributes import read_constraints
from k8sedu.borg.views.causes import Cause, find_overlooked_machine
from k8sedu.borg.views.cell_board import BAND_STYLES, PLACING, PREEMPTING, CellBoards
from k8sedu.borg.views.machine_captions import explain_lost_start
from k8sedu.borg.views.outages import find_outage
from k8sedu.borg.views.verdicts import Examination, format_signed_score
from k8sedu.borg.views.words import count_machines_with, describe_rejection
from k8sedu.language import Words, as_bilingual, inflect, join_with_commas, plural, say, sentences
from k8sedu.stage.layout.sentence_room import choose_slide_caption
from k8sedu.text.templates import values_of
from k8sedu.trace import Step
from k8sedu.workload.reasons import UNMET
from k8sedu.workload.views.decision import runs
from k8sedu.workload.views.decision.board import (
    FILTER,
    OUTCOME,
    QUEUE,
    SCORE,
    Board,
    KeyEntry,
    Moment,
    Row,
    replace_task_states,
)

MAX_REASONS = 3
LIMIT_KEY = KeyEntry(Words("box: limit", "方块：上限"), "paper")
RESERVATION_KEY = KeyEntry(Words("box: reservation", "方块：预留量"), "paper")
NO_VICTIMS = Words(
    "With preemption off, a task waits if its best-scored machine needs victims.",
    "抢占关闭时，如果得分最高的机器需要抢占，任务就只能等待。",
)
SPEED_UPS = {
    Cause.SAMPLE: Words(
        "{x} would score higher, but the scheduler examines only a sample of machines.",
        "{x} 的得分本来更高，但调度器只抽查一部分机器。",
    ),
    Cause.OLD_SCORE: Words(
        "{x} would score higher now, but the scheduler has cached an older score for it.",
        "{x} 现在的得分本来更高，但调度器缓存的是它以前的得分。",
    ),
}
"""Why the machine `x` has lost despite the highest score."""


class Decision:
    """The moments of one decision.

    Args:
        boards: the boards of the run.
        before: the frame on which the task is examined.
        task: the task.
        steps: the preemptions, if there are any, and then the placement or the refusal. Any other
            step stands for a task that the reader follows: its verdicts come from the frame.
        first: machines that are sure to get a row.
    """

    def __init__(
        self,
        boards: CellBoards,
        before: CellFrame,
        task: str,
        steps: Sequence[Step],
        first: Sequence[str] = (),
    ) -> None:
        self.boards = boards
        self.task = task
        self.name = task
        self.steps = steps
        self.examination = Examination(boards, before, task)
        self.victims = [step.detail.task for step in steps[:-1]]
        self.chosen, self.verdicts = self._read_verdicts(before)
        """The chosen machine (or ""), and machine → (why it is not feasible, its score)."""
        self.feasible = [name for name, (reason, _) in self.verdicts.items() if not reason]
        self._victims_by_machine: dict[str, list[str] | None] = {self.chosen: self.victims}
        first = [*first, self.chosen, *runs.rank_by_relevance(self.verdicts)]
        rules = read_constraints(boards.parameters, task.rpartition("/")[0])
        tested_keys = tuple(rule.key for rule in rules)
        idle_board = boards.board(before, steps[0].time_us, first)
        self.start = idle_board._replace(
            terms=PREEMPTING if self.victims else PLACING,
            queue=boards.queue(before.queue, acting=[task]),
            task=boards.task(task),
            needs=boards.needs(task),
            stage=QUEUE,
            tested=tested_keys,
        )
        """The board of the first stage."""

    def moments(self, *, is_slow: bool = False) -> Iterator[Moment]:
        """Yield the moments. If `is_slow`, the verdicts appear row by row."""
        yield self._make_moment("scan", self.start, *self._describe_scan())
        rows = tuple(map(self._add_verdict, self.start.rows))
        if is_slow:
            yield from self._reveal_verdicts(rows)
        hidden = runs.count_hidden_verdicts(
            self.start.hidden, self.verdicts, (row.name for row in rows)
        )
        board = self.start._replace(rows=rows, hidden=hidden, stage=FILTER)
        if not self.chosen:
            yield self._make_waiting_moment(board)
            return
        yield self._make_moment("feasibility", board, *self._describe_feasibility())
        board = board._replace(
            rows=tuple(map(self._add_score, rows)), stage=SCORE, chosen=self.chosen
        )
        yield self._make_moment("scoring", board, *self._describe_scoring())
        # Each step but the last evicts one more victim; the last one places the task.
        for victim_count, step in enumerate(self.steps, start=1):
            yield self._make_outcome_moment(board, step, self.victims[:victim_count])

    def _reveal_verdicts(self, checked_rows: Sequence[Row]) -> Iterator[Moment]:
        """Yield one moment per verdict, except for the last, which appears with the next moment."""
        for count, row in enumerate(checked_rows[:-1], start=1):
            rows = (*checked_rows[:count], *self.start.rows[count:])
            board = self.start._replace(
                rows=rows, stage=FILTER, first=(row.name, *self.start.first)
            )
            yield self._make_moment("check", board, *self._describe_verdict(row))

    def _read_verdicts(self, before: CellFrame) -> tuple[str, runs.Verdicts]:
        """Return the chosen machine and the verdicts that the last step records. If it has none for
        this task, compute verdicts without scores from the frame; no machine is chosen then.
        """
        last = self.steps[-1]
        verdicts = frame_of(last).verdicts
        if last.kind in {"place", "refuse"} and verdicts and verdicts.task == self.task:
            return verdicts.chosen, verdicts.machines
        return "", {name: (self.examination.reason(name), None) for name in before.machines}

    def _make_moment(self, kind: str, board: Board, title: Words, caption: Words) -> Moment:
        step = self.steps[-1]
        if self.boards.parameters.reclamation:
            board = self._show_what_counts(board)
        return Moment(
            step.time_us,
            kind,
            actor=self.task,
            board=board,
            title=title,
            caption=caption,
            step=step.index,
        )

    # -- the rows ----------------------------------------------------------------------------------

    def _show_what_counts(self, board: Board) -> Board:
        """With reclamation, a prod task is examined against limits, and any other against
        reservations.
        """
        if not self.examination.counts_reservations:
            return board._replace(key=(*board.key, (LIMIT_KEY,)))
        resize = self.examination.resize_tasks
        return board._replace(
            rows=tuple(map(resize, board.rows)),
            landing=board.landing and resize(board.landing),
            key=(*board.key, (RESERVATION_KEY,)),
        )

    def _victims_on(self, name: str) -> list[str] | None:
        """Return the tasks that would be preempted on a machine; None if the machine is not
        feasible, or if the victims are unknown.
        """
        reason, score = self.verdicts[name]
        if name not in self._victims_by_machine and not reason:
            row = self.boards.row(self.examination.frame, name)
            self._victims_by_machine[name] = self.examination.victims(row, score)
        return self._victims_by_machine.get(name)

    def _add_verdict(self, row: Row) -> Row:
        reason, _ = self.verdicts[row.name]
        return self.examination.add_verdict(row, reason, self._victims_on(row.name))

    def _add_score(self, row: Row) -> Row:
        _, total = self.verdicts[row.name]
        if total is None:
            return row
        return row._replace(
            score=self.examination.score(total, self._victims_on(row.name), row.name)
        )

    def _make_outcome_moment(self, board: Board, step: Step, evicted: Sequence[str]) -> Moment:
        """Return the moment in which a victim leaves, or the task lands."""
        frame = frame_of(step)
        landing = self.boards.row(frame, self.chosen)
        other_tasks = [task for task in landing.tasks if task.name != self.task]
        new_tasks = [self.boards.task(self.task, "acting")] if step.kind == "place" else []
        tasks = (*replace_task_states(other_tasks, self.victims, "victim"), *new_tasks)
        board = board._replace(
            stage=OUTCOME,
            queue=self.boards.queue(frame.queue, acting=[self.task], victims=evicted),
            landing=landing._replace(tasks=tasks),
            outcome=_describe_victims(evicted),
            is_harmful=bool(evicted),
        )
        if not evicted:
            board = board._replace(rows=tuple(map(self._mark_taken, board.rows)))
        title_and_caption = (
            self._describe_placement()
            if step.kind == "place"
            else self._describe_preemption(evicted[-1])
        )
        return self._make_moment(step.kind, board, *title_and_caption)

    def _mark_taken(self, row: Row) -> Row:
        """Return a row that no longer claims the room which the task has taken."""
        if row.name != self.chosen or row.verdict is None:
            return row
        reason = Words("feasible, and the task has taken the room", "可行，资源已被该任务占用")
        return row._replace(verdict=row.verdict._replace(reasons=(reason,)))

    def _make_waiting_moment(self, board: Board) -> Moment:
        note = Words(f"{self.name} stays in the queue", f"{self.name} 留在队列中")
        kind = "refuse" if self.steps[-1].kind == "refuse" else "follow"
        if self.feasible:
            title = Words(f"{self.name} is still pending", f"{self.name} 仍在等待")
            count = len(self.feasible)
            fit = Words(f"It fits on {plural(count, 'machine')}.", f"有 {count} 台机器放得下它。")
            caption = sentences(fit, self.explain_delay())
            return self._make_moment(kind, board._replace(outcome=note), title, caption)
        reasons = self._list_reasons(MAX_REASONS)
        title = Words(
            f"{self.name} stays pending: no machine is feasible",
            f"{self.name} 继续等待：没有可行的机器",
        )
        caption = Words(f"Reasons: {reasons.en}.", f"原因：{reasons.zh}。")
        board = board._replace(outcome=note, unscored=Words("nothing to score", "无需打分"))
        return self._make_moment(kind, board, title, caption)

    # -- titles and captions -----------------------------------------------------------------------

    def explain_waiting(self) -> Words:
        """Name the task, with as many of its reasons as fit on one line of a slide."""
        if self.feasible:
            lead = Words(f"{self.name} fits, but waits.", f"{self.name} 放得下，但仍在等待。")
            return choose_slide_caption(sentences(lead, self.explain_delay()), lead)
        wordings = (
            say("{x} waits: {why}.", "{x} 在等待：{why}。", x=self.name, why=self._list_reasons(n))
            for n in range(MAX_REASONS, 0, -1)
        )
        return choose_slide_caption(*wordings)

    def explain_delay(self) -> Words:
        """Return why the task waits although a machine is feasible."""
        frame = self.examination.frame
        if self.steps[-1].kind == "refuse" and not self.boards.parameters.preemption:
            return Words(
                "But the best-scored machine needs a preemption, which is off.",
                "但得分最高的机器需要抢占，而抢占已关闭。",
            )
        if outage := find_outage(frame):
            return outage.value
        if blocker := self.find_blocker():
            return say("But {x} blocks the queue.", "但 {x} 阻塞了队列。", x=blocker)
        if has_copy(frame.more.scheduler) and frame.more.scheduler.behind:
            return Words("The scheduler's copy is out of date.", "调度器的缓存已经过时。")
        if any(map(self.examination.needs_forbidden_victims, self.verdicts)):
            return NO_VICTIMS
        return Words("The scheduler has not placed it yet.", "调度器还没有放置它。")

    def find_blocker(self) -> str | None:
        """Return the task that fits nowhere and holds up this one in a blocking queue, if any."""
        frame = self.examination.frame
        if self.boards.parameters.order != "blocking":
            return None
        # Each priority has a line of its own.
        priority = self.examination.priority
        head = next(task for task in frame.queue if self.boards.job(task).priority == priority)
        examination = Examination(self.boards, frame, head)
        is_stuck = all(map(examination.reason, frame.machines))
        return head if is_stuck and head != self.task else None

    def _list_reasons(self, max_reasons: int) -> Words:
        counts = Counter(
            _generalize_reason(reason) for reason, _ in self.verdicts.values()
        ).most_common()
        parts = [count_machines_with(cause, count) for cause, count in counts[:max_reasons]]
        if len(counts) > max_reasons:
            parts.append(Words("and others", "等"))
        return join_with_commas(parts)

    def _name_band(self, task: str) -> Words:
        band = band_of(self.boards.job(task).priority)
        name, _, _ = BAND_STYLES[band.name]
        return name

    def _score_of(self, machine: str) -> float:
        _, score = self.verdicts[machine]
        return score or 0.0

    def _describe_scan(self) -> tuple[Words, Words]:
        priority = self.examination.priority
        band = self._name_band(self.task)
        needs = as_bilingual(self.start.needs)
        title = Words(f"{self.name} waits for a machine", f"{self.name} 在等待机器")
        return title, Words(
            f"Its priority is {priority} ({band.en}), and it {needs.en}.",
            f"它的优先级是 {priority}（{band.zh}），{needs.zh}。",
        )

    def _describe_verdict(self, row: Row) -> tuple[Words, Words]:
        assert row.verdict is not None
        name = row.name
        reasons = join_with_commas(row.verdict.reasons, Words("; ", "；"))
        caption = Words(f"Verdict on {name}: {reasons.en}.", f"对 {name} 的结论：{reasons.zh}。")
        if row.name in self.feasible:
            return Words(f"{name} can run {self.name}", f"{name} 可以运行 {self.name}"), caption
        return Words(f"{name} cannot run {self.name}", f"{name} 无法运行 {self.name}"), caption

    def _describe_feasibility(self) -> tuple[Words, Words]:
        count = len(self.feasible)
        machines = len(self.verdicts)
        verb = inflect(count, "is", "are")
        title = Words(
            f"{count} of {plural(machines, 'machine')} {verb} feasible for {self.name}",
            f"{machines} 台机器中有 {count} 台对 {self.name} 可行",
        )
        if not self.boards.parameters.preemption:
            return title, Words(
                "A feasible machine meets the constraints and has room; preemption is off.",
                "可行的机器满足约束且资源足够；抢占已关闭。",
            )
        return title, Words(
            "A feasible machine meets the constraints and has room, counting what may be"
            " preempted.",
            "可行的机器满足约束且资源足够；可被抢占的任务所占的资源也算在内。",
        )

    def _describe_scoring(self) -> tuple[Words, Words]:
        scores = {name: self._score_of(name) for name in self.feasible}
        best = scores.pop(self.chosen, 0.0)
        name = self.chosen
        title = Words(
            f"{name} wins with a score of {format_signed_score(best)}",
            f"{name} 以 {format_signed_score(best)} 分胜出",
        )
        if not scores:
            return title, Words("No other machine is feasible.", "没有其他可行的机器。")
        if speed_up := self._explain_speed_up():
            return title, speed_up
        runner_up = max(scores, key=scores.__getitem__)
        return title, self._compare_with_runner_up(best, runner_up, scores[runner_up])

    def _explain_speed_up(self) -> Words | None:
        """Name the machine with the highest score, if the scheduler has overlooked it."""
        overlooked = find_overlooked_machine(self.boards.parameters, self.steps[-1])
        if overlooked is None:
            return None
        machine, cause = overlooked
        return say(*SPEED_UPS[cause], x=machine)

    def _compare_with_runner_up(self, winning_score: float, rival: str, score: float) -> Words:
        rival_cost = len(self._victims_on(rival) or ())
        if score == winning_score:
            return Words(
                f"{rival} has the same score, so either will do.",
                f"{rival} 得分相同，任选其一即可。",
            )
        cost = len(self.victims)
        if rival_cost > cost:
            return Words(
                f"It costs {plural(cost, 'victim')}; the runner-up, {rival}, would cost"
                f" {rival_cost}.",
                f"它需要 {cost} 个牺牲者，而第二名 {rival} 需要 {rival_cost} 个。",
            )
        has_dearer_victim = self._has_prod_victim(rival) and not self._has_prod_victim(self.chosen)
        # Without `protect_prod`, several other victims cost more than one prod task.
        if has_dearer_victim and (rival_cost == cost or self.boards.parameters.get("protect_prod")):
            return Words(
                f"The runner-up, {rival}, would lose a prod task, which costs more.",
                f"第二名 {rival} 需要抢占生产任务，代价更高。",
            )
        return self._explain_spreading() or Words(
            f"Only feasible machines are scored; the runner-up, {rival}, has {format_signed_score(score)}.",
            f"只有可行的机器参与打分；第二名 {rival} 得 {format_signed_score(score)} 分。",
        )

    def _has_prod_victim(self, machine: str) -> bool:
        victims = self._victims_on(machine) or ()
        return any(is_prod(self.boards.job(victim).priority) for victim in victims)

    def _explain_spreading(self) -> Words | None:
        """Name the machine that would have won without spreading, if that is another one."""
        spread = self.examination.spread
        # Add the penalty back. The chosen machine comes first, so that it wins a tie.
        raw_scores = {
            name: round(self._score_of(name) + spread(name), 3)
            for name in (self.chosen, *self.feasible)
        }
        rival = max(raw_scores, key=raw_scores.__getitem__)
        if spread(rival) <= spread(self.chosen):
            return None
        return Words(
            f"Borg spreads a job: more of its tasks would fail together with {rival}.",
            f"Borg 会分散作业：放在 {rival} 上，会有更多任务同时失效。",
        )

    def _describe_preemption(self, victim: str) -> tuple[Words, Words]:
        machine = self.chosen
        victim_priority = self.boards.job(victim).priority
        priority = self.examination.priority
        title = Words(f"{victim} is preempted on {machine}", f"{victim} 在 {machine} 上被抢占")
        return title, Words(
            f"It has priority {victim_priority} and {self.name} has {priority}, so it goes back to"
            " the queue.",
            f"它的优先级是 {victim_priority}，低于 {self.name} 的 {priority}，所以回到队列。",
        )

    def _describe_placement(self) -> tuple[Words, Words]:
        machine = self.chosen
        count = len(self.victims)
        title = Words(f"{self.name} gets machine {machine}", f"{self.name} 被放到机器 {machine} 上")
        row_before = self.boards.row(self.examination.frame, machine)
        if lost_start := explain_lost_start(self.steps[-1]):
            return title, lost_start
        if not count and self.examination.needs_reclaimed(row_before):
            return title, Words(
                "It runs in reclaimed resources: the other tasks reserve less than their limits.",
                "它使用回收的资源：其他任务的预留量低于上限。",
            )
        if not count:
            reason = self._explain_speed_up() or self._explain_spreading()
            return title, reason or Words(
                f"{machine} is feasible and has room, so no task is preempted.",
                f"{machine} 可行且资源足够，无需抢占任何任务。",
            )
        evicted = self.victims[0] if count == 1 else f"{count} tasks"
        title = Words(
            f"{title.en}, and {evicted} {inflect(count, 'makes', 'make')} room",
            f"{title.zh}，{count} 个任务为它让位",
        )
        if any(not self._victims_on(name) for name in self.feasible):
            return title, self._explain_speed_up() or Words(
                f"{machine} was chosen although preemption lowers its score.",
                f"尽管抢占会降低得分，{machine} 仍被选中。",
            )
        band = self._name_band(self.task)
        victim_band = self._name_band(self.victims[-1])
        rule = Words(
            f"{band.en} may preempt {victim_band.en}", f"{band.zh}任务可以抢占{victim_band.zh}任务"
        )
        if band == victim_band:
            rule = Words("a higher priority may preempt a lower one", "高优先级可以抢占低优先级")
        return title, Words(
            f"No feasible machine had enough free room, and {rule.en}.",
            f"可行的机器都没有足够的空闲资源，而{rule.zh}。",
        )


def _generalize_reason(reason: str) -> Words:
    """Return a reason as part of a sentence about several machines."""
    if values_of(UNMET, reason):
        return Words("constraint not met", "不满足约束")
    return describe_rejection(reason)


def _describe_victims(victims: Sequence[str]) -> Words:
    """Return the note beside the last stage."""
    if not victims:
        return Words("no preemption needed", "无需抢占")
    if len(victims) > 1:
        count = len(victims)
        return Words(f"{count} victims go back to the queue", f"{count} 个牺牲者回到队列")
    name = victims[0]
    return Words(f"{name} goes back to the queue", f"牺牲者 {name} 回到队列")
