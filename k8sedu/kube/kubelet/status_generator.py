"""The generator of a Pod's status, which combines the state of its containers, its probe results,
and the decisions of the kubelet.

Source: kubernetes 1.35, pkg/kubelet/kubelet_pods.go (generateAPIPodStatus).
"""

from collections.abc import Mapping

from k8sedu.kube.api.objects.meta import Condition
from k8sedu.kube.api.objects.pod import Pod, PodStatus
from k8sedu.kube.kubelet.active_deadline import EXCEEDED, deadline_ms
from k8sedu.kube.kubelet.container_status import Failure
from k8sedu.kube.kubelet.observed import Observed
from k8sedu.kube.kubelet.records import ContainerEvent, Finding
from k8sedu.kube.kubelet.resizing import set_resize_condition
from k8sedu.kube.kubelet.status import ContainerHealthLookup, add_status_addresses, status_of
from k8sedu.trace import Frozen


class StatusGenerator:
    """Generates the status of one Pod.

    Args:
        pod_ip: the address of the Pod's sandbox.
        host_ip: the address of the node.
    """

    def __init__(self, pod_ip: str, host_ip: str) -> None:
        self.pod_ip = pod_ip
        self.host_ip = host_ip
        self.failures: dict[str, Failure] = {}
        """Container → why it could not be started."""
        self.resizing: Condition | None = None
        """The progress of a resize."""
        self.eviction: Failure | None = None
        """The reason why the Pod was evicted, if it was."""

    def note_starts(self, failures: Mapping[str, Failure | None]) -> None:
        """Store the result of each attempt to start a container. None means success."""
        for name, failure in failures.items():
            self.failures.pop(name, None)
            if failure is not None:
                self.failures[name] = failure

    def generate(
        self,
        pod: Pod,
        seen: Observed,
        last: PodStatus,
        *,
        health: ContainerHealthLookup,
        now_ms: int,
        is_terminal: bool = False,
    ) -> tuple[PodStatus, list[ContainerEvent]]:
        """Return the status, and an event if the Pod has reached its active deadline.

        Args:
            pod: the Pod, as stored in the API server.
            seen: the actual state, as reported by the runtime.
            last: the previous status.
            health: the results of the probes.
            now_ms: the time.
            is_terminal: whether no container will be restarted.
        """
        events = []
        verdict = self.eviction
        if verdict is None:
            due_ms = deadline_ms(pod, last)
            if due_ms is not None and due_ms <= now_ms:
                verdict = EXCEEDED
                facts = Frozen(deadline_s=pod.spec.active_deadline_seconds)
                finding = Finding("end", "deadline", facts)
                events.append(
                    ContainerEvent("Normal", verdict.reason, "", verdict.message, finding=finding)
                )
        status = status_of(
            pod,
            seen,
            last,
            failures=self.failures,
            health=health,
            is_terminal=is_terminal,
            verdict=verdict,
        )
        has_address = bool(seen.sandboxes) or pod.spec.host_network
        status = add_status_addresses(status, self.pod_ip if has_address else "", self.host_ip)
        return set_resize_condition(status, self.resizing), events
