"""The decision of the Deployment controller, with the counts and bounds behind it.

| reason | the controller |
|---|---|
| `new_template` | creates a ReplicaSet |
| `old_template` | makes an existing ReplicaSet the newest revision, as in a rollback |
| `surge`, `spare` | scales the new ReplicaSet up, or old ones down |
| `rescale` | follows a change of `replicas` |
| `recreate`, `old_pods_run` | scales the old ReplicaSets to zero, and waits for their Pods |
| `max_unavailable` | waits, because no old Pod can be spared |
| `unavailable` | has no old Pods left, and waits for new ones |
| `paused` | does not roll out |
| `history_limit`, `complete` | deletes old ReplicaSets, or has nothing to do |
"""

from collections.abc import Sequence

from k8sedu.kube.api.objects.workloads import Deployment, ReplicaSet, RollingUpdateDeployment
from k8sedu.kube.controllers.deployments.revisions import ReplicaSetHistory, size_of
from k8sedu.kube.controllers.deployments.rolling import (
    bounds_for,
    count_required_pods,
    desired_replicas_of,
)
from k8sedu.kube.controllers.runtime.decisions import Stance, SyncDecision
from k8sedu.trace import Frozen

STANCES: dict[str, Stance] = {
    "old_pods_run": "waits",
    "max_unavailable": "waits",
    "unavailable": "waits",
    "paused": "waits",
    "complete": "rests",
}
"""The reasons for which the controller writes no ReplicaSet."""


def count_available_pods(replica_sets: Sequence[ReplicaSet]) -> int:
    """Return the number of available Pods that these ReplicaSets report."""
    return sum(replica_set.status.available_replicas for replica_set in replica_sets)


def _read_percent(bound: int | str | None) -> str:
    return bound if isinstance(bound, str) else ""


def record_rollout_decision(
    deployment: Deployment, replica_sets: ReplicaSetHistory, reason: str, change: int
) -> SyncDecision:
    """Return a decision that changes the total size of the ReplicaSets by `change`."""
    wanted = desired_replicas_of(deployment)
    bounds = bounds_for(deployment)
    rolling = deployment.spec.strategy.rolling_update or RollingUpdateDeployment()
    available = count_available_pods(replica_sets.all)
    old_pods = sum(map(size_of, replica_sets.old))
    counted = sum(map(size_of, replica_sets.all))
    facts = Frozen(
        is_rolling=deployment.spec.strategy.type != "Recreate",
        surge=bounds.surge,
        surge_percent=_read_percent(rolling.max_surge),
        unavailable_percent=_read_percent(rolling.max_unavailable),
        max_pods=wanted + bounds.surge,
        unavailable=bounds.unavailable,
        min_available=count_required_pods(deployment),
        available=available,
        ready=sum(replica_set.status.ready_replicas for replica_set in replica_sets.all),
        min_ready_s=deployment.spec.min_ready_seconds,
        old_pods=old_pods,
        old_available=count_available_pods(replica_sets.old),
        available_without_one=available - 1,
        has_new_set=replica_sets.new is not None,
        history_limit=deployment.spec.revision_history_limit,
        change=change,
        planned=counted + change,
    )
    return SyncDecision(STANCES.get(reason, "acts"), reason, wanted, counted, facts)
