"""The simulated environment of Raft servers: time, the network between them, and the trace.

SimPy keeps the time (`k8sedu.sim.agenda`). Each message is one event at its arrival, and each
server has one alarm for its next timer. Every event has the same three consequences: the core is
called, its `Ready` is carried out (write, then send, then apply), and a step is recorded.

Faults act after all other events of the same microsecond. So a run with one more fault is identical
up to that moment, and a fork changes only the future.
"""

from collections.abc import Sequence
from random import Random
from typing import Any, NamedTuple, Protocol

from k8sedu.raft.algorithm.messages import MESSAGE_NAMES, Message
from k8sedu.raft.algorithm.node import NotLeaderError
from k8sedu.raft.algorithm.ready import NOTHING, Ready
from k8sedu.raft.faults.endings import Judge, settle_lines
from k8sedu.raft.frames import message_frame
from k8sedu.raft.safety.checker import Checker
from k8sedu.raft.safety.invariants import Violation
from k8sedu.raft.sim.server import Server, Waiting
from k8sedu.sim.agenda import Agenda
from k8sedu.sim.network import Wire
from k8sedu.sim.network_faults import Drops
from k8sedu.sim.recorder import Recorder
from k8sedu.sim.script_runner import NO_LINE, RunningLine, ScriptRunner
from k8sedu.sim.seeds import stream
from k8sedu.trace import Frozen

NEVER = 1 << 62
"""An index that no log reaches."""

RECEIVE = {kind: f"receive_{kind}" for kind in MESSAGE_NAMES}
"""Kind of message → the kind of step for its arrival."""


class Flight(NamedTuple):
    """A message in flight."""

    message: Message
    number: int
    due_us: int
    why_lost: str
    """The reason why the message will be lost; empty if it arrives."""
    line: RunningLine = NO_LINE
    """The line of the script that drops it."""


class Receiver(Protocol):
    """A receiver of messages that is not a server, such as a client."""

    frame: Frozen | None
    """The last frame; None if it is out of date."""

    def start(self) -> None:
        """Start the receiver."""

    def receive(self, message: Message, number: int) -> None:
        """Handle a message."""

    def take_frame(self) -> Frozen:
        """Return the receiver's state as a frozen value."""
        ...

    def reads_anywhere(self, command: str) -> bool:
        """Return whether any server may answer the command."""
        ...


