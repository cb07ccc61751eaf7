"""Workloads: ReplicaSet, Deployment, StatefulSet, DaemonSet, Job, CronJob, and the old
ReplicationController.

Source: kubernetes, staging/src/k8s.io/api/apps/v1/types.go, batch/v1/types.go, core/v1/types.go.
"""

from collections.abc import Mapping
from typing import Any, ClassVar, Literal

from k8sedu.kube.api.fields import EMPTY, Time, Value
from k8sedu.kube.api.objects.cluster import ObjectReference
from k8sedu.kube.api.objects.job_policies import (
    PodFailurePolicy,
    SuccessPolicy,
    UncountedTerminatedPods,
)
from k8sedu.kube.api.objects.meta import (
    ApiObject,
    Condition,
    IntOrString,
    LabelSelector,
    ObjectMeta,
)
from k8sedu.kube.api.objects.pod import PodTemplateSpec
from k8sedu.kube.api.objects.storage import PersistentVolumeClaim


class ReplicaStatus(Value):
    """The number of Pods, and how many of them are ready or available."""

    replicas: int = 0
    fully_labeled_replicas: int = 0
    ready_replicas: int = 0
    available_replicas: int = 0
    terminating_replicas: int | None = None
    observed_generation: int = 0
    conditions: tuple[Condition, ...] = ()


class ReplicationControllerSpec(Value):
    """The desired number of Pods, their template, and the selector: a map of labels that the Pods
    must have.
    """

    replicas: int = 1
    min_ready_seconds: int = 0
    selector: Mapping[str, str] = EMPTY
    template: PodTemplateSpec | None = None


class ReplicationController(ApiObject):
    """The predecessor of the ReplicaSet."""

    API_VERSION: ClassVar[str] = "v1"
    KIND: ClassVar[str] = "ReplicationController"

    spec: ReplicationControllerSpec = ReplicationControllerSpec()
    status: ReplicaStatus = ReplicaStatus()


class ReplicaSetSpec(Value):
    """The desired number of Pods, their selector and their template."""

    replicas: int = 1
    min_ready_seconds: int = 0
    selector: LabelSelector | None = None
    template: PodTemplateSpec = PodTemplateSpec()


class ReplicaSet(ApiObject):
    """Keeps a number of identical Pods running."""

    API_VERSION: ClassVar[str] = "apps/v1"
    KIND: ClassVar[str] = "ReplicaSet"

    spec: ReplicaSetSpec = ReplicaSetSpec()
    status: ReplicaStatus = ReplicaStatus()


class RollingUpdate(Value):
    """By how much the number of Pods may be above or below the desired number during a rolling
    update. A partition excludes Pods from the update.
    """

    max_unavailable: IntOrString | None = None
    max_surge: IntOrString | None = None
    partition: int | None = None


class RollingUpdateDeployment(RollingUpdate):
    """By how much the number of Pods may differ from the desired number during a rolling update."""

    max_unavailable: IntOrString | None = "25%"
    max_surge: IntOrString | None = "25%"


class RollingUpdateDaemonSet(RollingUpdate):
    """How many nodes may lack the daemon Pod, or run an additional one, during a rolling update."""

    max_unavailable: IntOrString | None = 1
    max_surge: IntOrString | None = 0


class RollingUpdateStatefulSet(RollingUpdate):
    """The lowest ordinal of the Pods that a rolling update replaces."""

    partition: int | None = 0


class DeploymentStrategy(Value):
    """How a Deployment replaces old Pods: gradually, or by deleting all of them before the new ones
    start.
    """

    type: Literal["", "RollingUpdate", "Recreate"] = "RollingUpdate"
    rolling_update: RollingUpdateDeployment | None = None


class DeploymentSpec(Value):
    """The desired number of Pods, their template, and the update strategy."""

    replicas: int = 1
    selector: LabelSelector | None = None
    template: PodTemplateSpec = PodTemplateSpec()
    strategy: DeploymentStrategy = DeploymentStrategy()
    min_ready_seconds: int = 0
    revision_history_limit: int = 10
    paused: bool = False
    progress_deadline_seconds: int = 600


class DeploymentStatus(Value):
    """The progress of a rollout."""

    observed_generation: int = 0
    replicas: int = 0
    updated_replicas: int = 0
    ready_replicas: int = 0
    available_replicas: int = 0
    unavailable_replicas: int = 0
    terminating_replicas: int | None = None
    conditions: tuple[Condition, ...] = ()
    collision_count: int | None = None


class Deployment(ApiObject):
    """Manages ReplicaSets, and replaces old Pods with new ones when the template changes."""

    API_VERSION: ClassVar[str] = "apps/v1"
    KIND: ClassVar[str] = "Deployment"

    spec: DeploymentSpec = DeploymentSpec()
    status: DeploymentStatus = DeploymentStatus()


class UpdateStrategy(Value):
    """How the Pods of a StatefulSet are updated."""

    type: Literal["", "RollingUpdate", "OnDelete"] = "RollingUpdate"
    rolling_update: RollingUpdateStatefulSet | None = None


class DaemonSetUpdateStrategy(Value):
    """How the Pods of a DaemonSet are updated."""

    type: Literal["", "RollingUpdate", "OnDelete"] = "RollingUpdate"
    rolling_update: RollingUpdateDaemonSet | None = None


class Ordinals(Value):
    """The ordinal of the first Pod."""

    start: int = 0


