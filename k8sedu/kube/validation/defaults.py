"""The defaults that the API server fills in.

You write three lines and get thirty back: a restart policy, a grace period, a protocol. The most
important default is easy to miss: a container with a limit but no request gets the limit as its
request, so it reserves the maximum that it may use.

A constant default is the value of a field in the class of the object. This module has the defaults
that depend on other fields. They are filled into documents (plain mappings) before any other check,
so stored objects are complete.

Source: kubernetes 1.35, pkg/apis/core/v1/defaults.go, apps/v1/defaults.go, batch/v1/defaults.go.
Left out: cluster IPs and node ports of Services, which are allocated; service accounts and their
volumes.
"""

from base64 import b64encode
from collections.abc import Callable, Mapping
from copy import deepcopy
from typing import Any, cast

from k8sedu.kube.api.fields import Value, defaults_of
from k8sedu.kube.api.memoize import memoized
from k8sedu.kube.api.objects.autoscaling import HorizontalPodAutoscalerSpec
from k8sedu.kube.api.objects.cluster import PriorityClass
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.service import (
    ClientIpConfig,
    EndpointPort,
    NetworkPolicyPort,
    ServicePort,
    ServiceSpec,
)
from k8sedu.kube.api.objects.storage import (
    PersistentVolumeClaimSpec,
    PersistentVolumeSpec,
    StorageClass,
)
from k8sedu.kube.api.objects.workloads import (
    CronJobSpec,
    DaemonSetSpec,
    DeploymentSpec,
    JobSpec,
    ReplicaSetSpec,
    ReplicationControllerSpec,
    RollingUpdate,
    RollingUpdateDaemonSet,
    RollingUpdateDeployment,
    RollingUpdateStatefulSet,
    StatefulSetSpec,
    UpdateStrategy,
)
from k8sedu.kube.validation.custom_resources import apply_schema_defaults, prune_unknown_fields
from k8sedu.kube.validation.pod_defaults import (
    ensure_mapping,
    fill_constants,
    pod_defaults,
    set_missing,
    template_defaults,
)
from k8sedu.kube.validation.role_rules import RBAC

type Document = dict[str, Any]

FIRST_STATUS: dict[str, Document] = {
    "Namespace": {"phase": "Active"},
    "PersistentVolumeClaim": {"phase": "Pending"},
    "PersistentVolume": {"phase": "Pending"},
    "Service": {"loadBalancer": {}},
}
"""Kind → the status of every new object; a status in the manifest is ignored."""


def with_defaults[ObjectT: ApiObject](found: ObjectT) -> ObjectT:
    """Return the object as the API server would store it.

    >>> from k8sedu.kube.api.objects import Pod
    >>> limited = {"name": "c", "image": "nginx", "resources": {"limits": {"cpu": "1"}}}
    >>> pod = with_defaults(
    ...     Pod.of({"metadata": {"name": "web"}, "spec": {"containers": [limited]}})
    ... )
    >>> (
    ...     pod.spec.restart_policy,
    ...     str(pod.spec.containers[0].resources.requests["cpu"]),
    ...     pod.spec.containers[0].image_pull_policy,
    ... )
    ('Always', '1', 'Always')
    """
    # Only a custom resource has a `SCHEMA`. `BUILT_IN` is the name of a built-in kind.
    if found.SCHEMA:
        known_fields, _ = prune_unknown_fields(found.document(), found.SCHEMA)
        found = type(found).of(apply_schema_defaults(known_fields, found.SCHEMA))
    elif found.BUILT_IN in SPEC_DEFAULTS and isinstance(cast(Any, found).spec, Value):
        found = found.evolve(spec=_complete_spec(cast(Any, found).spec, type(found)))
    elif found.BUILT_IN in DEFAULTS:
        document = found.document()
        fill_in(document, type(found))
        return type(found).of(document)
    if found.namespace or not found.NAMESPACED or not found.KIND:
        return found
    return found.evolve(metadata=found.metadata.evolve(namespace="default"))


