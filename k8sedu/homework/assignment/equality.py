"""What counts as equal: numbers, lists, tables and dates.

The visible checks in a notebook, the grader and nbgrader all use this file, so an answer that is
right at home is right when it is graded. It compares plain values and labeled ones
(`k8sedu.homework.sandbox.inside.labelled_values`).

Two ways to compute a mean may differ in the last digit, so floats have a tolerance. It is relative,
because an answer may be the mass of an electron. A rounding error where the result should be 0
counts as 0. Integers have no tolerance.

>>> is_same(0.2, 0.20000000000000004), is_same([0.1 + 0.2 - 0.3], [0]), is_same(3, 4)
(True, True, False)
>>> is_same(0.2, 0.20000000000000004, tolerance=0), is_same(9.1e-31, 1.7e-27)
(False, False)

Source: math.isclose for the tolerance; pandas.testing for tables.
"""

from __future__ import annotations

import cmath
import math
from fractions import Fraction
from typing import Any, NamedTuple, TypeAlias

from k8sedu.homework.assignment.shown_values import shown
from k8sedu.homework.sandbox.inside.labelled_values import kind_of
from k8sedu.language import Words

TOLERANCE = 1e-9
"""The relative difference up to which two floats are equal, as in `math.isclose`."""
REMNANTS = (1e-18, 1e-12)
"""A number between these sizes is a rounding error where the result should be 0, such as 5.6e-17.
Smaller numbers may be physical constants.
"""

Number: TypeAlias = int | float | complex | Fraction


def is_same(met: Any, expected: Any, tolerance: float = TOLERANCE) -> bool:
    """Return True if an answer equals the expected value, with the same type in every item."""
    kinds = kind_of(met), kind_of(expected)
    # Only labeled values have a kind; that of a plain value is empty.
    if kinds == ("", "") and type(met) is type(expected) and type(met) is not float:
        if type(met) is list:
            return len(met) == len(expected) and all(
                is_same(item, other, tolerance) for item, other in zip(met, expected, strict=True)
            )
        if type(met) is dict:
            return _is_same_dict(met, expected, tolerance)
        return bool(met == expected)
    if {"series", "table"} & {*kinds}:
        return difference(met, expected, tolerance) is None
    number = _number(met)
    right = _number(expected)
    if number is not None and right is not None:
        return _is_same_number(number, right, tolerance)
    if kinds == ("dict", "dict"):
        return _is_same_dict(_by_key(met), _by_key(expected), tolerance)
    actual_kind, expected_kind = kinds
    return actual_kind != "" and actual_kind == expected_kind and bool(met == expected)


def _is_same_dict(met: dict[str, Any], expected: dict[str, Any], tolerance: float) -> bool:
    return met.keys() == expected.keys() and all(
        is_same(met[key], expected[key], tolerance) for key in met
    )


def _by_key(value: dict[str, Any]) -> dict[str, Any]:
    """Convert a labeled dict, whose keys may be of any type, to a plain dict with string keys."""
    return {_text(key): item for key, item in value["$dict"]}


def _text(key: Any) -> str:
    """Return a key as a string. The NUL character distinguishes 1 from "1"."""
    return key if type(key) is str else f"\0{key!r}"


# -- numbers ---------------------------------------------------------------------------------------


def _number(value: Any) -> Number | None:
    """Return the number that a plain or labeled value represents, or None for any other value."""
    if type(value) in (int, float):
        return value  # type: ignore[no-any-return]  # one of the two
    kind = kind_of(value)
    if kind == "float":
        return float(value["$float"])
    if kind == "ratio":
        return Fraction(*value["$ratio"])
    return complex(*value["$complex"]) if kind == "complex" else None


def _is_same_number(met: Number, expected: Number, tolerance: float) -> bool:
    if met == expected or (cmath.isnan(met) and cmath.isnan(expected)):
        return True
    are_exact = not isinstance(met, float | complex) and not isinstance(expected, float | complex)
    if are_exact or not tolerance:
        return False
    try:
        first = complex(met)
        second = complex(expected)
    except OverflowError:  # an integer with more than 300 digits
        return False
    return math.isclose(_settled(first.real), _settled(second.real), rel_tol=tolerance) and (
        math.isclose(_settled(first.imag), _settled(second.imag), rel_tol=tolerance)
    )


def _settled(number: float) -> float:
    """Return 0 if the number is only a rounding error, otherwise the number itself."""
    smallest, largest = REMNANTS
    return 0.0 if smallest < abs(number) < largest else number


