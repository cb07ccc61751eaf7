"""The messages of a Borg run as values; `sim.message_log` lists them."""

from collections.abc import Mapping
from typing import Any, NamedTuple


class Instant(NamedTuple):
    """A moment between the steps of a run. Instants compare in the order of events."""

    time_us: int
    step_count: int
    """How many steps have been recorded by then."""
    serial: int


class Message(NamedTuple):
    """One message. Its kind says who sends it to whom."""

    kind: str
    """To the master: "submit" and "cancel" from a user, and "assign" from the scheduler. To the
    scheduler: "update". To a Borglet: "start", "stop" and "poll". From a Borglet: "report". From
    the link shards, all together: "forward".
    """
    machine: str
    """The machine whose Borglet sends or receives it, if any."""
    content: Mapping[str, Any]
    sent: Instant
    ended: Instant | None
    """None if the run ends first."""
    is_lost: bool = False
    is_retry: bool = False
    """Whether a user sends it again, because it is not committed yet."""
