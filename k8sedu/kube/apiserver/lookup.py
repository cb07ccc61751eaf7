"""How admission plugins read other objects: a single one by kind and name, or all objects of a kind
in a namespace.

The API server reads them from etcd (`storage.Storage`). Programs that only need the server's
decision keep them in memory (`Objects`).

Source: kubernetes, staging/src/k8s.io/client-go/listers.
"""

from collections.abc import Iterable
from typing import Any, Protocol, cast

from k8sedu.kube.api.objects.meta import ApiObject


class Lookup(Protocol):
    """Gives plugins access to objects."""

    def get[ObjectT: ApiObject](
        self, cls: type[ObjectT], namespace: str, name: str
    ) -> ObjectT | None:
        """Return the object with this name, or None."""

    def all[ObjectT: ApiObject](self, cls: type[ObjectT], namespace: str = "") -> Iterable[ObjectT]:
        """Return all objects of a kind, sorted by name. If a namespace is given, return only the
        objects in it.
        """


class Objects:
    """Objects that are kept in memory, for programs without an etcd store.

    >>> from k8sedu.kube.api.objects import ConfigMap
    >>> known = Objects(
    ...     [ConfigMap.of({"metadata": {"name": name, "namespace": "shop"}}) for name in ("b", "a")]
    ... )
    >>> [found.name for found in known.all(ConfigMap, "shop")], known.get(ConfigMap, "default", "a")
    (['a', 'b'], None)

    A lookup costs O(1). A list costs O(n log n) for the n objects of that kind and namespace.
    """

    def __init__(self, objects: Iterable[ApiObject] = ()) -> None:
        self._objects: dict[tuple[type[ApiObject], str], dict[str, ApiObject]] = {}
        """(kind, namespace) → name → object."""
        for api_object in objects:
            self.put(api_object)

    def put(self, found: ApiObject) -> None:
        """Add an object, or replace its older version."""
        self._objects.setdefault((type(found), _resolve_namespace(found)), {})[found.name] = found

    def get[ObjectT: ApiObject](
        self, cls: type[ObjectT], namespace: str, name: str
    ) -> ObjectT | None:
        """Return the object with this name, or None."""
        api_object: Any = self._objects.get((cls, namespace if cls.NAMESPACED else ""), {}).get(
            name
        )
        return cast("ObjectT | None", api_object)

    def all[ObjectT: ApiObject](
        self, cls: type[ObjectT], namespace: str = ""
    ) -> tuple[ObjectT, ...]:
        """Return all objects of a kind, sorted by name. If a namespace is given, return only the
        objects in it.
        """
        if namespace or not cls.NAMESPACED:
            groups = [self._objects.get((cls, namespace if cls.NAMESPACED else ""), {})]
        else:
            namespaces = sorted(scope for kind, scope in self._objects if kind is cls)
            groups = [self._objects[cls, scope] for scope in namespaces]
        return cast(
            "tuple[ObjectT, ...]", tuple(group[name] for group in groups for name in sorted(group))
        )


def _resolve_namespace(api_object: ApiObject) -> str:
    return (api_object.namespace or "default") if api_object.NAMESPACED else ""
