"""Recordings of ReplicaSets and ReplicationControllers."""

from typing import Any

from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.api.objects import Event, Pod, ReplicaSet, ReplicationController
from k8sedu.kube.controllers.deployments.replicaset import ReplicaSetController
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.controllers.services.pod_endpoints import is_ready
from k8sedu.kube.validation.pod_rules import DELETION_COST
from recorded.cluster import Cluster, counts, difference

COUNTS = (
    "replicas",
    "fullyLabeledReplicas",
    "readyReplicas",
    "availableReplicas",
    "terminatingReplicas",
)


class Recording:
    """One case with its names for Pods."""

    def __init__(self, case: dict[str, Any]) -> None:
        self.kind = ReplicaSet if case["kind"] == "ReplicaSet" else ReplicationController
        self.cluster = Cluster()
        self.server = self.cluster.server
        events = EventRecorder(self.server, "replicaset-controller")
        self.cluster.controllers.append(
            ReplicaSetController(self.server, kind=self.kind, events=events)
        )
        self.names: dict[str, str] = {}
        """Name of a Pod → the case's name for it."""
        self.told: dict[str, int] = {}

    def play(self, step: dict[str, Any]) -> dict[str, Any]:
        """Run one step, and return the state after it in the recording's form."""
        refusals = [self._do(order) for order in step.get("ops", ())]
        assert refusals == [order.get("error", "") for order in step.get("ops", ())]
        done = [line.split() for line in self.cluster.settle(step.get("wait", 1))]
        return self._seen(done)

    def _do(self, order: dict[str, Any]) -> str:
        """Run a command, and return the API server's error, if any."""
        pod = ""
        try:
            pod = next(
                (name for name, called in self.names.items() if called == order.get("as")), ""
            )
            if order["op"] == "set" and not pod:
                pod = self._unnamed()[0].name
                self.names[pod] = order["as"]
            getattr(self, f"_{order['op']}")(order, pod)
        except ApiError as error:
            return str(error).replace(pod, "<pod>") if pod else str(error)
        return ""

    def _create(self, order: dict[str, Any], _: str) -> None:
        made = {"apiVersion": self.kind.API_VERSION, "kind": self.kind.KIND, **order["object"]}
        self.server.create(made, now_ms=self.cluster.now_ms)

    def _patch(self, order: dict[str, Any], _: str) -> None:
        self.server.patch(self.kind, "web", order["patch"], type="merge")

    def _set(self, order: dict[str, Any], pod: str) -> None:
        if "cost" in order:
            self.server.patch(
                Pod, pod, {"metadata": {"annotations": {DELETION_COST: order["cost"]}}}
            )
        phase = order.get("phase")
        if phase is None:
            return
        found = self.server.get(Pod, pod)
        if not found.spec.node_name:
            found = self.server.bind(
                pod, order.get("node", f"node-of-{pod}"), now_ms=self.cluster.now_ms
            )
        if phase != "Assigned":
            self.cluster.kubelet(
                found,
                phase=phase,
                ready=order.get("ready", False),
                restarts=order.get("restarts", 0),
            )

    def _orphan(self, order: dict[str, Any], _: str) -> None:
        name = f"own-{order['as']}"
        metadata = {"name": name, "namespace": "default", "labels": order["labels"]}
        spec = {"containers": [{"name": "web", "image": "app:v1"}]}
        self.server.create(
            {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec},
            now_ms=self.cluster.now_ms,
        )
        self.names[name] = order["as"]

    def _label(self, order: dict[str, Any], pod: str) -> None:
        self.server.patch(Pod, pod, {"metadata": {"labels": order["labels"]}}, type="merge")

    def _delete(self, _: dict[str, Any], pod: str) -> None:
        self.server.delete(Pod, pod, now_ms=self.cluster.now_ms)

    def _gone(self, _order: dict[str, Any], _: str) -> None:
        for pod in self.server.list(Pod).items:
            if pod.metadata.deletion_timestamp:
                self.cluster.remove(pod)

    def _unnamed(self) -> list[Pod]:
        pods = (
            pod
            for pod in self.server.list(Pod).items
            if pod.name not in self.names and not pod.metadata.deletion_timestamp
        )
        return sorted(pods, key=lambda pod: str(pod.metadata.creation_timestamp))

    def _seen(self, done: list[list[str]]) -> dict[str, Any]:
        pods = {
            self.names[pod.name]: pod
            for pod in self.server.list(Pod).items
            if pod.name in self.names
        }
        seen: dict[str, Any] = {"t": self.cluster.now_ms // 1000, "unnamed": len(self._unnamed())}
        seen["pods"] = [
            [
                name,
                "terminating" if pod.metadata.deletion_timestamp else pod.status.phase,
                is_ready(pod),
                pod.controller is not None,
            ]
            for name, pod in sorted(pods.items())
        ]
        verbs = [verb for verb, _ in done]
        patched = [
            ["patched", self.names.get(name, "?")]
            for verb, name in done
            if verb in {"adopt", "release"}
        ]
        seen["created"] = verbs.count("create")
        seen["deleted"] = sorted(
            self.names.get(name, "?") for verb, name in done if verb == "delete"
        )
        seen["events"] = sorted([*self._events(), *patched])
        owners = self.server.list(self.kind).items
        seen |= {"status": counts(owners[0].status, *COUNTS)} if owners else {}
        return {
            name: value
            for name, value in seen.items()
            if value or name in {"pods", "t", "unnamed", "status"}
        }

    def _events(self) -> list[list[str]]:
        """Return the events since the last step."""
        found = []
        for event in self.server.list(Event).items:
            times = event.count - self.told.get(event.name, 0)
            self.told[event.name] = event.count
            found += [
                [event.type, event.reason, f"{event.message.rsplit(' ', 1)[0]} <pod>"]
            ] * times
        return found


def first_difference(case: dict[str, Any]) -> str:
    """Return the first difference to the recording, or ""."""
    return difference(case, Recording(case))
