"""Two figures of the Raft paper as data: the logs in Figure 7 and the events in Figure 8.

Figure 7 shows a new leader and six followers whose logs differ from its log in every possible way.
Figure 8 shows why a leader may count replicas only for entries of its own term: an entry with term
2 is stored on a majority of the servers, but is overwritten later. Tests, notebooks and films all
use this data, so they agree.

Figure 8 does not include the empty entry of a new leader, so play it with
`Rules.without("no_op_on_election")`.

Source: raft.pdf §5.3 Figure 7, §5.4.2 Figure 8.
"""

from collections.abc import Sequence
from typing import NamedTuple

from k8sedu.language import Words
from k8sedu.raft.algorithm.messages import Entry

FIGURE_7_TERM = 8
"""The term of the leader at the top of Figure 7."""

FIGURE_7 = {
    "leader": (1, 1, 1, 4, 4, 5, 5, 6, 6, 6),
    "a": (1, 1, 1, 4, 4, 5, 5, 6, 6),
    "b": (1, 1, 1, 4),
    "c": (1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6),
    "d": (1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7),
    "e": (1, 1, 1, 4, 4, 4, 4),
    "f": (1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3),
}
"""The term of every entry: a and b lack entries, c and d have extra ones, e and f both."""


def log_of_terms(terms: Sequence[int], *, first_index: int = 1) -> tuple[Entry, ...]:
    """Build a log from the terms of its entries, as in the paper's figures.

    >>> [str(entry) for entry in log_of_terms((1, 1, 4))]
    ['1/1 EntryNormal "x=1"', '1/2 EntryNormal "x=2"', '4/3 EntryNormal "x=3"']
    """
    return tuple(
        Entry(term, index, data=f"x={index}") for index, term in enumerate(terms, first_index)
    )


class Action(NamedTuple):
    """One event in Figure 8."""

    kind: str
    """`elect`, `propose`, `replicate`, `crash` or `restart`."""
    server: str
    peers: tuple[str, ...] = ()
    """elect: the servers that receive the vote requests; replicate: those that receive the entries;
    messages to others are lost.
    """
    term: int = 0
    """elect: the term of the election. The server times out repeatedly, cut off from all others,
    until it reaches this term.
    """


class Panel(NamedTuple):
    """One column of Figure 8: the events that lead to it, and the resulting terms of the logs."""

    name: str
    after: str
    """The panel that this one continues; empty for the first panel."""
    actions: tuple[Action, ...]
    logs: dict[str, tuple[int, ...]]
    says: Words


FIGURE_8_SERVERS = ("s1", "s2", "s3", "s4", "s5")

FIGURE_8_START = dict.fromkeys(FIGURE_8_SERVERS, (1,))
"""Before panel (a), every server has one entry with term 1."""

FIGURE_8 = {
    panel.name: panel
    for panel in (
        Panel(
            "a",
            "",
            (
                Action("elect", "s1", ("s2", "s3", "s4", "s5"), term=2),
                Action("propose", "s1"),
                Action("replicate", "s1", ("s2",)),
            ),
            {"s1": (1, 2), "s2": (1, 2), "s3": (1,), "s4": (1,), "s5": (1,)},
            Words(
                "s1 is leader in term 2 and copies entry 2 only to s2.",
                "s1 在任期 2 当选，条目 2 只复制到了 s2。",
            ),
        ),
        Panel(
            "b",
            "a",
            (
                Action("crash", "s1"),
                Action("elect", "s5", ("s3", "s4"), term=3),
                Action("propose", "s5"),
            ),
            {"s1": (1, 2), "s2": (1, 2), "s3": (1,), "s4": (1,), "s5": (1, 3)},
            Words(
                "s1 crashes; s5 wins term 3 with the votes of s3 and s4, and writes a different"
                " entry 2.",
                "s1 崩溃；s5 凭 s3、s4 的选票在任期 3 当选，写下另一个条目 2。",
            ),
        ),
        Panel(
            "c",
            "b",
            (
                Action("crash", "s5"),
                Action("restart", "s1"),
                Action("elect", "s1", ("s2", "s3"), term=4),
                Action("replicate", "s1", ("s2", "s3")),
                Action("propose", "s1"),
            ),
            {"s1": (1, 2, 4), "s2": (1, 2), "s3": (1, 2), "s4": (1,), "s5": (1, 3)},
            Words(
                "s5 crashes; s1 is leader again in term 4. Its old entry is now on a majority, but"
                " not committed.",
                "s5 崩溃，s1 在任期 4 再次当选：旧条目已在多数上，但仍未提交。",
            ),
        ),
        Panel(
            "d",
            "c",
            (
                Action("crash", "s1"),
                Action("restart", "s5"),
                Action("elect", "s5", ("s2", "s3", "s4"), term=5),
                Action("restart", "s1"),
                Action("replicate", "s5", ("s1", "s2", "s3", "s4")),
            ),
            dict.fromkeys(FIGURE_8_SERVERS, (1, 3)),
            Words(
                "s1 crashes; s5 may win term 5 and overwrite that entry everywhere.",
                "s1 崩溃；s5 可在任期 5 当选，覆盖各处的那个条目。",
            ),
        ),
        Panel(
            "e",
            "c",
            (
                Action("replicate", "s1", ("s2", "s3")),
                Action("crash", "s1"),
                Action("restart", "s5"),
                Action("elect", "s5", ("s2", "s3", "s4"), term=5),
            ),
            {"s1": (1, 2, 4), "s2": (1, 2, 4), "s3": (1, 2, 4), "s4": (1,), "s5": (1, 3)},
            Words(
                "Instead, s1 copies an entry of its own term to a majority: both are committed, and"
                " s5 can no longer win.",
                "若 s1 先把本任期条目复制到多数：两条一并提交，s5 再也无法当选。",
            ),
        ),
    )
}
"""The five panels; (d) and (e) are alternative continuations of (c)."""


def story(panel: str) -> tuple[Action, ...]:
    """Return all events up to and including a panel.

    >>> [action.kind for action in story("b")]
    ['elect', 'propose', 'replicate', 'crash', 'elect', 'propose']
    """
    column = FIGURE_8[panel]
    return (story(column.after) if column.after else ()) + column.actions
