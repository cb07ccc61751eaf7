"""The forms in which clients receive objects: whole, as rows of a table, or only their metadata.

A client names the form in the Accept header. A watch sends each of its events in this form.

Source: kubernetes, staging/src/k8s.io/apiserver/pkg/endpoints/handlers/response.go; API concepts,
"Alternate representations of resources".
"""

from collections.abc import Iterable
from typing import Any

from k8sedu.kube.api.memoize import memoized
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.apiserver.field_management.component_fields import add_component_managers
from k8sedu.kube.apiserver.printing.tables import PARTIAL, SCALE_COLUMNS, table
from k8sedu.kube.apiserver.resources import Resource
from k8sedu.kube.apiserver.watching import WatchEvent
from k8sedu.kube.rest.messages import Request, encode_json_body
from k8sedu.kube.validation.custom_resources import apply_schema_defaults

type Document = dict[str, Any]
FORMS = frozenset(("Table", "PartialObjectMetadata", "PartialObjectMetadataList"))


def form_of(request: Request) -> str:
    """Return the first known form in the Accept header: `Table`, `PartialObjectMetadata…`, or ""
    for whole objects.
    """
    for media_range in request.header("accept").split(","):
        media_type, *assignments = (text.strip() for text in media_range.split(";"))
        split_assignments = (assignment.partition("=") for assignment in assignments)
        parameters = {name: value for name, _, value in split_assignments}
        if parameters.get("as") in FORMS and "protobuf" not in media_type:
            return parameters["as"]
        if media_type in {"application/json", "*/*"}:
            return ""
    return ""


def format_object(
    request: Request, resource: Resource, api_object: ApiObject, now_ms: int
) -> Document:
    """Return an object in the form that the client requests."""
    form = form_of(request)
    if form == "Table":
        version = api_object.metadata.resource_version
        metadata = {"resourceVersion": version} if version else {}
        return _build_table(request, resource, [api_object], metadata, now_ms)
    return _to_partial_metadata(api_object) if form else to_full_document(resource, api_object)


def format_object_list(
    request: Request,
    resource: Resource,
    objects: Iterable[ApiObject],
    metadata: Document,
    now_ms: int,
) -> Document:
    """Return a list with this metadata in the form that the client requests."""
    form = form_of(request)
    if form == "Table":
        return _build_table(request, resource, objects, metadata, now_ms)
    if form:
        items = [_to_partial_metadata(item) for item in objects]
        kind = "PartialObjectMetadataList"
        return {**PARTIAL, "kind": kind, "metadata": metadata, "items": items}
    return to_full_list(resource, objects, metadata)


def format_scale(request: Request, scale: Document, now_ms: int) -> Document:
    """Return the subresource `scale` as it is, or as a table."""
    if form_of(request) != "Table":
        return scale
    rows = table([ApiObject.of(scale)], "Scale", now_ms=now_ms, own=SCALE_COLUMNS)
    return {"kind": "Table", "apiVersion": "meta.k8s.io/v1", "metadata": {}, **rows}


def to_full_document(resource: Resource, api_object: ApiObject) -> Document:
    """Return an object in the version of a resource. A custom resource gets the current defaults,
    even if they were added to the definition after the resource was stored.
    """
    document = add_component_managers(api_object, resource.version, resource.kind)
    document = apply_schema_defaults(document, resource.schema) if resource.schema else document
    if resource.cls.IS_CUSTOM:
        ordered: Document = _sort_keys(document)
        return ordered
    return {"kind": document.pop("kind"), "apiVersion": document.pop("apiVersion"), **document}


def _sort_keys(value: Any) -> Any:
    """Return a value with the fields of all its objects in alphabetical order. The server writes
    custom resources in this way, since it has no Go type for them.
    """
    if isinstance(value, dict):
        return {name: _sort_keys(value[name]) for name in sorted(value)}
    return [_sort_keys(item) for item in value] if isinstance(value, list) else value


def to_full_list(resource: Resource, objects: Iterable[ApiObject], metadata: Document) -> Document:
    """Return a list of whole objects. Only the list names their kind, except for custom
    resources.
    """
    items = [to_full_document(resource, item) for item in objects]
    kind = f"{resource.kind}List"
    if resource.cls.IS_CUSTOM:
        metadata = {"continue": "", **metadata}
        return {"apiVersion": resource.version, "items": items, "kind": kind, "metadata": metadata}
    for item in items:
        del item["kind"], item["apiVersion"]
    return {"kind": kind, "apiVersion": resource.version, "metadata": metadata, "items": items}


def _build_table(
    request: Request,
    resource: Resource,
    objects: Iterable[ApiObject],
    metadata: Document,
    now_ms: int,
) -> Document:
    include = request.query.get("includeObject", "Metadata")
    if resource.cls.IS_CUSTOM and resource.columns:  # a column may show a default, even of `status`
        objects = [
            type(item).of(apply_schema_defaults(item.document(), resource.schema or {}))
            for item in objects
        ]
    rows = table(
        objects, resource.cls.BUILT_IN, now_ms=now_ms, include=include, own=resource.columns
    )
    return {"kind": "Table", "apiVersion": "meta.k8s.io/v1", "metadata": metadata, **rows}


def _to_partial_metadata(api_object: ApiObject) -> Document:
    return {**PARTIAL, "metadata": api_object.document().get("metadata", {})}


# -- events ----------------------------------------------------------------------------------------


class EventWriter:
    """Writes the events of one watch. In a table, only the first event has the column
    definitions.
    """

    def __init__(self, request: Request, resource: Resource) -> None:
        self.request = request
        self.resource = resource
        self.form = form_of(request)
        self._is_first = True

    def __call__(self, event: WatchEvent, now_ms: int) -> bytes:
        """Return an event as one line."""
        item = event.object
        resource = self.resource
        if event.type == "ERROR":
            return _encode_event(event.type, encode_json_body(item))
        if event.type == "BOOKMARK" and self.form != "Table":
            bookmark = {
                "kind": resource.kind,
                "apiVersion": resource.version,
                "metadata": item.document()["metadata"],
            }
            return _encode_event(event.type, encode_json_body(bookmark))
        if not self.form and not resource.schema:
            return _encode_cached_event(item, event.type, resource.version, resource.kind)
        document = format_object(self.request, resource, item, now_ms)
        if not self._is_first and document["kind"] == "Table":
            document["columnDefinitions"] = None
        self._is_first = False
        return _encode_event(event.type, encode_json_body(document))


@memoized
def _encode_cached_event(api_object: ApiObject, event: str, version: str, kind: str) -> bytes:
    """Return the line for an event with a whole object. It is cached, since all watch clients
    receive the same line.
    """
    document = add_component_managers(api_object, version, kind)
    type_meta = {name: document.pop(name) for name in ("kind", "apiVersion")}
    return _encode_event(event, encode_json_body(type_meta | document))


def _encode_event(event: str, text: bytes) -> bytes:
    return b'{"type":"%b","object":%b}\n' % (event.encode(), text)
