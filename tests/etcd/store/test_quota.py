"""Tests for the size of a database, its quota, and the alarm."""

import pytest

from k8sedu.etcd.api import (
    Alarm,
    AlarmRequest,
    DeleteRangeRequest,
    LeaseGrantRequest,
    PutRequest,
    TxnRequest,
)
from k8sedu.etcd.errors import NoSpaceError
from k8sedu.etcd.store.file_size import PAGE_BYTES
from k8sedu.etcd.store.mvcc import Store
from k8sedu.etcd.store.quota import Quota

PUT = PutRequest("key", "value")


@pytest.mark.parametrize(
    ("request_", "cost_bytes"),
    [(PUT, 264), (LeaseGrantRequest(10), 256), (TxnRequest((), (PUT,), (PUT, PUT)), 528)],
)
def test_a_request_must_stay_below_the_quota(request_: object, cost_bytes: int) -> None:
    """A transaction costs as much as its larger branch, and a quota of 0 is none."""
    limits = (PAGE_BYTES + cost_bytes, PAGE_BYTES + cost_bytes + 1, 0)
    exceeded = [Quota(Store(), limit_bytes=limit).is_exceeded_by(request_) for limit in limits]
    assert exceeded == [True, False, False]


def test_the_alarm_rejects_writes_until_it_is_disarmed() -> None:
    """Deleting stays possible, so that users can make room."""
    quota = Quota(Store(), limit_bytes=1)
    alarms = (Alarm(1, "NOSPACE"),)
    assert (
        quota.handle(AlarmRequest("ACTIVATE", 1, "NOSPACE"))
        == quota.handle(AlarmRequest())
        == alarms
    )
    with pytest.raises(NoSpaceError):
        quota.check(PUT)
    quota.check(DeleteRangeRequest("key"))
    assert not quota.is_exceeded_by(DeleteRangeRequest("key"))
    assert quota.handle(AlarmRequest("DEACTIVATE")) == alarms
    quota.check(PUT)


def test_only_defragmentation_makes_the_file_smaller() -> None:
    """A compaction frees pages inside the file, and later writes make it grow again."""
    store = Store(page_records=2)
    quota = Quota(store)
    store.put("a")
    for _ in range(2):
        store.put("a")
        store.put("a")
        assert quota.size_bytes == 3 * PAGE_BYTES
        store.compact(store.revision)
        assert Quota(store).size_bytes == quota.size_bytes == 3 * PAGE_BYTES
        quota.defragment()
        assert quota.size_bytes == PAGE_BYTES


def test_the_file_grows_with_values_and_reuses_free_pages() -> None:
    """The file keeps its size even if nobody has asked for it before the compaction."""
    store = Store()
    for _ in range(2):
        for _ in range(10):
            store.put("a", bytes(100_000))
        store.delete_range("a")
        store.compact(store.revision)
    assert 1_000_000 < Quota(store).size_bytes < 1_010_000
