"""The decision of the StatefulSet controller: the Pod that it acts on or waits for.

| reason | the controller |
|---|---|
| `missing`, `surplus`, `outdated`, `finished` | creates a Pod, or deletes one |
| `not_available`, `terminating`, `stale_claim` | waits for `pod`, before it turns to `next_pod` |
| `partition`, `on_delete` | leaves outdated Pods alone |
| `satisfied` | has nothing to do |
"""

from collections.abc import Sequence

from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.controllers.runtime.decisions import Stance, SyncDecision
from k8sedu.kube.controllers.runtime.ownership import FINISHED
from k8sedu.kube.controllers.services.pod_endpoints import is_ready
from k8sedu.kube.controllers.statefulsets.plan import Members, Step, Wait, partition_of
from k8sedu.kube.controllers.statefulsets.pods import size_of
from k8sedu.trace import Frozen

REASONS = {"create": "missing", "delete": "surplus", "replace": "outdated"}
"""The actions that change the number of Pods → their reason."""


def record_member_decision(
    members: Members, steps: Sequence[Step], wait: Wait | None
) -> SyncDecision:
    """Return the decision behind the next steps of a StatefulSet."""
    pods = [pod for pod in (*members.replicas, *members.condemned) if pod.status.phase]
    outdated_pods = [pod for pod in members.replicas if pod.status.phase and members.is_old(pod)]
    facts = Frozen(is_ordered=members.is_ordered, outdated=len(outdated_pods))
    changes = [step for step in steps if step.act in REASONS]
    stance: Stance = "acts" if changes else "waits"
    if changes:
        act, pod = changes[0]
        is_finished = act == "delete" and pod.status.phase in FINISHED
        reason = "finished" if is_finished else REASONS[act]
        facts = facts.evolve(pod=pod.name, change=sum(step.act == act for step in changes))
    elif wait is not None:
        reason = wait.reason
        facts = facts.evolve(
            pod=wait.pod.name,
            is_ready=is_ready(wait.pod),
            is_outdated=wait.pod in _list_update_targets(members) and members.is_old(wait.pod),
            is_surplus=wait.pod in members.condemned,
            min_ready_s=members.found.spec.min_ready_seconds,
            next_pod=_name_next_pod(members, wait),
        )
    elif outdated_pods:
        is_on_delete = members.found.spec.update_strategy.type == "OnDelete"
        reason = "on_delete" if is_on_delete else "partition"
        facts = facts.evolve(partition=partition_of(members.found))
    else:
        stance = "rests"
        reason = "satisfied"
    counted = sum(not pod.metadata.deletion_timestamp for pod in pods)
    return SyncDecision(stance, reason, size_of(members.found), counted, facts)


def _list_update_targets(members: Members) -> Sequence[Pod]:
    """Return the Pods that the controller itself replaces if their template is old."""
    is_on_delete = members.found.spec.update_strategy.type == "OnDelete"
    return () if is_on_delete else members.replicas[partition_of(members.found) :]


def _name_next_pod(members: Members, wait: Wait) -> str:
    """Return another Pod that has to be created, deleted or updated, in the order of the phases."""
    targets = _list_update_targets(members)
    outdated = filter(members.is_old, reversed(targets))
    missing = (pod for pod in members.replicas if not pod.status.phase)
    surplus = (pod for pod in members.condemned if not pod.metadata.deletion_timestamp)
    # With the policy Parallel, only an update waits for another Pod.
    waiting_pods = (*missing, *surplus, *outdated) if members.is_ordered else outdated
    return next((pod.name for pod in waiting_pods if pod is not wait.pod), "")
