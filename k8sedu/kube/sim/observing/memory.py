"""Measure the memory of each Pod at regular intervals."""

from k8sedu.kube.sim.cluster import Cluster
from k8sedu.kube.sim.metrics_server import readings
from k8sedu.kube.sim.observer import Observer
from k8sedu.trace import Frozen

INTERVAL_US = 2_000_000


class MemoryObserver(Observer):
    """Reads the counters that metrics-server reads, but more often and without its delay."""

    def attach(self, cluster: Cluster) -> None:
        """Begin to measure."""
        self.cluster = cluster
        self.samples = [Frozen(time_us=0, workloads=Frozen())]
        cluster.later(INTERVAL_US, self._keep_sample)

    def _keep_sample(self) -> None:
        if self.cluster.now_us > 0:
            self.samples.append(self.take_sample())
        self.cluster.later(INTERVAL_US, self._keep_sample)

    def take_sample(self) -> Frozen:
        """Return the time, and the bytes in use as workload → Pod → bytes."""
        workloads: dict[str, dict[str, int]] = {}
        for kubelet in self.cluster.kubelets.on.values():
            pods = {pod.key: pod for pod in kubelet.pods.values()}
            for key, measured in readings(self.cluster, kubelet)[0].items():
                pod = pods[key]
                owner = (pod.controller or pod).name
                # All ReplicaSets of a Deployment count as one workload.
                name = owner.removesuffix(f"-{pod.labels.get('pod-template-hash')}")
                used = sum(container.memory_bytes for container in measured.containers.values())
                workloads.setdefault(f"{pod.namespace}/{name}", {})[key] = used
        return Frozen(time_us=self.cluster.now_us, workloads=workloads)
