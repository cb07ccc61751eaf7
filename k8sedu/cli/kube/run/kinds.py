"""Find the class for the name of a kind. The kinds of Kubernetes itself are in a list; all others
are found through discovery.

Every user may read discovery, but listing CustomResourceDefinitions needs a ClusterRole, which a
student on a shared cluster does not have.

Source: kubernetes.io, "Using RBAC Authorization", "API discovery roles".
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from k8sedu.cli.kube.run.connection import Connection, Document, UnreadableError
from k8sedu.kube.api.errors import ApiError, ForbiddenError, NotFoundError
from k8sedu.kube.api.kinds import UnknownKindError
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.apiserver.resources import Catalog, Resource, built_in, create_kind_class
from k8sedu.kube.validation.custom_resources import DEFINITION

PAUSES_S = (0.5, 1.0, 2.0)
"""The pauses before discovery is read again after an unreadable response."""


def plain_class(cls: type[ApiObject]) -> type[ApiObject]:
    """Return a class for the same kind that keeps all fields unchanged, because a cluster may be
    newer than this package.
    """
    return create_kind_class(
        cls.API_VERSION,
        cls.KIND,
        cls.RESOURCE,
        namespaced=cls.NAMESPACED,
        is_custom=True,
        subresources=cls.SUBRESOURCES,
    )


DEFINITIONS = plain_class(Catalog().kind(DEFINITION))


class Kinds:
    """Finds the kinds that a cluster serves, by their names.

    Args:
        connection: the API server.
        defined: the objects in the controller's definition. On a shared cluster, several groups may
            have a kind `Shop`; the definition says which one is meant.
    """

    def __init__(self, connection: Connection, defined: Iterable[Any] = ()) -> None:
        self._connection = connection
        self._catalog = Catalog()
        self._defined_versions = dict(_versions_of(defined))
        """A kind in the definition, in lower case → the apiVersion in which it is stored."""
        self._classes: dict[tuple[str, str], type[ApiObject]] = {}
        """(apiVersion, kind) → its class. Each kind has one class, because that names its cache."""
        self._lookup_cache: dict[tuple[str, str], type[ApiObject]] = {}
        """The arguments of `find` → its result."""

    def find(self, name: str, version: str = "") -> type[ApiObject]:
        """Return a kind by its name, such as `Pod`, and optionally its apiVersion.

        Raises:
            UnknownKindError: the cluster does not serve this kind.
        """
        if (name, version) not in self._lookup_cache:
            try:
                cls = plain_class(self._catalog.kind(name, version))
            except UnknownKindError:
                discovered = self._discover_kind(name.lower(), version)
                if discovered is None:
                    raise
                cls = discovered
            self._lookup_cache[name, version] = self._classes.setdefault(
                (cls.API_VERSION, cls.KIND), cls
            )
        return self._lookup_cache[name, version]

    def _discover_kind(self, name: str, version: str) -> type[ApiObject] | None:
        """Return a class for the first resource that has this name, or None."""
        is_specific = bool(version) or name in self._defined_versions
        for candidate in [version] if version else self._list_candidate_versions(name):
            try:
                resources = self._list_resources(candidate)
            except NotFoundError:
                continue
            except ApiError:
                if is_specific:
                    raise
                continue  # a group that is down, often metrics.k8s.io, must not hide the others
            for resource in resources:
                if name in resource.names:
                    return create_kind_class(
                        resource.version,
                        resource.kind,
                        resource.name,
                        namespaced=resource.namespaced,
                        is_custom=True,
                        subresources=resource.subresources,
                    )
        return None

    def _list_candidate_versions(self, name: str) -> list[str]:
        """Return the apiVersions that may have a kind, the most likely one first."""
        served = [
            entry["groupVersion"]
            for group in self._read_with_retries("/apis", "groups")
            for entry in (group.get("preferredVersion"), *(group.get("versions") or ()))
            if entry
        ]
        if name in self._defined_versions:
            group = self._defined_versions[name].rpartition("/")[0]
            served = [version for version in served if version.startswith(f"{group}/")]
        defined = set(self._defined_versions.values())
        standard = {resource.version for resource in built_in()}
        # The definition's own versions come first, and those of Kubernetes itself last.
        return sorted(
            dict.fromkeys(served), key=lambda version: (version not in defined, version in standard)
        )

    def _list_resources(self, version: str) -> list[Resource]:
        """Return the resources that the cluster serves in an apiVersion."""
        root = "/apis" if "/" in version else "/api"
        entries = self._read_with_retries(f"{root}/{version}", "resources")
        paths = [entry["name"].partition("/") for entry in entries]
        resources = []
        for entry in entries:
            name = entry["name"]
            if "/" in name:  # a subresource, such as pods/status
                continue
            subresources = tuple(part for parent, _, part in paths if part and parent == name)
            resource = Resource(
                version,
                name,
                entry["kind"],
                namespaced=entry["namespaced"],
                short=tuple(entry.get("shortNames") or ()),
                singular=entry.get("singularName") or "",
                subresources=subresources,
            )
            resources.append(resource)
        return resources

    def _read_with_retries(self, path: str, field: str) -> list[Document]:
        """Return a list in a discovery document."""
        for pause_s in PAUSES_S:
            try:
                return self._read_once(path, field)
            except UnreadableError:
                self._connection.stopping.wait(pause_s)
        return self._read_once(path, field)

    def _read_once(self, path: str, field: str) -> list[Document]:
        try:
            answer = self._connection.ask("GET", path)
        except ForbiddenError as error:
            raise ForbiddenError(
                f"{error}; every signed-in user may read this path, so check the credentials in"
                " the kubeconfig"
            ) from None
        if field not in answer:
            raise self._connection.unreadable(answer, f"a list of {field}")
        return list(answer[field] or ())


def _versions_of(defined: Iterable[Any]) -> Iterator[tuple[str, str]]:
    """Yield the kind and the stored apiVersion of each CustomResourceDefinition."""
    for document in defined:
        if not isinstance(document, Mapping) or document.get("kind") != DEFINITION:
            continue
        try:
            spec = document["spec"]
            stored = next(version["name"] for version in spec["versions"] if version.get("storage"))
            yield spec["names"]["kind"].lower(), f"{spec['group']}/{stored}"
        except AttributeError, KeyError, StopIteration, TypeError:
            continue  # the API server says what is wrong when the definition is applied
