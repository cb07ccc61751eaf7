"""Tests for saved snapshots: the hash after the database protects it, and that of a real etcd can
be read.
"""

import json
import urllib.request
from base64 import b64decode
from hashlib import sha256
from pathlib import Path
from typing import Any

import pytest

from k8sedu.etcd.disk.backup import read_saved
from k8sedu.etcd.disk.bolt import BoltError
from k8sedu.etcd.inspection.datadir import load

DATABASE = (Path(__file__).parents[2] / "conformance/etcd/datadir/member/snap/db").read_bytes()


def test_the_hash_is_no_part_of_the_database() -> None:
    """The pages are the same with and without the hash."""
    for data in (DATABASE, DATABASE + sha256(DATABASE).digest()):
        bolt, fault = read_saved(data)
        assert (bolt.data, fault) == (DATABASE, "")


@pytest.mark.parametrize("place", [5000, len(DATABASE), len(DATABASE) + 31])
def test_any_changed_byte_is_told(place: int) -> None:
    """This applies to the pages and to the hash."""
    data = bytearray(DATABASE + sha256(DATABASE).digest())
    data[place] ^= 1
    assert "it was modified or damaged after it was saved" in read_saved(bytes(data))[1]


@pytest.mark.parametrize("size", [len(DATABASE) - 1, len(DATABASE) - 4096, 2 * 4096])
def test_what_was_cut_off_is_told(size: int) -> None:
    """This applies to a cut within a page and between pages."""
    assert f"has {size} bytes" in read_saved(DATABASE[:size])[1]


def test_what_is_no_database_is_refused() -> None:
    """This includes text of the right size."""
    with pytest.raises(BoltError, match="no valid meta page in 512 bytes"):
        read_saved(b"x" * 512)


def test_a_snapshot_of_a_real_etcd(real_etcd: Any, tmp_path: Path) -> None:
    """The test requests the same bytes as `etcdctl snapshot save`; they contain the whole
    history.
    """
    with real_etcd(tmp_path / "etcd") as (client, _):
        for _ in range(5):
            urllib.request.urlopen(
                f"{client}/v3/kv/put", b'{"key": "YQ==", "value": "MQ=="}', timeout=600
            ).close()
        with urllib.request.urlopen(
            f"{client}/v3/maintenance/snapshot", b"{}", timeout=600
        ) as lines:
            pieces = [b64decode(json.loads(line)["result"].get("blob", "")) for line in lines]
    (tmp_path / "snapshot.db").write_bytes(b"".join(pieces))
    member = load(tmp_path / "snapshot.db")
    assert (member.fault, member.server.store.revision) == ("", 6)
    assert member.to_json()["history"] == {"a": [("2", "3", "4", "5", "6")]}
