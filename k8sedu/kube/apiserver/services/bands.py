"""Two bands of addresses or ports: the lower one for static allocation, the upper one for dynamic
allocation.

If you write `clusterIP: 10.96.0.10` into a manifest, the server should not have given that address
to a different Service. So the server allocates numbers at random from the upper band, and uses the
lower one only when the upper one is full. Numbers in the lower band are therefore almost always
free.

Source: kubernetes, pkg/registry/core/service/ipallocator (calculateRangeOffset), portallocator
(calculateRangeOffset), pkg/registry/core/ service/allocator/bitmap.go
(randomScanStrategyWithOffset); documentation, "Service ClusterIP allocation"; KEP-3070, KEP-3668.
Left out: allocations stored as objects (IPAddress, since 1.33) and their repair loops. The existing
Services define what is allocated.
"""

from collections.abc import Iterable, Iterator
from ipaddress import ip_address, ip_network
from itertools import chain
from random import Random

from k8sedu.errors import K8sEduError


class TakenError(K8sEduError, ValueError):
    """The number is already allocated."""


class OutsideError(K8sEduError, ValueError):
    """The number is not in the range."""


class FullError(K8sEduError, RuntimeError):
    """All numbers in the range are allocated."""


def static_size(size: int, *, step: int, most: int, least: int = 16) -> int:
    """Return the number of positions at the start of a range that are reserved for static
    allocation.

    One position in `step` is reserved, but at least 16 and at most `most` positions. A range of up
    to 16 numbers reserves none.

    >>> (
    ...     static_size(2768, step=32, most=128),
    ...     static_size(256, step=16, most=256),
    ...     static_size(16, step=32, most=128),
    ... )
    (86, 16, 0)
    """
    return 0 if size <= least else min(max(size // step, least), most)


class Band:
    """A range of positions from 0; those below `static` are reserved for static allocation.

    >>> band = Band(10, static=4)
    >>> band.take(2)
    >>> sorted(band.give(Random(1)) for _ in range(6)), band.give(Random(1)) < 4
    ([4, 5, 6, 7, 8, 9], True)

    `take` costs O(1), `give` O(consecutive allocated positions).
    """

    def __init__(self, size: int, *, static: int) -> None:
        self.size = size
        self.static = static
        self._taken: set[int] = set()

    def __len__(self) -> int:
        return len(self._taken)

    def __contains__(self, place: int) -> bool:
        return place in self._taken

    def take(self, place: int) -> None:
        """Allocate a specific position.

        Raises:
            TakenError: the position is already allocated.
        """
        if place in self._taken:
            raise TakenError(f"position {place} is taken, expected a free one")
        self._taken.add(place)

    def free(self, place: int) -> None:
        """Release a position."""
        self._taken.discard(place)

    def give(self, rng: Random) -> int:
        """Allocate any position: the first free one after a random start in the upper band, or in
        the lower band if the upper one is full.

        Raises:
            FullError: no position is free.
        """
        for first, end in ((self.static, self.size), (0, self.static)):
            number = next(self._scan_free_positions(first, end, rng), None)
            if number is not None:
                self._taken.add(number)
                return number
        raise FullError("range is full")

    def _scan_free_positions(self, first: int, end: int, rng: Random) -> Iterator[int]:
        if end <= first or len(self._taken) >= self.size:
            return
        start = first + rng.randrange(end - first)
        yield from (
            position
            for position in chain(range(start, end), range(first, start))
            if position not in self._taken
        )


class IpRange:
    """The cluster IPs of one family.

    >>> ips = IpRange("10.96.0.0/24")
    >>> ips.static_band, ips.dynamic_band
    (('10.96.0.1', '10.96.0.16'), ('10.96.0.17', '10.96.0.254'))
    """

    def __init__(self, cidr: str) -> None:
        network = ip_network(cidr)
        self.cidr = str(network)
        self.family = "IPv6" if network.version == 6 else "IPv4"
        size = (
            min(network.num_addresses, 1 << 16) if network.version == 6 else network.num_addresses
        )
        self._first = int(network.network_address) + 1
        # The network address is never allocated, nor is IPv4's broadcast address.
        usable = max(size - 1 if network.version == 6 else size - 2, 0)
        static = min(static_size(size, step=16, most=256), usable)
        self.band = Band(usable, static=static)

    @property
    def static_band(self) -> tuple[str, str]:
        """The first and the last address for static allocation."""
        return self._to_address(0), self._to_address(self.band.static - 1)

    @property
    def dynamic_band(self) -> tuple[str, str]:
        """The first and the last address for dynamic allocation."""
        return self._to_address(self.band.static), self._to_address(self.band.size - 1)

    def _to_address(self, position: int) -> str:
        number = self._first + position
        return str(ip_address(number.to_bytes(16 if self.family == "IPv6" else 4, "big")))

    def _to_position(self, ip: str) -> int:
        position = int(ip_address(ip)) - self._first
        if not 0 <= position < self.band.size:
            raise OutsideError(
                f"the provided IP ({ip}) is not in the valid range. The range of valid IPs is"
                f" {self.cidr}"
            )
        return position

    def take(self, ip: str) -> None:
        """Allocate a specific address.

        Raises:
            OutsideError: the address is not in the range.
            TakenError: the address is already allocated.
        """
        position = self._to_position(ip)
        if position in self.band:
            raise TakenError("provided IP is already allocated")
        self.band.take(position)

    def give(self, rng: Random) -> str:
        """Allocate any address.

        Raises:
            FullError: no address is free.
        """
        return self._to_address(self.band.give(rng))

    def free(self, ips: Iterable[str]) -> None:
        """Release addresses; those outside the range are ignored."""
        for ip in ips:
            position = int(ip_address(ip)) - self._first
            if 0 <= position < self.band.size:
                self.band.free(position)


class PortRange:
    """The node ports of a cluster.

    >>> ports = PortRange(30000, 32767)
    >>> ports.static_band, ports.dynamic_band
    ((30000, 30085), (30086, 32767))
    """

    def __init__(self, first: int = 30_000, last: int = 32_767) -> None:
        self.first = first
        self.last = last
        size = last - first + 1
        self.band = Band(size, static=static_size(size, step=32, most=128))

    @property
    def static_band(self) -> tuple[int, int]:
        """The first and the last port for static allocation."""
        return self.first, self.first + self.band.static - 1

    @property
    def dynamic_band(self) -> tuple[int, int]:
        """The first and the last port for dynamic allocation."""
        return self.first + self.band.static, self.last

    def take(self, port: int) -> None:
        """Allocate a specific port.

        Raises:
            OutsideError: the port is not in the range.
            TakenError: the port is already allocated.
        """
        if not self.first <= port <= self.last:
            raise OutsideError(
                "provided port is not in the valid range. The range of valid ports is"
                f" {self.first}-{self.last}"
            )
        if port - self.first in self.band:
            raise TakenError("provided port is already allocated")
        self.band.take(port - self.first)

    def give(self, rng: Random) -> int:
        """Allocate any port.

        Raises:
            FullError: no port is free.
        """
        return self.first + self.band.give(rng)

    def free(self, ports: Iterable[int]) -> None:
        """Release ports."""
        for port in ports:
            self.band.free(port - self.first)
