"""Measure Raft's events and the film of an election in SimPy timeouts."""

from functools import partial
from typing import Any

import pytest
from timing.clocks import in_units
from timing.goals import Expect

from k8sedu import raft
from k8sedu.trace import Trace

pytestmark = pytest.mark.bench

DURATION_MS = 3_000


IN_SMALL: dict[str, Any] = {"DURATION_MS": 300}


def events(trace: Trace) -> int:
    """Return the number of messages delivered to servers and clients, and of expired timers."""
    timers = ("heartbeat_timeout", "election_timeout")
    return sum(
        1
        for step in trace
        if step.kind.startswith("receive_") or step.kind == "client_reply" or step.kind in timers
    )


@pytest.mark.parametrize(("frames", "bound"), [(False, 27), (True, 55)])
def test_timeouts_per_event(expect: Expect, frames: bool, bound: float) -> None:
    """An event in a group of five with clients costs a few timeouts; with frames, every invariant
    is checked, too.
    """
    run = partial(raft.simulate, size=5, seed=1, duration_ms=DURATION_MS, clients=5, frames=frames)
    count = events(run())
    what = f"a Raft event {'with' if frames else 'without'} frames / SimPy timeout"
    expect(lambda: in_units(run) / count, {what: bound}, turns=9)


def test_the_film_of_an_election(expect: Expect) -> None:
    """The benchmark creates the HTML file for a run of 200 steps in which the leader fails."""
    faults = ["at 400 request x=4", "at 600 crash n5", "at 1200 restart n5"]
    trace = raft.simulate(size=5, seed=7, duration_ms=1_500, faults=faults)
    expect(
        lambda: in_units(lambda: trace.play().to_html()) / 1e6,
        {"the film of an election / 1M SimPy timeouts": 0.19},
        turns=5,
    )
