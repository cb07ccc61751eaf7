"""How an election or a whole run has ended, and why."""

from __future__ import annotations

from collections.abc import Sequence

from k8sedu.language import Words, inflect, join_with_and, say
from k8sedu.raft.frames import GroupFrame, NodeFrame
from k8sedu.raft.views.election.headlines import leaders
from k8sedu.raft.views.election.logs import find_newest_value, value_of
from k8sedu.raft.views.election.races import Races, are_votes_pending, is_split, rivals
from k8sedu.raft.views.moment import (
    NO_PAST,
    ROW_TERM,
    Past,
    configuration,
    count_voters_among,
    quorums,
    reachable,
    reaches_quorum,
    running,
)

REFUSALS = {
    "log is behind": Words("its log is out of date", "它的日志过旧"),
    "has a leader": Words("the voters have a leader", "投票者已有领导者"),
    "lower priority": Words("its priority is too low", "它的优先级太低"),
    "voted for another": Words("a rival already has the votes", "选票已经投给了别人"),
}


def find_obstacle(frame: GroupFrame, past: Past = NO_PAST) -> Words | None:
    """Return why no server can gather a quorum, however often it tries; None if one can."""
    running_names = running(frame)
    if not running_names:
        return Words("no server is running", "没有服务器在运行")
    if any(reaches_quorum(frame, name, past) for name in frame["nodes"] if name in running_names):
        return None
    for voters in quorums(configuration(frame)):
        if (running_count := count_voters_among(running_names, voters)) < past.quorum(len(voters)):
            return say(
                "only {k} of {s} servers {verb} running",
                "{s} 台服务器中只有 {k} 台在运行",
                k=running_count,
                s=len(voters),
                verb=inflect(running_count, "is", "are"),
            )
    return Words("no server can reach a majority", "没有服务器能联系到多数派")


def describe_reach(frame: GroupFrame, node: NodeFrame) -> Words:
    """Count the voters that a server reaches, itself included; of two sets, the weaker one."""
    names = reachable(frame, node["id"])
    # The key is the number of reachable voters minus the number of unreachable ones.
    voters = min(
        quorums(node), key=lambda voters: 2 * count_voters_among(names, voters) - len(voters)
    )
    return say(
        "{k} of {s} servers",
        "{s} 台服务器中的 {k} 台",
        k=count_voters_among(names, voters),
        s=len(voters),
    )


def explain_defeat(races: Races) -> Words:
    """Return the caption of a round of voting that no candidate has won."""
    race = races[-1]
    if is_split(races):
        return say(
            "**Split vote:** no candidate has a quorum in term {t}.",
            "**选票分裂：**任期 {t} 没有候选人达到法定人数。",
            t=race.term,
        )
    reasons = (
        explanation
        for refusal, explanation in REFUSALS.items()
        if refusal in dict(race.refused).values()
    )
    return say(
        "**{n} loses {what}:** {why}.",
        "**{n} 在{what}中落选：**{why}。",
        n=race.candidate,
        what=Words("its PreVote", "预投票")
        if race.is_pre
        else say("term {t}", "任期 {t} 的选举", t=race.term),
        why=next(reasons, Words("too few votes arrive", "收到的选票不足")),
    )


def explain_end(
    frame: GroupFrame, races: Races, past: Past, lost: Sequence[str] = (), loss: float = 0
) -> Words:
    """Return the caption of the last step. `lost` are the values that were overwritten, and
    `loss` is the share of messages that the network loses.
    """
    nodes = list(frame["nodes"].values())
    # Ordered by term, so the last one is the current leader.
    leader_nodes = [frame["nodes"][name] for name in leaders(frame)]
    latest = find_newest_value(leader_nodes[-1:] or nodes, nodes)
    text = value_of(latest.row) if latest else ""
    obstacle = find_obstacle(frame, past)
    if leader_nodes and not reaches_quorum(frame, leader_nodes[-1]["id"], past):
        reach = describe_reach(frame, leader_nodes[-1])
        obstacle = obstacle or say(
            "{n} reaches only {r}", "{n} 只能联系到 {r}", n=leader_nodes[-1]["id"], r=reach
        )
    if latest and not latest.is_committed and (obstacle or leader_nodes):
        outcome = say("{v} is not committed", "{v} 没有提交", v=text)
        reason = obstacle or Words("no majority has confirmed it yet", "多数派还没有确认")
        if not obstacle and latest.row[ROW_TERM] < leader_nodes[-1]["term"]:
            reason = Words("it is from an earlier term", "它属于更早的任期")
    elif obstacle:
        outcome = (
            Words("No quorum", "不足法定人数")
            if running(frame)
            else Words("Unavailable", "服务不可用")
        )
        reason = obstacle
    elif not leader_nodes:
        outcome = Words("No leader yet", "还没有领导者")
        reason = _explain_missing_leader(frame, races)
        if loss >= 0.5:  # a small loss is rarely the cause
            reason = say("{p} % of messages are lost", "{p}% 的消息丢失", p=f"{100 * loss:g}")
    else:
        outcome = say(
            "In the end, {id} leads term {term}", "最终 {id} 领导任期 {term}", **leader_nodes[-1]
        )
        reason = _explain_final_leader(frame, leader_nodes, text, lost)
    return say("**{how}:** {why}.", "**{how}：**{why}。", how=outcome, why=reason)


def _explain_final_leader(
    frame: GroupFrame, leader_nodes: list[NodeFrame], value: str | Words, lost: Sequence[str]
) -> Words:
    if len(leader_nodes) > 1:
        return say("{n} does not know it yet", "{n} 还不知道", n=leader_nodes[0]["id"])
    if lost:
        values = (
            join_with_and(lost) if len(lost) < 3 else say("{k} writes", "{k} 次写入", k=len(lost))
        )
        verb = inflect(len(lost), "was", "were")
        return say("{v} {verb} overwritten", "{v} 已被覆盖", v=values, verb=verb)
    if isinstance(value, str) and value:
        return say("{v} is committed", "{v} 已提交", v=value)
    return say("it reaches {r}", "它能联系到 {r}", r=describe_reach(frame, leader_nodes[0]))


def _explain_missing_leader(frame: GroupFrame, races: Races) -> Words:
    """Say why there is no leader, although a quorum could elect one."""
    latest = rivals(races) if races else ()
    if not latest or any(race.is_won for race in latest):
        return Words("the election timers are still running", "选举定时器还没有到期")
    race = latest[-1]
    if "log is behind" in dict(race.refused).values():
        return say("the log of {n} is out of date", "{n} 的日志过旧", n=race.candidate)
    if are_votes_pending(frame):
        return Words("the election is still open", "选举还在进行")
    if is_split(latest):
        return say("the vote of term {t} is split", "任期 {t} 选票分裂", t=race.term)
    return say("too few votes have reached {n}", "{n} 收到的选票不足", n=race.candidate)
