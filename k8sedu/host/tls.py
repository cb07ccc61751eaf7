"""TLS for a local HTTP server: encrypted connections on the same port as plain ones.

The first byte of a connection shows whether it is encrypted. If so, the server decrypts it and
forwards it to itself, so the rest of the server does not need to support TLS. The name in a
client's certificate is kept for the forwarded connection.

Source: RFC 8446; Python documentation, "ssl", "Memory BIO Support".
"""

import select
import socket
import ssl
import tempfile
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Any, NamedTuple

PROTOCOL = "http/1.1"
HTTP2 = "h2"
HANDSHAKE = b"\x16"
"""The first byte of an encrypted connection."""
PIECE_BYTES = 65_536
type Owner = tuple[tuple[str, str], ...]
"""The name in a certificate, such as `(("organizationName", "dev"), ("commonName", "jane"))`."""
type Link = tuple[Any, Any]
"""The addresses of a connection's client and server. No two open connections have the same ones."""


class Identity(NamedTuple):
    """A certificate, its private key, and the certificate of the authority, each as PEM."""

    certificate: str
    key: str
    authority: str


def server_context(certificate: str, key: str, authority: str) -> ssl.SSLContext:
    """Return the settings of a server that accepts client certificates signed by this authority.

    Args:
        certificate: the certificate of the server, as PEM.
        key: its private key.
        authority: the certificate of the authority.
    """
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.set_alpn_protocols([PROTOCOL])
    context.verify_mode = ssl.CERT_OPTIONAL
    context.load_verify_locations(cadata=authority)
    with tempfile.TemporaryDirectory(prefix="k8sedu-") as folder:  # ssl reads keys from files only
        pem_file = Path(folder) / "server.pem"
        pem_file.touch(mode=0o600)
        pem_file.write_text(certificate + key, encoding="utf-8")
        context.load_cert_chain(pem_file)
    return context


def strict_context(identity: Identity) -> ssl.SSLContext:
    """Return the settings of a server that requires a client certificate from its authority."""
    context = server_context(*identity)
    context.verify_mode = ssl.CERT_REQUIRED
    context.set_alpn_protocols([PROTOCOL, HTTP2])  # a client that speaks both gets the first
    return context


def needs_http2(connection: socket.socket, context: ssl.SSLContext) -> bool:
    """Return whether a new client speaks only HTTP/2, as gRPC does. A trial handshake reads a copy
    of its first message, so that another server can still take the connection.
    """
    received = ssl.MemoryBIO()
    received.write(connection.recv(PIECE_BYTES, socket.MSG_PEEK))
    trial = context.wrap_bio(received, ssl.MemoryBIO(), server_side=True)
    with suppress(ssl.SSLError):
        trial.do_handshake()
    return trial.selected_alpn_protocol() == HTTP2


def forward(
    connection: socket.socket,
    context: ssl.SSLContext,
    address: tuple[str, int],
    identify: Callable[[Link, Owner | None], None],
) -> None:
    """Decrypt a connection and forward it until one side closes it.

    Args:
        connection: the encrypted connection.
        context: the settings of the server.
        address: the address of the plain server.
        identify: called with the forwarded connection and the name in the client's certificate,
            and again with None before that connection is closed.
    """
    incoming = ssl.MemoryBIO()
    outgoing = ssl.MemoryBIO()
    tls = context.wrap_bio(incoming, outgoing, server_side=True)
    with suppress(OSError):
        connection.settimeout(None)
        while not _advance_handshake(tls, connection, incoming, outgoing):
            pass
        with socket.create_connection(address) as backend:
            link = backend.getsockname(), backend.getpeername()
            identify(link, _read_subject(tls.getpeercert()))
            try:
                _relay_traffic(tls, connection, backend, (incoming, outgoing))
            finally:
                identify(link, None)  # any other program can get this port next


def _advance_handshake(
    tls: ssl.SSLObject, connection: socket.socket, incoming: ssl.MemoryBIO, outgoing: ssl.MemoryBIO
) -> bool:
    """Take the next step of the handshake. Return whether it is complete."""
    try:
        tls.do_handshake()
        is_done = True
    except ssl.SSLWantReadError:
        is_done = False
    finally:
        connection.sendall(outgoing.read())
    if not is_done:
        data = connection.recv(PIECE_BYTES)
        if not data:
            raise ConnectionError
        incoming.write(data)
    return is_done


def _read_subject(certificate: Any) -> Owner:
    names = (certificate or {}).get("subject", ())
    return tuple((name, value) for part in names for name, value in part)


def _relay_traffic(
    tls: ssl.SSLObject,
    connection: socket.socket,
    backend: socket.socket,
    buffers: tuple[ssl.MemoryBIO, ssl.MemoryBIO],
) -> None:
    incoming, outgoing = buffers
    while True:
        with suppress(ssl.SSLWantReadError):
            while data := tls.read(PIECE_BYTES):
                backend.sendall(data)
            return  # the client has ended the connection
        connection.sendall(outgoing.read())
        readable, _, _ = select.select((connection, backend), (), ())
        if connection in readable:
            data = connection.recv(PIECE_BYTES)
            if not data:
                return
            incoming.write(data)
        if backend in readable:
            data = backend.recv(PIECE_BYTES)
            if not data:
                with suppress(ssl.SSLError):
                    tls.unwrap()
                connection.sendall(outgoing.read())
                return
            tls.write(data)
            connection.sendall(outgoing.read())
