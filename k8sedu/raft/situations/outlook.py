"""What can happen from a given state: who can be elected, and which entries can be overwritten.

An entry survives if every future leader has it. It is not enough to look at the next election: a
leader that crashes while it repairs a log leaves that log shorter, and so can make another server
electable. `_find_future_leader_logs` follows these repairs.

As in `given`, a log is a tuple of terms, and an entry is the log that ends with it.

Source: raft.pdf §5.4.1 (the election restriction), §5.4.2 (entries from previous terms).
Left out: messages that are still in flight, and lost disks.
"""

from collections.abc import Iterator, Sequence
from functools import cache
from itertools import product
from typing import Literal, NamedTuple

from k8sedu.language import Words, inflect, join_with_and, say, sentences
from k8sedu.raft.algorithm.log import Log
from k8sedu.raft.algorithm.quorum import majority
from k8sedu.raft.papers.figures import log_of_terms
from k8sedu.raft.situations.given import (
    GivenServer,
    Terms,
    common_log_prefix,
    find_majority_log,
    log_contains,
    recency,
)

type Status = Literal["committed", "safe", "open", "doomed"]

STATUS_WORDS: dict[Status, Words] = {
    "committed": Words("committed", "已提交"),
    "safe": Words("certain to survive", "必定保留"),
    "open": Words("may be overwritten", "可能被覆盖"),
    "doomed": Words("can never be committed", "不可能被提交"),
}


class Ballot(NamedTuple):
    """The votes that a server would get if it were the only candidate of a new term."""

    candidate: str
    granted: tuple[str, ...]
    """The running servers that would vote for it, and the candidate itself."""
    refused: tuple[str, ...]
    can_win: bool
    """Whether it runs and would get a majority."""
    reason: Words


class Fate(NamedTuple):
    """What becomes of one entry, if any server may crash or restart."""

    index: int  # type: ignore[assignment]  # hides a tuple method that is not used
    term: int
    holders: tuple[str, ...]
    status: Status
    """`committed`; `safe`: every future leader has it; `open`: some have it; `doomed`: none has."""
    reason: Words


# -- elections -------------------------------------------------------------------------------------


def predict_ballot(candidate: GivenServer, servers: Sequence[GivenServer]) -> Ballot:
    """Return the votes for a candidate. Current terms do not matter: a candidate can time out until
    its term is the highest.

    >>> servers = [GivenServer("a", (1, 3)), GivenServer("b", (1, 2, 2)), GivenServer("c", (1,))]
    >>> predict_ballot(servers[1], servers)[:4]
    ('b', ('b', 'c'), ('a',), True)
    """
    term, index = recency(candidate.log)
    willing = [
        server
        for server in servers
        if Log(log_of_terms(server.log)).is_up_to_date(index=index, term=term)
    ]
    granted = [server for server in willing if not server.is_down or server is candidate]
    refused = [server for server in servers if server not in willing and not server.is_down]
    quorum = majority(len(servers))
    stopped_voters = [server for server in willing if server not in granted]
    reasons = [
        _describe_votes(candidate, granted, len(servers)),
        *_describe_refusals(candidate, refused),
    ]
    if len(granted) < quorum <= len(willing):
        reasons.append(_describe_win_after_restart(stopped_voters, len(willing)))
    reason = sentences(*reasons)
    can_win = len(granted) >= quorum and not candidate.is_down
    return Ballot(
        candidate=candidate.name,
        granted=_list_names(granted),
        refused=_list_names(refused),
        can_win=can_win,
        reason=reason,
    )


def _describe_votes(candidate: GivenServer, granted: Sequence[GivenServer], size: int) -> Words:
    others = _list_names([server for server in granted if server is not candidate])
    term, index = recency(candidate.log)
    log = say(
        "Its log ends with term {t} at index {i}.",
        "它的日志止于索引 {i}，任期为 {t}。",
        t=term,
        i=index,
    )
    votes = say(
        "{k} of {s} votes: its own and {whose} of {n}, whose {logs} no more up to date.",
        "{s} 票中的 {k} 票：它自己的一票，加上日志不比它新的 {n}。",
        k=len(granted),
        s=size,
        whose="that" if len(others) == 1 else "those",
        n=join_with_and(others),
        logs=inflect(len(others), "log is", "logs are"),
    )
    start = Words("It gets", "它能得到")
    if candidate.is_down:
        start = Words("It is down; after a restart it would get", "它已宕机；重启后能得到")
    return sentences(
        log if index else Words("Its log is empty.", "它的日志为空。"),
        say(
            "{a} {b}",
            "{a} {b}",
            a=start,
            b=votes if others else Words("only its own vote.", "的只有自己的一票。"),
        ),
    )


