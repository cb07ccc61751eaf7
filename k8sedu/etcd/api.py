"""The requests and responses of etcd's v3 API, field by field.

The names are etcd's own (`range_end`, `create_revision`, `prev_kv`), so that you can compare this
page with the real documentation and with packets on the wire. To select many keys, set `range_end`
to the first key *after* the range; a single zero byte means "no end". All values are immutable
tuples. Keys and values are bytes; strings in requests are encoded as UTF-8.

`json_form` converts these values to the JSON of etcd's gateway, `protobuf` to the bytes in its log.

Source: etcd 3.5, api/etcdserverpb/rpc.proto, api/mvccpb/kv.proto.
Left out: authentication, membership, alarms, defragmentation.
"""

from typing import Literal, NamedTuple

type Text = bytes | str
"""A key or a value in a request; strings are encoded as UTF-8."""

NO_END = b"\0"
"""As `range_end`, this value selects all keys from `key` onward; if `key` is a zero byte too, the
range contains all keys.
"""

type Comparison = Literal["EQUAL", "GREATER", "LESS", "NOT_EQUAL"]
type CompareTarget = Literal["VERSION", "CREATE", "MOD", "VALUE", "LEASE"]
type SortOrder = Literal["NONE", "ASCEND", "DESCEND"]
type SortTarget = Literal["KEY", "VERSION", "CREATE", "MOD", "VALUE"]
type EventType = Literal["PUT", "DELETE"]
type FilterType = Literal["NOPUT", "NODELETE"]


def to_bytes(text: Text) -> bytes:
    """Convert a key or value to bytes.

    >>> to_bytes("a"), to_bytes(b"a")
    (b'a', b'a')
    """
    if type(text) is bytes:
        return text
    return text.encode() if isinstance(text, str) else bytes(text)


def prefix_end(prefix: Text) -> bytes:
    r"""Return the `range_end` that selects all keys with a prefix.

    >>> prefix_end("/pods/"), prefix_end(b"a\xff"), prefix_end(b"")
    (b'/pods0', b'b', b'\x00')
    """
    stem = to_bytes(prefix).rstrip(b"\xff")
    return stem[:-1] + bytes([stem[-1] + 1]) if stem else NO_END


# -- contents of the store -------------------------------------------------------------------------


class KeyValue(NamedTuple):
    """A key at one revision."""

    key: bytes
    create_revision: int = 0
    """Main revision of the put that created the key; a put after a deletion creates it again."""
    mod_revision: int = 0
    """Main revision of the key's last change."""
    version: int = 0
    """Number of puts since the key was created."""
    value: bytes = b""
    lease: int = 0
    """The lease to which the key is attached; 0 for none."""


class Event(NamedTuple):
    """One change, as watchers receive it. For a deleted key, it contains only the name and the
    revision.
    """

    type: EventType
    kv: KeyValue
    prev_kv: KeyValue | None = None


class Header(NamedTuple):
    """The header of every response: the member that answered, the store's revision, and the
    cluster's term.
    """

    revision: int = 0
    raft_term: int = 0
    member_id: int = 0
    cluster_id: int = 0


# -- keys and values -------------------------------------------------------------------------------


class PutRequest(NamedTuple):
    """Write a key."""

    key: Text = b""
    value: Text = b""
    lease: int = 0
    prev_kv: bool = False
    ignore_value: bool = False
    """Keep the current value."""
    ignore_lease: bool = False
    """Keep the current lease."""


class RangeRequest(NamedTuple):
    """Read one key, or all keys from `key` up to but not including `range_end`."""

    key: Text = b""
    range_end: Text = b""
    limit: int = 0
    revision: int = 0
    """Read the store as it was at this revision; 0 or less means the current one."""
    sort_order: SortOrder = "NONE"
    sort_target: SortTarget = "KEY"
    serializable: bool = False
    """Allow one member to answer from its own data, without consulting the others."""
    keys_only: bool = False
    count_only: bool = False
    min_mod_revision: int = 0
    max_mod_revision: int = 0
    min_create_revision: int = 0
    max_create_revision: int = 0


class DeleteRangeRequest(NamedTuple):
    """Delete one key or a range of keys."""

    key: Text = b""
    range_end: Text = b""
    prev_kv: bool = False


class Compare(NamedTuple):
    """A condition of a transaction; the operand is in the field of its target (`version`,
    `create_revision`, …).
    """

    key: Text = b""
    target: CompareTarget = "VERSION"
    result: Comparison = "EQUAL"
    version: int = 0
    create_revision: int = 0
    mod_revision: int = 0
    value: Text = b""
    lease: int = 0
    range_end: Text = b""


class TxnRequest(NamedTuple):
    """If all comparisons hold, run `success`, otherwise `failure`; all changes have one
    revision.
    """

    compare: tuple[Compare, ...] = ()
    success: tuple[RequestOp, ...] = ()
    failure: tuple[RequestOp, ...] = ()


type RequestOp = PutRequest | RangeRequest | DeleteRangeRequest | TxnRequest


class CompactionRequest(NamedTuple):
    """Compact the history before a revision."""

    revision: int = 0
    physical: bool = False
    """Respond only after the records have been removed from the backend."""


class PutResponse(NamedTuple):
    """The response to a put."""

    header: Header = Header()
    prev_kv: KeyValue | None = None


class RangeResponse(NamedTuple):
    """The keys that were found; `count` includes keys that the limit or filters left out."""

    header: Header = Header()
    kvs: tuple[KeyValue, ...] = ()
    more: bool = False
    count: int = 0  # type: ignore[assignment]  # hides a tuple method that is not used


