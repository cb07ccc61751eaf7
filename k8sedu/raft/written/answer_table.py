"""All answers of a student's function, as plain data.

Homework needs this table, because a student's function must not run in the process that grades it.
The sandbox calls the function in all `situations`, and the judge reads the table. Results keep only
small values, so an answer says only how the log changes, and equal answers are listed once.

>>> table = vote_answers(lambda server, request: False)
>>> table["answers"][0], table["order"][:5]
([False, [], 0, [], 0], '0 0 0')
>>> {decision.accepts for _, decision in read(table, VoteRequest)}
{False}
"""

from __future__ import annotations

import json
from typing import Any

from k8sedu.language import Words
from k8sedu.raft.algorithm.messages import Entry
from k8sedu.raft.written.calling import CodeError, Functions
from k8sedu.raft.written.failed_call import FailedCall
from k8sedu.raft.written.figure_2 import answer
from k8sedu.raft.written.server import (
    AppendRequest,
    Decision,
    Situation,
    VoteRequest,
    count_common_entries,
)
from k8sedu.raft.written.situations import situations

NO_TABLE = Words(
    "The value is not a table of answers: restore the given code below your function.",
    "这个值不是答复表：请恢复你的函数下面原有的代码。",
)


def vote_answers(on_request_vote: Any, first: int = 1) -> dict[str, Any]:
    """Return the answers to all vote requests. With `first` = 0, logs have no placeholder."""
    return _table(Functions(on_request_vote, answer, first=first), VoteRequest)


def append_answers(on_append_entries: Any, first: int = 1) -> dict[str, Any]:
    """Return the answers to all append requests. With `first` = 0, logs have no placeholder."""
    return _table(Functions(answer, on_append_entries, first=first), AppendRequest)


def _table(functions: Functions, kind: type) -> dict[str, Any]:
    numbers: dict[str, int] = {}
    order: list[int] = []
    try:
        with functions.watched():
            for situation in situations(kind):
                text = json.dumps(_plain(situation, functions.decide(*situation)))
                order.append(numbers.setdefault(text, len(numbers)))
    except CodeError as error:
        if isinstance(error.__cause__, NotImplementedError):
            raise error.__cause__ from None  # a check reports the question as not answered
        return {"error": list(error.words), "situation": len(order)}
    return {"answers": list(map(json.loads, numbers)), "order": " ".join(map(str, order))}


def _plain(situation: Situation, decision: Decision) -> list[Any]:
    """Return the reply, a list with the vote if it is new, the number of deleted entries, the new
    entries and the commit index. A new entry is its place among the entries of the request and the
    old log, or its term in a list if it is from elsewhere.
    """
    state, _ = situation
    old = state.log
    new = decision.log
    kept = count_common_entries(old, new)
    known = _known(situation)
    added = [known.index(entry) if entry in known else [entry.term] for entry in new[kept:]]
    vote = [] if decision.voted_for == state.voted_for else [decision.voted_for]
    return [decision.accepts, vote, len(old) - kept, added, decision.commit_index]


def _known(situation: Situation) -> tuple[Entry, ...]:
    state, request = situation
    return (*getattr(request, "entries", ()), *state.log)


def read(table: Any, kind: type) -> list[tuple[Situation, Decision]]:
    """Return each situation with its answer. A student can send any value as the table.

    Raises:
        CodeError: the function has failed, or the value is not a table.
    """
    asked = situations(kind)
    try:
        if "error" not in table:
            answers = (table["answers"][int(number)] for number in table["order"].split())
            return [
                (one, _decision(one, *plain)) for one, plain in zip(asked, answers, strict=True)
            ]
        error = CodeError(Words(*map(str, table["error"])))
        state, request = asked[table["situation"]]
        error.call = FailedCall(state, request, None)
    except (LookupError, TypeError, ValueError, AttributeError):
        error = CodeError(NO_TABLE)
    raise error


def _decision(situation: Situation, *plain: Any) -> Decision:
    accepts, vote, deleted, added, commit_index = plain
    state, _ = situation
    voted_for = vote[0] if vote else state.voted_for
    if type(accepts) is not bool or not isinstance(voted_for, str | None):
        raise TypeError
    log = list(state.log[: len(state.log) - deleted])
    for place in added:
        if type(place) is int:
            entry = _known(situation)[place]
        else:
            entry = Entry(int(place[0]), len(log) + 1, "normal", "?")
        log.append(entry)
    return Decision(accepts, voted_for, tuple(log), int(commit_index))
