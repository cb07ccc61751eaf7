"""`kubectl describe` for everything else: plain data, namespaces and quotas; kinds without their
own description are shown field by field.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/describe/describe.go.
"""

from __future__ import annotations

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
from k8sedu.kube.kubectl.describe.text import Lines, labels, notes, rows, several, when
from k8sedu.kube.kubectl.describe.workloads import head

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


def config_map(each: ConfigMap) -> Lines:
    """Describe a ConfigMap with its data."""
    yield from head(each)
    yield from labels("Labels", each.labels)
    yield from notes(each.metadata.annotations)
    yield from ("", "Data", "====")
    for name in sorted(each.data):
        yield from (f"{name}:", "----", *each.data[name].split("\n"), "")
    yield from ("", "BinaryData", "====")
    yield from (
        f"{name}: {len(base64.b64decode(each.binary_data[name]))} bytes"
        for name in sorted(each.binary_data)
    )
    yield ""


def secret(each: Secret) -> Lines:
    """Describe a Secret: the length of its values, but not the values."""
    yield from head(each)
    yield from labels("Labels", each.labels)
    yield from notes(each.metadata.annotations)
    yield from ("", f"Type:\t{each.type}", "", "Data", "====")
    for name in sorted(each.data):
        value = base64.b64decode(each.data[name])
        if name == "token" and each.type == TOKEN:
            yield f"{name}:\t{value.decode()}"
        else:
            yield f"{name}:\t{len(value)} bytes"


def namespace(
    each: Namespace, quotas: Sequence[ResourceQuota], ranges: Sequence[LimitRange]
) -> Lines:
    """Describe a namespace, its quotas and its limits."""
    yield from head(each)
    yield from labels("Labels", each.labels)
    yield from notes(each.metadata.annotations)
    yield f"Status:\t{each.status.phase}"
    if each.status.conditions:
        yield "Conditions:"
        titles = ("Type", "Status", "LastTransitionTime", "Reason", "Message")
        yield from rows(
            titles,
            (
                (
                    condition.type,
                    condition.status,
                    when(condition.last_transition_time),
                    condition.reason,
                    condition.message,
                )
                for condition in each.status.conditions
            ),
        )
    yield from ("", "Resource Quotas" if quotas else "No resource quota.")
    for quota in quotas:
        yield from (
            f"  Name:\t{quota.name}",
            *scopes(quota, indent="  "),
            "  Resource\tUsed\tHard",
            "  --------\t---\t---",
        )
        yield from (f"  {name}\t{used}\t{hard}" for name, used, hard in amounts(quota))
    yield from ("", "Resource Limits" if ranges else "No LimitRange resource.")
    if ranges:
        yield from rows(
            LIMITS, (row for limit_range in ranges for row in limits(limit_range)), indent=" "
        )


def quota(each: ResourceQuota) -> Lines:
    """Describe a quota: the used and the allowed amount of each resource."""
    yield from head(each)
    yield from scopes(each, indent="")
    yield from rows(("Resource", "Used", "Hard"), amounts(each), indent="")


def scopes(each: ResourceQuota, *, indent: str) -> Lines:
    """List the scopes of a quota, if it has any."""
    if each.spec.scopes:
        names = sorted(each.spec.scopes)
        yield f"{indent}Scopes:\t{', '.join(names)}"
        yield from (f"{indent or ' '}* {SCOPES[name]}" for name in names if name in SCOPES)


def limit_range(each: LimitRange) -> Lines:
    """Describe the limits for each container, Pod or claim in a namespace."""
    yield from head(each)
    yield from rows(LIMITS, limits(each), indent="")


def limits(each: LimitRange) -> Iterator[tuple[object, ...]]:
    """Return a row for each limited resource."""
    for item in each.spec.limits:
        parts = (
            item.min,
            item.max,
            item.default_request,
            item.default,
            item.max_limit_request_ratio,
        )
        for name in sorted({name for part in parts for name in part}):
            yield item.type, name, *(part.get(name, "-") for part in parts)


def amounts(each: ResourceQuota) -> list[tuple[str, object, object]]:
    """Return each limited resource with the used and the maximum amount."""
    return [
        (name, each.status.used.get(name, 0), hard)
        for name, hard in sorted(each.status.hard.items())
    ]


def service_account(each: ServiceAccount) -> Lines:
    """Describe a service account: the identity of Pods."""
    yield from head(each)
    yield from labels("Labels", each.labels)
    yield from notes(each.metadata.annotations)
    yield from several(
        "Image pull secrets", (secret.get("name", "") for secret in each.image_pull_secrets)
    )


def disruption_budget(each: PodDisruptionBudget) -> Lines:
    """Describe a PodDisruptionBudget."""
    spec = each.spec
    status = each.status
    yield from head(each)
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


def priority_class(each: PriorityClass) -> Lines:
    """Describe a priority class."""
    yield from (
        f"Name:\t{each.name}",
        f"Value:\t{each.value}",
        f"GlobalDefault:\t{str(each.global_default).lower()}",
    )
    yield from (
        f"PreemptionPolicy:\t{each.preemption_policy}",
        f"Description:\t{each.description}",
    )
    yield f"Annotations:\t{cells.labels(each.metadata.annotations)}"


def anything(each: ApiObject) -> Lines:
    """Show an object field by field."""
    yield from (f"Name:\t{each.name}", f"Namespace:\t{each.namespace}")
    yield from labels("Labels", each.labels)
    yield from notes(each.metadata.annotations)
    document = plain(each)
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
