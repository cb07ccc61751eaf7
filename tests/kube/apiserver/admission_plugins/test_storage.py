"""Tests for the default StorageClass of a PVC."""

from typing import Any

import pytest

from k8sedu.kube.api.objects import PersistentVolumeClaim, StorageClass
from k8sedu.kube.apiserver.admission_plugins.storage import set_default_storage_class
from k8sedu.kube.apiserver.lookup import Objects


def storage(name: str, *, since: str = "", default: bool = True) -> StorageClass:
    annotations = {"storageclass.kubernetes.io/is-default-class": str(default).lower()}
    metadata = {"name": name, "annotations": annotations} | (
        {"creationTimestamp": since} if since else {}
    )
    return StorageClass.of({"metadata": metadata, "provisioner": "x"})


OLD, NEW = (
    storage("old", since="2024-01-01T00:00:00Z"),
    storage("new", since="2025-01-01T00:00:00Z"),
)
CASES: dict[str, tuple[list[StorageClass], dict[str, Any], str | None]] = {
    "no class": ([OLD], {}, "old"),
    "its own": ([OLD], {"storageClassName": "fast"}, "fast"),
    "none, on purpose": ([OLD], {"storageClassName": ""}, ""),
    "no default": ([storage("slow", default=False)], {}, None),
    "the newest": ([OLD, NEW], {}, "new"),
    "the first by name": ([storage("b"), storage("a")], {}, "a"),
}


@pytest.mark.parametrize(("classes", "spec", "expected"), CASES.values(), ids=CASES)
def test_the_default_class(
    classes: list[StorageClass], spec: dict[str, Any], expected: str | None
) -> None:
    """Only a PVC without a class gets the default one, which is the newest if there are several."""
    claim = PersistentVolumeClaim.of({"metadata": {"name": "c"}, "spec": spec})
    found = set_default_storage_class(Objects(classes), claim)
    assert found.spec.storage_class_name == expected
    assert set_default_storage_class(Objects(classes), found) == found
