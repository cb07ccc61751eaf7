"""Every version of every object in a run, and the lookup of an object by its name.

Users pass such a name to a picture to choose its subject: `only="deployment/web"`.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.api.kinds import KINDS_BY_ALIAS, registry_key
from k8sedu.kube.api.matching.network_policy import NetworkPolicies
from k8sedu.kube.apiserver.service_targets import (
    find_intended_pods,
    find_overlooked_pods,
    selects,
)
from k8sedu.loading.suggestions import did_you_mean

KINDS = ("Pod", "Deployment", "StatefulSet", "DaemonSet", "CronJob", "Job", "ReplicaSet", "Service")
"""The order in which a name without a kind is tried. All other kinds follow."""
WORKLOADS = frozenset({*KINDS, "ReplicationController"}) - {"Service"}
SYSTEM = "kube-system"


class SubjectError(K8sEduError, ValueError):
    """Raised if a run has nothing that a picture could show for `only=`."""


class Version(NamedTuple):
    """An object after one write."""

    time_us: int
    revision: int
    writer: str
    verb: str
    object: Any
    is_gone: bool
    """Whether this write has removed the object."""


class FailedChange(NamedTuple):
    """A command's request that has not been stored, and has not been repeated since."""

    time_us: int
    command: str
    error: ApiError
    members: Mapping[str, bool]
    """Member of etcd → whether it was running and connected at that time."""


class History(list[Version]):
    """The versions under one key. A StatefulSet gives a new Pod the key of the old one."""

    @property
    def latest(self) -> Any:
        """The object after its last write."""
        return self[-1].object

    @property
    def etcd_key(self) -> str:
        """The object's key in etcd."""
        return registry_key(type(self.latest), self.latest.namespace, self.latest.name)

    @property
    def title(self) -> str:
        """The kind and the name, in a form that `only=` accepts."""
        return f"{self.latest.kind.lower()}/{self.latest.key.removeprefix('default/')}"


class Subject(NamedTuple):
    """The object that the user has named, with the Pod and the Service that stand for it."""

    named: History
    pod: History | None
    service: History | None

    @property
    def in_etcd(self) -> History:
        """The object whose revisions the pictures of etcd show."""
        return self.pod or self.named


