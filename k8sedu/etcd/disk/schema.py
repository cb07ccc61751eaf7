"""The protobuf messages in etcd's files, as tables of field numbers.

There are three groups: the contents of the store (`KEY_VALUE`, `LEASE`), the requests in the log
(`REQUEST`, the envelope of everything that members apply), and Raft's own data (`ENTRY`,
`HARD_STATE`, `SNAPSHOT`).

Source: etcd 3.5, api/mvccpb/kv.proto, api/etcdserverpb/rpc.proto and raft_internal.proto,
server/lease/leasepb/lease.proto, server/storage/wal/walpb/record.proto,
server/etcdserver/api/snap/snappb/snap.proto; etcd-io/raft raftpb/raft.proto.
"""

from typing import Any, NamedTuple

from k8sedu.etcd import api
from k8sedu.etcd.store.txn import FIELDS
from k8sedu.etcd.wire.protobuf import Field, Message, ProtobufError, decode, encode

KEY_VALUE = Message(
    api.KeyValue,
    {
        1: Field("key", "bytes"),
        2: Field("create_revision", "int"),
        3: Field("mod_revision", "int"),
        4: Field("version", "int"),
        5: Field("value", "bytes"),
        6: Field("lease", "int"),
    },
)


class StoredLease(NamedTuple):
    """A lease in the backend. It has no expiry time, because members' clocks differ; the countdown
    restarts with the member.
    """

    ID: int = 0
    TTL: int = 0
    RemainingTTL: int = 0


LEASE = Message(
    StoredLease, {1: Field("ID", "int"), 2: Field("TTL", "int"), 3: Field("RemainingTTL", "int")}
)

# -- requests --------------------------------------------------------------------------------------

RANGE = Message(
    api.RangeRequest,
    {
        1: Field("key", "bytes"),
        2: Field("range_end", "bytes"),
        3: Field("limit", "int"),
        4: Field("revision", "int"),
        5: Field("sort_order", ("NONE", "ASCEND", "DESCEND")),
        6: Field("sort_target", ("KEY", "VERSION", "CREATE", "MOD", "VALUE")),
        7: Field("serializable", "bool"),
        8: Field("keys_only", "bool"),
        9: Field("count_only", "bool"),
        10: Field("min_mod_revision", "int"),
        11: Field("max_mod_revision", "int"),
        12: Field("min_create_revision", "int"),
        13: Field("max_create_revision", "int"),
    },
)
PUT = Message(
    api.PutRequest,
    {
        1: Field("key", "bytes"),
        2: Field("value", "bytes"),
        3: Field("lease", "int"),
        4: Field("prev_kv", "bool"),
        5: Field("ignore_value", "bool"),
        6: Field("ignore_lease", "bool"),
    },
)
DELETE_RANGE = Message(
    api.DeleteRangeRequest,
    {1: Field("key", "bytes"), 2: Field("range_end", "bytes"), 3: Field("prev_kv", "bool")},
)
COMPARE = Message(
    api.Compare,
    {
        1: Field("result", ("EQUAL", "GREATER", "LESS", "NOT_EQUAL")),
        2: Field("target", ("VERSION", "CREATE", "MOD", "VALUE", "LEASE")),
        3: Field("key", "bytes"),
        4: Field("version", "int"),
        5: Field("create_revision", "int"),
        6: Field("mod_revision", "int"),
        7: Field("value", "bytes"),
        8: Field("lease", "int"),
        64: Field("range_end", "bytes"),
    },
    choose=lambda compare: (FIELDS[compare.target], "result", "target", "key", "range_end"),
)


class OneOf(NamedTuple):
    """An envelope with one of several messages; the other fields are None."""

    request_range: Any = None
    request_put: Any = None
    request_delete_range: Any = None
    request_txn: Any = None


class TxnForm(NamedTuple):
    """A transaction in which each operation is wrapped in an object with its type."""

    compare: tuple[api.Compare, ...] = ()
    success: tuple[OneOf, ...] = ()
    failure: tuple[OneOf, ...] = ()


_ENVELOPES = {
    api.RangeRequest: "request_range",
    api.PutRequest: "request_put",
    api.DeleteRangeRequest: "request_delete_range",
}
_TXN_FIELDS: dict[int, Field] = {1: Field("compare", COMPARE, repeated=True)}
TXN = Message(TxnForm, _TXN_FIELDS)
OPERATION = Message(
    OneOf,
    {
        1: Field("request_range", RANGE),
        2: Field("request_put", PUT),
        3: Field("request_delete_range", DELETE_RANGE),
        4: Field("request_txn", TXN),
    },
)
# An operation can be a transaction itself, so these fields can only be added now.
_TXN_FIELDS |= {
    2: Field("success", OPERATION, repeated=True),
    3: Field("failure", OPERATION, repeated=True),
}

