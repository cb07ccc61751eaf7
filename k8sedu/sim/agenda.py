"""The scheduled calls of a run: a heap with the earliest on top.

A SimPy event is an object with callbacks, so that processes can wait for one or several events.
Messages and timers do not need that: each is one call of one function. A run has a million of them,
so here an event is just an entry in the heap. The order is SimPy's: by time, then by priority, then
in the order of scheduling.

Left out: processes. Simulations in which actors wait for each other use SimPy, because that is
easier.
"""

from __future__ import annotations

from collections.abc import Callable
from heapq import heapify, heappop, heappush
from itertools import count
from typing import Any, NoReturn

USUAL = 1
AFTER_ALL = 2
LAST = 3
"""Priorities of calls that are due at the same time; LAST is for the end of a run."""


class _Stopped(BaseException):
    """Raised to leave the current call from any depth, even through `except Exception`."""


class Agenda:
    """The scheduled calls that have not been made yet.

    >>> log = []
    >>> agenda = Agenda()
    >>> agenda.after(900, log.append, "too late")
    >>> agenda.after(5, log.append, "b", priority=AFTER_ALL)
    >>> agenda.after(5, log.append, "a")
    >>> agenda.run(until_us=100)
    >>> log, agenda.now_us
    (['a', 'b'], 100)
    """

    def __init__(self) -> None:
        self.now_us = 0
        self.calls: list[tuple[int, int, int, Callable[[Any], object], Any]] = []
        """Time, priority, number, function and argument; the number is unique, so functions are
        never compared.
        """
        self.numbers = count()

    def after(
        self,
        delay_us: int,
        action: Callable[[Any], object],
        value: Any = None,
        *,
        priority: int = USUAL,
    ) -> None:
        """Schedule the call `action(value)` after this delay."""
        heappush(self.calls, (self.now_us + delay_us, priority, next(self.numbers), action, value))

    def run(self, until_us: int) -> None:
        """Make all calls that are due up to and including this time, or until one of them stops the
        run.
        """
        calls = self.calls
        # The end is a call like any other, so the heap is never empty, and the clock reaches
        # `until_us` even if nothing else is due then.
        end = (until_us, LAST, next(self.numbers), self.stop, None)
        heappush(calls, end)
        try:
            while True:
                self.now_us, _, _, action, value = heappop(calls)
                action(value)
        except _Stopped:
            # If a call stopped the run early, its end must not stop the next `run`.
            if end in calls:
                calls.remove(end)
                heapify(calls)

    def stop(self, _: object = None) -> NoReturn:
        """End the run immediately."""
        raise _Stopped
