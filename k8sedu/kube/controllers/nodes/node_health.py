"""Node health: the time of a node's last heartbeat, and its status when heartbeats are missing.

A kubelet sends two kinds of heartbeats: it renews a Lease every ten seconds, and it updates the
node's status when something has changed. Either is enough. The controller does not use the
timestamps in them, because the clocks of two machines differ. It records when *it* saw the last
change.

Source: kubernetes 1.35, pkg/controller/nodelifecycle/node_lifecycle_controller.go
(tryUpdateNodeHealth).
"""

from typing import NamedTuple

from k8sedu.kube.api.conditions import condition_of
from k8sedu.kube.api.objects.cluster import Lease, Node
from k8sedu.kube.api.objects.meta import Condition
from k8sedu.kube.api.times import to_ms, to_text

READY = "Ready"
KUBELET_CONDITIONS = (READY, "MemoryPressure", "DiskPressure", "PIDPressure")
"""Conditions that only the kubelet can report. They become `Unknown` when its heartbeats stop."""


class Health(NamedTuple):
    """The last known health of a node."""

    ready: Condition | None
    """The last known condition `Ready`."""
    lease: Lease | None
    heard_ms: int
    """When the controller saw the last heartbeat."""


def update_node_health(
    before: Health | None, node: Node, lease: Lease | None, *, now_ms: int
) -> Health:
    """Return a node's health, updated from its status and its Lease.

    >>> node = Node.of(
    ...     {
    ...         "metadata": {"name": "n1"},
    ...         "status": {"conditions": [{"type": "Ready", "status": "True"}]},
    ...     }
    ... )
    >>> first = update_node_health(None, node, None, now_ms=2_000)
    >>> (
    ...     update_node_health(first, node, None, now_ms=7_000).heard_ms,
    ...     update_node_health(first, node, Lease(), now_ms=7_000).heard_ms,
    ... )
    (2000, 7000)
    """
    ready = condition_of(node.status.conditions, READY)
    known_lease = before.lease if before is not None else None
    if ready is None:
        # The grace period of a node that has never reported starts at its creation.
        previous = before or Health(None, None, _parse_time_ms(node.metadata.creation_timestamp))
        health = previous._replace(ready=None)
    elif (
        before is None
        or before.ready is None
        or before.ready.last_heartbeat_time != ready.last_heartbeat_time
    ):
        health = Health(ready, None, now_ms)
    else:
        health = before
    if lease is None or lease is known_lease:
        return health
    if known_lease is None or _parse_time_ms(known_lease.spec.renew_time) < _parse_time_ms(
        lease.spec.renew_time
    ):
        health = health._replace(lease=lease, heard_ms=now_ms)
    return health


def _parse_time_ms(timestamp: str | None) -> int:
    return to_ms(timestamp) if timestamp else 0


def mark_conditions_unknown(node: Node, *, now_ms: int) -> Node:
    """Return the node with every condition that only its kubelet can report set to `Unknown`.

    >>> node = Node.of(
    ...     {
    ...         "metadata": {"name": "n1"},
    ...         "status": {"conditions": [{"type": "Ready", "status": "True"}]},
    ...     }
    ... )
    >>> conditions = mark_conditions_unknown(node, now_ms=0).status.conditions
    >>> [(condition.type, condition.status, condition.reason) for condition in conditions[:2]]
    [('Ready', 'Unknown', 'NodeStatusUnknown'), ('MemoryPressure', 'Unknown',
    'NodeStatusNeverUpdated')]
    """
    now = to_text(now_ms)
    conditions = node.status.conditions
    unknown_fields = {
        "status": "Unknown",
        "reason": "NodeStatusUnknown",
        "message": "Kubelet stopped posting node status.",
    }
    updated = tuple(
        (
            condition.evolve(**unknown_fields, last_transition_time=now)
            if condition.type in KUBELET_CONDITIONS and condition.status != "Unknown"
            else condition
        )
        for condition in conditions
    )
    never_reported = tuple(
        Condition(
            type=name,
            status="Unknown",
            reason="NodeStatusNeverUpdated",
            message="Kubelet never posted node status.",
            last_heartbeat_time=node.metadata.creation_timestamp,
            last_transition_time=now,
        )
        for name in KUBELET_CONDITIONS
        if condition_of(conditions, name) is None
    )
    return node.evolve(status=node.status.evolve(conditions=updated + never_reported))
