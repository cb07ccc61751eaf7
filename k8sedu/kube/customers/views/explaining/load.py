"""Why queues are long: too many customers, retries, an uneven spread, or chance."""

from collections.abc import Iterator, Sequence
from itertools import groupby
from operator import attrgetter
from typing import NamedTuple

from k8sedu.kube.customers.views.explaining.departures import Departure, list_absences
from k8sedu.kube.customers.views.explaining.imbalance import Spread
from k8sedu.kube.customers.views.explaining.past import CustomerPast, Second
from k8sedu.kube.customers.views.explaining.periods import (
    MIN_TREND_SECONDS,
    NOTABLE_SHARE,
    Load,
    split_phases,
    trim_seconds,
)
from k8sedu.kube.customers.views.explaining.rushes import (
    Rush,
    describe_rushes,
    describe_slowest,
    is_slowed,
    list_rushes,
)
from k8sedu.kube.customers.views.words import name_pods, write_rate, write_time
from k8sedu.language import Words, inflect, say, sentences
from k8sedu.stage.explanation import Entry
from k8sedu.trace import Trace

SAME_PERIOD = Words("In that time", "在这段时间里")


class Congestion(NamedTuple):
    """A period in which long queues cost customers, by timeouts or by way of a failed probe."""

    start_us: int
    end_us: int
    timeouts_us: tuple[int, ...] = ()
    """When the first customer who times out arrives, and when the last one leaves, if any do."""


def merge_congestions(congestions: Sequence[Congestion]) -> list[Congestion]:
    """Join those that overlap, so that each period is explained once.

    >>> merge_congestions([Congestion(7, 9), Congestion(0, 3), Congestion(2, 5, (2, 5))])[0]
    Congestion(start_us=0, end_us=5, timeouts_us=(2, 5))
    """
    merged: list[Congestion] = []
    for congestion in sorted(congestions):
        if not merged or merged[-1].end_us < congestion.start_us:
            merged.append(congestion)
            continue
        start_us, end_us, timeouts_us = merged.pop()
        times_us = sorted(timeouts_us + congestion.timeouts_us)
        end_us = max(end_us, congestion.end_us)
        merged.append(Congestion(start_us, end_us, (*times_us[:1], *times_us[-1:])))
    return merged


class Diagnosis(NamedTuple):
    """The reasons for long queues."""

    reasons: dict[str, list[Entry]]
    """Their kind → their entries, the most important kind first."""
    details: list[Entry]


class Diagnostician:
    """Finds the reasons for the long queues of one Service."""

    def __init__(self, past: CustomerPast, departures: Sequence[Departure]) -> None:
        self._past = past
        self._rushes = list_rushes(past, list_absences(past, departures))
        self._spread = Spread(past)

    def diagnose(self, congestion: Congestion) -> Diagnosis:
        """Return why requests have waited too long."""
        start_us, end_us, timeouts_us = congestion
        seconds = self._select_seconds(start_us, end_us)
        if not seconds:
            return Diagnosis({}, [])
        rushes = [
            rush
            for rush in self._rushes
            if start_us <= rush.cleared_us and rush.load.start_us < end_us
        ]
        imbalances = self._spread.explain(start_us, end_us, is_harmful=True)
        reasons = {
            "delay": list(_explain_delay(Load.of(seconds))),
            "storm": [] if imbalances else list(_explain_storms(seconds, rushes))[:1],
            "imbalance": imbalances,
            "rush": describe_rushes(rushes),
            "others": list(_explain_other_clients(seconds))[:1],
        }
        # Chance and wasted work are about customers who time out, and not about a probe.
        if not timeouts_us:
            return Diagnosis(reasons, [])
        waits = self._select_seconds(*timeouts_us)
        if not any(reasons.values()):
            reasons["chance"] = [_explain_chance(waits)]
        return Diagnosis(reasons, [] if reasons["storm"] else list(_explain_extra_work(waits)))

    def explain_waits(self) -> list[Entry]:
        """Return what makes queues long, although it has cost no customer so far."""
        rushes = describe_rushes([rush for rush in self._rushes if rush.is_severe])
        return rushes + self._spread.explain(0, self._past.question.time_us, is_harmful=False)

    def _select_seconds(self, start_us: int, end_us: int) -> list[Second]:
        return self._past.select_seconds(start_us, end_us) or self._past.seconds[-1:]


def explain_balancer(run: Trace) -> list[Entry]:
    """Return the entry that names a user's balancer, if the run has one."""
    if not (name := run.parameters.get("balancer")):
        return []
    templates = (
        "Your balancer {name}() chooses the Pods for the customers, so they bypass kube-proxy.",
        "顾客去哪个 Pod 由你的 balancer {name}() 决定，不经过 kube-proxy。",
    )
    return [Entry(0, say(*templates, name=name))]


def _explain_other_clients(seconds: Sequence[Second]) -> Iterator[Entry]:
    for phase in split_phases(seconds):
        if not (shared := trim_seconds(phase, _has_other_clients)):
            continue
        load = Load.of(shared)
        own = load.arrived + load.retries
        if not load.exceeds(load.accepted, own + NOTABLE_SHARE * load.capacity):
            continue
        text = say(
            "{period}, the Pods also get {others} requests per second from other clients. That makes"
            " {total} in all, and they can serve {capacity}.",
            "{period}，这些 Pod 每秒还收到其他客户端的 {others} 个请求，合计 {total} 个，"
            "而它们每秒能处理 {capacity} 个。",
            period=load.rate_period,
            others=write_rate(load.accepted - own),
            total=write_rate(load.accepted),
            capacity=write_rate(load.capacity),
        )
        yield Entry(load.start_us, text)


