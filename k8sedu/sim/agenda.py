"""The scheduled calls of a run, as events of a SimPy environment.

A message or a timer is one call of one function, not a process, because a checkpoint cannot restore
a generator (`k8sedu.sim.saved_state`). SimPy orders the calls by time, then by priority, then in
the order of scheduling.

SimPy has no public way to trigger an event with a priority and a delay, or to name its counter of
events. This module uses `Event._ok` and `Environment._eid`, so pyproject.toml bounds the version.

Left out: users' processes; `k8sedu.sim.processes` adds them.
"""

from collections.abc import Callable
from contextlib import suppress
from typing import Any, NoReturn

import simpy
from simpy.events import NORMAL, EventPriority

USUAL = NORMAL
AFTER_ALL = EventPriority(2)
REACTION = EventPriority(3)
LAST = EventPriority(4)
"""Priorities of calls that are due at the same time: the model, faults, users' processes, and the
end of a run.
"""


class _Stopped(BaseException):
    """Raised to leave the current call from any depth, even through `except Exception`."""


class _Call(simpy.Event):
    """An event that calls one function. Unlike a `simpy.Timeout`, it can have any priority."""

    _ok = True
    due_us: int
    action: Callable[[Any], object]
    argument: Any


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
        self.env = simpy.Environment()
        self.now_us = 0
        """The same as `env.now`, but an integer for type checkers, and faster to read."""
        self.numbers = self.env._eid
        """SimPy's counter of events, which a checkpoint has to leave out."""
        self._callbacks: list[Any] = [self._make_call]
        self._runs = 0

    def after(
        self,
        delay_us: int,
        action: Callable[[Any], object],
        value: Any = None,
        *,
        priority: EventPriority = USUAL,
    ) -> None:
        """Schedule the call `action(value)` after this delay."""
        # Like SimPy's own events, this one skips `Event.__init__`: a run has a million of them.
        call = object.__new__(_Call)
        call.env = self.env
        call.callbacks = self._callbacks
        call.due_us = self.now_us + delay_us
        call.action = action
        call.argument = value
        self.env.schedule(call, priority, delay_us)

    def run(self, until_us: int) -> None:
        """Make all calls that are due up to and including this time, or until one of them stops the
        run.
        """
        self._runs += 1
        # SimPy's own `until` would stop before the calls of that time.
        self.after(until_us - self.now_us, self._end_run, self._runs, priority=LAST)
        with suppress(_Stopped):
            self.env.run()

    def stop(self, _: object = None) -> NoReturn:
        """End the run immediately."""
        raise _Stopped

    def _end_run(self, number: int) -> None:
        # If a call stopped a run early, its end must not stop the next one.
        if number == self._runs:
            self.stop()

    def _make_call(self, call: _Call) -> None:
        self.now_us = call.due_us
        call.action(call.argument)
