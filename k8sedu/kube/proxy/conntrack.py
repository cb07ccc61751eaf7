"""conntrack: the kernel's table of connections.

Only the first packet of a connection goes through the rules that choose an endpoint. The table
stores their choice, and the kernel rewrites all later packets in both directions accordingly. So
changing the rules does not affect existing connections. For the same reason, UDP packets to a
removed endpoint are lost until kube-proxy deletes the connection from the table.

Source: linux, net/netfilter/nf_conntrack_core.c, nf_nat_core.c; default timeouts of
nf_conntrack_proto_*.c; kubernetes 1.30, pkg/proxy/conntrack/cleanup.go (which entries kube-proxy
deletes).
Left out: the states of opening and half-closed connections, sequence numbers, and the size of the
table.
"""

from collections.abc import Iterable, Iterator, Mapping
from heapq import heappop, heappush
from typing import NamedTuple

from k8sedu.kube.proxy.packet import Packet

type Flow = tuple[str, str, int, str, int]
"""Protocol, source, source port, destination and destination port."""
TIMEOUT_MS = {
    ("TCP", "ESTABLISHED"): 432_000_000,
    ("TCP", "TIME_WAIT"): 120_000,
    ("TCP", "CLOSE"): 10_000,
    ("UDP", "UNREPLIED"): 30_000,
    ("UDP", "ASSURED"): 120_000,
    ("SCTP", "ESTABLISHED"): 432_000_000,
    ("SCTP", "TIME_WAIT"): 3_000,
    ("SCTP", "CLOSE"): 10_000,
}
"""Protocol and state → how long an idle connection stays in the table: five days for established
TCP, half a minute for a UDP request without a reply.
"""
SPARE_DEADLINES = 16


class Connection(NamedTuple):
    """One connection: its original packet and its translated packet."""

    asked: Packet
    """The packet as the client sends it."""
    sent: Packet
    """The packet as the endpoint receives it."""
    expires_ms: int
    chosen_by: str = ""
    """The Service port or rule that chose the endpoint."""
    state: str = "ESTABLISHED"

    def __str__(self) -> str:
        return f"{self.asked} {self.state}, answered by {self.sent.answer()}"


