"""Captions of replication and snapshots: why entries were stored, rejected, committed or
dropped.

In a moment `m`, `m.old` and `m.node` are the acting server's state before and after the step.
"""

from collections.abc import Callable

from k8sedu.language import Words, inflect, join_with_and, plural, say, sentences
from k8sedu.raft.algorithm.messages import Entry
from k8sedu.raft.algorithm.quorum import majority
from k8sedu.raft.frames import NodeFrame
from k8sedu.raft.views.moment import (
    Moment,
    Past,
    count_voters_among,
    entry_at,
    hint,
    last_entry,
    log_position,
    quorums,
    sent_entries,
    stored_by,
)
from k8sedu.raft.views.narration.vote_captions import describe_outdated_reply
from k8sedu.raft.views.words import choose_caption, command

MAX_NAMED_COMMANDS = 3


def term_at(node: NodeFrame, index: int) -> int | None:
    """Return the term of a server's log entry, or None if the log has no entry at this index."""
    row = entry_at(node, index)
    return None if row is None else Entry(*row).term


def has_entry(node: NodeFrame, index: int, term: int) -> bool:
    """Return whether a server's log has an entry of its leader, or has a snapshot in its place."""
    return index <= node["snapshot_index"] or term_at(node, index) == term


# -- on the follower ---------------------------------------------------------------------------


def receive_append_entries(m: Moment) -> Words:
    """Explain that a follower stores entries, because the entry before them matches."""
    index, term = log_position(m.message)
    sent = sent_entries(m.message)
    names = {"n": m.actor, "s": m.get("sender") or m.node["leader"]}
    if m.node["disk_busy_until_us"] is not None:
        return _explain_disk_write(m)
    if missing := [entry for entry in sent if not has_entry(m.old, *entry)]:
        if m.node["log"][-1:] != m.old["log"][-1:]:
            first_index, _ = missing[0]
            return _explain_storing(m, missing, dict(sent).get(first_index - 1, term))
    elif sent:
        return say(
            "**{n} already has these entries:** storing them again changes nothing, so it just"
            " confirms.",
            "**{n} 已经有这些条目：**重复存储不改变任何东西，它只需确认。",
            **names,
        )
    elif index and has_entry(m.old, index, term):
        return say(
            "**{n} confirms its log:** {s} checks whether both logs match up to index {i}, and"
            " they do.",
            "**{n} 确认日志：**{s} 询问到索引 {i} 为止是否一致，回答是一致。",
            i=index,
            **names,
        )
    return say(
        "**{n} receives an AppendEntries from {s},** and its log stays as it is.",
        "**{n} 收到 {s} 的 AppendEntries，**日志没有变化。",
        **names,
    )


