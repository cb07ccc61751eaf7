r"""The frames and steps in the trace of an etcd cluster.

A frame is a `k8sedu.etcd.run_frames.ClusterFrame`. It has Raft's format, so Raft's films and
timelines also work for etcd. Unchanged parts are shared with the previous frame.

**Steps.** Besides Raft's kinds (`receive_append_entries`, `become_leader`, `commit`, …) a trace has
the kinds in `STEPS`. Each applied entry is one step *per member*, named after its request (`put`,
`delete_range`, `txn`, `compact`, `lease_grant`, `lease_revoke`, `lease_checkpoint`, `empty_entry`).
The actor is the member, and the detail contains `member, index, term` (of the entry), `revision`
(after it), `changed` (whether it created a revision), `request` (its ID), and `error` if etcd
rejects it. All other steps of a member contain `member, term` (its current one) and `revision`.
If a write is first applied when its client no longer waits for it, that step also has `late_for`:
the client and the `serial` of its request.

A term–revision chart uses the (term, revision) of these steps; watch lanes use `watch_event` and
`watch_reconnect`.
"""

from typing import TYPE_CHECKING, Any

from k8sedu.etcd.api import Text, to_bytes
from k8sedu.etcd.frames import readable, store_frame, written_frame
from k8sedu.etcd.store.hashkv import hash_after
from k8sedu.trace import Frozen

if TYPE_CHECKING:
    from k8sedu.etcd.store.mvcc import Store

RECORDS_MAX = 400
"""Maximum number of records for which frames contain every record and a hash; for larger stores,
each step would be too expensive.
"""


STEPS = {
    "put": "a member applied a put: key, value, lease",
    "delete_range": "a member applied a delete: key, range_end, deleted",
    "txn": (
        "a member applied a transaction: succeeded, compare, success, failure (texts), account (see"
        " `k8sedu.etcd.txn_trace`)"
    ),
    "compact": "a member applied a compaction: at",
    "lease_grant": "a member applied a grant: lease, ttl_s",
    "lease_revoke": (
        "a member applied the revocation of a lease: lease, deleted; why is expired or asked"
    ),
    "lease_checkpoint": "a member applied a checkpoint of a lease: lease, remaining_s",
    "empty_entry": (
        "a member applied an entry without a request: a new leader's, or a membership change"
    ),
    "entries_skipped": "entries from first to last had been applied before a restart",
    "lessor_promoted": "a new leader starts counting down: leases",
    "lessor_demoted": "a former leader stops counting down",
    "lease_expired": "the leader proposes to revoke an expired lease: lease",
    "keep_alive": "the leader renewed a lease: lease, ttl_s (0: it does not exist), client",
    "restart": (
        "a member started from its disk: snapshot_index, entries (in the log), consistent_index,"
        " revision"
    ),
    "snapshot": "a member wrote a snapshot: index",
    "snapshot_installed": "a member loaded a snapshot from the leader: index",
    "keep_alive_sent": "a client sends a keep-alive: lease, to",
    "lease_lost": (
        "a client stops renewing a lease that no longer exists: lease; with gave_up, it has had no"
        " answer in time, and the lease may still exist"
    ),
    "retry_lease_request": (
        "a member forwards a waiting KeepAlive or TimeToLive, or answers it as the new leader:"
        " client, command, to"
    ),
    "watch_response": (
        "a member sends the events of a watch: client, watch, events (count), first, last"
        " (revisions)"
    ),
    "watch_event": (
        "a client received the events of a watch: watch, events ((type, key, value, mod_revision),"
        " …), header revision"
    ),
    "watch_created": "a client's watch was created: watch, start_revision, member",
    "watch_reconnect": (
        "a client switches to another member: to, why, watches ((watch, from revision), …)"
    ),
    "watch_canceled": "a watch was rejected or ended: watch, compact_revision, reason",
    "propose_checkpoint": "the leader stores the remaining time of a lease: lease, request, index",
    "member_change": "a member applied a change of the members: change",
    "client_pause": "a client was paused",
    "client_resume": "a client resumed: it does what it was about to do",
    "propose_waiting": "a member sends a write that has waited for a leader: request, index or to",
    "client_request": "a client sends a request: serial, command, to, attempt",
    "client_reply": (
        "a client received an answer: serial, command, member, ok, answer, revision, term; error"
        " and code if it was rejected"
    ),
    "client_gives_up": "a request timed out: it is unknown whether it took effect",
    "violation": "an invariant is violated: invariant, message; the run ends",
}
"""The kinds of steps that etcd adds to Raft's."""


def text(key: Text) -> str:
    r"""Decode a key or value for display.

    >>> text(b"a\xff")
    'a\\xff'
    """
    return readable(to_bytes(key))


class MemberFrames:
    """A builder for the frames of one member, which caches parts that rarely change."""

    def __init__(self) -> None:
        self._cached_store: Store | None = None
        self._cached_revisions = (0, 0)
        self._store_frame = Frozen()
        self._kvs: tuple[Any, ...] = ()
        self._hash: int | None = 0
        self._values = Frozen()

    def values(self, store: Store) -> Frozen:
        """Return the current keys and values."""
        self._refresh_cache(store)
        return self._values

    def _refresh_cache(self, store: Store) -> None:
        revisions = (store.revision, store.compact_revision)
        if store is self._cached_store and revisions == self._cached_revisions:
            return
        kvs = store.find(b"\0", b"\0")
        rows = tuple(
            (
                text(kv.key),
                text(kv.value),
                kv.create_revision,
                kv.mod_revision,
                kv.version,
                kv.lease,
            )
            for kv in kvs
        )
        self._values = Frozen({row[0]: row[1] for row in rows})  # key → value
        self._kvs = rows
        crc = store.hash_kv().hash if len(store.backend) <= RECORDS_MAX else None
        if crc is None:
            self._store_frame = Frozen()
        elif self._has_only_appended(store, crc):
            self._store_frame = written_frame(store, self._store_frame)
        else:
            self._store_frame = store_frame(store, self._store_frame)
        self._cached_store = store
        self._cached_revisions = revisions
        self._hash = crc

    def _has_only_appended(self, store: Store, crc: int) -> bool:
        """Return whether a store has made one revision since its last frame, and nothing else.

        The hash proves it, so the invariants would still see a change of an older record.
        """
        if store is not self._cached_store or self._hash is None or not store.news:
            return False
        is_next = self._cached_revisions == (store.revision - 1, store.compact_revision)
        return is_next and hash_after(self._hash, store.news) == crc

    def store(self, store: Store) -> dict[str, Any]:
        """Return the store's part of a member's frame."""
        self._refresh_cache(store)
        return {
            "revision": store.revision,
            "compact_revision": store.compact_revision,
            "hash": self._hash,
            "kvs": self._kvs,
            "store": self._store_frame,
        }
