"""Tests for the validation of PVCs, volumes and StorageClasses."""

from typing import Any

import pytest

from k8sedu.kube.api.kinds import resource
from k8sedu.kube.validation.validation import problems_of

CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
VOLUME = {
    "accessModes": ["ReadWriteOnce"],
    "capacity": {"storage": "1Gi"},
    "hostPath": {"path": "/data"},
}
CASES: dict[str, tuple[str, dict[str, Any], list[str]]] = {
    "a claim": ("pvc", {"spec": CLAIM}, []),
    "no modes": (
        "pvc",
        {"spec": CLAIM | {"accessModes": []}},
        ["spec.accessModes: Required value: at least 1 access mode is required"],
    ),
    "no size": (
        "pvc",
        {"spec": CLAIM | {"resources": {}}},
        ["spec.resources[storage]: Required value"],
    ),
    "nothing": (
        "pvc",
        {"spec": CLAIM | {"resources": {"requests": {"storage": "0"}}}},
        ['spec.resources[storage]: Invalid value: "0": must be greater than zero'],
    ),
    "one pod and others": (
        "pvc",
        {"spec": CLAIM | {"accessModes": ["ReadWriteOncePod", "ReadWriteMany"]}},
        ["spec.accessModes: Forbidden: may not use ReadWriteOncePod with other access modes"],
    ),
    "a volume": ("pv", {"spec": VOLUME}, []),
    "a volume of nothing": (
        "pv",
        {"spec": {}},
        [
            "spec.accessModes: Required value",
            "spec.capacity: Required value",
            'spec.capacity: Unsupported value: null: supported values: "storage"',
            "spec: Required value: must specify a volume type",
        ],
    ),
    "a disk of no node": (
        "pv",
        {"spec": VOLUME | {"hostPath": None, "local": {"path": "/mnt"}}},
        ["spec.nodeAffinity: Required value: Local volume requires node affinity"],
    ),
    "a class": ("sc", {"provisioner": "rancher.io/local-path"}, []),
    "a class of nobody": ("sc", {}, ["provisioner: Required value"]),
}


@pytest.mark.parametrize(("kind", "given", "expected"), CASES.values(), ids=CASES)
def test_storage_says_what_it_must(kind: str, given: dict[str, Any], expected: list[str]) -> None:
    """Size and access modes are required, and a local volume needs a node affinity."""
    found = resource(kind).of({"metadata": {"name": "x", "namespace": "default"}, **given})
    assert [problem.sentence for problem in problems_of(found)] == expected
