"""Validation of PersistentVolumeClaims, PersistentVolumes and StorageClasses.

Source: kubernetes 1.35, pkg/apis/core/validation/validation.go (ValidatePersistentVolumeClaimSpec,
ValidatePersistentVolumeSpec), pkg/apis/storage/validation.
Left out: rules for rare volume types, and data sources of claims.
"""

from typing import cast

from k8sedu.kube.api import names
from k8sedu.kube.api.errors import IMMUTABLE, forbidden, invalid, required, unsupported
from k8sedu.kube.api.objects import ApiObject, PersistentVolume, PersistentVolumeClaim, StorageClass
from k8sedu.kube.api.objects.storage import PersistentVolumeClaimSpec, PersistentVolumeSpec
from k8sedu.kube.api.schema.go_json import diff_specs
from k8sedu.kube.validation.affinity_rules import node_terms_problems, selector_problems
from k8sedu.kube.validation.pod_rules import Problems
from k8sedu.kube.validation.volume_rules import source_problems

NON_SOURCE_FIELDS = frozenset(
    (
        "accessModes",
        "capacity",
        "claimRef",
        "mountOptions",
        "nodeAffinity",
        "persistentVolumeReclaimPolicy",
        "storageClassName",
        "volumeAttributesClassName",
        "volumeMode",
    )
)
"""The fields of a volume's spec that are not a volume source."""


CLAIM_UPDATE = (
    "spec is immutable after creation except resources.requests and volumeAttributesClassName for"
    " bound claims"
)


def claim_problems(found: ApiObject) -> Problems:
    """Yield the errors in a claim.

    >>> [problem.sentence for problem in claim_problems(PersistentVolumeClaim())]
    ['spec.accessModes: Required value: at least 1 access mode is required',
    'spec.resources[storage]: Required value']
    """
    yield from claim_spec_problems(cast(PersistentVolumeClaim, found).spec, "spec")


def claim_spec_problems(spec: PersistentVolumeClaimSpec, field: str) -> Problems:
    """Yield the errors in the spec of a claim or of a StatefulSet's claim template."""
    if not spec.access_modes:
        yield required(f"{field}.accessModes", "at least 1 access mode is required")
    yield from selector_problems(spec.selector, f"{field}.selector")
    if "ReadWriteOncePod" in spec.access_modes and len(set(spec.access_modes)) > 1:
        yield forbidden(
            f"{field}.accessModes", "may not use ReadWriteOncePod with other access modes"
        )
    size = spec.resources.requests.get("storage")
    if size is None:
        yield required(f"{field}.resources[storage]")
    elif size.nano <= 0:
        yield invalid(f"{field}.resources[storage]", str(size), "must be greater than zero")
    if spec.storage_class_name and (problem := names.subdomain_problem(spec.storage_class_name)):
        yield invalid(f"{field}.storageClassName", spec.storage_class_name, problem)


def claim_update_problems(found: ApiObject, old: ApiObject) -> Problems:
    """Yield the forbidden changes to a claim. A bound claim may grow, and the volume and the
    storage class may each be set once.
    """
    new = cast(PersistentVolumeClaim, found)
    before = cast(PersistentVolumeClaim, old)
    mutable = ["resources"] if before.status.phase == "Bound" else []
    if not before.spec.volume_name:
        mutable.append("volume_name")
    if before.spec.storage_class_name is None:
        mutable.append("storage_class_name")
    if new.spec.without(*mutable) != before.spec.without(*mutable):
        changes = diff_specs(
            before.spec.document(), new.spec.document(), "v1.PersistentVolumeClaimSpec"
        )
        yield forbidden("spec", f"{CLAIM_UPDATE}\n{changes}\n")
    new_request = new.spec.resources.requests.get("storage")
    capacity = before.status.capacity.get("storage")
    old_request = before.spec.resources.requests.get("storage")
    # An expansion that has not happened yet may be taken back, but a volume cannot shrink.
    if (
        new_request is not None
        and capacity is not None
        and old_request is not None
        and new_request.nano < min(capacity.nano, old_request.nano)
    ):
        yield forbidden(
            "spec.resources.requests.storage", "field can not be less than status.capacity"
        )


