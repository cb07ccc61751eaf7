"""Captions of entries, members and answers that are wrong because a rule is switched off.

The decorator of each function contains two captions, one for the film and one for a slide; the
function returns the values to insert. It returns None if the missing rule makes no difference in
this step. In a moment `m`, `m.old` and `m.node` are the actor's state before and after the step.
"""

from k8sedu.language import Words, join_with_and, say
from k8sedu.raft.frames import NodeFrame
from k8sedu.raft.views.moment import (
    Facts,
    Moment,
    attach_captions,
    entry_at,
    last_entry,
    leader_of,
    log_position,
    parse_message_frame,
    sent_entries,
)
from k8sedu.raft.views.narration.log_captions import has_entry, term_at
from k8sedu.raft.views.words import command

# -- the log ---------------------------------------------------------------------------------------


@attach_captions(
    Words(
        "**{n} stores {what} at index {at} without a check.** {why} The rule to compare the"
        " logs first is switched off.",
        "**{n} 没有核对，就把 {what} 存到索引 {at}。**{why}“先核对日志”的规则被关闭了。",
    ),
    Words(
        "**{n} stores {what}** in the wrong place.",
        "**{n} 把 {what}** 存错了位置。",
    ),
)
def stores_unchecked(m: Moment) -> Facts | None:
    """Explain that a follower stores entries although the one before them is different."""
    index, term = log_position(m.message)
    entries = parse_message_frame(m.message).entries
    if not entries or has_entry(m.old, index, term) or m.node["log"] == m.old["log"]:
        return None
    last_index, _ = last_entry(m.old)
    # A log has no gaps, so an entry beyond its end lands at the next free index.
    stored_index = min(entries[0].index, last_index + 1)
    if stored_index == entries[0].index:
        why = say(
            "The entry before it, index {i} of term {t}, is not in its log.",
            "它的日志里并没有前一个条目（索引 {i}、任期 {t}）。",
            i=index,
            t=term,
        )
    else:
        why = say(
            "In the leader’s log it is at index {i}.",
            "在领导者的日志里，它位于索引 {i}。",
            i=entries[0].index,
        )
    return {"what": name_log_entry(entries[0].data), "at": stored_index, "why": why}


def name_log_entry(data: str) -> Words:
    """Name an entry by its command."""
    return Words(command(data), command(data)) if data else Words("an empty entry", "一个空条目")


@attach_captions(
    Words(
        "**{n} keeps its own entry at index {i}** (term {own}), yet confirms the leader’s (term"
        " {theirs}): the rule to replace it is switched off.",
        "**{n} 保留自己在索引 {i} 的条目**（任期 {own}）。领导者的条目属于任期 {theirs}，"
        "{n} 却照样确认：替换冲突条目的规则被关闭了。",
    ),
    Words(
        "**{n} keeps a wrong entry** and confirms the right one.",
        "**{n} 保留错的条目，**却确认了对的。",
    ),
)
def keeps_conflict(m: Moment) -> Facts | None:
    """Explain that a follower keeps an entry that conflicts with the leader's."""
    if m.is_outdated or not has_entry(m.old, *log_position(m.message)):
        return None  # the follower rejects the message
    for index, leader_term in sent_entries(m.message):
        follower_term = term_at(m.node, index)
        if follower_term is not None and follower_term != leader_term:
            return {"i": index, "own": follower_term, "theirs": leader_term}
    return None


@attach_captions(
    Words(
        "**{n} deletes its entries after index {now},** where an old message ends. The rule to"
        " keep matching, confirmed entries is switched off.",
        "**{n} 删掉了索引 {now} 之后的条目：**一条迟到的消息只到那里。它们与领导者一致，也已确认过，"
        "但“保留一致条目”的规则被关闭了。",
    ),
    Words(
        "**{n} deletes an entry** that it has confirmed.",
        "**{n} 删掉了**自己确认过的条目。",
    ),
)
def cuts_too_much(m: Moment) -> Facts | None:
    """Explain that a follower deletes entries that this follower has already confirmed."""
    last_index, _ = last_entry(m.node)
    old_last_index, _ = last_entry(m.old)
    has_conflict = not all(has_entry(m.old, *entry) for entry in sent_entries(m.message))
    if last_index >= old_last_index or has_conflict:
        return None
    return {"now": last_index}


