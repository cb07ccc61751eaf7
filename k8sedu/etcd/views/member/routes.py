"""The path of each step through a member, with its caption.

A path is a sequence of hops between the parts in `member_scene`, each with its stage of a write; 0
for none. The film and the figure use the same captions. Steps that are not in `ROUTE_FINDERS` (such
as heartbeats and single acknowledgments) are not shown.

Source: etcd 3.5, server/etcdserver/raft.go (start: save, then send, then apply), v3_server.go,
server/storage/mvcc/watchable_store.go.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import NamedTuple

from k8sedu.etcd.run_frames import cluster_frame_of
from k8sedu.etcd.views.member.captions import SENTENCES
from k8sedu.language import Words, say
from k8sedu.trace import Frozen, Step

APPLIED = frozenset(
    {
        "put",
        "delete_range",
        "txn",
        "compact",
        "lease_grant",
        "lease_revoke",
        "lease_checkpoint",
        "empty_entry",
    }
)
STAGES = (
    Words("the API accepts a request", "API 接收请求"),
    Words("Raft turns it into a log entry", "Raft 把它变成日志条目"),
    Words("Raft writes it to the WAL", "Raft 把它写入 WAL"),
    Words("a majority has it: committed", "多数成员已存储：已提交"),
    Words("the store applies it", "存储应用它"),
    Words("the client receives the response", "回复客户端"),
    Words("watches receive the change", "通知监视者"),
)
"""The stages of a write, starting at 1."""
Hops = Mapping[str, int]
A_WRITE: Hops = {
    "client>api": 1,
    "api>raft": 2,
    "raft>wal": 3,
    "raft>peers": 0,
    "peers>raft": 4,
    "raft>store": 5,
    "api>client": 6,
    "store>hub": 7,
}
"""The whole path of a write on the leader, for the figure."""


class StepRoute(NamedTuple):
    """The path of a step inside the member, and its caption."""

    hops: Hops
    said: Words
    """The caption."""


RouteFinder = Callable[[Step, Frozen], StepRoute | None]


def route_of(step: Step, name: str) -> StepRoute | None:
    """Return the path of a step in this member; None if the step is not shown."""
    if step.kind == "client_reply" and step.detail.get("member") == name:
        return StepRoute({"api>client": 6}, SENTENCES["client_reply"](step.actor, step.detail))
    if step.kind == "client_request" and step.detail.get("to") == name:
        return StepRoute({"client>api": 0}, SENTENCES["client_request"](step.actor, step.detail))
    if step.kind == "end":
        return StepRoute({}, _describe_end(step, name))
    if step.kind == "start":
        return StepRoute(
            {},
            Words(
                "**The inside of one member.** Above the line is its memory; below it is its disk.",
                "**一个成员的内部。** 线以上是内存，线以下是磁盘。",
            ),
        )
    if step.actor != name or step.kind not in ROUTE_FINDERS:
        return None
    return ROUTE_FINDERS[step.kind](step, step.detail)


def _describe_end(step: Step, name: str) -> Words:
    node = cluster_frame_of(step)["nodes"][name]
    if node["status"] == "stopped":
        return say(
            "**In the end, {id} is down: only its disk remains.**",
            "**最后，{id} 已停止，只剩下磁盘。**",
            **node,
        )
    return say(
        "**In the end, {id} is at entry {consistent_index} and revision {revision}.**",
        "**最后，{id} 应用到条目 {consistent_index}，修订版本是 {revision}。**",
        **node,
    )


def _route_request(step: Step, detail: Frozen) -> StepRoute:
    caption = SENTENCES["receive_client_request"](step.actor, detail)
    command = str(detail["command"])
    if detail.get("accepted") is False:
        return StepRoute({"client>api": 0}, caption)
    if "index" in detail:
        index = detail["index"]
        explanation = Words(
            f"**{step.actor} is leader: {command} becomes entry {index}.** It does not count"
            " until it is in the WAL.",
            f"**{step.actor} 是领导者：{command} 成为第 {index} 条日志。** 先写进 WAL，才算数。",
        )
        return StepRoute(
            {"client>api": 1, "api>raft": 2, "raft>wal": 3, "raft>peers": 0}, explanation
        )
    if command.startswith("keep_alive"):
        return StepRoute({"client>api": 0, "api>lessor": 0}, caption)
    if command == "progress" or command.startswith(("watch ", "bye")):
        return StepRoute({"client>api": 0, "api>hub": 0}, caption)
    if command.endswith(" serializable"):
        return StepRoute({"client>api": 0}, caption)
    if "to" in detail:  # a write that is forwarded to the leader
        return StepRoute({"client>api": 1, "api>raft": 2, "raft>peers": 0}, caption)
    return StepRoute({"client>api": 0, "api>raft": 0, "raft>peers": 0}, caption)


def _route_proposal(step: Step, detail: Frozen) -> StepRoute:
    hops: Hops = {"peers>raft": 0}
    if "index" in detail:
        hops = {"peers>raft": 2, "raft>wal": 3, "raft>peers": 0}
    elif "to" in detail:
        hops = {"peers>raft": 0, "raft>peers": 0}
    return StepRoute(hops, SENTENCES["receive_propose"](step.actor, detail))


def _route_append(step: Step, detail: Frozen) -> StepRoute | None:
    if not detail.get("entries"):
        return None
    count = detail["entries"]
    sender = detail["sender"]
    caption = Words(
        f"**{step.actor} receives {_format_entry_count(count)} from {sender}.** It flushes them to"
        " the WAL before it acknowledges them.",
        f"**{sender} 发来 {count} 条日志。** {step.actor} 先写入 WAL 并落盘，然后才确认。",
    )
    return StepRoute({"peers>raft": 2, "raft>wal": 3, "raft>peers": 0}, caption)


def _route_flush(step: Step, detail: Frozen) -> StepRoute | None:
    if not detail.get("entries"):
        return None
    caption = Words(
        f"**{step.actor} has flushed {_format_entry_count(detail['entries'])} to the WAL.**",
        f"**{step.actor} 已把 {detail['entries']} 条日志写入 WAL 并落盘。**",
    )
    return StepRoute({"raft>wal": 3}, caption)


def _format_entry_count(entries: int) -> str:
    return "an entry" if entries == 1 else f"{entries} entries"


def _route_commit(_: Step, detail: Frozen) -> StepRoute:
    index = detail["index"]
    if detail["by"] == "majority":
        why = Words("a majority has it on disk", "多数成员的磁盘上都有")
    else:
        why = Words("the leader has confirmed it", "领导者已确认")
    text = Words(
        f"**Entry {index} is committed:** {why.en}. It can now be applied, and will never be lost.",
        f"**第 {index} 条已提交：** {why.zh}。现在可以应用，永远不会丢失。",
    )
    return StepRoute({"peers>raft": 4}, text)


def _route_applied_entry(step: Step, detail: Frozen) -> StepRoute:
    caption = SENTENCES[step.kind](step.actor, detail)
    text = Words(
        f"{caption.en} It reaches the database within a tenth of a second.",
        f"{caption.zh} 十分之一秒内写入数据库。",
    )
    hop = "raft>lessor" if step.kind in ("lease_grant", "lease_checkpoint") else "raft>store"
    return StepRoute({hop: 5}, text)


def _route_watch_response(step: Step, detail: Frozen) -> StepRoute:
    return StepRoute(
        {"store>hub": 7, "hub>api": 0, "api>client": 0},
        SENTENCES["watch_response"](step.actor, detail),
    )


def _route_restart(step: Step, detail: Frozen) -> StepRoute:
    caption = Words(
        f"**{step.actor} starts from its disk.** The database includes entry"
        f" {detail['consistent_index']}; the WAL has the rest.",
        f"**{step.actor} 从磁盘启动。** 数据库到第 {detail['consistent_index']} 条，其余在 WAL 中。",
    )
    return StepRoute({"db>store": 0, "wal>raft": 0}, caption)


def _route_snapshot(step: Step, detail: Frozen) -> StepRoute:
    caption = Words(
        f"**{step.actor} writes a snapshot** up to entry {detail['index']}: the log before it can be"
        " deleted.",
        f"**{step.actor} 写快照**，到第 {detail['index']} 条为止：之前的日志可以删除。",
    )
    return StepRoute({"store>snap": 0}, caption)


def _route_through(*hops: str) -> RouteFinder:
    """Return a function that gives a step these unnumbered hops, and its usual caption."""
    return lambda step, detail: StepRoute(
        dict.fromkeys(hops, 0), SENTENCES[step.kind](step.actor, detail)
    )


def _route_crash(step: Step, _: Frozen) -> StepRoute:
    return StepRoute(
        {},
        Words(
            f"**{step.actor} crashes.** Everything above the line is lost; it will restart from the"
            " data below.",
            f"**{step.actor} 崩溃。** 线以上的内容全部丢失；重启时从线以下的数据恢复。",
        ),
    )


def _route_election_win(step: Step, detail: Frozen) -> StepRoute:
    return StepRoute(
        {},
        Words(
            f"**{step.actor} is leader in term {detail['term']}.** From now on, it proposes entries and"
            " counts down leases.",
            f"**{step.actor} 在任期 {detail['term']} 成为领导者。** 从现在起由它提出条目，并为租约倒计时。",
        ),
    )


ROUTE_FINDERS: dict[str, RouteFinder] = {
    "receive_client_request": _route_request,
    "receive_propose": _route_proposal,
    "receive_append_entries": _route_append,
    "disk_written": _route_flush,
    "commit": _route_commit,
    **dict.fromkeys(sorted(APPLIED), _route_applied_entry),
    "entries_skipped": _route_through(),
    "watch_response": _route_watch_response,
    "keep_alive": _route_through("api>lessor"),
    "lease_expired": _route_through("lessor>raft"),
    "lessor_promoted": _route_through(),
    "lessor_demoted": _route_through(),
    "snapshot": _route_snapshot,
    "snapshot_installed": _route_through("peers>raft", "raft>store"),
    "restart": _route_restart,
    "crash": _route_crash,
    "become_leader": _route_election_win,
}
"""Kind of step → the function that returns its path."""
