"""Compare the model with a real etcd, if one is on PATH: random requests, and every field of every
response.
"""

import base64
import json
import subprocess
import urllib.error
import urllib.request
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st
from support.needs import path_of

from k8sedu.etcd import api
from k8sedu.etcd.errors import EtcdError
from k8sedu.etcd.etcdserver.server import Server
from k8sedu.etcd.etcdserver.transcript import comparable
from k8sedu.etcd.wire.json_form import to_json

PATHS = {
    api.PutRequest: "kv/put",
    api.RangeRequest: "kv/range",
    api.DeleteRangeRequest: "kv/deleterange",
    api.TxnRequest: "kv/txn",
    api.CompactionRequest: "kv/compaction",
    api.LeaseGrantRequest: "lease/grant",
    api.LeaseRevokeRequest: "lease/revoke",
    api.LeaseTimeToLiveRequest: "lease/timetolive",
    api.LeaseLeasesRequest: "lease/leases",
}

KEYS = st.sampled_from([b"a", b"a/1", b"b", b"c", b"d\xff", b"\x00", b"zz"])
ENDS = st.sampled_from([b"", b"", b"b", b"c", b"a0", b"\x00", b"zzz"])
VALUES = st.sampled_from([b"", b"1", b"2", b"10", bytes(range(8))])
LEASES = st.sampled_from([0, 0, 0, 101, 102, 999])
REVISIONS = st.sampled_from([0, 0, 0, 1, 2, 3, 5, 8, 13, 21, 34, -1])
FLAGS = st.sampled_from([False, False, True])


def only_operand(compare: api.Compare) -> api.Compare:
    """Return a comparison with only the operand of its target."""
    fields = {
        "VERSION": "version",
        "CREATE": "create_revision",
        "MOD": "mod_revision",
        "VALUE": "value",
        "LEASE": "lease",
    }
    field = fields[compare.target]
    return api.Compare(
        compare.key,
        compare.target,
        compare.result,
        range_end=compare.range_end,
        **{field: getattr(compare, field)},
    )


puts = st.builds(api.PutRequest, KEYS | st.just(b""), VALUES, LEASES, FLAGS, FLAGS, FLAGS)
ranges = st.builds(
    api.RangeRequest,
    KEYS,
    ENDS,
    st.integers(0, 4),
    REVISIONS,
    st.sampled_from(["NONE", "ASCEND", "DESCEND"]),
    st.sampled_from(["KEY", "CREATE", "MOD", "VERSION", "VALUE"]),
    st.just(False),
    FLAGS,
    FLAGS,
    REVISIONS,
    REVISIONS,
    REVISIONS,
    REVISIONS,
)
deletes = st.builds(api.DeleteRangeRequest, KEYS, ENDS, FLAGS)
compares = st.builds(
    api.Compare,
    KEYS,
    st.sampled_from(["VERSION", "CREATE", "MOD", "VALUE", "LEASE"]),
    st.sampled_from(["EQUAL", "GREATER", "LESS", "NOT_EQUAL"]),
    st.integers(0, 3),
    REVISIONS,
    REVISIONS,
    VALUES,
    LEASES,
    ENDS,
).map(only_operand)


def txns(operations: st.SearchStrategy[Any]) -> st.SearchStrategy[api.TxnRequest]:
    """Generate transactions with a few of these operations."""
    branch = st.lists(operations, max_size=3).map(tuple)
    return st.builds(api.TxnRequest, st.lists(compares, max_size=2).map(tuple), branch, branch)


operations = puts | ranges | deletes
requests = st.one_of(
    puts,
    puts,
    puts,
    ranges,
    ranges,
    deletes,
    txns(operations | txns(operations)),
    st.builds(api.CompactionRequest, st.integers(0, 40), st.just(True)),
    st.builds(api.LeaseGrantRequest, st.just(1000), st.sampled_from([101, 102])),
    st.builds(api.LeaseRevokeRequest, st.sampled_from([101, 102, 999])),
    st.builds(api.LeaseTimeToLiveRequest, st.sampled_from([101, 102]), st.just(True)),
    st.builds(api.LeaseLeasesRequest),
)
watches = st.builds(
    api.WatchCreateRequest,
    KEYS,
    st.just(b"\0"),
    st.integers(1, 60),
    filters=st.sampled_from([(), ("NOPUT",), ("NODELETE",)]),
    prev_kv=FLAGS,
    progress_notify=st.just(False),
    watch_id=st.just(0),
    fragment=st.just(False),
)
LAST = [
    api.PutRequest(b"zzz-gone", b"1"),
    api.TxnRequest(
        success=(api.DeleteRangeRequest(b"zzz-gone"), api.PutRequest(b"zzz", b"the last change"))
    ),
]
"""The last change, which passes every filter, so that the end of each watch can be recognised."""


