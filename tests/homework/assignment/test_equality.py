"""Tests for what counts as equal: the notebook and the grader agree on each row of the tables."""

import json
from datetime import UTC, date, datetime, timedelta, timezone
from decimal import Decimal
from fractions import Fraction
from typing import Any

import numpy as np
import pandas as pd
import pytest

from k8sedu.homework.assignment.checking import Answer, ask, check, earned
from k8sedu.homework.assignment.judging import (
    JudgeError,
    any_order,
    judge_of,
    one_of,
    plain,
    shown,
    verdict,
)
from k8sedu.homework.assignment.sent_values import pack_for_sandbox
from k8sedu.homework.sandbox.inside import worker
from k8sedu.homework.sandbox.inside.labelled_values import KINDS, item_of, unlabelled

NAN = float("nan")
RAIN = pd.DataFrame({"station": ["Alm", "Birk", "Alm"], "mm": [1.5, None, 3.0]})
MEANS = RAIN.groupby("station")["mm"].mean()
DAYS = pd.date_range("2026-12-24", periods=3)
LEVELS = pd.MultiIndex.from_tuples([("a", 1), ("a", 2), ("b", 1)])

NUMBERS: list[tuple[Any, Any, bool]] = [
    (0.1 + 0.2, 0.3, True),
    (0.20000000000000004, 0.2, True),
    (2.9999999999999996, 3, True),
    (0.3000001, 0.3, False),
    (0.1 + 0.2 - 0.3, 0, True),
    (0, np.sin(np.pi), True),
    (1.6e-19, 3.2e-19, False),
    (0.0, 6.6e-34, False),
    (4.8e-12, 4.7e-12, False),
    (10**20 + 1, 10**20, False),
    (1e20, 10**20, True),
    (10**400, 1e300, False),
    (True, 1, False),
    ("0.3", 0.3, False),
    (None, NAN, False),
    (NAN, NAN, True),
    (pd.NA, NAN, True),
    (float("inf"), float("inf"), True),
    (float("-inf"), float("inf"), False),
    (np.float64(0.1) * 3, 0.3, True),
    (np.int64(3), 3.0, True),
    (Fraction(1, 3), Fraction(1, 3), True),
    (Fraction(333333333333, 10**12), Fraction(1, 3), False),
    (1 / 3, Fraction(1, 3), True),
    (Decimal("10.10"), Decimal("10.1"), True),
    (Decimal("10.11"), Decimal("10.1"), False),
    (Decimal("NaN"), NAN, True),
    (1j * 1j, complex(-1, 1e-17), True),
    (np.roots([1, 0, 1]), [1j, -1j], True),
    ([0.1 + 0.2, (1, 0.7 + 0.1)], [0.3, (1, 0.8)], True),
    ({"a": 0.1 + 0.2}, {"a": 0.3}, True),
    ({0.1 + 0.2, 1}, {0.3, 1}, True),
    ([1, NAN], [1, NAN], True),
    ([1, NAN], [1, 2], False),
    ({2026: 0.1 + 0.2}, {2026: 0.3}, True),
    ({"2026": 1}, {2026: 1}, False),
    ({(1, 2): "a"}, {(1, 2): "a"}, True),
    (np.array([[1.0, 2.0]]), np.array([[1, 2]]), True),
    (np.array([1.0, 2.0]), np.array([[1, 2]]), False),
    (np.array([1, np.nan]), np.array([1, np.nan]), True),
    ([1, 2], np.array([1, 2]), True),
]
TIMES: list[tuple[Any, Any, bool]] = [
    (date(2026, 12, 24), pd.Timestamp("2026-12-24"), True),
    (datetime(2026, 12, 24, 18), pd.Timestamp("2026-12-24"), False),
    (np.datetime64("2026-12-24"), date(2026, 12, 24), True),
    (np.array(["2026-12-24"], "M8[ns]"), [date(2026, 12, 24)], True),
    ("2026-12-24", date(2026, 12, 24), False),
    (
        datetime(2026, 12, 24, 18, tzinfo=timezone(timedelta(hours=1))),
        datetime(2026, 12, 24, 17, tzinfo=UTC),
        True,
    ),
    (pd.Timedelta("90s"), timedelta(minutes=1.5), True),
    (DAYS, list(DAYS), True),
    (pd.Period("2026-01"), pd.Period("2026-02"), False),
]
TABLES: list[tuple[Any, Any, bool]] = [
    (RAIN.copy(), RAIN, True),
    (RAIN.assign(mm=[1.5000000000000002, NAN, 3]), RAIN, True),
    (RAIN.assign(mm=RAIN.mm.astype("Float64")), RAIN, True),
    (RAIN.astype({"station": "category"}), RAIN, True),
    (RAIN.astype({"station": object}), RAIN, True),
    (RAIN.assign(mm=["1.5", None, "3.0"]), RAIN, False),
    (RAIN.assign(mm=[1.5, 0, 3.0]), RAIN, False),
    (RAIN[["mm", "station"]], RAIN, False),
    (RAIN.iloc[::-1], RAIN, False),
    (RAIN.iloc[::-1].reset_index(drop=True), RAIN, False),
    (RAIN[:2], RAIN, False),
    (RAIN.drop(columns="mm"), RAIN, False),
    (RAIN.assign(day=1), RAIN, False),
    (RAIN.rename(columns={"mm": "rain"}), RAIN, False),
    (RAIN.set_index("station"), RAIN.set_index("station"), True),
    (RAIN.set_index("station"), RAIN, False),
    (RAIN.rename_axis("number"), RAIN, True),
    (RAIN.set_index(DAYS), RAIN.set_index(DAYS), True),
    (RAIN.set_index(DAYS), RAIN.set_index(DAYS.astype(str)), False),
    (RAIN.set_index(LEVELS), RAIN.set_index(LEVELS), True),
    (RAIN.set_index(LEVELS[::-1]), RAIN.set_index(LEVELS), False),
    (pd.DataFrame(), pd.DataFrame(), True),
    (RAIN[:0], RAIN[:0], True),
    (RAIN[:0], pd.DataFrame(), False),
    (pd.DataFrame({"x": [1, 2]}), pd.DataFrame({"x": [1.0, 2.0]}), True),
    (pd.DataFrame({"x": [10**10 + 1]}), pd.DataFrame({"x": [10**10]}), False),
    (pd.DataFrame({"x": [10**10 + 1, None]}), pd.DataFrame({"x": [10**10, None]}), False),
    (pd.DataFrame({"x": [5e-17, 1]}), pd.DataFrame({"x": [0, 1]}), True),
    (pd.DataFrame({"x": [Decimal("0.1")]}), pd.DataFrame({"x": [0.1]}), True),
    (pd.DataFrame({"x": DAYS}), pd.DataFrame({"x": DAYS}), True),
    (pd.DataFrame({"x": DAYS}), pd.DataFrame({"x": DAYS + pd.Timedelta("1s")}), False),
    (pd.DataFrame({"x": ["a", None]}), pd.DataFrame({"x": ["a", ""]}), False),
    (pd.DataFrame([[1, 2]], columns=["x", "x"]), pd.DataFrame({"x": [1]}), False),
    (pd.DataFrame({"x": [[1, 2]]}), pd.DataFrame({"x": [[1, 2]]}), True),
    (RAIN.pivot_table("mm", "station"), RAIN.pivot_table("mm", "station"), True),
    (pd.cut(RAIN.mm, [0, 2, 6]), pd.cut(RAIN.mm, [0, 2, 6]), True),
    (MEANS.copy(), MEANS, True),
    (MEANS.rename("mean"), MEANS, True),
    (MEANS.iloc[::-1], MEANS, False),
    (MEANS.reset_index(drop=True), MEANS, False),
]
MIXED: list[tuple[Any, Any, bool]] = [
    (pd.Series([1, 2]), [1, 2], True),
    ([1, 2], pd.Series([1, 2]), True),
    ((1, NAN), pd.Series([1, None]), True),
    (np.array([1.0, 2.0]), pd.Series([1, 2]), True),
    ([1, 3], pd.Series([1, 2]), False),
    (MEANS, [2.25, NAN], True),
    ([2.25, NAN], MEANS, False),
    (MEANS, MEANS.to_dict(), True),
    (MEANS.to_dict(), MEANS, True),
    (MEANS.to_frame(), MEANS.to_dict(), True),
    (pd.Series({"a": 1, "b": 2}), {"b": 2, "a": 1}, True),
    (pd.Series({"a": 1, "b": 3}), {"b": 2, "a": 1}, False),
    (pd.Series({2026: 1}), {2026: 1}, True),
    (pd.DataFrame({"x": [1], "y": [2]}), {"x": [1], "y": [2]}, True),
    ({"x": [1], "y": [2]}, pd.DataFrame({"x": [1], "y": [2]}), True),
    (pd.DataFrame({"x": [0], "half": ["?"]}), ["x", "half"], False),
    (["x", "half"], pd.DataFrame({"x": [0], "half": ["?"]}), False),
    ("station", RAIN, False),
    (None, RAIN, False),
    (RAIN.mm, RAIN[["mm"]], False),
    (RAIN, 3, False),
    ({"table": RAIN, "n": 3}, {"table": RAIN, "n": 3}, True),
    ({"table": RAIN[:1], "n": 3}, {"table": RAIN, "n": 3}, False),
    ([RAIN, MEANS], (RAIN, MEANS), True),
    (pd.Index([3, 4]), [3, 4], True),
]
ORDERS: list[tuple[Any, Any, bool]] = [
    ([0.3, 0.7 + 0.1], any_order([0.8, 0.1 + 0.2]), True),
    ([0.3, 0.3], any_order([0.8, 0.3]), False),
    (RAIN.iloc[::-1], any_order(RAIN), True),
    (RAIN[:2], any_order(RAIN), False),
    (RAIN.set_index("station")[::-1], any_order(RAIN.set_index("station")), True),
    (pd.Series([2, 1]), any_order(pd.Series([1, 2])), True),
    (0.1 + 0.2, one_of(0.3, 0.4), True),
    (RAIN, one_of(RAIN[:1], RAIN), True),
]


