"""The volume controller in a running cluster: it binds claims to volumes, and keeps or deletes a
volume whose claim was deleted.

`volumes` chooses the volume for a claim, and `provisioners` defines the volumes that a provisioner
creates. This module writes the result: first the claim's name into the volume, then the volume's
name into the claim. So after a crash between the two writes, the volume is still reserved for its
claim.

The reclaim policy determines what happens after the claim is deleted. `Delete` deletes the volume
and its disk. `Retain` keeps both: the volume becomes `Released`, and no other claim can bind to it,
because it still holds data. You decide what to do with the data.

Source: kubernetes 1.35, pkg/controller/volume/persistentvolume/pv_controller.go (syncClaim,
syncVolume, reclaimVolume).
Left out: the policy `Recycle`.
"""

import re
from collections.abc import Iterator

from k8sedu.kube.api.errors import NotFoundError
from k8sedu.kube.api.matching.volume_claims import bound_to, copy_capacity, is_bound
from k8sedu.kube.api.objects.cluster import Node
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.objects.storage import (
    CSINode,
    PersistentVolume,
    PersistentVolumeClaim,
    StorageClass,
    VolumeAttachment,
)
from k8sedu.kube.apiserver.lookup import Objects
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.controllers.runtime.informers import Change, Informer
from k8sedu.kube.controllers.runtime.loop import Loop
from k8sedu.kube.controllers.storage.provisioners import PROVISIONED_BY
from k8sedu.kube.controllers.storage.volumes import EXTERNAL, ClaimEvent, Synced, VolumeController

VOLUME = "volume "
"""The prefix of volumes in the queue, which also holds claims."""
LOST = ClaimEvent(
    "Warning", "ClaimLost", "Bound claim has lost its PersistentVolume. Data on the volume is lost!"
)
PROVISIONER_ANNOTATIONS = (
    "volume.beta.kubernetes.io/storage-provisioner",
    "volume.kubernetes.io/storage-provisioner",
)
TEMPORARY = "/tmp/.+"
"""The folders that the controller deletes itself."""
NO_DELETER = (
    'error getting deleter volume plugin for volume "{}": no deletable volume plugin matched'
)


