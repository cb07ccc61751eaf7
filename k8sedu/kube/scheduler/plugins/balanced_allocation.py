"""NodeResourcesBalancedAllocation: keeps the utilization of cpu and memory balanced.

If a node's memory is full but half of its CPU is free, that CPU is wasted. This plugin ignores
weights, and missing requests count as 0. Both differ from the strategies of NodeResourcesFit.

Source: kubernetes 1.35 and 1.36, plugins/noderesources/balanced_allocation.go.
"""

from typing import ClassVar, Literal

import numpy as np

from k8sedu.kube.api.fields import Value
from k8sedu.kube.scheduler.plugins import allocation
from k8sedu.kube.scheduler.plugins.cycle import Cycle
from k8sedu.kube.scheduler.plugins.node_resources_fit import (
    CPU_AND_MEMORY,
    ResourceSpec,
    check_weights,
    shares_of,
)
from k8sedu.kube.scheduler.plugins.plugin import Plugin
from k8sedu.kube.scheduler.releases import has
from k8sedu.kube.scheduler.state.nodes import Nodes
from k8sedu.kube.scheduler.statuses import MAX_SCORE, SKIP, SUCCESS, Ints, Status


class NodeResourcesBalancedAllocationArgs(Value):
    """The resources to balance."""

    api_version: str = ""
    kind: Literal["", "NodeResourcesBalancedAllocationArgs"] = ""
    resources: tuple[ResourceSpec, ...] = CPU_AND_MEMORY


class NodeResourcesBalancedAllocation(Plugin):
    """Scores how balanced the utilization would be with the Pod; since 1.36, how that changes."""

    NAME: ClassVar[str] = "NodeResourcesBalancedAllocation"
    ARGS = NodeResourcesBalancedAllocationArgs

    def check_args(self) -> None:
        """Reject weights other than 1, since they would have no effect."""
        check_weights(self.args.resources, "resources", max_weight=1)

    def pre_score(self, cycle: Cycle, nodes: Nodes) -> Status:  # noqa: ARG002 (all plugins are called alike)
        """Skip a Pod without requests, since it does not change the balance."""
        # The best-balanced node would stay the best after each such Pod, and attract all of them.
        has_requests = any(cycle.pod.requests.get(spec.name, 0) for spec in self.args.resources)
        return (
            SUCCESS if has_requests or not has(self.release, "balanced_skips_best_effort") else SKIP
        )

    def score(self, cycle: Cycle, nodes: Nodes) -> Ints:
        """Return the balance with the Pod. Since 1.36, return 75 plus half of its improvement."""
        shares = shares_of(self.args.resources, cycle.pod, nodes, guesses=False)
        with_pod = _score_balance(shares, nodes)
        if not has(self.release, "balance_change"):
            return with_pod
        before = [share._replace(requested=share.requested - share.of_pod) for share in shares]
        improvement: Ints = with_pod - _score_balance(before, nodes)
        half = MAX_SCORE // 2
        return half + (half + improvement) // 2


def _score_balance(shares: list[allocation.Share], nodes: Nodes) -> Ints:
    if not shares:
        return np.full(len(nodes), MAX_SCORE, dtype=np.int64)
    return allocation.balance_score(shares)
