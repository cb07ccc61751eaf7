"""Raft's rules by name, each of which can be switched off.

You understand a rule best by seeing what goes wrong without it.
`Rules.without("election_restriction")` is Raft without that one rule, and `raft.find_violation`
then searches for a short run in which an invariant is violated. Without a *safety* rule, data is
lost or contradictory; without a *progress* rule, the group only stalls or waits longer.

Source: raft.pdf §5.1-§5.4, §8; thesis §3-§6 and its errata.
"""

from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.language import Words
from k8sedu.loading.suggestions import did_you_mean


class UnknownRuleError(K8sEduError, ValueError):
    """No rule has this name."""


class Rule(NamedTuple):
    """One rule: its name, what it protects, and its text."""

    name: str
    guards: str
    """`safety` or `progress`."""
    says: Words
    source: str
    breaks: tuple[str, ...] = ()
    """The invariants that a run without this rule can violate."""


class Rules:
    """The rules in force; by default, all of them.

    Each rule is an attribute, which is True if the rule is in force. `raft.RULES[name]` has the
    rule's text, its source, and the invariants that a run without the rule can violate.

    >>> rules = Rules.without("election_restriction")
    >>> rules.election_restriction, rules.majority_size
    (False, True)
    >>> rules
    Rules.without('election_restriction')
    """

    vote_persistence: bool
    term_persistence: bool
    log_persistence: bool
    one_vote_per_term: bool
    election_restriction: bool
    commit_only_own_term: bool
    majority_size: bool
    step_down_on_higher_term: bool
    log_consistency_check: bool
    truncate_on_conflict: bool
    keep_matching_entries: bool
    commit_only_checked_entries: bool
    ignore_old_replies: bool
    one_change_at_a_time: bool
    reads_confirm_leadership: bool
    client_sessions: bool
    no_op_on_election: bool
    randomized_timeouts: bool
    selective_timer_restart: bool
    fast_backup: bool
    restart_forgets_commit_index: bool

    def __init__(self, off: tuple[str, ...] = ()) -> None:
        for name in off:
            if name not in RULES:
                end = did_you_mean(name, RULES) or "."
                raise UnknownRuleError(
                    f"unknown rule {name!r}, expected one of {', '.join(RULES)}{end}"
                )
        self._off = tuple(name for name in RULES if name in off)
        for name in RULES:
            setattr(self, name, name not in off)

    @classmethod
    def without(cls, *names: str) -> Rules:
        """Return Raft without the named rules.

        Raises:
            UnknownRuleError: a name does not exist; the message lists all names.
        """
        return cls(names)

    @property
    def off(self) -> tuple[str, ...]:
        """The names of the rules that are switched off, in the order of RULES."""
        return self._off

    def __repr__(self) -> str:
        return f"Rules.without({', '.join(map(repr, self._off))})" if self._off else "Rules()"

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Rules) and self._off == other._off

    def __hash__(self) -> int:
        return hash(self._off)


def _rule(name: str, guards: str, english: str, chinese: str, source: str, *breaks: str) -> Rule:
    """Build one row of the table below."""
    return Rule(name, guards, Words(english, chinese), source, breaks)


