"""The trace of a transaction: the values that each comparison saw, the branch that ran, and the
result of each operation.

etcd's response says only whether all comparisons succeeded. This trace also shows the values that
they *saw*, the store's revision at that moment, and the revision that wrote each value. It is a
frozen value of strings and numbers, for films and saved runs; see `Account`.

A nested transaction in the other branch is not compared: its `succeeded` stays None.

Left out: the value that a put replaces.
"""

from collections.abc import Iterator, Sequence
from itertools import count
from typing import Annotated, Any, NotRequired, TypedDict

from k8sedu.etcd.api import (
    Compare,
    KeyValue,
    PutRequest,
    RangeRequest,
    TxnRequest,
    TxnResponse,
    prefix_end,
    to_bytes,
)
from k8sedu.etcd.errors import EtcdError
from k8sedu.etcd.frames import readable
from k8sedu.etcd.store.mvcc import Store
from k8sedu.etcd.store.txn import FIELDS, holds
from k8sedu.trace import Frozen

SIGNS = {"EQUAL": "=", "NOT_EQUAL": "≠", "GREATER": ">", "LESS": "<"}
type Seen = tuple[tuple[str, str, int], ...]
"""Rows of key, value and `mod_revision`."""


class Comparison(TypedDict):
    """One comparison of a transaction."""

    target: str
    key: str
    range_end: str
    sign: str
    wanted: str
    seen: Seen
    holds: bool | None


class Result(TypedDict):
    """The revisions that a put or delete wrote, or the keys that a get found."""

    revisions: NotRequired[tuple[str, ...]]
    kvs: NotRequired[Seen]
    count: NotRequired[int]


class Operation(TypedDict):
    """One operation of a branch."""

    verb: str
    text: str
    answer: Annotated[Result | None, "None if it did not run"]
    inner: Annotated[Transaction | None, "a nested transaction"]


class Transaction(TypedDict):
    """The comparisons and the two branches."""

    succeeded: bool | None
    compare: tuple[Comparison, ...]
    then: tuple[Operation, ...]
    otherwise: tuple[Operation, ...]


class Account(TypedDict):
    """The trace of a transaction."""

    revision: Annotated[int | None, "what every comparison sees; None before the comparisons"]
    after: Annotated[int | None, "the revision afterwards; None before the operations ran"]
    error: Annotated[str, "why etcd refused the request; empty if it did not"]
    txn: Transaction


def txn_account(store: Store, request: TxnRequest) -> Frozen:
    """Run a transaction and return its trace; an error of etcd is recorded in the trace, not
    raised.

    >>> from k8sedu.etcd.commands import parse
    >>> store = Store()
    >>> _ = store.put("a", "1")
    >>> account = txn_account(store, parse("txn if mod a = 7 then put a 2 else get a"))
    >>> (
    ...     account.revision,
    ...     account.txn.compare[0].seen,
    ...     account.txn.succeeded,
    ...     account.txn.otherwise[0].answer.kvs,
    ... )
    (2, (('a', '2', 2),), False, (('a', '1', 2),))
    """
    account = trace_after_comparisons(store, request)
    try:
        response = store.txn(request)
    except EtcdError as refusal:
        return trace_after_refusal(account, refusal)
    return trace_after_operations(account, response, revision=store.revision)


def trace_before_txn(request: TxnRequest) -> Frozen:
    """Return the trace of a transaction before it runs."""
    return Frozen(revision=None, after=None, error="", txn=_trace_txn(None, request))


def trace_after_comparisons(store: Store, request: TxnRequest) -> Frozen:
    """Return the trace after the comparisons, before any operation."""
    return Frozen(revision=store.revision, after=None, error="", txn=_trace_txn(store, request))


def trace_after_operations(account: Frozen, response: TxnResponse, *, revision: int) -> Frozen:
    """Return the trace after the operations, with their results and the new revision."""
    return account.evolve(
        after=revision, txn=_add_branch_results(account["txn"], response, revision, count())
    )


def trace_after_refusal(account: Frozen, refusal: EtcdError) -> Frozen:
    """Return the trace of a request that etcd rejected, so nothing ran."""
    return account.evolve(after=account["revision"], error=refusal.message)


def select_taken_branch(node: Transaction) -> tuple[Operation, ...]:
    """Return the operations of the branch that runs; empty before the comparisons."""
    if node["succeeded"] is None:
        return ()
    return node["then"] if node["succeeded"] else node["otherwise"]


