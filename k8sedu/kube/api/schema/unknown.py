"""Unknown fields of a document, with the name that was probably meant, and values of the wrong
type.

A misspelled field is the most common error in a manifest, and the hardest to notice. For years
`nodeselector` was silently dropped, and the Pod ran anywhere. Since 1.25, kubectl requests strict
decoding, which reports the path of every unknown field. The errors here also suggest the right name
or place: `tolerations` inside a container belongs to the Pod, `resources.cpu` belongs under
`requests`.

The schema gives the type of a field as a string, `Listed.holds`: `PodSpec` is an object, `[T]` a
list, `{T}` a mapping, `#` a number, `?` a boolean, `*` anything, and the empty string a string.

Source: kubernetes, staging/src/k8s.io/apimachinery/pkg/runtime/serializer/json (strict decoding);
API concepts, "Field validation".
"""

from collections.abc import Iterator, Mapping
from functools import cache
from typing import Any, NamedTuple

from k8sedu.kube.api.fields import FieldError
from k8sedu.kube.api.scalars import QUANTITY
from k8sedu.kube.api.schema.table import Listed, fields, kinds
from k8sedu.text.spelling import nearest

MIN_SIMILARITY = 0.75
"""The minimum similarity of two names for a suggested spelling."""
DEPTH = 3
"""Number of levels below the neighboring fields that are searched for the right place."""
AMOUNTS = ("cpu", "memory", "storage")
"""Names that belong under `resources`. The schema does not list them, because `requests` and
`limits` accept any key.
"""
MAX_LISTED_NAMES = 12
"""Maximum number of allowed names that an error lists; longer lists are left out."""


class Unknown(NamedTuple):
    """An unknown field: its path, and what was probably meant."""

    path: str
    hint: str
    """The end of the message, such as `; did you mean "image"?`; it may be empty."""

    @property
    def sentence(self) -> str:
        """The error message of the API server, followed by the suggestion."""
        return f'unknown field "{self.path}"{self.hint}'


class _Place(NamedTuple):
    """One of the mappings that contain a field, with its path and its type."""

    path: str
    type: str


def unknown_fields(document: Mapping[str, Any], release: int | None = None) -> list[Unknown]:
    """Return the unknown fields in the order of the document, or none if the kind is unknown.

    >>> spec = {"nodeselector": {}, "containers": [{"resources": {"cpu": 1}, "tolerations": []}]}
    >>> for found in unknown_fields({"apiVersion": "v1", "kind": "Pod", "spec": spec}):
    ...     print(found.sentence)
    unknown field "spec.nodeselector"; did you mean "nodeSelector"?
    unknown field "spec.containers[0].resources.cpu"; did you mean "resources.requests.cpu" or
    "resources.limits.cpu"?
    unknown field "spec.containers[0].tolerations"; did you mean "spec.tolerations"?
    """
    return [field for field in find_schema_errors(document, release) if isinstance(field, Unknown)]


def find_schema_errors(
    document: Mapping[str, Any], release: int | None = None
) -> Iterator[Unknown | FieldError]:
    """Yield everything in a document that the API rejects: unknown fields, and values of the wrong
    type.

    >>> [
    ...     str(found)
    ...     for found in find_schema_errors(
    ...         {"apiVersion": "v1", "kind": "Pod", "spec": {"volumes": [{"hostPath": "/data"}]}}
    ...     )
    ... ]
    ['spec.volumes[0].hostPath is "/data", expected a mapping with path, type']
    """
    entry = kinds().get((document.get("apiVersion", ""), document.get("kind", "")))
    if entry is not None:
        yield from _check_object(document, (_Place("", entry.holds),), release)


