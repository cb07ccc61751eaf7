"""Measure the store in units that are comparable between machines: a sorted dictionary, the raw
bytes, and the store itself with fewer keys.

Garbage collection stays enabled, as in a notebook.
"""

import random
import time
import tracemalloc
from collections.abc import Callable, Iterable
from functools import partial
from typing import Any

import pytest
from sortedcontainers import SortedDict
from timing.goals import Expect, Target

from k8sedu.etcd.api import PutRequest, WatchCreateRequest, prefix_end
from k8sedu.etcd.etcdserver.server import Server
from k8sedu.etcd.store.mvcc import Store

pytestmark = [pytest.mark.bench, pytest.mark.timeout(600)]

MANY, FEW = 200_000, 20_000
VALUE = b"value"
NAMESPACES = 1_000
ASKED = 20
"""The number of keys is so small that everything needed to find them fits into the CPU's cache."""


IN_SMALL: dict[str, Any] = {"MANY": 200, "FEW": 20, "NAMESPACES": 10, "ASKED": 5}


def keys_of(count: int) -> list[bytes]:
    """Return keys as in Kubernetes, in an unfavourable order for trees."""
    keys = [
        f"/registry/pods/{number % NAMESPACES:04}/pod-{number:06}".encode()
        for number in range(count)
    ]
    random.Random(1).shuffle(keys)
    return keys


def microseconds(action: Callable[[Any], Any], items: Iterable[Any]) -> float:
    """Return the time per item of an action on all items."""
    items = list(items)
    start = time.process_time()
    for item in items:
        action(item)
    return (time.process_time() - start) / len(items) * 1e6


def filled(keys: Iterable[bytes]) -> Store:
    """Return a store in which each key was put once."""
    store = Store()
    for key in keys:
        store.put(key, VALUE)
    return store


@pytest.fixture(scope="module")
def large_store() -> Store:
    """Return a store with 200,000 keys. Filling it takes longer than measuring it."""
    return filled(keys_of(MANY))


def test_put(expect: Expect) -> None:
    """A store accepts 200,000 new keys on one core with the cost of a few insertions into a
    SortedDict.
    """
    keys = keys_of(MANY)

    def measure() -> float:
        plain, store = SortedDict(), Store()
        insertion = microseconds(lambda key: plain.__setitem__(key, VALUE), keys)
        put = microseconds(lambda key: store.put(key, VALUE), keys)
        assert store.revision == MANY + 1
        return put / insertion

    expect(measure, {"an etcd put / insertion into a SortedDict": Target(goal=10, bound=10)})


@pytest.mark.parametrize(("way", "bound"), [("get", 19), ("range", 38)])
def test_get(expect: Expect, large_store: Store, way: str, bound: float) -> None:
    """Among 200,000 keys, reading the current value of one is compared with a lookup in a
    SortedDict, in both ways.
    """
    keys = keys_of(MANY)
    plain = SortedDict((key, VALUE) for key in keys)
    read = getattr(large_store, way)
    random.Random(2).shuffle(keys)
    expect(
        lambda: microseconds(read, keys) / microseconds(plain.__getitem__, keys),
        {f"an etcd {way} / lookup in a SortedDict": Target(goal=50, bound=bound)},
        turns=3,
    )


@pytest.mark.parametrize("way", ["range", "get", "put"])  # the puts change the shared store
def test_ten_times_the_keys(expect: Expect, large_store: Store, way: str) -> None:
    """With ten times as many keys, a put and a read take at most 1.6 times as long.

    The test uses a few keys repeatedly. Data for other keys would come from main memory, whose
    speed depends on the machine's other processes: then even a lookup in a SortedDict takes twice
    as long with ten times as many keys.
    """
    sizes = [keys_of(FEW), keys_of(MANY)]
    small, large = (getattr(store, way) for store in (filled(keys_of(FEW)), large_store))
    few, many = (random.Random(3).sample(keys, ASKED) * 50 for keys in sizes)
    expect(
        lambda: microseconds(large, many) / microseconds(small, few),
        {f"an etcd {way} among 200,000 keys / among 20,000": Target(goal=1.6, bound=1.6)},
        turns=21,
    )


def seconds_of_puts(requests: list[PutRequest], *, watched: bool) -> float:
    """Return the time of a put in a server, with a watch on every namespace or on none; reading the
    events is not measured.
    """
    server, seconds, heard = Server(), 0.0, 0
    if watched:
        for number in range(NAMESPACES):
            prefix = f"/registry/pods/{number:04}/".encode()
            server.hub.create(WatchCreateRequest(prefix, prefix_end(prefix)), stream=number % 10)
    for place in range(0, len(requests), 100):
        start = time.process_time()
        for request in requests[place : place + 100]:
            server.do(request, now_ms=0)
        seconds += time.process_time() - start
        heard += sum(
            len(response.events) for stream in range(10) for response in server.hub.receive(stream)
        )
    assert heard == (len(requests) if watched else 0)
    return seconds / len(requests)


def test_a_thousand_watches(expect: Expect) -> None:
    """With a thousand watches on separate prefixes, one of which receives the event, a put takes
    about twice as long as without.
    """
    requests = [PutRequest(key, VALUE) for key in keys_of(FEW)]
    seconds = partial(seconds_of_puts, requests)
    expect(
        lambda: seconds(watched=True) / seconds(watched=False),
        {"an etcd put with 1,000 watches / without": Target(goal=2, bound=2.5)},
        turns=5,
    )


def bytes_of(action: Callable[[], Any]) -> int:
    """Return the additional memory after an action."""
    before = tracemalloc.get_traced_memory()[0]
    action()
    return tracemalloc.get_traced_memory()[0] - before


def test_memory_of_a_revision() -> None:
    """In addition to key and value, a new key needs at most 600 bytes, and each further revision at
    most 400.
    """
    keys, store = keys_of(FEW), Store()

    def put_all() -> None:
        for key in keys:
            store.put(key, VALUE)

    tracemalloc.start()
    try:
        new = bytes_of(put_all) / len(keys)
        put_all()
        further = bytes_of(put_all) / len(keys)
    finally:
        tracemalloc.stop()
    print(f"\n{new:.0f} bytes for a new key, {further:.0f} for a further revision of it")
    assert new <= 600
    assert further <= 400
