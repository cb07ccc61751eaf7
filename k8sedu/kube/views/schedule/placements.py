"""The placement of each Pod of a cluster, from its stored versions.

The outcomes mean the same as in a run of kube-scheduler (`k8sedu.workload.placements`).
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass

from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.objects import Node, Pod
from k8sedu.kube.apiserver.object_history import Version
from k8sedu.kube.apiserver.printing.pod_cells import pod_cells
from k8sedu.kube.controllers.runtime.ownership import HASH_LABEL
from k8sedu.kube.scheduler.explain.cluster_schedule import Refusal
from k8sedu.trace import Frozen, Trace
from k8sedu.workload.placements import Placement
from k8sedu.workload.pod_templates import find_owner, name_job

OUTCOME_BY_DELETER = {
    "kube-scheduler": "preempted",
    "taint-eviction-controller": "evicted",
    "pod-garbage-collector-controller": "lost",
}
OUTCOME_BY_PHASE = {"Succeeded": "finished", "Failed": "failed"}
WRITES = frozenset({"create", "update", "status", "bind", "delete", "evict"})


@dataclass
class PlacedPod:
    """A Pod's placement, and its last version."""

    placement: Placement
    pod: Pod
    departure: str = ""
    """The outcome that a terminating Pod will have."""
    status: str | None = None
    """As in `kubectl get pods`; None once the Pod is gone."""

    def end(self, outcome: str, time_us: int) -> None:
        """End the placement, unless it has already ended."""
        if self.placement.end_ms is None:
            self.placement.end_ms = time_us / 1000
            self.placement.outcome = outcome


def follow_pods(
    versions: Iterable[Version], refusals: Mapping[str, Refusal], preemptors: Mapping[str, str]
) -> list[PlacedPod]:
    """Return all Pods in the order of their creation. The keys of both mappings are UIDs."""
    pods: dict[str, PlacedPod] = {}
    unreachable: set[str] = set()
    for version in versions:
        stored = version.object
        changed: Iterable[PlacedPod] = ()
        if isinstance(stored, Pod):
            uid = stored.metadata.uid
            if uid not in pods:
                pods[uid] = PlacedPod(_enqueue_pod(stored, version.time_us), stored)
            _apply_write(pods[uid], version)
            changed = [pods[uid]]
        elif isinstance(stored, Node) and read_readiness(stored) == "Unknown":
            unreachable.add(stored.name)
            changed = pods.values()
        elif isinstance(stored, Node):
            unreachable.discard(stored.name)
        # An unreachable node cannot confirm a termination, so the deletion counts as the end.
        for placed in changed:
            if placed.departure and placed.placement.machine in unreachable:
                placed.end(placed.departure, version.time_us)
    for uid, placed in pods.items():
        _add_causes(placed.placement, refusals.get(uid), preemptors.get(uid))
    return list(pods.values())


def read_readiness(node: Node) -> str:
    """Return the status of a node's Ready condition."""
    statuses = (entry.status for entry in node.status.conditions if entry.type == "Ready")
    return next(statuses, "Unknown")


def name_task(key: str) -> str:
    """Return the task that a run of kube-scheduler would have for the Pod with this key."""
    return f"{name_job(key)}/0"


def name_owner(pod: Pod) -> str | None:
    """Return a Pod's workload, such as its Deployment."""
    return find_owner({"metadata": plain(pod.metadata)}).removeprefix("default/") or None


def _enqueue_pod(pod: Pod, time_us: int) -> Placement:
    name = pod.key.removeprefix("default/")
    return Placement(
        name_task(pod.key), name_job(pod.key), time_us / 1000, pod=name, owner=name_owner(pod)
    )


def _apply_write(placed: PlacedPod, version: Version) -> None:
    pod = placed.pod = version.object
    placement = placed.placement
    if pod.spec.node_name and not placement.machine:
        placement.machine = pod.spec.node_name
        placement.start_ms = version.time_us / 1000
        placement.outcome = "running"
    if version.verb == "evict" and not placed.departure:
        placed.departure = "evicted"
    elif version.verb == "delete" and not placed.departure:
        placed.departure = OUTCOME_BY_DELETER.get(version.writer, "deleted")
    placed.status = "Terminating" if placed.departure else pod_cells(pod, 0).status
    if version.is_gone:
        placed.status = None
        placed.end(placed.departure or "deleted", version.time_us)
    elif pod.status.phase in OUTCOME_BY_PHASE and not placed.departure:
        # The garbage collector marks the Pods of a deleted node as failed before it deletes them.
        outcome = OUTCOME_BY_DELETER.get(version.writer, OUTCOME_BY_PHASE[pod.status.phase])
        placed.end(outcome, version.time_us)


def _add_causes(placement: Placement, refusal: Refusal | None, preemptor: str | None) -> None:
    if refusal:
        counts = Counter(reason for reasons in refusal.reasons.values() for reason in reasons)
        placement.note_refusal(counts, refusal.message)
    if preemptor and placement.outcome == "preempted":
        placement.preempted_by = name_task(preemptor)


# -- runs that cannot be repeated ------------------------------------------------------------------


def follow_recorded_pods(run: Trace) -> list[PlacedPod]:
    """Return the Pods as far as the frames show them: without requests and priorities."""
    refusals = {}
    for step in run.where("unschedulable"):
        if summary := step.expect_frame().pods.get(step.detail.pod):
            uid = _invent_uid(step.detail.pod, summary)
            refusals[uid] = Refusal(step.time_us, {}, step.detail.message)
    return follow_pods(_rebuild_versions(run), refusals, {})


def _rebuild_versions(run: Trace) -> Iterator[Version]:
    previous = run[0].expect_frame()
    for key, summary in previous.pods.items():
        yield Version(run[0].time_us, 0, "", "create", _rebuild_pod(key, summary), is_gone=False)
    for step in run:
        frame = step.expect_frame()
        kind, _, key = step.detail.object.partition("/") if step.kind in WRITES else ("", "", "")
        stored: Pod | Node | None = None
        if kind == "Pod" and (summary := frame.pods.get(key) or previous.pods.get(key)):
            stored = _rebuild_pod(key, summary)
        elif kind == "Node" and key in frame.nodes:
            conditions = [{"type": "Ready", "status": frame.nodes[key].ready}]
            stored = Node.of({"metadata": {"name": key}, "status": {"conditions": conditions}})
        if stored is not None:
            yield Version(step.time_us, 0, step.actor, step.kind, stored, "gone" in step.detail)
        previous = frame


def _rebuild_pod(key: str, summary: Frozen) -> Pod:
    namespace, _, name = key.partition("/")
    owner = {"name": summary.owner.rpartition("/")[2], "controller": True}
    metadata = {
        "namespace": namespace,
        "name": name,
        "uid": _invent_uid(key, summary),
        "labels": {HASH_LABEL: summary.hash},
        "ownerReferences": [owner] if summary.owner else [],
    }
    spec = {"nodeName": summary.node, "containers": [{"image": image} for image in summary.images]}
    # A frame has kubectl's STATUS, and kubectl prints a Pod's reason in place of its phase.
    status = {"reason": summary.phase}
    if not summary.counts and summary.phase != "Terminating":
        status["phase"] = "Succeeded" if summary.phase == "Completed" else "Failed"
    return Pod.of({"metadata": metadata, "spec": spec, "status": status})


def _invent_uid(key: str, summary: Frozen) -> str:
    """A key is not enough, because a StatefulSet reuses the names of its Pods."""
    return f"{key}@{summary.created_us}"
