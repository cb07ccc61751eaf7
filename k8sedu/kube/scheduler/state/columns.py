"""Columns of equal length that grow together.

Source: none; textbooks call an array that doubles its size when it is full a dynamic array.
"""

from collections.abc import Hashable, Iterator
from typing import Any

import numpy as np
from numpy.typing import DTypeLike, NDArray

INITIAL_LENGTH = 16


class Columns:
    """Columns of equal length by name. A column is created on first use.

    >>> used = Columns(np.int64)
    >>> used["cpu"][3] += 250
    >>> used.resize(32)
    >>> used["cpu"][:5].tolist(), len(used["memory"]), sorted(used)
    ([0, 0, 0, 250, 0], 32, ['cpu', 'memory'])
    """

    def __init__(self, dtype: DTypeLike, fill: int = 0, length: int = INITIAL_LENGTH) -> None:
        self.dtype = dtype
        self.fill = fill
        self.length = length
        self._columns: dict[Any, NDArray[Any]] = {}

    def __getitem__(self, name: Hashable) -> NDArray[Any]:
        column = self._columns.get(name)
        if column is None:
            column = np.full(self.length, self.fill, self.dtype)
            self._columns[name] = column
        return column

    def __iter__(self) -> Iterator[Any]:
        return iter(self._columns)

    def __contains__(self, name: Hashable) -> bool:
        return name in self._columns

    def __len__(self) -> int:
        return len(self._columns)

    def drop(self, name: Hashable) -> None:
        """Delete a column."""
        del self._columns[name]

    def clear(self, row: int) -> None:
        """Clear a row."""
        for column in self._columns.values():
            column[row] = self.fill

    def resize(self, length: int) -> None:
        """Extend all columns."""
        for name, column in self._columns.items():
            longer = np.full(length, self.fill, self.dtype)
            longer[: len(column)] = column
            self._columns[name] = longer
        self.length = length
