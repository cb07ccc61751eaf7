"""Warnings of the API server about a valid object, such as a deprecated node label or a
fraction of a byte.

`memory: 512m` is half a byte, a spread constraint without a selector counts no Pods, and nodes lost
the label `beta.kubernetes.io/os` long ago. All of these are valid, but can cause a Pod to run on
the wrong node. So kubectl prints these warnings in addition to "created".

Source: kubernetes, pkg/api/pod/warnings.go, pkg/api/node/util.go.
Left out: fields that do not affect scheduling (removed volume types, host aliases, image pull
secrets, seccomp).
"""

import base64
from collections.abc import Iterable, Iterator, Mapping

from k8sedu.kube.api.kinds import WITH_TEMPLATE
from k8sedu.kube.api.objects import (
    ApiObject,
    CronJob,
    PersistentVolume,
    PersistentVolumeClaim,
    Pod,
    PodSpec,
    Secret,
    Service,
)
from k8sedu.kube.api.objects.affinity import Affinity, NodeSelectorTerm, PodAffinity
from k8sedu.kube.api.objects.pod import EnvVar
from k8sedu.kube.api.objects.service import Ingress, NetworkPolicy
from k8sedu.kube.api.quantity import NANO, Quantity
from k8sedu.kube.validation.affinity_rules import PREFERRED, REQUIRED
from k8sedu.kube.validation.network_rules import CLASS_ANNOTATION, policy_warnings
from k8sedu.kube.validation.service_rules import service_warnings

DEPRECATED: Mapping[str, str] = {
    "beta.kubernetes.io/arch": 'deprecated since v1.14; use "kubernetes.io/arch" instead',
    "beta.kubernetes.io/os": 'deprecated since v1.14; use "kubernetes.io/os" instead',
    "failure-domain.beta.kubernetes.io/region": (
        'deprecated since v1.17; use "topology.kubernetes.io/region" instead'
    ),
    "failure-domain.beta.kubernetes.io/zone": (
        'deprecated since v1.17; use "topology.kubernetes.io/zone" instead'
    ),
    "beta.kubernetes.io/instance-type": (
        'deprecated since v1.17; use "node.kubernetes.io/instance-type" instead'
    ),
    "app.kubernetes.io/created-by": "deprecated since v1.19",
    "scheduler.alpha.kubernetes.io/preferAvoidPods": (
        "deprecated since v1.22; use Taints and Tolerations instead"
    ),
    "node-role.kubernetes.io/master": 'use "node-role.kubernetes.io/control-plane" instead',
}
"""Deprecated node label → the warning about it."""
RECYCLE = (
    "spec.persistentVolumeReclaimPolicy: The Recycle reclaim policy is deprecated. Instead, the"
    " recommended approach is to use dynamic provisioning."
)
OLD_CLASS = (
    f"annotation \"{CLASS_ANNOTATION}\" is deprecated, please use 'spec.ingressClassName' instead"
)
NO_SELECTOR = "a null labelSelector results in matching no pod"


def warnings_of(found: ApiObject) -> list[str]:
    """Return the warnings that kubectl prints when an object is written.

    >>> asked = {"containers": [{"name": "c", "resources": {"requests": {"memory": "512m"}}}]}
    >>> warnings_of(Pod.of({"metadata": {"name": "p"}, "spec": asked}))
    ['spec.containers[0].resources.requests[memory]: fractional byte value "512m" is invalid, must
    be an integer']
    """
    if isinstance(found, Service):
        return list(service_warnings(found))
    if isinstance(found, Pod):
        return list(_check_pod_spec(found.spec, "spec"))
    if isinstance(found, CronJob):
        pod_spec = found.spec.job_template.spec.template.spec
        return list(_check_pod_spec(pod_spec, "spec.jobTemplate.spec.template.spec"))
    template = found.spec.template if isinstance(found, WITH_TEMPLATE) else None
    if template:
        return list(_check_pod_spec(template.spec, "spec.template.spec"))
    return list(_check_other_kinds(found))


def _check_other_kinds(resource: ApiObject) -> Iterator[str]:
    """Yield the warnings about an object without a Pod template."""
    if isinstance(resource, NetworkPolicy):
        yield from policy_warnings(resource)
    elif isinstance(resource, PersistentVolumeClaim):
        yield from _check_fractional_bytes(
            resource.spec.resources.requests, "spec.resources.requests"
        )
    elif isinstance(resource, PersistentVolume):
        if resource.spec.persistent_volume_reclaim_policy == "Recycle":
            yield RECYCLE
    elif isinstance(resource, Ingress):
        if (
            CLASS_ANNOTATION in resource.metadata.annotations
            and resource.spec.ingress_class_name is None
        ):
            yield OLD_CLASS
    elif (
        isinstance(resource, Secret)
        and resource.type == "kubernetes.io/tls"
        and not _has_pem(resource)
    ):
        yield "tls: failed to find any PEM data in certificate input"


