"""The customers of one Service up to the moment of a question, second by second."""

from bisect import bisect_left, bisect_right
from collections.abc import Iterator, Sequence
from itertools import pairwise
from math import isclose
from operator import attrgetter
from typing import NamedTuple

import numpy as np

from k8sedu.kube.customers.demand import read_demand
from k8sedu.kube.customers.line import CUSTOMERS
from k8sedu.kube.customers.records import WAITING, QueueRow, Report
from k8sedu.kube.customers.views.visits import collect_visits
from k8sedu.stage.explanation import Question
from k8sedu.trace.script import DONE

SECOND_US = 1_000_000
MARGIN_US = 50_000
"""A jump of the rate counts as being between two seconds if it is this close to their border."""
_START = attrgetter("start_us")
_END = attrgetter("end_us")


class PodWork(NamedTuple):
    """What one Pod has done between two reports. It includes the requests of other clients."""

    accepted: int = 0
    finished: int = 0
    wasted: int = 0


class Second(NamedTuple):
    """The time between two reports, which is shorter at the start and the end of a run."""

    start_us: int
    end_us: int
    report: Report
    work: dict[str, PodWork]
    capacities_per_s: dict[str, float]
    """How many requests each Pod can serve, if it is an endpoint or gets requests anyway."""
    planned_per_s: float
    """The rate of customers that the script sets."""
    phase: int | None
    """How often that rate has jumped before, or None if it jumps within this second."""

    @property
    def span_s(self) -> float:
        """Its length."""
        return (self.end_us - self.start_us) / SECOND_US


class Plan:
    """The rate of customers that the lines for one Service set."""

    def __init__(self, question: Question, service: str) -> None:
        names = {f"Service/{service}", service, service.partition("/")[2]}
        lines = [
            line
            for line in question.script
            if line.kind == CUSTOMERS.name and line.outcome == DONE and names & set(line.targets)
        ]
        lines.sort(key=attrgetter("time_us"))
        self._starts_us = [line.time_us for line in lines]
        self._curves = [read_demand(line.arguments.demand).load for line in lines]
        self._jumps_us = sorted(set(self._iter_jumps_us()))

    def read_rate(self, time_us: int) -> float:
        """Return the customers per second at some time."""
        index = bisect_right(self._starts_us, time_us) - 1
        if index < 0:
            return 0
        return self._curves[index].per_s((time_us - self._starts_us[index]) // 1_000) / 1_000

    def find_phase(self, start_us: int, end_us: int) -> int | None:
        """Return the number of jumps before a period, or None if it has one itself."""
        margin_us = min(MARGIN_US, (end_us - start_us) // 2)
        phase = bisect_right(self._jumps_us, start_us + margin_us)
        return phase if phase == bisect_right(self._jumps_us, end_us - margin_us) else None

    def _iter_jumps_us(self) -> Iterator[int]:
        for start_us, curve in zip(self._starts_us, self._curves, strict=True):
            offsets_ms = [a.at_ms for a, b in pairwise(curve.points) if a.at_ms == b.at_ms]
            for time_us in (start_us + 1_000 * offset_ms for offset_ms in (0, *offsets_ms)):
                if not isclose(self.read_rate(time_us - 1), self.read_rate(time_us), rel_tol=0.01):
                    yield time_us


class CustomerPast:
    """What has happened to the customers in these reports. It includes nothing later."""

    def __init__(self, question: Question, reports: Sequence[Report]) -> None:
        self.question = question
        now_us = question.time_us
        visits = collect_visits(reports)
        visits = visits.select(visits.arrival_us <= now_us)
        is_known = visits.end_us <= now_us
        self.visits = visits._replace(
            outcome=np.where(is_known, visits.outcome, WAITING),
            cause=np.where(is_known, visits.cause, ""),
        )
        self.reports = [report for report in reports if report.step.index <= question.step.index]
        self.stops = [stop for report in reports for stop in report.stops if stop.time_us <= now_us]
        self.seconds = list(_iter_seconds(self.reports, Plan(question, reports[0].service)))
        self._next_report = reports[min(len(self.reports), len(reports) - 1)]

    def select_seconds(self, start_us: int, end_us: int) -> list[Second]:
        """Return the seconds that overlap a period."""
        first = bisect_right(self.seconds, start_us, key=_END)
        return self.seconds[first : bisect_right(self.seconds, end_us, key=_START)]

    def find_report(self, time_us: int) -> Report:
        """Return the report that covers a moment, or else the nearest one."""
        index = bisect_left(self.reports, time_us, key=attrgetter("step.time_us"))
        return (
            self.reports[min(index, len(self.reports) - 1)] if self.reports else self._next_report
        )


def _iter_seconds(reports: Sequence[Report], plan: Plan) -> Iterator[Second]:
    previous_us = 0
    previous_rows: dict[str, QueueRow] = {}
    mean_us = 0
    for report in reports:
        end_us = report.step.time_us
        for stop in report.stops:
            previous_rows.pop(stop.pod, None)  # the next container counts from 0
        rows = {row.pod: row for row in report.queues}
        work = {pod: _subtract(row, previous_rows.get(pod)) for pod, row in rows.items()}
        # The speed of a Pod is known from its first request on. Until then, it is like the others.
        mean_us = min((row.mean_us for row in report.queues), default=mean_us or report.work_us)
        pods = [*report.rules.pods, *(pod for pod in work if work[pod].accepted)]
        capacities_per_s = {
            pod: SECOND_US / (rows[pod].mean_us if pod in rows else mean_us) for pod in pods
        }
        start_us = max(previous_us, (end_us - 1) // SECOND_US * SECOND_US)
        if start_us < end_us:
            planned_per_s = plan.read_rate((start_us + end_us) // 2)
            phase = plan.find_phase(start_us, end_us)
            yield Second(start_us, end_us, report, work, capacities_per_s, planned_per_s, phase)
        previous_us = end_us
        previous_rows = rows


def _subtract(row: QueueRow, previous: QueueRow | None) -> PodWork:
    if previous is None:
        return PodWork(row.finished + row.length, row.finished, row.wasted)
    finished = row.finished - previous.finished
    return PodWork(finished + row.length - previous.length, finished, row.wasted - previous.wasted)
