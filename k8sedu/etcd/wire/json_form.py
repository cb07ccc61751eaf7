r"""Convert requests and responses to JSON data, with etcd's field names and without zero values.

As in protobuf, an absent field has its zero value: an empty value, `count` 0 and `succeeded` false
are omitted. The caller passes the function that encodes keys and values: Latin-1 in transcripts,
base64 in the gateway.

>>> to_json(PutRequest(b"a", b"\xff"))
{'key': 'a', 'value': 'ÿ'}
>>> from_json(PutRequest, {"key": "a", "lease": 7})
PutRequest(key=b'a', value=b'', lease=7, prev_kv=False, ignore_value=False, ignore_lease=False)

Source: the proto3 JSON mapping; etcd 3.5, api/etcdserverpb/rpc.proto (RequestOp, ResponseOp).
"""

from collections.abc import Callable, Iterable, Mapping
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.etcd.api import (
    Compare,
    DeleteRangeRequest,
    DeleteRangeResponse,
    PutRequest,
    PutResponse,
    RangeRequest,
    RangeResponse,
    TxnRequest,
    TxnResponse,
)

REQUEST_OPS = {
    "request_put": PutRequest,
    "request_range": RangeRequest,
    "request_delete_range": DeleteRangeRequest,
    "request_txn": TxnRequest,
}
RESPONSE_OPS = {
    PutResponse: "response_put",
    RangeResponse: "response_range",
    DeleteRangeResponse: "response_delete_range",
    TxnResponse: "response_txn",
}
_OP_NAMES: dict[type, str] = {**RESPONSE_OPS, **{kind: name for name, kind in REQUEST_OPS.items()}}
_OP_LIST_FIELDS = ("success", "failure", "responses")
_BYTES_FIELDS = ("key", "range_end", "value")
_ENUM_ZERO_VALUES = {
    "type": "PUT",
    "sort_order": "NONE",
    "sort_target": "KEY",
    "result": "EQUAL",
    "target": "VERSION",
}
"""The zero value of each enumeration; VERSION is the zero value for the target of a comparison, not
of a sort.
"""


class FormError(K8sEduError, ValueError):
    """The data is not a valid request."""


def latin1(text: bytes) -> str:
    """Decode bytes to a string with one character per byte."""
    return text.decode("latin-1")


def to_json(
    value: Any, *, text: Callable[[bytes], str] = latin1, number: Callable[[int], Any] = int
) -> Any:
    """Convert a request, a response or a part of one to JSON data.

    `text` encodes keys and values, and `number` encodes integers.
    """
    if isinstance(value, bytes):
        return text(value)
    if isinstance(value, int) and not isinstance(value, bool):
        return number(value)
    if not isinstance(value, tuple):
        return value
    names = getattr(value, "_fields", None)
    if names is None:
        return [to_json(item, text=text, number=number) for item in value]
    return {
        name: _field_to_json(name, item, text, number)
        for name, item in zip(names, value, strict=True)
        if not _is_zero(name, item)
    }


def _field_to_json(
    name: str, value: Any, text: Callable[[bytes], str], number: Callable[[int], Any]
) -> Any:
    if name in _OP_LIST_FIELDS:
        return [{_OP_NAMES[type(item)]: to_json(item, text=text, number=number)} for item in value]
    return to_json(
        value.encode() if name in _BYTES_FIELDS and isinstance(value, str) else value,
        text=text,
        number=number,
    )


def _is_zero(name: str, value: Any) -> bool:
    """Return whether the value can be omitted; headers are always written, even empty ones."""
    return name != "header" and (
        not value or (name in _ENUM_ZERO_VALUES and value == _ENUM_ZERO_VALUES[name])
    )


def encode_latin1(text: str) -> bytes:
    """Encode a Latin-1 string to bytes.

    Raises:
        FormError: a character is not in Latin-1.
    """
    try:
        return text.encode("latin-1")
    except UnicodeEncodeError as error:
        raise FormError(
            f"the character {text[error.start]!r} in {text[:40]!r} is not in Latin-1."
        ) from None


def from_json[Request](
    kind: type[Request],
    data: Mapping[str, Any],
    *,
    to_bytes: Callable[[str], bytes] = encode_latin1,
) -> Request:
    """Parse a request of this type.

    Raises:
        FormError: the data is not an object, has an unknown field, or a value of the wrong type.
    """
    if not isinstance(data, Mapping):
        raise FormError(
            f"got {str(data)[:40]!r} for a {kind.__name__}, expected an object with fields."
        )
    fields: dict[str, Any] = kind._field_defaults  # type: ignore[attr-defined]  # every NamedTuple has it, but no type declares it
    values = {}
    for name, item in data.items():
        if name not in fields:
            raise FormError(
                f"unknown field {name!r} in a {kind.__name__}, expected one of {', '.join(fields)}."
            )
        values[name] = _read_field(name, item, fields[name], to_bytes)
    return kind(**values)


def _read_field(name: str, item: Any, zero: Any, to_bytes: Callable[[str], bytes]) -> Any:
    if name == "compare":
        return tuple(
            from_json(Compare, comparison, to_bytes=to_bytes)
            for comparison in _require_list(name, item)
        )
    if name in _OP_LIST_FIELDS:
        return tuple(_read_op(operation, to_bytes) for operation in _require_list(name, item))
    if name in _BYTES_FIELDS and isinstance(item, str):
        return to_bytes(item)
    if isinstance(zero, tuple):
        return tuple(_require_list(name, item))
    if type(item) is not type(zero):
        raise FormError(
            f"got {item!r} as {name!r}, expected a"
            f" {'string' if isinstance(zero, bytes) else type(zero).__name__}."
        )
    return item


def _read_op(item: Any, to_bytes: Callable[[str], bytes]) -> Any:
    name = data = None
    if isinstance(item, dict) and len(item) == 1:
        name, data = next(iter(item.items()))
    if name not in REQUEST_OPS or not isinstance(data, dict):
        raise FormError(
            f"invalid operation {item!r}, expected an object with one of {', '.join(REQUEST_OPS)}."
        )
    return from_json(REQUEST_OPS[name], data, to_bytes=to_bytes)


def _require_list(name: str, item: Any) -> Iterable[Any]:
    if not isinstance(item, list):
        raise FormError(f"got {item!r} as {name!r}, expected a list.")
    return item