class PersistentVolumeController:
    """Binds PersistentVolumeClaims to volumes, and reclaims volumes whose claims were deleted.

    >>> from random import Random
    >>> server = ApiServer(Random(1))
    >>> fast = {
    ...     "apiVersion": "storage.k8s.io/v1",
    ...     "kind": "StorageClass",
    ...     "metadata": {"name": "fast"},
    ...     "provisioner": "ebs.csi.aws.com",
    ... }
    >>> spec = {
    ...     "storageClassName": "fast",
    ...     "accessModes": ["ReadWriteOnce"],
    ...     "resources": {"requests": {"storage": "1Gi"}},
    ... }
    >>> claim = {
    ...     "apiVersion": "v1",
    ...     "kind": "PersistentVolumeClaim",
    ...     "metadata": {"name": "data"},
    ...     "spec": spec,
    ... }
    >>> for manifest in (fast, claim):
    ...     _ = server.create(manifest, now_ms=0)
    >>> (
    ...     len(PersistentVolumeController(server).run(now_ms=0)),
    ...     server.get("pvc", "data").status.phase,
    ... )
    (1, 'Bound')

    One sync costs O(volumes) for a claim, and O(1) for a volume.

    Args:
        server: the API server.
        events: the recorder of Events; by default, no events are recorded.
    """

    def __init__(self, server: ApiServer, *, events: EventRecorder | None = None) -> None:
        self.server = server
        self.events = events
        self.makers: dict[str, EventRecorder] = {}
        """Provisioner → the recorder that writes events in its name."""
        self.claims = Informer(
            server,
            PersistentVolumeClaim,
            indexes={"volume": lambda claim: [claim.spec.volume_name]},
        )
        self.volumes = Informer(server, PersistentVolume)
        self.classes = Informer(server, StorageClass)
        self.drivers = Informer(server, CSINode)
        self.attachments = Informer(
            server,
            VolumeAttachment,
            indexes={"volume": lambda attachment: [attachment.spec.source.persistent_volume_name]},
        )
        self.nodes = Informer(server, Node)
        self.loop = Loop(
            self.sync,
            self.nodes,
            self.drivers,
            self.classes,
            self.volumes,
            self.claims,
            self.attachments,
        )
        self.claims.handlers.append(self._on_claim)
        self.attachments.handlers.append(
            lambda change: self.loop.queue.add(
                VOLUME + change.object.spec.source.persistent_volume_name
            )
        )
        for informer in (self.classes, self.volumes):
            informer.handlers.append(self._on_volume_or_class)

    def run(self, *, now_ms: int) -> list[str]:
        """Process the queue until it is empty. Return which claims were bound, and which volumes
        were deleted.
        """
        return self.loop.run(now_ms=now_ms)

    def _on_claim(self, change: Change[PersistentVolumeClaim]) -> None:
        self.loop.queue.add(change.object.key)
        if change.new is None and change.object.spec.volume_name:
            self.loop.queue.add(VOLUME + change.object.spec.volume_name)

    def _on_volume_or_class(self, change: Change[StorageClass] | Change[PersistentVolume]) -> None:
        """Queue all pending claims after a new volume, and after a change to a free volume or
        to a storage class. The real controller retries them every 15 seconds.
        """
        item = change.object
        is_free = isinstance(change.new, PersistentVolume) and change.new.spec.claim_ref is None
        if change.type == "added" or is_free or isinstance(change.new, StorageClass):
            for claim in self.claims.cache:
                if not is_bound(claim):
                    self.loop.queue.add(claim.key)
        if isinstance(item, PersistentVolume):
            self.loop.queue.add(VOLUME + item.name)
            if item.spec.claim_ref is not None:
                self.loop.queue.add(f"{item.spec.claim_ref.namespace}/{item.spec.claim_ref.name}")
                for claim in self.claims.cache.by("volume", item.name):
                    self.loop.queue.add(claim.key)

    def sync(self, key: str, now_ms: int) -> Iterator[str]:
        """Sync one claim or one volume."""
        if key.startswith(VOLUME):
            volume = self.volumes.cache.get(key.removeprefix(VOLUME))
            if volume is not None:
                yield from self._sync_volume(volume, now_ms)
            return
        claim = self.claims.cache.get(key)
        if claim is not None and is_bound(claim):
            self._sync_bound(claim, now_ms)
        elif claim is not None and not claim.metadata.deletion_timestamp:
            yield from self._sync_unbound(claim, now_ms)

    # -- claims ------------------------------------------------------------------------------------

    def _sync_bound(self, claim: PersistentVolumeClaim, now_ms: int) -> None:
        """Complete the status of a claim whose binding was interrupted. Mark a claim as lost if its
        volume was deleted; the data cannot be restored.
        """
        name = claim.spec.volume_name
        phase = claim.status.phase
        volume = self.volumes.cache.get(name) or self._fetch_object(PersistentVolume, name, "")
        if volume is None and phase == "Bound":
            lost_status = claim.status.without("capacity", "access_modes").evolve(phase="Lost")
            self.server.update_status(claim.evolve(status=lost_status))
            self._record_event(claim, LOST, now_ms)
        elif volume is not None and phase == "Pending" and _is_reserved(volume, claim):
            self.server.update_status(copy_capacity(bound_to(claim, name), volume))

    def _fetch_object[ObjectT: ApiObject](
        self, cls: type[ObjectT], name: str, namespace: str
    ) -> ObjectT | None:
        """Ask the API server for an object that the cache lacks, because the cache may be old."""
        try:
            return self.server.get(cls, name, namespace=namespace)
        except NotFoundError:
            return None

    def _sync_unbound(self, claim: PersistentVolumeClaim, now_ms: int) -> Iterator[str]:
        """Bind a PersistentVolumeClaim to an existing volume, or have a new volume provisioned."""
        objects = Objects([*self.classes.cache, *self.volumes.cache, *self.drivers.cache])
        outcome = VolumeController(objects, list(self.nodes.cache)).settle(claim)
        if outcome.volume is not None:
            yield from self._write_binding(claim, outcome, outcome.volume, now_ms)
        elif outcome.event is not None:
            self._record_event(claim, outcome.event, now_ms)
            # `asks` is the StorageClass whose provisioner should create the volume.
            if outcome.asks is not None:
                self._request_provisioning(outcome.claim, outcome.asks.provisioner)

    def _request_provisioning(self, claim: PersistentVolumeClaim, provisioner: str) -> None:
        """Name the provisioner in the annotations of a claim that has to wait for it."""
        new_annotations = {
            **claim.metadata.annotations,
            **dict.fromkeys(PROVISIONER_ANNOTATIONS, provisioner),
        }
        if new_annotations != claim.metadata.annotations:
            self.server.update(
                claim.evolve(metadata=claim.metadata.evolve(annotations=new_annotations))
            )

    def _write_binding(
        self, claim: PersistentVolumeClaim, outcome: Synced, volume: PersistentVolume, now_ms: int
    ) -> Iterator[str]:
        """Write the volume, creating it if it was just provisioned, and then the claim."""
        if self.volumes.cache.get(volume.name) is None:
            stored_volume = self.server.create(
                volume.evolve(metadata=volume.metadata.without("resource_version", "uid")),
                now_ms=now_ms,
            )
        else:
            stored_volume = self.server.update(volume)
        self.server.update_status(stored_volume.evolve(status=volume.status))
        stored_claim = self.server.update(outcome.claim)
        self.server.update_status(stored_claim.evolve(status=outcome.claim.status))
        if outcome.asks is not None:
            self._record_provisioning(claim, volume, outcome.asks.provisioner, now_ms)
        yield f"bind {claim.key} {volume.name}"

    # -- volumes -----------------------------------------------------------------------------------

    def _sync_volume(self, volume: PersistentVolume, now_ms: int) -> Iterator[str]:
        """Update the phase of a volume, and reclaim it if its claim was deleted."""
        phase = self._phase_of(volume)
        if phase not in {"", volume.status.phase}:
            volume = self.server.update_status(
                volume.evolve(status=volume.status.evolve(phase=phase))
            )
        if (
            phase == "Released"
            and volume.spec.persistent_volume_reclaim_policy == "Delete"
            and not volume.metadata.deletion_timestamp
        ):
            yield from self._delete_volume(volume, now_ms)

    def _phase_of(self, volume: PersistentVolume) -> str:
        """Return the phase of a volume: available, bound or released, or "" while it is being
        bound.
        """
        reference = volume.spec.claim_ref
        if reference is None or not reference.uid:
            # A reference without a UID is only a reservation by name.
            return "Available"
        claim = self.claims.cache.get(f"{reference.namespace}/{reference.name}")
        if not _is_reserved(volume, claim) and volume.status.phase not in {"Released", "Failed"}:
            # Releasing can delete data, so make sure that the claim is really gone.
            claim = self._fetch_object(PersistentVolumeClaim, reference.name, reference.namespace)
        if claim is None or not _is_reserved(volume, claim):
            return volume.status.phase if volume.status.phase == "Failed" else "Released"
        return "Bound" if claim.spec.volume_name == volume.name else ""

    def _delete_volume(self, volume: PersistentVolume, now_ms: int) -> Iterator[str]:
        """Delete a volume and its disk, as its provisioner would, once no node uses it."""
        if message := _find_deletion_error(volume):
            self.server.update_status(
                volume.evolve(status=volume.status.evolve(phase="Failed", message=message))
            )
            self._record_event(volume, ClaimEvent("Warning", "VolumeFailedDelete", message), now_ms)
        elif not self.attachments.cache.by("volume", volume.name):
            self.server.delete(PersistentVolume, volume.name, namespace="", now_ms=now_ms)
            yield f"delete {volume.name}"

    def _record_provisioning(
        self, claim: PersistentVolumeClaim, volume: PersistentVolume, provisioner: str, now_ms: int
    ) -> None:
        """Record the events about a new volume: those from the provisioner, and the one from the
        controller, which waits for the volume.
        """
        if self.events is not None:
            recorder = self.makers.setdefault(provisioner, EventRecorder(self.server, provisioner))
            recorder.write(
                claim,
                "Provisioning",
                f'External provisioner is provisioning volume for claim "{claim.key}"',
                now_ms=now_ms,
            )
            self.events.write(
                claim, "ExternalProvisioning", EXTERNAL.format(provisioner), now_ms=now_ms
            )
            recorder.write(
                claim,
                "ProvisioningSucceeded",
                f"Successfully provisioned volume {volume.name}",
                now_ms=now_ms,
            )

    def _record_event(
        self, subject: PersistentVolumeClaim | PersistentVolume, event: ClaimEvent, now_ms: int
    ) -> None:
        if self.events is not None:
            self.events.write(subject, event.reason, event.message, type=event.type, now_ms=now_ms)


def _find_deletion_error(volume: PersistentVolume) -> str:
    """Return why no program can delete the storage of a volume, or ""."""
    if PROVISIONED_BY in volume.metadata.annotations:
        return ""
    path = (volume.spec.extra.get("hostPath") or {}).get("path")
    if path is None:
        return NO_DELETER.format(volume.name)
    if re.search(TEMPORARY, path):
        return ""
    return f"host_path deleter only supports {TEMPORARY} but received provided {path}"


def _is_reserved(volume: PersistentVolume, claim: PersistentVolumeClaim | None) -> bool:
    """Return whether a volume refers to this claim, not to an earlier one with the same name."""
    reference = volume.spec.claim_ref
    return claim is not None and reference is not None and reference.uid == claim.metadata.uid


def claims_of(pod: Pod) -> Iterator[str]:
    """Yield the PersistentVolumeClaims that a Pod uses, as `namespace/name`."""
    for volume in pod.spec.volumes:
        if volume.persistent_volume_claim is not None:
            yield f"{pod.namespace}/{volume.persistent_volume_claim.claim_name}"
