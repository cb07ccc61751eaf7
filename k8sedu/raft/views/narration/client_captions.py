"""Captions of membership changes, client requests and reads.

In a moment `m`, `m.old` and `m.node` are the acting server's state before and after the step.
"""

from collections.abc import Callable
from operator import itemgetter

from k8sedu.language import Words, as_bilingual, join_with_and, say, sentences
from k8sedu.raft.faults.orders import BUSY
from k8sedu.raft.faults.reasons import REASONS
from k8sedu.raft.views.moment import Moment, context, is_voter, last_entry, log_position
from k8sedu.raft.views.words import choose_caption, command, format_entry_command
from k8sedu.text.templates import values_of

_read_members = itemgetter("voters", "outgoing", "learners")

# -- membership ------------------------------------------------------------------------------------


def propose_change(m: Moment) -> Words:
    """Explain that a leader appends a membership change to its log."""
    names = {"n": m.actor, "change": m.get("change", "?")}
    if m.before is not m.after and last_entry(m.node) == last_entry(m.old):
        return say(
            "**The membership change is rejected:** {why}.",
            "**成员变更被拒绝：**{why}。",
            why=explain_rejection(m),
        )
    brief = say("**{n} proposes a membership change.**", "**{n} 提议成员变更。**", **names)
    proposal = say(
        "**{n} proposes a membership change:** {change}.",
        "**{n} 提议成员变更：**{change}。",
        **names,
    )
    if _read_members(m.node) != _read_members(m.old):
        return choose_caption(proposal, brief)
    rule = Words("A change takes effect once it is committed.", "变更提交后才生效。")
    return choose_caption(sentences(proposal, rule), proposal, brief)


def change_membership(m: Moment) -> Words:
    """Explain that a new configuration takes effect."""
    voters = m.get("voters", ())
    outgoing = m.get("outgoing", ())
    if outgoing:
        return say(
            "**{n} enters the joint configuration:** it needs majorities of both {new} and {old}.",
            "**{n} 进入 joint configuration（联合配置）：**每个决定都需要新成员 {new} 的多数，"
            "以及旧成员 {old} 的多数。",
            n=m.actor,
            new=" ".join(voters),
            old=" ".join(outgoing),
        )
    learners = m.node["learners"]
    learner_note = (
        say(
            " Learners: {l}.",
            "学习者：{l}。",
            l=join_with_and(learners),
        )
        if learners
        else Words("", "")
    )
    quorum_note = (
        Words("decides alone", "独自做决定")
        if len(voters) == 1
        else say(
            "vote, and a decision needs {need} of them",
            "有投票权，每个决定需要其中 {need} 个",
            need=m.past.quorum(len(voters)),
        )
    )
    return say(
        "**{n} switches its membership:** {v} {decide}.{also}",
        "**{n} 切换成员配置：**{v} {decide}。{also}",
        n=m.actor,
        v=join_with_and(voters),
        decide=quorum_note,
        also=learner_note,
    )


def refuse_change(m: Moment) -> Words:
    """Explain that a leader refuses a membership change."""
    return say(
        "**{n} rejects the membership change:** {why}.",
        "**{n} 拒绝成员变更：**{why}。",
        n=m.actor,
        why=_translate_refusal(str(m.get("why", "?"))),
    )


def _translate_refusal(reason: str) -> Words:
    return _REFUSED_CHANGES.get(reason, Words(reason, reason))


_REFUSED_CHANGES = {
    "no entry of the leader's own term is committed yet": Words(
        "no entry of the leader’s own term is committed yet", "领导者还没有提交过自己任期的条目"
    ),
    "an earlier change is not applied yet": Words(
        "an earlier change is not applied yet", "前一个变更还没有执行"
    ),
    "must transition out of joint config first": Words(
        "the group is still in a joint configuration", "集群还处在联合配置中"
    ),
    "not in joint state; refusing empty conf change": Words(
        "the group is not in a joint configuration", "集群不在联合配置中"
    ),
    "removed all voters": Words("it would remove all voters", "这会移除所有有投票权的成员"),
}

# -- reads and clients -----------------------------------------------------------------------------


def client_request(m: Moment) -> Words:
    """Explain that a client, or the scenario itself, sends a request."""
    request = command(str(m.get("command", "")))
    if m.get("accepted") is False:
        return say(
            "**“{c}” is rejected:** {why}.",
            "**“{c}”被拒绝：**{why}。",
            c=request,
            why=explain_rejection(m),
        )
    if m.get("to"):
        is_retry = m.get("attempt", 1) > 1
        verb = Words("retries with", "再次请求") if is_retry else Words("asks", "请求")
        return say(
            "**{c} {verb} {to}:** {r}, its request number {s}.",
            "**{c} {verb} {to}：**{r}，它的第 {s} 个请求。",
            c=m.actor,
            verb=verb,
            to=m.get("to"),
            r=request,
            s=m.get("serial"),
        )
    return say(
        "**{n} accepts the request {c}:** {append}.",
        "**{n} 接受请求 {c}：**{append}。",
        n=m.actor,
        c=request,
        append=_describe_append(m),
    )


def _describe_append(m: Moment) -> Words:
    template = Words("it appends it to its log at index {i}", "写入自己日志的索引 {i}")
    if m.list_sent("append_entries"):
        template = Words(
            "it appends it to its log at index {i} and sends AppendEntries",
            "写入自己日志的索引 {i}，并发送 AppendEntries",
        )
    return say(*template, i=m.get("index", last_entry(m.node)[0]))


