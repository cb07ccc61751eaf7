"""The Lock and Election services: a queue of keys, in the order of their creation.

Each client puts the key NAME/LEASE, attached to its lease. The oldest key owns the lock or leads
the election. Every other client watches only the key just before its own, so a release wakes one
client and not all of them. The store knows nothing of this: as in etcd, the services are its
clients.

Source: etcd 3.5, client/v3/concurrency/{mutex,election,key}.go,
server/etcdserver/api/{v3lock/lock,v3election/election}.go.
"""

from collections.abc import Callable, Generator, Iterator
from contextlib import closing, contextmanager, suppress
from typing import Any

from k8sedu.etcd.api import (
    Compare,
    DeleteRangeRequest,
    Event,
    Header,
    KeyValue,
    LeaseGrantRequest,
    PutRequest,
    RangeRequest,
    TxnRequest,
    WatchCreateRequest,
    prefix_end,
)
from k8sedu.etcd.concurrency_api import (
    CampaignRequest,
    CampaignResponse,
    EmptyResponse,
    LeaderKey,
    LeaderRequest,
    LeaderResponse,
    LockRequest,
    LockResponse,
    ProclaimRequest,
    ResignRequest,
    UnlockRequest,
)
from k8sedu.etcd.errors import EtcdError, StoppedError
from k8sedu.etcd.releases import Release
from k8sedu.etcd.serving.live import LiveGroup

SESSION_TTL_S = 60
"""The TTL of the lease for a client that brings none."""
POLL_INTERVAL_S = 0.5
"""How often a waiting call checks whether its client is still there."""


class ConcurrencyError(EtcdError):
    """A service rejected the request. As in etcd, the gRPC status is UNKNOWN, even if the cause is
    an error of the store.
    """

    def __init__(self, message: str) -> None:
        self.message = message
        super().__init__()


