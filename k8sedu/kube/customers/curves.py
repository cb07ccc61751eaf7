"""Load curves: how many requests arrive per second, as `customers to` and `requests to` state it.

    50/s rising to 400/s in 2 min, then 20/s
    100/s for 30s, then 300/s, each takes 20ms
    between 50/s and 400/s every 3 min

Rates are integers, in thousandths of a request per second.
"""

import re
from itertools import pairwise
from typing import NamedTuple
from unicodedata import normalize

from k8sedu.errors import K8sEduError
from k8sedu.kube.api.times import TimeError, duration_ms

REQUEST_US = 10_000
"""The default CPU time of a request."""

_RATE = r"([0-9]+(?:\.[0-9]{1,3})?) ?/ ?s"
"""Such as `50/s` or `0.5 / s`."""
TIME = r"([0-9][0-9.]* ?[a-z]+(?: ?[0-9][0-9.]* ?[a-z]+)*)"
"""Such as `30s`, `2 min` or `1m 30s`."""
_STEP = re.compile(
    rf"(?:{_RATE} ?)?(?:(?:rising|falling) to {_RATE} (?:in|within|over) {TIME}|for {TIME})?"
)
"""Such as `20/s`, `100/s for 30s` or `50/s rising to 400/s in 2 min`."""
_WAVE = re.compile(rf"between {_RATE} and {_RATE} every {TIME}")
REQUEST_COST = re.compile(rf"each (?:takes|needs) {TIME}")
_UNITS = ((r"min(ute)?s?", "m"), (r"sec(ond)?s?", "s"), (r"h(ou)?rs?", "h"))
"""The spellings of each unit of time, and its symbol."""


class LoadError(K8sEduError, ValueError):
    """Raised if the description of a load is not valid."""


class Point(NamedTuple):
    """A point of the load curve; the rate changes linearly to the next point."""

    at_ms: int
    per_s: int
    """The request rate in thousandths of a request per second."""


class Load(NamedTuple):
    """The rate of requests over time.

    >>> load = read_load("50/s rising to 400/s in 2 min, then 20/s")
    >>> [load.per_s(second * 1_000) // 1_000 for second in (0, 60, 119, 120, 999)]
    [50, 225, 397, 20, 20]
    """

    points: tuple[Point, ...]
    period_ms: int = 0
    """The time after which the curve repeats. With 0, it does not repeat, and the last rate is
    kept.
    """
    request_us: int = REQUEST_US
    """The CPU time of a request."""

    def per_s(self, now_ms: int) -> int:
        """Return the request rate at this time, in thousandths of a request per second. The time is
        counted from the beginning of the load.
        """
        at_ms = now_ms % self.period_ms if self.period_ms else now_ms
        left = self.points[0]
        for right in self.points[1:]:
            if right.at_ms > at_ms:
                span_ms = right.at_ms - left.at_ms
                return left.per_s + (right.per_s - left.per_s) * (at_ms - left.at_ms) // span_ms
            left = right
        return left.per_s

    def count_requests(self, length_ms: int) -> int:
        """Return how many requests arrive on average in this time from the beginning.

        >>> read_load("0/s rising to 20/s in 10s").count_requests(15_000)
        200
        """
        periods, rest_ms = divmod(length_ms, self.period_ms) if self.period_ms else (0, length_ms)
        return (periods * self._integrate(self.period_ms) + self._integrate(rest_ms)) // 1_000_000

    def _integrate(self, end_ms: int) -> int:
        last = self.points[-1]
        area = last.per_s * max(0, end_ms - last.at_ms)
        for left, right in pairwise(self.points):
            if left.at_ms < end_ms:
                end = right if right.at_ms <= end_ms else Point(end_ms, self.per_s(end_ms))
                area += (left.per_s + end.per_s) * (end.at_ms - left.at_ms) // 2
        return area


def read_load(text: str) -> Load:
    """Parse the rate of requests over time.

    >>> read_load("between 50/s and 400/s every 3 min, each takes 5ms").request_us
    5000
    >>> read_load("many")
    Traceback (most recent call last):
    k8sedu.kube.customers.curves.LoadError: the load is "many", expected one such as "50/s rising
    to 400/s in 2 min, then 20/s"

    Raises:
        LoadError: the text is not valid.
    """
    points: list[Point] = []
    period_ms = 0
    request_us = REQUEST_US
    for clause in split_clauses(text):
        cost = REQUEST_COST.fullmatch(clause)
        wave = _WAVE.fullmatch(clause)
        step = _STEP.fullmatch(clause)
        if cost is not None:
            request_us = 1_000 * parse_duration_ms(cost[1], text)
        elif wave is not None and not points:
            low_rate, high_rate, period = wave.groups()
            low = _parse_rate(low_rate)
            high = _parse_rate(high_rate)
            period_ms = parse_duration_ms(period, text)
            points = [Point(0, low), Point(period_ms // 2, high), Point(period_ms, low)]
        elif step is not None and not period_ms and (step[1] or points):
            # Only the first step must state the rate at which it starts.
            points += _parse_step(step, points[-1] if points else Point(0, 0), text)
        else:
            raise _build_load_error(text)
    if not points or request_us <= 0:
        raise _build_load_error(text)
    return Load(tuple(points), period_ms, request_us)


def split_clauses(text: str) -> list[str]:
    """Return the parts of a load between its commas, in lowercase and with plain spaces."""
    normalized = " ".join(normalize("NFKC", text).replace("、", ",").lower().split())
    clauses = (part.strip().removeprefix("then ") for part in re.split(r"[,;]", normalized))
    return [clause for clause in clauses if clause]


def _parse_step(step: re.Match[str], previous: Point, text: str) -> list[Point]:
    """Return the start of a step, and its end if the step has a duration."""
    start_rate, end_rate, ramp_time, hold_time = step.groups()
    start = Point(previous.at_ms, _parse_rate(start_rate) if start_rate else previous.per_s)
    duration = ramp_time or hold_time
    if not duration:
        return [start]
    end_ms = start.at_ms + parse_duration_ms(duration, text)
    return [start, Point(end_ms, _parse_rate(end_rate) if end_rate else start.per_s)]


def _build_load_error(text: str) -> LoadError:
    return LoadError(
        f'the load is "{text.strip()}", expected one such as "50/s rising to 400/s in 2 min, then'
        ' 20/s"'
    )


def _parse_rate(rate: str) -> int:
    """Parse a decimal number into thousandths."""
    integer, _, fraction = rate.partition(".")
    return int(integer) * 1_000 + int(fraction.ljust(3, "0"))


def parse_duration_ms(time: str, text: str) -> int:
    """Parse a positive duration such as `2 min`. `text` is the whole load, for the error."""
    for unit_pattern, symbol in _UNITS:
        time = re.sub(rf"(?<=[0-9 ]){unit_pattern}(?![a-z])", symbol, time)
    try:
        duration = duration_ms(time.replace(" ", ""))
    except TimeError:
        duration = 0
    if not duration:
        raise _build_load_error(text)
    return duration