class StatefulSetSpec(Value):
    """The desired number of Pods with stable names, and the templates of their
    PersistentVolumeClaims.
    """

    replicas: int = 1
    selector: LabelSelector | None = None
    template: PodTemplateSpec = PodTemplateSpec()
    volume_claim_templates: tuple[PersistentVolumeClaim, ...] = ()
    service_name: str = ""
    pod_management_policy: Literal["", "OrderedReady", "Parallel"] = "OrderedReady"
    update_strategy: UpdateStrategy = UpdateStrategy()
    revision_history_limit: int = 10
    min_ready_seconds: int = 0
    persistent_volume_claim_retention_policy: Any = None
    ordinals: Ordinals | None = None


class StatefulSetStatus(Value):
    """The number of Pods: in total, ready, and in the current and the new revision."""

    observed_generation: int = 0
    replicas: int = 0
    ready_replicas: int = 0
    current_replicas: int = 0
    updated_replicas: int = 0
    current_revision: str = ""
    update_revision: str = ""
    collision_count: int | None = None
    conditions: tuple[Condition, ...] = ()
    available_replicas: int = 0


class StatefulSet(ApiObject):
    """Runs Pods with stable names and their own disks: web-0, web-1, web-2."""

    API_VERSION: ClassVar[str] = "apps/v1"
    KIND: ClassVar[str] = "StatefulSet"

    spec: StatefulSetSpec = StatefulSetSpec()
    status: StatefulSetStatus = StatefulSetStatus()


class DaemonSetSpec(Value):
    """The template of the Pod that runs on every matching node."""

    selector: LabelSelector | None = None
    template: PodTemplateSpec = PodTemplateSpec()
    update_strategy: DaemonSetUpdateStrategy = DaemonSetUpdateStrategy()
    min_ready_seconds: int = 0
    revision_history_limit: int = 10


class DaemonSetStatus(Value):
    """The number of nodes that should run the Pod, and the number that do."""

    current_number_scheduled: int = 0
    number_misscheduled: int = 0
    desired_number_scheduled: int = 0
    number_ready: int = 0
    observed_generation: int = 0
    updated_number_scheduled: int = 0
    number_available: int = 0
    number_unavailable: int = 0
    collision_count: int | None = None
    conditions: tuple[Condition, ...] = ()


class DaemonSet(ApiObject):
    """Runs one Pod on every matching node."""

    API_VERSION: ClassVar[str] = "apps/v1"
    KIND: ClassVar[str] = "DaemonSet"

    spec: DaemonSetSpec = DaemonSetSpec()
    status: DaemonSetStatus = DaemonSetStatus()


class ControllerRevision(ApiObject):
    """An earlier template of a StatefulSet or DaemonSet."""

    API_VERSION: ClassVar[str] = "apps/v1"
    KIND: ClassVar[str] = "ControllerRevision"

    data: Any = None
    revision: int = 0


class JobSpec(Value):
    """How many Pods must succeed, and how many run in parallel."""

    parallelism: int = 1
    completions: int | None = None
    active_deadline_seconds: int | None = None
    backoff_limit: int = 6
    backoff_limit_per_index: int | None = None
    max_failed_indexes: int | None = None
    selector: LabelSelector | None = None
    manual_selector: bool | None = False
    template: PodTemplateSpec = PodTemplateSpec()
    ttl_seconds_after_finished: int | None = None
    completion_mode: Literal["NonIndexed", "Indexed"] = "NonIndexed"
    suspend: bool | None = False
    pod_failure_policy: PodFailurePolicy | None = None
    success_policy: SuccessPolicy | None = None
    pod_replacement_policy: Literal["TerminatingOrFailed", "Failed"] | None = None


class JobStatus(Value):
    """How many Pods are active, succeeded or failed."""

    conditions: tuple[Condition, ...] = ()
    start_time: Time | None = None
    completion_time: Time | None = None
    active: int = 0
    succeeded: int = 0
    failed: int = 0
    completed_indexes: str = ""
    failed_indexes: str | None = None
    uncounted_terminated_pods: UncountedTerminatedPods | None = None
    ready: int | None = None
    terminating: int | None = None


class Job(ApiObject):
    """Runs Pods to completion."""

    API_VERSION: ClassVar[str] = "batch/v1"
    KIND: ClassVar[str] = "Job"

    spec: JobSpec = JobSpec()
    status: JobStatus = JobStatus()


class JobTemplateSpec(Value):
    """The template from which a CronJob creates Jobs."""

    metadata: ObjectMeta = ObjectMeta()
    spec: JobSpec = JobSpec()


class CronJobSpec(Value):
    """The schedule and the Job template."""

    schedule: str = ""
    time_zone: str | None = None
    starting_deadline_seconds: int | None = None
    concurrency_policy: Literal["", "Allow", "Forbid", "Replace"] = "Allow"
    suspend: bool | None = False
    job_template: JobTemplateSpec = JobTemplateSpec()
    successful_jobs_history_limit: int = 3
    failed_jobs_history_limit: int = 1


class CronJobStatus(Value):
    """The active Jobs, and when the last ones started and succeeded."""

    active: tuple[ObjectReference, ...] = ()
    last_schedule_time: Time | None = None
    last_successful_time: Time | None = None


class CronJob(ApiObject):
    """Creates Jobs on a schedule."""

    API_VERSION: ClassVar[str] = "batch/v1"
    KIND: ClassVar[str] = "CronJob"

    spec: CronJobSpec = CronJobSpec()
    status: CronJobStatus = CronJobStatus()
