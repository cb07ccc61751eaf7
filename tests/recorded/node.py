"""Recordings of unreachable nodes, with the node lifecycle controller, the taint eviction
controller and the Pod garbage collector.
"""

import json
from collections.abc import Iterator
from typing import Any

from k8sedu.kube.api.conditions import condition_of
from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.api.matching.taints import NOT_READY, UNREACHABLE
from k8sedu.kube.api.objects import Event, Lease, Node, Pod
from k8sedu.kube.api.times import to_micro_text, to_text
from k8sedu.kube.controllers.nodes.node_lifecycle import LEASES, NodeLifecycleController
from k8sedu.kube.controllers.nodes.taint_eviction import TaintEvictionController
from k8sedu.kube.controllers.pod_gc import PodGarbageCollector
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.controllers.runtime.loop import Loop
from k8sedu.kube.controllers.services.pod_endpoints import is_ready
from recorded.cluster import Cluster

BEAT_MS, STATUS_MS = 10_000, 300_000
BEGIN_MS, BEAT_FROM_MS = 2_002, 1
"""Controllers start after two seconds. At the time of a command, only the command itself
happens.
"""
REASONS = {
    "MemoryPressure": "KubeletHasSufficientMemory",
    "DiskPressure": "KubeletHasNoDiskPressure",
    "PIDPressure": "KubeletHasSufficientPID",
}
NEVER = 2**31
DRIVING = {f"{key}:NoExecute" for key in (NOT_READY, UNREACHABLE)}
Row = list[Any]


class Kubelets:
    """Renew the Leases of all nodes, and write a status if it has changed or is five minutes
    old.
    """

    def __init__(self, cluster: Cluster, names: list[str]) -> None:
        self.cluster = cluster
        self.ready = dict.fromkeys(names, True)
        self.silent: set[str] = set()
        self.loop = Loop(self._beat)
        self.loop.queue.add_after("beat", BEAT_FROM_MS, now_ms=0)

    def _beat(self, key: str, now_ms: int) -> Iterator[str]:
        self.loop.queue.add_after(key, BEAT_MS, now_ms=now_ms)
        there = {node.name: node for node in self.cluster.server.list(Node).items}
        for name in self.ready.keys() & there.keys() - self.silent:
            spec = {
                "holderIdentity": name,
                "leaseDurationSeconds": 40,
                "renewTime": to_micro_text(now_ms),
            }
            self.cluster.server.patch(Lease, name, {"spec": spec}, namespace=LEASES)
            self._write_status(there[name], now_ms)
        return iter(())

    def _write_status(self, node: Node, now_ms: int) -> None:
        """Write the node's status if it has changed."""
        before = condition_of(node.status.conditions, "Ready")
        age_ms = now_ms % STATUS_MS
        if before is None or before.status != str(self.ready[node.name]) or age_ms < BEAT_MS:
            conditions = self.conditions(node.name, now_ms)
            self.cluster.server.patch(
                Node, node.name, {"status": {"conditions": conditions}}, subresource="status"
            )

    def conditions(self, name: str, now_ms: int) -> list[dict[str, str]]:
        """Return the conditions that the kubelet of this node reports."""
        ready = ("True", "KubeletReady") if self.ready[name] else ("False", "KubeletNotReady")
        said = {"Ready": ready} | {kind: ("False", reason) for kind, reason in REASONS.items()}
        now = to_text(now_ms)
        return [
            {
                "type": kind,
                "status": status,
                "reason": reason,
                "message": "",
                "lastHeartbeatTime": now,
                "lastTransitionTime": now,
            }
            for kind, (status, reason) in said.items()
        ]


class Observed(Cluster):
    """A cluster that records all writes of the controllers."""

    def __init__(self) -> None:
        super().__init__()
        self.names: list[str] = []
        """The names of the controllers."""
        self.log: dict[tuple[Any, ...], Row] = {}
        """Subject of a row → the row; of several within a second, only the last is kept."""
        self.known: dict[str, Any] = {}
        """The last known state of nodes and Pods."""
        self.watches = [self.server.watch(kind) for kind in (Node, Pod, Event)]

    def turn(self, done: list[str]) -> bool:
        """Let each controller process one key, and return whether there was any."""
        self._forget()
        is_busy = False
        for name, controller in zip(self.names, self.controllers, strict=True):
            told = controller.loop.step(now_ms=self.now_ms)
            if told is not None:
                is_busy = True
                self._observe(name, told)
        return is_busy

    def _forget(self) -> None:
        """Remove writes by others from the log."""
        for watch in self.watches:
            self.known |= {event.object.key: event.object for event in watch.receive()}

    def _observe(self, who: str, told: list[str]) -> None:
        seconds = self.now_ms // 1000
        rows = [
            ["delete pod", who, line.rsplit("/", 1)[1]]
            for line in told
            if line.startswith("delete ")
        ]
        for watch in self.watches:
            for event in watch.receive():
                rows += self._rows(who, event.type, event.object, self.known.get(event.object.key))
                self.known[event.object.key] = event.object
        for kind, *rest in rows:
            about = (
                tuple(map(str, rest))
                if kind in {"event", "delete pod"}
                else tuple(rest[: 1 + (kind == "pod")])
            )
            self.log[seconds, kind, about] = [seconds, kind, *rest]

    def _rows(self, who: str, change: str, found: Any, before: Any) -> Iterator[Row]:
        if isinstance(found, Event) and change == "ADDED":
            about = found.involved_object
            yield ["event", f"{about.kind}/{about.name}", found.type, found.reason, found.message]
        elif isinstance(found, Pod) and change == "MODIFIED" and found.status != before.status:
            yield ["pod", who, found.name, found.status.phase, pod_conditions(found)]
        elif isinstance(found, Node) and change == "MODIFIED":
            if taints(before) != taints(found):
                yield ["taints", found.name, taints(found)]
            if conditions(before) != conditions(found):
                yield ["conditions", found.name, conditions(found)]


