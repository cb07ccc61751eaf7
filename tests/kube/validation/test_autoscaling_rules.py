"""Tests for the validation of autoscalers."""

from typing import Any

import pytest

from k8sedu.kube.api.objects import HorizontalPodAutoscaler
from k8sedu.kube.validation.autoscaling_rules import autoscaler_problems
from k8sedu.kube.validation.defaults import with_defaults
from k8sedu.kube.validation.validation import problems_of, problems_of_update

CPU = {
    "type": "Resource",
    "resource": {"name": "cpu", "target": {"type": "Utilization", "averageUtilization": 80}},
}


def problems(**spec: Any) -> list[str]:
    """Return the invalid fields."""
    said = {
        "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"},
        "maxReplicas": 10,
        **spec,
    }
    found = with_defaults(HorizontalPodAutoscaler.of({"metadata": {"name": "web"}, "spec": said}))
    return [problem.field for problem in autoscaler_problems(found)]


def test_three_lines_are_enough() -> None:
    """A target and a maximum are sufficient; all other fields have valid defaults."""
    assert problems() == []
    assert problems(behavior={"scaleDown": {"stabilizationWindowSeconds": 0}}) == []


@pytest.mark.parametrize(
    ("spec", "field"),
    [
        ({"minReplicas": 0}, "spec.minReplicas"),
        ({"maxReplicas": 0}, "spec.maxReplicas"),
        ({"scaleTargetRef": {"kind": "Deployment"}}, "spec.scaleTargetRef.name"),
        ({"metrics": [{"type": "Pods"}]}, "spec.metrics[0].pods"),
        ({"metrics": [{"resource": CPU["resource"]}]}, "spec.metrics[0].type"),
        (
            {"metrics": [CPU, {"type": "Resource", "resource": {"name": "cpu"}}]},
            "spec.metrics[1].resource.target.type",
        ),
        (
            {"behavior": {"scaleUp": {"stabilizationWindowSeconds": 3_601}}},
            "spec.behavior.scaleUp.stabilizationWindowSeconds",
        ),
        (
            {"behavior": {"scaleUp": {"policies": [{"type": "Pods", "value": 1}]}}},
            "spec.behavior.scaleUp.policies[0].periodSeconds",
        ),
    ],
)
def test_a_mistake_is_found_at_its_field(spec: dict[str, Any], field: str) -> None:
    """The first problem contains the path of the field in the manifest."""
    assert problems(**spec)[0] == field


def test_an_object_from_an_earlier_release_stays_editable() -> None:
    """Release 0.3.0 stored targets without an API group. Only a new error prevents an update."""
    spec = {"scaleTargetRef": {"kind": "Deployment", "name": "web"}, "maxReplicas": 10}
    old = with_defaults(HorizontalPodAutoscaler.of({"metadata": {"name": "web"}, "spec": spec}))
    assert problems_of(old)
    assert not problems_of_update(old.evolve(spec=old.spec.evolve(max_replicas=5)), old)
    wrong = problems_of_update(old.evolve(spec=old.spec.evolve(max_replicas=0)), old)
    assert {problem.field for problem in wrong} == {"spec.maxReplicas"}
