"""SchedulingGates: keeps Pods with a scheduling gate out of the queue.

Source: kubernetes 1.35, plugins/schedulinggates/scheduling_gates.go.
"""

from typing import ClassVar

from k8sedu.kube.scheduler.plugins.plugin import Plugin
from k8sedu.kube.scheduler.state.pods import PodInfo
from k8sedu.kube.scheduler.statuses import SUCCESS, Code, Status


class SchedulingGates(Plugin):
    """Rejects Pods at PreEnqueue until all their gates are removed."""

    NAME: ClassVar[str] = "SchedulingGates"

    def pre_enqueue(self, pod: PodInfo) -> Status:
        """Reject the Pod if it has a gate."""
        gates = [gate.name for gate in pod.spec.scheduling_gates]
        if not gates:
            return SUCCESS
        return Status(
            Code.UNRESOLVABLE, (f"waiting for scheduling gates: [{' '.join(gates)}]",), self.name
        )