def _has_pem(secret: Secret) -> bool:
    try:
        encoded = secret.data.get("tls.crt", "")
        text = secret.string_data.get("tls.crt") or base64.b64decode(encoded).decode("latin-1")
    except ValueError:
        return False
    return "-----BEGIN " in text


def _check_pod_spec(spec: PodSpec, field: str) -> Iterator[str]:
    yield from (
        f"{field}.nodeSelector[{key}]: {DEPRECATED[key]}"
        for key in spec.node_selector
        if key in DEPRECATED
    )
    if spec.affinity is not None:
        yield from _check_node_affinity(spec.affinity, f"{field}.affinity.nodeAffinity")
    for index, constraint in enumerate(spec.topology_spread_constraints):
        path = f"{field}.topologySpreadConstraints[{index}]"
        key = constraint.topology_key
        if key in DEPRECATED:
            yield f"{path}.topologyKey: {key} is {DEPRECATED[key]}"
        if constraint.label_selector is None:
            yield f"{path}.labelSelector: {NO_SELECTOR}"
    for part, containers in (
        ("initContainers", spec.init_containers),
        ("containers", spec.containers),
    ):
        for index, container in enumerate(containers):
            for name, amounts in (
                ("limits", container.resources.limits),
                ("requests", container.resources.requests),
            ):
                yield from _check_fractional_bytes(
                    amounts, f"{field}.{part}[{index}].resources.{name}"
                )
            yield from _check_hidden_variables(container.env, f"{field}.{part}[{index}].env")
    if spec.affinity is not None:
        yield from _check_pod_affinity(spec.affinity.pod_affinity, f"{field}.affinity.podAffinity")
        yield from _check_pod_affinity(
            spec.affinity.pod_anti_affinity, f"{field}.affinity.podAntiAffinity"
        )


def _check_hidden_variables(variables: Iterable[EnvVar], field: str) -> Iterator[str]:
    """Yield warnings about environment variables that hide an earlier definition. A variable that
    extends its own earlier value, as in `PATH=$(PATH):/bin`, is fine.
    """
    names: set[str] = set()
    for index, variable in enumerate(variables):
        if variable.name in names and f"$({variable.name})" not in variable.value:
            yield (
                f'{field}[{index}]: hides previous definition of "{variable.name}", which may be'
                " dropped when using apply"
            )
        names.add(variable.name)


def _check_node_affinity(affinity: Affinity, field: str) -> Iterator[str]:
    node_affinity = affinity.node_affinity
    if not node_affinity:
        return
    if selector := node_affinity.required_during_scheduling_ignored_during_execution:
        required_path = f"{field}.{REQUIRED}.nodeSelectorTerms[{{}}]"
        yield from _check_node_labels(selector.node_selector_terms, required_path)
    preferred = node_affinity.preferred_during_scheduling_ignored_during_execution
    preferred_path = f"{field}.{PREFERRED}[{{}}].preference"
    yield from _check_node_labels((term.preference for term in preferred), preferred_path)


def _check_node_labels(terms: Iterable[NodeSelectorTerm], field: str) -> Iterator[str]:
    """Yield warnings about deprecated node labels. `field` contains `{}` for a term's index."""
    for index, term in enumerate(terms):
        for number, requirement in enumerate(term.match_expressions):
            if requirement.key in DEPRECATED:
                yield (
                    f"{field.format(index)}.matchExpressions[{number}].key: {requirement.key} is"
                    f" {DEPRECATED[requirement.key]}"
                )


def _check_pod_affinity(affinity: PodAffinity | None, field: str) -> Iterator[str]:
    if not affinity:
        return
    for index, term in enumerate(affinity.required_during_scheduling_ignored_during_execution):
        if term.label_selector is None:
            yield f"{field}.{REQUIRED}[{index}].labelSelector: {NO_SELECTOR}"
    for index, weighted in enumerate(affinity.preferred_during_scheduling_ignored_during_execution):
        if weighted.pod_affinity_term.label_selector is None:
            yield f"{field}.{PREFERRED}[{index}].podAffinityTerm.labelSelector: {NO_SELECTOR}"


def _check_fractional_bytes(amounts: Mapping[str, Quantity], field: str) -> Iterator[str]:
    for name in ("memory", "ephemeral-storage", "storage"):
        if name in amounts and amounts[name].nano % NANO:
            yield (
                f'{field}[{name}]: fractional byte value "{amounts[name]}" is invalid, must be an'
                " integer"
            )
