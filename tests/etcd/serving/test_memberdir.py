import os
import shutil
from pathlib import Path

import pytest

from k8sedu.etcd.api import PutRequest
from k8sedu.etcd.disk.snapshot import FILES_KEPT
from k8sedu.etcd.disk.wal import WalError
from k8sedu.etcd.etcdserver.entry import Proposal
from k8sedu.etcd.inspection.identity import LogOwner
from k8sedu.etcd.inspection.reconstruction import MemberError
from k8sedu.etcd.serving.memberdir import MemberFolder
from k8sedu.raft.algorithm.messages import Entry, Snapshot
from k8sedu.raft.algorithm.ready import HardState, Ready
from k8sedu.raft.algorithm.storage import Storage

VOTERS = ("n1", "n2", "n3")
OWNER = LogOwner(1, 9)


def folder_of(path: Path, *, owner: LogOwner = OWNER) -> MemberFolder:
    """Return a member's folder with tiny segments."""
    return MemberFolder(path, owner, VOTERS, segment_bytes=300)


def start(path: Path) -> Storage:
    """Return the data that a member reads at its start, and stop it."""
    disk = folder_of(path)
    storage = disk.load()
    disk.close()
    return storage


def entries(first: int, last: int, *, term: int = 1) -> tuple[Entry, ...]:
    """Return entries in a range of indexes."""
    return tuple(
        Entry(term, index, "normal", Proposal(str(index), PutRequest(b"a", b"%d" % index)))
        for index in range(first, last + 1)
    )


def fill(disk: MemberFolder, first: int, last: int, *, term: int = 1) -> None:
    """Save committed entries one by one."""
    for index in range(first, last + 1):
        disk.save(
            Ready(entries=entries(index, index, term=term), hard_state=HardState(term, "n1", index))
        )


def test_a_new_folder_is_an_empty_disk(tmp_path: Path) -> None:
    """A new member only knows the voters."""
    disk = folder_of(tmp_path)
    storage = disk.load()
    assert (storage.snapshot.voters, storage.entries, storage.hard_state) == (
        VOTERS,
        [],
        HardState(),
    )
    disk.close()


def test_a_start_reads_snapshot_and_tail(tmp_path: Path) -> None:
    """After a restart, the member has the latest snapshot and exactly the entries after it, with
    term, vote and commit index.
    """
    disk = folder_of(tmp_path)
    disk.load()
    fill(disk, 1, 10)
    disk.compact(Snapshot(8, 1, VOTERS, data="state at 8"))
    fill(disk, 11, 12, term=2)
    disk.close()
    storage = start(tmp_path)
    assert storage.snapshot == Snapshot(8, 1, VOTERS, data="state at 8")
    assert storage.entries == [*entries(9, 10), *entries(11, 12, term=2)]
    assert storage.hard_state == HardState(2, "n1", 12)


def test_a_received_snapshot_replaces_the_log(tmp_path: Path) -> None:
    """If a leader's snapshot is newer than the log, the member starts from it, and its log
    continues after it.
    """
    disk = folder_of(tmp_path)
    disk.load()
    fill(disk, 1, 3)
    disk.save(
        Ready(
            snapshot=Snapshot(20, 2, VOTERS, data="state at 20"), hard_state=HardState(3, None, 20)
        )
    )
    fill(disk, 21, 40, term=3)
    disk.close()
    storage = start(tmp_path)
    assert (storage.snapshot.index, storage.entries) == (20, list(entries(21, 40, term=3)))


def test_old_files_go_and_needed_ones_stay(tmp_path: Path) -> None:
    """Five snapshots and at least five segments are kept, and no segment that the latest snapshot
    needs is deleted.
    """
    disk = folder_of(tmp_path)
    disk.load()
    for round_ in range(1, 12):
        fill(disk, round_ * 10 - 9, round_ * 10)
        disk.compact(Snapshot(round_ * 10 - 5, 1, VOTERS, data=str(round_)))
        assert len(list(disk.wal_folder.glob("*.wal"))) >= min(FILES_KEPT, round_)
    first = min(disk.wal_folder.glob("*.wal")).name
    assert int(first.partition("-")[0], 16) > 0, "nothing was released"
    assert len(list(disk.snap_folder.glob("*.snap"))) == FILES_KEPT
    disk.close()
    storage = start(tmp_path)
    assert (storage.snapshot.index, storage.entries) == (105, list(entries(106, 110)))


def test_a_damaged_snapshot_is_put_aside(tmp_path: Path) -> None:
    """If the latest snapshot is damaged, the previous one is used with more entries, and the
    damaged file is renamed.
    """
    disk = folder_of(tmp_path)
    disk.load()
    fill(disk, 1, 10)
    disk.compact(Snapshot(4, 1, VOTERS, data="old"))
    disk.compact(Snapshot(8, 1, VOTERS, data="new"))
    disk.close()
    newest = max(disk.snap_folder.glob("*.snap"))
    newest.write_bytes(newest.read_bytes()[:-1])
    again = folder_of(tmp_path)
    storage = again.load()
    again.close()
    assert (storage.snapshot.data, storage.entries) == ("old", list(entries(5, 10)))
    assert [path.name for path in again.snap_folder.glob("*.broken")] == [f"{newest.name}.broken"]


