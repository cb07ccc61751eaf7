"""The Pods that a script creates: by name with `create`, and in a steady stream with `jobs`."""

import re
from contextlib import suppress
from functools import partial
from itertools import count

from k8sedu.kube.api.errors import AlreadyExistsError, ApiError
from k8sedu.kube.api.objects import Namespace, Pod, PriorityClass, ReplicaSet
from k8sedu.kube.scheduler.dry_run.expansion import pods_of
from k8sedu.kube.scheduler.frames import JOB
from k8sedu.kube.scheduler.sim.cluster import ScheduleCluster
from k8sedu.kube.scheduler.sim.inputs import document_of, name_priority_class
from k8sedu.kube.scheduler.sim.pod_lines import REPLICAS, PodLine
from k8sedu.kube.scheduler.sim.settings import RunError
from k8sedu.sim.cluster_lines import refer_to_cluster
from k8sedu.sim.grammar import FaultError
from k8sedu.sim.kinds import Syntax
from k8sedu.sim.outcomes import refuse
from k8sedu.sim.seeds import stream
from k8sedu.trace import Frozen
from k8sedu.trace.script import Outcome

MAX_JOBS_PER_MINUTE = 60
FIRST_JOB_US = 3_000_000
JOB_CORES = ("500m", "1", "1500m", "2")
JOB_MEMORY = ("512Mi", "1Gi", "2Gi")
JOB_SECONDS = (10, 40)


def _read_creation(text: str) -> Frozen | None:
    match = re.fullmatch(r"create(?:\s+pod(?=\s+[^\s={]+(?:\s|$)))?(\s.*|)", text, re.IGNORECASE)
    if match is None:
        return None
    # Two bare words are a kind and a name, as in `create deployment web`.
    if re.match(r"\s+[^\s={]+\s+[^\s={]+(\s|$)", match[1]):
        raise refer_to_cluster(text)
    return Frozen(pod=PodLine.parse(match[1]).format())


def _read_job_rate(text: str) -> Frozen | None:
    if text.lower().split()[:1] != ["jobs"]:
        return None
    match = re.fullmatch(r"jobs\s+([0-9]{1,2})(\s+per minute)?", text, re.IGNORECASE)
    if match is None or int(match[1]) > MAX_JOBS_PER_MINUTE:
        raise FaultError(
            f"got {text!r}, expected 'jobs N per minute' with 0 to {MAX_JOBS_PER_MINUTE}"
        )
    return Frozen(rate=int(match[1]))


CREATE = Syntax("create POD [FIELD=VALUE …]", _read_creation, "create {pod}".format_map)
JOBS = Syntax("jobs NUMBER per minute", _read_job_rate, "jobs {rate} per minute".format_map)


def create_pods(cluster: ScheduleCluster, line: PodLine) -> Outcome:
    """Create the Pod of a line, or a ReplicaSet with its replicas."""
    if not cluster.api_servers.running:
        return refuse("no_apiserver")
    pod = line.build_pod()
    priority_class = _build_priority_class(pod)
    if priority_class:
        pod = pod.evolve(spec=pod.spec.evolve(priority_class_name=priority_class.name))
    owner = _build_owner(pod, int(line.fields[REPLICAS])) if REPLICAS in line.fields else None
    pods = pods_of(owner or pod)
    if taken := next(filter(cluster.has_used_name, pods), None):
        return refuse("name_taken", name=taken.name)
    namespace = Namespace.of({"metadata": {"name": pod.namespace}}) if pod.namespace else None
    try:
        for prerequisite in filter(None, (namespace, priority_class)):
            with suppress(AlreadyExistsError):
                cluster.admin.create(document_of(prerequisite), now_ms=cluster.now_ms)
        if owner:
            cluster.admin.create(document_of(owner), now_ms=cluster.now_ms)
        for new_pod in pods:
            cluster.add_pod(new_pod)
    except (ApiError, RunError) as error:
        return refuse("error", message=str(error.__cause__ or error))
    return Outcome()


def _build_priority_class(pod: Pod) -> PriorityClass | None:
    """The API server accepts a priority or a preemption policy only from a PriorityClass."""
    value = pod.spec.priority or 0
    never_preempts = pod.spec.preemption_policy == "Never"
    if pod.spec.priority_class_name or not (value or never_preempts):
        return None
    name = name_priority_class(value) + ("-never" if never_preempts else "")
    policy = {"preemptionPolicy": "Never"} if never_preempts else {}
    return PriorityClass.of({"metadata": {"name": name}, "value": value, **policy})


def _build_owner(pod: Pod, replicas: int) -> ReplicaSet:
    document = pod.document()
    metadata = document["metadata"]
    identity = {"name": metadata.pop("name"), "namespace": metadata.pop("namespace", "default")}
    spec = {
        "replicas": replicas,
        "selector": {"matchLabels": dict(pod.labels)},
        "template": {"metadata": metadata, "spec": document["spec"]},
    }
    return ReplicaSet.of(
        {"apiVersion": "apps/v1", "kind": "ReplicaSet", "metadata": identity, "spec": spec}
    )


def start_jobs(cluster: ScheduleCluster, per_minute: int) -> None:
    """Replace the stream of short-lived Pods by one with this rate."""
    cluster.jobs_line = cluster.script.line.number
    if per_minute:
        gap_us = 1_000 * (60_000 // per_minute)
        create_job = partial(_create_job, cluster, line=cluster.jobs_line, gap_us=gap_us)
        cluster.later(min(gap_us, FIRST_JOB_US), create_job)


def _create_job(cluster: ScheduleCluster, *, line: int, gap_us: int) -> None:
    if cluster.jobs_line != line:
        return  # a later line has changed the rate
    names = (f"{JOB}-{number}" for number in count(1))
    name = next(name for name in names if not cluster.recording.task_pods.has(f"default/{name}"))
    rng = stream(cluster.seed, name)
    fields = Frozen(
        cpu=rng.choice(JOB_CORES),
        memory=rng.choice(JOB_MEMORY),
        runs=f"{rng.randint(*JOB_SECONDS)}s",
    )
    create_pods(cluster, PodLine(name, fields))
    cluster.later(gap_us, partial(_create_job, cluster, line=line, gap_us=gap_us))
