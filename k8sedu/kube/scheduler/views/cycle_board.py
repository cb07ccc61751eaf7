"""The moments of one Pod's scheduling cycle as boards."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from k8sedu.kube.scheduler.explain.explanation import Explanation
from k8sedu.kube.scheduler.preemption.victims import NO_VICTIMS_STATUS
from k8sedu.kube.scheduler.reasons import CORDONED
from k8sedu.kube.scheduler.views import node_rows as nodes
from k8sedu.kube.scheduler.views.chosen import shown_nodes
from k8sedu.kube.scheduler.views.moment import Moment
from k8sedu.kube.scheduler.views.plugin_colors import short_name
from k8sedu.kube.scheduler.views.run_words import short
from k8sedu.kube.scheduler.views.winning import Scores, harm_done, why_not_nominated
from k8sedu.kube.views.looks import NODE_LOOKS
from k8sedu.language import Words, both, separated
from k8sedu.workload.views.decision.amounts import needs
from k8sedu.workload.views.decision.board import (
    FILTER,
    MOST_ROWS,
    OUTCOME,
    QUEUE,
    SCORE,
    Amounts,
    Board,
    Hidden,
    Row,
    Rule,
    Task,
    Verdict,
    with_state,
)

STAGES = {
    "pop": QUEUE,
    **dict.fromkeys(("pre_filter", "filter", "fit_error", "pre_score"), FILTER),
    **dict.fromkeys(("score", "select_host", "only", "post_filter"), SCORE),
    **dict.fromkeys(("bind", "nominate"), OUTCOME),
}
NO_VICTIMS = Words("no Pod of lower priority", "没有优先级更低的 Pod")
IN_VAIN = Words("evictions would not suffice", "驱逐也不够")
OVERHANG = 1.5
"""A request that does not fit is drawn in full, up to this multiple of the largest node."""


class CycleBoards:
    """Turns the moments of one cycle into boards.

    Args:
        explanation: the explanation for the Pod.
        preemption: the result of PostFilter, if it has run.
        limit: the most nodes that get a row.
        menus: node → its menu in a lab.
    """

    def __init__(
        self,
        explanation: Explanation,
        preemption: Any = None,
        *,
        limit: int = MOST_ROWS,
        menus: Mapping[str, str] | None = None,
    ) -> None:
        self.explanation = explanation
        self.preemption = preemption
        self.filters = list(explanation.filters)
        self.scorers = list(explanation.weighted) if explanation.was_scored else []
        self.scores = Scores(explanation.weighted, explanation.node, explanation.strategy)
        self.resources = nodes.resources_for(explanation.pod, explanation.residents.values())
        self.pod = nodes.task_of(explanation.pod, self.resources, below=0)
        self.nominated = preemption.nominated_node if preemption is not None else ""
        always = [self.nominated] if self.nominated else []
        names = shown_nodes(explanation, min(limit, MOST_ROWS), always)
        self.first = (*always, *shown_nodes(explanation, 4), *shown_nodes(explanation, 6))
        self.rows = list(self._rows(names, menus or {}))
        self._feasible = set(explanation.feasible)
        self._rejections = {
            name: self.filters.index(status.plugin) + 1 if status.plugin in self.filters else 0
            for name, status in explanation.verdicts.items()
            if not status.is_success
        }
        """Node → the number of filters that have run when it is rejected."""
        if not explanation.pre_filter.is_success:
            self._rejections = dict.fromkeys(self._rejections, 0)

    def rejected_by(self, place: int) -> list[str]:
        """Return the nodes that the filter with this position rejects, from 1."""
        return [name for name, first in self._rejections.items() if first == place]

    def board(self, moment: Moment) -> Board:
        """Return the board of a moment."""
        is_stuck = not self.explanation.node
        rows = tuple(self._judged(row, moment) for row in self.rows)
        is_preempting = moment.kind in {"fit_error", "post_filter", "nominate"}
        board = Board(
            nodes.PREEMPTING if is_stuck and self.preemption is not None else nodes.BINDING,
            self.resources,
            rows,
            self._hidden(moment),
            first=self.first,
            queue=(nodes.section(self._queue(moment), [self.pod._replace(state="acting")]),),
            rules=tuple(self._rules(moment)),
            task=self.pod._replace(about=self.explanation.message or self.pod.about),
            needs=needs(self.resources, self.pod.request),
            stage=STAGES[moment.kind],
            chosen=moment.chosen or moment.nominated,
            unscored=nodes.NO_SCORES if is_preempting or moment.kind == "only" else "",
            baseline=nodes.baseline(moment.chosen) if moment.chosen else "",
            reach=reach(self.rows, self.pod.request),
            colors=nodes.colors(rows, self.explanation.pod.priority),
        )
        if any(row.victims for row in rows):
            has_requests = any(row.verdict and row.verdict.asks for row in rows)
            # Without a request that sticks out, the bars have more room for names and priorities.
            board = board._replace(reach=board.reach if has_requests else (), listed=nodes.VICTIMS)
        return self._with_outcome(board, moment)

    def _rows(self, names: list[str], menus: Mapping[str, str]) -> Iterator[Row]:
        found, mine = self.explanation, self.explanation.pod.priority
        pods = {name: found.residents.get(name, ()) for name in names}
        # Priorities matter only to preemption.
        has_priorities = not found.node
        for name in names:
            infos = sorted(pods[name], key=lambda info: -info.priority)
            tasks = [nodes.task_of(info, self.resources, below=mine) for info in infos]
            capacity = tuple(found.usage[name][resource][1] for resource in self.resources)
            results = [
                (plugin, statuses[name].message or Words("passes", "通过"))
                for plugin, statuses in found.filters.items()
            ]
            zone = [(Words("zone", "可用区"), found.zones[name])] if found.zones[name] else []
            row = nodes.node_row(name, capacity, tasks, has_priorities=has_priorities)
            if keys := ", ".join(taint.key for taint in found.taints.get(name, ())):
                row = row._replace(aside=row.aside or Words(f"taint: {keys}", f"污点：{keys}"))
            if any(message == CORDONED for _, message in results):
                row = row._replace(aside=row.aside or NODE_LOOKS["cordoned"].words)
            details: tuple[tuple[str | Words, str | Words], ...] = (*zone, *results)
            yield row._replace(details=details, menu=menus.get(name), needs_tags=has_priorities)

    def _is_rejected(self, name: str, moment: Moment) -> bool:
        return moment.kind != "pop" and self._rejections.get(name, 10**6) <= moment.filters

    def _is_filtered(self, moment: Moment) -> bool:
        """Return whether the feasible nodes are known."""
        return moment.kind not in {"pop", "pre_filter", "filter"} and bool(self.explanation.node)

    def _judged(self, row: Row, moment: Moment) -> Row:
        if self._is_rejected(row.name, moment):
            messages = self.explanation.verdicts[row.name].reasons
            verdict = nodes.rejected(row, messages, self.resources, self.pod.request)
            return self._searched(row, verdict, moment)
        if not self._is_filtered(moment):
            return row
        if row.name not in self._feasible:
            return row._replace(verdict=Verdict("dot", (Words("not examined", "未检查"),)))
        verdict = nodes.passed(row, self.pod.request)
        if not moment.scorers:
            return row._replace(verdict=verdict)
        if not moment.chosen:
            weighted = {
                name: self.explanation.weighted[name] for name in self.scorers[: moment.scorers]
            }
            return row._replace(
                verdict=verdict, score=nodes.scored(row.name, weighted, moment.active)
            )
        score = nodes.compared(row.name, self.scores)
        if row.name != moment.chosen:
            brief = separated(score.terms[0], both(" ")) if score.terms else Words("passes", "通过")
            why = self.scores.why_not(row.name)
            verdict = verdict._replace(reasons=(why,), brief=brief)
        return row._replace(verdict=verdict, score=score)

    def _searched(self, row: Row, verdict: Verdict, moment: Moment) -> Row:
        """Return a rejected node, with what PostFilter has found on it by now."""
        searches = self.preemption.searches if moment.kind in {"post_filter", "nominate"} else ()
        search = next((each for each in searches if each.node == row.name), None)
        if search is None:
            return row._replace(verdict=verdict)
        if search.candidate is None:
            why = NO_VICTIMS if search.status.reasons == NO_VICTIMS_STATUS.reasons else IN_VAIN
            return row._replace(verdict=verdict._replace(reasons=(*verdict.reasons, why)))
        victims = [short(pod.key) for pod in search.candidate.victims]
        verdict = nodes.without(victims)
        if row.name == moment.nominated:
            verdict = nodes.nominee(victims, harm_done(self.preemption))
        elif moment.nominated:
            verdict = nodes.outdone(victims, why_not_nominated(self.preemption, row.name))
        tasks = with_state(row.tasks, victims, "exposed")
        exposed = tuple(task for task in tasks if task.state == "exposed")
        return row._replace(verdict=verdict, tasks=tasks, victims=exposed)

    def _hidden(self, moment: Moment) -> Hidden:
        shown = {row.name for row in self.rows}
        rest = [name for name in self.explanation.nodes if name not in shown]
        feasible = len(self._feasible - shown) if self._is_filtered(moment) else 0
        return Hidden(len(rest), feasible, sum(self._is_rejected(name, moment) for name in rest))

    def _queue(self, moment: Moment) -> str:
        if not self.explanation.pre_enqueue.is_success:
            return "gated"
        return "unschedulable" if moment.kind in {"post_filter", "nominate"} else "active"

    def _rules(self, moment: Moment) -> Iterator[Rule]:
        """Yield the plugin that acts, and those that have made a difference so far."""
        counts = Counter(self._rejections.values())
        acting = moment.active if moment.kind == "filter" else ""
        filters = [
            Rule(plugin, str(counts[place]), "acting" if plugin == acting else "done")
            for place, plugin in enumerate(self.filters[: moment.filters], start=1)
            if counts[place] or plugin == acting
        ]
        if filters:
            yield Rule(Words("Filter", "过滤"), Words("nodes rejected", "排除节点数"), "heading")
            yield from filters
        scorers = [
            Rule(
                short_name(plugin) if len(plugin) > 20 else plugin,
                f"×{self.explanation.weights[plugin]}",
                "acting" if plugin == moment.active else "done",
            )
            for plugin in self.scorers[: moment.scorers]
            if plugin == moment.active or len(set(self.explanation.weighted[plugin].values())) > 1
        ]
        if scorers:
            yield Rule(Words("Score", "打分"), Words("weight", "权重"), "heading")
            yield from scorers

    def _with_outcome(self, board: Board, moment: Moment) -> Board:
        name = self.pod.name
        node = board.chosen
        if not board.chosen:
            if moment.kind not in {"fit_error", "post_filter"} or self.nominated:
                return board
            return board._replace(outcome=Words(f"{name} stays Pending", f"{name} 保持 Pending"))
        row = next(row for row in board.rows if row.name == board.chosen)
        if moment.kind == "nominate":
            return evicted(board, row, self.pod)
        if moment.kind != "bind":
            note = Words(f"next: bind {name} to {node}", f"下一步：把 {name} 绑定到 {node}")
            return board._replace(
                landing=landed(row, self.pod._replace(state="planned")), outcome=note
            )
        landing = landed(row, self.pod._replace(state="acting"))
        return board._replace(landing=landing, queue=(), outcome=both(f"spec.nodeName: {node}"))


def landed(row: Row, pod: Task, victims: Sequence[str] = ()) -> Row:
    """Return a node with one more Pod, and without its victims."""
    return row._replace(tasks=(*(task for task in row.tasks if task.name not in victims), pod))


def evicted(board: Board, row: Row, pod: Task) -> Board:
    """Return the board after the victims of a row have been deleted."""
    victims = [task.name for task in row.tasks if task.state == "exposed"]
    names = separated(victims, Words(", ", "、"))
    note = Words(f"to be deleted: {names.en}", f"将被删除：{names.zh}")
    landing = landed(row, pod._replace(state="planned"), victims)
    return board._replace(landing=landing, outcome=note, is_harmful=True)


def reach(rows: list[Row], request: Amounts) -> Amounts:
    """Return the amounts that the bars need room for, so that a request can stick out of a node."""
    amounts = []
    for place, asked in enumerate(request):
        largest = max((row.capacity[place] for row in rows), default=0)
        ends = max((row.used(place) + asked for row in rows), default=0)
        amounts.append(min(ends, round(OVERHANG * largest)) if largest else asked)
    return tuple(amounts)
