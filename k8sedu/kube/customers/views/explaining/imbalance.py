"""When some Pods are busy while others are idle, and which setting spreads the load like that."""

from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import groupby
from math import sqrt
from typing import NamedTuple

from k8sedu.kube.customers.records import Report
from k8sedu.kube.customers.views.causes import CHOICE_RULES
from k8sedu.kube.customers.views.explaining.past import CustomerPast, Second
from k8sedu.kube.customers.views.explaining.periods import (
    DEVIATIONS,
    Load,
    split_phases,
    write_range,
)
from k8sedu.kube.customers.views.explaining.rushes import describe_limit
from k8sedu.kube.customers.views.words import MAX_NAMES, name_pods, write_rate
from k8sedu.language import Words, inflect, plural, say, sentences
from k8sedu.stage.explanation import Entry
from k8sedu.trace import Frozen

HIGH_UTILIZATION = 0.7
SIMILAR_SHARE = 0.8
"""A Pod is named with the busiest one if it is overloaded, or has this share of its utilization."""


class Imbalance(NamedTuple):
    """Seconds in which a Pod is at least twice as busy as another."""

    load: Load
    rates: dict[str, float]
    capacities: dict[str, float]
    utilization: float
    """That of the busiest Pod."""
    busy_pods: list[str]
    """The busiest comes first."""
    idle_pods: list[str]


class Spread:
    """How the requests are spread over the Pods of one Service."""

    def __init__(self, past: CustomerPast) -> None:
        self._past = past
        self._periods = list(self._iter_periods())
        """In each of them, the rate, the Pods and the way of choosing one stay the same."""
        self._lasting = self._join_imbalances()

    def explain(self, start_us: int, end_us: int, *, is_harmful: bool) -> list[Entry]:
        """Describe the first imbalance that reaches into a period, and the longest after it. Unless
        it is known to do harm, an imbalance counts only if a Pod is nearly overloaded.
        """
        imbalances = [
            one
            for one in self._lasting
            if start_us < one.load.end_us and one.load.start_us < end_us
        ] or self._list_passing(start_us, end_us)
        high = [one for one in imbalances if one.utilization >= HIGH_UTILIZATION]
        imbalances = high or (imbalances if is_harmful else [])
        later = sorted(imbalances[1:], key=lambda one: one.load.span_s)
        chosen = [*imbalances[:1], *later[-1:]]
        # The first entry is the main cause, which should not be a setting that has changed since.
        if later and self._read_choice(chosen[0]) != self._read_choice(chosen[1]):
            chosen.reverse()
        return list(map(self._describe, chosen))

    def _read_choice(self, imbalance: Imbalance) -> list[Words]:
        return list(_explain_choice(self._past, imbalance.load.seconds[-1].report))

    def _iter_periods(self) -> Iterator[Sequence[Second]]:
        def read_setting(second: Second) -> object:
            return sorted(second.capacities_per_s), list(_explain_choice(self._past, second.report))

        for phase in split_phases(self._past.seconds):
            for index, (_, group) in enumerate(groupby(phase, key=read_setting)):
                # The second of a change has some of both settings.
                seconds = list(group)
                yield seconds[1:] if index and len(seconds) > 2 else seconds

    def _join_imbalances(self) -> list[Imbalance]:
        """Return the periods' imbalances. One lasts while only its idle Pods come and go."""

        def read_kind(imbalance: Imbalance | None) -> object:
            if imbalance is None:
                return None
            phase = imbalance.load.seconds[-1].phase
            return sorted(imbalance.busy_pods), phase, self._read_choice(imbalance)

        imbalances = []
        measured = (_measure_imbalance(seconds) for seconds in self._periods if len(seconds) > 1)
        for _, group in groupby(measured, key=read_kind):
            if parts := list(filter(None, group)):
                seconds = self._past.select_seconds(
                    parts[0].load.start_us, parts[-1].load.end_us - 1
                )
                joined = _measure_imbalance(seconds)
                imbalances += [joined] if joined else parts
        return imbalances

    def _list_passing(self, start_us: int, end_us: int) -> list[Imbalance]:
        """Return those that show only within a period, because they even out in the long run."""
        parts = (
            [second for second in seconds if start_us < second.end_us and second.start_us <= end_us]
            for seconds in self._periods
        )
        return list(filter(None, map(_measure_imbalance, parts)))

    def _describe(self, imbalance: Imbalance) -> Entry:
        load, rates, capacities, _, busy_pods, idle_pods = imbalance
        share = Words("none", "没有收到请求")
        if most := max(rates[pod] for pod in idle_pods):
            share = say("at most {n}", "最多只收到 {n} 个", n=write_rate(most))
        idle = name_pods(idle_pods)
        # They may not all have existed at the same time, so their number would mislead.
        if len(idle_pods) > MAX_NAMES and {*busy_pods, *idle_pods} == set(rates):
            idle = Words("the other Pods", "其余 Pod")
        text = say(
            "{period}, {pods} {verb} {rate} requests per second and can serve {capacity}, while {idle}"
            " {get} {share}.",
            "{period}，{pods} {verb} {rate} 个请求，能处理 {capacity} 个，而 {idle} {share}。",
            period=load.rate_period,
            pods=name_pods(busy_pods),
            verb=Words("each get", "每秒各收到") if busy_pods[1:] else Words("gets", "每秒收到"),
            rate=write_range([rates[pod] for pod in busy_pods]),
            capacity=write_range([capacities[pod] for pod in busy_pods]),
            idle=idle,
            get=inflect(len(idle_pods), "gets", "get"),
            share=share,
        )
        report = load.seconds[-1].report
        reasons = self._read_choice(imbalance)
        if capacities[busy_pods[0]] < max(capacities.values()):
            queues = (row for row in report.queues if row.pod == busy_pods[0])
            reasons += [describe_limit(report, row) for row in queues]
        return Entry(load.start_us, sentences(text, *reasons))


