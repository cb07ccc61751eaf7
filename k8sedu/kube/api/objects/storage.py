"""Volumes, PersistentVolumeClaims and StorageClasses, and PodDisruptionBudgets.

Source: kubernetes, staging/src/k8s.io/api/core/v1/types.go (PersistentVolume,
PersistentVolumeClaim), storage/v1, policy/v1.
Left out: the sources of volumes (NFS, iSCSI, cloud disks); they are kept unchanged.
"""

from collections.abc import Mapping
from typing import Any, ClassVar, Literal

from k8sedu.kube.api.fields import EMPTY, Time, Value
from k8sedu.kube.api.objects.affinity import NodeSelector
from k8sedu.kube.api.objects.cluster import ObjectReference
from k8sedu.kube.api.objects.meta import ApiObject, Condition, IntOrString, LabelSelector
from k8sedu.kube.api.objects.pod import ResourceRequirements
from k8sedu.kube.api.quantity import Quantity

type AccessMode = Literal["ReadWriteOnce", "ReadOnlyMany", "ReadWriteMany", "ReadWriteOncePod"]


class VolumeNodeAffinity(Value):
    """The nodes that can reach a volume."""

    required: NodeSelector | None = None


class PersistentVolumeSpec(Value):
    """A volume: its size, its access modes, and the nodes that can reach it."""

    capacity: Mapping[str, Quantity] = EMPTY
    access_modes: tuple[AccessMode, ...] = ()
    claim_ref: ObjectReference | None = None
    persistent_volume_reclaim_policy: Literal["", "Retain", "Delete", "Recycle"] = "Retain"
    storage_class_name: str = ""
    mount_options: tuple[str, ...] = ()
    volume_mode: Literal["Filesystem", "Block"] = "Filesystem"
    node_affinity: VolumeNodeAffinity | None = None
    csi: Any = None


class PersistentVolumeStatus(Value):
    """The phase of a volume, such as Available or Bound."""

    phase: Literal["", "Pending", "Available", "Bound", "Released", "Failed"] = ""
    message: str = ""
    reason: str = ""


class PersistentVolume(ApiObject):
    """A piece of storage in the cluster."""

    API_VERSION: ClassVar[str] = "v1"
    KIND: ClassVar[str] = "PersistentVolume"

    spec: PersistentVolumeSpec = PersistentVolumeSpec()
    status: PersistentVolumeStatus = PersistentVolumeStatus()


class PersistentVolumeClaimSpec(Value):
    """The requested storage."""

    access_modes: tuple[AccessMode, ...] = ()
    selector: LabelSelector | None = None
    resources: ResourceRequirements = ResourceRequirements()
    volume_name: str = ""
    storage_class_name: str | None = None
    volume_mode: Literal["Filesystem", "Block"] = "Filesystem"


class PersistentVolumeClaimStatus(Value):
    """The phase of a claim, and the capacity of its volume."""

    phase: Literal["", "Pending", "Bound", "Lost"] = ""
    access_modes: tuple[AccessMode, ...] = ()
    capacity: Mapping[str, Quantity] = EMPTY
    conditions: tuple[Condition, ...] = ()


class PersistentVolumeClaim(ApiObject):
    """A request for storage, which Pods use as a volume."""

    API_VERSION: ClassVar[str] = "v1"
    KIND: ClassVar[str] = "PersistentVolumeClaim"

    spec: PersistentVolumeClaimSpec = PersistentVolumeClaimSpec()
    status: PersistentVolumeClaimStatus = PersistentVolumeClaimStatus()


class StorageClass(ApiObject):
    """A class of storage, with the provisioner that creates its volumes."""

    API_VERSION: ClassVar[str] = "storage.k8s.io/v1"
    KIND: ClassVar[str] = "StorageClass"

    provisioner: str = ""
    parameters: Mapping[str, str] = EMPTY
    reclaim_policy: Literal["Retain", "Delete", "Recycle"] = "Delete"
    mount_options: tuple[str, ...] = ()
    allow_volume_expansion: bool | None = None
    volume_binding_mode: Literal["Immediate", "WaitForFirstConsumer"] = "Immediate"
    allowed_topologies: tuple[Any, ...] = ()


class CsiNodeDriver(Value):
    """A storage driver on a node, and how many volumes it can attach."""

    name: str = ""
    node_id: str = ""
    topology_keys: tuple[str, ...] = ()
    allocatable: Any = None


class CsiNodeSpec(Value):
    """All storage drivers on a node."""

    drivers: tuple[CsiNodeDriver, ...] = ()


class CSINode(ApiObject):
    """The storage drivers on a node."""

    API_VERSION: ClassVar[str] = "storage.k8s.io/v1"
    KIND: ClassVar[str] = "CSINode"

    spec: CsiNodeSpec = CsiNodeSpec()


class VolumeAttachmentSource(Value):
    """The volume to attach."""

    persistent_volume_name: str = ""


class VolumeAttachmentSpec(Value):
    """The volume to attach, the node, and the driver that attaches it."""

    attacher: str = ""
    source: VolumeAttachmentSource = VolumeAttachmentSource()
    node_name: str = ""


class VolumeAttachmentStatus(Value):
    """Whether the volume is attached."""

    attached: bool = False
    attachment_metadata: Mapping[str, str] = EMPTY
    attach_error: Any = None
    detach_error: Any = None


class VolumeAttachment(ApiObject):
    """A request to a storage driver to attach a volume to a node."""

    API_VERSION: ClassVar[str] = "storage.k8s.io/v1"
    KIND: ClassVar[str] = "VolumeAttachment"

    spec: VolumeAttachmentSpec = VolumeAttachmentSpec()
    status: VolumeAttachmentStatus = VolumeAttachmentStatus()


class PodDisruptionBudgetSpec(Value):
    """The number of selected Pods that must stay available, or that may be unavailable."""

    min_available: IntOrString | None = None
    selector: LabelSelector | None = None
    max_unavailable: IntOrString | None = None
    unhealthy_pod_eviction_policy: Literal["IfHealthyBudget", "AlwaysAllow"] | None = None


class PodDisruptionBudgetStatus(Value):
    """The current number of allowed disruptions, and the numbers that it is computed from."""

    observed_generation: int = 0
    disrupted_pods: Mapping[str, Time] = EMPTY
    disruptions_allowed: int = 0
    current_healthy: int = 0
    desired_healthy: int = 0
    expected_pods: int = 0
    conditions: tuple[Condition, ...] = ()


class PodDisruptionBudget(ApiObject):
    """Limits how many Pods may be disrupted at the same time."""

    API_VERSION: ClassVar[str] = "policy/v1"
    KIND: ClassVar[str] = "PodDisruptionBudget"

    spec: PodDisruptionBudgetSpec = PodDisruptionBudgetSpec()
    status: PodDisruptionBudgetStatus = PodDisruptionBudgetStatus()
