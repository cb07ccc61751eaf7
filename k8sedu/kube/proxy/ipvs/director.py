"""The director: the part of the kernel that forwards connections from a virtual server to a real
server.

The director has its own table of connections, which also contains the clients with session affinity
(*templates*). A template takes precedence over the scheduler. A template is valid until its
timeout, and also as long as one of its connections is open. It becomes invalid when its server is
being removed.

The director's timeouts are shorter than those of conntrack. The director removes a TCP connection
after 15 idle minutes, which is a problem for clients that keep idle connections open for longer.

Source: linux, net/netfilter/ipvs/ip_vs_core.c (ip_vs_schedule, ip_vs_sched_persist, ip_vs_in),
ip_vs_conn.c; kubernetes 1.30, pkg/proxy/ipvs/proxier.go (sysctls conntrack, expire_nodest_conn and
expire_quiescent_template are 1).
Left out: one-packet scheduling, firewall marks, tunnels and direct routing.
"""

from collections import Counter, defaultdict
from dataclasses import dataclass
from typing import NamedTuple

from k8sedu.kube.proxy.conntrack import TIMEOUT_MS, Connection, Conntrack, Flow
from k8sedu.kube.proxy.ipvs.schedulers import Scheduler, scheduler_of
from k8sedu.kube.proxy.ipvs.servers import RealServer, ServerKey, ServerTable, VirtualServer
from k8sedu.kube.proxy.packet import (
    Packet,
    Reason,
)
from k8sedu.language import inflect

IPVS_TIMEOUT_MS = {
    **TIMEOUT_MS,
    ("TCP", "ESTABLISHED"): 900_000,
    ("UDP", "UNREPLIED"): 300_000,
    ("UDP", "ASSURED"): 300_000,
    ("SCTP", "ESTABLISHED"): 900_000,
}


@dataclass(eq=False)
class Template:
    """The session affinity of a client to a server."""

    real: RealServer
    expires_ms: int
    connections: int = 0
    """Number of open connections that belong to the template."""


