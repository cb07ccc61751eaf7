"""The state of the laboratory: a cluster, and one Pod to schedule. Every change returns a new
state.

The Pod is stored as written, without the defaults of the API server, so its manifest stays short.
The defaults are added when the Pod is scheduled.
"""

import re
from collections.abc import Callable, Iterable, Mapping
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.kube.api import manifest
from k8sedu.kube.api.objects import Node, Pod
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.scheduler import builders
from k8sedu.kube.scheduler.config.profiles import (
    Profile,
    default_profile,
    most_allocated,
    requested_to_capacity_ratio,
)
from k8sedu.kube.scheduler.state.cluster import Cluster
from k8sedu.kube.validation.defaults import with_defaults
from k8sedu.language import Words
from k8sedu.releases import KUBERNETES

PROFILES: Mapping[str, Callable[[str], Profile]] = {
    "least": default_profile,
    "most": most_allocated,
    "ratio": lambda release: requested_to_capacity_ratio(
        ((0, 0), (70, 10), (100, 0)), release=release
    ),
}
"""Name → a function that returns the profile for a release. The third profile's points are
(utilization in percent, score), so it prefers nodes that are 70 % full.
"""

TAINT = "mine"
"""The key of the taint that you can add to a node."""


class LabError(K8sEduError, ValueError):
    """Raised for a change that is not possible."""


class LabState(NamedTuple):
    """A cluster and a Pod, with the profile and the release of the scheduler.

    >>> state = LabState.of(
    ...     [builders.node("n1"), builders.pod("db", node="n1")], builders.pod("web")
    ... )
    >>> (
    ...     [node.name for node in state.nodes],
    ...     state.cordoned("n1", is_on=True).nodes[0].spec.unschedulable,
    ... )
    (['n1'], True)
    """

    objects: tuple[ApiObject, ...]
    pod: Pod
    profile: str = "least"
    release: str = KUBERNETES
    own: tuple[Profile, ...] = ()
    """Your own profiles."""

    @classmethod
    def of(
        cls,
        objects: Iterable[ApiObject],
        pod: Pod,
        *,
        release: str = KUBERNETES,
        own: Iterable[Profile] = (),
    ) -> LabState:
        """Return a state with these objects, without pending Pods. The first of your own profiles
        is active, if there is one.

        Raises:
            LabError: there is no node, or two profiles have the same name.
        """
        profiles = tuple(own)
        names = [*PROFILES, *(profile.name for profile in profiles)]
        duplicate = next((name for name in names if names.count(name) > 1), None)
        if duplicate is not None:
            raise LabError(f"two profiles are named {duplicate!r}; rename one with .named('mine')")
        without_pending = tuple(
            item for item in objects if not isinstance(item, Pod) or item.spec.node_name
        )
        if not any(isinstance(item, Node) for item in without_pending):
            raise LabError("the objects include no node; at least one is needed")
        return cls(
            without_pending, pod, profiles[0].name if profiles else "least", release, profiles
        )

    @property
    def nodes(self) -> tuple[Node, ...]:
        """The nodes, in their order."""
        return tuple(item for item in self.objects if isinstance(item, Node))

    @property
    def running(self) -> tuple[Pod, ...]:
        """The Pods that have a node."""
        return tuple(item for item in self.objects if isinstance(item, Pod))

    def cluster(self) -> Cluster:
        """Return the cluster as the scheduler sees it."""
        return Cluster(self.objects, release=self.release)

    def candidate(self) -> Pod:
        """Return the Pod with the defaults of the API server."""
        return with_defaults(self.pod)

    def active_profile(self) -> Profile:
        """Return the active profile. Your own profiles are adapted to the release."""
        custom = next((profile for profile in self.own if profile.name == self.profile), None)
        return (
            custom._replace(release=self.release)
            if custom is not None
            else PROFILES[self.profile](self.release)
        )

    # -- the Pod -----------------------------------------------------------------------------------

    def with_pod(self, document: Mapping[str, Any]) -> LabState:
        """Return the state with a different Pod."""
        return self._replace(pod=Pod.of(document))

    def with_request(self, resource: str, amount: str) -> LabState:
        """Return the state with a changed request in the first container; 0 removes it."""
        document = self.pod.document()
        containers = document.setdefault("spec", {}).setdefault(
            "containers", [{"name": "main", "image": "web:1"}]
        )
        requests = containers[0].setdefault("resources", {}).setdefault("requests", {})
        requests.pop(resource, None)
        is_zero = re.fullmatch(r"0\D*", amount)  # 0, 0m or 0Mi
        if not is_zero:
            requests[resource] = amount
        return self.with_pod(document)

    def with_priority(self, priority: int) -> LabState:
        """Return the state with a different priority of the Pod."""
        document = self.pod.document()
        document.setdefault("spec", {})["priority"] = priority
        return self.with_pod(document)

    def with_manifest(self, text: str) -> LabState:
        """Return the state with the Pod in a manifest.

        Raises:
            ManifestError: the text is not a manifest.
            LabError: the manifest is not a single Pod.
        """
        items = manifest.load(text, "pod.yaml")
        if len(items) != 1 or not isinstance(items[0], Pod):
            raise LabError(
                f"got {', '.join(item.kind or 'nothing' for item in items) or 'nothing'}, expected"
                " a single Pod"
            )
        return self._replace(pod=items[0])

    # -- nodes -------------------------------------------------------------------------------------

    def _edit_node_spec(self, name: str, change: Callable[[dict[str, Any]], None]) -> LabState:
        def apply_change(item: ApiObject) -> ApiObject:
            if not isinstance(item, Node) or item.name != name:
                return item
            document = item.document()
            change(document.setdefault("spec", {}))
            return Node.of(document)

        return self._replace(objects=tuple(apply_change(item) for item in self.objects))

    def cordoned(self, name: str, *, is_on: bool) -> LabState:
        """Return the state with a node cordoned or uncordoned."""

        def change(spec: dict[str, Any]) -> None:
            if is_on:
                spec["unschedulable"] = True
            else:
                spec.pop("unschedulable", None)

        return self._edit_node_spec(name, change)

    def tainted(self, name: str, effect: str) -> LabState:
        """Return the state with your taint on a node; an empty effect removes it."""

        def change(spec: dict[str, Any]) -> None:
            spec["taints"] = [taint for taint in spec.get("taints", ()) if taint["key"] != TAINT]
            if effect:
                spec["taints"].append({"key": TAINT, "value": "yes", "effect": effect})

        return self._edit_node_spec(name, change)

    def emptied(self, name: str) -> LabState:
        """Return the state without the Pods of a node."""
        return self._replace(
            objects=tuple(
                item
                for item in self.objects
                if not isinstance(item, Pod) or item.spec.node_name != name
            )
        )

    def without(self, name: str) -> LabState:
        """Return the state without a node and its Pods.

        Raises:
            LabError: it is the last node.
        """
        if len(self.nodes) == 1:
            raise LabError(
                Words(
                    f"cannot delete {name}: it is the last node", f"{name} 是最后一个节点，不能删除"
                ).in_()
            )
        remaining = tuple(
            item
            for item in self.emptied(name).objects
            if not isinstance(item, Node) or item.name != name
        )
        return self._replace(objects=remaining)

    # -- after the decision ------------------------------------------------------------------------

    def placed(self, node: str) -> LabState:
        """Return the state with the Pod running on a node, and a similar Pod to schedule next."""
        running_pod = self.candidate().document()
        running_pod["spec"]["nodeName"] = node
        running_pod.setdefault("status", {}).update(phase="Running")
        running_pod["status"].pop("nominatedNodeName", None)
        next_pod = self.pod.document()
        next_pod["metadata"] = {
            **next_pod.get("metadata", {}),
            "name": next_pod_name(self.pod.name),
        }
        next_pod["metadata"].pop("uid", None)
        next_pod.get("status", {}).pop("nominatedNodeName", None)
        return self._replace(objects=(*self.objects, Pod.of(running_pod)), pod=Pod.of(next_pod))

    def evicted(self, victims: Iterable[Pod], node: str) -> LabState:
        """Return the state with the victims deleted and the Pod nominated to the node."""
        victim_keys = {(pod.namespace, pod.name) for pod in victims}
        remaining = tuple(
            item
            for item in self.objects
            if not isinstance(item, Pod) or (item.namespace, item.name) not in victim_keys
        )
        document = self.pod.document()
        document.setdefault("status", {})["nominatedNodeName"] = node
        return self._replace(objects=remaining, pod=Pod.of(document))


