from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from k8sedu.etcd.api import (
    DeleteRangeRequest,
    Event,
    Header,
    PutRequest,
    TxnRequest,
    WatchCreateRequest,
    WatchResponse,
)
from k8sedu.etcd.store.mvcc import Store
from k8sedu.etcd.store.watch import FRAGMENT_BYTES, WatchHub

KEYS = ["a", "a/1", "b", "c"]
operations = st.one_of(
    st.tuples(st.just("put"), st.sampled_from(KEYS)),
    st.tuples(st.just("delete"), st.sampled_from(KEYS)),
    st.tuples(st.sampled_from(["txn", "sync", "read"]), st.just("")),
)


def change(store: Store, hub: WatchHub, verb: str, key: str) -> None:
    """Change the store, and notify the watches."""
    before = store.revision
    if verb == "put":
        store.put(key, f"{before}")
    elif verb == "delete":
        store.delete_range(key)
    elif verb == "txn":
        store.txn(TxnRequest((), tuple(PutRequest(each, "t") for each in ("c", "a"))))
    if store.revision > before:
        hub.notify(store.revision)


@given(
    st.lists(operations, max_size=30),
    st.integers(1, 12),
    st.sampled_from(["", "b", "\0"]),
    st.booleans(),
    st.integers(1, 4),
)
def test_every_change_once_in_order_and_whole(
    script: list[Any], start: int, end: str, late: bool, room: int
) -> None:
    """However slowly a watch is read, it receives every change since its start once and in order,
    and no revision is split.
    """
    store = Store(order=4, page_records=4)
    hub = WatchHub(store, stream_size=room)
    if late:
        for verb, key in script:
            change(store, hub, verb, key)
    hub.create(WatchCreateRequest("a", end, start_revision=start, prev_kv=True))
    heard = []
    for verb, key in script:
        change(store, hub, verb, key)
        if verb == "sync":
            hub.sync()
        if verb == "read":
            heard += hub.receive()
        hub.check()
    for _ in range(len(script) + 5):
        hub.sync()
        heard += hub.receive()
    told = [
        (event.kv.mod_revision, event.kv.key, event.type)
        for response in heard
        for event in response.events
    ]
    last = {"": b"a\0", "b": b"b", "\0": b"\xff"}[end]
    happened = [
        (revision.main, record.kv.key, "DELETE" if record.is_tombstone else "PUT")
        for revision, record in store.changes(start)
        if b"a" <= record.kv.key < last
    ]
    assert told == happened
    groups = [{event.kv.mod_revision for event in response.events} for response in heard]
    assert all(
        not (one & other) for number, one in enumerate(groups) for other in groups[number + 1 :]
    )
    for event in (event for response in heard for event in response.events):
        check_previous(store, event)


def check_previous(store: Store, event: Event) -> None:
    """A created key has no previous value, and every other event has one."""
    before = store.at(event.kv.key, event.kv.mod_revision - 1)
    assert event.prev_kv == (
        before
        if event.type == "DELETE" or event.kv.create_revision < event.kv.mod_revision
        else None
    )


def test_several_transactions_may_be_told_at_once() -> None:
    """If a watch receives several transactions late, it gets one response for each, in order."""
    store = Store()
    hub = WatchHub(store)
    hub.create(WatchCreateRequest("a", "c"))
    (
        store.put("a"),
        store.txn(TxnRequest((), (PutRequest("a"), PutRequest("b")))),
        store.delete_range("a"),
    )
    hub.notify(2)
    told = [
        [(event.type, event.kv.key, event.kv.mod_revision) for event in response.events]
        for response in hub.receive()
    ]
    assert told == [[("PUT", b"a", 2)], [("PUT", b"a", 3), ("PUT", b"b", 3)], [("DELETE", b"a", 4)]]


def test_a_restored_store_is_looked_through_again() -> None:
    """After a snapshot replaces the store, a watch continues at its revision, even if the store has
    the same revision with a different history.
    """
    theirs, ours = Store(), Store()
    theirs.put("a", "theirs")
    hub = WatchHub(ours)
    hub.create(WatchCreateRequest("a", start_revision=2))
    ours.put("a", "ours")
    ours.restore(theirs.dump())
    hub.restored()
    hub.notify(2)
    hub.sync()
    assert [event.kv.value for response in hub.receive() for event in response.events] == [
        b"theirs"
    ]


