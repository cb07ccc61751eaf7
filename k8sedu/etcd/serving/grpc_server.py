"""The gRPC server, which etcdctl and all client libraries use, next to the JSON gateway.

Like etcd, the model serves both on one port: the gateway inspects the first bytes of a connection,
and forwards HTTP/2 connections to this server, which listens only on the loopback interface.

    with Gateway() as gateway:
        print(gateway.url)      # etcdctl --endpoints 127.0.0.1:… put a 1

Source: etcd 3.5, server/embed/serve.go (cmux), api/v3rpc; grpc.io, "Status codes".
Left out: etcd's users and roles.
"""

import hashlib
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import TYPE_CHECKING, Any

from k8sedu.errors import K8sEduError
from k8sedu.etcd.api import Header
from k8sedu.etcd.disk.bolt_file import write_database
from k8sedu.etcd.disk.schema import LEASE, StoredLease
from k8sedu.etcd.errors import INVALID_ARGUMENT, EtcdError, RequestTooLargeError
from k8sedu.etcd.revision import Revision
from k8sedu.etcd.serving import rpc
from k8sedu.etcd.serving.concurrency import Concurrency
from k8sedu.etcd.serving.live import LiveGroup
from k8sedu.etcd.store.hashkv import record_bytes
from k8sedu.etcd.wire.protobuf import ProtobufError, encode

if TYPE_CHECKING:
    import grpc

    from k8sedu.host.tls import Identity

THREADS = 128
"""Maximum number of concurrent calls, including open watches and clients that wait for a lock."""
PIECE_BYTES = 32 * 1024
MAX_REQUEST_BYTES = 3 * 2**19
"""Maximum size of a valid request: 1.5 MiB."""
MAX_MESSAGE_BYTES = 2**21
"""Maximum size of any message that the server reads: 2 MiB."""
POLL_INTERVAL_S = 0.5
MISSING = (
    'etcdctl speaks gRPC, which needs the package "grpcio"; `k8sedu doctor` says how to install it,'
    " and curl works without it"
)


class GrpcMissingError(K8sEduError, ImportError):
    """The package for gRPC is not installed."""


