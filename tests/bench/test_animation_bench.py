"""Measure how long an animation takes to build, and how this grows with the size of the system.

Building is what `play` does: it draws and encodes the forms for a page and for a slide. The form
for a phone is drawn later, when a page is written.
"""

from collections.abc import Callable
from functools import partial
from typing import Any

import pytest
from timing.clocks import in_units
from timing.goals import Expect, Target

from k8sedu import etcd, raft
from k8sedu.stage import Player
from k8sedu.trace import Trace

pytestmark = pytest.mark.bench

DURATION_MS = 3_000
SERVERS = 5
KEYS = 30

IN_SMALL: dict[str, Any] = {"DURATION_MS": 300, "SERVERS": 1, "KEYS": 1}


def built(play: Callable[[Trace], Player], trace: Trace) -> float:
    """Return the time that it takes to build all steps of an animation, even of a long run."""
    return in_units(lambda: play(trace).encoded(with_phone=False))


@pytest.mark.parametrize(("clients", "bound"), [(0, 10), (2, 13)])
def test_a_raft_animation_costs_a_few_simulations(expect: Expect, clients: int, bound: int) -> None:
    """A server of five crashes and restarts; with clients, the logs are drawn, too."""
    faults = [f"at {DURATION_MS // 3} crash n5", f"at {DURATION_MS // 2} restart n5"]
    run = partial(raft.simulate, seed=7, duration_ms=DURATION_MS, faults=faults, clients=clients)
    trace = run()
    built(Trace.play, trace)  # loads the modules
    what = f"building a Raft animation with {clients} clients / simulating it"
    expect(
        lambda: built(Trace.play, trace) / in_units(run),
        {what: Target(goal=10, bound=bound)},
        turns=5,
    )


def test_ten_times_the_servers(expect: Expect) -> None:
    """Both groups elect a leader and send heartbeats for the same time."""
    small, large = (
        raft.simulate(size=size, seed=7, duration_ms=DURATION_MS // 3)
        for size in (SERVERS, 10 * SERVERS)
    )
    built(Trace.play, small)
    expect(
        lambda: built(Trace.play, large) / built(Trace.play, small),
        {f"a Raft animation of {10 * SERVERS} servers / of {SERVERS}": Target(goal=15, bound=15)},
        turns=3,
    )


def test_ten_times_the_keys(expect: Expect) -> None:
    """Each key is put once, so the larger animation also has ten times the commands."""
    small, large = (
        etcd.run_commands(f"put /k{number} v" for number in range(keys))
        for keys in (KEYS, 10 * KEYS)
    )
    built(etcd.views.play, small)
    expect(
        lambda: built(etcd.views.play, large) / built(etcd.views.play, small),
        {f"an etcd animation of {10 * KEYS} keys / of {KEYS}": Target(goal=15, bound=15)},
    )
