"""Requests that the API server forwards to a Pod or a Service, so that a browser reaches a program
in the cluster with `kubectl proxy`.

    /api/v1/namespaces/default/pods/web:8080/proxy/page
    /api/v1/namespaces/default/services/web:http/proxy/

Links in a page are rewritten so that they also go through the API server.

Source: kubernetes, staging/src/k8s.io/apimachinery/pkg/util/proxy/{upgradeaware,transport}.go;
pkg/registry/core/{pod,service}.
Left out: TLS, and the proxy of nodes.
"""

import re
from collections.abc import Callable

from k8sedu.kube.api.errors import ApiError, BadRequestError
from k8sedu.kube.api.objects import Pod, Service
from k8sedu.kube.images.known_images.http import HTML, HttpRequest
from k8sedu.kube.rest.messages import PREFIX, Answer, Request, refusal
from k8sedu.kube.sim.curl import CLIENT_PORT, OUTSIDE_IP, ConnectionResult, Curl
from k8sedu.kube.sim.curl_errors import SILENT

PATH = re.compile(r"(/api/v1/namespaces/([^/]+)/(pods|services)/([^/]+)/proxy)(/.*)?")
LINK = re.compile(r"""(\b(?:href|src|action)=["'])(/(?!/))""")
"""The start of a link to a path on the same host: `href="/`, but not `href="//`."""
MOVED = 301
CREDENTIALS = ("authorization", PREFIX)
"""The headers that contain a token, which the Pod must not see."""


class UnreachableError(ApiError, ConnectionError):
    """Raised if the API server cannot reach a Pod or Service."""

    code = 503
    reason = "ServiceUnavailable"


def proxy_request(request: Request, curl: Curl, check: Callable[[Request], None]) -> Answer | None:
    """Return the response of a Pod, or None if the request is for the API server itself. `check`
    raises an error if the user may not reach it.
    """
    match = PATH.fullmatch(request.path)
    if match is None:
        return None
    prefix, namespace, kind, name, path = match.groups()
    query = "&".join(f"{key}={value}" for key, value in request.query.items())
    target = path or "/"
    if query:
        target += f"?{query}"
    try:
        check(request._replace(path=prefix))
    except ApiError as error:
        return refusal(error)
    # Redirect `…/proxy` to `…/proxy/`, so that relative links in the page work.
    if path is None and request.method in {"GET", "HEAD"}:
        return Answer(MOVED, headers=(("Location", f"{prefix}{target}"),))
    try:
        endpoint = _resolve_target(curl, namespace, kind, name)
    except ApiError as error:
        return refusal(error)
    headers = {key: value for key, value in request.headers.items() if key not in CREDENTIALS}
    pod_request = HttpRequest(
        target,
        request.method,
        host=request.header("host"),
        client=f"{OUTSIDE_IP}:{CLIENT_PORT}",
        headers=headers,
        body=request.body.decode(errors="replace"),
    )
    response = (
        None if endpoint.pod is None else curl.respond(endpoint.pod, endpoint.port, pod_request)
    )
    if response is None:
        ip = (
            endpoint.pod.status.pod_ip
            if endpoint.pod is not None
            else _split_name_and_port(name)[0]
        )
        reason = "i/o timeout" if endpoint.problem == SILENT else "connect: connection refused"
        message = f"error trying to reach service: dial tcp {ip}:{endpoint.port}: {reason}"
        return refusal(UnreachableError(message))
    is_page = response.kind.startswith(HTML)
    body = LINK.sub(rf"\1{prefix}\2", response.body) if is_page else response.body
    return Answer(
        response.status, body.encode(errors="surrogateescape"), response.kind, response.headers
    )


def _split_name_and_port(name: str) -> tuple[str, str]:
    """Return the name and the port in `NAME`, `NAME:PORT` or `SCHEME:NAME:PORT`."""
    parts = name.split(":")
    return (parts[1], parts[2]) if len(parts) > 2 else (parts[0], "".join(parts[1:]))


def _resolve_target(curl: Curl, namespace: str, kind: str, name: str) -> ConnectionResult:
    """Return the Pod and port of a name such as `web`, `web:80` or `http:web:main`.

    Raises:
        ApiError: there is no such object, port or endpoint.
    """
    connection = curl.cluster.connect("kubectl")
    object_name, port = _split_name_and_port(name)
    if kind == "pods":
        pod = connection.get(Pod, object_name, namespace=namespace)
        container_ports = [pod_port.container_port for pod_port in pod.spec.containers[0].ports]
        number = int(port) if port.isdecimal() else next(iter(container_ports), 80)
        return curl.reach(None, pod.status.pod_ip, number)
    service = connection.get(Service, object_name, namespace=namespace)
    ports = [
        service_port.port
        for service_port in service.spec.ports
        if port in {"", service_port.name, str(service_port.port)}
    ]
    if not ports or (not port and len(ports) > 1):
        raise BadRequestError(f'no service port "{port}" found for service "{object_name}"')
    endpoint = curl.reach_endpoint(service.spec.cluster_ip, ports[0])
    if endpoint.pod is None:
        raise UnreachableError(f'no endpoints available for service "{name}"')
    return endpoint
