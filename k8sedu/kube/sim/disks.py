"""The disks of a cluster's nodes: the mounted volumes and their files.

A kubelet mounts a volume once it is attached to its node, and lists it in the node's status
(`volumesInUse`). After the last container has terminated, the kubelet unmounts the volume and
removes it from the list. Only then can the disk be attached to another node. A crashed node leaves
its list unchanged.

Files belong to the volume, not to the claim: a volume that is retained after the deletion of its
claim keeps its files. With `Retain`, the disk even outlives its PersistentVolume, and a new one
with the same `volumeHandle` finds them.

Source: kubernetes 1.35, pkg/kubelet/volumemanager.
Left out: a served cluster that restarts forgets the disks that have no PersistentVolume.
"""

from collections.abc import Callable, Mapping
from typing import Any, cast

from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.api.matching.volume_claims import is_bound
from k8sedu.kube.api.objects.cluster import ConfigMap, Node, Secret
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.objects.service import Service
from k8sedu.kube.api.objects.storage import (
    PersistentVolume,
    PersistentVolumeClaim,
    VolumeAttachment,
)
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.runtime.informers import Change, Informer
from k8sedu.kube.controllers.storage.attach_detach import attachment_name, unique_name
from k8sedu.kube.controllers.storage.persistent_volumes import claims_of
from k8sedu.kube.controllers.storage.provisioners import PROVISIONED_BY, is_attached
from k8sedu.kube.kubelet.configuration import texts
from k8sedu.kube.kubelet.volumes import Files
from k8sedu.kube.sim.component import ComponentContext
from k8sedu.kube.sim.worker import RETRY_US
from k8sedu.sim.seeds import stream

NAME = "disks"


def owner_of(volume: PersistentVolume) -> str:
    """Return the name under which containers find the files of a volume: its claim while it is
    bound, and otherwise the name of its storage.
    """
    claim = volume.spec.claim_ref
    if claim is not None and volume.status.phase == "Bound":
        return f"{claim.namespace}/{claim.name}"
    return _storage_of(volume)


def _storage_of(volume: PersistentVolume) -> str:
    """Return the name of the disk or the folder behind a volume, or else the volume's own name."""
    if volume.spec.csi:
        return unique_name(volume)
    host_path = volume.spec.document().get("hostPath") or {}
    return host_path.get("path") or volume.name


