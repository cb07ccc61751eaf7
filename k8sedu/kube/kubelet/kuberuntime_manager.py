"""The part of the kubelet that starts and stops the containers of a Pod, one sync at a time.

Between syncs it keeps the back-off of crashed containers and of failed image pulls.

Source: kubernetes 1.35, pkg/kubelet/kuberuntime/kuberuntime_manager.go (SyncPod, KillPod).
"""

from random import Random

from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.controllers.runtime.backoff import Backoff
from k8sedu.kube.kubelet.actions import Verdict, next_actions
from k8sedu.kube.kubelet.image_manager import ImageManager
from k8sedu.kube.kubelet.mounting import Mounting, is_held_up
from k8sedu.kube.kubelet.observed import ContainerRecord, Observed
from k8sedu.kube.kubelet.records import Call
from k8sedu.kube.kubelet.runtime import ContainerRuntime
from k8sedu.kube.kubelet.syncing import Sync


class KubeRuntimeManager:
    """The containers of one Pod.

    Args:
        runtime: the container runtime.
        random: the random generator that determines the order in which containers are stopped.
    """

    def __init__(self, runtime: ContainerRuntime, random: Random) -> None:
        self.runtime = runtime
        self.random = random
        self.backoff = Backoff()
        self.images = ImageManager(runtime)

    def sync(self, pod: Pod, seen: Observed, verdict: Verdict, now_ms: int) -> Sync | Mounting:
        """Begin the next steps of a Pod. A new sandbox is created only when the Pod's volumes are
        mounted.

        Args:
            pod: the desired state.
            seen: the actual state.
            verdict: returns the result of a container's probes.
            now_ms: the time.
        """
        actions = next_actions(pod, seen, verdict)
        if actions.sandbox is not None and is_held_up(pod, self.runtime.files):
            return Mounting(pod, self.runtime.files, now_ms=now_ms)
        return Sync(
            pod,
            seen,
            actions,
            runtime=self.runtime,
            backoff=self.backoff,
            images=self.images,
            random=self.random,
            now_ms=now_ms,
        )

    def stop_sandboxes(self) -> list[Call]:
        """Stop the sandboxes of a terminated Pod."""
        return [Call("StopPodSandbox", attempt) for attempt in self.runtime.stop_sandboxes()]

    def remove(self, records: list[ContainerRecord]) -> list[Call]:
        """Remove terminated containers."""
        for record in records:
            self.runtime.remove(record.id)
        return [Call("RemoveContainer", record.name, record.restart_count) for record in records]
