"""Recordings of HorizontalPodAutoscalers with their Deployments, and metrics from a script."""

from collections import Counter
from collections.abc import Mapping, Sequence
from typing import Any

from k8sedu.kube.api.conditions import condition_of
from k8sedu.kube.api.objects import Deployment, HorizontalPodAutoscaler, Pod
from k8sedu.kube.api.times import to_ms, to_text
from k8sedu.kube.controllers.autoscaling.controller import HorizontalPodAutoscalerController
from k8sedu.kube.controllers.deployments.controller import DeploymentController
from k8sedu.kube.controllers.deployments.replicaset import ReplicaSetController
from k8sedu.kube.controllers.runtime.metrics import MetricsError, Sample
from k8sedu.kube.controllers.services.pod_endpoints import is_ready
from recorded.cluster import Cluster, Listening, difference

BEGIN_MS, WINDOW_MS = 1_000_000, 15_000
"""The first Pods have been ready for a quarter of an hour when the autoscaler is created."""


class Script:
    """Metrics set by the steps of a case: a value for each Pod, or one for an object or an external
    metric.
    """

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.values: dict[str, list[int | None]] = {}
        self.down: set[str] = set()

    def resource(self, name: str, **_: Any) -> Mapping[str, Sample]:
        """Return the values of the Pods: ready ones first, starting with the one that has been
        ready for longest.
        """
        pods = sorted(self.cluster.server.list(Pod).items, key=self._place)
        values = self._said(name)
        told = zip(pods, [*values, *[values[-1]] * len(pods)], strict=False)
        found = {
            pod.name: Sample(value, self.cluster.now_ms, WINDOW_MS)
            for pod, value in told
            if value is not None
        }
        return found or self._nothing(name)

    pods = resource

    def object(self, name: str, **_: Any) -> int:
        """Return one value."""
        return self._said(name)[0] or 0

    def external(self, name: str, **_: Any) -> Sequence[int]:
        """Return one value."""
        return [self.object(name)]

    def _said(self, name: str) -> list[int | None]:
        return (
            self._nothing(name)
            if name in self.down or name not in self.values
            else self.values[name]
        )

    def _nothing(self, name: str) -> Any:
        raise MetricsError(f"no metrics returned from {name} metrics API")

    def _place(self, pod: Pod) -> tuple[Any, ...]:
        kv = self.cluster.server.storage.store.get(f"/registry/pods/{pod.namespace}/{pod.name}")
        ready = condition_of(pod.status.conditions, "Ready")
        since = (
            to_ms(ready.last_transition_time or "")
            if ready is not None and ready.status == "True"
            else 0
        )
        return not is_ready(pod), since, kv.create_revision if kv is not None else 0


class Recording:
    """One case."""

    def __init__(self, case: dict[str, Any]) -> None:
        self.cluster = Cluster()
        self.server = self.cluster.server
        self.metrics = Script(self.cluster)
        self.events = Listening(self.server, "horizontal-pod-autoscaler")
        scaler = HorizontalPodAutoscalerController(self.server, self.metrics, events=self.events)
        self.cluster.controllers = [
            DeploymentController(self.server),
            ReplicaSetController(self.server),
            scaler,
        ]
        self.server.create(case["deployment"], now_ms=0)
        self.cluster.settle(1)
        self._do({"op": "ready"})
        self.cluster.settle_until(BEGIN_MS)
        for order in case["metrics"]:
            self._do(order)
        self.server.create(case["hpa"], now_ms=BEGIN_MS)

    def play(self, step: dict[str, Any]) -> dict[str, Any]:
        """Run one step, and return the state after it in the recording's form."""
        self.events.told.clear()
        for order in step.get("ops", ()):
            self._do(order)
            self.cluster.settle(0)
        self.cluster.settle(step.get("wait", 10))
        return self._seen()

    def _do(self, order: dict[str, Any]) -> None:
        act = order["op"]
        if act == "metric":
            self.metrics.values[order["name"]] = order["values"]
        elif act == "metric-down":
            (self.metrics.down.add if order["down"] else self.metrics.down.discard)(order["name"])
        elif act == "scale":
            wanted = next(value for value in order.values() if isinstance(value, int))
            self.server.patch(Deployment, "web", {"spec": {"replicas": wanted}})
        else:
            pods = [
                pod
                for pod in sorted(self.server.list(Pod).items, key=self.metrics._place)
                if _is_about(pod, act)
            ]
            for pod in pods[: order.get("n")]:
                self._kubelet(pod, act)

    def _kubelet(self, pod: Pod, act: str) -> None:
        if act == "gone":
            self.cluster.remove(pod)
            return
        if not pod.spec.node_name:
            self.server.bind(pod.name, "n1", now_ms=self.cluster.now_ms)
        self.cluster.kubelet(pod, phase="Running", ready=act == "ready")
        if not pod.status.start_time:
            self.server.patch(
                Pod,
                pod.name,
                {"status": {"startTime": to_text(self.cluster.now_ms)}},
                subresource="status",
            )

    def _seen(self) -> dict[str, Any]:
        found = self.server.get(HorizontalPodAutoscaler, "web")
        pods = dict(Counter(map(_state, self.server.list(Pod).items)))
        seen = {
            "t": (self.cluster.now_ms - BEGIN_MS) // 1000,
            "replicas": self.server.get(Deployment, "web").spec.replicas,
            "status": _status(found),
            "pods": pods,
        }
        return seen | ({"events": self.events.last()} if self.events.told else {})


def _is_about(pod: Pod, act: str) -> bool:
    """Return whether the action is possible for a Pod."""
    if pod.metadata.deletion_timestamp:
        return act == "gone"
    return {
        "ready": not is_ready(pod),
        "unready": is_ready(pod),
        "running": pod.status.phase == "Pending",
    }.get(act, False)


def _state(pod: Pod) -> str:
    if pod.metadata.deletion_timestamp:
        return "terminating"
    return "pending" if pod.status.phase == "Pending" else "ready" if is_ready(pod) else "notReady"


def _status(found: HorizontalPodAutoscaler) -> dict[str, Any]:
    status = found.status
    metrics = []
    for each in status.current_metrics:
        source = each.source
        name = source.name or source.metric.name
        metrics.append({"name": name, **source.current.document()} if name else {})
    seen = {
        "currentReplicas": status.current_replicas,
        "desiredReplicas": status.desired_replicas,
        "currentMetrics": metrics,
        "conditions": [
            [each.type, each.status, each.reason, each.message] for each in status.conditions
        ],
    }
    return seen | (
        {"lastScaleTime": (to_ms(status.last_scale_time) - BEGIN_MS) // 1000}
        if status.last_scale_time
        else {}
    )


def first_difference(case: dict[str, Any]) -> str:
    """Return the first difference to the recording, or ""."""
    return difference(case, Recording(case))
