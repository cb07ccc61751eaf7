"""kube-proxy's userspace mode: a listening port per Service port, and rules that redirect to it.

The kernel does not know the endpoints. It only redirects packets for a Service to a port of the
node. There kube-proxy listens, accepts, chooses an endpoint, connects to it and copies bytes in
both directions. A request and its reply cross the boundary between kernel and program four times,
and the endpoint always sees the node as its client.

Source: kubernetes 1.25, pkg/proxy/userspace/proxier.go (openPortal, iptablesContainerPortalArgs,
iptablesHostPortalArgs); removed in 1.26.
Left out: traffic policies, source ranges and terminating endpoints, which this mode never
supported.
"""

from collections.abc import Callable, Iterator
from dataclasses import dataclass
from heapq import heappop, heappush
from random import Random

from k8sedu.errors import K8sEduError
from k8sedu.kube.proxy.changes import ChangeTracker, Update, stale_connections
from k8sedu.kube.proxy.conntrack import Conntrack, Flow
from k8sedu.kube.proxy.iptables.rules import Rule, rule
from k8sedu.kube.proxy.packet import Packet, Walk
from k8sedu.kube.proxy.ports import ServicePort, ServicePortName
from k8sedu.kube.proxy.settings import ProxySettings, family_of
from k8sedu.kube.proxy.userspace.balancer import Balancer
from k8sedu.kube.proxy.userspace.walk import Session, UserspacePath

FIRST_PORT = 32_768
LAST_PORT = 65_535
"""The range of listening ports. The real kube-proxy gets any free port from the kernel; here, it
gets the lowest free port.
"""
NAT_CHAINS = (
    "KUBE-PORTALS-CONTAINER",
    "KUBE-PORTALS-HOST",
    "KUBE-NODEPORT-CONTAINER",
    "KUBE-NODEPORT-HOST",
)
_JUMPS = {
    "PREROUTING": ("KUBE-PORTALS-CONTAINER", "KUBE-NODEPORT-CONTAINER"),
    "OUTPUT": ("KUBE-PORTALS-HOST", "KUBE-NODEPORT-HOST"),
}


class NoPortError(K8sEduError, RuntimeError):
    """Raised if the node has no free port for kube-proxy."""


@dataclass(frozen=True)
class UserspaceSync:
    """The result of a sync."""

    is_full: bool
    opened: tuple[int, ...]
    """New listening ports of kube-proxy."""
    closed: tuple[int, ...]
    rules_written: int
    stale: tuple[str, ...] = ()
    """UDP connections that were deleted from conntrack."""


class PortalTables:
    """The nat rules that redirect to the listening ports, by chain."""

    def __init__(self) -> None:
        self._lines_by_port: dict[ServicePortName, dict[str, list[str]]] = {}
        self._chains: dict[str, tuple[Rule, ...]] = {}
        self._parsed_rules: dict[str, Rule] = {}
        """Line → parsed rule; a line is parsed when the first packet reaches it."""

    def put(self, name: ServicePortName, lines: dict[str, list[str]] | None) -> int:
        """Set the rules of a Service port; without lines, remove the port. Return the number of
        written rules.
        """
        self._chains.clear()
        for old_lines in self._lines_by_port.pop(name, {}).values():
            for line in old_lines:
                self._parsed_rules.pop(line, None)
        if lines is None:
            return 0
        self._lines_by_port[name] = {
            chain: [f"-A {chain} {line}" for line in lines_of_chain]
            for chain, lines_of_chain in lines.items()
        }
        return sum(map(len, self._lines_by_port[name].values()))

    def rules(self, table: str, chain: str) -> tuple[Rule, ...] | None:
        """Return the rules of a chain; None if the chain does not exist."""
        if table != "nat" or chain not in {*NAT_CHAINS, *_JUMPS}:
            return None
        if chain not in self._chains:
            lines = (
                _build_jump_rules(chain)
                if chain in _JUMPS
                else (
                    line
                    for chains in self._lines_by_port.values()
                    for line in chains.get(chain, ())
                )
            )
            self._chains[chain] = tuple(self._parse_rule(line) for line in lines)
        return self._chains[chain]

    def _parse_rule(self, line: str) -> Rule:
        if line not in self._parsed_rules:
            self._parsed_rules[line] = rule(line)
        return self._parsed_rules[line]

    @property
    def rule_count(self) -> int:
        """Total number of rules for all Service ports."""
        return sum(
            len(rules) for chains in self._lines_by_port.values() for rules in chains.values()
        )

    def policy(self, table: str, chain: str) -> str:  # noqa: ARG002 - every chain of the kernel accepts
        """Return the policy of one of the kernel's chains."""
        return "ACCEPT"


def _build_jump_rules(chain: str) -> Iterator[str]:
    portals, node_ports = _JUMPS[chain]
    yield (
        f'-A {chain} -m comment --comment "handle ClusterIPs; NOTE: this must be before the'
        f' NodePort rules" -j {portals}'
    )
    comment = "handle service NodePorts; NOTE: this must be the last rule in the chain"
    yield f'-A {chain} -m addrtype --dst-type LOCAL -m comment --comment "{comment}" -j {node_ports}'


def _append_target(matches: list[str], target: str) -> list[str]:
    return [f"{match} {target}" for match in matches]


