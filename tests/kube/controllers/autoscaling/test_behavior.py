"""Tests for stabilization windows and policies, with the tables of the real controller."""

import json
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from k8sedu.kube.api.objects.autoscaling import ScalingBehavior
from k8sedu.kube.controllers.autoscaling.behavior import (
    DesiredReplicas,
    Memory,
    ReplicaRecord,
    apply_scaling_behavior,
    record_scale_event,
)
from k8sedu.kube.validation.defaults import SCALING_RULES

NOW_MS = 10_000_000


def rules(row: list[int]) -> dict[str, Any]:
    """Return scaling rules with a Pods policy and a percent policy; 0 leaves a policy out."""
    pods, pods_s, percent, percent_s = row
    said = [("Pods", pods, pods_s), ("Percent", percent, percent_s)]
    policies = [
        {"type": kind, "value": value, "periodSeconds": period}
        for kind, value, period in said
        if value
    ]
    return {"selectPolicy": "Max", "policies": policies, "stabilizationWindowSeconds": 0}


def pasts(values: list[int] | None) -> tuple[ReplicaRecord, ...]:
    """Return recent scaling events."""
    return tuple(
        ReplicaRecord(NOW_MS - 1_000 * place, value)
        for place, value in enumerate(values or (), start=1)
    )


@pytest.fixture
def tables(conformance_path: Path) -> dict[str, Any]:
    """Return the rows of each table by its name."""
    found: dict[str, Any] = json.loads(conformance_path.read_text(encoding="utf-8"))["groups"]
    return found


@pytest.mark.conformance("k8s/hpa.json")
def test_limits_are_those_of_the_real_one(tables: dict[str, Any], conformance_path: Path) -> None:
    """Minimum, maximum and rate limit the replicas, with and without policies; the condition names
    the one that applied.
    """
    for case in [*tables["limits_no_behavior"], *tables["behavior_rate"]]:
        behavior = None
        if "up_rules" in case:
            said = {
                name: rules(case[row])
                for name, row in (("scaleUp", "up_rules"), ("scaleDown", "down_rules"))
                if case[row]
            }
            behavior = ScalingBehavior.of({**SCALING_RULES, **said})
        memory = Memory(added=pasts(case.get("up_events")), removed=pasts(case.get("down_events")))
        desired_replicas = DesiredReplicas(
            case["current"], case["desired"], case["min"], case["max"]
        )
        found, _ = apply_scaling_behavior(desired_replicas, behavior, memory, now_ms=NOW_MS)
        assert (found.replicas, found.limited) == (case["expected"], case["condition"]), case


@pytest.mark.conformance("k8s/hpa.json")
def test_windows_are_those_of_the_real_one(tables: dict[str, Any], conformance_path: Path) -> None:
    """Within the window, scaling down uses the highest recommendation and scaling up the lowest; no
    more recommendations are stored than needed.
    """
    for case in [*tables["stabilize_no_behavior"], *tables["stabilize_behavior"]]:
        memory = Memory(
            recommended=tuple(
                ReplicaRecord(NOW_MS - 1_000 * age, value) for value, age in case["recs"]
            )
        )
        behavior = None
        if "up_window_s" in case:
            windows = {"scaleUp": case["up_window_s"], "scaleDown": case["down_window_s"]}
            free = [{"type": "Percent", "value": 100_000, "periodSeconds": 1}]
            said = {
                name: {"stabilizationWindowSeconds": window, "policies": free}
                for name, window in windows.items()
            }
            behavior = ScalingBehavior.of(said)
        found, after = apply_scaling_behavior(
            DesiredReplicas(case.get("current", 5), case["desired"], 0, 1_000),
            behavior,
            memory,
            now_ms=NOW_MS,
        )
        assert found.replicas == case["expected"], case
        assert len(after.recommended) == case.get("log_len", len(after.recommended)), case


@given(
    st.lists(st.tuples(st.integers(0, 40), st.integers(1, 600)), max_size=12),
    st.integers(1, 40),
    st.integers(1, 40),
)
def test_the_count_stays_between_the_bounds(
    recommended: list[tuple[int, int]], now: int, wanted: int
) -> None:
    """For any recommendation and any rules, the result is between the minimum and the maximum."""
    memory = Memory(tuple(ReplicaRecord(NOW_MS - 1_000 * age, value) for value, age in recommended))
    behavior = ScalingBehavior.of(
        {"scaleUp": rules([4, 15, 100, 15]), "scaleDown": rules([0, 0, 100, 15])}
    )
    for each in (None, behavior):
        found, _ = apply_scaling_behavior(
            DesiredReplicas(min(max(now, 2), 30), wanted, 2, 30), each, memory, now_ms=NOW_MS
        )
        assert 2 <= found.replicas <= 30


def test_a_policy_counts_what_was_done_in_its_period() -> None:
    """A policy of two Pods per minute adds two Pods per minute, no matter how often the controller
    runs.
    """
    said = {"type": "Pods", "value": 2, "periodSeconds": 60}
    behavior = ScalingBehavior.of(
        {"scaleUp": {"policies": [said]}, "scaleDown": {"policies": [said]}}
    )
    memory, count, seen = Memory(), 2, []
    for now_ms in range(0, 180_000, 15_000):
        found, memory = apply_scaling_behavior(
            DesiredReplicas(count, 20, 1, 20), behavior, memory, now_ms=now_ms
        )
        memory = (
            record_scale_event(memory, behavior, before=count, after=found.replicas, now_ms=now_ms)
            if found.replicas != count
            else memory
        )
        count = found.replicas
        seen.append(count)
    assert seen == [4, 4, 4, 4, 6, 6, 6, 6, 8, 8, 8, 8]