@memoized
def _complete_spec(spec: Value, cls: type[ApiObject]) -> Value:
    """Return the spec of an object of this class with all defaults."""
    document = {"spec": spec.document()}
    SPEC_DEFAULTS[cls.BUILT_IN](document)
    return cast(Any, cls.of(document)).spec  # type: ignore[no-any-return]  # each class has its own


def fill_in(document: Document, cls: type[ApiObject]) -> None:
    """Fill the defaults into a document of this class, in place."""
    if cls.BUILT_IN in DEFAULTS:
        DEFAULTS[cls.BUILT_IN](document)
    if cls.NAMESPACED and cls.KIND:
        set_missing(ensure_mapping(document, "metadata"), namespace="default")


def _set_service_defaults(document: Document) -> None:
    spec = ensure_mapping(document, "spec")
    requested_policy = spec.get("internalTrafficPolicy")
    fill_constants(spec, ServiceSpec)
    if spec["type"] == "ExternalName" and not requested_policy:
        # An ExternalName Service is only a DNS alias, so it does not get this default.
        del spec["internalTrafficPolicy"]
    if spec["sessionAffinity"] == "ClientIP":
        spec.setdefault("sessionAffinityConfig", {"clientIP": dict(defaults_of(ClientIpConfig))})
    if spec["type"] in {"NodePort", "LoadBalancer"}:
        set_missing(spec, externalTrafficPolicy="Cluster")
    if spec["type"] == "LoadBalancer":
        set_missing(spec, allocateLoadBalancerNodePorts=True)
    for port in spec.get("ports", []):
        fill_constants(port, ServicePort)
        if port.get("targetPort") in (None, "", 0):
            port["targetPort"] = port.get("port", 0)


def _set_replica_set_defaults(document: Document) -> None:
    spec = ensure_mapping(document, "spec")
    fill_constants(spec, ReplicaSetSpec)
    template_defaults(spec)


def _set_replication_controller_defaults(document: Document) -> None:
    spec = ensure_mapping(document, "spec")
    fill_constants(spec, ReplicationControllerSpec)
    template_defaults(spec)
    labels = (spec["template"].get("metadata") or {}).get("labels")
    if labels and not spec.get("selector"):
        spec["selector"] = dict(labels)
    if labels and not ensure_mapping(document, "metadata").get("labels"):
        document["metadata"]["labels"] = dict(labels)


def _set_deployment_defaults(document: Document) -> None:
    spec = ensure_mapping(document, "spec")
    fill_constants(spec, DeploymentSpec)
    template_defaults(spec)
    _set_strategy_defaults(ensure_mapping(spec, "strategy"), RollingUpdateDeployment)


def _set_strategy_defaults(strategy: Document, rolling: type[RollingUpdate]) -> None:
    fill_constants(strategy, UpdateStrategy)
    if strategy["type"] == "RollingUpdate":
        fill_constants(ensure_mapping(strategy, "rollingUpdate"), rolling)


def _set_stateful_set_defaults(document: Document) -> None:
    spec = ensure_mapping(document, "spec")
    fill_constants(spec, StatefulSetSpec)
    template_defaults(spec)
    set_missing(spec, serviceName="")
    spec.setdefault(
        "persistentVolumeClaimRetentionPolicy", {"whenDeleted": "Retain", "whenScaled": "Retain"}
    )
    strategy = ensure_mapping(spec, "updateStrategy")
    if not strategy.get("type") or strategy.get("rollingUpdate"):
        _set_strategy_defaults(strategy, RollingUpdateStatefulSet)
    for claim in spec.get("volumeClaimTemplates", []):
        set_missing(claim, apiVersion="v1", kind="PersistentVolumeClaim")
        _set_claim_defaults(claim)


def _set_daemon_set_defaults(document: Document) -> None:
    spec = ensure_mapping(document, "spec")
    template_defaults(spec)
    fill_constants(spec, DaemonSetSpec)
    _set_strategy_defaults(ensure_mapping(spec, "updateStrategy"), RollingUpdateDaemonSet)


def _set_job_defaults(document: Document) -> None:
    _set_job_spec_defaults(ensure_mapping(document, "spec"))


