"""Servers in a state that a person has given, and the reasons why such a state cannot exist.

A run that starts from impossible logs soon violates an invariant, and Raft would get the blame. So
given logs are checked first. Each check is a necessary condition: a state that Raft can reach is
never refused, and from a state that passes, Raft is safe.

The subtle check is that of elections. A server whose log is more up to date than a former leader's
may still have voted for it, because a later leader can have sent it those old entries afterwards,
even one that left no entry of its own (Figure 8).

A log is written as the terms of its entries: `(1, 1, 3)`. An *entry* is written as the log that
ends with it, so its index is `len(entry)` and its term is `entry[-1]`.

Source: raft.pdf Figure 3, §5.4.1, §5.4.2.
Left out: snapshots and membership changes; all given servers have always been the voters.
"""

from collections.abc import Collection, Iterator, Sequence
from itertools import chain, groupby, pairwise
from typing import NamedTuple

from k8sedu.language import Words, join_with_and, say
from k8sedu.raft.algorithm.quorum import majority
from k8sedu.raft.algorithm.rules import ALL_RULES, RULES, Rules
from k8sedu.sim.scenario import SimulationError

type Terms = tuple[int, ...]
"""A log as the terms of its entries. An entry is identified by the log that ends with it."""


class ImpossibleLogsError(SimulationError):
    """No run of Raft leads to the given logs; `reason` says why, in both languages."""

    def __init__(self, reason: Words) -> None:
        super().__init__(
            say("these logs cannot exist: {r}", "这些日志不可能出现：{r}", r=reason).in_()
        )
        self.reason = reason

    def __reduce__(self) -> tuple[type, tuple[Words]]:
        return type(self), (self.reason,)


class GivenServer(NamedTuple):
    """One server as an exam sheet describes it. None means that the sheet does not say."""

    name: str
    log: Terms = ()
    term: int | None = None
    commit_index: int | None = None
    is_leader: bool = False
    is_down: bool = False
    commands: tuple[str, ...] = ()
    """The commands of the first entries; an empty string for an entry without one."""

    @property
    def current_term(self) -> int:
        """The given term, or else the term of the last entry."""
        return recency(self.log)[0] if self.term is None else self.term

    def command(self, index: int) -> str:
        """Return the command of the entry at this index, or an empty string."""
        return self.commands[index - 1] if index <= len(self.commands) else ""


def recency(log: Sequence[int]) -> tuple[int, int]:
    """Return the key by which voters compare logs: the last term, then the length.

    >>> recency((1, 3)) > recency((1, 2, 2, 2))
    True
    """
    return (log[-1] if log else 0), len(log)


def log_contains(log: Terms, entry: Terms) -> bool:
    """Return whether a log contains an entry."""
    return log[: len(entry)] == entry


def find_majority_log(servers: Sequence[GivenServer]) -> Terms:
    """Return the longest log that a majority has. Two majorities overlap, so there is only one."""
    quorum = majority(len(servers))
    logs = sorted(server.log for server in servers)
    # In sorted order, logs with a common prefix are adjacent. So the prefix that the first and the
    # last log of a window have in common is on every server in that window.
    windows = zip(logs, logs[quorum - 1 :], strict=False)
    return max((common_log_prefix(first, last) for first, last in windows), key=len)


def common_log_prefix(log: Terms, other_log: Terms) -> Terms:
    """Return the entries with which both logs begin."""
    for position, (term, other_term) in enumerate(zip(log, other_log, strict=False)):
        if term != other_term:
            return log[:position]
    return log[: len(other_log)]


class Leadership(NamedTuple):
    """What the logs show of the leader of one term."""

    before: Terms
    """Its log when it was elected."""
    after: Terms
    """The longest log that it has written."""
    witness: GivenServer
    """A server that has this log."""


def find_leaderships(servers: Sequence[GivenServer]) -> dict[int, Leadership]:
    """Return the terms that are known to have had a leader, in ascending order."""
    by_term: dict[int, Leadership] = {}
    # Leaders come first, so that among equally long logs the leader's own is kept.
    for server in sorted(servers, key=lambda server: not server.is_leader):
        for term, leadership in _read_leaderships(server):
            if term not in by_term or len(leadership.after) > len(by_term[term].after):
                by_term[term] = leadership
    return dict(sorted(by_term.items()))


