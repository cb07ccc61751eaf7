"""The resources of the API. Discovery, paths and OpenAPI are derived from this list.

A client has no built-in list of kinds. It asks the server, and learns that `deploy` is short for
`deployments`, that Deployments are namespaced, and that they have a `scale` subresource. So a
cluster can serve kinds that the client has never seen: a CustomResourceDefinition adds a resource
to this list.

A kind has a *model* if k8sedu declares a class with its fields. For any other kind, a class is
generated that only stores the document.

Source: kubernetes, staging/src/k8s.io/apimachinery/pkg/apis/meta/v1/types.go (APIResource); API
concepts, "Resource URIs".
"""

import json
import re
from collections.abc import Iterable, Iterator, Mapping
from functools import cache
from typing import Any, NamedTuple

from k8sedu.kube.api.fields import EMPTY
from k8sedu.kube.api.kinds import KINDS, KINDS_BY_ALIAS, Kinds, UnknownKindError
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.resources import VERBS, Line, read_resource_table
from k8sedu.kube.apiserver.crd_rules import has_rules
from k8sedu.kube.apiserver.printing.tables import build_printer_columns
from k8sedu.kube.validation.custom_resources import schema_of

CUSTOM_VERBS = ("delete", "deletecollection", "get", "list", "patch", "create", "update", "watch")
"""The verbs of custom resources, in the order in which the server lists them."""
SUBRESOURCE_VERBS = ("get", "patch", "update")


class Subresource(NamedTuple):
    """A subresource: its kind and verbs."""

    version: str = ""
    """The apiVersion of the subresource's kind; "" for the apiVersion of the resource."""
    kind: str = ""
    """The kind of the subresource; "" for the kind of the resource."""
    verbs: tuple[str, ...] = SUBRESOURCE_VERBS


_PROXY_VERBS = ("create", "delete", "get", "patch", "update")
SUBRESOURCES: Mapping[str, Subresource] = {
    "status": Subresource(),
    "ephemeralcontainers": Subresource(),
    "resize": Subresource(),
    "approval": Subresource(),
    "finalize": Subresource(verbs=("update",)),
    "log": Subresource(verbs=("get",)),
    "scale": Subresource("autoscaling/v1", "Scale"),
    "binding": Subresource(kind="Binding", verbs=("create",)),
    "eviction": Subresource("policy/v1", "Eviction", ("create",)),
    "token": Subresource("authentication.k8s.io/v1", "TokenRequest", ("create",)),
    "attach": Subresource(kind="PodAttachOptions", verbs=("create", "get")),
    "exec": Subresource(kind="PodExecOptions", verbs=("create", "get")),
    "portforward": Subresource(kind="PodPortForwardOptions", verbs=("create", "get")),
    "proxy": Subresource(kind="{}ProxyOptions", verbs=_PROXY_VERBS),
}


class Resource(NamedTuple):
    """One resource of the API.

    >>> found = Catalog().find("apps", "v1", "deployments")
    >>> found.kind, found.short, found.subresources, found.path("shop")
    ('Deployment', ('deploy',), ('scale', 'status'), '/apis/apps/v1/namespaces/shop/deployments')
    """

    version: str
    """The apiVersion, including the group."""
    name: str
    """The plural name, which is used in paths."""
    kind: str
    namespaced: bool = True
    short: tuple[str, ...] = ()
    categories: tuple[str, ...] = ()
    verbs: tuple[str, ...] = VERBS
    subresources: tuple[str, ...] = ()
    singular: str = ""
    cls: type[ApiObject] = ApiObject
    schema: Mapping[str, Any] = EMPTY
    """The schema of a custom resource."""
    columns: tuple[Any, ...] = ()
    """The additional columns of a custom resource."""
    replicas: tuple[str, str] = ("spec.replicas", "status.replicas")
    """The paths of the desired and the current number of replicas."""
    is_returned: bool = False
    """Whether a delete returns the object instead of a Status."""
    has_rules: bool = False
    """Whether the schema of a custom resource has rules in CEL."""
    warning: str = ""
    """The warning for a deprecated version of a custom resource."""

    @property
    def group(self) -> str:
        """The group; "" for the core API."""
        return self.version.rpartition("/")[0]

    @property
    def names(self) -> tuple[str, ...]:
        """All names that a user may type for the resource, in lower case."""
        unqualified = (self.name, self.kind.lower(), self.singular, *self.short)
        return (*unqualified, f"{self.name}.{self.group}") if self.group else unqualified

    def path(self, namespace: str = "") -> str:
        """Return the path of the resource's objects, in this namespace if one is given."""
        return url_path(self.version, self.name, namespace if self.namespaced else "")


