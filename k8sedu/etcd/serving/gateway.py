"""Serve the model as an etcd for `curl` and `etcdctl`: HTTP and gRPC on the same port, for a live
group.

By default, the gateway listens only on the loopback interface, so that other machines cannot reach
it. With an `identity`, it speaks only TLS and requires a client certificate on every path, like
`etcd --client-cert-auth`.

    with Gateway() as gateway:
        print(gateway.url)

The leader processes all requests. Three paths are specific to k8sedu:

    /k8sedu/n2/v3/…                            a request to n2: every member has its own address
    POST /k8sedu/n2/stop, /k8sedu/n2/start     stop a member like kill -9, and start it from its
                                               disk
    GET  /k8sedu/members                       the state of each member

Source: etcd 3.5, server/embed/serve.go, server/etcdserver/api/etcdhttp/{base,metrics}.go;
grpc-gateway's streams (one JSON object {"result": …} per line) and its headers for metadata
(Grpc-Metadata-hasleader).
Left out: etcd's users and roles.
"""

import json
import re
import socket
import ssl
import sys
import threading
from collections.abc import Callable, Iterator
from http.server import BaseHTTPRequestHandler
from typing import Any
from urllib.parse import parse_qs, urlsplit

from k8sedu.errors import K8sEduError
from k8sedu.etcd.errors import EtcdError, RequestTooLargeError
from k8sedu.etcd.releases import Release
from k8sedu.etcd.serving.concurrency import Concurrency
from k8sedu.etcd.serving.gateway_json import (
    STREAMS,
    BadRequestError,
    read_documents,
    read_request,
    read_watch,
    route,
    write,
    write_error,
    write_stream_error,
)
from k8sedu.etcd.serving.grpc_server import GrpcMissingError, GrpcServer
from k8sedu.etcd.serving.live import LiveGroup
from k8sedu.host import tls
from k8sedu.host.http_server import (
    IDLE_TIMEOUT_S,
    BodyError,
    BodyTooLargeError,
    Handler,
    HttpServer,
    ListenError,
    forward_connection,
)

__all__ = ["IDLE_TIMEOUT_S", "Gateway", "ListenError", "serve"]

POLL_INTERVAL_S = 1.0
NOT_FOUND = {"error": "Not Found", "code": 5, "message": "Not Found"}
NOT_ALLOWED = {"error": "Method Not Allowed", "code": 12, "message": "Method Not Allowed"}
NO_CERTIFICATE = (
    b"Client sent an HTTP request to an HTTPS server. This etcd requires https:// and a client"
    b" certificate.\n"
)
GET_PATHS = ("/health", "/version", "/metrics", "/k8sedu/members")
"""Paths for GET requests."""
_MEMBER_PATH = re.compile(r"/k8sedu/(n\d+)(/.*)")


class Gateway:
    """A server for a live group, in the background.

    Args:
        live: the group that answers; by default, a new single member in memory.
        host: the address to listen on.
        port: the port to listen on; 0 selects a free one.
        identity: the server's certificate; with it, clients need one from the same authority.

    Raises:
        ListenError: the port is already in use.
    """

    def __init__(
        self,
        live: LiveGroup | None = None,
        *,
        host: str = "127.0.0.1",
        port: int = 0,
        identity: tls.Identity | None = None,
    ) -> None:
        self.live = live or LiveGroup()
        self._http = (
            _Http((host, port), _Handler) if identity is None else _Https((host, port), identity)
        )
        self._http.live = self.live
        self.live.group.client_url = self.url
        self.ended: Callable[[], None] | None = None
        """Called after the gateway has stopped."""
        self._thread = threading.Thread(
            target=self._http.serve_forever,
            kwargs={"poll_interval": 0.1},  # maximum time to stop the server
            name="k8sedu-etcd-gateway",
            daemon=True,
        )
        self._thread.start()

    @property
    def url(self) -> str:
        """The URL at which the gateway listens."""
        return self._http.url

    def stop(self) -> None:
        """Stop accepting requests, end all watches, and stop the group."""
        self._http.is_over.set()
        if self._http.grpc is not None:
            self._http.grpc.stop()
        self._http.shutdown()
        self._http.server_close()
        self.live.stop()
        self._thread.join()
        if self.ended is not None:
            self.ended()

    def __enter__(self) -> Gateway:
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()


def serve(*, host: str = "127.0.0.1", port: int = 0, **group: Any) -> Gateway:
    """Serve a new store in the background. `group` contains arguments for `LiveGroup`, such as
    `members=3`. Read the address from `.url`, and stop it with `.stop()`.

    >>> with serve() as gateway:
    ...     gateway.url.startswith("http://127.0.0.1:")
    True
    """
    return Gateway(LiveGroup(**group), host=host, port=port)


