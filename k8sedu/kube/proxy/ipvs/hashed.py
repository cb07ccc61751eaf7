"""Schedulers that compute the server from an address: dh, sh and mh.

A client always gets the same server, although no state is stored for it. The disadvantage is that a
server with weight 0 keeps its share of the table, and the clients that belong to this share are
rejected.

dh and sh fill 256 entries in the order of the list, so a new server changes the server of almost
all clients. In mh (Maglev), each server claims entries of a larger table in its own order, so
adding a server moves few clients other than those that the new server takes over.

Source: linux, net/netfilter/ipvs/ip_vs_dh.c, ip_vs_sh.c, ip_vs_mh.c; Eisenbud et al., "Maglev",
NSDI 2016, section 3.4.
Left out: the flags sh-fallback, sh-port and mh-fallback, which kube-proxy never sets.
"""

from collections.abc import Iterator
from itertools import cycle, islice
from math import gcd

from k8sedu.kube.proxy.ipvs.hashing import fold_address, hash_32, hsiphash, old_hash
from k8sedu.kube.proxy.ipvs.servers import SOURCE_PORT, RealServer, VirtualServer
from k8sedu.kube.proxy.packet import Packet

TABLE_SIZE = 256
MAGLEV_TABLE_SIZE = 4093
"""Default size of the kernel's table. It is a prime, so any step size reaches every entry.
"""
MAGLEV_BITS = 6
OFFSET_KEY = 2654435761
STEP_KEY = 2654446892


class _Table:
    """A table of servers, which is rebuilt when servers or weights change."""

    def __init__(self, server: VirtualServer) -> None:
        self._server = server
        self._generation = -1
        self._places: tuple[RealServer, ...] = ()

    @property
    def places(self) -> tuple[RealServer, ...]:
        """The server that owns each entry of the table; empty if there are no servers."""
        if self._generation != self._server.generation:
            self._places = tuple(self._fill_table(self._server.reals))
            self._generation = self._server.generation
        return self._places

    def _fill_table(self, reals: list[RealServer]) -> Iterator[RealServer]:
        raise NotImplementedError

    def _look_up(self, slot: int) -> RealServer | None:
        """Return the server that owns an entry, or None if it does not accept new connections."""
        table = self.places
        real = table[slot] if table else None
        return real if real is not None and real.weight > 0 else None


class DestinationHash(_Table):
    """dh: chooses by destination address and ignores weights.

    A Service has one cluster IP, so with kube-proxy, one server gets all connections.
    """

    def __init__(self, server: VirtualServer, *, is_old: bool = False) -> None:
        super().__init__(server)
        self._is_old = is_old

    def pick(self, packet: Packet, *, now_ms: int = 0) -> RealServer | None:  # noqa: ARG002 - all schedulers are called alike
        """Return the server that owns the destination's entry."""
        return self._look_up(bucket(packet.destination, is_old=self._is_old))

    def _fill_table(self, reals: list[RealServer]) -> Iterator[RealServer]:
        return islice(cycle(reals), TABLE_SIZE)


class SourceHash(_Table):
    """sh: chooses by the client's address. Each server gets as many consecutive entries as its
    weight.

    Args:
        is_old: use the hash of kernels before 4.18.
    """

    def __init__(self, server: VirtualServer, *, is_old: bool = False) -> None:
        super().__init__(server)
        self._is_old = is_old

    def pick(self, packet: Packet, *, now_ms: int = 0) -> RealServer | None:  # noqa: ARG002 - all schedulers are called alike
        """Return the server that owns the client's entry."""
        return self._look_up(bucket(packet.source, is_old=self._is_old))

    def _fill_table(self, reals: list[RealServer]) -> Iterator[RealServer]:
        repeated_by_weight = (real for real in cycle(reals) for _ in range(max(1, real.weight)))
        return islice(repeated_by_weight, TABLE_SIZE)


def bucket(address: str, *, is_old: bool = False) -> int:
    """Return the entry of an address in the tables of dh and sh.

    >>> bucket("10.0.0.2"), bucket("10.9.8.1"), bucket("10.0.0.2", is_old=True)
    (137, 36, 98)
    """
    return old_hash(fold_address(address)) if is_old else hash_32(fold_address(address), 8)


class Maglev(_Table):
    """mh: consistent hashing with a table in which each server claims entries.

    With kube-proxy, the hash includes the client's port, so the connections of one client are
    spread over all servers.
    """

    def pick(self, packet: Packet, *, now_ms: int = 0) -> RealServer | None:  # noqa: ARG002 - all schedulers are called alike
        """Return the server that owns the client's entry."""
        port = packet.source_port if self._server.flags & SOURCE_PORT else 0
        return self._look_up(
            hsiphash(port + fold_address(packet.source), OFFSET_KEY) % MAGLEV_TABLE_SIZE
        )

    def _fill_table(self, reals: list[RealServer]) -> Iterator[RealServer]:
        claims = [
            (real, _count_slots_per_turn(real, reals), _iter_preferred_slots(real))
            for real in reals
            if real.last_weight > 0
        ]
        owners: dict[int, RealServer] = {}
        while claims and len(owners) < MAGLEV_TABLE_SIZE:
            for real, slots_per_turn, preferences in claims:
                for _ in range(min(slots_per_turn, MAGLEV_TABLE_SIZE - len(owners))):
                    free_slot = next(slot for slot in preferences if slot not in owners)
                    owners[free_slot] = real
        return (owners[slot] for slot in range(MAGLEV_TABLE_SIZE if owners else 0))


def _iter_preferred_slots(real: RealServer) -> Iterator[int]:
    """Yield the entries in a server's order of preference. Each server has its own start and its
    own step size.
    """
    value = real.port + fold_address(real.ip)
    slot = hsiphash(value, OFFSET_KEY) % MAGLEV_TABLE_SIZE
    step = hsiphash(value, STEP_KEY) % (MAGLEV_TABLE_SIZE - 1) + 1
    while True:
        yield slot
        slot = (slot + step) % MAGLEV_TABLE_SIZE


def _count_slots_per_turn(real: RealServer, reals: list[RealServer]) -> int:
    """Return how many entries a server claims per turn: its weight, reduced to fit into six
    bits.
    """
    weights = [real.last_weight for real in reals if real.last_weight > 0]
    divisor = gcd(*weights)
    shift = max(0, (max(weights) // divisor).bit_length() - MAGLEV_BITS)
    return (real.last_weight // divisor) >> shift or 1
