"""Snapshots of the applied state, after which the earlier log can be dropped.

Without snapshots, the log would grow forever, and a member that was down would have to replay the
whole log. So from time to time, a member stores its state up to entry N and drops the log before
it. The newest 5,000 entries before the snapshot stay, so that a follower that is only slightly
behind gets entries and not the whole state.

In etcd, the state itself is in the backend's file; the `.snap` file contains only its position in
the log (and, since the v2 API, the members).

Source: etcd 3.5, server/etcdserver/server.go (triggerSnapshot, snapshot),
server/etcdserver/api/snap/snapshotter.go.
"""

from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.etcd.disk.schema import FILE_SNAPSHOT, SNAPSHOT, FileSnapshot, RaftSnapshot
from k8sedu.etcd.wire.crc32c import crc32c
from k8sedu.etcd.wire.protobuf import ProtobufError, decode, encode

FILES_KEPT = 5
"""Number of log segments and of snapshots to keep; older ones are deleted (--max-wals,
--max-snapshots).
"""


class SnapshotError(K8sEduError, ValueError):
    """The snapshot file is damaged."""


class SnapshotPolicy(NamedTuple):
    """The settings for snapshots: how often, and how much of the log to keep.

    >>> policy = SnapshotPolicy(snapshot_count=10, catch_up_entries=4)
    >>> policy.is_due(applied=10, last=0), policy.is_due(applied=11, last=0), policy.first_kept(11)
    (False, True, 8)
    """

    snapshot_count: int = 10_000
    """Number of applied entries after which a snapshot is due; 100,000 up to etcd 3.5.
    """
    catch_up_entries: int = 5_000
    """Number of entries before the snapshot that stay in the log, for followers that are slightly
    behind.
    """

    def is_due(self, *, applied: int, last: int) -> bool:
        """Return whether a snapshot is due, if the last one was taken at entry `last`."""
        return applied - last > self.snapshot_count

    def first_kept(self, snapshot_index: int) -> int:
        """Return the first entry that the log must keep after a snapshot."""
        return max(snapshot_index - self.catch_up_entries, 0) + 1


ETCD = SnapshotPolicy()
"""etcd's default settings."""


def file_name(term: int, index: int) -> str:
    """Return the file name of a snapshot; names sort in the order of snapshots.

    >>> file_name(4, 82)
    '0000000000000004-0000000000000052.snap'
    """
    return f"{term:016x}-{index:016x}.snap"


def write_snapshot(snapshot: RaftSnapshot) -> bytes:
    """Encode a `.snap` file."""
    data = encode(SNAPSHOT, snapshot)
    return encode(FILE_SNAPSHOT, FileSnapshot(crc32c(data), data))


def read_snapshot(data: bytes, *, name: str = "snapshot") -> RaftSnapshot:
    """Decode a `.snap` file.

    >>> from k8sedu.etcd.disk.schema import ConfState, SnapshotMetadata
    >>> snapshot = RaftSnapshot(b"state", SnapshotMetadata(ConfState((1, 2, 3)), index=82, term=4))
    >>> read_snapshot(write_snapshot(snapshot)) == snapshot
    True

    Raises:
        SnapshotError: the snapshot is damaged; the message names the file.
    """
    try:
        envelope = decode(FILE_SNAPSHOT, data)
        if not envelope.data or crc32c(envelope.data) != envelope.crc:
            raise SnapshotError(
                f"{name}: found a snapshot with checksum {crc32c(envelope.data):08x}, expected"
                f" {envelope.crc:08x}."
            )
        snapshot: RaftSnapshot = decode(SNAPSHOT, envelope.data)
    except ProtobufError as error:
        raise SnapshotError(f"{name}: {error}") from None
    return snapshot
