"""The evaluation of an autoscaler's metrics: each recommends a number of Pods, and the highest
number wins.

Each metric is evaluated on its own. If one cannot be read, the autoscaler does not scale down,
because that metric might have required more Pods. It can still scale up.

Source: kubernetes 1.35, pkg/controller/podautoscaler/horizontal.go (computeReplicasForMetrics and
what it calls).
"""

from collections.abc import Callable, Mapping, Sequence
from typing import NamedTuple

from k8sedu.kube.api import selectors
from k8sedu.kube.api.objects.autoscaling import SOURCES, Metric, MetricSource, MetricValue
from k8sedu.kube.api.quantity import NANO, Quantity
from k8sedu.kube.controllers.autoscaling.replicas import (
    Proposal,
    Workload,
    propose_by_average,
    propose_by_share_per_pod,
    propose_by_total,
    propose_by_utilization,
)
from k8sedu.kube.controllers.runtime.metrics import MetricsClient, MetricsError, Sample
from k8sedu.trace import Frozen


class MetricsQuery(NamedTuple):
    """The metrics source, and the Pods to evaluate."""

    client: MetricsClient
    namespace: str
    selector: str
    workload: Workload


class Measured(NamedTuple):
    """The result of one metric: a recommended number of Pods, or an error."""

    replicas: int = 0
    name: str = ""
    """The name of the metric in messages."""
    status: Metric = Metric()
    event: tuple[str, str] = ("", "")
    """The reason and message of the event about an error."""
    error: str = ""
    """The error as quoted in the message about all metrics, or an empty string."""
    calculation: Frozen | None = None


class MetricsRecommendation(NamedTuple):
    """The combined result of all metrics."""

    replicas: int | None
    """The recommended number of Pods, or None if the metrics yield no result."""
    active: tuple[str, str]
    """Reason and message of the condition `ScalingActive`."""
    name: str = ""
    """The metric with the highest recommendation."""
    status: tuple[Metric, ...] = ()
    events: tuple[tuple[str, str], ...] = ()
    """Events about individual metrics that failed."""
    error: str = ""
    """The error about all metrics."""
    calculation: Frozen | None = None
    """The numbers behind the highest recommendation; see `_describe_calculation`."""


def recommended_replicas(metrics: Sequence[Metric], query: MetricsQuery) -> MetricsRecommendation:
    """Evaluate every metric; the highest count wins."""
    measurements = [evaluate_metric(metric, query) for metric in metrics]
    valid = [measurement for measurement in measurements if not measurement.error]
    failed = [measurement for measurement in measurements if measurement.error]
    highest = max(valid, key=lambda measurement: measurement.replicas, default=Measured())
    recommendation = MetricsRecommendation(
        highest.replicas,
        active=(
            "ValidMetricFound",
            f"the HPA was able to successfully calculate a replica count from {highest.name}",
        ),
        name=highest.name,
        status=tuple(measurement.status for measurement in measurements),
        events=tuple(measurement.event for measurement in failed),
        calculation=_add_other_metrics(highest, valid),
    )
    if not failed:
        return recommendation
    error = (
        f"invalid metrics ({len(failed)} invalid out of {len(measurements)}), first error is:"
        f" {failed[0].error}"
    )
    if valid and highest.replicas >= query.workload.replicas:
        return recommendation
    reason, text = failed[0].event
    return recommendation._replace(
        replicas=None,
        active=(reason, f"the HPA was unable to compute the replica count: {text}"),
        error=error,
    )


def _add_other_metrics(highest: Measured, valid: Sequence[Measured]) -> Frozen | None:
    """Return the calculation that wins, with the name and the result of each other metric."""
    others = tuple(
        (measurement.calculation.metric, measurement.replicas)
        for measurement in valid
        if measurement is not highest and measurement.calculation is not None
    )
    return highest.calculation and highest.calculation.evolve(other_metrics=others)


def evaluate_metric(metric: Metric, query: MetricsQuery) -> Measured:
    """Evaluate one metric."""
    source = metric.source
    reader = READERS[metric.type]
    try:
        proposal = reader.read(source, query)
    except MetricsError as error:
        event_message, full_error = reader.failed(source, str(error))
        return Measured(event=(f"FailedGet{metric.type}Metric", event_message), error=full_error)
    return Measured(
        proposal.replicas,
        reader.name(source),
        Metric(type=metric.type, **{SOURCES[metric.type]: _build_metric_status(source, proposal)}),
        calculation=_describe_calculation(source, proposal),
    )


def _describe_calculation(metric: MetricSource, proposal: Proposal) -> Frozen | None:
    """Return the formula of a proposal. `value` and `target` are percentages or plain amounts."""
    formula = proposal.formula
    if formula is None:
        return None
    amount = metric.target.average_value or metric.target.value or Quantity(0)
    is_percent = proposal.utilization is not None
    target = (metric.target.average_utilization or 0) if is_percent else amount.milli_value / 1000
    return Frozen(
        metric=metric.name or metric.metric.name,
        is_percent=is_percent,
        measured=proposal.utilization if is_percent else proposal.value / 1000,
        value=round(formula.ratio * target, 3),
        target=target,
        pods=formula.pods,
        product=round(formula.pods * formula.ratio, 2),
        rule=formula.rule,
        assumed=formula.assumed,
        percent_by_pod=formula.percent_by_pod,
    )


