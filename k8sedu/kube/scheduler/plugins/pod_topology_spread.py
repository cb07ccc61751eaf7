"""PodTopologySpread: spreads the Pods that match a selector evenly over the values of a node label.

With `DoNotSchedule`, nodes are rejected if their domain would exceed the emptiest domain by more
than `maxSkew` Pods. With `ScheduleAnyway`, fuller domains get a lower score. Keys with many domains
have a higher weight (the logarithm of the number), since their counts are smaller.

Source: kubernetes 1.35, plugins/podtopologyspread/{filtering,scoring}.go.
"""

import math
from collections.abc import Sequence
from typing import ClassVar, NamedTuple

import numpy as np
from numpy.typing import NDArray

from k8sedu.kube.scheduler.plugins.cycle import Cycle
from k8sedu.kube.scheduler.plugins.plugin import Plugin, PreFiltered
from k8sedu.kube.scheduler.plugins.spread_constraints import (
    HOSTNAME,
    Constraint,
    PodTopologySpreadArgs,
    check_defaults,
    constraints_of,
    count_matching_pods,
    have_all_keys,
    included_nodes,
    per_domain,
)
from k8sedu.kube.scheduler.reasons import LABEL_MISSING, UNEVEN
from k8sedu.kube.scheduler.releases import has
from k8sedu.kube.scheduler.state.nodes import Nodes
from k8sedu.kube.scheduler.statuses import (
    MAX_SCORE,
    SKIP,
    SUCCESS,
    Code,
    Ints,
    Rejection,
    Status,
    Truth,
)


