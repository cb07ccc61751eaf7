"""A replicated master: a few Raft servers inside another system's simulation, with any state
machine above the log.

A cluster manager needs only a leader and a log that a majority agrees on; without a majority, its
state must not change. So this driver adds the servers to an existing simulation, delivers their
messages, and reports applied entries. It records no trace; the owner decides which steps to record.

    replicas = Replicas(env, ["mgr1", "mgr2", "mgr3"], machine=Store, seed=7)
    replicas.on_applied = lambda name, index, data, outcome: …
    replicas.propose("…")

Source: etcd-io/raft README ("Usage"), the order of saving, sending and applying.
Left out: slow disks, clock drift and membership changes; see `world`.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import partial
from random import Random
from typing import Any, Protocol

import simpy
from simpy.events import URGENT

from k8sedu.raft.algorithm.config import Config
from k8sedu.raft.algorithm.messages import Message, Snapshot
from k8sedu.raft.algorithm.node import Node, NotLeaderError
from k8sedu.raft.algorithm.ready import Ready
from k8sedu.raft.algorithm.state import NEVER_TICKS
from k8sedu.raft.algorithm.storage import Storage
from k8sedu.raft.drivers.host import Host
from k8sedu.sim.network import Network, Wire, links_between
from k8sedu.sim.seeds import stream

LAN = Network(delay_ms=(0.3, 1.2))
"""The network within one building."""


class StateMachine(Protocol):
    """The state machine above the log: the machine receives each committed entry once, in order,
    and its state can be saved and loaded.
    """

    def apply(self, data: str) -> object:
        """Apply one entry, and return the result."""

    def dump(self) -> str:
        """Return the whole state as a string."""

    def load(self, data: str) -> None:
        """Load a saved state; an empty string is the initial state."""


class Member(Host):
    """One server: a host with its state machine and its timer."""

    machine: StateMachine

    def __init__(
        self,
        name: str,
        storage: Storage,
        *,
        machine: Callable[[], StateMachine],
        config: Config,
        generator: Random,
    ) -> None:
        self.new_machine = machine
        self.is_up = True
        self.epoch = 0
        """Number of restarts; events from before a restart are ignored."""
        self.started_us = 0
        self.wake_us: int | None = None
        super().__init__(name, storage, config=config, generator=generator)

    def start_machine(self) -> None:
        """Create the state machine from the snapshot."""
        self.machine = self.new_machine()
        self.machine.load(self.storage.snapshot.data)


class Replicas:
    """The servers of one replicated master.

    Args:
        env: the simulation in which the servers run, with time in microseconds.
        names: the names of the servers.
        machine: creates an empty state machine for each server.
        seed: seed of the election timeouts and the network.
        tick_us: length of a timer tick.
        compact_every: number of applied entries after which a server replaces them with a snapshot;
            0 for never.
    """

    def __init__(
        self,
        env: simpy.Environment,
        names: Sequence[str],
        *,
        machine: Callable[[], StateMachine],
        seed: int,
        config: Config = Config(),
        tick_us: int = 1_000,
        network: Network = LAN,
        compact_every: int = 0,
    ) -> None:
        self.env = env
        self.tick_us = tick_us
        self.compact_every = compact_every
        self.wire = Wire(network)
        self.network_rng = {name: stream(seed, "network", name) for name in names}
        initial = Snapshot(index=0, term=0, voters=tuple(names))
        self.members = {
            name: Member(
                name,
                Storage(initial),
                machine=machine,
                config=config,
                generator=stream(seed, "timers", name),
            )
            for name in names
        }
        self.on_applied: Callable[[str, int, str, object], None] = _do_nothing
        """Called with (server, index, entry, result of the state machine) for each entry that a
        server applies.
        """
        self.on_event: Callable[[str, str, Mapping[str, Any]], None] = _do_nothing
        """Called with (server, kind, detail) for internal events: `become_leader`,
        `become_follower`, `election_timeout`, …
        """
        self.messages = 0

    def start(self) -> None:
        """Start all servers."""
        for member in self.members.values():
            self._start_member(member)

    # -- queries --------------------------------------------------------------------------

    @property
    def leader(self) -> str | None:
        """The running leader with the highest term. This leader may not know yet that it has lost
        its followers.
        """
        leaders = [
            member
            for member in self.members.values()
            if member.is_up and member.node.role == "leader"
        ]
        return max(leaders, key=lambda member: member.node.term).name if leaders else None

    @property
    def has_quorum(self) -> bool:
        """Whether a majority is up."""
        return 2 * sum(member.is_up for member in self.members.values()) > len(self.members)

    def propose(self, data: str) -> int | None:
        """Append an entry on the leader, and return its index; return None if there is no leader.
        If the entry is committed, `on_applied` is called.
        """
        leader = self.leader
        if leader is None:
            return None
        member = self.members[leader]
        index = member.node.last_index + 1
        try:
            self._call_node(member, lambda node: node.propose(data))
        except NotLeaderError:
            return None
        return index

    def campaign(self, name: str) -> None:
        """Start an election on a server now, so that a run can begin with a leader."""
        self._call_node(self.members[name], lambda node: node.campaign())

    # -- faults ------------------------------------------------------------------------------------

    def crash(self, name: str) -> None:
        """Crash a server; it keeps its disk."""
        member = self.members[name]
        member.is_up = False
        member.epoch += 1

    def restart(self, name: str) -> None:
        """Restart a crashed server from its disk."""
        member = self.members[name]
        if not member.is_up:
            member.boot()
            self._start_member(member)

    def partition(self, groups: Iterable[Sequence[str]]) -> None:
        """Cut the links between these groups; the remaining servers form a group of their own."""
        self.wire.cut(links_between(tuple(groups), nodes=tuple(self.members)), cause="partition")

    def heal(self) -> None:
        """Restore all links."""
        self.wire.heal()

    # -- internals ---------------------------------------------------------------------------------

    def _start_member(self, member: Member) -> None:
        member.is_up = True
        member.epoch = member.epoch + 1
        member.wake_us = None
        member.started_us = int(self.env.now)
        self._set_alarm(member)

    def _call_node(self, member: Member, call: Callable[[Node], Ready]) -> None:
        """Update a server's clock, call it, and carry out the result."""
        member.node.now_ticks = (int(self.env.now) - member.started_us) // self.tick_us
        self._carry_out(member, call(member.node))

    def _carry_out(self, member: Member, ready: Ready) -> None:
        """Write, send, apply. A callback may crash the server; the rest is then skipped."""
        member.write(ready)
        for message in ready.messages:
            self._send_message(message)
        if ready.snapshot is not None:
            member.restore(ready.snapshot)
        epoch = member.epoch
        self._set_alarm(member)
        for kind, detail in ready.events:
            self.on_event(member.name, kind, detail)
        if member.epoch != epoch:
            return
        # `execute` applies one entry per iteration, so a crash leaves the rest unapplied.
        for entry, outcome in member.execute(ready.committed):
            self.on_applied(member.name, entry.index, entry.data, outcome)
            if member.epoch != epoch:
                return
        applied_count = member.node.last_applied - member.storage.snapshot.index
        if self.compact_every and applied_count >= self.compact_every:
            member.compact()

    def _send_message(self, message: Message) -> None:
        self.messages += 1
        now_us = int(self.env.now)
        generator = self.network_rng[message.sender]
        for delivery in self.wire.plan(message.sender, message.receiver, now_us, generator):
            if not delivery.lost:
                self._call_later(delivery.due_us - now_us, partial(self._deliver_message, message))

    def _deliver_message(self, message: Message) -> None:
        member = self.members[message.receiver]
        if member.is_up and not self.wire.is_blocked(message.sender, message.receiver):
            self._call_node(member, lambda node: node.step(message))

    def _set_alarm(self, member: Member) -> None:
        """Schedule a call for the server's next timer."""
        wait_ticks = member.node.due_ticks()
        if wait_ticks >= NEVER_TICKS:
            return
        due_us = member.started_us + (member.node.now_ticks + wait_ticks) * self.tick_us
        # A postponed timer keeps its pending call: `_run_alarm` notices that it is early.
        if member.wake_us is None or due_us < member.wake_us or member.wake_us <= int(self.env.now):
            member.wake_us = due_us
            delay_us = max(0, due_us - int(self.env.now))
            self._call_later(delay_us, partial(self._run_alarm, member, member.epoch, due_us))

    def _call_later(self, delay_us: int, action: Callable[[], None]) -> None:
        """Call a function after a delay, without a process, which a checkpoint cannot restore."""

        def start_timer(_: simpy.Event) -> None:
            self.env.timeout(delay_us).callbacks.append(lambda _: action())

        # Like a process, the timer starts after the current event. Saved runs have that order.
        start = self.env.event()
        start._ok = True
        start.callbacks.append(start_timer)
        self.env.schedule(start, URGENT)

    def _run_alarm(self, member: Member, epoch: int, due_us: int) -> None:
        # The server may have crashed in the meantime, or another call may have replaced this one.
        if member.epoch != epoch or member.wake_us != due_us:
            return
        member.wake_us = None
        member.node.now_ticks = (int(self.env.now) - member.started_us) // self.tick_us
        if member.node.due_ticks() > 0:
            self._set_alarm(member)
        else:
            self._call_node(member, lambda node: node.tick(0))


def _do_nothing(*_: object) -> None:
    """The default callback, which does nothing."""
