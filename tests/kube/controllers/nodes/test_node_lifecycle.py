"""Tests for the node lifecycle controller: it updates conditions, and evicts Pods slowly if many
nodes fail.
"""

import json
from itertools import pairwise
from pathlib import Path
from random import Random
from types import SimpleNamespace
from typing import Any

import pytest
from recorded.node import Recording

from k8sedu.kube.api.errors import ConflictError, ServerTimeoutError
from k8sedu.kube.api.objects import Lease, Node, Pod
from k8sedu.kube.api.times import to_micro_text
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.nodes.node_lifecycle import (
    LEASES,
    NodeLifecycleConfig,
    NodeLifecycleController,
)
from k8sedu.kube.controllers.services.pod_endpoints import is_ready

READY = {"conditions": [{"type": "Ready", "status": "True"}]}


@pytest.fixture
def server() -> ApiServer:
    """Return a server that contains only its namespaces."""
    return ApiServer(Random(1))


def add_node(
    server: ApiServer, name: str, status: dict[str, Any] | None = None, **labels: str
) -> None:
    """Create a node that reported once that it is ready, and nothing since."""
    metadata = {"name": name, "labels": labels}
    server.create(
        {
            "apiVersion": "v1",
            "kind": "Node",
            "metadata": metadata,
            "status": READY if status is None else status,
        },
        now_ms=0,
    )


def add_pod(server: ApiServer, name: str, node: str) -> None:
    """Create a running, ready Pod."""
    spec = {"nodeName": node, "containers": [{"name": "c", "image": "nginx"}]}
    server.create(
        {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec}, now_ms=0
    )
    server.patch(Pod, name, {"status": {"phase": "Running", **READY}}, subresource="status")


def renew(server: ApiServer, name: str, now_ms: int) -> None:
    """Renew the lease, as the kubelet does."""
    spec = {"renewTime": to_micro_text(now_ms)}
    lease = {
        "apiVersion": "coordination.k8s.io/v1",
        "kind": "Lease",
        "metadata": {"name": name, "namespace": LEASES},
        "spec": spec,
    }
    if any(found.name == name for found in server.list(Lease).items):
        server.patch(Lease, name, {"spec": spec}, namespace=LEASES)
    else:
        server.create(lease, now_ms=now_ms)


def run(controller: NodeLifecycleController, until_ms: int) -> list[tuple[int, str]]:
    """Run the controller at the times that it requests, and return the time of each action."""
    told: list[tuple[int, str]] = []
    while (due_ms := controller.next_ms) is not None and due_ms <= until_ms:
        told += [(due_ms, line) for line in controller.run(now_ms=due_ms)]
    return told


@pytest.mark.conformance("k8s/recorded/node/*.jsonl")
def test_it_does_what_the_real_one_did(conformance_path: Path) -> None:
    """In every recorded case, conditions, taints, Pods and events equal those of Kubernetes at the
    same second.
    """
    for line in conformance_path.read_text(encoding="utf-8").splitlines():
        case = json.loads(line)
        recording = Recording(case)
        for place, step in enumerate(case["steps"]):
            assert recording.play(step) == step["expect"], f"{case['id']}, step {place}"


def test_either_sign_of_life_is_enough(server: ApiServer) -> None:
    """A node with a renewed lease stays ready even if its status is not updated; it becomes
    unreachable when the lease expires, too.
    """
    add_node(server, "n1")
    add_node(server, "n2")
    controller = NodeLifecycleController(server)
    for now_ms in range(0, 200_000, 10_000):
        renew(server, "n1", now_ms)
        told = run(controller, now_ms + 9_999)
        assert all("n1" not in line for _, line in told)
    assert server.get(Node, "n2").status.conditions[0].status == "Unknown"
    assert (245_000, "lose n1") in run(controller, 300_000)


def test_a_node_that_never_said_anything_has_longer(server: ApiServer) -> None:
    """The kubelet of a new node may still be starting, so it has a minute, and the conditions say
    that it never reported.
    """
    add_node(server, "n1", status={})
    assert run(NodeLifecycleController(server), 70_000)[0] == (65_000, "lose n1")
    assert {each.reason for each in server.get(Node, "n1").status.conditions} == {
        "NodeStatusNeverUpdated"
    }