@attach_captions(
    Words(
        "**{n} commits a different entry at index {i}:** term {own}, not the leader’s term"
        " {theirs}. The rule to compare them is switched off.",
        "**{n} 在索引 {i} 提交了不同的条目：**它自己的属于任期 {own}，领导者的属于任期 {theirs}。"
        "领导者没有核对过：这条规则被关闭了。",
    ),
    Words(
        "**{n} commits an entry** that the leader has not checked.",
        "**{n} 提交了**没有核对过的条目。",
    ),
)
def commits_unchecked(m: Moment) -> Facts | None:
    """Explain that a follower commits an entry that the leader does not have."""
    leader = leader_of(m.after)
    index = m.get("index", 0)
    follower_term = term_at(m.node, index)
    if leader is None or m.get("by") == "majority" or follower_term is None:
        return None
    leader_term = term_at(leader, index)
    if leader_term is None or leader_term == follower_term:
        return None
    return {"i": index, "own": follower_term, "theirs": leader_term}


@attach_captions(
    Words(
        "**{n} commits index {i} too early:** in term {t}, an entry of term {was} can still be"
        " lost. The rule of Figure 8 is switched off.",
        "**{n} 过早提交了索引 {i}：**条目属于任期 {was}，而 {n} 是任期 {t} 的领导者，它仍可能丢失。"
        "图 8 的规则被关闭了。",
    ),
    Words(
        "**{n} commits an entry of term {was}** in term {t}.",
        "**{n} 在任期 {t} 提交了任期 {was} 的条目。**",
    ),
)
def commits_old_entry(m: Moment) -> Facts | None:
    """Explain that a leader commits an entry of an earlier term by counting."""
    row = entry_at(m.node, m.get("index", 0))
    if m.get("by") != "majority" or row is None:
        return None
    entry_term, index, _, _ = row
    if entry_term == m.node["term"]:
        return None
    return {"i": index, "was": entry_term, "t": m.node["term"]}


@attach_captions(
    Words(
        "**{n} commits index {i} too early:** it is only on {who}, not a majority of {size}"
        " voters, so it can still be lost.",
        "**{n} 过早提交了索引 {i}：**{size} 台有投票权的服务器中，只有 {who} 有这个条目，它仍可能丢失。",
    ),
    Words(
        "**{n} commits an entry** that only {h} of {size} have.",
        "**{n} 提交了一个条目，**{size} 个中只有 {h} 个有它。",
    ),
)
def commits_without_majority(m: Moment) -> Facts | None:
    """Explain that too few servers really store a committed entry, whatever they have confirmed."""
    row = entry_at(m.node, m.get("index", 0))
    if m.get("by") != "majority" or row is None:
        return None
    voters = m.old["voters"] or m.node["voters"]
    term, index, _, _ = row
    holders = [name for name in voters if has_entry(m.server(name), index, term)]
    if 2 * len(holders) > len(voters):
        return None
    return {"i": index, "size": len(voters), "who": join_with_and(holders), "h": len(holders)}


# -- members ---------------------------------------------------------------------------------------


@attach_captions(
    Words(
        "**{n} proposes a second change:** {change}. The first one, {first}, is not applied yet."
        " The rule to wait for it is switched off.",
        "**{n} 提议第二个变更：**{change}。前一个变更 {first} 还没有执行。“等它先执行”的规则被关闭了。",
    ),
    Words(
        "**{n} changes the membership again,** too soon.",
        "**{n} 又一次变更成员，**太早了。",
    ),
)
def changes_too_soon(m: Moment) -> Facts | None:
    """Explain that a leader proposes a change before the previous one is applied."""
    pending_changes = [
        data
        for _, index, kind, data in m.old["log"]
        if kind == "change" and index > m.old["last_applied"]
    ]
    if not pending_changes:
        return None
    return {"change": m.get("change", "?"), "first": pending_changes[-1]}


@attach_captions(
    Words(
        "**{n} commits up to index {i} by itself:** in its configuration only {mine} may vote."
        " For {other}, the voters are still {theirs}.",
        "**{n} 独自提交到索引 {i}：**按它的配置，只有 {mine} 有投票权；而在 {other} 看来，"
        "有投票权的仍是 {theirs}。",
    ),
    Words(
        "**{n} commits alone:** {other} still counts {k} voters.",
        "**{n} 独自提交：**{other} 仍认为有 {k} 个成员。",
    ),
)
def counts_other_members(m: Moment) -> Facts | None:
    """Explain that a leader commits entries with fewer voters than others still count."""
    # The voters that the leader counted; applying the entry may change them.
    leader_voters = m.old["voters"]
    dissenters = [
        node
        for name, node in m.after["nodes"].items()
        if name != m.actor
        and node["status"] == "up"
        and node["voters"]
        and node["voters"] != leader_voters
    ]
    dissenter = max(dissenters, key=lambda node: len(node["voters"]), default=None)
    # A difference of one voter is safe, because the two majorities still overlap.
    if (
        m.get("by") != "majority"
        or dissenter is None
        or len(leader_voters) >= len(dissenter["voters"]) - 1
    ):
        return None
    return {
        "i": m.get("index"),
        "mine": join_with_and(leader_voters),
        "other": dissenter["id"],
        "theirs": join_with_and(dissenter["voters"]),
        "k": len(dissenter["voters"]),
    }


