"""Requests to the JSON gateway of a member on the loopback interface.

Closing the connection cancels a request, as a deadline does in gRPC.
"""

import asyncio
import json
from base64 import b64decode, b64encode
from collections.abc import AsyncGenerator
from contextlib import aclosing, closing
from typing import Any

from k8sedu.etcd import api

HOST = "127.0.0.1"
PATHS = {
    api.PutRequest: "kv/put",
    api.RangeRequest: "kv/range",
    api.DeleteRangeRequest: "kv/deleterange",
    api.TxnRequest: "kv/txn",
    api.CompactionRequest: "kv/compaction",
    api.LeaseGrantRequest: "lease/grant",
    api.LeaseRevokeRequest: "lease/revoke",
    api.LeaseKeepAliveRequest: "lease/keepalive",
    api.LeaseTimeToLiveRequest: "lease/timetolive",
}
OPERATIONS = {
    api.PutRequest: "request_put",
    api.RangeRequest: "request_range",
    api.DeleteRangeRequest: "request_delete_range",
    api.TxnRequest: "request_txn",
}

Json = dict[str, Any]


async def stream(port: int, path: str, body: Json, *headers: str) -> AsyncGenerator[Json]:
    """Yield the responses to a request, and raise a ConnectionError after the last one."""
    content = json.dumps(body)
    lines = [
        f"POST /v3/{path} HTTP/1.1",
        f"Host: {HOST}",
        "Connection: close",
        f"Content-Length: {len(content)}",
        *headers,
        "",
        content,
    ]
    reader, writer = await asyncio.open_connection(HOST, port)
    with closing(writer):
        writer.write("\r\n".join(lines).encode())
        async for line in reader:
            # A short response is one line; the other lines are headers and the sizes of chunks.
            if line.startswith(b"{"):
                response = json.loads(line)
                yield response.get("result", response)
    raise ConnectionError(f"port {port} has closed the connection")


async def call(port: int, path: str, body: Json) -> Json:
    """Return the first response to a request."""
    async with aclosing(stream(port, path, body)) as responses:
        return await anext(responses)


def encode_request(request: Any) -> Json:
    """Return a request of `k8sedu.etcd.api`, whose fields have etcd's names, as JSON."""
    if isinstance(request, api.TxnRequest):
        return {
            "compare": [encode_request(compare) for compare in request.compare],
            "success": [encode_operation(operation) for operation in request.success],
            "failure": [encode_operation(operation) for operation in request.failure],
        }
    return {
        name: b64encode(value).decode() if isinstance(value, bytes) else value
        for name, value in request._asdict().items()
        if value
    }


def encode_operation(operation: Any) -> Json:
    """Return an operation of a transaction as JSON."""
    return {OPERATIONS[type(operation)]: encode_request(operation)}


def decode_answer(response: Json) -> Json:
    """Return a response with the fields of the model's step `client_reply`."""
    if "header" not in response:
        # A stream wraps its error in another object.
        return {"error": response.get("message") or response["error"]["message"]}
    rows = list(response.get("kvs", ()))
    for result in response.get("responses", ()):
        rows += result.get("response_range", {}).get("kvs", ())
    return {
        "revision": int(response["header"].get("revision", 0)),
        "succeeded": response.get("succeeded", False),
        "kvs": [decode_key(row) for row in rows],
        "ttl_s": int(response.get("TTL", 0)),
    }


def decode_key(row: Json) -> list[Any]:
    """Return a key, its value and its mod_revision."""
    key = b64decode(row["key"]).decode()
    value = b64decode(row.get("value", "")).decode()
    return [key, value, int(row["mod_revision"])]