class PodTopologySpread(Plugin):
    """Rejects nodes where the spread would be too uneven, and scores the others by their
    evenness.
    """

    NAME: ClassVar[str] = "PodTopologySpread"
    ARGS = PodTopologySpreadArgs

    def check_args(self) -> None:
        """Check the default constraints of the profile. They have no selector, since it is
        determined for each Pod.
        """
        check_defaults(self.args)

    def pre_filter(self, cycle: Cycle) -> PreFiltered:
        """Skip Pods without hard constraints."""
        hard = constraints_of(cycle, self.args, "DoNotSchedule")
        cycle.state[f"{self.name}/hard"] = hard
        return PreFiltered() if hard else PreFiltered(SKIP)

    def filter(self, cycle: Cycle, nodes: Nodes) -> Sequence[Rejection]:
        """Reject nodes for each constraint: those without the label, and those in a domain that is
        too full.
        """
        hard: tuple[Constraint, ...] = cycle.state[f"{self.name}/hard"]
        all_nodes = cycle.all_nodes()
        eligible = have_all_keys(all_nodes, hard)
        passing = np.ones(len(nodes), dtype=bool)
        rejections = []
        for constraint in hard:
            domains = nodes.domain(constraint.topology_key)
            unlabeled = passing & (domains < 0)
            uneven = passing & (domains >= 0)
            uneven &= skew(cycle, constraint, all_nodes, eligible, domains) > constraint.max_skew
            rejections += [
                Rejection(unlabeled, Code.UNRESOLVABLE, LABEL_MISSING),
                Rejection(uneven, Code.UNSCHEDULABLE, UNEVEN),
            ]
            passing = passing & ~unlabeled & ~uneven
        return rejections

    # -- score -------------------------------------------------------------------------------------

    def pre_score(self, cycle: Cycle, nodes: Nodes) -> Status:
        """Skip the score if there are no soft constraints. Otherwise, store which nodes the score
        ignores.
        """
        soft = constraints_of(cycle, self.args, "ScheduleAnyway")
        if not soft:
            return SKIP
        needs_all = (
            bool(cycle.pod.spec.topology_spread_constraints)
            or self.args.defaulting_type != "System"
        )
        ignored = ~have_all_keys(nodes, soft) if needs_all else np.zeros(len(nodes), dtype=bool)
        cycle.state[self.name] = _ScoreState(soft, needs_all, ignored)
        return SUCCESS

    def score(self, cycle: Cycle, nodes: Nodes) -> Ints:
        """Return the weighted number of Pods in the node's domains; a lower number is better."""
        soft: _ScoreState = cycle.state[self.name]
        total = np.zeros(len(nodes))
        for constraint in soft.constraints:
            counts, domain_count = self._count_pods_and_domains(cycle, constraint, nodes, soft)
            # Adding maxSkew - 1 to every node shrinks the relative differences, so a tolerant
            # constraint matters less after normalization.
            cost = counts * math.log(domain_count + 2) + float(constraint.max_skew - 1)
            total = np.where(nodes.has_label(constraint.topology_key), total + cost, total)
        total = np.floor(total + 0.5) if has(self.release, "rounded_spread") else total
        return np.where(soft.ignored, 0, total).astype(np.int64)

    def _count_pods_and_domains(
        self, cycle: Cycle, constraint: Constraint, nodes: Nodes, soft: _ScoreState
    ) -> tuple[Ints, int]:
        """Return the number of Pods in each node's domain, and the number of domains of the
        feasible nodes.
        """
        # Each node is its own domain, so there is nothing to add up.
        if constraint.topology_key == HOSTNAME:
            scored_node_count = len(nodes) - int(soft.ignored.sum())
            return count_matching_pods(cycle, constraint, nodes), scored_node_count
        all_nodes = cycle.everyone
        is_included = included_nodes(cycle, constraint, all_nodes)
        if soft.needs_all:
            is_included &= have_all_keys(all_nodes, soft.constraints)
        domain_count = len(cycle.table.labels.values(constraint.topology_key))
        sums = per_domain(
            all_nodes.domain(constraint.topology_key),
            np.where(is_included, count_matching_pods(cycle, constraint, all_nodes), 0),
            domain_count,
        )
        domains = nodes.domain(constraint.topology_key)
        # `bincount` takes no negative numbers, so the code -1 of a missing label is shifted to 0.
        nodes_per_domain = np.bincount(domains[~soft.ignored] + 1)
        return sums[domains], int(np.count_nonzero(nodes_per_domain))

    def normalize(self, cycle: Cycle, nodes: Nodes, scores: Ints) -> Ints:  # noqa: ARG002 (all normalizers are called alike)
        """Normalize the scores: the emptiest domain gets the highest score; ignored nodes get 0."""
        ignored: Truth = cycle.state[self.name].ignored
        included_scores = scores[~ignored]
        if not len(included_scores):
            return np.zeros_like(scores)
        lowest = int(included_scores.min())
        highest = int(included_scores.max())
        if highest == 0:
            return np.where(ignored, 0, MAX_SCORE)
        return np.where(ignored, 0, MAX_SCORE * (highest + lowest - scores) // highest)


class _ScoreState(NamedTuple):
    """The state that the score keeps for a cycle."""

    constraints: tuple[Constraint, ...]
    needs_all: bool
    """Whether the score ignores nodes that lack one of the topology keys. With the system defaults,
    the score includes such nodes, since the defaults use zones, which a cluster may not have.
    """
    ignored: Truth


class DomainCounts(NamedTuple):
    """What a constraint counts. The arrays have an element for each domain."""

    pods: Ints
    has_nodes: Truth
    minimum: int
    self_match: int
    has_enough_domains: bool


def skew(
    cycle: Cycle,
    constraint: Constraint,
    everyone: Nodes,
    eligible: Truth,
    domains: NDArray[np.int32],
) -> Ints:
    """Return the skew that each domain would have with the new Pod: how many more Pods it has than
    the emptiest domain.

    Args:
        cycle: the scheduling cycle.
        constraint: the constraint.
        everyone: all nodes.
        eligible: the nodes that have all keys.
        domains: the domains to compute.
    """
    counts = count_domains(cycle, constraint, everyone, eligible)
    return counts.pods[domains] + counts.self_match - counts.minimum


def count_domains(
    cycle: Cycle, constraint: Constraint, everyone: Nodes, eligible: Truth
) -> DomainCounts:
    """Return the terms of the skew; the arguments are those of `skew`."""
    is_included = eligible & included_nodes(cycle, constraint, everyone)
    codes = everyone.domain(constraint.topology_key)[is_included]
    size = len(cycle.table.labels.values(constraint.topology_key))
    counts = per_domain(codes, count_matching_pods(cycle, constraint, everyone)[is_included], size)
    has_nodes = np.bincount(codes, minlength=size)[:size] > 0
    # With fewer domains than minDomains, the missing ones count as empty.
    has_enough_domains = int(has_nodes.sum()) >= constraint.min_domains
    minimum = int(counts[:size][has_nodes].min()) if has_enough_domains else 0
    # A Pod that does not match its own selector adds nothing to its domain.
    self_match = int(constraint.selector.matches(cycle.pod.labels))
    return DomainCounts(
        pods=counts,
        has_nodes=has_nodes,
        minimum=minimum,
        self_match=self_match,
        has_enough_domains=has_enough_domains,
    )
