"""Tests for the DaemonSet controller: every matching node gets a Pod, as with the real
controller.
"""

import json
from pathlib import Path
from random import Random
from typing import Any

import pytest
from recorded.cluster import Cluster
from recorded.daemonset import first_difference

from k8sedu.kube.api.objects import ControllerRevision, DaemonSet, Node, Pod, PodSpec
from k8sedu.kube.controllers.daemonsets.controller import DaemonSetController
from k8sedu.kube.controllers.daemonsets.plan import bounds_for
from k8sedu.kube.controllers.daemonsets.pods import (
    build_unassigned_daemon,
    fit,
    node_of,
    tolerations_of,
)
from k8sedu.kube.controllers.runtime.controller_revisions import POD_REVISION
from k8sedu.kube.controllers.runtime.loop import Loop


def manifest(**spec: Any) -> dict[str, Any]:
    """Return the manifest of a DaemonSet."""
    template = {
        "metadata": {"labels": {"app": "log"}},
        "spec": {"containers": [{"name": "log", "image": "app:1"}]},
    }
    made = {"selector": {"matchLabels": {"app": "log"}}, "template": template, **spec}
    return {"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": "log"}, "spec": made}


def rolling(**bounds: Any) -> dict[str, Any]:
    """Return the update strategy of a DaemonSet."""
    return {"updateStrategy": {"type": "RollingUpdate", "rollingUpdate": bounds}}


def set_image(cluster: Cluster, image: str) -> None:
    """Change the image in the template."""
    change = {"spec": {"template": {"spec": {"containers": [{"name": "log", "image": image}]}}}}
    cluster.server.patch(DaemonSet, "log", change)


def run_all(cluster: Cluster) -> None:
    """Act as scheduler and kubelets: all Pods run, and deleted Pods terminate."""
    for pod in cluster.server.list(Pod).items:
        if pod.metadata.deletion_timestamp:
            cluster.remove(pod)
        elif not pod.spec.node_name:
            cluster.kubelet(
                cluster.server.bind(pod.name, node_of(pod), now_ms=cluster.now_ms),
                phase="Running",
                ready=True,
            )


@pytest.fixture
def cluster() -> Cluster:
    """Return a DaemonSet with one Pod on each of three nodes."""
    cluster = Cluster()
    cluster.controllers = [DaemonSetController(cluster.server)]
    for number in (1, 2, 3):
        cluster.server.create(
            {"apiVersion": "v1", "kind": "Node", "metadata": {"name": f"n{number}"}}, now_ms=0
        )
    cluster.server.create(manifest(), now_ms=0)
    cluster.settle(1)
    run_all(cluster)
    cluster.settle(1)
    return cluster


@pytest.mark.conformance("k8s/recorded/daemonset/*.jsonl")
def test_it_does_what_the_real_one_did(conformance_path: Path) -> None:
    """After every step of every recorded case, Pods, writes, events and status equal those of
    Kubernetes.
    """
    differences = (
        first_difference(json.loads(line))
        for line in conformance_path.read_text(encoding="utf-8").splitlines()
    )
    assert [each for each in differences if each] == []


@pytest.mark.conformance("k8s/statefulset_daemonset.json")
def test_bounds_and_tolerations_of_the_real_one(conformance_path: Path) -> None:
    """Both bounds are rounded up, and a daemon Pod tolerates the taints of node problems."""
    groups = json.loads(conformance_path.read_text(encoding="utf-8"))["groups"]
    for case in groups["daemonset_fenceposts"]:
        spec = {"maxUnavailable": 0, "maxSurge": 0, case["field"]: case["value"]}
        found = DaemonSet.of({"spec": rolling(**spec)})
        assert bounds_for(found, case["nodes"]) == (
            case["expected_surge"],
            case["expected_unavailable"],
        ), case
    for case in groups["daemonset_tolerations"]:
        where = [
            is_hosts
            for is_hosts in (False, True)
            if any(
                (each.key, each.effect) == (case["key"], case["effect"])
                for each in tolerations_of(PodSpec(host_network=is_hosts))
            )
        ]
        assert where == ([False, True] if case["always"] is True else [True]), case


def test_nobody_finds_out_that_a_node_has_gone(cluster: Cluster) -> None:
    """The Pod garbage collector deletes the Pods of a removed node; the DaemonSet only lowers its
    desired number.
    """
    cluster.server.delete(Node, "n3", now_ms=cluster.now_ms)
    assert cluster.settle(60) == []
    cluster.remove(next(pod for pod in cluster.server.list(Pod).items if node_of(pod) == "n3"))
    assert cluster.settle(1) == []
    assert cluster.server.get(DaemonSet, "log").status.desired_number_scheduled == 2


