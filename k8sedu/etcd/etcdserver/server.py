"""The state machine of one member, which applies the committed entries of the log.

Raft passes the same entries in the same order to every member, so the state machine must not depend
on anything else, such as clocks or randomness. Leases are an example: time only affects what the
leader *proposes* (revoke lease 7). The deletion is a normal entry, so all members delete the same
keys at the same revision. A member stores the index of the last applied entry, the consistent
index, together with the data, so entries that are repeated after a restart have no effect.

Source: etcd 3.5, server/etcdserver/apply.go, server.go (applyEntryNormal, revokeExpiredLeases),
server/etcdserver/cindex.
Left out: users and their permissions.
"""

from collections.abc import Callable
from typing import Any

from k8sedu.etcd.api import (
    AlarmRequest,
    AlarmResponse,
    CompactionRequest,
    DefragmentRequest,
    DefragmentResponse,
    DeleteRangeRequest,
    HashKVRequest,
    Header,
    LeaseCheckpointRequest,
    LeaseCheckpointResponse,
    LeaseGrantRequest,
    LeaseGrantResponse,
    LeaseKeepAliveRequest,
    LeaseKeepAliveResponse,
    LeaseLeasesRequest,
    LeaseLeasesResponse,
    LeaseRevokeRequest,
    LeaseRevokeResponse,
    LeaseStatus,
    LeaseTimeToLiveRequest,
    LeaseTimeToLiveResponse,
    PutRequest,
    RangeRequest,
    StatusRequest,
    StatusResponse,
    TxnRequest,
)
from k8sedu.etcd.disk.schema import Checkpoints
from k8sedu.etcd.errors import EtcdError, LeaseNotFoundError
from k8sedu.etcd.store.lease import Lessor
from k8sedu.etcd.store.mvcc import Store
from k8sedu.etcd.store.quota import Quota
from k8sedu.etcd.store.request_validation import check
from k8sedu.etcd.store.watch import WatchHub

MAX_LEASE_ID = 2**63 - 1
TIMEOUT_MS = 7_000
"""Maximum time that a request waits for a leader and a majority: two elections and five seconds."""
_HASH_MULTIPLIER = 0x9E3779B97F4A7C15
"""2**64 divided by the golden ratio; multiplying by it scatters consecutive numbers."""


