"""The inputs of a run: nodes, Pods and their owners, created from a workload or read from
manifests.

A workload has machines, and jobs with identical tasks. A machine becomes a Node; a job becomes a
ReplicaSet, or a Job if its tasks finish; a task becomes a Pod. Manifests are converted the other
way: a Node is a machine, and a Pod is a job with one task. So the same pictures and tables work for
both. The Pod `web-0` runs the task `web/0`, and so does its replacement `web-0-2`.

A fraction of a GPU is rounded up: Kubernetes assigns whole devices.
"""

import math
from collections import Counter
from collections.abc import Iterable, Mapping
from typing import Any, NamedTuple

from k8sedu.errors import warn_user
from k8sedu.host.memory_guard import watch_memory
from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.kinds import WITH_TEMPLATE
from k8sedu.kube.api.objects import ApiObject, Namespace, Node, Pod, PriorityClass, ReplicaSet
from k8sedu.kube.api.objects import Job as KubeJob
from k8sedu.kube.api.patches import merge
from k8sedu.kube.api.pod_resources import whole
from k8sedu.kube.api.replicas import check_replicas
from k8sedu.kube.apiserver.admission_plugins.pods import (
    DEFAULT_TOLERATION_S,
    NODE_FAILURE_TAINTS,
    add_default_tolerations,
)
from k8sedu.kube.apiserver.server import NAMESPACES
from k8sedu.kube.scheduler.dry_run.expansion import expanded
from k8sedu.kube.scheduler.sim.admission import Admission
from k8sedu.kube.scheduler.sim.settings import Arrival, RunError, Settings
from k8sedu.kube.scheduler.state.cluster import FINISHED
from k8sedu.kube.scheduler.state.pods import amounts_of
from k8sedu.kube.sim.container_behavior import RUNS_MS
from k8sedu.kube.sim.nodes import add_hostname_label
from k8sedu.limits import NODES, PODS
from k8sedu.sim.settings import SettingWarning
from k8sedu.trace import Frozen
from k8sedu.workload.arrivals import make_default
from k8sedu.workload.jobs import Job, Machine, Workload, WorkloadError
from k8sedu.workload.pod_templates import describe_pod, find_owner, key_of, name_job
from k8sedu.workload.resources import Resources
from k8sedu.workload.sim import parameters_of

type Document = dict[str, Any]
ZONE = "topology.kubernetes.io/zone"
GPU = "nvidia.com/gpu"
RESOURCES = ("cpu", "memory", "ephemeral-storage", GPU)
"""The resources that machines and jobs have."""
MAX_PODS = 110
MAX_RETRIES = 2**31 - 1
IMAGE = "registry.k8s.io/pause:3.10"


class ChangedWorkloadError(RunError, WorkloadError):
    """Raised for a second version of a workload, such as a Deployment with a new image."""


class PlannedPod(NamedTuple):
    """A Pod to create: its task, its manifest, and whether a controller replaces it."""

    task: str
    job: Job
    document: Document
    is_replaced: bool
    stored: Pod | None = None
    """The Pod after admission, if it comes from a manifest. `job` has its request and priority."""

    def describe(self) -> Frozen:
        """Return the Pod's entry in the parameter `pods` of the run."""
        document = self.document
        other_requests = {}
        if self.stored is not None:
            spec = self.stored.spec
            requests = amounts_of(spec).requests
            other_requests = {name: requests[name] for name in requests if name not in RESOURCES}
            if spec.runtime_class_name:  # no other plugin adds rules
                document = {**document, "spec": plain(spec)}
        entry = describe_pod(key_of(document), find_owner(document), document)
        return entry.evolve(other_requests=Frozen(other_requests)) if other_requests else entry

    def describe_job(self) -> Frozen:
        """Return the part of the parameter `jobs` that has the Pod's job."""
        jobs: Frozen = parameters_of(Workload((), (self.job,))).jobs
        return jobs

    def apply_admission(self, stored: Pod) -> PlannedPod:
        """Return the plan with the request and the priority that the API server has stored."""
        request = _to_resources(amounts_of(stored.spec).requests)
        job = self.job._replace(request=request, priority=stored.spec.priority or 0)
        return self._replace(job=job, stored=stored)

    def is_stored_as(self, pod: Pod) -> bool:
        """Return whether a created Pod has the planned request and priority."""
        if self.stored is None:
            return True
        has_same_request = amounts_of(pod.spec).requests == amounts_of(self.stored.spec).requests
        return has_same_request and (pod.spec.priority or 0) == self.job.priority


