"""Captions of faults in servers, disks, clocks and the network, and of their consequences for the
group.

In a moment `m`, `m.old` and `m.node` are the acting server's state before and after the step.
"""

from collections.abc import Callable
from typing import cast

from k8sedu.language import Words, inflect, join_with_and, join_with_commas, plural, say, sentences
from k8sedu.raft.algorithm.rules import RULES
from k8sedu.raft.faults import FAULTS
from k8sedu.raft.frames import GroupFrame, NodeFrame
from k8sedu.raft.safety.invariants import INVARIANTS
from k8sedu.raft.views.moment import (
    Moment,
    Past,
    configuration,
    count_share,
    has_quorum,
    is_voter,
    last_entry,
    leader_of,
    reachable,
    reaches_quorum,
    running,
)
from k8sedu.raft.views.narration.missing_rules import describe_rules_off
from k8sedu.raft.views.narration.violations import translate_violation
from k8sedu.raft.views.words import MESSAGE_WORDS, ROLE_NAMES, choose_caption
from k8sedu.sim.network_faults import list_sides
from k8sedu.trace import Frozen

# -- start and end -----------------------------------------------------------------------------


def start(m: Moment) -> Words:
    """Explain that the run starts without a leader, and which rules are switched off."""
    size = len(m.after["nodes"])
    if m.past.off:
        return _explain_start_without_rules(size, m.past)
    if leader := leader_of(m.after):
        return say(
            "**{n} leads term {t} at the start.**",
            "**开始时 {n} 是任期 {t} 的领导者。**",
            n=leader["id"],
            t=leader["term"],
        )
    if stopped := [name for name, node in m.after["nodes"].items() if node["status"] == "stopped"]:
        return say(
            "**{n} {verb} down at the start,** and there is no leader. A candidate needs {k} votes.",
            "**开始时 {n} 已宕机，**也没有领导者。候选人需要 {k} 票。",
            n=join_with_and(stopped),
            verb=inflect(len(stopped), "is", "are"),
            k=m.past.quorum(len(configuration(m.after)["voters"])),
        )
    if size <= 1:
        return Words(
            "**One server starts:** it is the only member, so its own vote is a majority.",
            "**只有一台服务器启动：**组里只有它自己，自己的一票就是多数。",
        )
    return say(
        "**{size} servers start:** there is no leader yet. A server requests votes when its"
        " election timer runs out.",
        "**{size} 台服务器启动：**还没有领导者。服务器的选举定时器到期，它就请求投票。",
        size=size,
    )


def _explain_start_without_rules(size: int, past: Past) -> Words:
    if len(past.off) == 1:
        rules = Words("one rule of Raft", "一条 Raft 规则")
    else:
        rules = say("{k} rules of Raft", " {k} 条 Raft 规则", k=len(past.off))
    return say(
        "**{start}, with {rules} switched off:** {instead}.",
        "**{size} 台服务器启动，有{rules}被关闭：**{instead}。",
        size=size,
        start=plural(size, "server starts", "servers start"),
        rules=rules,
        instead=describe_rules_off(past),
    )


def end(m: Moment) -> Words:
    """Describe the state at the end of the run."""
    commit = max((node["commit_index"] for node in m.after["nodes"].values()), default=0)
    if not commit:
        return end_without_logs(m.after)
    return say(
        "**The run ends:** {who}, and everything up to index {i} is committed.",
        "**运行结束：**{who}，到索引 {i} 为止都已提交。",
        who=_describe_leader(m.after),
        i=commit,
    )


def end_without_logs(frame: GroupFrame) -> Words:
    """Describe the end of a run whose picture has no logs, and so no index to point at."""
    leader = leader_of(frame)
    follower_note = Words("", "")
    if leader and len(frame["nodes"]) > 1:
        follower_state = "up", leader["id"], leader["term"]
        others = (node for node in frame["nodes"].values() if node is not leader)
        if all((node["status"], node["leader"], node["term"]) == follower_state for node in others):
            follower_note = Words(", and every other server follows it", "，其余服务器都跟随它")
    return say(
        "**The run ends:** {who}{rest}.",
        "**运行结束：**{who}{rest}。",
        who=_describe_leader(frame),
        rest=follower_note,
    )


