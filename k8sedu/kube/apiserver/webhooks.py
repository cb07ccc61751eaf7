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

type Document = Mapping[str, Any]
REVIEW = {"kind": "AdmissionReview", "apiVersion": "admission.k8s.io/v1"}
MAX_RESPONSE_BYTES = 3 * 1024 * 1024
EFFECTS = ("None", "NoneOnDryRun")
"""The allowed values of a webhook's `sideEffects`."""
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
        explanation = status.get("message") or status.get("reason")
        denied = f'admission webhook "{name}" denied the request'
        super().__init__(f"{denied}: {explanation}" if explanation else f"{denied} {WITHOUT}")
        # A denial must be an HTTP error, even if the webhook has set no code or a code of success.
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
    reference = config.get("service")
    if reference:
        service = server.storage.get(
            Service, reference.get("namespace", ""), reference.get("name", "")
        )
        if service is None or service.spec.type != "ExternalName":
            return ""
        path = str(reference.get("path") or "/").lstrip("/")
        url = f"https://{service.spec.external_name}:{reference.get('port') or 443}/{path}"
    return url if _is_loopback(urlsplit(url).hostname or "") else ""


def service_of(webhook: Document, server: Any) -> Document | None:
    """Return the reference to a webhook's Service, unless the webhook is outside the cluster."""
    reference: Document | None = (webhook.get("clientConfig") or {}).get("service")
    if not reference:
        return None
    service = server.storage.get(Service, reference.get("namespace", ""), reference.get("name", ""))
    return None if service is not None and service.spec.type == "ExternalName" else reference


def check_webhook_endpoints(webhook: Document, service: Document, server: Any) -> None:
    """Check that a Pod is ready to serve a webhook in the cluster.

    Raises:
        NoAnswerError: the webhook's Service has no ready endpoint.
    """
    obstacle = obstacle_of(service, server.storage)
    if obstacle is not None:
        host = f"{service.get('name')}.{service.get('namespace')}.svc:{service.get('port') or 443}"
        path = str(service.get("path") or "/").lstrip("/")
        url = f"https://{host}/{path}?timeout={webhook.get('timeoutSeconds') or 10}s"
        raise NoAnswerError(f'failed to call webhook: Post "{url}": {obstacle.error}')


def _is_loopback(host: str) -> bool:
    try:
        return host == "localhost" or ip_address(host).is_loopback
    except ValueError:
        return False


def send_review(webhook: Document, url: str, review: Document, body: bytes) -> Response:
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
    timeout_s = webhook.get("timeoutSeconds") or 10
    response_body = _post_review(webhook, f"{url}?timeout={timeout_s}s", body, timeout_s)
    try:
        response = json.loads(response_body)["response"]
        uid = response.get("uid")
        is_allowed = response.get("allowed")
        encoded_patch = response.get("patch")
        patch = json.loads(base64.b64decode(encoded_patch)) if encoded_patch else None
        warnings = tuple(map(str, response.get("warnings") or ()))
    except (ValueError, LookupError, TypeError, AttributeError) as error:
        raise NoAnswerError(f"failed to call webhook: invalid response: {error}") from None
    if uid != review["uid"]:
        reason = f'expected response.uid="{review["uid"]}", got "{uid}"'
        raise NoAnswerError(f"received invalid webhook response: {reason}")
    if not is_allowed:
        raise DeniedError(webhook["name"], response.get("status") or {})
    return Response(patch, warnings)


def _post_review(webhook: Document, url: str, body: bytes, timeout_s: float) -> bytes:
    """Send a POST request to a webhook, and return the body of the response. Redirects are not
    followed.
    """
    parts = urlsplit(url)
    from http.client import HTTPConnection, HTTPException

    address = parts.hostname or "", parts.port or 443
    try:
        # The socket provides TLS, because the certificate may have another name than the host.
        connection = HTTPConnection(*address)
        connection.sock = _connect_tls(webhook["clientConfig"], address, timeout_s)
        try:
            connection.request("POST", f"{parts.path or '/'}?{parts.query}", body, HEADERS)
            response = connection.getresponse()
            response_body = response.read(MAX_RESPONSE_BYTES)
        finally:
            connection.close()
    except (OSError, HTTPException, ValueError) as error:
        reason = f'Post "{url}": {_describe_connection_error(error, parts.netloc)}'
        raise NoAnswerError(f"failed to call webhook: {reason}") from None
    if response.status != 200:
        reason = 'an error on the server ("unknown") has prevented the request from succeeding'
        raise NoAnswerError(f"failed to call webhook: {reason}")
    return response_body


