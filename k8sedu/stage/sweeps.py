"""Run an experiment with every combination of settings, and collect its results in one table."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence, Set
from functools import partial
from itertools import islice
from typing import Any

import numpy as np
import pandas as pd

from k8sedu.host.batches import Grid, SweepError, call_all
from k8sedu.limits import TRIALS, WORKERS
from k8sedu.sim.settings import whole_number_rule
from k8sedu.trace import Trace
from k8sedu.trace.frozen import short

Rows = list[dict[Any, Any]] | pd.DataFrame


def sweep(
    function: Callable[..., Any],
    /,
    *,
    executor: Any = None,
    workers: int | None = None,
    progress: bool | None = None,
    **settings: Any,
) -> pd.DataFrame:
    """Call a function with every combination of settings, and return a table of its results.

    >>> sweep(lambda size, seed: {"quorum": size // 2 + 1}, size=[3, 5], seed=7)
       size  seed  quorum
    0     3     7       2
    1     5     7       3

    The table has a column for each setting, and its rows are the same wherever the calls run.

    Args:
        function: takes the settings as keywords. It returns a number, which goes into the column
            `result`, a dict of columns, or several rows: a DataFrame or a list.
        executor: a Dask client, or an executor of `concurrent.futures`. Without one, long work
            uses all cores.
        workers: the maximum number of processes; 1 keeps all calls in this one.
        progress: True shows the progress at once, and False never; by default, after two seconds.
        settings: the values to try: a list, a range or an array. Any other value is used in every
            call. The last setting varies fastest.

    Raises:
        SweepError: a call fails; the message names its settings.
        LimitError: there are too many combinations.
    """
    if isinstance(function, Trace | pd.DataFrame) or not callable(function):
        raise SweepError(f"sweep got {short(function)}, expected a function of the settings")
    if executor is not None and not hasattr(executor, "submit"):
        raise SweepError(f"executor is {short(executor)}, expected a Dask client or an Executor")
    if workers is not None:
        workers = whole_number_rule(1, WORKERS.most)("workers", workers)
    axes = {name: _list_values(name, values) for name, values in settings.items()}
    grid = Grid(partial(_run_trial, function), axes)
    TRIALS.check("the number of combinations", grid.size)
    return _build_table(grid, call_all(grid, executor=executor, workers=workers, progress=progress))


def _list_values(name: str, values: Any) -> Sequence[Any]:
    """Return the values to try for one setting."""
    is_single_object = isinstance(values, str | bytes | Mapping | pd.DataFrame | Trace)
    is_scalar = not isinstance(values, Iterable) or getattr(values, "ndim", 1) == 0
    # A named tuple, such as a workload or `Clients`, is one value.
    if is_single_object or is_scalar or hasattr(values, "_fields"):
        return [values]
    # Stop just past the limit: the values may come from an endless generator.
    items = list(islice(values, TRIALS.most + 1))
    if not items:
        raise SweepError(f"{name} has no values, expected at least one")
    if len(items) > TRIALS.most:
        raise TRIALS.error(f"{name} has more than {TRIALS.most:,} values")
    if isinstance(values, Set):
        # Its order differs between processes, so sort it: numbers first, the rest by their text.
        items.sort(
            key=lambda value: (0, value) if isinstance(value, int | float) else (1, repr(value))
        )
    return values if isinstance(values, range) else items


def _run_trial(function: Callable[..., Any], /, **settings: Any) -> Rows:
    """Call the user's function, and return its result as rows."""
    result = function(**settings)
    if isinstance(result, pd.Series):
        # Named labels, as from `groupby`, make rows. Others, as from `describe`, make columns.
        if any(result.index.names) or pd.api.types.is_integer_dtype(result.index):
            result = result.to_frame(
                "result" if result.name in (None, *result.index.names) else result.name
            )
        else:
            result = result.to_dict()
    if isinstance(result, pd.DataFrame):
        # An index with labels becomes columns, except for the levels that are columns already.
        # The copy ensures that a slice does not keep a whole table alive.
        has_labels = any(result.index.names) or result.index.inferred_type == "string"
        repeated = [name for name in result.index.names if name in result]
        if not has_labels or len(repeated) == result.index.nlevels:
            return result.reset_index(drop=True).copy()
        return result.droplevel(repeated).reset_index().copy()
    is_several = isinstance(result, list) or (isinstance(result, np.ndarray) and result.ndim > 0)
    return [_read_row(row) for row in (result if is_several else [result])]


def _read_row(result: Any) -> dict[Any, Any]:
    if pd.api.types.is_scalar(result) and pd.isna(result):
        return {}  # the other rows decide which columns there are
    if hasattr(result, "_asdict"):
        result = result._asdict()
    row = dict(result) if isinstance(result, Mapping) else {"result": result}
    if any(isinstance(value, Trace) for value in row.values()):
        raise SweepError(
            "the function returns a run, expected a number, a dict or a table such as"
            " run.to_dataframe('terms')"
        )
    return row


def _build_table(grid: Grid, results: list[Rows]) -> pd.DataFrame:
    """Return the rows of all results, each with its settings in front."""
    if any(isinstance(rows, pd.DataFrame) for rows in results):
        tables = [pd.DataFrame(rows) for rows in results]
        # The columns of an empty table have no types, and would turn numbers into objects.
        result_table = pd.concat(
            [part for part in tables if len(part)] or tables, ignore_index=True
        )
    else:
        result_table = pd.DataFrame([row for rows in results for row in rows])
    if len(result_table) and result_table.columns.empty:
        # Every call has returned None or NaN.
        result_table["result"] = np.nan
    call_numbers = np.repeat(np.arange(grid.size), [len(rows) for rows in results])
    table = pd.DataFrame(index=result_table.index)
    stride = grid.size
    for name, values in grid.axes.items():
        stride //= len(values)
        # A call's number has one digit for each setting, and the last setting varies fastest.
        positions = call_numbers // stride % len(values)
        table[name] = _to_column(values).take(positions).set_axis(table.index)
        # Drop a result that only repeats a setting. One that differs is renamed below.
        if name in result_table and result_table[name].tolist() == table[name].tolist():
            del result_table[name]
    names = {name: f"result_{name}" for name in grid.axes}
    return pd.concat([table, result_table.rename(columns=names)], axis="columns")


def _to_column(values: Sequence[Any]) -> pd.Series[Any]:
    """Return the values of a setting. A pair becomes a tuple, by which pandas can group."""
    # Fill the cells one by one, or NumPy would turn the pairs into a second dimension.
    cells = np.empty(len(values), dtype=object)
    for position, value in enumerate(values):
        is_pair = isinstance(value, list) or (isinstance(value, np.ndarray) and value.ndim > 0)
        cells[position] = tuple(value) if is_pair else value
    return pd.Series(cells).infer_objects()
