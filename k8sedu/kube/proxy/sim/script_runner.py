"""Executes each line of a run's script at its planned time."""

from __future__ import annotations

from collections.abc import Iterable
from functools import partial

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.controllers.services.pod_endpoints import is_ready
from k8sedu.kube.proxy.faults import FAULTS, SYSTEM
from k8sedu.kube.proxy.sim.clients import Process
from k8sedu.kube.proxy.sim.cluster import ServiceCluster, parse_pod_number
from k8sedu.kube.proxy.sim.plan import PlannedEvent
from k8sedu.kube.proxy.sim.settings import ProxyRunError
from k8sedu.sim.faults import Fault

POLL_INTERVAL_US = 10_000


class ScriptRunner:
    """Creates, deletes and kills Pods, as a user of kubectl would."""

    def __init__(self, cluster: ServiceCluster) -> None:
        self.cluster = cluster
        self.connection = cluster.connect("kubectl")

    def plan(self, events: Iterable[Fault | PlannedEvent]) -> None:
        """Schedule every line of the plan."""
        for event in events:
            self.cluster.later(event.at_us, partial(self.do, event))

    def do(self, event: Fault | PlannedEvent) -> None:
        """Execute one line."""
        fault = event if isinstance(event, Fault) else Fault.parse(str(event), SYSTEM)
        try:
            FAULTS.do(self, fault)
        except ProxyRunError as error:
            raise ProxyRunError.for_script(f"{fault.format(SYSTEM)!r}: {error}") from None

    def kill(self, name: str) -> None:
        """Kill a Pod without a grace period."""
        pod = self._require_running_pod(name)
        self.cluster.recording.record_pod_death(pod)
        self.cluster.kubelets.on[pod.spec.node_name].kill(pod)

    def terminate(self, name: str) -> None:
        """Delete a Pod gracefully."""
        self.delete(self._require_running_pod(name))

    def set_readiness(self, name: str, *, is_ready: bool) -> None:
        """Let a Pod's readiness probe pass or fail."""
        self.cluster.open_gate(self._require_running_pod(name).name, is_open=is_ready)

    def roll_out(self) -> None:
        """Begin to replace every Pod."""
        self.cluster.env.process(self._replace_pods())

    def _require_running_pod(self, name: str) -> Pod:
        running = {
            pod.name: pod
            for pod in self.pods()
            if pod.key in self.cluster.kubelets.on[pod.spec.node_name].runs
        }
        if name in self.cluster.nodes:
            raise ProxyRunError(
                f"{name} is a node, expected a Pod; only kube.simulate lets a Service lose a node"
            )
        if name not in running:
            names = ", ".join(running) or "none"
            raise ProxyRunError(f"{name} is not running at that time; running: {names}")
        return running[name]

    # -- Pods --------------------------------------------------------------------------------------

    def pods(self) -> list[Pod]:
        """Return the Pods that have not failed, sorted by the number in their name."""
        pods = (pod for pod in self.connection.list("pods").items if pod.status.phase != "Failed")
        return sorted(pods, key=lambda pod: parse_pod_number(pod.name))

    def start(self, name: str) -> None:
        """Create a Pod, after removing the remains of an older one with the same name."""
        for old_pod in self.connection.list("pods").items:
            if old_pod.name == name:
                self.delete(old_pod, grace_period_s=0)
        self.cluster.create_pod(name)

    def delete(self, pod: Pod, **options: int) -> None:
        """Delete a Pod as kubectl does."""
        self.connection.delete(
            Pod, pod.name, namespace=pod.namespace, now_ms=self.cluster.now_ms, **options
        )

    def scale(self, count: int) -> None:
        """Create or delete Pods until there are this many."""
        active_pods = [pod for pod in self.pods() if not pod.metadata.deletion_timestamp]
        for pod in reversed(active_pods[count:]):
            self.delete(pod)
        for _ in range(count - len(active_pods)):
            self.start(self.cluster.next_name())

    def _replace_pods(self) -> Process:
        """Replace every running Pod, one after another."""
        old_pods = [
            pod
            for pod in self.pods()
            if pod.status.phase == "Running" and not pod.metadata.deletion_timestamp
        ]
        for old_pod in old_pods:
            name = self.cluster.next_name()
            self.start(name)
            while not any(pod.name == name and is_ready(pod) for pod in self.pods()):
                yield self.cluster.env.timeout(POLL_INTERVAL_US)
            if any(
                pod.metadata.uid == old_pod.metadata.uid and not pod.metadata.deletion_timestamp
                for pod in self.pods()
            ):
                self.delete(old_pod)
