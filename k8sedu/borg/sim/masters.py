"""The five replicas in simulated time: elections, the replicated log, and a new master's first
seconds.

The servers are those of `k8sedu.raft`. The winner of an election must first read its state before
it works as the master (`rebuild_us`). This takes some seconds in a small cell and almost a minute
in a large one.

Source: Verma et al., EuroSys 2015, section 3.1: a failover takes about 10 s, up to a minute in a
large cell. The phases are our model: replicas wait 6 to 10 s for a silent leader (the paper gives
only the total), votes take milliseconds, and the new master needs 4 s plus 0.24 ms for
each machine and task, or about a minute for 10,000 machines with 200,000 tasks.
Left out: lost messages, which lessons 1 to 3 cover.
"""

from collections.abc import Callable, Iterable, Mapping
from typing import Any, NamedTuple

import simpy

from k8sedu.borg.master.borgmaster import CellState, Outcome
from k8sedu.borg.master.checkpoint import Checkpoint
from k8sedu.borg.sim.observer import NO_OBSERVER, Observer
from k8sedu.raft.algorithm.config import Config
from k8sedu.raft.sim.replicas import Replicas
from k8sedu.sim.network import Network, Sides, find_sides

TICK_US = 100_000
CONFIG = Config(
    election_ticks_min=60,
    election_ticks_max=100,
    heartbeat_ticks=10,
    pre_vote=True,
    check_quorum=True,
)
REBUILD_US = 4_000_000
REBUILD_US_PER_OBJECT = 240
LAN = Network(delay_ms=(0.5, 1.5))
RECORDED_EVENTS = frozenset(
    {"election_timeout", "grant_vote", "become_candidate", "become_leader", "restore_snapshot"}
)
"""The events of a Raft server that become steps of the trace."""

type EventCallback = Callable[[str, str, Mapping[str, Any]], None]


class Applied(NamedTuple):
    """A committed change: the replica that applied it first, its position and line in the log, and
    its outcome.
    """

    replica: str
    position: int
    line: str
    outcome: Outcome


def rebuild_us(objects: int) -> int:
    """Return the time that a new master needs to read a state with this number of machines and
    tasks.

    >>> rebuild_us(30), rebuild_us(210_000)
    (4007200, 54400000)
    """
    return REBUILD_US + REBUILD_US_PER_OBJECT * objects


