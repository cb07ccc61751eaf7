"""Resource limits: LimitRange, ResourceQuota, and the overhead of a container runtime.

Source: kubernetes, staging/src/k8s.io/api/core/v1/types.go (LimitRange, ResourceQuota), node/v1
(RuntimeClass).
"""

from collections.abc import Mapping
from typing import ClassVar, Literal

from k8sedu.kube.api.fields import EMPTY, Value
from k8sedu.kube.api.objects.affinity import Toleration
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.quantity import Quantity

type QuotaScope = Literal[
    "Terminating",
    "NotTerminating",
    "BestEffort",
    "NotBestEffort",
    "PriorityClass",
    "CrossNamespacePodAffinity",
    "VolumeAttributesClass",
]


class LimitRangeItem(Value):
    """Limits for each container, each Pod or each PersistentVolumeClaim in a namespace."""

    type: str = ""
    max: Mapping[str, Quantity] = EMPTY
    min: Mapping[str, Quantity] = EMPTY
    default: Mapping[str, Quantity] = EMPTY
    """The limits for containers that do not specify any."""
    default_request: Mapping[str, Quantity] = EMPTY
    """The requests for containers that do not specify any."""
    max_limit_request_ratio: Mapping[str, Quantity] = EMPTY


class LimitRangeSpec(Value):
    """The list of limits in a LimitRange."""

    limits: tuple[LimitRangeItem, ...] = ()


class LimitRange(ApiObject):
    """Limits and defaults for each container, Pod or PersistentVolumeClaim in a namespace."""

    API_VERSION: ClassVar[str] = "v1"
    KIND: ClassVar[str] = "LimitRange"

    spec: LimitRangeSpec = LimitRangeSpec()


class ScopedResourceSelectorRequirement(Value):
    """One condition for the objects that a quota counts."""

    scope_name: QuotaScope = "PriorityClass"
    operator: Literal["In", "NotIn", "Exists", "DoesNotExist"] = "Exists"
    values: tuple[str, ...] = ()


class ScopeSelector(Value):
    """Selects the objects that a quota counts. All conditions must be true."""

    match_expressions: tuple[ScopedResourceSelectorRequirement, ...] = ()


class ResourceQuotaSpec(Value):
    """The total amounts that the objects in a namespace may use, and the scopes that select these
    objects.
    """

    hard: Mapping[str, Quantity] = EMPTY
    scopes: tuple[str, ...] = ()
    scope_selector: ScopeSelector | None = None


class ResourceQuotaStatus(Value):
    """The limits of a quota, and the current usage."""

    hard: Mapping[str, Quantity] = EMPTY
    used: Mapping[str, Quantity] = EMPTY


class ResourceQuota(ApiObject):
    """Limits the total resource usage of a namespace."""

    API_VERSION: ClassVar[str] = "v1"
    KIND: ClassVar[str] = "ResourceQuota"

    spec: ResourceQuotaSpec = ResourceQuotaSpec()
    status: ResourceQuotaStatus = ResourceQuotaStatus()


class RuntimeOverhead(Value):
    """The resources that the sandbox of a Pod needs in addition to its containers."""

    pod_fixed: Mapping[str, Quantity] = EMPTY


class RuntimeScheduling(Value):
    """The node selector and the tolerations that Pods need to run on nodes with this runtime."""

    node_selector: Mapping[str, str] = EMPTY
    tolerations: tuple[Toleration, ...] = ()


class RuntimeClass(ApiObject):
    """A container runtime that Pods select by name, such as gVisor or Kata Containers."""

    API_VERSION: ClassVar[str] = "node.k8s.io/v1"
    KIND: ClassVar[str] = "RuntimeClass"

    handler: str = ""
    overhead: RuntimeOverhead | None = None
    scheduling: RuntimeScheduling | None = None
