"""A group of members with their disks and the messages between them, as a state machine without a
clock.

Messages are delivered immediately, one after another; `settle` continues until none are left. So if
a request can be committed, it is committed when `ask` returns. Other requests wait for a leader or
a majority; call `tick` to let time pass. The driver of the group adds a lock, a clock and folders;
tests add random faults.

*Lockstep* is a shortcut for a healthy group in memory. If all members have the same log, the leader
commits a write without any messages, and `_catch_up` later copies the entry to the followers.

As in etcd, a member stops immediately if a write to its disk fails, because it could not keep its
promises.

Source: etcd 3.5, server/etcdserver/raft.go (raftNode.start: save, send, apply), server.go
(revokeExpiredLeases, triggerSnapshot).
Left out: messages that are delayed or lost individually; see `etcd.simulate`.
"""

from collections import deque
from collections.abc import Callable, Mapping
from functools import partial
from random import Random
from typing import Any, Protocol

from k8sedu.errors import K8sEduError
from k8sedu.etcd.api import Header, LeaseKeepAliveRequest, LeaseTimeToLiveRequest
from k8sedu.etcd.cluster_api import (
    MemberInfo,
    MemberListRequest,
    MemberListResponse,
    MoveLeaderRequest,
    MoveLeaderResponse,
)
from k8sedu.etcd.disk.snapshot import ETCD, SnapshotPolicy
from k8sedu.etcd.errors import (
    BadTransfereeError,
    EtcdError,
    NoLeaderError,
    NotLeaderError,
    StoppedError,
    TimedOutError,
)
from k8sedu.etcd.etcdserver.entry import KINDS
from k8sedu.etcd.etcdserver.replica import Replica, Ticket, member_number
from k8sedu.etcd.etcdserver.server import Server
from k8sedu.raft.algorithm.config import Config
from k8sedu.raft.algorithm.messages import Entry, Message, Snapshot
from k8sedu.raft.algorithm.ready import NOTHING, Ready
from k8sedu.raft.algorithm.storage import Storage
from k8sedu.raft.drivers import lockstep

WRITES = frozenset(KINDS.values())
LEASE_TICKS = 5
"""Interval at which the leader checks for expired leases, and members repeat unanswered reads: half
a second.
"""
MAX_INTERNAL_TICKETS = 1_000
"""Maximum number of the leader's own unanswered requests that the group remembers."""
AT_LEADER = (LeaseKeepAliveRequest, LeaseTimeToLiveRequest)
"""Requests that only the leader can answer, because only it tracks the remaining TTL of leases."""

type EventListener = Callable[[str, str, dict[str, Any]], None]
"""Called for each event of a member, with the member's name, the kind of event (such as
`become_leader`) and its details.
"""


class MemberNameError(K8sEduError, ValueError):
    """The group has no such member."""


class Disk(Protocol):
    """The interface of a member's disk; after `save` or `compact` returns, the data survives a
    crash.
    """

    def load(self) -> Storage:
        """Return all stored data, from which the member starts."""
        ...

    def save(self, ready: Ready) -> None:
        """Write the output of Raft."""

    def compact(self, snapshot: Snapshot) -> None:
        """Store a snapshot of the member's own state, and drop the data that it replaces."""

    def close(self) -> None:
        """Close the disk when the member stops."""


class MemoryDisk:
    """A disk in memory, which exists as long as the process."""

    def __init__(self, voters: tuple[str, ...]) -> None:
        self.storage = Storage(Snapshot(0, 0, voters))

    def load(self) -> Storage:
        """Return a copy of the stored data, since the running member changes the original."""
        return self.storage.copy()

    def save(self, ready: Ready) -> None:
        """Store the output."""
        self.storage.save(ready)

    def compact(self, snapshot: Snapshot) -> None:
        """Store the snapshot in place of the entries before it."""
        self.storage.compact(snapshot)

    def close(self) -> None:
        """Do nothing."""


