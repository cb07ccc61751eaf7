"""Build values from the sandbox's description of them (`sandbox.inside.tagged_values`).

A student's code may have written the description. So it is parsed, never unpickled: a tag selects
one of the constructors here, and the constructor gets only data. The result has an exact type of
Python, NumPy, pandas or SciPy, and none of the student's methods.

Most descriptions are `[tag, parts]`. Three tags preserve aliases: `["new", number, description]`
gives a container a number, `["shared", number]` refers to it, and `["same", index]` repeats a
mutable value from earlier in this message.

>>> Reader(print).value(["dict", ["a", ["tuple", [1, 2.5]]]])
{'a': (1, 2.5)}
"""

import math
import re
from binascii import a2b_base64
from collections import Counter, OrderedDict, defaultdict, deque
from collections.abc import Callable
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from fractions import Fraction
from importlib import import_module
from pathlib import Path
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.homework.sandbox.inside.shared_containers import (
    NESTING,
    SharedContainers,
    fill,
    is_changeable,
    items_of,
)
from k8sedu.homework.sandbox.inside.tagged_values import (
    CHANGEABLE,
    DEPTH_MAX,
    NAN_MODULES,
    RANGE_MAX,
)

ITEMS_MAX = 20_000_000
"""Maximum number of items in a value. A list that contains another one twice counts it twice."""
DIGITS_MAX = 100_000
DTYPE = re.compile(r"[<>|=](?:[biufcSUMmV]\d{1,6}(?:\[\w+\])?|O)")
"""Matches NumPy's code for a simple dtype, such as `<f8`, `<M8[ns]` or `|O`."""
SAFE_NAME = re.compile(r"[\w +:,\[\]-]+(?:/[\w+-]+){0,2}\]?")
"""Matches the name of a time zone or of a pandas dtype, but no path."""
SPARSE = re.compile(r"(?:coo|csr|csc|lil|dok|dia|bsr)_(?:matrix|array)")
REFERENCE_TAGS = frozenset({"object", "class", "error", "borrowed", "original"})


class StrangeValueError(K8sEduError, ValueError):
    """A description that the worker would not write."""


class Reader:
    """Builds the values of one message. `kept` returns the proxy for an object that has stayed in
    the sandbox.
    """

    def __init__(self, kept: Callable[..., Any], shared: SharedContainers | None = None) -> None:
        self._shared = shared or SharedContainers()
        self.new: dict[int, Any] = {}
        """The containers to which this message gives a number."""
        self.bases: dict[int, int] = {}
        """Number of a new view → that of its array."""
        self.has_aliases = False
        self._resolve_reference = kept
        self._item_count = 0
        self._mutable_values: list[tuple[Any, int]] = []
        """The mutable values so far, each with its number of items, for the tag "same"."""

    def value(self, described: Any, depth: int = 0) -> Any:
        """Return the value for a description.

        Raises:
            Exception: the description is not valid.
        """
        self._item_count += 1
        _expect_valid(self._item_count <= ITEMS_MAX and depth <= 2 * DEPTH_MAX)
        if type(described) is not list:
            _expect_valid(type(described) is not dict)
            return described
        tag, *fields = described
        if tag in REFERENCE_TAGS:
            return self._resolve_reference(tag, *fields)
        if tag == "new":
            return self._new_container(fields[0], fields[1], depth)
        if tag == "shared":
            self.has_aliases = self.has_aliases or depth > 0
            return self.new[fields[0]] if fields[0] in self.new else self._shared[fields[0]]
        if tag == "same":
            value, size = self._mutable_values[fields[0]]
            self._item_count += size
            _expect_valid(self._item_count <= ITEMS_MAX)
            return value
        count_before = self._item_count
        parts = [self.value(part, depth + 1) for part in fields[0]]
        value = _CONTAINERS[tag](parts) if tag in _CONTAINERS else _VALUES[tag](*parts)
        if tag in CHANGEABLE:
            self._mutable_values.append((value, self._item_count - count_before))
        return value

    def _new_container(self, number: int, content: list[Any], depth: int) -> Any:
        # A second number for a container of the test would hide changes to it.
        _expect_valid(type(number) is int and number > 0)
        tag = content[0]
        _expect_valid(tag in _CONTAINERS or tag in _VALUES)
        if tag in ("list", "dict"):  # it may contain itself
            self.new[number] = _CONTAINERS[tag]([])
            fill(self.new[number], self.value(content, depth))
        else:
            self.new[number] = self.value(content, depth)
        _expect_valid(is_changeable(self.new[number]))
        # A view's first part describes its base array, which may be ["shared", its number].
        if tag == "view" and (base := content[1][0])[0] in ("new", "shared"):
            self.bases[number] = base[1]
        elif type(self.new[number]) not in NESTING:  # nothing else may share an array's memory
            self.new[number] = self.new[number].copy()
        return self.new[number]


