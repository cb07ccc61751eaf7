"""The Pods of workloads: what controllers create for a Deployment, a Job or a DaemonSet before the
scheduler runs.

The scheduler never sees a Deployment, only its Pods. Here every workload is expanded immediately: a
Deployment into its ReplicaSet and Pods, a StatefulSet into its Pods and their claims, a DaemonSet
into one Pod per matching node. The Pods are named web-0, web-1, …, which is easy to read; in a real
ReplicaSet the names end with random characters.

Source: kubernetes, pkg/controller/{deployment,replicaset,statefulset,job,cronjob,daemon}; the
tolerations of a DaemonSet's Pods: pkg/controller/daemon/util/daemonset_util.go
(AddOrUpdateDaemonPodTolerations, ReplaceDaemonSetPodNodeNameNodeAffinity).
Left out: order and time. A StatefulSet creates one Pod after another, and a CronJob waits for its
schedule; here all Pods exist from the start.
"""

from __future__ import annotations

import hashlib
import itertools
import json
from collections.abc import Callable, Iterable, Iterator, Mapping

from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.objects import (
    ApiObject,
    CronJob,
    DaemonSet,
    Deployment,
    Job,
    LabelSelector,
    Node,
    OwnerReference,
    PersistentVolumeClaim,
    Pod,
    PodTemplateSpec,
    PriorityClass,
    ReplicaSet,
    ReplicaSetSpec,
    ReplicationController,
    StatefulSet,
    Volume,
)
from k8sedu.kube.api.objects.pod import PersistentVolumeClaimSource
from k8sedu.kube.api.replicas import check_replicas
from k8sedu.kube.controllers.daemonsets.pods import fit, node_of, pattern_of, pinned, tolerations_of
from k8sedu.kube.controllers.deployments.rolling_arithmetic import Sizes, first_wave
from k8sedu.kube.controllers.runtime.ownership import HASH_LABEL, Dependents, has_template
from k8sedu.kube.validation.defaults import with_defaults

SYSTEM_CLASSES = {"system-cluster-critical": 2_000_000_000, "system-node-critical": 2_000_001_000}
NOBODY = Dependents()


def expanded(objects: Iterable[ApiObject], *, nodes: Iterable[Node] = ()) -> tuple[ApiObject, ...]:
    """Return the objects in the same order, each workload followed by the objects that controllers
    create for it.

    >>> web = Deployment.of(
    ...     {
    ...         "metadata": {"name": "web"},
    ...         "spec": {
    ...             "replicas": 2,
    ...             "selector": {"matchLabels": {"app": "web"}},
    ...             "template": {
    ...                 "metadata": {"labels": {"app": "web"}},
    ...                 "spec": {"containers": [{"name": "c", "image": "nginx"}]},
    ...             },
    ...         },
    ...     }
    ... )
    >>> [type(found).__name__ for found in expanded([web])], [pod.name for pod in pods_of(web)]
    (['Deployment', 'ReplicaSet', 'Pod', 'Pod'], ['web-0', 'web-1'])

    Args:
        objects: manifests.
        nodes: the nodes for the Pods of DaemonSets.
    """
    there = tuple(nodes)
    given = tuple(objects)
    check_replicas(given)
    return tuple(made for item in given for made in (item, *made_of(item, there)))


def pods_of(found: ApiObject, *, nodes: Iterable[Node] = ()) -> tuple[Pod, ...]:
    """Return the Pods of a workload. For a Pod, return the Pod itself; for any other object,
    nothing.
    """
    return tuple(made for made in expanded([found], nodes=nodes) if isinstance(made, Pod))


def with_priority(pod: Pod, classes: Mapping[str, PriorityClass]) -> Pod:
    """Return the Pod with the priority of its PriorityClass, as admission sets it.

    Args:
        pod: the Pod.
        classes: the PriorityClasses of the cluster, by name.
    """
    spec = pod.spec
    name = pod.spec.priority_class_name
    default = next(
        (priority_class for priority_class in classes.values() if priority_class.global_default),
        None,
    )
    priority_class = classes.get(name) if name else default
    value = (
        priority_class.value
        if priority_class is not None
        else SYSTEM_CLASSES.get(name, spec.priority or 0)
    )
    policy = (
        spec.preemption_policy
        or (priority_class.preemption_policy if priority_class is not None else None)
        or "PreemptLowerPriority"
    )
    return pod.evolve(spec=spec.evolve(priority=value, preemption_policy=policy))


