"""Captions of elections.

In a moment `m`, `m.old` and `m.node` are the acting server's state before and after the step.
"""

from collections.abc import Callable

from k8sedu.language import Words, say, sentences
from k8sedu.raft.algorithm.quorum import majority
from k8sedu.raft.frames import NodeFrame
from k8sedu.raft.views.moment import (
    Moment,
    describe_vote_count,
    granting_voters,
    last_entry,
    log_position,
)
from k8sedu.raft.views.narration.transfer_captions import timeout_now


def waited_ms(node: NodeFrame) -> str:
    """Return the full length of a server's election timeout, in milliseconds."""
    return f"{node['timer_total_us'] / 1000:g}"


def _describe_timer_expiry(m: Moment) -> Words:
    """Say how the actor's timer ran out, with its length only if it has waited that long."""
    due_us = m.old["timer_due_us"]
    if m.past.has_clock and due_us is not None and due_us > m.step.time_us:
        return Words("its timer was expired by hand", "定时器被手动触发")
    if not m.has_true_timer or due_us != m.step.time_us:
        return Words("its timer ran out", "定时器到期")
    return say("its timer ran out after {ms} ms", "定时器在 {ms} 毫秒后到期", ms=waited_ms(m.old))


def log_end(index: int, term: int) -> Words:
    """Describe the end of a log: "index 6, term 2"."""
    return (
        say("index {i}, term {t}", "索引 {i}、任期 {t}", i=index, t=term)
        if index
        else Words("empty", "空")
    )


# -- an election timer expires ---------------------------------------------------------------------


def election_timeout(m: Moment) -> Words:
    """Explain that an election timer expires; other steps at the same time usually explain more."""
    name = m.actor
    if m.old["role"] == "leader" and m.before is not m.after:
        return say(
            "**{n}’s timeout has no effect:** it already leads.",
            "**{n} 的超时没有效果：**它已经是领导者。",
            n=name,
        )
    if m.node["role"] in ("candidate", "pre_candidate", "leader"):
        return _explain_campaign(m)
    return say(
        "**{n}’s election timer expires,** but it cannot start an election: it is not a voter in"
        " its current configuration.",
        "**{n} 的选举定时器到期，**但它不能参选：在它当前的成员配置中，它没有投票权。",
        n=name,
    )


def become_candidate(m: Moment) -> Words:
    """Explain that a server becomes candidate: after a timeout, after a successful PreVote, or at
    the leader's request.
    """
    cause = m.message["kind"] if m.message else ""
    if cause == "pre_vote_reply":
        return say(
            "**{n} stands for election:** {q} would vote for {n}, so it now enters term {t}"
            " and requests votes.",
            "**{n} 正式参选：**{q}表示愿意投票给 {n}，所以它现在才真正进入任期 {t} 并请求投票。",
            n=m.actor,
            q=m.past.name_quorum(),
            t=m.node["term"],
        )
    return timeout_now(m) if cause == "timeout_now" else _explain_campaign(m)


def _explain_campaign(m: Moment) -> Words:
    old = m.old
    node = m.node
    if node["role"] == "pre_candidate":
        return become_pre_candidate(m)
    if old["role"] == "candidate":
        length = say(" of {ms} ms", " {ms} 毫秒", ms=waited_ms(node))
        return say(
            "**{n} tries again in term {t},** with a new timeout{length}. In term {was} it got"
            " {ballot}.",
            "**{n} 在任期 {t} 再试一次，**重新设定超时{length}。它在任期 {was} 得到 {ballot}。",
            n=m.actor,
            was=old["term"],
            ballot=describe_vote_count(old, granting_voters(old), m.past),
            t=node["term"],
            length=length if m.has_true_timer else "",
        )
    requests = Words(", so it sends RequestVote", "，于是发送 RequestVote")
    return say(
        "**{n} stands for election in term {t}:** {why}{requests}.",
        "**{n} 成为任期 {t} 的候选人：**{why}{requests}。",
        n=m.actor,
        why=_describe_timer_expiry(m),
        t=node["term"],
        requests=requests if m.list_sent("request_vote") else "",
    )


