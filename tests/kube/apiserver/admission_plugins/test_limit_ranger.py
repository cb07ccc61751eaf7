"""Tests for LimitRanges: the defaults of a container, and what is rejected. The cases are from the
Kubernetes documentation.
"""

from typing import Any

import pytest

from k8sedu.kube.api.errors import ForbiddenError
from k8sedu.kube.api.objects import LimitRange, PersistentVolumeClaim
from k8sedu.kube.apiserver.admission_plugins.limit_ranger import (
    ANNOTATION,
    check_limit_ranges,
    set_default_limits,
)
from k8sedu.kube.apiserver.lookup import Objects
from k8sedu.kube.validation.defaults import with_defaults


def limited(*items: dict[str, Any]) -> Objects:
    given = [{"type": "Container"} | item for item in items]
    return Objects(
        [
            with_defaults(
                LimitRange.of(
                    {"metadata": {"name": "l", "namespace": "default"}, "spec": {"limits": given}}
                )
            )
        ]
    )


DEFAULTS = {"default": {"memory": "512Mi"}, "defaultRequest": {"memory": "256Mi"}}


@pytest.mark.parametrize(
    ("said", "expected"),
    [
        ({}, ("256Mi", "512Mi")),
        ({"limits": {"memory": "1Gi"}}, ("1Gi", "1Gi")),
        ({"requests": {"memory": "128Mi"}}, ("128Mi", "512Mi")),
    ],
)
def test_defaults_of_a_namespace(
    a_pod: Any, said: dict[str, Any], expected: tuple[str, str]
) -> None:
    """A container without resources gets the default request and limit; a limit alone also becomes
    the request; a request alone gets the default limit.
    """
    resources = set_default_limits(limited(DEFAULTS), a_pod(**said)).spec.containers[0].resources
    assert (str(resources.requests["memory"]), str(resources.limits["memory"])) == expected


def test_what_was_added_is_told(a_pod: Any) -> None:
    """An annotation names the added values, as `kubectl describe` shows them; a second pass adds
    nothing.
    """
    known = limited(DEFAULTS | {"max": {"cpu": "800m"}})
    found = set_default_limits(known, a_pod(initContainers=[{"name": "i", "image": "x"}]))
    assert (
        found.metadata.annotations[ANNOTATION]
        == "LimitRanger plugin set: cpu, memory request for container c; cpu, memory limit for"
        " container c; cpu, memory request for init container i; cpu, memory limit for init"
        " container i"
    )
    assert set_default_limits(known, found) is found


CPU = {"min": {"cpu": "200m"}, "max": {"cpu": "800m"}}
REFUSED: dict[str, tuple[dict[str, Any], dict[str, Any], str]] = {
    "too much": (
        CPU,
        {"limits": {"cpu": "1500m"}, "requests": {"cpu": "500m"}},
        "maximum cpu usage per Container is 800m, but limit is 1500m",
    ),
    "too little": (
        CPU,
        {"limits": {"cpu": "800m"}, "requests": {"cpu": "100m"}},
        "minimum cpu usage per Container is 200m, but request is 100m",
    ),
    "no limit": (
        {"type": "Pod", "max": {"memory": "1Gi"}},
        {},
        "maximum memory usage per Pod is 1Gi.  No limit is specified",
    ),
    "no request": (
        {"type": "Pod", "min": {"memory": "1Gi"}},
        {},
        "minimum memory usage per Pod is 1Gi.  No request is specified",
    ),
    "too far apart": (
        {"maxLimitRequestRatio": {"memory": "2"}},
        {"limits": {"memory": "300Mi"}, "requests": {"memory": "100Mi"}},
        "memory max limit to request ratio per Container is 2, but provided ratio is 3.000000",
    ),
    "a ratio of nothing": (
        {"maxLimitRequestRatio": {"cpu": "2"}},
        {},
        (
            "cpu max limit to request ratio per Container is 2, but no request is specified or"
            " request is 0"
        ),
    ),
    "twice": (
        {"max": {"cpu": "1", "memory": "1Gi"}},
        {"limits": {"cpu": "2", "memory": "2Gi"}},
        (
            "[maximum cpu usage per Container is 1, but limit is 2, maximum memory usage per"
            " Container is 1Gi, but limit is 2Gi]"
        ),
    ),
}


@pytest.mark.parametrize(("item", "said", "why"), REFUSED.values(), ids=REFUSED)
def test_bounds_of_a_namespace(
    a_pod: Any, item: dict[str, Any], said: dict[str, Any], why: str
) -> None:
    """The message is the server's own, with every violation of one LimitRange."""
    with pytest.raises(ForbiddenError) as refusal:
        check_limit_ranges(limited(item), a_pod(**said))
    assert str(refusal.value) == f'pods "p" is forbidden: {why}'


def test_a_pod_counts_as_a_whole(a_pod: Any) -> None:
    """A limit for Pods applies to the sum of its containers, even if each container is within its
    own limit.
    """
    known = limited({"type": "Pod", "max": {"cpu": "1"}})
    check_limit_ranges(known, a_pod(limits={"cpu": "1"}))
    two = [{"name": name, "image": "x", "resources": {"limits": {"cpu": "600m"}}} for name in "ab"]
    with pytest.raises(ForbiddenError, match="maximum cpu usage per Pod is 1, but limit is 1200m"):
        check_limit_ranges(known, a_pod(containers=two))


@pytest.mark.parametrize(
    ("size", "why"),
    [("500Mi", "minimum .* 1Gi, but request is 500Mi"), ("3Gi", "maximum .* 2Gi, but .* 3Gi")],
)
def test_claims_have_bounds_too(size: str, why: str) -> None:
    """A LimitRange may restrict the size of a PVC."""
    known = limited(
        {"type": "PersistentVolumeClaim", "min": {"storage": "1Gi"}, "max": {"storage": "2Gi"}}
    )
    claim = {
        "metadata": {"name": "d", "namespace": "default"},
        "spec": {"resources": {"requests": {"storage": size}}},
    }
    with pytest.raises(ForbiddenError, match=f'persistentvolumeclaims "d" is forbidden: {why}'):
        check_limit_ranges(known, PersistentVolumeClaim.of(claim))
