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

import hashlib
import itertools
import json
from collections.abc import Callable, Iterable, Iterator, Mapping

from k8sedu.host.memory_guard import watch_memory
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
from k8sedu.kube.controllers.daemonsets.pods import (
    build_unassigned_daemon,
    fit,
    node_of,
    pin_spec_to_node,
    tolerations_of,
)
from k8sedu.kube.controllers.deployments.rolling_arithmetic import Sizes, first_wave
from k8sedu.kube.controllers.runtime.ownership import HASH_LABEL, Dependents, has_template
from k8sedu.kube.validation.defaults import with_defaults

SYSTEM_CLASSES = {"system-cluster-critical": 2_000_000_000, "system-node-critical": 2_000_001_000}
NO_DEPENDENTS = Dependents()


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
    all_nodes = tuple(nodes)
    manifests = tuple(objects)
    check_replicas(manifests)
    return tuple(
        api_object
        for manifest in manifests
        for api_object in (manifest, *create_dependents(manifest, all_nodes))
    )


def pods_of(workload: ApiObject, *, nodes: Iterable[Node] = ()) -> tuple[Pod, ...]:
    """Return the Pods of a workload. For a Pod, return the Pod itself; for any other object,
    nothing.
    """
    return tuple(
        api_object
        for api_object in expanded([workload], nodes=nodes)
        if isinstance(api_object, Pod)
    )


def resolve_priority(pod: Pod, classes: Mapping[str, PriorityClass]) -> Pod:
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


def create_dependents(
    workload: ApiObject, nodes: tuple[Node, ...] = (), existing: Dependents = NO_DEPENDENTS
) -> Iterator[ApiObject]:
    """Yield the objects that controllers still have to create for a workload.

    Args:
        workload: the workload.
        nodes: the nodes for the Pods of a DaemonSet.
        existing: the objects of the cluster.
    """
    if isinstance(workload, Deployment):
        replica_set = _resolve_replica_set(workload, existing)
        yield replica_set
        yield from create_dependents(replica_set, nodes, existing)
    elif isinstance(workload, StatefulSet):
        yield from _expand_stateful_set(workload, existing)
    elif isinstance(workload, DaemonSet):
        covered_nodes = {node_of(pod) for pod in existing.active_pods(workload)}
        yield from _create_daemon_pods(
            workload, (node for node in nodes if node.name not in covered_nodes)
        )
    elif isinstance(workload, ReplicaSet | ReplicationController):
        replicas = workload.spec.replicas
        yield from _create_numbered_pods(
            workload,
            workload.spec.template,
            replicas - len(existing.active_pods(workload)),
            existing,
        )
    elif isinstance(workload, Job):
        yield from _create_numbered_pods(
            workload,
            workload.spec.template,
            _count_parallel_pods(workload, existing) - len(existing.active_pods(workload)),
            existing,
        )
    elif (
        isinstance(workload, CronJob)
        and not workload.spec.suspend
        and not existing.of(workload, Job)
    ):
        # A CronJob counts as one of its Jobs, unless the cluster already has one.
        template = workload.spec.job_template
        metadata = {"name": workload.name, "namespace": workload.namespace}
        job = Job.of({"metadata": metadata, "spec": plain(template.spec)})
        yield from create_dependents(job, nodes)


def _resolve_replica_set(deployment: Deployment, existing: Dependents) -> ReplicaSet:
    """Return the ReplicaSet for the Deployment's template: an existing one, or a new one."""
    if not existing.replica_sets(deployment):
        return _new_replica_set(deployment, deployment.spec.replicas)
    current_set, _, sizes = _plan_first_wave(deployment, existing)
    return (
        current_set.evolve(spec=current_set.spec.evolve(replicas=sizes.new))
        if current_set
        else _new_replica_set(deployment, sizes.new)
    )


def list_replaced_pods(workload: ApiObject, existing: Dependents) -> tuple[Pod, ...]:
    """Return the old Pods that a rolling update deletes before any new Pod is ready."""
    if not isinstance(workload, Deployment) or not existing.replica_sets(workload):
        return ()
    _, old_pods, sizes = _plan_first_wave(workload, existing)
    pending_first = sorted(old_pods, key=lambda pod: (bool(pod.spec.node_name), pod.name))
    deleted_count = len(old_pods) - sizes.old
    return tuple(pending_first[:deleted_count])


def _plan_first_wave(
    deployment: Deployment, existing: Dependents
) -> tuple[ReplicaSet | None, tuple[Pod, ...], Sizes]:
    """Return the ReplicaSet for the current template (None if there is none yet), the Pods of the
    older ReplicaSets, and the number of old and new Pods after the first step of the update.
    """
    replica_sets = existing.replica_sets(deployment)
    current_set = next(
        (
            replica_set
            for replica_set in replica_sets
            if has_template(replica_set, deployment.spec.template)
        ),
        None,
    )
    old_pods = tuple(
        pod
        for replica_set in replica_sets
        if replica_set is not current_set
        for pod in existing.active_pods(replica_set)
    )
    new_pods = existing.active_pods(current_set) if current_set else ()
    current_sizes = Sizes(len(old_pods), len(new_pods))
    if current_set is None and deployment.spec.paused:
        # A paused Deployment does not start a rollout.
        return current_set, old_pods, current_sizes
    # No time passes here, so a new Pod counts as ready as soon as it has a node.
    ready_count = sum(bool(pod.spec.node_name) for pod in new_pods)
    return current_set, old_pods, first_wave(deployment.spec, current_sizes, ready=ready_count)