def _describe_refusals(candidate: GivenServer, refused: Sequence[GivenServer]) -> Iterator[Words]:
    term = recency(candidate.log)[0]
    higher = _list_names([server for server in refused if server.log[-1] > term])
    longer = _list_names([server for server in refused if server.log[-1] == term])
    for names, why in (
        (higher, Words("higher last term", "最后一个条目的任期更高")),
        (longer, Words("same last term, longer log", "最后的任期相同，但日志更长")),
    ):
        if names:
            verb = inflect(len(names), "refuses", "refuse")
            yield say(
                "{n} {v} ({why}).", "{n} 拒绝（{why}）。", n=join_with_and(names), v=verb, why=why
            )


def _describe_win_after_restart(stopped_voters: Sequence[GivenServer], votes: int) -> Words:
    return say(
        "With {n} running again, it would get {k} votes and win.",
        "如果 {n} 重启，它就能得到 {k} 票并当选。",
        n=join_with_and(_list_names(stopped_voters)),
        k=votes,
    )


def _list_names(servers: Sequence[GivenServer]) -> tuple[str, ...]:
    return tuple(server.name for server in servers)


# -- future leaders --------------------------------------------------------------------------------


def _find_electable_logs(logs: Sequence[Terms]) -> list[Terms]:
    """Return the logs that are at least as up to date as those of a majority."""
    min_recency = sorted(map(recency, logs))[majority(len(logs)) - 1]
    return [log for log in logs if recency(log) >= min_recency]


@cache
def _repair_partially(log: Terms, leader_log: Terms) -> Terms:
    """Return the least up-to-date log that a follower can have while this leader repairs it."""
    common_length = len(common_log_prefix(log, leader_log))
    if common_length in (len(log), len(leader_log)):
        return log  # without a conflict, nothing is deleted
    # The repair has either not begun, or has replaced the conflicting tail with a single entry.
    return min(log, leader_log[: common_length + 1], key=recency)


def _list_logs_before_election(server: GivenServer, servers: Sequence[GivenServer]) -> set[Terms]:
    """Return the logs that a server can have before the next election, as far as they matter."""
    logs = {server.log}
    for leader in servers:
        if leader.is_leader and not leader.is_down and leader.current_term >= server.current_term:
            # A current leader can still append an entry, and begin to replicate it.
            extended_log = (*leader.log, leader.current_term)
            logs.add(
                extended_log if leader is server else _repair_partially(server.log, extended_log)
            )
    return logs


def _find_future_leader_logs(servers: Sequence[GivenServer]) -> set[Terms]:
    """Return the logs with which a server can be elected, now or after unfinished repairs.

    This is a graph search. A state is the logs of all servers, sorted because their owners do not
    matter. In a move, an electable server starts to repair one log and then crashes.
    """
    starts = product(*(_list_logs_before_election(server, servers) for server in servers))
    visited = {tuple(sorted(logs)) for logs in starts}
    unexplored = sorted(visited)
    leader_logs = set()
    while unexplored:
        logs = unexplored.pop()
        electable_logs = _find_electable_logs(logs)
        leader_logs.update(electable_logs)
        for leader_log, (position, log) in product(electable_logs, enumerate(logs)):
            repaired_logs = tuple(
                sorted(
                    (*logs[:position], _repair_partially(log, leader_log), *logs[position + 1 :])
                )
            )
            if repaired_logs not in visited:
                visited.add(repaired_logs)
                unexplored.append(repaired_logs)
    return leader_logs


# -- entries ---------------------------------------------------------------------------------------


