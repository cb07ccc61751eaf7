"""The customers and the queues of a run as tidy tables."""

from collections.abc import Sequence

import numpy as np
import pandas as pd

from k8sedu.kube.customers.records import QueueRow, Report
from k8sedu.kube.customers.views.measures import PERCENTILES
from k8sedu.kube.customers.views.services import require_reports
from k8sedu.kube.customers.views.visits import collect_visits
from k8sedu.trace import Trace
from k8sedu.trace.data_frame import TEXT

QUEUE_TYPES = {
    "time_ms": "float64",
    "service": TEXT,
    "pod": TEXT,
    "length": "int64",
    "abandoned": "int64",
    "wait_ms": "float64",
    "finished": "int64",
    "wasted": "int64",
}


def customer_table(run: Trace) -> pd.DataFrame:
    """Return one row per customer, in the order of arrival.

    `time_ms` is the arrival. `outcome` is `answered`, `timed out`, `refused`, `reset`, or `waiting`
    at the end of the run. `latency_ms` is the time from the arrival to the answer, over all
    `attempts`, and is missing without an answer. `pod`, `outcome` and `cause` are those of the last
    attempt. `cause` says why there was no answer. At the Pod: `queue` (too long a wait), `stopped`
    (the container ended), `no response` (it hangs), `not listening` (as while the program starts),
    `port closed` or `no pod` (a stale endpoint). On the way: `no service`, `no rule`,
    `no endpoints`, `no local endpoints`, `source not allowed`, `entry node lost`, `client cut off`,
    `node down` or `node cut off`, and with IPVS `weight 0` or `reply bypasses`.

    Raises:
        VerbError: the run has no customers.
    """
    tables = [_tabulate_customers(*item) for item in require_reports(run).items()]
    if len(tables) == 1:
        return tables[0]
    return pd.concat(tables).sort_values("time_ms", kind="stable", ignore_index=True)


def _tabulate_customers(service: str, reports: Sequence[Report]) -> pd.DataFrame:
    visits = collect_visits(reports)
    return pd.DataFrame(
        {
            "time_ms": visits.arrival_us / 1_000,
            "service": pd.Series(service, index=range(visits.size), dtype=TEXT),
            "pod": _build_text_column(visits.pod),
            "outcome": _build_text_column(visits.outcome),
            "latency_ms": np.where(visits.is_answered, visits.stay_us / 1_000, np.nan),
            "attempts": visits.attempts,
            "cause": _build_text_column(visits.cause),
        }
    )


def _build_text_column(texts: np.ndarray) -> pd.Series[str]:
    """Return a column in which an empty text is a missing value."""
    column: pd.Series[str] = pd.Series(np.where(texts == "", np.array(None), texts), dtype=TEXT)
    return column


def latency_table(run: Trace) -> pd.DataFrame:
    """Return one row per Service, by which to compare runs.

    It counts the `customers`, who are `answered`, `lost` or still `waiting`. `mean_ms`, `p50_ms`,
    `p90_ms` and `p99_ms` measure the latency of those who are answered.

    Raises:
        VerbError: the run has no customers.
    """
    return pd.DataFrame([_sum_up_service(*item) for item in require_reports(run).items()])


def _sum_up_service(service: str, reports: Sequence[Report]) -> dict[str, object]:
    visits = collect_visits(reports)
    latencies_ms = pd.Series(visits.stay_us[visits.is_answered] / 1_000)
    return {
        "service": service,
        "customers": visits.size,
        "answered": len(latencies_ms),
        "lost": visits.is_lost.sum(),
        "waiting": visits.is_waiting.sum(),
        "mean_ms": latencies_ms.mean(),
        **{f"p{percent}_ms": latencies_ms.quantile(percent / 100) for percent in PERCENTILES},
    }


def queue_table(run: Trace) -> pd.DataFrame:
    """Return one row per second for each running Pod that customers have reached.

    `length` counts the requests in the Pod's queue, including the one that is being served.
    `abandoned` counts those whose client has given up. `wait_ms` is how long the Pod needs for all.
    `finished` counts the requests that the container has finished since its start, and `wasted`
    those of them whose client had given up.

    Raises:
        VerbError: the run has no customers.
    """
    rows = [
        (report.step.time_ms, service, *_list_queue_cells(row))
        for service, reports in require_reports(run).items()
        for report in reports
        for row in report.queues
    ]
    table = pd.DataFrame(rows, columns=list(QUEUE_TYPES)).astype(QUEUE_TYPES)
    # The end of a run can fall on a report, and a restarted container has a new queue.
    key = ["time_ms", "service", "pod"]
    return table.drop_duplicates(key, keep="last").sort_values(key, ignore_index=True)


def _list_queue_cells(row: QueueRow) -> tuple[object, ...]:
    return row.pod, row.length, row.abandoned, row.wait_us / 1_000, row.finished, row.wasted
