"""Tests for rolling updates, compared with the real controller."""

import json
from pathlib import Path

import pytest

from k8sedu.kube.api.objects import DeploymentSpec
from k8sedu.kube.controllers.deployments.rolling_arithmetic import (
    Bounds,
    Sizes,
    bounds_of,
    first_wave,
    next_sizes,
)


@pytest.mark.conformance("k8s/deployment_rolling.json")
def test_updates_of_the_real_controller(conformance_path: Path) -> None:
    """Bounds and sizes match the real controller in updates where each Pod becomes ready, and in
    those that stop because none does.
    """
    groups = json.loads(conformance_path.read_text(encoding="utf-8"))["groups"]
    for case in groups["resolve_fenceposts"]:
        if not case["error"]:
            found = bounds_of(case["max_surge"], case["max_unavailable"], case["desired"])
            assert found == Bounds(case["expect_surge"], case["expect_unavailable"]), case
    for case in groups["new_rs_size"]:
        grown = next_sizes(
            Sizes(case["old"], case["new"]),
            case["deployment"],
            Bounds(case["max_surge"], 0),
            ready=0,
        )
        assert grown.new == case["expected_new"], case
    for case in (*groups["traces"], *groups["stuck_traces"]):
        bounds = bounds_of(case["max_surge"], case["max_unavailable"], case["replicas"])
        sizes = [Sizes(case["replicas"], 0)]
        while len(sizes) < 2 or sizes[-1] != sizes[-2]:
            ready = sizes[-1].new if case in groups["traces"] else 0
            sizes.append(next_sizes(sizes[-1], case["replicas"], bounds, ready=ready))
        assert sizes[:-1] == [tuple(each) for each in case["trace_old_new"]], case


@pytest.mark.parametrize(
    ("strategy", "now", "expected"),
    [
        ({}, Sizes(0, 0), Sizes(0, 4)),
        ({}, Sizes(0, 9), Sizes(0, 4)),
        ({"type": "Recreate"}, Sizes(4, 0), Sizes(0, 4)),
        ({"rollingUpdate": {"maxSurge": 0, "maxUnavailable": 1}}, Sizes(4, 0), Sizes(3, 1)),
    ],
)
def test_how_far_it_gets_at_first(strategy: dict[str, object], now: Sizes, expected: Sizes) -> None:
    """A new Deployment creates all its Pods at once; an update only those that its strategy allows
    before a new Pod is ready.
    """
    assert first_wave(DeploymentSpec.of({"replicas": 4, "strategy": strategy}), now) == expected
