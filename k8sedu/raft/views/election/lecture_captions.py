"""The short sentences of Raft's lecture pictures.

A caption has one line of about 60 characters. It states what happens; the lecturer explains why.
Events that are not in the table keep their long caption if it fits, or else its bold lead.

In a `Moment`, `old` and `node` are the acting server before and after the step, `after` is the
whole group, and `past.off` has the rules of Raft that are switched off. A *row* is a log entry.
"""

from collections.abc import Callable, Sequence
from typing import Any

from k8sedu.language import Words, as_bilingual, inflect, join_with_and, say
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
    configuration,
    count_share,
    entry_at,
    is_voter,
    last_entry,
    leader_of,
    log_position,
    reaches_quorum,
    running,
)
from k8sedu.raft.views.narration.captions import caption
from k8sedu.raft.views.narration.client_captions import explain_rejection
from k8sedu.raft.views.narration.missing_rules import describe_rules_off
from k8sedu.raft.views.narration.world_captions import describe_outdated_leader
from k8sedu.raft.views.words import MAX_COMMAND_LENGTH, format_entry_command
from k8sedu.stage.animation.lecture import shorten_to_bold_part
from k8sedu.stage.layout.labels import label_name
from k8sedu.stage.layout.sentence_room import choose_slide_caption


def describe(event: Event, kind: str, setting: Setting) -> Words:
    """Return the short caption for one kind of step in an event."""
    step = next(step for step in event.steps if step.kind == kind)
    moment = Moment.of(step, event.before, event.last.frame, setting.past)
    if kind in CAPTIONS and (short := CAPTIONS[kind](moment)):
        return short
    long = caption(step, event.before, moment.after, moment.past)
    if "caption" in step.detail:
        # The step brings its own caption; see `script_lines`.
        return long
    if setting.extras.caption:
        long = as_bilingual(setting.extras.caption(event._replace(steps=(step,)), long))
    return choose_slide_caption(long, shorten_to_bold_part(long))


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
            instead=describe_rules_off(past),
        )
    leader = leader_of(frame)
    size = len(frame["nodes"])
    if size == 1 and running(frame):
        return Words("**One server** keeps everything.", "**一台服务器**保存一切。")
    if leader is not None and leader["status"] == "up":
        return _describe_leader(leader, frame)
    if event.last.time_us or len(running(frame)) < size:
        return Words("**No server leads** at this moment.", "此刻**没有领导者。**")
    return say(
        "**{s} servers start:** none of them leads.", "**{s} 台服务器启动：**还没有领导者。", s=size
    )


def _describe_leader(leader: NodeFrame, frame: GroupFrame) -> Words:
    """Say who leads, and whether the others follow."""
    if claim := describe_outdated_leader(leader, frame):
        return say("**No server leads:** {claim}.", "**没有领导者：**{claim}。", claim=claim)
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


def _describe_candidacy(moment: Moment) -> Words | None:
    if moment.node["role"] in ("follower", "leader") or moment.old["role"] == "leader":
        return None
    action = say(
        "{n} asks for votes in term {t}",
        "{n} 在任期 {t} 请求投票",
        n=moment.actor,
        t=moment.node["term"],
    )
    if moment.node["role"] == "pre_candidate":
        action = say("{n} starts a PreVote", "{n} 发起预投票", n=moment.actor)
    if not reaches_quorum(moment.after, moment.actor, moment.past):
        reach = describe_reach(moment.after, moment.node)
        return say(
            "**{a},** but reaches only {r}.", "**{a}，**但只能联系到 {r}。", a=action, r=reach
        )
    reason = Words("its timer has run out", "它的定时器到期了")
    if moment.message and moment.message["kind"] == "timeout_now":
        return None
    if (moment.old["role"], moment.node["role"]) == ("pre_candidate", "candidate"):
        reason = Words("it has won the PreVote", "它赢得了预投票")
    elif moment.past.has_clock and (moment.old["timer_due_us"] or 0) > moment.step.time_us:
        reason = Words("the script makes it time out", "脚本让它超时")
    elif leader := unheard_leader(moment):
        reason = say("it cannot hear the leader {n}", "它收不到领导者 {n} 的心跳", n=leader)
    return say("**{a}:** {why}.", "**{a}：**{why}。", a=action, why=reason)


