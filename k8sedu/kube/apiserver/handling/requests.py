"""A request to the API server and its reply as values, without HTTP.

Source: kubernetes, staging/src/k8s.io/apiserver/pkg/endpoints/request/requestinfo.go.
"""

import re
from collections.abc import Mapping
from typing import Any, NamedTuple

from k8sedu.kube.api.errors import ApiError, NotFoundError
from k8sedu.kube.api.fields import EMPTY
from k8sedu.kube.apiserver.rbac import Attributes, User
from k8sedu.kube.apiserver.resources import Resource


class UnknownResourceError(NotFoundError):
    """The API version exists, but does not have this resource."""

    def __init__(self) -> None:
        super().__init__("the server could not find the requested resource")


class MethodNotAllowedError(ApiError, ValueError):
    """The path does not support this method, such as a POST to an object that exists."""

    code = 405
    reason = "MethodNotAllowed"
    always_has_details = True

    def __init__(self) -> None:
        super().__init__("the server does not allow this method on the requested resource")


class Place(NamedTuple):
    """The resource, object and subresource that a request names."""

    resource: Resource
    namespace: str = ""
    name: str = ""
    subresource: str = ""


class ApiRequest(NamedTuple):
    """What a user asks of the API server."""

    verb: str
    """`get`, `list`, `watch`, `create`, `update`, `patch`, `delete` or `deletecollection`."""
    place: Place
    body: Any = None
    """The object, the patch or the delete options, as plain data."""
    options: Mapping[str, Any] = EMPTY
    """The options, with the API's names: `dryRun`, `labelSelector`, `fieldManager`."""
    patch_type: str = ""
    """`strategic`, `merge`, `json`, or `apply` for a server-side apply."""
    user: User = User()
    program: str = ""
    """The client, which owns the fields that it writes unless it names a `fieldManager`. Without a
    program, a new object has no `managedFields` until its first server-side apply.
    """
    duplicates: tuple[str, ...] = ()
    """A message for each field that the text of the body has more than once."""
    is_yaml: bool = False
    """Whether the body was sent as YAML, whose parser reports the duplicates itself."""

    @property
    def attributes(self) -> Attributes:
        """What a role must allow."""
        resource, namespace, name, subresource = self.place
        path = f"{resource.name}/{subresource}" if subresource else resource.name
        if resource.kind == "Namespace":  # a role in a namespace applies to the namespace itself
            namespace = name
        if not name and self.verb in {"list", "watch"} and resource.cls.IS_STORED:
            # This is how `kubectl wait` follows an object that a role names in `resourceNames`.
            name_match = re.fullmatch(
                r"metadata\.name==?([\w.:-]+)", self.options.get("fieldSelector") or ""
            )
            name = name_match[1] if name_match else ""
        return Attributes(self.verb, resource.group, resource=path, namespace=namespace, name=name)

    def has_flag(self, name: str) -> bool:
        """Return whether an option is switched on."""
        return str(self.options.get(name, "false")).lower() in {"true", "1", ""}


class Reply(NamedTuple):
    """The reply to a request that has succeeded."""

    result: Any
    """An object, a `Listing` or a `Watch`; a document for a kind that is not stored."""
    warnings: tuple[str, ...] = ()
    is_created: bool = False


DEPRECATED = {
    "ComponentStatus": "v1 ComponentStatus is deprecated in v1.19+",
    "Endpoints": "v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice",
}
"""Deprecated kind → the warning for clients that use it."""


def deprecation(place: Place) -> tuple[str, ...]:
    """Return a warning if the requested kind or version is deprecated."""
    warning = DEPRECATED.get(place.resource.cls.BUILT_IN, place.resource.warning)
    return (warning,) if warning else ()
