"""Requests that wait: writes while there is no leader, and reads whose confirmation is late.

An election takes about a second, and clients should not notice it. So a member keeps a write until
it knows a leader. It repeats a read request to the leader every half second, because the request or
the leader's answer may be lost. After about seven seconds the client gets an error; a write that
was already sent to a leader may still take effect. A write whose client gives up before there is a
leader never does.

A forwarded write carries no deadline. If it reaches a deposed leader, that member forwards it
again, so it can commit after its client has given up, and even after a newer write.

A restarted member serves clients only after it has announced itself through the log, which takes a
quorum. Until then, even a serializable read waits.

Source: etcd 3.5, server/etcdserver/v3_server.go (processInternalRaftRequestOnce,
requestCurrentIndex), server.go (publish), api/rafthttp/peer.go (startPeer); server/embed/serve.go;
raft/node.go (run: no proposals are taken while there is no leader), raft.go (stepFollower).
Left out: the error for a lost connection to the leader; the log entry of the announcement, and that
watches and error messages wait for it, too.
"""

from collections import deque
from collections.abc import Callable
from random import Random
from typing import Any, Protocol

from k8sedu.etcd.errors import DeadlineError, LeaderFailedError, TimedOutError
from k8sedu.etcd.etcdserver.entry import read_entry
from k8sedu.etcd.etcdserver.replica import proposal_target
from k8sedu.etcd.sim.member import Member, RequestSender
from k8sedu.raft.algorithm.messages import Message
from k8sedu.raft.algorithm.ready import Ready

REPEAT_US = 500_000
"""Interval at which a member repeats an unanswered read request."""
BASE_TIMEOUT_MS = 5_000
"""Maximum time for a request, in addition to two election timeouts."""


class Environment(Protocol):
    """The environment of a member: the time, its clients, and the connection to other members."""

    now_us: int
    people: dict[str, Any]
    members: dict[str, Member]

    def after(self, delay_us: int, action: Callable[[Any], object]) -> None:
        """Call an action later."""

    def carry_out(self, server: Member, ready: Any, cause: str, detail: dict[str, Any]) -> None:
        """Carry out Raft's output."""

    def send_write(
        self, member: Member, request_id: str, request: Any, *, cause: str, detail: dict[str, Any]
    ) -> None:
        """Append a request to the leader's log, or forward it to the leader."""

    def answer(self, member: Member, asker: RequestSender, response: Any) -> None:
        """Send the response to a client."""

    def answer_read(self, member: Member, request: Any, asker: RequestSender) -> None:
        """Answer a read from the member's store."""


def timeout_us(member: Member) -> int:
    """Return the time after which a member gives up a request."""
    return BASE_TIMEOUT_MS * 1000 + 2 * election_us(member)


def election_us(member: Member) -> int:
    """Return the member's shortest election timeout."""
    return member.config.election_ticks_min * member.tick_us


def arm_write_timeout(world: Environment, member: Member, request_id: str) -> None:
    """Answer the client of a write with an error if it takes too long."""
    epoch = member.epoch

    def give_up(_: object) -> None:
        if member.epoch == epoch:
            was_sent = member.unsent.pop(request_id, None) is None
            _time_out(world, member, member.askers.pop(request_id, None), was_sent=was_sent)

    world.after(timeout_us(member), give_up)


def send_writes(world: Environment, member: Member) -> None:
    """Send the writes that have waited, if there is a leader now."""
    while member.relayed and member.is_free and proposal_target(member.node) is not None:
        request_id, request = member.relayed.popleft()
        detail = {**member.standing(), "request": request_id}
        world.send_write(member, request_id, request, cause="propose_waiting", detail=detail)
    while member.unsent and member.is_free and proposal_target(member.node) is not None:
        request_id = next(iter(member.unsent))
        request = member.unsent.pop(request_id)
        if is_abandoned(world, member.askers[request_id]):
            del member.askers[request_id]
            continue
        detail = {**member.standing(), "request": request_id}
        world.send_write(member, request_id, request, cause="propose_waiting", detail=detail)