class Conntrack:
    """The connections of one node.

    >>> table = Conntrack()
    >>> asked = Packet("10.244.1.7", 40001, "10.96.0.7", 80)
    >>> _ = table.add(
    ...     asked, asked._replace(destination="10.244.2.3", destination_port=8080), now_ms=0
    ... )
    >>> (
    ...     str(table.translated(asked, now_ms=5)),
    ...     table.translated(asked._replace(source_port=40002), now_ms=5),
    ... )
    ('TCP 10.244.1.7:40001 → 10.244.2.3:8080', None)
    >>> str(table.translated(Packet("10.244.2.3", 8080, "10.244.1.7", 40001), now_ms=5))
    'TCP 10.96.0.7:80 → 10.244.1.7:40001'

    A lookup and an addition cost O(1), the removal of an expired entry O(log n).
    """

    timeouts: Mapping[tuple[str, str], int] = TIMEOUT_MS

    def __init__(self) -> None:
        self._connections: dict[Flow, Connection] = {}
        self._original_flow_by_reply: dict[Flow, Flow] = {}
        self._deadlines: list[tuple[int, Flow]] = []

    def __len__(self) -> int:
        return len(self._connections)

    def __iter__(self) -> Iterator[Connection]:
        return iter(tuple(self._connections.values()))

    def check(self) -> None:
        """Assert that the table contains both directions of every connection, and nothing else."""
        assert len(self._connections) == len(self._original_flow_by_reply), (
            "each connection must have one entry for its replies"
        )
        for flow, connection in self._connections.items():
            assert connection.asked.flow == flow, (
                "a connection must be stored under its original flow"
            )
            assert self._original_flow_by_reply[connection.sent.answer().flow] == flow, (
                "the flow of the replies must belong to the same connection"
            )
        assert set(self._connections) <= {flow for _, flow in self._deadlines}, (
            "each connection must have a time at which its timeout is checked"
        )

    # -- packets -------------------------------------------------------------------------

    def add(self, asked: Packet, sent: Packet, *, now_ms: int, chosen_by: str = "") -> Connection:
        """Add a new connection."""
        old = self._connections.get(asked.flow)
        if old is not None:
            self.remove(old)
        state = "UNREPLIED" if asked.protocol == "UDP" else "ESTABLISHED"
        connection = Connection(
            asked,
            sent,
            expires_ms=now_ms + self.timeouts[asked.protocol, state],
            chosen_by=chosen_by,
            state=state,
        )
        self._connections[asked.flow] = connection
        self._original_flow_by_reply[sent.answer().flow] = asked.flow
        heappush(self._deadlines, (connection.expires_ms, asked.flow))
        return connection

    def find(self, packet: Packet, *, now_ms: int) -> Connection | None:
        """Return the connection of a packet in either direction."""
        connection = self._connections.get(
            self._original_flow_by_reply.get(packet.flow, packet.flow)
        )
        if connection is not None and connection.expires_ms <= now_ms:
            self.remove(connection)
            return None
        return connection

    def translated(self, packet: Packet, *, now_ms: int) -> Packet | None:
        """Return the rewritten packet if the table contains its connection, otherwise None. Packets
        in both directions keep the connection alive.
        """
        connection = self.find(packet, now_ms=now_ms)
        if connection is None:
            return None
        is_request = packet.flow == connection.asked.flow
        state = (
            "ASSURED" if connection.state == "UNREPLIED" and not is_request else connection.state
        )
        if state != "TIME_WAIT":
            self._connections[connection.asked.flow] = connection._replace(
                expires_ms=now_ms + self.timeouts[packet.protocol, state], state=state
            )
        return connection.sent if is_request else connection.asked.answer()

    def close(self, packet: Packet, *, now_ms: int, is_reset: bool = False) -> None:
        """Mark a connection as closed or reset. The connection stays in the table a little
        longer.
        """
        connection = self.find(packet, now_ms=now_ms)
        if connection is None or connection.asked.protocol == "UDP":
            return
        state = "CLOSE" if is_reset else "TIME_WAIT"
        closed_connection = connection._replace(
            state=state, expires_ms=now_ms + self.timeouts[connection.asked.protocol, state]
        )
        self._connections[connection.asked.flow] = closed_connection
        heappush(self._deadlines, (closed_connection.expires_ms, connection.asked.flow))

    def remove(self, found: Connection) -> None:
        """Remove a connection."""
        self._connections.pop(found.asked.flow, None)
        self._original_flow_by_reply.pop(found.sent.answer().flow, None)
        if len(self._deadlines) > 4 * len(self._connections) + SPARE_DEADLINES:
            # The deadline of a removed connection would stay in the heap for up to five days.
            self._deadlines = sorted(
                (remaining.expires_ms, flow) for flow, remaining in self._connections.items()
            )

    # -- cleaning ----------------------------------------------------------------------------------

    def expire(self, *, now_ms: int) -> int:
        """Remove expired connections. Return how many were removed."""
        removed_count = 0
        while self._deadlines and self._deadlines[0][0] <= now_ms:
            _, flow = heappop(self._deadlines)
            connection = self._connections.get(flow)
            if connection is None:
                continue
            if connection.expires_ms <= now_ms:
                self.remove(connection)
                removed_count += 1
            else:
                heappush(self._deadlines, (connection.expires_ms, flow))
        return removed_count

    def clean(self, lines: Iterable[str]) -> int:
        """Remove the connections that kube-proxy lists after a sync, in the format of
        `stale_connections`. Return how many were removed.

        >>> table, asked = Conntrack(), Packet("10.244.1.7", 40001, "10.96.0.10", 53, "UDP")
        >>> _ = table.add(asked, asked._replace(destination="10.244.2.3"), now_ms=0)
        >>> (
        ...     table.clean(["nat 10.96.0.10 -> 10.244.2.4 UDP"]),
        ...     table.clean(["nat 10.96.0.10 -> 10.244.2.3 UDP"]),
        ... )
        (0, 1)
        """
        filters = [_ConnectionFilter.parse(line) for line in lines]
        if not filters:
            return 0
        stale = [
            connection
            for connection in self
            if any(filter_.matches(connection) for filter_ in filters)
        ]
        for connection in stale:
            self.remove(connection)
        return len(stale)


class _ConnectionFilter(NamedTuple):
    """The properties of connections that must be removed."""

    protocol: str
    original_ip: str = ""
    original_port: int = 0
    endpoint_ip: str = ""

    @classmethod
    def parse(cls, line: str) -> _ConnectionFilter:
        """Parse a line such as `ip 10.96.0.10 UDP` or `portnat 30053 -> 10.244.2.3 UDP`."""
        kind, subject, *arguments = line.split()
        protocol = arguments[-1]
        endpoint_ip = arguments[1] if arguments[0] == "->" else ""
        if kind in {"port", "portnat"}:
            return cls(protocol, original_port=int(subject), endpoint_ip=endpoint_ip)
        return cls(protocol, original_ip=subject, endpoint_ip=endpoint_ip)

    def matches(self, connection: Connection) -> bool:
        """Return whether a connection has all these properties."""
        original = connection.asked
        return (
            original.protocol == self.protocol
            and self.original_ip in {"", original.destination}
            and self.original_port in {0, original.destination_port}
            and self.endpoint_ip in {"", connection.sent.destination}
        )