def _read_leaderships(server: GivenServer) -> Iterator[tuple[int, Leadership]]:
    """Yield a leadership for each term in a server's log, and for the term that it leads."""
    log = server.log
    start = 0
    for term, entries in groupby(log):
        end = start + len(list(entries))
        yield term, Leadership(log[:start], log[:end], server)
        start = end
    if server.is_leader and server.current_term not in log:
        yield server.current_term, Leadership(log, log, server)


# -- current terms ---------------------------------------------------------------------------------


def check_and_fill_terms(
    servers: Sequence[GivenServer], *, rules: Rules = ALL_RULES, outsiders: Collection[str] = ()
) -> tuple[GivenServer, ...]:
    """Return the servers, with the lowest possible term for all whose term is not given.

    `outsiders` are the servers without a vote. Checks that rest on a rule that is off are skipped.

    >>> check_and_fill_terms([GivenServer("a", (1, 3)), GivenServer("b", (2, 3)), GivenServer("c")])
    Traceback (most recent call last):
    ImpossibleLogsError: these logs cannot exist: a and b both have an entry of
    term 3 at index 2 but differ at index 1, which violates Log Matching.

    Raises:
        ImpossibleLogsError: no run of Raft leads to this state.
    """
    broken_invariants = {invariant for rule in rules.off for invariant in RULES[rule].breaks}
    reason = next(chain.from_iterable(map(_check_server, servers)), None)
    if reason is not None:
        raise ImpossibleLogsError(reason)
    for term in _plausible_terms(servers):
        with_terms = _fill_terms(servers, term)
        voters = [server for server in with_terms if server.name not in outsiders]
        conflicts = (
            ()
            if broken_invariants & {"election_safety", "log_matching"}
            else _find_conflicts(with_terms)
        )
        # A rule that only protects the clients' answers cannot make other logs possible.
        history_problems = () if broken_invariants - {"linearizability"} else _check_history(voters)
        reason = next(chain(conflicts, history_problems), None)
        if reason is None:
            return with_terms
    assert reason is not None
    raise ImpossibleLogsError(reason)


def _plausible_terms(servers: Sequence[GivenServer]) -> range:
    """Return the terms to try: the highest one that is mentioned, one more for a leader that left
    no entry, and one more for the current leader after it.
    """
    lowest = max(server.current_term for server in servers)
    is_fixed = any(server.is_leader and server.term == lowest for server in servers)
    unknown_count = sum(server.term is None for server in servers)
    tries = 1 if is_fixed or unknown_count < majority(len(servers)) else 3
    if any(server.is_leader for server in servers):
        lowest = max(lowest, 1)  # term 0 has no leader
    return range(lowest, lowest + tries)


def _fill_terms(servers: Sequence[GivenServer], term: int) -> tuple[GivenServer, ...]:
    """Put the servers without a term into this one; a deposed leader stays in its own."""
    leaders = [server for server in servers if server.is_leader]
    newest = max(leaders, key=lambda server: server.current_term, default=None)
    old_leaders = [server for server in leaders if server is not newest]
    with_terms = []
    for server in servers:
        keeps_term = server.term is not None or server in old_leaders
        own_term = max(server.current_term, 1) if server.is_leader else server.current_term
        with_terms.append(server._replace(term=own_term if keeps_term else term))
    return tuple(with_terms)


