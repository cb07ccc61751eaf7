"""What counts as equal: numbers, lists, tables and dates.

The visible checks in a notebook, the grader and nbgrader all use this file, so an answer that is
right at home is right when it is graded. It compares plain values and labeled ones
(`k8sedu.homework.sandbox.inside.labelled_values`). A labeled value is JSON for something that JSON
lacks, such as `{"$ratio": [1, 3]}`, whose kind is "ratio". The parameter `met` is the actual value.

Two ways to compute a mean may differ in the last digit, so floats have a tolerance. It is relative,
because an answer may be the mass of an electron. A rounding error where the result should be 0
counts as 0. Integers have no tolerance.

>>> is_same(0.2, 0.20000000000000004), is_same([0.1 + 0.2 - 0.3], [0]), is_same(3, 4)
(True, True, False)
>>> is_same(0.2, 0.20000000000000004, tolerance=0), is_same(9.1e-31, 1.7e-27)
(False, False)

Source: math.isclose for the tolerance; pandas.testing for tables.
"""

import cmath
import math
from fractions import Fraction
from typing import Any, NamedTuple

from k8sedu.homework.assignment.shown_values import format_briefly
from k8sedu.homework.sandbox.inside.labelled_values import kind_of
from k8sedu.language import Words

TOLERANCE = 1e-9
"""The relative difference up to which two floats are equal, as in `math.isclose`."""
ROUNDING_ERROR_RANGE = (1e-18, 1e-12)
"""A number between these sizes is a rounding error where the result should be 0, such as 5.6e-17.
Smaller numbers may be physical constants.
"""

type Number = int | float | complex | Fraction


def is_same(met: Any, expected: Any, tolerance: float = TOLERANCE) -> bool:
    """Return True if an answer equals the expected value, with the same type in every item."""
    kinds = kind_of(met), kind_of(expected)
    # Only labeled values have a kind; that of a plain value is empty.
    if kinds == ("", "") and type(met) is type(expected) and type(met) is not float:
        if type(met) is list:
            return len(met) == len(expected) and all(
                is_same(item, expected_item, tolerance)
                for item, expected_item in zip(met, expected, strict=True)
            )
        if type(met) is dict:
            return _is_same_dict(met, expected, tolerance)
        return bool(met == expected)
    if {"series", "table"} & {*kinds}:
        return difference(met, expected, tolerance) is None
    number = _decode_number(met)
    expected_number = _decode_number(expected)
    if number is not None and expected_number is not None:
        return _is_same_number(number, expected_number, tolerance)
    if kinds == ("dict", "dict"):
        return _is_same_dict(_to_plain_dict(met), _to_plain_dict(expected), tolerance)
    actual_kind, expected_kind = kinds
    return actual_kind != "" and actual_kind == expected_kind and bool(met == expected)


def _is_same_dict(actual: dict[str, Any], expected: dict[str, Any], tolerance: float) -> bool:
    return actual.keys() == expected.keys() and all(
        is_same(actual[key], expected[key], tolerance) for key in actual
    )


def _to_plain_dict(value: dict[str, Any]) -> dict[str, Any]:
    """Convert a labeled dict, whose keys may be of any type, to a plain dict with string keys."""
    return {_encode_key(key): item for key, item in value["$dict"]}


def _encode_key(key: Any) -> str:
    """Return a key as a string. The NUL character distinguishes 1 from "1"."""
    return key if type(key) is str else f"\0{key!r}"


# -- numbers ---------------------------------------------------------------------------------------


def _decode_number(value: Any) -> Number | None:
    """Return the number that a plain or labeled value represents, or None for any other value."""
    if type(value) in (int, float):
        return value  # type: ignore[no-any-return]  # one of the two
    kind = kind_of(value)
    if kind == "float":
        return float(value["$float"])
    if kind == "ratio":
        return Fraction(*value["$ratio"])
    return complex(*value["$complex"]) if kind == "complex" else None


def _is_same_number(actual: Number, expected: Number, tolerance: float) -> bool:
    if actual == expected or (cmath.isnan(actual) and cmath.isnan(expected)):
        return True
    are_exact = not isinstance(actual, float | complex) and not isinstance(
        expected, float | complex
    )
    if are_exact or not tolerance:
        return False
    try:
        first = complex(actual)
        second = complex(expected)
    except OverflowError:  # an integer with more than 300 digits
        return False
    parts = (first.real, second.real), (first.imag, second.imag)
    return all(
        math.isclose(_drop_rounding_error(a), _drop_rounding_error(b), rel_tol=tolerance)
        for a, b in parts
    )


def _drop_rounding_error(number: float) -> float:
    """Return 0 if the number is only a rounding error, otherwise the number itself."""
    smallest, largest = ROUNDING_ERROR_RANGE
    return 0.0 if smallest < abs(number) < largest else number


