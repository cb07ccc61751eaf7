"""The decision of the DaemonSet controller, with the reason for each node that gets no Pod.

| reason | the controller |
|---|---|
| `uncovered` | creates Pods on `nodes` |
| `ineligible`, `surplus` | deletes Pods on `nodes` that no longer fit, or have one too many |
| `outdated` | replaces Pods in a rolling update |
| `update_limit`, `terminating` | waits for a new Pod to be available, or for an old one to go |
| `on_delete` | leaves outdated Pods alone |
| `satisfied` | has nothing to do |
"""

from k8sedu.kube.controllers.daemonsets.plan import NOWHERE, Placement, Plan, bounds_for
from k8sedu.kube.controllers.daemonsets.pods import node_of
from k8sedu.kube.controllers.runtime.decisions import Stance, SyncDecision
from k8sedu.kube.controllers.services.pod_endpoints import is_ready
from k8sedu.trace import Frozen


def record_daemon_decision(
    placement: Placement, changes: Plan, skipped: Frozen, *, is_update: bool
) -> SyncDecision:
    """Return the decision behind a plan. `skipped` maps each node without a fit to its cause."""
    daemons = [pod for pods in placement.pods.values() for pod in pods]
    active = [pod for pod in daemons if not pod.metadata.deletion_timestamp]
    outdated = sum(not placement.is_new(pod) for pod in active)
    nodes = changes.create or tuple(map(node_of, changes.delete))
    stance: Stance = "acts" if nodes else "waits"
    if nodes and is_update:
        reason = "outdated"
    elif changes.create:
        reason = "uncovered"
    elif nodes:
        reason = "surplus" if placement.fits.get(nodes[0], NOWHERE).stays else "ineligible"
    elif nodes := _list_blocked_nodes(placement):
        reason = "terminating"
    elif outdated:
        is_on_delete = placement.daemon_set.spec.update_strategy.type == "OnDelete"
        reason = "on_delete" if is_on_delete else "update_limit"
        nodes = _list_unavailable_nodes(placement)
    else:
        stance = "rests"
        reason = "satisfied"
    bounds = bounds_for(placement.daemon_set, placement.wanted)
    facts = Frozen(
        nodes=nodes,
        skipped=skipped,
        outdated=outdated,
        surge=bounds.surge,
        unavailable=bounds.unavailable,
    )
    if reason == "update_limit":
        facts = facts.evolve(ready=sum(map(is_ready, active)))
    return SyncDecision(stance, reason, placement.wanted, len(active), facts)


def _list_unavailable_nodes(placement: Placement) -> tuple[str, ...]:
    """Return the nodes whose daemons use up the limit of an update."""
    return tuple(
        node for node, pods in placement.pods.items() if not all(map(placement.is_available, pods))
    )


def _list_blocked_nodes(placement: Placement) -> tuple[str, ...]:
    """Return the nodes that should run a daemon, and have only a terminating one."""
    return tuple(
        node
        for node, pods in placement.pods.items()
        if placement.fits.get(node, NOWHERE).runs
        and all(pod.metadata.deletion_timestamp for pod in pods)
    )