def choose_terms_and_votes(
    servers: Sequence[GivenServer], *, outsiders: Collection[str] = ()
) -> dict[str, tuple[int, str | None]]:
    """Return the term and the vote with which each server starts.

    A term that has had a leader must not get a second one. So a majority starts in the newest such
    term or later, and those who could still vote in that term have voted already.

    >>> choose_terms_and_votes(
    ...     [GivenServer("a", (1, 2)), GivenServer("b", (1,)), GivenServer("c", (1, 1))]
    ... )
    {'a': (2, None), 'b': (2, 'a'), 'c': (1, None)}
    """
    terms = {server.name: server.current_term for server in servers}
    votes: dict[str, str] = {}
    if leaderships := find_leaderships(servers):
        newest_term, leadership = leaderships.popitem()
        voters = [server for server in servers if server.name not in outsiders]
        missing_count = majority(len(voters)) - sum(
            terms[voter.name] >= newest_term for voter in voters
        )
        behind = [
            voter for voter in voters if voter.term is None and terms[voter.name] < newest_term
        ]
        behind.sort(key=lambda server: recency(server.log))
        for server in behind[: max(missing_count, 0)]:
            terms[server.name] = newest_term
        # Only a server in an earlier term can still become a candidate of the newest term.
        can_have_candidate = min(terms.values()) < newest_term
        for server in voters:
            # A server with an entry of the term refuses such a candidate anyway, for its log.
            if (
                can_have_candidate
                and terms[server.name] == newest_term
                and newest_term not in server.log
            ):
                # With a better log, it cannot have voted for the leader, so it voted for itself.
                was_rival = recency(server.log) > recency(leadership.before)
                votes[server.name] = server.name if was_rival else leadership.witness.name
    return {name: (term, votes.get(name)) for name, term in terms.items()}


# -- one log, and two logs -------------------------------------------------------------------------


def _check_server(server: GivenServer) -> Iterator[Words]:
    """Yield the reasons why one server's state is impossible, whatever the others have."""
    name = server.name
    log = server.log
    if min(log, default=1) < 1:
        yield say(
            "{n} has an entry of term {t}, but the first term with a leader is 1.",
            "{n} 有一个任期为 {t} 的条目，但最早有领导者的任期是 1。",
            n=name,
            t=min(log),
        )
    for index, (previous_term, term) in enumerate(pairwise(log), start=2):
        if term < previous_term:
            yield say(
                "{n} has term {t} at index {i} after term {b}, but the terms in a log never"
                " decrease.",
                "{n} 在任期 {b} 的条目之后，索引 {i} 处是任期 {t}，但日志中的任期不会减小。",
                n=name,
                t=term,
                i=index,
                b=previous_term,
            )
    if server.current_term < recency(log)[0]:
        yield say(
            "{n} is in term {t} but has an entry of term {e}; a server adopts a leader's term"
            " before it stores that leader's entries.",
            "{n} 处于任期 {t}，却有任期 {e} 的条目；服务器总是先采用领导者的任期，再存储它的条目。",
            n=name,
            t=server.term,
            e=recency(log)[0],
        )
    if server.is_leader and server.term == 0:
        yield say(
            "{n} leads term 0, but the first election is for term 1.",
            "{n} 是任期 0 的领导者，但第一次选举的任期是 1。",
            n=name,
        )
    if (server.commit_index or 0) > len(log):
        yield say(
            "{n} has commit index {c}, but its log ends at index {i}.",
            "{n} 的提交索引是 {c}，但它的日志只到索引 {i}。",
            n=name,
            c=server.commit_index,
            i=len(log),
        )


def _find_conflicts(servers: Sequence[GivenServer]) -> Iterator[Words]:
    """Yield the contradictions between the servers' logs and roles."""
    first_by_term: dict[int, Leadership] = {}
    for server in servers:
        for term, leadership in _read_leaderships(server._replace(is_leader=False)):
            if first_by_term.setdefault(term, leadership).before != leadership.before:
                yield _describe_mismatch(term, first_by_term[term], leadership)
    yield from _check_commands(servers)
    for leader in (server for server in servers if server.is_leader):
        yield from _check_leader(leader, servers)


def _describe_mismatch(term: int, first: Leadership, second: Leadership) -> Words:
    """Explain why two logs cannot differ before their entries of the same term."""
    starts = len(first.before) + 1, len(second.before) + 1
    facts = {"a": first.witness.name, "b": second.witness.name, "t": term}
    if max(starts) <= min(len(first.after), len(second.after)):
        return say(
            "{a} and {b} both have an entry of term {t} at index {i} but differ at index {d}, which"
            " violates Log Matching.",
            "{a} 和 {b} 在索引 {i} 处都有任期 {t} 的条目，在索引 {d} 处却不同，违反了日志匹配"
            "（Log Matching）。",
            i=max(starts),
            d=len(common_log_prefix(first.after, second.after)) + 1,
            **facts,
        )
    return say(
        "the entries of term {t} begin at index {i} on {a} and at index {j} on {b}, which would"
        " take two leaders in term {t}.",
        "任期 {t} 的条目在 {a} 上从索引 {i} 开始，在 {b} 上却从索引 {j} 开始，这意味着任期 {t} 有两个"
        "领导者。",
        i=starts[0],
        j=starts[1],
        **facts,
    )


