"""Tests for volumes that do not match a PVC: the message names the best one and the requirement
that it does not meet.
"""

from typing import Any

import pytest

from k8sedu.kube.api.objects import PersistentVolume, PersistentVolumeClaim
from k8sedu.kube.scheduler.dry_run.unfit_volumes import remark_on_volumes

LACKS: list[tuple[dict[str, Any], str]] = [
    ({"capacity": {"storage": "1Gi"}}, "it has 1Gi, but the claim requests 5Gi"),
    ({"accessModes": ["ReadOnlyMany"]}, "it does not support ReadWriteOnce"),
    ({"storageClassName": "slow"}, 'its storage class is "slow", but the claim\'s is "manual"'),
    ({"claimRef": {"namespace": "shop", "name": "old"}}, "its claimRef names the claim shop/old"),
    ({"volumeMode": "Block"}, "its volumeMode is different"),
]


def volume(name: str, **more: Any) -> PersistentVolume:
    spec = {
        "capacity": {"storage": "10Gi"},
        "accessModes": ["ReadWriteOnce"],
        "storageClassName": "manual",
        **more,
    }
    return PersistentVolume.of({"metadata": {"name": name}, "spec": spec})


@pytest.mark.parametrize(("more", "lack"), LACKS)
def test_the_nearest_volume_is_named(more: dict[str, Any], lack: str) -> None:
    """A volume that fails two requirements is not mentioned."""
    asked = {
        "accessModes": ["ReadWriteOnce"],
        "storageClassName": "manual",
        "resources": {"requests": {"storage": "5Gi"}},
    }
    claim = PersistentVolumeClaim.of({"metadata": {"name": "data"}, "spec": asked})
    other = volume("other", storageClassName="fast", accessModes=["ReadOnlyMany"])
    found = remark_on_volumes(claim, [other, volume("near", **more)])
    assert found is not None
    assert found.en == f"volume near does not match: {lack}"
    assert remark_on_volumes(claim, [other]) is None
