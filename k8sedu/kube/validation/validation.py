"""Validation: names, required fields, consistent values, and immutable fields.

The parser checks the type of a value; validation checks that the value makes sense. All errors are
collected and reported together with their fields, so that you can fix them all at once.

Source: kubernetes 1.35, pkg/apis/core/validation/validation.go, pkg/apis/apps/validation,
pkg/apis/batch/validation, pkg/apis/policy.
Left out: rules for fields that no model here uses.
"""

import json
import re
from collections.abc import Callable
from typing import cast

from k8sedu.kube.api import names
from k8sedu.kube.api.errors import IMMUTABLE, Problem, forbidden, invalid, required, unsupported
from k8sedu.kube.api.fields import to_go_fields
from k8sedu.kube.api.objects import (
    ApiObject,
    ConfigMap,
    CronJob,
    DaemonSet,
    Deployment,
    Endpoints,
    EndpointSlice,
    HorizontalPodAutoscaler,
    IntOrString,
    Job,
    LabelSelector,
    LimitRange,
    Namespace,
    Node,
    ObjectMeta,
    PersistentVolume,
    PersistentVolumeClaim,
    Pod,
    PodDisruptionBudget,
    PriorityClass,
    ReplicaSet,
    ReplicationController,
    ResourceQuota,
    RuntimeClass,
    Secret,
    Service,
    StatefulSet,
    StorageClass,
)
from k8sedu.kube.api.objects.pod import Volume
from k8sedu.kube.api.objects.service import Ingress, NetworkPolicy
from k8sedu.kube.api.objects.workloads import RollingUpdate, StatefulSetSpec
from k8sedu.kube.validation import custom_resources
from k8sedu.kube.validation.affinity_rules import selector_problems
from k8sedu.kube.validation.autoscaling_rules import autoscaler_problems
from k8sedu.kube.validation.certificate_rules import request_problems
from k8sedu.kube.validation.config_rules import (
    config_problems,
    config_update_problems,
    secret_problems,
)
from k8sedu.kube.validation.definitions import definition_problems, definition_update_problems
from k8sedu.kube.validation.endpoint_rules import (
    endpoints_problems,
    slice_problems,
    slice_update_problems,
)
from k8sedu.kube.validation.job_rules import (
    cron_job_problems,
    job_problems,
    job_status_problems,
    job_update_problems,
)
from k8sedu.kube.validation.network_rules import (
    CLASS_ANNOTATION,
    ingress_class_problems,
    ingress_class_update_problems,
    ingress_problems,
    policy_problems,
)
from k8sedu.kube.validation.order import FIELDS, sort_problems
from k8sedu.kube.validation.pod_rules import (
    Problems,
    annotations_problems,
    labels_problems,
    not_negative,
    pod_problems,
    pod_update_problems,
)
from k8sedu.kube.validation.resource_rules import (
    limit_problems,
    quota_problems,
    scope_problems,
    scope_selector_problems,
)
from k8sedu.kube.validation.role_rules import (
    binding_problems,
    binding_update_problems,
    role_problems,
)
from k8sedu.kube.validation.service_rules import (
    duplicate_problems,
    service_problems,
    service_update_problems,
    validate_distribution,
)
from k8sedu.kube.validation.storage_rules import (
    claim_problems,
    claim_spec_problems,
    claim_update_problems,
    class_problems,
    class_update_problems,
    volume_problems,
    volume_update_problems,
)
from k8sedu.kube.validation.template_rules import template_problems

ONLY_AT_CREATION = (
    "spec.volumeClaimTemplates",
    f"annotations.{CLASS_ANNOTATION}",
)
"""The fields whose errors do not prevent an update."""