def test_a_full_stream_makes_a_victim() -> None:
    """If a stream is full, its watch is set aside with the remaining events and receives them
    later, without delaying others.
    """
    store = Store()
    hub = WatchHub(store, stream_size=2)
    hub.create(WatchCreateRequest("a"), stream=1)
    hub.create(WatchCreateRequest("a"), stream=2)
    for number in range(5):
        change(store, hub, "put", "a")
        if number < 4:
            assert len(hub.receive(2)) == 1
    assert [watcher.group for watcher in hub.watchers.values()] == ["victim", "synced"]
    heard = []
    for _ in range(4):
        heard += hub.receive(1)
        hub.sync()
    assert [
        event.kv.mod_revision for response in heard + hub.receive(1) for event in response.events
    ] == [2, 3, 4, 5, 6]


def test_history_comes_in_batches_of_whole_revisions() -> None:
    """More than a thousand revisions are sent in several responses, and none of them is split."""
    store = Store()
    for number in range(1_500):
        store.txn(TxnRequest((), (PutRequest("a", str(number)), PutRequest("b", str(number)))))
    hub = WatchHub(store)
    hub.create(WatchCreateRequest("a", "c", start_revision=2))
    hub.sync(), hub.sync()
    first, second = hub.receive()
    assert [len(response.events) for response in (first, second)] == [2_000, 1_000]


def test_refusals() -> None:
    """For an empty range or an ID in use, the watch is created and cancelled at once."""
    hub = WatchHub(Store())
    empty = hub.create(WatchCreateRequest("b", "a"))
    assert (empty.watch_id, empty.created, empty.canceled, empty.cancel_reason) == (
        -1,
        True,
        True,
        "mvcc: watcher range is empty",
    )
    assert hub.create(WatchCreateRequest("a", watch_id=7)).watch_id == 7
    assert (
        hub.create(WatchCreateRequest("b", watch_id=7)).cancel_reason
        == "mvcc: duplicate watch ID provided on the WatchStream"
    )
    assert hub.cancel(7) is not None
    assert hub.cancel(7) is None


@pytest.mark.parametrize(("start", "revisions"), [(3, [3, 4]), (4, [4])])
def test_a_watch_of_a_compacted_past(start: int, revisions: list[int]) -> None:
    """A watch may start at the compacted revision; one that starts earlier is cancelled, and the
    response contains the first possible revision.
    """
    store = Store(release="3.5.16")
    hub = WatchHub(store)
    for _ in range(3):
        store.put("a", "x")
    store.compact(3)
    hub.create(WatchCreateRequest("a", start_revision=start), stream=1)
    hub.create(WatchCreateRequest("a", start_revision=2), stream=2)
    hub.sync()
    assert [
        event.kv.mod_revision for response in hub.receive(1) for event in response.events
    ] == revisions
    (cancelled,) = hub.receive(2)
    assert (cancelled.canceled, cancelled.compact_revision) == (True, 3)


def test_filters_and_progress() -> None:
    """Filtered events are not sent; idle watches receive the current revision, and a whole stream
    only when all its watches are synced.
    """
    store = Store()
    hub = WatchHub(store)
    hub.create(WatchCreateRequest("a", filters=("NOPUT",), progress_notify=True))
    change(store, hub, "put", "a")
    assert hub.receive() == []
    hub.tick_progress()
    (progress,) = hub.receive()
    assert (progress.header.revision, progress.events) == (2, ())
    change(store, hub, "delete", "a")
    hub.tick_progress()
    assert [len(response.events) for response in hub.receive()] == [1]
    hub.create(WatchCreateRequest("a", start_revision=2))
    hub.progress()
    assert hub.receive() == []
    hub.sync()
    hub.receive()
    hub.progress()
    assert [response.watch_id for response in hub.receive()] == [-1]


def test_fragments() -> None:
    """If requested, a large response is split between events, and every part except the last is
    marked.
    """
    store = Store()
    hub = WatchHub(store)
    hub.create(WatchCreateRequest("a", "c", fragment=True))
    store.txn(TxnRequest((), (PutRequest("a", b"x" * FRAGMENT_BYTES), PutRequest("b", b"y"))))
    hub.notify(store.revision)
    assert [(response.fragment, len(response.events)) for response in hub.receive()] == [
        (True, 1),
        (False, 1),
    ]