def _describe_leader(frame: GroupFrame) -> Words:
    leader = leader_of(frame)
    if leader is None:
        return Words("there is no leader", "没有领导者")
    if claim := describe_outdated_leader(leader, frame):
        return claim
    if leader["status"] == "paused":
        return say("the leader {id} is paused", "领导者 {id} 处于暂停状态", **leader)
    return say("{l} leads term {t}", "{l} 是任期 {t} 的领导者", l=leader["id"], t=leader["term"])


def describe_outdated_leader(leader: NodeFrame, frame: GroupFrame) -> Words | None:
    """Describe a leader whose term a majority has left. Return None for any other leader."""
    voters = configuration(frame)["voters"]
    terms = [node["term"] for name, node in frame["nodes"].items() if name in voters]
    if 2 * sum(term > leader["term"] for term in terms) <= len(voters):
        return None
    return say(
        "{n} does not know that its term {t} is over",
        "{n} 还不知道它的任期 {t} 已经结束",
        n=leader["id"],
        t=leader["term"],
    )


def violation(m: Moment) -> Words:
    """Describe the violation of an invariant."""
    name = str(m.get("invariant", ""))
    statement_zh = INVARIANTS[name].says.zh.rstrip("。") if name in INVARIANTS else "这个不变式"
    title = name.replace("_", " ").capitalize()
    message = translate_violation(str(m.get("message", "")))
    if student_mistake := m.get("mistake"):
        mistake_en, mistake_zh = student_mistake
        return say(
            "**{name} is violated:** {message} The reason: {en}",
            "**违反了 {name}：**{message}原因：{zh}",
            name=title,
            message=message,
            en=mistake_en.replace("**", ""),
            zh=mistake_zh.replace("**", ""),
        )
    return say(
        "**{name} is violated:** {message}{missing}",
        "**违反了 {name}（{promise}）：**{message}{missing}",
        name=title or "An invariant",
        promise=statement_zh,
        message=message,
        missing=_quote_missing_rules(m.past),
    )


def _quote_missing_rules(past: Past) -> Words:
    rules = [RULES[rule].says for rule in past.off if RULES[rule].guards == "safety"]
    if not rules:
        return Words("", "")
    english = " ".join(rule.en for rule in rules)
    chinese = "".join(rule.zh for rule in rules)
    return Words(f" The missing rule: {english}", f"缺少的规则：{chinese}")


def mistake(m: Moment) -> Words:
    """Explain what is wrong with the answer of a student's function."""
    return Words(str(m.get("en")), str(m.get("zh")))


# -- servers ---------------------------------------------------------------------------------------


def crash(m: Moment) -> Words:
    """Explain that a server crashes."""
    names = {
        "who": Words("The leader ", "领导者 ") if m.old["role"] == "leader" else "",
        "n": m.actor,
    }
    brief = say("**{who}{n} crashes.**", "**{who}{n} 崩溃。**", **names)
    if m.is_forced:
        return say("**{who}{n} is stopped.**", "**{who}{n} 被停止。**", **names)
    lead = brief
    if kept := _name_persistent_state(m):
        lead = say(
            "**{who}{n} crashes;** its disk keeps {kept}.",
            "**{who}{n} 崩溃：**只有磁盘上的{kept}保留下来。",
            kept=kept,
            **names,
        )
    if m.old["disk_busy_until_us"] is not None:
        return sentences(lead, Words("The write in progress is lost.", "正在写盘的内容丢失了。"))
    if not m.is_settled or not is_voter(configuration(m.after), m.actor):
        return lead
    survivors = _describe_survivors(m)
    return choose_caption(sentences(lead, survivors), sentences(brief, survivors))


