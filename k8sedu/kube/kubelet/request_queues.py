"""What a Pod's runtime knows about the requests that its containers serve.

The kubelet does not send these requests, but it feels them: an HTTP or gRPC probe waits behind
them. A single node computes this wait from a flow (`kubelet.sim.requests`), and a cluster from a
real queue (`kube.sim.pod_queues`).
"""

from k8sedu.kube.kubelet.observed import ContainerRecord

FOREVER_MS = 10**12
"""The wait in a queue that does not move."""


class RequestQueues:
    """The queues of one Pod's containers. In this base class, no request ever arrives."""

    def measure_wait_ms(self, container: ContainerRecord) -> int:  # noqa: ARG002 (for subclasses)
        """Return how long a new request would wait for its turn."""
        return 0

    def measure_cpu_us(self, container: ContainerRecord) -> int:  # noqa: ARG002 (for subclasses)
        """Return the CPU time that requests have used since a container has started."""
        return 0

    def count_unfinished(self, container: ContainerRecord) -> int:  # noqa: ARG002 (for subclasses)
        """Return the number of requests for which a container has put off its exit in vain."""
        return 0

    def is_closed(self, container: ContainerRecord) -> bool:  # noqa: ARG002 (for subclasses)
        """Return whether a container that still counts as running has closed its port."""
        return False

    @property
    def is_under_load(self) -> bool:
        """Whether a wait can grow at any time, so that the next probe cannot be predicted."""
        return False

    def follow_runtime(self) -> None:
        """Handle a change of the containers, or of how they will end."""