def _check_object(
    mapping: Mapping[str, Any], ancestors: tuple[_Place, ...], release: int | None
) -> Iterator[Unknown | FieldError]:
    """Yield the errors in an object, whose path and type are the last of the `ancestors`."""
    place = ancestors[-1]
    schema_fields = fields(place.type)
    # If the schema lists no fields for a type, its content is not checked.
    for name, value in mapping.items() if schema_fields else ():
        path = f"{place.path}.{name}" if place.path else name
        field = schema_fields.get(name)
        if field is None or not field.is_in(release):
            yield Unknown(path, _suggest_fix(name, value, ancestors, release))
        elif value is not None and (type(value) is not str or field.holds):
            # Null is always accepted, and a string in a string field needs no further check.
            yield from _check_value(value, field.holds, path, ancestors, release)
    for name, expected in NEEDED.get(place.type, {}).items():
        if not mapping.get(name):
            yield FieldError(f"{place.path}.{name}", None, expected)


def _check_value(
    value: Any, type_name: str, path: str, ancestors: tuple[_Place, ...], release: int | None
) -> Iterator[Unknown | FieldError]:
    """Yield the errors inside a field's value: an object, a list, a mapping or a plain value."""
    type_prefix = type_name[:1]
    if type_prefix == "[" and isinstance(value, list):
        for index, item in enumerate(value):
            yield from _check_value(item, type_name[1:-1], f"{path}[{index}]", ancestors, release)
    elif type_prefix == "{" and isinstance(value, dict):
        for key, item in value.items():
            yield from _check_value(item, type_name[1:-1], f"{path}.{key}", ancestors, release)
    elif type_prefix.isupper() and isinstance(value, dict):
        yield from _check_object(value, (*ancestors, _Place(path, type_name)), release)
    elif value is not None and type_prefix != "*" and type(value) not in PLAIN.get(type_prefix, ()):
        # The type is wrong, except for a quantity: the schema says string, but a number will do.
        if type_prefix or not is_amount(path):
            yield FieldError(path, value, _describe_type(type_name))
        elif type(value) not in {int, float}:
            yield FieldError(path, value, QUANTITY)


def is_amount(path: str) -> bool:
    """Return whether the field contains a quantity.

    >>> (
    ...     is_amount("spec.containers[0].resources.requests.cpu"),
    ...     is_amount("spec.containers[0].image"),
    ... )
    (True, False)
    """
    # The last three parts also cover a key that has a dot: `limits.nvidia.com/gpu`.
    return not QUANTITIES.isdisjoint(path.split(".")[-3:])


NEEDED: Mapping[str, Mapping[str, str]] = {
    "NodeSelectorRequirement": {"operator": "one of In, NotIn, Exists, DoesNotExist, Gt, Lt"},
    "LabelSelectorRequirement": {"operator": "one of In, NotIn, Exists, DoesNotExist"},
    "TopologySpreadConstraint": {"whenUnsatisfiable": "DoNotSchedule or ScheduleAnyway"},
}
"""Required fields with a fixed set of values: type → field → the allowed values."""

PLAIN: Mapping[str, tuple[type, ...]] = {"": (str,), "#": (int,), "?": (bool,)}
"""The Python types that a plain field accepts."""
QUANTITIES = frozenset(
    (
        "requests",
        "limits",
        "capacity",
        "allocatable",
        "hard",
        "used",
        "default",
        "defaultRequest",
        "max",
        "min",
        "maxLimitRequestRatio",
        "overhead",
        "sizeLimit",
        "divisor",
        "averageValue",
        "target",
    )
)
"""Fields that contain quantities, directly or in a mapping. The schema lists them as strings, but
numbers are allowed as well.
"""


def _describe_type(type_name: str) -> str:
    if type_name[:1].isupper():
        names = list(fields(type_name))
        return (
            f"a mapping with {', '.join(names)}"
            if len(names) <= MAX_LISTED_NAMES
            else f"a mapping with the fields of a {type_name}"
        )
    descriptions = {"[": "a list", "{": "a mapping", "#": "a number", "?": "true or false"}
    return descriptions.get(type_name[:1], "a text")