def problems_of(found: ApiObject) -> list[Problem]:
    """Return all errors in a new object.

    >>> [
    ...     problem.sentence
    ...     for problem in problems_of(
    ...         Pod.of({"metadata": {"name": "web", "namespace": "default"}, "spec": {}})
    ...     )
    ... ]
    ['spec.containers: Required value']
    """
    check = CHECKS.get(type(found)) or BY_NAME.get(found.BUILT_IN)
    has_schema = found.SCHEMA and not found.HAS_OTHER_SCHEMAS
    schema_errors = custom_resources.problems(found.document(), found.SCHEMA) if has_schema else ()
    problems = [*_validate_metadata(found), *schema_errors, *(check(found) if check else ())]
    problems += validate_distribution(found)
    return sort_problems(problems, found.BUILT_IN) if found.BUILT_IN in FIELDS else problems


def problems_of_update(found: ApiObject, old: ApiObject) -> list[Problem]:
    """Return all errors in an update of an object."""
    check = UPDATES.get(type(found)) or UPDATES_BY_NAME.get(found.BUILT_IN)
    problems = [
        problem for problem in problems_of(found) if not problem.field.startswith(ONLY_AT_CREATION)
    ]
    # An earlier release may have stored an object that breaks a newer rule. It must stay editable.
    inherited = problems_of(old) if problems else []
    problems = [problem for problem in problems if problem not in inherited]
    return [
        *problems,
        *_validate_no_new_finalizers(found, old),
        *(check(found, old) if check else ()),
    ]


def problems_of_status(found: ApiObject, old: ApiObject) -> list[Problem]:
    """Return all errors in the new status of an object. Only a Job's status is checked."""
    return list(job_status_problems(found, old)) if isinstance(found, Job) else []


# -- names and labels ------------------------------------------------------------------------------


def _validate_metadata(api_object: ApiObject) -> Problems:
    meta = api_object.metadata
    problem_of = NAMES.get(api_object.BUILT_IN, names.subdomain_problem)
    if not meta.name:
        yield required("metadata.name", "name or generateName is required")
    elif problem := problem_of(meta.name):
        yield invalid("metadata.name", meta.name, problem)
    yield from labels_problems(meta.labels, "metadata.labels")
    yield from annotations_problems(meta.annotations, "metadata.annotations")
    yield from _validate_owners(meta)
    if api_object.IS_CUSTOM:
        return
    for index, finalizer in enumerate(meta.finalizers):
        if problem := names.qualified_name_problem(finalizer):
            yield invalid("metadata.finalizers", finalizer, problem)
        if "/" not in finalizer and finalizer not in FINALIZERS:
            yield invalid(f"metadata.finalizers[{index}]", finalizer, NO_FINALIZER)


FINALIZERS = frozenset(("kubernetes", "orphan", "foregroundDeletion", custom_resources.CLEANUP))
"""The finalizers without a domain."""
NO_FINALIZER = "name is neither a standard finalizer name nor is it fully qualified"
NAMES: dict[str, Callable[[str], str]] = {
    "Namespace": names.label_problem,
    "Service": names.service_problem,
    "StatefulSet": names.label_problem,
    **dict.fromkeys(
        ("Role", "ClusterRole", "RoleBinding", "ClusterRoleBinding", "PodDisruptionBudget"),
        names.segment_problem,
    ),
}
"""Kind → the function that checks its names, for kinds whose names need not be DNS subdomains."""


def _validate_owners(meta: ObjectMeta) -> Problems:
    for index, owner in enumerate(meta.owner_references):
        for part, value in (
            ("apiVersion", owner.api_version),
            ("kind", owner.kind),
            ("name", owner.name),
            ("uid", owner.uid),
        ):
            if not value:
                yield invalid(
                    f"metadata.ownerReferences[{index}].{part}", value, "must not be empty"
                )
    controllers = [owner for owner in meta.owner_references if owner.controller]
    if len(controllers) > 1:
        names = " and ".join(owner.name for owner in controllers)
        yield invalid(
            "metadata.ownerReferences", names, "Only one reference can have Controller set to true"
        )


def _validate_no_new_finalizers(api_object: ApiObject, old: ApiObject) -> Problems:
    new = [
        finalizer
        for finalizer in api_object.metadata.finalizers
        if finalizer not in old.metadata.finalizers
    ]
    if new and old.metadata.deletion_timestamp:
        added = ", ".join(map(json.dumps, new))
        detail = (
            "no new finalizers can be added if the object is being deleted, found new finalizers"
            f" []string{{{added}}}"
        )
        yield forbidden("metadata.finalizers", detail)


