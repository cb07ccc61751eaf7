"""Jobs in simulated time: the controller, and a kubelet whose Pods take 0.9 s to start and 0.8 s to
end, as in the recordings of kubectl.

`Recording` replays cases of a different type, in which Pods end as specified by the case.
"""

import re
from collections import Counter
from random import Random
from typing import Any

from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.api.objects import Event, Job, Pod
from k8sedu.kube.api.times import to_text
from k8sedu.kube.apiserver import ApiServer
from k8sedu.kube.controllers.garbage import GarbageCollector
from k8sedu.kube.controllers.jobs.completion_indexes import INDEX
from k8sedu.kube.controllers.jobs.controller import JobController
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.controllers.runtime.ownership import FINISHED
from k8sedu.kube.controllers.services.pod_endpoints import is_ready
from recorded.cluster import Cluster, Listening, counts, difference

START_MS, WORK_MS, TICK_MS = 900, 800, 100


class JobCluster:
    """A server, the controllers that Jobs need, and one node."""

    def __init__(self, seed: int = 1) -> None:
        self.server, self.now_ms = ApiServer(Random(seed)), 0
        self.others: list[Any] = []
        """Additional controllers."""
        self.restart()
        self.garbage = GarbageCollector(self.server)
        self.codes: dict[str, int] = {}
        """Part of a Pod's name → the exit code of its container; -1 for one that never ends."""
        self.begun: dict[str, int] = {}

    def restart(self) -> None:
        """Replace the controller by a new one, as after a crash."""
        self.controller = JobController(
            self.server, events=EventRecorder(self.server, "job-controller")
        )

    def job(self, name: str = "pi", **spec: Any) -> Job:
        """Create a Job."""
        template = {
            "spec": {"containers": [{"name": "main", "image": "busybox"}], "restartPolicy": "Never"}
        }
        document = {
            "apiVersion": "batch/v1",
            "kind": "Job",
            "metadata": {"name": name},
            "spec": {"template": template, **spec},
        }
        made: Job = self.server.create(document, now_ms=self.now_ms)
        return made

    def run(self, seconds: float) -> list[str]:
        """Let time pass, and return the controller's actions."""
        done: list[str] = []
        until_ms = self.now_ms + round(1000 * seconds)
        while self.now_ms < until_ms:
            for controller in (self.controller, *self.others):
                done += controller.run(now_ms=self.now_ms)
            for pod in self.server.list(Pod).items:
                self._care_for(pod)
            self.now_ms += TICK_MS
        return done

    def _care_for(self, pod: Pod) -> None:
        if pod.metadata.deletion_timestamp:
            if pod.metadata.deletion_grace_period_seconds:
                self.server.delete(Pod, pod.name, grace_period_s=0, now_ms=self.now_ms)
            return
        if not pod.spec.node_name:
            self.server.bind(pod.name, "n1", now_ms=self.now_ms)
            self.begun[pod.name] = self.now_ms
        age_ms = self.now_ms - self.begun[pod.name]
        code = next(
            (code for part, code in self.codes.items() if part in pod.name), _exit_code(pod)
        )
        if pod.status.phase == "Pending" and age_ms >= START_MS:
            self._say(pod, "Running", {"running": {}}, ready=True)
        elif pod.status.phase == "Running" and age_ms >= START_MS + WORK_MS and code >= 0:
            ended = {"terminated": {"exitCode": code, "finishedAt": to_text(self.now_ms)}}
            self._say(pod, "Failed" if code else "Succeeded", ended, ready=False)

    def _say(self, pod: Pod, phase: str, state: Any, *, ready: bool) -> None:
        conditions = [
            {
                "type": "Ready",
                "status": "True" if ready else "False",
                "lastTransitionTime": to_text(self.now_ms),
            }
        ]
        containers = [{"name": pod.spec.containers[0].name, "state": state}]
        status = {"phase": phase, "conditions": conditions, "containerStatuses": containers}
        self.server.patch(Pod, pod.name, {"status": status}, subresource="status")

    def get(self, name: str = "pi") -> Job:
        """Return the current Job."""
        return self.server.get(Job, name)

    def events(self, name: str = "pi") -> list[str]:
        """Return the events in `kubectl describe job`, without ages."""
        found = [
            event for event in self.server.list(Event).items if event.involved_object.name == name
        ]
        return [
            f"{event.type}  {event.reason}  {event.source.component}  {canonical(event.message)}"
            for event in found
        ]


def canonical(text: str) -> str:
    """Return a text without the random ends of names."""
    return re.sub(r"-[bcdfghjklmnpqrstvwxz2456789]{5}\b", "-<rand>", text)


def _exit_code(pod: Pod) -> int:
    found = re.search(r"exit (\d+)", " ".join(pod.spec.containers[0].command))
    return int(found[1]) if found else 0


LONG_UNREADY = {"type": "Ready", "status": "False", "lastTransitionTime": to_text(-100_000_000)}
"""A Pod deleted by a user then counts as a failure, so the next one starts without a delay."""
COUNTS = (
    "active",
    "ready",
    "terminating",
    "succeeded",
    "failed",
    "completedIndexes",
    "failedIndexes",
)


