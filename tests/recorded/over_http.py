"""A way from the lessons' kubectl to the handler that leads through HTTP messages."""

import json
from contextlib import suppress
from typing import Any
from urllib.parse import urlencode

from k8sedu.kube.api import errors
from k8sedu.kube.apiserver.handler import Handler
from k8sedu.kube.apiserver.handling.decoding import object_of
from k8sedu.kube.apiserver.handling.requests import ApiRequest, Reply
from k8sedu.kube.apiserver.listing import Listing
from k8sedu.kube.apiserver.resources import url_path
from k8sedu.kube.rest.api import RestApi
from k8sedu.kube.rest.authentication import sent_by
from k8sedu.kube.rest.messages import JSON, Answer, Request
from k8sedu.kube.rest.sessions import CONTENT_TYPE_BY_KEYWORD

METHODS = {"create": "POST", "update": "PUT", "patch": "PATCH", "delete": "DELETE"}
ERRORS = {
    kind.reason: kind
    for kind in errors.ApiError.__subclasses__()
    if kind.__module__ == errors.__name__
}
"""The reason in a Status → the error."""


class OverHttp(Handler):
    """Sends each request as the real kubectl does, and reads the response back."""

    def handle(self, request: ApiRequest, *, now_ms: int, **_: Any) -> Reply:
        """Return the reply in the response of `RestApi`."""
        place = request.place
        whole = ApiRequest("get", place._replace(subresource=""))
        before = self._stored(whole, now_ms) if request.verb == "delete" else None
        answer = RestApi(self.server).answer(_message(request), now_ms=now_ms)
        if not isinstance(answer, Answer) or answer.content_type != JSON:
            return Reply(None)  # a session or a log, which kubectl reads from the node
        document = json.loads(answer.body)
        if answer.status >= 400:
            raise _error(document)
        texts = (text for name, text in answer.headers if name == "Warning")
        warnings = tuple(json.loads(text.removeprefix("299 - ")) for text in texts)
        if request.verb == "list":
            items = tuple(object_of(item, place.resource) for item in document["items"])
            return Reply(Listing(items, document["metadata"]["resourceVersion"]), warnings)
        if document["kind"] == "Scale":
            return Reply(self._stored(whole, now_ms), warnings)
        if document["kind"] == place.resource.kind:
            return Reply(object_of(document, place.resource), warnings)
        return Reply(before or document, warnings)

    def _stored(self, request: ApiRequest, now_ms: int) -> Any:
        """Return the object for a response with only a Status or a Scale, if it exists."""
        with suppress(errors.NotFoundError):
            return self.handle(request, now_ms=now_ms).result
        return None


def _message(request: ApiRequest) -> Request:
    resource, namespace, name, subresource = request.place
    path = url_path(resource.version, resource.name, namespace, name, subresource)
    headers = {
        "User-Agent": "kubectl/v1.35",
        "Content-Type": CONTENT_TYPE_BY_KEYWORD.get(request.patch_type, JSON),
    }
    body = b"" if request.body is None else json.dumps(request.body).encode()
    target = f"{path}?{urlencode(request.options)}"
    return sent_by(
        request.user, Request.of(METHODS.get(request.verb, "GET"), target, headers, body)
    )


def _error(status: dict[str, Any]) -> errors.ApiError:
    reason = status.get("reason", "")
    error = ERRORS.get(reason, errors.ApiError)(status["message"], details=status.get("details"))
    error.reason = reason
    return error
