"""Pods: containers that run together on one node.

Source: kubernetes, staging/src/k8s.io/api/core/v1/types.go (Pod, PodSpec, PodStatus, Container).
Left out: fields that no model here uses (security contexts, most volume sources, DNS settings, …);
they are kept unchanged.
"""

from collections.abc import Mapping
from typing import Any, ClassVar, Literal

from k8sedu.kube.api.fields import EMPTY, Time, Value
from k8sedu.kube.api.objects.affinity import Affinity, Toleration, TopologySpreadConstraint
from k8sedu.kube.api.objects.meta import ApiObject, Condition, IntOrString, ObjectMeta
from k8sedu.kube.api.quantity import Quantity


class ContainerPort(Value):
    """A port that a container listens on. A host port also occupies that port of the node."""

    name: str = ""
    container_port: int = 0
    protocol: Literal["", "TCP", "UDP", "SCTP"] = "TCP"
    host_port: int = 0
    host_ip: str = ""


class ResourceRequirements(Value):
    """The reserved resources (requests) and the maximum usage (limits)."""

    limits: Mapping[str, Quantity] = EMPTY
    requests: Mapping[str, Quantity] = EMPTY
    claims: tuple[Any, ...] = ()


class HttpGet(Value):
    """An HTTP request that must return a status from 200 to 399."""

    path: str = "/"
    port: IntOrString = 0
    host: str = ""
    scheme: Literal["", "HTTP", "HTTPS"] = "HTTP"
    http_headers: tuple[Any, ...] = ()


class TcpSocket(Value):
    """A TCP connection that must succeed."""

    port: IntOrString = 0
    host: str = ""


class Exec(Value):
    """A command that must exit with code 0."""

    command: tuple[str, ...] = ()


class Grpc(Value):
    """A gRPC health check."""

    port: int = 0
    service: str | None = ""


class Probe(Value):
    """A health check of a container, with its interval, timeout and thresholds."""

    http_get: HttpGet | None = None
    tcp_socket: TcpSocket | None = None
    exec: Exec | None = None
    grpc: Grpc | None = None
    initial_delay_seconds: int = 0
    timeout_seconds: int = 1
    period_seconds: int = 10
    success_threshold: int = 1
    failure_threshold: int = 3
    termination_grace_period_seconds: int | None = None


class EnvVar(Value):
    """An environment variable."""

    name: str = ""
    value: str = ""
    value_from: Any = None


class VolumeMount(Value):
    """The path at which a container mounts a volume."""

    name: str = ""
    mount_path: str = ""
    read_only: bool = False
    sub_path: str = ""
    sub_path_expr: str = ""


class Container(Value):
    """One container of a Pod. An init container with restart policy Always is a sidecar."""

    name: str = ""
    image: str = ""
    command: tuple[str, ...] = ()
    args: tuple[str, ...] = ()
    working_dir: str = ""
    ports: tuple[ContainerPort, ...] = ()
    env: tuple[EnvVar, ...] = ()
    env_from: tuple[Any, ...] = ()
    resources: ResourceRequirements = ResourceRequirements()
    restart_policy: Literal["Always", "OnFailure", "Never"] | None = None
    volume_mounts: tuple[VolumeMount, ...] = ()
    liveness_probe: Probe | None = None
    readiness_probe: Probe | None = None
    startup_probe: Probe | None = None
    lifecycle: Any = None
    image_pull_policy: Literal["", "Always", "IfNotPresent", "Never"] = ""
    termination_message_path: str = "/dev/termination-log"
    termination_message_policy: str = "File"
    security_context: Any = None


class PersistentVolumeClaimSource(Value):
    """A reference to a PersistentVolumeClaim."""

    claim_name: str = ""
    read_only: bool = False


class Volume(Value):
    """A volume that the containers of a Pod share. Sources other than PersistentVolumeClaims are
    kept unchanged.
    """

    name: str = ""
    persistent_volume_claim: PersistentVolumeClaimSource | None = None
    empty_dir: Any = None
    host_path: Any = None
    config_map: Any = None
    secret: Any = None


class PodSchedulingGate(Value):
    """Prevents a Pod from being scheduled until the gate is removed."""

    name: str = ""


class PodReadinessGate(Value):
    """An additional condition that must be true before the Pod is ready."""

    condition_type: str = ""


