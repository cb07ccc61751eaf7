"""The columns of `kubectl get` for each kind.

The server, not kubectl, decides what a table shows. So a custom resource can have its own columns.
`-o wide` adds more.

Source: kubernetes 1.35, pkg/printers/internalversion/printers.go.
Left out: the columns of kinds that are not listed here; they show name and age, the default for any
resource.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any, NamedTuple

from k8sedu.kube.apiserver.printing import cells
from k8sedu.kube.apiserver.printing.cells import NONE, UNSET, selector_text
from k8sedu.kube.apiserver.printing.field_columns import (
    COMPONENT_STATUS,
    FIELD_COLUMNS,
    SIGNING_REQUEST,
)
from k8sedu.kube.apiserver.printing.pod_cells import pod_cells
from k8sedu.kube.apiserver.printing.pod_specs import spec_of

Cell = Callable[[Any, int], object]
"""Returns the value of a cell from an object and the current time."""


class Column(NamedTuple):
    """One column of a table, with the function that returns its cells."""

    title: str
    cell: Cell
    is_wide: bool = False
    """Whether only `-o wide` shows this column."""


def wide(title: str, cell: Cell) -> Column:
    """Return a column that only `-o wide` shows."""
    return Column(title, cell, is_wide=True)


NAME = Column("NAME", lambda found, _: found.name)
AGE = Column("AGE", lambda found, now_ms: cells.since(found.metadata.creation_timestamp, now_ms))
TEMPLATE = (
    wide(
        "CONTAINERS",
        lambda found, _: ",".join(container.name for container in spec_of(found).containers),
    ),
    wide(
        "IMAGES",
        lambda found, _: ",".join(container.image for container in spec_of(found).containers),
    ),
)
SELECTOR = wide("SELECTOR", cells.selector)
REPLICAS = (
    NAME,
    Column("DESIRED", lambda found, _: cells.size(found)),
    Column("CURRENT", lambda found, _: found.status.replicas),
    Column("READY", lambda found, _: found.status.ready_replicas),
    AGE,
    *TEMPLATE,
    SELECTOR,
)
CREATED = Column("CREATED AT", lambda found, _: found.metadata.creation_timestamp)
ROLE = Column("ROLE", lambda found, _: "{kind}/{name}".format(**found.extra["roleRef"]))
WHO = tuple(
    wide(f"{kind.upper()}S", cells.subjects(kind)) for kind in ("User", "Group", "ServiceAccount")
)


def plainly(columns: Mapping[str, Any]) -> tuple[Column, ...]:
    """Return columns whose cells are computed from the fields of an object's document."""

    def column(title: str, cell: Callable[[Any], object]) -> Column:
        return Column(title, lambda found, _: cell(found.document()))

    return tuple(column(title, cell) for title, cell in columns.items())


