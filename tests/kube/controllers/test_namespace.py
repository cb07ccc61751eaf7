"""Tests for the deletion of a namespace, which is removed after its contents."""

from random import Random

import pytest

from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.namespace import NamespaceController


@pytest.fixture
def server() -> ApiServer:
    """Return a server with an empty namespace `shop`."""
    made = ApiServer(Random(1))
    made.create({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}}, now_ms=0)
    return made


def test_what_a_finalizer_holds_is_awaited(server: ApiServer) -> None:
    """Objects with a finalizer remain, the namespace's condition says so, and the controller
    retries after five and eight seconds, as measured.
    """
    for meta in ({"name": "a"}, {"name": "b", "finalizers": ["x/y"]}):
        server.create(
            {"apiVersion": "v1", "kind": "ConfigMap", "metadata": meta}, namespace="shop", now_ms=0
        )
    controller = NamespaceController(server)
    server.delete("namespaces", "shop", now_ms=0)
    controller.run(now_ms=0)
    assert controller.run(now_ms=5_000) == ["delete configmaps shop/a", "delete configmaps shop/b"]
    assert [each.status for each in server.get("namespaces", "shop").status.conditions][-2:] == [
        "True",
        "True",
    ]
    assert controller.run(now_ms=10_000) == []
    server.patch("configmaps", "b", {"metadata": {"finalizers": None}}, namespace="shop")
    assert controller.loop.queue.next_ms == 18_000
    assert controller.run(now_ms=18_000) == ["finalize shop"]
    assert "shop" not in [found.name for found in server.list("namespaces").items]


def test_pods_go_first(server: ApiServer) -> None:
    """The other objects are deleted only when no Pod is running."""
    server.create(
        {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "settings"}},
        namespace="shop",
        now_ms=0,
    )
    pod = {
        "metadata": {"name": "web"},
        "spec": {"nodeName": "node-1", "containers": [{"name": "web", "image": "web:1"}]},
    }
    server.create({"apiVersion": "v1", "kind": "Pod", **pod}, namespace="shop", now_ms=0)
    controller = NamespaceController(server)
    server.delete("namespaces", "shop", now_ms=0)
    controller.run(now_ms=0)
    assert controller.run(now_ms=5_000) == ["delete pods shop/web"]
    server.delete("pods", "web", namespace="shop", grace_period_s=0, now_ms=6_000)
    assert controller.run(now_ms=10_000) == ["delete configmaps shop/settings", "finalize shop"]
