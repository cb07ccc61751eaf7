"""A scheduling cycle: the state that plugins share while one Pod is scheduled.

Source: kubernetes 1.35, staging/src/k8s.io/kube-scheduler/framework/cycle_state.go.
"""

from collections.abc import Mapping
from functools import cached_property
from typing import TYPE_CHECKING, Any

from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.scheduler.state.nodes import Nodes
from k8sedu.kube.scheduler.state.pods import PodInfo, info_of

if TYPE_CHECKING:
    from k8sedu.kube.scheduler.state.cluster import Cluster
    from k8sedu.kube.scheduler.state.table import NodeTable


class Cycle:
    """The Pod, the cluster at the start of the cycle, and the state of the plugins.

    Args:
        pod: the Pod to schedule.
        cluster: all objects except nodes and Pods.
        table: nodes and Pods; the cluster's own table by default.
        release: the release of the scheduler; by default the release of the cluster.
    """

    def __init__(
        self,
        pod: Pod | PodInfo,
        cluster: Cluster,
        table: NodeTable | None = None,
        release: str = "",
    ) -> None:
        self.table = cluster.table if table is None else table
        self.cluster = cluster
        self.release = release or cluster.release
        self.pod = info_of(pod, self.release)
        self.state: dict[str, Any] = {}
        """Data that plugins keep between their calls, by plugin name."""
        self.skipped_filters: set[str] = set()
        self.skipped_scores: set[str] = set()

    @cached_property
    def everyone(self) -> Nodes:
        """All nodes at the start of the cycle. Topology spread and affinity count their Pods."""
        return Nodes(self.table)

    def all_nodes(self) -> Nodes:
        """Return all nodes, with the Pods that the current trial has added or removed."""
        return Nodes(self.table)

    @property
    def namespace_labels(self) -> Mapping[str, str]:
        """The labels of the Pod's namespace."""
        return self.cluster.namespace_labels(self.pod.namespace)