def made_of(
    found: ApiObject, nodes: tuple[Node, ...] = (), there: Dependents = NOBODY
) -> Iterator[ApiObject]:
    """Yield the objects that controllers still have to create for a workload.

    Args:
        found: the workload.
        nodes: the nodes for the Pods of a DaemonSet.
        there: the objects of the cluster.
    """
    if isinstance(found, Deployment):
        replica_set = _replica_set(found, there)
        yield replica_set
        yield from made_of(replica_set, nodes, there)
    elif isinstance(found, StatefulSet):
        yield from _of_stateful_set(found, there)
    elif isinstance(found, DaemonSet):
        served = {node_of(pod) for pod in there.active_pods(found)}
        yield from _daemons(found, (node for node in nodes if node.name not in served))
    elif isinstance(found, ReplicaSet | ReplicationController):
        wanted = found.spec.replicas
        yield from _numbered(
            found, found.spec.template, wanted - len(there.active_pods(found)), there
        )
    elif isinstance(found, Job):
        yield from _numbered(
            found,
            found.spec.template,
            _parallel(found, there) - len(there.active_pods(found)),
            there,
        )
    elif isinstance(found, CronJob) and not found.spec.suspend and not there.of(found, Job):
        template = found.spec.job_template
        metadata = {"name": found.name, "namespace": found.namespace}
        job = Job.of({"metadata": metadata, "spec": plain(template.spec)})
        yield from made_of(job, nodes)


def _replica_set(found: Deployment, there: Dependents) -> ReplicaSet:
    """Return the ReplicaSet for the Deployment's template: an existing one, or a new one."""
    if not there.replica_sets(found):
        return _new_replica_set(found, found.spec.replicas)
    same, _, sizes = _update(found, there)
    return (
        same.evolve(spec=same.spec.evolve(replicas=sizes.new))
        if same
        else _new_replica_set(found, sizes.new)
    )


def leaving(found: ApiObject, there: Dependents) -> tuple[Pod, ...]:
    """Return the old Pods that a rolling update deletes before any new Pod is ready."""
    if not isinstance(found, Deployment) or not there.replica_sets(found):
        return ()
    _, old, sizes = _update(found, there)
    pending_first = sorted(old, key=lambda pod: (bool(pod.spec.node_name), pod.name))
    return tuple(pending_first[: len(old) - sizes.old])


def _update(
    found: Deployment, there: Dependents
) -> tuple[ReplicaSet | None, tuple[Pod, ...], Sizes]:
    """Return the ReplicaSet for the current template (None if there is none yet), the Pods of the
    older ReplicaSets, and the number of old and new Pods after the first step of the update.
    """
    sets = there.replica_sets(found)
    same = next(
        (replica_set for replica_set in sets if has_template(replica_set, found.spec.template)),
        None,
    )
    old = tuple(
        pod
        for replica_set in sets
        if replica_set is not same
        for pod in there.active_pods(replica_set)
    )
    pods = there.active_pods(same) if same else ()
    now = Sizes(len(old), len(pods))
    if same is None and found.spec.paused:
        return same, old, now
    return (
        same,
        old,
        first_wave(found.spec, now, ready=sum(bool(pod.spec.node_name) for pod in pods)),
    )


def _new_replica_set(found: Deployment, replicas: int) -> ReplicaSet:
    text = json.dumps(plain(found.spec.template), sort_keys=True)
    digest = hashlib.sha256(text.encode()).hexdigest()[:10]
    template = found.spec.template
    labelled = template.evolve(
        metadata=template.metadata.evolve(labels={**template.metadata.labels, HASH_LABEL: digest})
    )
    selector = found.spec.selector or LabelSelector()
    selecting = selector.evolve(match_labels={**selector.match_labels, HASH_LABEL: digest})
    spec = ReplicaSetSpec(replicas=replicas, selector=selecting, template=labelled)
    meta = found.metadata.evolve(name=f"{found.name}-{digest}", owner_references=(_owner(found),))
    return ReplicaSet(metadata=meta, spec=spec)


