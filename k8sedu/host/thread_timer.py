"""An interval timer for Windows, which has no `signal.setitimer`: a thread watches a clock."""

import signal
import threading
import time
from collections.abc import Callable
from functools import partial
from types import FrameType

POLL_INTERVAL_S = 0.02
"""The interval at which the thread reads the clock. It cannot sleep for processor time."""


class ThreadTimer:
    """Calls a function in its own thread when a clock has advanced.

    Args:
        clock: returns seconds, such as `time.process_time`.
        ring: the function, which usually sends a signal to the main thread.
    """

    def __init__(self, clock: Callable[[], float], ring: Callable[[], object]) -> None:
        self._clock = clock
        self._ring = ring
        self._due_s = 0.0
        self._interval_s = 0.0
        self._is_set = threading.Event()
        self._lock = threading.Lock()
        threading.Thread(target=self._watch_clock, name="k8sedu-timer", daemon=True).start()

    def set(self, _which: int, seconds: float, again_s: float = 0) -> tuple[float, float]:
        """Set the timer, or stop it with 0, and return its earlier setting, as `setitimer` does."""
        with self._lock:
            remaining_s = (
                max(self._due_s - self._clock(), POLL_INTERVAL_S) if self._is_set.is_set() else 0
            )
            previous_setting = remaining_s, self._interval_s
            self._schedule_ring(seconds, again_s)
        return previous_setting

    def _schedule_ring(self, seconds: float, interval_s: float) -> None:
        self._due_s = self._clock() + seconds
        self._interval_s = interval_s
        if seconds:
            self._is_set.set()
        else:
            self._is_set.clear()

    def _watch_clock(self) -> None:
        while self._is_set.wait():
            time.sleep(POLL_INTERVAL_S)
            with self._lock:
                if self._is_set.is_set() and self._clock() >= self._due_s:
                    self._schedule_ring(self._interval_s, self._interval_s)
                    self._ring()


def alarm_timer(handler: Callable[[int, FrameType | None], None]) -> ThreadTimer:
    """Return a timer for real time, which calls a handler in the main thread. It takes over the
    signal of Ctrl-C, because no other one ends a `time.sleep` on Windows.
    """
    signal.signal(signal.SIGINT, handler)
    return ThreadTimer(time.monotonic, partial(signal.raise_signal, signal.SIGINT))
