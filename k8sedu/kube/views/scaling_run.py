"""The data of one autoscaler and its load, for the film and the chart: a sequence of measurements,
and the decisions between them.
"""

from itertools import groupby
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.kube.customers.records import WAITING, CustomerRow, Report, has_customers, list_reports
from k8sedu.kube.customers.views.words import count_customers
from k8sedu.kube.views.script_steps import (
    ScriptStep,
    read_script_step,
)
from k8sedu.language import Words, inflect
from k8sedu.trace import Frozen, Step, Trace

INTERVAL_US = 5_000_000
"""The time between two measurements of the load."""


class ScalingError(K8sEduError, ValueError):
    """Raised if a run has no requests from outside."""


class Moment(NamedTuple):
    """The state of a Service and its load at one point in time."""

    time_us: int
    per_s: int
    pods: int
    """The number of Pods that respond."""
    wanted: int
    """The number of Pods that the autoscaler requests. Without an autoscaler, it is the same as
    `pods`.
    """
    latency_us: int
    lost: int
    """The number of requests lost since the previous measurement."""
    dead: int = 0
    """The number of Pods that still receive requests but do not respond."""


class Decision(NamedTuple):
    """The result of one sync of an autoscaler."""

    step: Step
    before: int
    """The desired number of Pods before the sync."""

    @property
    def wanted(self) -> int:
        """The desired number of Pods after the sync."""
        return int(self.step.detail.wanted)


class ScalingRun(NamedTuple):
    """One Service and the autoscaler of its Pods."""

    moments: tuple[Moment, ...]
    decisions: tuple[Decision, ...]
    duration_us: int
    service: str
    lines: tuple[ScriptStep, ...] = ()
    """The faults, and the commands after the load has begun."""

    @property
    def most(self) -> int:
        """The highest number of Pods in the run, including the limits of the autoscaler."""
        bounds = [int(decision.step.detail.most) for decision in self.decisions]
        return max([*bounds, *(max(moment.pods, moment.wanted) for moment in self.moments)])

    @property
    def lost(self) -> int:
        """The total number of lost requests."""
        return sum(moment.lost for moment in self.moments)

    @property
    def slowest_us(self) -> int:
        """The longest response time in the run."""
        return max(moment.latency_us for moment in self.moments)

    @property
    def pod_minutes(self) -> float:
        """The cost of the run in Pod minutes. One Pod that runs for one minute counts as 1."""
        ends = [*(moment.time_us for moment in self.moments[1:]), self.duration_us]
        spans = zip(self.moments, ends, strict=True)
        pod_us = sum(
            max(moment.wanted, moment.pods) * (end_us - moment.time_us) for moment, end_us in spans
        )
        return pod_us / 60e6


def list_measurements(trace: Trace, service: str) -> list[Step]:
    """Return the steps `traffic` of the Service with this key. If it has customers, return steps
    with the same details, each of which sums up their reports of five seconds.
    """
    reports = list_reports(trace, service)
    if not reports:
        return list(trace.where("traffic", service=service))
    groups = groupby(reports, key=lambda report: (report.step.time_us - 1) // INTERVAL_US)
    return [_sum_up_reports(list(group)) for _, group in groups]


def _sum_up_reports(reports: list[Report]) -> Step:
    last = reports[-1]
    rows = (CustomerRow._make(row) for report in reports for row in report.rows)
    latencies_us = (row.end_us - row.arrival_us for row in rows if row.outcome != WAITING)
    span_us = last.step.time_us - (reports[0].step.time_us - 1) // 1_000_000 * 1_000_000
    detail = Frozen(
        service=last.service,
        per_s=round(sum(report.arrived for report in reports) * 1e6 / span_us),
        pods=len(last.rules.pods),
        latency_us=max(latencies_us, default=0),
        lost=last.total_lost,
        # Short queues come and go at any load, so only a lasting one counts.
        waiting=min(sum(max(row.length - 1, 0) for row in report.queues) for report in reports),
    )
    return last.step._replace(kind="traffic", detail=detail)


def count_losses(trace: Trace, run: ScalingRun) -> Words:
    """Return the number of lost requests or customers, with its noun."""
    if has_customers(trace, run.service):
        return count_customers(run.lost)
    return Words(f"{run.lost:,} {inflect(run.lost, 'request')}", f"{run.lost:,} 个请求")


def scaling_run(trace: Trace, service: str = "") -> ScalingRun:
    """Return the results of the requests to a Service. By default, use the first Service that
    receives requests from outside.

    Raises:
        ScalingError: there are no such requests.
    """
    if service:
        name = service if "/" in service else f"default/{service}"
    else:
        names = [step.detail.service for step in trace if step.kind == "traffic"]
        name = (names or [report.service for report in list_reports(trace)] or [""])[0]
    measurements = {step.index: step for step in list_measurements(trace, name)}
    moments: list[Moment] = []
    decisions: list[Decision] = []
    desired = None
    lost = 0
    for step in trace:
        if step.kind == "status" and "wanted" in step.detail:
            decisions.append(Decision(step, step.detail.wanted if desired is None else desired))
            desired = step.detail.wanted
        elif step.index in measurements:
            report = measurements[step.index].detail
            moments.append(
                Moment(
                    step.time_us,
                    report.per_s,
                    report.pods,
                    wanted=report.pods if desired is None else desired,
                    latency_us=report.latency_us,
                    lost=report.lost - lost,
                    dead=report.get("dead", 0),
                )
            )
            lost = report.lost
    if not moments:
        raise ScalingError(
            "the run has no external load; add a line such as 'at 5s requests to web: 50/s'"
        )
    commands = (step for step in trace.where("command") if step.time_us > moments[0].time_us)
    lines = (*trace.where("fault"), *commands)
    return ScalingRun(
        moments=tuple(moments),
        decisions=tuple(decisions),
        duration_us=trace.duration_us,
        service=name,
        lines=tuple(read_script_step(trace.script, step) for step in lines),
    )


def duration_text(time_us: int) -> str:
    """Return a duration in milliseconds or seconds.

    >>> duration_text(18_400), duration_text(10_200_000)
    ('18 ms', '10.2 s')
    """
    return f"{time_us / 1_000:.0f} ms" if time_us < 1_000_000 else f"{time_us / 1e6:.1f} s"
