"""A cluster in real time: a group with a lock, a clock and, optionally, folders on disk.

`group` and `replica` answer all requests; this module adds the three things that a core must not
have. A lock, because requests arrive on many connections at once. A clock, for elections and
leases. And disks: with `folder`, each member stores its log and its snapshots there and flushes
them before it answers, so acknowledged writes survive `kill -9`.

A single member is a group of one. The members of a larger group run in one process and exchange
messages in memory, but each has its own Raft node, store and folder. So you can stop and start a
member while the others keep running.

Source: etcd 3.5, server/etcdserver/server.go (run), server/embed/config.go (ticks of 100 ms),
config.go (ReqTimeout: 7 s).
"""

import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple

from k8sedu import releases
from k8sedu.errors import K8sEduError
from k8sedu.etcd.api import (
    StatusRequest,
    WatchCancelRequest,
    WatchCreateRequest,
    WatchProgressRequest,
    WatchResponse,
)
from k8sedu.etcd.disk.release_file import read_release
from k8sedu.etcd.disk.snapshot import ETCD, SnapshotPolicy
from k8sedu.etcd.errors import EtcdError, NoLeaderError, StoppedError
from k8sedu.etcd.etcdserver.group import Disk, EventListener, Group, MemoryDisk
from k8sedu.etcd.etcdserver.replica import Replica, member_number
from k8sedu.etcd.etcdserver.server import TIMEOUT_MS, Server
from k8sedu.etcd.inspection.identity import LogOwner
from k8sedu.etcd.inspection.reconstruction import MemberError
from k8sedu.etcd.releases import Release
from k8sedu.etcd.serving.memberdir import MemberFolder
from k8sedu.etcd.serving.metrics import exposition
from k8sedu.etcd.wire.crc32c import crc32c
from k8sedu.host.files import check_data_folder
from k8sedu.raft.algorithm.config import Config

TICK_MS = 100
PROGRESS_TICKS = 6_000
"""Interval of progress notifications for idle watchers that requested them, in ticks: ten minutes.
"""
SIZES = (1, 3, 5)

type Journal = Callable[[Any, Any], None]
"""Called with every request and its response or error."""


class GroupSizeError(K8sEduError, ValueError):
    """A group cannot have this number of members."""


class Stream(NamedTuple):
    """A connection for watches to one member; it ends when the member stops."""

    replica: Replica
    number: int


