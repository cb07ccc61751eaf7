"""Tests for eviction: no eviction violates a PodDisruptionBudget, and each allowed disruption is
used once.
"""

from typing import Any

import pytest

from k8sedu.kube.api.errors import (
    ApiError,
    ConflictError,
    ForbiddenError,
    NotFoundError,
    TooManyRequestsError,
)
from k8sedu.kube.api.objects import Pod, PodDisruptionBudget
from k8sedu.kube.apiserver import ApiServer

READY = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
UNREADY = {"phase": "Running", "conditions": [{"type": "Ready", "status": "False"}]}
VIOLATES = "Cannot evict pod as it would violate the pod's disruption budget."


def make_pod(server: ApiServer, name: str = "web", status: Any = READY) -> Pod:
    """Return a Pod on a node, with the status that its kubelet reports."""
    spec = {"containers": [{"name": "c", "image": "nginx"}], "nodeName": "n1"}
    server.create(
        {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {"name": name, "labels": {"app": "web"}},
            "spec": spec,
        },
        now_ms=0,
    )
    made: Pod = server.patch(Pod, name, {"status": status}, subresource="status")
    return made


def make_budget(
    server: ApiServer, name: str = "pdb", *, policy: str | None = None, **status: Any
) -> None:
    """Return a budget with the status that its controller has written."""
    spec = {"selector": {"matchLabels": {"app": "web"}}, "minAvailable": 1} | (
        {"unhealthyPodEvictionPolicy": policy} if policy else {}
    )
    server.create(
        {
            "apiVersion": "policy/v1",
            "kind": "PodDisruptionBudget",
            "metadata": {"name": name},
            "spec": spec,
        },
        now_ms=0,
    )
    server.patch(
        PodDisruptionBudget,
        name,
        {"status": {"observedGeneration": 1} | status},
        subresource="status",
    )


@pytest.mark.parametrize(
    ("pod", "policy", "budget", "cause"),
    [
        (
            READY,
            None,
            {"disruptionsAllowed": 0, "currentHealthy": 3, "desiredHealthy": 3},
            "needs 3 healthy pods and has 3 currently",
        ),
        (
            READY,
            "AlwaysAllow",
            {"disruptionsAllowed": 0, "currentHealthy": 2, "desiredHealthy": 3},
            "needs 3 healthy pods and has 2 currently",
        ),
        (
            READY,
            None,
            {"disruptionsAllowed": 0, "currentHealthy": 4, "desiredHealthy": 3},
            "does not allow evicting pods currently",
        ),
        (
            READY,
            None,
            {"disruptionsAllowed": 1, "observedGeneration": 0},
            "is still being processed by the server.",
        ),
        (
            READY,
            None,
            {
                "conditions": [
                    {
                        "type": "DisruptionAllowed",
                        "status": "False",
                        "reason": "SyncFailed",
                        "message": "no",
                    }
                ]
            },
            "does not allow evicting pods currently because it failed sync: no",
        ),
        (
            UNREADY,
            None,
            {"currentHealthy": 2, "desiredHealthy": 3},
            "needs 3 healthy pods and has 2 currently",
        ),
        (
            UNREADY,
            "IfHealthyBudget",
            {"currentHealthy": 0, "desiredHealthy": 0},
            "needs 0 healthy pods and has 0 currently",
        ),
        (UNREADY, None, {"currentHealthy": 3, "desiredHealthy": 3}, ""),
        (UNREADY, "AlwaysAllow", {"currentHealthy": 2, "desiredHealthy": 3}, ""),
        (READY, None, {"disruptionsAllowed": 1, "currentHealthy": 4, "desiredHealthy": 3}, ""),
        ({"phase": "Pending"}, None, {"currentHealthy": 2, "desiredHealthy": 3}, ""),
        ({"phase": "Failed"}, None, {"currentHealthy": 2, "desiredHealthy": 3}, ""),
    ],
)
def test_who_may_go(
    server: ApiServer, pod: Any, policy: str | None, budget: dict[str, Any], cause: str
) -> None:
    """The cases are those of the real server: a rejected eviction returns 429 with the cause and
    changes nothing.
    """
    made = make_pod(server, status=pod)
    make_budget(server, policy=policy, **budget)
    if not cause:
        server.evict("web", now_ms=0)
        assert all(each.metadata.deletion_timestamp for each in server.list(Pod).items)
        return
    with pytest.raises(TooManyRequestsError) as refusal:
        server.evict("web", now_ms=0)
    status = refusal.value.status()
    assert (status["code"], status["message"]) == (429, VIOLATES)
    assert status["details"]["causes"] == [
        {"reason": "DisruptionBudget", "message": f"The disruption budget pdb {cause}"}
    ]
    assert status["details"].get("retryAfterSeconds", 0) == (10 if "processed" in cause else 0)
    assert server.get(Pod, "web") == made


def test_the_last_permission_is_given_once(server: ApiServer) -> None:
    """Of two evictions at the same time, the first is recorded in the budget and the second is
    rejected, even if the controller has not counted again.
    """
    for name in ("a", "b"):
        make_pod(server, name)
    make_budget(server, disruptionsAllowed=1, currentHealthy=2, desiredHealthy=1)
    last = server.evict("a", now_ms=3_000)
    (target,) = (each for each in last.status.conditions if each.type == "DisruptionTarget")
    assert (target.status, target.reason, target.message) == (
        "True",
        "EvictionByEvictionAPI",
        "Eviction API: evicting",
    )
    assert last.metadata.deletion_grace_period_seconds == 30
    status = server.get(PodDisruptionBudget, "pdb").status
    assert (status.disruptions_allowed, status.disrupted_pods) == (0, {"a": "2026-01-01T00:00:03Z"})
    assert [(each.type, each.status, each.reason) for each in status.conditions] == [
        ("DisruptionAllowed", "False", "InsufficientPods")
    ]
    with pytest.raises(TooManyRequestsError):
        server.evict("b", now_ms=3_000)


def test_what_it_cannot_decide(server: ApiServer) -> None:
    """Several budgets for one Pod are a server error, too many pending evictions are forbidden, and
    a different Pod of the same name is not evicted.
    """
    make_pod(server)
    make_budget(
        server,
        disruptionsAllowed=1,
        disruptedPods={f"p{number}": "2026-01-01T00:00:00Z" for number in range(2001)},
    )
    with pytest.raises(
        ForbiddenError,
        match=r'poddisruptionbudget\.policy "pdb" is forbidden: DisruptedPods map too big',
    ):
        server.evict("web", now_ms=0)
    make_budget(server, "second", disruptionsAllowed=1)
    with pytest.raises(
        ApiError,
        match="more than one PodDisruptionBudget, which the eviction subresource does not support",
    ) as refusal:
        server.evict("web", now_ms=0)
    assert refusal.value.status()["code"] == 500
    with pytest.raises(ConflictError, match="UID in precondition"):
        server.evict("web", uid="other", now_ms=0)
    with pytest.raises(NotFoundError):
        server.evict("gone", now_ms=0)
    server.delete_collection(PodDisruptionBudget, now_ms=0)
    server.evict("web", grace_period_s=0, now_ms=0)
    assert not server.list(Pod).items
