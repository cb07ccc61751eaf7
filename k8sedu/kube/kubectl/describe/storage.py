"""`kubectl describe` for claims, volumes and storage classes.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/describe/describe.go
(describePersistentVolumeClaim and similar functions).
Left out: the sources of volumes other than CSI drivers, NFS, and folders and disks on a node.
"""

from collections.abc import Mapping, Sequence
from typing import Any

from k8sedu.kube.api.matching.volume_claims import class_name
from k8sedu.kube.api.objects.affinity import NodeSelectorRequirement
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.objects.storage import PersistentVolume, PersistentVolumeClaim, StorageClass
from k8sedu.kube.api.times import age, to_ms
from k8sedu.kube.apiserver.admission_plugins.storage import DEFAULT
from k8sedu.kube.apiserver.printing import cells
from k8sedu.kube.apiserver.printing.cells import NONE, UNSET
from k8sedu.kube.kubectl.describe.text import (
    Lines,
    describe_annotations,
    describe_labels,
    describe_table,
    describe_values,
    format_timestamp,
)
from k8sedu.kube.kubectl.describe.workloads import describe_identity

KIND_AND_NAME = (("Kind", "kind"), ("Name", "name"))


def describe_volume_claim(claim: PersistentVolumeClaim, pods: Sequence[Pod], now_ms: int) -> Lines:
    """Describe a claim, and the Pods that use it."""
    yield from describe_identity(claim)
    yield f"StorageClass:\t{class_name(claim)}"
    yield _format_status(claim, claim.status.phase, now_ms)
    yield f"Volume:\t{claim.spec.volume_name}"
    yield from describe_labels("Labels", claim.labels)
    yield from describe_annotations(claim.metadata.annotations)
    yield f"Finalizers:\t[{' '.join(claim.metadata.finalizers)}]"
    yield f"Capacity:\t{claim.status.capacity.get('storage', 0) if claim.spec.volume_name else ''}"
    yield (
        f"Access Modes:\t{cells.modes(claim.status.access_modes) if claim.spec.volume_name else ''}"
    )
    if claim.spec.volume_mode is not None:
        yield f"VolumeMode:\t{claim.spec.volume_mode}"
    if source := claim.spec.extra.get("dataSource"):
        yield "DataSource:"
        yield from (
            f"  {title}:\t{source[name]}"
            for title, name in (("APIGroup", "apiGroup"), *KIND_AND_NAME)
            if source.get(name)
        )
    users = [pod.name for pod in pods if _uses_claim(pod, claim.name)]
    yield f"Used By:\t{users[0] if users else NONE}"
    yield from (f"\t{name}" for name in users[1:])
    if claim.status.conditions:
        yield "Conditions:"
        titles = ("Type", "Status", "LastProbeTime", "LastTransitionTime", "Reason", "Message")
        yield from describe_table(
            titles,
            (
                (
                    condition.type,
                    condition.status,
                    "Mon, 01 Jan 0001 00:00:00 +0000",
                    format_timestamp(condition.last_transition_time),
                    condition.reason,
                    condition.message,
                )
                for condition in claim.status.conditions
            ),
        )


def _uses_claim(pod: Pod, claim_name: str) -> bool:
    sources = (volume.persistent_volume_claim for volume in pod.spec.volumes)
    return any(source is not None and source.claim_name == claim_name for source in sources)


def _format_status(api_object: ApiObject, phase: str, now_ms: int) -> str:
    deleted_at = api_object.metadata.deletion_timestamp
    if deleted_at:
        return f"Status:\tTerminating (lasts {age(now_ms - to_ms(deleted_at))})"
    return f"Status:\t{phase}"


def describe_persistent_volume(volume: PersistentVolume, now_ms: int) -> Lines:
    """Describe a volume."""
    spec = volume.spec
    yield f"Name:\t{volume.name}"
    yield from describe_labels("Labels", volume.labels)
    yield from describe_annotations(volume.metadata.annotations)
    yield f"Finalizers:\t[{' '.join(volume.metadata.finalizers)}]"
    yield f"StorageClass:\t{spec.storage_class_name}"
    yield _format_status(volume, volume.status.phase, now_ms)
    claim_key = f"{spec.claim_ref.namespace}/{spec.claim_ref.name}" if spec.claim_ref else ""
    yield f"Claim:\t{claim_key}"
    yield f"Reclaim Policy:\t{spec.persistent_volume_reclaim_policy}"
    yield f"Access Modes:\t{cells.modes(spec.access_modes)}"
    if spec.volume_mode is not None:
        yield f"VolumeMode:\t{spec.volume_mode}"
    yield f"Capacity:\t{spec.capacity.get('storage', 0)}"
    yield from _describe_node_affinity(volume)
    yield f"Message:\t{volume.status.message}"
    yield "Source:"
    yield from _describe_source(volume)


