"""One scheduling cycle of a recorded run, stage by stage.

The scheduler decides when it takes the Pod from the queue, but the run records the verdicts with
the outcome. So the verdicts are shown at the earlier step, before any victim is chosen.
"""

from __future__ import annotations

from collections.abc import Container, Iterator, Sequence
from functools import cached_property, partial

from k8sedu.kube.scheduler import reasons
from k8sedu.kube.scheduler.frames import frame_of
from k8sedu.kube.scheduler.preemption.evaluator import NEVER
from k8sedu.kube.scheduler.views import node_rows as nodes
from k8sedu.kube.scheduler.views.cycle_board import add_pod_to_row
from k8sedu.kube.scheduler.views.evidence import Evidence
from k8sedu.kube.scheduler.views.plugin_colors import is_taint_message, summarize_reasons
from k8sedu.kube.scheduler.views.pod_rules import NEVER_PREEMPTS
from k8sedu.kube.scheduler.views.run_board import RunBoards, reservations
from k8sedu.kube.scheduler.views.run_preemption import explain_choice, explain_failure
from k8sedu.kube.scheduler.views.run_words import QUEUES, caption, shorten_pod_key
from k8sedu.kube.scheduler.views.winning import Scores
from k8sedu.language import Words, join_with_commas, say
from k8sedu.text.templates import values_of
from k8sedu.trace import Step
from k8sedu.workload.views.decision import runs
from k8sedu.workload.views.decision.board import (
    FILTER,
    OUTCOME,
    QUEUE,
    SCORE,
    Board,
    Demand,
    Moment,
    Row,
    Task,
    replace_task_states,
)

PARTIAL_SEARCH = Words(
    "The scheduler tries a nominated node first, and stops when enough nodes pass.",
    "调度器先尝试被提名的节点，找到足够多的可行节点就停止。",
)