def test_a_snapshot_that_the_log_does_not_note_is_not_believed(tmp_path: Path) -> None:
    """If a member is killed between writing and recording a snapshot, it starts from the previous
    one and loses nothing.
    """
    disk = folder_of(tmp_path / "a")
    disk.load()
    fill(disk, 1, 6)
    shutil.copytree(tmp_path / "a", tmp_path / "b")
    disk.compact(Snapshot(6, 1, VOTERS, data="new"))
    disk.close()
    (snapshot,) = disk.snap_folder.glob("*.snap")
    shutil.copy(snapshot, tmp_path / "b" / "member" / "snap")
    storage = start(tmp_path / "b")
    assert (storage.snapshot.index, storage.entries) == (0, list(entries(1, 6)))


def test_cut_at_every_byte_across_a_snapshot(tmp_path: Path) -> None:
    """If the last segment is cut at any byte, all complete records are read, with one or the other
    snapshot.
    """
    disk = MemberFolder(tmp_path / "a", OWNER, VOTERS)
    disk.load()
    fill(disk, 1, 4)
    disk.compact(Snapshot(3, 1, VOTERS, data="3"))
    fill(disk, 5, 6)
    disk.compact(Snapshot(5, 1, VOTERS, data="5"))
    fill(disk, 7, 8)
    disk.close()
    (log,) = disk.wal_folder.glob("*.wal")
    data, lasts = log.read_bytes(), []
    for size in range(200, len(data) + 1, 3):
        log.write_bytes(data[:size])
        again = MemberFolder(tmp_path / "a", OWNER, VOTERS)
        storage = again.load()
        again.close()
        last = storage.entries[-1].index if storage.entries else storage.snapshot.index
        assert storage.entries == list(entries(storage.snapshot.index + 1, last))
        assert storage.hard_state.commit_index in (last, last - 1)
        lasts.append(last)
    assert lasts == sorted(lasts)
    assert set(lasts) >= {4, 5, 6, 7, 8}


def test_the_data_of_another_are_refused(tmp_path: Path) -> None:
    """The folder of a different member or cluster is rejected and not changed."""
    disk = folder_of(tmp_path)
    disk.load()
    disk.close()
    for owner in (LogOwner(2, 9), LogOwner(1, 8)):
        with pytest.raises(MemberError, match=r"contains the data of member 1 of cluster 9, not"):
            folder_of(tmp_path, owner=owner).load()
    start(tmp_path)


def test_two_processes_do_not_share_a_folder(tmp_path: Path) -> None:
    """A folder in use is rejected until its member stops."""
    disk = folder_of(tmp_path)
    disk.load()
    with pytest.raises(MemberError, match="another process is using"):
        folder_of(tmp_path).load()
    disk.close()
    start(tmp_path)


def test_a_log_that_begins_too_late_is_refused(tmp_path: Path) -> None:
    """If the beginning of the log was deleted and there is no snapshot, the member does not start,
    because its data would be wrong.
    """
    disk = folder_of(tmp_path)
    disk.load()
    for round_ in range(1, 12):
        fill(disk, round_ * 10 - 9, round_ * 10)
        disk.compact(Snapshot(round_ * 10 - 5, 1, VOTERS, data=str(round_)))
    disk.close()
    for path in disk.snap_folder.glob("*.snap"):
        path.unlink()
    with pytest.raises(WalError, match="the log begins at entry"):
        folder_of(tmp_path).load()


@pytest.mark.skipif(os.name == "nt", reason="Windows has no such permissions")
def test_only_the_owner_can_read_the_data(tmp_path: Path) -> None:
    """New files are private whatever the umask is, and those of an earlier release become so."""

    def shared() -> list[Path]:
        return [path for path in tmp_path.rglob("*") if path.stat().st_mode & 0o077]

    umask = os.umask(0)
    try:
        disk = folder_of(tmp_path / "data")
        disk.load()
        fill(disk, 1, 20)
        disk.compact(Snapshot(15, 1, VOTERS, data="state"))
        disk.close()
    finally:
        os.umask(umask)
    assert shared() == []
    for path in (tmp_path / "data").rglob("*"):
        path.chmod(0o755 if path.is_dir() else 0o644)
    assert len(start(tmp_path / "data").entries) == 5
    assert shared() == []


def test_a_segment_that_another_program_has_open_stays(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Windows cannot delete it, so the later ones stay too, and the member restarts."""
    unlink = Path.unlink

    def all_but_the_first(path: Path, *, missing_ok: bool = False) -> None:
        if path.name.startswith(f"{0:016x}-"):
            raise PermissionError
        unlink(path, missing_ok=missing_ok)

    disk = folder_of(tmp_path)
    disk.load()
    fill(disk, 1, 60)
    before = set(disk.wal_folder.iterdir())
    assert len(before) > FILES_KEPT + 1
    monkeypatch.setattr(Path, "unlink", all_but_the_first)
    disk.compact(Snapshot(55, 1, VOTERS, data="state"))
    disk.close()
    assert before <= set(disk.wal_folder.iterdir())
    assert len(start(tmp_path).entries) == 5
