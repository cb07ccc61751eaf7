"""NodePorts: only one Pod can use a host port of a node.

Source: kubernetes 1.35, plugins/nodeports/node_ports.go.
"""

from collections.abc import Sequence
from typing import ClassVar

import numpy as np

from k8sedu.kube.scheduler.plugins.cycle import Cycle
from k8sedu.kube.scheduler.plugins.plugin import Plugin, PreFiltered
from k8sedu.kube.scheduler.reasons import PORT_TAKEN
from k8sedu.kube.scheduler.state.nodes import Nodes
from k8sedu.kube.scheduler.statuses import SKIP, Code, Rejection


class NodePorts(Plugin):
    """Rejects nodes where a host port of the Pod is in use: same protocol and number, and the same
    address, or a Pod that uses all addresses.
    """

    NAME: ClassVar[str] = "NodePorts"

    def pre_filter(self, cycle: Cycle) -> PreFiltered:
        """Skip Pods without host ports."""
        return PreFiltered() if cycle.pod.amounts.ports else PreFiltered(SKIP)

    def filter(self, cycle: Cycle, nodes: Nodes) -> Sequence[Rejection]:
        """Reject nodes where a port is in use."""
        has_conflict = np.zeros(cycle.table.size, dtype=bool)
        for port in cycle.pod.amounts.ports:
            has_conflict[list(cycle.table.occupancy.rows_with(port))] = True
        return [
            Rejection(
                nodes.pick(has_conflict),
                Code.UNSCHEDULABLE,
                PORT_TAKEN,
            )
        ]
