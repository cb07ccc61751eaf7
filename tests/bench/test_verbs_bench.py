"""Measure what a slider waits for: a default run and its chart, compared with a line chart."""

from __future__ import annotations

from typing import Any

import pytest
from support.subjects import SUBJECTS
from timing.clocks import cpu_s
from timing.goals import Expect, Target
from timing.line_chart import draw_line_chart, render_png

pytestmark = pytest.mark.bench

WARM_UPS = 1
GOAL = 4
WIDER_BOUNDS = {"borg": 6.5, "scheduler": 13}
"""Without arguments, these simulate 18 jobs for 30 s, which alone takes the time of the goal or
more. A smaller default would change the results of existing programs. These bounds only keep the
two from getting slower.
"""

IN_SMALL: dict[str, Any] = {"WARM_UPS": 0}


@pytest.mark.parametrize("name", SUBJECTS)
def test_a_run_and_its_chart_cost_a_few_line_charts(expect: Expect, name: str) -> None:
    """Both are rendered to PNG, after imports and fonts are loaded."""
    subject = SUBJECTS[name]

    def draw_run() -> None:
        subject.simulate().plot(subject.view)
        render_png()

    def measure() -> float:
        return cpu_s(draw_run) / cpu_s(draw_line_chart)

    for _ in range(WARM_UPS):
        measure()
    target = Target(goal=GOAL, bound=WIDER_BOUNDS.get(name, GOAL))
    expect(measure, {f"simulating and plotting {name} / a line chart": target}, turns=5)
