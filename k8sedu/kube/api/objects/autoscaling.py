"""HorizontalPodAutoscaler: its limits, its metrics and its scaling behavior.

There are five sources of metrics. `Resource` is the CPU or memory usage of the Pods, and
`ContainerResource` is the usage of one container in each Pod. `Pods` is any other metric that each
Pod has. `Object` is a metric of a single other object in the cluster, and `External` is a metric
from outside the cluster.

Source: kubernetes, staging/src/k8s.io/api/autoscaling/v2/types.go;
pkg/apis/autoscaling/v1/conversion.go.
Left out: the metrics in the annotations of an `autoscaling/v1` manifest.
"""

from collections.abc import Mapping
from typing import Any, ClassVar, Literal

from k8sedu.kube.api.fields import Time, Value
from k8sedu.kube.api.objects.meta import ApiObject, Condition, LabelSelector
from k8sedu.kube.api.quantity import Quantity


class ScaleTarget(Value):
    """The object that an autoscaler scales, or that a metric belongs to."""

    api_version: str = ""
    kind: str = ""
    name: str = ""


class MetricTarget(Value):
    """The target of a metric: a value, an average for each Pod, or a percentage of the Pods'
    requests.
    """

    type: Literal["", "Utilization", "Value", "AverageValue"] = ""
    value: Quantity | None = None
    average_value: Quantity | None = None
    average_utilization: int | None = None


class MetricValue(Value):
    """The current value of a metric."""

    value: Quantity | None = None
    average_value: Quantity | None = None
    average_utilization: int | None = None


class MetricIdentifier(Value):
    """The name of a metric, and a selector for its series."""

    name: str = ""
    selector: LabelSelector | None = None


class MetricSource(Value):
    """A metric with its target (in a spec) or its current value (in a status). Each type of source
    uses only some of these fields.
    """

    name: str = ""
    """The name of the resource; used by `Resource` and `ContainerResource`."""
    container: str = ""
    described_object: ScaleTarget = ScaleTarget()
    metric: MetricIdentifier = MetricIdentifier()
    target: MetricTarget = MetricTarget()
    current: MetricValue = MetricValue()


type SourceType = Literal["", "Resource", "ContainerResource", "Pods", "Object", "External"]


class Metric(Value):
    """One metric; its type says which of the other fields is set."""

    type: SourceType = ""
    resource: MetricSource | None = None
    container_resource: MetricSource | None = None
    pods: MetricSource | None = None
    object_: MetricSource | None = None
    external: MetricSource | None = None

    @property
    def source(self) -> MetricSource:
        """The source of the metric, from the field that belongs to its type."""
        if not self.type:
            return MetricSource()
        return getattr(self, SOURCES[self.type], None) or MetricSource()


SOURCES = {
    "Resource": "resource",
    "ContainerResource": "container_resource",
    "Pods": "pods",
    "Object": "object_",
    "External": "external",
}
"""Type of a metric → the field that contains its source."""


class ScalingPolicy(Value):
    """The maximum change, as a number or percentage of Pods, within a period in seconds."""

    type: Literal["", "Pods", "Percent"] = ""
    value: int = 0
    period_seconds: int = 0


class ScalingRules(Value):
    """The rules for scaling in one direction, up or down."""

    stabilization_window_seconds: int | None = None
    select_policy: Literal["", "Max", "Min", "Disabled"] = ""
    policies: tuple[ScalingPolicy, ...] = ()
    tolerance: Quantity | None = None


class ScalingBehavior(Value):
    """The rules for scaling up and for scaling down."""

    scale_up: ScalingRules | None = None
    scale_down: ScalingRules | None = None


class HorizontalPodAutoscalerSpec(Value):
    """The target, the minimum and maximum number of replicas, and the metrics."""

    scale_target_ref: ScaleTarget = ScaleTarget()
    min_replicas: int = 1
    max_replicas: int = 0
    metrics: tuple[Metric, ...] = ()
    behavior: ScalingBehavior | None = None


class HorizontalPodAutoscalerStatus(Value):
    """The latest metrics, and the resulting number of replicas."""

    observed_generation: int | None = None
    last_scale_time: Time | None = None
    current_replicas: int = 0
    desired_replicas: int = 0
    current_metrics: tuple[Metric, ...] = ()
    conditions: tuple[Condition, ...] = ()


class HorizontalPodAutoscaler(ApiObject):
    """Adapts the number of Pods to the load."""

    API_VERSION: ClassVar[str] = "autoscaling/v2"
    KIND: ClassVar[str] = "HorizontalPodAutoscaler"

    spec: HorizontalPodAutoscalerSpec = HorizontalPodAutoscalerSpec()
    status: HorizontalPodAutoscalerStatus = HorizontalPodAutoscalerStatus()


def from_v1(document: Mapping[str, Any]) -> dict[str, Any]:
    """Convert a document from `autoscaling/v1`, which only supports CPU, to `autoscaling/v2`.

    >>> from_v1(
    ...     {
    ...         "kind": "HorizontalPodAutoscaler",
    ...         "spec": {"maxReplicas": 9, "targetCPUUtilizationPercentage": 80},
    ...     }
    ... )["spec"]["metrics"]
    [{'type': 'Resource', 'resource': {'name': 'cpu', 'target': {'type': 'Utilization',
    'averageUtilization': 80}}}]
    """
    spec = dict(document.get("spec") or {})
    percent = spec.pop("targetCPUUtilizationPercentage", None)
    if percent is not None:
        target = {"type": "Utilization", "averageUtilization": percent}
        spec["metrics"] = [{"type": "Resource", "resource": {"name": "cpu", "target": target}}]
    without_status = {name: part for name, part in document.items() if name != "status"}
    return {**without_status, "apiVersion": HorizontalPodAutoscaler.API_VERSION, "spec": spec}
