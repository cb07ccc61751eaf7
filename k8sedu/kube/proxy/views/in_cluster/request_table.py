"""The requests of a cluster's built-in clients and of `requests to`, with the columns of a
Service's run.
"""

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

from k8sedu.kube.customers.records import QUEUE, STOPPED
from k8sedu.kube.proxy.service_states import Request
from k8sedu.kube.proxy.views.in_cluster.causes import FAILURES
from k8sedu.kube.proxy.views.in_cluster.film import OUTCOMES
from k8sedu.language import Words
from k8sedu.trace import Frozen, Step

if TYPE_CHECKING:
    from pandas import DataFrame

COLUMNS = ("time_ms", "client", "node", "pod", "endpoint", "outcome", "reason", "service")
OUTSIDE_FAILURES = {
    **FAILURES,
    QUEUE: Words("a Pod got more than it could handle", "Pod 收到的请求超过了它的能力"),
    STOPPED: Words("a container stopped, and lost its queue", "容器终止，队列中的请求随之丢失"),
}


def tabulate_requests(
    requests: Sequence[tuple[Request, str]], reports: Sequence[Step] = ()
) -> DataFrame:
    """Return a row for each request, which comes with the key of its Pod. The `traffic` steps in
    `reports` add rows that stand for many requests, and a column with their number.
    """
    import pandas as pd

    # Failures before a Service's first answer only mean that it is starting, unless it never does.
    started = {request.service for request, _ in requests if request.is_counted}
    rows = [
        (
            request.time_us / 1000,
            f"client/{request.node}",
            request.node,
            pod.removeprefix("default/") or None,
            request.endpoint or None,
            OUTCOMES.get(request.failure, "lost"),
            FAILURES[request.failure].in_() if request.failure else "",
            request.service.removeprefix("default/"),
        )
        for request, pod in requests
        if request.is_counted or request.service not in started
    ]
    if not reports:
        return pd.DataFrame(rows, columns=list(COLUMNS)).astype({"time_ms": float})
    counted_rows = [*((*row, 1) for row in rows), *_list_outside_rows(reports)]
    table = pd.DataFrame(counted_rows, columns=[*COLUMNS, "requests"])
    return table.astype({"time_ms": float}).sort_values("time_ms", kind="stable", ignore_index=True)


def _list_outside_rows(reports: Sequence[Step]) -> Iterator[tuple[object, ...]]:
    """Yield a row for each result that has occurred since a Service's previous report."""
    earlier: dict[tuple[str, str, str], int] = {}
    for step in reports:
        report = step.detail
        service = report.service.removeprefix("default/")
        totals = {("answered", ""): report.answered}
        # A shared backlog records no causes.
        for cause, lost in report.get("losses", Frozen({"": report.lost})).items():
            reason = OUTSIDE_FAILURES[cause].in_() if cause else ""
            totals[OUTCOMES.get(cause, "lost") if cause else "lost", reason] = lost
        for (outcome, reason), total in totals.items():
            if count := total - earlier.get((service, outcome, reason), 0):
                yield step.time_ms, "outside", None, None, None, outcome, reason, service, count
            earlier[service, outcome, reason] = total