class Server:
    """A store, its leases and its watches, driven by the entries of a log.

    >>> server = Server()
    >>> server.apply(1, 1, PutRequest("a", "1"), now_ms=0).header
    Header(revision=2, raft_term=1, member_id=1, cluster_id=1)
    >>> server.apply(1, 1, PutRequest("a", "1"), now_ms=0), server.store.revision
    (None, 2)

    On its own it is a single-member etcd, which answers every request with `do`.

    >>> server.do(PutRequest("b", "2"), now_ms=0).header.revision
    3
    """

    def __init__(
        self,
        *,
        release: str | None = None,
        order: int = 64,
        page_records: int = 64,
        min_ttl_s: int = 2,
        max_txn_ops: int = 128,
        member_id: int = 1,
        cluster_id: int = 1,
        is_primary: bool = True,
        traced: bool = False,
        lease_checkpoints: bool = False,
        quota_bytes: int = 0,
        timeout_ms: int = TIMEOUT_MS,
    ) -> None:
        self.lessor = Lessor(
            min_ttl_s=min_ttl_s,
            is_primary=is_primary,
            checkpoints=lease_checkpoints,
            # A revocation is proposed again only when the first attempt must have timed out.
            retry_ms=timeout_ms,
        )
        self.store = Store(
            order=order,
            page_records=page_records,
            release=release,
            max_txn_ops=max_txn_ops,
            leases=self.lessor,
            traced=traced,
        )
        self.hub = WatchHub(self.store)
        self.quota = Quota(self.store, limit_bytes=quota_bytes)
        self.member_id = member_id
        self.cluster_id = cluster_id
        self.consistent_index = 0
        """The index of the last entry that was applied."""
        self.term = 0
        """The term of the last applied entry, or of the current leader."""
        self._writers: dict[type, Callable[[Any, int], Any]] = {
            PutRequest: self._write_and_notify,
            DeleteRangeRequest: self._write_and_notify,
            TxnRequest: self._write_and_notify,
            CompactionRequest: self._pass_to_store,
            LeaseGrantRequest: self._grant_lease,
            LeaseRevokeRequest: self._revoke_lease,
            LeaseCheckpointRequest: self._checkpoint_lease,
            Checkpoints: self._checkpoint_leases,
            AlarmRequest: self._handle_alarm,
        }
        self._readers: dict[type, Callable[[Any, int], Any]] = {
            RangeRequest: self._pass_to_store,
            TxnRequest: self._pass_to_store,
            HashKVRequest: self._pass_to_store,
            LeaseKeepAliveRequest: self._keep_alive,
            LeaseTimeToLiveRequest: self._time_to_live,
            LeaseLeasesRequest: self._list_leases,
            StatusRequest: self._report_status,
            DefragmentRequest: self._defragment_database,
        }

    # -- the log -----------------------------------------------------------------------------------

    def apply(self, index: int, term: int, request: Any, *, now_ms: int) -> Any:
        """Apply the entry at an index of the log; `request` is None for empty entries, such as
        those of a new leader.

        Returns:
            The response or the EtcdError; None for old or empty entries.
        """
        if index <= self.consistent_index:
            return None
        self.consistent_index = index
        self.term = term
        if request is None:
            return None
        try:
            self.quota.check(request)
            return self._add_header(self._writers[type(request)](request, now_ms))
        except EtcdError as refusal:
            return refusal

    def is_write(self, request: Any) -> bool:
        """Return whether this request must go through the log."""
        return type(request) in self._writers and not (
            isinstance(request, TxnRequest) and is_read_only(request)
        )

    def awaits_revocation(self, request: Any, *, now_ms: int) -> bool:
        """Return whether a request is a KeepAlive that cannot be answered yet. Its lease has run
        out, but survives if the leader changes before the revocation is committed.
        """
        return isinstance(request, LeaseKeepAliveRequest) and self.lessor.has_expired(
            request.ID, now_ms=now_ms
        )

    def prepare(self, request: Any) -> Any:
        """Check a request before it is proposed, and set values that must be the same on all
        members.

        Raises:
            EtcdError: the request is rejected.
        """
        check(request, max_txn_ops=self.store.max_txn_ops)
        if isinstance(request, LeaseGrantRequest) and not request.ID:
            return request._replace(ID=self._free_lease_id())
        return request

    def do(self, request: Any, *, now_ms: int) -> Any:
        """Answer any request, as a single-member etcd.

        Raises:
            EtcdError: the request is rejected.
        """
        request = self.prepare(request)
        if self.awaits_revocation(request, now_ms=now_ms):
            self.do(LeaseRevokeRequest(request.ID), now_ms=now_ms)
        if not self.is_write(request):
            return self.read(request, now_ms=now_ms)
        if self.quota.is_exceeded_by(request):
            self.do(self.alarm(), now_ms=now_ms)
        response = self.apply(self.consistent_index + 1, self.term or 1, request, now_ms=now_ms)
        if isinstance(response, EtcdError):
            raise response
        return response

    def alarm(self) -> AlarmRequest:
        """Return the request by which this member reports that its database is full."""
        return AlarmRequest("ACTIVATE", self.member_id, "NOSPACE")

    def read(self, request: Any, *, now_ms: int) -> Any:
        """Answer a request that changes no data; this includes keep-alives, because countdowns are
        not data.

        Raises:
            EtcdError: the request is rejected.
        """
        return self._add_header(self._readers[type(request)](request, now_ms))

    def due(self, *, now_ms: int) -> tuple[LeaseRevokeRequest | LeaseCheckpointRequest, ...]:
        """Return the requests that the leader must propose now because of expired leases and
        checkpoints.
        """
        revokes = tuple(
            LeaseRevokeRequest(lease_id) for lease_id in self.lessor.expired(now_ms=now_ms)
        )
        checkpoints = tuple(
            LeaseCheckpointRequest(lease_id, remaining_s)
            for lease_id, remaining_s in self.lessor.due_checkpoints(now_ms=now_ms)
        )
        return revokes + checkpoints

    def expire(self, *, now_ms: int) -> tuple[int, ...]:
        """Revoke the expired leases of a single-member etcd, and return their IDs."""
        expired_ids = tuple(
            request.ID
            for request in self.due(now_ms=now_ms)
            if isinstance(request, LeaseRevokeRequest)
        )
        for lease_id in expired_ids:
            self.do(LeaseRevokeRequest(lease_id), now_ms=now_ms)
        return expired_ids

    def _add_header(self, response: Any) -> Any:
        """Add the header with the member and the term to a response."""
        header = Header(
            response.header.revision or self.store.revision,
            self.term,
            self.member_id,
            self.cluster_id,
        )
        # The header is the first field of every response.
        return type(response)(header, *response[1:])

    def _pass_to_store(self, request: Any, _now_ms: int) -> Any:
        return self.store.handle(request)

    # -- requests in entries -----------------------------------------------------------------------

    def _write_and_notify(self, request: Any, _now_ms: int) -> Any:
        previous_revision = self.store.revision
        response = self.store.carry_out(request)
        if self.store.revision > previous_revision:
            self.hub.notify(self.store.revision)
        return response

    def _grant_lease(self, request: LeaseGrantRequest, now_ms: int) -> LeaseGrantResponse:
        lease = self.lessor.grant(request.ID, request.TTL, now_ms=now_ms)
        return LeaseGrantResponse(Header(), lease.lease_id, lease.ttl_s)

    def _revoke_lease(self, request: LeaseRevokeRequest, _now_ms: int) -> LeaseRevokeResponse:
        """Delete all keys of the lease as one revision, in key order."""
        keys = self.lessor.revoke(request.ID)
        if self.store.delete_keys(keys):
            self.hub.notify(self.store.revision)
        return LeaseRevokeResponse()

    def _checkpoint_lease(
        self, request: LeaseCheckpointRequest, now_ms: int
    ) -> LeaseCheckpointResponse:
        if request.ID in self.lessor:
            self.lessor.checkpoint(request.ID, request.remaining_TTL, now_ms=now_ms)
        return LeaseCheckpointResponse()

    def _checkpoint_leases(self, request: Checkpoints, now_ms: int) -> LeaseCheckpointResponse:
        for checkpoint in request.checkpoints:
            self._checkpoint_lease(checkpoint, now_ms)
        return LeaseCheckpointResponse()

    def _handle_alarm(self, request: AlarmRequest, _now_ms: int) -> AlarmResponse:
        return AlarmResponse(Header(), self.quota.handle(request))

    # -- requests without an entry -----------------------------------------------------------------

    def _keep_alive(self, request: LeaseKeepAliveRequest, now_ms: int) -> LeaseKeepAliveResponse:
        """Renew a lease; if it no longer exists, the response has TTL 0 and is not an error."""
        try:
            lease = self.lessor.renew(request.ID, now_ms=now_ms)
        except LeaseNotFoundError:
            return LeaseKeepAliveResponse(Header(), request.ID)
        return LeaseKeepAliveResponse(Header(), request.ID, lease.ttl_s)

    def _time_to_live(
        self, request: LeaseTimeToLiveRequest, now_ms: int
    ) -> LeaseTimeToLiveResponse:
        if request.ID not in self.lessor:
            return LeaseTimeToLiveResponse(Header(), request.ID, TTL=-1)
        lease = self.lessor.get(request.ID)
        keys = lease.keys if request.keys else ()
        remaining_s = self.lessor.remaining_s(request.ID, now_ms=now_ms)
        return LeaseTimeToLiveResponse(
            header=Header(), ID=request.ID, TTL=remaining_s, grantedTTL=lease.ttl_s, keys=keys
        )

    def _list_leases(self, _request: LeaseLeasesRequest, _now_ms: int) -> LeaseLeasesResponse:
        return LeaseLeasesResponse(
            Header(), tuple(LeaseStatus(lease.lease_id) for lease in self.lessor.leases)
        )

    def _defragment_database(self, _request: DefragmentRequest, _now_ms: int) -> DefragmentResponse:
        self.quota.defragment()
        return DefragmentResponse()

    def _report_status(self, _request: StatusRequest, _now_ms: int) -> StatusResponse:
        index = self.consistent_index
        return StatusResponse(
            version=str(self.store.release),
            leader=self.member_id,
            raftIndex=index,
            raftTerm=self.term,
            raftAppliedIndex=index,
            dbSize=self.quota.size_bytes,
        )

    def _free_lease_id(self) -> int:
        """Return an unused lease ID, derived from the consistent index, so that runs are
        reproducible.
        """
        lease_id = (self.consistent_index + 1) * _HASH_MULTIPLIER % MAX_LEASE_ID or 1
        while lease_id in self.lessor:
            lease_id = lease_id % MAX_LEASE_ID + 1
        return lease_id

    # -- a member as a value -----------------------------------------------------------------------

    def dump(self) -> dict[str, Any]:
        """Return the applied state as plain data, for a snapshot."""
        return {
            "consistent_index": self.consistent_index,
            "term": self.term,
            "store": self.store.dump(),
            "lessor": self.lessor.dump(),
        }

    def restore(self, dump: dict[str, Any], *, now_ms: int) -> None:
        """Load the state from a dump: first the leases, then the records attached to them."""
        self.consistent_index = dump["consistent_index"]
        self.term = dump["term"]
        self.lessor.restore(dump["lessor"], now_ms=now_ms)
        self.store.restore(dump["store"])
        self.quota.defragment()  # a snapshot contains no free pages
        self.hub.restored()


def is_read_only(request: TxnRequest) -> bool:
    """Return whether both branches of a transaction only read, so that it needs no entry in the
    log.
    """
    return all(
        isinstance(operation, RangeRequest) for operation in (*request.success, *request.failure)
    )
