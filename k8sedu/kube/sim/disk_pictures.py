"""The disks of a cluster in the frames of a run, with their PersistentVolumeClaims and nodes."""

from k8sedu.kube.api.objects import PersistentVolumeClaim, VolumeAttachment
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.trace import Frozen


class DiskPictures:
    """The current location of the disk behind each PersistentVolumeClaim."""

    def __init__(self) -> None:
        self._claims: dict[str, tuple[str, str]] = {}
        """Claim → its volume and phase."""
        self._attachments: dict[str, tuple[str, str, bool]] = {}
        """VolumeAttachment → volume, node, and whether it is attached."""
        self._cached_frame: Frozen | None = None

    def put(self, found: ApiObject) -> None:
        """Add or update an object."""
        if isinstance(found, PersistentVolumeClaim):
            phase = "Terminating" if found.metadata.deletion_timestamp else found.status.phase
            self._claims[found.key] = (found.spec.volume_name, phase)
            self._cached_frame = None
        elif isinstance(found, VolumeAttachment):
            spec = found.spec
            is_attached = found.status.attached and not found.metadata.deletion_timestamp
            self._attachments[found.name] = (
                spec.source.persistent_volume_name,
                spec.node_name,
                is_attached,
            )
            self._cached_frame = None

    def drop(self, found: ApiObject) -> None:
        """Remove an object."""
        if isinstance(found, PersistentVolumeClaim):
            self._claims.pop(found.key, None)
            self._cached_frame = None
        elif isinstance(found, VolumeAttachment):
            self._attachments.pop(found.name, None)
            self._cached_frame = None

    def frame(self) -> Frozen:
        """Return claim → volume, phase, the disk's node, and whether the disk is attached there."""
        if self._cached_frame is None:
            locations = {
                volume: Frozen(node=node, attached=is_attached, attachment=name)
                for name, (volume, node, is_attached) in self._attachments.items()
            }
            detached = Frozen(node="", attached=False, attachment="")
            self._cached_frame = Frozen(
                {
                    key: locations.get(volume, detached).evolve(volume=volume, phase=phase)
                    for key, (volume, phase) in self._claims.items()
                }
            )
        return self._cached_frame
