"""The volume controller: it finds a volume for every PersistentVolumeClaim, or has one provisioned.

The controller binds a claim to the smallest existing volume that is large enough and has the same
class and mode. If there is none, the provisioner of the claim's class creates one. With the binding
mode `WaitForFirstConsumer`, this waits until the scheduler has chosen a node for the Pod, so that
the disk is created where the Pod can run.

Source: kubernetes 1.35, pkg/controller/volume/persistentvolume/{pv_controller,index}.go; the
messages of events are exact.
Left out: what happens to a volume after it is bound; see `persistent_volumes` and
`volume_expansion`.
"""

from collections.abc import Iterable, Iterator, Sequence
from typing import Literal, NamedTuple

from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.matching.volume_claims import (
    BY_CONTROLLER,
    SELECTED_NODE,
    bound_to,
    class_name,
    copy_capacity,
    could_bind,
    is_bound,
    is_reserved_for,
    reserve_volume,
    same_mode,
    size_of,
    sort_by_size,
)
from k8sedu.kube.api.objects.cluster import Node
from k8sedu.kube.api.objects.meta import ApiObject, OwnerReference
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.objects.storage import PersistentVolume, PersistentVolumeClaim, StorageClass
from k8sedu.kube.apiserver.admission_plugins.storage import set_default_storage_class
from k8sedu.kube.apiserver.lookup import Lookup, Objects
from k8sedu.kube.controllers.storage.provisioners import REACH, provision_volume, reach_of

type Kind = type[ApiObject]
PORTWORX = "kubernetes.io/portworx-volume"
EXTERNAL = (
    "Waiting for a volume to be created either by the external provisioner '{}' or manually by the"
    " system administrator. If volume creation is delayed, please verify that the provisioner is"
    " running and correctly registered."
)


class ClaimEvent(NamedTuple):
    """Why a PersistentVolumeClaim is still pending, as `kubectl describe pvc` shows it."""

    type: Literal["Normal", "Warning"]
    reason: str
    message: str
    missing_kind: Kind | None = None
    """The kind of the object that the controller did not find, if that is the cause."""


class Synced(NamedTuple):
    """The result of syncing a PersistentVolumeClaim."""

    claim: PersistentVolumeClaim
    volume: PersistentVolume | None = None
    """The volume for the claim, already reserved for that claim."""
    event: ClaimEvent | None = None
    asks: StorageClass | None = None
    """The StorageClass whose provisioner should create a volume."""


def sync_claim(
    known: Lookup, claim: PersistentVolumeClaim, volumes: Sequence[PersistentVolume]
) -> Synced:
    """Return what the controller does for one claim, given the `known` objects of the cluster and
    the volumes that may be free.

    >>> claim = PersistentVolumeClaim.of(
    ...     {"metadata": {"name": "data"}, "spec": {"storageClassName": ""}}
    ... )
    >>> sync_claim(Objects(), claim, []).event.message
    'no persistent volumes available for this claim and no storage class is set'
    """
    if is_bound(claim):
        return Synced(claim)
    if claim.spec.volume_name:
        return _bind_to_named_volume(known, claim)
    storage_class = known.get(StorageClass, "", class_name(claim))
    waits_for_consumer = (
        storage_class is not None and storage_class.volume_binding_mode == "WaitForFirstConsumer"
    )
    volume = best_volume(volumes, claim, only_reserved=waits_for_consumer)
    if volume is not None:
        return _bind_claim(claim, volume)
    defaulted_claim = set_default_storage_class(known, claim)
    if defaulted_claim is not claim:  # the default class was created after the claim
        return sync_claim(known, defaulted_claim, volumes)
    if waits_for_consumer and SELECTED_NODE not in claim.metadata.annotations:
        return Synced(
            claim,
            event=ClaimEvent(
                "Normal",
                "WaitForFirstConsumer",
                "waiting for first consumer to be created before binding",
            ),
        )
    return _request_provisioning(claim, storage_class)


def best_volume(
    volumes: Iterable[PersistentVolume],
    claim: PersistentVolumeClaim,
    *,
    only_reserved: bool = False,
) -> PersistentVolume | None:
    """Return the best volume: one that is reserved for the claim, otherwise the one with the fewest
    access modes, then the smallest.
    """
    ordered = sort_by_size(volumes)
    for volume in ordered:
        if is_reserved_for(claim, volume) and not _describe_mismatch(
            claim, volume, checks_class_and_access=False
        ):
            return volume
    fitting = [] if only_reserved else [volume for volume in ordered if could_bind(claim, volume)]
    return min(fitting, key=lambda volume: len(volume.spec.access_modes), default=None)