class _Http(HttpServer):
    """The HTTP server of the gateway."""

    live: LiveGroup
    grpc: GrpcServer | None = None
    identity: tls.Identity | None = None

    def http2_port(self) -> int:
        """Return the port of the gRPC server, which starts with the first gRPC client."""
        with self.live.changed:
            if self.grpc is None:
                try:
                    self.grpc = GrpcServer(self.live, self.identity)
                except GrpcMissingError as error:
                    print(error, file=sys.stderr)  # noqa: T201 (the client sees only a connection that ends)
                    return 0
            return self.grpc.port


class _Https(_Http):
    """The server of a gateway that requires client certificates."""

    def __init__(self, address: tuple[str, int], identity: tls.Identity) -> None:
        self.identity = identity
        self._context = tls.strict_context(identity)
        super().__init__(address, _SecureHandler)

    @property
    def url(self) -> str:
        """Return the URL of the server."""
        return super().url.replace("http:", "https:", 1)

    def finish_request(self, request: Any, client_address: Any) -> None:
        """Serve a connection. No request reaches the store before a certificate is verified."""
        request.settimeout(IDLE_TIMEOUT_S)
        if request.recv(1, socket.MSG_PEEK) != tls.HANDSHAKE:
            _PlainHandler(request, client_address, self)
        elif not tls.needs_http2(request, self._context):
            with self._context.wrap_socket(request.dup(), server_side=True) as secure:
                super().finish_request(secure, client_address)
        elif port := self.http2_port():
            forward_connection(
                request, port
            )  # still encrypted: the gRPC server verifies the certificate


class _PlainHandler(Handler):
    """A connection without TLS to a gateway that requires it."""

    def handle(self) -> None:
        """Refuse the first request."""
        self.handle_one_request()

    def parse_request(self) -> bool:
        """Tell the client what it needs, whatever it asks for."""
        if super().parse_request():
            self.turn_away(401, NO_CERTIFICATE)
        return False


