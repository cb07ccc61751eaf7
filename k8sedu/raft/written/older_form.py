"""The form in which the homework of release 0.3.0 passed its arguments: dicts, with logs as lists
of terms. Functions that were written for it keep working.

>>> as_dicts(State("n2", 1, None, (Entry(1, 1),), 0), VoteRequest(1, "n1", 0, 0), 1)[0]["log"]
[0, 1]
"""

from collections.abc import Callable
from typing import Any, NoReturn

from k8sedu.raft.algorithm.messages import Entry
from k8sedu.raft.written.server import (
    BEFORE_FIRST,
    AppendRequest,
    Request,
    Server,
    State,
    VoteRequest,
    known_entries,
)


class _KeyUsedError(BaseException):
    """Ends a function that reads an argument like a dict."""


class _Probe:
    """An argument that only notices whether it is read like a dict."""

    def __getitem__(self, key: object) -> NoReturn:
        raise _KeyUsedError if isinstance(key, str) else IndexError

    def __setitem__(self, key: object, _value: object) -> NoReturn:
        raise _KeyUsedError if isinstance(key, str) else IndexError

    def __getattr__(self, name: str) -> NoReturn:
        raise _KeyUsedError if hasattr(dict, name) else AttributeError(name)


def reads_dicts(function: Callable[[Any, Any], Any]) -> bool:
    """Return whether a function expects dicts.

    >>> reads_dicts(lambda server, _: server["log"]), reads_dicts(lambda server, _: server.log)
    (True, False)
    """
    try:
        function(_Probe(), _Probe())
    except _KeyUsedError:
        return True
    except Exception, SystemExit:
        return False
    return False


def as_dicts(state: State, request: Request, first: int) -> list[dict[str, Any]]:
    """Return the server and the request as dicts. With `first` = 0, the log has no placeholder."""
    server = {**state._asdict(), "log": [0] * first + [entry.term for entry in state.log]}
    arguments = request._asdict()
    if not isinstance(request, VoteRequest):
        arguments["entries"] = [entry.term for entry in request.entries]
    return [server, arguments]


def as_server(changed: dict[str, Any], state: State, request: Request, first: int) -> Server:
    """Return the server that a changed dict describes. Invalid values stay as they are."""
    server = Server(state)
    for name in Server.__slots__:
        setattr(server, name, changed.get(name))
    terms = changed.get("log")
    if type(terms) is list and all(type(term) is int for term in terms):
        sent_entries = request.entries if isinstance(request, AppendRequest) else ()
        entries = known_entries((BEFORE_FIRST, *state.log, *sent_entries))
        indexed_terms = enumerate(terms, 1 - first)
        server.log = [
            entries.get((index, term), Entry(term, index)) for index, term in indexed_terms
        ]
    return server
