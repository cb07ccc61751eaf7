"""The protobuf format of etcd's requests and responses, and the table of gRPC calls.

The JSON gateway and gRPC offer the same calls, so both use the same model. This module contains the
tables that convert its values to bytes.

Source: etcd 3.5, api/etcdserverpb/rpc.proto, api/mvccpb/kv.proto, v3lock.proto, v3election.proto.
Left out: users and roles, and membership changes.
"""

from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple

from k8sedu.etcd import api, concurrency_api
from k8sedu.etcd.api import DefragmentRequest, DefragmentResponse
from k8sedu.etcd.cluster_api import (
    MemberInfo,
    MemberListRequest,
    MemberListResponse,
    MoveLeaderRequest,
    MoveLeaderResponse,
)
from k8sedu.etcd.disk import schema
from k8sedu.etcd.wire.protobuf import BYTES, Field, Message, decode, encode, fields, read_varint

FILTERS = ("NOPUT", "NODELETE")


class SnapshotRequest(NamedTuple):
    """Request the whole database."""


class SnapshotResponse(NamedTuple):
    """A chunk of the database."""

    header: api.Header = api.Header()
    remaining_bytes: int = 0
    blob: bytes = b""


class AlarmRequest(NamedTuple):
    """Request the alarms of members."""


class AlarmResponse(NamedTuple):
    """The response without alarms, since a model's disk is never full."""

    header: api.Header = api.Header()


HEADER = Message(
    api.Header,
    {
        1: Field("cluster_id", "uint"),
        2: Field("member_id", "uint"),
        3: Field("revision", "int"),
        4: Field("raft_term", "uint"),
    },
)
HEAD = {1: Field("header", HEADER)}
KV = schema.KEY_VALUE
EVENT = Message(
    api.Event, {1: Field("type", ("PUT", "DELETE")), 2: Field("kv", KV), 3: Field("prev_kv", KV)}
)
PUT = Message(api.PutResponse, {**HEAD, 2: Field("prev_kv", KV)})
RANGE = Message(
    api.RangeResponse,
    {
        **HEAD,
        2: Field("kvs", KV, repeated=True),
        3: Field("more", "bool"),
        4: Field("count", "int"),
    },
)
DELETE = Message(
    api.DeleteRangeResponse,
    {**HEAD, 2: Field("deleted", "int"), 3: Field("prev_kvs", KV, repeated=True)},
)


class Envelope(NamedTuple):
    """The response to one operation of a transaction; the other fields are None."""

    response_range: Any = None
    response_put: Any = None
    response_delete_range: Any = None
    response_txn: Any = None


_TXN = {**HEAD, 2: Field("succeeded", "bool")}
TXN = Message(api.TxnResponse, _TXN)
# A transaction's responses can be transactions themselves, so this field can only be added now.
_TXN[3] = Field(
    "responses",
    Message(
        Envelope,
        {
            1: Field("response_range", RANGE),
            2: Field("response_put", PUT),
            3: Field("response_delete_range", DELETE),
            4: Field("response_txn", TXN),
        },
    ),
    repeated=True,
)
_ENVELOPES = {
    api.RangeResponse: "response_range",
    api.PutResponse: "response_put",
    api.DeleteRangeResponse: "response_delete_range",
    api.TxnResponse: "response_txn",
}

LEASE_ID = {1: Field("ID", "int")}
_LEASE = {**HEAD, 2: Field("ID", "int"), 3: Field("TTL", "int")}
_STATUS = {
    **HEAD,
    2: Field("version", "text"),
    3: Field("dbSize", "int"),
    4: Field("leader", "uint"),
    5: Field("raftIndex", "uint"),
    6: Field("raftTerm", "uint"),
    7: Field("raftAppliedIndex", "uint"),
    8: Field("errors", "text", repeated=True),
    9: Field("dbSizeInUse", "int"),
    10: Field("isLearner", "bool"),
}
MEMBER = Message(
    MemberInfo,
    {
        1: Field("ID", "uint"),
        2: Field("name", "text"),
        3: Field("peerURLs", "text", repeated=True),
        4: Field("clientURLs", "text", repeated=True),
    },
)
LEADER_KEY = Message(
    concurrency_api.LeaderKey,
    {
        1: Field("name", "bytes"),
        2: Field("key", "bytes"),
        3: Field("rev", "int"),
        4: Field("lease", "int"),
    },
)

