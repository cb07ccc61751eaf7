"""Pause Python's garbage collector while many values are created, and free memory in long runs.

The collector repeatedly scans all live objects for reference cycles. Reading a dump of thousands of
objects or recording a run creates millions of values without cycles, and the scans would take
longer than the work itself.

Source: https://docs.python.org/3/library/gc.html; man 3 malloc_trim
"""

import gc
import sys
from collections.abc import Iterator
from contextlib import contextmanager


@contextmanager
def pause_gc() -> Iterator[None]:
    """Pause the garbage collector inside this block. Objects without cycles are still freed."""
    was_enabled = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        if was_enabled:
            # Move the new objects to the oldest generation, so that the collector does not
            # scan them all at once.
            gc.freeze()
            gc.unfreeze()
            gc.enable()


@contextmanager
def short_lived() -> Iterator[None]:
    """Pause the garbage collector inside this block, and then free the cycles that the block has
    left, such as a simulated cluster. After `pause_gc` alone, they stay until the next full
    collection, which a program that only simulates never reaches.
    """
    with pause_gc():
        yield
        gc.collect(0)


def resident_bytes() -> int:
    """Return how much memory this process uses: now on Linux, at its peak on macOS, and 0 where
    Python cannot tell.
    """
    try:
        import resource
    except ImportError:  # Windows and browsers
        return 0
    try:
        with open("/proc/self/statm", "rb") as sizes:  # noqa: PTH123 (pathlib is slow to import)
            resident_pages = int(sizes.read().split()[1])
            return resident_pages * resource.getpagesize()
    except OSError:
        return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss if sys.platform == "darwin" else 0


def free_memory() -> None:
    """Collect garbage, and return unused memory to the operating system. On Linux, the C library
    keeps most of it otherwise, so a program that runs for days would never shrink after a peak.
    """
    gc.collect()
    try:
        import ctypes  # slow to load
    except ImportError, MemoryError:  # a process at its cap cannot load a library
        return
    trim = getattr(ctypes.CDLL(None), "malloc_trim", None) if sys.platform == "linux" else None
    if trim is not None:  # other C libraries, such as musl, do not have this function
        trim(0)