def url_path(version: str, resource: str, namespace: str = "", *more: str) -> str:
    """Return the path of a resource, and of an object or its subresource if `more` names them.

    >>> url_path("apps/v1", "deployments", "shop", "web", "status"), url_path("v1", "nodes")
    ('/apis/apps/v1/namespaces/shop/deployments/web/status', '/api/v1/nodes')
    """
    scope = ("namespaces", namespace) if namespace else ()
    root = "/apis" if "/" in version else "/api"
    return "/".join((root, version, *scope, resource, *filter(None, more)))


def version_priority(version: str) -> tuple[int, int, int, str]:
    """Return a key that sorts the preferred version first: stable before beta before alpha, then
    the higher number. Other names come last.

    >>> sorted(["v1beta1", "next", "v1", "v3alpha1", "v2", "v1beta2"], key=version_priority)
    ['v2', 'v1', 'v1beta2', 'v1beta1', 'v3alpha1', 'next']
    """
    name = version.rpartition("/")[2]
    match = re.fullmatch(r"v(\d+)(?:(beta|alpha)(\d+))?", name)
    stages = (None, "beta", "alpha")
    if match is None:
        return len(stages), 0, 0, name
    major, stage, minor = match.groups()
    return stages.index(stage), -int(major), -int(minor or 0), name


class Catalog(Kinds):
    """All resources of a server.

    >>> catalog = Catalog()
    >>> catalog.find("", "v1", "pods").short, catalog.find("", "v1", "boats")
    (('po',), None)

    Args:
        classes: content of a CustomResourceDefinition → the class created for it. Clusters that
            share this value create each class only once.
    """

    def __init__(self, classes: dict[str, type[ApiObject]] | None = None) -> None:
        self._classes_by_content = {} if classes is None else classes
        self._custom: dict[str, tuple[Resource, ...]] = {}
        """UID of a CustomResourceDefinition → its resources, one for each served version."""
        self._ordered: list[Resource] = []
        """The custom resources by group, priority of the version, and name."""
        self._versions: dict[str, str] = {}
        """UID of a CustomResourceDefinition → the `resourceVersion` at which it was last read."""
        self._classes: dict[tuple[str, str], type[ApiObject]] = _index_stored_classes()
        """(apiVersion, kind) → the class of its objects."""
        self._custom_by_name: dict[str, type[ApiObject]] = {}
        """Any name of a custom resource → the class of its objects."""
        self.others: tuple[Resource, ...] = ()
        """The resources of registered API servers."""

    def __iter__(self) -> Iterator[Resource]:
        """Yield the resources in the order of discovery, the preferred version first."""
        yield from built_in()
        yield from self._ordered
        yield from self.others

    def find(self, group: str, version: str, name: str) -> Resource | None:
        """Return a resource by group, version and name; None if it does not exist."""
        return self._index_by_plural().get((f"{group}/{version}" if group else version, name))

    def of_kind(self, version: str, kind: str) -> Resource | None:
        """Return the resource of a kind."""
        extensions = (*self._ordered, *self.others)
        matching = (
            resource
            for resource in extensions
            if resource.version == version and resource.kind == kind
        )
        return _index_built_in_by_kind().get((version, kind)) or next(matching, None)

    def of(self, version: str, kind: str) -> type[ApiObject] | None:
        """Return the class of a kind in a version, or None if the server does not know it."""
        return self._classes.get((version, kind))

    def resource(self, name: str | type[ApiObject]) -> type[ApiObject]:
        """Return the class for any name of a resource, such as `Pod`, `pods` or `po`.

        >>> Catalog().resource("Role").KIND, Catalog().resource("jobs.batch").KIND
        ('Role', 'Job')

        Raises:
            UnknownKindError: the server does not serve it.
        """
        if not isinstance(name, str):
            return name
        lowercase_name = name.lower()
        cls = (
            KINDS_BY_ALIAS.get(lowercase_name)
            or _classes_by_name().get(lowercase_name)
            or self._custom_by_name.get(lowercase_name)
        )
        if cls is None:
            raise UnknownKindError(f"the cluster has no kind {name!r}")
        return cls

    def defined_by(self, uid: str) -> list[type[ApiObject]]:
        """Return the classes of the kinds defined by the CustomResourceDefinition with this UID."""
        return list(dict.fromkeys(resource.cls for resource in self._custom.get(uid, ())))

    def without_model(self) -> list[type[ApiObject]]:
        """Return the classes of all stored kinds without a model, including custom resources."""
        modeled = {*KINDS.values(), ApiObject}
        classes = dict.fromkeys(resource.cls for resource in self)
        return [cls for cls in classes if cls.IS_STORED and cls not in modeled]

    def _index_by_plural(self) -> Mapping[tuple[str, str], Resource]:
        extensions = (*self._ordered, *self.others)
        return _index_built_in_by_plural() | {
            (resource.version, resource.name): resource for resource in extensions
        }

    def custom(self) -> list[type[ApiObject]]:
        """Return the classes of all custom resources."""
        custom_resources = (
            resource for resources in self._custom.values() for resource in resources
        )
        return list(dict.fromkeys(resource.cls for resource in custom_resources))

    def define(self, definitions: Iterable[Any]) -> None:
        """Serve the built-in resources, and the resources that these CustomResourceDefinitions
        define.
        """
        old_custom = self._custom
        old_versions = self._versions
        self._custom = {}
        self._versions = {}
        for definition in definitions:
            uid = definition.metadata.uid
            version = definition.metadata.resource_version
            old_resources = old_custom.get(uid, ())
            is_unchanged = uid in old_custom and old_versions[uid] == version
            self._custom[uid] = (
                old_resources
                if is_unchanged
                else tuple(self._read_definition(definition, old_resources))
            )
            self._versions[uid] = version
        custom_resources = [
            resource for resources in self._custom.values() for resource in resources
        ]
        custom_resources.sort(
            key=lambda resource: (resource.group, version_priority(resource.version), resource.name)
        )
        self._ordered = custom_resources
        custom_classes = {
            (resource.version, resource.kind): resource.cls for resource in custom_resources
        }
        self._classes = {**_index_stored_classes(), **custom_classes}
        # Reversed, so that the first resource with a name is the one that stays.
        self._custom_by_name = {
            name: resource.cls for resource in reversed(custom_resources) for name in resource.names
        }

    def _read_definition(
        self, definition: Any, old_resources: tuple[Resource, ...]
    ) -> Iterator[Resource]:
        """Yield the resources of a CustomResourceDefinition: one for each served version. When the
        definition changes, its objects keep their class.
        """
        spec = definition.document()["spec"]
        content = json.dumps(spec, sort_keys=True)
        storage_version = next(
            (version_spec for version_spec in spec["versions"] if version_spec.get("storage")),
            spec["versions"][0],
        )
        version = f"{spec['group']}/{storage_version['name']}"
        existing_class = next(
            (old.cls for old in old_resources if version == old.cls.API_VERSION), None
        )
        if existing_class is not None:
            # The class is about to be changed in place, so other clusters must no longer find it
            # under the old content.
            stale_keys = [
                key
                for key, cached_class in self._classes_by_content.items()
                if cached_class is existing_class
            ]
            for key in stale_keys:
                del self._classes_by_content[key]
        elif content in self._classes_by_content:
            return _list_served_resources(spec, self._classes_by_content[content])
        cls = self._classes_by_content[content] = _build_custom_class(
            spec, storage_version, version, existing_class
        )
        return _list_served_resources(spec, cls)


