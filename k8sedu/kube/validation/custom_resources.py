"""Custom resources: kinds that a CustomResourceDefinition adds to the API.

A CustomResourceDefinition has the names of the kind, the columns of its table, and a schema for its
fields. The server validates every object against the schema, and does nothing else with it. To act
on the objects, you need a controller, which you write yourself.

Source: kubernetes, staging/src/k8s.io/apiextensions-apiserver; OpenAPI 3.0, "Schema Object".
Left out: conversion between versions, and schemas with references. For rules in CEL, see
`apiserver/crd_rules`.
"""

import json
import operator
from collections import Counter
from collections.abc import Iterator, Mapping
from typing import Any

from k8sedu.kube.api.errors import Problem
from k8sedu.kube.api.schema.table import fields
from k8sedu.kube.api.times import to_text
from k8sedu.kube.validation.patterns import rejects

type Document = dict[str, Any]
TYPES: Mapping[str, tuple[type, ...]] = {
    "string": (str,),
    "integer": (int,),
    "number": (int, float),
    "boolean": (bool,),
    "array": (list,),
    "object": (dict,),
}
DEFINITION = "CustomResourceDefinition"
CLEANUP = "customresourcecleanup.apiextensions.k8s.io"
"""The finalizer that keeps a definition until its last object is gone."""
IMPLICIT_FIELDS = frozenset(("apiVersion", "kind", "metadata"))


def mark_established(definition: Document, *, now_ms: int) -> Document:
    """Return a CustomResourceDefinition with the status that the server sets once it serves the
    kind.
    """
    spec = definition["spec"]
    timestamp = to_text(now_ms)
    names = _complete_names(spec)
    conditions = [
        {
            "type": "NamesAccepted",
            "status": "True",
            "lastTransitionTime": timestamp,
            "reason": "NoConflicts",
            "message": "no conflicts found",
        },
        {
            "type": "Established",
            "status": "True",
            "lastTransitionTime": timestamp,
            "reason": "InitialNamesAccepted",
            "message": "the initial names have been accepted",
        },
    ]
    stored_versions = _storage_versions(spec)
    status = {"conditions": conditions, "acceptedNames": names, "storedVersions": stored_versions}
    return {
        **definition,
        "spec": {"conversion": {"strategy": "None"}, **spec, "names": names},
        "status": status,
    }


def refresh_definition_status(definition: Document) -> Document:
    """Return a changed CustomResourceDefinition with its new status. Objects may still be stored in
    an earlier version, so that version stays listed.
    """
    spec = definition["spec"]
    status = definition.get("status") or {}
    stored_versions = dict.fromkeys(
        (*(status.get("storedVersions") or ()), *_storage_versions(spec))
    )
    changed = {"acceptedNames": _complete_names(spec), "storedVersions": list(stored_versions)}
    return {**definition, "status": {**status, **changed}}


def _complete_names(spec: Document) -> Document:
    kind = spec["names"]["kind"]
    return {"singular": kind.lower(), "listKind": f"{kind}List", **spec["names"]}


def _storage_versions(spec: Document) -> list[str]:
    return [version["name"] for version in spec["versions"] if version.get("storage")]


def schema_of(spec: Mapping[str, Any], version: str) -> Document:
    """Return the schema of one version of a definition; empty if it has none."""
    name = version.rpartition("/")[2]
    schemas = {item["name"]: item.get("schema") or {} for item in spec["versions"]}
    schema: Document = schemas.get(name, {}).get("openAPIV3Schema") or {}
    return schema


