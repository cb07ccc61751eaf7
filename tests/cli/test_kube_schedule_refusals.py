"""Tests for `k8sedu kube schedule` with Pods that are rejected before scheduling."""

import json
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from k8sedu.cli import main
from k8sedu.kube.api import manifest
from k8sedu.kube.scheduler.builders import node, pod

QUOTA = (
    "apiVersion: v1\nkind: ResourceQuota\nmetadata: {name: few}\nspec: {hard: {pods: '1'}}\n---\n"
)
SET = """
apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: web}
spec:
  replicas: 3
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: c, image: nginx}]}
"""
EVENT = (
    'Error creating: pods "web-1" is forbidden: exceeded quota: few, requested: pods=1, used:'
    " pods=1, limited: pods=1"
)


@pytest.fixture(autouse=True)
def files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Return a folder with a cluster and a workload that does not get all its Pods."""
    monkeypatch.chdir(tmp_path)
    Path("cluster.yaml").write_text(manifest.to_yaml(node("n1")))
    Path("web.yaml").write_text(QUOTA + SET)


def call(*arguments: str) -> Result:
    """Run the command line in this process."""
    return CliRunner().invoke(main, ["kube", "schedule", *arguments])


def test_what_was_not_created_is_told_and_is_1() -> None:
    """The event of the controller comes before the existing Pods, and missing ones count as not
    placed.
    """
    result = call("web.yaml", "--nodes", "cluster.yaml")
    assert (
        result.stdout
        == f"default/web  FailedCreate  {EVENT} (missing Pods: 2)\ndefault/web-0  n1  the"
        " only node where it fits\n"
    )
    assert (result.exit_code, result.stderr) == (1, "1 of 3 pods placed.\n")
    told = json.loads(call("web.yaml", "--nodes", "cluster.yaml", "--json", "-").stdout)
    assert told["refused"] == [
        {
            "kind": "ReplicaSet",
            "object": "default/web",
            "reason": "FailedCreate",
            "message": EVENT,
            "pods": 2,
        }
    ]


def test_a_remark_stands_below_its_pod() -> None:
    """The note is in the chosen language."""
    volumes = [{"name": "d", "persistentVolumeClaim": {"claimName": "data"}}]
    Path("db.yaml").write_text(manifest.to_yaml(pod("db", volumes=volumes)))
    first, second = call(
        "db.yaml", "--nodes", "cluster.yaml", "--language", "zh"
    ).stdout.splitlines()
    assert 'persistentvolumeclaim "data" not found' in first
    assert (
        second
        == "    导出文件中没有任何持久卷申领（PVC）；用 kubectl get nodes,pods,pvc,pv,storageclass"
        " -A -o yaml 可导出集群中的"
    )
