"""Backends: the endpoints of a Service port, and which of them this node uses.

An endpoint is *ready*, or it is *serving while it terminates*: a Pod that shuts down still responds
for a while. Terminating endpoints are used only if no ready one is left, because that is better
than rejecting requests. The traffic policy determines which endpoints are used: those of the whole
cluster, or only those on this node.

Source: kubernetes 1.30, pkg/proxy/topology.go (CategorizeEndpoints), endpointslicecache.go,
endpoint.go; KEP-1669, KEP-2433.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass
from functools import cached_property
from typing import Literal, NamedTuple

from k8sedu.kube.api.memoize import memoized
from k8sedu.kube.api.objects.service import Endpoint, EndpointSlice
from k8sedu.kube.proxy.ports import ServicePort, ServicePortName
from k8sedu.kube.proxy.settings import ProxySettings, family_of

ZONE = "topology.kubernetes.io/zone"
SERVICE_NAME = "kubernetes.io/service-name"
type Locality = Literal["", "node", "zone", "unsupported", "no zone", "no hints", "none near"]
"""Whether a node follows the hints for itself or for its zone, or else why it follows none. It is
empty if there is nothing to choose from.
"""


@dataclass(frozen=True)
class Backend:
    """One endpoint of one Service port, with its properties from the point of view of one node.

    >>> Backend("10.244.1.7", 8080).text, Backend("fd00::7", 53).text
    ('10.244.1.7:8080', '[fd00::7]:53')
    """

    ip: str
    port: int
    is_local: bool = False
    """Whether the endpoint is on this node."""
    is_ready: bool = True
    is_serving: bool = True
    is_terminating: bool = False
    zone_hints: tuple[str, ...] = ()
    """The zones whose nodes should use this endpoint."""
    node_hints: tuple[str, ...] = ()
    node_name: str = ""

    @cached_property
    def text(self) -> str:
        """Address and port as a string."""
        return f"[{self.ip}]:{self.port}" if ":" in self.ip else f"{self.ip}:{self.port}"

    @property
    def is_last_resort(self) -> bool:
        """Whether the endpoint is terminating but still serving."""
        return self.is_serving and self.is_terminating


class Choice(NamedTuple):
    """The backends that a node uses for each kind of traffic to a Service port, in alphabetical
    order.
    """

    cluster: tuple[Backend, ...]
    """The backends for traffic that may leave the node."""
    local: tuple[Backend, ...]
    """The backends for traffic that must stay on the node."""
    reachable: tuple[Backend, ...]
    """All backends that this node can use."""
    has_any: bool
    """Whether there is a backend anywhere in the cluster. If there is none, traffic is rejected. If
    all backends are on other nodes, traffic that must stay on this node is dropped.
    """


def backends_of(
    slices: Iterable[EndpointSlice], settings: ProxySettings
) -> dict[ServicePortName, tuple[Backend, ...]]:
    """Return the backends of a Service's ports from all its EndpointSlices of this family, without
    duplicate addresses.
    """
    backends: dict[ServicePortName, dict[str, Backend]] = {}
    for endpoint_slice in slices:
        service = (
            endpoint_slice.namespace or "default",
            endpoint_slice.labels.get(SERVICE_NAME, ""),
        )
        for port in endpoint_slice.ports:
            if port.name is None or not port.port:
                continue
            name = ServicePortName(*service, port.name, port.protocol)
            backends_by_text = backends.setdefault(name, {})
            for backend in _convert_endpoints(endpoint_slice.endpoints, port.port, settings):
                # Slices can overlap. Of two endpoints with one address, prefer the local one.
                if backend.text not in backends_by_text or backend.is_local:
                    backends_by_text[backend.text] = backend
    return {
        name: tuple(sorted(backends_by_text.values(), key=_sort_key))
        for name, backends_by_text in backends.items()
        if backends_by_text
    }


def _sort_key(backend: Backend) -> str:
    return backend.text


def _convert_endpoints(
    endpoints: Iterable[Endpoint], port: int, settings: ProxySettings
) -> Iterator[Backend]:
    for endpoint in endpoints:
        if endpoint.addresses and family_of(endpoint.addresses[0]) == settings.ip_family:
            yield _make_backend(endpoint, port, settings.node_name)


@memoized
def _make_backend(endpoint: Endpoint, port: int, node_name: str) -> Backend:
    conditions = endpoint.conditions
    # An unset condition means ready and serving, but not terminating.
    is_ready = conditions.ready is not False
    is_serving = conditions.serving is not False
    return Backend(
        ip=endpoint.addresses[0],
        port=port,
        is_local=endpoint.node_name == node_name,
        is_ready=is_ready,
        is_serving=is_serving,
        is_terminating=conditions.terminating is True,
        zone_hints=_read_hints(endpoint, "forZones"),
        node_hints=_read_hints(endpoint, "forNodes"),
        node_name=endpoint.node_name or "",
    )


def _read_hints(endpoint: Endpoint, name: str) -> tuple[str, ...]:
    hints = endpoint.hints if isinstance(endpoint.hints, Mapping) else {}
    return tuple(sorted({hint["name"] for hint in hints.get(name) or ()}))


def choose(backends: tuple[Backend, ...], port: ServicePort, settings: ProxySettings) -> Choice:
    """Return the backends that this node uses for a Service port.

    >>> here, there = Backend("10.0.1.1", 80, is_local=True), Backend("10.0.2.1", 80)
    >>> leaving = Backend("10.0.1.2", 80, is_local=True, is_ready=False, is_terminating=True)
    >>> port = ServicePort(
    ...     ServicePortName("default", "web"),
    ...     "10.96.0.7",
    ...     80,
    ...     node_port=30080,
    ...     is_external_local=True,
    ... )
    >>> choice = choose((here, leaving, there), port, ProxySettings())
    >>> [backend.ip for backend in choice.cluster], [backend.ip for backend in choice.local]
    (['10.0.1.1', '10.0.2.1'], ['10.0.1.1'])
    >>> [backend.ip for backend in choose((leaving, there), port, ProxySettings()).local]
    ['10.0.1.2']
    """
    cluster: tuple[Backend, ...] = ()
    if port.uses_cluster_endpoints:
        cluster = select_usable(backends, _make_topology_filter(backends, port, settings))
    if not port.uses_local_endpoints:
        return Choice(cluster, (), cluster, bool(cluster))
    node_backends = tuple(backend for backend in backends if backend.is_local)
    local = select_usable(node_backends)
    has_any = bool(cluster) or any(
        backend.is_ready or backend.is_last_resort for backend in backends
    )
    return Choice(cluster, local, _merge_backends(cluster, local), has_any)


def select_usable(
    backends: tuple[Backend, ...], is_near: Callable[[Backend], bool] | None = None
) -> tuple[Backend, ...]:
    """Return the ready backends that are near enough. If no backend is ready anywhere, return those
    that are terminating but still serving.
    """
    ready = tuple(
        backend
        for backend in backends
        if backend.is_ready and (is_near is None or is_near(backend))
    )
    return ready or tuple(backend for backend in backends if backend.is_last_resort)


def _merge_backends(
    cluster: tuple[Backend, ...], local: tuple[Backend, ...]
) -> tuple[Backend, ...]:
    backends_by_text = {backend.text: backend for backend in (*cluster, *local)}
    return tuple(backends_by_text[text] for text in sorted(backends_by_text))


def _make_topology_filter(
    backends: tuple[Backend, ...], port: ServicePort, settings: ProxySettings
) -> Callable[[Backend], bool] | None:
    """Return a function that checks whether an endpoint is near enough, on this node or in its
    zone; None if traffic may go anywhere.
    """
    locality = find_locality(backends, port, settings)
    if locality == "node":
        return lambda backend: settings.node_name in backend.node_hints
    if locality == "zone":
        return lambda backend: settings.node_labels[ZONE] in backend.zone_hints
    return None


def find_locality(
    backends: tuple[Backend, ...], port: ServicePort, settings: ProxySettings
) -> Locality:
    """Return which hints a node follows for traffic with the policy Cluster.

    Hints apply only if every ready endpoint has hints, and at least one of them names this node or
    zone. Until 1.30, the Service needed an annotation; hints for nodes were added in 1.34.
    """
    ready = [backend for backend in backends if backend.is_ready]
    if not ready or not port.uses_cluster_endpoints:
        return ""
    node_hints = [backend.node_hints for backend in ready]
    if settings.is_at_least("1.34") and _can_use_hints(node_hints, settings.node_name):
        return "node"
    if port.hints in {"", "disabled", "Disabled"} and not settings.is_at_least("1.31"):
        return "unsupported"
    zone = settings.node_labels.get(ZONE, "")
    if not zone:
        return "no zone"
    zone_hints = [backend.zone_hints for backend in ready]
    if _can_use_hints(zone_hints, zone):
        return "zone"
    return "none near" if all(zone_hints) else "no hints"


def _can_use_hints(hints: list[tuple[str, ...]], node_or_zone: str) -> bool:
    return all(hints) and any(node_or_zone in hint for hint in hints)
