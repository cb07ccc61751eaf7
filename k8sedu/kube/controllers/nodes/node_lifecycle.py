"""The node lifecycle controller: it detects lost nodes, taints them, and marks their Pods as not
ready.

The controller cannot distinguish a dead machine from an unreachable one. So it waits, and then
reports only what it knows. It sets the node's status to `Unknown`, marks its Pods as not ready, so
that Services leave them out, and adds two taints. `NoSchedule` is added at once. `NoExecute` is
rate-limited (`zone_disruption`), and only this taint evicts Pods, each after the time that it
tolerates.

It checks the nodes every five seconds, and a node is lost after more than 50 s without a heartbeat.
So detection takes 50 to 60 s from the last heartbeat.

Source: kubernetes 1.35, pkg/controller/nodelifecycle/node_lifecycle_controller.go;
pkg/controller/util/node/controller_utils.go.
Left out: randomness. Kubernetes checks nodes with eight workers and in no fixed order, so if two
nodes are lost together, either may be tainted first. Here they are checked by name, or in the
`order` that you pass.
"""

from collections.abc import Callable, Iterable, Iterator
from operator import attrgetter
from typing import Any, Literal, NamedTuple

from k8sedu.kube.api.conditions import condition_of, mark_unready
from k8sedu.kube.api.errors import ApiError, ConflictError, NotFoundError
from k8sedu.kube.api.matching.taints import NOT_READY, UNREACHABLE
from k8sedu.kube.api.objects.affinity import Taint
from k8sedu.kube.api.objects.cluster import Lease, Node
from k8sedu.kube.api.objects.meta import Condition, ObjectMeta
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.zones import zone_key
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.nodes.node_health import (
    READY,
    Health,
    mark_conditions_unknown,
    update_node_health,
)
from k8sedu.kube.controllers.nodes.node_taints import (
    condition_taints,
    has_taint,
    old_labels,
    swap_taints,
)
from k8sedu.kube.controllers.nodes.zone_disruption import EvictionRateConfig, TaintQueue, Zones
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.controllers.runtime.informers import Change, Informer
from k8sedu.kube.controllers.runtime.loop import Loop

LEASES = "kube-node-lease"
MONITOR = "look at all nodes"
TAINT = "taint the next node"
"""Items of the queue besides nodes and Pods; no object can have these names."""
TAINT_MS = 100
"""How often the real controller checks whether a node may be tainted."""
EVICTION_TAINTS = {
    "False": Taint(key=NOT_READY, effect="NoExecute"),
    "Unknown": Taint(key=UNREACHABLE, effect="NoExecute"),
}
"""Status of `Ready` → the taint that evicts Pods."""
EXCLUDE_DISRUPTION_LABEL = "node.kubernetes.io/exclude-disruption"
"""A node with this label does not count towards its zone."""


class NodeLifecycleConfig(NamedTuple):
    """The timeouts of the controller, which are flags of kube-controller-manager."""

    look_ms: int = 5_000
    """The time between two checks: `--node-monitor-period`."""
    grace_ms: int = 50_000
    """How long heartbeats may be missing: `--node-monitor-grace-period`, 40 s before Kubernetes
    1.32.
    """
    startup_ms: int = 60_000
    """How long heartbeats may be missing if a node has never reported its status:
    `--node-startup-grace-period`.
    """


DEFAULT_CONFIG = NodeLifecycleConfig()
DEFAULT_RATES = EvictionRateConfig()


class NodeCheck(NamedTuple):
    """The result of checking one node."""

    node: Node
    before: Literal["True", "False", "Unknown"]
    """The previous status of `Ready`."""
    ready: Condition | None
    """The current condition `Ready`."""

    @property
    def is_lost(self) -> bool:
        """Return whether this check found that the node is lost."""
        return self.before == "True" and self.ready is not None and self.ready.status != "True"


