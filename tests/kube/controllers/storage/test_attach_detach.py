"""Tests for attached disks: each is attached to one node at a time, and is not detached from a node
that may still write.
"""

from typing import Any

import pytest
from recorded.cluster import Cluster

from k8sedu.kube.api.objects import Event, Node, PersistentVolume, Pod, VolumeAttachment
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.controllers.storage.attach_detach import (
    UNMOUNT_MS,
    AttachDetachController,
    unique_name,
)
from k8sedu.kube.controllers.storage.attacher import ATTACH_MS, Attacher
from k8sedu.kube.controllers.storage.persistent_volumes import PersistentVolumeController


class Run:
    """A disk, and Pods that use it."""

    def __init__(self, mode: str = "ReadWriteOnce") -> None:
        self.cluster = Cluster()
        server = self.server = self.cluster.server
        events = EventRecorder(server, "attachdetach-controller")
        self.cluster.controllers = [
            PersistentVolumeController(server),
            AttachDetachController(server, events=events),
            Attacher(server),
        ]
        for name in ("n1", "n2"):
            status = {"conditions": [{"type": "Ready", "status": "True"}]}
            server.create(
                {"apiVersion": "v1", "kind": "Node", "metadata": {"name": name}, "status": status},
                now_ms=0,
            )
        made = {"metadata": {"name": "fast"}, "provisioner": "ebs.csi.aws.com"}
        server.create({"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", **made}, now_ms=0)
        spec = {
            "storageClassName": "fast",
            "accessModes": [mode],
            "resources": {"requests": {"storage": "1Gi"}},
        }
        server.create(
            {
                "apiVersion": "v1",
                "kind": "PersistentVolumeClaim",
                "metadata": {"name": "data"},
                "spec": spec,
            },
            now_ms=0,
        )
        self.pod("old", "n1")
        self.cluster.settle(ATTACH_MS // 1000 + 1)
        (volume,) = server.list(PersistentVolume).items
        self.say("n1", volumesInUse=[unique_name(volume)])

    def pod(self, name: str, node: str) -> None:
        """A pod that uses the disk."""
        volumes = [{"name": "v", "persistentVolumeClaim": {"claimName": "data"}}]
        spec = {"nodeName": node, "containers": [{"name": "c", "image": "db"}], "volumes": volumes}
        self.server.create(
            {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec},
            now_ms=self.cluster.now_ms,
        )

    def say(self, node: str, **status: Any) -> None:
        """Update the status of a node."""
        self.server.patch(Node, node, {"status": status}, namespace="", subresource="status")

    def move(self) -> None:
        """Delete the old Pod and create one on the other node that uses the same disk."""
        self.server.delete(Pod, "old", grace_period_s=0, now_ms=self.cluster.now_ms)
        self.pod("new", "n2")

    def places(self, wait_ms: int) -> list[str]:
        """Return the nodes to which the disk is attached after a while."""
        self.cluster.settle_until(self.cluster.now_ms + wait_ms)
        return [
            each.spec.node_name
            for each in self.server.list(VolumeAttachment).items
            if each.status.attached
        ]


def test_a_disk_moves_when_it_is_unmounted() -> None:
    """While the old node has the disk mounted, the new Pod waits, and one event gives the
    reason.
    """
    run = Run()
    run.move()
    assert run.places(10 * UNMOUNT_MS) == ["n1"]
    told = [event for event in run.server.list(Event).items if event.reason == "FailedAttachVolume"]
    assert [(event.involved_object.name, event.count) for event in told] == [("new", 1)]
    run.say("n1", volumesInUse=[])
    assert run.places(3 * ATTACH_MS) == ["n2"]


def test_a_dead_node_keeps_its_disk_for_six_minutes() -> None:
    """An unreachable node may still write, so the disk is detached only after six minutes."""
    run = Run()
    run.say("n1", conditions=[{"type": "Ready", "status": "Unknown"}])
    run.move()
    assert run.places(UNMOUNT_MS - 1) == ["n1"]
    assert run.places(3 * ATTACH_MS) == ["n2"]


def test_a_person_knows_that_the_machine_is_off() -> None:
    """With the taint `out-of-service`, the disk moves at once."""
    run = Run()
    run.say("n1", conditions=[{"type": "Ready", "status": "Unknown"}])
    taint = {
        "key": "node.kubernetes.io/out-of-service",
        "value": "nodeshutdown",
        "effect": "NoExecute",
    }
    run.server.patch(Node, "n1", {"spec": {"taints": [taint]}}, namespace="")
    run.move()
    assert run.places(3 * ATTACH_MS) == ["n2"]


def test_who_waits_is_told_who_has_the_disk() -> None:
    """An event for the first Pod on a node names the Pods that use the disk elsewhere, or says that
    it is still attached; there is no second event on that node.
    """
    run, told = Run(), 'Multi-Attach error for volume "{}" Volume is already {}'
    run.pod("new", "n2")
    run.places(1_000)
    run.pod("next", "n2")
    run.places(1_000)
    run.server.delete(Pod, "new", grace_period_s=0, now_ms=run.cluster.now_ms)
    run.server.delete(Pod, "next", grace_period_s=0, now_ms=run.cluster.now_ms)
    run.places(1_000)
    run.move()
    run.places(1_000)
    (volume,) = run.server.list(PersistentVolume).items
    events = [
        event for event in run.server.list(Event).items if event.reason == "FailedAttachVolume"
    ]
    assert [event.message for event in events] == [
        told.format(volume.name, why)
        for why in (
            "used by pod(s) old",
            "exclusively attached to one node and can't be attached to another",
        )
    ]


@pytest.mark.parametrize(
    ("mode", "places"), [("ReadWriteOnce", ["n1"]), ("ReadWriteMany", ["n1", "n2"])]
)
def test_how_many_nodes_may_have_it(mode: str, places: list[str]) -> None:
    """`ReadWriteOnce` allows one node, but several Pods on it."""
    run = Run(mode)
    run.pod("beside", "n1")
    run.pod("elsewhere", "n2")
    assert sorted(run.places(10 * ATTACH_MS)) == places