def _describe_node_affinity(volume: PersistentVolume) -> Lines:
    affinity = volume.spec.node_affinity
    terms = affinity.required.node_selector_terms if affinity and affinity.required else ()
    yield f"Node Affinity:\t{'' if terms else NONE}"
    if terms:
        yield "  Required Terms:\t"
    for index, term in enumerate(terms):
        requirements = map(_format_requirement, term.match_expressions)
        yield f"    Term {index}:\t{next(requirements, '')}"
        yield from (f"\t{requirement}" for requirement in requirements)


def _format_requirement(requirement: NodeSelectorRequirement) -> str:
    values = f" [{', '.join(requirement.values)}]" if requirement.values else ""
    return f"{requirement.key} {requirement.operator.lower()}{values}"


def _describe_source(volume: PersistentVolume) -> Lines:
    if volume.spec.csi:
        yield "    Type:\tCSI (a Container Storage Interface (CSI) volume source)"
        yield f"    Driver:\t{volume.spec.csi.get('driver', '')}"
        yield f"    FSType:\t{volume.spec.csi.get('fsType', '')}"
        yield f"    VolumeHandle:\t{volume.spec.csi.get('volumeHandle', '')}"
        yield _format_read_only(volume.spec.csi)
        attributes = [
            f"{name}={value}"
            for name, value in sorted((volume.spec.csi.get("volumeAttributes") or {}).items())
        ]
        yield f"    VolumeAttributes:\t    {attributes[0] if attributes else NONE}"
        yield from (f"\t    {attribute}" for attribute in attributes[1:])
    elif folder := volume.spec.extra.get("hostPath"):
        yield "    Type:\tHostPath (bare host directory volume)"
        yield f"    Path:\t{folder.get('path', '')}"
        yield f"    HostPathType:\t{folder.get('type', '')}"
    elif share := volume.spec.extra.get("nfs"):
        yield "    Type:\tNFS (an NFS mount that lasts the lifetime of a pod)"
        yield from (
            f"    Server:\t{share.get('server', '')}",
            f"    Path:\t{share.get('path', '')}",
            _format_read_only(share),
        )
    elif disk := volume.spec.extra.get("local"):
        yield "    Type:\tLocalVolume (a persistent volume backed by local storage on a node)"
        yield f"    Path:\t{disk.get('path', '')}"


def _format_read_only(source: Mapping[str, Any]) -> str:
    return f"    ReadOnly:\t{str(bool(source.get('readOnly'))).lower()}"


def describe_storage_class(storage_class: StorageClass) -> Lines:
    """Describe a storage class."""
    annotations = storage_class.metadata.annotations
    yield f"Name:\t{storage_class.name}"
    is_default = any(annotations.get(name) == "true" for name in DEFAULT)
    yield f"IsDefaultClass:\t{'Yes' if is_default else 'No'}"
    yield f"Annotations:\t{cells.labels(annotations)}"
    yield f"Provisioner:\t{storage_class.provisioner}"
    yield f"Parameters:\t{cells.labels(storage_class.parameters)}"
    allows_expansion = storage_class.allow_volume_expansion
    yield f"AllowVolumeExpansion:\t{UNSET if allows_expansion is None else allows_expansion}"
    yield "MountOptions:" if storage_class.mount_options else f"MountOptions:\t{NONE}"
    yield from (f"  {option}" for option in storage_class.mount_options)
    yield f"ReclaimPolicy:\t{storage_class.reclaim_policy}"
    yield f"VolumeBindingMode:\t{storage_class.volume_binding_mode}"
    if storage_class.allowed_topologies:
        yield "AllowedTopologies:\t"
    for index, term in enumerate(storage_class.allowed_topologies):
        expressions = [
            f"{expression['key']} in [{', '.join(expression['values'])}]"
            for expression in term.get("matchLabelExpressions") or ()
        ]
        yield from describe_values(f"Term {index}", expressions, indent="  ")
