"""The retention policy for the disks of a StatefulSet: whether they are deleted when you delete the
StatefulSet or scale it down.

By default the claims and their data are kept until you delete them. With the policy `Delete`, the
StatefulSet controller does not delete claims itself. It makes the StatefulSet, or the Pod to be
deleted, the owner of the claim, and the garbage collector deletes the claim after its owner.

Source: kubernetes 1.35, pkg/controller/statefulset/stateful_set_utils.go (isClaimOwnerUpToDate,
updateClaimOwnerRefForSetAndPod); KEP-1847.
"""

from typing import Any

from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.objects.meta import ApiObject, OwnerReference
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.objects.storage import PersistentVolumeClaim
from k8sedu.kube.api.objects.workloads import StatefulSet
from k8sedu.kube.controllers.runtime.claiming import controller_reference
from k8sedu.kube.controllers.statefulsets.pods import ordinal_of, ordinals_of

CONFLICTING = (
    "PersistentVolumeClaim {} has a conflicting OwnerReference that acts as a managing controller,"
    " the retention policy is ignored for this claim"
)


def policy_of(stateful_set: StatefulSet) -> tuple[bool, bool]:
    """Return whether PersistentVolumeClaims are deleted with their StatefulSet, and whether they
    are deleted when the StatefulSet is scaled down.
    """
    policy: dict[str, Any] = plain(stateful_set.spec.persistent_volume_claim_retention_policy) or {}
    return policy.get("whenDeleted") == "Delete", policy.get("whenScaled") == "Delete"


def owner_of(stateful_set: StatefulSet, pod: Pod) -> ApiObject | None:
    """Return the object with which a Pod's PersistentVolumeClaims are deleted, or None if the
    claims are kept.
    """
    when_deleted, when_scaled = policy_of(stateful_set)
    if when_scaled and ordinal_of(pod) not in ordinals_of(stateful_set):
        return pod
    return stateful_set if when_deleted else None


def is_stale(claim: PersistentVolumeClaim, pod: Pod) -> bool:
    """Return whether a claim belongs to an earlier Pod with the same name. It will be deleted with
    that Pod, so the next Pod must wait.
    """
    pod_references = [
        owner for owner in claim.metadata.owner_references if _refers_by_name(owner, pod)
    ]
    return bool(pod_references) and pod_references[0].uid != pod.metadata.uid


def has_other_controller(claim: PersistentVolumeClaim, stateful_set: StatefulSet, pod: Pod) -> bool:
    """Return whether another controller manages the claim. If so, the retention policy does not
    apply to it.
    """
    if not any(policy_of(stateful_set)):
        # The policy keeps all claims, so it needs no owner that could conflict.
        return False
    for owner in claim.metadata.owner_references:
        set_or_pod = next(
            (item for item in (stateful_set, pod) if _refers_by_name(owner, item)), None
        )
        if set_or_pod is None and owner.controller:
            return True
        if set_or_pod is not None and owner.uid != set_or_pod.metadata.uid:
            # The owner is an earlier object with the same name.
            return True
    return False


def has_right_owner(claim: PersistentVolumeClaim, stateful_set: StatefulSet, pod: Pod) -> bool:
    """Return whether the claim has exactly the owners that the retention policy requires."""
    references = [
        owner
        for owner in claim.metadata.owner_references
        if _refers_by_name(owner, stateful_set) or _refers_by_name(owner, pod)
    ]
    uids = {stateful_set.metadata.uid, pod.metadata.uid}
    if any(owner.uid not in uids for owner in references):
        # it belongs to an earlier StatefulSet or Pod with that name, and is deleted with it
        return True
    if has_other_controller(claim, stateful_set, pod):
        # Neither the StatefulSet nor the Pod may own a claim that another controller manages.
        return not references
    required_owner = owner_of(stateful_set, pod)
    required_uids = [required_owner.metadata.uid] if required_owner else []
    actual_uids = [owner.uid for owner in references]
    return all(owner.controller for owner in references) and actual_uids == required_uids


def apply_retention_policy(
    claim: PersistentVolumeClaim, stateful_set: StatefulSet, pod: Pod
) -> PersistentVolumeClaim:
    """Return the claim with the owner that the retention policy requires."""
    owners = [
        owner
        for owner in claim.metadata.owner_references
        if not (_refers_by_name(owner, stateful_set) or _refers_by_name(owner, pod))
    ]
    required_owner = owner_of(stateful_set, pod)
    if required_owner is not None and not has_other_controller(claim, stateful_set, pod):
        owners.append(OwnerReference.of(controller_reference(required_owner)))
    return claim.evolve(metadata=claim.metadata.evolve(owner_references=tuple(owners)))


def _refers_by_name(owner: OwnerReference, api_object: ApiObject) -> bool:
    return (owner.kind, owner.name) == (api_object.KIND, api_object.name)