class PodSpec(Value):
    """The desired state of a Pod."""

    RECURS: ClassVar[bool] = True
    containers: tuple[Container, ...] = ()
    init_containers: tuple[Container, ...] = ()
    ephemeral_containers: tuple[Any, ...] = ()
    volumes: tuple[Volume, ...] = ()
    restart_policy: Literal["", "Always", "OnFailure", "Never"] = "Always"
    termination_grace_period_seconds: int = 30
    active_deadline_seconds: int | None = None
    dns_policy: Literal["", "ClusterFirst", "ClusterFirstWithHostNet", "Default", "None"] = (
        "ClusterFirst"
    )
    node_selector: Mapping[str, str] = EMPTY
    service_account_name: str = ""
    service_account: str = ""
    automount_service_account_token: bool | None = None
    node_name: str = ""
    host_network: bool = False
    host_pid: bool = False
    host_ipc: bool = False
    share_process_namespace: bool | None = None
    security_context: Any = None
    image_pull_secrets: tuple[Any, ...] = ()
    hostname: str = ""
    subdomain: str = ""
    affinity: Affinity | None = None
    scheduler_name: str = "default-scheduler"
    tolerations: tuple[Toleration, ...] = ()
    host_aliases: tuple[Any, ...] = ()
    priority_class_name: str = ""
    priority: int | None = None
    preemption_policy: Literal["PreemptLowerPriority", "Never"] | None = None
    readiness_gates: tuple[PodReadinessGate, ...] = ()
    runtime_class_name: str | None = None
    enable_service_links: bool | None = None
    overhead: Mapping[str, Quantity] = EMPTY
    topology_spread_constraints: tuple[TopologySpreadConstraint, ...] = ()
    scheduling_gates: tuple[PodSchedulingGate, ...] = ()
    resource_claims: tuple[Any, ...] = ()
    resources: ResourceRequirements | None = None


class StateRunning(Value):
    """The state of a running container, with its start time."""

    started_at: Time | None = None


class StateWaiting(Value):
    """The state of a container that is not running yet, with the reason: ContainerCreating,
    CrashLoopBackOff, ImagePullBackOff, …
    """

    reason: str = ""
    message: str = ""


class StateTerminated(Value):
    """The state of a terminated container, with its exit code."""

    exit_code: int = 0
    signal: int = 0
    reason: str = ""
    message: str = ""
    started_at: Time | None = None
    finished_at: Time | None = None
    container_id: str = ""


class ContainerState(Value):
    """The state of a container; exactly one of the three fields is set."""

    running: StateRunning | None = None
    waiting: StateWaiting | None = None
    terminated: StateTerminated | None = None


class ContainerStatus(Value):
    """The current state of a container."""

    name: str = ""
    state: ContainerState = ContainerState()
    last_state: ContainerState = ContainerState()
    ready: bool = False
    restart_count: int = 0
    image: str = ""
    image_id: str = ""
    container_id: str = ""
    started: bool | None = None


class PodIp(Value):
    """One IP address of a Pod."""

    ip: str = ""


class PodStatus(Value):
    """The current state of a Pod."""

    observed_generation: int | None = None
    phase: Literal["", "Pending", "Running", "Succeeded", "Failed", "Unknown"] = ""
    conditions: tuple[Condition, ...] = ()
    message: str = ""
    reason: str = ""
    nominated_node_name: str = ""
    host_ip: str = ""
    host_ips: tuple[PodIp, ...] = ()
    pod_ip: str = ""
    pod_ips: tuple[PodIp, ...] = ()
    start_time: Time | None = None
    init_container_statuses: tuple[ContainerStatus, ...] = ()
    container_statuses: tuple[ContainerStatus, ...] = ()
    ephemeral_container_statuses: tuple[ContainerStatus, ...] = ()
    qos_class: Literal["", "Guaranteed", "Burstable", "BestEffort"] = ""


class Pod(ApiObject):
    """Containers that run together on one node.

    >>> pod = Pod.of(
    ...     {
    ...         "metadata": {"name": "web"},
    ...         "spec": {"containers": [{"name": "c", "resources": {"requests": {"cpu": "250m"}}}]},
    ...     }
    ... )
    >>> pod.name, pod.spec.containers[0].resources.requests["cpu"].milli_value, pod.spec.affinity
    ('web', 250, None)
    """

    API_VERSION: ClassVar[str] = "v1"
    KIND: ClassVar[str] = "Pod"

    spec: PodSpec = PodSpec()
    status: PodStatus = PodStatus()


class PodTemplateSpec(Value):
    """The template from which a controller creates Pods."""

    metadata: ObjectMeta = ObjectMeta()
    spec: PodSpec = PodSpec()
