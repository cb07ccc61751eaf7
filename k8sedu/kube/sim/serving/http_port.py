"""The HTTP server of a cluster: it authenticates clients, responds to requests, and records them.

The response to a watch stays open, and the server sends each event when it happens. `kubectl exec`
and `kubectl port-forward` upgrade the connection to another protocol; see `upgrades`.

Source: kubernetes, staging/src/k8s.io/apiserver/pkg/endpoints.
Left out: compression.
"""

import hmac
import socket
import threading
import time
import uuid
from collections import deque
from collections.abc import Callable, Iterable
from contextlib import suppress
from ssl import SSLContext
from typing import Protocol
from urllib.parse import parse_qs, urlsplit

from k8sedu.host import tls
from k8sedu.host.http_server import BodyError, BodyTooLargeError, Handler, HttpServer
from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.apiserver.default_roles import INFO
from k8sedu.kube.apiserver.rbac import ANONYMOUS, User
from k8sedu.kube.rest.authentication import SEPARATOR, sent_by
from k8sedu.kube.rest.messages import PREFIX, Answer, Request, Stream, Upgrade, refusal
from k8sedu.kube.sim.serving.broadcast import Broadcaster, EventSource, Listener
from k8sedu.kube.sim.serving.container_session import PodAccess, Session
from k8sedu.kube.sim.serving.proxying import PATH as PROXY
from k8sedu.kube.sim.serving.request_log import LoggedRequest as LoggedRequest  # noqa: PLC0414 (it was defined here)
from k8sedu.kube.sim.serving.request_log import redact_for_log
from k8sedu.kube.sim.serving.upgrades import (
    BINARY,
    CHANNELS,
    FORWARD,
    Streams,
    UpgradeError,
    WebSocket,
    exec_by_spdy,
    exec_by_websocket,
    forward_by_spdy,
    forward_by_websocket,
    receive_chunks,
    send_by_websocket,
)

OK = 200
FLOW_SCHEMA_UID, PRIORITY_LEVEL_UID = (
    str(uuid.uuid5(uuid.NAMESPACE_DNS, name))
    for name in ("global-default.flowschema", "global-default.prioritylevel")
)
"""The UIDs of flow schema and priority level in the headers of the real server; in this server they
are the same for all requests.
"""
SANDBOX = (("Content-Security-Policy", "sandbox"), ("Referrer-Policy", "no-referrer"))
"""Headers that keep a Pod's page from reading a token in its own address, or passing it on."""
LINGER_S = 2
"""How long the server discards a body that is too large, before it closes the connection."""


class TooLargeError(ApiError):
    """The body of a request exceeds the limit."""

    code = 413
    reason = "RequestEntityTooLarge"


class UnauthorizedError(ApiError, PermissionError):
    """Raised if a request has no valid token."""

    code = 401
    reason = "Unauthorized"

    def __init__(self) -> None:
        super().__init__(
            "Unauthorized: the token is missing or invalid; use the kubeconfig that this server"
            " wrote when it was started. Unlike this simulation, a kubeadm cluster answers a"
            " request without any credentials with 403, as the user system:anonymous"
        )


class Backend(EventSource, PodAccess, Protocol):
    """The parts of the served cluster that its HTTP server uses."""

    tls: SSLContext
    token: str
    pages: dict[str, Callable[[Request], Answer]]
    requests: deque[LoggedRequest]

    def answer(self, request: Request) -> Answer | Stream | Upgrade:
        """Respond to a request."""

    def page(self, request: Request) -> Answer:
        """Return an additional page."""

    def user_of_token(self, token: str) -> User | None:
        """Return the service account to which a valid token belongs."""

    def told_line(self, line: bytes, content_type: str) -> bytes:
        """Return an event or a log line with real dates."""


class ClusterHttp(HttpServer):
    """The HTTP server of a cluster."""

    def __init__(self, address: tuple[str, int], served: Backend) -> None:
        super().__init__(address, ClusterHandler)
        self.tls = served.tls
        self.owners: dict[tls.Link, tls.Owner] = {}
        """Decrypted connection → the name in the client's certificate, which may be empty."""
        self.served = served
        self.broadcaster = Broadcaster(served, self.is_over)


class ApiPort:
    """The TCP port of a cluster, which keeps its number when it is closed and opened again."""

    def __init__(self, address: tuple[str, int], served: Backend) -> None:
        self.address = address
        self.served = served
        self.http: ClusterHttp | None = None
        """The server, while the port is open."""

    def open(self) -> None:
        """Start to serve requests in a new thread."""
        self.http = ClusterHttp(self.address, self.served)
        host, _ = self.address
        port = self.http.server_address[1]
        self.address = (host, port)
        self.served.live.people.api.address = f"{host}:{port}"
        threading.Thread(
            target=self.http.serve_forever,
            kwargs={"poll_interval": 0.1},
            name="k8sedu-kube-api",
            daemon=True,
        ).start()

    def close(self) -> None:
        """End all watches, and stop listening."""
        if self.http is not None:
            self.http.is_over.set()
            with self.served.changed:
                self.served.changed.notify_all()
            self.http.shutdown()
            self.http.server_close()
            self.http = None


