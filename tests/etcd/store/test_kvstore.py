"""Tests for the storage below the requests: options of writes, leases of keys, and restarts."""

import pytest

from k8sedu.etcd.api import KeyValue, PutRequest, RangeRequest, TxnRequest
from k8sedu.etcd.errors import CompactedError, FutureRevisionError, KeyNotFoundError
from k8sedu.etcd.store.lease import Lessor
from k8sedu.etcd.store.mvcc import Store


def with_leases(*lease_ids: int) -> tuple[Store, Lessor]:
    lessor = Lessor()
    for lease_id in lease_ids:
        lessor.grant(lease_id, 10, now_ms=0)
    return Store(leases=lessor, release="3.5.16"), lessor


def test_a_put_keeps_or_returns_only_what_it_asks_for() -> None:
    """`ignore_value`, `ignore_lease` and `prev_kv` are independent; the first two need the key."""
    store, _ = with_leases(7, 8)
    assert store.put("a", "1", lease=7, prev_kv=True).prev_kv is None
    assert store.put("a", lease=8, ignore_value=True).prev_kv is None
    assert store.put("a", "2", ignore_lease=True, prev_kv=True).prev_kv == KeyValue(
        b"a", 2, 3, 2, b"1", 8
    )
    assert store.get("a") == KeyValue(b"a", 2, 4, 3, b"2", 8)
    for option in ("ignore_value", "ignore_lease"):
        with pytest.raises(KeyNotFoundError):
            store.put("b", **{option: True})


def test_a_delete_returns_the_keys_only_on_request() -> None:
    """It always counts them."""
    store = Store()
    store.put("a")
    store.put("b")
    assert store.delete_range("a")[1:] == (1, ())
    assert [kv.key for kv in store.delete_range("a", "c", prev_kv=True).prev_kvs] == [b"b"]


def test_a_key_leaves_its_lease_with_a_put_or_a_delete() -> None:
    """Revoking the lease then deletes the remaining keys in one revision."""
    store, lessor = with_leases(7)
    for key in "abcd":
        store.put(key, lease=7)
    store.put("a")
    store.delete_range("b")
    assert [lessor.lease_of(key) for key in (b"a", b"b", b"c")] == [0, 0, 7]
    assert store.delete_keys((*lessor.revoke(7), b"gone")) == 2
    assert (store.revision, [kv.key for kv in store.find("a", "z")]) == (8, [b"a"])


def test_reads_reach_from_the_compaction_to_the_present() -> None:
    """Revision 1 is the empty store, 0 means now, and a transaction reads its own revision."""
    store = Store()
    response = store.txn(TxnRequest((), (PutRequest("a"), RangeRequest("a"))))
    assert response.responses[1].header.revision == 2
    assert (store.get("a", revision=1), store.range("a", revision=1).count) == (None, 0)
    with pytest.raises(FutureRevisionError):
        store.get("a", revision=3)
    store.compact(2)
    assert store.range("a", revision=2).count == store.range("a").count == 1
    with pytest.raises(CompactedError):
        store.range("a", revision=1)


def test_the_changes_of_a_large_transaction_come_whole() -> None:
    """A range of revisions includes every write of its last transaction."""
    store = Store()
    store.txn(TxnRequest((), tuple(PutRequest(f"k{number}") for number in range(128))))
    store.put("later")
    assert len(list(store.changes(2, 2))) == 128


def test_a_restart_rebuilds_versions_deletions_and_leases() -> None:
    """The index comes from the records that a compaction has left; a revoked lease gets no keys."""
    store, _ = with_leases(7, 8)
    for key in ("kept", "kept", "gone"):
        store.put(key, lease=7)
    store.delete_range("gone")
    store.compact(store.revision)
    for key, lease in (("freed", 7), ("freed", 0), ("orphan", 8), ("short", 7)):
        store.put(key, lease=lease)
    store.delete_range("short")
    again, lessor = with_leases(7)
    again.put("older")
    again.restore(store.dump())
    again.check()
    histories = [
        [(key, str(history)) for key, history in one.index.items()] for one in (store, again)
    ]
    assert histories[0] == histories[1]
    assert (again.dump(), lessor.get(7).keys) == (store.dump(), (b"kept",))
    again.put("kept")
    assert again.get("kept") == KeyValue(b"kept", 2, 11, 3)


def test_hash_and_compaction_reach_the_end_of_a_large_transaction() -> None:
    """The last of 128 writes counts like the first."""
    keys = [f"k{number:03}" for number in range(128)]
    hashes = set()
    for last in "xy":
        store = Store()
        values = ["x"] * 127 + [last]
        store.txn(TxnRequest((), tuple(map(PutRequest, keys, values, strict=False))))
        hashes.add(store.hash_kv().hash)
    assert len(hashes) == 2
    store.delete_range("k", "l")
    store.compact(3)
    assert [kv.version for _, kv in store.backend.items()] == [0] * 128  # only the tombstones


@pytest.mark.parametrize(
    ("options", "keys"),
    [
        ({"sort_target": "VALUE"}, b"cba"),
        ({"sort_target": "VALUE", "sort_order": "DESCEND"}, b"abc"),
        ({"sort_target": "VALUE", "limit": 1}, b"b"),
        ({"min_mod_revision": 3, "max_mod_revision": 3}, b"b"),
    ],
)
def test_a_range_is_sorted_and_filtered(options: dict[str, object], keys: bytes) -> None:
    """A target alone sorts upward, but only the fetched keys; filters include their bounds."""
    store = Store()
    for key, value in zip("abc", "321", strict=True):
        store.put(key, value)
    assert b"".join(kv.key for kv in store.range("a", "z", **options).kvs) == keys
