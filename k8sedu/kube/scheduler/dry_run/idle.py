"""Workloads without Pods, and the reason: no replicas, a finished job, or no matching node.

If the node selector of a DaemonSet matches no node, "0 of 0 pods placed" is true but does not help.
`kubectl get` also shows only 0, and you have to find the reason in the spec.
"""

from typing import NamedTuple

from k8sedu.kube.api.objects import (
    ApiObject,
    CronJob,
    DaemonSet,
    Deployment,
    Job,
    ReplicaSet,
    ReplicationController,
    StatefulSet,
)
from k8sedu.kube.controllers.runtime.ownership import Dependents
from k8sedu.language import Words

NO_NODE = Words(
    "each node lacks a required label or has an untolerated taint",
    "没有节点既具备它要求的标签，又只有它能容忍的污点",
)


class Idle(NamedTuple):
    """A workload without Pods to schedule."""

    found: ApiObject
    why: Words


def why_idle(api_object: ApiObject, existing: Dependents) -> Words | None:
    """Return why the controllers create no Pods for a workload; None if they do, or if the object
    is not a workload.

    >>> why_idle(
    ...     Deployment.of({"metadata": {"name": "web"}, "spec": {"replicas": 0}}), Dependents()
    ... ).en
    'spec.replicas is 0'
    """
    replica_sets = existing.replica_sets(api_object) if isinstance(api_object, Deployment) else ()
    if any(existing.active_pods(owner) for owner in (api_object, *replica_sets)):
        return (
            None
            if api_object.metadata.creation_timestamp
            else Words("its Pods already exist", "其 Pod 已存在")
        )
    if isinstance(api_object, DaemonSet):
        return NO_NODE
    if isinstance(api_object, Deployment | ReplicaSet | ReplicationController | StatefulSet):
        return _describe_field("replicas", "0")
    if isinstance(api_object, Job | CronJob) and api_object.spec.suspend:
        return _describe_field("suspend", "true")
    if isinstance(api_object, Job) and api_object.spec.parallelism == 0:
        return _describe_field("parallelism", "0")
    return Words("it has finished", "任务已完成") if isinstance(api_object, Job | CronJob) else None


def _describe_field(field: str, value: str) -> Words:
    return Words(f"spec.{field} is {value}", f"spec.{field} 为 {value}")
