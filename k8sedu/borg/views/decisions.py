"""One decision of Borg's scheduler, stage by stage: queue, feasibility, scoring, preemption.

The stages share one instant, that of the step which records the outcome.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence

from k8sedu.borg.cluster_state.bands import band_of, is_prod
from k8sedu.borg.frames import CellFrame, frame_of
from k8sedu.borg.views.attributes import read_constraints
from k8sedu.borg.views.cell_board import BAND_LOOKS, PLACING, PREEMPTING, CellBoards
from k8sedu.borg.views.verdicts import Examination, signed
from k8sedu.language import Words, both, inflected, plural, say, separated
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
    Moment,
    Row,
    with_state,
)
from k8sedu.workload.views.reasons import reason_words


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
        self.chosen, self.verdicts = self._verdicts(before)
        """The chosen machine (or ""), and machine → (why it is not feasible, its score)."""
        self.feasible = [name for name, (reason, _) in self.verdicts.items() if not reason]
        self._victims: dict[str, list[str] | None] = {self.chosen: self.victims}
        first = [*first, self.chosen, *runs.telling(self.verdicts)]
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
        yield self._moment("scan", self.start, *self._scanned())
        rows = tuple(map(self._checked, self.start.rows))
        if is_slow:
            yield from self._reveal_verdicts(rows)
        hidden = runs.judged(self.start.hidden, self.verdicts, (row.name for row in rows))
        board = self.start._replace(rows=rows, hidden=hidden, stage=FILTER)
        if not self.chosen:
            yield self._waiting(board)
            return
        yield self._moment("feasibility", board, *self._counted())
        board = board._replace(rows=tuple(map(self._scored, rows)), stage=SCORE, chosen=self.chosen)
        yield self._moment("scoring", board, *self._ranked())
        for done, step in enumerate(self.steps, start=1):
            yield self._outcome(board, step, self.victims[:done])

    def _reveal_verdicts(self, checked_rows: Sequence[Row]) -> Iterator[Moment]:
        """Yield one moment per verdict, except for the last, which appears with the next moment."""
        for count, row in enumerate(checked_rows[:-1], start=1):
            rows = (*checked_rows[:count], *self.start.rows[count:])
            board = self.start._replace(
                rows=rows, stage=FILTER, first=(row.name, *self.start.first)
            )
            yield self._moment("check", board, *self._said(row))

    def _verdicts(self, before: CellFrame) -> tuple[str, runs.Verdicts]:
        last = self.steps[-1]
        recorded = frame_of(last).verdicts
        if last.kind in {"place", "refuse"} and recorded and recorded.task == self.task:
            return recorded.chosen, recorded.machines
        return "", {name: (self.examination.reason(name), None) for name in before.machines}

    def _moment(self, kind: str, board: Board, title: Words, caption: Words) -> Moment:
        step = self.steps[-1]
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

    def _victims_on(self, name: str) -> list[str] | None:
        reason, score = self.verdicts[name]
        if name not in self._victims and not reason:
            row = self.boards.row(self.examination.frame, name)
            self._victims[name] = self.examination.victims(row, score)
        return self._victims.get(name)

    def _checked(self, row: Row) -> Row:
        reason, _ = self.verdicts[row.name]
        return self.examination.checked(row, reason, self._victims_on(row.name))

    def _scored(self, row: Row) -> Row:
        _, total = self.verdicts[row.name]
        if total is None:
            return row
        return row._replace(
            score=self.examination.score(total, self._victims_on(row.name), row.name)
        )

    def _outcome(self, board: Board, step: Step, gone: Sequence[str]) -> Moment:
        """Return the moment in which a victim leaves, or the task lands."""
        frame = frame_of(step)
        landing = self.boards.row(frame, self.chosen)
        others = [task for task in landing.tasks if task.name != self.task]
        mine = [self.boards.task(self.task, "acting")] if step.kind == "place" else []
        tasks = (*with_state(others, self.victims, "victim"), *mine)
        board = board._replace(
            stage=OUTCOME,
            queue=self.boards.queue(frame.queue, acting=[self.task], victims=gone),
            landing=landing._replace(tasks=tasks),
            outcome=_returned(gone),
            is_harmful=bool(gone),
        )
        if not gone:
            board = board._replace(rows=tuple(map(self._mark_taken, board.rows)))
        said = self._placed() if step.kind == "place" else self._preempted(gone[-1])
        return self._moment(step.kind, board, *said)

    def _mark_taken(self, row: Row) -> Row:
        """Return a row that no longer claims the room which the task has taken."""
        if row.name != self.chosen or row.verdict is None:
            return row
        taken = Words("feasible, and the task has taken the room", "可行，资源已被该任务占用")
        return row._replace(verdict=row.verdict._replace(reasons=(taken,)))

    def _waiting(self, board: Board) -> Moment:
        note = Words(f"{self.name} stays in the queue", f"{self.name} 留在队列中")
        kind = "refuse" if self.steps[-1].kind == "refuse" else "follow"
        if self.feasible:
            title = Words(f"{self.name} is still pending", f"{self.name} 仍在等待")
            caption = Words(
                f"It fits on {plural(len(self.feasible), 'machine')}, but has not been placed.",
                f"有 {len(self.feasible)} 台机器放得下它，但它还没有被放置。",
            )
            return self._moment(kind, board._replace(outcome=note), title, caption)
        why = self._list_reasons(3)
        title = Words(
            f"{self.name} stays pending: no machine is feasible",
            f"{self.name} 继续等待：没有可行的机器",
        )
        caption = Words(f"Reasons: {why.en}.", f"原因：{why.zh}。")
        board = board._replace(outcome=note, unscored=Words("nothing to score", "无需打分"))
        return self._moment(kind, board, title, caption)

    # -- titles and captions -----------------------------------------------------------------------

    def explain_waiting(self, letters: int) -> Words:
        """Name the task, with as many of its reasons as fit into a number of letters."""
        if self.feasible:
            return Words(
                f"The scheduler has not placed {self.name} yet.", f"调度器还没有放置 {self.name}。"
            )
        for count in (3, 2, 1):
            why = self._list_reasons(count)
            sentence = Words(f"{self.name} waits: {why.en}.", f"{self.name} 在等待：{why.zh}。")
            if len(sentence.en) <= letters:
                break
        return sentence

    def _list_reasons(self, most: int) -> Words:
        counts = Counter(_cause(reason) for reason, _ in self.verdicts.values()).most_common()
        parts = [say("{why} ({n}×)", "{n} 台机器 {why}", why=why, n=n) for why, n in counts[:most]]
        if len(counts) > most:
            parts.append(Words("and others", "等"))
        return separated(parts)

    def _band(self, task: str) -> Words:
        band = band_of(self.boards.job(task).priority)
        name, _, _ = BAND_LOOKS[band.name]
        return name

    def _score_of(self, machine: str) -> float:
        _, score = self.verdicts[machine]
        return score or 0.0

    def _scanned(self) -> tuple[Words, Words]:
        priority = self.examination.priority
        band = self._band(self.task)
        needs = both(self.start.needs)
        title = Words(f"{self.name} waits for a machine", f"{self.name} 在等待机器")
        return title, Words(
            f"Its priority is {priority} ({band.en}), and it {needs.en}.",
            f"它的优先级是 {priority}（{band.zh}），{needs.zh}。",
        )

    def _said(self, row: Row) -> tuple[Words, Words]:
        assert row.verdict is not None
        name = row.name
        why = separated(row.verdict.reasons, Words("; ", "；"))
        caption = Words(f"Verdict on {name}: {why.en}.", f"对 {name} 的结论：{why.zh}。")
        if row.name in self.feasible:
            return Words(f"{name} can run {self.name}", f"{name} 可以运行 {self.name}"), caption
        return Words(f"{name} cannot run {self.name}", f"{name} 无法运行 {self.name}"), caption

    def _counted(self) -> tuple[Words, Words]:
        count = len(self.feasible)
        machines = len(self.verdicts)
        verb = inflected(count, "is", "are")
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
            "A feasible machine meets the constraints and has room, counting what may be preempted.",
            "可行的机器满足约束且资源足够；可被抢占的任务所占的资源也算在内。",
        )

    def _ranked(self) -> tuple[Words, Words]:
        scores = {name: self._score_of(name) for name in self.feasible}
        mine = scores.pop(self.chosen, 0.0)
        name = self.chosen
        title = Words(
            f"{name} wins with a score of {signed(mine)}", f"{name} 以 {signed(mine)} 分胜出"
        )
        if not scores:
            return title, Words("No other machine is feasible.", "没有其他可行的机器。")
        second = max(scores, key=scores.__getitem__)
        return title, self._compared(mine, second, scores[second])

    def _compared(self, mine: float, second: str, score: float) -> Words:
        theirs = len(self._victims_on(second) or ())
        if score > mine:
            return Words(
                f"{second} would score higher, but the scheduler examines only a sample of machines.",
                f"{second} 的得分本来更高，但调度器只抽查一部分机器。",
            )
        if score == mine:
            return Words(
                f"{second} has the same score, so either will do.",
                f"{second} 得分相同，任选其一即可。",
            )
        cost = len(self.victims)
        if theirs > cost:
            return Words(
                f"It costs {plural(cost, 'victim')}; the runner-up, {second}, would cost {theirs}.",
                f"它需要 {cost} 个牺牲者，而第二名 {second} 需要 {theirs} 个。",
            )
        if self._has_prod_victim(second) and not self._has_prod_victim(self.chosen):
            return Words(
                f"The runner-up, {second}, would lose a prod task, which costs more.",
                f"第二名 {second} 需要抢占生产任务，代价更高。",
            )
        return self._explain_spreading() or Words(
            f"Only feasible machines are scored; the runner-up, {second}, has {signed(score)}.",
            f"只有可行的机器参与打分；第二名 {second} 得 {signed(score)} 分。",
        )

    def _has_prod_victim(self, machine: str) -> bool:
        victims = self._victims_on(machine) or ()
        return any(is_prod(self.boards.job(victim).priority) for victim in victims)

    def _explain_spreading(self) -> Words | None:
        """Name the machine that would have won without spreading, if that is another one."""
        spread = self.examination.spread
        unspread = {
            name: round(self._score_of(name) + spread(name), 3)
            for name in (self.chosen, *self.feasible)
        }
        rival = max(unspread, key=unspread.__getitem__)
        if spread(rival) <= spread(self.chosen):
            return None
        return Words(
            f"Borg spreads a job: more of its tasks would fail together with {rival}.",
            f"Borg 会分散作业：放在 {rival} 上，会有更多任务同时失效。",
        )

    def _preempted(self, victim: str) -> tuple[Words, Words]:
        machine = self.chosen
        theirs = self.boards.job(victim).priority
        mine = self.examination.priority
        title = Words(f"{victim} is preempted on {machine}", f"{victim} 在 {machine} 上被抢占")
        return title, Words(
            f"It has priority {theirs} and {self.name} has {mine}, so it goes back to the queue.",
            f"它的优先级是 {theirs}，低于 {self.name} 的 {mine}，所以回到队列。",
        )

    def _placed(self) -> tuple[Words, Words]:
        machine = self.chosen
        count = len(self.victims)
        title = Words(f"{self.name} gets machine {machine}", f"{self.name} 被放到机器 {machine} 上")
        before = self.boards.row(self.examination.frame, machine)
        if not count and self.examination.needs_reclaimed(before):
            return title, Words(
                "It runs in reclaimed resources: the other tasks reserve less than their limits.",
                "它使用回收的资源：其他任务的预留量低于上限。",
            )
        if not count:
            return title, self._explain_spreading() or Words(
                f"{machine} is feasible and has room, so no task is preempted.",
                f"{machine} 可行且资源足够，无需抢占任何任务。",
            )
        who = self.victims[0] if count == 1 else f"{count} tasks"
        title = Words(
            f"{title.en}, and {who} {inflected(count, 'makes', 'make')} room",
            f"{title.zh}，{count} 个任务为它让位",
        )
        if any(not self._victims_on(name) for name in self.feasible):
            return title, Words(
                f"{machine} was chosen although preemption lowers its score.",
                f"尽管抢占会降低得分，{machine} 仍被选中。",
            )
        mine = self._band(self.task)
        theirs = self._band(self.victims[-1])
        rule = Words(f"{mine.en} may preempt {theirs.en}", f"{mine.zh}任务可以抢占{theirs.zh}任务")
        if mine == theirs:
            rule = Words("a higher priority may preempt a lower one", "高优先级可以抢占低优先级")
        return title, Words(
            f"No feasible machine had enough free room, and {rule.en}.",
            f"可行的机器都没有足够的空闲资源，而{rule.zh}。",
        )


def _cause(reason: str) -> Words:
    """Return a reason as part of a sentence about several machines."""
    if values_of(UNMET, reason):
        return Words("constraint not met", "不满足约束")
    return reason_words(reason)


def _returned(victims: Sequence[str]) -> Words:
    """Return the note beside the last stage."""
    if not victims:
        return Words("no preemption needed", "无需抢占")
    if len(victims) > 1:
        count = len(victims)
        return Words(f"{count} victims go back to the queue", f"{count} 个牺牲者回到队列")
    name = victims[0]
    return Words(f"{name} goes back to the queue", f"牺牲者 {name} 回到队列")
