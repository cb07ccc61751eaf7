"""The etcd cluster that stores the data of the API servers. Its members form a Raft group, so a
write needs a leader and a majority.

An API server is connected to one member. It reads from this member, and its writes go through the
Raft group. Without a leader, every write in the cluster fails, but containers keep running.

Source: etcd 3.6; kubernetes, staging/src/k8s.io/apiserver/pkg/storage/storagebackend (one client
for all endpoints).
Left out: linearizable reads, which contact the leader first. Without a leader, users' commands fail
as if they used linearizable reads (`kube.sim.connection`).
"""

from typing import Any

from k8sedu.etcd.api import (
    CompactionRequest,
    KeyValue,
    RangeResponse,
    Text,
    TxnRequest,
    TxnResponse,
)
from k8sedu.etcd.disk.snapshot import ETCD, SnapshotPolicy
from k8sedu.etcd.errors import EtcdError
from k8sedu.etcd.etcdserver.group import Group, MemoryDisk
from k8sedu.etcd.revision import Revision
from k8sedu.etcd.store.mvcc import Store
from k8sedu.kube.api.errors import ServerTimeoutError
from k8sedu.kube.apiserver.storage import ETCD_RELEASE
from k8sedu.kube.sim.component import ComponentContext
from k8sedu.raft.algorithm.config import ETCD_CONFIG
from k8sedu.trace import Frozen

TICK_US = 100_000
PREFIX = "etcd-"
ENTRIES_PER_OBJECT = 2
"""The number of log entries between two snapshots of a large cluster, for each of its objects."""


