"""A kubelet's reports about its Pods: their status, their events, and the termination of deleted
Pods.

A failed request is retried every second until the API server has accepted it.

Source: kubernetes 1.35, pkg/kubelet/status/status_manager.go (syncPod).
"""

from collections.abc import Mapping
from typing import cast

from k8sedu.kube.api.errors import ApiError, ConflictError, NotFoundError
from k8sedu.kube.api.objects import Pod
from k8sedu.kube.api.objects.pod import PodStatus
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.kubelet.records import ContainerEvent
from k8sedu.kube.sim.component import ComponentContext
from k8sedu.kube.sim.connection import Connection
from k8sedu.kube.sim.container_behavior import container_field_path, merge_foreign_conditions
from k8sedu.kube.sim.worker import RETRY_US


class PodReporter:
    """Reports the state of the Pods of one node.

    Args:
        cluster: the time and the steps of the run.
        connection: the kubelet's connection to the API server.
        pods: UID → the Pod in the kubelet's cache.
        host: the node that is named in the events.
    """

    def __init__(
        self,
        cluster: ComponentContext,
        connection: Connection,
        pods: Mapping[str, Pod],
        *,
        host: str = "",
    ) -> None:
        self.cluster = cluster
        self.connection = connection
        self.pods = pods
        self.events = EventRecorder(cast(ApiServer, connection), "kubelet", host)
        self._unsent: dict[str, PodStatus] = {}
        """UID → a status that the API server has not accepted yet."""

    def write_event(self, uid: str, event: ContainerEvent) -> None:
        """Write an event about a Pod or one of its containers."""
        for observer in self.cluster.recording.observers:
            observer.on_pod_event(uid, event)
        pod = self.pods[uid]
        self.connection.because = self.cluster.recording.step_of(pod)
        self.events.write(
            pod,
            event.reason,
            event.message,
            type=event.type,
            part=container_field_path(pod, event.container),
            now_ms=self.cluster.now_ms,
        )

    def send_status(self, uid: str, status: PodStatus) -> None:
        """Send the status of a Pod."""
        self._unsent[uid] = status
        self._flush_status(uid)

    def _flush_status(self, uid: str) -> None:
        status = self._unsent.get(uid)
        pod = self.pods.get(uid)
        if status is None or pod is None:  # it was sent, or the Pod was removed in the meantime
            self._unsent.pop(uid, None)
            return
        self.connection.because = self.cluster.recording.step_of(pod)
        try:
            self.connection.change_status(
                pod,
                lambda stored: stored.evolve(
                    status=merge_foreign_conditions(status, stored.status)
                ),
            )
        except ApiError:
            self.cluster.later(RETRY_US, lambda: self._flush_status(uid))
            return
        del self._unsent[uid]

    def remove(self, pod: Pod) -> None:
        """Remove a deleted Pod from the API server after its last container has terminated."""
        self.connection.because = self.cluster.recording.step_of(pod)
        try:
            self.connection.delete(
                Pod,
                pod.name,
                namespace=pod.namespace,
                uid=pod.metadata.uid,
                grace_period_s=0,
                now_ms=self.cluster.now_ms,
            )
        except NotFoundError, ConflictError:
            return
        except ApiError:
            self.cluster.later(RETRY_US, lambda: self.remove(pod))
