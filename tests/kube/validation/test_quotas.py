"""Tests for the usage that counts towards a quota."""

from typing import Any

import pytest

from k8sedu.kube.api.kinds import read
from k8sedu.kube.validation.quotas import select_limited_resources, usage_of

GPU = "nvidia.com/gpu"
CONTAINER = {
    "name": "c",
    "resources": {"requests": {"cpu": "1", GPU: "2"}, "limits": {"memory": "1Gi", GPU: "2"}},
}
LB = {"type": "LoadBalancer", "ports": [{"port": 80}, {"port": 443, "nodePort": 30443}]}
CASES: dict[str, tuple[str, str, dict[str, Any], dict[str, str]]] = {
    "a pod": (
        "v1",
        "Pod",
        {"spec": {"containers": [CONTAINER]}},
        {
            "count/pods": "1",
            "pods": "1",
            "cpu": "1",
            "requests.cpu": "1",
            "requests.nvidia.com/gpu": "2",
            "limits.memory": "1Gi",
        },
    ),
    "a pod that has ended": (
        "v1",
        "Pod",
        {"spec": {"containers": [CONTAINER]}, "status": {"phase": "Succeeded"}},
        {"count/pods": "1"},
    ),
    "a workload": ("apps/v1", "Deployment", {}, {"count/deployments.apps": "1"}),
    "a node port": (
        "v1",
        "Service",
        {"spec": {"type": "NodePort", "ports": [{"port": 80}]}},
        {
            "count/services": "1",
            "services": "1",
            "services.nodeports": "1",
            "services.loadbalancers": "0",
        },
    ),
    "a balancer": (
        "v1",
        "Service",
        {"spec": LB},
        {
            "count/services": "1",
            "services": "1",
            "services.nodeports": "2",
            "services.loadbalancers": "1",
        },
    ),
    "a balancer that needs no ports": (
        "v1",
        "Service",
        {"spec": LB | {"allocateLoadBalancerNodePorts": False}},
        {
            "count/services": "1",
            "services": "1",
            "services.nodeports": "1",
            "services.loadbalancers": "1",
        },
    ),
    "a claim of a class": (
        "v1",
        "PersistentVolumeClaim",
        {"spec": {"storageClassName": "gold", "resources": {"requests": {"storage": "1Gi"}}}},
        {
            "count/persistentvolumeclaims": "1",
            "persistentvolumeclaims": "1",
            "requests.storage": "1Gi",
            "gold.storageclass.storage.k8s.io/persistentvolumeclaims": "1",
            "gold.storageclass.storage.k8s.io/requests.storage": "1Gi",
        },
    ),
}


@pytest.mark.parametrize(("version", "kind", "given", "expected"), CASES.values(), ids=CASES)
def test_what_counts(
    version: str, kind: str, given: dict[str, Any], expected: dict[str, str]
) -> None:
    """An object uses resources and counts as one of its kind, and a quota can limit each of
    these.
    """
    found = read({"apiVersion": version, "kind": kind, "metadata": {"name": "x"}, **given})
    assert {name: str(amount) for name, amount in usage_of(found).items()} == expected
    assert select_limited_resources(found, expected) == tuple(expected)
