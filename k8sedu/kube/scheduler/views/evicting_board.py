"""The moments of a preemption as boards: the dry run on each node, and the choice among them."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, NamedTuple

from k8sedu.kube.scheduler.preemption.candidates import CRITERIA, SHIFT
from k8sedu.kube.scheduler.preemption.evaluator import Preemption
from k8sedu.kube.scheduler.preemption.victims import NOT_YET_NS
from k8sedu.kube.scheduler.state.nodes import Nodes
from k8sedu.kube.scheduler.state.pods import PodInfo
from k8sedu.kube.scheduler.views import node_rows as nodes
from k8sedu.kube.scheduler.views.cycle_board import evicted, landed, replace_row
from k8sedu.kube.scheduler.views.evidence import LabelsInUse
from k8sedu.kube.scheduler.views.pod_rules import spans_namespaces
from k8sedu.kube.scheduler.views.run_words import short
from k8sedu.language import Words, plural
from k8sedu.workload.views.decision.amounts import needs, shortage
from k8sedu.workload.views.decision.board import (
    FILTER,
    OUTCOME,
    SCORE,
    Board,
    Hidden,
    Row,
    Rule,
    Score,
    Verdict,
    kept,
    with_state,
)

NAMES = {
    "pdb_violations": Words("PDB violations", "违反的预算"),
    "highest_priority": Words("top priority", "最高优先级"),
    "sum_of_priorities": Words("priority sum", "优先级之和"),
    "victims": Words("victims", "牺牲者"),
    "latest_start": Words("start time", "启动时间"),
}
"""Criterion → its name beside a value."""


class Stand(NamedTuple):
    """The progress of the preemption."""

    kind: str
    lifted: bool = False
    """Whether the dry run has removed the Pods of lower priority."""
    trials: int = 0
    """How many Pods it has tried to put back on each node."""
    left: tuple[str, ...] = ()
    """The remaining candidates."""
    rounds: int = 0
    """How many criteria have been applied."""
    node: str = ""
    evicted: bool = False
    settled: bool = False
    """Whether the victims have terminated."""


class PreemptionBoards:
    """Turns the moments of one preemption into boards; `cluster` is the one before it."""

    def __init__(self, found: Preemption, cluster: Any) -> None:
        self.found = found
        info = PodInfo(found.pod)
        self.resources = nodes.resources_for(info, map(cluster.table.infos_on, cluster.table.names))
        self.searches = {search.node: search for search in found.searches}
        self.trials = sum(len(search.reprieves) for search in found.searches)
        self.longest = max(len(search.reprieves) for search in found.searches)
        """The most Pods that the dry run tries to put back on one node."""
        finalists = (node for asked in reversed(found.rounds) for node, _ in asked.costs)
        self.first = tuple(dict.fromkeys((found.nominated_node, *finalists, *self.searches)))
        names = kept(cluster.table.names, self.first, nodes.MOST_NODES)
        others = len(cluster.table.names) - len(names)
        self.hidden = Hidden(others, rejected=others)
        table = cluster.table
        # The dry run has shuffled the Pods of a node, and their order chooses their colors.
        residents = [
            resident
            for name in names
            for resident in sorted(table.infos_on(name), key=lambda pod: (-pod.priority, pod.key))
        ]
        self._pods = nodes.describe_pods([*residents, info], self.resources, shows_priorities=True)
        self.pod = self._pods[info.key]
        self._demand = nodes.state_demand(
            self.pod, info, self.resources, names_namespace=spans_namespaces([*residents, info])
        )
        labels = LabelsInUse([info], residents)
        self.rows = [labels.describe(self._row(name, table), table.node(name)) for name in names]

    def board(self, stand: Stand) -> Board:
        """Return the board of a moment."""
        rows = tuple(self._tried(row, stand) for row in self.rows)
        queue = "unschedulable" if stand.evicted and not stand.settled else "active"
        queue_section = nodes.section(queue, [self.pod._replace(state="acting")])
        rules = tuple(self._rules(stand))
        request_text = needs(self.resources, self.pod.request)
        board = Board(
            nodes.PREEMPTING,
            self.resources,
            rows,
            self.hidden,
            first=self.first,
            queue=(queue_section,),
            rules=rules,
            task=self.pod,
            needs=request_text,
            stage=SCORE if stand.lifted else FILTER,
            chosen=stand.node,
            demands=(self._demand,),
        )
        name = self.pod.name
        if stand.kind == "nobody":
            return board._replace(outcome=Words(f"{name} stays Pending", f"{name} 保持 Pending"))
        if not stand.evicted:
            return board
        row = next(row for row in rows if row.name == stand.node)
        board = board._replace(stage=OUTCOME)
        if not stand.settled:
            return evicted(board, row, self.pod)
        victims = [short(victim.key) for victim in self.found.victims]
        board = replace_row(board, landed(row, self.pod._replace(state="planned"), victims))
        note = Words(f"the room is reserved for {name}", f"腾出的资源留给 {name}")
        return board._replace(outcome=note)

    def _row(self, name: str, table: Any) -> Row:
        """Return a node as the filter saw it, with its Pods in the order of the dry run."""
        reprieves = self.searches[name].reprieves if name in self.searches else ()
        order = {each.pod: place for place, each in enumerate(reprieves)}
        protected = {each.pod for each in reprieves if each.protected}
        infos = sorted(table.infos_on(name), key=lambda info: order.get(info.key, -1))
        tasks = [
            self._pods[info.key]._replace(is_protected=info.key in protected) for info in infos
        ]
        node = Nodes(table, table.rows_of([name]))
        capacity = tuple(int(node.allocatable(resource)[0]) for resource in self.resources)
        row = Row(name, capacity, tuple(tasks))
        if taken := nodes.short_of(row, self.pod.request):
            return row._replace(verdict=shortage(self.resources, self.pod.request, capacity, taken))
        return row._replace(
            verdict=Verdict("cross", (Words("rejected by a filter", "被过滤插件排除"),))
        )

    def _tried(self, row: Row, stand: Stand) -> Row:
        """Return a node during or after the dry run."""
        search = self.searches.get(row.name)
        if not stand.lifted or search is None:
            return row
        if search.candidate is None:
            return row._replace(
                verdict=Verdict("cross", (Words("no eviction helps", "驱逐也无济于事"),))
            )
        done = search.reprieves[: stand.trials]
        ahead = search.reprieves[stand.trials :]
        victims = [short(each.pod) for each in done if not each.spared]
        tasks = with_state(row.tasks, (short(each.pod) for each in ahead), "lifted")
        row = row._replace(tasks=with_state(tasks, victims, "exposed"))
        if ahead:
            return row._replace(verdict=Verdict("dot", (Words("dry run", "试算中"),)))
        verdict = nodes.without(victims, is_chosen=row.name == stand.node)
        return self._compared(row._replace(verdict=verdict), stand)

    def _compared(self, row: Row, stand: Stand) -> Row:
        """Return a candidate with its value for the current criterion, or with why it has lost."""
        for place, asked in enumerate(self.found.rounds[: stand.rounds], start=1):
            criterion, values = self._values(asked)
            if place == stand.rounds:
                row = row._replace(score=Score(values[row.name], name=NAMES[criterion]))
            if row.name not in asked.left:
                # A node that loses a later round would be a confusing rival.
                rival = stand.node or self.found.rounds[stand.rounds - 1].left[0]
                why = _lost(criterion, values[row.name], rival, values[rival])
                tasks = with_state(row.tasks, (task.name for task in row.tasks), "")
                return row._replace(tasks=tasks, verdict=Verdict("dot", (why,)))
        return row

    def _values(self, asked: Any) -> tuple[str, dict[str, str]]:
        """Return the criterion to show for a round, and the value of each node."""
        costs = dict(asked.costs)
        if asked.criterion == "latest_start":
            # The cost is the negated start time in nanoseconds.
            times = {
                node: "–" if -cost >= NOT_YET_NS else f"{-cost / 1e9:.4g} s"
                for node, cost in costs.items()
            }
            return "latest_start", times
        if asked.criterion == "sum_of_priorities":
            candidates = (self.searches[node].candidate for node in costs)
            counts = {each.node: len(each.victims) for each in candidates if each is not None}
            fewest = [node for node in costs if counts[node] == min(counts.values())]
            # Each victim adds 2³¹ to the sum, so usually their number alone decides.
            if len(fewest) < len(costs) and set(fewest) == set(asked.left):
                return "victims", {node: str(count) for node, count in counts.items()}
            least = min(counts.values())
            costs = {node: cost - least * SHIFT for node, cost in costs.items()}
        return asked.criterion, {node: _brief(cost) for node, cost in costs.items()}

    def _rules(self, stand: Stand) -> Iterator[Rule]:
        yield Rule(Words("Criteria, in order", "依次比较"), state="heading")
        for place, criterion in enumerate(CRITERIA, start=1):
            rule = Rule(NAMES[criterion.name])
            if place <= stand.rounds:
                asked = self.found.rounds[place - 1]
                out = len(asked.costs) - len(asked.left)
                is_acting = place == stand.rounds and not stand.node
                rule = Rule(rule.text, f"−{out}" if out else "", "acting" if is_acting else "done")
            yield rule


def _lost(criterion: str, value: str, winner: str, theirs: str) -> Words:
    """Return why a candidate is ruled out, compared with a node that is still in the race."""
    name = NAMES[criterion]
    is_count = criterion in {"victims", "pdb_violations"}
    mine = plural(int(value), name.en.removesuffix("s")) if is_count else f"{name.en} {value}"
    return Words(f"{mine}; {winner} has {theirs}", f"{name.zh}为 {value}，而 {winner} 为 {theirs}")


def _brief(value: int) -> str:
    return (
        str(value) if abs(value) < 100_000 else f"{value:.1e}".replace("e+0", "e").replace("+", "")
    )
