"""Volume expansion: a claim requests more storage, the driver enlarges the disk, and the kubelet
enlarges its file system.

The claim shows both steps. When the disk has been enlarged but its file system has not, the claim
has the condition `FileSystemResizePending` until a Pod uses it on a node. A disk never shrinks.
A folder or an NFS export has no driver, so its claim waits forever, even if the class allows
expansion.

In a real cluster three programs take part, and `kubectl describe pvc` shows the events of each.
Here one controller does the work of all three.

Source: kubernetes-csi/external-resizer, pkg/controller; kubernetes 1.35,
pkg/volume/util/resize_util.go.
Left out: the time that an expansion takes, and drivers that can only expand unused volumes.
"""

from collections.abc import Iterator

from k8sedu.kube.api.matching.volume_claims import is_bound, size_of
from k8sedu.kube.api.objects.meta import Condition
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.objects.storage import PersistentVolume, PersistentVolumeClaim
from k8sedu.kube.api.times import to_text
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.controllers.runtime.informers import Change, Informer
from k8sedu.kube.controllers.runtime.loop import Loop
from k8sedu.kube.controllers.storage.persistent_volumes import claims_of
from k8sedu.kube.controllers.storage.provisioners import PROVISIONED_BY

PENDING = "FileSystemResizePending"
WAITS = "Waiting for user to (re-)start a pod to finish file system resize of volume on node."
MANAGER = "volume_expand"
RESIZER = "external-resizer"
KUBELET = "kubelet"
"""The names in events of the controller manager, the driver's resizer and the kubelet."""
GUESS = (
    "this simulation assumes that the volume's driver is installed and can expand it; otherwise, a"
    " real claim keeps its capacity"
)
WITHOUT_DRIVER = ("fc", "hostPath", "iscsi", "local", "nfs")
"""The types of volumes that the kubelet mounts itself, and that no resizer enlarges."""


class VolumeExpansionController:
    """Expands volumes whose PersistentVolumeClaims request more storage.

    One sync of a claim costs O(the Pods that use it).

    Args:
        server: the API server.
        events: the recorder of Events; by default, no events are recorded.
    """

    def __init__(self, server: ApiServer, *, events: EventRecorder | None = None) -> None:
        self.server = server
        self.tellers = (
            {}
            if events is None
            else {name: EventRecorder(server, name) for name in (MANAGER, RESIZER, KUBELET)}
        )
        """Component → the recorder that writes events in its name."""
        self.volumes = Informer(server, PersistentVolume)
        self.claims = Informer(server, PersistentVolumeClaim)
        self.pods = Informer(server, Pod, indexes={"claim": claims_of})
        self.loop = Loop(self.sync, self.volumes, self.claims, self.pods)
        self.claims.handlers.append(lambda change: self.loop.queue.add(change.object.key))
        self.pods.handlers.append(self._on_pod)

    def run(self, *, now_ms: int) -> list[str]:
        """Process the queue until it is empty. Return which volumes and file systems were
        enlarged.
        """
        return self.loop.run(now_ms=now_ms)

    def _on_pod(self, change: Change[Pod]) -> None:
        if (
            change.new is not None
            and change.new.status.phase == "Running"
            and (change.old is None or change.old.status.phase != "Running")
        ):
            for key in claims_of(change.new):
                self.loop.queue.add(key)

    def sync(self, key: str, now_ms: int) -> Iterator[str]:
        """Take the next step for one claim: first the disk, then its file system."""
        claim = self.claims.cache.get(key)
        if (
            claim is None
            or not is_bound(claim)
            or claim.metadata.deletion_timestamp
            or claim.status.phase != "Bound"
        ):
            return
        requested = size_of(claim.spec.resources.requests)
        volume = self.volumes.cache.get(claim.spec.volume_name)
        if volume is None or requested <= size_of(claim.status.capacity):
            return
        if size_of(volume.spec.capacity) < requested:
            self._record_event(
                claim,
                MANAGER,
                "ExternalExpanding",
                "waiting for an external controller to expand this PVC",
                now_ms,
            )
            if any(source in volume.spec.document() for source in WITHOUT_DRIVER):
                return
            self._expand_disk(claim, volume, now_ms)
            yield f"enlarge {volume.name}"
        yield from self._expand_file_system(claim, volume, now_ms)

    def _expand_disk(
        self, claim: PersistentVolumeClaim, volume: PersistentVolume, now_ms: int
    ) -> None:
        # The claim of a provisioned volume already has a notice about its driver.
        if PROVISIONED_BY not in volume.metadata.annotations:
            self._record_event(claim, RESIZER, "Simplified", GUESS, now_ms)
        message = f"External resizer is resizing volume {volume.name}"
        self._record_event(claim, RESIZER, "Resizing", message, now_ms)
        self.server.update(
            volume.evolve(spec=volume.spec.evolve(capacity=claim.spec.resources.requests))
        )
        message = "Require file system resize of volume on node"
        self._record_event(claim, RESIZER, "FileSystemResizeRequired", message, now_ms)

    def _expand_file_system(
        self, claim: PersistentVolumeClaim, volume: PersistentVolume, now_ms: int
    ) -> Iterator[str]:
        """Finish the expansion if a running Pod uses the claim, or else mark it as pending."""
        if any(pod.status.phase == "Running" for pod in self.pods.cache.by("claim", claim.key)):
            others = tuple(
                condition for condition in claim.status.conditions if condition.type != PENDING
            )
            status = claim.status.evolve(capacity=claim.spec.resources.requests, conditions=others)
            self.server.update_status(claim.evolve(status=status))
            message = f'MountVolume.NodeExpandVolume succeeded for volume "{volume.name}"'
            self._record_event(claim, KUBELET, "FileSystemResizeSuccessful", message, now_ms)
            yield f"enlarge {claim.key}"
        elif all(condition.type != PENDING for condition in claim.status.conditions):
            pending = Condition(
                type=PENDING, status="True", message=WAITS, last_transition_time=to_text(now_ms)
            )
            self.server.update_status(
                claim.evolve(
                    status=claim.status.evolve(conditions=(*claim.status.conditions, pending))
                )
            )

    def _record_event(
        self, claim: PersistentVolumeClaim, component: str, reason: str, message: str, now_ms: int
    ) -> None:
        if self.tellers:
            self.tellers[component].write(claim, reason, message, now_ms=now_ms)