class ArrivalBatch(NamedTuple):
    """The objects created at one time: a job with its Pods, or any other object."""

    at_ms: int
    job: Job | None
    parts: tuple[PlannedPod, ...] = ()
    objects: tuple[Document, ...] = ()


class Inputs(NamedTuple):
    """All objects that exist at the start or are created later."""

    workload: Workload
    """The same inputs as machines and jobs, for measurements and pictures."""
    objects: tuple[Document, ...]
    """Objects that exist at the start, nodes first."""
    running: tuple[PlannedPod, ...]
    """Pods that are already bound at the start."""
    entrances: tuple[ArrivalBatch, ...]
    classes: Mapping[int, str]
    """Priority → the name of its PriorityClass."""

    @property
    def parts(self) -> list[PlannedPod]:
        """The first Pod of each task."""
        return [*self.running, *(part for entrance in self.entrances for part in entrance.parts)]

    def describe_pods(self) -> dict[str, Frozen]:
        """Return the parameter `pods` of the run."""
        return {part.task: part.describe() for part in self.parts}


def choose_inputs(
    workload: Workload | None,
    objects: list[ApiObject],
    arrivals: list[Arrival],
    settings: Settings,
    *,
    seed: int,
    nodes: int | None,
) -> Inputs:
    """Return the inputs of the objects, of the workload, or of a workload from the seed."""
    if objects or arrivals:
        if workload is not None:
            raise RunError("give either a workload or objects, not both")
        return inputs_from_objects(objects, arrivals, toleration_s=settings.toleration_s)
    workload = workload or make_default(seed, nodes)
    # Here each machine is a node, and each task is a Pod.
    NODES.check("the number of machines", len(workload.machines))
    PODS.check("the number of tasks", sum(job.tasks for job in workload.jobs))
    return inputs_from_workload(workload, settings)


def inputs_from_workload(workload: Workload, settings: Settings) -> Inputs:
    """Return the inputs of a workload."""
    classes = {
        job.priority: name_priority_class(job.priority) for job in workload.jobs if job.priority
    }
    nodes = [_build_node(machine, settings) for machine in workload.machines]
    entrances = []
    for job in workload.jobs:
        owner = _build_owner(job)
        parts = tuple(_plan_job_pods(job, settings, classes))
        entrances.append(ArrivalBatch(job.arrival_ms, job, parts, (owner,)))
    return Inputs(
        workload,
        objects=(*map(_build_priority_class, classes.items()), *nodes),
        running=(),
        entrances=tuple(entrances),
        classes=classes,
    )