class Group:
    """The members of one cluster; `epoch_ms` is its start time, which keeps request IDs unique
    across restarts.

    `told` is a listener for the members' events. With `followers_wait`, followers copy new entries
    only when they are needed, such as when the leader stops or a client reads `running`. This is
    faster, but `told` is not called for each commit.

    >>> from k8sedu.etcd.api import PutRequest
    >>> group = Group({name: MemoryDisk(("n1", "n2", "n3")) for name in ("n1", "n2", "n3")})
    >>> group.campaign("n1")
    >>> group.ask("n2", PutRequest("a", "1")).response.header
    Header(revision=2, raft_term=1, member_id=2, cluster_id=1)
    >>> group.stop("n1")
    >>> group.ask("n2", PutRequest("a", "2")).response is None  # there is no leader
    True
    """

    def __init__(
        self,
        disks: Mapping[str, Disk],
        *,
        config: Config | None = None,
        policy: SnapshotPolicy = ETCD,
        seed: int = 0,
        epoch_ms: int = 0,
        told: EventListener | None = None,
        followers_wait: bool = False,
        **options: Any,
    ) -> None:
        self.disks = dict(disks)
        self.config = config or Config.etcd()
        self.policy = policy
        self.options = options
        self.seed = seed
        self.epoch_ms = epoch_ms
        self.told = told
        self.now_ms = 0
        self.ticks = self.starts = 0
        self._running: dict[str, Replica] = {}
        self.problems: dict[str, str] = {}
        """Member that stopped after an error → the reason."""
        self.cut_off: frozenset[str] = frozenset()
        """Running members that are partitioned from all others."""
        self.client_url = ""
        self.reports_entries = False
        """Whether `told` also gets the event `apply`, with a member's new committed entries."""
        self._followers_wait = followers_wait
        self._is_in_memory = all(type(disk) is MemoryDisk for disk in self.disks.values())
        self._lockstep_leader: Replica | None = None
        """The leader, if all members certainly have the same log; None if that must be checked
        again.
        """
        self._lockstep_end_index = 0
        """The index of the entry at which the first member must write a snapshot."""
        self._new_entries: list[Entry] = []
        """Committed entries that the followers have not copied yet."""
        self._in_flight: deque[Message] = deque()
        self._lease_requests: list[tuple[str, Ticket]] = []
        """Lease requests that wait for the leader, each with the member that received it."""
        self._transfers: list[tuple[str, Ticket]] = []
        """Leadership transfers in progress, each with the member that received the request."""
        self._internal_tickets: list[Ticket] = []
        """Requests that the leader made itself, such as revocations of expired leases."""
        try:
            for name in self.disks:
                self._start_replica(name)
        except BaseException:
            for disk in self.disks.values():
                disk.close()
            raise

    # -- members -----------------------------------------------------------------------------------

    @property
    def running(self) -> dict[str, Replica]:
        """The running members by name. Reading this lets the followers catch up, and ends the
        lockstep; `_running` has neither effect.
        """
        self._catch_up()
        self._lockstep_leader = None  # the caller may change a member
        return self._running

    def state_of(self, name: str) -> Server | None:
        """Return the state machine of a member, or None if it is not running."""
        replica = self._running.get(name)
        if replica is None:
            return None
        if self._new_entries and replica is not self._lockstep_leader:
            self._catch_up()
        return replica.etcd

    def leader(self) -> Replica | None:
        """The running leader; if two members consider themselves leader, the one with the newer
        term.
        """
        leaders = [replica for replica in self.running.values() if replica.node.role == "leader"]
        return max(leaders, key=lambda replica: replica.node.term, default=None)

    def start(self, name: str) -> None:
        """Start a stopped member from its disk.

        Raises:
            MemberNameError: the member does not exist, or is already running.
        """
        self._require_member(name)
        if name in self.running:
            raise MemberNameError(f"{name} is already running.")
        self._start_replica(name)
        self.settle()

    def stop(self, name: str, *, why: str = "") -> None:
        """Stop a member like `kill -9`: only its disk remains.

        Raises:
            MemberNameError: the member does not exist, or is already stopped.
        """
        self._require_member(name)
        replica = self.running.pop(name, None)
        if replica is None:
            raise MemberNameError(f"{name} is already stopped.")
        if why:
            self.problems[name] = why
        replica.end()
        for queue in (self._lease_requests, self._transfers):
            for receiver, ticket in queue:
                if receiver == name:
                    ticket.response = StoppedError()
            queue[:] = [(member, ticket) for member, ticket in queue if member != name]
        self.disks[name].close()
        self._notify_listener(name, "stop", why=why)

    def campaign(self, name: str) -> None:
        """Start an election on a member now."""
        self._process_ready(self.running[name], self.running[name].node.campaign())
        self.settle()

    def _require_member(self, name: str) -> None:
        if name not in self.disks:
            raise MemberNameError(
                f"unknown member {name!r}, expected one of {', '.join(self.disks)}."
            )

    def _start_replica(self, name: str) -> None:
        self.starts += 1
        generator = Random(f"{self.seed}/{name}/{self.starts}")
        # As in etcd, a request ID consists of the member, 40 bits of time, and a counter.
        timestamp_ms = (self.epoch_ms + self.now_ms + self.starts) % (1 << 40)
        self.problems.pop(name, None)
        storage = self.disks[name].load()
        replica = Replica(
            name,
            storage,
            member_id=member_number(name),
            config=self.config,
            generator=generator,
            now_ms=self.now_ms,
            first_request=(member_number(name) << 56) + (timestamp_ms << 16),
            **self.options,
        )
        self.running[name] = replica
        self._notify_listener(name, "start")
        # A tick of no time makes the member apply the entries that it knows to be committed.
        self._process_ready(replica, replica.node.tick(0))

    # -- requests ----------------------------------------------------------------------------------

    def ask(self, name: str, request: Any) -> Ticket:
        """Send a request to a member; the returned ticket receives the answer when it is
        available.
        """
        replica = self._running.get(name)
        if self._new_entries and replica is not self._lockstep_leader:
            self._catch_up()
        if replica is None:
            ticket = Ticket(request)
            ticket.response = StoppedError()
        elif isinstance(request, MemberListRequest):
            ticket = Ticket(request)
            ticket.response = self._list_members(replica)
        elif isinstance(request, MoveLeaderRequest):
            ticket = Ticket(request)
            self._transfer_leadership(replica, ticket)
        elif isinstance(request, AT_LEADER):
            ticket = Ticket(request)
            self._lease_requests.append((name, ticket))
        else:
            ticket = replica.take(request, now_ms=self.now_ms)
            if self._commit_in_lockstep(replica):
                return ticket
        self.settle()
        return ticket

    def give_up(self, name: str, ticket: Ticket) -> None:
        """Time out a request. If the request was never proposed, it certainly has no effect, and
        the answer says so.

        (etcd answers "context deadline exceeded" here, which is less informative.)
        """
        was_never_proposed = not ticket.is_proposed and (
            isinstance(ticket.request, AT_LEADER) or type(ticket.request) in WRITES
        )
        ticket.response = NoLeaderError() if was_never_proposed else TimedOutError()
        for queue in (self._lease_requests, self._transfers):
            queue[:] = [(member, other) for member, other in queue if other is not ticket]
        if name in self.running:
            self.running[name].give_up(ticket)

    def _list_members(self, replica: Replica) -> MemberListResponse:
        def client_urls(name: str) -> tuple[str, ...]:
            return (f"{self.client_url}/k8sedu/{name}",) if self.client_url else ()

        members = tuple(
            MemberInfo(member_number(name), name, clientURLs=client_urls(name))
            for name in self.disks
        )
        response: MemberListResponse = replica.stamp_response(MemberListResponse(Header(), members))
        return response

    def _transfer_leadership(self, replica: Replica, ticket: Ticket) -> None:
        target = f"n{ticket.request.targetID}"
        if replica.node.role != "leader":
            ticket.response = NotLeaderError()
        elif target not in self.disks:
            ticket.response = BadTransfereeError()
        else:
            self._transfers.append((replica.name, ticket))
            self._process_ready(replica, replica.node.transfer_leadership(target))

    def _answer_leader_requests(self) -> None:
        """Forward lease requests to the leader on behalf of the members that received them, and
        answer requests for a leadership transfer that is now complete.
        """
        unanswered = []
        for name, ticket in self._lease_requests:
            receiver = self.running[name]
            leader = self.running.get(receiver.node.leader or "")
            if (
                leader is None
                or not leader.etcd.lessor.is_primary
                or leader.etcd.awaits_revocation(ticket.request, now_ms=self.now_ms)
            ):
                unanswered.append((name, ticket))
                continue
            try:
                response = leader.etcd.read(ticket.request, now_ms=self.now_ms)
                ticket.response = receiver.stamp_response(
                    response._replace(header=Header(receiver.etcd.store.revision))
                )
            except EtcdError as refusal:
                ticket.response = refusal
        self._lease_requests = unanswered
        for name, ticket in self._transfers:
            replica = self.running[name]
            if replica.node.leader == f"n{ticket.request.targetID}":
                ticket.response = replica.stamp_response(
                    MoveLeaderResponse(Header(replica.etcd.store.revision))
                )
        self._transfers = [
            (name, ticket) for name, ticket in self._transfers if ticket.response is None
        ]

    # -- time --------------------------------------------------------------------------------------

    def tick(self, *, now_ms: int) -> None:
        """Advance the clock of every member by one tick."""
        self._catch_up()
        self.now_ms = now_ms
        self.ticks += 1
        for replica in tuple(self.running.values()):
            self._process_ready(replica, replica.node.tick(1))
        self.settle()
        if self.ticks % LEASE_TICKS == 0:
            for replica in tuple(self.running.values()):
                replica.retry_requests()
                if replica.etcd.lessor.is_primary:
                    due = [Ticket(request) for request in replica.etcd.due(now_ms=now_ms)]
                    replica.unsent += due
                    self._internal_tickets += due
            self.settle()

    def own_answers(self) -> list[Ticket]:
        """Return the leader's own requests, such as revocations of leases, that were answered since
        the last call.
        """
        answered = [ticket for ticket in self._internal_tickets if ticket.response is not None]
        pending = [ticket for ticket in self._internal_tickets if ticket.response is None]
        self._internal_tickets = pending[-MAX_INTERNAL_TICKETS:]
        return answered

    def settle(self) -> None:
        """Deliver messages until none are left."""
        while True:
            while self._in_flight:
                self._deliver_message(self._in_flight.popleft())
            for replica in [member for member in self.running.values() if member.unsent]:
                for ready in replica.send(partial(self._can_reach, replica.name)):
                    self._process_ready(replica, ready)
            if not self._in_flight:
                break
        if self._lease_requests or self._transfers:
            self._answer_leader_requests()

    def _commit_in_lockstep(self, proposer: Replica) -> bool:
        """Commit a member's only waiting request without messages, if all members have the same
        log. Return False if that is not possible.

        The members' folders record each write, so a group with folders sends every message.
        """
        if (
            len(proposer.unsent) != 1
            or self._in_flight
            or self._lease_requests
            or self._transfers
            or self.cut_off
        ):
            return False
        leader = self._lockstep_leader or self._find_lockstep_leader()
        if leader is None or leader.node.log.last_index >= self._lockstep_end_index:
            return False
        proposal = proposer.take_write()
        if proposal is None:
            return False
        self._lockstep_leader = leader
        self._new_entries.append(lockstep.commit(leader.node, proposal))
        self._save_and_apply(leader, leader.node.output())
        # A follower answers its client only once it has applied the entry itself.
        if proposer is not leader or not self._followers_wait:
            self._catch_up()
        return True

    def _find_lockstep_leader(self) -> Replica | None:
        """Return the leader if all members are running and have the same log. Also set
        `_lockstep_end_index`.
        """
        replicas = self._running.values()
        leader = next((replica for replica in replicas if replica.node.role == "leader"), None)
        if leader is None or not self._is_in_memory or len(replicas) != len(self.disks):
            return None
        self._lockstep_end_index = self.policy.snapshot_count + min(
            [replica.node.snapshot.index for replica in replicas]
        )
        followers = [replica.node for replica in replicas if replica is not leader]
        return leader if lockstep.is_in_step(leader.node, followers) else None

    def _catch_up(self) -> None:
        """Let the followers copy the new entries."""
        leader = self._lockstep_leader
        if self._new_entries and leader is not None:
            entries = self._new_entries
            self._new_entries = []
            for replica in [self._running[name] for name in leader.node.progress]:
                if replica is not leader:
                    lockstep.follow(replica.node, leader.node, entries)
                    self._save_and_apply(replica, replica.node.output())

    def _can_reach(self, sender: str, receiver: str) -> bool:
        return receiver in self.running and (sender in self.cut_off) == (receiver in self.cut_off)

    def _deliver_message(self, message: Message) -> None:
        """Deliver a message. If it is for the leader but the receiver is not the leader, return it
        to the sender, which would otherwise wait in vain.

        That happens when a leader restarts immediately: it is no longer leader, but the others have
        not noticed.
        """
        receiver = self.running.get(message.receiver)
        sender = self.running.get(message.sender)
        if not self._can_reach(message.sender, message.receiver):
            receiver = None
        if receiver is not None and receiver.accepts(message):
            self._process_ready(receiver, receiver.receive(message))
        elif message.kind == "propose" and sender is not None:
            sender.take_dropped_proposals(message)

    def _process_ready(self, replica: Replica, ready: Ready) -> None:
        """Write first, then send, then apply: a member's promises must be on disk before others
        receive them.
        """
        if ready is NOTHING or self.running.get(replica.name) is not replica:
            return
        self._save_and_apply(replica, ready)

    def _save_and_apply(self, replica: Replica, ready: Ready) -> None:
        try:
            if ready.must_sync:
                self.disks[replica.name].save(ready)
            self._in_flight.extend(ready.messages)
            replica.absorb(ready, now_ms=self.now_ms)
            if ready.committed and self.policy.is_due(
                applied=replica.node.last_applied, last=replica.node.snapshot.index
            ):
                self.disks[replica.name].compact(
                    replica.snapshot(keep_entries=self.policy.catch_up_entries)
                )
        except OSError as error:
            self.stop(replica.name, why=f"its disk failed: {error.strerror or error}")
        for event in ready.events:
            self._notify_listener(replica.name, event.kind, **event.detail)
        if self.reports_entries and ready.committed:
            self._notify_listener(replica.name, "apply", entries=ready.committed)

    def _notify_listener(self, name: str, kind: str, **detail: Any) -> None:
        if self.told is not None:
            self.told(name, kind, detail)
