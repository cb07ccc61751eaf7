"""The connection to the API server of a kubeconfig, through the `kubernetes` package.

It has the methods of `ApiServer` that informers and controllers use, and raises the same errors.
So the parts of a simulated controller run against a real cluster unchanged.

Source: kubernetes, staging/src/k8s.io/client-go/rest/with_retry.go.
"""

import json
import re
import time
from collections.abc import Callable, Mapping
from email.utils import parsedate_to_datetime
from pathlib import Path
from typing import Any

from k8sedu.cli.kube.run.kubeconfig import load_context
from k8sedu.errors import K8sEduError
from k8sedu.host.operating_system import StopEvent
from k8sedu.kube.api.errors import (
    AlreadyExistsError,
    ApiError,
    BadRequestError,
    ConflictError,
    ExpiredError,
    ForbiddenError,
    InternalError,
    InvalidError,
    NotFoundError,
    ServerTimeoutError,
    TooManyRequestsError,
)
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.apiserver.listing import Listing
from k8sedu.kube.apiserver.resources import url_path
from k8sedu.kube.controllers.runtime.workqueue import TokenBucket
from k8sedu.kube.sim.connection import UnavailableError
from k8sedu.text.control_characters import one_line

type Document = dict[str, Any]
REQUEST_TIMEOUTS_S = (5, 60)
"""Maximum number of seconds to wait for a connection, and then for the response."""
RETRIES = 10
"""How often a request is repeated when the server responds with `Retry-After`."""
LONGEST_RETRY_S = 600
"""A longer `Retry-After` is shortened to this time."""
MAX_EXCERPT_LENGTH = 80
MAX_EXPLANATION_LENGTH = 500
"""How many characters are quoted from an unexpected response, and from a refusal in plain text."""
ERRORS_BY_REASON: Mapping[str, type[ApiError]] = {
    kind.reason: kind
    for kind in (
        AlreadyExistsError,
        BadRequestError,
        ConflictError,
        ExpiredError,
        ForbiddenError,
        InternalError,
        InvalidError,
        NotFoundError,
        ServerTimeoutError,
        TooManyRequestsError,
        UnavailableError,
    )
} | {"Gone": ExpiredError}
"""The `reason` in a Status → the class of the error."""


class UnreadableError(ApiError):
    """Raised for a response that no API server would send, such as the login page of a proxy."""

    code = 502


def error_of(status: Mapping[str, Any]) -> ApiError:
    """Return the error for a Status, which is the body of a refused request.

    >>> error_of({"reason": "NotFound", "code": 404, "message": 'pods "web" not found'})
    NotFoundError('pods "web" not found')
    >>> error_of({"code": 401, "reason": "Unauthorized", "message": "Unauthorized"}).code
    401
    """
    reason = str(status.get("reason", ""))
    message = str(status.get("message", ""))
    # An unknown reason falls back on the first class with the same HTTP code.
    error_class = ERRORS_BY_REASON.get(reason) or next(
        (
            candidate
            for candidate in ERRORS_BY_REASON.values()
            if candidate.code == status.get("code")
        ),
        ApiError,
    )
    details = status.get("details")
    code = status.get("code")
    error = error_class(message or reason, details=details if isinstance(details, dict) else {})
    if error_class is ApiError:
        error.code = code if isinstance(code, int) else 500
        error.reason = reason
    return error


def retry_after_s(error: ApiError) -> float:
    """Return the time for which the server has asked the client to wait; 0 if it has not."""
    seconds = error.details.get("retryAfterSeconds")
    return min(max(seconds, 0), LONGEST_RETRY_S) if isinstance(seconds, int | float) else 0


def path_of(cls: type[ApiObject], namespace: str = "", name: str = "", part: str = "") -> str:
    """Return the URL path of an object, of one of its subresources, or of all objects of a kind."""
    return url_path(cls.API_VERSION, cls.RESOURCE, namespace if cls.NAMESPACED else "", name, part)


