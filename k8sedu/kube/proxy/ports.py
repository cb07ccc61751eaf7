"""Service ports: how kube-proxy represents a Service.

A Service with three ports is three objects here, because each port has its own rules. Services
without a cluster IP (headless Services and ExternalName) do not appear: they have no rules, only
DNS records.

Source: kubernetes 1.30, pkg/proxy/serviceport.go (newBaseServiceInfo, UsesClusterEndpoints),
servicechangetracker.go (serviceToServiceMap).
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from functools import cached_property
from ipaddress import ip_address, ip_network
from typing import Any, NamedTuple

from k8sedu.kube.api.objects.service import ClientIpConfig, Service
from k8sedu.kube.api.objects.service import ServicePort as ApiPort
from k8sedu.kube.proxy.settings import IpFamily, ProxySettings, family_of

HINTS = ("service.kubernetes.io/topology-aware-hints", "service.kubernetes.io/topology-mode")
"""Annotations for topology-aware routing. If both are set, the older annotation applies.
"""
OTHER_PROXY_LABELS = ("service.kubernetes.io/service-proxy-name", "service.kubernetes.io/headless")
"""Labels of Services that another proxy handles."""


class ServicePortName(NamedTuple):
    """The name of a Service port.

    >>> (
    ...     str(ServicePortName("default", "web", "http", "TCP")),
    ...     str(ServicePortName("default", "web")),
    ... )
    ('default/web:http', 'default/web')
    """

    namespace: str
    name: str
    port: str = ""
    """The port's name; empty if the port has no name."""
    protocol: str = "TCP"

    @property
    def service(self) -> tuple[str, str]:
        """Namespace and name of the Service."""
        return self.namespace, self.name

    def __str__(self) -> str:
        return (
            f"{self.namespace}/{self.name}:{self.port}"
            if self.port
            else f"{self.namespace}/{self.name}"
        )


@dataclass(frozen=True)
class ServicePort:
    """One port of one Service, with all its addresses of the proxy's IP family."""

    name: ServicePortName
    cluster_ip: str
    port: int
    node_port: int = 0
    external_ips: tuple[str, ...] = ()
    load_balancer_vips: tuple[str, ...] = ()
    load_balancer_source_ranges: tuple[str, ...] = ()
    health_check_node_port: int = 0
    affinity_seconds: int = 0
    """Timeout of session affinity in seconds; 0 for no session affinity."""
    is_external_local: bool = False
    """Whether `externalTrafficPolicy: Local` applies."""
    is_internal_local: bool = False
    """Whether `internalTrafficPolicy: Local` applies."""
    hints: str = ""
    """The value of the Service's annotation for topology-aware routing."""
    traffic_distribution: str = ""
    """No rule depends on this field, only on the hints that it causes."""

    @property
    def protocol(self) -> str:
        """The protocol of the port: TCP, UDP or SCTP."""
        return self.name.protocol

    @cached_property
    def text(self) -> str:
        """The name of the port in rules and comments: `default/web:http`."""
        return str(self.name)

    @property
    def is_externally_accessible(self) -> bool:
        """Whether the port can be reached from outside the cluster."""
        return bool(self.node_port or self.load_balancer_vips or self.external_ips)

    @property
    def uses_cluster_endpoints(self) -> bool:
        """Whether some traffic can go to all endpoints. With external policy Local, this applies to
        traffic from the node's own Pods.
        """
        return not self.is_internal_local or self.is_externally_accessible

    @property
    def uses_local_endpoints(self) -> bool:
        """Whether some traffic goes only to endpoints on this node."""
        return self.is_internal_local or (self.is_external_local and self.is_externally_accessible)