class GrpcServer:
    """Serves a live group over gRPC.

    Args:
        live: the group that answers.
        identity: the server's certificate; with it, clients need one from the same authority. This
            server checks them itself, because every user of this machine can reach its port.

    Raises:
        GrpcMissingError: grpcio is not installed.
    """

    def __init__(self, live: LiveGroup, identity: Identity | None = None) -> None:
        try:
            import grpc
        except ImportError:
            raise GrpcMissingError(MISSING) from None
        self.live = live
        self._stopped = threading.Event()
        self._server = grpc.server(
            ThreadPoolExecutor(THREADS, thread_name_prefix="k8sedu-etcd-grpc"),
            options=[("grpc.max_receive_message_length", MAX_MESSAGE_BYTES)],
        )
        services: dict[str, dict[str, Any]] = {}
        for call in (*rpc.CALLS, "Watch/Watch"):
            service, _, method = call.partition("/")
            services.setdefault(service, {})[method] = self._make_handler(grpc, call)
        handlers = [
            grpc.method_handlers_generic_handler(
                f"{rpc.PACKAGES.get(name, 'etcdserverpb')}.{name}", methods
            )
            for name, methods in services.items()
        ]
        self._server.add_generic_rpc_handlers(tuple(handlers))
        if identity is None:
            self.port: int = self._server.add_insecure_port("127.0.0.1:0")
        else:
            credentials = grpc.ssl_server_credentials(
                [(identity.key.encode(), identity.certificate.encode())],
                identity.authority.encode(),
                require_client_auth=True,
            )
            self.port = self._server.add_secure_port("127.0.0.1:0", credentials)
        self._server.start()

    def stop(self) -> None:
        """End all calls."""
        self._stopped.set()
        self._server.stop(grace=0.2)

    def _make_handler(self, grpc: Any, call: str) -> Any:
        """Return the handler of a call: for a single answer, or a stream."""
        if call == "Watch/Watch":
            return grpc.stream_stream_rpc_method_handler(self._serve_watch)
        if call == "Lease/LeaseKeepAlive":
            return grpc.stream_stream_rpc_method_handler(
                lambda requests, context: self._answer_each(call, requests, context)
            )
        if call == "Election/Observe":
            return grpc.unary_stream_rpc_method_handler(self._observe_election)
        if call == "Maintenance/Snapshot":
            return grpc.unary_stream_rpc_method_handler(
                lambda _data, _context: map(rpc.write, self._stream_snapshot())
            )
        return grpc.unary_unary_rpc_method_handler(
            lambda data, context: self._answer_request(call, data, context)
        )

    # -- calls -------------------------------------------------------------------------------------

    def _answer_request(self, call: str, data: bytes, context: grpc.ServicerContext) -> bytes:
        """Answer one request; an error becomes a status with etcd's message."""

        def respond() -> bytes:
            if len(data) > MAX_REQUEST_BYTES:
                raise RequestTooLargeError
            return rpc.write(self._execute_request(rpc.read_request(call, data), context))

        return self._respond_or_abort(context, respond)

    def _answer_each(
        self, call: str, requests: Iterator[bytes], context: grpc.ServicerContext
    ) -> Iterator[bytes]:
        for data in requests:
            yield self._answer_request(call, data, context)

    def _respond_or_abort(
        self, context: grpc.ServicerContext, respond: Callable[[], bytes]
    ) -> bytes:
        """Return the result of a function, or end the call with the gRPC status of its error."""
        import grpc

        codes = {code.value[0]: code for code in grpc.StatusCode}
        try:
            return respond()
        except EtcdError as refusal:
            context.abort(codes[refusal.code], refusal.message)
        except ProtobufError as error:
            context.abort(codes[INVALID_ARGUMENT], str(error))
        raise AssertionError("abort has ended this call")

    def _execute_request(self, request: Any, context: grpc.ServicerContext) -> Any:
        if isinstance(request, rpc.AlarmRequest):
            return rpc.AlarmResponse(self._current_header())
        return self._connect_services(context).do(request)

    def _connect_services(self, context: grpc.ServicerContext) -> Concurrency:
        return Concurrency(
            self.live,
            is_there=lambda: context.is_active() and not self._stopped.is_set(),
            requires_leader=dict(context.invocation_metadata()).get("hasleader") == "true",
        )

    def _current_header(self) -> Header:
        with self.live.changed:
            return Header(self.live.server.store.revision)

    # -- streams -----------------------------------------------------------------------------------

    def _observe_election(self, data: bytes, context: grpc.ServicerContext) -> Iterator[bytes]:
        """Report the leaders of an election until the client cancels the call."""

        def encode_leaders() -> Iterator[bytes]:
            request = rpc.read_request("Election/Observe", data)
            yield from map(rpc.write, self._connect_services(context).observe(request))

        responses = encode_leaders()
        while True:
            yield self._respond_or_abort(context, responses.__next__)

    def _serve_watch(
        self, requests: Iterator[bytes], context: grpc.ServicerContext
    ) -> Iterator[bytes]:
        """Serve one watch stream: receive requests while sending events."""
        stream = self.live.open_stream()
        confirmations: list[Any] = []
        call_ended = threading.Event()

        def listen() -> None:
            """Receive requests until the client closes its side."""
            try:
                for data in requests:
                    request = rpc.read_watch(data)
                    confirmation = self.live.watch(stream, request)
                    with self.live.changed:
                        if confirmation is not None:
                            confirmations.append(confirmation)
                        self.live.changed.notify_all()
            except Exception:
                call_ended.set()

        context.add_callback(call_ended.set)
        threading.Thread(target=listen, name="k8sedu-etcd-watch", daemon=True).start()
        try:
            while not call_ended.is_set() and not self._stopped.is_set():
                responses = (
                    self.live.news(stream, timeout_s=POLL_INTERVAL_S) if not confirmations else []
                )
                while confirmations:
                    yield rpc.write(confirmations.pop(0))
                if responses is None:
                    return
                yield from map(rpc.write, responses)
        finally:
            self.live.close_stream(stream)

    def _stream_snapshot(self) -> Iterator[rpc.SnapshotResponse]:
        """Send the database in chunks, followed by its checksum."""
        with self.live.changed:
            data = database_of(self.live)
        data += hashlib.sha256(data).digest()
        for start in range(0, len(data), PIECE_BYTES):
            chunk = data[start : start + PIECE_BYTES]
            yield rpc.SnapshotResponse(remaining_bytes=len(data) - start - len(chunk), blob=chunk)


def database_of(live: LiveGroup) -> bytes:
    """Return a member's data as an etcd database file."""
    server = live.server
    records = [
        (revision.to_bytes(tombstone=not kv.version), record_bytes(kv))
        for revision, kv in server.store.backend.items(Revision(0))
    ]
    leases = [
        (
            lease.lease_id.to_bytes(8, "big", signed=True),
            encode(LEASE, StoredLease(lease.lease_id, lease.ttl_s)),
        )
        for lease in server.lessor.leases
    ]
    meta = [(b"consistent_index", server.store.revision.to_bytes(8, "big"))]
    if server.store.compact_revision > 0:
        meta += [
            (name, Revision(server.store.compact_revision).to_bytes())
            for name in (b"finishedCompactRev", b"scheduledCompactRev")
        ]
    empty_buckets = (
        b"alarm",
        b"auth",
        b"authRoles",
        b"authUsers",
        b"cluster",
        b"members",
        b"members_removed",
    )
    return write_database(
        {
            b"key": records,
            b"lease": sorted(leases),
            b"meta": meta,
            **{name: [] for name in empty_buckets},
        }
    )
