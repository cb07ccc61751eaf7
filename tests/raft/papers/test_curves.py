import json
import math
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from k8sedu.raft.papers.curves import SHARES, Curve

TIMES = st.lists(st.floats(min_value=0.001, max_value=1e6), min_size=1, max_size=200)
FIGURES = json.loads(
    (Path(__file__).parents[2] / "conformance/raft/election_curves.json").read_text()
)


@given(times_ms=TIMES, share=st.sampled_from(SHARES))
def test_a_quantile_is_the_smallest_time_that_enough_trials_reached(
    times_ms: list[float], share: float
) -> None:
    """The quantile is the smallest time within which at least this share of the trials finished."""
    quantile = Curve.measured("any", times_ms).quantile(share)
    assert quantile in times_ms
    assert sum(time_ms <= quantile for time_ms in times_ms) >= share * len(times_ms) - 1e-6
    assert sum(time_ms < quantile for time_ms in times_ms) < share * len(times_ms) + 1e-6


@given(times_ms=TIMES)
def test_points_rise_to_one(times_ms: list[float]) -> None:
    """The curve increases in both directions and ends at 1."""
    points = Curve.measured("any", times_ms).points()
    assert points == tuple(sorted(points))
    assert points[-1] == (max(times_ms), 1.0)


@given(times_ms=TIMES)
def test_the_order_of_the_trials_does_not_matter(times_ms: list[float]) -> None:
    """The order in which trials finish does not change the curve."""
    assert Curve.measured("any", times_ms) == Curve.measured("any", times_ms[::-1])


def test_trials_that_were_given_up_are_slower_than_all_others() -> None:
    """If one of four trials did not finish, the median is known, but the last quantile, the mean
    and the maximum are not.
    """
    curve = Curve.measured("any", [30.0, 10.0, 20.0], unfinished=1)
    assert (curve.trials, curve.median_ms, curve.quantile(0.9), curve.mean_ms, curve.max_ms) == (
        4,
        20.0,
        None,
        None,
        None,
    )
    assert curve.points()[-1] == (30.0, 0.75)
    assert curve.as_json()["unfinished"] == 1


def test_the_standard_error_is_that_of_a_mean() -> None:
    """The standard error is the standard deviation divided by the root of the number of trials; a
    single trial has none.
    """
    assert Curve.measured("any", [1.0, 3.0]).standard_error_ms == pytest.approx(
        math.sqrt(2) / math.sqrt(2)
    )
    assert Curve.measured("any", [1.0]).standard_error_ms is None


def test_our_quantiles_are_those_of_the_figures() -> None:
    """The result files have the same keys as the digitised curves, so that a program can compare
    them.
    """
    keys = set(Curve.measured("any", [1.0]).as_json()["quantiles"])
    assert keys == set(FIGURES["fig16_top"]["150-300"]["quantiles"])
