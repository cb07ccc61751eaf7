"""A local HTTP server through which real clients use a model, with one thread per connection, a
size limit for bodies, and streams.

A watch stays open for hours and must not block other clients, so each connection has a thread. To
protect the server, request bodies have a maximum size, and idle connections are closed after a
while. Subclasses of `Handler` define the responses.

Source: http.server of Python; RFC 9112, "Chunked Transfer Coding".
Left out: TLS, which `k8sedu.tls` adds.
"""

from __future__ import annotations

import re
import socket
import threading
from collections.abc import Iterable, Iterator
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, ClassVar

from k8sedu.errors import K8sEduError

HTTP2 = b"PRI"
"""The first bytes of an HTTP/2 connection, which gRPC uses."""
PIECE_BYTES = 65_536
SILENCE_S = 30
"""Time after which idle connections are closed."""


class ListenError(K8sEduError, OSError):
    """Raised if the server cannot listen on the address."""


class BodyError(K8sEduError, ValueError):
    """Raised for an invalid request body."""


class BodyTooLargeError(BodyError):
    """Raised for a request body above the maximum size."""


class HttpServer(ThreadingHTTPServer):
    """A server that stops without waiting for open streams.

    Raises:
        ListenError: the address is already in use.
    """

    daemon_threads = True
    block_on_close = False

    def __init__(self, address: tuple[str, int], handler: type[BaseHTTPRequestHandler]) -> None:
        self.is_over = threading.Event()
        try:
            super().__init__(address, handler)
        except OSError as error:
            host, port = address
            raise ListenError(
                f"cannot listen on {host}:{port}: {error.strerror or error}; choose a free port on"
                " this computer."
            ) from error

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


class Handler(BaseHTTPRequestHandler):
    """Handles one connection."""

    server: HttpServer

    protocol_version = "HTTP/1.1"
    server_version = "k8sedu"
    timeout = SILENCE_S
    disable_nagle_algorithm = True
    most_bytes: ClassVar[int] = 1_572_864
    """Maximum size of a request body."""

    def handle(self) -> None:
        """Serve the connection, or forward it if it uses HTTP/2."""
        port = (
            self.server.http2_port()
            if self.connection.recv(len(HTTP2), socket.MSG_PEEK) == HTTP2
            else 0
        )
        if port:
            hand_on(self.connection, port)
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
            return b"".join(self._chunks())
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

    def _chunks(self) -> Iterator[bytes]:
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

    def begin_stream(self, status: int = 200, kind: str = "application/json") -> None:
        """Start a streamed response."""
        self.send_response(status)
        self.send_header("Content-Type", kind)
        self.send_header("Transfer-Encoding", "chunked")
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
            self.connection.settimeout(SILENCE_S)


def chunk(raw: bytes) -> bytes:
    r"""Return a part of a streamed response in chunked encoding.

    >>> chunk(b"sixteen letters!")
    b'10\r\nsixteen letters!\r\n'
    """
    return b"%x\r\n%b\r\n" % (len(raw), raw)


def hand_on(connection: socket.socket, port: int) -> None:
    """Forward bytes between a client and a local server until one of them closes the connection."""
    with suppress(OSError), socket.create_connection(("127.0.0.1", port)) as inner:
        connection.settimeout(None)
        threading.Thread(target=_carry, args=(inner, connection), daemon=True).start()
        _carry(connection, inner)


def _carry(source: socket.socket, target: socket.socket) -> None:
    with suppress(OSError):
        while data := source.recv(PIECE_BYTES):
            target.sendall(data)
        target.shutdown(socket.SHUT_WR)
