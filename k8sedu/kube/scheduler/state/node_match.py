"""Find the nodes that match a Pod's `nodeSelector`, node affinity and tolerations, for all nodes at
once.

The result does not depend on other Pods. It is cached until a node changes, so it is computed only
once for all Pods of a template.

Source: kubernetes 1.35,
staging/src/k8s.io/component-helpers/scheduling/corev1/nodeaffinity/nodeaffinity.go, helpers.go.
"""

import numpy as np

from k8sedu.kube.api import selectors
from k8sedu.kube.api.matching.node_affinity import required_terms
from k8sedu.kube.api.matching.taints import first_untolerated
from k8sedu.kube.api.objects.affinity import (
    NodeSelector,
    NodeSelectorRequirement,
    NodeSelectorTerm,
    Taint,
    Toleration,
)
from k8sedu.kube.api.objects.pod import PodSpec
from k8sedu.kube.api.selectors import SelectorError
from k8sedu.kube.scheduler.state.table import NodeTable
from k8sedu.kube.scheduler.statuses import Truth

NAME_FIELD = "metadata.name"


def matches_required(table: NodeTable, spec: PodSpec) -> Truth:
    """Return the rows that match a Pod's `nodeSelector` and required node affinity."""
    required = required_terms(spec)
    cache_key = ("required", spec.node_selector, required)
    is_matching: Truth = table.remember(
        cache_key, lambda: _matches_node_selector(table, spec) & matches_selector(table, required)
    )
    return is_matching


def _matches_node_selector(table: NodeTable, spec: PodSpec) -> Truth:
    is_selected = all_rows(table)
    for key, value in spec.node_selector.items():
        is_selected &= table.labels.one_of(key, (value,))[: table.size]
    return is_selected


def all_rows(table: NodeTable) -> Truth:
    """Return every row."""
    return np.ones(table.size, dtype=bool)


def matches_selector(table: NodeTable, selector: NodeSelector | None) -> Truth:
    """Return the rows that match any term. Without a selector, return every row."""
    if selector is None:
        return all_rows(table)
    is_matching = np.zeros(table.size, dtype=bool)
    for term in selector.node_selector_terms:
        is_matching |= matches_term(table, term)
    return is_matching


def matches_term(table: NodeTable, term: NodeSelectorTerm) -> Truth:
    """Return the rows that match all conditions of a term. An empty or invalid term matches
    nothing.
    """
    if not term.match_expressions and not term.match_fields:
        return np.zeros(table.size, dtype=bool)
    is_matching = all_rows(table)
    try:
        for requirement in term.match_fields:
            is_matching &= _matches_field(table, requirement)
        for requirement in term.match_expressions:
            is_matching &= _matches_expression(table, requirement)
    except SelectorError:
        return np.zeros(table.size, dtype=bool)
    return is_matching


def _matches_expression(table: NodeTable, condition: NodeSelectorRequirement) -> Truth:
    requirement = selectors.node_requirement(condition)
    if requirement.operator == "In":
        return table.labels.one_of(requirement.key, requirement.values)[: table.size]
    test = selectors.TESTS[requirement.operator]
    is_matching = table.labels.where(requirement.key, lambda value: test(value, requirement.values))
    return is_matching[: table.size]


def _matches_field(table: NodeTable, condition: NodeSelectorRequirement) -> Truth:
    """Return the rows that match a field condition. Only `metadata.name` with a single value is
    supported.
    """
    if (
        condition.key != NAME_FIELD
        or condition.operator not in {"In", "NotIn"}
        or len(condition.values) != 1
    ):
        raise SelectorError(
            f"got the field {condition.key!r} {condition.operator} {list(condition.values)},"
            f" expected {NAME_FIELD} with In or NotIn and one name"
        )
    (name,) = condition.values
    is_named = np.zeros(table.size, dtype=bool)
    if name in table:
        is_named[table.row(name)] = True
    return is_named if condition.operator == "In" else ~is_named


def tainted_rows(table: NodeTable) -> dict[tuple[Taint, ...], list[int]]:
    """Return list of taints → the rows that have exactly these taints, without untainted rows. Most
    nodes have the same taints, so there are few lists.
    """

    def compute() -> dict[tuple[Taint, ...], list[int]]:
        rows_by_taints: dict[tuple[Taint, ...], list[int]] = {}
        for row in table.rows.tolist():
            taints = table.node_at(row).spec.taints
            if taints:
                rows_by_taints.setdefault(taints, []).append(row)
        return rows_by_taints

    cached: dict[tuple[Taint, ...], list[int]] = table.remember("taints", compute)
    return cached


def tolerated_rows(table: NodeTable, tolerations: tuple[Toleration, ...]) -> Truth:
    """Return the rows whose NoSchedule and NoExecute taints are all tolerated."""

    def compute() -> Truth:
        is_tolerated = all_rows(table)
        for taints, rows in tainted_rows(table).items():
            if first_untolerated(tolerations, taints) is not None:
                is_tolerated[rows] = False
        return is_tolerated

    cached: Truth = table.remember(("bears", tolerations), compute)
    return cached