class _Handler(Handler):
    """One connection."""

    server: _Http

    def do_GET(self) -> None:  # noqa: N802 (the name that http.server calls)
        """Respond to requests for health, version, metrics and members."""
        live = self.server.live
        member, path = self._split_member_path()
        release = live.server.store.release
        if path == "/health":
            self._report_health(member)
        elif path == "/version":
            self._send_json(
                200,
                {"etcdserver": str(release), "etcdcluster": f"{release.major}.{release.minor}.0"},
            )
        elif path == "/metrics":
            try:
                self._send_text(
                    200, live.metrics(member=member), "text/plain; version=0.0.4; charset=utf-8"
                )
            except EtcdError as refusal:
                self._send_json(*write_error(refusal))
        elif path == "/k8sedu/members":
            self._send_json(200, {"members": live.standings()})
        else:
            self._refuse_method()

    def _report_health(self, member: str) -> None:
        """Report whether the cluster serves requests; with `?serializable=true`, whether this
        member is running, even without a leader.
        """
        query = parse_qs(urlsplit(self.path).query)
        reason = self.server.live.health(
            member=member, serializable=query.get("serializable", [""])[0] == "true"
        )
        health = {"health": "false" if reason else "true", "reason": reason}
        if self.server.live.server.store.release < Release(3, 5, 0):
            del health["reason"]
        self._send_text(
            503 if reason else 200,
            json.dumps(health, separators=(",", ":")),
            "text/plain; charset=utf-8",
        )

    def _refuse_method(self) -> None:
        """Respond to a request with the wrong method, without reading its body."""
        self.close_connection = True
        _, path = self._split_member_path()
        if route(path) is None and path not in GET_PATHS:
            self._send_json(404, NOT_FOUND)
        else:
            self._send_json(405, NOT_ALLOWED)

    do_PUT = do_DELETE = do_PATCH = do_HEAD = _refuse_method  # noqa: N815 (the names that http.server calls)

    def do_POST(self) -> None:  # noqa: N802 (the name that http.server calls)
        """Respond to a request to the v3 API, or to one of k8sedu's own paths."""
        member, path = self._split_member_path()
        name = route(path)
        try:
            raw = self._read_request_body()
            if member and path in ("/stop", "/start"):
                self._stop_or_start_member(member, path)
            elif name is None:
                self._refuse_method()
            elif name == "watch":
                self._serve_watch(member, read_documents(raw))
            elif name in STREAMS:
                self._answer_each(member, path, read_documents(raw))
            else:
                request = read_request(path, next(read_documents(raw), {}))
                self._answer_request(name, request, member)
        except EtcdError as refusal:
            self._send_json(*write_error(refusal))

    def _split_member_path(self) -> tuple[str, str]:
        """Return the member that the path names (empty for the leader), and the rest of the
        path.
        """
        path = urlsplit(self.path).path
        match = _MEMBER_PATH.fullmatch(path)
        return (match[1], match[2]) if match else ("", path)

    def _answer_request(self, name: str, request: Any, member: str) -> None:
        if name == "election/observe":
            self._observe_election(member, request)
        else:
            self._send_json(200, write(self._connect_services(member).do(request)))

    def _connect_services(self, member: str) -> Concurrency:
        return Concurrency(
            self.server.live,
            is_there=lambda: not self.server.is_over.is_set() and self.is_there(),
            member=member,
            requires_leader=self.headers.get("Grpc-Metadata-hasleader", "") == "true",
        )

    def _stop_or_start_member(self, member: str, path: str) -> None:
        live = self.server.live
        try:
            if path == "/stop":
                live.stop_member(member)
            else:
                live.start_member(member)
        except (K8sEduError, OSError) as error:
            self._send_json(409, {"error": str(error)})
        else:
            self._send_json(200, {"members": live.standings()})

    # -- bodies ------------------------------------------------------------------------------------

    def _read_request_body(self) -> bytes:
        """Read the body of the request.

        Raises:
            RequestTooLargeError, BadRequestError: the body is not a valid request.
        """
        try:
            return self.read_body()
        except BodyTooLargeError:
            raise RequestTooLargeError from None
        except BodyError as error:
            raise BadRequestError(str(error)) from None

    def _send_json(self, status: int, body: dict[str, Any]) -> None:
        self._send_text(status, json.dumps(body), "application/json")

    def _send_text(self, status: int, text: str, content_type: str) -> None:
        self.send(status, text.encode(), content_type)

    def _send_json_line(self, data: dict[str, Any]) -> None:
        self.send_piece(json.dumps(data).encode() + b"\n")

    # -- streams -----------------------------------------------------------------------------------

    def _answer_each(self, member: str, path: str, documents: Iterator[Any]) -> None:
        """Respond to several requests, each with one line; as in etcd, the stream ends at the first
        invalid request.
        """
        has_begun = False
        try:
            for data in documents:
                line = {
                    "result": write(self._connect_services(member).do(read_request(path, data)))
                }
                if not has_begun:
                    self.begin_stream()
                    has_begun = True
                self._send_json_line(line)
        except EtcdError as refusal:
            status, error_line = write_stream_error(refusal)
            if not has_begun:
                self.begin_stream(status)
                has_begun = True
            if not isinstance(refusal, BadRequestError):
                self._send_json_line(error_line)
        if not has_begun:
            self.begin_stream()
        self.end_stream()

    def _observe_election(self, member: str, request: Any) -> None:
        """Report the leaders of an election until the client disconnects or its member stops."""
        self.close_connection = True
        self.begin_stream()
        try:
            for response in self._connect_services(member).observe(request):
                self._send_json_line({"result": write(response)})
        except EtcdError as refusal:
            _, error_line = write_stream_error(refusal)
            self._send_json_line(error_line)
        self.end_stream()

    def _serve_watch(self, member: str, documents: Iterator[Any]) -> None:
        """Serve a watch stream until the client disconnects or its member stops."""
        requests = [read_watch(data) for data in documents] or [read_watch({})]
        live = self.server.live
        stream = live.open_stream(member=member)
        self.close_connection = True
        try:
            self.begin_stream()
            for request in requests:
                confirmation = live.watch(stream, request)
                if confirmation is not None:
                    self._send_json_line({"result": write(confirmation)})
            while not self.server.is_over.is_set() and self.is_there():
                responses = live.news(stream, timeout_s=POLL_INTERVAL_S)
                if responses is None:
                    break
                for response in responses:
                    self._send_json_line({"result": write(response)})
            self.end_stream()
        finally:
            live.close_stream(stream)


class _SecureHandler(_Handler):
    """One connection with a verified client certificate."""

    def handle(self) -> None:
        """Serve the connection, which is known not to use HTTP/2."""
        BaseHTTPRequestHandler.handle(self)

    def is_there(self) -> bool:
        """Return whether the client is still connected."""
        try:
            return super().is_there()
        except ssl.SSLWantReadError:
            return True
