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
    return _build_table(Functions(on_request_vote, answer, first=first), VoteRequest)


def append_answers(on_append_entries: Any, first: int = 1) -> dict[str, Any]:
    """Return the answers to all append requests. With `first` = 0, logs have no placeholder."""
    return _build_table(Functions(answer, on_append_entries, first=first), AppendRequest)


def _build_table(functions: Functions, kind: type) -> dict[str, Any]:
    answer_numbers: dict[str, int] = {}
    order: list[int] = []
    try:
        with functions.guard_against_loops():
            for situation in situations(kind):
                text = json.dumps(_encode_decision(situation, functions.decide(*situation)))
                order.append(answer_numbers.setdefault(text, len(answer_numbers)))
    except CodeError as error:
        if isinstance(error.__cause__, NotImplementedError):
            raise error.__cause__ from None  # a check reports the question as not answered
        return {"error": list(error.words), "situation": len(order)}
    return {"answers": list(map(json.loads, answer_numbers)), "order": " ".join(map(str, order))}


def _encode_decision(situation: Situation, decision: Decision) -> list[Any]:
    """Return the reply, a list with the vote if it is new, the number of deleted entries, the new
    entries and the commit index. A new entry is its place among the entries of the request and the
    old log, or its term in a list if it is from elsewhere.
    """
    state, _ = situation
    old_log = state.log
    new_log = decision.log
    common_length = count_common_entries(old_log, new_log)
    available = _list_available_entries(situation)
    added = [
        available.index(entry) if entry in available else [entry.term]
        for entry in new_log[common_length:]
    ]
    vote = [] if decision.voted_for == state.voted_for else [decision.voted_for]
    return [decision.accepts, vote, len(old_log) - common_length, added, decision.commit_index]


def _list_available_entries(situation: Situation) -> tuple[Entry, ...]:
    state, request = situation
    return (*getattr(request, "entries", ()), *state.log)


def read(table: Any, kind: type) -> list[tuple[Situation, Decision]]:
    """Return each situation with its answer. A student can send any value as the table.

    Raises:
        CodeError: the function has failed, or the value is not a table.
    """
    all_situations = situations(kind)
    try:
        if "error" not in table:
            answers = (table["answers"][int(number)] for number in table["order"].split())
            return [
                (situation, _decode_decision(situation, *encoded))
                for situation, encoded in zip(all_situations, answers, strict=True)
            ]
        error = CodeError(Words(*map(str, table["error"])))
        state, request = all_situations[table["situation"]]
        error.call = FailedCall(state, request, None)
    except LookupError, TypeError, ValueError, AttributeError:
        error = CodeError(NO_TABLE)
    raise error


def _decode_decision(situation: Situation, *encoded: Any) -> Decision:
    accepts, vote, deleted, added, commit_index = encoded
    state, _ = situation
    voted_for = vote[0] if vote else state.voted_for
    if type(accepts) is not bool or not isinstance(voted_for, str | None):
        raise TypeError
    log = list(state.log[: len(state.log) - deleted])
    for reference in added:
        if type(reference) is int:
            entry = _list_available_entries(situation)[reference]
        else:
            entry = Entry(int(reference[0]), len(log) + 1, "normal", "?")
        log.append(entry)
    return Decision(accepts, voted_for, tuple(log), int(commit_index))
