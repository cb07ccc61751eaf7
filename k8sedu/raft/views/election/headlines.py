"""The headline above the picture: what has happened so far, never what is still to come.

A state that needs attention, such as two leaders or no quorum, comes first. Otherwise the headline
is the latest news, which is worded so that it stays true until the next.
"""

from collections.abc import Callable
from operator import itemgetter
from typing import NamedTuple

from k8sedu.language import Words, inflect, join_with_and, say
from k8sedu.raft.frames import GroupFrame, NodeFrame, frame_of
from k8sedu.raft.views.election.events import Event
from k8sedu.raft.views.election.partitions import majority_of, reaches_quorum, sides_of
from k8sedu.raft.views.election.races import Race, Races, group_by_term, is_split
from k8sedu.raft.views.moment import (
    Past,
    configuration,
    count_share,
    running,
)
from k8sedu.raft.views.words import format_entry_command
from k8sedu.stage.layout.sentence_room import fits_headline
from k8sedu.trace import Step

MAX_NAMED_SERVERS = 3
"""A headline counts more servers than this, instead of naming them."""


class HeadlineFacts(NamedTuple):
    """The facts from earlier steps; see `Account`."""

    races: Races
    is_settled: bool
    group: NodeFrame
    led: tuple[int, str]
    news: Words


def leaders(frame: GroupFrame) -> list[str]:
    """Return the running servers that act as leaders, oldest term first."""
    nodes = (
        node
        for node in frame["nodes"].values()
        if node["role"] == "leader" and node["status"] == "up"
    )
    return [node["id"] for node in sorted(nodes, key=lambda node: node["term"])]


def choose_headline(facts: HeadlineFacts, frame: GroupFrame, past: Past) -> Words:
    """Return the headline of a frame."""
    leader_names = leaders(frame)
    if len(leader_names) > 1:
        return _describe_rival_leaders(leader_names, frame)
    if not running(frame):
        return Words("No server is running", "没有服务器在运行")
    share = count_share(frame, facts.group, running(frame))
    if share.size and share.number < past.quorum(share.size):
        return say("No quorum: {why}", "不足法定人数：{why}", why=share.describe_running())
    # A race is one candidate's attempt to win one term.
    latest_races = group_by_term(facts.races)[-1] if facts.races else ()
    if latest_races and not any(race.is_won for race in latest_races):
        if open_races := tuple(race for race in latest_races if race.is_open(frame)):
            # The result of a term concerns all its candidates, including those that gave up.
            has_result = facts.is_settled and not open_races[0].is_pre
            named_races = latest_races if has_result else open_races
            return _describe_election(named_races, is_settled=facts.is_settled)
        if not leader_names and any(_is_last_word(race, frame) for race in latest_races):
            return _describe_election(latest_races, is_settled=True)  # its candidates have given up
    return facts.news if leader_names else _describe_missing_leader(facts, frame)


def _is_last_word(race: Race, frame: GroupFrame) -> bool:
    """Return whether a lost election still describes its candidate: same term, same voters."""
    node = frame["nodes"][race.candidate]
    return not race.is_pre and (node["term"], node["voters"]) == (race.term, race.voters)


def _describe_rival_leaders(leader_names: list[str], frame: GroupFrame) -> Words:
    if len(leader_names) > 2:
        return say(
            "{k} servers act as leaders", "{k} 台服务器都自认为是领导者", k=len(leader_names)
        )
    old, new = (frame["nodes"][name] for name in leader_names)
    # After force_new_cluster, the old leader can have a majority of other voters.
    has_old_majority = old["id"] in majority_of(frame) or old["id"] in majority_of(frame, old)
    if not has_old_majority and reaches_quorum(frame, new["id"]):
        return say(
            "Two leaders: only {n} has a majority", "两个领导者：只有 {n} 拥有多数派", n=new["id"]
        )
    with_terms = say(
        "Two leaders: {a} in term {s}, {b} in term {t}",
        "两个领导者：任期 {s} 的 {a}，任期 {t} 的 {b}",
        a=old["id"],
        s=old["term"],
        b=new["id"],
        t=new["term"],
    )
    if fits_headline(with_terms):
        return with_terms
    return say("Two leaders: {n}", "两个领导者：{n}", n=join_with_and(leader_names))