@pytest.mark.parametrize("rows", [NUMBERS, TIMES, TABLES, MIXED, ORDERS])
def test_the_same_is_equal_at_home_and_when_graded(rows: list[tuple[Any, Any, bool]]) -> None:
    """An answer that was sent as JSON has the same result as in a notebook."""
    for answer, expected, is_right in rows:
        judge = judge_of(expected)
        at_home = ask("", lambda answer=answer: answer, judge).fault
        assert (not at_home) == is_right, (answer, expected, at_home)
        try:
            sent = json.dumps(worker.plain(answer, is_labelled=judge.reads_labels), allow_nan=False)
        except worker.PlainValueError:
            assert not is_right, (answer, expected)
            continue
        assert verdict(judge, json.loads(sent)).fault == at_home, (answer, expected)


@pytest.mark.parametrize(
    ("answer", "fault"),
    [
        (RAIN.drop(columns="mm"), 'gave a table without the column "mm"'),
        (RAIN[["mm", "station"]], "gave the columns in a different order"),
        (RAIN.iloc[::-1], "gave the rows in a different order"),
        (RAIN[:2], "gave the wrong number of rows: 2, expected 3"),
        (RAIN[1:].reset_index(), "gave a table with the additional column"),
        (RAIN.fillna(7), 'gave a wrong value in column "mm", row 1: 7'),
        (RAIN.assign(mm=[None, None, 3]), 'in column "mm", row 0: an empty cell'),
        (RAIN.set_index("mm", drop=False), "the first is 1.5, in row 0"),
        ([1, 2], "did not give a table (DataFrame)"),
        (pd.DataFrame({"x": range(10**6)}), "has 1000000 cells, expected at most 40000"),
    ],
)
def test_the_first_difference_is_named(answer: Any, fault: str) -> None:
    """The message helps to find the mistake, and shows no cell of the expected table."""
    said = ask("", lambda: answer, judge_of(RAIN)).fault
    assert fault in said
    assert "Alm" not in said