def _has_other_clients(second: Second) -> bool:
    own = second.report.arrived + second.report.retries
    return sum(work.accepted for work in second.work.values()) > own


# -- work for nobody -------------------------------------------------------------------------------


def _explain_storms(seconds: Sequence[Second], rushes: Sequence[Rush]) -> Iterator[Entry]:
    """Say when retries keep the Pods overloaded, although new customers alone would not."""
    rush_starts_us = {second.start_us for rush in rushes for second in rush.load.seconds}
    for is_rush, group in groupby(seconds, key=lambda second: second.start_us in rush_starts_us):
        for phase in [] if is_rush else split_phases(list(group)):
            retrying = trim_seconds(phase, attrgetter("report.retries"))
            if len(retrying) >= MIN_TREND_SECONDS:
                yield from _describe_storm(Load.of(retrying))


def _describe_storm(calm: Load) -> Iterator[Entry]:
    if not calm.arrived < calm.capacity < min(calm.arrived + calm.retries, calm.accepted):
        return
    text = say(
        "{period}, only {arrived} customers arrive per second, and the Pods can serve {capacity}."
        " But retries raise the load to {total} requests per second, so the overload sustains"
        " itself: a retry storm.",
        "{period}，每秒只到达 {arrived} 位顾客，而 Pod 每秒能处理 {capacity} 个请求。"
        "但重试把负载推高到每秒 {total} 个请求，过载因此持续不退，这就是重试风暴（retry storm）。",
        period=calm.rate_period,
        arrived=write_rate(calm.arrived),
        capacity=write_rate(calm.capacity),
        total=write_rate(calm.arrived + calm.retries),
    )
    yield Entry(calm.start_us, sentences(text, *_describe_waste(calm, SAME_PERIOD)))


def _describe_waste(load: Load, period: Words) -> Iterator[Words]:
    works = [work for second in load.seconds for work in second.work.values()]
    finished = sum(work.finished for work in works)
    wasted = sum(work.wasted for work in works)
    if wasted > max(1, NOTABLE_SHARE * finished):
        yield say(
            "{period}, {wasted:,} of the {finished:,} requests that the Pods finish are wasted"
            " work, because their clients have given up.",
            "{period}，Pod 完成的 {finished:,} 个请求中有 {wasted:,} 个是白做的，"
            "因为客户端已经放弃了。",
            period=period,
            wasted=wasted,
            finished=finished,
        )


def _explain_extra_work(seconds: Sequence[Second]) -> Iterator[Entry]:
    """Yield counts, since these seconds can have several rates."""
    load = Load.of(seconds)
    parts = []
    if load.retries > NOTABLE_SHARE * load.arrived:
        templates = (
            "{period}, retries add {requests} to the {n:,} from new customers.",
            "{period}，除了新顾客的 {n:,} 个请求，重试又增加了 {count:,} 个。",
        )
        count = sum(second.report.retries for second in seconds)
        requests = f"{count:,} {inflect(count, 'request')}"
        arrived = sum(second.report.arrived for second in seconds)
        parts.append(say(*templates, period=load.period, requests=requests, count=count, n=arrived))
    parts += _describe_waste(load, SAME_PERIOD if parts else load.period)
    if parts:
        yield Entry(load.start_us, sentences(*parts))


# -- enough capacity -------------------------------------------------------------------------------


def _explain_delay(load: Load) -> Iterator[Entry]:
    report = load.seconds[-1].report
    queues = [row for second in load.seconds for row in second.report.queues]
    delay_us = max((row.delay_us for row in queues), default=0)
    if delay_us < report.timeout_ms * 1_000 / 2:
        return
    text = say(
        "Even without a queue, the image of {pods} needs {delay} for each answer.",
        "即使不排队，{pods} 的镜像每次响应也需要 {delay}。",
        pods=name_pods(row.pod for row in queues if row.delay_us == delay_us),
        delay=write_time(delay_us),
    )
    yield Entry(load.start_us, text)


def _explain_chance(seconds: Sequence[Second]) -> Entry:
    """Describe the busiest part of these seconds in which the rate and the Pods stay the same."""
    loads = [
        Load.of(list(group))
        for phase in split_phases(seconds)
        for _, group in groupby(phase, key=lambda second: len(second.capacities_per_s))
    ]
    load = max(loads, key=lambda load: (len(load.seconds) > 1, load.accepted - load.capacity))
    report = load.seconds[-1].report
    text = say(
        "{period}, the Pods get {rate} requests per second, and can serve {capacity}. Arrivals and"
        " work vary at random, so a single queue or request can still outlast the timeout.",
        "{period}，这些 Pod 每秒收到 {rate} 个请求，能处理 {capacity} 个。"
        "到达时间和工作量都是随机的，所以个别队列或请求仍可能超过超时时间。",
        period=load.rate_period,
        rate=write_rate(load.accepted),
        capacity=write_rate(load.capacity),
    )
    limits = describe_slowest(report) if is_slowed(report) else []
    return Entry(load.start_us, sentences(text, *limits))
