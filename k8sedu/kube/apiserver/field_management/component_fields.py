"""The fields of an object that the cluster's own components manage.

Controllers create Pods and write statuses, and a kubelet writes the status of its Pods. A real
server records this with every write. No client writes these fields, so here the entries in
`metadata.managedFields` are derived when a client reads the object.

`Fields` is a set of paths in the notation of these entries, such as `("f:status", "f:phase")`.

Source: kubernetes 1.35, entries of recorded objects.
Left out: the entries for labels and annotations that components add to users' objects.
"""

import json
import re
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from k8sedu.kube.api.memoize import memoized
from k8sedu.kube.api.objects.meta import REVISION, ApiObject
from k8sedu.kube.apiserver.field_management.field_sets import (
    Fields,
    build_field_tree,
    diff_fields,
    parse_field_tree,
)
from k8sedu.kube.apiserver.handling.versions import to_requested_version

type Document = dict[str, Any]
MANAGER = "kube-controller-manager"
COMPONENTS = frozenset((MANAGER, "kubelet"))
WRITERS = {"Pod": "kubelet"} | dict.fromkeys(
    (
        "CronJob",
        "DaemonSet",
        "Deployment",
        "HorizontalPodAutoscaler",
        "Job",
        "PersistentVolume",
        "PersistentVolumeClaim",
        "PodDisruptionBudget",
        "ReplicaSet",
        "ReplicationController",
        "StatefulSet",
    ),
    MANAGER,
)
"""Kind → the component that writes the status of its objects."""
CREATED = frozenset(("ControllerRevision", "EndpointSlice", "Endpoints"))
"""Kinds without a status whose objects controllers create."""
MANAGED_BY = "endpoints.kubernetes.io/managed-by"
"""The label that marks the Endpoints of a controller, which have no owner reference."""
OPTIONAL_COUNTS = frozenset(
    ("collisionCount", "ready", "terminating", "terminatingReplicas", "uncountedTerminatedPods")
)
"""Fields of a status that start unset, so that even writing zero is a change."""
ANNOTATIONS_PATH = ("f:metadata", "f:annotations")
ADMITTED = frozenset(
    (
        "f:nodeName",
        "f:preemptionPolicy",
        "f:priority",
        "f:serviceAccount",
        "f:serviceAccountName",
        "f:tolerations",
        "f:volumes",
        "f:volumeMounts",
    )
)
"""Fields of a Pod that admission or the scheduler sets, which no client manages."""
TIME = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ")


def add_component_managers(api_object: ApiObject, version: str, kind: str) -> Document:
    """Return an object as a client reads it, with the entries of the components."""
    document = to_requested_version(api_object.document(), version, kind)
    entries = component_entries(api_object)
    if not entries:
        return document
    metadata = document["metadata"]
    managers = [*(metadata.get("managedFields") or ()), *entries]
    managers.sort(
        key=lambda entry: (
            entry["operation"] != "Apply",
            *(entry.get(name, "") for name in ("time", "manager", "apiVersion", "subresource")),
        )
    )
    return {**document, "metadata": {**metadata, "managedFields": managers}}


def drop_derived_entries(
    sent_entries: Iterable[Document], old_entries: Iterable[Document]
) -> list[Document]:
    """Return the entries that a client sends back, without the derived ones."""
    stored_managers = {entry["manager"] for entry in old_entries}
    return [
        entry for entry in sent_entries if entry.get("manager") not in COMPONENTS - stored_managers
    ]


@memoized
def component_entries(found: ApiObject) -> tuple[Document, ...]:
    """Return the entries of the components for an object.

    >>> web = {"metadata": {"name": "web"}, "status": {"startTime": "2026-01-01T00:00:01Z"}}
    >>> from k8sedu.kube.api.objects import Pod
    >>> [(each["manager"], each["fieldsV1"]) for each in component_entries(Pod.of(web))]
    [('kubelet', {'f:status': {'f:observedGeneration': {}, 'f:startTime': {}}})]
    """
    if found.BUILT_IN not in WRITERS and found.BUILT_IN not in CREATED:
        return ()
    return tuple(
        _derive_entries(to_requested_version(found.document(), found.API_VERSION, found.KIND))
    )


def _derive_entries(document: Document) -> Iterator[Document]:
    """Yield up to two entries: for the object's creation by a controller, and for its status."""
    metadata = document["metadata"]
    kind = document["kind"]
    created_at = metadata.get("creationTimestamp") or ""
    owners = metadata.get("ownerReferences") or ()
    client_entries = metadata.get("managedFields") or ()
    is_from_controller = MANAGED_BY in (metadata.get("labels") or {}) or any(
        owner.get("controller") for owner in owners
    )
    if is_from_controller and not client_entries:
        yield _build_entry(MANAGER, document, created_at, _list_initial_fields(document))
    if kind in CREATED or not _is_reported(kind, document.get("status") or {}):
        return
    fields = _list_status_fields(document)
    if kind == "Deployment" and REVISION in (metadata.get("annotations") or {}):
        # The controller writes the revision annotation together with the status.
        owned_prefixes = {
            path[: len(ANNOTATIONS_PATH)]
            for entry in client_entries
            for path in parse_field_tree(entry.get("fieldsV1") or {})
        }
        fields |= {(*ANNOTATIONS_PATH, f"f:{REVISION}")}
        if ANNOTATIONS_PATH not in owned_prefixes:
            # No client has set an annotation, so the controller has created the mapping, too.
            fields |= {ANNOTATIONS_PATH}
    if fields:
        # The latest time in the status approximates the time of its last write.
        timestamps = TIME.findall(json.dumps(document["status"]))
        status_entry = _build_entry(WRITERS[kind], document, max([created_at, *timestamps]), fields)
        yield {**status_entry, "subresource": "status"}


def _is_reported(kind: str, status: Document) -> bool:
    """Return whether a component has written the status of an object. The API server sets the first
    status of some kinds.
    """
    if kind == "Pod":
        return "startTime" in status
    return any(status.values()) and status.get("phase") != "Pending"


def _build_entry(manager: str, document: Mapping[str, Any], time: str, fields: Fields) -> Document:
    return {
        "manager": manager,
        "operation": "Update",
        "apiVersion": document["apiVersion"],
        "time": time,
        "fieldsType": "FieldsV1",
        "fieldsV1": build_field_tree(fields),
    }


def _list_initial_fields(document: Document) -> Fields:
    """Return the fields that a controller set when it created the object."""
    fields, _ = diff_fields({}, {name: part for name, part in document.items() if name != "status"})
    is_pod = document["kind"] == "Pod"
    return frozenset(path for path in fields if not (is_pod and ADMITTED & set(path)))


def _list_status_fields(document: Document) -> Fields:
    status = document.get("status") or {}
    type_meta = {name: document[name] for name in ("apiVersion", "kind")}
    if document["kind"] != "Pod":
        status = {name: part for name, part in status.items() if part or name in OPTIONAL_COUNTS}
        fields, _ = diff_fields({}, {**type_meta, "status": status})
        return fields
    # The API server sets `PodScheduled` and the QoS class, and so creates the list of conditions.
    conditions = [
        condition
        for condition in status.get("conditions") or ()
        if condition["type"] != "PodScheduled"
    ]
    status = {name: part for name, part in status.items() if name not in {"conditions", "qosClass"}}
    if conditions:
        status["conditions"] = conditions
    fields, _ = diff_fields({}, {**type_meta, "status": status})
    return fields - {("f:status", "f:conditions")}
