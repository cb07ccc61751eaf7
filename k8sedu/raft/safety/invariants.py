"""The invariants of a Raft group, by name.

The five properties in Figure 3 of the paper are Raft's guarantees. The others are lemmas of the
proof: they are violated first, so they show *where* a run went wrong. Each is a pure predicate:
given the past (`History`) and one change (`Change`), it returns an empty string if the invariant
holds, and otherwise a sentence that describes the violation. The same predicates check live runs,
saved traces, students' answers and the schedules that `search` generates.

A predicate checks only one change, never the whole group. This takes a few microseconds per event,
so even long runs are checked from the first step to the last (`checker`).

Source: raft.pdf Figure 3; ongardie/runway-model-raft raft.model (the nine invariants at its end).
Left out: `linearizability` is a guarantee for clients, not for servers; it has its own module, and
is in the table only so that you can select it by name.
"""

from collections.abc import Callable, Sequence
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.language import Words
from k8sedu.raft.algorithm.membership import Membership
from k8sedu.raft.algorithm.quorum import VoteResult, joint_vote_result
from k8sedu.raft.safety.history import Change, History, Server


class UnknownInvariantError(K8sEduError, ValueError):
    """No invariant has this name."""


class Violation(NamedTuple):
    """A violated invariant: its name, the description, the server, and the step of the trace."""

    name: str
    message: str
    servers: tuple[str, ...]
    step: int | None = None

    def __str__(self) -> str:
        return f"{self.name}: {self.message}"


class Invariant(NamedTuple):
    """One invariant: its statement, its source, and the predicate that checks it."""

    name: str
    says: Words
    """The statement. It is recorded with each violation, so changing it would alter the run's
    digest."""
    source: str
    predicate: Callable[[History, Change], str]
    watches: int = 0
    """The kinds of change that can violate the invariant (ROLE, LOG, COMMIT, LEADING, OFFICE)."""
    is_promise: bool = False
    """True for Figure 3 and linearizability, which Raft guarantees to its users. The others are
    lemmas of the proof.
    """
    of_leaders: bool = False
    """Whether only a leader can violate the invariant."""


# The kinds of change, as bit flags.
ROLE = 1
"""The role, the term, the vote or a candidate's tally has changed."""
LOG = 2
"""The log has changed."""
COMMIT = 4
"""The commit index or the applied index has changed."""
LEADING = 8
"""Any event at a leader."""
OFFICE = 16
"""A server has become the leader of a term."""


# -- Figure 3 --------------------------------------------------------------------------------------


def election_safety(history: History, change: Change) -> str:
    """At most one leader is elected in a term."""
    server = change.server
    first = history.elected.get(server.term) if server.role == "leader" else None
    if first is None or first.name == server.id:
        return ""
    return (
        f"{server.id} leads term {server.term}, but {first.name} was leader of that term already."
    )


def leader_append_only(_: History, change: Change) -> str:
    """A leader never overwrites or deletes entries in its log."""
    server = change.server
    before = change.before
    if not (server.role == before.role == "leader" and server.term == before.term):
        return ""
    if server.log.truncations == before.truncations and server.log.last_index >= before.last_index:
        return ""
    return f"{server.id} changed its log while it was leader of term {server.term}."


def log_matching(history: History, change: Change) -> str:
    """Two logs with an entry of the same index and term are identical up to that entry."""
    for entry, previous_term in change.new_links:
        first_write = history.written.get((entry.index, entry.term))
        if first_write is None:
            continue
        other_previous_term, other_entry = first_write
        if other_entry != entry:
            return (
                f'index {entry.index}, term {entry.term} is "{entry.data}" on {change.server.id}'
                f' and "{other_entry.data}" elsewhere.'
            )
        if other_previous_term != previous_term:
            return (
                f"the entry before index {entry.index}, term {entry.term} is of term"
                f" {previous_term} on {change.server.id} and of term {other_previous_term}"
                " elsewhere."
            )
    return ""


def leader_completeness(history: History, change: Change) -> str:
    """An entry committed in a term is in the logs of the leaders of all higher terms."""
    if change.took_office:
        return _check_new_leader(history, change.server)
    if change.newly_committed and change.server.term < max(history.elected, default=0):
        return _check_late_commit(history, change)
    return ""


