"""The fields that cause a filter to reject a node.

Filters check all nodes at once and keep no paths, so this module looks at one node afterward.
A `Culprit` is an object and the path of the field at fault. Its third argument, if any, is the path
to show instead if the manifest does not have that field.

A status has no other code for its cause than Kubernetes' message. So whole messages are compared
with the constants in `reasons`, which the plugins use, too.
"""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from k8sedu.kube.api import selectors
from k8sedu.kube.api.culprits import blame_largest, find_unmet, list_containers
from k8sedu.kube.api.errors import Culprit, Missing
from k8sedu.kube.api.matching.node_affinity import matches_node, required_terms
from k8sedu.kube.api.matching.taints import first_untolerated
from k8sedu.kube.api.matching.volume_claims import (
    NO_PROVISIONER,
    class_name,
    is_bound,
    list_mismatches,
)
from k8sedu.kube.api.objects import Node, Pod
from k8sedu.kube.scheduler import reasons
from k8sedu.kube.scheduler.explain.observed_attempt import ObservedAttempt
from k8sedu.kube.scheduler.state.terms import terms_of

REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"


class UnboundClaim(NamedTuple):
    """Why a Pod's claim has no volume."""

    name: str
    culprits: tuple[Culprit, ...]
    missing: Missing | None = None
    volume: str = ""
    """The free volume that comes closest."""
    provisioner: str = ""
    """The program that should have created a volume."""


def list_culprits(
    attempt: ObservedAttempt, node: Node, pods: Sequence[Pod], namespace_labels: Mapping[str, str]
) -> Iterator[Culprit]:
    """Yield the Pod's field and then the node's, or the field of another Pod that repels the Pod.

    `pods` are all those of the cluster, and `namespace_labels` are those of the Pod's namespace.
    """
    status = attempt.explanation.verdicts[node.name]
    pod = attempt.explanation.pod.pod
    for resource in list_scarce(attempt, node.name):
        yield blame_largest(pod, "requests", resource)
        yield Culprit(node, f"status.allocatable.{resource}")
    match status.plugin:
        case "NodeUnschedulable":
            yield Culprit(node, "spec.unschedulable")
        case "NodeAffinity":
            yield from blame_labels(pod, node)
        case "TaintToleration":
            yield from blame_taint(pod, node)
        case "NodePorts":
            yield from _blame_ports(
                pod, [other for other in pods if other.spec.node_name == node.name]
            )
        case "InterPodAffinity" if reasons.ANTI_AFFINITY_OF_EXISTING_PODS in status.reasons:
            for other in pods:
                yield from _blame_repelling_terms(attempt, node, other, namespace_labels)
        case "InterPodAffinity":
            yield from _blame_affinity(pod, status.reasons, pods)
        case "PodTopologySpread":
            yield from _blame_spread(pod, node)


def list_scarce(attempt: ObservedAttempt, node: str) -> list[str]:
    """Return the resources of which a node has too little for the Pod."""
    rejection_reasons = attempt.explanation.verdicts[node].reasons
    requests = attempt.explanation.pod.requests
    return [
        name for name in requests if reasons.INSUFFICIENT.format(resource=name) in rejection_reasons
    ]


def blame_labels(pod: Pod, node: Node) -> Iterator[Culprit]:
    """Yield each condition that a node's labels do not meet, followed by the label."""
    for key, value in pod.spec.node_selector.items():
        if node.labels.get(key) != value:
            yield Culprit(pod, f"spec.nodeSelector.{key}")
            yield Culprit(node, f"metadata.labels.{key}")
    required = required_terms(pod.spec)
    # Check the node affinity on its own, without the nodeSelector.
    if required is None or matches_node(pod.evolve(spec=pod.spec.evolve(node_selector={})), node):
        return
    for term_index, term in enumerate(required.node_selector_terms):
        path = f"spec.affinity.nodeAffinity.{REQUIRED}.nodeSelectorTerms[{term_index}]"
        for index, expression in enumerate(term.match_expressions):
            requirement = selectors.Requirement(
                expression.key, expression.operator, expression.values
            )
            if not requirement.matches(node.labels):
                # If the node has the label, the value is at fault; otherwise the key is.
                part = "values[0]" if expression.values and expression.key in node.labels else "key"
                yield Culprit(pod, f"{path}.matchExpressions[{index}].{part}")
                yield Culprit(node, f"metadata.labels.{expression.key}")


