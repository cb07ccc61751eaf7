"""The details of a step: a request with its result, in the short form for lessons, captions and
checks.
"""

from collections.abc import Iterable
from typing import Any

from k8sedu.etcd.api import (
    AlarmRequest,
    AlarmResponse,
    CompactionRequest,
    Compare,
    DeleteRangeRequest,
    Event,
    LeaseCheckpointRequest,
    LeaseGrantRequest,
    LeaseKeepAliveResponse,
    LeaseRevokeRequest,
    LeaseTimeToLiveResponse,
    PutRequest,
    RangeRequest,
    RangeResponse,
    TxnRequest,
    TxnResponse,
)
from k8sedu.etcd.errors import EtcdError
from k8sedu.etcd.etcdserver.entry import kind_of, read_entry
from k8sedu.etcd.sim.frames import text
from k8sedu.etcd.txn_trace import trace_after_operations, trace_after_refusal
from k8sedu.raft.algorithm.messages import Entry
from k8sedu.trace import Frozen

_SIGNS = {"EQUAL": "=", "NOT_EQUAL": "!=", "GREATER": ">", "LESS": "<"}


def detail_of(
    request: Any, response: Any, account: Frozen | None = None, *, revision: int = 0
) -> dict[str, Any]:
    """Return the details of an applied request; for a transaction, with its trace, which was
    started before it ran.
    """
    detail = _describe_request(request)
    if account is not None:
        is_refused = isinstance(response, EtcdError)
        detail["account"] = (
            trace_after_refusal(account, response)
            if is_refused
            else trace_after_operations(account, response, revision=revision)
        )
    if isinstance(response, EtcdError):
        return {**detail, "error": str(response), "code": response.code}
    if isinstance(request, DeleteRangeRequest):
        detail["deleted"] = response.deleted
    if isinstance(request, TxnRequest):
        detail["succeeded"] = response.succeeded
    return detail


def _describe_request(request: Any) -> dict[str, Any]:
    if isinstance(request, PutRequest):
        return {"key": text(request.key), "value": text(request.value), "lease": request.lease}
    if isinstance(request, DeleteRangeRequest):
        return {"key": text(request.key), "range_end": text(request.range_end)}
    if isinstance(request, TxnRequest):
        return {
            "compare": tuple(map(compare_text, request.compare)),
            "success": tuple(map(operation_text, request.success)),
            "failure": tuple(map(operation_text, request.failure)),
        }
    if isinstance(request, CompactionRequest):
        return {"at": request.revision}
    if isinstance(request, LeaseGrantRequest):
        return {"lease": request.ID, "ttl_s": request.TTL}
    if isinstance(request, LeaseRevokeRequest):
        return {"lease": request.ID}
    if isinstance(request, AlarmRequest):
        return {"action": request.action, "alarm": request.alarm}
    if isinstance(request, LeaseCheckpointRequest):
        return {"lease": request.ID, "remaining_s": request.remaining_TTL}
    return {}


def compare_text(compare: Compare) -> str:
    """Format a condition as one line.

    >>> compare_text(Compare("a", "MOD", "EQUAL", mod_revision=5))
    'mod a = 5'
    """
    operands = {
        "MOD": compare.mod_revision,
        "CREATE": compare.create_revision,
        "VERSION": compare.version,
        "LEASE": compare.lease,
        "VALUE": text(compare.value),
    }
    return (
        f"{compare.target.lower()} {text(compare.key)} {_SIGNS[compare.result]}"
        f" {operands[compare.target]}"
    )


def operation_text(operation: Any) -> str:
    """Format an operation of a transaction as one line.

    >>> operation_text(PutRequest("a", "1"))
    'put a 1'
    """
    if isinstance(operation, PutRequest):
        return f"put {text(operation.key)} {text(operation.value)}"
    if isinstance(operation, RangeRequest | DeleteRangeRequest):
        verb = "get" if isinstance(operation, RangeRequest) else "delete"
        range_suffix = f" to {text(operation.range_end)}" if operation.range_end else ""
        return f"{verb} {text(operation.key)}{range_suffix}"
    return "txn"


def spell_entries(message: str, entries: Iterable[Entry]) -> str:
    """Return a message of Raft's checker with commands in place of the entries that it quotes."""
    for entry in entries:
        command = entry.data or "no-op"
        if entry.kind == "normal" and entry.data:
            request = read_entry(entry.data).request
            has_key = isinstance(request, PutRequest | DeleteRangeRequest)
            command = operation_text(request) if has_key else kind_of(request)
        message = message.replace(f'"{entry}"', f'"{command}" (term {entry.term})')
    return message


def answer_of(response: Any) -> dict[str, Any]:
    """Convert the response to a client to plain data."""
    if isinstance(response, EtcdError):
        return {"ok": False, "error": str(response), "code": response.code}
    answer: dict[str, Any] = {
        "ok": True,
        "revision": response.header.revision,
        "term": response.header.raft_term,
    }
    if isinstance(response, RangeResponse):
        answer["kvs"] = _list_kv_rows(response)
    elif isinstance(response, TxnResponse):
        answer["succeeded"] = response.succeeded
        answer["kvs"] = [
            row
            for result in response.responses
            if isinstance(result, RangeResponse)
            for row in _list_kv_rows(result)
        ]
    elif isinstance(response, LeaseKeepAliveResponse | LeaseTimeToLiveResponse):
        answer["ttl_s"] = response.TTL
    elif isinstance(response, AlarmResponse):
        answer["alarms"] = [f"{alarm.alarm} n{alarm.memberID}" for alarm in response.alarms]
    return answer


def _list_kv_rows(response: RangeResponse) -> list[list[Any]]:
    return [[text(kv.key), text(kv.value), kv.mod_revision, kv.version] for kv in response.kvs]


def event_row(event: Event) -> list[Any]:
    """Convert an event of a watch to a row: type, key, value, revision."""
    return [event.type, text(event.kv.key), text(event.kv.value), event.kv.mod_revision]
