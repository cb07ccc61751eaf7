"""Read the directory of a real etcd, without etcd and without changing anything.

    member = load("/var/lib/etcd")
    member.server.store.range("/registry/pods/", "/registry/pods0")

This module finds and opens the files; `bolt`, `wal`, `snapshot` and `reconstruction` interpret
them. Use a copy, or stop the member first, since a running member may write at the same time.

A snapshot from `etcdctl snapshot save` is a single file, and opens in the same way.

Source: etcd 3.5, server/datadir/datadir.go; server/etcdserver/snapshot_util.go and bootstrap.go
(recoverSnapshot).
"""

import gzip
import io
import zlib
from collections.abc import Mapping
from pathlib import Path

from k8sedu.etcd.disk.backup import read_saved
from k8sedu.etcd.disk.bolt import Bolt, BoltError, NoDatabase
from k8sedu.etcd.disk.release_file import read_release
from k8sedu.etcd.disk.schema import RaftSnapshot
from k8sedu.etcd.disk.snapshot import read_snapshot
from k8sedu.etcd.disk.wal import Contents
from k8sedu.etcd.disk.waldir import read_folder
from k8sedu.etcd.inspection.identity import identify
from k8sedu.etcd.inspection.reconstruction import (
    Member,
    MemberError,
    assemble,
    assemble_saved,
    assemble_served,
    consistent_index,
)
from k8sedu.host.files import GZIP, read_at_most
from k8sedu.limits import FILE_SIZE, MIB

MODEL_MEMBERS = range(1, 10)
"""The IDs of the model's members; those of a real etcd are hashes, which are much larger."""
TAR_SIGNATURE_OFFSET = 257
TAR = b"ustar"
"""The position and value of the signature in tar archives."""
PARTS = {
    ".wal": "a segment of a member's log",
    ".snap": "a marker for the state of a member's database",
}
"""Extension → description of files that are not enough on their own."""


def load(folder: Path | str, *, release: str = "") -> Member:
    """Read a saved snapshot or the directory of a member: the one passed to `etcd --data-dir`, or
    its `member` folder.

    It also reads the data of `k8sedu etcd serve --data`. `release` is the release of etcd that
    wrote the directory; a real etcd stores only its major and minor version.

    Raises:
        MemberError: the path is not such a directory or file.
        BoltError, WalError, SnapshotError: a file is damaged; the message names the file and the
            position.
        OSError: a file cannot be read.
    """
    root = Path(folder)
    if root.is_file():
        return _load_file(root, release)
    member_folder = root if (root / "wal").is_dir() else root / "member"
    for subfolder in (member_folder / "wal", member_folder / "snap"):
        if not subfolder.is_dir():
            files = [
                *sorted(root.glob("*.db")),
                *filter(Path.is_file, (member_folder / "snap" / "db", root / "db")),
            ]
            hint = f"; {files[0]} may be a snapshot, which you can pass directly" if files else ""
            raise MemberError(
                f"{root}: not the data directory of an etcd member: the folder"
                f" {subfolder.relative_to(root)} is missing{hint}."
            )
    database = member_folder / "snap" / "db"
    snapshots = {
        path.name: read_snapshot(path.read_bytes(), name=str(path))
        for path in sorted((member_folder / "snap").glob("*.snap"))
    }
    log = read_folder(member_folder / "wal", after_index=_log_begins_after(member_folder / "wal"))
    name = root.resolve().name
    if database.is_file():
        return assemble(
            name, _newest_database(database, snapshots, log), log, snapshots, release=release
        )
    # Only a member of the model has no database: it keeps its state in its snapshots.
    if identify(NoDatabase(), log.metadata, {}).member_id not in MODEL_MEMBERS:
        raise MemberError(
            f"{root}: the member's database, {database.relative_to(root)}, is missing."
        )
    return assemble_served(name, log, snapshots, release=release or read_release(member_folder))


def _load_file(path: Path, release: str) -> Member:
    """Read a saved snapshot or a copy of a member's database, with or without gzip."""
    for extension, description in PARTS.items():
        if path.name.endswith(extension):
            raise MemberError(
                f"{path} is {description}; pass the member's whole directory, or a snapshot saved"
                " by etcdctl."
            )
    data = path.read_bytes()
    if data.startswith(GZIP):
        try:
            data = read_at_most(gzip.GzipFile(fileobj=io.BytesIO(data)), FILE_SIZE.most * MIB)
        except (OSError, EOFError, zlib.error) as error:
            raise MemberError(f"{path}: not a complete gzip file ({error}).") from None
        if len(data) > FILE_SIZE.most * MIB:
            raise MemberError(
                f"{path} unpacks to more than the limit of {FILE_SIZE}; unpack it first."
            )
    if data[TAR_SIGNATURE_OFFSET : TAR_SIGNATURE_OFFSET + len(TAR)] == TAR:
        raise MemberError(
            f"{path} is a tar archive; extract it, and pass the member's directory or the snapshot."
        )
    try:
        bolt, damage = read_saved(data, name=str(path))
    except BoltError as error:
        raise MemberError(
            f"{str(error).removesuffix('.')}; pass a file written by “etcdctl snapshot save”."
        ) from None
    try:
        return assemble_saved(path.name, bolt, fault=damage, release=release)
    except (BoltError, MemberError) as error:
        raise MemberError(f"{damage}: {error}" if damage else str(error)) from None


def members_in(folder: Path) -> tuple[Path, ...]:
    """Return the members' directories in a folder: the folder itself, or its subfolders if it
    belongs to a cluster on one machine.
    """
    if folder.is_file() or (folder / "wal").is_dir() or (folder / "member").is_dir():
        return (folder,)
    subfolders = tuple(path for path in sorted(folder.iterdir()) if (path / "member").is_dir())
    return subfolders or (folder,)


def _newest_database(database: Path, snapshots: Mapping[str, RaftSnapshot], log: Contents) -> Bolt:
    """Return the member's database, or a newer one that the leader sent with its snapshot, if the
    member stopped before it could install it.
    """
    bolt = Bolt(database.read_bytes(), name=str(database))
    # A snapshot file counts only if the log has a record that confirms it.
    confirmed_indexes = {marker.index for marker in log.snapshots}
    newest_index = max(
        (
            snapshot.metadata.index
            for snapshot in snapshots.values()
            if snapshot.metadata.index in confirmed_indexes
        ),
        default=0,
    )
    received_path = database.with_name(f"{newest_index:016x}.snap.db")
    if newest_index > consistent_index(bolt) and received_path.is_file():
        return Bolt(received_path.read_bytes(), name=str(received_path))
    return bolt


def _log_begins_after(folder: Path) -> int:
    """Return the index before the first entry of the oldest segment."""
    oldest_name = min(
        (path.name for path in folder.glob("*.wal")), default="0-0000000000000000.wal"
    )
    _, _, first_index_hex = oldest_name.removesuffix(".wal").rpartition("-")
    return max(int(first_index_hex, 16) - 1, 0)
