from typing import Any

import pytest
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, invariant, rule

from k8sedu.etcd.api import Event, KeyValue, WatchCreateRequest, prefix_end
from k8sedu.etcd.store.ranges import bounds
from k8sedu.etcd.store.watchers import Watcher, Watchers

KEYS = ["a", "a/1", "a/2", "b", "b/1", "c", "zz"]
ENDS = ["", "\0", "a/2", "b", "b0", "c", "zzz"]


def watch(watch_id: int, key: str, end: str = "", *, stream: int = 0, **options: Any) -> Watcher:
    """Return a synced watch."""
    return Watcher(
        watch_id,
        stream,
        WatchCreateRequest(key, end, **options),
        bounds(key, end),
        start_revision=2,
        group="synced",
    )


class WatchersMachine(RuleBasedStateMachine):
    """Random watches are added and removed, and compared with a dictionary."""

    def __init__(self) -> None:
        super().__init__()
        self.watchers, self.plain = Watchers(), dict[tuple[int, int], Watcher]()

    @rule(
        number=st.integers(0, 2),
        stream=st.integers(0, 1),
        key=st.sampled_from(KEYS),
        end=st.sampled_from(ENDS),
    )
    def add(self, number: int, stream: int, key: str, end: str) -> None:
        """Add a watch if its name is free; ranges may be empty or overlap."""
        if (stream, number) not in self.plain:
            watcher = self.plain[stream, number] = watch(number, key, end, stream=stream)
            self.watchers.add(watcher)

    @rule(number=st.integers(0, 2), stream=st.integers(0, 1))
    def discard(self, number: int, stream: int) -> None:
        """Remove a watch twice."""
        watcher = self.plain.pop((stream, number), None)
        if watcher is not None:
            self.watchers.discard(watcher)
            self.watchers.discard(watcher)

    @rule(key=st.sampled_from([*KEYS, "", "a0", "zzzz"]))
    def of(self, key: str) -> None:
        """The watches found for a key equal those from checking each one, without duplicates."""
        found = [(watcher.stream, watcher.watch_id) for watcher in self.watchers.of(key.encode())]
        assert sorted(found) == sorted(
            name for name, watcher in self.plain.items() if watcher.covers(key.encode())
        )

    @invariant()
    def counts(self) -> None:
        """The number of watches is correct, and an empty collection is false."""
        assert len(self.watchers) == len(self.plain)
        assert bool(self.watchers) == bool(self.plain)


TestWatchersMachine = WatchersMachine.TestCase


class Noted(list[Any]):
    """A list that records which positions are read."""

    def __init__(self, items: list[Any], places: list[int]) -> None:
        super().__init__(items)
        self.places = places

    def __getitem__(self, place: Any) -> Any:
        self.places.append(place)
        return super().__getitem__(place)


@pytest.mark.parametrize("key", [f"/registry/{number:03}/pod" for number in (0, 1, 500, 998, 999)])
def test_disjoint_ranges_are_not_asked_one_by_one(
    key: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """For a thousand watches with separate prefixes, at most two are checked to find that of a
    key.
    """
    watchers = Watchers()
    for number in range(1_000):
        prefix = f"/registry/{number:03}/"
        watchers.add(watch(number, prefix, prefix_end(prefix).decode()))
    assert watchers.of(b"") == []
    looked: list[int] = []
    monkeypatch.setattr(watchers, "_reach", Noted(watchers._reach, looked))
    assert [watcher.watch_id for watcher in watchers.of(key.encode())] == [int(key.split("/")[2])]
    assert len(looked) <= 2


def test_one_long_range_hides_no_short_one() -> None:
    """For a key, a long range is found together with a short one inside it, and with a watch of the
    single key.
    """
    watchers = Watchers()
    for watcher in (watch(1, "a", "\0"), watch(2, "b", "c"), watch(3, "d", "e"), watch(4, "d/1")):
        watchers.add(watcher)
    assert sorted(watcher.watch_id for watcher in watchers.of(b"d/1")) == [1, 3, 4]
    assert [watcher.watch_id for watcher in watchers.of(b"f")] == [1]


def test_the_order_of_creation_decides_nothing() -> None:
    """The order of watches with ranges does not depend on the order of their creation."""
    made = [("a", "c"), ("a", "\0"), ("", "b0"), ("b", "b0")]
    orders = []
    for numbers in ([0, 1, 2, 3], [3, 1, 0, 2]):
        watchers = Watchers()
        for number in numbers:
            watchers.add(watch(number, *made[number]))
        orders.append([watcher.watch_id for watcher in watchers.of(b"b")])
    assert orders[0] == orders[1]
    assert sorted(orders[0]) == [0, 1, 2, 3]


@pytest.mark.parametrize(
    ("filters", "puts", "deletes"),
    [
        ((), True, True),
        (("NOPUT",), False, True),
        (("NODELETE",), True, False),
        (("NOPUT", "NODELETE"), False, False),
    ],
)
def test_filters(filters: Any, puts: bool, deletes: bool) -> None:
    """A filter removes exactly the events of its type."""
    watcher = watch(1, "a", filters=filters)
    assert watcher.wants(Event("PUT", KeyValue(b"a"))) == puts
    assert watcher.wants(Event("DELETE", KeyValue(b"a"))) == deletes


def test_the_index_follows_each_added_and_removed_watcher() -> None:
    """A range does not include its end, even inside a longer range."""
    ranges = ((b"a", b"c"), (b"a", b"z"), (b"c", b"c\0"))
    short, long, single = (
        Watcher(number, 0, WatchCreateRequest(), bounds, start_revision=1, group="synced")
        for number, bounds in enumerate(ranges)
    )
    watchers = Watchers()
    watchers.add(short)
    assert (watchers.of(b"b"), short.covers(b"c"), short.group) == ([short], False, "synced")
    watchers.add(long)
    assert watchers.of(b"x") == [long]
    later = Watcher(3, 0, WatchCreateRequest(), (b"b", b"c"), start_revision=1, group="synced")
    watchers.add(later)
    watchers.add(single)
    assert watchers.of(b"c") == [single, long]
    for watcher in (short, long, single, later):
        watchers.discard(watcher)
    assert (watchers.of(b"b"), bool(watchers)) == ([], False)
