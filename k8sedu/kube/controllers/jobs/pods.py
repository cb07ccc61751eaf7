"""The Pods of a Job. They are created from its template, have a finalizer until they are counted,
and have an index if the Job is Indexed.

Source: kubernetes 1.35, pkg/controller/job/indexed_job_utils.go (addCompletionIndexEnvVariables,
podGenerateNameWithIndex).
"""

from typing import Any

from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.objects.workloads import Job
from k8sedu.kube.controllers.deployments.replicaset import build_pod_from_template
from k8sedu.kube.controllers.jobs.completion_indexes import INDEX
from k8sedu.kube.controllers.jobs.indexes import failures_of, has_per_index_limit
from k8sedu.kube.controllers.jobs.plan import TRACKING

LONGEST_PREFIX = 58
VARIABLE = "JOB_COMPLETION_INDEX"


def new_pod(job: Job, index: int | None = None, *, replaced: Pod | None = None) -> dict[str, Any]:
    """Return a new Pod. If an index is given, the Pod gets that part of the work.

    >>> job = Job.of(
    ...     {
    ...         "metadata": {"name": "many"},
    ...         "spec": {"template": {"spec": {"containers": [{"name": "c"}]}}},
    ...     }
    ... )
    >>> pod = new_pod(job, 3)
    >>> (
    ...     pod["metadata"]["generateName"],
    ...     pod["spec"]["hostname"],
    ...     pod["spec"]["containers"][0]["env"][0]["name"],
    ... )
    ('many-3-', 'many-3', 'JOB_COMPLETION_INDEX')
    """
    pod = build_pod_from_template(job)
    meta = pod["metadata"]
    spec = pod["spec"]
    meta["finalizers"] = list(job.spec.template.metadata.finalizers)
    if TRACKING not in meta["finalizers"]:
        meta["finalizers"].append(TRACKING)
    if index is None:
        return pod
    suffix = f"-{index}-"
    meta["generateName"] = job.name[: LONGEST_PREFIX - len(suffix)] + suffix
    meta["annotations"][INDEX] = meta["labels"][INDEX] = str(index)
    if has_per_index_limit(job):
        meta["annotations"] |= failures_of(job, replaced)
    spec["hostname"] = f"{job.name}-{index}"
    variable = {
        "name": VARIABLE,
        "valueFrom": {"fieldRef": {"fieldPath": f"metadata.labels['{INDEX}']"}},
    }
    for container in (*spec.get("initContainers", ()), *spec["containers"]):
        if all(existing["name"] != VARIABLE for existing in container.get("env", ())):
            container["env"] = [*container.get("env", ()), variable]
    return pod
