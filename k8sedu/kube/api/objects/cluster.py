"""Objects of the cluster: nodes, namespaces, priorities, leases, events, ConfigMaps and Secrets.

Source: kubernetes, staging/src/k8s.io/api/core/v1/types.go (Node, Namespace, Event, ConfigMap,
Secret), scheduling/v1, coordination/v1.
"""

from collections.abc import Mapping
from typing import Any, ClassVar, Literal

from k8sedu.kube.api.fields import EMPTY, Time, Value
from k8sedu.kube.api.objects.affinity import Taint
from k8sedu.kube.api.objects.meta import ApiObject, Condition
from k8sedu.kube.api.quantity import Quantity


class NodeSpec(Value):
    """The desired state of a node."""

    pod_cidr: str = ""
    pod_cidrs: tuple[str, ...] = ()
    provider_id: str = ""
    unschedulable: bool = False
    """Whether the node accepts no new Pods; `kubectl cordon` sets this field."""
    taints: tuple[Taint, ...] = ()


class NodeAddress(Value):
    """One address of a node."""

    type: str = ""
    address: str = ""


class ContainerImage(Value):
    """An image that is stored on a node, with all its names."""

    RECURS: ClassVar[bool] = True

    names: tuple[str, ...] = ()
    size_bytes: int = 0


class NodeStatus(Value):
    """The state of a node. `capacity` contains all its resources, and `allocatable` contains the
    part that Pods can use.
    """

    capacity: Mapping[str, Quantity] = EMPTY
    allocatable: Mapping[str, Quantity] = EMPTY
    phase: str = ""
    conditions: tuple[Condition, ...] = ()
    addresses: tuple[NodeAddress, ...] = ()
    daemon_endpoints: Any = None
    node_info: Any = None
    images: tuple[ContainerImage, ...] = ()
    volumes_in_use: tuple[str, ...] = ()
    volumes_attached: tuple[Any, ...] = ()


class Node(ApiObject):
    """A machine on which Pods run."""

    API_VERSION: ClassVar[str] = "v1"
    KIND: ClassVar[str] = "Node"

    spec: NodeSpec = NodeSpec()
    status: NodeStatus = NodeStatus()


class NamespaceSpec(Value):
    """The finalizers that must be removed before a namespace is deleted."""

    finalizers: tuple[str, ...] = ()


class NamespaceStatus(Value):
    """The phase of a namespace: Active or Terminating."""

    phase: Literal["", "Active", "Terminating"] = ""
    conditions: tuple[Condition, ...] = ()


class Namespace(ApiObject):
    """A scope for the names of objects."""

    API_VERSION: ClassVar[str] = "v1"
    KIND: ClassVar[str] = "Namespace"

    spec: NamespaceSpec = NamespaceSpec()
    status: NamespaceStatus = NamespaceStatus()


class PriorityClass(ApiObject):
    """A name for a priority. A Pod with a higher priority may preempt others."""

    API_VERSION: ClassVar[str] = "scheduling.k8s.io/v1"
    KIND: ClassVar[str] = "PriorityClass"

    value: int = 0
    global_default: bool = False
    description: str = ""
    preemption_policy: Literal["PreemptLowerPriority", "Never"] = "PreemptLowerPriority"


class LeaseSpec(Value):
    """The holder, duration and start time of a lease."""

    holder_identity: str | None = None
    lease_duration_seconds: int | None = None
    acquire_time: Time | None = None
    renew_time: Time | None = None
    lease_transitions: int | None = None


class Lease(ApiObject):
    """The heartbeat of a node, or the lock of an elected leader."""

    API_VERSION: ClassVar[str] = "coordination.k8s.io/v1"
    KIND: ClassVar[str] = "Lease"

    spec: LeaseSpec = LeaseSpec()


class ObjectReference(Value):
    """A reference to an object."""

    api_version: str = ""
    kind: str = ""
    namespace: str = ""
    name: str = ""
    uid: str = ""
    resource_version: str = ""
    field_path: str = ""


class Event(ApiObject):
    """A report for users about something that happened to an object."""

    API_VERSION: ClassVar[str] = "v1"
    KIND: ClassVar[str] = "Event"

    involved_object: ObjectReference = ObjectReference()
    reason: str = ""
    message: str = ""
    source: Any = None
    first_timestamp: Time | None = None
    last_timestamp: Time | None = None
    event_time: Time | None = None
    count: int = 0
    type: Literal["", "Normal", "Warning"] = ""
    action: str = ""
    related: ObjectReference | None = None
    reporting_component: str = ""
    reporting_instance: str = ""


class ConfigMap(ApiObject):
    """Configuration data for programs."""

    API_VERSION: ClassVar[str] = "v1"
    KIND: ClassVar[str] = "ConfigMap"

    data: Mapping[str, str] = EMPTY
    binary_data: Mapping[str, str] = EMPTY
    immutable: bool | None = None


class Secret(ApiObject):
    """Confidential data for programs; the values are encoded in Base64."""

    API_VERSION: ClassVar[str] = "v1"
    KIND: ClassVar[str] = "Secret"

    type: str = ""
    data: Mapping[str, str] = EMPTY
    string_data: Mapping[str, str] = EMPTY
    immutable: bool | None = None


class ServiceAccount(ApiObject):
    """The identity with which a Pod authenticates to the API server."""

    API_VERSION: ClassVar[str] = "v1"
    KIND: ClassVar[str] = "ServiceAccount"

    secrets: tuple[Any, ...] = ()
    image_pull_secrets: tuple[Any, ...] = ()
    automount_service_account_token: bool | None = None
