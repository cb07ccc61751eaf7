"""Tests for the marks above a chart."""

import pytest
from support.run_laws import check_chart

from k8sedu.stage.plots import charts
from k8sedu.stage.plots.alternative_text import read_description
from k8sedu.stage.plots.incidents import Incident, mark, quote_line


def test_crowded_incidents_get_numbers_and_a_key() -> None:
    """Every text is in the key, and a repeated one keeps its number."""
    ax = charts.axes(title="Crashes")
    charts.time_axis(ax, start_us=0, end_us=1_000)
    crashes = [Incident(400 + n, "fault", f"machine-{n} crashes") for n in range(1, 10)]
    mark(ax, [*crashes, crashes[1]._replace(time_us=900)])
    check_chart(ax, [("fault", each.time_us) for each in crashes], unit_us=1)
    *numbers, key = (text.get_text() for text in ax.texts if text.get_visible())
    assert numbers == ["1–9", "2"]
    assert all(f"{n}: machine-{n} crashes" in key for n in range(1, 10))


def test_a_long_key_groups_incidents_and_drops_none() -> None:
    """The last, rare fault keeps its entry, and the description has every whole name."""
    ax = charts.axes(title="Drains")
    charts.time_axis(ax, start_us=0, end_us=1_000)
    nodes = [f"ip-10-0-1-{n}.eu-west-1.compute.internal" for n in range(40)]
    lines = [*(f"drain {node}" for node in nodes), "cordon m1"]
    mark(ax, [quote_line(20 * n, "command", line) for n, line in enumerate(lines)], language="en")
    check_chart(ax, [("command", 800)], unit_us=1)
    assert ax.texts[-1].get_text() == "1: drain ip-10-0-1-0 (+39 similar)    2: cordon m1"
    assert all(line in read_description(ax) for line in lines)


@pytest.mark.parametrize("letters", [5, 30, 45])
def test_the_key_stays_below_the_title_if_long_names_narrow_the_plot(letters) -> None:
    """The rows are reserved before the layout has made room for the names."""
    ax = charts.axes(title="Connections: 17 in all, 0 failed, 2 broken")
    charts.time_axis(ax, start_us=0, end_us=1_000)
    ax.set_yticks([0, 1], ["n" * letters, "m"])
    texts = ["delete web-1", "rate 0", "“affinity None” has no effect"]
    texts += ["“ready checkout-service-7d9c8f6d54-mgmwk” has no effect", "start web-1", "grace 0s"]
    times_us = [0, 0, 0, 200, 600, 600]
    mark(ax, map(Incident, times_us, ["fault"] * 6, texts, strict=False), language="en")
    check_chart(ax, [("fault", 600)], unit_us=1)
