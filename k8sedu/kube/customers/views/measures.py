"""The percentiles of the latency, for a whole period and for each of its intervals."""

from collections.abc import Iterator
from itertools import count, pairwise
from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray

from k8sedu.kube.customers.views.visits import Visits
from k8sedu.kube.customers.views.words import write_time
from k8sedu.language import Words, say

PERCENTILES = {50: Words("median", "中位数"), 90: Words("p90", "p90"), 99: Words("p99", "p99")}
MIN_ANSWERS_FOR_P99 = 100
MAX_INTERVALS = 90
MIN_CUSTOMERS_PER_INTERVAL = 25
"""With fewer on average, the percentiles would show little but chance."""


class Intervals(NamedTuple):
    """What has become of the customers who arrived in each interval of a period."""

    edges_s: NDArray[np.float64]
    arrived_per_s: NDArray[np.float64]
    lost_per_s: NDArray[np.float64]
    waiting_per_s: NDArray[np.float64]
    latencies_ms: NDArray[np.float64]
    """A row for each of the `PERCENTILES`, with NaN for an interval without an answer."""


def describe_latency(visits: Visits) -> Words | None:
    """Return the typical and the high latency of the answered customers, if there are any. If
    others are lost, it says whom it covers.
    """
    templates = (
        ("those answered: {x}", "得到响应者：{x}") if visits.is_lost.any() else ("{x}", "{x}")
    )
    latency = _write_percentiles(visits)
    return latency and say(*templates, x=latency)


def state_latency(visits: Visits) -> Words | None:
    """Return the same for a text in which nothing else says that these times are latencies."""
    templates = "latency: {x}", "延迟{x}"
    if visits.is_lost.any():
        templates = "latency of those answered: {x}", "得到响应者的延迟{x}"
    latency = _write_percentiles(visits)
    return latency and say(*templates, x=latency)


def _write_percentiles(visits: Visits) -> Words | None:
    latencies_us = visits.stay_us[visits.is_answered]
    if not latencies_us.size:
        return None
    median, p99, slowest = map(write_time, np.percentile(latencies_us, (50, 99, 100)))
    templates = "median {median}, p99 {p99}", "中位数 {median}，p99 为 {p99}"
    if latencies_us.size < MIN_ANSWERS_FOR_P99:
        templates = "median {median}, max {most}", "中位数 {median}，最长 {most}"
    return say(*templates, median=median, p99=p99, most=slowest)


def divide_period(visits: Visits, start_us: int, end_us: int) -> Intervals:
    """Measure the customers of a period in intervals of a round length."""
    width_us = _choose_width_us(visits, end_us - start_us)
    # A short interval at either end would have too few customers, so it joins its neighbor.
    first_us = (start_us + width_us // 2) // width_us * width_us + width_us
    edges_us = np.array([start_us, *range(first_us, end_us - width_us // 2 + 1, width_us), end_us])
    answers = visits.select(visits.is_answered)
    bounds = [0, *np.searchsorted(answers.arrival_us, edges_us[1:-1]), answers.size]
    latencies_ms = answers.stay_us / 1_000
    columns = [
        np.percentile(latencies_ms[first:last] if first < last else np.nan, list(PERCENTILES))
        for first, last in pairwise(bounds)
    ]

    def measure_rate(arrivals_us: NDArray[np.int64]) -> NDArray[np.float64]:
        counts, _ = np.histogram(arrivals_us, edges_us)
        return np.asarray(counts * 1e6 / np.diff(edges_us), dtype=np.float64)

    return Intervals(
        edges_us / 1e6,
        measure_rate(visits.arrival_us),
        measure_rate(visits.arrival_us[visits.is_lost]),
        measure_rate(visits.arrival_us[visits.is_waiting]),
        np.transpose(columns),
    )


def _choose_width_us(visits: Visits, span_us: int) -> int:
    gap_us = np.ptp(visits.arrival_us) / visits.size if visits.size else span_us
    # A few customers are drawn as dots, and need intervals only for their rate.
    least_us = max(
        span_us / MAX_INTERVALS,
        min(gap_us * MIN_CUSTOMERS_PER_INTERVAL, span_us / 20),
        min(gap_us * 4, span_us / 5),
    )
    return next(width_us for width_us in _iter_round_widths_us() if width_us >= least_us)


def _iter_round_widths_us() -> Iterator[int]:
    return (digit * 10**power for power in count() for digit in (1, 2, 5))
