"""The scheduler's cache: nodes, bound Pods, and Pods that are assumed on a node.

Binding a Pod requires a request to the API server. The scheduler does not wait for the response: it
*assumes* that the Pod is on its node, so the next Pod sees the resources as taken. Then one of
three things happens. The API server reports that the Pod is bound, which confirms the assumption.
The binding fails, and the Pod is *forgotten*. Or no report arrives, and the assumption *expires*,
if expiry is enabled (it is disabled in today's scheduler).

    initial  ── assume ─→ assumed ── add ─→ added ── remove ─→ deleted
    initial  ───────────── add ──────────→ added
    assumed  ── forget ─→ initial
    assumed  ── expire ─→ expired ── add ─→ added

Source: kubernetes 1.35, pkg/scheduler/backend/cache/interface.go (the state machine), cache.go.
"""

from collections.abc import Mapping
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.kube.api.objects.cluster import Node
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.scheduler.state.cluster import Cluster

TRANSITIONS: Mapping[tuple[str, str], str] = {
    ("initial", "assume"): "assumed",
    ("initial", "add"): "added",
    ("assumed", "add"): "added",
    ("assumed", "forget"): "initial",
    ("assumed", "expire"): "expired",
    ("expired", "add"): "added",
    ("added", "update"): "added",
    ("added", "remove"): "deleted",
}
"""(state, action) → new state. Any other action raises CacheError."""
GONE = ("initial", "expired", "deleted")
"""States of Pods that are not in the cache."""


class CacheError(K8sEduError, ValueError):
    """Raised for a wrong call: a Pod is assumed twice, or forgotten although it is bound."""


class Assumed(NamedTuple):
    """An assumed Pod, and the time at which it expires: None during its binding, or if it never
    expires.
    """

    pod: Pod
    until_ms: int | None = None