def inputs_from_objects(
    objects: Iterable[ApiObject],
    arrivals: Iterable[Arrival],
    *,
    toleration_s: int = DEFAULT_TOLERATION_S,
) -> Inputs:
    """Return the inputs for manifests. Deployments and Jobs are replaced by their Pods.

    Raises:
        RunError: there is no node, or two Pods have the same name.
    """
    initial_objects = list(objects)
    nodes = [add_hostname_label(item) for item in initial_objects if isinstance(item, Node)]
    if not nodes:
        raise RunError("the objects include no node; at least one is needed")
    timed = [(0, item) for item in initial_objects if not isinstance(item, Node)] + list(arrivals)
    timed = [(at_ms, item) for at_ms, item in timed if not _has_finished(item)]
    check_replicas(item for _, item in timed)
    _check_unchanged(item for _, item in timed)
    timed_expansion = [
        (
            at_ms,
            add_hostname_label(expanded_item) if isinstance(expanded_item, Node) else expanded_item,
        )
        for at_ms, item in timed
        for expanded_item in watch_memory(expanded([item], nodes=nodes))
    ]
    pods = [item for _, item in timed_expansion if isinstance(item, Pod)]
    classes = {value: name_priority_class(value) for pod in pods if (value := _bare_priority(pod))}
    machines = [
        _to_machine(node)
        for node in (*nodes, *(item for _, item in timed_expansion if isinstance(item, Node)))
    ]
    running = []
    entrances = []
    other_documents: list[Document] = []
    admission = Admission()
    for at_ms, item in watch_memory(sorted(timed_expansion, key=_rank_by_creation)):
        if not isinstance(item, Pod):
            admission.add(item)
        if isinstance(item, Pod):
            part = _plan_pod(
                _add_default_tolerations(item, toleration_s), at_ms, classes, admission
            )
            if item.spec.node_name and not at_ms:
                running.append(part)
            else:
                entrances.append(ArrivalBatch(at_ms, part.job, (part,)))
        elif at_ms:
            entrances.append(ArrivalBatch(at_ms, None, (), (document_of(item),)))
        else:
            # A Namespace must exist before its objects, whatever the order of the files.
            other_documents.insert(
                0 if isinstance(item, Namespace) else len(other_documents), document_of(item)
            )
    jobs = [part.job for part in running] + [
        entrance.job for entrance in entrances if entrance.job is not None
    ]
    workload = Workload.of(machines, jobs)
    namespaces = _missing_namespaces([item for _, item in timed_expansion])
    return Inputs(
        workload,
        objects=(
            *map(_build_priority_class, classes.items()),
            *map(document_of, nodes),
            *namespaces,
            *other_documents,
        ),
        running=tuple(running),
        entrances=tuple(entrances),
        classes=classes,
    )


def _check_unchanged(objects: Iterable[ApiObject]) -> None:
    """Refuse a second version of a workload."""
    workloads = (item for item in objects if isinstance(item, WITH_TEMPLATE))
    counts = Counter((item.KIND, item.namespace or "default", item.name) for item in workloads)
    for (kind, _, name), count in counts.items():
        if count > 1:
            raise ChangedWorkloadError(
                f"the {kind} {name} is defined twice, but this simulator has no controller that"
                " could update it; use kube.simulate, and apply the new version in its script"
            )


def _rank_by_creation(arrival: Arrival) -> tuple[int, bool]:
    """At the start, all other objects are created before the Pods."""
    at_ms, item = arrival
    return at_ms, not at_ms and isinstance(item, Pod)


def _has_finished(item: ApiObject) -> bool:
    """A Succeeded or Failed Pod holds no resources, and kube-scheduler does not even watch it."""
    return isinstance(item, Pod) and item.status.phase in FINISHED


def _missing_namespaces(objects: list[ApiObject]) -> list[Document]:
    """Return the Namespaces that the objects use but lack, as most manifests do."""
    used = {item.namespace for item in objects if item.namespace}
    declared = {item.name for item in objects if isinstance(item, Namespace)}
    names = sorted(used.difference(declared, NAMESPACES))
    return [document_of(Namespace.of({"metadata": {"name": name}})) for name in names]


def document_of(api_object: ApiObject) -> Document:
    """Return an object as a document. Objects created in Python may lack `kind` and
    `apiVersion`.
    """
    return {"apiVersion": api_object.API_VERSION, "kind": api_object.KIND, **plain(api_object)}


def _bare_priority(pod: Pod) -> int:
    """Return the priority that a Pod sets without naming a PriorityClass; 0 if it names one."""
    return 0 if pod.spec.priority_class_name else pod.spec.priority or 0


