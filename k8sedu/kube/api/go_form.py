"""Write an object as the real server does: some empty fields are left out, others appear as zero or
null.

Go omits most fields when they are zero, and always writes a few. The tags of the Go types define
this for each field, and scripts depend on it. The list of Go types contains these tags.

Source: kubernetes 1.35, staging/src/k8s.io/api (the JSON tags of the types); Go, encoding/json.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from functools import cache
from typing import Any

from k8sedu.kube.api.resources import listed
from k8sedu.kube.api.schema.go_types import by_word, is_struct, type_of

Document = dict[str, Any]
EVENT: Document = {
    "eventTime": None,
    "reportingComponent": "",
    "reportingInstance": "",
    "source": {},
}
"""The fields that every event has."""


def as_written(document: Document, version: str, kind: str) -> Document:
    """Return a document as clients receive it.

    >>> as_written({"status": {"replicas": 0, "readyReplicas": 0}}, "apps/v1", "ReplicaSet")
    {'status': {'replicas': 0}}
    >>> as_written({}, "apps/v1", "Deployment")
    {'status': {}}
    >>> shown = as_written({"status": {"containerStatuses": [{"name": "web"}]}}, "v1", "Pod")
    >>> shown["status"]["containerStatuses"]
    [{'name': 'web', 'state': {}, 'lastState': {}, 'ready': False, 'restartCount': 0, 'image': '',
    'imageID': ''}]
    """
    if (version, kind) not in listed():
        return document
    if (version, kind) == ("v1", "Event"):
        return {**EVENT, **document}
    if kind in {"Role", "ClusterRole"}:
        return {"rules": None, **document}
    if kind == "Endpoints":
        return {name: part for name, part in document.items() if part or name != "subsets"}
    if kind == "EndpointSlice":
        return document | {name: document.get(name) or None for name in ("endpoints", "ports")}
    parts = by_word(type_of(version, kind))
    if "status" not in parts:
        return document
    status = _writer(parts["status"].type)(document.get("status") or {})
    if kind == "Pod" and "status" in document:
        status = _pod_status(status, document.get("metadata", {}).get("generation", 1))
        status = _with_resources(status, document.get("spec") or {})
    made = {**document, "status": status}
    if "spec" in document and "spec" in parts:
        made["spec"] = _kept(document["spec"], parts["spec"].type)
    return made


@cache
def _omitted(held: str) -> tuple[frozenset[str], frozenset[str]]:
    """Return two sets of fields of a type: those omitted when null, and those omitted when zero."""
    known = by_word(held).items()
    return (
        frozenset(name for name, field in known if field.omits_null),
        frozenset(name for name, field in known if field.omits_zero),
    )


def _kept(value: Document, held: str) -> Document:
    """Return a mapping without the empty fields that Go omits."""
    null, zero = _omitted(held)
    gone = [
        name
        for name, part in value.items()
        if not part and name in (null if part is None else zero)
    ]
    return {name: part for name, part in value.items() if name not in gone} if gone else value


@cache
def _writer(held: str) -> Callable[[Any], Any]:
    """Return a function that writes a value of a Go type: it adds the empty fields that Go writes
    and removes the others. It is cached for each type, since every response uses it.
    """
    if held.startswith("*"):
        return _writer(held[1:])
    if held.startswith("[]"):
        item = _writer(held[2:])
        if item is _as_it_is:
            return _as_it_is
        return lambda value: [item(item_value) for item_value in value]
    known = by_word(held)
    if not known:
        return _as_it_is
    always = {
        name: _zero(field.type)
        for name, field in known.items()
        if field.is_kept or is_struct(field.type)
    }
    writers = ((name, _writer(field.type)) for name, field in known.items())
    inside = [(name, write) for name, write in writers if write is not _as_it_is]

    def write(value: Document) -> Document:
        made = _kept({**always, **value}, held)
        for name, write_part in inside:
            if made.get(name) is not None:
                made[name] = write_part(made[name])
        return made

    return write


def _as_it_is(value: Any) -> Any:
    return value


def _zero(held: str) -> Any:
    """Return what Go writes for an unset field; the fields of a struct are added later."""
    if by_word(held):
        return {}
    is_null = held[0] in "*[" or is_struct(held)  # "*" starts a pointer, and "[" a slice
    return ZERO.get(held, None if is_null else "")


ZERO: Mapping[str, Any] = {"bool": False, "int32": 0, "int64": 0, "intstr.IntOrString": 0}


def without_zeros(found: Any, held: str) -> Any:
    """Return a document without the fields that Go omits when they are empty, even if the client
    sent them.

    >>> without_zeros(
    ...     {"spec": {"paused": False, "replicas": 0, "minReadySeconds": 0}}, "v1.Deployment"
    ... )
    {'spec': {'replicas': 0}}
    """
    held = held.lstrip("*")
    if isinstance(found, list):
        item_type = held[2:]  # without "[]"
        if not is_struct(item_type):
            return found
        return [without_zeros(item, item_type) for item in found]
    known = by_word(held) if isinstance(found, dict) else {}
    if not known:
        return found
    return {
        name: without_zeros(part, known[name].type) if name in known else part
        for name, part in _kept(found, held).items()
        if part is not None
    }


def _pod_status(status: Document, generation: int) -> Document:
    """Return the status of a Pod: each condition gets its `observedGeneration`, and each image its
    registry.
    """
    pruned = dict(status)
    if "conditions" in status:
        pruned["conditions"] = [
            dict(condition)
            if condition["type"] == "PodScheduled"
            else {"observedGeneration": generation, **condition}
            for condition in status["conditions"]
        ]
    for name in ("containerStatuses", "initContainerStatuses"):
        if name in status:
            pruned[name] = [
                {**container_status, "image": qualified(container_status["image"])}
                for container_status in status[name]
            ]
    if "startTime" in status:
        pruned["observedGeneration"] = generation
    return pruned


def _with_resources(status: Document, spec: Document) -> Document:
    """Add the resources of running containers to the status. They are copied from the spec, unless
    the Pod is being resized.
    """
    sizes = {
        container["name"]: container["resources"]
        for container in spec.get("containers") or ()
        if container.get("resources")
    }
    known = status.get("containerStatuses")
    if (
        not sizes
        or not known
        or any("Resize" in condition["type"] for condition in status.get("conditions") or ())
    ):
        return status
    updated = []
    for container in known:
        resources = sizes.get(container["name"])
        if resources and container.get("state", {}).get("running"):
            allocated = resources.get("requests") or {}
            updated.append({**container, "allocatedResources": allocated, "resources": resources})
        else:
            updated.append(container)
    return status | {"containerStatuses": updated}


def qualified(image: str) -> str:
    """Return an image with its registry and tag, as the container runtime reports it.

    >>> qualified("nginx:1.27"), qualified("shop/web"), qualified("registry.k8s.io/pause:3.10")
    ('docker.io/library/nginx:1.27', 'docker.io/shop/web:latest', 'registry.k8s.io/pause:3.10')
    """
    if not image:
        return image
    first, slash, _ = image.partition("/")
    name = image.rpartition("/")[2]
    if ":" not in name and "@" not in name:
        image += ":latest"
    if slash and ("." in first or ":" in first or first == "localhost"):  # it names a registry
        return image
    return f"docker.io/{image}" if slash else f"docker.io/library/{image}"
