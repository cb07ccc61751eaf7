"""Whether the API server can reach a program behind a Service, such as a webhook or another API
server.

Source: kubernetes 1.35, staging/src/k8s.io/kube-aggregator/pkg/controllers/status/remote.
Left out: the connection itself. A ready endpoint counts as reachable.
"""

from collections.abc import Mapping
from typing import Any, NamedTuple

from k8sedu.kube.api.objects.service import EndpointSlice, Service
from k8sedu.kube.apiserver.storage import Storage

SERVICE_NAME = "kubernetes.io/service-name"
DEFAULT_PORT = 443


class Obstacle(NamedTuple):
    """Why nothing answers behind a Service."""

    reason: str
    """The reason in the condition of an APIService."""
    message: str
    """The message in the condition of an APIService."""
    error: str
    """The error of a request."""


def obstacle_of(reference: Mapping[str, Any], storage: Storage) -> Obstacle | None:
    """Return why the port of a Service has no ready endpoint, or None if it has one.

    >>> obstacle_of({"namespace": "shop", "name": "check"}, Storage()).error
    'service "check" not found'
    """
    namespace = reference.get("namespace", "")
    name = reference.get("name", "")
    number = reference.get("port") or DEFAULT_PORT
    subject = f'service/{name} in "{namespace}"'
    service = storage.get(Service, namespace, name)
    if service is None:
        return Obstacle(
            "ServiceNotFound", f"{subject} is not present", f'service "{name}" not found'
        )
    port = next((port for port in service.spec.ports if port.port == number), None)
    if port is None:
        error = f'no service port {number} found for service "{name}"'
        return Obstacle("ServicePortError", f"{subject} is not listening on port {number}", error)
    all_slices = storage.all(EndpointSlice, namespace)
    service_slices = [
        endpoint_slice
        for endpoint_slice in all_slices
        if endpoint_slice.labels.get(SERVICE_NAME) == name
    ]
    if any(_is_ready(endpoint_slice, port.name) for endpoint_slice in service_slices):
        return None
    error = f'no endpoints available for service "{name}"'
    if not service_slices:
        return Obstacle("EndpointsNotFound", f"cannot find endpointslices for {subject}", error)
    message = f'endpointslices for {subject} have no addresses with port name "{port.name}"'
    return Obstacle("MissingEndpoints", message, error)


def _is_ready(endpoint_slice: EndpointSlice, port_name: str) -> bool:
    """Return whether a slice has a ready endpoint for a port. An unknown state counts as ready."""
    has_port = any((port.name or "") == port_name for port in endpoint_slice.ports)
    return has_port and any(
        endpoint.conditions.ready is not False for endpoint in endpoint_slice.endpoints
    )