def _describe_vote(moment: Moment) -> Words:
    if moment.get("pre"):
        return say(
            "**{n} would vote for {c}:** this is only a PreVote.",
            "**{n} 愿意投给 {c}：**这只是预投票。",
            n=moment.actor,
            c=moment.get("to"),
        )
    if moment.past.off or moment.past.loses_entries:
        # With a rule switched off or a disk that loses writes, "one vote per term" may be false.
        return say(
            "**{n} votes for {c}** in term {t}.",
            "**{n}** 在任期 {t} **投给 {c}。**",
            n=moment.actor,
            c=moment.get("to"),
            t=moment.node["term"],
        )
    return say(
        "**{n} votes for {c}:** it has one vote per term.",
        "**{n} 投给 {c}：**每个任期它只有一票。",
        n=moment.actor,
        c=moment.get("to"),
    )


def _describe_refusal(moment: Moment) -> Words | None:
    reasons = {
        "voted for another": Words("it has already voted.", "它已经投过票了。"),
        "log is behind": Words("that log is out of date.", "对方的日志过旧。"),
        "has a leader": Words("it has a leader.", "它已经有领导者。"),
        "stale term": Words("that term is over.", "那个任期已经过去。"),
        "lower priority": Words("its own priority is higher.", "它自己的优先级更高。"),
    }
    reason = reasons.get(str(moment.get("why")))
    if reason is None or (moment.get("why") == "has a leader" and moment.node["role"] == "leader"):
        return None
    return say(
        "**{n} does not vote for {c}:** {why}",
        "**{n} 不投给 {c}：**{why}",
        n=moment.actor,
        c=moment.get("to"),
        why=reason,
    )


def _describe_win(moment: Moment) -> Words:
    if moment.old["outgoing"]:
        return say(
            "**{n} leads term {t}:** the old and the new voters elect it.",
            "**{n} 成为任期 {t} 的领导者：**新旧两组成员都选出了它。",
            n=moment.actor,
            t=moment.get("term"),
        )
    return say(
        "**{n} leads term {t}:** {v} of {s} votes are enough.",
        "**{n} 成为任期 {t} 的领导者：**{s} 票中的 {v} 票就够了。",
        n=moment.actor,
        t=moment.get("term"),
        v=moment.get("votes"),
        s=moment.get("voters"),
    )


def _describe_step_down(moment: Moment) -> Words | None:
    if moment.node["term"] == moment.old["term"]:
        if moment.get("why") == "removed from the group":
            return say(
                "**{n} steps down:** it has no vote anymore.",
                "**{n} 退位：**它不再有投票权。",
                n=moment.actor,
            )
        return say(
            "**{n} steps down:** no majority replies.",
            "**{n} 退位：**没有多数派回复。",
            n=moment.actor,
        )
    return say(
        "**{n} steps down:** it learns of term {t} from {s}.",
        "**{n} 退位：**它从 {s} 得知了任期 {t}。",
        n=moment.actor,
        t=moment.node["term"],
        s=moment.message["sender"] if moment.message else Words("a peer", "其他服务器"),
    )


# -- values ----------------------------------------------------------------------------------------


def _describe_request(moment: Moment) -> Words | None:
    if moment.get("to"):
        return None  # a client asks, and no server has the request yet
    if moment.get("client") and moment.get("index") is None:
        return None  # a member of etcd reads, or waits for a leader: nothing is written
    command = format_entry_command(moment.get("command", ""))
    label = (
        command if command in moment.past.values else label_name(command, 8 * MAX_COMMAND_LENGTH)
    )
    if not moment.get("accepted", True):
        reason = explain_rejection(moment)
        return say("**“{v}” is rejected:** {why}.", "**“{v}”被拒绝：**{why}。", v=label, why=reason)
    if label.endswith("?"):
        return None  # the long caption tells the kinds of reads apart
    return say(
        "**{n} writes {v} to its log.** No other server has this entry.",
        "**{n} 把 {v} 写进自己的日志。**其他服务器还没有这个条目。",
        n=moment.actor,
        v=label,
    )


