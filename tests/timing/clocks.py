"""Measure work in units of a baseline that runs at the same moment.

The speed of a shared machine can halve within seconds, even in CPU time. So a baseline that is
measured before or after a long run says little about that run. `in_units` interrupts the run many
times a second to measure the baseline, and prices each part at the speed of its moment.
"""

import gc
import signal
import time
from collections.abc import Callable, Iterator
from typing import Any

import simpy

PART_S = 0.03
"""CPU time between two samples of the baseline."""
WARM_UP, TIMEOUTS = 300, 3_000


def cpu_s(action: Callable[..., Any], *arguments: Any, **keywords: Any) -> float:
    """Return the CPU time of one call."""
    start = time.process_time()
    action(*arguments, **keywords)
    return time.process_time() - start


def wall_s(action: Callable[..., Any], *arguments: Any, **keywords: Any) -> float:
    """Return the elapsed time of one call, for work that other processes do."""
    start = time.perf_counter()
    action(*arguments, **keywords)
    return time.perf_counter() - start


def timeout_s() -> float:
    """Return what a SimPy timeout costs right now: the price of a simulation that only waits."""
    environment = simpy.Environment()

    def wait() -> Iterator[simpy.Event]:
        while True:
            yield environment.timeout(1)

    environment.process(wait())
    environment.run(until=WARM_UP)
    start = time.thread_time()
    environment.run(until=WARM_UP + TIMEOUTS)
    return (time.thread_time() - start) / TIMEOUTS


def in_units(action: Callable[[], Any], unit_s: Callable[[], float] = timeout_s) -> float:
    """Return the CPU time that an action needs in this thread, in units of a baseline.

    `unit_s` returns the current cost of one unit and takes a few milliseconds. It must read
    `time.thread_time`: while a timer runs, Linux advances the clock of the process only in ticks.
    """
    if not hasattr(signal, "setitimer"):  # Windows
        return cpu_s(action) / unit_s()
    units = 0.0
    start = time.thread_time()

    def price_part(*_: object) -> None:
        nonlocal units, start
        spent_s = time.thread_time() - start
        units += spent_s / _without_collections(unit_s)
        start = time.thread_time()

    is_measuring = True

    def interrupt(*_: object) -> None:
        if is_measuring:  # a late sample must not start the timer again
            price_part()
            signal.setitimer(signal.ITIMER_VIRTUAL, PART_S)

    handler = signal.signal(signal.SIGVTALRM, interrupt)
    signal.setitimer(signal.ITIMER_VIRTUAL, PART_S)
    try:
        action()
    finally:
        is_measuring = False
        signal.setitimer(signal.ITIMER_VIRTUAL, 0)
        signal.signal(signal.SIGVTALRM, handler)
    price_part()
    return units


def _without_collections(unit_s: Callable[[], float]) -> float:
    """Sample the baseline. A collection would scan the objects of the action, not its own."""
    was_enabled = gc.isenabled()
    gc.disable()
    try:
        return unit_s()
    finally:
        if was_enabled:
            gc.enable()
