"""The Pod garbage collector: it deletes Pods that no kubelet will ever remove.

A deleted Pod exists until its kubelet reports that the containers have terminated. If the machine
is gone, the kubelet never does, and the Pod would be `Terminating` forever. Every 20 s the
collector looks for four kinds of Pods and force-deletes them:

- finished ones, the oldest first, if there are more than 12,500;
- Pods that are being deleted on a node with the taint `out-of-service`, which confirms that the
  machine is off;
- Pods on a node that has not existed for at least 40 s;
- Pods that are being deleted and never had a node.

Before the deletion it sets the Pod's phase to `Failed`, so that a Job or StatefulSet treats the Pod
as finished.

Source: kubernetes 1.35, pkg/controller/podgc/gc_controller.go.
"""

from collections.abc import Iterable, Iterator

from k8sedu.kube.api.conditions import TARGET, condition_of, is_true, mark_disrupted
from k8sedu.kube.api.errors import ApiError, NotFoundError
from k8sedu.kube.api.matching.taints import OUT_OF_SERVICE
from k8sedu.kube.api.objects.cluster import Node
from k8sedu.kube.api.objects.meta import Condition
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.nodes.node_lifecycle import node_of
from k8sedu.kube.controllers.runtime.informers import Change, Informer
from k8sedu.kube.controllers.runtime.loop import Loop
from k8sedu.kube.controllers.runtime.ownership import FINISHED
from k8sedu.kube.controllers.runtime.workqueue import WorkQueue

COLLECT = "collect"
PERIOD_MS = 20_000
QUARANTINE_MS = 40_000
MAX_FINISHED_PODS = 12_500
"""How many finished Pods are kept: `--terminated-pod-gc-threshold` of kube-controller-manager."""


