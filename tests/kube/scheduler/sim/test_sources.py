"""Forks of runs that release 0.6.0 has saved."""

from pathlib import Path

import pytest

from k8sedu.sim.reruns import DifferentPastError
from k8sedu.trace import Trace

STORED = Path(__file__).parent / "stored"


def test_a_run_in_which_a_node_joins_can_be_forked() -> None:
    """That release recorded the node as down and up, but neither picture nor fork does."""
    run = Trace.load(STORED / "join.jsonl")
    assert run.where("machine_down")
    for steps in (run.play().film.frames, run.fork("at 8s cordon a")):
        assert {step.kind for step in steps} & {"node_join", "machine_down"} == {"node_join"}


def test_a_run_with_a_late_replacement_cannot_be_forked() -> None:
    """Its past would differ today."""
    with pytest.raises(DifferentPastError, match=r"reproduce step \d+ .*simulate it again"):
        Trace.load(STORED / "replacement.jsonl").fork("at 8s cordon a")
