"""The built-in kubectl chooses the version of a custom resource as the real one does."""

import json

import pytest

from k8sedu.kube.sim.live import LiveCluster
from k8sedu.kube.sim.settings import Settings

BOAT = "{apiVersion: example.com/v1, kind: Boat, metadata: {name: ark}, spec: {seats: 2}}"


def version(name: str, most: int, *, is_old: bool) -> dict[str, object]:
    """Return a version with its own column and its own limit of seats."""
    spec = {"type": "object", "properties": {"seats": {"type": "integer", "maximum": most}}}
    return {
        "name": name,
        "served": True,
        "storage": is_old,
        "deprecated": is_old,
        "additionalPrinterColumns": [{"name": name, "type": "integer", "jsonPath": ".spec.seats"}],
        "schema": {"openAPIV3Schema": {"type": "object", "properties": {"spec": spec}}},
    }


@pytest.fixture
def cluster() -> LiveCluster:
    """Return a cluster with a boat, which is stored as v1beta1 and preferred as v1."""
    definition = {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": "boats.example.com"},
        "spec": {
            "group": "example.com",
            "scope": "Namespaced",
            "names": {"plural": "boats", "kind": "Boat"},
            "versions": [version("v1beta1", 99, is_old=True), version("v1", 10, is_old=False)],
        },
    }
    live = LiveCluster(settings=Settings(requests_per_s=0), seed=0)
    live.files.update({"crd.yaml": json.dumps(definition), "boat.yaml": BOAT})
    for name in ("crd", "boat"):
        assert live.type(f"apply -f {name}.yaml").exit == 0
        live.go_on(until_us=live.now_us + 1_000_000)
    return live


def test_a_command_uses_the_preferred_version(cluster: LiveCluster) -> None:
    """The columns, the apiVersion and the schema are those of v1."""
    assert cluster.type("get boats").lines[0].split()[:2] == ["NAME", "V1"]
    assert "apiVersion: example.com/v1" in cluster.type("get boat ark -o yaml").lines
    patched = cluster.type("""patch boat ark --type=merge -p '{"spec":{"seats":11}}'""")
    assert patched.problem.endswith("less than or equal to 10")
    assert cluster.type("apply -f boat.yaml").lines[0].endswith("unchanged")


def test_an_argument_chooses_another_version(cluster: LiveCluster) -> None:
    """A deprecated version answers with its own columns and a warning."""
    result = cluster.type("get boats.v1beta1.example.com")
    assert result.lines[0].split()[:2] == ["NAME", "V1BETA1"]
    assert result.problem == (
        "Warning: example.com/v1beta1 Boat is deprecated; use example.com/v1 Boat"
    )
