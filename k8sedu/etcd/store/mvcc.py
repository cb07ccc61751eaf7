"""The key-value store of etcd: every request creates at most one revision, or is rejected.

The revision is the number of transactions that changed something. A delete that finds nothing
creates no revision, and a transaction with ten puts creates one: its records differ in the second
number, (main, sub). `kvstore` stores the records.

Source: etcd 3.5, server/storage/mvcc/kvstore_compaction.go, hash.go; server/etcdserver/apply.go.
Left out: background compaction; here it is complete when the call returns.
"""

from collections.abc import Callable
from typing import Any

from k8sedu.etcd.api import (
    CompactionRequest,
    CompactionResponse,
    DeleteRangeRequest,
    DeleteRangeResponse,
    HashKVRequest,
    HashKVResponse,
    Header,
    PutRequest,
    PutResponse,
    RangeRequest,
    RangeResponse,
    Text,
    TxnRequest,
    TxnResponse,
)
from k8sedu.etcd.errors import CompactedError, FutureRevisionError, LeaseNotFoundError
from k8sedu.etcd.releases import Release
from k8sedu.etcd.revision import Revision
from k8sedu.etcd.store.file_size import used_bytes
from k8sedu.etcd.store.hashkv import hash_records
from k8sedu.etcd.store.kvstore import LAST_SUB, KVStore
from k8sedu.etcd.store.lease import LeaseKeeper
from k8sedu.etcd.store.request_validation import check
from k8sedu.etcd.store.txn import check_operations, choose, run
from k8sedu.releases import ETCD


