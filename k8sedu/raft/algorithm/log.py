"""The replicated log: the commands that all servers execute in the same order.

Indexes start at 1. A snapshot may have replaced the first entries, so the list in memory starts
after `snapshot_index`. The term of the last replaced entry is kept, because the consistency check
still needs it.

Note how `append` works: existing entries with the same term stay, and only a *conflict* truncates
the log. A delayed message with old entries must not remove newer ones that were stored (and perhaps
counted towards a commit) in the meantime.

Source: raft.pdf §5.3, §7; etcd-io/raft log.go (maybeAppend, findConflictByTerm).
Left out: the split into stable storage and an unstable tail; `unstable_from` marks where it begins.
"""

from collections.abc import Sequence

from k8sedu.errors import K8sEduError
from k8sedu.raft.algorithm.messages import Entry


class CompactedError(K8sEduError, LookupError):
    """A snapshot has replaced the requested entry."""


class Log:
    """The log of one server.

    >>> log = Log([Entry(1, 1), Entry(1, 2), Entry(2, 3)])
    >>> log.last_index, log.last_term, log.term_at(2)
    (3, 2, 1)

    Complexity: O(1) for every look-up, O(k) to append or cut k entries.
    """

    __slots__ = (
        "entries",
        "last_index",
        "snapshot_index",
        "snapshot_term",
        "truncations",
        "unstable_from",
    )

    def __init__(
        self, entries: Sequence[Entry] = (), *, snapshot_index: int = 0, snapshot_term: int = 0
    ) -> None:
        self.entries: list[Entry] = list(entries)
        self.snapshot_index = snapshot_index
        self.snapshot_term = snapshot_term
        self.last_index = snapshot_index + len(self.entries)
        """The highest index; stored, because every message needs it."""
        self.unstable_from = self.last_index + 1
        """The first index that has not been handed to the disk yet."""
        self.truncations = 0
        """How often entries were discarded; observers use it to notice a rewritten log."""

    @property
    def first_index(self) -> int:
        """The lowest index in the list; last index + 1 if it is empty."""
        return self.snapshot_index + 1

    @property
    def last_term(self) -> int:
        """The term of the last entry, 0 for an empty log."""
        return self.entries[-1].term if self.entries else self.snapshot_term

    def term_at(self, index: int) -> int | None:
        """Return the term of the entry at `index`: 0 at index 0, None if this log does not have the
        entry.
        """
        offset = index - self.snapshot_index
        if offset > 0:
            return self.entries[offset - 1].term if offset <= len(self.entries) else None
        return self.snapshot_term if offset == 0 else None

    def slice(self, start: int, stop: int) -> tuple[Entry, ...]:
        """Return the entries with start <= index < stop.

        Raises:
            CompactedError: `start` is in the part that a snapshot replaced.
        """
        if start <= self.snapshot_index:
            raise CompactedError(
                f"entry {start} has been compacted; the first available one is {self.first_index}."
            )
        first = self.snapshot_index + 1
        return tuple(self.entries[start - first : stop - first]) if start < stop else ()

    def matches(self, index: int, term: int) -> bool:
        """Return whether this log has an entry of that term at that index (the consistency
        check).
        """
        return self.term_at(index) == term

    def is_up_to_date(self, *, index: int, term: int) -> bool:
        """Return whether a log that ends with (term, index) is at least as up to date as this one
        (the election restriction).

        >>> Log([Entry(1, 1), Entry(1, 2)]).is_up_to_date(index=1, term=2)
        True
        """
        # The last term decides, and the length only breaks a tie (§5.4.1): a deposed leader can
        # have a long log of entries that were never committed.
        return (term, index) >= (self.last_term, self.last_index)

    def extend(self, entries: Sequence[Entry]) -> None:
        """Append new entries at the end, as a leader does."""
        self.entries.extend(entries)
        self.last_index += len(entries)

    def append(self, entries: Sequence[Entry], *, truncate: bool = True, keep: bool = True) -> int:
        """Store entries from a leader, and return how many entries were removed.

        Two arguments break a rule on purpose. With `truncate=False`, conflicting entries stay, and
        only entries beyond the end are added. With `keep=False`, everything from the first new
        entry onward is removed, even if it matches.
        """
        for position, entry in enumerate(entries):
            if entry.index <= self.snapshot_index:
                # A snapshot covers only committed entries, which cannot conflict with a leader's.
                continue
            if entry.index > self.last_index:
                self.extend(entries[position:])
                return 0
            # Two entries with the same index and term hold the same command (§5.3).
            conflicts = self.term_at(entry.index) != entry.term
            if (conflicts and truncate) or (position == 0 and not keep):
                removed_count = self.last_index - entry.index + 1
                self._truncate_from(entry.index)
                self.extend(entries[position:])
                return removed_count
        return 0

    def conflict_hint(self, index: int, term: int) -> tuple[int, int]:
        """Find the last entry up to `index` whose term is not above `term`; return (index, its
        term).

        No entry after it can match, so one message skips all of them (fast backup).
        """
        index = min(index, self.last_index)
        while True:
            own_term = self.term_at(index)
            if own_term is None:
                # The entry is compacted, so it may match; term 0 stands for "unknown".
                return index, 0
            if own_term <= term:
                return index, own_term
            index -= 1

    def compact(self, index: int) -> None:
        """Drop all entries up to and including `index`; a snapshot replaces them."""
        term = self.term_at(index)
        if term is None or index < self.snapshot_index:
            raise CompactedError(
                f"cannot compact to {index}, expected an index from {self.snapshot_index} to"
                f" {self.last_index}."
            )
        del self.entries[: index - self.snapshot_index]
        self.snapshot_index = index
        self.snapshot_term = term

    def restore(self, *, index: int, term: int) -> None:
        """Discard the whole log, because a received snapshot covers more entries."""
        self.entries.clear()
        self.snapshot_index = index
        self.snapshot_term = term
        self.last_index = index
        self.unstable_from = index + 1
        self.truncations += 1

    def take_unstable(self) -> tuple[Entry, ...]:
        """Return the entries to write to disk; from now on, the log considers them written."""
        if self.unstable_from > self.last_index:
            return ()
        offset = max(self.unstable_from - self.first_index, 0)
        self.unstable_from = self.last_index + 1
        return tuple(self.entries[offset:])

    def check(self) -> None:
        """Assert that indexes have no gaps and terms never decrease. O(n)."""
        assert self.last_index == self.snapshot_index + len(self.entries), (
            f"last_index is {self.last_index}"
        )
        term = self.snapshot_term
        for offset, entry in enumerate(self.entries):
            assert entry.index == self.first_index + offset, f"gap: {entry} at position {offset}"
            assert entry.term >= term, (
                f"term falls from {term} to {entry.term} at index {entry.index}"
            )
            term = entry.term

    def _truncate_from(self, index: int) -> None:
        del self.entries[index - self.first_index :]
        self.last_index = index - 1
        self.unstable_from = min(self.unstable_from, index)
        self.truncations += 1
