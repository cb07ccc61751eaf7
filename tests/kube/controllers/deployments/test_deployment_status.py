"""Tests for the status of a Deployment's rollout, compared with upstream's tables."""

import json
from pathlib import Path

import pytest

from k8sedu.kube.api.objects.workloads import Deployment, DeploymentStatus
from k8sedu.kube.controllers.deployments.deployment_status import (
    CREATED,
    PROGRESSING,
    TIMED_OUT,
    condition_of,
    has_rollout_progressed,
    is_complete,
    rollout_status,
    set_deployment_condition,
)
from k8sedu.kube.controllers.deployments.revisions import ReplicaSetHistory


@pytest.mark.conformance("k8s/deployment_rolling.json")
def test_what_counts_as_progress_and_as_complete(conformance_path: Path) -> None:
    """Progress and completion depend only on the replica counts, as in the real controller."""
    groups = json.loads(conformance_path.read_text(encoding="utf-8"))["groups"]
    for case in groups["deployment_progressing"]:
        names = ("replicas", "updated_replicas", "ready_replicas", "available_replicas")
        before, after = (
            DeploymentStatus(**dict(zip(names, case[when], strict=True)))
            for when in ("before", "after")
        )
        assert has_rollout_progressed(before, after) == case["progressing"], case
    for case in groups["deployment_complete"]:
        status = DeploymentStatus(
            replicas=case["current"],
            updated_replicas=case["updated"],
            available_replicas=case["available"],
        )
        assert (
            is_complete(Deployment.of({"spec": {"replicas": case["desired"]}}), status)
            == case["complete"]
        ), case


@pytest.mark.parametrize(
    ("deadline_s", "elapsed_s", "expected"),
    [
        (10, 9, CREATED),
        (10, 10, CREATED),
        (10, 11, TIMED_OUT),
        (None, 599, CREATED),
        (None, 601, TIMED_OUT),
        (2**31 - 1, 11, ""),
    ],
)
def test_a_rollout_times_out(deadline_s: int | None, elapsed_s: int, expected: str) -> None:
    """A rollout times out after its deadline, 600 seconds by default, and never with the largest
    value.
    """
    status = set_deployment_condition(
        DeploymentStatus(), PROGRESSING, "True", CREATED, "", now_ms=0
    )
    found = Deployment.of({"spec": {"replicas": 1, "progressDeadlineSeconds": deadline_s}}).evolve(
        status=status
    )
    condition = condition_of(
        rollout_status(found, ReplicaSetHistory(None, ()), now_ms=1000 * elapsed_s), PROGRESSING
    )
    assert (condition.reason if condition else "") == expected
