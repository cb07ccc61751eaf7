"""The part of the kubelet that updates the probe results, the status and the resources of one Pod.

Source: kubernetes 1.35, pkg/kubelet/kubelet.go (SyncPod, SyncTerminatingPod, SyncTerminatedPod).
"""

from random import Random

from k8sedu.kube.api.objects.pod import Pod, PodStatus
from k8sedu.kube.kubelet.kuberuntime_manager import KubeRuntimeManager
from k8sedu.kube.kubelet.observed import Observed
from k8sedu.kube.kubelet.prober_manager import ProberManager
from k8sedu.kube.kubelet.probing import Asked, Prober
from k8sedu.kube.kubelet.records import ContainerEvent
from k8sedu.kube.kubelet.resizing import IN_PROGRESS, add_actual_resources, resize
from k8sedu.kube.kubelet.runtime import ContainerRuntime
from k8sedu.kube.kubelet.status import (
    apply_readiness_result,
    apply_startup_result,
    finalize_pod_status,
)
from k8sedu.kube.kubelet.status_generator import StatusGenerator
from k8sedu.kube.kubelet.status_manager import StatusManager


class PodSyncer:
    """Keeps the status of one Pod up to date.

    Args:
        pod: the Pod, as stored in the API server.
        runtime: the container runtime.
        random: the random generator for probe times and for the order in which containers are
            stopped.
        statuses: the manager that stores the status.
        generator: the generator of the status.
        is_brief: whether to skip probes whose results are known and change nothing.
    """

    def __init__(
        self,
        pod: Pod,
        runtime: ContainerRuntime,
        random: Random,
        *,
        statuses: StatusManager,
        generator: StatusGenerator,
        is_brief: bool,
    ) -> None:
        self.statuses = statuses
        self.generator = generator
        self.containers = KubeRuntimeManager(runtime, random)
        stored_statuses = (*pod.status.container_statuses, *pod.status.init_container_statuses)
        self.probers = ProberManager(runtime, random, is_brief=is_brief, known=stored_statuses)

    def observe(
        self, pod: Pod, seen: Observed, now_ms: int, *, is_terminal: bool = False
    ) -> list[ContainerEvent]:
        """Generate the status from what the runtime reports. Return an event if the Pod has reached
        its active deadline.

        Args:
            pod: the Pod, as stored in the API server.
            seen: the actual state, as reported by the runtime.
            now_ms: the time.
            is_terminal: whether no container will be restarted.
        """
        status, events = self.generator.generate(
            pod,
            seen,
            self.statuses.status,
            health=self.probers.of,
            now_ms=now_ms,
            is_terminal=is_terminal,
        )
        if self.containers.runtime.has_network:  # a small cluster keeps its statuses short
            status = add_actual_resources(status, seen)
        self._store_status(status, now_ms, force=pod.metadata.deletion_timestamp is not None)
        return events

    def finish(self, pod: Pod, seen: Observed, now_ms: int) -> list[ContainerEvent]:
        """Generate the last status of a Pod."""
        events = self.observe(pod, seen, now_ms, is_terminal=True)
        self._store_status(finalize_pod_status(pod, self.statuses.status), now_ms, force=True)
        return events

    def _store_status(self, status: PodStatus, now_ms: int, *, force: bool = False) -> None:
        if self.statuses.set(status, now_ms=now_ms, force=force):
            self.probers.stir(now_ms)

    def probe(self, pod: Pod, now_ms: int) -> tuple[list[Asked | ContainerEvent], bool]:
        """Run one of the probes that are due. Return the actions taken, and whether the Pod needs
        another sync.
        """
        actions, changed_prober = self.probers.step(pod, self.statuses.status, now_ms)
        if changed_prober is None:
            return actions, False
        self._take_result(pod, changed_prober, now_ms)
        return actions, changed_prober.kind != "liveness" or changed_prober.result is False

    def _take_result(self, pod: Pod, prober: Prober, now_ms: int) -> None:
        """Write the result of a probe into the status."""
        status = self.statuses.status
        container = prober.container_id
        if prober.kind == "readiness":
            status = apply_readiness_result(pod, status, container, ready=bool(prober.result))
            self._store_status(status, now_ms)
        elif prober.kind == "startup":
            self._store_status(
                apply_startup_result(status, container, started=bool(prober.result)), now_ms
            )

    def resize(self, pod: Pod, seen: Observed) -> ContainerEvent | None:
        """Resize running containers to the desired resources. Return one event when this begins,
        and another when it is done.
        """
        is_begun = self.generator.resizing is IN_PROGRESS
        event = resize(pod, seen, self.containers.runtime, is_begun=is_begun)
        if event is not None:
            self.generator.resizing = None if is_begun else IN_PROGRESS
        return event
