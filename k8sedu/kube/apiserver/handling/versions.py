"""Conversion between API versions: an object is stored in one version, and clients read and write
it in any.

An autoscaler of `autoscaling/v1` has one CPU target, and `autoscaling/v2` has a list of metrics.
The fields of an event have different names in `events.k8s.io/v1` and in the core API. The server
stores one version and converts each request and response, so old and new clients see the same
object.

Source: kubernetes, pkg/apis/autoscaling/v1/conversion.go, pkg/apis/events/v1/conversion.go.
"""

import json
from collections.abc import Callable, Mapping
from typing import Any

from k8sedu.kube.api.go_form import as_written

type Document = dict[str, Any]
CPU = "cpu"
AUTOSCALING_ANNOTATION_PREFIX = "autoscaling.alpha.kubernetes.io/"
"""The prefix of annotations for fields that the older version does not have."""
_EVENT_FIELD_NAMES = (
    ("involvedObject", "regarding"),
    ("message", "note"),
    ("source", "deprecatedSource"),
    ("reportingComponent", "reportingController"),
    ("count", "deprecatedCount"),
    ("firstTimestamp", "deprecatedFirstTimestamp"),
    ("lastTimestamp", "deprecatedLastTimestamp"),
)
"""The name of an Event's field in the core API, and its name in `events.k8s.io/v1`."""


def _rename_fields(document: Mapping[str, Any], names: Mapping[str, str]) -> Document:
    return {names.get(name, name): value for name, value in document.items()}


def _convert_autoscaler_from_v1(document: Mapping[str, Any]) -> Document:
    """Return an autoscaling/v1 autoscaler in the storage version."""
    spec = dict(document.get("spec") or {})
    percent = spec.pop("targetCPUUtilizationPercentage", None)
    if percent is not None:
        spec["metrics"] = [
            {
                "type": "Resource",
                "resource": {
                    "name": CPU,
                    "target": {"type": "Utilization", "averageUtilization": percent},
                },
            }
        ]
    status = dict(document.get("status") or {})
    status.pop("currentCPUUtilizationPercentage", None)
    return {**document, "spec": spec, **({"status": status} if "status" in document else {})}


def _convert_autoscaler_to_v1(document: Mapping[str, Any]) -> Document:
    """Return an autoscaler as autoscaling/v1; annotations hold the other metrics."""
    spec = dict(document.get("spec") or {})
    status = dict(document.get("status") or {})
    other_metrics = {}
    for part, name, field in ((spec, "metrics", "target"), (status, "currentMetrics", "current")):
        metrics = part.pop(name, None) or []
        for metric in metrics:
            percent = metric.get("resource", {}).get(field, {}).get("averageUtilization")
            if metric.get("resource", {}).get("name") == CPU and percent is not None:
                part[f"{field}CPUUtilizationPercentage"] = percent
        other_metrics[name] = [
            metric for metric in metrics if metric.get("resource", {}).get("name") != CPU
        ]
    v2_only_fields = {
        name: part.pop(name)
        for name, part in (("conditions", status), ("behavior", spec))
        if name in part
    }
    if other_metrics["metrics"]:
        v2_only_fields["metrics"] = other_metrics["metrics"]
    if v2_only_fields:
        metadata = dict(document["metadata"])
        added = {
            f"{AUTOSCALING_ANNOTATION_PREFIX}{name}": json.dumps(value, separators=(",", ":"))
            for name, value in v2_only_fields.items()
        }
        metadata["annotations"] = {**(metadata.get("annotations") or {}), **added}
        document = {**document, "metadata": metadata}
    return {**document, "spec": spec, **({"status": status} if "status" in document else {})}


CONVERSIONS: Mapping[
    tuple[str, str],
    tuple[Callable[[Mapping[str, Any]], Document], Callable[[Mapping[str, Any]], Document]],
] = {
    ("autoscaling/v1", "HorizontalPodAutoscaler"): (
        _convert_autoscaler_from_v1,
        _convert_autoscaler_to_v1,
    ),
    ("events.k8s.io/v1", "Event"): (
        lambda document: _rename_fields(document, {new: old for old, new in _EVENT_FIELD_NAMES}),
        lambda document: {"eventTime": None, **_rename_fields(document, dict(_EVENT_FIELD_NAMES))},
    ),
}
"""(version, kind) → the conversions to and from the storage version."""


def to_storage_version(
    document: Mapping[str, Any], version: str, kind: str, stored: str
) -> Document:
    """Convert a document of any version to the storage version.

    >>> old = {"spec": {"maxReplicas": 9, "targetCPUUtilizationPercentage": 80}}
    >>> to_storage_version(old, "autoscaling/v1", "HorizontalPodAutoscaler", "autoscaling/v2")[
    ...     "spec"
    ... ]["metrics"][0]["resource"]["name"]
    'cpu'
    """
    if conversions := CONVERSIONS.get((version, kind)):
        to_storage, _ = conversions
        document = to_storage(document)
    return {**document, "apiVersion": stored, "kind": kind}


def to_requested_version(document: Mapping[str, Any], version: str, kind: str) -> Document:
    """Convert a stored document to the version that the client requests."""
    if conversions := CONVERSIONS.get((version, kind)):
        _, from_storage = conversions
        converted = from_storage(document)
    else:
        converted = dict(document)
    return {**as_written(converted, version, kind), "apiVersion": version, "kind": kind}
