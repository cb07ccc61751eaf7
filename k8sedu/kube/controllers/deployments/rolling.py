"""The steps of a rolling update: which ReplicaSet grows, which one shrinks, and when the update
waits.

Each sync takes one step. The new ReplicaSet grows if `maxSurge` allows it. Otherwise the old ones
shrink if `maxUnavailable` allows it: first they lose unavailable Pods, which serve no requests,
then available ones, starting with the oldest ReplicaSet. Otherwise the rollout waits until new Pods
become available.

If you scale a Deployment during an update, all its ReplicaSets are scaled in proportion: if most
Pods were new, most Pods stay new.

Source: kubernetes 1.35, pkg/controller/deployment/rolling.go, sync.go (scale),
util/deployment_util.go (GetReplicaSetProportion).
"""

from collections.abc import Sequence
from typing import NamedTuple

from k8sedu.kube.api.objects.workloads import Deployment, ReplicaSet, RollingUpdateDeployment
from k8sedu.kube.controllers.deployments.revisions import (
    DESIRED_REPLICAS_ANNOTATION,
    MAX_REPLICAS_ANNOTATION,
    ReplicaSetHistory,
    creation_order_key,
    size_of,
)
from k8sedu.kube.controllers.deployments.rolling_arithmetic import (
    Bounds,
    Sizes,
    bounds_of,
    next_sizes,
)


class Resize(NamedTuple):
    """A ReplicaSet and its new number of replicas."""

    replica_set: ReplicaSet
    before: int
    after: int


def desired_replicas_of(deployment: Deployment) -> int:
    """Return the desired number of Pods of a Deployment."""
    return deployment.spec.replicas


def bounds_for(deployment: Deployment) -> Bounds:
    """Return how far an update may deviate from the desired number. With `Recreate` both bounds are
    0.
    """
    if deployment.spec.strategy.type == "Recreate":
        return Bounds(0, 0)
    rolling = deployment.spec.strategy.rolling_update or RollingUpdateDeployment()
    desired = desired_replicas_of(deployment)
    surge, unavailable = bounds_of(rolling.max_surge, rolling.max_unavailable, desired)
    return Bounds(surge, min(unavailable, desired))


def count_required_pods(deployment: Deployment) -> int:
    """Return how many Pods a rolling update keeps available."""
    return desired_replicas_of(deployment) - bounds_for(deployment).unavailable


def next_size_of_new_set(deployment: Deployment, replica_sets: ReplicaSetHistory) -> int:
    """Return the number of Pods that the new ReplicaSet may have now."""
    desired = desired_replicas_of(deployment)
    if deployment.spec.strategy.type == "Recreate":
        return desired
    sizes = Sizes(
        sum(map(size_of, replica_sets.old)),
        size_of(replica_sets.new) if replica_sets.new is not None else 0,
    )
    return next_sizes(sizes, desired, bounds_for(deployment), ready=0).new


def scale_down_old_sets(deployment: Deployment, replica_sets: ReplicaSetHistory) -> list[Resize]:
    """Return the next sizes of the old ReplicaSets. A ReplicaSet may appear twice: first without
    its unavailable Pods, then also without available ones.
    """
    new = replica_sets.new
    old = [replica_set for replica_set in replica_sets.old if size_of(replica_set)]
    assert new is not None, "an update has a new ReplicaSet"
    min_available = count_required_pods(deployment)
    new_unavailable = size_of(new) - new.status.available_replicas
    budget = sum(map(size_of, replica_sets.all)) - min_available - new_unavailable
    sizes = {replica_set.name: size_of(replica_set) for replica_set in old}
    unavailable = {
        replica_set.name: size_of(replica_set) - replica_set.status.available_replicas
        for replica_set in old
    }
    # an outdated status would allow too many deletions
    if budget <= 0 or min(unavailable.values(), default=0) < 0:
        return []
    cleanup = _remove_replicas(old, sizes, unavailable, budget)
    available = sum(replica_set.status.available_replicas for replica_set in (*old, new))
    return cleanup + _remove_replicas(old, sizes, dict(sizes), available - min_available)


