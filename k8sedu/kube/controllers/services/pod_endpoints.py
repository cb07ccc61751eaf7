"""How a Pod becomes an endpoint of a Service, with its address, its ports and its conditions.

Three properties are easily confused. A Pod is an *endpoint* if it has an address and has not
finished. It is *serving* if its readiness probe succeeds. It is *ready* if it is serving and not
terminating. Traffic is routed to ready endpoints, so a terminating Pod gets no new clients while it
still serves existing ones.

Source: kubernetes, staging/src/k8s.io/endpointslice/utils.go (podToEndpoint, getEndpointPorts),
pkg/controller/util/endpoint/controller_utils.go (ShouldPodBeInEndpoints, ShouldSetHostname),
pkg/api/v1/pod/util.go (FindPort).
"""

from collections.abc import Iterable
from typing import Any

from k8sedu.kube.api.memoize import memoized
from k8sedu.kube.api.objects.cluster import Node, ObjectReference
from k8sedu.kube.api.objects.pod import Pod, PodStatus
from k8sedu.kube.api.objects.service import (
    Endpoint,
    EndpointConditions,
    EndpointPort,
    Service,
    ServicePort,
    ServiceSpec,
)

ZONE = "topology.kubernetes.io/zone"
ENDED = {"Succeeded", "Failed"}


def is_ready(pod: Pod) -> bool:
    """Return whether the Pod's condition `Ready` is true."""
    for condition in pod.status.conditions:
        if condition.type == "Ready":
            return condition.status == "True"
    return False


def should_be_endpoint(pod: Pod, *, with_terminating: bool) -> bool:
    """Return whether the Pod is an endpoint.

    >>> from k8sedu.kube.api.objects.pod import PodStatus
    >>> should_be_endpoint(
    ...     Pod(status=PodStatus(phase="Running", pod_ip="10.0.0.1")), with_terminating=False
    ... )
    True
    >>> should_be_endpoint(
    ...     Pod(status=PodStatus(phase="Failed", pod_ip="10.0.0.1")), with_terminating=True
    ... )
    False
    """
    if pod.status.phase in ENDED or not ips_of(pod):
        return False
    return with_terminating or not pod.metadata.deletion_timestamp


def ips_of(pod: Pod, family: str = "") -> tuple[str, ...]:
    """Return the Pod's IP addresses. If a family is given, return only addresses of that family."""
    return _read_ips(pod.status, family)


@memoized
def _read_ips(status: PodStatus, family: str) -> tuple[str, ...]:
    ips = [pod_ip.ip for pod_ip in status.pod_ips]
    if not ips and status.pod_ip:
        ips = [status.pod_ip]
    return tuple(ip for ip in ips if not family or (":" in ip) == (family == "IPv6"))


def find_port(pod: Pod, port: ServicePort) -> int | None:
    """Return the number of a target port. If the port is a name, look up the container port with
    that name and protocol, and return None if there is none.

    >>> from k8sedu.kube.api.objects.pod import PodSpec
    >>> pod = Pod.of(
    ...     {
    ...         "spec": {
    ...             "containers": [
    ...                 {"name": "c", "ports": [{"name": "http", "containerPort": 8080}]}
    ...             ]
    ...         }
    ...     }
    ... )
    >>> (
    ...     find_port(pod, ServicePort(port=80, target_port="http")),
    ...     find_port(pod, ServicePort(port=80, target_port=81)),
    ... )
    (8080, 81)
    >>> find_port(pod, ServicePort(port=80, target_port="https")) is None
    True
    """
    target = port.target_port or port.port
    if isinstance(target, int):
        return target
    sidecars = (
        container for container in pod.spec.init_containers if container.restart_policy == "Always"
    )
    for container in (*pod.spec.containers, *sidecars):
        for declared in container.ports:
            if declared.name == target and declared.protocol == port.protocol:
                return declared.container_port
    return None


def ports_of(pod: Pod, service: Service) -> tuple[EndpointPort, ...]:
    """Return the Service's ports on this Pod, without named ports that the Pod does not have."""
    if any(isinstance(port.target_port, str) for port in service.spec.ports):
        return _resolve_ports(service.spec, pod)
    return _numbered_ports(service.spec)


@memoized
def _numbered_ports(service: ServiceSpec) -> tuple[EndpointPort, ...]:
    """Return the ports of a Service that are the same on every Pod."""
    return _resolve_ports(service, Pod())


def _resolve_ports(service: ServiceSpec, pod: Pod) -> tuple[EndpointPort, ...]:
    pairs = ((port, find_port(pod, port)) for port in service.ports)
    return tuple(
        EndpointPort(name=port.name, protocol=port.protocol, port=number, **_app_protocol(port))
        for port, number in pairs
        if number is not None
    )


def _app_protocol(port: ServicePort) -> dict[str, str]:
    return {"app_protocol": port.app_protocol} if port.app_protocol is not None else {}


def has_hostname(pod: Pod, service: Service) -> bool:
    """Return whether the Pod has its own DNS name within this Service."""
    return (
        bool(pod.spec.hostname)
        and pod.spec.subdomain == service.name
        and pod.namespace == service.namespace
    )


def reference(pod: Pod) -> ObjectReference:
    """Return a reference to the Pod."""
    return ObjectReference(kind="Pod", namespace=pod.namespace, name=pod.name, uid=pod.metadata.uid)


def endpoint_of(pod: Pod, service: Service, family: str, node: Node | None) -> Endpoint:
    """Return the endpoint of a Pod in a Service."""
    zone = node.labels.get(ZONE, "") if node is not None else ""
    hostname = pod.spec.hostname if has_hostname(pod, service) else ""
    return _build_endpoint(pod, family, service.spec.publish_not_ready_addresses, zone, hostname)


@memoized
def _build_endpoint(
    pod: Pod,
    family: str,
    is_always_ready: bool | None,  # noqa: FBT001 (memoized functions have no keywords)
    zone: str,
    hostname: str,
) -> Endpoint:
    is_serving = is_ready(pod)
    is_terminating = bool(pod.metadata.deletion_timestamp)
    ready = is_always_ready or (is_serving and not is_terminating)
    optional: dict[str, Any] = {"node_name": pod.spec.node_name, "zone": zone, "hostname": hostname}
    return Endpoint(
        addresses=ips_of(pod, family),
        conditions=EndpointConditions(ready=ready, serving=is_serving, terminating=is_terminating),
        target_ref=reference(pod),
        **{name: value for name, value in optional.items() if value},
    )


def families_of(service: Service) -> tuple[str, ...]:
    """Return the address families of a Service."""
    if service.spec.ip_families:
        return service.spec.ip_families
    return ("IPv6",) if ":" in service.spec.cluster_ip else ("IPv4",)


def sort_pods_by_name(pods: Iterable[Pod]) -> list[Pod]:
    """Return the Pods sorted by name, so that a run is repeatable."""
    return sorted(pods, key=lambda pod: pod.name)
