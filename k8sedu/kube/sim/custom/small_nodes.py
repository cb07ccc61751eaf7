"""The nodes of a small cluster, on which every Pod works. They replace the scheduler and the
kubelets, which would take most of the time of a run.

A controller sees the same life of a Pod as in a whole cluster, in fewer steps. After a second, the
Pod has a node and an address, and is ready. If it is not meant to run for ever, it succeeds a
second later. A deleted Pod takes a second to terminate.

Left out: Pods that fail or that fit on no node, and the status of a container that is starting or
has been stopped.
"""

from collections import Counter
from collections.abc import Callable
from functools import cached_property, lru_cache
from typing import Any

from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.api.objects import Node, Pod
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.pod import PodStatus
from k8sedu.kube.api.times import to_text
from k8sedu.kube.apiserver.storage import set_resource_version
from k8sedu.kube.sim.connection import Connection
from k8sedu.kube.sim.kubelets import Kubelets
from k8sedu.kube.sim.nodes import node_document, node_ip, pod_network
from k8sedu.trace import Frozen

STEP_US = 1_000_000
"""How long a Pod takes to start, to do its work, and to terminate."""
NODE_NUMBERS = {f"node-{number}": number for number in (1, 2, 3)}
NODES: tuple[ApiObject, ...] = tuple(
    Node.of(node_document(name, number)) for name, number in NODE_NUMBERS.items()
)
LASTING_CONDITIONS = ("PodScheduled", "Initialized")
"""The conditions that are still true after a Pod has succeeded."""
CONDITIONS = (
    "PodReadyToStartContainers",
    "Initialized",
    "Ready",
    "ContainersReady",
    LASTING_CONDITIONS[0],
)


class NodeConnection(Connection):
    """The connection of a small node."""

    def replace(self, old: Pod, new: Pod) -> None:
        """Write the node and the status of a Pod in one step, without validating them."""
        self._write("status", lambda server: server.storage.replace(old, new))

    def remove(self, pod: Pod, *, now_ms: int) -> None:
        """Report that a deleted Pod has terminated. Without finalizers, it is gone at once."""
        if pod.metadata.finalizers:
            self.delete(Pod, pod.name, namespace=pod.namespace, grace_period_s=0, now_ms=now_ms)
        else:
            self._write(
                "delete", lambda server: set_resource_version(pod, server.storage.delete(pod) or 0)
            )


