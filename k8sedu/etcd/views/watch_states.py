"""What a client's watches are doing at one step, for `explain` and for the pictures."""

from collections.abc import Iterator
from typing import cast

from k8sedu.etcd.api import prefix_end
from k8sedu.etcd.run_frames import ClusterFrame, WatchFrame, cluster_frame_of
from k8sedu.etcd.store.ranges import bounds
from k8sedu.etcd.views.description_rows import state_fact
from k8sedu.etcd.watch_options import WatchOptions
from k8sedu.language import Words, say
from k8sedu.raft.frames import GroupFrame
from k8sedu.raft.views.moment import configuration, leader_of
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


def is_outside_cluster(frame: ClusterFrame, member: str) -> bool:
    """Return whether the cluster's current configuration lacks a member."""
    current = configuration(cast("GroupFrame", frame))
    return member not in (*current["voters"], *current["outgoing"], *current["learners"])


def explain_stall(frame: ClusterFrame, member: str) -> Words | None:
    """Return a clause that says why a member applies no new revisions; None if nothing stops it."""
    node = frame["nodes"][member]
    leader = leader_of(cast("GroupFrame", frame))
    if node["status"] == "stopped":
        return say("{n} is down", "{n} 已宕机", n=member)
    if node["status"] == "paused":
        return say("{n} is paused", "{n} 已暂停", n=member)
    if is_outside_cluster(frame, member):
        if member not in (*node["voters"], *node["learners"]):
            return say("{n} is not in the cluster", "{n} 不在集群中", n=member)
        return say(
            "{n} was removed from the cluster without learning of it",
            "{n} 已被移出集群，自己却不知道",
            n=member,
        )
    if not node["leader"]:
        return say("{n} has no leader", "{n} 没有领导者", n=member)
    if leader and (leader["id"], member) in frame["blocked"]:
        return say(
            "{n} is cut off from the leader {l}", "{n} 与领导者 {l} 断开", n=member, l=leader["id"]
        )
    return None


def list_watch_facts(run: Trace, frame: ClusterFrame, client: str) -> Iterator[Fact]:
    """Yield a client's watches, and the options that decide how they survive a fault."""
    state = frame["clients"][client]
    if state["status"] == "stopped" or not state["watches"]:
        return
    watches = list(state["watches"].values())
    for watch in watches:
        yield state_fact(
            "watches {key} on {member}",
            "在 {member} 上监视 {key}",
            key=_name_watched_keys(watch),
            member=watch["member"],
        )
    options = WatchOptions.of(run.parameters)
    # All watches of a client share one connection.
    yield from _list_stall_facts(frame, client, watches[0]["member"], options)
    if options.requires_leader:
        yield state_fact("requires a leader", "要求成员有领导者")
    if options.requests_progress:
        yield state_fact(
            "requests progress to advance a quiet watch", "请求进度通知，以推进没有事件的监视"
        )


def _name_watched_keys(watch: WatchFrame) -> str | Words:
    key = watch["key"]
    if not watch["range_end"]:
        return key
    first, end = bounds(key, watch["range_end"])
    if end is not None and end == prefix_end(first):
        return say("the keys with the prefix {k}", "{k} 开头的键", k=key)
    return say("a range that begins at the key {k}", "{k} 起的一段键", k=key)


def _list_stall_facts(
    frame: ClusterFrame, client: str, member: str, options: WatchOptions
) -> Iterator[Fact]:
    if (member, client) in frame["blocked"]:
        yield state_fact(
            "gets no events because it is cut off from {n}", "因与 {n} 断开而收不到事件", n=member
        )
        return
    node = frame["nodes"][member]
    is_behind = any(other["revision"] > node["revision"] for other in frame["nodes"].values())
    reason = explain_stall(frame, member)
    if reason is None or not (is_behind or is_outside_cluster(frame, member)):
        return
    yield state_fact(
        "gets no events after revision {r} because {why}",
        "收不到修订版本 {r} 之后的事件，因为 {why}",
        r=node["revision"],
        why=reason,
    )
    if node["status"] == "up" and not node["leader"] and not options.requires_leader:
        yield state_fact(
            "stays there because requires_leader is off",
            "因未要求成员有领导者（requires_leader）而没有改连",
        )
