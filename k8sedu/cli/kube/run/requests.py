"""Send a controller's requests to a real API server, and print each write."""

from collections.abc import Callable, Collection
from textwrap import shorten

from k8sedu.cli.kube.run.connection import Connection
from k8sedu.kube.api.errors import ForbiddenError
from k8sedu.kube.api.objects.meta import ApiObject


class Requests:
    """Sends a controller's requests, which `kube.controllers.custom.api` makes, to the API server.

    Args:
        connection: the API server.
        wrote: called after each write with a short description of it.
        namespace: the only namespace that requests may go to.
        own_kinds: the controller's kind, and those that it owns. Of the kinds without namespaces,
            it may write only these.
    """

    def __init__(
        self,
        connection: Connection,
        wrote: Callable[[str], None],
        namespace: str,
        own_kinds: Collection[type[ApiObject]],
    ) -> None:
        self._connection = connection
        self._on_write = wrote
        self._namespace = namespace
        self._own_resources = {cls.RESOURCE for cls in own_kinds}

    def get(self, cls: type[ApiObject], name: str, namespace: str) -> ApiObject:
        """Read an object."""
        if cls.NAMESPACED:
            self._expect_in_scope(cls, namespace)
        return self._connection.get(cls, name, namespace=namespace)

    def create(self, found: ApiObject) -> ApiObject:
        """Create an object."""
        # The API server accepts an event about an object without a namespace only in `default`.
        if (found.KIND, found.namespace) != ("Event", "default"):
            self._expect_in_scope(type(found), found.namespace)
        stored = self._connection.create(found)
        self._on_write(f"created {_format_kind_and_name(stored)}")
        return stored

    def update(self, found: ApiObject) -> ApiObject:
        """Replace an object, except for its status. An object without its `resourceVersion`
        replaces any version, as with `kubectl replace`.
        """
        self._expect_in_scope(type(found), found.namespace)
        if not found.metadata.resource_version:  # a custom resource needs one
            current = self.get(type(found), found.name, found.namespace)
            version = current.metadata.resource_version
            found = found.evolve(metadata=found.metadata.evolve(resource_version=version))
        stored = self._connection.update(found)
        self._on_write(f"updated {_format_kind_and_name(stored)}")
        return stored

    def update_status(self, found: ApiObject) -> ApiObject:
        """Replace the status of an object."""
        self._expect_in_scope(type(found), found.namespace)
        stored = self._connection.update(found, "status")
        status = found.document().get("status") or {}
        text = ", ".join(f"{name}={value!r}" for name, value in status.items())
        self._on_write(
            f"set the status of {_format_kind_and_name(stored)}: {shorten(text, 80, placeholder=' …')}"
        )
        return stored

    def delete(self, cls: type[ApiObject], name: str, namespace: str, uid: str) -> None:
        """Delete an object."""
        self._expect_in_scope(cls, namespace)
        self._connection.delete(cls, name, namespace=namespace, uid=uid)
        self._on_write(f"deleted {cls.KIND} {name}")

    def _expect_in_scope(self, cls: type[ApiObject], namespace: str) -> None:
        if cls.NAMESPACED and namespace != self._namespace:
            raise ForbiddenError(
                f"got a request for a {cls.KIND} in the namespace {namespace}, but the controller"
                f" works only in {self._namespace}; leave the namespace out, or use --namespace"
            )
        if not cls.NAMESPACED and cls.RESOURCE not in self._own_resources:
            raise ForbiddenError(
                f"got a write to a {cls.KIND}, which is outside the namespace {self._namespace}; if"
                " the controller owns such objects, add their kind to --watch"
            )


def _format_kind_and_name(api_object: ApiObject) -> str:
    return f"{api_object.KIND} {api_object.name}"