def _check_new_leader(history: History, server: Server) -> str:
    log = server.log
    index = server.log.first_index
    while (commitment := history.committed.get(index)) is not None:
        if commitment.term < server.term and log.term_at(index) != commitment.entry.term:
            return (
                f"{server.id} became leader of term {server.term} without entry {index} of term"
                f" {commitment.entry.term}, which was committed in term {commitment.term}."
            )
        index += 1
    return ""


def _check_late_commit(history: History, change: Change) -> str:
    """Check a commit by a deposed leader: newer leaders must have the entry."""
    term = change.server.term
    for entry in change.newly_committed:
        if entry.index in history.committed:
            continue
        for later_term, leader in history.elected.items():
            if (
                later_term > term
                and entry.index >= leader.first_index
                and leader.term_at(entry.index) != entry.term
            ):
                return (
                    f"{change.server.id} committed entry {entry.index} of term {entry.term} in term"
                    f" {term}, but {leader.name} became leader of term {later_term} without it."
                )
    return ""


def state_machine_safety(history: History, change: Change) -> str:
    """No two servers ever apply different commands at the same index."""
    log = change.server.log
    for entry in change.newly_applied:
        applied = history.applied.get(entry.index)
        if applied is not None and applied != entry:
            return (
                f'{change.server.id} applied "{entry}" at index {entry.index}, where "{applied}"'
                " had been applied."
            )
    applied = history.applied.get(log.snapshot_index)
    if applied is not None and applied.term != log.snapshot_term:
        snapshot = f"a snapshot of index {log.snapshot_index}, term {log.snapshot_term}"
        return f"{change.server.id} has {snapshot}, where term {applied.term} had been applied."
    return ""


# -- lemmas ----------------------------------------------------------------------------------------


def terms_never_fall(_: History, change: Change) -> str:
    """A server's term never decreases, not even in a crash."""
    if change.server.term >= change.before.term:
        return ""
    return (
        f"{change.server.id} went back from term {change.before.term} to term {change.server.term}."
    )


def votes_consistent(history: History, change: Change) -> str:
    """A vote is never changed or forgotten within its term, and candidates count only votes that
    were granted.
    """
    server = change.server
    before = change.before
    past_votes = history.ballots.get((server.term, server.id), ())
    if past_votes and server.voted_for not in past_votes:
        return (
            f"{server.id} voted for {' and '.join(past_votes)} in term {server.term}, and now for"
            f" {server.voted_for or 'nobody'}."
        )
    if before.voted_for is not None and before.term == server.term and server.voted_for is None:
        return f"{server.id} forgot its vote for {before.voted_for} in term {server.term}."
    if server.role != "candidate":
        return ""
    for voter, granted in server.votes.items():
        if (
            granted
            and voter != server.id
            and server.id not in history.ballots.get((server.term, voter), ())
        ):
            return (
                f"{server.id} counts a vote of {voter} in term {server.term} that {voter} did not"
                " give."
            )
    return ""


def leader_won_election(history: History, change: Change) -> str:
    """A new leader has the votes of a majority (in a joint configuration, of both)."""
    server = change.server
    if not change.took_office:
        return ""
    # The election used the old configuration; a new one takes effect only afterwards.
    membership = change.before.membership
    ballots = history.ballots
    names = dict.fromkeys(membership.voters + membership.outgoing)
    votes = {
        name: True
        for name in names
        if name == server.id or server.id in ballots.get((server.term, name), ())
    }
    if _is_quorum(membership, votes):
        return ""
    return (
        f"{server.id} leads term {server.term} with the votes of {', '.join(votes)} only, of"
        f" {', '.join(names)}."
    )


def log_terms_monotonic(_: History, change: Change) -> str:
    """Terms never decrease along a log."""
    for entry, previous_term in change.new_links:
        if entry.term < previous_term:
            return (
                f"{change.server.id} has an entry of term {entry.term} at index {entry.index},"
                f" behind one of term {previous_term}."
            )
    return ""


def log_term_leq_current_term(_: History, change: Change) -> str:
    """No log contains an entry from a term that its server has not reached."""
    server = change.server
    if server.log.last_term <= server.term:
        return ""
    return (
        f"{server.id} is in term {server.term} but its log ends with term {server.log.last_term}."
    )


def commit_index_consistent(_: History, change: Change) -> str:
    """snapshot_index ≤ last_applied ≤ commit_index ≤ last index, and the two in the middle never
    decrease while a server is up.
    """
    server = change.server
    before = change.before
    log = server.log
    if not log.snapshot_index <= server.last_applied <= server.commit_index <= log.last_index:
        return (
            f"{server.id} has snapshot {log.snapshot_index}, applied {server.last_applied},"
            f" committed {server.commit_index}, last {log.last_index}: not in this order."
        )
    if server.commit_index < before.commit_index or server.last_applied < before.last_applied:
        return (
            f"{server.id} went back from commit index {before.commit_index} to"
            f" {server.commit_index}."
        )
    return ""


