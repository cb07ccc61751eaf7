"""Unknown fields of a document, with the name that was probably meant, and values of the wrong
type.

A misspelled field is the most common error in a manifest, and the hardest to notice. For years
`nodeselector` was silently dropped, and the Pod ran anywhere. Since 1.25, kubectl requests strict
decoding, which reports the path of every unknown field. The errors here also suggest the right name
or place: `tolerations` inside a container belongs to the Pod, `resources.cpu` belongs under
`requests`.

Source: kubernetes, staging/src/k8s.io/apimachinery/pkg/runtime/serializer/json (strict decoding);
API concepts, "Field validation".
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from functools import cache
from typing import Any, NamedTuple

from k8sedu.kube.api.fields import FieldError
from k8sedu.kube.api.scalars import QUANTITY
from k8sedu.kube.api.schema.table import Listed, fields, kinds
from k8sedu.text.spelling import nearest

CLOSE = 0.75
"""The minimum similarity of two names for a suggested spelling."""
DEPTH = 3
"""Number of levels below the neighboring fields that are searched for the right place."""
AMOUNTS = ("cpu", "memory", "storage")
"""Names that belong under `resources`. The schema does not list them, because `requests` and
`limits` accept any key.
"""
MANY = 12
"""Maximum number of allowed names that an error lists; longer lists are left out."""


class Unknown(NamedTuple):
    """An unknown field: its path, and what was probably meant."""

    path: str
    hint: str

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
    return [field for field in examined(document, release) if isinstance(field, Unknown)]


def examined(
    document: Mapping[str, Any], release: int | None = None
) -> Iterator[Unknown | FieldError]:
    """Yield everything in a document that the API rejects: unknown fields, and values of the wrong
    type.

    >>> [
    ...     str(found)
    ...     for found in examined(
    ...         {"apiVersion": "v1", "kind": "Pod", "spec": {"volumes": [{"hostPath": "/data"}]}}
    ...     )
    ... ]
    ['spec.volumes[0].hostPath is "/data", expected a mapping with path, type']
    """
    listed = kinds().get((document.get("apiVersion", ""), document.get("kind", "")))
    if listed is not None:
        yield from _below(document, (_Place("", listed.holds),), release)


def _below(
    found: Mapping[str, Any], way: tuple[_Place, ...], release: int | None
) -> Iterator[Unknown | FieldError]:
    """Yield the errors in an object, whose path and type are the last of the `ancestors`."""
    place = way[-1]
    known = fields(place.type)
    for name, value in found.items() if known else ():
        path = f"{place.path}.{name}" if place.path else name
        field = known.get(name)
        if field is None or not field.is_in(release):
            yield Unknown(path, _hint(name, value, way, release))
        elif value is not None and (type(value) is not str or field.holds):
            yield from _inside(value, field.holds, path, way, release)
    for name, expected in NEEDED.get(place.type, {}).items():
        if not found.get(name):
            yield FieldError(f"{place.path}.{name}", None, expected)


def _inside(
    value: Any, holds: str, path: str, way: tuple[_Place, ...], release: int | None
) -> Iterator[Unknown | FieldError]:
    """Yield the errors inside a field's value: an object, a list, a mapping or a plain value."""
    beginning = holds[:1]  # see `Listed.holds` for the notation
    if beginning == "[" and isinstance(value, list):
        for number, item in enumerate(value):
            yield from _inside(item, holds[1:-1], f"{path}[{number}]", way, release)
    elif beginning == "{" and isinstance(value, dict):
        for key, item in value.items():
            yield from _inside(item, holds[1:-1], f"{path}.{key}", way, release)
    elif beginning.isupper() and isinstance(value, dict):
        yield from _below(value, (*way, _Place(path, holds)), release)
    elif value is not None and beginning != "*" and type(value) not in PLAIN.get(beginning, ()):
        if beginning or not is_amount(path):
            yield FieldError(path, value, _expected(holds))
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


def _expected(holds: str) -> str:
    if holds[:1].isupper():
        names = list(fields(holds))
        return (
            f"a mapping with {', '.join(names)}"
            if len(names) <= MANY
            else f"a mapping with the fields of a {holds}"
        )
    descriptions = {"[": "a list", "{": "a mapping", "#": "a number", "?": "true or false"}
    return descriptions.get(holds[:1], "a text")


# -- suggestions -----------------------------------------------------------------------------------


def _hint(name: str, value: Any, way: tuple[_Place, ...], release: int | None) -> str:
    known = {
        field: listed for field, listed in fields(way[-1].type).items() if listed.is_in(release)
    }
    if moment := _moment(fields(way[-1].type).get(name), release):
        return moment
    if name in AMOUNTS and "resources" in known:
        return f'; did you mean "resources.requests.{name}"?'
    if not _directly_below(name, known) and (spelt := nearest(name, known, cutoff=CLOSE)):
        return f'; did you mean "{spelt}"?'
    if places := _elsewhere(name, value, way, release):
        quoted = " or ".join(f'"{place}"' for place in places)
        return f"; did you mean {quoted}?"
    return f"; expected one of {', '.join(known)}" if len(known) <= MANY else ""


def _directly_below(name: str, known: Mapping[str, Listed]) -> bool:
    """Return whether a neighboring field contains a field with exactly this name. If so, the line
    is not indented far enough, such as `image` next to `containers`.
    """
    return any(name in fields(listed.holds.strip("[]")) for listed in known.values())


def _moment(field: Listed | None, release: int | None) -> str:
    """If the requested release does not have a field, return the part of the message that says
    which releases do.
    """
    if field is None:
        return ""
    if release is not None and release < field.since:
        return f": it is not in Kubernetes 1.{release}; it was added in 1.{field.since}"
    return f": it was removed in Kubernetes 1.{field.until + 1}"


def _elsewhere(name: str, value: Any, way: tuple[_Place, ...], release: int | None) -> list[str]:
    """Return where a field with this name belongs: below its neighbors, or elsewhere in the
    document.
    """
    if mappings := _open_mappings(way[-1].type, value):
        last = way[-1].path.rpartition(".")[2]
        return [f"{last}.{mapping}.{name}" for mapping in mappings]
    for place in reversed(way):
        places = _places(name, place.type, release)
        if 0 < len(places) < 3:
            return [_joined(place.path, candidate) for candidate in places]
    return []


def _open_mappings(type_name: str, value: Any) -> list[str]:
    """If a type contains only lists and mappings, return its mappings that accept any key. One of
    them is probably the right place for an unknown key: `requests` for `cpu`, `matchLabels` for
    `app`.
    """
    known = fields(type_name)
    if isinstance(value, dict | list) or not all(
        field.holds[:1] in {"{", "["} for field in known.values()
    ):
        return []
    return [name for name in reversed(list(known)) if known[name].holds == "{}"]


@cache
def _places(name: str, type_name: str, release: int | None) -> tuple[str, ...]:
    """Return the nearest places below a type that have a field with this name. Of the three lists
    of containers in a Pod, only `containers` is searched.
    """
    level = [_Place("", type_name)]
    for _ in range(DEPTH):
        below = [
            (_joined(place.path, field), listed)
            for place in level
            for field, listed in fields(place.type).items()
            if listed.is_in(release) and field not in {"initContainers", "ephemeralContainers"}
        ]
        if paths := [path for path, _ in below if path.rpartition(".")[2] == name]:
            return tuple(paths)
        level = [
            _Place(f"{path}[]" if listed.holds.startswith("[") else path, listed.holds.strip("[]"))
            for path, listed in below
        ]
    return ()


def _joined(path: str, name: str) -> str:
    return f"{path}.{name}" if path else name