def name_priority_class(priority: int) -> str:
    """Return the name of the PriorityClass that a run adds for a bare priority."""
    return f"priority-{priority}".replace("--", "-minus-")


def _build_priority_class(value_and_name: tuple[int, str]) -> Document:
    value, name = value_and_name
    return plain(PriorityClass(metadata=PriorityClass().metadata.evolve(name=name), value=value))  # type: ignore[no-any-return]  # a document


# -- from a workload -------------------------------------------------------------------------------


def _build_node(machine: Machine, settings: Settings) -> Document:
    zone = {ZONE: str(machine.attributes["zone"])} if "zone" in machine.attributes else {}
    labels = {
        "kubernetes.io/hostname": machine.name,
        **zone,
        **{key: str(value) for key, value in machine.attributes.items()},
    }
    amounts = {**_format_quantities(machine.capacity), "pods": str(MAX_PODS)}
    document = {
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {"name": machine.name, "labels": labels},
        "status": {"capacity": amounts, "allocatable": amounts},
    }
    return merge(document, plain(settings.extras.get(machine.name, {})))  # type: ignore[no-any-return]  # still a document


def _format_quantities(resources: Resources) -> dict[str, str]:
    quantities = {"cpu": f"{resources.cpu_millicores}m", "memory": str(resources.memory_bytes)}
    if resources.disk_bytes:
        quantities["ephemeral-storage"] = str(resources.disk_bytes)
    if resources.gpu_milli:
        quantities[GPU] = str(-(-resources.gpu_milli // 1_000))  # rounded up to whole devices
    return quantities


def _build_owner(job: Job) -> Document:
    """Return the owner of the Pods: a ReplicaSet for a service, a Job for tasks that finish."""
    template: Document = {
        "metadata": {"labels": {"app": job.name}},
        "spec": {"containers": [{"name": "main", "image": IMAGE}]},
    }
    meta = {"name": job.name}
    if job.duration_ms is None:
        spec: Document = {
            "replicas": job.tasks,
            "selector": {"matchLabels": {"app": job.name}},
            "template": template,
        }
        return {"apiVersion": "apps/v1", "kind": "ReplicaSet", "metadata": meta, "spec": spec}
    template["spec"]["restartPolicy"] = "Never"
    spec = {"parallelism": job.tasks, "completions": job.tasks, "template": template}
    # The tasks are independent, so each has its own backoff, and is retried until it finishes.
    spec |= {"completionMode": "Indexed", "backoffLimitPerIndex": MAX_RETRIES}
    return {"apiVersion": "batch/v1", "kind": "Job", "metadata": meta, "spec": spec}


def _plan_job_pods(
    job: Job, settings: Settings, classes: Mapping[int, str]
) -> Iterable[PlannedPod]:
    for number, task in enumerate(watch_memory(job.task_names)):
        kind = ReplicaSet if job.duration_ms is None else KubeJob
        owner = {
            "apiVersion": kind.API_VERSION,
            "kind": kind.KIND,
            "name": job.name,
            "controller": True,
        }
        amounts = _format_quantities(job.request)
        devices = {name: amount for name, amount in amounts.items() if name == GPU}
        container = {
            "name": "main",
            "image": IMAGE,
            "resources": {"requests": amounts, "limits": devices},
        }
        spec: Document = {
            "containers": [container],
            "tolerations": _build_tolerations(settings),
            **_build_affinity(job),
        }
        if job.priority:
            spec["priorityClassName"] = classes[job.priority]
        meta = {
            "name": f"{job.name}-{number}",
            "namespace": "default",
            "labels": {"app": job.name},
            "ownerReferences": [owner],
        }
        if job.duration_ms is not None:
            meta["annotations"] = {RUNS_MS: str(math.ceil(job.duration_ms))}
        document = {"apiVersion": "v1", "kind": "Pod", "metadata": meta, "spec": spec}
        yield PlannedPod(
            task, job, merge(document, plain(settings.extras.get(job.name, {}))), is_replaced=True
        )


def _build_tolerations(settings: Settings) -> list[Document]:
    """Return the tolerations that define how long a Pod stays on a lost node. Without them,
    admission would add tolerations of five minutes.
    """
    return [
        {
            "key": f"node.kubernetes.io/{key}",
            "operator": "Exists",
            "effect": "NoExecute",
            "tolerationSeconds": settings.toleration_s,
        }
        for key in ("not-ready", "unreachable")
    ]


def _build_affinity(job: Job) -> Document:
    """Return required machine attributes as node affinity; `A|B` allows either value."""
    if not job.constraints:
        return {}
    allowed_values = (
        (ZONE if key == "zone" else key, str(value).split("|"))
        for key, value in job.constraints.items()
    )
    conditions = [
        {"key": key, "operator": "In", "values": values} for key, values in allowed_values
    ]
    terms = {"nodeSelectorTerms": [{"matchExpressions": conditions}]}
    return {"affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": terms}}}


