"""DynamicResources: devices that a Pod requests with a ResourceClaim.

Source: kubernetes 1.35, plugins/dynamicresources/dynamicresources.go.
Left out: the claims themselves. Pods without claims are skipped, as in the real plugin. Pods with
claims are rejected with an explanation, since placing them as if they had none would be wrong.
"""

from typing import Any, ClassVar

import numpy as np

from k8sedu.kube.scheduler.plugins.cycle import Cycle
from k8sedu.kube.scheduler.plugins.plugin import Plugin, PostFiltered, PreFiltered
from k8sedu.kube.scheduler.releases import has
from k8sedu.kube.scheduler.state.nodes import Nodes
from k8sedu.kube.scheduler.statuses import SKIP, Code, Ints, Rejection, SchedulerError, Status


class DynamicResources(Plugin):
    """Supports only Pods without claims."""

    NAME: ClassVar[str] = "DynamicResources"

    def pre_filter(self, cycle: Cycle) -> PreFiltered:
        """Skip Pods without claims, and reject the others."""
        if cycle.pod.spec.resource_claims:
            raise SchedulerError(
                f"the Pod {cycle.pod.key} has spec.resourceClaims, which this model does not"
                " support"
            )
        return PreFiltered(SKIP)

    def filter(self, cycle: Cycle, nodes: Nodes) -> list[Rejection]:  # noqa: ARG002 (all filters are called alike)
        """Reject no node. This is never called, since `pre_filter` skips or rejects every Pod."""
        return []

    def post_filter(self, cycle: Cycle, decision: Any) -> PostFiltered:  # noqa: ARG002 (all plugins are called alike)
        """Report that there is no claim to deallocate. Before 1.37, the event of every pending Pod
        contains this message.
        """
        if has(self.release, "claims_unmentioned"):
            return PostFiltered(Status(Code.UNSCHEDULABLE, (), self.name))
        return PostFiltered(Status(Code.UNSCHEDULABLE, ("no new claims to deallocate",), self.name))

    def score(self, cycle: Cycle, nodes: Nodes) -> Ints:  # noqa: ARG002 (all scores are called alike)
        """Return equal scores."""
        return np.zeros(len(nodes), dtype=np.int64)