COMPACTION = Message(
    api.CompactionRequest, {1: Field("revision", "int"), 2: Field("physical", "bool")}
)
LEASE_GRANT = Message(api.LeaseGrantRequest, {1: Field("TTL", "int"), 2: Field("ID", "int")})
LEASE_REVOKE = Message(api.LeaseRevokeRequest, {1: Field("ID", "int")})
CHECKPOINT = Message(
    api.LeaseCheckpointRequest, {1: Field("ID", "int"), 2: Field("remaining_TTL", "int")}
)


class Checkpoints(NamedTuple):
    """Several lease checkpoints in one entry."""

    checkpoints: tuple[api.LeaseCheckpointRequest, ...] = ()


class RequestHeader(NamedTuple):
    """The proposer of a request, and the ID by which the proposer recognizes the request when the
    entry is applied.
    """

    ID: int = 0
    username: str = ""
    auth_revision: int = 0
    """The state of users and roles when the user logged in."""


class InternalRequest(NamedTuple):
    """The envelope in the log, in which exactly one request is set. Requests of the v2 API (`v2`)
    stay raw bytes.
    """

    header: RequestHeader | None = None
    ID: int = 0
    v2: bytes = b""
    range: Any = None
    put: Any = None
    delete_range: Any = None
    txn: Any = None
    compaction: Any = None
    lease_grant: Any = None
    lease_revoke: Any = None
    lease_checkpoint: Any = None


HEADER = Message(
    RequestHeader,
    {1: Field("ID", "int"), 2: Field("username", "text"), 3: Field("auth_revision", "int")},
)
REQUEST = Message(
    InternalRequest,
    {
        1: Field("ID", "int"),
        2: Field("v2", "bytes"),
        3: Field("range", RANGE),
        4: Field("put", PUT),
        5: Field("delete_range", DELETE_RANGE),
        6: Field("txn", TXN),
        7: Field("compaction", COMPACTION),
        8: Field("lease_grant", LEASE_GRANT),
        9: Field("lease_revoke", LEASE_REVOKE),
        11: Field(
            "lease_checkpoint",
            Message(Checkpoints, {1: Field("checkpoints", CHECKPOINT, repeated=True)}),
        ),
        100: Field("header", HEADER),
    },
)


class V2Request(NamedTuple):
    """A request of the v2 API, with only the fields that identify it."""

    ID: int = 0
    Method: str = ""
    Path: str = ""


V2_REQUEST = Message(
    V2Request, {1: Field("ID", "int"), 2: Field("Method", "text"), 3: Field("Path", "text")}
)

_REQUEST_FIELDS = {
    api.RangeRequest: "range",
    api.PutRequest: "put",
    api.DeleteRangeRequest: "delete_range",
    api.TxnRequest: "txn",
    api.CompactionRequest: "compaction",
    api.LeaseGrantRequest: "lease_grant",
    api.LeaseRevokeRequest: "lease_revoke",
    api.LeaseCheckpointRequest: "lease_checkpoint",
    Checkpoints: "lease_checkpoint",
}


def encode_request(request: Any, *, request_id: int = 0) -> bytes:
    """Encode a request for a log entry.

    >>> decode_request(encode_request(api.PutRequest(b"a", b"1"), request_id=7))
    PutRequest(key=b'a', value=b'1', lease=0, prev_kv=False, ignore_value=False, ignore_lease=False)
    """
    field = _REQUEST_FIELDS[type(request)]
    body: Any = _wrap_txn(request) if field == "txn" else request
    if isinstance(request, api.LeaseCheckpointRequest):
        body = Checkpoints((request,))
    return encode(REQUEST, InternalRequest(RequestHeader(request_id), **{field: body}))


def decode_request(data: bytes) -> Any:
    """Decode the request in a log entry; None for types that this model does not support (the v2
    API, membership, authentication).

    Raises:
        ProtobufError: the bytes are not a request.
    """
    try:
        envelope = decode(REQUEST, data)
    except ProtobufError:
        # Up to 3.4, members publish their addresses with a v2 API request without an envelope.
        decode(V2_REQUEST, data)
        return None
    for field in dict.fromkeys(_REQUEST_FIELDS.values()):
        body = getattr(envelope, field)
        if body is None:
            continue
        if field == "txn":
            return txn_of(body)
        if field == "lease_checkpoint":
            return _unwrap_single_checkpoint(body)
        return body
    return None


def proposer_of(data: bytes) -> RequestHeader:
    """Return the proposer of the request in a log entry; empty if it is not stored.

    Raises:
        ProtobufError: the bytes are not a request.
    """
    return decode(REQUEST, data).header or RequestHeader()


