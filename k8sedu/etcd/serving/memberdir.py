"""The folder of a served member, from whose log and snapshots it restarts.

    DIR/member/wal            the log, in etcd's format
    DIR/member/snap           snapshots; the newest contains everything that was applied
    DIR/member/release.json   the release of etcd that the member imitates

At startup, the member loads the newest snapshot that is intact *and* recorded in the log, and then
the entries after it. A snapshot is written first and recorded afterwards; if the member is killed
in between, there is one extra file but nothing is missing. All but the newest five segments and
five snapshots are deleted, unless the member needs them to restart.

Source: etcd 3.5, server/etcdserver/storage.go (SaveSnap, Release), server/storage/wal/wal.go
(ReleaseLockTo), server/etcdserver/api/snap (LoadNewestAvailable), client/pkg/fileutil/purge.go.
Left out: the database. etcd's snapshots contain only the position of the database; here they
contain the state itself, so they are larger.
"""

import os
from contextlib import ExitStack, suppress
from pathlib import Path

from k8sedu.etcd.disk.release_file import write_release
from k8sedu.etcd.disk.snapshot import (
    FILES_KEPT,
    SnapshotError,
    file_name,
    read_snapshot,
    write_snapshot,
)
from k8sedu.etcd.disk.wal import Contents
from k8sedu.etcd.disk.waldir import WalFolder, segments
from k8sedu.etcd.etcdserver.wal_entries import (
    from_log,
    mark_of,
    snapshot_from_log,
    snapshot_to_log,
    state_from_log,
    state_to_log,
    to_log,
)
from k8sedu.etcd.inspection.identity import LOG_OWNER, LogOwner
from k8sedu.etcd.inspection.reconstruction import MemberError
from k8sedu.etcd.wire.protobuf import ProtobufError, decode, encode
from k8sedu.host.operating_system import (
    lock_file,
    make_private_folder,
    open_private,
    replace_file,
    restrict_to_owner,
    sync_folder,
    try_remove,
)
from k8sedu.raft.algorithm.messages import Snapshot
from k8sedu.raft.algorithm.ready import Ready
from k8sedu.raft.algorithm.storage import Storage

SEGMENT_BYTES = 500_000
"""Size of a segment. It is 64 MB in etcd; a smaller size keeps starts fast in Python.
"""