class Recording:
    """One case."""

    def __init__(self, case: dict[str, Any]) -> None:
        self.cluster = Cluster()
        self.server = self.cluster.server
        self.events = Listening(self.server, "job-controller")
        self.cluster.controllers = [JobController(self.server, events=self.events)]
        self.server.create(case["job"], now_ms=0)

    def play(self, step: dict[str, Any]) -> dict[str, Any]:
        """Run one step, and return the state after it in the recording's form."""
        self.events.told.clear()
        for order in step.get("ops", ()):
            refusal = ""
            try:
                self._do(order)
            except ApiError as error:
                refusal = str(error)
            assert refusal == order.get("error", "")
        done = [line.split()[0] for line in self.cluster.settle(step["wait"])]
        return self._seen(done)

    def _do(self, order: dict[str, Any]) -> None:
        """Act as a user or the kubelet on the oldest matching Pods."""
        act = order["op"]
        if act == "patch":
            self.server.patch(Job, "pi", order["patch"], type="merge")
            return
        about = [
            pod
            for pod in sorted(self.server.list(Pod).items, key=self._created)
            if _is_about(pod, act)
        ]
        for pod in about[: order.get("n")]:
            if not pod.spec.node_name:
                self.server.bind(pod.name, "n1", now_ms=self.cluster.now_ms)
            if act == "delete":
                self.server.patch(
                    Pod, pod.name, {"status": {"conditions": [LONG_UNREADY]}}, subresource="status"
                )
                self.server.delete(Pod, pod.name, now_ms=self.cluster.now_ms)
                continue
            code = {"fail": order.get("exit", 1), "gone": 143}.get(act, 0)
            self.server.patch(
                Pod, pod.name, {"status": self._status(act, code, order)}, subresource="status"
            )
            if act == "gone":
                self.cluster.remove(pod)

    def _created(self, pod: Pod) -> int:
        kv = self.server.storage.store.get(f"/registry/pods/{pod.namespace}/{pod.name}")
        return kv.create_revision if kv is not None else 0

    def _status(self, act: str, code: int, order: dict[str, Any]) -> dict[str, Any]:
        """Return the status that the kubelet reports for a running or ended Pod."""
        now = to_text(self.cluster.now_ms + 1000 * order.get("at", 0))
        runs = act == "run"
        conditions = [
            {"type": "Ready", "status": "True" if runs else "False", "lastTransitionTime": now}
        ]
        conditions += (
            [{"type": "DisruptionTarget", "status": "True", "lastTransitionTime": now}]
            if "disrupted" in order
            else []
        )
        state = (
            {"running": {"startedAt": now}}
            if runs
            else {"terminated": {"exitCode": code, "finishedAt": now}}
        )
        phase = "Running" if runs else "Failed" if code else "Succeeded"
        return {
            "phase": phase,
            "conditions": conditions,
            "containerStatuses": [{"name": "main", "ready": runs, "state": state}],
        }

    def _seen(self, done: list[str]) -> dict[str, Any]:
        status = self.server.get(Job, "pi").status
        shown: dict[str, Any] = counts(status, *COUNTS)
        shown["conditions"] = [
            [each.type, each.status, each.reason, _unnamed(each.message)]
            for each in status.conditions
        ]
        shown |= {
            name: True for name in ("startTime", "completionTime") if name in status.document()
        }
        if status.uncounted_terminated_pods and status.uncounted_terminated_pods.document():
            shown["uncounted"] = True
        pods = sorted(
            [pod.labels.get(INDEX, ""), _state(pod)] for pod in self.server.list(Pod).items
        )
        writes = {
            verb: number
            for verb, number in sorted(Counter(done).items())
            if verb in {"create", "delete"}
        }
        events = sorted(
            [each.type, each.reason, _unnamed(each.message)] for each in self.events.told
        )
        seen: dict[str, Any] = {"t": self.cluster.now_ms // 1000, "status": shown, "pods": pods}
        return seen | {
            name: value for name, value in (("writes", writes), ("events", events)) if value
        }


def _is_about(pod: Pod, act: str) -> bool:
    """Return whether the action is possible for a Pod."""
    if pod.status.phase in FINISHED:
        return False
    is_leaving = bool(pod.metadata.deletion_timestamp)
    return (
        pod.status.phase == "Pending" and not is_leaving
        if act == "run"
        else is_leaving == (act == "gone")
    )


def _unnamed(text: str) -> str:
    return re.sub(r"pi-(\d+-)?[a-z0-9]{5}\b", "<pod>", text)


def _state(pod: Pod) -> str:
    phase = pod.status.phase.lower()
    if pod.metadata.deletion_timestamp:
        return f"{phase} terminating" if pod.status.phase in FINISHED else "terminating"
    return "ready" if phase == "running" and is_ready(pod) else phase


def first_difference(case: dict[str, Any]) -> str:
    """Return the first difference to the recording, or ""."""
    return difference(case, Recording(case))