def _check_commands(servers: Sequence[GivenServer]) -> Iterator[Words]:
    first_holders: dict[tuple[int, int], GivenServer] = {}
    for server in servers:
        for index, (term, command) in enumerate(zip(server.log, server.commands, strict=False), 1):
            other = first_holders.setdefault((index, term), server) if command else server
            if other.command(index) != command:
                yield say(
                    "the entry of term {t} at index {i} is {x} on {a} and {y} on {b}, but a leader"
                    " creates only one entry per index (Log Matching).",
                    "索引 {i} 处任期 {t} 的条目在 {a} 上是 {x}，在 {b} 上却是 {y}，但领导者在每个索引"
                    "处只创建一个条目（日志匹配）。",
                    t=term,
                    i=index,
                    x=other.command(index),
                    a=other.name,
                    y=command,
                    b=server.name,
                )


def _check_leader(leader: GivenServer, servers: Sequence[GivenServer]) -> Iterator[Words]:
    term = leader.current_term
    for other in (server for server in servers if server is not leader):
        facts = {"l": leader.name, "n": other.name, "t": term}
        if other.is_leader and other.term == term:
            yield say(
                "{l} and {n} both lead term {t}, but a term has at most one leader.",
                "{l} 和 {n} 都是任期 {t} 的领导者，但一个任期最多只有一个领导者。",
                **facts,
            )
        if other.log.count(term) > leader.log.count(term):
            yield say(
                "{n} has an entry of term {t} that {l} lacks, but {l} leads that term, and a leader"
                " never deletes its own entries.",
                "{n} 有一个 {l} 没有的任期 {t} 的条目，但 {l} 是这个任期的领导者，而领导者从不删除"
                "自己的条目。",
                **facts,
            )


# -- elections and commits of the past -------------------------------------------------------------


def _check_history(voters: Sequence[GivenServer]) -> Iterator[Words]:
    leaderships = find_leaderships(voters)
    for term in leaderships:
        yield from _check_election(term, leaderships, voters)
    for server in voters:
        if server.commit_index:
            yield from _check_commit(server, server.log[: server.commit_index], leaderships, voters)


def _check_election(
    term: int, leaderships: dict[int, Leadership], voters: Sequence[GivenServer]
) -> Iterator[Words]:
    """Yield the reason why the leader of a term cannot have had a majority of the votes."""
    leadership = leaderships[term]
    quorum = majority(len(voters))
    in_older_term = [server for server in voters if server.current_term < term]
    ahead = [server for server in voters if _was_ahead(server, term, leaderships, voters)]
    non_supporters = [*in_older_term, *ahead]
    # Each rival branch costs one more vote, unless its holder has already been counted.
    rival_entries = [
        entry
        for entry in _find_rival_branches(term, leaderships)
        if not any(log_contains(server.log, entry) for server in non_supporters)
    ]
    if len(voters) - len(non_supporters) - len(rival_entries) >= quorum:
        return
    unnamed_leader = say("the leader of term {t}", "任期 {t} 的领导者", t=term)
    is_current = leadership.witness.is_leader and leadership.witness.term == term
    yield say(
        "no quorum could have elected {who}: it needed {k} of {s} votes with {log}, but {why}.",
        "{who} 不可能得到法定人数的选票：它当时{log}，需要 {s} 票中的 {k} 票，但 {why}。",
        who=leadership.witness.name if is_current else unnamed_leader,
        k=quorum,
        s=len(voters),
        log=_describe_log_end(leadership.before),
        why=_explain_missing_votes(in_older_term, ahead, rival_entries),
    )


