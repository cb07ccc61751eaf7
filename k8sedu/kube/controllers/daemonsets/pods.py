"""The Pods of a DaemonSet: which nodes get one, and what it contains.

The controller does not bind its Pods to nodes. It writes the node's name into the Pod's node
affinity, and the scheduler binds the Pod to the only node that matches. So a daemon stays Pending
like any other Pod if its node is full.

The controller also adds tolerations, because a daemon such as a log collector is most useful on a
node that has a problem. That is why cordoned nodes and nodes under memory pressure get daemons, and
why daemons stay on unreachable nodes.

Source: kubernetes 1.35, pkg/controller/daemon/util/daemonset_util.go, daemon_controller.go
(NodeShouldRunDaemonPod).
"""

from typing import Any, NamedTuple

from k8sedu.kube.api.matching.node_affinity import matches_node, required_terms
from k8sedu.kube.api.matching.taints import first_untolerated
from k8sedu.kube.api.objects.affinity import Toleration
from k8sedu.kube.api.objects.cluster import Node
from k8sedu.kube.api.objects.pod import Pod, PodSpec
from k8sedu.kube.api.objects.workloads import DaemonSet
from k8sedu.kube.apiserver.strategy import TEMPLATE_GENERATION
from k8sedu.kube.controllers.runtime.claiming import controller_reference
from k8sedu.kube.controllers.runtime.controller_revisions import POD_REVISION
from k8sedu.trace import Frozen

NEEDS_NO_NETWORK = Toleration(
    key="node.kubernetes.io/network-unavailable", operator="Exists", effect="NoSchedule"
)
"""Daemons in the host network also tolerate this taint: one of them may set up the network.
"""
DAEMON_TOLERATIONS = (
    *(
        Toleration(key=f"node.kubernetes.io/{name}", operator="Exists", effect="NoExecute")
        for name in ("not-ready", "unreachable")
    ),
    *(
        Toleration(key=f"node.kubernetes.io/{name}", operator="Exists", effect="NoSchedule")
        for name in ("disk-pressure", "memory-pressure", "pid-pressure", "unschedulable")
    ),
)
"""Tolerations of every daemon."""
GENERATION = "pod-template-generation"
"""The Pod label that holds the generation of the template."""


class Fit(NamedTuple):
    """Whether a DaemonSet's Pods may run on a node."""

    runs: bool
    """Whether the node gets a Pod if it has none."""
    stays: bool
    """Whether an existing Pod may stay."""


def tolerations_of(spec: PodSpec) -> tuple[Toleration, ...]:
    """Return the tolerations of a daemon: those of the template, and those added to every daemon.

    >>> len(tolerations_of(PodSpec())), len(tolerations_of(PodSpec(host_network=True)))
    (6, 7)
    """
    added = (*DAEMON_TOLERATIONS, NEEDS_NO_NETWORK) if spec.host_network else DAEMON_TOLERATIONS
    replaced = {
        (toleration.key, toleration.operator, toleration.effect, toleration.value)
        for toleration in added
    }
    from_template = (
        toleration
        for toleration in spec.tolerations
        if (toleration.key, toleration.operator, toleration.effect, toleration.value)
        not in replaced
    )
    return (*from_template, *added)


def build_unassigned_daemon(daemon_set: DaemonSet) -> Pod:
    """Return a daemon that is not assigned to a node. It is built once and checked against all
    nodes.
    """
    template = daemon_set.spec.template
    return Pod(
        metadata=template.metadata,
        spec=template.spec.evolve(tolerations=tolerations_of(template.spec)),
    )


def fit(pattern: Pod, node: Node) -> Fit:
    """Return whether a node gets a Pod, and whether an existing one may stay. A `NoSchedule` taint
    keeps new Pods off the node but does not remove existing ones.

    >>> node = Node.of(
    ...     {
    ...         "metadata": {"name": "n1"},
    ...         "spec": {"taints": [{"key": "gpu", "effect": "NoSchedule"}]},
    ...     }
    ... )
    >>> fit(Pod(), node), fit(Pod.of({"spec": {"nodeSelector": {"disk": "ssd"}}}), node)
    (Fit(runs=False, stays=True), Fit(runs=False, stays=False))
    """
    cause = find_mismatch(pattern, node)
    if cause is None:
        return Fit(runs=True, stays=True)
    return Fit(runs=False, stays=cause.is_taint and not cause.is_evicting)


