"""Tests for an autoscaler without a metrics API, with the messages of kube-controller-manager
1.34.3.
"""

from typing import Any

import pytest

from k8sedu.kube.api.objects.autoscaling import Metric
from k8sedu.kube.controllers.autoscaling.metrics import MetricsQuery, recommended_replicas
from k8sedu.kube.controllers.autoscaling.replicas import Tolerance, Workload
from k8sedu.kube.controllers.runtime.metrics import NoMetrics

NO_CUSTOM = (
    "unable to fetch metrics from custom metrics API: no custom metrics API (custom.metrics.k8s.io)"
    " registered"
)
QUEUE = (
    "unable to get external metric shop/queue/nil: unable to fetch metrics from external metrics"
    " API: the server could not find the requested resource (get queue.external.metrics.k8s.io)"
)
INGRESS = {"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "name": "main"}
SAID = {
    "Pods": (
        {"metric": {"name": "packets"}, "target": {"type": "AverageValue", "averageValue": "1k"}},
        f"unable to get metric packets: {NO_CUSTOM}",
    ),
    "Object": (
        {
            "metric": {"name": "requests"},
            "describedObject": INGRESS,
            "target": {"type": "Value", "value": "10k"},
        },
        f"unable to get metric requests: Ingress on shop main/{NO_CUSTOM}",
    ),
    "External": ({"metric": {"name": "queue"}, "target": {"type": "Value", "value": "30"}}, QUEUE),
}


@pytest.mark.parametrize("kind", SAID)
def test_a_cluster_without_an_adapter(kind: str) -> None:
    """The condition and the event name the metric and the missing API."""
    source, text = SAID[kind]
    metric: Any = Metric.of({"type": kind, kind.lower(): source})
    recommendation = recommended_replicas(
        [metric],
        MetricsQuery(NoMetrics(), "shop", "app=web", Workload((), 1, 1, 0, Tolerance(0.1, 0.1))),
    )
    assert recommendation.active == (
        f"FailedGet{kind}Metric",
        f"the HPA was unable to compute the replica count: {text}",
    )
    assert recommendation.events == ((f"FailedGet{kind}Metric", text),)
