"""PrioritySort: the order of the queue. Pods with a higher priority come first, then Pods that have
waited longer.

Source: kubernetes 1.35, plugins/queuesort/priority_sort.go.
"""

from typing import ClassVar

from k8sedu.kube.scheduler.plugins.plugin import Plugin
from k8sedu.kube.scheduler.state.pods import PodInfo


class PrioritySort(Plugin):
    """The order of the active queue."""

    NAME: ClassVar[str] = "PrioritySort"

    @staticmethod
    def order(pod: PodInfo, queued_at_us: int) -> tuple[int, int]:
        """Return the sort key of a Pod; smaller keys come first."""
        return (-pod.priority, queued_at_us)