def _bind_to_named_volume(objects: Lookup, claim: PersistentVolumeClaim) -> Synced:
    """Bind a PersistentVolumeClaim to the volume named in its spec, if possible."""
    volume = objects.get(PersistentVolume, "", claim.spec.volume_name)
    if volume is None:
        return Synced(claim)
    if volume.spec.claim_ref is not None and not is_reserved_for(claim, volume):
        return Synced(
            claim,
            event=ClaimEvent(
                "Warning",
                "FailedBinding",
                f'volume "{volume.name}" already bound to a different claim.',
            ),
        )
    mismatch = _describe_mismatch(
        claim, volume, checks_class_and_access=volume.spec.claim_ref is None
    )
    if mismatch:
        return Synced(
            claim,
            event=ClaimEvent(
                "Warning",
                "VolumeMismatch",
                f'Cannot bind to requested volume "{volume.name}": {mismatch}',
            ),
        )
    return _bind_claim(claim, volume)


def _describe_mismatch(
    claim: PersistentVolumeClaim, volume: PersistentVolume, *, checks_class_and_access: bool
) -> str:
    """Return why a claim and a volume cannot be bound although one of them names the other. Return
    "" if they can be bound.
    """
    if volume.metadata.deletion_timestamp is not None:
        return f'the volume is marked for deletion "{volume.name}"'
    if size_of(volume.spec.capacity) < size_of(claim.spec.resources.requests):
        return "requested PV is too small"
    if checks_class_and_access and volume.spec.storage_class_name != class_name(claim):
        return "storageClassName does not match"
    if not same_mode(claim, volume):
        return "incompatible volumeMode"
    if checks_class_and_access and set(claim.spec.access_modes) - set(volume.spec.access_modes):
        return "incompatible accessMode"
    return ""


def _bind_claim(claim: PersistentVolumeClaim, volume: PersistentVolume) -> Synced:
    reserved = reserve_volume(volume, claim)
    if volume.spec.claim_ref is None:
        reserved = _mark_bound_by_controller(reserved)
    bound_claim = copy_capacity(bound_to(claim, volume.name), volume)
    if not claim.spec.volume_name:
        bound_claim = _mark_bound_by_controller(bound_claim)
    return Synced(bound_claim, reserved.evolve(status=reserved.status.evolve(phase="Bound")))


def _mark_bound_by_controller[ObjectT: ApiObject](api_object: ObjectT) -> ObjectT:
    """Return the object with the annotation which says that the controller, not a user, bound
    it.
    """
    return api_object.evolve(
        metadata=api_object.metadata.evolve(
            annotations={**api_object.metadata.annotations, BY_CONTROLLER: "yes"}
        )
    )


def _request_provisioning(
    claim: PersistentVolumeClaim, storage_class: StorageClass | None
) -> Synced:
    name = class_name(claim)
    if not name:
        message = "no persistent volumes available for this claim and no storage class is set"
        return Synced(claim, event=ClaimEvent("Normal", "FailedBinding", message, StorageClass))
    if storage_class is None:
        message = f'storageclass.storage.k8s.io "{name}" not found'
        return Synced(
            claim, event=ClaimEvent("Warning", "ProvisioningFailed", message, StorageClass)
        )
    if message := _plugin_problem(storage_class.provisioner):
        return Synced(claim, event=ClaimEvent("Warning", "ProvisioningFailed", message))
    return Synced(
        claim,
        event=ClaimEvent(
            "Normal", "ExternalProvisioning", EXTERNAL.format(storage_class.provisioner)
        ),
        asks=storage_class,
    )


def _plugin_problem(name: str) -> str:
    """Return why a provisioner cannot create volumes, or "". The prefix `kubernetes.io/` is
    reserved for built-in plugins, so the controller waits only for those that moved to CSI drivers.
    """
    if not name.startswith("kubernetes.io/") or name in REACH or name == PORTWORX:
        return ""
    if name == "kubernetes.io/host-path":
        return f'Failed to create provisioner: provisioning in volume plugin "{name}" is disabled'
    if name == "kubernetes.io/nfs":
        return "no provisionable volume plugin matched"
    return f"no volume plugin matched name: {name}"


