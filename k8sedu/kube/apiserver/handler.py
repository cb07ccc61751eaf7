"""The one way into the API server for every client: authorize, decode, default, admit, validate,
store, warn.

The real kubectl arrives here through `kube.rest`, which only translates HTTP. The kubectl of the
lessons calls the handler directly. So both get the same answers. Controllers and kubelets need no
permissions and send no text, so they use `ApiServer` itself.

A request's `Place` is what its URL names: resource, namespace, name and subresource. A *trial* is a
dry run. A *served* cluster runs in real time for real clients, unlike a simulated run.

>>> from random import Random
>>> from k8sedu.kube.apiserver import ApiServer
>>> from k8sedu.kube.apiserver.handling.requests import Place
>>> handler = Handler(ApiServer(Random(1)))
>>> place = Place(handler.catalog.find("", "v1", "configmaps"), "default")
>>> request = ApiRequest("create", place, {"metadata": {"name": "menu"}, "date": {}})
>>> reply = handler.handle(request, now_ms=0)
>>> reply.result.name, reply.warnings
('menu', ('unknown field "date"',))
>>> handler.handle(request._replace(user=User("ann", ())), now_ms=0)
Traceback (most recent call last):
    ...
k8sedu.kube.api.errors.ForbiddenError: configmaps is forbidden: User "ann" cannot create resource
"configmaps" in API group "" in the namespace "default"

Source: kubernetes, staging/src/k8s.io/apiserver/pkg/endpoints/{filters,handlers}.
Left out: priority and fairness, audit.
"""

from collections.abc import Callable, Iterable, Mapping
from functools import partial
from typing import Any, Protocol

from k8sedu.kube.api.errors import BadRequestError
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.times import to_text
from k8sedu.kube.apiserver.default_roles import MASTERS
from k8sedu.kube.apiserver.escalation import check_grant
from k8sedu.kube.apiserver.handling import subresources
from k8sedu.kube.apiserver.handling.decoding import object_of
from k8sedu.kube.apiserver.handling.requests import (
    ApiRequest,
    Place,
    Reply,
    UnknownResourceError,
    deprecation,
)
from k8sedu.kube.apiserver.handling.writes import Write
from k8sedu.kube.apiserver.operators import controller_warnings
from k8sedu.kube.apiserver.policies import ADMISSION, Policies
from k8sedu.kube.apiserver.rbac import Access, User, build_token_review_status, token_of
from k8sedu.kube.apiserver.resources import Catalog
from k8sedu.kube.apiserver.storage import Storage
from k8sedu.kube.validation.role_rules import RBAC

type Document = dict[str, Any]
SESSIONS = ("exec", "attach", "portforward")
"""The subresources of a Pod that connect a client to the Pod's node."""
ACTIONS: Mapping[str, Callable[[Write], Any]] = {
    "binding": subresources.bind,
    "eviction": subresources.evict,
    "finalize": subresources.finalize,
    "scale": subresources.scale,
}
"""The subresources with their own kind of write."""
WANTS_MATCH = (
    'ListOptions.meta.k8s.io "" is invalid: resourceVersionMatch: Forbidden: sendInitialEvents'
    " requires setting resourceVersionMatch to NotOlderThan"
)


class Issuer(Protocol):
    """Signs tokens and certificates; see `kube.rest.credentials`."""

    def requested_token(
        self, account: ApiObject, spec: Mapping[str, Any], *, now_ms: int
    ) -> dict[str, str]:
        """Return the status of a TokenRequest."""

    def user(
        self, server: Any, token: str, *, now_ms: int, audiences: Iterable[str] = ()
    ) -> User | None:
        """Return the service account to which a valid token belongs."""

    def complete(self, server: Any, item: Any, user: User, *, now_ms: int) -> Any:
        """Add a token or the name of the user to a new object that needs it."""

    def sign(self, request: Document, *, now_ms: int) -> Document:
        """Return the status of a CertificateSigningRequest, with its certificate."""


