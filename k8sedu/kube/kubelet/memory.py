"""The memory of a node, and of each Pod with a Pod-level limit: when it is full, and which process
the kernel then kills.

If the kubelet checks in time, it evicts Pods before the node is full (`eviction_monitor`). The
kernel does not wait for the kubelet.

Source: Linux, mm/oom_kill.c and mm/memcontrol.c.
"""

from collections.abc import Iterator, Mapping
from typing import NamedTuple

from k8sedu.kube.api.quantity import Quantity
from k8sedu.kube.kubelet.cgroups import Process, oom_score_adj, oom_victim
from k8sedu.kube.kubelet.ephemeral import all_containers
from k8sedu.kube.kubelet.observed import ExitCause
from k8sedu.kube.kubelet.worker import PodWorker


class MemoryCgroup(NamedTuple):
    """Memory that several containers share, up to a limit."""

    limit_bytes: int
    workers: tuple[PodWorker, ...]
    """The workers of the Pods whose containers share the memory."""

    def used(self, now_ms: int) -> int:
        """Return the number of bytes that all containers use together."""
        return sum(sum(worker.runtime.memory_bytes(now_ms).values()) for worker in self.workers)

    def excess(self, now_ms: int) -> int:
        """Return by how much the usage exceeds the limit, which is negative while memory is
        left.
        """
        return self.used(now_ms) - self.limit_bytes

    @property
    def growth(self) -> int:
        """The growth of the usage in bytes per second."""
        runtimes = [worker.runtime for worker in self.workers]
        return sum(
            runtime.behavior(record.name).leaks_bytes_per_s
            for runtime in runtimes
            for record in runtime.seen.running
        )

    def full_ms(self, now_ms: int) -> int | None:
        """Return the time when the memory will be full if its usage keeps growing at this rate."""
        excess = self.excess(now_ms)
        growth = self.growth
        if excess > 0:
            return now_ms + 1
        if not growth:
            return None
        return now_ms - excess * 1000 // growth + 1  # the excess is negative or zero

    def victim(self, node_bytes: int, now_ms: int) -> tuple[PodWorker, str] | None:
        """Return the container that the kernel kills when the memory is full, which is the one with
        the highest score, and its Pod. Return None if no container is running.
        """
        processes = {}
        for worker in self.workers:
            containers = {container.name: container for container in all_containers(worker.pod)}
            for name, amount in worker.runtime.memory_bytes(now_ms).items():
                score = oom_score_adj(worker.pod, containers[name], node_bytes)
                process = Process(f"{worker.pod.metadata.uid}/{name}", amount, score)
                processes[process] = (worker, name)
        victim = oom_victim(processes, self.limit_bytes)
        return processes[victim] if victim is not None else None


class NodeMemory:
    """The memory that the Pods of a node use.

    Args:
        capacity: the node's memory; 0 for no limit.
        workers: UID → the worker of each Pod on the node.
    """

    def __init__(self, capacity: Quantity, workers: Mapping[str, PodWorker]) -> None:
        self.capacity = capacity
        self.workers = workers
        self.next_ms: int | None = None
        """The time when the memory of the node or of a Pod is full if the memory usage of the
        containers keeps growing at the current rate.
        """

    @property
    def node(self) -> MemoryCgroup:
        """The memory that all Pods on the node share."""
        return MemoryCgroup(self.capacity.value, tuple(self.workers.values()))

    def _list_limited_cgroups(self) -> Iterator[MemoryCgroup]:
        """The node if it has a limit, and each Pod with a Pod-level limit."""
        if self.capacity:
            yield self.node
        for worker in self.workers.values():
            resources = worker.pod.spec.resources
            if resources is not None and "memory" in resources.limits:
                yield MemoryCgroup(resources.limits["memory"].value, (worker,))

    def plan(self, now_ms: int) -> None:
        """Compute when the memory will be full. Call this after a container has started, terminated
        or changed.
        """
        times = (cgroup.full_ms(now_ms) for cgroup in self._list_limited_cgroups())
        self.next_ms = min((time for time in times if time is not None), default=None)

    def kill(self, now_ms: int) -> str | None:
        """Kill the process with the highest score, as the kernel does when the memory is full.
        Return the UID of its Pod.
        """
        self.next_ms = None
        fullest = max(self._list_limited_cgroups(), key=lambda cgroup: cgroup.excess(now_ms))
        victim = fullest.victim(self.capacity.value, now_ms)
        if victim is None:
            return None
        worker, container = victim
        cause: ExitCause = "node_memory" if fullest == self.node else "pod_limit"
        worker.runtime.kill(container, now_ms=now_ms, reason="OOMKilled", cause=cause)
        return worker.pod.metadata.uid