def operations(node: Transaction) -> Iterator[Operation]:
    """Return the operations that run, in order; nested transactions are replaced by their
    operations.
    """
    for operation in select_taken_branch(node):
        if operation["inner"] is None:
            yield operation
        else:
            yield from operations(operation["inner"])


# -- parts -----------------------------------------------------------------------------------------


def _trace_txn(store: Store | None, request: TxnRequest) -> Frozen:
    """Return the trace of a transaction, with the results of its comparisons if a store is
    given.
    """
    compare = tuple(_run_comparison(store, comparison) for comparison in request.compare)
    succeeded = None if store is None else all(row["holds"] for row in compare)
    then = _trace_branch(store if succeeded else None, request.success)
    otherwise = _trace_branch(store if succeeded is False else None, request.failure)
    return Frozen(succeeded=succeeded, compare=compare, then=then, otherwise=otherwise)


def _trace_branch(store: Store | None, branch: Sequence[Any]) -> tuple[Frozen, ...]:
    return tuple(_trace_operation(store, operation) for operation in branch)


def _run_comparison(store: Store | None, compare: Compare) -> Frozen:
    kvs = None if store is None else store.find(compare.key, compare.range_end)
    return trace_comparison(compare, kvs)


def trace_comparison(compare: Compare, kvs: list[KeyValue] | None) -> Frozen:
    """Return a `Comparison` with these keys; with None, one that has not run yet."""
    field = FIELDS[compare.target]
    operand = (
        readable(to_bytes(compare.value))
        if compare.target == "VALUE"
        else str(getattr(compare, field))
    )
    actual = tuple(
        (readable(kv.key), _format_field(getattr(kv, field)), kv.mod_revision) for kv in kvs or ()
    )
    result = None if kvs is None else holds(compare, kvs)
    return Frozen(
        target=field,
        key=readable(to_bytes(compare.key)),
        range_end=readable(to_bytes(compare.range_end)),
        sign=SIGNS[compare.result],
        wanted=operand,
        seen=actual,
        holds=result,
    )


def _format_field(value: object) -> str:
    return readable(value) if isinstance(value, bytes) else str(value)


def _trace_operation(store: Store | None, operation: Any) -> Frozen:
    if isinstance(operation, TxnRequest):
        return Frozen(verb="txn", text="txn", answer=None, inner=_trace_txn(store, operation))
    key = readable(to_bytes(operation.key))
    if isinstance(operation, PutRequest):
        lease = f" lease {operation.lease}" if operation.lease else ""
        return Frozen(
            verb="put",
            text=f"put {key} {readable(to_bytes(operation.value))}{lease}",
            answer=None,
            inner=None,
        )
    verb = "get" if isinstance(operation, RangeRequest) else "delete"
    return Frozen(
        verb=verb, text=f"{verb} {key}{_format_range_end(operation)}", answer=None, inner=None
    )


def _format_range_end(operation: Any) -> str:
    end = to_bytes(operation.range_end)
    if not end:
        return ""
    return " prefix" if end == prefix_end(to_bytes(operation.key)) else f" to {readable(end)}"


def _add_branch_results(
    node: Frozen, response: TxnResponse, revision: int, sub_revisions: Iterator[int]
) -> Frozen:
    """Return the branch that ran, with its results; every change has the next sub-revision."""
    branch = "then" if node["succeeded"] else "otherwise"
    rows = tuple(
        _add_operation_result(row, result, revision, sub_revisions)
        for row, result in zip(node[branch], response.responses, strict=True)
    )
    return node.evolve(**{branch: rows})


def _add_operation_result(
    row: Frozen, response: Any, revision: int, sub_revisions: Iterator[int]
) -> Frozen:
    if row["verb"] == "txn":
        return row.evolve(
            inner=_add_branch_results(row["inner"], response, revision, sub_revisions)
        )
    if row["verb"] == "put":
        return row.evolve(answer=Frozen(revisions=(f"{revision}.{next(sub_revisions)}",)))
    if row["verb"] == "delete":
        revisions = tuple(f"{revision}.{next(sub_revisions)}" for _ in range(response.deleted))
        return row.evolve(answer=Frozen(revisions=revisions))
    kvs = tuple((readable(kv.key), readable(kv.value), kv.mod_revision) for kv in response.kvs)
    return row.evolve(answer=Frozen(kvs=kvs, count=response.count))
