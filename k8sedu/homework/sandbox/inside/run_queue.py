"""Measure how long code has waited for a processor. This time does not count toward its limits, so
that a grade does not depend on what else the machine does.

Source: Linux, Documentation/scheduler/sched-stats.rst.
Left out: other systems, which do not report this time.
"""

import os

STRETCH_RATIO = 10
"""However busy the machine is, a run ends after this many times its limit."""
# Bound now, because a student's code may replace them.
_open = os.open
_read = os.read
_close = os.close
_int = int
_READING = os.O_RDONLY


def queued_s(folder: str = "/proc/thread-self", proc: int | None = None) -> float:
    """Return the time for which the thread with this folder in /proc was ready but did not run, or
    0 if that is unknown. `proc` is the descriptor to which the folder is relative.
    """
    try:
        descriptor = _open(f"{folder}/schedstat", _READING, dir_fd=proc)
        try:
            queued_ns = _int(_read(descriptor, 100).split()[1])
            return queued_ns / 1e9
        finally:
            _close(descriptor)
    except OSError, IndexError, ValueError:
        return 0.0


def stretched_s(limit_s: float, waited_s: float) -> float:
    """Return the time on the clock for a run that has waited this long for a processor.

    >>> stretched_s(40, 0), stretched_s(40, 25), stretched_s(40, 1_000)
    (40, 65, 400)
    """
    return min(limit_s + waited_s, STRETCH_RATIO * limit_s)
