"""NodeAffinity: the node labels that a Pod requires, and those that it prefers.

Source: kubernetes 1.35, plugins/nodeaffinity/node_affinity.go.
"""

from collections.abc import Sequence
from typing import Any, ClassVar, Literal

import numpy as np

from k8sedu.kube.api.fields import Value
from k8sedu.kube.api.matching.node_affinity import required_terms
from k8sedu.kube.api.objects.affinity import NodeAffinity as NodeAffinitySpec
from k8sedu.kube.api.objects.affinity import NodeSelector, NodeSelectorTerm, PreferredSchedulingTerm
from k8sedu.kube.scheduler.plugins.cycle import Cycle
from k8sedu.kube.scheduler.plugins.normalizing import scale_scores
from k8sedu.kube.scheduler.plugins.plugin import Plugin, PreFiltered
from k8sedu.kube.scheduler.reasons import OTHER_LABELS, OTHER_LABELS_OF_PROFILE
from k8sedu.kube.scheduler.state.node_match import (
    NAME_FIELD,
    matches_required,
    matches_selector,
    matches_term,
)
from k8sedu.kube.scheduler.state.nodes import Nodes
from k8sedu.kube.scheduler.state.table import NodeTable
from k8sedu.kube.scheduler.statuses import SKIP, SUCCESS, Code, Ints, Rejection, Status, Truth


class NodeAffinityArgs(Value):
    """A node affinity for every Pod of the profile."""

    api_version: str = ""
    kind: Literal["", "NodeAffinityArgs"] = ""
    added_affinity: NodeAffinitySpec | None = None


class NodeAffinity(Plugin):
    """Rejects nodes by `nodeSelector` and required terms; scores them by the weights of preferred
    terms.
    """

    NAME: ClassVar[str] = "NodeAffinity"
    ARGS = NodeAffinityArgs

    def pre_filter(self, cycle: Cycle) -> PreFiltered:
        """Restrict the search to the nodes that the terms name, if they name any."""
        spec = cycle.pod.spec
        required = required_terms(spec)
        if (
            required is None
            and self._profile_selector() is None
            and not spec.gives("node_selector")
        ):
            return PreFiltered(SKIP)
        # A DaemonSet's Pod names its node in this way, so only that node has to be filtered.
        names = None if required is None else named_nodes(required)
        if names == ():
            return PreFiltered(
                Status(Code.UNRESOLVABLE, ("pod affinity terms conflict",), self.name)
            )
        return PreFiltered(SUCCESS, names)

    def filter(self, cycle: Cycle, nodes: Nodes) -> Sequence[Rejection]:
        """Reject nodes that do not match the affinity: first the affinity in the profile, then the
        Pod's own.
        """
        table = cycle.table
        matches_pod = nodes.pick(matches_required(table, cycle.pod.spec))
        profile_selector = self._profile_selector()
        if profile_selector is None:
            return [Rejection(~matches_pod, Code.UNRESOLVABLE, OTHER_LABELS)]
        matches_profile = nodes.pick(_matching_rows(table, profile_selector))
        return [
            Rejection(
                ~matches_profile,
                Code.UNRESOLVABLE,
                OTHER_LABELS_OF_PROFILE,
            ),
            Rejection(
                matches_profile & ~matches_pod,
                Code.UNRESOLVABLE,
                OTHER_LABELS,
            ),
        ]

    def pre_score(self, cycle: Cycle, nodes: Nodes) -> Status:  # noqa: ARG002 (all plugins are called alike)
        """Skip the score if there are no preferred terms."""
        return SUCCESS if self._preferred_terms(cycle) else SKIP

    def score(self, cycle: Cycle, nodes: Nodes) -> Ints:
        """Return the sum of the weights of the preferred terms that the node matches."""
        preferred = self._preferred_terms(cycle)
        column: Ints = cycle.table.remember(
            ("preferred", preferred), lambda: preference(cycle.table, preferred)
        )
        return nodes.pick(column)

    def normalize(self, cycle: Cycle, nodes: Nodes, scores: Ints) -> Ints:  # noqa: ARG002 (all normalizers are called alike)
        """Normalize the scores: the highest becomes 100."""
        return scale_scores(scores)

    def _profile_selector(self) -> NodeSelector | None:
        added: NodeAffinitySpec | None = self.args.added_affinity
        return added.required_during_scheduling_ignored_during_execution if added else None

    def _preferred_terms(self, cycle: Cycle) -> tuple[PreferredSchedulingTerm, ...]:
        pod_affinity = cycle.pod.spec.affinity and cycle.pod.spec.affinity.node_affinity
        preferences: list[Any] = [
            affinity for affinity in (pod_affinity, self.args.added_affinity) if affinity
        ]
        return tuple(
            term
            for affinity in preferences
            for term in affinity.preferred_during_scheduling_ignored_during_execution
        )


def _matching_rows(table: NodeTable, selector: NodeSelector) -> Truth:
    matching: Truth = table.remember(
        ("selector", selector), lambda: matches_selector(table, selector)
    )
    return matching


def preference(table: NodeTable, preferred: tuple[PreferredSchedulingTerm, ...]) -> Ints:
    """Return the sum of the weights of the terms that each row matches."""
    total = np.zeros(table.size, dtype=np.int64)
    for term in preferred:
        total += term.weight * matches_term(table, term.preference)
    return total


def named_nodes(needed: NodeSelector) -> tuple[str, ...] | None:
    """Return the sorted names of the nodes that the required terms allow; None if a term does not
    restrict the names, or if there are no terms.

    Within a term all conditions must hold, so only names in all of them count. Terms are
    alternatives, so their names are combined.
    """
    nodes: list[str] = []
    for term in needed.node_selector_terms:
        names = _names_in_term(term)
        if names is None:
            return None
        nodes += names
    return tuple(sorted(set(nodes))) if needed.node_selector_terms else None


def _names_in_term(term: NodeSelectorTerm) -> tuple[str, ...] | None:
    conditions = [
        requirement.values
        for requirement in term.match_fields
        if requirement.key == NAME_FIELD and requirement.operator == "In"
    ]
    if not conditions:
        return None
    first, *others = conditions
    return tuple(name for name in first if all(name in other for other in others))
