"""Read the directory of a real etcd, without etcd and without changing anything.

    member = load("/var/lib/etcd")
    member.server.store.range("/registry/pods/", "/registry/pods0")

This module finds and opens the files; `bolt`, `wal`, `snapshot` and `member` interpret them. Use a
copy, or stop the member first, since a running member may write at the same time.

A snapshot from `etcdctl snapshot save` is a single file, and opens in the same way.

Source: etcd 3.5, server/datadir/datadir.go; server/etcdserver/snapshot_util.go and bootstrap.go
(recoverSnapshot).
"""

from __future__ import annotations

import gzip
import io
import zlib
from collections.abc import Mapping
from pathlib import Path

from k8sedu.etcd.disk.backup import read_saved
from k8sedu.etcd.disk.bolt import Bolt, BoltError, NoDatabase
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
TAR_AT = 257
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
    wrote the directory; the files contain only its major and minor version.

    Raises:
        MemberError: the path is not such a directory or file.
        BoltError, WalError, SnapshotError: a file is damaged; the message names the file and the
            position.
        OSError: a file cannot be read.
    """
    root = Path(folder)
    if root.is_file():
        return _load_file(root, release)
    inner = root if (root / "wal").is_dir() else root / "member"
    for needed in (inner / "wal", inner / "snap"):
        if not needed.is_dir():
            files = [
                *sorted(root.glob("*.db")),
                *filter(Path.is_file, (inner / "snap" / "db", root / "db")),
            ]
            saved = f"; {files[0]} may be a snapshot, which you can pass directly" if files else ""
            raise MemberError(
                f"{root}: not the data directory of an etcd member: the folder"
                f" {needed.relative_to(root)} is missing{saved}."
            )
    database = inner / "snap" / "db"
    snapshots = {
        path.name: read_snapshot(path.read_bytes(), name=str(path))
        for path in sorted((inner / "snap").glob("*.snap"))
    }
    log = read_folder(inner / "wal", after_index=_log_begins_after(inner / "wal"))
    name = root.resolve().name
    if database.is_file():
        return assemble(
            name, _newest_database(database, snapshots, log), log, snapshots, release=release
        )
    if identify(NoDatabase(), log.metadata, {}).member_id not in MODEL_MEMBERS:
        raise MemberError(
            f"{root}: the member's database, {database.relative_to(root)}, is missing."
        )
    return assemble_served(name, log, snapshots, release=release)


def _load_file(path: Path, release: str) -> Member:
    """Read a saved snapshot or a copy of a member's database, with or without gzip."""
    for ending, description in PARTS.items():
        if path.name.endswith(ending):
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
    if data[TAR_AT : TAR_AT + len(TAR)] == TAR:
        raise MemberError(
            f"{path} is a tar archive; extract it, and pass the member's directory or the snapshot."
        )
    try:
        bolt, fault = read_saved(data, name=str(path))
    except BoltError as error:
        raise MemberError(
            f"{str(error).removesuffix('.')}; pass a file written by “etcdctl snapshot save”."
        ) from None
    try:
        return assemble_saved(path.name, bolt, fault=fault, release=release)
    except (BoltError, MemberError) as error:
        raise MemberError(f"{fault}: {error}" if fault else str(error)) from None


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
    marked = {note.index for note in log.snapshots}
    newest = max(
        (
            snapshot.metadata.index
            for snapshot in snapshots.values()
            if snapshot.metadata.index in marked
        ),
        default=0,
    )
    received = database.with_name(f"{newest:016x}.snap.db")
    if newest > consistent_index(bolt) and received.is_file():
        return Bolt(received.read_bytes(), name=str(received))
    return bolt


def _log_begins_after(folder: Path) -> int:
    """Return the index before the first entry of the oldest segment."""
    first = min((path.name for path in folder.glob("*.wal")), default="0-0000000000000000.wal")
    _, _, first_index_hex = first.removesuffix(".wal").rpartition("-")
    return max(int(first_index_hex, 16) - 1, 0)
