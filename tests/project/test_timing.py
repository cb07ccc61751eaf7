"""Tests for how benchmarks are judged. They use invented ratios, so they measure no time."""

import signal

import pytest
from timing.clocks import in_units
from timing.goals import Target, format_table, judge


def test_a_ratio_within_its_bound_takes_no_more_turns() -> None:
    """The median counts, so one bad turn of three does not matter."""
    (result,) = judge(iter([1.0, 9.0, 1.2]).__next__, {"a": 2}, turns=3)
    assert (result.ratio, result.is_regression) == (1.2, False)


def test_a_moment_of_noise_is_outvoted() -> None:
    """After a miss there are more turns, and the first one still counts."""
    (result,) = judge(iter([5.0, 1.0, 1.5]).__next__, {"a": 2}, turns=1)
    assert (result.turns, result.ratio, result.is_regression) == ((5.0, 1.0, 1.5), 1.5, False)


def test_one_lucky_turn_hides_no_slowdown() -> None:
    """Each ratio of a benchmark is judged by its own median."""
    turns = iter([(1.0, 3.0), (1.0, 1.0), (1.0, 2.5)])
    results = judge(turns.__next__, {"a": 2, "b": 2}, turns=1)
    assert [result.what for result in results if result.is_regression] == ["b"]


def test_a_goal_is_reported_apart_from_its_bound() -> None:
    """A wide bound does not read as a goal that was met, and a wide goal hides no regression."""
    targets = {"a": Target(goal=4, bound=13), "b": Target(goal=30, bound=5), "c": 20}
    _, *rows, goals, bounds = format_table(judge(lambda: (10, 10, 10), targets, turns=1))
    assert [row.split() for row in rows] == [
        ["10", "4", "MISSED", "13", "77%", "3", "a"],
        ["10", "30", "met", "5", "200%", "3", "b"],
        ["10", "-", "20", "50%", "3", "c"],
    ]
    assert goals == "Goals missed: 1 of 2."
    assert bounds == "Regression bounds exceeded: 1 of 3."


@pytest.mark.skipif(not hasattr(signal, "setitimer"), reason="this system has no CPU timers")
def test_the_baseline_is_sampled_during_the_action() -> None:
    """An action that waits for three samples ends, and no timer is left running."""
    samples: list[float] = []

    def unit_s() -> float:
        samples.append(1.0)
        return 1.0

    def action() -> None:
        while len(samples) < 3:
            pass

    assert in_units(action, unit_s) > 0
    assert signal.getitimer(signal.ITIMER_VIRTUAL) == (0, 0)
    assert signal.getsignal(signal.SIGVTALRM) == signal.SIG_DFL
