"""The second argument of a controller that you write yourself. The controller uses it to read and
change objects.

There are two ways to read. `get` and `list` read the caches of informers, which costs nothing, but
a cache may be old. `read` sends a request to the API server, which takes time and may fail. Every
change is such a request, too. Objects are dicts, as in a manifest.

Source: controller-runtime, pkg/client (the client that reads from caches), and its FAQ.
"""

from collections.abc import Callable, Mapping
from copy import copy
from operator import attrgetter
from typing import Any, Protocol

from k8sedu.kube.api.errors import BadRequestError
from k8sedu.kube.api.go_form import as_written
from k8sedu.kube.api.kinds import group
from k8sedu.kube.api.objects.cluster import Event
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.times import to_text
from k8sedu.kube.apiserver.bodies import read

type Document = dict[str, Any]


class Server(Protocol):
    """The requests that a controller sends. Each returns the stored object."""

    def get(self, cls: type[ApiObject], name: str, namespace: str) -> ApiObject:
        """Read an object."""
        ...

    def create(self, found: ApiObject) -> ApiObject:
        """Create an object."""
        ...

    def update(self, found: ApiObject) -> ApiObject:
        """Replace an object, except for its status."""
        ...

    def update_status(self, found: ApiObject) -> ApiObject:
        """Replace the status of an object."""
        ...

    def delete(self, cls: type[ApiObject], name: str, namespace: str, uid: str) -> None:
        """Delete an object."""
        ...


class Caches(Protocol):
    """The caches that a controller reads without sending a request."""

    @property
    def now_us(self) -> int:
        """The time in microseconds."""
        ...

    def kind(self, kind: str, version: str = "") -> type[ApiObject]:
        """Return the class of a kind."""
        ...

    def find(self, cls: type[ApiObject], key: str) -> ApiObject | None:
        """Return the object with this key from the cache of its kind."""
        ...

    def select(
        self, cls: type[ApiObject], is_wanted: Callable[[ApiObject], bool]
    ) -> list[ApiObject]:
        """Return the cached objects of a kind for which `is_wanted` is true."""
        ...


