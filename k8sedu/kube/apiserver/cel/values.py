"""The types and values of CEL, and how a schema gives them to the fields of an object.

In JSON, `1` and `"90s"` are a number and a string. The schema says that one is a double and the
other a duration. Values are plain Python: a duration is a `timedelta`, and an object is a `dict`.

Source: kubernetes.io/docs/reference/using-api/cel, "Type system integration" and "Escaping".
"""

import base64
import re
from collections.abc import Callable, Mapping
from datetime import UTC, datetime, timedelta
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError

type Schema = Mapping[str, Any]
MISSING = 'CEL expressions need the package "cel-python"; `k8sedu doctor` says how to install it'
NO_OVERLOAD = "no such overload"
RESERVED = re.compile(
    "true|false|null|in|as|break|const|continue|else|for|function|if|import|let|loop|package"
    "|namespace|return|var|void|while"
)
ESCAPES = {"__": "__underscores__", ".": "__dot__", "-": "__dash__", "/": "__slash__"}
SECONDS = {"ns": 1e-9, "us": 1e-6, "µs": 1e-6, "ms": 1e-3, "s": 1, "m": 60, "h": 3600}


class CelError(K8sEduError, ValueError):
    """An expression cannot be compiled or evaluated."""


class UnsupportedError(CelError):
    """A real server may be able to evaluate an expression, but this one is not."""


class NoCelError(UnsupportedError):
    """The package that parses expressions is not installed."""

    def __init__(self) -> None:
        super().__init__(MISSING)


class Type(NamedTuple):
    """A type, such as `int`, `list(string)` or an object with its fields."""

    name: str
    parts: tuple[Type, ...] = ()
    """The item type of a list or an optional, or the key and value types of a map."""
    fields: Mapping[str, Type] | None = None
    """The fields of an object; None for any other type."""

    def __str__(self) -> str:
        return f"{self.name}({', '.join(map(str, self.parts))})" if self.parts else self.name


DYN = Type("dyn")
"""The type of a value that is known only when the expression is evaluated."""
BOOL = Type("bool")
INT = Type("int")
STRING = Type("string")


class Maybe(tuple[Any, ...]):
    """An optional, such as the result of `self.?name`: one value or none."""

    __slots__ = ()


class Unordered(list[Any]):
    """A list of type `set` or `map`, which equals the same items in any order."""

    __hash__ = None

    def __eq__(self, other: object) -> bool:
        return isinstance(other, list) and len(self) == len(other) and all(x in self for x in other)


def duration(text: str, units: Mapping[str, float] = SECONDS) -> timedelta:
    """Parse a duration in Go's format.

    >>> duration("-1.5h30s").total_seconds()
    -5430.0
    """
    # One number with its unit, such as `1.5h`.
    part = rf"(\d+(?:\.\d*)?|\.\d+)({'|'.join(units)})"
    if not re.fullmatch(f"[-+]?(0|({part})+)", text):
        raise ValueError(text)
    seconds = sum(float(number) * units[unit] for number, unit in re.findall(part, text))
    return timedelta(seconds=-seconds if text.startswith("-") else seconds)


def timestamp(text: str) -> datetime:
    """Parse a date or a time of RFC 3339; without a zone, it is in UTC."""
    moment = datetime.fromisoformat(text.upper())
    return moment.replace(tzinfo=moment.tzinfo or UTC).astimezone(UTC)


STRING_FORMATS: Mapping[str, tuple[str, Callable[[str], Any]]] = {
    "duration": ("duration", lambda text: duration(text, {**SECONDS, "d": 86_400, "w": 604_800})),
    "date": ("timestamp", timestamp),
    "date-time": ("timestamp", timestamp),
    "byte": ("bytes", lambda text: base64.b64decode(text.replace("-", "+").replace("_", "/"))),
}
"""The `format` of a string → its type, and the function that reads it."""
SCALARS = {"boolean": BOOL, "integer": INT, "number": Type("double"), "string": STRING}


def spellings(name: str) -> tuple[str, ...]:
    """Return the names of a field in an expression.

    >>> spellings("max-size"), spellings("namespace")
    (('max__dash__size',), ('__namespace__', 'namespace'))
    """
    if RESERVED.fullmatch(name):
        return f"__{name}__", name
    return (re.sub("__|[-./]", lambda match: ESCAPES[match[0]], name),)


def properties(schema: Schema) -> Mapping[str, Schema]:
    """Return the fields that rules can see. Of a resource's metadata, they see only the name."""
    declared = schema.get("properties") or {}
    if not schema.get("x-kubernetes-embedded-resource"):
        return declared
    string = {"type": "string"}
    metadata = {"type": "object", "properties": {"name": string, "generateName": string}}
    return {**declared, "apiVersion": string, "kind": string, "metadata": metadata}


def type_of(schema: Schema) -> Type:
    """Return the type of the values that a schema describes.

    >>> print(type_of({"type": "array", "items": {"type": "string", "format": "date-time"}}))
    list(timestamp)
    """
    kind = schema.get("type", "")
    if kind == "array":
        return Type("list", (type_of(schema.get("items") or {}),))
    if kind == "object" and isinstance(values := schema.get("additionalProperties"), Mapping):
        return Type("map", (STRING, type_of(values)))
    if kind == "object":
        fields = {name: type_of(part) for name, part in properties(schema).items()}
        return Type(
            kind, (), {spelling: fields[name] for name in fields for spelling in spellings(name)}
        )
    if kind == "string" and schema.get("format") in STRING_FORMATS:
        type_name, _ = STRING_FORMATS[schema["format"]]
        return Type(type_name)
    return DYN if schema.get("x-kubernetes-int-or-string") else SCALARS.get(kind, DYN)


def to_cel_value(value: Any, schema: Schema) -> Any:
    """Return a JSON value as an expression sees it. A field that is null counts as absent.

    >>> to_cel_value(
    ...     {"max-load": 1, "note": None}, {"properties": {"max-load": {"type": "number"}}}
    ... )
    {'max__dash__load': 1.0}
    """
    if isinstance(value, list):
        items = [to_cel_value(item, schema.get("items") or {}) for item in value]
        return Unordered(items) if schema.get("x-kubernetes-list-type") in {"set", "map"} else items
    if isinstance(value, dict) and isinstance(schema.get("additionalProperties"), Mapping):
        return {
            key: to_cel_value(item, schema["additionalProperties"]) for key, item in value.items()
        }
    if isinstance(value, dict) and (fields := properties(schema)):
        present = {
            name: to_cel_value(item, fields.get(name, {}))
            for name, item in value.items()
            if item is not None
        }
        return {spelling: item for name, item in present.items() for spelling in spellings(name)}
    try:
        if isinstance(value, str) and schema.get("format") in STRING_FORMATS:
            _, parse = STRING_FORMATS[schema["format"]]
            return parse(value)
        return float(value) if type(value) is int and schema.get("type") == "number" else value
    except ValueError, OverflowError:
        # The error takes the value's place, and is raised only if an expression reads this field.
        return UnsupportedError(f'cannot read "{value}" as {type_of(schema)}')
