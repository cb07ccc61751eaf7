"""When more customers arrive than the Pods can serve, and what limits the Pods then."""

from collections.abc import Iterator, Sequence
from operator import attrgetter
from typing import NamedTuple

from k8sedu.kube.customers.records import QueueRow, Report
from k8sedu.kube.customers.views.explaining.departures import Absence
from k8sedu.kube.customers.views.explaining.past import SECOND_US, CustomerPast, Second
from k8sedu.kube.customers.views.explaining.periods import (
    MIN_TREND_SECONDS,
    NOTABLE_SHARE,
    Load,
    count_capacity,
    split_phases,
    trim_seconds,
    write_range,
)
from k8sedu.kube.customers.views.words import name_pods, write_apart, write_time
from k8sedu.language import Words, join_with_commas, plural, say, sentences
from k8sedu.stage.explanation import Entry

FAILURES = {
    "readiness": Words("{pods} failed the readiness probe", "{pods} 的就绪探针失败"),
    "liveness": Words("{pods} failed the liveness probe", "{pods} 的存活探针失败"),
    "unreachable": Words("{pods} could not be reached", "{pods} 无法访问"),
}
OTHER_FAILURE = Words("{pods} stopped running", "{pods} 已停止运行")


class Rush(NamedTuple):
    """Seconds of one phase in which new customers alone make a backlog grow. No two overlap."""

    load: Load
    absences: list[Absence]
    """The Pods that are missing in these seconds."""
    cleared_us: int
    """When the backlog would be cleared if all Pods shared one queue and nobody retried."""
    is_severe: bool
    """Whether the counts alone prove the overload."""


def list_rushes(past: CustomerPast, absences: Sequence[Absence]) -> list[Rush]:
    """Return the rushes so far, in the order of time."""
    rushes = []
    for seconds, cleared_us in _iter_backlogs(past.seconds):
        backlog = Load.of(seconds)
        for part in _split_backlog(seconds, absences):
            load = Load.of(_trim_changes(_trim_ramp(part)))
            is_share = _count_excess(load) > NOTABLE_SHARE * _count_excess(backlog)
            is_severe = _is_severe(load) or (is_share and _is_severe(backlog))
            if load.arrived > load.capacity > 0 and (is_severe or _is_planned(load)):
                missing = [one for one in absences if any(map(one.covers, load.seconds))]
                rushes.append(Rush(load, missing, cleared_us, is_severe))
    return rushes


def _count_excess(load: Load) -> float:
    return (load.arrived - load.capacity) * load.span_s


def _is_severe(load: Load) -> bool:
    """Return whether an overload is beyond chance, or its backlog alone exceeds the timeout."""
    timeout_s = load.seconds[-1].report.timeout_ms / 1_000
    is_long = len(load.seconds) >= MIN_TREND_SECONDS
    fills_timeout = is_long and _count_excess(load) > load.capacity * timeout_s
    return fills_timeout or load.exceeds(load.arrived, load.capacity)


def _is_planned(load: Load) -> bool:
    """Return whether the script asks for too much, in which case chance is not to blame."""
    return len(load.seconds) > 1 and sum(load.planned_rates) / len(load.seconds) > load.capacity


def _iter_backlogs(seconds: Sequence[Second]) -> Iterator[tuple[Sequence[Second], int]]:
    """Yield the seconds from the start of each backlog to its peak, and when it is cleared."""
    backlogs: list[float] = []
    for index, second in enumerate(seconds):
        # Customers who reach no queue, as when a node is down, add nothing to it.
        queued = min(second.report.arrived, sum(work.accepted for work in second.work.values()))
        backlog = sum(backlogs[-1:]) + queued - count_capacity(second)
        if backlog > 0:
            backlogs.append(backlog)
        if backlogs and (backlog <= 0 or index == len(seconds) - 1):
            first = index + (backlog > 0) - len(backlogs)
            peak = first + backlogs.index(max(backlogs))
            yield seconds[first : peak + 1], second.end_us
            backlogs = []


def _split_backlog(
    seconds: Sequence[Second], absences: Sequence[Absence]
) -> Iterator[Sequence[Second]]:
    """Divide each phase into the time before Pods are missing, that time, and the time after."""
    for phase in split_phases(seconds):
        shortage = trim_seconds(phase, lambda second: any(one.covers(second) for one in absences))
        first = phase.index(shortage[0]) if shortage else 0
        yield from filter(None, (phase[:first], shortage, phase[first + len(shortage) :]))


