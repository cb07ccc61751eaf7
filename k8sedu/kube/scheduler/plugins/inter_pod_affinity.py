"""InterPodAffinity: places a Pod near some Pods and away from others. The terms of existing Pods
count, too.

The filter checks three things in order: the Pod's affinity, its anti-affinity, and the
anti-affinity of existing Pods. Evicting Pods cannot satisfy an unmet affinity, but it can help with
the other two.

Scores also use the terms of both sides: the preferred terms of the Pod and of existing Pods. Even
the *required* affinity of existing Pods attracts the Pod a little (`hardPodAffinityWeight`).

Source: kubernetes 1.35, plugins/interpodaffinity/{filtering,scoring,plugin}.go.
"""

from collections.abc import Iterable, Iterator, Sequence
from typing import ClassVar, Literal

import numpy as np

from k8sedu.kube.api.fields import FieldError, Value
from k8sedu.kube.scheduler.plugins.cycle import Cycle
from k8sedu.kube.scheduler.plugins.normalizing import stretch_scores
from k8sedu.kube.scheduler.plugins.plugin import Plugin, PreFiltered
from k8sedu.kube.scheduler.plugins.spread_constraints import per_domain
from k8sedu.kube.scheduler.reasons import (
    AFFINITY_UNMET,
    ANTI_AFFINITY,
    ANTI_AFFINITY_OF_EXISTING_PODS,
)
from k8sedu.kube.scheduler.state.cluster import Cluster
from k8sedu.kube.scheduler.state.neighbors import Condition, ExistingTerm, PodQuery
from k8sedu.kube.scheduler.state.nodes import Nodes
from k8sedu.kube.scheduler.state.terms import Term
from k8sedu.kube.scheduler.statuses import SKIP, SUCCESS, Code, Ints, Rejection, Status, Truth

type ByKey = dict[str, Ints]
"""Topology key → a number per value of that label."""


class InterPodAffinityArgs(Value):
    """The weight of existing Pods' required affinity, and whether their preferred terms are ignored
    for Pods without affinity.
    """

    api_version: str = ""
    kind: Literal["", "InterPodAffinityArgs"] = ""
    hard_pod_affinity_weight: int = 1
    ignore_preferred_terms_of_existing_pods: bool = False


