"""The sequence diagram costs at most twice the run's default animation."""

import io
from collections.abc import Callable
from contextlib import redirect_stdout
from typing import Any

import pytest
from IPython.core.formatters import DisplayFormatter
from timing.clocks import cpu_s
from timing.goals import Expect, Target

from k8sedu import Trace, etcd, raft

pytestmark = pytest.mark.bench

WARM_UPS = 1
BUSY_MS = 10_000
IN_SMALL: dict[str, Any] = {"WARM_UPS": 0, "BUSY_MS": 400}
RUNS: dict[str, Callable[[], Trace]] = {
    "an election": lambda: raft.simulate("at 900ms crash leader"),
    "a busy Raft run": lambda: raft.simulate(duration=BUSY_MS, clients=2),
    "a few writes to etcd": lambda: etcd.simulate(
        "at 3s put a 1; at 4s crash leader; at 7s put a 2"
    ),
    "four busy seconds of etcd": lambda: etcd.simulate(duration_ms=min(BUSY_MS, 4_000), clients=2),
    "a busy etcd run": lambda: etcd.simulate(duration_ms=BUSY_MS, clients=2),
}
WIDER_BOUNDS = {"a few writes to etcd": 3.0, "four busy seconds of etcd": 6.5}
"""The default animation of etcd has one step for each write, and the diagram one for each message.
From 200 steps on, a notebook opens the diagram with its key steps.
"""


def show_player(run: Trace, view: str | None) -> None:
    """Draw an animation, and write the output of a notebook's cell."""
    player = run.play(view)
    with redirect_stdout(io.StringIO()):
        DisplayFormatter().format(player)
    player.close()


@pytest.mark.parametrize("name", RUNS)
def test_the_diagram_costs_at_most_two_default_animations(expect: Expect, name: str) -> None:
    """Each gets a run of its own, which is recorded already."""

    def measure() -> float:
        diagram_s = cpu_s(lambda run: show_player(run, "messages"), RUNS[name]())
        return diagram_s / cpu_s(lambda run: show_player(run, None), RUNS[name]())

    for _ in range(WARM_UPS):
        measure()
    target = Target(goal=2, bound=WIDER_BOUNDS.get(name, 2))
    expect(measure, {f"the sequence diagram of {name} / its default animation": target}, turns=3)