def _build_metric_status(metric: MetricSource, proposal: Proposal) -> MetricSource:
    """Return the metric's status, which contains the current value instead of the target."""
    is_total = metric.target.value is not None and metric.target.average_value is None
    amount = Quantity.of_nano(
        proposal.value * NANO // 1000, "BinarySI" if metric.name == "memory" else "DecimalSI"
    )
    value = MetricValue(value=amount) if is_total else MetricValue(average_value=amount)
    if proposal.utilization is not None:
        value = value.evolve(average_utilization=proposal.utilization)
    return metric.without("target").evolve(current=value)


# -- the five sources ------------------------------------------------------------------------------


class Reader(NamedTuple):
    """How one type of metric is read, and how messages describe it."""

    read: Callable[[MetricSource, MetricsQuery], Proposal]
    name: Callable[[MetricSource], str]
    failed: Callable[[MetricSource, str], tuple[str, str]]
    """Return the event about an error, and the text for the message about all metrics."""


def _fetch_samples(metric: MetricSource, query: MetricsQuery) -> Mapping[str, Sample]:
    client, namespace, selector, workload = query
    try:
        return client.resource(
            metric.name,
            namespace=namespace,
            selector=selector,
            container=metric.container,
            now_ms=workload.now_ms,
        )
    except MetricsError as error:
        raise MetricsError(f"unable to get metrics for resource {metric.name}: {error}") from None


def _read_resource_metric(metric: MetricSource, query: MetricsQuery) -> Proposal:
    target = metric.target
    samples = _fetch_samples(metric, query)
    if target.average_value is not None:
        return propose_by_average(
            query.workload, samples, target.average_value.milli_value, resource=metric.name
        )
    percent = target.average_utilization or 0
    return propose_by_utilization(
        query.workload, samples, percent, resource=metric.name, container=metric.container
    )


def _read_pods_metric(metric: MetricSource, query: MetricsQuery) -> Proposal:
    client, namespace, selector, workload = query
    name = metric.metric.name
    target = metric.target.average_value or Quantity(0)
    try:
        samples = client.pods(name, namespace=namespace, selector=selector, now_ms=workload.now_ms)
    except MetricsError as error:
        raise MetricsError(f"unable to get metric {name}: {error}") from None
    return propose_by_average(workload, samples, target.milli_value)


def _read_object_metric(metric: MetricSource, query: MetricsQuery) -> Proposal:
    name = metric.metric.name
    subject = metric.described_object
    namespace = query.namespace
    try:
        value = query.client.object(
            name, namespace=namespace, about=subject, now_ms=query.workload.now_ms
        )
    except MetricsError as error:  # the real message has this order, too
        raise MetricsError(
            f"unable to get metric {name}: {subject.kind} on {namespace} {subject.name}/{error}"
        ) from None
    return _propose_for_shared_value(metric, query.workload, value)


def _read_external_metric(metric: MetricSource, query: MetricsQuery) -> Proposal:
    name = metric.metric.name
    selector = metric.metric.selector
    namespace = query.namespace
    try:
        values = query.client.external(
            name, namespace=namespace, selector=selector, now_ms=query.workload.now_ms
        )
    except MetricsError as error:
        raise MetricsError(
            f"unable to get external metric {namespace}/{name}/{selectors.in_go(selector)}: {error}"
        ) from None
    return _propose_for_shared_value(metric, query.workload, sum(values))


def _propose_for_shared_value(metric: MetricSource, workload: Workload, value: int) -> Proposal:
    """Return the recommended count for a value that all Pods share. Its target is either a total or
    an average per Pod.
    """
    target = metric.target
    if target.average_value is not None:
        return propose_by_share_per_pod(workload, value, target.average_value.milli_value)
    return propose_by_total(workload, value, (target.value or Quantity(0)).milli_value)


def _resource_name(metric: MetricSource) -> str:
    if metric.target.average_value is not None:
        return f"{metric.name} resource"
    scope = "container " if metric.container else ""
    return f"{metric.name} {scope}resource utilization (percentage of request)"


def _shared_name(metric: MetricSource) -> str:
    if metric.described_object.kind and metric.target.average_value is None:
        return f"{metric.described_object.kind} metric {metric.metric.name}"
    return f"external metric {metric.metric.name}({selectors.in_go(metric.metric.selector)})"


def _describe_resource_error(metric: MetricSource, error: str) -> tuple[str, str]:
    measure = "usage" if metric.target.average_value is not None else "utilization"
    text = f"failed to get {metric.name} {measure}: {error}"
    subject = f"{metric.container} container" if metric.container else f"{metric.name} resource"
    return text, f"failed to get {subject} metric value: {text}"


def _describe_object_error(metric: MetricSource, error: str) -> tuple[str, str]:
    cause = (
        f"failed to get {metric.metric.name} object metric: {error}"
        if metric.target.average_value is not None
        else error
    )
    return error, f"failed to get object metric value: {cause}"


def _describe_external_error(metric: MetricSource, error: str) -> tuple[str, str]:
    name = metric.metric.name
    description = (
        f"{name} external metric"
        if metric.target.average_value is not None
        else f"external metric {name}"
    )
    return (
        error,
        f"failed to get {name} external metric value: failed to get {description}: {error}",
    )


READERS = {
    "Resource": Reader(_read_resource_metric, _resource_name, _describe_resource_error),
    "ContainerResource": Reader(_read_resource_metric, _resource_name, _describe_resource_error),
    "Pods": Reader(
        _read_pods_metric,
        lambda source: f"pods metric {source.metric.name}",
        lambda _, error: (error, f"failed to get pods metric value: {error}"),
    ),
    "Object": Reader(_read_object_metric, _shared_name, _describe_object_error),
    "External": Reader(_read_external_metric, _shared_name, _describe_external_error),
}
