"""What admission adds to PersistentVolumeClaims and PersistentVolumes, and which claims may be
expanded.

**DefaultStorageClass**: a claim without a class gets the default class of the cluster. An empty
class is not the same as a missing one: a claim with `storageClassName: ""` requests an existing
volume without a class, and does not get the default class. If there are several defaults, the
newest one wins.

**StorageObjectInUseProtection**: each claim and each volume gets a finalizer. If you delete one
while a Pod uses it, it stays until the Pod is gone. Then `controllers.storage_protection` removes
the finalizer.

**PersistentVolumeClaimResize**: a claim may request more storage if its class allows expansion and
its volume was provisioned for it.

Source: kubernetes 1.35, plugin/pkg/admission/storage (storageclass/setdefault,
storageobjectinuseprotection, persistentvolume/resize), pkg/volume/util/storageclass.go
(GetDefaultClass).
"""

from k8sedu.kube.api.errors import ForbiddenError
from k8sedu.kube.api.matching.volume_claims import BETA_CLASS, class_name, size_of
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.storage import PersistentVolumeClaim, StorageClass
from k8sedu.kube.apiserver.lookup import Lookup

CLAIM_PROTECTION = "kubernetes.io/pvc-protection"
VOLUME_PROTECTION = "kubernetes.io/pv-protection"
NO_RESIZE = (
    "only dynamically provisioned pvc can be resized and the storageclass that provisions the pvc"
    " must support resize"
)

DEFAULT = (
    "storageclass.kubernetes.io/is-default-class",
    "storageclass.beta.kubernetes.io/is-default-class",
)


def set_default_storage_class(
    lookup: Lookup, claim: PersistentVolumeClaim
) -> PersistentVolumeClaim:
    """Return the claim with the default class if the claim does not name a class. If there is no
    default class, return the claim unchanged.
    """
    if claim.spec.storage_class_name is not None or BETA_CLASS in claim.metadata.annotations:
        return claim
    storage_class = find_default_storage_class(lookup)
    if storage_class is None:
        return claim
    return claim.evolve(spec=claim.spec.evolve(storage_class_name=storage_class.name))


def find_default_storage_class(lookup: Lookup) -> StorageClass | None:
    """Return the default StorageClass: the newest one, or the first by name if several are equally
    new.
    """
    classes = [
        storage_class
        for storage_class in lookup.all(StorageClass)
        if any(storage_class.metadata.annotations.get(name) == "true" for name in DEFAULT)
    ]
    if not classes:
        return None
    return max(classes, key=lambda storage_class: storage_class.metadata.creation_timestamp or "")


def add_protection_finalizer[StoredT: ApiObject](_: Lookup, api_object: StoredT) -> StoredT:
    """Return the object with the finalizer that protects it while it is in use.

    >>> from k8sedu.kube.apiserver.lookup import Objects
    >>> add_protection_finalizer(Objects(), PersistentVolumeClaim()).metadata.finalizers
    ('kubernetes.io/pvc-protection',)
    """
    finalizer = (
        CLAIM_PROTECTION if api_object.KIND == PersistentVolumeClaim.KIND else VOLUME_PROTECTION
    )
    finalizers = api_object.metadata.finalizers
    if finalizer in finalizers:
        return api_object
    return api_object.evolve(
        metadata=api_object.metadata.evolve(finalizers=(*finalizers, finalizer))
    )


def check_claim_expansion(
    lookup: Lookup, new: PersistentVolumeClaim, old: PersistentVolumeClaim
) -> None:
    """Check that the class of a claim allows it to request more storage.

    Raises:
        ForbiddenError: the claim is not bound, or its class does not allow expansion.
    """
    if size_of(new.spec.resources.requests) <= size_of(old.spec.resources.requests):
        return
    if old.status.phase != "Bound":
        raise ForbiddenError.of(
            PersistentVolumeClaim, new.name, "Only bound persistent volume claims can be expanded"
        )
    storage_class = lookup.get(StorageClass, "", class_name(old))
    if storage_class is None or not storage_class.allow_volume_expansion:
        raise ForbiddenError.of(PersistentVolumeClaim, new.name, NO_RESIZE)
