"""A local HTTP server through which real clients use a model, with one thread per connection, a
size limit for bodies, and streams.

A watch stays open for hours and must not block other clients, so each connection has a thread. To
protect the server, request bodies have a maximum size, and idle connections are closed after a
while. Requests with a foreign Host or Origin are refused (`k8sedu.host.http_hosts`). Subclasses of
`Handler` define the responses.

Source: http.server of Python; RFC 9112, "Chunked Transfer Coding".
Left out: TLS, which `k8sedu.host.tls` adds.
"""

import re
import socket
import threading
from collections.abc import Iterable, Iterator
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from socketserver import TCPServer
from typing import Any, ClassVar

from k8sedu.errors import K8sEduError
from k8sedu.host.http_hosts import Hosts, foreign_host, foreign_origin
from k8sedu.host.operating_system import reserve_port

BACKLOG = 1024
"""The number of connections that can wait to be accepted, so that a class can connect at once."""
HTTP2 = b"PRI"
"""The first bytes of an HTTP/2 connection, which gRPC uses."""
PIECE_BYTES = 65_536
IDLE_TIMEOUT_S = 30
"""Time after which idle connections are closed."""
LINGER_S = 1.0
LINGER_PIECES = 64
"""How long the server waits for each piece of a refused request, and how many pieces it reads."""


class ListenError(K8sEduError, OSError):
    """Raised if the server cannot listen on the address."""


class BodyError(K8sEduError, ValueError):
    """Raised for an invalid request body."""


class BodyTooLargeError(BodyError):
    """Raised for a request body above the maximum size."""


class HttpServer(ThreadingHTTPServer):
    """A server that refuses foreign web pages, and stops without waiting for open streams.

    Raises:
        ListenError: the address is already in use.
    """

    daemon_threads = True
    block_on_close = False
    request_queue_size = BACKLOG
    allow_reuse_address = False  # `reserve_port` chooses the option

    def __init__(self, address: tuple[str, int], handler: type[BaseHTTPRequestHandler]) -> None:
        self.is_over = threading.Event()
        if not issubclass(handler, _Guarded):
            handler = type(handler.__name__, (_Guarded, handler), {})
        host, port = address
        try:
            super().__init__(address, handler)
        except (OSError, OverflowError) as error:
            reason = getattr(error, "strerror", None) or error
            raise ListenError(
                f"cannot listen on {host}:{port}: {reason}; choose a free port on this computer."
            ) from error
        self.hosts = Hosts(host, str(self.server_address[0]))

    def server_bind(self) -> None:
        """Bind the port. `HTTPServer` would also look up the host's name, which can be slow."""
        reserve_port(self.socket)
        TCPServer.server_bind(self)

    @property
    def url(self) -> str:
        """Return the URL of the server."""
        host, port = self.server_address[:2]
        return f"http://{host!s}:{port}"

    def http2_port(self) -> int:
        """Return the local port that handles HTTP/2 for this server, or 0 if there is none."""
        return 0

    def handle_error(self, request: Any, client_address: Any) -> None:
        """Ignore clients that disconnect during a request."""


class _Guarded(BaseHTTPRequestHandler):
    """Checks Host and Origin before any method sees the request, including an upgrade."""

    server: HttpServer

    def parse_request(self) -> bool:
        """Read the headers. Return False if the request has been refused."""
        if not super().parse_request():
            return False
        # Repeated headers are joined, so that they match nothing.
        host = ",".join(self.headers.get_all("Host", ())).strip()
        origin = ",".join(self.headers.get_all("Origin", ())).strip()
        if "Host" in self.headers and not self.knows_host(host):  # browsers always send one
            self.turn_away(403, f"{foreign_host(host)}\n".encode())
            return False
        if "Origin" in self.headers and not self.server.hosts.is_own_origin(origin, host):
            self.turn_away(403, f"{foreign_origin(origin)}\n".encode())
            return False
        return True

    def knows_host(self, host: str) -> bool:
        """Return whether the value of the Host header names this server."""
        return self.server.hosts.knows(host)

    def turn_away(self, status: int, raw: bytes, kind: str = "text/plain; charset=utf-8") -> None:
        """Refuse a request whose body has not been read, and end the connection."""
        self.send_response(status)
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(len(raw)))
        self.send_header("X-Content-Type-Options", "nosniff")
        self.send_header("Connection", "close")
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(raw)
        self.wfile.flush()
        linger(self.connection)


