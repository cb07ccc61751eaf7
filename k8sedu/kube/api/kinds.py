"""Finds the class, the URL path and the etcd key of a kind from any of its names.

Each kind has four names: `Pod` in a manifest, `pods` in a URL, `po` on the command line, and
`/registry/pods/…` in etcd. Two kinds have a different name in etcd for historical reasons: nodes
are `minions`, and ReplicationControllers are `controllers`. The names are in `resources.txt`.

Left out: most conversions between the versions of a kind. Versions in `EQUIVALENT_VERSIONS` have
the same fields and share a class, those in `CONVERTED` are converted. Any other unknown version
becomes a plain `ApiObject`.
"""

from collections.abc import Callable, Iterable, Mapping
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.kube.api import objects
from k8sedu.kube.api.fields import FieldError
from k8sedu.kube.api.objects.autoscaling import from_v1
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.resources import read_resource_table

KINDS: dict[tuple[str, str], type[ApiObject]] = {
    (kind.API_VERSION, kind.KIND): kind
    for kind in (getattr(objects, name) for name in objects.__all__)
    if isinstance(kind, type) and issubclass(kind, ApiObject) and kind.KIND
}
"""(apiVersion, kind) → the class of the kind."""

EQUIVALENT_VERSIONS = {
    (version, kind.KIND): kind
    for version, kind in (
        ("batch/v1beta1", objects.CronJob),
        ("policy/v1beta1", objects.PodDisruptionBudget),
        ("autoscaling/v2beta2", objects.HorizontalPodAutoscaler),
        ("discovery.k8s.io/v1beta1", objects.EndpointSlice),
    )
}
"""Versions that releases before 1.25 served, and that old clusters still print → the class with
the same fields.
"""

CONVERTED: dict[tuple[str, str], Callable[[Mapping[str, Any]], dict[str, Any]]] = {
    ("autoscaling/v1", "HorizontalPodAutoscaler"): from_v1,
}
"""Older versions that are still served → the function that converts a document to the current
version.
"""

SCALABLE = tuple(
    KINDS[version_and_kind]
    for version_and_kind, line in read_resource_table().items()
    if "scale" in line.subresources and version_and_kind in KINDS
)
"""Kinds with the subresource `scale`, which has the number of replicas and the selector for the
Pods.
"""

WITH_TEMPLATE = (
    objects.Deployment,
    objects.ReplicaSet,
    objects.ReplicationController,
    objects.StatefulSet,
    objects.DaemonSet,
    objects.Job,
)
"""Kinds that create Pods from the template in their spec."""

RESOURCES: dict[str, type[ApiObject]] = {kind.RESOURCE: kind for kind in KINDS.values()}
"""Resource name, such as `pods` → the class of the kind."""


class UnknownKindError(K8sEduError, LookupError):
    """The kind or resource is unknown."""


def resource(name: str | type[ApiObject] | ApiObject) -> type[ApiObject]:
    """Return the class for any name of a resource.

    >>> resource("po").__name__, resource("Deployment").RESOURCE, resource("deployments.apps").KIND
    ('Pod', 'deployments', 'Deployment')

    Raises:
        UnknownKindError: there is no such resource.
    """
    if isinstance(name, ApiObject):
        return type(name)
    if not isinstance(name, str):
        return name
    kind = KINDS_BY_ALIAS.get(name.lower())
    if kind is None:
        raise UnknownKindError(
            f"there is no resource {name!r}, expected one of {', '.join(RESOURCES)}"
        )
    return kind


class Kinds:
    """The built-in kinds that a server stores. A cluster uses the list in `apiserver.resources`
    instead, which also contains the kinds of CustomResourceDefinitions.

    >>> Kinds().of("v1", "Pod").RESOURCE, Kinds().of("v1", "Ship")
    ('pods', None)
    """

    def of(self, version: str, kind: str) -> type[ApiObject] | None:
        """Return the class of a kind in a version, or None if the server does not know it."""
        return KINDS.get((version, kind))

    def resource(self, name: str | type[ApiObject]) -> type[ApiObject]:
        """Return the class for any name of a resource.

        Raises:
            UnknownKindError: there is no such resource.
        """
        return resource(name)

    def kind(self, name: str, version: str = "") -> type[ApiObject]:
        """Return the class of a kind, such as `Pod`.

        Raises:
            UnknownKindError: the server does not serve this kind.
        """
        cls = self.of(version, name) if version else self.resource(name)
        if cls is None:
            raise UnknownKindError(f"the cluster has no kind {name!r} in version {version}")
        return cls

    def read(self, document: Mapping[str, Any]) -> ApiObject:
        """Parse a document into an object of its kind, as `read` does."""
        cls = self.of(str(document.get("apiVersion")), str(document.get("kind")))
        return cls.of(document) if cls is not None and cls.IS_CUSTOM else read(document)

    def defined_by(self, uid: str) -> list[type[ApiObject]]:  # noqa: ARG002 (no kind is)
        """Return the classes of the kinds that the definition with this UID has defined."""
        return []

    def define(self, definitions: Iterable[Any]) -> None:
        """Replace all custom kinds with the kinds that these CustomResourceDefinitions define."""