@cache
def _index_stored_classes() -> dict[tuple[str, str], type[ApiObject]]:
    """Return (apiVersion, kind) → class, for the versions in which objects are stored."""
    stored = {
        (resource.version, resource.kind): resource.cls
        for resource in built_in()
        if resource.version == resource.cls.API_VERSION
    }
    return {**stored, **KINDS}


@cache
def _classes_by_name() -> dict[str, type[ApiObject]]:
    """Map each name of a built-in resource to its class. If several resources share a name, the
    first one wins.
    """
    return {name: resource.cls for resource in reversed(built_in()) for name in resource.names}


@cache
def built_in() -> tuple[Resource, ...]:
    """Return the resources that every server has, in the order in which the server lists them."""
    return tuple(map(_build_resource, read_resource_table().values()))


@cache
def _index_built_in_by_plural() -> dict[tuple[str, str], Resource]:
    return {(resource.version, resource.name): resource for resource in built_in()}


@cache
def _index_built_in_by_kind() -> dict[tuple[str, str], Resource]:
    # Reversed, so that the first resource of a kind is the one that stays.
    return {(resource.version, resource.kind): resource for resource in reversed(built_in())}


def _build_resource(line: Line) -> Resource:
    version_and_kind = line.version, line.kind
    cls = STORED.get(version_and_kind) or KINDS.get(version_and_kind)
    if cls is None:
        cls = create_kind_class(line.version, line.kind, line.plural, namespaced=line.namespaced)
    return Resource(
        line.version,
        name=line.plural,
        kind=line.kind,
        namespaced=line.namespaced,
        short=line.short,
        categories=line.categories,
        verbs=line.verbs,
        subresources=line.subresources,
        singular=line.kind.lower(),
        cls=cls,
        is_returned=line.is_returned,
    )


STORED = {
    ("autoscaling/v1", "HorizontalPodAutoscaler"): KINDS[
        "autoscaling/v2", "HorizontalPodAutoscaler"
    ],
    ("events.k8s.io/v1", "Event"): KINDS["v1", "Event"],
}
"""A version that is served, but not stored → the class in which its objects are stored."""


