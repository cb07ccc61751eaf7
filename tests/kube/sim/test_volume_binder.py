"""Tests for delayed binding: first the node is chosen, then the volume is bound, and then the
Pod.
"""

import json
from typing import Any

import pytest

from k8sedu import kube
from k8sedu.trace import Trace

LATE = {
    "apiVersion": "storage.k8s.io/v1",
    "kind": "StorageClass",
    "volumeBindingMode": "WaitForFirstConsumer",
}
SPEC = {"accessModes": ["ReadWriteOnce"], "storageClassName": "late"}
ON_NODE_3 = {
    "matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": ["node-3"]}]
}
DISK = {
    "apiVersion": "v1",
    "kind": "PersistentVolume",
    "metadata": {"name": "disk"},
    "spec": {
        **SPEC,
        "capacity": {"storage": "2Gi"},
        "local": {"path": "/mnt"},
        "nodeAffinity": {"required": {"nodeSelectorTerms": [ON_NODE_3]}},
    },
}


def run(
    provisioner: str, *more: dict[str, Any], commands: tuple[str, ...] = (), duration_s: int = 20
) -> Trace:
    """Return a run with a Pod whose PVC waits for its first consumer."""
    volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
    claim = {**SPEC, "resources": {"requests": {"storage": "1Gi"}}}
    objects = [
        {**LATE, "metadata": {"name": "late"}, "provisioner": provisioner},
        *more,
        {
            "apiVersion": "v1",
            "kind": "PersistentVolumeClaim",
            "metadata": {"name": "data"},
            "spec": claim,
        },
        {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {"name": "db"},
            "spec": {"containers": [{"name": "db", "image": "mysql:8"}], "volumes": volumes},
        },
    ]
    return kube.simulate(
        "\n---\n".join(map(json.dumps, objects)), commands=commands, duration_s=duration_s
    )


@pytest.mark.parametrize(
    ("provisioner", "more"), [("kubernetes.io/no-provisioner", [DISK]), ("ebs.csi.aws.com", [])]
)
def test_the_volume_comes_before_the_node(provisioner: str, more: list[dict[str, Any]]) -> None:
    """A local volume determines the node; a provisioned disk is created where the Pod will run. In
    both cases, the PVC is bound before the Pod.
    """
    trace = run(provisioner, *more)
    (placed,) = trace.where("bind")
    told = [
        step
        for step in trace.where("status")
        if step.detail.object == "PersistentVolumeClaim/default/data"
    ]
    assert told[-1].index < placed.index
    last = trace[-1].frame
    assert last is not None
    assert last.pods["default/db"].phase == "Running"
    assert last.pods["default/db"].node == "node-3" or not more


def test_a_volume_that_nobody_makes() -> None:
    """The Pod has no node in the meantime; after ten minutes, the scheduler reports a timeout and
    tries again.
    """
    answers = run(
        "example.com/nobody",
        commands=("at 300s get pod db -o wide", "at 620s describe pod db"),
        duration_s=621,
    ).where("answer")
    assert answers[-2].detail.lines[1].split()[2] == "Pending"
    assert "binding volumes: context deadline exceeded" in answers[-1].detail.lines[-1]
