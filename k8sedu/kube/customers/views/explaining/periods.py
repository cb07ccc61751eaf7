"""The rates of a period. A period that a sentence measures never spans a jump of the load."""

from collections.abc import Callable, Sequence
from itertools import groupby
from math import sqrt
from operator import attrgetter
from typing import NamedTuple

from k8sedu.kube.customers.views.explaining.past import Second
from k8sedu.kube.customers.views.words import write_rate, write_time
from k8sedu.language import Words, say

DEVIATIONS = 3
"""A count is not due to chance if it is this many standard deviations from its expected value."""
MIN_TREND_SECONDS = 5
NOTABLE_SHARE = 0.1


class Load(NamedTuple):
    """The averages of some seconds. All rates are per second."""

    seconds: Sequence[Second]
    span_s: float
    arrived: float
    retries: float
    accepted: float
    """The requests that have reached a queue, from any client."""
    capacity: float

    @classmethod
    def of(cls, seconds: Sequence[Second]) -> Load:
        """Measure at least one second."""
        span_s = sum(second.span_s for second in seconds)
        totals = (
            sum(second.report.arrived for second in seconds),
            sum(second.report.retries for second in seconds),
            sum(work.accepted for second in seconds for work in second.work.values()),
            sum(map(count_capacity, seconds)),
        )
        return cls(seconds, span_s, *(total / span_s for total in totals))

    @property
    def start_us(self) -> int:
        """The start of the first second."""
        return self.seconds[0].start_us

    @property
    def end_us(self) -> int:
        """The end of the last second."""
        return self.seconds[-1].end_us

    @property
    def planned_rates(self) -> list[float]:
        """The rate of customers that the script sets for each second."""
        return [second.planned_per_s for second in self.seconds]

    @property
    def is_steady(self) -> bool:
        """Whether that rate neither rises nor falls much."""
        return min(self.planned_rates) >= (1 - NOTABLE_SHARE) * max(self.planned_rates)

    @property
    def rate_period(self) -> Words:
        """The opening of a sentence with these rates, which says if they are averages of a ramp."""
        if self.is_steady:
            return self.period
        templates = (
            "{period}, the load changes. On average",
            "{period}，负载在变化。平均而言",
        )
        return say(*templates, period=self.period)

    @property
    def period(self) -> Words:
        """The opening of a sentence about these seconds."""
        start = write_time(self.start_us)
        end = write_time(self.end_us)
        return say("From {start} to {end}", "从 {start}到 {end}", start=start, end=end)

    def exceeds(self, rate: float, limit: float) -> bool:
        """Return whether one rate is above another by more than chance explains."""
        return (rate - limit) * self.span_s > DEVIATIONS * sqrt(limit * self.span_s)


def count_capacity(second: Second) -> float:
    """Return how many requests the Pods can serve in one of the seconds."""
    return sum(second.capacities_per_s.values()) * second.span_s


def split_phases(seconds: Sequence[Second]) -> list[Sequence[Second]]:
    """Divide seconds where the rate of customers jumps, and leave out those in which it does."""
    groups = groupby(seconds, key=attrgetter("phase"))
    phases: list[Sequence[Second]] = [list(group) for phase, group in groups if phase is not None]
    return phases or [[second] for second in seconds]


def trim_seconds(seconds: Sequence[Second], test: Callable[[Second], object]) -> Sequence[Second]:
    """Return the seconds from the first to the last that passes a test."""
    indexes = [index for index, second in enumerate(seconds) if test(second)]
    return seconds[indexes[0] : indexes[-1] + 1] if indexes else []


def write_range(rates: Sequence[float]) -> Words:
    """Return the lowest and the highest of some rates."""
    low = write_rate(min(rates))
    high = write_rate(max(rates))
    return Words(low, low) if low == high else say("{a} to {b}", "{a} 到 {b}", a=low, b=high)
