"""Captions of replication and snapshots: why entries were stored, rejected, committed or
dropped.

In a moment `m`, `m.old` and `m.node` are the acting server's state before and after the step.
"""

from __future__ import annotations

from collections.abc import Callable

from k8sedu.language import Words, plural, say, sentences
from k8sedu.raft.algorithm.messages import Entry
from k8sedu.raft.algorithm.quorum import majority
from k8sedu.raft.frames import NodeFrame
from k8sedu.raft.views.moment import (
    Moment,
    entry_at,
    hint,
    last_entry,
    log_position,
    sent_entries,
    stored_by,
)
from k8sedu.raft.views.words import command

MAX_CAPTION_LENGTH = 110
"""The maximum length of a commit's caption; a longer one omits the applied commands."""


def term_at(node: NodeFrame, index: int) -> int | None:
    """Return the term of a server's log entry, or None if the log has no entry at this index."""
    row = entry_at(node, index)
    return None if row is None else Entry(*row).term


# -- on the follower ---------------------------------------------------------------------------


def receive_append_entries(m: Moment) -> Words:
    """Explain that a follower stores entries, because the entry before them matches."""
    entries = sent_entries(m.message)
    index, term = log_position(m.message)
    sender = m.get("sender") or (m.message["sender"] if m.message else m.node["leader"])
    if m.node["disk_busy_until_us"] is not None:
        return _explain_disk_write(m)
    if not entries:
        return say(
            "**{n} confirms its log:** {s} checks whether both logs match up to index {i}, and"
            " they do.",
            "**{n} 确认日志：**{s} 询问到索引 {i} 为止是否一致，回答是一致。",
            n=m.actor,
            s=sender,
            i=index,
        )
    last_sent_index, _ = entries[-1]
    last_stored_index, _ = last_entry(m.old)
    if last_sent_index <= last_stored_index and last_entry(m.old) == last_entry(m.node):
        return say(
            "**{n} already has these entries:** storing them again changes nothing, so it just"
            " confirms.",
            "**{n} 已经有这些条目：**重复存储不改变任何东西，它只需确认。",
            n=m.actor,
        )
    reason = _explain_consistency_check(m.old, index, term)
    return say(
        "**{n} stores {count}{where}:** {before}",
        "**{n} 存入 {number} 个条目{where}：**{before}",
        n=m.actor,
        count=plural(len(entries), "entry", "entries"),
        number=len(entries),
        where=_describe_index_range(entries),
        before=reason,
    )


def _explain_consistency_check(old: NodeFrame, index: int, term: int) -> Words:
    """Explain why the entries can be stored: the one before them is the same in both logs, unless
    that check is switched off.
    """
    if not index:
        return Words(
            "the log begins here, so no earlier entry can be missing.",
            "日志就从这里开始，前面不会缺什么。",
        )
    if index > old["snapshot_index"] and term_at(old, index) != term:
        return say(
            "the entry before them, index {i} of term {t}, is not in its log, but the check is"
            " switched off.",
            "它自己的日志里前面并没有索引 {i}（任期 {t}）的条目，但这项检查被关闭了。",
            i=index,
            t=term,
        )
    return say(
        "the entry before them, index {i} of term {t}, is the same in both logs.",
        "前一个条目（索引 {i}、任期 {t}）两边相同。",
        i=index,
        t=term,
    )


def _describe_index_range(entries: list[tuple[int, int]]) -> Words:
    first_index, _ = entries[0]
    last_index, _ = entries[-1]
    return (
        say(" at index {a}", "（索引 {a}）", a=first_index)
        if first_index == last_index
        else say(" at indexes {a} to {b}", "（索引 {a} 到 {b}）", a=first_index, b=last_index)
    )


def _explain_disk_write(m: Moment) -> Words:
    wait_ms = ((m.node["disk_busy_until_us"] or 0) - m.step.time_us) / 1000
    return say(
        "**{n} writes to its disk** for {ms:g} ms: it can confirm only what is stored safely.",
        "**{n} 正在写盘，**需要 {ms:g} 毫秒：只有安全落盘的内容才能确认。",
        n=m.actor,
        ms=wait_ms,
    )


