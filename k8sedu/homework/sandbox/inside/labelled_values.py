"""Convert tables, dates and other values to plain ones that keep what a comparison needs.

JSON has no table, no date and no `nan`. Such a value becomes a dict with one key that names its
kind. So it can leave a process in which nothing is trusted: the result is data, not a pickle.

| value | plain form |
|---|---|
| `nan`, `inf`, `pandas.NaT`, `pandas.NA` | `{"$float": "nan"}` |
| `Fraction(1, 3)`, `Decimal("0.5")` | `{"$ratio": [1, 3]}` |
| `1 + 2j` | `{"$complex": [1, 2]}` |
| a date or a time; with a time zone, in UTC | `{"$time": "2026-12-24T18:00:00"}` |
| a duration | `{"$duration": 90}` (seconds) |
| `pandas.Interval`, `pandas.Period` | `{"$text": "(0, 5]"}` |
| a dict with keys other than strings | `{"$dict": [[2026, 3], [2027, 4]]}` |
| `pandas.Series` | `{"$series": {"labels": ["a", "b"], "values": [1, 2]}}` |
| `pandas.DataFrame` | `{"$table": {"columns": ["x"], "labels": null, "values": [[1, 2]]}}` |

A table is stored column by column. Its `labels` are the labels of the rows, or `null` if they only
number the rows. A missing cell is always `null`, whether pandas shows `NaN`, `NaT` or `<NA>`. There
is no dtype, because each cell has its own type. So a column with the values 1 and 2 has the same
plain form as `int64`, `float64` or `category`.

>>> from datetime import date
>>> labelled(date(2026, 12, 24)), labelled(float("inf")), labelled({2026: "a"})
({'$time': '2026-12-24T00:00:00'}, {'$float': 'inf'}, {'$dict': [[2026, 'a']]})

Left out: the names of an index and of a Series; tables of other packages, which are lists of rows.
"""

import math
from typing import Any

from k8sedu.errors import K8sEduError

CELLS_MAX = 40_000
"""Maximum number of cells in a table that is compared."""
BYTES_MAX = 1_000_000
"""Maximum size of an answer as JSON, in the notebook and when it is graded."""

KINDS = frozenset(
    f"${kind}"
    for kind in (
        "float",
        "ratio",
        "complex",
        "time",
        "duration",
        "text",
        "dict",
        "series",
        "table",
    )
)
_MISSING = frozenset({"NaTType", "NAType"})


class TooManyCellsError(K8sEduError, ValueError):
    """Raised for a table that is too large to compare."""


class NoPlainFormError(K8sEduError, ValueError):
    """Raised for a value that has no plain form, such as `nan`."""


def kind_of(value: Any) -> str:
    """Return the kind of a labeled value without the dollar sign, or an empty string for a plain
    value.

    >>> kind_of({"$float": "nan"}), kind_of({"a": 1}), kind_of(3)
    ('float', '', '')
    """
    if type(value) is not dict or len(value) != 1:
        return ""
    (key,) = value
    return key[1:] if key in KINDS else ""


def has_labels(value: Any) -> bool:
    """Return True if a value is a labeled one or contains one."""
    if type(value) is list:
        return any(map(has_labels, value))
    if type(value) is not dict:
        return False
    return bool(kind_of(value)) or any(map(has_labels, value.values()))


def labelled(value: Any) -> Any:
    """Convert a value to its labeled form, without converting the values inside. If the value does
    not need a labeled form, return the same object.

    Raises:
        TooManyCellsError: a table or an array is too large.
    """
    kind = type(value)
    if value is None or kind in (bool, int, str, list, tuple):
        return value
    if isinstance(value, dict):
        return _label_dict(value)
    if isinstance(value, float):
        return value if math.isfinite(value) else {"$float": str(float(value))}
    if is_missing(value):
        return {"$float": "nan"}
    if isinstance(value, complex):
        return {"$complex": [value.real, value.imag]}
    if hasattr(kind, "total_seconds"):  # a timedelta
        return {"$duration": value.total_seconds()}
    if hasattr(kind, "isoformat"):  # a date, a time, or both
        return {"$time": _format_time(value)}
    pandas_kind = _find_pandas_class(kind)
    if hasattr(kind, "tolist") or pandas_kind == "DataFrame":
        return _label_array_or_table(value)
    if hasattr(kind, "as_integer_ratio"):
        return _label_ratio(value)
    return {"$text": str(value)} if pandas_kind in ("Interval", "Period") else value