class Connection:
    """A connection to the API server that a kubeconfig names.

    Args:
        kubeconfig: the path of the kubeconfig; None for the file that kubectl uses.
        context: the context in that file; "" for the current one, if its server is local.

    Raises:
        KubeconfigError: there is no such file or context, or the package is missing.
    """

    def __init__(self, kubeconfig: Path | None = None, context: str = "") -> None:
        kube_context = load_context(kubeconfig, context)
        self.context = kube_context.name
        self.namespace = kube_context.namespace
        """The namespace of the context."""
        self.address = kube_context.address
        self.broken = kube_context.broken
        """The errors that a broken connection raises."""
        self.say: Callable[[str], None] = lambda _: None
        """Prints why a request is waiting."""
        self.stopping = StopEvent()
        """Set this event to end all pauses."""
        self._client = kube_context.client
        self._proxy = kube_context.proxy
        self._proxy_error = kube_context.proxy_error
        self._writes = TokenBucket(per_s=20, burst=30)

    def send(self, method: str, path: str, body: Any = None, **query: Any) -> Any:
        """Send a request as `send_once` does. If the server is too busy and names a time, wait that
        long and send the request again. client-go repeats writes in the same way.
        """
        retries = 0
        while True:
            try:
                return self.send_once(method, path, body, **query)
            except ApiError as error:
                is_busy = error.code == TooManyRequestsError.code or error.code >= 500
                if not is_busy or "retryAfterSeconds" not in error.details:
                    raise
                if not retries:
                    self.say(f"the API server is busy; waiting {retry_after_s(error):.0f} s")
                # The last attempt is followed by a pause, too, because the caller will try again.
                if self.stopping.wait(retry_after_s(error)) or retries == RETRIES:
                    raise
                retries += 1

    def send_once(
        self,
        method: str,
        path: str,
        body: Any = None,
        *,
        wait_s: Any = REQUEST_TIMEOUTS_S,
        **query: Any,
    ) -> Any:
        """Send a request, and return the response without reading its body.

        Raises:
            ApiError: the server refuses the request, or there is no response.
        """
        from kubernetes.client import ApiException

        if method != "GET":  # a function that never stops must not overload the server
            time.sleep(self._writes.reserve(now_ms=round(time.monotonic() * 1000)) / 1000)
        parameters = {name: value for name, value in query.items() if value not in {"", 0, None}}
        try:
            return self._client.request(
                method, path, body=body, serialize=False, _request_timeout=wait_s, **parameters
            )
        except ApiException as error:
            raise self._to_api_error(error) from None
        except self.broken as error:
            raise UnavailableError(self._explain_unreachable(error)) from None

    def ask(self, method: str, path: str, body: Any = None, **query: Any) -> Document:
        """Send a request, and return the document in the response."""
        response = self.send(method, path, body, **query)
        try:
            raw = response.data
        except self.broken as error:
            raise UnavailableError(
                f"{self.address} closed the connection ({_describe_cause(error)})"
            ) from None
        return self.document_in(raw)

    # -- responses ---------------------------------------------------------------------------------

    def document_in(self, raw: bytes) -> Document:
        """Return the JSON object in a response, or in a line of a watch."""
        document = _parse_json_object(raw)
        if document is None:
            raise self.unreadable(raw, "a JSON object")
        return document

    def object_in(self, cls: type[ApiObject], document: Any) -> ApiObject:
        """Return the object in a document from the server."""
        if not isinstance(document, dict) or not isinstance(document.get("metadata"), dict):
            raise self.unreadable(document, f"a {cls.KIND}")
        try:
            return read(cls, document)
        except K8sEduError, TypeError, ValueError:
            raise self.unreadable(document, f"a {cls.KIND}") from None

    def unreadable(self, got: Any, expected: str) -> UnreadableError:
        """Return the error for a response that is not what an API server sends."""
        return UnreadableError(
            f"got {_shorten_response(got)!r} from {self.address}, expected {expected}; a proxy may be"
            " answering instead of the API server"
        )

    def _explain_unreachable(self, error: Exception) -> str:
        """Return the sentence for a request without a response. It names the proxy if that has
        failed.
        """
        cause = _describe_cause(error)
        if not isinstance(getattr(error, "reason", error), self._proxy_error):
            through = f" through the proxy {self._proxy}" if self._proxy else ""
            return f"{self.address} does not answer{through} ({cause})"
        settings = "proxy-url in the kubeconfig, or else HTTPS_PROXY, HTTP_PROXY and NO_PROXY"
        # Python's HTTP client reports the proxy's status only in the text of its error.
        _, _, refusal = cause.partition("Tunnel connection failed: ")
        if refusal.startswith("407"):
            return self._explain_proxy_login()
        if refusal:
            return (
                f"the proxy {self._proxy} did not connect to {self.address} ({refusal}); check the"
                f" cluster's address and {settings}"
            )
        return (
            f"the proxy {self._proxy} for {self.address} does not answer ({cause}); check"
            f" {settings}"
        )

    def _explain_proxy_login(self) -> str:
        return (
            f"the proxy {self._proxy} for {self.address} requires a valid login (407); put"
            " USER:PASSWORD@ before the host in the proxy's address"
        )

    def _to_api_error(self, exception: Any) -> ApiError:
        """Return the error for an `ApiException`."""
        status = _parse_json_object(exception.body)
        if exception.status == 407 and self._proxy:
            return UnavailableError(self._explain_proxy_login())
        if status is None or status.get("kind") != "Status":
            # The body is plain text or a page, so build a Status from it.
            detail = _shorten_response(
                exception.body or exception.reason or "", MAX_EXPLANATION_LENGTH
            )
            is_html = detail.startswith("<")
            detail = _shorten_response(detail) if is_html else detail.removesuffix(".")
            sender = f"{self.address} or the proxy {self._proxy}" if self._proxy else self.address
            message = f"{sender} responded with {exception.status} ({detail})"
            if exception.status == ForbiddenError.code:
                # RBAC refuses with a Status, so advice on roles or credentials would be wrong.
                return UnreadableError(message)
            status = {"code": exception.status, "reason": exception.reason, "message": message}
        if exception.status == 401:
            status["message"] = (
                f"{self.address} does not accept the credentials of the context {self.context}"
                " (Unauthorized); they may have expired, so get a new token or kubeconfig"
            )
        error = error_of(status)
        seconds = _parse_retry_after((exception.headers or {}).get("Retry-After", ""))
        if seconds is not None:
            error.details["retryAfterSeconds"] = seconds
        return error

    # -- the methods of ApiServer ------------------------------------------------------------------

    def list(
        self,
        cls: type[ApiObject],
        *,
        namespace: str = "",
        label_selector: str = "",
        field_selector: str = "",
        limit: int = 0,
        continue_: str = "",
    ) -> Listing[ApiObject]:
        """Return a page of the objects of a kind."""
        answer = self.ask(
            "GET",
            path_of(cls, namespace),
            label_selector=label_selector,
            field_selector=field_selector,
            limit=limit,
            _continue=continue_,
        )
        match answer:
            case {
                "metadata": {"resourceVersion": str()} as metadata,
                "items": list() | None as items,
            }:
                objects = tuple(self.object_in(cls, item) for item in items or ())
                return Listing(objects, metadata["resourceVersion"], metadata.get("continue") or "")
        raise self.unreadable(answer, f"a list of {cls.RESOURCE}")

    def get(self, cls: type[ApiObject], name: str, *, namespace: str = "default") -> ApiObject:
        """Return an object."""
        return self.object_in(cls, self.ask("GET", path_of(cls, namespace, name)))

    def create(self, api_object: ApiObject) -> ApiObject:
        """Create an object, and return it with the fields that the server has added."""
        cls = type(api_object)
        path = path_of(cls, api_object.namespace)
        return self.object_in(cls, self.ask("POST", path, api_object.document()))

    def update(self, api_object: ApiObject, part: str = "") -> ApiObject:
        """Replace an object, or only its status if `part` is `status`."""
        path = path_of(type(api_object), api_object.namespace, api_object.name, part)
        return self.object_in(type(api_object), self.ask("PUT", path, api_object.document()))

    def delete(
        self, cls: type[ApiObject], name: str, *, namespace: str = "default", uid: str = ""
    ) -> None:
        """Delete an object. If a UID is given, delete the object only if it has this UID."""
        options = {"preconditions": {"uid": uid}} if uid else {}
        self.ask("DELETE", path_of(cls, namespace, name), options)


