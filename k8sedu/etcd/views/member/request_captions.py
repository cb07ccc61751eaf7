"""Captions for a client's request: sent, accepted, forwarded, proposed, answered. They replace
Raft's captions.

Raft's captions would be wrong here: members other than the leader forward writes, keep-alives do
not enter the log, and serializable reads need no other member.
"""

from collections.abc import Callable

from k8sedu.etcd.errors import UnhealthyError
from k8sedu.etcd.views.answers import describe_answer
from k8sedu.etcd.views.member.record_captions import explain_quota
from k8sedu.etcd.views.term_revision.moments import is_write
from k8sedu.etcd.watch_options import is_stream_command
from k8sedu.language import Words, say, sentences
from k8sedu.trace import Frozen

MAX_COMMAND_LENGTH = 60
"""Maximum length of a command in a caption."""
REFUSALS = {
    "no leader": Words("there is no leader", "没有领导者"),
    "stopped": Words("{n} is down", "{n} 已停止"),
    "paused": Words("{n} is paused", "{n} 已暂停"),
}
"""The end of the reason that a step records → its words. An error of etcd is quoted as it is."""


def _shorten_command(detail: Frozen) -> str:
    """Return a command, or only its verb and key if it is long. Half a value could mislead."""
    command = str(detail.get("command", ""))
    if len(command) <= MAX_COMMAND_LENGTH:
        return command
    verb = command.partition(" ")[0]
    beginning = " ".join(command.split()[:2])
    return verb if verb == "txn" or len(beginning) > MAX_COMMAND_LENGTH else beginning


def describe_dropped_proposal(actor: str, detail: Frozen, proposal: Words | str) -> Words:
    """Return the caption of a proposal that a leader drops during a transfer."""
    return say(
        "**{n} drops {p}**, because it is transferring leadership to {to}.",
        "**{n} 丢弃{p}**：它正在把领导权移交给 {to}。",
        n=actor,
        p=proposal,
        to=detail["transferee"],
    )


def _describe_obstacle(actor: str, detail: Frozen) -> Words | None:
    """Return why a member refuses a write or holds a KeepAlive; None for any other request."""
    if quota := detail.get("quota"):
        lead = say(
            "**{n} refuses “{c}”.**", "**{n} 拒绝“{c}”。**", n=actor, c=_shorten_command(detail)
        )
        return sentences(lead, explain_quota(quota))
    if "transferee" in detail:
        return describe_dropped_proposal(actor, detail, f"“{_shorten_command(detail)}”")
    if "expired_lease" in detail:
        return say(
            "**Lease {lease} has expired, so {n} holds the keep-alive.** The answer depends on"
            " whether the revocation is committed.",
            "**租约 {lease} 已到期，{n} 暂不回复续约请求。** 回复取决于撤销是否提交。",
            n=actor,
            lease=detail["expired_lease"],
        )
    return None


def _describe_refusal(command: str, why: str) -> Words:
    if why == UnhealthyError.message:
        return say(
            "**“{c}” is refused:** too few members are connected to the leader for this change"
            " (strict_reconfig_check).",
            "**“{c}”被拒绝：** 与领导者连通的成员太少，不能做这个变更（strict_reconfig_check）。",
            c=command,
        )
    if not why:
        return say("**“{c}” is refused.**", "**“{c}”被拒绝。**", c=command)
    member, _, status = why.partition(" is ")
    reason = say(*REFUSALS.get(status or why, ("{why}", "{why}")), n=member, why=why)
    return say("**“{c}” is refused:** {why}.", "**“{c}”被拒绝：** {why}。", c=command, why=reason)


def _describe_sent_request(actor: str, detail: Frozen) -> Words:
    if obstacle := _describe_obstacle(actor, detail):
        return obstacle
    command = _shorten_command(detail)
    if detail.get("accepted") is False:
        return _describe_refusal(command, detail.get("why", ""))
    if "to" not in detail or "attempt" not in detail:
        return Words(
            f"**{actor} receives a request:** {command}.", f"**{actor} 收到请求：** {command}。"
        )
    again_en, again_zh = (" again", "再次") if detail["attempt"] > 1 else ("", "")
    member = detail["to"]
    return Words(
        f"**{actor} sends a request to {member}{again_en}:** {command}.",
        f"**{actor} {again_zh}请求 {member}：** {command}。",
    )


def _describe_received_request(actor: str, detail: Frozen) -> Words:
    if obstacle := _describe_obstacle(actor, detail):
        return obstacle
    client = detail["client"]
    command = _shorten_command(detail)
    if detail.get("accepted") is False:
        return Words(
            f"**{actor} rejects {client}'s request** immediately: {command}.",
            f"**{actor} 当即拒绝 {client} 的请求：** {command}。",
        )
    if detail.get("is_ready") is False:
        return Words(
            f"**{actor} has not rejoined the cluster yet**, so {client}'s request waits: {command}.",
            f"**{actor} 重启后还没有重新加入集群**，{client} 的请求先等待：{command}。",
        )
    if detail.get("waits"):
        return Words(
            f"**{actor} knows no leader**, so {client}'s request waits: {command}.",
            f"**{actor} 不知道谁是领导者**，{client} 的请求先等待：{command}。",
        )
    if "to" in detail:
        leader = detail["to"]
        return Words(
            f"**{actor} is not the leader**, so it forwards {client}'s request to {leader}:"
            f" {command}.",
            f"**{actor} 不是领导者**，把 {client} 的请求转给 {leader}：{command}。",
        )
    if "index" in detail:
        index = detail["index"]
        return Words(
            f"**{actor} is leader:** it appends {client}'s request as entry {index}: {command}.",
            f"**{actor} 是领导者：** 把 {client} 的请求追加为第 {index} 条日志：{command}。",
        )
    return _describe_unlogged_request(actor, detail)