# -- workloads -------------------------------------------------------------------------------------


def _validate_replicated_workload(workload: ApiObject) -> Problems:
    spec = cast("Deployment | ReplicaSet", workload).spec
    yield from not_negative("spec.replicas", spec.replicas)
    yield from not_negative("spec.minReadySeconds", spec.min_ready_seconds)
    yield from template_problems(spec.selector, spec.template)


def _validate_stateful_set(stateful_set: ApiObject) -> Problems:
    """Check a StatefulSet. Its claim templates count as volumes of each Pod."""
    spec = cast(StatefulSet, stateful_set).spec
    yield from not_negative("spec.replicas", spec.replicas)
    yield from not_negative("spec.minReadySeconds", spec.min_ready_seconds)
    yield from _validate_stateful_set_policies(spec)
    if spec.service_name and (problem := names.label_problem(spec.service_name)):
        yield invalid("spec.serviceName", spec.service_name, problem)
    for index, claim in enumerate(spec.volume_claim_templates):
        yield from claim_spec_problems(claim.spec, f"spec.volumeClaimTemplates[{index}].spec")
    claims = [template.name for template in spec.volume_claim_templates]
    claim_volumes = [
        {"name": name, "persistentVolumeClaim": {"claimName": name}} for name in claims
    ]
    pod = spec.template.spec
    volumes = (
        *(Volume.of(volume) for volume in claim_volumes),
        *(volume for volume in pod.volumes if volume.name not in claims),
    )
    template = spec.template.evolve(spec=pod.evolve(volumes=volumes)) if claims else spec.template
    yield from template_problems(spec.selector, template, kind="statefulset")


def _validate_stateful_set_policies(spec: StatefulSetSpec) -> Problems:
    """Check how a StatefulSet numbers and updates its Pods, and when it deletes their claims."""
    if (rolling := spec.update_strategy.rolling_update) is not None:
        field = "spec.updateStrategy.rollingUpdate"
        if spec.update_strategy.type == "OnDelete":
            yield invalid(
                field, rolling.document(), "only allowed for updateStrategy 'RollingUpdate'"
            )
        yield from not_negative(f"{field}.partition", rolling.partition)
    for name, policy in (spec.persistent_volume_claim_retention_policy or {}).items():
        if policy and policy not in {"Retain", "Delete"}:
            field = f"spec.persistentVolumeClaimRetentionPolicy.{name}"
            yield unsupported(field, policy, ("Retain", "Delete"))
    if spec.ordinals is not None:
        yield from not_negative("spec.ordinals.start", spec.ordinals.start)


def _validate_replication_controller(controller: ApiObject) -> Problems:
    spec = cast(ReplicationController, controller).spec
    yield from not_negative("spec.replicas", spec.replicas)
    yield from not_negative("spec.minReadySeconds", spec.min_ready_seconds)
    if not spec.selector:
        yield required("spec.selector")
    if spec.template is None:
        yield required("spec.template")
    elif spec.selector:
        yield from template_problems(LabelSelector(match_labels=spec.selector), spec.template)


def _validate_deployment(deployment: ApiObject) -> Problems:
    spec = cast(Deployment, deployment).spec
    yield from _validate_replicated_workload(deployment)
    if spec.strategy.type == "Recreate" and spec.strategy.rolling_update is not None:
        yield forbidden(
            "spec.strategy.rollingUpdate", "may not be specified when strategy `type` is 'Recreate'"
        )
    elif spec.strategy.rolling_update is not None:
        yield from _validate_rolling_update(
            spec.strategy.rolling_update, "spec.strategy.rollingUpdate"
        )
    yield from not_negative("spec.revisionHistoryLimit", spec.revision_history_limit)
    yield from not_negative("spec.progressDeadlineSeconds", spec.progress_deadline_seconds)
    if spec.progress_deadline_seconds <= spec.min_ready_seconds:
        yield invalid(
            "spec.progressDeadlineSeconds",
            spec.progress_deadline_seconds,
            "must be greater than minReadySeconds",
        )


