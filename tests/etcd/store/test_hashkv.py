"""Tests for the records that HashKV covers."""

import pytest

from k8sedu.etcd.api import KeyValue
from k8sedu.etcd.revision import Revision
from k8sedu.etcd.store.hashkv import hash_records, record_bytes

PUT, TOMBSTONE = KeyValue(b"a", 2, 2, 1, b"x"), KeyValue(b"a", mod_revision=3)


@pytest.mark.parametrize(
    ("main", "kv", "available", "counts"),
    [
        (5, PUT, 2, True),
        (4, PUT, 4, True),
        (4, PUT, 2, False),
        (4, TOMBSTONE, 4, False),
        (3, TOMBSTONE, 3, True),
    ],
)
def test_compacted_records_count_only_if_they_are_kept(
    main: int, kv: KeyValue, available: int, counts: bool
) -> None:
    """Later records always count, and a tombstone at the compacted revision never does."""
    hashes = {
        hash_records(records, compact_revision=4, available={Revision(available)})
        for records in ([], [(Revision(main), kv)])
    }
    assert (len(hashes) == 2) == counts


def test_a_tombstone_is_stored_with_only_its_key() -> None:
    """Its revision is in the backend's key, not in the record."""
    assert record_bytes(TOMBSTONE) == b"\n\x01a"
