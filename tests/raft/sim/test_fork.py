"""Tests for forks: the past is the same, and the future may differ."""

import pytest
from hypothesis import given, note, settings
from hypothesis import strategies as st

from k8sedu import raft
from k8sedu.raft.sim import SimulationError
from k8sedu.sim.faults import crash, partition, request
from k8sedu.sim.network import Network


@settings(max_examples=20, deadline=None)
@given(seed=st.integers(0, 2**32), share=st.floats(0, 0.95))
def test_the_past_of_a_fork_is_identical(seed: int, share: float) -> None:
    """A fork at any step has the same steps and frames up to the time of that step."""
    note(f"seed {seed}, share {share}")
    trace = raft.simulate(size=5, seed=seed, duration_ms=900, clients=1, network=Network(loss=0.02))
    step = trace[int(share * (len(trace) - 1))]
    at = f"{(step.time_us + 1) / 1000}ms"
    other = trace.fork(f"at {at} crash n1; timeout n2", at=at)
    past = [old for old in trace if old.time_us <= step.time_us and old.kind != "end"]
    assert list(other.steps[: len(past)]) == past
    assert trace.fork_point(other) >= len(past)


def test_a_fork_without_faults_is_the_same_run() -> None:
    """A fork without new faults equals the original run."""
    trace = raft.simulate(size=3, seed=3, duration_ms=700, clients=2)
    assert trace.fork(at=trace[20]).digest() == trace.digest()


def test_a_fork_forgets_the_old_future() -> None:
    """Planned faults after the time of the fork are removed."""
    trace = raft.simulate(
        size=3, seed=3, duration_ms=1_000, faults=[crash("n1", at_ms=300), crash("n2", at_ms=800)]
    )
    other = trace.fork([request("x=4", at_ms=600)], at=500)
    assert [step.actor for step in other.where("crash")] == ["n1"]


def test_forks_of_forks_keep_both_actions() -> None:
    """A fork of a fork keeps the user's actions of both."""
    trace = raft.simulate(size=5, seed=9, duration_ms=2_000)
    once = trace.fork([crash("n1", at_ms=500)], at=400)
    twice = once.fork([partition("n2 n3", at_ms=1_000)], at=900)
    assert [step.kind for step in twice if step.kind in ("crash", "partition")] == [
        "crash",
        "partition",
    ]
    assert once.fork_point(twice) > once.where("crash")[0].index


def test_a_fork_can_go_on_longer() -> None:
    """A fork can be longer than the original run, and then begins with all of it."""
    trace = raft.simulate(size=3, seed=1, duration_ms=500)
    longer = trace.fork(duration=1_000)
    assert longer.steps[: len(trace) - 1] == trace.steps[:-1]
    assert longer[-1].time_us == 1_000_000


def test_a_fault_before_the_fork_is_refused() -> None:
    """A fault before the time of the fork is rejected, because the past cannot change."""
    trace = raft.simulate(size=3, seed=1, duration_ms=500)
    with pytest.raises(SimulationError, match=r"'at 100 crash n1' is before the fork at"):
        trace.fork([crash("n1", at_ms=100)], at=300)
