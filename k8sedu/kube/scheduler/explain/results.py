"""The result of each plugin for each node in one scheduling cycle, as plain values.

Source: none.
"""

from collections.abc import Mapping
from typing import NamedTuple

from k8sedu.kube.api.objects import Node
from k8sedu.kube.api.objects.affinity import Taint
from k8sedu.kube.scheduler.state.pods import PodInfo
from k8sedu.kube.scheduler.statuses import SUCCESS, Status

type PerNode = Mapping[str, Mapping[str, int]]
"""Plugin → node → number."""


class Contribution(NamedTuple):
    """The weighted score of a plugin for a node, and its average over the feasible nodes."""

    plugin: str
    weighted: int
    average: float

    @property
    def difference(self) -> float:
        """The score minus the average."""
        return self.weighted - self.average


class Results(NamedTuple):
    """All results for one Pod. They are stored by name, so later changes of the cluster do not
    affect them.
    """

    pod: PodInfo
    node: str
    """The chosen node; "" if there is none."""
    message: str
    """The FailedScheduling message of a Pod without a node."""
    profile_name: str
    release: str
    nodes: tuple[str, ...]
    """All nodes."""
    verdicts: Mapping[str, Status]
    """Node → the first rejection, or Success."""
    filters: Mapping[str, Mapping[str, Status]]
    """Node → the result of each filter, whether or not other filters reject the node."""
    skipped_filters: tuple[str, ...]
    pre_filter: Status
    node_names: tuple[str, ...] | None
    """The nodes that PreFilter allows; None for all."""
    feasible: tuple[str, ...]
    """The feasible nodes, in the order of the search."""
    raw: PerNode
    normalized: PerNode
    weighted: PerNode
    weights: Mapping[str, int]
    skipped_scores: tuple[str, ...]
    totals: Mapping[str, int]
    was_scored: bool
    """Whether the scores determined the node. With fewer than two feasible nodes, the scheduler
    does not compute them.
    """
    usage: Mapping[str, Mapping[str, tuple[int, int]]]
    """Node → resource → (requested, allocatable), before this Pod."""
    zones: Mapping[str, str]
    """Node → its zone, "" if it has none."""
    pre_filters: tuple[str, ...] = ()
    """The plugins that ran at PreFilter."""
    pre_scores: tuple[str, ...] = ()
    nominated_node: str = ""
    """The node that preemption nominates."""
    pre_enqueue: Status = SUCCESS
    """The result of PreEnqueue. If it gates the Pod, all other results are hypothetical."""
    residents: Mapping[str, tuple[PodInfo, ...]] = {}
    """Node → the Pods on it, before this Pod."""
    strategy: str = ""
    """The scoring strategy of NodeResourcesFit, such as LeastAllocated."""
    taints: Mapping[str, tuple[Taint, ...]] = {}
    """Node → its taints, if it has any. The scheduler's message does not name them."""
    node_objects: Mapping[str, Node] = {}
    """Node → its object, with the labels that the Pod's rules have tested."""

    @property
    def winners(self) -> tuple[str, ...]:
        """The nodes with the highest total, sorted."""
        highest = max(self.totals.values(), default=0)
        return tuple(sorted(name for name, total in self.totals.items() if total == highest))

    @property
    def ranked(self) -> tuple[str, ...]:
        """The feasible nodes, highest total first. Among nodes with equal totals, the chosen one
        comes first.
        """
        return tuple(sorted(self.totals, key=lambda name: (-self.totals[name], name != self.node)))

    def contributors(self, node: str = "", top: int = 3) -> tuple[Contribution, ...]:
        """Return the plugins that favor a node most, compared with the average of the feasible
        nodes.

        Args:
            node: the chosen node by default.
            top: the number of plugins.
        """
        name = node or self.node
        scores_by_plugin = {
            plugin: scores for plugin, scores in self.weighted.items() if name in scores
        }
        contributions = [
            Contribution(plugin, scores[name], sum(scores.values()) / len(scores))
            for plugin, scores in scores_by_plugin.items()
        ]
        return tuple(sorted(contributions, key=lambda contribution: -contribution.difference)[:top])
