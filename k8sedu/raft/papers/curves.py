"""Election curves: the distribution over many trials of the time without a leader.

A curve from our own measurement (`Curve.measured`) contains every single time; one read off a
figure in a paper contains only quantiles. Both have the same interface. A quantile is the smallest
measured time that at least the given share of the trials did not exceed. Quantiles are not
interpolated, because in a curve with steps (one per split vote) the mean of two neighboring times
may be a time that never occurs.

Trials without a leader within the limit count as slower than all others. The mean is then unknown,
and so are the quantiles that fall among these trials.

Left out: confidence bands; `standard_error_ms` shows how much the mean varies by chance.
"""

import math
from collections.abc import Sequence
from typing import Any, NamedTuple

SHARES = (
    0.01,
    0.05,
    0.1,
    0.15,
    0.2,
    0.25,
    0.3,
    0.35,
    0.4,
    0.45,
    0.5,
    0.55,
    0.6,
    0.65,
    0.7,
    0.75,
    0.8,
    0.85,
    0.9,
    0.95,
    0.98,
    0.99,
    0.995,
    0.999,
)
"""The shares of trials at which the paper's figures were digitized; our results use the same
shares.
"""


class Curve(NamedTuple):
    """The distribution of one measured time.

    >>> curve = Curve.measured("12-24", [31.0, 19.5, 42.0, 27.5])
    >>> curve.median_ms, curve.mean_ms, curve.max_ms, curve.trials
    (27.5, 30.0, 42.0, 4)
    >>> curve.points()
    ((19.5, 0.25), (27.5, 0.5), (31.0, 0.75), (42.0, 1.0))
    """

    name: str
    trials: int
    mean_ms: float | None
    max_ms: float | None
    quantiles: tuple[tuple[float, float | None], ...]
    """Pairs of share and time; the time is None beyond the end of the figure, or if trials had no
    leader yet.
    """
    times_ms: tuple[float, ...] = ()
    """The times of all finished trials, sorted; empty for a curve from a figure."""
    unfinished: int = 0
    """Number of trials that were stopped before there was a leader."""

    @classmethod
    def measured(cls, name: str, times_ms: Sequence[float], *, unfinished: int = 0) -> Curve:
        """Build the curve of our own trials. O(n log n)."""
        sorted_ms = tuple(sorted(times_ms))
        trials = len(sorted_ms) + unfinished
        all_finished = bool(sorted_ms) and not unfinished
        mean_ms = math.fsum(sorted_ms) / trials if all_finished else None
        max_ms = sorted_ms[-1] if all_finished else None
        quantiles = tuple((share, _find_quantile(sorted_ms, share, trials)) for share in SHARES)
        return cls(name, trials, mean_ms, max_ms, quantiles, sorted_ms, unfinished)

    @property
    def median_ms(self) -> float | None:
        """The time that half of the trials did not exceed."""
        return self.quantile(0.5)

    @property
    def standard_error_ms(self) -> float | None:
        """The standard error of the mean; None for a curve from a figure."""
        if len(self.times_ms) < 2 or self.mean_ms is None:
            return None
        squares = math.fsum((time_ms - self.mean_ms) ** 2 for time_ms in self.times_ms)
        return math.sqrt(squares / (self.trials - 1) / self.trials)

    def quantile(self, share: float) -> float | None:
        """Return the time that this share of the trials (such as 0.9) did not exceed; None if
        unknown.
        """
        if self.times_ms:
            return _find_quantile(self.times_ms, share, self.trials)
        return dict(self.quantiles).get(share)

    def points(self) -> tuple[tuple[float, float], ...]:
        """Return the rising points (time in ms, share of trials with a leader by then), to draw as
        steps or a line.
        """
        if self.times_ms:
            return tuple(
                (time_ms, (index + 1) / self.trials) for index, time_ms in enumerate(self.times_ms)
            )
        quantile_points = tuple(
            (time_ms, share) for share, time_ms in self.quantiles if time_ms is not None
        )
        return quantile_points if self.max_ms is None else (*quantile_points, (self.max_ms, 1.0))

    def as_json(self) -> dict[str, Any]:
        """Return the object that `k8sedu raft experiment … --json` writes for a curve."""
        values: dict[str, Any] = {
            "quantiles": {f"{share:g}": time_ms for share, time_ms in self.quantiles},
            "mean": self.mean_ms,
            "max": self.max_ms,
            "trials": self.trials,
        }
        return values | ({"unfinished": self.unfinished} if self.unfinished else {})


def _find_quantile(sorted_ms: Sequence[float], share: float, trials: int) -> float | None:
    """Return the smallest time that `share` of the trials did not exceed."""
    rank = max(math.ceil(share * trials - 1e-9), 1)  # 0.1 * 30 is a little more than 3
    return sorted_ms[rank - 1] if rank <= len(sorted_ms) else None
