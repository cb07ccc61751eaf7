"""Tests for the penalty for late work, at the edges of its rule."""

from datetime import UTC, datetime, timedelta
from typing import Any
from zoneinfo import ZoneInfo

import pytest

from k8sedu.homework.marking.late import LateError, LatePolicy

DUE = datetime(2026, 12, 1, 18, tzinfo=UTC)
DAY_S = 86_400


@pytest.mark.parametrize(
    ("late_s", "counted_s", "factor"),
    [
        (-5, 0, 1),
        (600, 0, 1),
        (601, 601, 0.7),
        (DAY_S, DAY_S, 0.7),
        (DAY_S + 1, DAY_S + 1, 0.4),
        (9 * DAY_S, 9 * DAY_S, 0.25),
    ],
)
def test_each_day_that_has_begun_costs_the_same(late_s: int, counted_s: int, factor: float) -> None:
    """The last second of grace is in time; after it, the delay counts from the deadline."""
    policy = LatePolicy(DUE, per_day=30, at_least=25, grace_minutes=10)
    assert policy.of(DUE + timedelta(seconds=late_s)) == (counted_s, factor)


def test_the_factor_has_four_decimals_and_is_never_negative() -> None:
    """A penalty takes at most all points."""
    policy = LatePolicy(DUE, per_day=33.333)
    assert [policy.of(DUE + timedelta(days=days)).factor for days in (1, 4)] == [0.6667, 0]


def test_late_work_in_the_repeated_hour_costs_a_day() -> None:
    """When clocks are set back, a late submission can show an earlier time than the deadline."""
    due = datetime(2026, 10, 25, 2, 30, tzinfo=ZoneInfo("Europe/Berlin"))
    submitted = due.astimezone(UTC) + timedelta(minutes=45)
    assert LatePolicy(due, per_day=10).of(submitted).factor == 0.9


def test_an_extension_never_shortens_the_time() -> None:
    """The later deadline counts; work without a deadline or without a date is never late."""
    day = timedelta(days=1)
    extensions = {"ada": DUE + day, "bob": DUE - day, "cleo": None}
    policy = LatePolicy(DUE, per_day=10, extensions=extensions)
    assert [policy.due_for(name) for name in (*extensions, "dan")] == [DUE + day, DUE, None, DUE]
    assert policy._replace(due=None).due_for("ada") == DUE + day
    assert policy.of(DUE + day, student="cleo") == policy.of(None) == (0, 1)


@pytest.mark.parametrize(
    "fields",
    [
        {"per_day": -0.5},
        {"per_day": 100.5},
        {"at_least": -0.5},
        {"at_least": 100.5},
        {"grace_minutes": -1},
        {"due": DUE.replace(tzinfo=None)},
    ],
)
def test_a_rule_has_percentages_and_a_time_zone(fields: dict[str, Any]) -> None:
    """0 and 100 percent are valid, and nothing beyond them."""
    for valid in (LatePolicy(), LatePolicy(DUE, per_day=100, at_least=100)):
        assert valid.validate() is valid
    with pytest.raises(LateError):
        LatePolicy(**fields).validate()
