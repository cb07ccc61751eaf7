"""Notice where a copy behaves differently from the single object that Jupyter would have: views
that lose their shared memory, and changes to objects that are not kept in step.
"""

import builtins
import pickle
import sys
from binascii import crc32
from collections import deque
from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from itertools import islice
from typing import Any

from k8sedu.homework.sandbox.inside.shared_containers import ATOMS, NESTING, items_of
from k8sedu.homework.sandbox.inside.tagged_values import parts_of, view_of

# A student's code, or a test's mock, may replace builtins such as `len`.
__builtins__ = dict(vars(builtins))  # type: ignore[assignment]  # mypy expects a module

SEARCHED_MAX = 200
"""The number of items in a call's arguments that are searched for a library's objects."""
WATCHED_MAX = 16
"""The number of such objects that are watched, and of the views that one reply names."""


def find_loose_views(
    new: Mapping[int, Any], known: Mapping[int, Any], *, counts_lazy_copies: bool
) -> list[tuple[int, int]]:
    """Return the numbers of each pair of arrays or tables that share memory but are sent apart."""
    loose = {
        number: value
        for number, value in new.items()
        if type(value) not in NESTING and not view_of(value)
    }
    if not counts_lazy_copies:  # pandas copies a table that shares memory before it changes
        loose = {number: value for number, value in loose.items() if not hasattr(value, "axes")}
    if not loose:
        return []
    pairs: list[tuple[int, int]] = []
    by_owner: dict[int, list[tuple[int, Any]]] = {}
    for number, value in {**known, **loose}.items():
        for array in _list_arrays(value):
            same_memory = by_owner.setdefault(id(_find_owner(array)), [])
            if number in loose:
                pairs += [
                    (number, other_number)
                    for other_number, other_array in same_memory
                    if other_number != number
                    and sys.modules["numpy"].may_share_memory(array, other_array)
                ]
            if len(pairs) >= WATCHED_MAX:
                break
            same_memory.append((number, array))
    return list(dict.fromkeys(pairs))[:WATCHED_MAX]


def _find_owner(array: Any) -> Any:
    """Return the object whose memory an array uses."""
    while getattr(array, "base", None) is not None:
        array = array.base
    return array


def _list_arrays(value: Any) -> list[Any]:
    """Return the NumPy arrays in a value. A pandas object has `axes`, and an array a `dtype`."""
    if not hasattr(value, "axes"):
        return [value] if hasattr(value, "dtype") else []
    columns = [value] if value.ndim == 1 else [column for _, column in value.items()]
    # Converting a column with a type of pandas would take long, and give a copy anyway.
    return [
        column.to_numpy()
        for column in columns
        if isinstance(column.dtype, sys.modules["numpy"].dtype)
    ]


def compute_checksum(value: Any) -> int:
    """Return a number that is the same for equal data on both sides, whatever its size.

    >>> compute_checksum([1, {2, 3}]) == compute_checksum([1, {3, 2}]) != compute_checksum([1, {2}])
    True
    """
    if type(value) in NESTING:
        parts = [
            repr(item if type(item) in ATOMS else compute_checksum(item))
            for item in items_of(value)
        ]
        return crc32(",".join(sorted(parts) if type(value) is set else parts).encode())
    if hasattr(value, "axes"):
        rows = sys.modules["pandas"].util.hash_pandas_object(value).to_numpy()
        return compute_checksum([rows.tobytes(), *getattr(value, "columns", ())])
    if not hasattr(value, "dtype"):
        return 0  # the text of any other object may contain its address
    if value.dtype.hasobject:
        return compute_checksum(value.tolist())
    # Integers have 32 bits in WebAssembly.
    return crc32((value.astype("int64") if value.dtype.kind == "i" else value).tobytes())


class LibraryObjects:
    """The copies of a library's objects, such as a `Random`, that a test has passed to a call."""

    def __init__(self, is_known: Callable[[Any], bool]) -> None:
        self._is_known = is_known
        self._states: deque[tuple[Any, bytes]] = deque(maxlen=WATCHED_MAX)

    def watch(self, arguments: Iterable[Any]) -> None:
        """Record the state of each such object in these arguments."""
        values = list(arguments)
        for value in islice(values, SEARCHED_MAX):  # the list grows: a breadth-first search
            if type(value) in NESTING:
                values += items_of(value)[:SEARCHED_MAX]
            elif type(value) in ATOMS or self._is_known(value) or callable(value):
                continue
            elif not parts_of(value) and (state := _read_state(value)):
                self._states.append((value, state))

    def were_used(self, result: Any) -> bool:
        """Return True if a call has changed or returned one of the objects."""
        if any(value is result or state != _read_state(value) for value, state in self._states):
            self._states.clear()
            return True
        return False

    def drop_unused(self) -> None:
        """Watch only the objects that the student's code has kept, as a constructor does."""
        # The two other references are the entry, and the argument of `getrefcount`.
        referenced = [entry for entry in self._states if sys.getrefcount(entry[0]) > 2]
        self._states = deque(referenced, maxlen=WATCHED_MAX)


def _read_state(value: Any) -> bytes:
    with suppress(Exception):  # a module, for example
        return pickle.dumps(value)
    return b""
