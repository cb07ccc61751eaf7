"""Record what happens to each Pod, in the steps that all cluster managers share.

A Pod is placed, rejected, preempted, lost or finished. If it is deleted, the client that deleted it
determines which of these steps is recorded once the Pod is gone. All of this is based on the state
in the API server, not on the nodes themselves: a Pod counts as lost when its node is marked as
unreachable, not when the node fails.
"""

from itertools import count, repeat
from typing import Any, Protocol

from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.api.objects import Node, Pod, PodDisruptionBudget
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.controllers.deployments.replicaset import is_active
from k8sedu.kube.controllers.nodes.node_lifecycle import EVICTION_TAINTS
from k8sedu.kube.controllers.nodes.node_taints import has_taint
from k8sedu.kube.scheduler import invariants
from k8sedu.kube.scheduler.framework.decision import Decision
from k8sedu.kube.scheduler.sim.frames import FrameContext, Frames
from k8sedu.kube.scheduler.sim.inputs import Document, Inputs, PlannedPod
from k8sedu.kube.scheduler.sim.pod_step_writer import PodStepWriter
from k8sedu.kube.scheduler.sim.replacements import OwnerContext, Replacements
from k8sedu.kube.scheduler.sim.settings import CONTROLLER, SCHEDULER, USER, Settings
from k8sedu.kube.scheduler.sim.task_pods import TaskPods
from k8sedu.kube.scheduler.state.cluster import FINISHED
from k8sedu.kube.sim.connection import UNKNOWN_CAUSE, Connection, Verb
from k8sedu.kube.sim.nodes import is_node_ready
from k8sedu.kube.sim.recording import Recording as ClusterRecording
from k8sedu.sim.recorder import Recorder
from k8sedu.sim.script_runner import ScriptRunner
from k8sedu.trace import Frozen
from k8sedu.workload.cluster import Cluster as WorkloadCluster
from k8sedu.workload.jobs import Job

DELETING_CLIENTS = {
    "kube-scheduler": (SCHEDULER, "preempt"),
    "taint-eviction-controller": (CONTROLLER, "taint"),
}
"""Client that deletes a Pod → its name in the steps, and the reason for the deletion."""
CHECKED_PODS = 2
"""A check reads every Pod. So with ten times this many Pods, only every tenth step is checked. The
scheduler's tests raise this number.
"""


class ScheduleContext(FrameContext, OwnerContext, Protocol):
    """The parts of the cluster that the recording of a schedule uses."""

    inputs: Inputs
    given: Settings
    script: ScriptRunner

    def create_pod(self, document: Document) -> None:
        """Create a Pod."""


