"""Decide which part of the diagram each message belongs to.

The part "heartbeats" is for routine messages, which the diagram only counts. A heartbeat is not
routine if it confirms a read, announces a commit, changes its receiver's role or term, or begins a
repair. As in the paper, an AppendEntries without entries is a heartbeat, too.
"""

from collections import defaultdict
from collections.abc import Sequence

from k8sedu.raft.views.messages.flights import Flight
from k8sedu.raft.views.messages.wording import Wording, is_read_confirmation
from k8sedu.trace import Trace

ROUTINE = "heartbeats"
PART_OF_KIND = {
    "client_request": "requests",
    "client_reply": "replies",
    "append_entries": "appends",
    "append_entries_reply": "acks",
    "install_snapshot": "appends",
    "propose": "appends",
    "read_index": "reads",
    "read_index_reply": "reads",
}
"""Heartbeats are sorted one by one. All other kinds concern the leadership, and count as votes."""


def assign_parts(wording: Wording) -> dict[int, str]:
    """Return the part of each message of a run, by its number."""
    sorter = _Sorter(wording.trace, wording.flights)
    for flight in wording.flights:
        sorter.parts[flight.number] = ROUTINE if wording.is_ping(flight) else sorter.sort(flight)
    return sorter.parts


class _Sorter:
    """Sorts messages in the order of sending. A later one can show that an earlier one matters."""

    def __init__(self, trace: Trace, flights: Sequence[Flight]) -> None:
        self.parts: dict[int, str] = {}
        self._trace = trace
        self._handled = {flight.end_step.index: flight for flight in flights if flight.end_step}
        self._announced: dict[tuple[str, str], int] = defaultdict(int)
        """A link → the highest commit index that has been sent on it."""
        self._empty: set[int] = set()
        """The numbers of the heartbeats and their replies."""

    def sort(self, flight: Flight) -> str:
        if flight.kind in ("heartbeat", "append_entries"):
            part = self._sort_from_leader(flight)
        elif flight.kind in ("heartbeat_reply", "append_entries_reply"):
            part = self._sort_reply(flight)
        else:
            return PART_OF_KIND.get(flight.kind, "votes")
        if part == ROUTINE and flight.why_lost == "dropped on purpose":
            return "faults"
        return part

    def _sort_from_leader(self, flight: Flight) -> str:
        message = flight.message
        link = flight.sender, flight.receiver
        is_news = message.commit > self._announced[link]
        self._announced[link] = max(message.commit, self._announced[link])
        if message.entries:
            self._reveal_causes(flight)
            return "appends"
        self._empty.add(flight.number)
        if is_read_confirmation(message):
            return "reads"
        if self._changes_receiver(flight, "term", "role"):
            return "roles"
        return "commits" if is_news or self._changes_receiver(flight, "commit_index") else ROUTINE

    def _sort_reply(self, reply: Flight) -> str:
        request = self._find_cause(reply)
        if reply.kind == "heartbeat_reply" and is_read_confirmation(reply.message):
            return "reads"
        if reply.is_refusal:
            self._reveal_causes(reply)
            if request is not None and request.kind == "append_entries":
                self.parts[request.number] = "appends"
            return "acks"
        is_to_heartbeat = request is not None and request.number in self._empty
        has_news = self._changes_receiver(reply, "term", "match_index", "commit_index")
        if has_news or (reply.kind == "append_entries_reply" and not is_to_heartbeat):
            self._reveal_causes(reply)
            return "acks"
        return ROUTINE

    def _reveal_causes(self, flight: Flight) -> None:
        """Show the chain of routine messages that has led to one that matters."""
        cause = self._find_cause(flight)
        while cause is not None and self.parts.get(cause.number) == ROUTINE:
            self.parts[cause.number] = "acks" if cause.is_reply else "appends"
            cause = self._find_cause(cause)

    def _find_cause(self, flight: Flight) -> Flight | None:
        """Return the message from the receiver to which a message is the immediate reaction."""
        cause = self._handled.get(flight.sent_after)
        if cause is None or (cause.sender, cause.receiver) != (flight.receiver, flight.sender):
            return None
        is_immediate = self._trace[flight.sent_after].time_us == flight.sent_us
        return cause if is_immediate and not cause.is_lost else None

    def _changes_receiver(self, flight: Flight, *fields: str) -> bool:
        step = flight.end_step
        if step is None or flight.is_lost:
            return False
        before = self._trace[step.index - 1].expect_frame()["nodes"][flight.receiver]
        after = step.expect_frame()["nodes"][flight.receiver]
        return any(before[field] != after[field] for field in fields)
