"""`kubectl describe` for the controllers that create Pods, and for Services.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/describe/describe.go (describeDeployment and
similar functions).
"""

from collections import Counter
from collections.abc import Sequence
from typing import Any

from k8sedu.kube.api import selectors
from k8sedu.kube.api.objects.meta import ApiObject, Condition
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.objects.service import EndpointSlice, Service
from k8sedu.kube.api.objects.workloads import (
    CronJob,
    DaemonSet,
    Deployment,
    Job,
    ReplicaSet,
    StatefulSet,
)
from k8sedu.kube.apiserver.printing import cells
from k8sedu.kube.apiserver.printing.cells import NONE, UNSET
from k8sedu.kube.controllers.deployments.revisions import replica_set_history, size_of
from k8sedu.kube.kubectl.describe.templates import describe_pod_template
from k8sedu.kube.kubectl.describe.text import (
    Lines,
    describe_annotations,
    describe_labels,
    describe_table,
    format_timestamp,
)


def describe_identity(api_object: ApiObject) -> Lines:
    """Return the first lines of a description: the name and the namespace."""
    yield f"Name:\t{api_object.name}"
    if api_object.NAMESPACED:
        yield f"Namespace:\t{api_object.namespace}"


def _format_selector(workload: Any) -> str:
    return f"Selector:\t{selectors.of(workload.spec.selector)}"


def describe_deployment(deployment: Deployment, sets: Sequence[ReplicaSet]) -> Lines:
    """Describe a Deployment with its ReplicaSets."""
    spec = deployment.spec
    status = deployment.status
    replica_sets = replica_set_history(deployment, sets)
    yield from describe_identity(deployment)
    yield f"CreationTimestamp:\t{format_timestamp(deployment.metadata.creation_timestamp)}"
    yield from describe_labels("Labels", deployment.labels)
    yield from describe_annotations(deployment.metadata.annotations)
    yield _format_selector(deployment)
    counts = (
        (cells.count_desired_pods(deployment), "desired"),
        (status.updated_replicas, "updated"),
        (status.replicas, "total"),
        (status.available_replicas, "available"),
        (status.unavailable_replicas, "unavailable"),
    )
    yield "Replicas:\t" + " | ".join(f"{count} {state}" for count, state in counts)
    yield f"StrategyType:\t{spec.strategy.type}"
    yield f"MinReadySeconds:\t{spec.min_ready_seconds}"
    if (rolling := spec.strategy.rolling_update) is not None:
        yield (
            f"RollingUpdateStrategy:\t{rolling.max_unavailable} max unavailable,"
            f" {rolling.max_surge} max surge"
        )
    yield from describe_pod_template(spec.template)
    yield from _describe_conditions(status.conditions)
    yield f"OldReplicaSets:\t{_format_sizes(replica_sets.old)}"
    yield f"NewReplicaSet:\t{_format_sizes([replica_sets.new] if replica_sets.new else [])}"


def _describe_conditions(conditions: Sequence[Condition]) -> Lines:
    if conditions:
        yield "Conditions:"
        yield from describe_table(
            ("Type", "Status", "Reason"),
            (
                (f"{condition.type} ", condition.status, condition.reason)
                for condition in conditions
            ),
        )


def _format_sizes(sets: Sequence[ReplicaSet]) -> str:
    sizes = (
        f"{replica_set.name} ({replica_set.status.replicas}/{size_of(replica_set)} replicas created)"
        for replica_set in sets
    )
    return ", ".join(sizes) or NONE


def _format_phase_counts(pods: Sequence[Pod]) -> str:
    """Count the Pods in each phase."""
    phases: Counter[str] = Counter(pod.status.phase for pod in pods)
    names = (
        ("Running", "Running"),
        ("Pending", "Waiting"),
        ("Succeeded", "Succeeded"),
        ("Failed", "Failed"),
    )
    return "Pods Status:\t" + " / ".join(f"{phases[phase]} {word}" for phase, word in names)


def describe_replica_set(replica_set: ReplicaSet, pods: Sequence[Pod]) -> Lines:
    """Describe a ReplicaSet."""
    yield from describe_identity(replica_set)
    yield _format_selector(replica_set)
    yield from describe_labels("Labels", replica_set.labels)
    yield from describe_annotations(replica_set.metadata.annotations)
    yield from _describe_owner(replica_set)
    yield f"Replicas:\t{replica_set.status.replicas} current / {size_of(replica_set)} desired"
    yield _format_phase_counts(pods)
    yield from describe_pod_template(replica_set.spec.template)
    yield from _describe_conditions(replica_set.status.conditions)


