"""The simulated environment of an etcd cluster: Raft's environment, with a store that applies
committed entries and answers clients.

Everything below the log is `k8sedu.raft.sim.world`, unchanged: messages, disks, timers, faults. The
additional work happens *after* each step of Raft, in the same order as in etcd: apply committed
entries, each as one step of the trace; answer waiting clients; start or stop the lessor if the
leader changed; send events to watchers; set the alarm for the next lease.

A client can send requests to any member. Members other than the leader forward writes to the
leader, and answer when they apply the entry from the log.

A client's request travels in the `context` of a message, as `CLIENT:SERIAL COMMAND`. Its *asker* is
the client to answer; an empty `RequestSender()` means that none waits. `cause` and `detail` are the
kind and the data of the step to record, so carrying out an empty `Ready()` records a step without
output from Raft. `member.standing()` returns a member's term, revisions and applied index for it.

Source: etcd 3.5, server/etcdserver/server.go (run, applyAll, revokeExpiredLeases), v3_server.go;
server/etcdserver/api/v3rpc/watch.go.
Left out: authentication.
"""

import json
from collections import deque
from collections.abc import Iterable, Sequence
from typing import Any, NoReturn

from k8sedu.etcd import commands, txn_trace
from k8sedu.etcd.agreement import Agreement, Applied
from k8sedu.etcd.api import (
    LeaseKeepAliveRequest,
    LeaseTimeToLiveRequest,
    TxnRequest,
)
from k8sedu.etcd.errors import (
    DeadlineError,
    EtcdError,
    NoSpaceError,
    ProposalDroppedError,
    TimedOutError,
)
from k8sedu.etcd.etcdserver.entry import kind_of, write_entry
from k8sedu.etcd.etcdserver.replica import (
    drops_writes,
    follow_leadership,
    is_local,
    proposal_target,
    request_of,
)
from k8sedu.etcd.invariants import INVARIANTS, check_frame
from k8sedu.etcd.sim import decision_record, lease_expiry, lease_requests, waiting, watching
from k8sedu.etcd.sim.client_protocol import SimulatedClient
from k8sedu.etcd.sim.command_lines import settle_answered, settle_applied
from k8sedu.etcd.sim.member import Member, RequestSender
from k8sedu.etcd.sim.step_details import answer_of, detail_of, spell_entries
from k8sedu.etcd.watch_options import is_stream_command
from k8sedu.raft.algorithm.messages import Entry, Message
from k8sedu.raft.algorithm.ready import Read, Ready
from k8sedu.raft.faults.orders import current_leader, turn_away
from k8sedu.raft.safety.invariants import Violation
from k8sedu.raft.sim.server import Server
from k8sedu.raft.sim.world import World
from k8sedu.sim import outcomes
from k8sedu.sim.script_runner import NO_LINE
from k8sedu.sim.seeds import stream
from k8sedu.trace import Frozen
from k8sedu.trace.script import Outcome

RAFT_ENTRY_STEPS = {"change": "member_change"}
"""Kind of entry that the store does not execute → the kind of its step."""

MEMBER_INVARIANTS = tuple(
    name for name, invariant in INVARIANTS.items() if invariant.scope == "member"
)
"""The invariants that read more of a member than its store."""

_MEMBER_STEP_KINDS = frozenset({"crash", "restart", "pause", "resume", "snapshot", "disk_written"})
"""Raft's kinds of steps whose details include the member's position."""