class InterPodAffinity(Plugin):
    """Rejects nodes by the required terms of the Pod and of existing Pods; scores nodes by the
    preferred terms.
    """

    NAME: ClassVar[str] = "InterPodAffinity"
    ARGS = InterPodAffinityArgs

    def check_args(self) -> None:
        """Check that the weight is between 0 and 100."""
        if not 0 <= self.args.hard_pod_affinity_weight <= 100:
            raise FieldError(
                "hardPodAffinityWeight", self.args.hard_pod_affinity_weight, "0 to 100"
            )

    def pre_filter(self, cycle: Cycle) -> PreFiltered:
        """Skip the filter if the Pod has no required terms, and no anti-affinity of an existing Pod
        excludes it.
        """
        terms = cycle.pod.terms
        applies = (
            terms.required_affinity
            or terms.required_anti_affinity
            or any(domains.any() for domains in forbidden_domains(cycle).values())
        )
        return PreFiltered() if applies else PreFiltered(SKIP)

    def filter(self, cycle: Cycle, nodes: Nodes) -> Sequence[Rejection]:
        """Reject nodes by the Pod's affinity, then its anti-affinity, then the anti-affinity of
        existing Pods. The first failed check is the reason.
        """
        terms = cycle.pod.terms
        unmet = has_unmet_affinity(cycle, terms.required_affinity, nodes)
        conflicting = violates_anti_affinity(cycle, terms.required_anti_affinity, nodes) & ~unmet
        # Anti-affinity is symmetric. Otherwise a new Pod could break the rule of a running one.
        forbidden = in_domains(forbidden_domains(cycle), nodes) & ~unmet & ~conflicting
        return [
            Rejection(unmet, Code.UNRESOLVABLE, AFFINITY_UNMET),
            Rejection(conflicting, Code.UNSCHEDULABLE, ANTI_AFFINITY),
            Rejection(forbidden, Code.UNSCHEDULABLE, ANTI_AFFINITY_OF_EXISTING_PODS),
        ]

    def pre_score(self, cycle: Cycle, nodes: Nodes) -> Status:  # noqa: ARG002 (all plugins are called alike)
        """Compute the score of each domain. Skip the score if no term matches any Pod."""
        terms = cycle.pod.terms
        has_preferences = bool(terms.preferred_affinity or terms.preferred_anti_affinity)
        if self.args.ignore_preferred_terms_of_existing_pods and not has_preferences:
            return SKIP
        domain_scores: ByKey = {}
        for key, counts, weight in (
            *preferred_terms_of_pod(cycle),
            *preferred_terms_of_existing_pods(cycle, self.args.hard_pod_affinity_weight),
        ):
            domain_scores[key] = domain_scores.get(key, 0) + weight * counts
        cycle.state[self.name] = domain_scores
        return SUCCESS if domain_scores else SKIP

    def score(self, cycle: Cycle, nodes: Nodes) -> Ints:
        """Return the sum of the scores of the node's domains."""
        total = np.zeros(len(nodes), dtype=np.int64)
        domain_scores: ByKey = cycle.state[self.name]
        for key, values in domain_scores.items():
            total += values[nodes.domain(key)]
        return total

    def normalize(self, cycle: Cycle, nodes: Nodes, scores: Ints) -> Ints:  # noqa: ARG002 (all normalizers are called alike)
        """Normalize the scores: the lowest becomes 0, the highest 100."""
        return stretch_scores(scores)


# -- the Pod's own terms ---------------------------------------------------------------------------


def condition(cluster: Cluster, term: Term) -> Condition:
    """Return the condition for the Pods that a term selects. A namespace selector is resolved to
    existing namespaces; an empty one selects all.
    """
    if term.namespace_selector is None:
        return Condition(term.selector, term.namespaces)
    if not term.namespace_selector.requirements and not term.namespace_selector.selects_nothing:
        return Condition(term.selector)
    return Condition(
        term.selector,
        tuple(sorted({*term.namespaces, *cluster.namespaces(term.namespace_selector)})),
    )


def pods_by_domain(cycle: Cycle, query: PodQuery, key: str) -> Ints:
    """Return the number of matching Pods for each value of a label. The last element is for nodes
    without the label and is 0.
    """
    all_nodes = cycle.all_nodes()
    domain_count = len(cycle.table.labels.values(key))
    counts = per_domain(
        all_nodes.domain(key), all_nodes.pick(cycle.table.neighbours.count(query)), domain_count
    )
    counts[domain_count] = 0
    return counts


def has_unmet_affinity(cycle: Cycle, terms: Sequence[Term], nodes: Nodes) -> Truth:
    """Return the nodes on which a required affinity term is unmet. Only Pods that match *all* terms
    count.

    The first Pod of a group with affinity to itself would wait forever. So a Pod passes if it
    matches its own terms and no other Pod does.
    """
    if not terms:
        return np.zeros(len(nodes), dtype=bool)
    query = PodQuery(tuple(condition(cycle.cluster, term) for term in terms))
    keys = {term.topology_key: None for term in terms}
    counts_by_key = {key: pods_by_domain(cycle, query, key) for key in keys}
    missing = np.zeros(len(nodes), dtype=bool)
    for key in keys:
        missing |= ~nodes.has_label(key)
    has_matches = any(counts.any() for counts in counts_by_key.values())
    is_first = not has_matches and query.matches(cycle.pod.group)
    # Even the first Pod needs a node with all topology keys, or no other Pod could join it.
    return missing if is_first else missing | ~_has_match_for_all_keys(counts_by_key, nodes)


