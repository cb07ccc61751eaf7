"""One member of a cluster: a Raft server with an etcd as its state machine, and a WAL that can be
ahead of its database.

A real member has two things on its disk. The WAL contains every entry before the member
acknowledges it. The database (etcd's bbolt file) is updated only every 100 ms, because each of its
transactions needs a disk write. So after a crash, the database is slightly behind: the member
starts from it, Raft delivers entries again, and those up to the consistent index are skipped.

The model stores only the index up to which the database was written, and rebuilds its contents from
snapshot and WAL when the member starts. The result is identical, because applying an entry depends
only on the entry.

Source: etcd 3.5, server/etcdserver/server.go (NewServer, applyEntries),
server/storage/backend/backend.go (defaultBatchInterval).
Left out: the files of the WAL; members here only count its records (see `k8sedu.etcd.disk.wal` and
`k8sedu.etcd.serving.live`).
"""

from collections import deque
from typing import Any, NamedTuple

from k8sedu.etcd.etcdserver.replica import load_state, request_of, write_state
from k8sedu.etcd.etcdserver.server import Server as StateMachine
from k8sedu.etcd.run_frames import BATCH_US
from k8sedu.etcd.sim.frames import MemberFrames, text
from k8sedu.raft.algorithm.log import CompactedError
from k8sedu.raft.algorithm.messages import Entry, Message, Snapshot
from k8sedu.raft.algorithm.ready import Ready
from k8sedu.raft.algorithm.rules import ALL_RULES, Rules
from k8sedu.raft.algorithm.storage import Storage
from k8sedu.raft.drivers.state_machine import Machine
from k8sedu.raft.sim.server import EXACT_PPM, Server
from k8sedu.sim.script_runner import NO_LINE, RunningLine
from k8sedu.trace import Frozen

RENEWAL = "k"
"""The prefix of the serial of a periodic KeepAlive; the rest is the lease."""


class RequestSender(NamedTuple):
    """The client that waits for the answer to a request; empty for none."""

    client: str = ""
    serial: str = ""
    deadline_us: int = 0
    line: RunningLine = NO_LINE
    """The line of the script that has made the request."""

    @property
    def is_renewal(self) -> bool:
        """Whether the request is a periodic KeepAlive, and not a command."""
        return self.serial.startswith(RENEWAL)


class HeldKeepAlive(NamedTuple):
    """A KeepAlive that waits at the leader, because its lease has run out."""

    request: Any
    asker: RequestSender
    message: Message | None
    """None if the request comes straight from the script."""


class Wal(Storage):
    """A disk that counts the records in the log file: entries, changes of term and vote,
    snapshots.
    """

    __slots__ = ("entries_written", "records", "records_since_snapshot", "rows", "snapshots")

    def __init__(self, snapshot: Snapshot) -> None:
        super().__init__(snapshot)
        self.records = self.records_since_snapshot = self.entries_written = self.snapshots = 0
        self.rows: tuple[Entry, ...] = ()
        """The entries in the last frame."""

    def save(self, ready: Ready, *, rules: Rules = ALL_RULES) -> None:
        """Write a Ready and count its records."""
        super().save(ready, rules=rules)
        if ready.snapshot is not None:
            self._note_snapshot()
        count = len(ready.entries)
        if ready.hard_state is not None:
            count += 1
        self.entries_written += len(ready.entries)
        self.records += count
        self.records_since_snapshot += count

    def compact(self, snapshot: Snapshot) -> None:
        """Store a snapshot of the member's own state, which replaces the entries before it."""
        super().compact(snapshot)
        self._note_snapshot()

    def take_frame(self, in_memory: tuple[Entry, ...] = ()) -> Frozen:
        """Return the number of records written, and what a restart would read. Usually that is the
        log `in_memory`, and the frame then shares it.
        """
        if len(self.rows) != len(self.entries) or list(self.rows[-1:]) != self.entries[-1:]:
            rows = tuple(self.entries)
            self.rows = in_memory if rows == in_memory else rows
        return Frozen(
            records=self.records,
            entries=self.entries_written,
            snapshots=self.snapshots,
            since_snapshot=self.records_since_snapshot,
            log=self.rows,
            snapshot_index=self.snapshot.index,
        )

    def _note_snapshot(self) -> None:
        self.records += 1
        self.snapshots += 1
        self.records_since_snapshot = 0


class Stream(NamedTuple):
    """A client's connection for watches: its number on the client, and its number on the member."""

    connection: int
    stream: int
    leaderless_since_us: int | None = None
    """When a ping on this connection first found the member without a leader."""


