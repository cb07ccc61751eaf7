"""The persistent data of a served cluster. Each object is written to disk, in the data folder of an
etcd, before its write is acknowledged.

The cluster's own etcd runs in simulated time. A second etcd runs in real time with a log on the
disk, and every change is written to this log before the client gets a response. So every
acknowledged write survives `kill -9`. You can inspect them with `etcdctl` or `k8sedu etcd inspect`:
the keys are those of a real control plane.

Left out: the run itself. A restarted cluster begins a new trace from the stored objects, as after a
power failure.
"""

from collections.abc import Iterable
from pathlib import Path

from k8sedu.etcd.api import (
    CompactionRequest,
    DeleteRangeRequest,
    PutRequest,
    RangeRequest,
    TxnRequest,
    prefix_end,
)
from k8sedu.etcd.disk.snapshot import SnapshotPolicy
from k8sedu.etcd.serving.live import LiveGroup

REGISTRY = "/registry/"
POLICY = SnapshotPolicy(snapshot_count=500, catch_up_entries=0)
"""The log in memory stays short, since each entry contains whole objects. There is only one member,
so no other member needs older entries.
"""
MAX_TXN_CHANGES = 100
"""Maximum number of changes in one transaction; etcd allows 128."""


class PersistentStore:
    """An etcd that stores a cluster, in a folder or in memory.

    >>> store = PersistentStore()
    >>> store.write([(b"/registry/pods/default/web", b"{}")])
    >>> store.load()
    {b'/registry/pods/default/web': b'{}'}
    >>> store.stop()
    """

    def __init__(self, folder: Path | None = None) -> None:
        self.folder = folder
        self.group = LiveGroup(folder=folder, policy=POLICY)

    def load(self) -> dict[bytes, bytes]:
        """Return key → object for all stored objects."""
        answer = self.group.do(RangeRequest(REGISTRY, prefix_end(REGISTRY)))
        return {bytes(kv.key): bytes(kv.value) for kv in answer.kvs}

    def write(self, changes: Iterable[tuple[bytes, bytes | None]]) -> None:
        """Write changes and flush them to the disk. The value None deletes a key."""
        last = dict(changes)  # if a key has changed several times, only the last change counts
        requests = [
            DeleteRangeRequest(key) if value is None else PutRequest(key, value)
            for key, value in last.items()
        ]
        for start in range(0, len(requests), MAX_TXN_CHANGES):
            self.group.do(TxnRequest((), tuple(requests[start : start + MAX_TXN_CHANGES])))

    def compact(self) -> None:
        """Delete earlier versions of the objects."""
        revision = self.group.do(RangeRequest(REGISTRY)).header.revision
        self.group.do(CompactionRequest(revision))

    def stop(self) -> None:
        """Stop this etcd, and close its data folder."""
        self.group.stop()