class SchedulerCache:
    """Nodes and Pods of a cluster, including assumed Pods. Each call costs as much as the
    corresponding call of the table.

    >>> from k8sedu.kube.scheduler.builders import node, pod
    >>> cache = SchedulerCache(Cluster([node("n1", cpu="4")]))
    >>> web = pod("web", cpu="1")
    >>> cache.assume(web, "n1"), cache.state_of(web), cache.cluster.table.requested("cpu").tolist()
    (None, 'assumed', [1000])
    >>> cache.forget(web), cache.state_of(web), cache.cluster.table.requested("cpu").tolist()
    (None, 'initial', [0])

    Args:
        cluster: holds the nodes and Pods; only the cache changes them.
        expire_after_ms: how long an assumed Pod is kept after its binding has finished; 0 keeps it
            forever, as in today's scheduler.
    """

    def __init__(self, cluster: Cluster, *, expire_after_ms: int = 0) -> None:
        self.cluster = cluster
        self.expire_after_ms = expire_after_ms
        self._pods: dict[str, Pod] = {}
        self._assumed: dict[str, Assumed] = {}
        self.assumed_nodes: dict[str, str] = {}
        """The key of each assumed Pod → its node, the oldest first."""
        for info, _ in cluster.table.pods():
            self._pods[info.pod.key] = info.pod

    def state_of(self, pod: Pod) -> str:
        """Return `assumed`, `added`, or `initial` for a Pod that is not in the cache."""
        if pod.key in self._assumed:
            return "assumed"
        if pod.key in self._pods:
            return "added"
        return "initial"

    def node_of(self, pod: Pod) -> str:
        """Return the node on which the Pod is bound or assumed; "" if there is none."""
        cached = self._pods.get(pod.key)
        return cached.spec.node_name if cached is not None else ""

    # -- assuming ----------------------------------------------------------------------------------

    def assume(self, pod: Pod, node: str) -> None:
        """Assume that the Pod is on this node.

        Raises:
            CacheError: the Pod is already in the cache.
        """
        self._check_transition(pod, "assume")
        placed = pod.evolve(spec=pod.spec.evolve(node_name=node))
        self._assumed[pod.key] = Assumed(placed)
        self.assumed_nodes[pod.key] = node
        self._store_pod(placed)

    def finish_binding(self, pod: Pod, *, now_ms: int) -> None:
        """Record that the binding has succeeded. The Pod stays assumed until the watch reports
        it.
        """
        assumed = self._assumed.get(pod.key)
        # The timer starts only now, so that a slow binding does not lose its resources.
        if assumed is not None and self.expire_after_ms:
            self._assumed[pod.key] = assumed._replace(until_ms=now_ms + self.expire_after_ms)

    def forget(self, pod: Pod) -> None:
        """Remove an assumed Pod whose binding has failed.

        Raises:
            CacheError: the Pod is not assumed.
        """
        self._check_transition(pod, "forget")
        self._drop_pod(pod)

    def expire(self, *, now_ms: int) -> list[Pod]:
        """Remove and return the assumed Pods that have expired."""
        expired = [
            assumed.pod
            for assumed in self._assumed.values()
            if assumed.until_ms is not None and assumed.until_ms <= now_ms
        ]
        for pod in expired:
            self._check_transition(pod, "expire")
            self._drop_pod(pod)
        return expired

    def assumed(self) -> tuple[Pod, ...]:
        """Return all assumed Pods, the oldest first."""
        return tuple(assumed_pod.pod for assumed_pod in self._assumed.values())

    # -- watch events ------------------------------------------------------------------------------

    def add_pod(self, pod: Pod) -> None:
        """Add a bound Pod that the API server reports. Its node replaces the assumed one."""
        if self.state_of(pod) == "added":
            self.update_pod(pod)
            return
        self._check_transition(pod, "add")
        self._end_assumption(pod)
        self._store_pod(pod)

    def update_pod(self, pod: Pod) -> None:
        """Update a bound Pod."""
        self._check_transition(pod, "update")
        self._store_pod(pod)

    def remove_pod(self, pod: Pod) -> None:
        """Remove a bound Pod that was deleted or has finished. If the Pod is still assumed, it was
        bound and deleted before the watch reported the binding.
        """
        if self.state_of(pod) == "initial":
            return
        self._end_assumption(pod)
        self._check_transition(pod, "remove")
        self._drop_pod(pod)

    def add_node(self, node: Node) -> None:
        """Add or update a node, and add the Pods that were reported before it."""
        is_new = node.name not in self.cluster.table
        self.cluster.add(node)
        # Nodes and Pods come from separate watches, so their events can arrive in either order.
        if is_new:
            for pod in self._pods.values():
                if pod.spec.node_name == node.name:
                    self.cluster.add(pod)

    def remove_node(self, node: Node) -> None:
        """Remove a node. Its Pods stay in the cache until they are deleted as well."""
        self.cluster.remove(node)

    def check(self) -> None:
        """Check that table and cache have the same Pods on the same nodes, except for Pods of
        missing nodes. O(Pods)
        """
        table = self.cluster.table
        actual = {info.pod.key: node for info, node in table.pods()}
        expected = {
            key: pod.spec.node_name
            for key, pod in self._pods.items()
            if pod.spec.node_name in table
        }
        assert actual == expected, f"the table has {actual}, the cache {expected}"
        assert self.assumed_nodes == {pod.key: pod.spec.node_name for pod in self.assumed()}
        assert all(assumed.pod is self._pods[key] for key, assumed in self._assumed.items()), (
            "an assumed Pod is not the one in the cache"
        )

    # -- transitions -------------------------------------------------------------------------------

    def _check_transition(self, pod: Pod, action: str) -> None:
        state = self.state_of(pod)
        if (state, action) not in TRANSITIONS:
            possible = ", ".join(name for before, name in TRANSITIONS if before == state)
            raise CacheError(
                f"cannot {action} the Pod {pod.key}, which is {state}; possible actions: {possible}"
            )

    def _store_pod(self, pod: Pod) -> None:
        self._pods[pod.key] = pod
        self.cluster.add(pod)

    def _end_assumption(self, pod: Pod) -> None:
        self._assumed.pop(pod.key, None)
        self.assumed_nodes.pop(pod.key, None)

    def _drop_pod(self, pod: Pod) -> None:
        self._end_assumption(pod)
        cached = self._pods.pop(pod.key)
        self.cluster.remove(cached)
