"""Measure the simulation of an autoscaler's day in SimPy timeouts, the cost of a simulation that
only waits.
"""

from typing import Any

import pytest
from timing.clocks import in_units
from timing.goals import Expect, Target

from k8sedu.kube.sim.autoscaling import autoscale

pytestmark = pytest.mark.bench

DAY_S = 86_400
DAY = "between 100/s and 2400/s every 24h, each takes 5ms"
"""At night two Pods are sufficient, and at noon 50 are needed."""


IN_SMALL: dict[str, Any] = {"DAY_S": 600}


def day() -> None:
    """Simulate a day: 5,760 syncs with up to 50 Pods, and a queue that is served every second."""
    trace = autoscale(DAY, duration_s=DAY_S, max_replicas=50)
    wanted = [step.detail.wanted for step in trace.where("status")]
    assert (len(wanted), max(wanted)) == (DAY_S // 15, 50)


def test_a_day(expect: Expect) -> None:
    """An autoscaler's day takes as long as a few million timeouts."""
    expect(
        lambda: in_units(day) / 1e6,
        {"an autoscaler's day / 1M SimPy timeouts": Target(goal=5, bound=4)},
    )
