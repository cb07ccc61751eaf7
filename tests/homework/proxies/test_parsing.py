"""Values leave the sandbox with their exact types."""

import json
from collections import Counter, OrderedDict, deque
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal
from fractions import Fraction
from pathlib import Path
from typing import Any

import numpy as np
import pandas as pd
import pytest

from k8sedu.homework.proxies.parsing import Reader
from k8sedu.homework.sandbox.inside.tagged_values import Writer

TABLE = pd.DataFrame(
    {
        "text": ["a", None, "c"],
        "count": pd.array([1, None, 3], "Int64"),
        "kind": pd.cut([1, 5, 9], 2),
        "day": pd.date_range("2026-12-24", periods=3, tz="Asia/Shanghai"),
        "month": pd.period_range("2026-01", periods=3, freq="M"),
        "mixed": [1, "b", (2,)],
        "size": [0.5, np.nan, 2],
    }
)


def copied(value: Any) -> Any:
    """Return a value after its way through JSON."""
    described = Writer(lambda kept: pytest.fail(f"{kept!r} is not copied")).tagged(value)
    return Reader(print).value(json.loads(json.dumps(described, allow_nan=False)))


@pytest.mark.parametrize(
    "value",
    [
        [None, True, 1, 1.0, -(2**80), float("nan"), 2j, "é", b"\xff", bytearray(b"a"), ...],
        {(1, 2): frozenset({3}), 4: {5}, "r": range(1, 9, 2), "s": slice(1, None)},
        [Counter("aab"), OrderedDict(a=1), deque([1], 3), Fraction(1, 3), Decimal("0.10")],
        [date(2026, 1, 2), datetime(2026, 1, 2, tzinfo=UTC), timedelta(1, 2), Path("a/b")],
        [np.float32(1.5), np.bool_(True), np.str_(""), np.dtype("i2"), np.zeros((0, 2))],
        [np.eye(2, dtype=int).T, np.array(["ab"]), np.array([[1], None], object)],
        np.array([(1, 2.5)], [("a", "i4"), ("b", "f8")]),
    ],
)
def test_values_keep_their_types(value: Any) -> None:
    """The copy looks exactly like the original."""
    assert repr(copied(value)) == repr(value)


@pytest.mark.parametrize(
    "table",
    [
        TABLE,
        TABLE.set_index(["text", "count"]),
        TABLE.set_index("day").asfreq("D"),
        TABLE.groupby("kind", observed=True).agg({"size": ["min", "max"]}),
        TABLE.iloc[:0],
    ],
)
def test_tables_keep_their_labels_and_dtypes(table: pd.DataFrame) -> None:
    """Pandas itself finds no difference."""
    pd.testing.assert_frame_equal(copied(table), table)
    pd.testing.assert_series_equal(copied(table.iloc[:, -1]), table.iloc[:, -1])


def test_a_row_that_appears_twice_is_one_object() -> None:
    """A test can find the classic mistake `[[0] * 2] * 2`."""
    shared, separate = copied([[0] * 2] * 2), copied([[0], [0]])
    assert (shared[0] is shared[1], separate[0] is separate[1]) == (True, False)
