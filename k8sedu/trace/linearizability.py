"""Check linearizability: whether a replicated store behaves like a single one for its clients.

A history is *linearizable* if you can assign each request a moment between its call and its answer,
such that executing the requests in that order on a single ordinary store gives exactly the answers
that the clients received. Linearizability is the strongest guarantee of a replicated store, and
clients can check it without knowing how the store works.

The search tries possible orders. The next request can be any that was called before all other
remaining ones were answered. A request without an answer (the client gave up, or the run ended) may
have taken effect at any time after its call, or never. The rest of the search depends only on the
set of placed requests and the current value, so each such pair is tried once. Keys are independent
and checked one by one.

Source: Herlihy and Wing 1990; Wing and Gong 1993 (the search); Lowe 2017 (caching what was tried).
Left out: operations on several keys at once.
"""

import re
from collections.abc import Callable, Iterable, Sequence
from typing import NamedTuple

from k8sedu.trace.run import Trace


class Operation(NamedTuple):
    """One request of a client, with its answer and the times of both."""

    client: str
    key: str
    verb: str
    """`=` sets, `+=` adds and returns the sum, `?` reads."""
    value: str
    called: int
    """Time of the call, on any clock that all operations share."""
    answered: int | None = None
    """None if there was no answer, so that the request may or may not have taken effect."""
    answer: str = ""

    def __str__(self) -> str:
        request = f"{self.client}: {self.key}{self.verb}{self.value}"
        if self.answered is None:
            return request
        return f"{request} → {self.answer or 'nothing'}"


type Model = Callable[[str, Operation], tuple[str, str]]
"""What a single store does: from a key's value, at first "", and an operation, it returns the new
value and the answer.
"""


def is_linearizable(history: Iterable[Operation], model: Model | None = None) -> bool:
    """Return whether some order of the operations explains every answer. The default `model` is
    `execute`.

    >>> write = Operation("c1", "x", "=", "4", called=1, answered=3, answer="4")
    >>> read_during = Operation("c2", "x", "?", "", called=2, answered=4, answer="")
    >>> is_linearizable([write, read_during])
    True
    >>> read_after = read_during._replace(called=5, answered=6)
    >>> is_linearizable([write, read_after])
    False

    Complexity: exponential in the number of operations that overlap, linear in their number
    otherwise.
    """
    # Linearizability is local: a history has it exactly if the history of each key has it.
    by_key: dict[str, list[Operation]] = {}
    for operation in history:
        by_key.setdefault(operation.key, []).append(operation)
    return all(_has_order(operations, model or execute) for operations in by_key.values())


def first_anomaly(history: Sequence[Operation], model: Model | None = None) -> Operation | None:
    """Return the first operation whose answer contradicted every possible order when it arrived;
    None for a linearizable history.
    """
    if is_linearizable(history, model):
        return None
    completed = [operation for operation in history if operation.answered is not None]
    for operation in sorted(completed, key=lambda operation: operation.answered or 0):
        if not is_linearizable(as_seen_at(history, operation.answered or 0), model):
            return operation
    raise AssertionError(
        "unreachable: a non-linearizable history must have a non-linearizable prefix"
    )


def as_seen_at(history: Iterable[Operation], now: int) -> list[Operation]:
    """Return the history as it was known at a given time: later calls are missing, and requests
    that were answered later have no answer yet.
    """
    visible = []
    for operation in history:
        if operation.called > now:
            continue
        if operation.answered is not None and operation.answered <= now:
            visible.append(operation)
        else:
            visible.append(operation._replace(answered=None, answer=""))
    return visible


def execute(value: str, operation: Operation) -> tuple[str, str]:
    """Execute an operation on an ordinary store; return the new value of the key, and the answer.

    >>> execute("4", Operation("c1", "x", "+=", "2", called=0))
    ('6', '6')
    """
    if operation.verb == "?":
        return value, value
    if operation.verb == "=":
        return operation.value, operation.value
    number = int(value) if re.fullmatch(r"-?\d+", value) else 0
    result = str(number + int(operation.value))
    return result, result


def _has_order(operations: list[Operation], model: Model) -> bool:
    """Search for an order of the operations on one key; `placed` is a bit set of the operations
    that are already in the order.
    """
    must_place = sum(
        1 << number for number, operation in enumerate(operations) if operation.answered is not None
    )
    # A state of the search is `placed` and the key's value. At first, both are empty.
    tried = {(0, "")}
    to_try = [(0, "")]
    while to_try:
        placed, value = to_try.pop()
        # Operations without an answer may be left over: they may never have taken effect.
        if placed & must_place == must_place:
            return True
        for number in _next_candidates(operations, placed):
            operation = operations[number]
            new_value, answer = model(value, operation)
            state = (placed | 1 << number, new_value)
            if (operation.answered is None or answer == operation.answer) and state not in tried:
                tried.add(state)
                to_try.append(state)
    return False


def _next_candidates(operations: list[Operation], placed: int) -> list[int]:
    """Return the remaining operations that were called before any other remaining one was
    answered.
    """
    waiting = [number for number in range(len(operations)) if not placed >> number & 1]
    answers = [
        answered for number in waiting if (answered := operations[number].answered) is not None
    ]
    # Real time must be respected: an operation that was called after this answer cannot come before
    # the answered operation.
    first_answer = min(answers)
    return [number for number in waiting if operations[number].called <= first_answer]


def history_of(trace: Trace) -> list[Operation]:
    """Return the requests of a recorded run, from its `client_request` and `client_reply` steps.

    Retries belong to the same operation, which starts with the first attempt. A command that no
    client sent may take effect at any time, without an answer.
    """
    calls: dict[tuple[str, int], Operation] = {}
    for step in trace:
        if step.kind not in ("client_request", "client_reply"):
            continue
        # A command without a client has no serial number; the negative index gives it its own.
        name = (step.actor, step.detail.get("serial", -step.index))
        if step.kind == "client_request":
            # Step indexes serve as the clock, because they also order steps at the same time.
            calls.setdefault(name, _parse_operation(step.actor, step.detail["command"], step.index))
        # A request that was retried can get several replies; the first one completes it.
        elif calls[name].answered is None:
            calls[name] = calls[name]._replace(answered=step.index, answer=step.detail["answer"])
    return list(calls.values())


def _parse_operation(client: str, command: str, called: int) -> Operation:
    """Parse a command such as `x=4`, `x+=2` or `x?`."""
    match = re.fullmatch(r"(\w+)(\+=|=|\?)(.*)", command, re.DOTALL)
    assert match, f"got the command {command!r}"
    return Operation(client, key=match[1], verb=match[2], value=match[3], called=called)