RESPONSES: Mapping[type, Message] = {
    api.PutResponse: PUT,
    api.RangeResponse: RANGE,
    api.DeleteRangeResponse: DELETE,
    api.TxnResponse: TXN,
    api.CompactionResponse: Message(api.CompactionResponse, HEAD),
    api.LeaseRevokeResponse: Message(api.LeaseRevokeResponse, HEAD),
    api.HashKVResponse: Message(
        api.HashKVResponse,
        {
            **HEAD,
            2: Field("hash", "int"),
            3: Field("compact_revision", "int"),
            4: Field("hash_revision", "int"),
        },
    ),
    api.LeaseGrantResponse: Message(api.LeaseGrantResponse, _LEASE),
    api.LeaseKeepAliveResponse: Message(api.LeaseKeepAliveResponse, _LEASE),
    api.LeaseTimeToLiveResponse: Message(
        api.LeaseTimeToLiveResponse,
        {**_LEASE, 4: Field("grantedTTL", "int"), 5: Field("keys", "bytes", repeated=True)},
    ),
    api.LeaseLeasesResponse: Message(
        api.LeaseLeasesResponse,
        {**HEAD, 2: Field("leases", Message(api.LeaseStatus, LEASE_ID), repeated=True)},
    ),
    api.WatchResponse: Message(
        api.WatchResponse,
        {
            **HEAD,
            2: Field("watch_id", "int"),
            3: Field("created", "bool"),
            4: Field("canceled", "bool"),
            5: Field("compact_revision", "int"),
            6: Field("cancel_reason", "text"),
            7: Field("fragment", "bool"),
            11: Field("events", EVENT, repeated=True),
        },
    ),
    api.StatusResponse: Message(api.StatusResponse, _STATUS),
    MoveLeaderResponse: Message(MoveLeaderResponse, HEAD),
    MemberListResponse: Message(
        MemberListResponse, {**HEAD, 2: Field("members", MEMBER, repeated=True)}
    ),
    concurrency_api.LockResponse: Message(
        concurrency_api.LockResponse, {**HEAD, 2: Field("key", "bytes")}
    ),
    concurrency_api.CampaignResponse: Message(
        concurrency_api.CampaignResponse, {**HEAD, 2: Field("leader", LEADER_KEY)}
    ),
    concurrency_api.LeaderResponse: Message(
        concurrency_api.LeaderResponse, {**HEAD, 2: Field("kv", KV)}
    ),
    concurrency_api.EmptyResponse: Message(concurrency_api.EmptyResponse, HEAD),
    AlarmResponse: Message(AlarmResponse, HEAD),
    DefragmentResponse: Message(DefragmentResponse, HEAD),
    SnapshotResponse: Message(
        SnapshotResponse, {**HEAD, 2: Field("remaining_bytes", "uint"), 3: Field("blob", "bytes")}
    ),
}
"""Response → its fields."""