def prune_unknown_fields(
    value: Any, schema: Mapping[str, Any], path: str = ""
) -> tuple[Any, list[str]]:
    """Return a value without the fields that are not in the schema, and the paths of those fields.

    >>> prune_unknown_fields(
    ...     {"a": 1, "b": 2}, {"type": "object", "properties": {"a": {"type": "integer"}}}
    ... )
    ({'a': 1}, ['b'])

    A field with `x-kubernetes-embedded-resource` contains a whole object, whose metadata has the
    usual fields.
    """
    if isinstance(value, list):
        pruned_items = [
            prune_unknown_fields(item, schema.get("items") or {}, f"{path}[{index}]")
            for index, item in enumerate(value)
        ]
        items = [item for item, _ in pruned_items]
        return items, [name for _, names in pruned_items for name in names]
    if not isinstance(value, dict) or "properties" not in schema:
        return value, []
    keeps_all = schema.get("x-kubernetes-preserve-unknown-fields")
    is_root = not path
    is_api_object = is_root or schema.get("x-kubernetes-embedded-resource")
    known_fields = {}
    removed_paths = []
    for name, item in value.items():
        field_path = name if is_root else f"{path}.{name}"
        # The schema never prunes the root's metadata, even if it describes some of it.
        is_root_metadata = is_root and name == "metadata"
        if not is_root and is_api_object and name == "metadata" and isinstance(item, dict):
            known_fields[name] = {
                key: part for key, part in item.items() if key in fields("ObjectMeta")
            }
            removed_paths += [
                f"{field_path}.{key}" for key in item if key not in known_fields[name]
            ]
        elif name in schema["properties"] and not is_root_metadata:
            known_fields[name], removed_below = prune_unknown_fields(
                item, schema["properties"][name], field_path
            )
            removed_paths += removed_below
        elif keeps_all or (is_api_object and name in IMPLICIT_FIELDS):
            known_fields[name] = item
        else:
            removed_paths.append(field_path)
    return known_fields, removed_paths


def apply_schema_defaults(value: Any, schema: Mapping[str, Any]) -> Any:
    """Return a value after filling in the defaults from its schema.

    >>> apply_schema_defaults(
    ...     {"a": {}}, {"properties": {"a": {"properties": {"n": {"default": 3}}}}}
    ... )
    {'a': {'n': 3}}
    """
    if isinstance(value, list):
        return [apply_schema_defaults(item, schema.get("items") or {}) for item in value]
    if not isinstance(value, dict):
        return value
    properties = schema.get("properties") or {}
    # A null counts as absent, unless the schema allows it.
    value = {
        name: item
        for name, item in value.items()
        if item is not None
        or not (child_schema := _find_child_schema(schema, name))
        or child_schema.get("nullable")
    }
    defaults = {
        name: field_schema["default"]
        for name, field_schema in properties.items()
        if "default" in field_schema and name not in value
    }
    return {
        name: apply_schema_defaults(item, _find_child_schema(schema, name))
        for name, item in (value | defaults).items()
    }


def _find_child_schema(schema: Mapping[str, Any], name: str) -> Mapping[str, Any]:
    """Return the schema of an object's field or of a map's value; empty if there is none."""
    child_schema = (schema.get("properties") or {}).get(name, schema.get("additionalProperties"))
    return child_schema if isinstance(child_schema, Mapping) else {}


def problems(value: Any, schema: Mapping[str, Any], path: str = "") -> Iterator[Problem]:
    """Yield every violation of the schema.

    >>> schema = {"properties": {"n": {"type": "integer", "maximum": 10}}}
    >>> [each.message for each in problems({"n": 11}, schema)]
    ['Invalid value: 11: n in body should be less than or equal to 10']
    """
    kind = schema.get("type", "")
    is_allowed_null = schema.get("nullable") and value is None
    skips_type_check = is_allowed_null or schema.get("x-kubernetes-int-or-string")
    if kind in TYPES and not skips_type_check and not _has_type(value, kind):
        actual_type = next((name for name in TYPES if _has_type(value, name)), "null")
        yield Problem(
            path,
            f'Invalid value: "{actual_type}": {path} in body must be of type {kind}: "{actual_type}"',
            "FieldValueTypeInvalid",
        )
        return
    if isinstance(value, str | list):
        yield from _validate_length(value, schema, path)
    if isinstance(value, dict):
        for name in schema.get("required") or ():
            if name not in value:
                yield Problem(
                    f"{path}.{name}" if path else name, "Required value", "FieldValueRequired"
                )
        for name in schema.get("properties") or value:
            # At the root, skip apiVersion and kind, but not metadata: a schema may limit the name.
            is_checked = path or name not in IMPLICIT_FIELDS - {"metadata"}
            if name in value and is_checked and (child_schema := _find_child_schema(schema, name)):
                yield from problems(value[name], child_schema, f"{path}.{name}" if path else name)
    elif isinstance(value, list):
        for index, item in enumerate(value):
            yield from problems(item, schema.get("items") or {}, f"{path}[{index}]")
        yield from _validate_unique_items(value, schema, path)
    else:
        yield from _validate_scalar(value, schema, path)


