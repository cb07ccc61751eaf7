"""Run an experiment with every combination of settings, and collect its results in one table."""

from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping, Sequence, Set
from functools import partial
from itertools import islice
from typing import Any, NamedTuple

import numpy as np
import pandas as pd

from k8sedu.host.batches import Grid, SweepError, call_all
from k8sedu.host.user_functions import name_function
from k8sedu.limits import TRIALS, WORKERS
from k8sedu.sim.settings import whole_number_rule
from k8sedu.trace import Trace
from k8sedu.trace.frozen import short

type Rows = list[dict[Any, Any]] | pd.DataFrame
POLICY_SETTINGS = ("scorer", "balancer")


class Labels(NamedTuple):
    """One level of a result's index."""

    name: Hashable
    values: pd.Index[Any]
    is_redundant: bool
    """Whether the values only number the rows, or repeat a column."""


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
    if not callable(function):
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
    if isinstance(result, pd.Series | pd.DataFrame) and _may_have_row_numbers(result):
        result = result.rename_axis("index") if _is_tally(result) else result.reset_index(drop=True)
    if isinstance(result, pd.Series):
        # Named labels, as from `groupby`, make rows. Others, as from `describe`, make columns.
        if _has_named_index(result) or pd.api.types.is_integer_dtype(result.index):
            result = result.to_frame(
                "result" if result.name in (None, *result.index.names) else result.name
            )
        else:
            result = result.to_dict()
    if isinstance(result, pd.DataFrame):
        return result.copy()  # a slice would keep a whole table alive
    is_several = isinstance(result, list) or (isinstance(result, np.ndarray) and result.ndim > 0)
    return [_read_row(row) for row in (result if is_several else [result])]


def _has_named_index(result: pd.Series[Any] | pd.DataFrame) -> bool:
    return any(name is not None for name in result.index.names)


def _is_tally(result: pd.Series[Any] | pd.DataFrame) -> bool:
    """Return whether a result comes from `value_counts`, whose index has the counted values."""
    names = [result.name] if isinstance(result, pd.Series) else list(result.columns)
    is_counted = names in (["count"], ["proportion"])
    # A table with rows 0, 1, 2 and so on is more likely the user's own.
    return is_counted and (isinstance(result, pd.Series) or not _is_numbered(result.index))


def _is_numbered(labels: pd.Index[Any]) -> bool:
    return labels.inferred_type == "integer" and labels.equals(pd.RangeIndex(len(labels)))


def _may_have_row_numbers(result: pd.Series[Any] | pd.DataFrame) -> bool:
    """Return whether an index may only say where the rows were before filtering or sorting."""
    if _has_named_index(result) or result.index.inferred_type != "integer":
        return False
    # A Series without a name is not a column of a table, so the user has chosen its labels.
    return isinstance(result, pd.DataFrame) or result.name is not None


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


def _read_labels(table: pd.DataFrame) -> Iterator[Labels]:
    """Yield each level of a table's index, under a name that no column has."""
    is_flat = table.index.nlevels == 1
    for level, level_name in enumerate(table.index.names):
        values = table.index.get_level_values(level)
        name = level_name
        if name is None:
            name = "index" if is_flat else f"level_{level}"
            is_redundant = values.empty or (is_flat and _is_numbered(values))
        else:
            is_redundant = name in list(table) and values.equals(pd.Index(table[name]))
        while name in table:
            name = f"index_{name}"
        yield Labels(name, values, is_redundant)


def _add_label_columns(tables: list[pd.DataFrame]) -> None:
    """Copy the index of each table into its first columns. The choice is made for all tables
    together, because labels can equal the row numbers or a column in one call by chance.
    """
    indexes = [list(_read_labels(table)) for table in tables]
    needed = {labels.name for index in indexes for labels in index if not labels.is_redundant}
    for table, index in zip(tables, indexes, strict=True):
        for labels in reversed(index):
            if labels.name in needed:
                table.insert(0, labels.name, labels.values)


def _build_table(grid: Grid, results: list[Rows]) -> pd.DataFrame:
    """Return the rows of all results, each with its settings in front."""
    if returned_tables := [rows for rows in results if isinstance(rows, pd.DataFrame)]:
        _add_label_columns(returned_tables)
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
        table[name] = _to_column(_name_policies(name, values)).take(positions).set_axis(table.index)
        # Drop a result that only repeats a setting. One that differs is renamed below.
        if name in result_table and result_table[name].tolist() == table[name].tolist():
            del result_table[name]
    names = {name: f"result_{name}" for name in grid.axes}
    return pd.concat([table, result_table.rename(columns=names)], axis="columns")


def _name_policies(setting: str, values: Sequence[Any]) -> Sequence[Any]:
    """Return scorers and balancers by their names, which pandas can sort and a chart can show."""
    if setting not in POLICY_SETTINGS:
        return values
    names = [f"{name_function(value)}()" if callable(value) else value for value in values]
    # Two lambdas have the same name, and must not fall into one group.
    return names if len(set(map(repr, names))) == len(names) else values


def _to_column(values: Sequence[Any]) -> pd.Series[Any]:
    """Return the values of a setting. A pair becomes a tuple, by which pandas can group."""
    # Fill the cells one by one, or NumPy would turn the pairs into a second dimension.
    cells = np.empty(len(values), dtype=object)
    for position, value in enumerate(values):
        is_pair = isinstance(value, list) or (isinstance(value, np.ndarray) and value.ndim > 0)
        cells[position] = tuple(value) if is_pair else value
    return pd.Series(cells).infer_objects()