def become_pre_candidate(m: Moment) -> Words:
    """Explain that a server starts a pre-vote."""
    return say(
        "**{n} starts a PreVote:** {why}. A PreVote asks for support without raising the term.",
        "**{n} 先做 PreVote（预投票）：**{why}。预投票只征询意见，不增加任期。",
        n=m.actor,
        why=_describe_timer_expiry(m),
    )


# -- voting ----------------------------------------------------------------------------------------


def grant_vote(m: Moment) -> Words:
    """Explain why a server grants its vote."""
    candidate = m.get("to")
    message = m.message
    candidate_end = log_position(message)
    voter_end = last_entry(m.node)
    term = message["term"] if message else m.node["term"]
    if m.get("pre"):
        return _explain_pre_vote(m, is_behind=is_log_behind(candidate_end, voter_end))
    first_vote = m.past.vote_of(m.actor, term, m.step.index)
    if m.past.lossy_crashes and first_vote not in (None, candidate):
        return say(
            "**{n} votes a second time in term {t}:** its disk has lost its vote for {o}.",
            "**{n} 在任期 {t} 第二次投票：**它的磁盘丢失了投给 {o} 的那一票。",
            n=m.actor,
            t=term,
            o=first_vote,
        )
    if message is not None and (
        is_log_behind(candidate_end, voter_end) or _has_voted_for_another(m)
    ):
        return _explain_illegal_vote(m, candidate_end, voter_end)
    if message is not None and m.old["voted_for"] == candidate and m.old["term"] == m.node["term"]:
        return say(
            "**{n} repeats its vote:** it already voted for {c} in term {t}; saying so twice does"
            " no harm.",
            "**{n} 重复自己的投票：**它在任期 {t} 已经投给了 {c}，再说一次也无妨。",
            n=m.actor,
            c=candidate,
            t=term,
        )
    return say(
        "**{n} grants its vote to {c}:** it has not voted in term {t} yet, and {c}’s log is at least"
        " as up to date.",
        "**{n} 投票给 {c}：**它在任期 {t} 还没有投过票，而且 {c} 的日志至少和自己的一样新。",
        n=m.actor,
        c=candidate,
        t=term,
    )


def _explain_pre_vote(m: Moment, *, is_behind: bool) -> Words:
    template = Words(
        "**{n} would vote for {c}:** {c}’s log is at least as up to date.",
        "**{n} 愿意投给 {c}：**{c} 的日志至少和自己的一样新。",
    )
    if is_behind:
        template = Words(
            "**{n} would vote for {c},** although {c}’s log is behind its own.",
            "**{n} 愿意投给 {c}，**尽管 {c} 的日志比自己的旧。",
        )
    return say(*template, n=m.actor, c=m.get("to"))


def is_log_behind(candidate_end: tuple[int, int], voter_end: tuple[int, int]) -> bool:
    """Return whether the candidate's log is less up to date than the voter's (§5.4.1)."""
    candidate_index, candidate_term = candidate_end
    voter_index, voter_term = voter_end
    return (candidate_term, candidate_index) < (voter_term, voter_index)


def _has_voted_for_another(m: Moment) -> bool:
    return m.old["term"] == m.node["term"] and m.old["voted_for"] not in (None, m.get("to"))


def _explain_illegal_vote(
    m: Moment, candidate_end: tuple[int, int], voter_end: tuple[int, int]
) -> Words:
    """Describe a vote that is only possible because a rule is switched off."""
    if _has_voted_for_another(m):
        return say(
            "**{n} votes a second time in term {t}:** its first vote went to {o}. The rule"
            " against it is switched off.",
            "**{n} 在任期 {t} 第二次投票：**第一票已经给了 {o}。“每个任期只投一票”的规则被关闭了。",
            n=m.actor,
            t=m.node["term"],
            o=m.old["voted_for"],
        )
    return say(
        "**{n} votes for {c} although {c}’s log ({theirs}) is behind its own ({own}):** a rule"
        " is off.",
        "**{n} 投票给 {c}，尽管 {c} 的日志（{theirs}）比自己的（{own}）旧：**禁止这样做的规则被关闭了。",
        n=m.actor,
        c=m.get("to"),
        theirs=log_end(*candidate_end),
        own=log_end(*voter_end),
    )


