"""Claims and volumes as the volume plugins see them.

A claim is *bound* when claim and volume refer to each other. With the binding mode `Immediate` a
controller binds it immediately. With `WaitForFirstConsumer` the scheduler chooses a node for the
Pod first, so that the volume is created in the zone where the Pod can run.

Source: kubernetes 1.35, plugins/volumebinding/{binder,volume_binding}.go,
staging/src/k8s.io/component-helpers/storage/volume/helpers.go.
"""

from collections.abc import Iterator
from typing import NamedTuple

from k8sedu.kube.api.matching.volume_claims import class_name, is_bound
from k8sedu.kube.api.objects.pod import Volume
from k8sedu.kube.api.objects.storage import PersistentVolume, PersistentVolumeClaim, StorageClass
from k8sedu.kube.scheduler.state.cluster import Cluster
from k8sedu.kube.scheduler.state.pods import PodInfo


class Use(NamedTuple):
    """A Pod's volume that uses a claim: the name of the claim, and the claim if it exists."""

    claim_name: str
    is_ephemeral: bool
    claim: PersistentVolumeClaim | None


def uses_of(cluster: Cluster, pod: PodInfo) -> Iterator[Use]:
    """Yield the claims of a Pod, in the order of its volumes. The claim of a generic ephemeral
    volume is named after its Pod and volume.
    """
    for volume in pod.spec.volumes:
        name, is_ephemeral = _claim_name(pod, volume)
        if name:
            yield Use(
                name, is_ephemeral, cluster.get("PersistentVolumeClaim", f"{pod.namespace}/{name}")
            )


def _claim_name(pod: PodInfo, volume: Volume) -> tuple[str, bool]:
    if volume.persistent_volume_claim is not None:
        return volume.persistent_volume_claim.claim_name, False
    return (f"{pod.name}-{volume.name}", True) if "ephemeral" in volume.extra else ("", False)


class Claims(NamedTuple):
    """The claims of a Pod, grouped by the component that binds them."""

    bound: tuple[PersistentVolumeClaim, ...]
    to_bind: tuple[PersistentVolumeClaim, ...]
    """Claims that the scheduler binds after it has chosen a node."""
    immediate: tuple[PersistentVolumeClaim, ...]
    """Claims that a controller should already have bound."""


def claims_of(cluster: Cluster, pod: PodInfo) -> Claims:
    """Return the claims of a Pod, all of which must exist."""
    bound = []
    to_bind = []
    immediate = []
    for use in uses_of(cluster, pod):
        claim = use.claim
        assert claim is not None
        if is_bound(claim):
            bound.append(claim)
        # A claim that already names its volume leaves the scheduler nothing to choose.
        elif waits_for_consumer(cluster, claim) and not claim.spec.volume_name:
            to_bind.append(claim)
        else:
            immediate.append(claim)
    return Claims(bound=tuple(bound), to_bind=tuple(to_bind), immediate=tuple(immediate))


def class_of(cluster: Cluster, claim: PersistentVolumeClaim) -> StorageClass | None:
    """Return the storage class of a claim."""
    storage_class: StorageClass | None = cluster.get("StorageClass", class_name(claim))
    return storage_class


def waits_for_consumer(cluster: Cluster, claim: PersistentVolumeClaim) -> bool:
    """Return whether the claim is bound only after the scheduler has chosen a node for a Pod that
    uses it.
    """
    storage_class = class_of(cluster, claim)
    return storage_class is not None and storage_class.volume_binding_mode == "WaitForFirstConsumer"


def volume_of(cluster: Cluster, claim: PersistentVolumeClaim) -> PersistentVolume | None:
    """Return the volume to which a claim is bound."""
    volume: PersistentVolume | None = cluster.get("PersistentVolume", claim.spec.volume_name)
    return volume