def explain_rejection(m: Moment) -> Words:
    """Return why a request is rejected."""
    if m.get("why") is None and m.node["role"] == "leader":
        if not is_voter(m.node, m.actor):
            return say("{n} has no vote", "{n} 没有投票权", n=m.actor)
        return say("{n} is transferring leadership", "{n} 正在移交领导权", n=m.actor)
    if m.get("why") is None and m.actor:
        return say("{n} is not the leader", "{n} 不是领导者", n=m.actor)
    busy = values_of(BUSY, str(m.get("why", "")))
    # The trace stores the reason as text, so the server and its status come from the template.
    if busy is None and m.get("why") not in (None, "no leader"):
        return as_bilingual(m.get("why"))
    if busy is None:
        return REASONS["no_leader"]
    chinese = {"stopped": "已停止", "paused": "已暂停", "up": "正忙"}
    return say(
        "{n} is {s}",
        "{n} {zh}",
        n=busy["server"],
        s=busy["status"],
        zh=chinese.get(busy["status"], ""),
    )


def receive_client_request(m: Moment) -> Words:
    """Explain that a server accepts a request or a read, or redirects the client."""
    request = command(str(m.get("command", "")))
    client = m.get("sender") or Words("the request", "这个请求")
    if not m.get("accepted", True) and m.node["role"] == "leader":
        return say(
            "**{n} turns {c} away:** {why}.",
            "**{n} 回绝 {c}：**{why}。",
            n=m.actor,
            c=client,
            why=explain_rejection(m),
        )
    if not m.get("accepted", True):
        leader = m.node["leader"]
        advice = (
            say("it names {l}", "它告诉客户端去找 {l}", l=leader)
            if leader
            else Words("it knows of none", "它也不知道谁是领导者")
        )
        return say(
            "**{n} redirects {c}:** only the leader accepts requests; {whom}.",
            "**{n} 回绝 {c}：**只有领导者接受请求；{whom}。",
            n=m.actor,
            c=client,
            whom=advice,
        )
    is_read = request.endswith("?")
    if is_read and m.node["role"] != "leader":
        return say(
            "**{n} asks the leader {l} for its commit index:** it must apply the log up to there"
            " before it answers {r}.",
            "**{n} 向领导者 {l} 询问提交索引：**自己也应用到该索引之后，才能回答 {r}。",
            n=m.actor,
            l=m.node["leader"] or "?",
            r=request,
        )
    if is_read and m.get("lease"):
        return say(
            "**{n} answers {r} from memory:** it has a lease, since a majority confirmed a"
            " heartbeat within the election timeout.",
            "**{n} 直接从内存回答 {r}：**它持有租约，因为多数派在最近一个选举超时之内确认过它的心跳。",
            n=m.actor,
            r=request,
        )
    if is_read and m.node["voters"] == (m.actor,) and not m.node["outgoing"]:
        return say(
            "**{n} accepts the read {r}:** as the only voter, it needs no confirmation.",
            "**{n} 接受读请求 {r}：**它是唯一的投票成员，不需要别人确认。",
            n=m.actor,
            r=request,
        )
    if is_read:
        return say(
            "**{n} must not answer {r} from memory yet:** a majority must first confirm that"
            " it is still the leader.",
            "**{n} 还不能直接回答 {r}：**要先由多数派确认它仍是领导者。",
            n=m.actor,
            r=request,
        )
    return say(
        "**{n} accepts {r} from {c}:** {append}.",
        "**{n} 接受 {c} 的 {r}：**{append}。",
        n=m.actor,
        r=request,
        c=client,
        append=_describe_append(m),
    )


def client_reply(m: Moment) -> Words:
    """Explain that a client receives its answer."""
    request = command(str(m.get("command", "")))
    answer = m.get("answer", "")
    if request.endswith("?"):
        return say(
            "**{c} receives its answer:** the read of {k} returns {a}.",
            "**{c} 得到回复：**读取 {k} 的结果是 {a}。",
            c=m.actor,
            k=request.removesuffix("?"),
            a=answer or Words("no value", "空"),
        )
    return say(
        "**{c} receives its answer:** {r} is committed and applied, with the result {a}.",
        "**{c} 得到回复：**{r} 已提交并执行，结果是 {a}。",
        c=m.actor,
        r=request,
        a=answer,
    )


def receive_read_index(m: Moment) -> Words:
    """Explain that a server receives a read that a follower forwarded."""
    names = {"n": m.actor, "s": m.get("sender", "?")}
    lead = say("**{n} receives a read from {s}.**", "**{s} 把读请求转给 {n}。**", **names)
    check = Words(
        "It uses heartbeats to confirm that it is still the leader.", "它用心跳确认自己仍是领导者。"
    )
    return sentences(lead, check) if m.list_sent("heartbeat") else lead


def receive_read_index_reply(m: Moment) -> Words:
    """Explain that a follower receives the confirmation of a read."""
    return say(
        "**{n} learns the read index {i}:** a read waits until the log is applied up to its index.",
        "**{n} 得知读索引是 {i}：**日志应用到读索引之后，才能回答读请求。",
        n=m.actor,
        i=log_position(m.message)[0],
    )


def receive_propose(m: Moment) -> Words:
    """Explain that a server receives a forwarded proposal."""
    return say(
        "**{n} receives a forwarded proposal:** {c}.",
        "**{n} 收到转来的提案：**{c}。",
        n=m.actor,
        c=format_entry_command(context(m.message)) or "?",
    )


CAPTIONS: dict[str, Callable[[Moment], Words]] = {
    "propose_change": propose_change,
    "change_membership": change_membership,
    "refuse_change": refuse_change,
    "client_request": client_request,
    "receive_client_request": receive_client_request,
    "client_reply": client_reply,
    "receive_client_reply": client_reply,
    "receive_read_index": receive_read_index,
    "receive_read_index_reply": receive_read_index_reply,
    "receive_propose": receive_propose,
}
"""Step kind → caption."""
