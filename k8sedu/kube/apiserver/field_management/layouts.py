"""How field managers divide an object: which lists have keys or are sets, and which mappings are
owned as one value.

Two clients can each own a container of a Pod, because containers are identified by their names.
They cannot share a selector, which is one value. For a built-in kind the type of a field decides;
for a custom resource, the schema of its definition.

>>> spec = layout_of({"apiVersion": "v1", "kind": "Service"}).field("spec")
>>> spec.field("ports").keys, spec.field("selector").is_whole
(('port', 'protocol'), True)

Source: kubernetes documentation, "Server-Side Apply", section "Merge strategy"; the OpenAPI
document of kube-apiserver 1.34.
Left out: the lists of flow control and of dynamic resource allocation are owned as one value.
"""

import json
from collections.abc import Mapping
from typing import Any, NamedTuple

from k8sedu.kube.api.errors import BadRequestError
from k8sedu.kube.api.schema.table import fields, kinds

type Schema = Mapping[str, Any]
ITEM_KEYS: Mapping[str, tuple[str, ...]] = {
    "ContainerPort": ("containerPort", "protocol"),
    "HostAlias": ("ip",),
    "NodeAddress": ("type",),
    "OwnerReference": ("uid",),
    "PodIP": ("ip",),
    "ServicePort": ("port", "protocol"),
    "TopologySpreadConstraint": ("topologyKey", "whenUnsatisfiable"),
    "VolumeDevice": ("devicePath",),
    "VolumeMount": ("mountPath",),
    "VolumeMountStatus": ("mountPath",),
} | dict.fromkeys(
    (
        "CSINodeDriver", "Container", "EnvVar", "EphemeralContainer", "MatchCondition",
        "MutatingWebhook", "PodResourceClaim", "PodSchedulingGate", "ValidatingWebhook", "Variable",
        "Volume",
    ),
    ("name",),
)  # fmt: skip
"""The type of a list's items → the fields that identify an item."""
LIST_KEYS: Mapping[str, tuple[str, ...]] = {
    "JobStatus.conditions": (),
    "PodSpec.imagePullSecrets": ("name",),
    "ResourceRequirements.claims": ("name",),
    "ServiceAccount.secrets": ("name",),
}
"""Lists whose keys do not follow from the type of their items."""
KEY_DEFAULTS: Mapping[str, Any] = {"protocol": "TCP", "port": 0, "containerPort": 0}
"""Key field → its default in an item that omits it, if that is not the empty string."""
SETS = frozenset(
    (
        "NodeSpec.podCIDRs", "ObjectMeta.finalizers",
        "ValidatingAdmissionPolicyBindingSpec.validationActions",
    )
)  # fmt: skip
"""Lists that are sets: each manager owns the strings that it adds."""
ATOMIC_MAPPINGS = frozenset(
    (
        "ConfigMapKeySelector", "ControllerRevision.data", "FileKeySelector", "LabelSelector",
        "LocalObjectReference",
        "MatchResources", "NodeSelector", "ObjectFieldSelector", "ObjectReference",
        "OwnerReference", "ParamKind", "ParamRef", "PodSpec.nodeSelector",
        "ReplicationControllerSpec.selector", "ResourceFieldSelector", "RoleRef",
        "Scheduling.nodeSelector", "ScopeSelector", "SecretKeySelector", "SecretReference",
        "ServiceBackendPort", "ServiceSpec.selector", "TypedLocalObjectReference", "Variable",
    )
)  # fmt: skip
"""The types and fields whose mappings are owned as one value."""
EMBEDDED = "x-kubernetes-embedded-resource"


class BuiltIn(NamedTuple):
    """The layout of a value in a built-in kind."""

    holds: str
    """The type of the value, as in the list of API types."""
    place: str = ""
    """The type and the field that contain the value, such as `PodSpec.volumes`."""

    def field(self, name: str) -> Layout:
        """Return the layout of a field of this mapping."""
        entry = fields(self.holds).get(name)
        return BuiltIn(entry.holds, f"{self.holds}.{name}") if entry else self.item

    @property
    def item(self) -> Layout:
        """The layout of the items of this list."""
        return BuiltIn(self.holds[1:-1] if self.holds[:1] in {"[", "{"} else "*")

    @property
    def keys(self) -> tuple[str, ...]:
        """The fields that identify an item of this list; none if the list is one value."""
        item_type = self.holds[1:-1]
        default_keys = ("type",) if item_type.endswith("Condition") else ()
        return LIST_KEYS.get(self.place, ITEM_KEYS.get(item_type, default_keys))

    @property
    def is_set(self) -> bool:
        """Whether this list is a set."""
        return self.place in SETS

    @property
    def is_whole(self) -> bool:
        """Whether this mapping is owned as one value."""
        return self.holds in ATOMIC_MAPPINGS or self.place in ATOMIC_MAPPINGS

    def default(self, key: str) -> Any:
        """Return the value of a key field that an item of this list omits."""
        return KEY_DEFAULTS.get(key, "")


class Custom(NamedTuple):
    """The layout of a value in a custom resource, with the same methods as `BuiltIn`."""

    schema: Schema

    def field(self, name: str) -> Layout:
        """Return the layout of a field of this mapping."""
        if name == "metadata" and self.schema.get(EMBEDDED):
            return BuiltIn("ObjectMeta")
        declared = self.schema.get("properties") or {}
        field_schema = declared.get(name, self.schema.get("additionalProperties"))
        return Custom(field_schema if isinstance(field_schema, Mapping) else {})

    @property
    def item(self) -> Layout:
        """The layout of the items of this list."""
        return Custom(self.schema.get("items") or {})

    @property
    def keys(self) -> tuple[str, ...]:
        """The fields that identify an item of this list; none if the list is one value."""
        return tuple(self.schema.get("x-kubernetes-list-map-keys") or ())

    @property
    def is_set(self) -> bool:
        """Whether this list is a set."""
        return self.schema.get("x-kubernetes-list-type") == "set"

    @property
    def is_whole(self) -> bool:
        """Whether this mapping is owned as one value."""
        return self.schema.get("x-kubernetes-map-type") == "atomic"

    def default(self, key: str) -> Any:
        """Return the value of a key field that an item of this list omits."""
        declared = (self.schema.get("items") or {}).get("properties") or {}
        return (declared.get(key) or {}).get("default", "")


type Layout = BuiltIn | Custom


def layout_of(document: Mapping[str, Any], schema: Schema | None = None) -> Layout:
    """Return the layout of a whole object; `schema` is that of a custom resource."""
    entry = kinds().get((document.get("apiVersion", ""), document.get("kind", "")))
    if entry is None or schema:
        return Custom({**(schema or {}), EMBEDDED: True})
    return BuiltIn(entry.holds)


def item_path(item: Any, layout: Layout) -> str:
    """Return the path element of an item in a list with keys, or in a set.

    >>> item_path({"port": 80}, BuiltIn("[ServicePort]")), item_path("a", BuiltIn("[]"))
    ('k:{"port":80,"protocol":"TCP"}', 'v:"a"')

    Raises:
        BadRequestError: the list has keys, and the item is not a mapping.
    """
    if not layout.keys:
        return f"v:{_to_compact_json(item)}"
    if not isinstance(item, Mapping):
        raise BadRequestError(
            f"got {item!r} in a list of objects, expected a mapping with {', '.join(layout.keys)}"
        )
    return f"k:{_to_compact_json({key: item.get(key, layout.default(key)) for key in layout.keys})}"


def _to_compact_json(value: Any) -> str:
    return json.dumps(value, separators=(",", ":"), sort_keys=True)