RULES = {
    rule.name: rule
    for rule in (
        _rule(
            "vote_persistence",
            "safety",
            "A vote is on disk before it is sent, and survives a restart.",
            "投票先落盘再发送，重启后仍记得。",
            "raft.pdf Fig. 2",
            "election_safety",
        ),
        _rule(
            "term_persistence",
            "safety",
            "A server keeps its current term across restarts.",
            "重启后仍记得当前任期。",
            "raft.pdf Fig. 2",
            "election_safety",
            "leader_completeness",
        ),
        _rule(
            "log_persistence",
            "safety",
            "Entries are on disk before they are acknowledged.",
            "日志条目先落盘再确认。",
            "raft.pdf Fig. 2",
            "leader_completeness",
            "state_machine_safety",
        ),
        _rule(
            "one_vote_per_term",
            "safety",
            "A server votes for at most one candidate per term: first come, first served.",
            "每个任期最多投一票，先到先得。",
            "raft.pdf §5.2",
            "election_safety",
        ),
        _rule(
            "election_restriction",
            "safety",
            "A server never votes for a candidate whose log is less up to date.",
            "日志不够新的候选人得不到选票。",
            "raft.pdf §5.4.1",
            "leader_completeness",
            "state_machine_safety",
        ),
        _rule(
            "commit_only_own_term",
            "safety",
            "A leader counts replicas only for entries of its own term; older ones are committed"
            " along with them.",
            "领导者只对自己任期的条目计数提交，旧条目随之提交。",
            "raft.pdf §5.4.2, Fig. 8",
            "leader_completeness",
            "state_machine_safety",
        ),
        _rule(
            "majority_size",
            "safety",
            "A quorum is more than half of the voters, so any two quorums share a server.",
            "法定人数必须超过半数，这样任意两个多数派必有交集。",
            "raft.pdf §5.1",
            "election_safety",
            "leader_completeness",
            "state_machine_safety",
            "linearizability",
        ),
        _rule(
            "step_down_on_higher_term",
            "safety",
            "A server that sees a higher term adopts it and becomes a follower.",
            "看到更高任期就更新任期并成为跟随者。",
            "raft.pdf §5.1",
            "election_safety",
            "leader_completeness",
        ),
        _rule(
            "log_consistency_check",
            "safety",
            "A follower rejects entries if it does not have the entry before them.",
            "前一条日志对不上，跟随者就拒绝。",
            "raft.pdf §5.3",
            "log_matching",
            "state_machine_safety",
            "leader_completeness",
        ),
        _rule(
            "truncate_on_conflict",
            "safety",
            "A follower deletes an entry that conflicts with the leader's, and all entries"
            " after it.",
            "与领导者冲突的条目及其后全部删除。",
            "raft.pdf §5.3",
            "log_matching",
            "state_machine_safety",
            "leader_completeness",
        ),
        _rule(
            "keep_matching_entries",
            "safety",
            "A follower keeps entries that match the leader's: a late message must not delete"
            " newer ones.",
            "与领导者一致的条目要保留：迟到的消息不能删掉更新的条目。",
            "raft.pdf Fig. 2 (AppendEntries, step 3); Students' Guide to Raft",
            "leader_completeness",
            "state_machine_safety",
        ),
        _rule(
            "commit_only_checked_entries",
            "safety",
            "A follower commits only entries that the leader has checked: others may differ.",
            "跟随者只提交领导者核对过的条目，其余的可能不一致。",
            "raft.pdf Fig. 2 (AppendEntries, step 5); Students' Guide to Raft",
            "leader_completeness",
            "state_machine_safety",
        ),
        _rule(
            "ignore_old_replies",
            "safety",
            "A server ignores replies to requests that it sent in an earlier term.",
            "对早先任期所发请求的答复，一律忽略。",
            "Students' Guide to Raft (term confusion)",
            "election_safety",
            "leader_completeness",
            "state_machine_safety",
        ),
        _rule(
            "one_change_at_a_time",
            "safety",
            "A membership change waits until the previous one and an entry of the leader's own term"
            " are applied.",
            "上一次变更和本任期的条目都已应用，才能再变更成员。",
            "thesis ch. 4, errata",
            "leader_completeness",
            "state_machine_safety",
        ),
        _rule(
            "reads_confirm_leadership",
            "safety",
            "A leader answers a read only after a majority has confirmed that it still leads.",
            "领导者确认仍被多数承认后才回答读请求。",
            "thesis §6.4",
            "linearizability",
        ),
        _rule(
            "client_sessions",
            "safety",
            "A request that is sent again takes effect only once.",
            "重发的请求只生效一次。",
            "raft.pdf §8, thesis §6.3",
            "linearizability",
        ),
        _rule(
            "no_op_on_election",
            "progress",
            "A new leader writes an empty entry, so that entries of earlier terms are committed.",
            "新领导者先写一条空日志，使旧任期条目得以提交。",
            "raft.pdf §8",
        ),
        _rule(
            "randomized_timeouts",
            "progress",
            "Election timeouts are random, so that servers rarely start elections together.",
            "选举超时随机，避免同时发起选举。",
            "raft.pdf §5.2, §9.3",
        ),
        _rule(
            "selective_timer_restart",
            "progress",
            "Only a message from the current leader or a granted vote restarts the election timer.",
            "只有现任领导者的消息，或自己投出的票，才会重置选举定时器。",
            "raft.pdf Fig. 2 (Followers); Students' Guide to Raft (livelocks)",
        ),
        _rule(
            "fast_backup",
            "progress",
            "After a rejection, the leader skips all entries that cannot match, not only one.",
            "被拒绝后，领导者一次跳过所有不可能一致的条目，而不是只退一条。",
            "raft.pdf §5.3 (end); etcd-io/raft log.go (findConflictByTerm)",
        ),
        _rule(
            "restart_forgets_commit_index",
            "progress",
            "The commit index is not stored on disk; a restarted server learns it from the leader.",
            "提交位置不落盘，重启后再从领导者处获知。",
            "raft.pdf Fig. 2",
        ),
    )
}
"""Every rule that can be switched off, by name."""

ALL_RULES = Rules()
"""Raft with all rules in force."""
