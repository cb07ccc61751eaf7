"""Every server refuses requests that a foreign web page can make a browser send."""

import socket
import threading
from collections.abc import Iterator
from contextlib import ExitStack
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler

import pytest

from k8sedu.host.http_hosts import VARIABLE, Hosts
from k8sedu.host.http_server import HttpServer


class Plain(BaseHTTPRequestHandler):
    """A handler that knows nothing about the guard."""

    def do_POST(self) -> None:
        """Accept the request."""
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(204)
        self.end_headers()


@pytest.fixture(scope="module")
def port() -> Iterator[int]:
    """The port of a server on the loopback interface."""
    with HttpServer(("127.0.0.1", 0), Plain) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield server.server_address[1]
        server.shutdown()


@pytest.mark.parametrize(
    ("headers", "status"),
    [
        ([], 204),
        ([("Host", "localhost:9")], 204),
        ([("Host", "LOCALHOST.")], 204),
        ([("Host", "[::1]:9")], 204),
        ([("Host", "127.0.0.1:9"), ("Origin", "http://127.0.0.1:9")], 204),
        ([("Host", "other.example")], 403),
        ([("Host", "other.example"), ("Origin", "http://other.example")], 403),
        ([("Host", "localhost.other.example")], 403),
        ([("Host", "127.0.0.1.other.example")], 403),
        ([("Host", "localhost:9@other.example")], 403),
        ([("Host", "192.0.2.7")], 403),
        ([("Host", "")], 403),
        ([("Host", "localhost"), ("Host", "other.example")], 403),
        ([("Host", "localhost:9"), ("Origin", "http://other.example")], 403),
        ([("Host", "localhost:9"), ("Origin", "http://localhost:10")], 403),
        ([("Host", "localhost:9"), ("Origin", "null")], 403),
        ([("Origin", "http://")], 403),
    ],
)
def test_host_and_origin(port: int, headers: list[tuple[str, str]], status: int) -> None:
    """Only local names and the server's own pages are accepted, and a refusal always arrives."""
    body = b"x" * 200_000
    connection = HTTPConnection("127.0.0.1", port, timeout=60)
    connection.putrequest("POST", "/", skip_host=True)
    for name, value in [*headers, ("Content-Length", str(len(body)))]:
        connection.putheader(name, value)
    connection.endheaders(body)
    with connection.getresponse() as response:
        assert response.status == status
        assert (b"expected" in response.read()) == (status == 403)
    connection.close()


def test_a_public_server_knows_its_own_names(monkeypatch: pytest.MonkeyPatch) -> None:
    """On a public address, every IP address and the names of the computer work, but no others."""
    monkeypatch.setattr(socket, "gethostname", lambda: "Lab7")
    monkeypatch.setattr(socket, "getfqdn", lambda: "lab7.school.example")
    hosts = Hosts("given.example", "192.0.2.7")
    own = ("198.51.100.1:80", "lab7:80", "lab7.local", "lab7.school.example", "given.example")
    assert [host for host in own if not hosts.knows(host)] == []
    assert not hosts.knows("lab7.other.example")
    assert not Hosts("127.0.0.1", "127.0.0.1").knows("lab7")


def test_the_user_can_allow_names(monkeypatch: pytest.MonkeyPatch) -> None:
    """A listed name is accepted as Host, and as Origin behind a proxy that replaces Host."""
    monkeypatch.setenv(VARIABLE, "hub.example, Vote.example:443")
    hosts = Hosts("127.0.0.1", "127.0.0.1")
    assert hosts.knows("vote.example")
    assert hosts.is_own_origin("https://hub.example", "127.0.0.1:9")
    assert not hosts.knows("other.example")


def test_a_class_can_connect_at_once() -> None:
    """A hundred connections wait although the server has not accepted any of them."""
    with HttpServer(("127.0.0.1", 0), Plain) as server, ExitStack() as stack:
        address = ("127.0.0.1", server.server_address[1])
        clients = [stack.enter_context(socket.create_connection(address, 20)) for _ in range(100)]
        assert {client.getpeername() for client in clients} == {address}
