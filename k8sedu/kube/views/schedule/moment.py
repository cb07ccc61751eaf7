"""A cluster at one moment, drawn like a run of kube-scheduler: each node with its stored Pods.

If a Pod is Pending, the nodes also show why they rejected it at its last attempt.
"""

from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from typing import cast

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.api.objects.meta import REVISION
from k8sedu.kube.api.pod_resources import whole
from k8sedu.kube.apiserver.printing.pod_cells import pod_cells
from k8sedu.kube.scheduler.explain.cluster_schedule import Refusal, ScheduleState
from k8sedu.kube.scheduler.frames import BudgetFrame, describe_budget
from k8sedu.kube.scheduler.state.cluster import FINISHED
from k8sedu.kube.scheduler.state.pods import PodInfo
from k8sedu.kube.scheduler.views import node_rows
from k8sedu.kube.scheduler.views.evidence import Evidence, LabelsInUse
from k8sedu.kube.scheduler.views.footnotes import note_budgets, note_events
from k8sedu.kube.scheduler.views.picture.film import draw_film
from k8sedu.kube.scheduler.views.pod_rules import list_topology_keys, spans_namespaces
from k8sedu.kube.scheduler.views.run_board import describe_changes, describe_outage
from k8sedu.kube.scheduler.views.run_words import shorten_pod_key
from k8sedu.kube.scheduler.views.spread_counts import NodeWithPods, SpreadCounter
from k8sedu.kube.views.looks import NODE_LOOKS, node_state
from k8sedu.kube.views.one_pod.pending import explain_no_attempt
from k8sedu.kube.views.schedule.placements import read_readiness
from k8sedu.kube.views.script_steps import SCRIPT_STEPS, read_script_step
from k8sedu.language import Words, as_bilingual, inflect, join_with_commas, plural, say
from k8sedu.stage.animation.document import Document
from k8sedu.stage.layout.script_note import ScriptEvent
from k8sedu.stage.scenes.axis import duration
from k8sedu.trace import Step, Trace
from k8sedu.workload.views.decision.board import (
    Board,
    Demand,
    Footnote,
    Hidden,
    Moment,
    Row,
    Section,
    Task,
    Verdict,
    limit_names,
)
from k8sedu.workload.views.owners import color_owners


def draw_moment(
    run: Trace, state: ScheduleState, *, last: Step, time_us: int, focus: Collection[str] | None
) -> Document:
    """Return a film with one picture. `state` is the cluster after the step `last`.

    `focus` has the keys of the Pods whose rules and rejections are shown; None stands for all.
    """
    cluster = ClusterBoard(state, focus)
    events = list(_list_events(run, last))
    footnotes: tuple[Footnote, ...] = (note_events(events),) if events else ()
    # The status of a budget means nothing before its controller has seen it.
    budgets = [budget for budget in state.budgets if budget.status.observed_generation]
    if budgets:
        statuses = tuple(cast("BudgetFrame", describe_budget(budget)) for budget in budgets)
        footnotes = (note_budgets(statuses), *footnotes)
    board = cluster.build_board()._replace(clock_us=time_us, footnotes=footnotes)
    title = cluster.write_title(time_us)
    moment = Moment(time_us, last.kind, last.actor, board, title, caption=title)
    return draw_film([moment], title=title)