class SmallNodes(Kubelets):
    """Starts and terminates the Pods of three nodes. The seed determines which node and which
    address the first Pod gets.
    """

    def start(self) -> None:
        """Start with no Pods."""
        self._running_pods: dict[str, tuple[str, str]] = {}
        """UID of a Pod → its node and its key."""
        self._address_counter = self.cluster.seed

    def see(self, pod: Pod, *, is_new: bool, is_gone: bool) -> None:
        """Plan the next step of a Pod that a client has written."""
        if is_gone:
            self._running_pods.pop(pod.metadata.uid, None)
        elif is_new:
            self._schedule_step(self._start_pod, pod)
        elif pod.metadata.deletion_grace_period_seconds:
            self._schedule_step(self._remove_pod, pod)

    @cached_property
    def _connections(self) -> dict[str, NodeConnection]:
        cluster: Any = self.cluster
        return {name: NodeConnection(cluster, f"kubelet/{name}") for name in NODE_NUMBERS}

    def _schedule_step(self, step: Callable[[Pod], None], pod: Pod) -> None:
        """Take a step with the current version of a Pod after a second, unless it is gone."""

        def take_step() -> None:
            try:
                current = self._prepare_connection("", pod).storage.get(
                    Pod, pod.namespace, pod.name
                )
            except ApiError:
                self._schedule_step(step, pod)
                return
            if current is not None and current.metadata.uid == pod.metadata.uid:
                step(current)

        self.cluster.later(STEP_US, take_step)

    def _start_pod(self, pod: Pod) -> None:
        if pod.metadata.deletion_timestamp:
            return
        node = self._choose_node(pod)
        self._address_counter += 1
        self._running_pods[pod.metadata.uid] = node, pod.key
        ip = f"{pod_network(NODE_NUMBERS[node])}.{2 + self._address_counter % 250}"
        self._report_status(pod, node, ip, "Running")
        if pod.spec.restart_policy != "Always":
            self._schedule_step(self._complete_pod, pod)

    def _choose_node(self, pod: Pod) -> str:
        """Return the node that a Pod asks for by name, or else a node with the fewest Pods."""
        placement_text = f"{pod.spec.node_name} {pod.spec.node_selector} {pod.spec.affinity}"
        names = [name for name in NODE_NUMBERS if name in placement_text] or list(NODE_NUMBERS)
        offset = self.cluster.seed % len(names)
        pod_counts = Counter(node for node, _ in self._running_pods.values())
        # `min` breaks a tie by position, so rotating the list lets the seed decide.
        rotated = names[offset:] + names[:offset]
        return min(rotated, key=pod_counts.__getitem__)

    def _complete_pod(self, pod: Pod) -> None:
        node, _ = self._running_pods.pop(pod.metadata.uid)
        self._report_status(pod, node, pod.status.pod_ip, "Succeeded")

    def _report_status(self, pod: Pod, node: str, ip: str, phase: str) -> None:
        """Report that a Pod runs on a node, or has succeeded there."""
        timestamp = to_text(self.cluster.now_ms // 1_000 * 1_000)
        containers = tuple((container.name, container.image) for container in pod.spec.containers)
        status = _build_status(phase, node, ip, containers, timestamp).evolve(
            qos_class=pod.status.qos_class, start_time=pod.status.start_time or timestamp
        )
        new = pod.evolve(spec=pod.spec.evolve(node_name=node), status=status)
        self._prepare_connection(node, pod).replace(pod, new)

    def _remove_pod(self, pod: Pod) -> None:
        self._prepare_connection(pod.spec.node_name, pod).remove(pod, now_ms=self.cluster.now_ms)

    def _prepare_connection(self, node: str, pod: Pod) -> NodeConnection:
        """Return the connection of a node, whose next write is caused by this version of a Pod."""
        connection = self._connections.get(node) or self._connections["node-1"]
        connection.because = self.cluster.recording.step_of(pod)
        return connection

    def frame(self) -> Frozen:
        """Return the Pods that run on each node."""
        healthy_node = Frozen(has_power=True, is_reachable=True, works=True)
        running_pods = self._running_pods.values()
        return Frozen(
            {
                name: Frozen(
                    healthy_node, runs=tuple(key for node, key in running_pods if node == name)
                )
                for name in NODE_NUMBERS
            }
        )


@lru_cache(maxsize=4096)
def _build_status(
    phase: str, node: str, ip: str, containers: tuple[tuple[str, str], ...], timestamp: str
) -> PodStatus:
    """Return the status of a Pod that is running or has succeeded. The runs of a search need the
    same ones again and again.
    """
    is_running = phase == "Running"
    host = node_ip(NODE_NUMBERS[node])
    state: dict[str, Any] = (
        {"running": {"startedAt": timestamp}}
        if is_running
        else {"terminated": {"exitCode": 0, "reason": "Completed", "finishedAt": timestamp}}
    )
    container = {
        "state": state,
        "lastState": {},
        "ready": is_running,
        "started": is_running,
        "restartCount": 0,
    }
    conditions = [
        {
            "type": kind,
            "status": str(is_running or kind in LASTING_CONDITIONS),
            "lastTransitionTime": timestamp,
        }
        for kind in CONDITIONS
    ]
    container_statuses = [{"name": name, "image": image, **container} for name, image in containers]
    document = {
        "phase": phase,
        "conditions": conditions,
        "hostIP": host,
        "hostIPs": [{"ip": host}],
        "podIP": ip,
        "podIPs": [{"ip": ip}],
        "containerStatuses": container_statuses,
    }
    return PodStatus.of(document)
