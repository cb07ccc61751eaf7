import gzip
import json
import shutil
from hashlib import sha256
from pathlib import Path
from typing import Literal

import pytest
from click.testing import CliRunner

from k8sedu.cli import main
from k8sedu.etcd.api import CompactionRequest, DeleteRangeRequest, LeaseGrantRequest, PutRequest
from k8sedu.etcd.disk.snapshot import SnapshotPolicy
from k8sedu.etcd.inspection.datadir import load
from k8sedu.etcd.serving.live import LiveGroup

CONFORMANCE = Path(__file__).parents[1] / "conformance/etcd"


def run(*arguments: str | Path) -> tuple[int, str, str]:
    """Return exit code, standard output and standard error of a call."""
    result = CliRunner().invoke(main, ["etcd", "inspect", *map(str, arguments)])
    return result.exit_code, result.stdout, result.stderr


@pytest.mark.conformance("etcd/datadir/expected.json")
def test_json_of_a_real_directory(conformance_path: Path) -> None:
    """The JSON contains the revisions, the term, the keys and the leases that the real etcd
    returned.
    """
    expected = json.loads(conformance_path.read_text(encoding="utf-8"))
    code, output, _ = run(conformance_path.parent, "--json")
    found = json.loads(output)
    assert code == 0
    assert (found["revision"], found["kvs"]) == (
        expected["final"]["revision"],
        expected["final"]["kvs"],
    )
    assert (found["compacted_revision"], found["leases"]) == (
        expected["compacted_revision"],
        expected["leases"],
    )
    assert found["raft_term"] == expected["status"]["raftTerm"]


def test_the_table_of_a_real_directory() -> None:
    """The table contains the history of each key, the keys of each lease, the terms, and every page
    of the file.
    """
    code, output, _ = run(CONFORMANCE / "datadir")
    assert code == 0
    assert "revision 43, compacted up to 34, term 4" in output
    assert "34 35.1t | 36 38t | 42.1" in output
    assert "104                    9000  /k1/a" in output
    assert "8 pages of 4096 bytes: 2 meta, 2 leaf, 4 free" in output
    assert "5 to 7  free, a stale copy of a leaf page, 29 elements" in output
    assert (
        "the database contained entry 92; 3 committed entries of the log were applied on top"
        in output
    )
    assert "d1834a065554356d  default, this one" in output
    assert "snapshot 0000000000000004-0000000000000052.snap: entry 82, term 4" in output


def test_json_tells_history_and_identity() -> None:
    """The JSON contains the history of each key, the cluster and member ID, and the last index in
    the log, the database and the applied state.
    """
    found = json.loads(run(CONFORMANCE / "datadir", "--json")[1])
    assert found["history"]["/k1/b"] == [["34", "35.1t"], ["36", "38t"], ["42.1"]]
    assert (found["member_id"], found["members"]) == (
        "d1834a065554356d",
        {"d1834a065554356d": "default"},
    )
    assert (
        found["flushed_index"],
        found["consistent_index"],
        found["committed_index"],
        found["raft_index"],
    ) == (92, 95, 95, 95)
    assert found["terms"] == {"1": [1, 1], "2": [2, 34], "3": [35, 62], "4": [63, 95]}


def test_a_term_without_an_entry_is_told() -> None:
    """A member that was an unsuccessful candidate has a higher term than its last entry."""
    output = run(CONFORMANCE / "cluster/m3")[1]
    assert "revision 132, nothing compacted, term 16" in output
    assert "  16  none                reached in elections" in output
    found = json.loads(run(CONFORMANCE / "cluster/m3", "--json")[1])
    assert (found["raft_term"], found["last_term"]) == (16, 7)


def test_a_torn_log_is_told(tmp_path: Path) -> None:
    """A log that ends inside a record is read up to it, and the position is reported."""
    shutil.copytree(
        CONFORMANCE / "datadir" / "member", tmp_path / "member", copy_function=shutil.copyfile
    )
    log = next((tmp_path / "member/wal").iterdir())
    log.chmod(0o644)
    log.write_bytes(log.read_bytes().rstrip(b"\0")[:-3])
    code, output, _ = run(tmp_path)
    assert code == 0
    assert f"of {log.name}; it was never acknowledged" in output


def test_the_release_is_an_option() -> None:
    """The user can give the release; an invalid one gives the exit code 1."""
    assert run(CONFORMANCE / "datadir", "--release", "3.4.34")[0] == 0
    code, _, error = run(CONFORMANCE / "datadir", "--release", "newest")
    assert code == 1
    assert "invalid release 'newest'" in error


