"""Round robin over the endpoints of a Service port, in the program itself.

A program that chooses and connects can do more than a kernel rule: it detects that an endpoint does
not respond, and tries the next one.

Source: kubernetes 1.25, pkg/proxy/userspace/roundrobin.go (NextEndpoint), proxysocket.go
(TryConnectEndpoints, EndpointDialTimeouts).
Left out: the real kube-proxy shuffles the list of endpoints whenever the list changes; here, the
list keeps its order.
"""

from dataclasses import dataclass, field

DIAL_TIMEOUTS_MS = (250, 500, 1_000, 2_000)
"""Timeout of each attempt to connect. After the fourth failed attempt, the client's connection is
closed.
"""


@dataclass
class Balancer:
    """The endpoints of one Service port.

    >>> turns = Balancer(("10.244.1.5:8080", "10.244.2.5:8080"))
    >>> [turns.next_for("10.0.0.1", now_ms=0) for _ in range(3)]
    ['10.244.1.5:8080', '10.244.2.5:8080', '10.244.1.5:8080']
    """

    endpoints: tuple[str, ...] = ()
    affinity_ms: int = 0
    """Timeout of session affinity after the last connection; 0 for no affinity."""
    _turn: int = 0
    _clients: dict[str, tuple[str, int]] = field(default_factory=dict)
    """Client → its endpoint, and the time of its last connection."""

    def set_endpoints(self, endpoints: tuple[str, ...], affinity_ms: int) -> None:
        """Set the endpoints, and end the session affinity of clients to removed endpoints."""
        self.affinity_ms = affinity_ms
        if endpoints != self.endpoints:
            self.endpoints = endpoints
            self._turn = 0
            self._clients = {
                client: (endpoint, last_ms)
                for client, (endpoint, last_ms) in self._clients.items()
                if endpoint in endpoints
            }

    def next_for(self, client: str, *, now_ms: int, starts_anew: bool = False) -> str | None:
        """Return the endpoint for a client's connection; None if the Service port has no endpoints.
        `starts_anew` ignores session affinity, because the previous endpoint did not respond.
        """
        if not self.endpoints:
            return None
        endpoint, last_ms = self._clients.get(client, ("", 0))
        if (
            not self.affinity_ms
            or starts_anew
            or not endpoint
            or now_ms - last_ms >= self.affinity_ms
        ):
            endpoint = self.endpoints[self._turn]
            self._turn = (self._turn + 1) % len(self.endpoints)
        if self.affinity_ms:
            self._clients[client] = (endpoint, now_ms)
        return endpoint