# -- tables ----------------------------------------------------------------------------------------


class _Table(NamedTuple):
    """A DataFrame; or a Series, which is one column without a label."""

    columns: list[Any]
    labels: list[Any] | None
    values: list[list[Any]]
    is_column: bool = False

    @property
    def size(self) -> int:
        return len(self.values[0]) if self.values else 0

    @property
    def rows(self) -> list[Any]:
        """Return the labels of the rows."""
        return list(range(self.size)) if self.labels is None else self.labels


def difference(met: Any, expected: Any, tolerance: float = TOLERANCE) -> Words | None:
    """Return the first difference between an answer and an expected value, one of which is a
    DataFrame or a Series; None if they are equal. The sentence never contains a cell of the
    expected table.

    A list or an array has no labels, so it equals a Series whose labels only number the rows. A
    dict has labels, but no order.
    """
    answer = _table(met)
    right = _table(expected)
    if right is None:
        assert answer, "one of the two is a table"
        return _from_plain(answer, expected, tolerance)
    if answer is None:
        answer = _like(met, right)
    if answer is None or answer.is_column != right.is_column:
        return _EXPECTED_COLUMN if right.is_column else _EXPECTED_TABLE
    return _first(answer, right, tolerance)


def _from_plain(answer: _Table, expected: Any, tolerance: float) -> Words | None:
    """Compare a DataFrame or a Series with a list or a dict."""
    if type(expected) is list and answer.is_column:
        answer = answer._replace(labels=None)
    right = _like(expected, answer)
    if right is None and answer.labels and len(answer.columns) == 1:  # the only column may match
        answer = answer._replace(columns=[None], is_column=True)
        right = _like(expected, answer)
    return _first(answer, right, tolerance) if right else _NO_TABLE


_EXPECTED_TABLE = Words("did not give a table (DataFrame)", "给出的不是表格（DataFrame）")
_EXPECTED_COLUMN = Words("did not give a column (Series)", "给出的不是一列数据（Series）")
_NO_TABLE = Words("gave a table, expected a different kind of value", "给出了表格，应为另一种值")


def _table(value: Any) -> _Table | None:
    kind = kind_of(value)
    if kind == "series":
        content = value["$series"]
        return _Table([None], content["labels"], [content["values"]], is_column=True)
    return _Table(**value["$table"]) if kind == "table" else None


def _like(value: Any, table: _Table) -> _Table | None:
    """Return a list or a dict as a table, with its items in the order of a table's labels. Return
    None if the value does not have the shape of such a table.
    """
    if type(value) is list:
        return _Table([None], None, [_cells(value)], is_column=True) if table.is_column else None
    if type(value) is not dict or kind_of(value) not in ("", "dict"):
        return None
    order = {
        _text(label): at
        for at, label in enumerate(table.rows if table.is_column else table.columns)
    }
    pairs = value["$dict"] if kind_of(value) else [[key, item] for key, item in value.items()]
    pairs = sorted(pairs, key=lambda pair: order.get(_text(pair[0]), len(order)))
    labels = [label for label, _ in pairs]
    items = [item for _, item in pairs]
    if table.is_column:
        return _Table([None], labels, [_cells(items)], is_column=True)
    if all(type(item) is list and len(item) == len(items[0]) for item in items):
        return _Table(labels, None, [_cells(item) for item in items])
    return None


def _cells(items: list[Any]) -> list[Any]:
    """Return the items as the cells of a table, with None instead of NaN for missing values."""
    return [None if item == {"$float": "nan"} else item for item in items]


def _first(met: _Table, expected: _Table, tolerance: float) -> Words | None:
    """Return the first difference between two tables: in their columns, in their rows, or in their
    cells.
    """
    if fault := _in_columns(met, expected) or _in_rows(met, expected, tolerance):
        return fault
    if _has_same_cells(met, expected, tolerance):
        return None
    return _in_cells(met, expected, tolerance)


def has_same_items(met: list[Any], expected: list[Any]) -> bool:
    """Return True if two lists have the same items, in any order."""
    if len(met) != len(expected):
        return False
    left = sorted(expected, key=repr)
    for item in sorted(met, key=repr):
        at = next((at for at, other in enumerate(left) if is_same(item, other)), None)
        if at is None:
            return False
        del left[at]
    return True


