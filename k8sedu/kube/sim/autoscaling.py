"""One autoscaler, one Service and its load, without the rest of the cluster: it simulates a day in
two seconds.

It uses the same code for the autoscaler and metrics-server as `kube.simulate`. There are no nodes,
API servers or messages, and all Pods share one backlog, so it is fast enough for a slider, or for
comparing a hundred rules. A test checks that both simulations give the same numbers of Pods.

The steps are the same as in a cluster: `traffic` every five seconds, and `status` after each sync
of the autoscaler. Their frames have only the Deployment, its Pods and the autoscaler's decision.

Left out: failing Pods and full nodes.
"""

import math
from collections.abc import Mapping
from typing import Any, NamedTuple, cast

from k8sedu.kube.api import kinds, manifest
from k8sedu.kube.api.objects import (
    Condition,
    HorizontalPodAutoscaler,
    ObjectMeta,
    Pod,
    PodSpec,
    PodStatus,
)
from k8sedu.kube.api.quantity import Quantity
from k8sedu.kube.api.times import to_text
from k8sedu.kube.controllers.autoscaling.behavior import Memory, record_scale_event
from k8sedu.kube.controllers.autoscaling.decision import Decision, decide_replicas, tolerance_of
from k8sedu.kube.controllers.autoscaling.metrics import MetricsQuery, recommended_replicas
from k8sedu.kube.controllers.autoscaling.replicas import Workload
from k8sedu.kube.controllers.autoscaling.sync_decision import record_scaling_decision
from k8sedu.kube.customers.curves import Load, read_load
from k8sedu.kube.kubelet.metrics_server import MetricsServer, PodReadings, Reading
from k8sedu.kube.sim.autoscaling_frames import build_frame, name_pod
from k8sedu.kube.sim.errors import ClusterError
from k8sedu.kube.sim.load import Backends, Queue
from k8sedu.kube.sim.metrics_server import READ_MS
from k8sedu.kube.sim.recording import describe_scaling_decision
from k8sedu.kube.sim.traffic import REPORT_INTERVAL_MS, TICK_MS, describe_traffic
from k8sedu.kube.validation.defaults import with_defaults
from k8sedu.kube.validation.validation import problems_of
from k8sedu.limits import DURATION, REPLICAS
from k8sedu.loading.settings_classes import settings_class
from k8sedu.sim.recorder import Recorder
from k8sedu.sim.settings import Reader, number
from k8sedu.trace import Frozen, Trace
from k8sedu.trace.scalars import Duration

SYSTEM = "kube"
SERVICE = "default/web"
LABELS = Frozen(app="web")
INITIAL_PODS_CREATED_MS = -(10**6)
"""The first Pods are created long before the run, so they are past their startup period."""
LOAD = "50/s rising to 400/s in 2 min, then 20/s, each takes 5ms"


RULE = ("cpu", "min_replicas", "max_replicas", "up_window_s", "down_window_s")
"""The parameters that define an autoscaler if there is no manifest."""


TIMES = ("duration_s", "start_s", "metric_resolution_s", "sync_period_s")


@settings_class
class Delays(NamedTuple):
    """The delays between a rising load and a new Pod that responds, in seconds.

    Attributes:
        start_s: From the creation of a Pod until it is ready.
        metric_resolution_s: How often metrics-server scrapes the kubelets.
        sync_period_s: How often the autoscaler syncs.
    """

    start_s: int = 5
    metric_resolution_s: int = 15
    sync_period_s: int = 15


class Member(NamedTuple):
    """A Pod, the time when the Pod became ready, and the value of the shared CPU counter at that
    time.
    """

    pod: Pod
    served_ms: int = 0
    base_us: int = 0