def group(cls: type[ApiObject]) -> str:
    """Return the API group: `apps` for `apps/v1`, empty for the core group."""
    return cls.API_VERSION.rpartition("/")[0]


def qualified(cls: type[ApiObject]) -> str:
    """Return the name of the resource as the API server writes it in messages.

    >>> qualified(resource("rs")), qualified(resource("po"))
    ('replicasets.apps', 'pods')
    """
    return f"{cls.RESOURCE}.{group(cls)}" if group(cls) else cls.RESOURCE


def registry_key(cls: type[ApiObject], namespace: str, name: str) -> str:
    """Return the key of an object in etcd. Without a name, return the key prefix of all objects in
    the namespace; without a namespace either, the key prefix of all objects of the kind.

    >>> (
    ...     registry_key(resource("po"), "default", "web"),
    ...     registry_key(resource("no"), "", "n1"),
    ...     registry_key(resource("po"), "", ""),
    ... )
    ('/registry/pods/default/web', '/registry/minions/n1', '/registry/pods/')
    """
    prefix = f"/registry/{cls.REGISTRY or cls.RESOURCE}/"
    if not cls.NAMESPACED:
        return prefix + name
    return f"{prefix}{namespace}/{name}" if namespace else prefix


def read(document: Mapping[str, Any] | ApiObject) -> ApiObject:
    """Parse a document into an object of its kind. An unknown kind becomes a plain `ApiObject` with
    all its fields.

    >>> read({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}})
    Namespace(api_version='v1', kind='Namespace', metadata=ObjectMeta(name='shop'))

    Raises:
        FieldError: the value of a field is not valid, or apiVersion or kind is missing.
    """
    if isinstance(document, ApiObject):
        return document
    if not isinstance(document, Mapping):
        raise FieldError("", document, "an object: a mapping with apiVersion, kind and metadata")
    document = converted(document)
    version, kind = (_require_string(document, name) for name in ("apiVersion", "kind"))
    return (KINDS.get((version, kind)) or EQUIVALENT_VERSIONS.get((version, kind)) or ApiObject).of(
        document
    )


def converted(document: Mapping[str, Any]) -> Mapping[str, Any]:
    """Return the document in the current version if it can be converted, otherwise unchanged."""
    convert = CONVERTED.get((str(document.get("apiVersion")), str(document.get("kind"))))
    return convert(document) if convert is not None else document


def _require_string(document: Mapping[str, Any], name: str) -> str:
    text = document.get(name)
    if not isinstance(text, str) or not text:
        example = "v1" if name == "apiVersion" else "Pod"
        raise FieldError(
            name,
            text,
            f'a string such as "{example}": it determines how the other fields are parsed',
        )
    return text


KINDS_BY_ALIAS: dict[str, type[ApiObject]] = {
    word.lower(): kind
    for kind in KINDS.values()
    for word in (kind.RESOURCE, kind.KIND, *kind.SHORT, qualified(kind))
}
"""Any name that users type for a resource, such as `po` or `pods` → the class of the kind."""


def singular(cls: type[ApiObject]) -> str:
    """Return the kind as kubectl writes it before the name of an object.

    >>> from k8sedu.kube.api.objects import Deployment, Pod
    >>> singular(Deployment), singular(Pod)
    ('deployment.apps', 'pod')
    """
    return f"{cls.KIND.lower()}.{group(cls)}" if group(cls) else cls.KIND.lower()


def name_of(found: ApiObject) -> str:
    """Return the name of an object with its kind: `deployment.apps/web`."""
    return f"{singular(type(found))}/{found.name}"