def _validate_rolling_update(rolling: RollingUpdate, field: str) -> Problems:
    yield from _validate_int_or_percent(f"{field}.maxUnavailable", rolling.max_unavailable)
    yield from _validate_int_or_percent(f"{field}.maxSurge", rolling.max_surge)
    if _is_zero(rolling.max_surge) and _is_zero(rolling.max_unavailable):
        yield invalid(
            f"{field}.maxUnavailable", rolling.max_unavailable, "may not be 0 when `maxSurge` is 0"
        )
    yield from _validate_max_100_percent(f"{field}.maxUnavailable", rolling.max_unavailable)


def _validate_int_or_percent(field: str, value: IntOrString | None) -> Problems:
    if isinstance(value, str) and not PERCENT.fullmatch(value):
        yield invalid(field, value, _INVALID_PERCENT_MESSAGE)
    elif isinstance(value, int):
        yield from not_negative(field, value)


def _validate_max_100_percent(field: str, value: IntOrString | None) -> Problems:
    if PERCENT.fullmatch(str(value)) and int(str(value)[:-1]) > 100:
        yield invalid(field, value, "must not be greater than 100%")


PERCENT = re.compile("[0-9]{1,9}%")
_INVALID_PERCENT_MESSAGE = (
    "a valid percent string must be a numeric string followed by an ending '%' (e.g. '1%',  or"
    " '93%', regex used for validation is '[0-9]+%')"
)


def _validate_daemon_set(daemon_set: ApiObject) -> Problems:
    spec = cast(DaemonSet, daemon_set).spec
    yield from template_problems(spec.selector, spec.template, kind="daemonset")
    yield from not_negative("spec.minReadySeconds", spec.min_ready_seconds)
    strategy = spec.update_strategy
    if strategy.type == "RollingUpdate" and strategy.rolling_update is not None:
        yield from _validate_daemon_rolling_update(
            strategy.rolling_update, "spec.updateStrategy.rollingUpdate"
        )
    yield from not_negative("spec.revisionHistoryLimit", spec.revision_history_limit)


def _validate_daemon_rolling_update(rolling: RollingUpdate, field: str) -> Problems:
    """Check the update strategy of a DaemonSet: a surge requires that `maxUnavailable` is 0."""
    for name, value in (
        ("maxUnavailable", rolling.max_unavailable),
        ("maxSurge", rolling.max_surge),
    ):
        yield from _validate_int_or_percent(f"{field}.{name}", value)
        yield from _validate_max_100_percent(f"{field}.{name}", value)
    surges = rolling.max_surge is not None and not _is_zero(rolling.max_surge)
    if not surges and _is_zero(rolling.max_unavailable):
        yield required(f"{field}.maxUnavailable", "cannot be 0 when maxSurge is 0")
    elif surges and not _is_zero(rolling.max_unavailable):
        yield invalid(
            f"{field}.maxSurge", rolling.max_surge, "may not be set when maxUnavailable is non-zero"
        )


def _is_zero(value: IntOrString | None) -> bool:
    """Return whether a value is 0 or 0%. None does not count as zero."""
    return str(value).removesuffix("%").strip("0") == ""


def _validate_selector_unchanged(updated: ApiObject, old: ApiObject) -> Problems:
    new = cast(Deployment, updated).spec.selector
    before = cast(Deployment, old).spec.selector
    if new != before:
        yield invalid("spec.selector", new.document() if new else None, IMMUTABLE)


STATEFUL_UPDATE = (
    "updates to statefulset spec for fields other than 'replicas', 'ordinals', 'template',"
    " 'updateStrategy', 'revisionHistoryLimit', 'persistentVolumeClaimRetentionPolicy' and"
    " 'minReadySeconds' are forbidden"
)


