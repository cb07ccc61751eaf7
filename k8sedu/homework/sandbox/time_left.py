"""The time that all runs of a notebook have taken, in total and for each question.

A notebook may run several times: with a shell, with repairs, or without a cell that crashed. With a
full time limit for each run, a notebook that only waits would hold up the class for minutes. Time
in which the notebook or its tests wait for a processor does not count (`inside.run_queue`).
"""

import os
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar

from k8sedu.homework.sandbox.inside.patience import PATIENCE_RATIO
from k8sedu.homework.sandbox.inside.run_queue import STRETCH_RATIO
from k8sedu.homework.sandbox.job import Cell, CellReport, Job, Limits, Outcome

SPARE_RATIO = 0.25
"""All runs together get this fraction more than one run. So a notebook that has used up its time
can still run without the cells that were stopped.
"""
RERUN_RATIO = PATIENCE_RATIO
"""A cell that has timed out gets this fraction of its limit in later runs."""
USED_UP = "all runs of the notebook together took longer than allowed (notebook_s)"
BUSY = "time ran out while the machine was busy; the next call of grade grades this notebook again"
BUSY_RATIO = 1.5
"""A machine is busy if it has this many runnable threads for each processor."""


class Account:
    """The time that the runs of one notebook have taken."""

    def __init__(self) -> None:
        self._spent_s = 0.0
        self._slow_cells: set[str] = set()
        self.slow_tests: set[str] = set()
        """The cells, questions and functions that have timed out (`proxies.timing`)."""
        self.lost_s: dict[str, float] = {}
        """A budget, such as a question's → what it has spent in the runs in which it timed out."""

    def is_used_up(self, limits: Limits) -> bool:
        """Return True if no time is left for another run."""
        return self._spent_s >= limits.wall_s * (1 + SPARE_RATIO)

    def limit_next_run(self, job: Job, limits: Limits) -> tuple[Job, Limits]:
        """Return the job and its limits for the next run."""
        remaining_s = limits.wall_s * (1 + SPARE_RATIO) - self._spent_s
        rerun_limit_s = limits.cell_s * RERUN_RATIO
        cells = tuple(
            cell._replace(seconds=rerun_limit_s) if cell.id in self._slow_cells else cell
            for cell in job.cells
        )
        return job._replace(cells=cells), limits._replace(wall_s=min(limits.wall_s, remaining_s))

    def charge(self, job: Job, outcome: Outcome, queued_s: float) -> None:
        """Count a run, without the time for which it has waited for a processor. A run may have
        kept the processors busy by itself, so its processor time always counts.
        """
        wall_s = outcome.wall_ms / 1000
        cpu_s = min(outcome.cpu_ms / 1000, wall_s)
        self._spent_s += max(wall_s - queued_s, cpu_s, wall_s / STRETCH_RATIO)
        self.remember(job.cells, outcome.cells)

    def remember(self, cells: Iterable[Cell], reports: Iterable[CellReport]) -> None:
        """Remember the cells that have timed out with their full limit."""
        pairs = zip(cells, reports, strict=True)
        self._slow_cells |= {
            cell.id for cell, report in pairs if report.status == "time" and not cell.seconds
        }


def read_load() -> float:
    """Return the number of runnable threads for each processor. Windows does not report it."""
    load = os.getloadavg()[0] if hasattr(os, "getloadavg") else 0
    return load / (os.cpu_count() or 1)


def is_busy() -> bool:
    """Return True if other work may have slowed a run down."""
    return read_load() > BUSY_RATIO


_account: ContextVar[Account | None] = ContextVar("account", default=None)


@contextmanager
def share_time_limit() -> Iterator[None]:
    """Let all runs in this block share the limit `wall_s`."""
    token = _account.set(Account())
    try:
        yield
    finally:
        _account.reset(token)


def account() -> Account:
    """Return the account of the current notebook; outside `share_time_limit`, a new one."""
    return _account.get() or Account()
