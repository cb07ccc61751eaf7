"""The Kubernetes API as clients use it: it returns a response for each request, without opening a
socket.

It adds no rules of its own. It resolves the path, parses the body, calls `apiserver.handler`, and
writes the response in the requested form: objects, a table, or only metadata.

>>> from random import Random
>>> from k8sedu.kube.apiserver import ApiServer
>>> api = RestApi(ApiServer(Random(1)))
>>> answer = api.answer(Request.of("GET", "/api/v1/namespaces/default"), now_ms=0)
>>> answer.status, b'"phase":"Active"' in answer.body
(200, True)

Source: kubernetes, staging/src/k8s.io/apiserver/pkg/endpoints/{installer.go,handlers}; API
concepts.
Left out: protobuf responses.
"""

import json
from collections.abc import Iterable, Mapping
from functools import partial
from typing import Any

from k8sedu.kube.api.errors import ApiError, BadRequestError, NotFoundError
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.apiserver.deletion import is_ready_for_removal
from k8sedu.kube.apiserver.handler import SESSIONS, Handler, number_in
from k8sedu.kube.apiserver.handling.decoding import UnsupportedMediaTypeError
from k8sedu.kube.apiserver.handling.requests import (
    ApiRequest,
    MethodNotAllowedError,
    Place,
    UnknownResourceError,
)
from k8sedu.kube.apiserver.listing import Listing
from k8sedu.kube.apiserver.rbac import Attributes, User
from k8sedu.kube.apiserver.resources import Catalog
from k8sedu.kube.apiserver.scale import build_scale
from k8sedu.kube.kubectl.call import Nodes
from k8sedu.kube.rest import discovery, metrics_api, openapi
from k8sedu.kube.rest.attached_runs import run_warnings
from k8sedu.kube.rest.authentication import list_impersonation_permissions, sender_of, user_of
from k8sedu.kube.rest.credentials import Credentials
from k8sedu.kube.rest.default_class import class_warnings
from k8sedu.kube.rest.forms import (
    EventWriter,
    format_object,
    format_object_list,
    format_scale,
    to_full_document,
    to_full_list,
)
from k8sedu.kube.rest.health import CHECKS, health
from k8sedu.kube.rest.left_out import (
    absence_warnings,
    dump_warnings,
    path_warnings,
    result_warnings,
)
from k8sedu.kube.rest.logs import FollowedLog, guesses_of, is_container_running, line_of, lines_of
from k8sedu.kube.rest.messages import (
    INTERACTIVE_USER_AGENTS,
    PREFIX,
    Answer,
    Request,
    Stream,
    Upgrade,
    encode_json_body,
    refusal,
)
from k8sedu.kube.rest.mounted_data import fetch_object_before_change, update_warnings
from k8sedu.kube.rest.parsing import document_of, duplicates_in, json_of, program_of
from k8sedu.kube.rest.routes import NoPageError, find_required_permission, place_of, verb_of
from k8sedu.kube.rest.sessions import KEYWORD_BY_CONTENT_TYPE

type Document = dict[str, Any]
TEXT = "text/plain; charset=utf-8"
METHODS = frozenset(("GET", "POST", "PUT", "PATCH", "DELETE"))
"""The HTTP methods of a resource. HEAD is missing: a client has to request the whole object."""
SUBRESOURCE_METHODS = {
    "binding": ("POST",),
    "eviction": ("POST",),
    "finalize": ("PUT",),
    "log": ("GET",),
    "scale": ("GET", "PUT", "PATCH"),
    "token": ("POST",),
}
"""Subresource → its methods. With any other method, a role would be checked for the wrong verb."""


class NoMetricsError(ApiError):
    """The metrics server is not running."""

    code = 503
    reason = "ServiceUnavailable"

    def __init__(self) -> None:
        super().__init__(
            "the server is currently unable to handle the request (get metrics.k8s.io)"
        )


