"""Measure the nine curves of Figure 16 in a unit that is comparable between machines: SimPy
timeouts.
"""

from typing import Any

import pytest
from timing.clocks import in_units
from timing.goals import Expect, Target

from k8sedu.raft.sim.experiments import fig16

TRIALS = 1_000


IN_SMALL: dict[str, Any] = {"TRIALS": 1}


@pytest.mark.bench
def test_the_nine_curves(expect: Expect) -> None:
    """The benchmark runs a thousand trials of each of the nine curves in one process."""

    def draw() -> None:
        curves = fig16(trials=TRIALS, seed=0, workers=1)
        assert len(curves) == 9

    expect(
        lambda: in_units(draw) / 1e6,
        {"the curves of Figure 16 / 1M SimPy timeouts": Target(goal=30, bound=7)},
    )
