"""The data of a log entry: one request, with an ID by which the proposing member recognizes the
entry.

Raft never reads this data. So the members of a group in one process share the request itself, and
the files of a served group contain its bytes (`k8sedu.etcd.etcdserver.wal_entries`). Simulations,
whose frames show the log, write it as compact JSON.

The ID has one purpose: when the entry is applied, the member that accepted the request uses the ID
to find the waiting client. It does *not* make retries safe. etcd does not recognize duplicates: if
a client retries a put after a timeout, the put may take effect twice, and the key's version then
grows by two. To prevent that, compare `mod_revision` in a transaction.

Source: etcd 3.5, server/etcdserver/v3_server.go (processInternalRaftRequestOnce),
api/etcdserverpb/raft_internal.proto.
"""

import json
from functools import lru_cache
from typing import Any, NamedTuple

from k8sedu.etcd.api import (
    AlarmRequest,
    CompactionRequest,
    DeleteRangeRequest,
    LeaseCheckpointRequest,
    LeaseGrantRequest,
    LeaseRevokeRequest,
    PutRequest,
    Replicated,
    TxnRequest,
)
from k8sedu.etcd.wire.json_form import from_json, to_json

KINDS: dict[str, type] = {
    "put": PutRequest,
    "delete_range": DeleteRangeRequest,
    "txn": TxnRequest,
    "compact": CompactionRequest,
    "lease_grant": LeaseGrantRequest,
    "lease_revoke": LeaseRevokeRequest,
    "lease_checkpoint": LeaseCheckpointRequest,
    "alarm": AlarmRequest,
}
"""Name → type of request in an entry; the steps of a trace have the same names."""

_NAMES_BY_TYPE = {kind: word for word, kind in KINDS.items()}


class Proposal(NamedTuple):
    """A request in the log."""

    request_id: str
    request: Any


def kind_of(request: Replicated) -> str:
    """Return the name for a type of request.

    >>> kind_of(PutRequest("a"))
    'put'
    """
    return _NAMES_BY_TYPE[type(request)]


def write_entry(request_id: str, request: Replicated) -> str:
    """Return the data of an entry, as a string.

    >>> write_entry("n1.1.3", PutRequest("a", "1"))
    '{"id":"n1.1.3","put":{"key":"a","value":"1"}}'
    """
    return json.dumps(
        {"id": request_id, kind_of(request): to_json(request)},
        separators=(",", ":"),
        ensure_ascii=False,
    )


@lru_cache(maxsize=4096)  # all members parse the same entries
def read_entry(text: str) -> Proposal:
    """Return the ID and the request that `write_entry` wrote; an empty entry has neither.

    >>> read_entry('{"id":"n1.1.4","lease_revoke":{"ID":7}}')
    Proposal(request_id='n1.1.4', request=LeaseRevokeRequest(ID=7))
    """
    if not text:
        return Proposal("", None)
    data = json.loads(text)
    request_id = data.pop("id")
    ((kind, fields),) = data.items()
    return Proposal(request_id, from_json(KINDS[kind], fields))
