"""Tests for an autoscaler without a simulated cluster."""

from itertools import pairwise
from typing import Any

import pytest

from k8sedu.kube.sim import ClusterError
from k8sedu.kube.sim.autoscaling import autoscale, autoscaler
from k8sedu.trace import Trace


def counts(trace: Trace) -> list[int]:
    """Return the number of Pods that serve requests, every five seconds."""
    return [step.detail.pods for step in trace.where("traffic")]


def test_without_windows_the_count_goes_back_and_forth() -> None:
    """If the load changes every two minutes, a stabilization window of five minutes keeps the Pods;
    without it, they are deleted before each peak.
    """
    swings, turns = "between 20/s and 500/s every 2 min, each takes 5ms", []
    for window_s in (300, 0):
        found = counts(autoscale(swings, down_window_s=window_s, duration_s=1_200))[60:]
        turns.append(sum(after < before for before, after in pairwise(found)))
    assert turns[0] == 0
    assert turns[1] >= 6


def test_slower_pods_cost_requests() -> None:
    """The longer Pods take to start, the longer requests wait during a peak."""
    burst = "40/s for 1 min, then 700/s, each takes 5ms"
    lost = [
        autoscale(burst, start_s=start_s, duration_s=300).where("traffic")[-1].detail.lost
        for start_s in (0, 30, 90)
    ]
    assert lost == sorted(lost)
    assert lost[0] < lost[-1]


def test_a_manifest_is_taken_as_it_stands() -> None:
    """The manifest can be text or a mapping, even in the old version; anything else is rejected."""
    old = (
        "apiVersion: autoscaling/v1\nkind: HorizontalPodAutoscaler\nmetadata: {name: web}\nspec:"
        " {scaleTargetRef: {kind: Deployment, name: web}, minReplicas: 2, maxReplicas: 10,"
        " targetCPUUtilizationPercentage: 80}"
    )
    assert counts(autoscale(hpa=old)) == counts(autoscale(hpa=autoscaler())) == counts(autoscale())
    with pytest.raises(ClusterError, match="without a HorizontalPodAutoscaler"):
        autoscale(hpa="{apiVersion: v1, kind: Namespace, metadata: {name: shop}}")


@pytest.mark.parametrize(
    ("given", "said"),
    [
        ({"sync_period_s": 0}, "expected whole seconds"),
        ({"cpu": 0}, "averageUtilization: Invalid value: 0: must be greater than 0"),
        ({"min_replicas": 5, "max_replicas": 2}, "must be greater than or equal to `minReplicas`"),
        ({"limit": "0"}, "expected more than 0"),
        (
            {"minimum": 2},
            "unknown setting 'minimum', expected one of .*cpu, min_replicas, max_replicas",
        ),
        ({"hpa": autoscaler(), "cpu": 50}, "expected a manifest alone"),
    ],
)
def test_a_rule_that_cannot_be_is_refused(given: dict[str, Any], said: str) -> None:
    """The error contains the invalid value and what was expected."""
    with pytest.raises(ClusterError, match=said):
        autoscale(**given)