def _describe_owner(api_object: ApiObject) -> Lines:
    if (owner := api_object.controller) is not None:
        yield f"Controlled By:\t{owner.kind}/{owner.name}"


def describe_stateful_set(stateful_set: StatefulSet, pods: Sequence[Pod]) -> Lines:
    """Describe a StatefulSet."""
    yield from describe_identity(stateful_set)
    yield f"CreationTimestamp:\t{format_timestamp(stateful_set.metadata.creation_timestamp)}"
    yield _format_selector(stateful_set)
    yield from describe_labels("Labels", stateful_set.labels)
    yield from describe_annotations(stateful_set.metadata.annotations)
    yield f"Replicas:\t{cells.count_desired_pods(stateful_set)} desired | {stateful_set.status.replicas} total"
    yield f"Update Strategy:\t{stateful_set.spec.update_strategy.type}"
    rolling = stateful_set.spec.update_strategy.rolling_update
    if rolling is not None and rolling.partition is not None:
        yield f"  Partition:\t{rolling.partition}"
    yield _format_phase_counts(pods)
    yield from describe_pod_template(stateful_set.spec.template)
    claims = stateful_set.spec.volume_claim_templates
    yield "Volume Claims:" if claims else f"Volume Claims:\t{NONE}"
    for claim in claims:
        yield from (
            f"  Name:\t{claim.name}",
            f"  StorageClass:\t{claim.spec.storage_class_name or ''}",
        )
        yield from describe_labels("Labels", claim.labels, indent="  ")
        yield from describe_annotations(claim.metadata.annotations, indent="  ")
        yield f"  Capacity:\t{claim.spec.resources.requests.get('storage', '<default>')}"
        yield f"  Access Modes:\t[{' '.join(claim.spec.access_modes)}]"


def describe_daemon_set(daemon_set: DaemonSet, pods: Sequence[Pod]) -> Lines:
    """Describe a DaemonSet."""
    status = daemon_set.status
    yield from describe_identity(daemon_set)
    yield _format_selector(daemon_set)
    yield f"Node-Selector:\t{cells.labels(daemon_set.spec.template.spec.node_selector)}"
    yield from describe_labels("Labels", daemon_set.labels)
    yield from describe_annotations(daemon_set.metadata.annotations)
    yield f"Desired Number of Nodes Scheduled: {status.desired_number_scheduled}"
    yield f"Current Number of Nodes Scheduled: {status.current_number_scheduled}"
    yield f"Number of Nodes Scheduled with Up-to-date Pods: {status.updated_number_scheduled}"
    yield f"Number of Nodes Scheduled with Available Pods: {status.number_available}"
    yield f"Number of Nodes Misscheduled: {status.number_misscheduled}"
    yield _format_phase_counts(pods)
    yield from describe_pod_template(daemon_set.spec.template)


def describe_job(job: Job, _: Sequence[Pod]) -> Lines:
    """Describe a Job."""
    spec = job.spec
    status = job.status
    yield from describe_identity(job)
    yield _format_selector(job)
    yield from describe_labels("Labels", job.labels)
    yield from describe_annotations(job.metadata.annotations)
    yield from _describe_owner(job)
    yield f"Parallelism:\t{spec.parallelism}"
    yield f"Completions:\t{UNSET if spec.completions is None else spec.completions}"
    yield f"Completion Mode:\t{spec.completion_mode}"
    yield f"Suspend:\t{str(bool(spec.suspend)).lower()}"
    yield f"Backoff Limit:\t{spec.backoff_limit}"
    times = (("Start Time", status.start_time), ("Completed At", status.completion_time))
    yield from (f"{title}:\t{format_timestamp(moment)}" for title, moment in times if moment)
    if status.completion_time:
        yield f"Duration:\t{cells.duration(job, 0)}"
    ready = "" if status.ready is None else f" ({status.ready} Ready)"
    yield (
        f"Pods Statuses:\t{status.active} Active{ready} / {status.succeeded} Succeeded / {status.failed}"
        " Failed"
    )
    yield from describe_pod_template(spec.template)