def autoscaler(
    *,
    cpu: int = 80,
    min_replicas: int = 2,
    max_replicas: int = 10,
    up_window_s: int = 0,
    down_window_s: int = 300,
) -> dict[str, Any]:
    """Return the manifest of an autoscaler; by default, it follows the rule
    `CPU > 80, MAX 10, MIN 2`.
    """
    target = {"type": "Utilization", "averageUtilization": cpu}
    spec: dict[str, Any] = {
        "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"},
        "minReplicas": min_replicas,
        "maxReplicas": max_replicas,
        "metrics": [{"type": "Resource", "resource": {"name": "cpu", "target": target}}],
    }
    if (up_window_s, down_window_s) != (0, 300):
        windows = {"scaleUp": up_window_s, "scaleDown": down_window_s}
        spec["behavior"] = {
            name: {"stabilizationWindowSeconds": window} for name, window in windows.items()
        }
    return {
        "apiVersion": "autoscaling/v2",
        "kind": "HorizontalPodAutoscaler",
        "metadata": {"name": "web"},
        "spec": spec,
    }


@Reader(ClusterError, **dict.fromkeys((*RULE, *TIMES), number(-math.inf))).serves(
    more=dict.fromkeys(RULE)
)
def autoscale(
    load: str = LOAD,
    hpa: str | Mapping[str, Any] | None = None,
    *,
    duration_s: Duration = 900,
    requests: str = "250m",
    limit: str = "500m",
    start_s: Duration = 5,
    metric_resolution_s: Duration = 15,
    sync_period_s: Duration = 15,
    **rule: Any,
) -> Trace:
    """Run an autoscaler under a load.

    >>> trace = autoscale("40/s for 1 min, then 300/s, each takes 5ms", duration_s=180)
    >>> [step.detail.wanted for step in trace.where("status")]
    [2, 2, 2, 2, 4, 8, 10, 10, 10, 10, 10, 10]

    Args:
        load: the request rate over time, as in `requests to web: …`.
        hpa: the manifest of the autoscaler; by default, it is created from `rule`.
        duration_s: the simulated duration of the run.
        requests: the CPU request of each Pod; utilization is a percentage of it.
        limit: its CPU limit. Unlike in a cluster, requests can use more than one core.
        start_s: how long a new Pod takes to become ready.
        metric_resolution_s: how often metrics-server scrapes the kubelets.
        sync_period_s: how often the autoscaler syncs.
        rule: `cpu`, `min_replicas`, `max_replicas`, `up_window_s` and `down_window_s` of
            `autoscaler`.

    Raises:
        LoadError, ManifestError, ClusterError: the load, the manifest or a number is not valid.
        LimitError: the autoscaler asks for too many replicas.
    """
    duration_s = cast("int", duration_s)
    start_s = cast("int", start_s)
    delays = Delays(start_s, cast("int", metric_resolution_s), cast("int", sync_period_s))
    DURATION.check("the duration in milliseconds", duration_s * 1_000)
    if min(delays.metric_resolution_s, delays.sync_period_s) < 1 or start_s < 0 or duration_s < 1:
        raise ClusterError(
            f"got the delays {', '.join(map(str, delays))}, expected whole seconds, 1 or more"
        )
    if rule and hpa is not None:
        raise ClusterError(f"got the rule {next(iter(rule))!r}, expected a manifest alone")
    scaler = _read_autoscaler(hpa if hpa is not None else autoscaler(**rule))
    resources = {"requests": {"cpu": requests}, "limits": {"cpu": limit}}
    spec = PodSpec.of({"containers": [{"name": "web", "image": "web:1", "resources": resources}]})
    if not (Quantity(requests).milli_value > 0 and Quantity(limit).milli_value > 0):
        raise ClusterError(
            f"a Pod has a CPU request of {requests} and a limit of {limit}, expected more than 0"
        )
    parameters = {
        "load": load,
        "hpa": scaler.document(),
        "requests": requests,
        "limit": limit,
        "start_s": delays.start_s,  # the names in saved runs
        "metrics_s": delays.metric_resolution_s,
        "look_s": delays.sync_period_s,
    }
    run = Run(
        scaler,
        read_load(load),
        spec,
        delays,
        Recorder(SYSTEM, seed=0, parameters=parameters),
    )
    with run.recorder.running(duration_s * 1_000_000):
        for now_ms in range(0, duration_s * 1_000 + 1, TICK_MS):
            run.tick(now_ms)
    return run.recorder.trace()


