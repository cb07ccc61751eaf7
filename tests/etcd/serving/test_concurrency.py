"""Tests for the Lock and Election services. Unless a test names a release, etcd 3.4.16 gives the
same keys, revisions and errors.
"""

import json
import time
from base64 import b64encode
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from http.client import HTTPConnection
from typing import Any

import pytest

from k8sedu.etcd.api import LeaseGrantRequest, LeaseRevokeRequest, RangeRequest
from k8sedu.etcd.serving.gateway import Gateway, serve


@pytest.fixture
def gateway() -> Iterator[Gateway]:
    """Return a server with the leases 7, 8 and 26."""
    with serve() as served:
        for lease in (7, 8, 26):
            served.live.do(LeaseGrantRequest(TTL=3_600, ID=lease))
        yield served


def text(value: str) -> str:
    """Encode a key or a value for the gateway."""
    return b64encode(value.encode()).decode()


def send(gateway: Gateway, path: str, **body: Any) -> HTTPConnection:
    """Send a request without waiting for its response."""
    connection = HTTPConnection(gateway.url.removeprefix("http://"), timeout=300)
    connection.request("POST", f"/v3/{path}", json.dumps(body))
    return connection


def answer(connection: HTTPConnection) -> Any:
    """Wait for a response."""
    with closing(connection):
        return json.load(connection.getresponse())


def post(gateway: Gateway, path: str, **body: Any) -> Any:
    """Return the response to a request."""
    return answer(send(gateway, path, **body))


def until(is_true: Callable[[], bool]) -> None:
    """Wait for a condition."""
    ends_s = time.monotonic() + 300
    while not is_true() and time.monotonic() < ends_s:
        time.sleep(0.01)
    assert is_true()


def queued(gateway: Gateway, count: int) -> None:
    """Wait until the store has this many keys."""
    until(lambda: gateway.live.do(RangeRequest(b"\0", b"\0")).count == count)


def test_a_lock_passes_on_in_order(gateway: Gateway) -> None:
    """A client gets the lock only after the one before it has unlocked it or lost its lease."""
    door = text("door")
    first = post(gateway, "lock/lock", name=door, lease=7)
    assert first["key"] == text("door/7")
    assert post(gateway, "lock/lock", name=door, lease=7) == first
    second = send(gateway, "lock/lock", name=door, lease=26)
    queued(gateway, 2)
    third = send(gateway, "lock/lock", name=door, lease=8)
    queued(gateway, 3)
    post(gateway, "lock/unlock", key=first["key"])
    got = answer(second)
    assert (got["key"], got["header"]["revision"]) == (text("door/1a"), "5")
    gateway.live.do(LeaseRevokeRequest(26))
    assert answer(third)["header"]["revision"] == "6"


def test_a_client_that_leaves_gives_up_its_place(gateway: Gateway) -> None:
    """Its key is deleted, although its lease lives on."""
    post(gateway, "lock/lock", name=text("door"), lease=7)
    with closing(send(gateway, "lock/lock", name=text("door"), lease=8)):
        queued(gateway, 2)
    queued(gateway, 1)


def test_no_lock_for_an_expired_lease(gateway: Gateway) -> None:
    """Since etcd 3.5, a client whose lease ends while it waits gets an error."""
    first = post(gateway, "lock/lock", name=text("door"), lease=7)
    second = send(gateway, "lock/lock", name=text("door"), lease=8)
    queued(gateway, 2)
    gateway.live.do(LeaseRevokeRequest(8))
    post(gateway, "lock/unlock", key=first["key"])
    assert answer(second)["message"] == "mutex: session is expired"


def test_an_election(gateway: Gateway) -> None:
    """An observer sees each value and each leader, and an old leader cannot proclaim."""
    name = text("e")
    with closing(send(gateway, "election/observe", name=name)) as observer:
        lines = observer.getresponse()

        def observed() -> Any:
            return json.loads(lines.readline())["result"]["kv"]["value"]

        leader = post(gateway, "election/campaign", name=name, lease=7, value=text("a"))["leader"]
        assert leader == {"name": name, "key": text("e/7"), "rev": "2", "lease": "7"}
        assert observed() == text("a")
        second = send(gateway, "election/campaign", name=name, lease=8, value=text("c"))
        queued(gateway, 2)
        post(gateway, "election/proclaim", leader=leader, value=text("b"))
        assert observed() == post(gateway, "election/leader", name=name)["kv"]["value"] == text("b")
        post(gateway, "election/resign", leader=leader)
        assert answer(second)["leader"]["rev"] == "3"
        assert observed() == text("c")
        lines.close()
    assert post(gateway, "election/proclaim", leader=leader)["message"] == "election: not leader"


def test_errors_have_the_status_unknown(gateway: Gateway) -> None:
    """Even the errors of the store lose their status."""
    for path, body, message in (
        ("lock/lock", {"lease": 99}, "etcdserver: requested lease not found"),
        ("lock/unlock", {}, "etcdserver: key is not provided"),
        ("election/leader", {}, "election: no leader"),
        ("election/resign", {}, '"leader" field must be provided'),
    ):
        assert post(gateway, path, **body) == {"error": message, "message": message, "code": 2}


def test_grpc_has_both_services(gateway: Gateway) -> None:
    """The calls have etcd's names and field numbers, and share their queues with the gateway."""
    grpc = pytest.importorskip("grpc")
    with (
        grpc.insecure_channel(gateway.url.removeprefix("http://")) as channel,
        ThreadPoolExecutor(1) as pool,
    ):

        def call(name: str, data: bytes) -> Any:
            return channel.unary_unary(name)(data, timeout=300)

        assert call("/v3lockpb.Lock/Lock", b"\n\x01d\x10\x07").endswith(b"\x12\x03d/7")
        second = pool.submit(post, gateway, "lock/lock", name=text("d"), lease=8)
        queued(gateway, 2)
        call("/v3lockpb.Lock/Unlock", b"\n\x03d/7")
        assert second.result()["key"] == text("d/8")
        election = "/v3electionpb.Election"
        leader = b"\x0c\n\x01e\x12\x03e/7\x18\x05\x20\x07"
        assert call(f"{election}/Campaign", b"\n\x01e\x10\x07\x1a\x03one").endswith(leader)
        observer = channel.unary_stream(f"{election}/Observe")(b"\n\x01e", timeout=300)
        assert b"one" in next(observer)
        call(f"{election}/Proclaim", b"\n" + leader + b"\x12\x03two")
        assert b"two" in next(observer)
        assert b"two" in call(f"{election}/Leader", b"\n\x01e")
        observer.cancel()
        call(f"{election}/Resign", b"\n" + leader)
        with pytest.raises(grpc.RpcError, match="election: no leader"):
            call(f"{election}/Leader", b"\n\x01e")
