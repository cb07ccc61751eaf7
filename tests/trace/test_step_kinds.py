"""Tests for the lists of the kinds of steps."""

from __future__ import annotations

from pkgutil import resolve_name

import pytest

from k8sedu.trace.step_kinds import KINDS

RUNS: dict[str, dict[str, object]] = {
    "raft": {"duration_ms": 1_500, "clients": 1, "faults": "at 900 crash n1"},
    "etcd": {"duration_ms": 3_000, "clients": 1, "faults": "at 2500 crash n1"},
    "docker": {"faults": "at 3s crash host"},
    "mesos": {"duration_ms": 4_000, "faults": "at 2s crash m1"},
    "swarm": {"duration_ms": 4_000, "faults": "at 2s crash m1"},
    "borg": {"duration_ms": 4_000, "faults": "at 2s crash m1"},
    "kube": {"duration_s": 3, "faults": "at 2s stop node-1"},
    "kube.scheduler": {"duration_ms": 4_000, "faults": "at 2s crash m1"},
    "kube.proxy": {"duration_ms": 2_000, "script": "at 1000 kill web-1"},
}


@pytest.mark.parametrize("system", RUNS)
def test_the_kinds_of_a_run_with_one_fault_are_listed(system: str) -> None:
    """Every system takes one fault without a list, and records only kinds that are listed."""
    simulate = resolve_name(f"k8sedu.{system}:simulate")
    key = "script" if system == "kube.proxy" else "faults"
    trace = simulate(**RUNS[system], frames=False)
    listed = {**RUNS[system], key: [RUNS[system][key]]}
    assert trace == simulate(**listed, frames=False)
    assert {step.kind for step in trace} <= KINDS[system.partition(".")[0]]