def describe_cron_job(cron_job: CronJob) -> Lines:
    """Describe a CronJob: its schedule, and the Jobs that it creates."""
    spec = cron_job.spec
    job_spec = cron_job.spec.job_template.spec
    yield from describe_identity(cron_job)
    yield from describe_labels("Labels", cron_job.labels)
    yield from describe_annotations(cron_job.metadata.annotations)
    deadline_s = spec.starting_deadline_seconds
    schedule_fields: dict[str, object] = {
        "Schedule": spec.schedule,
        "Concurrency Policy": spec.concurrency_policy,
        "Suspend": bool(spec.suspend),
        "Successful Job History Limit": spec.successful_jobs_history_limit,
        "Failed Job History Limit": spec.failed_jobs_history_limit,
        "Starting Deadline Seconds": f"{deadline_s}s" if deadline_s else deadline_s,
    }
    job_fields: dict[str, object] = {
        "Selector": selectors.of(job_spec.selector) if job_spec.selector is not None else None,
        "Parallelism": job_spec.parallelism if job_spec.gives("parallelism") else None,
        "Completions": job_spec.completions,
    }
    for title, value in (schedule_fields | job_fields).items():
        yield f"{title}:\t{UNSET if value is None else value}"
    yield from describe_pod_template(job_spec.template)
    yield f"Last Schedule Time:\t{format_timestamp(cron_job.status.last_schedule_time)}"
    yield f"Active Jobs:\t{', '.join(reference.name for reference in cron_job.status.active) or NONE}"


def describe_service(service: Service, slices: Sequence[EndpointSlice]) -> Lines:
    """Describe a Service with the addresses behind it."""
    spec = service.spec
    yield from describe_identity(service)
    yield from describe_labels("Labels", service.labels)
    yield from describe_annotations(service.metadata.annotations)
    yield f"Selector:\t{cells.labels(spec.selector)}"
    yield f"Type:\t{spec.type}"
    if spec.ip_family_policy:
        yield f"IP Family Policy:\t{spec.ip_family_policy}"
    yield f"IP Families:\t{','.join(spec.ip_families) or NONE}"
    yield f"IP:\t{spec.cluster_ip}"
    yield f"IPs:\t{','.join(spec.cluster_ips) or NONE}"
    external_fields = (
        ("External IPs", ",".join(spec.external_ips)),
        ("External Name", spec.external_name),
    )
    yield from (f"{title}:\t{text}" for title, text in external_fields if text)
    for port in spec.ports:
        name = port.name or UNSET
        yield f"Port:\t{name}\t{port.port}/{port.protocol}"
        yield f"TargetPort:\t{port.target_port}/{port.protocol}"
        if port.node_port:
            yield f"NodePort:\t{name}\t{port.node_port}/{port.protocol}"
        yield f"Endpoints:\t{format_port_endpoints(port.name, slices)}"
    yield f"Session Affinity:\t{spec.session_affinity}"
    if spec.external_traffic_policy:
        yield f"External Traffic Policy:\t{spec.external_traffic_policy}"
    if spec.gives("internal_traffic_policy"):
        yield f"Internal Traffic Policy:\t{spec.internal_traffic_policy}"
    if distribution := spec.document().get("trafficDistribution"):
        yield f"Traffic Distribution:\t{distribution}"


def _port_suffixes(name: str, endpoint_slice: EndpointSlice) -> list[str]:
    """Return what follows each address. If no Pod has the named `targetPort`, the slice has no
    ports, and kubectl still lists the bare addresses.
    """
    if not endpoint_slice.ports:
        return [""]
    return [f":{port.port}" for port in endpoint_slice.ports if (port.name or "") == name]


def format_port_endpoints(name: str, slices: Sequence[EndpointSlice]) -> str:
    """Return the addresses behind a port of a Service."""
    addresses = (
        f"{address}{suffix}"
        for endpoint_slice in slices
        for suffix in _port_suffixes(name, endpoint_slice)
        for address in _list_ready_addresses(endpoint_slice)
    )
    return cells.abbreviate_list(addresses, "" if slices else NONE)


def _list_ready_addresses(endpoint_slice: EndpointSlice) -> list[str]:
    return [
        address
        for endpoint in endpoint_slice.endpoints
        if endpoint.conditions.ready is not False
        for address in endpoint.addresses
    ]
