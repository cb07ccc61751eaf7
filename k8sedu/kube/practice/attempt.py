"""The data that the checks of a task receive: the cluster at three points in time, and the whole
run.

The *announced events* are a task's `afterwards`: commands and faults that the judge runs to test
the student's solution, once the cluster has settled.
"""

import json
from collections.abc import Iterator, Mapping
from itertools import pairwise
from types import MappingProxyType
from typing import Any, NamedTuple, cast

from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.kinds import RESOURCES
from k8sedu.kube.kubectl import Result
from k8sedu.kube.sim import LiveCluster
from k8sedu.kube.views.cluster.traffic import lost_requests
from k8sedu.trace import Frozen, Trace

SECOND_US = 1_000_000
JUDGE = "judge"
"""The name of the judge as a client of the API server."""
NOT_COMPARED = ("events", "leases", "endpointslices")
"""Kinds of objects that checks ignore, because they change all the time."""
OWN_TAINTS = "node.kubernetes.io/"
"""The prefix of the taints that Kubernetes itself sets and removes."""
OUT_OF_SERVICE = f"{OWN_TAINTS}out-of-service"
"""Despite its prefix, only people set this taint."""
CONTENTS = ("spec", "data", "binaryData", "rules", "subjects", "value")
"""The fields that hold an object's contents, as opposed to its metadata and status."""


class State:
    """A cluster at one moment.

    `frame` contains what the film shows, and `objects` what the API server stores. The keys of
    `objects` are names such as "Pod web-1", or "Service shop/web" outside the namespace `default`.
    """

    def __init__(self, live: LiveCluster) -> None:
        server = live.cluster.connect(JUDGE)
        self._live = live
        self.now_s: float = live.now_us / SECOND_US
        self.frame: Frozen = live.cluster.recording.frame()
        kinds = [kind for kind in RESOURCES if kind not in NOT_COMPARED]
        items = (item for kind in kinds for item in server.list(kind).items)
        self.objects: dict[str, dict[str, Any]] = {
            object_name(item.KIND, item.namespace, item.name): plain(item) for item in items
        }
        self._trace = live.trace()
        self._failures = live.cluster.clients.failures.copy()
        self.revision = int(server.list("namespaces").resource_version)

    def get(self, name: str, *path: str | int, default: Any = None) -> Any:
        """Return a field of an object: `get("Deployment web", "spec", "replicas")`."""
        field: Any = self.objects.get(name)
        for part in path:
            try:
                field = field[part]
            except KeyError, IndexError, TypeError:
                return default
        return default if field is None else field

    def named(self, prefix: str) -> list[str]:
        """Return the names that begin with a prefix, such as "Pod web-"."""
        return [name for name in self.objects if name.startswith(prefix)]

    def ready(self, prefix: str, namespace: str = "default") -> list[dict[str, Any]]:
        """Return the ready Pods whose names begin with a prefix, such as "web-"."""
        key_prefix = f"{namespace}/{prefix}"
        names = [
            key.partition("/")[2]
            for key, pod in self.frame.pods.items()
            if key.startswith(key_prefix) and pod.ready and pod.phase == "Running"
        ]
        return [self.objects[object_name("Pod", namespace, name)] for name in names]

    def nodes(self, prefix: str) -> dict[str, str]:
        """Return the names of the ready Pods in the namespace `default` whose names begin with a
        prefix, each with the name of its node.
        """
        return {pod["metadata"]["name"]: pod["spec"]["nodeName"] for pod in self.ready(prefix)}

    def container(self, name: str) -> dict[str, Any]:
        """Return the first container in the template of an object such as "Deployment web", or an
        empty dictionary.
        """
        path = "spec", "template", "spec", "containers", 0
        return cast(dict[str, Any], self.get(name, *path, default={}))

    @property
    def cordoned(self) -> list[str]:
        """The names of the cordoned nodes, which accept no new Pods."""
        return [name for name, node in self.frame.nodes.items() if node.unschedulable]

    @property
    def closed(self) -> list[str]:
        """The names of the nodes that someone has closed for new Pods, with a cordon or a taint."""
        return [
            name
            for name, node in self.frame.nodes.items()
            if node.unschedulable
            or any(taint["effect"] != "PreferNoSchedule" for taint in self.taints(name))
        ]

    def taints(self, node: str) -> list[dict[str, Any]]:
        """Return the taints of a node, without those that Kubernetes sets by itself."""
        return [
            taint
            for taint in self.get(f"Node {node}", "spec", "taints", default=())
            if not taint["key"].startswith(OWN_TAINTS) or taint["key"] == OUT_OF_SERVICE
        ]

    def behind(self, service: str, namespace: str = "default") -> set[str]:
        """Return the names of the Pods to which a Service sends requests."""
        service_state = self.frame.services.get(f"{namespace}/{service}")
        return (
            {key.partition("/")[2] for key in service_state.endpoints} if service_state else set()
        )

    def lost(self, service: str, namespace: str = "default") -> int:
        """Return how many requests to a Service were lost since the cluster started."""
        key = f"{namespace}/{service}"
        if key not in self.frame.services:
            return 0
        # No command helps a client whose own node is cut off, so its requests do not count.
        return lost_requests(self._trace, key) - self._failures[key, "client cut off"]

    def may(self, account: str, request: str) -> bool:
        """Return whether an account such as "system:serviceaccount:shop:robot" may do something,
        such as "patch deployments -n shop". Use this only for the last state of an attempt, because
        the cluster answers as it is now.
        """
        answer = self._live.ask(f"auth can-i {request} --as={account}")
        return answer is not None and answer.lines[:1] == ("yes",)

    def history(self, *kinds: str) -> Iterator[tuple[str, dict[str, Any] | None]]:
        """Yield the name and each stored version of the objects of some namespaced kinds, such as
        "Pod", oldest first. None stands for a deletion. Use this only for the last state.
        """
        kind_by_plural = {
            plural: kind.KIND for plural, kind in RESOURCES.items() if kind.KIND in kinds
        }
        for key, value in self._live.changes(0):
            # A key in etcd looks like /registry/pods/default/web-1.
            plural, _, path = key.decode().removeprefix("/registry/").partition("/")
            if plural in kind_by_plural:
                namespace, _, name = path.partition("/")
                version = None if value is None else json.loads(value)
                yield object_name(kind_by_plural[plural], namespace, name), version

    def versions(self, name: str, *, since: State) -> Iterator[dict[str, Any]]:
        """Yield the later versions of an object of an earlier state. Use this only for the last
        state.
        """
        uid = since.get(name, "metadata", "uid")
        kind = next(
            resource for resource in RESOURCES.values() if name.startswith(f"{resource.KIND} ")
        )
        for _, value in self._live.changes(since.revision):
            # Searching the bytes first avoids parsing the JSON of most other objects.
            if value is not None and uid.encode() in value:
                version = json.loads(value)
                if version["metadata"]["uid"] == uid:
                    yield plain(kind.of(version))