# -- tables ----------------------------------------------------------------------------------------


class _Table(NamedTuple):
    """A DataFrame; or a Series, which is one column without a label."""

    columns: list[Any]
    labels: list[Any] | None
    """The labels of the rows (the index); None if they only number the rows."""
    values: list[list[Any]]
    """The cells, column by column."""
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
    answer = _decode_table(met)
    reference = _decode_table(expected)
    if reference is None:
        assert answer, "one of the two is a table"
        return _compare_with_plain(answer, expected, tolerance)
    if answer is None:
        answer = _coerce_to_table(met, reference)
    if answer is None or answer.is_column != reference.is_column:
        return _EXPECTED_COLUMN if reference.is_column else _EXPECTED_TABLE
    return _compare_tables(answer, reference, tolerance)


def _compare_with_plain(answer: _Table, expected: Any, tolerance: float) -> Words | None:
    """Compare a DataFrame or a Series with a list or a dict."""
    if type(expected) is list and answer.is_column:
        answer = answer._replace(labels=None)
    reference = _coerce_to_table(expected, answer)
    if reference is None and answer.labels and len(answer.columns) == 1:
        # A DataFrame with a single column may still match, as a Series.
        answer = answer._replace(columns=[None], is_column=True)
        reference = _coerce_to_table(expected, answer)
    return _compare_tables(answer, reference, tolerance) if reference else _UNEXPECTED_TABLE


_EXPECTED_TABLE = Words("did not give a table (DataFrame)", "给出的不是表格（DataFrame）")
_EXPECTED_COLUMN = Words("did not give a column (Series)", "给出的不是一列数据（Series）")
_UNEXPECTED_TABLE = Words(
    "gave a table, expected a different kind of value", "给出了表格，应为另一种值"
)


def _decode_table(value: Any) -> _Table | None:
    kind = kind_of(value)
    if kind == "series":
        content = value["$series"]
        return _Table([None], content["labels"], [content["values"]], is_column=True)
    return _Table(**value["$table"]) if kind == "table" else None


def _coerce_to_table(value: Any, table: _Table) -> _Table | None:
    """Return a list or a dict as a table, with its items in the order of a table's labels. Return
    None if the value does not have the shape of such a table.
    """
    if type(value) is list:
        return (
            _Table([None], None, [_replace_nan(value)], is_column=True) if table.is_column else None
        )
    if type(value) is not dict or kind_of(value) not in ("", "dict"):
        return None
    order = {
        _encode_key(label): index
        for index, label in enumerate(table.rows if table.is_column else table.columns)
    }
    pairs = value["$dict"] if kind_of(value) else [[key, item] for key, item in value.items()]
    # Keys that the table lacks sort last.
    pairs = sorted(pairs, key=lambda pair: order.get(_encode_key(pair[0]), len(order)))
    labels = [label for label, _ in pairs]
    items = [item for _, item in pairs]
    # For a Series, the dict maps row labels to cells; for a DataFrame, column names to lists.
    if table.is_column:
        return _Table([None], labels, [_replace_nan(items)], is_column=True)
    if all(type(item) is list and len(item) == len(items[0]) for item in items):
        return _Table(labels, None, [_replace_nan(item) for item in items])
    return None


def _replace_nan(items: list[Any]) -> list[Any]:
    """Return the items as the cells of a table, with None instead of NaN for missing values."""
    return [None if item == {"$float": "nan"} else item for item in items]


def _compare_tables(actual: _Table, expected: _Table, tolerance: float) -> Words | None:
    """Return the first difference between two tables: in their columns, in their rows, or in their
    cells.
    """
    if fault := _compare_columns(actual, expected) or _compare_rows(actual, expected, tolerance):
        return fault
    if _has_same_cells(actual, expected, tolerance):
        return None
    return _describe_wrong_cell(actual, expected, tolerance)


def has_same_items(met: list[Any], expected: list[Any]) -> bool:
    """Return True if two lists have the same items, in any order."""
    if len(met) != len(expected):
        return False
    # Items that are equal within the tolerance may sort differently, so search for each match.
    unmatched = sorted(expected, key=repr)
    for item in sorted(met, key=repr):
        index = next(
            (
                index
                for index, expected_item in enumerate(unmatched)
                if is_same(item, expected_item)
            ),
            None,
        )
        if index is None:
            return False
        del unmatched[index]
    return True


def has_same_rows(met: Any, expected: Any) -> bool:
    """Return True if two DataFrames have the same columns and the same rows, in any order. The
    labels of the rows are compared, too, unless they only number the rows.
    """
    answer = _decode_table(met)
    reference = _decode_table(expected)
    if answer is None or reference is None or _compare_columns(answer, reference):
        return False
    has_labels = reference.labels is not None

    def list_rows(table: _Table) -> list[Any]:
        columns = [table.rows, *table.values] if has_labels else table.values
        return [list(row) for row in zip(*columns, strict=True)]

    return has_same_items(list_rows(answer), list_rows(reference))


