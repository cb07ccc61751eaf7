"""The Pods that receive a Service's connections: the endpoints that the EndpointSlice controller
creates from Pods, as plain values.

>>> service = {"selector": {"app": "web"}, "targetPort": "http", "publishNotReadyAddresses": False}
>>> pods = [
...     {
...         "labels": {"app": "web"},
...         "ip": "10.244.1.2",
...         "phase": "Running",
...         "ready": True,
...         "terminating": False,
...         "ports": {"http": 80},
...     }
... ]
>>> ready(service, pods), ready({**service, "selector": {"app": "web", "tier": "front"}}, pods)
(['10.244.1.2:80'], [])

Source: `k8sedu.kube.controllers` (kubernetes, staging/src/k8s.io/endpointslice).
"""

from collections.abc import Mapping, Sequence
from typing import Any

from k8sedu.kube.api import selectors
from k8sedu.kube.api.objects import Pod, Service
from k8sedu.kube.controllers.services.endpointslice import draft_slices
from k8sedu.kube.proxy.packet import socket_text
from k8sedu.kube.validation.defaults import with_defaults

type PlainPod = Mapping[str, Any]
"""`labels`, `ip` (empty if the Pod has no IP address yet), `phase`, `ready`, `terminating`, and
`ports`: name of a container port → its number.
"""


def ready(service: Mapping[str, Any], pods: Sequence[PlainPod]) -> list[str]:
    """Return the sorted addresses that accept new connections: the ready endpoints in the slices
    that have a port.
    """
    api_service = _build_service(service)
    selector = selectors.of_labels(service["selector"])
    api_pods = [_build_pod(number, pod) for number, pod in enumerate(pods)]
    if not service["selector"]:
        return []  # the controller ignores a Service without a selector
    selected_pods = [pod for pod in api_pods if selector.matches(pod.labels)]
    drafts = draft_slices(api_service, selected_pods, "IPv4", {})
    return sorted(
        socket_text(endpoint.addresses[0], port.port)
        for draft in drafts.values()
        for endpoint in draft.endpoints
        for port in draft.ports
        if endpoint.conditions.ready and port.port is not None
    )


def _build_service(service: Mapping[str, Any]) -> Service:
    port = {"name": "main", "port": 80, "targetPort": service["targetPort"]}
    spec = {
        "selector": dict(service["selector"]),
        "ports": [port],
        "publishNotReadyAddresses": service["publishNotReadyAddresses"],
        "clusterIP": "10.96.0.7",
        "clusterIPs": ["10.96.0.7"],
        "ipFamilies": ["IPv4"],
    }
    return with_defaults(
        Service.of({"metadata": {"name": "asked", "namespace": "default"}, "spec": spec})
    )


def _build_pod(number: int, pod: PlainPod) -> Pod:
    meta = {
        "name": f"pod-{number}",
        "namespace": "default",
        "uid": f"pod-{number}",
        "labels": dict(pod["labels"]),
    }
    deletion = {"deletionTimestamp": "2026-01-01T00:00:00Z"} if pod["terminating"] else {}
    ports = [{"name": name, "containerPort": port} for name, port in pod["ports"].items()]
    address = {"podIP": pod["ip"], "podIPs": [{"ip": pod["ip"]}]} if pod["ip"] else {}
    condition = {"type": "Ready", "status": "True" if pod["ready"] else "False"}
    container = {"name": "main", "image": "main:1", "ports": ports}
    spec = {"nodeName": "node-1", "containers": [container]}
    status = {"phase": pod["phase"], "conditions": [condition], **address}
    return Pod.of({"metadata": meta | deletion, "spec": spec, "status": status})