def _validate_unique_items(
    items: list[Any], schema: Mapping[str, Any], path: str
) -> Iterator[Problem]:
    """Yield an error for each item that is repeated in a list of type `set` or `map`."""
    if schema.get("x-kubernetes-list-type") not in {"set", "map"}:
        return
    keys = schema.get("x-kubernetes-list-map-keys")
    occurrences = Counter[str]()
    for index, item in enumerate(items):
        has_keys = keys and isinstance(item, dict)
        identity = {key: item[key] for key in item if key in (keys or ())} if has_keys else item
        text = json.dumps(identity, ensure_ascii=False, separators=(",", ":"), sort_keys=True)
        occurrences[text] += 1
        # A value is reported once, however often it is repeated.
        if occurrences[text] == 2:
            yield Problem(f"{path}[{index}]", f"Duplicate value: {text}", "FieldValueDuplicate")


def _has_type(value: Any, kind: str) -> bool:
    # Python's bool is a subclass of int, but a JSON boolean is not a number.
    return isinstance(value, TYPES[kind]) and (kind == "boolean") == isinstance(value, bool)


def _validate_length(
    value: str | list[Any], schema: Mapping[str, Any], path: str
) -> Iterator[Problem]:
    """Yield an error for a string or a list that is too long or too short."""
    size = len(value)
    is_text = isinstance(value, str)
    maximum = schema.get("maxLength" if is_text else "maxItems", size)
    minimum = schema.get("minLength" if is_text else "minItems", size)
    if size > maximum and is_text:
        yield Problem(path, f"Too long: may not be more than {maximum} bytes", "FieldValueTooLong")
    elif size > maximum:
        message = f"Too many: {size}: must have at most {maximum} items"
        yield Problem(path, message, "FieldValueTooMany")
    if size < minimum:
        text = json.dumps(value, ensure_ascii=False) if is_text else size
        rule = f"be at least {minimum} chars long" if is_text else f"have at least {minimum} items"
        message = f"Invalid value: {text}: {path} in body should {rule}"
        yield Problem(path, message, "FieldValueInvalid")


def _validate_scalar(value: Any, schema: Mapping[str, Any], path: str) -> Iterator[Problem]:
    """Yield every violation in a single value."""
    is_number = isinstance(value, int | float) and not isinstance(value, bool)
    text = json.dumps(value, ensure_ascii=False)
    for name, flag, relation, is_inside in (
        ("minimum", "exclusiveMinimum", "greater than", operator.gt),
        ("maximum", "exclusiveMaximum", "less than", operator.lt),
    ):
        if not is_number or name not in schema or is_inside(value, schema[name]):
            continue
        # The value is beyond the bound or on it. The latter is wrong only if it is exclusive.
        if schema.get(flag) or value != schema[name]:
            rule = relation if schema.get(flag) else f"{relation} or equal to"
            yield Problem(
                path,
                f"Invalid value: {text}: {path} in body should be {rule} {schema[name]}",
                "FieldValueInvalid",
            )
    if isinstance(value, str) and "pattern" in schema and rejects(schema["pattern"], value):
        yield Problem(
            path,
            f"Invalid value: {text}: {path} in body should match '{schema['pattern']}'",
            "FieldValueInvalid",
        )
    if "enum" in schema and value not in schema["enum"]:
        allowed = ", ".join(json.dumps(choice) for choice in schema["enum"])
        yield Problem(
            path,
            f"Unsupported value: {text}: supported values: {allowed}",
            "FieldValueNotSupported",
        )