def _explain_storing(m: Moment, entries: list[tuple[int, int]], previous_term: int) -> Words:
    first_index, _ = entries[0]
    return say(
        "**{n} stores {count}{where}:** {before}",
        "**{n} 存入 {number} 个条目{where}：**{before}",
        n=m.actor,
        count=plural(len(entries), "entry", "entries"),
        number=len(entries),
        where=_describe_index_range(entries),
        before=_explain_consistency_check(m.old, first_index - 1, previous_term),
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
    if not has_entry(old, index, term):
        return say(
            "the previous entry, index {i} of term {t}, is not in its log, but the check is"
            " switched off.",
            "它自己的日志里前面并没有索引 {i}（任期 {t}）的条目，但这项检查被关闭了。",
            i=index,
            t=term,
        )
    return say(
        "the previous entry, index {i} of term {t}, is the same in both logs.",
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
        "**{n} rejects an AppendEntries** that follows index {i} of term {t}: {why} Hint:"
        " index {h}.",
        "**{n} 拒绝 AppendEntries：**它接在索引 {i}（任期 {t}）之后，但{why}给领导者的提示：从"
        "索引 {h} 试起。",
        n=m.actor,
        i=index,
        t=term,
        why=why,
        h=m.get("hint", 0),
    )


def truncate(m: Moment) -> Words:
    """Explain that a follower drops entries that conflict with the leader's."""
    count = m.get("entries", 0)
    names = {"n": m.actor, "cut": plural(count, "entry", "entries"), "number": count}
    conflict = _describe_first_conflict(m)
    if conflict is None:
        return say("**{n} drops {cut}.**", "**{n} 丢弃 {number} 个条目。**", **names)
    drop = say(
        "**{n} drops {cut}:** {why}", "**{n} 丢弃 {number} 个条目：**{why}", why=conflict, **names
    )
    if m.past.loses_entries:
        return drop
    if count == 1:
        return sentences(drop, Words("It was never committed.", "该条目从未提交。"))
    return sentences(drop, Words("They were never committed.", "这些条目从未提交。"))


def _describe_first_conflict(m: Moment) -> Words | None:
    """Describe the first entry that the step has replaced."""
    for old_term, index, _, _ in m.old["log"]:
        new_term = term_at(m.node, index)
        if new_term not in (None, old_term):
            return say(
                "its entry at index {i} had term {t}, the leader’s has term {other}.",
                "它在索引 {i} 的条目属于任期 {t}，而领导者的属于任期 {other}。",
                i=index,
                t=old_term,
                other=new_term,
            )
    return None


def refuse_stale(m: Moment) -> Words:
    """Explain that a server rejects a message from an old leader."""
    return say(
        "**{n} rejects the message:** {s} sent it as leader of term {t}, but {n} is in term"
        " {mine}, and replies so.",
        "**{n} 拒绝这条消息：**它是 {s} 作为任期 {t} 的领导者发出的，但 {n} 已在任期 {mine}，并如实回复。",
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
            ms=length if m.has_true_timer else "",
        )
    return say(
        "**{n} receives a heartbeat from {s}.**",
        "**{n} 收到 {s} 的心跳。**",
        n=m.actor,
        s=sender,
    )


# -- on the leader -----------------------------------------------------------------------------


def receive_append_reply(m: Moment) -> Words:
    """Explain that the leader counts a replica, or goes back after a rejection."""
    follower = m.get("sender") or (m.message["sender"] if m.message else "?")
    if ignoring := _explain_ignored_reply(m, follower):
        return ignoring
    if m.get("reject") or (m.message and m.message["reject"]):
        return _explain_backtracking(m, follower)
    index = m.node["match_index"][follower]
    names = {"n": m.actor, "f": follower, "i": index}
    if index == m.old["match_index"].get(follower):
        return say(
            "**{n} receives an acknowledgment from {f},** which confirms no further entry.",
            "**{n} 收到 {f} 的确认，**其中没有确认新的条目。",
            **names,
        )
    if index <= m.old["commit_index"]:
        return say(
            "**{n} records that {f} has stored up to index {i}.** That is already committed.",
            "**{n} 记下：{f} 已存到索引 {i}。**这些早已提交。",
            **names,
        )
    return say(
        "**{n} records that {f} has stored up to index {i}:** {count}.",
        "**{n} 记下：{f} 已存到索引 {i}，**{count}。",
        count=_describe_replica_count(m.node, index, m.past),
        **names,
    )


def _explain_ignored_reply(m: Moment, follower: str) -> Words | None:
    if m.node["role"] != "leader":
        reason = Words("it no longer leads", "它已不是领导者")
    elif m.is_outdated:
        reason = describe_outdated_reply(m)
    elif follower not in m.node["match_index"]:
        reason = say("{f} is no longer a member", "{f} 已不是成员", f=follower)
    else:
        return None
    return say(
        "**{n} ignores {f}’s reply:** {why}.",
        "**{n} 忽略 {f} 的回复：**{why}。",
        n=m.actor,
        f=follower,
        why=reason,
    )


def _describe_replica_count(leader: NodeFrame, index: int, past: Past) -> Words:
    holders = stored_by(leader, index)
    size = len(leader["voters"])
    counts = {"h": count_voters_among(holders, leader["voters"]), "s": size}
    if leader["outgoing"]:
        return say(
            "{h} of {s} new and {k} of {o} old voters have confirmed",
            "新成员 {s} 个中有 {h} 个、旧成员 {o} 个中有 {k} 个已确认",
            k=count_voters_among(holders, leader["outgoing"]),
            o=len(leader["outgoing"]),
            **counts,
        )
    if counts["h"] < past.quorum(size):
        return say(
            "{h} of {s} {have} confirmed, {n} are needed",
            "{s} 个中有 {h} 个已确认，需要 {n} 个",
            n=past.quorum(size),
            have=inflect(counts["h"], "has", "have"),
            **counts,
        )
    # A quorum has confirmed the entry, and the step commits nothing, so its term is an old one.
    return say(
        "{h} of {s} confirm, but it is from the old term {t} and must wait",
        "{s} 个中有 {h} 个已确认，但它属于旧任期 {t}，必须等待",
        t=term_at(leader, index),
        **counts,
    )


def _explain_backtracking(m: Moment, follower: str) -> Words:
    names = {"n": m.actor, "f": follower}
    retries = m.list_sent("append_entries", to=follower)
    if not retries:
        return say(
            "**{n} learns that {f} has rejected an AppendEntries.**",
            "**{n} 得知 {f} 拒绝了一条 AppendEntries。**",
            **names,
        )
    previous_index, _ = log_position(retries[0])
    return say(
        "**{f}’s log does not match:** {n} goes back and sends entries from index {i}; {f}’s hint"
        " was index {h}.",
        "**{f} 的日志对不上：**{n} 往回退，从索引 {i} 开始重发；{f} 提示的是索引 {h}。",
        i=previous_index + 1,
        h=hint(m.message),
        **names,
    )


def commit(m: Moment) -> Words:
    """Explain why entries are committed, and what happens when they are applied."""
    reason = explain_commit(m)
    effect = _describe_applied_entries(m)
    return choose_caption(sentences(reason, effect), reason) if effect else reason


def explain_commit(m: Moment) -> Words:
    """Explain a commit: a leader commits after counting replicas, a follower after its leader has
    done so.
    """
    index = m.get("index")
    if m.get("by") != "majority":
        return say(
            "**{n} commits up to index {i}:** {s} reports it as committed.",
            "**{n} 提交到索引 {i}：**{s} 告知它这些条目已提交。",
            n=m.actor,
            i=index,
            s=m.message["sender"] if m.message else Words("its leader", "领导者"),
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
    """Explain why an entry is committed."""
    # The step may also change the members, after which the leader forgets those that have left.
    holders = stored_by(m.old, index) | stored_by(m.node, index)
    if m.message and m.message["kind"] == "append_entries_reply" and not m.message["reject"]:
        confirmed_index, _ = log_position(m.message)
        holders |= {m.message["sender"]} if confirmed_index >= index else set()
    group = next((node for node in (m.old, m.node) if _has_majority(node, holders)), None)
    voters = (group or m.old)["voters"]
    counts = {"h": count_voters_among(holders, voters), "s": len(voters)}
    if group is None:
        return say(
            "only {h} of {s} voters have confirmed it, which is not a majority.",
            "{s} 个投票成员中只有 {h} 个确认了它，不是多数。",
            **counts,
        )
    if group["outgoing"]:
        return Words(
            "a majority of both the old and the new voters has confirmed it.",
            "新旧两组成员都有多数确认了它。",
        )
    return say(
        "a majority ({h} of {s}) has confirmed it in {n}’s term {t}.",
        "多数派（{s} 个中的 {h} 个）已在 {n} 的任期 {t} 内确认了它。",
        n=m.actor,
        t=m.node["term"],
        **counts,
    )


def _has_majority(group: NodeFrame, names: frozenset[str]) -> bool:
    return all(
        count_voters_among(names, voters) >= majority(len(voters)) for voters in quorums(group)
    )


def _describe_applied_entries(m: Moment) -> Words | None:
    """Name the commands that the actor applies, if they are few."""
    rows = [Entry(*row) for row in m.node["log"]]
    old_rows = [row for row in rows if row.index <= m.old["last_applied"]]
    new_rows = [row for row in rows if m.old["last_applied"] < row.index <= m.node["last_applied"]]
    if [row.kind for row in new_rows] == ["no_op"]:
        return Words("The entry is empty.", "这是一个空条目。")
    requests = [row.data for row in new_rows if row.kind == "normal" and row.data]
    if not 0 < len(requests) <= MAX_NAMED_COMMANDS:
        return None
    earlier_requests = {row.data for row in old_rows}
    if any(data != command(data) and data in earlier_requests for data in requests):
        return None  # a client's retry is in the log twice, but takes effect once
    commands = join_with_and(command(data) for data in dict.fromkeys(requests))
    return say("{n} applies {c}.", "{n} 执行 {c}。", n=m.actor, c=commands)


def heartbeat_timeout(m: Moment) -> Words:
    """Explain that a leader sends heartbeats."""
    # The leader has a match index for itself, too.
    if list(m.node["match_index"]) == [m.actor]:
        return say(
            "**{n} is the only member:** there are no followers to send heartbeats to.",
            "**{n} 是唯一的成员：**没有跟随者，不必发送心跳。",
            n=m.actor,
        )
    return say(
        "**{n} sends heartbeats:** a heartbeat resets a follower’s election timer.",
        "**{n} 发送心跳：**心跳会重置跟随者的选举定时器。",
        n=m.actor,
    )


def receive_heartbeat_reply(m: Moment) -> Words:
    """Explain that the leader receives a heartbeat reply, and sends missing entries."""
    follower = m.get("sender") or "?"
    if ignoring := _explain_ignored_reply(m, follower):
        return ignoring
    lead = say(
        "**{f} has answered {n}’s heartbeat.**",
        "**{f} 回复了 {n} 的心跳。**",
        n=m.actor,
        f=follower,
    )
    appends = m.list_sent("append_entries", to=follower)
    if appends and (entries := sent_entries(appends[0])):
        first_index, _ = entries[0]
        repair = say(
            "{n} sends the entries that it may lack, from index {i}.",
            "{n} 补发它可能缺少的条目，从索引 {i} 开始。",
            n=m.actor,
            i=first_index,
        )
        return sentences(lead, repair)
    last_index, _ = last_entry(m.node)
    if m.node["match_index"][follower] < last_index:
        return lead
    if last_entry(m.server(follower))[0] < last_index:
        mistake = say(
            "{n} is unaware that {f} has lost entries.",
            "{n} 不知道 {f} 已丢失条目。",
            n=m.actor,
            f=follower,
        )
        return sentences(lead, mistake)
    return sentences(lead, Words("It has confirmed all entries.", "它已确认全部条目。"))


# -- snapshots -------------------------------------------------------------------------------------


def snapshot(m: Moment) -> Words:
    """Explain that a server replaces the first entries of its log with a snapshot."""
    # A member of etcd keeps the last entries that its snapshot covers.
    dropped_count = m.node["snapshot_index"] - m.old["snapshot_index"]
    dropping = say(
        " It drops {cut}: applied entries need no replay.",
        "它丢掉 {number} 个条目：已执行的内容不必重放。",
        cut=plural(dropped_count, "entry", "entries"),
        number=dropped_count,
    )
    return say(
        "**{n} writes a snapshot up to index {i}.**{dropping}",
        "**{n} 写下到索引 {i} 为止的快照。**{dropping}",
        n=m.actor,
        i=m.get("index"),
        dropping=dropping if dropped_count else "",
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
