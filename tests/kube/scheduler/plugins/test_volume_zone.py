from typing import Any

import pytest

from k8sedu.kube.api.objects import Node, PersistentVolume, PersistentVolumeClaim, Pod
from k8sedu.kube.scheduler.framework.runtime import schedule
from k8sedu.kube.scheduler.state.cluster import Cluster

ZONE, BETA = "topology.kubernetes.io/zone", "failure-domain.beta.kubernetes.io/zone"
POD = Pod.of(
    {
        "metadata": {"name": "p"},
        "spec": {"volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": "data"}}]},
    }
)


def rejected(labels: dict[str, str]) -> list[str]:
    nodes = [
        Node.of(
            {"metadata": {"name": name, "labels": found}, "status": {"allocatable": {"pods": "9"}}}
        )
        for name, found in (("none", {}), ("y", {ZONE: "y"}), ("z", {ZONE: "z"}))
    ]
    claim: Any = PersistentVolumeClaim.of(
        {"metadata": {"name": "data"}, "spec": {"volumeName": "pv"}, "status": {"phase": "Bound"}}
    )
    cluster = Cluster(
        [*nodes, claim, PersistentVolume.of({"metadata": {"name": "pv", "labels": labels}})]
    )
    statuses = schedule(POD, cluster).diagnosis.statuses()
    assert {status.plugin for status in statuses.values()} <= {"VolumeZone"}
    assert all(
        status.reasons == ("node(s) had no available volume zone",) for status in statuses.values()
    )
    return sorted(statuses)


@pytest.mark.parametrize(
    ("labels", "out"),
    [
        ({}, []),
        ({ZONE: "z"}, ["y"]),
        ({BETA: "z"}, ["y"]),
        ({ZONE: "y__z"}, []),
        ({ZONE: "w"}, ["y", "z"]),
        ({"topology.kubernetes.io/region": "r"}, ["y", "z"]),
    ],
)
def test_a_volume_with_a_zone_wants_its_pod_there(labels: dict[str, str], out: list[str]) -> None:
    """A Pod must run in a zone of its volume; a node without a zone label is accepted, the old
    label counts as the new one, and a volume may have several zones.
    """
    assert rejected(labels) == out


def test_a_claim_without_a_volume_that_nobody_will_bind() -> None:
    """If a PVC has no volume and its class does not wait for a consumer, the Pod is rejected before
    any node is checked.
    """
    claim = PersistentVolumeClaim.of({"metadata": {"name": "data"}, "status": {"phase": "Bound"}})
    node = Node.of({"metadata": {"name": "a"}, "status": {"allocatable": {"pods": "9"}}})
    reasons = schedule(POD, Cluster([node, claim])).diagnosis.pre_filter.reasons
    assert reasons == ("pod has unbound immediate PersistentVolumeClaims",)