def refuse_vote(m: Moment) -> Words:
    """Explain which rule makes a server withhold its vote."""
    return _REFUSALS.get(m.get("why"), _explain_other_refusal)(m)


def _name_vote(m: Moment) -> Words:
    return Words("PreVote", "预投票") if m.is_pre_vote else Words("vote", "投票")


def _explain_stale_term(m: Moment) -> Words:
    term = m.message["term"] if m.message else "?"
    return say(
        "**{n} withholds its {vote}:** {c} asks about term {t}, but {n} is already in term {mine}.",
        "**{n} 拒绝{vote}：**{c} 请求的是任期 {t}，而 {n} 已经在任期 {mine}。",
        n=m.actor,
        vote=_name_vote(m),
        c=m.get("to"),
        t=term,
        mine=m.node["term"],
    )


def _explain_vote_already_cast(m: Moment) -> Words:
    return say(
        "**{n} withholds its {vote} from {c}:** it has already voted for {other} in term {t}.",
        "**{n} 拒绝{vote}给 {c}：**它在任期 {t} 已经投给了 {other}。",
        c=m.get("to"),
        n=m.actor,
        vote=_name_vote(m),
        t=m.node["term"],
        other=Words("itself", "自己") if m.node["voted_for"] == m.actor else m.node["voted_for"],
    )


def _explain_known_leader(m: Moment) -> Words:
    return say(
        "**{n} withholds its {vote} from {c}:** {why}.",
        "**{n} 拒绝{vote}给 {c}：**{why}。",
        n=m.actor,
        vote=_name_vote(m),
        c=m.get("to"),
        why=_describe_known_leader(m.node, m.get("to")),
    )


def _describe_known_leader(node: NodeFrame, candidate: str) -> Words:
    if node["leader"] == candidate:
        return say("{leader} has already won term {term}", "{leader} 已经赢得任期 {term}", **node)
    if node["role"] == "leader":
        return say("it leads term {term} itself", "它自己就是任期 {term} 的领导者", **node)
    return say(
        "it still follows {leader} in term {term}", "它在任期 {term} 仍跟随 {leader}", **node
    )


def _explain_log_behind(m: Moment) -> Words:
    candidate_end = log_position(m.message)
    voter_end = last_entry(m.node)
    return say(
        "**{n} withholds its {vote}:** {c}’s log ({theirs}) is behind its own ({own}).",
        "**{n} 拒绝{vote}：**{c} 的日志（{theirs}）比自己的（{own}）旧。",
        n=m.actor,
        vote=_name_vote(m),
        c=m.get("to"),
        theirs=log_end(*candidate_end),
        own=log_end(*voter_end),
    )


def _explain_lower_priority(m: Moment) -> Words:
    return say(
        "**{n} withholds its {vote}:** its own priority is higher than {c}’s, and {c}’s log is"
        " not longer.",
        "**{n} 拒绝{vote}：**自己的优先级高于 {c}，而 {c} 的日志并不更长。",
        n=m.actor,
        vote=_name_vote(m),
        c=m.get("to"),
    )


def _explain_other_refusal(m: Moment) -> Words:
    return say(
        "**{n} withholds its {vote} from {c}:** {why}.",
        "**{n} 拒绝{vote}给 {c}：**{why}。",
        n=m.actor,
        vote=_name_vote(m),
        c=m.get("to"),
        why=m.get("why", "?"),
    )


_REFUSALS: dict[object, Callable[[Moment], Words]] = {
    "stale term": _explain_stale_term,
    "voted for another": _explain_vote_already_cast,
    "has a leader": _explain_known_leader,
    "log is behind": _explain_log_behind,
    "lower priority": _explain_lower_priority,
}


