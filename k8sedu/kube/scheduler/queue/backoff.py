"""Backoff: a Pod waits longer after each failure, so that a Pod that never fits does not delay the
others.

A Pod waits 1 s after the first failure, then 2, 4, 8 and at most 10 s. Since 1.33 the end of the
wait is rounded down to a whole second, the *window*. Pods in the same window are ordered by
priority and leave the backoff queue together.

Source: kubernetes, pkg/scheduler/backend/queue/backoff_queue.go; KEP-5142.
"""

import math
from typing import NamedTuple

INITIAL_MS = 1_000
MAX_MS = 10_000
WINDOW_MS = 1_000
"""Interval between flushes of the backoff queue. Since 1.33 it is also the length of a window."""


def duration_ms(count: int, *, initial_ms: int = INITIAL_MS, max_ms: int = MAX_MS) -> int:
    """Return the backoff after this number of failures.

    >>> [duration_ms(count) // 1_000 for count in range(7)]
    [0, 1, 2, 4, 8, 10, 10]
    """
    if count <= 0:
        return 0
    doubled = initial_ms << min(count - 1, 64)  # avoids huge numbers after many failures
    return min(max_ms, doubled)


class Backoff(NamedTuple):
    """Computes when a Pod that has failed is retried."""

    initial_ms: int = INITIAL_MS
    max_ms: int = MAX_MS
    windows: bool = True
    """Round the end of a backoff down to whole seconds (since 1.33)."""

    def until_ms(self, count: int, since_ms: int) -> int:
        """Return the end of the backoff, rounded down if `windows` is set; 0 for a Pod that has
        never failed.
        """
        if not count:
            return 0
        wait_ms = duration_ms(count, initial_ms=self.initial_ms, max_ms=self.max_ms)
        return self.window_start_ms(since_ms + wait_ms)

    def window_start_ms(self, now_ms: int) -> int:
        """Return the start of the window that contains this time."""
        return now_ms // WINDOW_MS * WINDOW_MS if self.windows else now_ms

    def is_over(self, until_ms: int, now_ms: int) -> bool:
        """Return whether the backoff is over. With windows, the whole window must be over.

        >>> [Backoff().is_over(2_000, now_ms) for now_ms in (1_999, 2_500, 3_000)]
        [False, False, True]
        >>> [Backoff(windows=False).is_over(2_000, now_ms) for now_ms in (1_999, 2_000)]
        [False, True]
        """
        if self.windows:
            # `until_ms` was rounded down, so the exact end can be anywhere in its window.
            return until_ms < self.window_start_ms(now_ms)
        return until_ms <= now_ms

    def flush_time_ms(self, until_ms: int) -> int:
        """Return the time of the flush that moves the Pod out of the backoff queue: the first one
        after its backoff.
        """
        if self.windows:
            return until_ms + WINDOW_MS
        return math.ceil(until_ms / WINDOW_MS) * WINDOW_MS
