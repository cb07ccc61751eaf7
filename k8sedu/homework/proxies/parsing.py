"""Build values from the sandbox's description of them (`sandbox.inside.tagged_values`).

A student's code may have written the description. So it is parsed, never unpickled: a tag selects
one of the constructors here, and the constructor gets only data. The result has an exact type of
Python, NumPy, pandas or SciPy, and none of the student's methods.

>>> Reader(print).value(["dict", ["a", ["tuple", [1, 2.5]]]])
{'a': (1, 2.5)}
"""

from __future__ import annotations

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
WORDS = re.compile(r"[\w +:,\[\]-]+(?:/[\w+-]+){0,2}\]?")
"""Matches the name of a time zone or of a pandas dtype, but no path."""
SPARSE = re.compile(r"(?:coo|csr|csc|lil|dok|dia|bsr)_(?:matrix|array)")
KEPT = frozenset({"object", "class", "error", "borrowed", "original"})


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
        _expect(self._item_count <= ITEMS_MAX and depth <= 2 * DEPTH_MAX)
        if type(described) is not list:
            _expect(type(described) is not dict)
            return described
        tag, *rest = described
        if tag in KEPT:
            return self._resolve_reference(tag, *rest)
        if tag == "new":
            return self._new_container(rest[0], rest[1], depth)
        if tag == "shared":
            self.has_aliases = self.has_aliases or depth > 0
            return self.new[rest[0]] if rest[0] in self.new else self._shared[rest[0]]
        if tag == "same":
            value, size = self._mutable_values[rest[0]]
            self._item_count += size
            _expect(self._item_count <= ITEMS_MAX)
            return value
        before = self._item_count
        parts = [self.value(part, depth + 1) for part in rest[0]]
        value = _CONTAINERS[tag](parts) if tag in _CONTAINERS else _VALUES[tag](*parts)
        if tag in CHANGEABLE:
            self._mutable_values.append((value, self._item_count - before))
        return value

    def _new_container(self, number: int, content: list[Any], depth: int) -> Any:
        # A second number for a container of the test would hide changes to it.
        _expect(type(number) is int and number > 0)
        tag = content[0]
        _expect(tag in _CONTAINERS or tag in _VALUES)
        if tag in ("list", "dict"):  # it may contain itself
            self.new[number] = _CONTAINERS[tag]([])
            fill(self.new[number], self.value(content, depth))
        else:
            self.new[number] = self.value(content, depth)
        _expect(is_changeable(self.new[number]))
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
            _expect(sizes[id(value)] <= ITEMS_MAX)
        elif id(value) not in sizes:
            items = items_of(value)
            sizes[id(value)] = len(items)
            inner = [item for item in items if type(item) in NESTING]
            stack += [(value, inner), *((item, None) for item in inner)]


def _expect(is_valid: object) -> None:
    if not is_valid:
        raise StrangeValueError("the sandbox sent a value that is too large or not valid")


def _pairs(parts: list[Any]) -> dict[Any, Any]:
    return dict(zip(parts[::2], parts[1::2], strict=True))


def _range(*ends: int) -> range:
    _expect(len(range(*ends)) <= RANGE_MAX)
    return range(*ends)


def _decimal(text: str) -> Decimal:
    number = Decimal(text)
    _expect(abs(number.adjusted()) < DIGITS_MAX)  # 1e999999999 would take hours to become an int
    return number


def _fraction(above: int, below: int) -> Fraction:
    _expect(type(above) is int and type(below) is int)
    return Fraction(above, below)


def _numpy() -> Any:
    return import_module("numpy")


def _pandas() -> Any:
    return import_module("pandas")


def _dtype(layout: Any) -> Any:
    if type(layout) is str:
        _expect(DTYPE.fullmatch(layout))
        return _numpy().dtype(layout)
    return _numpy().dtype([(name, _dtype(inner), *shape) for name, inner, *shape in layout])


def _array(dtype: Any, shape: tuple[int, ...], content: Any) -> Any:
    numpy = _numpy()
    _expect(issubclass(type(dtype), numpy.dtype) and all(size <= ITEMS_MAX for size in shape))
    if not dtype.hasobject:  # bytes must never become pointers
        _expect(type(content) is bytes)
        return numpy.frombuffer(content, dtype).reshape(shape).copy()
    _expect(type(content) is list)
    return numpy.fromiter(content, dtype, len(content)).reshape(shape)


