"""Validation of HorizontalPodAutoscalers.

Source: kubernetes 1.35, pkg/apis/autoscaling/validation/validation.go.
Left out: whether the names of metrics are valid path segments.
"""

from collections.abc import Iterator
from typing import cast

from k8sedu.kube.api.errors import Problem, forbidden, invalid, required
from k8sedu.kube.api.objects.autoscaling import (
    SOURCES,
    HorizontalPodAutoscaler,
    Metric,
    MetricSource,
    MetricTarget,
    ScalingRules,
)
from k8sedu.kube.api.objects.meta import ApiObject

type Problems = Iterator[Problem]
LONGEST_WINDOW_S = 3_600
LONGEST_PERIOD_S = 1_800


def autoscaler_problems(found: ApiObject) -> Problems:
    """Yield the errors in an autoscaler.

    >>> spec = {
    ...     "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"},
    ...     "minReplicas": 10,
    ...     "maxReplicas": 2,
    ... }
    >>> [
    ...     problem.sentence
    ...     for problem in autoscaler_problems(HorizontalPodAutoscaler.of({"spec": spec}))
    ... ]
    ['spec.maxReplicas: Invalid value: 2: must be greater than or equal to `minReplicas`']
    """
    spec = cast(HorizontalPodAutoscaler, found).spec
    minimum = spec.min_replicas
    maximum = spec.max_replicas
    if minimum < 1:
        yield invalid("spec.minReplicas", minimum, "must be greater than or equal to 1")
    if maximum < 1:
        yield invalid("spec.maxReplicas", maximum, "must be greater than 0")
    if maximum < minimum:
        yield invalid("spec.maxReplicas", maximum, "must be greater than or equal to `minReplicas`")
    for name, value in (("kind", spec.scale_target_ref.kind), ("name", spec.scale_target_ref.name)):
        if not value:
            yield required(f"spec.scaleTargetRef.{name}")
    target = spec.scale_target_ref
    # Of the kinds that can be scaled, only ReplicationController is in the unnamed core group.
    if target.kind != "ReplicationController" and "/" not in target.api_version:
        detail = "apiVersion must specify API group"
        yield invalid("spec.scaleTargetRef.apiVersion", target.api_version, detail)
    for index, metric in enumerate(spec.metrics):
        yield from _validate_metric(metric, f"spec.metrics[{index}]")
    if spec.behavior is not None:
        yield from _validate_scaling_rules(spec.behavior.scale_up, "spec.behavior.scaleUp")
        yield from _validate_scaling_rules(spec.behavior.scale_down, "spec.behavior.scaleDown")


def _validate_metric(metric: Metric, field: str) -> Problems:
    """Check that a metric has exactly one source, which matches its type."""
    if not metric.type:
        yield required(f"{field}.type", "must specify a metric source type")
        return
    # The type `ContainerResource` has its source in the field `containerResource`.
    path = f"{field}.{metric.type[0].lower()}{metric.type[1:]}"
    if getattr(metric, SOURCES[metric.type]) is None:
        yield required(path, "must populate information for the given metric source")
        return
    source = metric.source
    if metric.type in {"Resource", "ContainerResource"}:
        if not source.name:
            yield required(f"{path}.name", "must specify a resource name")
        if metric.type == "ContainerResource" and not source.container:
            yield required(f"{path}.container", "must specify a container")
    elif not source.metric.name:
        yield required(f"{path}.metric.name", "must specify a metric name")
    yield from _validate_target(source.target, f"{path}.target")
    yield from _validate_target_for_type(metric.type, source, f"{path}.target")


def _validate_target(target: MetricTarget, field: str) -> Problems:
    """Check that the numbers in a metric target are positive."""
    if not target.type:
        yield required(f"{field}.type", "must specify a metric target type")
    for name, value in (("value", target.value), ("averageValue", target.average_value)):
        if value is not None and value.nano <= 0:
            yield invalid(f"{field}.{name}", str(value), "must be positive")
    if target.average_utilization is not None and target.average_utilization < 1:
        yield invalid(
            f"{field}.averageUtilization", target.average_utilization, "must be greater than 0"
        )


def _validate_target_for_type(kind: str, source: MetricSource, field: str) -> Problems:
    """Check that a metric source has the target value that its type requires."""
    target = source.target
    if kind in {"Resource", "ContainerResource"}:
        if target.average_utilization is None and target.average_value is None:
            yield required(
                f"{field}.averageUtilization",
                "must set either a target raw value or a target utilization",
            )
        elif target.average_utilization is not None and target.average_value is not None:
            yield forbidden(
                f"{field}.averageValue",
                "may not set both a target raw value and a target utilization",
            )
    elif kind == "Pods" and target.average_value is None:
        yield required(f"{field}.averageValue", "must specify a positive target averageValue")
    elif target.value is None and target.average_value is None:
        yield required(f"{field}.averageValue", "must set either a target value or averageValue")


def _validate_scaling_rules(rules: ScalingRules | None, field: str) -> Problems:
    if rules is None:
        return
    window = rules.stabilization_window_seconds
    if window is not None and window < 0:
        yield invalid(
            f"{field}.stabilizationWindowSeconds", window, "must be greater than or equal to zero"
        )
    if window is not None and window > LONGEST_WINDOW_S:
        yield invalid(
            f"{field}.stabilizationWindowSeconds",
            window,
            f"must be less than or equal to {LONGEST_WINDOW_S}",
        )
    if not rules.policies:
        yield required(f"{field}.policies", "must specify at least one Policy")
    for index, policy in enumerate(rules.policies):
        path = f"{field}.policies[{index}]"
        for name, value in (("value", policy.value), ("periodSeconds", policy.period_seconds)):
            if value <= 0:
                yield invalid(f"{path}.{name}", value, "must be greater than zero")
        if policy.period_seconds > LONGEST_PERIOD_S:
            yield invalid(
                f"{path}.periodSeconds",
                policy.period_seconds,
                f"must be less than or equal to {LONGEST_PERIOD_S}",
            )
