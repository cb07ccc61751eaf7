"""Quota usage: the amounts that an object adds to everything that a ResourceQuota can limit.

A Pod uses its requests and limits; a PersistentVolumeClaim uses its size, both in total and for its
storage class; a Service uses its ports. Every object also counts as one of its kind. Finished Pods
count only towards `count/pods`.

If a quota limits cpu or memory, every container must specify it, or the Pod is rejected. According
to a comment in the source, this was a mistake that can no longer be changed.

Source: kubernetes 1.35, pkg/quota/v1/evaluator/core/{pods,persistent_volume_claims,services}.go,
staging/src/k8s.io/apiserver/pkg/quota/v1.
Left out: pods that are stuck long after their grace period; claims that are being expanded;
VolumeAttributesClass.
"""

from collections.abc import Iterable, Iterator, Mapping

from k8sedu.kube.api.kinds import group
from k8sedu.kube.api.objects.affinity import PodAffinityTerm
from k8sedu.kube.api.objects.limits import ResourceQuota, ScopedResourceSelectorRequirement
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.pod import Pod, PodSpec
from k8sedu.kube.api.objects.service import Service
from k8sedu.kube.api.objects.storage import PersistentVolumeClaim
from k8sedu.kube.api.pod_resources import ZERO, Amounts, pod_limits, pod_requests, qos_class
from k8sedu.kube.api.quantity import Quantity
from k8sedu.kube.validation.resource_rules import (
    COUNTED,
    HUGE_PAGES,
    HUGE_PAGES_OF_QUOTA,
    is_extended,
)

ONE = Quantity("1")
COMPUTE = ("cpu", "memory", "ephemeral-storage")
OF_PODS = {
    "pods",
    "count/pods",
    *COMPUTE,
    *(f"{part}.{name}" for part in ("requests", "limits") for name in COMPUTE),
}
OF_CLAIMS = {"persistentvolumeclaims", "count/persistentvolumeclaims", "requests.storage"}
MANDATORY_RESOURCES = (
    "cpu",
    "limits.cpu",
    "limits.memory",
    "memory",
    "requests.cpu",
    "requests.memory",
)
"""The resources that every container must specify if a quota limits them."""
CLASS_SUFFIX = ".storageclass.storage.k8s.io/"


def usage_of(found: ApiObject) -> Amounts:
    """Return the amounts that an object uses, under the names that they have in a quota.

    >>> claim = PersistentVolumeClaim.of(
    ...     {"spec": {"storageClassName": "gold", "resources": {"requests": {"storage": "1Gi"}}}}
    ... )
    >>> {name: str(amount) for name, amount in usage_of(claim).items() if "requests" in name}
    {'requests.storage': '1Gi', 'gold.storageclass.storage.k8s.io/requests.storage': '1Gi'}
    """
    name = type(found).RESOURCE
    api_group = group(type(found))
    count_key = f"count/{name}.{api_group}" if api_group else f"count/{name}"
    used = {count_key: ONE}
    if isinstance(found, Pod):
        if found.status.phase not in {"Succeeded", "Failed"}:
            used |= {"pods": ONE} | _measure_compute_usage(
                pod_requests(found), pod_limits(found.spec)
            )
    elif name in COUNTED:
        used[name] = ONE
    if isinstance(found, PersistentVolumeClaim):
        used |= _measure_storage_usage(found)
    if isinstance(found, Service):
        used |= _measure_service_usage(found)
    return used


def _measure_compute_usage(
    requests: Mapping[str, Quantity], limits: Mapping[str, Quantity]
) -> Amounts:
    """Return requests and limits under the names that a quota uses; `cpu` without a prefix means
    the request.
    """
    used: Amounts = {}
    for name, amount in requests.items():
        if name in COMPUTE or name.startswith(HUGE_PAGES):
            used |= {name: amount, f"requests.{name}": amount}
        elif is_extended(name):
            used[f"requests.{name}"] = amount
    return used | {f"limits.{name}": limits[name] for name in COMPUTE if name in limits}


def _measure_storage_usage(claim: PersistentVolumeClaim) -> Amounts:
    used = {"persistentvolumeclaims": ONE}
    size = claim.spec.resources.requests.get("storage")
    if size is not None:
        used["requests.storage"] = size.round_up(0)
    name = claim.spec.storage_class_name
    if name:
        used |= {f"{name}{CLASS_SUFFIX}{part}": amount for part, amount in used.items()}
    return used


