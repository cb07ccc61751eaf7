"""NodeUnschedulable: keeps new Pods off cordoned nodes.

Source: kubernetes 1.35, plugins/nodeunschedulable/node_unschedulable.go.
"""

from collections.abc import Sequence
from typing import ClassVar

from k8sedu.kube.api.matching.taints import tolerates
from k8sedu.kube.api.objects.affinity import Taint
from k8sedu.kube.scheduler.plugins.cycle import Cycle
from k8sedu.kube.scheduler.plugins.plugin import Plugin
from k8sedu.kube.scheduler.reasons import CORDONED
from k8sedu.kube.scheduler.state.nodes import Nodes
from k8sedu.kube.scheduler.statuses import Code, Rejection

CORDON = Taint(key="node.kubernetes.io/unschedulable", effect="NoSchedule")


class NodeUnschedulable(Plugin):
    """Rejects nodes with `spec.unschedulable`, unless the Pod tolerates the taint of that name."""

    NAME: ClassVar[str] = "NodeUnschedulable"

    def filter(self, cycle: Cycle, nodes: Nodes) -> Sequence[Rejection]:
        """Reject cordoned nodes."""
        cordoned = nodes.unschedulable
        if not cordoned.any() or tolerates(cycle.pod.spec.tolerations, CORDON):
            return ()
        return [Rejection(cordoned, Code.UNRESOLVABLE, CORDONED)]
