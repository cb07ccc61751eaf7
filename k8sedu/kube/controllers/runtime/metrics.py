"""Metrics of Pods and other objects, as a client receives them: a few seconds old, or not
available.

A metrics client and its source do not share a clock. So each sample has the time of its measurement
and the window over which the value was averaged. Values are in thousandths: 250 is a quarter of a
CPU, or a quarter of a request.

Source: kubernetes, pkg/controller/podautoscaler/metrics/interfaces.go.
"""

from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple, Protocol

from k8sedu.errors import K8sEduError
from k8sedu.kube.api.objects.autoscaling import ScaleTarget
from k8sedu.kube.api.objects.meta import LabelSelector


class MetricsError(K8sEduError, LookupError):
    """Raised when a metric is not available."""


class Sample(NamedTuple):
    """The average usage of one Pod in a window that ended at `at_ms`."""

    value: int
    """The average usage in thousandths."""
    at_ms: int
    window_ms: int


NO_RESOURCES = (
    "unable to fetch metrics from resource metrics API: the server could not find the requested"
    " resource (get pods.metrics.k8s.io)"
)
NO_CUSTOM = (
    "unable to fetch metrics from custom metrics API: no custom metrics API (custom.metrics.k8s.io)"
    " registered"
)
NO_EXTERNAL = (
    "unable to fetch metrics from external metrics API: the server could not find the requested"
    " resource (get {}.external.metrics.k8s.io)"
)


class MetricsClient(Protocol):
    """A source of metrics. Each method may raise a `MetricsError`."""

    def resource(
        self, name: str, *, namespace: str, selector: str, container: str, now_ms: int
    ) -> Mapping[str, Sample]:
        """Return the selected Pods' resource usage by Pod name. If a container is given, only its
        usage counts.
        """
        ...

    def pods(
        self, name: str, *, namespace: str, selector: str, now_ms: int
    ) -> Mapping[str, Sample]:
        """Return a custom metric for each selected Pod."""
        ...

    def object(self, name: str, *, namespace: str, about: ScaleTarget, now_ms: int) -> int:
        """Return a custom metric for one object in the cluster."""
        ...

    def external(
        self, name: str, *, namespace: str, selector: LabelSelector | None, now_ms: int
    ) -> Sequence[int]:
        """Return the values of an external metric, one for each selected series."""
        ...


class NoMetrics:
    """A cluster without a metrics API. Kubernetes does not include metrics-server, so many clusters
    start this way.
    """

    def resource(self, name: str, **_: Any) -> Mapping[str, Sample]:  # noqa: ARG002 (as `MetricsClient.resource`)
        """Raise MetricsError: there is no resource metrics API."""
        raise MetricsError(NO_RESOURCES)

    def pods(self, name: str, **_: Any) -> Mapping[str, Sample]:  # noqa: ARG002 (as `MetricsClient.pods`)
        """Raise MetricsError: there is no custom metrics API."""
        raise MetricsError(NO_CUSTOM)

    def object(self, name: str, **_: Any) -> int:  # noqa: ARG002 (as `MetricsClient.object`)
        """Raise MetricsError: there is no custom metrics API."""
        raise MetricsError(NO_CUSTOM)

    def external(self, name: str, **_: Any) -> Sequence[int]:
        """Raise MetricsError: there is no external metrics API."""
        raise MetricsError(NO_EXTERNAL.format(name))
