"""The short sentences of Raft's lecture pictures, and how much each event matters.

A caption has one line of about 60 characters. It states what happens; the lecturer explains why.
Events that are not in the table keep the first words of their long caption.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from itertools import pairwise
from typing import NamedTuple

from k8sedu.language import Words, inflected, say
from k8sedu.raft.faults import FAULTS
from k8sedu.raft.frames import GroupFrame, NodeFrame
from k8sedu.raft.views.election.events import Event
from k8sedu.raft.views.election.logs import newest, value_of
from k8sedu.raft.views.election.races import by_term
from k8sedu.raft.views.election.scene import framed
from k8sedu.raft.views.election.windows import Beat
from k8sedu.raft.views.moment import NO_PAST, Moment, Past, leader_of, running
from k8sedu.raft.views.narration.captions import caption
from k8sedu.raft.views.narration.missing_rules import instead, matters
from k8sedu.raft.views.words import word
from k8sedu.stage.lecture import Ranking, beginning
from k8sedu.stage.text_metrics import fit

VALUE = 100.0
"""The greatest width of a value in a caption."""


class Told(NamedTuple):
    """A step with its short caption and its rank. Steps with lower ranks matter more; those with
    rank None are never shown.
    """

    beat: Beat
    caption: Words
    rank: int | None


def told(beats: Sequence[Beat], past: Past = NO_PAST) -> list[Told]:
    """Give each step its caption and rank. The first sets the scene, the last shows the outcome,
    and a repeated kind matters less than a new one.
    """
    ranking = Ranking(RANKS, MOST_OF)
    elected = (beat for beat in beats if "become_leader" in beat.event.kinds)
    won = {
        (race.term, race.candidate): race.granted
        for beat in elected
        for race in beat.account.races
        if race.is_won
    }
    implied = _implied_restarts(beats)
    result = [Told(beats[0], opening(beats[0].event, past), -2)]
    for before, beat in pairwise(beats):
        event = beat.event
        if missing := matters(event.steps, event.before, framed(event.last), past):
            result.append(Told(beat, missing.short, -1))
            continue
        if event.step.index in implied:
            continue
        kind, words = _said(event, past)
        kind = _by_outcome(kind, beat, won)
        if beat.account.is_settled and not before.account.is_settled and (split := _split(beat)):
            kind, words = "split", split
        if words is not None and (rank := ranking.of(kind)) is not None:
            result.append(Told(beat, words, rank))
    if result[-1].beat is not beats[-1] and (end := _closing(beats[-1], result[-1].beat)):
        result.append(Told(beats[-1], end, -2))
    if result[-1].beat.event.step.kind not in ("grant_vote", "refuse_vote"):
        result[-1] = result[-1]._replace(rank=-2)
    return result


def _implied_restarts(beats: Sequence[Beat]) -> set[int]:
    """Return the indexes of the crashes and restarts that are part of another fault, such as
    `force_new_cluster`. That fault's slide stands for all three steps.
    """
    faults = FAULTS.ranks()
    steps = [beat.event.step for beat in beats if beat.event.step.kind in faults]
    implied: set[int] = set()
    for crash, restart, fault in zip(steps, steps[1:], steps[2:], strict=False):
        is_one_event = (
            crash.time_us == fault.time_us and crash.actor == restart.actor == fault.actor
        )
        if is_one_event and (crash.kind, restart.kind) == ("crash", "restart"):
            implied |= {crash.index, restart.index}
    return implied


def _said(event: Event, past: Past) -> tuple[str, Words | None]:
    """Return the kind under which an event is ranked, and its caption."""
    step = event.step
    stale = next((s for s in event.steps if s.detail.get("why") == "log is behind"), None)
    if stale is not None:
        moment = Moment.of(stale, event.before, framed(event.last), past)
        is_deposed = moment.old["role"] == "leader" != moment.node["role"]
        return ("deposed", _deposed(moment)) if is_deposed else ("stale log", _refuses(moment))
    if step.kind not in RANKS:
        return step.kind, None
    if write := CAPTIONS.get(step.kind):
        return step.kind, write(Moment.of(step, event.before, framed(event.last), past))
    return step.kind, beginning(caption(step, event.before, framed(event.last), past))


def _by_outcome(kind: str, beat: Beat, won: dict[tuple[int, str], tuple[str, ...]]) -> str:
    """Prefer the candidacy of a winner, and leave out the votes that it no longer needs: they would
    be missing from its tally.
    """
    if kind not in ("become_candidate", "grant_vote"):
        return kind
    step = beat.event.step
    term = framed(beat.event.last)["nodes"][step.actor]["term"]
    voters = won.get((term, step.detail.get("to", step.actor)))
    if voters is None or step.detail.get("pre"):
        return kind
    if kind == "become_candidate":
        return "winning candidacy"
    return kind if step.actor in voters else "late vote"


def _split(beat: Beat) -> Words | None:
    """Return the caption of a term in which all votes are counted, and no rival has enough."""
    races = by_term(beat.account.races)[-1]
    if len(races) < 2 or races[0].is_pre or any(race.is_won for race in races):
        return None
    return say(
        "**Split vote:** no candidate has a quorum in term {t}.",
        "**选票分裂：**任期 {t} 没有候选人达到法定人数。",
        t=races[0].term,
    )


def _closing(last: Beat, shown: Beat) -> Words | None:
    """Return the caption for the end of a run, if the newest value is not committed or the last
    step that is `shown` does not have its fate; otherwise None.
    """
    nodes = list(framed(last.event.last)["nodes"].values())
    found = newest([node for node in nodes if node["status"] != "stopped"], nodes)
    if found is None:
        return _led_by(last, shown) if last.account.has_logs else None
    facts = {"v": fit(value_of(found.row), VALUE), "n": found.holders, "s": len(nodes)}
    if not found.is_committed:
        return say(
            "**{v} is not committed:** {n} of {s} servers have it.",
            "**{v} 没有提交：**{s} 个节点中只有 {n} 个有它。",
            **facts,
        )
    if _values(last) == _values(shown):
        return None
    return say(
        "**{v} stays:** {n} of {s} servers have it.",
        "**{v} 留了下来：**{s} 个节点中有 {n} 个有它。",
        **facts,
    )


def _values(beat: Beat) -> list[list[object]]:
    nodes = framed(beat.event.last)["nodes"].values()
    return [[row for row in node["log"] if row[2] != "no_op"] for node in nodes]


def _led_by(last: Beat, shown: Beat) -> Words | None:
    leader = leader_of(framed(last.event.last))
    if leader is None or _values(last) == _values(shown):
        return None
    return say(
        "**{n} replicates its log** to the others.",
        "**{n} 把日志复制**给其他节点。",
        n=leader["id"],
    )


def opening(event: Event, past: Past) -> Words:
    """Describe the state in which a film begins."""
    frame = framed(event.last)
    if past.off:
        return say(
            "**{rules} off:** {instead}.",
            "**少了{k}条规则：**{instead}。",
            rules="One rule is" if len(past.off) == 1 else f"{len(past.off)} rules are",
            k="一" if len(past.off) == 1 else f" {len(past.off)} ",
            instead=instead(past),
        )
    leader, size = leader_of(frame), len(frame["nodes"])
    if size == 1:
        return Words("**One server** keeps everything.", "**一个节点**保存一切。")
    if leader is not None:
        return _leading(leader, frame)
    if event.last.time_us:
        return Words("**No server leads** at this moment.", "此刻**没有领导者。**")
    return say(
        "**{s} servers start:** none of them leads.", "**{s} 个节点启动：**还没有领导者。", s=size
    )


def _leading(leader: NodeFrame, frame: GroupFrame) -> Words:
    """Say who leads, and whether the others follow."""
    name, term = leader["id"], leader["term"]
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
        "**{n} 是任期 {t} 的领导者，**其余节点跟随它。",
        n=name,
        t=term,
    )


# -- elections -------------------------------------------------------------------------------------


def _asks(m: Moment) -> Words:
    if m.old["role"] == "candidate":
        return say(
            "**{n} tries again** in term {t}: its timer has run out.",
            "**{n} 再试一次：**定时器到期，进入任期 {t}。",
            n=m.actor,
            t=m.node["term"],
        )
    return say(
        "**{n} asks for votes:** its timer has run out.",
        "**{n} 请求投票：**它的定时器到期了。",
        n=m.actor,
    )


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
    why = {
        "voted for another": Words("it has already voted.", "它已经投过票了。"),
        "log is behind": Words("that log is out of date.", "对方的日志缺少内容。"),
        "has a leader": Words("it has a leader.", "它已经有领导者。"),
        "stale term": Words("that term is over.", "那个任期已经过去。"),
    }.get(str(m.get("why")), Words("a rule forbids it.", "规则不允许。"))
    return say(
        "**{n} does not vote for {c}:** {why}",
        "**{n} 不投给 {c}：**{why}",
        n=m.actor,
        c=m.get("to"),
        why=why,
    )


def _deposed(m: Moment) -> Words:
    return say(
        "**{n} steps down,** but refuses {c}: that log is out of date.",
        "**{n} 退位，**但不投给 {c}：对方的日志过旧。",
        n=m.actor,
        c=m.get("to"),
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
    if m.old["role"] != "leader":
        return None
    return say(
        "**{n} no longer leads:** there is a newer term.",
        "**{n} 不再是领导者：**已经有更新的任期。",
        n=m.actor,
    )


# -- values ----------------------------------------------------------------------------------------


def _receives(m: Moment) -> Words | None:
    if m.get("to"):
        return None  # a client asks; the next step shows what the server does
    if m.get("client") and m.get("index") is None:
        return None  # a member of etcd reads, or waits for a leader: nothing is written
    written = fit(word(m.get("command", "")), VALUE)
    if not m.actor:
        return say(
            "**Nothing happens:** no server can take {v} now.",
            "**什么也没发生：**现在没有节点能执行 {v}。",
            v=word(m.get("command", "")),
        )
    if not m.get("accepted", True):
        return say(
            "**{n} refuses {v}:** it is not the leader.",
            "**{n} 不接受 {v}：**它不是领导者。",
            n=m.actor,
            v=written,
        )
    if written.endswith("?"):
        return say(
            "**{n} must answer {v}:** first it checks that it still leads.",
            "**{n} 要回答 {v}：**先确认自己仍是领导者。",
            n=m.actor,
            v=written,
        )
    return say(
        "**{n} writes {v} to its log.** No other server has it.",
        "**{n} 把 {v} 写进自己的日志。**其他节点还没有。",
        n=m.actor,
        v=written,
    )


def _commits(m: Moment) -> Words | None:
    rows = [row for row in m.node["log"] if row[1] == m.get("index") and row[2] == "normal"]
    if not rows or m.get("by") != "majority":
        return None
    value = fit(word(rows[0][3]), VALUE) or _unnamed(rows[0])
    if len(m.after["nodes"]) == 1:
        return say(
            "**{v} is stored,** on one server only.",
            "**{v} 已保存，**只在一个节点上。",
            v=value,
        )
    return say(
        "**{v} is committed:** more than half have it.",
        "**{v} 已提交：**过半的节点都有它。",
        v=value,
    )


def _unnamed(row: Sequence[object]) -> Words:
    """Name an entry without a command, as in given logs, at the start of a sentence."""
    return say("Entry {i}", "条目 {i}", i=row[1])


def _drops(m: Moment) -> Words | None:
    kept = {tuple(row) for row in m.node["log"]}
    gone = [row for row in m.old["log"] if row[2] == "normal" and tuple(row) not in kept]
    if not gone:
        return None
    term, index, _, data = gone[-1]
    if not data and len(gone) > 1:
        return say(
            "**{n} drops entries {a}–{b}:** they were never committed.",
            "**{n} 丢弃条目 {a}–{b}：**它们从未提交。",
            n=m.actor,
            a=gone[0][1],
            b=index,
        )
    unnamed = say("entry {i} of term {t}", "任期 {t} 的条目 {i}", i=index, t=term)
    return say(
        "**{n} drops {v}:** it was never committed.",
        "**{n} 丢弃 {v}：**它从未提交。",
        n=m.actor,
        v=fit(word(data), VALUE) or unnamed,
    )


# -- accidents -------------------------------------------------------------------------------------


def _stops(m: Moment) -> Words:
    if len(m.after["nodes"]) == 1:
        return say(
            "**{n} stops.** No server is left.", "**{n} 停止了。**没有节点可用了。", n=m.actor
        )
    if m.old["role"] == "leader" and leader_of(m.after) is None:
        return say(
            "**{n} stops.** There is no leader.", "**{n} 停止了。**没有领导者了。", n=m.actor
        )
    return say(
        "**{n} stops:** {k} of {s} servers {verb} left.",
        "**{n} 停止了：**{s} 个节点还剩 {k} 个。",
        n=m.actor,
        k=(left := len(running(m.after))),
        s=len(m.after["nodes"]),
        verb=inflected(left, "is", "are"),
    )


def _returns(m: Moment) -> Words:
    return say("**{n} is back.**", "**{n} 回来了。**", n=m.actor)


def _parts(_: Moment) -> Words:
    return Words(
        "**The network splits.** No message crosses the gap.",
        "**网络断开。**两边无法通信。",
    )


def _heals(_: Moment) -> Words:
    return Words("**The network is restored.**", "**网络恢复了。**")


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
        "**两个节点**对已提交的值**说法不一。**",
    ),
    "committed_entries_agreement": Words(
        "**Two servers disagree** about a committed value.",
        "**两个节点**对已提交的值**说法不一。**",
    ),
    "log_matching": Words(
        "**Two logs differ** where they must agree.", "**两份日志**在必须一致处**不同。**"
    ),
    "linearizability": Words("**A client reads a wrong value.**", "**客户端读到了错误的值。**"),
    "": Words("**A Raft guarantee is violated.**", "**Raft 的一个保证被打破了。**"),
}
"""Invariant → the visible effect of its violation; the empty name is for all other invariants."""

CAPTIONS: dict[str, Callable[[Moment], Words | None]] = {
    "become_candidate": _asks,
    "grant_vote": _votes,
    "refuse_vote": _refuses,
    "become_leader": _leads,
    "become_follower": _steps_down,
    "client_request": _receives,
    "receive_client_request": _receives,
    "commit": _commits,
    "truncate": _drops,
    "crash": _stops,
    "restart": _returns,
    "partition": _parts,
    "heal": _heals,
    "violation": _breaks,
}

RANKS = {
    **FAULTS.ranks(),
    "violation": -9,
    "mistake": -1,
    "become_leader": 0,
    "split": 0,
    "winning candidacy": 1,
    "deposed": 0,
    "stale log": 0,
    "truncate": 0,
    "become_candidate": 1,
    "become_follower": 1,
    "client_request": 1,
    "receive_client_request": 1,
    "commit": 1,
    "change_membership": 1,
    "timeout_now": 1,
    "restore_snapshot": 1,
    "refuse_vote": 3,
    "grant_vote": 3,
}
"""Kind of step → its rank when it first happens; the other kinds are not shown."""

MOST_OF = {"grant_vote": 2, "refuse_vote": 2, "stale log": 2, "split": 2, "become_candidate": 2}
"""Kind of step → the maximum number of times that it is shown; more would show nothing new."""
