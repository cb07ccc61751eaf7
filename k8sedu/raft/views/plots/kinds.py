"""The color of each kind of message in a chart; letters and names are the same as in the player.

In a film, a message has the color of its term. A chart of a whole election has one or two terms
but many kinds of messages, so there the color shows the kind. A request and its reply have the
same color; the reply is a ring with + or − in place of the letter.
"""

from typing import NamedTuple

from k8sedu.language import Words
from k8sedu.raft.views.words import MESSAGE_LETTERS, MESSAGE_WORDS

ROLES = {
    "request_vote": "orange",
    "pre_vote": "yellow",
    "append_entries": "blue",
    "heartbeat": "sky",
    "install_snapshot": "purple",
    "timeout_now": "vermillion",
    "transfer_leadership": "vermillion",
    "read_index": "green",
    "propose": "grey",
    "client_request": "grey",
}
"""Kind of request → its color."""


class Look(NamedTuple):
    """The look of one kind of message."""

    letter: str
    role: str
    words: Words


def style_of_message(kind: str) -> Look:
    """Return the look of a kind of message; a reply looks like its request.

    >>> style_of_message("request_vote_reply").letter
    'V'
    """
    request_kind = "client_request" if kind == "client_reply" else kind.removesuffix("_reply")
    return Look(MESSAGE_LETTERS[request_kind], ROLES[request_kind], MESSAGE_WORDS[request_kind])