def test_several_members_are_compared() -> None:
    """Members of one cluster are shown next to each other, with the result of each invariant."""
    code, output, error = run(*(CONFORMANCE / "cluster" / name for name in ("m1", "m2", "m3")))
    assert (code, error) == (0, "")
    assert "123 to 152" in output
    assert "holds   log matching" in output
    assert "holds   one cluster" in output
    assert "     7 " + " " * 51 + "█" * 13 in output
    both = json.loads(run(CONFORMANCE / "cluster/m1", CONFORMANCE / "cluster/m2", "--json")[1])
    assert ([member["name"] for member in both["members"]], both["broken"]) == (["m1", "m2"], {})
    assert both["logs"][0] == {"first": 1, "last": 3, "terms": [1, 1]}


def test_members_of_different_clusters_contradict_each_other() -> None:
    """For members of different clusters, the result says so, and the exit code is 1."""
    code, output, error = run(CONFORMANCE / "cluster/m1", CONFORMANCE / "datadir")
    assert code == 1
    assert "broken  committed entries agree" in output
    assert (
        "one_cluster is broken: m1 belongs to cluster 60af5509c73d32f, but datadir to"
        " cluster 53a67049d75b715." in error
    )
    assert "committed_entries_agree is broken: m1 and datadir both committed index" in error


def test_a_folder_that_is_no_member(tmp_path: Path) -> None:
    """For a folder that is not a member's, there is an error of one sentence and the exit code is
    1; without a folder, the call is invalid.
    """
    code, output, error = run(tmp_path)
    assert (code, output) == (1, "")
    assert error.startswith(f"Error: {tmp_path}: not the data directory of an etcd member")
    assert run()[0] == run(tmp_path / "nothing")[0] == 2


def test_random_bytes_as_a_database(tmp_path: Path) -> None:
    """The error for a damaged database contains its file name."""
    shutil.copytree(
        CONFORMANCE / "datadir" / "member", tmp_path / "member", copy_function=shutil.copyfile
    )
    database = tmp_path / "member/snap/db"
    database.chmod(0o644)
    database.write_bytes(bytes(range(256)) * 50)
    code, _, error = run(tmp_path)
    assert code == 1
    assert f"{database}: not a bbolt database: no valid meta page in 12800 bytes" in error


def test_a_folder_of_members(tmp_path: Path) -> None:
    """A folder may contain the folders of several members; one without any is rejected by name."""
    code, output, _ = run(CONFORMANCE / "cluster")
    assert code == 0
    assert output == run(*(CONFORMANCE / "cluster" / name for name in ("m1", "m2", "m3")))[1]
    code, _, told = run(tmp_path)
    assert code == 1
    assert "etcd member: the folder member/wal is missing" in told


@pytest.mark.parametrize("size", [1, 3])
def test_what_the_model_keeps_is_read(tmp_path: Path, size: Literal[1, 3]) -> None:
    """The folder of `k8sedu etcd serve --data` has the keys with their history, the leases and the
    term that its members returned, even after a snapshot.
    """
    with LiveGroup(size, folder=tmp_path, policy=SnapshotPolicy(snapshot_count=10)) as live:
        live.do(LeaseGrantRequest(TTL=900, ID=7))
        for number in range(25):
            live.do(PutRequest(f"k{number % 3}", str(number), 7 * (number % 2)))
        live.do(DeleteRangeRequest("k1"))
        live.do(CompactionRequest(9))
        store = live.server.store
        expected = {
            "revision": 27,
            "compacted_revision": 9,
            "hash_kv": store.hash_kv().hash,
            "leases": [7],
            "lease_keys": {"7": ["k2"]},
        }
    folder = tmp_path if size == 1 else tmp_path / "n2"
    code, output, error = run(folder, "--json")
    assert (code, error) == (0, "")
    found = json.loads(output)
    assert {name: found[name] for name in expected} == expected
    assert found["flushed_index"] < found["consistent_index"] == found["committed_index"]
    code, output, _ = run(tmp_path)
    assert code == 0
    assert (
        "no database: a member of the model keeps its state in its snapshots"
        if size == 1
        else "holds   log matching"
    ) in output


def test_a_new_folder_of_the_model_has_no_snapshot(tmp_path: Path) -> None:
    """A new folder contains all data in the log."""
    with LiveGroup(folder=tmp_path) as live:
        live.do(PutRequest("a", "1"))
    assert json.loads(run(tmp_path, "--json")[1])["history"] == {"a": [["2"]]}


# -- saved snapshots -------------------------------------------------------------------------------

DATABASE = (CONFORMANCE / "datadir/member/snap/db").read_bytes()
SAVED = DATABASE + sha256(DATABASE).digest()
"""A file written by `etcdctl snapshot save`."""


