"""Resolve a URL path to the resource, object and subresource that it names.

    /api/v1/namespaces/shop/pods/web-1/log      the log of the Pod web-1 in the namespace shop
    /apis/apps/v1/deployments                   all Deployments, of every namespace

Source: kubernetes documentation, "Kubernetes API Concepts", "Resource URIs".
"""

from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.apiserver.handling.requests import ApiRequest, Place, UnknownResourceError
from k8sedu.kube.apiserver.rbac import Attributes
from k8sedu.kube.apiserver.resources import Catalog
from k8sedu.kube.rest.messages import Request

VERBS = {"POST": "create", "PUT": "update", "PATCH": "patch"}


class NoPageError(ApiError, LookupError):
    """The path does not exist; the response is plain text instead of a Status."""

    code = 404

    def __init__(self) -> None:
        super().__init__("404 page not found")


def place_of(path: str, catalog: Catalog) -> Place:
    """Resolve a path.

    >>> place = place_of("/apis/apps/v1/namespaces/shop/deployments/web/scale", Catalog())
    >>> place.resource.kind, place.namespace, place.name, place.subresource
    ('Deployment', 'shop', 'web', 'scale')

    Raises:
        NoPageError: the group does not exist.
        UnknownResourceError: the version, resource or subresource does not exist.
    """
    segments = path.strip("/").split("/")
    if segments[0] == "api":
        group = ""
        version = segments[1]
        resource_path = segments[2:]
    else:
        group = segments[1]
        version = segments[2]
        resource_path = segments[3:]
    namespace = ""
    # "status" and "finalize" are subresources of the Namespace itself.
    if (
        resource_path[0] == "namespaces"
        and len(resource_path) > 2
        and resource_path[2] not in {"status", "finalize"}
    ):
        namespace = resource_path[1]
        resource_path = resource_path[2:]
    # What remains is RESOURCE[/NAME[/SUBRESOURCE]]. Only a proxy's path may continue after that.
    resource = catalog.find(group, version, resource_path[0])
    if resource is None:
        if any(served.group == group for served in catalog):
            raise UnknownResourceError
        raise NoPageError
    if namespace and not resource.namespaced:
        # Otherwise a role in that namespace would grant access to objects of the whole cluster.
        raise UnknownResourceError
    name = resource_path[1] if len(resource_path) > 1 else ""
    subresource = resource_path[2] if len(resource_path) > 2 else ""
    is_too_long = len(resource_path) > 3 and subresource != "proxy"
    if is_too_long or (subresource and subresource not in resource.subresources):
        raise UnknownResourceError
    return Place(resource, namespace, name, subresource)


def verb_of(request: Request, place: Place) -> str:
    """Return the verb of a request, as a role names it."""
    if request.method == "DELETE":
        return "delete" if place.name else "deletecollection"
    if request.method != "GET":
        return VERBS.get(request.method, "get")
    if "watch" in request.query and request.has_flag("watch"):
        return "watch"
    return "get" if place.name else "list"


def attributes_of(request: Request, place: Place) -> Attributes:
    """Return the attributes of a request."""
    return ApiRequest(verb_of(request, place), place).attributes


def find_required_permission(request: Request, catalog: Catalog) -> Attributes:
    """Return the attributes of any request, even if its path names no resource."""
    if request.path.startswith(("/api/", "/apis/")):
        return attributes_of(request, place_of(request.path, catalog))
    return Attributes(request.method.lower(), path=request.path)