class Output(NamedTuple):
    """What a real program printed. `error` is empty if the program succeeded."""

    text: str
    error: str = ""


class Folder(NamedTuple):
    """The student's folder, in a task that needs real programs.

    Args:
        files: path in the folder, with slashes → the content of the file.
        outputs: the output of each of the task's `inspections`, in their order.
    """

    files: Mapping[str, bytes] = MappingProxyType({})
    outputs: tuple[Output, ...] = ()


NO_FOLDER = Folder()


class Attempt(NamedTuple):
    """The data that the checks of a task receive.

    Args:
        begin: the cluster as the student found it.
        end: the cluster after it has settled.
        after: the cluster after the announced events.
        printed: the output of the commands among the announced events.
        trace: the whole run.
        folder: the student's folder, if the task needs real programs.
    """

    begin: State
    end: State
    after: State
    printed: tuple[Result, ...]
    trace: Trace
    folder: Folder = NO_FOLDER

    @property
    def answer(self) -> str:
        """The output of the last command among the announced events."""
        return "\n".join((*self.printed[-1].lines, self.printed[-1].problem)).strip()

    def was(self, pod: str, phase: str) -> bool:
        """Return whether a Pod has ever been in a phase, as `kubectl get pods` prints it."""
        key = pod if "/" in pod else f"default/{pod}"
        return any(
            key in step.frame.pods and step.frame.pods[key].phase == phase
            for step in self.trace
            if step.frame
        )

    def spans(self, since: State, until: State) -> Iterator[tuple[float, Frozen]]:
        """Yield each frame between two states, with the number of seconds for which it lasted."""
        frames = [(step.time_us / SECOND_US, step.frame) for step in self.trace if step.frame]
        for (start_s, frame), (end_s, _) in pairwise([*frames, (until.now_s, until.frame)]):
            seconds = min(end_s, until.now_s) - max(start_s, since.now_s)
            if seconds > 0:
                yield seconds, frame

    def stuck_rollouts(self) -> list[str]:
        """Return the Deployments whose template the student has changed, and that still have old
        Pods after the cluster has settled.
        """
        stuck = []
        for name in self.end.named("Deployment "):
            template = self.end.get(name, "spec", "template")
            status = self.end.get(name, "status", default={})
            has_old_pods = status.get("replicas", 0) > status.get("updatedReplicas", 0)
            if has_old_pods and template != self.begin.get(name, "spec", "template"):
                stuck.append(name)
        return stuck

    def harmed(self, *names: str) -> str:
        """Return the first of these objects that was deleted, replaced or changed in its contents
        or labels, even for a moment, or an empty string if none of them was.
        """
        for name in names:
            old = self.begin.get(name)
            new = self.after.get(name)
            versions = (new, *self.after.versions(name, since=self.begin))
            if new is None or any(
                _read_protected_fields(version) != _read_protected_fields(old)
                for version in versions
            ):
                return name
        return ""


def _read_protected_fields(item: dict[str, Any]) -> list[object]:
    """Return the parts of an object that only its owner should change."""
    metadata_fields = ("uid", "labels", "deletionTimestamp")
    return [*map(item.get, CONTENTS), *map(item["metadata"].get, metadata_fields)]


def object_name(kind: str, namespace: str, name: str) -> str:
    """Return the name of an object in the format of `State.objects`."""
    return f"{kind} {name}" if namespace in {"", "default"} else f"{kind} {namespace}/{name}"