def _name_rows(rows: Sequence[Any], *, is_first_word: bool = False) -> Words:
    if len(rows) <= 2 and all(row[ROW_DATA] and row[ROW_KIND] == "normal" for row in rows):
        return join_with_and(format_entry_command(row[ROW_DATA]) for row in rows)
    noun = inflect(len(rows), "entry", "entries")
    first_index = rows[0][ROW_INDEX]
    span = f"{first_index}–{rows[-1][ROW_INDEX]}" if len(rows) > 1 else first_index
    return Words(f"{noun.capitalize() if is_first_word else noun} {span}", f"条目 {span}")


def explain_commit(m: Moment, rows: Sequence[Any], *, is_slide: bool = False) -> Words:
    """Return the caption of the step that commits these entries."""
    last_row = entry_at(m.node, m.node["commit_index"]) or rows[-1]
    template = Words("**{v} {verb} committed:** {q} has {it}.", "**{v} 已提交：**{q}已保存。")
    if len(m.after["nodes"]) == 1:
        template = Words(
            "**{v} {verb} stored,** on one server only.", "**{v} 已保存，**只在一台服务器上。"
        )
    elif last_row[ROW_TERM] < m.node["term"]:
        template = Words(
            "**{v} {verb} committed** without an entry of term {t}.",
            "**{v} 已提交，**却没有任期 {t} 的条目。",
        )
    elif rows[0][ROW_TERM] < m.node["term"] or "no_op_on_election" in m.past.off:
        # Copies alone commit only an entry of the leader's own term (§5.4.2).
        template = Words(
            "**{v} {verb} committed:** {q} has a term {t} entry.",
            "**{v} 已提交：**{q}有本任期（{t}）的条目。",
        )
        hides_empty_entries = is_slide and not (m.past.off or m.past.has_mistakes)
        if hides_empty_entries and rows[-1][ROW_TERM] < m.node["term"]:
            template = Words(
                "**{v} {verb} committed** with term {t}’s empty entry (not drawn).",
                "**{v} 已提交：**随任期 {t} 的空条目（未画出）一起提交。",
            )
    elif any(index < m.step.index for index in m.past.unsafe_disks):
        template = Words(
            "**{v} {verb} committed:** {q} has confirmed {it}.", "**{v} 已提交：**{q}已确认。"
        )
    return say(
        *template,
        v=_name_rows(rows, is_first_word=True),
        verb=inflect(len(rows), "is", "are"),
        it=inflect(len(rows), "it", "them"),
        q=m.past.name_quorum(),
        t=m.node["term"],
    )


