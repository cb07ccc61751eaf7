"""What runs of kube-scheduler and of Borg use of manifests. They warn about everything else.

Both create the Pods of a workload at once, without its controller. Some of that controller's work
matters only in certain runs, such as the order of a StatefulSet's Pods. Only those runs warn.
"""

import json
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from typing import Any

from k8sedu.kube.api import selectors
from k8sedu.kube.api.dumps import is_down
from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.kinds import WITH_TEMPLATE
from k8sedu.kube.api.matching.node_affinity import matches_node
from k8sedu.kube.api.objects import (
    ApiObject,
    DaemonSet,
    Job,
    Node,
    PersistentVolumeClaim,
    Pod,
    PodDisruptionBudget,
    ReplicaSet,
    ReplicationController,
    StatefulSet,
)
from k8sedu.kube.api.pod_fields import (
    AMOUNTS,
    DEFAULT_SCHEDULER,
    PLACEMENT,
    PRIORITY,
    PROCESSES,
    in_containers,
    in_template,
)
from k8sedu.kube.api.pod_resources import whole
from k8sedu.kube.api.schema.served import is_custom
from k8sedu.kube.api.used_fields import EVERY, Ignored, UsedFields, prefix_paths
from k8sedu.kube.controllers.daemonsets.pods import build_unassigned_daemon, fit
from k8sedu.kube.scheduler.dry_run.expansion import ordinal_names
from k8sedu.kube.scheduler.sim.admission import Admission
from k8sedu.kube.scheduler.sim.inputs import RESOURCES
from k8sedu.kube.scheduler.sim.settings import Arrival
from k8sedu.kube.scheduler.state.cluster import FINISHED
from k8sedu.kube.scheduler.state.pods import amounts_of
from k8sedu.kube.sim.container_behavior import RUNS_MS, ends_after_job_time
from k8sedu.trace import Trace

UNRELATED_KINDS = (
    *("ConfigMap", "Secret", "ServiceAccount", "Event", "Lease", "ControllerRevision"),
    *("Role", "RoleBinding", "ClusterRole", "ClusterRoleBinding", "VolumeAttachment"),
    *("Endpoints", "EndpointSlice", "Ingress", "IngressClass", "NetworkPolicy"),
    "CustomResourceDefinition",
)
DEFAULTING_KINDS = ("LimitRange", "PriorityClass", "RuntimeClass")
ADMISSION_KINDS = ("Namespace", *DEFAULTING_KINDS)
STORAGE_KINDS = ("PersistentVolume", "PersistentVolumeClaim", "StorageClass", "CSINode")
UPDATES = ("spec.minReadySeconds", "spec.revisionHistoryLimit", "spec.updateStrategy")
HARMLESS = {
    **dict.fromkeys(UNRELATED_KINDS, (EVERY,)),
    "Node": ("spec.podCIDR", "spec.podCIDRs", "spec.providerID"),
    # No workload changes during these runs, so the way of updating it does not matter.
    "Deployment": (*UPDATES, "spec.strategy", "spec.progressDeadlineSeconds"),
    "StatefulSet": (*UPDATES, "spec.serviceName", "spec.persistentVolumeClaimRetentionPolicy"),
    **dict.fromkeys(("DaemonSet", "ReplicaSet", "ReplicationController"), UPDATES),
    "CronJob": ("spec.successfulJobsHistoryLimit", "spec.failedJobsHistoryLimit"),
}
JOB_FIELDS = (
    *("parallelism", "completions", "completionMode", "suspend", "manualSelector"),
    *("backoffLimit", "backoffLimitPerIndex", "podFailurePolicy", "podReplacementPolicy"),
    "ttlSecondsAfterFinished",
)
ORDER = "spec.podManagementPolicy (OrderedReady)"
CONTROLLER_LABELS = (
    *("job-name", "controller-uid", "job-completion-index"),
    *("controller-revision-hash", "statefulset.kubernetes.io/pod-name", "pod-index"),
)
"""The labels, or the ends of their names, that only a controller gives its Pods."""


def _list_used_fields(pod_paths: Sequence[str], whole_kinds: Iterable[str]) -> dict[str, list[str]]:
    template = in_template(pod_paths)
    specs = {
        "Pod": pod_paths,
        "DaemonSet": template,
        **dict.fromkeys(
            ("Deployment", "ReplicaSet", "ReplicationController"), (*template, "replicas")
        ),
        "StatefulSet": (*template, "replicas", "ordinals", "podManagementPolicy"),
        "Job": (*template, *JOB_FIELDS),
        "CronJob": (
            "suspend",
            "jobTemplate.metadata",
            *prefix_paths("jobTemplate.spec", (*template, *JOB_FIELDS)),
        ),
    }
    return {
        EVERY: ["metadata", "status"],
        **{kind: [EVERY] for kind in whole_kinds},
        **{kind: prefix_paths("spec", paths) for kind, paths in specs.items()},
    }