class Recording(ClusterRecording):
    """Observes the writes to the API server, and adds the steps to the trace."""

    cluster: ScheduleContext
    records_decisions = False

    def __init__(self, cluster: ScheduleContext, recorder: Recorder) -> None:
        super().__init__(cluster, recorder)
        self.task_pods = TaskPods(cluster.inputs.parts)
        self.frames = Frames()
        placements = WorkloadCluster(cluster.inputs.workload.machines, overcommit=True)
        self.scribe = PodStepWriter(recorder, placements, self.task_pods)
        self.pods: dict[str, Pod] = {}
        self.nodes: dict[str, Node] = {}
        self.objects: dict[tuple[str, str], ApiObject] = {}
        """Kind and key → each stored object that can matter to the scheduler."""
        self.replacements = Replacements(cluster, self.pods, self.nodes)
        self.silent: dict[str, None] = {}
        """Nodes that are marked as unreachable."""
        self.preempting: dict[str, str] = {}
        """UID of a victim → the Pod for which the victim is deleted."""
        self.failed_us: dict[str, int] = {}
        """Node → the time of its failure; removed when the node is reachable again."""
        self.tainted_us: dict[str, int] = {}
        """Node → since when it has the taint that evicts the Pods of an unreachable node."""
        self._deletion_reasons: dict[str, str] = {}
        """UID of a Pod that is being deleted → why: preempt, taint, drain, evict or delete."""
        self._bound_nodes: dict[str, str] = {}
        self._nodes_to_check: dict[str, None] = {}
        """Nodes on which a Pod has started since the last check."""
        self._joining: set[str] = set()
        self._checked_table_version = -1
        self._unchecked_steps = 0

    def begin(self) -> None:
        """Start recording. Earlier writes belong to the initial state of the cluster."""
        self.has_begun = True

    # -- writes to the API server ------------------------------------------------------------------

    def wrote(self, connection: Connection, verb: Verb, found: ApiObject, *, is_gone: bool) -> None:
        """Record a stored or deleted object."""
        self.replacements.notice(found)
        if is_gone or (isinstance(found, Pod) and found.status.phase in FINISHED):
            self.objects.pop((found.KIND, found.key), None)
        elif found.KIND not in {"Event", "Lease"}:
            self.objects[found.KIND, found.key] = found
        if isinstance(found, Node):
            self._store_node(found)
            if self.has_begun:
                self._record_node_change(found)
        elif isinstance(found, PodDisruptionBudget):
            self.frames.update_budget(found)
        elif isinstance(found, Pod):
            before = self.pods.get(found.key, found)
            self.pods[found.key] = found
            if is_gone:
                del self.pods[found.key]
            self.frames.update_pod(found, self.task_pods.task_of(found.key), is_gone=is_gone)
            if self.has_begun:
                self._record_pod_change(connection.name, verb, before, found, is_gone=is_gone)

    def refused(self, connection: Connection, verb: Verb, error: ApiError) -> None:
        """Record nothing: the client whose request was rejected records it."""

    def fault(self, target: str, text: str) -> None:
        """Record nothing: `faults` records failures."""

    def _record_pod_change(
        self, client: str, verb: Verb, before: Pod, pod: Pod, *, is_gone: bool
    ) -> None:
        """Record a change to a Pod."""
        if verb in {"delete", "evict"} and is_active(before):
            self._record_termination(client, verb, pod)
        task = self.task_pods.current_task(pod)
        if task and self.task_pods.parts[task].is_replaced:
            self.replacements.notice_pod(task, pod, is_gone=is_gone)
        if is_gone:
            self._record_removal(task, pod)
        elif pod.metadata.deletion_timestamp:
            if pod.spec.node_name in self.silent:
                self._drop_if_bare(task)  # an unreachable node cannot report the termination
        elif pod.status.phase in FINISHED and before.status.phase not in FINISHED:
            self._record_pod_end(task, pod)
        elif verb in {"bind", "create"} and pod.spec.node_name and client != "kube-scheduler":
            self.place(pod, pod.spec.node_name, by="somebody else")
        elif _has_running_container(pod) and not _has_running_container(before):
            self._nodes_to_check[pod.spec.node_name] = None
            self.note("start", pod.spec.node_name, pod=pod.key)

    def _record_termination(self, client: str, verb: Verb, pod: Pod) -> None:
        actor, reason = DELETING_CLIENTS.get(client, (USER, verb))
        script = self.cluster.script
        if reason == "evict" and script.line and script.records[script.line.number].kind == "drain":
            reason = "drain"
        self._deletion_reasons[pod.metadata.uid] = reason
        grace_s = pod.metadata.deletion_grace_period_seconds or 0
        preemptor = self.preempting.get(pod.metadata.uid, "")
        self.note(
            "terminate",
            actor,
            pod=pod.key,
            node=pod.spec.node_name,
            why=reason,
            by=preemptor,
            grace_s=grace_s,
        )

    def _record_removal(self, task: str, pod: Pod) -> None:
        reason = self._deletion_reasons.pop(pod.metadata.uid, "delete")
        preemptor = self.preempting.pop(pod.metadata.uid, "")
        entry = self.scribe.entry_of(pod.key)
        if entry in self.scribe.cluster:
            self.redraw()
            if reason == "preempt":
                self.scribe.preempt(self.now_us, entry, by=self.task_pods.task_of(preemptor))
            elif reason == "delete" and pod.controller is None:
                self.scribe.delete(self.now_us, entry)
            else:
                self.scribe.lose(self.now_us, entry, why=reason)
        self._drop_if_bare(task)

    def _record_pod_end(self, task: str, pod: Pod) -> None:
        """Record that a Pod has succeeded or failed. A Pod also fails if its kubelet rejects it."""
        if task in self.scribe.queue and self.scribe.cluster.is_up(pod.spec.node_name):
            # The Pod was running on an unreachable node.
            self.place(pod, pod.spec.node_name)
        if task not in self.scribe.cluster:
            return
        self.redraw()
        if pod.status.phase == "Succeeded":
            self.scribe.finish(self.now_us, task)
            del self.task_pods.pod_of[task]
            return
        failure = ", ".join(filter(None, (pod.status.reason, pod.status.message)))
        self.scribe.more = self.scribe.more.evolve(failure=failure)
        self.scribe.fail(self.now_us, task)
        self._drop_if_bare(task)

    def _drop_if_bare(self, task: str) -> None:
        """Remove the task of a Pod that has ended, unless an owner can replace the Pod."""
        if not task or self.task_pods.parts[task].is_replaced:
            return
        if task in self.scribe.queue:
            self.scribe.withdraw(task)
            self.note("delete", CONTROLLER, task=task, machine="", why="no owner makes another pod")
        del self.task_pods.pod_of[task]

    def replace(self, old: Pod, part: PlannedPod) -> None:
        """Record that the replacement of a Pod was created."""
        self.scribe.replace(old.key, part)
        self.note("create", CONTROLLER, task=part.task, replaces=old.key)

    # -- nodes -------------------------------------------------------------------------------------

    def _store_node(self, node: Node) -> None:
        if self.has_begun and node.name not in self.nodes:
            self._joining.add(node.name)
        self.nodes[node.name] = node
        if has_taint(node, EVICTION_TAINTS["Unknown"]):
            self.tainted_us.setdefault(node.name, self.now_us)
        else:
            self.tainted_us.pop(node.name, None)

    def _record_node_change(self, node: Node) -> None:
        """Record that a node has joined, was marked as unreachable, or is reachable again."""
        name = node.name
        is_ready = is_node_ready(node) == "True"
        if name in self._joining:
            # A new node is not ready before its first heartbeat, but it has not failed.
            if is_ready:
                self._joining.remove(name)
                self.note("node_join", name)
            return
        was_ready = name not in self.silent
        if is_ready == was_ready or name not in self.scribe.cluster.machines:
            return
        self.redraw()
        if not is_ready:
            self.silent[name] = None
            self.scribe.machine_down(
                self.now_us, name, since_us=self.failed_us.get(name, self.now_us)
            )
            return
        del self.silent[name]
        self.failed_us.pop(name, None)
        self.scribe.machine_up(self.now_us, name)
        surviving_pods = [
            pod
            for pod in self.pods.values()
            if pod.spec.node_name == name and not pod.metadata.deletion_timestamp
        ]
        for pod in surviving_pods:
            # The Pod is still running there, or has finished in the meantime.
            self.place(pod, name, again=True)
            if pod.status.phase in FINISHED:
                self._record_pod_end(self.task_pods.current_task(pod), pod)

    # -- the scheduler's decisions -----------------------------------------------------------------

    def submit(self, job: Job, **more: Any) -> None:
        """Record a new job."""
        self.redraw()
        self.scribe.submit(self.now_us, job, **more)

    def runs_already(self, part: PlannedPod) -> None:
        """Record a Pod that is running from the start."""
        self.submit(part.job)
        key = self.task_pods.pod_of[part.task]
        self.place(self.pods[key], self.pods[key].spec.node_name)

    def place(self, pod: Pod, node: str, **more: Any) -> None:
        """Record that a Pod was bound to a node."""
        earlier_node = self._bound_nodes.setdefault(pod.metadata.uid, node)
        assert earlier_node == node, (
            f"{pod.key} is bound to {node}, but was already bound to {earlier_node}"
        )
        task = self.task_pods.current_task(pod)
        if task and task in self.scribe.queue and self.scribe.cluster.is_up(node):
            self.redraw()
            self.scribe.place(
                self.now_us, task, self.task_pods.parts[task].job, node, pod=pod.key, **more
            )

    def consider(self, decision: Decision) -> None:
        """Add the filter result of every node to the next step."""
        if self.recorder.frames:
            machines = self.cluster.inputs.workload.machines
            ordered = decision.collect_verdicts(machine.name for machine in machines)
            self.scribe.consider(
                self.task_pods.task_of(decision.pod), ordered, chosen=decision.node
            )

    def refuse(self, pod: Pod, decision: Decision, **more: Any) -> None:
        """Record that a Pod currently fits on no node."""
        task = self.task_pods.current_task(pod)
        if task:
            self.redraw()
            self.scribe.refuse(
                self.now_us, task, Frozen(decision.diagnosis.counts()), pod=pod.key, **more
            )

    # -- writing steps -----------------------------------------------------------------------------

    @property
    def now_us(self) -> int:
        """Simulated time."""
        return self.cluster.now_us

    def note(self, kind: str, actor: str, *, because: int = UNKNOWN_CAUSE, **detail: Any) -> None:  # noqa: ARG002 (kube.sim records causes)
        """Record a step that only Kubernetes has."""
        if self.has_begun:
            self.redraw()
            self.scribe.note(self.now_us, kind, actor, detail)

    def note_start(self, server: str) -> None:
        """Record the start of the scheduler or the API server, ahead of its first steps."""
        self.redraw()
        if self.recorder.frames:
            self.scribe.more = self.scribe.more.evolve(**{server: Frozen(works=True)})
        self.scribe.note(self.now_us, f"{server}_up", server, {})

    def redraw(self) -> None:
        """Update the Kubernetes part of the frame, and check the invariants."""
        if not self.recorder.frames:
            return
        self._unchecked_steps += 1
        if self._unchecked_steps * CHECKED_PODS >= len(self.pods):
            self._unchecked_steps = 0
            self.check()
        self.scribe.more = self.frames.of(self.cluster)
        self._sort_pending_tasks()

    def _sort_pending_tasks(self) -> None:
        """Order the tasks as their Pods are queued. The Pod in the scheduling cycle comes first."""
        tasks = self.scribe.queue
        keys = self.cluster.scheduler.loop.queue.pod_keys()
        pods = list(map(self.task_pods.pod_of.get, tasks, repeat("")))
        # Most steps leave the order as it is.
        if keys and pods[-len(keys) :] != keys:
            positions = dict(zip(keys, count()))
            tasks.sort(key=lambda task: positions.get(self.task_pods.pod_of.get(task, ""), -1))

    def check(self) -> None:
        """Check every invariant."""
        loop = self.cluster.scheduler.loop
        for part in (loop.queue, loop.nominator, loop.tree, self.scribe.cluster):
            part.check()
        if loop.cluster.table.version != self._checked_table_version:
            self._checked_table_version = loop.cluster.table.version
            loop.cache.check()
        running = {
            name: {pod.key: pod for pod in self.cluster.kubelets.on[name].running}
            for name in self._nodes_to_check
        }
        invariants.check_running(running, self.nodes)
        self._nodes_to_check.clear()
        for placed in self.scribe.cluster.placed():
            pod = self.pods.get(self.scribe.pod_of(placed.task))
            if pod is not None and pod.spec.node_name:
                message = (
                    f"{placed.task} is booked on {placed.machine}, its Pod is on"
                    f" {pod.spec.node_name}"
                )
                assert pod.spec.node_name == placed.machine, message


def _has_running_container(pod: Pod) -> bool:
    """Return whether a container of the Pod is running, according to the API server."""
    return any(status.state.running is not None for status in pod.status.container_statuses)