def _explain_missing_votes(
    in_older_term: Sequence[GivenServer],
    ahead: Sequence[GivenServer],
    rival_entries: Sequence[Terms],
) -> Words:
    causes = []
    if in_older_term:
        causes.append(
            say("{n} never reached that term", "{n} 从未进入该任期", n=_join_names(in_older_term))
        )
    if ahead:
        causes.append(
            say(
                "{n} already had a more up-to-date log",
                "{n} 当时已有更新的日志",
                n=_join_names(ahead),
            )
        )
    causes += [
        say(
            "the server with entry {i} of term {t} would have refused",
            "存有条目 {i}（任期 {t}）的服务器会拒绝投票",
            i=len(entry),
            t=entry[-1],
        )
        for entry in rival_entries
    ]
    english, chinese = zip(*causes, strict=True)
    return Words(", and ".join(english), "，而且 ".join(chinese))


def _was_ahead(
    server: GivenServer,
    term: int,
    leaderships: dict[int, Leadership],
    voters: Sequence[GivenServer],
) -> bool:
    """Return whether a server's log was already too up to date for the leader of this term."""
    # The log beats the leader's, although it ends before the leader's term.
    beats_leader = recency(leaderships[term].before) < recency(server.log) < (term, 0)
    if not beats_leader or server.current_term < term:
        return False
    # No term can have had a leader unless a majority has reached it.
    ascending_terms = sorted(voter.current_term for voter in voters)
    quorum_term = ascending_terms[-majority(len(voters))]
    # Any later leader that had these entries may have sent them after the vote.
    later_terms = range(term + 1, min(server.current_term, quorum_term) + 1)
    return not any(
        later_term not in leaderships or log_contains(leaderships[later_term].before, server.log)
        for later_term in later_terms
    )


def _find_rival_branches(term: int, leaderships: dict[int, Leadership]) -> list[Terms]:
    """Return the last entries of older logs that were more up to date than a term's leader.

    No log can hold two of them, and each was on some server during the election, or it would not
    exist today.
    """
    leader_recency = recency(leaderships[term].before)
    ends = [
        leaderships[older_term].after
        for older_term in leaderships
        if older_term < term and recency(leaderships[older_term].after) > leader_recency
    ]
    ends = list(dict.fromkeys(ends))
    return [
        end for end in ends if not any(log_contains(other, end) for other in ends if other != end)
    ]


def _check_commit(
    server: GivenServer,
    entry: Terms,
    leaderships: dict[int, Leadership],
    voters: Sequence[GivenServer],
) -> Iterator[Words]:
    """Yield the reason why no leader can have committed this entry, or a later one."""
    majority_log = find_majority_log(voters)
    facts = {"n": server.name, "i": len(entry), "t": entry[-1]}
    if not log_contains(majority_log, entry):
        yield say(
            "{n} has commit index {i}, but entry {i} of term {t} is only on {h}, not on a majority.",
            "{n} 的提交索引是 {i}，但条目 {i}（任期 {t}）只在 {h} 上，没有存到多数派。",
            h=_join_names([voter for voter in voters if log_contains(voter.log, entry)]),
            **facts,
        )
    elif all(
        _find_leader_term_without(majority_log[:end], leaderships)
        for end in range(len(entry), len(majority_log) + 1)
    ):
        # Committing a later entry would have committed this one, too. But each of them is missing
        # from the log of some later leader.
        yield say(
            "{n} has commit index {i}, but the leader of term {u} was elected without entry {i} of"
            " term {t}, and no entry of a later term has committed it since (Leader Completeness).",
            "{n} 的提交索引是 {i}，但任期 {u} 的领导者当选时没有条目 {i}（任期 {t}），此后也没有更高"
            "任期的条目把它一并提交（领导者完整性）。",
            u=_find_leader_term_without(entry, leaderships),
            **facts,
        )


def _find_leader_term_without(entry: Terms, leaderships: dict[int, Leadership]) -> int:
    """Return a later term whose leader was elected without the entry; 0 if there is none."""
    later_terms = (term for term in reversed(leaderships) if term > entry[-1])
    return next(
        (term for term in later_terms if not log_contains(leaderships[term].before, entry)), 0
    )


def _join_names(servers: Sequence[GivenServer]) -> Words:
    return join_with_and(server.name for server in servers)


def _describe_log_end(log: Terms) -> Words:
    if not log:
        return Words("an empty log", "的日志为空")
    return say(
        "a log that ended with entry {i} of term {t}",
        "的日志止于条目 {i}（任期 {t}）",
        i=len(log),
        t=log[-1],
    )
