"""The scheduler's view of a cluster: the node table, and other objects that plugins read.

The table contains a Pod from its binding until it finishes. Pods without a node are in the queue.

Source: kubernetes 1.35, pkg/scheduler/eventhandlers.go (which Pods enter the cache),
kube-scheduler/framework/listers.go.
"""

from collections.abc import Iterable, Mapping
from typing import Any

from k8sedu.kube.api.fields import EMPTY
from k8sedu.kube.api.objects.cluster import Namespace, Node
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.selectors import Selector
from k8sedu.kube.scheduler.state.pods import PodInfo
from k8sedu.kube.scheduler.state.table import NodeTable
from k8sedu.releases import KUBERNETES

FINISHED = {"Succeeded", "Failed"}


class Cluster:
    """Nodes with their Pods in a table; Services, ReplicaSets, claims, volumes, … by kind and name.

    >>> shop = Namespace.of({"metadata": {"name": "shop", "labels": {"team": "a"}}})
    >>> cluster = Cluster([shop, Node.of({"metadata": {"name": "n1"}})])
    >>> len(cluster.table), cluster.namespace_labels("shop")
    (1, Frozen(team='a'))

    Args:
        objects: objects of any kind, in any order.
        release: the release of Kubernetes.
    """

    def __init__(self, objects: Iterable[ApiObject] = (), *, release: str = KUBERNETES) -> None:
        self.release = release
        self.table = NodeTable(release=release)
        self.objects_version = 0
        """Increases when an object other than a node or a Pod changes."""
        self._kinds: dict[str, dict[str, Any]] = {}
        self._cache: dict[Any, Any] = {}
        # Pods come last, because a Pod is not stored unless its node is known.
        for item in sorted(objects, key=lambda item: isinstance(item, Pod)):
            self.add(item)

    def __repr__(self) -> str:
        counts = [
            f"{len(by_name)} {kind}" for kind, by_name in sorted(self._kinds.items()) if by_name
        ]
        contents = ", ".join([repr(self.table), *counts])
        return f"Cluster({contents}, release {self.release})"

    def add(self, found: ApiObject) -> bool:
        """Add or replace an object. Return False for a Pod whose node is not in the table; it is
        not stored.
        """
        if isinstance(found, Pod):
            return self._add_pod(found)
        if isinstance(found, Node):
            if found.name in self.table:
                self.table.update_node(found)
            else:
                self.table.add_node(found)
            return True
        self._kinds.setdefault(_kind_of(found), {})[_key_of(found)] = found
        self._invalidate_cache()
        return True

    update = add

    def place(self, info: PodInfo, node_name: str) -> None:
        """Add a scheduled Pod to its node."""
        if self.table.has_pod(info.key):
            self.table.remove_pod(info.key)
        self.table.add_pod(info.on(node_name))

    def remove(self, found: ApiObject) -> None:
        """Remove an object, if it exists."""
        if isinstance(found, Pod):
            key = f"{found.namespace or 'default'}/{found.name}"
            if self.table.has_pod(key):
                self.table.remove_pod(key)
        elif isinstance(found, Node):
            if found.name in self.table:
                self.table.remove_node(found.name)
        elif self._kinds.get(_kind_of(found), {}).pop(_key_of(found), None) is not None:
            self._invalidate_cache()

    def _add_pod(self, pod: Pod) -> bool:
        self.remove(pod)
        if (
            not pod.spec.node_name
            or pod.spec.node_name not in self.table
            or pod.status.phase in FINISHED
        ):
            return False
        self.table.add_pod(pod)
        return True

    def _invalidate_cache(self) -> None:
        self.objects_version += 1
        self._cache = {}

    # -- looking up --------------------------------------------------------------------------------

    def get(self, kind: str, key: str) -> Any:
        """Return the object of this kind with this key (namespace/name, or name for kinds without a
        namespace); None if it does not exist.
        """
        return self._kinds.get(kind, {}).get(key)

    def all(self, kind: str) -> tuple[Any, ...]:
        """Return all objects of a kind, the oldest first."""
        return tuple(self._kinds.get(kind, {}).values())

    def namespace_labels(self, namespace: str) -> Mapping[str, str]:
        """Return the labels of a namespace; empty if the namespace does not exist."""
        namespace_object: Namespace | None = self.get("Namespace", namespace)
        return EMPTY if namespace_object is None else namespace_object.labels

    def namespaces(self, selector: Selector) -> tuple[str, ...]:
        """Return the names of the namespaces that a selector matches."""
        return tuple(
            namespace.name
            for namespace in self.all("Namespace")
            if selector.matches(namespace.labels)
        )

    def remember(self, question: Any, answer: Any) -> Any:
        """Cache the result of `answer()` until an object other than a node or a Pod changes."""
        cached = self._cache.get(question)
        if cached is None:
            cached = answer()
            self._cache[question] = cached
            if len(self._cache) > 4096:
                self._cache = {question: cached}
        return cached


def _kind_of(api_object: ApiObject) -> str:
    return type(api_object).KIND or api_object.kind


def _key_of(api_object: ApiObject) -> str:
    return (
        f"{api_object.namespace or 'default'}/{api_object.name}"
        if api_object.NAMESPACED and api_object.KIND
        else api_object.key
    )