# -- suggestions -----------------------------------------------------------------------------------


def _suggest_fix(name: str, value: Any, ancestors: tuple[_Place, ...], release: int | None) -> str:
    siblings = {
        field: entry for field, entry in fields(ancestors[-1].type).items() if entry.is_in(release)
    }
    if availability := _describe_availability(fields(ancestors[-1].type).get(name), release):
        return availability
    if name in AMOUNTS and "resources" in siblings:
        return f'; did you mean "resources.requests.{name}"?'
    if not _is_field_of_sibling(name, siblings) and (
        spelling := nearest(name, siblings, cutoff=MIN_SIMILARITY)
    ):
        return f'; did you mean "{spelling}"?'
    if places := _find_intended_paths(name, value, ancestors, release):
        quoted = " or ".join(f'"{place}"' for place in places)
        return f"; did you mean {quoted}?"
    return f"; expected one of {', '.join(siblings)}" if len(siblings) <= MAX_LISTED_NAMES else ""


def _is_field_of_sibling(name: str, siblings: Mapping[str, Listed]) -> bool:
    """Return whether a neighboring field contains a field with exactly this name. If so, the line
    is not indented far enough, such as `image` next to `containers`.
    """
    return any(name in fields(entry.holds.strip("[]")) for entry in siblings.values())


def _describe_availability(field: Listed | None, release: int | None) -> str:
    """If the requested release does not have a field, return the part of the message that says
    which releases do.
    """
    if field is None:
        return ""
    if release is not None and release < field.since:
        return f": it is not in Kubernetes 1.{release}; it was added in 1.{field.since}"
    return f": it was removed in Kubernetes 1.{field.until + 1}"


def _find_intended_paths(
    name: str, value: Any, ancestors: tuple[_Place, ...], release: int | None
) -> list[str]:
    """Return where a field with this name belongs: below its neighbors, or elsewhere in the
    document.
    """
    if mappings := _list_open_mappings(ancestors[-1].type, value):
        parent_name = ancestors[-1].path.rpartition(".")[2]
        return [f"{parent_name}.{mapping}.{name}" for mapping in mappings]
    for place in reversed(ancestors):
        places = _find_nearest_paths(name, place.type, release)
        # With three or more candidates, a suggestion would only be a guess.
        if 0 < len(places) < 3:
            return [_join_path(place.path, candidate) for candidate in places]
    return []


def _list_open_mappings(type_name: str, value: Any) -> list[str]:
    """If a type contains only lists and mappings, return its mappings that accept any key. One of
    them is probably the right place for an unknown key: `requests` for `cpu`, `matchLabels` for
    `app`.
    """
    schema_fields = fields(type_name)
    if isinstance(value, dict | list) or not all(
        field.holds[:1] in {"{", "["} for field in schema_fields.values()
    ):
        return []
    # In reverse order, `requests` comes before `limits`.
    return [name for name in reversed(list(schema_fields)) if schema_fields[name].holds == "{}"]


@cache
def _find_nearest_paths(name: str, type_name: str, release: int | None) -> tuple[str, ...]:
    """Return the nearest places below a type that have a field with this name. Of the three lists
    of containers in a Pod, only `containers` is searched.
    """
    level = [_Place("", type_name)]
    for _ in range(DEPTH):
        children = [
            (_join_path(place.path, field), entry)
            for place in level
            for field, entry in fields(place.type).items()
            if entry.is_in(release) and field not in {"initContainers", "ephemeralContainers"}
        ]
        if paths := [path for path, _ in children if path.rpartition(".")[2] == name]:
            return tuple(paths)
        level = [
            _Place(f"{path}[]" if entry.holds.startswith("[") else path, entry.holds.strip("[]"))
            for path, entry in children
        ]
    return ()


def _join_path(path: str, name: str) -> str:
    return f"{path}.{name}" if path else name