class ClusterBoard:
    """Arranges the Pods that wait for a node or hold resources on one."""

    def __init__(self, state: ScheduleState, focus: Collection[str] | None) -> None:
        self._state = state
        self._pods = [
            PodInfo(pod) for pod in state.pods.values() if pod.status.phase not in FINISHED
        ]
        self._in_focus = [pod for pod in self._pods if focus is None or pod.key in focus]
        self._pending = [pod for pod in self._pods if not pod.spec.node_name]
        # A Pod that the scheduler has rejected says more than one that it has not tried.
        waiting = [pod for pod in self._in_focus if not pod.spec.node_name]
        self._subject = min(waiting, key=lambda pod: not self._find_refusal(pod), default=None)
        self._residents: dict[str, list[PodInfo]] = {name: [] for name in state.nodes}
        for pod in self._pods:
            if pod.spec.node_name:
                self._residents.setdefault(pod.spec.node_name, []).append(pod)
        requested = (name for pod in (*waiting, *self._pods) for name in pod.requests)
        self._resources = tuple(dict.fromkeys(("cpu", *requested)))[: node_rows.MAX_BARS]
        self._tasks = self._describe_pods()
        self._labels = LabelsInUse(self._in_focus, self._pods)

    def build_board(self) -> Board:
        """Return the nodes, the queue, and what the Pods demand."""
        troubled = [name for name in self._residents if self._find_trouble(name)]
        occupied = [pod.spec.node_name for pod in self._in_focus if pod.spec.node_name]
        first = tuple(dict.fromkeys((*troubled, *occupied)))
        names = limit_names(list(self._residents), first, node_rows.MAX_DRAWN_NODES)
        outage = describe_outage(
            has_scheduler=self._state.has_scheduler, has_api_server=self._state.has_api_server
        )
        board = Board(
            node_rows.BINDING,
            self._resources,
            tuple(map(self._build_row, names)),
            Hidden(len(self._residents) - len(names)),
            first=first,
            queue=tuple(self._list_queue_sections()),
            status=outage,
            is_failing=bool(outage),
            demands=self._list_demands(),
        )
        candidates = [self._subject] if self._subject else self._in_focus
        if spread := next((pod for pod in candidates if list_topology_keys([pod])), None):
            zone_counts = self._gather_evidence(spread).count_zones(self._labels)
            board = board._replace(zone_counts=zone_counts)
        return self._add_rejections(board, self._subject) if self._subject else board

    def write_title(self, time_us: int) -> Words:
        """Return the time, and the number of Pods in each state."""
        bound = [pod for pod in self._pods if pod.spec.node_name]
        staying = [pod for pod in bound if not pod.pod.metadata.deletion_timestamp]
        stranded = list(filter(self._find_trouble, (pod.spec.node_name for pod in staying)))
        count = len(staying)
        scheduled = Words(f"{plural(count, 'Pod')} scheduled", f"{count} 个 Pod 已调度")
        if stranded:
            forms = "{x} ({n} on {nodes})", "{x}（{n} 个在故障节点上）"
            nodes = inflect(len(set(stranded)), "a failed node", "failed nodes")
            scheduled = say(*forms, x=scheduled, n=len(stranded), nodes=nodes)
        clauses = [scheduled]
        if self._pending:
            clauses.append(say("{n} pending", "{n} 个在等待", n=len(self._pending)))
        if leaving := len(bound) - count:
            clauses.append(say("{n} terminating", "{n} 个正在终止", n=leaving))
        return say("At {t}: {x}", "{t} 时：{x}", t=duration(time_us), x=join_with_commas(clauses))

    def _explain_waiting(self, pod: PodInfo) -> Words:
        if refusal := self._find_refusal(pod):
            return say("last tried at {t}", "最近一次尝试在 {t}", t=duration(refusal.time_us))
        if self._state.has_scheduler and _is_queued(pod.pod):
            return Words("not bound yet", "尚未绑定")
        cause, _ = explain_no_attempt(pod.pod)
        return cause

    def _find_refusal(self, pod: PodInfo) -> Refusal | None:
        return self._state.refusals.get(pod.pod.metadata.uid)

    def _describe_pods(self) -> dict[str, Task]:
        """Return the Pods as they are drawn. During a rollout, each revision is a group."""
        has_priorities = len({pod.priority for pod in self._pods}) > 1
        tasks = node_rows.describe_pods(
            self._pods, self._resources, shows_priorities=has_priorities
        )
        groups = {
            pod.key: (tasks[pod.key].owner, self._find_revision(pod.pod)) for pod in self._pods
        }
        revision_counts = Counter(owner for owner, _ in dict.fromkeys(groups.values()))
        owners = {
            key: f"{owner} rev {revision}" if revision and revision_counts[owner] > 1 else owner
            for key, (owner, revision) in groups.items()
        }
        colors = color_owners(owners.values())
        return {
            pod.key: tasks[pod.key]._replace(
                owner=owners[pod.key],
                role=colors[owners[pod.key]],
                state="victim" if pod.pod.metadata.deletion_timestamp else "",
            )
            for pod in self._pods
        }

    def _find_revision(self, pod: Pod) -> str:
        owner = pod.controller
        replica_set = (
            self._state.replica_sets.get(f"{pod.namespace}/{owner.name}") if owner else None
        )
        return replica_set.metadata.annotations.get(REVISION, "") if replica_set else ""

    def _find_trouble(self, name: str) -> tuple[Words, ...]:
        node = self._state.nodes.get(name)
        if node is None:
            return (Words("no such node", "节点不存在"),)
        look = "NotReady"  # a Node object without a machine never gets a heartbeat
        if machine := self._state.machines.get(name):
            look = node_state(machine.evolve(ready=read_readiness(node), unschedulable=False))
        return () if look == "Ready" else (NODE_LOOKS[look].words,)

    def _build_row(self, name: str) -> Row:
        node = self._state.nodes.get(name)
        allocatable = whole(node.status.allocatable) if node else {}
        tasks = [self._tasks[pod.key] for pod in self._residents[name]]
        tasks += [
            self._tasks[pod.key]._replace(state="planned")
            for pod in self._pending
            if pod.pod.status.nominated_node_name == name
        ]
        trouble = self._find_trouble(name)
        row = Row(
            name,
            tuple(allocatable.get(resource, 0) for resource in self._resources),
            tuple(tasks),
            is_down=bool(trouble),
            notes=trouble,
            pod_limit=allocatable.get("pods"),
        )
        notes = _note_statuses(self._residents[name])
        row = row._replace(verdict=describe_changes(row, notes))
        return self._labels.describe(row, node) if node else row

    def _list_queue_sections(self) -> Iterator[Section]:
        sections: dict[str, list[Task]] = {}
        for pod in self._pending:
            queue = "unschedulable" if self._find_refusal(pod) else "active"
            if pod.spec.scheduling_gates:
                queue = "gated"
            elif not (self._state.has_scheduler and _is_queued(pod.pod)):
                queue = "outside"
            sections.setdefault(queue, []).append(self._tasks[pod.key])
        for queue, tasks in sections.items():
            yield node_rows.section(queue, tasks)

    def _list_demands(self) -> tuple[Demand, ...]:
        """Return the demand of the Pending Pod, or else those of the owners, the newest first."""
        names_namespace = spans_namespaces(self._pods)

        def state_demand(pod: PodInfo) -> Demand:
            task = self._tasks[pod.key]
            return node_rows.state_demand(
                task, pod, self._resources, names_namespace=names_namespace
            )

        if self._subject:
            task, clauses = state_demand(self._subject)
            return (Demand(task, (*clauses, self._explain_waiting(self._subject))),)
        tasks = {(task.owner, clauses): task for task, clauses in map(state_demand, self._in_focus)}
        # A demand goes by its owner's name only if all Pods of that owner share it.
        variants = Counter(owner for owner, _ in tasks)
        return tuple(
            Demand(
                task._replace(name=owner if variants[owner] == 1 else task.name, state=""), clauses
            )
            for (owner, clauses), task in reversed(tasks.items())
        )

    def _gather_evidence(self, pod: PodInfo) -> Evidence:
        sites = {
            name: NodeWithPods(
                node, {shorten_pod_key(info.key): info for info in self._residents[name]}
            )
            for name, node in self._state.nodes.items()
        }
        return Evidence(pod, sites, SpreadCounter())

    def _add_rejections(self, board: Board, pod: PodInfo) -> Board:
        """Give each node that is not nominated its rejection of a Pod, if that still holds."""
        refusal = self._find_refusal(pod)
        if refusal is None:
            return board
        evidence = self._gather_evidence(pod)
        task = self._tasks[pod.key]

        def find_verdict(row: Row) -> Verdict | None:
            if row.name == pod.pod.status.nominated_node_name:
                return row.verdict
            recorded = refusal.reasons.get(row.name, ())
            messages = evidence.update_rejection(row, recorded, task, self._resources)
            if not messages:
                return row.verdict
            verdict = node_rows.build_rejection_verdict(
                row, messages, self._resources, task.request
            )
            return evidence.explain(verdict, row.name, messages)

        rows = tuple(row._replace(verdict=find_verdict(row)) for row in board.rows)
        return board._replace(rows=rows, task=task._replace(about=refusal.message))


def _is_queued(pod: Pod) -> bool:
    return pod.spec.scheduler_name == "default-scheduler" and not pod.spec.scheduling_gates


def _note_statuses(pods: Sequence[PodInfo]) -> tuple[Words, ...]:
    """Count the Pods that hold resources without running, by their STATUS in kubectl."""
    staying = (info.pod for info in pods if not info.pod.metadata.deletion_timestamp)
    counts = Counter(pod_cells(pod, 0).status for pod in staying)
    del counts["Running"]
    return tuple(
        Words(f"{plural(count, 'Pod')}: {status}", f"{count} 个 Pod：{status}")
        for status, count in counts.items()
    )


def _list_events(run: Trace, last: Step) -> Iterator[ScriptEvent]:
    """Yield the faults and commands so far, except for the commands that set the cluster up."""
    for step in run.steps[: last.index + 1]:
        if step.kind in SCRIPT_STEPS and (step.time_us or step.kind == "fault"):
            line = read_script_step(run.script, step)
            label = Words(*(text.partition("\n")[0] for text in line.label))
            targets = (step.actor,) if step.kind == "fault" else ()
            yield ScriptEvent(step.time_us, as_bilingual(line.topic), label, targets)
