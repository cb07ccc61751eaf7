"""A request to the API server and its response as values: the content of HTTP messages, without a
connection.

Source: RFC 9110; kubernetes documentation, "Kubernetes API Concepts".
"""

import json
from collections.abc import Callable, Mapping
from typing import Any, NamedTuple, Protocol
from urllib.parse import parse_qsl, urlsplit

from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.api.fields import EMPTY

JSON = "application/json"
PREFIX = "x-forwarded-prefix"
"""The header with the first part of the client's path, if the HTTP server has removed it."""


INTERACTIVE_USER_AGENTS = ("curl", "Wget", "Mozilla")
"""Programs whose output people read directly."""


class Request(NamedTuple):
    """A client's request.

    >>> Request.of("GET", "/api/v1/pods?limit=500", {"Accept": "application/json"}).query
    {'limit': '500'}
    """

    method: str
    path: str
    query: Mapping[str, str] = EMPTY
    headers: Mapping[str, str] = EMPTY
    """Headers, by lower-case name."""
    body: bytes = b""

    @classmethod
    def of(
        cls, method: str, target: str, headers: Mapping[str, str] = EMPTY, body: bytes = b""
    ) -> Request:
        """Return a request from its method, target, headers and body."""
        parts = urlsplit(target)
        lower_headers = {name.lower(): value for name, value in headers.items()}
        return cls(
            method,
            parts.path,
            dict(parse_qsl(parts.query, keep_blank_values=True)),
            lower_headers,
            body,
        )

    def header(self, name: str) -> str:
        """Return a header; "" if it is missing."""
        return self.headers.get(name, "")

    @property
    def is_for_people(self) -> bool:
        """Whether a person reads the response directly. The JSON is then indented."""
        return self.header("user-agent").startswith(INTERACTIVE_USER_AGENTS) or (
            self.has_flag("pretty") and "pretty" in self.query
        )

    def has_flag(self, name: str) -> bool:
        """Return whether a flag in the query is set."""
        return self.query.get(name, "false").lower() in {"true", "1", ""}


class Answer(NamedTuple):
    """A complete response."""

    status: int
    body: bytes = b""
    content_type: str = JSON
    headers: tuple[tuple[str, str], ...] = ()


class Events(Protocol):
    """A source of events: a watch, or the log of a running container. `ERROR` and `END` are always
    the last event.
    """

    def receive(self) -> list[Any]:
        """Return the events since the last call."""

    def close(self) -> None:
        """Stop the source: the client has disconnected."""


class Stream(NamedTuple):
    """A response that continues, with the function that writes its events."""

    events: Events
    write: Callable[[Any, int], bytes]
    """Called with an event and the time in milliseconds, since a table shows the age of objects."""
    timeout_s: int = 0
    """Seconds until the response ends; 0 if it only ends when the client disconnects."""
    content_type: str = "application/json"
    headers: tuple[tuple[str, str], ...] = ()


class Upgrade(NamedTuple):
    """A switch to a different protocol, for a terminal or a forwarded port."""

    place: Any


def encode_json_body(document: Any, *, pretty: bool = False) -> bytes:
    """Return a document as JSON, indented if `pretty` is set."""
    text = json.dumps(
        document,
        ensure_ascii=False,
        indent=2 if pretty else None,
        separators=None if pretty else (",", ":"),
    )
    return escape_like_go(text).encode()


ESCAPES = {"&": "\\u0026", "<": "\\u003c", ">": "\\u003e"}
"""Characters that Go escapes in JSON, so that it can be embedded in HTML."""


def escape_like_go(text: str) -> str:
    r"""Return JSON with Go's escapes.

    >>> print(escape_like_go('{"a":"<b>"}'))
    {"a":"\u003cb\u003e"}
    """
    for character, code in ESCAPES.items():
        text = text.replace(character, code)
    return text


def refusal(error: ApiError, *, pretty: bool = False) -> Answer:
    """Return the response to a rejected request."""
    status = error.status()
    if error.always_has_details:
        status.setdefault("details", {})
    code = status.pop("code", 500)
    retry_headers = (
        (("Retry-After", str(error.details["retryAfterSeconds"])),)
        if "retryAfterSeconds" in error.details
        else ()
    )
    return Answer(
        code, encode_json_body({**status, "code": code}, pretty=pretty), headers=retry_headers
    )
