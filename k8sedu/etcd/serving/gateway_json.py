r"""The JSON of etcd's gateway, for requests from `curl` and their responses.

The gateway uses protobuf's JSON format: keys and values are in base64, 64-bit integers are strings
(JavaScript would round them), enumerations are names, and zero values are omitted. Requests are
read leniently: integers and enumerations can be numbers, names can be in camel case, and unknown
fields are ignored.

>>> read_request("/v3/kv/put", {"key": "YQ==", "value": "MQ==", "lease": "7"})
PutRequest(key=b'a', value=b'1', lease=7, prev_kv=False, ignore_value=False, ignore_lease=False)
>>> write(api.PutRequest(b"a", b"1", 7))
{'key': 'YQ==', 'value': 'MQ==', 'lease': '7'}

Source: etcd 3.5, api/etcdserverpb/rpc.proto (google.api.http); grpc-gateway 1.16
(runtime/errors.go); protobuf.dev (JSON mapping).
"""

import binascii
import json
import re
from base64 import b64decode, b64encode
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from k8sedu.etcd import api, concurrency_api
from k8sedu.etcd.cluster_api import MemberListRequest, MoveLeaderRequest
from k8sedu.etcd.errors import INVALID_ARGUMENT, EtcdError
from k8sedu.etcd.store.txn import FIELDS
from k8sedu.etcd.wire.json_form import REQUEST_OPS, to_json

ROUTES: dict[str, Any] = {
    "kv/put": api.PutRequest,
    "kv/range": api.RangeRequest,
    "kv/deleterange": api.DeleteRangeRequest,
    "kv/txn": api.TxnRequest,
    "kv/compaction": api.CompactionRequest,
    "lease/grant": api.LeaseGrantRequest,
    "lease/revoke": api.LeaseRevokeRequest,
    "kv/lease/revoke": api.LeaseRevokeRequest,
    "lease/keepalive": api.LeaseKeepAliveRequest,
    "lease/timetolive": api.LeaseTimeToLiveRequest,
    "kv/lease/timetolive": api.LeaseTimeToLiveRequest,
    "lease/leases": api.LeaseLeasesRequest,
    "kv/lease/leases": api.LeaseLeasesRequest,
    "maintenance/status": api.StatusRequest,
    "maintenance/defragment": api.DefragmentRequest,
    "maintenance/hashkv": api.HashKVRequest,
    # a real etcd hashes its whole database file here; the model has no such file
    "maintenance/hash": api.HashKVRequest,
    "maintenance/transfer-leadership": MoveLeaderRequest,
    "cluster/member/list": MemberListRequest,
    "lock/lock": concurrency_api.LockRequest,
    "lock/unlock": concurrency_api.UnlockRequest,
    "election/campaign": concurrency_api.CampaignRequest,
    "election/proclaim": concurrency_api.ProclaimRequest,
    "election/leader": concurrency_api.LeaderRequest,
    "election/observe": concurrency_api.LeaderRequest,
    "election/resign": concurrency_api.ResignRequest,
}
"""Path → type of request; `/v3/watch` is a separate stream."""
STREAMS = frozenset({"watch", "lease/keepalive"})
"""Paths where a body can contain several requests, each answered with one line."""
_DECODER = json.JSONDecoder()
PREFIXES = ("/v3/", "/v3beta/", "/v3alpha/")

ENUMS: dict[str, tuple[str, ...]] = {
    "sort_order": ("NONE", "ASCEND", "DESCEND"),
    "sort_target": ("KEY", "VERSION", "CREATE", "MOD", "VALUE"),
    "result": ("EQUAL", "GREATER", "LESS", "NOT_EQUAL"),
    "target": ("VERSION", "CREATE", "MOD", "VALUE", "LEASE"),
}
FILTERS = ("NOPUT", "NODELETE")
PHRASES = {
    400: "Bad Request",
    404: "Not Found",
    429: "Too Many Requests",
    500: "Internal Server Error",
    501: "Not Implemented",
    503: "Service Unavailable",
}
HTTP_STATUS = {
    3: 400,  # INVALID_ARGUMENT
    5: 404,  # NOT_FOUND
    8: 429,  # RESOURCE_EXHAUSTED
    9: 400,  # FAILED_PRECONDITION
    11: 400,  # OUT_OF_RANGE
    12: 501,  # UNIMPLEMENTED
    14: 503,  # UNAVAILABLE
}
"""gRPC status → HTTP status; 500 for the others."""


