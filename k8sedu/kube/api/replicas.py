"""Check how many Pods the workloads of a manifest ask for, before anything creates them.

A dry run or a routing table creates every Pod in memory, so `replicas: 1000000000` would never
finish. The simulated API server has a limit of its own (`k8sedu.kube.apiserver.capacity`).
"""

from collections.abc import Iterable

from k8sedu.kube.api.objects import (
    CronJob,
    Deployment,
    Job,
    ReplicaSet,
    ReplicationController,
    StatefulSet,
)
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.limits import PODS, REPLICAS


def check_replicas(objects: Iterable[ApiObject]) -> None:
    """Check the replicas of each workload, and of all workloads together.

    >>> check_replicas([Deployment.of({"metadata": {"name": "web"}, "spec": {"replicas": 10**6}})])
    Traceback (most recent call last):
    k8sedu.limits.LimitError: the number of Pods of the Deployment 'web' is 1,000,000, but the limit
    is 20,000 replicas; use a smaller number

    Raises:
        LimitError: the workloads ask for too many Pods.
    """
    total = 0
    for workload in objects:
        if pod_count := _count_desired_pods(workload):
            REPLICAS.check(
                f"the number of Pods of the {workload.KIND} {workload.name!r}", pod_count
            )
            # in a dump of a cluster, the owner of a ReplicaSet has already counted its Pods
            total += 0 if workload.metadata.owner_references else max(pod_count, 0)
    PODS.check("the number of Pods of all workloads", total)


def _count_desired_pods(workload: ApiObject) -> int | None:
    """Return how many Pods of a workload run at the same time."""
    if isinstance(workload, Deployment | ReplicaSet | ReplicationController | StatefulSet):
        return workload.spec.replicas
    if isinstance(workload, Job | CronJob):
        spec = workload.spec if isinstance(workload, Job) else workload.spec.job_template.spec
        if not spec.parallelism:
            return 0
        return min(spec.parallelism, spec.completions or spec.parallelism)
    return None
