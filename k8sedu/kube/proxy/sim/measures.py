"""Measures the results of a run: how long nodes sent packets to dead Pods, and the outcomes of the
requests.
"""

from collections import Counter
from typing import NamedTuple

from k8sedu.kube.proxy.run_objects import objects_of
from k8sedu.trace import Step, Trace


class StaleWindow(NamedTuple):
    """The time during which a node's rules still contained a dead endpoint."""

    node: str
    endpoint: str
    dead_ms: float
    forgotten_ms: float | None
    """The time at which the node removed the endpoint from its rules; None if the run ended before
    that.
    """
    lost: int
    """Number of new connections that the node sent to the dead endpoint."""

    @property
    def lasted_ms(self) -> float | None:
        """How long the node's rules were wrong; 0 if the endpoint was removed before the Pod
        died.
        """
        return None if self.forgotten_ms is None else max(0.0, self.forgotten_ms - self.dead_ms)


class Summary(NamedTuple):
    """The results of one run."""

    mode: str
    answered: int
    lost: int
    rejected: int
    dropped: int
    refused: int
    retried: int
    """Number of requests answered at the second attempt or later; only userspace mode retries."""
    broken: int
    """Number of long-lived connections that broke."""
    stale_ms_max: float
    stale_ms_mean: float
    syncs: int


def stale_windows(trace: Trace) -> tuple[StaleWindow, ...]:
    """Return, for every dead Pod and every node, the time from its death until the node removed it
    from its rules.

    There is one row per dead Pod and node, in the order of the deaths.
    """
    nodes = dict.fromkeys(step.actor for step in trace if step.kind == "synced")
    deaths = [step for step in trace if step.kind in {"kill", "gone"}]
    return tuple(_measure_stale_window(trace, node, death) for death in deaths for node in nodes)


def _measure_stale_window(trace: Trace, node: str, death: Step) -> StaleWindow:
    endpoint = f"{death.detail.ip}:{objects_of(trace.parameters).target_port}"
    forgotten_us = _find_removal_us(trace, node, endpoint, death.time_us)
    lost = sum(
        step.kind == "request"
        and step.detail.node == node
        and step.detail.endpoint == endpoint
        and step.detail.outcome == "lost"
        for step in trace
    )
    return StaleWindow(
        node,
        endpoint,
        dead_ms=death.time_us / 1_000,
        forgotten_ms=None if forgotten_us is None else forgotten_us / 1_000,
        lost=lost,
    )


def _find_removal_us(trace: Trace, node: str, endpoint: str, dead_us: int) -> int | None:
    """Return the time at which the node removed a dead endpoint from its rules for good."""
    forgotten_us: int | None = None
    for step in trace:
        if step.kind == "synced" and step.actor == node:
            if endpoint in step.detail.known:
                forgotten_us = None
            elif forgotten_us is None:
                forgotten_us = step.time_us
    return None if forgotten_us is None else max(forgotten_us, dead_us)


def summary(trace: Trace) -> Summary:
    """Return the results of one run, apart from its customers, who have a table of their own."""
    requests = [step.detail for step in trace if step.kind == "request"]
    outcomes = Counter(detail.outcome for detail in requests)
    durations_ms = [
        window.lasted_ms for window in stale_windows(trace) if window.lasted_ms is not None
    ]
    retried = sum(detail.tries > 1 and detail.outcome == "answered" for detail in requests)
    broken = sum(step.kind == "connection_broken" for step in trace)
    syncs = sum(step.kind == "synced" for step in trace)
    stale_ms_mean = sum(durations_ms) / len(durations_ms) if durations_ms else 0.0
    return Summary(
        trace.parameters.mode,
        answered=outcomes["answered"],
        lost=outcomes["lost"],
        rejected=outcomes["rejected"],
        dropped=outcomes["dropped"],
        refused=outcomes["refused"],
        retried=retried,
        broken=broken,
        stale_ms_max=max(durations_ms, default=0.0),
        stale_ms_mean=stale_ms_mean,
        syncs=syncs,
    )
