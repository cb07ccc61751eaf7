"""Validation of affinity: node affinity, and affinity to other Pods.

The parser has already checked that each operator exists. This module checks that the operator and
its values are consistent. `In` without values would match nothing, and `Exists` does not use
values, so the API server rejects both before the scheduler sees the Pod.

Source: kubernetes 1.35, pkg/apis/core/validation/validation.go (validateAffinity and below).
Left out: matchLabelKeys and mismatchLabelKeys.
"""

from collections.abc import Iterator

from k8sedu.kube.api import names
from k8sedu.kube.api.errors import Problem, forbidden, invalid, required
from k8sedu.kube.api.objects import LabelSelector
from k8sedu.kube.api.objects.affinity import (
    Affinity,
    NodeAffinity,
    NodeSelectorRequirement,
    NodeSelectorTerm,
    PodAffinity,
    PodAffinityTerm,
)
from k8sedu.kube.api.objects.meta import LabelSelectorRequirement

type Problems = Iterator[Problem]

REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
PREFERRED = "preferredDuringSchedulingIgnoredDuringExecution"


def affinity_problems(affinity: Affinity, field: str) -> Problems:
    """Yield the errors in a Pod's affinity.

    >>> wish = {
    ...     "weight": 0,
    ...     "preference": {
    ...         "matchExpressions": [{"key": "disktype", "operator": "In", "values": ["ssd"]}]
    ...     },
    ... }
    >>> found = Affinity.of(
    ...     {"nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [wish]}}
    ... )
    >>> [
    ...     problem.sentence.partition(": ")[2]
    ...     for problem in affinity_problems(found, "spec.affinity")
    ... ]
    ['Invalid value: 0: must be in the range 1-100']
    """
    if affinity.node_affinity is not None:
        yield from _validate_node_affinity(affinity.node_affinity, f"{field}.nodeAffinity")
    for name, rules in (
        ("podAffinity", affinity.pod_affinity),
        ("podAntiAffinity", affinity.pod_anti_affinity),
    ):
        if rules is not None:
            yield from _validate_pod_affinity(rules, f"{field}.{name}")


def selector_problems(selector: LabelSelector | None, field: str) -> Problems:
    """Yield the errors in a label selector.

    >>> found = LabelSelector.of({"matchExpressions": [{"key": "app", "operator": "In"}]})
    >>> [problem.sentence for problem in selector_problems(found, "spec.selector")]
    ["spec.selector.matchExpressions[0].values: Required value: must be specified when `operator` is
    'In' or 'NotIn'"]
    """
    if selector is None:
        return
    for key, value in selector.match_labels.items():
        if problem := names.qualified_name_problem(key):
            yield invalid(f"{field}.matchLabels", key, problem)
        if problem := names.label_value_problem(value):
            yield invalid(f"{field}.matchLabels", value, problem)
    for index, requirement in enumerate(selector.match_expressions):
        path = f"{field}.matchExpressions[{index}]"
        yield from _validate_operator_values(requirement, path)
        if problem := names.qualified_name_problem(requirement.key):
            yield invalid(f"{path}.key", requirement.key, problem)
        for number, value in enumerate(requirement.values):
            if problem := names.label_value_problem(value):
                yield invalid(f"{path}.values[{number}]", value, problem)


def _validate_weight(weight: int, field: str) -> Problems:
    if not 1 <= weight <= 100:
        yield invalid(f"{field}.weight", weight, "must be in the range 1-100")


def _validate_node_affinity(affinity: NodeAffinity, field: str) -> Problems:
    required_selector = affinity.required_during_scheduling_ignored_during_execution
    if required_selector is not None:
        yield from node_terms_problems(required_selector.node_selector_terms, f"{field}.{REQUIRED}")
    for index, weighted in enumerate(affinity.preferred_during_scheduling_ignored_during_execution):
        yield from _validate_weight(weighted.weight, f"{field}.{PREFERRED}[{index}]")
        yield from _validate_node_term(
            weighted.preference, f"{field}.{PREFERRED}[{index}].preference"
        )


def node_terms_problems(terms: tuple[NodeSelectorTerm, ...], field: str) -> Problems:
    """Yield the errors in the required node affinity of a Pod or a volume."""
    if not terms:
        yield required(f"{field}.nodeSelectorTerms", "must have at least one node selector term")
    for index, term in enumerate(terms):
        yield from _validate_node_term(term, f"{field}.nodeSelectorTerms[{index}]")


def _validate_node_term(term: NodeSelectorTerm, field: str) -> Problems:
    for index, requirement in enumerate(term.match_expressions):
        yield from _validate_operator_values(requirement, f"{field}.matchExpressions[{index}]")
        if problem := names.qualified_name_problem(requirement.key):
            yield invalid(f"{field}.matchExpressions[{index}].key", requirement.key, problem)
    for index, requirement in enumerate(term.match_fields):
        path = f"{field}.matchFields[{index}]"
        if len(requirement.values) != 1:
            yield required(
                f"{path}.values",
                "must be only one value when `operator` is 'In' or 'NotIn' for node field selector",
            )
        if requirement.key != "metadata.name":
            yield invalid(f"{path}.key", requirement.key, "not a valid field selector key")


def _validate_operator_values(
    requirement: NodeSelectorRequirement | LabelSelectorRequirement, field: str
) -> Problems:
    """Yield an error if the operator does not accept these values."""
    if requirement.operator in {"In", "NotIn"} and not requirement.values:
        yield required(f"{field}.values", "must be specified when `operator` is 'In' or 'NotIn'")
    elif requirement.operator in {"Exists", "DoesNotExist"} and requirement.values:
        yield forbidden(
            f"{field}.values", "may not be specified when `operator` is 'Exists' or 'DoesNotExist'"
        )
    elif requirement.operator in {"Gt", "Lt"} and len(requirement.values) != 1:
        yield required(
            f"{field}.values", "must be specified single value when `operator` is 'Lt' or 'Gt'"
        )


def _validate_pod_affinity(affinity: PodAffinity, field: str) -> Problems:
    for index, term in enumerate(affinity.required_during_scheduling_ignored_during_execution):
        yield from _validate_pod_term(term, f"{field}.{REQUIRED}[{index}]")
    for index, weighted in enumerate(affinity.preferred_during_scheduling_ignored_during_execution):
        yield from _validate_weight(weighted.weight, f"{field}.{PREFERRED}[{index}]")
        yield from _validate_pod_term(
            weighted.pod_affinity_term, f"{field}.{PREFERRED}[{index}].podAffinityTerm"
        )


def _validate_pod_term(term: PodAffinityTerm, field: str) -> Problems:
    yield from selector_problems(term.label_selector, f"{field}.labelSelector")
    yield from selector_problems(term.namespace_selector, f"{field}.namespaceSelector")
    if not term.topology_key:
        yield required(f"{field}.topologyKey", "can not be empty")
    elif problem := names.qualified_name_problem(term.topology_key):
        yield invalid(f"{field}.topologyKey", term.topology_key, problem)
