"""The columns of `kubectl get` for each kind.

The server, not kubectl, decides what a table shows. So a custom resource can have its own columns.
`-o wide` adds more.

Source: kubernetes 1.35, pkg/printers/internalversion/printers.go.
Left out: the columns of kinds that are not listed here; they show name and age, the default for any
resource.
"""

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

type Cell = Callable[[Any, int], object]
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


NAME = Column("NAME", lambda api_object, _: api_object.name)
AGE = Column(
    "AGE", lambda api_object, now_ms: cells.since(api_object.metadata.creation_timestamp, now_ms)
)
TEMPLATE = (
    wide(
        "CONTAINERS",
        lambda workload, _: ",".join(container.name for container in spec_of(workload).containers),
    ),
    wide(
        "IMAGES",
        lambda workload, _: ",".join(container.image for container in spec_of(workload).containers),
    ),
)
"""The columns for the Pod template of a workload."""
SELECTOR = wide("SELECTOR", cells.selector)
REPLICAS = (
    NAME,
    Column("DESIRED", lambda workload, _: cells.count_desired_pods(workload)),
    Column("CURRENT", lambda workload, _: workload.status.replicas),
    Column("READY", lambda workload, _: workload.status.ready_replicas),
    AGE,
    *TEMPLATE,
    SELECTOR,
)
CREATED = Column("CREATED AT", lambda api_object, _: api_object.metadata.creation_timestamp)
ROLE = Column("ROLE", lambda binding, _: "{kind}/{name}".format(**binding.extra["roleRef"]))
SUBJECT_COLUMNS = tuple(
    wide(f"{kind.upper()}S", cells.subjects(kind)) for kind in ("User", "Group", "ServiceAccount")
)


def build_document_columns(columns: Mapping[str, Any]) -> tuple[Column, ...]:
    """Return columns whose cells are computed from the fields of an object's document."""

    def column(title: str, cell: Callable[[Any], object]) -> Column:
        return Column(title, lambda api_object, _: cell(api_object.document()))

    return tuple(column(title, cell) for title, cell in columns.items())