def writes_lost(m: Moment) -> Words:
    """Explain which writes are lost because the disk confirmed them too early."""
    return say(
        "**{n}’s disk has lost its last {writes},** confirmed but not stored. Term {t} and a log"
        " up to index {i} remain.",
        "**{n} 的磁盘丢了最后 {number} 次写入：**它确认过，却没有存好。只剩下任期 {t} 和到索引 {i} 的"
        "日志。",
        n=m.actor,
        writes="write" if m.get("writes") == 1 else plural(m.get("writes", 0), "write"),
        number=m.get("writes", 0),
        t=m.get("term", 0),
        i=m.get("last_index", 0),
    )


def _name_persistent_state(m: Moment) -> Words | None:
    """Name what the disk of a crashing server keeps in full, if anything."""
    names_by_rule = {
        "term_persistence": Words("term", "任期"),
        "vote_persistence": Words("vote", "投票"),
        "log_persistence": Words("log", "日志"),
    }
    names = [name for rule, name in names_by_rule.items() if rule not in m.past.off]
    if not names or m.step.index in m.past.lossy_crashes:
        return None
    english = join_with_and(name.en for name in names).en
    chinese = names[-1].zh
    if len(names) > 1:
        chinese = "、".join(name.zh for name in names[:-1]) + "和" + chinese
    return Words(english, chinese)


def _describe_survivors(m: Moment) -> Words:
    share = count_share(m.after, configuration(m.after), running(m.after))
    quorum = m.past.quorum(share.size)
    values = {
        "left": share.describe(),
        "verb": inflect(share.number, "is", "are"),
        "need": quorum,
    }
    if not running(m.after):
        return Words("No server is running.", "没有服务器在运行。")
    if share.number < quorum:
        return say(
            "{left} {verb} running, but a quorum is {need}.",
            "{left}在运行，但法定人数是 {need}。",
            **values,
        )
    if not has_quorum(m.after, m.past):
        return say(
            "{left} {verb} running, but none reaches a quorum.",
            "{left}在运行，但谁也联系不到法定人数。",
            **values,
        )
    return say(
        "{left} {verb} running, and a quorum is {need}.",
        "{left}在运行，法定人数是 {need}。",
        **values,
    )


def restart(m: Moment) -> Words:
    """Explain that a server restarts from its disk."""
    index, _ = last_entry(m.node)
    if m.is_forced:
        return say(
            "**{n} restarts from a rewritten disk** with term {t}. The end of its log, up to index"
            " {i}, makes it the only member.",
            "**{n} 从改写过的磁盘重新启动，**任期为 {t}。日志末尾（到索引 {i}）的条目使它成为唯一的成员。",
            n=m.actor,
            t=m.node["term"],
            i=index,
        )
    log = say("a log up to index {i}", "到索引 {i} 的日志", i=index)
    lead = say(
        "**{n} restarts** with term {t} and {log} from its disk.",
        "**{n} 重新启动：**磁盘上保存着任期 {t} 和{log}。",
        n=m.actor,
        t=m.node["term"],
        log=log if index else Words("an empty log", "空的日志"),
    )
    if m.node["commit_index"] >= index:
        return lead
    return sentences(
        lead, Words("It must relearn what is committed.", "哪些条目已提交，需要重新获知。")
    )


def pause(m: Moment) -> Words:
    """Explain that a server is paused."""
    is_leader = m.node["role"] == "leader"
    consequence = (
        Words(
            "it still considers itself leader, but sends no messages.",
            "它还以为自己是领导者，但不再发送消息。",
        )
        if is_leader
        else Words(
            "it keeps its memory, and messages to it wait.",
            "它的内存状态不变，收到的消息先排队等待。",
        )
    )
    return say(
        "**{n} is paused,** like a process in a long garbage collection: {so}",
        "**{n} 暂停，**好比进程在做很长的 GC：{so}",
        n=m.actor,
        so=consequence,
    )


def resume(m: Moment) -> Words:
    """Explain that a paused server resumes."""
    return say(
        "**{n} resumes:** it is unaware of the pause, so it still acts as {role} of term {t}.",
        "**{n} 恢复运行：**它不知道自己暂停过，仍以为自己是任期 {t} 的{role}。",
        n=m.actor,
        role=ROLE_NAMES[m.node["role"]],
        t=m.node["term"],
    )