def test_a_check_can_set_its_tolerance() -> None:
    """It applies inside lists and tables, too; 0 compares every digit."""
    for answer, expected in ((0.1 + 0.2, 0.3), ([0.301], [0.3]), (RAIN * 1, RAIN)):
        check("it", lambda answer=answer: answer, expected, tolerance=0.01)
    assert earned("q", 1) == 1
    check("it", lambda: 0.1 + 0.2, 0.3, tolerance=0)
    check("it", lambda: RAIN.assign(mm=[1.5000000000000002, None, 3]), RAIN, tolerance=0)
    assert earned("q", 1) == 0


@pytest.mark.parametrize("tolerance", [-1, 1, "1e-6", NAN, True])
def test_a_tolerance_that_makes_no_sense_is_refused(tolerance: Any) -> None:
    """A negative one would reject every answer, and a large one would accept every answer."""
    with pytest.raises(JudgeError, match="the tolerance must be at least 0"):
        check("it", lambda: 1, 1, tolerance=tolerance)
    with pytest.raises(JudgeError, match="not to a judge"):
        check("it", lambda: 1, one_of(1, 2), tolerance=0)


ARGUMENTS: list[Any] = [
    RAIN,
    RAIN.astype({"station": "category"}).set_index(DAYS),
    MEANS,
    np.array([1.0, 2.0]),
    np.float64(3),
    (1, 2),
    {2026: {1, 2}},
    date(2026, 12, 24),
    Decimal("0.10"),
    3.0,
    [1, {"a": NAN}],
]