def expect_few_items(values: list[Any]) -> None:
    """Raise an error if aliases make a value so large that comparing it would never end."""
    sizes: dict[int, int] = {}
    # Each value is visited twice: first alone, then with its inner containers once they have sizes.
    stack: list[tuple[Any, list[Any] | None]] = [(value, None) for value in values]
    while stack:
        value, inner = stack.pop()
        if inner is not None:
            sizes[id(value)] += sum(sizes[id(item)] for item in inner)
            _expect_valid(sizes[id(value)] <= ITEMS_MAX)
        elif id(value) not in sizes:
            items = items_of(value)
            sizes[id(value)] = len(items)
            inner = [item for item in items if type(item) in NESTING]
            stack += [(value, inner), *((item, None) for item in inner)]


def _expect_valid(is_valid: object) -> None:
    if not is_valid:
        raise StrangeValueError("the sandbox sent a value that is too large or not valid")


def _build_dict(parts: list[Any]) -> dict[Any, Any]:
    return dict(zip(parts[::2], parts[1::2], strict=True))


def _build_range(*bounds: int) -> range:
    _expect_valid(len(range(*bounds)) <= RANGE_MAX)
    return range(*bounds)


def _build_decimal(text: str) -> Decimal:
    number = Decimal(text)
    # 1e999999999 would take hours to become an int.
    _expect_valid(abs(number.adjusted()) < DIGITS_MAX)
    return number


def _build_fraction(numerator: int, denominator: int) -> Fraction:
    _expect_valid(type(numerator) is int and type(denominator) is int)
    return Fraction(numerator, denominator)


def _import_numpy() -> Any:
    return import_module("numpy")


def _import_pandas() -> Any:
    return import_module("pandas")


def _build_dtype(layout: Any) -> Any:
    if type(layout) is str:
        _expect_valid(DTYPE.fullmatch(layout))
        return _import_numpy().dtype(layout)
    return _import_numpy().dtype(
        [(name, _build_dtype(inner), *shape) for name, inner, *shape in layout]
    )


def _build_array(dtype: Any, shape: tuple[int, ...], content: Any) -> Any:
    numpy = _import_numpy()
    _expect_valid(issubclass(type(dtype), numpy.dtype) and all(size <= ITEMS_MAX for size in shape))
    if not dtype.hasobject:  # bytes must never become pointers
        _expect_valid(type(content) is bytes)
        return numpy.frombuffer(content, dtype).reshape(shape).copy()
    _expect_valid(type(content) is list)
    return numpy.fromiter(content, dtype, len(content)).reshape(shape)


def _build_view(base: Any, dtype: Any, shape: tuple[int, ...], offset: int, strides: Any) -> Any:
    """Return an array in the memory of another. NumPy's own check of the bounds can overflow."""
    numpy = _import_numpy()
    _expect_valid(type(base) is numpy.ndarray and issubclass(type(dtype), numpy.dtype))
    _expect_valid(
        not (base.dtype.hasobject or dtype.hasobject) and type(shape) is type(strides) is tuple
    )
    _expect_valid(all(type(number) is int for number in (offset, *shape, *strides)))
    _expect_valid(min(shape, default=1) > 0 and math.prod(shape) * dtype.itemsize <= 8 * ITEMS_MAX)
    # A span is the distance from an axis's first item to its last; it is negative if reversed.
    spans = [(size - 1) * stride for size, stride in zip(shape, strides, strict=True)]
    first_byte = offset + sum(span for span in spans if span < 0)
    _expect_valid(
        first_byte >= 0 and first_byte + sum(map(abs, spans)) + dtype.itemsize <= base.nbytes
    )
    return numpy.ndarray(shape, dtype, numpy.ascontiguousarray(base), offset, strides)


