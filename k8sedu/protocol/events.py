"""A run is a list of events, and nothing else.

There are four kinds: a message arrives, a timer fires, a node crashes and restarts, and the network
becomes calm. A lost message is one that never arrives. A node that is down or partitioned is one to
which nothing happens. So to make a run shorter, you only have to leave events out.

Each event has a *label*, which it keeps when other events are left out. A message is named after
the label of the event that sent it, so its name stays the same, too.
"""

from typing import NamedTuple

from k8sedu.loading.settings_classes import documents_fields

START = -1
"""The cause of the messages that nodes send at the beginning of a run."""


class Message(NamedTuple):
    """The name of a message. `Run.values` returns its contents."""

    sender: str
    to: str
    kind: str
    cause: int
    """The label of the event that sent the message."""
    nth: int = 0
    """Distinguishes messages whose other fields are equal."""


class Deliver(NamedTuple):
    """A message arrives. A message that arrives twice was duplicated by the network."""

    message: Message
    label: int | None = None


class Timeout(NamedTuple):
    """A timer fires."""

    node: str
    timer: str
    label: int | None = None


class Crash(NamedTuple):
    """A node crashes and restarts, with only its durable variables and without timers."""

    node: str
    label: int | None = None


@documents_fields
class Calm(NamedTuple):
    """The faults end, and the progress conditions must come true.

    Attributes:
        down: The nodes that stay down.
        seed: Decides the random timeouts. With an odd seed, the same node always times out first.
        label: Identifies the event in its run, which chooses a label if there is none.
    """

    down: tuple[str, ...] = ()
    seed: int = 0
    label: int | None = None


type Event = Deliver | Timeout | Crash | Calm