class Userspace:
    """One node in userspace mode: the program, and the rules that redirect to it.

    A sync costs O(changes).
    """

    def __init__(self, settings: ProxySettings) -> None:
        self.settings = settings
        self.conntrack = Conntrack()
        self.tables = PortalTables()
        self.listeners: dict[ServicePortName, int] = {}
        """Service port → the port on which kube-proxy listens for it."""
        self.balancers: dict[ServicePortName, Balancer] = {}
        self.sessions: dict[Flow, Session] = {}
        """Flow of a client → the program's session with the endpoint.
        """
        self.is_up: Callable[[str], bool] = lambda _: True
        """Returns whether an endpoint accepts connections."""
        self._service_by_listener: dict[tuple[str, int], ServicePortName] = {}
        self._released_ports: dict[str, list[int]] = {}
        self._used_port_counts: dict[str, int] = {}
        """Protocol → how many different ports have been used so far. Released ports are reused
        before new ones.
        """

    def sync(self, tracker: ChangeTracker, update: Update, *, now_ms: int = 0) -> UserspaceSync:  # noqa: ARG002 - nothing here is timed
        """Open and close listening ports, and write the rules that redirect packets to them."""
        self.settings = tracker.settings
        opened_ports = []
        closed_ports = []
        rules_written = 0
        names = dict.fromkeys((*self.listeners, *tracker.ports)) if update.is_full else update.ports
        for name in names:
            port = tracker.ports.get(name)
            if port is None:
                closed_ports += self._close_listener(name)
                continue
            opened_ports += self._open_listener(name)
            rules_written += self.tables.put(
                name, self._build_portal_rules(port, self.listeners[name])
            )
            ready = tuple(
                backend.text for backend in tracker.backends.get(name, ()) if backend.is_ready
            )
            balancer = self.balancers.setdefault(name, Balancer())
            balancer.set_endpoints(ready, 1_000 * port.affinity_seconds)
        stale = stale_connections(update, tracker.ports, self.settings)
        self.conntrack.clean(stale)
        return UserspaceSync(
            update.is_full,
            opened=tuple(opened_ports),
            closed=tuple(closed_ports),
            rules_written=rules_written,
            stale=stale,
        )

    def _open_listener(self, name: ServicePortName) -> list[int]:
        """Listen for a Service port. Return the newly opened port, if any, as a list."""
        if name in self.listeners:
            return []
        free_ports = self._released_ports.setdefault(name.protocol, [])
        listen_port = (
            heappop(free_ports)
            if free_ports
            else FIRST_PORT + self._used_port_counts.get(name.protocol, 0)
        )
        if listen_port > LAST_PORT:
            raise NoPortError(
                f"{name} needs its own port on the node, but all ports from {FIRST_PORT} to"
                f" {LAST_PORT} are in use"
            )
        self._used_port_counts[name.protocol] = max(
            self._used_port_counts.get(name.protocol, 0), listen_port - FIRST_PORT + 1
        )
        self.listeners[name] = listen_port
        self._service_by_listener[name.protocol, listen_port] = name
        return [listen_port]

    def _close_listener(self, name: ServicePortName) -> list[int]:
        """Stop listening for a Service port. Return the closed port, if any, as a list."""
        self.tables.put(name, None)
        self.balancers.pop(name, None)
        listen_port = self.listeners.pop(name, None)
        if listen_port is None:
            return []
        del self._service_by_listener[name.protocol, listen_port]
        heappush(self._released_ports[name.protocol], listen_port)
        return [listen_port]

    def listening(self, packet: Packet) -> ServicePortName | None:
        """Return the Service port whose listening port a packet has reached."""
        return self._service_by_listener.get((packet.protocol, packet.destination_port))

    def _build_portal_rules(self, port: ServicePort, listen_port: int) -> dict[str, list[str]]:
        """Return the rules for packets from Pods and from outside, and the rules for packets from
        the node's own programs.
        """
        protocol = port.name.protocol.lower()
        comment = f'-m comment --comment "{port.text}"'
        host = (
            self.settings.node_ip
            if family_of(self.settings.node_ip) == "IPv4"
            else f"[{self.settings.node_ip}]"
        )
        redirect = f"-j REDIRECT --to-ports {listen_port}"
        dnat = f"-j DNAT --to-destination {host}:{listen_port}"
        prefix_length = 128 if self.settings.is_ipv6 else 32
        ips = (port.cluster_ip, *port.external_ips, *port.load_balancer_vips)
        address_matches = [
            f"-d {ip}/{prefix_length} -p {protocol} {comment} -m {protocol} --dport {port.port}"
            for ip in ips
        ]
        node_port_matches = (
            [f"-p {protocol} {comment} -m {protocol} --dport {port.node_port}"]
            if port.node_port
            else []
        )
        return {
            "KUBE-PORTALS-CONTAINER": _append_target(address_matches, redirect),
            "KUBE-PORTALS-HOST": _append_target(address_matches, dnat),
            "KUBE-NODEPORT-CONTAINER": _append_target(node_port_matches, redirect),
            "KUBE-NODEPORT-HOST": _append_target(node_port_matches, dnat),
        }

    def route(
        self, packet: Packet, *, rng: Random, now_ms: int = 0, with_misses: bool = False
    ) -> Walk:
        """Send a packet through the rules to the program, and from there to an endpoint."""
        self.conntrack.expire(now_ms=now_ms)
        return UserspacePath(
            self, self.conntrack, rng=rng, now_ms=now_ms, with_misses=with_misses
        ).walk(packet)
