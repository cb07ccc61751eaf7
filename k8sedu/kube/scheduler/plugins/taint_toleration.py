"""TaintToleration: rejects nodes with taints that the Pod does not tolerate, and prefers nodes with
fewer soft taints.

Source: kubernetes 1.35, plugins/tainttoleration/taint_toleration.go.
"""

from collections.abc import Sequence
from typing import ClassVar

import numpy as np

from k8sedu.kube.api.matching.taints import first_untolerated, tolerates
from k8sedu.kube.api.objects.affinity import Taint, Toleration
from k8sedu.kube.scheduler.plugins.cycle import Cycle
from k8sedu.kube.scheduler.plugins.normalizing import scale_scores
from k8sedu.kube.scheduler.plugins.plugin import Plugin
from k8sedu.kube.scheduler.reasons import HAD_TAINT, HAS_TAINT, TAINTED
from k8sedu.kube.scheduler.releases import has
from k8sedu.kube.scheduler.state.node_match import tainted_rows
from k8sedu.kube.scheduler.state.nodes import Nodes
from k8sedu.kube.scheduler.state.table import NodeTable
from k8sedu.kube.scheduler.statuses import Code, Ints, Rejection, Truth


class TaintToleration(Plugin):
    """Rejects nodes by NoSchedule and NoExecute taints; PreferNoSchedule taints reduce the
    score.
    """

    NAME: ClassVar[str] = "TaintToleration"

    def filter(self, cycle: Cycle, nodes: Nodes) -> Sequence[Rejection]:
        """Reject nodes with a taint that the Pod does not tolerate."""
        reasons = untolerated_rows(cycle.table, cycle.pod.spec.tolerations, self.release)
        return [
            Rejection(nodes.pick(where), Code.UNRESOLVABLE, reason)
            for reason, where in reasons.items()
        ]

    def score(self, cycle: Cycle, nodes: Nodes) -> Ints:
        """Return the number of PreferNoSchedule taints that the Pod does not tolerate."""
        return nodes.pick(soft_taints(cycle.table, cycle.pod.spec.tolerations))

    def normalize(self, cycle: Cycle, nodes: Nodes, scores: Ints) -> Ints:  # noqa: ARG002 (all normalizers are called alike)
        """Normalize the scores: fewer taints are better."""
        return scale_scores(scores, reverse=True)


def untolerated_rows(
    table: NodeTable, tolerations: tuple[Toleration, ...], release: str
) -> dict[str, Truth]:
    """Return reason → the rejected rows. Depending on the release there is one reason for all, or
    one for each first untolerated taint.
    """

    def compute() -> dict[str, Truth]:
        rejected: dict[str, Truth] = {}
        for taints, rows in tainted_rows(table).items():
            taint = first_untolerated(tolerations, taints)
            if taint is not None:
                reason = reason_of(taint, release)
                rejected.setdefault(reason, np.zeros(table.size, dtype=bool))[rows] = True
        return rejected

    rows_by_reason: dict[str, Truth] = table.remember(
        ("untolerated", tolerations, release), compute
    )
    return rows_by_reason


def reason_of(taint: Taint, release: str) -> str:
    """Return the message of a release for an untolerated taint."""
    if has(release, "taints_unnamed"):
        return TAINTED
    if has(release, "untolerated_taint"):
        return HAS_TAINT.format(key=taint.key, value=taint.value)
    return HAD_TAINT.format(key=taint.key, value=taint.value)


def soft_taints(table: NodeTable, tolerations: tuple[Toleration, ...]) -> Ints:
    """Return the number of untolerated PreferNoSchedule taints for each row."""
    # A toleration without an effect applies to all effects.
    soft = tuple(
        toleration for toleration in tolerations if toleration.effect in {"", "PreferNoSchedule"}
    )

    def compute() -> Ints:
        counts = np.zeros(table.size, dtype=np.int64)
        for taints, rows in tainted_rows(table).items():
            counts[rows] = sum(
                taint.effect == "PreferNoSchedule" and not tolerates(soft, taint)
                for taint in taints
            )
        return counts

    taint_counts: Ints = table.remember(("soft taints", soft), compute)
    return taint_counts