SCHEDULER_POD = (*PROCESSES, *AMOUNTS, *PRIORITY, *PLACEMENT, "activeDeadlineSeconds")
SCHEDULER_KINDS = (*ADMISSION_KINDS, *STORAGE_KINDS, "Service", "PodDisruptionBudget")
SCHEDULER_FIELDS = UsedFields(
    used=_list_used_fields(SCHEDULER_POD, SCHEDULER_KINDS)
    | {"Node": ["spec.taints", "spec.unschedulable"]},
    harmless=HARMLESS,
)
BORG_POD = (
    *PROCESSES,
    *PRIORITY,
    *in_containers(*prefix_paths("resources.requests", RESOURCES)),
    *in_containers(*prefix_paths("resources.limits", RESOURCES)),
    *("resources", "overhead", "runtimeClassName", "nodeSelector"),
    *(DEFAULT_SCHEDULER, "preemptionPolicy=PreemptLowerPriority"),
    "tolerations",  # they matter only with a taint, which gets the warning
)
BORG_FIELDS = UsedFields(
    used=_list_used_fields(BORG_POD, ("Namespace", "RuntimeClass"))
    | {
        # Without an API server, nothing rejects a Pod outside the range.
        "LimitRange": prefix_paths("spec.limits", ("type", "default", "defaultRequest")),
        "PriorityClass": [
            "value",
            "globalDefault",
            "description",
            "preemptionPolicy=PreemptLowerPriority",
        ],
    },
    harmless=HARMLESS | dict.fromkeys((*STORAGE_KINDS, "Service"), (EVERY,)),
)


def find_ignored_by_borg(objects: Sequence[ApiObject], *, pod_count: int) -> Iterator[Ignored]:
    """Yield what Borg's model ignores of these objects."""
    yield from _find_ignored(BORG_FIELDS, objects)
    for item in objects:
        if isinstance(item, Node):
            if whole(item.status.allocatable).get("pods", 0) < pod_count:
                yield Ignored(item.KIND, item.name, "status.allocatable.pods")
        elif isinstance(item, StatefulSet) and _list_predecessors(item):
            yield Ignored(item.KIND, item.name, ORDER)
        elif (pod := _read_template(item)) and _may_end(pod):
            yield Ignored(item.KIND, item.name, "the completion")


def find_ignored_by_scheduler(
    objects: Sequence[ApiObject], run: Trace, nodes: Iterable[Node]
) -> Iterator[Ignored]:
    """Yield what a run has ignored of its objects. `nodes` are the Nodes at its end."""
    yield from _find_ignored(SCHEDULER_FIELDS, objects)
    has_budget = any(isinstance(item, PodDisruptionBudget) for item in objects)
    for item in objects:
        paths = [*_find_missing_work(item, run, nodes)]
        if pod := _read_template(item):
            needs_start = has_budget or isinstance(item, StatefulSet) or _may_end(pod)
            paths += _find_missing_ends(pod, needs_start=needs_start)
            paths += _find_missing_labels(pod)
        yield from (Ignored(item.KIND, item.name, path) for path in paths)


def find_ignored_order(
    objects: Iterable[ApiObject], arrivals: Iterable[Arrival]
) -> Iterator[Ignored]:
    """Yield the objects whose Pods a cluster admits differently, because of what follows them.

    A cluster creates a bare Pod in its turn, and the Pods of a workload a little later. A run
    creates all Pods last at the start, and all Pods in their turn in an arrival.
    """
    moved: defaultdict[int, list[ApiObject]] = defaultdict(list)
    for at_ms, item in (*((0, item) for item in objects), *arrivals):
        if item.KIND in DEFAULTING_KINDS:
            path = f"the position (before the {item.KIND} {item.name})"
            affected = _select_affected(moved[at_ms], item)
            yield from (Ignored(earlier.KIND, earlier.name, path) for earlier in affected)
        elif isinstance(item, WITH_TEMPLATE if at_ms else Pod):
            moved[at_ms].append(item)


def _select_affected(objects: Iterable[ApiObject], source: ApiObject) -> Iterator[ApiObject]:
    """Yield the objects whose Pods name `source`, or get their request or priority from it."""
    without_source = Admission()
    with_source = Admission()
    with_source.add(source)
    for item in objects:
        if (pod := _read_template(item)) is None:
            continue
        pod = pod.evolve(metadata=item.metadata)
        before = without_source.admit(pod).spec
        after = with_source.admit(pod).spec
        classes = {
            "PriorityClass": after.priority_class_name,
            "RuntimeClass": after.runtime_class_name,
        }
        # A server has already admitted the Pods of a dump, whatever the order of its kinds.
        needs_class = classes.get(source.KIND) == source.name and not item.metadata.resource_version
        if needs_class or amounts_of(before).requests != amounts_of(after).requests:
            yield item