class Etcd:
    """The members of the etcd cluster and their leader."""

    def __init__(
        self, cluster: ComponentContext, members: int, *, policy: SnapshotPolicy = ETCD
    ) -> None:
        self.cluster = cluster
        self._policy = policy
        self.names = tuple(f"{PREFIX}{number}" for number in range(1, members + 1))
        voters = tuple(map(_raft_name, self.names))
        self.group = Group(
            {name: MemoryDisk(voters) for name in voters},
            config=ETCD_CONFIG,
            seed=cluster.seed,
            told=self._on_member_event,
            # An observer must see when a follower would have copied each entry.
            followers_wait=not cluster.recording.observers,
            release=ETCD_RELEASE,
            policy=policy,
        )
        self.group.reports_entries = bool(cluster.recording.observers)
        self.disk_ms = dict.fromkeys(self.names, 0)
        """Member → the additional duration of a write to its disk."""
        self._is_ticking = False
        self._frame: Frozen | None = None
        """The cached frame, which is valid until a member or the leader changes."""
        self.group.campaign(voters[0])

    @property
    def leader(self) -> str:
        """The leader, or an empty string if there is none."""
        leader = self.group.leader()
        if leader is None or leader.name in self.group.cut_off or not self._has_majority():
            return ""
        return _member_name(leader.name)

    @property
    def commit_ms(self) -> int:
        """The additional duration of a write because of slow disks. Only the fastest majority of
        the members counts.
        """
        return sorted(self.disk_ms.values())[len(self.names) // 2]

    def space_snapshots(self, objects: int) -> None:
        """Write snapshots less often while there are many objects. A snapshot copies all of them,
        so at a fixed interval each write would cost O(objects).
        """
        if self.group.running:  # reading this brings the followers up to date under the old policy
            count = max(self._policy.snapshot_count, ENTRIES_PER_OBJECT * objects)
            self.group.policy = self._policy._replace(snapshot_count=count)

    def works(self, name: str) -> bool:
        """Return whether this member is running and can be reached."""
        return self.is_running(name) and self.is_reachable(name)

    def is_running(self, name: str) -> bool:
        """Return whether the process of this member is running."""
        return _raft_name(name) in self.group.running

    def is_reachable(self, name: str) -> bool:
        """Return whether this member is connected to the network."""
        return _raft_name(name) not in self.group.cut_off

    def cut_off(self, name: str, *, is_back: bool = False) -> None:
        """Disconnect a running member from the network, or reconnect it."""
        self._frame = None
        member = {_raft_name(name)}
        self.group.cut_off = self.group.cut_off - member if is_back else self.group.cut_off | member
        disconnected = [peer for peer in self.names if _raft_name(peer) in self.group.cut_off]
        self._on_member_event(
            _raft_name(name), "heal" if is_back else "partition", {"cut_off": disconnected}
        )
        self._start_ticking()

    def start(self, name: str) -> None:
        """Restart a member with the data on its disk."""
        if _raft_name(name) not in self.group.running:
            self.group.start(_raft_name(name))
            self._start_ticking()

    def stop(self, name: str) -> None:
        """Stop a member. If this member was the leader, the others notice that its heartbeats are
        missing.
        """
        if _raft_name(name) in self.group.running:
            self.group.stop(_raft_name(name))
            self._start_ticking()

    def ask(self, member: str, request: Any) -> Any:
        """Send a request to a member and return the response.

        Raises:
            ServerTimeoutError: there is no leader or no majority.
            EtcdError: etcd rejects the request.
        """
        ticket = self.group.ask(_raft_name(member), request)
        if ticket.response is None:
            self.group.give_up(_raft_name(member), ticket)
        if isinstance(ticket.response, EtcdError):
            raise ServerTimeoutError("etcdserver: request timed out")
        return ticket.response

    def frame(self) -> Frozen:
        """Return the running members, the leader and its term."""
        if self._frame is None:
            leader = self.group.leader()
            self._frame = Frozen(
                members=Frozen({name: self.works(name) for name in self.names}),
                leader=self.leader,
                term=leader.node.term if leader else 0,
            )
        return self._frame

    def _is_stable(self) -> bool:
        """Return whether every running member follows a running leader. If so, nothing changes
        without a request.
        """
        reachable = [
            replica
            for name, replica in self.group.running.items()
            if name not in self.group.cut_off
        ]
        names = {replica.name for replica in reachable}
        return self._has_majority() and all(replica.node.leader in names for replica in reachable)

    def _has_majority(self) -> bool:
        return 2 * sum(map(self.works, self.names)) > len(self.names)

    def _start_ticking(self) -> None:
        """Run Raft's timers only while a member is missing. While all members are running, the
        leader's heartbeats reach them, so it remains the leader.
        """
        if not self._is_ticking:
            self._is_ticking = True
            self.cluster.later(TICK_US, self._tick)

    def _tick(self) -> None:
        self.group.tick(now_ms=self.cluster.now_ms)
        self._is_ticking = not self._is_stable()
        if self._is_ticking:
            self.cluster.later(TICK_US, self._tick)

    def _on_member_event(self, member: str, kind: str, detail: dict[str, Any]) -> None:
        for observer in self.cluster.recording.observers:
            observer.on_etcd(_member_name(member), kind, detail)
        if kind not in {"commit", "apply"}:
            self._frame = None
        if kind == "become_leader":
            self.cluster.recording.note("elected", _member_name(member), term=detail.get("term", 0))


class EtcdClient:
    """The store of an API server: a connection to one of the running members."""

    def __init__(self, etcd: Etcd, member: str) -> None:
        self._etcd = etcd
        self._member = member
        self._raft_name = _raft_name(member)

    def __getattr__(self, name: str) -> Any:
        """Forward all other attributes to the member's own store, from which clients read."""
        return getattr(self._store, name)

    # the most frequent ones are defined here, because `__getattr__` takes ten times as long

    @property
    def revision(self) -> int:
        """Like `Store.revision`."""
        return self._store.revision

    @property
    def compact_revision(self) -> int:
        """Like `Store.compact_revision`."""
        return self._store.compact_revision

    @property
    def news(self) -> list[tuple[Revision, KeyValue]]:
        """Like `Store.news`."""
        return self._store.news

    def get(self, key: Text, **options: int) -> KeyValue | None:
        """Like `Store.get`."""
        return self._store.get(key, **options)

    def at(self, key: bytes, main: int) -> KeyValue | None:
        """Like `Store.at`."""
        return self._store.at(key, main)

    def range(self, key: Text, range_end: Text = b"", **options: Any) -> RangeResponse:
        """Like `Store.range`."""
        return self._store.range(key, range_end, **options)

    @property
    def _store(self) -> Store:
        group = self._etcd.group
        state = group.state_of(self._raft_name)
        if state is None or self._raft_name in group.cut_off:  # connect to another member
            self._member = next(filter(self._etcd.works, self._etcd.names), self._member)
            self._raft_name = _raft_name(self._member)
            state = group.state_of(self._raft_name)
        if state is None:
            raise ServerTimeoutError("etcdserver: no member of etcd can be reached")
        return state.store

    def txn(self, request: TxnRequest) -> TxnResponse:
        """Write through the Raft group. This raises the errors of `Etcd.ask`."""
        assert self._store is not None  # reading `_store` switches to a reachable member
        response: TxnResponse = self._etcd.ask(self._member, request)
        return response

    def compact(self, revision: int) -> None:
        """Compact the history before a revision on all members."""
        assert self._store is not None
        self._etcd.ask(self._member, CompactionRequest(revision))


def _raft_name(name: str) -> str:
    return f"n{name.removeprefix(PREFIX)}"


def _member_name(raft_name: str) -> str:
    return f"{PREFIX}{raft_name.removeprefix('n')}"
