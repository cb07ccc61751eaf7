"""Find the messages of each request in the run's one list of messages."""

from collections import defaultdict
from collections.abc import Sequence

from k8sedu.raft.views.messages.flights import Flight, list_flights
from k8sedu.trace import Step, Trace

CLIENT_KINDS = ("client_request", "client_reply")


class ClientMessages:
    """The messages from and to clients, by the request that they belong to."""

    def __init__(self, trace: Trace, flights: Sequence[Flight] | None) -> None:
        """Sort the messages of a run. Without a list of them, make one."""
        if flights is None:
            flights = list_flights(trace, kinds=CLIENT_KINDS)
        self._requests: dict[tuple[str, str], list[Flight]] = defaultdict(list)
        self._replies: dict[tuple[str, str], list[Flight]] = defaultdict(list)
        for flight in flights:
            if flight.kind == "client_request":
                self._requests[flight.sender, flight.message.context].append(flight)
            elif flight.kind == "client_reply":
                serial = flight.message.context.partition(" ")[0]
                self._replies[flight.receiver, serial].append(flight)

    def find(self, request: Step) -> tuple[list[Flight], list[Flight]]:
        """Return all attempts of a `client_request`, and all replies to them."""
        client = request.actor
        serial = str(request.detail["serial"])
        context = f"{client}:{serial} {request.detail['command']}"
        return self._requests[client, context], self._replies[client, serial]
