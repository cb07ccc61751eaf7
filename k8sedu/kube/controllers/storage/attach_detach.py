"""The attach/detach controller: it attaches each disk to the node whose Pods need it, and detaches
it from other nodes.

Before a machine can use a disk of a cloud or a storage system, the disk must be attached to it.
Most disks can be attached to only one machine at a time: two machines that write to the same file
system would corrupt it. So the controller detaches a disk before it attaches it elsewhere, and it
detaches only disks that the node has unmounted.

A dead node cannot unmount anything. The disk stays attached, and the new Pod on another node waits
with a *Multi-Attach error*. After six minutes the controller force-detaches the disk despite the
risk, but only if the node is not ready. If you know that the machine is off, you can skip this wait
by adding the taint `node.kubernetes.io/out-of-service`.

Source: kubernetes 1.35, pkg/controller/volume/attachdetach (reconciler/reconciler.go,
util/util.go); KEP-2268 (out-of-service).
Left out: `volumesAttached` in the status of nodes, which only old kubelets need, and drivers
migrated from in-tree plugins.
"""

import hashlib
from collections.abc import Iterable, Iterator, Sequence
from typing import Any, Literal

from k8sedu.kube.api.conditions import is_true
from k8sedu.kube.api.matching.taints import OUT_OF_SERVICE
from k8sedu.kube.api.objects.cluster import Node
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.objects.storage import (
    PersistentVolume,
    PersistentVolumeClaim,
    VolumeAttachment,
)
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.controllers.runtime.informers import Change, Informer
from k8sedu.kube.controllers.runtime.loop import Loop
from k8sedu.kube.controllers.runtime.ownership import FINISHED
from k8sedu.kube.controllers.storage.persistent_volumes import claims_of
from k8sedu.kube.controllers.storage.provisioners import is_attached

UNMOUNT_MS = 360_000
"""How long the controller waits for a node to unmount a volume
(`--attach-detach-reconcile-max-wait-unmount-duration`).
"""
MULTI_ATTACH = 'Multi-Attach error for volume "{}" Volume is already {}'
ELSEWHERE = "exclusively attached to one node and can't be attached to another"


def unique_name(volume: PersistentVolume) -> str:
    """Return the name by which a node's status lists a volume in use."""
    source: Any = volume.spec.csi or {}
    return f"kubernetes.io/csi/{source.get('driver', '')}^{source.get('volumeHandle', '')}"


def attachment_name(volume: PersistentVolume, node: str) -> str:
    """Return the name of a VolumeAttachment. It is derived from the volume and the node, so a
    volume is never attached to the same node twice.
    """
    source: Any = volume.spec.csi or {}
    text = f"{source.get('volumeHandle', '')}{source.get('driver', '')}{node}"
    return f"csi-{hashlib.sha256(text.encode()).hexdigest()}"


def is_shared(volume: PersistentVolume) -> bool:
    """Return whether several nodes can use the volume at once."""
    return bool({"ReadWriteMany", "ReadOnlyMany"} & set(volume.spec.access_modes))


