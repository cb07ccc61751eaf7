"""Virtual and real servers: the representation of Services and endpoints in IPVS.

A virtual server is an address with a port. It has real servers, each with a weight. kube-proxy
creates one virtual server for every address of a Service port, and gives each endpoint the weight
1. A server with weight 0 keeps its connections, but gets no new ones.

The kernel adds a new real server at the *head* of its list. So round robin over servers added in
the order A, B, C begins with C.

Source: linux, net/netfilter/ipvs/ip_vs_ctl.c (ip_vs_add_service, __ip_vs_update_dest,
__ip_vs_unlink_dest).
"""

from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import NamedTuple

from k8sedu.kube.proxy.packet import Protocol, socket_text

PERSISTENT = 1
"""Flag: session affinity."""
SOURCE_PORT = 16
"""Flag: the hash of the scheduler `mh` includes the source port. kube-proxy calls it
`FlagSourceHash`.
"""


class ServerKey(NamedTuple):
    """The key of a virtual server."""

    ip: str
    port: int
    protocol: Protocol = "TCP"

    def __str__(self) -> str:
        return f"{self.protocol} {socket_text(self.ip, self.port)}"


@dataclass(eq=False)
class RealServer:
    """One endpoint of one virtual server."""

    ip: str
    port: int
    weight: int = 1
    active: int = 0
    """Number of open connections."""
    inactive: int = 0
    """Number of connections that are opening or closed, or that use a protocol without connections,
    such as UDP.
    """
    is_available: bool = True
    """False after the real server was removed from its virtual server."""
    last_weight: int = 1
    """The last weight above 0; `mh` continues to use it."""

    @property
    def text(self) -> str:
        """Address and port as a string."""
        return socket_text(self.ip, self.port)

    @property
    def connections(self) -> int:
        """Number of all connections."""
        return self.active + self.inactive

    @property
    def overhead(self) -> int:
        """The load for schedulers that count connections: an open connection counts as much as 256
        inactive ones.
        """
        return 256 * self.active + self.inactive


@dataclass(eq=False)
class VirtualServer:
    """One address of a Service port with its servers.

    >>> server = VirtualServer(ServerKey("10.96.0.7", 80))
    >>> for host in (1, 2, 3):
    ...     server.add(RealServer(f"10.244.0.{host}", 8080))
    >>> [real.ip for real in server.reals]
    ['10.244.0.3', '10.244.0.2', '10.244.0.1']
    """

    key: ServerKey
    scheduler: str = "rr"
    flags: int = 0
    timeout_s: int = 0
    """Timeout of session affinity, if the server is persistent."""
    service_port: str = ""
    """The Service port that the virtual server belongs to."""
    reals: list[RealServer] = field(default_factory=list)
    """The real servers in the kernel's order: the newest first."""
    generation: int = 0
    """Counts the changes to real servers and weights. Schedulers rebuild their tables when this
    number has changed.
    """

    @property
    def is_persistent(self) -> bool:
        """Whether the virtual server has session affinity."""
        return bool(self.flags & PERSISTENT)

    def find(self, text: str) -> RealServer | None:
        """Return the real server with this address and port."""
        return next((real for real in self.reals if real.text == text), None)

    def add(self, real: RealServer) -> None:
        """Add a real server at the head of the list."""
        self.reals.insert(0, real)
        self.generation += 1

    def remove(self, real: RealServer) -> None:
        """Remove a real server and mark it as unavailable for its connections."""
        real.is_available = False
        self.reals.remove(real)
        self.generation += 1

    def set_weight(self, real: RealServer, weight: int) -> None:
        """Change a weight; with 0, the server keeps its connections but gets no new ones."""
        real.weight = weight
        real.last_weight = weight or real.last_weight
        self.generation += 1


class ServerTable:
    """The virtual servers of a node, found by address and port in O(1)."""

    def __init__(self) -> None:
        self._servers: dict[ServerKey, VirtualServer] = {}

    def __len__(self) -> int:
        return len(self._servers)

    def __iter__(self) -> Iterator[VirtualServer]:
        return iter(self._servers.values())

    def find(self, key: ServerKey) -> VirtualServer | None:
        """Return the virtual server with this key."""
        return self._servers.get(key)

    def add(self, server: VirtualServer) -> None:
        """Add a virtual server."""
        self._servers[server.key] = server

    def remove(self, server: VirtualServer) -> None:
        """Remove a virtual server with its real servers."""
        del self._servers[server.key]
        for real in tuple(server.reals):
            server.remove(real)
