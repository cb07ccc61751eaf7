"""One server in simulated time: a `Host` with a disk that may be slow, a clock and an inbox.

During a disk write or a pause, a server does nothing, and messages wait in its inbox; the next
write then covers all of them. A crash discards the node and keeps the `Storage`. The server counts
ticks on its own clock, which may run fast or slow; only the simulation knows the true time.
"""

from collections import deque
from collections.abc import Callable
from random import Random
from typing import Any, NamedTuple

from k8sedu.raft.algorithm.config import Config
from k8sedu.raft.algorithm.messages import Entry, Message
from k8sedu.raft.algorithm.node import Node
from k8sedu.raft.algorithm.ready import Ready
from k8sedu.raft.algorithm.rules import Rules
from k8sedu.raft.algorithm.state import NEVER_TICKS
from k8sedu.raft.algorithm.storage import Storage
from k8sedu.raft.drivers.host import Answer, Host
from k8sedu.raft.frames import EMPTY, freeze_follower_progress, node_frame, show_disk
from k8sedu.sim.script_runner import RunningLine
from k8sedu.trace import Frozen

EXACT_PPM = 1_000_000
"""The rate of an exact clock, in parts per million."""


class Waiting(NamedTuple):
    """A request that a leader has accepted but not yet answered."""

    term: int
    client: str
    serial: int


