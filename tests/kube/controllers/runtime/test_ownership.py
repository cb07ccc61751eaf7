"""Tests for ownership of Pods."""

from typing import Any

import pytest

from k8sedu.kube.api.objects import Deployment, Pod, PodTemplateSpec, ReplicaSet
from k8sedu.kube.controllers.runtime.ownership import Dependents, has_template


def pod(name: str, owner: str, uid: str = "", phase: str = "Running", **metadata: Any) -> Pod:
    reference = {"kind": "ReplicaSet", "name": owner, "uid": uid, "controller": True}
    return Pod.of(
        {
            "metadata": {"name": name, "ownerReferences": [reference], **metadata},
            "status": {"phase": phase},
        }
    )


def test_a_namesake_manages_nothing() -> None:
    """If both sides have a UID, it decides, so an object with the same name is not the owner."""
    owner = ReplicaSet.of({"metadata": {"name": "web", "uid": "new"}})
    found = Dependents(
        [pod("a", "web", "old"), pod("b", "web", "new"), pod("c", "web"), pod("d", "other")]
    )
    assert [each.name for each in found.of(owner, Pod)] == ["b", "c"]


def test_who_has_ended_or_is_going_does_not_count() -> None:
    """A Pod that has ended or is terminating does not count, because its controller replaces it."""
    going = pod("g", "web", deletionTimestamp="2026-01-01T00:00:00Z")
    found = Dependents([pod("a", "web"), pod("done", "web", phase="Succeeded"), going])
    assert [
        each.name for each in found.active_pods(ReplicaSet.of({"metadata": {"name": "web"}}))
    ] == ["a"]


def test_pods_tell_of_a_replica_set_that_is_not_in_the_files() -> None:
    """If a ReplicaSet is not in the files, its name is derived from the Deployment's name and the
    hash of the template.
    """
    found = Dependents(
        [pod(name, "web-6d4c", labels={"pod-template-hash": "6d4c"}) for name in "ab"]
    )
    sets = found.replica_sets(Deployment.of({"metadata": {"name": "web"}}))
    assert [(each.name, each.spec.replicas) for each in sets] == [("web-6d4c", 2)]
    assert found.replica_sets(Deployment.of({"metadata": {"name": "we"}})) == ()


@pytest.mark.parametrize(("image", "expected"), [("nginx:1", True), ("nginx:2", False)])
def test_a_template_is_known_by_what_it_says(image: str, expected: bool) -> None:
    """Templates are compared without the defaults and labels that the server added to the stored
    one.
    """
    more = {
        "containers": [{"name": "c", "image": "nginx:1", "imagePullPolicy": "IfNotPresent"}],
        "dnsPolicy": "ClusterFirst",
    }
    stored = {
        "spec": {
            "template": {
                "metadata": {"labels": {"app": "x", "pod-template-hash": "6d4c"}},
                "spec": more,
            }
        }
    }
    template = PodTemplateSpec.of(
        {
            "metadata": {"labels": {"app": "x"}},
            "spec": {"containers": [{"name": "c", "image": image}]},
        }
    )
    assert has_template(ReplicaSet.of(stored), template) == expected
