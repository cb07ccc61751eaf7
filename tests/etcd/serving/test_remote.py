"""Tests for a copy of a remote etcd: it has the same records at the same revisions, even after
compactions and lost connections.
"""

import base64
import http.client
import json
import socket
import threading
import time
import urllib.request
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any, BinaryIO

import pytest

from k8sedu import etcd
from k8sedu.etcd.api import (
    CompactionRequest,
    DeleteRangeRequest,
    LeaseGrantRequest,
    PutRequest,
    TxnRequest,
)
from k8sedu.etcd.frames import store_frame
from k8sedu.etcd.serving.gateway import Gateway
from k8sedu.etcd.serving.live import LiveGroup
from k8sedu.etcd.serving.remote import Remote, RemoteError
from k8sedu.language import Words


def wait_for(condition: Callable[[], bool], *, seconds: float = 300) -> None:
    """Wait until the changes have arrived."""
    deadline = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < deadline, "it did not arrive in time"
        time.sleep(0.01)


def make_changes(gateway: Gateway) -> None:
    """Create a history: a key that is deleted and created again, a lease, a transaction with two
    changes, and a deleted range.
    """
    do = gateway.live.do
    do(LeaseGrantRequest(TTL=900, ID=7))
    for request in (
        PutRequest("a", "1"),
        PutRequest("a", "2", 7),
        DeleteRangeRequest("a"),
        PutRequest("a", "3"),
        TxnRequest(success=(PutRequest("c", "x"), PutRequest("b", "y"))),
        DeleteRangeRequest("b", "d"),
        PutRequest(b"\xff", b"\x00"),
    ):
        do(request)


def test_a_copy_has_the_same_past() -> None:
    """The copy contains all earlier and later changes at their revisions, and the hashes are
    equal.
    """
    with etcd.serve() as gateway:
        make_changes(gateway)
        remote = Remote(gateway.url)
        assert store_frame(remote.store) == store_frame(gateway.live.server.store)
        make_changes_again = [PutRequest("a", "4"), DeleteRangeRequest("a"), PutRequest("z", "")]
        for request in make_changes_again:
            gateway.live.do(request)
        wait_for(lambda: remote.store.revision == gateway.live.server.store.revision)
        assert remote.store.hash_kv() == gateway.live.server.store.hash_kv()
        remote.store.check()
        remote.stop()


def test_a_past_that_is_gone() -> None:
    """If the beginning was compacted, the copy starts at the compacted revision."""
    with etcd.serve() as gateway:
        make_changes(gateway)
        gateway.live.do(CompactionRequest(5))
        remote = Remote(gateway.url, order=4, page_records=4)
        assert (remote.store.revision, remote.store.compact_revision) == (8, 5)
        assert remote.store.range(b"\0", b"\0") == gateway.live.server.store.range(b"\0", b"\0")
        assert remote.store.get("a", revision=5) == gateway.live.server.store.get("a", revision=5)
        remote.store.check()
        remote.stop()


def test_a_broken_connection_loses_nothing(tmp_path: Path) -> None:
    """If a server is restarted with its folder, the copy continues where it stopped."""
    first = Gateway(LiveGroup(folder=tmp_path))
    port = int(first.url.rpartition(":")[2])
    make_changes(first)
    remote = Remote(first.url)
    first.stop()
    with Gateway(LiveGroup(folder=tmp_path), port=port) as second:
        second.live.do(PutRequest("after", "1"))
        wait_for(lambda: remote.store.revision == second.live.server.store.revision)
        assert remote.store.hash_kv() == second.live.server.store.hash_kv()
        remote.stop()


@pytest.mark.parametrize(
    "url", ["http://127.0.0.1:9", "no address", "http://[", "ftp://127.0.0.1/"]
)
def test_where_no_etcd_is(url: str) -> None:
    """If there is no response, the error contains the address."""
    with pytest.raises(RemoteError, match=r"no etcd at .* \(/v3/maintenance/status: "):
        Remote(url)


def _read_request(asked: BinaryIO) -> None:
    """Read the whole request, because closing a connection with unread bytes may lose the
    response.
    """
    asked.readline()
    asked.read(int(http.client.parse_headers(asked).get("Content-Length", 0)))


@contextmanager
def answering(answer: bytes) -> Iterator[str]:
    """Return the address of a server that always sends the same response."""
    with socket.create_server(("127.0.0.1", 0)) as server:

        def answer_all() -> None:
            with suppress(OSError):
                while True:
                    client, _ = server.accept()
                    with client, client.makefile("rb") as asked:
                        _read_request(asked)
                        client.sendall(answer)

        threading.Thread(target=answer_all, daemon=True).start()
        yield f"http://127.0.0.1:{server.getsockname()[1]}"
        server.shutdown(socket.SHUT_RDWR)


OK = b"HTTP/1.0 200 OK\r\n\r\n"