class Server(Host):
    """A host in simulated time."""

    generator: Random

    __slots__ = (
        "alarm_role",
        "alarm_ticks",
        "base_ticks",
        "base_us",
        "busy_until_us",
        "cached_log",
        "disk_us",
        "epoch",
        "frame_fields",
        "frame_key",
        "inbox",
        "log_key",
        "paused_us",
        "postponed",
        "priority",
        "rate_ppm",
        "slow_disks",
        "status",
        "tick_us",
        "unsaved",
        "values",
        "waiting",
        "wake_at_us",
        "write_batch",
    )

    def __init__(
        self,
        name: str,
        storage: Storage,
        *,
        config: Config,
        rules: Rules,
        generator: Random,
        tick_us: int,
        disk_us: tuple[int, int],
    ) -> None:
        self.tick_us = tick_us
        self.disk_us = disk_us
        self.rate_ppm = EXACT_PPM
        self.priority = 0
        self.slow_disks: dict[int, tuple[int, int]] = {}
        """Number of the fault → its write times; the newest fault applies."""
        self.paused_us = 0
        self.status = "up"
        self.epoch = 0
        """Increases with each crash and start, which invalidates pending alarms and writes."""
        super().__init__(name, storage, config=config, rules=rules, generator=generator)

    # -- start and crash ---------------------------------------------------------------------------

    def boot(self, *, now_us: int = 0) -> Node:
        """Start from disk; the state machine is rebuilt from the snapshot and, as entries are
        committed, from the log.
        """
        self.status = "up"
        self.epoch += 1
        # Real servers do not tick in step. With etcd's long ticks, aligned clocks would cause far
        # too many split votes.
        self.base_us = now_us - self.generator.randrange(self.tick_us)
        self.base_ticks = 0
        self.values: Frozen | None = None
        self.inbox: deque[tuple[int, Message]] = deque()
        self.waiting: dict[int, Waiting] = {}
        self.postponed: deque[tuple[RunningLine, Callable[[], object]]] = deque()
        """Requests of the scenario that wait for the end of a disk write."""
        self.busy_until_us: int | None = None
        self.unsaved: tuple[Ready, ...] = ()
        self.write_batch: list[Ready] | None = None
        """While the server processes its inbox, the results that the next disk write will cover;
        otherwise None.
        """
        self.wake_at_us: int | None = None
        self.alarm_ticks = NEVER_TICKS
        self.alarm_role = "follower"
        self.log_key = (-1, -1, -1)
        self.cached_log: tuple[Entry, ...] = ()
        self.frame_key: tuple[Any, ...] = ()
        self.frame_fields: dict[str, Any] = {}
        """The values of the last frame, changed in place: copying a dictionary is ten times faster
        than building it.
        """
        node = super().boot()
        node.stores_late = self.has_slow_disk
        node.priority = self.priority
        return node

    def crash(self) -> None:
        """Lose everything that is not on disk."""
        self.status = "stopped"
        self.epoch += 1
        self.inbox.clear()
        self.waiting.clear()
        self.reads.clear()
        self.postponed.clear()
        self.unsaved = ()
        self.busy_until_us = None
        self.wake_at_us = None

    @property
    def has_slow_disk(self) -> bool:
        """Whether a disk write takes time."""
        return bool(self.disk_us[1] or self.slow_disks)

    @property
    def write_range_us(self) -> tuple[int, int]:
        """The shortest and longest time of a disk write. The newest fault overrides older ones."""
        return next(reversed(self.slow_disks.values()), self.disk_us)

    def change_disk(self, cause: int, write_us: int | None) -> None:
        """Set the duration of disk writes for a fault with the number `cause`; None ends the effect
        of that fault.
        """
        if write_us is None:
            self.slow_disks.pop(cause, None)
        else:
            self.slow_disks[cause] = (write_us, write_us)
        self.node.stores_late = self.has_slow_disk

    @property
    def is_free(self) -> bool:
        """Whether the server can process the next message now."""
        return self.status == "up" and self.busy_until_us is None

    # -- its clock ---------------------------------------------------------------------------------

    def ticks_at(self, now_us: int) -> int:
        """Return what the server's clock shows at a true time."""
        local_us = (now_us - self.base_us) * self.rate_ppm // EXACT_PPM
        return self.base_ticks + local_us // self.tick_us

    def true_us(self, ticks: int) -> int:
        """Return the true time at which the server's clock reaches `ticks`."""
        local_us = (ticks - self.base_ticks) * self.tick_us
        # Round up, or an alarm would fire just before the tick that it waits for.
        return self.base_us + (local_us * EXACT_PPM + self.rate_ppm - 1) // self.rate_ppm

    def drift(self, *, ppm: int, now_us: int) -> None:
        """Speed up the clock by `ppm` microseconds per second from now on; a negative number slows
        it down.
        """
        self.base_ticks = self.ticks_at(now_us)
        self.base_us = now_us
        self.rate_ppm = EXACT_PPM + ppm

    def due_us(self) -> int | None:
        """Return the true time at which the server's next timer expires."""
        node = self.node
        wait_ticks = node.due_ticks()
        self.alarm_ticks = node.now_ticks + wait_ticks
        self.alarm_role = node.role
        return None if wait_ticks >= NEVER_TICKS else self.true_us(self.alarm_ticks)

    # -- its state machine -------------------------------------------------------------------------

    def apply(self, ready: Ready) -> list[Answer]:
        """Apply committed entries to the state machine, and return the answers for clients."""
        if ready.committed or ready.snapshot is not None:
            self.values = None  # the next frame must copy the machine's state again
        return super().apply(ready)

    def answers(self, entry: Entry, outcome: str) -> list[Answer]:
        """Return the answer only if this server accepted the request as leader, and the committed
        entry is the one that it wrote for this request.
        """
        waiting = self.waiting.pop(entry.index, None)
        # A later leader may have put a different command at this index; its term reveals that.
        if waiting is None or waiting.term != entry.term:
            return []
        return [Answer(waiting.client, waiting.serial, outcome)]

    # -- its frame -------------------------------------------------------------------------------

    def take_frame(self) -> Frozen:
        """Return the server's state as a frozen value; unchanged parts are shared with the last
        frame.
        """
        node = self.node
        log = node.log
        role = node.role
        log_key = (log.truncations, log.snapshot_index, log.last_index)
        if log_key != self.log_key:
            self.log_key = log_key
            self.cached_log = tuple(log.entries)
        if self.values is None:
            self.values = Frozen(self.machine.values)
        frame_key = (
            self.status,
            self.busy_until_us,
            role,
            node.term,
            node.voted_for,
            node.leader,
            node.membership,
            log.snapshot_index,
        )
        # A candidate's frame is always rebuilt, because its votes are not part of the key.
        if frame_key == self.frame_key and self.status == "up" and role in ("follower", "leader"):
            self._update_frame(node)
        else:
            self.frame_fields = dict(self._build_frame(node))
            self.frame_key = frame_key
        return Frozen(self.frame_fields)

    def _build_frame(self, node: Node) -> Frozen:
        is_up = self.status == "up"
        runs_timer = is_up and node.role != "leader" and node.is_voter
        sends_heartbeats = is_up and node.role == "leader"
        timer_due_us = self.true_us(node.deadline_ticks) if runs_timer else None
        heartbeat_due_us = self.true_us(node.heartbeat_due_ticks) if sends_heartbeats else None
        frame = node_frame(
            node,
            status=self.status,
            timer_due_us=timer_due_us,
            timer_total_us=node.timeout_ticks * self.tick_us,
            heartbeat_due_us=heartbeat_due_us,
            machine=self.values if is_up and self.values else EMPTY,
            log=self.cached_log,
            disk_busy_until_us=self.busy_until_us,
        )
        return show_disk(frame, node, self.storage) if self.status == "stopped" else frame

    def _update_frame(self, node: Node) -> None:
        """Update the frame if only the log, the timer or the leader's view of its followers may
        have changed.
        """
        fields = self.frame_fields
        fields["log"] = self.cached_log
        fields["machine"] = self.values
        fields["commit_index"] = node.commit_index
        fields["last_applied"] = node.last_applied
        fields["timer_total_us"] = node.timeout_ticks * self.tick_us
        if node.role == "leader":
            fields["next_index"], fields["match_index"], fields["progress"] = (
                freeze_follower_progress(
                    node, fields["next_index"], fields["match_index"], fields["progress"]
                )
            )
            fields["heartbeat_due_us"] = self.true_us(node.heartbeat_due_ticks)
        elif fields["timer_due_us"] is not None:
            fields["timer_due_us"] = self.true_us(node.deadline_ticks)