COLUMNS: Mapping[str, tuple[Column, ...]] = {
    **{
        kind: (NAME, *build_document_columns(columns), AGE)
        for kind, columns in FIELD_COLUMNS.items()
    },
    "ComponentStatus": (NAME, *build_document_columns(COMPONENT_STATUS)),
    "CertificateSigningRequest": (NAME, AGE, *build_document_columns(SIGNING_REQUEST)),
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
        Column("VERSION", cells.build_node_info_cell("kubeletVersion")),
        wide("INTERNAL-IP", cells.address("InternalIP")),
        wide("EXTERNAL-IP", cells.address("ExternalIP")),
        wide("OS-IMAGE", cells.build_node_info_cell("osImage")),
        wide("KERNEL-VERSION", cells.build_node_info_cell("kernelVersion")),
        wide("CONTAINER-RUNTIME", cells.build_node_info_cell("containerRuntimeVersion")),
    ),
    "Namespace": (NAME, Column("STATUS", lambda namespace, _: namespace.status.phase), AGE),
    "Deployment": (
        NAME,
        Column(
            "READY",
            lambda deployment, _: (
                f"{deployment.status.ready_replicas}/{cells.count_desired_pods(deployment)}"
            ),
        ),
        Column("UP-TO-DATE", lambda deployment, _: deployment.status.updated_replicas),
        Column("AVAILABLE", lambda deployment, _: deployment.status.available_replicas),
        AGE,
        *TEMPLATE,
        SELECTOR,
    ),
    "ReplicaSet": REPLICAS,
    "ReplicationController": REPLICAS,
    "StatefulSet": (
        NAME,
        Column(
            "READY",
            lambda workload, _: (
                f"{workload.status.ready_replicas}/{cells.count_desired_pods(workload)}"
            ),
        ),
        AGE,
        *TEMPLATE,
    ),
    "DaemonSet": (
        NAME,
        Column("DESIRED", lambda daemon_set, _: daemon_set.status.desired_number_scheduled),
        Column("CURRENT", lambda daemon_set, _: daemon_set.status.current_number_scheduled),
        Column("READY", lambda daemon_set, _: daemon_set.status.number_ready),
        Column("UP-TO-DATE", lambda daemon_set, _: daemon_set.status.updated_number_scheduled),
        Column("AVAILABLE", lambda daemon_set, _: daemon_set.status.number_available),
        Column(
            "NODE SELECTOR",
            lambda daemon_set, _: cells.labels(daemon_set.spec.template.spec.node_selector),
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
        Column("SCHEDULE", lambda cron_job, _: cron_job.spec.schedule),
        Column("TIMEZONE", lambda cron_job, _: cron_job.spec.time_zone or NONE),
        Column("SUSPEND", lambda cron_job, _: bool(cron_job.spec.suspend)),
        Column("ACTIVE", lambda cron_job, _: len(cron_job.status.active)),
        Column("LAST SCHEDULE", cells.last_schedule),
        AGE,
        *TEMPLATE,
        wide("SELECTOR", lambda _, __: NONE),
    ),
    "Service": (
        NAME,
        Column("TYPE", lambda service, _: service.spec.type),
        Column("CLUSTER-IP", lambda service, _: service.spec.cluster_ip or NONE),
        Column("EXTERNAL-IP", cells.external_ip),
        Column("PORT(S)", cells.ports),
        AGE,
        wide("SELECTOR", lambda service, _: cells.labels(service.spec.selector)),
    ),
    "Ingress": (
        NAME,
        Column("CLASS", lambda ingress, _: ingress.spec.ingress_class_name or NONE),
        Column("HOSTS", cells.format_ingress_hosts),
        Column("ADDRESS", cells.ingress_addresses),
        Column("PORTS", lambda ingress, _: "80, 443" if ingress.spec.tls else "80"),
        AGE,
    ),
    "Endpoints": (NAME, Column("ENDPOINTS", cells.endpoints), AGE),
    "EndpointSlice": (
        NAME,
        Column("ADDRESSTYPE", lambda endpoint_slice, _: endpoint_slice.address_type),
        Column(
            "PORTS",
            lambda endpoint_slice, _: cells.abbreviate_list(
                (str(port.port) for port in endpoint_slice.ports), UNSET
            ),
        ),
        Column("ENDPOINTS", cells.slice_endpoints),
        AGE,
    ),
    "Event": (
        Column("LAST SEEN", cells.last_seen),
        Column("TYPE", lambda event, _: event.type),
        Column("REASON", lambda event, _: event.reason),
        Column(
            "OBJECT",
            lambda event, _: f"{event.involved_object.kind.lower()}/{event.involved_object.name}",
        ),
        wide("SUBOBJECT", lambda event, _: event.involved_object.field_path),
        wide("SOURCE", cells.event_source),
        Column("MESSAGE", lambda event, _: event.message.strip()),
        wide("FIRST SEEN", lambda event, now_ms: cells.since(event.first_timestamp, now_ms)),
        wide("COUNT", lambda event, _: event.count or 1),
        wide("NAME", lambda event, _: event.name),
    ),
    "PodDisruptionBudget": (
        NAME,
        Column(
            "MIN AVAILABLE",
            lambda budget, _: (
                "N/A" if budget.spec.min_available is None else budget.spec.min_available
            ),
        ),
        Column(
            "MAX UNAVAILABLE",
            lambda budget, _: (
                "N/A" if budget.spec.max_unavailable is None else budget.spec.max_unavailable
            ),
        ),
        Column("ALLOWED DISRUPTIONS", lambda budget, _: budget.status.disruptions_allowed),
        AGE,
    ),
    "HorizontalPodAutoscaler": (
        NAME,
        Column(
            "REFERENCE",
            lambda autoscaler, _: (
                f"{autoscaler.spec.scale_target_ref.kind}/{autoscaler.spec.scale_target_ref.name}"
            ),
        ),
        Column("TARGETS", cells.format_metric_targets),
        Column("MINPODS", lambda autoscaler, _: autoscaler.spec.min_replicas or UNSET),
        Column("MAXPODS", lambda autoscaler, _: autoscaler.spec.max_replicas),
        Column("REPLICAS", lambda autoscaler, _: autoscaler.status.current_replicas),
        AGE,
    ),
    "ConfigMap": (
        NAME,
        Column("DATA", lambda config_map, _: len(config_map.data) + len(config_map.binary_data)),
        AGE,
    ),
    "Secret": (
        NAME,
        Column("TYPE", lambda secret, _: secret.type),
        Column("DATA", lambda secret, _: len(secret.data)),
        AGE,
    ),
    "NetworkPolicy": (
        NAME,
        Column("POD-SELECTOR", lambda policy, _: selector_text(policy.spec.pod_selector)),
        AGE,
    ),
    "LimitRange": (NAME, CREATED),
    "Role": (NAME, CREATED),
    "ClusterRole": (NAME, CREATED),
    "CustomResourceDefinition": (NAME, CREATED),
    "RoleBinding": (NAME, ROLE, AGE, *SUBJECT_COLUMNS),
    "ClusterRoleBinding": (NAME, ROLE, AGE, *SUBJECT_COLUMNS),
    "IngressClass": (
        NAME,
        Column(
            "CONTROLLER", lambda ingress_class, _: ingress_class.extra["spec"].get("controller", "")
        ),
        Column("PARAMETERS", cells.format_class_parameters),
        AGE,
    ),
    "Lease": (NAME, Column("HOLDER", lambda lease, _: lease.spec.holder_identity or ""), AGE),
    "PersistentVolumeClaim": (
        NAME,
        Column(
            "STATUS",
            lambda claim, _: (
                "Terminating" if claim.metadata.deletion_timestamp else claim.status.phase
            ),
        ),
        Column("VOLUME", lambda claim, _: claim.spec.volume_name),
        Column(
            "CAPACITY",
            lambda claim, _: (
                claim.status.capacity.get("storage", "0") if claim.spec.volume_name else ""
            ),
        ),
        Column(
            "ACCESS MODES",
            lambda claim, _: (
                cells.modes(claim.status.access_modes) if claim.spec.volume_name else ""
            ),
        ),
        Column("STORAGECLASS", lambda claim, _: claim.spec.storage_class_name or ""),
        Column(
            "VOLUMEATTRIBUTESCLASS",
            lambda claim, _: claim.spec.extra.get("volumeAttributesClassName", UNSET),
        ),
        AGE,
        wide("VOLUMEMODE", lambda claim, _: claim.spec.volume_mode or UNSET),
    ),
    "PersistentVolume": (
        NAME,
        Column("CAPACITY", lambda volume, _: volume.spec.capacity.get("storage", "")),
        Column("ACCESS MODES", lambda volume, _: cells.modes(volume.spec.access_modes)),
        Column("RECLAIM POLICY", lambda volume, _: volume.spec.persistent_volume_reclaim_policy),
        Column(
            "STATUS",
            lambda volume, _: (
                "Terminating" if volume.metadata.deletion_timestamp else volume.status.phase
            ),
        ),
        Column(
            "CLAIM",
            lambda volume, _: (
                f"{volume.spec.claim_ref.namespace}/{volume.spec.claim_ref.name}"
                if volume.spec.claim_ref
                else ""
            ),
        ),
        Column("STORAGECLASS", lambda volume, _: volume.spec.storage_class_name),
        Column(
            "VOLUMEATTRIBUTESCLASS",
            lambda volume, _: volume.spec.extra.get("volumeAttributesClassName", UNSET),
        ),
        Column("REASON", lambda volume, _: volume.status.reason),
        AGE,
        wide("VOLUMEMODE", lambda volume, _: volume.spec.volume_mode or UNSET),
    ),
    "StorageClass": (
        Column("NAME", cells.class_name),
        Column("PROVISIONER", lambda storage_class, _: storage_class.provisioner),
        Column("RECLAIMPOLICY", lambda storage_class, _: storage_class.reclaim_policy),
        Column(
            "VOLUMEBINDINGMODE", lambda storage_class, _: storage_class.volume_binding_mode or UNSET
        ),
        Column(
            "ALLOWVOLUMEEXPANSION",
            lambda storage_class, _: str(bool(storage_class.allow_volume_expansion)).lower(),
        ),
        AGE,
    ),
    "VolumeAttachment": (
        NAME,
        Column("ATTACHER", lambda attachment, _: attachment.spec.attacher),
        Column("PV", lambda attachment, _: attachment.spec.source.persistent_volume_name),
        Column("NODE", lambda attachment, _: attachment.spec.node_name),
        Column("ATTACHED", lambda attachment, _: str(attachment.status.attached).lower()),
        AGE,
    ),
    "ControllerRevision": (
        NAME,
        Column("CONTROLLER", cells.controller),
        Column("REVISION", lambda revision, _: revision.revision),
        AGE,
    ),
    "PriorityClass": (
        NAME,
        Column("VALUE", lambda priority_class, _: priority_class.value),
        Column(
            "GLOBAL-DEFAULT", lambda priority_class, _: str(priority_class.global_default).lower()
        ),
        AGE,
        Column("PREEMPTIONPOLICY", lambda priority_class, _: priority_class.preemption_policy),
    ),
    "ResourceQuota": (
        NAME,
        Column("REQUEST", cells.build_quota_cell(is_limit=False)),
        Column("LIMIT", cells.build_quota_cell(is_limit=True)),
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
