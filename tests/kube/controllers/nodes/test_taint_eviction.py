"""Tests for the taint eviction controller: each Pod is deleted after its own toleration time, and
only from a tainted node.
"""

from random import Random
from types import SimpleNamespace
from typing import Any

import pytest

from k8sedu.kube.api.errors import ServerTimeoutError
from k8sedu.kube.api.objects import Event, Node, Pod, Taint, Toleration
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.nodes.taint_eviction import TaintEvictionController, tolerated_time_ms
from k8sedu.kube.controllers.runtime.events import EventRecorder

MAINT = {"key": "maint", "effect": "NoExecute"}


@pytest.fixture
def server() -> ApiServer:
    """Return a server with two nodes."""
    server = ApiServer(Random(1))
    for name in ("n1", "n2"):
        server.create({"apiVersion": "v1", "kind": "Node", "metadata": {"name": name}}, now_ms=0)
    return server


def add_pod(server: ApiServer, name: str, node: str = "n1", seconds: int | None = None) -> None:
    """Create a Pod that tolerates the taint for a given time."""
    tolerations = (
        [
            {
                "key": "maint",
                "operator": "Exists",
                "tolerationSeconds": seconds,
                "effect": "NoExecute",
            }
        ]
        if seconds
        else []
    )
    spec = {
        "nodeName": node,
        "containers": [{"name": "c", "image": "nginx"}],
        "tolerations": tolerations,
    }
    server.create(
        {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec}, now_ms=0
    )


def taint(server: ApiServer, *taints: dict[str, Any]) -> None:
    """Set the taints of the first node."""
    server.patch(Node, "n1", {"spec": {"taints": list(taints)}}, type="merge")


@pytest.mark.parametrize(
    ("seconds", "stays"),
    [([], 0), ([None], None), ([0], 0), ([-5], 0), ([None, 20], None), ([20, None], 20_000)],
)
def test_the_first_toleration_that_fits_counts(
    seconds: list[int | None], stays: int | None
) -> None:
    """Only the first matching toleration counts, no matter whether a later one allows less or more
    time.
    """
    tolerations = [
        Toleration.of({"operator": "Exists", "tolerationSeconds": each}) for each in seconds
    ]
    assert tolerated_time_ms(tolerations, [Taint.of(MAINT)]) == stays


def test_the_shortest_time_of_all_taints_counts() -> None:
    """With one taint tolerated for an hour and one for a minute, the Pod stays for a minute. With a
    taint that it does not tolerate, it is deleted at once.
    """
    bearing = [
        Toleration(key=key, operator="Exists", toleration_seconds=seconds)
        for key, seconds in (("a", 3_600), ("b", 60))
    ]
    taints = [Taint(key=key, effect="NoExecute") for key in "abc"]
    assert (tolerated_time_ms(bearing, taints[:2]), tolerated_time_ms(bearing, taints)) == (
        60_000,
        0,
    )


def test_a_pod_goes_after_its_time_unless_the_taint_goes_first(server: ApiServer) -> None:
    """If the taint is removed in time, the Pod stays; a second taint starts a new time."""
    add_pod(server, "short", seconds=30)
    add_pod(server, "long", seconds=60)
    add_pod(server, "other", "n2")
    taint(server, MAINT)
    controller = TaintEvictionController(server, events=EventRecorder(server, "test"))
    assert (controller.run(now_ms=0), controller.next_ms) == ([], 30_000)
    assert controller.run(now_ms=30_000) == ["delete default/short"]
    server.delete(Pod, "short", grace_period_s=0, now_ms=30_000)
    taint(server)
    assert (controller.run(now_ms=40_000), controller.due_ms) == ([], {})
    taint(server, MAINT)
    assert controller.run(now_ms=50_000) == []
    assert controller.run(now_ms=60_000) == []  # the time that was cancelled
    assert (controller.next_ms, controller.run(now_ms=110_000)) == (
        110_000,
        ["delete default/long"],
    )
    messages = [
        event.message for event in server.list(Event).items if event.involved_object.name == "long"
    ]
    assert sorted(messages) == [
        "Cancelling deletion of Pod default/long",
        "Marking for deletion Pod default/long",
    ]


def test_a_pod_keeps_its_time_when_another_taint_comes(server: ApiServer) -> None:
    """A second tolerated taint neither extends nor restarts the time."""
    add_pod(server, "web", seconds=30)
    taint(server, MAINT)
    controller = TaintEvictionController(server)
    controller.run(now_ms=0)
    taint(server, MAINT, {"key": "node.kubernetes.io/unreachable", "effect": "NoExecute"})
    controller.run(now_ms=20_000)
    assert controller.due_ms == {"default/web": 30_000}


def test_a_pod_says_why_it_goes(server: ApiServer) -> None:
    """The Pod gets a condition before it is deleted, so that a Job does not count it as its own
    failure.
    """
    add_pod(server, "web")
    taint(server, MAINT)
    TaintEvictionController(server).run(now_ms=0)
    pod = server.get(Pod, "web")
    (condition,) = [each for each in pod.status.conditions if each.type == "DisruptionTarget"]
    assert (condition.status, condition.reason, condition.observed_generation) == (
        "True",
        "DeletionByTaintManager",
        1,
    )
    assert pod.metadata.deletion_timestamp


def test_it_gives_up_after_five_tries(server: ApiServer, monkeypatch: pytest.MonkeyPatch) -> None:
    """A failed request is repeated five times, 10 ms apart, and causes only one event."""
    add_pod(server, "web")
    taint(server, MAINT)
    controller = TaintEvictionController(server, events=EventRecorder(server, "test"))
    asked: list[int] = []

    def refuse(*_: Any, now_ms: int, **__: Any) -> None:
        asked.append(now_ms)
        raise ServerTimeoutError("busy")

    monkeypatch.setattr(server, "delete", refuse)
    controller.run(now_ms=0)
    while (due_ms := controller.next_ms) is not None:
        controller.run(now_ms=due_ms)
    assert asked == [0, 10, 20, 30, 40]
    assert [event.count for event in server.list(Event).items] == [1]


def test_pods_of_other_nodes_are_not_looked_at(
    server: ApiServer, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If a node is tainted, only its own Pods are checked."""
    for number in range(20):
        add_pod(server, f"web-{number}", "n2")
    add_pod(server, "db")
    controller = TaintEvictionController(server)
    controller.run(now_ms=0)
    cache, asked = controller.pods.cache, []

    def ask(index: str, value: str) -> list[Pod]:
        asked.append(value)
        return cache.by(index, value)

    taint(server, MAINT)
    monkeypatch.setattr(
        controller.pods, "cache", SimpleNamespace(by=ask, get=cache.get, put=cache.put)
    )
    assert (controller.run(now_ms=0), asked) == (["delete default/db"], ["n1"])
