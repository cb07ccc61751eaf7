"""A frame of a scheduler's run as a board: the parts of the queue, and the nodes with their Pods.

A node's row counts what the scheduler counts: its Pods, also those that are terminating or only
assumed, and, as outlines, the Pods that are nominated for it.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from k8sedu.kube.scheduler.frames import KubeParts, NodeFrame, RunFrame
from k8sedu.kube.scheduler.views import node_rows as nodes
from k8sedu.kube.scheduler.views.run_words import short
from k8sedu.kube.views.looks import NODE_LOOKS
from k8sedu.language import Words, plural
from k8sedu.trace import Frozen
from k8sedu.workload.views.decision import runs
from k8sedu.workload.views.decision.amounts import needs
from k8sedu.workload.views.decision.board import Board, Row, Section, State, Task, Verdict
from k8sedu.workload.views.palette import Meaning

NOTE = Words(
    "Beside a Pod: its priority, or the end of its backoff.",
    "Pod 旁边是它的优先级，或退避结束的时间。",
)


class RunBoards:
    """Turns the frames of one run into boards."""

    def __init__(self, parameters: Frozen, *, colour: Meaning = "priority") -> None:
        self.parameters = parameters
        self.resources = runs.resources_of(parameters)
        self._users = runs.user_colors(parameters.jobs) if colour == "user" else {}
        priorities = {job.priority for job in parameters.jobs.values()}
        self._highest = max(priorities, default=0)
        self._has_priorities = len(priorities) > 1
        self._pods: dict[tuple[str, str], Task] = {}

    def job(self, task: str) -> Frozen:
        """Return the job of a task."""
        job: Frozen = self.parameters.jobs[task.rpartition("/")[0]]
        return job

    def pod(self, key: str, task: str, state: State = "") -> Task:
        """Return the Pod with this key, which runs this task."""
        if (key, task) not in self._pods:
            job = self.job(task)
            request = runs.vector(job.request, self.resources)
            role = self._users.get(job.user) or nodes.role_of(job.priority, below=self._highest)
            drawn = nodes.pod_task(short(key), job.priority, self.resources, request, role=role)
            self._pods[key, task] = drawn
        return self._pods[key, task]._replace(state=state)

    def needs(self, task: str) -> Words:
        """Return the requirements of a task in words."""
        job = self.job(task)
        constraints = [f"{key}={value}" for key, value in job.get("constraints", {}).items()]
        return needs(self.resources, runs.vector(job.request, self.resources), constraints)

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
        more, lit = frame.more, set(acting)
        silent = [name for name, node in more.nodes.items() if not (node.works and node.reachable)]
        important = tuple(dict.fromkeys([*first, *more.nominated, *silent]))
        there = [
            name for name in frame.machines if name in more.nodes or frame.machines[name].tasks
        ]
        names, hidden = runs.rows_for(there, important)
        keys = {(pod.task, pod.node): key for key, pod in more.pods.items()}
        status = _status(more)
        queue = tuple(self._queue(frame, keys, lit))
        return Board(
            nodes.BINDING,
            self.resources,
            tuple(self._row(frame, name, keys, lit) for name in names),
            hidden,
            first=important,
            queue=queue,
            queue_note=NOTE if queue else "",
            clock_us=time_us,
            status=status,
            is_failing=bool(status),
        )

    def _row(
        self, frame: RunFrame, name: str, keys: dict[tuple[str, str], str], lit: set[str]
    ) -> Row:
        machine, more = frame.machines[name], frame.more
        booked = [keys[task, name] for task in machine.tasks if (task, name) in keys]
        # The Pods of an unreachable node have left `machine.tasks`, but are still bound to it.
        bound = [key for key, pod in more.pods.items() if name in (pod.node, more.assumed.get(key))]
        tasks = {key: task for key in (*booked, *bound) if (task := more.pods[key].task)}
        pods = []
        for key, task in sorted(tasks.items(), key=lambda pair: -self.job(pair[1]).priority):
            is_leaving = more.pods[key].phase == "Terminating"
            state: State = "acting" if key in lit else ""
            pods.append(self.pod(key, task, "victim" if is_leaving else state))
        promised = [key for key in more.nominated.get(name, ()) if key in more.pods]
        pods += [self.pod(key, more.pods[key].task, "planned") for key in promised]
        capacity = runs.vector(machine.capacity, self.resources)
        row = nodes.node_row(name, capacity, pods, has_priorities=self._has_priorities)
        node = more.nodes.get(name)
        return row._replace(
            verdict=_special(node, row),
            is_down=node is None or not (node.works and node.reachable),
            details=tuple((key, str(value)) for key, value in machine.attributes.items()),
        )

    def _queue(
        self, frame: RunFrame, keys: dict[tuple[str, str], str], lit: set[str]
    ) -> Iterator[Section]:
        entries = {entry.task: entry for entry in frame.more.queue}
        parts: dict[str, list[Task]] = {queue: [] for queue in nodes.QUEUES}
        for task in frame.queue:
            entry = entries.get(task)
            key = keys.get((task, ""))
            # Without a pending Pod, the task's old one is still bound, or not yet replaced.
            if key is None or key in frame.more.assumed:
                continue
            pod = self.pod(key, task, "acting" if key in lit else "")
            # A Pod without an entry is in its cycle, or has not reached the scheduler yet.
            queue = entry.queue if entry else "active"
            if entry and entry.gated_by:
                queue = "gated"
            if entry and queue == "backoff":
                pod = pod._replace(tag=f"{entry.until_ms / 1000:.1f} s")
            parts[queue].append(pod._replace(about=(entry and entry.message) or pod.about))
        return (nodes.section(queue, pods) for queue, pods in parts.items() if pods)


def _status(more: KubeParts) -> str | Words:
    if not more.scheduler.works:
        return Words("scheduler is down", "调度器已停止")
    return "" if more.apiserver.works else Words("API server is down", "API 服务器已停止")


def _special(node: NodeFrame | None, row: Row) -> Verdict | None:
    """Return what is special about a node, the most important first."""
    if node is None:
        return Verdict("alert", (NODE_LOOKS["deleted"].words,))
    if not node.works or not node.reachable:
        return Verdict("alert", (NODE_LOOKS["cut off" if node.works else "off"].words,))
    notes = list(reservations(row))
    if leaving := sum(task.state == "victim" for task in row.tasks):
        notes.append(Words(f"{plural(leaving, 'Pod')} terminating", f"{leaving} 个 Pod 正在终止"))
    if node.unschedulable:
        notes.append(NODE_LOOKS["cordoned"].words)
    taints = [taint for taint in node.taints if not taint.startswith("node.kubernetes.io/")]
    if keys := ", ".join(taint.partition(":")[0].partition("=")[0] for taint in taints):
        notes.append(Words(f"taint {keys}", f"污点 {keys}"))
    is_reserved = any(task.state == "planned" for task in row.tasks)
    return Verdict("flag" if is_reserved else "dot", tuple(notes)) if notes else None


def reservations(row: Row) -> Iterator[Words]:
    """Yield a note if Pods are nominated for a node."""
    if names := ", ".join(task.name for task in row.tasks if task.state == "planned"):
        yield Words(f"reserved for {names}", f"留给 {names}")