class MemberFolder:
    """The disk of one member of a group; it implements `k8sedu.etcd.etcdserver.group.Disk`.

    Args:
        folder: the folder for its data.
        owner: the IDs of member and cluster, which are stored in the log.
        voters: the names of all members.
        release: the release of etcd to store with the data, if any.

    """

    def __init__(
        self,
        folder: Path,
        owner: LogOwner,
        voters: tuple[str, ...],
        *,
        segment_bytes: int = SEGMENT_BYTES,
        release: str = "",
    ) -> None:
        self.folder = folder
        self.owner = owner
        self.voters = voters
        self.release = release
        self.segment_bytes = segment_bytes
        self.wal_folder = folder / "member" / "wal"
        self.snap_folder = folder / "member" / "snap"
        self.log: WalFolder | None = None
        self._lock: ExitStack | None = None

    def load(self) -> Storage:
        """Load the data from the folder; in an empty folder, create the data of a new member.

        Raises:
            MemberError, WalError: the data belongs to another member, is damaged, or is in use.
            OSError: the folder cannot be read or written.
        """
        make_private_folder(self.snap_folder)
        # Earlier releases created files that every user could read.
        for folder in (self.folder / "member", self.snap_folder):
            restrict_to_owner(folder)
        self._take_lock()
        try:
            return self._load_storage()
        except BaseException:
            self.close()
            raise

    def _load_storage(self) -> Storage:
        storage = Storage(Snapshot(0, 0, self.voters))
        if not any(self.wal_folder.glob("*.wal")):
            # First, because a log without a release counts as that of an earlier k8sedu.
            self._store_release()
            self.log = WalFolder.create(
                self.wal_folder,
                metadata=encode(LOG_OWNER, self.owner),
                segment_bytes=self.segment_bytes,
            )
            return storage
        self.log, contents, snapshot = self._open_log()
        self._check_owner(contents)
        if snapshot is not None:
            storage.snapshot = snapshot
        try:
            storage.entries = [from_log(entry) for entry in contents.entries]
        except ProtobufError as error:
            raise MemberError(f"{self.wal_folder}: {error}") from error
        if storage.entries and storage.entries[0].index != storage.snapshot.index + 1:
            raise MemberError(
                f"{self.wal_folder}: the log continues with entry {storage.entries[0].index},"
                f" expected entry {storage.snapshot.index + 1}."
            )
        storage.hard_state = state_from_log(contents.hard_state)
        self._store_release()
        return storage

    def _store_release(self) -> None:
        if self.release:
            write_release(self.folder / "member", self.release)

    def _open_log(self) -> tuple[WalFolder, Contents, Snapshot | None]:
        """Open the log after the newest valid snapshot; like etcd, rename damaged snapshots."""
        for path in sorted(self.snap_folder.glob("*.snap"), reverse=True):
            try:
                snapshot = snapshot_from_log(read_snapshot(path.read_bytes(), name=str(path)))
            except SnapshotError:
                replace_file(path, path.with_suffix(".snap.broken"))
                continue
            if segments(self.wal_folder)[0].first_index > snapshot.index + 1:
                continue  # the log no longer has the entries after the snapshot
            log, contents = WalFolder.open(
                self.wal_folder, after_index=snapshot.index, segment_bytes=self.segment_bytes
            )
            if (
                mark_of(snapshot) in contents.snapshots
                and snapshot.index <= contents.hard_state.commit
            ):
                return log, contents, snapshot
            log.close()  # the member was killed before the log recorded the snapshot
        log, contents = WalFolder.open(self.wal_folder, segment_bytes=self.segment_bytes)
        return log, contents, None

    def _check_owner(self, contents: Contents) -> None:
        try:
            owner = decode(LOG_OWNER, contents.metadata)
        except ProtobufError:
            owner = None
        if owner != self.owner:
            actual = (
                f"member {owner.NodeID} of cluster {owner.ClusterID:x}"
                if owner is not None
                else "an unknown member"
            )
            expected = f"that of member {self.owner.NodeID} of cluster {self.owner.ClusterID:x}"
            raise MemberError(
                f"{self.folder}: the folder contains the data of {actual}, not {expected}; use the"
                " same --members as when you first started the cluster."
            )

    # -- writing -----------------------------------------------------------------------------------

    def save(self, ready: Ready) -> None:
        """Write Raft's output: a snapshot first, because the entries follow it."""
        assert self.log is not None, "the folder is open while its member runs"
        if ready.snapshot is not None:
            self._write_snapshot(ready.snapshot)
        state = state_to_log(ready.hard_state) if ready.hard_state is not None else None
        if ready.entries or state is not None:
            self.log.save([to_log(entry) for entry in ready.entries], state)
        if ready.snapshot is not None:
            # flush the state that makes the snapshot valid, before anything older is deleted
            self.log.sync()
            self._purge_old_files(ready.snapshot.index)

    def compact(self, snapshot: Snapshot) -> None:
        """Write a snapshot of the member's own state, and delete files that are no longer needed
        for a restart.
        """
        self._write_snapshot(snapshot)
        self._purge_old_files(snapshot.index)

    def _write_snapshot(self, snapshot: Snapshot) -> None:
        assert self.log is not None, "the folder is open while its member runs"
        path = self.snap_folder / file_name(snapshot.term, snapshot.index)
        temporary_path = path.with_suffix(".snap.tmp")
        with open_private(temporary_path) as file:
            file.write(write_snapshot(snapshot_to_log(snapshot)))
            file.flush()
            os.fsync(file.fileno())
        replace_file(temporary_path, path)
        sync_folder(self.snap_folder)
        self.log.mark(mark_of(snapshot))

    def _purge_old_files(self, index: int) -> None:
        """Delete all but five segments and five snapshots; always keep the segments after the
        newest snapshot.
        """
        assert self.log is not None, "the folder is open while its member runs"
        self.log.drop_before(index, keep=FILES_KEPT)
        for path in sorted(self.snap_folder.glob("*.snap"))[:-FILES_KEPT]:
            try_remove(path)

    def close(self) -> None:
        """Close the folder when the member stops."""
        if self.log is not None:
            with suppress(OSError):
                self.log.close()
            self.log = None
        if self._lock is not None:
            self._lock.close()
            self._lock = None

    def _take_lock(self) -> None:
        """Lock the folder, since two processes would corrupt the log."""
        try:
            self._lock = lock_file(self.folder / "member" / "lock")
        except TimeoutError:
            raise MemberError(
                f"{self.folder}: another process is using this data; choose a different folder."
            ) from None
