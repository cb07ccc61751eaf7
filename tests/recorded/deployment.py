"""Recordings of Deployments and their ReplicaSets."""

import re
from collections import Counter
from typing import Any

from k8sedu.kube.api.errors import NotFoundError
from k8sedu.kube.api.objects import ApiObject, Deployment, Pod, PodTemplateSpec, ReplicaSet
from k8sedu.kube.api.objects.meta import REVISION
from k8sedu.kube.controllers.deployments.controller import DeploymentController
from k8sedu.kube.controllers.deployments.replicaset import ReplicaSetController
from k8sedu.kube.controllers.deployments.revisions import (
    DESIRED_REPLICAS_ANNOTATION,
    HISTORY,
    MAX_REPLICAS_ANNOTATION,
)
from k8sedu.kube.controllers.runtime.informers import Change
from k8sedu.kube.controllers.services.pod_endpoints import is_ready
from recorded.cluster import Cluster, Listening, counts, difference

COUNTS = (
    "replicas",
    "updatedReplicas",
    "readyReplicas",
    "availableReplicas",
    "unavailableReplicas",
    "terminatingReplicas",
)
FINISHED = {"Failed", "Succeeded"}
PACES = ((2, 2), (2, 1))
"""How often the controllers run after the first Pod of a command, and after each further one. The
speed of the requests is not recorded, and if several Pods become ready almost together, the order
of writes depends on it.
"""