@given(
    st.lists(
        st.tuples(st.sampled_from(KEYS), st.sampled_from(["", "b", "b0", "zz", "\0"])), max_size=12
    ),
    st.sampled_from(KEYS),
)
def test_watchers_of_a_key_are_all_found(ranges: list[tuple[str, str]], key: str) -> None:
    """The watchers found for a key equal those from checking each one."""
    hub = WatchHub(Store())
    for first, end in ranges:
        hub.create(WatchCreateRequest(first, end))
    found = sorted(watcher.watch_id for watcher in hub.synced.of(key.encode()))
    assert found == sorted(
        watcher.watch_id for watcher in hub.watchers.values() if watcher.covers(key.encode())
    )


def test_each_stream_numbers_its_own_watches() -> None:
    """A watch gets the lowest free ID; closing a stream ends only its watches and responses."""
    store = Store()
    hub = WatchHub(store)
    created = [hub.create(WatchCreateRequest("a"), stream=stream) for stream in (1, 1, 1, 2)]
    assert created == [WatchResponse(Header(1), number, created=True) for number in (0, 1, 2, 0)]
    assert hub.cancel(1, stream=1) == WatchResponse(Header(1), 1, canceled=True)
    change(store, hub, "put", "a")
    assert [response.watch_id for response in hub.receive(1, most=1)] == [0]
    assert not hub.is_idle(1)
    hub.close(1)
    assert hub.is_idle(1)
    assert (hub.receive(1), list(hub.watchers)) == ([], [(2, 0)])
    (response,) = hub.receive(2, most=5)
    assert response._replace(events=()) == WatchResponse(Header(2), 0)
    hub.check()


@pytest.mark.parametrize(
    ("release", "request_", "reason"),
    [
        ("3.5.1", WatchCreateRequest("a", "a"), "range is empty"),
        ("3.5.1", WatchCreateRequest("a", start_revision=-1), ""),
        ("3.6.0", WatchCreateRequest("a", start_revision=-1), "has been compacted"),
        ("3.6.0", WatchCreateRequest("a"), ""),
    ],
)
def test_a_watch_needs_a_range_and_a_possible_start(
    release: str, request_: WatchCreateRequest, reason: str
) -> None:
    """Only newer releases refuse a negative revision at once."""
    response = WatchHub(Store(release=release)).create(request_)
    assert response.canceled == bool(reason)
    assert reason in response.cancel_reason


def test_a_watch_is_synced_unless_it_starts_in_the_history() -> None:
    """The current revision is history already; a watch of the future waits for its revision."""
    store = Store()
    hub = WatchHub(store)
    store.put("b")
    store.put("a")
    for start in (2, 3, 4, 5):
        hub.create(WatchCreateRequest("a", start_revision=start))
    assert [watcher.group == "synced" for watcher in hub.watchers.values()] == [
        False,
        False,
        True,
        True,
    ]
    assert not hub.is_idle(0)
    hub.cancel(1)
    hub.restored()
    hub.sync()
    change(store, hub, "put", "a")
    heard = [
        (one.watch_id, [event.kv.mod_revision for event in one.events]) for one in hub.receive()
    ]
    assert heard == [(0, [3]), (0, [4]), (2, [4])]
    assert hub.is_idle(0)


def test_previous_values_go_only_to_watches_that_ask() -> None:
    """A new key has no previous value, and one before the compacted revision is not known."""
    store = Store(release="3.5.16")
    hub = WatchHub(store)
    for wants in (True, False, True):
        hub.create(WatchCreateRequest("a", prev_kv=wants))
    for value in "123":
        store.put("a", value)
    store.delete_range("a")
    hub.notify(2)
    heard = [
        (event.type, event.prev_kv and event.prev_kv.value)
        for one in hub.receive()
        for event in one.events
    ]
    assert (
        heard[0::3]
        == heard[2::3]
        == [("PUT", None), ("PUT", b"1"), ("PUT", b"2"), ("DELETE", b"3")]
    )
    assert heard[1::3] == [("PUT", None)] * 3 + [("DELETE", None)]
    store.compact(3)
    hub.create(WatchCreateRequest("a", prev_kv=True, start_revision=3))
    hub.sync()
    assert [bool(event.prev_kv) for event in hub.receive()[0].events] == [False, True, True]