class Concurrency:
    """Answers one call of a client.

    >>> with LiveGroup() as live:
    ...     services = Concurrency(live, is_there=lambda: True)
    ...     lease = services.do(LeaseGrantRequest(TTL=60, ID=26)).ID
    ...     services.do(LockRequest(b"door", lease)).key
    b'door/1a'

    Args:
        live: the group with the store.
        is_there: returns whether the client still waits for the response.
        member: the member that answers; by default, the leader.
        requires_leader: whether to fail at once if the member knows no leader.
    """

    def __init__(
        self,
        live: LiveGroup,
        *,
        is_there: Callable[[], bool],
        member: str = "",
        requires_leader: bool = False,
    ) -> None:
        self._live = live
        self._is_client_connected = is_there
        self._member = member
        self._requires_leader = requires_leader

    def do(self, request: Any) -> Any:
        """Answer a request to either service, and pass any other request on to the group.

        Raises:
            EtcdError: the request is rejected, or the client has left.
        """
        handlers: dict[type, Callable[[Any], Any]] = {
            LockRequest: self._acquire_lock,
            UnlockRequest: self._release_lock,
            CampaignRequest: self._handle_campaign,
            ProclaimRequest: self._handle_proclaim,
            ResignRequest: self._handle_resign,
            LeaderRequest: self._report_leader,
        }
        if type(request) not in handlers:
            return self._send_request(request)
        try:
            return handlers[type(request)](request)
        except EtcdError as refusal:
            raise ConcurrencyError(refusal.message) from None

    def observe(self, request: LeaderRequest) -> Iterator[LeaderResponse]:
        """Yield the current leader, and then every new value and every new leader.

        Raises:
            EtcdError: the member has stopped, or the client has left.
        """
        prefix = request.name + b"/"
        while True:
            header, kv = self._read_oldest_key(request.name)
            if kv is None:
                self._wait_for_event(
                    WatchCreateRequest(prefix, prefix_end(prefix), header.revision + 1)
                )
                continue
            yield LeaderResponse(header, kv)
            watch = WatchCreateRequest(kv.key, start_revision=header.revision + 1)
            with closing(self._watch_events(watch)) as events:
                for event in events:
                    if event.type == "DELETE":
                        break
                    yield LeaderResponse(header._replace(revision=event.kv.mod_revision), event.kv)

    # -- locks -------------------------------------------------------------------------------------

    def _acquire_lock(self, request: LockRequest) -> LockResponse:
        _, client_key, _ = self._join_queue(request.name, request.lease, b"")
        with self._leave_queue_on_error(client_key):
            header = self._wait_for_turn(client_key)
        checks_session = self._live.server.store.release >= Release(3, 5, 0)
        if checks_session and not self._send_request(RangeRequest(client_key.key)).kvs:
            raise ConcurrencyError("mutex: session is expired")
        return LockResponse(header, client_key.key)

    def _release_lock(self, request: UnlockRequest) -> EmptyResponse:
        return EmptyResponse(self._send_request(DeleteRangeRequest(request.key)).header)

    # -- elections ---------------------------------------------------------------------------------

    def _handle_campaign(self, request: CampaignRequest) -> CampaignResponse:
        header, client_key, value = self._join_queue(request.name, request.lease, request.value)
        with self._leave_queue_on_error(client_key):
            if value != request.value:
                self._handle_proclaim(ProclaimRequest(client_key, request.value))
            self._wait_for_turn(client_key)
        return CampaignResponse(header, client_key)

    def _handle_proclaim(self, request: ProclaimRequest) -> EmptyResponse:
        leader = _require_leader_key(request.leader)
        response = self._change_if_queued(
            leader, PutRequest(leader.key, request.value, leader.lease)
        )
        if not response.succeeded:
            raise ConcurrencyError("election: not leader")
        return EmptyResponse(response.header)

    def _handle_resign(self, request: ResignRequest) -> EmptyResponse:
        leader = _require_leader_key(request.leader)
        return EmptyResponse(self._change_if_queued(leader, DeleteRangeRequest(leader.key)).header)

    def _report_leader(self, request: LeaderRequest) -> LeaderResponse:
        header, kv = self._read_oldest_key(request.name)
        if kv is None:
            raise ConcurrencyError("election: no leader")
        return LeaderResponse(header, kv)

    # -- the queue ---------------------------------------------------------------------------------

    def _join_queue(self, name: bytes, lease: int, value: bytes) -> tuple[Header, LeaderKey, bytes]:
        """Put a client's key, unless its lease already has one. Return the key and its value."""
        lease = lease or self._send_request(LeaseGrantRequest(TTL=SESSION_TTL_S)).ID
        key = b"%b/%x" % (name, lease)
        is_new = Compare(key, "CREATE", create_revision=0)
        response = self._send_request(
            TxnRequest((is_new,), (PutRequest(key, value, lease),), (RangeRequest(key),))
        )
        header = response.header
        if response.succeeded:
            return header, LeaderKey(name, key, header.revision, lease), value
        (kv,) = response.responses[0].kvs
        return header, LeaderKey(name, key, kv.create_revision, lease), kv.value

    def _wait_for_turn(self, client_key: LeaderKey) -> Header:
        """Wait until all older keys are deleted."""
        predecessor_request = _oldest_key_request(client_key.name)._replace(
            sort_order="DESCEND", max_create_revision=client_key.rev - 1
        )
        while (response := self._send_request(predecessor_request)).kvs:
            start = response.header.revision + 1
            self._wait_for_event(
                WatchCreateRequest(response.kvs[0].key, start_revision=start, filters=("NOPUT",))
            )
        header: Header = response.header
        return header

    @contextmanager
    def _leave_queue_on_error(self, client_key: LeaderKey) -> Iterator[None]:
        """Remove the key of a client that stops waiting, so that it does not block later ones."""
        try:
            yield
        except EtcdError:
            with suppress(EtcdError):  # without a majority, the key stays until its lease ends
                self._change_if_queued(client_key, DeleteRangeRequest(client_key.key))
            raise

    def _read_oldest_key(self, name: bytes) -> tuple[Header, KeyValue | None]:
        response = self._send_request(_oldest_key_request(name))
        return response.header, next(iter(response.kvs), None)

    def _change_if_queued(
        self, client_key: LeaderKey, operation: PutRequest | DeleteRangeRequest
    ) -> Any:
        """Change a key only if it has not been deleted since it was created."""
        is_same = Compare(client_key.key, "CREATE", create_revision=client_key.rev)
        return self._send_request(TxnRequest((is_same,), (operation,)))

    # -- the store ---------------------------------------------------------------------------------

    def _send_request(self, request: Any) -> Any:
        return self._live.do(request, member=self._member, requires_leader=self._requires_leader)

    def _wait_for_event(self, watch: WatchCreateRequest) -> None:
        """Wait for the first event of a watch."""
        with closing(self._watch_events(watch)) as events:
            next(events, None)

    def _watch_events(self, watch: WatchCreateRequest) -> Generator[Event]:
        """Yield the events of a watch. They end if a compaction cancels the watch."""
        stream = self._live.open_stream(member=self._member)
        try:
            self._live.watch(stream, watch)
            while (responses := self._live.news(stream, timeout_s=POLL_INTERVAL_S)) is not None:
                if not self._is_client_connected():
                    raise ConcurrencyError("context canceled")
                for response in responses:
                    yield from response.events
                    if response.canceled:
                        return
            raise StoppedError
        finally:
            self._live.close_stream(stream)


def _oldest_key_request(name: bytes) -> RangeRequest:
    """Return the request for the oldest key of a lock or an election."""
    prefix = name + b"/"
    return RangeRequest(
        prefix, prefix_end(prefix), limit=1, sort_order="ASCEND", sort_target="CREATE"
    )


def _require_leader_key(leader: LeaderKey | None) -> LeaderKey:
    if leader is None:
        raise ConcurrencyError('"leader" field must be provided')
    return leader