class RestApi(Handler):
    """The API server behind HTTP.

    Args:
        server: the server, or a connection to it.
        address: the address at which clients reach it; some responses contain it.
        nodes: the source of container logs; without it all logs are empty.
        catalog: the resources to serve; by default those of the server.
    """

    IS_SERVED = True
    credentials: Credentials | None

    def __init__(
        self,
        server: Any,
        *,
        address: str = "",
        nodes: Nodes | None = None,
        catalog: Catalog | None = None,
    ) -> None:
        super().__init__(server, catalog=catalog)
        self.address = address
        self.nodes = nodes
        self._definition_versions = ""
        """The resource versions of all CRDs and APIServices when the catalog was last updated."""
        self._openapi_cache: tuple[str | None, bytes] = None, b""
        """A value of `_definition_versions`, and the OpenAPI 2 description for it as protobuf."""

    def answer(self, request: Request, *, now_ms: int) -> Answer | Stream | Upgrade:
        """Return the response to a request."""
        pretty = request.is_for_people
        self._refresh_catalog()
        try:
            answer = self._route_request(request, now_ms)
        except NoPageError as error:
            if reasons := path_warnings(request.path):
                # kubectl drops the warnings of an error in plain text.
                return refusal(UnknownResourceError())._replace(headers=_as_headers(reasons))
            return Answer(404, f"{error}\n".encode(), TEXT)
        except ApiError as error:
            return refusal(error, pretty=pretty)
        if isinstance(answer, Answer | Stream | Upgrade):
            return answer
        status, document, warnings = answer
        pretty = pretty or request.path == "/version"
        return Answer(
            status, encode_json_body(document, pretty=pretty), headers=_as_headers(warnings)
        )

    def _refresh_catalog(self) -> None:
        """Serve the custom resources that are currently defined, and the resources of registered
        API servers.
        """
        definitions = self._list_objects("apiextensions.k8s.io", "customresourcedefinitions")
        api_services = self._list_objects("apiregistration.k8s.io", "apiservices")
        versions = " ".join(
            item.metadata.resource_version for item in (*definitions, *api_services)
        )
        if versions != self._definition_versions:
            self._definition_versions = versions
            self.catalog.define(definitions)
            has_metrics = any(
                item.name == metrics_api.SERVICE["metadata"]["name"] for item in api_services
            )
            self.catalog.others = metrics_api.RESOURCES if has_metrics else ()

    def _list_objects(self, group: str, resource_name: str) -> Any:
        resource = self.catalog.find(group, "v1", resource_name)
        if resource is None:
            raise ValueError(f"the catalog lacks the built-in resource {resource_name}")
        return self.server.list(resource.cls).items

    def _route_request(self, request: Request, now_ms: int) -> Any:
        """Return a finished response, or a tuple of status, document and warnings to encode."""
        segments = request.path.strip("/").split("/")
        # The shortest paths of resources are api/v1/pods and apis/apps/v1/deployments.
        min_segments = 3 if segments[0] == "api" else 4
        if segments[0] not in {"api", "apis"} or len(segments) < min_segments:
            return self._serve_non_resource(request, segments)
        place = place_of(request.path, self.catalog)
        api_request = ApiRequest(
            verb_of(request, place), place, None, request.query, user=self._resolve_user(request)
        )
        if place.resource.group == metrics_api.GROUP:
            self.authorize(api_request)
            if self.nodes is None or self.nodes.metrics is None:
                raise NoMetricsError
            usage = metrics_api.answer(request, place, self.server, self.nodes.metrics)
            return 200, usage, (metrics_api.MADE_UP,)
        old_object = fetch_object_before_change(api_request, self.server)
        parse = partial(self.attach_body, request)
        try:
            reply = self.handle(api_request, now_ms=now_ms, parse=parse)
        except NotFoundError as error:
            not_found = refusal(error, pretty=request.is_for_people)
            reasons = (*absence_warnings(place), *path_warnings(request.path))
            return not_found._replace(headers=_as_headers(reasons))
        if place.subresource in SESSIONS:
            return Upgrade(place)
        if place.subresource == "log":
            return self._serve_log(reply.result, request.query, now_ms)
        if api_request.verb == "watch" and place.subresource in {"", "status"}:
            timeout_s = number_in(request.query, "timeoutSeconds")
            return Stream(reply.result, EventWriter(request, place.resource), timeout_s)
        document = self._format_result(request, place, reply.result, now_ms)
        warnings = list(reply.warnings)
        warnings += metrics_api.usage_warnings(reply.result)
        warnings += result_warnings(api_request, reply.result, self.access)
        warnings += dump_warnings(request.header("kubectl-command"))
        warnings += run_warnings(api_request, reply.result)
        warnings += class_warnings(api_request, reply.result, self.server, parse)
        warnings += update_warnings(old_object, reply.result, self.server)
        status = 201 if reply.is_created else 200
        return status, document, warnings

    def _resolve_user(self, request: Request) -> User:
        """Return the user for whom a request is sent. If this is not the sender, check that the
        sender may impersonate the user.
        """
        for permission in list_impersonation_permissions(request):
            self.access.check(sender_of(request), permission)
        return user_of(request)

    def check(self, request: Request) -> None:
        """Check that the user is allowed to send this request.

        Raises:
            ForbiddenError: no role allows it.
        """
        self.access.check(
            self._resolve_user(request), find_required_permission(request, self.catalog)
        )

    # -- the server itself -------------------------------------------------------------------------

    def _serve_non_resource(self, request: Request, segments: list[str]) -> Any:
        """Return the response to a request for discovery, API descriptions or health.

        Raises:
            ForbiddenError: no role lists the path in `nonResourceURLs`.
        """
        # Health checkers often send HEAD, which the default roles do not name.
        verb = "get" if request.method == "HEAD" else request.method.lower()
        path = "/".join(segments)
        self.access.check(self._resolve_user(request), Attributes(verb, path=f"/{path}"))
        is_health_path = segments[0] in {"healthz", "livez", "readyz"}
        if is_health_path and "/".join(segments[1:]) in {"", *CHECKS}:
            return Answer(200, health(path, is_verbose="verbose" in request.query).encode(), TEXT)
        if path in {"api", "apis"} and "apidiscovery" in request.header("accept"):
            document = discovery.build_aggregated_discovery(self.catalog, core=path == "api")
            return Answer(
                200,
                encode_json_body(
                    document,
                    pretty=request.header("user-agent").startswith(INTERACTIVE_USER_AGENTS),
                ),
                discovery.AGGREGATED,
            )
        if path == "openapi/v2" and "protobuf" in request.header("accept"):
            content_type = "application/com.github.proto-openapi.spec.v2.v1.0+protobuf"
            generated_for, encoded = self._openapi_cache
            if generated_for != self._definition_versions:
                encoded = openapi.as_protobuf(openapi.build_openapi_v2(self.catalog))
                self._openapi_cache = self._definition_versions, encoded
            return Answer(200, encoded, content_type)
        if path == "openapi/v3":
            # The prefix is a token, so only a client that has sent it gets it back.
            index = openapi.index(self.catalog, request.header(PREFIX))
            return Answer(200, encode_json_body(index) + b"\n")
        page = self._find_document(path, segments)
        if page is None:
            # An unknown version of a known group gets a Status; other paths get plain text.
            is_version = segments[0] == "api" or (segments[0] == "apis" and len(segments) > 2)
            group = "/".join(segments[1:-1])
            if is_version and any(resource.group == group for resource in self.catalog):
                raise UnknownResourceError
            raise NoPageError
        if request.method not in {"GET", "HEAD"}:
            raise MethodNotAllowedError
        return 200, page, ()

    def _find_document(self, path: str, segments: list[str]) -> Document | None:
        match path:
            case "version":
                return discovery.VERSION
            case "api":
                return discovery.versions(self.address)
            case "apis":
                return discovery.groups(self.catalog)
            case "openapi/v2":
                return openapi.build_openapi_v2(self.catalog)
        if self.credentials is not None and path in self.credentials.pages:
            return self.credentials.pages[path]
        if path.startswith("openapi/v3/"):
            # The path is openapi/v3/api/v1, or openapi/v3/apis/GROUP/VERSION.
            return openapi.build_openapi_v3(self.catalog, "/".join(segments[3:]))
        if segments[0] == "apis" and len(segments) == 2:
            return discovery.group(self.catalog, segments[1])
        return (
            discovery.resources(self.catalog, "/".join(segments[1:]))
            if segments[0] in {"api", "apis"}
            else None
        )

    # -- resources ---------------------------------------------------------------------------------

    def attach_body(self, request: Request, api_request: ApiRequest) -> ApiRequest:
        """Return a request for the handler with the body of the HTTP request."""
        place = api_request.place
        _check_method(request.method, place)
        if request.method == "GET" or place.subresource in SESSIONS:
            return api_request
        patch_type = ""
        if request.method == "PATCH":
            patch_type, body = self._parse_patch(request, place)
        else:
            # Only a body with an object to store must have the resource's kind. A resource that
            # can only be created, such as a TokenReview, is not stored.
            is_object = request.method != "DELETE" and place.subresource not in SUBRESOURCE_METHODS
            is_object = is_object and place.resource.verbs != ("create",)
            body = document_of(request, place.resource.kind if is_object else "")
        prefix = "json patch " if patch_type == "json" else ""
        return api_request._replace(
            body=body,
            patch_type=patch_type,
            program=program_of(request.header("user-agent")),
            duplicates=tuple(prefix + text for text in duplicates_in(request)),
            is_yaml="yaml" in request.header("content-type"),
        )

    def _parse_patch(self, request: Request, place: Place) -> tuple[str, Any]:
        """Return the type and the content of a patch."""
        patch_type = KEYWORD_BY_CONTENT_TYPE.get(
            request.header("content-type").partition(";")[0].strip()
        )
        if patch_type is None:
            raise UnsupportedMediaTypeError
        if patch_type == "apply":
            return patch_type, document_of(request, place.resource.kind)
        try:
            return patch_type, json_of(request.body or b"{}")
        except BadRequestError as error:
            # The real server looks for the object before it decodes the patch.
            self.server.get(place.resource.cls, place.name, namespace=place.namespace)
            prefix = "" if patch_type == "strategic" else "error decoding patch: "
            raise BadRequestError(f"{prefix}{error}") from None

    def _format_result(self, request: Request, place: Place, result: Any, now_ms: int) -> Document:
        """Return the handler's result in the form that the client accepts."""
        resource = place.resource
        if isinstance(result, dict):
            return result
        if place.subresource == "scale":
            return format_scale(request, build_scale(result, resource.replicas), now_ms)
        if request.method == "DELETE":
            return self._format_deletion(place, result)
        if not isinstance(result, Listing):
            return format_object(request, resource, result, now_ms)
        metadata: Document = {"resourceVersion": result.resource_version}
        if result.continue_:
            metadata["continue"] = result.continue_
        if result.remaining_item_count:
            metadata["remainingItemCount"] = result.remaining_item_count
        return format_object_list(request, resource, result.items, metadata, now_ms)

    def _format_deletion(self, place: Place, deleted: Any) -> Document:
        """Return the response to a delete: the objects, or only a Status if the object is gone."""
        if not place.name:
            metadata = {"resourceVersion": self.server.resource_version}
            return to_full_list(place.resource, deleted, metadata)
        if place.resource.is_returned or (
            deleted.metadata.deletion_timestamp and not is_ready_for_removal(deleted)
        ):
            return to_full_document(place.resource, deleted)
        details = {
            "name": place.name,
            "group": place.resource.group,
            "kind": place.resource.name,
            "uid": deleted.metadata.uid,
        }
        status = {"kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Success"}
        return {**status, "details": {name: value for name, value in details.items() if value}}

    def _serve_log(self, pod: Pod, query: Mapping[str, str], now_ms: int) -> Answer | Stream:
        """Return the log of a container, or a stream that follows it until the container
        terminates.
        """
        name = query.get("container", "")
        nodes = self.nodes
        if nodes is None:
            return Answer(200, b"", TEXT)
        lines = list(lines_of(pod, name, query, nodes, now_ms=now_ms))
        headers = _as_headers(guesses_of(pod, name, nodes))
        if query.get("follow") != "true":
            text = "".join(f"{line}\n" for line in lines).encode()
            limit = number_in(query, "limitBytes") or None
            return Answer(200, text[:limit], "text/plain", headers)
        format_options = {"timestamps": query.get("timestamps", "false")}

        def read() -> tuple[list[str], bool]:
            try:
                stored_pod = self.server.get(Pod, pod.name, namespace=pod.namespace)
                current_lines = list(lines_of(stored_pod, name, format_options, nodes))
                return current_lines, is_container_running(stored_pod, name)
            except ApiError:  # the Pod was deleted
                return [], False

        # Options such as tailLines only determine where in the whole log the stream starts.
        all_lines, _ = read()
        log = FollowedLog(read, skipped=len(all_lines) - len(lines))
        return Stream(log, line_of, content_type="text/plain", headers=headers)


def _as_headers(warnings: Iterable[str]) -> tuple[tuple[str, str], ...]:
    """Return the headers that make a client print warnings."""
    return tuple(("Warning", f"299 - {json.dumps(warning)}") for warning in dict.fromkeys(warnings))


def _check_method(method: str, place: Place) -> None:
    """Check that a path supports an HTTP method.

    Raises:
        MethodNotAllowedError: it does not.
        UnknownResourceError: the path is that of a proxy, which only a served cluster has.
    """
    if place.subresource == "proxy":
        raise UnknownResourceError
    if place.subresource in SESSIONS or place.resource.verbs == ("create",):
        return
    if place.subresource in SUBRESOURCE_METHODS:
        is_allowed = method in SUBRESOURCE_METHODS[place.subresource]
    elif method == "POST":
        is_allowed = not place.name
    elif method in {"PUT", "PATCH"}:
        is_allowed = bool(place.name)
    else:
        is_allowed = method in METHODS
    if not is_allowed:
        raise MethodNotAllowedError
