from random import Random
from typing import Any

import pytest

from k8sedu.etcd.api import (
    HashKVRequest,
    LeaseGrantRequest,
    LeaseLeasesRequest,
    PutRequest,
    RangeRequest,
    StatusRequest,
    TxnRequest,
)
from k8sedu.etcd.errors import EmptyKeyError, StoppedError
from k8sedu.etcd.etcdserver.entry import write_entry
from k8sedu.etcd.etcdserver.replica import (
    Replica,
    Ticket,
    due_reads,
    follow_leadership,
    is_local,
    proposal_target,
    request_of,
)
from k8sedu.etcd.store.lease import Lessor
from k8sedu.raft.algorithm.config import Config
from k8sedu.raft.algorithm.messages import Entry, Message, Snapshot
from k8sedu.raft.algorithm.node import Node
from k8sedu.raft.algorithm.ready import Ready
from k8sedu.raft.algorithm.storage import Storage

VOTERS = ("n1", "n2", "n3")


def replica_of(name: str = "n1", voters: tuple[str, ...] = VOTERS) -> Replica:
    """Return a member that has just started."""
    return Replica(
        name,
        Storage(Snapshot(0, 0, voters)),
        member_id=1,
        config=Config.etcd(),
        generator=Random(1),
        first_request=100,
    )


def elected() -> Replica:
    """Return a member that was elected with the vote of n2; its first entry is not committed
    yet.
    """
    replica = replica_of()
    for ready in (
        replica.node.campaign(),
        replica.receive(Message("pre_vote_reply", "n2", "n1", term=1)),
        replica.receive(Message("request_vote_reply", "n2", "n1", term=1)),
    ):
        replica.absorb(ready, now_ms=0)
    assert replica.node.role == "leader"
    return replica


def told(replica: Replica, message: Message) -> Ready:
    """Deliver a message to a member, and process its output."""
    ready = replica.receive(message)
    replica.absorb(ready, now_ms=0)
    return ready


def test_nothing_is_answered_before_it_is_committed() -> None:
    """A write is answered after a majority has stored it and the member has applied it."""
    replica = elected()
    ticket = replica.take(PutRequest("a", "1"), now_ms=0)
    for ready in replica.send(lambda _: True):
        replica.absorb(ready, now_ms=0)
    assert (ticket.response, ticket.is_proposed) == (None, True)
    told(replica, Message("append_entries_reply", "n2", "n1", term=1, index=1))
    assert ticket.response is None
    told(replica, Message("append_entries_reply", "n2", "n1", term=1, index=2))
    assert ticket.response.header.revision == 2


def test_a_read_waits_for_a_majority() -> None:
    """A linearizable read is answered after a majority has confirmed the leader; several reads at
    the same time share one round of messages.
    """
    replica = elected()
    told(replica, Message("append_entries_reply", "n2", "n1", term=1, index=1))
    tickets = [replica.take(RangeRequest(key), now_ms=0) for key in "abc"]
    (ready,) = replica.send(lambda _: True)
    replica.absorb(ready, now_ms=0)
    (context,) = {message.context for message in ready.messages if message.kind == "heartbeat"}
    assert all(ticket.response is None for ticket in tickets)
    told(replica, Message("heartbeat_reply", "n2", "n1", term=1, context=context))
    assert [ticket.response.count for ticket in tickets] == [0, 0, 0]


def test_a_question_that_was_lost_is_asked_again() -> None:
    """If the messages for a read are lost, they are sent again, and the read is answered once."""
    replica = elected()
    told(replica, Message("append_entries_reply", "n2", "n1", term=1, index=1))
    ticket = replica.take(RangeRequest("a"), now_ms=0)
    replica.send(lambda _: True)
    assert replica.send(lambda _: True) == ()
    replica.retry_requests()
    (ready,) = replica.send(lambda _: True)
    context = next(message.context for message in ready.messages if message.kind == "heartbeat")
    told(replica, Message("heartbeat_reply", "n2", "n1", term=1, context=context))
    assert ticket.response.count == 0


def test_requests_wait_for_a_leader_that_can_be_reached() -> None:
    """Without a reachable leader, a request waits and is not proposed; then it is forwarded to the
    leader.
    """
    replica = replica_of("n2")
    ticket = replica.take(PutRequest("a"), now_ms=0)
    assert replica.send(lambda _: True) == ()
    told(replica, Message("heartbeat", "n1", "n2", term=1))
    assert replica.send(lambda _: False) == ()
    assert not ticket.is_proposed
    (ready,) = replica.send(lambda name: name == "n1")
    (message,) = ready.messages
    assert (message.kind, message.receiver, ticket.is_proposed) == ("propose", "n1", True)
    assert not replica.accepts(message), "who does not lead takes no proposal"
    replica.take_dropped_proposals(message)
    assert replica.send(lambda _: True) == (), "it waits a while before it goes out again"
    replica.retry_requests()
    ((again,),) = (ready.messages for ready in replica.send(lambda _: True))
    assert (again.kind, request_of(again.entries[0]).request) == ("propose", PutRequest("a"))
    replica.take_dropped_proposals(message)
    assert ticket in replica.proposed.values(), (
        "a number that nobody waits for any more brings nothing back"
    )