class World(Agenda):
    """All servers, clients and messages of one run."""

    def __init__(
        self,
        servers: dict[str, Server],
        *,
        wire: Wire,
        seed: int,
        recorder: Recorder,
        checker: Checker | None,
    ) -> None:
        super().__init__()
        self.servers = servers
        self.wire = wire
        self.seed = seed
        self.recorder = recorder
        self.checker = checker
        self.has_frames = recorder.frames
        self.clients: dict[str, Receiver] = {}
        self.flights: dict[int, Flight] = {}
        self.network_rng: dict[str, Random] = {
            name: stream(seed, "network", name) for name in servers
        }
        self.disk_rng: dict[str, Random] = {name: stream(seed, "disk", name) for name in servers}
        self.script = ScriptRunner(recorder, lambda: self.now_us)
        self.awaited: dict[RunningLine, Judge] = {}
        self.drop_next: Drops = {}
        self.network = wire.network
        self.network_overrides: dict[int, dict[str, Any]] = {}
        """The number of a fault → the network settings that it has changed."""
        self.sent = 0
        self.is_over = False
        self._touched = dict(servers)  # servers whose frame is out of date
        self._node_frames: dict[str, Frozen] = {}
        self._message_frames: dict[str, Frozen] = {}
        self._sent_before_step = 0
        self._passed: tuple[Frozen, ...] = ()  # messages that came and went since the last step
        self._client_frames: Frozen | None = None
        self._frame: Frozen | None = None

    # -- messages ----------------------------------------------------------------------------------

    def send(self, messages: Sequence[Message]) -> None:
        """Send the messages of one server; the network decides when, whether and how often each
        arrives.
        """
        for message in messages:
            sender = message.sender
            receiver = message.receiver
            if self.drop_next and (lines := self.drop_next.get((message.kind, sender, receiver))):
                self._start_flight(message, self.now_us, "dropped on purpose", lines.pop(0))
                continue
            for delivery in self.wire.plan(sender, receiver, self.now_us, self.network_rng[sender]):
                why_lost = self._why_lost(sender, receiver) if delivery.lost else ""
                self._start_flight(message, delivery.due_us, why_lost)

    def _start_flight(
        self, message: Message, due_us: int, why_lost: str, line: RunningLine = NO_LINE
    ) -> None:
        """Schedule a message's arrival. A lost message travels, too, so that views can show it."""
        self.sent += 1
        number = self.sent
        flight = Flight(message, number, due_us, why_lost, line)
        self.flights[number] = flight
        if self.has_frames:
            self._message_frames[str(number)] = message_frame(
                message, number, sent_us=self.now_us, due_us=due_us, lost=why_lost != ""
            )
            self._frame = None
        self.after(due_us - self.now_us, self._on_arrival, flight)

    def _why_lost(self, sender: str, receiver: str) -> str:
        return "partition" if self.wire.is_blocked(sender, receiver) else "lost by the network"

    def _on_arrival(self, flight: Flight) -> None:
        message = flight.message
        number = flight.number
        if self.flights.get(number) is not flight:
            # A fault has dropped or delayed the message since this arrival was scheduled.
            return
        self.forget(number)
        server = self.servers.get(message.receiver)
        if flight.why_lost:
            flight.line.act(self.lose, flight, flight.why_lost)
        elif server is None:
            self.clients[message.receiver].receive(message, number)
        elif self.wire.is_blocked(message.sender, message.receiver):
            # The partition began while the message was in flight.
            self.lose(flight, "partition")
        elif server.is_free:
            self._deliver_message(server, message, number)
        elif server.status == "stopped":
            self.lose(flight, "receiver is down")
        else:
            self._queue_message(server, message, number)

    def _queue_message(self, server: Server, message: Message, number: int) -> None:
        """Keep a message for a server that is paused or writes to its disk."""
        server.inbox.append((number, message))

    def forget(self, number: int) -> None:
        """Remove a message in flight."""
        del self.flights[number]
        if self.has_frames:
            message = self._message_frames.pop(str(number))
            if number > self._sent_before_step:
                self._passed += (message,)
            self._frame = None

    def delay(self, number: int, by_us: int) -> None:
        """Delay a message in flight."""
        old = self.flights[number]
        flight = old._replace(due_us=old.due_us + by_us)
        # The arrival that is already scheduled will find a different flight and do nothing.
        self.flights[number] = flight
        if self.has_frames:
            self._message_frames[str(number)] = self._message_frames[str(number)].evolve(
                due_us=flight.due_us
            )
            self._frame = None
        self.after(flight.due_us - self.now_us, self._on_arrival, flight)

    def lose(self, flight: Flight, why: str, *, kind: str = "message_lost") -> None:
        """Record that a message is lost."""
        message = flight.message
        self.record(
            kind,
            message.receiver,
            message=flight.number,
            message_kind=message.kind,
            sender=message.sender,
            why=why,
        )

    # -- a server receives a message ---------------------------------------------------------------

    def _deliver_message(self, server: Server, message: Message, number: int) -> None:
        # Idle servers are not ticked, so the clock has to catch up first.
        server.node.now_ticks = server.ticks_at(self.now_us)
        if message.kind == "client_request":
            self._handle_request(server, message, number)
            return
        ready = server.node.step(message)
        detail: dict[str, Any] = {"message": number, "sender": message.sender, "term": message.term}
        if message.reject:
            detail["reject"] = True
        if message.entries:
            detail["entries"] = len(message.entries)
        self.carry_out(server, ready, RECEIVE[message.kind], detail)

    def _handle_request(self, server: Server, message: Message, number: int) -> None:
        client = message.sender
        command = message.context
        # A request looks like "c1:7 x=4": client, serial number, operation.
        session, _, _ = command.partition(" ")
        _, _, serial_text = session.partition(":")
        serial = int(serial_text)
        accepted = server.node.role == "leader" and server.node.transferee is None
        if not accepted and server.node.leader and self.clients[client].reads_anywhere(command):
            # A follower can serve a read once its leader has sent a read index (thesis §6.4).
            accepted = True
        detail = {"message": number, "sender": client, "command": command, "accepted": accepted}
        if not accepted:
            self.carry_out(server, Ready(), "receive_client_request", detail)
            # Redirect the client to the leader, if this server knows one (thesis §6.2).
            self.reply(server, client, serial, reject=True, text=server.node.leader or "")
        elif command.endswith("?"):
            ready = server.node.read(command)
            if ready.reads and server.config.lease_reads:
                detail["lease"] = True
            self.carry_out(server, ready, "receive_client_request", detail)
        else:
            self.propose(
                server,
                command,
                waiting=Waiting(server.node.term, client, serial),
                cause="receive_client_request",
                detail=detail,
            )

    def propose(
        self,
        server: Server,
        command: str,
        *,
        waiting: Waiting | None,
        cause: str,
        detail: dict[str, Any],
    ) -> None:
        """Append a command on a leader; the client gets its reply when the command is applied."""
        index = server.node.last_index + 1
        if waiting is not None:
            server.waiting[index] = waiting
        try:
            ready = server.node.propose(command)
        except NotLeaderError as error:
            server.waiting.pop(index, None)
            self.carry_out(
                server, Ready(), cause, {**detail, "accepted": False, "leader": error.leader}
            )
            return
        self.carry_out(server, ready, cause, {**detail, "index": index})

    def reply(
        self, server: Server, client: str, serial: int, *, reject: bool = False, text: str = ""
    ) -> None:
        """Reply to a client: with the result, or with the name of the server that the client should
        try instead.
        """
        message = Message(
            "client_reply",
            sender=server.name,
            receiver=client,
            term=server.node.term,
            reject=reject,
            context=f"{serial} {text}".rstrip(),
        )
        self.send([message])

    # -- handling the output of the core -----------------------------------------------------------

    def carry_out(self, server: Server, ready: Ready, cause: str, detail: dict[str, Any]) -> None:
        """Write, send, apply, set the alarm, and write the trace."""
        node = server.node
        if self.has_frames:
            self.touch(server)
        if not self._write_or_batch(server, ready):
            # A vote or an acknowledgment must not leave before it is on disk (Figure 2).
            # `_finish_write` or `_process_batch` does the rest.
            self._record_steps(server, ready, cause, detail)
            return
        self.send(ready.messages)
        if ready.committed or ready.reads or server.reads or ready.snapshot is not None:
            self._apply_committed(server, ready)
        # Most messages postpone the election timer, which needs no new alarm: `_on_alarm` notices
        # that it is early. Only a shorter timeout or a new role brings a timer forward.
        may_be_earlier = node.deadline_ticks < server.alarm_ticks or node.role != server.alarm_role
        if may_be_earlier or server.wake_at_us is None:
            self.arm(server)
        self._record_steps(server, ready, cause, detail)
        # In all other cases, nothing has changed that an invariant depends on.
        if ready.events or ready.entries or ready.hard_state is not None or node.role == "leader":
            self._check_invariants(server)
        if ready.entries and node.stores_late:
            self._count_own_log(server)

    def _record_steps(
        self, server: Server, ready: Ready, cause: str, detail: dict[str, Any]
    ) -> None:
        """Record the cause of a call, if any, and its events, all with the same frame."""
        frame = self._take_step_frame() if self.has_frames and (cause or ready.events) else None
        if cause:
            self.recorder.record(self.now_us, cause, server.name, detail, frame)
        for event in ready.events:
            self.recorder.record(self.now_us, event.kind, server.name, event.detail, frame)
            if self.awaited:
                settle_lines(self, server, event.kind)

    def _write_or_batch(self, server: Server, ready: Ready) -> bool:
        """Write to disk now, or together with the rest of the inbox; return whether it is done."""
        if server.write_batch is not None:
            # Even a reply that writes nothing may depend on entries earlier in the batch.
            server.write_batch.append(ready)
            return False
        if not ready.must_sync:
            return True
        return self._write_to_disk(server, [ready])

    def _write_to_disk(self, server: Server, readies: Sequence[Ready]) -> bool:
        """Write to disk; return False if the rest has to wait for the disk."""
        delay_us = self._disk_delay_us(server) if server.has_slow_disk else 0
        if not delay_us:
            for ready in readies:
                server.write(ready)
            return True
        server.busy_until_us = self.now_us + delay_us
        server.unsaved = self._work_during_write(server, readies)
        self.touch(server)  # the steps of a batch were recorded before its write began
        self.after(delay_us, self._on_disk_done, (server, server.epoch))
        return False

    def _work_during_write(self, server: Server, readies: Sequence[Ready]) -> tuple[Ready, ...]:
        """Do the work that need not wait for the disk, and return the rest.

        A leader sends its entries while it writes them itself, so that all disks work at the same
        time (thesis §10.2.1). Every server applies committed entries that are on its disk already.
        """
        is_leader = server.node.role == "leader"
        first_unsaved = min(
            (ready.entries[0].index for ready in readies if ready.entries), default=NEVER
        )
        if any(ready.snapshot is not None for ready in readies):
            # No entry can be applied before the snapshot that it follows.
            first_unsaved = 0
        deferred = []
        for ready in readies:
            if is_leader and ready.messages:
                self.send(ready.messages)
            count = sum(1 for entry in ready.committed if entry.index < first_unsaved)
            if count or ready.reads:
                self._apply_committed(
                    server, Ready(committed=ready.committed[:count], reads=ready.reads)
                )
            messages = () if is_leader else ready.messages
            deferred.append(
                ready._replace(messages=messages, committed=ready.committed[count:], reads=())
            )
        return tuple(deferred)

    def _send_and_apply(self, server: Server, readies: Sequence[Ready]) -> None:
        """Send the messages of results that are now on disk, and apply their committed entries."""
        for ready in readies:
            if ready.messages:
                self.send(ready.messages)
        for ready in readies:
            if ready.committed or ready.reads or server.reads or ready.snapshot is not None:
                self._apply_committed(server, ready)

    def _apply_committed(self, server: Server, ready: Ready) -> None:
        """Apply committed entries to the state machine, and reply to the clients."""
        for client, serial, text in server.apply(ready):
            self.reply(server, client, serial, text=text)

    def _disk_delay_us(self, server: Server) -> int:
        low_us, high_us = server.write_range_us
        if low_us == high_us:
            return low_us
        return self.disk_rng[server.name].randrange(low_us, high_us + 1)

    def _on_disk_done(self, write: tuple[Server, int]) -> None:
        server, epoch = write
        if server.epoch == epoch:  # otherwise the server crashed during the write
            self.wake_up(server)

    def _finish_write(self, server: Server) -> None:
        readies = server.unsaved
        server.unsaved = ()
        server.busy_until_us = None
        for ready in readies:
            server.write(ready)
        self.touch(server)
        self._send_and_apply(server, readies)
        self.record(
            "disk_written", server.name, entries=sum(len(ready.entries) for ready in readies)
        )
        self._check_invariants(server)
        self._count_own_log(server)

    def _count_own_log(self, server: Server) -> None:
        """Let a leader count itself toward the majority for entries that are now on its disk."""
        ready = server.node.stored()
        if ready is not NOTHING:
            self.carry_out(server, ready, "", {})

    def wake_up(self, server: Server) -> None:
        """Continue after a disk write or a pause: first the confirmed write, then the inbox, then
        the timers.
        """
        is_written = server.busy_until_us is not None and server.busy_until_us <= self.now_us
        if server.status == "up" and is_written:
            self._finish_write(server)
        while server.is_free and (server.postponed or server.inbox):
            if server.has_slow_disk:
                self._process_batch(server)
            else:
                self._process_next(server)
        if server.is_free:
            self.arm(server)

    def _process_next(self, server: Server) -> None:
        if server.postponed:
            line, retry = server.postponed.popleft()
            line.act(retry)
        else:
            number, message = server.inbox.popleft()
            self._deliver_message(server, message, number)

    def _process_batch(self, server: Server) -> None:
        """Process all messages that have arrived, and write the result at once. A new term or vote
        ends the batch, because it must be on disk before the next one.
        """
        batch: list[Ready] = []
        server.write_batch = batch
        while server.postponed or server.inbox:
            self._process_next(server)
            if batch and (batch[-1].hard_state is not None or batch[-1].snapshot is not None):
                break
        server.write_batch = None
        must_sync = any(ready.must_sync for ready in batch)
        if not must_sync or self._write_to_disk(server, batch):
            self._send_and_apply(server, batch)
            self._check_invariants(server)
            self._count_own_log(server)

    def _check_invariants(self, server: Server) -> None:
        if self.checker is not None:
            self.report_violation(server, self.checker.observe(server.node))

    def report_violation(self, server: Server, violation: Violation | None) -> None:
        """End the run if the checker has found a violation at this server."""
        if violation is not None:
            self.is_over = True
            self.record(
                "violation", server.name, invariant=violation.name, message=violation.message
            )
            self.stop()

    # -- timers ------------------------------------------------------------------------------------

    def arm(self, server: Server) -> None:
        """Set the alarm for the server's next timer."""
        due_us = server.due_us()
        if due_us is None:
            return
        due_us = max(due_us, self.now_us)  # a timer can expire during a pause or a disk write
        if server.wake_at_us is None or due_us < server.wake_at_us:
            server.wake_at_us = due_us
            self.after(due_us - self.now_us, self._on_alarm, (server, server.epoch))

    def _on_alarm(self, alarm: tuple[Server, int]) -> None:
        server, epoch = alarm
        # An alarm cannot be canceled, so it also fires after a crash or after it was replaced.
        if server.epoch != epoch or server.wake_at_us != self.now_us:
            return
        server.wake_at_us = None
        if not server.is_free:
            return  # wake_up sets the alarm again
        server.node.now_ticks = server.ticks_at(self.now_us)
        if server.node.due_ticks() > 0:
            # The timer was restarted after this alarm had been set.
            self.arm(server)
            return
        self.carry_out(server, server.node.tick(0), "", {})

    # -- the trace ---------------------------------------------------------------------------------

    def record(self, kind: str, actor: str, **detail: Any) -> None:
        """Add a step to the trace, with the current frame."""
        frame = self._take_step_frame() if self.has_frames else None
        self.recorder.record(self.now_us, kind, actor, detail, frame)

    def _take_step_frame(self) -> Frozen:
        """Return the frame for a step. With it, the trace has every message sent so far."""
        frame = self.frame()
        self._sent_before_step = self.sent
        self._passed = ()
        return frame

    def touch(self, server: Server) -> None:
        """Mark a server as changed, so that the next frame shows its new state."""
        self._touched[server.name] = server
        self._frame = None

    def touch_clients(self) -> None:
        """Mark the clients as changed."""
        self._client_frames = None
        self._frame = None

    def redraw(self) -> None:
        """Mark everything besides the servers as changed."""
        self._frame = None

    def frame(self) -> Frozen:
        """Return the whole state as a frozen value; unchanged parts are shared with earlier
        frames.
        """
        if self._frame is not None:
            return self._frame
        for name, server in self._touched.items():
            self._node_frames[name] = server.take_frame()
        self._touched.clear()
        if self._client_frames is None:
            self._client_frames = Frozen(
                {name: client.frame or client.take_frame() for name, client in self.clients.items()}
            )
        self._frame = Frozen(
            {
                "nodes": Frozen(self._node_frames),
                "messages": Frozen(self._message_frames),
                "passed": self._passed,
                "blocked": self.wire.blocked,
                "clients": self._client_frames,
            }
        )
        return self._frame

    def clear(self) -> None:
        """Break the reference cycles with clients and pending events, so that the memory is freed
        at once.
        """
        self.env.__dict__.clear()
        self.__dict__.clear()

    def start(self) -> None:
        """Set all alarms and write the first step."""
        for server in self.servers.values():
            self.arm(server)
        for client in self.clients.values():
            client.start()
        self.record("start", "")
