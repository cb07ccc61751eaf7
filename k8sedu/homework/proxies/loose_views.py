"""Decide whether it matters that a view has become a separate copy.

Many correct answers return a view, as `table.to_numpy()` does. The copy has the same values, so a
verdict can differ only if one of the two changes, or if the test asks about their memory.
"""

import sys
from collections.abc import Iterable
from contextlib import suppress
from itertools import combinations
from types import CodeType, FunctionType
from typing import Any
from weakref import ref

from k8sedu.homework.sandbox.inside.copies import compute_checksum
from k8sedu.homework.sandbox.inside.shared_containers import is_changeable

MEMORY_NAMES = frozenset(
    {
        "shares_memory",
        "may_share_memory",
        "base",
        "flags",
        "ctypes",
        "__array_interface__",
        "_is_view",
    }
)
"""The functions and attributes that distinguish a view from a copy."""
PAIRS_MAX = 4
"""Only the most recent pairs are watched, so that a loop over many views stays fast."""


def inspects_memory(code: CodeType, names: dict[str, Any]) -> bool:
    """Return True if a test, or one of the instructor's functions in it, uses `MEMORY_NAMES`."""
    codes = [code]
    for current in codes:
        if not MEMORY_NAMES.isdisjoint(current.co_names):
            return True
        codes += [constant for constant in current.co_consts if type(constant) is CodeType]
        for name in current.co_names:
            function: Any = dict.get(names, name)  # `names.get` would ask the notebook
            is_function = type(function) is FunctionType
            is_in_cell = is_function and function.__code__.co_filename.startswith("<")
            if is_in_cell and function.__code__ not in codes:
                codes.append(function.__code__)
    return False


class _WatchedContainer:
    """An array or a table, with its content at the last look."""

    def __init__(self, container: Any) -> None:
        self.get = ref(container)
        self._checksum = _read_checksum(container)

    def has_changed(self) -> bool:
        before = self._checksum
        self._checksum = _read_checksum(self.get())
        return self._checksum != before


def _read_checksum(container: Any) -> int | None:
    with suppress(TypeError, RecursionError):  # a table's cells may be lists
        return compute_checksum(container)
    return None


class LooseViews:
    """The pairs of shared arrays and tables that have common memory on one side only."""

    def __init__(self) -> None:
        self._pairs: list[tuple[_WatchedContainer, _WatchedContainer]] = []
        self._overlapping: set[int] = set()
        """The IDs of the last call's arguments that overlap here, but not in the sandbox."""
        self.are_inspected = False
        self.may_matter = False
        """True if they may have changed the verdict of the running test."""

    def begin_test(self, *, are_inspected: bool) -> None:
        """Start to watch another test."""
        self.are_inspected = are_inspected
        self.may_matter = False

    def add(self, container: Any, other: Any) -> None:
        """Note that two containers share memory in the sandbox."""
        self._pairs.append((_WatchedContainer(container), _WatchedContainer(other)))
        self._pairs = self._pairs[-PAIRS_MAX:]
        self.may_matter |= self.are_inspected

    def note_arguments(self, arguments: Iterable[Any]) -> None:
        """Note which arguments of a call overlap."""
        arrays = [
            value
            for value in arguments
            if type(value).__name__ == "ndarray" and is_changeable(value)
        ]
        self._overlapping.clear()
        for array, other in combinations(arrays, 2):
            if array is not other and sys.modules["numpy"].shares_memory(array, other):
                self._overlapping |= {id(array), id(other)}

    def note_changes_by_answer(self, containers: Iterable[Any]) -> None:
        """Note the containers that have changed in the sandbox."""
        self.may_matter |= not self._overlapping.isdisjoint(map(id, containers))

    def look_for_changes(self) -> None:
        """Notice if one container of a pair has changed without the other."""
        self._pairs = [pair for pair in self._pairs if all(part.get() is not None for part in pair)]
        for view, base in self._pairs:
            self.may_matter |= view.has_changed() != base.has_changed()

    def end_test(self) -> None:
        """Take a last look, while the test's recent results still exist."""
        self.look_for_changes()
        self.may_matter |= self.are_inspected and bool(self._pairs)