class Store(KVStore):
    """A key-value store with history.

    >>> store = Store()
    >>> store.put("a", "1").header.revision, store.put("a", "2").header.revision
    (2, 3)
    >>> store.get("a").value, store.get("a", revision=2).value
    (b'2', b'1')
    >>> store.range("a", "b").count, store.delete_range("zz").header.revision
    (1, 3)

    Keys and values are bytes; strings are encoded as UTF-8. `order` and `page_records` are the node
    sizes of the trees; small ones make splits visible. `release` is the release of etcd to follow,
    since releases differ in some details. A put costs O(log keys).
    """

    def __init__(
        self,
        *,
        order: int = 64,
        page_records: int = 64,
        release: str | None = None,
        max_txn_ops: int = 128,
        leases: LeaseKeeper | None = None,
        traced: bool = False,
    ) -> None:
        super().__init__(order=order, page_records=page_records, leases=leases, traced=traced)
        self.release = Release.parse(ETCD if release is None else release)
        self.max_txn_ops = max_txn_ops
        self.allocated_bytes = 0
        """The largest size that the file had before a compaction. It keeps this size until it is
        defragmented.
        """
        self._handlers: dict[type, Callable[[Any], Any]] = {
            PutRequest: self._handle_put,
            RangeRequest: self.do_range,
            DeleteRangeRequest: self._handle_delete_range,
            TxnRequest: self._handle_txn,
            CompactionRequest: self._handle_compaction,
            HashKVRequest: self._handle_hash_kv,
        }

    # -- requests ----------------------------------------------------------------------------------

    def handle(self, request: Any) -> Any:
        """Respond to a request to the API; a rejected request changes nothing.

        Raises:
            EtcdError: the request is rejected, with etcd's message and code.
        """
        check(request, max_txn_ops=self.max_txn_ops)
        return self.carry_out(request)

    def carry_out(self, request: Any) -> Any:
        """Respond to a request that has already passed `check`, such as one from the log."""
        return self._handlers[type(request)](request)

    def put(self, key: Text, value: Text = b"", *, lease: int = 0, **options: bool) -> PutResponse:
        """Write a key; `options` are the other fields of `PutRequest`."""
        response: PutResponse = self.handle(PutRequest(key, value, lease, **options))
        return response

    def range(self, key: Text, range_end: Text = b"", **options: Any) -> RangeResponse:
        """Read a key or a range of keys; `options` are the other fields of `RangeRequest`."""
        response: RangeResponse = self.handle(RangeRequest(key, range_end, **options))
        return response

    def delete_range(
        self, key: Text, range_end: Text = b"", *, prev_kv: bool = False
    ) -> DeleteRangeResponse:
        """Delete a key or a range of keys, as one revision."""
        response: DeleteRangeResponse = self.handle(DeleteRangeRequest(key, range_end, prev_kv))
        return response

    def delete(self, key: Text, *, prev_kv: bool = False) -> DeleteRangeResponse:
        """Delete one key."""
        return self.delete_range(key, prev_kv=prev_kv)

    def txn(self, request: TxnRequest) -> TxnResponse:
        """Run a transaction."""
        response: TxnResponse = self.handle(request)
        return response

    def compact(self, revision: int) -> CompactionResponse:
        """Compact the history before a revision."""
        response: CompactionResponse = self.handle(CompactionRequest(revision))
        return response

    def hash_kv(self, revision: int = 0) -> HashKVResponse:
        """Return the checksum with which members compare their data."""
        response: HashKVResponse = self.handle(HashKVRequest(revision))
        return response

    # -- one transaction each ----------------------------------------------------------------------

    def _handle_put(self, request: PutRequest) -> PutResponse:
        # `check` cannot do this: the lease may be revoked while the request is in the Raft log.
        if request.lease and not self.knows_lease(request.lease):
            raise LeaseNotFoundError
        response = self.do_put(request)
        self.close()
        return response

    def _handle_delete_range(self, request: DeleteRangeRequest) -> DeleteRangeResponse:
        response = self.do_delete_range(request)
        self.close()
        return response

    def _handle_txn(self, request: TxnRequest) -> TxnResponse:
        choice = choose(self, request)
        # The store has no rollback, so every error must be found before the first write.
        check_operations(self, request, choice)
        responses = run(self, request, choice)
        self.close()
        return TxnResponse(Header(self.revision), choice.succeeded, responses)

    # -- compaction --------------------------------------------------------------------------------

    def _handle_compaction(self, request: CompactionRequest) -> CompactionResponse:
        """Keep the records that reads at this revision or later need, and remove the others."""
        if request.revision <= self.compact_revision:
            raise CompactedError
        if request.revision > self.revision:
            raise FutureRevisionError
        self.compact_revision = request.revision
        # Compaction frees pages inside the file. Only defragmentation makes the file smaller.
        self.allocated_bytes = max(self.allocated_bytes, used_bytes(self.backend))
        # The index goes first: the backend is ordered by revision, so it cannot tell whether a
        # record is the newest one of its key.
        available = self._compact_index(request.revision)
        old_records = list(self.backend.items(last=Revision(request.revision, LAST_SUB)))
        for revision, _ in old_records:
            if revision not in available:
                self.backend.delete(revision)
        return CompactionResponse(Header(self.revision))

    def _compact_index(self, main: int) -> set[Revision]:
        """Compact the history of every key; return the revisions up to `main` that remain."""
        available: set[Revision] = set()
        empty_keys = []
        for key, history in self.index.items():
            history.compact(main, available, keeps_tombstone=self.release.keeps_tombstone)
            if history.is_empty:
                empty_keys.append(key)
        # A deleted key leaves the index only now, together with its last tombstone.
        for key in empty_keys:
            self.index.delete(key)
        return available

    def _handle_hash_kv(self, request: HashKVRequest) -> HashKVResponse:
        if 0 < request.revision < self.compact_revision:
            raise CompactedError
        # Older releases can read the compacted revision itself, but refuse to hash it.
        if 0 < request.revision == self.compact_revision and not self.release.hashes_compacted:
            raise CompactedError
        if request.revision > self.revision:
            raise FutureRevisionError
        main = request.revision or self.revision
        available: set[Revision] = set()
        for _, history in self.index.items():  # noqa: PERF102 (a BTree has no values())
            history.keep(main, available)
        records = self.backend.items(last=Revision(main, LAST_SUB))
        return HashKVResponse(
            Header(self.revision),
            hash=hash_records(records, compact_revision=self.compact_revision, available=available),
            compact_revision=self.compact_revision,
            hash_revision=main if self.release.tells_hash_revision else 0,
        )
