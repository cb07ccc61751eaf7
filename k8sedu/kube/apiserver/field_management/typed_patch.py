"""Check the types in a document that a client sends for a server-side apply.

To merge two documents, the server needs to know what every field is: a single value, a mapping, or
a list whose items have keys. So it checks these types first, and rejects the document with messages
of its own. Other writes are decoded into a Go object, whose errors are worded differently.

>>> bad = {"apiVersion": "v1", "kind": "Pod", "spec": {"containers": [{"name": "a", "imge": "b"}]}}
>>> list(type_errors(bad))
['.spec.containers[name="a"].imge: field not declared in schema']

A field's *declaration* is a part of a custom resource's schema, or a string from the table of
built-in types: `PodSpec` is a struct, `[T]` a list, `{T}` a map; `KINDS` has the rest. Both
become a `Shape`. A `Layout` says which keys identify the items of a list.

Source: sigs.k8s.io/structured-merge-diff, typed/validate.go; kubernetes,
staging/src/k8s.io/apimachinery/pkg/util/managedfields/internal/structuredmerge.go.
"""

import json
from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple

from k8sedu.kube.api.errors import ApiError, go_text
from k8sedu.kube.api.schema.table import fields, kinds
from k8sedu.kube.api.schema.unknown import is_amount
from k8sedu.kube.apiserver.field_management.field_sets import path_text
from k8sedu.kube.apiserver.field_management.layouts import Layout, Schema, item_path, layout_of

OPEN = "x-kubernetes-preserve-unknown-fields"
RESOURCE = {"apiVersion": "", "kind": "", "metadata": "ObjectMeta"}
"""The fields that every object has, including an object that is embedded in a custom resource."""
KINDS = {"": "string", "#": "number", "?": "boolean", "[": "list", "{": "map"}
"""The first character of a built-in declaration → the kind of its shape."""
SCHEMA_KINDS = {
    "array": "list",
    "boolean": "boolean",
    "integer": "number",
    "number": "number",
    "string": "string",
}


class Shape(NamedTuple):
    """The type of a field."""

    kind: str = ""
    """string, number, boolean, list, map, struct, or "" for anything."""
    item: Any = None
    """The declaration of the items of a list or map."""
    fields: Mapping[str, Any] = {}
    """The declarations of the fields of a struct."""
    is_open: bool = False
    """Whether a struct can have undeclared fields."""


def refuse_wrong_types(document: Mapping[str, Any], namespace: str, schema: Schema | None) -> None:
    """Check a document before it is merged.

    Raises:
        ApiError: a field does not exist, or has a value of the wrong type.
    """
    errors = list(type_errors(document, schema))
    if errors:
        reason = errors[0] if len(errors) == 1 else "\n  ".join(["errors:", *errors])
        raise ApiError(
            f"failed to create typed patch object ({title(document, namespace)}): {reason}"
        )


def title(document: Mapping[str, Any], namespace: str) -> str:
    """Return the name, namespace and kind of an object in the form that these messages use.

    >>> title({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web"}}, "default")
    'default/web; /v1, Kind=Pod'
    """
    name = (document.get("metadata") or {}).get("name", "")
    return f"{namespace}/{name}; {format_kind(document)}"


def format_kind(document: Mapping[str, Any]) -> str:
    """Return the group, version and kind of an object as Go prints them."""
    version = document["apiVersion"]
    group_version = version if "/" in version else f"/{version}"
    return f"{group_version}, Kind={document['kind']}"


def type_errors(document: Mapping[str, Any], schema: Schema | None = None) -> Iterator[str]:
    """Yield the errors in a document. A custom resource is checked against its schema.

    >>> template = {"type": "object", "x-kubernetes-embedded-resource": True}
    >>> schema = {"properties": {"spec": {"type": "object", "properties": {"pod": template}}}}
    >>> schema["properties"]["spec"][OPEN] = True
    >>> spec = {"other": 1, "pod": {"metadata": {"nme": "a"}, "other": 2}}
    >>> list(type_errors({"metadata": {"name": "a"}, "spec": spec}, schema))
    ['.spec.pod.metadata.nme: field not declared in schema']
    """
    entry = kinds().get((document.get("apiVersion", ""), document.get("kind", "")))
    if schema:
        properties = {**(schema.get("properties") or {}), **RESOURCE}
        shape = Shape("struct", fields=properties, is_open=bool(schema.get(OPEN)))
        yield from _check_value(document, shape, "", layout_of(document, schema))
    elif entry is not None:
        yield from _check_value(document, _resolve_shape(entry.holds, ""), "", layout_of(document))


