from pathlib import Path
from typing import Any

import matplotlib.pyplot as plt
import numpy as np
import pytest
from matplotlib.axes import Axes

from k8sedu import Trace
from k8sedu.trace.verbs import find_view

STORED = Path(__file__).parents[2] / "compat"


def pixels_of(ax: Axes) -> Any:
    ax.xaxis.set_visible(False)
    canvas: Any = ax.figure.canvas
    canvas.draw()
    plt.close(canvas.figure)
    return np.array(canvas.buffer_rgba(), dtype=int)


def test_seconds_change_only_the_axis() -> None:
    """Every mark of a chart in microseconds stays in its place."""
    run = Trace.load(STORED / "0.1.0/traces/mesos.jsonl")
    original = find_view(run, None, "chart").call(run)
    converted = run.plot()
    assert converted.get_xlim()[1] == pytest.approx(original.get_xlim()[1] / 1e6)
    assert abs(pixels_of(converted) - pixels_of(original)).max() < 20


def test_the_users_marks_stay_in_seconds() -> None:
    """A line that was in the Axes before the chart is not converted."""
    figure, ax = plt.subplots()
    line = ax.axvline(2)
    Trace.load(STORED / "0.1.0/traces/mesos.jsonl").plot(ax=ax, start="1s", end="3s")
    assert line.get_window_extent().x0 == pytest.approx(ax.bbox.intervalx.mean())
    plt.close(figure)
