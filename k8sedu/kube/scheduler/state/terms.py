"""Terms of Pod affinity: the Pods that they select, and the topology domain.

Terms work in both directions: the terms of the new Pod select running Pods, and the terms of
running Pods select the new Pod. Without a namespace, a term selects Pods in the namespace of its
own Pod.

Source: kubernetes 1.35, staging/src/k8s.io/kube-scheduler/framework/types.go (AffinityTerm,
getNamespacesFromPodAffinityTerm), pkg/registry/core/pod/strategy.go (matchLabelKeys are added to
the selector when a Pod is created).
"""

from collections.abc import Iterable, Mapping
from functools import lru_cache
from typing import NamedTuple

from k8sedu.kube.api import selectors
from k8sedu.kube.api.objects.affinity import (
    Affinity,
    PodAffinity,
    PodAffinityTerm,
    WeightedPodAffinityTerm,
)
from k8sedu.kube.api.objects.meta import LabelSelector
from k8sedu.kube.api.selectors import NOTHING, Requirement, Selector, SelectorError


class Term(NamedTuple):
    """Selects Pods by labels and namespaces. The topology key is the node label that defines the
    domain.
    """

    topology_key: str
    selector: Selector
    namespaces: tuple[str, ...]
    namespace_selector: Selector | None = None
    """Also selects namespaces by their labels. An empty selector selects all namespaces, and None
    selects no additional ones.
    """
    weight: int = 0

    def matches(
        self, namespace: str, labels: Mapping[str, str], namespace_labels: Mapping[str, str]
    ) -> bool:
        """Return whether the term selects a Pod with these labels, in a namespace with these
        labels.
        """
        in_namespace = namespace in self.namespaces or (
            self.namespace_selector is not None
            and self.namespace_selector.matches(namespace_labels)
        )
        return in_namespace and self.selector.matches(labels)


class Terms(NamedTuple):
    """All terms of one Pod."""

    required_affinity: tuple[Term, ...] = ()
    required_anti_affinity: tuple[Term, ...] = ()
    preferred_affinity: tuple[Term, ...] = ()
    preferred_anti_affinity: tuple[Term, ...] = ()


NO_TERMS = Terms()


def terms_of(
    affinity: Affinity | None,
    namespace: str,
    labels: Mapping[str, str],
    *,
    with_label_keys: bool = True,
) -> Terms:
    """Return the affinity terms of a Pod."""
    if affinity is None or (affinity.pod_affinity is None and affinity.pod_anti_affinity is None):
        return NO_TERMS
    pod_affinity = affinity.pod_affinity or PodAffinity()
    anti_affinity = affinity.pod_anti_affinity or PodAffinity()

    def required(terms: Iterable[PodAffinityTerm]) -> tuple[Term, ...]:
        return tuple(
            _read_term(term, namespace, labels, 0, with_label_keys=with_label_keys)
            for term in terms
        )

    def preferred(terms: Iterable[WeightedPodAffinityTerm]) -> tuple[Term, ...]:
        return tuple(
            _read_term(
                term.pod_affinity_term,
                namespace,
                labels,
                term.weight,
                with_label_keys=with_label_keys,
            )
            for term in terms
        )

    return Terms(
        required_affinity=required(
            pod_affinity.required_during_scheduling_ignored_during_execution
        ),
        required_anti_affinity=required(
            anti_affinity.required_during_scheduling_ignored_during_execution
        ),
        preferred_affinity=preferred(
            pod_affinity.preferred_during_scheduling_ignored_during_execution
        ),
        preferred_anti_affinity=preferred(
            anti_affinity.preferred_during_scheduling_ignored_during_execution
        ),
    )


def _read_term(
    term: PodAffinityTerm,
    namespace: str,
    labels: Mapping[str, str],
    weight: int,
    *,
    with_label_keys: bool,
) -> Term:
    namespaces = tuple(sorted({name or "default" for name in term.namespaces}))
    if not namespaces and term.namespace_selector is None:
        namespaces = (namespace,)
    selector = selector_of(term.label_selector)
    if with_label_keys:
        selector = narrow_selector(selector, term.match_label_keys, labels)
        selector = narrow_selector(selector, term.mismatch_label_keys, labels, operator="NotIn")
    namespace_selector = (
        None if term.namespace_selector is None else selector_of(term.namespace_selector)
    )
    return Term(
        term.topology_key,
        selector,
        namespaces=namespaces,
        namespace_selector=namespace_selector,
        weight=weight,
    )


@lru_cache(maxsize=4096)
def selector_of(found: LabelSelector | None) -> Selector:
    """Return the selector in a manifest; an invalid one selects nothing."""
    try:
        return selectors.of(found)
    except SelectorError:
        return NOTHING


def narrow_selector(
    selector: Selector, keys: Iterable[str], labels: Mapping[str, str], *, operator: str = "In"
) -> Selector:
    """Return the selector, restricted to the Pod's own values of these labels
    (`matchLabelKeys`).
    """
    added = tuple(Requirement(key, operator, (labels[key],)) for key in keys if key in labels)
    return selector._replace(requirements=(*selector.requirements, *added)) if added else selector
