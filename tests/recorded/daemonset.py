"""Recordings of DaemonSets: nodes are added, removed and changed, and their Pods run and fail."""

import re
from collections import Counter
from collections.abc import Iterator
from typing import Any

from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.api.objects import DaemonSet, Node, Pod
from k8sedu.kube.api.times import to_ms
from k8sedu.kube.controllers.daemonsets.controller import DaemonSetController
from k8sedu.kube.controllers.daemonsets.pods import node_of
from k8sedu.kube.controllers.services.pod_endpoints import is_ready
from recorded.cluster import Cluster, Listening, difference

NOT_SHOWN = ("observedGeneration", "collisionCount", "conditions")
ALWAYS = ("currentNumberScheduled", "desiredNumberScheduled", "numberMisscheduled", "numberReady")
REQUEST_MS = 2
"""Requests take time, so a timer started by one request expires slightly later than immediate
effects of the next one.
"""
PHASES = {"fail": "Failed", "succeed": "Succeeded"}


class Recording:
    """One case."""

    def __init__(self, case: dict[str, Any]) -> None:
        self.cluster = Cluster()
        self.server = self.cluster.server
        self.is_anonymous = case.get("anonymous", False)
        """The order of nodes is random, so they have no names."""
        self.events = Listening(self.server, "daemonset-controller")
        controller = DaemonSetController(self.server, events=self.events)
        self.cluster.controllers = [controller]
        self.known: dict[str, Pod] = {}
        """Every Pod that existed, including those that were created and deleted within a step."""
        controller.pods.handlers.append(
            lambda change: self.known.update({change.object.name: change.object})
        )
        for node in case["nodes"]:
            self._add(node)
        self.server.create(case["daemonSet"], now_ms=0)

    def _add(self, node: dict[str, Any]) -> None:
        self.server.create({"apiVersion": "v1", "kind": "Node", **node}, now_ms=self.cluster.now_ms)

    def play(self, step: dict[str, Any]) -> dict[str, Any]:
        """Run one step, and return the state after it in the recording's form."""
        self.events.told.clear()
        until_ms = self.cluster.now_ms + 1000 * step.get("wait", 1)
        done: list[str] = []
        for order in step.get("ops", ()):
            refusal = ""
            try:
                for _ in self._do(order):
                    self.cluster.now_ms += REQUEST_MS
                    self.cluster.turn(done)
            except ApiError as error:
                refusal = str(error)
            assert refusal == order.get("error", "")
        done += self.cluster.settle_until(until_ms)
        return self._seen([line.split() for line in done])

    def _do(self, order: dict[str, Any]) -> Iterator[None]:
        """Run a command, request by request."""
        act, on = order["op"], order.get("on", "*")
        if act == "patch":
            self.server.patch(DaemonSet, "agent", order["patch"], type="merge")
        elif act == "add-node":
            self._add(order["node"])
        elif act == "delete-node":
            self.server.delete(Node, on, now_ms=self.cluster.now_ms)
        elif act == "patch-node":
            self.server.patch(Node, on, order["patch"], type="merge")
        else:
            for pod in self.server.list(Pod).items:
                if on in {"*", node_of(pod)} and self.server.storage.get(
                    Pod, pod.namespace, pod.name
                ):  # a controller may have been faster
                    self._do_to_pod(pod, act)
                    yield
            return
        yield

    def _do_to_pod(self, pod: Pod, act: str) -> None:
        """Act as the kubelet or a user."""
        if bool(pod.metadata.deletion_timestamp) != (act == "gone"):
            return
        if act == "gone":
            self.cluster.remove(pod)
        elif act == "delete":
            self.server.delete(Pod, pod.name, now_ms=self.cluster.now_ms)
        else:
            bound = (
                pod
                if pod.spec.node_name
                else self.server.bind(pod.name, node_of(pod), now_ms=self.cluster.now_ms)
            )
            self.cluster.kubelet(bound, phase=PHASES.get(act, "Running"), ready=act == "ready")

    # -- the visible state -------------------------------------------------------------------------

    def _seen(self, done: list[list[str]]) -> dict[str, Any]:
        pods = self.server.list(Pod).items
        rows: list[list[Any]] = [
            [
                node_of(pod),
                _template(pod),
                _state(pod),
                to_ms(str(pod.metadata.creation_timestamp)) // 1000,
            ]
            for pod in pods
        ]
        writes = [
            [verb, node_of(pod), *([_template(pod)] * (verb == "create"))]
            for verb, pod in self._written(done)
        ]
        if self.is_anonymous:
            rows, writes = (
                _counted([row[1:3] for row in rows]),
                _counted([[verb, *rest[1:]] for verb, *rest in writes]),
            )
        document = self.server.get(DaemonSet, "agent").status.document()
        status = {
            name: value
            for name, value in document.items()
            if name not in NOT_SHOWN and (value or name in ALWAYS)
        }
        seen = {
            "t": self.cluster.now_ms // 1000,
            "pods": sorted(rows),
            "status": dict.fromkeys(ALWAYS, 0) | status,
        }
        events = sorted(
            [each.type, each.reason, re.sub(r"agent-\w+", "<pod>", each.message)]
            for each in self.events.told
        )
        return seen | {
            name: value for name, value in (("writes", sorted(writes)), ("events", events)) if value
        }

    def _written(self, done: list[list[str]]) -> list[tuple[str, Pod]]:
        return [(verb, self.known[name]) for verb, name, *_ in done if verb in {"create", "delete"}]


def _counted(rows: list[list[Any]]) -> list[list[Any]]:
    """Return each row once, with its count."""
    return [[*row, number] for row, number in Counter(map(tuple, rows)).items()]


def _template(pod: Pod) -> str:
    return pod.spec.containers[0].image.rsplit(":", 1)[1]


def _state(pod: Pod) -> str:
    if pod.metadata.deletion_timestamp:
        return "terminating"
    if pod.status.phase == "Running":
        return "ready" if is_ready(pod) else "notReady"
    return pod.status.phase.lower()


def first_difference(case: dict[str, Any]) -> str:
    """Return the first difference to the recording, or ""."""
    return difference(case, Recording(case))
