"""The Scale of an object, which its subresource `scale` shows to clients and admission policies.

Source: kubernetes, pkg/registry/apps/deployment/storage/storage.go (scaleFromDeployment).
"""

from typing import Any

from k8sedu.kube.api import selectors
from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.apiserver.printing.jsonpath import find

type Document = dict[str, Any]


def build_scale(
    workload: ApiObject, replica_paths: tuple[str, str] = ("spec.replicas", "status.replicas")
) -> Document:
    """Return the Scale of an object; `replica_paths` has the paths of its replica counts.

    >>> from k8sedu.kube.api.objects import ReplicaSet
    >>> web = ReplicaSet.of(
    ...     {
    ...         "metadata": {"name": "web"},
    ...         "spec": {"replicas": 3, "selector": {"matchLabels": {"app": "web"}}},
    ...     }
    ... )
    >>> build_scale(web)["spec"], build_scale(web)["status"]
    ({'replicas': 3}, {'replicas': 0, 'selector': 'app=web'})
    """
    document = workload.document()
    names = ("name", "namespace", "uid", "resourceVersion", "creationTimestamp")
    metadata = {name: document["metadata"][name] for name in names if name in document["metadata"]}
    selector: Any = getattr(getattr(workload, "spec", None), "selector", None)
    # The selector of a ReplicationController is a plain mapping of labels.
    is_label_selector = selector is not None and not hasattr(selector, "items")
    selector_text = str(selectors.of(selector)) if is_label_selector else _format_labels(selector)
    spec_path, status_path = replica_paths
    replicas = next(iter(find(f".{spec_path}", document)), 1)
    current_replicas = next(iter(find(f".{status_path}", document)), 0)
    return {
        "kind": "Scale",
        "apiVersion": "autoscaling/v1",
        "metadata": metadata,
        "spec": {"replicas": replicas} if replicas else {},
        "status": {"replicas": current_replicas}
        | ({"selector": selector_text} if selector_text else {}),
    }


def _format_labels(labels: Any) -> str:
    return ",".join(f"{name}={value}" for name, value in sorted((plain(labels) or {}).items()))
