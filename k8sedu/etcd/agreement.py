"""Invariants between the members of a cluster and its clients, checked entry by entry.

Raft guarantees that all logs agree. The members therefore have the same data, provided that the
result of an entry depends on nothing else, such as clocks or randomness. `members_apply_the_same`
checks that the data is the same. The other invariants are guarantees for clients.

Each invariant is a function of the history and the latest event; it returns an empty string, or a
sentence that describes the violation.

Source: etcd 3.5, tests/robustness (validation of watch and of serialized histories); Documentation,
"API guarantees".
"""

from collections.abc import Callable, Iterable
from typing import NamedTuple

from k8sedu.etcd.store.mvcc import Store
from k8sedu.raft.algorithm.messages import Entry

HASHED_EVERY = 64
HASHED_RECORDS = 256
"""Number of records above which a store is hashed only after every 64th entry; the changes of each
entry are always compared.
"""


class Applied(NamedTuple):
    """The result of applying one entry on a member."""

    index: int  # type: ignore[assignment]  # hides a tuple method that is not used
    term: int
    request_id: str
    before: int
    """Revision of the store before the entry."""
    revision: int
    compact_revision: int
    hash: int
    """HashKV of the store after the entry; for large stores only after every 64th entry, otherwise
    0.
    """
    changes: tuple[tuple[str, bytes, bytes], ...] = ()
    """The events of the new revision: PUT or DELETE, key, value."""

    @classmethod
    def of(cls, entry: Entry, request_id: str, before: int, store: Store) -> Applied:
        """Return the result of the entry that a store has just applied."""
        changes = store.changes(before + 1, store.revision) if store.revision > before else ()
        rows = tuple(
            ("DELETE" if record.is_tombstone else "PUT", record.kv.key, record.kv.value)
            for _, record in changes
        )
        is_hashed = len(store.backend) <= HASHED_RECORDS or entry.index % HASHED_EVERY == 0
        value = store.hash_kv().hash if is_hashed else 0
        return cls(
            entry.index,
            entry.term,
            request_id,
            before,
            store.revision,
            store.compact_revision,
            value,
            rows,
        )


class Acknowledged(NamedTuple):
    """A write that was acknowledged to a client."""

    request_id: str
    index: int  # type: ignore[assignment]  # as above
    revision: int


class Agreement:
    """The result of each entry on the first member that applied it; the other members must have the
    same result.

    >>> agreement = Agreement()
    >>> agreement.check_applied_entry("n1", Applied(1, 1, "n1.1.1", 1, 2, -1, 77))
    ''
    >>> agreement.check_applied_entry("n2", Applied(1, 1, "n1.1.1", 1, 2, -1, 78))
    'members_apply_the_same: n2 has the hash 78 after index 1, n1 had 77.'
    """

    def __init__(self) -> None:
        self.entries: dict[int, Applied] = {}
        """Index → the result on the first member that applied it."""
        self.first: dict[int, str] = {}
        """Index → the first member that applied the entry."""
        self.highest = 0
        self.of_revision: dict[int, Applied] = {}
        """Revision → the entry that created it."""
        self.answered: dict[int, int] = {}
        """Index → the revision that was acknowledged to a client."""

    def check_applied_entry(self, member: str, result: Applied) -> str:
        """Check an entry that a member has just applied."""
        for invariant in ENTRY_INVARIANTS:
            violation = invariant(self, member, result)
            if violation:
                return f"{invariant.__name__}: {violation}"
        if result.index not in self.entries:
            self.entries[result.index] = result
            self.first[result.index] = member
            self.highest = max(self.highest, result.index)
            if result.revision > result.before:
                self.of_revision[result.revision] = result
        return ""

    def acknowledge(self, index: int, revision: int) -> None:
        """Record that a client received the acknowledgment of its write at this index."""
        if index:
            self.answered[index] = revision

    def matching(self, first: int, last: int, covers: Callable[[bytes], bool]) -> list[int]:
        """Return the revisions from `first` to `last` in which a key changed that the watch
        covers.
        """
        return [
            revision
            for revision in range(first, last + 1)
            if revision in self.of_revision
            and any(covers(key) for _, key, _ in self.of_revision[revision].changes)
        ]


def members_apply_the_same(agreement: Agreement, member: str, now: Applied) -> str:
    """All members have the same data after the same entry."""
    first_result = agreement.entries.get(now.index)
    if first_result is None or first_result == now:
        return ""
    field = next(name for name in now._fields if getattr(first_result, name) != getattr(now, name))
    actual = getattr(now, field)
    expected = getattr(first_result, field)
    return (
        f"{member} has the {field} {actual} after index {now.index}, {agreement.first[now.index]} had"
        f" {expected}."
    )


def revision_grows_across_terms(agreement: Agreement, member: str, now: Applied) -> str:
    """Along the log, the revision never decreases and grows by at most one, even if the term
    changes; terms never decrease either.
    """
    previous = agreement.entries.get(now.index - 1)
    if previous is not None and (now.term < previous.term or now.before != previous.revision):
        return (
            f"{member} reached index {now.index} with term {now.term} and revision {now.before},"
            f" behind term {previous.term} and revision {previous.revision}."
        )
    if not now.before <= now.revision <= now.before + 1:
        return (
            f"{member} went from revision {now.before} to {now.revision} with the entry at index"
            f" {now.index}, expected an increase of at most 1."
        )
    return ""


def acknowledged_writes_survive(agreement: Agreement, member: str, now: Applied) -> str:
    """An acknowledged write stays in its place in the log forever."""
    revision = agreement.answered.get(now.index)
    if revision is None or revision == now.revision:
        return ""
    return (
        f"{member} has revision {now.revision} at index {now.index}, but a client received revision"
        f" {revision}."
    )


ENTRY_INVARIANTS: tuple[Callable[[Agreement, str, Applied], str], ...] = (
    acknowledged_writes_survive,
    members_apply_the_same,
    revision_grows_across_terms,
)


def watch_exactly_once(
    agreement: Agreement,
    told: Iterable[tuple[str, bytes, bytes, int]],
    *,
    next_revision: int,
    covers: Callable[[bytes], bool],
) -> str:
    """A watch receives every change to its keys once, in the order of revisions, and never a part
    of a revision.

    Args:
        agreement: the results of the members.
        told: the events of one response: type, key, value, revision.
        next_revision: the first revision that the watch has not received.
        covers: whether the watch includes a key.
    """
    received = list(told)
    last = max((revision for _, _, _, revision in received), default=next_revision - 1)
    expected = [
        (kind, key, value, revision)
        for revision in agreement.matching(next_revision, last, covers)
        for kind, key, value in agreement.of_revision[revision].changes
        if covers(key)
    ]
    if received == expected:
        return ""
    return (
        f"a watch received {_format_events(received)}, expected {_format_events(expected)} from revision"
        f" {next_revision} on."
    )


def _format_events(events: list[tuple[str, bytes, bytes, int]]) -> str:
    texts = [
        f"{kind} {key.decode('utf-8', 'backslashreplace')} at {revision}"
        for kind, key, _, revision in events
    ]
    return ", ".join(texts) or "nothing"
