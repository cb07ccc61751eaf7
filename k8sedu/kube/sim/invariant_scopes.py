"""Which steps each invariant of a cluster binds.

An invariant is the promise of one component about its own writes. A user may scale a Deployment's
ReplicaSet, hand a Pod to another owner or write a status, and a real cluster carries on. A
controller also acts on its cache, so it cannot answer for a change that has not reached it yet.
"""

from collections.abc import Callable

from k8sedu.trace import Frozen, Step

DEPLOYMENT_CONTROLLER = "deployment-controller"


def sum_sets(frame: Frozen, deployment: str, field: str) -> int:
    """Return the sum of a field over the ReplicaSets of a Deployment."""
    owner = f"Deployment/{deployment}"
    return sum(
        replica_set[field] for replica_set in frame.sets.values() if replica_set.owner == owner
    )


def find_scaled_deployment(step: Step, before: Frozen, after: Frozen) -> str:
    """Return the Deployment whose controller creates or resizes a ReplicaSet in this step."""
    if step.actor != DEPLOYMENT_CONTROLLER or after.sets is before.sets:
        return ""
    for key, replica_set in after.sets.items():
        old = before.sets.get(key)
        name = replica_set.owner.removeprefix("Deployment/")
        if (old is None or old.replicas != replica_set.replicas) and name in after.deployments:
            return str(name)
    return ""


def _is_informed_rollout_step(step: Step, before: Frozen, after: Frozen) -> bool:
    """Return whether the controller rolls on, with the limits and sizes that the API server has."""
    name = find_scaled_deployment(step, before, after)
    decision = after.get("decisions", {}).get(f"Deployment/{name}")
    if decision is None:
        return bool(name)
    deployment = after.deployments[name]
    known = (decision.max_pods, decision.min_available if decision.is_rolling else 0)
    # A change of `replicas` is spread over all ReplicaSets, whichever of their Pods are available.
    if decision.reason == "rescale" or known != (deployment.most, deployment.least):
        return False
    if decision.change > 0:
        return bool(decision.counted == sum_sets(before, name, "replicas"))
    # One decision may scale down in several writes, so only the reports stay the same.
    return bool(decision.available == sum_sets(before, name, "available"))


def _has_created_all_pods(step: Step, _: Frozen, after: Frozen) -> bool:
    """Return whether the controller adds a Pod to a ReplicaSet that has only Pods of its making.
    The others are a user's, or those of a deleted ReplicaSet with the same name.
    """
    created = after.pods.get(step.detail.get("object", "").removeprefix("Pod/"))
    if step.actor != "replicaset-controller" or created is None:
        return False
    key = created.owner.removeprefix("ReplicaSet/")
    if key not in after.sets:
        return False
    # A write that has timed out may be committed later, so the controller can know another size.
    decision = after.get("decisions", {}).get(created.owner)
    if decision is not None and decision.wanted != after.sets[key].replicas:
        return False
    # After a lost response, it stops expecting a Pod that does exist, as in a real cluster.
    if decision is not None and decision.get("is_unsure"):
        return False
    return all(
        name.startswith(f"{key}-") and pod.owner_uid == after.sets[key].uid
        for name, pod in after.pods.items()
        if pod.owner == created.owner and pod.counts
    )


def _is_controllers_write(step: Step, _: Frozen, after: Frozen) -> bool:
    """A custom controller is a component, but the built-in ones share their manager's."""
    return step.actor.endswith("-controller") or step.actor in after.get("components", ())


def _is_controllers_report(step: Step, before: Frozen, after: Frozen) -> bool:
    return step.actor == DEPLOYMENT_CONTROLLER and any(
        deployment.observed > max(deployment.generation, before.deployments[name].observed)
        for name, deployment in after.deployments.items()
        if name in before.deployments
    )


SCOPES: dict[str, Callable[[Step, Frozen, Frozen], bool]] = {
    "surge": _is_informed_rollout_step,
    "available": _is_informed_rollout_step,
    "wanted": _has_created_all_pods,
    "one owner": _is_controllers_write,
    "observed": _is_controllers_report,
}
"""Invariant → whether it binds a step. No command can break the others."""
