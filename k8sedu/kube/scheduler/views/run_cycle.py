"""One scheduling cycle of a recorded run, stage by stage.

The scheduler decides when it takes the Pod from the queue, but the run records the verdicts with
the outcome. So the verdicts are shown at the earlier step, before any victim is chosen.
"""

from collections.abc import Container, Iterator, Sequence
from functools import cached_property, partial

from k8sedu.kube.scheduler import reasons
from k8sedu.kube.scheduler.frames import frame_of
from k8sedu.kube.scheduler.preemption.evaluator import NEVER
from k8sedu.kube.scheduler.views import node_rows as nodes
from k8sedu.kube.scheduler.views.cycle_board import add_pod_to_row
from k8sedu.kube.scheduler.views.evidence import Evidence
from k8sedu.kube.scheduler.views.plugin_colors import summarize_reasons
from k8sedu.kube.scheduler.views.pod_rules import NEVER_PREEMPTS
from k8sedu.kube.scheduler.views.run_board import RunBoards, reservations
from k8sedu.kube.scheduler.views.run_preemption import (
    explain_choice,
    explain_failure,
    explain_no_preemption,
)
from k8sedu.kube.scheduler.views.run_state import list_changed_nodes
from k8sedu.kube.scheduler.views.run_words import (
    ALREADY_COUNTED,
    caption,
    name_destination,
    shorten_pod_key,
)
from k8sedu.kube.scheduler.views.winning import Scores
from k8sedu.language import Words, as_bilingual, join_with_commas, plural, say, sentences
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

NOMINATED_FIRST = Words(
    "The scheduler tries a nominated node first, and looks no further if it passes.",
    "调度器先尝试被提名的节点；它通过过滤，就不再检查其他节点。",
)