def _measure_imbalance(seconds: Sequence[Second]) -> Imbalance | None:
    counts: Counter[str] = Counter()
    spans_s: dict[str, float] = {}
    capacities: dict[str, float] = {}
    for second in seconds:
        counts.update({pod: work.accepted for pod, work in second.work.items()})
        capacities |= second.capacities_per_s
        for pod in second.capacities_per_s:
            spans_s[pod] = spans_s.get(pod, 0) + second.span_s
    if len(seconds) < 2 or len(capacities) < 2:
        return None
    rates = {pod: counts[pod] / spans_s[pod] for pod in capacities}
    pods = sorted(rates, key=lambda pod: -rates[pod] / capacities[pod])
    utilization = rates[pods[0]] / capacities[pods[0]]
    idle_pods = [
        pod
        for pod in pods
        if rates[pod] < min(utilization / 2, HIGH_UTILIZATION) * capacities[pod]
        if _is_significant(counts[pod], utilization * capacities[pod] * spans_s[pod])
    ]
    if not idle_pods:
        return None
    busy_utilization = min(1, SIMILAR_SHARE * utilization)
    busy_pods = [pod for pod in pods if rates[pod] >= busy_utilization * capacities[pod]]
    return Imbalance(Load.of(seconds), rates, capacities, utilization, busy_pods, idle_pods)


def _is_significant(fewest: float, most: float) -> bool:
    """Return whether two counts differ by more than chance, even as the extremes of many."""
    return most - fewest > (DEVIATIONS + 1) * sqrt(most + fewest)


def _explain_choice(past: CustomerPast, report: Report) -> Iterator[Words]:
    """Yield the settings that decide which Pod gets a request. A balancer has its own entry."""
    settings = past.question.run.parameters
    for line in past.question.script:
        if line.kind == "mode" and line.time_us <= report.step.time_us:
            mode, _, scheduler = line.arguments.mode.partition(" ")
            settings = Frozen(mode=mode, scheduler=scheduler)
    is_hashed = settings.get("mode") == "ipvs" and settings.scheduler in ("sh", "dh", "mh")
    rules = report.rules
    if rules.choice_rule in CHOICE_RULES:
        yield say(*CHOICE_RULES[rules.choice_rule], rule=rules.choice_rule, node=rules.node)
    elif not rules.choice_rule and is_hashed:
        yield say(
            "The IPVS scheduler {name} chooses by an address, which all customers share.",
            "IPVS 调度算法 {name} 按地址选择，而所有顾客的这个地址都相同。",
            name=settings.scheduler,
        )
    if report.connections:
        yield say(
            "The customers share {connections}, and a connection stays with its Pod.",
            "顾客共用 {count} 个长连接，而连接建立后不会更换 Pod。",
            connections=plural(report.connections, "open connection"),
            count=report.connections,
        )
