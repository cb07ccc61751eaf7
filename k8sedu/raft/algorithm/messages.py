"""The messages between Raft servers and the log entries in them, with a text form for each.

The core algorithm needs only two requests: `request_vote` elects a leader, and `append_entries`
copies the leader's log. etcd adds the others: `pre_vote` checks whether an election could be won,
`heartbeat` prevents new elections, `install_snapshot` helps followers that are too far behind,
`timeout_now` transfers leadership, and `read_index` serves reads. Messages are tuples, so they
cannot change in flight.

`line()` returns the canonical text form, in the style of etcd-io/raft, so that you can compare two
runs by eye or with `diff`. `read_line()` parses such a line, because the frames of a run store
messages in this form.

Source: raft.pdf Figure 2 and Figure 13; etcd-io/raft raftpb/raft.proto and util.go
(DescribeMessage).
"""

import re
from functools import lru_cache
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError

new = tuple.__new__
"""`new(Message, (...))` creates a named tuple from all its fields in half the time of
`Message(...)`. The algorithm does not use it; the search for counterexamples does.
"""


class LineError(K8sEduError, ValueError):
    """The string is not the line of a message."""


class Entry(NamedTuple):
    """One slot of the log: a command, and the term in which a leader first wrote it.

    >>> print(Entry(term=2, index=7, kind="normal", data="x=4"))
    2/7 EntryNormal "x=4"
    """

    term: int
    index: int  # type: ignore[assignment]  # hides a tuple method that is not used
    kind: str = "normal"
    """`normal` for a command, `no_op` for an empty entry (of a new leader, or in place of a
    rejected change), `change` for a membership change.
    """
    data: Any = ""
    """The command. Raft never reads it, so a state machine can use strings or values of its own
    types.
    """

    def __str__(self) -> str:
        return f'{self.term}/{self.index} {ENTRY_NAMES[self.kind]} "{self.data}"'


class Snapshot(NamedTuple):
    """The applied state up to an index, which replaces all log entries up to that index."""

    index: int  # type: ignore[assignment]  # hides a tuple method that is not used
    term: int
    voters: tuple[str, ...]
    outgoing: tuple[str, ...] = ()
    learners: tuple[str, ...] = ()
    learners_next: tuple[str, ...] = ()
    auto_leave: bool = False
    data: str = ""


class Message(NamedTuple):
    """One message; its kind determines which fields are used.

    >>> print(Message("request_vote", "n1", "n2", term=3, log_term=2, index=6).line())
    n1->n2 MsgVote Term:3 Log:2/6
    """

    kind: str
    sender: str
    receiver: str
    term: int = 0
    log_term: int = 0
    """Term of the entry at `index`: the consistency check of append_entries, the candidate's last
    term in request_vote.
    """
    index: int = 0  # type: ignore[assignment]  # as in Entry
    """Previous index (append_entries), last index (request_vote), last stored index
    (append_entries_reply).
    """
    entries: tuple[Entry, ...] = ()
    commit: int = 0
    reject: bool = False
    reject_hint: int = 0
    """In a rejection: the last index at which the two logs may still agree."""
    snapshot: Snapshot | None = None
    context: str = ""
    """The number of a read, the word `transfer` in a forced election, or the text of a message to
    or from a client.
    """

    @property
    def is_reply(self) -> bool:
        """Whether the message is a reply; replies are drawn as rings, requests as dots."""
        return self.kind in REPLIES

    def line(self) -> str:
        """Return the message as one line of text: sender, receiver, kind, term, log position, and
        the other non-zero fields.
        """
        text = (
            f"{self.sender}->{self.receiver} {MESSAGE_NAMES[self.kind]}"
            f" Term:{self.term} Log:{self.log_term}/{self.index}"
        )
        if self.reject:
            text += f" Rejected (Hint: {self.reject_hint})"
        if self.commit:
            text += f" Commit:{self.commit}"
        if self.entries:
            text += f" Entries:[{', '.join(map(str, self.entries))}]"
        if self.snapshot:
            text += f" Snapshot:{self.snapshot.term}/{self.snapshot.index}"
        if self.context:
            text += f' Context:"{self.context}"'
        return text