def take_forwarded_write(world: Environment, member: Member, message: Message, number: int) -> None:
    """Append a write that another member has forwarded, or pass it on to the leader."""
    node = member.node
    request_id, request = read_entry(message.context)
    cause = "receive_propose"
    detail = {
        "message": number,
        "sender": message.sender,
        "term": message.term,
        "request": request_id,
    }
    if proposal_target(node) == node.id:
        ready = node.propose(message.context)
        world.carry_out(member, ready, cause, {**detail, "index": node.last_index})
    elif node.role == "leader":
        # Raft drops proposals during a transfer or after a removal; the request times out.
        world.carry_out(member, Ready(), cause, {**detail, "accepted": False})
    elif node.leader is None:
        member.relayed.append((request_id, request))
        world.carry_out(member, Ready(), cause, {**detail, "waits": True})
    else:
        world.send_write(member, request_id, request, cause=cause, detail=detail)


def sort_inbox(member: Member, races: Random) -> None:
    """Order the messages that have waited for a member. Raft's come first, because the answers to
    clients depend on whether the member still leads.
    """
    deferred_kinds = {"client_request"}
    # Forwarded writes have their own queue. After a pause, they race with the news of a new term:
    # if they win, they are lost with the old leader's log; otherwise they reach the new leader.
    if _has_racing_writes(member) and races.choice((True, False)):
        deferred_kinds.add("propose")
    member.inbox = deque(sorted(member.inbox, key=lambda item: item[1].kind in deferred_kinds))


def _has_racing_writes(member: Member) -> bool:
    if not member.is_free:
        return False  # during a disk write, a real member takes its messages in order
    messages = [message for _, message in member.inbox]
    has_writes = any(message.kind == "propose" for message in messages)
    return has_writes and any(message.term > member.node.term for message in messages)


def read_locally(
    world: Environment,
    member: Member,
    request: Any,
    asker: RequestSender,
    *,
    cause: str,
    detail: dict[str, Any],
) -> None:
    """Answer a read from the member's own store, as soon as the member is ready."""
    if member.is_ready:
        world.carry_out(member, Ready(), cause, detail)
        world.answer_read(member, request, asker)
    else:
        member.early_reads.append((request, asker))
        world.carry_out(member, Ready(), cause, {**detail, "waits": True, "is_ready": False})


def finish_restart(world: Environment, member: Member) -> None:
    """Make a restarted member ready if it has caught up with a leader, and answer its reads."""
    node = member.node
    if node.leader is None:
        return
    term, index = member.ready_at
    if term != node.term:
        # The member's announcement would follow the last entry of the leader's log.
        index = world.members[node.leader].node.last_index
        member.ready_at = (node.term, index)
    if min(node.commit_index, member.etcd.consistent_index) < index:
        return
    member.is_ready = True
    for request, sender in member.early_reads:
        if not is_abandoned(world, sender):
            world.answer_read(member, request, sender)
    member.early_reads.clear()


def is_abandoned(world: Environment, asker: RequestSender) -> bool:
    """Return whether a request's client has crashed, or its deadline has passed."""
    if not asker.client:
        return False
    # gRPC sends the deadline to the member, so it also applies if the client pauses or retries.
    is_late = world.now_us >= asker.deadline_us
    return is_late or not world.people[asker.client].waits_for(asker.serial)


def confirm_read(world: Environment, member: Member, context: str, **step: Any) -> None:
    """Ask the leader for the index that a read has to wait for, again and again until it answers;
    `step` is the cause and the detail of the first request.
    """
    member.reading[context] = world.now_us + timeout_us(member)
    epoch = member.epoch

    def repeat_request(_: object) -> None:
        if member.epoch != epoch or context not in member.reading:
            return
        if world.now_us >= member.reading[context]:
            del member.reading[context]
            _, session, _command = context.split(" ", 2)
            client, _, serial = session.partition(":")
            _time_out(world, member, RequestSender(client, serial))
            return
        world.after(REPEAT_US, repeat_request)
        if member.is_free:
            member.node.now_ticks = member.ticks_at(world.now_us)
            world.carry_out(member, member.node.read(context), "", {})

    world.after(REPEAT_US, repeat_request)
    world.carry_out(member, member.node.read(context), **step)


def _time_out(
    world: Environment, member: Member, sender: RequestSender | None, *, was_sent: bool = True
) -> None:
    """Send an error to the client, unless it has already given up waiting."""
    if sender is None or not sender.client:
        return
    if world.people[sender.client].waits_for(sender.serial):
        if not was_sent:
            world.answer(member, sender, DeadlineError())
            return
        requested_us = world.now_us - timeout_us(member)
        elected_us = member.elected_us
        was_election = elected_us - 2 * election_us(member) < requested_us < elected_us
        world.answer(member, sender, LeaderFailedError() if was_election else TimedOutError())