def request_id_of(data: bytes) -> int:
    """Return the ID of the request in a log entry; 0 for none.

    Raises:
        ProtobufError: the bytes are not a request.
    """
    return proposer_of(data).ID


def _unwrap_single_checkpoint(batch: Checkpoints) -> Any:
    """Return the checkpoint itself if there is only one; an entry of a real etcd can contain
    several.
    """
    return batch.checkpoints[0] if len(batch.checkpoints) == 1 else batch


def _wrap_txn(request: api.TxnRequest) -> TxnForm:
    return TxnForm(
        request.compare, _wrap_operations(request.success), _wrap_operations(request.failure)
    )


def _wrap_operations(operations: tuple[Any, ...]) -> tuple[OneOf, ...]:
    return tuple(
        (
            OneOf(request_txn=_wrap_txn(operation))
            if isinstance(operation, api.TxnRequest)
            else OneOf(**{_ENVELOPES[type(operation)]: operation})
        )
        for operation in operations
    )


def txn_of(form: TxnForm) -> api.TxnRequest:
    """Return the transaction in a message, with its operations taken out of their envelopes."""
    return api.TxnRequest(
        form.compare, _unwrap_operations(form.success), _unwrap_operations(form.failure)
    )


def _unwrap_operations(operations: tuple[OneOf, ...]) -> tuple[Any, ...]:
    """Take each request out of its envelope; an empty envelope counts as an empty read."""
    requests = (
        next(request for request in (*operation, api.RangeRequest()) if request is not None)
        for operation in operations
    )
    return tuple(
        txn_of(request) if isinstance(request, TxnForm) else request for request in requests
    )


# -- Raft ------------------------------------------------------------------------------------------


class LogEntry(NamedTuple):
    """An entry in Raft's file format."""

    Type: str = "EntryNormal"
    Term: int = 0
    Index: int = 0
    Data: bytes = b""


class LogState(NamedTuple):
    """Raft's hard state in the file format; the vote is the member's ID."""

    term: int = 0
    vote: int = 0
    commit: int = 0


class ConfState(NamedTuple):
    """The members of the cluster."""

    voters: tuple[int, ...] = ()
    learners: tuple[int, ...] = ()
    voters_outgoing: tuple[int, ...] = ()
    learners_next: tuple[int, ...] = ()
    auto_leave: bool = False


class SnapshotMetadata(NamedTuple):
    """The last entry that a snapshot includes."""

    conf_state: ConfState | None = None
    index: int = 0  # type: ignore[assignment]  # hides a tuple method that is not used
    term: int = 0


class RaftSnapshot(NamedTuple):
    """A snapshot: the applied state, and its position in the log."""

    data: bytes = b""
    metadata: SnapshotMetadata = SnapshotMetadata()


ENTRY = Message(
    LogEntry,
    {
        1: Field("Type", ("EntryNormal", "EntryConfChange", "EntryConfChangeV2"), always=True),
        2: Field("Term", "int", always=True),
        3: Field("Index", "int", always=True),
        4: Field("Data", "bytes"),
    },
)
HARD_STATE = Message(
    LogState,
    {
        1: Field("term", "int", always=True),
        2: Field("vote", "uint", always=True),
        3: Field("commit", "int", always=True),
    },
)
CONF_STATE = Message(
    ConfState,
    {
        1: Field("voters", "uint", repeated=True),
        2: Field("learners", "uint", repeated=True),
        3: Field("voters_outgoing", "uint", repeated=True),
        4: Field("learners_next", "uint", repeated=True),
        5: Field("auto_leave", "bool", always=True),
    },
)
SNAPSHOT = Message(
    RaftSnapshot,
    {
        1: Field("data", "bytes"),
        2: Field(
            "metadata",
            Message(
                SnapshotMetadata,
                {
                    1: Field("conf_state", CONF_STATE),
                    2: Field("index", "int", always=True),
                    3: Field("term", "int", always=True),
                },
            ),
        ),
    },
)


class MarkedSnapshot(NamedTuple):
    """The log record that confirms that a snapshot up to this entry is on disk."""

    index: int = 0  # type: ignore[assignment]  # hides a tuple method that is not used
    term: int = 0
    conf_state: ConfState | None = None


MARKED_SNAPSHOT = Message(
    MarkedSnapshot,
    {
        1: Field("index", "int", always=True),
        2: Field("term", "int", always=True),
        3: Field("conf_state", CONF_STATE),
    },
)


class FileSnapshot(NamedTuple):
    """The contents of a `.snap` file: a snapshot and its checksum."""

    crc: int = 0
    data: bytes = b""


FILE_SNAPSHOT = Message(
    FileSnapshot, {1: Field("crc", "int", always=True), 2: Field("data", "bytes")}
)