@pytest.mark.parametrize(
    "data",
    [SAVED, DATABASE, gzip.compress(SAVED, mtime=0)],
    ids=["saved", "a plain copy", "packed"],
)
def test_a_saved_snapshot_opens_like_a_directory(data: bytes, tmp_path: Path) -> None:
    """The keys with their history, the leases and the revision are those at the time of the
    snapshot.
    """
    (tmp_path / "snapshot.db").write_bytes(data)
    code, output, error = run(tmp_path / "snapshot.db", "--json")
    found, whole = json.loads(output), load(CONFORMANCE / "datadir")
    server = whole.read_flushed_state()
    assert (code, error) == (0, "")
    assert (found["revision"], found["compacted_revision"], found["leases"]) == (
        43,
        34,
        [101, 102, 104, 105],
    )
    assert (found["consistent_index"], found["hash_kv"]) == (
        whole.flushed_index,
        server.store.hash_kv().hash,
    )
    assert found["history"]["/k1/b"] == [["34", "35.1t"], ["36", "38t"], ["42.1"]]
    output = run(tmp_path / "snapshot.db")[1]
    assert (
        "snapshot.db: revision 43, compacted up to 34, term unknown, applied up to entry 92"
        in output
    )
    assert "a saved snapshot: it does not contain later entries of the log" in output
    assert "104                    9000  /k1/a" in output


def test_a_damaged_snapshot_is_told(tmp_path: Path) -> None:
    """If a byte has changed, the hash does not match, but readable data is shown; an incomplete
    file is reported.
    """
    path = tmp_path / "snapshot.db"
    place = SAVED.index(b"/k1/a")
    path.write_bytes(SAVED[:place] + b"/K1/a" + SAVED[place + 5 :])
    code, output, error = run(path)
    assert (code, "snapshot.db: revision 43" in output) == (1, True)
    assert f"{path} has SHA-256 " in error
    assert "it was modified or damaged after it was saved" in error
    path.write_bytes(SAVED[:-3000])
    code, _, error = run(path)
    assert code == 1
    assert f"{path} is truncated: it has {len(SAVED) - 3000} bytes" in error


@pytest.mark.parametrize(
    ("name", "data", "told"),
    [
        (
            "0000000000000000-0000000000000000.wal",
            b"x",
            "is a segment of a member's log; pass the member's whole directory",
        ),
        (
            "0000000000000004-0000000000000052.snap",
            b"x",
            ("is a marker for the state of a member's database; pass the member's whole directory"),
        ),
        (
            "keys.txt",
            b"a 1\n",
            (
                "not a bbolt database: no valid meta page in 4 bytes; pass a file written by"
                " “etcdctl snapshot save”"
            ),
        ),
        ("empty.db", b"", "no valid meta page in 0 bytes"),
        ("torn.db.gz", gzip.compress(SAVED, mtime=0)[:-9], "not a complete gzip file"),
    ],
)
def test_other_files_are_told(name: str, data: bytes, told: str, tmp_path: Path) -> None:
    """For a part of a member's folder, or an unrelated file, the error says what was expected."""
    (tmp_path / name).write_bytes(data)
    code, output, error = run(tmp_path / name)
    assert (code, output, told in error) == (1, "", True), error


def test_a_folder_of_snapshots_is_no_member(tmp_path: Path) -> None:
    """The error for a folder of snapshots names the file to use."""
    (tmp_path / "snapshot.db").write_bytes(SAVED)
    assert (
        f"{tmp_path / 'snapshot.db'} may be a snapshot, which you can pass directly"
        in run(tmp_path)[2]
    )


def test_a_snapshot_and_its_member_are_compared(tmp_path: Path) -> None:
    """A snapshot contains the same data as its member."""
    (tmp_path / "snapshot.db").write_bytes(SAVED)
    code, output, error = run(CONFORMANCE / "datadir", tmp_path / "snapshot.db")
    assert (code, error) == (0, "")
    assert "holds   same state at same index" in output


# -- special cases in real databases ---------------------------------------------------------------


def test_a_guarded_database() -> None:
    """For a snapshot of etcd 3.4.23 with users and a full disk, both are reported, and each key and
    value is on one line.
    """
    code, output, error = run(Path(__file__).parents[1] / "etcd/inspection/guarded.db.gz")
    assert (code, error) == (0, "")
    assert (
        "authentication is enabled, so every request needs a user: ann (no role), root (root)"
        in output
    )
    assert "alarm NOSPACE of member 2e1259d415f2a040: puts are refused" in output
    rows = [line.split() for line in output.split("lease  value\n")[1].splitlines()[:4]]
    assert [(row[0], row[-1]) for row in rows] == [
        ("/registry/pods/default/web", "bytes"),
        ("x", "y" * 39 + "…"),
        ("中文", "1"),
        ("\\xff\\x00bin", "a\\nb"),
    ]


def test_a_long_history(tmp_path: Path) -> None:
    """For a key with many changes, the table shows the latest ones."""
    with LiveGroup(folder=tmp_path) as live:
        for number in range(40):
            live.do(PutRequest("a", str(number)))
    assert " 39 40 41 " in run(tmp_path)[1]
    assert "a                         … " in run(tmp_path)[1]


def test_an_archive(tmp_path: Path) -> None:
    """An archive is reported as such, compressed or not."""
    shutil.make_archive(str(tmp_path / "member"), "gztar", CONFORMANCE / "datadir")
    assert "member.tar.gz is a tar archive; extract it" in run(tmp_path / "member.tar.gz")[2]