def ignore_vote(m: Moment) -> Words:
    """Explain why a server ignores a vote request: its term is over, or there is a leader."""
    if m.get("why") == "stale term":
        return say(
            "**{n} ignores {c}’s request:** it is from an older term, and {n} is in term {t}.",
            "**{n} 不理会 {c} 的请求：**请求来自旧任期，而 {n} 已在任期 {t}。",
            n=m.actor,
            c=m.get("to"),
            t=m.node["term"],
        )
    reason = say(
        "it heard from {l} less than an election timeout ago",
        "它在一个选举超时之内收到过 {l} 的消息",
        l=m.node["leader"] or "?",
    )
    return say(
        "**{n} ignores {c}’s request:** {why}. So it stays in term {t}.",
        "**{n} 不理会 {c} 的请求：**{why}。所以它仍留在任期 {t}。",
        n=m.actor,
        c=m.get("to"),
        why=Words("it is the leader", "它自己就是领导者") if m.node["role"] == "leader" else reason,
        t=m.node["term"],
    )


def receive_vote_reply(m: Moment) -> Words:
    """Explain that a candidate counts a vote, or why the reply does not count."""
    node = m.node
    voter = m.get("sender") or (m.message["sender"] if m.message else "?")
    if reason := _explain_uncounted_reply(m, voter):
        return say(
            "**{n} does not count {v}’s reply:** {why}.",
            "**{n} 不计入 {v} 的回复：**{why}。",
            n=m.actor,
            v=voter,
            why=reason,
        )
    is_refused = bool(m.get("reject") or (m.message and m.message["reject"]))
    verb = Words("did not get", "没有得到") if is_refused else Words("counts", "得到")
    return say(
        "**{n} {verb} the {vote} of {v}:** it has {ballot}.",
        "**{n} {verb} {v} 的{vote}：**目前 {ballot}。",
        vote=Words("vote", "票") if node["role"] == "candidate" else Words("PreVote", "预投票"),
        n=m.actor,
        v=voter,
        verb=verb,
        ballot=describe_vote_count(node, granting_voters(node), m.past),
    )


def _explain_uncounted_reply(m: Moment, voter: str) -> Words | None:
    node = m.node
    if node["role"] == "leader":
        return say("it already leads term {term}", "它已经是任期 {term} 的领导者", **node)
    if node["role"] == "follower":
        return Words("it is no longer a candidate", "它已不再是候选人")
    if m.is_outdated:
        return describe_outdated_reply(m)
    if m.step.kind.startswith("receive_pre") != (node["role"] == "pre_candidate"):
        return Words("the reply belongs to an earlier round", "这个回复属于更早的一轮")
    if voter in m.old["votes"] and m.before is not m.after:
        return say("it already has an answer from {v}", "它已经收到过 {v} 的答复", v=voter)
    return None


def describe_outdated_reply(m: Moment) -> Words:
    """Return the clause for a reply that was sent in an earlier term."""
    return say(
        "the reply is from term {was}, and {n} is in term {t}",
        "这个回复来自任期 {was}，而 {n} 已在任期 {t}",
        was=m.get("term"),
        n=m.actor,
        t=m.node["term"],
    )


# -- roles -----------------------------------------------------------------------------------------


def become_leader(m: Moment) -> Words:
    """Explain why a candidate wins the election."""
    node = m.node
    win = say(
        "**{n} becomes leader of term {t}:** {why}",
        "**{n} 成为任期 {t} 的领导者：**{why}",
        n=m.actor,
        t=node["term"],
        why=_describe_majority(m),
    )
    if any((term, kind) == (node["term"], "no_op") for term, _, kind, _ in node["log"][-1:]):
        return sentences(win, Words("It appends an empty entry.", "它追加一个空条目。"))
    return win


def _describe_majority(m: Moment) -> Words:
    vote_count = m.get("votes", 0)
    size = m.get("voters", 0)
    if m.old["outgoing"]:
        return Words(
            "it has a majority in both the new and the old group.", "新旧两组成员中都得到了多数票。"
        )
    if size == 1:
        return Words(
            "it knows no other voter, so its vote is a majority.",
            "据它所知没有其他投票成员，自己的一票就是多数。",
        )
    if vote_count < majority(size):
        return say(
            "{got} of {size} votes count as enough although they are not a majority, because a rule"
            " is switched off.",
            "{size} 票中只有 {got} 票就算当选：这不是多数，有规则被关闭了。",
            got=vote_count,
            size=size,
        )
    return say(
        "{got} of {size} votes are a majority.",
        "{size} 票中的 {got} 票，已是多数。",
        got=vote_count,
        size=size,
    )


