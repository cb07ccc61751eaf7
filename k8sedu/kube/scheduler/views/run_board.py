"""A frame of a scheduler's run as a board: the parts of the queue, and the nodes with their Pods.

A node counts what the scheduler counts: its Pods, also those that are terminating or only assumed,
and, as outlines, the Pods that are nominated for it.

A run describes its workload as Borg does: a Pod has a *key* (`default/web-0`) and runs a *task*
(`web/0`) of a *job* (`web`). A `Task` is a Pod as it is drawn, and a `Demand` is its request and
its rules in words. A frame's `more` has the parts that only Kubernetes has.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cache, lru_cache, partial
from math import inf
from typing import cast

from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.objects import Node, Pod
from k8sedu.kube.api.times import to_text
from k8sedu.kube.scheduler.frames import (
    BudgetFrame,
    KubeParts,
    NodeFrame,
    PodFrame,
    RunFrame,
    frame_of,
)
from k8sedu.kube.scheduler.state.pods import PodInfo
from k8sedu.kube.scheduler.views import node_rows as nodes
from k8sedu.kube.scheduler.views.evidence import Evidence, LabelsInUse
from k8sedu.kube.scheduler.views.footnotes import (
    note_budgets,
    note_selected_pods,
)
from k8sedu.kube.scheduler.views.pod_rules import list_topology_keys, spans_namespaces
from k8sedu.kube.scheduler.views.run_profile import RunProfile
from k8sedu.kube.scheduler.views.run_source import RunSource
from k8sedu.kube.scheduler.views.run_words import shorten_pod_key
from k8sedu.kube.scheduler.views.spread_counts import NodeWithPods, SpreadCounter
from k8sedu.kube.views.looks import NODE_LOOKS
from k8sedu.language import Words, as_bilingual, join_with_commas, plural, say
from k8sedu.trace import Frozen, LineRecord, Step, Trace
from k8sedu.workload.older_pods import name_pods
from k8sedu.workload.views.decision import runs
from k8sedu.workload.views.decision.amounts import describe_needs
from k8sedu.workload.views.decision.board import (
    Board,
    Demand,
    Footnote,
    Hidden,
    Row,
    Section,
    State,
    Task,
    Verdict,
    ZoneCount,
    limit_names,
)
from k8sedu.workload.views.owners import color_owners, group_tasks
from k8sedu.workload.views.palette import Meaning

DEPARTURES = {
    "preempt": ("{pods} preempted by {by}", "{pods} 被 {by} 抢占"),
    "drain": ("drained: {pods}", "被腾空：{pods}"),
    "evict": ("evicted: {pods}", "被驱逐：{pods}"),
    "taint": ("evicted by a taint: {pods}", "被污点驱逐：{pods}"),
}
"""Why Pods had to leave a node → what the node says about them from then on."""
UNREACHABLE_TAINT = "node.kubernetes.io/unreachable:NoSchedule"


class RunBoards:
    """Turns the frames of one run into boards. Given its `steps`, nodes list their evicted Pods.

    With `is_lazy`, the boards are sketches; see `Board.complete`.
    """

    def __init__(
        self,
        parameters: Frozen,
        *,
        colour: Meaning = "priority",
        steps: Sequence[Step] = (),
        script: Iterable[LineRecord] = (),
        is_lazy: bool = False,
    ) -> None:
        self.parameters = parameters
        self._is_lazy = is_lazy
        self.resources = runs.resources_of(parameters)
        self.source = RunSource(steps)
        self.profile = RunProfile(parameters, self.source.profile)
        self.infos = {task: self._read_task(task) for task in parameters.pods}
        self.labels = LabelsInUse(list(dict.fromkeys(self.infos.values())))
        self._spans_namespaces = spans_namespaces(self.infos.values())
        self._owners = group_tasks(parameters)
        self._colors = self.choose_colors(self._owners.values())
        self._user_colors = runs.user_colors(parameters.jobs) if colour == "user" else {}
        self._priorities = {task: self.job(task).priority for task in self.infos}
        self._departures: dict[str, list[Step]] = {}
        """Node → the steps that evict Pods from it."""
        self._drains: dict[str, list[LineRecord]] = {}
        """Node → the lines that drain it."""
        for line in script:
            if line.kind == "drain":
                self._drains.setdefault(line.arguments.node, []).append(line)
        self._task_by_pod: dict[str, str] = {}
        self._arrivals_us: dict[str, int] = {} if steps else dict.fromkeys(parameters.jobs, 0)
        """Job → when its first Pod appears."""
        for step in steps:
            self._read_step(step)
        self._has_priorities = len(set(self._priorities.values())) > 1
        self._pod_cache: dict[tuple[str, str, State], Task] = {}
        self._row_cache: dict[tuple[object, ...], Row] = {}
        self._sketched_nodes: object = None
        """The nodes of the latest sketch with their marks, whose rows are in `_empty_rows`."""
        self._empty_rows: dict[str, Row] = {}
        self._silent_nodes: list[str] = []
        self._demands = self._collect_timed_demands()
        self._spread_counter = SpreadCounter()
        owned = dict.fromkeys((self._owners[task], info) for task, info in self.infos.items())
        self._selector_footnotes = tuple(
            note_selected_pods((info for _, info in owned), list(owned))
        )
        self._pod_with_topology_rule = next(
            (pod for pod in self.infos.values() if list_topology_keys([pod])), None
        )

    @classmethod
    def of(cls, run: Trace, *, colour: Meaning = "priority", is_lazy: bool = False) -> RunBoards:
        """Return the boards of a run, whichever release has recorded it."""
        run = name_pods(run)
        return cls(
            run.parameters, colour=colour, steps=run.steps, script=run.script, is_lazy=is_lazy
        )

    def choose_colors(self, owners: Iterable[str]) -> dict[str, str]:
        """Return the color of each owner."""
        return color_owners(owners)

    def _read_task(self, task: str, *, is_terminating: bool = False) -> PodInfo:
        pod = self.parameters.pods[task]
        namespace = pod.key.partition("/")[0]
        release = self.parameters.release
        return _read_pod(namespace, pod.labels, pod.rules, release, is_terminating=is_terminating)

    def _read_step(self, step: Step) -> None:
        """Note the priority, arrival or eviction that a step reveals."""
        key = step.detail.get("pod", "")
        # Only the API server knows the value of a Pod's PriorityClass.
        if pod := frame_of(step).more.pods.get(key):
            self._priorities[pod.task] = pod.priority
            self._task_by_pod[key] = pod.task
            self._arrivals_us.setdefault(pod.task.rpartition("/")[0], step.time_us)
        if step.kind == "submit":
            self._arrivals_us.setdefault(step.detail.job, step.time_us)
        if step.kind == "terminate" and step.detail.why in DEPARTURES and key in self._task_by_pod:
            self._departures.setdefault(step.detail.node, []).append(step)

    def list_demands(self, time_us: int) -> tuple[Demand, ...]:
        """Return the demands of the Pods that have arrived by this time."""
        return tuple(demand for demand, since_us in self._demands if since_us <= time_us)

    def _collect_timed_demands(self) -> list[tuple[Demand, float]]:
        """Return what the Pods of each owner demand, and since when; those with rules first."""
        # Pods with the same owner, request and rules form a group, which has one demand.
        since_us: dict[tuple[str, tuple[Words, ...]], float] = {}
        groups: dict[tuple[str, tuple[Words, ...]], list[Task]] = {}
        for task, template in self.parameters.pods.items():
            pod, clauses = self.demand(template.key, task)
            group = pod.owner, clauses
            groups.setdefault(group, []).append(pod)
            arrival_us = self._arrivals_us.get(task.rpartition("/")[0], inf)
            since_us[group] = min(since_us.get(group, inf), arrival_us)
        groups_per_owner = Counter(owner for owner, _ in groups)
        # A demand goes by its owner's name if that is unambiguous. This includes a controller with
        # a single Pod, because the rules also apply to that Pod's replacements.
        controllers = {
            self._owners[task] for task, pod in self.parameters.pods.items() if pod.owner
        }
        demands = []
        for (owner, clauses), pods in groups.items():
            is_shared = len(pods) > 1 or owner in controllers
            name = owner if is_shared and groups_per_owner[owner] == 1 else pods[0].name
            demand = Demand(pods[0]._replace(name=name, state="", about=""), clauses)
            demands.append((demand, since_us[owner, clauses]))
        # The Pods that come last are usually what a run is about.
        demands.reverse()
        # A demand with a single clause has a request, but no rules.
        return sorted(demands, key=lambda dated: len(dated[0].clauses) == 1)

    def job(self, task: str) -> Frozen:
        """Return the job of a task."""
        job: Frozen = self.parameters.jobs[task.rpartition("/")[0]]
        return job

    def pod(self, key: str, task: str, state: State = "") -> Task:
        """Return the Pod with this key, which runs this task."""
        if (key, task, state) not in self._pod_cache:
            job = self.job(task)
            owner = self._owners[task]
            request = runs.vector(job.request, self.resources)
            role = self._user_colors.get(job.user) or self._colors[owner]
            priority = self._priorities[task]
            pod = nodes.pod_task(shorten_pod_key(key), priority, self.resources, request, role=role)
            tag = pod.tag if self._has_priorities else ""
            self._pod_cache[key, task, state] = pod._replace(state=state, owner=owner, tag=tag)
        return self._pod_cache[key, task, state]

    def needs(self, task: str) -> Words:
        """Return the requirements of a task in words."""
        job = self.job(task)
        constraints = [f"{key}={value}" for key, value in job.get("constraints", {}).items()]
        return describe_needs(self.resources, runs.vector(job.request, self.resources), constraints)

    def demand(self, key: str, task: str) -> Demand:
        """Return a Pod with its request and its rules."""
        pod = self.pod(key, task)
        others = self.parameters.pods[task].get("other_requests", {})  # these have no bars
        return nodes.state_demand(
            pod._replace(request=(*pod.request, *others.values())),
            self.infos[task],
            (*self.resources, *others),
            names_namespace=self._spans_namespaces,
        )

    def gather_evidence(self, info: PodInfo, frame: RunFrame) -> Evidence:
        """Check a Pod's rules against the nodes of a frame, with their bound and assumed Pods."""
        kube = frame.more
        pods: dict[str, dict[str, PodInfo]] = {}
        for key, pod in kube.pods.items():
            if not pod.node and key not in kube.assumed:
                continue
            resident = self.infos[pod.task]
            if pod.phase == "Terminating":
                resident = self._read_task(pod.task, is_terminating=True)
            pods.setdefault(pod.node or kube.assumed.get(key, ""), {})[shorten_pod_key(key)] = (
                resident
            )
        sites = {
            name: NodeWithPods(read_node(name, node), pods.get(name, {}))
            for name, node in kube.nodes.items()
        }
        return Evidence(info, sites, self._spread_counter)

    def list_footnotes(self, step: Step) -> tuple[Footnote, ...]:
        """Return the footnotes about Pods."""
        budgets = list_budgets(frame_of(step).more)
        return (
            (*self._selector_footnotes, note_budgets(budgets))
            if budgets
            else self._selector_footnotes
        )

    def board(
        self,
        frame: RunFrame,
        time_us: int,
        first: Iterable[str] = (),
        *,
        acting: Iterable[str] = (),
    ) -> Board:
        """Return the cluster. The nodes in `first` are sure to get a row, and the Pods whose keys
        are in `acting` stand out.
        """
        kube = frame.more
        self._sketch_nodes(frame)
        important = tuple(dict.fromkeys([*first, *kube.nominated, *self._silent_nodes]))
        existing = _list_existing_nodes(frame)
        names = limit_names(existing, important, nodes.MAX_DRAWN_NODES)
        status = describe_outage(
            has_scheduler=kube.scheduler.works, has_api_server=kube.apiserver.works
        )
        board = Board(
            nodes.BINDING,
            self.resources,
            tuple(map(self._empty_rows.__getitem__, names)),
            Hidden(len(existing) - len(names)),
            first=important,
            clock_us=time_us,
            status=status,
            is_failing=bool(status),
            demands=self.list_demands(time_us),
        )
        highlighted = set(acting)
        sketch = board._replace(
            contents=cache(partial(self._add_pods, board, frame, time_us, highlighted)),
            build_queue=cache(lambda: tuple(self._build_queue_sections(kube, highlighted))),
        )
        return sketch if self._is_lazy else sketch.complete()

    def _sketch_nodes(self, frame: RunFrame) -> None:
        """Prepare the rows of a frame without their Pods. Most steps change no node."""
        nodes = frame.more.nodes, [machine.up for machine in frame.machines.values()]
        if nodes != self._sketched_nodes:
            self._sketched_nodes = nodes
            self._empty_rows = {name: self._build_row(frame, name) for name in frame.machines}
            self._silent_nodes = [
                name for name, node in frame.more.nodes.items() if find_trouble(node)
            ]

    def _add_pods(self, board: Board, frame: RunFrame, time_us: int, acting: set[str]) -> Board:
        pods = self._group_pods_by_node(frame.more, acting)
        rows = []
        for row in board.rows:
            departures = self.recall_departures(frame, time_us, row.name)
            rows.append(self._fill_row(row, tuple(pods.get(row.name, ())), departures))
        return board._replace(rows=tuple(rows), zone_counts=self._count_zones(frame))

    def list_pods(self, frames: Iterable[RunFrame]) -> list[Task]:
        """Return the Pods that are in any of these frames."""
        pods: dict[str, PodFrame] = {}
        for frame in frames:
            pods.update(frame.more.pods)
        return [self.pod(key, pod.task) for key, pod in pods.items()]

    def _count_zones(self, frame: RunFrame) -> tuple[ZoneCount, ...]:
        if self._pod_with_topology_rule is None:
            return ()
        return self.gather_evidence(self._pod_with_topology_rule, frame).count_zones(self.labels)

    def _group_pods_by_node(self, kube: KubeParts, highlighted: set[str]) -> dict[str, list[Task]]:
        """Return the Pods of each node."""
        pods: dict[str, list[Task]] = {}
        for key, pod in kube.pods.items():
            state: State = "acting" if key in highlighted else ""
            if node := pod.node or kube.assumed.get(key):
                state = "victim" if pod.phase == "Terminating" else state
                pods.setdefault(node, []).append(self.pod(key, pod.task, state))
            elif pod.nominated:
                pods.setdefault(pod.nominated, []).append(self.pod(key, pod.task, "planned"))
        return pods

    def _build_row(self, frame: RunFrame, name: str) -> Row:
        node = frame.more.nodes.get(name)
        if node and not frame.machines[name].up and UNREACHABLE_TAINT not in node.taints:
            # This taint follows the mark at once, but without a step that could show it.
            taints = (*node.taints, UNREACHABLE_TAINT)
            node = cast("NodeFrame", cast("Frozen", node).evolve(taints=taints))
        if (name, node) not in self._row_cache:
            machine = frame.machines[name]
            trouble = find_trouble(node)
            capacity = runs.vector(machine.capacity, self.resources)
            details = tuple((key, str(value)) for key, value in machine.attributes.items())
            row = Row(
                name,
                capacity,
                is_down=bool(trouble),
                details=details,
                notes=trouble,
                pod_limit=self.source.pod_limits.get(name),
            )
            self._row_cache[name, node] = (
                self.labels.describe(row, read_node(name, node)) if node else row
            )
        return self._row_cache[name, node]

    def _fill_row(self, empty: Row, pods: tuple[Task, ...], departures: tuple[Words, ...]) -> Row:
        row = self._row_cache.get((empty, pods, departures))
        if row is None:
            row = empty._replace(tasks=pods)
            row = row._replace(verdict=describe_changes(row, departures))
            self._row_cache[empty, pods, departures] = row
        return row

    def recall_departures(self, frame: RunFrame, time_us: int, node: str) -> tuple[Words, ...]:
        """Return notes on the Pods evicted from a node so far, and on what blocks its drain."""
        if node not in self._departures and node not in self._drains:
            return ()
        steps_by_reason: dict[str, list[Step]] = {}
        for step in self._departures.get(node, ()):
            key = step.detail.pod
            pod = frame.more.pods.get(key)
            # Several steps have the same time, so there the frame decides.
            is_leaving = pod is None or pod.phase == "Terminating"
            if step.time_us < time_us or (step.time_us == time_us and is_leaving):
                steps_by_reason.setdefault(step.detail.why, []).append(step)
        notes = list(map(self._describe_departures, steps_by_reason.values()))
        if budget := self.find_blocking_budget(frame, time_us, node):
            templates = "PodDisruptionBudget {x} blocks the drain", "干扰预算 {x} 阻止腾空"
            notes.insert(0, say(*templates, x=budget))
        return tuple(notes)

    def _describe_departures(self, steps: Sequence[Step]) -> Words:
        """Name the Pods that have left a node for one reason, and those that preempted them."""
        why = steps[0].detail.why
        pods = self._name_pods(step.detail.pod for step in steps)
        if why == "preempt":
            # The victims have left the picture, and with them the priorities that have decided.
            priorities = {self._priorities[self._task_by_pod[step.detail.pod]] for step in steps}
            top = f"≤ {max(priorities)}" if len(priorities) > 1 else max(priorities)
            pods = say("{x} (priority {n})", "{x}（优先级 {n}）", x=pods, n=top)
        by = self._name_pods(step.detail.get("by", "") for step in steps)
        return say(
            *DEPARTURES[why], pods=pods, by=by if by.en else Words("another Pod", "其他 Pod")
        )

    def _name_pods(self, keys: Iterable[str]) -> Words:
        """List Pods, and count those of one owner: "2 Pods of web, db-0"."""
        names_by_owner: dict[str, list[str]] = {}
        for key in dict.fromkeys(keys):
            if task := self._task_by_pod.get(key):
                names_by_owner.setdefault(self._owners[task], []).append(shorten_pod_key(key))
        groups = (
            say("{n} Pods of {x}", "{x} 的 {n} 个 Pod", n=len(names), x=owner)
            if len(names) > 1
            else as_bilingual(names[0])
            for owner, names in names_by_owner.items()
        )
        return join_with_commas(groups, Words(", ", "、"))

    def find_blocking_budget(self, frame: RunFrame, time_us: int, node: str) -> str:
        """Return the budget that blocks the drain of a node; "" if there is none."""
        if node not in frame.more.nodes or not frame.more.nodes[node].unschedulable:
            return ""
        for drain in self._drains.get(node, ()):
            _, outcome = drain.rewind_to(time_us).outcomes[-1]
            if drain.time_us > time_us or outcome.reason != "budget":
                continue
            for pod in map(frame.more.pods.get, outcome.values.pods):
                if pod and pod.phase != "Terminating":
                    return self.source.find_budget(self.infos[pod.task])
        return ""

    def _build_queue_sections(self, kube: KubeParts, highlighted: set[str]) -> Iterator[Section]:
        entries = {entry.pod: entry for entry in kube.queue}
        parts: dict[str, list[Task]] = {queue: [] for queue in nodes.QUEUES}
        # A Pod without an entry is in its cycle, or has not reached the scheduler yet.
        for key in (*(key for key in kube.pods if key not in entries), *entries):
            if key not in kube.pods or kube.pods[key].node or key in kube.assumed:
                continue
            pod = self.pod(key, kube.pods[key].task, "acting" if key in highlighted else "")
            entry = entries.get(key)
            queue = entry.queue if entry else name_part_without_entry(kube, key)
            if entry and entry.message:
                pod = pod._replace(about=entry.message)
            parts["gated" if entry and entry.gated_by else queue].append(pod)
        return (nodes.section(queue, pods) for queue, pods in parts.items() if pods)