def _measure_service_usage(service: Service) -> Amounts:
    spec = service.spec
    is_load_balancer = spec.type == "LoadBalancer"
    node_ports = len(spec.ports) if is_load_balancer or spec.type == "NodePort" else 0
    if is_load_balancer and spec.allocate_load_balancer_node_ports is False:
        node_ports = sum(1 for port in spec.ports if port.node_port)
    return {
        "services.nodeports": Quantity(node_ports),
        "services.loadbalancers": Quantity(1 if is_load_balancer else 0),
    }


def select_limited_resources(api_object: ApiObject, hard: Iterable[str]) -> tuple[str, ...]:
    """Return the resources of a quota that apply to objects of this kind, whether or not this
    object uses them.
    """
    if isinstance(api_object, Pod):
        return tuple(
            name
            for name in hard
            if name in OF_PODS or name.startswith(HUGE_PAGES_OF_QUOTA) or _is_device(name)
        )
    if isinstance(api_object, PersistentVolumeClaim):
        return tuple(name for name in hard if name in OF_CLAIMS or CLASS_SUFFIX in name)
    usage = usage_of(api_object)
    return tuple(name for name in hard if name in usage)


def _is_device(name: str) -> bool:
    return name.startswith("requests.") and is_extended(name.removeprefix("requests."))


# -- scopes ----------------------------------------------------------------------------------------


def quota_applies_to(quota: ResourceQuota, api_object: ApiObject) -> bool:
    """Return whether a quota applies to this object. All of its scopes must match; scopes only
    match Pods.
    """
    spec = quota.spec
    scopes = [
        ScopedResourceSelectorRequirement.of({"scopeName": name, "operator": "Exists"})
        for name in spec.scopes
    ]
    scopes += spec.scope_selector.match_expressions if spec.scope_selector else ()
    return all(
        isinstance(api_object, Pod) and matches_quota_scope(api_object, scope) for scope in scopes
    )


def matches_quota_scope(pod: Pod, scope: ScopedResourceSelectorRequirement) -> bool:
    """Return whether a scope matches the Pod."""
    name = scope.scope_name
    if name == "PriorityClass":
        class_name = pod.spec.priority_class_name
        return {
            "Exists": bool(class_name),
            "DoesNotExist": not class_name,
            "In": class_name in scope.values,
            "NotIn": class_name not in scope.values,
        }[scope.operator]
    if name in {"Terminating", "NotTerminating"}:
        return (pod.spec.active_deadline_seconds is not None) == (name == "Terminating")
    if name in {"BestEffort", "NotBestEffort"}:
        return (qos_class(pod.spec) == "BestEffort") == (name == "BestEffort")
    return name == "CrossNamespacePodAffinity" and any(
        term.namespaces or term.namespace_selector is not None
        for term in _list_affinity_terms(pod.spec)
    )


def _list_affinity_terms(spec: PodSpec) -> Iterator[PodAffinityTerm]:
    affinity = spec.affinity
    if not affinity:
        return
    for part in (affinity.pod_affinity, affinity.pod_anti_affinity):
        if part is not None:
            yield from part.required_during_scheduling_ignored_during_execution
            yield from (
                preferred.pod_affinity_term
                for preferred in part.preferred_during_scheduling_ignored_during_execution
            )


def find_unspecified_resources(pod: Pod, hard: Iterable[str]) -> dict[str, list[str]]:
    """Return the resources that a quota limits but that some containers do not specify, as resource
    → names of these containers, both sorted.
    """
    mandatory = sorted(set(hard) & set(MANDATORY_RESOURCES))
    # If the Pod has resources of its own, its containers need not specify any.
    if not mandatory or pod.spec.resources is not None:
        return {}
    containers = [*pod.spec.containers, *pod.spec.init_containers]
    amounts_of = {
        container.name: _measure_compute_usage(
            container.resources.requests, container.resources.limits
        )
        for container in containers
    }
    missing = {
        name: sorted(container for container, amounts in amounts_of.items() if name not in amounts)
        for name in mandatory
    }
    return {name: lacking for name, lacking in missing.items() if lacking}


def sum_quota_usage(objects: Iterable[ApiObject], names: Iterable[str]) -> Amounts:
    """Return the total usage of these resources by the objects; 0 if they use none."""
    totals = dict.fromkeys(names, ZERO)
    for item in objects:
        for name, amount in usage_of(item).items():
            if name in totals:
                totals[name] += amount
    return totals
