"""What a node's rules decide about a new connection, without the rules themselves.

A cluster sends too many requests to follow each one through the chains. It looks up the route of
the destination here instead, and gets the endpoints to which the chains would lead.

Source: the rules of `iptables.blocks`, with which the tests compare these routes.
Left out: conntrack, and the order in which the rules draw random numbers.
"""

from collections.abc import Iterator
from ipaddress import ip_address, ip_network
from random import Random
from typing import NamedTuple

from k8sedu.kube.proxy.backends import Backend, Locality, choose, find_locality, select_usable
from k8sedu.kube.proxy.changes import ChangeTracker, Update
from k8sedu.kube.proxy.iptables.recent import Recent
from k8sedu.kube.proxy.ports import ServicePort, ServicePortName
from k8sedu.kube.proxy.settings import ProxySettings

type Destination = tuple[str, int, str]
"""Address, port and protocol."""


class Route(NamedTuple):
    """The rules of one node for one address of a Service port."""

    port: ServicePort
    inside: tuple[Backend, ...]
    """The endpoints for the node's own Pods."""
    outside: tuple[Backend, ...]
    """The endpoints for connections that arrive from another machine."""
    anywhere: tuple[Backend, ...]
    """The endpoints regardless of traffic policies and zones."""
    is_masqueraded: bool = False
    """Whether an endpoint sees the address of this node instead of the client's."""
    source_ranges: tuple[str, ...] = ()
    """The networks whose clients may connect; empty if all may."""
    locality: Locality = ""

    def admits(self, client_ip: str) -> bool:
        """Return whether the load balancer's source ranges allow a client."""
        return not self.source_ranges or any(
            ip_address(client_ip) in ip_network(network) for network in self.source_ranges
        )


class Routes:
    """The routes of one node, and the clients that it remembers for session affinity."""

    def __init__(self) -> None:
        self.to: dict[Destination, Route] = {}
        self._routes_by_port: dict[ServicePortName, dict[Destination, Route]] = {}
        self._recent = Recent()

    def sync(self, tracker: ChangeTracker, update: Update) -> None:
        """Replace the routes of the Service ports that have changed."""
        port_names = (
            [*self._routes_by_port, *tracker.ports] if update.is_full else list(update.ports)
        )
        for name in port_names:
            old_lists = self._affinity_list_names(name)
            self._routes_by_port.pop(name, None)
            if port := tracker.ports.get(name):
                backends = tracker.backends.get(name, ())
                self._routes_by_port[name] = dict(routes_of(port, backends, tracker.settings))
            # The kernel deletes a list with its last rule, so an endpoint that returns has lost its
            # clients.
            self._recent.drop(sorted(old_lists - self._affinity_list_names(name)))
        self.to = {}
        for routes in self._routes_by_port.values():
            self.to |= routes

    def pick_endpoint(
        self,
        port: ServicePort,
        backends: tuple[Backend, ...],
        client_ip: str,
        *,
        rng: Random,
        now_ms: int,
    ) -> tuple[Backend, bool]:
        """Return the endpoint for a new connection, and whether session affinity has decided."""
        if not port.affinity_seconds:
            return rng.choice(backends), False
        within_ms = 1_000 * port.affinity_seconds
        recent = (
            backend
            for backend in backends
            if self._recent.check(
                _affinity_list_name(port, backend), client_ip, within_ms=within_ms, now_ms=now_ms
            )
        )
        previous = next(recent, None)
        endpoint = previous or rng.choice(backends)
        self._recent.set(_affinity_list_name(port, endpoint), client_ip, now_ms=now_ms)
        return endpoint, previous is not None

    def _affinity_list_names(self, name: ServicePortName) -> set[str]:
        """Return the names of the session affinity lists that a Service port's routes use."""
        return {
            _affinity_list_name(route.port, backend)
            for route in self._routes_by_port.get(name, {}).values()
            if route.port.affinity_seconds
            for backend in (*route.inside, *route.outside)
        }


def routes_of(
    port: ServicePort, backends: tuple[Backend, ...], settings: ProxySettings
) -> Iterator[tuple[Destination, Route]]:
    """Yield the route for each address of a Service port, beginning with the cluster IP.

    >>> name = ServicePortName("default", "web")
    >>> port = ServicePort(name, "10.96.0.7", 80, node_port=30080, is_internal_local=True)
    >>> remote = (Backend("10.244.2.2", 80),)
    >>> [(to[1], len(route.inside)) for to, route in routes_of(port, remote, ProxySettings())]
    [(80, 0), (30080, 1)]
    """
    choice = choose(backends, port, settings)
    anywhere = select_usable(backends)
    locality = find_locality(backends, port, settings)
    internal = choice.local if port.is_internal_local else choice.cluster
    internal_route = Route(port, internal, internal, anywhere, locality=locality)
    yield (port.cluster_ip, port.port, port.protocol), internal_route
    # Neither policy restricts a node's own Pods if they use an external address.
    external = Route(
        port,
        inside=choice.cluster,
        outside=choice.local if port.is_external_local else choice.cluster,
        anywhere=anywhere,
        is_masqueraded=not port.is_external_local,
        locality=locality,
    )
    for ip in port.external_ips:
        yield (ip, port.port, port.protocol), external
    for ip in port.load_balancer_vips:
        vip_route = external._replace(source_ranges=port.load_balancer_source_ranges)
        yield (ip, port.port, port.protocol), vip_route
    if port.node_port:
        yield (settings.node_ip, port.node_port, port.protocol), external


def _affinity_list_name(port: ServicePort, backend: Backend) -> str:
    """Return the name of an endpoint's list of clients, which all addresses of the port share."""
    return f"{port.text} {backend.text}"