def next_pod_name(name: str) -> str:
    """Return the name for the next similar Pod.

    >>> next_pod_name("web-1"), next_pod_name("web")
    ('web-2', 'web-2')
    """
    stem, _, number = name.rpartition("-")
    return f"{stem}-{int(number) + 1}" if stem and number.isdigit() else f"{name}-2"


def example() -> tuple[tuple[ApiObject, ...], Pod]:
    """Return six nodes in three zones with running Pods, and a Pod to schedule."""
    zone_of = {"n1": "a", "n2": "a", "n3": "b", "n4": "b", "n5": "c", "n6": "c"}
    disks = {"n1": {"disk": "ssd"}, "n4": {"disk": "ssd"}, "n6": {"disk": "ssd"}}
    taints = {"n2": ["gpu=yes:NoSchedule"], "n5": ["flaky=yes:PreferNoSchedule"]}
    nodes = [
        builders.node(name, zone=zone, labels=disks.get(name), taints=taints.get(name, ()))
        for name, zone in zone_of.items()
    ]
    running = [
        # name, node, cpu, memory, app, priority
        ("web-0", "n1", "1", "2Gi", "web", 0),
        ("db-0", "n1", "1500m", "4Gi", "db", 500),
        ("train-0", "n2", "1", "1Gi", "train", 0),
        ("batch-0", "n3", "2", "1Gi", "batch", 0),
        ("batch-1", "n3", "1800m", "2Gi", "batch", 0),
        ("cache-0", "n4", "500m", "3Gi", "cache", 100),
        ("web-00", "n4", "500m", "1Gi", "web", 0),
        ("batch-2", "n5", "1", "1Gi", "batch", 0),
        ("db-1", "n6", "2", "5Gi", "db", 500),
    ]
    pods = [
        builders.pod(
            name,
            node=node,
            cpu=cpu,
            memory=memory,
            labels={"app": app},
            priority=priority,
            started_ms=1_000 * index,
        )
        for index, (name, node, cpu, memory, app, priority) in enumerate(running)
    ]
    budget = builders.budget("keep-db", {"app": "db"}, allowed=0)
    return (*nodes, *pods, budget), Pod.of(EXAMPLE_POD)


EXAMPLE_POD: dict[str, Any] = {
    "apiVersion": "v1",
    "kind": "Pod",
    "metadata": {"name": "web-1", "labels": {"app": "web"}},
    "spec": {
        "containers": [
            {
                "name": "main",
                "image": "web:1",
                "resources": {"requests": {"cpu": "500m", "memory": "1Gi"}},
            }
        ]
    },
}
"""The Pod to schedule, as a short manifest."""
