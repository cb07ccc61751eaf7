"""Tests for the comparison's charts: every run is included, the charts match the traces, and
nothing overlaps.
"""

from itertools import pairwise

import matplotlib.pyplot as plt
import pytest
from hypothesis import given
from hypothesis import strategies as st

from k8sedu.stage.plots import charts
from k8sedu.trace import Frozen, Step, Trace
from k8sedu.workload import views
from k8sedu.workload.views.labels import spread
from k8sedu.workload.views.side_by_side import ComparisonError, half_full_us, machine_shares

JOB = Frozen(
    user="ann", priority=100, tasks=4, request=Frozen(cpu=1000), arrival_ms=0, duration_ms=None
)
MACHINE = Frozen(capacity=Frozen(cpu=4000), attributes=Frozen())


def run(*where: str) -> Trace:
    """Return a run with four tasks placed at intervals of one second on these machines; the second
    one ends at 6 s.
    """
    steps = [Step(0, 0, "submit", "ann", Frozen(job="a", priority=100), None)]
    for number, machine in enumerate(where):
        steps.append(
            Step(
                len(steps),
                (number + 1) * 1_000_000,
                "place",
                "master",
                Frozen(task=f"a/{number}", machine=machine),
                None,
            )
        )
    steps.append(
        Step(len(steps), 6_000_000, "finish", "m1", Frozen(task="a/1", machine=where[1]), None)
    )
    steps.insert(4, Step(0, 3_000_000, "machine_down", "m2", Frozen(), None))
    steps.insert(6, Step(0, 4_000_000, "master_down", "master", Frozen(), None))
    steps = [step._replace(index=index) for index, step in enumerate(steps)]
    parameters = Frozen(
        machines=Frozen(m1=MACHINE, m2=MACHINE),
        jobs=Frozen(a=JOB),
        faults=("at 3000 crash m2", "at 4000 crash master"),
    )
    return Trace("mesos", 0, parameters, tuple(steps))


RUNS = {"spread": run("m1", "m2", "m1", "m2"), "packed": run("m1", "m1", "m1", "m1")}


@pytest.fixture(autouse=True)
def closed() -> object:
    """Close all figures."""
    yield
    plt.close("all")


def test_shares_are_those_of_the_instant() -> None:
    """With spreading, machines are equally full; with packing, one is full and one empty; ended
    tasks no longer count.
    """
    assert list(machine_shares(RUNS["spread"], 4_500_000, "cpu")) == [0.5, 0.5]
    assert list(machine_shares(RUNS["packed"], 4_500_000, "cpu")) == [1.0, 0.0]
    assert list(machine_shares(RUNS["spread"], 6_000_000, "cpu")) == [0.5, 0.25]
    assert list(machine_shares(RUNS["spread"], 0, "gpu")) == []


def test_the_packing_chart_looks_where_half_is_in_use() -> None:
    """From the fourth second on, four of eight cores are in use; if it is never half, the time of
    the highest usage counts.
    """
    assert half_full_us(RUNS) == 4_000_000
    assert half_full_us({"one": run("m1", "m2")}) == 2_000_000


@pytest.mark.parametrize("language", ["en", "zh"])
@pytest.mark.parametrize("theme", ["light", "dark"])
def test_a_page_shows_every_run(language: str, theme: str) -> None:
    """Each run has its name in every chart, failures are marked, and the page can be saved."""
    figure = views.comparison(RUNS, language=language, theme=theme)  # type: ignore[arg-type]  # one of the two themes
    texts = [text.get_text() for ax in figure.findobj(plt.Axes) for text in ax.texts]  # type: ignore[attr-defined]  # axes have texts
    names = [text for text in texts if not text.endswith(("leader", "领导者"))]
    assert all(sum(text.startswith(name) for text in names) == 3 for name in RUNS)
    assert ("m2 crashes" if language == "en" else "m2 崩溃") in texts
    assert any(text.startswith("master") for text in texts)
    assert len(charts.svg(figure)) > 10_000


def test_no_run_is_a_sentence() -> None:
    """Without a run, an error is raised."""
    for chart in (
        views.comparison,
        views.packing_chart,
        views.utilisation_lines,
        views.waits_by_priority,
    ):
        with pytest.raises(ComparisonError, match="at least one run is required"):
            chart({})


@given(heights=st.lists(st.floats(0, 100), min_size=1, max_size=8))
def test_names_stand_apart_and_in_order(heights: list[float]) -> None:
    """For any lines, names do not overlap, are in the order of the lines, and stay inside the
    chart.
    """
    placed = spread(heights, apart=5.0, low=0, high=100)
    ranked = [
        placed[place] for place in sorted(range(len(heights)), key=lambda place: heights[place])
    ]
    assert all(upper - lower >= 5 - 1e-3 for lower, upper in pairwise(ranked))
    assert max(placed) <= 100 + 1e-6
