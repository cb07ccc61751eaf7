"""Tests for workloads without Pods: the plan always gives the reason."""

import pytest

from k8sedu.kube.api import manifest
from k8sedu.kube.scheduler.builders import node
from k8sedu.kube.scheduler.dry_run.creation import Creation
from k8sedu.kube.scheduler.dry_run.plan import default_and_validate

TEMPLATE = (
    "template: {metadata: {labels: {a: b}}, spec: {containers: [{name: c, image: x}], nodeSelector:"
    " {gpu: 'true'}"
)
WORKLOADS = [
    (
        "apps/v1",
        "Deployment",
        f"replicas: 0, selector: {{matchLabels: {{a: b}}}}, {TEMPLATE}}}}}",
        "spec.replicas is 0",
    ),
    (
        "apps/v1",
        "DaemonSet",
        f"selector: {{matchLabels: {{a: b}}}}, {TEMPLATE}}}}}",
        "each node lacks a required label or has an untolerated taint",
    ),
    (
        "batch/v1",
        "Job",
        f"suspend: true, {TEMPLATE}, restartPolicy: Never}}}}",
        "spec.suspend is true",
    ),
    (
        "batch/v1",
        "Job",
        f"parallelism: 0, {TEMPLATE}, restartPolicy: Never}}}}",
        "spec.parallelism is 0",
    ),
]


@pytest.mark.parametrize(("version", "kind", "spec", "why"), WORKLOADS)
def test_the_reason_is_told(version: str, kind: str, spec: str, why: str) -> None:
    """The reason names the field in the spec."""
    found = manifest.load(
        f"apiVersion: {version}\nkind: {kind}\nmetadata: {{name: x}}\nspec: {{{spec}}}\n"
    )
    made = Creation([node("n1")], map(default_and_validate, found))
    assert (made.pods, made.refused, [(each.found.name, each.why.en) for each in made.idle]) == (
        [],
        [],
        [("x", why)],
    )
