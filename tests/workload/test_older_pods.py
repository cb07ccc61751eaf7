"""Tests for the Pods in runs that earlier releases have stored."""

from pathlib import Path

import pytest

from k8sedu.trace import Trace
from k8sedu.workload.placements import placements_of
from k8sedu.workload.pods import RunPods

COMPAT = Path(__file__).parents[1] / "compat"


@pytest.mark.parametrize("path", sorted(COMPAT.glob("*/traces/*scheduler*")), ids=lambda p: p.name)
def test_every_pod_of_the_frames_has_one_row(path: Path) -> None:
    """The table and the frames agree on the name, the task and the owner."""
    run = Trace.load(path)
    pods = RunPods(run)
    in_frames = {(pod.name, pod.task, pod.owner) for step in run for pod in pods.at(step).values()}
    rows = [(row.pod, row.task, row.owner or "") for row in placements_of(run)]
    assert sorted(rows) == sorted(in_frames)


def test_a_stored_run_has_owners_and_can_be_forked() -> None:
    """The owners come from its manifests, and are those that a new run records."""
    run = Trace.load(COMPAT / "0.6.0/traces/scheduler-deployment.jsonl.gz")
    assert [row.owner for row in placements_of(run)] == ["shop", "shop", "shop", None]
    assert placements_of(run.fork("at 2s cordon a")) == placements_of(run)
