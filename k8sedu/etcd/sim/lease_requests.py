"""KeepAlive and TimeToLive: requests that only the leader can answer, and that are not logged.

Any other member forwards such a request until a leader answers it. While the member knows no
leader, it looks again once per election timeout, so the answer can come well after the election.

The stream on which a client keeps its leases alive *requires* a leader. A member without one
refuses it, and the client tries again (`k8sedu.etcd.sim.lease_keeper`).

The leader holds a KeepAlive for a lease that has run out. If the revocation commits, the answer is
a TTL of 0. If the leader steps down first, the lease may survive, so the request starts over.

Source: etcd 3.5, server/etcdserver/v3_server.go (LeaseRenew, leaseTimeToLive, waitLeader);
server/lease/lessor.go (Renew); client/v3/lease.go (WithRequireLeader).
Left out: the answer's way back through the member; a stream that stays open for a while without a
leader.
"""

from typing import Any, Protocol

from k8sedu.etcd.api import LeaseKeepAliveRequest, LeaseTimeToLiveRequest
from k8sedu.etcd.errors import NoLeaderError, TimedOutError
from k8sedu.etcd.sim import waiting
from k8sedu.etcd.sim.member import HeldKeepAlive, Member, RequestSender
from k8sedu.raft.algorithm.messages import Message
from k8sedu.raft.algorithm.ready import Ready

RETRY_US = 50_000
"""Interval at which a member tries again to reach a leader."""
DIAL_US = 1_000_000
"""How long a member tries to connect to a peer, in addition to one election timeout."""

type LeaseRequest = LeaseKeepAliveRequest | LeaseTimeToLiveRequest


class Environment(waiting.Environment, Protocol):
    """The environment of a member, with its recorder and its lessor's alarm."""

    def record_member(self, member: Member, kind: str, /, **detail: Any) -> None:
        """Record a step of the member."""

    def arm_leases(self, member: Member) -> None:
        """Schedule the leader's next check for expired leases."""


class Forwarding:
    """A member's attempts to get one request to the leader."""

    def __init__(
        self,
        world: Environment,
        member: Member,
        request: LeaseRequest,
        asker: RequestSender,
        message: Message,
    ) -> None:
        self.world = world
        self.member = member
        self.request = request
        self.asker = asker
        self.message = message
        self.deadline_us = world.now_us + waiting.timeout_us(member)
        self.command = ""
        self.called = ""
        """The member that the request was last forwarded to."""
        self.called_term = 0
        self.called_us = 0

    def start(self, cause: str, detail: dict[str, Any]) -> None:
        """Make the first attempt, as a step with this cause and detail."""
        self.command = detail["command"]
        self.member.lease_requests[self.message.context] = self.asker
        leader = self.member.node.leader
        if leader is None:
            self.world.carry_out(self.member, Ready(), cause, {**detail, "waits": True})
            self._retry_after(waiting.election_us(self.member))
        else:
            self._call_leader(leader, cause, detail)

    def _call_leader(self, leader: str, cause: str, detail: dict[str, Any]) -> None:
        self.called = leader
        self.called_term = self.member.node.term
        self.called_us = self.world.now_us
        _forward_request(self.world, self.member, self.message, cause, {**detail, "to": leader})
        self._retry_after(RETRY_US)

    def _retry_after(self, delay_us: int) -> None:
        remaining_us = max(self.deadline_us - self.world.now_us, RETRY_US)
        self.world.after(min(delay_us, remaining_us), self._try_again)

    def _try_again(self, _: object) -> None:
        world = self.world
        member = self.member
        is_open = member.lease_requests.get(self.message.context) == self.asker
        if not is_open or member.status == "stopped":
            return
        leader = member.node.leader
        detail = {**member.standing(), "client": self.asker.client, "command": self.command}
        if waiting.is_abandoned(world, self.asker):
            self._close_request()
        elif not member.is_free:
            self._retry_after(RETRY_US)
        elif world.now_us >= self.deadline_us:
            self._close_request()
            world.answer(member, self.asker, TimedOutError() if leader else NoLeaderError())
        elif self._awaits_called_member():
            self._retry_after(RETRY_US)
        elif leader is None:
            self._retry_after(waiting.election_us(member))
        elif leader == member.name:
            self._close_request()
            take(
                world,
                member,
                self.request,
                self.asker,
                cause="retry_lease_request",
                detail=detail,
                message=self.message,
            )
        else:
            self._call_leader(leader, "retry_lease_request", detail)

    def _awaits_called_member(self) -> bool:
        """Return whether the last call is still open, or would only be refused again."""
        if not self.called:
            return False
        callee = self.world.members[self.called]
        if any(message.context == self.message.context for _, message in callee.inbox):
            # A paused member accepts the connection, so the call outlasts even an election.
            return True
        if callee.status != "stopped" and self.message.context in callee.held_keep_alives:
            return True
        if callee.status == "stopped" or not callee.etcd.lessor.is_primary:
            node = self.member.node
            return (node.leader, node.term) == (self.called, self.called_term)
        return self.world.now_us < self.called_us + DIAL_US + waiting.election_us(self.member)

    def _close_request(self) -> None:
        del self.member.lease_requests[self.message.context]


