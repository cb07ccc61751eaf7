"""The load of a Service: the rate of requests, and their results, which depend on the number of
Pods that respond.

    50/s rising to 400/s in 2 min, then 20/s
    100/s for 30s, then 300/s, each takes 20ms
    between 50/s and 400/s every 3 min

All requests wait in one queue, which all Pods serve. While the Pods have spare capacity, the
waiting time increases with their utilization. Beyond their capacity, the queue grows until clients
time out, and from then on the excess requests are lost.

All numbers are integers: rates in thousandths of a request per second, requests in millionths. So a
run is the same on every machine.

Source: M. Harchol-Balter, "Performance Modeling and Design of Computer Systems", chapter 13
(M/M/1).
Left out: separate queues of the Pods, and retries of clients.
"""

from __future__ import annotations

import re
from typing import NamedTuple
from unicodedata import normalize

from k8sedu.errors import K8sEduError
from k8sedu.kube.api.times import TimeError, duration_ms
from k8sedu.kube.kubelet.load import Flow, flow

MILLION = 1_000_000
REQUEST_US = 10_000
"""The default CPU time of a request."""
MIN_SPARE_CAPACITY = 50
"""The minimum spare capacity, in thousandths, in the formula for the waiting time. Above 95 %
utilization, the actual queue adds the rest.
"""

_RATE = r"([0-9]+(?:\.[0-9]{1,3})?) ?/ ?s"
"""Such as `50/s` or `0.5 / s`."""
_TIME = r"([0-9][0-9.]* ?[a-z]+(?: ?[0-9][0-9.]* ?[a-z]+)*)"
"""Such as `30s`, `2 min` or `1m 30s`."""
_STEP = re.compile(
    rf"(?:{_RATE} ?)?(?:(?:rising|falling) to {_RATE} (?:in|within|over) {_TIME}|for {_TIME})?"
)
"""Such as `20/s`, `100/s for 30s` or `50/s rising to 400/s in 2 min`."""
_WAVE = re.compile(rf"between {_RATE} and {_RATE} every {_TIME}")
_REQUEST_COST = re.compile(rf"each (?:takes|needs) {_TIME}")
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


def read_load(text: str) -> Load:
    """Parse the rate of requests over time.

    >>> read_load("between 50/s and 400/s every 3 min, each takes 5ms").request_us
    5000
    >>> read_load("many")
    Traceback (most recent call last):
    k8sedu.kube.sim.load.LoadError: the load is "many", expected one such as "50/s rising to 400/s
    in 2 min, then 20/s"

    Raises:
        LoadError: the text is not valid.
    """
    points: list[Point] = []
    period_ms = 0
    request_us = REQUEST_US
    normalized = " ".join(normalize("NFKC", text).replace("、", ",").lower().split())
    clauses = (part.strip().removeprefix("then ") for part in re.split(r"[,;]", normalized))
    for clause in filter(None, clauses):
        cost = _REQUEST_COST.fullmatch(clause)
        wave = _WAVE.fullmatch(clause)
        step = _STEP.fullmatch(clause)
        if cost is not None:
            request_us = 1_000 * _parse_duration_ms(cost[1], text)
        elif wave is not None and not points:
            low_rate, high_rate, period = wave.groups()
            low = _parse_rate(low_rate)
            high = _parse_rate(high_rate)
            period_ms = _parse_duration_ms(period, text)
            points = [Point(0, low), Point(period_ms // 2, high), Point(period_ms, low)]
        elif step is not None and not period_ms and (step[1] or points):
            # Only the first step must state the rate at which it starts.
            points += _parse_step(step, points[-1] if points else Point(0, 0), text)
        else:
            raise _build_load_error(text)
    if not points or request_us <= 0:
        raise _build_load_error(text)
    return Load(tuple(points), period_ms, request_us)


def _parse_step(step: re.Match[str], previous: Point, text: str) -> list[Point]:
    """Return the start of a step, and its end if the step has a duration."""
    start_rate, end_rate, ramp_time, hold_time = step.groups()
    start = Point(previous.at_ms, _parse_rate(start_rate) if start_rate else previous.per_s)
    duration = ramp_time or hold_time
    if not duration:
        return [start]
    end_ms = start.at_ms + _parse_duration_ms(duration, text)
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


def _parse_duration_ms(time: str, text: str) -> int:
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


# -- Pods that respond -----------------------------------------------------------------------------


class Backends(NamedTuple):
    """The Pods to which a Service sends requests."""

    working: int
    cpu_milli: int
    """The CPU limit of each Pod."""
    dead: int = 0
    """The number of Pods that are still in the rules but do not respond."""


class Queue(NamedTuple):
    """The state of a Service under its load."""

    requests: Flow = Flow()
    """The results of the requests, in millionths."""
    cpu_us: int = 0
    """The CPU time of a Pod that has served requests from the beginning. All Pods share the work
    equally.
    """
    latency_us: int = 0
    """The response time of the latest request."""

    def after(self, load: Load, backends: Backends, *, now_ms: int, step_ms: int) -> Queue:
        """Return the queue after `step_ms`.

        >>> load = read_load("100/s, each takes 10ms")
        >>> busy = Queue().after(
        ...     load, Backends(working=2, cpu_milli=1_000), now_ms=0, step_ms=1_000
        ... )
        >>> busy.requests.served // MILLION, busy.cpu_us, busy.latency_us
        (100, 500000, 20000)
        >>> over = Queue().after(load, Backends(working=1, cpu_milli=500), now_ms=0, step_ms=1_000)
        >>> over.requests.served // MILLION, over.requests.waiting // MILLION, over.latency_us
        (50, 50, 1400000)
        """
        arrival_rate = load.per_s(now_ms)
        # Pods that do not respond still get their share of the requests, and all of these are lost.
        dead_rate = (
            arrival_rate * backends.dead // (backends.working + backends.dead)
            if backends.dead
            else 0
        )
        # The rate that the working Pods can serve, in thousandths of a request per second.
        capacity = backends.working * backends.cpu_milli * 1_000_000 // load.request_us
        next_flow = flow(
            self.requests, comes_per_s=arrival_rate - dead_rate, answers_per_s=capacity, ms=step_ms
        )
        requests = next_flow._replace(lost=next_flow.lost + dead_rate * step_ms)
        if not capacity:
            return Queue(requests, self.cpu_us)
        used_cpu_us = (
            (requests.served - self.requests.served)
            * load.request_us
            // (MILLION * backends.working)
        )
        service_us = load.request_us * 1_000 // backends.cpu_milli
        spare_capacity = max(
            MIN_SPARE_CAPACITY, 1_000 - (arrival_rate - dead_rate) * 1_000 // capacity
        )
        # In an M/M/1 queue, the response time is the service time divided by the spare capacity.
        response_us = service_us * 1_000 // spare_capacity
        backlog_us = requests.waiting * 1_000 // capacity
        return Queue(requests, self.cpu_us + used_cpu_us, response_us + backlog_us)
