"""The free capacity of every machine, stored as rows for single machines and as columns for all
machines.

A scheduler needs both. "Which of ten thousand machines have two free cores?" is fast with one
column per resource. "What is free on machine 17 after this task?" is fast with one row per machine.
Rows are updated immediately; columns are updated from the changed rows when they are read.

The version of a machine increases with each change.

Left out: which task may use which capacity. A *plane* is one view of the capacity, and the cell
defines its meaning.
"""

from array import array

import numpy as np
from numpy.typing import NDArray

type IntArray = NDArray[np.int64]

MAX_COPIED_ONE_BY_ONE = 8
"""For so few changed machines, indexing with an array is slower than a loop."""


class FreeCapacity:
    """The free capacity as integers in (planes, resources, machines), and a version number for each
    machine. In the methods, `at` is the index of a machine.

    >>> room = FreeCapacity(np.array([[[4000, 8000]]]))
    >>> room.take(1, np.array([[500]]))
    >>> room.row(1), room.columns.tolist(), room.version.tolist()
    ([[7500]], [[[4000, 7500]]], [0, 1])
    """

    __slots__ = ("_columns", "_rows", "_stale_machines", "version", "versions")

    def __init__(self, planes: IntArray) -> None:
        self._columns: IntArray = np.ascontiguousarray(planes, dtype=np.int64)
        self._rows: IntArray = np.ascontiguousarray(self._columns.transpose(2, 0, 1))
        self.versions = array("q", bytes(8 * len(self._rows)))
        self.version: IntArray = np.frombuffer(self.versions, dtype=np.int64)
        """The version of each machine as a NumPy array, which shares its memory with `versions`."""
        self._stale_machines: dict[int, None] = {}
        """The machines whose rows have changed since the columns were last updated."""

    def row(self, at: int) -> list[list[int]]:
        """Return the free capacity of one machine: one list per plane, with one number per
        resource. O(planes).
        """
        planes: list[list[int]] = self._rows[at].tolist()
        return planes

    def free(self, at: int, plane: int) -> list[int]:
        """Return the free capacity of one machine in one plane, one number per resource."""
        numbers: list[int] = self._rows[at, plane].tolist()
        return numbers

    def take(self, at: int, share: IntArray) -> None:
        """Reduce the free capacity of a machine by `share`, an array of shape (planes, resources).
        O(planes).
        """
        row = self._rows[at]
        row -= share
        self.versions[at] += 1
        self._stale_machines[at] = None

    def give(self, at: int, share: IntArray) -> None:
        """Increase the free capacity of a machine by `share`, an array of shape (planes,
        resources). O(planes).
        """
        row = self._rows[at]
        row += share
        self.versions[at] += 1
        self._stale_machines[at] = None

    def touch(self, at: int) -> None:
        """Increase the version of a machine, so that cached results for it are discarded."""
        self.versions[at] += 1
        self._stale_machines[at] = None

    @property
    def columns(self) -> IntArray:
        """The current free capacity, as an array of shape (planes, resources, machines). O(machines
        that have changed since the last read).
        """
        if self._stale_machines:
            self._update_columns()
        return self._columns

    def add(self, plane: IntArray) -> None:
        """Add a plane, an array of shape (resources, machines). O(planes × machines)."""
        self._columns = np.concatenate([self.columns, plane[None]])
        self._rows = np.ascontiguousarray(self._columns.transpose(2, 0, 1))

    def _update_columns(self) -> None:
        machines = list(self._stale_machines)
        if len(machines) <= MAX_COPIED_ONE_BY_ONE:
            for machine in machines:
                self._columns[:, :, machine] = self._rows[machine]
        else:
            self._columns[:, :, machines] = self._rows.take(machines, axis=0).transpose(1, 2, 0)
        self._stale_machines.clear()

    def check(self) -> None:
        """Assert that columns and rows agree. O(planes × machines)."""
        assert np.array_equal(self.columns, self._rows.transpose(1, 2, 0))
