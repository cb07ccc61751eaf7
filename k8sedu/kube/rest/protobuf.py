"""Decode objects that a client sends as protobuf, such as those from `kubectl create deployment`
and helm.

A body begins with four bytes, `k8s` and a zero. They are followed by a message with the kind and
the encoded object. `protobuf.txt` lists the fields of every kind with their numbers. The result is
the same document as from JSON, so the other modules do not depend on the format.

One difference remains: Go writes a plain number, string or boolean even when it is not set. So a
zero is left out here if Go also omits it from JSON.

Source: kubernetes, staging/src/k8s.io/apimachinery/pkg/runtime/serializer/protobuf/doc.go; the
numbers: `.ci/list_protobuf.py`.
Left out: encoding. Every client accepts JSON as the response.
"""

import base64
import re
from collections.abc import Mapping
from functools import cache
from json import JSONDecodeError
from pathlib import Path
from typing import Any, NamedTuple

from k8sedu.etcd.wire.protobuf import BYTES, UINT64, ProtobufError, fields
from k8sedu.kube.api.errors import BadRequestError
from k8sedu.kube.api.schema.go_types import index_struct_fields, type_of
from k8sedu.kube.api.times import to_text
from k8sedu.text.json_input import loads

MAGIC = b"k8s\0"
_FIELD = re.compile(r"(\w+)=(\d+)([\[{]?)([\^:#?*]?)([\w/.]*)[\]}]?")
"""A field in `protobuf.txt`, such as `containers=2[:Container]`. The groups are its name, number,
collection, kind and type; see `Field`.
"""


class Field(NamedTuple):
    """A field of a message: its name in JSON, its type, and whether it is a list or a mapping."""

    name: str
    collection: str
    """`[` for a list, `{` for a mapping, or empty."""
    kind: str
    """`:` message, `^` inlined message, `#` integer, `?` boolean, `*` bytes; empty for a string."""
    type: str
    """The name of the message, if the field contains one."""


def read(body: bytes) -> dict[str, Any]:
    """Decode an object from protobuf.

    >>> read(
    ...     bytes.fromhex("6b387300 0a0f 0a02 7631 1209 4e616d657370616365 1208 0a06 0a04 73686f70")
    ... )
    {'apiVersion': 'v1', 'kind': 'Namespace', 'metadata': {'name': 'shop'}}

    Raises:
        BadRequestError: the body is not a valid message, or its kind is not in `protobuf.txt`.
    """
    if not body.startswith(MAGIC):
        raise BadRequestError(
            "the body does not begin with the four bytes of protobuf, expected an object from a"
            " Kubernetes client"
        )
    try:
        # Field 1 of the envelope has the version and kind, and field 2 the object.
        envelope = _split_by_field_number(body[len(MAGIC) :])
        type_meta = {number: item.decode() for number, _, item, _ in fields(envelope.get(1, b""))}
        version = type_meta.get(1, "")
        kind = type_meta.get(2, "")
        return {
            "apiVersion": version,
            "kind": kind,
            **_decode_message(_find_message_name(version, kind), envelope.get(2, b"")),
        }
    except (ProtobufError, JSONDecodeError, UnicodeDecodeError) as error:
        raise BadRequestError(f"the body is not a protobuf message: {error}") from None


def _find_message_name(version: str, kind: str) -> str:
    """Return the name of the protobuf message for a kind, such as `apps/v1.Deployment`."""
    # A package has the short name of its group: rbac.authorization.k8s.io/v1 becomes rbac/v1.
    short_version = re.sub(
        r"\.(?:authorization\.|authentication\.|networking\.|storage\.|apiserver\.)?k8s\.io/",
        "/",
        version,
    )
    # Kinds such as DeleteOptions are valid in every version, but declared only in meta/v1.
    candidates = (
        [f"core/{version}", short_version, "meta/v1"]
        if "/" not in version
        else [short_version, "meta/v1"]
    )
    package = next(
        (candidate for candidate in candidates if f"{candidate}.{kind}" in _load_declarations()),
        None,
    )
    if package is None:
        raise BadRequestError(
            f'no matches for kind "{kind}" in version "{version}" as protobuf, expected the object'
            " as JSON"
        )
    return f"{package}.{kind}"


