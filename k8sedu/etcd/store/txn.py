"""Transactions: if all comparisons hold, one branch runs, otherwise the other; all changes have one
revision, or nothing changes.

Note that all comparisons, including those in nested transactions, are evaluated before the first
operation runs. So a nested `if` does not see what the outer `then` writes. This gives all
comparisons the same consistent view, and errors (a missing lease, a compacted revision) are found
before anything is written.

Source: etcd 3.5, server/etcdserver/apply.go (Txn, compareToPath, checkRequests, applyTxn).
"""

import operator
from collections.abc import Iterator
from typing import NamedTuple

from k8sedu.etcd.api import (
    Compare,
    DeleteRangeRequest,
    Header,
    KeyValue,
    PutRequest,
    RangeRequest,
    RequestOp,
    ResponseOp,
    TxnRequest,
    TxnResponse,
    to_bytes,
)
from k8sedu.etcd.errors import (
    CompactedError,
    FutureRevisionError,
    KeyNotFoundError,
    LeaseNotFoundError,
)
from k8sedu.etcd.store.kvstore import KVStore

RESULTS = {
    "EQUAL": operator.eq,
    "GREATER": operator.gt,
    "LESS": operator.lt,
    "NOT_EQUAL": operator.ne,
}
FIELDS = {
    "VERSION": "version",
    "CREATE": "create_revision",
    "MOD": "mod_revision",
    "VALUE": "value",
    "LEASE": "lease",
}
"""Compare target → the field of `KeyValue` and `Compare` that it uses."""

ABSENT = KeyValue(b"")
"""Stands for a missing key. Its numbers are 0, so `create_revision = 0` means "does not exist"."""


class Choice(NamedTuple):
    """The branch of a transaction that runs, and the choices of the nested transactions in it, in
    order.
    """

    succeeded: bool
    inner: tuple[Choice, ...] = ()

    def branch(self, request: TxnRequest) -> tuple[RequestOp, ...]:
        """Return the operations that will run."""
        return request.success if self.succeeded else request.failure


def holds(compare: Compare, kvs: list[KeyValue]) -> bool:
    """Return whether the comparison holds for every key that was found.

    For a missing key, all numbers are zero; but a missing key has no value, so every comparison of
    its value fails, even NOT_EQUAL.

    >>> (
    ...     holds(Compare(b"a", "VERSION", "EQUAL", version=0), []),
    ...     holds(Compare(b"a", "VALUE", "NOT_EQUAL", value=b"x"), []),
    ... )
    (True, False)
    """
    # In gRPC, a missing value looks like an empty one, so etcd refuses to compare it.
    if not kvs and compare.target == "VALUE":
        return False
    field = FIELDS[compare.target]
    relation = RESULTS[compare.result]
    operand = to_bytes(compare.value) if compare.target == "VALUE" else getattr(compare, field)
    return all(relation(getattr(kv, field), operand) for kv in kvs or [ABSENT])


def choose(store: KVStore, request: TxnRequest) -> Choice:
    """Evaluate all comparisons on the current store, including those in nested transactions."""
    succeeded = all(
        holds(compare, store.find(compare.key, compare.range_end)) for compare in request.compare
    )
    branch = request.success if succeeded else request.failure
    inner = [choose(store, operation) for operation in branch if type(operation) is TxnRequest]
    return Choice(succeeded, tuple(inner))


def check_operations(store: KVStore, request: TxnRequest, choice: Choice) -> None:
    """Before the first write, check that no operation in the chosen branches will fail: first all
    puts, then all ranges.

    Raises:
        KeyNotFoundError, LeaseNotFoundError, FutureRevisionError, CompactedError: an operation
            would fail, so none runs.
    """
    operations = tuple(chosen_operations(request, choice))
    # Two passes, as in etcd: if a put and a range are both invalid, the client gets the put's error
    # even if the range comes first.
    for operation in operations:
        if isinstance(operation, PutRequest):
            _check_put(store, operation)
    for operation in operations:
        if isinstance(operation, RangeRequest) and operation.revision:
            _check_range(store, operation)


def chosen_operations(request: TxnRequest, choice: Choice) -> Iterator[RequestOp]:
    """Return the operations that will run; nested transactions are replaced by their operations."""
    inner = iter(choice.inner)
    for operation in choice.branch(request):
        if isinstance(operation, TxnRequest):
            yield from chosen_operations(operation, next(inner))
        else:
            yield operation


def _check_put(store: KVStore, request: PutRequest) -> None:
    if (request.ignore_value or request.ignore_lease) and not store.find(request.key):
        raise KeyNotFoundError
    if request.lease and not store.knows_lease(request.lease):
        raise LeaseNotFoundError


def _check_range(store: KVStore, request: RangeRequest) -> None:
    """Check the revision of a range; a negative revision counts as compacted here, although outside
    transactions it means the current revision.
    """
    if request.revision > store.revision:
        raise FutureRevisionError
    if request.revision < store.compact_revision:
        raise CompactedError


def run(store: KVStore, request: TxnRequest, choice: Choice) -> tuple[ResponseOp, ...]:
    """Run the chosen branch; the caller opens and closes the revision."""
    inner = iter(choice.inner)
    return tuple([_run_operation(store, operation, inner) for operation in choice.branch(request)])


def _run_operation(store: KVStore, operation: RequestOp, inner: Iterator[Choice]) -> ResponseOp:
    if isinstance(operation, PutRequest):
        return store.do_put(operation)
    if isinstance(operation, RangeRequest):
        return store.do_range(operation)
    if isinstance(operation, DeleteRangeRequest):
        return store.do_delete_range(operation)
    choice = next(inner)
    # A nested transaction has no revision of its own, and etcd leaves its header empty.
    return TxnResponse(Header(), choice.succeeded, run(store, operation, choice))
