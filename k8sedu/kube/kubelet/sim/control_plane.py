"""The control plane's view of one node: its Pods as the kubelet last reported them, and the time
since the last heartbeat.

If you unplug the network cable, nothing changes on the node: containers run, probes run, and
crashed containers are restarted. The control plane only notices that heartbeats are missing. After
50 seconds it marks the node NotReady, and Services stop sending requests to its Pods; `kubectl get
pods` still shows the old status. Five minutes later it marks the Pods for deletion. The kubelet
learns of this when the cable is plugged in again, and then stops the Pods.

Source: Kubernetes documentation, "Nodes"; `k8sedu.kube.controllers.nodes.node_lifecycle` and
`taint_eviction` have the full model.
Left out: the intervals between heartbeats and between checks, which add up to 15 seconds to these
times, and the replacement Pods on other nodes.
"""

from k8sedu.kube.api.objects.pod import Pod, PodStatus
from k8sedu.kube.controllers.nodes.node_lifecycle import DEFAULT_CONFIG, EVICTION_TAINTS
from k8sedu.kube.controllers.nodes.taint_eviction import tolerated_time_ms


class ControlPlane:
    """The Pods of one node, as stored in the API server.

    >>> control = ControlPlane()
    >>> control.pods["web"] = Pod.of({"metadata": {"name": "web"}})
    >>> control.cut(20_000)
    >>> control.next_ms, control.look(70_000), control.is_lost
    (70000, [], True)
    >>> control.look(70_000)  # without a toleration it has to go at once
    ['web']
    """

    def __init__(self) -> None:
        self.pods: dict[str, Pod] = {}
        """Name → the Pod."""
        self.unsaid: dict[str, PodStatus] = {}
        """Name → the status that the kubelet could not report yet."""
        self.ended: list[str] = []
        """Deleted Pods whose last container terminated during the interruption."""
        self.cut_ms: int | None = None
        """The time when the node was disconnected, or None while it is connected."""
        self.is_lost = False
        """Whether the node is NotReady."""

    @property
    def is_cut(self) -> bool:
        """Return whether the kubelet cannot reach the API server."""
        return self.cut_ms is not None

    def cut(self, now_ms: int) -> None:
        """Disconnect the node."""
        self.cut_ms = now_ms

    def reconnect(self) -> dict[str, PodStatus]:
        """Reconnect the node. Return the statuses that the kubelet could not report in the
        meantime.
        """
        unreported = self.unsaid
        self.unsaid = {}
        self.cut_ms = None
        self.is_lost = False
        return unreported

    @property
    def next_ms(self) -> int | None:
        """The time when the control plane next reacts to the missing heartbeats."""
        return min(self._compute_deadlines().values(), default=None)

    def look(self, now_ms: int) -> list[str]:
        """Return the Pods to delete because the node has been unreachable for too long. The first
        call only marks the node NotReady.
        """
        if not self.is_lost:
            self.is_lost = self.next_ms is not None and self.next_ms <= now_ms
            return []
        return [name for name, due_ms in self._compute_deadlines().items() if due_ms <= now_ms]

    def _compute_deadlines(self) -> dict[str, int]:
        """Return when each Pod is evicted. While the node is still Ready, the only deadline is the
        node's own, under an empty name.
        """
        if self.cut_ms is None:
            return {}
        lost_ms = self.cut_ms + DEFAULT_CONFIG.grace_ms
        if not self.is_lost:
            return {"": lost_ms}
        live_pods = {
            name: pod for name, pod in self.pods.items() if not pod.metadata.deletion_timestamp
        }
        tolerated_ms = {
            name: tolerated_time_ms(pod.spec.tolerations, [EVICTION_TAINTS["Unknown"]])
            for name, pod in live_pods.items()
        }
        return {
            name: lost_ms + time_ms for name, time_ms in tolerated_ms.items() if time_ms is not None
        }
