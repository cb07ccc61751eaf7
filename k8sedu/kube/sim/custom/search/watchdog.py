"""Stops a function that never ends, such as `while True` without a request.

Simulated time does not pass while a function computes, so no simulated timeout can stop it.
Instead, a thread checks how much processor time a run has used, and finds the line that the
function is executing.

Left out: a loop inside a built-in function, such as `sum(itertools.count())`.
"""

from __future__ import annotations

import ctypes
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from types import FrameType

from k8sedu.kube.sim.custom.routine import StoppedError

MOST_S = 3.0
"""The processor time after which a run is stopped. A normal run takes milliseconds."""
LOOK_S, MOST_LOOKS = 0.2, 25
"""The interval of the checks, and the number of checks in a row that may find the function in the
same line. The second limit stops a function that sleeps, which uses no processor time.
"""


class Watchdog:
    """Watches the runs of one controller.

    Args:
        file: the file that contains the controller's function.
    """

    def __init__(self, file: str) -> None:
        self.file = file
        self.line = 0
        """The line that the function was executing when it was stopped, or 0."""
        self._begin_s: float | None = None
        self._is_over = threading.Event()

    @contextmanager
    def on_duty(self) -> Iterator[None]:
        """Return a context in which runs are watched."""
        self._is_over.clear()
        thread = threading.Thread(target=self._watch, name="k8sedu-watchdog", daemon=True)
        try:
            thread.start()
        except RuntimeError:  # Python in a browser has no threads
            yield
            return
        try:
            yield
        finally:
            self._is_over.set()
            thread.join()

    @contextmanager
    def run(self) -> Iterator[None]:
        """Return a context for one run."""
        self._begin_s = time.process_time()
        try:
            yield
        finally:
            self._begin_s = None

    def _watch(self) -> None:
        looks, seen = 0, (0.0, 0)
        while not self._is_over.wait(LOOK_S):
            begin_s = self._begin_s
            if begin_s is None:
                continue
            place = begin_s, max(map(self._line_in, sys._current_frames().values()))
            looks, seen = looks + 1 if place == seen and place[1] else 0, place
            if time.process_time() - begin_s > MOST_S or looks > MOST_LOOKS:
                self._stop()

    def _stop(self) -> None:
        """Raise an error in the thread that is inside the function."""
        for thread, frame in sys._current_frames().items():
            line = self._line_in(frame)
            if line:
                self.line = line
                error = ctypes.py_object(StoppedError)
                ctypes.pythonapi.PyThreadState_SetAsyncExc(ctypes.c_ulong(thread), error)
                return

    def _line_in(self, frame: FrameType | None) -> int:
        """Return the line of the controller's file that is running, or 0."""
        while frame is not None:
            if frame.f_code.co_filename == self.file:
                return frame.f_lineno or frame.f_code.co_firstlineno  # a jump has no line
            frame = frame.f_back
        return 0
