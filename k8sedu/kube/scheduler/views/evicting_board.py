"""The moments of a preemption as boards: the dry run on each node, and the choice among them.

The dry run removes ("lifts") all Pods of lower priority from a node, and tries to put them back one
by one. Each try is a *reprieve*, and the Pods that no longer fit are the victims. The candidate
nodes are then compared in *rounds*, one criterion each; `left` has the nodes that survive a round.
"""

from collections.abc import Iterator
from typing import Any, NamedTuple

from k8sedu.kube.scheduler.preemption.candidates import CRITERIA, SHIFT
from k8sedu.kube.scheduler.preemption.evaluator import Preemption
from k8sedu.kube.scheduler.preemption.victims import NOT_YET_NS
from k8sedu.kube.scheduler.state.nodes import Nodes
from k8sedu.kube.scheduler.state.pods import PodInfo
from k8sedu.kube.scheduler.views import node_rows as nodes
from k8sedu.kube.scheduler.views.cycle_board import add_pod_to_row, replace_row, show_nomination
from k8sedu.kube.scheduler.views.evidence import LabelsInUse
from k8sedu.kube.scheduler.views.pod_rules import spans_namespaces
from k8sedu.kube.scheduler.views.run_words import shorten_pod_key
from k8sedu.language import Words, plural
from k8sedu.workload.views.decision.amounts import describe_needs, shortage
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
    limit_names,
    replace_task_states,
)

NAMES = {
    "pdb_violations": Words("PDB violations", "违反的预算"),
    "highest_priority": Words("top priority", "最高优先级"),
    "sum_of_priorities": Words("priority sum", "优先级之和"),
    "victims": Words("victims", "牺牲者"),
    "latest_start": Words("start time", "启动时间"),
}
"""Criterion → its name beside a value."""
COUNTED_NOUNS = {"pdb_violations": "PDB violation", "victims": "victim"}
"""Criterion → what it counts, for those whose value is a count."""


class PreemptionProgress(NamedTuple):
    """The progress of the preemption."""

    kind: str
    """The name of the moment; "nobody" if no eviction helps."""
    lifted: bool = False
    """Whether the dry run has removed the Pods of lower priority."""
    trials: int = 0
    """How many Pods it has tried to put back on each node."""
    left: tuple[str, ...] = ()
    """The remaining candidates."""
    rounds: int = 0
    """How many criteria have been applied."""
    node: str = ""
    """The chosen node, once there is one."""
    evicted: bool = False
    settled: bool = False
    """Whether the victims have terminated."""