@pytest.mark.parametrize(
    ("answer", "told"),
    [
        (OK + b"<html>hello</html>", "the response is not from etcd"),
        (OK + b'{"status": "ok"}', "the response is not from etcd"),
        (OK + b"[1]", "the response is not from etcd"),
        (b"SSH-2.0-OpenSSH_9\r\n", "SSH-2.0-OpenSSH_9"),
        (
            b"HTTP/1.0 404 Not Found\r\n\r\n404 page not found\n",
            "etcd serves clients on port 2379, and other members on port 2380",
        ),
        (
            b"HTTP/1.0 400 Bad Request\r\n\r\nClient sent an HTTP request to an HTTPS server.\n",
            "its address must begin with https://",
        ),
        (b"", "if it uses TLS, its address must begin with https://"),
    ],
)
def test_what_is_no_etcd_is_told(answer: bytes, told: str) -> None:
    """For a web page, a different service, the peer port and a server with TLS, the error says what
    to do.
    """
    with (
        answering(answer) as url,
        pytest.raises(RemoteError, match="no etcd at http://127") as caught,
    ):
        Remote(url)
    assert told in str(caught.value)
    assert "\n" not in str(caught.value)


def test_an_address_may_lack_its_scheme() -> None:
    """The scheme is optional, as with etcdctl; if it is https but the server has no TLS, the error
    says so.
    """
    with etcd.serve() as gateway:
        remote = Remote(gateway.url.removeprefix("http://"))
        assert remote.store.revision == 1
        remote.stop()
        with pytest.raises(RemoteError, match="its address must begin with http://"):
            Remote(gateway.url.replace("http", "https"))


def test_an_etcd_with_authentication_is_no_empty_store(real_etcd: Any, tmp_path: Path) -> None:
    """Users without a login or without permission to read all keys are rejected, and others can
    follow the store.
    """
    steps: list[tuple[str, dict[str, Any]]] = [
        ("kv/put", {"key": "YQ==", "value": "MQ=="}),
        *(("auth/user/add", {"name": name, "password": "pw"}) for name in ("root", "ann")),
        ("auth/role/add", {"name": "root"}),
        ("auth/user/grant", {"user": "root", "role": "root"}),
        ("auth/enable", {}),
    ]
    with real_etcd(tmp_path / "etcd") as (client, _):
        for path, data in steps:
            urllib.request.urlopen(
                f"{client}/v3/{path}", json.dumps(data).encode(), timeout=600
            ).close()
        refused = {
            "": "user name is empty.*user='NAME:PASSWORD'",
            "root:no": "authentication failed",
            "ann:pw": "permission denied",
        }
        for user, told in refused.items():
            with pytest.raises(RemoteError, match=f"the etcd at {client} denies access .*{told}"):
                Remote(client, user=user)
        remote = Remote(client, user="root:pw")
        assert [kv.value for kv in remote.store.range(b"\0", b"\0").kvs] == [b"1"]
        remote.stop()


def test_a_terminals_changes_move_the_picture() -> None:
    """If a picture is attached by address, each change adds a step, with its record marked."""
    with etcd.serve() as gateway:
        gateway.live.do(PutRequest("/jobs", "v0"))
        picture = etcd.follow(gateway.url, order=4, page_records=4)
        assert picture.film.frames[0].scene.find("record/2.0")
        request = urllib.request.Request(
            f"{gateway.url}/v3/kv/put", b'{"key": "L2pvYnM=", "value": "djE="}'
        )
        urllib.request.urlopen(request, timeout=600).close()
        gateway.live.do(DeleteRangeRequest("/jobs"))
        wait_for(lambda: picture.step == 2)
        assert len(picture.film.frames) == 3
        scenes = [frame.scene for frame in picture.film.frames]
        assert scenes[1].find("record/3.0").fill == scenes[2].find("record/4.0").fill == "orange"
        captions = [scene.caption.en for scene in scenes if isinstance(scene.caption, Words)]
        assert captions[1:] == [
            "**PUT /jobs:** a client created revision 3.",
            "**DELETE /jobs:** a client created revision 4.",
        ]
        picture.remote.stop()  # type: ignore[attr-defined]  # it is attached to one


def test_a_real_etcd_is_followed(real_etcd: Any, tmp_path: Path) -> None:
    """A real etcd can be copied with its history, too."""
    with real_etcd(tmp_path / "etcd") as (client, _):
        for number in range(5):
            put = json.dumps(
                {"key": base64.b64encode(b"k%d" % (number % 2)).decode(), "value": "MQ=="}
            ).encode()
            urllib.request.urlopen(f"{client}/v3/kv/put", put, timeout=600).close()
        remote = Remote(client)
        assert remote.store.revision == 6
        assert [kv.version for kv in remote.store.range(b"\0", b"\0").kvs] == [3, 2]
        assert remote.store.get("k0", revision=4) is not None
        remote.stop()
