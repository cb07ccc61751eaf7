"""Tests for volumes in a running cluster: what happens to a disk when its PVC is deleted, and to a
PVC when its disk is.
"""

from typing import Any

import pytest
from recorded.cluster import Cluster

from k8sedu.kube.api.errors import ForbiddenError, InvalidError
from k8sedu.kube.api.objects import Event, PersistentVolume, PersistentVolumeClaim, Pod
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.controllers.storage.persistent_volumes import PersistentVolumeController
from k8sedu.kube.controllers.storage.storage_protection import (
    ClaimProtectionController,
    VolumeProtectionController,
)
from k8sedu.kube.controllers.storage.volume_expansion import VolumeExpansionController

DISK = {
    "accessModes": ["ReadWriteOnce"],
    "resources": {"requests": {"storage": "1Gi"}},
    "storageClassName": "fast",
}


@pytest.fixture
def cluster() -> Cluster:
    """Return a cluster whose provisioner creates disks, and keeps or deletes them according to
    their class.
    """
    cluster = Cluster()
    server = cluster.server
    cluster.controllers = [
        PersistentVolumeController(server),
        ClaimProtectionController(server),
        VolumeProtectionController(server),
    ]
    for name, policy, grows in (("fast", "Delete", True), ("safe", "Retain", False)):
        made = {
            "provisioner": "ebs.csi.aws.com",
            "reclaimPolicy": policy,
            "allowVolumeExpansion": grows,
            "metadata": {"name": name},
        }
        server.create({"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", **made}, now_ms=0)
    return cluster


def claim(cluster: Cluster, name: str = "data", **spec: Any) -> PersistentVolumeClaim:
    """Create a PVC, and wait for its disk."""
    document = {
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "metadata": {"name": name},
        "spec": DISK | spec,
    }
    cluster.server.create(document, now_ms=cluster.now_ms)
    cluster.settle(1)
    return cluster.server.get(PersistentVolumeClaim, name)


def phases(cluster: Cluster) -> list[str]:
    """Return the phases of the volumes."""
    return [volume.status.phase for volume in cluster.server.list(PersistentVolume).items]


@pytest.mark.parametrize(("storage", "left"), [("fast", []), ("safe", ["Released"])])
def test_the_class_says_what_becomes_of_the_disk(
    cluster: Cluster, storage: str, left: list[str]
) -> None:
    """`Delete` deletes the volume with its PVC; `Retain` keeps it, but it is not bound to a
    different PVC.
    """
    claim(cluster, storageClassName=storage)
    assert phases(cluster) == ["Bound"]
    cluster.server.delete(PersistentVolumeClaim, "data", now_ms=cluster.now_ms)
    cluster.settle(1)
    assert phases(cluster) == left
    claim(cluster, storageClassName=storage)
    assert phases(cluster).count("Bound") == 1
    assert len(phases(cluster)) == len(left) + 1


def test_a_claim_in_use_stays(cluster: Cluster) -> None:
    """A PVC is only marked for deletion while a Pod on a node uses it, and is deleted with the last
    such Pod.
    """
    claim(cluster)
    volumes = [{"name": "v", "persistentVolumeClaim": {"claimName": "data"}}]
    spec = {"nodeName": "n1", "containers": [{"name": "c", "image": "db"}], "volumes": volumes}
    cluster.server.create(
        {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "db"}, "spec": spec}, now_ms=0
    )
    cluster.server.delete(PersistentVolumeClaim, "data", now_ms=cluster.now_ms)
    cluster.settle(1)
    assert cluster.server.get(PersistentVolumeClaim, "data").metadata.deletion_timestamp
    assert phases(cluster) == ["Bound"]
    cluster.server.delete(Pod, "db", grace_period_s=0, now_ms=cluster.now_ms)
    cluster.settle(1)
    assert cluster.server.list(PersistentVolumeClaim).items == ()
    assert phases(cluster) == []


def test_a_claim_without_its_volume_is_lost(cluster: Cluster) -> None:
    """If a bound volume is deleted, the status of its PVC becomes Lost, and the PVC is not bound to
    a different volume.
    """
    found = claim(cluster)
    cluster.server.delete(
        PersistentVolume, found.spec.volume_name, namespace="", now_ms=cluster.now_ms
    )
    cluster.settle(1)
    assert phases(cluster) == ["Bound"]
    cluster.server.patch(
        PersistentVolume,
        found.spec.volume_name,
        {"metadata": {"finalizers": None}},
        namespace="",
        type="merge",
    )
    cluster.settle(1)
    assert cluster.server.get(PersistentVolumeClaim, "data").status.phase == "Lost"
    assert phases(cluster) == []


def test_only_upwards_and_only_with_the_class(cluster: Cluster) -> None:
    """A PVC may request more storage if its class allows expansion, but never less, and its other
    fields cannot change.
    """
    claim(cluster)
    claim(cluster, "fixed", storageClassName="safe")

    def ask(name: str, size: str) -> None:
        patch = {"spec": {"resources": {"requests": {"storage": size}}}}
        cluster.server.patch(PersistentVolumeClaim, name, patch)

    ask("data", "2Gi")
    with pytest.raises(ForbiddenError, match="must support resize"):
        ask("fixed", "2Gi")
    with pytest.raises(InvalidError, match="can not be less than"):
        ask("data", "500Mi")
    with pytest.raises(InvalidError, match="immutable after creation"):
        cluster.server.patch(
            PersistentVolumeClaim, "data", {"spec": {"accessModes": ["ReadWriteMany"]}}
        )


