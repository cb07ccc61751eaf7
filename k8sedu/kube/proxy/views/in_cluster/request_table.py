"""The requests of a cluster's built-in clients, with the columns of a Service's run."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from k8sedu.kube.proxy.service_states import Request
from k8sedu.kube.proxy.views.in_cluster.causes import FAILURES
from k8sedu.kube.proxy.views.in_cluster.film import OUTCOMES

if TYPE_CHECKING:
    from pandas import DataFrame

COLUMNS = ("time_ms", "client", "node", "pod", "endpoint", "outcome", "reason", "service")


def tabulate_requests(requests: Sequence[tuple[Request, str]]) -> DataFrame:
    """Return a row for each request, which comes with the key of its Pod."""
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
    return pd.DataFrame(rows, columns=list(COLUMNS)).astype({"time_ms": float})
