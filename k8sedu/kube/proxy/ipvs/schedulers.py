"""The kernel's schedulers: which real server gets the next connection.

There are three approaches. *Take turns* (rr, wrr). *Count connections* (lc, wlc, sed, nq): each
node counts only its own connections, so it does not know how many connections a Pod has from other
nodes. *Compute the server from an address* (dh, sh, mh, and lblc, lblcr, which remember it), so
that the same client or destination gets the same server. kube-proxy gives every endpoint the weight
1, so in Kubernetes wrr equals rr and wlc equals lc.

None of them is random: after the same connections, the choice is the same.

Source: linux, net/netfilter/ipvs/ip_vs_{rr,wrr,lc,wlc,sed,nq}.c. `hashed` has the schedulers that
compute the server, and `locality` those that remember it.
Left out: overload thresholds, which kube-proxy never sets.
"""

from collections.abc import Callable
from math import gcd
from typing import Protocol

from k8sedu.errors import K8sEduError
from k8sedu.kube.proxy.ipvs.hashed import DestinationHash, Maglev, SourceHash
from k8sedu.kube.proxy.ipvs.locality import Locality, ReplicatedLocality, least_loaded
from k8sedu.kube.proxy.ipvs.servers import RealServer, VirtualServer
from k8sedu.kube.proxy.packet import Packet


class UnknownSchedulerError(K8sEduError, LookupError):
    """Raised if the kernel has no scheduler with the given name."""


class Scheduler(Protocol):
    """Chooses among the real servers of one virtual server."""

    def pick(self, packet: Packet, *, now_ms: int = 0) -> RealServer | None:
        """Return the server for a new connection; None if no server is available."""


class RoundRobin:
    """rr: the servers take turns.

    >>> from k8sedu.kube.proxy.ipvs.servers import ServerKey
    >>> web = VirtualServer(
    ...     ServerKey("10.96.0.7", 80),
    ...     reals=[RealServer("10.244.0.1", 80), RealServer("10.244.0.2", 80)],
    ... )
    >>> turns, packet = RoundRobin(web), Packet("10.244.1.7", 40001, "10.96.0.7", 80)
    >>> [turns.pick(packet).ip for _ in range(3)]
    ['10.244.0.1', '10.244.0.2', '10.244.0.1']
    """

    def __init__(self, server: VirtualServer) -> None:
        self._server = server
        self._reals_at_last_pick: list[RealServer] = []
        self._last: RealServer | None = None

    def pick(self, packet: Packet, *, now_ms: int = 0) -> RealServer | None:  # noqa: ARG002 - all schedulers are called alike
        """Return the next server with a weight above 0, after the last chosen one."""
        reals = self._server.reals
        start = self._find_last_position()
        for step in range(1, len(reals) + 1):
            real = reals[(start + step) % len(reals)]
            if real.weight > 0:
                self._last = real
                self._reals_at_last_pick = list(reals)
                return real
        return None

    def _find_last_position(self) -> int:
        """Return the position of the last chosen server, or of the preceding server if the last
        chosen one was removed.
        """
        reals = self._server.reals
        if self._last is None:
            return -1
        up_to_last = self._reals_at_last_pick[: self._reals_at_last_pick.index(self._last) + 1]
        return next(
            (
                reals.index(real)
                for real in reversed(up_to_last)
                if real.is_available and real in reals
            ),
            -1,
        )


class WeightedRoundRobin:
    """wrr: the servers take turns. Only servers with a high weight take part in the first rounds,
    and gradually all others join.

    The required weight decreases from the largest weight to 0 by the greatest common divisor of all
    weights, and then starts again.
    """

    def __init__(self, server: VirtualServer) -> None:
        self._server = server
        self._generation = -1
        self._position = -1
        self._required_weight = 0
        self._max_weight = 0
        self._weight_step = 1

    def pick(self, packet: Packet, *, now_ms: int = 0) -> RealServer | None:  # noqa: ARG002 - all schedulers are called alike
        """Return the next server with at least the required weight."""
        self._restart_if_changed()
        reals = self._server.reals
        if self._max_weight <= 0:
            return None
        # There is at most one pass per weight, and each takes one extra step to wrap around.
        max_steps = (self._max_weight + 1) * (len(reals) + 1)
        for _ in range(max_steps):
            self._position += 1
            if self._position >= len(reals):
                self._position = -1
                self._required_weight = (
                    self._required_weight - self._weight_step
                    if self._required_weight > self._weight_step
                    else self._max_weight
                )
            elif reals[self._position].weight >= self._required_weight:
                return reals[self._position]
        return None

    def _restart_if_changed(self) -> None:
        """Start again at the head of the list after servers or weights have changed, with an
        adjusted required weight.
        """
        if self._generation == self._server.generation:
            return
        weights = [real.weight for real in self._server.reals]
        self._weight_step = gcd(*weights) or 1
        self._max_weight = max(weights, default=0) - (self._weight_step - 1)
        if (
            self._generation == -1
            or self._required_weight > self._max_weight
            or not self._required_weight
        ):
            self._required_weight = self._max_weight
        elif self._weight_step > 1:
            self._required_weight = (
                self._required_weight // self._weight_step * self._weight_step + 1
            )
        self._position = -1
        self._generation = self._server.generation


class LeastLoaded:
    """lc, wlc, sed, nq: choose the server with the smallest load, or the first one if several have
    the same load.
    """

    def __init__(
        self,
        server: VirtualServer,
        load: Callable[[RealServer], int],
        *,
        is_weighted: bool = True,
        takes_idle: bool = False,
    ) -> None:
        self._server = server
        self._load = load
        self._is_weighted = is_weighted
        self._takes_idle = takes_idle

    def pick(self, packet: Packet, *, now_ms: int = 0) -> RealServer | None:  # noqa: ARG002 - all schedulers are called alike
        """Return the least loaded server. With nq, return the first server without any connections,
        if there is one.
        """
        candidates = [real for real in self._server.reals if real.weight > 0]
        if self._takes_idle and (
            idle := next((real for real in candidates if not real.active), None)
        ):
            return idle
        return least_loaded(candidates, self._load, is_weighted=self._is_weighted)


def _overhead_of(real: RealServer) -> int:
    return real.overhead


def _expected_delay(real: RealServer) -> int:
    """Return the load of a server including the new connection. So if two servers are idle, the
    server with the higher weight is chosen.
    """
    return real.active + 1


SCHEDULERS: dict[str, Callable[[VirtualServer], Scheduler]] = {
    "rr": RoundRobin,
    "wrr": WeightedRoundRobin,
    "lc": lambda server: LeastLoaded(server, _overhead_of, is_weighted=False),
    "wlc": lambda server: LeastLoaded(server, _overhead_of),
    "sed": lambda server: LeastLoaded(server, _expected_delay),
    "nq": lambda server: LeastLoaded(server, _expected_delay, takes_idle=True),
    "dh": DestinationHash,
    "sh": SourceHash,
    "mh": Maglev,
    "lblc": Locality,
    "lblcr": ReplicatedLocality,
}
"""Name → function that creates the scheduler of a virtual server."""


def scheduler_of(server: VirtualServer) -> Scheduler:
    """Return the scheduler of a virtual server.

    Raises:
        UnknownSchedulerError: the kernel has no scheduler with this name.
    """
    if server.scheduler not in SCHEDULERS:
        raise UnknownSchedulerError(
            f"IPVS scheduler {server.scheduler!r} is not known, expected one of"
            f" {', '.join(SCHEDULERS)}"
        )
    return SCHEDULERS[server.scheduler](server)
