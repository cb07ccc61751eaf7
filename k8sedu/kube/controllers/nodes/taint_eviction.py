"""The taint eviction controller: it evicts each Pod from a node with a `NoExecute` taint after the
time that the Pod tolerates.

A Pod that does not tolerate the taint is evicted at once. If its toleration has
`tolerationSeconds`, it stays for that time; without this field it stays indefinitely. The five
minutes that Pods stay on a lost node are not a setting of this controller: the API server adds
tolerations of 300 seconds to each Pod.

When the taints change, all Pods of the node are checked again. If the eviction of a Pod is already
scheduled, its time does not change. If all taints are removed, the evictions are canceled.

Source: kubernetes 1.35, pkg/controller/tainteviction/taint_eviction.go, timed_workers.go.
"""

from collections.abc import Iterable, Iterator, Sequence

from k8sedu.kube.api.conditions import mark_disrupted
from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.api.matching.taints import tolerates_taint
from k8sedu.kube.api.objects.affinity import Taint, Toleration
from k8sedu.kube.api.objects.cluster import Node
from k8sedu.kube.api.objects.meta import ObjectMeta
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.nodes.node_lifecycle import node_of
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.controllers.runtime.informers import Change, Informer
from k8sedu.kube.controllers.runtime.loop import Loop

TRIES = 5
EVICTION_RETRY_MS = 10
WHY = ("DeletionByTaintManager", "Taint manager: deleting due to NoExecute taint")
"""The reason and message of the condition `DisruptionTarget` on an evicted Pod."""
EVICT = "evict "
"""The prefix of queue items for Pods whose time is up."""


def tolerated_time_ms(tolerations: Sequence[Toleration], taints: Iterable[Taint]) -> int | None:
    """Return how long a Pod may stay on a node with these NoExecute taints, or None for no limit.
    The first matching toleration counts for each taint.

    >>> taint = Taint(key="maint", effect="NoExecute")
    >>> tolerated_time_ms([], [taint]), tolerated_time_ms([Toleration(operator="Exists")], [taint])
    (0, None)
    >>> tolerated_time_ms(
    ...     [
    ...         Toleration(key="maint", operator="Exists", toleration_seconds=seconds)
    ...         for seconds in (60, 20)
    ...     ],
    ...     [taint],
    ... )
    60000
    """
    matching = [
        next((toleration for toleration in tolerations if tolerates_taint(toleration, taint)), None)
        for taint in taints
    ]
    if any(toleration is None for toleration in matching):
        return 0
    seconds = [
        toleration.toleration_seconds
        for toleration in matching
        if toleration is not None and toleration.toleration_seconds is not None
    ]
    return 1000 * max(0, min(seconds)) if seconds else None