def _connect_tls(config: Document, address: tuple[str, int], timeout_s: float) -> SSLSocket:
    """Return an encrypted connection to a webhook whose certificate is valid."""
    # A browser's Python has no `ssl`, and calls no webhooks.
    from socket import create_connection
    from ssl import SSLCertVerificationError

    from k8sedu.host.tls_client import client_context

    context = client_context(cadata=base64.b64decode(config.get("caBundle") or ""))

    def connect(name: str) -> SSLSocket:
        return context.wrap_socket(create_connection(address, timeout_s), server_hostname=name)

    if service := config.get("service"):
        # The API server expects the name of the Service, even behind an ExternalName. A certificate
        # for localhost is accepted, too, because a user's webhook runs on this computer.
        with suppress(SSLCertVerificationError):
            return connect(f"{service.get('name')}.{service.get('namespace')}.svc")
    return connect(address[0])


def _describe_connection_error(error: Exception, address: str) -> str:
    """Return the API server's message for a connection error."""
    if verify_message := getattr(error, "verify_message", ""):
        reason = _GO_MESSAGES.get(getattr(error, "verify_code", 0), verify_message)
        return f"tls: failed to verify certificate: x509: {reason}"
    if isinstance(error, ConnectionRefusedError):
        return f"dial tcp {address}: connect: connection refused"
    return "context deadline exceeded" if isinstance(error, TimeoutError) else str(error)


def build_webhook_error(webhook: Document, reason: str) -> InternalError:
    """Return the error for a write that a webhook should have reviewed."""
    return InternalError.of(f'failed calling webhook "{webhook["name"]}": {reason}')


# -- configurations --------------------------------------------------------------------------------


def webhook_problems(document: Document) -> Iterator[Problem]:
    """Yield the errors in a configuration.

    >>> wrong = {"webhooks": [{"name": "a.b.c", "clientConfig": {"url": "http://localhost"}}]}
    >>> [problem.field for problem in webhook_problems(wrong)][::2]
    ['webhooks[0].sideEffects', 'webhooks[0].admissionReviewVersions']
    """
    names = set()
    for index, webhook in enumerate(document.get("webhooks") or ()):
        path = f"webhooks[{index}]"
        name = str(webhook.get("name") or "")
        if name.count(".") < 2:
            detail = "should be a domain with at least three segments separated by dots"
            yield invalid(f"{path}.name", name, detail)
        if webhook.get("sideEffects") not in EFFECTS:
            yield required(f"{path}.sideEffects", f"must specify one of {', '.join(EFFECTS)}")
        if not 1 <= (webhook.get("timeoutSeconds") or 10) <= 30:
            detail = "the timeout value must be between 1 and 30 seconds"
            yield invalid(f"{path}.timeoutSeconds", webhook["timeoutSeconds"], detail)
        yield from _validate_client_config(
            webhook.get("clientConfig") or {}, f"{path}.clientConfig"
        )
        if not webhook.get("admissionReviewVersions"):
            versions_path = f"{path}.admissionReviewVersions"
            yield required(versions_path, "must specify one of v1, v1beta1")
        if name in names:
            yield duplicate(f"{path}.name", name)
        names.add(name)


def _validate_client_config(config: Document, field: str) -> Iterator[Problem]:
    if bool(config.get("url")) == bool(config.get("service")):
        yield required(field, "exactly one of url or service is required")
    elif config.get("url"):
        parts = urlsplit(str(config["url"]))
        if parts.scheme != "https":
            detail = "'https' is the only allowed URL scheme; desired format: https://host[/path]"
            yield invalid(f"{field}.url", parts.scheme, detail)
        if parts.query:
            detail = "query parameters are not permitted in the URL"
            yield invalid(f"{field}.url", parts.query, detail)