COLUMNS: Mapping[str, tuple[Column, ...]] = {
    **{kind: (NAME, *plainly(columns), AGE) for kind, columns in FIELD_COLUMNS.items()},
    "ComponentStatus": (NAME, *plainly(COMPONENT_STATUS)),
    "CertificateSigningRequest": (NAME, AGE, *plainly(SIGNING_REQUEST)),
    "Pod": (
        NAME,
        Column("READY", lambda pod, now_ms: pod_cells(pod, now_ms).ready),
        Column("STATUS", lambda pod, now_ms: pod_cells(pod, now_ms).status),
        Column("RESTARTS", lambda pod, now_ms: pod_cells(pod, now_ms).restarts),
        AGE,
        wide("IP", lambda pod, _: pod.status.pod_ip or NONE),
        wide("NODE", lambda pod, _: pod.spec.node_name or NONE),
        wide("NOMINATED NODE", lambda pod, _: pod.status.nominated_node_name or NONE),
        wide("READINESS GATES", cells.gates),
    ),
    "Node": (
        NAME,
        Column("STATUS", cells.node_status),
        Column("ROLES", cells.roles),
        AGE,
        Column("VERSION", cells.info("kubeletVersion")),
        wide("INTERNAL-IP", cells.address("InternalIP")),
        wide("EXTERNAL-IP", cells.address("ExternalIP")),
        wide("OS-IMAGE", cells.info("osImage")),
        wide("KERNEL-VERSION", cells.info("kernelVersion")),
        wide("CONTAINER-RUNTIME", cells.info("containerRuntimeVersion")),
    ),
    "Namespace": (NAME, Column("STATUS", lambda found, _: found.status.phase), AGE),
    "Deployment": (
        NAME,
        Column("READY", lambda found, _: f"{found.status.ready_replicas}/{cells.size(found)}"),
        Column("UP-TO-DATE", lambda found, _: found.status.updated_replicas),
        Column("AVAILABLE", lambda found, _: found.status.available_replicas),
        AGE,
        *TEMPLATE,
        SELECTOR,
    ),
    "ReplicaSet": REPLICAS,
    "ReplicationController": REPLICAS,
    "StatefulSet": (
        NAME,
        Column("READY", lambda found, _: f"{found.status.ready_replicas}/{cells.size(found)}"),
        AGE,
        *TEMPLATE,
    ),
    "DaemonSet": (
        NAME,
        Column("DESIRED", lambda found, _: found.status.desired_number_scheduled),
        Column("CURRENT", lambda found, _: found.status.current_number_scheduled),
        Column("READY", lambda found, _: found.status.number_ready),
        Column("UP-TO-DATE", lambda found, _: found.status.updated_number_scheduled),
        Column("AVAILABLE", lambda found, _: found.status.number_available),
        Column(
            "NODE SELECTOR", lambda found, _: cells.labels(found.spec.template.spec.node_selector)
        ),
        AGE,
        *TEMPLATE,
        SELECTOR,
    ),
    "Job": (
        NAME,
        Column("STATUS", cells.job_status),
        Column("COMPLETIONS", cells.completions),
        Column("DURATION", cells.duration),
        AGE,
        *TEMPLATE,
        SELECTOR,
    ),
    "CronJob": (
        NAME,
        Column("SCHEDULE", lambda found, _: found.spec.schedule),
        Column("TIMEZONE", lambda found, _: found.spec.time_zone or NONE),
        Column("SUSPEND", lambda found, _: bool(found.spec.suspend)),
        Column("ACTIVE", lambda found, _: len(found.status.active)),
        Column("LAST SCHEDULE", cells.last_schedule),
        AGE,
        *TEMPLATE,
        wide("SELECTOR", lambda _, __: NONE),
    ),
    "Service": (
        NAME,
        Column("TYPE", lambda found, _: found.spec.type),
        Column("CLUSTER-IP", lambda found, _: found.spec.cluster_ip or NONE),
        Column("EXTERNAL-IP", cells.external_ip),
        Column("PORT(S)", cells.ports),
        AGE,
        wide("SELECTOR", lambda found, _: cells.labels(found.spec.selector)),
    ),
    "Ingress": (
        NAME,
        Column("CLASS", lambda found, _: found.spec.ingress_class_name or NONE),
        Column("HOSTS", cells.hosts),
        Column("ADDRESS", cells.ingress_addresses),
        Column("PORTS", lambda found, _: "80, 443" if found.spec.tls else "80"),
        AGE,
    ),
    "Endpoints": (NAME, Column("ENDPOINTS", cells.endpoints), AGE),
    "EndpointSlice": (
        NAME,
        Column("ADDRESSTYPE", lambda found, _: found.address_type),
        Column(
            "PORTS", lambda found, _: cells.listed((str(port.port) for port in found.ports), UNSET)
        ),
        Column("ENDPOINTS", cells.slice_endpoints),
        AGE,
    ),
    "Event": (
        Column("LAST SEEN", cells.last_seen),
        Column("TYPE", lambda found, _: found.type),
        Column("REASON", lambda found, _: found.reason),
        Column(
            "OBJECT",
            lambda found, _: f"{found.involved_object.kind.lower()}/{found.involved_object.name}",
        ),
        wide("SUBOBJECT", lambda found, _: found.involved_object.field_path),
        wide("SOURCE", cells.event_source),
        Column("MESSAGE", lambda found, _: found.message.strip()),
        wide("FIRST SEEN", lambda found, now_ms: cells.since(found.first_timestamp, now_ms)),
        wide("COUNT", lambda found, _: found.count or 1),
        wide("NAME", lambda found, _: found.name),
    ),
    "PodDisruptionBudget": (
        NAME,
        Column(
            "MIN AVAILABLE",
            lambda found, _: (
                "N/A" if found.spec.min_available is None else found.spec.min_available
            ),
        ),
        Column(
            "MAX UNAVAILABLE",
            lambda found, _: (
                "N/A" if found.spec.max_unavailable is None else found.spec.max_unavailable
            ),
        ),
        Column("ALLOWED DISRUPTIONS", lambda found, _: found.status.disruptions_allowed),
        AGE,
    ),
    "HorizontalPodAutoscaler": (
        NAME,
        Column(
            "REFERENCE",
            lambda found, _: (
                f"{found.spec.scale_target_ref.kind}/{found.spec.scale_target_ref.name}"
            ),
        ),
        Column("TARGETS", cells.targets),
        Column("MINPODS", lambda found, _: found.spec.min_replicas or UNSET),
        Column("MAXPODS", lambda found, _: found.spec.max_replicas),
        Column("REPLICAS", lambda found, _: found.status.current_replicas),
        AGE,
    ),
    "ConfigMap": (
        NAME,
        Column("DATA", lambda found, _: len(found.data) + len(found.binary_data)),
        AGE,
    ),
    "Secret": (
        NAME,
        Column("TYPE", lambda found, _: found.type),
        Column("DATA", lambda found, _: len(found.data)),
        AGE,
    ),
    "NetworkPolicy": (
        NAME,
        Column("POD-SELECTOR", lambda found, _: selector_text(found.spec.pod_selector)),
        AGE,
    ),
    "LimitRange": (NAME, CREATED),
    "Role": (NAME, CREATED),
    "ClusterRole": (NAME, CREATED),
    "CustomResourceDefinition": (NAME, CREATED),
    "RoleBinding": (NAME, ROLE, AGE, *WHO),
    "ClusterRoleBinding": (NAME, ROLE, AGE, *WHO),
    "IngressClass": (
        NAME,
        Column("CONTROLLER", lambda found, _: found.extra["spec"].get("controller", "")),
        Column("PARAMETERS", cells.parameters),
        AGE,
    ),
    "Lease": (NAME, Column("HOLDER", lambda found, _: found.spec.holder_identity or ""), AGE),
    "PersistentVolumeClaim": (
        NAME,
        Column(
            "STATUS",
            lambda found, _: (
                "Terminating" if found.metadata.deletion_timestamp else found.status.phase
            ),
        ),
        Column("VOLUME", lambda found, _: found.spec.volume_name),
        Column(
            "CAPACITY",
            lambda found, _: (
                found.status.capacity.get("storage", "0") if found.spec.volume_name else ""
            ),
        ),
        Column(
            "ACCESS MODES",
            lambda found, _: (
                cells.modes(found.status.access_modes) if found.spec.volume_name else ""
            ),
        ),
        Column("STORAGECLASS", lambda found, _: found.spec.storage_class_name or ""),
        Column(
            "VOLUMEATTRIBUTESCLASS",
            lambda found, _: found.spec.extra.get("volumeAttributesClassName", UNSET),
        ),
        AGE,
        wide("VOLUMEMODE", lambda found, _: found.spec.volume_mode or UNSET),
    ),
    "PersistentVolume": (
        NAME,
        Column("CAPACITY", lambda found, _: found.spec.capacity.get("storage", "")),
        Column("ACCESS MODES", lambda found, _: cells.modes(found.spec.access_modes)),
        Column("RECLAIM POLICY", lambda found, _: found.spec.persistent_volume_reclaim_policy),
        Column(
            "STATUS",
            lambda found, _: (
                "Terminating" if found.metadata.deletion_timestamp else found.status.phase
            ),
        ),
        Column(
            "CLAIM",
            lambda found, _: (
                f"{found.spec.claim_ref.namespace}/{found.spec.claim_ref.name}"
                if found.spec.claim_ref
                else ""
            ),
        ),
        Column("STORAGECLASS", lambda found, _: found.spec.storage_class_name),
        Column(
            "VOLUMEATTRIBUTESCLASS",
            lambda found, _: found.spec.extra.get("volumeAttributesClassName", UNSET),
        ),
        Column("REASON", lambda found, _: found.status.reason),
        AGE,
        wide("VOLUMEMODE", lambda found, _: found.spec.volume_mode or UNSET),
    ),
    "StorageClass": (
        Column("NAME", cells.class_name),
        Column("PROVISIONER", lambda found, _: found.provisioner),
        Column("RECLAIMPOLICY", lambda found, _: found.reclaim_policy),
        Column("VOLUMEBINDINGMODE", lambda found, _: found.volume_binding_mode or UNSET),
        Column(
            "ALLOWVOLUMEEXPANSION", lambda found, _: str(bool(found.allow_volume_expansion)).lower()
        ),
        AGE,
    ),
    "VolumeAttachment": (
        NAME,
        Column("ATTACHER", lambda found, _: found.spec.attacher),
        Column("PV", lambda found, _: found.spec.source.persistent_volume_name),
        Column("NODE", lambda found, _: found.spec.node_name),
        Column("ATTACHED", lambda found, _: str(found.status.attached).lower()),
        AGE,
    ),
    "ControllerRevision": (
        NAME,
        Column("CONTROLLER", cells.controller),
        Column("REVISION", lambda found, _: found.revision),
        AGE,
    ),
    "PriorityClass": (
        NAME,
        Column("VALUE", lambda found, _: found.value),
        Column("GLOBAL-DEFAULT", lambda found, _: str(found.global_default).lower()),
        AGE,
        Column("PREEMPTIONPOLICY", lambda found, _: found.preemption_policy),
    ),
    "ResourceQuota": (
        NAME,
        Column("REQUEST", cells.used(is_limit=False)),
        Column("LIMIT", cells.used(is_limit=True)),
        AGE,
    ),
}
"""Kind → its columns."""


def columns_of(kind: str, *, is_wide: bool) -> tuple[Column, ...]:
    """Return the columns that `kubectl get` shows for a kind.

    >>> [column.title for column in columns_of("Namespace", is_wide=False)]
    ['NAME', 'STATUS', 'AGE']
    """
    return tuple(
        column for column in COLUMNS.get(kind, (NAME, AGE)) if is_wide or not column.is_wide
    )