_NO_FIELDS: Mapping[int, Field] = {}
_NAME = {1: Field("name", "bytes")}
_CANDIDATE = {**_NAME, 2: Field("lease", "int")}
_LEADER = {1: Field("leader", LEADER_KEY)}
PACKAGES = {"Lock": "v3lockpb", "Election": "v3electionpb"}
"""Service → its protobuf package, if that is not etcdserverpb."""
CALLS: Mapping[str, Message] = {
    "KV/Range": schema.RANGE,
    "KV/Put": schema.PUT,
    "KV/DeleteRange": schema.DELETE_RANGE,
    "KV/Txn": schema.TXN,
    "KV/Compact": schema.COMPACTION,
    "Lease/LeaseGrant": schema.LEASE_GRANT,
    "Lease/LeaseRevoke": schema.LEASE_REVOKE,
    "Lease/LeaseKeepAlive": Message(api.LeaseKeepAliveRequest, LEASE_ID),
    "Lease/LeaseTimeToLive": Message(
        api.LeaseTimeToLiveRequest, {**LEASE_ID, 2: Field("keys", "bool")}
    ),
    "Lease/LeaseLeases": Message(api.LeaseLeasesRequest, _NO_FIELDS),
    "Maintenance/Status": Message(api.StatusRequest, _NO_FIELDS),
    "Maintenance/HashKV": Message(api.HashKVRequest, {1: Field("revision", "int")}),
    "Maintenance/MoveLeader": Message(MoveLeaderRequest, {1: Field("targetID", "uint")}),
    "Maintenance/Alarm": Message(AlarmRequest, _NO_FIELDS),
    "Maintenance/Defragment": Message(DefragmentRequest, _NO_FIELDS),
    "Maintenance/Snapshot": Message(SnapshotRequest, _NO_FIELDS),
    "Cluster/MemberList": Message(MemberListRequest, {1: Field("linearizable", "bool")}),
    "Lock/Lock": Message(concurrency_api.LockRequest, _CANDIDATE),
    "Lock/Unlock": Message(concurrency_api.UnlockRequest, {1: Field("key", "bytes")}),
    "Election/Campaign": Message(
        concurrency_api.CampaignRequest, {**_CANDIDATE, 3: Field("value", "bytes")}
    ),
    "Election/Proclaim": Message(
        concurrency_api.ProclaimRequest, {**_LEADER, 2: Field("value", "bytes")}
    ),
    "Election/Leader": Message(concurrency_api.LeaderRequest, _NAME),
    "Election/Observe": Message(concurrency_api.LeaderRequest, _NAME),
    "Election/Resign": Message(concurrency_api.ResignRequest, _LEADER),
}
"""Call → the fields of its request; `Watch/Watch` is a separate stream."""

_CREATE = Message(
    api.WatchCreateRequest,
    {
        1: Field("key", "bytes"),
        2: Field("range_end", "bytes"),
        3: Field("start_revision", "int"),
        4: Field("progress_notify", "bool"),
        6: Field("prev_kv", "bool"),
        7: Field("watch_id", "int"),
        8: Field("fragment", "bool"),
    },
)
_CANCEL = Message(api.WatchCancelRequest, {1: Field("watch_id", "int")})
# The numbers of fields in WatchRequest and in WatchCreateRequest.
_CREATE_FIELD = 1
_CANCEL_FIELD = 2
_FILTERS_FIELD = 5


def read_request(call: str, data: bytes) -> Any:
    """Decode the request of a call.

    >>> read_request("KV/Put", bytes.fromhex("0a01611201 31"))
    PutRequest(key=b'a', value=b'1', lease=0, prev_kv=False, ignore_value=False, ignore_lease=False)

    Raises:
        ProtobufError: the bytes are not a request.
    """
    request = decode(CALLS[call], data)
    return schema.txn_of(request) if call == "KV/Txn" else request


def read_watch(data: bytes) -> Any:
    """Decode a request on a watch stream: create, cancel or progress.

    Raises:
        ProtobufError: the bytes are not a request.
    """
    for number, _, item, _ in fields(data):
        if number == _CREATE_FIELD:
            request: api.WatchCreateRequest = decode(_CREATE, item)
            return request._replace(filters=tuple(_read_filters(item)))
        if number == _CANCEL_FIELD:
            return decode(_CANCEL, item)
    return api.WatchProgressRequest()


def _read_filters(data: bytes) -> Iterator[Any]:
    """Return the filters of a watch; one field can contain several numbers."""
    for number, wire_type, item, _ in fields(data):
        if number == _FILTERS_FIELD and wire_type != BYTES:
            yield FILTERS[item]
        elif number == _FILTERS_FIELD:
            offset = 0
            while offset < len(item):
                value, offset = read_varint(item, offset)
                yield FILTERS[value]


def write(response: Any) -> bytes:
    """Encode a response.

    >>> write(api.PutResponse(api.Header(2))).hex(" ")
    '0a 02 18 02'
    """
    return encode(RESPONSES[type(response)], _wrap_responses(response))


def _wrap_responses(response: Any) -> Any:
    """Wrap the responses of a transaction in envelopes that show their types."""
    if not isinstance(response, api.TxnResponse):
        return response
    envelopes: Any = tuple(
        Envelope(**{_ENVELOPES[type(operation)]: _wrap_responses(operation)})
        for operation in response.responses
    )
    return response._replace(responses=envelopes)
