"""Admission webhooks: programs that the API server calls before it stores an object.

A webhook receives a review of the write, and allows or denies it. A mutating webhook can also
change the object by returning a JSON patch. It runs before validation, so the changed object is
validated, too.

The containers of this cluster cannot answer a review, but a program on this machine can. So only
addresses of this machine are called: https://localhost:PORT, or a Service of type ExternalName with
the name localhost. A webhook in the cluster is assumed to allow every write while its Service has a
ready endpoint, and each such write gets a warning. For every other webhook, the failure policy
decides whether the write is allowed.

Source: kubernetes, staging/src/k8s.io/apiserver/pkg/admission/plugin/webhook/{request,errors},
pkg/apis/admissionregistration/validation/validation.go.
Left out: reinvocation, and audit annotations.
"""

from __future__ import annotations

import base64
import json
from collections.abc import Iterator, Mapping
from contextlib import suppress
from ipaddress import ip_address
from typing import TYPE_CHECKING, Any, NamedTuple
from urllib.parse import urlsplit

from k8sedu.errors import K8sEduError
from k8sedu.kube.api.errors import ApiError, InternalError, Problem, duplicate, invalid, required
from k8sedu.kube.api.objects import Service
from k8sedu.kube.apiserver.services.backends import obstacle_of

if TYPE_CHECKING:
    from ssl import SSLSocket

Document = Mapping[str, Any]
REVIEW = {"kind": "AdmissionReview", "apiVersion": "admission.k8s.io/v1"}
MOST_BYTES = 3 * 1024 * 1024
EFFECTS = ("None", "NoneOnDryRun")
WITHOUT = "without explanation"
HEADERS = {
    "Content-Type": "application/json",
    "Accept": "application/json",
    "User-Agent": "kube-apiserver-admission",
}
"""The headers of a request to a webhook."""
_GO_MESSAGES = {
    **dict.fromkeys((18, 19, 20, 21), "certificate signed by unknown authority"),
    **dict.fromkeys((9, 10), "certificate has expired or is not yet valid"),
    **dict.fromkeys((62, 64), "certificate is not valid for this host; check its subjectAltName"),
}
"""OpenSSL's reason to reject a certificate → the message, which begins as it does in Go."""


class Response(NamedTuple):
    """The response of a webhook that allows a write."""

    patch: Any = None
    """The operations of its JSON patch, if it changes the object."""
    warnings: tuple[str, ...] = ()


class DeniedError(ApiError):
    """A webhook denies a write. The webhook chooses the code and the reason."""

    def __init__(self, name: str, status: Document) -> None:
        why = status.get("message") or status.get("reason")
        denied = f'admission webhook "{name}" denied the request'
        super().__init__(f"{denied}: {why}" if why else f"{denied} {WITHOUT}")
        self.code = max(400, int(status.get("code") or 0))
        self.reason = str(status.get("reason") or "")


class NoAnswerError(K8sEduError):
    """A webhook does not respond, or its response is not a valid review."""


def url_of(webhook: Document, server: Any) -> str:
    """Return the address of a webhook, or "" if it is not on this machine.

    >>> url_of({"clientConfig": {"url": "https://localhost:8443/check"}}, None)
    'https://localhost:8443/check'
    >>> url_of({"clientConfig": {"url": "https://example.com/check"}}, None)
    ''
    """
    config = webhook.get("clientConfig") or {}
    url = str(config.get("url") or "")
    place = config.get("service")
    if place:
        service = server.storage.get(Service, place.get("namespace", ""), place.get("name", ""))
        if service is None or service.spec.type != "ExternalName":
            return ""
        path = str(place.get("path") or "/").lstrip("/")
        url = f"https://{service.spec.external_name}:{place.get('port') or 443}/{path}"
    return url if _is_here(urlsplit(url).hostname or "") else ""


def service_of(webhook: Document, server: Any) -> Document | None:
    """Return the reference to a webhook's Service, unless the webhook is outside the cluster."""
    place: Document | None = (webhook.get("clientConfig") or {}).get("service")
    if not place:
        return None
    service = server.storage.get(Service, place.get("namespace", ""), place.get("name", ""))
    return None if service is not None and service.spec.type == "ExternalName" else place


def check_endpoints(webhook: Document, place: Document, server: Any) -> None:
    """Check that a Pod is ready to serve a webhook in the cluster.

    Raises:
        NoAnswerError: the webhook's Service has no ready endpoint.
    """
    obstacle = obstacle_of(place, server.storage)
    if obstacle is not None:
        host = f"{place.get('name')}.{place.get('namespace')}.svc:{place.get('port') or 443}"
        path = str(place.get("path") or "/").lstrip("/")
        url = f"https://{host}/{path}?timeout={webhook.get('timeoutSeconds') or 10}s"
        raise NoAnswerError(f'failed to call webhook: Post "{url}": {obstacle.error}')


def _is_here(host: str) -> bool:
    try:
        return host == "localhost" or ip_address(host).is_loopback
    except ValueError:
        return False


