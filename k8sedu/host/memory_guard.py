"""Stop a simulation or a drawing with one sentence before it exhausts the memory.

Work runs inside `limit_memory`, and calls `check_memory` wherever it grows. Catching a
`MemoryError` is only the last resort: a control group kills the process without one, and Python
itself is unreliable once the memory is full.
"""

import gc
import sys
import traceback
from collections.abc import Callable, Iterable, Iterator
from contextlib import AbstractContextManager, contextmanager, suppress
from contextvars import ContextVar
from functools import _lru_cache_wrapper
from time import monotonic

from k8sedu.host.gc_pauses import free_memory, resident_bytes
from k8sedu.host.memory_caps import spare_bytes
from k8sedu.limits import MEMORY, MIB, LimitError

MEASURE_EVERY_S = 0.01
"""The interval is a time, because one step can add a hundred bytes or ten megabytes."""
RESERVE_BYTES = 64 * MIB
NEAR_CAP = "needs more memory than the process may use"


class MemoryLimitError(LimitError):
    """Raised if a run or its drawing does not fit into the memory."""


_MEMORY_ERRORS = (MemoryError, MemoryLimitError)
"""Built in advance, because even a tuple may not fit when they occur."""


class _Gauge:
    """Measures what one piece of work adds to the process, which may also hold other runs."""

    def __init__(self) -> None:
        self.due_s = monotonic() + MEASURE_EVERY_S
        self.problem = NEAR_CAP
        self._start_bytes = 0
        """The size at the first measurement, so short work never asks the operating system."""
        self._collected_bytes = 0
        """The size after garbage was collected near a cap; 0 before that."""
        self._checked_bytes = 0

    def measure(self) -> None:
        """Stop the work with a MemoryError, which no model mistakes for invalid input."""
        self.due_s = monotonic() + MEASURE_EVERY_S
        used_bytes = resident_bytes()
        self._start_bytes = self._start_bytes or used_bytes
        added_mib = (used_bytes - self._start_bytes) // MIB
        if added_mib > MEMORY.most:
            self.problem = f"uses {added_mib:,} MiB of memory, but the limit is {MEMORY}"
            raise MemoryError
        # Reading the caps takes several files, so it waits until the size has changed.
        if added_mib > 0 and abs(used_bytes - self._checked_bytes) >= MIB:
            self._checked_bytes = used_bytes
            self._check_caps(used_bytes)

    def _check_caps(self, used_bytes: int) -> None:
        growth_bytes = used_bytes - (self._collected_bytes or self._start_bytes)
        # Work that only reuses freed memory can continue, however near the cap is.
        if spare_bytes() >= min(growth_bytes, RESERVE_BYTES):
            return
        if self._collected_bytes:
            raise MemoryError
        # The collector is paused during a run, so earlier runs may still occupy the room.
        gc.collect()
        self._collected_bytes = resident_bytes()


_gauge: ContextVar[_Gauge | None] = ContextVar("gauge", default=None)


def check_memory() -> None:
    """End the enclosing `limit_memory`, if there is one and its work has grown too large. Most
    calls only read the clock.
    """
    gauge = _gauge.get()
    if gauge is not None and monotonic() >= gauge.due_s:
        gauge.measure()


def watch_memory[ItemT](items: Iterable[ItemT]) -> Iterator[ItemT]:
    """Yield the items of a loop that grows, and check the memory before each."""
    for item in items:
        check_memory()
        yield item


@contextmanager
def limit_memory(word_error: Callable[[str], str]) -> Iterator[None]:
    """Limit the memory of this block, and free what its calls have built if there is too little.

    Nested blocks count as one piece of work, and the innermost one words the error.

    Args:
        word_error: turns a problem such as `NEAR_CAP` into a sentence with advice.

    Raises:
        MemoryLimitError: the process is near its cap, or the work exceeds `limits.MEMORY`.
    """
    outer_gauge = _gauge.get()
    gauge = outer_gauge or _Gauge()
    token = _gauge.set(gauge)
    try:
        yield
    except Exception as error:
        if not is_out_of_memory(error):
            raise
        _drop_calls(error)
        if outer_gauge is None:
            _reclaim_memory()
        if isinstance(error, MemoryLimitError):
            raise
        raise MemoryLimitError(word_error(gauge.problem)) from None
    finally:
        _gauge.reset(token)


def limit_run_memory() -> AbstractContextManager[None]:
    """Limit the memory of a whole simulation, including its setup before `Recorder.running`."""
    return limit_memory(lambda problem: f"the run {problem}; {MEMORY.advice}")


def check_estimate(subject: str, least_bytes: int, advice: str) -> None:
    """Refuse work before it starts, if even a low estimate of its memory exceeds the limit.

    >>> check_estimate("the frames", 3_000 * MIB, "use fewer")
    Traceback (most recent call last):
    k8sedu.limits.LimitError: the frames would need 3,000 MiB of memory or more, but the limit is
    2,048 MiB; use fewer

    Raises:
        LimitError: the estimate exceeds `limits.MEMORY`.
    """
    least_mib = least_bytes // MIB
    if least_mib > MEMORY.most:
        raise LimitError(
            f"{subject} would need {least_mib:,} MiB of memory or more, but the limit is {MEMORY};"
            f" {advice}"
        )


def is_out_of_memory(error: Exception) -> bool:
    """Return whether a lack of memory has caused an error."""
    # At a cap, Python can lose its MemoryError, and a compiled library fails to load.
    if type(error) is SystemError or type(error) is ImportError:
        try:
            return spare_bytes() < RESERVE_BYTES
        except MemoryError:
            return True
    return isinstance(error, _MEMORY_ERRORS)


def _drop_calls(error: BaseException) -> None:
    """Detach the failed calls. A notebook keeps its last error, and with it all their variables."""
    # While the memory is full, each attempt to extend a traceback can raise another error.
    earlier_error = error.__context__
    error.__cause__ = None
    error.__context__ = None
    if isinstance(earlier_error, MemoryError):
        _drop_calls(earlier_error)
    traceback.clear_frames(error.__traceback__)
    # The `with` statement refers to the middle of the traceback, so every link has to be cut.
    link = error.__traceback__
    while link is not None:
        next_link = link.tb_next
        link.tb_next = None
        link = next_link


def _reclaim_memory() -> None:
    """Return the memory of failed work to the operating system, so that libraries can load.

    Python returns a megabyte only once it is empty, and cached values are scattered over all of
    them. A cache without a size limit stays, because its values may have to be unique.
    """
    gc.collect()
    with suppress(MemoryError):
        caches = [value for value in gc.get_objects() if type(value) is _lru_cache_wrapper]
        for cache in caches:
            if str(cache.__module__).startswith("k8sedu.") and cache.cache_info().maxsize:
                cache.cache_clear()
    sys._clear_internal_caches()
    free_memory()