def _find_ignored(fields: UsedFields, objects: Sequence[ApiObject]) -> Iterator[Ignored]:
    """Yield the unlisted fields, and the values of listed ones that neither model follows."""
    # Custom resources already have a warning, and a cluster would not act on them either.
    yield from fields.find_ignored(
        item for item in objects if not is_custom(item.api_version, item.kind)
    )
    bare_pods = [item for item in objects if isinstance(item, Pod) and item.controller is None]
    for item in objects:
        if isinstance(item, Job) and (item.spec.completions or 0) > item.spec.parallelism:
            yield Ignored(item.KIND, item.name, "spec.completions")
        elif isinstance(item, Node) and is_down(item):
            yield Ignored(item.KIND, item.name, "status.conditions")
        elif isinstance(item, ReplicaSet | ReplicationController | DaemonSet):
            adopted = (pod for pod in bare_pods if _would_adopt(item, pod))
            yield from (Ignored(pod.KIND, pod.name, "the adoption") for pod in adopted)


def _would_adopt(owner: ReplicaSet | ReplicationController | DaemonSet, pod: Pod) -> bool:
    if (owner.namespace or "default") != (pod.namespace or "default"):
        return False
    if isinstance(owner, ReplicaSet | DaemonSet):
        return selectors.of(owner.spec.selector).matches(pod.labels)
    return owner.spec.selector.items() <= pod.labels.items()


def _find_missing_work(item: ApiObject, run: Trace, nodes: Iterable[Node]) -> Iterator[str]:
    """Yield what the controller of an object would have done differently in this run."""
    prefix = f"{item.namespace or 'default'}/"
    if isinstance(item, PersistentVolumeClaim) and item.status.phase != "Bound":
        yield "the binding"
    elif isinstance(item, StatefulSet) and (predecessors := _list_predecessors(item)):
        if not _list_prompt_pods(run).issuperset(predecessors):
            yield ORDER
    elif isinstance(item, DaemonSet):
        planned = {pod.key for pod in run.parameters.pods.values()}
        daemon = build_unassigned_daemon(item)
        for node in nodes:
            has_pod = f"{prefix}{item.name}-{node.name}" in planned
            is_unwanted = has_pod and not matches_node(daemon, node)
            if is_unwanted or (not has_pod and fit(daemon, node).runs):
                yield "the new or changed nodes"


def _list_predecessors(owner: StatefulSet) -> list[str]:
    """Return the keys of the Pods for which a later Pod would have to wait."""
    if owner.spec.pod_management_policy == "Parallel":
        return []
    return [f"{owner.namespace or 'default'}/{name}" for name in ordinal_names(owner)][:-1]


def _list_prompt_pods(run: Trace) -> set[str]:
    """Return the keys of the Pods that have started without a failed attempt."""
    first_kinds: dict[str, str] = {}
    for step in run:
        if step.kind in {"start", "refuse"}:
            first_kinds.setdefault(step.detail.pod, step.kind)
    return {key for key, kind in first_kinds.items() if kind == "start"}


def _read_template(item: Any) -> Pod | None:
    """Return a Pod that takes part in the run, or one like the Pods of a workload."""
    if isinstance(item, Pod):
        return None if item.status.phase in FINISHED else item
    template = getattr(item.spec, "template", None) if isinstance(item, WITH_TEMPLATE) else None
    return Pod(metadata=template.metadata, spec=template.spec) if template else None


def _may_end(pod: Pod) -> bool:
    """Return whether a Pod can complete, but its manifest does not say when."""
    return pod.spec.restart_policy not in {"", "Always"} and RUNS_MS not in pod.metadata.annotations


def _find_missing_ends(pod: Pod, *, needs_start: bool) -> Iterator[str]:
    """A cluster assumes a duration for programs that it does not know. Here, they never end."""
    if _may_end(pod) and any(ends_after_job_time(pod, main) for main in pod.spec.containers):
        yield "the completion"
    if needs_start and any(ends_after_job_time(pod, init) for init in pod.spec.init_containers):
        yield "the end of the init containers"


def _find_missing_labels(pod: Pod) -> Iterator[str]:
    """Yield the labels in a Pod's rules that no controller is there to set."""
    rules = pod.spec.affinity, pod.spec.topology_spread_constraints
    if any(rules):
        text = json.dumps(plain(rules))
        for label in CONTROLLER_LABELS:
            if f'{label}"' in text and not any(key.endswith(label) for key in pod.labels):
                yield f"the label {label} in the rules"
