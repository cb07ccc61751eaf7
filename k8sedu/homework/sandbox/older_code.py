"""Functions of earlier releases that the grader no longer uses."""

from collections.abc import Callable, Mapping

from k8sedu.homework.sandbox.inside.patience import LEAST_RATIO, PATIENCE_RATIO


def request_s(
    limits: Mapping[str, float], timeouts: int | None, spent_s: Callable[[], float]
) -> float:
    """Return the limit that a test's request had when all questions shared one budget.

    >>> limits = {"cell_s": 10, "cpu_s": 20}
    >>> [request_s(limits, timeouts, lambda: 10) for timeouts in (None, 0, 1, 2, 3, 50)]
    [10, 5.0, 2.0, 1.0, 0.5, 0.1]
    """
    cell_s = limits["cell_s"]
    if timeouts is None:
        return cell_s
    limit_s = cell_s * PATIENCE_RATIO * 0.5 ** (timeouts - 1) if timeouts else cell_s
    remaining_s = (limits["cpu_s"] - spent_s()) // 0.5 * 0.5
    return max(min(limit_s, remaining_s / 2), cell_s * LEAST_RATIO)


MAX_RERUNS = 4
"""The number of crashes after which a notebook was not run again."""
