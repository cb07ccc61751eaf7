"""The common parts of all objects: names, labels, owners and versions, and label selectors.

Source: kubernetes, staging/src/k8s.io/apimachinery/pkg/apis/meta/v1/types.go.
"""

from collections.abc import Mapping
from typing import Any, ClassVar, Literal

from k8sedu.kube.api.fields import EMPTY, Time, Value
from k8sedu.kube.api.resources import read_resource_table

type IntOrString = int | str
"""A number or a string: `1` or `"25%"`, or the number or the name of a port."""

LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"
"""The annotation in which `kubectl apply` stores the content of the file."""
REVISION = "deployment.kubernetes.io/revision"
"""The annotation with the revision number of a Deployment or its ReplicaSet."""


class OwnerReference(Value):
    """An owner of the object. When the last owner is gone, the garbage collector deletes the
    object.
    """

    api_version: str = ""
    kind: str = ""
    name: str = ""
    uid: str = ""
    controller: bool | None = None
    """Whether this owner manages the object. At most one owner does."""
    block_owner_deletion: bool | None = None
    """Whether a foreground deletion of the owner waits for this object."""


class ObjectMeta(Value):
    """The name, version and owners of an object."""

    name: str = ""
    generate_name: str = ""
    namespace: str = ""
    uid: str = ""
    resource_version: str = ""
    """The etcd revision of the last change, as a string that clients only compare for equality."""
    generation: int = 0
    """A counter that increases with every change to the desired state (the spec)."""
    creation_timestamp: Time | None = None
    deletion_timestamp: Time | None = None
    deletion_grace_period_seconds: int | None = None
    labels: Mapping[str, str] = EMPTY
    annotations: Mapping[str, str] = EMPTY
    owner_references: tuple[OwnerReference, ...] = ()
    finalizers: tuple[str, ...] = ()
    managed_fields: tuple[Any, ...] = ()
    self_link: str = ""


class LabelSelectorRequirement(Value):
    """One condition for a label."""

    key: str = ""
    operator: Literal["In", "NotIn", "Exists", "DoesNotExist"] = "In"
    values: tuple[str, ...] = ()


class LabelSelector(Value):
    """Conditions that must all be true. `{}` selects everything, and a missing selector selects
    nothing.
    """

    match_labels: Mapping[str, str] = EMPTY
    match_expressions: tuple[LabelSelectorRequirement, ...] = ()


class Condition(Value):
    """One aspect of an object's state: whether it is true, when that last changed, and why."""

    type: str = ""
    status: Literal["True", "False", "Unknown"] = "Unknown"
    reason: str = ""
    message: str = ""
    observed_generation: int | None = None
    last_transition_time: Time | None = None
    last_heartbeat_time: Time | None = None
    last_probe_time: Time | None = None
    last_update_time: Time | None = None


class ApiObject(Value):
    """Any object that the API server stores.

    The class of a kind declares `API_VERSION` and `KIND`; the rest comes from the list of all
    kinds. An object of an unknown kind is a plain `ApiObject`, with all its fields in `extra`.
    """

    RESOURCE: ClassVar[str] = ""
    """The plural in URL paths: `pods`."""
    NAMESPACED: ClassVar[bool] = True
    SHORT: ClassVar[tuple[str, ...]] = ()
    """Short names for the command line: `po`."""
    REGISTRY: ClassVar[str] = ""
    """The name below /registry/ in etcd; usually the plural."""
    SUBRESOURCES: ClassVar[tuple[str, ...]] = ()
    """Parts with their own URL path: `status`, `scale`."""
    HAS_GENERATION: ClassVar[bool] = False
    """Whether the server counts changes to the spec in `metadata.generation`."""
    IS_STORED: ClassVar[bool] = True
    """Whether objects of this kind are stored in etcd."""
    IS_CUSTOM: ClassVar[bool] = False
    """Whether a CustomResourceDefinition defines the kind."""
    REPLICAS: ClassVar[str] = "spec.replicas"
    """The path of the field with the desired number of replicas, for kinds with the subresource
    `scale`.
    """
    SCHEMA: ClassVar[Mapping[str, Any]] = EMPTY
    """The schema of a custom resource."""
    HAS_OTHER_SCHEMAS: ClassVar[bool] = False
    """Whether its versions have different schemas. If so, an object can be validated only against
    the version in the request.
    """
    SELECTABLE: ClassVar[tuple[str, ...]] = ()
    """The fields of a custom resource that a field selector can name."""
    COLUMNS: ClassVar[tuple[Any, ...]] = ()
    """The columns that `kubectl get` shows for a custom resource."""
    BUILT_IN: ClassVar[str] = ""
    """The name by which tables of rules list a built-in kind, or "" for a custom resource. A custom
    resource can have the same kind as a built-in one, such as Knative's Service, but the rules of
    the built-in kind do not apply to it.
    """

    api_version: str = ""
    kind: str = ""
    metadata: ObjectMeta = ObjectMeta()

    def __init_subclass__(cls) -> None:
        cls.BUILT_IN = "" if cls.IS_CUSTOM else cls.KIND
        resource = read_resource_table().get((cls.API_VERSION, cls.KIND))
        if resource is None:
            return
        cls.HAS_GENERATION = resource.has_generation
        cls.IS_STORED = resource.is_stored
        if "RESOURCE" not in vars(cls):
            cls.RESOURCE = resource.plural
            cls.NAMESPACED = resource.namespaced
            cls.SHORT = resource.short
            cls.REGISTRY = resource.prefix
            cls.SUBRESOURCES = resource.subresources

    @property
    def name(self) -> str:
        """The name, which is unique within the namespace."""
        return self.metadata.name

    @property
    def namespace(self) -> str:
        """The namespace, or "" for cluster-scoped objects."""
        return self.metadata.namespace

    @property
    def key(self) -> str:
        """The key in work queues and messages: `namespace/name`, or just the name."""
        meta = self.metadata
        return f"{meta.namespace}/{meta.name}" if meta.namespace else meta.name

    @property
    def labels(self) -> Mapping[str, str]:
        """The labels of the object."""
        return self.metadata.labels

    @property
    def controller(self) -> OwnerReference | None:
        """The owner that manages the object, or None."""
        for owner in self.metadata.owner_references:
            if owner.controller:
                return owner
        return None
