"""Tests for the hash in the names of ReplicaSets."""

import json
from pathlib import Path
from random import Random
from typing import Any

import pytest

from k8sedu.kube.api.objects import PodTemplateSpec
from k8sedu.kube.apiserver import ApiServer
from k8sedu.kube.controllers.runtime.controller_revisions import new_revision
from k8sedu.kube.controllers.runtime.template_hash import (
    is_same_template,
    safe_encode,
    template_hash,
)


@pytest.mark.conformance("k8s/replicaset.json")
def test_digits_are_written_as_the_real_one_does(conformance_path: Path) -> None:
    """The hash only contains characters that cannot form words."""
    for case in json.loads(conformance_path.read_text(encoding="utf-8"))["groups"]["template_hash"]:
        assert safe_encode(case["digits"]) == case["safe_encoded"]


WEB = {"name": "nginx", "image": "nginx:1.27"}
TUTORIAL = {**WEB, "ports": [{"containerPort": 80}], "env": [{"name": "COLOR", "value": "blue"}]}
LIMITS = {"limits": {"cpu": "200m", "memory": "512Mi"}}
SLIM = {
    "name": "nginx",
    "image": "registry.k8s.io/nginx-slim:0.21",
    "ports": [{"containerPort": 80, "name": "web"}],
}


@pytest.mark.parametrize(
    ("kind", "app", "container", "digest"),
    [
        ("Deployment", "web", WEB, "5974c5bb9c"),
        ("Deployment", "web", TUTORIAL, "548c945595"),
        ("Deployment", "web", {**TUTORIAL, "image": "nginx:1.161"}, "5fd9bc956"),
        (
            "Deployment",
            "web",
            {**TUTORIAL, "image": "nginx:1.29", "resources": LIMITS},
            "555bf685bf",
        ),
        ("StatefulSet", "nginx", SLIM, "768f5d9db4"),
        ("StatefulSet", "nginx", {**SLIM, "image": "registry.k8s.io/nginx-slim:0.24"}, "8bf95676f"),
    ],
)
def test_names_are_those_of_a_real_cluster(
    kind: str, app: str, container: dict[str, Any], digest: str
) -> None:
    """Kubernetes v1.35.6 gave the same hashes to these manifests."""
    template = {"metadata": {"labels": {"app": app}}, "spec": {"containers": [container]}}
    spec = {"selector": {"matchLabels": {"app": app}}, "template": template} | (
        {"serviceName": "web"} if kind == "StatefulSet" else {}
    )
    made = ApiServer(Random(1)).create(
        {"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": "web"}, "spec": spec}, now_ms=0
    )
    found = (
        template_hash(made.spec.template)
        if kind == "Deployment"
        else new_revision(made, 1).name.removeprefix("web-")
    )
    assert found == digest


def test_the_hash_follows_the_template() -> None:
    """Equal templates have equal hashes regardless of the order of fields; a collision count
    changes the hash, but the label of the ReplicaSet does not.
    """
    one = PodTemplateSpec.of({"metadata": {"labels": {"a": "1", "b": "2"}}})
    two = PodTemplateSpec.of({"metadata": {"labels": {"b": "2", "a": "1"}}})
    assert template_hash(one) == template_hash(two) != template_hash(one, 1)
    assert is_same_template(
        one,
        PodTemplateSpec.of(
            {"metadata": {"labels": {"a": "1", "b": "2", "pod-template-hash": "x"}}}
        ),
    )
