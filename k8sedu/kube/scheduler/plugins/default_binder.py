"""DefaultBinder: writes the Pod's node to the API server. In this model the caller of the scheduler
does that.

Source: kubernetes 1.35, plugins/defaultbinder/default_binder.go.
"""

from typing import ClassVar

from k8sedu.kube.scheduler.plugins.cycle import Cycle
from k8sedu.kube.scheduler.plugins.plugin import Plugin
from k8sedu.kube.scheduler.statuses import SUCCESS, Status


class DefaultBinder(Plugin):
    """Binds every Pod that no other plugin has bound: it stores the node's name in
    `cycle.state["DefaultBinder"]`.
    """

    NAME: ClassVar[str] = "DefaultBinder"

    def bind(self, cycle: Cycle, node_name: str) -> Status:
        """Bind the Pod to the node."""
        cycle.state[self.name] = node_name
        return SUCCESS