class VolumeController:
    """Binds and provisions volumes for objects in memory. It does what the controller and the
    provisioners would do for each claim, but without delays.

    >>> fast = StorageClass.of(
    ...     {"metadata": {"name": "fast"}, "provisioner": "k8s.io/minikube-hostpath"}
    ... )
    >>> claim = PersistentVolumeClaim.of(
    ...     {"metadata": {"name": "data"}, "spec": {"storageClassName": "fast"}}
    ... )
    >>> VolumeController(Objects([fast])).settle(claim).claim.status.phase
    'Bound'

    A claim costs O(free volumes of its class).

    Args:
        known: the classes and volumes, and the evidence of which provisioners run.
        nodes: the nodes for which volumes can be created.
    """

    def __init__(self, known: Objects, nodes: Sequence[Node] = ()) -> None:
        self.known = known
        self.nodes = nodes
        self._free: dict[str, dict[str, PersistentVolume]] = {}
        """The name of a StorageClass ("" for none) → its unclaimed volumes by name."""
        self._reserved: dict[str, PersistentVolume] = {}
        """The key of a claim → the volume that refers to it."""
        self._reach: dict[str, str | None] = {}
        """Provisioner → the node label, such as the zone, that limits where its volumes work.
        It is "" if there is no limit, and None if the provisioner does not seem to run.
        """
        for volume in known.all(PersistentVolume):
            reference = volume.spec.claim_ref
            if reference is None:
                self._free.setdefault(volume.spec.storage_class_name, {})[volume.name] = volume
            else:
                self._reserved[f"{reference.namespace or 'default'}/{reference.name}"] = volume

    def settle(self, claim: PersistentVolumeClaim, *, provisions: bool = True) -> Synced:
        """Bind a claim or provision a volume for it, if that is possible now.

        Args:
            claim: the claim.
            provisions: whether provisioners may create a volume. Pass False for a running cluster,
                where a provisioner would already have served a pending claim.
        """
        storage_class = class_name(set_default_storage_class(self.known, claim))
        reserved = self._reserved.get(f"{claim.namespace or 'default'}/{claim.name}")
        # A claim without a class tries the volumes without one before it gets the default class.
        candidates = list(self._free.get("", {}).values())
        if storage_class:
            candidates.extend(self._free.get(storage_class, {}).values())
        if reserved:
            candidates.append(reserved)
        result = sync_claim(self.known, claim, candidates)
        if result.asks is not None and provisions:
            result = self._run_provisioner(result, result.asks)
        if result.volume is not None:
            self.take(result.volume)
        return result

    def _run_provisioner(self, synced: Synced, storage: StorageClass) -> Synced:
        if storage.provisioner not in self._reach:
            self._reach[storage.provisioner] = reach_of(storage.provisioner, self.known)
        reach = self._reach[storage.provisioner]
        if reach is None:  # nothing shows that the provisioner is running
            return synced
        volume_or_error = provision_volume(synced.claim, storage, reach, self.nodes)
        if isinstance(volume_or_error, str):
            event = ClaimEvent("Warning", "ProvisioningFailed", volume_or_error)
            return Synced(synced.claim, event=event)
        return _bind_claim(synced.claim, volume_or_error)._replace(asks=storage)

    def take(self, volume: PersistentVolume) -> None:
        """Mark a volume as bound, so that no other claim gets it."""
        self._free.get(volume.spec.storage_class_name, {}).pop(volume.name, None)
        self.known.put(volume)


def ephemeral_claims(pod: Pod) -> Iterator[PersistentVolumeClaim]:
    """Yield the PersistentVolumeClaims for a Pod's generic ephemeral volumes, which are created and
    deleted with the Pod.
    """
    owner = OwnerReference(
        api_version="v1", kind="Pod", name=pod.name, uid=pod.metadata.uid, controller=True
    )
    for volume in pod.spec.volumes:
        template = (volume.extra.get("ephemeral") or {}).get("volumeClaimTemplate")
        if template:
            claim = PersistentVolumeClaim.of(
                {**plain(template), "apiVersion": "v1", "kind": "PersistentVolumeClaim"}
            )
            name = f"{pod.name}-{volume.name}"
            yield claim.evolve(
                metadata=claim.metadata.evolve(
                    name=name, namespace=pod.namespace or "default", owner_references=(owner,)
                )
            )