def committed_entries_agreement(history: History, change: Change) -> str:
    """Up to its commit index, every log contains exactly the committed entries."""
    server = change.server
    for entry in (*change.newly_committed, *change.new_entries):
        commitment = history.committed.get(entry.index)
        if (
            commitment is not None
            and commitment.entry != entry
            and entry.index <= server.commit_index
        ):
            return (
                f'{server.id} holds "{entry}" at index {entry.index}, where "{commitment.entry}" is'
                " committed."
            )
    return ""


def commits_are_stored(history: History, change: Change) -> str:
    """A leader commits only what a majority (of both, in a joint configuration) has stored."""
    server = change.server
    if server.role != "leader" or not change.newly_committed:
        return ""
    last = change.newly_committed[-1]
    holders = {
        name: True
        for name, other in history.servers.items()
        if _has_entry(other, last.index, last.term)
    }
    # The commit may itself have applied a membership change, so either configuration counts.
    if _is_quorum(server.membership, holders) or _is_quorum(change.before.membership, holders):
        return ""
    return (
        f"{server.id} committed entry {last.index} of term {last.term}, which only"
        f" {', '.join(holders)} store."
    )


def leader_peers_consistent(history: History, change: Change) -> str:
    """Entries that a leader considers stored on a follower really are, and the leader does not send
    them again.
    """
    leader = change.server
    if leader.role != "leader":
        return ""
    log = leader.log
    end = leader.log.last_index + 1
    servers = history.servers
    verified_indexes = history.proven[leader.id]
    cached_index = 0
    term = None
    for name, peer in leader.progress.items():
        index = peer.match_index
        next_index = peer.next_index
        if not index < next_index <= end:
            return f"{leader.id} has match_index {index} and next_index {next_index} for {name}."
        if verified_indexes.get(name) == index:
            continue
        follower = servers.get(name)
        # In a newer term, another leader may rightly have overwritten the follower's entries.
        if follower is None or follower is leader or not index or follower.term > leader.term:
            continue
        if index != cached_index:  # most followers store the same entries
            cached_index = index
            term = log.term_at(index)
        # An entry that either server has replaced with a snapshot cannot be compared.
        if term and index > follower.log.snapshot_index and follower.log.term_at(index) != term:
            return (
                f"{leader.id} believes that {name} stores entry {index} of term {term}, but {name}"
                " does not."
            )
        verified_indexes[name] = index
    return ""


def _has_entry(server: Server, index: int, term: int) -> bool:
    return index <= server.log.snapshot_index or server.log.term_at(index) == term


def _is_quorum(membership: Membership, names: dict[str, bool]) -> bool:
    return joint_vote_result(membership.voters, membership.outgoing, names) is VoteResult.WON


def _judged_by_clients(_: History, __: Change) -> str:
    return ""  # a single change cannot reveal this violation: see `linearizability`


# -- the table -------------------------------------------------------------------------------------

_PAPER = "raft.pdf Figure 3"
_RUNWAY = "runway-model-raft raft.model"