def _has_match_for_all_keys(counts_by_key: ByKey, nodes: Nodes) -> Truth:
    matches = np.ones(len(nodes), dtype=bool)
    for key, counts in counts_by_key.items():
        matches &= counts[nodes.domain(key)] > 0
    return matches


def violates_anti_affinity(cycle: Cycle, terms: Sequence[Term], nodes: Nodes) -> Truth:
    """Return the nodes whose domain has Pods that match a required anti-affinity term."""
    is_matching = np.zeros(len(nodes), dtype=bool)
    for term in terms:
        query = PodQuery((condition(cycle.cluster, term),))
        is_matching |= (
            pods_by_domain(cycle, query, term.topology_key)[nodes.domain(term.topology_key)] > 0
        )
    return is_matching


def preferred_terms_of_pod(cycle: Cycle) -> Iterator[tuple[str, Ints, int]]:
    """Yield (topology key, matching Pods per domain, weight) for each preferred term of the Pod
    that matches any Pod.
    """
    for terms, sign in (
        (cycle.pod.terms.preferred_affinity, 1),
        (cycle.pod.terms.preferred_anti_affinity, -1),
    ):
        for term in terms:
            counts = pods_by_domain(
                cycle, PodQuery((condition(cycle.cluster, term),)), term.topology_key
            )
            if counts.any():
                yield term.topology_key, counts, sign * term.weight


# -- the terms of existing Pods --------------------------------------------------------------------


def forbidden_domains(cycle: Cycle) -> dict[str, Truth]:
    """Return topology key → the label values with Pods whose anti-affinity excludes this Pod."""
    by_topology: dict[str, Truth] = {}
    for existing in _existing_terms(cycle, ("required_anti_affinity",)):
        has_holders = holders_by_domain(cycle, existing) > 0
        by_topology[existing.term.topology_key] = (
            by_topology.get(existing.term.topology_key, False) | has_holders
        )
    return by_topology


def in_domains(domains: dict[str, Truth], nodes: Nodes) -> Truth:
    """Return the nodes that are in any of these domains."""
    is_inside = np.zeros(len(nodes), dtype=bool)
    for key, values in domains.items():
        is_inside |= values[nodes.domain(key)]
    return is_inside


def preferred_terms_of_existing_pods(
    cycle: Cycle, hard_weight: int
) -> Iterator[tuple[str, Ints, int]]:
    """Yield (topology key, Pods per domain, weight) for each preferred term of existing Pods that
    matches this Pod.
    """
    for existing in _existing_terms(
        cycle, ("required_affinity", "preferred_affinity", "preferred_anti_affinity")
    ):
        if existing.kind == "preferred_affinity":
            weight = existing.term.weight
        elif existing.kind == "preferred_anti_affinity":
            weight = -existing.term.weight
        elif hard_weight:
            # A required term has no weight of its own. It does not bind the new Pod either, so it
            # only counts as a preference.
            weight = hard_weight
        else:
            continue
        counts = holders_by_domain(cycle, existing)
        if counts.any():
            yield existing.term.topology_key, counts, weight


def _existing_terms(cycle: Cycle, kinds: Iterable[str]) -> Iterator[ExistingTerm]:
    terms = cycle.table.neighbours.terms_matching(cycle.pod, cycle.namespace_labels)
    return (existing for existing in terms if existing.kind in kinds)


def holders_by_domain(cycle: Cycle, existing: ExistingTerm) -> Ints:
    """Return the number of Pods that have this term, for each value of its topology key. The last
    element is for nodes without the label and is 0.
    """
    count_by_row = cycle.table.neighbours.holders(existing)
    codes = cycle.table.labels.codes(existing.term.topology_key)
    domain_count = len(cycle.table.labels.values(existing.term.topology_key))
    row_indices = np.fromiter(count_by_row, dtype=np.intp, count=len(count_by_row))
    counts = per_domain(
        codes[row_indices],
        np.fromiter(count_by_row.values(), dtype=np.int64, count=len(count_by_row)),
        domain_count,
    )
    counts[domain_count] = 0
    return counts