def _resolve_shape(declaration: Any, path: str, *, is_open: bool = False) -> Shape:
    """Return the type of a field, as defined in the list of API types or in a schema."""
    if isinstance(declaration, Mapping):
        return _read_schema_shape(declaration, is_open=is_open or bool(declaration.get(OPEN)))
    if declaration[:1].isupper():
        field_types = {field: entry.holds for field, entry in fields(declaration).items()}
        return Shape("struct", fields=field_types) if field_types else Shape()
    # A quantity is declared as a string, but may be a number, so its type is not checked.
    is_quantity = declaration == "" and is_amount(path)
    kind = "" if is_quantity else KINDS.get(declaration[:1], "")
    inside_brackets = declaration[1:-1]
    return Shape(kind, item=inside_brackets)


def _read_schema_shape(schema: Schema, *, is_open: bool) -> Shape:
    """Return the type that a schema describes. `is_open` also applies to nested objects."""
    if schema.get("x-kubernetes-int-or-string"):
        return Shape()
    if schema.get("type") != "object":
        kind = SCHEMA_KINDS.get(schema.get("type", ""), "")
        items = schema.get("items") or {}
        return Shape(kind, items, is_open=is_open)
    properties = {**(schema.get("properties") or {})}
    if schema.get("x-kubernetes-embedded-resource"):
        properties |= RESOURCE
    if properties:
        return Shape("struct", fields=properties, is_open=is_open)
    value_schema = schema.get("additionalProperties")
    return Shape("map", value_schema if isinstance(value_schema, Mapping) else {}, is_open=is_open)


def _check_value(value: Any, shape: Shape, path: str, layout: Layout) -> Iterator[str]:
    """Yield the errors in a value. An undeclared field ends the check of its mapping."""
    if value is None or not shape.kind:
        return
    if shape.kind in {"struct", "map"}:
        if not isinstance(value, Mapping):
            yield f"{path}: expected map, got &{{{go_text(value)}}}"
            return
        for name, child in value.items():
            child_path = f"{path}.{name}"
            if shape.kind == "struct" and name not in shape.fields:
                if shape.is_open:
                    continue
                yield f"{child_path}: field not declared in schema"
                return
            declaration = shape.fields[name] if shape.kind == "struct" else shape.item
            child_shape = _resolve_shape(declaration, child_path, is_open=shape.is_open)
            yield from _check_value(child, child_shape, child_path, layout.field(name))
    elif shape.kind == "list":
        if isinstance(value, list):
            yield from _check_list(value, shape, path, layout)
        else:
            yield f"{path}: expected list, got &{{{go_text(value)}}}"
    elif problem := _check_scalar(value, shape.kind):
        yield f"{path}: {problem}"


def _check_list(items: list[Any], shape: Shape, path: str, layout: Layout) -> Iterator[str]:
    """Yield the errors in a list. A path names an item by its keys (`[name="a"]`), by its value in
    a set (`[="a"]`), or else by its index.
    """
    seen = set()
    for index, item in enumerate(items):
        subscript = f"[{index}]"
        if layout.keys and not isinstance(item, Mapping):
            yield f"{path}: element {index}: associative list with keys may not have non-map elements"
            return
        if layout.keys:
            is_custom = isinstance(shape.item, Mapping)
            if is_custom and not any(key in item for key in layout.keys):
                keys = json.dumps(layout.keys, separators=(" ", ":"))
                yield (
                    f"{path}: element {index}: associative list with keys has an element that"
                    f" omits all key fields {keys} (and doesn't have default values for any key"
                    " fields)"
                )
                return
            subscript = path_text((item_path(item, layout),))
        elif layout.is_set:
            subscript = f"[={json.dumps(item)}]"
        if subscript in seen:
            yield f"{path}: duplicate entries for key {subscript}"
        seen.add(subscript)
        item_shape = _resolve_shape(shape.item, f"{path}{subscript}", is_open=shape.is_open)
        yield from _check_value(item, item_shape, path + subscript, layout.item)


def _check_scalar(value: Any, kind: str) -> str:
    """Return what is wrong with a single value, or ""."""
    if kind == "boolean":
        return "" if isinstance(value, bool) else f"expected boolean, got &{{{go_text(value)}}}"
    if kind == "string":
        go_value = f"&value.valueUnstructured{{Value:{_format_go_literal(value)}}}"
        return "" if isinstance(value, str) else f"expected string, got {go_value}"
    if isinstance(value, int | float) and not isinstance(value, bool):
        return ""
    return f"expected numeric (int or float), got {_name_go_type(value)}"


def _name_go_type(value: Any) -> str:
    go_types = {str: "string", bool: "bool", dict: "map[string]interface {}"}
    return go_types.get(type(value), "[]interface {}")


def _format_go_literal(value: Any) -> str:
    """Return a value as Go's source code writes it.

    >>> _format_go_literal({"a": [1, True]})
    'map[string]interface {}{"a":[]interface {}{1, true}}'
    """
    if isinstance(value, Mapping):
        pairs = ", ".join(
            f"{json.dumps(name)}:{_format_go_literal(value[name])}" for name in sorted(value)
        )
        return f"map[string]interface {{}}{{{pairs}}}"
    if isinstance(value, list):
        return f"[]interface {{}}{{{', '.join(map(_format_go_literal, value))}}}"
    return json.dumps(value)