# -- clients ---------------------------------------------------------------------------------------


@attach_captions(
    Words(
        "**{n} answers {r} from memory,** without asking the others whether it still leads:"
        " that rule is switched off.{known}",
        "**{n} 直接从内存回答 {r}，**没有先向其他服务器确认自己仍是领导者：这条规则被关闭了。{known}",
    ),
    Words(
        "**{n} answers from memory** and asks no other server.",
        "**{n} 直接从内存回答，**没有问任何服务器。",
    ),
)
def reads_memory(m: Moment) -> Facts | None:
    """Explain that a server answers a read without a round of heartbeats."""
    request = command(str(m.get("command", "")))
    if not request.endswith("?") or not m.get("accepted", True) or m.node["role"] != "leader":
        return None
    if m.get("lease") or not _has_committed_in_own_term(m.node):
        return None  # a lease allows the answer, and a new leader first waits for its own commit
    new_leader = newer_leader(m, m.actor)
    leader_note = (
        say(
            " {l} now leads term {t}.",
            "而 {l} 早已是任期 {t} 的领导者。",
            l=new_leader["id"],
            t=new_leader["term"],
        )
        if new_leader
        else Words("", "")
    )
    return {"r": request, "known": leader_note}


def _has_committed_in_own_term(node: NodeFrame) -> bool:
    return (term_at(node, node["commit_index"]) or node["snapshot_term"]) == node["term"]


def newer_leader(m: Moment, name: str) -> NodeFrame | None:
    """Return the leader of a higher term than the term of this server, if any."""
    leader = leader_of(m.after)
    return leader if leader is not None and leader["term"] > m.server(name)["term"] else None


@attach_captions(
    Words(
        "**{c} reads a stale value:** {server} says that {k} is {a}, but {l} has written {v}.",
        "**{c} 读到了旧值：**{server} 说 {k} 是 {a}，而 {l} 已经写入 {v}。",
    ),
    Words(
        "**{c} reads a stale value** from {server}.",
        "**{c} 从 {server} 读到旧值。**",
    ),
)
def learns_old_value(m: Moment) -> Facts | None:
    """Explain that a client reads a value that a newer leader has replaced."""
    request = command(str(m.get("command", "")))
    server = m.get("by") or (m.message["sender"] if m.message else "")
    new_leader = newer_leader(m, server) if request.endswith("?") else None
    if new_leader is None:
        return None
    key = request.removesuffix("?")
    answer = m.get("answer", "")
    current = new_leader["machine"].get(key, "")
    if answer == current:
        return None
    return {
        "c": m.actor,
        "server": server,
        "k": key,
        "a": answer or Words("not set", "空"),
        "l": new_leader["id"],
        "v": current,
    }


@attach_captions(
    Words(
        "**{n} executes {r} twice:** {c} got no reply and sent it again. The rule to execute it"
        " only once is switched off.",
        "**{n} 把 {r} 执行了两次：**{c} 没有收到回复，就重发了同一个请求。“只执行一次”的规则被关闭了。",
    ),
    Words(
        "**{n} executes {r} twice:** it was sent again.",
        "**{n} 把 {r} 执行了两次：**它被重发过。",
    ),
)
def executes_twice(m: Moment) -> Facts | None:
    """Explain that a repeated request takes effect a second time."""
    if m.old["last_applied"] >= m.node["last_applied"]:
        return None
    applied = [
        (index, data) for _, index, _, data in m.node["log"] if index <= m.node["last_applied"]
    ]
    # The data of a client's request begins with the client's name and a colon.
    requests = [data for _, data in applied if ":" in data]
    for index, data in applied:
        if index > m.old["last_applied"] and requests.count(data) > 1:
            client, _, _ = data.partition(":")
            return {"r": command(data), "c": client}
    return None
