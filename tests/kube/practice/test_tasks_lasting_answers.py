"""Tests for answers that only look right at the moment of the check, and for their right twins."""

import json

import pytest

from k8sedu import kube
from k8sedu.kube.practice.manifests import patch, patch_pods


def backups(database: dict, keep: dict) -> dict:
    """Return the definition for `a-new-kind`, with more rules for its two fields."""
    fields = {
        "database": {"type": "string", **database},
        "keep": {"type": "integer", "minimum": 1, "maximum": 30, **keep},
    }
    spec = {"type": "object", "required": ["database"], "properties": fields}
    schema = {"type": "object", "required": ["spec"], "properties": {"spec": spec}}
    version = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": schema}}
    names = {"kind": "Backup", "plural": "backups", "shortNames": ["bk"]}
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": "backups.shop.example"},
        "spec": {
            "group": "shop.example",
            "scope": "Namespaced",
            "names": names,
            "versions": [version],
        },
    }


def verdict_of(task: str, *commands: str, manifest: dict | None = None) -> str:
    """Return the text of the verdict on some commands, or "solved"."""
    lines = (line if line.startswith("at ") else f"kubectl {line}" for line in commands)
    files = {"x.yaml": json.dumps(manifest)} if manifest else None
    verdict = kube.solves(task, "\n".join(lines), seed=1, files=files)
    return "solved" if verdict.holds else str(verdict)


EXCLUSIVE = {"minimum": 0, "maximum": 31, "exclusiveMinimum": True, "exclusiveMaximum": True}


@pytest.mark.parametrize(
    ("database", "keep", "expected"),
    [
        ({}, EXCLUSIVE, "solved"),
        ({}, {"enum": [1, 3, 30]}, "keep: 2}` is rejected"),
        ({"maxLength": 6}, {}, "is rejected or loses a field"),
        ({"nullable": True}, {}, "database: null"),
    ],
)
def test_a_schema_admits_exactly_the_valid_values(
    database: dict, keep: dict, expected: str
) -> None:
    """Its bounds may be exclusive."""
    assert expected in verdict_of("a-new-kind", "apply -f x.yaml", manifest=backups(database, keep))


OWN_NODE = {
    "nodeSelector": {"kubernetes.io/hostname": "node-4"},
    "tolerations": [{"key": "only", "operator": "Exists"}],
}
STARTUP = {"httpGet": {"port": 8080}, "periodSeconds": 10, "failureThreshold": 60}
OUT_OF_SERVICE = "taint nodes node-2 node.kubernetes.io/out-of-service=nodeshutdown:NoExecute"
NO_RETRY = patch("cronjob invoices", {"spec": {"jobTemplate": {"spec": {"backoffLimit": 0}}}})
MAIN_CONTAINER = {
    "type": "ContainerResource",
    "containerResource": {
        "name": "cpu",
        "container": "booking",
        "target": {"type": "Utilization", "averageUtilization": 60},
    },
}
ANSWERS = {
    "a taint moves no running Pod": (
        "a-node-of-its-own",
        ["taint nodes node-4 only=film:NoSchedule", patch_pods("deployment film", OWN_NODE)],
        "is also running on node-4",
    ),
    "Pods that are apart by chance": (
        "all-on-one-node",
        [patch_pods("deployment login", {"affinity": None}), "scale deploy login --replicas=6"],
        "no required rule keeps them apart",
    ),
    "a taint that is lifted for a moment": (
        "deaf-node",
        ["taint node node-4 hardware-", "at 30s taint node node-4 hardware=gpu:NoSchedule"],
        "could not replace its Pod on node-4",
    ),
    "a startup probe of ten minutes": (
        "exit-137",
        [
            patch_pods(
                "deployment search", {"containers": [{"name": "search", "startupProbe": STARTUP}]}
            )
        ],
        "The probes wait up to 600 seconds",
    ),
    "a taint instead of the cordon": (
        "forgotten-cordon",
        ["taint node node-2 r=1:NoSchedule", "uncordon node-1 node-2"],
        "solved",
    ),
    "the default history of one failed Job": (
        "invoiced-twice",
        [NO_RETRY, patch("job invoices-29453765", {"spec": {"parallelism": 0}})],
        "One hour has 12 runs",
    ),
    "a value replaces a reference": (
        "last-witness",
        ["set env deploy/price TENANT=plum-5179"],
        "solved",
    ),
    "a repair after four minutes of reading": ("ledger", [f"at 4m {OUT_OF_SERVICE}"], "solved"),
    "a healthy database is removed": (
        "ledger",
        [OUT_OF_SERVICE, "scale sts ledger --replicas=2"],
        "ledger-2",
    ),
    "a quota that is raised for a while": (
        "no-room-to-move",
        [
            patch("quota room", {"spec": {"hard": {"pods": "9"}}}),
            "at 4m " + patch("quota room", {"spec": {"hard": {"pods": "4"}}}),
        ],
        "ResourceQuota room was changed",
    ),
    "the load is in the main container, not in its sidecar": (
        "noon-sale",
        [patch("hpa booking --type=merge", {"spec": {"metrics": [MAIN_CONTAINER]}})],
        "solved",
    ),
}


@pytest.mark.parametrize(("task", "commands", "expected"), ANSWERS.values(), ids=ANSWERS)
def test_the_verdict_says_why(task: str, commands: list[str], expected: str) -> None:
    """A right answer is solved, and a wrong one gets its own reason."""
    assert expected in verdict_of(task, *commands)