def disk_written(m: Moment) -> Words:
    """Explain that a disk write is complete."""
    entry_count = m.get("entries", 0)
    lead = say("**{n}’s disk write is complete.**", "**{n} 写盘完成。**", n=m.actor)
    if entry_count:
        lead = say(
            "**{n} has written {e} to its disk.**",
            "**{n} 已把 {k} 个条目写入磁盘。**",
            n=m.actor,
            e=plural(entry_count, "entry", "entries"),
            k=entry_count,
        )
    # A leader sends its entries while it writes them.
    if m.list_sent("append_entries_reply", "request_vote_reply"):
        return sentences(lead, Words("Only now can it reply.", "现在才可以回复。"))
    if m.list_sent("request_vote"):
        return sentences(lead, Words("Only now can it request votes.", "现在才可以请求投票。"))
    return lead


def clock_drift(m: Moment) -> Words:
    """Explain that a server's clock drifts."""
    ppm = m.get("ppm", 0)
    if not ppm:
        return say("**{n}’s clock runs at normal speed.**", "**{n} 的时钟速度正常。**", n=m.actor)
    speed = Words("fast", "偏快") if ppm > 0 else Words("slow", "偏慢")
    return say(
        "**{n}’s clock runs {way}** by {percent:g} %, and so do its timers.",
        "**{n} 的时钟{way}**（{percent:g}%）：它的定时器也一样。",
        n=m.actor,
        way=speed,
        percent=abs(ppm) / 10_000,
    )


# -- the network -----------------------------------------------------------------------------------


def partition(m: Moment) -> Words:
    """Explain that the network is partitioned."""
    # A step with a sender cuts one direction of one link. The other may be cut already.
    if (m.get("receiver"), m.get("sender")) in m.after["blocked"]:
        return say(
            "**{sender} and {receiver} are cut off** from each other in both directions.",
            "**{sender} 与 {receiver} 之间的链路**双向都断了。",
            **m.step.detail,
        )
    if m.get("sender"):
        return say(
            "**The link from {a} to {b} is cut,** in this direction only.",
            "**{a} 到 {b} 的链路断了，**只断这个方向。",
            a=m.get("sender"),
            b=m.get("receiver"),
        )
    groups = list_sides(m.step._replace(frame=cast("Frozen", m.after)))
    sides = " | ".join(" ".join(group) for group in groups) or "?"
    lead = say("**The network splits: {sides}.**", "**网络分裂：{sides}。**", sides=sides)
    if not m.is_settled or not m.after["nodes"]:
        return lead
    return choose_caption(sentences(lead, _describe_quorum_side(m, groups)), lead)


def _describe_quorum_side(m: Moment, groups: tuple[tuple[str, ...], ...]) -> Words:
    frame = m.after
    group = configuration(frame)
    voters = {name for name in running(frame) if is_voter(group, name)}
    hubs_by_side = (
        [name for name in side if name in voters and reaches_quorum(frame, name, m.past)]
        for side in groups
    )
    hubs = [names[0] for names in hubs_by_side if names]
    if len(hubs) > 1:
        return Words("More than one side has a quorum.", "不止一边达到法定人数。")
    if hubs:
        share = count_share(frame, frame["nodes"][hubs[0]], reachable(frame, hubs[0]))
        return say(
            "Only the side of {n} has a quorum: {n} reaches {share}.",
            "只有 {n} 这一边达到法定人数：{n} 能联系到 {share}。",
            n=hubs[0],
            share=share.describe(),
        )
    shares = (count_share(frame, group, running(frame).intersection(side)) for side in groups)
    if any(share.number >= m.past.quorum(share.size) for share in shares):
        return Words(
            "No server reaches a quorum, because a link within a side is cut, too.",
            "没有服务器能联系到法定人数，因为同一边之内也有链路断开。",
        )
    return Words(
        "No side has a quorum of running voters.", "哪一边运行中的投票成员都不足法定人数。"
    )