def post(client: str, path: str, data: Any) -> Any:
    """Send a request to the real etcd through its JSON gateway."""
    request = urllib.request.Request(
        f"{client}/v3/{path}", json.dumps(data).encode(), {"Content-Type": "application/json"}
    )
    try:
        with urllib.request.urlopen(request, timeout=600) as response:
            return json.load(response)
    except urllib.error.HTTPError as error:
        with error:
            return json.load(error)


def ask_real(client: str, request: Any) -> Any:
    """Return the real response, or the code and message of an error."""
    answer = post(client, PATHS[type(request)], in_json(request))
    return (
        {"code": answer["code"], "message": answer["error"]}
        if "error" in answer
        else comparable(answer)
    )


def in_json(value: Any) -> Any:
    """Return a request or response in the gateway's form."""
    return to_json(value, text=lambda raw: base64.b64encode(raw).decode(), number=str)


def model_history(server: Server, request: api.WatchCreateRequest) -> dict[str, Any]:
    """Return the events that the model sends for the same watch."""
    server.hub.create(request, stream=1)
    server.hub.sync()
    return in_one([in_json(response) for response in server.hub.receive(1)])


def in_one(responses: list[dict[str, Any]]) -> dict[str, Any]:
    """Return the events of all responses, and the reason if the watch was cancelled."""
    events = [comparable(event) for response in responses for event in response.get("events", ())]
    ends = [
        (response["canceled"], response.get("compact_revision"))
        for response in responses
        if response.get("canceled")
    ]
    return {"events": events, "ends": ends}


def real_history(client: str, request: api.WatchCreateRequest, revision: int) -> dict[str, Any]:
    """Return all events that the real etcd sends for a watch, from its first revision to that of
    `LAST`.
    """
    data = json.dumps({"create_request": in_json(request)}).encode()
    told: list[Any] = []
    with urllib.request.urlopen(f"{client}/v3/watch", data, timeout=600) as response:
        for line in response:
            told.append(json.loads(line)["result"])
            events = told[-1].get("events")
            if told[-1].get("canceled") or (
                events and events[-1]["kv"]["mod_revision"] == str(revision)
            ):
                return in_one(told)
    raise AssertionError("the watch ended before all was told")


def ask_model(server: Server, request: Any) -> Any:
    """Return the model's response in the same form."""
    try:
        response = server.do(request, now_ms=0)
    except EtcdError as refusal:
        return {"code": refusal.code, "message": refusal.message}
    return comparable(in_json(response))


@settings(max_examples=6, deadline=None, suppress_health_check=list(HealthCheck))
@given(
    script=st.lists(requests, min_size=60, max_size=120),
    asked=st.lists(watches, min_size=4, max_size=8),
)
def test_a_real_etcd_answers_the_same(
    real_etcd: Any, script: list[Any], asked: list[api.WatchCreateRequest]
) -> None:
    """For all requests and watches, the model and a real etcd give the same response in every
    field.
    """
    version = subprocess.run(
        [path_of("etcd"), "--version"], capture_output=True, text=True, check=True
    ).stdout.split()[2]
    server = Server(release=version)
    with TemporaryDirectory() as folder, real_etcd(Path(folder) / "etcd") as (client, _):
        for number, request in enumerate([*script, *LAST]):
            real, model = ask_real(client, request), ask_model(server, request)
            assert model == real, f"request {number}: {request}"
        for wish in asked:
            watch = wish._replace(start_revision=wish.start_revision % server.store.revision + 1)
            assert model_history(server, watch) == real_history(
                client, watch, server.store.revision
            ), f"{watch}"
    server.store.check()