def _describe_election(races: Races, *, is_settled: bool) -> Words:
    names = [race.candidate for race in races]
    subject = (
        join_with_and(names)
        if len(names) <= MAX_NAMED_SERVERS
        else say("{k} candidates", "{k} 个候选人", k=len(names))
    )
    if races[0].is_pre:
        template = Words("PreVote: {who} would like term {t}", "预投票：{who} 试探任期 {t}")
    elif is_settled and is_split(races):
        template = Words("Term {t} splits the vote", "任期 {t} 选票分裂")
    elif is_settled:
        template = Words("{who} {get} no quorum in term {t}", "{who} 在任期 {t} 未达到法定人数")
    elif len(races) > 1:
        template = Words("{who} compete in term {t}", "{who} 竞选任期 {t}")
    else:
        template = Words("{who} asks for votes in term {t}", "{who} 在任期 {t} 请求投票")
    return say(*template, who=subject, get=inflect(len(races), "gets", "get"), t=races[0].term)


def _describe_missing_leader(facts: HeadlineFacts, frame: GroupFrame) -> Words:
    _, name = facts.led
    if name and facts.group["voters"] == (facts.group["id"],) and not facts.group["outgoing"]:
        return say(
            "No leader: {id} is the only voter", "没有领导者：只有 {id} 有投票权", **facts.group
        )
    if not name:
        return Words(
            "No leader yet: the election timers run down", "还没有领导者：选举定时器在倒计时"
        )
    # A stopped server keeps the role in which it has crashed.
    node = frame["nodes"][name]
    status = node["status"] if node["role"] == "leader" else None
    if status == "stopped":
        return say(
            "The leader {n} is down: no more heartbeats", "领导者 {n} 宕机：心跳停止", n=name
        )
    if status == "paused":
        return say(
            "The leader {n} is paused: no more heartbeats", "领导者 {n} 暂停：心跳停止", n=name
        )
    return say("{n} no longer leads: there is no leader", "{n} 不再领导：现在没有领导者", n=name)


# -- news ------------------------------------------------------------------------------------------


def find_news(event: Event, races: Races) -> Words | None:
    """Return what an event adds to the story; None if it is not worth a headline."""
    frame = frame_of(event.last)
    latest_news = None
    for step in event.steps:
        if step.kind == "become_leader":
            return _describe_win(step, races)
        if step.kind == "truncate" and (dropped := _describe_dropped_value(step.actor, event)):
            latest_news = dropped
        elif step.kind == "become_follower":
            latest_news = _describe_step_down(step.actor, event) or latest_news
        elif step.kind == "change_membership":
            latest_news = _describe_new_members(event) or latest_news
        elif step.kind in NEWS_TEMPLATES:
            latest_news = say(*NEWS_TEMPLATES[step.kind], n=step.actor)
        elif step.kind in NEWS_WRITERS:
            latest_news = NEWS_WRITERS[step.kind](step, frame) or latest_news
    return latest_news


def describe_restarts(names: tuple[str, ...]) -> Words:
    """Return the news of servers that have restarted, with no other news in between."""
    if len(names) == 1:
        return say("{n} restarts as a follower", "{n} 重启，成为跟随者", n=names[0])
    subject = (
        join_with_and(names)
        if len(names) <= MAX_NAMED_SERVERS
        else say("{k} servers", "{k} 台服务器", k=len(names))
    )
    return say("{n} restart as followers", "{n} 重启，成为跟随者", n=subject)


def _describe_win(step: Step, races: Races) -> Words:
    term = step.detail["term"]
    previous_races = [race for race in races if race.term == term - 1 and not race.is_pre]
    if is_split(tuple(previous_races)):
        return say(
            "Term {s} splits the vote, term {t} elects {n}",
            "任期 {s} 选票分裂，任期 {t} 选出 {n}",
            s=term - 1,
            t=term,
            n=step.actor,
        )
    return say("Term {t} elects {n}", "任期 {t} 选出 {n}", t=term, n=step.actor)


def _describe_step_down(name: str, event: Event) -> Words | None:
    """Say that a leader has given way to a higher term; a candidate that does so is no news."""
    if event.before is None:
        return None
    old = event.before["nodes"][name]
    term = frame_of(event.last)["nodes"][name]["term"]
    if old["role"] != "leader" or term <= old["term"]:
        return None
    return say("{n} steps down: term {t} is higher", "{n} 退位：任期 {t} 更高", n=name, t=term)


def _describe_new_members(event: Event) -> Words | None:
    """Announce a change once; a server that learns of it later is no news."""
    read_members = itemgetter("voters", "outgoing", "learners")
    members = read_members(configuration(frame_of(event.last)))
    if event.before is not None and read_members(configuration(event.before)) == members:
        return None
    return Words("The membership changes", "集群成员变更")