def _remove_replicas(
    old: Sequence[ReplicaSet], sizes: dict[str, int], removable: dict[str, int], budget: int
) -> list[Resize]:
    """Remove up to `budget` Pods, starting with the oldest ReplicaSet, and update `sizes`."""
    resizes = []
    for replica_set in old:
        count = min(removable[replica_set.name], sizes[replica_set.name], budget)
        if count > 0:
            resizes.append(
                Resize(replica_set, sizes[replica_set.name], sizes[replica_set.name] - count)
            )
            sizes[replica_set.name] -= count
            budget -= count
    return resizes


# -- scaling during an update ----------------------------------------------------------------------


def is_scaled(deployment: Deployment, replica_sets: ReplicaSetHistory) -> bool:
    """Return whether the desired number has changed since the ReplicaSets were sized."""
    desired = (
        replica_set.metadata.annotations.get(DESIRED_REPLICAS_ANNOTATION)
        for replica_set in replica_sets.active
    )
    return any(
        number is not None and number != str(desired_replicas_of(deployment)) for number in desired
    )


def rescale_replica_sets(deployment: Deployment, replica_sets: ReplicaSetHistory) -> list[Resize]:
    """Scale the ReplicaSets to a new desired number, without continuing the update."""
    desired = desired_replicas_of(deployment)
    active = replica_sets.active
    if len(active) <= 1:
        targets = active or replica_sets.all[-1:]  # if all are empty, scale the newest one
        return [
            Resize(replica_set, size_of(replica_set), desired)
            for replica_set in targets
            if size_of(replica_set) != desired
        ]
    if replica_sets.new is not None and _is_saturated(replica_sets.new, desired):
        return [
            Resize(replica_set, size_of(replica_set), 0)
            for replica_set in replica_sets.old
            if size_of(replica_set)
        ]
    return (
        _scale_proportionally(deployment, active)
        if deployment.spec.strategy.type != "Recreate"
        else []
    )


def _is_saturated(new: ReplicaSet, desired: int) -> bool:
    """Return whether the new ReplicaSet has all desired Pods."""
    is_fully_available = size_of(new) == new.status.available_replicas == desired
    return is_fully_available and new.metadata.annotations.get(DESIRED_REPLICAS_ANNOTATION) == str(
        desired
    )


def _scale_proportionally(deployment: Deployment, active: tuple[ReplicaSet, ...]) -> list[Resize]:
    desired = desired_replicas_of(deployment)
    new_total = desired + bounds_for(deployment).surge if desired else 0
    total_change = new_total - sum(map(size_of, active))
    # The largest comes first. Among equal sizes, newer ones grow first and older ones shrink first.
    ordered = sorted(active, key=creation_order_key, reverse=total_change > 0)
    ordered.sort(key=size_of, reverse=True)
    remaining = total_change
    sizes = []
    for replica_set in ordered:
        share = _proportional_change(replica_set, deployment, new_total) if remaining else 0
        share = min(share, remaining) if total_change > 0 else max(share, remaining)
        sizes.append(size_of(replica_set) + share)
        remaining -= share
    sizes[0] = max(0, sizes[0] + remaining)  # the remainder from rounding
    return [
        Resize(replica_set, size_of(replica_set), size)
        for replica_set, size in zip(ordered, sizes, strict=True)
    ]


def _proportional_change(replica_set: ReplicaSet, deployment: Deployment, new_total: int) -> int:
    """Return the change of one ReplicaSet's size that keeps the proportions, rounded half up."""
    size = size_of(replica_set)
    if not new_total:
        return -size
    maximum = replica_set.metadata.annotations.get(MAX_REPLICAS_ANNOTATION, "")
    annotated_total = int(maximum) if maximum.isdecimal() else 0
    old_total = annotated_total or deployment.status.replicas
    if not old_total:
        return 0
    # Multiply the size by the ratio of the totals, and add a half before rounding down.
    new_size = (2 * size * new_total + old_total) // (2 * old_total)
    return new_size - size
