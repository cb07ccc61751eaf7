"""A run, a log and a quorum as tables: pandas DataFrames to filter, count and sort.

Use a table to answer questions such as: which server became leader, when, and how many messages
were lost? The columns are documented in each docstring and tested, so lessons can rely on them.

Numbers that can be missing have pandas' type `Int64`, not float, so that a term of 3 is not shown
as 3.0.

Left out: styling, which would get lost when you filter a DataFrame.
"""

from collections.abc import Iterable, Iterator
from typing import Any

import pandas as pd

from k8sedu.errors import K8sEduError
from k8sedu.language import Words
from k8sedu.raft.algorithm.messages import Entry
from k8sedu.raft.algorithm.quorum import majority, tolerated_failures
from k8sedu.raft.frames import NodeFrame, entries, frame_of
from k8sedu.trace import Step, Trace
from k8sedu.trace.data_frame import TEXT

COLUMNS = {
    "index": "int64",
    "time_ms": "float64",
    "kind": TEXT,
    "actor": TEXT,
    "term": "Int64",
    "role": TEXT,
    "leader": TEXT,
    "last_index": "Int64",
    "commit_index": "Int64",
    "message": "Int64",
    "sender": TEXT,
    "detail": TEXT,
}
"""The columns of `table`, in this order, and their types."""

SHOWN_ELSEWHERE = ("message", "sender", "term")
"""Values that `detail` leaves out, because they have their own columns."""

OMITTED_DEFAULTS = {"pre": False}
"""Flags that `detail` shows only if they are set."""

COMMITTED = "✓"
"""Marks an entry that its server knows to be committed."""

IN_SNAPSHOT = "·"
"""Marks an entry that a snapshot has replaced."""


class GroupSizeError(K8sEduError, ValueError):
    """The number of servers is not valid."""


def table(trace: Trace) -> pd.DataFrame:
    r"""Return the run as a table, one row per step.

    Columns: `index` int64 and `time_ms` float64 of the step; `kind` and `actor` str; then the
    state of the acting server *after* the step: `term` Int64, `role` str, `leader` str (the
    leader it knows), `last_index` and `commit_index` Int64; for steps with a message, its number
    `message` Int64 and `sender` str; and `detail`, everything else as text. Values can be
    missing; in a run without frames, that includes the server's state, except for a term in the
    step itself.

    >>> from k8sedu.trace import Frozen
    >>> start = Step(0, 0, "start", "", Frozen(), None)
    >>> vote = Step(
    ...     1, 1_500, "receive_request_vote", "n2", Frozen(message=3, sender="n1", term=4), None
    ... )
    >>> table(Trace("raft", 7, Frozen(), (start, vote)))[
    ...     ["time_ms", "kind", "actor", "term", "sender"]
    ... ].to_csv(index=False)
    'time_ms,kind,actor,term,sender\n0.0,start,,,\n1.5,receive_request_vote,n2,4,n1\n'
    """
    rows = [_build_step_row(step) for step in trace]
    return pd.DataFrame(rows, columns=list(COLUMNS)).astype(COLUMNS)


def _build_step_row(step: Step) -> tuple[Any, ...]:
    detail = step.detail
    node = _find_acting_server(step)
    other_details = "  ".join(
        f"{key}={_format_detail(value)}" for key, value in _list_other_details(step)
    )
    state = (
        (node["term"], node["role"], node["leader"], _last_index(node), node["commit_index"])
        if node
        else (detail.get("term"), None, None, None, None)
    )
    return (
        step.index,
        step.time_ms,
        step.kind,
        step.actor,
        *state,
        None if step.kind == "violation" else detail.get("message"),
        detail.get("sender"),
        other_details,
    )


def _list_other_details(step: Step) -> Iterator[tuple[str, Any]]:
    """Yield the details of a step that no other column shows. They include the `message` of a
    violation, which is a sentence and not the number of a message.
    """
    for key, value in step.detail.items():
        is_violation_text = step.kind == "violation" and key == "message"
        has_own_column = key in SHOWN_ELSEWHERE and not is_violation_text
        if not has_own_column and (key, value) not in OMITTED_DEFAULTS.items():
            yield key, value


