"""A cell: thousands of machines, stored as columns, and the tasks that run on them.

Checking ten thousand machine objects one by one is too slow. So a cell is a set of columns: row
`r`, column `m` of `capacity` is the amount of resource `COLUMNS[r]` on machine `m`, as an integer.
One NumPy comparison then checks all machines.

The free capacity of a machine depends on the task. A production task may evict batch tasks, so
their resources count as free. It must not rely on estimates, so other tasks count with their
limits. A batch task cannot evict tasks above it, and other tasks count with their expected usage
(their reservations, see `reclamation`). The free capacity therefore has one plane per *level*. A
level consists of the priority below which tasks may be evicted, and whether the other tasks count
with their limits. The first two levels evict nothing: they show whether a place is really free.

An *alloc* is a task that only reserves resources, in which other tasks then run.

Every change of a machine increases its version (`free_capacity`). A scheduler's cached score of a
machine is valid until the version changes.

Source: Verma et al., EuroSys 2015, sections 2.4, 3.2 and 5.5.
Left out: machines that join or leave permanently; create a new cell instead.
"""

from collections.abc import Iterable
from functools import lru_cache
from operator import gt, sub
from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray

from k8sedu.borg.cluster_state.allocs import Allocs
from k8sedu.borg.cluster_state.bands import HIGHEST, is_prod, preempts_below
from k8sedu.borg.cluster_state.failure_domains import Domains
from k8sedu.borg.cluster_state.free_capacity import FreeCapacity, IntArray
from k8sedu.borg.cluster_state.jobs import COLUMNS, Task, Vector, vector
from k8sedu.errors import K8sEduError
from k8sedu.workload.jobs import Machine
from k8sedu.workload.reasons import describe_shortage

type BoolArray = NDArray[np.bool_]

PORTS = 28_232
"""Number of ports on a machine: Linux's ephemeral range, 32768 to 60999."""

BY_LIMIT = 0
"""The level that evicts nothing, and counts the limits of other tasks."""
BY_RESERVATION = 1
"""The level that evicts nothing, and counts the reservations of other tasks."""


class CellError(K8sEduError, ValueError):
    """Raised if a task cannot be placed or found: unknown machine, no room, or the task runs
    elsewhere.
    """


class Level(NamedTuple):
    """A view of free capacity: tasks with a priority below `threshold` do not count; the others
    count with their limits or, if `limits` is False, with their reservations.
    """

    threshold: int
    limits: bool


