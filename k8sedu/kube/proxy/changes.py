"""The changes since the last sync, as kube-proxy receives them.

kube-proxy is notified of every change to Services, EndpointSlices and its node, but does not act
immediately. It collects the changes, and a sync processes all of them: the new state, and the
affected Services. Changes that were reverted in the meantime are ignored.

It also records which UDP connections are stale. TCP detects a lost peer on its own, but UDP packets
would keep going to the old endpoint as long as the kernel remembers the connection.

Source: kubernetes 1.30, pkg/proxy/servicechangetracker.go, endpointschangetracker.go,
endpointslicecache.go; conntrack/cleanup.go.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import NamedTuple

from k8sedu.kube.api.objects.cluster import Node
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.service import EndpointSlice, Service
from k8sedu.kube.proxy.backends import SERVICE_NAME, Backend, backends_of
from k8sedu.kube.proxy.ports import ServicePort, ServicePortName, service_ports
from k8sedu.kube.proxy.settings import ProxySettings

type ServiceName = tuple[str, str]
"""Namespace and name of a Service."""


class StaleEndpoint(NamedTuple):
    """A UDP endpoint that was just removed."""

    port: ServicePortName
    ip: str


@dataclass(frozen=True)
class Update:
    """The changes that a sync must process."""

    services: frozenset[ServiceName] = frozenset()
    """Services that have changed, or whose endpoints have."""
    ports: Mapping[ServicePortName, None] = field(default_factory=dict)
    """The ports of these Services, including removed ports."""
    is_full: bool = False
    """Whether all rules must be written: at the first sync, or after the node has changed."""
    gone_udp_ips: tuple[str, ...] = ()
    """Cluster IPs of UDP ports that no longer exist."""
    stale_endpoints: tuple[StaleEndpoint, ...] = ()
    woken_udp_ports: tuple[ServicePortName, ...] = ()
    """UDP ports that have just received their first endpoint."""


class ChangeTracker:
    """All Services and endpoints that one node's proxy knows, and the changes since its last sync.

    >>> from k8sedu.kube.validation.defaults import with_defaults
    >>> web = with_defaults(
    ...     Service.of(
    ...         {
    ...             "metadata": {"name": "web"},
    ...             "spec": {"clusterIP": "10.96.0.7", "ports": [{"port": 80}]},
    ...         }
    ...     )
    ... )
    >>> tracker = ChangeTracker(ProxySettings())
    >>> tracker.put(web)
    >>> update = tracker.take()
    >>> sorted(update.services), update.is_full, [str(name) for name in tracker.ports]
    ([('default', 'web')], True, ['default/web'])
    >>> tracker.put(web)
    >>> sorted(tracker.take().services)
    []

    A change costs O(its Service), a sync O(all changes).
    """

    def __init__(self, settings: ProxySettings) -> None:
        self.settings = settings
        self.ports: dict[ServicePortName, ServicePort] = {}
        self.backends: dict[ServicePortName, tuple[Backend, ...]] = {}
        self._services: dict[ServiceName, dict[ServicePortName, ServicePort]] = {}
        self._slices: dict[ServiceName, dict[str, EndpointSlice]] = {}
        self._new_services: dict[ServiceName, dict[ServicePortName, ServicePort]] = {}
        self._new_slices: dict[ServiceName, dict[str, EndpointSlice | None]] = {}
        self._port_names: dict[ServiceName, tuple[ServicePortName, ...]] = {}
        self._needs_full = True

    # -- receiving changes -------------------------------------------------------------------------

    def put(self, *objects: ApiObject) -> None:
        """Add new or changed objects; other kinds are ignored."""
        for item in objects:
            if isinstance(item, Service):
                self._new_services[_service_name(item)] = service_ports(item, self.settings)
            elif isinstance(item, EndpointSlice):
                self._put_slice(item, item)
            elif isinstance(item, Node) and item.name == self.settings.node_name:
                self._put_labels(item.labels)

    def drop(self, *objects: ApiObject) -> None:
        """Remove deleted objects."""
        for item in objects:
            if isinstance(item, Service):
                self._new_services[_service_name(item)] = {}
            elif isinstance(item, EndpointSlice):
                self._put_slice(item, None)

    def _put_slice(self, endpoint_slice: EndpointSlice, new: EndpointSlice | None) -> None:
        """Record the new version of an EndpointSlice, or None for its deletion."""
        service = endpoint_slice.labels.get(SERVICE_NAME, "")
        if service and endpoint_slice.address_type == self.settings.ip_family:
            pending = self._new_slices.setdefault(
                (endpoint_slice.namespace or "default", service), {}
            )
            pending[endpoint_slice.name] = new

    def _put_labels(self, labels: Mapping[str, str]) -> None:
        if dict(labels) != dict(self.settings.node_labels):
            self.settings = replace(self.settings, node_labels=dict(labels))
            self._needs_full = True

    def require_full(self) -> None:
        """Make the next sync write all rules, which is necessary after a failed sync or a flush."""
        self._needs_full = True

    # -- applying changes --------------------------------------------------------------------------

    def take(self) -> Update:
        """Apply all collected changes. Return the affected Services."""
        removed_ports, changed_services = self._take_services()
        stale, activated_ports, services_with_changed_slices = self._take_slices()
        affected_services = {**changed_services, **services_with_changed_slices}
        ports = dict.fromkeys(removed_ports) | {
            name: None
            for service in affected_services
            for name in self._port_names.get(service, ())
        }
        udp_ips = (port.cluster_ip for port in removed_ports.values() if port.protocol == "UDP")
        update = Update(
            services=frozenset(affected_services),
            ports=ports,
            is_full=self._needs_full,
            gone_udp_ips=tuple(dict.fromkeys(udp_ips)),
            stale_endpoints=tuple(stale),
            woken_udp_ports=tuple(activated_ports),
        )
        self._needs_full = False
        return update

    def _take_services(self) -> tuple[dict[ServicePortName, ServicePort], dict[ServiceName, None]]:
        """Apply the changes to Services. Return the removed ports and the changed Services."""
        removed_ports: dict[ServicePortName, ServicePort] = {}
        changed_services: dict[ServiceName, None] = {}
        for service, new in self._new_services.items():
            old = self._services.get(service, {})
            if old == new:
                continue
            changed_services[service] = None
            dropped_ports = {name: port for name, port in old.items() if name not in new}
            for name in dropped_ports:
                del self.ports[name]
            removed_ports.update(dropped_ports)
            self.ports.update(new)
            self._services[service] = new
            self._port_names[service] = tuple(new)
            if not new:
                del self._services[service], self._port_names[service]
        self._new_services = {}
        return removed_ports, changed_services

    def _take_slices(
        self,
    ) -> tuple[list[StaleEndpoint], list[ServicePortName], dict[ServiceName, None]]:
        """Apply the changes to EndpointSlices.

        Return the removed UDP endpoints, the UDP ports that got their first endpoint, and the
        changed Services.
        """
        stale: list[StaleEndpoint] = []
        activated_ports: list[ServicePortName] = []
        changed_services: dict[ServiceName, None] = {}
        for service, pending in self._new_slices.items():
            slices = self._slices.get(service, {})
            if all(slices.get(name) == new for name, new in pending.items()):
                continue
            changed_services[service] = None
            before = backends_of(slices.values(), self.settings)
            self._slices[service] = {
                name: endpoint_slice
                for name, endpoint_slice in {**slices, **pending}.items()
                if endpoint_slice is not None
            }
            after = backends_of(self._slices[service].values(), self.settings)
            if not self._slices[service]:
                del self._slices[service]
            for name in before:
                self.backends.pop(name, None)
            self.backends.update(after)
            stale.extend(_find_stale_endpoints(before, after))
            activated_ports.extend(
                name
                for name in after
                if name.protocol == "UDP"
                and _has_serving_backend(after, name)
                and not _has_serving_backend(before, name)
            )
        self._new_slices = {}
        return stale, activated_ports, changed_services


def stale_connections(
    update: Update, ports: Mapping[ServicePortName, ServicePort], settings: ProxySettings
) -> tuple[str, ...]:
    """Return the UDP connections that must be removed from conntrack after a sync, in sorted order
    and in the format of the recordings.

    `ip A UDP` means all connections to address A, `port N …` means all connections to node port N,
    and `nat A -> B UDP` means the connections to A that were forwarded to B.
    """
    ips = dict.fromkeys(update.gone_udp_ips)
    node_ports = dict[int, None]()
    for name in update.woken_udp_ports:
        if (port := ports.get(name)) is not None:
            ips |= dict.fromkeys((port.cluster_ip, *port.external_ips, *port.load_balancer_vips))
            if port.node_port:
                node_ports[port.node_port] = None
    family = f"ipv6={'true' if settings.is_ipv6 else 'false'}"
    commands = [
        *(f"ip {ip} UDP" for ip in ips),
        *(f"port {number} {family} UDP" for number in node_ports),
    ]
    for stale in update.stale_endpoints:
        if (port := ports.get(stale.port)) is not None:
            commands += [
                f"nat {ip} -> {stale.ip} UDP"
                for ip in (port.cluster_ip, *port.external_ips, *port.load_balancer_vips)
            ]
            if port.node_port:
                commands.append(f"portnat {port.node_port} -> {stale.ip} UDP")
    return tuple(sorted(commands))


def _service_name(service: ApiObject) -> ServiceName:
    return service.namespace or "default", service.name


type Backends = Mapping[ServicePortName, tuple[Backend, ...]]


def _find_stale_endpoints(before: Backends, after: Backends) -> Iterator[StaleEndpoint]:
    """Yield the UDP endpoints that must no longer receive traffic."""
    for name, backends in before.items():
        if name.protocol == "UDP":
            still_serving = {backend.text for backend in after.get(name, ()) if backend.is_serving}
            yield from (
                StaleEndpoint(name, backend.ip)
                for backend in backends
                if backend.is_serving and backend.text not in still_serving
            )


def _has_serving_backend(backends: Backends, name: ServicePortName) -> bool:
    return any(backend.is_serving for backend in backends.get(name, ()))
