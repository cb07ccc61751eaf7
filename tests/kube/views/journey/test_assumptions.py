"""A verdict lists what it has guessed, and nothing that the run has refuted."""

import pytest

from k8sedu import kube

POD = """
apiVersion: v1
kind: Pod
metadata: {name: web}
spec: {containers: [{name: web, image: "web:1", FIELD}]}
"""


def write_verdict(field):
    """Return the verdict on a Pod whose container has this field."""
    run = kube.simulate(POD.replace("FIELD", field), detailed_nodes=True, duration="15s")
    return " ".join(run.verdict().text().split())


@pytest.mark.parametrize(("limit", "is_assumed"), [("200Mi", True), ("200m", False)])
def test_a_refuted_memory_limit_is_not_assumed(limit, is_assumed):
    """With a fifth of a byte, no container starts."""
    text = write_verdict(f"resources: {{limits: {{memory: {limit}}}}}")
    assert (f"memory limit ({limit}) is enough" in text) is is_assumed


def test_a_guessed_probe_is_named_by_its_command():
    """Only the image knows whether this program succeeds."""
    assert "probes (check-db)" in write_verdict("readinessProbe: {exec: {command: [check-db]}}")


@pytest.mark.parametrize(
    ("pod_namespace", "account_namespace", "is_assumed"),
    [("", "", False), ("", "default", False), ("a", "a", False), ("a", "", True), ("", "b", True)],
)
def test_an_account_counts_only_in_its_namespace(pod_namespace, account_namespace, is_assumed):
    """A Pod cannot use the ServiceAccount of another namespace."""
    pod = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": "web", "namespace": pod_namespace},
        "spec": {"serviceAccountName": "robot", "containers": [{"name": "web", "image": "web:1"}]},
    }
    account = {
        "apiVersion": "v1",
        "kind": "ServiceAccount",
        "metadata": {"name": "robot", "namespace": account_namespace},
    }
    verdict = kube.simulate([account, pod], duration="10s", frames=False).verdict()
    assert ("ServiceAccount" in verdict.text()) is is_assumed
    assumption = f"robot exists in the namespace {pod_namespace or 'default'}"
    assert (assumption in verdict.text()) is is_assumed
