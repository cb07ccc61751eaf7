"""Tests for the disruption controller: the allowed disruptions are the healthy Pods minus those
that must remain.
"""

from collections.abc import Iterator
from contextlib import suppress
from random import Random
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from k8sedu.kube.api.errors import TooManyRequestsError
from k8sedu.kube.api.objects import Event, Pod, PodDisruptionBudget
from k8sedu.kube.api.objects.storage import PodDisruptionBudgetStatus
from k8sedu.kube.apiserver import ApiServer
from k8sedu.kube.controllers.deployments.controller import DeploymentController
from k8sedu.kube.controllers.deployments.replicaset import ReplicaSetController
from k8sedu.kube.controllers.disruption import DisruptionController
from k8sedu.kube.controllers.runtime.events import EventRecorder

LABELS = {"app": "web"}
TEMPLATE: dict[str, Any] = {
    "metadata": {"labels": LABELS},
    "spec": {"containers": [{"name": "c", "image": "nginx"}]},
}
READY = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}


class Cluster:
    """An API server, the controller, and its events."""

    def __init__(self) -> None:
        self.server = ApiServer(Random(1))
        self.controller = DisruptionController(
            self.server, events=EventRecorder(self.server, "controllermanager")
        )

    def budget(self, **spec: Any) -> None:
        """Create a budget for `app: web`."""
        self.create(
            "policy/v1", "PodDisruptionBudget", "pdb", {"selector": {"matchLabels": LABELS}} | spec
        )

    def create(self, version: str, kind: str, name: str, spec: Any, owner: Any = None) -> Any:
        """Create an object with an owner that controls it."""
        metadata: dict[str, Any] = {"name": name, "labels": LABELS}
        if owner is not None:
            reference = {
                "apiVersion": owner.API_VERSION,
                "kind": owner.KIND,
                "name": owner.name,
                "uid": owner.metadata.uid,
            }
            metadata["ownerReferences"] = [{**reference, "controller": True}]
        return self.server.create(
            {"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec}, now_ms=0
        )

    def pods(self, *names: str, owner: Any = None, ready: bool = True) -> None:
        """Create Pods on a node."""
        for name in names:
            self.create("v1", "Pod", name, {**TEMPLATE["spec"], "nodeName": "n1"}, owner)
            if ready:
                self.server.patch(Pod, name, {"status": READY}, subresource="status")

    def status(self, now_ms: int = 0) -> PodDisruptionBudgetStatus:
        """Run the controller and return the status."""
        self.controller.run(now_ms=now_ms)
        return self.server.get(PodDisruptionBudget, "pdb").status

    def numbers(self, now_ms: int = 0) -> tuple[int, int, int, int]:
        """Return the expected, desired, healthy and allowed numbers."""
        status = self.status(now_ms)
        return (
            status.expected_pods,
            status.desired_healthy,
            status.current_healthy,
            status.disruptions_allowed,
        )


@pytest.mark.parametrize(
    ("spec", "numbers"),
    [
        ({"minAvailable": 2}, (3, 2, 3, 1)),
        ({"minAvailable": 5}, (3, 5, 3, 0)),
        ({"minAvailable": 0}, (3, 0, 3, 3)),
        ({"minAvailable": "50%"}, (5, 3, 3, 0)),
        ({"maxUnavailable": 3}, (5, 2, 3, 1)),
        ({"maxUnavailable": "30%"}, (5, 3, 3, 0)),
        ({"maxUnavailable": "100%"}, (5, 0, 3, 3)),
        ({}, (0, 0, 3, 0)),
    ],
)
@pytest.mark.parametrize(
    ("version", "kind"),
    [("v1", "ReplicationController"), ("apps/v1", "ReplicaSet"), ("apps/v1", "StatefulSet")],
)
def test_a_share_is_one_of_what_is_wanted(version: str, kind: str, spec: Any, numbers: Any) -> None:
    """If three of five Pods exist, a percentage refers to the five desired Pods, and an absolute
    number to the three.
    """
    cluster = Cluster()
    selector = LABELS if kind == "ReplicationController" else {"matchLabels": LABELS}
    owner = cluster.create(
        version, kind, "web", {"replicas": 5, "selector": selector, "template": TEMPLATE}
    )
    cluster.pods("a", "b", "c", owner=owner)
    cluster.budget(**spec)
    assert cluster.numbers() == numbers


def test_the_deployment_behind_a_replica_set_decides() -> None:
    """During a rollout, two ReplicaSets have Pods, but the expected number is that of the
    Deployment.
    """
    cluster = Cluster()
    spec = {"replicas": 4, "selector": {"matchLabels": LABELS}, "template": TEMPLATE}
    cluster.create("apps/v1", "Deployment", "web", spec)
    controllers: list[Any] = [
        DeploymentController(cluster.server),
        ReplicaSetController(cluster.server),
    ]
    for image in ("nginx", "nginx:2"):
        cluster.server.patch(
            "deployments",
            "web",
            {"spec": {"template": {"spec": {"containers": [{"name": "c", "image": image}]}}}},
        )
        for controller in controllers * 3:
            controller.run(now_ms=0)
    assert len(cluster.server.list("replicasets").items) == 2
    cluster.budget(maxUnavailable="25%")
    assert cluster.numbers() == (4, 3, 0, 0)


def test_bare_pods_count_as_numbers_only() -> None:
    """Without an owner, the expected number of Pods is unknown: a percentage allows no disruption,
    and an event gives the reason.
    """
    cluster = Cluster()
    cluster.pods("a", "b")
    cluster.budget(maxUnavailable=1)
    assert cluster.numbers() == (0, 0, 2, 0)
    (event,) = cluster.server.list(Event).items
    assert (event.type, event.reason) == ("Warning", "UnmanagedPods")
    assert (
        "(selector: &LabelSelector{MatchLabels:map[string]string{app:"
        " web,},MatchExpressions:[]LabelSelectorReq" in event.message
    )
    cluster.server.patch(
        PodDisruptionBudget, "pdb", {"spec": {"maxUnavailable": None, "minAvailable": 1}}
    )
    assert cluster.numbers() == (2, 1, 2, 1)


def test_who_cannot_count_allows_nothing() -> None:
    """A Job cannot be scaled, so a budget for its Pods allows no disruption; the condition and the
    eviction's response say so.
    """
    cluster = Cluster()
    job = cluster.create(
        "batch/v1",
        "Job",
        "web",
        {"template": {"spec": {**TEMPLATE["spec"], "restartPolicy": "Never"}}},
    )
    cluster.pods("a", owner=job)
    cluster.budget(maxUnavailable=1)
    (condition,) = cluster.status().conditions
    assert (condition.type, condition.status, condition.reason) == (
        "DisruptionAllowed",
        "False",
        "SyncFailed",
    )
    assert condition.message == "jobs.batch does not implement the scale subresource"
    cluster.server.delete("jobs", "web", propagation="Orphan", now_ms=0)


def test_an_evicted_pod_does_not_count() -> None:
    """An evicted Pod does not count as healthy until it is deleted; if it still exists after two
    minutes, it counts again.
    """
    cluster = Cluster()
    cluster.pods("a", "b", "c")
    cluster.budget(minAvailable=2)
    assert cluster.numbers() == (3, 2, 3, 1)
    cluster.server.evict("a", now_ms=1_000)
    assert cluster.status(1_000).disrupted_pods == {}, (
        "it is being deleted, so nobody need note it any more"
    )
    with pytest.raises(TooManyRequestsError):
        cluster.server.evict("b", now_ms=1_000)
    noted = {"disruptedPods": {"b": "2026-01-01T00:00:02Z"}}
    cluster.server.patch(PodDisruptionBudget, "pdb", {"status": noted}, subresource="status")
    assert cluster.numbers(2_000) == (3, 2, 1, 0)
    assert cluster.controller.loop.queue.next_ms == 122_000
    assert cluster.numbers(121_999) == (3, 2, 1, 0)
    assert cluster.numbers(122_000) == (3, 2, 2, 0)
    assert "NotDeleted" in {event.reason for event in cluster.server.list(Event).items}
    assert cluster.controller.loop.queue.next_ms is None


@given(
    st.lists(st.sampled_from(["evict", "count", "end", "add"]), min_size=3, max_size=15),
    st.integers(0, 4),
)
@settings(max_examples=40)
def test_evictions_never_break_a_budget(steps: list[str], least: int) -> None:
    """Whenever the controller counts, and however late Pods terminate, the budget's number of ready
    Pods remains.
    """
    cluster = Cluster()
    cluster.pods(*(f"p{number}" for number in range(5)))
    cluster.budget(minAvailable=least)
    cluster.controller.run(now_ms=0)
    for place, step in enumerate(steps):
        pods = cluster.server.list(Pod).items
        if step == "evict":
            for pod in [pod for pod in pods if not pod.metadata.deletion_timestamp][:2]:
                with suppress(TooManyRequestsError):
                    cluster.server.evict(pod.name, now_ms=place)
        elif step == "count":
            cluster.controller.run(now_ms=place)
        elif step == "end":
            for pod in pods:
                if pod.metadata.deletion_timestamp:
                    cluster.server.delete(Pod, pod.name, grace_period_s=0, now_ms=place)
        elif step == "add":
            cluster.pods(f"new-{place}")
        assert (
            sum(not pod.metadata.deletion_timestamp for pod in cluster.server.list(Pod).items)
            >= least
        )


def test_a_pod_that_stays_is_no_target_any_more() -> None:
    """If a disruption was announced but did not happen, the Pod's condition is reset after two
    minutes.
    """
    cluster = Cluster()
    cluster.pods("a", ready=False)
    target = {
        "type": "DisruptionTarget",
        "status": "True",
        "reason": "x",
        "lastTransitionTime": "2026-01-01T00:00:00Z",
    }
    cluster.server.patch(Pod, "a", {"status": {"conditions": [target]}}, subresource="status")
    assert cluster.controller.run(now_ms=5_000) == []
    assert cluster.controller.loop.queue.next_ms == 120_000
    assert cluster.controller.run(now_ms=120_000) == ["calm default/a"]
    assert cluster.server.get(Pod, "a").status.conditions[0].status == "False"


def test_a_change_costs_what_it_touches(monkeypatch: pytest.MonkeyPatch) -> None:
    """If one of many Pods changes, the controller only checks the budgets that select it and their
    Pods.
    """
    cluster = Cluster()
    for number in range(30):
        selector = {"matchLabels": {"app": f"other-{number}"}}
        cluster.create(
            "policy/v1",
            "PodDisruptionBudget",
            f"other-{number}",
            {"selector": selector, "minAvailable": 1},
        )
    cluster.budget(minAvailable=1)
    cluster.pods("a")
    cluster.controller.run(now_ms=0)
    looked: list[str] = []
    sync = cluster.controller.loop.sync

    def look(key: str, now_ms: int) -> Iterator[str]:
        looked.append(key)
        return sync(key, now_ms)

    monkeypatch.setattr(cluster.controller.loop, "sync", look)
    cluster.pods("b")
    cluster.controller.run(now_ms=0)
    assert set(looked) == {"default/pdb"}
    assert len(looked) <= 2
