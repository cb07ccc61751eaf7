"""The short sentences of Raft's lecture pictures.

A caption has one line of about 60 characters. It states what happens; the lecturer explains why.
Events that are not in the table keep the first clause of their long caption.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from typing import Any

from k8sedu.language import Words, both, inflected, joined, say
from k8sedu.raft.frames import GroupFrame, NodeFrame
from k8sedu.raft.views.election.endings import describe_reach
from k8sedu.raft.views.election.events import Event
from k8sedu.raft.views.election.scene import Setting, framed
from k8sedu.raft.views.moment import (
    ROW_DATA,
    ROW_INDEX,
    ROW_KIND,
    ROW_TERM,
    Moment,
    Past,
    entry_at,
    last_entry,
    leader_of,
    log_position,
    reaches_quorum,
    running,
)
from k8sedu.raft.views.narration.captions import caption
from k8sedu.raft.views.narration.client_captions import explain_rejection
from k8sedu.raft.views.narration.missing_rules import instead
from k8sedu.raft.views.words import LONGEST, word
from k8sedu.stage.animation.lecture import beginning
from k8sedu.stage.layout.labels import label_name

_ONE_LINE = 66
_CLAUSE = re.compile(r"(.*?\*\*.+?\*\*.*?)(?:[.;:] |, (?:and|so|but) |[。；：，]|\.?$)", re.DOTALL)
"""The bold beginning of a caption, and the clause after it."""


def describe(event: Event, kind: str, setting: Setting) -> Words:
    """Return the short caption for one kind of step in an event."""
    step = next(step for step in event.steps if step.kind == kind)
    m = Moment.of(step, event.before, event.last.frame, setting.past)
    if kind in CAPTIONS and (short := CAPTIONS[kind](m)):
        return short
    long = caption(step, event.before, m.after, m.past)
    if "caption" in step.detail:
        return long
    if setting.extras.caption:
        long = both(setting.extras.caption(event._replace(steps=(step,)), long))
    en, zh = (_CLAUSE.match(text) for text in long)
    if len(long.en.replace("**", "")) <= _ONE_LINE:
        return long
    if en and zh and len(en[1].replace("**", "")) < _ONE_LINE and not en[1].endswith("**"):
        return Words(f"{en[1]}.", f"{zh[1]}。")
    return beginning(long)


def opening(event: Event, past: Past) -> Words:
    """Describe the state in which a film begins."""
    frame = framed(event.last)
    if past.off:
        count = len(past.off)
        return say(
            "**{rules} off:** {instead}.",
            "**少了{k}条规则：**{instead}。",
            rules="One rule is" if count == 1 else f"{count} rules are",
            k="一" if count == 1 else f" {count} ",
            instead=instead(past),
        )
    leader = leader_of(frame)
    size = len(frame["nodes"])
    if size == 1:
        return Words("**One server** keeps everything.", "**一台服务器**保存一切。")
    if leader is not None:
        return _leading(leader, frame)
    if event.last.time_us:
        return Words("**No server leads** at this moment.", "此刻**没有领导者。**")
    return say(
        "**{s} servers start:** none of them leads.", "**{s} 台服务器启动：**还没有领导者。", s=size
    )


def _leading(leader: NodeFrame, frame: GroupFrame) -> Words:
    """Say who leads, and whether the others follow."""
    name = leader["id"]
    term = leader["term"]
    others = [node for node in frame["nodes"].values() if node["id"] != name]
    alive = [node for node in others if node["status"] != "stopped"]
    if old := next((node for node in alive if node["role"] == "leader"), None):
        return say(
            "**{n} leads** in term {t}, but {old} does not know it yet.",
            "**{n} 是任期 {t} 的领导者，**但 {old} 还不知道。",
            n=name,
            t=term,
            old=old["id"],
        )
    states = {(node["status"], node["role"], node["term"]) for node in others}
    if frame["blocked"] or states != {("up", "follower", term)}:
        return say("**{n} leads** in term {t}.", "**{n} 是任期 {t} 的领导者。**", n=name, t=term)
    return say(
        "**{n} leads** in term {t}; the others follow.",
        "**{n} 是任期 {t} 的领导者，**其余服务器跟随它。",
        n=name,
        t=term,
    )


# -- elections -------------------------------------------------------------------------------------


def unheard_leader(m: Moment) -> str:
    """Return the leader whose heartbeats cannot reach the actor, or an empty name."""
    leader = leader_of(m.after)
    return leader["id"] if leader and (leader["id"], m.actor) in m.after["blocked"] else ""


def _asks(m: Moment) -> Words | None:
    if m.node["role"] == "follower" or m.old["role"] == "leader":
        return None
    asks = say(
        "{n} asks for votes in term {t}", "{n} 在任期 {t} 请求投票", n=m.actor, t=m.node["term"]
    )
    if m.node["role"] == "pre_candidate":
        asks = say("{n} starts a PreVote", "{n} 发起预投票", n=m.actor)
    if not reaches_quorum(m.after, m.actor, m.past):
        reach = describe_reach(m.after, m.node)
        return say("**{a},** but reaches only {r}.", "**{a}，**但只能联系到 {r}。", a=asks, r=reach)
    why = Words("its timer has run out", "它的定时器到期了")
    if leader := unheard_leader(m):
        why = say("it cannot hear the leader {n}", "它收不到领导者 {n} 的心跳", n=leader)
    elif (m.old["role"], m.node["role"]) == ("pre_candidate", "candidate"):
        why = Words("it has won the PreVote", "它赢得了预投票")
    return say("**{a}:** {why}.", "**{a}：**{why}。", a=asks, why=why)


def _votes(m: Moment) -> Words:
    if m.get("pre"):
        return say(
            "**{n} would vote for {c}:** this is only a PreVote.",
            "**{n} 愿意投给 {c}：**这只是预投票。",
            n=m.actor,
            c=m.get("to"),
        )
    if m.past.off:
        return say(
            "**{n} votes for {c}** in term {t}.",
            "**{n}** 在任期 {t} **投给 {c}。**",
            n=m.actor,
            c=m.get("to"),
            t=m.node["term"],
        )
    return say(
        "**{n} votes for {c}:** it has one vote per term.",
        "**{n} 投给 {c}：**每个任期它只有一票。",
        n=m.actor,
        c=m.get("to"),
    )


def _refuses(m: Moment) -> Words:
    reasons = {
        "voted for another": Words("it has already voted.", "它已经投过票了。"),
        "log is behind": Words("that log is out of date.", "对方的日志缺少内容。"),
        "has a leader": Words("it has a leader.", "它已经有领导者。"),
        "stale term": Words("that term is over.", "那个任期已经过去。"),
    }
    why = reasons.get(str(m.get("why")), Words("a rule forbids it.", "规则不允许。"))
    return say(
        "**{n} does not vote for {c}:** {why}",
        "**{n} 不投给 {c}：**{why}",
        n=m.actor,
        c=m.get("to"),
        why=why,
    )


def _leads(m: Moment) -> Words:
    return say(
        "**{n} leads term {t}:** {v} of {s} votes are enough.",
        "**{n} 成为任期 {t} 的领导者：**{s} 票中的 {v} 票就够了。",
        n=m.actor,
        t=m.get("term"),
        v=m.get("votes"),
        s=m.get("voters"),
    )


def _steps_down(m: Moment) -> Words | None:
    if m.node["term"] == m.old["term"]:
        if m.actor not in m.node["voters"]:
            return say(
                "**{n} steps down:** it has no vote anymore.",
                "**{n} 退位：**它不再有投票权。",
                n=m.actor,
            )
        return say(
            "**{n} steps down:** no majority replies.", "**{n} 退位：**没有多数派回复。", n=m.actor
        )
    return say(
        "**{n} steps down:** it learns of term {t} from {s}.",
        "**{n} 退位：**它从 {s} 得知了任期 {t}。",
        n=m.actor,
        t=m.node["term"],
        s=m.message["sender"] if m.message else Words("a peer", "其他服务器"),
    )


# -- values ----------------------------------------------------------------------------------------


def _receives(m: Moment) -> Words | None:
    if m.get("to"):
        return None  # a client asks, and no server has the request yet
    if m.get("client") and m.get("index") is None:
        return None  # a member of etcd reads, or waits for a leader: nothing is written
    wanted = word(m.get("command", ""))
    written = wanted if wanted in m.past.values else label_name(wanted, 8 * LONGEST)
    if not m.get("accepted", True):
        why = explain_rejection(m)
        return say("**“{v}” is rejected:** {why}.", "**“{v}”被拒绝：**{why}。", v=written, why=why)
    if written.endswith("?"):
        return say(
            "**{n} must answer {v}:** first it checks that it still leads.",
            "**{n} 要回答 {v}：**先确认自己仍是领导者。",
            n=m.actor,
            v=written,
        )
    return say(
        "**{n} writes {v} to its log.** No other server has it.",
        "**{n} 把 {v} 写进自己的日志。**其他服务器还没有。",
        n=m.actor,
        v=written,
    )


def _name_rows(rows: Sequence[Any]) -> Words:
    if len(rows) <= 2 and all(row[ROW_DATA] for row in rows):
        return joined(word(row[ROW_DATA]) for row in rows)
    if len(rows) == 1:
        return say("entry {i}", "条目 {i}", i=rows[0][ROW_INDEX])
    return say("entries {a}–{b}", "条目 {a}–{b}", a=rows[0][ROW_INDEX], b=rows[-1][ROW_INDEX])


def explain_commit(m: Moment, rows: Sequence[Any]) -> Words:
    """Return the caption of the step that commits these entries."""
    words = Words(
        "**{v} {verb} committed:** a majority has {it}.", "**{v} 已提交：**多数派已保存。"
    )
    if len(m.after["nodes"]) == 1:
        words = Words(
            "**{v} {verb} stored,** on one server only.", "**{v} 已保存，**只在一台服务器上。"
        )
    elif rows[0][ROW_TERM] < m.node["term"] or "no_op_on_election" in m.past.off:
        # Copies alone commit only an entry of the leader's own term (§5.4.2).
        words = Words(
            "**{v} {verb} committed:** a majority has a term {t} entry.",
            "**{v} 已提交：**多数派有本任期（{t}）的条目。",
        )
        if rows[-1][ROW_TERM] < m.node["term"] and not (m.past.off or m.past.has_mistakes):
            words = Words(
                "**{v} {verb} committed** with term {t}’s empty entry (not drawn).",
                "**{v} 已提交：**随任期 {t} 的空条目（未画出）一起提交。",
            )
    verb, it = ("is", "it") if len(rows) == 1 else ("are", "them")
    en, zh = say(*words, v=_name_rows(rows), verb=verb, it=it, t=m.node["term"])
    # The sentence starts with a capital only for "entry" or "entries"; values keep their case.
    return Words(re.sub(r"^\*\*entr(?=y |ies )", "**Entr", en), zh)


def explain_old_majority(m: Moment, row: Any) -> Words | None:
    """Say that an entry of an earlier term is on a majority, as in Figure 8; None if it is not."""
    voters = m.node["voters"]
    holders = sum(entry_at(m.server(name), row[ROW_INDEX]) == row for name in voters)
    if holders < m.past.quorum(len(voters)) or "commit_only_own_term" in m.past.off:
        return None
    return say(
        "**A majority has {v}, but it is not committed:** its term is old.",
        "**多数派有 {v}，但它没有提交：**它属于旧任期。",
        v=_name_rows([row]),
    )


def dropped_rows(m: Moment) -> list[Any]:
    """Return the entries of clients that the actor has just removed from the end of its log."""
    rows = (row for row in m.old["log"] if row[ROW_INDEX] > m.node["snapshot_index"])
    return [
        tuple(row)
        for row in rows
        if row[ROW_KIND] == "normal" and entry_at(m.node, row[ROW_INDEX]) != row
    ]


def _rejects(m: Moment) -> Words:
    message_index, _ = log_position(m.message)
    index = message_index or m.get("index", 0)
    last_index, _ = last_entry(m.node)
    if index > last_index:
        why = say("it has no entry {i}", "它没有条目 {i}", i=index)
    else:
        why = say("its entry {i} has another term", "它的条目 {i} 属于另一个任期", i=index)
    return say(
        "**{n} rejects AppendEntries:** {why}.",
        "**{n} 拒绝 AppendEntries：**{why}。",
        n=m.actor,
        why=why,
    )


def _drops(m: Moment) -> Words | None:
    if not (rows := dropped_rows(m)):
        return None
    return say(
        "**{n} drops {v}:** the leader’s log differs.",
        "**{n} 丢弃 {v}：**与领导者的日志不一致。",
        n=m.actor,
        v=_name_rows(rows),
    )


# -- faults and violations -------------------------------------------------------------------------


def _stops(m: Moment) -> Words:
    if len(m.after["nodes"]) == 1:
        return say(
            "**{n} stops.** No server is left.", "**{n} 停止了。**没有服务器可用了。", n=m.actor
        )
    if m.old["role"] == "leader" and leader_of(m.after) is None:
        return say(
            "**{n} stops.** There is no leader.", "**{n} 停止了。**没有领导者了。", n=m.actor
        )
    left = len(running(m.after))
    return say(
        "**{n} stops:** {k} of {s} servers {verb} left.",
        "**{n} 停止了：**{s} 台服务器还剩 {k} 台。",
        n=m.actor,
        k=left,
        s=len(m.after["nodes"]),
        verb=inflected(left, "is", "are"),
    )


def _returns(m: Moment) -> Words:
    return say("**{n} is back.**", "**{n} 回来了。**", n=m.actor)


def _breaks(m: Moment) -> Words:
    leaders = [n["id"] for n in m.after["nodes"].values() if n["role"] == "leader"]
    if m.get("invariant") == "election_safety" and len(leaders) > 1:
        return Words(
            "**Two leaders in one term:** each accepts writes.",
            "**同一个任期有两个领导者：**它们都接受写入。",
        )
    return BROKEN.get(str(m.get("invariant")), BROKEN[""])


BROKEN = {
    "leader_completeness": Words(
        "**The new leader lacks a committed value.**", "**新领导者缺少已提交的值。**"
    ),
    "state_machine_safety": Words(
        "**Two servers disagree** about a committed value.",
        "**两台服务器**对已提交的值**说法不一。**",
    ),
    "committed_entries_agreement": Words(
        "**Two servers disagree** about a committed value.",
        "**两台服务器**对已提交的值**说法不一。**",
    ),
    "log_matching": Words(
        "**Two logs differ** where they must agree.", "**两份日志**在必须一致处**不同。**"
    ),
    "linearizability": Words("**A client reads a wrong value.**", "**客户端读到了错误的值。**"),
    "": Words("**A Raft guarantee is violated.**", "**Raft 的一个保证被打破了。**"),
}
"""Invariant → the visible effect of its violation; the empty name is for all other invariants."""

CAPTIONS: dict[str, Callable[[Moment], Words | None]] = {
    "election_timeout": _asks,
    "become_pre_candidate": _asks,
    "become_candidate": _asks,
    "grant_vote": _votes,
    "refuse_vote": _refuses,
    "become_leader": _leads,
    "become_follower": _steps_down,
    "client_request": _receives,
    "receive_client_request": _receives,
    "refuse_entries": _rejects,
    "truncate": _drops,
    "crash": _stops,
    "restart": _returns,
    "violation": _breaks,
}