def _decode_message(message: str, data: bytes) -> dict[str, Any]:
    """Return a message as a document."""
    fields_by_number = _parse_fields(message)
    message_values: dict[str, Any] = {}
    package, _, name = message.rpartition(".")
    go_fields = index_struct_fields(type_of(package, name))
    for number, wire, item, _ in fields(data):
        field = fields_by_number.get(number)
        if field is None:
            continue
        if field.collection == "[":
            message_values.setdefault(field.name, []).append(
                _decode_value(field, item, package, wire)
            )
        elif field.collection == "{":
            entry = _split_by_field_number(item)  # the key is field 1, and the value field 2
            zero_value = 0 if field.kind == "#" else b""
            value = _decode_value(field, entry.get(2, zero_value), package, wire)
            key = entry.get(1, b"").decode()
            message_values.setdefault(field.name, {})[key] = value
        elif field.kind == "^":  # an inlined message, whose fields belong to this one in JSON
            message_values |= _decode_message(_qualify_name(field.type, package), item)
        else:
            value = _decode_value(field, item, package, wire)
            omits_zero = field.name in go_fields and go_fields[field.name].omits_zero
            if value or not omits_zero:
                message_values[field.name] = value
    return {name: value for name, value in message_values.items() if value is not None}


def _qualify_name(name: str, package: str) -> str:
    return name if "/" in name else f"{package}.{name}"


def _decode_value(field: Field, item: Any, package: str, wire: int) -> Any:
    """Return a field's value as in JSON. `Field.kind` explains the symbols."""
    if field.kind == ":":
        name = field.type.rpartition(".")[2]
        return (
            SPECIAL[name](item)
            if name in SPECIAL
            else _decode_message(_qualify_name(field.type, package), item)
        )
    if wire == BYTES and field.kind == "*":
        return base64.b64encode(item).decode()
    if field.kind == "?":
        return bool(item)
    if field.kind == "#":
        return item - UINT64 if item >= UINT64 // 2 else item  # two's complement
    return item.decode()


# -- messages that are one value in JSON -----------------------------------------------------------


def _split_by_field_number(data: bytes) -> Mapping[int, Any]:
    return {number: item for number, _, item, _ in fields(data)}


def _decode_time(data: bytes) -> str | None:
    """Return a timestamp; None if it is not set."""
    seconds = _split_by_field_number(data).get(1)
    return to_text(1000 * (seconds - UNIX_S)) if seconds else None


UNIX_S = 1_767_225_600
"""Seconds from 1970 to the start of simulated time."""


def _decode_int_or_string(data: bytes) -> int | str:
    # Field 1 tells the type; field 2 has the number, and field 3 the string.
    parts = _split_by_field_number(data)
    is_string = parts.get(1)
    return parts.get(3, b"").decode() if is_string else int(parts.get(2, 0))


def _decode_raw_json(data: bytes) -> Any:
    return loads((_split_by_field_number(data).get(1) or b"null").decode())


SPECIAL: dict[str, Any] = {
    "Time": _decode_time,
    "MicroTime": _decode_time,
    "IntOrString": _decode_int_or_string,
    "RawExtension": _decode_raw_json,
    "FieldsV1": _decode_raw_json,
    "Quantity": lambda data: _split_by_field_number(data).get(1, b"").decode(),
    "ExtraValue": lambda data: [item.decode() for _, _, item, _ in fields(data)],
}
"""Name of a message that is one value in JSON → the function that decodes it."""


# -- protobuf.txt ----------------------------------------------------------------------------------


@cache
def _load_declarations() -> Mapping[str, str]:
    """Return the name of each message in `protobuf.txt` → the text that declares its fields."""
    text = (Path(__file__).parent / "protobuf.txt").read_text(encoding="utf-8")
    return {
        line.partition(" ")[0]: line.partition(" ")[2]
        for line in text.splitlines()
        if line and not line.startswith("#")
    }


def messages() -> list[tuple[str, str]]:
    """Return the version and the name of each message."""
    return [
        (version, name)
        for version, _, name in (line.rpartition(".") for line in _load_declarations())
    ]


@cache
def _parse_fields(message: str) -> Mapping[int, Field]:
    """Return the fields of a message, by number."""
    by_number = {}
    for declaration in _load_declarations().get(message, "").split():
        if match := _FIELD.fullmatch(declaration):
            name, number, collection, kind, type_name = match.groups()
            by_number[int(number)] = Field(name, collection, kind, type_name)
    return by_number