def test_a_full_stream_holds_back_only_its_own_watches() -> None:
    """Neither kept events nor a cancellation overfill a stream."""
    store = Store()
    hub = WatchHub(store, stream_size=1)
    hub.create(WatchCreateRequest("a"), stream=1)
    for _ in range(3):
        change(store, hub, "put", "a")
    store.compact(4)
    hub.create(WatchCreateRequest("a", start_revision=2), stream=1)
    hub.create(WatchCreateRequest("a", start_revision=2), stream=2)
    hub.sync()
    assert [response.header.revision for response in hub.receive(1)] == [2]
    assert hub.receive(2) == [WatchResponse(Header(0), 0, canceled=True, compact_revision=4)]
    assert list(hub.watchers) == [(1, 0), (1, 1)]
    hub.check()


def test_a_watch_is_unsynced_until_its_last_batch(monkeypatch: pytest.MonkeyPatch) -> None:
    """One revision that is left for the next batch is enough."""
    monkeypatch.setattr("k8sedu.etcd.store.watch.BATCH_REVISIONS", 2)
    store = Store()
    for _ in range(3):
        store.txn(TxnRequest((), (PutRequest("a"), PutRequest("b"))))
    hub = WatchHub(store)
    hub.create(WatchCreateRequest("a", "c", start_revision=1))
    for group, events in (("unsynced", 4), ("synced", 2)):
        hub.sync()
        assert (hub.watchers[0, 0].group, len(hub.receive()[0].events)) == (group, events)


@pytest.mark.parametrize(
    ("fragment", "limit", "sizes"), [(True, 76, [2, 2, 1]), (True, 75, [1] * 5), (False, 75, [5])]
)
def test_fragments_are_filled_up_to_their_limit(
    monkeypatch: pytest.MonkeyPatch, fragment: bool, limit: int, sizes: list[int]
) -> None:
    """An event counts with its key, its value, its previous value, and 32 bytes."""
    monkeypatch.setattr("k8sedu.etcd.store.watch.FRAGMENT_BYTES", limit)
    store = Store()
    for value in ("", "22", "333"):
        store.txn(TxnRequest((), tuple(PutRequest(key, value) for key in "abcde")))
    hub = WatchHub(store)
    hub.create(WatchCreateRequest("a", "z", 4, prev_kv=True, fragment=fragment))
    hub.sync()
    assert [len(response.events) for response in hub.receive()] == sizes


def test_progress_goes_to_idle_watches_that_have_begun() -> None:
    """A watch that had an event skips one notification; a request covers only its own stream."""
    store = Store()
    hub = WatchHub(store)
    hub.create(WatchCreateRequest("quiet"))
    for key, start in (("a", 0), ("b", 3), ("b", 4), ("b", 1)):
        hub.create(WatchCreateRequest(key, start_revision=start, progress_notify=True))
    change(store, hub, "put", "a")
    hub.receive()
    for expected in ([2], [1, 2]):
        hub.tick_progress()
        assert [response.watch_id for response in hub.receive()] == expected
    hub.progress(9)
    assert hub.receive(9) == [WatchResponse(Header(2), -1)]


def test_a_key_that_is_created_again_has_no_previous_value() -> None:
    """This holds even if the same transaction has deleted it."""
    store = Store()
    hub = WatchHub(store)
    store.put("a", "old")
    hub.create(WatchCreateRequest("a", prev_kv=True))
    store.txn(TxnRequest((), (DeleteRangeRequest("a", "\0"), PutRequest("a", "new"))))
    hub.notify(3)
    assert [bool(event.prev_kv) for event in hub.receive()[0].events] == [True, False]


def test_a_victim_receives_its_kept_response_once() -> None:
    """It is then synced again."""
    store = Store()
    hub = WatchHub(store, stream_size=1)
    hub.create(WatchCreateRequest("a"))
    for _ in range(2):
        change(store, hub, "put", "a")
    hub.receive()
    hub.sync()
    hub.check()
    assert [response.header.revision for response in hub.receive()] == [3]
