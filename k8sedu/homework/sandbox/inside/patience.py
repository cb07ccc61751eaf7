"""Shorten the time limits after a timeout, so that endless loops leave time for other questions."""

from __future__ import annotations

from collections.abc import Callable, Mapping

PATIENCE_RATIO = 0.2
"""After a function has timed out once, each further call gets this fraction of the time limit,
because it will probably time out again.
"""
LEAST_RATIO = 0.01
"""The smallest fraction of the time limit that a test's request gets."""
# A student's code may replace these two.
_min = min
_max = max


def request_s(
    limits: Mapping[str, float], timeouts: int | None, spent_s: Callable[[], float]
) -> float:
    """Return the time limit for a test's request. `timeouts` counts those of its own question, and
    is None until any question has timed out. From then on, no request gets more than half of the
    processor time that is left.

    >>> limits = {"cell_s": 10, "cpu_s": 20}
    >>> [request_s(limits, timeouts, lambda: 10) for timeouts in (None, 0, 1, 2, 3, 50)]
    [10, 5.0, 2.0, 1.0, 0.5, 0.1]
    """
    cell_s = limits["cell_s"]
    if timeouts is None:
        return cell_s
    own_s = cell_s * PATIENCE_RATIO * 0.5 ** (timeouts - 1) if timeouts else cell_s
    left_s = (limits["cpu_s"] - spent_s()) // 0.5 * 0.5  # rounded, because a message shows it
    return _max(_min(own_s, left_s / 2), cell_s * LEAST_RATIO)
