"""The metrics API, which `kubectl top` uses: metrics-server provides it through the API server.

The API server does not know the resource usage of Pods. When you install metrics-server, an
APIService registers it. The API server then forwards requests for `metrics.k8s.io` to it, and
clients use it like any other API.

Source: kubernetes-sigs/metrics-server 0.8, pkg/api/{pod,node}.go; kubernetes,
staging/src/k8s.io/kube-aggregator.
"""

import json
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from k8sedu.kube.api import selectors
from k8sedu.kube.api.errors import NotFoundError
from k8sedu.kube.api.objects import Node, Pod
from k8sedu.kube.api.objects.autoscaling import HorizontalPodAutoscaler
from k8sedu.kube.api.times import duration_text, to_text
from k8sedu.kube.apiserver.handling.requests import Place
from k8sedu.kube.apiserver.listing import Listing
from k8sedu.kube.apiserver.resources import Resource
from k8sedu.kube.kubelet.metrics_server import MetricsServer, Usage
from k8sedu.kube.rest.messages import Request

GROUP = "metrics.k8s.io"
VERSION = f"{GROUP}/v1beta1"
MADE_UP = "this simulation runs no real programs, so it makes up their CPU and memory usage"
"""The warning that accompanies all metrics."""
SERVICE: Mapping[str, Any] = {
    "apiVersion": "apiregistration.k8s.io/v1",
    "kind": "APIService",
    "metadata": {"name": f"v1beta1.{GROUP}"},
    "spec": {
        "group": GROUP,
        "version": "v1beta1",
        "groupPriorityMinimum": 100,
        "versionPriority": 100,
    },
}
"""The APIService that registers the metrics API. It names no Service, because the simulation itself
provides the metrics, even in a cluster that has no Pods in `kube-system`.
"""


def registration() -> Request:
    """Return the request that registers metrics-server; `kubectl top` looks for this
    registration.
    """
    path = "/apis/apiregistration.k8s.io/v1/apiservices"
    return Request("POST", path, body=json.dumps(SERVICE).encode())


RESOURCES = (
    Resource(VERSION, "nodes", "NodeMetrics", namespaced=False, verbs=("get", "list"), singular=""),
    Resource(VERSION, "pods", "PodMetrics", verbs=("get", "list"), singular=""),
)


def answer(request: Request, place: Place, server: Any, metrics: MetricsServer) -> dict[str, Any]:
    """Return the usage of Pods or nodes: of a single one, or of all that are selected.

    Raises:
        NotFoundError: there are no metrics for this object.
    """
    cls = Pod if place.resource.name == "pods" else Node
    selector = selectors.parse(request.query.get("labelSelector", ""))
    matching = [
        item
        for item in server.list(cls, namespace=place.namespace).items
        if selector.matches(item.labels)
    ]
    items = list(
        _iter_pod_metrics(matching, metrics)
        if cls is Pod
        else _iter_node_metrics(matching, metrics)
    )
    if not place.name:
        return {
            "kind": f"{place.resource.kind}List",
            "apiVersion": VERSION,
            "metadata": {},
            "items": items,
        }
    item = next((item for item in items if item["metadata"]["name"] == place.name), None)
    if item is None:
        key = f"{place.namespace}/{place.name}" if place.namespace else place.name
        raise NotFoundError(f'{place.resource.kind.lower()}.{GROUP} "{key}" not found')
    return {"kind": place.resource.kind, "apiVersion": VERSION, **item}


def _iter_pod_metrics(pods: Iterable[Pod], metrics: MetricsServer) -> Iterator[dict[str, Any]]:
    for pod in pods:
        if usage_by_container := metrics.pod(pod.key):
            containers = [
                {"name": name, "usage": _format_usage(usage)}
                for name, usage in sorted(usage_by_container.items())
            ]
            metadata = {"name": pod.name, "namespace": pod.namespace, "labels": dict(pod.labels)}
            yield {
                "metadata": metadata,
                **_format_window(next(iter(usage_by_container.values()))),
                "containers": containers,
            }


def _iter_node_metrics(nodes: Iterable[Node], metrics: MetricsServer) -> Iterator[dict[str, Any]]:
    for node in nodes:
        usage = metrics.node(node.name)
        if usage is not None:
            yield {
                "metadata": {"name": node.name, "labels": dict(node.labels)},
                **_format_window(usage),
                "usage": _format_usage(usage),
            }


def _format_window(usage: Usage) -> dict[str, str]:
    return {"timestamp": to_text(usage.at_ms), "window": duration_text(usage.window_ms)}


def _format_usage(usage: Usage) -> dict[str, str]:
    return {"cpu": f"{usage.cpu_milli * 1_000_000}n", "memory": f"{usage.memory_bytes // 1024}Ki"}


def usage_warnings(result: object) -> tuple[str, ...]:
    """Return the warning for a result in which an autoscaler reports the usage of its Pods."""
    items = result.items if isinstance(result, Listing) else (result,)
    autoscalers = (item for item in items if isinstance(item, HorizontalPodAutoscaler))
    statuses = (autoscaler.status for autoscaler in autoscalers)
    has_usage = any(metric.type for status in statuses for metric in status.current_metrics)
    return (MADE_UP,) if has_usage else ()