def refuse_entries(m: Moment) -> Words:
    """Explain why a follower rejects entries, and its hint for the leader."""
    index, term = log_position(m.message)
    index = index or m.get("index", 0)
    last_index, _ = last_entry(m.node)
    stored_term = term_at(m.node, index)
    if stored_term is None:
        why = say("its log ends at index {l}.", "自己的日志到索引 {l} 就结束了。", l=last_index)
    else:
        why = say("its entry there has term {t}.", "自己在那里的条目属于任期 {t}。", t=stored_term)
    return say(
        "**{n} rejects the entries:** they follow index {i} of term {t}, but {why} Hint:"
        " try index {h}.",
        "**{n} 拒绝这些条目：**它们接在索引 {i}（任期 {t}）之后，但{why}给领导者的提示：从"
        "索引 {h} 试起。",
        n=m.actor,
        i=index,
        t=term,
        why=why,
        h=m.get("hint", 0),
    )


def truncate(m: Moment) -> Words:
    """Explain that a follower drops entries that conflict with the leader's."""
    dropped_count = m.get("entries", 0)
    commit_note = Words("They were never committed.", "这些条目从未提交。")
    if dropped_count == 1:
        commit_note = Words("It was never committed.", "该条目从未提交。")
    return say(
        "**{n} drops {cut}:**{where} {fate}",
        "**{n} 丢弃 {number} 个条目：**{where}{fate}",
        n=m.actor,
        cut=plural(dropped_count, "entry", "entries"),
        number=dropped_count,
        where=_describe_first_conflict(m),
        fate=commit_note,
    )


def _describe_first_conflict(m: Moment) -> Words:
    """Describe the first entry that the step replaced or removed."""
    for old_term, index, _, _ in m.old["log"]:
        new_term = term_at(m.node, index)
        if new_term != old_term:
            return say(
                " its entry at index {i} had term {t}, the leader’s has term {other}.",
                "它在索引 {i} 的条目属于任期 {t}，而领导者的属于任期 {other}。",
                i=index,
                t=old_term,
                other=m.node["term"] if new_term is None else new_term,
            )
    return Words(" its log conflicts with the leader’s.", "它的日志与领导者的冲突。")


def refuse_stale(m: Moment) -> Words:
    """Explain that a server rejects a message from an old leader."""
    return say(
        "**{n} rejects the message:** {s} still acts as leader of term {t}, but {n} is in term"
        " {mine}, and replies so.",
        "**{n} 拒绝：**{s} 还以为自己是任期 {t} 的领导者，但 {n} 已在任期 {mine}。{s} 会从回复中得知。",
        n=m.actor,
        s=m.get("to"),
        t=m.get("term"),
        mine=m.node["term"],
    )


def receive_heartbeat(m: Moment) -> Words:
    """Explain that a follower receives a heartbeat."""
    sender = m.get("sender") or m.node["leader"]
    if m.node["timer_total_us"] and m.node["timer_due_us"] is not None:
        length = say(" to {ms:g} ms", "：{ms:g} 毫秒", ms=m.node["timer_total_us"] / 1000)
        return say(
            "**{n} receives a heartbeat from its leader {s}** and resets its election timer{ms}.",
            "**{n} 听到领导者 {s} 的心跳，**重新设置选举定时器{ms}。",
            n=m.actor,
            s=sender,
            ms=length if m.past.has_clock else "",
        )
    return say(
        "**{n} receives a heartbeat from its leader {s}:** all is well.",
        "**{n} 听到领导者 {s} 的心跳：**一切正常。",
        n=m.actor,
        s=sender,
    )


# -- on the leader -----------------------------------------------------------------------------


def receive_append_reply(m: Moment) -> Words:
    """Explain that the leader counts a replica, or goes back after a rejection."""
    follower = m.get("sender") or (m.message["sender"] if m.message else "?")
    if m.node["role"] != "leader":
        return say(
            "**{n} no longer leads,** so it ignores {f}’s reply.",
            "**{n} 已不是领导者，**因此忽略 {f} 的回复。",
            n=m.actor,
            f=follower,
        )
    if m.get("reject") or (m.message and m.message["reject"]):
        return _explain_backtracking(m, follower)
    index = log_position(m.message)[0] or m.node["match_index"].get(follower, 0)
    if index <= m.old["commit_index"]:
        return say(
            "**{n} records that {f} has stored up to index {i}.** That is already committed.",
            "**{n} 记下：{f} 已存到索引 {i}。**这些早已提交。",
            n=m.actor,
            f=follower,
            i=index,
        )
    return say(
        "**{n} records that {f} has stored up to index {i}:** {count}.",
        "**{n} 记下：{f} 已存到索引 {i}，**{count}。",
        n=m.actor,
        f=follower,
        i=index,
        count=_describe_replica_count(m.node, index),
    )