def _build_sparse_matrix(kind: str, shape: tuple[int, int], *cells: Any) -> Any:
    _expect_valid(SPARSE.fullmatch(kind) and max(shape) <= ITEMS_MAX)
    sparse = import_module("scipy.sparse")
    (data, rows, columns) = cells
    return getattr(sparse, kind)(sparse.coo_matrix((data, (rows, columns)), shape))


def _check_name(name: str) -> str:
    _expect_valid(SAFE_NAME.fullmatch(name))
    return name


def _build_timestamp(moment: Any, zone: str | None) -> Any:
    timestamp = _import_pandas().Timestamp(moment)
    return timestamp if zone is None else timestamp.tz_localize("UTC").tz_convert(_check_name(zone))


def _build_index(cells: Any, name: Any, frequency: str | None) -> Any:
    index = _import_pandas().Index(cells, dtype=cells.dtype, name=name, tupleize_cols=False)
    has_frequency = frequency and isinstance(
        index, _import_pandas().DatetimeIndex | _import_pandas().TimedeltaIndex
    )
    return type(index)(index, freq=frequency) if has_frequency else index


def _build_range_index(start: int, stop: int, step: int, name: Any) -> Any:
    return _import_pandas().RangeIndex(_build_range(start, stop, step), name=name)


def _build_series(cells: Any, index: Any = None, name: Any = None) -> Any:
    return _import_pandas().Series(cells, index, cells.dtype, name)


def _build_data_frame(index: Any, names: Any, *columns: Any) -> Any:
    _expect_valid(all(len(column) == len(index) for column in columns))
    table = _import_pandas().DataFrame(
        dict(enumerate(map(_build_series, columns))), range(len(index))
    )
    return table.set_axis(index, axis=0).set_axis(names, axis=1)


_CONTAINERS: dict[str, Callable[[list[Any]], Any]] = {
    "list": list,
    "tuple": tuple,
    "set": set,
    "frozenset": frozenset,
    "dict": _build_dict,
    "OrderedDict": lambda parts: OrderedDict(_build_dict(parts)),
    "Counter": lambda parts: Counter(_build_dict(parts)),
    "defaultdict": lambda parts: defaultdict(parts[0], _build_dict(parts[1:])),
    "deque": lambda parts: deque(parts[1:], parts[0]),
}
_VALUES: dict[str, Callable[..., Any]] = {
    "int": lambda digits: int(digits, 16),
    "float": lambda text: import_module(text).nan if text in NAN_MODULES else float(text),
    "complex": complex,
    "bytes": a2b_base64,
    "bytearray": lambda content: bytearray(memoryview(content)),
    "range": _build_range,
    "slice": slice,
    "ellipsis": lambda: ...,
    "NotImplementedType": lambda: NotImplemented,
    "Fraction": _build_fraction,
    "Decimal": _build_decimal,
    "date": date.fromisoformat,
    "time": time.fromisoformat,
    "datetime": datetime.fromisoformat,
    "timedelta": timedelta,
    "Path": Path,
    "dtype": _build_dtype,
    "ndarray": _build_array,
    "view": _build_view,
    "generic": lambda array: _import_numpy().array(array)[()],
    "matrix": lambda array: _import_numpy().asarray(array).view(_import_numpy().matrix),
    "sparse": _build_sparse_matrix,
    "NaTType": lambda: _import_pandas().NaT,
    "NAType": lambda: _import_pandas().NA,
    "Timestamp": _build_timestamp,
    "Timedelta": lambda length: _import_pandas().Timedelta(length),
    "Interval": lambda left, right, closed: _import_pandas().Interval(left, right, closed),
    "Period": lambda number, step: _import_pandas().Period(ordinal=number, freq=step),
    "Index": _build_index,
    "RangeIndex": _build_range_index,
    "MultiIndex": lambda names, *levels: _import_pandas().MultiIndex.from_arrays(
        levels, names=names
    ),
    "Categorical": lambda codes, kinds, order: _import_pandas().Categorical.from_codes(
        codes, categories=kinds, ordered=order
    ),
    "CategoricalDtype": lambda kinds, ordered: _import_pandas().CategoricalDtype(kinds, ordered),
    "ExtensionArray": lambda dtype, cells: _import_pandas().array(cells, _check_name(dtype)),
    "ExtensionDtype": lambda name: _import_pandas().api.types.pandas_dtype(_check_name(name)),
    "Series": _build_series,
    "DataFrame": _build_data_frame,
}
