"""Why no existing volume matches a claim: too small, a different storage class, or already bound.

If no existing volume matches, the controller tries to provision a new one from the storage class.
Its event shows only this last step: `storageclass.storage.k8s.io "manual" not found`. If you have
created a volume by hand, you need to know why it does not match.
"""

from collections.abc import Iterator, Sequence

from k8sedu.kube.api import selectors
from k8sedu.kube.api.matching.volume_claims import class_name, is_reserved_for, same_mode, size_of
from k8sedu.kube.api.objects import PersistentVolume, PersistentVolumeClaim
from k8sedu.language import Words

MAX_COMPARED_VOLUMES = 200
"""A cluster with more volumes has a provisioner, so a hint about a volume created by hand would not
help.
"""


def remark_on_volumes(
    claim: PersistentVolumeClaim, volumes: Sequence[PersistentVolume]
) -> Words | None:
    """Return why the closest volume does not match a claim; None if no volume is close.

    >>> asked = {
    ...     "accessModes": ["ReadWriteOnce"],
    ...     "storageClassName": "manual",
    ...     "resources": {"requests": {"storage": "20Gi"}},
    ... }
    >>> claim = PersistentVolumeClaim.of({"metadata": {"name": "data"}, "spec": asked})
    >>> there = {
    ...     "accessModes": ["ReadWriteOnce"],
    ...     "storageClassName": "manual",
    ...     "capacity": {"storage": "10Gi"},
    ... }
    >>> remark_on_volumes(
    ...     claim, [PersistentVolume.of({"metadata": {"name": "v"}, "spec": there})]
    ... ).en
    'volume v does not match: it has 10Gi, but the claim requests 20Gi'
    """
    if len(volumes) > MAX_COMPARED_VOLUMES:
        return None
    candidates = [(volume, list(_describe_mismatches(claim, volume))) for volume in volumes]
    volume, mismatches = min(
        candidates, key=lambda candidate: len(candidate[1]), default=(None, [])
    )
    # A volume is close only if it differs in exactly one respect.
    if volume is None or len(mismatches) != 1:
        return None
    return Words(
        f"volume {volume.name} does not match: {mismatches[0].en}",
        f"卷 {volume.name} 不匹配：{mismatches[0].zh}",
    )


def _describe_mismatches(claim: PersistentVolumeClaim, volume: PersistentVolume) -> Iterator[Words]:
    volume_spec = volume.spec
    claim_spec = claim.spec
    claim_ref = volume.spec.claim_ref
    if claim_ref is not None and not is_reserved_for(claim, volume):
        owner = f"{claim_ref.namespace or 'default'}/{claim_ref.name}"
        yield Words(f"its claimRef names the claim {owner}", f"其 claimRef 指向申领 {owner}")
    if volume_spec.storage_class_name != class_name(claim):
        yield Words(
            f'its storage class is "{volume_spec.storage_class_name}", but the claim\'s is'
            f' "{class_name(claim)}"',
            f"其存储类为“{volume_spec.storage_class_name}”，申领的为“{class_name(claim)}”",
        )
    if size_of(volume_spec.capacity) < size_of(claim_spec.resources.requests):
        capacity = volume_spec.capacity.get("storage", 0)
        request = claim_spec.resources.requests["storage"]
        yield Words(
            f"it has {capacity}, but the claim requests {request}",
            f"其容量为 {capacity}，申领请求 {request}",
        )
    if missing := ", ".join(
        mode for mode in claim_spec.access_modes if mode not in volume_spec.access_modes
    ):
        yield Words(f"it does not support {missing}", f"它不支持 {missing}")
    selector = claim_spec.selector
    if selector is not None and not selectors.of(selector).matches(volume.labels):
        yield Words("its labels do not match the claim's selector", "其标签与申领的选择算符不匹配")
    if not same_mode(claim, volume):
        yield Words("its volumeMode is different", "其 volumeMode 不同")
