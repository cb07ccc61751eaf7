"""The storage of etcd's keys and values: two trees, connected by revisions.

A read has two steps. The key index, a B-tree in memory, contains the revisions at which a key
changed; the backend, a B+tree in pages on disk, contains one record per revision. Nothing is ever
overwritten: a put appends a record, a delete appends a tombstone, and the history stays readable
until it is compacted. Why two trees? Because watches and compaction search by revision, while
clients search by key.

Writes belong to an open transaction until `close` assigns them the next revision. For requests,
transactions and validation, see `txn` and `mvcc`.

Source: etcd 3.5, server/storage/mvcc/kvstore.go, kvstore_txn.go.
Left out: the write buffer in front of the backend.
"""

from collections.abc import Iterator
from typing import Any, NamedTuple

from k8sedu.etcd.api import (
    DeleteRangeRequest,
    DeleteRangeResponse,
    Header,
    KeyValue,
    PutRequest,
    PutResponse,
    RangeRequest,
    RangeResponse,
    Text,
    to_bytes,
)
from k8sedu.etcd.errors import CompactedError, FutureRevisionError, KeyNotFoundError
from k8sedu.etcd.revision import Revision
from k8sedu.etcd.store.bptree import BPlusTree
from k8sedu.etcd.store.btree import BTree
from k8sedu.etcd.store.keyindex import KeyIndex
from k8sedu.etcd.store.lease import LeaseKeeper
from k8sedu.etcd.store.ranges import arrange, bounds, fetch_limit

LAST_SUB = 2**62
"""Larger than every real sub-revision, so `Revision(main, LAST_SUB)` ends a transaction."""


class Record(NamedTuple):
    """The backend's record for one revision: the key that was put, or a tombstone, which contains
    only the key.
    """

    kv: KeyValue
    is_tombstone: bool


