"""Stop a student's code that never ends, by counting its lines or its processor time.

Simulated time does not pass while a function computes, so no simulated timeout can stop it.
`LineLimit` counts lines, which gives the same result on every machine, even in a browser.
`limit_cpu_time` and `Watchdog` count processor time, for code whose lines are slow or that catches
every error. They do not use wall-clock time, so the same answer gets the same grade on a busy
machine.

Left out: limits on memory, which the sandbox sets, and a loop inside a built-in function, such as
`sum(itertools.count())`.
"""

import _thread
import os
import signal
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from functools import cache, partial
from types import FrameType
from typing import Any

from k8sedu.errors import K8sEduError

MAX_LINES = 200_000
"""The number of lines that a function may execute between two requests. A normal function needs
about a hundred.
"""
LINES_OF_A_CALL = 100
MAX_RUN_S = 3.0
"""The processor time after which `Watchdog` stops a run. A normal run takes milliseconds."""
CHECK_INTERVAL_S = 0.2
"""The interval of the watchdog's checks."""
MAX_STALLED_CHECKS = 25
"""The number of checks in a row that may find the function in the same line. This stops a function
that sleeps, which uses no processor time.
"""


class EndlessLoopError(BaseException):
    """Ends a function that executes too many lines. `except Exception` does not catch it."""

    def __init__(self, most: int = MAX_LINES) -> None:
        super().__init__(f"still running after {most:,} lines")


class StoppedError(BaseException):
    """Ends a function whose process or run has stopped. `except Exception` does not catch it."""


class TooLongError(K8sEduError, TimeoutError):
    """The code exceeded its time limit."""


class LineLimit:
    """Counts the lines of one function, with Python's trace function.

    Args:
        most: the number of lines that the function may execute.
        allows_debugger: whether there is no limit while a debugger is active. A debugger needs the
            trace function for itself.

    >>> def endless():
    ...     while True:
    ...         pass
    >>> LineLimit(1_000, allows_debugger=False).call(endless)
    Traceback (most recent call last):
        ...
    k8sedu.host.endless_loops.EndlessLoopError: still running after 1,000 lines
    """

    def __init__(self, most: int = MAX_LINES, *, allows_debugger: bool = True) -> None:
        self._max_lines = self._lines_left = most
        self._allows_debugger = allows_debugger
        self._is_on = False

    def call(self, function: Callable[[], Any]) -> Any:
        """Call a function, and count the lines that it executes."""
        debugger = sys.gettrace()
        self._is_on = debugger is None or not self._allows_debugger
        self.begin()
        self.resume()
        try:
            return function()
        finally:
            # Not a call of `pause`, whose own lines would count.
            if self._is_on:
                sys.settrace(debugger)
            self._is_on = False

    def pause(self) -> None:
        """Stop counting while the function executes code from k8sedu. Each pause counts as a fixed
        number of lines.
        """
        self._lines_left -= LINES_OF_A_CALL
        if self._is_on:
            sys.settrace(None)

    def begin(self) -> None:
        """Restart the count, because the function has sent a request."""
        self._lines_left = self._max_lines

    def resume(self) -> None:
        """Continue to count."""
        if self._is_on:
            sys.settrace(self._watch)

    def _watch(self, _frame: FrameType, _event: str, _argument: Any) -> Any:
        """Count one line. This is the trace function."""
        self._lines_left -= 1
        if self._lines_left < 0:
            raise EndlessLoopError(self._max_lines)
        return self._watch


@contextmanager
def limit_cpu_time(seconds: float) -> Iterator[None]:
    """Limit the computing time of the code in the block. The code can be interrupted anywhere, even
    inside a loop.

    Only the main thread of a process can be interrupted. In other threads, there is no limit.

    >>> with limit_cpu_time(0.01):
    ...     while True:
    ...         pass
    Traceback (most recent call last):
    k8sedu.host.endless_loops.TooLongError: it took longer than 0.01 s

    Raises:
        TooLongError: the code took longer.
    """
    timer = _processor_timer()
    if timer is None or threading.current_thread() is not threading.main_thread():
        yield
        return
    signal_number, set_timer = timer

    def raise_timeout(*_: object) -> None:
        raise TooLongError(f"it took longer than {seconds:g} s")

    previous_handler = signal.signal(signal_number, raise_timeout)
    outer_delay_s, outer_interval_s = set_timer(seconds)
    try:
        yield
    finally:
        set_timer(0)
        signal.signal(signal_number, previous_handler)
        # An outer limit has been paused during the block.
        set_timer(outer_delay_s, outer_interval_s)


