"""What a puzzle can measure about customers; see `k8sedu.puzzles`.

A customer counts for a period if they have both arrived and left within it.
"""

import math
from collections import Counter
from collections.abc import Sequence
from functools import partial

from k8sedu.kube.customers.records import (
    ANSWERED,
    NOT_LISTENING,
    REFUSED,
    RESET,
    TIMED_OUT,
    CustomerRow,
    list_departures,
)
from k8sedu.language import Words, join_with_commas, say, sentences
from k8sedu.puzzles.measures import Measure, Period, PuzzleError, Reading, check_number

NO_CUSTOMERS = Reading(None, Words("No customer was served or lost.", "没有顾客得到服务或流失。"))
LOSSES = {
    TIMED_OUT: ("{n} timed out", "{n} 位超时"),
    REFUSED: ("{n} got no connection", "{n} 位被拒绝连接"),
    RESET: ("{n} had their connection reset", "{n} 位的连接被重置"),
}
WRONG_PODS = {
    NOT_LISTENING: (
        "The rules sent {n} of them to a Pod whose program was not listening.",
        "规则把 {n} 位顾客送到了程序没有在监听的 Pod。",
    ),
    "no pod": (
        "A stale rule sent {n} of them to a Pod that had already stopped.",
        "过时的规则把 {n} 位顾客送到了已经停止的 Pod。",
    ),
}
"""The causes that need no further explanation → their sentences."""


def lost_customers(*, percent: bool = False) -> Measure:
    """Return the number of customers who leave without an answer, or their share in percent."""
    return Measure(
        Words("lost customers", "流失的顾客"),
        partial(_count_losses, percent=percent),
        unit="%" if percent else "",
        needs_frames=False,
    )


def latency(percentile: float = 95) -> Measure:
    """Return the time in milliseconds within which this percentage of the customers get an answer.
    A lost customer counts as waiting forever.
    """
    if not 0 < check_number("percentile", percentile) <= 100:
        raise PuzzleError(f"percentile is {percentile!r}, expected more than 0 and at most 100")
    name = say("p{p} latency", "p{p} 延迟", p=f"{percentile:g}")
    return Measure(name, partial(_read_latency, percentile), unit="ms", needs_frames=False)


def _count_losses(period: Period, *, percent: bool) -> Reading:
    customers = list_departures(*period)
    if not customers:
        return NO_CUSTOMERS
    lost = [(service, row) for service, row in customers if row.outcome != ANSWERED]
    value = 100 * len(lost) / len(customers) if percent else len(lost)
    causes = Counter(row.cause for _, row in lost if row.cause in WRONG_PODS)
    # `explain` covers the whole run, so it could blame an earlier rollout for these losses.
    unexplained = [(service, row) for service, row in lost if row.cause not in WRONG_PODS]
    subject = _find_commonest_service(unexplained)
    if not causes:
        return Reading(value, _describe_losses(customers), subject)
    ((cause, count),) = causes.most_common(1)
    return Reading(value, say(*WRONG_PODS[cause], n=count), subject)


def _read_latency(percentile: float, period: Period) -> Reading:
    customers = sorted(list_departures(*period), key=lambda entry: _measure_wait_ms(entry[1]))
    if not customers:
        return NO_CUSTOMERS
    slowest = customers[math.ceil(percentile * len(customers) / 100) - 1 :]
    _, first_of_slowest = slowest[0]
    value = _measure_wait_ms(first_of_slowest)
    forms = "Fewer than {p} % got an answer.", "得到响应的顾客不足 {p} %。"
    reasons = [say(*forms, p=f"{percentile:g}")] if math.isinf(value) else []
    return Reading(value, _describe_losses(customers, *reasons), _find_commonest_service(slowest))


def _measure_wait_ms(row: CustomerRow) -> float:
    return (row.end_us - row.arrival_us) / 1000 if row.outcome == ANSWERED else math.inf


def _describe_losses(customers: Sequence[tuple[str, CustomerRow]], *reasons: Words) -> str | Words:
    counts = Counter(row.outcome for _, row in customers if row.outcome != ANSWERED)
    if not counts:
        return ""
    losses = join_with_commas(say(*LOSSES[outcome], n=n) for outcome, n in counts.most_common())
    summary = say("Of {n} customers, {x}.", "{n} 位顾客中，{x}。", n=len(customers), x=losses)
    return sentences(summary, *reasons)


def _find_commonest_service(customers: Sequence[tuple[str, CustomerRow]]) -> str:
    """Return the name under which `explain` knows the Service of most of these customers."""
    counts = Counter(f"Service/{service}" for service, _ in customers)
    return max(counts, key=counts.__getitem__, default="")
