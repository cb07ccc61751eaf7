"""Captions of crashes, votes and elections that go wrong because a rule is switched off.

The decorator of each function contains two captions, one for the film and one for a slide; the
function returns the values to insert. It returns None if the missing rule makes no difference in
this step. In a moment `m`, `m.old` and `m.node` are the actor's state before and after the step.
"""

from operator import itemgetter

from k8sedu.language import Words, say
from k8sedu.raft.views.moment import (
    Facts,
    Moment,
    attach_captions,
    last_entry,
    log_position,
    parse_message_frame,
)
from k8sedu.raft.views.narration.vote_captions import is_log_behind
from k8sedu.raft.views.words import ROLE_NAMES

_read_counts = itemgetter("role", "votes", "match_index")

# -- state lost in a crash -------------------------------------------------------------------------


@attach_captions(
    Words(
        "**{n} crashes and loses its vote:** the rule to store the vote is switched off.",
        "**{n} 崩溃，投票记录随之丢失：**“投票先落盘”的规则被关闭了。",
    ),
    Words(
        "**{n} stops.** Its vote was not on disk.",
        "**{n} 停止了。**投票没有落盘。",
    ),
)
def loses_vote(m: Moment) -> Facts | None:
    """Explain that a crash erases a vote."""
    if m.old["voted_for"] is None:
        return None
    return {}


@attach_captions(
    Words(
        "**{n} restarts without its vote:** it knows that it is in term {t}, but not that it voted"
        " for {c} in that term.",
        "**{n} 重新启动，却忘了投过票：**它知道自己在任期 {t}，但不知道已经投给了 {c}。",
    ),
    Words(
        "**{n} is back** and has forgotten its vote.",
        "**{n} 回来了，**却忘了自己投过票。",
    ),
)
def forgot_vote(m: Moment) -> Facts | None:
    """Explain that a server no longer knows how it voted."""
    vote = m.past.vote_of(m.actor, m.node["term"], m.step.index)
    if vote is None or m.node["voted_for"] is not None:
        return None
    return {"t": m.node["term"], "c": vote}


@attach_captions(
    Words(
        "**{n} crashes and loses its term:** the rule to store the term is switched off.",
        "**{n} 崩溃，任期随之丢失：**“保存当前任期”的规则被关闭了。",
    ),
    Words(
        "**{n} stops.** Its term was not on disk.",
        "**{n} 停止了。**任期没有落盘。",
    ),
)
def loses_term(m: Moment) -> Facts | None:
    """Explain that a crash erases the term."""
    _, last_term = last_entry(m.old)
    if m.old["term"] == last_term:
        return None  # its log still contains the term
    return {}


@attach_captions(
    Words(
        "**{n} restarts in term {now}:** it was in term {was} before the crash.",
        "**{n} 重新启动后回到任期 {now}：**崩溃前它在任期 {was}。",
    ),
    Words(
        "**{n} is back in term {now}:** it was in term {was}.",
        "**{n} 回到了任期 {now}，**原来在任期 {was}。",
    ),
)
def forgot_term(m: Moment) -> Facts | None:
    """Explain that a server goes back to an earlier term."""
    if m.node["term"] >= m.before_crash["term"]:
        return None
    return {"now": m.node["term"], "was": m.before_crash["term"]}


@attach_captions(
    Words(
        "**{n} votes a second time in term {t}:** {why}",
        "**{n} 在任期 {t} 第二次投票：**{why}",
    ),
    Words(
        "**{n} votes again in term {t},** now for {c}.",
        "**{n} 在任期 {t} 又投了一票，**这次给 {c}。",
    ),
)
def votes_again(m: Moment) -> Facts | None:
    """Explain that a server gives a second vote in the same term."""
    vote = m.past.vote_of(m.actor, m.node["term"], m.step.index)
    candidate = m.get("to")
    if m.get("pre") or vote in (None, candidate):
        return None
    why = (
        say(
            "before the crash it voted for {o}, and it has forgotten that.",
            "崩溃之前它投给了 {o}，但已经忘了。",
            o=vote,
        )
        if m.old["voted_for"] != vote
        else say(
            "its first vote went to {o}. The rule of one vote per term is switched off.",
            "第一票已经给了 {o}。“每个任期只投一票”的规则被关闭了。",
            o=vote,
        )
    )
    return {"t": m.node["term"], "why": why, "c": candidate}


@attach_captions(
    Words(
        "**{n} crashes and loses its log** up to index {i}: it was only in memory. The rule to"
        " store it first is switched off.",
        "**{n} 崩溃，日志随之丢失：**到索引 {i} 为止的条目只在内存里。“条目先落盘”的规则被关闭了。",
    ),
    Words(
        "**{n} stops.** Its log was not on disk.",
        "**{n} 停止了。**日志没有落盘。",
    ),
)
def loses_log(m: Moment) -> Facts | None:
    """Explain that a crash erases the log."""
    if not m.old["log"]:
        return None
    return {"i": last_entry(m.old)[0]}