def _set_job_spec_defaults(spec: Document) -> None:
    if spec.get("completions") is None and spec.get("parallelism") is None:
        spec.update(completions=1, parallelism=1)
    if spec.get("backoffLimitPerIndex") is not None:
        # The limit for each index takes over, so the Job's own is practically infinite.
        set_missing(spec, backoffLimit=2**31 - 1)
    fill_constants(spec, JobSpec)
    set_missing(
        spec,
        podReplacementPolicy="Failed" if spec.get("podFailurePolicy") else "TerminatingOrFailed",
    )
    template_defaults(spec)


def _set_cron_job_defaults(document: Document) -> None:
    spec = ensure_mapping(document, "spec")
    fill_constants(spec, CronJobSpec)
    template = ensure_mapping(spec, "jobTemplate")
    ensure_mapping(template, "metadata")
    template_defaults(ensure_mapping(template, "spec"))


def _set_claim_defaults(document: Document) -> None:
    fill_constants(ensure_mapping(document, "spec"), PersistentVolumeClaimSpec)
    set_missing(ensure_mapping(document, "status"), **FIRST_STATUS["PersistentVolumeClaim"])


def _set_volume_defaults(document: Document) -> None:
    spec = ensure_mapping(document, "spec")
    fill_constants(spec, PersistentVolumeSpec)
    if isinstance(spec.get("hostPath"), Mapping):
        spec["hostPath"] = {"type": "", **spec["hostPath"]}
    set_missing(ensure_mapping(document, "status"), **FIRST_STATUS["PersistentVolume"])


def _set_storage_class_defaults(document: Document) -> None:
    fill_constants(document, StorageClass)


def _set_limit_range_defaults(document: Document) -> None:
    """Derive missing values for containers: the default limit from the maximum, the default request
    from the default limit or the minimum.
    """
    for item in ensure_mapping(document, "spec").get("limits", []):
        if item.get("type") == "Container":
            default = {**(item.get("max") or {}), **(item.get("default") or {})}
            request = {**(item.get("min") or {}), **default, **(item.get("defaultRequest") or {})}
            if default:
                item["default"] = default
            if request:
                item["defaultRequest"] = request


SCALING_RULES: dict[str, Document] = {
    "scaleUp": {
        "stabilizationWindowSeconds": 0,
        "selectPolicy": "Max",
        "policies": [
            {"type": "Pods", "value": 4, "periodSeconds": 15},
            {"type": "Percent", "value": 100, "periodSeconds": 15},
        ],
    },
    "scaleDown": {
        "selectPolicy": "Max",
        "policies": [{"type": "Percent", "value": 100, "periodSeconds": 15}],
    },
}
"""The default scaling rules of an autoscaler with a `behavior`, for the fields that it omits."""


def _set_autoscaler_defaults(document: Document) -> None:
    spec = ensure_mapping(document, "spec")
    fill_constants(spec, HorizontalPodAutoscalerSpec)
    if not spec.get("metrics"):
        target = {"type": "Utilization", "averageUtilization": 80}
        spec["metrics"] = [{"type": "Resource", "resource": {"name": "cpu", "target": target}}]
    if spec.get("behavior") is not None:
        for direction, rules in SCALING_RULES.items():
            set_missing(ensure_mapping(spec["behavior"], direction), **deepcopy(rules))


def _set_network_policy_defaults(document: Document) -> None:
    """Set the policy types: always Ingress, and Egress only if the policy has egress rules."""
    spec = ensure_mapping(document, "spec")
    spec.setdefault("podSelector", {})
    if not spec.get("policyTypes"):
        spec["policyTypes"] = ["Ingress", "Egress"] if spec.get("egress") else ["Ingress"]
    for direction in ("ingress", "egress"):
        for rule in spec.get(direction, []):
            for port in rule.get("ports", []):
                fill_constants(port, NetworkPolicyPort)


def _set_secret_defaults(document: Document) -> None:
    """Move the plain text in `stringData` into `data`, encoded in Base64."""
    set_missing(document, type="Opaque")
    string_data = document.pop("stringData", None)
    if string_data:
        document["data"] = {
            **document.get("data", {}),
            **{key: b64encode(text.encode()).decode() for key, text in string_data.items()},
        }