def service_ports(service: Service, settings: ProxySettings) -> dict[ServicePortName, ServicePort]:
    """Return the ports of a Service; empty if it has no cluster IP of this family.

    >>> from k8sedu.kube.validation.defaults import with_defaults
    >>> web = Service.of(
    ...     {
    ...         "metadata": {"name": "web"},
    ...         "spec": {"clusterIP": "10.96.0.7", "ports": [{"port": 80, "name": "http"}]},
    ...     }
    ... )
    >>> [
    ...     (port.text, port.cluster_ip, port.port)
    ...     for port in service_ports(with_defaults(web), ProxySettings()).values()
    ... ]
    [('default/web:http', '10.96.0.7', 80)]
    """
    spec = service.spec
    if (
        spec.cluster_ip in {"", "None"}
        or spec.type == "ExternalName"
        or any(label in service.labels for label in OTHER_PROXY_LABELS)
    ):
        return {}
    cluster_ip = cluster_ip_of(service, settings.ip_family)
    if not cluster_ip:
        return {}
    shared_fields = _read_shared_fields(service, settings.ip_family)
    ports = (
        ServicePort(
            _port_name(service, port), cluster_ip, port.port, port.node_port, **shared_fields
        )
        for port in spec.ports
    )
    return {port.name: port for port in ports}


def cluster_ip_of(service: Service, family: IpFamily) -> str:
    """Return the Service's cluster IP of a family; empty if it has none."""
    spec = service.spec
    if not spec.ip_families:
        has_ip = spec.cluster_ip not in {"", "None"}
        return spec.cluster_ip if has_ip and family_of(spec.cluster_ip) == family else ""
    ips = spec.cluster_ips or ((spec.cluster_ip,) if spec.cluster_ip else ())
    return next(
        (ip for ip, ip_family in zip(ips, spec.ip_families, strict=False) if ip_family == family),
        "",
    )


def _port_name(service: Service, port: ApiPort) -> ServicePortName:
    return ServicePortName(service.namespace or "default", service.name, port.name, port.protocol)


def _read_shared_fields(service: Service, family: IpFamily) -> dict[str, Any]:
    """Return the fields that all ports of a Service share."""
    spec = service.spec
    is_exposed = spec.type in {"NodePort", "LoadBalancer"} or bool(spec.external_ips)
    is_external_local = spec.external_traffic_policy == "Local" and is_exposed
    external_ips = tuple(ip for ip in spec.external_ips if family_of(ip) == family)
    vips = tuple(_list_load_balancer_vips(service, family))
    source_ranges = tuple(_normalize_networks(spec.load_balancer_source_ranges, family))
    has_health_check = spec.type == "LoadBalancer" and is_external_local
    annotations = service.metadata.annotations
    hints = next((annotations[name] for name in HINTS if name in annotations), "")
    return {
        "external_ips": external_ips,
        "load_balancer_vips": vips,
        "load_balancer_source_ranges": source_ranges,
        "health_check_node_port": spec.health_check_node_port if has_health_check else 0,
        "affinity_seconds": affinity_seconds_of(service),
        "is_external_local": is_external_local,
        "is_internal_local": spec.internal_traffic_policy == "Local",
        "hints": hints,
        "traffic_distribution": spec.traffic_distribution or "",
    }


def affinity_seconds_of(service: Service) -> int:
    """Return the timeout of a Service's session affinity, or 0 if it has none."""
    if service.spec.session_affinity != "ClientIP":
        return 0
    config = service.spec.session_affinity_config
    client_ip = config.client_ip if config is not None else None
    return (client_ip or ClientIpConfig()).timeout_seconds


def _list_load_balancer_vips(service: Service, family: IpFamily) -> Iterator[str]:
    """Yield the load balancer's addresses that packets still have as their destination when they
    reach a node.
    """
    status = service.status if isinstance(service.status, Mapping) else {}
    for ingress in (status.get("loadBalancer") or {}).get("ingress") or ():
        ip = ingress.get("ip") or ""
        if ip and ingress.get("ipMode", "VIP") == "VIP" and family_of(ip) == family:
            yield str(ip_address(ip))


def _normalize_networks(cidrs: tuple[str, ...], family: IpFamily) -> Iterator[str]:
    for cidr in cidrs:
        if family_of(cidr) == family:
            yield str(ip_network(cidr.strip(), strict=False))