INVARIANTS: dict[str, Invariant] = {
    invariant.name: invariant
    for invariant in (
        Invariant(
            "election_safety",
            Words(
                "At most one leader is elected in a term.", "选举安全：一个任期最多选出一个领导者。"
            ),
            f"{_PAPER}, §5.2",
            election_safety,
            ROLE,
            is_promise=True,
            of_leaders=True,
        ),
        Invariant(
            "leader_append_only",
            Words(
                "A leader never overwrites or deletes entries in its log; it only appends.",
                "领导者只追加：从不覆盖或删除自己的日志条目。",
            ),
            f"{_PAPER}, §5.3",
            leader_append_only,
            LOG,
            is_promise=True,
            of_leaders=True,
        ),
        Invariant(
            "log_matching",
            Words(
                "If two logs hold an entry with the same index and term, they are identical up to"
                " that index.",
                "日志匹配：两份日志若有索引和任期都相同的条目，则到该处为止完全一致。",
            ),
            f"{_PAPER}, §5.3",
            log_matching,
            LOG,
            is_promise=True,
        ),
        Invariant(
            "leader_completeness",
            Words(
                "An entry that was committed is in the logs of the leaders of all later terms.",
                "领导者完整：已提交的条目必在之后所有任期领导者的日志中。",
            ),
            f"{_PAPER}, §5.4",
            leader_completeness,
            OFFICE | COMMIT,
            is_promise=True,
        ),
        Invariant(
            "state_machine_safety",
            Words(
                "No two servers apply different commands at the same index.",
                "状态机安全：同一索引处，各服务器应用的命令必定相同。",
            ),
            f"{_PAPER}, §5.4.3",
            state_machine_safety,
            LOG | COMMIT,
            is_promise=True,
        ),
        Invariant(
            "linearizability",
            Words(
                "Every request seems to take effect at one moment between its call and its answer.",
                "线性一致：每个请求都像在发出与应答之间的某一瞬间生效。",
            ),
            "Herlihy and Wing 1990; raft.pdf §8",
            _judged_by_clients,
            0,
            is_promise=True,
        ),
        Invariant(
            "terms_never_fall",
            Words(
                "A server's term never falls, not even over a crash.",
                "服务器的任期只增不减，崩溃重启也不例外。",
            ),
            "raft.pdf §5.1",
            terms_never_fall,
            ROLE,
        ),
        Invariant(
            "votes_consistent",
            Words(
                "A vote is never changed or forgotten within its term, and candidates count only"
                " votes that were given.",
                "同一任期内投票不会更改或遗忘；候选人只计入真正投出的票。",
            ),
            _RUNWAY,
            votes_consistent,
            ROLE,
        ),
        Invariant(
            "leader_won_election",
            Words(
                "A leader has the votes of a majority; in a joint configuration, of both.",
                "领导者必获多数选票；联合配置下需两边都过半。",
            ),
            _RUNWAY,
            leader_won_election,
            ROLE,
            of_leaders=True,
        ),
        Invariant(
            "log_terms_monotonic",
            Words("Terms never fall along a log.", "沿日志往后，任期不会变小。"),
            _RUNWAY,
            log_terms_monotonic,
            LOG,
        ),
        Invariant(
            "log_term_leq_current_term",
            Words(
                "No log holds an entry of a term that its server has not reached.",
                "日志中不会有超过服务器当前任期的条目。",
            ),
            _RUNWAY,
            log_term_leq_current_term,
            ROLE | LOG,
        ),
        Invariant(
            "commit_index_consistent",
            Words(
                "The commit index never passes the end of the log, and never goes back while a"
                " server is up.",
                "提交位置不超过日志末尾，运行期间也不后退。",
            ),
            _RUNWAY,
            commit_index_consistent,
            LOG | COMMIT,
        ),
        Invariant(
            "committed_entries_agreement",
            Words(
                "Up to its commit index, every log holds exactly the committed entries.",
                "各服务器提交位置之前的日志内容一致，且正是已提交的条目。",
            ),
            _RUNWAY,
            committed_entries_agreement,
            LOG | COMMIT,
        ),
        Invariant(
            "commits_are_stored",
            Words(
                "A leader commits only what a majority has stored; in a joint configuration, both"
                " majorities.",
                "领导者只提交多数服务器已存储的条目；联合配置下需两边都过半。",
            ),
            "raft.pdf §5.3, §6",
            commits_are_stored,
            COMMIT,
            of_leaders=True,
        ),
        Invariant(
            "leader_peers_consistent",
            Words(
                "What a leader knows to be stored at a follower really is stored there.",
                "领导者认为跟随者已存储的条目，跟随者确实存有。",
            ),
            _RUNWAY,
            leader_peers_consistent,
            LEADING,
        ),
    )
}
"""Every invariant, by name: first the five of Figure 3 and the guarantee for clients, then the
lemmas.
"""

PROMISES = tuple(name for name, invariant in INVARIANTS.items() if invariant.is_promise)
"""Raft's guarantees to its users: Figure 3 and linearizability."""


def known_names(names: Sequence[str] | None) -> tuple[str, ...]:
    """Return these names in the order of the table; all names for None.

    Raises:
        UnknownInvariantError: no invariant has this name.
    """
    if names is None:
        return tuple(INVARIANTS)
    for name in names:
        if name not in INVARIANTS:
            raise UnknownInvariantError(
                f"unknown invariant {name!r}, expected one of {', '.join(INVARIANTS)}."
            )
    return tuple(name for name in INVARIANTS if name in names)
