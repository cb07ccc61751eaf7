"""What a system that is built on Raft, such as etcd, adds to Raft's picture."""

from collections.abc import Callable
from typing import NamedTuple

from k8sedu.language import Words, say
from k8sedu.raft.frames import NodeFrame
from k8sedu.raft.views.election.details import state_text
from k8sedu.raft.views.election.events import Event
from k8sedu.stage.scenes.shapes import Detail


class Extras(NamedTuple):
    """The additions to every form of the picture. Each of them is optional."""

    note: Callable[[NodeFrame], str | Words] | None = None
    """Returns a short text that stands at a server, such as "revision 7"."""
    details: Callable[[NodeFrame], Detail] | None = None
    """Returns the row that replaces the state machine in a server's details."""
    caption: Callable[[Event, Words], str | Words] | None = None
    """Returns the caption of an event, given Raft's own."""
    jump: tuple[Words, Words, frozenset[str]] | None = None
    """The label, the short label and the kinds of steps of one more "next …" button."""


NO_EXTRAS = Extras()


def describe_vote(node: NodeFrame) -> str | Words:
    """Return a follower's vote as its note, until it hears from a leader."""
    is_waiting = node["status"] == "up" and node["role"] == "follower" and not node["leader"]
    if is_waiting and node["voted_for"]:
        return say("voted for {n}", "投给了 {n}", n=node["voted_for"])
    return ""


def describe_values(node: NodeFrame) -> str | Words:
    """Return what a server has applied, as its note."""
    if node["status"] != "up":
        return ""  # only the frame of a running server has its state machine
    return state_text(node["machine"]) if node["machine"] else Words("empty", "空")
