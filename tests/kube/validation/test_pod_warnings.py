"""Tests for warnings about valid but probably unintended settings of a Pod."""

from json import dumps
from typing import Any

import pytest

from k8sedu.kube.api.manifest import load
from k8sedu.kube.validation.affinity_rules import PREFERRED, REQUIRED
from k8sedu.kube.validation.pod_warnings import warnings_of

ZONE = "failure-domain.beta.kubernetes.io/zone"
SAID = 'deprecated since v1.17; use "topology.kubernetes.io/zone" instead'
NOBODY = "a null labelSelector results in matching no pod"
WARNINGS: dict[str, tuple[dict[str, Any], list[str]]] = {
    "nothing": ({"nodeSelector": {"kubernetes.io/os": "linux"}}, []),
    "selector": ({"nodeSelector": {ZONE: "a"}}, [f"nodeSelector[{ZONE}]: {SAID}"]),
    "affinity": (
        {
            "affinity": {
                "nodeAffinity": {
                    REQUIRED: {
                        "nodeSelectorTerms": [
                            {"matchExpressions": [{"key": ZONE, "operator": "Exists"}]}
                        ]
                    }
                }
            }
        },
        [
            f"affinity.nodeAffinity.{REQUIRED}.nodeSelectorTerms[0].matchExpressions[0].key: {ZONE}"
            f" is {SAID}"
        ],
    ),
    "spread": (
        {
            "topologySpreadConstraints": [
                {"maxSkew": 1, "topologyKey": "zone", "whenUnsatisfiable": "DoNotSchedule"}
            ]
        },
        [f"topologySpreadConstraints[0].labelSelector: {NOBODY}"],
    ),
    "neighbours": (
        {
            "affinity": {
                "podAntiAffinity": {
                    PREFERRED: [{"weight": 1, "podAffinityTerm": {"topologyKey": "zone"}}]
                }
            }
        },
        [f"affinity.podAntiAffinity.{PREFERRED}[0].podAffinityTerm.labelSelector: {NOBODY}"],
    ),
    "bytes": (
        {"containers": [{"name": "c", "resources": {"limits": {"memory": "512m", "cpu": "500m"}}}]},
        [
            'containers[0].resources.limits[memory]: fractional byte value "512m" is invalid, must'
            " be an integer"
        ],
    ),
}


@pytest.mark.parametrize(("spec", "expected"), WARNINGS.values(), ids=WARNINGS)
@pytest.mark.parametrize("kind", ["Pod", "Deployment", "CronJob"])
def test_each_is_told_with_its_path(kind: str, spec: dict[str, Any], expected: list[str]) -> None:
    """The warning contains the path, in a Pod and in a Pod template."""
    template = {"spec": spec}
    version, whole, field = {
        "Pod": ("v1", spec, "spec"),
        "Deployment": ("apps/v1", {"template": template}, "spec.template.spec"),
        "CronJob": (
            "batch/v1",
            {"jobTemplate": {"spec": {"template": template}}},
            "spec.jobTemplate.spec.template.spec",
        ),
    }[kind]
    (found,) = load(
        dumps({"apiVersion": version, "kind": kind, "metadata": {"name": "x"}, "spec": whole})
    )
    assert warnings_of(found) == [f"{field}.{each}" for each in expected]
