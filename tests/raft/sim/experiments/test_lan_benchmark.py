"""Compare the results with Figure 16 of the paper: few trials with a wide tolerance in every run, a
thousand with the paper's own curves, and many seeds at night.
"""

import json
from itertools import pairwise
from pathlib import Path
from typing import Any

import pytest

from k8sedu.raft.papers.curves import Curve
from k8sedu.raft.papers.digitized_curves import PAPER
from k8sedu.raft.sim.experiments.errors import ExperimentError
from k8sedu.raft.sim.experiments.lan_benchmark import CONVERGING, LIVELOCK, Lan, fig16, parse_range

MODEL_TOLERANCE = 0.10
"""Maximum relative difference between the model with its fitted network and the real benchmark."""


def deviation(ours: float | None, theirs: float | None) -> float:
    """Return the relative difference; it is infinite for an unknown time."""
    return round(ours / theirs - 1, 4) if ours and theirs else float("inf")


def figure_mean(figure: dict[str, Any]) -> float:
    """Return the mean of a digitised curve: the printed value, or the area to the left of the
    curve.
    """
    if told := figure.get("mean") or figure.get("mean_ms"):
        return float(told)
    known = [
        (float(share), time_ms)
        for share, time_ms in figure["quantiles"].items()
        if time_ms is not None
    ]
    points = [(0.0, known[0][1]), *known, (1.0, figure["max"])]
    return sum((end - start) * (low + high) / 2 for (start, low), (end, high) in pairwise(points))


@pytest.mark.parametrize("seed", [1, 2])
@pytest.mark.parametrize("name", ["150-200", "150-300", "12-24", "50-100"])
def test_few_trials_are_as_near_to_the_paper_as_luck_allows(
    name: str, seed: int, record_property: Any
) -> None:
    """With 300 trials, the mean is within the model's 10 % plus four standard errors of the
    paper's.
    """
    record_property("seed", seed)
    curve, paper = fig16([name], trials=300, seed=seed)[name], PAPER[name]
    assert (
        abs(deviation(curve.mean_ms, paper.mean_ms))
        <= MODEL_TOLERANCE + 4 * curve.standard_error_ms / paper.mean_ms
    )


@pytest.mark.conformance("raft/election_curves.json")
def test_medians_and_means_are_the_papers(conformance_path: Path, record_property: Any) -> None:
    """With 1,000 trials, median and mean of every converging curve in the file are within 10 % of
    the figure.
    """
    figures = json.loads(conformance_path.read_text())
    known = {
        name: figure
        for group in figures
        if group.startswith("fig16")
        for name, figure in figures[group].items()
    }
    names = [name for name in known if len(set(parse_range(name))) == 2]
    curves = fig16(names, trials=1_000, seed=0)
    medians = {
        name: deviation(curves[name].median_ms, known[name]["quantiles"]["0.5"]) for name in names
    }
    means = {name: deviation(curves[name].mean_ms, figure_mean(known[name])) for name in names}
    record_property("deviations with seed 0", {"medians": medians, "means": means})
    assert [
        name for name in names if max(abs(medians[name]), abs(means[name])) > MODEL_TOLERANCE
    ] == []


@pytest.mark.nightly
@pytest.mark.parametrize("name", [name for name in CONVERGING if name in PAPER])
def test_the_deviation_is_the_models_and_not_luck(name: str, record_property: Any) -> None:
    """For ten seeds of 1,000 trials, the combined median and mean are within 10 %, and so are those
    of at least nine seeds, so the difference is not random.
    """
    paper = PAPER[name]
    runs = [fig16([name], trials=1_000, seed=seed)[name] for seed in range(10)]
    record_property("seeds", "0 to 9")
    together = Curve.measured(name, [time_ms for run in runs for time_ms in run.times_ms])
    assert abs(deviation(together.median_ms, paper.median_ms)) <= MODEL_TOLERANCE
    assert abs(deviation(together.mean_ms, paper.mean_ms)) <= MODEL_TOLERANCE
    astray = [run for run in runs if abs(deviation(run.mean_ms, paper.mean_ms)) > MODEL_TOLERANCE]
    assert len(astray) <= 1


def test_without_randomness_nobody_is_ever_elected() -> None:
    """With a fixed timeout of 150 ms, no trial elects a leader within ten seconds of simulated
    time: the livelock is certain, not just likely.
    """
    curve = fig16([LIVELOCK], trials=20, seed=3)[LIVELOCK]
    assert (curve.unfinished, curve.median_ms, curve.mean_ms) == (20, None, None)


def test_more_randomness_means_fewer_split_votes() -> None:
    """With a wider range of timeouts, fewer elections need a second round."""
    curves = fig16(["150-151", "150-155", "150-175", "150-300"], trials=200, seed=4)
    late = [sum(time_ms > 240 for time_ms in curve.times_ms) for curve in curves.values()]
    assert late == sorted(late, reverse=True)
    assert late[0] > 150


@pytest.mark.parametrize("name", ["12-24", "150-300"])
def test_no_election_is_faster_than_physics(name: str) -> None:
    """A crash comes at most half the shortest timeout after the heartbeat, and three messages must
    be delivered.
    """
    low_us, _ = parse_range(name)
    times_ms = fig16([name], trials=200, seed=5)[name].times_ms
    assert min(times_ms) >= low_us / 2 / 1000 + 3 * Lan().delay_us[0] / 1000


def test_nine_servers_behave_like_five() -> None:
    """As in the paper, the results for nine servers are similar."""
    five, nine = (
        fig16(["150-300"], trials=150, seed=6, lan=Lan(size=size))["150-300"].median_ms
        for size in (5, 9)
    )
    assert abs(deviation(nine, five)) < 0.15


def test_a_curve_does_not_depend_on_its_company() -> None:
    """The same seed gives the same times, regardless of the other measured curves, and more trials
    only add times.
    """
    alone = fig16(["12-24"], trials=100, seed=7)["12-24"].times_ms
    longer = fig16(["25-50", "12-24"], trials=150, seed=7)["12-24"].times_ms
    assert set(alone) <= set(longer)
    assert alone != fig16(["12-24"], trials=100, seed=8)["12-24"].times_ms


@pytest.mark.parametrize(
    "name", ["24-12", "abc", "", "12", "1-2-3", "0-5", "-5-10", "nan-nan", "12-inf"]
)
def test_a_name_that_is_no_range_is_refused(name: str) -> None:
    """The error for an invalid name shows the form of a range."""
    with pytest.raises(
        ExperimentError,
        match=r"expected LOW-HIGH in milliseconds with 0 < LOW <= HIGH, such as 150-300\.",
    ):
        fig16([name])


@pytest.mark.parametrize(
    ("arguments", "sentence"),
    [
        ({"trials": 0}, "the number of trials is 0, expected at least 1"),
        ({"limit_ms": 0}, "the time limit per trial is 0 ms, expected more than 0 ms"),
        ({"lan": Lan(size=1)}, "the group has 1 servers, expected at least 2"),
    ],
)
def test_what_cannot_be_measured_is_refused(arguments: dict[str, Any], sentence: str) -> None:
    """The error contains the invalid value and what was expected."""
    with pytest.raises(ExperimentError, match=sentence):
        fig16(["12-24"], **arguments)