def _describe_replica_count(leader: NodeFrame, index: int) -> Words:
    holders = stored_by(leader, index)
    size = len(leader["voters"])
    replica_count = sum(name in holders for name in leader["voters"])
    quorum = majority(size)
    if leader["outgoing"] or replica_count < quorum:
        return say(
            "{h} of {s} have confirmed, {n} are needed",
            "{s} 个中有 {h} 个已确认，需要 {n} 个",
            h=replica_count,
            s=size,
            n=quorum,
        )
    entry_term = term_at(leader, index)
    if entry_term is not None and entry_term != leader["term"]:
        return say(
            "{h} of {s} confirm, but it is from the old term {t} and must wait",
            "{s} 个中有 {h} 个已确认，但任期 {t} 的旧条目要随领导者自己任期的条目一起提交",
            h=replica_count,
            s=size,
            t=entry_term,
        )
    return say("{h} of {s} have confirmed", "{s} 个中有 {h} 个已确认", h=replica_count, s=size)


def _explain_backtracking(m: Moment, follower: str) -> Words:
    if follower not in m.node["next_index"]:
        return say(
            "**{f} is no longer a member,** so {n} does not repair its log.",
            "**{f} 已不是成员，**所以 {n} 不再修复它的日志。",
            n=m.actor,
            f=follower,
        )
    return say(
        "**{f}’s log does not match:** {n} goes back and sends entries from index {i}; {f}’s hint"
        " was index {h}.",
        "**{f} 的日志对不上：**{n} 往回退，从索引 {i} 开始重发；{f} 提示的是索引 {h}。",
        n=m.actor,
        f=follower,
        i=m.node["next_index"][follower],
        h=hint(m.message),
    )


def commit(m: Moment) -> Words:
    """Explain why entries are committed, and what happens when they are applied."""
    reason = explain_commit(m)
    effect = _describe_applied_entries(m)
    full_caption = sentences(reason, effect)
    return full_caption if len(full_caption.en.replace("**", "")) <= MAX_CAPTION_LENGTH else reason


def explain_commit(m: Moment) -> Words:
    """Explain a commit: a leader commits after counting replicas, a follower after its leader has
    done so.
    """
    index = m.get("index")
    if m.get("by") != "majority":
        return say(
            "**{n} commits up to index {i}:** its leader says that a majority has it.",
            "**{n} 提交到索引 {i}：**领导者已确认多数服务器存储了这些条目。",
            n=m.actor,
            i=index,
        )
    entry_term = term_at(m.node, index)
    if entry_term is not None and entry_term != m.node["term"]:
        return say(
            "**Index {i} is committed too early:** it has term {was}, but {n} leads term {t}."
            " Figure 8’s rule is switched off.",
            "**索引 {i} 提交得过早：**它的条目属于任期 {was}，而 {n} 是任期 {t} 的领导者。图 8"
            " 的规则被关闭了。",
            n=m.actor,
            i=index,
            was=entry_term,
            t=m.node["term"],
        )
    return say(
        "**Index {i} is committed:** {why}",
        "**索引 {i} 已提交：**{why}",
        i=index,
        why=_explain_majority_commit(m, index),
    )


def _explain_majority_commit(m: Moment, index: int) -> Words:
    """Explain why an entry is committed, counted among the members before this step."""
    holders = stored_by(m.node, index) | {m.actor}
    # Applying the entry may have changed the members.
    group = m.old if m.old["voters"] else m.node
    replica_count = sum(name in holders for name in group["voters"])
    size = len(group["voters"])
    if replica_count < majority(size) and not group["outgoing"] and m.node["match_index"]:
        return say(
            "only {h} of {s} servers have stored it, which is not a majority, so it can still be"
            " lost. A rule is switched off.",
            "{s} 台服务器中只有 {h} 台存了它，不是多数，仍可能丢失。有规则被关闭了。",
            h=replica_count,
            s=size,
        )
    if m.past.loses_entries:
        return say(
            "{stored}. With all of Raft’s rules on, it could never be lost.",
            "{stored}。如果 Raft 的规则都在，它就不会再丢失。",
            stored=_describe_confirmations(group, replica_count),
        )
    return say(
        "{stored} in {n}’s term {t}, so it can never be lost.",
        "{stored}，而且 {n} 是任期 {t} 的领导者，它不会再丢失。",
        stored=_describe_confirmations(group, replica_count),
        n=m.actor,
        t=m.node["term"],
    )


def _describe_confirmations(group: NodeFrame, replica_count: int) -> Words:
    if group["outgoing"]:
        return Words(
            "a majority of each group has it",
            "新旧两组成员都有多数存了它",
        )
    return say(
        "{h} of {s} have confirmed it",
        "{s} 台服务器中已有 {h} 台确认",
        h=replica_count,
        s=len(group["voters"]),
    )


