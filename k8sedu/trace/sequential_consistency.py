"""Check sequential consistency: linearizability without the order of real time.

A history is *sequentially consistent* if some interleaving of the clients' own sequences explains
every answer. Unlike linearizability, this cannot be checked key by key: each key may have such an
order although the keys together have none.

Source: Lamport 1979, "How to Make a Multiprocessor Computer That Correctly Executes Multiprocess
Programs".
Left out: operations without an answer, and long histories, since the search is exponential.
"""

from collections.abc import Iterable, Mapping

from k8sedu.trace.linearizability import Operation, execute


def is_sequentially_consistent(history: Iterable[Operation]) -> bool:
    """Return whether one order that keeps each client's own order explains every answer.

    >>> write = Operation("c1", "x", "=", "4", called=1, answered=2, answer="4")
    >>> stale = Operation("c2", "x", "?", "", called=3, answered=4, answer="")
    >>> is_sequentially_consistent([write, stale])
    True
    >>> is_sequentially_consistent([write, stale._replace(client="c1")])
    False
    """
    programs: dict[str, list[Operation]] = {}
    for operation in sorted(history, key=lambda operation: operation.called):
        programs.setdefault(operation.client, []).append(operation)
    return _can_finish(programs, {})


def _can_finish(programs: Mapping[str, list[Operation]], store: Mapping[str, str]) -> bool:
    """Return whether the remaining operations can be interleaved, starting from this store."""
    for client, program in programs.items():
        if not program:
            continue
        first, *rest = program
        value, answer = execute(store.get(first.key, ""), first)
        remaining = {**programs, client: rest}
        if answer == first.answer and _can_finish(remaining, {**store, first.key: value}):
            return True
    # No client can go next: either all are finished, or this order is a dead end.
    return not any(programs.values())