class RunCycle:
    """The moments of the cycle that begins with `pop` and has its verdicts in `outcome`. If the Pod
    preempts, `nomination` is the step in between. The nodes in `first` are sure to get a row.
    `cordoned` has the nodes whose cordon the scheduler has seen. With `recalls_departures`, a node
    also names the Pods that were evicted from it.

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
        recalls_departures: bool = True,
    ) -> None:
        self._recalls_departures = recalls_departures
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
        self.is_partial = len(self.verdicts) < len(frame_of(pop).more.nodes)
        """Whether some nodes were not examined."""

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
        title = nodes.format_feasible_title(
            feasible, len(self.verdicts), self.name, is_partial=self.is_partial
        )
        yield self._build_moment(self.pop, "filter", title, self._describe_filtering())
        if self.outcome.kind != "assume" or self.outcome.detail.score is None:
            return
        settings = self.boards.profile.explain_plugin(self.find_weakness())
        self.why_chosen = sentences(self._scores.why(), *settings)
        if self._scores.totals:
            yield self._show_scores(self.why_chosen)

    def show_nomination(self, step: Step) -> Moment:
        """Return the moment in which PostFilter has chosen a node and its victims."""
        board = self.board.change_contents(self._mark_victims)
        self.board = board._replace(chosen=self.node, stage=SCORE)
        # Runs up to 0.6.0 have not recorded what has chosen the node.
        why = Words("No node passes the filter.", "没有节点通过过滤。")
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
        if self.victims:
            note = Words("victims still hold their room", "牺牲者终止之前仍占用资源")
            self._show_pod_on_node(self.pod._replace(state="planned"), note)
            self.board = self.board._replace(is_harmful=True)
            title = Words(
                f"{self.name} waits for its victims to end", f"{self.name} 等待牺牲者终止"
            )
        else:
            note = Words("no node is chosen", "没有选中节点")
            board = self.board.change_contents(partial(self._add_preemption_failures, ()))
            self.board = board._replace(stage=SCORE, outcome=note)
            title = Words(
                f"{self.name} stays Pending: no node passes the filter",
                f"{self.name} 保持 Pending：没有节点通过过滤",
            )
        why = say(
            "It is not bound in this cycle, and joins {x}.",
            "它在本轮没有被绑定，进入{x}。",
            x=name_destination(step),
        )
        if not self.victims and (obstacle := explain_no_preemption(step, self.boards.profile)):
            why = sentences(obstacle, say("It joins {x}.", "它进入{x}。", x=name_destination(step)))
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
        self.catch_up(step)
        return self._build_moment(step, "assume", title, ALREADY_COUNTED)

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
        request = say(
            "still pending (last try at {t:.1f} s), {x}",
            "仍在等待（最近一次尝试在 {t:.1f} 秒），{x}",
            t=self.pop.time_us / 1e6,
            x=request,
        )
        return board.change_contents(partial(self._refresh_verdicts, step))._replace(
            task=self.board.task, subjects=subjects, demands=(Demand(pod, (request, *rules)),)
        )

    def _count_zones(self, board: Board, landing: str = "") -> Board:
        return board._replace(zone_counts=self._evidence.count_zones(self.boards.labels, landing))

    def _add_verdicts(self, board: Board) -> Board:
        rows = tuple(map(self._add_recorded_verdict, board.rows))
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
        changed = list_changed_nodes(frame_of(self.pop), frame_of(step))
        board = board._replace(rows=rows, zone_counts=zone_counts)
        return self._add_preemption_failures(changed, board)

    def _refresh_verdict(self, row: Row, step: Step, evidence: Evidence) -> Row:
        """Return a row with as much of this cycle's rejection as still holds at a later step."""
        reason, _ = self.verdicts.get(row.name, ("", None))
        counted = self._drop_ignored_nominees(row, step)
        messages = evidence.update_rejection(
            counted,
            _split_messages(reason) if reason else (),
            self.pod,
            self.boards.resources,
            self.boards.profile.list_disabled("filter"),
        )
        return self._add_verdict(counted, step, evidence, messages) if messages else row

    def _add_preemption_failures(self, changed: Container[str], board: Board) -> Board:
        """Add why preemption does not help to each rejected node that has not `changed` since."""
        obstacles = {
            node: why for node, why in explain_failure(self.outcome).items() if node not in changed
        }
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

    def _add_recorded_verdict(self, row: Row) -> Row:
        if row.name not in self.verdicts:
            return row
        reason, _ = self.verdicts[row.name]
        row = self._drop_ignored_nominees(row, self.pop)
        messages = _split_messages(reason) if reason else []
        return self._add_verdict(row, self.pop, self._evidence, messages)

    def _drop_ignored_nominees(self, row: Row, step: Step) -> Row:
        """A nomination holds room only against Pods whose priority is not higher."""
        kube = frame_of(step).more
        priority = kube.pods[self.key].priority if self.key in kube.pods else 0
        ignored = {
            shorten_pod_key(key)
            for key in kube.nominated.get(row.name, ())
            if key == self.key or (key in kube.pods and kube.pods[key].priority < priority)
        }
        return row._replace(tasks=tuple(task for task in row.tasks if task.name not in ignored))

    def _add_verdict(self, row: Row, step: Step, evidence: Evidence, messages: list[str]) -> Row:
        """Return a row that is rejected with these messages, or that passes if there are none."""
        if messages:
            verdict = nodes.build_rejection_verdict(
                row, messages, self.boards.resources, self.pod.request
            )
            verdict = evidence.explain(verdict, row.name, messages)
        else:
            verdict = nodes.build_passing_verdict(row, self.pod.request)
            # A profile without the filter also lets a cordoned node pass.
            if row.name in self._cordoned and not evidence.find_barrier(row.name):
                verdict = verdict._replace(
                    reasons=(Words("cordon is tolerated", "容忍了不可调度标记"),)
                )
        notes = list(reservations(row)) if messages else []
        is_nominated = self.key in frame_of(step).more.nominated.get(row.name, ())
        # Evictions explain why a replacement waits, or why a nominated node has room.
        if self._recalls_departures and (messages or is_nominated):
            notes += self.boards.recall_departures(frame_of(step), step.time_us, row.name)
        return row._replace(verdict=verdict._replace(reasons=(*verdict.reasons, *notes)))

    def explain_partial_search(self) -> Words:
        """Return why the cycle has not examined all nodes."""
        kube = frame_of(self.pop).more
        is_chosen = self.outcome.kind == "assume"
        if is_chosen and len(self.verdicts) == 1 and self.key in kube.nominated.get(self.node, ()):
            return NOMINATED_FIRST
        verdicts = (reason for reason, _ in self.verdicts.values())
        return self.boards.profile.explain_sample(verdicts, len(kube.nodes)) or Words(
            f"The scheduler has examined {len(self.verdicts)} of {plural(len(kube.nodes), 'node')}.",
            f"调度器检查了 {len(kube.nodes)} 个节点中的 {len(self.verdicts)} 个。",
        )

    def _describe_filtering(self) -> Words:
        if self.is_partial:
            return self.explain_partial_search()
        if self.outcome.kind == "assume":
            if disabled := list(self.boards.profile.explain_disabled("filter")):
                return sentences(*disabled)
            return Words(
                "The filter counts every Pod on a node, whatever its priority.",
                "过滤时节点上的所有 Pod 都计算在内，与优先级无关。",
            )
        if not self.outcome.detail.reasons:
            return as_bilingual(self.outcome.detail.message)
        counts = sorted(self.outcome.detail.reasons.items(), key=lambda pair: -pair[1])
        parts = [
            join_with_commas((summarize_reasons((reason,)), f"({count})"), Words(" ", " "))
            for reason, count in counts[:2]
        ]
        if len(counts) > len(parts):
            parts.append(Words("and others", "等"))
        why = join_with_commas(parts)
        return Words(f"Reasons, by number of nodes: {why.en}.", f"各节点的原因：{why.zh}。")

    @cached_property
    def _scores(self) -> Scores:
        return Scores(frame_of(self.outcome).more.scores, self.node, self.boards.profile.strategy)

    def find_weakness(self, node: str = "") -> str:
        """Return the score plugin in which a node falls furthest behind the chosen one, if any.
        The default is the runner-up.
        """
        scores = self._scores
        node = node or scores.runner_up
        return scores.deciding(node) if {node, self.node} <= scores.totals.keys() else ""

    def _show_scores(self, why: Words) -> Moment:
        scores = self._scores
        board = self.board.change_contents(partial(self._add_scores, scores))
        self.board = board._replace(chosen=self.node, stage=SCORE)
        node = self.node
        total = self.outcome.detail.score
        title = Words(f"{node} wins with a score of {total}", f"{node} 以 {total} 分胜出")
        return self._build_moment(self.pop, "score", title, why)


def _split_messages(reason: str) -> list[str]:
    """Split the reasons of a node. One message of older releases has a comma of its own."""
    return [reason] if values_of(reasons.HAD_TAINT, reason) else reason.split(", ")