def test_a_bad_request_is_refused_at_once() -> None:
    """A request that cannot succeed is rejected before it is sent to other members."""
    ticket = replica_of().take(PutRequest(""), now_ms=0)
    assert isinstance(ticket.response, EmptyKeyError)


def test_who_waits_is_told_of_the_end() -> None:
    """When a member stops, all clients that wait for it are notified, except those that have
    stopped waiting.
    """
    replica = elected()
    told(replica, Message("append_entries_reply", "n2", "n1", term=1, index=1))
    put, read = (
        replica.take(request, now_ms=0) for request in (PutRequest("a"), RangeRequest("a"))
    )
    replica.send(lambda _: True)
    waiting, gone = (replica.take(PutRequest("b"), now_ms=0) for _ in range(2))
    replica.give_up(gone)
    replica.end()
    assert all(isinstance(ticket.response, StoppedError) for ticket in (put, read, waiting))
    assert gone.response is None


def test_leases_get_numbers_of_their_own() -> None:
    """Leases without an ID get different ones before any of them is applied."""
    replica = replica_of()
    tickets = [replica.take(LeaseGrantRequest(TTL=9), now_ms=0) for _ in range(3)]
    assert len({ticket.request.ID for ticket in tickets}) == 3
    assert all(0 < ticket.request.ID < 2**63 for ticket in tickets)


SERIALIZABLE = RangeRequest("a", serializable=True)


@pytest.mark.parametrize(
    ("request_said", "expected"),
    [
        (RangeRequest("a"), False),
        (SERIALIZABLE, True),
        (StatusRequest(), True),
        (HashKVRequest(), True),
        (LeaseLeasesRequest(), False),
        (TxnRequest(success=(SERIALIZABLE,)), True),
        (TxnRequest(success=(SERIALIZABLE,), failure=(RangeRequest("a"),)), False),
    ],
)
def test_what_a_member_answers_alone(request_said: Any, expected: bool) -> None:
    """Without a majority, a member only answers serializable reads and requests about itself."""
    assert is_local(request_said) is expected


def test_who_counts_leases() -> None:
    """The lessor is promoted once when the member becomes leader, and demoted once afterwards."""
    node, lessor = Node("n1", ("n1",)), Lessor(is_primary=False)
    said = [follow_leadership(node, lessor, now_ms=0, election_ms=0)]
    assert proposal_target(node) is None
    node.campaign()
    said += [follow_leadership(node, lessor, now_ms=0, election_ms=0) for _ in range(2)]
    assert proposal_target(node) == "n1"
    node.become_follower(5, "n2", why="a test")
    said += [follow_leadership(node, lessor, now_ms=0, election_ms=0) for _ in range(2)]
    assert said == ["", "lessor_promoted", "", "lessor_demoted", ""]
    assert proposal_target(node) == "n2"


def test_what_entries_hold() -> None:
    """An empty entry and a membership change contain no request; a read waits until its index is
    applied.
    """
    assert (
        request_of(Entry(1, 1, "no_op"))
        == request_of(Entry(1, 1, "change", "add n4"))
        == ("", None)
    )
    ticket = Ticket(RangeRequest("a"))
    assert due_reads([(3, ticket)], 2) == ([], [(3, ticket)])


def test_a_response_has_the_current_term_not_the_applied_one() -> None:
    """A member that has heard of term 5 reports it, although it has applied nothing from it."""
    replica = replica_of("n2")
    assert not replica.etcd.lessor.is_primary
    told(replica, Message("heartbeat", "n3", "n2", term=5))
    header = replica.take(SERIALIZABLE, now_ms=0).response.header
    assert (header.revision, header.raft_term) == (1, 5)
    status = replica.take(StatusRequest(), now_ms=0).response
    assert (status.leader, status.raftTerm, status.errors) == (3, 5, ())


def test_a_new_leader_extends_each_lease_by_an_election_timeout() -> None:
    """The countdown starts again from the full TTL, so that clients can find the leader."""
    replica = replica_of(voters=("n1",))
    replica.etcd.lessor.grant(7, 5, now_ms=0)
    replica.absorb(replica.node.campaign(), now_ms=20_000)
    assert replica.etcd.lessor.get(7).expiry_ms == 26_000


def test_an_entry_from_a_disk_is_read_as_its_request() -> None:
    """Its text has one character for each byte of a key, without an escape."""
    text = write_entry("9", PutRequest(b"\xe9", b"1"))
    assert "é" in text
    assert request_of(Entry(1, 1, data=text)).request.key == b"\xe9"


def test_the_status_counts_only_committed_entries() -> None:
    """As in etcd, `raftIndex` is the commit index, although the log may be longer."""
    replica = replica_of("n2")
    for commit_index in (0, 1):
        append = Message(
            "append_entries", "n1", "n2", 1, entries=(Entry(1, 1),), commit=commit_index
        )
        replica.absorb(replica.receive(append), now_ms=0)
        assert replica.take(StatusRequest(), now_ms=0).response.raftIndex == commit_index