def blame_taint(pod: Pod, node: Node) -> Iterator[Culprit]:
    """Yield the toleration that comes closest to an untolerated taint, and then the taint."""
    taint = first_untolerated(pod.spec.tolerations, node.spec.taints)
    if taint is None:
        return
    keys = [toleration.key for toleration in pod.spec.tolerations]
    # Blame the first toleration's key, unless one has the right key but a wrong value or effect.
    index = 0
    part = "key"
    if taint.key in keys:
        index = keys.index(taint.key)
        part = "value" if pod.spec.tolerations[index].effect in {"", taint.effect} else "effect"
    yield Culprit(pod, f"spec.tolerations[{index}].{part}", f"spec.tolerations[{index}]")
    yield Culprit(node, f"spec.taints[{node.spec.taints.index(taint)}].{part}")


def _blame_ports(pod: Pod, neighbors: Sequence[Pod]) -> Iterator[Culprit]:
    containers = (container for other in neighbors for container in other.spec.containers)
    used_ports = {port.host_port for container in containers for port in container.ports}
    for path, container in list_containers(pod):
        for index, port in enumerate(container.ports):
            if port.host_port and port.host_port in used_ports:
                yield Culprit(pod, f"{path}.ports[{index}].hostPort", "spec.hostNetwork")


def _blame_repelling_terms(
    attempt: ObservedAttempt, node: Node, other: Pod, namespace_labels: Mapping[str, str]
) -> Iterator[Culprit]:
    """Yield the selector of each anti-affinity term with which `other` keeps the Pod off a node."""
    other_node = attempt.objects["Node"].get(other.spec.node_name)
    # The scheduler ignores finished Pods.
    if other_node is None or other.status.phase in {"Succeeded", "Failed"}:
        return
    pod = attempt.explanation.pod.pod
    shared_keys = {key for key, _ in node.labels.items() & other_node.labels.items()}
    affinity: Any = other.spec.affinity
    terms = terms_of(affinity, other.namespace, other.labels).required_anti_affinity
    for index, term in enumerate(terms):
        is_selected = term.matches(pod.namespace, pod.labels, namespace_labels)
        if is_selected and term.topology_key in shared_keys:
            rules = affinity.pod_anti_affinity.required_during_scheduling_ignored_during_execution
            path = f"spec.affinity.podAntiAffinity.{REQUIRED}[{index}].labelSelector"
            fields = [f"{path}.{field}" for field in find_unmet(rules[index].label_selector, {})]
            yield Culprit(other, fields[0] if fields else path, path)


def _blame_affinity(
    pod: Any, rejection_reasons: Sequence[str], pods: Sequence[Pod]
) -> Iterator[Culprit]:
    """Yield the selector field at fault in the Pod's required terms, or else a topology key."""
    is_anti = reasons.ANTI_AFFINITY in rejection_reasons
    kind = "podAntiAffinity" if is_anti else "podAffinity"
    rules = pod.spec.affinity.pod_anti_affinity if is_anti else pod.spec.affinity.pod_affinity
    running_labels = [other.labels for other in pods if other.spec.node_name] or [{}]
    fields = []
    topology_keys = []
    for index, term in enumerate(rules.required_during_scheduling_ignored_during_execution):
        path = f"spec.affinity.{kind}.{REQUIRED}[{index}]"
        # Compare with the running Pod that comes closest to matching the selector.
        unmet = min(
            (find_unmet(term.label_selector, pod_labels) for pod_labels in running_labels), key=len
        )
        if is_anti:
            # Here the fault is a selector that a Pod does meet. Comparing that selector with no
            # labels lists the fields that require a label.
            unmet = {} if unmet else find_unmet(term.label_selector, {})
        fields += [f"{path}.labelSelector.{field}" for field in unmet]
        topology_keys.append(f"{path}.topologyKey")
    yield Culprit(pod, (fields or topology_keys)[0])


