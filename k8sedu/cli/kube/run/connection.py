"""The connection to the API server of a kubeconfig, through the `kubernetes` package.

It has the methods of `ApiServer` that informers and controllers use, and raises the same errors.
So the parts of a simulated controller run against a real cluster unchanged.
"""

from __future__ import annotations

import json
import logging
import time
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from k8sedu.errors import K8sEduError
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
from k8sedu.kube.controllers.workqueue import TokenBucket
from k8sedu.kube.rest.resources import url_path
from k8sedu.kube.sim.connection import UnavailableError

Document = dict[str, Any]
MISSING = (
    "this command needs the package `kubernetes`, which is not installed; run:"
    " pip install 'k8sedu[controller]'"
)
ANSWER_S = (5, 60)
"""Maximum number of seconds to wait for a connection, and then for the response."""
KNOWN: Mapping[str, type[ApiError]] = {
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


class KubeconfigError(K8sEduError, ValueError):
    """Raised if the kubeconfig cannot be used to connect to a cluster."""


def error_of(status: Mapping[str, Any]) -> ApiError:
    """Return the error for a Status, which is the body of a refused request.

    >>> error_of({"reason": "NotFound", "code": 404, "message": 'pods "web" not found'})
    NotFoundError('pods "web" not found')
    >>> error_of({"code": 401, "reason": "Unauthorized", "message": "Unauthorized"}).code
    401
    """
    reason, message = str(status.get("reason", "")), str(status.get("message", ""))
    kind = KNOWN.get(reason) or next(
        (known for known in KNOWN.values() if known.code == status.get("code")), ApiError
    )
    error = kind(message or reason, details=dict(status.get("details") or {}))
    if kind is ApiError:
        error.code, error.reason = int(status.get("code") or 500), reason
    return error


def path_of(cls: type[ApiObject], namespace: str = "", name: str = "", part: str = "") -> str:
    """Return the URL path of an object, of one of its subresources, or of all objects of a kind."""
    return url_path(cls.API_VERSION, cls.RESOURCE, namespace if cls.NAMESPACED else "", name, part)


class Connection:
    """A connection to the API server that a kubeconfig names.

    Args:
        kubeconfig: the path of the kubeconfig; None for the file that kubectl uses.
        context: the context in that file; "" for the current one.

    Raises:
        KubeconfigError: there is no such file or context, or the package is missing.
    """

    def __init__(self, kubeconfig: Path | None = None, context: str = "") -> None:
        try:
            from kubernetes import config, dynamic
            from kubernetes.client import rest
        except ImportError:
            raise KubeconfigError(MISSING) from None
        files: Any = config  # the package has no type annotations
        clients: Any = dynamic
        http: Any = rest
        logging.getLogger("urllib3").setLevel(logging.ERROR)  # the command reports failures itself
        http.urllib3.disable_warnings()  # shown for insecure-skip-tls-verify
        self.broken: tuple[type[Exception], ...] = http.urllib3.exceptions.HTTPError, OSError
        """The errors that a broken connection raises."""
        place = str(kubeconfig) if kubeconfig is not None else None
        try:
            _, current = files.list_kube_config_contexts(place)
            client = files.new_client_from_config(place, context or None, persist_config=False)
        except (config.ConfigException, OSError, TypeError) as error:
            raise KubeconfigError(
                f"the kubeconfig does not lead to a cluster ({str(error).rstrip('.')}); with"
                " --kubeconfig FILE you can choose another one"
            ) from None
        self.context, self.address = context or current["name"], client.configuration.host
        client.user_agent = "k8sedu"
        self._client = clients.DynamicClient(client, discoverer=lambda *_: None)
        self._writes = TokenBucket(per_s=20, burst=30)

    def send(
        self, method: str, path: str, body: Any = None, *, wait_s: Any = ANSWER_S, **query: Any
    ) -> Any:
        """Send a request, and return the response without reading its body.

        Raises:
            ApiError: the server refuses the request, or there is no response.
        """
        from kubernetes.client import ApiException

        if method != "GET":  # a function that never stops must not overload the server
            time.sleep(self._writes.reserve(now_ms=round(time.monotonic() * 1000)) / 1000)
        given = {name: value for name, value in query.items() if value not in {"", 0, None}}
        try:
            return self._client.request(
                method, path, body=body, serialize=False, _request_timeout=wait_s, **given
            )
        except ApiException as error:
            raise error_of(_status(error)) from None
        except self.broken as error:
            raise UnavailableError(f"{self.address} does not answer ({_cause(error)})") from None

    def ask(self, method: str, path: str, body: Any = None, **query: Any) -> Document:
        """Send a request, and return the document in the response."""
        response = self.send(method, path, body, **query)
        try:
            answer: Document = json.loads(response.data)
        except self.broken as error:
            raise UnavailableError(
                f"{self.address} closed the connection ({_cause(error)})"
            ) from None
        return answer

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
        about = answer["metadata"]
        return Listing(
            tuple(read(cls, item) for item in answer["items"] or ()),
            about["resourceVersion"],
            about.get("continue") or "",
        )

    def get(self, cls: type[ApiObject], name: str, *, namespace: str = "default") -> ApiObject:
        """Return an object."""
        return read(cls, self.ask("GET", path_of(cls, namespace, name)))

    def create(self, found: ApiObject) -> ApiObject:
        """Create an object, and return it with the fields that the server has added."""
        cls = type(found)
        return read(cls, self.ask("POST", path_of(cls, found.namespace), found.document()))

    def update(self, found: ApiObject, part: str = "") -> ApiObject:
        """Replace an object, or only its status if `part` is `status`."""
        path = path_of(type(found), found.namespace, found.name, part)
        return read(type(found), self.ask("PUT", path, found.document()))

    def delete(
        self, cls: type[ApiObject], name: str, *, namespace: str = "default", uid: str = ""
    ) -> None:
        """Delete an object. If a UID is given, delete the object only if it has this UID."""
        only = {"preconditions": {"uid": uid}} if uid else {}
        self.ask("DELETE", path_of(cls, namespace, name), only)


def read(cls: type[ApiObject], document: Document) -> ApiObject:
    """Return the object in a response. Add its kind, because the items of a list do not contain
    it.
    """
    return cls.of({"apiVersion": cls.API_VERSION, "kind": cls.KIND, **document})


def _status(error: Any) -> Document:
    """Return the Status in the body of a refused request."""
    try:
        status = json.loads(error.body)
    except (TypeError, ValueError):
        status = None
    if isinstance(status, dict) and status.get("kind") == "Status":
        return status
    return {"code": error.status, "reason": error.reason, "message": str(error.body or "").strip()}


def _cause(error: BaseException) -> str:
    """Return why a request failed, without the names of Python objects.

    >>> _cause(OSError("<Connection at 0x7f>: Failed to connect: [Errno 111] Connection refused"))
    'Connection refused'
    """
    reason = str(getattr(error, "reason", None) or error)
    return reason.rpartition("] ")[2].rpartition(">: ")[2].strip("')") or type(error).__name__