class RunCycle:
    """The moments of the cycle that begins with `pop` and has its verdicts in `outcome`. If the Pod
    preempts, `nomination` is the step in between. The nodes in `first` are sure to get a row.
    `cordoned` has the nodes whose cordon the scheduler has seen.

    `begin`, the `show_…` methods and `catch_up` each advance `self.board`, so they must be called
    in the order of the steps. The board may be a sketch, so whatever concerns the Pods and verdicts
    of its nodes goes through `Board.change_contents`.
    """

    def __init__(
        self,
        boards: RunBoards,
        pop: Step,
        outcome: Step,
        nomination: Step | None,
        first: Sequence[str] = (),
        *,
        cordoned: Container[str] = (),
    ) -> None:
        self._cordoned = cordoned
        self.boards = boards
        self.pop = pop
        self.outcome = outcome
        self.key = pop.detail.pod
        recorded = frame_of(outcome).verdicts
        assert recorded is not None, "the outcome of a cycle has verdicts"
        self.task = recorded.task
        self.verdicts: runs.Verdicts = recorded.machines
        """Node → the reason against it ("" if it is feasible), and its score or None."""
        self.pod = boards.pod(self.key, self.task)
        self.name = self.pod.name
        self.node = nomination.detail.node if nomination else recorded.chosen
        self.victims = (
            [shorten_pod_key(key) for key in nomination.detail.victims] if nomination else []
        )
        first = [*first, self.node, *runs.rank_by_relevance(self.verdicts)]
        board = boards.board(frame_of(pop), pop.time_us, first, acting=[self.key])
        self.board = board.change_contents(self._count_zones)._replace(
            terms=nodes.BINDING if recorded.chosen else nodes.PREEMPTING,
            task=self.pod,
            needs=boards.needs(self.task),
            stage=QUEUE,
            demands=(self._describe_demand(),),
        )
        """The board of the latest moment."""
        self.why_chosen: Words | None = None
        """What has decided between the nodes, once they are scored."""

    @cached_property
    def _evidence(self) -> Evidence:
        return self._gather_evidence(self.pop)

    def _gather_evidence(self, step: Step) -> Evidence:
        return self.boards.gather_evidence(self.boards.infos[self.task], frame_of(step))

    def _describe_demand(self) -> Demand:
        pod, clauses = self.boards.demand(self.key, self.task)
        # The policy comes from the PriorityClass, so a run has it only in the scheduler's message.
        if NEVER in self.outcome.detail.get("message", "") and NEVER_PREEMPTS not in clauses:
            clauses += (NEVER_PREEMPTS,)
        return Demand(pod, clauses)

    def begin(self) -> Iterator[Moment]:
        """Yield the moments at the Pod's turn: queue, Filter and, if a node is left, Score."""
        title = Words(f"{self.name} needs a node", f"{self.name} 需要一个节点")
        yield self._build_moment(self.pop, "pop", title, runs.remove_bold(caption(self.pop)))
        self.board = self.board.change_contents(self._add_verdicts)._replace(stage=FILTER)
        feasible = sum(not reason for reason, _ in self.verdicts.values())
        title = nodes.format_feasible_title(feasible, len(self.verdicts), self.name)
        yield self._build_moment(self.pop, "filter", title, self._describe_filtering())
        if self.outcome.kind == "assume" and self.outcome.detail.score is not None:
            yield self._show_scores()

    def show_nomination(self, step: Step) -> Moment:
        """Return the moment in which PostFilter has chosen a node and its victims."""
        board = self.board.change_contents(self._mark_victims)
        self.board = board._replace(chosen=self.node, stage=SCORE)
        why = Words(
            "Every node has failed the filter, so PostFilter looks for Pods of lower priority.",
            "所有节点都没有通过过滤，于是 PostFilter 寻找优先级更低的 Pod。",
        )
        if choice := explain_choice(step):
            why = say(
                "No node passes the filter, so PostFilter chooses one for preemption ({x}).",
                "没有节点通过过滤，于是 PostFilter 选一个节点来抢占（{x}）。",
                x=choice,
            )
        return self._build_moment(
            step, "nominate", nodes.format_nomination_title(self.name, self.node, self.victims), why
        )

    def show_refusal(self, step: Step) -> Moment:
        """Return the moment in which the Pod goes back to the queue."""
        pod_with_message = self.pod._replace(about=step.detail.message)
        self.board = self.board._replace(task=pod_with_message)
        destination = QUEUES.get(step.detail.get("to", ""), Words("the queue", "队列"))
        if self.victims:
            note = Words("victims still hold their room", "牺牲者终止之前仍占用资源")
            self._show_pod_on_node(self.pod._replace(state="planned"), note)
            self.board = self.board._replace(is_harmful=True)
            title = Words(
                f"{self.name} waits for its victims to end", f"{self.name} 等待牺牲者终止"
            )
        else:
            note = Words("no node is chosen", "没有选中节点")
            board = self.board.change_contents(self._add_preemption_failures)
            self.board = board._replace(stage=SCORE, outcome=note)
            title = Words(
                f"{self.name} stays Pending: no node passes the filter",
                f"{self.name} 保持 Pending：没有节点通过过滤",
            )
        why = Words(
            f"It is not bound in this cycle, and joins {destination.en}.",
            f"它在本轮没有被绑定，进入{destination.zh}。",
        )
        self.catch_up(step)
        return self._build_moment(step, "refuse", title, why)

    def show_assumption(self, step: Step) -> Moment:
        """Return the moment in which the scheduler counts the Pod on its node."""
        board = self.board.change_contents(partial(self._count_zones, landing=self.node))
        self.board = board._replace(chosen=self.node)
        self._show_pod_on_node(
            self.pod._replace(state="acting"), Words("sent to the API server", "已发给 API 服务器")
        )
        node = self.node
        title = Words(f"{self.name} is assumed on {node}", f"假定 {self.name} 在 {node} 上")
        why = Words(
            "The next Pod already takes it into account, although the binding is not stored yet.",
            "绑定还没有保存，但调度下一个 Pod 时已经把它算在内。",
        )
        self.catch_up(step)
        return self._build_moment(step, "assume", title, why)

    def bound(self) -> Board:
        """Return the board after the API server has stored the binding."""
        return self.board._replace(outcome=nodes.word_binding(self.node))

    def catch_up(self, step: Step) -> None:
        """Show the queue and the nodes as they are after a step, with this cycle's verdicts."""
        current = self.boards.board(
            frame_of(step), step.time_us, self.board.first, acting=[self.key]
        )
        updated = current.change_contents(partial(self._copy_verdicts, self.board))
        self.board = self.board._replace(
            rows=updated.rows,
            queue=updated.queue,
            contents=updated.contents,
            build_queue=updated.build_queue,
            clock_us=step.time_us,
            status=current.status,
            is_failing=current.is_failing,
        )

    def review(self, step: Step, subjects: tuple[str, ...] = ()) -> Board:
        """Return the board of a later step with the reasons why this Pod is still pending."""
        first = *subjects, *self.board.first
        board = self.boards.board(frame_of(step), step.time_us, first, acting=[self.key])
        pod, (request, *rules) = self._describe_demand()
        request = Words(f"still pending, {request.en}", f"仍在等待，{request.zh}")
        return board.change_contents(partial(self._refresh_verdicts, step))._replace(
            task=self.board.task, subjects=subjects, demands=(Demand(pod, (request, *rules)),)
        )

    def _count_zones(self, board: Board, landing: str = "") -> Board:
        return board._replace(zone_counts=self._evidence.count_zones(self.boards.labels, landing))

    def _add_verdicts(self, board: Board) -> Board:
        rows = tuple(self._add_verdict(row, self.pop, self._evidence) for row in board.rows)
        hidden = runs.count_hidden_verdicts(board.hidden, self.verdicts, (row.name for row in rows))
        return board._replace(rows=rows, hidden=hidden)

    def _add_scores(self, scores: Scores, board: Board) -> Board:
        scored_nodes = {name for name, (_, score) in self.verdicts.items() if score is not None}
        rows = tuple(
            nodes.add_score(row, scores) if row.name in scored_nodes else row for row in board.rows
        )
        return board._replace(rows=rows)

    def _mark_victims(self, board: Board) -> Board:
        verdict = nodes.build_candidate_verdict(self.victims, is_chosen=True)
        rows = tuple(
            row._replace(
                tasks=replace_task_states(row.tasks, self.victims, "victim"), verdict=verdict
            )
            if row.name == self.node
            else row
            for row in board.rows
        )
        return board._replace(rows=rows)

    def _copy_verdicts(self, previous: Board, current: Board) -> Board:
        """Return the previous board with the current queue and nodes, which keep their verdicts."""
        previous = previous.add_contents()
        rows_with_verdict = {row.name: row for row in previous.rows if row.name in self.verdicts}
        rows = []
        for row in current.rows:
            earlier = rows_with_verdict.get(row.name, row)
            tasks = replace_task_states(row.tasks, self.victims, "victim")
            rows.append(row._replace(tasks=tasks, verdict=earlier.verdict, score=earlier.score))
        return previous._replace(rows=tuple(rows), queue=current.queue)

    def _refresh_verdicts(self, step: Step, board: Board) -> Board:
        evidence = self._gather_evidence(step)
        rows = tuple(self._refresh_verdict(row, step, evidence) for row in board.rows)
        zone_counts = evidence.count_zones(self.boards.labels)
        return self._add_preemption_failures(board._replace(rows=rows, zone_counts=zone_counts))

    def _refresh_verdict(self, row: Row, step: Step, evidence: Evidence) -> Row:
        """Return a row with this cycle's verdict, unless its node has changed in a relevant way.

        A change that cannot help the Pod causes no new attempt, so the verdict may be stale.
        """
        old_node = frame_of(self.pop).more.nodes.get(row.name)
        node = frame_of(step).more.nodes.get(row.name)
        if old_node == node:
            return self._add_verdict(row, step, evidence)
        if node and (barrier := evidence.find_barrier(row.name)):
            return self._add_verdict(row, step, evidence, barrier)
        # No cordon or taint keeps the Pod off the node now, so such a reason is outdated.
        reason, _ = self.verdicts.get(row.name, ("", None))
        is_outdated = reason == reasons.CORDONED or is_taint_message(reason)
        if old_node and node and old_node.labels == node.labels and not is_outdated:
            return self._add_verdict(row, step, evidence)
        return row

    def _add_preemption_failures(self, board: Board) -> Board:
        """Add to each rejected node why preemption does not help there."""
        obstacles = explain_failure(self.outcome)
        rows = []
        for row in board.rows:
            verdict = row.verdict
            if verdict and verdict.sign == "cross" and row.name in obstacles:
                verdict = verdict._replace(reasons=(*verdict.reasons, obstacles[row.name]))
            rows.append(row._replace(verdict=verdict))
        return board._replace(rows=tuple(rows))

    def _show_pod_on_node(self, pod: Task, note: Words) -> None:
        def add_landing(board: Board) -> Board:
            row = next((row for row in board.rows if row.name == self.node), None)
            return board._replace(landing=row and add_pod_to_row(row, pod, self.victims))

        self.board = self.board.change_contents(add_landing)._replace(outcome=note, stage=OUTCOME)

    def _build_moment(self, step: Step, kind: str, title: Words, why: Words) -> Moment:
        board = self.board._replace(clock_us=step.time_us)
        return Moment(
            step.time_us,
            kind,
            actor=self.key,
            board=board,
            title=title,
            caption=why,
            step=step.index,
        )

    def _add_verdict(self, row: Row, step: Step, evidence: Evidence, barrier: str = "") -> Row:
        """Return a row with its recorded verdict, or with the rejection message `barrier`."""
        if row.name not in self.verdicts and not barrier:
            return row
        # A nomination holds room only against Pods whose priority is not higher.
        pods = frame_of(step).more.pods
        priority = pods[self.key].priority if self.key in pods else 0
        nominated_keys = frame_of(step).more.nominated.get(row.name, ())
        ignored = {
            shorten_pod_key(key)
            for key in nominated_keys
            if key == self.key or (key in pods and pods[key].priority < priority)
        }
        row = row._replace(tasks=tuple(task for task in row.tasks if task.name not in ignored))
        reason = barrier or self.verdicts[row.name][0]
        if reason:
            verdict = nodes.build_rejection_verdict(
                row, _split_messages(reason), self.boards.resources, self.pod.request
            )
            verdict = evidence.explain(verdict, row.name, _split_messages(reason))
        else:
            verdict = nodes.build_passing_verdict(row, self.pod.request)
            if row.name in self._cordoned:
                verdict = verdict._replace(
                    reasons=(Words("cordon is tolerated", "容忍了不可调度标记"),)
                )
        notes = list(reservations(row)) if reason else []
        # Evictions explain why a replacement waits, or why a nominated node has room.
        if reason or self.key in nominated_keys:
            notes += self.boards.recall_departures(frame_of(step), step.time_us, row.name)
        return row._replace(verdict=verdict._replace(reasons=(*verdict.reasons, *notes)))

    def _describe_filtering(self) -> Words:
        if len(self.verdicts) < len(frame_of(self.pop).more.nodes):
            return PARTIAL_SEARCH
        if self.outcome.kind == "assume":
            return Words(
                "The filter counts every Pod on a node, whatever its priority.",
                "过滤时节点上的所有 Pod 都计算在内，与优先级无关。",
            )
        counts = sorted(self.outcome.detail.reasons.items(), key=lambda pair: -pair[1])
        parts = [
            join_with_commas((summarize_reasons((reason,)), f"({count})"), Words(" ", " "))
            for reason, count in counts[:2]
        ]
        if len(counts) > len(parts):
            parts.append(Words("and others", "等"))
        why = join_with_commas(parts)
        return Words(f"Reasons, by number of nodes: {why.en}.", f"各节点的原因：{why.zh}。")

    def _show_scores(self) -> Moment:
        weighted = frame_of(self.outcome).more.scores
        scores = Scores(weighted, self.node, self.boards.source.strategy)
        board = self.board.change_contents(partial(self._add_scores, scores))
        self.board = board._replace(chosen=self.node, stage=SCORE)
        node = self.node
        total = self.outcome.detail.score
        title = Words(f"{node} wins with a score of {total}", f"{node} 以 {total} 分胜出")
        self.why_chosen = scores.why()
        return self._build_moment(self.pop, "score", title, self.why_chosen)


def _split_messages(reason: str) -> list[str]:
    """Split the reasons of a node. One message of older releases has a comma of its own."""
    return [reason] if values_of(reasons.HAD_TAINT, reason) else reason.split(", ")