def predict_fates(servers: Sequence[GivenServer]) -> tuple[Fate, ...]:
    """Return the fate of every entry, ordered by term and index. The servers come from
    `check_and_fill_terms`.

    In Figure 8 (c), entry 2 of term 2 is on a majority, but it may be overwritten:

    >>> logs = {"s1": (1, 2, 4), "s2": (1, 2), "s3": (1, 2), "s4": (1,), "s5": (1, 3)}
    >>> [
    ...     fate[:2] + fate[3:4]
    ...     for fate in predict_fates([GivenServer(*each, 4) for each in logs.items()])
    ... ]
    [(1, 1, 'safe'), (2, 2, 'open'), (2, 3, 'open'), (3, 4, 'open')]
    """
    leader_logs = sorted(_find_future_leader_logs(servers))
    # The common prefix of the first and the last log in sorted order is common to all of them.
    shared_prefix = common_log_prefix(leader_logs[0], leader_logs[-1])
    committed_log, why_committed = _find_last_committed(servers)
    entries = {server.log[:end] for server in servers for end in range(1, len(server.log) + 1)}
    # The prefix may end with an entry that the current leader has yet to append.
    safe_entries = (entry for entry in entries if log_contains(shared_prefix, entry))
    last_safe_entry = max(safe_entries, key=len, default=())
    entry_fates = []
    for entry in sorted(entries, key=recency):
        holders = _find_holders(entry, servers)
        status: Status
        if log_contains(committed_log, entry):
            status = "committed"
            reason = why_committed
        elif log_contains(last_safe_entry, entry):
            status = "safe"
            reason = _explain_safe(last_safe_entry, servers)
        elif any(log_contains(leader_log, entry) for leader_log in leader_logs):
            status = "open"
            reason = _explain_open(entry, servers)
        else:
            status = "doomed"
            reason = _explain_doomed(holders)
        entry_fates.append(
            Fate(index=len(entry), term=entry[-1], holders=holders, status=status, reason=reason)
        )
    return tuple(entry_fates)


def _find_holders(entry: Terms, servers: Sequence[GivenServer]) -> tuple[str, ...]:
    return _list_names([server for server in servers if log_contains(server.log, entry)])


def _find_last_committed(servers: Sequence[GivenServer]) -> tuple[Terms, Words]:
    """Return the last entry that is known to be committed, and how it is known."""
    best_informed = max(servers, key=lambda server: server.commit_index or 0)
    committed_log = best_informed.log[: best_informed.commit_index or 0]
    majority_log = find_majority_log(servers)
    # Only a server that is still in the entry's term certainly has it from that term's leader.
    holders_in_term = [
        server
        for server in servers
        if log_contains(server.log, majority_log) and server.term == recency(majority_log)[0]
    ]
    if len(majority_log) > len(committed_log) and len(holders_in_term) >= majority(len(servers)):
        return majority_log, say(
            "The leader of term {t} has replicated entry {i}, which is from its own term, to a"
            " majority ({n}). That commits this entry and all before it.",
            "任期 {t} 的领导者已把本任期的条目 {i} 复制到多数派（{n}），该条目及其之前的条目都已提交。",
            t=majority_log[-1],
            i=len(majority_log),
            n=join_with_and(_find_holders(majority_log, servers)),
        )
    return committed_log, say(
        "{n} has commit index {i}.",
        "{n} 的提交索引是 {i}。",
        n=best_informed.name,
        i=len(committed_log),
    )


def _explain_safe(entry: Terms, servers: Sequence[GivenServer]) -> Words:
    return say(
        "Entry {i} is on {n}, and no server without it can become leader. The logs do not show"
        " whether a leader has committed it yet.",
        "条目 {i} 保存在 {n} 上，没有它的服务器都无法当选。仅凭日志看不出领导者是否已经提交了它。",
        i=len(entry),
        n=join_with_and(_find_holders(entry, servers)),
    )


def _explain_open(entry: Terms, servers: Sequence[GivenServer]) -> Words:
    holders = _find_holders(entry, servers)
    winners = _find_electable_logs([server.log for server in servers])
    threats = [
        server
        for server in servers
        if server.log in winners and not log_contains(server.log, entry)
    ]
    electable_now = [server for server in threats if predict_ballot(server, servers).can_win]
    where_stored = Words("Stored on {n}", "保存在 {n} 上")
    if len(holders) >= majority(len(servers)):
        where_stored = Words("Stored on a majority ({n})", "虽已存到多数派（{n}）")
    threat = say(
        "{n} can be elected without it{once}",
        "没有它的 {n} 可以{once}当选",
        n=join_with_and(_list_names(electable_now or threats)),
        once=""
        if electable_now
        else Words(" once the crashed servers restart", "在宕机的服务器重启后"),
    )
    future_threat = Words(
        "a server without it can be elected after a leader has crashed while repairing the logs",
        "如果领导者在修复日志的中途崩溃，没有它的服务器就可能当选",
    )
    where_stored = say(*where_stored, n=join_with_and(holders))
    return say(
        "{a}, but {b}.", "{a}，但{b}。", a=where_stored, b=threat if threats else future_threat
    )


def _explain_doomed(holders: Sequence[str]) -> Words:
    return say(
        "Stored only on {n}, which cannot become leader with this entry.",
        "只保存在 {n} 上，而带着这个条目的服务器无法当选。",
        n=join_with_and(holders),
    )