class ClusterHandler(Handler):
    """Handles one connection."""

    server: ClusterHttp
    most_bytes = 3 * 1024 * 1024
    timeout = 3600

    def handle(self) -> None:
        """Serve the connection. An encrypted one is decrypted first."""
        if self.connection.recv(1, socket.MSG_PEEK) != tls.HANDSHAKE:
            super().handle()
            return
        host, port = self.server.server_address[:2]
        address = ("127.0.0.1" if host == "0.0.0.0" else str(host), port)
        tls.forward(self.connection, self.server.tls, address, self._track_certificate_owner)

    def _track_certificate_owner(self, link: tls.Link, owner: tls.Owner | None) -> None:
        if owner is None:
            del self.server.owners[link]
        else:
            self.server.owners[link] = owner

    @property
    def _owner(self) -> tls.Owner | None:
        """The name in the client's certificate, or None if the connection is not encrypted."""
        return self.server.owners.get((self.client_address, self.connection.getsockname()))

    def knows_host(self, host: str) -> bool:
        """Accept any name that other computers use over TLS: a browser checks the certificate, so
        DNS rebinding fails there, and kubeconfigs with an alias of this computer keep working.
        """
        is_remote_tls = self._owner is not None and not self.server.hosts.is_local
        return is_remote_tls or super().knows_host(host)

    def _is_admin_token(self, text: str) -> bool:
        """Return whether a text is the administrator's token."""
        token = self.server.served.token
        return bool(token) and hmac.compare_digest(text.encode(), token.encode())

    def _parse_request(self, body: bytes) -> tuple[Request, str]:
        """Return the request, and the token in its address. That token is removed from the request,
        so that it reaches neither a Pod nor the recorded session.
        """
        headers = {
            name: SEPARATOR.join(self.headers.get_all(name, ()))
            for name in self.headers
            if name.lower() not in (PREFIX, "referer")  # Referer is an address with a token, too
        }
        request = Request.of(self.command, self.path, headers, body)
        query = dict(request.query)
        token = ""
        if not request.header("authorization") or self._is_admin_token(query.get("token", "")):
            token = query.pop("token", "")
        first_segment, _, remaining_path = request.path.removeprefix("/").partition("/")
        if self._is_admin_token(first_segment):
            token = first_segment
            request = request._replace(
                path=f"/{remaining_path}", headers={**request.headers, PREFIX: f"/{token}"}
            )
        return request._replace(query=query), token

    def _authenticate_user(self, request: Request, url_token: str) -> User | None:
        """Return the user who sent a request, or None if it has no valid credentials. As in a real
        API server, a client certificate comes before any token.
        """
        served = self.server.served
        owner = self._owner
        if owner and (user := _read_certificate_user(owner)) is not None:
            return user
        token = self.headers.get("Authorization", "").removeprefix("Bearer ") or url_token
        if self._is_admin_token(url_token) or self._is_admin_token(token):
            return User()
        if token:
            return served.user_of_token(token)
        if owner:
            return None
        if not served.token:
            return User()
        # Anonymous users get only the version and the health, whatever roles are bound to them.
        return ANONYMOUS if request.method in ("GET", "HEAD") and request.path in INFO else None

    def _handle_request(self) -> None:
        """Respond to a request with any HTTP method."""
        served = self.server.served
        try:
            body = self.read_body()
        except BodyError as error:
            self._refuse_body(error)
            return
        request, url_token = self._parse_request(body)
        if request.path == "/favicon.ico":
            answer: Answer | Stream | Upgrade = Answer(204)
        elif (user := self._authenticate_user(request, url_token)) is None:
            answer = refusal(UnauthorizedError())
        elif request.path in served.pages:
            query = {**request.query, "token": url_token}  # a page passes it to its own requests
            answer = served.page(sent_by(user, request._replace(query=query)))
        else:
            answer = served.answer(sent_by(user, request))
            if url_token and isinstance(answer, Answer) and PROXY.fullmatch(request.path):
                answer = answer._replace(headers=(*answer.headers, *SANDBOX))
            self._record_request(answer)
            if request.method == "GET" and isinstance(answer, Answer):
                self.server.broadcaster.wait_for_streams()
        if isinstance(answer, Upgrade):
            self._upgrade_connection(answer)
        elif isinstance(answer, Answer) and answer.status == OK and self._wants_websocket:
            send_by_websocket(
                WebSocket(self.connection, self.path, dict(self.headers.items()), (BINARY,)),
                answer.body,
            )
            self.close_connection = True
        elif isinstance(answer, Answer):
            self.send(answer.status, answer.body, answer.content_type, answer.headers)
        else:
            self._stream_events(answer)

    def _refuse_body(self, error: BodyError) -> None:
        """Respond to a body that cannot be read. One that is too large is discarded for a moment:
        closing a connection with unread data resets it, and the client would lose the response.
        """
        self.close_connection = True
        if not isinstance(error, BodyTooLargeError):
            self.send(400, f"{error}\n".encode(), "text/plain; charset=utf-8")
            return
        answer = refusal(TooLargeError(f"Request entity too large: limit is {self.most_bytes}"))
        self.send(answer.status, answer.body, answer.content_type, (("Connection", "close"),))
        deadline_s = time.monotonic() + LINGER_S
        with suppress(OSError):
            self.connection.settimeout(LINGER_S)
            while time.monotonic() < deadline_s and self.connection.recv(65_536):
                pass

    @property
    def _wants_websocket(self) -> bool:
        """Whether the client reads a log over a WebSocket."""
        return BINARY in self.headers.get("Sec-Websocket-Protocol", "")

    def send(
        self, status: int, raw: bytes, kind: str, headers: Iterable[tuple[str, str]] = ()
    ) -> None:
        """Send a complete response, with the headers of the real server in the same order."""
        all_headers = [
            ("Audit-Id", str(uuid.uuid4())),
            ("Cache-Control", "no-cache, private"),
            ("Content-Length", str(len(raw))),
            ("Content-Type", kind),
            ("Date", self.date_time_string()),
            *headers,
            ("X-Kubernetes-Pf-Flowschema-Uid", FLOW_SCHEMA_UID),
            ("X-Kubernetes-Pf-Prioritylevel-Uid", PRIORITY_LEVEL_UID),
        ]
        self.log_request(status)
        self.send_response_only(status)
        for name, value in sorted(all_headers, key=lambda header: header[0]):
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(raw)

    def _record_request(self, response: Answer | Stream | Upgrade) -> None:
        client = self.headers.get("User-Agent", "").partition("/")[0]
        token = self.server.served.token
        path = self.path.removeprefix(f"/{token}") if token else self.path
        if isinstance(response, Answer):
            status = response.status
        elif isinstance(response, Upgrade):
            status = 101  # Switching Protocols
        else:
            status = OK
        entry = LoggedRequest(
            redact_for_log(client, token), self.command, redact_for_log(path, token), status
        )
        self.server.served.requests.append(entry)

    do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = do_HEAD = do_OPTIONS = _handle_request  # noqa: N815 (the names that http.server calls)

    def _upgrade_connection(self, upgrade: Upgrade) -> None:
        """Switch to a different protocol; see `upgrades`."""
        session = Session(self.server.served, upgrade.place, parse_qs(urlsplit(self.path).query))
        is_forwarding = upgrade.place.subresource == "portforward"
        self.close_connection = True
        self.connection.settimeout(None)
        try:
            if self.headers.get("Upgrade", "").lower() == "websocket":
                websocket = WebSocket(
                    self.connection, self.path, dict(self.headers.items()), (*CHANNELS, FORWARD)
                )
                if websocket.chosen == FORWARD:
                    forward_by_spdy(Streams(websocket.send, websocket.messages()), session.forward)
                elif is_forwarding:
                    forward_by_websocket(websocket, session.ports, session.forward)
                else:
                    exec_by_websocket(websocket, session.terminal)
                return
            streams = Streams(self.connection.sendall, receive_chunks(self.connection))
            self._switch_to_spdy("portforward.k8s.io" if is_forwarding else "v4.channel.k8s.io")
            if is_forwarding:
                forward_by_spdy(streams, session.forward)
            else:
                exec_by_spdy(streams, session.terminal, session.streams)
        except UpgradeError as error:
            self.send(400, f"{error}\n".encode(), "text/plain")
        except OSError:
            return  # the client has disconnected
        finally:
            session.end()

    def _switch_to_spdy(self, protocol: str) -> None:
        self.send_response(101)
        for name, value in (
            ("Connection", "Upgrade"),
            ("Upgrade", "SPDY/3.1"),
            ("X-Stream-Protocol-Version", protocol),
        ):
            self.send_header(name, value)
        self.end_headers()
        self.wfile.flush()

    def _stream_events(self, stream: Stream) -> None:
        """Send events until the client disconnects or the timeout is reached."""
        served = self.server.served
        self.close_connection = True
        self.begin_stream(kind=stream.content_type, headers=stream.headers)
        listener = Listener(stream, self.connection, served.told_line)
        try:
            self.server.broadcaster.serve(listener)
            if not listener.is_gone:
                self.end_stream()
        finally:
            with served.changed:
                stream.events.close()


def _read_certificate_user(owner: tls.Owner) -> User | None:
    """Return the user in a client certificate, or None if it has no valid name."""
    name = dict(owner).get("commonName", "")
    groups = tuple(value for field, value in owner if field == "organizationName")
    # Later, no name would mean the administrator, and a separator would begin another group.
    if not name or any(SEPARATOR in group for group in groups):
        return None
    return User(name, groups, "")