class AttachDetachController:
    """Attaches and detaches disks by writing VolumeAttachments for the storage drivers.

    One sync of a volume costs O(its Pods and attachments).

    Args:
        server: the API server.
        events: the recorder of Events; by default, no events are recorded.
    """

    def __init__(self, server: ApiServer, *, events: EventRecorder | None = None) -> None:
        self.server = server
        self.events = events
        self.nodes = Informer(server, Node)
        self.claims = Informer(server, PersistentVolumeClaim)
        self.volumes = Informer(server, PersistentVolume)
        self.pods = Informer(server, Pod, indexes={"claim": claims_of})
        self.attachments = Informer(
            server,
            VolumeAttachment,
            indexes={"volume": lambda attachment: [attachment.spec.source.persistent_volume_name]},
        )
        self.loop = Loop(
            self.sync, self.nodes, self.claims, self.volumes, self.pods, self.attachments
        )
        self.claims.handlers.append(lambda change: self._queue_volume_of(change.object))
        self.volumes.handlers.append(self._on_volume)
        self.pods.handlers.append(self._on_pod)
        self.nodes.handlers.append(self._on_node)
        self.attachments.handlers.append(self._on_attachment)
        self._unneeded_ms: dict[str, int] = {}
        """Attachment → the time when the controller first found that no Pod needs the disk
        there.
        """
        self._refused: set[tuple[str, str]] = set()
        """Pairs of volume and node whose Pods already have an event saying that the volume is
        attached elsewhere.
        """

    def run(self, *, now_ms: int) -> list[str]:
        """Process the queue until it is empty. Return the disks that were attached and detached."""
        return self.loop.run(now_ms=now_ms)

    # -- event handlers ----------------------------------------------------------------------------

    def _queue_volume_of(self, claim: PersistentVolumeClaim | None) -> None:
        if claim is not None and claim.spec.volume_name:
            self.loop.queue.add(claim.spec.volume_name)

    def _on_volume(self, change: Change[PersistentVolume]) -> None:
        """Queue a volume that has become known only after its claim and its Pod."""
        if change.new is not None and any(self._list_consumers(change.new)):
            self.loop.queue.add(change.new.name)

    def _on_pod(self, change: Change[Pod]) -> None:
        for key in claims_of(change.object):
            self._queue_volume_of(self.claims.cache.get(key))

    def _on_node(self, change: Change[Node]) -> None:
        """Queue the node's volumes if it has unmounted one, has become unready, or is marked as out
        of service.
        """
        if _summarize_node(change.old) != _summarize_node(change.new):
            for attachment in self.attachments.cache:
                if attachment.spec.node_name == change.object.name:
                    self.loop.queue.add(attachment.spec.source.persistent_volume_name)

    def _on_attachment(self, change: Change[VolumeAttachment]) -> None:
        attachment = change.object
        name = attachment.spec.source.persistent_volume_name
        self.loop.queue.add(name)
        was_attached = change.old is not None and change.old.status.attached
        if attachment.status.attached and not was_attached:
            message = f'AttachVolume.Attach succeeded for volume "{name}" '
            self._record_event(
                self._list_consumers(self.volumes.cache.get(name)),
                "SuccessfulAttachVolume",
                message,
                self.loop.now_ms,
            )

    # -- reconciliation ----------------------------------------------------------------------------

    def sync(self, key: str, now_ms: int) -> Iterator[str]:
        """Attach a volume to the nodes whose Pods need it, and detach it from all others."""
        volume = self.volumes.cache.get(key)
        if volume is None or not is_attached(volume):
            # Folders and file servers are never attached.
            return
        consumers = list(self._list_consumers(volume))
        desired_nodes = dict.fromkeys(pod.spec.node_name for pod in consumers)
        attached = {
            attachment.spec.node_name: attachment
            for attachment in self.attachments.cache.by("volume", key)
        }
        # Forget the warnings for nodes that no longer need this volume, so that they can recur.
        self._refused = {
            (name, node) for name, node in self._refused if name != key or node in desired_nodes
        }
        for node, attachment in attached.items():
            if node in desired_nodes:
                self._unneeded_ms.pop(attachment.name, None)
            elif not attachment.metadata.deletion_timestamp and self._may_detach(
                volume, attachment, now_ms
            ):
                self._unneeded_ms.pop(attachment.name, None)
                self.server.delete(VolumeAttachment, attachment.name, namespace="", now_ms=now_ms)
                yield f"detach {key} {node}"
        for node in desired_nodes:
            if node in attached:
                continue
            if attached and not is_shared(volume):
                self._warn_of_multi_attach(volume, node, consumers, now_ms)
                continue
            attached[node] = self.server.create(_build_attachment(volume, node), now_ms=now_ms)
            yield f"attach {key} {node}"

    def _list_consumers(self, volume: PersistentVolume | None) -> Iterator[Pod]:
        """Yield the Pods that need a volume: those that are scheduled and still have running
        containers.
        """
        if volume is None or volume.spec.claim_ref is None:
            return
        key = f"{volume.spec.claim_ref.namespace}/{volume.spec.claim_ref.name}"
        claim = self.claims.cache.get(key)
        # a later claim with the same name has a different volume
        if claim is not None and claim.spec.volume_name == volume.name:
            yield from (
                pod
                for pod in self.pods.cache.by("claim", key)
                if pod.spec.node_name and not _has_ended(pod)
            )

    def _may_detach(
        self, volume: PersistentVolume, attachment: VolumeAttachment, now_ms: int
    ) -> bool:
        """Return whether the volume may be detached: the node has unmounted it, is out of service,
        or is not ready and has kept it for too long. The first call starts that wait; until it is
        over, another sync is scheduled for its end.
        """
        node = self.nodes.cache.get(attachment.spec.node_name)
        since_ms = self._unneeded_ms.setdefault(attachment.name, now_ms)
        if node is not None:
            if unique_name(volume) not in node.status.volumes_in_use:
                return True
            if any(taint.key == OUT_OF_SERVICE for taint in node.spec.taints):
                return True
            if is_true(node.status.conditions, "Ready"):
                return False
        if now_ms - since_ms < UNMOUNT_MS:
            self.loop.queue.add_after(volume.name, since_ms + UNMOUNT_MS - now_ms, now_ms=now_ms)
            return False
        return True

    def _warn_of_multi_attach(
        self, volume: PersistentVolume, node: str, consumers: Sequence[Pod], now_ms: int
    ) -> None:
        """Warn the node's Pods once that their disk is attached elsewhere, and name the Pods that
        use it there.
        """
        if (volume.name, node) in self._refused:
            return
        self._refused.add((volume.name, node))
        other_pods = [pod.name for pod in consumers if pod.spec.node_name != node]
        cause = f"used by pod(s) {', '.join(other_pods)}" if other_pods else ELSEWHERE
        blocked_pods = (pod for pod in consumers if pod.spec.node_name == node)
        message = MULTI_ATTACH.format(volume.name, cause)
        self._record_event(
            blocked_pods, "FailedAttachVolume", message, now_ms, event_type="Warning"
        )

    def _record_event(
        self,
        pods: Iterable[Pod],
        reason: str,
        message: str,
        now_ms: int,
        *,
        event_type: Literal["Normal", "Warning"] = "Normal",
    ) -> None:
        if self.events is not None:
            for pod in pods:
                self.events.write(pod, reason, message, type=event_type, now_ms=now_ms)


def _has_ended(pod: Pod) -> bool:
    """Return whether all containers of a Pod have terminated. While a Pod is being deleted, this
    may happen before its phase changes.
    """
    is_running = any(
        status.state.terminated is None and status.state.waiting is None
        for status in pod.status.container_statuses
    )
    return pod.status.phase in FINISHED or (
        pod.metadata.deletion_timestamp is not None and not is_running
    )


def _summarize_node(node: Node | None) -> tuple[object, ...]:
    """Return the parts of a node that matter for its disks."""
    return (
        (node.status.volumes_in_use, node.spec.taints, is_true(node.status.conditions, "Ready"))
        if node is not None
        else ()
    )


def _build_attachment(volume: PersistentVolume, node: str) -> dict[str, Any]:
    driver = (volume.spec.csi or {}).get("driver", "")
    spec = {"attacher": driver, "nodeName": node, "source": {"persistentVolumeName": volume.name}}
    metadata = {
        "name": attachment_name(volume, node),
        "finalizers": [f"external-attacher/{driver.replace('.', '-')}"],
    }
    return {
        "apiVersion": VolumeAttachment.API_VERSION,
        "kind": VolumeAttachment.KIND,
        "metadata": metadata,
        "spec": spec,
    }
