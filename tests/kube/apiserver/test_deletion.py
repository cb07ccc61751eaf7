import json
from pathlib import Path
from random import Random
from typing import Any

import pytest

from k8sedu.kube.api.errors import ConflictError, ForbiddenError, NotFoundError
from k8sedu.kube.api.objects import ConfigMap, Namespace, Pod
from k8sedu.kube.apiserver import ApiServer
from k8sedu.kube.apiserver.deletion import FOREGROUND, ORPHAN, choose_grace_period_s


@pytest.fixture
def server() -> ApiServer:
    return ApiServer(Random(1))


def config_map(name: str, *finalizers: str) -> dict[str, Any]:
    return {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": name, "finalizers": list(finalizers)},
    }


def running_pod(server: ApiServer, **meta: Any) -> Pod:
    spec = {"containers": [{"name": "c", "image": "i"}], "terminationGracePeriodSeconds": 10}
    server.create(
        {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web", **meta}, "spec": spec},
        now_ms=0,
    )
    return server.bind("web", "n1", now_ms=0)


def test_at_once(server: ApiServer) -> None:
    """An object without finalizers is deleted at once, and the response contains its last state
    with the revision of the deletion.
    """
    made = server.create(config_map("a"), now_ms=0)
    last = server.delete("configmaps", "a", now_ms=0)
    assert (last.metadata.uid, last.metadata.resource_version) == (
        made.metadata.uid,
        server.resource_version,
    )
    with pytest.raises(NotFoundError):
        server.get("configmaps", "a")


def test_finalizers(server: ApiServer) -> None:
    """An object with finalizers is only marked, and deleted when the last finalizer is removed."""
    server.create(config_map("a", "x/1", "x/2"), now_ms=0)
    marked = server.delete("configmaps", "a", now_ms=3_000)
    assert (marked.metadata.deletion_timestamp, marked.metadata.deletion_grace_period_seconds) == (
        "2026-01-01T00:00:03Z",
        0,
    )
    assert server.delete("configmaps", "a", now_ms=9_000) == marked
    one = server.patch(
        "configmaps", "a", {"metadata": {"$deleteFromPrimitiveList/finalizers": ["x/1"]}}
    )
    assert one.metadata.finalizers == ("x/2",)
    watch = server.watch("configmaps", resource_version=server.resource_version)
    server.update(one.evolve(metadata=one.metadata.without("finalizers")))
    assert [event.type for event in watch.receive()] == ["DELETED"]


def test_grace(server: ApiServer) -> None:
    """A running Pod exists until the kubelet reports that it has ended; a second delete can only
    shorten the grace period.
    """
    running_pod(server)
    first = server.delete("pods", "web", now_ms=1_000)
    assert (first.metadata.deletion_timestamp, first.metadata.deletion_grace_period_seconds) == (
        "2026-01-01T00:00:11Z",
        10,
    )
    assert first.metadata.generation == 2
    assert server.delete("pods", "web", grace_period_s=60, now_ms=2_000) == first
    sooner = server.delete("pods", "web", grace_period_s=4, now_ms=2_000)
    assert (sooner.metadata.deletion_timestamp, sooner.metadata.generation) == (
        "2026-01-01T00:00:05Z",
        2,
    )
    server.delete("pods", "web", grace_period_s=0, now_ms=5_000)
    assert server.list("pods").items == ()


def test_grace_and_finalizer(server: ApiServer) -> None:
    """The object exists until both the grace period and the finalizers have ended, in either
    order.
    """
    pod = running_pod(server, finalizers=["x/1"])
    server.delete("pods", "web", now_ms=0)
    server.patch("pods", "web", {"metadata": {"finalizers": None}})
    assert server.get(Pod, "web").metadata.uid == pod.metadata.uid
    server.delete("pods", "web", grace_period_s=0, now_ms=0)
    running_pod(server, finalizers=["x/1"])
    server.delete("pods", "web", grace_period_s=0, now_ms=0)
    server.patch("pods", "web", {"metadata": {"finalizers": None}})
    assert server.list("pods").items == ()


@pytest.mark.conformance("k8s/pods.json")
def test_effective_grace(conformance_path: Path) -> None:
    """A Pod that has ended, or has no node, gets no grace period."""
    for case in json.loads(conformance_path.read_text(encoding="utf-8"))["groups"]["delete_grace"]:
        pod = Pod.of(
            {
                "spec": {"nodeName": "n1" if case["scheduled"] else ""},
                "status": {"phase": case["phase"]},
            }
        )
        assert choose_grace_period_s(pod, case["requested_grace"]) == case["effective_grace"], case


def test_policies(server: ApiServer) -> None:
    """The propagation policy is stored as a finalizer; a later delete may change it."""
    server.create(config_map("a"), now_ms=0)
    waiting = server.delete("configmaps", "a", propagation="Foreground", now_ms=0)
    assert waiting.metadata.finalizers == (FOREGROUND,)
    orphaning = server.delete("configmaps", "a", propagation="Orphan", now_ms=0)
    assert orphaning.metadata.finalizers == (ORPHAN,)
    server.delete("configmaps", "a", propagation="Background", now_ms=0)
    assert server.list("configmaps").items == ()


def test_conditions(server: ApiServer) -> None:
    """A delete may require a UID and a resource version."""
    made = server.create(config_map("a"), now_ms=0)
    with pytest.raises(ConflictError, match=r"UID in the precondition \(other\)"):
        server.delete("configmaps", "a", uid="other", now_ms=0)
    server.patch(ConfigMap, "a", {"data": {"x": "y"}})
    with pytest.raises(ConflictError, match="might have been modified"):
        server.delete("configmaps", "a", resource_version=made.metadata.resource_version, now_ms=0)
    server.delete("configmaps", "a", uid=made.metadata.uid, now_ms=0)


def test_collections(server: ApiServer) -> None:
    """Exactly the selected objects are deleted."""
    for name in "abc":
        server.create(config_map(name), now_ms=0)
    assert server.delete_collection("configmaps", field_selector="metadata.name!=b", now_ms=0) == 2
    assert [found.name for found in server.list("configmaps").items] == ["b"]


def test_a_namespace_on_its_way_out(server: ApiServer) -> None:
    """A deleted namespace exists until it is empty and its finalizer is removed, and accepts no new
    objects.
    """
    server.create({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}}, now_ms=0)
    with pytest.raises(ConflictError, match="not being deleted"):
        server.finalize_namespace("shop")
    assert server.delete(Namespace, "shop", now_ms=0).status.phase == "Terminating"
    with pytest.raises(ForbiddenError, match="because it is being terminated"):
        server.create(config_map("a"), namespace="shop", now_ms=0)
    server.finalize_namespace("shop")
    assert "shop" not in [found.name for found in server.list("namespaces").items]
