"""Convert facts to JSON data and back, by the types of their fields."""

from collections.abc import Callable, Mapping
from functools import cache
from types import UnionType
from typing import Any, get_args, get_origin, get_type_hints

from k8sedu.homework.marking.results import Result, as_json, from_json
from k8sedu.homework.record.facts import Fact, Matter
from k8sedu.homework.remarks import Kind, Remark, kind_of

FACT_TYPES = {kind.__name__: kind for kind in Fact.__subclasses__()}
PLAIN_TYPES = (str, int, float, bool, Any)

_field_types: Callable[[Any], dict[str, Any]] = cache(get_type_hints)


def encode(value: Any, kind: Any) -> Any:
    """Return a value of this type as JSON data."""
    if value is None or kind in PLAIN_TYPES or kind is Matter:
        return value
    if kind is Remark:
        return {"text": value, "kind": kind_of(value)}
    if kind is Result:
        return as_json(value)
    if get_origin(kind):
        return _convert_items(value, kind, encode)
    return {name: encode(getattr(value, name), inner) for name, inner in _field_types(kind).items()}


def decode(data: Any, kind: Any) -> Any:
    """Return the value of this type that `encode` has converted."""
    if data is None or kind in PLAIN_TYPES:
        return data
    if kind is Matter:
        return Matter(data)
    if kind is Remark:
        return Remark(data["text"], Kind(data["kind"]))
    if kind is Result:
        return from_json(data, "a verdict")
    if get_origin(kind):
        return _convert_items(data, kind, decode)
    types = _field_types(kind)
    return kind(**{name: decode(inner, types[name]) for name, inner in data.items()})


def _convert_items(value: Any, kind: Any, convert: Callable[[Any, Any], Any]) -> Any:
    """Convert an `X | None`, a `Mapping[str, X]` or a `tuple[X, ...]`."""
    first, second = get_args(kind)
    if get_origin(kind) is UnionType:
        return convert(value, first)
    if get_origin(kind) is Mapping:
        return {key: convert(item, second) for key, item in value.items()}
    return tuple(convert(item, first) for item in value)
