"""What customers ask of a Service: when they arrive, and what they do if no answer comes.

    18/s, each takes 100ms, timeout 2s, 3 retries
    10/s rising to 50/s in 1 min, over 6 connections

Source: P. Lewis and G. Shedler, "Simulation of nonhomogeneous Poisson processes by thinning", 1979.
Left out: a pause between retries, and customers who come back less often after a bad visit.
"""

import re
from bisect import bisect_right
from collections.abc import Iterator
from fractions import Fraction
from operator import attrgetter
from random import Random
from typing import NamedTuple

from k8sedu.kube.customers.curves import (
    REQUEST_COST,
    REQUEST_US,
    TIME,
    Load,
    LoadError,
    parse_duration_ms,
    read_load,
    split_clauses,
)
from k8sedu.kube.kubelet.load import CLIENT_GIVE_UP_MS
from k8sedu.limits import CUSTOMER_RATE, OPEN_CONNECTIONS, RETRIES

EXAMPLE = "18/s, each takes 100ms, timeout 2s, 3 retries, over 6 connections"
_EXPECTED = (
    f'expected a text such as "{EXAMPLE}"; the rate can change, as in "18/s for 20s, then 0/s" or'
    ' "10/s rising to 50/s in 2 min"'
)
_TIMEOUT = re.compile(rf"timeout {TIME}")
_RETRIES = re.compile(r"([0-9]+|no) retr(?:y|ies)")
_CONNECTIONS = re.compile(r"over ([0-9]+) connections?$")
_EXACT_WORK = re.compile(r"each (?:takes|needs) ([0-9]+\.[0-9]+) ?(ms|s)")
_AT_MS = attrgetter("at_ms")


class Demand(NamedTuple):
    """The customers of one line."""

    load: Load
    timeout_ms: int = CLIENT_GIVE_UP_MS
    """How long a customer waits for the answer to one attempt."""
    retries: int = 0
    connections: int = 0
    """The number of open connections that the customers share; with 0, each attempt has its own."""


def read_demand(text: str) -> Demand:
    """Parse what follows the colon of `customers to`.

    >>> read_demand("18/s over 6 connections, timeout 2s, 3 retries")[1:]
    (2000, 3, 6)

    Raises:
        LoadError: the text is not valid.
        LimitError: it asks for too many customers, retries or connections.
    """
    demand = _parse_clauses(split_clauses(text))
    CUSTOMER_RATE.check("the rate", -(-max(point.per_s for point in demand.load.points) // 1_000))
    RETRIES.check("the number of retries", demand.retries)
    OPEN_CONNECTIONS.check("the number of connections", demand.connections)
    return demand


def _parse_clauses(clauses: list[str]) -> Demand:
    habits: dict[str, int] = {}
    curve: list[str] = []
    for clause in filter(None, _detach_connections(clauses)):
        try:
            if habit := _parse_habit(clause):
                name, value = habit
                is_valid = habits.setdefault(name, value) == value
            else:
                # Only the first clause of a curve decides which others may follow.
                is_valid = bool(read_load(", ".join([*curve[:1], clause])))
                curve.append(clause)
        except LoadError:
            is_valid = False
        if not is_valid:
            raise LoadError(f'"{clause}" does not fit here, {_EXPECTED}')
    if not curve:
        raise LoadError(f"the customers have no rate, {_EXPECTED}")
    load = read_load(", ".join(curve))._replace(request_us=habits.pop("work_us", REQUEST_US))
    return Demand(load, **habits)


def _detach_connections(clauses: list[str]) -> Iterator[str]:
    """Split a clause such as `18/s over 6 connections`, which reads well without a comma."""
    for clause in clauses:
        connections = _CONNECTIONS.search(clause)
        start = connections.start() if connections else 0
        yield clause[:start].strip()
        yield clause[start:]


def _parse_habit(clause: str) -> tuple[str, int] | None:
    """Return what a clause sets, or None if it can only be a part of the curve."""
    if connections := _CONNECTIONS.fullmatch(clause):
        return "connections", int(connections[1])
    if retries := _RETRIES.fullmatch(clause):
        return "retries", 0 if retries[1] == "no" else int(retries[1])
    if timeout := _TIMEOUT.fullmatch(clause):
        return "timeout_ms", parse_duration_ms(timeout[1], clause)
    # Other times are rounded to milliseconds, which would turn 1.5 ms of work into 2 ms.
    if work := _EXACT_WORK.fullmatch(clause):
        work_us = round(Fraction(work[1]) * (1_000 if work[2] == "ms" else 1_000_000))
        return ("work_us", work_us) if work_us else None
    if work := REQUEST_COST.fullmatch(clause):
        return "work_us", 1_000 * parse_duration_ms(work[1], clause)
    return None


def draw_arrival_us(load: Load, after_us: int, rng: Random) -> int | None:
    """Return when the next customer arrives, or None if no more do. Both times count from the
    beginning of the load.

    Candidates arrive at the highest rate of a part of the curve. Each one becomes a customer with
    the probability of the current rate divided by that highest rate.

    >>> draw_arrival_us(read_load("0/s for 5s, then 1000/s"), 0, Random(1)) // 1_000
    5000
    >>> draw_arrival_us(read_load("10/s for 1s, then 0/s"), 1_000_000, Random(1)) is None
    True
    """
    time_us = after_us
    while True:
        lowest, highest, end_us = _bound_rate(load, time_us)
        candidate_us = time_us + round(rng.expovariate(highest / 1e9)) if highest else None
        if end_us is not None and (candidate_us is None or candidate_us >= end_us):
            time_us = end_us  # a Poisson process has no memory, so it can start over
        elif candidate_us is None:
            return None
        elif lowest == highest or rng.random() * highest < load.per_s(candidate_us // 1_000):
            return candidate_us
        else:
            time_us = candidate_us


def _bound_rate(load: Load, time_us: int) -> tuple[int, int, int | None]:
    """Return the lowest and the highest rate from a time on, and when they no longer hold."""
    points = load.points
    if load.period_ms:
        rates = [point.per_s for point in points]
        return min(rates), max(rates), None
    index = bisect_right(points, time_us // 1_000, key=_AT_MS)
    left = points[index - 1]
    if index == len(points):
        return left.per_s, left.per_s, None
    right = points[index]
    return min(left.per_s, right.per_s), max(left.per_s, right.per_s), right.at_ms * 1_000
