"""Schedulers that remember the server of a destination: lblc and lblcr.

They were designed for caches: requests for the same content should go to the same server, unless it
is overloaded while another one is half idle. With lblcr, a destination can have several servers,
and loses one after a day without changes.

In IPVS, a *virtual server* is a Service's address, and its *real servers* (`reals`) are the
endpoints. A real server's `overhead` is the kernel's estimate of its load.

Source: linux, net/netfilter/ipvs/ip_vs_lblc.c, ip_vs_lblcr.c.
Left out: the early removal of entries beyond 16,384 destinations.
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field

from k8sedu.kube.proxy.ipvs.servers import RealServer, VirtualServer
from k8sedu.kube.proxy.packet import Packet

EXPIRY_MS = 24 * 60 * 60 * 1_000
"""Time after which an unused entry is removed. A destination also loses a server if its set of
servers has not changed for this long.
"""


def least_loaded(
    reals: Iterable[RealServer], load: Callable[[RealServer], int], *, is_weighted: bool = True
) -> RealServer | None:
    """Return the first server with the smallest load in relation to its weight.

    The kernel has no fractions: it compares a/v > b/w as a·w > b·v, and so does this function.
    """
    least: RealServer | None = None
    for real in reals:
        if least is None or _is_less_loaded(real, least, load, is_weighted=is_weighted):
            least = real
    return least


def _is_less_loaded(
    real: RealServer, rival: RealServer, load: Callable[[RealServer], int], *, is_weighted: bool
) -> bool:
    if not is_weighted:
        return load(real) < load(rival)
    return load(rival) * real.weight > load(real) * rival.weight


def _overhead_of(real: RealServer) -> int:
    return real.overhead


def _is_overloaded(real: RealServer, server: VirtualServer) -> bool:
    """Return whether a server has more open connections than its weight, while another server has
    fewer open connections than half of its own weight.
    """
    return real.active > real.weight and any(
        2 * other.active < other.weight for other in server.reals
    )


class Locality:
    """lblc: a destination keeps its server until that server is overloaded.

    Left out: only the early removal of entries.
    """

    def __init__(self, server: VirtualServer) -> None:
        self._server = server
        self._remembered: dict[str, tuple[RealServer, int]] = {}
        """Destination → its server, and the time at which it was last used."""

    def pick(self, packet: Packet, *, now_ms: int = 0) -> RealServer | None:
        """Return the remembered server, or the least loaded one."""
        real, used_ms = self._remembered.get(packet.destination, (None, 0))
        is_usable = (
            real is not None
            and real.is_available
            and real.weight > 0
            and not _is_overloaded(real, self._server)
        )
        if not is_usable or used_ms + EXPIRY_MS <= now_ms:
            real = least_loaded(
                (real for real in self._server.reals if real.weight > 0), _overhead_of
            )
        if real is not None:
            self._remembered[packet.destination] = (real, now_ms)
        return real


@dataclass
class _Replicas:
    """The servers of one destination, the newest first."""

    reals: list[RealServer] = field(default_factory=list)
    changed_ms: int = 0
    used_ms: int = 0

    def add(self, real: RealServer, now_ms: int) -> None:
        if real not in self.reals:
            self.reals.insert(0, real)
            self.changed_ms = now_ms

    def shrink(self, now_ms: int) -> None:
        """Remove the most loaded server after a day without changes."""
        candidates = [real for real in self.reals if real.weight > 0]
        if len(self.reals) > 1 and now_ms > self.changed_ms + EXPIRY_MS and candidates:
            busiest = candidates[0]
            for real in candidates[1:]:
                # Compare overhead / weight without dividing, as in `least_loaded`.
                if real.overhead * busiest.weight > busiest.overhead * real.weight:
                    busiest = real
            self.reals.remove(busiest)
            self.changed_ms = now_ms


class ReplicatedLocality:
    """lblcr: a busy destination gets additional servers."""

    def __init__(self, server: VirtualServer) -> None:
        self._server = server
        self._remembered: dict[str, _Replicas] = {}

    def pick(self, packet: Packet, *, now_ms: int = 0) -> RealServer | None:
        """Return the least loaded of the destination's servers, or an additional one if that server
        is overloaded.
        """
        replicas = self._remembered.get(packet.destination)
        if replicas is None or replicas.used_ms + EXPIRY_MS <= now_ms:
            replicas = _Replicas()
        real = least_loaded(
            (real for real in replicas.reals if real.is_available and real.weight > 0),
            _overhead_of,
        )
        replicas.shrink(now_ms)
        replicas.used_ms = now_ms
        if real is None or _is_overloaded(real, self._server):
            real = least_loaded(
                (real for real in self._server.reals if real.weight > 0), _overhead_of
            )
            if real is not None:
                replicas.add(real, now_ms)
        if real is not None:
            self._remembered[packet.destination] = replicas
        return real