class Masters:
    """The replicas of one Borgmaster.

    Args:
        env: the simulation environment, with times in microseconds.
        state: creates the initial state of the cell, once for each replica.
        on_event: called with (kind, replica, detail) for elections and failures, and when a new
            master is ready.
        on_commit: called once for each change, when the first replica applies it.
        observer: sees each change that is proposed.
    """

    def __init__(
        self,
        env: simpy.Environment,
        names: Iterable[str],
        state: Callable[[], CellState],
        *,
        seed: int,
        on_event: EventCallback,
        on_commit: Callable[[Applied], None],
        config: Config = CONFIG,
        observer: Observer = NO_OBSERVER,
    ) -> None:
        self.env = env
        self.told = on_event
        self._observer = observer
        self.settled = on_commit
        self.names = tuple(names)
        self.group = Replicas(
            env, self.names, machine=state, seed=seed, config=config, tick_us=TICK_US, network=LAN
        )
        self.group.on_event = self._handle_raft_event
        self.group.on_applied = self._handle_applied_entry
        self.position = 0
        """Position of the last applied change in the log."""
        self.ready: str | None = None
        """The replica that is the working master."""
        self.leading: dict[str, int] = {}
        """Replica that believes it is the leader → its term."""
        self.worked = False
        """Whether there has been a master before. The first one has no state to read."""
        self.sides = self._find_sides()
        """The groups of replicas whose links to each other are intact."""

    def start(self) -> None:
        """Start the replicas. The first one starts an election at once, so that a run begins with a
        master.
        """
        self.group.start()
        self.group.campaign(self.names[0])

    def state_of(self, name: str) -> CellState:
        """Return a replica's copy of the cell's state."""
        machine = self.group.members[name].machine
        assert isinstance(machine, CellState)
        return machine

    @property
    def state(self) -> CellState | None:
        """The working master's copy of the state."""
        return self.state_of(self.ready) if self.ready else None

    def propose(self, line: str) -> bool:
        """Ask the working master to append a change to the log. It takes effect when a majority has
        stored it. Return False if there is no working master.
        """
        has_master = self.ready is not None and self.ready == self.group.leader
        is_appended = has_master and self.group.propose(line) is not None
        self._observer.see_proposal(line, is_lost=not is_appended)
        return is_appended

    def is_up(self, name: str) -> bool:
        """Return whether a replica is running."""
        return self.group.members[name].is_up

    # -- failures ----------------------------------------------------------------------------------

    def crash(self, name: str) -> bool:
        """Stop a replica, but keep the data on its disk. Return False if the replica was already
        down.
        """
        if not self.is_up(name):
            return False
        self.group.crash(name)
        self.told("replica_down", name, {"leader": name in self.leading})
        self._stop_leading(name)
        return True

    def restart(self, name: str) -> bool:
        """Start a replica from its checkpoint; the other replicas send the newer changes. Return
        False if the replica was already up.
        """
        if self.is_up(name):
            return False
        self.group.restart(name)
        disk = self.group.members[name].storage
        self.told("replica_up", name, {"snapshot": disk.snapshot.index, "log": len(disk.entries)})
        return True

    def partition(self, groups: Iterable[Iterable[str]]) -> None:
        """Divide the replicas into groups that cannot communicate. Replicas that are not listed
        form a group of their own.
        """
        frozen_groups = tuple(tuple(group) for group in groups)
        self.group.partition(frozen_groups)
        self.sides = self._find_sides()
        self.told("partition", "", {"groups": frozen_groups})

    def heal(self) -> None:
        """Connect all replicas again."""
        self.group.heal()
        self.sides = self._find_sides()
        self.told("heal", "", {})

    def _find_sides(self) -> Sides:
        return find_sides(self.names, frozenset(self.group.wire.blocked))

    # -- checkpoints -------------------------------------------------------------------------------

    def compact(self) -> None:
        """Write a checkpoint on each running replica: a snapshot of its state replaces the log so
        far.
        """
        for name, member in self.group.members.items():
            applied_index = member.node.last_applied
            if member.is_up and applied_index > member.storage.snapshot.index:
                member.compact()
                if name == self.ready:
                    self.told(
                        "checkpoint",
                        name,
                        {"index": applied_index, "changes": self.state_of(name).changes},
                    )

    def checkpoint(self, name: str) -> Checkpoint:
        """Return the checkpoint on a replica's disk, up to the last committed change that the
        replica has applied.
        """
        member = self.group.members[name]
        applied_entries = [
            entry for entry in member.storage.entries if entry.index <= member.node.last_applied
        ]
        return Checkpoint(
            member.storage.snapshot.data,
            tuple(entry.data for entry in applied_entries if entry.kind == "normal" and entry.data),
        )

    # -- events of the replicas --------------------------------------------------------------------

    def _handle_raft_event(self, name: str, kind: str, detail: Mapping[str, Any]) -> None:
        if kind == "become_leader":
            self._start_leading(name, detail["term"])
        elif kind == "become_follower":
            self._stop_leading(name)
        if kind in RECORDED_EVENTS:
            self.told(kind, name, detail)

    def _start_leading(self, name: str, term: int) -> None:
        self.leading[name] = term
        objects = self.state_of(name).objects
        wait_us = rebuild_us(objects) if self.worked else 0
        self.env.timeout(wait_us).callbacks.append(
            lambda _: self._finish_rebuild(name, term, objects)
        )

    def _finish_rebuild(self, name: str, term: int, objects: int) -> None:
        """Make a replica the working master, unless it has lost its leadership in the meantime."""
        if self.is_up(name) and self.leading.get(name) == term:
            self.ready = name
            self.worked = True
            self.told("master_ready", name, {"term": term, "objects": objects})

    def _stop_leading(self, name: str) -> None:
        self.leading.pop(name, None)
        if self.ready == name:
            self.ready = None
            self.told("master_lost", name, {})

    def _handle_applied_entry(self, name: str, position: int, line: str, outcome: object) -> None:
        if position > self.position:
            self.position = position
            assert isinstance(outcome, Outcome)
            self.settled(Applied(name, position, line, outcome))
