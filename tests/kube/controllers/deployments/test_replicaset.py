"""Tests for the ReplicaSet controller: it maintains the number of Pods, and deletes the least
needed ones first.
"""

import json
from pathlib import Path
from random import Random

import pytest
from recorded.replicaset import first_difference

from k8sedu.kube.api.objects import Event, Pod, ReplicaSet, ReplicationController, ResourceQuota
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.deployments.replicaset import ReplicaSetController
from k8sedu.kube.controllers.runtime.events import EventRecorder

LABELS = {"app": "web"}
TEMPLATE = {
    "metadata": {"labels": LABELS},
    "spec": {"containers": [{"name": "c", "image": "nginx"}]},
}


@pytest.fixture
def server() -> ApiServer:
    """Return a server with a ReplicaSet of three replicas."""
    server = ApiServer(Random(1))
    spec = {"replicas": 3, "selector": {"matchLabels": LABELS}, "template": TEMPLATE}
    server.create(
        {"apiVersion": "apps/v1", "kind": "ReplicaSet", "metadata": {"name": "web"}, "spec": spec},
        now_ms=0,
    )
    return server


def names(server: ApiServer) -> set[str]:
    """Return the names of the existing Pods."""
    return {pod.name for pod in server.list(Pod).items}


def test_a_missing_pod_is_replaced_by_another(server: ApiServer) -> None:
    """A missing Pod is replaced by one with a new name; nothing else changes, and the next sync
    does nothing.
    """
    controller = ReplicaSetController(server)
    controller.run(now_ms=0)
    before = names(server)
    server.delete(Pod, min(before), grace_period_s=0, now_ms=0)
    assert len(controller.run(now_ms=0)) == 1
    assert len(names(server)) == 3
    assert len(names(server) & before) == 2
    assert controller.run(now_ms=0) == []


def test_a_pod_that_has_finished_or_is_leaving_does_not_count(server: ApiServer) -> None:
    """A Pod that has ended or is terminating does not count, so its replacement is created at
    once.
    """
    controller = ReplicaSetController(server)
    controller.run(now_ms=0)
    first, second, _ = sorted(names(server))
    server.patch(Pod, first, {"status": {"phase": "Failed"}}, subresource="status")
    server.bind(second, "n1", now_ms=0)
    server.delete(Pod, second, now_ms=0)
    controller.run(now_ms=0)
    assert len(names(server)) == 5


def test_a_pod_that_nobody_manages_is_taken_in(server: ApiServer) -> None:
    """A Pod with matching labels and no owner is adopted; if its labels change, it is released and
    replaced.
    """
    server.create(
        {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {"name": "mine", "labels": LABELS},
            "spec": TEMPLATE["spec"],
        },
        now_ms=0,
    )
    controller = ReplicaSetController(server)
    assert [line.split()[0] for line in controller.run(now_ms=0)] == ["adopt", "create", "create"]
    server.patch(Pod, "mine", {"metadata": {"labels": {"app": "debug"}}})
    assert [line.split()[0] for line in controller.run(now_ms=0)] == ["release", "create"]
    assert server.get(Pod, "mine").controller is None


def test_the_status_tells_what_is_there(server: ApiServer) -> None:
    """The status contains the number of replicas and of ready replicas."""
    controller = ReplicaSetController(server)
    controller.run(now_ms=0)
    server.patch(
        Pod,
        min(names(server)),
        {"status": {"conditions": [{"type": "Ready", "status": "True"}]}},
        subresource="status",
    )
    controller.run(now_ms=0)
    status = server.get(ReplicaSet, "web").status
    assert (status.replicas, status.ready_replicas) == (3, 1)


@pytest.mark.conformance("k8s/recorded/replicaset/*.jsonl")
def test_it_does_what_the_real_one_did(conformance_path: Path) -> None:
    """After every step of every recorded case, Pods, events and status equal those of
    Kubernetes.
    """
    for line in conformance_path.read_text(encoding="utf-8").splitlines():
        assert first_difference(json.loads(line)) == ""


@pytest.mark.parametrize("kind", [ReplicaSet, ReplicationController])
def test_a_refusal_ends_the_attempt(kind: type[ReplicaSet] | type[ReplicationController]) -> None:
    """If a quota admits two of twenty Pods, the third is rejected, the status gives the reason, and
    the rest is tried later.
    """
    server = ApiServer(Random(1))
    quota = {
        "apiVersion": "v1",
        "kind": "ResourceQuota",
        "metadata": {"name": "few"},
        "spec": {"hard": {"pods": "2"}},
    }
    server.create(quota, now_ms=0)
    server.patch(
        ResourceQuota,
        "few",
        {"status": {"hard": {"pods": "2"}, "used": {"pods": "0"}}},
        subresource="status",
    )
    selector = LABELS if kind is ReplicationController else {"matchLabels": LABELS}
    spec = {"replicas": 20, "selector": selector, "template": TEMPLATE}
    server.create(
        {
            "apiVersion": kind.API_VERSION,
            "kind": kind.KIND,
            "metadata": {"name": "web"},
            "spec": spec,
        },
        now_ms=0,
    )
    controller = ReplicaSetController(server, kind=kind, events=EventRecorder(server, "test"))
    told = controller.run(now_ms=0)
    assert [line.split()[0] for line in told[:3]] == ["create", "create", "retry"]
    (condition,) = server.get(kind, "web").status.conditions
    assert (condition.type, condition.reason) == ("ReplicaFailure", "FailedCreate")
    assert "exceeded quota: few" in condition.message
    failures = [event.count for event in server.list(Event).items if event.reason == "FailedCreate"]
    assert sum(failures) == len(told) - 2 <= 4
    assert (controller.loop.queue.next_ms or 0) > 0


def test_a_cache_that_is_behind_makes_no_second_set_of_pods(
    server: ApiServer, monkeypatch: pytest.MonkeyPatch
) -> None:
    """After creating three Pods, the controller waits until its cache contains them, and creates no
    others.
    """
    controller = ReplicaSetController(server)
    controller.loop.run_informers(now_ms=0)
    monkeypatch.setattr(controller.pods, "run", lambda *, now_ms: None)
    assert len(controller.run(now_ms=0)) == 3
    controller.loop.queue.add("default/web")
    assert controller.run(now_ms=0) == []
    monkeypatch.undo()
    assert controller.run(now_ms=0) == []
    assert len(names(server)) == 3
