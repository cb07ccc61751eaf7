"""A running member: a Raft server, the state machine above it, and the requests that wait for an
answer.

There are three kinds of requests. A write goes into the leader's log, and is answered when the
committed entry is applied on this member. A read requests the commit index from the leader, and is
answered when this member has applied everything up to it, so a member that lags behind never
returns stale data. A *serializable* read is answered immediately from this member's own data.

Without a leader, requests wait and are not rejected: an election takes about a second, and clients
should not notice it. But a leader that is transferring leadership refuses writes. Like all cores,
this one has no clock and no disk; the driver carries out the `Ready` first, and then passes it to
`absorb`.

Source: etcd 3.5, server/etcdserver/v3_server.go (processInternalRaftRequestOnce,
linearizableReadLoop) and server.go (applyAll).
"""

import json
from collections.abc import Callable, Iterable
from random import Random
from typing import Any

from k8sedu.etcd.api import (
    HashKVRequest,
    Header,
    LeaseGrantRequest,
    RangeRequest,
    StatusRequest,
    StatusResponse,
    TxnRequest,
)
from k8sedu.etcd.errors import EtcdError, NoLeaderError, ProposalDroppedError, StoppedError
from k8sedu.etcd.etcdserver.entry import Proposal, read_entry
from k8sedu.etcd.etcdserver.server import Server
from k8sedu.etcd.store.file_size import used_bytes
from k8sedu.etcd.store.lease import Lessor
from k8sedu.raft.algorithm.config import Config
from k8sedu.raft.algorithm.messages import Entry, Message, Snapshot
from k8sedu.raft.algorithm.node import Node
from k8sedu.raft.algorithm.ready import Ready
from k8sedu.raft.algorithm.rules import Rules
from k8sedu.raft.algorithm.storage import Storage

RULES = Rules.without("restart_forgets_commit_index")
"""Raft's rules in etcd: the commit index is on disk, so a member applies all known committed
entries immediately at startup.
"""
MAX_LEASE_ID = 2**63 - 1
NO_PROPOSAL = Proposal("", None)


class Ticket:
    """A pending request; the caller holds it and waits for the answer."""

    __slots__ = ("is_proposed", "request", "response")

    def __init__(self, request: Any) -> None:
        self.request = request
        self.response: Any = None
        """The response or the EtcdError; None while it is pending."""
        self.is_proposed = False
        """Whether the request was proposed; after that, it may take effect."""