def list_budgets(kube: KubeParts) -> tuple[BudgetFrame, ...]:
    """Return the PodDisruptionBudgets of a frame. Runs up to 0.6.0 have not recorded them."""
    return getattr(kube, "budgets", ())


def find_other_scheduler(kube: KubeParts, key: str) -> str:
    """Return the `schedulerName` of a Pod that the run's scheduler ignores, or an empty string."""
    # Runs up to 0.8.0 do not record it.
    return str(getattr(kube, "other_schedulers", {}).get(key, ""))


def name_part_without_entry(kube: KubeParts, key: str) -> str:
    """Return where a pending Pod is drawn that has no entry in the queue."""
    return "active" if kube.scheduler.works and not find_other_scheduler(kube, key) else "outside"


def _list_existing_nodes(frame: RunFrame) -> list[str]:
    """Return the nodes that have joined the cluster, or for which a Pod is waiting."""
    kube = frame.more
    missing = frame.machines.keys() - kube.nodes.keys()
    if not missing:
        return list(frame.machines)
    missing -= {
        pod.node or kube.assumed.get(key) or pod.nominated for key, pod in kube.pods.items()
    }
    return [name for name in frame.machines if name not in missing]


@lru_cache(maxsize=256)
def _read_pod(
    namespace: str, labels: Frozen, rules: Frozen, release: str, *, is_terminating: bool
) -> PodInfo:
    metadata = {"namespace": namespace, "labels": plain(labels)}
    if is_terminating:
        metadata["deletionTimestamp"] = to_text(0)
    return PodInfo(Pod.of({"metadata": metadata, "spec": plain(rules)}), release)