def create_kind_class(
    version: str,
    kind: str,
    name: str,
    *,
    namespaced: bool,
    is_custom: bool = False,
    subresources: tuple[str, ...] = (),
) -> type[ApiObject]:
    """Return a class for objects of a kind without a model; the class keeps their content
    unchanged.
    """
    group = version.rpartition("/")[0]
    attributes = {
        "API_VERSION": version,
        "KIND": kind,
        "RESOURCE": name,
        "NAMESPACED": namespaced,
        "IS_CUSTOM": is_custom,
        "HAS_GENERATION": is_custom,
        "SUBRESOURCES": subresources,
        "REGISTRY": f"{group}/{name}" if is_custom else name,
        "__module__": __name__,
    }
    if is_custom:  # the server treats spec and status differently
        attributes |= {
            "__annotations__": {"spec": Any, "status": Any},
            "spec": EMPTY,
            "status": EMPTY,
        }
    cls: type[ApiObject] = type(kind, (ApiObject,), attributes)
    return cls


def _read_replica_paths(version: Mapping[str, Any]) -> tuple[str, str]:
    """Return the replica paths of a custom resource with a scale subresource."""
    scale = (version.get("subresources") or {}).get("scale") or {}
    spec_path = scale.get("specReplicasPath", ".spec.replicas").lstrip(".")
    status_path = scale.get("statusReplicasPath", ".status.replicas").lstrip(".")
    return spec_path, status_path


def _build_custom_class(
    spec: Mapping[str, Any],
    storage_version: Mapping[str, Any],
    version: str,
    existing_class: type[ApiObject] | None,
) -> type[ApiObject]:
    """Return the class of a custom resource, with the details of its stored version. An
    `existing_class` is updated in place.
    """
    names = spec["names"]
    cls = existing_class or create_kind_class(
        version,
        names["kind"],
        names["plural"],
        namespaced=spec.get("scope") != "Cluster",
        is_custom=True,
    )
    cls.SUBRESOURCES = tuple(sorted(storage_version.get("subresources") or ()))
    cls.REPLICAS, _ = _read_replica_paths(storage_version)
    cls.SCHEMA = schema_of(spec, version)
    cls.HAS_OTHER_SCHEMAS = any(
        version_spec.get("schema") != storage_version.get("schema")
        for version_spec in spec["versions"]
    )
    selectable = storage_version.get("selectableFields") or ()
    cls.SELECTABLE = tuple(field.get("jsonPath", "").lstrip(".") for field in selectable)
    cls.COLUMNS = build_printer_columns(storage_version.get("additionalPrinterColumns") or ())
    return cls


def _list_served_resources(spec: Mapping[str, Any], cls: type[ApiObject]) -> Iterator[Resource]:
    """Yield a resource for each served version of a custom resource."""
    for version_spec in spec["versions"]:
        if version_spec.get("served", True):
            yield _build_custom_resource(spec, version_spec, cls)


def _build_custom_resource(
    spec: Mapping[str, Any], version_spec: Mapping[str, Any], cls: type[ApiObject]
) -> Resource:
    names = spec["names"]
    version = f"{spec['group']}/{version_spec['name']}"
    schema = schema_of(spec, version)
    short_names = tuple(names.get("shortNames", ()))
    categories = tuple(names.get("categories", ()))
    subresources = tuple(sorted(version_spec.get("subresources") or (), reverse=True))
    singular = names.get("singular") or names["kind"].lower()
    columns = build_printer_columns(version_spec.get("additionalPrinterColumns") or ())
    return Resource(
        version,
        name=names["plural"],
        kind=names["kind"],
        namespaced=cls.NAMESPACED,
        short=short_names,
        categories=categories,
        verbs=CUSTOM_VERBS,
        subresources=subresources,
        singular=singular,
        cls=cls,
        schema=schema,
        columns=columns,
        replicas=_read_replica_paths(version_spec),
        has_rules=has_rules(schema),
        warning=_describe_deprecation(spec, version_spec),
    )


def _describe_deprecation(spec: Mapping[str, Any], version: Mapping[str, Any]) -> str:
    """Return the warning for a version; by default, it recommends a newer version."""
    if not version.get("deprecated"):
        return ""
    current = [
        version_spec["name"]
        for version_spec in spec["versions"]
        if version_spec.get("served") and not version_spec.get("deprecated")
    ]
    best = min([version["name"], *current], key=version_priority)
    kind = spec["names"]["kind"]
    advice = f"; use {spec['group']}/{best} {kind}" if best in current else ""
    default = f"{spec['group']}/{version['name']} {kind} is deprecated{advice}"
    return str(version.get("deprecationWarning") or default)
