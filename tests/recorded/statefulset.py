"""Recordings of StatefulSets."""

import json
from typing import Any

from k8sedu.kube.api.objects import ControllerRevision, PersistentVolumeClaim, Pod, StatefulSet
from k8sedu.kube.api.times import to_ms
from k8sedu.kube.controllers.runtime.controller_revisions import (
    POD_REVISION,
    sort_revisions,
    template_of,
)
from k8sedu.kube.controllers.runtime.informers import Change
from k8sedu.kube.controllers.services.pod_endpoints import is_ready
from k8sedu.kube.controllers.statefulsets.controller import StatefulSetController
from k8sedu.kube.controllers.statefulsets.pods import ordinal_of
from recorded.cluster import Cluster, Listening, counts, difference

COUNTS = ("replicas", "readyReplicas", "availableReplicas", "currentReplicas", "updatedReplicas")
GATE = "MaxUnavailableStatefulSet"


class Recording:
    """One case with its names for revisions."""

    def __init__(self, case: dict[str, Any]) -> None:
        self.cluster = Cluster()
        self.server = self.cluster.server
        self.events = Listening(self.server, "statefulset-controller")
        several = GATE in str(case.get("featureGates", ""))
        controller = StatefulSetController(
            self.server, events=self.events, several_unavailable=several
        )
        self.cluster.controllers = [controller]
        self.made_from: dict[str, str] = {}
        """Name of a Pod → its revision, even after the Pod was deleted."""
        controller.pods.handlers.append(self._remember)
        self.server.create(case["statefulSet"], now_ms=0)
        self.name = case["statefulSet"]["metadata"]["name"]
        self.is_parallel = case["statefulSet"]["spec"].get("podManagementPolicy") == "Parallel"
        self.tags: dict[str, str] = {}
        """Name of a revision → the tag of its image."""
        self.always = {"pods", "revisions", "status"} | (
            {"pvcs"} if "volumeClaimTemplates" in case["statefulSet"]["spec"] else set()
        )

    def _remember(self, change: Change[Pod]) -> None:
        if change.new is not None:
            self.made_from[change.new.name] = change.new.labels[POD_REVISION]

    def play(self, step: dict[str, Any]) -> dict[str, Any]:
        """Run one step, and return the state after it in the recording's form."""
        self.events.told.clear()
        done: list[str] = []
        for order in step.get("ops", ()):
            self._do(order, done)
        done += self.cluster.settle(step.get("wait", 1))
        revisions = sort_revisions(self.server.list(ControllerRevision).items)
        self.tags |= {
            each.name: template_of(each).spec.containers[0].image.rpartition(":")[2]
            for each in revisions
        }
        seen = {
            "t": self.cluster.now_ms // 1000,
            "status": self._status(),
            "pods": self._pods(),
            "revisions": [[each.revision, self.tags[each.name]] for each in revisions],
            "pvcs": [
                [
                    each.name,
                    [f"{owner.kind}/{owner.name}" for owner in each.metadata.owner_references],
                ]
                for each in self._claims()
            ],
            "writes": self._sorted(self._writes(done)),
            "events": self._sorted(self.events.last()),
        }
        return {name: value for name, value in seen.items() if value or name in self.always}

    def _do(self, order: dict[str, Any], done: list[str]) -> None:
        """Act as a user or a kubelet. A Pod first gets its node, and the controller is notified
        before the kubelet starts it.
        """
        if order["op"] == "patch":
            self.server.patch(StatefulSet, self.name, order["patch"], type="merge")
        elif order["op"] == "delete-pvc":  # PVCs had no protection there
            self.server.patch(
                PersistentVolumeClaim,
                order["pvc"],
                {"metadata": {"finalizers": None}},
                type="merge",
            )
            self.server.delete(PersistentVolumeClaim, order["pvc"], now_ms=self.cluster.now_ms)
        elif order["op"] == "delete":
            self.server.delete(Pod, order["pod"], now_ms=self.cluster.now_ms)
        elif order["op"] == "gone":
            self.cluster.remove(self.server.get(Pod, order["pod"]))
        else:
            pod = self.server.get(Pod, order["pod"])
            if not pod.spec.node_name:
                self.server.bind(pod.name, "n1", now_ms=self.cluster.now_ms)
                self.cluster.turn(done)
                pod = self.server.get(Pod, pod.name)
            phase = {"fail": "Failed", "succeed": "Succeeded"}.get(order["op"], "Running")
            self.cluster.kubelet(pod, phase=phase, ready=order["op"] == "ready")

    # -- the visible state -------------------------------------------------------------------------

    def _status(self) -> dict[str, Any]:
        status = self.server.get(StatefulSet, self.name).status
        named = {
            "currentRevision": self.tags[status.current_revision],
            "updateRevision": self.tags[status.update_revision],
        }
        return {**counts(status, *COUNTS), **named}

    def _pods(self) -> list[list[Any]]:
        pods = sorted(self.server.list(Pod).items, key=ordinal_of)
        return [
            [pod.name, self.tags[pod.labels[POD_REVISION]], _state(pod), self._born_s(pod)]
            for pod in pods
        ]

    def _born_s(self, pod: Pod) -> int:
        return to_ms(pod.metadata.creation_timestamp or "") // 1000

    def _claims(self) -> list[PersistentVolumeClaim]:
        return sorted(self.server.list(PersistentVolumeClaim).items, key=lambda each: each.name)

    def _writes(self, done: list[str]) -> list[list[str]]:
        found = []
        for line in done:
            verb, _, name = line.rpartition(" ")
            if verb == "create":
                found.append([verb, name, self._tag_of(name)])
            elif not line.startswith("retry"):
                found.append([verb, name])
        return found

    def _sorted(self, found: list[list[Any]]) -> list[list[Any]]:
        """Pods that are processed in parallel have no order."""
        return sorted(found, key=json.dumps) if self.is_parallel else found

    def _tag_of(self, name: str) -> str:
        return self.tags[self.made_from[name]]


def _state(pod: Pod) -> str:
    if pod.metadata.deletion_timestamp:
        return "terminating"
    if pod.status.phase in {"Pending", "Failed", "Succeeded"}:
        return pod.status.phase.lower()
    return "ready" if is_ready(pod) else "notReady"


def first_difference(case: dict[str, Any]) -> str:
    """Return the first difference to the recording, or ""."""
    return difference(case, Recording(case))
