"""Captions of the steps that happen only because a rule is switched off.

A film of a counterexample should name the missing rule and show its effect. So this module
contains, for each rule, what the servers do without it, and the steps in which that matters. All
other steps keep their usual caption.

Left out: rules for progress. Without them, the servers do nothing wrong, but the group may stall.
"""

from collections.abc import Callable, Iterable

from k8sedu.language import Words, join_with_commas
from k8sedu.raft.algorithm.rules import RULES
from k8sedu.raft.frames import GroupFrame
from k8sedu.raft.views.moment import Moment, Past, RuleCaptions
from k8sedu.raft.views.narration import missing_entries as entries
from k8sedu.raft.views.narration import missing_votes as votes
from k8sedu.trace import Step


def explain_missing_rule(
    steps: Iterable[Step], before: GroupFrame | None, after: GroupFrame, past: Past
) -> RuleCaptions | None:
    """Return the captions of an event in which a missing rule matters; None for all others."""
    for step in steps:
        for rule in past.off:
            for kinds, explain in EXPLAINERS_BY_RULE.get(rule, ()):
                if step.kind in kinds:
                    captions = explain(Moment.of(step, before, after, past))
                    if captions is not None:
                        return captions
    return None


def describe_rules_off(past: Past) -> Words:
    """Describe what the servers of this run do without the rules that are switched off."""
    behaviors = [BEHAVIOR_WITHOUT_RULE[rule] for rule in past.off if rule in BEHAVIOR_WITHOUT_RULE]
    return join_with_commas(behaviors, Words("; ", "；"))


BEHAVIOR_WITHOUT_RULE = {
    "vote_persistence": Words("a crash erases the vote", "崩溃会让服务器忘记投票"),
    "term_persistence": Words("a crash erases the term", "崩溃会让服务器忘记任期"),
    "log_persistence": Words("a crash erases the log", "崩溃会让服务器丢掉日志"),
    "one_vote_per_term": Words("a server may vote twice", "一台服务器可以投两次票"),
    "election_restriction": Words("stale logs can win votes", "日志旧的服务器也能得票"),
    "commit_only_own_term": Words("old entries commit by count", "旧任期的条目也靠计数提交"),
    "majority_size": Words("half the votes are enough", "一半的票就算够"),
    "step_down_on_higher_term": Words("leaders never step down", "领导者从不退位"),
    "log_consistency_check": Words("entries are not checked", "条目不经核对就存入"),
    "truncate_on_conflict": Words("conflicting entries are kept", "冲突的条目从不删除"),
    "keep_matching_entries": Words("each message truncates the log", "每条消息都会截断日志"),
    "commit_only_checked_entries": Words(
        "unchecked entries are committed", "没核对过的条目也会提交"
    ),
    "ignore_old_replies": Words("stale replies are counted", "早先任期的回复也算数"),
    "one_change_at_a_time": Words("membership changes can overlap", "成员变更互不等待"),
    "reads_confirm_leadership": Words("reads are answered from memory", "读请求直接从内存回答"),
    "client_sessions": Words("repeated requests count twice", "重发的请求会再执行一次"),
    "no_op_on_election": Words("new leaders write nothing", "新领导者不写空条目"),
    "randomized_timeouts": Words("all timeouts are equal", "所有服务器的超时都一样"),
    "selective_timer_restart": Words("any request restarts the timer", "任何请求都会重置定时器"),
    "fast_backup": Words("leaders backtrack entry by entry", "领导者每次只退一条"),
    "restart_forgets_commit_index": Words("the commit index is on disk, too", "提交索引也落盘"),
}
"""Rule → what the servers do without it, in about five words."""

type StepExplainer = tuple[tuple[str, ...], Callable[[Moment], RuleCaptions | None]]
"""Kinds of steps, and the function that returns their captions."""
APPENDS = ("receive_append_entries",)
REPLIES = ("receive_request_vote_reply", "receive_append_entries_reply")
MAJORITY: StepExplainer = (("commit",), entries.commits_without_majority)
EXPLAINERS_BY_RULE: dict[str, tuple[StepExplainer, ...]] = {
    "vote_persistence": (
        (("crash",), votes.loses_vote),
        (("restart",), votes.forgot_vote),
        (("grant_vote",), votes.votes_again),
    ),
    "term_persistence": (
        (("crash",), votes.loses_term),
        (("restart",), votes.forgot_term),
        (("grant_vote",), votes.votes_again),
    ),
    "log_persistence": ((("crash",), votes.loses_log), (("restart",), votes.forgot_log)),
    "one_vote_per_term": ((("grant_vote",), votes.votes_again),),
    "election_restriction": ((("grant_vote",), votes.votes_for_old_log),),
    "commit_only_own_term": ((("commit",), entries.commits_old_entry),),
    "majority_size": ((("become_leader",), votes.wins_without_majority), MAJORITY),
    "step_down_on_higher_term": (
        (("receive_request_vote", *APPENDS, *REPLIES, "receive_heartbeat"), votes.stays_in_office),
    ),
    "log_consistency_check": ((APPENDS, entries.stores_unchecked), MAJORITY),
    "truncate_on_conflict": ((APPENDS, entries.keeps_conflict), MAJORITY),
    "keep_matching_entries": ((APPENDS, entries.cuts_too_much), MAJORITY),
    "commit_only_checked_entries": ((("commit",), entries.commits_unchecked),),
    "ignore_old_replies": ((REPLIES, votes.counts_old_reply), MAJORITY),
    "one_change_at_a_time": (
        (("propose_change",), entries.changes_too_soon),
        (("commit",), entries.counts_other_members),
    ),
    "reads_confirm_leadership": (
        (("receive_client_request",), entries.reads_memory),
        (("client_reply", "receive_client_reply"), entries.learns_old_value),
    ),
    "client_sessions": ((("commit",), entries.executes_twice),),
}
"""Rule → the kinds of steps that can show its absence, and their captions."""

assert BEHAVIOR_WITHOUT_RULE.keys() == RULES.keys()
