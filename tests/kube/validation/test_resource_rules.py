"""Tests for valid resource names and amounts in containers, quotas and LimitRanges."""

from typing import Any

import pytest

from k8sedu.kube.api.objects import LimitRange, ResourceQuota
from k8sedu.kube.api.objects.pod import ResourceRequirements
from k8sedu.kube.validation.defaults import with_defaults
from k8sedu.kube.validation.resource_rules import container_problems
from k8sedu.kube.validation.validation import problems_of

GPU = "nvidia.com/gpu"
BOTH = (
    "must be a standard resource type or fully qualified",
    "must be a standard resource for containers",
)
CONTAINERS: dict[str, tuple[dict[str, Any], list[str]]] = {
    "what there is": (
        {
            "requests": {"cpu": "1", "memory": "1Gi", "ephemeral-storage": "1Gi"},
            "limits": {GPU: "1"},
        },
        [],
    ),
    "a misspelt name": (
        {"requests": {"cpus": "1"}},
        [f'r.requests[cpus]: Invalid value: "cpus": {why}' for why in BOTH],
    ),
    "a quota's name": (
        {"requests": {"storage": "500Gi"}},
        [f'r.requests[storage]: Invalid value: "storage": {BOTH[1]}'],
    ),
    "a limit of it": (
        {"limits": {"requests.cpu": "1"}},
        [f'r.limits[requests.cpu]: Invalid value: "requests.cpu": {BOTH[1]}'],
    ),
    "a request above its limit": (
        {"requests": {"memory": "2Gi"}, "limits": {"memory": "1Gi"}},
        ['r.requests: Invalid value: "2Gi": must be less than or equal to memory limit of 1Gi'],
    ),
    "fewer devices than the limit": (
        {"requests": {GPU: "1"}, "limits": {GPU: "2"}},
        [f'r.requests: Invalid value: "1": must be equal to {GPU} limit of 2'],
    ),
    "huge pages alone": (
        {"requests": {"hugepages-2Mi": "4Mi"}, "limits": {"hugepages-2Mi": "4Mi"}},
        ["r: Forbidden: HugePages require cpu or memory"],
    ),
    "a domain that may not be": (
        {"limits": {"requests.example.com/a": "1"}},
        [
            'r.limits[requests.example.com/a]: Invalid value: "requests.example.com/a": doesn\'t'
            " follow extended resource name standard"
        ],
    ),
}


@pytest.mark.parametrize(("given", "expected"), CONTAINERS.values(), ids=CONTAINERS)
def test_a_container_asks_for_what_there_is(given: dict[str, Any], expected: list[str]) -> None:
    """Unknown resource names and contradictory amounts are rejected with the API server's
    message.
    """
    assert [
        problem.sentence for problem in container_problems(ResourceRequirements.of(given), "r")
    ] == expected


def test_a_quota_knows_more_names() -> None:
    """A quota can limit objects, requests, limits and StorageClasses; any other name is
    rejected.
    """
    good = {
        "pods": "1",
        "requests.cpu": "1",
        "limits.memory": "1Gi",
        "count/deployments.apps": "2",
        "services.nodeports": "0",
        "requests.nvidia.com/gpu": "1",
        "gold.storageclass.storage.k8s.io/requests.storage": "1Gi",
    }
    quota = ResourceQuota.of(
        {"metadata": {"name": "q", "namespace": "default"}, "spec": {"hard": good}}
    )
    assert problems_of(quota) == []
    wrong = quota.evolve(spec=quota.spec.evolve(hard={"limits.storage": quota.spec.hard["pods"]}))
    assert [problem.message for problem in problems_of(wrong)][-1].endswith(
        "must be a standard resource for quota"
    )


def limits(**item: Any) -> LimitRange:
    return LimitRange.of(
        {
            "metadata": {"name": "l", "namespace": "default"},
            "spec": {"limits": [{"type": "Container", **item}]},
        }
    )


@pytest.mark.parametrize(
    ("item", "default", "asked"),
    [
        ({"max": {"cpu": "800m"}, "min": {"cpu": "200m"}}, "800m", "800m"),
        ({"default": {"cpu": "1"}}, "1", "1"),
        ({"default": {"cpu": "1"}, "defaultRequest": {"cpu": "500m"}}, "1", "500m"),
        ({"min": {"cpu": "200m"}}, None, "200m"),
    ],
)
def test_limits_follow_from_each_other(
    item: dict[str, Any], default: str | None, asked: str
) -> None:
    """A maximum becomes the default limit, a default limit the default request, and a minimum the
    default request if there is none.
    """
    found = with_defaults(limits(**item)).spec.limits[0]
    assert (
        found.default.get("cpu") and str(found.default["cpu"]),
        str(found.default_request["cpu"]),
    ) == (default, asked)


def test_limits_are_in_order() -> None:
    """A minimum must not exceed the maximum, and a default must be between them."""
    wrong = with_defaults(limits(min={"cpu": "2"}, max={"cpu": "1"}))
    assert (
        problems_of(wrong)[0].sentence
        == 'spec.limits[0].min[cpu]: Invalid value: "2": min value 2 is greater than max value 1'
    )
    pods = limits(default={"cpu": "1"})
    pods = pods.evolve(spec=pods.spec.evolve(limits=(pods.spec.limits[0].evolve(type="Pod"),)))
    assert [problem.sentence for problem in problems_of(pods)] == [
        "spec.limits[0].default: Forbidden: may not be specified when `type` is 'Pod'"
    ]
