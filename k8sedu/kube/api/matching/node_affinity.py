"""Which nodes a Pod can run on, according to its `nodeSelector` and required node affinity.

The scheduler checks all nodes at once (`kube.scheduler.state.node_match`). This module checks a
single node. The DaemonSet controller uses it, and so does the scheduler's queue when a node has
changed.

Source: kubernetes 1.35,
staging/src/k8s.io/component-helpers/scheduling/corev1/nodeaffinity/nodeaffinity.go
(GetRequiredNodeAffinity).
"""

from k8sedu.kube.api import selectors
from k8sedu.kube.api.objects.affinity import NodeSelector, NodeSelectorTerm
from k8sedu.kube.api.objects.cluster import Node
from k8sedu.kube.api.objects.pod import Pod, PodSpec
from k8sedu.kube.api.selectors import SelectorError


def required_terms(spec: PodSpec) -> NodeSelector | None:
    """Return the required node affinity of a Pod, or None."""
    affinity = spec.affinity and spec.affinity.node_affinity
    return affinity.required_during_scheduling_ignored_during_execution if affinity else None


def matches_node(pod: Pod, node: Node) -> bool:
    """Return whether the node matches the Pod's node selector and required node affinity.

    >>> node = Node.of({"metadata": {"name": "n1", "labels": {"disk": "ssd"}}})
    >>> [
    ...     matches_node(Pod.of({"spec": {"nodeSelector": {"disk": kind}}}), node)
    ...     for kind in ("ssd", "hdd")
    ... ]
    [True, False]
    """
    if any(node.labels.get(key) != value for key, value in pod.spec.node_selector.items()):
        return False
    required = required_terms(pod.spec)
    return required is None or any(
        _term_matches(term, node) for term in required.node_selector_terms
    )


def _term_matches(term: NodeSelectorTerm, node: Node) -> bool:
    """Return whether the node meets all conditions of a term. An empty or invalid term matches
    nothing.
    """
    if not term.match_expressions and not term.match_fields:
        return False
    try:
        matches_labels = all(
            selectors.node_requirement(expression).matches(node.labels)
            for expression in term.match_expressions
        )
        # The only field that a term can test is the node's name, with In or NotIn.
        return matches_labels and all(
            (node.name in expression.values) == (expression.operator == "In")
            for expression in term.match_fields
        )
    except SelectorError:
        return False