class Recording:
    """One case."""

    def __init__(self, case: dict[str, Any]) -> None:
        self.cluster = Observed()
        self.server = self.cluster.server
        self.kubelets = Kubelets(self.cluster, [node["metadata"]["name"] for node in case["nodes"]])
        for node in case["nodes"]:
            name = node["metadata"]["name"]
            status = {"conditions": self.kubelets.conditions(name, 0)}
            self.server.create(
                {"apiVersion": "v1", "kind": "Node", **node, "status": status}, now_ms=0
            )
            lease = {
                "apiVersion": "coordination.k8s.io/v1",
                "kind": "Lease",
                "metadata": {"name": name, "namespace": LEASES},
            }
            self.server.create(lease, now_ms=0)
        self._begin(self.kubelets, "kubelet")
        self.cluster.settle_until(BEGIN_MS)
        for pod in case["pods"]:
            self._run_pod({"apiVersion": "v1", "kind": "Pod", **pod})
        self.turns = list(_turns(case))
        events = EventRecorder(self.server, "node-controller")
        self._begin(
            NodeLifecycleController(self.server, events=events, order=self._turn), "node-controller"
        )
        name = "taint-eviction-controller"
        self._begin(
            TaintEvictionController(self.server, events=EventRecorder(self.server, name)), name
        )
        self._begin(PodGarbageCollector(self.server), "pod-garbage-collector")

    def _begin(self, controller: Any, name: str) -> None:
        self.cluster.controllers.append(controller)
        self.cluster.names.append(name)

    def _turn(self, node: Node) -> tuple[int, str]:
        """Return when the node will get its taint. The order of two nodes was random, so it is read
        from the recording; the time itself is not.
        """
        following = (
            seconds
            for seconds, name in self.turns
            if name == node.name and 1000 * (seconds + 1) > self.cluster.now_ms
        )
        return next(following, NEVER), node.name

    def _run_pod(self, document: dict[str, Any]) -> None:
        pod = self.server.create(document, now_ms=self.cluster.now_ms)
        now = to_text(self.cluster.now_ms)
        said = [
            {"type": kind, "status": "True", "lastTransitionTime": now}
            for kind in ("Initialized", "Ready", "ContainersReady")
        ]
        self.server.patch(
            Pod,
            pod.name,
            {"status": {"phase": "Running", "conditions": said}},
            subresource="status",
        )

    def play(self, step: dict[str, Any]) -> dict[str, Any]:
        """Run one step, and return the state after it in the recording's form."""
        refusals = [self._do(order) for order in step.get("ops", ())]
        assert refusals == [order.get("error", "") for order in step.get("ops", ())]
        self.cluster.log.clear()
        self.cluster.settle_until(1000 * step["expect"]["t"])
        log = sorted(
            self.cluster.log.values(), key=lambda row: (row[0], json.dumps(row, sort_keys=True))
        )
        nodes = {node.name: [_ready(node), taints(node)] for node in self.server.list(Node).items}
        pods = [[pod.name, pod.spec.node_name, _state(pod)] for pod in self.server.list(Pod).items]
        return {"t": self.cluster.now_ms // 1000, "nodes": nodes, "pods": pods} | (
            {"log": log} if log else {}
        )

    def _do(self, order: dict[str, Any]) -> str:
        """Run a command, and return the API server's error, if any."""
        name, kubelets = order["on"], self.kubelets
        try:
            match order["op"]:
                case "silent":
                    kubelets.silent.add(name)
                case "back":
                    kubelets.silent.discard(name)
                case "ready" | "notready" as said:
                    kubelets.ready[name] = said == "ready"
                case "patch-node":
                    self.server.patch(Node, name, order["patch"], type="merge")
                case "delete-node":
                    self.server.delete(Node, name, now_ms=self.cluster.now_ms)
                case "gone":
                    for pod in self.server.list(Pod).items:
                        if pod.spec.node_name == name and pod.metadata.deletion_timestamp:
                            self.cluster.remove(pod)
        except ApiError as error:
            return str(error)
        return ""


def _turns(case: dict[str, Any]) -> Iterator[tuple[int, str]]:
    """Return the times at which each node has an evicting taint of the node lifecycle
    controller.
    """
    for step in case["steps"]:
        for seconds, kind, name, *rest in step["expect"].get("log", ()):
            if kind == "taints" and DRIVING.intersection(rest[0]):
                yield seconds, name


def taints(node: Node) -> list[str]:
    """Return keys and effects."""
    return sorted(f"{taint.key}:{taint.effect}" for taint in node.spec.taints)


def conditions(node: Node) -> dict[str, list[str]]:
    """Return a node's conditions with their reasons."""
    return {each.type: [each.status, each.reason] for each in node.status.conditions}


def pod_conditions(pod: Pod) -> dict[str, str]:
    """Return a Pod's conditions."""
    return {each.type: f"{each.status} {each.reason}".strip() for each in pod.status.conditions}


def _ready(node: Node) -> str:
    found = condition_of(node.status.conditions, "Ready")
    return found.status if found is not None else ""


def _state(pod: Pod) -> str:
    if pod.metadata.deletion_timestamp:
        return "terminating"
    if pod.status.phase == "Failed":
        return "failed"
    return "ready" if is_ready(pod) else "notReady"