@lru_cache(maxsize=2_048)
def read_line(line: str) -> Message:
    """Parse a line that `line()` returned. A snapshot has only its index and term, and an
    entry without data is a normal one, since the line contains nothing else about them.

    >>> read_line('n1->n2 MsgApp Term:3 Log:2/6 Entries:[3/7 EntryNormal "x=4"]').entries
    (Entry(term=3, index=7, kind='normal', data='x=4'),)

    Raises:
        LineError: the string is not the line of a message.
    """
    match = _LINE.fullmatch(line)
    if match is None:
        raise LineError(f"got {line!r}, expected a line that describes a message")
    part = match.groupdict()
    snapshot = None
    if part["last"]:
        snapshot = Snapshot(index=int(part["last"]), term=int(part["last_term"]), voters=())
    entries = tuple(
        Entry(int(term), int(index), _ENTRY_KINDS[kind], data)
        for term, index, kind, data in _ENTRY.findall(part["entries"] or "")
    )
    commit = int(part["commit"] or 0)
    reject_hint = int(part["hint"] or 0)
    return Message(
        _KINDS[part["kind"]],
        part["sender"],
        part["receiver"],
        term=int(part["term"]),
        log_term=int(part["log_term"]),
        index=int(part["index"]),
        entries=entries,
        commit=commit,
        reject=part["hint"] is not None,
        reject_hint=reject_hint,
        snapshot=snapshot,
        context=part["context"] or "",
    )


ENTRY_NAMES = {"normal": "EntryNormal", "no_op": "EntryNormal", "change": "EntryConfChangeV2"}

MESSAGE_NAMES = {
    "request_vote": "MsgVote",
    "request_vote_reply": "MsgVoteResp",
    "pre_vote": "MsgPreVote",
    "pre_vote_reply": "MsgPreVoteResp",
    "append_entries": "MsgApp",
    "append_entries_reply": "MsgAppResp",
    "heartbeat": "MsgHeartbeat",
    "heartbeat_reply": "MsgHeartbeatResp",
    "install_snapshot": "MsgSnap",
    "timeout_now": "MsgTimeoutNow",
    "transfer_leadership": "MsgTransferLeader",
    "read_index": "MsgReadIndex",
    "read_index_reply": "MsgReadIndexResp",
    "propose": "MsgProp",
    "client_request": "ClientRequest",
    "client_reply": "ClientReply",
}
"""Every kind of message → its name in etcd."""

_KINDS = {name: kind for kind, name in MESSAGE_NAMES.items()}
_ENTRY_KINDS = {"EntryNormal": "normal", "EntryConfChangeV2": "change"}
_LINE = re.compile(
    r"(?P<sender>.*?)->(?P<receiver>.*?) (?P<kind>\w+) Term:(?P<term>\d+)"
    r" Log:(?P<log_term>\d+)/(?P<index>\d+)"
    r"(?: Rejected \(Hint: (?P<hint>\d+)\))?"
    r"(?: Commit:(?P<commit>\d+))?"
    r"(?: Entries:\[(?P<entries>.*?)\])?"
    r"(?: Snapshot:(?P<last_term>\d+)/(?P<last>\d+))?"
    r'(?: Context:"(?P<context>.*)")?',
    re.DOTALL,
)
_ENTRY = re.compile(r'(\d+)/(\d+) (\w+) "(.*?)"(?=, \d+/\d+ Entry|$)', re.DOTALL)

REPLIES = frozenset(kind for kind in MESSAGE_NAMES if kind.endswith("_reply"))
"""The kinds that are replies."""

FROM_LEADER = frozenset({"append_entries", "heartbeat", "install_snapshot"})
"""Kinds that only a leader sends. If such a message is from the current term, its sender is the
current leader.
"""