class BadRequestError(EtcdError, ValueError):
    """The JSON is not a valid request; the gRPC status is INVALID_ARGUMENT."""

    code = INVALID_ARGUMENT

    def __init__(self, message: str) -> None:
        self.message = message
        super().__init__()


def route(path: str) -> str | None:
    """Return the part of a path after the version; None for unknown paths.

    >>> route("/v3/kv/put"), route("/v3beta/watch"), route("/v2/keys")
    ('kv/put', 'watch', None)
    """
    for prefix in PREFIXES:
        endpoint = path.removeprefix(prefix)
        if endpoint != path and (endpoint in ROUTES or endpoint == "watch"):
            return endpoint
    return None


def read_request(path: str, data: Any) -> Any:
    """Parse the JSON request for a path.

    Raises:
        BadRequestError: the request is not valid.
    """
    name = route(path)
    if name is None or name == "watch":
        raise BadRequestError(f"{path!r} is not an endpoint of etcd's gateway")
    return _parse_message(ROUTES[name], _require_object(data))


def read_watch(data: Any) -> Any:
    """Parse one request on a watch stream: create, cancel or progress.

    Raises:
        BadRequestError: the request is not a valid watch request.
    """
    fields = {_to_snake_case(name): value for name, value in _require_object(data).items()}
    kinds = {
        "create_request": api.WatchCreateRequest,
        "cancel_request": api.WatchCancelRequest,
        "progress_request": api.WatchProgressRequest,
    }
    for name, kind in kinds.items():
        if name in fields:
            return _parse_message(kind, _require_object(fields[name]))
    raise BadRequestError(
        "a watch request needs one of create_request, cancel_request or progress_request"
    )


def write(response: Any) -> dict[str, Any]:
    """Format a response as the gateway does."""
    data: dict[str, Any] = to_json(response, text=lambda raw: b64encode(raw).decode(), number=str)
    if isinstance(response, api.HashKVResponse):
        data["hash"] = response.hash  # 32-bit numbers, which JavaScript does not round
    return data


def write_error(error: EtcdError) -> tuple[int, dict[str, Any]]:
    """Format an error: the HTTP status and the body.

    >>> from k8sedu.etcd.errors import CompactedError
    >>> write_error(CompactedError())[0]
    400
    """
    return HTTP_STATUS.get(error.code, 500), {
        "error": error.message,
        "code": error.code,
        "message": error.message,
    }


def write_stream_error(error: EtcdError) -> tuple[int, dict[str, Any]]:
    """Format an error on a stream, for which the gateway uses a different form.

    >>> from k8sedu.etcd.errors import NoLeaderError
    >>> write_stream_error(NoLeaderError())[1]["error"]["http_status"]
    'Service Unavailable'
    """
    status = HTTP_STATUS.get(error.code, 500)
    error_data = {
        "grpc_code": error.code,
        "http_code": status,
        "message": error.message,
        "http_status": PHRASES[status],
    }
    return status, {"error": error_data}


def read_documents(raw: bytes) -> Iterator[Any]:
    """Yield the consecutive JSON values in a body, up to the first invalid one.

    >>> list(read_documents(b'{"ID": "7"} {"ID": "8"}'))
    [{'ID': '7'}, {'ID': '8'}]

    Raises:
        BadRequestError: the body contains invalid JSON.
    """
    try:
        text = raw.decode()
        offset = 0
        while offset < len(text):
            if text[offset] in " \t\r\n":
                offset += 1
                continue
            value, offset = _DECODER.raw_decode(text, offset)
            yield value
    except (ValueError, RecursionError) as error:
        raise BadRequestError(f"got {raw[:40]!r}, expected JSON") from error


