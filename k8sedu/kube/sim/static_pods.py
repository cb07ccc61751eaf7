"""The static Pods of a cluster's nodes. The kubelet runs them, and maintains a mirror Pod for each
in the API server.
"""

from typing import Protocol

from k8sedu.kube.api.errors import AlreadyExistsError, ApiError, NotFoundError
from k8sedu.kube.api.objects import Node, Pod
from k8sedu.kube.apiserver.deletion import Deletion, mark_for_deletion
from k8sedu.kube.kubelet.static_pods import HASH, mirror_of, static_pod
from k8sedu.kube.sim.component import ComponentContext
from k8sedu.kube.sim.connection import Connection
from k8sedu.kube.sim.worker import RETRY_US


class Runner(Protocol):
    """The parts of a node's kubelet that static Pods use."""

    name: str
    connection: Connection
    pods: dict[str, Pod]

    @property
    def cluster(self) -> ComponentContext:
        """The cluster, which provides the current time."""
        ...

    def run(self, pod: Pod) -> None:
        """Start or update a Pod."""

    def resend_status(self, uid: str) -> None:
        """Send the status of a Pod again."""


class StaticPods:
    """The static Pods of one node."""

    def __init__(self, kubelet: Runner) -> None:
        self.kubelet = kubelet
        self.files: dict[str, tuple[Pod, ...]] = {}
        """File in the folder → its Pods."""

    @property
    def uids(self) -> dict[str, Pod]:
        """UID → a Pod that runs on this node regardless of the API server."""
        return {pod.metadata.uid: pod for pods in self.files.values() for pod in pods}

    def put(self, name: str, pods: tuple[Pod, ...]) -> None:
        """Handle a file that was added, changed or removed."""
        old_pods = self.uids
        self.files[name] = tuple(static_pod(pod, self.kubelet.name) for pod in pods)
        if not pods:
            del self.files[name]
        for uid in [uid for uid in old_pods if uid not in self.uids]:
            self._stop_pod(old_pods[uid])
        for uid, pod in self.uids.items():
            if uid not in old_pods:
                self.kubelet.run(pod)
                self._create_mirror(uid)

    def _stop_pod(self, pod: Pod) -> None:
        """Stop a static Pod. After its grace period, the kubelet removes the mirror Pod."""
        self.kubelet.run(
            mark_for_deletion(pod, Deletion(), now_ms=self.kubelet.cluster.now_ms) or pod
        )

    def _create_mirror(self, uid: str) -> None:
        """Create the mirror Pod, and retry every second until the API server has stored it."""
        pod = self.uids.get(uid)
        kubelet = self.kubelet
        if pod is None:
            return
        try:
            node = kubelet.connection.get(Node, kubelet.name)
            mirror = kubelet.connection.create(
                mirror_of(pod, node.metadata.uid),
                namespace=pod.namespace,
                now_ms=kubelet.cluster.now_ms,
            )
        except AlreadyExistsError:
            return
        except ApiError:
            kubelet.cluster.later(RETRY_US, lambda: self._create_mirror(uid))
            return
        kubelet.pods[uid] = mirror
        kubelet.resend_status(uid)

    def see(self, mirror: Pod) -> None:
        """Handle a changed mirror Pod. The static Pod does not change. A deleted mirror Pod is
        removed at once and created again.
        """
        uid = mirror.metadata.annotations[HASH]
        meta = mirror.metadata
        if uid in self.uids and meta.deletion_timestamp is not None:
            try:
                self.kubelet.connection.delete(
                    Pod,
                    mirror.name,
                    namespace=mirror.namespace,
                    uid=meta.uid,
                    grace_period_s=0,
                    now_ms=self.kubelet.cluster.now_ms,
                )
            except NotFoundError:
                return
        elif uid in self.uids:
            self.kubelet.pods[uid] = mirror

    def forget(self, mirror: Pod) -> None:
        """Handle a mirror Pod that was removed."""
        self._create_mirror(mirror.metadata.annotations[HASH])
