"""The connections and requests of a Service's run as tidy tables."""

from collections.abc import Iterator
from typing import NamedTuple

import pandas as pd

from k8sedu.kube.proxy.frames import frame_of
from k8sedu.kube.proxy.views.runs.routing import require_steps_with_frames
from k8sedu.kube.proxy.views.service.moment import address_of
from k8sedu.language import Words
from k8sedu.trace import Step, Trace


class ConnectionRow(NamedTuple):
    """One connection; see `connection_table`."""

    time_ms: float
    client: str
    node: str
    pod: str | None
    endpoint: str | None
    outcome: str
    is_long_lived: bool
    duration_ms: float


def connections_of(trace: Trace, last: Step | None = None) -> list[ConnectionRow]:
    """Return the connections in the order of their opening, as they are after the `last` step."""
    steps = require_steps_with_frames(trace)
    if last is not None:
        steps = steps[: last.index + 1]
    rows: list[ConnectionRow] = []
    open_row_indices: dict[tuple[str, int], int] = {}
    for step, pod in _pair_steps_with_pods(steps):
        detail = step.detail
        common_fields = (step.time_ms, step.actor, detail.node, pod, detail.endpoint or None)
        if step.kind == "request":
            rows.append(
                ConnectionRow(*common_fields, detail.outcome, is_long_lived=False, duration_ms=0)
            )
            continue
        index = open_row_indices.pop((step.actor, detail.line), None)
        if index is not None:
            outcome = "broken" if step.kind == "connection_broken" else "moved"
            lasted_ms = step.time_ms - rows[index].time_ms
            rows[index] = rows[index]._replace(outcome=outcome, duration_ms=lasted_ms)
        if step.kind == "connection_opened":
            open_row_indices[step.actor, detail.line] = len(rows)
            remaining_ms = steps[-1].time_ms - step.time_ms
            rows.append(
                ConnectionRow(*common_fields, "open", is_long_lived=True, duration_ms=remaining_ms)
            )
    return rows


def _pair_steps_with_pods(steps: tuple[Step, ...]) -> Iterator[tuple[Step, str | None]]:
    """Yield each step of a client with the Pod that has, or last had, the chosen address."""
    pod_by_ip = {pod.ip: name for name, pod in frame_of(steps[0]).pods.items()}
    for step in steps:
        if step.kind == "start":
            pod_by_ip[step.detail.ip] = step.actor
        elif "client" in step.detail:
            yield step, pod_by_ip.get(address_of(step.detail.endpoint))


def connection_table(trace: Trace) -> pd.DataFrame:
    """Return one row per connection, including the long-lived ones, but not those of customers.

    `node` is where it entered; `pod` and `endpoint` are missing if the rules chose none. A short
    connection takes no time, and is `answered`, `lost`, `rejected`, `dropped` or `refused`. A
    long-lived one is still `open`, is `broken`, or has `moved` to another Pod, as UDP can.
    """
    table = pd.DataFrame(connections_of(trace), columns=list(ConnectionRow._fields))
    return table.astype({"time_ms": float, "duration_ms": float, "is_long_lived": bool})


def request_table(trace: Trace) -> pd.DataFrame:
    """Return one row per request, which is a short connection, with the work of the node's rules.

    The outcomes are those of a short connection.
    """
    table = connection_table(trace)
    table = table[~table["is_long_lived"]].drop(columns=["is_long_lived", "duration_ms"])
    details = [step.detail for step in trace if step.kind == "request"]
    return table.reset_index(drop=True).assign(
        tries=[detail.tries for detail in details],
        rules_checked=[detail.rules_asked for detail in details],
        reason=[Words(detail.reason_en, detail.reason_zh).in_() for detail in details],
    )