class Replica:
    """A running member.

    >>> replica = Replica("n1", Storage(Snapshot(0, 0, ("n1",))), member_id=1)
    >>> replica.absorb(replica.node.campaign(), now_ms=0)
    >>> from k8sedu.etcd.api import PutRequest
    >>> ticket = replica.take(PutRequest("a", "1"), now_ms=0)
    >>> for ready in replica.send(lambda name: True):
    ...     replica.absorb(ready, now_ms=0)
    >>> ticket.response.header
    Header(revision=2, raft_term=1, member_id=1, cluster_id=1)
    """

    def __init__(
        self,
        name: str,
        storage: Storage,
        *,
        member_id: int,
        config: Config = Config(),
        generator: Random | None = None,
        first_request: int = 1,
        now_ms: int = 0,
        **options: Any,
    ) -> None:
        self.name = name
        self.node = Node(name, storage=storage, config=config, rules=RULES, generator=generator)
        self._etcd = Server(member_id=member_id, is_primary=False, **options)
        self._committed: list[tuple[Entry, int]] = []
        """Committed entries that are not applied yet, and when they were committed."""
        load_state(self._etcd, storage.snapshot, now_ms=now_ms)
        self.requests = first_request
        """The number of this member's last request; numbers must be unique, even after a
        restart.
        """
        self.unsent: list[Ticket] = []
        """Requests that have not been passed to Raft yet."""
        self.returned: list[Ticket] = []
        """Proposals that a former leader returned; they are sent again when there is a new leader.
        """
        self.proposed: dict[str, Ticket] = {}
        """Writes that wait for their entry to be applied, by request ID."""
        self.asked: dict[str, list[Ticket]] = {}
        """Reads that wait for the leader's commit index, by the context of their request."""
        self.confirmed: list[tuple[int, Ticket]] = []
        """Reads that wait until this member has applied the index that the leader confirmed."""

    @property
    def etcd(self) -> Server:
        """The state machine with all committed entries.

        The result of an entry does not depend on when it is applied. So a member applies entries
        when its state is needed, and a follower without clients only stores them.
        """
        if self._committed:
            committed = self._committed
            self._committed = []
            for entry, now_ms in committed:
                self._apply_entry(entry, now_ms)
        return self._etcd

    # -- requests ----------------------------------------------------------------------------------

    def take(self, request: Any, *, now_ms: int) -> Ticket:
        """Accept a request, and answer it immediately if this member can do so alone."""
        ticket = Ticket(request)
        try:
            if isinstance(request, LeaseGrantRequest) and not request.ID:
                # The ID 0 asks the server to choose one, which must not be 0 itself.
                request = request._replace(ID=self._next_number() % MAX_LEASE_ID + 1)
            ticket.request = self._etcd.prepare(request)
        except EtcdError as refusal:
            ticket.response = refusal
            return ticket
        if self._etcd.is_write(ticket.request) or not is_local(ticket.request):
            self.unsent.append(ticket)
        else:
            self._answer_read(ticket, now_ms)
        return ticket

    def send(self, can_reach: Callable[[str], bool]) -> tuple[Ready, ...]:
        """Send the waiting requests if the leader is reachable; simultaneous reads share one
        message.
        """
        is_dropping = drops_writes(self.node)
        target = self.name if is_dropping else proposal_target(self.node)
        if not self.unsent or target is None or not can_reach(target):
            return ()
        tickets = self.unsent
        self.unsent = []
        writes: list[Ticket] = []
        reads: list[Ticket] = []
        for ticket in tickets:
            if self._etcd.is_write(ticket.request):
                writes.append(ticket)
            else:
                reads.append(ticket)
        outputs = []
        if is_dropping:
            for ticket in writes:
                ticket.response = ProposalDroppedError()
        elif writes:
            outputs.append(self._propose_writes(writes, target))
        if reads:
            outputs.append(self._request_read_index(reads))
        return tuple(outputs)

    def take_write(self) -> Proposal | None:
        """Return the only waiting request as a proposal, or None if it is a read."""
        (ticket,) = self.unsent
        if not self._etcd.is_write(ticket.request):
            return None
        self.unsent = []
        return self._register_proposal(ticket)

    def _register_proposal(self, ticket: Ticket) -> Proposal:
        request_id = str(self._next_number())
        ticket.is_proposed = True
        self.proposed[request_id] = ticket
        return Proposal(request_id, ticket.request)

    def _propose_writes(self, tickets: list[Ticket], target: str) -> Ready:
        proposals = [self._register_proposal(ticket) for ticket in tickets]
        if target == self.name:
            return self.node.propose(*proposals)
        term = self.node.term
        # Forward the writes. The leader gives each entry its index and term.
        return Ready(
            messages=tuple(
                Message("propose", self.name, target, term, entries=(Entry(0, 0, data=proposal),))
                for proposal in proposals
            )
        )

    def _request_read_index(self, tickets: list[Ticket]) -> Ready:
        context = f"{self.name} {self._next_number()}"
        self.asked[context] = tickets
        return self.node.read(context)

    def retry_requests(self) -> None:
        """Repeat unanswered reads, which may have been lost when a leader stopped, and send
        returned proposals again.
        """
        for tickets in (self.returned, *self.asked.values()):
            self.unsent += tickets
        self.returned = []
        self.asked = {}

    def take_dropped_proposals(self, message: Message) -> None:
        """Accept a returned proposal. The proposal did not reach a leader, so it is not in any log
        and can safely be sent again.
        """
        request_id, _ = request_of(message.entries[0])
        ticket = self.proposed.pop(request_id, None)
        if ticket is not None:
            self.returned.append(ticket)

    def give_up(self, ticket: Ticket) -> None:
        """Drop a ticket whose caller is no longer waiting."""
        for queue in (self.unsent, self.returned):
            queue[:] = [other for other in queue if other is not ticket]
        self.proposed = {
            request_id: other for request_id, other in self.proposed.items() if other is not ticket
        }

    def _next_number(self) -> int:
        self.requests += 1
        return self.requests

    # -- Raft ----------------------------------------------------------------------------

    def receive(self, message: Message) -> Ready:
        """Process a message from another member."""
        if message.kind != "propose":
            return self.node.step(message)
        if drops_writes(self.node):
            # The member that forwarded the write gets no error, so its request times out.
            return Ready()
        return self.node.propose(message.entries[0].data)

    def accepts(self, message: Message) -> bool:
        """Return whether this member can process the message. Only the leader accepts proposals,
        and the leader may have changed after the message was sent.
        """
        if message.kind != "propose":
            return True
        return proposal_target(self.node) == self.name or drops_writes(self.node)

    def absorb(self, ready: Ready, *, now_ms: int) -> None:
        """Take the committed entries from an output that the driver has written to disk, and answer
        requests.
        """
        if ready.snapshot is not None and ready.snapshot.index > self.etcd.consistent_index:
            load_state(self.etcd, ready.snapshot, now_ms=now_ms)
        if self._etcd.lessor.is_primary != (self.node.role == "leader"):
            follow_leadership(self.node, self.etcd.lessor, now_ms=now_ms, election_ms=1_000)
        if ready.committed:
            self._committed += [(entry, now_ms) for entry in ready.committed]
            if self.proposed or self._etcd.hub.watchers:
                # A client waits for responses or events, and reading `etcd` applies the entries.
                self.etcd  # noqa: B018 (for its effect)
        for read in ready.reads:
            self.confirmed += [(read.index, ticket) for ticket in self.asked.pop(read.context, ())]
        if self.confirmed:
            due, self.confirmed = due_reads(self.confirmed, self.etcd.consistent_index)
            for _, ticket in due:
                self._answer_read(ticket, now_ms)

    def _apply_entry(self, entry: Entry, now_ms: int) -> None:
        request_id, request = request_of(entry)
        response = self._etcd.apply(entry.index, entry.term, request, now_ms=now_ms)
        ticket = self.proposed.pop(request_id, None)
        if ticket is not None:
            ticket.response = self.stamp_response(response)

    def _answer_read(self, ticket: Ticket, now_ms: int) -> None:
        try:
            ticket.response = self.stamp_response(self.etcd.read(ticket.request, now_ms=now_ms))
        except EtcdError as refusal:
            ticket.response = refusal

    def stamp_response(self, response: Any) -> Any:
        """Return a response with the current term and, for a status, the state of Raft."""
        if isinstance(response, EtcdError):
            return response
        etcd = self.etcd
        node = self.node
        header = Header(response.header.revision, node.term, etcd.member_id, etcd.cluster_id)
        if isinstance(response, StatusResponse):
            response = response._replace(
                dbSizeInUse=used_bytes(etcd.store.backend),
                leader=member_number(node.leader),
                raftIndex=node.commit_index,
                raftTerm=node.term,
                errors=() if node.leader else (NoLeaderError.message,),
            )
        return response if response.header == header else response._replace(header=header)

    def snapshot(self, *, keep_entries: int) -> Snapshot:
        """Write a snapshot of the applied state; the log in memory keeps `keep_entries` entries
        before it.
        """
        return self.node.compact(
            self.node.last_applied, write_state(self.etcd), keep_entries=keep_entries
        )

    def end(self) -> None:
        """Answer all waiting requests with an error when the member stops."""
        unconfirmed = (ticket for tickets in self.asked.values() for ticket in tickets)
        confirmed = (ticket for _, ticket in self.confirmed)
        for ticket in (
            *self.unsent,
            *self.returned,
            *self.proposed.values(),
            *unconfirmed,
            *confirmed,
        ):
            ticket.response = StoppedError()