def take(
    world: Environment,
    member: Member,
    request: LeaseRequest,
    asker: RequestSender,
    *,
    cause: str,
    detail: dict[str, Any],
    message: Message | None,
) -> None:
    """Handle a request from a client, from another member, or without a message from a script."""
    forwarder = world.members.get(message.sender) if message else None
    if member.etcd.awaits_revocation(request, now_ms=member.clock_ms(world.now_us)):
        key = message.context if message else member.next_request_id()
        held = member.held_keep_alives[key] = HeldKeepAlive(request, asker, message)
        detail = {**detail, **_identify_request(key, held), "expired_lease": request.ID}
        world.carry_out(member, Ready(), cause, detail)
    elif member.etcd.lessor.is_primary:
        _end_forwarding(world, message)
        world.carry_out(member, Ready(), cause, detail)
        _serve_request(world, member, request, asker)
    elif message and _waits_for_leader(world, member, asker):
        if forwarder:
            # A request is never forwarded twice; the first member tries again instead.
            world.carry_out(member, Ready(), cause, {**detail, "accepted": False})
        else:
            Forwarding(world, member, request, asker, message).start(cause, detail)
    elif message and not forwarder and member.node.leader not in (None, member.name):
        _forward_request(world, member, message, cause, {**detail, "to": member.node.leader})
    else:
        world.carry_out(member, Ready(), cause, {**detail, "accepted": False})
        world.answer(member, asker, NoLeaderError())


def answer_revoked(world: Environment, leader: Member) -> None:
    """Answer the held KeepAlives whose lease is now revoked."""
    for key, held in list(leader.held_keep_alives.items()):
        if held.request.ID not in leader.etcd.lessor:
            del leader.held_keep_alives[key]
            _end_forwarding(world, held.message)
            _serve_request(world, leader, held.request, held.asker, **_identify_request(key, held))


def retry_held(world: Environment, member: Member) -> None:
    """Handle the held KeepAlives like new requests, if the member has stepped down."""
    while member.held_keep_alives and not member.etcd.lessor.is_primary:
        key = next(iter(member.held_keep_alives))
        request, asker, message = member.held_keep_alives.pop(key)
        if not asker.is_renewal and waiting.is_abandoned(world, asker):
            continue
        detail = {
            **member.standing(),
            "client": asker.client,
            "command": f"keep_alive {request.ID}",
        }
        if message is None:
            # A line of the script is never forwarded, so this step ends it.
            detail |= {"request": key, "error": NoLeaderError.message}
        take(
            world,
            member,
            request,
            asker,
            cause="retry_lease_request",
            detail=detail,
            message=message,
        )


def _identify_request(key: str, held: HeldKeepAlive) -> dict[str, str]:
    """Return the detail that links the steps of a request, if no client records its reply."""
    return {} if held.message else {"request": key}


def _end_forwarding(world: Environment, message: Message | None) -> None:
    """Stop the attempts of the member that has forwarded a request, if there is one."""
    if message and message.sender in world.members:
        world.members[message.sender].lease_requests.pop(message.context, None)


def _waits_for_leader(world: Environment, member: Member, sender: RequestSender) -> bool:
    # A single member has no peer to forward to, and is not serving before its first election.
    is_starting_alone = len(world.members) == 1 and not member.known_leader and member.is_ready
    return not (sender.is_renewal or is_starting_alone)


def _forward_request(
    world: Environment, member: Member, message: Message, cause: str, detail: dict[str, Any]
) -> None:
    forwarded = Message(
        "client_request", member.name, detail["to"], member.node.term, context=message.context
    )
    world.carry_out(member, Ready(messages=(forwarded,)), cause, detail)


def _serve_request(
    world: Environment,
    leader: Member,
    request: LeaseRequest,
    sender: RequestSender,
    /,
    **detail: str,
) -> None:
    response = leader.etcd.read(request, now_ms=leader.clock_ms(world.now_us))
    if isinstance(request, LeaseKeepAliveRequest):
        world.record_member(
            leader,
            "keep_alive",
            lease=request.ID,
            ttl_s=response.TTL,
            client=sender.client,
            **detail,
        )
    world.answer(leader, sender, response)
    world.arm_leases(leader)
