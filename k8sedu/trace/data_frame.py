"""The steps of a run as a pandas DataFrame, for any system.

Left out: frames. The `views.table` of a system adds columns from the state of its model.
"""

from collections.abc import Collection, Sequence
from typing import Any

import pandas as pd

TEXT = "str"
"""The default type of text. With the type `string`, a filter such as `table.result != "old"` would
drop the rows without a result.
"""
TYPES = {bool: "boolean", int: "Int64", float: "float64", str: TEXT}
"""The types of pandas that allow missing values, so that a term of 3 is not shown as 3.0."""


def data_frame(steps: Sequence[Any], *, without: Collection[str] = ()) -> pd.DataFrame:
    """Return one row per step; see `Trace.to_dataframe`."""
    columns: dict[str, pd.Series[Any]] = {}
    columns["time_ms"] = pd.Series([step.time_ms for step in steps], dtype="float64")
    columns["kind"] = pd.Series([step.kind for step in steps], dtype=TEXT)
    columns["actor"] = pd.Series([step.actor for step in steps], dtype=TEXT)
    # Unlike a set, a dict keeps the keys in the order of their first occurrence.
    keys = dict.fromkeys(key for step in steps for key in step.detail if key not in without)
    for detail_type in dict.fromkeys(type(step.detail) for step in steps):
        keys |= dict.fromkeys(getattr(detail_type, "DERIVED_KEYS", ()))
    for key in keys:
        name = key
        while name in columns:
            name = f"detail_{name}"
        columns[name] = _build_column([step.detail.get(key) for step in steps])
    table = pd.DataFrame(columns)
    table.index = pd.Index([step.index for step in steps], dtype="int64", name="step")
    return table


def _build_column(values: list[Any]) -> pd.Series[Any]:
    """Return a column with the type that all its values share, or a column of objects."""
    types: set[type] = {type(value) for value in values if value is not None}
    if types == {int, float}:
        types = {float}
    if len(types) != 1:
        return pd.Series(values, dtype=object)
    try:
        column: pd.Series[Any] = pd.Series(values, dtype=TYPES.get(types.pop(), "object"))
    except OverflowError, TypeError:  # an ID can have more than 63 bits
        return pd.Series(values, dtype=object)
    return column
