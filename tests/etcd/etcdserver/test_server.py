"""The state machine of one member: indexes, terms, revisions and the answers about leases."""

import pytest

from k8sedu.etcd.api import (
    LeaseCheckpointRequest,
    LeaseGrantRequest,
    LeaseKeepAliveRequest,
    LeaseTimeToLiveRequest,
    PutRequest,
    RangeRequest,
    StatusRequest,
    TxnRequest,
    WatchCreateRequest,
)
from k8sedu.etcd.disk.schema import Checkpoints
from k8sedu.etcd.errors import NoSpaceError
from k8sedu.etcd.etcdserver.server import Server


@pytest.fixture
def server() -> Server:
    """Return a member whose lease 7 has the keys b and a, and a TTL of 5 s from time 0."""
    server = Server()
    server.do(LeaseGrantRequest(ID=7, TTL=5), now_ms=0)
    for key in "ba":
        server.do(PutRequest(key, "1", lease=7), now_ms=0)
    return server


def test_an_empty_entry_raises_the_term_but_not_the_revision(server: Server) -> None:
    """A member on its own starts in term 1. Reads take no index, even in a transaction."""
    header = server.do(TxnRequest(success=(RangeRequest("a"),)), now_ms=0).header
    assert (header.revision, header.raft_term) == (3, 1)
    server.apply(4, 6, None, now_ms=0)
    status = server.do(StatusRequest(), now_ms=0)
    assert (status.header.revision, status.raftTerm, status.raftAppliedIndex) == (3, 6, 4)
    assert server.do(PutRequest("c"), now_ms=0).header.raft_term == 6


def test_an_expired_lease_deletes_its_keys_in_one_revision(server: Server) -> None:
    """A watcher gets the deletions in key order."""
    server.hub.create(WatchCreateRequest("a", "z"), stream=1)
    assert server.expire(now_ms=4_999) == ()
    assert server.expire(now_ms=5_000) == (7,)
    (response,) = server.hub.receive(1)
    deletions = [(event.kv.key, event.kv.mod_revision) for event in response.events]
    assert deletions == [(b"a", 4), (b"b", 4)]


def test_a_keep_alive_restores_the_granted_ttl(server: Server) -> None:
    """It takes no entry. TimeToLive lists the keys only if asked to."""
    before = server.do(LeaseTimeToLiveRequest(7), now_ms=2_000)
    assert (before.TTL, before.grantedTTL, before.keys) == (3, 5, ())
    assert server.do(LeaseKeepAliveRequest(7), now_ms=2_000).TTL == 5
    after = server.do(LeaseTimeToLiveRequest(7, keys=True), now_ms=2_000)
    assert (after.TTL, after.keys, server.consistent_index) == (5, (b"a", b"b"), 3)


def test_a_missing_lease_is_no_error(server: Server) -> None:
    """KeepAlive reports a TTL of 0, TimeToLive one of -1, and a checkpoint skips the lease."""
    assert server.do(LeaseKeepAliveRequest(8), now_ms=0).TTL == 0
    assert server.do(LeaseTimeToLiveRequest(8), now_ms=0).TTL == -1
    server.do(Checkpoints((LeaseCheckpointRequest(8, 2), LeaseCheckpointRequest(7, 2))), now_ms=0)
    assert server.lessor.get(7).remaining_s == 2


def test_a_chosen_lease_id_avoids_those_in_use(server: Server) -> None:
    """It is a positive int64, and the next number if that one is taken."""
    first = server.prepare(LeaseGrantRequest(TTL=5)).ID
    assert isinstance(first, int)
    assert 0 < first < 2**63
    server.lessor.grant(first, 5, now_ms=0)
    second = server.prepare(LeaseGrantRequest(TTL=5)).ID
    assert second == first + 1


def test_a_restored_member_goes_on_from_the_dump(server: Server) -> None:
    """Its leases have their keys again, and a watcher gets the revisions that it has missed."""
    restored = Server()
    restored.hub.create(WatchCreateRequest("a"), stream=1)
    restored.restore(server.dump(), now_ms=0)
    assert restored.do(StatusRequest(), now_ms=0) == server.do(StatusRequest(), now_ms=0)
    assert restored.lessor.get(7).keys == (b"a", b"b")
    restored.hub.sync()
    (response,) = restored.hub.receive(1)
    assert [event.kv.mod_revision for event in response.events] == [3]


def test_a_write_beyond_the_quota_raises_an_alarm() -> None:
    """From then on, even a small write is refused, but reads go on."""
    server = Server(quota_bytes=100_000)
    server.do(PutRequest("a", "1"), now_ms=0)
    for value in ("x" * 100_000, "2"):
        with pytest.raises(NoSpaceError):
            server.do(PutRequest("a", value), now_ms=0)
    assert server.do(RangeRequest("a"), now_ms=0).kvs[0].value == b"1"
