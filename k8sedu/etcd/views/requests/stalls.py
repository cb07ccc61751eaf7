"""The times in which a watch waits for a committed change that its member does not have."""

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from k8sedu.etcd.api import to_bytes
from k8sedu.etcd.run_frames import WatchFrame, cluster_frame_of
from k8sedu.etcd.store.ranges import bounds
from k8sedu.etcd.views.watch_states import explain_stall
from k8sedu.etcd.watch_options import BYE
from k8sedu.language import Words
from k8sedu.trace import Step, Trace

STALL_US = 150_000
"""A watch counts as stalled if it still lacks a change this long after the commit."""
ENDS = ("watch_event", "watch_reconnect", "watch_canceled", "client_crash", "client_pause")
"""The kinds of a client's steps with which it stops waiting for that member."""


class Stall(NamedTuple):
    """A stalled watch, with the first revision that it lacks."""

    start_us: int
    end_us: int
    """After the end of the run if the watch is still stalled then."""
    client: str
    member: str
    revision: int
    reason: Words
    """Why the member lacks that revision at the start."""


def list_stalls(trace: Trace, changes: Iterable[tuple[Step, set[str]]]) -> list[Stall]:
    """Return the stalls of a run. `changes` has each commit with the keys that it changes."""
    if not trace.where("watch_created"):
        return []
    stalls: list[Stall] = []
    ends_us: dict[str, int] = {}
    for commit, keys in changes:
        for stall in _find_stalls(trace, commit, keys):
            if ends_us.get(stall.client, 0) <= stall.start_us:
                ends_us[stall.client] = _find_end_us(trace, stall)
                stalls.append(stall._replace(end_us=ends_us[stall.client]))
    return stalls


def _find_stalls(trace: Trace, commit: Step, keys: set[str]) -> Iterator[Stall]:
    time_us = commit.time_us + STALL_US
    if time_us > trace.duration_us or not keys:
        return
    frame = cluster_frame_of(trace.at(time_us))
    revision = commit.detail["revision"]
    for client, state in frame["clients"].items():
        watches = [watch for watch in state["watches"].values() if _awaits(watch, keys, revision)]
        if not watches or state["status"] in ("stopped", "paused"):
            continue
        member = watches[0]["member"]
        reason = explain_stall(frame, member)
        if reason and frame["nodes"][member]["revision"] < revision:
            yield Stall(time_us, trace.duration_us + 1, client, member, revision, reason)


def _awaits(watch: WatchFrame, keys: set[str], revision: int) -> bool:
    first, end = bounds(watch["key"], watch["range_end"])
    is_covered = any(first <= key and (end is None or key < end) for key in map(to_bytes, keys))
    return is_covered and 0 < watch["next_revision"] <= revision


def _find_end_us(trace: Trace, stall: Stall) -> int:
    steps = trace.between(stall.start_us + 1, stall.end_us)
    return next((step.time_us for step in steps if _ends_stall(step, stall.client)), stall.end_us)


def _ends_stall(step: Step, client: str) -> bool:
    # `unwatch` has a step only when its message arrives.
    is_unwatch = (step.detail.get("client"), step.detail.get("command")) == (client, BYE)
    return is_unwatch or (step.actor == client and step.kind in ENDS)
