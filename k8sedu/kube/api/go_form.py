"""Write an object as the real server does: some empty fields are left out, others appear as zero or
null.

Go omits most fields when they are zero, and always writes a few. The tags of the Go types define
this for each field, and scripts depend on it. The list of Go types contains these tags.

Source: kubernetes 1.35, staging/src/k8s.io/api (the JSON tags of the types); Go, encoding/json.
"""

from collections.abc import Callable, Mapping
from functools import cache
from typing import Any

from k8sedu.kube.api.resources import read_resource_table
from k8sedu.kube.api.schema.go_types import index_struct_fields, is_struct_type, type_of

type Document = dict[str, Any]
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
    if (version, kind) not in read_resource_table():
        return document
    # These kinds have no status; the empty fields that matter are at their top level.
    if (version, kind) == ("v1", "Event"):
        return {**EVENT, **document}
    if kind in {"Role", "ClusterRole"}:
        return {"rules": None, **document}
    if kind == "Endpoints":
        return {name: part for name, part in document.items() if part or name != "subsets"}
    if kind == "EndpointSlice":
        return document | {name: document.get(name) or None for name in ("endpoints", "ports")}
    fields = index_struct_fields(type_of(version, kind))
    if "status" not in fields:
        return document
    status = _make_writer(fields["status"].type)(document.get("status") or {})
    if kind == "Pod" and "status" in document:
        status = _complete_pod_status(status, document.get("metadata", {}).get("generation", 1))
        status = _add_container_resources(status, document.get("spec") or {})
    result = {**document, "status": status}
    if "spec" in document and "spec" in fields:
        result["spec"] = _omit_empty_fields(document["spec"], fields["spec"].type)
    return result


@cache
def _list_omitted_fields(go_type: str) -> tuple[frozenset[str], frozenset[str]]:
    """Return two sets of fields of a type: those omitted when null, and those omitted when zero."""
    fields = index_struct_fields(go_type).items()
    return (
        frozenset(name for name, field in fields if field.omits_null),
        frozenset(name for name, field in fields if field.omits_zero),
    )


def _omit_empty_fields(value: Document, go_type: str) -> Document:
    """Return a mapping without the empty fields that Go omits."""
    omitted_if_null, omitted_if_zero = _list_omitted_fields(go_type)
    omitted = [
        name
        for name, part in value.items()
        if not part and name in (omitted_if_null if part is None else omitted_if_zero)
    ]
    return {name: part for name, part in value.items() if name not in omitted} if omitted else value


@cache
def _make_writer(go_type: str) -> Callable[[Any], Any]:
    """Return a function that writes a value of a Go type: it adds the empty fields that Go writes
    and removes the others. It is cached for each type, since every response uses it.
    """
    if go_type.startswith("*"):
        return _make_writer(go_type[1:])
    if go_type.startswith("[]"):
        write_item = _make_writer(go_type[2:])
        if write_item is _write_unchanged:
            return _write_unchanged
        return lambda value: [write_item(element) for element in value]
    fields = index_struct_fields(go_type)
    if not fields:
        return _write_unchanged
    zero_values = {
        name: _make_zero_value(field.type)
        for name, field in fields.items()
        if field.is_kept or is_struct_type(field.type)
    }
    writers = ((name, _make_writer(field.type)) for name, field in fields.items())
    nested_writers = [(name, write) for name, write in writers if write is not _write_unchanged]

    def write(value: Document) -> Document:
        result = _omit_empty_fields({**zero_values, **value}, go_type)
        for name, write_part in nested_writers:
            if result.get(name) is not None:
                result[name] = write_part(result[name])
        return result

    return write


def _write_unchanged(value: Any) -> Any:
    return value


def _make_zero_value(go_type: str) -> Any:
    """Return what Go writes for an unset field; the fields of a struct are added later."""
    if index_struct_fields(go_type):
        return {}
    is_null = go_type[0] in "*[" or is_struct_type(go_type)  # "*" starts a pointer, and "[" a slice
    return ZERO.get(go_type, None if is_null else "")


ZERO: Mapping[str, Any] = {"bool": False, "int32": 0, "int64": 0, "intstr.IntOrString": 0}


def omit_zero_values(value: Any, go_type: str) -> Any:
    """Return a document without the fields that Go omits when they are empty, even if the client
    sent them.

    >>> omit_zero_values(
    ...     {"spec": {"paused": False, "replicas": 0, "minReadySeconds": 0}}, "v1.Deployment"
    ... )
    {'spec': {'replicas': 0}}
    """
    go_type = go_type.lstrip("*")
    if isinstance(value, list):
        item_type = go_type[2:]  # without "[]"
        if not is_struct_type(item_type):
            return value
        return [omit_zero_values(item, item_type) for item in value]
    fields = index_struct_fields(go_type) if isinstance(value, dict) else {}
    if not fields:
        return value
    return {
        name: omit_zero_values(part, fields[name].type) if name in fields else part
        for name, part in _omit_empty_fields(value, go_type).items()
        if part is not None
    }


def _complete_pod_status(status: Document, generation: int) -> Document:
    """Return the status of a Pod: each condition gets its `observedGeneration`, and each image its
    registry.
    """
    completed = dict(status)
    if "conditions" in status:
        completed["conditions"] = [
            dict(condition)
            if condition["type"] == "PodScheduled"
            else {"observedGeneration": generation, **condition}
            for condition in status["conditions"]
        ]
    for name in ("containerStatuses", "initContainerStatuses"):
        if name in status:
            completed[name] = [
                {**container_status, "image": qualify_image(container_status["image"])}
                for container_status in status[name]
            ]
    if "startTime" in status:
        completed["observedGeneration"] = generation
    return completed


def _add_container_resources(status: Document, spec: Document) -> Document:
    """Add the resources of running containers to the status. They are copied from the spec, unless
    the Pod is being resized.
    """
    resources_by_name = {
        container["name"]: container["resources"]
        for container in spec.get("containers") or ()
        if container.get("resources")
    }
    container_statuses = status.get("containerStatuses")
    if (
        not resources_by_name
        or not container_statuses
        or any("Resize" in condition["type"] for condition in status.get("conditions") or ())
    ):
        return status
    updated = []
    for container in container_statuses:
        resources = resources_by_name.get(container["name"])
        if resources and container.get("state", {}).get("running"):
            allocated = resources.get("requests") or {}
            updated.append({**container, "allocatedResources": allocated, "resources": resources})
        else:
            updated.append(container)
    return status | {"containerStatuses": updated}


def qualify_image(image: str) -> str:
    """Return an image with its registry and tag, as the container runtime reports it.

    >>> (
    ...     qualify_image("nginx:1.27"),
    ...     qualify_image("shop/web"),
    ...     qualify_image("registry.k8s.io/pause:3.10"),
    ... )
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