class KVStore:
    """Keys and values by revision.

    >>> store = KVStore()
    >>> (
    ...     store.do_put(PutRequest("a", "1")).header.revision,
    ...     store.do_put(PutRequest("b", "1")).header.revision,
    ... )
    (2, 2)
    >>> store.close()
    >>> store.revision, store.get("a").value
    (2, b'1')
    """

    def __init__(
        self,
        *,
        order: int = 64,
        page_records: int = 64,
        leases: LeaseKeeper | None = None,
        traced: bool = False,
    ) -> None:
        self.order = order
        self.page_records = page_records
        self.leases = leases
        self.traced = traced
        self.index: BTree[bytes, KeyIndex] = BTree(order=order, traced=traced)
        self.backend: BPlusTree[KeyValue] = BPlusTree(
            page_records=page_records, branch_keys=page_records, traced=traced
        )
        # etcd starts at 1, so the first write has revision 2. In a request, 0 means "now".
        self.revision = 1
        """The main revision of the last transaction that changed something."""
        self.compact_revision = -1
        """Up to this revision, the history is compacted; -1 if it was never compacted."""
        self._open_writes: list[tuple[Revision, KeyValue]] = []  # by the open transaction
        self.news: list[tuple[Revision, KeyValue]] = []
        """The changes of the last transaction, so that watches need not search for them."""

    # -- reading -----------------------------------------------------------------------------------

    def get(self, key: Text, *, revision: int = 0) -> KeyValue | None:
        """Return a key as it is, or as it was at a revision; None if it did not exist. O(log keys).

        Raises:
            FutureRevisionError, CompactedError: the revision does not exist yet, or is compacted.
        """
        history = self.index.get(to_bytes(key))
        if revision <= 0:
            # Most reads want the current value, which needs no search through the history.
            newest = history.newest if history is not None else None
            return self.backend.get(newest) if newest is not None else None
        return self._read_at(history, self._resolve_revision(revision))

    def find(self, key: Text, range_end: Text = b"") -> list[KeyValue]:
        """Return the current keys of a range, in key order; inside a transaction, with its writes
        so far.
        """
        if not range_end:
            kv = self.get(key)
            return [kv] if kv is not None else []
        first, end = bounds(key, range_end)
        return [
            self._fetch_record(revision)
            for revision in self._find_revisions(first, end, self._read_revision)
        ]

    def at(self, key: bytes, main: int) -> KeyValue | None:
        """Return a key at a main revision, without checking whether the revision is compacted."""
        return self._read_at(self.index.get(key), main)

    def changes(self, first: int, last: int | None = None) -> Iterator[tuple[Revision, Record]]:
        """Yield the changes from one main revision to another, inclusive, in order of (main, sub),
        without compacted ones.
        """
        end = Revision(last, LAST_SUB) if last is not None and last < self.revision else None
        for revision, kv in self.backend.items(Revision(first), end):
            # A put has at least version 1, so version 0 marks a tombstone.
            yield revision, Record(kv, is_tombstone=not kv.version)

    def knows_lease(self, lease_id: int) -> bool:
        """Return whether a key can be put with this lease."""
        return self.leases is not None and lease_id in self.leases

    @property
    def _read_revision(self) -> int:
        """The revision for reads; inside a transaction that has already written, this is the
        new one.
        """
        return self.revision + 1 if self._open_writes else self.revision

    def _resolve_revision(self, revision: int) -> int:
        """Return the main revision at which a request reads, or raise if it cannot be read."""
        if revision <= 0:
            return self._read_revision
        if revision > self._read_revision:
            raise FutureRevisionError
        # The compacted revision itself stays readable: compaction keeps the value that each key had
        # then.
        if revision < self.compact_revision:
            raise CompactedError
        return revision

    def _read_at(self, history: KeyIndex | None, main: int) -> KeyValue | None:
        revision = history.at(main) if history is not None else None
        return self.backend.get(revision) if revision is not None else None

    def _find_revisions(self, first: bytes, end: bytes | None, main: int) -> list[Revision]:
        """Return the revisions of the keys in a range, in key order."""
        # No key sorts between `first` and `first` plus a zero byte, so this range is one key.
        if end == first + b"\0":
            history = self.index.get(first)
            revision = history.at(main) if history is not None else None
            return [revision] if revision is not None else []
        revisions = (history.at(main) for _, history in self.index.items(first, end))
        return [revision for revision in revisions if revision is not None]

    def _fetch_record(self, revision: Revision) -> KeyValue:
        kv = self.backend.get(revision)
        assert kv is not None, f"revision {revision} is in the index but not in the backend"
        return kv

    def do_range(self, request: RangeRequest) -> RangeResponse:
        """Answer a range request, including inside a transaction."""
        main = self._resolve_revision(request.revision)
        # The header has the store's current revision even if the request reads an older one.
        header = Header(self._read_revision)
        first, end = bounds(request.key, request.range_end)
        revisions = self._find_revisions(first, end, main)
        # The index alone gives the count, so it ignores the limit and the filters.
        count = len(revisions)
        if request.count_only:
            return RangeResponse(header, count=count)
        if limit := fetch_limit(request):
            revisions = revisions[:limit]
        kvs, more = arrange(list(map(self._fetch_record, revisions)), request)
        return RangeResponse(header, kvs, more, count)

    # -- writing -----------------------------------------------------------------------------------

    def close(self) -> None:
        """End a transaction; if the transaction changed anything, create a new revision."""
        if self._open_writes:
            self.revision += 1
            self.news = self._open_writes
            self._open_writes = []

    def do_put(self, request: PutRequest) -> PutResponse:
        """Put a key inside an open transaction."""
        key = to_bytes(request.key)
        value = request.value
        lease = request.lease
        previous = None
        if request.prev_kv or request.ignore_value or request.ignore_lease:
            previous = self._read_at(self.index.get(key), self._read_revision)
        # "Ignore" means "keep what the key has", so the key must exist.
        if request.ignore_value or request.ignore_lease:
            if previous is None:
                raise KeyNotFoundError
            if request.ignore_value:
                value = previous.value
            if request.ignore_lease:
                lease = previous.lease
        self._append_put(key, to_bytes(value), lease)
        # The transaction is still open, so the header has the revision that `close` will create.
        return PutResponse(Header(self.revision + 1), previous if request.prev_kv else None)

    def _append_put(self, key: bytes, value: bytes, lease: int) -> None:
        """Append a record, and add its revision to the index."""
        revision = self._next_revision()
        created, version = self.index.setdefault(key, KeyIndex).put(revision)
        create_revision = created.main
        mod_revision = revision.main
        self._append_record(
            revision, KeyValue(key, create_revision, mod_revision, version, value, lease)
        )

    def _next_revision(self) -> Revision:
        """Return the revision of the next write; its sub-revision counts the earlier writes of the
        open transaction.
        """
        return Revision(self.revision + 1, len(self._open_writes))

    def _append_record(self, revision: Revision, kv: KeyValue) -> None:
        """Add a record to the backend and to the open transaction."""
        self.backend.append(revision, kv)
        self._open_writes.append((revision, kv))
        # Every write replaces the key's lease. A put without one makes the key permanent.
        self._move_lease(kv.key, kv.lease)

    def _move_lease(self, key: bytes, lease: int) -> None:
        if self.leases is None:
            return
        if old_lease := self.leases.lease_of(key):
            self.leases.detach(old_lease, key)
        if lease:
            self.leases.attach(lease, key)

    def do_delete_range(self, request: DeleteRangeRequest) -> DeleteRangeResponse:
        """Delete keys inside an open transaction."""
        kvs = self.find(request.key, request.range_end)
        for kv in kvs:
            self._append_tombstone(kv.key)
        return DeleteRangeResponse(
            Header(self._read_revision),
            deleted=len(kvs),
            prev_kvs=tuple(kvs) if request.prev_kv else (),
        )

    def _append_tombstone(self, key: bytes) -> None:
        """Record a deletion. The key's older records stay, for watches and reads of the past."""
        revision = self._next_revision()
        history = self.index.get(key)
        assert history is not None
        history.tombstone(revision)
        self._append_record(revision, KeyValue(key, mod_revision=revision.main))

    def delete_keys(self, keys: tuple[bytes, ...]) -> int:
        """Delete these keys as one revision, as when a lease is revoked; return the number of
        deleted keys.
        """
        for key in keys:
            if self.find(key):
                self._append_tombstone(key)
        deleted = len(self._open_writes)
        self.close()
        return deleted

    # -- a store as a value ------------------------------------------------------------------------

    def check(self) -> None:
        """Assert that both trees are valid and consistent; O(records)."""
        self.index.check()
        self.backend.check()
        indexed: dict[Revision, bytes] = {}
        for key, history in self.index.items():
            history.check()
            indexed |= {
                revision: key
                for generation in history.generations
                for revision in generation.revisions
            }
        stored = {revision: kv.key for revision, kv in self.backend.items()}
        lost = {revision: key for revision, key in indexed.items() if stored.get(revision) != key}
        assert not lost, f"{lost} is in the index but not in the backend"
        assert not self._open_writes, "a transaction was left open"
        assert all(revision.main <= self.revision for revision in stored)

    def dump(self) -> dict[str, Any]:
        """Return everything as plain data for a snapshot; keys and values are Latin-1 strings."""
        rows = [
            [
                revision.main,
                revision.sub,
                kv.key.decode("latin-1"),
                kv.create_revision,
                kv.version,
                kv.value.decode("latin-1"),
                kv.lease,
            ]
            for revision, kv in self.backend.items()
        ]
        return {
            "revision": self.revision,
            "compact_revision": self.compact_revision,
            "records": rows,
        }

    def restore(self, dump: dict[str, Any]) -> None:
        """Load the state from a dump, and rebuild the index from the records, as after a
        restart.
        """
        self.index = BTree(order=self.order, traced=self.traced)
        self.backend = BPlusTree(
            page_records=self.page_records, branch_keys=self.page_records, traced=self.traced
        )
        self.revision = dump["revision"]
        self.compact_revision = dump["compact_revision"]
        self.news = []
        for main, sub, key, created, version, value, lease in dump["records"]:
            kv = KeyValue(
                key=key.encode("latin-1"),
                create_revision=created,
                mod_revision=main,
                version=version,
                value=value.encode("latin-1"),
                lease=lease,
            )
            self.put_back(Revision(main, sub), kv)

    def put_back(self, revision: Revision, kv: KeyValue) -> None:
        """Add an existing record; call this in the order of revisions."""
        self.backend.append(revision, kv)
        history = self.index.setdefault(kv.key, KeyIndex)
        if history.is_empty:
            # Compaction may have removed the start of the history. The oldest record then supplies
            # the creation revision and the version, which can no longer be counted.
            if kv.version:
                history.restore(Revision(kv.create_revision), revision, kv.version)
            else:
                history.restore_tombstone(revision)
        elif kv.version:
            history.put(revision)
        else:
            history.tombstone(revision)
        # An old record may name a lease that has since been revoked.
        if self.leases is not None and (kv.lease in self.leases or not kv.lease):
            self._move_lease(kv.key, kv.lease)
