"""Nominated nodes: a preempting Pod keeps its node reserved while the victims terminate.

The node is stored in `status.nominatedNodeName`. It is reserved against Pods of lower or equal
priority; a Pod of higher priority may still take it. So the filters run twice. In the first run,
nominated Pods of at least the same priority count as if they were on the node. In the second run
they do not, since they may never arrive: a Pod with an affinity to one of them would otherwise wait
forever.

Source: kubernetes 1.35, pkg/scheduler/backend/queue/nominator.go, framework/runtime/framework.go
(RunFilterPluginsWithNominatedPods).
"""

from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.scheduler.preemption.victims import priority_of


class Nominator:
    """The nominated Pods of all nodes. Calls cost O(1), except `on` and `below`, which cost O(Pods
    nominated to the node).

    >>> nominator = Nominator()
    >>> urgent = Pod.of({"metadata": {"name": "urgent"}, "spec": {"priority": 9}})
    >>> nominator.add(urgent, "n1")
    >>> (
    ...     [pod.name for pod in nominator.on("n1")],
    ...     nominator.node_of(urgent),
    ...     nominator.for_pod(Pod.of({"spec": {"priority": 10}})),
    ... )
    (['urgent'], 'n1', {})
    """

    def __init__(self) -> None:
        self._pods_by_node: dict[str, dict[str, Pod]] = {}
        self._node_by_pod: dict[str, str] = {}

    def __len__(self) -> int:
        """Return the number of nominated Pods."""
        return len(self._node_by_pod)

    def add(self, pod: Pod, node: str = "") -> None:
        """Nominate a Pod to a node, by default the node in the Pod's status. Any older nomination
        is replaced.
        """
        self.delete(pod)
        name = node or pod.status.nominated_node_name
        if name:
            self._pods_by_node.setdefault(name, {})[pod.key] = pod
            self._node_by_pod[pod.key] = name

    def delete(self, pod: Pod) -> None:
        """Remove the nomination of a Pod."""
        name = self._node_by_pod.pop(pod.key, None)
        if name is not None:
            del self._pods_by_node[name][pod.key]
            if not self._pods_by_node[name]:
                del self._pods_by_node[name]

    def update(self, pod: Pod) -> None:
        """Update a changed Pod. A nomination that is not in the Pod's status yet is kept."""
        self.add(pod, pod.status.nominated_node_name or self._node_by_pod.get(pod.key, ""))

    def node_of(self, pod: Pod) -> str:
        """Return the nominated node of a Pod; empty if there is none."""
        return self._node_by_pod.get(pod.key, "")

    def on(self, node: str) -> tuple[Pod, ...]:
        """Return the Pods that are nominated to this node."""
        return tuple(self._pods_by_node.get(node, {}).values())

    def below(self, pod: Pod, node: str) -> tuple[Pod, ...]:
        """Return the lower-priority Pods nominated to this node. A preemption there clears their
        nominations.
        """
        return tuple(
            nominated for nominated in self.on(node) if priority_of(nominated) < priority_of(pod)
        )

    def for_pod(self, pod: Pod) -> dict[str, tuple[Pod, ...]]:
        """Return node → the nominated Pods that count when this Pod is scheduled: all others of at
        least its priority.
        """
        by_node = {}
        for node, pods in self._pods_by_node.items():
            competitors = tuple(
                nominated
                for nominated in pods.values()
                if priority_of(nominated) >= priority_of(pod) and nominated.key != pod.key
            )
            if competitors:
                by_node[node] = competitors
        return by_node

    def check(self) -> None:
        """Assert that both indexes agree; O(nominated Pods)."""
        assert {
            key: node for node, pods in self._pods_by_node.items() for key in pods
        } == self._node_by_pod
        assert all(self._pods_by_node.values()), (
            "a node without nominated Pods is still in the index"
        )