def find_mismatch(pattern: Pod, node: Node) -> Frozen | None:
    """Return why a node gets no Pod: a taint, or the rule that the node does not match.

    >>> find_mismatch(Pod.of({"spec": {"nodeSelector": {"disk": "ssd"}}}), Node())
    Frozen(is_taint=False, rule='disk=ssd')
    """
    if pattern.spec.node_name not in {"", node.name}:
        return Frozen(is_taint=False, rule=f"nodeName={pattern.spec.node_name}")
    if not matches_node(pattern, node):
        return Frozen(is_taint=False, rule=format_node_rule(pattern.spec))
    tolerations = pattern.spec.tolerations
    evicting_taints = [taint for taint in node.spec.taints if taint.effect == "NoExecute"]
    evicting_taint = first_untolerated(tolerations, evicting_taints)
    taint = evicting_taint or first_untolerated(tolerations, node.spec.taints)
    if taint is None:
        return None
    rule = taint.format_as_argument()
    return Frozen(is_taint=True, rule=rule, is_evicting=evicting_taint is not None)


def format_node_rule(spec: PodSpec) -> str:
    """Return a Pod's node selector and required node affinity as one short text."""
    required = required_terms(spec)
    terms = (
        ",".join(
            f"{requirement.key} {requirement.operator} {'|'.join(requirement.values)}".strip()
            for requirement in (*term.match_expressions, *term.match_fields)
        )
        for term in (required.node_selector_terms if required else ())
    )
    labels = (f"{key}={value}" for key, value in spec.node_selector.items())
    return ",".join(filter(None, (*labels, " or ".join(terms))))


def list_tested_labels(spec: PodSpec) -> tuple[str, ...]:
    """Return the keys of the node labels on which a Pod's node selector and affinity depend."""
    required = required_terms(spec)
    terms = required.node_selector_terms if required else ()
    keys = (requirement.key for term in terms for requirement in term.match_expressions)
    return tuple(dict.fromkeys((*spec.node_selector, *keys)))


def node_of(pod: Pod) -> str:
    """Return the node of a Pod. If it is not scheduled, return the node in its affinity, or an
    empty string.
    """
    affinity = required_terms(pod.spec)
    terms = affinity.node_selector_terms if affinity else ()
    fields = (field for term in terms for field in term.match_fields)
    names = (
        requirement.values[0]
        for requirement in fields
        if requirement.key == "metadata.name"
        and requirement.operator == "In"
        and len(requirement.values) == 1
    )
    return pod.spec.node_name or next(names, "")


def new_pod(daemon_set: DaemonSet, revision_hash: str, node: str) -> dict[str, Any]:
    """Return a new Pod for one node; the API server completes its name."""
    daemon = build_unassigned_daemon(daemon_set)
    labels = {**daemon.labels, POD_REVISION: revision_hash}
    if TEMPLATE_GENERATION in daemon_set.metadata.annotations:
        labels[GENERATION] = daemon_set.metadata.annotations[TEMPLATE_GENERATION]
    metadata = {
        "generateName": f"{daemon_set.name}-",
        "namespace": daemon_set.namespace,
        "labels": labels,
        "annotations": dict(daemon.metadata.annotations),
        "ownerReferences": [controller_reference(daemon_set)],
    }
    return {
        "apiVersion": Pod.API_VERSION,
        "kind": Pod.KIND,
        "metadata": metadata,
        "spec": pin_spec_to_node(daemon.spec, node).document(),
    }


def pin_spec_to_node(spec: PodSpec, node: str) -> PodSpec:
    """Return the spec with a node affinity that only this node matches. It replaces all other node
    affinity rules.
    """
    document = spec.document()
    affinity = document.setdefault("affinity", {}).setdefault("nodeAffinity", {})
    requirement = {"key": "metadata.name", "operator": "In", "values": [node]}
    affinity["requiredDuringSchedulingIgnoredDuringExecution"] = {
        "nodeSelectorTerms": [{"matchFields": [requirement]}]
    }
    return PodSpec.of(document)
