"""Tests for the number of replicas that a metric requires, with the tables of the real
calculator.
"""

import json
from pathlib import Path
from typing import Any

import pytest

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.api.times import to_text
from k8sedu.kube.controllers.autoscaling.replicas import (
    CPUInitialization,
    Proposal,
    Workload,
    propose_by_average,
    propose_by_share_per_pod,
    propose_by_total,
    propose_by_utilization,
    request_of,
)
from k8sedu.kube.controllers.runtime.metrics import MetricsError, Sample

NOW_MS, LONG_AGO = 10_000_000, "0001-01-01T00:00:00Z"
AGES_MS = {"hot": 0, "cool": 180_000, None: NOW_MS}
INITIALIZATION = CPUInitialization(initialization_ms=120_000, readiness_ms=10_000)
"""The initialization period, as in the tests of Kubernetes."""


def pod_of(case: dict[str, Any], place: int) -> Pod:
    """Return one Pod from a row of a table."""

    def said(name: str, otherwise: Any) -> Any:
        return case[name][place] if case.get(name) else otherwise

    requests = said("request_m_per_container", None)
    resources = {"requests": {"cpu": f"{requests}m"}} if requests is not None else {}
    containers = [{"name": name, "resources": resources} for name in "ab"]
    metadata = {
        "name": f"web-{place}",
        **({"deletionTimestamp": to_text(0)} if said("deleted", False) else {}),
    }
    ready = {
        "type": "Ready",
        "status": "True" if said("ready", True) else "False",
        "lastTransitionTime": LONG_AGO,
    }
    start = to_text(NOW_MS - AGES_MS[said("start", None)])
    status = {"phase": said("phase", "Running"), "startTime": start, "conditions": [ready]}
    return Pod.of({"metadata": metadata, "spec": {"containers": containers}, "status": status})


def workload(case: dict[str, Any], pods: int) -> Workload:
    """Return the Pods that the real calculator received."""
    found = tuple(pod_of(case, place) for place in range(pods))
    return Workload(
        found,
        replicas=case["current"],
        counted=case["current"],
        now_ms=NOW_MS,
        cpu_initialization=INITIALIZATION,
    )


def samples(values: list[int]) -> dict[str, Sample]:
    """Return one sample per Pod, taken when its condition last changed."""
    return {f"web-{place}": Sample(value, -(10**15), 60_000) for place, value in enumerate(values)}


def resource_row(case: dict[str, Any]) -> Proposal | str:
    """Return the result for a row about CPU."""
    pods = max(case["current"], len(case["request_m_per_container"]))
    used = samples([2 * value for value in case["usage_m_per_container"]])
    try:
        return propose_by_utilization(
            workload(case, pods), used, case["target_utilization"], resource="cpu"
        )
    except MetricsError as error:
        return str(error)


@pytest.mark.conformance("k8s/hpa.json")
def test_utilization_counts_as_the_real_one(conformance_path: Path) -> None:
    """Replicas, utilization and average equal those in the table, and so do errors about missing
    data.
    """
    for case in json.loads(conformance_path.read_text(encoding="utf-8"))["groups"][
        "replica_calculator_resource"
    ]:
        if "no metrics returned" in (case["error_contains"] or ""):
            continue  # the metrics source says so
        found = resource_row(case)
        if isinstance(found, str):
            assert case["error_contains"] in found, case["name"]
        else:
            expected = (
                case["expected_replicas"],
                case["expected_raw_m"],
                case["expected_utilization"],
            )
            assert found[:3] == expected, case["name"]


@pytest.mark.conformance("k8s/hpa.json")
def test_other_metrics_count_as_the_real_one(conformance_path: Path) -> None:
    """The result matches for metrics per Pod, for an object metric, and for an external metric."""
    for case in json.loads(conformance_path.read_text(encoding="utf-8"))["groups"][
        "replica_calculator_metric"
    ]:
        about, target = workload(case, case["current"]), case["target_m"]
        if case["kind"] == "pods":
            found = propose_by_average(about, samples(case["metric_m"]), target)
        else:
            found = (propose_by_share_per_pod if "per_pod" in case["kind"] else propose_by_total)(
                about, sum(case["metric_m"]), target
            )
        assert (found.replicas, found.value) == (
            case["expected_replicas"],
            case["expected_utilization"],
        ), case["name"]


def test_a_pod_of_which_nothing_is_known_never_turns_the_direction() -> None:
    """A Pod without metrics moves the result towards the current number of replicas, but never past
    it.
    """
    case = {"current": 2, "request_m_per_container": [500, 500]}
    for value in range(0, 3_000, 50):
        alone = propose_by_utilization(
            workload(case, 1)._replace(replicas=2), samples([value]), 100, resource="cpu"
        ).replicas
        found = propose_by_utilization(
            workload(case, 2), samples([value]), 100, resource="cpu"
        ).replicas
        assert (found - 2) * (value - 1_000) >= 0
        assert found <= max(2, alone)


@pytest.mark.parametrize(
    ("container", "expected"),
    [
        ("", "missing request for cpu in container b of Pod web"),
        ("a", 250),
        ("c", "container c not found in Pod web"),
    ],
)
def test_a_share_needs_a_request(container: str, expected: int | str) -> None:
    """Without a request, there is no utilization; a metric can refer to a single container."""
    containers = [{"name": "a", "resources": {"requests": {"cpu": "250m"}}}, {"name": "b"}]
    pod = Pod.of({"metadata": {"name": "web"}, "spec": {"containers": containers}})
    try:
        assert request_of(pod, "cpu", container) == expected
    except MetricsError as error:
        assert str(error) == expected  # noqa: PT017 (one table for both)


def test_a_pod_may_request_as_a_whole() -> None:
    """Requests at Pod level take precedence over those of the containers."""
    spec = {"resources": {"requests": {"cpu": "2"}}, "containers": [{"name": "a"}]}
    pod = Pod.of({"metadata": {"name": "web"}, "spec": spec})
    assert request_of(pod, "cpu") == 2_000
    with pytest.raises(MetricsError, match="missing pod-level request for memory in Pod web"):
        request_of(pod, "memory")