class Cell:
    """Machines as columns, with the tasks that run on them.

    >>> from k8sedu.borg.cluster_state.jobs import BorgJob
    >>> from k8sedu.workload.resources import Resources
    >>> cell = Cell([Machine("m1", Resources.of(cpu="4")), Machine("m2", Resources.of(cpu="2"))])
    >>> web = Task(BorgJob("web", "ann", Resources.of(cpu="3"), priority=200), 0)
    >>> cell.place(web, "m2")
    Traceback (most recent call last):
        ...
    k8sedu.borg.cluster_state.cell.CellError: no room for web/0 on m2: too little cpu
    >>> cell.place(web, "m1")
    >>> cell.free_capacity.columns[BY_LIMIT, 0].tolist(), cell.where(web)
    ([1000, 2000], 'm1')

    Args:
        machines: all machines; all are up at first.
        ports: number of ports on each machine.
    """

    def __init__(self, machines: Iterable[Machine], *, ports: int = PORTS) -> None:
        self.machines = tuple(machines)
        self.names = tuple(machine.name for machine in self.machines)
        self.index = {name: number for number, name in enumerate(self.names)}
        self.ports = ports
        rows = [vector(machine.capacity, ports) for machine in self.machines]
        self.capacity: IntArray = (
            np.array(rows, dtype=np.int64).reshape(len(rows), len(COLUMNS)).T.copy()
        )
        """The capacity of the machines, as an array of shape (resources, machines)."""
        self.scored = [
            row for row in range(len(COLUMNS) - 1) if rows and self.capacity[row].min() > 0
        ]
        """The rows that count in a score: resources that every machine has. Ports, the last row, do
        not count, because they are plentiful.
        """
        self.up: BoolArray = np.ones(len(rows), dtype=bool)
        self.gains = 0
        """Number of changes that may have made a machine suitable for more tasks. As long as this
        number stays the same, a machine that had no room still has none.
        """
        self.levels: list[Level] = [Level(0, limits=True), Level(0, limits=False)]
        self.free_capacity = FreeCapacity(np.stack([self.capacity, self.capacity]))
        """The free capacity of the machines, with one plane per level."""
        self.kinds: NDArray[np.int32] = np.zeros((2, len(rows)), dtype=np.int32)
        """Number of running non-prod tasks (row 0) and prod tasks (row 1) on each machine."""
        self.lowest = HIGHEST
        """The lowest priority of all running tasks. A task that may evict only tasks below this
        priority cannot evict any.
        """
        self.packages: dict[str, BoolArray] = {}
        self.attributes: dict[tuple[str, str], BoolArray] = {}
        self.domains = Domains(self.machines)
        self.allocs = Allocs()
        # Each of these dictionaries is an ordered set.
        self._tasks_by_machine: list[dict[Task, None]] = [{} for _ in rows]
        self._machine_of: dict[Task, int] = {}
        self._task_count_by_priority: dict[int, int] = {}
        self._reserved: dict[Task, Vector] = {}
        self._share_cache: dict[tuple[int, Vector], IntArray] = {}
        for number, machine in enumerate(self.machines):
            for key, value in machine.attributes.items():
                self.attribute(key, str(value))[number] = True

    def __len__(self) -> int:
        """Return the number of machines."""
        return len(self.names)

    def __contains__(self, task: Task) -> bool:
        """Return whether the task is running."""
        return task in self._machine_of

    # -- running tasks -----------------------------------------------------------------------------

    def place(self, task: Task, machine: str | int) -> None:
        """Place a task on a machine; its limit counts as used. O(levels).

        Raises:
            CellError: see the class.
        """
        index = self.number(machine)
        if task in self._machine_of:
            raise CellError(f"{task.name} already runs on {self.names[self._machine_of[task]]}")
        limit = task.requirement.limit
        priority = task.requirement.priority
        # A quick comparison comes first, because the full check builds a sentence.
        if not self.up[index] or any(
            map(gt, limit, self.free_capacity.free(index, self.base(priority)), strict=False)
        ):
            lacking = self.lacking(task, index)
            if lacking:  # empty if the task does not request the overcommitted resource
                raise CellError(f"no room for {task.name} on {self.names[index]}: {lacking}")
        self.free_capacity.take(index, self._compute_share(priority, limit))
        self._record_task(task, index)
        if task.job.is_alloc_set:
            self.allocs.open(task)

    def adopt(self, task: Task, machine: str | int, reservation: Vector | None = None) -> None:
        """Add a task that already runs on a machine, even if there is no room for it. This is used
        to copy the state of another cell. O(levels).

        Raises:
            CellError: the machine is down, or the task is already in this cell.
        """
        index = self.number(machine)
        if task in self._machine_of or not self.up[index]:
            raise CellError(
                f"cannot add {task.name} to {self.names[index]}: the machine is down, or the task"
                " is already running"
            )
        self.free_capacity.take(index, self._compute_share(task.priority, task.limit))
        self._record_task(task, index)
        if reservation is not None:
            self.reserve(task, reservation)

    def place_inside(self, task: Task, alloc: Task) -> None:
        """Place a task in a running alloc. It uses the alloc's reservation and takes no further
        capacity of the machine.

        Raises:
            CellError: the alloc is not running or has no room.
        """
        if (
            task in self._machine_of
            or alloc not in self._machine_of
            or not self.allocs.has_room(task, alloc)
        ):
            raise CellError(
                f"{task.name} cannot run in {alloc.name}: the task is already running, or the"
                " alloc is not running or has no room"
            )
        self.allocs.put(task, alloc)
        self._record_task(task, self._machine_of[alloc])
        self.free_capacity.touch(self._machine_of[alloc])

    def remove(self, task: Task) -> str:
        """Remove a task and return the name of its machine. O(levels).

        Raises:
            CellError: the task is not running, or it is an alloc that still contains tasks.
        """
        index = self._machine_of.get(task, -1)
        if index < 0:
            raise CellError(f"cannot remove {task.name}, because it is not running")
        if self.allocs.tasks_in(task):
            raise CellError(f"{task.name} is an alloc that still has tasks; remove them first")
        self.free_capacity.give(index, self._current_share(task))
        del self._machine_of[task]
        self.allocs.leave(task)
        self._reserved.pop(task, None)
        del self._tasks_by_machine[index][task]
        self.kinds[1 if is_prod(task.priority) else 0, index] -= 1
        self._count_priority(task.priority, -1)
        self.domains.count(task.job.spread_group, index, -1)
        self.gains += 1
        return self.names[index]

    def reserve(self, task: Task, reservation: Vector) -> None:
        """Set the expected usage of a running task. Non-prod tasks may use the rest of its limit.
        O(levels).

        Raises:
            CellError: the task is not running, or the reservation is negative.
        """
        index = self._machine_of.get(task, -1)
        if index < 0 or min(reservation) < 0:
            raise CellError(
                f"{task.name} cannot reserve {reservation}: the task is not running, or an amount"
                " is negative"
            )
        self.free_capacity.give(index, self._current_share(task))
        self._reserved[task] = reservation
        self.free_capacity.take(index, self._current_share(task))
        self.gains += 1

    def lose(self, machine: str | int) -> tuple[Task, ...]:
        """Mark a machine as down; return the lost tasks in the order in which they were placed."""
        index = self.number(machine)
        lost_tasks = tuple(self._tasks_by_machine[index])
        for task in reversed(lost_tasks):  # tasks in an alloc before the alloc itself
            self.remove(task)
        self.up[index] = False
        self.free_capacity.touch(index)
        return lost_tasks

    def return_(self, machine: str | int) -> None:
        """Mark a machine as up and empty."""
        index = self.number(machine)
        self.up[index] = True
        self.free_capacity.touch(index)
        self.gains += 1

    def mark(self, machine: str | int, key: str, value: str, *, on: bool) -> None:
        """Set or remove an attribute of a machine."""
        index = self.number(machine)
        column = self.attribute(key, value)
        if bool(column[index]) != on:
            column[index] = on
            self._update_alternatives(index, key, value)
            self.free_capacity.touch(index)
            self.gains += 1

    def _update_alternatives(self, index: int, key: str, value: str) -> None:
        """Update a machine's entry in each column `A|B` that has `value` as an alternative."""
        for (other_key, pattern), column in self.attributes.items():
            if other_key != key or "|" not in pattern:
                continue
            alternatives = pattern.split("|")
            if value in alternatives:
                column[index] = any(self.attributes[key, part][index] for part in alternatives)

    # -- queries -----------------------------------------------------------------------------------

    def number(self, machine: str | int) -> int:
        """Return the column of a machine.

        Raises:
            CellError: the machine does not exist.
        """
        if isinstance(machine, str):
            if machine not in self.index:
                raise CellError(
                    f"unknown machine {machine!r}, expected one of {', '.join(self.names[:5])} …"
                )
            return self.index[machine]
        return machine

    def where(self, task: Task) -> str | None:
        """Return the machine of a task, or None."""
        index = self._machine_of.get(task)
        return None if index is None else self.names[index]

    def on(self, machine: str | int) -> tuple[Task, ...]:
        """Return the tasks on a machine in the order in which they were placed."""
        return tuple(self._tasks_by_machine[self.number(machine)])

    def running(self) -> tuple[Task, ...]:
        """Return all running tasks, in the order in which they were placed."""
        return tuple(self._machine_of)

    def reservation(self, task: Task) -> Vector:
        """Return the expected usage of a running task: its limit until there is an estimate."""
        return self._reserved.get(task, task.limit)

    def base(self, priority: int) -> int:
        """Return the level that shows free capacity for this priority without evictions."""
        return BY_LIMIT if is_prod(priority) else BY_RESERVATION

    def level(self, priority: int) -> int:
        """Return the level of a task with this priority. The first call for a level creates it in
        O(tasks).
        """
        level = Level(preempts_below(priority), is_prod(priority))
        if level not in self.levels:
            self.levels.append(level)
            self._share_cache.clear()
            self.free_capacity.add(self._derive_plane(level))
        return self.levels.index(level)

    def lacking(self, task: Task, machine: str | int) -> str:
        """Return why a task cannot run on a machine without evictions; "" if it can."""
        index = self.number(machine)
        if not self.up[index]:
            return "the machine is down"
        free = self.free_capacity.free(index, self.base(task.priority))
        lacking = [
            name
            for name, available, request in zip(COLUMNS, free, task.limit, strict=True)
            if request and available < request
        ]
        return describe_shortage(lacking) if lacking else ""

    def attribute(self, key: str, value: str) -> BoolArray:
        """Return a boolean column that marks the machines with this attribute. `A|B` matches either
        value, as in `k8sedu.workload`.
        """
        if (key, value) not in self.attributes:
            column = np.zeros(len(self), dtype=bool)
            if "|" in value:
                for part in value.split("|"):
                    column |= self.attribute(key, part)
            self.attributes[key, value] = column
        return self.attributes[key, value]

    def package(self, name: str) -> BoolArray:
        """Return a boolean column that marks the machines on which this package is installed."""
        if name not in self.packages:
            self.packages[name] = np.zeros(len(self), dtype=bool)
        return self.packages[name]

    def used(self) -> IntArray:
        """Return the sum of the limits of all running tasks, as an array of shape (resources,
        machines).
        """
        used: IntArray = self.capacity - self.free_capacity.columns[BY_LIMIT]
        return used

    # -- bookkeeping -------------------------------------------------------------------------------

    def _record_task(self, task: Task, index: int) -> None:
        """Record a running task, except for its resources."""
        self._machine_of[task] = index
        self._tasks_by_machine[index][task] = None
        kind = 1 if is_prod(task.requirement.priority) else 0
        self.kinds[kind, index] = self.kinds.item(kind, index) + 1  # faster than a NumPy scalar
        self._count_priority(task.requirement.priority, 1)
        self.domains.count(task.job.spread_group, index, 1)
        for package in task.requirement.packages:
            self.package(package)[index] = True

    def _count_priority(self, priority: int, change: int) -> None:
        """Count a new or removed task of this priority."""
        count = self._task_count_by_priority.get(priority, 0) + change
        self._task_count_by_priority[priority] = count
        # The minimum can change only when a priority gains its first task or loses its last.
        if count == 1 or not count:
            self.lowest = min(
                (
                    other_priority
                    for other_priority, task_count in self._task_count_by_priority.items()
                    if task_count
                ),
                default=HIGHEST,
            )

    def _compute_share(
        self, priority: int, limit: Vector, reservation: Vector | None = None
    ) -> IntArray:
        """Return a task's share: how much it reduces each level's free capacity, as an array of
        shape (levels, resources). The array may be cached, so the caller must not change it.
        """
        if reservation is not None:
            return _build_share(tuple(self.levels), priority, limit, reservation)
        share = self._share_cache.get((priority, limit))
        if share is None:
            share = _build_share(tuple(self.levels), priority, limit, limit)
            self._share_cache[priority, limit] = share
        return share

    def _current_share(self, task: Task) -> IntArray:
        """Return a running task's share. A task in an alloc has none: only the alloc counts."""
        if task in self.allocs:
            zeros: IntArray = np.zeros((len(self.levels), len(COLUMNS)), dtype=np.int64)
            return zeros
        return self._compute_share(task.priority, task.limit, self._reserved.get(task))

    def _derive_plane(self, level: Level) -> IntArray:
        """Return the free capacity at a new level: the free capacity without evictions, plus the
        resources of all tasks that may be evicted.
        """
        base_level = BY_LIMIT if level.limits else BY_RESERVATION
        plane: IntArray = self.free_capacity.columns[base_level].copy()
        for task, index in self._machine_of.items():
            if task.requirement.priority < level.threshold and task not in self.allocs:
                freed = task.limit if level.limits else self.reservation(task)
                plane[:, index] += np.array(freed, dtype=np.int64)
        return plane

    def _recompute_plane(self, level: Level) -> IntArray:
        """Compute the free capacity at one level from scratch."""
        free = self.capacity.T.tolist()
        for task, index in self._machine_of.items():
            if task.priority >= level.threshold and task not in self.allocs:
                amounts = task.limit if level.limits else self.reservation(task)
                free[index] = list(map(sub, free[index], amounts, strict=False))
        return np.array(free, dtype=np.int64).reshape(len(self), len(COLUMNS)).T

    def check(self) -> None:
        """Assert that all columns and counts match the running tasks. O(tasks × levels)."""
        for number, level in enumerate(self.levels):
            assert np.array_equal(
                self.free_capacity.columns[number], self._recompute_plane(level)
            ), level
        assert sorted(map(repr, self._machine_of)) == sorted(
            repr(task) for tasks in self._tasks_by_machine for task in tasks
        )
        for index, tasks in enumerate(self._tasks_by_machine):
            assert all(self._machine_of[task] == index for task in tasks), self.names[index]
            prod_count = sum(is_prod(task.priority) for task in tasks)
            assert self.kinds[:, index].tolist() == [len(tasks) - prod_count, prod_count], (
                self.names[index]
            )
            assert self.up[index] or not tasks, self.names[index]
        assert self.lowest == min((task.priority for task in self._machine_of), default=HIGHEST)
        self.domains.check(self._machine_of)
        self.free_capacity.check()
        self.allocs.check(self._machine_of)


@lru_cache(maxsize=4_096)  # an experiment packs the same jobs into hundreds of cells
def _build_share(
    levels: tuple[Level, ...], priority: int, limit: Vector, expected_usage: Vector
) -> IntArray:
    zeros = (0,) * len(COLUMNS)
    planes: list[Vector] = []
    for level in levels:
        if priority < level.threshold:
            planes.append(zeros)
        else:
            planes.append(limit if level.limits else expected_usage)
    return np.array(planes, dtype=np.int64)
