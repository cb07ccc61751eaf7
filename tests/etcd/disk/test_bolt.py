import random
import struct
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from k8sedu.etcd.disk.bolt import Bolt, BoltError
from k8sedu.etcd.disk.wal import Encoder, read
from k8sedu.etcd.inspection.reconstruction import MemberError, assemble
from k8sedu.etcd.revision import Revision

BUCKETS = {
    "alarm",
    "auth",
    "authRoles",
    "authUsers",
    "cluster",
    "key",
    "lease",
    "members",
    "members_removed",
    "meta",
}
SAMPLE = Path(__file__).parents[2] / "conformance/etcd/datadir/member/snap/db"


@pytest.mark.conformance("etcd/**/db")
def test_a_real_database(conformance_path: Path) -> None:
    """In a real database, every bucket is found, revisions are sorted, and every page is used
    exactly once.
    """
    bolt = Bolt(conformance_path.read_bytes())
    assert set(bolt.buckets()) == BUCKETS
    revisions = [Revision.from_bytes(element.key) for element in bolt.items("key")]
    assert revisions == sorted(set(revisions))
    uses = bolt.page_map()
    assert [use.number for use in uses] == list(range(len(uses)))
    assert [use.use for use in uses].count("meta") == 2
    assert any(use.use == "free" and use.stale == "leaf" for use in uses)


@given(st.binary(max_size=9000))
def test_random_bytes_are_no_database(data: bytes) -> None:
    """Random bytes are rejected with one sentence."""
    with pytest.raises(BoltError, match="not a bbolt database"):
        Bolt(data, name="db")


def damaged_databases() -> list[bytes]:
    """Yield a real database with one changed byte, or cut short, at several hundred positions."""
    data, generator = SAMPLE.read_bytes(), random.Random(7)
    used = [place for page in (0, 1, 2, 4) for place in range(page * 4096, page * 4096 + 500)]
    places = generator.sample(used, 500) + generator.sample(range(len(data)), 100)
    flipped = [
        data[:place] + bytes([data[place] ^ generator.randrange(1, 256)]) + data[place + 1 :]
        for place in places
    ]
    return flipped + [data[:size] for size in range(0, len(data), 1234)]


def test_a_damaged_database_is_read_or_refused() -> None:
    """A damaged file gives either values or a typed error that names the page or the file, and
    reading always ends.
    """
    empty = read([("a.wal", Encoder().start(b""))])
    refused = 0
    for data in damaged_databases():
        try:
            bolt = Bolt(data)
            bolt.page_map()
            assemble("m", bolt, empty, {})
        except (BoltError, MemberError) as refusal:
            refused += 1
            assert str(refusal).startswith("db")  # noqa: PT017 (most damage is told, some only changes a value: both are fine)
    assert refused > 20


def test_a_record_without_a_key_is_refused() -> None:
    """A record without a key is rejected; the error names file and page."""
    data = bytearray(SAMPLE.read_bytes())
    bolt = Bolt(bytes(data), name="db")
    element = next(bolt.items("key"))
    place = data.index(element.key + element.value, element.page * bolt.page_bytes) + len(
        element.key
    )
    data[place] = 0x7A  # an unknown field number instead of that of the key
    with pytest.raises(
        MemberError, match=r"db, page 2: got a message with .*, but a required field"
    ):
        assemble("m", Bolt(bytes(data), name="db"), read([("a.wal", Encoder().start(b""))]), {})


def test_elements_cannot_claim_more_than_their_page() -> None:
    """If many elements refer to the same bytes, so that their total size exceeds the page, they are
    rejected.
    """
    data = bytearray(SAMPLE.read_bytes())
    offset = 2 * 4096
    count = 200
    data[offset + 10 : offset + 12] = count.to_bytes(2, "little")
    for place in range(count):
        struct.pack_into("<IIII", data, offset + 16 + 16 * place, 0, 0, 17, 800)
    with pytest.raises(BoltError, match=r"page 2, offset \d+: an element does not fit"):
        list(Bolt(bytes(data)).items("key"))


def test_a_tree_that_bites_its_tail_is_refused() -> None:
    """A branch that refers to itself is reported instead of followed forever."""
    path = SAMPLE.parents[3] / "cluster/m1/member/snap/db"
    data = bytearray(path.read_bytes())
    bolt = Bolt(bytes(data))
    branch = next(use.number for use in bolt.page_map() if use.use == "branch")
    data[branch * 4096 + 16 + 8 : branch * 4096 + 16 + 16] = branch.to_bytes(8, "little")
    with pytest.raises(BoltError, match="twice in the same tree"):
        list(Bolt(bytes(data)).items("key"))


def test_the_older_meta_page_counts_when_the_newer_is_torn() -> None:
    """If one of the two meta pages is damaged, the other one is used."""
    data = bytearray(SAMPLE.read_bytes())
    newest = Bolt(bytes(data)).meta
    data[newest.page * 4096 + 30] ^= 1
    older = Bolt(bytes(data)).meta
    assert (older.page, older.transaction) == (1 - newest.page, newest.transaction - 1)
