"""The kubelet's check of memory and disk: every ten seconds it measures what is available, deletes
unused images if necessary, and decides which Pods to evict.

In this simulation it checks only while the result can change: if containers use memory or write to
the disk, if images are large, or if the node is still under pressure. `EvictionMonitor.plan`
determines this.

Source: kubernetes 1.35, pkg/kubelet/eviction/eviction_manager.go (synchronize).
"""

from collections.abc import Iterator, Mapping

from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.quantity import Quantity
from k8sedu.kube.kubelet.disk import NodeDisk, limit_problem
from k8sedu.kube.kubelet.eviction import HARD_GRACE_S, Eviction, EvictionManager, PodUsage
from k8sedu.kube.kubelet.image_gc import COLLECT_MS
from k8sedu.kube.kubelet.memory import NodeMemory
from k8sedu.kube.kubelet.runtime import ContainerRuntime
from k8sedu.kube.kubelet.usage import add_disk_usage, round_to_pages, usage
from k8sedu.kube.kubelet.worker import PodWorker

MONITORING_MS = 10_000


class EvictionMonitor:
    """Monitors the memory and disk of one node.

    Args:
        manager: the eviction manager, which decides which Pods to evict.
        memory: the node's memory.
        disk: the node's disk, with the images.
        workers: UID → the worker of each Pod on the node.
    """

    def __init__(
        self,
        manager: EvictionManager,
        *,
        memory: NodeMemory,
        disk: NodeDisk,
        workers: Mapping[str, PodWorker],
    ) -> None:
        self.manager = manager
        self.workers = workers
        self.memory = memory
        self.disk = disk
        self.next_ms: int | None = None
        """The time of the next check, or None while nothing can change."""

    @property
    def runtimes(self) -> list[tuple[Pod, ContainerRuntime]]:
        """The Pods with their container runtimes."""
        return [(worker.pod, worker.runtime) for worker in self.workers.values()]

    def restart(self) -> None:
        """Forget how long the node was under pressure, as after a restart of the kubelet."""
        self.manager = EvictionManager(self.manager.settings, capacity=self.manager.capacity)

    # -- when --------------------------------------------------------------------------------------

    def plan(self, now_ms: int) -> None:
        """Set the time of the next check. Call this when a container starts, ends or changes."""
        node = self.memory.node
        is_needed = (
            node.used(now_ms) or node.growth or self.manager.conditions or self._fills_disk()
        )
        self.next_ms = now_ms - now_ms % MONITORING_MS + MONITORING_MS if is_needed else None

    def _fills_disk(self) -> bool:
        """Return whether the disk could fill up, because of containers that write to it, large
        images or other files.
        """
        writes = (
            runtime.behavior(record.name).writes
            for _, runtime in self.runtimes
            for record in runtime.seen.running
        )
        return bool(self.disk.images.sizes or self.disk.system_bytes) or any(writes)

    # -- what --------------------------------------------------------------------------------------

    def synchronize(self, now_ms: int) -> list[Eviction]:
        """Measure the available resources. Return the Pods to evict: all that exceed their own
        limits, or one Pod if the node runs short.
        """
        active = {uid: worker for uid, worker in self.workers.items() if worker.stage == "syncing"}
        evictions = list(self._find_pods_over_limit(active, now_ms))
        self._collect_images(now_ms)
        available = self._measure_available(now_ms, is_clean=False)
        after_cleaning = self._measure_available(now_ms, is_clean=True)
        usages = (usage for usage in self.usage(now_ms) if usage.pod.metadata.uid in active)
        verdict = self.manager.look(available, usages, now_ms=now_ms, after_cleaning=after_cleaning)
        if evictions:
            return evictions
        if verdict.cleans_up:
            self.disk.images.purge(now_ms=now_ms)
        return [verdict.eviction] if verdict.eviction is not None else []

    def _find_pods_over_limit(
        self, active: Mapping[str, PodWorker], now_ms: int
    ) -> Iterator[Eviction]:
        """Return the Pods that exceed their disk limits."""
        if not self.disk.is_written and not self._fills_disk():
            return
        for worker in active.values():
            used = self.disk.used_by(worker.pod, worker.runtime, now_ms)
            if message := limit_problem(worker.pod, used):
                yield Eviction(worker.pod, HARD_GRACE_S, message)

    def usage(self, now_ms: int) -> Iterator[PodUsage]:
        """Return the usage of each running Pod."""
        for pod, runtime in self.runtimes:
            if runtime.seen.running:
                used = usage(pod, runtime, now_ms)
                if self.disk.capacity:
                    used = add_disk_usage(used, self.disk.used_by(pod, runtime, now_ms))
                yield used

    def _measure_available(self, now_ms: int, *, is_clean: bool) -> dict[str, Quantity]:
        """Return the available memory and disk space, or with `is_clean` what would be available
        without unused images. Resources without a limit are left out.
        """
        available: dict[str, Quantity] = {}
        if self.memory.capacity:
            available["memory.available"] = round_to_pages(-self.memory.node.excess(now_ms))
        if self.disk.capacity:
            disk = round_to_pages(self.disk.left(self.runtimes, now_ms, is_clean=is_clean))
            available |= {"nodefs.available": disk, "imagefs.available": disk}
        return available

    def _collect_images(self, now_ms: int) -> None:
        """Record which images are in use. Every five minutes, delete some of the others if the disk
        is almost full.
        """
        if not self.disk.capacity:
            return
        images = self.disk.images
        runtimes = self.runtimes
        used = {record.image for _, runtime in runtimes for record in runtime.seen.containers}
        images.look(used, now_ms=now_ms)
        if now_ms % COLLECT_MS == 0:
            available = self.disk.left(runtimes, now_ms)
            images.collect(capacity=self.disk.capacity, available=available, now_ms=now_ms)