@cache
def _processor_timer() -> tuple[int, Callable[..., tuple[float, float]]] | None:
    """Return the signal of the timer for processor time, and the function that sets the timer."""
    if hasattr(signal, "setitimer"):
        return signal.SIGPROF, partial(signal.setitimer, signal.ITIMER_PROF)
    if os.name != "nt":
        return None  # WebAssembly has no threads either
    from k8sedu.host.thread_timer import ThreadTimer

    # Windows has few signals. This one is only simulated, so nothing is aborted.
    timer = ThreadTimer(time.process_time, partial(_thread.interrupt_main, signal.SIGABRT))
    return signal.SIGABRT, partial(timer.set, 0)


@contextmanager
def watching(
    watch: Callable[[threading.Event], None], platform: str = sys.platform
) -> Iterator[bool]:
    """Run a watchdog in a thread during the block, and yield whether this Python has threads.
    `watch` must return once its event is set.
    """
    is_over = threading.Event()
    thread = threading.Thread(target=watch, args=(is_over,), name="k8sedu-watchdog", daemon=True)
    # The WebAssembly sandbox would report even an attempt, as if the student needed threads.
    if platform != "emscripten":
        with suppress(RuntimeError):
            thread.start()
    try:
        yield thread.is_alive()
    finally:
        is_over.set()
        if thread.is_alive():
            thread.join()


def interrupt(thread: int) -> None:
    """Raise `StoppedError` in the thread with this identifier."""
    import ctypes

    error = ctypes.py_object(StoppedError)
    ctypes.pythonapi.PyThreadState_SetAsyncExc(ctypes.c_ulong(thread), error)


class Watchdog:
    """Limits the processor time of each run of a controller, and finds the line that it is in.

    Unlike `limit_cpu_time`, it needs no signal, so it also works when the function has a thread of
    its own.

    Args:
        file: the file that contains the controller's function.
    """

    def __init__(self, file: str) -> None:
        self.file = file
        self.line = 0
        """The line that the function was executing when it was stopped, or 0."""
        self._begin_s: float | None = None

    @contextmanager
    def on_duty(self) -> Iterator[None]:
        """Return a context in which runs are watched."""
        with watching(self._watch):
            yield

    @contextmanager
    def run(self) -> Iterator[None]:
        """Return a context for one run."""
        self._begin_s = time.process_time()
        try:
            yield
        finally:
            self._begin_s = None

    def _watch(self, is_over: threading.Event) -> None:
        stalled_checks = 0
        previous_position = (0.0, 0)
        while not is_over.wait(CHECK_INTERVAL_S):
            begin_s = self._begin_s
            if begin_s is None:
                continue
            line = max(map(self._find_running_line, sys._current_frames().values()))
            position = (begin_s, line)  # the start time identifies the run
            stalled_checks = stalled_checks + 1 if position == previous_position and line else 0
            previous_position = position
            if time.process_time() - begin_s > MAX_RUN_S or stalled_checks > MAX_STALLED_CHECKS:
                self._interrupt_function()

    def _interrupt_function(self) -> None:
        """Raise an error in the thread that is inside the function."""
        for thread, frame in sys._current_frames().items():
            line = self._find_running_line(frame)
            if line:
                self.line = line
                interrupt(thread)
                return

    def _find_running_line(self, frame: FrameType | None) -> int:
        """Return the line of the controller's file that is running, or 0."""
        while frame is not None:
            if frame.f_code.co_filename == self.file:
                return frame.f_lineno or frame.f_code.co_firstlineno  # a jump has no line
            frame = frame.f_back
        return 0