def test_a_file_system_grows_when_a_pod_uses_it(cluster: Cluster) -> None:
    """The disk grows at once. Its file system grows when a Pod uses it; until then, a condition
    says so. Both components create events.
    """
    cluster.controllers.append(
        VolumeExpansionController(
            cluster.server, events=EventRecorder(cluster.server, "external-resizer")
        )
    )
    claim(cluster)
    cluster.server.patch(
        PersistentVolumeClaim, "data", {"spec": {"resources": {"requests": {"storage": "2Gi"}}}}
    )
    cluster.settle(1)
    (volume,) = cluster.server.list(PersistentVolume).items
    found = cluster.server.get(PersistentVolumeClaim, "data").status
    assert (str(volume.spec.capacity["storage"]), str(found.capacity["storage"])) == ("2Gi", "1Gi")
    assert [each.type for each in found.conditions] == ["FileSystemResizePending"]
    volumes = [{"name": "v", "persistentVolumeClaim": {"claimName": "data"}}]
    spec = {"nodeName": "n1", "containers": [{"name": "c", "image": "db"}], "volumes": volumes}
    pod = cluster.server.create(
        {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "db"}, "spec": spec}, now_ms=0
    )
    cluster.kubelet(pod, phase="Running", ready=True)
    cluster.settle(1)
    found = cluster.server.get(PersistentVolumeClaim, "data").status
    assert (str(found.capacity["storage"]), found.conditions) == ("2Gi", ())
    assert {
        (event.source["component"], event.reason) for event in cluster.server.list(Event).items
    } == {
        ("volume_expand", "ExternalExpanding"),
        ("external-resizer", "Resizing"),
        ("external-resizer", "FileSystemResizeRequired"),
        ("kubelet", "FileSystemResizeSuccessful"),
    }


def static_volume(cluster: Cluster, storage: str, **source: Any) -> None:
    """Create the volume `mine` by hand."""
    spec = {
        "accessModes": ["ReadWriteOnce"],
        "capacity": {"storage": "1Gi"},
        "storageClassName": storage,
        **(source or {"hostPath": {"path": "/srv"}}),
    }
    cluster.server.create(
        {
            "apiVersion": "v1",
            "kind": "PersistentVolume",
            "metadata": {"name": "mine"},
            "spec": spec,
        },
        now_ms=cluster.now_ms,
    )


def edit_volume(cluster: Cluster, **spec: Any) -> str:
    """Change the volume `mine`, and return the phase of the claim `data`."""
    cluster.server.patch(PersistentVolume, "mine", {"spec": spec}, namespace="", type="merge")
    cluster.settle(1)
    return cluster.server.get(PersistentVolumeClaim, "data").status.phase


@pytest.mark.parametrize("named", [{}, {"volumeName": "mine"}])
def test_a_waiting_claim_gets_a_volume_that_is_freed(
    cluster: Cluster, named: dict[str, str]
) -> None:
    """Removing the `claimRef` of a retained volume binds a claim that already exists."""
    static_volume(cluster, "manual")
    claim(cluster, "old", storageClassName="manual")
    cluster.server.delete(PersistentVolumeClaim, "old", now_ms=cluster.now_ms)
    assert claim(cluster, storageClassName="manual", **named).status.phase == "Pending"
    assert edit_volume(cluster, claimRef=None) == "Bound"


def test_a_waiting_claim_gets_a_volume_that_is_corrected(cluster: Cluster) -> None:
    """A claim binds as soon as the class of a free volume matches."""
    static_volume(cluster, "manuel")
    assert claim(cluster, storageClassName="manual").status.phase == "Pending"
    assert edit_volume(cluster, storageClassName="manual") == "Bound"


@pytest.mark.parametrize(
    "source", [{"hostPath": {"path": "/srv"}}, {"nfs": {"server": "files", "path": "/srv"}}]
)
def test_a_volume_without_a_driver_does_not_grow(cluster: Cluster, source: dict[str, Any]) -> None:
    """The request is accepted, and the claim waits for a resizer that does not exist."""
    events = EventRecorder(cluster.server, "external-resizer")
    cluster.controllers.append(VolumeExpansionController(cluster.server, events=events))
    static_volume(cluster, "fast", **source)
    claim(cluster)
    cluster.server.patch(
        PersistentVolumeClaim, "data", {"spec": {"resources": {"requests": {"storage": "2Gi"}}}}
    )
    cluster.settle(1)
    (volume,) = cluster.server.list(PersistentVolume).items
    assert str(volume.spec.capacity["storage"]) == "1Gi"
    assert not cluster.server.get(PersistentVolumeClaim, "data").status.conditions
    assert [event.reason for event in cluster.server.list(Event).items] == ["ExternalExpanding"]


def test_a_waiting_claim_gets_a_class_that_becomes_the_default(cluster: Cluster) -> None:
    """A claim without a class need not be created again."""
    assert claim(cluster, storageClassName=None).status.phase == "Pending"
    patch = {"metadata": {"annotations": {"storageclass.kubernetes.io/is-default-class": "true"}}}
    cluster.server.patch("storageclass", "fast", patch, namespace="")
    cluster.settle(1)
    assert cluster.server.get(PersistentVolumeClaim, "data").status.phase == "Bound"