def _require_object(data: Any) -> Mapping[str, Any]:
    if not isinstance(data, dict):
        raise BadRequestError(f"json: got {type(data).__name__}, expected an object")
    return data


def _to_snake_case(name: str) -> str:
    """Convert `rangeEnd` to `range_end`; ID and TTL stay unchanged."""
    if name.isupper():
        return name
    return re.sub(r"(?<=[a-z])([A-Z])", lambda match: "_" + match[1].lower(), name)


def _parse_message(message_type: Any, data: Mapping[str, Any]) -> Any:
    """Parse the known fields, and ignore others."""
    defaults: dict[str, Any] = message_type._field_defaults
    values = {}
    for json_name, item in data.items():
        name = json_name if json_name in defaults else _to_snake_case(json_name)
        if name in defaults and item is not None:
            values[name] = _parse_field(name, item, defaults[name])
    if message_type is api.Compare:
        values = _drop_unused_operands(values)
    return message_type(**values)


def _drop_unused_operands(values: dict[str, Any]) -> dict[str, Any]:
    """Keep only the operand that a comparison's target selects, as in a protobuf `oneof`."""
    field = FIELDS[values.get("target", "VERSION")]
    return {
        name: value
        for name, value in values.items()
        if name not in FIELDS.values() or name == field
    }


def _parse_field(name: str, item: Any, default: Any) -> Any:
    if name in ENUMS:
        return _parse_enum(ENUMS[name], item)
    if name == "filters":
        return tuple(_parse_enum(FILTERS, element) for element in _require_list(item))
    if name == "leader":
        return _parse_message(concurrency_api.LeaderKey, _require_object(item))
    if name == "compare":
        return tuple(
            _parse_message(api.Compare, _require_object(element)) for element in _require_list(item)
        )
    if name in ("success", "failure"):
        return tuple(_parse_operation(element) for element in _require_list(item))
    # A scalar field has the type of its default value.
    return _READERS[type(default)](item)


def _parse_operation(item: Any) -> Any:
    for json_name, data in _require_object(item).items():
        kind = REQUEST_OPS.get(_to_snake_case(json_name))
        if kind is not None:
            return _parse_message(kind, _require_object(data))
    raise BadRequestError(
        "an operation needs one of request_put, request_range, request_delete_range or request_txn"
    )


def _require_list(item: Any) -> list[Any]:
    if not isinstance(item, list):
        raise BadRequestError(f"json: got {type(item).__name__}, expected an array")
    return item


def _parse_enum(names: tuple[str, ...], item: Any) -> str:
    """Parse the value of an enumeration, given by name or by number."""
    if isinstance(item, str) and item in names:
        return item
    # The length is limited, because `int` fails for thousands of digits.
    if not re.fullmatch(r"\d{1,20}", str(item)) or int(item) >= len(names):
        raise BadRequestError(f"got {str(item)[:40]!r}, expected one of {', '.join(names)}")
    return names[int(item)]


def _parse_integer(item: Any) -> int:
    if (
        isinstance(item, bool)
        or not isinstance(item, int | str)
        or not re.fullmatch(r"-?\d{1,20}", str(item))
    ):
        raise BadRequestError(f"json: got {str(item)[:40]!r}, expected an integer")
    number = int(item)
    if not -(2**63) <= number < 2**63:
        raise BadRequestError(f"json: got {number}, expected a 64-bit integer")
    return number


def _parse_boolean(item: Any) -> bool:
    if not isinstance(item, bool):
        raise BadRequestError(f"json: got {str(item)[:40]!r}, expected true or false")
    return item


def _parse_base64(item: Any) -> bytes:
    if not isinstance(item, str):
        raise BadRequestError(f"json: got {str(item)[:40]!r}, expected a base64 string")
    try:
        return b64decode(item, validate=True)
    except (binascii.Error, ValueError) as error:
        raise BadRequestError(f"illegal base64 data in {item[:40]!r}") from error


_READERS: dict[type, Callable[[Any], Any]] = {
    int: _parse_integer,
    bool: _parse_boolean,
    bytes: _parse_base64,
}
