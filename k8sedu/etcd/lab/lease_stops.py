"""The times at which `wait` and `back` stop in the lease lab: requests, faults and whole seconds.

A script acts at these times, so they decide which run it gets. They depend only on the trace, and
not on the steps that the animation shows.
"""

from typing import Any

from k8sedu.trace import Step, Trace

SECOND_US = 1_000_000
APART_US = 120_000
"""A whole second gets no step if another step is at most `APART_US` away."""
REACH_US = 3 * SECOND_US
"""Two stops are always closer than this."""
ENTRIES = frozenset(
    {"put", "delete_range", "txn", "lease_grant", "lease_revoke", "lease_checkpoint"}
)
STOP_KINDS = frozenset(
    [
        "start",
        "end",
        "violation",
        "keep_alive_sent",
        "keep_alive",
        "lease_expired",
        "lease_lost",
        "lessor_promoted",
        "crash",
        "restart",
        "pause",
        "resume",
        "partition",
        "heal",
        "clock_drift",
        "client_crash",
        "client_restart",
    ]
)


def next_stop(trace: Trace, time_us: float) -> int:
    """Return the first stop at or after a time, or the end of the run."""
    return min(
        (stop_us for stop_us in _list_nearby_stops(trace, time_us) if stop_us >= time_us),
        default=trace.duration_us,
    )


def last_stop(trace: Trace, time_us: float) -> int:
    """Return the last stop at or before a time, or the start of the run."""
    time_us = min(time_us, trace.duration_us)
    return max(
        (stop_us for stop_us in _list_nearby_stops(trace, time_us) if stop_us <= time_us), default=0
    )


def _list_nearby_stops(trace: Trace, time_us: float) -> list[int]:
    low_us = int(time_us) - REACH_US
    high_us = int(time_us) + REACH_US
    steps = trace.between(low_us - APART_US, high_us + APART_US)
    times = [step.time_us for step in steps if _is_stop(trace, step)]
    first_us = max(low_us // SECOND_US + 1, 1) * SECOND_US
    seconds = range(first_us, min(high_us, trace.duration_us), SECOND_US)
    quiet_seconds = [
        second_us
        for second_us in seconds
        if all(abs(second_us - step_us) > APART_US for step_us in times)
    ]
    return times + quiet_seconds


def _list_leased_keys(member: Any) -> list[Any]:
    return [lease["keys"] for lease in member["leases"].values()]


def _is_stop(trace: Trace, step: Step) -> bool:
    if step.kind in ENTRIES:
        before = trace[step.index - 1].expect_frame()["nodes"]
        after = step.expect_frame()["nodes"]
        # Only the first member to apply an entry counts.
        if any(node["consistent_index"] >= step.detail["index"] for node in before.values()):
            return False
        keys_before = _list_leased_keys(before[step.actor])
        keys_after = _list_leased_keys(after[step.actor])
        return step.kind.startswith("lease_") or keys_before != keys_after
    is_rejected = step.kind == "client_reply" and not step.detail["ok"]
    if is_rejected or step.kind in ("client_request", "client_gives_up"):
        command: str = step.detail.get("command", "")
        is_leased = command.startswith(("put", "delete", "txn")) and " lease " in command
        return is_leased or command.startswith(("grant", "revoke", "keep_alive"))
    return step.kind in STOP_KINDS