def _view(base: Any, dtype: Any, shape: tuple[int, ...], offset: int, strides: Any) -> Any:
    """Return an array in the memory of another. NumPy's own check of the bounds can overflow."""
    numpy = _numpy()
    _expect(type(base) is numpy.ndarray and issubclass(type(dtype), numpy.dtype))
    _expect(not (base.dtype.hasobject or dtype.hasobject) and type(shape) is type(strides) is tuple)
    _expect(all(type(number) is int for number in (offset, *shape, *strides)))
    _expect(min(shape, default=1) > 0 and math.prod(shape) * dtype.itemsize <= 8 * ITEMS_MAX)
    spans = [(size - 1) * stride for size, stride in zip(shape, strides, strict=True)]
    first = offset + sum(span for span in spans if span < 0)
    _expect(first >= 0 and first + sum(map(abs, spans)) + dtype.itemsize <= base.nbytes)
    return numpy.ndarray(shape, dtype, numpy.ascontiguousarray(base), offset, strides)


def _sparse(kind: str, shape: tuple[int, int], *cells: Any) -> Any:
    _expect(SPARSE.fullmatch(kind) and max(shape) <= ITEMS_MAX)
    sparse = import_module("scipy.sparse")
    (data, rows, columns) = cells
    return getattr(sparse, kind)(sparse.coo_matrix((data, (rows, columns)), shape))


def _words(name: str) -> str:
    _expect(WORDS.fullmatch(name))
    return name


def _moment(moment: Any, zone: str | None) -> Any:
    found = _pandas().Timestamp(moment)
    return found if zone is None else found.tz_localize("UTC").tz_convert(_words(zone))


def _index(cells: Any, name: Any, step: str | None) -> Any:
    index = _pandas().Index(cells, dtype=cells.dtype, name=name, tupleize_cols=False)
    has_steps = step and isinstance(index, _pandas().DatetimeIndex | _pandas().TimedeltaIndex)
    return type(index)(index, freq=step) if has_steps else index


def _range_index(start: int, stop: int, step: int, name: Any) -> Any:
    return _pandas().RangeIndex(_range(start, stop, step), name=name)


def _series(cells: Any, index: Any = None, name: Any = None) -> Any:
    return _pandas().Series(cells, index, cells.dtype, name)


def _table(index: Any, names: Any, *columns: Any) -> Any:
    _expect(all(len(column) == len(index) for column in columns))
    table = _pandas().DataFrame(dict(enumerate(map(_series, columns))), range(len(index)))
    return table.set_axis(index, axis=0).set_axis(names, axis=1)


_CONTAINERS: dict[str, Callable[[list[Any]], Any]] = {
    "list": list,
    "tuple": tuple,
    "set": set,
    "frozenset": frozenset,
    "dict": _pairs,
    "OrderedDict": lambda parts: OrderedDict(_pairs(parts)),
    "Counter": lambda parts: Counter(_pairs(parts)),
    "defaultdict": lambda parts: defaultdict(parts[0], _pairs(parts[1:])),
    "deque": lambda parts: deque(parts[1:], parts[0]),
}
_VALUES: dict[str, Callable[..., Any]] = {
    "int": lambda digits: int(digits, 16),
    "float": lambda text: import_module(text).nan if text in NAN_MODULES else float(text),
    "complex": complex,
    "bytes": a2b_base64,
    "bytearray": lambda content: bytearray(memoryview(content)),
    "range": _range,
    "slice": slice,
    "ellipsis": lambda: ...,
    "NotImplementedType": lambda: NotImplemented,
    "Fraction": _fraction,
    "Decimal": _decimal,
    "date": date.fromisoformat,
    "time": time.fromisoformat,
    "datetime": datetime.fromisoformat,
    "timedelta": timedelta,
    "Path": Path,
    "dtype": _dtype,
    "ndarray": _array,
    "view": _view,
    "generic": lambda array: _numpy().array(array)[()],
    "matrix": lambda array: _numpy().asarray(array).view(_numpy().matrix),
    "sparse": _sparse,
    "NaTType": lambda: _pandas().NaT,
    "NAType": lambda: _pandas().NA,
    "Timestamp": _moment,
    "Timedelta": lambda length: _pandas().Timedelta(length),
    "Interval": lambda left, right, closed: _pandas().Interval(left, right, closed),
    "Period": lambda number, step: _pandas().Period(ordinal=number, freq=step),
    "Index": _index,
    "RangeIndex": _range_index,
    "MultiIndex": lambda names, *levels: _pandas().MultiIndex.from_arrays(levels, names=names),
    "Categorical": lambda codes, kinds, order: _pandas().Categorical.from_codes(
        codes, categories=kinds, ordered=order
    ),
    "CategoricalDtype": lambda kinds, ordered: _pandas().CategoricalDtype(kinds, ordered),
    "ExtensionArray": lambda dtype, cells: _pandas().array(cells, _words(dtype)),
    "ExtensionDtype": lambda name: _pandas().api.types.pandas_dtype(_words(name)),
    "Series": _series,
    "DataFrame": _table,
}