def read(cls: type[ApiObject], document: Document) -> ApiObject:
    """Return the object in a response. Add its kind, because the items of a list do not contain
    it.
    """
    return cls.of({"apiVersion": cls.API_VERSION, "kind": cls.KIND, **document})


def _parse_json_object(raw: bytes | str | None) -> Document | None:
    """Return the JSON object in a body, or None if the body is anything else."""
    try:
        document = json.loads(raw or "")
    except ValueError, RecursionError:
        return None
    return document if isinstance(document, dict) else None


def _shorten_response(response: Any, max_length: int = MAX_EXCERPT_LENGTH) -> str:
    """Return the beginning of a response, on one line."""
    text = one_line(
        response[:1_000].decode(errors="replace") if isinstance(response, bytes) else str(response)
    )
    return text if len(text) <= max_length else f"{text[:max_length]}…"


def _parse_retry_after(header: str) -> float | None:
    """Return the seconds in a `Retry-After` header, which may also be a date.

    >>> (
    ...     _parse_retry_after("3"),
    ...     _parse_retry_after("Thu, 01 Jan 2015 00:00:00 GMT"),
    ...     _parse_retry_after("soon"),
    ... )
    (3.0, 0.0, None)
    """
    if header.strip().isdecimal():
        return float(header)
    try:
        return max(0.0, parsedate_to_datetime(header).timestamp() - time.time())
    except ValueError, OverflowError:
        return None


def _describe_cause(error: BaseException) -> str:
    """Return why a request failed, without the names of Python objects.

    >>> _describe_cause(
    ...     OSError("<Connection at 0x7f>: Failed to connect: [Errno 111] Connection refused")
    ... )
    'Connection refused'
    """
    inner: Any = error
    # urllib3 wraps the error of the socket in up to three of its own.
    while wrapped := [
        candidate
        for candidate in (getattr(inner, "reason", None), *inner.args, inner.__cause__)
        if isinstance(candidate, Exception)
    ]:
        inner = wrapped[0]
    # Remove everything up to "[Errno 111] " or "[SSL: …] ", and a final " (_ssl.c:1006)".
    text = re.sub(r"^.*\[(Errno|WinError|SSL)[^]]*\] | \(_ssl\.c:\d+\)$", "", str(inner))
    return _shorten_response(text, MAX_EXPLANATION_LENGTH) or type(inner).__name__
