"""A node with kube-proxy, in one mode or in several side by side.

`route` is the main function of this package. It shows what happens to a packet on a given node in a
given mode.

Source: kubernetes 1.30, cmd/kube-proxy (one proxier per node; here one per mode, so that the same
packet can be compared).
"""

from collections.abc import Callable, Iterable, Mapping
from random import Random
from typing import Literal, Protocol

from k8sedu.errors import K8sEduError
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.proxy.changes import ChangeTracker, Update
from k8sedu.kube.proxy.conntrack import Conntrack
from k8sedu.kube.proxy.iptables.proxier import Iptables
from k8sedu.kube.proxy.ipvs.proxier import Ipvs
from k8sedu.kube.proxy.nftables.proxier import Nftables
from k8sedu.kube.proxy.packet import Packet, Walk
from k8sedu.kube.proxy.settings import ProxySettings
from k8sedu.kube.proxy.userspace.proxier import Userspace

type ModeName = Literal["iptables", "ipvs", "nftables", "userspace"]


class UnknownModeError(K8sEduError, LookupError):
    """Raised if a mode does not exist, or is not active on this node."""


class Mode(Protocol):
    """A mode of kube-proxy on one node, with the rules that it has written to the kernel."""

    conntrack: Conntrack

    def sync(self, tracker: ChangeTracker, update: Update, *, now_ms: int = 0) -> object:
        """Write all changes to the rules. Return the mode's own record of the sync."""

    def route(
        self, packet: Packet, *, rng: Random, now_ms: int = 0, with_misses: bool = False
    ) -> Walk:
        """Send a packet through the current rules."""


MODES: dict[ModeName, Callable[[ProxySettings], Mode]] = {
    "iptables": Iptables,
    "ipvs": Ipvs,
    "nftables": Nftables,
    "userspace": Userspace,
}
"""Mode → function that creates it for a node."""


class ProxyNode:
    """One node: the objects that its kube-proxy knows, and a kernel for each mode.

    `put` does not write rules, only `sync` does. Between the two calls, the rules are stale, as on
    a real node.
    """

    def __init__(
        self,
        settings: ProxySettings,
        modes: Iterable[ModeName] = ("iptables",),
        objects: Iterable[ApiObject] = (),
    ) -> None:
        self.tracker = ChangeTracker(settings)
        self.modes: dict[str, Mode] = {name: _create_mode(name, settings) for name in modes}
        self.tracker.put(*objects)
        if objects:
            self.sync()

    @property
    def settings(self) -> ProxySettings:
        """The settings of the node's kube-proxy."""
        return self.tracker.settings

    def put(self, *objects: ApiObject) -> None:
        """Add new or changed Services, EndpointSlices or the node."""
        self.tracker.put(*objects)

    def drop(self, *objects: ApiObject) -> None:
        """Remove deleted Services or EndpointSlices."""
        self.tracker.drop(*objects)

    def sync(self, *, now_ms: int = 0) -> Mapping[str, object]:
        """Write all changes to the rules of every mode. Return a mapping from each mode to its
        record of the sync.
        """
        update = self.tracker.take()
        return {
            name: mode.sync(self.tracker, update, now_ms=now_ms)
            for name, mode in self.modes.items()
        }

    def mode(self, name: str) -> Mode:
        """Return the mode with this name.

        Raises:
            UnknownModeError: this node has no such mode.
        """
        if name not in self.modes:
            raise UnknownModeError(
                f"mode {name!r} is not active on this node, expected one of {', '.join(self.modes)}"
            )
        return self.modes[name]


def _create_mode(name: ModeName, settings: ProxySettings) -> Mode:
    if name not in MODES:
        raise UnknownModeError(f"mode {name!r} is not known, expected one of {', '.join(MODES)}")
    return MODES[name](settings)


def route(
    packet: Packet,
    node: ProxyNode,
    mode: str,
    *,
    rng: Random,
    now_ms: int = 0,
    with_misses: bool = False,
) -> Walk:
    """Follow a packet through a node.

    Args:
        packet: the packet as it enters the node, or as a program on the node sends it.
        node: the node; changes since its last sync are ignored.
        mode: iptables, ipvs, nftables or userspace.
        rng: the random number generator, for modes that choose at random.
        now_ms: the time in milliseconds, for session affinity and expired connections.
        with_misses: also record a step for every rule that did not match.

    Raises:
        UnknownModeError: this node has no such mode.
    """
    return node.mode(mode).route(packet, rng=rng, now_ms=now_ms, with_misses=with_misses)
