"""NodeName: restricts a Pod with `spec.nodeName` to that node.

Source: kubernetes 1.35, plugins/nodename/node_name.go.
"""

from collections.abc import Sequence
from typing import ClassVar

import numpy as np

from k8sedu.kube.scheduler.plugins.cycle import Cycle
from k8sedu.kube.scheduler.plugins.plugin import Plugin
from k8sedu.kube.scheduler.reasons import OTHER_NODE
from k8sedu.kube.scheduler.state.nodes import Nodes
from k8sedu.kube.scheduler.statuses import Code, Rejection


class NodeName(Plugin):
    """Rejects all nodes except the one in the Pod's spec."""

    NAME: ClassVar[str] = "NodeName"

    def filter(self, cycle: Cycle, nodes: Nodes) -> Sequence[Rejection]:
        """Reject all nodes except `spec.nodeName`, if it is set."""
        node_name = cycle.pod.spec.node_name
        if not node_name:
            return ()
        row = nodes.table.row(node_name) if node_name in nodes.table else -1
        others = np.asarray(nodes.rows != row)
        return [Rejection(others, Code.UNRESOLVABLE, OTHER_NODE)]