class PreemptionBoards:
    """Turns the moments of one preemption into boards; `cluster` is the one before it."""

    def __init__(self, preemption: Preemption, cluster: Any) -> None:
        self.found = preemption
        info = PodInfo(preemption.pod)
        self.resources = nodes.resources_for(info, map(cluster.table.infos_on, cluster.table.names))
        self.searches = {search.node: search for search in preemption.searches}
        self.trials = sum(len(search.reprieves) for search in preemption.searches)
        self.longest = max(len(search.reprieves) for search in preemption.searches)
        """The most Pods that the dry run tries to put back on one node."""
        finalists = (
            node for comparison in reversed(preemption.rounds) for node, _ in comparison.costs
        )
        self.first = tuple(dict.fromkeys((preemption.nominated_node, *finalists, *self.searches)))
        """The nodes that most deserve a row: the winner, then those that were ruled out last."""
        names = limit_names(cluster.table.names, self.first, nodes.MAX_DRAWN_NODES)
        hidden_count = len(cluster.table.names) - len(names)
        self.hidden = Hidden(hidden_count, rejected=hidden_count)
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
        self.rows = [
            labels.describe(self._build_row(name, table), table.node(name)) for name in names
        ]

    def board(self, progress: PreemptionProgress) -> Board:
        """Return the board of a moment."""
        rows = tuple(self._apply_dry_run(row, progress) for row in self.rows)
        queue = "unschedulable" if progress.evicted and not progress.settled else "active"
        queue_section = nodes.section(queue, [self.pod._replace(state="acting")])
        rules = tuple(self._list_rules(progress))
        request_text = describe_needs(self.resources, self.pod.request)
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
            stage=SCORE if progress.lifted else FILTER,
            chosen=progress.node,
            demands=(self._demand,),
        )
        name = self.pod.name
        if progress.kind == "nobody":
            return board._replace(outcome=Words(f"{name} stays Pending", f"{name} 保持 Pending"))
        if not progress.evicted:
            return board
        row = next(row for row in rows if row.name == progress.node)
        board = board._replace(stage=OUTCOME)
        if not progress.settled:
            return show_nomination(board, row, self.pod)
        victims = [shorten_pod_key(victim.key) for victim in self.found.victims]
        board = replace_row(board, add_pod_to_row(row, self.pod._replace(state="planned"), victims))
        note = Words(f"the room is reserved for {name}", f"腾出的资源留给 {name}")
        return board._replace(outcome=note)

    def _build_row(self, name: str, table: Any) -> Row:
        """Return a node as the filter saw it, with its Pods in the order of the dry run."""
        reprieves = self.searches[name].reprieves if name in self.searches else ()
        order = {reprieve.pod: position for position, reprieve in enumerate(reprieves)}
        protected = {reprieve.pod for reprieve in reprieves if reprieve.protected}
        infos = sorted(table.infos_on(name), key=lambda info: order.get(info.key, -1))
        tasks = [
            self._pods[info.key]._replace(is_protected=info.key in protected) for info in infos
        ]
        node = Nodes(table, table.rows_of([name]))
        capacity = tuple(int(node.allocatable(resource)[0]) for resource in self.resources)
        row = Row(name, capacity, tuple(tasks))
        if in_use := nodes.find_shortages(row, self.pod.request):
            return row._replace(
                verdict=shortage(self.resources, self.pod.request, capacity, in_use)
            )
        return row._replace(
            verdict=Verdict("cross", (Words("rejected by a filter", "被过滤插件排除"),))
        )

    def _apply_dry_run(self, row: Row, progress: PreemptionProgress) -> Row:
        """Return a node during or after the dry run."""
        search = self.searches.get(row.name)
        if not progress.lifted or search is None:
            return row
        if search.candidate is None:
            return row._replace(
                verdict=Verdict("cross", (Words("no eviction helps", "驱逐也无济于事"),))
            )
        tried = search.reprieves[: progress.trials]
        untried = search.reprieves[progress.trials :]
        victims = [shorten_pod_key(reprieve.pod) for reprieve in tried if not reprieve.spared]
        tasks = replace_task_states(
            row.tasks, (shorten_pod_key(reprieve.pod) for reprieve in untried), "lifted"
        )
        row = row._replace(tasks=replace_task_states(tasks, victims, "exposed"))
        if untried:
            return row._replace(verdict=Verdict("dot", (Words("dry run", "试算中"),)))
        verdict = nodes.build_candidate_verdict(victims, is_chosen=row.name == progress.node)
        return self._apply_criteria(row._replace(verdict=verdict), progress)

    def _apply_criteria(self, row: Row, progress: PreemptionProgress) -> Row:
        """Return a candidate with its value for the current criterion, or with why it has lost."""
        for number, comparison in enumerate(self.found.rounds[: progress.rounds], start=1):
            criterion, values = self._format_costs(comparison)
            if number == progress.rounds:
                row = row._replace(score=Score(values[row.name], name=NAMES[criterion]))
            if row.name not in comparison.left:
                # Compare with a node that is still in the race, not one that has lost since.
                rival = progress.node or self.found.rounds[progress.rounds - 1].left[0]
                why = _explain_loss(criterion, values[row.name], rival, values[rival])
                tasks = replace_task_states(row.tasks, (task.name for task in row.tasks), "")
                return row._replace(tasks=tasks, verdict=Verdict("dot", (why,)))
        return row

    def _format_costs(self, comparison: Any) -> tuple[str, dict[str, str]]:
        """Return the criterion to show for a round, and the value of each node."""
        costs = dict(comparison.costs)
        if comparison.criterion == "latest_start":
            # The cost is the negated start time in nanoseconds.
            times = {
                node: "–" if -cost >= NOT_YET_NS else f"{-cost / 1e9:.4g} s"
                for node, cost in costs.items()
            }
            return "latest_start", times
        if comparison.criterion == "sum_of_priorities":
            candidates = (self.searches[node].candidate for node in costs)
            counts = {
                candidate.node: len(candidate.victims)
                for candidate in candidates
                if candidate is not None
            }
            fewest = [node for node in costs if counts[node] == min(counts.values())]
            # Each victim adds 2³¹ to the sum, so usually their number alone decides.
            if len(fewest) < len(costs) and set(fewest) == set(comparison.left):
                return "victims", {node: str(count) for node, count in counts.items()}
            # Remove the multiples of 2³¹ that all sums share, so that the numbers are readable.
            min_victims = min(counts.values())
            costs = {node: cost - min_victims * SHIFT for node, cost in costs.items()}
        return comparison.criterion, {
            node: _abbreviate_number(cost) for node, cost in costs.items()
        }

    def _list_rules(self, progress: PreemptionProgress) -> Iterator[Rule]:
        yield Rule(Words("Criteria, in order", "依次比较"), state="heading")
        for number, criterion in enumerate(CRITERIA, start=1):
            rule = Rule(NAMES[criterion.name])
            if number <= progress.rounds:
                comparison = self.found.rounds[number - 1]
                ruled_out = len(comparison.costs) - len(comparison.left)
                is_acting = number == progress.rounds and not progress.node
                rule = Rule(
                    rule.text,
                    f"−{ruled_out}" if ruled_out else "",
                    "acting" if is_acting else "done",
                )
            yield rule


def _explain_loss(criterion: str, value: str, rival: str, rival_value: str) -> Words:
    """Return why a candidate is ruled out, compared with a node that is still in the race."""
    name = NAMES[criterion]
    noun = COUNTED_NOUNS.get(criterion)
    cost = plural(int(value), noun) if noun else f"{name.en} {value}"
    return Words(
        f"{cost}; {rival} has {rival_value}", f"{name.zh}为 {value}，而 {rival} 为 {rival_value}"
    )


def _abbreviate_number(value: int) -> str:
    """Write a large number with an exponent: 2147483648 becomes "2.1e9"."""
    return (
        str(value) if abs(value) < 100_000 else f"{value:.1e}".replace("e+0", "e").replace("+", "")
    )
