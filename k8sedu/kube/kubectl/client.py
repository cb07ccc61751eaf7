"""How a command reaches the API server: each call becomes a request to `apiserver.handler`, with
the user of `--as` and the options of the command line.

The real kubectl sends the same requests over HTTP, so the same rules apply to both.

Source: kubernetes, staging/src/k8s.io/cli-runtime/pkg/resource/helper.go.
"""

import json
from collections.abc import Callable, Mapping
from contextlib import nullcontext
from typing import Any

from k8sedu.kube.api.errors import ApiError, BadRequestError
from k8sedu.kube.api.fields import EMPTY, plain
from k8sedu.kube.api.kinds import Kinds
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.apiserver.handler import Handler
from k8sedu.kube.apiserver.handling.requests import ApiRequest, Place, UnknownResourceError
from k8sedu.kube.apiserver.listing import Listing
from k8sedu.kube.apiserver.rbac import User
from k8sedu.kube.apiserver.resources import Resource

type Kind = type[ApiObject] | str


class Client:
    """The requests of one command.

    Args:
        handler: the way into the API server.
        user: the user who sends them.
        options: the options of every write, such as `dryRun`.
        now_ms: the time.
    """

    def __init__(
        self, handler: Handler, user: User, options: Mapping[str, str] = EMPTY, now_ms: int = 0
    ) -> None:
        self.handler = handler
        self.user = user
        self.options = options
        self.now_ms = now_ms
        self.warnings: dict[str, None] = {}
        """The server's warnings so far, each once."""
        self.versions: dict[type[ApiObject], str] = {}
        """Custom kind → the apiVersion that an argument or a file names."""
        self.on_reply: Callable[[ApiRequest, ApiError | None], None] = lambda *_: None
        """Called with each request, and with its error if it has failed."""

    @property
    def kinds(self) -> Kinds:
        """The kinds that the server knows."""
        kinds: Kinds = self.handler.server.kinds
        return kinds

    def resource(self, cls: type[ApiObject]) -> Resource:
        """Return the resource of a kind. A custom resource has the version that the command names,
        or else the preferred one, which need not be the stored one.
        """
        catalog = self.handler.catalog
        version = self.versions.get(cls, "") if cls.IS_CUSTOM else cls.API_VERSION
        resource = catalog.of_kind(version, cls.KIND)
        resource = resource or next((entry for entry in catalog if entry.cls is cls), None)
        if resource is None:
            raise UnknownResourceError
        return resource

    def version_of(self, found: ApiObject) -> str:
        """Return the apiVersion in which the command sees an object."""
        return self.resource(type(found)).version if found.IS_CUSTOM else found.API_VERSION

    def get(
        self, kind: Kind, name: str, *, namespace: str = "default", subresource: str = ""
    ) -> Any:
        """Return an object."""
        return self._send_request(
            ApiRequest("get", self._locate_object(kind, namespace, name, subresource))
        )

    def list(
        self, kind: Kind, *, namespace: str = "", label_selector: str = "", field_selector: str = ""
    ) -> Listing[Any]:
        """Return the selected objects."""
        options = {"labelSelector": label_selector, "fieldSelector": field_selector}
        page: Listing[Any] = self._send_request(
            ApiRequest("list", self._locate_object(kind, namespace), None, options)
        )
        return page

    def create(self, document: Mapping[str, Any], *, namespace: str = "default") -> Any:
        """Create an object; `namespace` applies if the document names none."""
        return self._send_write(
            "create", self._locate_document(document, namespace)._replace(name=""), document
        )

    def create_subresource(
        self, kind: Kind, name: str, subresource: str, body: Any, *, namespace: str
    ) -> Any:
        """Ask for an eviction, a token or a session."""
        return self._send_write(
            "create", self._locate_object(kind, namespace, name, subresource), body
        )

    def update(self, document: Mapping[str, Any]) -> Any:
        """Replace an object."""
        return self._send_write("update", self._locate_document(document, "default"), document)

    def apply(self, document: Mapping[str, Any], **options: str) -> Any:
        """Run a server-side apply."""
        return self._send_write(
            "patch", self._locate_document(document, "default"), document, "apply", options
        )

    def patch(self, found: ApiObject, patch: Any, patch_type: str, subresource: str = "") -> Any:
        """Change part of an object."""
        place = self._locate_object(type(found), found.namespace, found.name, subresource)
        return self._send_write("patch", place, patch, patch_type)

    def delete(self, kind: Kind, name: str, *, namespace: str, **options: Any) -> Any:
        """Delete an object, with the API's delete options."""
        return self._send_write("delete", self._locate_object(kind, namespace, name), options)

    def _locate_object(
        self, kind: Kind, namespace: str, name: str = "", subresource: str = ""
    ) -> Place:
        resource = self.resource(self.kinds.resource(kind))
        return Place(resource, namespace if resource.namespaced else "", name, subresource)

    def _locate_document(self, document: Mapping[str, Any], namespace: str) -> Place:
        """Return the place of a document, in the API version that it names."""
        resource = self.handler.catalog.of_kind(document["apiVersion"], document["kind"])
        if resource is None:
            raise UnknownResourceError
        metadata = document["metadata"]
        namespace = metadata.get("namespace") or namespace
        return Place(resource, namespace if resource.namespaced else "", metadata.get("name", ""))

    def _send_write(
        self,
        verb: str,
        place: Place,
        body: Any,
        patch_type: str = "",
        options: Mapping[str, str] = EMPTY,
    ) -> Any:
        request = ApiRequest(
            verb,
            place,
            body=plain(body),
            options={**self.options, **options},
            patch_type=patch_type,
        )
        # A connection in a simulation records refusals in the run; a plain server has no run.
        recording = getattr(self.handler.server, "recording_refusals", nullcontext)
        with recording(request):
            try:
                return self._send_request(request)
            except BadRequestError as error:
                # Over HTTP, a client gets only the message of Go's decoder.
                has_wrong_type = "cannot unmarshal" in error.message
                if verb not in {"create", "update"} or not has_wrong_type:
                    raise
            # The server names the first value of a wrong type, and the real kubectl sorts the keys.
            body = json.loads(json.dumps(request.body, sort_keys=True))
            return self._send_request(request._replace(body=body))

    def _send_request(self, request: ApiRequest) -> Any:
        try:
            reply = self.handler.handle(request._replace(user=self.user), now_ms=self.now_ms)
        except ApiError as error:
            self.on_reply(request, error)
            raise
        self.on_reply(request, None)
        self.warnings |= dict.fromkeys(reply.warnings)
        return reply.result