@attach_captions(
    Words(
        "**{n} restarts with a shorter log:** it ends at index {now}, but reached index {was}"
        " before the crash.",
        "**{n} 重新启动，日志变短了：**只到索引 {now}，而崩溃前到索引 {was}。",
    ),
    Words(
        "**{n} is back,** and its log is lost.",
        "**{n} 回来了，**但日志已经丢失。",
    ),
)
def forgot_log(m: Moment) -> Facts | None:
    """Explain that a server no longer has entries that it has confirmed."""
    last_index = last_entry(m.node)[0]
    old_last_index = last_entry(m.before_crash)[0]
    if last_index >= old_last_index:
        return None
    return {"now": last_index, "was": old_last_index}


# -- elections -------------------------------------------------------------------------------------


@attach_captions(
    Words(
        "**{n} votes for {c}, which lacks entries:** that log ends at index {theirs}, its own at"
        " {own}. A rule is off.",
        "**{n} 投给了缺少条目的 {c}：**{c} 的日志只到索引 {theirs}，它自己的到索引 {own}。"
        "禁止这样投票的规则被关闭了。",
    ),
    Words(
        "**{n} votes for {c},** although {c} lacks entries.",
        "**{n} 投给 {c}，**尽管 {c} 缺少条目。",
    ),
)
def votes_for_old_log(m: Moment) -> Facts | None:
    """Explain that a server votes for a candidate that lacks entries."""
    candidate_end = log_position(m.message)
    voter_end = last_entry(m.old)
    if m.get("pre") or not is_log_behind(candidate_end, voter_end):
        return None
    return {
        "c": m.get("to"),
        "theirs": describe_log_end(candidate_end),
        "own": describe_log_end(voter_end),
    }


def describe_log_end(position: tuple[int, int]) -> Words:
    """Describe the end of a log within a sentence."""
    index, term = position
    return say("{i} of term {t}", "{i}（任期 {t}）", i=index, t=term) if index else Words("0", "0")


@attach_captions(
    Words(
        "**{n} becomes leader of term {t} with {got} of {size} votes.** The rule that requires a"
        " majority is switched off.",
        "**{n} 只凭 {size} 票中的 {got} 票就成为任期 {t} 的领导者。**这不是多数，"
        "但要求多数的规则被关闭了。",
    ),
    Words(
        "**{n} leads term {t}** with only {got} of {size} votes.",
        "**{n} 成为任期 {t} 的领导者，**{size} 票中只得了 {got} 票。",
    ),
)
def wins_without_majority(m: Moment) -> Facts | None:
    """Explain that too few votes make a server leader."""
    vote_count = m.get("votes", 0)
    size = m.get("voters", 0)
    if 2 * vote_count > size:
        return None
    return {"t": m.node["term"], "got": vote_count, "size": size}


@attach_captions(
    Words(
        "**{n} sees term {t} and remains {role}:** its votes are from term {was}, so it should"
        " step down. This rule is switched off.",
        "**{n} 看到任期 {t}，却仍是{role}：**它的选票属于任期 {was}，本应退位。这条规则被关闭了。",
    ),
    Words(
        "**{n} sees term {t}** and does not step down.",
        "**{n} 看到任期 {t}，**却不退位。",
    ),
)
def stays_in_office(m: Moment) -> Facts | None:
    """Explain that a leader or candidate keeps its role in a term in which it has no votes."""
    old = m.old
    node = m.node
    if old["role"] not in ("leader", "candidate") or node["role"] != old["role"]:
        return None
    if node["term"] <= old["term"] or m.message is None:
        return None
    return {"t": node["term"], "was": old["term"], "role": ROLE_NAMES[node["role"]]}


@attach_captions(
    Words(
        "**{n} counts an old {asked}:** {v} gave it in term {was}, but {n} is in term {t}. The"
        " rule to ignore old replies is switched off.",
        "**{n} 把旧的{asked}也算了进来：**{v} 是在任期 {was} 给出的，而 {n} 已在任期 {t}。"
        "“忽略旧回复”的规则被关闭了。",
    ),
    Words(
        "**{n} counts an old {asked}** from term {was}.",
        "**{n} 把任期 {was} 的旧{asked}**也算数。",
    ),
)
def counts_old_reply(m: Moment) -> Facts | None:
    """Explain that a server counts the reply to a request from an earlier term."""
    message = parse_message_frame(m.message)
    has_effect = _read_counts(m.node) != _read_counts(m.old)
    if not message.term or message.term >= m.old["term"] or not has_effect:
        return None
    reply_name = (
        Words("vote", "投票") if message.kind == "request_vote_reply" else Words("reply", "回复")
    )
    return {"v": message.sender, "was": message.term, "t": m.old["term"], "asked": reply_name}
