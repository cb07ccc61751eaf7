"""Transcripts: requests to a real etcd with their responses, which are replayed on the model.

A transcript is a file of JSON lines. The first contains the release of etcd; each further line is
one request with its response or error. The replay compares each response of the model field by
field. Fields that always differ (member, term, remaining seconds) are removed on both sides.

Source: the format "k8sedu etcd transcript 1".
Left out: anything that depends on time. No lease expires within a transcript.
"""

from collections.abc import Iterable, Iterator
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.etcd.api import (
    CompactionRequest,
    DeleteRangeRequest,
    HashKVRequest,
    LeaseGrantRequest,
    LeaseLeasesRequest,
    LeaseRevokeRequest,
    LeaseTimeToLiveRequest,
    PutRequest,
    RangeRequest,
    TxnRequest,
    WatchCreateRequest,
)
from k8sedu.etcd.errors import EtcdError
from k8sedu.etcd.etcdserver.server import Server
from k8sedu.etcd.releases import Release, ReleaseError
from k8sedu.etcd.wire.json_form import FormError, from_json, to_json
from k8sedu.host.format_numbers import check_format
from k8sedu.text.json_input import loads

FORMAT = "k8sedu etcd transcript 1"

REQUESTS: dict[str, Any] = {
    "put": PutRequest,
    "range": RangeRequest,
    "delete_range": DeleteRangeRequest,
    "txn": TxnRequest,
    "compact": CompactionRequest,
    "hash_kv": HashKVRequest,
    "lease_grant": LeaseGrantRequest,
    "lease_revoke": LeaseRevokeRequest,
    "lease_keys": LeaseTimeToLiveRequest,
    "lease_list": LeaseLeasesRequest,
    "watch": WatchCreateRequest,
}
"""The operations of a transcript."""


class TranscriptError(K8sEduError, ValueError):
    """The file is not a valid transcript; the message names the line."""


class Step(NamedTuple):
    """One request with the recorded response and the model's response."""

    line: int
    op: str
    request: dict[str, Any]
    expected: dict[str, Any]
    met: dict[str, Any]
    """The model's response."""

    @property
    def differs(self) -> bool:
        """Whether the model's response differs."""
        return self.expected != self.met


def replay(lines: Iterable[str], *, name: str = "transcript") -> Iterator[Step]:
    """Replay all requests of a transcript on the model, starting with an empty store.

    Raises:
        TranscriptError: a line is not valid; the message names the line.
    """
    numbered_lines = ((number, line) for number, line in enumerate(lines, start=1) if line.strip())
    number, header_line = next(numbered_lines, (1, ""))
    server = Server(release=_parse_release(header_line, f"{name}, line {number}"))
    for number, line in numbered_lines:
        yield _replay_line(server, number, line, f"{name}, line {number}")


def _parse_release(line: str, location: str) -> str:
    header = _parse_object(line, location)
    check_format(location, header.get("format"), FORMAT, TranscriptError)
    if header.get("format") != FORMAT:
        raise TranscriptError(
            f"{location}: got format {header.get('format')!r}, expected {FORMAT!r}."
        )
    try:
        return str(Release.parse(str(header.get("etcd"))))
    except ReleaseError as error:
        raise TranscriptError(f"{location}: {error}") from None


def _parse_object(line: str, location: str) -> dict[str, Any]:
    try:
        data = loads(line)
    except ValueError:
        data = None
    if not isinstance(data, dict):
        raise TranscriptError(f"{location}: got {line[:40].strip()!r}, expected a JSON object.")
    return data


def _replay_line(server: Server, number: int, line: str, location: str) -> Step:
    data = _parse_object(line, location)
    op = data.get("op")
    request = data.get("request", {})
    if op not in REQUESTS or not isinstance(request, dict):
        raise TranscriptError(
            f"{location}: invalid operation {op!r}, expected one of {', '.join(REQUESTS)} with a"
            " request object."
        )
    if not isinstance(data.get("response", data.get("error")), dict):
        raise TranscriptError(f"{location}: the line needs a 'response' or an 'error' object.")
    try:
        parsed_request = from_json(REQUESTS[op], request)
    except FormError as error:
        raise TranscriptError(f"{location}: {error}") from None
    expected = (
        {"error": data["error"]} if "error" in data else {"response": comparable(data["response"])}
    )
    return Step(
        line=number, op=op, request=request, expected=expected, met=answer(server, parsed_request)
    )


def answer(server: Server, request: Any) -> dict[str, Any]:
    """Return the model's response in the format of a transcript."""
    try:
        if isinstance(request, WatchCreateRequest):
            return {"response": comparable(_collect_watch_events(server, request))}
        return {"response": comparable(to_json(server.do(request, now_ms=0)))}
    except EtcdError as refusal:
        return {"error": {"code": refusal.code, "message": refusal.message}}


def _collect_watch_events(server: Server, request: WatchCreateRequest) -> dict[str, Any]:
    """Return all events of a watch from its first revision to now, in one response."""
    hub = server.hub
    stream = -1
    created = hub.create(request, stream=stream)
    hub.sync()
    responses = [created, *hub.receive(stream)]
    hub.cancel(created.watch_id, stream=stream)
    hub.receive(stream)
    final_response = next((response for response in responses if response.canceled), created)
    events = tuple(event for response in responses for event in response.events)
    data: dict[str, Any] = to_json(final_response._replace(events=events))
    return {
        name: value
        for name, value in data.items()
        if name in ("events", "canceled", "compact_revision")
    }


def comparable(response: Any) -> Any:
    """Return a response without the fields that differ from run to run, such as the member and the
    remaining TTL of a lease.
    """
    if isinstance(response, list):
        return [comparable(item) for item in response]
    if not isinstance(response, dict):
        return response
    fields = {
        name: comparable(item)
        for name, item in response.items()
        if name not in ("cluster_id", "member_id", "raft_term")
    }
    if "grantedTTL" in fields:
        fields.pop("TTL", None)
    if "leases" in fields:
        fields["leases"] = sorted(
            int(lease["ID"]) if isinstance(lease, dict) else lease for lease in fields["leases"]
        )
    if "keys" in fields and isinstance(fields["keys"], list):
        fields["keys"] = sorted(fields["keys"])
    # An absent field is the same as zero.
    return {name: item for name, item in fields.items() if item or name == "header"}
