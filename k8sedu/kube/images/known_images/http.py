"""HTTP requests between containers, as values.

Source: RFC 9110.
Left out: everything about connections, such as keep-alive and compression.
"""

from collections.abc import Mapping
from typing import NamedTuple
from urllib.parse import parse_qsl, unquote, urlsplit

from k8sedu.kube.api.fields import EMPTY

STATUS = {
    200: "OK",
    201: "Created",
    204: "No Content",
    301: "Moved Permanently",
    302: "Found",
    307: "Temporary Redirect",
    400: "Bad Request",
    401: "Unauthorized",
    403: "Forbidden",
    404: "Not Found",
    405: "Method Not Allowed",
    412: "Precondition Failed",
    417: "Expectation Failed",
    500: "Internal Server Error",
    502: "Bad Gateway",
    503: "Service Unavailable",
    504: "Gateway Time-out",
}
HTML = "text/html"
TEXT = "text/plain; charset=utf-8"
JSON = "application/json"
FIRST_ERROR = 400
NO_REPLY = 0
"""The status if a server closes the connection without a response."""


def is_loopback(host: str) -> bool:
    """Return whether only the Pod itself can reach this address.

    >>> [is_loopback(host) for host in ("127.0.0.1", "[::1]", "localhost", "0.0.0.0", "[::]")]
    [True, True, True, False, False]
    """
    return host.startswith("127.") or host.strip("[]") in {"localhost", "::1"}


class HttpRequest(NamedTuple):
    """A request as a server receives it."""

    target: str = "/"
    """The path with its query."""
    method: str = "GET"
    host: str = ""
    client: str = ""
    """The address and port of the client."""
    headers: Mapping[str, str] = EMPTY
    body: str = ""

    @property
    def path(self) -> str:
        """The path without the query.

        >>> HttpRequest("/a%20b?c=d").path
        '/a b'
        """
        return unquote(urlsplit(self.target).path) or "/"

    @property
    def query(self) -> dict[str, str]:
        """The parameters of the query.

        >>> HttpRequest("/echo?msg=a+b&code=").query
        {'msg': 'a b', 'code': ''}
        """
        return dict(parse_qsl(urlsplit(self.target).query, keep_blank_values=True))


class HttpResponse(NamedTuple):
    """The response of a server."""

    body: str = ""
    status: int = 200
    kind: str = TEXT
    """The content type."""
    headers: tuple[tuple[str, str], ...] = ()
    log: tuple[str, ...] = ()
    """The lines that the server writes to its log."""
    exit_code: int | None = None
    """The exit code, if the request ends the server."""
    reason: str = ""
    """The text after the status code, if it is not the usual one."""

    @property
    def head(self) -> str:
        r"""The status line and the headers.

        >>> HttpResponse("hello").head.splitlines()[0]
        'HTTP/1.1 200 OK'
        """
        all_headers = (
            *self.headers,
            ("Content-Type", self.kind),
            ("Content-Length", str(len(self.body.encode(errors="surrogateescape")))),
        )
        lines = [f"HTTP/1.1 {self.status} {self.reason or STATUS.get(self.status, '')}".rstrip()]
        return "\r\n".join([*lines, *(f"{name}: {value}" for name, value in all_headers), "", ""])
