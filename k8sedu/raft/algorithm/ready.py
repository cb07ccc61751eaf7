"""The output of a server after each call: the work for its driver, as a value.

The core never uses a disk, a network or a clock. It returns a `Ready` from every call, and the
driver carries it out in this order:

1. write `hard_state`, `entries` and `snapshot` to disk (and wait for the disk if `must_sync`),
2. only then send `messages`: a server's promises must be on disk before others receive them,
3. apply `committed` entries to the state machine and answer `reads`.

A leader can send during its own disk write, because its messages promise nothing. It then counts
itself only when the write is complete (`Node.stored`).

Source: etcd-io/raft node.go (Ready) and its README; thesis §10.2.1.
"""

from typing import Any, NamedTuple

from k8sedu.raft.algorithm.messages import Entry, Message, Snapshot


class HardState(NamedTuple):
    """The state that must survive a crash besides the log: the term, and this server's vote in
    it.
    """

    term: int = 0
    voted_for: str | None = None
    commit_index: int = 0
    """Written too, but read only without the rule `restart_forgets_commit_index`: a restarted
    server learns the commit index from its leader.
    """


class Read(NamedTuple):
    """A read that can be answered once the state machine has applied `index`."""

    context: str
    index: int  # type: ignore[assignment]  # hides a tuple method that is not used


class Event(NamedTuple):
    """An event inside the server, for traces and captions."""

    kind: str
    detail: dict[str, Any]


class Ready(NamedTuple):
    """The result of one call."""

    messages: tuple[Message, ...] = ()
    entries: tuple[Entry, ...] = ()
    """Entries to write at their indexes, replacing everything from the first of these indexes
    onward.
    """
    hard_state: HardState | None = None
    """None if term and vote did not change."""
    snapshot: Snapshot | None = None
    committed: tuple[Entry, ...] = ()
    reads: tuple[Read, ...] = ()
    events: tuple[Event, ...] = ()

    @property
    def must_sync(self) -> bool:
        """Whether the disk write must be complete before messages are sent (etcd: MustSync)."""
        return bool(self.entries) or self.hard_state is not None or self.snapshot is not None


NOTHING = Ready()
