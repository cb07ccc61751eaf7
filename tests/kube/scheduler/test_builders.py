"""Tests for the builder functions: they return the same objects as the API server stores."""

import pytest

from k8sedu.kube.api.objects import Node, Pod
from k8sedu.kube.api.pod_resources import pod_requests
from k8sedu.kube.scheduler import builders
from k8sedu.kube.validation import validation


def test_a_sketch_is_what_the_manifest_says() -> None:
    """A node created in one line equals that of the corresponding manifest."""
    manifest = {
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {
            "name": "n1",
            "labels": {
                "kubernetes.io/hostname": "n1",
                "topology.kubernetes.io/zone": "a",
                "disk": "ssd",
            },
        },
        "spec": {"taints": [{"key": "gpu", "value": "yes", "effect": "NoSchedule"}]},
        "status": {
            each: {"cpu": "4", "memory": "8Gi", "pods": "110", "gpu.io/x": "2"}
            for each in ("capacity", "allocatable")
        },
    }
    made = builders.node(
        "n1",
        zone="a",
        labels={"disk": "ssd"},
        taints=["gpu=yes:NoSchedule"],
        resources={"gpu.io/x": 2},
    )
    assert made == Node.of(manifest)
    assert builders.node("n2", unschedulable=True).spec.unschedulable


def test_the_api_server_would_take_a_sketch() -> None:
    """A Pod with every argument is valid, and has the given requests."""
    made = builders.pod(
        "web-1",
        cpu="500m",
        memory="1Gi",
        resources={"nvidia.com/gpu": 1},
        labels={"app": "web"},
        tolerations=["gpu=yes:NoSchedule", "", "x"],
        started_ms=60_000,
        nodeSelector={"disk": "ssd"},
    )
    assert validation.problems_of(made) == []
    assert {name: str(amount) for name, amount in pod_requests(made).items()} == {
        "cpu": "500m",
        "memory": "1Gi",
        "nvidia.com/gpu": "1",
    }
    assert (made.namespace, made.metadata.uid, made.spec.restart_policy) == (
        "default",
        "web-1",
        "Always",
    )


def test_tolerations_are_read_as_they_are_written() -> None:
    """A toleration with a value matches only this value; without a value, it matches any, and
    without a key, every taint.
    """
    exact, any_value, everything = builders.pod(
        "p", tolerations=["gpu=yes:NoExecute", "gpu", ""]
    ).spec.tolerations
    assert (exact.key, exact.operator, exact.value, exact.effect) == (
        "gpu",
        "Equal",
        "yes",
        "NoExecute",
    )
    assert (any_value.key, any_value.operator, any_value.effect) == ("gpu", "Exists", "")
    assert (everything.key, everything.operator) == ("", "Exists")


def test_where_a_pod_runs_decides_its_phase() -> None:
    """A Pod with a node is running since its start time; one without a node is pending."""
    running, waiting = builders.pod("a", node="n1", started_ms=1_000), builders.pod("b")
    assert (running.status.phase, running.status.start_time) == ("Running", "2026-01-01T00:00:01Z")
    assert (waiting.status.phase, waiting.status.start_time) == ("Pending", None)
    assert pod_requests(waiting) == {}
    assert isinstance(waiting, Pod)


@pytest.mark.parametrize("text", ["gpu", "=yes:NoSchedule", "gpu=yes", "gpu:Never", ""])
def test_a_wrong_taint_is_told(text: str) -> None:
    """A taint needs a key and one of three effects; the error quotes the invalid taint."""
    with pytest.raises(builders.BuilderError, match=f"got {text!r}, expected a taint"):
        builders.node("n1", taints=[text])
    with pytest.raises(builders.BuilderError, match="expected a toleration"):
        builders.pod("p", tolerations=["gpu yes"])


def test_a_budget_selects_by_labels() -> None:
    """The budget selects Pods by labels, and allows the given number of disruptions."""
    keep = builders.budget("keep", {"app": "web"}, allowed=0)
    assert (keep.spec.selector.match_labels, keep.status.disruptions_allowed, keep.namespace) == (
        {"app": "web"},
        0,
        "default",
    )
