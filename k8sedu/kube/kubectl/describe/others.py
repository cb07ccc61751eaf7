"""`kubectl describe` for everything else: plain data, namespaces and quotas; kinds without their
own description are shown field by field.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/describe/describe.go.
"""

import base64
import re
from collections.abc import Iterator, Sequence
from typing import Any

from k8sedu.kube.api import selectors
from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.objects.cluster import (
    ConfigMap,
    Namespace,
    PriorityClass,
    Secret,
    ServiceAccount,
)
from k8sedu.kube.api.objects.limits import LimitRange, ResourceQuota
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.storage import PodDisruptionBudget
from k8sedu.kube.apiserver.printing import cells
from k8sedu.kube.apiserver.printing.cells import NONE, UNSET
from k8sedu.kube.kubectl.describe.text import (
    Lines,
    describe_annotations,
    describe_labels,
    describe_table,
    describe_values,
    format_timestamp,
)
from k8sedu.kube.kubectl.describe.workloads import describe_identity

HIDDEN = {"managedFields", "name", "namespace", "labels", "annotations"}
"""Fields of the metadata that the first lines already show, or that are never shown."""
ACRONYMS = {"api", "url", "uid", "osb", "guid"}
TOKEN = "kubernetes.io/service-account-token"
SCOPES = {
    "Terminating": (
        "Matches all pods that have an active deadline. These pods have a limited lifespan on a"
        " node before being actively terminated by the system."
    ),
    "NotTerminating": (
        "Matches all pods that do not have an active deadline. These pods usually include long"
        " running pods whose container command is not expected to terminate."
    ),
    "BestEffort": (
        "Matches all pods that do not have resource requirements set. These pods have a best effort"
        " quality of service."
    ),
    "NotBestEffort": (
        "Matches all pods that have at least one resource requirement set. These pods have a"
        " burstable or guaranteed quality of service."
    ),
}
"""Scope of a quota → the Pods that it counts."""
LIMITS = (
    "Type",
    "Resource",
    "Min",
    "Max",
    "Default Request",
    "Default Limit",
    "Max Limit/Request Ratio",
)


def describe_config_map(config_map: ConfigMap) -> Lines:
    """Describe a ConfigMap with its data."""
    yield from describe_identity(config_map)
    yield from describe_labels("Labels", config_map.labels)
    yield from describe_annotations(config_map.metadata.annotations)
    yield from ("", "Data", "====")
    for name in sorted(config_map.data):
        yield from (f"{name}:", "----", *config_map.data[name].split("\n"), "")
    yield from ("", "BinaryData", "====")
    yield from (
        f"{name}: {len(base64.b64decode(config_map.binary_data[name]))} bytes"
        for name in sorted(config_map.binary_data)
    )
    yield ""


def describe_secret(secret: Secret) -> Lines:
    """Describe a Secret: the length of its values, but not the values."""
    yield from describe_identity(secret)
    yield from describe_labels("Labels", secret.labels)
    yield from describe_annotations(secret.metadata.annotations)
    yield from ("", f"Type:\t{secret.type}", "", "Data", "====")
    for name in sorted(secret.data):
        value = base64.b64decode(secret.data[name])
        if name == "token" and secret.type == TOKEN:
            yield f"{name}:\t{value.decode()}"
        else:
            yield f"{name}:\t{len(value)} bytes"


def describe_namespace(
    namespace: Namespace, quotas: Sequence[ResourceQuota], ranges: Sequence[LimitRange]
) -> Lines:
    """Describe a namespace, its quotas and its limits."""
    yield from describe_identity(namespace)
    yield from describe_labels("Labels", namespace.labels)
    yield from describe_annotations(namespace.metadata.annotations)
    yield f"Status:\t{namespace.status.phase}"
    if namespace.status.conditions:
        yield "Conditions:"
        titles = ("Type", "Status", "LastTransitionTime", "Reason", "Message")
        yield from describe_table(
            titles,
            (
                (
                    condition.type,
                    condition.status,
                    format_timestamp(condition.last_transition_time),
                    condition.reason,
                    condition.message,
                )
                for condition in namespace.status.conditions
            ),
        )
    yield from ("", "Resource Quotas" if quotas else "No resource quota.")
    for quota in quotas:
        yield from (
            f"  Name:\t{quota.name}",
            *describe_quota_scopes(quota, indent="  "),
            "  Resource\tUsed\tHard",
            "  --------\t---\t---",
        )
        yield from (f"  {name}\t{used}\t{hard}" for name, used, hard in list_quota_rows(quota))
    yield from ("", "Resource Limits" if ranges else "No LimitRange resource.")
    if ranges:
        yield from describe_table(
            LIMITS,
            (row for limit_range in ranges for row in list_limit_rows(limit_range)),
            indent=" ",
        )


def describe_quota(quota: ResourceQuota) -> Lines:
    """Describe a quota: the used and the allowed amount of each resource."""
    yield from describe_identity(quota)
    yield from describe_quota_scopes(quota, indent="")
    yield from describe_table(("Resource", "Used", "Hard"), list_quota_rows(quota), indent="")