def test_a_pod_made_by_hand_is_a_daemon_if_it_has_the_labels(cluster: Cluster) -> None:
    """The controller adopts a manually created Pod with matching labels, and deletes the younger of
    the two Pods on the node.
    """
    spec = {"nodeName": "n1", "containers": [{"name": "own", "image": "app:1"}]}
    own = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": "own", "labels": {"app": "log"}},
        "spec": spec,
    }
    cluster.server.create(own, now_ms=cluster.now_ms)
    assert cluster.settle(1) == ["adopt own", "delete own"]


def test_going_back_renumbers_the_old_revision(cluster: Cluster) -> None:
    """Changing the template from 1 to 2 and back leaves the revisions 2 and 3, and the Pods of
    template 1 are up to date again.
    """
    first = {pod.labels[POD_REVISION] for pod in cluster.server.list(Pod).items}
    for image in ("app:2", "app:1"):
        set_image(cluster, image)
        cluster.settle(1)
    assert sorted(each.revision for each in cluster.server.list(ControllerRevision).items) == [2, 3]
    newest = max(cluster.server.list(ControllerRevision).items, key=lambda each: each.revision)
    assert {newest.labels[POD_REVISION]} == first


def test_history_has_a_limit(cluster: Cluster) -> None:
    """Old revisions beyond `revisionHistoryLimit` are deleted, except those that Pods still use."""
    cluster.server.patch(
        DaemonSet,
        "log",
        {"spec": {"revisionHistoryLimit": 1, "updateStrategy": {"type": "OnDelete"}}},
        type="merge",
    )
    for number in (2, 3, 4):
        set_image(cluster, f"app:{number}")
        cluster.settle(1)
    assert sorted(each.revision for each in cluster.server.list(ControllerRevision).items) == [1, 4]


@pytest.mark.parametrize(
    "bounds",
    [{"maxUnavailable": 1}, {"maxUnavailable": "50%"}, {"maxSurge": 1, "maxUnavailable": 0}],
)
@pytest.mark.parametrize("seed", range(3))
def test_an_update_ends_and_leaves_enough_nodes_served(
    bounds: dict[str, Any], seed: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    """However late the controller is notified, no node has three daemon Pods, a surge keeps every
    node served, and all Pods are replaced.
    """
    cluster, rng = Cluster(), Random(seed)
    cluster.controllers = [DaemonSetController(cluster.server)]
    for number in range(5):
        cluster.server.create(
            {"apiVersion": "v1", "kind": "Node", "metadata": {"name": f"n{number}"}}, now_ms=0
        )
    cluster.server.create(manifest(**rolling(**bounds)), now_ms=0)
    cluster.settle(1)
    run_all(cluster)
    cluster.settle(1)

    def hear(loop: Loop, *, now_ms: int) -> None:
        for informer in loop.informers:
            if rng.random() < 0.4:
                informer.step(now_ms=now_ms)

    monkeypatch.setattr(Loop, "run_informers", hear)
    set_image(cluster, "app:2")
    for _ in range(400):
        cluster.turn([])
        cluster.now_ms += 10
        pods = [
            pod for pod in cluster.server.list(Pod).items if not pod.metadata.deletion_timestamp
        ]
        for number in range(5):
            on_node = [pod for pod in pods if node_of(pod) == f"n{number}"]
            assert len(on_node) <= 1 + ("maxSurge" in bounds)
            assert on_node or "maxSurge" not in bounds
        if rng.random() < 0.2:
            run_all(cluster)
    assert cluster.server.get(DaemonSet, "log").status.updated_number_scheduled == 5


@pytest.mark.parametrize(
    ("taint", "expected"),
    [
        ({"key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule"}, (True, True)),
        ({"key": "node.kubernetes.io/unreachable", "effect": "NoExecute"}, (True, True)),
        ({"key": "gpu", "effect": "PreferNoSchedule"}, (True, True)),
        ({"key": "gpu", "effect": "NoSchedule"}, (False, True)),
        ({"key": "gpu", "effect": "NoExecute"}, (False, False)),
    ],
)
def test_what_a_taint_means_to_a_daemon(taint: dict[str, str], expected: tuple[bool, bool]) -> None:
    """A daemon Pod tolerates taints of node problems but not those set by users; `NoSchedule` does
    not affect running Pods.
    """
    node = Node.of({"metadata": {"name": "n1"}, "spec": {"taints": [taint]}})
    assert fit(build_unassigned_daemon(DaemonSet.of(manifest())), node) == expected
