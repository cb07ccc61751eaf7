"""Tests for the order in which surplus Pods are deleted, as in the real controller."""

import json
from pathlib import Path
from typing import Any

import pytest

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.api.times import to_text
from k8sedu.kube.controllers.deployments.deletion_order import sort_for_deletion

HOUR_MS = 3_600_000


def pod(
    name: str,
    node: str = "",
    phase: str = "Running",
    ready: str = "True",
    *,
    since_ms: int = 0,
    uid: str = "",
) -> Pod:
    """Return a Pod in a given state."""
    condition = {"type": "Ready", "status": ready, "lastTransitionTime": to_text(since_ms)}
    status: dict[str, Any] = {"phase": phase, "conditions": [condition]}
    return Pod.of(
        {
            "metadata": {"name": name, "uid": uid or name},
            "spec": {"nodeName": node},
            "status": status,
        }
    )


def test_the_least_needed_go_first() -> None:
    """Pods are deleted in this order: without a node, not running, not ready, on nodes with most of
    their siblings, newest.
    """
    pods = [
        pod("alone", "n2"),
        pod("old", "n1"),
        pod("new", "n1"),
        pod("slow", "n1", ready="False"),
        pod("late", "n1", "Pending", "False"),
    ]
    pods.append(pod("nowhere", "", "Pending", "False"))
    assert [each.name for each in sort_for_deletion(pods, siblings=pods)] == [
        "nowhere",
        "late",
        "slow",
        "new",
        "old",
        "alone",
    ]


@pytest.mark.conformance("k8s/replicaset.json")
def test_ages_are_compared_roughly(conformance_path: Path) -> None:
    """If the ages of two Pods have the same power of two, their UIDs decide; otherwise the younger
    one is deleted first.
    """
    for case in json.loads(conformance_path.read_text(encoding="utf-8"))["groups"][
        "log_scale_down"
    ]:
        now_ms = 10 * HOUR_MS
        younger = pod("younger", "n1", since_ms=now_ms - 1000 * case["age_s_a"], uid="b")
        older = pod("older", "n1", since_ms=now_ms - 1000 * case["age_s_b"], uid="a")
        expected = "older" if case["same_bucket"] else "younger"
        assert sort_for_deletion([older, younger], now_ms=now_ms)[0].name == expected, case


@pytest.mark.parametrize("cost", ["abc", "+3", "1.5", "", "2147483648"])
def test_a_cost_that_is_no_number_is_refused(cost: str) -> None:
    """The API server rejects a deletion cost that is not a number, so the controller never reads
    one.
    """
    from k8sedu.kube.validation.validation import problems_of

    found = Pod.of(
        {
            "metadata": {
                "name": "a",
                "annotations": {"controller.kubernetes.io/pod-deletion-cost": cost},
            }
        }
    )
    assert any("must be a 32bit integer" in problem.sentence for problem in problems_of(found))