@pytest.mark.parametrize(
    ("lost", "nodes", "gaps_s"),
    [
        (27, 60, {10}),
        (33, 60, {100}),
        (27, 50, {10}),
        (28, 50, set()),
        (60, 60, set()),
    ],
)
def test_the_more_are_lost_the_slower_pods_are_driven_away(
    server: ApiServer, lost: int, nodes: int, gaps_s: set[int]
) -> None:
    """Pods are evicted from one node per 10 s, or per 100 s if at least 55 % of a zone failed; not
    at all in a zone of up to 50 nodes, or if all nodes failed.
    """
    for number in range(nodes):
        add_node(server, f"n{number:02}")
    controller = NodeLifecycleController(server, config=NodeLifecycleConfig(look_ms=50_000))
    controller.run(now_ms=0)
    for number in range(lost, nodes):
        renew(server, f"n{number:02}", 50_000)
    told = run(controller, 100_000)
    for now_ms in range(100_000, 500_000, 50_000):
        for number in range(lost, nodes):
            renew(server, f"n{number:02}", now_ms)
        told += run(controller, now_ms + 50_000)
    assert sum(line.startswith("lose") for _, line in told) == lost
    tainted = [
        now_ms for now_ms, line in told if line.startswith("taint") and line.endswith("NoExecute")
    ]
    assert {(after - before) // 1000 for before, after in pairwise(tainted)} == gaps_s


def test_a_refused_write_is_made_up_for(server: ApiServer, monkeypatch: pytest.MonkeyPatch) -> None:
    """A failed update of a Pod or of a node's status is repeated at the next sync."""
    add_node(server, "n1")
    add_node(server, "n2")
    add_pod(server, "web", "n1")
    controller = NodeLifecycleController(server)
    run(controller, 50_000)
    write = server.update_status
    refused: list[str] = []

    def refuse_once(found: Any) -> Any:
        if found.name not in refused:
            refused.append(found.name)
            raise (ConflictError if found.name == "web" else ServerTimeoutError)("busy")
        return write(found)

    monkeypatch.setattr(server, "update_status", refuse_once)
    told = run(controller, 70_000)
    assert [when for when, line in told if line == "lose n1"] == [60_000]
    assert [when for when, line in told if line == "unready default/web"] == [65_000]


def test_a_pod_that_comes_to_a_lost_node_is_not_ready(server: ApiServer) -> None:
    """A Pod that was bound just before the node failed is also marked as not ready."""
    add_node(server, "n1")
    controller = NodeLifecycleController(server)
    run(controller, 60_000)
    add_pod(server, "late", "n1")
    assert controller.run(now_ms=61_000) == ["unready default/late"]
    assert not is_ready(server.get(Pod, "late"))


def test_taints_and_labels_follow_the_node(server: ApiServer) -> None:
    """A condition has its NoSchedule taint as long as it lasts; other taints remain. Deprecated
    labels get the values of the current ones.
    """
    add_node(server, "n1", **{"kubernetes.io/os": "linux"})
    server.patch(
        Node,
        "n1",
        {"spec": {"unschedulable": True, "taints": [{"key": "gpu", "effect": "NoSchedule"}]}},
    )
    server.patch(
        Node,
        "n1",
        {"status": {"conditions": [{"type": "DiskPressure", "status": "True"}]}},
        subresource="status",
    )
    controller = NodeLifecycleController(server)
    controller.run(now_ms=0)
    keys = [taint.key for taint in server.get(Node, "n1").spec.taints]
    assert keys == ["gpu", "node.kubernetes.io/disk-pressure", "node.kubernetes.io/unschedulable"]
    assert server.get(Node, "n1").labels["beta.kubernetes.io/os"] == "linux"
    server.patch(Node, "n1", {"spec": {"unschedulable": False}})
    controller.run(now_ms=0)
    assert [taint.key for taint in server.get(Node, "n1").spec.taints] == keys[:2]
    assert controller.run(now_ms=0) == []


def test_a_look_does_not_touch_pods_of_other_nodes(
    server: ApiServer, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If a node fails, only its own Pods are checked, no matter how many others there are."""
    add_node(server, "n1")
    add_node(server, "n2")
    for number in range(20):
        add_pod(server, f"web-{number}", "n2")
    add_pod(server, "db", "n1")
    controller = NodeLifecycleController(server)
    run(controller, 0)
    renew(server, "n2", 10_000)
    asked: list[str] = []
    cache = controller.pods.cache

    def ask(index: str, value: str) -> list[Pod]:
        asked.append(value)
        return cache.by(index, value)

    monkeypatch.setattr(
        controller.pods, "cache", SimpleNamespace(by=ask, get=cache.get, put=cache.put)
    )  # it cannot list them
    assert (55_000, "unready default/db") in run(controller, 55_000)
    assert asked == ["n1"]
