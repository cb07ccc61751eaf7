"""PersistentVolumeClaims and PersistentVolumes: which volumes match a claim, and how the two are
bound.

A binding is recorded on both sides, with two writes. First the volume refers to the claim
(`claimRef`), so that no other claim can bind to it. Then the claim refers to the volume and is
marked as complete.

Source: kubernetes 1.35,
staging/src/k8s.io/component-helpers/storage/volume/{pv_helpers,helpers}.go.
"""

from collections.abc import Iterable, Iterator, Mapping

from k8sedu.kube.api.culprits import find_unmet
from k8sedu.kube.api.objects.cluster import ObjectReference
from k8sedu.kube.api.objects.storage import PersistentVolume, PersistentVolumeClaim
from k8sedu.kube.api.quantity import Quantity

BIND_COMPLETED = "pv.kubernetes.io/bind-completed"
BY_CONTROLLER = "pv.kubernetes.io/bound-by-controller"
"""The annotation for a binding that the controller made, not a user.
"""
BETA_CLASS = "volume.beta.kubernetes.io/storage-class"
SELECTED_NODE = "volume.kubernetes.io/selected-node"
NO_PROVISIONER = "kubernetes.io/no-provisioner"


def is_bound(claim: PersistentVolumeClaim) -> bool:
    """Return whether the binding of a claim is complete. In a hand-written manifest, the annotation
    may be missing; then the phase `Bound` is enough.
    """
    return bool(claim.spec.volume_name) and (
        BIND_COMPLETED in claim.metadata.annotations or claim.status.phase == "Bound"
    )


def class_name(claim: PersistentVolumeClaim) -> str:
    """Return the storage class of a claim, or "" if it has none."""
    return claim.metadata.annotations.get(BETA_CLASS) or claim.spec.storage_class_name or ""


def could_bind(claim: PersistentVolumeClaim, volume: PersistentVolume) -> bool:
    """Return whether a volume could be bound to a claim, regardless of the Pod's node. The volume
    must be free and large enough, and have the same class, volume mode and access modes.
    """
    spec = volume.spec
    if spec.claim_ref is not None and not is_reserved_for(claim, volume):
        return False
    if spec.claim_ref is None and volume.status.phase not in {"", "Available", "Pending"}:
        return False
    return volume.metadata.deletion_timestamp is None and not any(list_mismatches(claim, volume))


def list_mismatches(
    claim: PersistentVolumeClaim, volume: PersistentVolume
) -> Iterator[tuple[str, str]]:
    """Yield each field of a claim that a volume does not meet, with the volume's field."""
    if volume.spec.storage_class_name != class_name(claim):
        yield "spec.storageClassName", "spec.storageClassName"
    if size_of(volume.spec.capacity) < size_of(claim.spec.resources.requests):
        yield "spec.resources.requests.storage", "spec.capacity.storage"
    for index, mode in enumerate(claim.spec.access_modes):
        if mode not in volume.spec.access_modes:
            yield f"spec.accessModes[{index}]", "spec.accessModes[0]"
    if not same_mode(claim, volume):
        yield "spec.volumeMode", "spec.volumeMode"
    for field, key in find_unmet(claim.spec.selector, volume.labels).items():
        yield f"spec.selector.{field}", f"metadata.labels.{key}"


def is_reserved_for(claim: PersistentVolumeClaim, volume: PersistentVolume) -> bool:
    """Return whether the volume refers to this claim. A reference in a manifest may have no UID."""
    reference = volume.spec.claim_ref
    if reference is None:
        return False
    return (
        (reference.namespace or "default") == (claim.namespace or "default")
        and reference.name == claim.name
        and reference.uid in {"", claim.metadata.uid}
    )


def same_mode(claim: PersistentVolumeClaim, volume: PersistentVolume) -> bool:
    """Return whether the claim and the volume have the same volume mode: file system or block
    device.
    """
    return volume.spec.volume_mode == claim.spec.volume_mode


def size_of(amounts: Mapping[str, Quantity]) -> int:
    """Return the size in bytes from a volume's capacity or a claim's request."""
    amount = amounts.get("storage")
    return 0 if amount is None else amount.value


def sort_by_size(volumes: Iterable[PersistentVolume]) -> list[PersistentVolume]:
    """Return the volumes sorted by size, the smallest first, because a claim is bound to the
    smallest volume that matches.
    """
    return sorted(volumes, key=lambda volume: (size_of(volume.spec.capacity), volume.name))


def reserve_volume(volume: PersistentVolume, claim: PersistentVolumeClaim) -> PersistentVolume:
    """Return the volume with a reference to the claim, which reserves the volume for it."""
    owner = ObjectReference(
        api_version="v1",
        kind="PersistentVolumeClaim",
        namespace=claim.namespace or "default",
        name=claim.name,
        uid=claim.metadata.uid,
        resource_version=claim.metadata.resource_version,
    )
    return volume.evolve(spec=volume.spec.evolve(claim_ref=owner))


def bound_to(claim: PersistentVolumeClaim, volume_name: str) -> PersistentVolumeClaim:
    """Return the claim with a reference to its volume, which completes the binding."""
    metadata = claim.metadata.evolve(
        annotations={**claim.metadata.annotations, BIND_COMPLETED: "yes"}
    )
    return claim.evolve(
        metadata=metadata,
        spec=claim.spec.evolve(volume_name=volume_name),
        status=claim.status.evolve(phase="Bound"),
    )


def copy_capacity(claim: PersistentVolumeClaim, volume: PersistentVolume) -> PersistentVolumeClaim:
    """Return the claim with the capacity of its volume, which may be more than it requested."""
    return claim.evolve(
        status=claim.status.evolve(
            capacity=volume.spec.capacity, access_modes=volume.spec.access_modes
        )
    )
