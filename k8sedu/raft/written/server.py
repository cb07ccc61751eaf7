"""What a student's functions see: a server and a request, with the names of Figure 2.

`server` belongs to the function, which may change it. A request belongs to its sender.

Source: raft.pdf Figure 2.
"""

from collections.abc import Sequence
from typing import NamedTuple

from k8sedu.raft.algorithm.messages import Entry, Message

BEFORE_FIRST = Entry(0, 0, "no_op", "")
"""The placeholder in `log[0]`, so that indexes begin at 1, as in the paper."""


class VoteRequest(NamedTuple):
    """The arguments of the RequestVote RPC."""

    term: int
    candidate_id: str
    last_log_index: int
    last_log_term: int


class AppendRequest(NamedTuple):
    """The arguments of the AppendEntries RPC."""

    term: int
    leader_id: str
    prev_log_index: int
    prev_log_term: int
    entries: tuple[Entry, ...] | list[Entry]
    leader_commit: int


type Request = VoteRequest | AppendRequest
NAMES = {VoteRequest: "on_request_vote", AppendRequest: "on_append_entries"}
"""Request → the name of the function that answers it."""


def request_of(message: Message) -> Request:
    """Return the arguments in a message.

    >>> request_of(Message("request_vote", "n1", "n2", term=3, log_term=2, index=6))
    VoteRequest(term=3, candidate_id='n1', last_log_index=6, last_log_term=2)
    """
    if message.kind == "request_vote":
        return VoteRequest(message.term, message.sender, message.index, message.log_term)
    return AppendRequest(
        message.term,
        leader_id=message.sender,
        prev_log_index=message.index,
        prev_log_term=message.log_term,
        entries=message.entries,
        leader_commit=message.commit,
    )


class State(NamedTuple):
    """What a server knows, as a value."""

    name: str
    current_term: int
    voted_for: str | None
    log: tuple[Entry, ...]
    commit_index: int


type Situation = tuple[State, Request]
"""The arguments of one call."""


def count_common_entries(log: Sequence[Entry], other_log: Sequence[Entry]) -> int:
    """Return the length of the common prefix of two logs."""
    for position, (entry, other_entry) in enumerate(zip(log, other_log, strict=False)):
        if entry != other_entry:
            return position
    return min(len(log), len(other_log))


class Decision(NamedTuple):
    """The answer to a request, and what the server knows after answering."""

    accepts: bool
    voted_for: str | None
    log: tuple[Entry, ...]
    commit_index: int


class Server:
    """A server as a student's function sees it."""

    __slots__ = ("commit_index", "current_term", "log", "name", "voted_for")

    def __init__(self, state: State) -> None:
        self.name = state.name
        self.current_term = state.current_term
        self.voted_for = state.voted_for
        self.log = [BEFORE_FIRST, *state.log]
        self.commit_index = state.commit_index

    def __repr__(self) -> str:
        """Return the server's state as text."""
        terms = [entry.term for entry in self.log[1:]]
        return (
            f"<{self.name}: current_term {self.current_term}, voted_for {self.voted_for}, terms in"
            f" the log {terms}, commit_index {self.commit_index}>"
        )