# -- functions for all drivers -----------------------------------------------------------


def request_of(entry: Entry) -> Proposal:
    """Return the ID and the request of an entry; nothing for empty entries and membership
    changes.
    """
    if entry.kind != "normal" or not entry.data:
        return NO_PROPOSAL
    return entry.data if type(entry.data) is Proposal else read_entry(entry.data)


def proposal_target(node: Node) -> str | None:
    """Return the receiver of this server's proposals: the server itself if it is leader, otherwise
    the known leader, or None.
    """
    if node.role == "leader":
        # A leader that is handing over, or is no longer a voter, accepts no proposals.
        return node.id if node.transferee is None and node.is_voter else None
    return node.leader


def drops_writes(node: Node) -> bool:
    """Return whether a member refuses writes, because it is transferring leadership."""
    return node.role == "leader" and node.transferee is not None


def follow_leadership(node: Node, lessor: Lessor, *, now_ms: int, election_ms: int) -> str:
    """Start or stop the lessor's countdowns when this member becomes leader or stops being leader;
    return the change, if any.
    """
    is_leader = node.role == "leader"
    if is_leader and not lessor.is_primary:
        lessor.promote(now_ms=now_ms, extend_ms=election_ms)
        return "lessor_promoted"
    if lessor.is_primary and not is_leader:
        lessor.demote()
        return "lessor_demoted"
    return ""


def due_reads(
    waiting: Iterable[tuple[int, Any]], applied: int
) -> tuple[list[tuple[int, Any]], list[tuple[int, Any]]]:
    """Split confirmed reads into those that can be answered, and those whose index is not applied
    yet.

    >>> due_reads([(7, "old"), (9, "new")], 8)
    ([(7, 'old')], [(9, 'new')])
    """
    pairs = list(waiting)
    answerable = [(index, read) for index, read in pairs if index <= applied]
    still_waiting = [(index, read) for index, read in pairs if index > applied]
    return answerable, still_waiting


def write_state(etcd: Server) -> str:
    """Return the applied state as a string."""
    return json.dumps(etcd.dump(), separators=(",", ":"))


def load_state(etcd: Server, snapshot: Snapshot, *, now_ms: int) -> None:
    """Load the state from a snapshot; the snapshot before the first entry contains no state."""
    if snapshot.data:
        etcd.restore(json.loads(snapshot.data), now_ms=now_ms)


def is_local(request: Any) -> bool:
    """Return whether a member can answer the request without the others, possibly with stale
    data.
    """
    if isinstance(request, TxnRequest):
        return all(
            getattr(operation, "serializable", False)
            for operation in (*request.success, *request.failure)
        )
    if isinstance(request, RangeRequest):
        return request.serializable
    return isinstance(request, StatusRequest | HashKVRequest)


def member_number(name: str | None) -> int:
    """Return the number of a member: 1 for n1, 0 for none.

    >>> member_number("n3"), member_number(None)
    (3, 0)
    """
    return int(name.removeprefix("n")) if name else 0