class Disks:
    """The mounted volumes of all nodes.

    Args:
        cluster: the time and the API server.
        tell: a function that is called with the name of a node when its volumes in use have
            changed.
    """

    def __init__(self, cluster: ComponentContext, tell: Callable[[str], None]) -> None:
        self.cluster = cluster
        self.tell = tell
        self.files = Files(self._read_source_data, has_disks=self.mount)
        """The files of containers, including ConfigMaps and Secrets from the API server."""
        if cluster.settings.has_detailed_nodes:
            self.files.services = self._list_linked_services
            self.files.now_ms = lambda: cluster.now_ms
            self.files.clock_ms = cluster.clock_ms or 0
        self.token_of: Callable[[str, str], str] | None = None
        """Returns the token of a service account, in a cluster that checks tokens."""
        self.mounted: dict[str, dict[str, tuple[str, ...]]] = {}
        """Node → UID of a Pod → the attached volumes that the Pod has mounted, by their names in
        the node's status.
        """
        server: Any = cluster.connect(NAME)
        self.server = cast(ApiServer, server)
        self.volumes = Informer(self.server, PersistentVolume)
        self.volumes.handlers.append(self._on_volume_change)

    def start(self) -> None:
        """Start watching the volumes."""
        self.cluster.listen(
            NAME, self.sync_caches, (PersistentVolume,), stream(self.cluster.seed, NAME)
        )

    def sync_caches(self) -> None:
        """Process changes of volumes."""
        try:
            self.volumes.run(now_ms=self.cluster.now_ms)
        except ApiError:
            self.cluster.later(RETRY_US, self.sync_caches)

    def _on_volume_change(self, change: Change[PersistentVolume]) -> None:
        """Hand the files of a volume to its new owner, or delete them with the volume."""
        volume = change.object
        has_storage = _storage_of(volume) != volume.name
        is_retained = has_storage and volume.spec.persistent_volume_reclaim_policy == "Retain"
        if change.new is None and not is_retained:
            self.files.drop("claim", owner_of(volume))
            return
        old_owner = owner_of(change.old) if change.old is not None else _storage_of(volume)
        new_owner = owner_of(change.new) if change.new is not None else _storage_of(volume)
        if old_owner != new_owner:
            self.files.move("claim", old_owner, new_owner)

    def _list_linked_services(self, pod: Pod) -> list[Service]:
        """Return the Services for a Pod's environment variables: the Services in the Pod's
        namespace, unless disabled, and always the one of the API server.
        """
        try:
            services = self.server.list(Service).items
        except ApiError:
            return []
        linked_namespace = pod.namespace if pod.spec.enable_service_links is not False else ""
        return [
            service
            for service in services
            if service.namespace == linked_namespace or service.key == "default/kubernetes"
        ]

    def _read_source_data(self, kind: str, namespace: str, name: str) -> Mapping[str, str] | None:
        """Return the data of a ConfigMap or Secret, the resources of a Node, or the `hostPath`
        behind a claim, or None if it does not exist or the API server does not respond.

        Besides real kinds, `kind` can be "Token" for a service account's token, "NodeFolder" for
        any `hostPath`, and "HostPath" for one that is not tied to a node.
        """
        if kind in {"HostPath", "NodeFolder"}:
            return self._host_path(f"{namespace}/{name}", only_unpinned=kind == "HostPath")
        if kind == "Token":
            return {"token": self.token_of(namespace, name)} if self.token_of is not None else None
        try:
            if kind == "Node":
                node = self.server.get(Node, name)
                return {key: str(amount) for key, amount in node.status.allocatable.items()}
            source = self.server.get(
                ConfigMap if kind == "ConfigMap" else Secret, name, namespace=namespace
            )
        except ApiError:
            return None
        return texts(kind, source.document())

    # -- mounting ----------------------------------------------------------------------------------

    def mount(self, pod: Pod) -> bool:
        """Mount the volumes of a Pod's claims on its node, if all of them are attached."""
        keys = list(claims_of(pod))
        node = pod.spec.node_name
        if not keys or pod.metadata.uid in self.mounted.get(node, {}):
            return True
        claimed_volumes = [self._volume_of(key) for key in keys]
        volumes = [volume for volume in claimed_volumes if volume is not None]
        # `is_attached` says that a volume needs attaching, not that this has happened.
        disks = [volume for volume in volumes if is_attached(volume)]
        if len(volumes) < len(keys) or not all(
            self._is_attached_to(volume, node) for volume in disks
        ):
            return False
        if disks:
            self.mounted.setdefault(node, {})[pod.metadata.uid] = tuple(map(unique_name, disks))
            self.tell(node)
        return True

    def unmount(self, node: str, uid: str) -> None:
        """Unmount the volumes of a Pod after its last container has terminated."""
        if self.mounted.get(node, {}).pop(uid, None) is not None:
            self.tell(node)

    def list_volumes_in_use(self, node: str) -> tuple[str, ...]:
        """Return the volumes in use, as in the node's status."""
        return tuple(
            sorted({name for names in self.mounted.get(node, {}).values() for name in names})
        )

    def _volume_of(self, key: str) -> PersistentVolume | None:
        """Return the volume of a claim, if it has one."""
        namespace, _, name = key.partition("/")
        claim = self.server.storage.get(PersistentVolumeClaim, namespace, name)
        if claim is None or not is_bound(claim):
            return None
        return self.server.storage.get(PersistentVolume, "", claim.spec.volume_name)

    def _host_path(self, key: str, *, only_unpinned: bool) -> Mapping[str, str] | None:
        """Return the `hostPath` of a claim's volume, if a user has created the volume. With
        `only_unpinned`, nothing may tie the volume to one node.
        """
        volume = self._volume_of(key)
        if volume is None or PROVISIONED_BY in volume.metadata.annotations:
            return None
        spec = volume.spec.document()
        is_pinned = spec.get("nodeAffinity") or self.cluster.settings.nodes == 1
        return None if is_pinned and only_unpinned else spec.get("hostPath")

    def _is_attached_to(self, volume: PersistentVolume, node: str) -> bool:
        """Return whether a volume is attached to this node."""
        attachment = self.server.storage.get(VolumeAttachment, "", attachment_name(volume, node))
        return (
            attachment is not None
            and attachment.status.attached
            and not attachment.metadata.deletion_timestamp
        )