def _validate_stateful_set_update(updated: ApiObject, old: ApiObject) -> Problems:
    mutable = (
        "replicas",
        "ordinals",
        "template",
        "update_strategy",
        "persistent_volume_claim_retention_policy",
        "min_ready_seconds",
        "revision_history_limit",
    )
    new = cast(StatefulSet, updated).spec.without(*mutable)
    before = cast(StatefulSet, old).spec.without(*mutable)
    if new != before:
        yield forbidden("spec", STATEFUL_UPDATE)


def _validate_job_update(updated: ApiObject, old: ApiObject) -> Problems:
    yield from job_update_problems(updated, old)
    yield from _validate_selector_unchanged(updated, old)


# -- other kinds -----------------------------------------------------------------------------------


def _validate_disruption_budget(budget: ApiObject) -> Problems:
    spec = cast(PodDisruptionBudget, budget).spec
    if spec.min_available is not None and spec.max_unavailable is not None:
        yield invalid(
            "spec", to_go_fields(spec), "minAvailable and maxUnavailable cannot be both set"
        )
    for field, value in (
        ("spec.minAvailable", spec.min_available),
        ("spec.maxUnavailable", spec.max_unavailable),
    ):
        yield from _validate_int_or_percent(field, value)
        yield from _validate_max_100_percent(field, value)
    yield from selector_problems(spec.selector, "spec.selector")


def _validate_priority_class(priority: ApiObject) -> Problems:
    value = cast(PriorityClass, priority).value
    if value > 1_000_000_000 and not priority.name.startswith("system-"):
        yield forbidden("value", "maximum allowed value of a user defined priority is 1000000000")
    if priority.name.startswith("system-") and priority.name not in SYSTEM_PRIORITIES:
        detail = (
            "priority class names with 'system-' prefix are reserved for system use only. error:"
            f" {priority.name} is not a known system priority class"
        )
        yield forbidden("metadata.name", detail)


SYSTEM_PRIORITIES = ("system-cluster-critical", "system-node-critical")


def _validate_priority_class_update(updated: ApiObject, old: ApiObject) -> Problems:
    if cast(PriorityClass, updated).value != cast(PriorityClass, old).value:
        yield forbidden("value", "may not be changed in an update.")
    policy = cast(PriorityClass, updated).preemption_policy
    if policy != cast(PriorityClass, old).preemption_policy:
        yield invalid("preemptionPolicy", policy, IMMUTABLE)


def _validate_node(node: ApiObject) -> Problems:
    taints = cast(Node, node).spec.taints
    yield from duplicate_problems(
        [f"{taint.key}:{taint.effect}" for taint in taints], "spec.taints[{}]"
    )
    for index, taint in enumerate(taints):
        if problem := names.qualified_name_problem(taint.key):
            yield invalid(f"metadata.taints[{index}].key", taint.key, problem)


def _validate_namespace(namespace: ApiObject) -> Problems:
    """Check the labels of Pod Security: `…/enforce` has a level, `…/enforce-version` a release."""
    for key, value in namespace.labels.items():
        domain, _, name = key.partition("/")
        mode = name.removesuffix("-version")
        field = f"metadata.labels[{key}]"
        if domain != "pod-security.kubernetes.io" or mode not in {"enforce", "audit", "warn"}:
            continue
        if mode == name and value not in {"privileged", "baseline", "restricted"}:
            yield invalid(field, value, "must be one of privileged, baseline, restricted")
        elif mode != name and not re.fullmatch(r"latest|v1\.(0|[1-9]\d*)", value):
            yield invalid(field, value, 'must be "latest" or "v1.x"')


def _validate_limit_range(limit_range: ApiObject) -> Problems:
    limits = cast(LimitRange, limit_range).spec.limits
    yield from duplicate_problems([item.type for item in limits], "spec.limits[{}].type")
    for index, item in enumerate(limits):
        yield from limit_problems(item, f"spec.limits[{index}]")


