"""Range requests: filter, sort and limit the keys, in exactly that order.

Note the order. The limit is applied last, so `limit=1` with a sort order returns the first of all
keys. But without filters and sort order, the store stops after `limit` keys, and a sort target
without a sort order sorts only these keys. `count` is always the number of all keys in the range,
not the number of returned keys.

Source: etcd 3.5, server/etcdserver/apply.go (applierV3backend.Range, pruneKVs),
server/storage/mvcc/kvstore_txn.go (rangeKeys).
Left out: the order of keys that compare equal. Go's sort does not guarantee one; here they stay in
key order.
"""

from collections.abc import Callable
from typing import Any

from k8sedu.etcd.api import NO_END, KeyValue, RangeRequest, Text, to_bytes

type Bounds = tuple[bytes, bytes | None]
"""The first key of a range and the first one after it; None for no end."""

SORT_KEYS: dict[str, Callable[[KeyValue], Any]] = {
    "KEY": lambda kv: kv.key,
    "VERSION": lambda kv: kv.version,
    "CREATE": lambda kv: kv.create_revision,
    "MOD": lambda kv: kv.mod_revision,
    "VALUE": lambda kv: kv.value,
}
SORT_ORDERS = ("NONE", "ASCEND", "DESCEND")


def bounds(key: Text, range_end: Text) -> Bounds:
    r"""Return the keys of a request as a half-open range.

    >>> bounds("a", ""), bounds("a", "c"), bounds("a", b"\0")
    ((b'a', b'a\x00'), (b'a', b'c'), (b'a', None))
    """
    first = to_bytes(key)
    end = to_bytes(range_end)
    if not end:
        # Without an end, the request means one key. Adding a zero byte gives the next key.
        return first, first + b"\0"
    # No range can end at a single zero byte, the smallest key, so the API uses it for "no end".
    return first, None if end == NO_END else end


def fetch_limit(request: RangeRequest) -> int:
    """Return the number of keys to read; 0 for all. One key more than the limit is read, to find
    out whether there are more.
    """
    if request.limit <= 0:
        return 0
    # After sorting or filtering, any key of the range may come first, so all must be read.
    if request.sort_order != "NONE" or _has_filters(request):
        return 0
    return request.limit + 1


def arrange(kvs: list[KeyValue], request: RangeRequest) -> tuple[tuple[KeyValue, ...], bool]:
    """Filter, sort and limit the keys; also return whether the limit left keys out."""
    results = [kv for kv in kvs if _passes_filters(kv, request)] if _has_filters(request) else kvs
    order = request.sort_order
    # The index already returns keys in ascending order. Other targets need a sort to match that.
    if order == "NONE" and request.sort_target != "KEY":
        order = "ASCEND"
    if order != "NONE":
        results = sorted(results, key=SORT_KEYS[request.sort_target], reverse=order == "DESCEND")
    more = 0 < request.limit < len(results)
    if more:
        results = results[: request.limit]
    if request.keys_only:
        results = [kv._replace(value=b"") for kv in results]
    return tuple(results), more


def _has_filters(request: RangeRequest) -> bool:
    by_mod_revision = request.min_mod_revision or request.max_mod_revision
    return bool(by_mod_revision or request.min_create_revision or request.max_create_revision)


def _passes_filters(kv: KeyValue, request: RangeRequest) -> bool:
    """Return whether the key passes all filters of the request."""
    limits = (
        (kv.mod_revision, request.min_mod_revision, request.max_mod_revision),
        (kv.create_revision, request.min_create_revision, request.max_create_revision),
    )
    # A bound of 0 is not set, because protobuf does not distinguish 0 from a missing field.
    return all(
        (not low or revision >= low) and (not high or revision <= high)
        for revision, low, high in limits
    )