def unlabelled(value: Any) -> Any:
    """Return a labeled value as a plain one, for judges that read only these. A Series becomes a
    list, and a DataFrame a dict of lists.

    >>> unlabelled([{"$ratio": [1, 4]}, {"$series": {"labels": ["a"], "values": [1]}}])
    [0.25, [1]]

    Raises:
        NoPlainFormError: the value has no plain form.
    """
    if type(value) is list:
        return [unlabelled(item) for item in value]
    if type(value) is not dict:
        return value
    kind = kind_of(value)
    content = value[f"${kind}"] if kind else value
    if kind == "ratio":
        return content[0] / content[1]
    if kind == "series":
        return unlabelled(content["values"])
    if kind == "table":
        return dict(zip(map(str, content["columns"]), unlabelled(content["values"]), strict=True))
    if kind:
        raise NoPlainFormError(f"got a value of kind {kind!r}, expected a plain value")
    return {key: unlabelled(item) for key, item in value.items()}


def item_of(value: Any, key: str | int) -> Any:
    """Return an item of a labeled value, as `value[key]` does in Python.

    >>> item_of({"$series": {"labels": ["a", "b"], "values": [1, 2]}}, "b")
    2

    Raises:
        LookupError, TypeError: there is no such item.
    """
    kind = kind_of(value)
    if kind == "dict":
        return {repr(label): item for label, item in value["$dict"]}[repr(key)]
    if kind == "series":
        labels = value["$series"]["labels"]
        values = value["$series"]["values"]
        return values[key if labels is None else labels.index(key)]
    if kind == "table":
        table = value["$table"]
        cells = table["values"][table["columns"].index(key)]
        return {"$series": {"labels": table["labels"], "values": cells}}
    return value[key]


def is_missing(value: Any) -> bool:
    """Return True for None, `nan`, and the missing values of pandas."""
    if isinstance(value, float):
        return math.isnan(value)
    return value is None or type(value).__name__ in _MISSING


def _find_pandas_class(kind: type) -> str:
    """Return the name of the pandas class that `kind` is or inherits from, or an empty string. The
    function compares names, because the sandbox imports pandas only if a student does.
    """
    names = (base.__name__ for base in kind.__mro__ if base.__module__.startswith("pandas"))
    supported = ("DataFrame", "Series", "Interval", "Period")
    return next((name for name in names if name in supported), "")


def _label_dict(value: dict[Any, Any]) -> dict[str, Any]:
    items = list(dict.items(value))
    if all(isinstance(key, str) for key, _ in items):
        return value if type(value) is dict else {str.__str__(key): item for key, item in items}
    return {"$dict": [[key, item] for key, item in items]}


def _format_time(value: Any) -> str:
    if not hasattr(value, "hour"):
        return f"{value.isoformat()}T00:00:00"
    offset = value.utcoffset()
    if offset is None or not hasattr(value, "year"):
        return str(value.isoformat())
    return f"{(value.replace(tzinfo=None) - offset).isoformat()}+00:00"


def _label_ratio(value: Any) -> Any:
    try:
        numerator, denominator = value.as_integer_ratio()
    except ValueError, OverflowError:  # Decimal("NaN"), Decimal("Infinity")
        return {"$float": str(float(value))}
    return int(numerator) if denominator == 1 else {"$ratio": [int(numerator), int(denominator)]}


def _label_array_or_table(value: Any) -> Any:
    """Convert what NumPy and pandas store in columns: numbers, arrays, an Index, a Series or a
    DataFrame.
    """
    cell_count = getattr(value, "size", 1)
    if isinstance(cell_count, int) and cell_count > CELLS_MAX:
        raise TooManyCellsError(f"has {cell_count} cells, expected at most {CELLS_MAX}")
    kind = _find_pandas_class(type(value))
    if kind == "Series":
        return {"$series": {"labels": _list_row_labels(value.index), "values": _list_cells(value)}}
    if kind == "DataFrame":
        columns = [_list_cells(value.iloc[:, index]) for index in range(value.shape[1])]
        return {
            "$table": {
                "columns": value.columns.tolist(),
                "labels": _list_row_labels(value.index),
                "values": columns,
            }
        }
    # In nanoseconds, `tolist` would turn dates ("M") and durations ("m") into integers.
    unit = {"M": "M8[us]", "m": "m8[us]"}.get(getattr(value.dtype, "kind", ""))
    is_numpy = type(value).__module__.startswith("numpy")
    if unit and is_numpy:
        value = value.astype(unit)
    return labelled(value.tolist())


def _list_cells(column: Any) -> list[Any]:
    return [None if is_missing(cell) else cell for cell in column.tolist()]


def _list_row_labels(index: Any) -> list[Any] | None:
    """Return the labels of the rows, or None if they are 0, 1, 2 …"""
    labels: list[Any] = index.tolist()
    is_default_index = all(
        type(label) is int and label == position for position, label in enumerate(labels)
    )
    return None if is_default_index else labels