class Handler:
    """Handles the requests of clients.

    Args:
        server: the server, or a connection to it.
        catalog: the resources to serve; by default those of the server.
    """

    IS_SERVED = False
    """Whether a server without a cluster calls webhooks, which needs real time."""

    def __init__(self, server: Any, *, catalog: Catalog | None = None) -> None:
        self.server = server
        self.catalog = catalog or (server.kinds if isinstance(server.kinds, Catalog) else Catalog())
        self.access = Access(server, self.catalog)
        self.policies = server.policy or Policies(self.catalog, is_served=self.IS_SERVED)
        """The admission policies, which can refer to the sender of a request."""
        self.credentials: Issuer | None = None
        """Issues tokens and certificates; without it, tokens are unsigned."""

    def handle(
        self,
        request: ApiRequest,
        *,
        now_ms: int,
        parse: Callable[[ApiRequest], ApiRequest] = lambda request: request,
    ) -> Reply:
        """Return the reply to a request. For a log, a session or a proxy, the result is the
        object; the caller then connects to its node.

        Args:
            request: the request.
            now_ms: the time.
            parse: returns the request with its body, which is only read if the user may send it.

        Raises:
            ApiError: the request is rejected.
        """
        place = request.place
        if place.subresource not in {"", *place.resource.subresources}:
            raise UnknownResourceError
        self.authorize(request)
        request = parse(request)
        if place.resource.verbs == ("create",):
            # Only reviews, such as TokenReview, can be created but never read.
            return Reply(self._handle_review(request, now_ms), is_created=True)
        if request.verb in {"get", "list", "watch"} or place.subresource in SESSIONS:
            return Reply(self._handle_read(request), deprecation(place))
        if place.resource.group == ADMISSION and self.server.policy is None:
            self.server.policy = self.policies  # a server without a cluster gets its first policy
        write = Write(self.server, request, now_ms, guard=partial(self._check_content, request))
        write.is_served = self.policies.is_served
        self.policies.begin(request.user, is_trial=write.is_trial)
        needs_node_warnings = write.is_served and request.verb in {"create", "patch", "update"}
        try:
            old = self._find_stored(place) if needs_node_warnings else None
            result, is_created = self._handle_write(write)
            if is_created and write.is_served and not place.subresource:
                write.warnings += controller_warnings(result, place.resource, self.access)
            if needs_node_warnings and isinstance(result, ApiObject):
                write.warnings += self.policies.node_warnings(result, old)
            warnings = (*deprecation(place), *write.warnings, *self.policies.warnings)
        finally:
            self.policies.begin(User(), is_trial=False)  # the next write may be a controller's
        return Reply(result, tuple(dict.fromkeys(warnings)), is_created)

    def _find_stored(self, place: Place) -> ApiObject | None:
        storage: Storage = self.server.storage
        return storage.get(place.resource.cls, place.namespace, place.name) if place.name else None

    # -- authorizing -------------------------------------------------------------------------------

    def authorize(self, request: ApiRequest) -> None:
        """Check that the user may send a request.

        Raises:
            ForbiddenError: no role allows it.
        """
        self.access.check(request.user, request.attributes)
        if request.place.subresource in SESSIONS:
            # A WebSocket begins with `get`, but a session does more than read.
            self.access.check(request.user, request.attributes._replace(verb="create"))

    def _check_content(self, request: ApiRequest, document: Document) -> None:
        """Check what only the content of a write shows: whether it grants permissions, and whether
        a server-side apply creates the object.
        """
        user = request.user
        place = request.place
        resource = place.resource
        if MASTERS in user.groups:
            # Administrators may do everything.
            return
        if request.verb == "patch":
            namespace = place.namespace if resource.namespaced else ""
            if self.server.storage.get(resource.cls, namespace, place.name) is None:
                self.access.check(user, request.attributes._replace(verb="create"))
        if resource.group == RBAC:
            # Check the stored form: a field that the server drops must not affect the result.
            stored = object_of(document, resource).document()
            check_grant(self.access, user, stored, place.namespace)

    def _handle_review(self, request: ApiRequest, now_ms: int) -> Document:
        """Return the result of a review. A client sends it as a new object, which is not stored."""
        resource = request.place.resource
        if request.verb != "create":
            raise UnknownResourceError
        type_meta = {"apiVersion": resource.version, "kind": resource.kind}
        document = {"metadata": {}, **request.body, **type_meta}
        if resource.kind == "TokenReview":
            spec = document.get("spec") or {}
            owner = self.user_of_token(
                spec.get("token", ""), now_ms=now_ms, audiences=spec.get("audiences") or ()
            )
            return {**document, "status": build_token_review_status(owner)}
        if resource.kind == "SelfSubjectReview":
            document["metadata"] = {"creationTimestamp": to_text(now_ms)}
        return self.access.review(resource.kind, document, request.user)

    def user_of_token(
        self, token: str, *, now_ms: int, audiences: Iterable[str] = ()
    ) -> User | None:
        """Return the service account to which a valid token belongs; see `Credentials.user`."""
        if self.credentials is None:
            return None
        return self.credentials.user(self.server, token, now_ms=now_ms, audiences=audiences)

    # -- reading -----------------------------------------------------------------------------------

    def _handle_read(self, request: ApiRequest) -> Any:
        place = request.place
        options = request.options
        if request.verb == "watch" and place.subresource in {"", "status"}:
            return self._start_watch(request)
        if request.verb != "list":
            api_object = self.server.get(place.resource.cls, place.name, namespace=place.namespace)
            if place.subresource in SESSIONS and not api_object.spec.node_name:
                raise BadRequestError(f"pod {place.name} does not have a host assigned")
            return api_object
        field_selector = options.get("fieldSelector", "")
        label_selector = options.get("labelSelector", "")
        selects_by_name = "metadata.name=" in field_selector
        limit = 0 if selects_by_name else number_in(options, "limit")
        return self.server.list(
            place.resource.cls,
            namespace=place.namespace,
            label_selector=label_selector,
            field_selector=field_selector,
            limit=limit,
            continue_=options.get("continue", ""),
            resource_version=options.get("resourceVersion", ""),
            resource_version_match=options.get("resourceVersionMatch", ""),
        )

    def _start_watch(self, request: ApiRequest) -> Any:
        place = request.place
        options = request.options
        send_initial_events = request.has_flag("sendInitialEvents")
        if send_initial_events and options.get("resourceVersionMatch") != "NotOlderThan":
            raise BadRequestError(WANTS_MATCH)
        # The role was checked for the name in the path, so a selector must not replace that name.
        name_selector = f"metadata.name={place.name}" if place.name else ""
        field_selectors = filter(None, (name_selector, options.get("fieldSelector", "")))
        return self.server.watch(
            place.resource.cls,
            namespace=place.namespace,
            label_selector=options.get("labelSelector", ""),
            field_selector=",".join(field_selectors),
            resource_version=options.get("resourceVersion", ""),
            send_initial_events=send_initial_events,
            allow_bookmarks=request.has_flag("allowWatchBookmarks"),
        )

    # -- writing -----------------------------------------------------------------------------------

    def _handle_write(self, write: Write) -> tuple[Any, bool]:
        """Return the result of a write, and whether it has created something."""
        verb = write.request.verb
        subresource = write.place.subresource
        if subresource == "token":
            return self._issue_token(write), True
        if subresource in ACTIONS:
            return ACTIONS[subresource](write), verb == "create"
        if verb == "delete":
            return write.delete(), False
        if verb == "deletecollection":
            return write.delete_all(), False
        if verb == "patch":
            api_object, is_created = write.patch()
        else:
            is_created = verb == "create"
            api_object = write.create() if is_created else write.update()
        return self._add_credentials(api_object, write, is_created=is_created), is_created

    def _add_credentials(self, api_object: Any, write: Write, *, is_created: bool) -> Any:
        """Return a written object with the token or the certificate that it asks for."""
        if self.credentials is None or write.is_trial:
            return api_object
        if is_created:
            user = write.request.user
            return self.credentials.complete(self.server, api_object, user, now_ms=write.now_ms)
        if write.place.subresource == "approval":
            status = self.credentials.sign(api_object.document(), now_ms=write.now_ms)
            return self.server.update(
                type(api_object).of({**api_object.document(), "status": status})
            )
        return api_object

    def _issue_token(self, write: Write) -> Document:
        """Return a token for a service account."""
        document = write.request.body
        account = write.old()
        subresources.check_token_request(self.server, document, account.namespace)
        spec = subresources.resolve_token_binding(self.server, document.get("spec") or {}, account)
        if self.credentials is None:
            status = {"token": token_of(account)}
        else:
            status = self.credentials.requested_token(account, spec, now_ms=write.now_ms)
        type_meta = {"kind": "TokenRequest", "apiVersion": "authentication.k8s.io/v1"}
        return {**type_meta, "metadata": {}, **document, "status": status}


def number_in(options: Mapping[str, str], name: str) -> int:
    """Return the value of an option that is a number; 0 if it is missing.

    Raises:
        BadRequestError: the value is not a number.
    """
    text = options.get(name, "") or "0"
    if not text.isdecimal():
        raise BadRequestError(f'strconv.ParseInt: parsing "{text}": invalid syntax')
    return int(text)