class TaintEvictionController:
    """Evicts Pods that do not tolerate a taint of their node, or whose toleration has expired.

    >>> from random import Random
    >>> server = ApiServer(Random(1))
    >>> spec = {"taints": [{"key": "node.kubernetes.io/unreachable", "effect": "NoExecute"}]}
    >>> _ = server.create(
    ...     {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n1"}, "spec": spec}, now_ms=0
    ... )
    >>> spec = {"nodeName": "n1", "containers": [{"name": "c", "image": "nginx"}]}
    >>> _ = server.create(
    ...     {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web"}, "spec": spec}, now_ms=0
    ... )
    >>> controller = TaintEvictionController(server)
    >>> controller.run(now_ms=0), controller.next_ms, controller.run(now_ms=300_000)
    ([], 300000, ['delete default/web'])

    A change of a node's taints costs O(Pods of that node). A change of a Pod costs O(1).

    Args:
        server: the API server.
        events: the recorder of Events; by default, no events are recorded.
    """

    def __init__(self, server: ApiServer, *, events: EventRecorder | None = None) -> None:
        self.server = server
        self.events = events
        self.nodes = Informer(server, Node)
        self.pods = Informer(server, Pod, indexes={"node": node_of})
        self.due_ms: dict[str, int] = {}
        """Pod → the time of its eviction."""
        self._taints: dict[str, list[Taint]] = {}
        """Node → its NoExecute taints, if it has any."""
        self._failed_attempts: dict[str, int] = {}
        """Pod → the number of times that the API server has refused its deletion."""
        # Pods are listed before nodes, so at the start they wait for the taints of their node
        self.loop = Loop(self.sync, self.pods, self.nodes)
        self.nodes.handlers.append(self._on_node)
        self.pods.handlers.append(self._on_pod)

    def run(self, *, now_ms: int) -> list[str]:
        """Process the queue until it is empty. Return which Pods were deleted."""
        return self.loop.run(now_ms=now_ms)

    @property
    def next_ms(self) -> int | None:
        """Return the time of the next eviction if nothing changes before then."""
        return self.loop.queue.next_ms

    def _on_node(self, change: Change[Node]) -> None:
        if (
            change.old is None
            or change.new is None
            or no_execute_taints_of(change.old) != no_execute_taints_of(change.new)
        ):
            self.loop.queue.add(change.object.name)

    def _on_pod(self, change: Change[Pod]) -> None:
        new = change.new
        old = change.old
        if (
            old is None
            or new is None
            or (old.spec.tolerations, old.spec.node_name)
            != (new.spec.tolerations, new.spec.node_name)
        ):
            self.loop.queue.add(change.object.key)

    def sync(self, key: str, now_ms: int) -> Iterator[str]:
        """Handle a node with changed taints or a changed Pod, or evict a Pod whose time is up."""
        if key.startswith(EVICT):
            yield from self._evict_if_due(key.removeprefix(EVICT), now_ms)
        elif "/" not in key:
            yield from self._sync_node(key, now_ms)
        elif (pod := self.pods.cache.get(key)) is None:
            self._cancel_eviction(key, now_ms)
        elif pod.spec.node_name in self._taints:
            yield from self._sync_pod(pod, now_ms)

    def _sync_node(self, name: str, now_ms: int) -> Iterator[str]:
        node = self.nodes.cache.get(name)
        taints = no_execute_taints_of(node) if node is not None else []
        if taints:
            self._taints[name] = taints
        else:
            self._taints.pop(name, None)
        if node is None:  # the Pod garbage collector deletes its Pods
            return
        for pod in self.pods.cache.by("node", name):
            if taints:
                yield from self._sync_pod(pod, now_ms)
            else:
                self._cancel_eviction(pod.key, now_ms)

    def _sync_pod(self, pod: Pod, now_ms: int) -> Iterator[str]:
        """Schedule the eviction of a Pod. If it is already scheduled, its time does not change."""
        tolerated_ms = tolerated_time_ms(pod.spec.tolerations, self._taints[pod.spec.node_name])
        if not tolerated_ms:  # None means that the Pod may stay, and 0 that it must leave at once
            self._cancel_eviction(pod.key, now_ms)
        if tolerated_ms == 0 and pod.key not in self._failed_attempts:
            yield from self._evict_pod(pod.key, now_ms)
        elif tolerated_ms and pod.key not in self.due_ms:
            self.due_ms[pod.key] = now_ms + tolerated_ms
            self.loop.queue.add_after(EVICT + pod.key, tolerated_ms, now_ms=now_ms)

    def _cancel_eviction(self, key: str, now_ms: int) -> None:
        """Cancel a scheduled eviction, because the Pod may now stay or must leave at once."""
        if self.due_ms.pop(key, None) is not None:
            self._record_event(key, f"Cancelling deletion of Pod {key}", now_ms)

    def _evict_if_due(self, key: str, now_ms: int) -> Iterator[str]:
        if key not in self.due_ms and key not in self._failed_attempts:  # the eviction was canceled
            return
        due_ms = self.due_ms.get(key, now_ms)  # a retry is due at once
        if due_ms > now_ms:  # this timer belongs to an earlier eviction, which was canceled
            self.loop.queue.add_after(EVICT + key, due_ms - now_ms, now_ms=now_ms)
        else:
            self.due_ms.pop(key, None)
            yield from self._evict_pod(key, now_ms)

    def _evict_pod(self, key: str, now_ms: int) -> Iterator[str]:
        """Set the condition, then delete the Pod. Give up after five attempts."""
        if key not in self._failed_attempts:
            self._record_event(key, f"Marking for deletion Pod {key}", now_ms)
        namespace, _, name = key.partition("/")
        try:
            pod = self.server.get(Pod, name, namespace=namespace)
            self.server.update_status(mark_disrupted(pod, *WHY, now_ms=now_ms))
            self.server.delete(Pod, name, namespace=namespace, now_ms=now_ms)
        except ApiError:
            self._failed_attempts[key] = self._failed_attempts.get(key, 0) + 1
            if self._failed_attempts[key] < TRIES:
                self.loop.queue.add_after(EVICT + key, EVICTION_RETRY_MS, now_ms=now_ms)
                return
        else:
            yield f"delete {key}"
        self._failed_attempts.pop(key, None)

    def _record_event(self, key: str, message: str, now_ms: int) -> None:
        """Record an event about a Pod, which is identified by its name alone."""
        if self.events is not None:
            namespace, _, name = key.partition("/")
            self.events.write(
                Pod(metadata=ObjectMeta(name=name, namespace=namespace)),
                "TaintManagerEviction",
                message,
                now_ms=now_ms,
            )


def no_execute_taints_of(node: Node) -> list[Taint]:
    """Return the NoExecute taints of a node."""
    return [taint for taint in node.spec.taints if taint.effect == "NoExecute"]