def ask(webhook: Document, url: str, review: Document, body: bytes) -> Response:
    """Send a review to a webhook.

    Args:
        webhook: the webhook's entry in the configuration.
        url: the webhook's address.
        review: the request in the review.
        body: the review as bytes.

    Raises:
        DeniedError: the webhook denies the write.
        NoAnswerError: the webhook does not respond, or its response is not valid.
    """
    seconds = webhook.get("timeoutSeconds") or 10
    answer = _post(webhook, f"{url}?timeout={seconds}s", body, seconds)
    try:
        response = json.loads(answer)["response"]
        uid = response.get("uid")
        is_allowed = response.get("allowed")
        encoded_patch = response.get("patch")
        patch = json.loads(base64.b64decode(encoded_patch)) if encoded_patch else None
        warnings = tuple(map(str, response.get("warnings") or ()))
    except (ValueError, LookupError, TypeError, AttributeError) as error:
        raise NoAnswerError(f"failed to call webhook: invalid response: {error}") from None
    if uid != review["uid"]:
        why = f'expected response.uid="{review["uid"]}", got "{uid}"'
        raise NoAnswerError(f"received invalid webhook response: {why}")
    if not is_allowed:
        raise DeniedError(webhook["name"], response.get("status") or {})
    return Response(patch, warnings)


def _post(webhook: Document, url: str, body: bytes, seconds: float) -> bytes:
    """Send a POST request to a webhook, and return the body of the response. Redirects are not
    followed.
    """
    parts = urlsplit(url)
    from http.client import HTTPConnection, HTTPException

    address = parts.hostname or "", parts.port or 443
    try:
        connection = HTTPConnection(*address)
        connection.sock = _verified(webhook["clientConfig"], address, seconds)
        try:
            connection.request("POST", f"{parts.path or '/'}?{parts.query}", body, HEADERS)
            response = connection.getresponse()
            answer = response.read(MOST_BYTES)
        finally:
            connection.close()
    except (OSError, HTTPException, ValueError) as error:
        why = f'Post "{url}": {_in_go(error, parts.netloc)}'
        raise NoAnswerError(f"failed to call webhook: {why}") from None
    if response.status != 200:
        why = 'an error on the server ("unknown") has prevented the request from succeeding'
        raise NoAnswerError(f"failed to call webhook: {why}")
    return answer


def _verified(config: Document, address: tuple[str, int], seconds: float) -> SSLSocket:
    """Return an encrypted connection to a webhook whose certificate is valid."""
    # A browser's Python has no `ssl`, and calls no webhooks.
    from socket import create_connection
    from ssl import SSLCertVerificationError

    from k8sedu.host.tls_client import client_context

    context = client_context(cadata=base64.b64decode(config.get("caBundle") or ""))

    def connect(name: str) -> SSLSocket:
        return context.wrap_socket(create_connection(address, seconds), server_hostname=name)

    if service := config.get("service"):
        # The API server expects the name of the Service, even behind an ExternalName. A certificate
        # for localhost is accepted, too, because the webhooks of earlier releases have one.
        with suppress(SSLCertVerificationError):
            return connect(f"{service.get('name')}.{service.get('namespace')}.svc")
    return connect(address[0])


def _in_go(error: Exception, address: str) -> str:
    """Return the API server's message for a connection error."""
    if verify_message := getattr(error, "verify_message", ""):
        why = _GO_MESSAGES.get(getattr(error, "verify_code", 0), verify_message)
        return f"tls: failed to verify certificate: x509: {why}"
    if isinstance(error, ConnectionRefusedError):
        return f"dial tcp {address}: connect: connection refused"
    return "context deadline exceeded" if isinstance(error, TimeoutError) else str(error)


def failed(webhook: Document, why: str) -> InternalError:
    """Return the error for a write that a webhook should have reviewed."""
    return InternalError.of(f'failed calling webhook "{webhook["name"]}": {why}')


# -- configurations --------------------------------------------------------------------------------


def webhook_problems(document: Document) -> Iterator[Problem]:
    """Yield the errors in a configuration.

    >>> wrong = {"webhooks": [{"name": "a.b.c", "clientConfig": {"url": "http://localhost"}}]}
    >>> [problem.field for problem in webhook_problems(wrong)][::2]
    ['webhooks[0].sideEffects', 'webhooks[0].admissionReviewVersions']
    """
    names = set()
    for place, webhook in enumerate(document.get("webhooks") or ()):
        where = f"webhooks[{place}]"
        name = str(webhook.get("name") or "")
        if name.count(".") < 2:
            why = "should be a domain with at least three segments separated by dots"
            yield invalid(f"{where}.name", name, why)
        if webhook.get("sideEffects") not in EFFECTS:
            yield required(f"{where}.sideEffects", f"must specify one of {', '.join(EFFECTS)}")
        if not 1 <= (webhook.get("timeoutSeconds") or 10) <= 30:
            why = "the timeout value must be between 1 and 30 seconds"
            yield invalid(f"{where}.timeoutSeconds", webhook["timeoutSeconds"], why)
        yield from _address_problems(webhook.get("clientConfig") or {}, f"{where}.clientConfig")
        if not webhook.get("admissionReviewVersions"):
            versions = f"{where}.admissionReviewVersions"
            yield required(versions, "must specify one of v1, v1beta1")
        if name in names:
            yield duplicate(f"{where}.name", name)
        names.add(name)


def _address_problems(config: Document, field: str) -> Iterator[Problem]:
    if bool(config.get("url")) == bool(config.get("service")):
        yield required(field, "exactly one of url or service is required")
    elif config.get("url"):
        parts = urlsplit(str(config["url"]))
        if parts.scheme != "https":
            why = "'https' is the only allowed URL scheme; desired format: https://host[/path]"
            yield invalid(f"{field}.url", parts.scheme, why)
        if parts.query:
            why = "query parameters are not permitted in the URL"
            yield invalid(f"{field}.url", parts.query, why)