def _compare_columns(actual: _Table, expected: _Table) -> Words | None:
    names = [*map(_encode_key, actual.columns)]
    expected_names = [*map(_encode_key, expected.columns)]
    if names == expected_names:
        return None
    for column, name in zip(expected.columns, expected_names, strict=True):
        if name not in names:
            return _format_message(
                "gave a table without the column {}", "给出的表格缺少列 {}", column
            )
    for column, name in zip(actual.columns, names, strict=True):
        if name not in expected_names:
            return _format_message(
                "gave a table with the additional column {}", "给出的表格多出了列 {}", column
            )
    if sorted(names) == sorted(expected_names):
        return Words("gave the columns in a different order", "给出的列顺序不对")
    return Words("gave a column more than once", "给出的表格里有重复的列")


def _compare_rows(actual: _Table, expected: _Table, tolerance: float) -> Words | None:
    if actual.size != expected.size:
        return _format_message(
            "gave the wrong number of rows: {}, expected {}",
            "给出的行数不对：{} 行，应为 {} 行",
            actual.size,
            expected.size,
        )
    if is_same(actual.rows, expected.rows, tolerance):
        return None
    if sorted(map(_encode_key, actual.rows)) == sorted(map(_encode_key, expected.rows)):
        return _OTHER_ORDER
    pairs = zip(actual.rows, expected.rows, strict=True)
    index, label = next(
        (index, actual_label)
        for index, (actual_label, expected_label) in enumerate(pairs)
        if not is_same(actual_label, expected_label, tolerance)
    )
    return _format_message(
        "gave wrong row labels (index): the first is {}, in row {}",
        "给出的行标签（index）不对：第一个不对的是 {}，在第 {} 行",
        label,
        index,
    )


_OTHER_ORDER = Words("gave the rows in a different order", "给出的行顺序不对")


def _has_same_cells(actual: _Table, expected: _Table, tolerance: float) -> bool:
    """Compare the cells as pandas does in its own tests, but integers exactly."""
    from pandas import DataFrame
    from pandas.testing import assert_frame_equal

    def to_frame(table: _Table) -> Any:
        columns = (
            [_to_pandas_value(cell, tolerance) for cell in column] for column in table.values
        )
        return DataFrame(dict(enumerate(columns)))

    answer = to_frame(actual)
    reference = to_frame(expected)
    try:
        assert_frame_equal(
            answer, reference, check_dtype=False, check_exact=not tolerance, rtol=tolerance, atol=0
        )
    except AssertionError:
        return False
    for cells, expected_cells in zip(actual.values, expected.values, strict=True):
        for cell, expected_item in zip(cells, expected_cells, strict=True):
            if type(cell) is int and type(expected_item) is int and cell != expected_item:
                return False
    return True


def _to_pandas_value(cell: Any, tolerance: float) -> Any:
    """Return a cell in a form that pandas can compare."""
    number = _decode_number(cell)
    if number is None:
        return cell if type(cell) is not dict else repr(cell)  # a date, for example
    if isinstance(number, Fraction):
        return float(number)
    return _drop_rounding_error(number) if type(number) is float and tolerance else number


def _describe_wrong_cell(actual: _Table, expected: _Table, tolerance: float) -> Words:
    actual_rows = sorted(map(repr, zip(*actual.values, strict=True)))
    expected_rows = sorted(map(repr, zip(*expected.values, strict=True)))
    if actual_rows == expected_rows:
        return _OTHER_ORDER
    for column, cells, expected_cells in zip(
        actual.columns, actual.values, expected.values, strict=True
    ):
        for label, cell, expected_item in zip(actual.rows, cells, expected_cells, strict=True):
            if not is_same(cell, expected_item, tolerance):
                if actual.is_column:
                    english = "gave a wrong value in row {}: {}"
                    return _format_message(english, "行 {} 的值不对：{}", label, cell)
                english = "gave a wrong value in column {}, row {}: {}"
                return _format_message(english, "列 {}、行 {} 的值不对：{}", column, label, cell)
    return Words("gave a table with different values", "给出的表格里的值不对")


_EMPTY_CELL = Words("an empty cell", "空单元格")


def _format_message(english: str, chinese: str, *values: Any) -> Words:
    texts = [
        _EMPTY_CELL if value is None else Words(format_briefly(value), format_briefly(value))
        for value in values
    ]
    return Words(
        english.format(*(text.en for text in texts)), chinese.format(*(text.zh for text in texts))
    )