def _parallel(found: Job, there: Dependents) -> int:
    """Return how many Pods of a job run in parallel; 0 if it has finished or is suspended."""
    if found.spec.suspend or any(
        condition.type in {"Complete", "Failed"} and condition.status == "True"
        for condition in found.status.conditions
    ):
        return 0
    parallelism = found.spec.parallelism
    done = max(
        found.status.succeeded, sum(pod.status.phase == "Succeeded" for pod in there.of(found, Pod))
    )
    if found.spec.completions is None:
        return 0 if done else parallelism
    return min(parallelism, found.spec.completions - done)


def _numbered(
    found: ApiObject, template: PodTemplateSpec | None, count: int, there: Dependents
) -> Iterator[Pod]:
    """Yield the given number of Pods, each named after the workload with an unused number."""
    owners = found.metadata.owner_references
    name = owners[0].name if isinstance(found, ReplicaSet) and owners else found.name
    free = (
        f"{name}-{number}"
        for number in itertools.count()
        if not there.has(Pod, found.namespace, f"{name}-{number}")
    )
    if count <= 0:
        return iter(())
    make = _maker(found, template or PodTemplateSpec())
    return (make(pod_name) for pod_name in itertools.islice(free, count))


def _of_stateful_set(found: StatefulSet, there: Dependents) -> Iterator[ApiObject]:
    """Yield the Pods of a StatefulSet, each preceded by its claims. A claim replaces the volume of
    the same name in the template.
    """
    active = {pod.name for pod in there.active_pods(found)}
    make = _maker(found, found.spec.template)
    for name in ordinal_names(found):
        if name in active:
            continue
        volumes: list[Volume] = []
        for claim in found.spec.volume_claim_templates:
            meta = claim.metadata.evolve(
                name=f"{claim.name}-{name}", namespace=found.namespace or "default"
            )
            if not there.has(PersistentVolumeClaim, meta.namespace, meta.name):
                yield PersistentVolumeClaim(metadata=meta, spec=claim.spec)
            volumes.append(
                Volume(
                    name=claim.name,
                    persistent_volume_claim=PersistentVolumeClaimSource(claim_name=meta.name),
                )
            )
        pod = make(name)
        claimed = {volume.name for volume in volumes}
        others = (volume for volume in pod.spec.volumes if volume.name not in claimed)
        yield pod.evolve(spec=pod.spec.evolve(volumes=(*volumes, *others))) if volumes else pod


def ordinal_names(found: StatefulSet) -> Iterator[str]:
    """Return the names that are reserved for the Pods of a StatefulSet."""
    start = found.spec.ordinals.start if found.spec.ordinals else 0
    return (f"{found.name}-{number}" for number in range(start, start + found.spec.replicas))


def _maker(found: ApiObject, template: PodTemplateSpec) -> Callable[[str], Pod]:
    """Return a function that creates Pods from a template. They share one spec, and the UID of a
    Pod is its name, so runs are reproducible.
    """
    namespace = found.namespace or "default"
    meta = template.metadata.evolve(
        name="", namespace=namespace, uid="", owner_references=(_owner(found),)
    )
    mold = with_defaults(Pod(metadata=meta, spec=template.spec))
    return lambda name: mold.evolve(
        metadata=mold.metadata.evolve(name=name, uid=f"{namespace}/{name}")
    )


def _pod(found: ApiObject, template: PodTemplateSpec, name: str) -> Pod:
    return _maker(found, template)(name)


def _owner(found: ApiObject) -> OwnerReference:
    return OwnerReference(
        api_version=found.api_version,
        kind=found.kind,
        name=found.name,
        uid=found.metadata.uid,
        controller=True,
    )


# -- DaemonSets ------------------------------------------------------------------------------------


def _daemons(found: DaemonSet, nodes: Iterable[Node]) -> Iterator[Pod]:
    """Yield a Pod for each matching node."""
    pattern = pattern_of(found)
    make = _maker(found, found.spec.template)
    for node in nodes:
        if fit(pattern, node).runs:
            pod = make(f"{found.name}-{node.name}")
            spec = pod.spec.evolve(tolerations=tolerations_of(pod.spec))
            yield pod.evolve(spec=pinned(spec, node.name))