class Cluster(World):
    """All members, clients and messages in one run of a cluster."""

    def __init__(
        self,
        members: dict[str, Member],
        *,
        agreement: Agreement | None,
        snapshot_count: int,
        is_strict: bool,
        **raft: Any,
    ) -> None:
        super().__init__({**members}, **raft)
        self.is_strict = is_strict
        """Whether membership changes that endanger the majority are refused."""
        self.races = stream(self.seed, "races")
        """The random numbers that decide which waiting message a member handles first."""
        self._unapplied: dict[str, RequestSender] = {}
        """The ID of each write that no member has applied yet → its client."""
        self.members = members
        self.agreement = agreement
        self.snapshot_count = snapshot_count
        self.people: dict[str, SimulatedClient] = {}
        """The clients by name."""
        self._checked: dict[str, Frozen] = {}
        """Member → its last frame that passed the invariants."""
        self._valid_changes: deque[tuple[Frozen | None, Frozen]] = deque(maxlen=4)
        """The latest changes of a store that passed the invariants, as (before, after)."""

    def add_client(self, client: SimulatedClient) -> None:
        """Add a client."""
        self.people[client.name] = self.clients[client.name] = client

    # -- the trace ---------------------------------------------------------------------------------

    def record(self, kind: str, actor: str, **detail: Any) -> None:
        """Record a step; for a member, with its term and revision."""
        if kind in _MEMBER_STEP_KINDS and actor in self.members:
            detail = self.members[actor].standing() | detail
            self._record_decision(self.members[actor], kind)
        if kind == "restart":
            self._checked.pop(actor, None)  # its store is rebuilt, and may be slightly behind
        super().record(kind, actor, **detail)

    def _record_decision(self, member: Member, kind: str) -> None:
        if kind == "crash":
            decision_record.record_crash(member)
        elif kind == "restart":
            decision_record.record_start(member)
        elif kind == "snapshot":  # `_snapshot_if_due` does not come this way
            decision_record.record_snapshot(member, "script", snapshot_count=self.snapshot_count)

    def record_member(self, member: Member, kind: str, /, **detail: Any) -> None:
        """Record a step of a member, with a new frame."""
        if self.has_frames:
            self.touch(member)
        member_detail = {
            "member": member.name,
            "term": member.node.term,
            "revision": member.etcd.store.revision,
        }
        super().record(kind, member.name, **{**member_detail, **detail})
        if self.agreement is not None and self.has_frames:
            self._check_member_frame(member, is_new=kind == "snapshot_installed")

    def _check_member_frame(self, member: Member, *, is_new: bool) -> None:
        """Check the invariants of a member's store after the last step."""
        frame = self.frame().nodes[member.name]
        previous = None if is_new else self._checked.get(member.name)
        self._checked[member.name] = frame
        if (
            previous is not None
            and frame.store is previous.store
            and frame.leases is previous.leases
        ):
            return
        # All members make the same changes to their stores, so each change is checked only once.
        change = (previous and previous.store, frame.store)
        is_known = change in self._valid_changes
        violation = check_frame(frame, previous, names=MEMBER_INVARIANTS if is_known else None)
        if violation is not None:
            self.judge(f"{violation.name}: at {member.name}, {violation.message}")
        if not is_known:
            self._valid_changes.appendleft(change)

    def report_violation(self, server: Server, violation: Violation | None) -> None:
        """End the run at a violation of Raft's invariants, which know entries only as data."""
        if violation is not None and self.checker is not None:
            committed = (commit.entry for commit in self.checker.history.committed.values())
            message = spell_entries(violation.message, (*committed, *server.node.log.entries))
            violation = violation._replace(message=message)
        super().report_violation(server, violation)

    def judge(self, complaint: str) -> None:
        """End the run if an invariant is violated; `complaint` contains its name and the
        description.
        """
        if complaint:
            self._stop_at_violation(*complaint.split(": ", 1))

    def _stop_at_violation(self, name: str, message: str) -> NoReturn:
        self.is_over = True
        super().record("violation", "", invariant=name, message=message)
        self.stop()

    # -- requests ----------------------------------------------------------------------------------

    def _deliver_message(self, server: Server, message: Message, number: int) -> None:
        if message.kind != "propose":
            super()._deliver_message(server, message, number)
            return
        server.node.now_ticks = server.ticks_at(self.now_us)
        waiting.take_forwarded_write(self, self.members[server.name], message, number)

    def _handle_request(self, server: Server, message: Message, number: int) -> None:
        member = self.members[server.name]
        session, _, command = message.context.partition(" ")
        client, _, serial = session.partition(":")
        line = self.people[client].sources.get(serial, NO_LINE)
        sender = RequestSender(client, serial, self.people[client].deadline_us, line)
        detail: dict[str, Any] = {
            **member.standing(),
            "message": number,
            "sender": message.sender,
            "client": client,
            "command": command,
        }
        if is_stream_command(command):
            self.carry_out(member, Ready(), "receive_client_request", detail)
            options = self.people[client].watch_options
            watching.take(self, member, sender, command, requires_leader=options.requires_leader)
        else:
            self.ask(
                member,
                commands.parse(command),
                sender,
                cause="receive_client_request",
                detail=detail,
                message=message,
            )

    def ask(
        self,
        member: Member,
        request: Any,
        asker: RequestSender,
        *,
        cause: str,
        detail: dict[str, Any],
        message: Message | None = None,
    ) -> None:
        """Process a client's request on a member."""
        try:
            request = member.etcd.prepare(request)
            if member.etcd.quota.is_exceeded_by(request):
                # The write is refused, and the alarm NOSPACE goes into the log instead.
                decision_record.record_quota(member)
                self.submit(
                    member, member.etcd.alarm(), RequestSender(), cause=cause, detail=detail
                )
                self.answer(member, asker, NoSpaceError())
                return
            if member.etcd.is_write(request):
                self.submit(member, request, asker, cause=cause, detail=detail)
                return
        except EtcdError as refusal:
            self.carry_out(member, Ready(), cause, {**detail, "accepted": False})
            self.answer(member, asker, refusal)
            return
        if isinstance(request, LeaseKeepAliveRequest | LeaseTimeToLiveRequest):
            lease_requests.take(
                self, member, request, asker, cause=cause, detail=detail, message=message
            )
        elif self._is_serializable(request) and message is not None:
            waiting.read_locally(self, member, request, asker, cause=cause, detail=detail)
        elif message is not None:
            context = f"{member.next_request_id()} {message.context}"
            waiting.confirm_read(self, member, context, cause=cause, detail=detail)

    def _is_serializable(self, request: Any) -> bool:
        """Return whether a member answers a read without asking the leader."""
        if isinstance(request, TxnRequest):
            return is_local(request)
        return getattr(request, "serializable", True)

    def order(self, line: str, name: str | None) -> Outcome:
        """Send a request to a member, by default the leader, without a client that waits for the
        answer.
        """
        server = self.servers[name] if name is not None else current_leader(self)
        if server is None or not server.is_free:
            return turn_away(self, server, line, lambda: self.order(line, name), name or "")
        source = self.script.line
        source.settle(outcomes.waiting("no_answer_yet"))
        member = self.members[server.name]
        member.node.now_ticks = member.ticks_at(self.now_us)
        self.ask(
            member,
            commands.parse(line),
            RequestSender(line=source),
            cause="client_request",
            detail={**member.standing(), "command": line},
        )
        return source.outcome

    def submit(
        self,
        member: Member,
        request: Any,
        asker: RequestSender,
        *,
        cause: str,
        detail: dict[str, Any],
    ) -> None:
        """Append a request to the log; members other than the leader forward it. Without a leader,
        the request waits. During a transfer, the leader refuses it.
        """
        request_id = member.next_request_id()
        detail = {**detail, "request": request_id}
        if drops_writes(member.node):
            error = ProposalDroppedError()
            detail |= {"accepted": False, "why": str(error), "transferee": member.node.transferee}
            self.carry_out(member, Ready(), cause, detail)
            self.answer(member, asker, error)
            return
        member.askers[request_id] = asker
        if asker.client or asker.line:
            self._unapplied[request_id] = asker
        if asker.client:
            waiting.arm_write_timeout(self, member, request_id)
        if proposal_target(member.node) is None:
            member.unsent[request_id] = request
            self.carry_out(member, Ready(), cause, {**detail, "accepted": True, "waits": True})
        else:
            self.send_write(member, request_id, request, cause=cause, detail=detail)

    def send_write(
        self, member: Member, request_id: str, request: Any, *, cause: str, detail: dict[str, Any]
    ) -> None:
        """Append a request to the leader's log, or forward it to the leader."""
        node = member.node
        data = write_entry(request_id, request)
        target = proposal_target(node)
        if target == node.id:
            self.carry_out(
                member,
                node.propose(data),
                cause,
                {**detail, "accepted": True, "index": node.last_index},
            )
        else:
            assert target is not None
            proposal = Message("propose", member.name, target, node.term, context=data)
            self.carry_out(
                member,
                Ready(messages=(proposal,)),
                cause,
                {**detail, "accepted": True, "to": target},
            )

    def answer(
        self, member: Member, asker: RequestSender, response: Any, *, index: int = 0
    ) -> None:
        """Send the response to a client."""
        if asker.client:
            if isinstance(response, TimedOutError | DeadlineError):
                decision_record.record_timeout(member, asker, now_us=self.now_us)
                self.touch(member)
            detail = {**answer_of(response), "member": member.name, "index": index}
            detail.setdefault("revision", member.etcd.store.revision)
            text = json.dumps(detail, ensure_ascii=False, separators=(",", ":"))
            context = f"{asker.serial} {text}"
            term = member.node.term
            self.send((Message("client_reply", member.name, asker.client, term, context=context),))
        elif asker.line:
            settle_answered(asker.line, "", answer_of(response))

    def answer_read(self, member: Member, request: Any, asker: RequestSender) -> None:
        """Answer a read from the member's store."""
        try:
            response = member.etcd.read(request, now_ms=member.clock_ms(self.now_us))
        except EtcdError as refusal:
            response = refusal
        self.answer(member, asker, response)

    # -- after each step of Raft -------------------------------------------------------------------

    def carry_out(self, server: Server, ready: Ready, cause: str, detail: dict[str, Any]) -> None:
        """Carry out Raft's output, and then the resulting work for the store."""
        member = self.members[server.name]
        if member.node.log.snapshot_index:
            decision_record.record_sent_snapshots(member, ready, self.members)
        super().carry_out(server, ready, cause, detail)
        self._follow_up(member)

    def _write_to_disk(self, server: Server, readies: Sequence[Ready]) -> bool:
        is_written = super()._write_to_disk(server, readies)
        if not is_written:
            decision_record.record_write(self.members[server.name], now_us=self.now_us)
            self.touch(server)
        return is_written

    def _apply_committed(self, server: Server, ready: Ready) -> None:
        # `_follow_up` applies the entries later, each as one step of the trace.
        self.members[server.name].pending.append(ready)

    def wake_up(self, server: Server) -> None:
        """Continue after a disk write or a pause, including the leases."""
        member = self.members[server.name]
        waiting.sort_inbox(member, self.races)
        expired = lease_expiry.take_missed_expiries(self, member)
        super().wake_up(server)
        for request in expired:
            lease_expiry.propose_update(self, member, request)
        self._follow_up(member)
        self.arm_leases(member)

    def _queue_message(self, server: Server, message: Message, number: int) -> None:
        """Answer what needs no disk during a disk write: reads from the member's own data, and
        keep-alives if the member does not first make sure that it still leads.
        """
        member = self.members[server.name]
        command = message.context.partition(" ")[2]
        needs_no_disk = command.endswith(" serializable") or (
            command.startswith("keep_alive ")
            and member.etcd.lessor.is_primary
            and not member.doubts_leadership(self.now_us)
        )
        if member.status == "up" and message.kind == "client_request" and needs_no_disk:
            self._handle_request(member, message, number)
        else:
            super()._queue_message(server, message, number)

    def _follow_up(self, member: Member) -> None:
        if member.status != "up":
            return
        self._follow_leadership(member)
        waiting.send_writes(self, member)
        if member.pending:
            self._apply_pending(member)
        if member.held_keep_alives:
            lease_requests.retry_held(self, member)
        if not member.is_ready:
            waiting.finish_restart(self, member)

    def _apply_pending(self, member: Member) -> None:
        while member.pending:
            ready = member.pending.popleft()
            if ready.snapshot is not None:
                member.restore(ready.snapshot)
                decision_record.record_install(member, ready.snapshot.index)
                self.record_member(
                    member, "snapshot_installed", **member.standing(), index=ready.snapshot.index
                )
            self._apply_entries(member, ready.committed)
            self._answer_due_reads(member, ready.reads)
        watching.send_watch_events(self, member)
        self._snapshot_if_due(member)
        self.arm_leases(member)

    def _apply_entries(self, member: Member, entries: Iterable[Entry]) -> None:
        """Apply committed entries. Those that the store already has, as after a restart, are
        skipped, and share one step.
        """
        skipped = []
        for entry in entries:
            if entry.index <= member.etcd.consistent_index:
                skipped.append(entry.index)
                continue
            if skipped:
                self._record_skipped(member, skipped)
            self._apply_one(member, entry)
        if skipped:
            self._record_skipped(member, skipped)

    def _record_skipped(self, member: Member, skipped: list[int]) -> None:
        """Record a step for these indexes, and empty the list."""
        self.record_member(
            member, "entries_skipped", **member.standing(), first=skipped[0], last=skipped[-1]
        )
        skipped.clear()

    def _apply_one(self, member: Member, entry: Entry) -> None:
        request_id, request = request_of(entry)
        previous_revision = member.etcd.store.revision
        txn_record = (
            txn_trace.trace_after_comparisons(member.etcd.store, request)
            if isinstance(request, TxnRequest)
            else None
        )
        response = member.apply_entry(entry, now_us=self.now_us)
        if (entry.term, entry.index) in member.recovered:
            decision_record.record_replay(member, entry.index)
        revision = member.etcd.store.revision
        kind = (
            kind_of(request)
            if request is not None
            else RAFT_ENTRY_STEPS.get(entry.kind, "empty_entry")
        )
        entry_detail = {
            "index": entry.index,
            "term": entry.term,
            "revision": revision,
            "changed": revision > previous_revision,
            "request": request_id,
        }
        if kind == "member_change":
            entry_detail["change"] = entry.data
        writer = self._unapplied.pop(request_id, None) or RequestSender()
        if writer.client and not self.people[writer.client].waits_for(writer.serial):
            # The write takes effect although its client has stopped waiting.
            entry_detail["late_for"] = (writer.client, int(writer.serial))
        entry_detail |= detail_of(request, response, txn_record, revision=revision)
        settle_applied(writer.line, entry_detail)
        with writer.line.acting():
            self.record_member(member, kind, **entry_detail)
        if self.agreement is not None:
            applied = Applied.of(entry, request_id, previous_revision, member.etcd.store)
            self.judge(self.agreement.check_applied_entry(member.name, applied))
        sender = member.askers.pop(request_id, None)
        if sender is not None:
            self.answer(member, sender, response, index=entry.index)
        if member.held_keep_alives:
            lease_requests.answer_revoked(self, member)

    def _answer_due_reads(self, member: Member, new: tuple[Read, ...]) -> None:
        applied = member.etcd.consistent_index
        reads = [*member.reads, *new]
        member.reads = [read for read in reads if read.index > applied]
        for read in reads:
            # A read that has timed out is no longer in `reading`.
            if read.index <= applied and member.reading.pop(read.context, 0):
                _, session, command = read.context.split(" ", 2)
                client, _, serial = session.partition(":")
                self.answer_read(member, commands.parse(command), RequestSender(client, serial))

    def _snapshot_if_due(self, member: Member) -> None:
        """Write a snapshot after `snapshot_count` entries, and drop the log before it."""
        last_applied = member.node.last_applied
        if (
            self.snapshot_count
            and member.is_free
            and last_applied - member.storage.snapshot.index >= self.snapshot_count
            and member.etcd.consistent_index == last_applied
        ):
            snapshot = member.compact()
            decision_record.record_snapshot(
                member, "snapshot_count", snapshot_count=self.snapshot_count
            )
            self.record_member(member, "snapshot", **member.standing(), index=snapshot.index)

    # -- leases ------------------------------------------------------------------------------------

    def _follow_leadership(self, member: Member) -> None:
        if member.node.leader not in (None, member.known_leader):
            member.known_leader = member.node.leader
            # Only the winner notes the time, so only its timeouts blame the previous leader.
            if member.known_leader == member.name:
                member.elected_us = self.now_us
        lessor = member.etcd.lessor
        election_ms = member.config.election_ticks_min * member.tick_us // 1000
        change = follow_leadership(
            member.node, lessor, now_ms=member.clock_ms(self.now_us), election_ms=election_ms
        )
        if change:
            self.record_member(
                member, change, leases=tuple(lease.lease_id for lease in lessor.leases)
            )
            self.arm_leases(member)

    def arm_leases(self, member: Member) -> None:
        """Schedule the leader's next check for expired leases."""
        lease_expiry.arm_alarm(self, member)
