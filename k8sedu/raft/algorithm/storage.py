"""The contents of a server's disk, from which it restarts.

Only this survives a crash: term, vote, log and the last snapshot. The server learns everything else
again (role, commit index, progress of followers).

A disk may lie: with `confirm_early`, it confirms writes that it has not stored yet, as a disk with
a volatile cache does, or etcd with `--unsafe-no-fsync`. A crash then loses the latest writes.

Source: raft.pdf Figure 2 (persistent state); etcd-io/raft storage.go (MemoryStorage).
Left out: bytes, segments and torn writes; see `k8sedu.etcd.disk.wal`.
"""

from collections import deque

from k8sedu.raft.algorithm.log import Log
from k8sedu.raft.algorithm.messages import Entry, Snapshot
from k8sedu.raft.algorithm.ready import HardState, Ready
from k8sedu.raft.algorithm.rules import ALL_RULES, Rules


class Storage:
    """One server's stable storage.

    >>> storage = Storage(Snapshot(0, 0, voters=("n1", "n2", "n3")))
    >>> storage.save(
    ...     Ready(entries=(Entry(1, 1, data="x=4"),), hard_state=HardState(term=1, voted_for="n1"))
    ... )
    >>> storage.hard_state.term, storage.entries
    (1, [Entry(term=1, index=1, kind='normal', data='x=4')])
    """

    __slots__ = ("confirmed", "entries", "hard_state", "snapshot")

    def __init__(self, snapshot: Snapshot) -> None:
        self.snapshot = snapshot
        """The state before the first entry; initially index 0 with the initial voters.
        """
        self.hard_state = HardState()
        self.entries: list[Entry] = []
        self.confirmed: deque[tuple[Snapshot, HardState, list[Entry]]] | None = None
        """The contents before each write that is confirmed but not stored; None for an honest disk.
        """

    def confirm_early(self, writes: int) -> None:
        """From now on, lose this number of writes in each crash; 0 makes the disk honest again."""
        self.confirmed = deque(maxlen=writes) if writes else None

    def lose_writes(self) -> int:
        """Drop the writes that were confirmed but not stored, as in a crash, and return the number
        of lost writes.
        """
        if not self.confirmed:
            return 0
        count = len(self.confirmed)
        self.snapshot, self.hard_state, self.entries = self.confirmed[0]
        self.confirmed.clear()
        return count

    def _remember_contents(self) -> None:
        if self.confirmed is not None:
            self.confirmed.append((self.snapshot, self.hard_state, list(self.entries)))

    def save(self, ready: Ready, *, rules: Rules = ALL_RULES) -> None:
        """Write a Ready to disk; without the rule `log_persistence`, its entries are not
        written.
        """
        if self.confirmed is not None and ready.must_sync:
            self._remember_contents()
        if ready.snapshot is not None:
            self._install_snapshot(ready.snapshot)
        if ready.hard_state is not None:
            self.hard_state = ready.hard_state
        if ready.entries and rules.log_persistence:
            self.write(ready.entries)

    def write(self, entries: tuple[Entry, ...]) -> None:
        """Write entries at their indexes, and remove everything after them."""
        keep = max(entries[0].index - self.snapshot.index - 1, 0)
        del self.entries[keep:]
        self.entries.extend(entries)

    def compact(self, snapshot: Snapshot) -> None:
        """Store a snapshot of the server's own state in place of the entries up to its index."""
        self._remember_contents()
        del self.entries[: max(snapshot.index - self.snapshot.index, 0)]
        self.snapshot = snapshot

    def ends(self) -> dict[str, int]:
        """Return the term and the last index on the disk, for the trace."""
        return {
            "term": self.hard_state.term,
            "last_index": self.snapshot.index + len(self.entries),
        }

    def log(self) -> Log:
        """Return the log as it is read after a crash."""
        return Log(
            self.entries, snapshot_index=self.snapshot.index, snapshot_term=self.snapshot.term
        )

    def copy(self) -> Storage:
        """Return an independent copy; entries and snapshot are immutable and shared."""
        other = Storage(self.snapshot)
        other.hard_state = self.hard_state
        other.entries = list(self.entries)
        return other

    def _install_snapshot(self, snapshot: Snapshot) -> None:
        offset = snapshot.index - self.snapshot.index
        matches = 0 < offset <= len(self.entries) and self.entries[offset - 1].term == snapshot.term
        # Later entries stay only if the log agrees with the snapshot (Figure 13, steps 6 and 7).
        self.entries = self.entries[offset:] if matches else []
        self.snapshot = snapshot
