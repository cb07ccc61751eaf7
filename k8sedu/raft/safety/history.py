"""The history of a run, reduced to what the invariants need.

Most of Raft's guarantees concern the whole history of a run: *never* two leaders in one term,
*never* two different commands at one index. Comparing all servers after every step would be slow,
and would miss entries that were overwritten in between. So a `History` grows by one server's change
at a time, and keeps only what is needed: the leader of each term, the order of entries, and what
was committed and applied.

Log Matching shows why that is enough. If an (index, term) pair has only one predecessor and one
content in all logs ever written, then two logs that share the pair also share the previous entry,
and so on back to the first one. This is the induction in the paper's proof, done once per entry.

Source: raft.pdf §5.2-§5.4 (the proofs' ghost variables: `elections` and `allLogs` in the appendix
of thesis ch. 3, B.1).
"""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from typing import NamedTuple, Protocol

from k8sedu.raft.algorithm.log import Log
from k8sedu.raft.algorithm.membership import Membership
from k8sedu.raft.algorithm.messages import Entry, new


class Peer(Protocol):
    """A leader's view of one follower."""

    @property
    def match_index(self) -> int:
        """The highest index known to be stored on the follower."""

    @property
    def next_index(self) -> int:
        """The index of the next entry to send to the follower."""


class Server(Protocol):
    """The part of a server's state that the invariants check. Live `Node`s and servers from saved
    frames both provide it.
    """

    @property
    def id(self) -> str:
        """The server's name."""

    @property
    def role(self) -> str:
        """The role, as in `roles`."""

    @property
    def term(self) -> int:
        """The current term."""

    @property
    def voted_for(self) -> str | None:
        """The candidate for which the server has voted in its current term, if any."""

    @property
    def votes(self) -> Mapping[str, bool]:
        """The votes that a candidate has received so far."""

    @property
    def log(self) -> Log:
        """The log."""

    @property
    def membership(self) -> Membership:
        """The current configuration."""

    @property
    def commit_index(self) -> int:
        """The highest index known to be committed."""

    @property
    def last_applied(self) -> int:
        """The highest applied index."""

    @property
    def progress(self) -> Mapping[str, Peer]:
        """A leader's view of every member."""


class ObservedState(NamedTuple):
    """The state of a server after its last event, with which the next state is compared."""

    role: str
    term: int
    voted_for: str | None
    last_index: int
    truncations: int
    commit_index: int
    last_applied: int
    membership: Membership

    @classmethod
    def of(cls, server: Server) -> ObservedState:
        """Copy the current state of a server."""
        log = server.log
        fields = (
            server.role,
            server.term,
            server.voted_for,
            log.last_index,
            log.truncations,
            server.commit_index,
            server.last_applied,
            server.membership,
        )
        return new(cls, fields)


class Commitment(NamedTuple):
    """A committed entry, and the term in which it was committed."""

    entry: Entry
    term: int


class Elected(NamedTuple):
    """A leader when it was elected: its name, and the terms of its log entries from `first_index`
    onward; a snapshot had replaced the earlier entries.
    """

    name: str
    first_index: int
    terms: tuple[int, ...]

    def term_at(self, index: int) -> int | None:
        """Return the term of the leader's entry at `index` when it was elected; None after the end
        of its log.
        """
        offset = index - self.first_index
        return self.terms[offset] if offset < len(self.terms) else None


