"""DefaultPreemption: evicts lower-priority Pods if a Pod fits on no node.

Source: kubernetes 1.35, plugins/defaultpreemption/default_preemption.go.
"""

from collections.abc import Callable, Sequence
from typing import Any, ClassVar

import numpy as np

from k8sedu.kube.api.fields import Value
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.scheduler.plugins.cycle import Cycle
from k8sedu.kube.scheduler.plugins.plugin import Plugin, PostFiltered
from k8sedu.kube.scheduler.preemption.candidates import candidates_wanted
from k8sedu.kube.scheduler.preemption.evaluator import FitsAll, preempt
from k8sedu.kube.scheduler.releases import has
from k8sedu.kube.scheduler.state.nodes import Nodes
from k8sedu.kube.scheduler.statuses import SUCCESS, Status

PREEMPTING = (
    "preemption: found a potential placement for pod on node {node}, preempting {count} victims"
)
"""The message since Kubernetes 1.37, which says "victims" even for one."""

NODE_LOCAL_FILTERS = frozenset(
    {
        "NodeUnschedulable",
        "NodeName",
        "TaintToleration",
        "NodeAffinity",
        "NodePorts",
        "NodeResourcesFit",
    }
)
"""Filters whose result for a node does not depend on the Pods of other nodes. All other filters run
node by node.
"""


class DefaultPreemptionArgs(Value):
    """How many candidates are enough: a percentage of the nodes, and a minimum number."""

    api_version: str = ""
    kind: str = ""
    min_candidate_nodes_percentage: int = 10
    min_candidate_nodes_absolute: int = 100


class DefaultPreemption(Plugin):
    """Looks for victims. To protect Pods from preemption, override `is_eligible` in a subclass."""

    NAME: ClassVar[str] = "DefaultPreemption"
    ARGS = DefaultPreemptionArgs

    def is_eligible(self, victim: Pod, preemptor: Pod) -> bool:  # noqa: ARG002 (for subclasses)
        """Return whether this Pod of lower priority may be a victim. By default, every Pod of lower
        priority may be one.
        """
        return True

    def post_filter(self, cycle: Cycle, decision: Any) -> PostFiltered:
        """Find a node and its victims. Every step of the search is stored in the state of the
        cycle, under the plugin's name.
        """
        pod = cycle.pod.pod
        statuses = decision.diagnosis.statuses()
        budgets = cycle.cluster.all("PodDisruptionBudget")
        offset = cycle.state.get(f"{self.NAME}.offset", 0)
        result = preempt(
            cycle.table,
            pod,
            statuses,
            budgets,
            lambda node: self._filter_node(cycle, decision, node),
            wanted=self._count_candidates_to_find,
            offset=offset,
            eligible=lambda victim: self.is_eligible(victim, pod),
            fits_all=self._make_batch_filter(cycle, decision),
        )
        cycle.state[self.NAME] = result
        reasons = (result.message,) if result.message else ()
        if result.victims and has(self.release, "preemption_reported"):
            reasons = (PREEMPTING.format(node=result.nominated_node, count=len(result.victims)),)
        return PostFiltered(
            result.status._replace(reasons=reasons, plugin=self.NAME),
            result.nominated_node,
            result.victims,
        )

    def _count_candidates_to_find(self, nodes: int) -> int:
        args = self.args
        return candidates_wanted(
            nodes,
            percentage=args.min_candidate_nodes_percentage,
            absolute=args.min_candidate_nodes_absolute,
        )

    @staticmethod
    def _make_batch_filter(cycle: Cycle, decision: Any) -> FitsAll | None:
        """Return a function that runs the filters on many nodes in one pass; None if a filter may
        depend on Pods of other nodes.
        """
        framework = decision.framework
        active_filters = [
            plugin.name
            for plugin in framework.at("filter")
            if plugin.name not in cycle.skipped_filters
        ]
        if any(name not in NODE_LOCAL_FILTERS for name in active_filters):
            return None

        def fits_all(names: Sequence[str]) -> list[Status]:
            if not names:
                return []
            rows = np.array([cycle.table.row(name) for name in names], dtype=np.intp)
            nominated = {
                name: decision.nominated[name] for name in names if name in decision.nominated
            }
            filtered = framework.filter(cycle, Nodes(cycle.table, rows), nominated)
            return [filtered.status(index) for index in range(len(names))]

        return fits_all

    @staticmethod
    def _filter_node(cycle: Cycle, decision: Any, node: str) -> Status:
        """Run the filters on a node, with and without the Pods nominated to it."""
        nominated = [
            pod for pod in decision.nominated.get(node, ()) if pod.key != cycle.pod.pod.key
        ]
        passes: Callable[[Cycle, str], Status] = decision.framework.passes
        with cycle.table.trial() as trial:
            for pod in nominated:
                trial.add_pod(pod, node)
            status = passes(cycle, node) if nominated else SUCCESS
        # The nominated Pods may never arrive, so the Pod must not depend on them for its affinity.
        return passes(cycle, node) if status.is_success else status