class LiveGroup:
    """A running etcd. Without a `release`, data in `folder` keeps the one that it was served with.

    >>> from k8sedu.etcd.api import PutRequest
    >>> with LiveGroup() as live:
    ...     live.do(PutRequest("a", "1")).header.revision
    2

    Raises:
        GroupSizeError, MemberError, WalError: the number of members is not valid, or the folder
            contains other data.
    """

    def __init__(
        self,
        members: int = 1,
        *,
        folder: Path | None = None,
        release: str | None = None,
        journal: Journal | None = None,
        told: EventListener | None = None,
        policy: SnapshotPolicy = ETCD,
        tick_ms: int = TICK_MS,
        timeout_ms: int = TIMEOUT_MS,
        **sizes: Any,
    ) -> None:
        if members not in SIZES:
            raise GroupSizeError(
                f"got {members} members, expected {', '.join(map(str, SIZES))}: an even number"
                " adds no fault tolerance."
            )
        names = tuple(f"n{number}" for number in range(1, members + 1))
        self.journal = journal
        self.tick_ms = tick_ms
        self.timeout_ms = timeout_ms
        self.changed = threading.Condition()
        """Held while the group is used; notified after every event."""
        self._stopped = threading.Event()
        self._stream_count = 0
        self._started_s = time.monotonic()
        cluster_id = crc32c(",".join(names).encode())
        check_data_folder(folder)
        release = _find_release(folder, names) if release is None else release
        self.group = Group(
            _create_disks(folder, names, cluster_id, Release.parse(release)),
            config=Config.etcd(release=release),
            policy=policy,
            told=told,
            epoch_ms=time.time_ns() // 1_000_000,
            release=release,
            cluster_id=cluster_id,
            **sizes,
        )
        self._default_replica = next(iter(self.group.running.values()))
        # A new group need not wait for the timeout; members with newer logs refuse their votes.
        self.group.campaign(names[0])
        self._clock = threading.Thread(
            target=self._run_clock, name="k8sedu-etcd-clock", daemon=True
        )
        self._clock.start()

    def __enter__(self) -> LiveGroup:
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    @property
    def now_ms(self) -> int:
        """Milliseconds since the start, used for leases."""
        return int((time.monotonic() - self._started_s) * 1000)

    @property
    def server(self) -> Server:
        """The state machine of the default member: the leader, another running member, or the last
        one that ran.
        """
        self._default_replica = self._pick_default_replica() or self._default_replica
        return self._default_replica.etcd

    def _pick_default_replica(self) -> Replica | None:
        return self.group.leader() or next(iter(self.group.running.values()), None)

    # -- requests ----------------------------------------------------------------------------------

    def do(self, request: Any, *, member: str = "", requires_leader: bool = False) -> Any:
        """Answer any request except a watch; `member` selects the member, by default the leader.

        Raises:
            EtcdError: the request is rejected, or there was no leader or no majority for too long.
        """
        with self.changed:
            response = self._await_response(request, member, requires_leader=requires_leader)
            self._write_journal(request, response)
        if isinstance(response, EtcdError):
            raise response
        return response

    def _await_response(self, request: Any, member: str, *, requires_leader: bool) -> Any:
        group = self.group
        group.now_ms = self.now_ms
        try:
            replica = self._find_replica(member)
        except EtcdError as refusal:
            return refusal
        if requires_leader and replica.node.leader is None:
            return NoLeaderError()
        ticket = group.ask(replica.name, request)
        self.changed.notify_all()
        deadline_ms = self.now_ms + self.timeout_ms
        while ticket.response is None:
            remaining_ms = deadline_ms - self.now_ms
            if remaining_ms <= 0 or self._stopped.is_set():
                group.give_up(replica.name, ticket)
            else:
                self.changed.wait(min(remaining_ms, self.tick_ms) / 1000)
        return ticket.response

    def _write_journal(self, request: Any, response: Any) -> None:
        if self.journal is not None:
            self.journal(request, response)

    def _find_replica(self, member: str) -> Replica:
        """Return the member for a request.

        Raises:
            StoppedError: the named member is not running, or no member is.
        """
        replica = self.group.running.get(member) if member else self._pick_default_replica()
        if replica is None:
            raise StoppedError
        return replica

    def health(self, *, member: str = "", serializable: bool = False) -> str:
        """Return the reason why a member or the whole group cannot serve requests; empty if all is
        well. Serializable requests need no leader.
        """
        with self.changed:
            try:
                replica = self._find_replica(member)
            except StoppedError:
                return "STOPPED"
            if serializable or replica.node.leader in self.group.running:
                return ""
            return "RAFT NO LEADER"

    def metrics(self, *, member: str = "") -> str:
        """Return the metrics of a member for Prometheus.

        Raises:
            StoppedError: the member is not running.
        """
        status = self.do(StatusRequest(), member=member)
        with self.changed:
            return exposition(status, self._find_replica(member).etcd.store)

    # -- members -----------------------------------------------------------------------------------

    def start_member(self, name: str) -> None:
        """Restart a member from its disk.

        Raises:
            MemberNameError: the member does not exist, or is already running.
            MemberError, WalError, OSError: the member's folder can no longer be read.
        """
        with self.changed:
            self.group.now_ms = self.now_ms
            self.group.start(name)
            if len(self.group.disks) == 1:
                self.group.campaign(name)
            self.changed.notify_all()

    def stop_member(self, name: str) -> None:
        """Stop a member like `kill -9`: only its disk remains, and its watches end.

        Raises:
            MemberNameError: the member does not exist, or is already stopped.
        """
        with self.changed:
            self.group.stop(name)
            self.changed.notify_all()

    def standings(self) -> list[dict[str, Any]]:
        """Return the state of each member, for display."""
        with self.changed:
            return [self._describe_member(name) for name in self.group.disks]

    def _describe_member(self, name: str) -> dict[str, Any]:
        replica = self.group.running.get(name)
        if replica is None:
            return {"name": name, "status": "stopped", "why": self.group.problems.get(name, "")}
        node = replica.node
        store = replica.etcd.store
        indexes = {
            "last_index": node.last_index,
            "commit_index": node.commit_index,
            "last_applied": node.last_applied,
            "snapshot_index": node.snapshot.index,
        }
        return {
            "name": name,
            "status": "running",
            "role": node.role,
            "term": node.term,
            "leader": node.leader or "",
            **indexes,
            "revision": store.revision,
        }

    # -- watches -----------------------------------------------------------------------------------

    def open_stream(self, *, member: str = "") -> Stream:
        """Open a new connection for watches.

        Raises:
            StoppedError: the member is not running.
        """
        with self.changed:
            self._stream_count += 1
            return Stream(self._find_replica(member), self._stream_count)

    def watch(self, stream: Stream, request: Any) -> WatchResponse | None:
        """Handle a request on a watch stream, and return its response, if any."""
        hub = stream.replica.etcd.hub
        with self.changed:
            if isinstance(request, WatchCreateRequest):
                response = hub.create(request, stream=stream.number)
                self.changed.notify_all()
                return self._stamp_response(stream, response)
            if isinstance(request, WatchCancelRequest):
                canceled = hub.cancel(request.watch_id, stream=stream.number)
                return self._stamp_response(stream, canceled) if canceled else None
            assert isinstance(request, WatchProgressRequest)
            hub.progress(stream.number)
            self.changed.notify_all()
            return None

    def news(self, stream: Stream, *, timeout_s: float) -> list[WatchResponse] | None:
        """Wait for events on a stream, at most `timeout_s` seconds; return None if its member has
        stopped.
        """
        hub = stream.replica.etcd.hub
        name = stream.replica.name
        deadline_s = time.monotonic() + timeout_s
        with self.changed:
            while True:
                hub.sync()
                responses = hub.receive(stream.number)
                if responses or time.monotonic() >= deadline_s:
                    return [self._stamp_response(stream, response) for response in responses]
                if self.group.running.get(name) is not stream.replica:
                    return None
                self.changed.wait(max(deadline_s - time.monotonic(), 0))

    def close_stream(self, stream: Stream) -> None:
        """Close a stream after the connection ended."""
        with self.changed:
            stream.replica.etcd.hub.close(stream.number)

    def _stamp_response(self, stream: Stream, response: WatchResponse) -> WatchResponse:
        stamped_response: WatchResponse = stream.replica.stamp_response(response)
        return stamped_response

    # -- the clock ---------------------------------------------------------------------------------

    def _run_clock(self) -> None:
        ticks = 0
        before = self._read_progress()
        while not self._stopped.wait(self.tick_ms / 1000):
            ticks += 1
            with self.changed:
                self.group.tick(now_ms=self.now_ms)
                for ticket in self.group.own_answers():
                    self._write_journal(ticket.request, ticket.response)
                if ticks % PROGRESS_TICKS == 0:
                    for replica in self.group.running.values():
                        replica.etcd.hub.tick_progress()
                after = self._read_progress()
                if after != before or ticks % PROGRESS_TICKS == 0:
                    # not at every tick, because that would wake every open watch
                    self.changed.notify_all()
                before = after

    def _read_progress(self) -> dict[str, tuple[int, str | None]]:
        return {
            name: (replica.etcd.consistent_index, replica.node.leader)
            for name, replica in self.group.running.items()
        }

    def stop(self) -> None:
        """Stop the clock and all members."""
        self._stopped.set()
        with self.changed:
            self.changed.notify_all()
        if self._clock is not threading.current_thread():
            self._clock.join()
        with self.changed:
            for name in tuple(self.group.running):
                self.group.stop(name)


