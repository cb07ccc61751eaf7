"""A function that can pause in the middle while the simulation continues.

A controller waits for the response to each of its requests. Meanwhile, other components write,
notifications arrive, and its own process may be stopped. In a simulation all of this happens in one
thread, one event after the other. So each function gets its own stack, which is left at a pause and
entered again later. Only one function runs at any moment, so a run is repeatable.

The package greenlet switches stacks in less than a microsecond. Without it, or if different threads
continue the run, each function gets a thread, which does the same more slowly. A page in a browser
has neither. There, a function that waits continues the run itself: what happens meanwhile runs
inside its call. If a second function pauses there, it must end before the first one can continue.
"""

import sys
import threading
from collections.abc import Callable
from typing import Any, Protocol

from k8sedu.host.endless_loops import StoppedError

try:
    import greenlet  # type: ignore[import-untyped]  # it has no type information
except ImportError:  # without greenlet, threads do the same
    greenlet = None


class Routine(Protocol):
    """A function that can pause."""

    def resume(self) -> bool:
        """Run the function until its next pause, or to its end. Return whether it has ended."""
        ...

    def pause(self) -> None:
        """Pause the function until it is resumed. The function calls this method itself.

        Raises:
            StoppedError: the function will not be resumed.
        """

    def stop(self) -> None:
        """End a paused function."""


class Run(Protocol):
    """A run that a waiting function can continue."""

    def step(self) -> bool:
        """Process the next event. Return False if the run should end now."""
        ...

    def end(self) -> None:
        """End the run after the current event."""


def routine(function: Callable[[], object], run: Run, *, changes_threads: bool = False) -> Routine:
    """Return a routine for a function that handles its own errors.

    >>> seen = []
    >>> def work():
    ...     seen.append(1)
    ...     call.pause()
    ...     seen.append(2)
    >>> call = routine(work, run=None)
    >>> call.resume(), seen, call.resume(), seen
    (False, [1, 2], True, [1, 2])
    """
    if sys.platform == "emscripten":
        return NestedRoutine(function, run)
    if greenlet is None or changes_threads:
        return ThreadRoutine(function)
    return GreenletRoutine(function)


class GreenletRoutine:
    """A function on a stack of its own, in the same thread."""

    def __init__(self, function: Callable[[], object]) -> None:
        self._greenlet: Any = greenlet.greenlet(_suppress_stopped_error(function))

    def resume(self) -> bool:
        """Run the function until its next pause, or to its end. Return whether it has ended."""
        self._greenlet.parent = greenlet.getcurrent()
        self._greenlet.switch()
        return bool(self._greenlet.dead)

    def pause(self) -> None:
        """Pause the function until it is resumed."""
        self._greenlet.parent.switch()

    def stop(self) -> None:
        """End a paused function."""
        if self._greenlet:
            self._greenlet.parent = greenlet.getcurrent()
            self._greenlet.throw(StoppedError)


class ThreadRoutine:
    """A function in a thread that only runs while its caller waits."""

    def __init__(self, function: Callable[[], object]) -> None:
        self._function = _suppress_stopped_error(function)
        # The two threads take turns: each releases the other's semaphore and waits for its own.
        self._function_turn = threading.Semaphore(0)
        self._caller_turn = threading.Semaphore(0)
        self._thread: threading.Thread | None = None
        self._has_ended = self._is_stopped = False

    def resume(self) -> bool:
        """Run the function until its next pause, or to its end. Return whether it has ended."""
        if self._thread is None:
            self._thread = threading.Thread(target=self._run, daemon=True)
            self._thread.start()
        else:
            self._function_turn.release()
        self._caller_turn.acquire()
        return self._has_ended

    def pause(self) -> None:
        """Pause the function until it is resumed."""
        self._caller_turn.release()
        self._function_turn.acquire()
        if self._is_stopped:
            raise StoppedError

    def stop(self) -> None:
        """End a paused function."""
        if self._thread is not None and not self._has_ended:
            self._is_stopped = True
            self.resume()

    def _run(self) -> None:
        try:
            self._function()
        finally:
            self._has_ended = True
            self._caller_turn.release()


class NestedRoutine:
    """A function that continues the run while it waits. If the run should end during this time, it
    ends together with the function, a few milliseconds later.
    """

    def __init__(self, function: Callable[[], object], run: Run) -> None:
        self._function = _suppress_stopped_error(function)
        self._run = run
        self._has_begun = self._is_paused = self._is_stopped = self._should_end_run = False

    def resume(self) -> bool:
        """Run the function to its end, or end its pause. Return whether it has ended."""
        if self._has_begun:
            self._is_paused = False
            return False
        self._has_begun = True
        self._function()
        if self._should_end_run:
            self._run.end()
        return True

    def pause(self) -> None:
        """Process the events of the run until one of them resumes the function."""
        self._is_paused = True
        while self._is_paused and not self._is_stopped:
            if not self._run.step():
                self._should_end_run = True
        if self._is_stopped:
            raise StoppedError

    def stop(self) -> None:
        """End the function as soon as it would continue."""
        self._is_stopped = True


def _suppress_stopped_error(function: Callable[[], object]) -> Callable[[], None]:
    """Return a function that ends without an error when it is stopped."""

    def run() -> None:
        try:
            function()
        except StoppedError:
            return

    return run
