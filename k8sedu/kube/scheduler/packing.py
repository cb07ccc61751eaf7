"""Use LeastAllocated and MostAllocated as packing policies, on the trace of a real cluster with
GPUs.

The scores use the formulas of the plugins: the average free (or requested) share of cpu and memory,
as a whole percentage. They ignore GPUs, since the default profile scores only cpu and memory; the
experiment shows the effect. Everything else works as in the other policies: a Pod that needs part
of a GPU shares the fullest GPU with enough room. Kubernetes itself assigns only whole GPUs.

Source: kubernetes 1.35, plugins/noderesources/{least_allocated,most_allocated}.go; the experiment:
`k8sedu.workload.packing`.
"""

from collections.abc import Mapping

import numpy as np

from k8sedu.kube.scheduler.plugins.allocation import (
    Formula,
    Share,
    least_allocated,
    most_allocated,
    weighted_mean,
)
from k8sedu.workload.packing.columns import Ints, Kinds, Machines
from k8sedu.workload.packing.policies import FirstBest, Policy


class Allocated(FirstBest):
    """Scores a node by one of the two formulas. Among nodes with equal scores, the first one is
    chosen.

    >>> from k8sedu.workload import Job, Machine, Resources
    >>> from k8sedu.workload.packing.columns import kinds_of
    >>> machines = Machines([Machine("n1", Resources.of(cpu="4", memory="8Gi"))])
    >>> kinds, _ = kinds_of([Job("web", "ann", Resources.of(cpu="1", memory="4Gi"))], machines)
    >>> (
    ...     Allocated(least_allocated).points(machines, kinds, 0).tolist(),
    ...     Allocated(most_allocated).points(machines, kinds, 0).tolist(),
    ... )
    ([62], [37])
    """

    def __init__(self, formula: Formula) -> None:
        self.formula = formula

    def points(self, machines: Machines, kinds: Kinds, place: int) -> Ints:
        """Return the scores of one node for every kind of Pod."""
        capacity = machines.machines[place].capacity
        cpu = _compute_share(capacity.cpu_millicores, int(machines.cpu[place]), kinds.cpu)
        memory = _compute_share(capacity.memory_bytes, int(machines.memory[place]), kinds.memory)
        return weighted_mean([cpu, memory], self.formula)


class LeastAllocated(Allocated):
    """Spread Pods: nodes with lower utilization get a higher score."""

    def __init__(self) -> None:
        super().__init__(least_allocated)


class MostAllocated(Allocated):
    """Pack Pods: nodes with higher utilization get a higher score."""

    def __init__(self) -> None:
        super().__init__(most_allocated)


def _compute_share(allocatable: int, free: int, requests: Ints) -> Share:
    """Return the allocatable and the requested amount of one resource on a node, with one more Pod
    of each kind.
    """
    return Share(np.full_like(requests, allocatable), allocatable - free + requests)


PACKERS: Mapping[str, type[Policy]] = {
    "kube-least-allocated": LeastAllocated,
    "kube-most-allocated": MostAllocated,
}
"""Policies for `k8sedu.workload.packing.run(…, more=PACKERS)`."""
