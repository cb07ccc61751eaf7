"""Validation of requests: before a request reaches the cluster, a member rejects it if it could
never succeed.

The most interesting check concerns transactions. All writes in a transaction have the same main
revision, so a key cannot be written twice: "put a, put a" is rejected, and so is a put into a range
that the same transaction deletes, because the result would silently depend on the sub-revision. You
can delete a key twice, or put it in both branches of a nested transaction, since only one branch
runs.

Source: etcd 3.5, server/etcdserver/api/v3rpc/key.go (checkRangeRequest, checkPutRequest,
checkTxnRequest, checkIntervals).
"""

from collections.abc import Callable, Iterable
from typing import Any

from k8sedu.etcd.api import (
    DeleteRangeRequest,
    PutRequest,
    RangeRequest,
    RequestOp,
    TxnRequest,
    to_bytes,
)
from k8sedu.etcd.errors import (
    DuplicateKeyError,
    EmptyKeyError,
    InvalidSortOptionError,
    LeaseProvidedError,
    TooManyOpsError,
    ValueProvidedError,
)
from k8sedu.etcd.store.ranges import SORT_KEYS, SORT_ORDERS

type Interval = tuple[bytes, bytes]
"""The first key of a deleted range, and the first one after it."""


def check(request: Any, *, max_txn_ops: int) -> None:
    """Check a request; requests without rules always pass.

    >>> check(PutRequest(b"", b"1"), max_txn_ops=128)
    Traceback (most recent call last):
        ...
    k8sedu.etcd.errors.EmptyKeyError: etcdserver: key is not provided

    Raises:
        EtcdError: the request can never succeed.
    """
    if isinstance(request, TxnRequest):
        _check_txn(request, max_txn_ops)
        for branch in (request.success, request.failure):
            # A conflict takes two operations, but a nested transaction may contain both.
            if len(branch) > 1 or (branch and isinstance(branch[0], TxnRequest)):
                _check_intervals(branch)
    elif type(request) in RULES:
        RULES[type(request)](request)


def _check_delete(request: DeleteRangeRequest) -> None:
    _require_key(request.key)


def _require_key(key: bytes | str) -> None:
    if not key:
        raise EmptyKeyError


def _check_put(request: PutRequest) -> None:
    _require_key(request.key)
    # A put cannot both keep the old value and set a new one. The same holds for its lease.
    if request.ignore_value and request.value:
        raise ValueProvidedError
    if request.ignore_lease and request.lease:
        raise LeaseProvidedError


def _check_range(request: RangeRequest) -> None:
    _require_key(request.key)
    if request.sort_target not in SORT_KEYS or request.sort_order not in SORT_ORDERS:
        raise InvalidSortOptionError


def _check_txn(request: TxnRequest, max_ops: int) -> None:
    """Check a transaction; a nested one shares the operation limit of the outer one."""
    # The limit applies to each of the three lists, not to their sum.
    used = max(len(request.compare), len(request.success), len(request.failure))
    if used > max_ops:
        raise TooManyOpsError
    for compare in request.compare:
        _require_key(compare.key)
    for operation in (*request.success, *request.failure):
        if isinstance(operation, TxnRequest):
            _check_txn(operation, max_ops - used)
        else:
            RULES[type(operation)](operation)


def _check_intervals(operations: Iterable[RequestOp]) -> tuple[set[bytes], list[Interval]]:
    """Return the keys that these operations put and the ranges that they delete; raise an error if
    they overlap.
    """
    operations = tuple(operations)
    # All deletes are collected first, so a put conflicts with a later delete, too.
    deleted_ranges = [
        _deleted_interval(operation)
        for operation in operations
        if isinstance(operation, DeleteRangeRequest)
    ]
    put_keys: set[bytes] = set()
    for operation in operations:
        if isinstance(operation, TxnRequest):
            _check_branches(operation, put_keys, deleted_ranges)
    for operation in operations:
        if isinstance(operation, PutRequest):
            _claim_key(to_bytes(operation.key), put_keys, deleted_ranges)
    return put_keys, deleted_ranges


def _check_branches(
    request: TxnRequest, put_keys: set[bytes], deleted_ranges: list[Interval]
) -> None:
    """Check a nested transaction against the outer one; its two branches can write the same keys,
    since only one runs.
    """
    on_success, deleted_on_success = _check_intervals(request.success)
    on_failure, deleted_on_failure = _check_intervals(request.failure)
    for key in sorted(on_success):
        _claim_key(key, put_keys, deleted_ranges)
    for key in sorted(on_failure):
        _claim_key(key, put_keys - on_success, deleted_ranges)
    put_keys |= on_failure
    deleted_ranges += deleted_on_success + deleted_on_failure


def _claim_key(key: bytes, put_keys: set[bytes], deleted_ranges: list[Interval]) -> None:
    if key in put_keys or any(_includes_key(interval, key) for interval in deleted_ranges):
        raise DuplicateKeyError
    put_keys.add(key)


def _deleted_interval(request: DeleteRangeRequest) -> Interval:
    key = to_bytes(request.key)
    return key, to_bytes(request.range_end) or key + b"\0"


def _includes_key(interval: Interval, key: bytes) -> bool:
    """Return whether a deleted range includes this key. As in etcd, a range without end is compared
    literally, so such a range includes no key.
    """
    first, end = interval
    return first <= key < end


RULES: dict[type, Callable[[Any], None]] = {
    PutRequest: _check_put,
    RangeRequest: _check_range,
    DeleteRangeRequest: _check_delete,
}
"""Type of request → its check. Transactions are checked separately, since they need the number of
remaining operations.
"""