def _describe_dropped_value(name: str, event: Event) -> Words | None:
    """Name the value that a follower has dropped, if it is exactly one."""
    old_log = event.before["nodes"][name]["log"] if event.before else ()
    node = frame_of(event.last)["nodes"][name]
    remaining = {(term, index) for term, index, _, _ in node["log"]}
    values = [
        data
        for term, index, kind, data in old_log
        if kind == "normal"
        and data
        and (term, index) not in remaining
        and index > node["snapshot_index"]
    ]
    if len(values) != 1:
        return None
    value = format_entry_command(values[0])
    if value.isalpha():  # without quotes, "old" would read as a part of the sentence
        value = f"“{value}”"
    return say(
        "{n} drops {v}: it conflicts with the leader", "{n} 丢弃与领导者冲突的 {v}", n=name, v=value
    )


def _describe_append(step: Step, frame: GroupFrame) -> Words | None:
    node = frame["nodes"].get(step.actor)
    if node is None or node["role"] != "leader" or not node["log"]:
        return None
    _, _, kind, data = node["log"][-1]
    if kind != "normal" or data != step.detail.get("command") or "index" not in step.detail:
        return None
    value = format_entry_command(data)
    return say("{n} appends {v} to its log", "{n} 把 {v} 追加到日志", n=step.actor, v=value)


def _describe_commit(step: Step, frame: GroupFrame) -> Words | None:
    if step.detail.get("by") != "majority":
        return None
    node = frame["nodes"][step.actor]
    # The frame's log begins with the first entry after the snapshot.
    position = step.detail["index"] - node["snapshot_index"] - 1
    if not 0 <= position < len(node["log"]):
        return None
    _, _, kind, data = node["log"][position]
    if kind != "normal" or not data:
        return None
    return say("{n} commits {v}", "{n} 提交了 {v}", n=step.actor, v=format_entry_command(data))


def _describe_partition(step: Step, frame: GroupFrame) -> Words:
    sides = sorted(sides_of(frame), key=len)
    if len(sides) != 2 or len(frame["nodes"]) > 7:
        return _describe_cut(step, side_count=len(sides))
    smaller, larger = map(join_with_and, sides)
    template = Words("A partition cuts {a} off from {b}", "网络分区把 {a} 与 {b} 隔开")
    # A count says more than a list of names of which only a few letters are left.
    if not fits_headline(say(*template, a=smaller, b=larger)) and len(sides[1]) > 1:
        larger = Words("the others", "其余服务器")
    if not fits_headline(say(*template, a=smaller, b=larger)) and len(sides[0]) > 1:
        smaller = say("{k} servers", "{k} 台服务器", k=len(sides[0]))
    return say(*template, a=smaller, b=larger)


def _describe_cut(step: Step, *, side_count: int) -> Words:
    if side_count > 1:
        return Words("The network is partitioned", "网络发生分区")
    if "sender" in step.detail:
        return say(
            "The link from {sender} to {receiver} is cut",
            "{sender} 到 {receiver} 的链路断开",
            **step.detail,
        )
    return Words("Some links are cut", "部分链路断开")


def _describe_heal(_: Step, frame: GroupFrame) -> Words:
    if frame["blocked"]:
        return Words("Some links are restored, but not all", "部分链路已恢复，其余仍断开")
    return Words("The network is restored", "网络已恢复")


def _describe_absence(step: Step, frame: GroupFrame) -> Words:
    """Count the running voters. Every later change of this count is news, too."""
    share = count_share(frame, configuration(frame), running(frame))
    verb = Words("crashes", "崩溃") if step.kind == "crash" else Words("is paused", "暂停")
    return say(
        "{n} {stops}: {share} {verb} running",
        "{n} {stops}：{share}在运行",
        n=step.actor,
        stops=verb,
        share=share.describe(),
        verb=inflect(share.number, "is", "are"),
    )


def _describe_violation(step: Step, _: GroupFrame) -> Words:
    name = str(step.detail.get("invariant", "an invariant")).replace("_", " ")
    return say("{a} is violated", "不变式被违反：{b}", a=name.capitalize(), b=name)


NEWS_TEMPLATES = {
    "resume": Words("{n} resumes", "{n} 恢复运行"),
    "force_new_cluster": Words("{n} forms a new group", "{n} 自成一个新集群"),
    "truncate": Words(
        "{n} drops entries that conflict with the leader", "{n} 丢弃与领导者冲突的条目"
    ),
    "restore_snapshot": Words("{n} loads a snapshot", "{n} 载入快照"),
}
NEWS_WRITERS: dict[str, Callable[[Step, GroupFrame], Words | None]] = {
    "client_request": _describe_append,
    "receive_client_request": _describe_append,
    "commit": _describe_commit,
    "crash": _describe_absence,
    "pause": _describe_absence,
    "partition": _describe_partition,
    "heal": _describe_heal,
    "violation": _describe_violation,
}