def _find_release(folder: Path | None, names: tuple[str, ...]) -> str:
    """Return the release of the stored data, or the default if there is none."""
    folders = _locate_members(folder, names).values() if folder else ()
    stored = (read_release(member_folder / "member") for member_folder in folders)
    return next(filter(None, stored), releases.ETCD)


def _locate_members(folder: Path, names: tuple[str, ...]) -> dict[str, Path]:
    return {name: folder / name if len(names) > 1 else folder for name in names}


def _create_disks(
    folder: Path | None, names: tuple[str, ...], cluster_id: int, release: Release
) -> dict[str, Disk]:
    """Create a disk for each member: in memory, in the folder itself for a single member, or in
    separate subfolders.
    """
    if folder is None:
        return {name: MemoryDisk(names) for name in names}
    has_one_member = (folder / "member").is_dir()
    has_several_members = (folder / "n1").is_dir()
    if (has_one_member and len(names) > 1) or (has_several_members and len(names) == 1):
        existing, requested = (
            ("several members", "one") if has_several_members else ("one member", "several")
        )
        raise MemberError(
            f"{folder}: the folder contains the data of {existing}, not {requested}; use the same"
            " --members as when you first started the cluster."
        )
    return {
        name: MemberFolder(
            member_folder, LogOwner(member_number(name), cluster_id), names, release=str(release)
        )
        for name, member_folder in _locate_members(folder, names).items()
    }
