"""Measure a job's own time: the time in which it computes or sleeps, as opposed to the time in
which it waits for a processor. The trusted side reads it, so it works for code that never responds.

Source: Linux, Documentation/scheduler/sched-stats.rst, and proc_tid_children(5).
Left out: waiting for a disk or in a suspended process, which counts as sleeping. Other systems do
not report the waiting time, so it is estimated from their load.
"""

from collections.abc import Callable, Iterable
from contextlib import suppress
from io import FileIO
from os import listdir  # bound now, like `monotonic`, because an instructor's test may mock it
from pathlib import Path
from time import monotonic
from typing import NamedTuple

from k8sedu.homework.sandbox import time_left
from k8sedu.homework.sandbox.inside.run_queue import queued_s

PERIOD_S = 0.1
"""The minimum time between two samples. Most jobs end before the first one."""


class Times(NamedTuple):
    """The time that has passed, and how a job has spent it."""

    wall_s: float = 0
    cpu_s: float = 0
    queued_s: float = 0

    @property
    def own_s(self) -> float:
        """Return the time without waiting. Threads that wait for each other's turn get no credit.

        >>> Times(10, cpu_s=1, queued_s=6).own_s, Times(10, cpu_s=20, queued_s=6).own_s
        (4, 10)
        """
        return max(self.wall_s - self.queued_s, min(self.cpu_s, self.wall_s))


def list_threads(process: int) -> set[Path]:
    """Return the folders in /proc for all threads of a process and its descendants."""
    folder = Path(f"/proc/{process}/task")
    threads: set[Path] = set()
    with suppress(OSError):  # the process has exited, or this is not Linux
        threads.update(folder / name for name in listdir(folder))  # noqa: PTH208  # see the import
    for thread in list(threads):
        with suppress(OSError):
            for child in _read_numbers(thread / "children"):
                threads |= list_threads(child)
    return threads


class Clock:
    """The clock of one job, together with the thread that runs its tests."""

    def __init__(self, find_threads: Callable[[], Iterable[Path]]) -> None:
        self._find_threads = find_threads
        self._threads: dict[Path, Times] = {}
        self._sampled_s = monotonic()
        self._cpu_s = 0.0
        self._queued_s = 0.0
        self._grader_queued_s = queued_s()
        self.has_exchanged = False
        """True after a message. Without one, the grader's own waiting has not delayed the job."""

    def read(self) -> Times:
        """Return the current times, which are accurate to `PERIOD_S`."""
        now_s = monotonic()
        if now_s >= self._sampled_s + PERIOD_S:
            self._take_sample(now_s - self._sampled_s)
            self._sampled_s = now_s
        return Times(now_s, self._cpu_s, self._queued_s)

    def measure_since(self, start: Times) -> Times:
        """Return the times since an earlier reading."""
        now = self.read()
        return Times(
            now.wall_s - start.wall_s, now.cpu_s - start.cpu_s, now.queued_s - start.queued_s
        )

    def _take_sample(self, interval_s: float) -> None:
        threads = _read_threads(self._find_threads())
        waits_s = []
        for thread, now in threads.items():
            # Deno's threads are older than the job, so a first reading counts for one interval.
            initial = Times(0, max(now.cpu_s - interval_s, 0), max(now.queued_s - interval_s, 0))
            previous = self._threads.get(thread, initial)
            self._cpu_s += now.cpu_s - previous.cpu_s
            waits_s.append(now.queued_s - previous.queued_s)
        if threads:
            self._threads = threads
            self._queued_s += max(waits_s)
        elif not self._threads and time_left.is_busy():
            self._queued_s += interval_s * (1 - 1 / time_left.read_load())
        grader_queued_s = queued_s()
        if self.has_exchanged:
            self._queued_s += grader_queued_s - self._grader_queued_s
        self._grader_queued_s = grader_queued_s
        self.has_exchanged = False


def _read_numbers(path: Path) -> list[int]:
    with FileIO(path) as file:
        return [int(word) for word in file.readall().split()]


def _read_threads(threads: Iterable[Path]) -> dict[Path, Times]:
    times = {}
    for thread in threads:
        with suppress(OSError, ValueError):  # it may have just exited
            cpu_ns, queued_ns, _ = _read_numbers(thread / "schedstat")
            times[thread] = Times(0, cpu_ns / 1e9, queued_ns / 1e9)
    return times