class PodGarbageCollector:
    """Deletes Pods whose node no longer exists, and the oldest finished Pods.

    >>> from random import Random
    >>> server = ApiServer(Random(1))
    >>> spec = {"nodeName": "gone", "containers": [{"name": "c", "image": "nginx"}]}
    >>> _ = server.create(
    ...     {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web"}, "spec": spec}, now_ms=0
    ... )
    >>> collector = PodGarbageCollector(server)
    >>> [collector.run(now_ms=seconds * 1_000) for seconds in (0, 20, 40)], collector.next_ms
    ([[], [], ['delete default/web']], 60000)

    A round costs O(Pods that are finished, being deleted, or on a missing node). A change costs
    O(1).

    Args:
        server: the API server.
        most_finished: the number of finished Pods to keep; 0 keeps all.
    """

    def __init__(self, server: ApiServer, *, most_finished: int = MAX_FINISHED_PODS) -> None:
        self.server = server
        self.most_finished = most_finished
        self.nodes = Informer(server, Node)
        self.pods = Informer(server, Pod, indexes={"node": node_of, "state": _index_by_state})
        self.quarantine: WorkQueue[str] = WorkQueue()
        """Names of nodes that were missing in the last round."""
        self._missing: dict[str, None] = {}
        """Names of nodes that may be missing although Pods refer to them."""
        self.loop = Loop(self.sync, self.nodes, self.pods)
        self.nodes.handlers.append(self._on_node)
        self.pods.handlers.append(self._on_pod)
        self.loop.queue.add(COLLECT)

    def run(self, *, now_ms: int) -> list[str]:
        """Run a round if one is due. Return which Pods were deleted."""
        return self.loop.run(now_ms=now_ms)

    @property
    def next_ms(self) -> int | None:
        """Return the time of the next round."""
        return self.loop.queue.next_ms

    def _on_node(self, change: Change[Node]) -> None:
        if change.new is None:
            self._missing[change.object.name] = None

    def _on_pod(self, change: Change[Pod]) -> None:
        name = change.object.spec.node_name
        if name and self.nodes.cache.get(name) is None:
            self._missing[name] = None

    def sync(self, _: str, now_ms: int) -> Iterator[str]:
        """Run one round."""
        self.loop.queue.add_after(COLLECT, PERIOD_MS, now_ms=now_ms)
        terminating = self.pods.cache.by("state", "terminating")
        stuck = [
            pod
            for pod in terminating
            if is_out_of_service(self.nodes.cache.get(pod.spec.node_name))
        ]
        for pod in (*self._find_surplus_pods(), *sorted(stuck, key=_deletion_order)):
            yield from self._force_delete(pod, now_ms)
        for name in self._find_deleted_nodes(now_ms):
            for pod in self.pods.cache.by("node", name):
                marked = mark_disrupted(
                    pod, "DeletionByPodGC", "PodGC: node no longer exists", now_ms=now_ms
                )
                yield from self._force_delete(
                    pod, now_ms, condition_of(marked.status.conditions, TARGET)
                )
        for pod in terminating:
            if not pod.spec.node_name:
                yield from self._force_delete(pod, now_ms)

    def _find_surplus_pods(self) -> Iterable[Pod]:
        """Return the finished Pods beyond the limit."""
        finished = self.pods.cache.by("state", "finished")
        surplus = len(finished) - self.most_finished
        return (
            sorted(finished, key=_deletion_order)[:surplus]
            if self.most_finished and surplus > 0
            else ()
        )

    def _find_deleted_nodes(self, now_ms: int) -> Iterator[str]:
        """Yield the nodes that have been missing from the cache for long enough and do not exist on
        the API server either.
        """
        self._missing = {
            name: None
            for name in self._missing
            if self.nodes.cache.get(name) is None and self.pods.cache.by("node", name)
        }
        for name in self._missing:
            self.quarantine.add_after(name, QUARANTINE_MS, now_ms=now_ms)
        while (due_name := self.quarantine.get(now_ms=now_ms)) is not None:
            self.quarantine.done(due_name)
            if self.nodes.cache.get(due_name) is None and not self._node_exists(due_name):
                yield due_name

    def _node_exists(self, name: str) -> bool:
        try:
            self.server.get(Node, name)
        except NotFoundError:
            return False
        except ApiError:  # the result is unknown, so the next round checks again
            return True
        return True

    def _force_delete(
        self, pod: Pod, now_ms: int, condition: Condition | None = None
    ) -> Iterator[str]:
        """Mark a Pod as failed, and force-delete it. If the API server refuses this, the next round
        retries it.
        """
        try:
            if pod.status.phase not in FINISHED:
                conditions = [condition.document()] if condition is not None else []
                status = {
                    "phase": "Failed",
                    "observedGeneration": pod.metadata.generation,
                    "conditions": conditions,
                }
                patch = {"metadata": {"uid": pod.metadata.uid}, "status": status}
                self.server.patch(
                    Pod, pod.name, patch, namespace=pod.namespace, subresource="status"
                )
            self.server.delete(
                Pod, pod.name, namespace=pod.namespace, grace_period_s=0, now_ms=now_ms
            )
        except ApiError:
            return
        yield f"delete {pod.key}"


def is_out_of_service(node: Node | None) -> bool:
    """Return whether the node has the `out-of-service` taint and is not ready."""
    if node is None or all(taint.key != OUT_OF_SERVICE for taint in node.spec.taints):
        return False
    return not is_true(node.status.conditions, "Ready")


def _deletion_order(pod: Pod) -> tuple[bool, str, str]:
    """Return the sort key of a Pod: evicted Pods come first, then the oldest."""
    is_evicted = pod.status.phase == "Failed" and pod.status.reason == "Evicted"
    return not is_evicted, str(pod.metadata.creation_timestamp or ""), pod.name


def _index_by_state(pod: Pod) -> Iterator[str]:
    if pod.status.phase not in {"Pending", "Running", "Unknown"}:
        yield "finished"
    if pod.metadata.deletion_timestamp:
        yield "terminating"