class ObjectHistories:
    """The histories of all objects, in the order of their creation."""

    def __init__(self) -> None:
        self.by_kind: dict[str, dict[str, History]] = {kind: {} for kind in KINDS}
        """Kind → the object's key, such as `default/web` → its history."""
        self.failed_changes: dict[tuple[str, str, str], FailedChange] = {}
        """The keys are the kind, the namespace and the name."""
        self.refusals: dict[str, ApiError] = {}
        """The UID of an owner, or the key of an object without one → why a creation has failed."""

    def add(self, version: Version) -> None:
        """Append a version to the history of its object."""
        api_object = version.object
        history = self.by_kind.setdefault(api_object.kind, {}).setdefault(api_object.key, History())
        # A failed creation is out of date once a later one succeeds, or the owner's spec changes.
        if version.verb == "create":
            self.refusals.pop(
                api_object.controller.uid if api_object.controller else api_object.key, None
            )
        elif history and history.latest.metadata.generation != api_object.metadata.generation:
            self.refusals.pop(api_object.metadata.uid, None)
        history.append(version)

    def find(self, only: str | Iterable[str], preferred: str = "Pod") -> History:
        """Return what `only` names: NAME, KIND/NAME, NAMESPACE/NAME or KIND/NAMESPACE/NAME.

        Raises:
            SubjectError: the run has no such object, or it has one in several namespaces.
        """
        text = _require_single_name(only)
        prefix, slash, after_prefix = text.partition("/")
        named_kind = (
            KINDS_BY_ALIAS[prefix.lower()].KIND if prefix.lower() in KINDS_BY_ALIAS else prefix
        )
        # The pairs of kind and name to try. First assume that the text begins with a kind.
        candidates = [
            (kind, after_prefix)
            for kind in self.by_kind
            if slash and kind.lower() == named_kind.lower()
        ]
        # A namespace can have the name of a kind, such as `jobs`.
        candidates += [(kind, text) for kind in (preferred, *self.by_kind)]
        for kind, name in candidates:
            histories = self.by_kind[kind]
            if exact := histories.get(name) or histories.get(f"default/{name}"):
                return exact
            matches = [history for history in histories.values() if history.latest.name == name]
            if len(matches) > 1:
                titles = ", ".join(history.title for history in matches)
                raise SubjectError(f"{text!r} is in several namespaces, expected one of {titles}")
            if matches:
                return matches[0]
        raise SubjectError(f"this run has no object {text[:80]!r}{self._suggest_names(text)}")

    def _suggest_names(self, text: str) -> str:
        """Return the end of the error for an unknown name: a similar name, or some examples."""
        histories = [history for kind in KINDS for history in self.by_kind[kind].values()]
        names = [history.title if "/" in text else history.latest.name for history in histories]
        advice = did_you_mean(text, names)
        examples = [history.title for history in histories if history.latest.controller is None][:5]
        return advice or f"; it has {', '.join(examples) or 'no Pod, workload or Service'}"

    def list_services(self) -> list[History]:
        """Return the Services that have a selector."""
        return [
            service for service in self.by_kind["Service"].values() if service.latest.spec.selector
        ]

    def list_objects(self, kind: str) -> list[Any]:
        """Return the current objects of a kind."""
        return [
            history.latest
            for history in self.by_kind.get(kind, {}).values()
            if not history[-1].is_gone
        ]

    def _find_overlooked(self, service: History) -> list[History]:
        pods = find_overlooked_pods(
            service.latest, self.list_objects("Pod"), self.list_objects("Service")
        )
        return [self.by_kind["Pod"][pod.key] for pod in pods]

    def read_policies(self) -> NetworkPolicies:
        """Return the current NetworkPolicies."""
        return NetworkPolicies(self.list_objects("NetworkPolicy") + self.list_objects("Namespace"))

    def find_last_child(self, owner: History) -> History:
        """Return the newest object that was created for a workload, or else the workload itself."""
        histories = (history for kind in KINDS for history in self.by_kind[kind].values())
        descendants = (
            history
            for history in histories
            if any(owner is ancestor for ancestor in self.list_lineage(history))
        )
        return max(descendants, key=lambda history: history[0].revision, default=owner)

    def group_pods(self) -> list[tuple[History, list[History]]]:
        """Return each workload that no other one has created, with its Pods."""
        groups: dict[str, tuple[History, list[History]]] = {}
        for kind in (kind for kind in self.by_kind if kind in WORKLOADS):
            for history in self.by_kind[kind].values():
                lineage = self.list_lineage(history)
                *_, root = (ancestor for ancestor in lineage if ancestor.latest.kind in WORKLOADS)
                _, pods = groups.setdefault(root.title, (root, []))
                if kind == "Pod":
                    pods.append(history)
        return list(groups.values())

    def list_pods(self, named: History) -> list[History]:
        """Return the Pods of a workload, or those for which a Service is meant."""
        pods = self.by_kind["Pod"].values()
        if named.latest.kind == "Service":
            selected = [pod for pod in pods if selects(named.latest, pod.latest)]
            # Pods that fit better than the selected ones come first. With neither, guess.
            intended = self._find_overlooked(named) or selected
            return intended or [pod for pod in pods if self.is_for(named, pod)]
        return [
            pod for pod in pods if any(ancestor is named for ancestor in self.list_lineage(pod))
        ]

    def is_for(self, service: History, pod: History) -> bool:
        """Return whether a Service is meant for a Pod, even if its selector is wrong."""
        has_same_name = any(
            ancestor.latest.key == service.latest.key for ancestor in self.list_lineage(pod)
        )
        if has_same_name or selects(service.latest, pod.latest):
            return True
        pods = self.list_objects("Pod")
        return pod.latest in find_intended_pods(service.latest, pods, self.list_objects("Service"))

    def list_lineage(self, history: History) -> Iterator[History]:
        """Yield an object, its controller, and so on."""
        # Owner references can form a cycle, so take at most as many steps as there are kinds.
        for _ in self.by_kind:
            yield history
            owner = history.latest.controller
            candidates = self.by_kind.get(owner.kind, {}) if owner else {}
            if (
                not candidates
                or (key := f"{history.latest.namespace}/{owner.name}") not in candidates
            ):
                return
            history = candidates[key]


def is_ready(pod: Any) -> bool:
    """Return whether a Pod has the condition Ready."""
    return any(
        (condition.type, condition.status) == ("Ready", "True")
        for condition in pod.status.conditions
    )


def _require_single_name(only: object) -> str:
    names = list(only) if isinstance(only, Iterable) and not isinstance(only, str) else [only]
    if len(names) != 1 or not isinstance(names[0], str):
        raise SubjectError(f"got {only!r:.60}, expected one name, such as 'deployment/web'")
    return names[0].strip()


def runs_steadily(pod: Any) -> bool:
    """Return whether all containers of a Pod run, and none has been restarted."""
    statuses = pod.status.container_statuses
    return bool(statuses) and all(
        status.state.running and not status.restart_count for status in statuses
    )
