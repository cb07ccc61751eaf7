"""`kubectl describe` for an autoscaler: its metrics with their targets, its rules, and its latest
conditions.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/describe/describe.go
(describeHorizontalPodAutoscalerV2).
"""

from k8sedu.kube.api.objects.autoscaling import HorizontalPodAutoscaler, Metric, ScalingRules
from k8sedu.kube.apiserver.printing.cells import format_metric
from k8sedu.kube.kubectl.describe.text import (
    Lines,
    describe_annotations,
    describe_labels,
    describe_table,
    format_timestamp,
)
from k8sedu.kube.kubectl.describe.workloads import describe_identity


def describe_autoscaler(hpa: HorizontalPodAutoscaler) -> Lines:
    """Describe an autoscaler."""
    spec = hpa.spec
    status = hpa.status
    target = hpa.spec.scale_target_ref
    yield from describe_identity(hpa)
    yield from describe_labels("Labels", hpa.labels)
    yield from describe_annotations(hpa.metadata.annotations)
    yield from (
        f"CreationTimestamp:\t{format_timestamp(hpa.metadata.creation_timestamp)}",
        f"Reference:\t{target.kind}/{target.name}",
    )
    yield "Metrics:\t( current / target )"
    for index, metric in enumerate(spec.metrics):
        current, desired = format_metric(
            metric, status.current_metrics[index : index + 1], with_value=True
        )
        yield f"  {_format_metric_title(metric)}:\t{current} / {desired}"
    yield f"Min replicas:\t{spec.min_replicas}"
    yield f"Max replicas:\t{spec.max_replicas}"
    if spec.behavior is not None:
        yield "Behavior:"
        yield from _describe_scaling_rules("Scale Up", spec.behavior.scale_up)
        yield from _describe_scaling_rules("Scale Down", spec.behavior.scale_down)
    yield (
        f"{target.kind} pods:\t{status.current_replicas} current / {status.desired_replicas}"
        " desired"
    )
    if status.conditions:
        yield "Conditions:"
        conditions = (
            (condition.type, condition.status, condition.reason, condition.message)
            for condition in status.conditions
        )
        yield from describe_table(("Type", "Status", "Reason", "Message"), conditions)


def _format_metric_title(metric: Metric) -> str:
    """Return the text before a metric's numbers."""
    source = metric.source
    is_average = metric.source.target.average_value is not None
    if metric.type in {"Resource", "ContainerResource"}:
        container = f' of container "{source.container}"' if source.container else ""
        return (
            f"resource {source.name}{container} on"
            f" pods{'' if is_average else '  (as a percentage of request)'}"
        )
    name = f'"{source.metric.name}"'
    if metric.type == "Pods":
        return f"{name} on pods"
    if metric.type == "Object":
        name += f" on {source.described_object.kind}/{source.described_object.name}"
    return f"{name} (target {'average ' if is_average else ''}value)"


def _describe_scaling_rules(direction: str, rules: ScalingRules | None) -> Lines:
    if rules is None:
        return
    yield f"  {direction}:"
    if rules.stabilization_window_seconds is not None:
        yield f"    Stabilization Window: {rules.stabilization_window_seconds} seconds"
    if rules.policies:
        yield from (f"    Select Policy: {rules.select_policy or 'Max'}", "    Policies:")
        for policy in rules.policies:
            yield (
                f"      - Type: {policy.type}\tValue: {policy.value}\tPeriod: {policy.period_seconds}"
                " seconds"
            )