class Recording:
    """One case with its names for templates."""

    def __init__(self, case: dict[str, Any], pace: tuple[int, int] = PACES[0]) -> None:
        self.pace = pace
        self.cluster = Cluster()
        self.server = self.cluster.server
        self.events = Listening(self.server, "deployment-controller")
        controller = DeploymentController(self.server, events=self.events)
        self.cluster.controllers = [controller, ReplicaSetController(self.server)]
        controller.sets.handlers.append(self._remember)
        self.server.create(case["deployment"], now_ms=0)
        self.names: dict[str, str] = {}
        """Name of a ReplicaSet → the case's name for its template."""
        self.order: list[str] = []

    def _remember(self, change: Change[ReplicaSet]) -> None:
        """Store the names, including those of ReplicaSets that are created and deleted within a
        step.
        """
        self.names[change.object.name] = called(change.object.spec.template)

    def play(self, step: dict[str, Any]) -> dict[str, Any]:
        """Run one step, and return the state after it in the recording's form."""
        self.events.told.clear()
        done: list[str] = []
        for order in step.get("ops", ()):
            if order["op"] == "patch":
                self.server.patch(Deployment, "web", order["patch"], type="merge")
            else:
                done += self._do(order)
        done += self.cluster.settle(step.get("wait", 1))
        return self._seen([line.split() for line in done])

    def _do(self, order: dict[str, Any]) -> list[str]:
        """Act as the kubelet or a user on the oldest matching Pods; the controllers react to each
        one.
        """
        act = order["op"]
        pods = sorted(self.server.list(Pod).items, key=self._created)
        about = [
            pod
            for pod in pods
            if bool(pod.metadata.deletion_timestamp) == (act == "gone") and _is_about(pod, act)
        ]
        if "of" in order:
            about = [
                pod
                for pod in about
                if self.names[pod.controller.name if pod.controller else ""] == order["of"]
            ]
        about = about[: order.get("n")]
        for pod in about if act in {"ready", "unready", "fail"} else ():
            if not pod.spec.node_name:
                self.server.bind(pod.name, f"node-of-{pod.name}", now_ms=self.cluster.now_ms)
        done: list[str] = []
        for place, each in enumerate(about):
            try:
                pod = self.server.get(Pod, each.name)
            except NotFoundError:  # a controller was faster
                continue
            if act == "delete":
                self.server.delete(Pod, pod.name, now_ms=self.cluster.now_ms)
            elif act == "gone":
                self.cluster.remove(pod)
            else:
                self.cluster.kubelet(
                    pod, phase="Failed" if act == "fail" else "Running", ready=act == "ready"
                )
            for _ in range(self.pace[place > 0]):
                self.cluster.turn(done)
        return done

    def _created(self, found: ApiObject) -> int:
        kv = self.server.storage.store.get(
            f"/registry/{found.RESOURCE}/{found.namespace}/{found.name}"
        )
        return kv.create_revision if kv is not None else 0

    # -- the visible state -------------------------------------------------------------------------

    def _seen(self, done: list[list[str]]) -> dict[str, Any]:
        found = self.server.get(Deployment, "web")
        seen: dict[str, Any] = {
            "t": self.cluster.now_ms // 1000,
            "observed": found.status.observed_generation == found.metadata.generation,
            "revision": found.metadata.annotations.get(REVISION),
            "pods": self._pods(),
            "replicaSets": [
                self._replica_set(each)
                for each in sorted(self.server.list(ReplicaSet).items, key=self._created)
            ],
        }
        conditions = [
            [each.type, each.status, each.reason, self._named(each.message)]
            for each in found.status.conditions
        ]
        seen["status"] = {**counts(found.status, *COUNTS), "conditions": conditions}
        writes = [
            [verb, self.names[name], *map(int, sizes)]
            for verb, name, *sizes in done
            if name in self.names
        ]
        pods = [
            (verb, self._template_of(name)) for verb, name, *_ in done if name not in self.names
        ]
        counted = {
            f"{act}d": dict(Counter(name for verb, name in pods if verb == act))
            for act in ("create", "delete")
        }
        pod_writes = {name: each for name, each in counted.items() if each}
        events = [[each.reason, self._named(each.message)] for each in self.events.told]
        return seen | {
            name: value
            for name, value in (("rsWrites", writes), ("podWrites", pod_writes), ("events", events))
            if value
        }

    def _replica_set(self, found: ReplicaSet) -> dict[str, Any]:
        notes = found.metadata.annotations
        seen = {
            "template": self.names[found.name],
            "revision": notes[REVISION],
            "replicas": found.spec.replicas,
            "desired": int(notes[DESIRED_REPLICAS_ANNOTATION]),
            "max": int(notes[MAX_REPLICAS_ANNOTATION]),
            "status": counts(
                found.status,
                "replicas",
                "readyReplicas",
                "availableReplicas",
                "terminatingReplicas",
            ),
        }
        return seen | ({"revisionHistory": notes[HISTORY]} if HISTORY in notes else {})

    def _pods(self) -> dict[str, dict[str, int]]:
        found: dict[str, Counter[str]] = {}
        for pod in self.server.list(Pod).items:
            state = "ready" if is_ready(pod) else "notReady"
            state = "failed" if pod.status.phase in FINISHED else state
            state = "terminating" if pod.metadata.deletion_timestamp else state
            found.setdefault(self._template_of(pod.name), Counter())[state] += 1
        return {name: dict(each) for name, each in found.items()}

    def _template_of(self, pod: str) -> str:
        return self.names[pod.rsplit("-", 1)[0]]

    def _named(self, text: str) -> str:
        """Return a text with the case's names for ReplicaSets."""
        return re.sub(r"web-[0-9a-z]+", lambda found: f"<rs {self.names[found[0]]}>", text)


def _is_about(pod: Pod, act: str) -> bool:
    """Return whether the action is possible for a Pod."""
    if pod.status.phase in FINISHED:
        return act in {"gone", "delete"}
    return {"ready": not is_ready(pod), "unready": is_ready(pod)}.get(act, True)


def called(template: PodTemplateSpec) -> str:
    """Return the case's name for a template: the tag of its image, and the number of restarts."""
    tag = template.spec.containers[0].image.rsplit(":", 1)[1]
    restarted = template.metadata.annotations.get("restarted", "")
    return f"{tag}+{restarted}" if restarted else tag


def first_difference(case: dict[str, Any], pace: tuple[int, int]) -> str:
    """Return the first difference to the recording, or ""."""
    return difference(case, Recording(case, pace))
