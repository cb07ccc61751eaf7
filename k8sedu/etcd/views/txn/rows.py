"""A transaction as rows of text, for the card and for its small version in the film of the trees.

A nested transaction becomes indented rows at the place where it runs.

In a `Comparison`, "sign" is the operator and "wanted" the expected value. "seen" has the key, the
actual value and the revision of each record found, and "holds" is None until it is evaluated.
"""

from collections.abc import Iterator
from typing import Literal, NamedTuple

from k8sedu.etcd.txn_trace import Comparison, Operation, Result, Transaction
from k8sedu.language import Words, plural

type RowKind = Literal["if", "then", "else", "operation"]


NO_KEY = Words("no such key", "没有这个键")
NO_KEY_SO_ZERO = Words("no such key, so 0", "没有这个键，算作 0")
"""The labels for a key that does not exist, whose revisions count as 0."""

type Branch = Literal["then", "otherwise"]
LABELS: dict[Branch, Literal["then", "else"]] = {"then": "then", "otherwise": "else"}


class Row(NamedTuple):
    """One line of a branch.

    Args:
        path: the position of the line in the transaction, for the shape's ID.
        what: a comparison of a nested transaction, the heading of one of its branches, or an
            operation.
        depth: nesting depth, 0 for the outer transaction.
        runs: whether the line is in a branch that runs; None before that is known.
        holds: the result of a comparison.
        number: the position of an operation among all that run, starting at 0; -1 if it does not
            run.
    """

    path: str
    what: RowKind
    depth: int
    text: Words | str
    runs: bool | None
    answer: Words | str = ""
    holds: bool | None = None
    number: int = -1


TARGETS = {
    "mod_revision": "mod",
    "create_revision": "create",
    "version": "version",
    "value": "value",
    "lease": "lease",
}
"""Field of a key → its name in commands."""


def compare_text(row: Comparison) -> str:
    """Format a comparison as one line.

    >>> from k8sedu.trace import Frozen
    >>> compare_text(Frozen(target="mod_revision", key="a", range_end="", sign="=", wanted="5"))
    'mod a = 5'
    """
    return f"{TARGETS[row['target']]} {keys_text(row)} {row['sign']} {row['wanted']}"


def keys_text(row: Comparison) -> str:
    """Format the key of a comparison, or its range."""
    return f"{row['key']} … {row['range_end']}" if row["range_end"] else str(row["key"])


def format_actual_value(row: Comparison) -> Words | str:
    """Format the actual value in a comparison: a value, nothing, or the values of several keys."""
    records = row["seen"]
    if row["holds"] is None:
        return ""
    if not records:
        return NO_KEY if row["target"] == "value" else NO_KEY_SO_ZERO
    if len(records) == 1 and not row["range_end"]:
        _, value, _ = records[0]
        return str(value)
    values = ", ".join(str(value) for _, value, _ in records[:3])
    if len(records) > 3:
        values += " …"
    return Words(f"{len(records)} keys: {values}", f"{len(records)} 个键：{values}")


def format_written_at(row: Comparison) -> Words | str:
    """Format the revision that wrote this value."""
    records = row["seen"]
    if not records:
        return "–" if row["holds"] is not None else ""
    newest = max(revision for _, _, revision in records)
    if len(records) == 1:
        return Words(f"revision {newest}", f"修订版本 {newest}")
    return Words(f"revision {newest} and before", f"修订版本 {newest} 及以前")


def answer_text(operation: Operation) -> Words | str:
    """Format the result of an operation; empty before it runs."""
    answer = operation["answer"]
    if answer is None:
        return ""
    if "kvs" in answer:
        return _format_read_result(answer)
    revisions = answer["revisions"]
    if not revisions:
        return Words("nothing to delete", "没有可删的键")
    return f"→ {revisions[0]}" if len(revisions) == 1 else f"→ {revisions[0]} … {revisions[-1]}"


def _format_read_result(answer: Result) -> Words | str:
    kvs = answer["kvs"]
    count = answer["count"]
    if not count:
        return NO_KEY
    # `count` is the number of matching keys, which a limit can make larger than `len(kvs)`.
    if len(kvs) == 1 == count:
        _, value, revision = kvs[0]
        return Words(f"{value} (mod {revision})", f"{value}（mod {revision}）")
    return Words(plural(count, "key"), f"{count} 个键")


def branch_rows(node: Transaction, name: Branch) -> tuple[Row, ...]:
    """Return the rows of one branch of the outer transaction."""
    return tuple(
        _number_operations(
            _list_branch_rows(node, name, depth=0, runs=_is_branch_taken(node, name), path=name)
        )
    )


def _is_branch_taken(node: Transaction, name: Branch) -> bool | None:
    return None if node["succeeded"] is None else node["succeeded"] == (name == "then")


def _list_branch_rows(
    node: Transaction, name: Branch, *, depth: int, runs: bool | None, path: str
) -> Iterator[Row]:
    for index, operation in enumerate(node[name]):
        row_path = f"{path}/{index}"
        if operation["inner"] is None:
            yield Row(
                path=row_path,
                what="operation",
                depth=depth,
                text=operation["text"],
                runs=runs,
                answer=answer_text(operation),
            )
        else:
            yield from _list_nested_rows(
                operation["inner"], depth=depth + 1, runs=runs, path=row_path
            )


def _list_nested_rows(
    node: Transaction, *, depth: int, runs: bool | None, path: str
) -> Iterator[Row]:
    for index, row in enumerate(node["compare"]):
        yield Row(
            path=f"{path}/if/{index}",
            what="if",
            depth=depth,
            text=compare_text(row),
            runs=runs,
            answer=format_actual_value(row),
            holds=row["holds"],
        )
    for name, label in LABELS.items():
        if node[name]:
            # Nothing runs inside a branch that is not taken. None means not yet known.
            branch_runs = False if runs is False else _is_branch_taken(node, name)
            yield Row(path=f"{path}/{name}", what=label, depth=depth, text=label, runs=branch_runs)
            yield from _list_branch_rows(
                node, name, depth=depth, runs=branch_runs, path=f"{path}/{name}"
            )


def _number_operations(rows: Iterator[Row]) -> Iterator[Row]:
    """Number the operations that run, in order."""
    number = 0
    for row in rows:
        if row.what == "operation" and row.runs:
            yield row._replace(number=number)
            number += 1
        else:
            yield row
