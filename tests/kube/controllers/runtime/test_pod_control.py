"""Tests for the creation of Pods in batches."""

from random import Random

import pytest
from support.service_manifests import build_pod

from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.api.objects import ObjectMeta, ReplicaSet
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.runtime.pod_control import PodControl


def test_a_failed_batch_awaits_its_created_pods() -> None:
    """The third Pod is refused, so the controller waits until it has seen the first two."""
    control = PodControl(ApiServer(Random(0)))
    owner = ReplicaSet(metadata=ObjectMeta(name="web", namespace="default"))
    control.expectations.expect(owner.key, creations=5, now_ms=0)
    with pytest.raises(ApiError):
        list(control.create(owner, [build_pod(name) for name in "abbcd"], 0))
    for _ in range(2):
        assert not control.expectations.are_met(owner.key, now_ms=0)
        control.expectations.observe_creation(owner.key)
    assert control.expectations.are_met(owner.key, now_ms=0)
