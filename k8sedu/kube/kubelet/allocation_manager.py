"""The resources that a node has allocated to its Pods. They determine whether a new Pod is
admitted, and whether a running Pod can be resized.

Source: kubernetes 1.35, pkg/kubelet/allocation/allocation_manager.go.
"""

from collections.abc import Mapping

from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.kubelet.admission import (
    InsufficientResource,
    has_port_conflict,
    insufficient_resource,
    resources_occupied_by,
    select_local,
)
from k8sedu.kube.kubelet.resizing import Refused
from k8sedu.kube.kubelet.worker import PodWorker


class AllocationManager:
    """The requests of the Pods on one node.

    Args:
        workers: UID → the worker of each Pod on the node.
    """

    def __init__(self, workers: Mapping[str, PodWorker]) -> None:
        self.workers = workers
        self.allocatable: Mapping[str, int] | None = None
        """Resource → the total amount that all Pods may request; None for no limits."""
        self._requested: dict[str, Mapping[str, int]] = {}
        """UID → the Pod's requests."""

    def allocate(self, pod: Pod) -> None:
        """Add a Pod's requests to the sum."""
        self._requested[pod.metadata.uid] = resources_occupied_by(pod)

    def release(self, uid: str) -> None:
        """Remove a Pod's requests from the sum."""
        del self._requested[uid]

    def insufficient(self, pod: Pod) -> InsufficientResource | None:
        """Return the first resource that is too scarce on the node for a new Pod, or None if the
        Pod fits.
        """
        return self._find_shortage(pod.metadata.uid, resources_occupied_by(pod))

    def has_port_conflict(self, pod: Pod) -> bool:
        """Return whether a running Pod uses one of a new Pod's host ports."""
        others = [worker.pod for worker in self.workers.values() if worker.may_run]
        return self.allocatable is not None and has_port_conflict(pod, others)

    def resize(self, pod: Pod) -> Refused | None:
        """Update the requests of a running Pod. If the node has no room for them, return why the
        Pod cannot be resized.
        """
        uid = pod.metadata.uid
        requested = resources_occupied_by(pod)
        if requested == self._requested[uid]:
            return None
        missing = self._find_shortage(uid, requested)
        if missing is not None:
            return Refused.of(missing)
        self._requested[uid] = requested
        return None

    def _find_shortage(self, uid: str, requested: Mapping[str, int]) -> InsufficientResource | None:
        """Return the first resource that is too scarce next to the requests of the other active
        Pods, or None.
        """
        if self.allocatable is None:
            return None
        others = (
            self._requested[other]
            for other, worker in self.workers.items()
            if other != uid and worker.may_run
        )
        local = select_local(requested, self.allocatable)
        return insufficient_resource(local, others, self.allocatable)
