"""The moments of one Pod's scheduling cycle as boards.

A `Board` is everything in one picture: the queue, a `Row` for each node, and a `Task` for each Pod.
A `Moment` says how far the cycle has come, and its board reveals the results up to that point.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Any

from k8sedu.kube.scheduler.explain.explanation import Explanation
from k8sedu.kube.scheduler.preemption.victims import NO_VICTIMS_STATUS
from k8sedu.kube.scheduler.views import node_rows as nodes
from k8sedu.kube.scheduler.views.evidence import Evidence, LabelsInUse
from k8sedu.kube.scheduler.views.footnotes import (
    note_selected_pods,
)
from k8sedu.kube.scheduler.views.moment import Moment
from k8sedu.kube.scheduler.views.node_selection import shown_nodes
from k8sedu.kube.scheduler.views.plugin_colors import short_name
from k8sedu.kube.scheduler.views.pod_rules import spans_namespaces
from k8sedu.kube.scheduler.views.run_words import shorten_pod_key
from k8sedu.kube.scheduler.views.spread_counts import NodeWithPods, SpreadCounter
from k8sedu.kube.scheduler.views.winning import Scores, describe_top_victim, explain_lost_nomination
from k8sedu.language import Words, join_with_commas
from k8sedu.workload.views.decision.amounts import describe_needs
from k8sedu.workload.views.decision.board import (
    FILTER,
    MAX_ROWS,
    OUTCOME,
    QUEUE,
    SCORE,
    Board,
    Hidden,
    Row,
    Rule,
    Task,
    Verdict,
    replace_task_states,
)

STAGES = {
    "pop": QUEUE,
    **dict.fromkeys(("pre_filter", "filter", "fit_error", "pre_score"), FILTER),
    **dict.fromkeys(("score", "select_host", "only", "post_filter"), SCORE),
    **dict.fromkeys(("bind", "nominate"), OUTCOME),
}
"""Kind of moment → the stage of the decision that it belongs to."""
NO_VICTIMS = Words("no Pod of lower priority", "没有优先级更低的 Pod")
EVICTIONS_INSUFFICIENT = Words("evictions would not suffice", "驱逐也不够")
_MAX_PLUGIN_NAME_LENGTH = 20


class CycleBoards:
    """Turns the moments of one cycle into boards.

    Args:
        explanation: the explanation for the Pod.
        preemption: the result of PostFilter, if it has run.
        limit: the most nodes that are drawn. From `MAX_ROWS` on, nodes share lines instead.
    """

    def __init__(
        self,
        explanation: Explanation,
        preemption: Any = None,
        *,
        limit: int = MAX_ROWS,
    ) -> None:
        self.explanation = explanation
        self.preemption = preemption
        self.filters = list(explanation.filters)
        self.scorers = list(explanation.weighted) if explanation.was_scored else []
        self.scores = Scores(explanation.weighted, explanation.node, explanation.strategy)
        self.resources = nodes.resources_for(explanation.pod, explanation.residents.values())
        self.nominated = preemption.nominated_node if preemption is not None else ""
        always_shown = [self.nominated] if self.nominated else []
        names = shown_nodes(
            explanation, limit if limit < MAX_ROWS else nodes.MAX_DRAWN_NODES, always_shown
        )
        residents = [info for name in names for info in explanation.residents.get(name, ())]
        infos = [explanation.pod, *residents]
        # Priorities matter only to preemption.
        shows_priorities = not explanation.node and len({info.priority for info in infos}) > 1
        self._pods = nodes.describe_pods(infos, self.resources, shows_priorities=shows_priorities)
        self.pod = self._pods[explanation.pod.key]
        self._demand = nodes.state_demand(
            self.pod, explanation.pod, self.resources, names_namespace=spans_namespaces(infos)
        )
        self._labels = LabelsInUse([explanation.pod], residents)
        nodes_with_pods = {
            name: NodeWithPods(
                node, {shorten_pod_key(pod.key): pod for pod in explanation.residents.get(name, ())}
            )
            for name, node in explanation.node_objects.items()
        }
        self._evidence = Evidence(explanation.pod, nodes_with_pods, SpreadCounter())
        pods_with_owners = [(self._pods[info.key].owner, info) for info in infos]
        self._footnotes = tuple(note_selected_pods([explanation.pod], pods_with_owners))
        # These nodes get a row first, so the best choice of four must precede that of six.
        self.first = (*always_shown, *shown_nodes(explanation, 4), *shown_nodes(explanation, 6))
        self.rows = list(self._build_rows(names))
        self._feasible = set(explanation.feasible)
        self._rejections = {
            name: self.filters.index(status.plugin) + 1 if status.plugin in self.filters else 0
            for name, status in explanation.verdicts.items()
            if not status.is_success
        }
        """Node → the number of filters that have run when it is rejected."""
        if not explanation.pre_filter.is_success:
            # PreFilter has rejected the Pod, before any filter has run.
            self._rejections = dict.fromkeys(self._rejections, 0)

    def rejected_by(self, place: int) -> list[str]:
        """Return the nodes that the filter with this position rejects, from 1."""
        return [name for name, position in self._rejections.items() if position == place]

    def board(self, moment: Moment) -> Board:
        """Return the board of a moment."""
        fits_nowhere = not self.explanation.node
        rows = tuple(self._add_verdict(row, moment) for row in self.rows)
        bound_node = moment.chosen if moment.kind == "bind" else ""
        stage_names = (
            nodes.PREEMPTING if fits_nowhere and self.preemption is not None else nodes.BINDING
        )
        queue_section = nodes.section(self._name_queue(moment), [self.pod._replace(state="acting")])
        task = self.pod._replace(about=self.explanation.message or self.pod.about)
        request_text = describe_needs(self.resources, self.pod.request)
        zone_counts = self._evidence.count_zones(self._labels, bound_node)
        rules = tuple(self._list_rules(moment))
        hidden = self._count_hidden(moment)
        chosen_node = moment.chosen or moment.nominated
        board = Board(
            stage_names,
            self.resources,
            rows,
            hidden,
            first=self.first,
            queue=(queue_section,),
            rules=rules,
            task=task,
            needs=request_text,
            stage=STAGES[moment.kind],
            chosen=chosen_node,
            demands=(self._demand,),
            zone_counts=zone_counts,
            footnotes=self._footnotes,
        )
        return self._add_outcome(board, moment)

    def _build_rows(self, names: list[str]) -> Iterator[Row]:
        explanation = self.explanation
        for name in names:
            tasks = tuple(self._pods[info.key] for info in explanation.residents.get(name, ()))
            usage = (explanation.usage[name][resource] for resource in self.resources)
            capacity = tuple(allocatable for _, allocatable in usage)
            results = [
                (plugin, statuses[name].message or Words("passes", "通过"))
                for plugin, statuses in explanation.filters.items()
            ]
            zone = (
                [(Words("zone", "可用区"), explanation.zones[name])]
                if explanation.zones[name]
                else []
            )
            details: tuple[tuple[str | Words, str | Words], ...] = (*zone, *results)
            _, limit = explanation.usage[name]["pods"]
            row = Row(name, capacity, tasks, details=details, pod_limit=limit)
            yield self._labels.describe(row, explanation.node_objects[name])

    def _is_rejected(self, name: str, moment: Moment) -> bool:
        if moment.kind == "pop" or name not in self._rejections:
            return False
        return self._rejections[name] <= moment.filters

    def _is_filtered(self, moment: Moment) -> bool:
        """Return whether the feasible nodes are known."""
        return moment.kind not in {"pop", "pre_filter", "filter"} and bool(self.explanation.node)

    def _add_verdict(self, row: Row, moment: Moment) -> Row:
        """Return a node with as much of its verdict and its score as is known at this moment."""
        if self._is_rejected(row.name, moment):
            messages = self.explanation.verdicts[row.name].reasons
            verdict = nodes.build_rejection_verdict(row, messages, self.resources, self.pod.request)
            verdict = self._evidence.explain(verdict, row.name, messages)
            return self._add_preemption_result(row, verdict, moment)
        if not self._is_filtered(moment):
            return row
        if row.name not in self._feasible:
            # The search had found enough feasible nodes before it came to this one.
            return row._replace(verdict=Verdict("dot", (Words("not examined", "未检查"),)))
        verdict = nodes.build_passing_verdict(row, self.pod.request)
        if not moment.scorers:
            return row._replace(verdict=verdict)
        if not moment.chosen:
            weighted = {
                name: self.explanation.weighted[name] for name in self.scorers[: moment.scorers]
            }
            return row._replace(
                verdict=verdict, score=nodes.build_partial_score(row.name, weighted, moment.active)
            )
        return nodes.add_score(row._replace(verdict=verdict), self.scores)

    def _add_preemption_result(self, row: Row, verdict: Verdict, moment: Moment) -> Row:
        """Return a rejected node, with what PostFilter has found on it by now."""
        searches = self.preemption.searches if moment.kind in {"post_filter", "nominate"} else ()
        search = next((search for search in searches if search.node == row.name), None)
        if search is None:
            return row._replace(verdict=verdict)
        if search.candidate is None:
            why = (
                NO_VICTIMS
                if search.status.reasons == NO_VICTIMS_STATUS.reasons
                else EVICTIONS_INSUFFICIENT
            )
            return row._replace(verdict=verdict._replace(reasons=(*verdict.reasons, why)))
        victims = [shorten_pod_key(pod.key) for pod in search.candidate.victims]
        verdict = nodes.build_candidate_verdict(victims)
        if row.name == moment.nominated:
            verdict = nodes.build_nominee_verdict(victims, describe_top_victim(self.preemption))
        elif moment.nominated:
            why = explain_lost_nomination(self.preemption, row.name)
            return row._replace(verdict=nodes.build_losing_verdict(victims, why))
        return row._replace(
            verdict=verdict, tasks=replace_task_states(row.tasks, victims, "exposed")
        )

    def _count_hidden(self, moment: Moment) -> Hidden:
        """Count the nodes that have no row, and their verdicts so far."""
        visible = {row.name for row in self.rows}
        hidden = [name for name in self.explanation.nodes if name not in visible]
        feasible = len(self._feasible - visible) if self._is_filtered(moment) else 0
        return Hidden(
            len(hidden), feasible, sum(self._is_rejected(name, moment) for name in hidden)
        )

    def _name_queue(self, moment: Moment) -> str:
        if not self.explanation.pre_enqueue.is_success:
            return "gated"
        return "unschedulable" if moment.kind in {"post_filter", "nominate"} else "active"

    def _list_rules(self, moment: Moment) -> Iterator[Rule]:
        """Yield the plugin that acts, and those that have made a difference so far."""
        if filters := list(self._list_filter_rules(moment)):
            yield Rule(Words("Filter", "过滤"), Words("nodes rejected", "排除节点数"), "heading")
            yield from filters
        if scorers := list(self._list_score_rules(moment)):
            yield Rule(Words("Score", "打分"), Words("weight", "权重"), "heading")
            yield from scorers

    def _list_filter_rules(self, moment: Moment) -> Iterator[Rule]:
        counts = Counter(self._rejections.values())
        acting = moment.active if moment.kind == "filter" else ""
        for position, plugin in enumerate(self.filters[: moment.filters], start=1):
            if counts[position] or plugin == acting:
                yield Rule(plugin, str(counts[position]), "acting" if plugin == acting else "done")

    def _list_score_rules(self, moment: Moment) -> Iterator[Rule]:
        for plugin in self.scorers[: moment.scorers]:
            is_acting = plugin == moment.active
            # A plugin that gives all nodes the same score makes no difference.
            if is_acting or len(set(self.explanation.weighted[plugin].values())) > 1:
                name = short_name(plugin) if len(plugin) > _MAX_PLUGIN_NAME_LENGTH else plugin
                weight = self.explanation.weights[plugin]
                yield Rule(name, f"×{weight}", "acting" if is_acting else "done")

    def _add_outcome(self, board: Board, moment: Moment) -> Board:
        """Add the note on what happens to the Pod, and put it on its node once it has one."""
        name = self.pod.name
        node = board.chosen
        if not board.chosen:
            # While a nomination is still to come, it is too early to say that the Pod stays
            # Pending.
            if moment.kind not in {"fit_error", "post_filter"} or self.nominated:
                return board
            return board._replace(outcome=Words(f"{name} stays Pending", f"{name} 保持 Pending"))
        row = next(row for row in board.rows if row.name == board.chosen)
        if moment.kind == "nominate":
            return show_nomination(board, row, self.pod)
        if moment.kind != "bind":
            note = Words(f"next: bind {name} to {node}", f"下一步：把 {name} 绑定到 {node}")
            return board._replace(outcome=note)
        board = replace_row(board, add_pod_to_row(row, self.pod._replace(state="acting")))
        return board._replace(queue=(), outcome=nodes.word_binding(node))


def replace_row(board: Board, new: Row) -> Board:
    """Return a board on which one node has changed."""
    return board._replace(rows=tuple(new if row.name == new.name else row for row in board.rows))


def add_pod_to_row(row: Row, pod: Task, victims: Sequence[str] = ()) -> Row:
    """Return a node with one more Pod, and without its victims."""
    return row._replace(tasks=(*(task for task in row.tasks if task.name not in victims), pod))


def show_nomination(board: Board, row: Row, pod: Task) -> Board:
    """Return the board after a nomination. The victims keep their room until they are gone."""
    victims = [task.name for task in row.tasks if task.state == "exposed"]
    names = join_with_commas(victims, Words(", ", "、"))
    note = Words(f"to be deleted: {names.en}", f"将被删除：{names.zh}")
    board = replace_row(board, add_pod_to_row(row, pod._replace(state="planned")))
    return board._replace(outcome=note, is_harmful=True)