def _find_acting_server(step: Step) -> NodeFrame | None:
    """Return the acting server after the step, if there is one and the run has frames."""
    return frame_of(step)["nodes"].get(step.actor) if step.frame is not None else None


def _last_index(node: NodeFrame) -> int:
    return node["snapshot_index"] + len(node["log"])


def _format_detail(value: object) -> str:
    return " ".join(map(_format_detail, value)) if isinstance(value, tuple) else str(value)


def log_table(step: Step, *, data: bool = True) -> pd.DataFrame:
    """Return all logs at one step: a row per server, a column per index, all values strings.

    A cell shows the entry's term and, with `data`, its command: `2: x=4`. A ✓ means that this
    server knows the entry to be committed; `·` is an entry that a snapshot has replaced; an empty
    string is an index beyond the end of the server's log.

    Raises:
        NoFramesError: the step has no frame.
    """
    nodes = frame_of(step)["nodes"]
    last_index = max((_last_index(node) for node in nodes.values()), default=0)
    columns = pd.RangeIndex(1, last_index + 1, name="index")
    rows = [_format_log_cells(node, last_index, data=data) for node in nodes.values()]
    return pd.DataFrame(
        rows, index=pd.Index(list(nodes), name="node", dtype="str"), columns=columns, dtype=TEXT
    )


def _format_log_cells(node: NodeFrame, last_index: int, *, data: bool) -> list[str]:
    cells = [IN_SNAPSHOT] * node["snapshot_index"]
    cells += [
        _format_entry(entry, is_committed=entry.index <= node["commit_index"], data=data)
        for entry in entries(node)
    ]
    return cells + [""] * (last_index - len(cells))


def _format_entry(entry: Entry, *, is_committed: bool, data: bool) -> str:
    data_text = f": {entry.data}" if data and entry.data else ""
    return f"{entry.term}{data_text}{' ' + COMMITTED if is_committed else ''}"


OVERLAP = Words("any two share a server", "任意两个必有共同成员")
EMPTY_GROUP = Words("one server is the group", "单机即整个集群")
DISJOINT = Words(
    "{} and {} can decide separately: two leaders", "{} 与 {} 可以各自决定：出现两个领导者"
)


def quorum_table(
    sizes: Iterable[int] = range(1, 10), *, language: str | None = None
) -> pd.DataFrame:
    r"""Return the quorums of groups of these sizes, and show where the often quoted (n + 1) / 2 is
    wrong.

    Columns: `size`, `majority` = ⌊n/2⌋ + 1 and `tolerated_failures` int64; `(n+1)/2` float64, which
    is not a whole number for even n; `rounded_down` int64, the result of integer division;
    `overlaps` bool, whether any two groups of *that* size share a server; `why` str.

    >>> quorum_table([3, 4, 5])[
    ...     ["size", "majority", "tolerated_failures", "(n+1)/2", "overlaps"]
    ... ].to_csv(index=False)
    'size,majority,tolerated_failures,(n+1)/2,overlaps\n3,2,1,2.0,True\n4,3,1,2.5,False\n5,3,2,3.0,True\n'

    Raises:
        GroupSizeError: a size below 1.
    """
    rows = [_build_quorum_row(size, language) for size in sizes]
    types = {
        "size": "int64",
        "majority": "int64",
        "tolerated_failures": "int64",
        "(n+1)/2": "float64",
        "rounded_down": "int64",
    }
    return pd.DataFrame(rows, columns=[*types, "overlaps", "why"]).astype(
        {**types, "overlaps": "bool", "why": TEXT}
    )


def _build_quorum_row(size: int, language: str | None) -> tuple[Any, ...]:
    if size < 1:
        raise GroupSizeError(f"got a group of {size} servers, expected at least 1.")
    rounded_down = (size + 1) // 2
    overlaps = 2 * rounded_down > size
    if size == 1:
        template = EMPTY_GROUP
    elif overlaps:
        template = OVERLAP
    else:
        template = DISJOINT
    explanation = template.in_(language).format(rounded_down, rounded_down)
    return (
        size,
        majority(size),
        tolerated_failures(size),
        (size + 1) / 2,
        rounded_down,
        overlaps,
        explanation,
    )
