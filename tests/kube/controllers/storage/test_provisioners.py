"""Tests for provisioners: which of them count as running, and from which nodes their volumes are
accessible.
"""

from typing import Any

import pytest

from k8sedu.kube.api.matching.volume_claims import SELECTED_NODE
from k8sedu.kube.api.objects import CSINode, PersistentVolume, PersistentVolumeClaim, StorageClass
from k8sedu.kube.apiserver.lookup import Objects
from k8sedu.kube.controllers.storage.provisioners import (
    HOST,
    PROVISIONED_BY,
    REACH,
    ZONE,
    provision_volume,
    reach_of,
    spread,
)
from k8sedu.kube.scheduler.builders import node
from k8sedu.kube.validation.validation import problems_of

OWN = "disks.example.com"
DRIVER = CSINode.of(
    {
        "metadata": {"name": "n1"},
        "spec": {"drivers": [{"name": OWN, "nodeID": "n1", "topologyKeys": [ZONE]}]},
    }
)
MADE = PersistentVolume.of({"metadata": {"name": "v", "annotations": {PROVISIONED_BY: OWN}}})


@pytest.mark.parametrize(
    ("provisioner", "there", "reach"),
    [
        ("rancher.io/local-path", [], HOST),
        ("ebs.csi.aws.com", [], ZONE),
        ("rook-ceph.rbd.csi.ceph.com", [], ""),
        (OWN, [], None),
        (OWN, [DRIVER], ZONE),
        (OWN, [MADE], ""),
    ],
)
def test_who_is_taken_to_run(provisioner: str, there: list[Any], reach: str | None) -> None:
    """Well-known provisioners count as running; any other must have a driver on a node, or a volume
    that it created.
    """
    assert reach_of(provisioner, Objects(there)) == reach


def test_a_volume_is_where_its_pod_is() -> None:
    """A volume is in the zone of the chosen node; without one, the zone is derived from the name of
    the PVC.
    """
    nodes = [node("n1", zone="a"), node("n2", zone="b"), node("n3", zone="b")]
    storage = StorageClass.of({"metadata": {"name": "ebs"}, "provisioner": "ebs.csi.aws.com"})
    places = []
    for chosen in ("n3", ""):
        metadata = {
            "name": "data-db-0",
            "namespace": "default",
            "annotations": {SELECTED_NODE: chosen} if chosen else {},
        }
        made = provision_volume(
            PersistentVolumeClaim.of({"metadata": metadata}), storage, ZONE, nodes
        )
        assert isinstance(made, PersistentVolume)
        places.append(
            made.document()["spec"]["nodeAffinity"]["required"]["nodeSelectorTerms"][0][
                "matchExpressions"
            ][0]["values"]
        )
    assert places == [["b"], [spread("data-db-0", ["a", "b"])]]


@pytest.mark.parametrize("provisioner", REACH)
def test_the_server_takes_every_volume(provisioner: str) -> None:
    """The API server accepts every volume that a provisioner creates; otherwise its PVCs would stay
    pending.
    """
    claim = PersistentVolumeClaim.of(
        {
            "metadata": {
                "name": "data",
                "namespace": "default",
                "uid": "u",
                "annotations": {SELECTED_NODE: "n1"},
            },
            "spec": {
                "accessModes": ["ReadWriteOnce"],
                "storageClassName": "a",
                "resources": {"requests": {"storage": "1Gi"}},
            },
        }
    )
    storage = StorageClass.of({"metadata": {"name": "a"}, "provisioner": provisioner})
    made = provision_volume(claim, storage, REACH[provisioner], [node("n1", zone="a")])
    assert isinstance(made, PersistentVolume)
    assert problems_of(made) == []


def test_the_disks_of_a_set_go_round() -> None:
    """The disks of consecutive Pods are in different zones, and all disks of one Pod in the same
    zone.
    """
    zones = ["a", "b", "c"]
    assert {spread(f"data-db-{number}", zones) for number in range(3)} == set(zones)
    assert spread("log-db-2", zones) == spread("data-db-2", zones)
