"""Tests for the controller that counts the usage of quotas."""

from typing import Any

from k8sedu.kube.api.objects import ResourceQuota
from k8sedu.kube.controllers.resourcequota import ResourceQuotaController


def test_what_is_gone_or_has_ended_is_given_back(cluster: Any) -> None:
    """Admission adds to the usage; the controller subtracts Pods that were deleted or have
    ended.
    """
    quota = {
        "apiVersion": "v1",
        "kind": "ResourceQuota",
        "metadata": {"name": "few"},
        "spec": {"hard": {"pods": "3", "services": "1"}},
    }
    cluster.server.create(quota, now_ms=0)
    controller = ResourceQuotaController(cluster.server)
    assert controller.run(now_ms=0) == ["count default/few: pods=0/3, services=0/1"]
    cluster.pods(3)
    cluster.service()
    used = cluster.server.get(ResourceQuota, "few").status.used
    assert {name: str(amount) for name, amount in used.items()} == {"pods": "3", "services": "1"}
    assert controller.run(now_ms=0) == []
    cluster.gone("web-0000")
    cluster.say("web-0001", ready=False, phase="Succeeded")
    assert controller.run(now_ms=0) == ["count default/few: pods=1/3, services=1/1"]