def _read_autoscaler(source: str | Mapping[str, Any]) -> HorizontalPodAutoscaler:
    """Return the autoscaler from a manifest, as the API server would store it."""
    objects = (
        manifest.load(source, strict=True) if isinstance(source, str) else [kinds.read(source)]
    )
    hpa = next((item for item in objects if isinstance(item, HorizontalPodAutoscaler)), None)
    if hpa is None:
        raise ClusterError("got a manifest without a HorizontalPodAutoscaler, expected one")
    defaulted_hpa = with_defaults(hpa)
    # This simulation never looks the target up, so it also accepts one without an API group.
    ignored_field = "spec.scaleTargetRef.apiVersion"
    problems = [problem for problem in problems_of(defaulted_hpa) if problem.field != ignored_field]
    if problems:
        raise ClusterError(
            f"the autoscaler is not valid: {'; '.join(problem.sentence for problem in problems)}"
        )
    return defaulted_hpa


class Run:
    """One run, in which the Deployment is only a number of Pods."""

    def __init__(
        self,
        hpa: HorizontalPodAutoscaler,
        load: Load,
        spec: PodSpec,
        delays: Delays,
        recorder: Recorder,
    ) -> None:
        self.hpa = hpa
        self.load = load
        self.spec = spec
        self.delays = delays
        self.recorder = recorder
        self.queue = Queue()
        self.memory = Memory()
        self.metrics = MetricsServer(resolution_ms=1_000 * delays.metric_resolution_s)
        self.members: dict[str, Member] = {}
        self._last_reading = (0, 0)
        """The time when the kubelets last read their counters, and the CPU time of a Pod that has
        served requests since the run began.
        """
        self._created_count = 0
        self._spec_document = Frozen(hpa.spec.document())
        self._decision: Frozen | None = None
        self._starting: dict[str, int] = {}
        """Pod → the time when the Pod becomes ready."""
        self.cpu_milli = spec.containers[0].resources.limits["cpu"].milli_value
        REPLICAS.check("min_replicas", hpa.spec.min_replicas)
        self.resize(hpa.spec.min_replicas, INITIAL_PODS_CREATED_MS)
        self.serve(INITIAL_PODS_CREATED_MS + 1_000 * delays.start_s)

    def resize(self, replicas: int, now_ms: int) -> None:
        """Create Pods, or delete the youngest ones."""
        for name in list(self.members)[replicas:]:
            del self.members[name]
            self._starting.pop(name, None)
        while len(self.members) < replicas:
            self._created_count += 1
            name = f"web-{self._created_count}"
            pod = Pod(
                metadata=ObjectMeta(name=name, labels=LABELS),
                spec=self.spec,
                status=PodStatus(phase="Pending"),
            )
            self.members[name] = Member(pod)
            self._starting[name] = now_ms + 1_000 * self.delays.start_s

    def serve(self, now_ms: int) -> None:
        """Mark Pods as ready once they have started. From then on, they receive requests."""
        for name in [name for name, ready_ms in self._starting.items() if ready_ms <= now_ms]:
            del self._starting[name]
            pod = self.members[name].pod
            ready = Condition(type="Ready", status="True", last_transition_time=to_text(now_ms))
            status = PodStatus(
                phase="Running",
                start_time=to_text(now_ms - 1_000 * self.delays.start_s),
                conditions=(ready,),
            )
            self.members[name] = Member(pod.evolve(status=status), now_ms, self.queue.cpu_us)

    def tick(self, now_ms: int) -> None:
        """Simulate one second."""
        if now_ms:
            ready_count = len(self.members) - len(self._starting)
            backends = Backends(ready_count, self.cpu_milli)
            self.queue = self.queue.after(
                self.load, backends, now_ms=now_ms - TICK_MS, step_ms=TICK_MS
            )
            if now_ms % REPORT_INTERVAL_MS == 0:
                detail = describe_traffic(SERVICE, self.load.per_s(now_ms), self.queue, backends)
                self._record_step("traffic", "clients", now_ms, detail)
        if self._starting:
            self.serve(now_ms)
        if now_ms % READ_MS == 0:
            self._last_reading = now_ms, self.queue.cpu_us
        if now_ms % self.metrics.resolution_ms == 0:
            self.metrics.scrape(self._collect_readings())
        if now_ms and now_ms % (1_000 * self.delays.sync_period_s) == 0:
            self.sync_autoscaler(now_ms)

    def _collect_readings(self) -> dict[str, PodReadings]:
        """Return the last readings of the kubelets, for Pods that were ready at that time."""
        reading_ms, cpu_us = self._last_reading
        readings = {}
        for name, (_, ready_ms, base_us) in self.members.items():
            if ready_ms <= reading_ms and name not in self._starting:
                reading = Reading(reading_ms, ready_ms, cpu_us - base_us)
                readings[f"default/{name}"] = PodReadings(LABELS, {"web": reading})
        return readings

    def sync_autoscaler(self, now_ms: int) -> None:
        """Sync the autoscaler, which may change the number of Pods."""
        replicas = len(self.members)
        behavior = self.hpa.spec.behavior
        pods = tuple(member.pod for member in self.members.values())
        workload = Workload(
            pods, replicas, counted=replicas, now_ms=now_ms, tolerance=tolerance_of(behavior, 0.1)
        )
        query = MetricsQuery(self.metrics, "default", "app=web", workload)
        decision = decide_replicas(
            self.hpa,
            replicas,
            lambda: recommended_replicas(self.hpa.spec.metrics, query),
            self.memory,
            now_ms=now_ms,
        )
        self.memory = decision.memory
        self._remember_decision(decision, now_ms)
        desired = replicas if decision.replicas is None else decision.replicas
        # a huge max_replicas only means "no maximum" until the load reaches it
        REPLICAS.check(f"the number of Pods that the load needs at {now_ms // 1_000} s", desired)
        if desired != replicas:
            self.memory = record_scale_event(
                self.memory, behavior, before=replicas, after=desired, now_ms=now_ms
            )
            self.resize(desired, now_ms)
        self._record_decision(decision, desired, now_ms)

    def _remember_decision(self, decision: Decision, now_ms: int) -> None:
        """Keep a decision for the frames, which name the Pods by their position."""
        recorded = record_scaling_decision(self.hpa, len(self.members), decision).to_frame()
        percents = recorded.get("percent_by_pod", {})
        percent_by_pod = {
            name_pod(position): percents[name]
            for position, name in enumerate(self.members)
            if name in percents
        }
        self._decision = recorded.evolve(
            percent_by_pod=Frozen(percent_by_pod), time_us=1_000 * now_ms
        )

    def _record_decision(self, decision: Decision, desired: int, now_ms: int) -> None:
        status = self.hpa.status.evolve(
            desired_replicas=desired,
            conditions=decision.conditions,
            current_metrics=decision.recommendation.status,
        )
        self.hpa = self.hpa.evolve(status=status)
        detail = {
            "object": "HorizontalPodAutoscaler/default/web",
            **describe_scaling_decision(self.hpa),
        }
        self._record_step("status", "horizontal-pod-autoscaler", now_ms, detail)

    def _record_step(self, kind: str, actor: str, now_ms: int, detail: Mapping[str, Any]) -> None:
        replicas = len(self.members)
        ready = replicas - len(self._starting)
        frame = build_frame(
            self._spec_document, replicas=replicas, ready=ready, decision=self._decision
        )
        self.recorder.record(1_000 * now_ms, kind, actor, detail, frame)