def has_same_rows(met: Any, expected: Any) -> bool:
    """Return True if two DataFrames have the same columns and the same rows, in any order. The
    labels of the rows are compared, too, unless they only number the rows.
    """
    answer = _table(met)
    right = _table(expected)
    if answer is None or right is None or _in_columns(answer, right):
        return False
    has_labels = right.labels is not None

    def list_rows(table: _Table) -> list[Any]:
        columns = [table.rows, *table.values] if has_labels else table.values
        return [list(row) for row in zip(*columns, strict=True)]

    return has_same_items(list_rows(answer), list_rows(right))


def _in_columns(met: _Table, expected: _Table) -> Words | None:
    names = [*map(_text, met.columns)]
    wanted = [*map(_text, expected.columns)]
    if names == wanted:
        return None
    for column, name in zip(expected.columns, wanted, strict=True):
        if name not in names:
            return _words("gave a table without the column {}", "给出的表格缺少列 {}", column)
    for column, name in zip(met.columns, names, strict=True):
        if name not in wanted:
            return _words(
                "gave a table with the additional column {}", "给出的表格多出了列 {}", column
            )
    if sorted(names) == sorted(wanted):
        return Words("gave the columns in a different order", "给出的列顺序不对")
    return Words("gave a column more than once", "给出的表格里有重复的列")


def _in_rows(met: _Table, expected: _Table, tolerance: float) -> Words | None:
    if met.size != expected.size:
        return _words(
            "gave the wrong number of rows: {}, expected {}",
            "给出的行数不对：{} 行，应为 {} 行",
            met.size,
            expected.size,
        )
    if is_same(met.rows, expected.rows, tolerance):
        return None
    if sorted(map(_text, met.rows)) == sorted(map(_text, expected.rows)):
        return _OTHER_ORDER
    pairs = zip(met.rows, expected.rows, strict=True)
    at, label = next(
        (at, own) for at, (own, other) in enumerate(pairs) if not is_same(own, other, tolerance)
    )
    return _words(
        "gave wrong row labels (index): the first is {}, in row {}",
        "给出的行标签（index）不对：第一个不对的是 {}，在第 {} 行",
        label,
        at,
    )


_OTHER_ORDER = Words("gave the rows in a different order", "给出的行顺序不对")


def _has_same_cells(met: _Table, expected: _Table, tolerance: float) -> bool:
    """Compare the cells as pandas does in its own tests, but integers exactly."""
    from pandas import DataFrame
    from pandas.testing import assert_frame_equal

    def to_frame(table: _Table) -> Any:
        columns = ([_cell(cell, tolerance) for cell in column] for column in table.values)
        return DataFrame(dict(enumerate(columns)))

    answer = to_frame(met)
    right = to_frame(expected)
    try:
        assert_frame_equal(
            answer, right, check_dtype=False, check_exact=not tolerance, rtol=tolerance, atol=0
        )
    except AssertionError:
        return False
    for cells, others in zip(met.values, expected.values, strict=True):
        for cell, other in zip(cells, others, strict=True):
            if type(cell) is int and type(other) is int and cell != other:
                return False
    return True


def _cell(cell: Any, tolerance: float) -> Any:
    """Return a cell in a form that pandas can compare."""
    number = _number(cell)
    if number is None:
        return cell if type(cell) is not dict else repr(cell)  # a date, for example
    if isinstance(number, Fraction):
        return float(number)
    return _settled(number) if type(number) is float and tolerance else number


def _in_cells(met: _Table, expected: _Table, tolerance: float) -> Words:
    actual_rows = sorted(map(repr, zip(*met.values, strict=True)))
    expected_rows = sorted(map(repr, zip(*expected.values, strict=True)))
    if actual_rows == expected_rows:
        return _OTHER_ORDER
    for column, cells, others in zip(met.columns, met.values, expected.values, strict=True):
        for label, cell, other in zip(met.rows, cells, others, strict=True):
            if not is_same(cell, other, tolerance):
                if met.is_column:
                    english = "gave a wrong value in row {}: {}"
                    return _words(english, "行 {} 的值不对：{}", label, cell)
                english = "gave a wrong value in column {}, row {}: {}"
                return _words(english, "列 {}、行 {} 的值不对：{}", column, label, cell)
    return Words("gave a table with different values", "给出的表格里的值不对")


_EMPTY = Words("an empty cell", "空单元格")


def _words(english: str, chinese: str, *values: Any) -> Words:
    texts = [_EMPTY if value is None else Words(shown(value), shown(value)) for value in values]
    return Words(
        english.format(*(text.en for text in texts)), chinese.format(*(text.zh for text in texts))
    )
