"""The lists, dicts, arrays and tables that exist both in a test and in the student's notebook.

In Jupyter, each of them is one object. Here each side has a copy under the same number, and every
message carries the changes since the last one. So `is`, aliases and shallow copies behave as in
Python. A container leaves the table as soon as one side no longer refers to it.

>>> shared = SharedContainers()
>>> row = [1]
>>> shared.record({1: row, 2: []})
>>> row.append(2)
>>> shared.find_changed(), shared.drop_unused()
({1: [1, 2]}, [2])
"""

import builtins
from collections import Counter, OrderedDict, defaultdict, deque
from collections.abc import Iterable, Mapping
from operator import is_
from sys import getrefcount
from typing import Any

# A student's code, or a test's mock, may replace builtins such as `len`.
__builtins__ = dict(vars(builtins))  # type: ignore[assignment]  # mypy expects a module

MAPPINGS = frozenset({dict, defaultdict, Counter, OrderedDict})
NESTING = MAPPINGS | {list, set, deque, tuple}
"""The types whose items keep their identity."""
ATOMS = frozenset({type(None), bool, int, float, str, bytes})
ARRAYS = (("numpy", "ndarray"), ("pandas", "DataFrame"), ("pandas", "Series"))
CONTAINER_COST = 60
"""Looking for changes in a container takes as long as comparing this many items."""


def is_changeable(value: Any) -> bool:
    """Return True for a container that is copied, and that a function can change in place."""
    kind = type(value)
    if type(kind) is not type:  # a proxy's class can have any name
        return False
    if kind in NESTING or kind is bytearray:
        return kind is not tuple
    return (str(kind.__module__).partition(".")[0], kind.__name__) in ARRAYS


def fill(container: Any, content: Any) -> None:
    """Give a container the content of another one of the same type."""
    if hasattr(container, "_update_inplace"):  # pandas has no public way to replace all columns
        container._update_inplace(content)
        if container.ndim == 1:
            container.name = content.name
    elif not hasattr(container, "dtype"):
        container.clear()
        add_all = container.extend if hasattr(container, "extend") else container.update
        add_all(content)
    elif container.flags.writeable:  # a read-only view changes with its base
        if container.shape != content.shape and container.size == content.size:
            container.resize(content.shape)
        container[...] = content


def items_of(value: Any) -> list[Any]:
    """Return the objects to which a container of Python refers; none for any other value."""
    if type(value) in MAPPINGS:
        return [*value, *value.values()]
    return list(value) if type(value) in NESTING else []


def containers_in(values: Iterable[Any]) -> list[Any]:
    """Return the changeable containers in these values, each before those inside it."""
    seen: dict[int, Any] = {}
    queue = list(values)
    for value in queue:
        if id(value) not in seen:
            seen[id(value)] = value
            queue += [item for item in items_of(value) if type(item) not in ATOMS]
    return list(filter(is_changeable, seen.values()))


class _Entry:
    """A container, and its content at the time of the last message."""

    def __init__(self, value: Any) -> None:
        self.value = value
        self.content = items_of(value) if type(value) in NESTING else value.copy()

    def has_changed(self) -> bool:
        current = self.value
        recorded: Any = self.content
        if type(current) in NESTING:
            items = items_of(current)
            return len(items) != len(recorded) or not all(map(is_, items, recorded, strict=False))
        if hasattr(current, "axes"):  # pandas
            return not current.equals(recorded) or _list_axis_names(current) != _list_axis_names(
                recorded
            )
        if hasattr(current, "dtype"):  # NumPy
            return (current.shape, current.tobytes()) != (recorded.shape, recorded.tobytes())
        return bool(current != recorded)

    def count_references(self) -> int:
        return getrefcount(self.value)


def _list_axis_names(table: Any) -> list[Any]:
    return [table.name if table.ndim == 1 else None, *(axis.names for axis in table.axes)]


_UNUSED_REFERENCE_COUNT = _Entry([]).count_references()
"""The reference count of a container to which only its entry refers."""


class SharedContainers:
    """One side's table. The test's containers have negative numbers."""

    def __init__(self) -> None:
        self._entries: dict[int, _Entry] = {}
        self.numbers: dict[int, int] = {}
        """ID of a container → its number."""
        self.cost = 0
        """The number of items that `find_changed` has compared."""

    def __getitem__(self, number: int) -> Any:
        return self._entries[number].value

    def record(self, containers: Mapping[int, Any]) -> None:
        """Note that the other side has these containers with their current content."""
        for number, value in containers.items():
            self._entries[number] = _Entry(value)
            self.numbers[id(value)] = number

    def find_changed(self) -> dict[int, Any]:
        """Return the containers that have changed since they were recorded."""
        entries = self._entries.items()
        sizes = (len(entry.content) for _, entry in entries if type(entry.content) is list)
        self.cost += CONTAINER_COST * len(entries) + sum(sizes)
        return {number: entry.value for number, entry in entries if entry.has_changed()}

    def drop_unused(self) -> list[int]:
        """Forget the containers to which only this table refers, and return their numbers."""
        dropped = []
        for number in list(self._entries):
            if self._entries[number].count_references() <= _UNUSED_REFERENCE_COUNT:
                self.drop([number])
                dropped.append(number)
        return dropped

    def drop(self, numbers: Iterable[int] | None = None) -> None:
        """Forget these containers, or by default all."""
        for number in list(self._entries) if numbers is None else numbers:
            if number in self._entries:
                self.numbers.pop(id(self._entries.pop(number).value), None)
