"""The attacher of a storage driver: it requests that the cloud attach a disk to a machine, and
reports when the disk is attached.

One attacher runs for each driver, and it knows nothing about Pods. It acts on VolumeAttachments.
While the object exists, the disk is attached. When the object is deleted, the attacher detaches the
disk first and then removes its finalizer.

Source: kubernetes-csi/external-attacher, pkg/controller.
Left out: errors from the cloud.
"""

from collections.abc import Iterator

from k8sedu.kube.api.objects.storage import VolumeAttachment
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.runtime.informers import Change, Informer
from k8sedu.kube.controllers.runtime.loop import Loop

ATTACH_MS = 2_000


class Attacher:
    """Attaches and detaches disks, each after a delay.

    Args:
        server: the API server.
        attach_ms: how long the cloud takes to attach or detach a disk.
    """

    def __init__(self, server: ApiServer, *, attach_ms: int = ATTACH_MS) -> None:
        self.server = server
        self.attach_ms = attach_ms
        self.attachments = Informer(server, VolumeAttachment)
        self.loop = Loop(self.sync, self.attachments)
        self.attachments.handlers.append(self._on_change)

    def run(self, *, now_ms: int) -> list[str]:
        """Process the queue until it is empty. Return the disks that were attached and detached."""
        return self.loop.run(now_ms=now_ms)

    def _on_change(self, change: Change[VolumeAttachment]) -> None:
        """Queue a new or deleted VolumeAttachment for the time when the cloud will have
        finished.
        """
        attachment = change.new
        old = change.old
        if attachment is not None and (
            old is None
            or bool(old.metadata.deletion_timestamp) != bool(attachment.metadata.deletion_timestamp)
        ):
            self.loop.queue.add_after(attachment.name, self.attach_ms, now_ms=self.loop.now_ms)

    def sync(self, key: str, now_ms: int) -> Iterator[str]:  # noqa: ARG002 (all loops pass the same arguments)
        """Report that the cloud has attached or detached the disk."""
        attachment = self.attachments.cache.get(key)
        if attachment is None:
            return
        volume_and_node = (
            f"{attachment.spec.source.persistent_volume_name} {attachment.spec.node_name}"
        )
        if attachment.metadata.deletion_timestamp:
            self.server.patch(
                VolumeAttachment,
                key,
                {"metadata": {"finalizers": None}},
                namespace="",
                type="merge",
            )
            yield f"detached {volume_and_node}"
        elif not attachment.status.attached:
            self.server.update_status(
                attachment.evolve(status=attachment.status.evolve(attached=True))
            )
            yield f"attached {volume_and_node}"
