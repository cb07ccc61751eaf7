"""Which Pods seem to be operators, ingress controllers, load balancer controllers or schedulers.

In a real cluster, such a Pod acts on a new Certificate or Ingress. Here its program does not run,
so the object never gets a status, and a learner would look for a mistake in the manifest. The
permissions of a Pod's service account show which kinds it is meant to handle. A second scheduler
is known by the `schedulerName` of the Pods that wait for it. Likewise, no administrator has
prepared the folder of a new PersistentVolume.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from k8sedu.kube.api.errors import CommandError
from k8sedu.kube.api.objects import PersistentVolume
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.objects.service import Service
from k8sedu.kube.apiserver.printing.pod_specs import spec_of
from k8sedu.kube.apiserver.rbac import Access, Attributes, rule_allows, user_of_pod
from k8sedu.kube.apiserver.resources import Resource

IDLE = (
    "this simulation does not run the program of Pod {}, which seems to be the controller of this"
    " {}, so that Pod does not act on it"
)
NO_SCHEDULER = (
    'this simulation cannot run a scheduler in a Pod, so a Pod that waits for "{}" stays Pending'
    " until a client binds it"
)
ASSUMED_PATH = (
    'this simulation assumes that the node has "{}"; a real kubelet does not create this path, and'
    " reports FailedMount without it"
)


def needs_controller(resource: Resource) -> bool:
    """Return whether objects of a resource may need a controller that Kubernetes does not have."""
    return resource.cls.IS_CUSTOM or resource.kind in {"Ingress", "Service"}


def awaits_controller(found: ApiObject) -> bool:
    """Return whether an object of such a resource needs one. Most Services do not."""
    return not isinstance(found, Service) or found.spec.type == "LoadBalancer"


def handled_by(pod: Pod, resources: Iterable[Resource], access: Access) -> list[Resource]:
    """Return the resources that a Pod may watch and update, as their controller does."""
    rules = list(access.rules(user_of_pod(pod), pod.namespace))
    return [resource for resource in resources if _can_control(rules, resource)]


def _can_control(rules: list[Mapping[str, Any]], resource: Resource) -> bool:
    # A rule for all groups, such as an administrator's, says nothing about a program's purpose.
    group_rules = [rule for rule in rules if resource.group in (rule.get("apiGroups") or ())]

    def allows(verb: str, name: str) -> bool:
        return any(
            rule_allows(rule, Attributes(verb, resource.group, name)) for rule in group_rules
        )

    # Many programs change Ingresses, but only an ingress controller writes their status.
    write_targets = [f"{resource.name}/status"]
    if resource.cls.IS_CUSTOM:
        write_targets.append(resource.name)
    may_write = any(allows(verb, name) for verb in ("update", "patch") for name in write_targets)
    return may_write and allows("watch", resource.name)


def controller_warnings(found: ApiObject, resource: Resource, access: Access) -> Iterator[str]:
    """Yield a warning if the controller of a new object is a Pod, whose program does not run, or
    if the object needs a path on a node.
    """
    yield from _warn_about_scheduler(found)
    yield from _warn_about_path(found)
    if not (needs_controller(resource) and awaits_controller(found)):
        return
    by_account: dict[str, Pod] = {}
    for pod in access.server.storage.all(Pod):
        if pod.status.phase in {"Pending", "Running"}:
            by_account.setdefault(user_of_pod(pod).name, pod)
    for pod in by_account.values():
        if handled_by(pod, [resource], access):
            yield IDLE.format(pod.key, found.KIND)
            return


def _warn_about_path(api_object: ApiObject) -> Iterator[str]:
    if not isinstance(api_object, PersistentVolume):
        return
    spec = api_object.spec.document()
    host_path = spec.get("hostPath") or {}
    if spec.get("local"):
        yield ASSUMED_PATH.format(spec["local"].get("path"))
    elif host_path.get("type") and not host_path["type"].endswith("OrCreate"):
        yield ASSUMED_PATH.format(host_path.get("path"))


def _warn_about_scheduler(api_object: ApiObject) -> Iterator[str]:
    try:
        spec = spec_of(api_object)
    except CommandError:  # the object has no Pod template
        return
    if spec.scheduler_name not in {"", "default-scheduler"} and not spec.node_name:
        yield NO_SCHEDULER.format(spec.scheduler_name)
