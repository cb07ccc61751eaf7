"""Tests for the Pod garbage collector: it deletes Pods that no kubelet will finish, and no
others.
"""

from random import Random
from types import SimpleNamespace

import pytest

from k8sedu.kube.api.errors import ServerTimeoutError
from k8sedu.kube.api.objects import Node, Pod
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.pod_gc import PodGarbageCollector


@pytest.fixture
def server() -> ApiServer:
    """Return a server with a node that is not ready."""
    server = ApiServer(Random(1))
    add_node(server, "n1")
    return server


def add_node(server: ApiServer, name: str) -> None:
    """Create a node that does not report its status."""
    server.create({"apiVersion": "v1", "kind": "Node", "metadata": {"name": name}}, now_ms=0)


def add_pod(
    server: ApiServer,
    name: str,
    node: str = "n1",
    *,
    phase: str = "Running",
    reason: str = "",
    now_ms: int = 0,
) -> None:
    """Create a Pod in a given phase."""
    spec = {"nodeName": node, "containers": [{"name": "c", "image": "nginx"}]}
    server.create(
        {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec}, now_ms=now_ms
    )
    server.patch(Pod, name, {"status": {"phase": phase, "reason": reason}}, subresource="status")


def names(server: ApiServer) -> set[str]:
    """Return the names of the existing Pods."""
    return {pod.name for pod in server.list(Pod).items}


def test_too_many_finished_pods_are_deleted(server: ApiServer) -> None:
    """Evicted Pods are deleted first, then the oldest; running ones do not count. With a threshold
    of 0, all remain.
    """
    for place, (name, phase) in enumerate(
        (("a", "Running"), ("b", "Succeeded"), ("c", "Failed"), ("d", "Failed"))
    ):
        add_pod(server, name, phase=phase, now_ms=1_000 * place)
    add_pod(server, "e", phase="Failed", reason="Evicted", now_ms=9_000)
    assert PodGarbageCollector(server, most_finished=0).run(now_ms=0) == []
    assert PodGarbageCollector(server, most_finished=2).run(now_ms=0) == [
        "delete default/e",
        "delete default/b",
    ]
    assert names(server) == {"a", "c", "d"}


def test_only_a_person_can_say_that_a_machine_is_off(server: ApiServer) -> None:
    """A terminating Pod on an unreachable node is deleted only when the node has the
    `out-of-service` taint; other Pods remain.
    """
    add_pod(server, "leaving")
    add_pod(server, "staying")
    server.delete(Pod, "leaving", now_ms=0)
    collector = PodGarbageCollector(server)
    assert collector.run(now_ms=0) == []
    server.patch(
        Node,
        "n1",
        {"spec": {"taints": [{"key": "node.kubernetes.io/out-of-service", "effect": "NoExecute"}]}},
    )
    assert (collector.run(now_ms=19_999), collector.next_ms) == ([], 20_000)
    assert collector.run(now_ms=20_000) == ["delete default/leaving"]
    assert names(server) == {"staying"}


def test_a_node_that_comes_back_in_time_keeps_its_pods(server: ApiServer) -> None:
    """A missing node is looked up again after 40 s; only if it is still missing, its Pods are
    marked as failed and deleted.
    """
    add_pod(server, "kept", "n2")
    add_pod(server, "lost", "n3")
    watch = server.watch(Pod, resource_version=server.resource_version)
    collector = PodGarbageCollector(server)
    assert collector.run(now_ms=0) == []
    add_node(server, "n2")
    assert collector.run(now_ms=20_000) == []
    assert collector.run(now_ms=40_000) == ["delete default/lost"]
    last = watch.receive()[0].object
    assert (last.status.phase, last.status.conditions[-1].reason) == ("Failed", "DeletionByPodGC")
    server.delete(Node, "n2", now_ms=41_000)
    assert [collector.run(now_ms=1_000 * seconds) for seconds in (60, 80, 100)] == [
        [],
        [],
        ["delete default/kept"],
    ]


def test_what_is_refused_comes_again(server: ApiServer, monkeypatch: pytest.MonkeyPatch) -> None:
    """A failed request is repeated in a later round."""
    add_pod(server, "done", phase="Succeeded")
    add_pod(server, "kept", phase="Succeeded", now_ms=1_000)
    collector = PodGarbageCollector(server, most_finished=1)
    with monkeypatch.context() as patched:
        patched.setattr(
            server, "delete", lambda *_, **__: (_ for _ in ()).throw(ServerTimeoutError("busy"))
        )
        assert collector.run(now_ms=0) == []
    assert collector.run(now_ms=20_000) == ["delete default/done"]


def test_a_round_does_not_touch_pods_that_are_well(
    server: ApiServer, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The controller only requests Pods that have finished, are terminating, or are on missing
    nodes.
    """
    for number in range(20):
        add_pod(server, f"web-{number}")
    collector = PodGarbageCollector(server)
    collector.run(now_ms=0)
    cache, asked = collector.pods.cache, []

    def ask(index: str, value: str) -> list[Pod]:
        asked.append(value)
        return cache.by(index, value)

    monkeypatch.setattr(collector.pods, "cache", SimpleNamespace(by=ask))
    collector.run(now_ms=20_000)
    assert asked == ["terminating", "finished"]
