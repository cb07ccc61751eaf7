"""Graceful removal of endpoints: endpoints get no new connections, but have time to finish existing
ones.

A TCP server with open connections gets the weight 0 and is checked every minute. If its endpoint
becomes available again in the meantime, the server is removed and added again, which breaks its
connections. UDP and SCTP servers are deleted immediately.

Source: kubernetes 1.30, pkg/proxy/ipvs/graceful_termination.go, proxier.go (syncEndpoint).
"""

from collections import Counter
from collections.abc import Iterable, Iterator

from k8sedu.kube.proxy.ipvs.servers import RealServer, VirtualServer
from k8sedu.kube.proxy.packet import socket_text

CHECK_MS = 60_000
"""How often servers in graceful termination are checked."""


class TerminatingServers:
    """The real servers of a node that are in graceful termination.

    >>> from k8sedu.kube.proxy.ipvs.servers import ServerKey
    >>> web = VirtualServer(ServerKey("10.96.0.7", 80))
    >>> leaving = TerminatingServers()
    >>> operations = Counter()
    >>> leaving.follow(web, [("10.244.1.7", 8080), ("10.244.2.3", 8080)], operations)
    >>> web.find("10.244.1.7:8080").active = 1
    >>> leaving.follow(web, [], operations)
    >>> [(real.ip, real.weight) for real in web.reals], sorted(operations.items())
    ([('10.244.1.7', 0)], [('real added', 2), ('real deleted', 1), ('real quiesced', 1)])
    """

    def __init__(self) -> None:
        self._terminating: dict[RealServer, VirtualServer] = {}
        self._checked_ms = 0

    def __len__(self) -> int:
        return len(self._terminating)

    def __iter__(self) -> Iterator[RealServer]:
        return iter(self._terminating)

    def follow(
        self, server: VirtualServer, wanted: Iterable[tuple[str, int]], operations: Counter[str]
    ) -> None:
        """Update the real servers of a virtual server, and count the commands to the kernel."""
        existing = {real.text: real for real in server.reals}
        desired_endpoints = {socket_text(ip, port): (ip, port) for ip, port in wanted}
        for address in sorted(desired_endpoints):
            real = existing.get(address)
            if real is not None and real not in self._terminating:
                continue
            if real is not None:
                # The endpoint has returned while its server was terminating.
                self.delete_now(server, real, operations)
            server.add(RealServer(*desired_endpoints[address]))
            operations["real added"] += 1
        for address, real in existing.items():
            if address not in desired_endpoints and real not in self._terminating:
                self._remove_gracefully(server, real, operations)

    def _remove_gracefully(
        self, server: VirtualServer, real: RealServer, operations: Counter[str]
    ) -> None:
        if server.key.protocol == "TCP" and real.connections:
            server.set_weight(real, 0)
            self._terminating[real] = server
            operations["real quiesced"] += 1
        else:
            self.delete_now(server, real, operations)

    def delete_now(self, server: VirtualServer, real: RealServer, operations: Counter[str]) -> None:
        """Delete a real server now."""
        self._terminating.pop(real, None)
        server.remove(real)
        operations["real deleted"] += 1

    def forget(self, server: VirtualServer) -> None:
        """Forget a removed virtual server and its terminating real servers."""
        for real in server.reals:
            self._terminating.pop(real, None)

    def check(self, operations: Counter[str], *, now_ms: int) -> None:
        """If the last check was at least a minute ago, delete the terminating servers that have no
        connections left.
        """
        if now_ms - self._checked_ms < CHECK_MS:
            return
        self._checked_ms = now_ms
        for real, server in tuple(self._terminating.items()):
            if not real.connections:
                self.delete_now(server, real, operations)