def _describe_applied_entries(m: Moment) -> Words:
    """Describe the effect of applying the newly committed entries."""
    applied = [
        (kind, data)
        for _, index, kind, data in m.node["log"]
        if m.old["commit_index"] < index <= m.node["last_applied"]
    ]
    commands = [command(data) for kind, data in applied if kind == "normal" and data]
    if commands:
        command_list = ", ".join(commands[:3]) + (" …" if len(commands) > 3 else "")
        return say("{n} applies {c}.", "{n} 执行 {c}。", n=m.actor, c=command_list)
    if any(kind == "change" for kind, _ in applied):
        return Words("The membership change takes effect.", "成员变更生效。")
    return Words("The entry is empty.", "空条目不需要执行。") if applied else Words("", "")


def heartbeat_timeout(m: Moment) -> Words:
    """Explain that a leader sends heartbeats."""
    # The leader has a match index for itself, too.
    if len(m.node["match_index"]) == 1:
        return say(
            "**{n} is the only member:** there are no followers to send heartbeats to.",
            "**{n} 独自领导：**没有跟随者，不必发送心跳。",
            n=m.actor,
        )
    return say(
        "**{n} sends heartbeats:** followers that receive them do not start an election.",
        "**{n} 发送心跳：**收到心跳的跟随者不会发起选举。",
        n=m.actor,
    )


def receive_heartbeat_reply(m: Moment) -> Words:
    """Explain that the leader receives a heartbeat reply, and sends missing entries."""
    follower = m.get("sender") or "?"
    if (
        m.node["role"] == "leader"
        and m.node["match_index"].get(follower, 0) < last_entry(m.node)[0]
    ):
        return say(
            "**{n} learns that {f} is alive** and sends the entries that it may lack, from index"
            " {i}.",
            "**{n} 得知 {f} 还活着，**补发它可能缺少的条目，从索引 {i} 开始。",
            n=m.actor,
            f=follower,
            i=m.old["next_index"].get(follower, last_entry(m.node)[0]),
        )
    return say(
        "**{n} learns that {f} is alive.** {f} has all entries.",
        "**{n} 得知 {f} 还活着，**而且什么都不缺。",
        n=m.actor,
        f=follower,
    )


# -- snapshots -------------------------------------------------------------------------------------


def snapshot(m: Moment) -> Words:
    """Explain that a server replaces the first entries of its log with a snapshot."""
    dropped_count = m.node["snapshot_index"] - m.old["snapshot_index"]
    return say(
        "**{n} writes a snapshot** at index {i} and drops the {cut} before it: applied entries"
        " need no replay.",
        "**{n} 写下索引 {i} 处的快照，**丢掉之前的 {number} 个条目：已执行的内容不必重放。",
        n=m.actor,
        i=m.get("index"),
        cut=plural(dropped_count, "entry", "entries"),
        number=dropped_count,
    )


def restore_snapshot(m: Moment) -> Words:
    """Explain that a follower that is too far behind loads a snapshot."""
    leader = m.message["sender"] if m.message else m.node["leader"]
    return say(
        "**{n} loads a snapshot** up to index {i}: {l} no longer has the older entries that {n}"
        " lacks.",
        "**{n} 载入快照，**直到索引 {i}：{l} 已经没有 {n} 所缺的旧条目了。",
        n=m.actor,
        i=m.get("index"),
        l=leader or "?",
    )


def receive_install_snapshot(m: Moment) -> Words:
    """Explain that a follower receives a snapshot that it does not need."""
    return say(
        "**{n} needs no snapshot:** it already has everything up to index {i}.",
        "**{n} 不需要这个快照：**它已经有到索引 {i} 的全部内容。",
        n=m.actor,
        i=m.node["commit_index"],
    )


CAPTIONS: dict[str, Callable[[Moment], Words]] = {
    "receive_append_entries": receive_append_entries,
    "refuse_entries": refuse_entries,
    "truncate": truncate,
    "refuse_stale": refuse_stale,
    "receive_heartbeat": receive_heartbeat,
    "receive_append_entries_reply": receive_append_reply,
    "commit": commit,
    "heartbeat_timeout": heartbeat_timeout,
    "receive_heartbeat_reply": receive_heartbeat_reply,
    "snapshot": snapshot,
    "restore_snapshot": restore_snapshot,
    "receive_install_snapshot": receive_install_snapshot,
}
"""Step kind → caption."""