def volume_problems(found: ApiObject) -> Problems:
    """Yield the errors in a volume."""
    spec = cast(PersistentVolume, found).spec
    if not spec.access_modes:
        yield required("spec.accessModes")
    if "ReadWriteOncePod" in spec.access_modes and len(set(spec.access_modes)) > 1:
        yield forbidden("spec.accessModes", "may not use ReadWriteOncePod with other access modes")
    if not spec.capacity:
        yield required("spec.capacity")
    if list(spec.capacity) != ["storage"]:
        capacity = (
            {name: str(amount) for name, amount in spec.capacity.items()}
            if spec.gives("capacity")
            else None
        )
        yield unsupported("spec.capacity", capacity, ("storage",))
    elif (size := spec.capacity["storage"]).nano <= 0:
        yield invalid("spec.capacity[storage]", str(size), "must be greater than zero")
    yield from _validate_source_and_affinity(spec)
    if spec.storage_class_name and (problem := names.subdomain_problem(spec.storage_class_name)):
        yield invalid("spec.storageClassName", spec.storage_class_name, problem)


def _validate_source_and_affinity(spec: PersistentVolumeSpec) -> Problems:
    """Check the source of a volume, and the nodes that can reach it."""
    field = "spec.nodeAffinity.required"
    if spec.node_affinity is None:
        if "local" in spec.extra:
            yield required("spec.nodeAffinity", "Local volume requires node affinity")
    elif spec.node_affinity.required is None:
        yield required(field, "must specify required node constraints")
    else:
        yield from node_terms_problems(spec.node_affinity.required.node_selector_terms, field)
    sources = {
        name: value for name, value in spec.document().items() if name not in NON_SOURCE_FIELDS
    }
    if not sources:
        yield required("spec", "must specify a volume type")
    yield from source_problems(sources, "spec")
    if spec.csi is not None and not spec.csi.get("volumeHandle"):
        yield required("spec.csi.volumeHandle")


def volume_update_problems(found: ApiObject, old: ApiObject) -> Problems:
    """Yield the forbidden changes to a volume: its source, mode and nodes are fixed."""
    new, before = (cast(PersistentVolume, volume).spec.document() for volume in (found, old))
    names = {name for name in (*new, *before) if name not in NON_SOURCE_FIELDS}
    if any(new.get(name) != before.get(name) for name in names):
        changes = diff_specs(before, new, "v1.PersistentVolumeSource")
        field = "spec.persistentvolumesource"
        yield forbidden(field, f"{field} is immutable after creation\n{changes}\n")
    for name in ("volumeMode", "nodeAffinity"):
        if name in before and new.get(name) != before[name]:
            yield invalid(name, new.get(name), IMMUTABLE)


def class_problems(found: ApiObject) -> Problems:
    """Yield the errors in a storage class."""
    storage = cast(StorageClass, found)
    if not storage.provisioner:
        yield required("provisioner")
    elif problem := names.qualified_name_problem(storage.provisioner.lower()):
        yield invalid("provisioner", storage.provisioner, problem)
    if storage.reclaim_policy == "Recycle":
        yield unsupported("reclaimPolicy", "Recycle", ("Delete", "Retain"))


def class_update_problems(found: ApiObject, old: ApiObject) -> Problems:
    """Yield the forbidden changes to a storage class, because existing volumes were created with
    its settings.
    """
    for name, json_name in (
        ("parameters", "parameters"),
        ("provisioner", "provisioner"),
        ("reclaim_policy", "reclaimPolicy"),
    ):
        if getattr(found, name) != getattr(old, name):
            yield forbidden(json_name, f"updates to {json_name} are forbidden.")
    new = cast(StorageClass, found).volume_binding_mode
    before = cast(StorageClass, old).volume_binding_mode
    if new != before:
        yield invalid("volumeBindingMode", new, "field is immutable")