class NodeLifecycleController:
    """Watches the heartbeats of all nodes.

    >>> from random import Random
    >>> server = ApiServer(Random(1))
    >>> status = {"conditions": [{"type": "Ready", "status": "True"}]}
    >>> for name in ("n1", "n2"):
    ...     _ = server.create(
    ...         {"apiVersion": "v1", "kind": "Node", "metadata": {"name": name}, "status": status},
    ...         now_ms=0,
    ...     )
    >>> controller = NodeLifecycleController(server)
    >>> controller.run(now_ms=0), controller.next_ms
    ([], 5000)
    >>> controller.run(now_ms=50_001)[:2]
    ['lose n1', 'lose n2']

    One check costs O(nodes + Pods of the lost nodes). A change of a node or Pod costs O(1).

    Args:
        server: the API server.
        config: the timeouts for heartbeats.
        eviction_rates: the rate at which lost nodes get the `NoExecute` taint.
        events: the recorder of Events; by default, no events are recorded.
        order: the sort key of the nodes in each check.
    """

    def __init__(
        self,
        server: ApiServer,
        *,
        config: NodeLifecycleConfig = DEFAULT_CONFIG,
        eviction_rates: EvictionRateConfig = DEFAULT_RATES,
        events: EventRecorder | None = None,
        order: Callable[[Node], Any] = attrgetter("name"),
    ) -> None:
        self.server = server
        self.config = config
        self.events = events
        self.order = order
        self.nodes = Informer(server, Node)
        self.leases = Informer(server, Lease, namespace=LEASES)
        self.pods = Informer(server, Pod, indexes={"node": node_of})
        self.health: dict[str, Health] = {}
        self.zones = Zones(eviction_rates)
        self._registered_nodes: dict[str, Node] = {}
        self._zone_by_node: dict[str, str] = {}
        """Node → its zone, which is stored because every check needs it."""
        self._nodes_to_retry: dict[str, None] = {}
        """Lost nodes with Pods that could not yet be marked as not ready."""
        self._late_ms = 0
        """How far the checks have drifted: 1 ms for each one that has written something.

        A real check begins five seconds after the end of the previous one, and writes take time.
        This matters because the grace period is exactly ten checks: with any drift, the tenth check
        after a heartbeat finds the node lost, and without it, only the eleventh.
        """
        self._actions: list[str] = []
        """What the current `sync` has done; the methods that it calls append to this list."""
        self.loop = Loop(self.sync, self.nodes, self.leases, self.pods)
        self.nodes.handlers.append(self._on_node)
        self.pods.handlers.append(self._on_pod)
        # The first check is due at time 0. As a delayed item, it runs after the first events.
        self.loop.queue.add_after(MONITOR, 1, now_ms=-1)

    def run(self, *, now_ms: int) -> list[str]:
        """Process the queue until it is empty. Return which nodes were lost, tainted and untainted,
        and which Pods were marked.
        """
        return self.loop.run(now_ms=now_ms)

    @property
    def next_ms(self) -> int | None:
        """Return the time of the next check if nothing changes before then."""
        return self.loop.queue.next_ms

    def _on_node(self, change: Change[Node]) -> None:
        if change.new is None:
            self._nodes_to_retry.pop(change.object.name, None)
            return
        self._zone_by_node[change.new.name] = zone_key(change.new)
        self.loop.queue.add(change.new.name)

    def _on_pod(self, change: Change[Pod]) -> None:
        """Queue a new Pod on a lost node, so that it is marked as well."""
        new = change.new
        old = change.old
        if (
            new is not None
            and new.spec.node_name
            and (old is None or old.spec.node_name != new.spec.node_name)
        ):
            self.loop.queue.add(new.key)

    def sync(self, key: str, now_ms: int) -> Iterator[str]:
        """Check all nodes, taint the next ones, or handle one node or Pod. Yield the actions."""
        self._actions = []
        if key == MONITOR:
            self._monitor_nodes(now_ms)
        elif key == TAINT:
            self._taint_next(now_ms)
        elif "/" in key:
            # The key of a Pod is `namespace/name`; a node has no namespace.
            self._sync_pod(key, now_ms)
        else:
            self._sync_node(key, now_ms)
        return iter(self._actions)

    # -- one node, one Pod -------------------------------------------------------------------------

    def _sync_node(self, name: str, now_ms: int) -> None:
        """Update taints and labels from the node's conditions."""
        node = self.nodes.cache.get(name)
        if node is None:
            return
        missing, obsolete = condition_taints(node)
        if (missing or obsolete) and not self._try_swap_taints(node, missing, obsolete, now_ms):
            self.loop.queue.add_after(name, self.config.look_ms, now_ms=now_ms)
        if labels := old_labels(node):
            self.server.patch(Node, name, {"metadata": {"labels": labels}})

    def _sync_pod(self, key: str, now_ms: int) -> None:
        pod = self.pods.cache.get(key)
        health = self.health.get(pod.spec.node_name) if pod is not None else None
        if (
            pod is None
            or health is None
            or health.ready is None
            or self.nodes.cache.get(pod.spec.node_name) is None
        ):
            return
        if health.ready.status != "True":
            self._mark_pod_unready(pod, now_ms)

    def _mark_pod_unready(self, pod: Pod, now_ms: int) -> None:
        """Mark a Pod on a lost node as not ready. Its phase does not change, since the Pod may
        still be running.
        """
        marked = mark_unready(pod, now_ms=now_ms)
        if marked is pod:
            return
        try:
            self.server.update_status(marked)
        except NotFoundError:
            return
        self._actions.append(f"unready {pod.key}")
        if self.events is not None:
            self.events.write(
                pod, "NodeNotReady", "Node is not ready", type="Warning", now_ms=now_ms
            )

    # -- all nodes ---------------------------------------------------------------------------------

    def _monitor_nodes(self, now_ms: int) -> None:
        """Check all nodes for missing heartbeats, and update the taints and Pods of those that have
        changed.
        """
        self.loop.queue.add_after(MONITOR, self.config.look_ms, now_ms=now_ms)
        nodes = sorted(self.nodes.cache, key=self.order)
        self._register_nodes(nodes, now_ms)
        checks = [check for node in nodes if (check := self._check_node(node, now_ms)) is not None]
        for check in checks:
            self._act_on_check(check, now_ms)
        if self._actions:
            self._late_ms += 1
        change = self.zones.adapt(self._count_nodes_by_zone(checks), now_ms=now_ms)
        if change == "stopped":
            # All zones are lost, so the fault is probably not in the nodes.
            for node in nodes:
                self._cancel_evictions(node, now_ms)
        elif change == "resumed":
            # The control plane itself may have been down, so every node gets a new grace period.
            heard_ms = now_ms + self._late_ms
            for node in nodes:
                if node.name in self.health:
                    self.health[node.name] = self.health[node.name]._replace(heard_ms=heard_ms)
        self._plan_taints(now_ms)

    def _register_nodes(self, nodes: list[Node], now_ms: int) -> None:
        """Register new nodes, and remove deleted ones."""
        for node in nodes:
            self._taint_queue_of(node)  # registers the node's zone if it is new
            if node.name not in self._registered_nodes:
                self._record_event(
                    node,
                    "RegisteredNode",
                    f"Node {node.name} event: Registered Node {node.name} in Controller",
                    now_ms,
                )
                self._registered_nodes[node.name] = node
                self._cancel_evictions(node, now_ms)
        if len(self._registered_nodes) > len(nodes):
            deleted = [
                node
                for name, node in self._registered_nodes.items()
                if self.nodes.cache.get(name) is None
            ]
            for node in deleted:
                self._record_event(
                    node,
                    "RemovingNode",
                    f"Node {node.name} event: Removing Node {node.name} from Controller",
                    now_ms,
                )
                del self._registered_nodes[node.name]

    def _check_node(self, node: Node, now_ms: int) -> NodeCheck | None:
        """Check the heartbeat of a node, and update its status if it is lost. Return None if the
        API server refuses the write, which the next check retries.
        """
        try:
            try:
                return self._check_heartbeat(node, now_ms)
            except ConflictError:
                return self._check_heartbeat(self.server.get(Node, node.name), now_ms)
        except ApiError:
            return None

    def _check_heartbeat(self, node: Node, now_ms: int) -> NodeCheck:
        old_ready = condition_of(node.status.conditions, READY)
        lease = self.leases.cache.get(f"{LEASES}/{node.name}")
        status = old_ready.status if old_ready is not None else "Unknown"
        check_ms = now_ms + self._late_ms
        health = update_node_health(self.health.get(node.name), node, lease, now_ms=check_ms)
        self.health[node.name] = health
        grace_ms = self.config.grace_ms if old_ready is not None else self.config.startup_ms
        if check_ms - health.heard_ms <= grace_ms:
            return NodeCheck(node, status, old_ready)
        lost_node = mark_conditions_unknown(node, now_ms=now_ms)
        ready = condition_of(lost_node.status.conditions, READY)
        if ready == old_ready:
            # An earlier check has already marked the node.
            return NodeCheck(node, status, old_ready)
        self.server.update_status(lost_node)
        self._actions.append(f"lose {node.name}")
        self.health[node.name] = health._replace(ready=ready, lease=lease)
        return NodeCheck(lost_node, status, ready)

    def _act_on_check(self, check: NodeCheck, now_ms: int) -> None:
        """Update taints and Pods, and record events, after a check of a node."""
        name = check.node.name
        if check.ready is None:
            self._nodes_to_retry.pop(name, None)
            return
        self._update_eviction_taint(check.node, check.ready.status, now_ms)
        if check.is_lost:
            self._record_event(
                check.node, "NodeNotReady", f"Node {name} status is now: NodeNotReady", now_ms
            )
        if check.is_lost or (name in self._nodes_to_retry and check.before != "True"):
            self._mark_all_pods_unready(name, now_ms)
        else:
            self._nodes_to_retry.pop(name, None)

    def _mark_all_pods_unready(self, name: str, now_ms: int) -> None:
        self._nodes_to_retry.pop(name, None)
        for pod in self.pods.cache.by("node", name):
            try:
                self._mark_pod_unready(pod, now_ms)
            except ApiError:
                self._nodes_to_retry[name] = None

    def _count_nodes_by_zone(self, checks: Iterable[NodeCheck]) -> dict[str, tuple[int, int]]:
        """Return the number of ready nodes and of lost nodes in each zone."""
        counts: dict[str, tuple[int, int]] = {}
        for check in checks:
            if EXCLUDE_DISRUPTION_LABEL not in check.node.labels:
                is_ready = check.ready is not None and check.ready.status == "True"
                zone = self._zone_by_node[check.node.name]
                ready, lost = counts.get(zone, (0, 0))
                counts[zone] = (ready + 1, lost) if is_ready else (ready, lost + 1)
        return counts

    # -- taints that evict Pods --------------------------------------------------------------------

    def _update_eviction_taint(
        self, node: Node, ready: Literal["True", "False", "Unknown"], now_ms: int
    ) -> None:
        """Queue a lost node for its taint. If it already has the other `NoExecute` taint, replace
        that at once, since its Pods are being evicted anyway.
        """
        if ready == "True":
            self._cancel_evictions(node, now_ms)
            return
        taint = EVICTION_TAINTS["False"] if ready == "False" else EVICTION_TAINTS["Unknown"]
        other_taint = EVICTION_TAINTS["Unknown"] if ready == "False" else EVICTION_TAINTS["False"]
        if has_taint(node, other_taint):
            self._try_swap_taints(node, [taint], [other_taint], now_ms)
            return
        queue = self._taint_queue_of(node)
        if not has_taint(node, taint):
            # The queue ignores a node that it has seen before, so make it forget this one.
            queue.remove(node.name)
        queue.add(node.name)

    def _cancel_evictions(self, node: Node, now_ms: int) -> None:
        """Stop evictions from a node that is ready again."""
        if not node.spec.taints or self._try_swap_taints(
            node, [], EVICTION_TAINTS.values(), now_ms
        ):
            self._taint_queue_of(node).remove(node.name)

    def _plan_taints(self, now_ms: int) -> None:
        """Schedule `_taint_next` for when a zone may taint its next node."""
        due_ms = self.zones.next_ms
        if due_ms is not None:
            self.loop.queue.add_after(TAINT, max(TAINT_MS, due_ms - now_ms), now_ms=now_ms)

    def _taint_next(self, now_ms: int) -> None:
        """Taint the next nodes in the queues. If such a node is ready again or deleted, the next
        one still has to wait for its turn.
        """
        for queue in self.zones.queues.values():
            while (name := queue.take(now_ms=now_ms)) is not None:
                node = self.nodes.cache.get(name)
                ready = condition_of(node.status.conditions, READY) if node is not None else None
                if node is None or ready is None or ready.status == "True":
                    continue
                outdated = [
                    taint for status, taint in EVICTION_TAINTS.items() if status != ready.status
                ]
                if not self._try_swap_taints(
                    node, [EVICTION_TAINTS[ready.status]], outdated, now_ms
                ):
                    queue.requeue(name)
        self._plan_taints(now_ms)

    def _taint_queue_of(self, node: Node) -> TaintQueue:
        """Return the taint queue of the node's zone."""
        return self.zones.ensure_queue(self._zone_by_node[node.name])

    def _try_swap_taints(
        self, node: Node, add: Iterable[Taint], remove: Iterable[Taint], now_ms: int
    ) -> bool:
        """Replace taints, and return whether that succeeded. If the write failed, the next check
        retries it.
        """
        add = list(add)
        remove = [taint for taint in remove if has_taint(node, taint)]
        try:
            swap_taints(self.server, node, add, remove, now_ms=now_ms)
        except ApiError:
            return False
        for verb, taints in (("taint", add), ("untaint", remove)):
            self._actions += [f"{verb} {node.name} {taint.key}:{taint.effect}" for taint in taints]
        return True

    def _record_event(self, node: Node, reason: str, message: str, now_ms: int) -> None:
        """Record an event about a node. The event refers to the node by name only, because the node
        may have been deleted.
        """
        if self.events is not None:
            self.events.write(
                Node(metadata=ObjectMeta(name=node.name, uid=node.metadata.uid)),
                reason,
                message,
                now_ms=now_ms,
            )


def node_of(pod: Pod) -> list[str]:
    """Return the index value by which an informer finds the Pods of a node."""
    return [pod.spec.node_name] if pod.spec.node_name else []