def _describe_unlogged_request(actor: str, detail: Frozen) -> Words:
    client = detail["client"]
    command = _shorten_command(detail)
    if is_stream_command(detail["command"]):
        return Words(
            f"**{actor} receives a message from {client}** on its watch connection: {command}.",
            f"**{actor} 在监视连接上收到 {client} 的消息：** {command}。",
        )
    if command.startswith("keep_alive"):
        return Words(
            f"**{actor} receives {client}'s keep-alive.** It is not logged.",
            f"**{actor} 收到 {client} 的续约。** 不写日志。",
        )
    if detail["command"].endswith(" serializable"):
        return Words(
            f"**{actor} answers {client} from its own store**, without asking the leader: {command}.",
            f"**{actor} 直接用自己的存储回复 {client}**，不询问领导者：{command}。",
        )
    if command.startswith(("get ", "txn ")):
        return Words(
            f"**{actor} receives {client}'s read:** {command}. Such a read needs a leader to"
            " confirm the commit index.",
            f"**{actor} 收到 {client} 的读取：** {command}。这种读取需要领导者确认提交索引。",
        )
    return Words(
        f"**{actor} receives {client}'s request:** {command}.",
        f"**{actor} 收到 {client} 的请求：** {command}。",
    )


def _describe_proposal(actor: str, detail: Frozen) -> Words:
    sender = detail["sender"]
    if detail.get("accepted") is False:
        return Words(
            f"**{actor} drops a write** that {sender} forwarded, because it cannot append"
            " entries now.",
            f"**{actor} 丢弃 {sender} 转来的写入**：它现在不能追加日志。",
        )
    if detail.get("waits"):
        return Words(
            f"**{actor} knows no leader**, so the write that {sender} forwarded waits.",
            f"**{actor} 不知道谁是领导者**，{sender} 转来的写入先等待。",
        )
    if "to" in detail:
        return Words(
            f"**{actor} is no longer leader**, so it passes {sender}'s write on to {detail['to']}.",
            f"**{actor} 已不是领导者**，把 {sender} 转来的写入再转给 {detail['to']}。",
        )
    index = detail["index"]
    return Words(
        f"**{actor} is leader:** the write that {sender} forwarded becomes entry {index}.",
        f"**{actor} 是领导者：** {sender} 转来的写入成为第 {index} 条日志。",
    )


def _describe_lease_retry(actor: str, detail: Frozen) -> Words:
    if detail.get("waits") or "expired_lease" in detail:
        return _describe_received_request(actor, detail)
    client = detail["client"]
    command = _shorten_command(detail)
    if detail.get("accepted") is False:
        return Words(
            f"**{actor} is no longer leader**, so it rejects a waiting request: {command}.",
            f"**{actor} 已不是领导者**，拒绝等待中的请求：{command}。",
        )
    if "to" in detail:
        leader = detail["to"]
        return Words(
            f"**{actor} forwards {client}'s waiting request** to {leader}: {command}.",
            f"**{actor} 把 {client} 等待中的请求转给 {leader}：** {command}。",
        )
    return Words(
        f"**{actor} is now leader**, and answers {client}'s waiting request: {command}.",
        f"**{actor} 已成为领导者**，回复 {client} 等待中的请求：{command}。",
    )


def _describe_reply(actor: str, detail: Frozen) -> Words:
    return say(
        "**{answer}.** {client} receives this response from {member}.",
        "**{answer}。**这是 {member} 给 {client} 的回复。",
        answer=describe_answer(detail["command"], detail),
        client=actor,
        member=detail.get("member", ""),
    )


def _describe_timeout(actor: str, detail: Frozen) -> Words:
    words = {"n": actor, "c": _shorten_command(detail)}
    lead = say(
        "**{n} gives up on {c}**: there was no response.", "**{n} 放弃 {c}**：没有回复。", **words
    )
    if not is_write(detail["command"]):
        return lead
    doubt = Words("It does not know whether the write took effect.", "它不知道这次写入是否生效。")
    return sentences(lead, doubt)


SENTENCES: dict[str, Callable[[str, Frozen], Words]] = {
    "client_request": _describe_sent_request,
    "receive_client_request": _describe_received_request,
    "receive_propose": _describe_proposal,
    "retry_lease_request": _describe_lease_retry,
    "client_reply": _describe_reply,
    "client_gives_up": _describe_timeout,
}
"""Kind of step about a request → its caption."""