def become_follower(m: Moment) -> Words:
    """Explain why a leader, candidate or pre-candidate becomes a follower."""
    return _STEP_DOWNS.get(m.get("why"), _explain_other_step_down)(m)


def _describe_retreat(m: Moment) -> Words:
    if m.old["role"] == "leader":
        return Words("steps down", "退位")
    if m.old["role"] == "pre_candidate":
        return Words("gives up its PreVote", "放弃预投票")
    return Words("gives up its candidacy", "放弃竞选")


def _explain_higher_term(m: Moment) -> Words:
    return say(
        "**{n} {office}:** it learned of term {t}, which is higher than its own term {was}.",
        "**{n} {office}：**它得知了更高的任期 {t}，而自己还在任期 {was}。",
        n=m.actor,
        office=_describe_retreat(m),
        t=m.node["term"],
        was=m.old["term"],
    )


def _explain_rival_won(m: Moment) -> Words:
    return say(
        "**{n} {office}:** it hears from {l}, which has won term {t}.",
        "**{n} {office}：**它收到了 {l} 的消息，后者已赢得任期 {t}。",
        office=_describe_retreat(m),
        n=m.actor,
        l=m.node["leader"] or "?",
        t=m.node["term"],
    )


def _explain_lost_election(m: Moment) -> Words:
    is_pre_vote = m.old["role"] == "pre_candidate"
    return say(
        "**{n} loses {what}** and becomes a follower: too many voters have refused.",
        "**{n} 在{what}中落选，**变回跟随者：拒绝的服务器太多。",
        n=m.actor,
        what=Words("its PreVote", "预投票") if is_pre_vote else Words("the election", "选举"),
    )


def _explain_lost_quorum(m: Moment) -> Words:
    return say(
        "**{n} steps down:** no majority has replied for a whole election timeout (CheckQuorum).",
        "**{n} 主动退位：**整整一个选举超时内没有收到多数服务器的回复（CheckQuorum）。",
        n=m.actor,
    )


def _explain_removal(m: Moment) -> Words:
    return say(
        "**{n} steps down:** the change that takes away its vote is committed.",
        "**{n} 退位：**取消它投票权的变更已经提交。",
        n=m.actor,
    )


def _explain_other_step_down(m: Moment) -> Words:
    return say(
        "**{n} becomes a follower:** {why}.",
        "**{n} 成为跟随者：**{why}。",
        n=m.actor,
        why=m.get("why", "?"),
    )


_STEP_DOWNS: dict[object, Callable[[Moment], Words]] = {
    "a higher term": _explain_higher_term,
    "a leader of this term": _explain_rival_won,
    "a majority refused": _explain_lost_election,
    "no majority was heard for an election timeout": _explain_lost_quorum,
    "removed from the group": _explain_removal,
}


def receive_request_vote(m: Moment) -> Words:
    """Explain that a server receives a vote request, and the trace does not contain the result."""
    return say(
        "**{n} receives a vote request** from {s}, for term {t}.",
        "**{s} 请求 {n} 投票，**任期 {t}。",
        n=m.actor,
        s=m.get("sender") or "?",
        t=m.get("term", m.node["term"]),
    )


CAPTIONS: dict[str, Callable[[Moment], Words]] = {
    "election_timeout": election_timeout,
    "become_candidate": become_candidate,
    "become_pre_candidate": become_pre_candidate,
    "grant_vote": grant_vote,
    "refuse_vote": refuse_vote,
    "ignore_vote": ignore_vote,
    "receive_request_vote": receive_request_vote,
    "receive_pre_vote": receive_request_vote,
    "receive_request_vote_reply": receive_vote_reply,
    "receive_pre_vote_reply": receive_vote_reply,
    "become_leader": become_leader,
    "become_follower": become_follower,
}
"""Step kind → caption."""
