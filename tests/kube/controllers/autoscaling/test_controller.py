"""Tests for the HorizontalPodAutoscaler, compared with the real one."""

import json
from collections.abc import Mapping
from pathlib import Path
from random import Random
from typing import Any

import pytest
from recorded.hpa import first_difference

from k8sedu.kube.api.objects import Deployment, Event, HorizontalPodAutoscaler
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.autoscaling.controller import HorizontalPodAutoscalerController
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.controllers.runtime.metrics import Sample

LABELS = {"app": "web"}


class Busy:
    """A metrics source in which every Pod uses the same amount."""

    def __init__(self, milli: int) -> None:
        self.milli = milli

    def resource(self, name: str, **_: Any) -> Mapping[str, Sample]:
        """Return a metric for the CPU of the Pods."""
        return {"web-0": Sample(self.milli, 0, 0)}


@pytest.fixture
def server() -> ApiServer:
    """Return a server with a Deployment of two replicas, and one Pod that has run for a long
    time.
    """
    server = ApiServer(Random(1))
    containers = [{"name": "c", "image": "web:1", "resources": {"requests": {"cpu": "100m"}}}]
    template = {"metadata": {"labels": LABELS}, "spec": {"containers": containers}}
    spec = {"replicas": 2, "selector": {"matchLabels": LABELS}, "template": template}
    server.create(
        {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"}, "spec": spec},
        now_ms=0,
    )
    server.create(
        {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {"name": "web-0", "labels": LABELS},
            "spec": template["spec"],
        },
        now_ms=0,
    )
    long_ago = "2025-12-31T00:00:00Z"
    ready = {"type": "Ready", "status": "True", "lastTransitionTime": long_ago}
    server.patch(
        "pods",
        "web-0",
        {"status": {"phase": "Running", "startTime": long_ago, "conditions": [ready]}},
        subresource="status",
    )
    return server


def autoscaler(
    name: str = "web", target: str = "Deployment", *, version: str = "v2", **spec: Any
) -> dict[str, Any]:
    """Return the manifest of an autoscaler."""
    reference = {"apiVersion": "apps/v1", "kind": target, "name": "web"}
    said = {"scaleTargetRef": reference, "maxReplicas": 10, **spec}
    return {
        "apiVersion": f"autoscaling/{version}",
        "kind": "HorizontalPodAutoscaler",
        "metadata": {"name": name},
        "spec": said,
    }


def looked(server: ApiServer, *, until_s: int = 15, milli: int = 100) -> list[str]:
    """Run the controller every 15 seconds, and return how it scaled."""
    metrics: Any = Busy(milli)
    controller = HorizontalPodAutoscalerController(
        server, metrics, events=EventRecorder(server, "horizontal-pod-autoscaler")
    )
    return [line for now_s in range(until_s + 1) for line in controller.run(now_ms=1_000 * now_s)]


@pytest.mark.conformance("k8s/recorded/hpa/*.jsonl")
def test_it_does_what_the_real_one_did(conformance_path: Path) -> None:
    """After every step of every recorded case, replicas, Pods, events and every field of the status
    equal those of Kubernetes.
    """
    for line in conformance_path.read_text(encoding="utf-8").splitlines():
        assert first_difference(json.loads(line)) == ""


def test_the_old_version_is_the_same_autoscaler(server: ApiServer) -> None:
    """`autoscaling/v1` only supports a percentage of the CPU, which is stored as a resource
    metric.
    """
    old = server.create(autoscaler(version="v1", targetCPUUtilizationPercentage=50), now_ms=0)
    metric = {
        "type": "Resource",
        "resource": {"name": "cpu", "target": {"type": "Utilization", "averageUtilization": 50}},
    }
    assert old.spec == server.create(autoscaler("other", metrics=[metric]), now_ms=0).spec


def test_nothing_happens_before_the_first_look(server: ApiServer) -> None:
    """A new autoscaler is first evaluated after one sync period."""
    server.create(autoscaler(), now_ms=0)
    assert looked(server, until_s=14) == []
    assert looked(server, until_s=15, milli=300) == ["scale web 2 4"]


@pytest.mark.parametrize(
    ("target", "expected"),
    [
        ("DaemonSet", "the server could not find the requested resource"),
        ("StatefulSet", 'statefulsets.apps "web" not found'),
        ("Deploy", 'no matches for kind "Deploy" in group "apps"'),
    ],
)
def test_what_cannot_be_scaled_is_named(server: ApiServer, target: str, expected: str) -> None:
    """If the target cannot be scaled, the condition and an event give the reason, and the
    controller keeps trying.
    """
    server.create(autoscaler(target=target), now_ms=0)
    assert looked(server, until_s=30) == []
    condition = server.get(HorizontalPodAutoscaler, "web").status.conditions[0]
    assert (condition.type, condition.status, condition.reason) == (
        "AbleToScale",
        "False",
        "FailedGetScale",
    )
    assert condition.message.endswith(expected)
    assert [(event.reason, event.message, event.count) for event in server.list(Event).items] == [
        ("FailedGetScale", expected, 2)
    ]


def test_two_autoscalers_for_the_same_pods_stand_still(server: ApiServer) -> None:
    """Two autoscalers with the same target would undo each other's changes, so both stop
    scaling.
    """
    server.create(autoscaler(), now_ms=0)
    server.create(autoscaler("web-2"), now_ms=0)
    looked(server, until_s=45)
    reasons = {
        each.name: each.status.conditions[1].reason
        for each in server.list(HorizontalPodAutoscaler).items
    }
    assert reasons == {"web": "AmbiguousSelector", "web-2": "AmbiguousSelector"}


def test_a_target_without_replicas_is_left_alone(server: ApiServer) -> None:
    """Scaling a target to zero by hand disables the autoscaler until the target is scaled up
    again.
    """
    server.create(autoscaler(minReplicas=2), now_ms=0)
    server.patch(Deployment, "web", {"spec": {"replicas": 0}})
    assert looked(server, milli=900) == []
    assert (
        server.get(HorizontalPodAutoscaler, "web").status.conditions[1].reason == "ScalingDisabled"
    )
    server.patch(Deployment, "web", {"spec": {"replicas": 1}})
    assert looked(server, milli=900) == ["scale web 1 2"]
