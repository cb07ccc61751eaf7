"""Failure domains: machines that fail together, and how a job is spread over them.

Machines in a rack share a switch, and machines in a power domain share a fuse. If all tasks of a
job are in one rack, the failure of one switch takes the job down. So the cell counts each job's
tasks per domain; the machine itself is the smallest domain. The scheduler uses the *crowd* of a
machine: the mean share of the job's tasks that would fail together with it. For a prod job, it
uses the *saturation*, in which the first task in a domain counts most.

Source: Verma et al., EuroSys 2015, sections 3.2 ("spreading tasks across power and failure
domains") and 4.
"""

import math
from array import array
from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any

import numpy as np
from numpy.typing import NDArray

from k8sedu.workload.jobs import Machine

if TYPE_CHECKING:
    from k8sedu.borg.cluster_state.jobs import Task

KEYS = ("zone", "power", "rack")
"""The machine attributes that name a failure domain."""


class Domains:
    """The domains of each machine, and the number of tasks of each job in each domain.

    In the methods, `at` is the index of a machine, and `where` selects machines by index.

    >>> from k8sedu.trace import Frozen
    >>> from k8sedu.workload.resources import Resources
    >>> racks = [
    ...     Machine(f"m{i}", Resources.of(cpu="4"), Frozen(rack="ab"[i // 2])) for i in range(4)
    ... ]
    >>> domains = Domains(racks)
    >>> domains.count("web", 0, 1)
    >>> [domains.crowd("web", at, tasks=2) for at in range(4)]
    [0.5, 0.25, 0.0, 0.0]
    """

    def __init__(self, machines: Sequence[Machine]) -> None:
        self.columns: list[NDArray[np.int32]] = [np.arange(len(machines), dtype=np.int32)]
        """One column for each kind of domain, with the number of the domain to which each machine
        belongs. In the first column, each machine is its own domain.
        """
        for key in KEYS:
            values = [str(machine.attributes.get(key, "")) for machine in machines]
            domain_numbers = {name: number for number, name in enumerate(dict.fromkeys(values))}
            if len(domain_numbers) > 1:
                self.columns.append(
                    np.array([domain_numbers[value] for value in values], dtype=np.int32)
                )
        self._domains_of_machine: list[tuple[int, ...]] = list(
            zip(*(column.tolist() for column in self.columns), strict=True)
        )
        self._sizes = [int(column.max()) + 1 if len(column) else 0 for column in self.columns]
        self._counts: dict[str, list[array[int]]] = {}
        """Job → the number of its tasks in each domain, with one row per kind of domain.
        `np.frombuffer` turns such a row into a column without a copy.
        """

    def count(self, job: str, at: int, change: int) -> None:
        """Count a task of the job that starts on this machine or leaves it. O(kinds of domains)."""
        counts = self._counts.get(job)
        if counts is None:
            counts = self._counts[job] = self._make_zero_counts()
        for kind, domain in enumerate(self._domains_of_machine[at]):
            counts[kind][domain] += change

    def crowd(self, job: str, at: int, *, tasks: int) -> float:
        """Return the share of the job's tasks that would fail together with this machine, averaged
        over the kinds of domains.
        """
        counts = self._counts.get(job)
        if counts is None:
            return 0.0
        colocated_tasks = sum(
            [
                column[domain]
                for column, domain in zip(counts, self._domains_of_machine[at], strict=True)
            ]
        )
        return colocated_tasks / (tasks * len(counts))

    def crowds(
        self, job: str, where: NDArray[np.int64] | slice, *, tasks: int
    ) -> NDArray[np.float64] | float:
        """Return the result of `crowd` for many machines at once."""
        counts = self._counts.get(job)
        if counts is None:
            return 0.0
        colocated_tasks = sum(
            np.frombuffer(row, dtype=np.int32)[column[where]]
            for row, column in zip(counts, self.columns, strict=True)
        )
        return np.asarray(colocated_tasks, dtype=np.int64) / (tasks * len(counts))

    def saturation(self, job: str, where: NDArray[np.int64] | int, *, tasks: int) -> Any:
        """Return how saturated a machine's domains are with a job, or a column for many machines.

        A domain counts 0 without a task of the job, 0.5 with an even share of its tasks, and always
        less than 1. The result is the mean over the kinds of domains.
        """
        counts = self._counts.get(job)
        if counts is None:
            return 0.0
        total: Any = 0.0
        for kind, row in enumerate(counts):
            if isinstance(where, int):
                task_count: Any = row[self._domains_of_machine[where][kind]]
            else:
                task_count = np.frombuffer(row, dtype=np.int32)[self.columns[kind][where]]
            even_share = math.ceil(tasks / len(row))
            total += task_count / (task_count + even_share)
        return total / len(counts)

    def check(self, where: Mapping[Task, int]) -> None:
        """Assert that the counts match the tasks. O(tasks)."""
        recounted = {job: self._make_zero_counts() for job in self._counts}
        for task, machine in where.items():
            for row, domain in zip(
                recounted[task.job.spread_group], self._domains_of_machine[machine], strict=True
            ):
                row[domain] += 1
        assert recounted == self._counts

    def _make_zero_counts(self) -> list[array[int]]:
        """Return the initial counts for a job that has no running tasks yet."""
        return [array("i", bytes(4 * size)) for size in self._sizes]  # 4 zero bytes per count
