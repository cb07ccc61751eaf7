"""The command `kubectl describe`, and the related objects that it reads for each kind.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/cmd/describe/describe.go,
pkg/describe/describe.go (the describers).
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from typing import Any

from k8sedu.kube.api.errors import CommandError, ForbiddenError, NotFoundError
from k8sedu.kube.api.objects.access import ClusterRole, ClusterRoleBinding, Role, RoleBinding
from k8sedu.kube.api.objects.cluster import Event, Lease, Namespace, Node, Secret
from k8sedu.kube.api.objects.limits import LimitRange, ResourceQuota
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.objects.service import EndpointSlice, NetworkPolicy, Service
from k8sedu.kube.api.objects.workloads import ReplicaSet
from k8sedu.kube.kubectl.call import Call, Note, OutputItem
from k8sedu.kube.kubectl.describe import (
    access,
    autoscaling,
    networking,
    nodes,
    others,
    pods,
    storage,
    workloads,
)
from k8sedu.kube.kubectl.describe.text import Lines, describe_events
from k8sedu.kube.kubectl.discovering import served
from k8sedu.kube.kubectl.tables import align_tabs
from k8sedu.kube.kubectl.targets import (
    find_objects,
    list_controlled_objects,
    list_selected_objects,
    targets,
)

NO_TYPE = (
    'You must specify the type of resource to describe. Use "kubectl api-resources" for a complete'
    " list of supported resources."
)
WITHOUT_EVENTS = (
    ClusterRole,
    ClusterRoleBinding,
    LimitRange,
    Namespace,
    NetworkPolicy,
    ResourceQuota,
    Role,
    RoleBinding,
    Secret,
)
"""Kinds that are described without events."""


def describe(call: Call) -> Iterator[OutputItem]:
    """Describe objects."""
    if not call.words and "filename" not in call.flags:
        raise CommandError(NO_TYPE)
    named_targets = targets(call.words, served(call)) if "filename" not in call.flags else []
    if len({target.cls for target in named_targets}) > 1 and not any(
        "/" in word for word in call.words
    ):
        raise CommandError("you may only specify a single resource type")
    # A target without a name, as in `describe pods`, stands for all selected objects of its kind.
    is_list = bool(named_targets) and not named_targets[0].name
    items = (
        [item for target in named_targets for item in list_selected_objects(call, target.cls)]
        if is_list
        else list(find_objects(call, call.words))
    )
    if is_list and not items:
        in_namespace = f" in {call.namespace} namespace." if call.namespace else ""
        yield Note(f"No resources found{in_namespace}")
    objects = [match for item in items for match in _fall_back_to_prefix(call, item)]
    for index, item in enumerate(objects):
        if isinstance(item, Exception):
            yield item
            continue
        if index > 0:
            yield from ("", "")
        yield from align_tabs([*_describe_object(call, item), *_describe_events(call, item)], gap=2)


def _fall_back_to_prefix(
    call: Call, result: ApiObject | Exception
) -> Sequence[ApiObject | Exception]:
    """Return the object; if none has this name, return all objects whose names start with it."""
    if not isinstance(result, NotFoundError):
        return [result]
    prefix = result.details.get("name", "")
    kinds = (
        {target.cls for target in targets(call.words, served(call))}
        if "filename" not in call.flags
        else set()
    )
    matches = [
        item
        for cls in kinds
        if result.details.get("kind") == cls.RESOURCE
        for item in list_selected_objects(call, cls)
        if item.name.startswith(prefix)
    ]
    return matches or [result]


def _describe_events(call: Call, api_object: ApiObject) -> Lines:
    if isinstance(api_object, WITHOUT_EVENTS):
        return iter(())
    namespace = api_object.namespace if api_object.NAMESPACED else ""
    uids = [api_object.metadata.uid]
    if isinstance(api_object, Node):
        uids.append(api_object.name)  # in its events, a kubelet uses the node's name as the UID
    related: list[Event] = []
    for uid in uids:
        with suppress(ForbiddenError):  # kubectl describes the object without its events
            selector = f"involvedObject.uid={uid}"
            related += call.server.list(Event, namespace=namespace, field_selector=selector).items
    return describe_events(related, call.now_ms)


def _describe_object(call: Call, api_object: Any) -> Lines:
    describer = DESCRIBERS.get(api_object.BUILT_IN)
    return describer(call, api_object) if describer else others.describe_generic_object(api_object)


def _get_or_none(call: Call, cls: type[Any], name: str, namespace: str = "") -> Any:
    """Return an object, or None if it does not exist."""
    try:
        return call.server.get(cls, name, namespace=namespace) if name else None
    except NotFoundError:
        return None


def _describe_node(call: Call, node: Node) -> Lines:
    running = call.server.list(Pod, field_selector=f"spec.nodeName={node.name}").items
    return nodes.describe_node(
        node, _get_or_none(call, Lease, node.name, "kube-node-lease"), running, call.now_ms
    )


def _describe_namespace(call: Call, namespace: Namespace) -> Lines:
    quotas = call.server.list(ResourceQuota, namespace=namespace.name).items
    return others.describe_namespace(
        namespace, quotas, call.server.list(LimitRange, namespace=namespace.name).items
    )


def _list_endpoint_slices(call: Call, name: str, namespace: str) -> Sequence[EndpointSlice]:
    return call.server.list(
        EndpointSlice, namespace=namespace, label_selector=f"kubernetes.io/service-name={name}"
    ).items


def _make_endpoint_lookup(call: Call, namespace: str) -> networking.EndpointLookup:
    """Return a function that finds the addresses behind a port of a Service in this namespace."""

    def look_up(name: str, port: Mapping[str, Any]) -> str:
        try:
            service = call.server.get(Service, name, namespace=namespace)
        except NotFoundError as error:
            return f"<error: {error.message}>"
        port_name = port.get("name")
        port_number = port.get("number")
        matching_names = (
            entry.name
            for entry in service.spec.ports
            if (entry.name and entry.name == port_name) or entry.port == port_number
        )
        return workloads.format_port_endpoints(
            next(matching_names, ""), _list_endpoint_slices(call, name, namespace)
        )

    return look_up


DESCRIBERS: Mapping[str, Callable[[Call, Any], Lines]] = {
    "ClusterRole": lambda _, role: access.describe_role(role),
    "ClusterRoleBinding": lambda _, binding: access.describe_role_binding(binding),
    "ConfigMap": lambda _, config_map: others.describe_config_map(config_map),
    "CronJob": lambda _, cron_job: workloads.describe_cron_job(cron_job),
    "DaemonSet": lambda call, owner: workloads.describe_daemon_set(
        owner, list_controlled_objects(call, Pod, owner)
    ),
    "Deployment": lambda call, owner: workloads.describe_deployment(
        owner, list_controlled_objects(call, ReplicaSet, owner)
    ),
    "EndpointSlice": lambda _, endpoint_slice: networking.describe_endpoint_slice(endpoint_slice),
    "Endpoints": lambda _, endpoints: networking.describe_endpoints(endpoints),
    "HorizontalPodAutoscaler": lambda _, autoscaler: autoscaling.describe_autoscaler(autoscaler),
    "Ingress": lambda call, ingress: networking.describe_ingress(
        ingress, _make_endpoint_lookup(call, ingress.namespace)
    ),
    "IngressClass": lambda _, ingress_class: access.describe_ingress_class(ingress_class),
    "Job": lambda call, job: workloads.describe_job(job, list_controlled_objects(call, Pod, job)),
    "LimitRange": lambda _, limit_range: others.describe_limit_range(limit_range),
    "Namespace": _describe_namespace,
    "NetworkPolicy": lambda _, policy: networking.describe_network_policy(policy),
    "Node": _describe_node,
    "PersistentVolume": lambda call, volume: storage.describe_persistent_volume(
        volume, call.now_ms
    ),
    "PersistentVolumeClaim": lambda call, claim: storage.describe_volume_claim(
        claim, call.server.list(Pod, namespace=claim.namespace).items, call.now_ms
    ),
    "Pod": lambda call, pod: pods.describe_pod(
        pod, _get_or_none(call, Node, pod.spec.node_name), call.now_ms
    ),
    "PodDisruptionBudget": lambda _, budget: others.describe_disruption_budget(budget),
    "PriorityClass": lambda _, priority_class: others.describe_priority_class(priority_class),
    "ReplicaSet": lambda call, owner: workloads.describe_replica_set(
        owner, list_controlled_objects(call, Pod, owner)
    ),
    "ResourceQuota": lambda _, quota: others.describe_quota(quota),
    "Role": lambda _, role: access.describe_role(role),
    "RoleBinding": lambda _, binding: access.describe_role_binding(binding),
    "Secret": lambda _, secret: others.describe_secret(secret),
    "Service": lambda call, service: workloads.describe_service(
        service, _list_endpoint_slices(call, service.name, service.namespace)
    ),
    "ServiceAccount": lambda _, account: others.describe_service_account(account),
    "StatefulSet": lambda call, owner: workloads.describe_stateful_set(
        owner, list_controlled_objects(call, Pod, owner)
    ),
    "StorageClass": lambda _, storage_class: storage.describe_storage_class(storage_class),
}
"""Kind → the function that describes it; all others are shown field by field."""