class Member(Server):
    """A Raft server with an etcd above it.

    Only the attributes of the disk survive a crash: `storage`, a `Wal`, and
    `database_index`.
    """

    def __init__(
        self,
        name: str,
        storage: Wal,
        *,
        member_id: int,
        options: dict[str, Any],
        catch_up_entries: int = 0,
        **raft: Any,
    ) -> None:
        self.member_id = member_id
        self.options = options
        self.catch_up_entries = catch_up_entries
        self.wal = storage
        self.database_index = 0
        """Index of the last entry that is in the database."""
        self.batch = 0
        """The number of the interval of `BATCH_US` in which the database was last written."""
        # The member's own time and the true time when its clock last changed speed.
        self.clock_base_us = self.clock_true_us = 0
        self.pictures = MemberFrames()
        self.decisions = Frozen()
        """See `k8sedu.etcd.member_decisions`. This and the next two fields are only for frames."""
        self.offered_snapshots: dict[int, Frozen] = {}
        """The index of a snapshot that a leader has sent to this member → the reason."""
        self.synced_index = 0
        """The last entry of the Raft log that the disk had confirmed at the latest crash."""
        super().__init__(name, storage, **raft)

    # -- start and snapshots -----------------------------------------------------------------------

    def start_machine(self) -> None:
        """Rebuild the database from the snapshot, and from the later entries that the database
        contained.
        """
        self.machine = Machine()  # stays empty; Raft's own films read it
        self.etcd = StateMachine(member_id=self.member_id, is_primary=False, **self.options)
        load_state(self.etcd, self.storage.snapshot, now_ms=0)
        self._apply_saved_entries()
        self.recovered = frozenset((entry.term, entry.index) for entry in self.storage.entries)
        """The term and index of each entry that was in the WAL at the start."""
        self.pending: deque[Ready] = deque()
        self.askers: dict[str, RequestSender] = {}
        """Request ID → the client that waits for its answer."""
        self.unsent: dict[str, Any] = {}
        """Writes that wait for a leader, by their ID."""
        self.relayed: deque[tuple[str, Any]] = deque()
        """Writes that other members have forwarded, and that wait for a leader, with their IDs."""
        self.lease_requests: dict[str, RequestSender] = {}
        """The text of each KeepAlive or TimeToLive that no leader has answered yet → its client."""
        self.held_keep_alives: dict[str, HeldKeepAlive] = {}
        """KeepAlives that wait for a revocation, by their text or, without a client, their ID."""
        self.is_ready = self.epoch == 1
        """False from a restart until the member has caught up with a leader."""
        self.ready_at = (0, 0)
        """The term of that leader, and the index to catch up to."""
        self.early_reads: list[tuple[Any, RequestSender]] = []
        """Serializable reads that wait until the member is ready."""
        self.reading: dict[str, int] = {}
        """Read that waits for the leader's confirmation → the time at which it times out."""
        self.known_leader = ""
        """The last known leader."""
        self.elected_us = 0
        """The time at which this member was last elected."""
        self.missed_expiry = False
        """Whether a lease expired during a disk write."""
        self.requests = 0
        self.streams: dict[str, Stream] = {}
        self.streams_opened = 0
        self.sequence: dict[int, int] = {}
        self.lease_alarm_us: int | None = None

    def _apply_saved_entries(self) -> None:
        self.database_index = max(self.database_index, self.storage.snapshot.index)
        if self.storage.confirmed is not None:  # the log may have lost entries that were applied
            last_index = self.storage.snapshot.index + len(self.storage.entries)
            self.database_index = min(self.database_index, last_index)
        for entry in self.storage.entries:
            if entry.index <= self.database_index:
                self.etcd.apply(entry.index, entry.term, request_of(entry).request, now_ms=0)

    def crash(self) -> None:
        """Lose everything that is not on disk."""
        unsynced = [ready.entries[0].index for ready in self.unsaved if ready.entries]
        self.synced_index = min([self.wal.ends()["last_index"], *(index - 1 for index in unsynced)])
        super().crash()

    def restore(self, snapshot: Snapshot) -> None:
        """Load a snapshot from the leader, unless the database is already newer."""
        if snapshot.index > self.etcd.consistent_index:
            load_state(self.etcd, snapshot, now_ms=0)
            self.database_index = snapshot.index
        self.values = None

    def compact(self) -> Snapshot:
        """Write a snapshot of the applied state.

        Raises:
            CompactedError: after a restart, before Raft has caught up with the database.
        """
        if self.etcd.consistent_index != self.node.last_applied:
            raise CompactedError(
                f"{self.name} has applied entry {self.etcd.consistent_index}, expected entry"
                f" {self.node.last_applied}."
            )
        snapshot = self.node.compact(
            self.node.last_applied, write_state(self.etcd), keep_entries=self.catch_up_entries
        )
        self.storage.compact(snapshot)
        self.database_index = snapshot.index
        return snapshot

    def apply_entry(self, entry: Entry, *, now_us: int) -> Any:
        """Apply one committed entry; return None if it is empty or was applied before."""
        self.write_database(now_us=now_us)
        self.values = None
        return self.etcd.apply(
            entry.index, entry.term, request_of(entry).request, now_ms=self.clock_ms(now_us)
        )

    def write_database(self, *, now_us: int) -> None:
        """Record that everything applied before this tenth of a second is now in the database."""
        batch = now_us // BATCH_US
        if batch > self.batch:
            self.batch = batch
            self.database_index = max(self.database_index, self.etcd.consistent_index)

    def doubts_leadership(self, now_us: int) -> bool:
        """Return whether a leader in a disk write must ask Raft before it renews a lease."""
        release = self.etcd.store.release
        if release.trusts_recent_tick:
            # A disk write stops Raft's ticks, and etcd tolerates that for three heartbeats.
            return self.ticks_at(now_us) - self.node.now_ticks >= 3 * self.config.heartbeat_ticks
        return release.checks_leadership

    def next_request_id(self) -> str:
        """Return a unique request ID."""
        self.requests += 1
        return self.name_request(self.requests)

    def name_request(self, number: int) -> str:
        """Return the ID of a request: the member, its number of starts, and a counter."""
        return f"{self.name}.{self.epoch}.{number}"

    # -- its clock ---------------------------------------------------------------------------------

    def clock_ms(self, now_us: int) -> int:
        """Return the time on the member's own clock, which times its leases and can drift."""
        elapsed_us = (now_us - self.clock_true_us) * self.rate_ppm // EXACT_PPM
        return (self.clock_base_us + elapsed_us) // 1000

    def true_us_of_clock(self, clock_ms: int) -> int:
        """Return the true time at which the member's clock shows this time."""
        elapsed_us = clock_ms * 1000 - self.clock_base_us
        true_elapsed_us = -(-elapsed_us * EXACT_PPM // self.rate_ppm)  # rounded up
        return self.clock_true_us + true_elapsed_us

    def drift(self, *, ppm: int, now_us: int) -> None:
        """Speed up the member's clock by this many microseconds per second from now on."""
        self.clock_base_us += (now_us - self.clock_true_us) * self.rate_ppm // EXACT_PPM
        self.clock_true_us = now_us
        super().drift(ppm=ppm, now_us=now_us)

    # -- its frame -------------------------------------------------------------------------------

    def standing(self) -> dict[str, Any]:
        """Return the member's term, revisions and consistent index, for the detail of a step."""
        store = self.etcd.store
        return {
            "member": self.name,
            "term": self.node.term,
            "revision": store.revision,
            "compact_revision": store.compact_revision,
            "consistent_index": self.etcd.consistent_index,
        }

    def take_frame(self) -> Frozen:
        """Return the member's state as a `k8sedu.etcd.run_frames.MemberFrame`."""
        if self.values is None:
            self.values = self.pictures.values(self.etcd.store)
        etcd = self.etcd
        is_up = self.status != "stopped"
        raft_fields = super().take_frame()
        store_fields = self.pictures.store(etcd.store)
        is_primary = is_up and etcd.lessor.is_primary
        return Frozen(
            raft_fields,
            **store_fields,
            consistent_index=etcd.consistent_index,
            applied_term=etcd.term,
            database_index=self.database_index,
            is_primary=is_primary,
            leases=_build_lease_frames(self),
            wal=self.wal.take_frame(self.cached_log),
            watchers=_list_watcher_rows(self) if is_up else (),
            has_alarm=bool(etcd.quota.alarms),
            decisions=self.decisions,
        )


def _build_lease_frames(member: Member) -> Frozen:
    frames = {}
    for lease in member.etcd.lessor.leases:
        expiry_us = None if lease.expiry_ms is None else member.true_us_of_clock(lease.expiry_ms)
        frames[str(lease.lease_id)] = Frozen(
            ttl_s=lease.ttl_s,
            expiry_us=expiry_us,
            checkpoint_s=lease.remaining_s,
            keys=tuple(map(text, lease.keys)),
        )
    return Frozen(frames)


def _list_watcher_rows(member: Member) -> tuple[Any, ...]:
    clients = {stream.stream: client for client, stream in member.streams.items()}
    rows = []
    for watcher in member.etcd.hub.watchers.values():
        if watcher.stream not in clients:
            continue
        client = clients[watcher.stream]
        key = text(watcher.request.key)
        range_end = text(watcher.request.range_end)
        rows.append((client, watcher.watch_id, key, range_end, watcher.min_revision, watcher.group))
    return tuple(rows)