def describe_quota_scopes(quota: ResourceQuota, *, indent: str) -> Lines:
    """List the scopes of a quota, if it has any."""
    if quota.spec.scopes:
        names = sorted(quota.spec.scopes)
        yield f"{indent}Scopes:\t{', '.join(names)}"
        yield from (f"{indent or ' '}* {SCOPES[name]}" for name in names if name in SCOPES)


def describe_limit_range(limit_range: LimitRange) -> Lines:
    """Describe the limits for each container, Pod or claim in a namespace."""
    yield from describe_identity(limit_range)
    yield from describe_table(LIMITS, list_limit_rows(limit_range), indent="")


def list_limit_rows(limit_range: LimitRange) -> Iterator[tuple[object, ...]]:
    """Return a row for each limited resource."""
    for item in limit_range.spec.limits:
        parts = (
            item.min,
            item.max,
            item.default_request,
            item.default,
            item.max_limit_request_ratio,
        )
        for name in sorted({name for part in parts for name in part}):
            yield item.type, name, *(part.get(name, "-") for part in parts)


def list_quota_rows(quota: ResourceQuota) -> list[tuple[str, object, object]]:
    """Return each limited resource with the used and the maximum amount."""
    return [
        (name, quota.status.used.get(name, 0), hard)
        for name, hard in sorted(quota.status.hard.items())
    ]


def describe_service_account(account: ServiceAccount) -> Lines:
    """Describe a service account: the identity of Pods."""
    yield from describe_identity(account)
    yield from describe_labels("Labels", account.labels)
    yield from describe_annotations(account.metadata.annotations)
    yield from describe_values(
        "Image pull secrets", (secret.get("name", "") for secret in account.image_pull_secrets)
    )


def describe_disruption_budget(budget: PodDisruptionBudget) -> Lines:
    """Describe a PodDisruptionBudget."""
    spec = budget.spec
    status = budget.status
    yield from describe_identity(budget)
    if spec.min_available is not None:
        yield f"Min available:\t{spec.min_available}"
    elif spec.max_unavailable is not None:
        yield f"Max unavailable:\t{spec.max_unavailable}"
    yield (
        f"Selector:\t{UNSET if spec.selector is None else str(selectors.of(spec.selector)) or NONE}"
    )
    yield "Status:"
    yield from (
        f"    Allowed disruptions:\t{status.disruptions_allowed}",
        f"    Current:\t{status.current_healthy}",
    )
    yield from (f"    Desired:\t{status.desired_healthy}", f"    Total:\t{status.expected_pods}")


def describe_priority_class(priority_class: PriorityClass) -> Lines:
    """Describe a priority class."""
    yield from (
        f"Name:\t{priority_class.name}",
        f"Value:\t{priority_class.value}",
        f"GlobalDefault:\t{str(priority_class.global_default).lower()}",
    )
    yield from (
        f"PreemptionPolicy:\t{priority_class.preemption_policy}",
        f"Description:\t{priority_class.description}",
    )
    yield f"Annotations:\t{cells.labels(priority_class.metadata.annotations)}"


def describe_generic_object(api_object: ApiObject) -> Lines:
    """Show an object field by field."""
    yield from (f"Name:\t{api_object.name}", f"Namespace:\t{api_object.namespace}")
    yield from describe_labels("Labels", api_object.labels)
    yield from describe_annotations(api_object.metadata.annotations)
    document = plain(api_object)
    metadata = {name: value for name, value in document["metadata"].items() if name not in HIDDEN}
    yield from _describe_fields({**document, "metadata": metadata}, "")


def title(field: str) -> str:
    """Write a field's name as separate words.

    >>> title("apiVersion"), title("creationTimestamp"), title("app.ini")
    ('API Version', 'Creation Timestamp', 'app.ini')
    """
    if not field.replace("-", "").isalpha():
        return field
    words = re.findall(r"[A-Z]+(?![a-z])|[A-Z]?[a-z]+|-", field)
    return " ".join(
        word.upper() if word.lower() in ACRONYMS else word[:1].upper() + word[1:] for word in words
    )


def _describe_fields(value: Any, indent: str) -> Lines:
    """Return the fields of any value, level by level."""
    for name in sorted(value):
        inner = value[name]
        if isinstance(inner, dict):
            yield f"{indent}{title(name)}:"
            yield from _describe_fields(inner, indent + "  ")
        elif isinstance(inner, list):
            yield f"{indent}{title(name)}:"
            for item in inner:
                yield from (
                    _describe_fields(item, indent + "  ")
                    if isinstance(item, dict)
                    else (f"{indent}  {_format_scalar(item)}",)
                )
        else:
            yield f"{indent}{title(name)}:\t{_format_scalar(inner)}"


def _format_scalar(value: object) -> object:
    if isinstance(value, bool):
        return str(value).lower()
    return "<nil>" if value is None else value
