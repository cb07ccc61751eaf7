"""Send a controller's requests to a real API server, and print each write."""

from collections.abc import Callable
from textwrap import shorten

from k8sedu.cli.kube.run.connection import Connection
from k8sedu.kube.api.objects.meta import ApiObject


class Requests:
    """Sends a controller's requests, which `kube.controllers.custom.api` makes, to the API server.

    Args:
        connection: the API server.
        wrote: called after each write with a short description of it.
    """

    def __init__(self, connection: Connection, wrote: Callable[[str], None]) -> None:
        self._connection = connection
        self._on_write = wrote

    def get(self, cls: type[ApiObject], name: str, namespace: str) -> ApiObject:
        """Read an object."""
        return self._connection.get(cls, name, namespace=namespace)

    def create(self, found: ApiObject) -> ApiObject:
        """Create an object."""
        stored = self._connection.create(found)
        self._on_write(f"created {_format_kind_and_name(stored)}")
        return stored

    def update(self, found: ApiObject) -> ApiObject:
        """Replace an object, except for its status. An object without its `resourceVersion`
        replaces any version, as with `kubectl replace`.
        """
        if not found.metadata.resource_version:  # a custom resource needs one
            current = self.get(type(found), found.name, found.namespace)
            version = current.metadata.resource_version
            found = found.evolve(metadata=found.metadata.evolve(resource_version=version))
        stored = self._connection.update(found)
        self._on_write(f"updated {_format_kind_and_name(stored)}")
        return stored

    def update_status(self, found: ApiObject) -> ApiObject:
        """Replace the status of an object."""
        stored = self._connection.update(found, "status")
        status = found.document().get("status") or {}
        text = ", ".join(f"{name}={value!r}" for name, value in status.items())
        self._on_write(
            f"set the status of {_format_kind_and_name(stored)}: {shorten(text, 80, placeholder=' …')}"
        )
        return stored

    def delete(self, cls: type[ApiObject], name: str, namespace: str, uid: str) -> None:
        """Delete an object."""
        self._connection.delete(cls, name, namespace=namespace, uid=uid)
        self._on_write(f"deleted {cls.KIND} {name}")


def _format_kind_and_name(api_object: ApiObject) -> str:
    return f"{api_object.KIND} {api_object.name}"