def heal(m: Moment) -> Words:
    """Explain that some or all links are restored."""
    if m.before is not m.after and not m.before["blocked"]:
        return Words("**Nothing to restore:** no link is cut.", "**无需恢复：**没有断开的链路。")
    if m.after["blocked"]:
        return Words(
            "**One cut ends,** but some links are still down.", "**一处断开已恢复，**其余仍断着。"
        )
    voters = (name for name in running(m.after) if is_voter(configuration(m.after), name))
    terms = sorted({m.server(name)["term"] for name in voters})
    term_note = (
        say(
            " The terms of the running voters range from {a} to {b}.",
            "运行中的投票成员处于任期 {a} 到 {b}。",
            a=terms[0],
            b=terms[-1],
        )
        if len(terms) > 1
        else Words("", "")
    )
    return say("**The network is restored.**{meet}", "**网络已完全恢复。**{meet}", meet=term_note)


def network(m: Moment) -> Words:
    """Describe the new settings of the network."""
    changes = [
        _NETWORK_SETTINGS[name](value)
        for name, value in m.step.detail.items()
        if name in _NETWORK_SETTINGS
    ]
    return say(
        "**The network changes:** {what}.",
        "**网络状况改变：**{what}。",
        what=(join_with_commas(changes) if changes else Words("back to normal", "恢复正常")),
    )


_NETWORK_SETTINGS: dict[str, Callable[[float], Words]] = {
    "loss": lambda v: say("{p:g} % of messages are lost", "{p:g}% 的消息会丢失", p=100 * v),
    "duplication": lambda v: say(
        "{p:g} % of messages arrive twice", "{p:g}% 的消息会重复到达", p=100 * v
    ),
    "reordering": lambda v: (
        Words("messages may overtake each other", "消息可能乱序")
        if v
        else Words("messages keep their order", "消息保持顺序")
    ),
}


def message_lost(m: Moment) -> Words:
    """Explain that a message is lost."""
    message = m.message
    kind_name = m.get("message_kind") or (message["kind"] if message else "")
    kind = MESSAGE_WORDS.get(str(kind_name), Words("message", "消息"))
    if message and kind_name == "request_vote_reply":
        kind = Words("refusal", "拒绝投票的回复") if message["reject"] else Words("vote", "选票")
    sender = m.get("sender") or (message["sender"] if message else "?")
    cause = str(m.get("why", "?"))
    why = _LOSSES.get(cause, Words(cause, cause))
    return say(
        "**Lost: {kind} from {a} to {b},** {why}. A sender gets no notice of a loss.",
        "**丢失：{a} 发给 {b} 的 {kind}，**{why}。发送方不会得到通知。",
        kind=kind,
        a=sender,
        b=m.actor,
        why=why,
    )


_LOSSES = {
    "lost by the network": Words("somewhere in the network", "丢在网络里"),
    "partition": Words("on a cut link", "因为链路断开"),
    "receiver is down": Words("because the receiver is down", "因为接收方已停止"),
    "dropped on purpose": Words("dropped on purpose", "被人为丢弃"),
}


def message_duplicated(m: Moment) -> Words:
    """Explain that the network has copied a message."""
    return say(
        "**The network duplicates a message to {n}.**",
        "**网络复制了一条发给 {n} 的消息。**",
        n=m.actor,
    )


def explain_fault_step(m: Moment) -> Words:
    """Return a fault's own caption; empty for a step that is not a fault."""
    kind = FAULTS.index_by_step().get(m.step.kind)
    if kind is None:
        return Words("", "")
    if m.step.kind == "unsafe_disk" and not m.get("writes"):
        return say("**{n}’s disk is safe again.**", "**{n} 的磁盘恢复可靠。**", n=m.actor)
    return kind.explain(m.actor, m.step.detail)


CAPTIONS: dict[str, Callable[[Moment], Words]] = {
    "start": start,
    "end": end,
    "violation": violation,
    "mistake": mistake,
    "crash": crash,
    "writes_lost": writes_lost,
    "restart": restart,
    "pause": pause,
    "resume": resume,
    "disk_written": disk_written,
    "clock_drift": clock_drift,
    "partition": partition,
    "heal": heal,
    "network": network,
    "message_lost": message_lost,
    "message_dropped": message_lost,
    "message_duplicated": message_duplicated,
}
"""Kind of step → caption, for those that depend on the state of the group."""