class Tally:
    """TCP connections that add to the load of their servers, but have no entry in the table.

    Customers open thousands of connections a second, and a closed one lingers for two minutes. So
    closed ones are only counted, by the second in which they expire.
    """

    def __init__(self) -> None:
        self.counts: Counter[RealServer] = Counter()
        """The number of open and closed connections of each server."""
        self._closed: defaultdict[int, Counter[tuple[RealServer, Template | None]]]
        self._closed = defaultdict(Counter)
        self._expired_s = 0

    def open(self, real: RealServer, template: Template | None) -> None:
        """Count a new connection as active."""
        real.active += 1
        self.counts[real] += 1
        if template is not None:
            template.connections += 1

    def close(
        self, real: RealServer, template: Template | None, *, now_ms: int, is_reset: bool = False
    ) -> None:
        """Count an open connection as inactive, until its timeout."""
        real.active -= 1
        real.inactive += 1
        expires_ms = now_ms + IPVS_TIMEOUT_MS["TCP", "CLOSE" if is_reset else "TIME_WAIT"]
        self._closed[-(-expires_ms // 1_000)][real, template] += 1

    def expire(self, *, now_ms: int) -> None:
        """Stop counting the closed connections whose time is up."""
        if now_ms // 1_000 == self._expired_s:
            return
        self._expired_s = now_ms // 1_000
        for second in [second for second in self._closed if second <= self._expired_s]:
            for (real, template), count in self._closed.pop(second).items():
                real.inactive -= count
                self.counts[real] -= count
                if template is not None:
                    template.connections -= count


class Connections(Conntrack):
    """The connections that the director has assigned to servers. Each one counts towards the load
    of its server until it is removed.
    """

    timeouts = IPVS_TIMEOUT_MS

    def __init__(self) -> None:
        super().__init__()
        self._bindings: dict[Flow, tuple[RealServer, Template | None]] = {}
        self.tally = Tally()

    def bind(
        self, connection: Connection, real: RealServer, template: Template | None = None
    ) -> None:
        """Assign a connection to a server. TCP connections are open immediately, since the
        handshake is not simulated.
        """
        self._bindings[connection.asked.flow] = (real, template)
        self._adjust_load(connection, real, 1)
        if template is not None:
            template.connections += 1

    def server_of(self, connection: Connection) -> RealServer | None:
        """Return the server of a connection."""
        real, _ = self._bindings.get(connection.asked.flow, (None, None))
        return real

    def close(self, packet: Packet, *, now_ms: int, is_reset: bool = False) -> None:
        """Close a connection. The connection counts as inactive until it is removed."""
        connection = self.find(packet, now_ms=now_ms)
        real = self.server_of(connection) if connection is not None else None
        if connection is not None and real is not None:
            self._adjust_load(connection, real, -1)
        super().close(packet, now_ms=now_ms, is_reset=is_reset)
        closed_connection = self.find(packet, now_ms=now_ms)
        if closed_connection is not None and real is not None:
            self._adjust_load(closed_connection, real, 1)

    def remove(self, found: Connection) -> None:
        """Remove a connection."""
        super().remove(found)
        real, template = self._bindings.pop(found.asked.flow, (None, None))
        if real is not None:
            self._adjust_load(found, real, -1)
        if template is not None:
            template.connections -= 1

    def expire(self, *, now_ms: int) -> int:
        """Remove expired connections. Return how many entries were removed."""
        self.tally.expire(now_ms=now_ms)
        return super().expire(now_ms=now_ms)

    def _adjust_load(self, connection: Connection, real: RealServer, change: int) -> None:
        if connection.asked.protocol == "TCP" and connection.state == "ESTABLISHED":
            real.active += change
        else:
            real.inactive += change


class Scheduled(NamedTuple):
    """The result of scheduling a connection."""

    server: VirtualServer
    real: RealServer | None
    """The chosen server, or None if no server is available."""
    template: Template | None
    why: Reason


class Director:
    """The virtual servers of a node, with their connections and schedulers.

    The lookup of a virtual server costs O(1) in the number of Services; the cost of scheduling
    depends on the scheduler.
    """

    def __init__(self) -> None:
        self.servers = ServerTable()
        self.connections = Connections()
        self._schedulers: dict[VirtualServer, Scheduler] = {}
        self._templates: dict[tuple[VirtualServer, str], Template] = {}

    def schedule(self, packet: Packet, *, now_ms: int) -> Scheduled | None:
        """Choose a real server for a new connection; None if the packet is not for a virtual
        server.
        """
        server = self.servers.find(
            ServerKey(packet.destination, packet.destination_port, packet.protocol)
        )
        if server is None:
            return None
        earlier_template = self._templates.get((server, packet.source))
        real, template = self.choose_server(server, packet, now_ms=now_ms)
        if template is None:
            return Scheduled(server, real, None, _explain_choice(server, real))
        if template is earlier_template:
            why = Reason(
                f"{packet.source} stays with {template.real.text}",
                f"{packet.source} 仍由 {template.real.text} 服务",
            )
            return Scheduled(server, real, template, why)
        choice_reason = _explain_choice(server, real)
        seconds = server.timeout_s
        why = Reason(
            f"{choice_reason}; {packet.source} stays with it for {seconds} s",
            f"{choice_reason.zh}；{packet.source} 在 {seconds} 秒内都由它服务",
        )
        return Scheduled(server, real, template, why)

    def choose_server(
        self, server: VirtualServer, packet: Packet, *, now_ms: int
    ) -> tuple[RealServer | None, Template | None]:
        """Return the real server for a new connection, and the client's session affinity to it."""
        if not server.is_persistent:
            return self.scheduler(server).pick(packet, now_ms=now_ms), None
        template = self._templates.get((server, packet.source))
        if template is None or not _is_valid(template, now_ms):
            real = self.scheduler(server).pick(packet, now_ms=now_ms)
            if real is None:
                return None, None
            template = Template(real, expires_ms=now_ms)
            self._templates[server, packet.source] = template
        template.expires_ms = now_ms + 1_000 * server.timeout_s
        return template.real, template

    def check(self) -> None:
        """Assert that the counters of servers and templates match their connections."""
        self.connections.check()
        counts = Counter(self.connections.server_of(connection) for connection in self.connections)
        counts.update(self.connections.tally.counts)
        for server in self.servers:
            assert all(real.connections == counts[real] for real in server.reals), (
                f"{server.key}: the connection counts of a real server are wrong"
            )
            assert all(real.active >= 0 and real.inactive >= 0 for real in server.reals), (
                f"{server.key}: the number of connections is negative"
            )

    def scheduler(self, server: VirtualServer) -> Scheduler:
        """Return the scheduler of a virtual server, with its state."""
        if server not in self._schedulers:
            self._schedulers[server] = scheduler_of(server)
        return self._schedulers[server]

    def remove(self, server: VirtualServer) -> None:
        """Remove a virtual server with its state."""
        self.servers.remove(server)
        self._schedulers.pop(server, None)
        if server.is_persistent:
            clients = [client for owner, client in self._templates if owner is server]
            for client in clients:
                del self._templates[server, client]


def _is_valid(template: Template, now_ms: int) -> bool:
    real = template.real
    return (
        real.is_available
        and real.weight > 0
        and (template.expires_ms > now_ms or template.connections > 0)
    )


def _explain_choice(server: VirtualServer, real: RealServer | None) -> Reason:
    count = sum(1 for real in server.reals if real.weight > 0)
    address = real.text if real is not None else ""
    outcome_zh = f"选了 {address}" if address else "没有选出任何一台"
    return Reason(
        f"{server.scheduler} chose {address or 'none'} out of {count} {inflect(count, 'server')}",
        f"{server.scheduler} 在 {count} 台服务器中{outcome_zh}",
    )