class Change(NamedTuple):
    """One event to check: the server's new state, its previous one, and the new part of its log."""

    server: Server
    before: ObservedState
    new_entries: Sequence[Entry]
    """Entries that were added to the log; the whole log after a truncation or a restart.
    """
    newly_committed: Sequence[Entry]
    newly_applied: Sequence[Entry]
    new_links: Sequence[tuple[Entry, int]] = ()
    """The new entries, each with the term of the entry before it."""

    @classmethod
    def between(cls, before: ObservedState, server: Server) -> Change:
        """Compare a server with its previous state."""
        log = server.log
        is_append_only = log.truncations == before.truncations
        if (
            is_append_only
            and log.last_index == before.last_index
            and server.commit_index == before.commit_index
            and server.last_applied == before.last_applied
        ):
            return new(cls, (server, before, (), (), (), ()))
        commit_index = server.commit_index
        last_applied = server.last_applied
        committed: Sequence[Entry] = ()
        entries: Sequence[Entry] = ()
        if commit_index != before.commit_index:
            committed = _slice_log(log, before.commit_index + 1, commit_index)
        if before.commit_index == before.last_applied and commit_index == last_applied:
            applied = committed
        else:
            applied = _slice_log(log, before.last_applied + 1, last_applied)
        if not is_append_only or log.last_index != before.last_index:
            entries = _slice_log(
                log, before.last_index + 1 if is_append_only else 0, log.last_index
            )
        links = pair_with_previous_terms(log, entries) if entries else ()
        return new(cls, (server, before, entries, committed, applied, links))

    @property
    def took_office(self) -> bool:
        """Whether this event made the server leader of a term."""
        server = self.server
        before = self.before
        return server.role == "leader" and (before.role != "leader" or before.term != server.term)


class History:
    """The history of a run, which `record` extends and the predicates only read."""

    __slots__ = (
        "applied",
        "ballots",
        "committed",
        "elected",
        "proven",
        "seen",
        "servers",
        "written",
    )

    def __init__(self) -> None:
        self.elected: dict[int, Elected] = {}
        """Term → the first leader."""
        self.ballots: dict[tuple[int, str], tuple[str, ...]] = {}
        """(Term, voter) → all candidates for which the server voted in that term."""
        self.written: dict[tuple[int, int], tuple[int, Entry]] = {}
        """(Index, term) → the term of the previous entry, and the entry."""
        self.committed: dict[int, Commitment] = {}
        self.applied: dict[int, Entry] = {}
        self.servers: dict[str, Server] = {}
        self.proven: defaultdict[str, dict[str, int]] = defaultdict(dict)
        """Leader → follower → the match index that was last verified. This is only a cache, written
        by the predicate that uses it: stored entries stay, so no new check is needed until a log is
        truncated, a server restarts, or a role or term changes.
        """
        self.seen: dict[str, ObservedState] = {}

    def record(self, change: Change, now: ObservedState) -> None:
        """Add a change that has been checked. O(k) for k new entries."""
        server = change.server
        if change.took_office:
            terms = tuple(entry.term for entry in server.log.entries)
            self.elected.setdefault(server.term, Elected(server.id, server.log.first_index, terms))
        self.record_state(server.id, change.before, now)
        for entry, previous_term in change.new_links:
            self.written.setdefault((entry.index, entry.term), (previous_term, entry))
        for entry in change.newly_committed:
            if entry.index not in self.committed:
                self.committed[entry.index] = new(Commitment, (entry, server.term))
        for entry in change.newly_applied:
            self.applied.setdefault(entry.index, entry)

    def record_state(self, name: str, before: ObservedState, now: ObservedState) -> None:
        """Add a server's new state and its vote. For an event without new log entries, this is
        enough.
        """
        self.seen[name] = now
        candidate = now.voted_for
        term = now.term
        if candidate is not None and (candidate != before.voted_for or term != before.term):
            earlier_votes = self.ballots.get((term, name), ())
            if candidate not in earlier_votes:
                self.ballots[term, name] = (*earlier_votes, candidate)


def pair_with_previous_terms(log: Log, entries: Sequence[Entry]) -> list[tuple[Entry, int]]:
    """Return pairs of an entry and the term of the previous one; `entries` is a contiguous part of
    the log.

    >>> pair_with_previous_terms(Log([Entry(1, 1), Entry(3, 2)]), (Entry(3, 2),))
    [(Entry(term=3, index=2, kind='normal', data=''), 1)]
    """
    pairs = []
    previous_term = (log.term_at(entries[0].index - 1) or 0) if entries else 0
    for entry in entries:
        pairs.append((entry, previous_term))
        previous_term = entry.term
    return pairs


def _slice_log(log: Log, start: int, last: int) -> Sequence[Entry]:
    """Return the entries from `start` to `last` that this log still has."""
    first = log.snapshot_index + 1
    return log.entries[max(start - first, 0) : max(last + 1 - first, 0)] if last >= start else ()
