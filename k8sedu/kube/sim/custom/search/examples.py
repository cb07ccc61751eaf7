"""An example of a custom resource, and the changes that a person could make to it.

The search needs an object to begin with. Its fields follow from the schema in the definition: a
default, an `example`, the first value of an `enum`, or else a small value that the schema allows.
The changes are the same as in Acto: one field at a time gets a different value, and later its old
value again. The edges are the changes that authors forget: a field is left out, or a number is 0.

Source: Acto (SOSP 2023), section 3.2, "Generating state transitions".
Left out: lists with several items, and fields that depend on each other (rules in CEL). Pass a
manifest for such a kind.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import Any, NamedTuple

from k8sedu.kube.api.patches import merge
from k8sedu.kube.validation.custom_resources import problems

type Document = dict[str, Any]
TEXTS = ("1", "2", "a", "b", "1Gi", "2Gi", "1.0.0", "2.0.0", "*/5 * * * *", "https://example.com")
"""Strings to try for a field, until one matches its pattern."""
PERIOD_S = 10
"""The value of a field such as `periodSeconds`. By convention, the name of such a field ends with
the unit.
"""


class Change(NamedTuple):
    """One field with a new value. None removes the field."""

    path: tuple[str, ...]
    value: Any

    def patch(self) -> Document:
        """Return the change as a merge patch.

        >>> Change(("spec", "size"), 3).patch()
        {'spec': {'size': 3}}
        """
        patch = self.value
        for name in reversed(self.path):
            patch = {name: patch}
        return dict(patch)


def example(schema: Mapping[str, Any], name: str = "") -> Any:
    """Return a value that the schema allows, with all its fields.

    >>> size = {"type": "integer", "minimum": 2}
    >>> example({"type": "object", "properties": {"size": size, "name": {}}})
    {'size': 2, 'name': '1'}
    """
    for keyword in ("default", "example"):
        if keyword in schema:
            return schema[keyword]
    if schema.get("enum"):
        return schema["enum"][0]
    kind = schema.get("type", "string")
    if kind == "object":
        # the keys of `limits` and `requests` must be the names of resources
        key = "cpu" if name in {"limits", "requests", "resources"} else "a"
        return {
            field: example(field_schema, field)
            for field, field_schema in _map_field_schemas(schema, (key,)).items()
        }
    if kind == "array":
        return [example(schema.get("items") or {})] * int(schema.get("minItems", 0))
    if kind == "boolean":
        return False
    if kind in {"integer", "number"} or schema.get("x-kubernetes-int-or-string"):
        number = max(PERIOD_S if is_period(name) else 1, schema.get("minimum", 0))
        return min(number, schema.get("maximum", number))
    return next((text for text in TEXTS if not list(problems(text, schema))), TEXTS[0])


def _map_field_schemas(schema: Mapping[str, Any], keys: Iterable[str]) -> Mapping[str, Any]:
    """Return the schema of each field of an object, or of these keys if the object is a map."""
    field_schema = schema.get("additionalProperties")
    if isinstance(field_schema, Mapping):
        return dict.fromkeys(keys, field_schema)
    return schema.get("properties") or {}


def is_period(name: str) -> bool:
    """Return whether a field is a duration, which the search does not change."""
    return name.endswith(("Seconds", "Minutes", "Hours", "Days"))


def changes(
    value: Any, schema: Mapping[str, Any], path: tuple[str, ...] = ("spec",)
) -> Iterator[Change]:
    """Yield a change for each field. A number becomes larger if the schema allows it.

    >>> inner = {"size": {"type": "integer"}, "version": {"type": "string"}}
    >>> for change in changes({"size": 1, "version": "1"}, {"properties": inner}):
    ...     change.patch()
    {'spec': {'size': 3}}
    {'spec': {'version': '2'}}
    """
    if isinstance(value, dict):
        for field, field_schema in _map_field_schemas(schema, value).items():
            if field in value and not is_period(field):
                yield from changes(value[field], field_schema, (*path, field))
        return
    for candidate in _suggest_values(value, schema):
        if candidate != value and not list(problems(candidate, schema)):
            yield Change(path, candidate)
            return


def find_edge_cases(spec: Any, schema: Mapping[str, Any]) -> Iterator[Change]:
    """Yield the changes that remove an optional field or a key, set a number to 0, or fill or
    empty a list.

    A schema without any `required` does not say which fields its author considers optional. Its
    numbers and strings therefore stay.

    >>> inner = {"size": {"type": "integer"}, "note": {"type": "string"}}
    >>> for edge in find_edge_cases(
    ...     {"size": 1, "note": "1"}, {"properties": inner, "required": ["size"]}
    ... ):
    ...     edge.patch()
    {'spec': {'size': 0}}
    {'spec': {'note': None}}
    """
    for edge in _generate_edge_cases(
        spec, schema, ("spec",), is_strict=_has_required_fields(schema)
    ):
        patched_spec = merge({"spec": spec}, edge.patch())["spec"]
        if not list(problems(patched_spec, schema)):
            yield edge


def _has_required_fields(schema: Mapping[str, Any]) -> bool:
    """Return whether a schema, or that of one of its fields, has required fields."""
    field_schemas = (schema.get("properties") or {}).values()
    return "required" in schema or any(map(_has_required_fields, field_schemas))


def _generate_edge_cases(
    value: Any, schema: Mapping[str, Any], path: tuple[str, ...], *, is_strict: bool
) -> Iterator[Change]:
    """Yield the edge cases of a value, including those that the schema forbids. With `is_strict`,
    any field may be removed; otherwise, only lists, maps and the entries of maps.
    """
    if isinstance(value, dict):
        for field, field_schema in _map_field_schemas(schema, value).items():
            if field not in value:
                continue
            is_collection = (
                field_schema.get("type") == "array" or "additionalProperties" in field_schema
            )
            is_removable = is_strict or is_collection or "additionalProperties" in schema
            yield from _generate_edge_cases(
                value[field], field_schema, (*path, field), is_strict=is_strict
            )
            # The API server would fill in a field with a default again.
            if is_removable and "default" not in field_schema:
                yield Change((*path, field), None)
    elif isinstance(value, list):
        items = schema.get("items") or {}
        if value:
            yield Change(path, value[:-1])
        elif items.get("type") not in {"object", "array"}:
            yield Change(path, [example(items)])
    elif type(value) in {int, float} and value and not is_period(path[-1]):
        yield Change(path, 0)


def _suggest_values(value: Any, schema: Mapping[str, Any]) -> Iterator[Any]:
    """Yield possible new values for a field, starting with the best one."""
    yield from schema.get("enum") or ()
    if isinstance(value, bool):
        yield not value
    elif isinstance(value, int | float):
        yield from (value + 2, value + 1, value - 1)
    elif isinstance(value, str) and "enum" not in schema:
        yield from TEXTS