class Api:
    """The object that one controller receives as its argument `api`.

    Args:
        server: receives the requests.
        caches: the caches that the controller reads without sending a request.
        name: the name of the controller, for events.
        namespace: the default namespace in a call with an object that has none.
    """

    def __init__(self, server: Server, caches: Caches, name: str, *, namespace: str = "") -> None:
        self._server = server
        self._caches = caches
        self._name = name
        self._namespace = namespace
        """The namespace of the object that the controller is called with."""

    def __repr__(self) -> str:
        return f"<the API of {self._name}>"

    def for_object(self, found: ApiObject) -> Api:
        """Return the API for a call with this object. By default, reads and requests use the
        object's namespace.
        """
        api = copy(self)
        api._namespace = found.namespace or self._namespace
        return api

    @property
    def now_s(self) -> float:
        """The time in seconds."""
        return self._caches.now_us / 1_000_000

    # -- reading -----------------------------------------------------------------------------------

    def get(self, kind: str, name: str, namespace: str | None = None) -> Document | None:
        """Return an object from the cache, or None."""
        cls = self._caches.kind(kind)
        object_namespace = self._namespace_of(cls, namespace)
        cached = self._caches.find(cls, f"{object_namespace}/{name}" if object_namespace else name)
        return None if cached is None else as_received(cached)

    def list(
        self, kind: str, owner: Document | None = None, namespace: str | None = None, **labels: str
    ) -> list[Document]:
        """Return objects of a kind from the cache, selected by owner, namespace and labels.

        Args:
            kind: the kind, such as `Pod`.
            owner: only objects that this object owns.
            namespace: the namespace, by default that of the object that the controller is called
                with; "" for all.
            labels: only objects with these labels, such as `app="shop"`.
        """
        cls = self._caches.kind(kind)
        target_namespace = self._namespace if namespace is None else namespace
        uid = "" if owner is None else owner["metadata"]["uid"]

        def is_wanted(item: ApiObject) -> bool:
            if target_namespace and cls.NAMESPACED and item.namespace != target_namespace:
                return False
            if uid and all(reference.uid != uid for reference in item.metadata.owner_references):
                return False
            return all(item.labels.get(name) == value for name, value in labels.items())

        matches = self._caches.select(cls, is_wanted)
        return [as_received(item) for item in sorted(matches, key=attrgetter("key"))]

    def read(self, kind: str, name: str, namespace: str | None = None) -> Document:
        """Return an object from the API server.

        Raises:
            NotFoundError: there is no such object.
        """
        cls = self._caches.kind(kind)
        return as_received(self._server.get(cls, name, self._namespace_of(cls, namespace)))

    # -- writing -----------------------------------------------------------------------------------

    def create(self, manifest: Document, owner: Document | None = None) -> Document:
        """Create an object, and return it.

        Args:
            manifest: the object; it may omit `apiVersion` and the namespace.
            owner: the owner of the object. The garbage collector deletes the object after its
                owner.

        Raises:
            AlreadyExistsError: an object with this name already exists.
        """
        if owner is not None:
            metadata = manifest.get("metadata") or {}
            owners = [*(metadata.get("ownerReferences") or ()), reference_to(owner)]
            manifest = {**manifest, "metadata": {**metadata, "ownerReferences": owners}}
        return as_received(self._server.create(self._parse_document(manifest)))

    def update(self, found: Document) -> Document:
        """Replace an object with a changed copy, but keep its status. Return the new version.

        Raises:
            ConflictError: the object has changed since this copy was made.
        """
        return as_received(self._server.update(self._parse_document(found)))

    def status(self, found: Document, **fields: Any) -> Document:
        """Change fields in the status of an object. Return the new version.

        Raises:
            ConflictError: the object has changed since this copy was made.
        """
        status = {**(found.get("status") or {}), **fields}
        api_object = self._parse_document({**found, "status": status})
        has_subresource = "status" in api_object.SUBRESOURCES
        write = self._server.update_status if has_subresource else self._server.update
        return as_received(write(api_object))

    def delete(
        self, kind: str, name: str, namespace: str | None = None, uid: str | None = None
    ) -> None:
        """Delete an object. If a UID is given, delete the object only if it has this UID.

        Raises:
            NotFoundError: there is no such object.
            ConflictError: an object with another UID has this name.
        """
        cls = self._caches.kind(kind)
        self._server.delete(cls, name, self._namespace_of(cls, namespace), uid or "")

    def event(self, found: Document, reason: str, message: str, type: str = "Normal") -> None:  # noqa: A002 (the name of the field)
        """Write an event about an object, which `kubectl describe` shows."""
        meta = found["metadata"]
        timestamp = to_text(self._caches.now_us // 1_000)
        involved_object = {name: found.get(name, "") for name in ("apiVersion", "kind")}
        involved_object |= {name: meta.get(name, "") for name in ("name", "namespace", "uid")}
        event_metadata = {
            "generateName": f"{meta['name']}.",
            "namespace": meta.get("namespace") or "default",
        }
        document = {
            "apiVersion": "v1",
            "kind": "Event",
            "metadata": event_metadata,
            "involvedObject": involved_object,
            "reason": reason,
            "message": message,
            "type": type,
            "count": 1,
            "firstTimestamp": timestamp,
            "lastTimestamp": timestamp,
            "source": {"component": self._name},
        }
        self._server.create(Event.of(document))

    def _parse_document(self, document: Any) -> ApiObject:
        """Return an object to send, with its kind and its namespace."""
        if not isinstance(document, Mapping) or "kind" not in document:
            raise BadRequestError(
                f"got {document!r}, expected a dict with a kind, as in a manifest"
            )
        cls = self._caches.kind(document["kind"], document.get("apiVersion") or "")
        api_object = read(cls, {**document, "apiVersion": cls.API_VERSION})
        if cls.NAMESPACED and not api_object.namespace:
            namespace = self._namespace_of(cls)
            api_object = api_object.evolve(metadata=api_object.metadata.evolve(namespace=namespace))
        return api_object

    def _namespace_of(self, cls: type[ApiObject], namespace: str | None = None) -> str:
        """Return the namespace of a single object, or "" if its kind has no namespaces. An object
        without a namespace has its Pods in `default`.
        """
        return (namespace or self._namespace or "default") if cls.NAMESPACED else ""


def as_received(found: ApiObject) -> Document:
    """Return an object with the fields that a real API server sends. A new Deployment has an empty
    status, and a status without ready Pods has no `readyReplicas`.
    """
    return as_written(found.document(), found.API_VERSION, found.KIND)


def reference_to(owner: Document) -> Document:
    """Return the reference of an object to the owner that manages it.

    >>> pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web", "uid": "u1"}}
    >>> reference_to(pod)["uid"]
    'u1'
    """
    meta = owner["metadata"]
    identity = {"apiVersion": owner["apiVersion"], "kind": owner["kind"]}
    identity |= {"name": meta["name"], "uid": meta["uid"]}
    return {**identity, "controller": True, "blockOwnerDeletion": True}


def key_of_owner(found: ApiObject, cls: type[ApiObject]) -> str:
    """Return the key of the object that manages `found`, or "" if the manager has another kind.

    >>> from k8sedu.kube.api.objects import Deployment, ReplicaSet
    >>> owner = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web", "controller": True}
    >>> metadata = {"name": "web-1", "namespace": "shop", "ownerReferences": [owner]}
    >>> replicas = ReplicaSet.of({"metadata": metadata})
    >>> key_of_owner(replicas, Deployment), key_of_owner(replicas, ReplicaSet)
    ('shop/web', '')
    """
    owner = found.controller
    if owner is None or owner.kind != cls.KIND:
        return ""
    if owner.api_version.rpartition("/")[0] != group(cls):
        return ""
    return f"{found.namespace}/{owner.name}" if cls.NAMESPACED else owner.name