def _set_endpoints_defaults(document: Document) -> None:
    for subset in document.get("subsets") or ():
        for port in subset.get("ports") or ():
            set_missing(port, protocol="TCP")


def _set_endpoint_slice_defaults(document: Document) -> None:
    for endpoint in document.get("endpoints", []):
        endpoint.setdefault("conditions", {})
    for port in document.get("ports", []):
        fill_constants(port, EndpointPort)
        port.setdefault("name", "")


def _set_priority_class_defaults(document: Document) -> None:
    fill_constants(document, PriorityClass)


def _set_namespace_defaults(document: Document) -> None:
    spec = ensure_mapping(document, "spec")
    if not spec.get("finalizers"):
        spec["finalizers"] = ["kubernetes"]
    set_missing(ensure_mapping(document, "status"), **FIRST_STATUS["Namespace"])
    name = (document.get("metadata") or {}).get("name")
    if name:
        labels = ensure_mapping(ensure_mapping(document, "metadata"), "labels")
        labels["kubernetes.io/metadata.name"] = name


def _set_node_defaults(document: Document) -> None:
    status = document.get("status") or {}
    if status.get("capacity") and not status.get("allocatable"):
        status["allocatable"] = dict(status["capacity"])


def _set_role_binding_defaults(document: Document) -> None:
    """Set the API groups of the role, and of users and groups."""
    set_missing(ensure_mapping(document, "roleRef"), apiGroup=RBAC)
    for subject in document.get("subjects") or ():
        if subject.get("kind") in {"User", "Group"}:
            set_missing(subject, apiGroup=RBAC)


def _set_webhook_defaults(document: Document) -> None:
    for webhook in document.get("webhooks") or ():
        set_missing(webhook, failurePolicy="Fail", matchPolicy="Equivalent", timeoutSeconds=10)
        webhook.setdefault("namespaceSelector", {})
        webhook.setdefault("objectSelector", {})
        for rule in webhook.get("rules") or ():
            set_missing(rule, scope="*")
        service = (webhook.get("clientConfig") or {}).get("service")
        if service:
            set_missing(service, port=443)
        if document["kind"].startswith("Mutating"):
            set_missing(webhook, reinvocationPolicy="Never")


SPEC_DEFAULTS: dict[str, Callable[[Document], None]] = {
    "Pod": pod_defaults,
    "Service": _set_service_defaults,
    "ReplicaSet": _set_replica_set_defaults,
    "Deployment": _set_deployment_defaults,
    "StatefulSet": _set_stateful_set_defaults,
    "DaemonSet": _set_daemon_set_defaults,
    "Job": _set_job_defaults,
    "CronJob": _set_cron_job_defaults,
    "HorizontalPodAutoscaler": _set_autoscaler_defaults,
    "NetworkPolicy": _set_network_policy_defaults,
}
"""Kind → the function that fills in its defaults, for kinds whose defaults are all in the spec and
depend only on the spec.
"""
DEFAULTS: dict[str, Callable[[Document], None]] = {
    **SPEC_DEFAULTS,
    "ReplicationController": _set_replication_controller_defaults,
    "ValidatingWebhookConfiguration": _set_webhook_defaults,
    "MutatingWebhookConfiguration": _set_webhook_defaults,
    "RoleBinding": _set_role_binding_defaults,
    "ClusterRoleBinding": _set_role_binding_defaults,
    "PersistentVolumeClaim": _set_claim_defaults,
    "PersistentVolume": _set_volume_defaults,
    "StorageClass": _set_storage_class_defaults,
    "PriorityClass": _set_priority_class_defaults,
    "Namespace": _set_namespace_defaults,
    "Node": _set_node_defaults,
    "LimitRange": _set_limit_range_defaults,
    "Secret": _set_secret_defaults,
    "EndpointSlice": _set_endpoint_slice_defaults,
    "Endpoints": _set_endpoints_defaults,
}
"""Kind → the function that fills in its defaults."""
