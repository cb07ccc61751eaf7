"""Tests for API versions: versions that a release serves are accepted, and for all others there is
advice.
"""

import pytest

from k8sedu.kube.api.schema.served import REMOVED_VERSIONS, is_served, why_not_served


@pytest.mark.parametrize(
    ("version", "kind", "release", "advice"),
    [
        (
            "policy/v1beta1",
            "PodDisruptionBudget",
            None,
            "removed in Kubernetes 1.25; write apiVersion: policy/v1",
        ),
        (
            "policy/v1beta1",
            "PodSecurityPolicy",
            None,
            "removed in Kubernetes 1.25 and has no successor",
        ),
        (
            "autoscaling/v2beta2",
            "HorizontalPodAutoscaler",
            None,
            "removed in Kubernetes 1.26; write apiVersion: autoscaling/v2",
        ),
        (
            "flowcontrol.apiserver.k8s.io/v1beta3",
            "FlowSchema",
            32,
            "removed in Kubernetes 1.32; write apiVersion: flowcontrol.apiserver.k8s.io/v1",
        ),
        (
            "resource.k8s.io/v1",
            "ResourceClaim",
            33,
            "not in Kubernetes 1.33; it was added in 1.34; write apiVersion: resource.k8s.io/v1beta2",
        ),
        ("networking.k8.io/v1", "Ingress", None, "; write apiVersion: networking.k8s.io/v1"),
        ("V1", "Pod", None, "; write apiVersion: v1"),
        ("v1", "Ｐｏｄ", None, "; did you mean kind: Pod?"),
        ("v1", "deployment", None, "; did you mean apiVersion: apps/v1, kind: Deployment?"),
    ],
)
def test_advice(version: str, kind: str, release: int | None, advice: str) -> None:
    """The advice says when a version was removed and what to write instead."""
    told = why_not_served(version, kind, release)
    assert told.startswith(f'no matches for kind "{kind}" in version "{version}"')
    assert told.endswith(advice)


CUSTOM = (
    "serving.knative.dev/v1 Service",
    "apps.kruise.io/v1alpha1 StatefulSet",
    "batch.volcano.sh/v1alpha1 Job",
    "gateway.networking.k8s.io/v1 Gateway",
    "snapshot.storage.k8s.io/v1 VolumeSnapshot",
)


@pytest.mark.parametrize("version", CUSTOM)
def test_custom_resources_pass(version: str) -> None:
    """Custom resources are accepted, even if they have the name of a Kubernetes kind."""
    assert why_not_served(*version.split()) == ""


def test_what_is_gone_is_served_nowhere() -> None:
    """The two lists are consistent: a removed version is not served."""
    assert not [key for key in REMOVED_VERSIONS for release in (22, 35) if is_served(*key, release)]