def _trim_ramp(seconds: Sequence[Second]) -> Sequence[Second]:
    """Leave out the ends of a rising or falling load, at which the Pods could still keep up."""
    if Load.of(seconds).is_steady:
        return seconds
    too_many = trim_seconds(
        seconds, lambda one: one.planned_per_s * one.span_s > count_capacity(one)
    )
    return too_many or seconds


def _trim_changes(seconds: Sequence[Second]) -> Sequence[Second]:
    """Leave out a first or last second in which Pods come or go, so that their number is clear."""
    counts = [len(second.capacities_per_s) for second in seconds]
    if len(seconds) < MIN_TREND_SECONDS:
        return seconds
    return seconds[counts[0] != counts[1] : len(seconds) - (counts[-1] != counts[-2])]


def describe_rushes(rushes: Sequence[Rush]) -> list[Entry]:
    """Describe the rush with which the trouble begins, and the worst one after it."""
    later = sorted(rushes[1:], key=lambda rush: _count_excess(rush.load))
    return list(map(_describe_rush, [*rushes[:1], *later[-1:]]))


def _describe_rush(rush: Rush) -> Entry:
    """Say how many customers arrive, how many the Pods can serve, and what limits them."""
    load = rush.load
    counts = [len(second.capacities_per_s) for second in load.seconds]
    pods = Words(plural(counts[0], "Pod"), f"{counts[0]} 个 Pod")
    if min(counts) < max(counts):
        templates = "on average the Pods ({a} to {b})", "{a} 到 {b} 个 Pod 平均"
        pods = say(*templates, a=min(counts), b=max(counts))
    arrived, capacity = write_apart(load.arrived, load.capacity)
    text = say(
        "{period}, {arrived} customers arrive per second, but {pods} can serve only {capacity}.",
        "{period}，每秒到达 {arrived} 位顾客，而 {pods} 每秒只能处理 {capacity} 个请求。",
        period=load.period,
        arrived=arrived if load.is_steady else write_range(load.planned_rates),
        pods=pods,
        capacity=capacity,
    )
    report = load.seconds[-1].report
    limits = list(_describe_absences(rush.absences))
    if not limits or is_slowed(report):
        limits += describe_slowest(report)
    return Entry(load.start_us, sentences(text, *limits))


def _describe_absences(absences: Sequence[Absence]) -> Iterator[Words]:
    pods: dict[Words, list[str]] = {}
    for absence in absences:
        pods.setdefault(FAILURES.get(absence.reason, OTHER_FAILURE), []).append(absence.pod)
    if clauses := [say(*templates, pods=name_pods(names)) for templates, names in pods.items()]:
        templates = "Capacity is missing because {x}.", "处理能力下降，是因为 {x}。"
        yield say(*templates, x=join_with_commas(clauses, Words(", and ", "，而且 ")))


def is_slowed(report: Report) -> bool:
    """Return whether a setting makes a Pod take longer than the work itself."""
    return any(row.mean_us > report.work_us for row in report.queues)


def describe_slowest(report: Report) -> list[Words]:
    """Name what limits the slowest Pod, if there is a Pod."""
    slowest = max(report.queues, key=attrgetter("mean_us"), default=None)
    return [] if slowest is None else [describe_limit(report, slowest)]


def describe_limit(report: Report, queue: QueueRow) -> Words:
    """Name the setting that decides how fast a Pod is."""
    is_shared = len({row.mean_us for row in report.queues}) == 1
    pod = Words("each Pod", "每个 Pod") if is_shared else name_pods([queue.pod])
    templates = (
        "A request takes {mean} on average, so the number of replicas sets the limit.",
        "一个请求平均用时 {mean}，所以处理能力取决于副本数。",
    )
    if queue.answers_per_s and queue.mean_us == SECOND_US // queue.answers_per_s:
        templates = (
            "The image of {pod} answers at most {answers} requests/s.",
            "{pod} 的镜像每秒最多响应 {answers} 个请求。",
        )
    elif queue.mean_us > report.work_us:
        templates = (
            "The CPU limit of {pod} is {cpu}m, which stretches a request from {work} to {mean}.",
            "{pod} 的 CPU 限制是 {cpu}m，一个请求的用时因此从 {work}延长到 {mean}。",
        )
    times = {"work": write_time(report.work_us), "mean": write_time(queue.mean_us)}
    return say(*templates, pod=pod, answers=queue.answers_per_s, cpu=queue.cpu_milli, **times)