def _blame_spread(pod: Pod, node: Node) -> Iterator[Culprit]:
    """Yield the topology keys that the node lacks, or else each strict constraint's maxSkew."""
    strict_keys_by_path = {
        f"spec.topologySpreadConstraints[{index}]": constraint.topology_key
        for index, constraint in enumerate(pod.spec.topology_spread_constraints)
        if constraint.when_unsatisfiable == "DoNotSchedule"
    }
    missing_key_fields = [
        f"{path}.topologyKey" for path, key in strict_keys_by_path.items() if key not in node.labels
    ]
    for field in missing_key_fields or [f"{path}.maxSkew" for path in strict_keys_by_path]:
        yield Culprit(pod, field)


def find_unbound_claim(attempt: ObservedAttempt) -> UnboundClaim | None:
    """Return the Pod's claim that is least likely to get a volume."""
    pod = attempt.explanation.pod.pod
    unbound = []
    for index, volume in enumerate(pod.spec.volumes):
        if volume.persistent_volume_claim is None:
            continue
        name = volume.persistent_volume_claim.claim_name
        claim = attempt.objects["PersistentVolumeClaim"].get(f"{pod.namespace}/{name}")
        if claim is None:
            culprit = Culprit(pod, f"spec.volumes[{index}].persistentVolumeClaim.claimName")
            return UnboundClaim(name, (culprit,), Missing("PersistentVolumeClaim", name))
        if not is_bound(claim):
            unbound.append(_explain_claim(attempt, claim))
    # A claim with a provisioner may still get a volume, so the others come first.
    return min(unbound, key=lambda claim: bool(claim.provisioner), default=None)


def _explain_claim(attempt: ObservedAttempt, claim: Any) -> UnboundClaim:
    """Blame a missing volume, the provisioner, the closest free volume, or else the class."""
    volumes = attempt.objects["PersistentVolume"]
    volume_name = claim.spec.volume_name
    if volume_name and volume_name not in volumes:
        missing = Missing("PersistentVolume", volume_name)
        return UnboundClaim(claim.name, (Culprit(claim, "spec.volumeName"),), missing)
    storage_class_name = class_name(claim)
    storage_class = attempt.objects["StorageClass"].get(storage_class_name)
    class_culprits = (Culprit(claim, "spec.storageClassName", "metadata.name"),)
    # No volume is provisioned for a claim that names or selects one.
    if (
        storage_class
        and storage_class.provisioner != NO_PROVISIONER
        and not (volume_name or claim.spec.selector)
    ):
        return UnboundClaim(claim.name, class_culprits, provisioner=storage_class.provisioner)
    free = (
        [volumes[volume_name]]
        if volume_name
        else [volume for volume in volumes.values() if volume.status.phase != "Bound"]
    )
    if free:
        volume = min(free, key=lambda volume: len(list(list_mismatches(claim, volume))))
        # If the volume matches the claim in every field, its node affinity must be the obstacle.
        claim_field, volume_field = next(list_mismatches(claim, volume), ("", "spec.nodeAffinity"))
        culprits = Culprit(claim, claim_field), Culprit(volume, volume_field, "spec.claimRef")
        return UnboundClaim(claim.name, culprits, volume=volume.name)
    # A class that only links claims to hand-made volumes needs no object.
    is_static = any(
        volume.spec.storage_class_name == storage_class_name for volume in volumes.values()
    )
    if storage_class_name and not storage_class and not is_static:
        return UnboundClaim(claim.name, class_culprits, Missing("StorageClass", storage_class_name))
    return UnboundClaim(claim.name, class_culprits)