def explain_old_majority(m: Moment, row: Any) -> Words | None:
    """Say that an entry of an earlier term is on a majority, as in Figure 8; None if it is not."""
    voters = m.node["voters"]
    holders = sum(entry_at(m.server(name), row[ROW_INDEX]) == row for name in voters)
    if 2 * holders <= len(voters) or "commit_only_own_term" in m.past.off:
        return None
    return say(
        "**A majority has {v}, but that does not commit it:** its term is old.",
        "**多数派有 {v}，但这不足以提交它：**它属于旧任期。",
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


def _describe_rejection(moment: Moment) -> Words:
    message_index, _ = log_position(moment.message)
    index = message_index or moment.get("index", 0)
    last_index, _ = last_entry(moment.node)
    if index > last_index:
        reason = say("it has no entry {i}", "它没有条目 {i}", i=index)
    else:
        reason = say("its entry {i} has another term", "它的条目 {i} 属于另一个任期", i=index)
    return say(
        "**{n} rejects AppendEntries:** {why}.",
        "**{n} 拒绝 AppendEntries：**{why}。",
        n=moment.actor,
        why=reason,
    )


def _describe_truncation(moment: Moment) -> Words | None:
    if not (rows := dropped_rows(moment)):
        return None
    return say(
        "**{n} drops {v}:** the leader’s log differs.",
        "**{n} 丢弃 {v}：**与领导者的日志不一致。",
        n=moment.actor,
        v=_name_rows(rows),
    )


def _describe_members(moment: Moment) -> Words | None:
    if moment.get("outgoing"):
        return None
    voters = moment.get("voters", ())
    values = {"n": moment.actor, "v": join_with_and(voters), "k": len(voters)}
    return choose_slide_caption(
        say(
            "**For {n}, the group of voters is now {v}.**",
            "**在 {n} 看来，投票成员现在是 {v}。**",
            **values,
        ),
        say(
            "**For {n}, the group now has {k} voters.**",
            "**在 {n} 看来，现在有 {k} 个投票成员。**",
            **values,
        ),
    )


# -- faults and violations -------------------------------------------------------------------------


def _describe_crash(moment: Moment) -> Words:
    name = moment.actor
    group = configuration(moment.after)
    if not running(moment.after):
        return say(
            "**{n} stops.** No server is running.", "**{n} 停止了。**没有服务器在运行。", n=name
        )
    if moment.old["role"] == "leader" and leader_of(moment.after) is None:
        return say("**{n} stops.** There is no leader.", "**{n} 停止了。**没有领导者了。", n=name)
    if not moment.is_settled or not is_voter(group, name):
        return say("**{n} stops.**", "**{n} 停止了。**", n=name)
    share = count_share(moment.after, group, running(moment.after))
    return say(
        "**{n} stops:** {share} {verb} running.",
        "**{n} 停止了：**{share}在运行。",
        n=name,
        share=share.describe(),
        verb=inflect(share.number, "is", "are"),
    )


def _describe_restart(moment: Moment) -> Words:
    return say("**{n} is back.**", "**{n} 回来了。**", n=moment.actor)


def _describe_violation(moment: Moment) -> Words:
    return VIOLATION_CAPTIONS.get(str(moment.get("invariant")), VIOLATION_CAPTIONS[""])


VIOLATION_CAPTIONS = {
    "election_safety": Words("**Two leaders in one term.**", "**同一个任期有两个领导者。**"),
    "leader_completeness": Words(
        "**The new leader lacks a committed entry.**", "**新领导者缺少已提交的条目。**"
    ),
    "state_machine_safety": Words(
        "**Two servers disagree** about a committed entry.",
        "**两台服务器**对已提交的条目**说法不一。**",
    ),
    "committed_entries_agreement": Words(
        "**Two servers disagree** about a committed entry.",
        "**两台服务器**对已提交的条目**说法不一。**",
    ),
    "log_matching": Words(
        "**Two logs differ** where they must agree.", "**两份日志**在必须一致处**不同。**"
    ),
    "linearizability": Words("**A client reads a wrong value.**", "**客户端读到了错误的值。**"),
    "": Words("**A Raft guarantee is violated.**", "**Raft 的一个保证被打破了。**"),
}
"""Invariant → the visible effect of its violation; the empty name is for all other invariants."""

CAPTIONS: dict[str, Callable[[Moment], Words | None]] = {
    "election_timeout": _describe_candidacy,
    "become_pre_candidate": _describe_candidacy,
    "become_candidate": _describe_candidacy,
    "grant_vote": _describe_vote,
    "refuse_vote": _describe_refusal,
    "become_leader": _describe_win,
    "become_follower": _describe_step_down,
    "client_request": _describe_request,
    "receive_client_request": _describe_request,
    "refuse_entries": _describe_rejection,
    "truncate": _describe_truncation,
    "change_membership": _describe_members,
    "crash": _describe_crash,
    "restart": _describe_restart,
    "violation": _describe_violation,
}
