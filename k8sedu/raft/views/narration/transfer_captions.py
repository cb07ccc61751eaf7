"""Captions of leadership transfers."""

from collections.abc import Callable

from k8sedu.language import Words, say
from k8sedu.raft.views.moment import Moment, last_entry


def transfer_leadership(m: Moment) -> Words:
    """Explain that a leader starts a transfer."""
    target = m.get("to")
    is_caught_up = m.node["match_index"].get(target, 0) == last_entry(m.node)[0]
    log_note = Words("it has confirmed the whole log.", "它已确认整份日志。")
    if not is_caught_up:
        log_note = Words("it must first confirm the whole log.", "它必须先确认整份日志。")
    elif last_entry(m.server(target)) < last_entry(m.node):
        log_note = say(
            "it is unaware that {to} has lost entries.", "它不知道 {to} 已丢失条目。", to=target
        )
    return say(
        "**{n} transfers leadership to {to}:** {then} A transfer blocks new commands.",
        "**{n} 把领导权移交给 {to}：**{then}移交期间不接受新命令。",
        n=m.actor,
        to=target,
        then=log_note,
    )


def timeout_now(m: Moment) -> Words:
    """Explain that the successor starts its election without waiting for its timer."""
    leader = m.get("leader") or (m.message["sender"] if m.message else "?")
    return say(
        "**{n} stands for election immediately:** {l} asked it to take over, so it"
        " enters term {t} without waiting.",
        "**{n} 立刻参选：**{l} 请它接任，所以它不等超时就进入任期 {t}。",
        n=m.actor,
        l=leader,
        t=m.node["term"],
    )


def transfer_abandoned(m: Moment) -> Words:
    """Explain that a transfer ends: on request, or because the successor is too late."""
    if m.get("is_canceled"):
        return say(
            "**{n} cancels the transfer to {to}:** it was asked to remain leader, so it accepts"
            " commands again.",
            "**{n} 取消向 {to} 的移交：**它被要求继续担任领导者，于是重新接受命令。",
            n=m.actor,
            to=m.get("to"),
        )
    if m.node["role"] != "leader":
        # CheckQuorum has deposed the leader in the same tick.
        return say(
            "**{n}’s transfer fails:** {to} did not take over within an election timeout.",
            "**{n} 的移交失败：**{to} 没有在一个选举超时内接任。",
            n=m.actor,
            to=m.get("to"),
        )
    return say(
        "**{n} remains leader:** {to} did not take over within an election timeout, so {n} accepts"
        " commands again.",
        "**{n} 继续担任领导者：**{to} 没有在一个选举超时内接任，{n} 重新接受命令。",
        n=m.actor,
        to=m.get("to"),
    )


def receive_timeout_now(m: Moment) -> Words:
    """Explain that a successor receives the request to start an election."""
    if m.old["role"] in ("candidate", "pre_candidate") and m.node["term"] == m.old["term"]:
        return say(
            "**{n} ignores the request to take over:** it is already campaigning.",
            "**{n} 不理会接任的请求：**它已经在竞选。",
            n=m.actor,
        )
    return say(
        "**{n} receives a request to take over.**",
        "**{n} 被请求接任。**",
        n=m.actor,
    )


def receive_transfer_leadership(m: Moment) -> Words:
    """Explain that a leader receives a transfer request that a follower forwarded."""
    return say(
        "**{n} receives a request to transfer leadership,** which {s} forwarded.",
        "**{n} 收到移交领导权的请求：**由 {s} 转达。",
        n=m.actor,
        s=m.get("sender") or "?",
    )


CAPTIONS: dict[str, Callable[[Moment], Words]] = {
    "transfer_leadership": transfer_leadership,
    "timeout_now": timeout_now,
    "transfer_abandoned": transfer_abandoned,
    "receive_timeout_now": receive_timeout_now,
    "receive_transfer_leadership": receive_transfer_leadership,
}
"""Step kind → caption."""