def read_node(name: str, node: NodeFrame) -> Node:
    """Return a node of a frame as an API object."""
    labels = tuple(node.labels.items())
    return _build_node(name, labels, node.taints, is_cordoned=node.unschedulable)


@lru_cache(maxsize=1024)
def _build_node(
    name: str, labels: tuple[tuple[str, str], ...], taints: tuple[str, ...], *, is_cordoned: bool
) -> Node:
    spec = {"unschedulable": is_cordoned, "taints": list(map(_read_taint, taints))}
    return Node.of({"metadata": {"name": name, "labels": dict(labels)}, "spec": spec})


def _read_taint(text: str) -> Mapping[str, str]:
    """Parse a taint such as `gpu=yes:NoSchedule`."""
    label, _, effect = text.rpartition(":")
    key, _, value = label.partition("=")
    return {"key": key, "value": value, "effect": effect}


def describe_outage(*, has_scheduler: bool, has_api_server: bool) -> str | Words:
    """Return which part of the control plane is down, if any."""
    if not has_scheduler and not has_api_server:
        return Words("scheduler and API down", "调度器和 API 服务器已停止")
    if not has_scheduler:
        return Words("scheduler is down", "调度器已停止")
    return "" if has_api_server else Words("API server is down", "API 服务器已停止")


def find_trouble(node: NodeFrame | None) -> tuple[Words, ...]:
    """Return what is wrong with a node, if anything."""
    if node is None:
        return (NODE_LOOKS["deleted"].words,)
    if node.works and node.reachable:
        return ()
    return (NODE_LOOKS["cut off" if node.works else "off"].words,)


def describe_changes(row: Row, departures: tuple[Words, ...]) -> Verdict | None:
    """Return a note on the Pods that are nominated for a node, are leaving it, or have left."""
    reserved = list(reservations(row))
    notes = [*reserved, *departures]
    if leaving := sum(task.state == "victim" for task in row.tasks):
        notes.append(Words(f"{plural(leaving, 'Pod')} terminating", f"{leaving} 个 Pod 正在终止"))
    if not notes:
        return None
    return Verdict("flag" if reserved else "dot", tuple(notes))


def reservations(row: Row) -> Iterator[Words]:
    """Yield a note if Pods are nominated for a node."""
    if names := ", ".join(task.name for task in row.tasks if task.state == "planned"):
        yield Words(f"reserved for {names}", f"留给 {names}")