class Handler(_Guarded):
    """Handles one connection."""

    protocol_version = "HTTP/1.1"
    server_version = "k8sedu"
    timeout = IDLE_TIMEOUT_S
    disable_nagle_algorithm = True
    most_bytes: ClassVar[int] = 1_572_864
    """Maximum size of a request body."""

    def handle(self) -> None:
        """Serve the connection, or forward it if it uses HTTP/2."""
        is_http2 = self.connection.recv(len(HTTP2), socket.MSG_PEEK) == HTTP2
        port = self.server.http2_port() if is_http2 else 0
        if port:
            forward_connection(self.connection, port)
        else:
            super().handle()

    def log_message(self, format: str, *args: Any) -> None:  # noqa: A002 (the name that http.server gave it)
        """Do not log to the terminal."""

    def read_body(self) -> bytes:
        """Return the body of the request. If it is too large, it is not read.

        Raises:
            BodyError: the body is not valid.
        """
        if self.headers.get("Transfer-Encoding", "").lower() == "chunked":
            return b"".join(self._read_chunks())
        length = self.headers.get("Content-Length", "0")
        if not length.isdecimal():
            self.close_connection = True
            raise BodyError(f"got Content-Length {length[:40]!r}, expected a number")
        if int(length) > self.most_bytes:
            self.close_connection = True
            raise BodyTooLargeError(
                f"got a body of {length} bytes, expected at most {self.most_bytes}"
            )
        return self.rfile.read(int(length))

    def _read_chunks(self) -> Iterator[bytes]:
        """Yield the chunks of a body with unknown length."""
        total = 0
        while True:
            line = self.rfile.readline(80).split(b";")[0].strip()
            if not re.fullmatch(rb"[0-9A-Fa-f]{1,8}", line):
                self.close_connection = True
                raise BodyError(f"got {line[:40]!r}, expected the size of a chunk")
            size = int(line, 16)
            total += size
            if total > self.most_bytes:
                self.close_connection = True
                raise BodyTooLargeError(f"the body exceeds the limit of {self.most_bytes} bytes")
            if not size:
                break
            yield self.rfile.read(size)
            self.rfile.readline(80)
        while self.rfile.readline(1_000).strip():
            pass  # trailers, which are ignored

    def send(
        self, status: int, raw: bytes, kind: str, headers: Iterable[tuple[str, str]] = ()
    ) -> None:
        """Send a complete response."""
        self.send_response(status)
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(len(raw)))
        for name, value in headers:
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(raw)

    def begin_stream(
        self,
        status: int = 200,
        kind: str = "application/json",
        headers: Iterable[tuple[str, str]] = (),
    ) -> None:
        """Start a streamed response."""
        self.send_response(status)
        self.send_header("Content-Type", kind)
        self.send_header("Transfer-Encoding", "chunked")
        for name, value in headers:
            self.send_header(name, value)
        if self.close_connection:  # so that the client does not send its next request here
            self.send_header("Connection", "close")
        self.end_headers()

    def send_piece(self, raw: bytes) -> None:
        """Send the next part of a streamed response."""
        self.wfile.write(chunk(raw))
        self.wfile.flush()

    def end_stream(self) -> None:
        """End a streamed response."""
        self.wfile.write(b"0\r\n\r\n")

    def is_there(self) -> bool:
        """Return whether the client is still connected."""
        self.connection.settimeout(0)
        try:
            return bool(self.connection.recv(1))
        except BlockingIOError:
            return True
        finally:
            self.connection.settimeout(IDLE_TIMEOUT_S)


def chunk(raw: bytes) -> bytes:
    r"""Return a part of a streamed response in chunked encoding.

    >>> chunk(b"sixteen letters!")
    b'10\r\nsixteen letters!\r\n'
    """
    return b"%x\r\n%b\r\n" % (len(raw), raw)


def linger(connection: socket.socket) -> None:
    """Discard the rest of a refused request. Closing a socket with unread bytes resets the
    connection, and the client would lose the response.
    """
    with suppress(OSError):
        connection.shutdown(socket.SHUT_WR)
        connection.settimeout(LINGER_S)
        for _ in range(LINGER_PIECES):
            if not connection.recv(PIECE_BYTES):
                return


def forward_connection(connection: socket.socket, port: int) -> None:
    """Forward bytes between a client and a local server until one of them closes the connection."""
    with suppress(OSError), socket.create_connection(("127.0.0.1", port)) as backend:
        connection.settimeout(None)
        threading.Thread(target=_copy_bytes, args=(backend, connection), daemon=True).start()
        _copy_bytes(connection, backend)


def _copy_bytes(source: socket.socket, target: socket.socket) -> None:
    with suppress(OSError):
        while data := source.recv(PIECE_BYTES):
            target.sendall(data)
        target.shutdown(socket.SHUT_WR)