class DeleteRangeResponse(NamedTuple):
    """The number of deleted keys."""

    header: Header = Header()
    deleted: int = 0
    prev_kvs: tuple[KeyValue, ...] = ()


class TxnResponse(NamedTuple):
    """The branch that ran, with the response to each of its operations."""

    header: Header = Header()
    succeeded: bool = False
    responses: tuple[ResponseOp, ...] = ()


type ResponseOp = PutResponse | RangeResponse | DeleteRangeResponse | TxnResponse


class CompactionResponse(NamedTuple):
    """The response to a compaction."""

    header: Header = Header()


class HashKVRequest(NamedTuple):
    """Request the hash of all data up to a revision; 0 means the current one."""

    revision: int = 0


class HashKVResponse(NamedTuple):
    """The hash; if members have different hashes at one revision, their data differs."""

    header: Header = Header()
    hash: int = 0
    compact_revision: int = 0
    hash_revision: int = 0


# -- leases ----------------------------------------------------------------------------------------


class LeaseGrantRequest(NamedTuple):
    """Request a lease of TTL seconds; with ID 0, the server chooses the ID."""

    TTL: int = 0
    ID: int = 0


class LeaseRevokeRequest(NamedTuple):
    """Revoke a lease, which deletes its keys."""

    ID: int = 0


class LeaseCheckpointRequest(NamedTuple):
    """Replicate the remaining TTL of a long lease, so that a new leader does not start it from
    scratch.
    """

    ID: int = 0
    remaining_TTL: int = 0


class LeaseKeepAliveRequest(NamedTuple):
    """Renew a lease."""

    ID: int = 0


class LeaseTimeToLiveRequest(NamedTuple):
    """Request the remaining TTL of a lease, and its keys."""

    ID: int = 0
    keys: bool = False


class LeaseLeasesRequest(NamedTuple):
    """Request all leases."""


class LeaseGrantResponse(NamedTuple):
    """The lease as granted: the server may have raised its TTL."""

    header: Header = Header()
    ID: int = 0
    TTL: int = 0


class LeaseRevokeResponse(NamedTuple):
    """The response after a lease and its keys were deleted."""

    header: Header = Header()


class LeaseCheckpointResponse(NamedTuple):
    """The response to a checkpoint."""

    header: Header = Header()


class LeaseKeepAliveResponse(NamedTuple):
    """The renewed TTL; 0 if the lease does not exist."""

    header: Header = Header()
    ID: int = 0
    TTL: int = 0


class LeaseTimeToLiveResponse(NamedTuple):
    """The remaining seconds; -1 if the lease does not exist."""

    header: Header = Header()
    ID: int = 0
    TTL: int = 0
    grantedTTL: int = 0
    keys: tuple[bytes, ...] = ()


class LeaseStatus(NamedTuple):
    """One lease in a list."""

    ID: int = 0


class LeaseLeasesResponse(NamedTuple):
    """All leases."""

    header: Header = Header()
    leases: tuple[LeaseStatus, ...] = ()


# -- watches ---------------------------------------------------------------------------------------


class WatchCreateRequest(NamedTuple):
    """Watch for changes from a revision onward; 0 means from now on."""

    key: Text = b""
    range_end: Text = b""
    start_revision: int = 0
    progress_notify: bool = False
    filters: tuple[FilterType, ...] = ()
    prev_kv: bool = False
    watch_id: int = 0
    fragment: bool = False


class WatchCancelRequest(NamedTuple):
    """Cancel a watch."""

    watch_id: int = 0


class WatchProgressRequest(NamedTuple):
    """Request the progress of all watches on this stream."""


class WatchResponse(NamedTuple):
    """Events for one watch."""

    header: Header = Header()
    watch_id: int = 0
    created: bool = False
    canceled: bool = False
    compact_revision: int = 0
    """Set with `canceled` if the requested revision is compacted: the first revision that can be
    watched.
    """
    cancel_reason: str = ""
    fragment: bool = False
    """More events of the same revision follow in the next response."""
    events: tuple[Event, ...] = ()


# -- the server ------------------------------------------------------------------------------------


class StatusRequest(NamedTuple):
    """Request the status of one member."""


class StatusResponse(NamedTuple):
    """The status of one member."""

    header: Header = Header()
    version: str = ""
    dbSize: int = 0
    leader: int = 0
    raftIndex: int = 0
    raftTerm: int = 0
    raftAppliedIndex: int = 0
    errors: tuple[str, ...] = ()
    dbSizeInUse: int = 0
    isLearner: bool = False


class Alarm(NamedTuple):
    """An alarm of a member, until it is disarmed."""

    memberID: int = 0
    alarm: str = "NONE"


class AlarmRequest(NamedTuple):
    """List the alarms, or raise or disarm one."""

    action: str = "GET"
    """`GET`, `ACTIVATE` or `DEACTIVATE`."""
    memberID: int = 0
    alarm: str = "NONE"


class AlarmResponse(NamedTuple):
    """The alarms that the request listed, raised or disarmed."""

    header: Header = Header()
    alarms: tuple[Alarm, ...] = ()


class DefragmentRequest(NamedTuple):
    """Remove the free pages from the database of one member."""


class DefragmentResponse(NamedTuple):
    """The response after the database was defragmented."""

    header: Header = Header()


type Replicated = (
    PutRequest
    | AlarmRequest
    | RangeRequest
    | DeleteRangeRequest
    | TxnRequest
    | CompactionRequest
    | LeaseGrantRequest
    | LeaseRevokeRequest
    | LeaseCheckpointRequest
)
"""Requests that go through the log. A range request goes through the log only inside a transaction
that writes.
"""
