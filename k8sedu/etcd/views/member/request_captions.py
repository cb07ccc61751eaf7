"""Captions for a client's request: sent, accepted, forwarded, proposed, answered. They replace
Raft's captions.

Raft's captions would be wrong here: members other than the leader forward writes, keep-alives do
not enter the log, and serializable reads need no other member.
"""

from __future__ import annotations

from collections.abc import Callable

from k8sedu.etcd.views.answers import describe_answer
from k8sedu.language import Words, say
from k8sedu.trace import Frozen

ROOM = 60
"""Maximum length of a command in a caption."""


def _line(d: Frozen) -> str:
    command = str(d.get("command", ""))
    return command if len(command) <= ROOM else command[: ROOM - 1] + "…"


def _asks(actor: str, d: Frozen) -> Words:
    line = _line(d)
    if d.get("accepted") is False:
        why = d.get("why") or "it is rejected immediately"
        return Words(f"**{line}** reaches no member: {why}.", f"**{line}** 无人受理：{why}。")
    if "to" not in d or "attempt" not in d:
        return Words(f"**{actor} receives a request:** {line}.", f"**{actor} 收到请求：** {line}。")
    again_en, again_zh = (" again", "再次") if d["attempt"] > 1 else ("", "")
    member = d["to"]
    return Words(
        f"**{actor} sends a request to {member}{again_en}:** {line}.",
        f"**{actor} {again_zh}请求 {member}：** {line}。",
    )


def _takes(actor: str, d: Frozen) -> Words:
    client = d["client"]
    line = _line(d)
    if d.get("accepted") is False:
        return Words(
            f"**{actor} rejects {client}'s request** immediately: {line}.",
            f"**{actor} 当即拒绝 {client} 的请求：** {line}。",
        )
    if d.get("is_ready") is False:
        return Words(
            f"**{actor} has not rejoined the cluster yet**, so {client}'s request waits: {line}.",
            f"**{actor} 重启后还没有重新加入集群**，{client} 的请求先等待：{line}。",
        )
    if d.get("waits"):
        return Words(
            f"**{actor} has no leader**, so {client}'s request waits: {line}.",
            f"**{actor} 不知道谁是领导者**，{client} 的请求先等待：{line}。",
        )
    if "to" in d:
        leader = d["to"]
        return Words(
            f"**{actor} is not the leader**, so it forwards {client}'s request to {leader}:"
            f" {line}.",
            f"**{actor} 不是领导者**，把 {client} 的请求转给 {leader}：{line}。",
        )
    if "index" in d:
        index = d["index"]
        return Words(
            f"**{actor} is leader:** it appends {client}'s request as entry {index} and"
            f" replicates it: {line}.",
            f"**{actor} 是领导者：** 把 {client} 的请求追加为第 {index} 条日志，"
            f"并发给所有成员：{line}。",
        )
    return _reads(actor, client, line)


def _reads(actor: str, client: str, line: str) -> Words:
    if line in ("progress", "bye") or line.startswith("watch "):
        return Words(
            f"**{actor} receives a message from {client}** on its watch connection: {line}.",
            f"**{actor} 在监视连接上收到 {client} 的消息：** {line}。",
        )
    if line.startswith("keep_alive"):
        return Words(
            f"**{actor} receives {client}'s keep-alive.** It is not logged.",
            f"**{actor} 收到 {client} 的续约。** 不写日志。",
        )
    if line.endswith(" serializable"):
        return Words(
            f"**{actor} answers {client} from its own store**, which may be stale: {line}.",
            f"**{actor} 直接用自己的存储回复 {client}**，数据可能已过时：{line}。",
        )
    return Words(
        f"**{actor} receives {client}'s read** and first confirms the commit index: {line}.",
        f"**{actor} 收到 {client} 的读取**，先确认提交索引：{line}。",
    )


def _proposed(actor: str, d: Frozen) -> Words:
    sender = d["sender"]
    if d.get("accepted") is False:
        return Words(
            f"**{actor} drops a write** that {sender} forwarded, because it cannot append"
            " entries now.",
            f"**{actor} 丢弃 {sender} 转来的写入**：它现在不能追加日志。",
        )
    if d.get("waits"):
        return Words(
            f"**{actor} has no leader**, so the write that {sender} forwarded waits.",
            f"**{actor} 不知道谁是领导者**，{sender} 转来的写入先等待。",
        )
    if "to" in d:
        return Words(
            f"**{actor} is no longer leader**, so it passes {sender}'s write on to {d['to']}.",
            f"**{actor} 已不是领导者**，把 {sender} 转来的写入再转给 {d['to']}。",
        )
    index = d["index"]
    return Words(
        f"**{actor} is leader:** the write that {sender} forwarded becomes entry {index}.",
        f"**{actor} 是领导者：** {sender} 转来的写入成为第 {index} 条日志。",
    )


def _describe_lease_retry(actor: str, d: Frozen) -> Words:
    client = d["client"]
    command = _line(d)
    if "to" in d:
        leader = d["to"]
        return Words(
            f"**{actor} forwards {client}'s waiting request** to {leader}: {command}.",
            f"**{actor} 把 {client} 等待中的请求转给 {leader}：** {command}。",
        )
    return Words(
        f"**{actor} is now leader**, and answers {client}'s waiting request: {command}.",
        f"**{actor} 已成为领导者**，回复 {client} 等待中的请求：{command}。",
    )


def _answered(actor: str, d: Frozen) -> Words:
    return say(
        "**{answer}.** {client} receives this response from {member}.",
        "**{answer}。**这是 {member} 给 {client} 的回复。",
        answer=describe_answer(d["command"], d),
        client=actor,
        member=d.get("member", ""),
    )


SENTENCES: dict[str, Callable[[str, Frozen], Words]] = {
    "client_request": _asks,
    "receive_client_request": _takes,
    "receive_propose": _proposed,
    "retry_lease_request": _describe_lease_retry,
    "client_reply": _answered,
    "client_gives_up": lambda actor, d: Words(
        f"**{actor} gives up on {_line(d)}**: there was no response, so it is unknown whether it"
        " took effect.",
        f"**{actor} 放弃 {_line(d)}**：没有回复，是否生效未知。",
    ),
}
"""Kind of step about a request → its caption."""