def _validate_quota(quota: ApiObject) -> Problems:
    spec = cast(ResourceQuota, quota).spec
    yield from quota_problems(spec.hard, "spec.hard")
    yield from scope_problems(spec.scopes, spec.hard, "spec.scopes")
    if spec.scope_selector is not None:
        yield from scope_selector_problems(spec.scope_selector, spec.hard)


def _validate_quota_update(updated: ApiObject, old: ApiObject) -> Problems:
    scopes = cast(ResourceQuota, updated).spec.scopes
    if set(scopes) != set(cast(ResourceQuota, old).spec.scopes):
        yield invalid("spec.scopes", scopes or None, IMMUTABLE)


def _validate_runtime_class(runtime_class: ApiObject) -> Problems:
    handler = cast(RuntimeClass, runtime_class).handler
    if not handler:
        yield required("handler")
    elif problem := names.label_problem(handler):
        yield invalid("handler", handler, problem)


def _validate_runtime_class_update(updated: ApiObject, old: ApiObject) -> Problems:
    handler = cast(RuntimeClass, updated).handler
    if handler != cast(RuntimeClass, old).handler:
        yield invalid("handler", handler, IMMUTABLE)


CHECKS: dict[type[ApiObject], Callable[[ApiObject], Problems]] = {
    Pod: pod_problems,
    Deployment: _validate_deployment,
    ReplicaSet: _validate_replicated_workload,
    ReplicationController: _validate_replication_controller,
    StatefulSet: _validate_stateful_set,
    DaemonSet: _validate_daemon_set,
    Job: job_problems,
    CronJob: cron_job_problems,
    Service: service_problems,
    Endpoints: endpoints_problems,
    EndpointSlice: slice_problems,
    PodDisruptionBudget: _validate_disruption_budget,
    PriorityClass: _validate_priority_class,
    Namespace: _validate_namespace,
    Node: _validate_node,
    LimitRange: _validate_limit_range,
    ResourceQuota: _validate_quota,
    RuntimeClass: _validate_runtime_class,
    PersistentVolumeClaim: claim_problems,
    PersistentVolume: volume_problems,
    StorageClass: class_problems,
    HorizontalPodAutoscaler: autoscaler_problems,
    Ingress: ingress_problems,
    NetworkPolicy: policy_problems,
    ConfigMap: config_problems,
    Secret: secret_problems,
}
"""Kind → the checks of a new object."""
BY_NAME: dict[str, Callable[[ApiObject], Problems]] = {
    "CertificateSigningRequest": request_problems,
    "IngressClass": ingress_class_problems,
    "Role": role_problems,
    "ClusterRole": role_problems,
    "RoleBinding": binding_problems,
    "ClusterRoleBinding": binding_problems,
    custom_resources.DEFINITION: lambda definition: definition_problems(definition.document()),
}
"""Name of a kind without its own class → the checks of a new object."""

UPDATES: dict[type[ApiObject], Callable[[ApiObject, ApiObject], Problems]] = {
    Pod: pod_update_problems,
    Deployment: _validate_selector_unchanged,
    ReplicaSet: _validate_selector_unchanged,
    DaemonSet: _validate_selector_unchanged,
    StatefulSet: _validate_stateful_set_update,
    Job: _validate_job_update,
    ResourceQuota: _validate_quota_update,
    RuntimeClass: _validate_runtime_class_update,
    PriorityClass: _validate_priority_class_update,
    PersistentVolumeClaim: claim_update_problems,
    PersistentVolume: volume_update_problems,
    StorageClass: class_update_problems,
    Service: service_update_problems,
    EndpointSlice: slice_update_problems,
    ConfigMap: config_update_problems,
    Secret: config_update_problems,
}
"""Kind → the checks of an update."""


UPDATES_BY_NAME: dict[str, Callable[[ApiObject, ApiObject], Problems]] = {
    "RoleBinding": binding_update_problems,
    "ClusterRoleBinding": binding_update_problems,
    "IngressClass": ingress_class_update_problems,
    custom_resources.DEFINITION: definition_update_problems,
}
"""Name of a kind without its own class → the checks of an update."""
