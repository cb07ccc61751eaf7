"""How an election or a whole run has ended, and why."""

from collections.abc import Sequence

from k8sedu.language import Words, inflect, join_with_and, say
from k8sedu.raft.frames import GroupFrame, NodeFrame
from k8sedu.raft.views.election.headlines import leaders
from k8sedu.raft.views.election.logs import NewestValue, find_newest_value, value_of
from k8sedu.raft.views.election.races import Race, Races, are_votes_pending, is_split, rivals
from k8sedu.raft.views.moment import (
    NO_PAST,
    ROW_KIND,
    ROW_TERM,
    Past,
    configuration,
    count_share,
    has_quorum,
    leader_of,
    reachable,
    reaches_quorum,
    running,
)

REFUSALS = {
    "log is behind": Words("its log is behind that of {v}", "它的日志比 {v} 的旧"),
    "has a leader": Words("{v} still {have} a leader", "{v} 仍有领导者"),
    "lower priority": Words("{v} {have} a higher priority", "{v} 的优先级更高"),
    "stale term": Words("{v} {have} a higher term", "{v} 的任期更高"),
    "voted for another": Words("{v} {have} voted for another candidate", "{v} 已投给别的候选人"),
}
"""The reason for a refusal → the clause about the voters `{v}` that have given it."""
MAX_NAMED_VOTERS = 2


def find_obstacle(frame: GroupFrame, past: Past = NO_PAST) -> Words | None:
    """Return why no server can gather a quorum, however often it tries; None if one can."""
    if not running(frame):
        return Words("no server is running", "没有服务器在运行")
    if has_quorum(frame, past):
        return None
    share = count_share(frame, configuration(frame), running(frame))
    if share.number < past.quorum(share.size):
        return share.describe_running()
    return Words("no server can reach a majority", "没有服务器能联系到多数派")


def describe_reach(frame: GroupFrame, node: NodeFrame) -> Words:
    """Count the voters that a server reaches, itself included; of two sets, the weaker one."""
    return count_share(frame, node, reachable(frame, node["id"])).describe()


def explain_defeat(races: Races, frame: GroupFrame) -> Words:
    """Return the caption of a round of voting that no candidate has won by this frame."""
    race = races[-1]
    if is_split(races):
        return say(
            "**Split vote:** no candidate has a quorum in term {t}.",
            "**选票分裂：**任期 {t} 没有候选人达到法定人数。",
            t=race.term,
        )
    election = say("term {t}", "任期 {t} 的选举", t=race.term)
    return say(
        "**{n} loses {what}:** {why}.",
        "**{n} 在{what}中落选：**{why}。",
        n=race.candidate,
        what=Words("its PreVote", "预投票") if race.is_pre else election,
        why=_explain_missing_votes(race, frame),
    )


def _explain_missing_votes(race: Race, frame: GroupFrame) -> Words:
    if frame["nodes"][race.candidate]["status"] != "up":
        return Words("it has stopped running", "它已停止运行")
    if not race.can_win:
        return Words("it could not reach a quorum", "它当时联系不到法定人数")
    if race.has_cast_majority:
        return Words(
            "a majority agrees, but too few replies arrive in time",
            "多数派同意了，但及时到达的回复太少",
        )
    for refusal, template in REFUSALS.items():
        if names := sorted(name for name, reason in race.refused if reason == refusal):
            count = say("{k} voters", "{k} 个投票成员", k=len(names))
            voters = join_with_and(names) if len(names) <= MAX_NAMED_VOTERS else count
            return say(*template, v=voters, have=inflect(len(names), "has", "have"))
    return Words("too few votes arrive in time", "及时到达的选票不足")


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
    obstacle = find_obstacle(frame, past)
    if leader_nodes and not reaches_quorum(frame, leader_nodes[-1]["id"], past):
        reach = describe_reach(frame, leader_nodes[-1])
        obstacle = obstacle or say(
            "{n} reaches only {r}", "{n} 只能联系到 {r}", n=leader_nodes[-1]["id"], r=reach
        )
    if latest and not latest.is_committed and (obstacle or leader_nodes):
        outcome = _describe_open_entry(frame, latest, past)
        reason = obstacle or Words("too few acknowledgments have arrived", "到达的确认还不够")
        if not obstacle and latest.row[ROW_TERM] < leader_nodes[-1]["term"]:
            reason = Words("it is from an earlier term", "它属于更早的任期")
    elif obstacle:
        outcome = Words("No quorum", "不足法定人数")
        if not running(frame):
            outcome = Words("Unavailable", "服务不可用")
        elif has_quorum(frame, past):
            outcome = Words("The leader has no quorum", "领导者不足法定人数")
        reason = obstacle
    elif not leader_nodes:
        outcome = Words("No leader", "没有领导者")
        if paused_leader := leader_of(frame):
            outcome = say("The leader {id} is paused", "领导者 {id} 处于暂停状态", **paused_leader)
        reason = _explain_missing_leader(frame, races, loss)
    else:
        outcome = say(
            "In the end, {id} leads term {term}", "最终 {id} 领导任期 {term}", **leader_nodes[-1]
        )
        value = value_of(latest.row) if latest and latest.row[ROW_KIND] == "normal" else ""
        reason = _explain_final_leader(frame, leader_nodes, value, lost)
    return say("**{how}:** {why}.", "**{how}：**{why}。", how=outcome, why=reason)


def _describe_open_entry(frame: GroupFrame, entry: NewestValue, past: Past) -> Words:
    """Say that an entry is not committed, if that is certain: a crash erases a commit index."""
    name = value_of(entry.row)
    if entry.row[ROW_KIND] == "change":
        name = Words("The membership change", "成员变更")
    holders = frozenset(
        server for server, node in frame["nodes"].items() if entry.row in node["log"]
    )
    share = count_share(frame, configuration(frame), holders)
    if share.number < past.quorum(share.size) and not past.lossy_crashes:
        return say("{v} is not committed", "{v} 没有提交", v=name)
    return say("{v} is not known to be committed", "{v} 尚不知是否已提交", v=name)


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
    if value:
        return say("{v} is committed", "{v} 已提交", v=value)
    return say("it reaches {r}", "它能联系到 {r}", r=describe_reach(frame, leader_nodes[0]))


def _explain_missing_leader(frame: GroupFrame, races: Races, loss: float) -> Words:
    """Say why there is no leader, although a quorum could elect one."""
    latest = rivals(races) if races else ()
    if not latest or any(race.is_won for race in latest):
        return Words("the election timers are still running", "选举定时器还没有到期")
    race = latest[-1]
    if loss >= 0.5:  # a small loss is rarely the cause
        return say("{p} % of messages are lost", "{p}% 的消息丢失", p=f"{100 * loss:g}")
    if are_votes_pending(frame) and any(rival.is_open(frame) for rival in latest):
        return Words("the election is still open", "选举还在进行")
    if "log is behind" in dict(race.refused).values():
        return say("the log of {n} is out of date", "{n} 的日志过旧", n=race.candidate)
    if is_split(latest):
        return say("the vote of term {t} is split", "任期 {t} 选票分裂", t=race.term)
    return say("too few votes have reached {n}", "{n} 收到的选票不足", n=race.candidate)