# -- from manifests --------------------------------------------------------------------------------


def _to_machine(node: Node) -> Machine:
    attributes = {
        "zone" if key == ZONE else key: value
        for key, value in node.labels.items()
        if "kubernetes.io/" not in key or key == ZONE
    }
    return Machine(node.name, _to_resources(whole(node.status.allocatable)), Frozen(attributes))


def _add_default_tolerations(pod: Pod, toleration_s: int) -> Pod:
    """Return a Pod as admission leaves it if the cluster's default toleration is this one."""
    if toleration_s == DEFAULT_TOLERATION_S:
        return pod
    tolerations = add_default_tolerations(pod.spec.tolerations, toleration_s)
    if len(tolerations) < len(pod.spec.tolerations) + len(NODE_FAILURE_TAINTS):
        # As in Kubernetes, a Pod's own toleration wins. A Pod from a dump always has one.
        sentence = "toleration_s= has no effect on Pods with their own toleration for a lost node."
        warn_user(sentence, SettingWarning)
    return pod.evolve(spec=pod.spec.evolve(tolerations=tolerations))


def plan_added_pod(pod: Pod, *, at_ms: int, toleration_s: int) -> PlannedPod:
    """Return the plan for a Pod that a script creates, before admission."""
    if toleration_s != DEFAULT_TOLERATION_S:
        tolerations = add_default_tolerations(pod.spec.tolerations, toleration_s)
        pod = pod.evolve(spec=pod.spec.evolve(tolerations=tolerations))
    return _plan_pod(pod, at_ms, {}, None)


def _plan_pod(
    pod: Pod, at_ms: int, classes: Mapping[int, str], admission: Admission | None
) -> PlannedPod:
    document = document_of(pod)
    priority = _bare_priority(pod)
    if priority:
        document["spec"] |= {"priorityClassName": classes[priority]}
    run_time = pod.metadata.annotations.get(RUNS_MS, "")
    if run_time and not run_time.isdecimal():
        raise RunError(
            f"the Pod {pod.name} has the annotation {RUNS_MS} {run_time!r}, expected a number of"
            " milliseconds"
        )
    namespace = pod.namespace or "default"
    name = name_job(f"{namespace}/{pod.name}")
    stored = admission.admit(pod) if admission else None
    spec = (stored or pod).spec
    request = _to_resources(amounts_of(spec).requests)
    job = Job(
        name,
        namespace,
        request,
        priority=spec.priority or 0,
        arrival_ms=at_ms,
        duration_ms=int(run_time) if run_time else None,
    )
    return PlannedPod(
        f"{name}/0", job, document, is_replaced=pod.controller is not None, stored=stored
    )


def _to_resources(amounts: Mapping[str, int]) -> Resources:
    return Resources(
        amounts.get("cpu", 0),
        amounts.get("memory", 0),
        amounts.get("ephemeral-storage", 0),
        1_000 * amounts.get(GPU, 0),
    )
