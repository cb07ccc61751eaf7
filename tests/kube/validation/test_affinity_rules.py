"""Tests for affinity in a Pod: invalid rules are rejected with the API server's message."""

from typing import Any

import pytest

from k8sedu.kube.api.objects.affinity import Affinity
from k8sedu.kube.validation.affinity_rules import PREFERRED, REQUIRED, affinity_problems


def nodes(**requirement: Any) -> dict[str, Any]:
    return {
        "nodeAffinity": {
            REQUIRED: {
                "nodeSelectorTerms": [{"matchExpressions": [{"key": "disktype", **requirement}]}]
            }
        }
    }


WHERE = f"nodeAffinity.{REQUIRED}.nodeSelectorTerms"
NEAR = {"labelSelector": {"matchLabels": {"app": "a"}}}
PROBLEMS: dict[str, tuple[dict[str, Any], list[str]]] = {
    "good": (nodes(operator="In", values=["ssd"]), []),
    "no term": (
        {"nodeAffinity": {REQUIRED: {}}},
        [f"{WHERE}: Required value: must have at least one node selector term"],
    ),
    "no values": (
        nodes(operator="In"),
        [
            f"{WHERE}[0].matchExpressions[0].values: Required value: must be specified when"
            " `operator` is 'In' or 'NotIn'"
        ],
    ),
    "values of nothing": (
        nodes(operator="Exists", values=["ssd"]),
        [
            f"{WHERE}[0].matchExpressions[0].values: Forbidden: may not be specified when"
            " `operator` is 'Exists' or 'DoesNotExist'"
        ],
    ),
    "two bounds": (
        nodes(operator="Gt", values=["1", "2"]),
        [
            f"{WHERE}[0].matchExpressions[0].values: Required value: must be specified single value"
            " when `operator` is 'Lt' or 'Gt'"
        ],
    ),
    "no weight": (
        {"podAntiAffinity": {PREFERRED: [{"podAffinityTerm": {**NEAR, "topologyKey": "zone"}}]}},
        [f"podAntiAffinity.{PREFERRED}[0].weight: Invalid value: 0: must be in the range 1-100"],
    ),
    "no topology": (
        {"podAffinity": {REQUIRED: [NEAR]}},
        [f"podAffinity.{REQUIRED}[0].topologyKey: Required value: can not be empty"],
    ),
}


@pytest.mark.parametrize(("found", "expected"), PROBLEMS.values(), ids=PROBLEMS)
def test_problems(found: dict[str, Any], expected: list[str]) -> None:
    """The error contains the path of the rule and the reason."""
    assert [problem.sentence for problem in affinity_problems(Affinity.of(found), "a")] == [
        f"a.{each}" for each in expected
    ]