def _new_replica_set(deployment: Deployment, replicas: int) -> ReplicaSet:
    text = json.dumps(plain(deployment.spec.template), sort_keys=True)
    digest = hashlib.sha256(text.encode()).hexdigest()[:10]
    template = deployment.spec.template
    hashed_template = template.evolve(
        metadata=template.metadata.evolve(labels={**template.metadata.labels, HASH_LABEL: digest})
    )
    selector = deployment.spec.selector or LabelSelector()
    hashed_selector = selector.evolve(match_labels={**selector.match_labels, HASH_LABEL: digest})
    spec = ReplicaSetSpec(replicas=replicas, selector=hashed_selector, template=hashed_template)
    meta = deployment.metadata.evolve(
        name=f"{deployment.name}-{digest}", owner_references=(_make_owner_reference(deployment),)
    )
    return ReplicaSet(metadata=meta, spec=spec)


def _count_parallel_pods(job: Job, existing: Dependents) -> int:
    """Return how many Pods of a job run in parallel; 0 if it has finished or is suspended."""
    if job.spec.suspend or any(
        condition.type in {"Complete", "Failed"} and condition.status == "True"
        for condition in job.status.conditions
    ):
        return 0
    parallelism = job.spec.parallelism
    succeeded = max(
        job.status.succeeded, sum(pod.status.phase == "Succeeded" for pod in existing.of(job, Pod))
    )
    if job.spec.completions is None:
        # Such a Job is a work queue: it starts no more Pods once one has succeeded.
        return 0 if succeeded else parallelism
    return min(parallelism, job.spec.completions - succeeded)


def _create_numbered_pods(
    workload: ApiObject, template: PodTemplateSpec | None, count: int, existing: Dependents
) -> Iterator[Pod]:
    """Yield the given number of Pods, each named after the workload with an unused number."""
    owners = workload.metadata.owner_references
    # A Deployment's Pods are named after it, without the hash in the name of its ReplicaSet.
    name = owners[0].name if isinstance(workload, ReplicaSet) and owners else workload.name
    free_names = (
        f"{name}-{number}"
        for number in itertools.count()
        if not existing.has(Pod, workload.namespace, f"{name}-{number}")
    )
    if count <= 0:
        return iter(())
    make_pod = _make_pod_factory(workload, template or PodTemplateSpec())
    return (make_pod(pod_name) for pod_name in watch_memory(itertools.islice(free_names, count)))


def _expand_stateful_set(stateful_set: StatefulSet, existing: Dependents) -> Iterator[ApiObject]:
    """Yield the Pods of a StatefulSet, each preceded by its claims. A claim replaces the volume of
    the same name in the template.
    """
    active = {pod.name for pod in existing.active_pods(stateful_set)}
    make_pod = _make_pod_factory(stateful_set, stateful_set.spec.template)
    for name in ordinal_names(stateful_set):
        if name in active:
            continue
        volumes: list[Volume] = []
        for claim in stateful_set.spec.volume_claim_templates:
            meta = claim.metadata.evolve(
                name=f"{claim.name}-{name}", namespace=stateful_set.namespace or "default"
            )
            if not existing.has(PersistentVolumeClaim, meta.namespace, meta.name):
                yield PersistentVolumeClaim(metadata=meta, spec=claim.spec)
            volumes.append(
                Volume(
                    name=claim.name,
                    persistent_volume_claim=PersistentVolumeClaimSource(claim_name=meta.name),
                )
            )
        pod = make_pod(name)
        claimed = {volume.name for volume in volumes}
        other_volumes = (volume for volume in pod.spec.volumes if volume.name not in claimed)
        yield (
            pod.evolve(spec=pod.spec.evolve(volumes=(*volumes, *other_volumes))) if volumes else pod
        )


def ordinal_names(stateful_set: StatefulSet) -> Iterator[str]:
    """Return the names that are reserved for the Pods of a StatefulSet."""
    start = stateful_set.spec.ordinals.start if stateful_set.spec.ordinals else 0
    return (
        f"{stateful_set.name}-{number}"
        for number in range(start, start + stateful_set.spec.replicas)
    )


def _make_pod_factory(workload: ApiObject, template: PodTemplateSpec) -> Callable[[str], Pod]:
    """Return a function that creates Pods from a template. They share one spec, and the UID of a
    Pod is its name, so runs are reproducible.
    """
    namespace = workload.namespace or "default"
    meta = template.metadata.evolve(
        name="", namespace=namespace, uid="", owner_references=(_make_owner_reference(workload),)
    )
    prototype = with_defaults(Pod(metadata=meta, spec=template.spec))
    return lambda name: prototype.evolve(
        metadata=prototype.metadata.evolve(name=name, uid=f"{namespace}/{name}")
    )


def _create_pod(workload: ApiObject, template: PodTemplateSpec, name: str) -> Pod:
    return _make_pod_factory(workload, template)(name)


def _make_owner_reference(owner: ApiObject) -> OwnerReference:
    return OwnerReference(
        api_version=owner.api_version,
        kind=owner.kind,
        name=owner.name,
        uid=owner.metadata.uid,
        controller=True,
    )


# -- DaemonSets ------------------------------------------------------------------------------------


def _create_daemon_pods(daemon_set: DaemonSet, nodes: Iterable[Node]) -> Iterator[Pod]:
    """Yield a Pod for each matching node."""
    unassigned_pod = build_unassigned_daemon(daemon_set)
    make_pod = _make_pod_factory(daemon_set, daemon_set.spec.template)
    for node in nodes:
        if fit(unassigned_pod, node).runs:
            pod = make_pod(f"{daemon_set.name}-{node.name}")
            spec = pod.spec.evolve(tolerations=tolerations_of(pod.spec))
            yield pod.evolve(spec=pin_spec_to_node(spec, node.name))
