"""Tests for the sizes of ReplicaSets during an update, compared with upstream's tables."""

import json
from pathlib import Path
from typing import Any

import pytest

from k8sedu.kube.api.objects import Deployment, ReplicaSet
from k8sedu.kube.controllers.deployments.revisions import (
    DESIRED_REPLICAS_ANNOTATION,
    MAX_REPLICAS_ANNOTATION,
    ReplicaSetHistory,
)
from k8sedu.kube.controllers.deployments.rolling import (
    Resize,
    rescale_replica_sets,
    scale_down_old_sets,
)


def deployment(replicas: int, surge: int, unavailable: int = 0) -> Deployment:
    """Return a Deployment with these bounds."""
    strategy = {
        "type": "RollingUpdate",
        "rollingUpdate": {"maxSurge": surge, "maxUnavailable": unavailable},
    }
    return Deployment.of(
        {"metadata": {"name": "web"}, "spec": {"replicas": replicas, "strategy": strategy}}
    )


def replica_set(name: str, size: int, available: int = 0, **metadata: Any) -> ReplicaSet:
    """Return a ReplicaSet of a given size."""
    status = {"replicas": size, "availableReplicas": available}
    return ReplicaSet.of(
        {"metadata": {"name": name, **metadata}, "spec": {"replicas": size}, "status": status}
    )


@pytest.mark.conformance("k8s/deployment_rolling.json")
def test_scaling_keeps_the_proportions(conformance_path: Path) -> None:
    """If the number of replicas changes during an update, all ReplicaSets scale in proportion, and
    the largest gets the rest from rounding.
    """
    ages = {
        "older": "2026-01-01T00:00:01Z",
        "old": "2026-01-01T00:00:02Z",
        "new": "2026-01-01T00:00:03Z",
    }
    for case in json.loads(conformance_path.read_text(encoding="utf-8"))["groups"][
        "proportional_scale"
    ]:
        notes = {
            DESIRED_REPLICAS_ANNOTATION: str(case["old_replicas"]),
            MAX_REPLICAS_ANNOTATION: str(case["old_replicas"] + case["old_surge"]),
        }
        sets = {
            age: replica_set(name, size, creationTimestamp=ages[age], annotations=notes)
            for name, size, age in case["rs"]
        }
        replica_sets = ReplicaSetHistory(
            sets.get("new"), tuple(sets[age] for age in ("older", "old") if age in sets)
        )
        sizes = {name: size for name, size, _ in case["rs"]}
        sizes |= {
            found.name: after
            for found, _, after in rescale_replica_sets(
                deployment(case["new_replicas"], case["new_surge"]), replica_sets
            )
        }
        assert sizes == case["expected"], case["name"]


@pytest.mark.conformance("k8s/deployment_rolling.json")
def test_old_ones_shrink_as_far_as_they_may(conformance_path: Path) -> None:
    """Unavailable Pods are deleted first, and new Pods that are not available yet delay the other
    deletions.
    """
    for case in json.loads(conformance_path.read_text(encoding="utf-8"))["groups"]["reconcile_old"]:
        old = replica_set("old", case["old"], case["old_available"])
        replica_sets = ReplicaSetHistory(
            replica_set("new", case["new"], case["new_available"]), (old,)
        )
        done = scale_down_old_sets(
            deployment(case["deployment"], case["max_surge"], case["max_unavailable"]), replica_sets
        )
        assert (done[-1].after if done else case["old"]) == case["expected_old"], case
        assert bool(done) == case["scaled"], case


def test_a_status_that_is_behind_lets_nobody_go() -> None:
    """If the old ReplicaSet was just scaled from 8 to 5 but its status still has 8 Pods, it is not
    scaled down again.
    """
    behind = ReplicaSetHistory(replica_set("new", 5, 5), (replica_set("old", 5, 8),))
    assert scale_down_old_sets(deployment(10, 0, 2), behind) == []
    seen = replica_set("old", 5, 5)
    assert scale_down_old_sets(deployment(10, 0, 2), behind._replace(old=(seen,))) == [
        Resize(seen, 5, 3)
    ]