def test_functions_get_the_same_arguments_when_they_are_graded() -> None:
    """An array stays an array and a tuple a tuple, with all types. The student reads them in
    messages.
    """
    for argument in ARGUMENTS:
        call = json.loads(json.dumps({"name": "kind", "arguments": [pack_for_sandbox(argument)]}))
        names = {"kind": lambda got: f"{type(got).__name__} {got!r}"}
        found = worker._make_call(call | {"is_labelled": False}, names, 1, 10_000)
        assert found["value"] == f"{type(argument).__name__} {argument!r}"
    assert (
        repr(Answer("mean")(RAIN, (1, 2), np.array([3])))
        == "mean(DataFrame(…), (1, 2), array([3]))"
    )


def test_items_of_tables_can_be_checked() -> None:
    """`table(rows)["mm"]` in a check is the column, as in pandas."""
    found = plain(RAIN, is_labelled=True), plain(MEANS, is_labelled=True)
    assert unlabelled(item_of(found[0], "station")) == ["Alm", "Birk", "Alm"]
    assert item_of(found[1], "Alm") == 2.25
    assert item_of(item_of(found[0], "mm"), 2) == 3
    assert item_of(plain({2026: 1}, is_labelled=True), 2026) == 1
    with pytest.raises(ValueError, match="not in list"):
        item_of(found[0], "rain")


@pytest.mark.parametrize("kind", sorted(KINDS))
@pytest.mark.parametrize("content", [3, None, "x", [], {}, [1, 0], {"labels": 1, "values": 2}])
def test_a_forged_table_is_only_a_wrong_answer(kind: str, content: Any) -> None:
    """A student's code can return any JSON, so every part of it may be missing."""
    for expected in (RAIN, MEANS, {2026: 1}, Fraction(1, 3), any_order(RAIN)):
        assert verdict(judge_of(expected), {kind: content}).fault
    assert shown({kind: content})
