"""What a client's watches are doing at one step, for `explain` and for the chart of watches."""

from __future__ import annotations

from collections.abc import Iterator

from k8sedu.defaults import read_stored_defaults
from k8sedu.etcd.run_frames import ClusterFrame, cluster_frame_of
from k8sedu.etcd.views.description_rows import state_fact
from k8sedu.etcd.watch_options import WatchOptions
from k8sedu.stage.scenes.descriptions import Fact
from k8sedu.trace import Step, Trace


def find_lagging_member(frame: ClusterFrame, client: str) -> str:
    """Return the member that a client watches through, if it is behind and has no leader."""
    state = frame["clients"][client]
    if state["status"] == "stopped":
        return ""
    newest = max(node["revision"] for node in frame["nodes"].values())
    for watch in state["watches"].values():
        node = frame["nodes"][watch["member"]]
        if node["status"] == "up" and not node["leader"] and node["revision"] < newest:
            return watch["member"]
    return ""


def list_lagging_watchers(step: Step) -> list[tuple[str, str]]:
    """Return each client that watches through such a member, with that member."""
    if step.frame is None:
        return []
    frame = cluster_frame_of(step)
    members = {client: find_lagging_member(frame, client) for client in frame["clients"]}
    return [(client, member) for client, member in members.items() if member]


def list_watch_facts(run: Trace, frame: ClusterFrame, client: str) -> Iterator[Fact]:
    """Yield a client's watches, and the options that decide how they survive a fault."""
    state = frame["clients"][client]
    if state["status"] == "stopped" or not state["watches"]:
        return
    for watch in state["watches"].values():
        yield state_fact(
            "watches {key} on {member}",
            "在 {member} 上监视 {key}",
            key=watch["key"],
            member=watch["member"],
        )
    options = WatchOptions.of(run.parameters["clients"], read_stored_defaults(run.parameters))
    if member := find_lagging_member(frame, client):
        yield state_fact(
            "gets no events because {n} has no leader and is still at revision {r}",
            "因 {n} 没有领导者且停留在修订版本 {r} 而收不到事件",
            n=member,
            r=frame["nodes"][member]["revision"],
        )
        if not options.requires_leader:
            yield state_fact(
                "stays there because requires_leader is off",
                "因未要求成员有领导者（requires_leader）而不会改连",
            )
    if options.requires_leader:
        yield state_fact("requires a leader", "要求成员有领导者")
    if options.requests_progress:
        yield state_fact(
            "requests progress to advance a quiet watch", "请求进度通知，以推进没有事件的监视"
        )
